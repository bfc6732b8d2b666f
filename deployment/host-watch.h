/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the host once a second while a deployment runs, as notes "host"
 * (docs/dev/FORMATS.md). The analyzer decides which findings they
 * explain. It also watches Ordeal's own processes.
 *
 * Threads: one of its own, which calls 'record' and 'fail'.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_HOST_WATCH_H
#define ORDEAL_HARNESS_DEPLOYMENT_HOST_WATCH_H

#include "base/own-processes.h"
#include "deployment/note.h"

struct host_watch;

typedef void host_watch_fail_fn(void *ctx, const struct own_failure *failure);

/* 'dir' holds the disks of the nodes, and is borrowed. Nodes that are
 * 'emulated' count as starved sooner. 'record' takes the note. */
struct host_watch *host_watch_start(const char *dir, bool emulated,
                                    void (*record)(void *ctx, struct note *n),
                                    host_watch_fail_fn *fail, void *ctx);
/* Returns how much time the host has withheld from the system so far. NULL is
 * fine. */
int64_t host_watch_lost_ns(struct host_watch *w);
/* Records a last sample. NULL is fine. */
void host_watch_stop(struct host_watch *w);

#endif
