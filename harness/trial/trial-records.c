/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a trial writes: history, faults.jsonl, undo journal and logs. A manual
 * trial begins in the runtime directory, because its first load decides how the
 * history is judged; then history and faults move to the bundle.
 */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/promises.h"
#include "analyzer/unset-keys.h"
#include "analyzer/workloads.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/program/remembers.h"
#include "base/secrets/description.h"
#include "base/yaml.h"
#include "deployment/inventory.h"
#include "deployment/monitor.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"
#include "harness/trial/model.h"
#include "harness/trial/trial-internal.h"
#include "systems/downstream/service.h"
#include "systems/knobs.h"
#include "systems/leases.h"
#include "systems/program/requests.h"
#include "systems/stores.h"

static void
trial_add_workloads_meta(const struct trial *t, json_t *meta)
{
    json_t *names = json_array();

    for (const struct trial *m = t->first; m != NULL; m = m->next)
        json_array_append_new(names, json_string(m->workload->ops->name));
    json_object_set_new(meta, ANALYZER_WORKLOADS, names);
    json_object_set_new(meta, "first_client", json_integer(t->first_client));
}

/* Names the services that a fault spares unless it names them. */
static void
trial_add_services_meta(const struct trial *t, json_t *meta)
{
    json_auto_t *names = json_array();

    for (unsigned node = 0; node < t->deployment->spec.node_count; node++) {
        const struct system *s = system_at(trial_system(t), node);
        service_set spared =
            system_select(s, SERVICE_ALL) & ~system_select(s, NULL);

        for (unsigned i = 0; i < s->service_count; i++)
            if ((spared >> i & 1) != 0 &&
                service_runs_on(&s->services[i], node) &&
                !json_array_has(names, s->services[i].name))
                json_array_append_new(names, json_string(s->services[i].name));
    }
    if (json_array_size(names) > 0)
        json_object_set(meta, "side_services", names);
}

static void
trial_add_downstream_meta(const struct trial *t, json_t *meta)
{
    json_t *map = json_object_get(trial_system(t)->params, DOWNSTREAM_KEY);
    json_auto_t *portless = json_array();

    if (map == NULL)
        return;
    for (unsigned node = 0; node < t->deployment->spec.node_count; node++) {
        const struct system *s = system_at(trial_system(t), node);
        bool listens = s->role == NULL || s->role->peer_port != 0;

        for (unsigned i = 0; i < s->service_count; i++)
            listens |= s->services[i].port_count > 0;
        if (!listens)
            json_array_append_new(portless, json_sprintf("n%u", node + 1));
    }
    json_object_set_new(meta, DOWNSTREAM_KEY, map = json_copy(map));
    if (json_object_get(map, DOWNSTREAM_REPEATS) == NULL)
        json_object_set_new(map, DOWNSTREAM_REPEATS,
                            json_string(KEY_UNDECLARED));
    json_object_set(meta, DOWNSTREAM_PORTLESS, portless);
}

/* The keys of analyzer/unset-keys.h. A system in C cannot set the last three,
 * and the notes show which exits a system has declared. */
static void
trial_add_keys_meta(const struct trial *t, json_t *meta)
{
    const struct system *s = trial_system(t);
    json_t *failover = json_object_get(s->params, "failover");
    json_auto_t *stores = system_list_stores(s, t->deployment->spec.node_count);

    json_object_set_new(meta, "tokens",
                        json_string(s->promises.tokens ?: KEY_UNDECLARED));
    /* A canary's lies would spoil the measurement. */
    for (size_t i = 0; i < ARRAY_LEN(t->workload->unset_params); i++)
        if (t->workload->unset_params[i] != NULL &&
            t->spec.scenario->tamper == NULL)
            json_object_set_new(meta, t->workload->unset_params[i],
                                json_string(KEY_UNDECLARED));
    if (t->workload->picks)
        json_object_set_new(meta, PROMISES_PICKS,
                            json_pack("{s:b}", "fenced", t->workload->fenced));
    if (leases_clock_skew_ns(s->params) > 0)
        json_object_set_new(meta, PROMISES_CLOCK_SKEW,
                            json_integer(leases_clock_skew_ns(s->params)));
    if (json_object_get(s->params, "client") == NULL)
        return;
    if (patience_grace_ns(t) > 0)
        json_object_set_new(meta, RECOVERY_KEY, json_string(KEY_UNDECLARED));
    json_object_set_new(meta, "failover",
                        failover == NULL
                            ? json_string(KEY_UNDECLARED)
                            : json_boolean(!json_is_false(failover)));
    if (json_object_get(s->params, "exits") != NULL)
        return;
    json_object_set(meta, META_STORES, stores);
    json_object_set_new(meta, "exits", json_string(KEY_UNDECLARED));
}

