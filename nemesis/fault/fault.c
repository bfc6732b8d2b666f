/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dispatcher of faults: checks the order of the lifecycle, names the fault
 * in errors, and makes "could not look" an inconclusive proof.
 *
 * Failure modes: a fault called out of order is our own mistake and asserts;
 * what a node answers is data and comes back as an error or a proof.
 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "base/signals.h"
#include "nemesis/fault/fault.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/target.h"

/* How late a proof may notice that fault.due_ns was moved forward. */
#define FAULT_DUE_POLL_NS (2 * NS_PER_MS)

enum fault_result
proof_result(enum proof proof)
{
    return proof == PROOF_CONFIRMED  ? FAULT_RESULT_CONFIRMED
           : proof == PROOF_MISMATCH ? FAULT_RESULT_MISMATCH
                                     : FAULT_RESULT_INCONCLUSIVE;
}

const char *
proof_name(enum proof proof)
{
    return fault_result_names[proof_result(proof)];
}

enum proof
proof_merge(enum proof a, enum proof b)
{
    if (a == PROOF_MISMATCH || b == PROOF_MISMATCH)
        return PROOF_MISMATCH;
    if (a == PROOF_INCONCLUSIVE || b == PROOF_INCONCLUSIVE)
        return PROOF_INCONCLUSIVE;
    return PROOF_CONFIRMED;
}

void
fault_init(struct fault *f, const struct fault_ops *ops,
           const struct fault_world *w, json_t *params)
{
    assert(ops != NULL);
    *f = (struct fault){
        .ops = ops,
        .world = w,
        .params = params == NULL ? json_object() : json_incref(params),
        .evidence = json_object(),
        .lease_ns = FAULT_LEASE_NS,
        .due_ns = INT64_MAX,
        .stage = FAULT_NEW,
    };
}

/* In force from its inject on, whatever came of it, until its heal is proven.
 */
static void
fault_list(struct fault *f, bool in_force)
{
    if (f->world == NULL || f->world->others == NULL || f->ops->control ||
        (f->listed != 0) == in_force)
        return;
    if (in_force)
        others_add(f->world->others, f);
    else
        others_remove(f->world->others, f);
}

void
fault_release(struct fault *f)
{
    if (f->ops == NULL)
        return;
    fault_list(f, false);
    free(f->state);
    json_decref(f->params);
    json_decref(f->evidence);
    *f = (struct fault){0};
}

bool
fault_available(const struct fault_ops *ops, const struct fault_world *w)
{
    struct error ignored;

    if (w->provider != NULL &&
        fault_check_provider(ops, NULL, w->provider->ops, &ignored) < 0)
        return false;
    return ops->available == NULL || ops->available(w);
}

/* A move writes to every node, and would escape rules that match addresses. */
static bool
fault_allows_moves(const struct fault_ops *ops)
{
    return ops->control || (ops->signals && !(ops->hides & FAULT_HIDES_DISK)) ||
           (ops->nodes & NODE_SWITCHED) ||
           (ops->needs & FAULT_NEEDS_DOWNSTREAM) ||
           (ops->takes & FAULT_TAKES_CLOCK);
}

bool
fault_may_overlap(const struct fault_ops *a, const struct fault_ops *b)
{
    return (!(a->nodes & NODE_MOVES) || fault_allows_moves(b)) &&
           (!(b->nodes & NODE_MOVES) || fault_allows_moves(a));
}

