/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes a note into a history (docs/dev/FORMATS.md lists them).
 *
 *   struct note n = {"exit", node};  note_int(&n, ...);  note_record(&n, w);
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_NOTE_H
#define ORDEAL_HARNESS_DEPLOYMENT_NOTE_H

#include "base/history.h"

struct note {
    const char *name, *node; /* node: NULL for none */
    struct arena arena;
    struct fields fields;
};

void note_int(struct note *n, const char *key, int64_t value);
void note_bool(struct note *n, const char *key, bool value);
/* Replaces control characters and invalid UTF-8. */
void note_text(struct note *n, const char *key, const char *text);
/* Adds those of the two that a node has: 'group' NULL, 'shard' "" if not. */
void note_shard(struct note *n, const char *group, const char *shard);
/* 'values' ends with 0, or is NULL. */
void note_ints(struct note *n, const char *key, const int *values);

/* Appends the note and releases it. Readers of the file see it on return. A
 * failed write is logged here, and fails the history's seal. */
void note_record(struct note *n, struct history_writer *history);

#endif
