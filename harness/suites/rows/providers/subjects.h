/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system on each provider of a target, and the suite that is derived for all
 * of them (harness/suites/rows/providers/list.h).
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_PROVIDERS_SUBJECTS_H
#define ORDEAL_HARNESS_GATE_PROVIDERS_SUBJECTS_H

#include "harness/suites/campaign/calibration.h"
#include "harness/suites/rows/providers/list.h"

struct subjects {
    struct subject items[PROVIDER_LIST_MAX];
    struct calibration calibrations[PROVIDER_LIST_MAX]; /* assumed at first */
    size_t count;
    const char *names; /* of the providers, as the target has them */
};

/* Borrows the target's strings. CONFIG errors. */
int subjects_open(struct subjects *all, const struct target *target,
                  struct error *err);
void subjects_release(struct subjects *all); /* also after a failure */

/* Returns the first measured calibration, or else the first. It has stalled if
 * any has. */
struct calibration subjects_calibration(const struct subjects *all);

/* Returns the suite as a file would have it: a new reference, or NULL. */
json_t *subjects_derive(const struct subjects *all, const char *suite,
                        struct error *err);
/* The same for the pattern of --only (may be NULL). It adds the rows of the
 * full matrix that the pattern spells out, or all that it matches if it matches
 * no row of the suite. So an id stays valid when a suite drops its row. */
json_t *subjects_derive_for(const struct subjects *all, const char *suite,
                            const char *only, struct error *err);

/* Adds "WORKLOAD-VARIANT" for each row of the directed trial or the variant
 * with this name. Returns whether there is one. */
bool subjects_find_trial(const struct subjects *all, const char *word,
                         struct strings *names);

#endif
