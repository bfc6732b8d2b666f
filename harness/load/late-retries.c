/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends acknowledged mutations again after each heal and failover, at every
 * node. Clients keep two kinds for that:
 *
 *   recent   the last one before a fault, whose key may be neither durable nor
 *            replicated yet
 *   old      one that outlives several faults, and so a snapshot of its key; it
 *            is also sent again when half of its window has passed
 *
 * The load also keeps a sample of all ages, and sends it again at the end.
 *
 * Where the system remembers only a client's last requests, one client for
 * each kind waits instead of pushing its mutation out of the window. The other
 * clients take over its share of the rate.
 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-stage.h"
#include "base/faults/fault-traits.h"
#include "harness/load/load-internal.h"

/* A waiting client must leave enough others to contend with each other. */
#define LATE_RECENT_WRITERS_MIN 2
#define LATE_OLD_WRITERS_MIN 5
#define LATE_CLIENTS_MAX 16 /* that keep an old mutation */
#define LATE_FIRSTS_MAX 3   /* of each function in the sample */

#define LATE_POLL_NS (50 * NS_PER_MS)
#define LATE_BACKOFF_NS (200 * NS_PER_MS)
/* Failed attempts while no node has answered, and afterwards: the others may be
 * backups, which refuse all writes. */
#define LATE_TRIES_MAX 100
#define LATE_FURTHER_TRIES_MAX 5
/* Rounds without a response in a row that end the wait for a key. */
#define LATE_FAILED_ROUNDS_MAX 10

/* Grows with each heal and each failover. */
static uint64_t
late_epoch(const struct load *l)
{
    return (l->o.faults == NULL ? 0 : l->o.faults->ended) + l->leader_changes;
}

static size_t
late_count_crashed(const struct event *e)
{
    const struct value *nodes = fields_get(&e->fields, "nodes");

    return fault_has(e->function, FAULT_CRASHES) && nodes != NULL &&
                   nodes->type == VALUE_LIST
               ? nodes->list.count
               : 0;
}

void
load_faults_observe(struct load_faults *f, const struct event *e)
{
    enum fault_stage stage;
    uint64_t bit;

    if (e->kind != EVENT_FAULT)
        return;
    stage = fault_stage_of(&e->fields);
    bit = UINT64_C(1) << ((uint64_t)fields_number(&e->fields, "id") % 64);
    if (stage == FAULT_STAGE_JOURNALLED) {
        f->began_ns = clock_now_ns(clock_monotonic());
        f->active |= bit;
    }
    if (stage == FAULT_STAGE_PROVED_HEALED)
        f->ended++;
    if (stage == FAULT_STAGE_PROVED_HEALED || stage == FAULT_STAGE_SKIPPED)
        f->active &= ~bit;
    if (stage == FAULT_STAGE_JOURNALLED)
        f->crashed = late_count_crashed(e);
    if (stage == FAULT_STAGE_INJECTED &&
        fault_has(e->function, FAULT_CUTS_POWER))
        f->power_cuts++;
}

void
kept_store(struct kept *k, const struct delivery *p)
{
    arena_reset(&k->arena);
    k->op = load_copy_operation(&k->arena, p->op);
    k->result = fields_copy(&k->arena, &p->result.fields);
    k->mark = p->mark;
    k->epoch = late_epoch(p->by->load);
    k->pending = 0;
    k->used = true;
}

/* Returns whether the client is the one that waits with this kind. */
static bool
late_is_keeper(const struct load_client *c, enum kept_kind kind)
{
    unsigned writers = c->load->writer_count;

    if (c->load->o.faults == NULL)
        return false;
    return kind == KEPT_RECENT
               ? writers >= LATE_RECENT_WRITERS_MIN && c->index == writers - 1
               : writers >= LATE_OLD_WRITERS_MIN && c->index == writers - 2;
}

/* Returns whether the kept mutation has a retry ahead. */
static bool
late_is_wanted(const struct load_client *c, enum kept_kind kind)
{
    const struct kept *k = &c->kept[kind];

    return k->used && window_holds(c, &k->mark) &&
           (kind == KEPT_OLD || load_faults_active(c->load) ||
            k->pending != 0 || k->epoch != late_epoch(c->load));
}

static bool
late_lacks_function(const struct late_sample *s, const char *function)
{
    unsigned count = 0;

    for (unsigned i = 0; i < s->first_count; i++)
        count += strcmp(s->firsts[i].op.function, function) == 0;
    return count < LATE_FIRSTS_MAX && s->first_count < ARRAY_LEN(s->firsts);
}

