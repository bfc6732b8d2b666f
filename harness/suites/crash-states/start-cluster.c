/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts all nodes on a crash state, as a trial whose history is the recorded
 * run's up to the crash, then the crash, and then reads. Nothing is written,
 * since that could hide a loss. The checkers decide, as in any trial.
 *
 * Failure modes: what fails for a reason of ours is an error. A failure that
 * the host may explain, and a read without an answer, leave the state
 * undecided, unless its table or queue has vanished.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "artifacts/faults.h"
#include "artifacts/state-record.h"
#include "base/json-get.h"
#include "base/process.h"
#include "base/signals.h"
#include "deployment/deploy.h"
#include "deployment/keeper.h"
#include "deployment/monitor.h"
#include "harness/suites/crash-states/crash-start.h"
#include "harness/trial/live-judge.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/target.h"
#include "systems/program/session.h"

#define CLUSTER_COPY_TIMEOUT_NS (120 * NS_PER_S)
#define CLUSTER_READ_TIMEOUT_NS (2 * NS_PER_S)
#define CLUSTER_READ_PATIENCE_NS (15 * NS_PER_S)
#define CLUSTER_READ_PAUSE_NS (500 * NS_PER_MS)

/* In their order. */
static const enum fault_stage restart_stages[] = {
    FAULT_STAGE_JOURNALLED, FAULT_STAGE_INJECTED,
    FAULT_STAGE_PROVED,     FAULT_STAGE_PROVED_BEFORE_HEAL,
    FAULT_STAGE_HEALED,     FAULT_STAGE_PROVED_HEALED};

struct restart_fault {
    int64_t id;
    const char *kind;
    node_set nodes;
    enum fault_stage stage; /* the last of those that it has passed */
};

struct restart {
    struct recording *recording;
    const struct crash_state *state;
    struct trial *trial;
    int64_t fault_id;                     /* the highest so far */
    LIST_OF(struct restart_fault) faults; /* in the arena of the trial */
    unsigned answerer;                    /* of the last read */
    bool refuses;                         /* the state's node serves no reads */
    bool unread;
};

/* ---- the records before the start ---- */

static bool
restart_is_before(void *ctx, const struct event *e)
{
    const struct restart *r = ctx;

    return e->time_ns <= r->state->crashes[0].at_ns;
}

static struct restart_fault *
restart_fault(struct restart *r, int64_t id, const char *kind)
{
    struct arena *a = &r->trial->verdict.arena;
    struct restart_fault *added;

    FOR_EACH (f, r->faults)
        if (f->id == id)
            return f;
    added = LIST_ADD(r->faults, arena_alloc(a, sizeof(*added)));
    *added = (struct restart_fault){.id = id, .kind = arena_strdup(a, kind)};
    return added;
}

static int
restart_copy_line(struct restart *r, const struct fault_line *line,
                  struct error *err)
{
    const struct cluster *c = trial_cluster(r->trial);

    r->fault_id = MAX(r->fault_id, line->id);
    if (line->time_ns > r->state->crashes[0].at_ns)
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(restart_stages); i++) {
        struct restart_fault *f;

        if (line->stage != restart_stages[i])
            continue;
        f = restart_fault(r, line->id, line->fault ?: "");
        f->stage = line->stage;
        for (unsigned k = 0; line->nodes != NULL && k < c->node_count; k++)
            if (strings_have(line->nodes, c->nodes[k].name))
                f->nodes |= (node_set)1 << k;
    }
    return fault_log_append(&r->trial->records.faults, line, err);
}

