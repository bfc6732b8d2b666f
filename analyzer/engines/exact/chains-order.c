/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the chains in one sweep through time. analyzer/engines/README.md has
 * the argument. A state says how long the register's content can last, and
 * which pending writes were spent on the way. The content changes at two
 * events:
 *
 *   a chain is due   at zone.first, its last chance to take effect
 *   a state ends     a refusal or an empty read needs a pending write early
 *
 * A chain that never becomes the content is hidden at some change within its
 * zone, so the order of concurrent writes is not part of a state. The sweep
 * keeps the states that no other one dominates, which are few. Beyond its width
 * it drops states, and can only prove VALID; or it merges them into better
 * ones, and can only prove INVALID. If neither succeeds, the width grows.
 *
 * Failure modes: many pending writes that later refusals name can exceed the
 * limit of comparisons; the verdict is then UNKNOWN.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/engines/exact/chains-trail.h"
#include "base/compare.h"

/* A short history begins narrower, since another sweep of it costs little. */
#define ORDER_WIDTH_FIRST 32u
#define ORDER_RESPONSES_PER_WIDTH 32u
#define ORDER_WIDTH_GROWTH 4u
/* Of all sweeps together; one takes a few nanoseconds. */
#define ORDER_COMPARISONS_MIN 200000000u
#define ORDER_COMPARISONS_PER_RESPONSE 4000u

/* Stands for any spare write that no later refusal names. */
#define ORDER_ANY_SPARE EXACT_NONE

/* A cell of an immutable list. States share their tails. 0 ends a list. */
struct order_cell {
    uint32_t time, item, next;
};

struct order_state {
    uint32_t from, until; /* when the content can be replaced */
    /* The first response of an empty read that the content does not explain. */
    uint32_t read_due;
    uint32_t spares, deletes; /* spent from the two pools */
    uint32_t spent; /* other pending heads, as a rising list of order_expiry */
    uint32_t path;  /* the heads so far, as a list with the last one first */
    bool empty;
};

struct order_states {
    struct order_state *items;
    uint32_t count, cap;
};

/* Heads by invocation. Those in [first, begun) are pending. */
struct order_queue {
    struct exact_list heads;
    uint32_t first, begun;
};

struct order {
    struct chains *s;
    struct trail trail;
    /* The pools. A spare write joins when no later refusal names it. */
    uint64_t *spares; /* that time and the version, rising */
    uint32_t spare_count;
    struct exact_list spare_deletes;
    struct exact_list reads; /* empty ones that contain no other */
    uint64_t comparisons;
    uint32_t width, reached;
    bool conclude, exhausted;
    size_t bytes;
    /* Of one sweep. */
    struct order_queue writes, deletes;
    struct order_states states, next;
    struct order_cell *cells;
    uint32_t cell_count, cell_cap;
    uint32_t now;
    uint64_t event;    /* heads that expire up to here are no longer pending */
    uint32_t ahead[2]; /* the first chains with an invocation after now */
    bool merging, overflowed;
};

static bool
order_take(struct order *o, size_t bytes)
{
    if (exact_take(o->s->b, bytes, o->s->d))
        o->bytes += bytes;
    else
        o->exhausted = true;
    return !o->exhausted;
}

/* Returns the event at which a chain is due, or a spare joins its pool. */
static uint64_t
order_expiry(const struct order *o, uint32_t head)
{
    const struct chains *s = o->s;
    uint32_t chain = s->versions[head].chain;

    return chain != EXACT_NONE ? heap_pair(s->chains[chain].zone.first, chain)
                               : heap_pair(trail_last_named(&o->trail, head),
                                           s->chain_count + head);
}

static bool
order_init(struct order *o)
{
    const struct chains *s = o->s;
    uint32_t began = 0;

    if (!trail_init(&o->trail, s) ||
        !order_take(o, sizeof(uint64_t) * (s->version_count + s->p->count)))
        return false;
    o->spares = xcalloc(s->version_count, sizeof(*o->spares));
    for (uint32_t v = 1; v < s->version_count; v++) {
        if (s->versions[v].parent != EXACT_NONE ||
            s->versions[v].chain != EXACT_NONE)
            continue;
        uint32_t named = trail_last_named(&o->trail, v);

        if (chains_is_empty(s, v))
            exact_list_add(&o->spare_deletes, v);
        else
            o->spares[o->spare_count++] =
                heap_pair(MAX(named, chains_written(s, v)), v);
    }
    for (uint32_t i = 0; i < s->applied && !s->skips_empty_reads; i++) {
        uint32_t call = (uint32_t)s->responses[i];

        if (chains_is_empty_read(s, call) && chains_began(s, call) > began) {
            began = chains_began(s, call);
            exact_list_add(&o->reads, call);
        }
    }
    return exact_sort(o->spares, o->spare_count, s->b, s->d);
}

