/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/rng.h"
#include "harness/run/default-seed.h"

/* Returns this draw's number, or -1. An append is atomic, so it is unique. */
static off_t
default_seed_count(const char *directory, const char *purpose)
{
    CLEANUP_FREE char *path = xasprintf(
        "%s/%" PRIx64, directory, bytes_hash(purpose, strlen(purpose), 0));
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    off_t number;

    if (fd < 0)
        return -1;
    number = write(fd, ".", 1) == 1 ? lseek(fd, 0, SEEK_CUR) : -1;
    close(fd);
    return number;
}

uint64_t
default_seed(const char *purpose)
{
    const char *directory = getenv("ORDEAL_TEST_SEEDS");
    off_t number =
        directory == NULL ? -1 : default_seed_count(directory, purpose);
    struct rng test, draw;

    if (number < 0)
        return rng_fresh_seed();
    rng_init(&test, strtoull(getenv("ORDEAL_SEED") ?: "1", NULL, 10));
    draw = rng_fork(&test, purpose, (uint64_t)number);
    return rng_u64(&draw) >> 16;
}
