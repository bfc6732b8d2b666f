/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Draws one call. No random choice depends on the prefix, so that a mix can be
 * replayed under another one.
 */
#ifndef ORDEAL_SYSTEMS_API_DRAW_H
#define ORDEAL_SYSTEMS_API_DRAW_H

#include "base/rng.h"
#include "systems/api/grammar.h"

/* A mix has this many names, and ids, of each kind. */
constexpr unsigned DRAW_NAMES = 3;
constexpr size_t DRAW_FAMILIES_MAX = 2;

struct draw_setting {
    const struct api *api;
    uint64_t seed;
    const char *prefix;
    const char *families[DRAW_FAMILIES_MAX];
    size_t family_count;
};

struct draw_order {
    const struct grammar_operation *op;
    int n;
    bool is_bare; /* it has no optional field that it can do without */
    bool is_tame; /* it has no boundary value, and only the first choices */
    /* Its names, ids and choices are the digits of 'index', not random. */
    bool enumerates;
    uint64_t index;
};

/* Returns a new call, or NULL if 'index' is beyond the last combination. */
[[nodiscard]] json_t *draw_call(const struct draw_setting *setting,
                                const struct draw_order *order);

/* ---- between draw.c and scalars.c ---- */

struct drawing {
    const struct draw_setting *setting;
    const struct draw_order *order;
    struct mempool pool; /* has all that is drawn */
    struct rng rng;
    uint64_t index; /* the digits that are left */
    size_t cost;    /* shapes have cycles, so a call has a budget */
    unsigned depth, repeat_count, key_count;
    const char *part; /* of the request */
    json_t *params;
    json_t *links; /* each has the drawn "value" instead of its place */
    bool is_keyed;
};

/* Returns a number below 'count'. */
uint64_t draw_pick(struct drawing *d, uint64_t count);
/* Marks a value that an earlier response may replace. */
void draw_link(struct drawing *d, json_t *value, struct field_name wanted,
               const char *field, unsigned back);

json_t *scalars_draw(struct drawing *d, const json_t *schema, const char *name);
/* Returns the call's idempotency key. */
json_t *scalars_key(struct drawing *d, bool is_integer);

/* ---- spell.c ---- */

/* Returns a text that may well match the regular expression. */
const char *spell_pattern(struct mempool *p, const char *source, uint64_t seed);

#endif
