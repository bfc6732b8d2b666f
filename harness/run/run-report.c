/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The phases that turn what happened into evidence: collect from the nodes,
 * seal the history, analyse it, write the bundle.  They work on whatever
 * exists; none of them can hide what another found.
 */
#include "config.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

#include "analyzer/analyzer.h"
#include "harness/base/arena.h"
#include "harness/base/file.h"
#include "harness/base/log.h"
#include "harness/base/print.h"
#include "harness/base/process.h"
#include "harness/deployment/deploy.h"
#include "harness/deployment/digests.h"
#include "harness/run/progress.h"
#include "harness/run/run-internal.h"
#include "harness/scenario/claims.h"
#include "harness/scenario/expectation.h"

#define RUN_ANALYSE_DEADLINE_NS (240 * NS_PER_S)
#define RUN_REASONS_MAX 64
#define RUN_OPTION_WORDS_MAX 16
#define RUN_REMARKS_MAX 32

static bool
run_is(const json_t *string, const char *text)
{
    return json_is_string(string) &&
           strcmp(json_string_value(string), text) == 0;
}

/* Where in the plan it is: the numbers are those of plan.json. */
static void
run_status_faults(struct run *r, json_t *status)
{
    struct nemesis_summary summary;
    char current[NEMESIS_CURRENT_MAX];
    json_t *faults;

    if (r->nemesis == NULL)
        return;
    nemesis_summary(r->nemesis, &summary);
    nemesis_current(r->nemesis, current);
    faults = nemesis_summary_to_json(&summary);
    json_object_set_new(faults, "current", json_string(current));
    json_object_set_new(status, "faults", faults);
}

/* What clients got so far, and how long they go on. */
static void
run_status_load(struct run *r, json_t *status)
{
    int64_t left = r->phase_deadline_ns - clock_now_ns(r->clock);
    struct load_stats stats;

    if (r->load == NULL)
        return;
    load_stats(r->load, &stats);
    json_object_set_new(
        status, "attempts",
        json_pack("{s:I, s:I, s:I}", "ok", (json_int_t)stats.attempts[EVENT_OK],
                  "fail", (json_int_t)stats.attempts[EVENT_FAIL], "unknown",
                  (json_int_t)stats.attempts[EVENT_UNKNOWN]));
    if (strcmp(r->phase, "load") == 0)
        json_object_set_new(status, "left_ns",
                            json_integer(left > 0 ? left : 0));
}

void
run_write_status(struct run *r, const char *state)
{
    struct error err = {0};
    uint64_t ticks = 0;
    json_t *status;

    if (r->bundle == NULL)
        return;
    process_start_ticks(getpid(), &ticks);
    pthread_mutex_lock(&r->lock);
    status = json_pack(
        "{s:s, s:s, s:i, s:I, s:s, s:s, s:s, s:I, s:I, s:i, s:I, s:I}", "state",
        state, "phase", r->phase, "pid", (int)getpid(), "start_ticks",
        (json_int_t)ticks, "system", r->system->name, "scenario",
        r->scenario->id, "runtime_dir", r->site.runtime_dir, "seed",
        (json_int_t)r->seed, "updated_at_ns", (json_int_t)clock_wall_ns(),
        "client_hosts", (int)r->client_hosts, "time_ns",
        (json_int_t)clock_now_ns(&r->since.clock), "window_ns",
        (json_int_t)r->window_ns);
    if (r->seen_nodes != NULL)
        json_object_set(status, "nodes", r->seen_nodes);
    run_status_load(r, status);
    run_status_faults(r, status);
    pthread_mutex_unlock(&r->lock);
    if (bundle_set_status(r->bundle, status, &err) < 0 &&
        !atomic_exchange(&r->status_failed, true))
        log_warning("run", "%s, continuing", err.text);
    json_decref(status);
}

/* What only the provider has of a node: its console, for one. */
static void
run_collect_node(struct run *r, unsigned node, const char *nodes)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s/%s", nodes, r->site.provider.cluster.nodes[node].name);
    struct error err = {0};

    if (dir_make(dir, 0755, &err) < 0 ||
        provider_collect(&r->site.provider, node, dir, &err) < 0)
        log_warning("collect", "%s, continuing", err.text);
}

