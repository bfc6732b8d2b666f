/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds and runs older commits of a system until it knows the one that brought
 * a violation. search.h chooses the commits.
 *
 *   OUTPUT/bisects/SCENARIO-20260131T235959Z-5f0c/
 *       bisect.json      what is asked, and the commits that were tried
 *       ledger.jsonl     what each run showed; its row is that commit, from 1
 *       build-ID.log     the output of each build
 *       runs/            bundles: each commit's first failure, and the runs
 * that did not count
 *
 * Threads: the main thread (signals belong to it).
 */
#ifndef ORDEAL_HARNESS_BISECT_BISECT_H
#define ORDEAL_HARNESS_BISECT_BISECT_H

#include "artifacts/status.h"
#include "harness/run/target.h"

struct bisect_options {
    struct runner *runner;
    const char *source; /* a bundle or a scenario file; or NULL with: */
    const char *resume; /* a bisection's directory, or "last" */
    const char *good, *bad, *build, *signature; /* may be NULL */
    const char *output;
    struct target target;
    int64_t budget_ns; /* of this call; 0: none */
    unsigned lanes;    /* or LANES_AUTO */
    bool quiet, as_json;
};

/* The status is 'passed' if it names one commit, 'insufficient' if it was cut
 * short, and else 'unknown'. */
int bisect_run(const struct bisect_options *options, enum run_status *ret,
               struct error *err);

/* Removes the worktrees that killed bisections below 'output' have left, and
 * returns their number. */
unsigned bisect_recover(const char *output);

#endif
