/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Joins the parts of a gate or a hunt (harness/suites/campaign/part.h) in a new
 * directory, whose ledger is then judged like any other. Parts are only read.
 *
 * The plan that most parts have is the merge's. A violation counts in every
 * part, even a damaged or foreign one. A pass needs more: no part is damaged or
 * foreign, and the latest run of each index has finished, with a verdict, on
 * the newest build.
 *
 * Threads: the main thread.
 */
#ifndef ORDEAL_HARNESS_MERGE_MERGE_H
#define ORDEAL_HARNESS_MERGE_MERGE_H

#include "artifacts/status.h"
#include "harness/suites/jobs/runner.h"

struct merge_options {
    struct runner *runner;
    const char *const *dirs; /* searched at any depth */
    size_t dir_count;
    const char *output;
    const char *known; /* a file; NULL: the entries that every part had */
    bool strict, as_json;
};

/* Prints the result. CONFIG: no part is readable. */
int merge_run(const struct merge_options *options, enum run_status *ret,
              struct error *err);

#endif
