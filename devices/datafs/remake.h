/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One state that a disk may have had after a power cut at a moment of its log:
 * everything up to then is done again on a tree (tree.h), which is then cut.
 */
#ifndef ORDEAL_DATAFS_REMAKE_H
#define ORDEAL_DATAFS_REMAKE_H

#include "devices/datafs/disk-log.h"
#include "devices/datafs/tree.h"

/* Applies an event that names one file and no entry. The server does the same
 * before it records one. Returns 0 or a negative errno. */
int disk_apply(struct tree *t, struct tree_file *f, const struct disk_event *e);

#define DISK_MODIFIED_MAX 2

/* Lists the files whose mtime is renewed by the event. Returns their count. */
size_t disk_modified_files(const struct disk_event *e,
                           uint64_t ret[static DISK_MODIFIED_MAX]);

/* DIR is made, and has what survives as sparse files; 'list' is tree_cut()'s.
 * INT64_MAX is the moment of the last event. Returns 0 or a negative errno:
 * ENODATA if recording had stopped by then. */
int disk_remake(const char *log, int64_t at_ns, enum disk_model model,
                const struct cut_spec *spec, const char *dir, FILE *list,
                struct cut_result *ret);

#endif
