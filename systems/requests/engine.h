/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client of declared requests (docs/CLIENTS.md), above a transport
 * (transport.h). Its greeting, questions and answers are the messages of a
 * client program, as JSON values. README.md has the further keys.
 *
 * A status that the description does not declare is indeterminate. A 2xx with a
 * sign of trouble is a success with a doubt, which harness/load/misreads.h
 * explains.
 *
 * Threads: one engine, one thread. The engines of a cluster share logins and
 * captures through the files of their greeting's "session".
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_ENGINE_H
#define ORDEAL_SYSTEMS_REQUESTS_ENGINE_H

#include "systems/requests/transport.h"

struct engine_setting {
    const struct transport_ops *transport;
    struct connector *connector; /* outlives the engine */
    const json_t *greeting;
    /* The values of secrets by name. Any other comes from the environment. */
    const json_t *secrets;
    const char *directory; /* of relative paths; NULL: the current one */
};

struct engine;

/* It sends nothing yet. A mistake in the options is an ERROR_CONFIG. */
struct engine *engine_open(const struct engine_setting *setting,
                           struct error *err);
void engine_close(struct engine *e); /* NULL is fine */

/* Lets the transport compare the requests of all workloads with its schema. */
[[nodiscard]] int engine_check(struct engine *e, struct error *err);

/* Makes one attempt, and returns a new answer. The question's "request", if it
 * has one, is a declaration that replaces that of its function. */
[[nodiscard]] json_t *engine_answer(struct engine *e, const json_t *question);

/* Is a client program on standard input and output, and returns its status. */
int engine_serve(const struct transport_ops *transport);

#endif
