/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/exact.h"
#include "analyzer/engines/search/roles.h"
#include "analyzer/engines/search/window.h"
#include "base/compare.h"

#define NONE UINT32_MAX /* nobody */
#define MEET_MAX 8      /* uses since two explanations parted */
#define ROLES_KEYS 64

void
roles_release(struct roles *r)
{
    budget_free(r->b, r->uses, r->cap, sizeof(*r->uses));
    *r = (struct roles){.b = r->b};
}

uint32_t
roles_add(struct roles *r, uint32_t previous, uint32_t call, uint32_t now)
{
    if (r->count == ROLES_NONE ||
        !budget_grow(r->b, (void **)&r->uses, &r->cap, r->count + 1,
                     sizeof(*r->uses))) {
        return ROLES_NONE;
    }
    uint32_t before = previous == ROLES_NONE ? 0 : r->uses[previous].count;
    r->uses[r->count] =
        (struct role_use){previous, before + 1, call, now, r->count};
    return r->count++;
}

static uint32_t
roles_find(struct roles *r, uint32_t use)
{
    while (r->uses[use].role != use) {
        r->uses[use].role = r->uses[r->uses[use].role].role;
        use = r->uses[use].role;
    }
    return use;
}

/* Whether one of them has the role, or the call; it is taken out. */
static bool
roles_strike(struct roles *r, uint32_t use, uint32_t *others, uint32_t *count,
             bool by_call)
{
    for (uint32_t i = 0; i < *count; i++) {
        if (by_call ? r->uses[others[i]].call == r->uses[use].call
                    : roles_find(r, others[i]) == roles_find(r, use)) {
            r->uses[roles_find(r, others[i])].role = roles_find(r, use);
            others[i] = others[--*count];
            return true;
        }
    }
    return false;
}

void
roles_meet(struct roles *r, uint32_t x, uint32_t y)
{
    uint32_t apart[2][MEET_MAX], count[2] = {0, 0}, at[2] = {x, y};

    while (at[0] != at[1]) {
        uint32_t n = at[0] == ROLES_NONE ? 0 : r->uses[at[0]].count;
        uint32_t m = at[1] == ROLES_NONE ? 0 : r->uses[at[1]].count;
        int side = m > n;
        if (count[side] == MEET_MAX) {
            return;
        }
        apart[side][count[side]++] = at[side];
        at[side] = r->uses[at[side]].previous;
    }
    for (int by_call = 0; by_call < 2; by_call++) {
        for (uint32_t i = count[0]; i-- > 0;) {
            if (roles_strike(r, apart[0][i], apart[1], &count[1],
                             by_call == 1)) {
                apart[0][i] = apart[0][--count[0]];
            }
        }
    }
    if (count[0] == 1 && count[1] == 1) {
        r->uses[roles_find(r, apart[1][0])].role = roles_find(r, apart[0][0]);
    }
}

/* ---- the cast ---- */

/* Rising: of open calls their class and themselves, in the order in which they
 * were invoked; of roles the first use and a class that can play it. */
struct roles_pairs {
    uint64_t *items;
    uint32_t count, cap;
};

struct roles_cast {
    struct roles *r;
    struct space *space;
    struct roles_pairs calls, parts;
    uint32_t *uses;   /* of the order, from the first on */
    uint32_t *player; /* by use: its place among the calls, or NONE */
    uint32_t *plays;  /* by call: its use, or NONE */
    uint32_t *asked;  /* by call: the use that asks for it in this turn */
    uint32_t *queue;
    uint32_t *place; /* by use: where in the order */
    uint64_t *typed; /* uses that only an equal call can play */
    uint32_t count;  /* uses */
};

static bool
roles_pair(struct roles *r, struct roles_pairs *p, uint32_t key, uint32_t value)
{
    if (!budget_grow(r->b, (void **)&p->items, &p->cap, p->count + 1,
                     sizeof(*p->items))) {
        return false;
    }
    p->items[p->count++] = (uint64_t)key << 32 | value;
    return true;
}

static void
roles_sort(struct roles_pairs *p)
{
    uint32_t count = 0;

    if (p->count > 0) {
        qsort(p->items, p->count, sizeof(*p->items), compare_u64);
    }
    for (uint32_t i = 0; i < p->count; i++) {
        if (i == 0 || p->items[i] != p->items[i - 1]) {
            p->items[count++] = p->items[i];
        }
    }
    p->count = count;
}

/* The first that is not below the key. */
static uint32_t
roles_from(const struct roles_pairs *p, uint32_t key)
{
    return LOWER_BOUND(p->count, i, p->items[i] >> 32 < key);
}

/* Gives the call at 'at' to the use that asked for it, whose own call goes to
 * the one that had asked for that, and so on. */
