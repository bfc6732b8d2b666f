/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Faults by hand, one call after the other, with the same steps, journal,
 * records and leases as those of a plan.
 *
 * Failure modes: an inject that fails is healed at once, and said so; a heal
 * that is not proven stays in force and may be tried again.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "nemesis/fault/scope.h"
#include "nemesis/nemesis-internal.h"
#include "nemesis/node/probe.h"

/* Faults by hand in one cluster's life; their entries are kept for the record.
 */
#define HAND_FAULTS_MAX 10000

static uint64_t
hand_index(const struct nemesis *n, uint64_t id)
{
    return id - n->options.ids_used - 1;
}

static struct nemesis_active *
hand_find(struct nemesis *n, uint64_t id)
{
    for (unsigned i = 0; i < n->active_count; i++)
        if (n->active[i]->entry->id == id)
            return n->active[i];
    return NULL;
}

static bool
hand_is_busy(const struct nemesis *n)
{
    bool busy = false;

    for (unsigned i = 0; i < n->active_count; i++)
        busy |= n->active[i]->busy;
    return busy;
}

/* Runs the steps that are due, and goes on until 'a', if given, is injected or
 * healed.  Workers with connections of their own renew leases meanwhile. */
static void
hand_run_steps(struct nemesis *n, const struct nemesis_active *a)
{
    int64_t next_ns;

    n->parallel = n->world.provider != NULL;
    while ((next_ns = nemesis_run_steps(n)) == 0 ||
           (a != NULL && hand_is_busy(n) &&
            (a->busy || (!a->gone && (!a->begun || a->forced)))))
        nemesis_wait(n, next_ns);
    while (hand_is_busy(n))
        nemesis_wait(n, INT64_MAX);
}

void
nemesis_hand_release(struct nemesis *n)
{
    for (size_t i = 0; i < n->hand_count; i++) {
        json_decref(n->hand[i]->params);
        json_decref(n->hand_records[i]);
        free(n->hand[i]);
    }
    free(n->hand);
    free(n->hand_records);
}

static int
hand_entry(struct nemesis *n, const char *fault, const char *target,
           json_t *params, struct plan_entry *ret, struct error *err)
{
    struct plan_entry e = {.id = n->options.ids_used + n->hand_count + 1,
                           .ops = fault_find(fault),
                           .params = params,
                           .duration_ns = INT64_MAX / 4};
    const struct fault_world *w = n->options.world;

    if (e.ops == NULL)
        return error_set(err, ERROR_CONFIG, "there is no fault '%.64s'", fault);
    if (n->hand_count == HAND_FAULTS_MAX ||
        n->active_count == n->options.plan->concurrent_max)
        return error_set(err, ERROR_CONFIG,
                         "%u faults are active; heal some first",
                         n->active_count);
    if (w->provider != NULL &&
        fault_check_provider(e.ops, params, w->provider->ops, err) < 0) {
        err->kind = ERROR_ENVIRONMENT;
        return error_wrap(err, "fault '%s' does not work on these nodes",
                          fault);
    }
    if (!fault_available(e.ops, w))
        return error_set(err, ERROR_ENVIRONMENT,
                         "fault '%s' does not work on these nodes", fault);
    snprintf(e.target, sizeof(e.target), "%s", target);
    if (scope_parse(target, &w->system->layout, n->options.plan->node_count,
                    &e.spec, err) < 0 ||
        fault_check_params(e.ops, params, err) < 0 ||
        plan_check_service(&e, w->system, err) < 0 ||
        (w->provider != NULL &&
         plan_check_clock(&e, w->provider->ops, err) < 0))
        return -1;
    if (target_needs_event(e.spec.kind))
        return error_set(err, ERROR_CONFIG, "target '%s': there is no event",
                         e.target);
    json_incref(params);
    *ret = e;
    return 0;
}

static struct plan_entry *
hand_keep(struct nemesis *n, const struct plan_entry *e)
{
    struct plan_entry *kept = xcalloc(1, sizeof(*kept));

    *kept = *e;
    n->hand = xrealloc(n->hand, (n->hand_count + 1) * sizeof(*n->hand));
    n->hand_records =
        xrealloc(n->hand_records, (n->hand_count + 1) * sizeof(json_t *));
    n->hand_records[n->hand_count] = NULL;
    n->hand[n->hand_count++] = kept;
    return kept;
}

static json_t *
hand_answer(struct nemesis *n, const struct nemesis_active *a, enum proof proof)
{
    return json_pack(
        "{s:I, s:s, s:s*, s:o, s:b, s:s, s:O}", "id", (json_int_t)a->entry->id,
        "fault", a->entry->ops->name, FAULT_SERVICE, plan_service(a->entry),
        "nodes", node_set_to_json(n->options.world->cluster, a->fault.targets),
        "primary", (int)a->primary, "result", proof_name(proof), "evidence",
        a->fault.evidence);
}

