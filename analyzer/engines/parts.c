/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Calls that share no key cannot contradict each other (Herlihy and Wing 1990:
 * linearizability is local), so they are judged apart.
 *
 * With a model that touches several keys, the keys of one call belong together
 * and so does all that is connected through them (union-find).  Nothing is cut
 * in time here: what holds at a quiescent moment is known only when everything
 * before it is decided, and the searches keep no more than that anyway.  What
 * is connected only over the length, a search tells apart at each answer
 * (reach.h).
 *
 * A call without a key among calls with keys may concern all of them: nothing
 * is cut then.  A call that touches nothing concerns nobody.
 *
 * A model that touches several keys may have rules between all of them (leases
 * are granted in the order of their numbers).  Then each part is necessary for
 * the whole, but all of them do not suffice: check.c replays them together.
 */
#include "config.h"

#include <string.h>

#include "analyzer/engines/engine.h"
#include "base/array.h"
#include "base/map.h"

#define TOUCHES_MAX 1024 /* more than that: everything is one part */
#define NONE UINT32_MAX

/* Keys as small numbers, and which belong together. */
struct keys {
    struct map indices;
    uint32_t *parent, count, cap;
};

uint32_t
parts_root(uint32_t *parent, uint32_t i)
{
    while (parent[i] != i) {
        parent[i] = parent[parent[i]];
        i = parent[i];
    }
    return i;
}

static uint32_t
keys_index(struct keys *k, uint32_t key)
{
    uint32_t i = map_intern(&k->indices, map_key(key));

    if (i == k->count) {
        ARRAY_GROW(k->parent, k->count, k->cap, 16);
        k->parent[k->count++] = i;
    }
    return i;
}

/* The index of a key of the call, after joining all it touches; NONE: it
 * touches what cannot be told apart. */
static uint32_t
keys_join(struct keys *k, const struct calls *c, uint32_t call)
{
    uint32_t touched[TOUCHES_MAX], count = 1;

    touched[0] = c->key[call];
    if (c->model->touches != NULL) {
        count = c->model->touches(c, call, touched, TOUCHES_MAX);
    }
    if (count == 0) {
        return keys_index(k, VALUE_ABSENT); /* a part for all of these */
    }
    if (count > TOUCHES_MAX) {
        return NONE;
    }
    uint32_t first = keys_index(k, touched[0]);
    if (touched[0] == VALUE_ABSENT) {
        return NONE;
    }
    for (uint32_t i = 1; i < count; i++) {
        if (touched[i] == VALUE_ABSENT) {
            return NONE;
        }
        uint32_t root = parts_root(k->parent, keys_index(k, touched[i]));
        k->parent[root] = parts_root(k->parent, first);
    }
    return first;
}

static void
parts_whole(const struct calls *c, struct arena *arena, struct parts *ret)
{
    ret->problems = arena_alloc(arena, sizeof(*ret->problems));
    ret->problems[0] = (struct problem){
        .calls = c, .members = NULL, .count = c->count, .key = VALUE_ABSENT};
    ret->count = 1;
}

/* Distributes the calls over the roots; first[i] is a key of call i. */
static void
parts_fill(const struct calls *c, struct keys *k, const uint32_t *first,
           struct arena *arena, struct parts *ret)
{
    CLEANUP_FREE uint32_t *part = xcalloc(k->count + 1, sizeof(*part));
    uint32_t count = 0;

    for (uint32_t i = 0; i < k->count; i++) {
        part[i] = parts_root(k->parent, i) == i ? count++ : NONE;
    }
    ret->problems = arena_alloc(arena, count * sizeof(*ret->problems) + 1);
    ret->count = count;
    for (uint32_t i = 0; i < k->count; i++) {
        if (part[i] != NONE) {
            ret->problems[part[i]] =
                (struct problem){.calls = c,
                                 .key = c->model->touches == NULL
                                            ? (uint32_t)k->indices.keys[i].lo
                                            : VALUE_ABSENT};
        }
    }
    for (uint32_t i = 0; i < c->count; i++) {
        ret->problems[part[parts_root(k->parent, first[i])]].count++;
    }
    uint32_t *members =
        arena_alloc(arena, (size_t)c->count * sizeof(*members) + 1);
    uint32_t **ends = xcalloc(count + 1, sizeof(*ends));
    for (uint32_t i = 0; i < count; i++) {
        ends[i] = members;
        ret->problems[i].members = members;
        members += ret->problems[i].count;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        *ends[part[parts_root(k->parent, first[i])]]++ = i;
    }
    free(ends);
}

static void
keys_release(struct keys *k)
{
    map_release(&k->indices);
    free(k->parent);
}

/* How many keys there are, all of them at most 'high': a bit for each. */
static uint32_t
parts_dense_keys(const struct calls *c, uint32_t high)
{
    CLEANUP_FREE uint64_t *seen = xcalloc(high / 64 + 1, sizeof(*seen));
    uint32_t count = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        seen[c->key[i] / 64] |= UINT64_C(1) << c->key[i] % 64;
    }
    for (uint32_t i = 0; i <= high / 64; i++) {
        count += (uint32_t)__builtin_popcountll(seen[i]);
    }
    return count;
}

uint32_t
parts_keys(const struct calls *c)
{
    struct keys k = {0};
    uint32_t high = 0, keyless = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        high = c->key[i] > high ? c->key[i] : high;
        keyless |= c->key[i] == VALUE_ABSENT;
    }
    if (c->model->touches != NULL || keyless || c->count == 0) {
        return 0;
    }
    if (high / 64 < c->count) {
        return parts_dense_keys(c, high);
    }
    for (uint32_t i = 0; i < c->count; i++) {
        keys_index(&k, c->key[i]);
    }
    keys_release(&k);
    return k.count;
}

void
parts_make(const struct calls *c, struct arena *arena, struct parts *ret)
{
    struct keys k = {0};
    CLEANUP_FREE uint32_t *first = NULL;
    bool whole = c->count == 0;

    for (uint32_t i = 0; i < c->count && !whole; i++) {
        if (first == NULL && c->model->touches == NULL &&
            c->key[i] == VALUE_ABSENT) {
            whole = true; /* before anything is allocated */
            break;
        }
        if (first == NULL) {
            first = xcalloc(c->count, sizeof(*first));
        }
        first[i] = keys_join(&k, c, i);
        whole = first[i] == NONE;
    }
    uint32_t roots = 0;
    for (uint32_t i = 0; i < k.count && !whole; i++) {
        roots += parts_root(k.parent, i) == i;
    }
    if (whole || (roots == 1 && c->model->touches != NULL)) {
        parts_whole(c, arena, ret);
    } else if (roots == 1) {
        parts_whole(c, arena, ret);
        ret->problems[0].key = (uint32_t)k.indices.keys[0].lo;
    } else {
        parts_fill(c, &k, first, arena, ret);
    }
    keys_release(&k);
}