static void
roles_give(struct roles_cast *c, uint32_t at)
{
    while (at != NONE) {
        uint32_t use = c->asked[at], next = c->player[use];
        c->plays[at] = use;
        c->player[use] = at;
        at = next;
    }
}

/* Asks for all calls of a class; true: one was free. */
static bool
roles_ask(struct roles_cast *c, uint32_t use, uint32_t class, uint32_t *queued)
{
    const uint32_t *invoke = c->space->p->calls->invoke;
    uint32_t now = c->r->uses[c->uses[use]].now;

    for (uint32_t i = roles_from(&c->calls, class);
         i < c->calls.count && c->calls.items[i] >> 32 == class; i++) {
        if (c->asked[i] != NONE || invoke[(uint32_t)c->calls.items[i]] > now) {
            continue;
        }
        c->asked[i] = use;
        if (c->plays[i] == NONE) {
            roles_give(c, i);
            return true;
        }
        c->queue[(*queued)++] = c->plays[i];
    }
    return false;
}

/* Asks for all that can play the role of a use, those first that are equal to
 * the call that had it. */
static bool
roles_ask_all(struct roles_cast *c, uint32_t use, uint32_t *queued)
{
    uint32_t role = roles_find(c->r, c->uses[use]);
    uint32_t class = space_class(c->space, c->r->uses[c->uses[use]].call);

    if (roles_ask(c, use, class, queued)) {
        return true;
    }
    for (uint32_t i = roles_from(&c->parts, role);
         !bit_get(c->typed, use) && i < c->parts.count &&
         c->parts.items[i] >> 32 == role;
         i++) {
        if (roles_ask(c, use, (uint32_t)c->parts.items[i], queued)) {
            return true;
        }
    }
    return false;
}

/* Finds a call for the use, if all before it can keep one, too. */
static bool
roles_play(struct roles_cast *c, uint32_t use)
{
    uint32_t queued = 1;

    memset(c->asked, 0xff, c->calls.count * sizeof(*c->asked));
    c->queue[0] = use;
    for (uint32_t i = 0; i < queued; i++) {
        if (budget_expired(c->r->b)) {
            return false;
        }
        if (roles_ask_all(c, c->queue[i], &queued)) {
            return true;
        }
    }
    return false;
}

