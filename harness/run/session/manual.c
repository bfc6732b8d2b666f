/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "base/program/any-json.h"
#include "base/signals.h"
#include "harness/run/session/manual.h"
#include "harness/scenario/system-secrets.h"
#include "harness/trial/model.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/node/fanout.h"
#include "workloads/by-hand.h"
#include "workloads/catalog.h"
#include "workloads/plain.h"

/* Until manual_rest(). */
#define MANUAL_LOAD_NS (365 * 86400 * NS_PER_S)

static_assert(PLAN_CONCURRENT_MAX <= NODE_COUNT_MAX, "a view has each fault");

void
manual_open(struct manual *m, struct trial *t, struct nemesis_options options)
{
    const struct fault_ops *const *all = fault_all();
    json_t *names = json_array();

    *m = (struct manual){.trial = t, .written = json_array()};
    m->aliases.layout = &trial_system(t)->layout;
    m->aliases.node_count = trial_cluster(t)->node_count;
    for (size_t i = 0; all[i] != NULL; i++)
        json_array_append_new(names, json_string(all[i]->name));
    plan_release(&t->plan);
    t->plan = (struct plan){.seed = t->spec.seed,
                            .node_count = trial_cluster(t)->node_count,
                            .layout = trial_system(t)->layout,
                            .concurrent_max = PLAN_CONCURRENT_MAX,
                            .nodes_down_max = NODE_COUNT_MAX,
                            .durability_max = NODE_COUNT_MAX,
                            .beyond_budget = true,
                            .share_nodes = json_pack("[o]", names)};
    trial_open_nemesis(t, options);
}

void
manual_release(struct manual *m)
{
    aliases_release(&m->aliases);
    json_decref(m->written);
}

/* ---- nodes ---- */

struct manual_survey {
    const struct fault_world *world;
    struct alias_view view;
};

static int
manual_ask_status(void *ctx, unsigned node, struct error *err)
{
    struct manual_survey *s = ctx;

    s->view.statuses[node] = target_ask(s->world, node);
    return 0;
}

node_set
manual_look(struct manual *m, node_set may_fail_over)
{
    struct trial *t = m->trial;
    struct manual_survey s = {.world = &t->world};
    json_auto_t *faults = nemesis_hand_in_force(t->nemesis);
    struct error ignored = {0};
    json_t *fault;
    size_t i;

    m->faulted = 0;
    json_array_foreach (faults, i, fault) {
        node_set_from_json(trial_cluster(t), json_object_get(fault, "nodes"),
                           &s.view.faults[i], &ignored);
        m->faulted |= s.view.faults[s.view.fault_count++];
    }
    if (trial_system(t)->status != NULL)
        fanout(node_set_all(trial_cluster(t)->node_count), manual_ask_status,
               &s, &ignored);
    m->leading = system_primaries(trial_system(t), s.view.statuses,
                                  m->aliases.node_count);
    return aliases_follow(&m->aliases, &s.view, may_fail_over);
}

json_t *
manual_inject(struct manual *m, const char *fault, const char *target,
              json_t *params, struct error *err)
{
    json_t *answer =
        nemesis_hand_inject(m->trial->nemesis, fault, target, params, err);
    struct error ignored = {0};
    node_set hit = 0;

    node_set_from_json(trial_cluster(m->trial),
                       json_object_get(answer, "nodes"), &hit, &ignored);
    if (hit != 0 && fault_find(json_get_text(answer, "fault"))->reboots)
        m->rebooted |= hit;
    if (json_get_bool(answer, "primary") && node_set_count(hit) == 1 &&
        m->faulted == 0)
        aliases_appoint(&m->aliases, node_set_at(hit, 0));
    return answer;
}

int
manual_node(const struct layout *l, unsigned node_count, const char *name)
{
    struct target_spec spec = {0};
    struct error ignored = {0};

    if (name[0] == 'n' &&
        target_parse(name, node_count, &spec, &ignored) == 0 && spec.nodes != 0)
        return (int)node_set_at(spec.nodes, 0);
    return layout_host(l, name);
}

