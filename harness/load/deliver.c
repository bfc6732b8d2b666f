/* SPDX-License-Identifier: Apache-2.0 */
/* One operation: its attempts, until it has an ending. */
#include "config.h"

#include <string.h>

#include "base/collections.h"
#include "base/hash.h"
#include "harness/load/load-internal.h"

/* Refused for its contents, which no attempt, earlier or later, can change. */
bool
load_cannot_happen(const struct attempt_result *r)
{
    return r->kind == EVENT_FAIL &&
           (!r->again || string_is(r->error, WORKLOAD_UNSUPPORTED));
}

int64_t
load_backoff(struct load_client *c, unsigned round)
{
    int64_t ns = LOAD_BACKOFF_MIN_NS << (round < 6 ? round : 6);

    if (ns > LOAD_BACKOFF_MAX_NS)
        ns = LOAD_BACKOFF_MAX_NS;
    return ns / 2 + (int64_t)rng_below(&c->rng, (uint64_t)ns / 2 + 1);
}

static bool
load_late(const struct delivery *p)
{
    struct load *l = p->by->load;

    return load_now(l) >= p->until_ns || (p->windowed && load_over(l));
}

/* Whether one more attempt is safe: it can never be a second execution. */
static bool
load_may_retry(const struct delivery *p)
{
    return !p->doubt ||
           (!p->last && window_covers(p->by->load, p->op) &&
            window_holds(p->by, &p->mark) && !window_is_at_risk(p->by->load));
}

/* A retry that succeeds would hide that a failed write took effect. So one of
 * this many writes stays failed, where reads of its key can show that. */
#define LOAD_UNRETRIED_SHARE 8
/* So do the first few with each function and error, which may be rare. Their
 * client reads the key at once, before another write hides the effect. */
#define LOAD_UNRETRIED_FIRST 3

static bool
load_is_among_first_failures(const struct delivery *p)
{
    struct load *l = p->by->load;
    const char *function = p->op->function, *error = p->result.error ?: "";
    uint64_t hash = bytes_hash(error, strlen(error),
                               bytes_hash(function, strlen(function), 0));

    return l->failures[hash % ARRAY_LEN(l->failures)]++ < LOAD_UNRETRIED_FIRST;
}

static bool
load_stays_failed(struct delivery *p)
{
    if (!p->windowed || p->doubt || p->result.redirect >= 0 ||
        p->by->load->o.workload->ops->key_read == NULL)
        return false;
    p->read_due = load_is_among_first_failures(p);
    return p->read_due || p->op->id.hi % LOAD_UNRETRIED_SHARE == 0;
}

/*
 * Attempts until an answer is recorded, the operation cannot succeed, or
 * p->until_ns.  At least one attempt unless everything is halted.
 */
enum ending
load_deliver(struct delivery *p)
{
    struct load *l = p->by->load;

    if (!p->pinned)
        p->node = load_first_node(p->by, p->route);
    for (unsigned round = 0; !load_halted(l); round++) {
        if (round > 0)
            atomic_fetch_add(&l->retries, 1);
        if ((round == 0 && p->windowed ? provoke_first_attempt(p)
                                       : load_attempt(p)) < 0)
            break;
        if (p->result.kind == EVENT_OK)
            return ENDING_RECORDED;
        if (load_cannot_happen(&p->result)) {
            if (p->doubt)
                load_note_unresolvable(l, p->op);
            return ENDING_REFUSED;
        }
        if (!p->op->mutation || load_late(p) || !load_may_retry(p) ||
            load_stays_failed(p) ||
            (p->once && !p->doubt && round + 1 >= node_set_count(l->nodes)) ||
            (p->makes_room &&
             (p->result.memory_full || load_is_in_progress(&p->result))))
            break;
        clock_sleep_ns(l->o.clock, load_backoff(p->by, round));
        if (p->windowed)
            load_keep_silent(l);
        p->last |= expiry_is_refused(p);
        if (load_late(p) || !load_may_retry(p) || expiry_is_refused(p))
            break;
        if (!p->result.memory_full && !load_sticks(p))
            p->node = load_next_node(l, p->node);
    }
    return p->doubt ? ENDING_OPEN : ENDING_REFUSED;
}

void
load_tell_workload(struct load *l, unsigned client, const struct operation *op,
                   const struct attempt_result *r)
{
    struct workload *w = l->o.workload;

    /* A workload knows nothing of load_ask(). But declared final reads take
     * their arguments from all writes. */
    if (client == l->o.client_count &&
        !(op->mutation && json_object_get(w->own, "operations") != NULL))
        return;
    pthread_mutex_lock(&l->workload_lock);
    workload_note_support(w, op, r);
    w->ops->done(w, client, op, r);
    pthread_mutex_unlock(&l->workload_lock);
}

/* A process whose last attempt may still be under way does nothing more. */
void
load_retire_in_doubt(struct delivery *p)
{
    if (p->result.kind == EVENT_UNKNOWN)
        p->by->process = load_fresh_process(p->by->load);
}
