/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bundle's manifest with the files that a search learns from. What is
 * missing or damaged loads as zero.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_TRIAL_BUNDLE_H
#define ORDEAL_ARTIFACTS_TRIAL_BUNDLE_H

#include "artifacts/manifest.h"

struct bundle_point {
    const char *name;
    char *operation;
    char *pair;          /* the point after its operation, or NULL */
    char *node, *result; /* NULL: it was not visited */
};

struct trial_bundle {
    char *dir;                /* NULL: there is no manifest */
    struct manifest manifest; /* its faults have their labels and parameters */
    const struct manifest_phase *window; /* NULL: the load never began */
    const char *diagnosed; /* the checker that leads the diagnosis, or NULL */

    bool walked;
    DICT_OF(struct bundle_point) points;
    struct texts episodes; /* how far each has come */
};

/* 'dir' may be NULL. Returns whether it has a manifest. */
bool trial_bundle_load(struct trial_bundle *b, const char *dir);
void trial_bundle_release(struct trial_bundle *b);

/* Returns which of several workloads has shown this signature, or NULL. */
const char *trial_bundle_workload(const struct trial_bundle *b,
                                  const char *signature);

/* Returns the name of the finding's anomaly, which is the same in every trial.
 * The caller frees. */
char *trial_bundle_title(const struct trial_bundle *b, const char *signature,
                         const char *checker);
/* Returns what happened in this trial. 'text' is the finding's, or NULL. */
const char *trial_bundle_headline(const struct trial_bundle *b,
                                  const char *signature, const char *checker,
                                  const char *text);

/* Returns patterns (base/log-template.h) of the first line and of the message
 * of each crash report. */
struct strings trial_bundle_crash_lines(const struct trial_bundle *b);

/* The operations of one kind on files of one pattern, on one node. */
struct file_class {
    char *operation, *file;
    int64_t count, first_start, restart, multi_sector;
    double first_ms, last_ms;
};

struct file_classes {
    LIST_OF(struct file_class);
};

struct file_classes file_classes_load(const struct trial_bundle *b,
                                      unsigned node);
void file_classes_release(struct file_classes *classes);

#endif
