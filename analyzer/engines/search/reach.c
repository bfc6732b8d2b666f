/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keys are numbered by their place in a sorted list; each has a chain of the
 * live calls that touch it.  Of equal open calls the first stands for all: its
 * chain in live.h leads to the others.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/search/reach.h"
#include "base/compare.h"

#define NONE UINT32_MAX
#define TOUCHES_MAX 1024 /* more than that: nothing is put off */

struct model_keys {
    struct reach *r;
};

/* The number of a key; NONE: no call of the problem touches it. */
static uint32_t
reach_key(const struct reach *r, uint32_t key)
{
    const uint32_t *at =
        bsearch(&key, r->keys, r->key_count, sizeof(*r->keys), compare_u32);

    return at == NULL ? NONE : (uint32_t)(at - r->keys);
}

static uint32_t
reach_touches(const struct reach *r, uint32_t call)
{
    const struct calls *c = r->w->p->calls;

    return c->model->touches(c, call, r->touched, TOUCHES_MAX);
}

static void
reach_unique(struct reach *r)
{
    uint32_t count = 0;

    qsort(r->keys, r->key_count, sizeof(*r->keys), compare_u32);
    for (uint32_t i = 0; i < r->key_count; i++) {
        if (i == 0 || r->keys[i] != r->keys[i - 1]) {
            r->keys[count++] = r->keys[i];
        }
    }
    r->key_count = count;
}

/* All keys; *ret_few is false when a call touches too many. */
static bool
reach_gather(struct reach *r, bool *ret_few)
{
    uint32_t crowded = 4096;

    for (uint32_t i = 0; i < r->w->p->count; i++) {
        uint32_t count = reach_touches(r, problem_call(r->w->p, i));
        if (count > TOUCHES_MAX) {
            *ret_few = false;
            return true;
        }
        if (!budget_grow(r->b, (void **)&r->keys, &r->key_cap,
                         r->key_count + count, sizeof(*r->keys))) {
            return false;
        }
        memcpy(r->keys + r->key_count, r->touched, count * sizeof(*r->keys));
        r->key_count += count;
        if (r->key_count > crowded) {
            reach_unique(r);
            crowded = r->key_count * 2 + 4096;
        }
    }
    reach_unique(r);
    return true;
}

static size_t
reach_bytes(const struct reach *r)
{
    return (3 * (size_t)r->key_count + r->bit_count + TOUCHES_MAX) *
           sizeof(uint32_t);
}

static bool
reach_room(struct reach *r)
{
    r->bit_count = r->w->words * 64;
    if (!budget_take(r->b, reach_bytes(r))) {
        return false;
    }
    r->heads = xcalloc((size_t)r->key_count + 1, sizeof(*r->heads));
    r->marks =
        xcalloc((size_t)r->key_count + r->bit_count + 1, sizeof(*r->marks));
    r->wanted = xcalloc((size_t)r->key_count + 1, sizeof(*r->wanted));
    return true;
}

bool
reach_make(struct reach *r, const struct window *w, struct budget *b)
{
    const struct model_apart *m = w->p->calls->model->apart;
    bool few = true, ok;

    *r = (struct reach){.w = w, .b = b, .entry_free = NONE};
    if (m == NULL || w->open_count == 0) {
        return true;
    }
    r->apart = m->make(w->p, b);
    if (r->apart == NULL) {
        return true;
    }
    r->touched = xcalloc(TOUCHES_MAX, sizeof(*r->touched));
    ok = reach_gather(r, &few) && (!few || reach_room(r));
    if (!ok || !few) {
        reach_release(r);
    }
    return ok;
}

void
reach_release(struct reach *r)
{
    if (r->apart == NULL) {
        return;
    }
    r->w->p->calls->model->apart->release(r->apart, r->b);
    if (r->heads != NULL) {
        budget_give(r->b, reach_bytes(r));
    }
    budget_free(r->b, r->keys, r->key_cap, sizeof(*r->keys));
    budget_free(r->b, r->entries, r->entry_cap, sizeof(*r->entries));
    budget_free(r->b, r->found.items, r->found.cap, sizeof(uint32_t));
    free(r->heads);
    free(r->marks);
    free(r->wanted);
    free(r->touched);
    *r = (struct reach){.apart = NULL};
}

void
reach_reset(struct reach *r, struct live_calls *live)
{
    r->live = live;
    r->entry_count = 0;
    r->entry_free = NONE;
    memset(r->heads, 0xff, r->key_count * sizeof(*r->heads));
}

bool
reach_come(struct reach *r, uint32_t bit)
{
    const struct live *l = &r->live->of[bit];
    bool open = r->w->p->calls->complete[l->call] == CALL_OPEN;

    if (open && l->earlier != LIVE_NONE) {
        return true; /* an equal one is there */
    }
    uint32_t count = reach_touches(r, l->call);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t key = reach_key(r, r->touched[i]), at = r->entry_free;
        if (at != NONE) {
            r->entry_free = r->entries[at].next;
        } else if (!budget_grow(r->b, (void **)&r->entries, &r->entry_cap,
                                r->entry_count + 1, sizeof(*r->entries))) {
            return false;
        } else {
            at = r->entry_count++;
        }
        r->entries[at] = (struct reach_entry){bit, r->heads[key]};
        r->heads[key] = at;
    }
    return true;
}

void
reach_go(struct reach *r, uint32_t bit)
{
    uint32_t count = reach_touches(r, r->live->of[bit].call);

    for (uint32_t i = 0; i < count; i++) {
        uint32_t *link = &r->heads[reach_key(r, r->touched[i])];
        while (*link != NONE && r->entries[*link].bit != bit) {
            link = &r->entries[*link].next;
        }
        if (*link != NONE) {
            uint32_t at = *link;
            *link = r->entries[at].next;
            r->entries[at].next = r->entry_free;
            r->entry_free = at;
        }
    }
}

