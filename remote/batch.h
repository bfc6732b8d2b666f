/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A batch saves round trips to a distant node.  Its steps wait, and travel as
 * one shell script with the next call of the remote, or at the batch's end.
 *
 *   batch_begin -> (batch_run | batch_write | batch_ask | remote_*)* ->
 * batch_end
 *
 * Steps and calls take effect in their order.  After a step has failed nothing
 * else runs: each later call, and batch_end(), returns that step's error.
 *
 * The functions that add a step return false if no batch is open, which is
 * always so for a remote that is not distant.  The caller then acts at once.
 *
 * Threads: as the remote.
 */
#ifndef ORDEAL_REMOTE_BATCH_H
#define ORDEAL_REMOTE_BATCH_H

#include "remote/remote.h"

/* Batches may nest. */
void batch_begin(struct remote *r);

/* Sends the steps that wait, or drops them if the caller's 'result' is -1.
 * Returns the result of both. */
[[nodiscard]] int batch_end(struct remote *r, int result, struct error *err);

/* Adds a program that must exit with 0.  'input' may be NULL; it is in no
 * process's arguments.  'what' begins the error. */
[[nodiscard]] bool batch_run(struct remote *r, const char *const argv[],
                             const char *input, const char *what);

/* Adds a file, which is durable before the next call of the remote acts. */
[[nodiscard]] bool batch_write(struct remote *r, const char *text,
                               const char *path, mode_t mode, const char *what);

/* Adds a program that may end in any way.  '*ret' is initialised, lives until
 * batch_end(), and has the result from then on. */
[[nodiscard]] bool batch_ask(struct remote *r, const char *const argv[],
                             struct exec_result *ret);

/* For remote.c: sends the steps that wait, alone or before a program. */
int batch_send(struct remote *r, struct error *err);
int batch_exec(struct remote *r, const char *const argv[],
               const struct exec_options *o, struct exec_result *ret,
               struct error *err);

#endif
