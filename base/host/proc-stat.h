/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The reader of /proc/PID/stat; proc_pid_stat(5) describes the fields. It needs
 * only libc and allocates nothing, so the static guest programs use it too.
 *
 * Threads: any.
 */
#ifndef ORDEAL_BASE_PROC_STAT_H
#define ORDEAL_BASE_PROC_STAT_H

#include <stdint.h>
#include <sys/types.h>

struct proc_stat {
    pid_t pid, parent, group, session;
    char name[64]; /* any bytes */
    char state;
    bool exiting, killed, kernel_thread;
    bool forked; /* and has executed no program since */
    unsigned thread_count;
    uint64_t cpu_ticks;   /* user and system time */
    uint64_t start_ticks; /* tell a process from a later one with its pid */
    uint64_t rss_pages;
    int wait_status; /* of a zombie */
};

/* Returns false if the text ends before the start ticks. */
bool proc_stat_parse(const char *text, struct proc_stat *ret);

/* Both return false with errno. 'path' is the directory of a process or a
 * thread; 'dir' is as for openat(). */
bool proc_stat_read(pid_t pid, struct proc_stat *ret);
bool proc_stat_read_at(int dir, const char *path, struct proc_stat *ret);

/* Whether the main thread has ended, and only waits to be reaped. */
bool proc_stat_has_ended(const struct proc_stat *s);

/* Both return false for a process that has ended, also where nobody reaps it,
 * as in containers. */
bool process_start_ticks(pid_t pid, uint64_t *ret);
bool process_is_alive(pid_t pid, uint64_t start_ticks);

/* Whether it was killed or has begun to exit, and has not ended yet. */
bool process_is_dying(pid_t pid);

#endif
