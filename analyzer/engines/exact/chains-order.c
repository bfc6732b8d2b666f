/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the chains, depth first. Each version takes effect as late as it can,
 * which loses no order. A refusal that began before then is explained; a later
 * one sets a deadline by which the version must be replaced. The last version
 * of a chain can be replaced by
 *
 *   an unsettled compare-and-set, which is of no use elsewhere,
 *   another chain, or
 *   a spare: a plain write that is not settled. Spares that no later refusal
 *   names are interchangeable, so only their number matters.
 *
 * Cuts divide the chains into groups. The last chain of a group must last until
 * a later one or a spare begins, so the search keeps one such closer back.
 *
 * Failure modes: many concurrent plain writes whose order only refusals decide
 * can exceed the limit of steps; the verdict is then UNKNOWN.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/engines/exact/chains.h"
#include "base/rng.h"

#define ORDER_DEAD_ENDS_MIN 1000000u
#define ORDER_DEAD_ENDS_PER_CHAIN 16u
#define ORDER_DEAD_END_BYTES 56u
#define ORDER_DEPTH_MAX 1000u /* of unsettled compare-and-sets in a row */

/* A node of a circular list. It can be taken out and put back. */
struct link {
    uint32_t before, after;
};

/* What the search knows of a version. 0 ends each list. */
struct order_version {
    uint32_t refusals;       /* the first response, plus one */
    uint32_t child, sibling; /* unsettled compare-and-sets */
    uint32_t best_child;     /* chosen by order_prolong */
    uint32_t place;          /* in the trail */
    /* Of heads only. */
    uint32_t group;   /* the head of its last chain */
    uint32_t closers; /* at that head: how many are left */
    bool closes;
};

/* A state between two chains. */
struct order_frame {
    struct id128
        taken;     /* a hash of the chains, and of the spares with refusals */
    uint32_t head; /* of the chain or the spare that led here */
    uint32_t time; /* at which the next one must take effect */
    uint32_t trail_count, chain_count, plain_spares;
    uint32_t tried_chain, tried_spare;
    bool tried_plain, used_spare;
};

struct order {
    struct chains *s;
    struct order_version *versions;
    uint32_t *next_refusal;
    /* What is left: chains by number, their heads and the spares by version. */
    struct link *chains, *heads, *spares;
    bool *cut; /* by n: the first n chains precede all others in any order */
    struct order_step {
        uint32_t version, time;
    } * trail;
    struct order_frame *frames;
    uint32_t trail_count, depth, reached;
    struct map
        dead_ends; /* to the fewest plain spares with which they failed */
    bool refuted, too_deep;
    size_t bytes;
};

static void
link_restore(struct link *list, uint32_t node)
{
    list[list[node].before].after = list[list[node].after].before = node;
}

static void
link_remove(struct link *list, uint32_t node)
{
    list[list[node].before].after = list[node].after;
    list[list[node].after].before = list[node].before;
}

static void
link_append(struct link *list, uint32_t node)
{
    list[node] = (struct link){list[0].before, 0};
    link_restore(list, node);
}

static void
order_index(struct order *o)
{
    const struct chains *s = o->s;
    uint32_t least = CHAINS_NEVER;

    for (uint32_t i = 0; i < s->applied; i++) {
        uint32_t call = (uint32_t)s->responses[i], v;

        if (!chains_is_refusal(s->c, call) ||
            (v = chains_version_of(s, call)) == CHAINS_UNWRITTEN)
            continue;
        o->next_refusal[i] = o->versions[v].refusals;
        o->versions[v].refusals = i + 1;
    }
    for (uint32_t i = 1; i < s->version_count; i++) {
        const struct chain_version *v = &s->versions[i];

        if (v->parent == EXACT_NONE) {
            link_append(v->chain == EXACT_NONE ? o->spares : o->heads, i);
        } else if (v->chain == EXACT_NONE && v->parent != CHAINS_UNWRITTEN) {
            o->versions[i].sibling = o->versions[v->parent].child;
            o->versions[v->parent].child = i;
        }
    }
    for (uint32_t i = 1; i < s->chain_count; i++)
        link_append(o->chains, i);
    for (uint32_t i = s->chain_count; i-- > 1;) {
        least = MIN(least, s->chains[i].zone.last);
        o->cut[i] = s->chains[i - 1].zone.first < least;
    }
}

