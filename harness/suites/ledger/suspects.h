/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The suspects of all trials of a ledger, grouped by signature. An error that
 * any trial had before its first fault is routine, and no suspect in the others
 * either. Trials that expect a violation, and those of a shrink, do not count,
 * except for a crash that a canary may have caused.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_SUSPECTS_H
#define ORDEAL_HARNESS_LEDGER_SUSPECTS_H

#include "harness/suites/ledger/verdict.h"

/*
 * Returns those that no known finding silences: the serious ones first, and
 * then the rarest. [{"signature", "kind", "serious", "text", "count", "runs",
 * "bundle"}]. 'kept' maps signatures to the bundles that a hunt has kept for
 * them, and may be NULL; the other bundles of a hunt are gone.
 */
json_t *suspects_list(const struct ledger *l, const struct verdict_plan *plan,
                      const struct known *known, const json_t *kept);

/* Returns whether --strict fails on the ledger. Optional checks do not count.
 */
bool suspects_fail_strict(const struct ledger *l,
                          const struct verdict_plan *plan,
                          const struct known *known);

#define OPTIONAL_LIVENESS "--liveness quorum"
/* Turns the findings that the trial's option can explain into its only
 * suspects, "with OPTION: SIGNATURE". The trial then claims no property. */
void suspects_demote_optional(struct ledger_trial *t, struct arena *a);

bool suspects_is_known(const struct known *known, const struct ledger_trial *t,
                       const struct ledger_suspect *s);

#endif
