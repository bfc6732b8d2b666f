/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What all nodes log, in one file, each line with the time at which it came to
 * this host: guests' own clocks may be wrong, some are on purpose.
 *
 *   node_logs_start -> ... -> node_logs_stop (takes the rest)
 *
 *     4.217310s  n2   replica.log      server: view 2: backup, primary n3
 *
 * A node that is off, paused or unreachable is asked again; its lines come
 * late, then, but none twice.  What cannot be read in the end is reported.
 *
 * The bundle trims the file (artifacts/log-trim.h). Until then it loses its
 * older half only at 4 GiB, or when it is larger than its disk's free space.
 *
 * Threads: one for each node, which has a connection of its own.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_NODE_LOGS_H
#define ORDEAL_HARNESS_DEPLOYMENT_NODE_LOGS_H

#include "artifacts/bundle.h"
#include "nodes/provider.h"
#include "systems/system.h"

struct node_logs;

enum node_logs_event {
    NODE_LOGS_LINE, /* of a file */
    NODE_LOGS_CONSOLE,
    NODE_LOGS_CONSOLE_READ,     /* one read of the console was delivered */
    NODE_LOGS_ASSERTION,        /* a line of an Antithesis SDK */
    NODE_LOGS_EMPTY_ASSERTIONS, /* such an SDK left its file empty */
    NODE_LOGS_IDLE,   /* all that the node has logged so far was delivered */
    NODE_LOGS_UNREAD, /* 'text' says what was never delivered */
    NODE_LOGS_FLOOD,  /* 'text' names a limit; no further line is delivered */
};

/* Is called in one of the threads. 'file' is "" but for NODE_LOGS_LINE. */
typedef void node_logs_sink(void *ctx, unsigned node,
                            enum node_logs_event event, const char *file,
                            const char *text);

/* 'clock' tells the time of lines; 'program' is ordeal-harm on this host.
 * Borrows all.  The sink gets its lines even if 'path' cannot be written. */
struct node_logs *node_logs_start(struct provider *provider,
                                  const struct system *system, const char *path,
                                  const char *program, struct clock *clock,
                                  node_logs_sink *sink, void *ctx);
void node_logs_stop(struct node_logs *l); /* NULL is fine */

#endif
