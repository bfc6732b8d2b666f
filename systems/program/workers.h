/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The processes of the shipped protocol clients (systems/protocols/workers.py).
 * One fork server starts Python and imports the protocol's library. It forks
 * the workers, each of which joins one network and runs clients as threads.
 *
 *   workers_get -> workers_start_client -> talk_ask ... -> workers_end_client
 *               -> workers_start_client ...             -> workers_put
 *
 * Each client has a worker of its own until there are WORKERS_PLENTY. Further
 * clients join the emptiest worker of their network, if the protocol can end
 * one client without ending its process.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_WORKERS_H
#define ORDEAL_SYSTEMS_PROGRAM_WORKERS_H

#include "base/program/talk.h"

/* One for each host of clients. More could use more cores, but each has its own
 * heap to pull through the caches, which makes an operation a fifth dearer. */
#define WORKERS_PLENTY 4

struct workers;
struct worker;

/* Returns a reference to the workers of this shell command, which starts their
 * fork server in 'directory' (NULL: ours). The last put ends it. */
struct workers *workers_get(const char *command, const char *directory);
void workers_put(struct workers *all); /* NULL is fine */

/* Replaces talk_start(). With 'alone', no other client shares the worker. */
struct worker *workers_start_client(struct workers *all, pid_t network,
                                    bool alone, struct talk *t,
                                    struct error *err);

/* Replaces talk_end(). Afterwards the client can send nothing. */
void workers_end_client(struct workers *all, struct worker *w, struct talk *t);

#endif