/* ---- a question ---- */

struct model_state
reach_state(const struct space *space, uint32_t state)
{
    const struct space_state *at = &space->states[state];
    struct model_state s = {at->count, at->count, NULL};

    if (at->count > 0) {
        s.words = space->words + at->offset;
    }
    return s;
}

void
model_keys_add(struct model_keys *keys, uint32_t key)
{
    struct reach *r = keys->r;
    uint32_t i = reach_key(r, key);

    if (i != NONE && r->marks[i] != r->question) {
        r->marks[i] = r->question;
        r->wanted[r->wanted_count++] = i;
    }
}

bool
model_keys_has(const struct model_keys *keys, uint32_t key)
{
    uint32_t i = reach_key(keys->r, key);

    return i != NONE && keys->r->marks[i] == keys->r->question;
}

/* Whether the call is to be tried; what matters to it is wanted. */
static bool
reach_spread(struct reach *r, const struct space *space, uint32_t state,
             uint32_t call, bool legal, uint32_t now)
{
    const struct model_apart *m = r->w->p->calls->model->apart;
    struct model_state s = reach_state(space, state);
    struct model_keys keys = {r};

    if (m->spread != NULL) {
        return m->spread(r->apart, &s, call, legal, now, &keys);
    }
    for (uint32_t i = reach_touches(r, call); i-- > 0;) {
        model_keys_add(&keys, r->touched[i]);
    }
    return true;
}

static bool
reach_idle(const struct reach *r, const struct space *space, uint32_t state,
           uint32_t call)
{
    const struct model_apart *m = r->w->p->calls->model->apart;
    struct model_state s = reach_state(space, state);

    return m->idle != NULL && m->idle(r->apart, &s, call);
}

/* A live call that touches a wanted key. */
static bool
reach_look(struct reach *r, struct space *space, uint32_t state, uint32_t bit,
           uint32_t now)
{
    const struct live *l = &r->live->of[bit];
    uint32_t effect = r->w->effect_words * 64;
    bool pure = bit >= effect && bit < effect + r->w->pure_words * 64;
    uint32_t next = SPACE_ILLEGAL;

    if (pure || !reach_idle(r, space, state, l->call)) {
        next = space_step(space, state, l->call, l->class);
    }

    if (next == SPACE_FULL) {
        return false;
    }
    /* A read that is legal is done; an open call without effect never was. */
    bool open = bit >= effect && !pure;
    bool legal = next != SPACE_ILLEGAL && (!open || next != state);
    if (pure && legal) {
        return true;
    }
    if (!reach_spread(r, space, state, l->call, legal, now) || !legal) {
        return true;
    }
    if (!open) {
        return live_list_push(r->live, &r->found, bit);
    }
    for (uint32_t i = r->live->last.items[l->class]; i != LIVE_NONE;
         i = r->live->of[i].earlier) {
        if (!live_list_push(r->live, &r->found, i)) {
            return false;
        }
    }
    return true;
}

bool
reach_from(struct reach *r, struct space *space, uint32_t state,
           uint32_t target)
{
    const struct calls *c = r->w->p->calls;
    const struct live *l = &r->live->of[target];
    uint32_t now = c->complete[l->call];
    struct model_keys keys = {r};

    r->question++;
    r->wanted_count = 0;
    r->found.count = 0;
    r->marks[r->key_count + target] = r->question;
    if (!reach_look(r, space, state, target, now)) {
        return false;
    }
    for (uint32_t i = 0; i < r->wanted_count; i++) {
        uint32_t key = r->wanted[i];
        if (c->model->apart->with != NULL) {
            struct model_state s = reach_state(space, state);
            c->model->apart->with(r->apart, &s, r->keys[key], &keys);
        }
        for (uint32_t e = r->heads[key]; e != NONE; e = r->entries[e].next) {
            uint32_t bit = r->entries[e].bit;
            if (r->marks[r->key_count + bit] == r->question) {
                continue;
            }
            r->marks[r->key_count + bit] = r->question;
            if (!reach_look(r, space, state, bit, now)) {
                return false;
            }
        }
    }
    return true;
}

/* ---- what the model foresees ---- */

bool
reach_hopeless(const struct reach *r, const struct space *space, uint32_t state,
               uint32_t target)
{
    if (r->apart == NULL) {
        return false;
    }
    const struct calls *c = r->w->p->calls;
    if (c->model->apart->hopeless == NULL) {
        return false;
    }
    struct model_state s = reach_state(space, state);
    return c->model->apart->hopeless(r->apart, &s,
                                     c->complete[r->live->of[target].call]);
}

bool
reach_no_worse(const struct reach *r, const struct space *space, uint32_t x,
               uint32_t y)
{
    const struct model_apart *m = r->w->p->calls->model->apart;

    if (x == y || m->no_worse == NULL) {
        return x == y;
    }
    struct model_state s = reach_state(space, x), t = reach_state(space, y);
    return m->no_worse(r->apart, &s, &t);
}

void
reach_core(const struct reach *r, struct decision *ret)
{
    const struct problem *p = r->w->p;
    const struct model_apart *m = p->calls->model->apart;

    if (r->apart == NULL || m->foreseen == NULL || ret->core_count == 0) {
        return;
    }
    uint32_t last = ret->core[ret->core_count - 1], count = ret->core_count;
    for (uint32_t i = p->count; i-- > 0 && problem_call(p, i) > last;) {
        count += m->foreseen(r->apart, problem_call(p, i));
    }
    ret->core = xrealloc(ret->core, count * sizeof(*ret->core));
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        if (call > last && m->foreseen(r->apart, call)) {
            ret->core[ret->core_count++] = call;
        }
    }
}
