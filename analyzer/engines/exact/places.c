/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/exact/places.h"
#include "base/compare.h"

/* How long the first rank without an order is looked for, at least. */
#define PLACES_FEWER_NS NS_PER_S

/* How many places are followed at a time; four times as many in each round. */
#define PLACES_WIDTH_FIRST 8u
#define PLACES_WIDTH_LAST (1u << 28)

/* ---- answered calls ---- */

void
line_release(struct line *l)
{
    free(l->calls);
    exact_list_release(&l->used);
    exact_list_release(&l->next);
}

void
line_use(struct line *l, uint32_t i)
{
    uint32_t at = l->used.count, gone = 0;

    exact_list_add(&l->used, i);
    for (; at > 0 && l->used.items[at - 1] > i; at--) {
        l->used.items[at] = l->used.items[at - 1];
    }
    l->used.items[at] = i;
    while (gone < l->used.count && l->used.items[gone] == l->first) {
        l->first++;
        gone++;
    }
    memmove(l->used.items, l->used.items + gone,
            (l->used.count - gone) * sizeof(*l->used.items));
    l->used.count -= gone;
}

void
line_look(struct line *l)
{
    uint32_t used = 0;

    l->until = UINT32_MAX;
    l->next.count = 0;
    for (uint32_t i = l->first; i < l->count && l->calls[i].begin <= l->until;
         i++) {
        if (used < l->used.count && l->used.items[used] == i) {
            used++;
            continue;
        }
        l->until = l->calls[i].end < l->until ? l->calls[i].end : l->until;
        exact_list_add(&l->next, i);
    }
    while (l->next.count > 0 &&
           l->calls[l->next.items[l->next.count - 1]].begin > l->until) {
        l->next.count--;
    }
}

static uint32_t
line_begin(const struct line *l, uint32_t i, uint32_t at)
{
    return l->calls[i].begin > at ? l->calls[i].begin : at;
}

bool
line_is_worse(const struct line *l, uint32_t i, uint32_t at)
{
    uint32_t begin = line_begin(l, i, at);

    for (uint32_t k = 0; k < l->next.count; k++) {
        const struct line_call *other = &l->calls[l->next.items[k]];
        if (other->value == l->calls[i].value &&
            other->kind == l->calls[i].kind && other->end < l->calls[i].end &&
            line_begin(l, l->next.items[k], at) <= begin) {
            return true;
        }
    }
    return false;
}

/* ---- calls without an answer ---- */

void
spare_release(struct spare *s)
{
    exact_list_release(&s->open);
    exact_list_release(&s->used);
}

static uint32_t
spare_what(const struct spare *s, uint32_t call)
{
    return s->calls->function[call] == 0 ? s->calls->a[call] : SPARE_REMOVAL;
}

void
spare_sort(struct spare *s)
{
    uint64_t *keys =
        xrealloc(NULL, ((size_t)s->open.count + 1) * sizeof(*keys));

    for (uint32_t i = 0; i < s->open.count; i++) {
        uint32_t call = s->open.items[i];
        keys[i] = (uint64_t)spare_what(s, call) << 32 | call;
    }
    qsort(keys, s->open.count, sizeof(*keys), compare_u64);
    for (uint32_t i = 0; i < s->open.count; i++) {
        s->open.items[i] = (uint32_t)keys[i];
    }
    free(keys);
}

static uint32_t
spare_used(const struct spare *s, uint32_t what)
{
    for (uint32_t i = 0; i < s->used.count; i += 2) {
        if (s->used.items[i] == what) {
            return s->used.items[i + 1];
        }
    }
    return 0;
}

static uint32_t
spare_first(const struct spare *s, uint32_t what)
{
    return LOWER_BOUND(s->open.count, i,
                       spare_what(s, s->open.items[i]) < what);
}

uint32_t
spare_next(const struct spare *s, uint32_t what)
{
    uint32_t i = spare_first(s, what) + spare_used(s, what);

    return i < s->open.count && spare_what(s, s->open.items[i]) == what
               ? s->open.items[i]
               : EXACT_NONE;
}

uint32_t
spare_begun(const struct spare *s)
{
    uint32_t ret = 0;

    for (uint32_t i = 0; i < s->used.count; i += 2) {
        uint32_t last =
            spare_first(s, s->used.items[i]) + s->used.items[i + 1] - 1;
        uint32_t begin = s->calls->invoke[s->open.items[last]];
        ret = begin > ret ? begin : ret;
    }
    return ret;
}

void
spare_use(struct spare *s, uint32_t what)
{
    struct exact_list *l = &s->used;
    uint32_t i = 0;

    while (i < l->count && l->items[i] < what) {
        i += 2;
    }
    if (i == l->count || l->items[i] != what) {
        exact_list_add(l, 0);
        exact_list_add(l, 0);
        memmove(l->items + i + 2, l->items + i,
                (l->count - 2 - i) * sizeof(*l->items));
        l->items[i] = what;
        l->items[i + 1] = 0;
    }
    l->items[i + 1]++;
}

