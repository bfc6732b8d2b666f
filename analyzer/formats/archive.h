/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The regular files in a tar or zip archive, one after the other.  A tar
 * archive may be packed as any file (input.h).
 *
 * Threads: one archive, one thread at a time.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_ARCHIVE_H
#define ORDEAL_ANALYZER_FORMATS_ARCHIVE_H

#include "analyzer/formats/input.h"

enum archive_kind { ARCHIVE_NONE, ARCHIVE_TAR, ARCHIVE_ZIP };

/* What the file is; NONE also when it cannot be read. */
enum archive_kind archive_kind(const char *path);

struct members;

/* 'limit' is borrowed, and may be NULL. */
struct members *members_open(const char *path, struct read_limit *limit,
                             struct error *err);
void members_close_p(struct members **m); /* NULL is fine */

/* 1: the next file, whose name lives until the next call; 0: the end; -1. */
int members_next(struct members *m, const char **ret_name, struct error *err);

/* The unpacked size of the current file, as its header gives it. */
uint64_t members_size(const struct members *m);

/* Writes the next bytes of the current file to a file descriptor: all that are
 * left, or at least 'enough'. */
int members_copy(struct members *m, int fd, uint64_t enough, struct error *err);

#endif
