/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Groups the signatures of a gate by bug. A hunt shrinks its findings to learn
 * their causes (groups.h). A gate has a row for each class of faults instead,
 * so the cause of a signature is what all runs with it had before it showed.
 *
 * 1. Signatures are symptoms of one bug if they came in the same run, or in a
 *    row and its repeats.
 * 2. So are losses and the stale values that they leave, if they have the same
 *    single cause. After a power cut, lost data can show as any wrong response.
 * 3. But two are different bugs if one has occurred without any of the other's
 *    causes. A loss that needs a power cut also differs from what a kill shows.
 * 4. The first harm names the bug: a loss at a restart, or else what came
 * first.
 *
 * It leaves out known findings, the outages that follow a crash, and the trials
 * of a gate's hunt.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_LEDGER_SYMPTOMS_H
#define ORDEAL_HARNESS_LEDGER_SYMPTOMS_H

#include "harness/scenario/failure-rate.h"
#include "harness/suites/ledger/verdict.h"

struct symptom_bug {
    struct strings signatures; /* the first harm comes first */
    struct strings cause;      /* kinds of fault */
};

struct symptom_bugs {
    LIST_OF(struct symptom_bug);
};

[[nodiscard]] struct symptom_bugs
symptoms_group(const struct ledger *l, const struct verdict_plan *plan,
               const struct known *known);
void symptom_bugs_release(struct symptom_bugs *all);

/* Returns how often the bug showed in the rows that had its cause, apart from
 * the run and the scenario of 'own'. The result has no faults. */
[[nodiscard]] struct failure_rate
symptoms_rate_elsewhere(const struct symptom_bug *bug, const struct ledger *l,
                        const struct verdict_plan *plan,
                        const struct ledger_trial *own);

#endif
