/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A declared request of "protocol: grpc" (docs/CLIENTS.md): its keys, and
 * whether its message and its places fit a schema.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_GRPC_DECLARATION_H
#define ORDEAL_SYSTEMS_REQUESTS_GRPC_DECLARATION_H

#include "systems/requests/grpc/descriptors.h"

/* The key of a translated request that has the steps of its places. */
#define GRPC_STEPS_KEY "place-steps"

/* These two are those of transport.h. The path is "/" and the given method. */
json_t *grpc_translate(const json_t *declared, struct error *err);
bool grpc_parse_status(const json_t *given, int *ret_code);

/* Adds the steps of all places in the map's keys to the keys of 'steps'. */
void grpc_list_steps(const json_t *map, json_t *steps);

/* Returns the method of a translated request that fits the schema. */
const struct proto_method *grpc_check(const struct proto_schema *s,
                                      const json_t *declared,
                                      struct error *err);

/* A method with a stream of requests gets one, or else this list of them. */
static inline bool
grpc_sends_list(const struct proto_method *m, const json_t *json)
{
    return m->client_streams && json_is_array(json);
}

#endif