static int
restart_record_stage(struct restart *r, const struct restart_fault *f,
                     enum fault_stage stage, struct error *err)
{
    const struct cluster *c = trial_cluster(r->trial);
    bool proves = stage == FAULT_STAGE_PROVED ||
                  stage == FAULT_STAGE_PROVED_BEFORE_HEAL ||
                  stage == FAULT_STAGE_PROVED_HEALED;
    CLEANUP(strings_release) struct strings nodes = {0};
    struct fault_line line = {.id = f->id,
                              .fault = (char *)f->kind,
                              .stage = stage,
                              .nodes = &nodes,
                              .result = proves ? FAULT_RESULT_CONFIRMED
                                               : FAULT_RESULT_NONE};
    struct event e = {.process = HISTORY_PROCESS_NONE,
                      .kind = EVENT_FAULT,
                      .function = f->kind};
    CLEANUP(arena_release) struct arena a = {0};
    struct value names[NODE_COUNT_MAX];

    for (unsigned i = 0; i < node_set_count(f->nodes); i++) {
        const char *name = c->nodes[node_set_at(f->nodes, i)].name;

        strings_append(&nodes, name);
        names[i] = (struct value){.type = VALUE_STRING,
                                  .string = {name, strlen(name)}};
    }
    fields_set_int(&a, &e.fields, "id", f->id);
    fault_stage_set(&a, &e.fields, stage);
    fields_set_list(&a, &e.fields, "nodes", names, nodes.count);
    if (proves)
        fields_set_string(&a, &e.fields, "result",
                          fault_result_names[line.result]);
    if (history_append(r->trial->records.history, &e, HISTORY_BUFFERED, err) <
        0)
        return -1;
    line.time_ns = e.time_ns;
    return fault_log_append(&r->trial->records.faults, &line, err);
}

static void
restart_add_crash(struct restart *r, enum cut_policy policy, node_set nodes)
{
    if (nodes != 0)
        restart_fault(r, ++r->fault_id,
                      policy == CUT_KEEP ? "kill" : "power-cut")
            ->nodes = nodes;
}

/* The crashes get all their stages. Faults that were active end with them. */
static int
restart_complete_faults(struct restart *r, struct error *err)
{
    FOR_EACH (f, r->faults) {
        for (size_t i = 0; i < ARRAY_LEN(restart_stages); i++) {
            enum fault_stage stage = restart_stages[i];

            if (stage > f->stage &&
                (f->stage == FAULT_STAGE_NONE || stage >= FAULT_STAGE_HEALED) &&
                restart_record_stage(r, f, stage, err) < 0)
                return -1;
        }
    }
    return 0;
}

static int
restart_carry_over(struct restart *r, struct error *err)
{
    const struct crash_state *s = r->state;
    node_set all = node_set_all(r->recording->node_count),
             own = (node_set)1 << s->node;
    node_set first =
        s->all_nodes || s->crashes[0].policy == CUT_KEEP ? all : own;
    json_auto_t *captures = session_load_captures(
        r->recording->system, r->recording->bundle, s->crashes[0].at_ns);
    CLEANUP(fault_lines_release)
    struct fault_lines lines = faults_load_lines(r->recording->bundle);
    int result = 0;

    FOR_EACH (line, lines)
        if (result == 0)
            result = restart_copy_line(r, line, err);
    restart_add_crash(r, CUT_KEEP, all & ~first);
    for (unsigned i = 0; i < s->crash_count; i++)
        restart_add_crash(r, s->crashes[i].policy, i == 0 ? first : own);
    if (result == 0)
        result = history_copy(r->recording->bundle, r->trial->records.history,
                              restart_is_before, r, err);
    if (result == 0)
        result = restart_complete_faults(r, err);
    if (result == 0)
        result = session_restore(trial_cluster(r->trial), captures, err);
    list_release(&r->faults.list);
    return result;
}

/* ---- the reads ---- */

/* Repeats a failed read at each node, while one says that its table or queue
 * has vanished. After the recovery time, that object is lost. */
static int
restart_await_object(struct restart *r, const struct workload_step *step,
                     int64_t began_ns, struct load_answer *answer,
                     struct error *err)
{
    struct trial *t = r->trial;
    node_set nodes = trial_client_nodes(t);
    struct patience wait = patience_begin(t, trial_recovery_ns(t));

