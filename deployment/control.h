/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The process that holds a cluster has its switch and its machines, so it does
 * what is asked of them; commands ask it over a unix socket in the cluster's
 * directory: one JSON object there, one back.
 *
 *   holder:   control_open -> control_serve ... -> control_close
 *   command:  control_ask
 *
 *   {"do":"inject", ...} -> {"answer":...} or {"error":"...","kind":1}
 *
 * What can be asked is in harness/run/run-session.c.
 *
 * Threads: the holder's one thread.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_CONTROL_H
#define ORDEAL_HARNESS_DEPLOYMENT_CONTROL_H

#include <jansson.h>

#include "base/clock.h"
#include "base/error.h"

#define CONTROL_SOCKET "control.sock"
/* Longer than any one fault takes to inject, heal and prove: an emulated
 * machine may boot twice in it.  The end of the holder is seen at once. */
#define CONTROL_ASK_TIMEOUT_NS (900 * NS_PER_S)

struct control;

/*
 * The answer to a request, a new reference; NULL and err: refused.  Who sets
 * *keep_fd to -1 has taken the connection, to say more on it after the answer.
 */
typedef json_t *control_handler(void *ctx, const json_t *request, int *keep_fd,
                                struct error *err);

struct control *control_open(const char *dir, struct error *err);
void control_close(struct control *c); /* NULL is fine */

/* Answers the commands that ask within the time. */
void control_serve(struct control *c, int64_t timeout_ns,
                   control_handler *handler, void *ctx);

/*
 * The answer, a new reference; NULL: refused, or no process holds the cluster.
 * 'ret_fd' NULL: nothing more is said; else the connection, to be closed.
 */
json_t *control_ask(const char *dir, const json_t *request, int *ret_fd,
                    struct error *err);

#endif
