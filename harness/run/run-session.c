/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of a run in which commands say what happens: 'ordeal fault', 'load'
 * and 'finish' ask the process that holds the cluster, by
 * deployment/control.h. That of 'up' comes in the place of load and
 * nemesis; after 'run --keep' it follows the verdict, and nothing more is
 * judged.
 *
 *   {"do":"state"}, which asks no node
 *   {"do":"list"} {"do":"facts"} {"do":"in force"} {"do":"heal","id":3}
 *   {"do":"inject","fault":"kill","target":"n1","params":{},"die_after":""}
 *   {"do":"load","workload":"register","clients":8,"rate":50} {"do":"rest"}
 *   {"do":"ask","function":"write","args":{"key":1,"value":5},"node":"n2"}
 *   {"do":"check"} {"do":"save"} {"do":"finish","columns":80}
 *
 * Faults are recorded as in any run.  The records are in the runtime directory;
 * with the first load, which says how they are judged, they move to a bundle.
 * From then on the history is checked as it grows. Each action also becomes a
 * step, for 'save' and for the bundle's scenario.
 *
 * Failure modes: a load that cannot begin leaves a bundle that says so; the
 * cluster stays up to look at it.
 */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "analyzer/analysis.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/output.h"
#include "base/signals.h"
#include "base/text/json-redact.h"
#include "deployment/clusters.h"
#include "deployment/control.h"
#include "harness/run/parts.h"
#include "harness/run/progress.h"
#include "harness/run/run-internal.h"
#include "harness/run/run-shell.h"
#include "harness/run/session/manual.h"
#include "harness/run/session/recorder.h"
#include "harness/run/session/saved.h"
#include "harness/run/session/wrong-reads.h"
#include "harness/run/slips.h"
#include "harness/trial/live-judge.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/target.h"
#include "nemesis/node/fanout.h"
#include "nodes/cluster.h"
#include "workloads/by-hand.h"
#include "workloads/catalog.h"

#define SESSION_POLL_NS (50 * NS_PER_MS)
/* For a connection to a node; emulated ones take a second when they are busy.
 */
#define SESSION_LOOK_NS (5 * NS_PER_S)

struct session {
    struct run *run;
    struct trial *t;
    struct control *control;
    bool waiting;       /* a run stands still, and waits for 'finish' */
    bool judged;        /* it was before: there is no load */
    bool finishing;     /* 'finish' came */
    char die_after[64]; /* stage after which this process dies, for tests */
    struct manual manual;
    struct recorder recorder;
    struct wrong_reads wrong_reads;
    struct live_judge *judge; /* NULL before the first operation */
};

/* ---- records ---- */

/* For tests of recovery: the driver is gone, right after this step. */
static void
session_stepped(void *ctx, enum fault_stage stage)
{
    const struct session *s = ctx;

    if (strcmp(s->die_after, fault_stage_names[stage]) == 0)
        raise(SIGKILL);
}

static void
session_open(struct session *s)
{
    manual_open(&s->manual, s->t,
                (struct nemesis_options){.stepped = session_stepped, .ctx = s});
    recorder_init(&s->recorder, &s->manual.aliases);
}

static void
session_release(struct session *s)
{
    live_judge_stop(s->judge);
    recorder_release(&s->recorder);
    wrong_reads_release(&s->wrong_reads);
    manual_release(&s->manual);
}

/* Precedes each action, so that its step names the nodes by their roles. */
static void
session_begin_step(struct session *s)
{
    recorder_begin(&s->recorder, clock_now_ns(&s->t->since.clock));
    recorder_failover(&s->recorder, manual_look(&s->manual, ~(node_set)0));
}

/* ---- clients ---- */

static int
session_choose_workload(struct trial *t, const char *name, const json_t *params,
                        struct error *err)
{
    const char *chosen = name == NULL ? t->workload->ops->name : name;
    const struct workload_ops *ops = workload_find(chosen);
    struct workload *workload;

