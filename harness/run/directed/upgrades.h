/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Plans the trials in which a subject changes its release
 * (docs/SYSTEM.md).
 *
 * Each fills the previous release, takes one path to the candidate, and
 * restarts there. The paths find different bugs. Only a rolling upgrade mixes
 * versions. But its peers repair a node that misreads its data, so only a full
 * stop shows that.
 *
 * No fault hits a cluster before its first node is upgraded: that would test
 * the previous release.
 *
 * Threads: one. Nothing is started.
 */
#ifndef ORDEAL_HARNESS_RUN_DIRECTED_UPGRADES_H
#define ORDEAL_HARNESS_RUN_DIRECTED_UPGRADES_H

#include "base/rng.h"
#include "harness/run/subject/figures.h"

enum upgrade_path {
    UPGRADE_FULL_STOP,
    UPGRADE_ROLLING,
    UPGRADE_INTERRUPTED, /* a full stop, and crashes in the first start */
    UPGRADE_POWER_CUT,   /* a full stop, and a cut before any new write */
    UPGRADE_ROLLBACK,
    UPGRADE_OTHER_BINARY, /* all nodes switch to it, and back */
    UPGRADE_PATH_COUNT,
};

struct upgrade_spec {
    const struct subject *subject;
    const struct calibration *calibration;
    const char *family;
    enum upgrade_path path;
    unsigned rounds; /* as in scenarios/derived/suites.yaml */
    /* Draws the faults, their durations and the order of nodes. With NULL, the
     * most important faults come first. */
    struct rng *rng;
};

/* A name ends with the path's class. */
const char *upgrades_name(enum upgrade_path path);
const char *upgrades_class(enum upgrade_path path);
/* Returns whether the word is one of these. */
bool upgrades_have_name(const char *word);

/* Returns whether the system promises the path. */
bool upgrades_allow(const struct subject *s, enum upgrade_path path);

/* Sets the scenario's schedule, window and evidence, and adapts its workloads.
 * The plan ends the window when its last step is done. */
void upgrades_plan(const struct upgrade_spec *spec, json_t *scenario);

#endif
