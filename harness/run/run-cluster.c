/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The phases around the machines: the plan before them, provision, deploy and,
 * at the very end, tear down.
 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "harness/base/arena.h"
#include "harness/base/file.h"
#include "harness/base/log.h"
#include "harness/base/rng.h"
#include "harness/base/signals.h"
#include "harness/deployment/clusters.h"
#include "harness/deployment/deploy.h"
#include "harness/deployment/readiness.h"
#include "harness/run/parts.h"
#include "harness/run/run-internal.h"
#include "harness/run/system-judge.h"
#include "harness/scenario/expectation.h"
#include "harness/scenario/failure.h"

#define RUN_READY_TIMEOUT_NS (120 * NS_PER_S) /* emulated machines */

/* A plan given back brings its own window, nodes and seed. */
static int
run_load_plan(struct run *r, struct error *err)
{
    const struct run_options *o = r->options;
    json_error_t json_error;
    json_t *json;
    int result;

    if (o->plan == NULL)
        return 0;
    if (!path_exists(o->plan))
        return error_set(err, ERROR_CONFIG, "--plan: no file '%s'", o->plan);
    json = json_load_file(o->plan, JSON_REJECT_DUPLICATES, &json_error);
    if (json == NULL)
        return error_set(err, ERROR_CONFIG, "--plan: %s: line %d: %s", o->plan,
                         json_error.line, json_error.text);
    result = plan_from_json(json, &r->plan, err);
    json_decref(json);
    if (result < 0)
        return error_wrap(err, "--plan: %s", o->plan);
    if ((o->node_count != 0 && o->node_count != r->plan.node_count) ||
        (o->window_ns != 0 && o->window_ns != r->plan.window_ns))
        return error_set(
            err, ERROR_CONFIG, "--plan: %s is for %u nodes and %lld s", o->plan,
            r->plan.node_count, (long long)(r->plan.window_ns / NS_PER_S));
    return 0;
}

/* Options win over the scenario. */
static int
run_apply_options(struct run *r, struct error *err)
{
    const struct run_options *o = r->options;
    struct scenario *s = r->scenario;

    if (run_load_plan(r, err) < 0)
        return -1;
    if (o->node_count > NODE_COUNT_MAX)
        return error_set(err, ERROR_CONFIG, "--nodes: at most %d",
                         NODE_COUNT_MAX);
    if (o->client_count > CLIENT_COUNT_MAX)
        return error_set(err, ERROR_CONFIG, "--clients: at most %d",
                         CLIENT_COUNT_MAX);
    if (o->node_count != 0)
        s->node_count = o->node_count;
    if (o->client_count != 0)
        s->client_count = o->client_count;
    if (o->system != NULL && scenario_use_system(s, o->system, err) < 0)
        return error_wrap(err, "--system");
    if (o->provider != NULL)
        scenario_use_provider(s, o->provider);
    if (o->rate >= 0)
        s->rate = o->rate;
    if (o->uri != NULL)
        json_object_set_new(s->provider_params, "uri", json_string(o->uri));
    r->window_ns = o->window_ns != 0 ? o->window_ns : s->window_ns;
    r->seed = o->seed_given ? o->seed : rng_fresh_seed();
    if (o->plan != NULL) {
        s->node_count = r->plan.node_count;
        r->window_ns = r->plan.window_ns;
        if (!o->seed_given)
            r->seed = r->plan.seed;
    }
    r->minimum = scenario_evidence_for(s, r->window_ns);
    return 0;
}

static int
run_find_parts(struct run *r, struct error *err)
{
    const struct scenario *s = r->scenario;

    if (parts_check(s, err) < 0)
        return error_wrap(err, "%s", s->path);
    r->provider = provider_find(s->provider);
    r->system = system_new(s->system, s->system_params, err);
    if (r->system == NULL)
        return -1;
    r->workload_ops = workload_find(s->workload);
    r->workload = r->workload_ops->new_(s->workload_params, r->seed,
                                        (unsigned)s->client_count, err);
    if (r->workload == NULL)
        return error_wrap(err, "%s: workload", s->path);
    return 0;
}

