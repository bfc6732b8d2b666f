/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the host once a second while a deployment runs, as notes "host"
 * (docs/dev/FORMATS.md). The analyzer decides which findings they
 * explain.
 *
 * Threads: one of its own, which calls 'record'.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_HOST_WATCH_H
#define ORDEAL_HARNESS_DEPLOYMENT_HOST_WATCH_H

#include "deployment/note.h"

struct host_watch;

/* 'dir' holds the disks of the nodes, and is borrowed. Nodes that are
 * 'emulated' count as starved sooner. 'record' takes the note. */
struct host_watch *host_watch_start(const char *dir, bool emulated,
                                    void (*record)(void *ctx, struct note *n),
                                    void *ctx);
/* Returns how much time the host has withheld from the system so far. NULL is
 * fine. */
int64_t host_watch_lost_ns(struct host_watch *w);
/* Records a last sample. NULL is fine. */
void host_watch_stop(struct host_watch *w);

#endif