    wait.began_ns = began_ns;
    for (;;) {
        bool vanished = false;

        for (unsigned i = 0; i < node_set_count(nodes); i++) {
            const struct load_request once = {.step = step,
                                              .node = node_set_at(nodes, i)};

            if (load_send(t->load, &once, answer, err) < 0)
                return -1;
            if (answer->result.kind == EVENT_OK)
                return 0;
            vanished |= answer->result.vanished;
        }
        if (!vanished || signals_came())
            return 0;
        if (patience_is_over(&wait))
            break;
        clock_sleep_ns(clock_monotonic(), CLUSTER_READ_PAUSE_NS);
    }
    trial_note_unread(t, "a table or a queue was missing", began_ns, &wait);
    return 0;
}

/* The state's node is asked too, since it may lack what the others have. */
static int
restart_read(struct restart *r, const struct workload_step *step,
             struct error *err)
{
    int64_t began_ns = clock_now_ns(clock_monotonic());
    const struct load_request request = {.step = step,
                                         .node = r->answerer,
                                         .until_ns = began_ns +
                                                     CLUSTER_READ_PATIENCE_NS,
                                         .persistent = true};
    enum event_kind kind = EVENT_OK;
    struct load_answer answer;

    if (r->unread || signals_came())
        return 0;
    if (load_send(r->trial->load, &request, &answer, err) < 0 ||
        (answer.result.kind != EVENT_OK &&
         restart_await_object(r, step, began_ns, &answer, err) < 0))
        return -1;
    r->answerer = answer.node;
    r->unread = answer.result.kind != EVENT_OK;
    if (!r->unread && !r->refuses && answer.node != r->state->node &&
        load_read(r->trial->load, 0, &step->op, r->state->node, &kind, err) < 0)
        return -1;
    r->refuses |= kind != EVENT_OK;
    return 0;
}

/* Reads what the run read, and what the workload finds by itself: answers may
 * name objects that no client ever heard of. */
static int
restart_read_all(struct restart *r, struct error *err)
{
    CLEANUP(arena_release) struct arena arena = {0};
    struct trial *t = r->trial;
    struct workload *w = t->workload;
    struct workload_step step;
    unsigned cursor = 0;
    int result = 0;

    r->answerer = node_set_at(trial_client_nodes(t), 0);
    /* A drain that times out would excuse any lost message. */
    r->refuses = !node_set_has(trial_client_nodes(t), r->state->node) ||
                 strcmp(w->ops->capability, "queue") == 0;
    trial_settle(t);
    trial_note_final_reads(t);
    for (size_t i = 0; result == 0 && i < r->recording->read_count; i++)
        result = restart_read(
            r, &(struct workload_step){.op = r->recording->reads[i]}, err);
    while (result == 0 && !r->unread && w->ops->sweep != NULL &&
           w->ops->sweep(w, &cursor, &arena, &step))
        result = restart_read(r, &step, err);
    return result;
}

/* ---- the trial ---- */

static int
restart_run(struct restart *r, struct error *err)
{
    struct trial *t = r->trial;
    struct deployment *d = t->deployment;
    const struct system *system = d->spec.system;
    struct load_options options = trial_load_options(t);
    struct error why = {0};

    options.client_count = 1;
    options.first_process = r->recording->process;
    options.attempt_timeout_ns = CLUSTER_READ_TIMEOUT_NS;
    if (restart_carry_over(r, err) < 0)
        return -1;
    t->keeper = keeper_new(d);
    d->monitor = monitor_new(d, t->records.history, t->records.logs_path,
                             &t->since.clock);
    /* Only a start in order waits for nodes to serve. */
    if (deploy_restart(trial_cluster(t), system, d->remotes, signals_came,
                       &why) < 0 &&
        system->parts == NULL && !system_has_init(system, true)) {
        *err = why;
        return -1;
    }
    /* This wait starts the roles with "restart" again. The next one decides. */
    if (system->parts != NULL && why.kind == ERROR_NONE)
        deployment_wait_ready(d, trial_recovery_ns(t), &why);
    monitor_end_start(d->monitor);
    keeper_start(t->keeper);
    if (trial_open_load(t, &options, err) < 0 || trial_phase_heal(t, err) < 0 ||
        (t->ending.all_serve && restart_read_all(r, err) < 0))
        return -1;
    return signals_came() ? error_set(err, ERROR_ENVIRONMENT, "interrupted")
                          : 0;
}