static void
order_release(struct order *o)
{
    trail_release(&o->trail);
    exact_list_release(&o->spare_deletes);
    exact_list_release(&o->reads);
    exact_list_release(&o->writes.heads);
    exact_list_release(&o->deletes.heads);
    free(o->spares);
    free(o->states.items);
    free(o->next.items);
    free(o->cells);
    budget_give(o->s->b, o->bytes);
}

/* Returns the first response of an empty read that began after the time. */
static uint32_t
order_read_due(const struct order *o, uint32_t time)
{
    const struct exact_list *l = &o->reads;
    uint32_t at =
        LOWER_BOUND(l->count, i, chains_began(o->s, l->items[i]) <= time);

    return at == l->count ? CHAINS_NEVER : chains_ended(o->s, l->items[at]);
}

/* Returns when the first chain is due that cannot be hidden now, but for the
 * one with this head. */
static uint32_t
order_horizon(struct order *o, uint32_t head)
{
    const struct chains *s = o->s;

    for (uint32_t i = 0, chain = 1;; i++, chain++) {
        chain = MAX(chain, o->ahead[i]);
        while (chain < s->chain_count && s->chains[chain].zone.last <= o->now)
            chain++;
        o->ahead[i] = chain;
        if (chain == s->chain_count)
            return CHAINS_NEVER;
        if (s->chains[chain].head != head)
            return s->chains[chain].zone.first;
    }
}

/* ---- pending heads ---- */

static void
order_update_queue(const struct order *o, struct order_queue *q)
{
    uint32_t *heads = q->heads.items, kept;

    while (q->begun < q->heads.count &&
           chains_written(o->s, heads[q->begun]) <= o->now)
        q->begun++;
    for (uint32_t i = kept = q->begun; i-- > q->first;)
        if (order_expiry(o, heads[i]) > o->event)
            heads[--kept] = heads[i];
    q->first = kept;
}

static uint32_t
order_new_cell(struct order *o, struct order_cell cell)
{
    uint32_t cap = o->cell_cap;

    ARRAY_GROW(o->cells, o->cell_count, o->cell_cap, 64);
    if (o->cell_cap > cap)
        order_take(o, (o->cell_cap - cap) * sizeof(cell));
    o->cells[o->cell_count] = cell;
    return o->cell_count++;
}

static uint64_t
order_first_expiry(const struct order *o, uint32_t list)
{
    return list == 0 ? UINT64_MAX
                     : heap_pair(o->cells[list].time, o->cells[list].item);
}

/* Returns the rest of a list from this expiry on. */
static uint32_t
order_seek(struct order *o, uint32_t list, uint64_t expiry)
{
    for (; order_first_expiry(o, list) < expiry; o->comparisons++)
        list = o->cells[list].next;
    return list;
}

static bool
order_has_spent(struct order *o, const struct order_state *x, uint64_t expiry)
{
    return order_first_expiry(o, order_seek(o, x->spent, expiry)) == expiry;
}

static void
order_spend(struct order *o, struct order_state *x, uint64_t expiry)
{
    uint32_t rest = x->spent;

    x->spent = o->cell_count;
    while (order_first_expiry(o, rest) < expiry) {
        struct order_cell copy = o->cells[rest];

        rest = copy.next;
        copy.next = o->cell_count + 1;
        order_new_cell(o, copy);
    }
    order_new_cell(o, (struct order_cell){(uint32_t)(expiry >> 32),
                                          (uint32_t)expiry, rest});
}

/* Moves a state on to the current event. */
static void
order_age(const struct order *o, struct order_state *x)
{
    x->from = MAX(x->from, o->now);
    while (order_first_expiry(o, x->spent) <= o->event) {
        x->spares += o->cells[x->spent].item >= o->s->chain_count;
        x->spent = o->cells[x->spent].next;
    }
}

