/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A digest of a call's parameters, by which the downstream service compares a
 * retry with the first call of its idempotency key. The order of keys, white
 * space, escapes and the encoding as JSON or as a form do not affect it.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_DOWNSTREAM_PARAMETERS_H
#define ORDEAL_SYSTEMS_DOWNSTREAM_PARAMETERS_H

#include <jansson.h>
#include <stdint.h>

#include "base/arena.h"

/* A difference has a name if it lies among the first so many values. */
#define PARAMETERS_NAMED_MAX 16

struct parameters_digest {
    uint64_t strict; /* of the values that a retry must repeat */
    uint64_t loose;  /* of those that describe an attempt */
    struct {
        uint32_t name, value;
    } named[PARAMETERS_NAMED_MAX];
};

/* A zeroed one has no values. */
struct parameters {
    struct parameters_digest digest;
    unsigned count;
    const char *names[PARAMETERS_NAMED_MAX];
    bool is_loose[PARAMETERS_NAMED_MAX];
};

/* Returns an object or an array, or NULL. */
json_t *parameters_parse_json(const char *text);

/* Adds the values below 'name'. With 'lenient', those with names such as
 * "attempt" or "sent_at" are loose. 'value' may be NULL. */
void parameters_add(struct parameters *p, const char *name, json_t *value,
                    bool lenient, struct arena *a);

/* Returns the name of a value that differs, a strict one if any does, or NULL
 * if the parameters are equal. */
const char *parameters_find_change(const struct parameters *p,
                                   const struct parameters_digest *first);

#endif