static void
late_offer_sample(const struct delivery *p)
{
    struct load *l = p->by->load;
    struct late_sample *s = &l->sample;
    struct late_sampled *slot = NULL;

    pthread_mutex_lock(&l->lock);
    if (s->count == LATE_SAMPLE_MAX) {
        s->count /= 2;
        s->halvings++;
        for (unsigned i = 1; i < s->count; i++)
            s->items[i] = s->items[2 * i];
    }
    if (late_lacks_function(s, p->op->function))
        slot = &s->firsts[s->first_count++];
    else if (s->offered++ % (UINT64_C(1) << s->halvings) == 0)
        slot = &s->items[s->count++];
    if (slot != NULL)
        *slot = (struct late_sampled){load_copy_operation(&s->arena, p->op),
                                      p->mark, p->by};
    pthread_mutex_unlock(&l->lock);
}

void
late_keep(const struct delivery *p)
{
    struct load_client *c = p->by;

    if (!provoke_applies(c->load, p->op) || c->load->o.workload->holds_locks)
        return;
    late_offer_sample(p);
    if (late_is_keeper(c, KEPT_RECENT) && !late_is_wanted(c, KEPT_RECENT))
        kept_store(&c->kept[KEPT_RECENT], p);
    else if ((c->index < LATE_CLIENTS_MAX || late_is_keeper(c, KEPT_OLD)) &&
             !late_is_wanted(c, KEPT_OLD))
        kept_store(&c->kept[KEPT_OLD], p);
}

bool
late_read_key(struct load_client *c, const struct operation *op, unsigned node)
{
    const struct value *key = fields_get(&op->args, "key");
    struct operation read = {.function = c->load->o.workload->ops->key_read};
    struct delivery p = {
        .by = c, .op = &read, .route = ROUTE_ANY, .node = node};

    if (read.function == NULL || key == NULL)
        return false;
    fields_set_string(&c->arena, &read.args, "claim", "linearizable");
    fields_set(&c->arena, &read.args, "key", *key);
    if (load_attempt(&p) < 0)
        return false;
    load_retire_in_doubt(&p);
    return p.result.kind == EVENT_OK;
}

void
late_read_back(const struct delivery *p)
{
    struct load *l = p->by->load;

    if (load_over(l))
        return;
    if (p->read_due)
        late_read_key(p->by, p->op, load_first_node(p->by, ROUTE_PRIMARY));
    else if (p->doubt && provoke_applies(l, p->op))
        late_read_key(p->by, p->op, p->node);
}

/* The first read sees a lost write before the retry can repair it. The second
 * sees a second execution before another write hides it. */
static enum repeat_outcome
late_repeat(struct load_client *c, const struct kept *k, unsigned node)
{
    enum repeat_outcome outcome;

    arena_reset(&c->arena);
    late_read_key(c, &k->op, node);
    if (!window_holds(c, &k->mark))
        return REPEAT_UNANSWERED;
    outcome = provoke_repeat(c, &k->op, node);
    if (outcome == REPEAT_ANSWERED)
        late_read_key(c, &k->op, node);
    return outcome;
}

/* Sends the mutation to one of the nodes that have not answered it yet. */
static void
late_try_node(struct load_client *c, struct kept *k)
{
    struct load *l = c->load;
    unsigned node =
        node_set_at(k->pending, rng_below(&c->rng, node_set_count(k->pending)));

    if (late_repeat(c, k, node) == REPEAT_ANSWERED) {
        k->pending &=
            l->o.system->promises.one_primary ? 0 : ~((node_set)1 << node);
        k->tries_left = LATE_FURTHER_TRIES_MAX;
        return;
    }
    k->next_ns = load_now(l) + LATE_BACKOFF_NS;
    if (--k->tries_left == 0)
        k->pending = 0;
}

/* Half of the old mutations stay after a retry, so that their ages vary. In an
 * upgrade, some clients keep theirs from the previous release to the end. */
static bool
late_stays(struct load_client *c)
{
    const struct load_faults *faults = c->load->o.faults;

    return (faults != NULL && faults->upgrades &&
            (c->index % 2 == 0 || late_is_keeper(c, KEPT_OLD))) ||
           rng_below(&c->rng, 2) == 0;
}

/* Returns whether the client must wait with its mutation of this kind. */
static bool
late_serve(struct load_client *c, enum kept_kind kind)
{
    struct load *l = c->load;
    struct kept *k = &c->kept[kind];
    bool keeper = late_is_keeper(c, kind);
    bool may_send = !load_faults_active(l) || (keeper && !window_is_short(l));
    bool waits = keeper && window_closes_next(c, &k->mark);

    if (k->epoch != late_epoch(l)) {
        k->epoch = late_epoch(l);
        k->pending = l->nodes;
        k->tries_left = LATE_TRIES_MAX;
    }
    if (may_send && k->pending != 0 && load_now(l) >= k->next_ns) {
        late_try_node(c, k);
        k->used = k->pending != 0 || (kind == KEPT_OLD && late_stays(c));
    } else if (may_send && !waits && l->remembers.requests_per_client != 1 &&
               window_fades(c, &k->mark)) {
        late_repeat(c, k, load_first_node(c, ROUTE_PRIMARY));
        k->used = false;
    }
    return waits && k->used;
}