/* A note per node: its status and digest at the end, for the analyzer. */
static void
run_note_status(struct run *r, unsigned node)
{
    struct system_status status = {0};
    struct error err = {0};
    struct event note = {.kind = EVENT_NOTE,
                         .process = HISTORY_PROCESS_NONE,
                         .function = "status",
                         .node = r->site.provider.cluster.nodes[node].name};
    struct arena arena;

    if (r->history == NULL ||
        system_ask(r->system, &r->site.provider.cluster, node,
                   RUN_ASK_TIMEOUT_NS, &status, &err) < 0)
        return;
    if (status.role != ROLE_UNKNOWN)
        snprintf(r->recovery[node], sizeof(r->recovery[node]), "%s",
                 status.recovery);
    arena_init(&arena);
    fields_set_int(&arena, &note.fields, "role", status.role);
    fields_set_int(&arena, &note.fields, "term", (int64_t)status.term);
    fields_set_int(&arena, &note.fields, "commit",
                   (int64_t)status.commit_index);
    fields_set_string(&arena, &note.fields, "recovery", status.recovery);
    if (history_append(r->history, &note, HISTORY_BUFFERED, &err) < 0)
        log_warning("collect", "%s, continuing", err.text);
    arena_release(&arena);
}

/* A file of this host, where it is there and says anything. */
static int
run_collect_file(struct run *r, const char *from, const char *to,
                 struct error *err)
{
    CLEANUP_FREE char *text = NULL;
    size_t len = 0;

    if (!path_exists(from))
        return 0;
    text = file_read(from, COLLECT_FILE_BYTES_MAX, &len, err);
    if (text == NULL)
        return -1;
    return len == 0 ? 0 : bundle_add(r->bundle, to, text, len, err);
}

/* What programs of clients said, where there are any. */
static int
run_collect_clients(struct run *r, struct error *err)
{
    CLEANUP_FREE char *from =
        xasprintf("%s/" SYSTEM_CLIENTS_DIR, r->site.runtime_dir);
    struct dirent **entries;
    int count = scandir(from, &entries, NULL, alphasort), result = 0;

    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", from, entries[i]->d_name);
        CLEANUP_FREE char *to =
            xasprintf(SYSTEM_CLIENTS_DIR "/%s", entries[i]->d_name);

        if (result == 0 && entries[i]->d_name[0] != '.')
            result = run_collect_file(r, path, to, err);
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
    return result;
}

static void
run_remark_suspension(struct run *r)
{
    int64_t ns = clock_suspended_ns() - r->suspended_ns;

    if (ns > NS_PER_S)
        run_remark(r,
                   "this host was suspended for %lld s during the run: clocks "
                   "of guests jumped, and what was waited for came late",
                   (long long)(ns / NS_PER_S));
}

int
run_phase_collect(struct run *r, struct error *err)
{
    CLEANUP_FREE char *nodes = NULL;
    CLEANUP_FREE char *logs =
        xasprintf("%s/" NODE_LOGS_FILE, r->site.runtime_dir);
    struct error ignored = {0};

    run_remark_suspension(r);
    if (!r->site.cluster_made)
        return 0;
    node_logs_stop(TAKE(r->node_logs));
    nodes = xasprintf("%s/nodes", bundle_dir(r->bundle));
    if (dir_make(nodes, 0755, err) < 0)
        return -1;
    deploy_collect(&r->site.provider.cluster, r->system, r->site.remotes,
                   nodes);
    if (r->history != NULL)
        digests_note(r->system, &r->site.provider.cluster, r->history);
    for (unsigned i = 0; i < r->site.provider.cluster.node_count; i++) {
        run_note_status(r, i);
        run_collect_node(r, i, nodes);
    }
    run_judge_exits(r);
    run_network_collect(r);
    /* The logs of a cluster by hand are older than its bundle. */
    if (run_collect_file(r, logs, NODE_LOGS_FILE, &ignored) < 0 ||
        run_collect_clients(r, &ignored) < 0)
        log_warning("collect", "%s, continuing", ignored.text);
    return 0;
}

int
run_phase_seal(struct run *r, struct error *err)
{
    struct history_writer *history = r->history;

    r->history = NULL;
    return history == NULL ? 0 : history_seal(history, err);
}

