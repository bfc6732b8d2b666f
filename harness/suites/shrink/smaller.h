/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A case of the search as what 'ordeal run' takes: a plan.json, or a scenario
 * that shows the failure by itself.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SHRINK_SMALLER_H
#define ORDEAL_HARNESS_SHRINK_SMALLER_H

#include <jansson.h>

#include "base/error.h"
#include "harness/suites/shrink/search.h"

/* The plan as the case that a search begins with; the caller frees ms. */
struct search_case smaller_whole(const json_t *plan, unsigned clients);

/*
 * The plan without the faults that the case leaves out, the others as long as
 * it says, and idle time between them cut to its gap.  Faults that overlapped
 * begin in the same order and as long after one another.  New reference.
 * CONFIG: fewer nodes than the plan needs.
 */
json_t *smaller_plan(const json_t *plan, const struct search_case *c,
                     struct error *err);

/* The scenario with the plan's faults in place of its own, repeated as the
 * case says. New reference. */
json_t *smaller_scenario(const json_t *scenario, const json_t *plan,
                         const struct search_case *c);

/* Sets the plan's node count, and lowers budgets that exceed it. */
void smaller_set_nodes(json_t *plan, unsigned nodes);

#endif
