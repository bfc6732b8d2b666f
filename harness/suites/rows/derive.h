/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Derives the suites ci, smoke, nightly and release-gate for a system other
 * than the reference replica (scenarios/derived/suites.yaml): each workload
 * under each class of faults, and a canary for each workload. The rows are in
 * the order of their importance, so a budget can cut the end.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_DERIVE_H
#define ORDEAL_HARNESS_GATE_DERIVE_H

#include "harness/suites/campaign/calibration.h"

/* Whether the suite of that name (may be NULL) is derived for the target. */
bool derive_applies(const char *suite, const struct target *target);

/* Returns the suite as a file would have it: a new reference, or NULL. With
 * 'everything', each workload has each class and each directed trial. */
json_t *derive_suite(const char *suite, const struct subject *s,
                     const struct calibration *c, bool everything,
                     struct error *err);

#endif
