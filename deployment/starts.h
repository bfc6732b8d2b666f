/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows the starts of one service on one node. If it crashes soon after one,
 * before the node was primary or backup, a note "failed_start" gets its last
 * error and the shape of its data.
 *
 * The shape names the numbered files that are empty, and says whether each is
 * the newest of its family. It is that coarse because it is part of a
 * signature, which all states of one bug should share.
 *
 * Log lines and console lines arrive in batches, and in no order within one.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_STARTS_H
#define ORDEAL_HARNESS_DEPLOYMENT_STARTS_H

#include "base/history.h"
#include "deployment/logs/last-error.h"
#include "nodes/provider.h"

/* The owner sets the first three members, and zeroes the rest. */
struct starts {
    const struct node *node;
    const char *service;
    struct history_writer *const *history;

    struct last_lines lines;
    uint64_t batch_begin, life_end; /* counts of lines */
    int64_t started_ns;             /* 0: it is down, or it serves */
    /* A failed start whose last lines may still come. */
    int64_t failed_pid, failed_ns, lived_ns;
};

void starts_begin(struct starts *s, int64_t now_ns);
/* 'crashed_pid' is 0 after a kill, a clean exit or a boot of the node. */
void starts_end(struct starts *s, int64_t crashed_pid, int64_t now_ns);
void starts_end_batch(struct starts *s, int64_t now_ns);
/* Records a failed start without waiting for further lines. */
void starts_flush(struct starts *s);

/* Returns "empty newest log.*" or "" for a data directory. The caller frees. */
char *starts_shape_of(const char *data);

#endif
