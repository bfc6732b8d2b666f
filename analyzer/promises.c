/* SPDX-License-Identifier: Apache-2.0 */
/* Histories of the first systems leave out what all of them promise. */
#include "config.h"

#include <string.h>

#include "analyzer/promises.h"
#include "analyzer/rests.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "base/program/remembers.h"

static bool
promises_said(const json_t *meta, const char *key, bool otherwise)
{
    const json_t *value = json_object_get(meta, key);

    return json_is_boolean(value) ? json_is_true(value) : otherwise;
}

/* A run's model that has no checkers of its own.  "list-append:si" is one. */
static bool
promises_modeled(const json_t *meta)
{
    static const char *const known[] = {
        "allocator", "quota", "pool", "block", "register", "cas-register"};

    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (json_get_is(meta, "model", known[i]))
            return false;
    return json_is_string(json_object_get(meta, "model"));
}

struct promises
promises_of(const json_t *meta)
{
    bool run = json_is_string(json_object_get(meta, "scenario"));
    bool imported = json_get_bool(meta, PROMISES_IMPORTED);
    bool typed = run || imported;
    /* To the table, the functions of these are as opaque as a user's. */
    bool opaque = typed && (json_get_is(meta, "model", "jobs") ||
                            json_get_is(meta, "model", RESTS_MODEL));
    bool own = opaque || (typed && json_object_get(meta, "own") != NULL);
    bool reservations = typed && json_get_is(meta, "model", "reservations");
    bool otherwise = !run || json_object_get(meta, "system") == NULL ||
                     json_get_is(meta, "system", "replica") ||
                     json_get_is(meta, "system", "custom");

    return (struct promises){
        .remembers = promises_said(meta, "remembers", otherwise),
        .retries = typed && json_object_get(meta, REMEMBERS_META) != NULL,
        .positions = json_get_is(meta, "positions", "total"),
        .primary = promises_said(meta, "primary", otherwise),
        .run = run,
        .exported = json_get_bool(meta, PROMISES_EXPORTED),
        .imported = imported,
        .registers = json_get_is(meta, "model", "register") ||
                     json_get_is(meta, "model", "cas-register"),
        .modeled = typed && promises_modeled(meta),
        .own = own,
        .no_model = reservations || opaque ||
                    (own && json_get_is(meta, "model", "none")),
        .allocations = reservations ||
                       (run && !own && json_get_is(meta, "model", "slots")),
        .reservations = reservations,
        .picks = reservations && json_object_get(meta, PROMISES_PICKS) != NULL,
    };
}