int
run_phase_analyse(struct run *r, struct error *err)
{
    CLEANUP_FREE char *path = bundle_path(r->bundle, BUNDLE_HISTORY, err);
    struct analyzer_options options = {
        .deadline_ns = RUN_ANALYSE_DEADLINE_NS,
        .origin = ORIGIN_RUN,
        .core_wanted = true,
    };
    json_t *checkers;

    if (path == NULL || analyzer_run(path, &options, &r->analysis, err) < 0)
        return -1;
    checkers = json_object_get(r->analysis, "checkers");
    run_explain_unread(r);
    json_array_extend(checkers, r->own_checkers);
    run_judge_failure(r);
    return bundle_add_json(r->bundle, "analysis.json", r->analysis, err);
}

struct run_evidence {
    struct report_evidence items[16];
    size_t count;
};

static void
run_evidence_add(struct run_evidence *e, const char *name, uint64_t value,
                 uint64_t minimum)
{
    e->items[e->count++] = (struct report_evidence){.name = name,
                                                    .value = (int64_t)value,
                                                    .minimum = (int64_t)minimum,
                                                    .ok = value >= minimum};
}

static json_int_t
run_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

/* Functions that leave everything as it is, by how their names begin. */
static bool
run_only_reads(const char *function)
{
    static const char *const begins[] = {"read",  "get",     "watch",
                                         "drain", "dequeue", "tick"};

    for (size_t i = 0; i < ARRAY_LEN(begins); i++)
        if (strncmp(function, begins[i], strlen(begins[i])) == 0)
            return true;
    return false;
}

/* A system that refuses all writes answers every read alike, which proves
 * nothing of it. */
static void
run_weigh_changes(const struct run *r, const json_t *attempts,
                  struct run_evidence *e)
{
    json_t *functions = json_object_get(attempts, "by_function"), *counts;
    uint64_t asked = 0, changes = 0;
    const char *name;

    json_object_foreach (functions, name, counts) {
        if (run_only_reads(name))
            continue;
        changes += (uint64_t)run_number(counts, "ok");
        asked +=
            (uint64_t)(run_number(counts, "ok") + run_number(counts, "fail") +
                       run_number(counts, "unknown"));
    }
    if (asked > 0)
        run_evidence_add(e, "changes", changes, !r->cut_short);
}

/* Everything is read from the history, the only record of the run. */
static void
run_weigh_evidence(const struct run *r, struct run_evidence *e)
{
    const struct scenario_evidence *m = &r->minimum;
    const json_t *found = json_object_get(r->analysis, "evidence");
    const json_t *ambiguities = json_object_get(found, "ambiguities");
    const json_t *faults = json_object_get(found, "faults");
    uint64_t confirmed = 0, primary_hits = 0;
    size_t i;
    json_t *fault;

    json_array_foreach ((json_t *)faults, i, fault) {
        bool counts = json_is_true(json_object_get(fault, "confirmed")) &&
                      json_is_true(json_object_get(fault, "healed"));

        confirmed += counts;
        primary_hits +=
            counts && json_is_true(json_object_get(fault, "primary"));
    }
    run_evidence_add(
        e, "operations",
        (uint64_t)run_number(json_object_get(r->analysis, "operations"), "ok"),
        m->operations);
    run_evidence_add(
        e, "unknown_attempts",
        (uint64_t)run_number(json_object_get(found, "attempts"), "unknown"),
        m->unknown_attempts);
    if (r->system->promises.remembers)
        run_evidence_add(
            e, "ambiguities_resolved",
            (uint64_t)run_number(ambiguities, "resolved"),
            r->cut_short ? 0 : (uint64_t)run_number(ambiguities, "total"));
    /* A system that tells of no terms cannot show that leaders change. */
    if (r->system->status != NULL && run_number(found, "terms_seen") > 0)
        run_evidence_add(e, "leader_changes",
                         (uint64_t)run_number(found, "leader_changes"),
                         m->leader_changes);
    run_evidence_add(e, "faults_confirmed", confirmed, m->faults);
    run_evidence_add(e, "primary_hits", primary_hits, m->primary_hits);
    run_evidence_add(e, "history_sealed",
                     json_is_true(json_object_get(found, "sealed")), 1);
    run_evidence_add(e, "objects_swept", r->swept, !r->cut_short);
    run_weigh_changes(r, json_object_get(found, "attempts"), e);
}

