/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads what a response holds as a type of systems/functions.yaml, as an
 * integer or as a boolean. What does not fit gives NULL.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_VALUES_H
#define ORDEAL_SYSTEMS_REQUESTS_VALUES_H

#include "systems/requests/mempool.h"

struct value_type {
    const char *name;
    const char *phrase; /* for errors: "a list of integers" */
    /* With 'or_text', text stands where an integer should. */
    json_t *(*read)(struct mempool *p, json_t *value, bool or_text);
};

/* A '?' may follow the name. */
const struct value_type *values_find_type(const char *name);

/* Cuts off a fraction. */
json_t *values_integer(struct mempool *p, json_t *value);
/* A number counts the objects that were changed. */
json_t *values_boolean(struct mempool *p, json_t *value);
/* The history of a stock workload has only integers of 64 bits with a sign, so
 * any other number becomes text. */
json_t *values_without_reals(struct mempool *p, json_t *value);

#endif
