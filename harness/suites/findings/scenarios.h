/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recognises the scenarios that have failed on record, wherever their files
 * lie. Two are the same experiment if they differ only in the path of their
 * system, their description, their minimum of evidence and their stated failure
 * rate.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_FINDINGS_SCENARIOS_H
#define ORDEAL_HARNESS_FINDINGS_SCENARIOS_H

#include "harness/suites/findings/store.h"

struct stored_scenarios {
    struct texts keys; /* by the digest of the experiment */
    struct counts ids;
};

/* Returns those of all nights but 'except' (may be NULL). */
struct stored_scenarios stored_scenarios_of(struct night_store *store,
                                            const struct night *except);
void stored_scenarios_release(struct stored_scenarios *all);

void stored_scenarios_add(struct stored_scenarios *all,
                          struct night_store *store,
                          const struct night_runs *r);

bool stored_scenarios_have_id(const struct stored_scenarios *all,
                              const char *id);

/* Returns the key of the same experiment with this window, or NULL. */
const char *stored_scenarios_find(const struct stored_scenarios *all,
                                  const json_t *scenario, int64_t window_ns);

/* Gives a scenario the form in which it is stored. 'provider' and 'node_count'
 * are options of its run, or NULL and 0. */
void stored_scenario_complete(json_t *scenario, const char *provider,
                              uint64_t node_count);

/* Lowers its minimum of evidence if that failed run had a shorter window. A
 * violation needs no evidence, but the passes that show its fix do. */
void stored_scenario_fit_evidence(json_t *scenario,
                                  const struct ledger_trial *failure);

#endif