    if (parts_check_served(trial_system(t), chosen, err) < 0 ||
        slips_check(t->spec.scenario, chosen, err) < 0)
        return -1;
    if (ops != NULL && trial_system(t)->one_capability &&
        strcmp(ops->capability, t->workload->ops->capability) != 0)
        return error_set(err, ERROR_CONFIG,
                         "this cluster was started to serve '%s': 'ordeal up "
                         "--workload %s' starts one for this workload",
                         t->workload->ops->capability, ops->name);
    workload = workload_new(trial_system(t), chosen, params, t->spec.seed,
                            (unsigned)t->spec.scenario->client_count, err);
    if (workload == NULL)
        return error_wrap(err, "workload %s", chosen);
    t->workload->ops->free(t->workload);
    t->workload = workload;
    free(t->spec.scenario->workload);
    t->spec.scenario->workload = xstrdup(workload->ops->name);
    json_decref(t->spec.scenario->workload_params);
    t->spec.scenario->workload_params = json_deep_copy(params);
    return 0;
}

/* Tells 'ordeal watch' where to look. */
static int
session_publish(struct session *s, const char *note, const char *path,
                struct error *err)
{
    trial_write_status(s->t, "running");
    return clusters_note_path(s->t->deployment->runtime_dir, note, path, err);
}

static int
session_begin_load(struct session *s, const json_t *request, struct error *err)
{
    struct trial *t = s->t;
    json_int_t clients = json_get_int(request, "clients");
    const json_t *rate = json_object_get(request, "rate");
    json_t *params = json_object_get(request, "params");
    json_auto_t *none = json_object();

    if (clients < 0 || clients > CLIENT_COUNT_MAX)
        return error_set(err, ERROR_CONFIG, "clients: 1 to %d",
                         CLIENT_COUNT_MAX);
    trial_status_stop(t); /* its thread reads the workload and the records */
    if (clients > 0)
        t->spec.scenario->client_count = (uint64_t)clients;
    if (rate != NULL)
        t->spec.scenario->rate = json_number_value(rate);
    if (session_choose_workload(t, json_get_string(request, "workload"),
                                params == NULL ? none : params, err) < 0 ||
        trial_open_bundle(t, s->run->options->output, err) < 0)
        return -1;
    if (session_publish(s, CLUSTER_BUNDLE, bundle_dir(t->records.bundle), err) <
            0 ||
        trial_verify(t, err) < 0) {
        trial_mark(t, STATUS_INFRA, "the load could not start: %s", err->text);
        return -1;
    }
    s->manual.first_ns = clock_now_ns(&t->since.clock);
    s->judge = live_judge_start(t->records.history_path, t->records.history,
                                NULL, NULL);
    return 0;
}

static int
session_may_load(const struct session *s, struct error *err)
{
    if (s->judged)
        return error_set(err, ERROR_CONFIG,
                         "this cluster is kept from a run that has its "
                         "verdict; 'ordeal up' makes one to load");
    if (s->t->load == NULL && s->t->records.bundle != NULL)
        return error_set(err, ERROR_CONFIG,
                         "the load could not start; 'ordeal finish' or 'down' "
                         "ends the cluster");
    return 0;
}

static int
session_load(struct session *s, const json_t *request, struct error *err)
{
    struct trial *t = s->t;
    const char *name = json_get_string(request, "workload");
    const json_t *rate = json_object_get(request, "rate");

    if (session_may_load(s, err) < 0)
        return -1;
    if (t->load != NULL && name != NULL &&
        strcmp(name, t->workload->ops->name) != 0)
        return error_set(err, ERROR_CONFIG,
                         "clients of '%s' have run here, and a verdict covers "
                         "one workload: 'ordeal finish' gives it",
                         t->workload->ops->name);
    if (t->load != NULL && json_object_get(request, "clients") != NULL)
        return error_set(err, ERROR_CONFIG,
                         "the number of clients stays; --rate can be changed");
    if (t->load == NULL && session_begin_load(s, request, err) < 0)
        return -1;
    session_begin_step(s);
    if (rate != NULL)
        load_set_rate(t->load, json_number_value(rate));
    if (!s->manual.loading && json_get_bool(request, "stop"))
        trial_stop_watch(t);
    if (manual_load(&s->manual, err) < 0)
        return -1;
    recorder_load(&s->recorder, load_rate(t->load));
    return 0;
}

