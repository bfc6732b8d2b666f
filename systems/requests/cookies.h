/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cookies of one session. Path, Max-Age and Expires apply. Domain and
 * Secure do not: they describe the proxy that a system has in production. That
 * rules out libcurl's jar.
 *
 * A jar is a JSON map, and an empty map is an empty jar.
 *
 * Threads: one jar, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_COOKIES_H
#define ORDEAL_SYSTEMS_REQUESTS_COOKIES_H

#include "systems/requests/mempool.h"

/* Applies one Set-Cookie header. A cookie without a Path goes to all paths. */
void cookies_add(json_t *jar, const char *line);
/* Returns a jar for a list of such lines, which may be NULL. */
json_t *cookies_from(struct mempool *p, const json_t *lines);
/* Returns the values by their names. */
json_t *cookies_values(struct mempool *p, const json_t *jar);
/* Appends the cookies for a request to the value of its Cookie header. */
void cookies_put(struct buf *out, const json_t *jar, const char *target);

#endif
