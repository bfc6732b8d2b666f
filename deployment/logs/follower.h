/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps one "ordeal-harm follow" (agent/follow.h) running in a local
 * node. A daemon that logs all the time is asked fifty times a second, and to
 * enter its node for each question would start two programs each time.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_FOLLOWER_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_FOLLOWER_H

#include "remote/remote.h"

struct follower {
    pid_t pid; /* 0: none runs */
    int control, output;
};

/* Starts none if the node is off or not local. */
void follower_start(struct follower *f, const struct remote *r,
                    const char *program);

/* Appends the answer to 'out'. Returns false if the follower ended or did not
 * finish in time: it is then stopped, and 'out' may have a part. */
bool follower_ask(struct follower *f, const char *question, int64_t timeout_ns,
                  struct buf *out);

void follower_stop(struct follower *f);

#endif