bool
late_step(struct load_client *c)
{
    struct load *l = c->load;
    bool waits = false;

    for (enum kept_kind kind = KEPT_RECENT; kind <= KEPT_OLD; kind++)
        waits |= late_is_wanted(c, kind) && late_serve(c, kind);
    if (!waits)
        return false;
    l->waiting++;
    load_wait_until(l, load_now(l) + LATE_POLL_NS);
    load_keep_silent(l);
    l->waiting--;
    c->last_ns = load_now(l);
    return true;
}

static bool
late_has_time(struct load *l, int64_t deadline_ns)
{
    return !load_halted(l) && load_now(l) < deadline_ns;
}

/* Asks the nodes in turn until one answers. It waits for a key that is in
 * progress: its lock may outlive a crash for a while, but not for good. A
 * few failures meanwhile, as of a rate limit, do not show that it is gone. */
static enum repeat_outcome
late_await_answer(struct load_client *c, const struct kept *k,
                  int64_t deadline_ns)
{
    struct load *l = c->load;
    unsigned node = load_first_node(c, ROUTE_PRIMARY);
    unsigned patience = l->stuck.by != NULL ? LATE_FAILED_ROUNDS_MAX : 0;

    for (unsigned round = 0;; round++) {
        enum repeat_outcome outcome = REPEAT_UNANSWERED;

        for (unsigned n = node_set_count(l->nodes);
             n > 0 && outcome == REPEAT_UNANSWERED && !load_halted(l); n--) {
            outcome = late_repeat(c, k, node);
            node = node_set_from(l->nodes, node + 1);
        }
        if (outcome == REPEAT_IN_PROGRESS) {
            patience = LATE_FAILED_ROUNDS_MAX;
        } else if (outcome == REPEAT_UNANSWERED && patience > 0 &&
                   !load_halted(l)) {
            patience--;
            clock_sleep_ns(l->o.clock, load_backoff(c, round));
            continue;
        }
        l->stuck = (struct late_sampled){
            k->op, k->mark, outcome == REPEAT_IN_PROGRESS ? c : NULL};
        if (outcome != REPEAT_IN_PROGRESS || !late_has_time(l, deadline_ns))
            return outcome;
        clock_sleep_ns(l->o.clock, load_backoff(c, round));
    }
}

/* One response is enough for each. A mutation that no node answers ends it. */
static enum repeat_outcome
late_repeat_sample(struct load *l, int64_t deadline_ns)
{
    const struct late_sample *all = &l->sample;
    enum repeat_outcome outcome = REPEAT_ANSWERED;

    for (unsigned i = 0;
         i < all->count + all->first_count && outcome == REPEAT_ANSWERED &&
         late_has_time(l, deadline_ns);
         i++) {
        const struct late_sampled *s =
            i < all->count ? &all->items[i] : &all->firsts[i - all->count];
        const struct kept k = {.op = s->op, .mark = s->mark};

        if (window_holds(s->by, &s->mark))
            outcome = late_await_answer(s->by, &k, deadline_ns);
    }
    return outcome;
}

static enum repeat_outcome
late_repeat_everywhere(struct load_client *c, enum kept_kind kind,
                       int64_t deadline_ns)
{
    struct load *l = c->load;
    enum repeat_outcome best = REPEAT_UNANSWERED;

    for (unsigned n = 0;
         n < node_set_count(l->nodes) && late_is_wanted(c, kind) &&
         late_has_time(l, deadline_ns);
         n++) {
        enum repeat_outcome outcome =
            late_repeat(c, &c->kept[kind], node_set_at(l->nodes, n));

        if (outcome > best)
            best = outcome;
    }
    return best == REPEAT_IN_PROGRESS
               ? late_await_answer(c, &c->kept[kind], deadline_ns)
               : best;
}

bool
late_finish(struct load *l, int64_t deadline_ns)
{
    const struct kept stuck = {.op = l->stuck.op, .mark = l->stuck.mark};

    /* A wait that is extended goes on with that key. */
    if (l->stuck.by != NULL &&
        late_await_answer(l->stuck.by, &stuck, deadline_ns) ==
            REPEAT_IN_PROGRESS)
        return false;
    if (late_repeat_sample(l, deadline_ns) == REPEAT_IN_PROGRESS)
        return false;
    for (unsigned i = 0; i < l->o.client_count; i++)
        for (enum kept_kind kind = KEPT_RECENT; kind <= KEPT_OLD; kind++)
            if (late_repeat_everywhere(&l->clients[i], kind, deadline_ns) ==
                REPEAT_IN_PROGRESS)
                return false;
    return true;
}
