/* SPDX-License-Identifier: Apache-2.0 */
/* What a pin looks for. */
#ifndef ORDEAL_HARNESS_PIN_GOALS_H
#define ORDEAL_HARNESS_PIN_GOALS_H

#include <jansson.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/error.h"

struct pin_goal {
    const char *scenario;   /* the shrunk one, if there is one */
    const char *plan, *bug; /* may be NULL */
    json_t *options;        /* further words for 'ordeal run' */
    json_t *signatures;     /* a list; any of them counts */
    const char *unshrunk;   /* a bundle that is worth a shrink first, or NULL */
    const char *lead;       /* the signature for that shrink */
    uint64_t seed;
    const char *home; /* of its pinned bundle; NULL: among the other runs */
};

struct pin_goals {
    struct pin_goal *items;
    size_t count, cap;
    struct arena arena;
};

/* Adds at least one goal, or fails with CONFIG. 'output' is searched for a
 * shrink of the bundle. */
int pin_goals_load(struct pin_goals *g, const char *path, const char *output,
                   struct error *err);
void pin_goals_release(struct pin_goals *g);

#endif