/* ---- the set of states ---- */

/* Returns whether 'x' can go on in every way that 'y' can. A spare delete can
 * stand in for a spare write. */
static bool
order_dominates(struct order *o, const struct order_state *x,
                const struct order_state *y)
{
    o->comparisons++;
    if (x->from > y->from || x->until < y->until || x->deletes > y->deletes ||
        x->deletes + x->spares > y->deletes + y->spares ||
        (!x->empty && x->read_due < y->read_due))
        return false;
    for (uint32_t a = x->spent, b = y->spent; a != 0; a = o->cells[a].next) {
        b = order_seek(o, b, order_first_expiry(o, a));
        if (order_first_expiry(o, b) != order_first_expiry(o, a))
            return false;
    }
    return true;
}

static bool
order_is_dominated(struct order *o, const struct order_state *x)
{
    for (uint32_t i = 0; i < o->next.count; i++)
        if (order_dominates(o, &o->next.items[i], x))
            return true;
    return false;
}

/* Removes the state that spent most from the pools, or else ends first. */
static struct order_state
order_remove_worst(struct order_states *set)
{
    struct order_state *worst = set->items, removed;

    for (struct order_state *x = worst; x < set->items + set->count; x++)
        if (heap_pair(2 * x->deletes + x->spares, ~x->until) >=
            heap_pair(2 * worst->deletes + worst->spares, ~worst->until))
            worst = x;
    removed = *worst;
    *worst = set->items[--set->count];
    return removed;
}

/* Returns a state that dominates both, though no order may lead to it. */
static struct order_state
order_merge(const struct order *o, struct order_state x, struct order_state y)
{
    struct order_state both = {.from = MIN(x.from, y.from),
                               .until = MAX(x.until, y.until),
                               .deletes = MIN(x.deletes, y.deletes),
                               .empty = x.empty || y.empty};

    both.spares =
        MIN(x.deletes + x.spares, y.deletes + y.spares) - both.deletes;
    both.read_due = both.empty ? order_read_due(o, both.until)
                               : MAX(x.read_due, y.read_due);
    return both;
}

/* Adds a state that none of the next ones dominates. */
static void
order_add(struct order *o, struct order_state x)
{
    struct order_states *set = &o->next;

    for (uint32_t i = set->count; i-- > 0;)
        if (order_dominates(o, &x, &set->items[i]))
            set->items[i] = set->items[--set->count];
    ARRAY_GROW(set->items, set->count, set->cap, 8);
    set->items[set->count++] = x;
    if (set->count <= o->width)
        return;
    o->overflowed = true;
    x = order_remove_worst(set);
    if (o->merging)
        order_add(o, order_merge(o, x, order_remove_worst(set)));
}

/* ---- a change of the content ---- */

/* A head that takes effect now. */
struct order_change {
    uint32_t head, from;
    struct lifetime life;
};

static struct order_change
order_change(struct order *o, uint32_t head)
{
    struct order_change c = {
        head, o->now, {.until = order_horizon(o, head), .whole = true}};

    if (head == ORDER_ANY_SPARE)
        return c;
    uint32_t chain = o->s->versions[head].chain;

    if (chain != EXACT_NONE)
        c.from = MAX(c.from, o->s->chains[chain].zone.last);
    c.life = trail_lifetime(&o->trail, (struct trail_step){head, o->now},
                            c.life.until);
    return c;
}

static void
order_record(struct order *o, struct order_state *x, uint32_t head)
{
    if (o->conclude && !o->merging)
        x->path = order_new_cell(o, (struct order_cell){o->now, head, x->path});
}

/* Adds the state behind a change, if it lasts beyond now. */
static void
order_apply(struct order *o, struct order_state x, const struct order_change *c)
{
    bool empty = c->head != ORDER_ANY_SPARE && chains_is_empty(o->s, c->head);

    if (empty || x.empty)
        x.read_due = order_read_due(o, empty ? c->life.until : o->now);
    x.empty = empty;
    x.from = c->from;
    x.until = MIN(c->life.until, x.read_due);
    if (!o->merging)
        o->reached = MAX(o->reached, x.until);
    /* Even the briefest delete explains reads, for a chain that is due too. */
    if (!c->life.whole || x.until < x.from || (x.until == o->now && !empty) ||
        order_is_dominated(o, &x))
        return;
    order_record(o, &x, c->head);
    order_add(o, x);
}

