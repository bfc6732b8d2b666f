/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/rng.h"
#include "base/signals.h"
#include "base/text/terminal.h"
#include "harness/run/default-seed.h"
#include "harness/run/order.h"
#include "harness/run/progress.h"
#include "harness/run/run-internal.h"
#include "harness/run/session/playback.h"
#include "nodes/machine.h"
#include "systems/knobs.h"

static void
run_frozen(struct trial *t, uint64_t event)
{
    struct run *r = t->spec.ctx;

    run_print_events(r, event);
    if (r->options->keep)
        run_wait_frozen(r);
}

/* Decides what new nodes are like, should this trial have to make them. */
static void
run_specify_nodes(struct run *r)
{
    const struct run_options *o = r->options;
    const struct trial *t = r->trial;
    /* Later trials, and people who get the cluster, may inject any fault. */
    bool clocks = r->spec.manual || o->keep || o->trial_count > 1;

    for (size_t i = 0; i < t->plan.entry_count; i++)
        clocks |= (t->plan.entries[i].ops->nodes & NODE_CLOCK) != 0;
    r->deployment.spec.clocks = clocks;
    if (t->records.bundle == NULL)
        snprintf(r->id, sizeof(r->id), "up-%06x",
                 (unsigned)(rng_fresh_seed() & 0xffffff));
    else
        snprintf(r->id, sizeof(r->id), "%s", bundle_id(t->records.bundle));
    for (char *c = r->id; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
}

static int
run_open_trial(struct run *r, bool first, struct error *err)
{
    const struct run_options *o = r->options;
    const struct plan *plan;

    if (!o->seed_given && o->plan == NULL)
        r->spec.seed = default_seed(r->spec.scenario->id);
    trial_free(TAKE(r->trial));
    r->trial = trial_new(&r->deployment, &r->spec, err);
    if (r->trial == NULL)
        return -1;
    if (r->in_guest ? run_open_guest(r, err) < 0
                    : (first && run_check_host(r, err) < 0) ||
                          (o->by_hand == NULL &&
                           trial_open_bundle(r->trial, o->output, err) < 0))
        return -1;
    run_specify_nodes(r);
    plan = &r->trial->plan;
    if (plan->beyond_budget)
        trial_remark(r->trial,
                     "beyond budget: the schedule may break the durable state "
                     "of %u of %u nodes at once; a majority system promises to "
                     "survive %u",
                     plan->durability_max, plan_target_count(plan),
                     (plan_target_count(plan) - 1) / 2);
    if (o->by_hand == NULL)
        run_print_start(r);
    if (o->started != NULL)
        o->started(o->ctx, bundle_dir(r->trial->records.bundle));
    return 0;
}

static json_t *
run_suspects(const struct run *r)
{
    const struct run_options *o = r->options;
    const struct manifest *manifest = &r->trial->verdict.manifest;
    const char *dir = json_get_string(r->scenario->system_params, "directory");

    if (o->suspects == NULL)
        return json_incref(manifest->analysis.suspects);
    return o->suspects(o,
                       o->target.system != NULL ? o->target.system
                       : dir != NULL            ? dir
                                                : r->scenario->system,
                       manifest);
}

static void
run_phases(struct run *r)
{
    static const struct trial_phase session = {"by hand", run_session, 0, false,
                                               STATUS_INFRA};
    struct progress *progress = run_start_progress(r);
    struct trial *t = r->trial;

    trial_deploy(t);
    if (r->scenario->steps != NULL)
        playback_exercise(t);
    else if (r->options->by_hand == NULL)
        trial_exercise(t);
    else
        trial_run_phase(t, &session);
    if (t->records.bundle != NULL)
        trial_finish(t);
    progress_stop(progress);
}

static struct run_result
run_conclude(struct run *r)
{
    const struct trial *t = r->trial;
    struct run_result result = {0};
    json_auto_t *suspects = NULL;

    result.status = trial_worst(t);
    result.interrupted = signals_came();
    if (t->records.bundle != NULL) {
        snprintf(result.bundle, sizeof(result.bundle), "%s",
                 bundle_dir(t->records.bundle));
        suspects = run_suspects(r);
        r->suspected |= json_array_size(suspects) > 0;
        run_print_verdict(r, suspects);
    }
    result.suspected = r->suspected;
    return result;
}

/* Ends early at a signal, after nodes were frozen at a violation, or when there
 * are no nodes to be had. */
static int
run_trials(struct run *r, struct run_result *ret, struct error *err)
{
    const struct run_options *o = r->options;
    enum run_status worst = STATUS_PASSED;
    uint64_t done = 0;

    do {
        if (run_open_trial(r, done == 0, err) < 0 ||
            (r->in_guest && run_in_guest(r, err) < 0))
            return -1;
        if (!r->in_guest)
            run_phases(r);
        *ret = run_conclude(r);
        if (o->finished != NULL)
            o->finished(o->ctx, ret);
        ret->status = worst = run_status_worst(worst, ret->status);
    } while (++done < o->trial_count && !signals_came() &&
             !r->trial->verdict.cut_short &&
             (r->deployment.has_nodes || r->in_guest));
    if (o->keep && r->deployment.has_nodes && !r->inspected && !signals_came())
        run_keep(r);
    ret->interrupted = signals_came();
    return 0;
}

static void
run_release_scenario(struct run *r)
{
    trial_free(TAKE(r->trial));
    system_free(TAKE(r->system));
    scenario_free(TAKE(r->scenario));
    json_decref(TAKE(r->expectation));
    json_decref(TAKE(r->plan));
}

int
run_scenario(const struct run_options *options, struct run_result *ret,
             struct error *err)
{
    struct run r = {.options = options};
    int result;

    signals_catch();
    result = run_prepare(&r, err);
    r.spec.frozen = run_frozen;
    r.spec.limit = options->limit;
    r.in_guest = options->by_hand == NULL &&
                 provider_needs_guest(r.deployment.spec.provider);
    if (result == 0)
        result = run_trials(&r, ret, err);
    trial_free(TAKE(r.trial));
    deployment_close(&r.deployment);
    run_release_scenario(&r);
    return result;
}

json_t *
run_describe_nodes(const struct run *r, bool ordered)
{
    const struct scenario *s = r->scenario;
    unsigned hosts =
        MIN(r->deployment.spec.client_count, CLIENT_HOST_COUNT_MAX);
    json_t *system = json_copy(s->system_params);

    json_object_del(system, KNOBS_KEY);
    json_object_del(system, "arguments");
    return json_pack("[s, O, s, o, I, i]", s->provider, s->provider_params,
                     s->system, system, (json_int_t)s->node_count,
                     ordered ? (int)hosts : 0);
}

/* 'nodes' describes those that the deployment has. */
static int
run_queued(struct run *r, json_t **nodes, bool ordered, struct run_result *ret,
           struct error *err)
{
    bool clocks = r->deployment.spec.clocks;
    json_auto_t *old = TAKE(*nodes);

    run_release_scenario(r);
    if (run_prepare(r, err) < 0)
        return -1;
    r->in_guest = provider_needs_guest(r->deployment.spec.provider);
    if (r->in_guest)
        return run_trials(r, ret, err);
    *nodes = run_describe_nodes(r, ordered);
    if (ordered && !(json_equal(old, *nodes) && r->deployment.has_nodes &&
                     machine_can(&r->deployment.provider, MACHINE_WIPE)))
        deployment_close(&r->deployment);
    if (run_open_trial(r, old == NULL || ordered, err) < 0)
        return -1;
    r->trial->spec.frozen = run_frozen;
    /* A machine always has a clock of its own. */
    clocks |= (r->deployment.spec.provider->traits & NODE_KERNEL) != 0;
    if (!json_equal(old, *nodes) || r->spec.record_disks ||
        (r->deployment.spec.clocks && !clocks))
        deployment_close(&r->deployment);
    else
        r->deployment.spec.clocks = clocks;
    run_phases(r);
    *ret = run_conclude(r);
    return 0;
}

static int
run_redirect(const json_t *order, struct error *err)
{
    CLEANUP_CLOSE int out = run_order_open(order, "out");
    CLEANUP_CLOSE int log = out < 0 ? -1 : run_order_open(order, "log");

    fflush(NULL);
    if (log < 0 || dup2(out, STDOUT_FILENO) < 0 || dup2(log, STDERR_FILENO) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "the run's log");
    return 0;
}

/* A patient signal is for the trial before the line, and may come late. */
static bool
run_next_line(FILE *queue, char **line, size_t *size)
{
    while (!signals_urgent()) {
        clearerr(queue);
        if (getline(line, size, queue) > 0) {
            signals_forget_patient();
            return !signals_came();
        }
        if (feof(queue) || errno != EINTR)
            break;
    }
    return false;
}

int
run_queue(const struct run_options *options, FILE *queue,
          struct run_result *ret, struct error *err)
{
    struct run_options each = *options;
    struct run r = {.options = &each};
    enum run_status worst = STATUS_PASSED;
    CLEANUP_FREE char *line = NULL;
    json_auto_t *nodes = NULL;
    bool ends = false;
    size_t size = 0;
    int result = 0;

    signals_catch();
    while (result == 0 && !ends && run_next_line(queue, &line, &size)) {
        CLEANUP_FREE char *gate = NULL;
        json_auto_t *order = NULL;

        line[strcspn(line, "\r\n")] = '\0';
        each = *options;
        order = run_order_apply(line, &each);
        each.gate = gate = run_order_gate(line, order);
        if (order != NULL)
            result = run_redirect(order, err);
        if (result == 0 && line[0] != '\0' &&
            (result = run_queued(&r, &nodes, order != NULL, ret, err)) == 0)
            ret->status = worst = run_status_worst(worst, ret->status);
        /* On a full disk, its pool may wait for the end of the process. */
        ends = order != NULL && r.trial != NULL &&
               (trial_worst(r.trial) == STATUS_INFRA ||
                ferror(terminal_unfiltered()));
        trial_free(TAKE(r.trial));
    }
    deployment_close(&r.deployment);
    run_release_scenario(&r);
    return result;
}