static int
session_rest(struct session *s, struct error *err)
{
    session_begin_step(s);
    recorder_load(&s->recorder, STEP_LOAD_NONE);
    return manual_rest(&s->manual, err);
}

/* Whose clients have the function, among those that the system serves; once
 * clients were at work it is theirs. */
static const struct workload_ops *
session_workload_for(const struct trial *t, const char *function)
{
    const struct workload_ops *const *w = workload_registry;

    if (t->load != NULL || trial_system(t)->one_capability ||
        json_get_path(t->workload->own, "operations", function) != NULL ||
        by_hand_has(t->workload->ops->capability, function))
        return t->workload->ops;
    while (*w != NULL && !(by_hand_has((*w)->capability, function) &&
                           system_serves(trial_system(t), (*w)->capability)))
        w++;
    return *w == NULL ? t->workload->ops : *w;
}

/* Returns the withheld violations that 'before' lacks. */
static json_t *
session_new_withheld(struct session *s, json_t *before)
{
    json_t *withheld = live_judge_withheld(s->judge), *reason;
    const char *checker;

    json_object_foreach (before, checker, reason)
        json_object_del(withheld, checker);
    return withheld;
}

/* Checks the history now, and returns the findings that 'before' lacks. One
 * that has occurred once more is returned with "again", unless clients of the
 * load may have caused that. */
static json_t *
session_new_findings(struct session *s, const json_t *before)
{
    json_t *found = json_array(), *f;
    json_auto_t *all = NULL;
    struct error err = {0};
    size_t i;

    if (s->judge != NULL)
        analysis_free(live_judge_check(s->judge, &err));
    if (err.kind != ERROR_NONE)
        log_warning("check", "%s, continuing", err.text);
    all = live_judge_findings(s->judge);
    json_array_foreach (all, i, f) {
        const json_t *old =
            json_array_find(before, "signature", json_get_text(f, "signature"));

        json_object_set_new(f, "again", json_boolean(old != NULL));
        if (old == NULL ||
            (!s->manual.loading &&
             json_get_int(f, "count") > json_get_int(old, "count")))
            json_array_append(found, f);
    }
    return found;
}

static uint64_t
session_event_count(const struct session *s)
{
    struct history_stat stat;

    history_writer_stat(s->t->records.history, &stat);
    return stat.event_count;
}

/* Adds the finding of the operation since the event 'from', if an earlier wrong
 * read hides it. */
static void
session_uncover(struct session *s, uint64_t from, bool mutation, json_t *found)
{
    const struct event_span span = {from, session_event_count(s)};

    if (json_array_size(found) == 0)
        json_array_append_new(
            found, wrong_reads_find_hidden(&s->wrong_reads, s->t, span));
    if (json_array_size(found) > 0 && !mutation)
        wrong_reads_add(&s->wrong_reads, span);
}

/* One operation, which counts for the verdict like those of the load. */
static json_t *
session_ask_node(struct session *s, const char *function, const json_t *args,
                 int node, struct error *err)
{
    struct trial *t = s->t;
    const struct workload_ops *w = session_workload_for(t, function);
    json_auto_t *load = json_pack("{s:s}", "workload", w->name);
    json_auto_t *before = live_judge_findings(s->judge);
    json_auto_t *withheld = live_judge_withheld(s->judge);
    struct manual_response r;
    const struct attempt_result *result = &r.answer.result;
    struct recorded_ask step;
    uint64_t from;
    json_t *found;

    if (manual_check_operation(trial_system(t), w->name, function, args, err) <
            0 ||
        (t->load == NULL && session_begin_load(s, load, err) < 0))
        return NULL;
    session_begin_step(s);
    from = session_event_count(s);
    if (manual_ask(&s->manual, function, args, node, &r, err) < 0)
        return NULL;
    found = session_new_findings(s, before);
    if (!s->manual.loading)
        session_uncover(s, from, r.mutation, found);
    step = (struct recorded_ask){
        .capability =
            t->workload->own != NULL ? NULL : t->workload->ops->capability,
        .function = function,
        .args = args,
        .result = result->kind == EVENT_OK ? r.result : NULL,
        .node = r.answer.node,
        .addressed = node >= 0,
        .violation = json_array_size(found) > 0,
        .faulted = s->manual.faulted};
    recorder_ask(&s->recorder, &step);
    return json_pack("{s:s, s:s, s:s, s:f, s:o, s:o, s:o}", "outcome",
                     event_kind_name(result->kind), "node",
                     trial_cluster(t)->nodes[r.answer.node].name, "error",
                     result->error ?: "", "ms",
                     (double)r.answer.took_ns / (double)NS_PER_MS, "result",
                     r.result, "findings", found, "withheld",
                     session_new_withheld(s, withheld));
}

