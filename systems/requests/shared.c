/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The clients of a cluster share the results of logins and preparations through
 * files in a private directory (systems/program/session.h), also across
 * processes. The lock on a file makes the others wait for the one that sends
 * the request.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>

#include "base/file.h"
#include "systems/requests/engine-internal.h"

constexpr int64_t SHARED_LOCK_POLL_NS = 10 * NS_PER_MS;

static int
shared_fail(struct engine *e)
{
    return trouble_set(&e->trouble, TROUBLE_UNKNOWN,
                       "the clients' directory: %s", strerror(errno));
}

int
shared_open(struct engine *e, const char *name, bool lock)
{
    int fd = open(mempool_printf(&e->now.pool, "%s/%s", e->session, name),
                  O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    if (fd < 0)
        return shared_fail(e);
    while (lock && flock(fd, LOCK_EX | LOCK_NB) < 0) {
        if (engine_left_ns(e) < SHARED_LOCK_POLL_NS) {
            close(fd);
            return trouble_set(&e->trouble, TROUBLE_UNKNOWN, "timeout");
        }
        clock_sleep_ns(clock_monotonic(), SHARED_LOCK_POLL_NS);
    }
    return fd;
}

/* A child that the driver is just starting may have the file too, so closing it
 * would not end the lock. */
void
shared_close(const int *fd)
{
    if (*fd < 0)
        return;
    flock(*fd, LOCK_UN);
    close(*fd);
}

const char *
shared_read(struct engine *e, int fd)
{
    char block[8192];
    SCOPED_BUF(all);

    for (ssize_t n; (n = pread(fd, block, sizeof(block), (off_t)all.len)) > 0;)
        buf_append(&all, block, (size_t)n);
    return mempool_take(&e->now.pool, &all);
}

int
shared_write(struct engine *e, int fd, const char *prefix, const json_t *value)
{
    SCOPED_BUF(text);

    buf_puts(&text, prefix);
    text_put_json(&text, value);
    return file_write_all(fd, text.data, text.len) < 0 ? shared_fail(e) : 0;
}

json_t *
shared_once(struct engine *e, const char *name, const char *refused,
            json_t *(*make)(struct engine *, void *), void *argument)
{
    CLEANUP(shared_close) int fd = -1;
    json_t *value;

    if (e->session == NULL)
        return make(e, argument);
    if ((fd = shared_open(e, name, true)) < 0)
        return NULL;
    /* It is no JSON if it is new, or if its writer was killed. */
    value = text_parse_json(&e->now.pool, text_span(shared_read(e, fd)));
    if (json_is_object(value) && !json_get_is(value, "id", refused)) {
        issued_hide(e, json_object_get(value, "secrets"));
        return value;
    }
    if ((value = make(e, argument)) == NULL ||
        (ftruncate(fd, 0) < 0 ? shared_fail(e)
                              : shared_write(e, fd, "", value)) < 0)
        return NULL;
    return value;
}

static const char *
shared_mark_path(struct engine *e, const char *name)
{
    char *path = mempool_printf(&e->now.pool, "%s/object-%s", e->session, name);

    for (char *c = path + strlen(e->session) + 1; (c = strchr(c, '/')) != NULL;)
        *c = '-';
    return path;
}

void
shared_mark(struct engine *e, const char *name)
{
    if (e->session != NULL && !names_has(e->marks, name)) {
        CLEANUP_CLOSE int fd = open(shared_mark_path(e, name),
                                    O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    }
    names_add(e->marks, name);
}

bool
shared_is_marked(struct engine *e, const char *name)
{
    return names_has(e->marks, name) ||
           (e->session != NULL && path_exists(shared_mark_path(e, name)));
}
