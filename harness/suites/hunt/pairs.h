/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pairwise search. Many bugs need two things at once, such as a watch and a
 * state transfer. So episodes, cluster sizes, kinds of fault, workloads, habits
 * of clients and knobs are dimensions, and the hunt tries to bring any two of
 * their values together in a trial.
 *
 * A setting grows greedily, one dimension at a time. Each takes the value whose
 * pairs with the setting are most needed: untried pairs, then those of earlier
 * hunts, then covered ones. A pair is needed less after each trial that has
 * planned it, so lanes take different pairs, and one that the system never
 * reaches gives way. Among equals, values take turns by their weights.
 *
 * Only what happened covers a pair: a confirmed fault and a completed episode,
 * in a trial with a verdict.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_PAIRS_H
#define ORDEAL_HARNESS_HUNT_PAIRS_H

#include "artifacts/trial-bundle.h"
#include "harness/suites/hunt/swarm.h"
#include "harness/suites/ledger/ledger.h"

/* The values of one trial. It may have several episodes, faults and workloads.
 * Zeroed: empty. */
struct setting {
    LIST_OF(struct pair_value);
};

/* ---- pairs.c ---- */

void setting_add(struct setting *set, struct pair_value *v); /* may be NULL */
bool setting_has(const struct setting *set, const struct pair_value *v);
/* Returns its first value of the dimension, or NULL. */
struct pair_value *setting_get(const struct setting *set,
                               enum pair_dimension dimension);
size_t setting_count(const struct setting *set, enum pair_dimension dimension);
void setting_release(struct setting *set);

/* Returns whether the value can join the setting now. */
bool pairs_fit(const struct swarm *s, const struct setting *set,
               const struct pair_value *v);
/* Returns 1 for an untried pair, less for others, 0 for an impossible one. */
double pairs_need(const struct swarm *s, const struct pair_value *a,
                  const struct pair_value *b);
/* Returns 1, or less for a value whose trials had findings. */
double pairs_damping(const struct swarm *s, const struct pair_value *v);

/* Counts the trials of this process that have planned a pair. */
void pairs_count_try(const struct swarm *s, const struct setting *set);
unsigned pairs_tries(const struct swarm *s, const struct pair_value *a,
                     const struct pair_value *b);

typedef bool pairs_filter(const struct swarm *s, const struct setting *set,
                          const struct pair_value *v);

/* Adds the best value of the dimension that fits and passes the filter, which
 * may be NULL. Returns it, or NULL if there is none. */
struct pair_value *pairs_choose(const struct swarm *s, struct setting *set,
                                enum pair_dimension dimension,
                                pairs_filter *filter, struct rng *rng);

/* ---- pair-space.c ---- */

/* Gives the swarm its table, which may come from an earlier hunt, and marks the
 * pairs that are possible. 'sizes' says which of the other sizes start. Both
 * are borrowed. */
void pairs_attach(struct swarm *s, struct pair_table *table,
                  const struct counts *sizes, bool with_episodes);

struct pair_value *pairs_size(const struct swarm *s, uint64_t node_count);

/* Returns the values that the draft plans. */
struct setting pairs_planned(const struct swarm *s, const struct draft *draft);
/* Covers the pairs that have met in a trial with a verdict. */
void pairs_cover(const struct swarm *s, const struct draft *draft,

                 const struct trial_bundle *b);

#endif
