/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Members come in the order of invocation; a heap of those that live gives the
 * completions in order.  The lowest free bit is taken, so that sets stay
 * narrow.
 */
#include "config.h"

#include <string.h>

#include "analyzer/engines/search/space.h"
#include "analyzer/engines/search/window.h"
#include "base/heap.h"

/* Each may need a bit of its own, whose number must fit beside the kind. */
#define WINDOW_MEMBERS_MAX (WINDOW_SLOT_MASK - 128)

/* Which bits of one kind are taken. */
struct slots {
    uint64_t *taken;
    uint32_t cap;  /* in words */
    uint32_t high; /* bits that were ever taken */
};

struct maker {
    struct window *w;
    struct budget *b;
    const uint8_t *role; /* per member; NULL: as the history recorded them */
    struct heap heap;    /* live definite members, earliest completion first */
    struct slots slots[WINDOW_NOTHING]; /* by kind; open calls only count */
    uint32_t end, count;                /* the last rank; members up to it */
};

static bool
maker_push(struct maker *m, uint32_t member)
{
    const struct problem *p = m->w->p;

    if (!budget_grow(m->b, (void **)&m->heap.items, &m->heap.cap,
                     m->heap.count + 1, sizeof(*m->heap.items))) {
        return false;
    }
    heap_push(&m->heap,
              heap_pair(p->calls->complete[problem_call(p, member)], member));
    return true;
}

/* The lowest free bit; UINT32_MAX: no memory. */
static uint32_t
slots_take(struct slots *s, struct budget *b)
{
    uint32_t word = 0, old = s->cap;

    while (word < s->cap && s->taken[word] == UINT64_MAX) {
        word++;
    }
    if (!budget_grow(b, (void **)&s->taken, &s->cap, word + 1,
                     sizeof(*s->taken))) {
        return UINT32_MAX;
    }
    if (s->cap > old) {
        memset(s->taken + old, 0, (s->cap - old) * sizeof(*s->taken));
    }
    uint32_t bit = word * 64 + (uint32_t)__builtin_ctzll(~s->taken[word]);
    bit_set(s->taken, bit);
    if (bit >= s->high) {
        s->high = bit + 1;
    }
    return bit;
}

static enum window_kind
maker_kind(const struct maker *m, uint32_t member)
{
    const struct calls *c = m->w->p->calls;
    uint32_t call = problem_call(m->w->p, member);
    bool open = c->complete[call] > m->end;
    enum supposed role = m->role != NULL ? m->role[member]
                         : open          ? SUPPOSED_MAYBE
                                         : SUPPOSED_FIRM;

    if (role == SUPPOSED_OUT) {
        return WINDOW_NOTHING;
    }
    if (c->model->pure != NULL && c->model->pure(c, call)) {
        return role == SUPPOSED_FIRM ? WINDOW_PURE : WINDOW_NOTHING;
    }
    return role == SUPPOSED_FIRM ? WINDOW_EFFECT
           : open                ? WINDOW_OPEN
                                 : WINDOW_MAYBE;
}

static bool
maker_invoke(struct maker *m, uint32_t member)
{
    struct window *w = m->w;
    enum window_kind kind = maker_kind(m, member);
    uint32_t bit = 0;

    if (kind == WINDOW_OPEN) {
        bit = w->open_count++;
    } else if (kind != WINDOW_NOTHING) {
        bit = slots_take(&m->slots[kind], m->b);
        if (bit == UINT32_MAX || !maker_push(m, member)) {
            return false;
        }
    }
    w->slots[member] = (uint32_t)kind << WINDOW_KIND_SHIFT | bit;
    if (kind == WINDOW_NOTHING) {
        return true;
    }
    w->events[w->event_count++] = member << 1;
    return !budget_expired(m->b);
}

static void
maker_complete_before(struct maker *m, uint64_t rank)
{
    while (m->heap.count > 0 && m->heap.items[0] >> 32 < rank) {
        uint32_t member = (uint32_t)heap_pop(&m->heap);
        bit_clear(m->slots[window_kind(m->w, member)].taken,
                  window_bit(m->w, member));
        m->w->events[m->w->event_count++] = member << 1 | 1;
    }
}

/* Bits so far count within their kind; afterwards, within the whole set. */
static void
maker_place(struct maker *m)
{
    struct window *w = m->w;
    uint32_t first[WINDOW_NOTHING + 1] = {0};

    w->effect_words = (m->slots[WINDOW_EFFECT].high + 63) / 64;
    w->pure_words = (m->slots[WINDOW_PURE].high + 63) / 64;
    w->open_words = (w->open_count + m->slots[WINDOW_MAYBE].high + 63) / 64;
    w->words = w->effect_words + w->pure_words + w->open_words;
    first[WINDOW_PURE] = w->effect_words * 64;
    first[WINDOW_OPEN] = first[WINDOW_PURE] + w->pure_words * 64;
    first[WINDOW_MAYBE] = first[WINDOW_OPEN] + w->open_count;
    for (uint32_t i = 0; i < m->count; i++) {
        w->slots[i] += first[window_kind(w, i)];
    }
}

bool
window_suppose(struct window *w, const struct problem *p, const uint8_t *role,
               uint32_t end, struct budget *b)
{
    struct maker m = {.w = w, .b = b, .role = role, .end = end};
    size_t bytes = (size_t)p->count * 3 * sizeof(uint32_t);
    bool ok = p->count < WINDOW_MEMBERS_MAX && budget_take(b, bytes);

    memset(w, 0, sizeof(*w));
    if (!ok) {
        return false;
    }
    w->p = p;
    w->events = xrealloc(NULL, (size_t)p->count * 2 * sizeof(uint32_t) + 1);
    w->slots = xrealloc(NULL, (size_t)p->count * sizeof(uint32_t) + 1);
    for (; ok && m.count < p->count; m.count++) {
        uint32_t rank = p->calls->invoke[problem_call(p, m.count)];
        if (rank > end) {
            break;
        }
        maker_complete_before(&m, rank);
        ok = maker_invoke(&m, m.count);
    }
    if (ok) {
        maker_complete_before(&m, UINT64_MAX);
        maker_place(&m);
    }
    budget_free(b, m.heap.items, m.heap.cap, sizeof(*m.heap.items));
    for (uint32_t i = 0; i < ARRAY_LEN(m.slots); i++) {
        budget_free(b, m.slots[i].taken, m.slots[i].cap, sizeof(uint64_t));
    }
    if (!ok) {
        window_release(w, b);
    }
    return ok;
}

bool
window_make(struct window *w, const struct problem *p, struct budget *b)
{
    return window_suppose(w, p, NULL, CALL_OPEN - 1, b);
}

void
window_release(struct window *w, struct budget *b)
{
    if (w->p != NULL) {
        free(w->events);
        free(w->slots);
        budget_give(b, (size_t)w->p->count * 3 * sizeof(uint32_t));
    }
    memset(w, 0, sizeof(*w));
}
