/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A case of the search as what 'ordeal run' takes: a plan.json, or a scenario
 * that shows the failure by itself.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SHRINK_SMALLER_H
#define ORDEAL_HARNESS_SHRINK_SMALLER_H

#include "harness/suites/shrink/search.h"
#include "nemesis/plan/schedule.h"

/* The plan as the case that a search begins with; the caller frees ms. */
struct search_case smaller_whole(const struct plan *plan, unsigned clients);

/*
 * The plan without the faults that the case leaves out, the others as long as
 * it says, and idle time between them cut to its gap.  Faults that overlapped
 * begin in the same order and as long after one another. Its doublings then
 * stretch the time during which a fault is active.
 * CONFIG: fewer nodes than the plan needs.
 */
int smaller_plan(const struct plan *plan, const struct search_case *c,
                 struct plan *ret, struct error *err);

/* The scenario with the plan's faults in place of its own, repeated as the
 * case says. New reference. */
json_t *smaller_scenario(const json_t *scenario, const struct plan *plan,
                         const struct search_case *c);

/* Sets the plan's node count, and lowers budgets that exceed it. */
void smaller_set_nodes(struct plan *plan, unsigned nodes);

/* Return copies of the plan, with and without its entries. */
struct plan smaller_copy(const struct plan *plan);
struct plan smaller_empty(const struct plan *plan);
/* Appends a copy of the entry with the next id, and returns it. */
struct plan_entry *smaller_append(struct plan *plan,
                                  const struct plan_entry *e);
/* Checks an edited plan as a run will, and parses its targets again. */
int smaller_validate(struct plan *plan, struct error *err);

bool smaller_at_crash_point(const struct plan_entry *e);
bool smaller_in_episode(const struct plan_entry *e);
/* Returns whether any entry is one of these. */
bool smaller_walks(const struct plan *plan);

#endif
