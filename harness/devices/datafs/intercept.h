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

#include "harness/devices/datafs/board.h"

struct intercept {
    struct board *board;
    int proc; /* the node's /proc; -1: unknown */
};

struct intercept_call {
    enum file_operation operation;
    pid_t caller; /* a thread in the node; 0: the kernel's writeback */
    char path[PATH_MAX], to[PATH_MAX]; /* 'to' is a rename's; else "" */
    bool multi_sector;
    int64_t latency_ns; /* before the operation */
    int fd;             /* a write's file, and the bytes that it wrote */
    int64_t offset, length;
    struct board_point point; /* intercept_before() sets it */
};

/* Returns 0, or the negative errno with which the call fails undone. */
int intercept_before(const struct intercept *i, struct intercept_call *c);
void intercept_after(const struct intercept *i, const struct intercept_call *c,
                     bool succeeded);
/* Notes a read of 'path' during a restart. */
void intercept_recovery_read(const struct intercept *i, const char *path);

#endif
