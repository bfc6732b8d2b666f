/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Provokes retries around a mutation's first attempt. Faults alone cause few
 * retries, and none whose first response is known. So the workload's
 * duplicate_percent of the mutations get one of these:
 *
 *   repeat    again after the acknowledgement, at the same or another node
 *   race      at the same time on a second connection
 *   hang up   the client closes the connection before the response, and retries
 *   reuse     the next mutation is sent under this one's key
 *
 * In a burst, most mutations of a client with a second connection race.
 *
 * During a fault, clients also hang up on a stalled node and ask it again,
 * while it has the first attempt and cannot commit it. Ordinary retries go to
 * the next node.
 *
 * late-retries.c sends others again after restarts and failovers.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/program/any-json.h"
#include "harness/load/load-internal.h"

/* A system that answers none of so many repeats of a function gets no more. */
#define PROVOKE_UNANSWERED_MAX 10
/* A hang-up may restart a client program (window.c), which takes CPU time. */
#define PROVOKE_HANG_UP_INTERVAL_NS NS_PER_S
/* The shares of the provoked mutations; repeats get the rest. Only clients
 * with a twin race, so their share is high. */
#define PROVOKE_RACE_PERCENT 75
#define PROVOKE_HANG_UP_PERCENT 30
#define PROVOKE_REUSE_PERCENT 25
/* The other mutations keep waiting for a stalled node's late response. */
#define PROVOKE_STALL_PERCENT 50

static bool
provoke_chance(struct load_client *c, int64_t percent)
{
    return (int64_t)rng_below(&c->rng, 100) < percent;
}

/* Functions whose names collide share their counts. */
static struct repeat_counts *
provoke_counts(struct load *l, const char *function)
{
    unsigned hash = 0;

    while (*function != '\0')
        hash = hash * 31 + (unsigned char)*function++;
    return &l->repeats[hash % ARRAY_LEN(l->repeats)];
}

bool
provoke_is_on(const struct load *l)
{
    return l->o.system->promises.retries != NULL &&
           l->o.workload->duplicate_percent > 0 && l->o.tamper == NULL;
}

bool
provoke_applies(struct load *l, const struct operation *op)
{
    const struct repeat_counts *n = provoke_counts(l, op->function);

    return provoke_is_on(l) && window_covers(l, op) &&
           (n->answered > 0 || n->unanswered < PROVOKE_UNANSWERED_MAX);
}

enum repeat_outcome
provoke_repeat(struct load_client *c, const struct operation *op, unsigned node)
{
    struct load *l = c->load;
    struct delivery p = {
        .by = c, .op = op, .route = ROUTE_ANY, .node = node, .repeats = true};

    if (l->o.workload->holds_locks) /* a long wait would outlast the TTL */
        p.timeout_ns = load_short_timeout_ns(l);
    atomic_fetch_add(&l->duplicates, 1);
    if (load_attempt(&p) < 0)
        return REPEAT_UNANSWERED;
    load_retire_in_doubt(&p);
    if (p.result.kind == EVENT_OK || p.result.duplicate)
        return REPEAT_ANSWERED;
    /* Some APIs refuse every repeat with the status of a key in progress. */
    return load_is_in_progress(&p.result) &&
                   provoke_counts(l, op->function)->answered > 0
               ? REPEAT_IN_PROGRESS
               : REPEAT_UNANSWERED;
}

/* ---- before the response ---- */

struct race {
    struct delivery delivery;
    int64_t delay_ns;
};

static void *
provoke_race_main(void *ctx)
{
    struct race *r = ctx;

    clock_sleep_ns(r->delivery.by->load->o.clock, r->delay_ns);
    load_attempt(&r->delivery);
    return NULL;
}

/* Leaves the more definite of the two results in p->result. Either connection
 * may execute the operation, so it belongs to no session's process. */
