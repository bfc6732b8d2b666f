/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The engine of declared requests (systems/requests/engine.h) for one client of
 * a cluster. It runs in the client's thread, and dials the nodes.
 *
 * Threads: one client, one thread.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_DECLARED_H
#define ORDEAL_SYSTEMS_PROGRAM_DECLARED_H

#include "systems/system.h"

/* Is the engine as a program of its own. */
#define DECLARED_PROGRAM "ordeal-requests"

struct declared_client;

/* Returns whether the description's protocol has declared requests. */
bool declared_applies(const json_t *params);
/* Checks its options and their files, and sends nothing. */
int declared_probe(const json_t *params, struct error *err);
/* Compares the requests with their protocol's schema, if it has one. It needs
 * no credentials, and leaves what this host lacks to declared_probe(). */
int declared_check_schema(const json_t *params, struct error *err);

/* 'from' is that of dial(). The cluster and 'params' outlive the client. */
struct declared_client *declared_open(const json_t *params,
                                      const struct cluster *c, int from,
                                      const json_t *greeting,
                                      struct error *err);
/* Returns the new answer to a question of the clients' protocol. */
json_t *declared_answer(struct declared_client *d, const json_t *question);
void declared_close(struct declared_client *d); /* NULL is fine */

#endif
