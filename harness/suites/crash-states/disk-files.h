/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a disk log as the daemon's file operations, and follows the names and
 * sizes of its files. This only guides the choice of crash states: the disk
 * model (devices/datafs/tree.h) alone decides what a crash leaves.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_CRASH_STATES_DISK_FILES_H
#define ORDEAL_HARNESS_CRASH_STATES_DISK_FILES_H

#include "base/collections.h"
#include "devices/datafs/ranges.h"
#include "harness/suites/crash-states/crash-state.h"

#define DISK_DIRTY_MAX 8

/* The files whose paths are the same after file_mask(). */
struct disk_family {
    const char *name;
    struct disk_file *newest; /* by name */
    unsigned count;
    bool flushed; /* the daemon has called fsync on one of its files */
};

struct disk_sizes {
    int64_t size;
    int64_t extent; /* the end of the last byte that is not zero */
};

struct disk_file {
    uint64_t parent;
    char *name, *path; /* the root has no name */
    bool directory, removed;
    struct disk_family *family;
    struct disk_file *older, *newer; /* in its family */
    struct disk_sizes now, flushed;
    struct ranges unflushed;
    int64_t written; /* bytes, in all */
};

struct disk_call {
    struct crash_operation is;
    const struct disk_file *file;
    const struct disk_family *family; /* of the file before a rename */
    bool first;                       /* of its boot */
};

struct disk_files;

/* CONFIG: there is no such log. */
struct disk_files *disk_files_open(const char *log, struct error *err);
void disk_files_close_p(struct disk_files **d);

/* Returns the next call up to that time, or NULL for good. It has taken effect,
 * except for an fsync, which does at the next call of this function. */
const struct disk_call *disk_files_next(struct disk_files *d, int64_t until_ns);

/* Returns the last written files with unflushed data, the latest first, and
 * then NULL. */
struct disk_file *const *disk_files_dirty(const struct disk_files *d);

int64_t disk_file_unflushed_sectors(const struct disk_file *f);

#endif
