/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hunt searches a system for bugs: it runs short trials that it draws itself,
 * groups their violations into findings, and shrinks each
 * (docs/HUNT.md).
 *
 *   OUTPUT/hunts/SYSTEM-20260131T235959Z-5f0c/
 *       hunt.json        options, coverage and findings, saved after each trial
 *       ledger.jsonl     what each trial showed
 *       catalogue.json   what the next hunt of the system starts from
 *       trial/           bundles of running trials
 *       recordings/      bundles that wait for a state sweep
 *       state-sweep.json what those sweeps have tried
 *       finding-N/       a bundle and scenario.yaml
 *       variants/        a bundle for each set of signatures and faults
 *       suspects/        a bundle for each suspect
 *       no-verdict/      a few bundles of trials without a verdict
 *
 * Threads: one hunt per process, on the main thread (signals belong to it).
 */
#ifndef ORDEAL_HARNESS_HUNT_HUNT_H
#define ORDEAL_HARNESS_HUNT_HUNT_H

#include "artifacts/status.h"
#include "harness/run/target.h"
#include "harness/suites/campaign/part.h"

/* Each stage includes those before it. */
#define HUNT_STRATEGIES "swarm", "aimed"
enum hunt_strategy { HUNT_SWARM, HUNT_AIMED };

struct hunt_options {
    struct runner *runner;
    struct target target;
    const char *resume; /* a hunt's directory or "last", instead of a target */
    const char *output;
    const char *dir; /* of a new hunt; NULL: one below the output */
    const char *workload, *nemesis; /* names between commas; NULL: all */
    const char *bug, *known;
    struct part part;
    const char *disk_model, *liveness; /* keys of every scenario, or NULL */
    enum hunt_strategy strategy;
    int64_t budget_ns; /* 0 with 'resume': as before */
    unsigned lanes;    /* or LANES_AUTO */
    uint64_t seed;
    uint64_t findings_max; /* it ends at so many; 0: at its budget */
    bool no_shrink;
    bool pin;    /* afterwards, find the findings again in deterministic runs */
    bool fresh;  /* ignore earlier hunts */
    bool strict; /* suspects fail it; a resumed hunt stays so */
    bool quiet, as_json;
    bool silent; /* it prints no report either */
};

/* Returns 0 and the status, which is STATUS_PASSED if nothing new was found. */
int hunt_run(const struct hunt_options *options, enum run_status *ret,
             struct error *err);

#endif
