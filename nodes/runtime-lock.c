/* SPDX-License-Identifier: Apache-2.0 */
/*
 * These are POSIX record locks, because children must not inherit them. Such a
 * lock ends when its process closes any descriptor of the file, so a process
 * never opens its own lock file twice.
 */
#include "config.h"

#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "nodes/runtime-lock.h"

struct held_lock {
    struct held_lock *next;
    char *dir;
    pid_t pid; /* a forked child has the list, but not the locks */
    int fd;
};

static pthread_mutex_t held_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct held_lock *held_locks;

/* Returns the link to it, or the end of the list. */
static struct held_lock **
lock_find(const char *dir)
{
    struct held_lock **link = &held_locks;

    while (*link != NULL &&
           ((*link)->pid != getpid() || strcmp((*link)->dir, dir) != 0))
        link = &(*link)->next;
    return link;
}

static int
lock_open(const char *dir, int flags)
{
    CLEANUP_FREE char *path = xasprintf("%s/owner.lock", dir);

    return open(path, flags | O_CLOEXEC, 0600);
}

void
runtime_lock_take(const char *dir)
{
    struct held_lock **link;
    int fd;

    pthread_mutex_lock(&held_mutex);
    link = lock_find(dir);
    if (*link == NULL && (fd = lock_open(dir, O_WRONLY | O_CREAT)) >= 0) {
        (void)fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK});
        *link = xcalloc(1, sizeof(**link));
        **link =
            (struct held_lock){.dir = xstrdup(dir), .pid = getpid(), .fd = fd};
    }
    pthread_mutex_unlock(&held_mutex);
}

void
runtime_lock_release(const char *dir)
{
    struct held_lock **link, *held;

    pthread_mutex_lock(&held_mutex);
    link = lock_find(dir);
    held = *link;
    if (held != NULL) {
        *link = held->next;
        close(held->fd);
        free(held->dir);
        free(held);
    }
    pthread_mutex_unlock(&held_mutex);
}

int
runtime_lock_holder(const char *dir)
{
    struct flock lock = {.l_type = F_WRLCK};
    int fd, pid = -1;

    pthread_mutex_lock(&held_mutex);
    if (*lock_find(dir) == NULL && (fd = lock_open(dir, O_RDONLY)) >= 0) {
        if (fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
            pid = lock.l_pid;
        close(fd);
    }
    pthread_mutex_unlock(&held_mutex);
    return pid;
}
