/* SPDX-License-Identifier: Apache-2.0 */
/*
 * follow MS [PATH SKIP]...: what the node's logs have beyond what is known.
 *
 * Waits until one of them has more, at most so long, and prints for each that
 * has a line "PATH SKIP BYTES" and so many bytes.  A file that became shorter
 * (a power cut takes what was not flushed) goes on from its new end.
 *
 * Each start of a service has a new file of assertions. Their lines are printed
 * once, all under one PATH, and the node keeps the offsets.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "nemesis/harm/harm.h"

#define FOLLOW_ASSERTIONS_DIR "/run/ordeal-assertions" /* of svc */

static char follow_bytes[HARM_FOLLOW_BYTES_MAX];

/* What the supervisor keeps of services, and what it says itself. */
static const char *const follow_patterns[] = {"/data/log/*.log",
                                              "/data/console", NULL};

static int64_t
follow_skip(const char *path, char *words[], int count)
{
    for (int i = 0; i + 1 < count; i += 2)
        if (strcmp(words[i], path) == 0)
            return strtoll(words[i + 1], NULL, 10);
    return 0;
}

/* Whether the file had something new, or is not as long as it was. */
static bool
follow_file(const char *path, int64_t skip)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    ssize_t n;

    if (fd < 0 || fstat(fd, &st) < 0 || st.st_size == skip)
        return false;
    if (st.st_size < skip)
        skip = st.st_size;
    n = pread(fd, follow_bytes, sizeof(follow_bytes), skip);
    if (n < 0)
        return false;
    printf("%s %lld %zd\n", path, (long long)skip, n);
    fwrite(follow_bytes, 1, (size_t)n, stdout);
    return true;
}

/* Prints whole lines. The offset is the size of a hidden file beside it.
 * Returns how many bytes it read. */
static size_t
follow_assertions(const char *path)
{
    CLEANUP_FREE char *mark =
        xasprintf(FOLLOW_ASSERTIONS_DIR "/.%s", strrchr(path, '/') + 1);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    CLEANUP_CLOSE int mark_fd =
        open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    struct stat file, done;
    const char *last;
    size_t len;
    ssize_t n;

    if (fstat(fd, &file) < 0 || fstat(mark_fd, &done) < 0)
        return 0;
    if (file.st_size < done.st_size) /* a second process truncated it */
        done.st_size = 0;
    n = pread(fd, follow_bytes, sizeof(follow_bytes), done.st_size);
    last = n <= 0 ? NULL : memrchr(follow_bytes, '\n', (size_t)n);
    if (last == NULL && n < (ssize_t)sizeof(follow_bytes))
        return 0;
    len = last == NULL ? (size_t)n : (size_t)(last + 1 - follow_bytes);
    for (size_t i = 0; i < len; i++)
        if (follow_bytes[i] == '\0') /* the hole that a truncation leaves */
            follow_bytes[i] = ' ';
    printf(HARM_ASSERTIONS " 0 %zu\n", len);
    fwrite(follow_bytes, 1, len, stdout);
    if (fflush(stdout) == 0)
        (void)!ftruncate(mark_fd, done.st_size + (off_t)len);
    return (size_t)n;
}

static bool
follow_all_assertions(void)
{
    glob_t found = {0};
    size_t bytes = 0;

    glob(FOLLOW_ASSERTIONS_DIR "/*", 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc && bytes < sizeof(follow_bytes); i++)
        bytes += follow_assertions(found.gl_pathv[i]);
    globfree(&found);
    return bytes > 0;
}

static bool
follow_look(int watch, char *words[], int count)
{
    glob_t found = {0};
    bool any = false;

    for (int i = 0; follow_patterns[i] != NULL; i++)
        glob(follow_patterns[i], i == 0 ? 0 : GLOB_APPEND, NULL, &found);
    /* Watched before it is looked at: nothing comes in between. */
    for (size_t i = 0; i < found.gl_pathc; i++)
        inotify_add_watch(watch, found.gl_pathv[i], IN_MODIFY);
    for (size_t i = 0; i < found.gl_pathc; i++)
        any |= follow_file(found.gl_pathv[i],
                           follow_skip(found.gl_pathv[i], words, count));
    globfree(&found);
    return follow_all_assertions() || any;
}

int
harm_follow(int64_t wait_ms, char *words[], int count, struct error *err)
{
    CLEANUP_CLOSE int watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    struct pollfd ready = {.fd = watch, .events = POLLIN};

    if (watch < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "inotify");
    inotify_add_watch(watch, HARM_DIR,
                      IN_ATTRIB); /* the driver ends the wait */
    inotify_add_watch(watch, "/data/log", IN_CREATE | IN_MOVED_TO);
    inotify_add_watch(watch, FOLLOW_ASSERTIONS_DIR, IN_MODIFY);
    if (!follow_look(watch, words, count) && wait_ms > 0 &&
        poll(&ready, 1, (int)wait_ms) > 0)
        follow_look(watch, words, count);
    return fflush(stdout) == 0
               ? 0
               : error_errno(err, ERROR_ENVIRONMENT, errno, "standard output");
}
