/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The data of a node that is processes of this host, where a power cut loses
 * what was not flushed (tree.h has the rules).  One process for each boot of a
 * node serves them as a file system that the node mounts.
 *
 *   datafs_start -> the node sends its mount -> datafs_power_off
 *                -> the node ends -> datafs_cut, or datafs_stop
 *
 * DIR/data has them before and after.  The process ends with this one.
 *
 * Threads: one node, one thread at a time.
 */
#ifndef ORDEAL_DATAFS_DATAFS_H
#define ORDEAL_DATAFS_DATAFS_H

#include <sys/types.h>

#include "base/error.h"
#include "devices/platter/cut.h"

#define DATAFS_DATA "data" /* in DIR */

struct board; /* board.h */

/* Zeroed is stopped. */
struct datafs {
    pid_t pid;
    int socket;
    char *dir;
    struct board *board;
};

/* Whether this user may do all this here; the error has the fix. */
int datafs_check(struct error *err);

/* Where all that the node does to its data is recorded (disk-log.h). */
struct datafs_record {
    const char *path; /* NULL: nowhere */
    int64_t zero_ns;  /* when its times begin, on the monotonic clock */
};

/* 'dir' has DATAFS_DATA.  The node's end of the socket, on which it sends its
 * mount, is the caller's to close. */
int datafs_start(struct datafs *ret, const char *dir,
                 const struct datafs_record *record, int *ret_node_socket,
                 struct error *err);

/* Each flush takes so much longer, from here on. */
int datafs_slow_flushes(struct datafs *d, int64_t latency_ns,
                        struct error *err);

/* From now on no write or flush completes, not even one under way. The node
 * must be killed next. Stopped is fine. */
void datafs_power_off(struct datafs *d);

/* After the node has ended: leaves what survives in DIR/data, lists what does
 * not in the file 'list', and stops. */
int datafs_cut(struct datafs *d, const struct cut_spec *spec, const char *list,
               struct cut_result *ret, struct error *err);

/* What was written stays, flushed or not.  Stopped is fine. */
void datafs_stop(struct datafs *d);

#endif