static bool
order_init(struct order *o)
{
    const struct chains *s = o->s;
    size_t count = s->version_count + 1ul;
    size_t bytes = count * (sizeof(*o->versions) + 3 * sizeof(struct link) + 1 +
                            sizeof(*o->trail) + sizeof(*o->frames)) +
                   3 * sizeof(uint32_t) * s->p->count;

    if (!exact_take(s->b, bytes, s->d))
        return false;
    o->bytes = bytes;
    o->versions = xcalloc(count, sizeof(*o->versions));
    o->next_refusal = xcalloc(s->applied + 1ul, sizeof(*o->next_refusal));
    o->chains = xcalloc(3 * count, sizeof(*o->chains));
    o->heads = o->chains + count;
    o->spares = o->heads + count;
    o->cut = xcalloc(count, sizeof(*o->cut));
    o->trail = xcalloc(count, sizeof(*o->trail));
    o->frames = xcalloc(count, sizeof(*o->frames));
    order_index(o);
    return true;
}

static void
order_release(struct order *o)
{
    free(o->versions);
    free(o->next_refusal);
    free(o->chains);
    free(o->cut);
    free(o->trail);
    free(o->frames);
    map_release(&o->dead_ends);
    budget_give(o->s->b, o->bytes);
}

/* ---- one chain ---- */

static uint32_t
order_began(const struct order *o, uint32_t version)
{
    return chains_began(o->s, o->s->versions[version].writer);
}

/* Returns the time by which one of the remaining chains must have begun. */
static uint32_t
order_horizon(const struct order *o)
{
    uint32_t chain = o->chains[0].after;

    return chain == 0 ? CHAINS_NEVER : o->s->chains[chain].zone.first;
}

/* Returns when a version that took effect at 'time' must be gone. */
static uint32_t
order_deadline(const struct order *o, uint32_t version, uint32_t time)
{
    uint32_t deadline = CHAINS_NEVER;

    for (uint32_t i = o->versions[version].refusals; i != 0;
         i = o->next_refusal[i - 1]) {
        uint32_t call = (uint32_t)o->s->responses[i - 1];

        if (chains_began(o->s, call) > time)
            deadline = MIN(deadline, chains_ended(o->s, call));
    }
    return deadline;
}

/* Returns how long a version and its unsettled successors can last. */
static uint32_t
order_prolong(struct order *o, uint32_t version, uint32_t time, unsigned depth)
{
    uint32_t horizon = order_horizon(o);
    uint32_t deadline = order_deadline(o, version, time), best = deadline;

    o->versions[version].best_child = 0;
    o->too_deep |= depth == ORDER_DEPTH_MAX;
    for (uint32_t v = o->versions[version].child;
         v != 0 && best < horizon && !o->too_deep; v = o->versions[v].sibling) {
        uint32_t until = order_began(o, v) <= deadline
                             ? order_prolong(o, v, deadline, depth + 1)
                             : 0;

        if (until > best) {
            best = until;
            o->versions[version].best_child = v;
        }
    }
    return MIN(best, horizon);
}

/* Appends a chain or a spare to the trail. Returns the time at which the next
 * one must follow, or 0 if a refusal ends one of its versions too soon. */
static uint32_t
order_run(struct order *o, uint32_t at, uint32_t time)
{
    const struct chain_version *all = o->s->versions;
    uint32_t until;

    for (;; at = all[at].next, time = until) {
        uint32_t next = all[at].next;

        o->trail[o->trail_count++] = (struct order_step){at, time};
        until = order_deadline(o, at, time);
        until = MIN(until, order_horizon(o));
        if (next != EXACT_NONE)
            until = MIN(until, chains_ended(o->s, all[next].settler));
        o->reached = MAX(o->reached, until);
        if (all[at].last_read > until ||
            (next != EXACT_NONE && order_began(o, next) > until))
            return 0;
        if (next == EXACT_NONE)
            break;
    }
    until = order_prolong(o, at, time, 0);
    while (o->versions[at].best_child != 0) {
        time = order_deadline(o, at, time);
        at = o->versions[at].best_child;
        o->trail[o->trail_count++] = (struct order_step){at, time};
    }
    return until;
}

