/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A pin finds a violation again in a deterministic run (docs/HUNT.md).
 * Each try runs its scenario with the next seed, until its signature comes
 * back. The findings of a hunt share the time. A guest is much slower than the
 * host, so a finding that is not shrunk yet is shrunk there first.
 *
 * Tries and their ledger are in a scratch directory below the output. Only the
 * first bundle of each signature leaves it. Tries end with a pin that is
 * killed, and the next pin saves the violations that they left.
 *
 * Threads: the main thread (signals belong to it).
 */
#ifndef ORDEAL_HARNESS_PIN_PIN_H
#define ORDEAL_HARNESS_PIN_PIN_H

#include "artifacts/status.h"
#include "harness/suites/jobs/runner.h"

#define PIN_BUDGET_NS (900 * NS_PER_S)

struct pin_options {
    struct runner *runner;
    const char *path; /* a bundle, a shrink, a hunt, or one of its findings */
    const char *output;
    const char *signature; /* NULL: any of the finding's */
    const uint64_t *seed;  /* the first to try; NULL: the bundle's */
    int64_t budget_ns;
    unsigned lanes; /* or LANES_AUTO */
    bool quiet, as_json;
    bool no_shrink;
    bool silent; /* it prints no result */
};

/* The status is 'passed' if all are pinned, else 'insufficient'. */
int pin_run(const struct pin_options *options, enum run_status *ret,
            struct error *err);

#endif