static int
provoke_race(struct delivery *p)
{
    struct load_client *c = p->by, *twin = c->twin;
    struct load *l = c->load;
    struct race r = {.delivery = *p};
    struct delivery *q = &r.delivery;
    pthread_t thread;
    int status;

    if (twin->client->ops->prepare != NULL)
        twin->client->ops->prepare(twin->client);
    arena_reset(&twin->arena);
    c->process = load_fresh_process(l);
    twin->process = load_fresh_process(l);
    q->by = twin;
    q->route = ROUTE_ANY;
    p->repeats = q->repeats = q->races = true;
    if (!l->o.system->promises.one_primary && provoke_chance(c, 50))
        q->node = node_set_from(l->nodes, p->node + 1);
    if (provoke_chance(c, 30))
        r.delay_ns = (int64_t)rng_below(&c->rng, (uint64_t)l->median_ns + 1);
    load_attempt_number(twin, p->op->id); /* the twin's is the second */
    if (pthread_create(&thread, NULL, provoke_race_main, &r) != 0)
        return load_attempt(p);
    atomic_fetch_add(&l->duplicates, 1);
    p->races = true;
    status = load_attempt(p);
    p->races = false;
    pthread_join(thread, NULL);
    load_attempt_number(c, p->op->id);
    c->process = load_fresh_process(l);
    c->stray |= twin->stray;
    twin->stray = false;
    p->doubt |= q->doubt;
    p->last |= q->last;
    if (q->result.kind == EVENT_OK &&
        (p->result.kind != EVENT_OK || q->end_event < p->end_event))
        p->result = q->result;
    return status;
}

/* Returns less time than the system usually needs. */
static int64_t
provoke_early_ns(struct load_client *c)
{
    return NS_PER_MS +
           (int64_t)rng_below(&c->rng, (uint64_t)c->load->median_ns / 2 + 1);
}

/* Retries at the same node if it has not responded within 'after_ns', and then
 * sets 'last_ns' to the time. */
static int
provoke_hang_up(struct delivery *p, int64_t after_ns, _Atomic int64_t *last_ns)
{
    struct load_client *c = p->by;
    int64_t usual_ns = p->timeout_ns;
    int status;

    p->timeout_ns = after_ns;
    p->hangs_up = c->client->hangs_up = true;
    status = load_attempt(p);
    p->hangs_up = c->client->hangs_up = false;
    p->timeout_ns = usual_ns;
    p->last = p->result.duplicate;
    if (status < 0 || p->result.kind != EVENT_UNKNOWN ||
        !window_holds(c, &p->mark))
        return status;
    *last_ns = load_now(c->load);
    /* At once, while the node may still be working on the first. */
    atomic_fetch_add(&c->load->retries, 1);
    p->races = true;
    status = load_attempt(p);
    p->races = false;
    return status;
}

/* A lost response can only be resolved where repeats get an answer. */
static bool
provoke_may_hang_up(struct load *l, const struct operation *op)
{
    int64_t last_ns = l->hung_up_ns, now = load_now(l);

    return provoke_counts(l, op->function)->answered > 0 &&
           now - last_ns >= PROVOKE_HANG_UP_INTERVAL_NS &&
           atomic_compare_exchange_strong(&l->hung_up_ns, &last_ns, now);
}

static bool
provoke_expects_stall(struct delivery *p)
{
    struct load *l = p->by->load;

    return load_faults_active(l) && !l->o.workload->holds_locks &&
           provoke_counts(l, p->op->function)->answered > 0 &&
           load_now(l) - l->stalled_ns >= PROVOKE_HANG_UP_INTERVAL_NS &&
           provoke_chance(p->by, PROVOKE_STALL_PERCENT);
}

/* Returns whether the arguments differ, and name the same object: a system may
 * scope its idempotency keys by URL. */
static bool
provoke_can_reuse(const struct operation *old, const struct operation *op)
{
    static const char *const objects[] = {"key", "resource", "counter"};
    /* The workload would never send these again, and so leak what they end. */
    static const char *const final[] = {"free", "release", "confirm"};

    /* Such a request need not send the holder in which it differs. */
    if (fields_get(&op->args, "holder") != NULL &&
        strcmp(op->function, "reserve") != 0)
        return false;

    for (size_t i = 0; i < ARRAY_LEN(final); i++)
        if (strcmp(op->function, final[i]) == 0)
            return false;
    for (size_t i = 0; i < ARRAY_LEN(objects); i++) {
        const struct value *a = fields_get(&old->args, objects[i]);
        const struct value *b = fields_get(&op->args, objects[i]);

        if (a != NULL && b != NULL && !value_equal(a, b))
            return false;
    }
    return strcmp(old->function, op->function) == 0 &&
           !fields_equal(&old->args, &op->args);
}