static int
run_plan_faults(struct run *r, struct error *err)
{
    if (r->options->plan == NULL &&
        plan_build(r->scenario->schedule, r->seed, r->window_ns,
                   (unsigned)r->scenario->node_count, &r->plan, err) < 0)
        return error_wrap(err, "%s: nemesis", r->scenario->path);
    if (plan_check_system(&r->plan, r->system, err) < 0)
        return -1;
    return plan_check_provider(&r->plan, r->provider, err);
}

/* A bug must do something here, before anything is started. */
static int
run_check_bug(struct run *r, struct error *err)
{
    if (r->options->bug == NULL)
        return 0;
    r->expectation = expectation_of_bug(r->options->bug, err);
    if (r->expectation == NULL)
        return -1;
    return expectation_check(r->expectation, r->options->bug, r->system->name,
                             r->workload_ops->capability, err);
}

static int
run_find_failure(struct run *r, struct error *err)
{
    if (r->scenario->failure == NULL)
        return 0;
    r->failure = failure_find(r->scenario->failure, err);
    return r->failure == NULL ? -1 : 0;
}

static json_t *
run_history_meta(const struct run *r)
{
    json_t *nodes = json_array(), *checkers = json_array();
    json_t *meta, *limits;
    char started[21];

    for (unsigned i = 0; i < r->scenario->node_count; i++)
        json_array_append_new(nodes, json_sprintf("n%u", i + 1));
    for (const char *const *c = r->workload_ops->checkers; *c != NULL; c++)
        json_array_append_new(checkers, json_string(*c));
    clock_format_utc(r->started_wall_ns, started);
    meta = json_pack(
        "{s:s, s:s, s:s, s:s, s:s, s:I, s:I, s:s, s:o, s:o, s:b}", "system",
        r->system->name, "workload", r->workload_ops->name, "model",
        system_judge_model(r->system, r->workload), "positions",
        r->system->promises.positions ? "total" : "none", "scenario",
        r->scenario->id, "seed", (json_int_t)r->seed, "clients",
        (json_int_t)r->scenario->client_count, "started_at", started, "nodes",
        nodes, "checkers", checkers, "run", true);
    /* Where the run began on the history's clock. */
    json_object_set_new(meta, "zero_ns", json_integer(0));
    json_object_set_new(meta, "remembers",
                        json_boolean(r->system->promises.remembers));
    json_object_set_new(meta, "primary",
                        json_boolean(r->system->promises.one_primary));
    limits = system_limits(r->system, r->workload_ops->capability);
    if (json_object_size(limits) > 0)
        json_object_set(meta, "limits", limits);
    json_decref(limits);
    return meta;
}

int
run_open_bundle(struct run *r, struct error *err)
{
    CLEANUP_FREE char *history = NULL, *journal = NULL;
    json_t *meta, *plan;
    int result;

    r->bundle = bundle_new(r->options->output, r->scenario->id,
                           r->started_wall_ns, err);
    if (r->bundle == NULL)
        return -1;
    snprintf(r->result->bundle, sizeof(r->result->bundle), "%s",
             bundle_dir(r->bundle));
    plan = plan_to_json(&r->plan);
    result = bundle_add_json(r->bundle, "plan.json", plan, err);
    json_decref(plan);
    if (result < 0 ||
        bundle_add(r->bundle, "scenario.yaml", r->scenario->text,
                   strlen(r->scenario->text), err) < 0 ||
        bundle_add_json(r->bundle, "system.json", r->scenario->system_params,
                        err) < 0)
        return -1;
    history = bundle_path(r->bundle, BUNDLE_HISTORY, err);
    journal = bundle_path(r->bundle, "undo.journal", err);
    if (history == NULL || journal == NULL)
        return -1;
    meta = run_history_meta(r);
    r->history = history_writer_open(history, meta, &r->since.clock, err);
    json_decref(meta);
    /* By hand there is one already. */
    if (r->history != NULL && r->journal == NULL)
        r->journal = journal_open(journal, err);
    return r->history == NULL || r->journal == NULL ? -1 : 0;
}

