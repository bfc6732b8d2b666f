/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files of bundles as they are handed out: those that the manifest names, and
 * of a run without one those that the driver writes itself.  (What nodes left
 * is searched for private keys only when the bundle is finished.)
 *
 * Threads: independent of each other.
 */
#ifndef ORDEAL_ARTIFACTS_SERVE_FILES_H
#define ORDEAL_ARTIFACTS_SERVE_FILES_H

#include <jansson.h>
#include <sys/types.h>

#include "base/error.h"

/*
 * Opens a regular file below the directory for reading.  No link is followed
 * and no part of the path is "", "." or "..".  -1: there is no such file.
 */
int files_open(int dir, const char *path);

/* Returns the real path of 'dir' from 'top', which has no links; or NULL if it
 * does not lie below that. The caller frees. */
char *files_below(const char *top, const char *dir);

/* Returns whether a report can read the bundle or gate without following a
 * link, or waiting at a pipe. */
bool files_are_plain(const char *dir);

/* [{"path", "size"}] of a bundle, sorted; a new reference.  *ret_finished:
 * whether it has a manifest. */
json_t *files_list(int dir, const char *bundle, bool *ret_finished);

/* ---- all of them as one .tar.gz, made as it is read ---- */

struct files_archive;

/* Below a directory that is called as the bundle.  Takes 'files'. */
struct files_archive *files_archive_new(int dir, const char *bundle,
                                        json_t *files, struct error *err);
/* Up to 'max' bytes; 0: the end; -1: a file could not be read. */
ssize_t files_archive_read(struct files_archive *a, char *to, size_t max);
void files_archive_free(struct files_archive *a);

#endif
