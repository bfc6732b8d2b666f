/* SPDX-License-Identifier: Apache-2.0 */
/* What a trial makes of its sequential exchange (harness/load/exchange.h). */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_EXCHANGE_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_EXCHANGE_H

#include "harness/load/exchange.h"
#include "harness/trial/trial.h"

#define EXCHANGE_BLAME "either the description or the server is wrong"

/*
 * Runs 'set_up' on the open load, and then the exchange. It warns of what goes
 * wrong, and fails if the system rejects a function. After a violation the
 * trial goes on, because a known bug must not hide what the faults would find.
 */
int trial_exchange(struct trial *t,
                   int (*set_up)(struct trial *t, struct error *err),
                   struct error *err);

/* Returns a sentence about the trouble. The caller frees. */
char *trial_exchange_describe(const struct exchange_result *r);

/* Returns the last event of the checker's witness, or UINT64_MAX. */
uint64_t trial_witness_end(const struct checker_result *c);

#endif