static json_t *
hand_inject(struct nemesis *n, const char *fault, const char *target,
            json_t *params, struct error *err)
{
    struct nemesis_pending pending = {0};
    struct nemesis_active *a;
    struct plan_entry e;
    const char *reason;
    node_set targets = 0;
    bool primary = false;

    if (hand_entry(n, fault, target, params, &e, err) < 0)
        return NULL;
    pending.entry = &e;
    view_look(n->world.view);
    reason = nemesis_aim(n, &pending, false, &targets, &primary);
    if (reason != NULL) {
        json_decref(e.params);
        error_set(err, ERROR_ENVIRONMENT, "%s", reason);
        return NULL;
    }
    e.at_ns = nemesis_now_ns(n);
    pending.entry = hand_keep(n, &e);
    a = nemesis_admit(n, &pending, targets, primary);
    hand_run_steps(n, a);
    if (a == NULL || !a->begun) {
        error_set(err, ERROR_ENVIRONMENT, "%s; nothing was done",
                  n->hand_error);
        return NULL;
    }
    /* For a second heal, when nothing else is left of it. */
    n->hand_records[hand_index(n, e.id)] =
        json_pack("{s:s, s:o, s:O, s:b}", "fault", fault, "nodes",
                  node_set_to_json(n->options.world->cluster, targets),
                  "params", params, "primary", (int)primary);
    if (a->injected)
        return hand_answer(n, a, a->effect);
    n->hand[hand_index(n, e.id)]->duration_ns = 0; /* nothing to do again */
    error_set(err, ERROR_ENVIRONMENT, "fault %" PRIu64 ": %s%s", e.id,
              n->hand_error,
              a->gone ? "; it is healed" : "; its heal is not proven");
    return NULL;
}

json_t *
nemesis_hand_inject(struct nemesis *n, const char *fault, const char *target,
                    json_t *params, struct error *err)
{
    json_t *ret;

    pthread_mutex_lock(&n->state);
    ret = hand_inject(n, fault, target, params, err);
    nemesis_sweep(n);
    pthread_mutex_unlock(&n->state);
    return ret;
}

/* Once more, for what is healed already: harmless, and proven. */
static json_t *
hand_heal_again(struct nemesis *n, uint64_t id, struct error *err)
{
    const struct plan_entry *e = n->hand[hand_index(n, id)];
    struct fault f;
    enum proof proof;
    json_t *ret = NULL;

    if (n->hand_records[hand_index(n, id)] == NULL) {
        error_set(err, ERROR_CONFIG, "there is no fault %" PRIu64, id);
        return NULL;
    }
    for (unsigned i = 0; i < n->active_count; i++) {
        if (n->active[i]->entry->ops != e->ops)
            continue;
        error_set(err, ERROR_CONFIG,
                  "fault %" PRIu64 " is healed; fault %" PRIu64
                  ", another %s, is active",
                  id, n->active[i]->entry->id, e->ops->name);
        return NULL;
    }
    if (fault_from_record(&f, n->options.world,
                          n->hand_records[hand_index(n, id)], err) == 0 &&
        fault_heal(&f, err) == 0) {
        struct nemesis_active a = {.entry = e, .fault = f};

        proof = fault_prove(&a.fault, FAULT_HEALED);
        ret = hand_answer(n, &a, proof);
        f = a.fault;
    }
    fault_release(&f);
    return ret;
}

json_t *
nemesis_hand_heal(struct nemesis *n, uint64_t id, struct error *err)
{
    struct nemesis_active *a = hand_find(n, id);
    json_t *ret;

    if (hand_index(n, id) >= n->hand_count) {
        error_set(err, ERROR_CONFIG, "there is no fault %" PRIu64, id);
        return NULL;
    }
    if (a == NULL)
        return hand_heal_again(n, id, err);
    n->hand[hand_index(n, id)]->duration_ns =
        nemesis_now_ns(n) - n->hand[hand_index(n, id)]->at_ns;
    pthread_mutex_lock(&n->state);
    a->forced = true;
    hand_run_steps(n, a);
    ret = hand_answer(n, a, a->gone ? PROOF_CONFIRMED : a->heal);
    /* If the heal itself failed, the evidence is still that of the effect. */
    if (!a->gone && a->unhealed[0] != '\0' &&
        !json_get_is(a->fault.evidence, "error", a->unhealed))
        json_object_set_new(ret, "evidence",
                            json_pack("{s:s}", "error", a->unhealed));
    json_object_set_new(ret, "effect", json_string(proof_name(a->effect)));
    json_object_set_new(ret, "proven_ms",
                        json_integer(a->proven_ns / NS_PER_MS));
    nemesis_sweep(n);
    pthread_mutex_unlock(&n->state);
    return ret;
}