bool
provoke_reuse(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    struct kept *k = &c->kept[KEPT_REUSED];
    struct operation op = *p->op;
    const struct value *value = fields_get(&op.args, "value");
    struct delivery q = *p;

    /* A client must not return the micro-operations of another transaction. */
    if (l->remembers.reuse == KEY_REUSE_REPLAYED && value != NULL &&
        value->type == VALUE_LIST)
        return false;
    if (!k->used || !op.mutation || !window_holds(c, &k->mark) ||
        load_faults_active(l) || !provoke_can_reuse(&k->op, &op))
        return false;
    k->used = false;
    op.id = k->op.id;
    q.op = &op;
    q.node = load_first_node(c, ROUTE_PRIMARY);
    q.repeats = true;
    q.replays = l->remembers.reuse == KEY_REUSE_REPLAYED ? &k->result : NULL;
    load_attempt(&q);
    if (q.doubt)
        load_note_unresolvable(l, &op);
    load_retire_in_doubt(&q);
    p->result = q.result;
    return true;
}

int
provoke_first_attempt(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;

    if (!provoke_applies(l, p->op) || !window_holds(c, &p->mark) ||
        window_is_at_risk(l))
        return load_attempt(p);
    if (p->bursts && c->twin != NULL && provoke_chance(c, PROVOKE_RACE_PERCENT))
        return provoke_race(p);
    if (!provoke_chance(c, l->o.workload->duplicate_percent))
        return provoke_expects_stall(p)
                   ? provoke_hang_up(p, load_short_timeout_ns(l),
                                     &l->stalled_ns)
                   : load_attempt(p);
    if (c->twin != NULL && provoke_chance(c, PROVOKE_RACE_PERCENT))
        return provoke_race(p);
    if (!l->o.workload->holds_locks &&
        provoke_chance(c, PROVOKE_HANG_UP_PERCENT) &&
        provoke_may_hang_up(l, p->op))
        return provoke_hang_up(p, provoke_early_ns(c), &l->hung_up_ns);
    p->repeat_due = true;
    return load_attempt(p);
}

/* ---- after the response ---- */

static bool
provoke_is_replay(const struct delivery *p)
{
    const struct remembers *r = &p->by->load->remembers;
    json_auto_t *first = any_json_from_fields(p->replays),
                *now = any_json_from_fields(&p->result.fields);
    json_auto_t *a = remembers_select(r, first, true),
                *b = remembers_select(r, now, true);

    return p->result.duplicate || (p->result.kind == EVENT_OK &&
                                   remembers_hash(a) == remembers_hash(b));
}

void
provoke_interpret(struct delivery *p)
{
    /* A definite failure during a fault keeps its own error. */
    if (p->hangs_up && p->result.kind != EVENT_OK && !p->result.forbidden &&
        (p->result.kind == EVENT_UNKNOWN ||
         (p->result.again && !load_faults_active(p->by->load))))
        p->result.error = REMEMBERS_HUNG_UP;
    if (p->replays != NULL && provoke_is_replay(p))
        p->result = (struct attempt_result){
            .kind = EVENT_FAIL, .error = REMEMBERS_REPLAYED, .redirect = -1};
    /* A system need not remember a refusal, so the other attempt may still
     * succeed. */
    if (p->races && p->result.kind == EVENT_OK && load_declined(p)) {
        p->result = (struct attempt_result){
            .kind = EVENT_UNKNOWN, .error = REMEMBERS_DECLINED, .redirect = -1};
        p->doubt = true;
    }
}

void
provoke_after_write(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    struct repeat_counts *n = provoke_counts(l, p->op->function);
    unsigned node = p->node;

    if (!p->repeat_due || load_over(l) || load_rate(l) < 0 ||
        window_is_at_risk(l) || !window_holds(c, &p->mark))
        return;
    if (l->remembers.reuse != KEY_REUSE_UNSTATED &&
        !l->o.workload->holds_locks && provoke_chance(c, PROVOKE_REUSE_PERCENT))
        kept_store(&c->kept[KEPT_REUSED], p);
    /* A faulty node would hold up the client until its timeout. */
    if (!load_faults_active(l) && provoke_chance(c, 50))
        node = node_set_from(l->nodes, node + 1);
    if (provoke_repeat(c, p->op, node) == REPEAT_ANSWERED)
        n->answered++;
    else if (node == p->node)
        n->unanswered++;
}
