/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The saved guests in the user's cache: one file for each key, with a checksum.
 * Any number of processes share them.  Files appear whole, and only their
 * makers need the lock.
 *
 * Threads: any.
 */
#ifndef ORDEAL_PROVIDER_SAVED_CACHE_H
#define ORDEAL_PROVIDER_SAVED_CACHE_H

#include "base/digest.h"
#include "base/error.h"

/* A saved guest has the pages that its boot has touched. */
constexpr size_t SAVED_BYTES_MAX = (size_t)4 << 30;

/* Returns NULL if the file is absent or damaged.  The caller frees. */
[[nodiscard]] char *saved_cache_load(const struct digest *key, size_t *ret_len);

/* Returns a descriptor whose close unlocks.  Returns -1 if the cache cannot be
 * written, its holder hangs, or 'given_up' (may be NULL) says so. */
[[nodiscard]] int saved_cache_lock(bool (*given_up)(void));

/* The caller holds the lock.  The files that were used longest ago go. */
int saved_cache_store(const struct digest *key, const char *data, size_t len,
                      struct error *err);

void saved_cache_discard(const struct digest *key);

#endif
