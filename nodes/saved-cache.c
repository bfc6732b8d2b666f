/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file is the data and then their CRC-32C.  A maker that is killed, or loses
 * its power, leaves a partial file, which the next one overwrites, or a wrong
 * checksum.  So nothing is synced.
 */
#include "config.h"

#include "nodes/saved-cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "base/log.h"

#define SAVED_DIRECTORY "saved-guests"
#define SAVED_SUFFIX ".guest"

/* Each image and size of memory has one, of about 80 MB. */
constexpr size_t SAVED_COUNT_MAX = 8;
/* Longer than a maker waits for its guest. */
constexpr int64_t SAVED_LOCK_NS = 300 * NS_PER_S;
constexpr int64_t SAVED_LOCK_POLL_NS = 100 * NS_PER_MS;

static char *
saved_cache_path(const struct digest *key)
{
    CLEANUP_FREE char *dir = cache_path(SAVED_DIRECTORY);

    return xasprintf("%s/%.32s" SAVED_SUFFIX, dir, key->hex);
}

char *
saved_cache_load(const struct digest *key, size_t *ret_len)
{
    CLEANUP_FREE char *path = saved_cache_path(key);
    size_t len = 0;
    CLEANUP_FREE char *data =
        file_read(path, SAVED_BYTES_MAX, &len, &(struct error){0});
    uint32_t sum;

    if (data == NULL || len <= sizeof(sum))
        return NULL;
    len -= sizeof(sum);
    memcpy(&sum, data + len, sizeof(sum));
    if (sum != crc32c(0, data, len)) {
        log_debug("provider", "'%s' is damaged", path);
        return NULL;
    }
    utimensat(AT_FDCWD, path, NULL, 0);
    *ret_len = len;
    return TAKE(data);
}

int
saved_cache_lock(bool (*given_up)(void))
{
    CLEANUP_FREE char *dir = cache_path(SAVED_DIRECTORY);
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + SAVED_LOCK_NS;
    int fd = dir_make(dir, 0755, &(struct error){0}) < 0
                 ? -1
                 : open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    while (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0) {
        if (errno != EWOULDBLOCK || clock_now_ns(clock) >= deadline_ns ||
            (given_up != NULL && given_up())) {
            close(fd);
            return -1;
        }
        clock_sleep_ns(clock, SAVED_LOCK_POLL_NS);
    }
    return fd;
}

static int
saved_cache_compare_use(const void *a, const void *b)
{
    struct stat x = {0}, y = {0};

    stat(*(char *const *)a, &x);
    stat(*(char *const *)b, &y);
    return (x.st_mtime < y.st_mtime) - (x.st_mtime > y.st_mtime);
}

/* Leaves room for one more. */
static void
saved_cache_prune(const char *dir)
{
    glob_t found;

    if (dir_glob(dir, "*" SAVED_SUFFIX, &found) == 0)
        qsort(found.gl_pathv, found.gl_pathc, sizeof(*found.gl_pathv),
              saved_cache_compare_use);
    for (size_t i = SAVED_COUNT_MAX - 1; i < found.gl_pathc; i++)
        unlink(found.gl_pathv[i]);
    globfree(&found);
}

int
saved_cache_store(const struct digest *key, const char *data, size_t len,
                  struct error *err)
{
    CLEANUP_FREE char *dir = cache_path(SAVED_DIRECTORY);
    CLEANUP_FREE char *partial = xasprintf("%s/partial", dir);
    CLEANUP_FREE char *path = saved_cache_path(key);
    CLEANUP_CLOSE int fd =
        open(partial, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    uint32_t sum = crc32c(0, data, len);

    saved_cache_prune(dir);
    if (fd >= 0 && file_write_all(fd, data, len) == 0 &&
        file_write_all(fd, &sum, sizeof(sum)) == 0 &&
        rename(partial, path) == 0)
        return 0;
    error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    unlink(partial);
    return -1;
}

void
saved_cache_discard(const struct digest *key)
{
    CLEANUP_FREE char *path = saved_cache_path(key);

    unlink(path);
}
