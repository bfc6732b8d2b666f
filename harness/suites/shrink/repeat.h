/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Several runs of one scenario, and how often each failure came in them.
 *
 *   OUTPUT/repeats/run-20260131T235959Z-5f0c/ledger.jsonl
 *
 * Threads: the main thread, before any other exists.
 */
#ifndef ORDEAL_HARNESS_SHRINK_REPEAT_H
#define ORDEAL_HARNESS_SHRINK_REPEAT_H

#include "harness/run/run.h"
#include "harness/suites/ledger/ledger.h"

/* More runs of one scenario are a suite's work (docs/CI.md). */
#define REPEAT_MAX 10000
/* As a count: until fix-check.h has an answer. */
#define REPEAT_AUTO UINT64_MAX

/*
 * As run_scenario(), 'count' times, each in a process of its own; or once, with
 * the options' trials on the same nodes. After more than one trial it prints
 * the summary, in which the scenario is called 'name'. *ret has no bundle.
 */
int repeat_run(const struct run_options *options, uint64_t count,
               const char *name, struct run_result *ret, struct error *err);

/* Whether the trial says something about the system: not one that was
 * interrupted, or whose machines did not start. */
bool repeat_counts(const struct ledger_trial *t);

/* Returns the summary as --format json prints it. New reference. */
json_t *repeat_summary(const struct ledger *l, const char *scenario);

#endif
