/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A shrink starts from what happened in a run, not from its plan. That costs no
 * run, and usually removes most of the plan:
 *
 *  - faults that never began, or only after the anomaly, are left out;
 *  - the window ends soon after the anomaly, and a trigger listens only for
 *    about as long as it had to;
 *  - a drawn target becomes the primary, a backup or the nodes that it was;
 *  - a crash of a walk waits for the crash point that it hit.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SHRINK_HAPPENED_H
#define ORDEAL_HARNESS_SHRINK_HAPPENED_H

#include <jansson.h>

/*
 * Returns {"plan", "times": [[BEGUN_MS, HEALED_MS, SUSPECT], ...] for each of
 * its faults, "faults": how many the run had}, a new reference. If the history
 * cannot be read or the result is invalid, it has the run's plan and no times.
 * 'findings' are those of the manifest that count, and the earliest is the
 * anomaly. The suspect is the fault at the failed crash point, or else the
 * likely cause.
 */
json_t *happened_plan(const char *bundle, const json_t *plan,
                      const json_t *findings);

#endif