/* Returns the node of a name, or of an alias such as "former-primary". */
static int
session_find_node(struct session *s, const char *name, struct error *err)
{
    struct aliases *a = &s->manual.aliases;
    int node = manual_node(a->layout, a->node_count, name);
    CLEANUP_FREE char *resolved = NULL, *alias = NULL;

    if (node >= 0)
        return node;
    session_begin_step(s);
    resolved = aliases_resolve(a, name);
    node = manual_node(a->layout, a->node_count, resolved ?: "");
    if (node < 0)
        return error_set(err, ERROR_CONFIG, "no node '%s'", name);
    alias = aliases_name(a, (node_set)1 << node);
    if (node_set_has(aliases_primaries(a), (unsigned)node) &&
        !string_is(alias, name))
        return error_set(err, ERROR_CONFIG,
                         "no node '%s': n%d is still the primary", name,
                         node + 1);
    return node;
}

static json_t *
session_ask(struct session *s, const json_t *request, struct error *err)
{
    const char *name = json_get_string(request, "node");
    int node = -1;

    if (session_may_load(s, err) < 0 ||
        (name != NULL && (node = session_find_node(s, name, err)) < 0))
        return NULL;
    return session_ask_node(s, json_get_text(request, "function"),
                            json_object_get(request, "args"), node, err);
}

static json_t *
session_load_facts(const struct session *s)
{
    const struct trial *t = s->t;
    struct load_stats stats = {0};

    if (t->load == NULL)
        return json_null();
    load_stats(t->load, &stats);
    return json_pack(
        "{s:s, s:b, s:I, s:f, s:I, s:I, s:I, s:f, s:f, s:s}", "workload",
        t->workload->ops->name, "at_work", (int)s->manual.loading, "clients",
        (json_int_t)t->spec.scenario->client_count, "rate", load_rate(t->load),
        "ok", (json_int_t)stats.attempts[EVENT_OK], "fail",
        (json_int_t)stats.attempts[EVENT_FAIL], "unknown",
        (json_int_t)stats.attempts[EVENT_UNKNOWN], "median_ms",
        (double)load_latency_ns(t->load, 50) / 1e6, "slowest_ms",
        (double)load_latency_ns(t->load, 100) / 1e6, "bundle",
        bundle_dir(t->records.bundle));
}

/* ---- what is there ---- */

/* Each call on a machine that is off or hangs would take its whole timeout. */
static bool
session_node_answers(struct deployment *d, unsigned node, struct error *err)
{
    struct remote probe;
    bool answers;

    provider_remote(&d->provider, node, &probe);
    answers =
        remote_open(&probe, clock_now_ns(clock_monotonic()) + SESSION_LOOK_NS,
                    err) == 0;
    remote_close(&probe);
    return answers;
}

struct session_look {
    struct trial *t;
    json_t *nodes[NODE_COUNT_MAX];
};

