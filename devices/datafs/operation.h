/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file operations that Ordeal counts and intercepts, and their paths.
 * Paths are relative to /data, which is ".".
 *
 * Threads: pure.
 */
#ifndef ORDEAL_DATAFS_OPERATION_H
#define ORDEAL_DATAFS_OPERATION_H

#define FILE_PATTERN_MAX 200 /* bytes of a glob, with its NUL */

enum file_operation {
    FILE_CREATE, /* anything but a directory */
    FILE_MKDIR,
    FILE_WRITE,
    FILE_FSYNC, /* also fdatasync, msync, and the flush of an O_SYNC write */
    FILE_RENAME,
    FILE_LINK,
    FILE_UNLINK,
    FILE_RMDIR,
    FILE_TRUNCATE,
    FILE_FALLOCATE,
    FILE_OPERATION_COUNT
};

#define FILE_OPERATIONS_ALL ((1u << FILE_OPERATION_COUNT) - 1)

/* In the order of the enum; NULL-terminated. */
extern const char *const file_operation_names[];

/* Returns whether the name is that of a pid file, of compiled or unpacked code,
 * or of a cache. */
bool file_is_runtime(const char *path);

/* Returns whether the path is in /data/opt, which holds the installation and
 * whatever a daemon writes there. */
bool file_is_beside_programs(const char *path);

/* Returns whether the path is directly in /data/log, and named like a log. */
bool file_is_log(const char *path);

/* Returns whether no cut touches this path, whoever writes it: logs, cores,
 * Ordeal's scripts, and the runtime files in /data/opt. */
bool file_is_own(const char *path);

/*
 * Returns whether the glob matches the path or its last components. A '*' does
 * not match '/'. A glob that begins with "/data/" must match the whole path.
 */
bool file_matches(const char *glob, const char *path);

/* Makes a glob of the path, with numbers, hashes and random names masked. */
void file_mask(const char *path, char ret[static FILE_PATTERN_MAX]);

#endif
