/* SPDX-License-Identifier: Apache-2.0 */
/* From the command line to the specs of trial and deployment. */
#include "config.h"

#include <math.h>
#include <string.h>

#include "base/file.h"
#include "base/params.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "harness/run/adhoc.h"
#include "harness/run/parts.h"
#include "harness/run/readiness.h"
#include "harness/run/run-internal.h"
#include "harness/run/slips.h"
#include "harness/scenario/expectation.h"
#include "harness/scenario/failure.h"
#include "harness/scenario/more-workloads.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-secrets.h"
#include "nemesis/plan/plan-machines.h"
#include "systems/own.h"

/* A plan given back brings its own window, nodes and seed. */
static int
run_load_plan(struct run *r, struct error *err)
{
    const struct run_options *o = r->options;
    CLEANUP(plan_release) struct plan plan = {0};
    json_error_t json_error;

    if (!path_exists(o->plan))
        return error_set(err, ERROR_CONFIG, "--plan: no file '%s'", o->plan);
    r->plan = json_load_file(o->plan, JSON_REJECT_DUPLICATES, &json_error);
    if (r->plan == NULL)
        return error_set(err, ERROR_CONFIG, "--plan: %s: line %d: %s", o->plan,
                         json_error.line, json_error.text);
    if (plan_secrets_restore(r->plan, r->scenario->text, r->scenario->path,
                             err) < 0 ||
        plan_from_json(r->plan, &plan, err) < 0)
        return error_wrap(err, "--plan: %s", o->plan);
    if ((o->target.node_count != 0 &&
         o->target.node_count != plan.node_count) ||
        (o->window_ns != 0 && o->window_ns != plan.window_ns))
        return error_set(
            err, ERROR_CONFIG, "--plan: %s is for %u nodes and %lld s", o->plan,
            plan.node_count, (long long)(plan.window_ns / NS_PER_S));
    r->scenario->node_count = plan.node_count;
    if (plan.entry_count > 0) { /* it replaces steps as it does a schedule */
        steps_free(TAKE(r->scenario->steps));
        r->spec.manual = false;
    }
    r->spec.plan = r->plan;
    r->spec.window_ns = plan.window_ns;
    if (!o->seed_given)
        r->spec.seed = plan.seed;
    return 0;
}

/* Options win over the scenario. */
static int
run_apply_options(struct run *r, struct error *err)
{
    const struct run_options *o = r->options;
    struct scenario *s = r->scenario;
    struct target target = o->target;
    uint64_t clients = o->client_count;
    bool load_changed;

    if (o->adhoc != NULL)
        target.system = NULL; /* the scenario names it */
    if (target_apply(&target, s, err) < 0)
        return -1;
    if (o->clients_per_node && clients <= CLIENT_COUNT_MAX)
        clients *= s->node_count;
    if (clients > CLIENT_COUNT_MAX)
        return error_set(err, ERROR_CONFIG, "--clients: at most %d",
                         CLIENT_COUNT_MAX);
    load_changed =
        (clients != 0 && clients != s->client_count) ||
        (o->rate >= 0 && (s->adaptive_rate || islessgreater(o->rate, s->rate)));
    if (clients != 0)
        s->client_count = clients;
    if (o->liveness != NULL) {
        s->quorum_liveness = strcmp(o->liveness, "quorum") == 0;
        if (!s->quorum_liveness && strcmp(o->liveness, "healed") != 0)
            return error_set(err, ERROR_CONFIG,
                             "--liveness: '%s' is neither healed nor quorum",
                             o->liveness);
    }
    if (params_word("--disk-model", o->disk_model, DISK_MODEL_NAMES,
                    &s->disk_model, err) < 0)
        return -1;
    if (o->rate >= 0) {
        s->rate = o->rate;
        s->adaptive_rate = false;
    }
    r->spec = (struct trial_spec){
        .quiet = o->quiet && o->by_hand == NULL && !terminal_is_verbose(),
        .scenario = s,
        .seed = o->seed,
        .window_ns = o->window_ns != 0 ? o->window_ns : s->window_ns,
        .manual = o->by_hand != NULL || s->steps != NULL,
        .bug = o->bug,
        .record_disks = o->record_disks,
        .functions = o->functions,
        .stop = o->stop,
        .end_on_violation = o->end_on_violation,
        .keep_memory = o->keep_memory,
        .ctx = r,
        .gate = o->gate,
        .system_option = target.system,
        .load_changed = load_changed,
        .knob_options = target.knobs,
        .disk_model_option = o->disk_model,
        .provider_option = o->target.provider,
        .scenario_is_file =
            o->scenario == NULL || scenario_is_file(o->scenario),
    };
    return o->plan == NULL ? 0 : run_load_plan(r, err);
}