static int
session_look_at(void *ctx, unsigned i, struct error *err)
{
    static const char *const roles[] = {"unreachable", "primary", "backup",
                                        "other"};
    struct session_look *look = ctx;
    struct trial *t = look->t;
    const struct cluster *c = trial_cluster(t);
    struct system_node node = system_node(trial_system(t), c, i, t->remotes);
    struct system_status status = {0};
    struct process_id process = {0};
    bool known;

    if (system_ask(trial_system(t), c, i, NS_PER_S, &status, err) < 0)
        status.role = ROLE_UNKNOWN;
    known = (status.role != ROLE_UNKNOWN ||
             session_node_answers(t->deployment, i, err)) &&
            trial_system(t)->process->look(&node, &process, err) == 0;
    look->nodes[i] = json_pack(
        "{s:s, s:s, s:I, s:I, s:i, s:b, s:s, s:s}", "node", c->nodes[i].name,
        "role", roles[status.role], "term", (json_int_t)status.term, "commit",
        (json_int_t)status.commit_index, "pid", process.pid, "stopped",
        (int)process.stopped, "boot_id", process.boot_id, "error",
        known ? "" : err->text);
    return 0;
}

static json_t *
session_facts(struct session *s)
{
    struct trial *t = s->t;
    unsigned count = trial_cluster(t)->node_count;
    struct session_look look = {.t = t};
    struct error err = {0};
    json_t *nodes = json_array();

    fanout(node_set_all(count), session_look_at, &look, &err);
    for (unsigned i = 0; i < count; i++)
        json_array_append_new(nodes, look.nodes[i]);
    return json_pack("{s:o, s:o, s:o, s:s}", "nodes", nodes, "faults",
                     nemesis_hand_facts(t->nemesis), "load",
                     session_load_facts(s), "records",
                     t->records.bundle == NULL ? t->deployment->runtime_dir
                                               : bundle_dir(t->records.bundle));
}

/* 'seconds' is the time of the lines in 'logs'.  Of a run that waits for
 * 'finish' the faults are its own thread's. */
static json_t *
session_state(const struct session *s)
{
    struct trial *t = s->t;
    const struct cluster *c = trial_cluster(t);

    return json_pack(
        "{s:s, s:o, s:f, s:o, s:b, s:o, s:o, s:o, s:o}", "workload",
        t->workload->ops->name, "nodes",
        node_set_to_json(c, node_set_all(c->node_count)), "seconds",
        (double)clock_now_ns(&t->since.clock) / (double)NS_PER_S, "logs",
        json_string(t->records.logs_path), "stands_still",
        (int)trial_is_frozen(t), "faults",
        s->waiting ? json_array() : nemesis_hand_in_force(t->nemesis), "load",
        session_load_facts(s), "findings", live_judge_findings(s->judge),
        "withheld", live_judge_withheld(s->judge));
}

/* ---- requests ---- */

static void
session_record_fault(struct session *s, const json_t *answer,
                     const json_t *params)
{
    const struct system *system = trial_system(s->t);
    const struct cluster *c = trial_cluster(s->t);
    const char *service = json_get_string(params, FAULT_SERVICE);
    struct recorded_fault step = {
        .id = (uint64_t)json_get_int(answer, "id"),
        .name = json_get_text(answer, "fault"),
        .params = params,
        .fixed = service != NULL && system->parts == NULL &&
                 (node_set_all(c->node_count) &
                  ~system_service_nodes(system,
                                        system_select(system, service))) != 0,
        .confirmed =
            json_get_is(answer, "result", proof_name(PROOF_CONFIRMED))};
    struct error ignored = {0};

    node_set_from_json(c, json_object_get(answer, "nodes"), &step.nodes,
                       &ignored);
    recorder_fault(&s->recorder, &step);
}

static json_t *
session_inject(struct session *s, const json_t *request, struct error *err)
{
    const char *fault = json_get_string(request, "fault");
    const char *target = json_get_string(request, "target");
    json_t *params = json_object_get(request, "params"), *answer;
    CLEANUP_FREE char *nodes = NULL;

    if (fault == NULL || target == NULL || !json_is_object(params)) {
        error_set(err, ERROR_CONFIG, "inject: fault, target or params missing");
        return NULL;
    }
    snprintf(s->die_after, sizeof(s->die_after), "%s",
             json_get_text(request, "die_after"));
    session_begin_step(s);
    if (strstr(target, "backup-") != NULL) /* faults know the other roles */
        nodes = aliases_resolve(&s->manual.aliases, target);
    answer = manual_inject(&s->manual, fault, nodes ?: target, params, err);
    if (answer != NULL)
        session_record_fault(s, answer, params);
    return answer;
}

