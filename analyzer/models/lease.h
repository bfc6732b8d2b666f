/* SPDX-License-Identifier: Apache-2.0 */
/* How long a lease lasts at least, for the model 'lease' and its engine. */
#ifndef ORDEAL_ANALYZER_MODELS_LEASE_H
#define ORDEAL_ANALYZER_MODELS_LEASE_H

#include "analyzer/calls/calls.h"

struct lease_term {
    int64_t until;   /* the earliest expiry, as in LEASE_CALL_UNTIL */
    int64_t span_ns; /* the TTL less the skew; 0 if the clock sets no bound */
};

/* Returns the term that the call gives to a new owner. */
struct lease_term lease_term_of(const struct calls *c, uint32_t call);

/* Returns the term after its owner has renewed it, or acquired it again. */
struct lease_term lease_term_renew(const struct calls *c, uint32_t call,
                                   struct lease_term old);

#endif