/* ---- the search ---- */

static void
order_find_closers(struct order *o)
{
    const struct chains *s = o->s;
    uint32_t spare = o->spares[0].after, group = 0, relief = 0;
    uint32_t earliest = spare == 0 ? CHAINS_NEVER : order_began(o, spare);

    for (uint32_t i = s->chain_count; i-- > 1;) {
        uint32_t head = s->chains[i].head, tail = head;

        if (group == 0 || o->cut[i + 1]) {
            group = head;
            relief = earliest;
        }
        while (s->versions[tail].next != EXACT_NONE)
            tail = s->versions[tail].next;
        uint32_t latest = chains_ended(s, s->versions[tail].settler);

        o->versions[head].group = group;
        o->versions[head].closes = o->versions[tail].child != 0 ||
                                   order_deadline(o, tail, latest) >= relief;
        o->versions[group].closers += o->versions[head].closes;
        earliest = MIN(earliest, order_began(o, head));
    }
}

/* Returns whether none of the current group's remaining chains can end it. */
static bool
order_lacks_closer(const struct order *o)
{
    uint32_t chain = o->chains[0].after;

    return chain != 0 &&
           o->versions[o->versions[o->s->chains[chain].head].group].closers ==
               0;
}

/* Returns the next head to try, or 0: chains by urgency, and then spares. */
static uint32_t
order_choose(const struct order *o, struct order_frame *f)
{
    uint32_t best = EXACT_NONE;

    for (uint32_t v = o->heads[0].after; v != 0 && order_began(o, v) <= f->time;
         v = o->heads[v].after)
        if (o->s->versions[v].chain > f->tried_chain)
            best = MIN(best, o->s->versions[v].chain);
    f->tried_chain = best;
    if (best != EXACT_NONE)
        return o->s->chains[best].head;
    if (f->time == order_horizon(o))
        return 0;
    for (uint32_t v = o->spares[f->tried_spare].after;
         v != 0 && order_began(o, v) <= f->time; v = o->spares[v].after) {
        bool plain = order_deadline(o, v, f->time) == CHAINS_NEVER;

        if (!plain || !f->tried_plain) {
            f->tried_plain |= plain;
            return f->tried_spare = v;
        }
    }
    return 0;
}

/* Takes a head out of what is left, or puts it back. */
static void
order_set_taken(struct order *o, uint32_t head, bool taken)
{
    void (*change)(struct link *, uint32_t) =
        taken ? link_remove : link_restore;
    uint32_t chain = o->s->versions[head].chain;
    uint32_t *closers = &o->versions[o->versions[head].group].closers;

    change(chain == EXACT_NONE ? o->spares : o->heads, head);
    if (chain != EXACT_NONE)
        change(o->chains, chain);
    if (o->versions[head].closes)
        *closers = taken ? *closers - 1 : *closers + 1;
}

static struct id128
order_key(const struct order_frame *f)
{
    return (struct id128){f->taken.hi, f->taken.lo + f->time};
}

/* Pushes the state behind a chain or a spare, unless that is a dead end. */
static void
order_try(struct order *o, const struct order_frame *f, uint32_t head)
{
    uint32_t chain = o->s->versions[head].chain;
    bool spare = chain == EXACT_NONE;
    struct order_frame next = {.taken = f->taken,
                               .head = head,
                               .chain_count = f->chain_count + !spare,
                               .plain_spares = f->plain_spares,
                               .used_spare = f->used_spare || spare};

    order_set_taken(o, head, true);
    o->trail_count = f->trail_count;
    if (spare || o->s->chains[chain].zone.last <= order_horizon(o)) {
        next.time = order_run(o, head, f->time);
        /* No other order lets the chain begin later. */
        o->refuted = !spare && next.time == 0 &&
                     f->time == o->s->chains[chain].zone.first;
    }
    next.trail_count = o->trail_count;
    if (spare && order_deadline(o, head, f->time) == CHAINS_NEVER) {
        next.plain_spares++;
    } else {
        struct rng hash;

        rng_init(&hash, head);
        next.taken.hi ^= rng_u64(&hash);
        next.taken.lo ^= rng_u64(&hash);
    }
    if (next.time != 0 &&
        (o->cut[next.chain_count] || !order_lacks_closer(o)) &&
        next.plain_spares < map_get(&o->dead_ends, order_key(&next)))
        o->frames[++o->depth] = next;
    else
        order_set_taken(o, head, false);
}