/* What the schedule goes beyond is said before and after. */
static void
run_remark_budget(struct run *r)
{
    const struct plan *p = &r->plan;

    if (p->beyond_budget)
        run_remark(r,
                   "beyond budget: the schedule may break the durable state "
                   "of %u of %u nodes at once; a majority system promises to "
                   "survive %u",
                   p->durability_max, p->node_count, (p->node_count - 1) / 2);
}

/* The numbered plan, as people read it. */
static void
run_print_plan(const struct run *r)
{
    fprintf(stderr,
            "%s: %" PRIu64 " nodes, %" PRIu64 " clients, %lld s, seed %" PRIu64
            "%s%s\n",
            r->scenario->id, r->scenario->node_count, r->scenario->client_count,
            (long long)(r->window_ns / NS_PER_S), r->seed,
            r->options->bug == NULL ? "" : ", planted bug ",
            r->options->bug == NULL ? "" : r->options->bug);
    plan_print(&r->plan, stderr);
}

/* Names machines and what belongs to them on this host. */
static void
run_name(struct run *r)
{
    if (r->bundle == NULL)
        snprintf(r->id, sizeof(r->id), "up-%06x",
                 (unsigned)(rng_fresh_seed() & 0xffffff));
    else
        snprintf(r->id, sizeof(r->id), "%s", bundle_id(r->bundle));
    for (char *c = r->id; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
}

/* Whether the provider may do what the plan has in mind. */
static int
run_check_rights(const struct run *r, struct error *err)
{
    const struct plan *plan = &r->plan;
    struct provider p;
    int result = 0;

    if (r->provider->check_fault == NULL || plan->entry_count == 0)
        return 0;
    if (provider_open(&p, r->provider, r->clock, r->scenario->provider_params,
                      err) < 0)
        return -1;
    for (size_t i = 0; i < plan->entry_count && result == 0; i++) {
        const struct fault_ops *fault = plan->entries[i].ops;
        size_t first = 0;

        while (plan->entries[first].ops != fault)
            first++;
        if (first == i && r->provider->check_fault(&p, fault->name, err) < 0)
            result = error_wrap(err, "fault '%s'", fault->name);
    }
    provider_close(&p);
    return result;
}

/* Those that run on nodes; the replica needs libraries that 'make guests-...'
 * has not. */
static int
run_find_programs(struct run *r, struct error *err)
{
    r->harm_path = provider_node_program(r->provider, "ordeal-harm");
    r->replica_path = provider_node_program(r->provider, "ordeal-replica");
    if (strcmp(r->system->name, "replica") != 0 || path_exists(r->replica_path))
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "no '%s': the reference replica runs on nodes of this "
                     "host's architecture only",
                     r->replica_path);
}

int
run_phase_plan(struct run *r, struct error *err)
{
    struct run_by_hand *by_hand = r->options->by_hand;

    r->scenario = by_hand == NULL ? scenario_load(r->options->scenario, err)
                                  : TAKE(by_hand->scenario);
    if (r->scenario == NULL || run_apply_options(r, err) < 0 ||
        run_find_parts(r, err) < 0 || run_plan_faults(r, err) < 0 ||
        run_check_bug(r, err) < 0 || run_find_failure(r, err) < 0)
        return -1;
    if (run_find_programs(r, err) < 0)
        return -1;
    r->system_options = (struct system_options){
        .bug = r->options->bug,
        .binary = r->replica_path,
        .seed = r->seed,
        .capability = r->workload_ops->capability,
    };
    if (readiness_quick(r->provider, r->scenario->provider_params, err) < 0 ||
        run_check_rights(r, err) < 0 ||
        (by_hand == NULL && run_open_bundle(r, err) < 0))
        return -1;
    run_name(r);
    if (by_hand != NULL)
        return 0;
    run_remark_budget(r);
    if (r->options->as_json)
        run_tell(r, json_pack("{s:s, s:s, s:s}", "event", "started", "scenario",
                              r->scenario->id, "bundle", r->result->bundle));
    else if (!r->options->quiet)
        run_print_plan(r);
    return 0;
}

