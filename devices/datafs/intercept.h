/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies the board (board.h) to the calls that ordeal-datafs serves: counts
 * them, holds them, delays them and fails them.
 *
 *   intercept_before -> the operation -> intercept_after -> the response
 *
 * The kernel cannot end a process whose request is unanswered. So every wait
 * here ends when the caller is killed.
 *
 * Threads: any.
 */
#ifndef ORDEAL_DATAFS_INTERCEPT_H
#define ORDEAL_DATAFS_INTERCEPT_H

#include <limits.h>
#include <sys/types.h>

#include "devices/datafs/board.h"

struct intercept {
    struct board *board;
    int proc; /* the node's /proc; -1: unknown */
};

struct intercept_call {
    enum file_operation operation;
    pid_t caller; /* a thread in the node; 0: the kernel or the driver */
    struct tree_file *file; /* for an operation on a name, its directory */
    bool mapped;            /* the kernel writes back a mapped page */
    bool multi_sector;
    int64_t latency_ns; /* before the operation */
    int fd;             /* a write's file, and the bytes that it wrote */
    int64_t offset, length;
    /* intercept_before() sets these. */
    struct board_point point;
    bool installs;
    /* These come last, so that they need not be zeroed. */
    char path[PATH_MAX], to[PATH_MAX]; /* 'to' is a rename's; else "" */
};

/* Returns whether the call adds to the installation, which is durable at once:
 * it changes /data/opt for the driver, or for a daemon's first start. */
bool intercept_installs(const struct intercept *i,
                        const struct intercept_call *c);

/* Returns 0, or the negative errno with which the call fails undone. */
int intercept_before(const struct intercept *i, struct intercept_call *c);
void intercept_after(const struct intercept *i, const struct intercept_call *c,
                     bool succeeded);
/* Returns whether a read of 'path' during a restart would be the first to show
 * that a log is data. */
[[nodiscard]] bool intercept_awaits_read(const struct intercept *i,
                                         pid_t caller, const char *path);
/* Notes a read of 'path' during a restart. */
void intercept_recovery_read(const struct intercept *i, pid_t caller,
                             const char *path);
/* Notes that 'path' is opened for appending. */
void intercept_note_append(const struct intercept *i, pid_t caller,
                           const char *path);
/* Returns whether the file is a service's output or a core dump. */
bool intercept_is_output(const struct intercept *i, const char *path);
/* Returns false for a command of the driver. */
bool intercept_is_daemon(const struct intercept *i, long thread);

#endif