/* Chance has no part in it, or a replay would ask another node. */
static unsigned
manual_first_node(const struct manual *m)
{
    const struct system *system = trial_system(m->trial);
    node_set all = layout_clients(&system->layout, m->aliases.node_count);
    node_set primaries = all & aliases_primaries(&m->aliases);

    if (node_set_count(primaries) == 1)
        return node_set_at(primaries, 0);
    return node_set_at((all & ~m->faulted) ?: all, 0);
}

/* ---- operations ---- */

static int
manual_operation(const struct system *system, const char *workload,
                 const char *function, const json_t *args, struct rng *rng,
                 struct arena *a, struct operation *ret, struct error *err)
{
    const json_t *own = workload_own(system, workload);

    return own != NULL
               ? workload_own_operation(own, function, args, rng, a, ret, err)
               : by_hand_operation(workload_find(workload)->capability,
                                   function, args, rng, a, ret, err);
}

int
manual_check_operation(const struct system *system, const char *workload,
                       const char *function, const json_t *args,
                       struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct operation op;
    struct rng rng;

    rng_init(&rng, 0);
    return manual_operation(system, workload, function, args, &rng, &a, &op,
                            err);
}

static bool
manual_has(const json_t *list, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_equal(json_array_get(list, i), value))
            return true;
    return false;
}

/* An element that is added twice would look like a duplicate execution. */
static int
manual_note_write(struct manual *m, const struct operation *op,
                  struct error *err)
{
    const struct workload_ops *w = m->trial->workload->ops;
    json_auto_t *args = fields_to_json(&op->args);

    if ((w == &workload_set_ops || w == &workload_queue_ops ||
         w == &workload_log_ops) &&
        json_object_get(args, "value") != NULL && manual_has(m->written, args))
        return error_set(err, ERROR_CONFIG,
                         "this value was sent before; the workload '%s' needs "
                         "a new one each time",
                         w->name);
    if (op->mutation)
        json_array_append(m->written, args);
    return 0;
}

/* A node that loses power closes no connection, so the next write on one would
 * be indeterminate. But a new client would drop the locks of the old one. */
static int
manual_reconnect(struct manual *m, struct error *err)
{
    if (m->rebooted == 0 || m->trial->workload->holds_locks)
        return 0;
    m->rebooted &= m->faulted;
    return load_reconnect(m->trial->load, err);
}

int
manual_ask(struct manual *m, const char *function, const json_t *args, int node,
           struct manual_response *ret, struct error *err)
{
    struct trial *t = m->trial;
    const struct load_options o = trial_load_options(t);
    const struct fields *fields = &ret->answer.result.fields;
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step = {0};
    int64_t give_up_ns = o.give_up_ns ?: t->workload->give_up_ns;
    /* The client after the last one is not the workload's. */
    const struct load_request request = {
        .step = &step,
        .client = o.client_count,
        .node = manual_first_node(m),
        .until_ns = clock_now_ns(o.clock) + (give_up_ns ?: LOAD_GIVE_UP_NS),
        .persistent = true};
    struct rng root, rng;

    rng_init(&root, t->spec.seed);
    rng = rng_fork(&root, "by hand", m->asked);
    if (manual_operation(trial_system(t), t->workload->ops->name, function,
                         args, &rng, &a, &step.op, err) < 0)
        return -1;
    if (t->workload->ops->add_defaults != NULL)
        t->workload->ops->add_defaults(t->workload, &a, &step.op);
    if (manual_reconnect(m, err) < 0 ||
        manual_note_write(m, &step.op, err) < 0 ||
        (node < 0 ? load_send(t->load, &request, &ret->answer, err)
                  : load_ask(t->load, &step.op, node, &ret->answer, err)) < 0)
        return -1;
    m->asked++;
    ret->mutation = step.op.mutation;
    m->last_ns = clock_now_ns(&t->since.clock);
    ret->result = t->workload->own != NULL ? any_json_from_fields(fields)
                                           : fields_to_json(fields);
    return 0;
}