int
fault_check_provider(const struct fault_ops *ops, const json_t *params,
                     const struct provider_ops *provider, struct error *err)
{
    static const struct {
        enum node_trait trait;
        const char *text;
    } traits[] = {
        {NODE_MACHINE, "virtual machines"},
        {NODE_KERNEL, "nodes with a kernel and a disk of their own"},
        {NODE_SWITCHED, "nodes whose network is the driver's switch"},
        {NODE_LOSES, "nodes that lose with their power what was not flushed"},
        {NODE_CLOCK, "nodes with a clock of their own"},
        {NODE_FILES, "local nodes, whose file operations Ordeal serves"},
        {NODE_MOVES, "nodes whose addresses Ordeal can change"},
    };
    unsigned needed = ops->nodes;

    if (ops->spares_nodes != NULL && (provider->traits & NODE_RELAYED) != 0) {
        if (params != NULL && !ops->spares_nodes(params))
            return error_key(err, ops->name,
                             "on provider '%s', fault '%s' works only between "
                             "clients and nodes; set 'links: clients'",
                             provider->name, ops->name);
        needed &= ~(unsigned)NODE_SWITCHED;
    }
    for (size_t i = 0; i < ARRAY_LEN(traits); i++) {
        if ((needed & traits[i].trait) == 0)
            continue;
        if ((provider->traits & traits[i].trait) == 0)
            return error_key(err, ops->name,
                             "fault '%s' needs %s, which provider '%s' does "
                             "not make",
                             ops->name, traits[i].text, provider->name);
        if (provider->check_trait != NULL &&
            provider->check_trait(traits[i].trait, err) < 0)
            return error_wrap(err, "fault '%s' needs %s", ops->name,
                              traits[i].text);
    }
    return provider->permit_fault == NULL
               ? 0
               : provider->permit_fault(ops->name, ops->nodes, err);
}

int
fault_setup(struct fault *f, struct error *err)
{
    const struct fault_ops *ops = f->ops;

    assert(f->stage == FAULT_NEW);
    if (!json_is_object(f->params))
        return error_set(err, ERROR_CONFIG,
                         "fault '%s': params is not an object", f->ops->name);
    if (ops->state_size > 0)
        f->state = xcalloc(1, ops->state_size);
    if (parameter_check_all(f, err) < 0 ||
        (ops->setup != NULL && ops->setup(f, err) < 0)) {
        free(TAKE(f->state));
        return error_wrap(err, "fault '%s'", ops->name);
    }
    f->stage = FAULT_READY;
    return 0;
}

int
fault_check_params(const struct fault_ops *ops, json_t *params,
                   struct error *err)
{
    struct fault f;
    int result;

    fault_init(&f, ops, NULL, params);
    result = fault_setup(&f, err);
    fault_release(&f);
    return result;
}

void
fault_parameters(const struct fault_ops *ops, char *buf, size_t size)
{
    size_t len = 0;

    buf[0] = '\0';
    FOR_EACH_PARAMETER (p, ops)
        if (len < size)
            len += (size_t)snprintf(buf + len, size - len, "%s%s",
                                    len == 0 ? "" : ", ", p->name);
}

json_t *
fault_undo_record(const struct fault *f)
{
    json_t *record;

    assert(f->stage == FAULT_READY);
    assert(f->targets != 0);
    record = f->ops->undo_record != NULL
                 ? f->ops->undo_record(f)
                 : json_pack("{s:s, s:o}", "fault", f->ops->name, "nodes",
                             node_set_to_json(f->world->cluster, f->targets));
    assert(json_get_is(record, "fault", f->ops->name));
    assert(json_is_array(json_object_get(record, "nodes")));
    json_object_set(record, "params", f->params);
    json_object_set_new(record, "seed", json_integer((json_int_t)f->seed));
    if (f->instance > 0)
        json_object_set_new(record, "instance", json_integer(f->instance));
    return record;
}

void
fault_journalled(struct fault *f)
{
    assert(f->stage == FAULT_READY);
    f->stage = FAULT_JOURNALLED;
}

int
fault_inject(struct fault *f, struct error *err)
{
    assert(f->stage == FAULT_JOURNALLED);
    assert(f->targets != 0 && f->world != NULL);
    f->stage = FAULT_INJECTED;
    f->phase = FAULT_EFFECT;
    fault_list(f, true);
    if (f->ops->inject(f, err) < 0)
        return error_wrap(err, "%s: inject", f->ops->name);
    return 0;
}

