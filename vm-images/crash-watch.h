/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the processes of a tree that crashed, without tracing them.  A crash is
 * an end by SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP or SIGSYS.
 *
 * It also finds a daemon that failed below a supervisor. A daemon is a process
 * that listens while none of its ancestors has a socket. In a tree without one,
 * it is enough to keep a connection. Each end of a daemon but the status 0 is a
 * failure. Other exits are ordinary in scripts and in a server's pool of
 * workers.
 *
 * The wait status of a zombie is in /proc.  After the parent has reaped a
 * process, the status comes from a pidfd (Linux 6.15 and later) or from the
 * kernel's process events (root outside of containers, so virtual machines).
 * Both work only for a process that an earlier update has seen.
 *
 * Threads: none.  The watch lasts as long as its process.
 */
#ifndef ORDEAL_VM_IMAGES_CRASH_WATCH_H
#define ORDEAL_VM_IMAGES_CRASH_WATCH_H

#include "vm-images/process-tree.h"

/* Called once for each crash. A failure is reported one update late, so that a
 * wrapper has had time to end with its daemon. */
typedef void crash_watch_report(void *ctx, const struct tree_process *p,
                                int wait_status, bool is_failure);

struct crash_watch {
    crash_watch_report *report;
    void *ctx;
    pid_t main;    /* it counts as the parent of orphans */
    int events_fd; /* -1: the kernel sends no process events */
    struct crash_watch_entry *entries;
    size_t count;
    bool listens; /* one of the processes has done so */
};

void crash_watch_init(struct crash_watch *w, pid_t main,
                      crash_watch_report *report, void *ctx);

/* Reports the crashes since the last update; 't' is the tree as it is now. */
void crash_watch_update(struct crash_watch *w, const struct tree *t);

/* Notes which processes have become daemons.  Call it between updates too. */
void crash_watch_find_daemons(struct crash_watch *w);

/* Whether a process has ended since the last update.  It does not read /proc.
 */
bool crash_watch_is_due(const struct crash_watch *w);

/* Whether the last update saw that pid. */
bool crash_watch_has(const struct crash_watch *w, pid_t pid);

#endif