/* Returns whether the description leaves open that a set has more pages. */
static bool
trial_may_be_paged(const struct trial *t)
{
    const json_t *read =
        json_get_path(requests_declared(trial_system(t)->params),
                      t->workload->ops->capability, "read");

    return string_is(t->workload->ops->capability, "set") && read != NULL &&
           json_object_get(requests_effect(read), "next") == NULL;
}

json_t *
trial_history_meta(const struct trial *t)
{
    json_t *nodes = json_array(), *checkers = json_array();
    json_t *meta, *limits;
    char started[21];

    for (unsigned i = 0; i < t->deployment->spec.node_count; i++)
        json_array_append_new(nodes, json_sprintf("n%u", i + 1));
    for (const char *const *c = t->workload->ops->checkers; *c != NULL; c++)
        json_array_append_new(checkers, json_string(*c));
    clock_format_utc(t->started_wall_ns, started);
    meta = json_pack(
        "{s:s, s:s, s:s, s:s, s:s, s:I, s:I, s:s, s:o, s:o, s:b}", "system",
        trial_system(t)->name, "workload", t->workload->ops->name, "model",
        trial_model(trial_system(t), t->workload), "positions",
        trial_system(t)->promises.positions ? "total" : "none", "scenario",
        t->spec.scenario->id, "seed", (json_int_t)t->spec.seed, "clients",
        (json_int_t)t->spec.scenario->client_count, "started_at", started,
        "nodes", nodes, "checkers", checkers, "run", true);
    if (trial_system(t)->parts != NULL)
        json_object_set_new(meta, ROLES_KEY,
                            layout_to_json(&trial_system(t)->layout));
    /* Where the run began on the history's clock. */
    json_object_set_new(meta, "zero_ns", json_integer(0));
    json_object_set_new(meta, "remembers",
                        json_boolean(trial_system(t)->promises.remembers &&
                                     !t->workload->retries_itself));
    if (trial_system(t)->promises.retries != NULL &&
        !t->workload->retries_itself)
        json_object_set_new(meta, REMEMBERS_META,
                            json_deep_copy(json_object_get(
                                trial_system(t)->params, REMEMBERS_KEY))
                                ?: json_object());
    if (trial_system(t)->promises.at_least_once)
        json_object_set_new(meta, "at_least_once", json_true());
    trial_add_keys_meta(t, meta);
    if (trial_may_be_paged(t))
        json_object_set_new(meta, "may_be_paged", json_true());
    if (t->workload->checks_duplicates)
        json_object_set_new(meta, "checks_duplicates", json_true());
    json_object_set_new(meta, "primary",
                        json_boolean(trial_system(t)->promises.one_primary));
    json_object_set_new(
        meta, "stale_reads",
        json_boolean(trial_allows_stale_reads(trial_system(t))));
    /* With several services, one that was not killed may be the one that
     * serves. */
    if (json_object_get(trial_system(t)->params, "start") != NULL &&
        json_object_get(trial_system(t)->params, "services") == NULL &&
        trial_system(t)->layout.role_count == 0)
        json_object_set_new(meta, "one_daemon", json_true());
    limits = system_limits(trial_system(t), t->workload->ops->capability);
    if (json_object_size(limits) > 0)
        json_object_set(meta, "limits", limits);
    json_decref(limits);
    /* In a session by hand, a user may stop a daemon without any record. */
    if (!t->spec.manual || t->spec.scenario->steps != NULL)
        json_object_set_new(meta, PROMISES_RECOVERY,
                            json_integer(trial_recovery_ns(t)));
    trial_add_downstream_meta(t, meta);
    trial_add_services_meta(t, meta);
    trial_add_own_meta(t, meta);
    if (t->first->next != NULL)
        trial_add_workloads_meta(t, meta);
    return meta;
}

