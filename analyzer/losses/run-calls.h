/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of a recalled run, and the searches for losses among them. */
#ifndef ORDEAL_ANALYZER_LOSSES_RUN_CALLS_H
#define ORDEAL_ANALYZER_LOSSES_RUN_CALLS_H

#include "analyzer/calls/access.h"
#include "analyzer/losses/losses.h"
#include "analyzer/table/call-events.h"

/* A new primary serves stale reads for less than this while it catches up. */
#define LOSSES_LASTING_NS NS_PER_S
#define LOSSES_VALUE_MAX 64

struct run_calls {
    const struct loss_search *q;
    struct calls *calls; /* NULL: the model has no accesses */
    struct run_call {
        uint32_t attempt; /* that got the response, or else the first */
        uint32_t origin;  /* the first attempt with its id that did not fail */
        bool effective;   /* an attempt with its id may have taken effect */
        bool weak;        /* it may read stale values */
        bool retried;     /* several attempts may have taken effect */
    } * of;
};

/* Reads the history again, as far as it is whole. */
void run_calls_init(struct run_calls *r, const struct loss_search *q);
void run_calls_release(struct run_calls *r);

static inline const struct recall_attempt *
run_call_attempt(const struct run_calls *r, uint32_t call)
{
    return &r->q->recall->attempts[r->of[call].attempt];
}

/* Returns a key or a value as text in the search's arena. */
const char *run_calls_text(const struct run_calls *r, uint32_t value);

/* Of registers, sets, lists and queues; of counters, accounts and maxima. */
void lost_values_find(const struct run_calls *r, enum shape shape,
                      struct losses *ret);
void lost_sums_find(const struct run_calls *r, struct losses *ret);
void lost_transfers_find(const struct run_calls *r, struct losses *ret);
void lost_maxima_find(const struct run_calls *r, struct losses *ret);

#endif