/* Straight into the bundle. */
static int
run_record_disks(struct run *r, struct error *err)
{
    CLEANUP_FREE char *nodes = NULL;
    struct error missing = {0};

    if (!r->options->record_disks)
        return 0;
    /* Machines keep no such log. */
    if ((r->provider->traits & (NODE_LOSES | NODE_MACHINE)) != NODE_LOSES)
        return error_set(err, ERROR_CONFIG,
                         "--record-disks works with local nodes: --provider "
                         "local");
    if (r->provider->check_trait(NODE_LOSES, &missing) < 0)
        return error_set(err, ERROR_ENVIRONMENT, "--record-disks: %s",
                         missing.text);
    nodes = xasprintf("%s/nodes", bundle_dir(r->bundle));
    for (unsigned i = 0; i < r->scenario->node_count; i++) {
        CLEANUP_FREE char *node = xasprintf("%s/n%u", nodes, i + 1);

        if (dir_make(node, 0755, err) < 0)
            return -1;
    }
    json_object_set_new(r->scenario->provider_params, "disk_logs",
                        json_string(nodes));
    json_object_set_new(r->scenario->provider_params, "disk_zero_ns",
                        json_integer(r->started_ns));
    return 0;
}

/* People who get the cluster may inject any fault. */
static bool
run_changes_clocks(const struct run *r)
{
    for (size_t i = 0; i < r->plan.entry_count; i++)
        if ((r->plan.entries[i].ops->nodes & NODE_CLOCK) != 0)
            return true;
    return r->options->by_hand != NULL || r->options->keep;
}

int
run_phase_provision(struct run *r, struct error *err)
{
    const struct scenario *s = r->scenario;
    const struct run_by_hand *by_hand = r->options->by_hand;
    const struct site_options options = {
        .provider = r->provider,
        .system = r->system,
        .params = s->provider_params,
        .run_id = r->id,
        .node_count = (unsigned)s->node_count,
        .client_count = (unsigned)s->client_count,
        .clocks = run_changes_clocks(r),
        .given_up = by_hand == NULL ? signals_came : by_hand->given_up,
        .name = by_hand == NULL ? NULL : by_hand->name,
    };

    if (run_record_disks(r, err) < 0 ||
        site_open(&r->site, &options, r->clock, err) < 0)
        return -1;
    for (unsigned i = 0; i < r->site.provider.cluster.node_count; i++)
        provider_remote(&r->site.provider, i, &r->nemesis_remotes[i]);
    return run_network_ready(r, err);
}

int
run_phase_deploy(struct run *r, struct error *err)
{
    const struct run_by_hand *by_hand = r->options->by_hand;
    int primary;
    CLEANUP_FREE char *logs =
        r->bundle == NULL ? xasprintf("%s/" NODE_LOGS_FILE, r->site.runtime_dir)
                          : bundle_path(r->bundle, NODE_LOGS_FILE, err);

    if (logs == NULL)
        return -1;
    r->node_logs =
        node_logs_start(&r->site.provider, logs, r->harm_path, &r->since.clock);
    if (deploy_start(&r->site.provider.cluster, r->system, &r->system_options,
                     r->site.remotes,
                     by_hand == NULL ? signals_came : by_hand->given_up,
                     err) < 0 ||
        deploy_wait_ready(&r->site.provider.cluster, r->system, r->site.remotes,
                          r->clock, RUN_READY_TIMEOUT_NS, signals_came,
                          err) < 0)
        return -1;
    primary = deploy_primary(&r->site.provider.cluster, r->system,
                             RUN_ASK_TIMEOUT_NS, NULL);
    log_info("run", "%s serves%s%s", r->system->name,
             primary < 0 ? "" : "; primary: ",
             primary < 0 ? "" : r->site.provider.cluster.nodes[primary].name);
    return 0;
}

/* Problems here are notes: they never replace the verdict. */
int
run_phase_teardown(struct run *r, struct error *err)
{
    (void)err;
    if (r->options->keep && r->site.cluster_made && !r->looked_at &&
        !signals_came())
        run_keep(r);
    node_logs_stop(TAKE(r->node_logs));
    for (unsigned i = 0;
         r->site.cluster_made && i < r->site.provider.cluster.node_count; i++)
        remote_close(&r->nemesis_remotes[i]);
    site_close(&r->site);
    return 0;
}