static json_t *
session_heal(struct session *s, uint64_t id, struct error *err)
{
    json_t *answer;

    session_begin_step(s);
    answer = nemesis_hand_heal(s->t->nemesis, id, err);
    if (json_get_is(answer, "result", proof_name(PROOF_CONFIRMED)))
        recorder_heal(&s->recorder, id);
    return answer;
}

static json_t *
session_check(struct session *s, struct error *err)
{
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;

    if (session_may_load(s, err) < 0)
        return NULL;
    if (s->judge == NULL) {
        error_set(err, ERROR_CONFIG,
                  "no operation was sent yet, so there is nothing to check; "
                  "use 'put', 'get', 'ask' or 'load'");
        return NULL;
    }
    analysis = live_judge_check(s->judge, err);
    return analysis == NULL
               ? NULL
               : json_pack("{s:o, s:o}", "analysis", analysis_save(analysis),
                           "findings", live_judge_findings(s->judge));
}

static json_t *
session_save(struct session *s, struct error *err)
{
    json_auto_t *steps = NULL, *copy = NULL;
    bool masked;

    if (session_may_load(s, err) < 0 ||
        (steps = recorder_write(&s->recorder, clock_now_ns(&s->t->since.clock),
                                err)) == NULL)
        return NULL;
    copy = json_deep_copy(steps); /* the recorder shares their arguments */
    masked = json_redact(copy);
    return json_pack("{s:o, s:o, s:s*, s:b}", "scenario",
                     saved_scenario(&s->t->spec, copy, false), "findings",
                     session_new_findings(s, NULL), "bug", s->t->spec.bug,
                     "masked", masked);
}

/* What follows is said to the command, which waits for the verdict. */
static json_t *
session_finish(struct session *s, const json_t *request, int *keep_fd,
               struct error *err)
{
    if (s->judged || s->t->records.bundle == NULL) {
        error_set(
            err, ERROR_CONFIG,
            s->judged
                ? "the run that left this cluster has its verdict; "
                  "'ordeal down' ends it"
                : "no clients have run, so there is nothing to check: 'ordeal "
                  "load' starts some, 'ordeal down' ends the cluster");
        return NULL;
    }
    fflush(NULL);
    dup2(*keep_fd, STDOUT_FILENO);
    s->run->finish_columns = (unsigned)json_get_int(request, "columns");
    s->finishing = true;
    return json_pack("{s:s}", "bundle", bundle_dir(s->t->records.bundle));
}

/* Of a run that stopped at a violation: it ends as it would have, here. */
static json_t *
session_go_on(struct session *s)
{
    s->finishing = true;
    return json_pack("{s:s, s:b}", "bundle", bundle_dir(s->t->records.bundle),
                     "run", 1);
}

static json_t *
session_dispatch(struct session *s, const json_t *request, int *keep_fd,
                 struct error *err)
{
    struct nemesis *nemesis = s->t->nemesis;
    const char *what = json_get_string(request, "do");