/* No client retries the operations that the crash has cut off. */
static const struct checker_result *
restart_find_unsure(const struct workload_result *result)
{
    FOR_EACH (checker, result->checkers)
        if (checker->verdict == CHECKED_UNKNOWN &&
            !string_is(checker->checker, "unresolved_ambiguity"))
            return checker;
    return NULL;
}

static void
restart_conclude(const struct restart *r, struct crash_outcome *o)
{
    const struct workload_result *result = trial_result(r->trial);
    const struct checker_result *guilty = result_first(result, CHECKED_INVALID);
    const struct checker_result *unsure = restart_find_unsure(result);

    if (guilty != NULL) {
        o->result =
            r->trial->ending.all_serve ? CRASH_VIOLATION : CRASH_DOES_NOT_SERVE;
        snprintf(o->checker, sizeof(o->checker), "%s", guilty->checker);
        snprintf(o->why, sizeof(o->why), "%s: %s", guilty->checker,
                 checker_result_text(guilty));
    } else if (unsure != NULL) {
        o->result = CRASH_UNDECIDED;
        snprintf(o->why, sizeof(o->why), "%s: %s", unsure->checker,
                 unsure->reason ?: "");
    } else if (r->unread || !r->trial->ending.all_serve) {
        o->result = CRASH_UNDECIDED;
        snprintf(o->why, sizeof(o->why), "not all reads were answered");
    }
}

static int
restart_in_scratch(struct restart *r, struct cluster_start *start,
                   struct error *err)
{
    struct trial *t = r->trial;
    struct deployment *d = t->deployment;
    CLEANUP_FREE char *scratch = xasprintf("%s/nodes", d->runtime_dir);

    if (trial_open_scratch(t, r->recording->meta, err) < 0 ||
        restart_run(r, err) < 0)
        return -1;
    keeper_stop(t->keeper);
    start->all_serve = t->ending.all_serve;
    if (!start->all_serve)
        start->outcome.exited = system_exited_nodes(
            d->spec.system, trial_cluster(t), d->remotes, ~(node_set)0);
    if (monitor_finish(d->monitor,
                       start->evidence == NULL ? scratch : start->evidence,
                       err) < 0)
        return -1;
    monitor_free(TAKE(d->monitor));
    if (trial_judge_scratch(t, err) < 0)
        return -1;
    restart_conclude(r, &start->outcome);
    return 0;
}

/* ---- evidence ---- */

static int
restart_copy(const struct trial *t, const char *name, const char *to,
             struct error *err)
{
    CLEANUP_FREE char *from =
        xasprintf("%s/%s", t->deployment->runtime_dir, name);
    const char *const argv[] = {"cp", "-R", "--", from, to, NULL};

    return process_must(argv, CLUSTER_COPY_TIMEOUT_NS, err);
}

static int
restart_write_evidence(const struct trial *t, const char *dir,
                       struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/analysis.json", dir);
    json_auto_t *saved = analysis_save(t->verdict.analysis);

    if (json_dump_file(saved, path, JSON_COMPACT) < 0)
        return error_set(err, ERROR_ENVIRONMENT, "%s cannot be written", path);
    return restart_copy(t, BUNDLE_HISTORY, dir, err);
}

