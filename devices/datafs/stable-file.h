/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stable contents of a file: what a power cut leaves of it. They are kept
 * as their difference from the live file, so they cost only what is unflushed.
 * Each byte below the stable size is one of these:
 *
 *   saved   the live file was changed, and a scratch file has the old byte
 *   zero    it lies in a hole, or the size grew before the data came
 *   shared  it is the live file's byte, or zero beyond that file's end
 *
 *   stable_file_save -> change the live file -> ... -> stable_file_copy |
 * stable_file_restore
 *
 * Functions that return int return -1 with errno.
 *
 * Threads: with the tree's lock.
 */
#ifndef ORDEAL_DATAFS_STABLE_FILE_H
#define ORDEAL_DATAFS_STABLE_FILE_H

#include "devices/datafs/tree.h"

void stable_file_release(struct tree_file *f);

/* Must precede each change of these bytes in the live file. */
int stable_file_save(const struct tree *t, struct tree_file *f, struct range r);

/* Makes these bytes of the live file stable. */
void stable_file_copy(struct tree_file *f, struct range r);

/* These do to the stable contents what their system calls do to a file. */
ssize_t stable_file_read(const struct tree_file *f, char *data, size_t size,
                         int64_t offset);
int stable_file_write(const struct tree *t, struct tree_file *f,
                      const char *data, size_t size, int64_t offset);
void stable_file_resize(struct tree_file *f, int64_t size);
void stable_file_allocate(struct tree_file *f, int mode, struct range r);

enum block_state stable_file_block_state(const struct tree_file *f,
                                         int64_t offset);

/* Gives the live file the stable contents. */
int stable_file_restore(const struct tree *t, struct tree_file *f);

#endif