bool
fault_nodes_end_with_driver(const struct fault_world *w)
{
    return w->provider != NULL && !(w->provider->ops->traits & NODE_OUTLIVES);
}

bool
fault_has_lease(const struct fault *f)
{
    return f->ops->renew != NULL;
}

int
fault_renew(struct fault *f, struct error *err)
{
    assert(f->stage == FAULT_INJECTED && f->ops->renew != NULL);
    if (f->ops->renew(f, err) < 0)
        return error_wrap(err, "%s: renew", f->ops->name);
    return 0;
}

enum proof
fault_prove(struct fault *f, enum fault_phase phase)
{
    enum proof proof = PROOF_INCONCLUSIVE;
    struct error err = {0};
    json_t *others = others_begin_proof(f);

    assert(f->stage == FAULT_INJECTED);
    f->phase = phase;
    json_decref(f->evidence);
    f->evidence = json_object();
    if (f->ops->prove(f, phase, &proof, &err) < 0) {
        json_object_set_new(f->evidence, "error", json_string(err.text));
        proof = PROOF_INCONCLUSIVE;
    }
    if (others != NULL)
        json_object_set_new(f->evidence, "others_in_force", others);
    if (phase == FAULT_HEALED && proof == PROOF_CONFIRMED)
        fault_list(f, false);
    return proof;
}

struct fault_wait {
    struct fault *fault;
    fault_node_proof *each; /* instead of 'once' */
    int (*once)(struct fault *f, enum proof *ret, struct error *err);
    bool in_time;
    int result;
    enum proof proof;
    struct error err;
};

static bool
fault_look(void *ctx)
{
    struct fault_wait *w = ctx;

    w->result = w->each != NULL
                    ? fault_look_each(w->fault, w->each, &w->proof, &w->err)
                    : w->once(w->fault, &w->proof, &w->err);
    if (w->result < 0)
        return w->fault->phase == FAULT_EFFECT;
    return w->proof == PROOF_CONFIRMED;
}

/* Returns when the proof must end, which may change at any moment. */
static int64_t
fault_wait_end_ns(const struct fault_wait *w, int64_t deadline_ns)
{
    int64_t due_ns = w->in_time ? w->fault->due_ns : INT64_MAX;

    return due_ns < deadline_ns ? due_ns : deadline_ns;
}

/* Most effects show within a millisecond, so a quick fault starts with short
 * pauses. */
static void
fault_poll(struct fault_wait *w, int64_t timeout_ns, int64_t interval_ns)
{
    struct clock *clock = w->fault->world->clock;
    int64_t deadline_ns = clock_now_ns(clock) + timeout_ns;
    int64_t pause_ns = w->fault->quick ? NS_PER_MS : interval_ns;

    while (!fault_look(w) && !signals_overdue() &&
           clock_now_ns(clock) < fault_wait_end_ns(w, deadline_ns)) {
        int64_t next_ns = clock_now_ns(clock) + pause_ns, left_ns;

        if (next_ns > deadline_ns)
            next_ns = deadline_ns;
        while ((left_ns = fault_wait_end_ns(w, next_ns) - clock_now_ns(clock)) >
               0)
            clock_sleep_ns(clock, w->in_time && left_ns > FAULT_DUE_POLL_NS
                                      ? FAULT_DUE_POLL_NS
                                      : left_ns);
        pause_ns *= 2;
        if (pause_ns > interval_ns)
            pause_ns = interval_ns;
    }
}

static int
fault_wait(struct fault_wait w, int64_t timeout_ns, int64_t interval_ns,
           enum proof *ret, struct error *err)
{
    fault_poll(&w, timeout_ns, interval_ns);
    if (w.result < 0) {
        *err = w.err;
        return -1;
    }
    *ret = w.proof;
    return 0;
}