/* "n1>n2", ... */
static json_t *
hand_links(const struct fault *f)
{
    const struct cluster *c = f->world->cluster;
    unsigned count = probe_station_count(c);
    json_t *ret = json_array();

    for (unsigned from = 0; f->ops->touches != NULL && from < count; from++)
        for (unsigned to = 0; to < count; to++) {
            char name[PROBE_PAIR_NAME_MAX];

            if (!probe_is_pair(c, from, to) || !f->ops->touches(f, from, to))
                continue;
            probe_pair_name(c, from, to, name);
            json_array_append_new(ret, json_string(name));
        }
    return ret;
}

json_t *
nemesis_hand_in_force(const struct nemesis *n)
{
    json_t *ret = json_array();

    for (unsigned i = 0; i < n->active_count; i++) {
        const struct nemesis_active *a = n->active[i];
        const struct plan_entry *e = a->entry;

        json_array_append_new(
            ret,
            json_pack(
                "{s:I, s:s, s:s*, s:s, s:o, s:o, s:b, s:f}", "id",
                (json_int_t)e->id, "fault", e->ops->name, FAULT_SERVICE,
                plan_service(e), "effect", proof_name(a->effect), "links",
                hand_links(&a->fault), "nodes",
                node_set_to_json(n->options.world->cluster, a->fault.targets),
                "primary", (int)a->primary, "seconds",
                (double)(nemesis_now_ns(n) - e->at_ns) / (double)NS_PER_S));
    }
    return ret;
}

/* Who was the primary is one again; the others are the same nodes. */
static json_t *
hand_replay_target(const json_t *record)
{
    const json_t *nodes = json_object_get(record, "nodes");
    struct buf names;
    json_t *ret, *node;
    size_t i;

    if (json_get_bool(record, "primary") && json_array_size(nodes) == 1)
        return json_string("primary");
    buf_init(&names, TARGET_SPEC_MAX);
    json_array_foreach ((json_t *)nodes, i, node) {
        buf_printf(&names, "%s%s", i == 0 ? "[" : ",", json_string_value(node));
    }
    buf_puts(&names, "]");
    ret = json_string(buf_text(&names));
    buf_release(&names);
    return ret;
}

json_t *
nemesis_hand_schedule(const struct nemesis *n, int64_t from_ns, int64_t to_ns)
{
    json_t *faults = json_array(), *kinds = json_array();
    json_auto_t *share = json_pack("[o]", kinds);

    for (size_t i = 0; i < n->hand_count; i++) {
        const struct plan_entry *e = n->hand[i];
        int64_t at_ns = e->at_ns < from_ns ? from_ns : e->at_ns;
        int64_t end_ns = e->at_ns + e->duration_ns;
        json_t *fault;

        if (end_ns > to_ns)
            end_ns = to_ns;
        if (n->hand_records[i] == NULL || end_ns < at_ns + NS_PER_MS)
            continue;
        fault = json_deep_copy(e->params);
        json_object_set_new(fault, "fault", json_string(e->ops->name));
        json_object_set_new(fault, "target",
                            hand_replay_target(n->hand_records[i]));
        json_object_set_new(
            fault, "at",
            json_sprintf("%" PRId64 "ms", (at_ns - from_ns) / NS_PER_MS));
        json_object_set_new(
            fault, "duration",
            json_sprintf("%" PRId64 "ms", (end_ns - at_ns) / NS_PER_MS));
        json_array_append_new(faults, fault);
        if (!json_array_has(kinds, e->ops->name))
            json_array_append_new(kinds, json_string(e->ops->name));
    }
    if (json_array_size(faults) == 0) {
        json_decref(faults);
        return json_object();
    }
    return json_pack(
        "{s:i, s:{s:s, s:s}, s:b, s:O*, s:o}", "max_concurrent",
        (int)n->options.plan->concurrent_max, "budget", "nodes_down", "all",
        "durability", "all", "beyond_budget", 1, "share_nodes",
        json_array_size(kinds) > 1 ? share : NULL, "faults", faults);
}

void
nemesis_hand_record_to(struct nemesis *n, struct history_writer *history)
{
    n->options.history = history;
}

json_t *
nemesis_hand_facts(struct nemesis *n)
{
    json_t *ret = json_array();

    for (unsigned i = 0; i < n->active_count; i++) {
        struct nemesis_active *a = n->active[i];

        json_array_append_new(
            ret, hand_answer(n, a,
                             a->injected ? fault_prove(&a->fault, FAULT_EFFECT)
                                         : PROOF_INCONCLUSIVE));
    }
    return ret;
}

void
nemesis_hand_tend(struct nemesis *n)
{
    pthread_mutex_lock(&n->state);
    hand_run_steps(n, NULL);
    nemesis_sweep(n);
    pthread_mutex_unlock(&n->state);
}