void
trial_close_records(struct trial_records *r)
{
    history_writer_abandon(r->history);
    journal_close(r->journal);
    fault_log_close(&r->faults);
    bundle_free(r->bundle);
    free(r->history_path);
    free(r->logs_path);
    *r = (struct trial_records){0};
}

/* Opens history and faults.jsonl in 'dir'. */
static int
trial_open_files(struct trial *t, struct trial_records *r, const char *dir,
                 json_t *meta, struct error *err)
{
    json_auto_t *own = meta == NULL ? trial_history_meta(t) : json_incref(meta);
    CLEANUP_FREE char *faults = xasprintf("%s/" BUNDLE_FAULTS, dir);

    r->history_path = xasprintf("%s/" BUNDLE_HISTORY, dir);
    r->logs_path = xasprintf("%s/" BUNDLE_LOGS, dir);
    unlink(r->history_path);
    r->history =
        history_writer_open(r->history_path, own, &t->since.clock, err);
    if (r->history == NULL)
        return -1;
    if (!t->spec.manual && t->plan.entry_count == 0)
        return 0;
    r->faults.file = fopen(faults, "we");
    return r->faults.file != NULL
               ? 0
               : error_errno(err, ERROR_ENVIRONMENT, errno, "%s", faults);
}

static int
trial_open_journal(struct trial *t, const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" TRIAL_JOURNAL, dir);

    t->records.journal = journal_open(path, err);
    return t->records.journal == NULL ? -1 : 0;
}

int
trial_open_scratch(struct trial *t, json_t *meta, struct error *err)
{
    const char *dir = t->deployment->runtime_dir;

    downstream_record_to(trial_cluster(t)->downstream, NULL);
    trial_close_records(&t->records);
    if (trial_open_files(t, &t->records, dir, meta, err) < 0)
        return -1;
    /* The meta of another run brings calls that this service has not seen. */
    if (meta == NULL)
        downstream_record_to(trial_cluster(t)->downstream, t->records.history);
    return trial_open_journal(t, dir, err);
}

/* Copies what was recorded so far. The journal and the logs stay where they
 * are. */
static int
trial_move_records(struct trial *t, struct trial_records *to, struct error *err)
{
    struct trial_records *from = &t->records;

    if (history_sync(from->history, err) < 0 ||
        history_copy(from->history_path, to->history, NULL, NULL, err) < 0)
        return -1;
    FOR_EACH (line, from->faults.lines)
        if (fault_log_append(&to->faults, line, err) < 0)
            return -1;
    to->journal = TAKE(from->journal);
    free(to->logs_path);
    to->logs_path = TAKE(from->logs_path);
    nemesis_hand_record_to(t->nemesis, to->history);
    return 0;
}

/* Sets the target of a run with --system, and the knobs that it has kept. */
static void
trial_name_target(const struct trial_spec *spec, json_t *root)
{
    const struct scenario *s = spec->scenario;
    json_t *system = system_path_pinned(spec->system_option), *value;
    json_auto_t *knobs = json_object();
    const char *name;

    json_object_foreach (s->knobs, name, value) {
        if (json_equal(json_get_path(s->system_params, "knobs", name), value))
            json_object_set(knobs, name, value);
    }
    if (json_object_size(knobs) > 0)
        system = json_pack("{s:o, s:O}", "name", system, "knobs", knobs);
    json_object_update_new(root, json_pack("{s:o, s:s*, s:I}", "system", system,
                                           "provider", spec->provider_option,
                                           "nodes", (json_int_t)s->node_count));
}

static void
trial_name_load(const struct scenario *s, json_t *root)
{
    json_t *given = json_object_get(root, "workload");
    json_t *workload = json_is_object(given)
                           ? json_copy(given)
                           : json_pack("{s:s}", "name", s->workload);

    json_object_update_new(workload, json_pack("{s:I, s:f}", "clients",
                                               (json_int_t)s->client_count,
                                               "rate", s->rate));
    json_object_set_new(root, "workload", workload);
    if (!s->adaptive_rate)
        json_object_del(root, SCENARIO_ADAPTIVE_KEY);
}