/* Spends the pending delete that is due first, and returns it. Returns 0 if
 * none is due by the time; a spare one is due at CHAINS_NEVER. */
static uint32_t
order_spend_delete(struct order *o, struct order_state *x, uint32_t time)
{
    uint64_t first = heap_pair(time, UINT32_MAX);
    uint32_t best = 0;

    order_update_queue(o, &o->deletes);
    for (uint32_t i = o->deletes.first; i < o->deletes.begun; i++) {
        uint32_t head = o->deletes.heads.items[i];
        uint64_t expiry = order_expiry(o, head);

        if (expiry < first && !order_has_spent(o, x, expiry)) {
            first = expiry;
            best = head;
        }
    }
    if (best != 0)
        order_spend(o, x, first);
    else if (time == CHAINS_NEVER && x->deletes < o->spare_deletes.count &&
             chains_written(o->s, o->spare_deletes.items[x->deletes]) <= o->now)
        best = o->spare_deletes.items[x->deletes++];
    return best;
}

/* The next chain stays until 'end'. Puts a delete in front of it, if the delete
 * or an empty read cannot wait that long. */
static void
order_delete_before(struct order *o, struct order_state *x, uint32_t end)
{
    if (x->empty || end == o->now || x->read_due == CHAINS_NEVER)
        return;
    uint32_t head =
        order_spend_delete(o, x, x->read_due < end ? CHAINS_NEVER : end - 1);

    if (head != 0) {
        order_record(o, x, head);
        x->empty = true;
    }
}

/* Tries each pending write. Those that can end at any time and last forever
 * differ only in when they are due, so the first stands for all. */
static void
order_try_writes(struct order *o, struct order_state x)
{
    struct order_change plain = order_change(o, ORDER_ANY_SPARE);
    uint64_t first = UINT64_MAX;

    order_update_queue(o, &o->writes);
    for (uint32_t i = o->writes.first; i < o->writes.begun; i++) {
        uint32_t head = o->writes.heads.items[i];
        uint64_t expiry = order_expiry(o, head);

        o->comparisons++;
        if (order_has_spent(o, &x, expiry))
            continue;
        struct order_change c = order_change(o, head);
        struct order_state y = x;

        if (c.life.plain && c.from == o->now) {
            plain = expiry < first ? c : plain;
            first = MIN(first, expiry);
        } else if (c.life.whole) {
            order_spend(o, &y, expiry);
            order_apply(o, y, &c);
        }
    }
    if (first != UINT64_MAX)
        order_spend(o, &x, first);
    else if (x.spares < o->spare_count && o->spares[x.spares] >> 32 <= o->now)
        x.spares++;
    else
        return;
    order_apply(o, x, &plain);
}

/* ---- the sweep ---- */

/* Carries the states that last until the time over to the next ones. */
static void
order_keep(struct order *o, uint32_t time)
{
    for (uint32_t i = 0; i < o->states.count; i++) {
        struct order_state *x = &o->states.items[i];

        order_age(o, x);
        if (x->until >= time && !order_is_dominated(o, x))
            order_add(o, *x);
    }
}

static void
order_chain_is_due(struct order *o, uint32_t chain)
{
    o->now = o->s->chains[chain].zone.first;
    o->event = heap_pair(o->now, chain);
    struct order_change c = order_change(o, o->s->chains[chain].head);

    for (uint32_t i = 0; i < o->states.count; i++) {
        struct order_state x = o->states.items[i];

        if (x.from > o->now || order_has_spent(o, &x, o->event))
            continue;
        order_age(o, &x);
        order_delete_before(o, &x, c.from);
        order_apply(o, x, &c);
    }
    order_keep(o, o->now);
}

static void
order_states_end(struct order *o, uint32_t time)
{
    o->now = time;
    o->event = heap_pair(time, UINT32_MAX);
    order_keep(o, time + 1);
    if (order_horizon(o, ORDER_ANY_SPARE) <= time)
        return; /* The expected chain has to be the content. */
    for (uint32_t i = 0; i < o->states.count && !o->exhausted; i++) {
        struct order_state x = o->states.items[i];
        uint32_t head;

        if (x.until > time || order_is_dominated(o, &x))
            continue;
        if (x.read_due > time)
            order_try_writes(o, x);
        if ((head = order_spend_delete(o, &x, CHAINS_NEVER)) != 0) {
            struct order_change c = order_change(o, head);

            order_apply(o, x, &c);
        }
        o->exhausted |= exact_expired(o->s->b, o->s->d);
    }
}

