/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate runs a whole suite over lanes and reports its status.
 *
 *   OUTPUT/gates/SUITE-20260131T235959Z-5f0c/
 *       gate.json      the plan, and a view of the results (gate/state.h)
 *       ledger.jsonl   the results (harness/suites/ledger/ledger.h)
 *       row-NNN.yaml   the scenario of a row, if the suite defines it
 *       row-NNN-K.in   that scenario without the target, which options give
 *       row-NNN-K.out, .log   what each run printed
 *       report.html, summary.md, junit.xml at the end
 *
 * Bundles of its runs are where those of 'ordeal run' are.  A gate that was
 * interrupted, by Ctrl-C, kill -9 or a reboot, is continued with 'resume'.
 *
 * Threads: one gate per process, on the main thread (signals belong to it).
 */
#ifndef ORDEAL_HARNESS_GATE_GATE_H
#define ORDEAL_HARNESS_GATE_GATE_H

#include <limits.h>
#include <stdint.h>

#include <jansson.h>

#include "artifacts/status.h"
#include "base/error.h"
#include "harness/run/target.h"
#include "harness/suites/campaign/part.h"
#include "harness/suites/jobs/lanes-auto.h"

#define GATE_SEED_ANY UINT64_MAX
/* Automatic for a derived suite or a retest on this host, else one. */
#define GATE_LANES_DEFAULT UINT_MAX

/* The hunt that a nightly gate spends its spare budget on. */
struct gate_hunt_order {
    const char *dir; /* of the hunt */
    bool resume;     /* it has begun there */
    struct target target;
    const char *output, *known;
    struct part part;
    int64_t budget_ns;
    unsigned lanes;
};

struct gate_options {
    struct runner *runner;
    const char *suite;
    const char *only;     /* rows with such a scenario (a pattern), or NULL */
    const char *nemesis;  /* the option that 'only' was made from, or NULL */
    const char *resume;   /* a gate's directory, "last", or NULL: a new gate */
    const char *output;   /* directory of bundles */
    struct target target; /* of every row */
    struct part part;
    const char *metrics; /* file for the metrics, too, or NULL */
    const json_t *tests; /* results of tests (claims_tests), or NULL */
    int64_t window_ns;   /* of every row; 0: the suite's own */
    int64_t budget_ns;   /* 0: none, or what a resumed gate has left */
    const char *known;   /* file of known findings; NULL: the system's */
    unsigned lanes;      /* or LANES_AUTO, or GATE_LANES_DEFAULT */
    uint64_t repeat; /* the whole suite so often, each time with new seeds */
    uint64_t seed;   /* GATE_SEED_ANY: the suite's own, else a fresh one */
    bool strict;     /* suspects fail it; a resumed gate stays so */
    bool stop;       /* at the first violation that is not known */
    bool quiet;      /* no progress */
    bool claims;     /* prints each, not only how many are proven */
    bool as_json;
    /* Runs a hunt without any output; -1 if it could not. */
    int (*hunt)(const struct gate_hunt_order *order, struct error *err);
};

/*
 * Returns 0 and the status when the gate could begin; it is 'insufficient' at
 * best when rows are missing.  -1: it could not (no such suite, no such gate).
 */
int gate_run(const struct gate_options *options, enum run_status *ret,
             struct error *err);

struct gate_state;
struct tracker;

/* The same for a directory in which a merge has joined ledgers and known
 * findings. Takes the state, and the content of the tracker. */
int gate_judge_merge(const struct gate_options *options, const char *dir,
                     struct gate_state *state, struct tracker *tracker,
                     enum run_status *ret, struct error *err);

#endif
