/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each version takes effect as late as it can, which loses no order. A refusal
 * that began before then is explained; a later one sets a deadline by which the
 * version must be replaced. Unsettled compare-and-sets prolong a chain, since
 * they are of no use elsewhere.
 */
#include "config.h"

#include <assert.h>
#include <sys/param.h>

#include "analyzer/engines/exact/chains-trail.h"
#include "base/compare.h"

#define TRAIL_DEPTH_MAX 1000u /* of unsettled compare-and-sets in a row */

/* 0 ends each list. */
struct trail_version {
    uint32_t refusals;       /* the first response, plus one */
    uint32_t child, sibling; /* unsettled compare-and-sets */
    uint32_t best_child;     /* chosen by trail_prolong */
    uint32_t hidden;         /* the next chain in front of a visible head */
    uint32_t place;          /* among the steps */
    bool visible;
};

bool
trail_init(struct trail *t, const struct chains *s)
{
    size_t bytes =
        s->version_count * (sizeof(*t->versions) + 3 * sizeof(*t->steps)) +
        3 * sizeof(uint32_t) * s->p->count;

    *t = (struct trail){.s = s};
    if (!exact_take(s->b, bytes, s->d))
        return false;
    t->bytes = bytes;
    t->versions = xcalloc(s->version_count, sizeof(*t->versions));
    t->next_refusal = xcalloc(s->applied + 1ul, sizeof(*t->next_refusal));
    for (uint32_t i = 0; i < s->applied; i++) {
        uint32_t call = (uint32_t)s->responses[i], v;

        if (!chains_is_refusal(s->c, call) ||
            (v = chains_version_of(s, call)) == CHAINS_UNWRITTEN)
            continue;
        t->next_refusal[i] = t->versions[v].refusals;
        t->versions[v].refusals = i + 1;
    }
    for (uint32_t i = 1; i < s->version_count; i++) {
        const struct chain_version *v = &s->versions[i];

        if (v->chain == EXACT_NONE && v->parent < CHAINS_UNWRITTEN) {
            t->versions[i].sibling = t->versions[v->parent].child;
            t->versions[v->parent].child = i;
        }
    }
    return true;
}

void
trail_release(struct trail *t)
{
    free(t->versions);
    free(t->next_refusal);
    free(t->steps);
    budget_give(t->s->b, t->bytes);
}

/* ---- one chain ---- */

uint32_t
trail_last_named(const struct trail *t, uint32_t version)
{
    uint32_t last = 0;

    for (uint32_t i = t->versions[version].refusals; i != 0;
         i = t->next_refusal[i - 1])
        last = MAX(last, chains_began(t->s, (uint32_t)t->s->responses[i - 1]));
    return last;
}

/* Returns when a version must be gone, for a refusal or for its successor. */
static uint32_t
trail_deadline(const struct trail *t, struct trail_step at)
{
    const struct chains *s = t->s;
    uint32_t next = s->versions[at.version].next, deadline = CHAINS_NEVER;

    if (next != EXACT_NONE)
        deadline = chains_ended(s, s->versions[next].settler);
    for (uint32_t i = t->versions[at.version].refusals; i != 0;
         i = t->next_refusal[i - 1]) {
        uint32_t call = (uint32_t)s->responses[i - 1];

        if (chains_began(s, call) > at.time)
            deadline = MIN(deadline, chains_ended(s, call));
    }
    return deadline;
}

/* Returns how long a version and its unsettled successors can last. */
static uint32_t
trail_prolong(struct trail *t, struct trail_step at, uint32_t horizon,
              unsigned depth)
{
    struct trail_version *own = &t->versions[at.version];
    uint32_t deadline = trail_deadline(t, at), best = deadline;

    own->best_child = 0;
    t->too_deep |= depth == TRAIL_DEPTH_MAX;
    for (uint32_t v = own->child; v != 0 && best < horizon && !t->too_deep;
         v = t->versions[v].sibling) {
        if (chains_written(t->s, v) > deadline)
            continue;
        uint32_t until = trail_prolong(t, (struct trail_step){v, deadline},
                                       horizon, depth + 1);

        if (until > best) {
            best = until;
            own->best_child = v;
        }
    }
    return MIN(best, horizon);
}