    if (what == NULL)
        what = "";
    if (strcmp(what, "state") == 0)
        return session_state(s);
    if (!s->waiting && strcmp(what, "check") == 0)
        return session_check(s, err);
    if (!s->waiting && strcmp(what, "save") == 0)
        return session_save(s, err);
    if (trial_is_frozen(s->t) && strcmp(what, "finish") != 0) {
        error_set(err, ERROR_CONFIG,
                  "a violation was seen, and all nodes are paused; 'ordeal "
                  "finish' resumes them and gives the verdict");
        return NULL;
    }
    if (s->waiting)
        return session_go_on(s);
    if (strcmp(what, "list") == 0)
        return run_fault_list(&s->t->world);
    if (strcmp(what, "facts") == 0)
        return session_facts(s);
    if (strcmp(what, "in force") == 0)
        return nemesis_hand_in_force(nemesis);
    if (strcmp(what, "inject") == 0)
        return session_inject(s, request, err);
    if (strcmp(what, "heal") == 0)
        return session_heal(s, (uint64_t)json_get_int(request, "id"), err);
    if (strcmp(what, "load") == 0)
        return session_load(s, request, err) < 0 ? NULL : session_load_facts(s);
    if (strcmp(what, "ask") == 0)
        return session_ask(s, request, err);
    if (strcmp(what, "rest") == 0)
        return session_rest(s, err) < 0 ? NULL : session_load_facts(s);
    if (strcmp(what, "finish") == 0)
        return session_finish(s, request, keep_fd, err);
    error_set(err, ERROR_CONFIG, "unknown request '%s'", what);
    return NULL;
}

static json_t *
session_do(void *ctx, const json_t *request, int *keep_fd, struct error *err)
{
    struct session *s = ctx;
    json_t *answer = session_dispatch(s, request, keep_fd, err);

    if (!s->waiting)
        recorder_end(&s->recorder, clock_now_ns(&s->t->since.clock));
    return answer;
}

json_t *
run_fault_list(const struct fault_world *w)
{
    const struct fault_ops *const *all = fault_all();
    json_t *list = json_array();

    for (size_t i = 0; all[i] != NULL; i++) {
        char keys[320];
        json_t *fault;

        fault_parameters(all[i], keys, sizeof(keys));
        fault =
            json_pack("{s:s, s:s, s:s, s:b, s:b, s:b}", "fault", all[i]->name,
                      "description", all[i]->description, "parameters", keys,
                      "takes_nodes_down", (int)all[i]->takes_nodes_down,
                      "breaks_durability", (int)all[i]->breaks_durability,
                      "reboots", (int)all[i]->reboots);
        if (w != NULL)
            json_object_set_new(fault, "available",
                                json_boolean(fault_available(all[i], w)));
        json_array_append_new(list, fault);
    }
    return list;
}

/* ---- the phase ---- */

static void
session_write_scenario(struct session *s)
{
    struct trial *t = s->t;
    struct error err = {0};
    json_auto_t *steps =
        recorder_write(&s->recorder, clock_now_ns(&t->since.clock), &err);
    json_auto_t *scenario = saved_scenario(&t->spec, steps, s->manual.loaded);
    CLEANUP_FREE char *text = saved_text(scenario, "", NULL, &err);

    if (text == NULL ||
        bundle_add(t->records.bundle, "scenario.yaml", text, strlen(text),
                   &err) < 0 ||
        steps == NULL) {
        trial_remark(t, "scenario.yaml does not repeat the session: %s",
                     err.text);
        printf("warning: scenario.yaml does not repeat the session: %s\n",
               err.text);
    }
}

/* For status.json, which 'ordeal watch' reads. */
static void
session_publish_findings(struct session *s)
{
    struct trial_progress *p = &s->t->progress;
    json_t *findings = live_judge_findings(s->judge);
    json_t *withheld = live_judge_withheld(s->judge);

    pthread_mutex_lock(&p->lock);
    json_decref(p->findings);
    json_decref(p->withheld);
    p->findings = findings;
    p->withheld = withheld;
    pthread_mutex_unlock(&p->lock);
}

static void
session_serve(struct session *s)
{
    struct trial *t = s->t;

    while (!s->finishing && !signals_came()) {
        if (!s->judged && t->records.bundle == NULL)
            trial_status_start(t);
        control_serve(s->control, SESSION_POLL_NS, session_do, s);
        session_publish_findings(s);
        if (!manual_tend(&s->manual))
            break;
        if (trial_is_frozen(t))
            trial_stop_report(t);
    }
}