static json_t *
run_fault_by_id(json_t *faults, const json_t *id)
{
    size_t i;
    json_t *fault;

    json_array_foreach (faults, i, fault) {
        if (json_equal(json_object_get(fault, "id"), id))
            return fault;
    }
    fault = json_object();
    json_object_set(fault, "id", (json_t *)id);
    json_array_append_new(faults, fault);
    return fault;
}

/*
 * Adds what one line of faults.jsonl tells.  The effect is confirmed only when
 * both proofs of it are.
 */
static void
run_fold_stage(json_t *faults, const json_t *line)
{
    const char *stage = json_string_value(json_object_get(line, "stage"));
    json_t *result = json_object_get(line, "result"), *fault;
    json_int_t at = json_integer_value(json_object_get(line, "time_ns"));

    if (stage == NULL || strcmp(stage, "planned") == 0 ||
        strcmp(stage, "skipped") == 0 || strcmp(stage, "journalled") == 0)
        return;
    fault = run_fault_by_id(faults, json_object_get(line, "id"));
    json_object_set(fault, "fault", json_object_get(line, "fault"));
    json_object_set(fault, "nodes", json_object_get(line, "nodes"));
    json_object_set(fault, "primary", json_object_get(line, "primary"));
    if (strcmp(stage, "injected") == 0)
        json_object_set_new(fault, "injected_ns", json_integer(at));
    else if (strcmp(stage, "healed") == 0)
        json_object_set_new(fault, "healed_ns", json_integer(at));
    else if (strcmp(stage, "proved_healed") == 0)
        json_object_set(fault, "heal", result);
    else if (strcmp(stage, "proved") == 0 ||
             run_is(json_object_get(fault, "effect"), "confirmed"))
        json_object_set(fault, "effect", result);
}

json_t *
run_fold_faults(struct run *r)
{
    json_t *faults = json_array();
    struct error err = {0};
    CLEANUP_FREE char *path = bundle_path(r->bundle, BUNDLE_FAULTS, &err);
    char *line = NULL;
    size_t cap = 0;
    FILE *in = path == NULL ? NULL : fopen(path, "re");

    while (in != NULL && getline(&line, &cap, in) > 0) {
        json_t *stage = json_loads(line, 0, NULL);

        if (stage != NULL)
            run_fold_stage(faults, stage);
        json_decref(stage);
    }
    if (in != NULL)
        fclose(in);
    free(line);
    return faults;
}

/* Copies reasons and phases out of their JSON. */
static size_t
run_fill_reasons(const struct run *r, struct report_reason *reasons)
{
    size_t i, count = 0;
    json_t *note;

    json_array_foreach (r->notes, i, note) {
        enum run_status status;

        if (count < RUN_REASONS_MAX / 2 &&
            run_status_parse(json_string_value(json_object_get(note, "status")),
                             &status))
            reasons[count++] = (struct report_reason){
                status, json_string_value(json_object_get(note, "text"))};
    }
    return count;
}

static size_t
run_fill_remarks(const struct run *r, const char **notes, size_t max)
{
    size_t i;
    json_t *remark;

    json_array_foreach (r->remarks, i, remark) {
        if (i == max)
            break;
        notes[i] = json_string_value(remark);
    }
    return i;
}

static size_t
run_fill_phases(const struct run *r, struct report_phase *phases, size_t max)
{
    size_t i, count = 0;
    json_t *phase;

    json_array_foreach (r->phases, i, phase) {
        if (count < max)
            phases[count++] = (struct report_phase){
                .name = json_string_value(json_object_get(phase, "name")),
                .start_ns =
                    json_integer_value(json_object_get(phase, "started_ns")),
                .duration_ns =
                    json_integer_value(json_object_get(phase, "duration_ns")),
                .problem = json_is_true(json_object_get(phase, "ok"))
                               ? NULL
                               : "failed",
            };
    }
    return count;
}