struct lifetime
trail_lifetime(struct trail *t, struct trail_step at, uint32_t horizon)
{
    for (uint32_t start = at.time;;) {
        const struct chain_version *v = &t->s->versions[at.version];
        uint32_t until = trail_deadline(t, at);

        until = MIN(until, horizon);
        if (v->last_read > until ||
            (v->next != EXACT_NONE && chains_written(t->s, v->next) > until))
            return (struct lifetime){.until = until};
        if (v->next == EXACT_NONE)
            return (struct lifetime){.until = trail_prolong(t, at, horizon, 0),
                                     .whole = true,
                                     .plain = trail_last_named(t, at.version) <=
                                              start};
        at = (struct trail_step){v->next, until};
    }
}

/* ---- the order ---- */

/* Appends the versions of a chain that lasts until 'end'. */
static void
trail_append(struct trail *t, struct trail_step at, uint32_t end)
{
    for (bool prolonged = false;;) {
        uint32_t next = t->s->versions[at.version].next;

        t->versions[at.version].place = t->step_count;
        t->steps[t->step_count++] = at;
        if (next == EXACT_NONE) {
            if (!prolonged)
                trail_prolong(t, at, end, 0);
            prolonged = true;
            next = t->versions[at.version].best_child;
        }
        if (next == 0)
            return;
        uint32_t deadline = trail_deadline(t, at);

        at = (struct trail_step){next, MIN(deadline, end)};
    }
}

static void
trail_hide_others(struct trail *t, const struct trail_step *heads,
                  uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        t->versions[heads[i].version].visible = true;
    for (uint32_t i = t->s->chain_count; i-- > 1;) {
        const struct chain *chain = &t->s->chains[i];

        if (t->versions[chain->head].visible)
            continue;
        uint32_t at = LOWER_BOUND(count, k, heads[k].time < chain->zone.last);

        assert(at < count);
        t->versions[chain->head].hidden = t->versions[heads[at].version].hidden;
        t->versions[heads[at].version].hidden = chain->head;
    }
}

/* Finds the step that each read and refusal saw, and counts them in 'slots'. */
static void
trail_place_readers(const struct trail *t, uint32_t *places, uint32_t *slots)
{
    const struct chains *s = t->s;
    uint32_t now = 0, empty = 0;

    for (uint32_t i = 0; i < s->p->count; i++) {
        uint32_t call = problem_call(s->p, i);
        bool refusal = chains_is_refusal(s->c, call);

        places[i] = EXACT_NONE;
        if (s->c->complete[call] == CALL_OPEN ||
            (!refusal && s->c->function[call] != REGISTER_READ))
            continue;
        while (now + 1 < t->step_count &&
               t->steps[now + 1].time < chains_began(s, call))
            now++;
        uint32_t v = chains_version_of(s, call);

        if (refusal) {
            places[i] = now + (t->steps[now].version == v);
        } else if (chains_is_empty_read(s, call)) {
            empty = MAX(empty, now);
            while (!chains_is_empty(s, t->steps[empty].version))
                empty++;
            places[i] = empty;
        } else {
            places[i] = t->versions[v].place;
        }
        assert(places[i] < t->step_count);
        slots[places[i]]++;
    }
}

/* Sorts the calls by the version that they saw, with its writer first. */
static void
trail_sort_calls(const struct trail *t)
{
    const struct chains *s = t->s;
    CLEANUP_FREE uint32_t *places = xcalloc(s->p->count, sizeof(*places));
    CLEANUP_FREE uint32_t *slots = xcalloc(t->step_count, sizeof(*slots));
    uint32_t *order = xcalloc(s->p->count, sizeof(*order)), count = 0;

    trail_place_readers(t, places, slots);
    for (uint32_t i = 0; i < t->step_count; i++) {
        uint32_t readers = slots[i];

        if (i > 0)
            order[count++] = s->versions[t->steps[i].version].writer;
        slots[i] = count;
        count += readers;
    }
    for (uint32_t i = 0; i < s->p->count; i++)
        if (places[i] != EXACT_NONE)
            order[slots[places[i]]++] = problem_call(s->p, i);
    exact_valid(s->d, order, count);
}

void
trail_conclude(struct trail *t, const struct trail_step *heads, uint32_t count)
{
    t->steps = xcalloc(t->s->version_count, sizeof(*t->steps));
    trail_hide_others(t, heads, count);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t time = heads[i].time;

        for (uint32_t v = t->versions[heads[i].version].hidden; v != 0;
             v = t->versions[v].hidden)
            trail_append(t, (struct trail_step){v, time}, time);
        trail_append(t, heads[i],
                     i + 1 < count ? heads[i + 1].time : CHAINS_NEVER);
    }
    trail_sort_calls(t);
}