/* Returns whether every order passes a state that is no better than this. */
static bool
order_is_forced(const struct order *o, const struct order_frame *f)
{
    return o->depth == 0 || (o->cut[f->chain_count] && !f->used_spare &&
                             f->time == order_horizon(o));
}

static enum verdict
order_search(struct order *o)
{
    struct chains *s = o->s;
    uint64_t left = ORDER_DEAD_ENDS_MIN +
                    (uint64_t)ORDER_DEAD_ENDS_PER_CHAIN * s->chain_count;

    order_find_closers(o);
    o->frames[0].time = order_run(o, 0, 0);
    o->frames[0].trail_count = o->trail_count;
    o->frames[0].chain_count = 1;
    o->refuted = o->frames[0].time == 0;
    while (left > 0 && !o->too_deep) {
        struct order_frame *f = &o->frames[o->depth];
        uint32_t head;

        if (o->refuted || f->time == CHAINS_NEVER)
            return o->refuted ? VERDICT_INVALID : VERDICT_VALID;
        if (exact_expired(s->b, s->d))
            return VERDICT_UNKNOWN;
        if ((head = order_choose(o, f)) != 0) {
            order_try(o, f, head);
            continue;
        }
        if (order_is_forced(o, f))
            return VERDICT_INVALID;
        if (!exact_take(s->b, ORDER_DEAD_END_BYTES, s->d))
            return VERDICT_UNKNOWN;
        o->bytes += ORDER_DEAD_END_BYTES;
        *map_put(&o->dead_ends, order_key(f)) = f->plain_spares;
        order_set_taken(o, f->head, false);
        o->depth--;
        left--;
    }
    exact_unknown(s->d, "too many orders of writes could explain the refusals");
    return VERDICT_UNKNOWN;
}

/* Sorts the calls by the version that they saw, with its writer first. */
static void
order_conclude(struct order *o)
{
    const struct chains *s = o->s;
    CLEANUP_FREE uint32_t *places = xcalloc(s->p->count, sizeof(*places));
    CLEANUP_FREE uint32_t *slots = xcalloc(o->trail_count, sizeof(*slots));
    uint32_t *order = xcalloc(s->p->count, sizeof(*order));
    uint32_t now = 0, count = 0;

    for (uint32_t i = 0; i < o->trail_count; i++)
        o->versions[o->trail[i].version].place = i;
    for (uint32_t i = 0; i < s->p->count; i++) {
        uint32_t call = problem_call(s->p, i);
        bool refusal = chains_is_refusal(s->c, call);

        places[i] = EXACT_NONE;
        if (s->c->complete[call] == CALL_OPEN ||
            (!refusal && s->c->function[call] != REGISTER_READ))
            continue;
        while (now + 1 < o->trail_count &&
               o->trail[now + 1].time < chains_began(s, call))
            now++;
        uint32_t v = chains_version_of(s, call);

        places[i] =
            refusal ? now + (o->trail[now].version == v) : o->versions[v].place;
        slots[places[i]]++;
    }
    for (uint32_t i = 0; i < o->trail_count; i++) {
        uint32_t readers = slots[i];

        if (i > 0)
            order[count++] = s->versions[o->trail[i].version].writer;
        slots[i] = count;
        count += readers;
    }
    for (uint32_t i = 0; i < s->p->count; i++)
        if (places[i] != EXACT_NONE)
            order[slots[places[i]]++] = problem_call(s->p, i);
    exact_valid(s->d, order, count);
}

enum verdict
chains_order(struct chains *s, bool conclude, uint32_t *ret_reached)
{
    CLEANUP(order_release) struct order o = {.s = s};
    enum verdict verdict = order_init(&o) ? order_search(&o) : VERDICT_UNKNOWN;

    if (verdict == VERDICT_VALID && conclude)
        order_conclude(&o);
    *ret_reached = o.reached;
    return verdict;
}
