/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of a run in which commands say what happens: 'ordeal fault', 'load'
 * and 'finish' ask the process that holds the cluster, by
 * harness/deployment/control.h. That of 'up' comes in the place of load and
 * nemesis; after 'run --keep' it follows the verdict, and nothing more is
 * judged.
 *
 *   {"do":"state"}, which asks no node
 *   {"do":"list"} {"do":"facts"} {"do":"in force"} {"do":"heal","id":3}
 *   {"do":"inject","fault":"kill","target":"n1","params":{},"die_after":""}
 *   {"do":"load","workload":"register","clients":8,"rate":50} {"do":"rest"}
 *   {"do":"ask","function":"write","args":{"key":1,"value":5},"node":"n2"}
 *   {"do":"finish"}
 *
 * Faults are recorded as in any run.  The records are in the runtime directory;
 * with the first load, which says how they are judged, they move to a bundle.
 *
 * Failure modes: a load that cannot begin leaves a bundle that says so; the
 * cluster stays up to look at it.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "harness/base/arena.h"
#include "harness/base/file.h"
#include "harness/base/log.h"
#include "harness/base/signals.h"
#include "harness/deployment/clusters.h"
#include "harness/deployment/control.h"
#include "harness/provider/cluster.h"
#include "harness/run/progress.h"
#include "harness/run/run-internal.h"
#include "harness/run/run-shell.h"
#include "nemesis/fault/target.h"
#include "nemesis/node/fanout.h"
#include "workloads/by-hand.h"

#define SESSION_POLL_NS (50 * NS_PER_MS)
/* For a connection to a node; emulated ones take a second when they are busy.
 */
#define SESSION_LOOK_NS (5 * NS_PER_S)
/* Until 'finish' or a signal. */
#define SESSION_LOAD_NS (365 * 86400 * NS_PER_S)

struct session {
    struct run *r;
    struct control *control;
    bool waiting;       /* a run stands still, and waits for 'finish' */
    bool judged;        /* it was before: there is no load */
    bool finishing;     /* 'finish' came */
    bool loading;       /* clients are at work */
    char die_after[64]; /* stage after which this process dies, for tests */
    int64_t first_ns;   /* on the clock of the run, when clients began; */
    int64_t last_ns;    /* and ended */
    unsigned asked;     /* operations by hand */
};

/* ---- records ---- */

/* For tests of recovery: the driver is gone, right after this step. */
static void
session_stepped(void *ctx, const char *stage)
{
    const struct session *s = ctx;

    if (strcmp(s->die_after, stage) == 0)
        raise(SIGKILL);
}

/* By hand everything may be tried that is to be seen breaking. */
static void
session_plan(struct run *r)
{
    const struct fault_ops *const *all = fault_all();
    json_t *names = json_array();

    for (size_t i = 0; all[i] != NULL; i++)
        json_array_append_new(names, json_string(all[i]->name));
    plan_release(&r->plan);
    r->plan = (struct plan){.seed = r->seed,
                            .node_count = r->site.provider.cluster.node_count,
                            .concurrent_max = PLAN_CONCURRENT_MAX,
                            .nodes_down_max = NODE_COUNT_MAX,
                            .durability_max = NODE_COUNT_MAX,
                            .beyond_budget = true,
                            .share_nodes = json_pack("[o]", names)};
}