/* ---- final reads ---- */

static bool
manual_read_healed(struct manual *m, const char *function, const json_t *args)
{
    struct trial *t = m->trial;
    json_auto_t *faults = nemesis_hand_in_force(t->nemesis);
    struct error ignored = {0}; /* the heal phase reports it */
    struct manual_response r;
    int64_t deadline_ns;

    for (size_t i = json_array_size(faults); i-- > 0;)
        json_decref(nemesis_hand_heal(
            t->nemesis, (uint64_t)json_get_int(json_array_get(faults, i), "id"),
            &ignored));
    deadline_ns = clock_now_ns(clock_monotonic()) + trial_recovery_ns(t);
    while (!signals_came() && clock_now_ns(clock_monotonic()) < deadline_ns &&
           manual_ask(m, function, args, -1, &r, &ignored) == 0) {
        json_decref(r.result);
        if (r.answer.result.kind == EVENT_OK)
            return true;
        clock_sleep_ns(clock_monotonic(), LOAD_BACKOFF_MAX_NS);
    }
    return false;
}

/* Reads the written objects that the final reads leave out. */
static void
manual_read_others(struct manual *m)
{
    struct trial *t = m->trial;
    struct workload *w = t->workload;
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *read = json_array(), *first = NULL;
    const char *function = NULL, *key = NULL;
    struct workload_step step;
    struct error ignored = {0};
    json_t *written;
    size_t i;

    /* The first argument of a read names its object. */
    for (unsigned cursor = 0; w->ops->sweep(w, &cursor, &a, &step);) {
        json_auto_t *args = fields_to_json(&step.op.args);

        json_object_del(args, "claim");
        if (first == NULL) {
            first = json_incref(args);
            function = step.op.function;
            key = json_object_iter_key(json_object_iter(first));
        }
        json_array_append(read, json_object_get(args, key));
    }
    json_array_foreach (m->written, i, written) {
        json_t *object = json_object_get(written, key);
        json_auto_t *args = json_pack("{s:O}", key, object);

        if (!json_is_integer(object) || manual_has(read, object))
            continue;
        json_array_append(read, object);
        /* One read is not final if it may be stale. */
        if (trial_allows_stale_reads(trial_system(t)) ||
            manual_check_operation(trial_system(t), w->ops->name, function,
                                   args, &ignored) < 0 ||
            !manual_read_healed(m, function, args)) {
            trial_mark(t, STATUS_INSUFFICIENT,
                       "%s %lld was written, but got no final read; use one of "
                       "the workload's own, such as %lld",
                       key, json_integer_value(object),
                       json_integer_value(json_array_get(read, 0)));
            return;
        }
    }
}

/* A transaction's value is a list of [function, key, number]. */
static void
manual_add_final_keys(struct workload *w, const json_t *args)
{
    json_t *step;
    size_t i;

    if (json_is_integer(json_object_get(args, "key")))
        plain_add_final_key(w, json_get_int(args, "key"));
    json_array_foreach (json_object_get(args, "value"), i, step)
        plain_add_final_key(w, json_integer_value(json_array_get(step, 1)));
}

/* Returns a list of values for each argument of the declared final reads. It is
 * null for an argument with 'from', which follows the writes. */
static json_t *
manual_final_arguments(struct workload *w)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_t *all = json_object(), *entry, *value;
    struct workload_step step;
    const char *name;
    size_t i;

    json_array_foreach (json_object_get(w->own, "final"), i, entry)
        json_object_foreach (json_object_get(entry, "args"), name, value)
            if (!json_is_null(json_object_get(all, name)))
                json_object_set_new(all, name,
                                    json_object_get(value, "from") != NULL
                                        ? json_null()
                                        : json_array());
    for (unsigned cursor = 0; w->ops->sweep(w, &cursor, &a, &step);) {
        json_auto_t *args = fields_to_json(&step.op.args);

        json_object_foreach (args, name, value)
            json_array_append(json_object_get(all, name), value);
    }
    return all;
}