static size_t
run_fill_functions(const struct run *r, struct report_function *functions,
                   size_t max)
{
    json_t *attempts =
        json_object_get(json_object_get(r->analysis, "evidence"), "attempts");
    json_t *by_function = json_object_get(attempts, "by_function"), *counts;
    const char *name;
    size_t count = 0;

    json_object_foreach (by_function, name, counts) {
        if (count < max && json_is_object(counts))
            functions[count++] = (struct report_function){
                .name = name,
                .ok =
                    (uint64_t)json_integer_value(json_object_get(counts, "ok")),
                .fail = (uint64_t)json_integer_value(
                    json_object_get(counts, "fail")),
                .unknown = (uint64_t)json_integer_value(
                    json_object_get(counts, "unknown")),
            };
    }
    return count;
}

static json_t *
run_host_facts(struct run *r)
{
    json_auto_t *more = provider_facts(&r->site.provider);
    struct utsname uts;
    json_t *facts;

    uname(&uts);
    facts = json_pack("{s:s, s:s, s:s}", "kernel", uts.release, "machine",
                      uts.machine, "clients",
                      r->client_hosts > 0 ? "cluster network" : "driver");
    json_object_update(facts, more);
    return facts;
}

/* The words of the command line that a repetition needs. */
static size_t
run_repeat_options(const struct run *r, struct arena *a, const char **words)
{
    const struct run_options *o = r->options;
    size_t count = 0;

    words[count++] = "--window";
    words[count++] =
        arena_printf(a, "%lldms", (long long)(r->window_ns / NS_PER_MS));
    words[count++] = "--nodes";
    words[count++] = arena_printf(a, "%" PRIu64, r->scenario->node_count);
    words[count++] = "--clients";
    words[count++] = arena_printf(a, "%" PRIu64, r->scenario->client_count);
    words[count++] = "--rate";
    words[count++] = arena_printf(a, "%g", r->scenario->rate);
    if (o->system != NULL) {
        CLEANUP_FREE char *file =
            strchr(o->system, '/') == NULL ? NULL : realpath(o->system, NULL);

        words[count++] = "--system";
        words[count++] = arena_strdup(a, file == NULL ? o->system : file);
    }
    if (o->provider != NULL) {
        words[count++] = "--provider";
        words[count++] = o->provider;
    }
    if (o->bug != NULL) {
        words[count++] = "--bug";
        words[count++] = o->bug;
    }
    return count;
}

/* Says what a planted bug was expected to set off, and what it did. */
static void
run_compare_expectation(const struct run *r, struct buf *out)
{
    const json_t *must = json_object_get(r->expectation, "must");
    const json_t *checkers = json_object_get(r->analysis, "checkers");
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)must, i, item) {
        size_t count = json_is_array(item) ? json_array_size(item) : 1;

        buf_printf(out, "bug     %s must set off ", r->options->bug);
        for (size_t k = 0; k < count; k++)
            buf_printf(out, "%s%s", k == 0 ? "" : " or ",
                       json_string_value(json_is_array(item)
                                             ? json_array_get(item, k)
                                             : item));
        buf_printf(out, ": %s\n",
                   expectation_item_fired(item, checkers) ? "it did"
                                                          : "IT DID NOT");
    }
}

void
run_tell(const struct run *r, json_t *line)
{
    char seed[24];

    snprintf(seed, sizeof(seed), "%" PRIu64, r->seed);
    json_object_set_new(line, "seed", json_string(seed));
    print_json_line(stdout, line);
    fflush(stdout);
    json_decref(line);
}

/* The verdict on standard output: what, why, where. */
static void
run_print(const struct run *r, const struct run_report *report)
{
    struct buf out;

    buf_init(&out, REPORT_TEXT_BYTES_MAX);
    buf_printf(&out, "%-7s %s  (seed %" PRIu64 ")\n",
               run_status_name(report_status(report)), r->scenario->id,
               r->seed);
    for (size_t i = 0; i < report->reason_count; i++)
        buf_printf(&out, "why     %s: %s\n",
                   run_status_name(report->reasons[i].status),
                   report->reasons[i].text);
    if (r->expectation != NULL)
        run_compare_expectation(r, &out);
    for (size_t i = 0; i < report->evidence_count; i++) {
        const struct report_evidence *e = &report->evidence[i];

        buf_printf(&out,
                   "        %-20s %8" PRId64 "  (at least %" PRId64 ")%s\n",
                   e->name, e->value, e->minimum, e->ok ? "" : "  TOO FEW");
    }
    if (r->window_ns < r->scenario->window_ns)
        buf_printf(&out, "note    a shortened window never counts as gate "
                         "evidence\n");
    buf_printf(&out, "bundle  %s\n", r->result->bundle);
    if (!r->options->quiet)
        progress_clear_line();
    fputs(buf_text(&out), stdout);
    fflush(stdout);
    buf_release(&out);
}

