/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/host/proc-stat.h"

#define STAT_BYTES_MAX 2048    /* a name, and 50 numbers of 20 digits */
#define STATUS_BYTES_MAX 16384 /* the signals follow a list of groups */

/* The flags of linux/sched.h. */
#define STAT_PF_EXITING 0x4
#define STAT_PF_SIGNALED 0x400
#define STAT_PF_FORKNOEXEC 0x40
#define STAT_PF_KTHREAD 0x200000

enum {
    STAT_PARENT = 4,
    STAT_GROUP = 5,
    STAT_SESSION = 6,
    STAT_FLAGS = 9,
    STAT_USER_TIME = 14,
    STAT_SYSTEM_TIME = 15,
    STAT_THREADS = 20,
    STAT_START = 22,
    STAT_RSS = 24,
    STAT_PENDING_SIGNALS = 31,
    STAT_EXIT_CODE = 52,
};

bool
proc_stat_parse(const char *text, struct proc_stat *ret)
{
    /* The name may contain parentheses, spaces and newlines. */
    const char *name = strchr(text, '(');
    const char *name_end = name == NULL ? NULL : strrchr(name, ')'), *at;
    uint64_t fields[STAT_EXIT_CODE + 1] = {0};

    if (name_end == NULL || name_end[1] != ' ' || name_end[2] < 'A' ||
        name_end[2] > 'z')
        return false;
    at = name_end + 3;
    for (int i = STAT_PARENT; i <= STAT_EXIT_CODE; i++) {
        char *end;

        fields[i] = strtoull(at, &end, 10);
        if (end == at && i <= STAT_START)
            return false;
        at = end;
    }
    *ret = (struct proc_stat){
        .pid = (pid_t)strtol(text, NULL, 10),
        .parent = (pid_t)fields[STAT_PARENT],
        .group = (pid_t)fields[STAT_GROUP],
        .session = (pid_t)fields[STAT_SESSION],
        .state = name_end[2],
        .exiting = (fields[STAT_FLAGS] & STAT_PF_EXITING) != 0,
        .killed = (fields[STAT_FLAGS] & STAT_PF_SIGNALED) != 0 ||
                  (fields[STAT_PENDING_SIGNALS] >> (SIGKILL - 1) & 1) != 0,
        .kernel_thread = (fields[STAT_FLAGS] & STAT_PF_KTHREAD) != 0,
        .forked = (fields[STAT_FLAGS] & STAT_PF_FORKNOEXEC) != 0,
        .thread_count = (unsigned)fields[STAT_THREADS],
        .cpu_ticks = fields[STAT_USER_TIME] + fields[STAT_SYSTEM_TIME],
        .start_ticks = fields[STAT_START],
        .rss_pages = fields[STAT_RSS],
        .wait_status = (int)fields[STAT_EXIT_CODE]};
    for (size_t i = 0; ++name < name_end && i < sizeof(ret->name) - 1; i++)
        ret->name[i] = *name;
    return true;
}

bool
proc_stat_read_at(int dir, const char *path, struct proc_stat *ret)
{
    char file[PATH_MAX], text[STAT_BYTES_MAX];
    CLEANUP_CLOSE int fd = -1;
    ssize_t size;

    snprintf(file, sizeof(file), "%s/stat", path);
    fd = openat(dir, file, O_RDONLY | O_CLOEXEC);
    size = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    if (size < 0)
        return false;
    text[size] = '\0';
    if (proc_stat_parse(text, ret))
        return true;
    errno = EINVAL;
    return false;
}

bool
proc_stat_read(pid_t pid, struct proc_stat *ret)
{
    char path[32];

    snprintf(path, sizeof(path), "/proc/%d", (int)pid);
    return proc_stat_read_at(AT_FDCWD, path, ret);
}

bool
proc_stat_has_ended(const struct proc_stat *s)
{
    return s->state == 'Z' || s->state == 'X';
}

bool
process_start_ticks(pid_t pid, uint64_t *ret)
{
    struct proc_stat s;

    if (!proc_stat_read(pid, &s) || proc_stat_has_ended(&s))
        return false;
    *ret = s.start_ticks;
    return true;
}

bool
process_is_alive(pid_t pid, uint64_t start_ticks)
{
    uint64_t now;

    return process_start_ticks(pid, &now) && now == start_ticks;
}

/* 'killed' is false between a thread's receipt of SIGKILL and its PF_SIGNALED.
 * In the set that the threads share, the signal stays pending until the end. */
static bool
process_has_shared_sigkill(pid_t pid)
{
    static const char label[] = "\nShdPnd:";
    char path[32], text[STATUS_BYTES_MAX];
    CLEANUP_CLOSE int fd = -1;
    const char *at;
    ssize_t size;

    snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    size = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    if (size < 0)
        return false;
    text[size] = '\0';
    at = strstr(text, label);
    return at != NULL &&
           (strtoull(at + strlen(label), NULL, 16) >> (SIGKILL - 1) & 1) != 0;
}

bool
process_is_dying(pid_t pid)
{
    struct proc_stat s;

    return proc_stat_read(pid, &s) && !proc_stat_has_ended(&s) &&
           (s.exiting || s.killed || process_has_shared_sigkill(pid));
}
