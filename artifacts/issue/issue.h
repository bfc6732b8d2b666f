/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A bug report made from a finished bundle: Markdown for an issue tracker, and
 * an archive that repeats the run on another machine (docs/HUNT.md).
 */
#ifndef ORDEAL_ARTIFACTS_ISSUE_ISSUE_H
#define ORDEAL_ARTIFACTS_ISSUE_ISSUE_H

#include <jansson.h>

#include "artifacts/manifest.h"
#include "base/buf.h"
#include "base/error.h"

/* In a bundle: the output of sha256sum for the system's files. */
#define ISSUE_HASHES "system.sha256"

/* In a node's directory of a bundle. */
#define ISSUE_COMMANDS "commands.txt"
#define ISSUE_CONFIGURATION "configuration.sha256"

/* In the archive: the scenario of a saved state. */
#define ISSUE_CRASH "crash.yaml"

struct issue {
    const char *bundle;
    const char *name; /* of the archive, and of the directory in it */
    const struct manifest *manifest;
    const json_t *params; /* system.json */
    const json_t *replay; /* see issue_write() */
    json_t *caveats;      /* sentences about what the archive lacks */
    const json_t *state;  /* the record of its saved state, or NULL */
    bool is_swept;        /* the bundle's own scenario lacks the crash */
};

/* Returns the text of a bundle's file, or "" if it has none. Caller frees. */
char *issue_read(const char *bundle, const char *name);

void issue_markdown(const struct issue *issue, struct buf *out);

/* Writes PREFIX.tar.gz and PREFIX.md, and appends to 'caveats'. 'replay' is
 * NULL unless the run was deterministic: {"path" of the layer with its files or
 * null, "private_files"}. */
int issue_write(const char *bundle, const struct manifest *manifest,
                const json_t *replay, const char *prefix, json_t *caveats,
                struct error *err);

#endif