static int
session_open_records(struct session *s, struct error *err)
{
    struct run *r = s->r;
    const char *dir = r->site.runtime_dir;
    CLEANUP_FREE char *journal = xasprintf("%s/" RUN_SESSION_JOURNAL, dir);
    CLEANUP_FREE char *history = xasprintf("%s/" HISTORY_FILE_NAME, dir);
    CLEANUP_FREE char *faults = xasprintf("%s/" BUNDLE_FAULTS, dir);
    json_auto_t *meta = json_pack("{s:s, s:s, s:i}", "system", r->system->name,
                                  "scenario", r->scenario->id, "zero_ns", 0);

    r->journal = journal_open(journal, err);
    if (r->journal == NULL)
        return -1;
    r->history = history_writer_open(history, meta, &r->since.clock, err);
    if (r->history == NULL)
        return -1;
    r->faults_file = fopen(faults, "ae");
    if (r->faults_file == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", faults);
    return 0;
}

static int
session_open(struct session *s, struct error *err)
{
    struct run *r = s->r;

    session_plan(r);
    run_make_world(r);
    if (session_open_records(s, err) < 0)
        return -1;
    r->nemesis =
        nemesis_new(&(struct nemesis_options){.world = &r->world,
                                              .plan = &r->plan,
                                              .journal = r->journal,
                                              .history = r->history,
                                              .faults = r->faults_file,
                                              .stepped = session_stepped,
                                              .ctx = s});
    s->control = control_open(r->site.runtime_dir, err);
    return s->control == NULL ? -1 : 0;
}

/* The events of a sealed history, with their times, into another. */
static int
session_copy_history(const char *from, struct history_writer *to,
                     struct error *err)
{
    struct history_reader *reader = history_reader_open(from, err);
    struct event event;
    int result;

    if (reader == NULL)
        return -1;
    while ((result = history_next(reader, &event, err)) == 1)
        if (history_append(to, &event, HISTORY_BUFFERED, err) < 0) {
            result = -1;
            break;
        }
    history_reader_free(reader);
    return result;
}

/* From the runtime directory into the bundle that was just made. */
static int
session_move_records(struct run *r, struct history_writer *before,
                     struct error *err)
{
    CLEANUP_FREE char *history =
        xasprintf("%s/" HISTORY_FILE_NAME, r->site.runtime_dir);
    CLEANUP_FREE char *faults =
        xasprintf("%s/" BUNDLE_FAULTS, r->site.runtime_dir);
    CLEANUP_FREE char *path = bundle_path(r->bundle, BUNDLE_FAULTS, err);
    CLEANUP_FREE char *text = NULL;
    size_t len = 0;

    if (history_seal(before, err) < 0 || path == NULL ||
        session_copy_history(history, r->history, err) < 0)
        return -1;
    fclose(r->faults_file);
    text = file_read(faults, COLLECT_FILE_BYTES_MAX, &len, err);
    r->faults_file = fopen(path, "ae");
    if (text == NULL || r->faults_file == NULL ||
        fwrite(text, 1, len, r->faults_file) != len)
        return error_set(err, ERROR_ENVIRONMENT, "%s: not written", path);
    nemesis_hand_record_to(r->nemesis, r->history, r->faults_file);
    return 0;
}

/* ---- clients ---- */

static int
session_choose_workload(struct run *r, const char *name, const json_t *params,
                        struct error *err)
{
    const struct workload_ops *ops =
        name == NULL ? r->workload_ops : workload_find(name);
    struct workload *workload;

    if (ops == NULL)
        return error_set(err, ERROR_CONFIG, "no workload '%s'", name);
    if (!system_serves(r->system, ops->capability))
        return error_set(err, ERROR_CONFIG,
                         "system '%s' has no capability '%s', which workload "
                         "'%s' needs",
                         r->system->name, ops->capability, ops->name);
    if (r->system->one_capability &&
        strcmp(ops->capability, r->system_options.capability) != 0)
        return error_set(err, ERROR_CONFIG,
                         "this cluster was started to serve '%s': 'ordeal up "
                         "--workload %s' starts one for this workload",
                         r->system_options.capability, ops->name);
    workload =
        ops->new_(params, r->seed, (unsigned)r->scenario->client_count, err);
    if (workload == NULL)
        return error_wrap(err, "workload %s", ops->name);
    r->workload->ops->free(r->workload);
    r->workload = workload;
    r->workload_ops = ops;
    free(r->scenario->workload);
    r->scenario->workload = xstrdup(ops->name);
    json_decref(r->scenario->workload_params);
    r->scenario->workload_params = json_deep_copy(params);
    return 0;
}

static int
session_begin_load(struct session *s, const json_t *request, struct error *err)
{
    struct run *r = s->r;
    json_int_t clients =
        json_integer_value(json_object_get(request, "clients"));
    const json_t *rate = json_object_get(request, "rate");
    json_t *params = json_object_get(request, "params");
    json_auto_t *none = json_object();
    struct history_writer *before = r->history;

    if (clients < 0 || clients > CLIENT_COUNT_MAX)
        return error_set(err, ERROR_CONFIG, "clients: 1 to %d",
                         CLIENT_COUNT_MAX);
    if (clients > 0)
        r->scenario->client_count = (uint64_t)clients;
    if (rate != NULL)
        r->scenario->rate = json_number_value(rate);
    if (session_choose_workload(
            r, json_string_value(json_object_get(request, "workload")),
            params == NULL ? none : params, err) < 0 ||
        run_open_bundle(r, err) < 0)
        return -1;
    if (session_move_records(r, before, err) < 0 ||
        run_phase_verify(r, err) < 0) {
        run_mark(r, STATUS_INFRA, "the load could not start: %s", err->text);
        return -1;
    }
    s->first_ns = clock_now_ns(&r->since.clock);
    return 0;
}

static int
session_may_load(const struct session *s, struct error *err)
{
    if (s->judged)
        return error_set(err, ERROR_CONFIG,
                         "this cluster is kept from a run that has its "
                         "verdict; 'ordeal up' makes one to load");
    if (s->r->load == NULL && s->r->bundle != NULL)
        return error_set(err, ERROR_CONFIG,
                         "the load could not start; 'ordeal finish' or 'down' "
                         "ends the cluster");
    return 0;
}

static int
session_load(struct session *s, const json_t *request, struct error *err)
{
    struct run *r = s->r;
    const char *name = json_string_value(json_object_get(request, "workload"));
    const json_t *rate = json_object_get(request, "rate");

    if (session_may_load(s, err) < 0)
        return -1;
    if (r->load != NULL && name != NULL &&
        strcmp(name, r->workload_ops->name) != 0)
        return error_set(err, ERROR_CONFIG,
                         "clients of '%s' have run here, and a verdict covers "
                         "one workload: 'ordeal finish' gives it",
                         r->workload_ops->name);
    if (r->load != NULL && json_object_get(request, "clients") != NULL)
        return error_set(err, ERROR_CONFIG,
                         "the number of clients stays; --rate can be changed");
    if (r->load == NULL && session_begin_load(s, request, err) < 0)
        return -1;
    if (rate != NULL)
        load_set_rate(r->load, json_number_value(rate));
    if (s->loading)
        return 0;
    if (json_is_true(json_object_get(request, "stop")) &&
        run_stop_watch(r, err) < 0)
        return -1;
    if (load_start(r->load, clock_now_ns(r->clock) + SESSION_LOAD_NS, err) < 0)
        return -1;
    s->loading = true;
    run_live_start(r);
    return 0;
}

static int
session_rest(struct session *s, struct error *err)
{
    if (!s->loading)
        return 0;
    s->loading = false;
    s->last_ns = clock_now_ns(&s->r->since.clock);
    load_cancel(s->r->load);
    return run_end_load(s->r, err);
}

/* Whose clients have the function, among those that the system serves; once
 * clients were at work it is theirs. */
static const struct workload_ops *
session_workload_for(const struct run *r, const char *function)
{
    const struct workload_ops *const *w = workload_registry;

    if (r->load != NULL || r->system->one_capability ||
        by_hand_has(r->workload_ops->capability, function))
        return r->workload_ops;
    while (*w != NULL && !(by_hand_has((*w)->capability, function) &&
                           system_serves(r->system, (*w)->capability)))
        w++;
    return *w == NULL ? r->workload_ops : *w;
}

static json_t *
session_answer(struct session *s, const struct load_answer *answer)
{
    const struct attempt_result *result = &answer->result;

    s->asked++;
    s->last_ns = clock_now_ns(&s->r->since.clock);
    return json_pack("{s:s, s:s, s:s, s:f, s:o}", "outcome",
                     event_kind_name(result->kind), "node",
                     s->r->site.provider.cluster.nodes[answer->node].name,
                     "error", result->error == NULL ? "" : result->error, "ms",
                     (double)answer->took_ns / (double)NS_PER_MS, "result",
                     fields_to_json(&result->fields));
}

/* One operation, which counts for the verdict like those of the load. */
static json_t *
session_ask_node(struct session *s, const char *function, const json_t *args,
                 int node, struct error *err)
{
    struct run *r = s->r;
    const struct workload_ops *w = session_workload_for(r, function);
    json_auto_t *load = json_pack("{s:s}", "workload", w->name);
    struct load_answer answer;
    struct operation op;
    struct rng root, rng;
    struct arena a;
    json_t *ret = NULL;

    rng_init(&root, r->seed);
    rng = rng_fork(&root, "by hand", s->asked);
    arena_init(&a);
    if (by_hand_operation(w->capability, function, args, &rng, &a, &op, err) ==
            0 &&
        (r->load != NULL || session_begin_load(s, load, err) == 0) &&
        load_ask(r->load, &op, node, &answer, err) == 0)
        ret = session_answer(s, &answer);
    arena_release(&a);
    return ret;
}

static json_t *
session_ask(struct session *s, const json_t *request, struct error *err)
{
    const char *function =
        json_string_value(json_object_get(request, "function"));
    const char *name = json_string_value(json_object_get(request, "node"));
    const struct node *node =
        name == NULL ? NULL : cluster_node(&s->r->site.provider.cluster, name);

    if (session_may_load(s, err) < 0)
        return NULL;
    if (function == NULL || (name != NULL && node == NULL)) {
        error_set(err, ERROR_CONFIG, "no node '%s'", name == NULL ? "" : name);
        return NULL;
    }
    return session_ask_node(s, function, json_object_get(request, "args"),
                            node == NULL ? -1 : (int)node->index, err);
}

static json_t *
session_load_facts(const struct session *s)
{
    const struct run *r = s->r;
    struct load_stats stats = {0};

    if (r->load == NULL)
        return json_null();
    load_stats(r->load, &stats);
    return json_pack(
        "{s:s, s:b, s:I, s:f, s:I, s:I, s:I, s:f, s:f, s:s}", "workload",
        r->workload_ops->name, "at_work", (int)s->loading, "clients",
        (json_int_t)r->scenario->client_count, "rate", load_rate(r->load), "ok",
        (json_int_t)stats.attempts[EVENT_OK], "fail",
        (json_int_t)stats.attempts[EVENT_FAIL], "unknown",
        (json_int_t)stats.attempts[EVENT_UNKNOWN], "median_ms",
        (double)load_latency_ns(r->load, 50) / 1e6, "slowest_ms",
        (double)load_latency_ns(r->load, 100) / 1e6, "bundle",
        bundle_dir(r->bundle));
}

/* ---- what is there ---- */

/* Each call on a machine that is off or hangs would take its whole timeout. */
static bool
session_node_answers(struct site *site, unsigned node, struct error *err)
{
    struct remote probe;
    bool answers;

    provider_remote(&site->provider, node, &probe);
    answers = remote_open(&probe, clock_now_ns(site->clock) + SESSION_LOOK_NS,
                          err) == 0;
    remote_close(&probe);
    return answers;
}

struct session_look {
    struct run *r;
    json_t *nodes[NODE_COUNT_MAX];
};

static int
session_look_at(void *ctx, unsigned i, struct error *err)
{
    static const char *const roles[] = {"unreachable", "primary", "backup",
                                        "other"};
    struct session_look *look = ctx;
    struct run *r = look->r;
    const struct cluster *c = &r->site.provider.cluster;
    struct system_node node = {c, i, &r->nemesis_remotes[i], r->system, NULL};
    struct system_status status = {0};
    struct process_id process = {0};
    bool known;

    if (system_ask(r->system, c, i, NS_PER_S, &status, err) < 0)
        status.role = ROLE_UNKNOWN;
    known = (status.role != ROLE_UNKNOWN ||
             session_node_answers(&r->site, i, err)) &&
            r->system->process->look(&node, &process, err) == 0;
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
    struct run *r = s->r;
    unsigned count = r->site.provider.cluster.node_count;
    struct session_look look = {.r = r};
    struct error err = {0};
    json_t *nodes = json_array();

    fanout(((node_set)1 << count) - 1, session_look_at, &look, &err);
    for (unsigned i = 0; i < count; i++)
        json_array_append_new(nodes, look.nodes[i]);
    return json_pack("{s:o, s:o, s:o, s:s}", "nodes", nodes, "faults",
                     nemesis_hand_facts(r->nemesis), "load",
                     session_load_facts(s), "records",
                     r->bundle == NULL ? r->site.runtime_dir
                                       : bundle_dir(r->bundle));
}

/* 'seconds' is the time of the lines in 'logs'.  Of a run that waits for
 * 'finish' the faults are its own thread's. */
static json_t *
session_state(const struct session *s)
{
    struct run *r = s->r;
    const struct cluster *c = &r->site.provider.cluster;
    bool run_logs = s->judged || s->waiting;

    return json_pack(
        "{s:s, s:o, s:f, s:o, s:b, s:o, s:o}", "workload",
        r->workload_ops->name, "nodes",
        node_set_to_json(c, node_set_all(c->node_count)), "seconds",
        (double)clock_now_ns(&r->since.clock) / (double)NS_PER_S, "logs",
        json_sprintf("%s/" NODE_LOGS_FILE,
                     run_logs ? bundle_dir(r->bundle) : r->site.runtime_dir),
        "stands_still", (int)run_stands_still(r), "faults",
        s->waiting ? json_array() : nemesis_hand_in_force(r->nemesis), "load",
        session_load_facts(s));
}

/* ---- requests ---- */

static json_t *
session_inject(struct session *s, const json_t *request, struct error *err)
{
    const char *fault = json_string_value(json_object_get(request, "fault"));
    const char *target = json_string_value(json_object_get(request, "target"));
    const char *die = json_string_value(json_object_get(request, "die_after"));
    json_t *params = json_object_get(request, "params");

    if (fault == NULL || target == NULL || !json_is_object(params)) {
        error_set(err, ERROR_CONFIG, "inject: fault, target or params missing");
        return NULL;
    }
    snprintf(s->die_after, sizeof(s->die_after), "%s", die == NULL ? "" : die);
    return nemesis_hand_inject(s->r->nemesis, fault, target, params, err);
}

/* What follows is said to the command, which waits for the verdict. */
static json_t *
session_finish(struct session *s, int *keep_fd, struct error *err)
{
    if (s->judged || s->r->bundle == NULL) {
        error_set(
            err, ERROR_CONFIG,
            s->judged
                ? "the run that left this cluster has its verdict; "
                  "'ordeal down' ends it"
                : "no clients have run, so there is nothing to judge: 'ordeal "
                  "load' starts some, 'ordeal down' ends the cluster");
        return NULL;
    }
    fflush(NULL);
    dup2(*keep_fd, STDOUT_FILENO);
    s->finishing = true;
    return json_pack("{s:s}", "bundle", bundle_dir(s->r->bundle));
}

/* Of a run that stopped at a violation: it ends as it would have, here. */
static json_t *
session_go_on(struct session *s)
{
    s->finishing = true;
    return json_pack("{s:s, s:b}", "bundle", bundle_dir(s->r->bundle), "run",
                     1);
}

static json_t *
session_do(void *ctx, const json_t *request, int *keep_fd, struct error *err)
{
    struct session *s = ctx;
    struct nemesis *nemesis = s->r->nemesis;
    const char *what = json_string_value(json_object_get(request, "do"));

    if (what == NULL)
        what = "";
    if (strcmp(what, "state") == 0)
        return session_state(s);
    if (run_stands_still(s->r) && strcmp(what, "finish") != 0) {
        error_set(err, ERROR_CONFIG,
                  "a violation was seen, and all nodes stand still; 'ordeal "
                  "finish' lets them go on and gives the verdict");
        return NULL;
    }
    if (s->waiting)
        return session_go_on(s);
    if (strcmp(what, "list") == 0)
        return run_fault_list(&s->r->world);
    if (strcmp(what, "facts") == 0)
        return session_facts(s);
    if (strcmp(what, "in force") == 0)
        return nemesis_hand_in_force(nemesis);
    if (strcmp(what, "inject") == 0)
        return session_inject(s, request, err);
    if (strcmp(what, "heal") == 0)
        return nemesis_hand_heal(
            nemesis,
            (uint64_t)json_integer_value(json_object_get(request, "id")), err);
    if (strcmp(what, "load") == 0)
        return session_load(s, request, err) < 0 ? NULL : session_load_facts(s);
    if (strcmp(what, "ask") == 0)
        return session_ask(s, request, err);
    if (strcmp(what, "rest") == 0)
        return session_rest(s, err) < 0 ? NULL : session_load_facts(s);
    if (strcmp(what, "finish") == 0)
        return session_finish(s, keep_fd, err);
    error_set(err, ERROR_CONFIG, "unknown request '%s'", what);
    return NULL;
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

/* ---- the scenario that does the same again ---- */

static json_t *
session_named(const char *name, const json_t *params)
{
    json_t *all = json_pack("{s:s}", "name", name);

    json_object_update(all, (json_t *)params);
    return all;
}

static json_t *
session_scenario(const struct session *s)
{
    const struct run *r = s->r;
    const struct scenario *made = r->scenario;
    json_t *load = session_named(made->workload, made->workload_params);

    json_object_set_new(load, "clients",
                        json_integer((json_int_t)made->client_count));
    json_object_set_new(load, "rate", json_real(load_rate(r->load)));
    return json_pack(
        "{s:s, s:s, s:o, s:o, s:o, s:I, s:o, s:o, s:{s:i}}", "id", made->id,
        "description", "What was done by hand, at the same moments.",
        "provider", session_named(made->provider, made->provider_params),
        "system", session_named(made->system, made->system_params), "workload",
        load, "nodes", (json_int_t)made->node_count, "window",
        json_sprintf("%" PRId64 "ms", r->window_ns / NS_PER_MS), "nemesis",
        nemesis_hand_schedule(r->nemesis, r->started_ns + s->first_ns,
                              r->started_ns + s->last_ns),
        "evidence", "operations", 1);
}

/* Into the bundle, with its plan. */
static int
session_write_scenario(struct session *s, struct error *err)
{
    struct run *r = s->r;
    json_auto_t *scenario = session_scenario(s), *json = NULL;
    CLEANUP_FREE char *text = json_dumps(scenario, JSON_INDENT(2));
    CLEANUP_FREE char *whole = xasprintf("%s\n", text);
    struct plan plan = {0};
    int result;

    if (bundle_add(r->bundle, "scenario.yaml", whole, strlen(whole), err) < 0)
        return -1;
    if (plan_build(json_object_get(scenario, "nemesis"), r->seed, r->window_ns,
                   (unsigned)r->scenario->node_count, &plan, err) < 0)
        return error_wrap(err, "what was done cannot be planned");
    json = plan_to_json(&plan);
    result = bundle_add_json(r->bundle, "plan.json", json, err);
    plan_release(&plan);
    return result;
}

/* ---- the phase ---- */

static void
session_serve(struct session *s)
{
    struct run *r = s->r;

    while (!s->finishing && !signals_came()) {
        control_serve(s->control, SESSION_POLL_NS, session_do, s);
        nemesis_hand_tend(r->nemesis);
        if (s->loading)
            run_network_look(r);
        if (s->loading && load_failed(r->load))
            break;
        if (run_stands_still(r))
            run_stop_tell(r);
    }
}

int
run_phase_session(struct run *r, struct error *err)
{
    struct session s = {.r = r};
    struct error replay = {0};
    int result;

    if (session_open(&s, err) < 0 ||
        r->options->by_hand->ready(r->site.runtime_dir, err) < 0) {
        control_close(s.control);
        return -1;
    }
    session_serve(&s);
    control_close(s.control);
    run_stop_end(r);
    result = session_rest(&s, err);
    if (r->load == NULL || s.first_ns == 0)
        return result;
    r->window_ns = s.last_ns - s.first_ns + PLAN_HEAL_RESERVE_NS;
    r->scenario->window_ns = r->window_ns;
    r->cut_short = !s.finishing;
    if (s.asked > 0)
        run_remark(r,
                   "%u operations were sent by hand; scenario.yaml does not "
                   "repeat them",
                   s.asked);
    if (r->cut_short)
        run_mark(r, STATUS_INSUFFICIENT, "ended before 'ordeal finish'");
    if (session_write_scenario(&s, &replay) < 0)
        run_remark(r, "scenario.yaml does not repeat it: %s", replay.text);
    return result;
}

/* So that commands can name it: by its scenario, or by its bundle. */
static const char *
session_claim_name(struct run *r, struct error *err)
{
    const char *names[] = {r->scenario->id, bundle_id(r->bundle)};

    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (clusters_claim(r->site.runtime_dir, names[i], err) == 0)
            return names[i];
    return NULL;
}

/* To the shell: the progress line rests. */
static void
session_lend_terminal(struct run *r, bool lent)
{
    pthread_mutex_lock(&r->lock);
    r->shell_open = lent;
    pthread_mutex_unlock(&r->lock);
}

void
run_wait_still(struct run *r)
{
    struct session s = {.r = r, .waiting = true};
    struct run_shell shell = {0};
    struct error err = {0};
    const char *name = session_claim_name(r, &err);

    s.control = name == NULL ? NULL : control_open(r->site.runtime_dir, &err);
    if (s.control == NULL) {
        log_warning("run", "%s, continuing", err.text);
        return;
    }
    session_lend_terminal(r, true);
    progress_clear_line();
    fprintf(stderr,
            "all nodes stand still, to be looked at from this host; their "
            "files are in %s; 'ordeal finish --cluster %s' or Ctrl-C lets "
            "them go on to the verdict\n",
            r->site.runtime_dir, name);
    if (!r->options->quiet)
        run_shell_open(&shell, name);
    while (!s.finishing && !signals_came()) {
        control_serve(s.control, SESSION_POLL_NS, session_do, &s);
        session_lend_terminal(r, run_shell_is_open(&shell));
    }
    r->looked_at = true;
    control_close(s.control);
    run_shell_close(&shell);
    session_lend_terminal(r, false);
}

/* The records of the run are in its bundle, which is whole. */
static void
session_forget_run(struct run *r)
{
    load_free(TAKE(r->load));
    nemesis_free(TAKE(r->nemesis));
    journal_close(TAKE(r->journal));
    if (r->faults_file != NULL)
        fclose(TAKE(r->faults_file));
}

void
run_keep(struct run *r)
{
    struct session s = {.r = r, .judged = true};
    struct error err = {0};
    const char *name = session_claim_name(r, &err);

    session_forget_run(r);
    if (name == NULL || session_open(&s, &err) < 0) {
        log_warning("run", "the cluster cannot be kept: %s", err.text);
    } else {
        fprintf(stderr,
                "the cluster is kept as '%s': 'ordeal status', 'ordeal ssh "
                "n1', 'ordeal fault list'; Ctrl-C or 'ordeal down' ends it\n",
                name);
        session_serve(&s);
    }
    control_close(s.control);
}