/* Only equal names of arguments relate a user's reads to the writes. */
static void
manual_check_declared_reads(struct manual *m)
{
    struct trial *t = m->trial;
    json_auto_t *final = manual_final_arguments(t->workload);
    size_t first = t->verdict.remark_count, i;
    json_t *written, *values;
    const char *name, *unmatched = NULL;

    json_array_foreach (m->written, i, written) {
        json_object_foreach (final, name, values) {
            const json_t *value = json_object_get(written, name);
            CLEANUP_FREE char *text = NULL;

            if (json_is_null(values) || manual_has(values, value))
                continue;
            if (value == NULL) {
                unmatched = name;
                continue;
            }
            text = json_dumps(value, JSON_ENCODE_ANY);
            trial_mark(t, STATUS_INSUFFICIENT,
                       "%s %.80s was written, but got no final read; add it to "
                       "the workload's 'final'",
                       name, text);
            return;
        }
    }
    if (unmatched != NULL)
        trial_remark(t,
                     "the final reads cover only each '%s' that 'final' lists, "
                     "so they may miss a typed write",
                     unmatched);
    trial_repeat_remarks(t, first);
}

void
manual_read_written(struct manual *m)
{
    struct workload *w = m->trial->workload;

    if (m->trial->verdict.cut_short || w->ops->sweep == NULL ||
        json_array_size(m->written) == 0)
        return;
    if (w->own != NULL) {
        manual_check_declared_reads(m);
        return;
    }
    for (size_t i = 0; i < json_array_size(m->written); i++)
        manual_add_final_keys(w, json_array_get(m->written, i));
    manual_read_others(m);
}

/* ---- the load ---- */

int
manual_load(struct manual *m, struct error *err)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + MANUAL_LOAD_NS;

    if (!m->loading && load_start(m->trial->load, deadline_ns, err) < 0)
        return -1;
    m->loading = m->loaded = true;
    return 0;
}

int
manual_rest(struct manual *m, struct error *err)
{
    if (!m->loading)
        return 0;
    m->loading = false;
    m->last_ns = clock_now_ns(&m->trial->since.clock);
    load_cancel(m->trial->load);
    return trial_end_load(m->trial, err);
}

bool
manual_tend(struct manual *m)
{
    nemesis_hand_tend(m->trial->nemesis);
    if (m->loading)
        trial_network_poll(m->trial);
    return !m->loading || !load_failed(m->trial->load);
}

void
manual_write_plan(struct manual *m)
{
    struct trial *t = m->trial;
    int64_t from_ns = t->since.zero_ns + m->first_ns;
    int64_t length_ns = m->loaded ? m->last_ns - m->first_ns : 0;
    json_auto_t *schedule =
        nemesis_hand_schedule(t->nemesis, from_ns, from_ns + length_ns);
    CLEANUP(plan_release) struct plan plan = {0};
    json_auto_t *json = NULL;
    struct error err = {0};

    t->spec.window_ns = MAX(m->last_ns - m->first_ns, 0) + PLAN_HEAL_RESERVE_NS;
    t->spec.scenario->rate = load_rate(t->load);
    t->spec.scenario->window_ns = t->spec.window_ns;
    if (plan_build_for(trial_system(t), schedule, t->spec.seed,
                       t->spec.window_ns, m->aliases.node_count, &plan,
                       &err) == 0)
        json = plan_secrets_hide(plan_to_json(&plan));
    if (json == NULL ||
        bundle_add_json(t->records.bundle, "plan.json", json, &err) < 0)
        trial_remark(t, "plan.json lacks the faults: %s", err.text);
}
