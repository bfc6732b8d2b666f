/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Splits and resolves the links that servers give (RFC 3986). libcurl's URL
 * parser refuses or rewrites some that must go back as they came.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_URL_H
#define ORDEAL_SYSTEMS_REQUESTS_URL_H

#include "systems/requests/mempool.h"

constexpr long URL_NO_PORT = -1;
constexpr long URL_BAD_PORT = -2;

/* A part that is missing is "". The scheme and the host are in lowercase. */
struct url {
    const char *scheme, *authority, *path, *query, *fragment, *host;
    long port;
};

struct url url_split(struct mempool *p, const char *text);
const char *url_join(struct mempool *p, const char *base, const char *link);
/* Returns the path and the query, as a request has them. */
const char *url_target(struct mempool *p, const struct url *u);

#endif
