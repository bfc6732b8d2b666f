/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "base/program/any-json.h"
#include "harness/run/session/manual.h"
#include "nemesis/node/fanout.h"
#include "workloads/by-hand.h"
#include "workloads/catalog.h"

/* Until manual_rest(). */
#define MANUAL_LOAD_NS (365 * 86400 * NS_PER_S)

static_assert(PLAN_CONCURRENT_MAX <= NODE_COUNT_MAX, "a view has each fault");

void
manual_open(struct manual *m, struct trial *t, struct nemesis_options options)
{
    const struct fault_ops *const *all = fault_all();
    json_t *names = json_array();

    *m = (struct manual){.trial = t};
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
                         args, &rng, &a, &step.op, err) < 0 ||
        (node < 0 ? load_send(t->load, &request, &ret->answer, err)
                  : load_ask(t->load, &step.op, node, &ret->answer, err)) < 0)
        return -1;
    m->asked++;
    m->last_ns = clock_now_ns(&t->since.clock);
    ret->result = t->workload->own != NULL ? any_json_from_fields(fields)
                                           : fields_to_json(fields);
    return 0;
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
        json = plan_to_json(&plan);
    if (json == NULL ||
        bundle_add_json(t->records.bundle, "plan.json", json, &err) < 0)
        trial_remark(t, "plan.json lacks the faults: %s", err.text);
}
