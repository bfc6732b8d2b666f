/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The commands that lead from a finding to its fix, ready to paste in the
 * working directory.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_NEXT_STEPS_H
#define ORDEAL_HARNESS_GATE_TRACKING_NEXT_STEPS_H

#include "harness/suites/tracking/tracker.h"

/* Sets those of a finding that has its scenario file. It leaves out the steps
 * that the user has taken. 'is_local': the scenario needs no machines. */
void next_steps_set(const struct tracker *t, const struct night_source *source,
                    const struct life *life, bool is_local,
                    struct tracked_finding *f);

#endif