static int
restart_phase_collect(struct trial *t, struct error *err)
{
    const char *dir = bundle_dir(t->records.bundle);

    if (restart_copy(t, BUNDLE_LOGS, dir, err) < 0)
        return -1;
    return restart_copy(t, "nodes", dir, err);
}

static int
restart_write_bundle(const struct restart *r, struct cluster_start *start,
                     struct error *err)
{
    static const struct trial_phase phases[] = {
        {STATE_PHASE, restart_phase_collect, 0, true, STATUS_INFRA},
        {"seal", trial_phase_seal, 0, true, STATUS_INFRA},
        {"analyse", trial_phase_analyse, 0, true, STATUS_INTERNAL},
        {"report", trial_phase_report, 0, true, STATUS_INTERNAL}};
    CLEANUP_FREE char *text = crash_state_text(r->state);
    struct trial *t = r->trial;
    CLEANUP(fault_lines_release)
    struct fault_lines lines = t->records.faults.lines;

    t->records.faults.lines = (struct fault_lines){0};
    for (unsigned i = 0; i < r->recording->node_count; i++)
        provider_power_off(&t->deployment->provider, i, &(struct error){0});
    if (start->control(start->ctx, start->outcome.result, err) < 0 ||
        trial_open_bundle(t, start->output, err) < 0 ||
        history_copy(t->deployment->runtime_dir, t->records.history, NULL, NULL,
                     err) < 0)
        return -1;
    FOR_EACH (line, lines)
        if (fault_log_append(&t->records.faults, line, err) < 0)
            return -1;
    analysis_free(TAKE(t->verdict.analysis));
    t->verdict.cut_short = true;
    t->verdict.minimum = (struct scenario_evidence){0};
    trial_remark(
        t, "all nodes restarted from the disks that run %s had at %.3f s: %s",
        basename(r->recording->bundle),
        (double)r->state->crashes[0].at_ns / NS_PER_S, text);
    for (size_t i = 0; i < ARRAY_LEN(phases); i++)
        trial_run_phase(t, &phases[i]);
    start->bundle = xstrdup(bundle_dir(t->records.bundle));
    return 0;
}

int
crash_start_cluster(struct recording *r, const struct crash_state *s,
                    struct cluster_start *start, struct error *err)
{
    CLEANUP_FREE char *disks = xasprintf("%s/disks", r->dir);
    json_auto_t *params = json_pack("{s:s}", "data", disks);
    CLEANUP(deployment_close)
    struct deployment d = {.spec = {.provider = r->provider,
                                    .system = r->system,
                                    .params = params,
                                    .id = r->run_id,
                                    .node_count = r->node_count,
                                    .client_count = 1,
                                    .cancelled = signals_came}};
    const struct trial_spec spec = {.scenario = r->scenario,
                                    .seed =
                                        (uint64_t)json_get_int(r->meta, "seed"),
                                    .window_ns = r->scenario->window_ns,
                                    .scenario_is_file = true,
                                    .manual = true};
    CLEANUP(trial_free_p) struct trial *t = NULL;
    struct restart restart = {.recording = r, .state = s};

    if (crash_state_prepare(r, s, node_set_all(r->node_count), disks,
                            &start->losses, err) < 0 ||
        deployment_provision(&d, err) < 0 ||
        (t = trial_new(&d, &spec, err)) == NULL)
        return -1;
    t->since.zero_ns -= s->crashes[0].at_ns + 1;
    restart.trial = t;
    if (restart_in_scratch(&restart, start, err) < 0)
        return -1;
    if (start->evidence != NULL)
        return restart_write_evidence(t, start->evidence, err);
    return start->output == NULL || start->outcome.checker[0] == '\0'
               ? 0
               : restart_write_bundle(&restart, start, err);
}

void
cluster_start_release(struct cluster_start *start)
{
    crash_losses_release(&start->losses);
    free(start->bundle);
}