static void
run_tell_end(const struct run *r, const struct run_report *report)
{
    if (r->options->as_json)
        run_tell(r, json_pack("{s:s, s:s, s:s, s:i, s:s}", "event", "finished",
                              "scenario", r->scenario->id, "status",
                              run_status_name(r->result->status), "exit_status",
                              run_status_exit(r->result->status), "bundle",
                              r->result->bundle));
    else
        run_print(r, report);
}

/* Of the reference replica, or a daemon in its place. */
static json_t *
run_claims(const struct run *r, const struct run_report *report)
{
    struct error err = {0};
    const char *problem = NULL;
    json_t *claims, *ret;

    if (strcmp(r->system->name, system_replica.name) != 0 &&
        strcmp(r->system->name, system_custom.name) != 0)
        return NULL;
    if (r->options->bug != NULL)
        problem = "the run has a planted bug";
    else if (report_status(report) != STATUS_PASSED)
        problem = "the run did not pass";
    else if (r->window_ns < r->scenario->window_ns)
        problem = "the run has a shortened window";
    claims = claims_load(&err);
    if (claims == NULL)
        log_warning("report", "%s, continuing", err.text);
    ret = claims_of_run(claims, r->scenario->id, report->checkers, problem);
    json_decref(claims);
    return ret;
}

int
run_phase_report(struct run *r, struct error *err)
{
    struct report_reason reasons[RUN_REASONS_MAX];
    struct report_phase phases[32];
    struct report_function functions[32];
    struct run_evidence evidence = {.count = 0};
    const json_t *ambiguities = json_object_get(
        json_object_get(r->analysis, "evidence"), "ambiguities");
    const char *options[RUN_OPTION_WORDS_MAX], *notes[RUN_REMARKS_MAX];
    struct run_report report;
    struct arena arena;
    json_t *host = run_host_facts(r), *faults = run_fold_faults(r), *claims;
    int result;

    arena_init(&arena);
    run_weigh_evidence(r, &evidence);
    report = (struct run_report){
        .run_id = bundle_id(r->bundle),
        .scenario = r->scenario->id,
        .scenario_is_file = r->options->by_hand != NULL ||
                            strchr(r->options->scenario, '/') != NULL,
        .system = r->system->name,
        .workload = r->workload_ops->name,
        .provider = r->provider->name,
        .bug = r->options->bug,
        .seed = r->seed,
        .options = options,
        .option_count = run_repeat_options(r, &arena, options),
        .started_wall_ns = r->started_wall_ns,
        .ended_wall_ns = clock_wall_ns(),
        .reasons = reasons,
        .reason_count = run_fill_reasons(r, reasons),
        .phases = phases,
        .phase_count = run_fill_phases(r, phases, ARRAY_LEN(phases)),
        .functions = functions,
        .function_count =
            run_fill_functions(r, functions, ARRAY_LEN(functions)),
        .ambiguous_count = (uint64_t)run_number(ambiguities, "total"),
        .resolved_count = (uint64_t)run_number(ambiguities, "resolved"),
        .notes = notes,
        .note_count = run_fill_remarks(r, notes, ARRAY_LEN(notes)),
        .evidence = evidence.items,
        .evidence_count = evidence.count,
        .checkers = r->analysis == NULL
                        ? r->own_checkers
                        : json_object_get(r->analysis, "checkers"),
        .faults = faults,
        .host = host,
        .analysis = r->analysis,
    };
    report.reason_count +=
        report_judge(&report, &arena, reasons + report.reason_count,
                     RUN_REASONS_MAX - report.reason_count);
    claims = run_claims(r, &report);
    report.claims = claims;
    r->result->status = report_status(&report);
    run_write_status(r, "finished");
    r->finished = true;
    result = bundle_finish(r->bundle, &report, err);
    run_tell_end(r, &report);
    arena_release(&arena);
    json_decref(host);
    json_decref(faults);
    json_decref(claims);
    return result;
}
