/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The build of a system that a trial tested, and the one comparison of builds.
 *
 * A build has parts, and a trial may not learn all of them: a node that is down
 * reports no version. Two builds differ if a part that both have differs.
 * BUILD_INPUTS is the same wherever the checkout lies. Where both builds have
 * it, it replaces the definition and the files, which are all that records of
 * older releases have.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_BUILD_H
#define ORDEAL_HARNESS_LEDGER_BUILD_H

#include <jansson.h>
#include <stdint.h>

#include "artifacts/manifest.h"
#include "base/collections.h"

enum build_part {
    BUILD_DEFINITION, /* system.yaml, without the chosen knobs */
    BUILD_FILES,      /* the host's files that the definition names */
    BUILD_IMAGES,
    BUILD_VERSION,
    BUILD_INPUTS, /* the digest of 'hashes' */
    BUILD_PART_COUNT,
};

struct build {
    /* How the system was named. A suite may test several systems, so a ledger
     * has a newest build for each subject. */
    const char *subject;
    const char *parts[BUILD_PART_COUNT]; /* NULL: not learned */
    /* A line for each input (deployment/inputs.h), or NULL. It only
     * serves to name a change. */
    const char *hashes;
};

bool build_differs(const struct build *a, const struct build *b);

/* Returns the inputs that were changed, added or removed, if both builds list
 * theirs. */
struct strings build_list_changed_inputs(const struct build *one,
                                         const struct build *other);

/* Names what differs: "config.json and 2 more files", "the output of
 * 'version'". Returns NULL if nothing does. The caller frees. */
char *build_name_change(const struct build *a, const struct build *b);

/* ---- build-load.c; texts are the arena's ---- */

/* Reads the subject, and the parts that are known before a trial starts. */
struct build build_load(const char *bundle, const struct manifest *manifest,
                        struct arena *a);

/* Adds what the nodes reported. The trial ran between these wall times. */
void build_load_reported(struct build *b, const char *bundle,
                         int64_t started_ns, int64_t ended_ns, struct arena *a);

/* Hashes the system with these parameters as it is now. It has no subject. */
struct build build_of_checkout(const json_t *params, struct arena *a);

/* Returns the subject for the value of "system" in a scenario (may be NULL). */
const char *build_subject(const json_t *system, struct arena *a);

/* A fingerprint is the build of a checkout as one word, for a state file. */
const char *build_to_fingerprint(const struct build *b, struct arena *a);
struct build build_from_fingerprint(const char *text, struct arena *a);

#endif
