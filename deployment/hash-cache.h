/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers the digests of one system's files between trials, in the user's
 * cache. A file counts as unchanged while its inode, size, mtime and CRC are.
 * Its ctime is of no use: each trial on local nodes changes it with a hard
 * link. A cache that is lost or damaged only costs time.
 *
 * Threads: one. Processes may share the file.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_HASH_CACHE_H
#define ORDEAL_HARNESS_DEPLOYMENT_HASH_CACHE_H

#include <stdint.h>
#include <sys/stat.h>

#include "base/digest.h"

struct hash_cache {
    char *path;
    json_t *stored, *used; /* a file's identity -> its digest */
    int64_t missed_bytes;
};

void hash_cache_open(struct hash_cache *c, const char *name);
/* Saves the entries that were used, if that spares enough work. */
void hash_cache_close(struct hash_cache *c);

struct digest hash_cache_digest(struct hash_cache *c, const char *path);

#endif