/* Who could play, and what; false: memory. */
static bool
roles_gather(struct roles_cast *c)
{
    struct space *space = c->space;
    const struct problem *p = space->p;

    for (uint32_t i = 0; i < c->r->count; i++) {
        uint32_t class = space_class(space, c->r->uses[i].call);
        if (class == SPACE_FULL ||
            !roles_pair(c->r, &c->parts, roles_find(c->r, i), class)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        if (p->calls->complete[call] != CALL_OPEN) {
            continue;
        }
        uint32_t class = space_class(space, call);
        if (class == SPACE_FULL || !roles_pair(c->r, &c->calls, class, call)) {
            return false;
        }
    }
    roles_sort(&c->parts);
    roles_sort(&c->calls);
    return true;
}

/* ---- a rehearsal ---- */

/* The call that has the role of a use. */
static uint32_t
roles_player(const struct roles_cast *c, uint32_t use)
{
    return bit_get(c->typed, use) ? c->r->uses[c->uses[use]].call
                                  : (uint32_t)c->calls.items[c->player[use]];
}

static bool
roles_share_key(const struct calls *c, uint32_t x, uint32_t y)
{
    uint32_t keys[2][ROLES_KEYS];

    if (c->model->touches == NULL) {
        return true;
    }
    uint32_t n = c->model->touches(c, x, keys[0], ROLES_KEYS);
    uint32_t m = c->model->touches(c, y, keys[1], ROLES_KEYS);
    for (uint32_t i = 0; i < n && i < ROLES_KEYS; i++) {
        for (uint32_t k = 0; k < m && k < ROLES_KEYS; k++) {
            if (keys[0][i] == keys[1][k]) {
                return true;
            }
        }
    }
    return false;
}

/* 'call' cannot come after the first 'use' uses: the latest of them that was
 * given to another call and has to do with it goes back.  NONE: there is
 * none. */
static uint32_t
roles_blame(const struct roles_cast *c, uint32_t use, uint32_t call)
{
    while (use-- > 0) {
        uint32_t player = roles_player(c, use);
        if (!bit_get(c->typed, use) &&
            space_class(c->space, player) !=
                space_class(c->space, c->r->uses[c->uses[use]].call) &&
            roles_share_key(c->space->p->calls, player, call)) {
            bit_set(c->typed, use);
            return use;
        }
    }
    return NONE;
}

static bool
roles_same_state(const struct model_state *x, const struct model_state *y)
{
    return x->count == y->count &&
           (x->count == 0 ||
            memcmp(x->words, y->words, x->count * sizeof(*x->words)) == 0);
}

/* Plays the order through, up to what does not fit in: *ret_use uses are before
 * it, and *ret_call is it.  False: all fits, or the time is over. */
static bool
roles_trips(struct roles_cast *c, const uint32_t *order, uint32_t count,
            uint32_t *ret_use, uint32_t *ret_call)
{
    const struct calls *calls = c->space->p->calls;
    struct model_state state = {0, 0, NULL}, next = {0, 0, NULL};
    bool trips = false;

    *ret_use = 0;
    calls->model->init(calls, c->space->p->key, &state);
    for (uint32_t i = 0; i < count && !trips && !budget_expired(c->r->b); i++) {
        bool open = calls->complete[order[i]] == CALL_OPEN;
        if (open) {
            c->place[*ret_use] = i;
        }
        *ret_call = open ? roles_player(c, (*ret_use)++) : order[i];
        /* An open call that does nothing was given to the wrong one. */
        trips = !calls->model->step(calls, *ret_call, &state, &next) ||
                (open && roles_same_state(&state, &next));
        struct model_state swap = state;
        state = next;
        next = swap;
    }
    model_state_release(&state);
    model_state_release(&next);
    return trips;
}

/* Sends those uses back that do not fit in.  False: it cannot be mended, or the
 * time is over.  *ret_again: there were some, and all need another cast. */
static bool
roles_rehearse(struct roles_cast *c, const uint32_t *order, uint32_t count,
               bool *ret_again)
{
    uint32_t use, call;

    *ret_again = false;
    while (roles_trips(c, order, count, &use, &call)) {
        if (roles_blame(c, use, call) == NONE) {
            return false;
        }
        *ret_again = true;
    }
    return !budget_expired(c->r->b);
}

/* ---- beginning and end ---- */

static size_t
roles_bytes(const struct roles_cast *c)
{
    return ((size_t)c->count * 5 + (size_t)c->calls.count * 2) *
           sizeof(uint32_t);
}

static void
roles_make(struct roles_cast *c, uint32_t last)
{
    size_t uses = (size_t)c->count + 1, calls = (size_t)c->calls.count + 1;

    c->uses = xcalloc(uses, sizeof(*c->uses));
    c->player = xcalloc(uses, sizeof(*c->player));
    c->queue = xcalloc(uses, sizeof(*c->queue));
    c->place = xcalloc(uses, sizeof(*c->place));
    c->typed = xcalloc(uses / 64 + 1, sizeof(*c->typed));
    c->plays = xcalloc(calls, sizeof(*c->plays));
    c->asked = xcalloc(calls, sizeof(*c->asked));
    for (uint32_t i = c->count; i-- > 0;) {
        c->uses[i] = last;
        last = c->r->uses[last].previous;
    }
}

static void
roles_unmake(struct roles_cast *c)
{
    struct budget *b = c->r->b;

    free(c->uses);
    free(c->player);
    free(c->queue);
    free(c->place);
    free(c->typed);
    free(c->plays);
    free(c->asked);
    budget_free(b, c->parts.items, c->parts.cap, sizeof(*c->parts.items));
    budget_free(b, c->calls.items, c->calls.cap, sizeof(*c->calls.items));
}

/* A call for each use, none for two. */
static bool
roles_match(struct roles_cast *c)
{
    bool ok = true;

    memset(c->player, 0xff, c->count * sizeof(*c->player));
    memset(c->plays, 0xff, c->calls.count * sizeof(*c->plays));
    for (uint32_t i = 0; i < c->count && ok; i++) {
        ok = roles_play(c, i);
    }
    return ok;
}

static void
roles_rewrite(const struct roles_cast *c, uint32_t *order)
{
    for (uint32_t i = 0; i < c->count; i++) {
        order[c->place[i]] = (uint32_t)c->calls.items[c->player[i]];
    }
}

bool
roles_may_cast(const struct roles *r, uint32_t last, uint32_t open_count)
{
    return last != ROLES_NONE && r->uses[last].count <= open_count;
}

bool
roles_cast(struct roles *r, struct space *space, uint32_t last, uint32_t *order,
           uint32_t count)
{
    struct roles_cast c = {
        .r = r, .space = space, .count = r->uses[last].count};
    uint32_t opens = 0;

    for (uint32_t i = 0; i < count; i++) {
        opens += space->p->calls->complete[order[i]] == CALL_OPEN;
    }
    /* Fewer were written down when memory was short. */
    bool ok = opens == c.count && roles_gather(&c) &&
              budget_take(r->b, roles_bytes(&c));
    if (ok) {
        roles_make(&c, last);
        for (bool again = true; ok && again;) {
            ok = roles_match(&c) && roles_rehearse(&c, order, count, &again);
        }
        if (ok) {
            roles_rewrite(&c, order);
        }
        budget_give(r->b, roles_bytes(&c));
    }
    roles_unmake(&c);
    return ok;
}
