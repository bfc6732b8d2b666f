/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the declared requests of "protocol: http" mean for workloads
 * (docs/CLIENTS.md). 'params' is a system's description, or NULL.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_PROGRAM_REQUESTS_H
#define ORDEAL_SYSTEMS_PROGRAM_REQUESTS_H

#include <jansson.h>

/* Returns the requests by workload and function, or NULL for other clients. */
json_t *requests_declared(const json_t *params);

/* Returns whether the system declares requests, but none for this function. */
bool requests_omit(const json_t *params, const char *workload,
                   const char *function);

/* Returns a function's request that takes effect: in a list, the marked one or
 * else the last. */
const json_t *requests_effect(const json_t *declared);

/* Returns whether a text in 'json' has {NAME} or {NAME|FILTER}. */
bool requests_mention(const json_t *json, const char *name);

/* Returns whether a request, or one of a list, has this field under 'result'.
 */
bool requests_have_result(const json_t *declared, const char *field);

/* Returns whether a request of 'setup' runs for each value of the argument. The
 * client then has the function REQUESTS_SETUP, which sends only those. */
bool requests_set_up_each(const json_t *params, const char *argument);
#define REQUESTS_SETUP "setup"

/* Returns a note on the omitted functions, or NULL. The caller frees. */
char *requests_list_omitted(const json_t *params, const char *workload);

/* Adds "remembers: functions" if some mutations cannot be retried. Without that
 * promise, those that send an idempotency key imply it. */
void requests_limit_retries(json_t *params);

#endif
