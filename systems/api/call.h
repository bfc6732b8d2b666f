/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The request of a call, and what a client gets for it. A request has the keys
 * of a declared operation, and "params" for the placeholders of its path or
 * subject. A client gets these arguments:
 *
 *   HTTP    method, path (with its query), headers, body (text)
 *   gRPC    method, headers, json
 *   Redis   command (a list of texts), unordered
 *   NATS    subject, headers, body (text), ack
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_API_CALL_H
#define ORDEAL_SYSTEMS_API_CALL_H

#include "base/value.h"

/* Returns the new arguments for a request. */
[[nodiscard]] json_t *call_arguments(const json_t *request);

/* Completes a question to the client of this description, for this call. */
void call_put_question(const json_t *params, const json_t *call,
                       json_t *question);
/* Replaces a body that the history cannot hold by its digest. */
void call_shorten_result(json_t *result);

/* A place is a list of keys and indexes. The second function takes 'value'. */
json_t *call_value_at(json_t *request, const json_t *place);
void call_replace_at(json_t *request, const json_t *place, json_t *value);

#endif
