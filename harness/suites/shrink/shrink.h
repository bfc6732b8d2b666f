/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a failure again and again with fewer and shorter faults, until only what
 * it needs is left.
 *
 *   OUTPUT/shrinks/SCENARIO-20260131T235959Z-5f0c/
 *       shrink.json      all that is known, from the first moment
 *       ledger.jsonl     what each run showed; its row is the case, from 1
 *       runs/            bundles: the last that failed, and those without a
 *                        verdict
 *       shrunk.yaml      the smallest scenario that fails
 *       report.txt, report.json
 *
 * What is killed is continued with 'resume'; 'ordeal recover' finds its runs.
 *
 * Threads: one shrink per process, on the main thread (signals belong to it).
 */
#ifndef ORDEAL_HARNESS_SHRINK_SHRINK_H
#define ORDEAL_HARNESS_SHRINK_SHRINK_H

#include <stdint.h>

#include "artifacts/status.h"
#include "base/error.h"
#include "harness/run/target.h"

/* What a resumed shrink had, unless that is used up; else half an hour. */
#define SHRINK_BUDGET_DEFAULT (-1)

struct shrink_options {
    struct runner *runner;
    const char *bundle;  /* or NULL: */
    const char *resume;  /* a directory of one, or "last" */
    const char *checker; /* whose violation counts; NULL: each in the bundle */
    const char *output;  /* directory of bundles */
    const char *signature; /* only this finding counts; NULL: any */
    struct target target;  /* overrides the bundle's */
    int64_t budget_ns;     /* for this and what it continues */
    unsigned lanes;        /* or LANES_AUTO */
    bool quiet, as_json;
    /* Not NULL: the caller wants only the path of a scenario that fails, if
     * there is one, and frees it. No report is printed, and no disks are saved.
     */
    char **ret_scenario;
};

/*
 * 0 and the status: passed, the failure is shrunk; unknown, only the original
 * is left; insufficient, it ended before the search did.
 */
int shrink_run(const struct shrink_options *options, enum run_status *ret,
               struct error *err);

#endif
