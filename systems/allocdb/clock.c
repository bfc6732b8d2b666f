/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two locked files.  A command holds 'slot' shared, a tick that moves time on
 * holds it alone.  Who wants to enter passes 'gate' first, which a waiting tick
 * keeps closed: or it would wait for ever.
 *
 * flock() belongs to the descriptor, so each client has its own; a client that
 * ends, or dies, leaves.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "systems/allocdb/allocdb.h"

#define CLOCK_POLL_NS (2 * NS_PER_MS)
#define CLOCK_TEXT_BYTES 24

static int
clock_file(const struct cluster *c, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", c->runtime_dir, name);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    return fd >= 0 ? fd
                   : error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
}

int
allocdb_clock_choose(const struct cluster *c, bool apart, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/allocdb.apart", c->runtime_dir);

    if (apart)
        return file_write_atomic(path, "", 0, 0600, err);
    unlink(path);
    return 0;
}

int
allocdb_clock_open(struct allocdb_clock *k, const struct cluster *c,
                   struct error *err)
{
    CLEANUP_FREE char *apart = xasprintf("%s/allocdb.apart", c->runtime_dir);

    *k = (struct allocdb_clock){
        .gate = -1, .slot = -1, .apart = access(apart, F_OK) == 0};
    k->gate = clock_file(c, "allocdb.gate", err);
    if (k->gate >= 0)
        k->slot = clock_file(c, "allocdb.slot", err);
    if (k->slot >= 0)
        return 0;
    allocdb_clock_close(k);
    return -1;
}

void
allocdb_clock_close(struct allocdb_clock *k)
{
    if (k->gate >= 0)
        close(k->gate);
    if (k->slot >= 0)
        close(k->slot);
    k->gate = k->slot = -1;
}

struct clock_wish {
    int fd, how;
};

static bool
clock_locked(void *ctx)
{
    const struct clock_wish *w = ctx;

    return flock(w->fd, w->how | LOCK_NB) == 0;
}

static bool
clock_lock(int fd, int how, int64_t until_ns)
{
    struct clock_wish wish = {fd, how};

    return clock_poll(clock_monotonic(), until_ns, CLOCK_POLL_NS, clock_locked,
                      &wish);
}

static uint64_t
clock_read(const struct allocdb_clock *k)
{
    char text[CLOCK_TEXT_BYTES] = "";

    if (pread(k->slot, text, sizeof(text) - 1, 0) < 0)
        return 0;
    return strtoull(text, NULL, 10);
}

static bool
clock_keep(struct allocdb_clock *k, uint64_t *ret)
{
    if (!k->inside)
        k->kept = clock_read(k);
    k->inside = true;
    *ret = k->kept;
    return true;
}

bool
allocdb_clock_enter(struct allocdb_clock *k, int64_t until_ns, uint64_t *ret)
{
    if (k->apart)
        return clock_keep(k, ret);
    if (!k->inside) {
        if (!clock_lock(k->gate, LOCK_SH, until_ns))
            return false;
        k->inside = clock_lock(k->slot, LOCK_SH, until_ns);
        flock(k->gate, LOCK_UN);
    }
    if (k->inside)
        *ret = clock_read(k);
    return k->inside;
}

void
allocdb_clock_leave(struct allocdb_clock *k)
{
    flock(k->slot, LOCK_UN);
    k->inside = false;
}

bool
allocdb_clock_own(struct allocdb_clock *k, int64_t until_ns, uint64_t *ret)
{
    if (k->apart && !k->inside)
        return clock_keep(k, ret);
    if (k->inside || !clock_lock(k->gate, LOCK_EX, until_ns))
        return false;
    k->inside = clock_lock(k->slot, LOCK_EX, until_ns);
    flock(k->gate, LOCK_UN);
    if (k->inside)
        *ret = clock_read(k);
    return k->inside;
}

void
allocdb_clock_set(struct allocdb_clock *k, uint64_t slot)
{
    char text[CLOCK_TEXT_BYTES];
    int len = snprintf(text, sizeof(text), "%020" PRIu64, slot);

    /* Always as long: it is overwritten whole. */
    if (pwrite(k->slot, text, (size_t)len, 0) != len)
        abort();
}