/* A bug must do something here, before anything is started. */
static int
run_check_bug(struct run *r, struct error *err)
{
    const struct workload_ops *stock = workload_find(r->scenario->workload);

    if (r->options->bug == NULL)
        return 0;
    r->expectation = expectation_of_bug(r->options->bug, err);
    if (r->expectation == NULL)
        return -1;
    return expectation_check(r->expectation, r->options->bug, r->system->name,
                             stock == NULL ? NULL : stock->capability, err);
}

static struct scenario *
run_load_scenario(const struct run_options *o, struct error *err)
{
    if (o->by_hand != NULL)
        return TAKE(o->by_hand->scenario);
    return o->adhoc != NULL
               ? adhoc_scenario(o->adhoc, &o->target, err)
               : scenario_load_for(o->scenario, o->target.system, err);
}

int
run_prepare(struct run *r, struct error *err)
{
    struct run_by_hand *by_hand = r->options->by_hand;
    json_auto_t *failure = NULL;
    const struct scenario *s;

    s = r->scenario = run_load_scenario(r->options, err);
    if (s == NULL || run_apply_options(r, err) < 0)
        return -1;
    if (parts_check(s, err) < 0)
        return scenario_locate_error(s, err);
    if (slips_check(s, by_hand == NULL ? s->workload : NULL, err) < 0)
        return -1;
    for (size_t i = 0; i < s->more_count; i++) {
        const struct scenario view = more_workloads_view(s, i);

        if (slips_check(&view, view.workload, err) < 0)
            return -1;
    }
    r->system = system_new(s->system, s->system_params, err);
    if (r->system == NULL || run_check_bug(r, err) < 0 ||
        (s->failure != NULL &&
         (failure = failure_find(s->failure, err)) == NULL))
        return -1;
    r->deployment.spec = (struct deployment_spec){
        .provider = provider_find(s->provider),
        .system = r->system,
        .params = s->provider_params,
        .id = r->id,
        .name = by_hand == NULL ? NULL : by_hand->name,
        .node_count = (unsigned)s->node_count,
        .client_count = (unsigned)s->client_count,
        .no_client =
            by_hand == NULL && r->system->status == NULL &&
            own_is_command(own_declaration(s->system_params, s->workload)),
        .cancelled = by_hand == NULL ? signals_came : by_hand->given_up,
    };
    return 0;
}

/* Whether the provider may do what the plan has in mind. */
static int
run_check_rights(const struct run *r, struct error *err)
{
    const struct plan *plan = &r->trial->plan;
    const struct provider_ops *provider = r->deployment.spec.provider;
    struct provider p;
    int result = 0;

    if (provider->check_fault == NULL || plan->entry_count == 0)
        return 0;
    if (provider_open(&p, provider, clock_monotonic(),
                      r->scenario->provider_params, err) < 0)
        return -1;
    for (size_t i = 0; i < plan->entry_count && result == 0; i++) {
        const struct fault_ops *fault = plan->entries[i].ops;
        size_t first = 0;

        while (plan->entries[first].ops != fault)
            first++;
        if (first == i && provider->check_fault(&p, fault->name, err) < 0)
            result = error_wrap(err, "fault '%s'", fault->name);
    }
    provider_close(&p);
    return result;
}

/* Has the status of the same refusal after the boot (nemesis.c). */
static int
run_check_machines(const struct run *r, struct error *err)
{
    if (r->deployment.has_nodes ||
        plan_check_machines(&r->trial->plan, r->system,
                            r->deployment.spec.provider,
                            r->scenario->provider_params, err) == 0)
        return 0;
    err->kind = ERROR_ENVIRONMENT;
    return -1;
}

int
run_check_host(const struct run *r, struct error *err)
{
    const struct deployment_spec *spec = &r->deployment.spec;
    CLEANUP_FREE char *replica =
        provider_node_program(spec->provider, "ordeal-replica");
    struct error why = {0};

    /* It needs libraries that 'make guests-...' lacks. */
    if (r->system->promises.bundled && !path_exists(replica))
        return error_set(err, ERROR_ENVIRONMENT,
                         "no '%s': the reference replica runs on nodes of this "
                         "host's architecture only",
                         replica);
    /* Machines that exist have taken what the checks ask for. */
    if ((r->deployment.has_nodes && (spec->provider->traits & NODE_MACHINE)) ||
        readiness_quick(spec->provider, spec->params, err) == 0)
        return run_check_rights(r, err) < 0 ? -1 : run_check_machines(r, err);
    if (r->options->target.provider == NULL &&
        plan_check_provider(&r->trial->plan, provider_find(TARGET_LOCAL),
                            &why) == 0 &&
        spec->provider != provider_find(TARGET_LOCAL)) {
        why = *err;
        error_set(err, why.kind, "%s; or add --provider local", why.text);
    }
    return -1;
}
