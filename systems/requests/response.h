/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A response, the places in it, and the conditions that give it a meaning
 * (docs/CLIENTS.md). What a function returns lasts as long as the response.
 * NULL means that nothing is at a place, which differs from JSON's null.
 *
 * Threads: one response, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_RESPONSE_H
#define ORDEAL_SYSTEMS_REQUESTS_RESPONSE_H

#include "systems/requests/text.h"
#include "systems/requests/transport.h"

struct response {
    struct transport_response got;
    const struct transport_ops *transport;
    struct mempool pool;
    /* Made when they are first needed. */
    json_t *text, *document;
    bool parsed;
};

struct response *response_new(struct mempool *p,
                              const struct transport_ops *ops);
/* Frees its content early, for a response that is no longer read. */
void response_clear(struct response *r);
/* Undoes its Content-Encoding. */
[[nodiscard]] int response_decode(struct response *r, struct trouble *t);

/* Return a header's first value, or the list of all, or NULL. */
const char *response_header(const struct response *r, const char *name);
json_t *response_headers(const struct response *r, const char *name);
/* Returns the values of its Set-Cookie headers, by their names. */
json_t *response_cookies(struct response *r);
/* Returns the target of rel="next" (RFC 8288). */
json_t *response_next_link(struct response *r);

/* Returns its status as errors and records show it: "404". */
const char *response_status(struct response *r);
/* Returns the message of an error, without its markup, ids and timestamps. */
const char *response_message(struct response *r);
/* Returns "http_404HINT: MESSAGE". */
const char *response_error(struct response *r, const char *hint);

bool place_is_valid(const char *place); /* NULL is not */
json_t *place_find(struct response *r, const char *place);
/* Returns whether the place is a pointer, and the body is not JSON. */
bool place_lacks_json(struct response *r, const char *place);

/* A place, of which a pattern may choose a part. */
struct capture {
    const char *name, *place;
    const char *source; /* of 'match' */
    const struct pattern *match;
};

json_t *place_cut(struct response *r, const struct capture *c);

/* Returns whether it is neither NULL, null nor "". */
bool place_has_value(const json_t *found);
/* Returns whether it is NULL, null, false, zero or empty. */
bool place_is_empty(const json_t *found);
/* The same, and also for the texts "false" and "0". */
bool place_is_false(const json_t *found);

constexpr int CONDITION_ANY_STATUS = -1;

/* A status, a place that is not false, or a status and expected values. */
struct condition {
    int code;
    json_t *places; /* the expected values */
    bool is_bare;   /* its one place expects no value */
};

/* 'key' names the list that has it. */
[[nodiscard]] int condition_parse(struct mempool *p,
                                  const struct transport_ops *ops,
                                  const char *key, const json_t *given,
                                  struct condition *ret, struct error *err);
bool condition_holds(const struct condition *c, struct response *r);

#endif
