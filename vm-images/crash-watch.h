/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sees the ends of the processes of a tree, without tracing them. What an end
 * means depends on the role of the process (process-roles.h):
 *
 *   any process   SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP or SIGSYS
 *   a server      any other end; with status 0 only if it leaves its ports
 *                 without a listener
 *   a worker      a status other than 0, or SIGKILL. Its parent asks it to end
 *                 with the other signals.
 *   long-lived    as a worker, but a server or a worker may kill its own
 *   a command     status 1, which shows that its traceback was uncaught
 *
 * A pidfd tells of each end of a process that an earlier update has seen. The
 * status of a zombie is in /proc. Once the parent has reaped it, it comes from
 * exit-status.h, or stays unknown.
 *
 * Threads: none.  The watch lasts as long as its process.
 */
#ifndef ORDEAL_VM_IMAGES_CRASH_WATCH_H
#define ORDEAL_VM_IMAGES_CRASH_WATCH_H

#include "vm-images/process-roles.h"

enum end_kind : uint8_t { END_CRASH, END_SERVER, END_WORKER, END_COMMAND };

struct crash_end {
    enum end_kind kind;
    const struct tree_process *process;
    int wait_status;    /* or EXIT_STATUS_UNKNOWN */
    struct ports ports; /* that a server has left without a listener */
};

/* Called once for each end. All but a crash are reported one update late, so
 * that a wrapper has had time to end with its server. */
typedef void crash_watch_report(void *ctx, const struct crash_end *end);

struct crash_watch {
    crash_watch_report *report;
    void *ctx;
    int events_fd; /* -1: the kernel sends no process events */
    struct family family;
};

void crash_watch_init(struct crash_watch *w, pid_t main,
                      crash_watch_report *report, void *ctx);

/* Reports the ends since the last update; 't' is the tree as it is now. */
void crash_watch_update(struct crash_watch *w, const struct tree *t);

/* Waits until 'fd' is readable, and returns whether it is. Meanwhile it reads
 * the status of each process as soon as that ends. */
bool crash_watch_wait(struct crash_watch *w, int fd, int64_t timeout_ns);

/* Whether an end waits for an update.  It does not read /proc. */
bool crash_watch_is_due(const struct crash_watch *w);

/* Whether the last update saw that pid. */
bool crash_watch_has(const struct crash_watch *w, pid_t pid);

#endif
