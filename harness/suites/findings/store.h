/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of findings on disk:
 *
 *   OUTPUT/findings/
 *       DIRECTORY-ID.REVISION.CHECKSUM.json   one night (night.h)
 *       files/KEY.yaml                        a scenario, or known findings
 *
 * A name never gets another content, and of a night's files the highest
 * revision counts. So concurrent jobs need no lock, and copying records over
 * one another joins them.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_FINDINGS_STORE_H
#define ORDEAL_HARNESS_FINDINGS_STORE_H

#include "harness/suites/findings/night.h"

#define STORE_DIR "findings"

struct stored_night {
    const char *name; /* DIRECTORY-ID */
    char *path;       /* NULL: it is only in memory */
    struct night *night;
};

struct stored_file {
    const char *name; /* its key */
    json_t *content;
};

/* Zeroed, it is empty and writes nothing. */
struct night_store {
    char *dir;              /* where it writes, or NULL */
    struct strings sources; /* the directories that it has read */
    DICT_OF(struct stored_night) nights;
    DICT_OF(struct stored_file) files; /* those that were used */
    struct counts read;                /* names of files */
    struct strings damaged;            /* paths */
    struct error failure;              /* of the first write that failed */
};

void night_store_release(struct night_store *s);

/* Adds the files below OUTPUT/findings that it has not read yet. */
void night_store_read(struct night_store *s, const char *output);
/* Copies into its own directory what it has read from others. */
void night_store_copy_sources(struct night_store *s);

/* Returns the night, or NULL. It lasts until a later revision replaces it. */
const struct night *night_store_find(const struct night_store *s,
                                     const char *directory, const char *seed);
/* The same for a caller that does not know the seed. */
const struct night *night_store_find_directory(const struct night_store *store,
                                               const char *dir);
/* Returns all nights. The caller releases the list. */
struct nights night_store_list(const struct night_store *s);
/* Takes the night, and saves it as a new revision unless nothing has changed.
 */
const struct night *night_store_put(struct night_store *s, struct night *n);

/* Saves the value, and returns its key. The caller frees. */
char *night_store_put_file(struct night_store *s, const json_t *content);
/* Returns a borrowed value; NULL if it is missing or damaged. */
json_t *night_store_get_file(struct night_store *s, const char *key);

#endif
