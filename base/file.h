/* SPDX-License-Identifier: Apache-2.0 */
/* Files and directories, with errors that say which one and why. */
#ifndef ORDEAL_BASE_FILE_H
#define ORDEAL_BASE_FILE_H

#include <glob.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/error.h"

/* Whole file, NUL-terminated copy the caller frees; at most max_bytes. */
char *file_read(const char *path, size_t max_bytes, size_t *ret_len,
                struct error *err);

/* temp + fsync + rename + directory fsync: readers see old or new, whole. */
int file_write_atomic(const char *path, const void *data, size_t len,
                      mode_t mode, struct error *err);

/* All of data, retrying short writes and EINTR.  errno on -1. */
int file_write_all(int fd, const void *data, size_t len);

int dir_make(const char *path, mode_t mode, struct error *err); /* mkdir -p */

/* rm -r, never following links, never above 'path'.  Absent is success. */
int dir_remove(const char *path, struct error *err);
int dir_sync(const char *path, struct error *err);
bool path_exists(const char *path);

/* glob(3) of 'pattern' below 'dir', whose name is taken literally.  Returns 0
 * if something matches.  Otherwise returns -1, and '*ret' has no paths.  '*ret'
 * is always fit for globfree(). */
int dir_glob(const char *dir, const char *pattern, glob_t *ret);

/* Where the user's cache keeps what 'name' stands for: $ORDEAL_CACHE_DIR/name,
 * else ordeal/name in the cache of this user.  The caller frees. */
char *cache_path(const char *name);

#endif