char *
trial_scenario_text(const struct trial_spec *spec)
{
    const struct scenario *s = spec->scenario;
    struct error ignored = {0}; /* it was loaded before */
    json_auto_t *given = yaml_load_text("", s->text, strlen(s->text), &ignored);
    json_auto_t *root = json_copy(given);

    if (spec->system_option != NULL)
        trial_name_target(spec, root);
    else if (s->named_system != NULL)
        json_object_set_new(root, "system", json_deep_copy(s->named_system));
    if (spec->knob_options != NULL)
        json_object_set_new(
            root, "system",
            knobs_apply(json_deep_copy(json_object_get(root, "system"))
                            ?: json_string(s->system),
                        spec->knob_options));
    if (spec->load_changed)
        trial_name_load(s, root);
    system_paths_pin(json_object_get(root, "system"));
    return root == NULL || json_equal(root, given)
               ? xstrdup(s->text)
               : json_dumps(root, JSON_INDENT(2));
}

static int
trial_add_inputs(struct trial *t, struct bundle *bundle, struct error *err)
{
    const struct scenario *s = t->spec.scenario;
    json_auto_t *plan = plan_secrets_hide(plan_to_json(&t->plan));
    /* A guest has the text from its host, and a replay compares its hash. */
    CLEANUP_FREE char *text =
        t->deployment->spec.provider == &provider_deterministic_ops
            ? xstrdup(s->text)
            : trial_scenario_text(&t->spec);
    json_auto_t *build = scenario_build_params(s);
    json_auto_t *masked = secrets_mask_description(s->system_params);

    inventory_hash(build, bundle_dir(bundle));
    if (bundle_add_json(bundle, "plan.json", plan, err) < 0 ||
        bundle_add(bundle, "scenario.yaml", text, strlen(text), err) < 0)
        return -1;
    return bundle_add_json(bundle, "system.json", masked, err);
}

int
trial_open_bundle(struct trial *t, const char *output, struct error *err)
{
    struct monitor *monitor = t->deployment->monitor;
    CLEANUP(trial_close_records)
    struct trial_records next = {
        .bundle =
            bundle_new(output, t->spec.scenario->id, t->started_wall_ns, err)};
    bool moves = t->records.history != NULL;
    int result = 0;

    if (next.bundle == NULL || trial_add_inputs(t, next.bundle, err) < 0 ||
        trial_open_files(t, &next, bundle_dir(next.bundle), NULL, err) < 0)
        return -1;
    if (moves) {
        monitor_suspend(monitor);
        downstream_suspend(trial_cluster(t)->downstream);
        result = trial_move_records(t, &next, err);
        downstream_resume(trial_cluster(t)->downstream,
                          result == 0 ? next.history : t->records.history);
        monitor_resume(monitor,
                       result == 0 ? next.history : t->records.history);
    }
    if (result < 0)
        return -1;
    trial_close_records(&t->records);
    t->records = next;
    next = (struct trial_records){0};
    if (trial_open_companions(t, err) < 0)
        return -1;
    return moves ? 0
                 : trial_open_journal(t, bundle_dir(t->records.bundle), err);
}

int
trial_judge_scratch(struct trial *t, struct error *err)
{
    const struct analyzer_options options = {.origin = ORIGIN_RUN};

    if (trial_phase_seal(t, err) < 0)
        return -1;
    return trial_analyse(t, options, err);
}

struct analysis *
trial_analyze_part(const struct trial *t,
                   const struct analyzer_options *options,
                   bool (*wanted)(void *ctx, const struct event *e), void *ctx)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/part.ordeal", t->deployment->runtime_dir);
    json_auto_t *meta = trial_history_meta(t);
    struct analysis *analysis = NULL;
    struct error err = {0};
    struct history_writer *w =
        history_writer_open(path, meta, clock_monotonic(), &err);

    if (w == NULL ||
        history_copy(t->records.history_path, w, wanted, ctx, &err) < 0)
        history_writer_abandon(w);
    else if (history_seal(w, &err) == 0)
        analyzer_run(path, options, &analysis, &err);
    unlink(path);
    return analysis;
}