/* ---- places ---- */

void
places_clear(struct places *s)
{
    s->count = s->word_count = 0;
    if (s->table != NULL) {
        memset(s->table, 0xff, (size_t)s->table_cap * sizeof(*s->table));
    }
}

void
places_release(struct places *s)
{
    budget_free(s->budget, s->items, s->cap, sizeof(*s->items));
    budget_free(s->budget, s->words, s->word_cap, sizeof(*s->words));
    budget_free(s->budget, s->table, s->table_cap, sizeof(*s->table));
    exact_list_release(&s->waiting);
}

/* Whether the pairs from 'pair' on have no more than the others. */
static bool
places_has_less(const uint32_t *pair, const uint32_t *end,
                const uint32_t *other, const uint32_t *other_end)
{
    for (; pair < end; pair += 2) {
        while (other < other_end && *other < *pair) {
            other += 2;
        }
        if (other == other_end || *other != *pair || other[1] < pair[1]) {
            return false;
        }
    }
    return true;
}

static uint32_t *
places_slot(const struct places *s, const uint32_t *words, uint32_t same,
            uint32_t count, uint32_t hash)
{
    uint32_t mask = s->table_cap - 1, at = hash & mask;

    for (; s->table[at] != EXACT_NONE; at = (at + 1) & mask) {
        const struct place *p = &s->items[s->table[at]];
        const uint32_t *w = s->words + p->at;
        if (p->hash == hash && p->same == same &&
            memcmp(w, words, same * sizeof(*w)) == 0 &&
            places_has_less(w + same, w + p->count, words + same,
                            words + count)) {
            break;
        }
    }
    return &s->table[at];
}

static bool
places_grow(struct places *s)
{
    uint32_t cap = s->table_cap == 0 ? 1024 : 2 * s->table_cap;

    if (!budget_take(s->budget, (size_t)cap * sizeof(*s->table))) {
        return false;
    }
    budget_free(s->budget, s->table, s->table_cap, sizeof(*s->table));
    s->table = xrealloc(NULL, (size_t)cap * sizeof(*s->table));
    s->table_cap = cap;
    memset(s->table, 0xff, (size_t)cap * sizeof(*s->table));
    for (uint32_t i = 0; i < s->count; i++) {
        const struct place *p = &s->items[i];
        *places_slot(s, s->words + p->at, p->same, p->count, p->hash) = i;
    }
    return true;
}

uint32_t
places_enter(struct places *s, const struct exact_list *words, uint32_t same,
             bool *ret_new)
{
    uint32_t count = words->count;
    uint64_t mixed = 0;

    *ret_new = false;
    if (s->count >= s->table_cap / 2 && !places_grow(s)) {
        return EXACT_NONE;
    }
    for (uint32_t i = 0; i < same; i++) {
        mixed = space_mix(mixed, words->items[i]);
    }
    uint32_t hash = (uint32_t)(mixed >> 32);
    uint32_t *slot = places_slot(s, words->items, same, count, hash);
    if (*slot != EXACT_NONE) {
        return *slot;
    }
    if (s->word_count > UINT32_MAX - count ||
        !budget_grow(s->budget, (void **)&s->words, &s->word_cap,
                     s->word_count + count, sizeof(*s->words)) ||
        !budget_grow(s->budget, (void **)&s->items, &s->cap, s->count + 1,
                     sizeof(*s->items))) {
        return EXACT_NONE;
    }
    memcpy(s->words + s->word_count, words->items, count * sizeof(*s->words));
    *slot = s->count;
    s->items[s->count] = (struct place){
        .at = s->word_count, .same = same, .count = count, .hash = hash};
    s->word_count += count;
    *ret_new = true;
    return s->count++;
}

void
places_put_off(struct places *s, uint32_t place, uint32_t far, uint32_t rank)
{
    s->items[place].next = s->waiting.items[far];
    s->items[place].rank = rank;
    s->waiting.items[far] = place;
}

/* ---- the search ---- */

struct places_choice {
    uint32_t place, open, rank; /* open: calls without an answer used */
};

COMPARATOR(places_compare, struct places_choice, ASC(open) || ASC(rank));

/* The places that wait there, the best first; nobody waits any longer.  Counted
 * in the budget.  EXACT_NONE: it has no room for them. */