static void
order_rewind(struct order *o)
{
    const struct chains *s = o->s;

    o->writes.heads.count = o->writes.first = o->writes.begun = 0;
    o->deletes.heads.count = o->deletes.first = o->deletes.begun = 0;
    for (uint32_t v = 1; v < s->version_count; v++)
        if (s->versions[v].parent == EXACT_NONE)
            exact_list_add(chains_is_empty(s, v) ? &o->deletes.heads
                                                 : &o->writes.heads,
                           v);
    o->cell_count = o->next.count = o->now = o->ahead[0] = o->ahead[1] = 0;
    o->overflowed = false;
    order_new_cell(o, (struct order_cell){0});
    struct order_change initial = order_change(o, 0);

    order_apply(o, (struct order_state){.read_due = order_read_due(o, 0)},
                &initial);
}

/* If a state lasts forever, the verdict is VALID and *ret_path is its path. */
static enum verdict
order_sweep(struct order *o, bool merging, uint32_t *ret_path)
{
    const struct chains *s = o->s;
    uint64_t limit = ORDER_COMPARISONS_MIN +
                     (uint64_t)ORDER_COMPARISONS_PER_RESPONSE * s->applied;

    o->merging = merging;
    order_rewind(o);
    for (uint32_t chain = 1; o->comparisons < limit && !o->trail.too_deep;) {
        struct order_states old = o->states;
        uint32_t end = CHAINS_NEVER;

        if (o->exhausted || exact_expired(s->b, s->d))
            return VERDICT_UNKNOWN;
        o->states = o->next;
        o->next = (struct order_states){old.items, 0, old.cap};
        if (o->states.count == 0)
            return VERDICT_INVALID;
        for (uint32_t i = 0; i < o->states.count; i++) {
            if (o->states.items[i].until == CHAINS_NEVER) {
                *ret_path = o->states.items[i].path;
                return VERDICT_VALID;
            }
            end = MIN(end, o->states.items[i].until);
        }
        if (chain < s->chain_count && s->chains[chain].zone.first <= end)
            order_chain_is_due(o, chain++);
        else
            order_states_end(o, end);
    }
    exact_unknown(s->d, "too many orders of writes could explain the refusals");
    return VERDICT_UNKNOWN;
}

/* Chooses the spares that a path took from their pool, and gives its order. */
static void
order_conclude(struct order *o, uint32_t path)
{
    uint32_t count = o->s->version_count, first = count, spare = 0;
    CLEANUP_FREE struct trail_step *heads = xcalloc(count, sizeof(*heads));
    CLEANUP_FREE bool *taken = xcalloc(count, sizeof(*taken));

    for (; path != 0; path = o->cells[path].next)
        heads[--first] =
            (struct trail_step){o->cells[path].item, o->cells[path].time};
    for (uint32_t i = first; i < count; i++) {
        while (heads[i].version == ORDER_ANY_SPARE || taken[heads[i].version])
            heads[i].version = (uint32_t)o->spares[spare++];
        taken[heads[i].version] = true;
    }
    trail_conclude(&o->trail, heads + first, count - first);
}

enum verdict
chains_order(struct chains *s, bool conclude, uint32_t *ret_reached)
{
    CLEANUP(order_release) struct order o = {.s = s, .conclude = conclude};
    enum verdict verdict;
    uint32_t path = 0;

    if (!order_init(&o))
        return VERDICT_UNKNOWN;
    o.width =
        MIN(ORDER_WIDTH_FIRST, 1 + s->applied / ORDER_RESPONSES_PER_WIDTH);
    for (;; o.width *= ORDER_WIDTH_GROWTH) {
        verdict = order_sweep(&o, false, &path);
        if (verdict != VERDICT_INVALID || !o.overflowed)
            break;
        verdict = order_sweep(&o, true, &path);
        if (verdict != VERDICT_VALID)
            break;
    }
    if (verdict == VERDICT_VALID && conclude)
        order_conclude(&o, path);
    *ret_reached = o.reached;
    return verdict;
}
