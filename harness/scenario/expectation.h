/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a planted bug, or a canary, is expected to set off: {"must": [checkers],
 * "may": [checkers]}, an array that is absent or null being empty.  Those that
 * must have to find a violation, of a list in the list at least one; what finds
 * one and is in neither list is a false alarm.  A row of a gate is such an
 * object, too.
 *
 * Of planted bugs scenarios/bugs.yaml has one each, with the "scenario" that
 * brings the bug to light, the "system" that has it (absent: the reference
 * replica) and the "capability" that clients must use (absent: any).
 *
 * Checkers are the array of a run: [{"checker": NAME, "verdict": V}].
 */
#ifndef ORDEAL_HARNESS_SCENARIO_EXPECTATION_H
#define ORDEAL_HARNESS_SCENARIO_EXPECTATION_H

#include <jansson.h>

#include "base/error.h"

/* The item of a run's evidence that is 1 if its planted bug was found. */
#define EXPECTATION_EVIDENCE "planted_bug_found"

/* That of a bug.  New reference; NULL: bugs.yaml does not list it. */
json_t *expectation_of_bug(const char *bug, struct error *err);

/* Whether it is the bug of that system. */
bool expectation_is_of(const json_t *expectation, const char *system);

/*
 * Whether the system has the bug, and clients of the capability can meet it: a
 * bug that does nothing would look like a missed detection.  CONFIG errors name
 * the scenario that shows it.
 */
int expectation_check(const json_t *expectation, const char *bug,
                      const char *system, const char *capability,
                      struct error *err);

/* Whether the list ("must" or "may") names the checker. */
bool expectation_names(const json_t *expectation, const char *list,
                       const char *checker);

bool expectation_fired(const json_t *checkers, const char *checker);

/* Whether an item of "must" did what it must. */
bool expectation_item_fired(const json_t *item, const json_t *checkers);

/* The first that had to fire and did not; NULL: none. */
const char *expectation_missed(const json_t *expectation,
                               const json_t *checkers);

#endif