static uint32_t
places_choose(struct places *s, uint32_t far, struct places_choice **ret)
{
    uint32_t count = 0, i = s->waiting.items[far];

    for (; i != EXACT_NONE; i = s->items[i].next) {
        count++;
    }
    if (!budget_take(s->budget, (size_t)count * sizeof(**ret))) {
        return EXACT_NONE;
    }
    struct places_choice *c = xcalloc((size_t)count + 1, sizeof(*c));
    i = s->waiting.items[far];
    for (uint32_t n = 0; n < count; n++, i = s->items[i].next) {
        const struct place *p = &s->items[i];
        c[n] = (struct places_choice){.place = i, .rank = p->rank};
        for (uint32_t k = p->same; k < p->count; k += 2) {
            c[n].open += places_words(s, i)[k + 1];
        }
    }
    qsort(c, count, sizeof(*c), places_compare);
    s->waiting.items[far] = EXACT_NONE;
    *ret = c;
    return count;
}

/* With 'width' places at a time. */
static enum verdict
places_walk(struct places *s, uint32_t last, uint32_t width,
            const struct places_search *search, void *arg, uint32_t *ret_last)
{
    bool cut = false, full;

    places_clear(s);
    s->waiting.count = 0;
    for (uint32_t i = 0; i <= last; i++) {
        exact_list_add(&s->waiting, EXACT_NONE);
    }
    full = !search->begin(arg);
    for (uint32_t far = 0; far <= last && !full; far++) {
        /* Open calls lead to places that are as far: half as many of them. */
        for (uint32_t more = width;
             s->waiting.items[far] != EXACT_NONE && !full; more /= 2) {
            uint32_t left = more;
            CLEANUP_FREE struct places_choice *c = NULL;
            uint32_t count = places_choose(s, far, &c);
            if (count == EXACT_NONE) {
                full = true;
                break;
            }
            if (far == last) {
                *ret_last = c[0].place;
                budget_give(s->budget, (size_t)count * sizeof(*c));
                return VERDICT_VALID;
            }
            for (uint32_t i = 0; i < count && left > 0 && !full; i++, left--) {
                full = budget_expired(s->budget) ||
                       !search->go_on(arg, c[i].place);
            }
            budget_give(s->budget, (size_t)count * sizeof(*c));
            cut |= left == 0;
            if (more == 0) {
                break;
            }
        }
    }
    return full || cut ? VERDICT_UNKNOWN : VERDICT_INVALID;
}

/* Whether there is an order of what was known at rank 'end'. */
static enum verdict
places_judge(struct places *s, uint32_t end, const struct places_search *search,
             void *arg, uint32_t *ret_last)
{
    uint32_t last = search->load(arg, end);
    enum verdict verdict = VERDICT_UNKNOWN;

    s->reached = 0;
    for (uint32_t width = PLACES_WIDTH_FIRST;
         verdict == VERDICT_UNKNOWN && width < PLACES_WIDTH_LAST &&
         !budget_expired(s->budget);
         width *= 4) {
        verdict = places_walk(s, last, width, search, arg, ret_last);
    }
    return verdict;
}

/* By doubling from where there is an order, then by halves. */
static uint32_t
places_first_invalid(struct places *s, uint32_t high,
                     const struct places_search *search, void *arg)
{
    uint32_t low = s->reached, last;

    for (uint32_t ahead = 1; low < high && ahead < high - low; ahead *= 2) {
        enum verdict v = places_judge(s, low + ahead, search, arg, &last);
        if (v != VERDICT_VALID) {
            high = v == VERDICT_INVALID ? low + ahead : high;
            break;
        }
        low += ahead;
    }
    while (low + 1 < high) {
        uint32_t middle = low + (high - low) / 2;
        enum verdict v = places_judge(s, middle, search, arg, &last);
        if (v == VERDICT_UNKNOWN) {
            break;
        }
        *(v == VERDICT_INVALID ? &high : &low) = middle;
    }
    return high;
}

void
places_decide(const struct problem *p, struct places *s, struct decision *ret,
              const struct places_search *search, void *arg)
{
    struct budget *b = s->budget;
    int64_t deadline_ns = b->deadline_ns, now_ns = clock_now_ns(b->clock);
    uint32_t last = 0;

    /* Half of the time is for who comes after. */
    b->deadline_ns = now_ns + (deadline_ns - now_ns) / 2;
    enum verdict v = places_judge(s, UINT32_MAX - 1, search, arg, &last);
    ret->configurations = s->count;
    if (v == VERDICT_VALID) {
        search->order(arg, last);
    } else if (v == VERDICT_INVALID) {
        /* Fewer calls are not worth much more than the verdict. */
        int64_t end_ns = clock_now_ns(b->clock);
        end_ns += PLACES_FEWER_NS + 2 * (end_ns - now_ns);
        b->deadline_ns = end_ns < b->deadline_ns ? end_ns : b->deadline_ns;
        uint32_t end =
            places_first_invalid(s, p->calls->rank_count, search, arg);
        exact_invalid_prefix(ret, p, end, search->what);
    } else {
        exact_unknown(ret, "time or memory is over after %" PRIu64 " places",
                      ret->steps);
    }
    b->deadline_ns = deadline_ns;
}