int
run_session(struct trial *t, struct error *err)
{
    CLEANUP(session_release) struct session s = {.run = t->spec.ctx, .t = t};
    int result;

    t->progress.in_runtime_dir = true;
    session_open(&s);
    s.control = control_open(t->deployment->runtime_dir, err);
    if (s.control == NULL ||
        session_publish(&s, CLUSTER_OUTPUT, output_chosen(), err) < 0 ||
        s.run->options->by_hand->ready(t->deployment->runtime_dir, err) < 0) {
        control_close(s.control);
        return -1;
    }
    session_serve(&s);
    control_close(s.control);
    if (t->records.bundle == NULL)
        trial_status_stop(t);
    trial_stop_end(t);
    result = manual_rest(&s.manual, err);
    if (t->load == NULL || s.manual.first_ns == 0)
        return result;
    t->verdict.cut_short = !s.finishing;
    if (t->verdict.cut_short)
        trial_mark(t, STATUS_INSUFFICIENT, "ended before 'ordeal finish'");
    manual_write_plan(&s.manual);
    session_write_scenario(&s);
    manual_read_written(&s.manual);
    return result;
}

/* Names the cluster after its scenario or its bundle. It listens first, so that
 * a command that finds the name is answered. */
static const char *
session_claim_name(struct session *s, struct trial *t, struct error *err)
{
    const char *names[] = {t->spec.scenario->id, bundle_id(t->records.bundle)};

    s->control = control_open(t->deployment->runtime_dir, err);
    for (size_t i = 0; s->control != NULL && i < ARRAY_LEN(names); i++)
        if (clusters_claim(t->deployment->runtime_dir, names[i], err) == 0)
            return names[i];
    return NULL;
}

void
run_wait_frozen(struct run *run)
{
    struct trial *t = run->trial;
    struct session s = {.run = run, .t = t, .waiting = true};
    struct run_shell shell = {0};
    struct error err = {0};
    const char *name = session_claim_name(&s, t, &err);

    if (name == NULL) {
        log_warning("run", "%s, continuing", err.text);
        control_close(s.control);
        return;
    }
    run->shell_open = true;
    progress_clear_line();
    fprintf(stderr,
            "all nodes are paused for inspection from this host; their "
            "files are in %s; 'ordeal finish --cluster %s' or Ctrl-C resumes "
            "them and gives the verdict\n",
            t->deployment->runtime_dir, name);
    if (!run->options->quiet)
        run_shell_open(&shell, name);
    while (!s.finishing && !signals_came()) {
        control_serve(s.control, SESSION_POLL_NS, session_do, &s);
        run->shell_open = run_shell_is_open(&shell);
    }
    run->inspected = true;
    control_close(s.control);
    run_shell_close(&shell);
    run->shell_open = false;
}

/* Replaces the finished trial by a manual one, whose times go on. */
static int
session_follow_trial(struct run *run, struct error *err)
{
    CLEANUP_FREE char *logs = xstrdup(run->trial->records.logs_path);
    struct clock_since since = run->trial->since;

    trial_free(run->trial);
    run->spec.manual = true;
    run->trial = trial_new(&run->deployment, &run->spec, err);
    if (run->trial == NULL)
        return -1;
    clock_since_init(&run->trial->since, since.of, since.zero_ns);
    if (trial_open_scratch(run->trial, NULL, err) < 0)
        return -1;
    free(run->trial->records.logs_path);
    run->trial->records.logs_path = TAKE(logs);
    return 0;
}

void
run_keep(struct run *run)
{
    CLEANUP(session_release) struct session s = {.run = run, .judged = true};
    struct error err = {0};
    const char *claimed = session_claim_name(&s, run->trial, &err);
    CLEANUP_FREE char *name = claimed == NULL ? NULL : xstrdup(claimed);

    if (name == NULL || session_follow_trial(run, &err) < 0) {
        log_warning("run", "the cluster cannot be kept: %s", err.text);
    } else {
        s.t = run->trial;
        session_open(&s);
        fprintf(stderr,
                "the cluster is kept as '%s': 'ordeal status', 'ordeal ssh "
                "n1', 'ordeal fault list'; Ctrl-C or 'ordeal down' ends it\n",
                name);
        session_serve(&s);
    }
    control_close(s.control);
}
