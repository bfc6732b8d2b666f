/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads a request to the downstream service by the places that system.yaml
 * declares, and writes its response. 'map' is the value of "downstream".
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_DOWNSTREAM_REQUEST_H
#define ORDEAL_SYSTEMS_DOWNSTREAM_REQUEST_H

#include <jansson.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/error.h"
#include "base/program/downstream.h"
#include "systems/downstream/parameters.h"

/* A history keeps so much of a body, and of any other value. */
#define DOWNSTREAM_KEPT_BYTES_MAX 256

struct downstream_request {
    const char *method, *path;
    json_t *headers, *query, *form; /* objects of strings; NULL: empty */
    struct buf body;
};

/* The texts are printable and bounded. NULL: the call has none. */
struct downstream_fields {
    const char *step; /* never NULL */
    const char *job, *lane, *tick, *key, *body;
    const char *path;
    struct parameters parameters; /* only with a key */
};

/* What a GET asks. */
struct downstream_lookup {
    const char *path;
    const char *job; /* if it is one of the declared lookups, or else NULL */
    /* Otherwise, unless 'lookups' is declared: */
    bool may_ask;    /* it may be a lookup all the same */
    bool has_object; /* it has a query or an id, so it probably is one */
    const char *id;  /* the end of its path, if that names the object */
};

struct downstream_fields downstream_read(const json_t *map,
                                         const struct downstream_request *r,
                                         struct arena *a);

struct downstream_lookup
downstream_read_lookup(const json_t *map, const struct downstream_request *r,
                       struct arena *a);

/* Returns the length of a path before its first id: 7 for /orders/7/charge. */
size_t downstream_collection_len(const char *path);

/* Appends the body of a successful call, and returns its content type. */
const char *downstream_write_response(const json_t *map, uint64_t effect,
                                      const char *job, struct buf *out);

/* Checks what the table of keys cannot. CONFIG errors. */
int downstream_check(const json_t *params, struct error *err);

#endif