int
fault_prove_until(struct fault *f, int64_t timeout_ns, int64_t interval_ns,
                  int (*once)(struct fault *f, enum proof *ret,
                              struct error *err),
                  enum proof *ret, struct error *err)
{
    return fault_wait((struct fault_wait){.fault = f, .once = once}, timeout_ns,
                      interval_ns, ret, err);
}

int
fault_prove_in_time(struct fault *f, int64_t timeout_ns, int64_t interval_ns,
                    int (*once)(struct fault *f, enum proof *ret,
                                struct error *err),
                    enum proof *ret, struct error *err)
{
    return fault_wait(
        (struct fault_wait){.fault = f, .once = once, .in_time = true},
        timeout_ns, interval_ns, ret, err);
}

void
fault_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, int64_t timeout_ns)
{
    int64_t until_ns = clock_now_ns(clock_monotonic()) + timeout_ns;
    const struct timespec until = {.tv_sec = until_ns / NS_PER_S,
                                   .tv_nsec = until_ns % NS_PER_S};

    pthread_cond_clockwait(cond, lock, CLOCK_MONOTONIC, &until);
}

int
fault_prove_each(struct fault *f, int64_t timeout_ns, int64_t interval_ns,
                 fault_node_proof *look, enum proof *ret, struct error *err)
{
    return fault_wait((struct fault_wait){.fault = f, .each = look}, timeout_ns,
                      interval_ns, ret, err);
}

int
fault_look_each(struct fault *f, fault_node_proof *look, enum proof *ret,
                struct error *err)
{
    enum proof proof = PROOF_CONFIRMED;

    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        enum proof node = PROOF_INCONCLUSIVE;

        if (!(f->targets >> i & 1))
            continue;
        if (look(f, i, &node, err) < 0)
            return -1;
        proof = proof_merge(proof, node);
    }
    *ret = proof;
    return 0;
}

int
fault_heal(struct fault *f, struct error *err)
{
    assert(f->stage == FAULT_JOURNALLED || f->stage == FAULT_INJECTED);
    f->phase = FAULT_HEALED;
    if (f->ops->heal(f, err) < 0)
        return error_wrap(err, "%s: heal", f->ops->name);
    return 0;
}

static const struct fault_ops *
fault_of_record(const json_t *record, struct error *err)
{
    const char *name = json_get_string(record, "fault");
    const struct fault_ops *ops;

    if (name == NULL) {
        error_set(err, ERROR_ENVIRONMENT,
                  "undo record without the name of its fault");
        return NULL;
    }
    ops = fault_find(name);
    if (ops == NULL)
        error_set(err, ERROR_ENVIRONMENT,
                  "undo record of an unknown fault '%s'", name);
    return ops;
}

int
fault_undo(const struct fault_world *w, const json_t *record, struct error *err)
{
    const struct fault_ops *ops = fault_of_record(record, err);
    node_set nodes;

    if (ops == NULL)
        return -1;
    if (node_set_from_json(w->cluster, json_object_get(record, "nodes"), &nodes,
                           err) < 0 ||
        (ops->undo != NULL && ops->undo(w, record, nodes, err) < 0))
        return error_wrap(err, "%s: undo", ops->name);
    return 0;
}

int
fault_from_record(struct fault *f, const struct fault_world *w,
                  const json_t *record, struct error *err)
{
    const struct fault_ops *ops = fault_of_record(record, err);

    *f = (struct fault){0};
    if (ops == NULL)
        return -1;
    fault_init(f, ops, w, json_object_get(record, "params"));
    f->seed = (uint64_t)json_get_int(record, "seed");
    f->instance = (unsigned)json_get_int(record, "instance");
    if (node_set_from_json(w->cluster, json_object_get(record, "nodes"),
                           &f->targets, err) < 0 ||
        fault_setup(f, err) < 0)
        return error_wrap(err, "%s", ops->name);
    f->stage = FAULT_INJECTED;
    f->from_record = true;
    return 0;
}
