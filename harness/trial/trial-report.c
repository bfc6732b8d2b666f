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
#include <sys/stat.h>
#include <sys/utsname.h>

#include "analyzer/analyzer.h"
#include "analyzer/workloads.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/paths.h"
#include "base/signals.h"
#include "deployment/inventory.h"
#include "deployment/monitor.h"
#include "deployment/note.h"
#include "devices/datafs/copy.h"
#include "harness/scenario/claims.h"
#include "harness/scenario/expectation.h"
#include "harness/scenario/failure.h"
#include "harness/scenario/steps.h"
#include "harness/trial/functions/functions.h"
#include "harness/trial/trial-internal.h"
#include "nodes/runtime-dir.h"
#include "systems/downstream/service.h"
#include "systems/knobs.h"

#define TRIAL_ANALYSE_DEADLINE_NS (240 * NS_PER_S)
#define TRIAL_OPTION_WORDS_MAX (20 + 2 * KNOBS_MAX)

/* Returns whether commands drive the trial, and not a scenario's steps. */
static bool
trial_is_session(const struct trial *t)
{
    return t->spec.manual && t->spec.scenario->steps == NULL;
}

/* A file of this host, where it is there and says anything. */
static int
trial_collect_file(struct trial *t, const char *from, const char *to,
                   struct error *err)
{
    CLEANUP_FREE char *path = NULL;
    struct stat st;

    if (stat(from, &st) < 0 || st.st_size == 0)
        return 0;
    /* A private key in it is withheld when the bundle is finished. */
    path = bundle_path(t->records.bundle, to, err);
    return path == NULL ? -1 : runtime_dir_copy_out(from, path, err);
}

/* The logs of a session are older than its bundle, which will trim them. */
static int
trial_collect_session_logs(struct trial *t, struct error *err)
{
    CLEANUP_FREE char *to =
        xasprintf("%s/" BUNDLE_LOGS, bundle_dir(t->records.bundle));

    return !path_exists(t->records.logs_path) || path_exists(to)
               ? 0
               : datafs_copy_tree(t->records.logs_path, to, err);
}

/* What programs of clients said, where there are any. */
static int
trial_collect_clients(struct trial *t, struct error *err)
{
    CLEANUP_FREE char *from =
        xasprintf("%s/" SYSTEM_CLIENTS_DIR, t->deployment->runtime_dir);
    struct dirent **entries;
    int count = scandir(from, &entries, NULL, alphasort), result = 0;

    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", from, entries[i]->d_name);
        CLEANUP_FREE char *to =
            xasprintf(SYSTEM_CLIENTS_DIR "/%s", entries[i]->d_name);

        if (result == 0 && entries[i]->d_name[0] != '.')
            result = trial_collect_file(t, path, to, err);
        free(entries[i]);
    }
    if (count >= 0)
        free(entries);
    return result;
}

static void
trial_remark_suspension(struct trial *t)
{
    int64_t ns = clock_suspended_ns() - t->suspended_ns;

    if (ns > NS_PER_S)
        trial_remark(
            t,
            "this host was suspended for %lld s during the run: clocks "
            "of guests jumped, and responses were delayed",
            (long long)(ns / NS_PER_S));
}

/* Records the row of the failure matrix, for the checker failure_outcome. */
static int
trial_note_failure(struct trial *t, struct error *err)
{
    static const char *const keys[] = {"about", "fault", "expected"};
    const char *id = t->spec.scenario->failure;
    json_auto_t *row = id == NULL ? NULL : failure_find(id, err);
    struct note note = {.name = "failure"};

    if (row == NULL)
        return id == NULL ? 0 : -1;
    note_text(&note, "id", id);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        note_text(&note, keys[i], json_get_text(row, keys[i]));
    note_record(&note, t->records.history);
    return 0;
}

int
trial_phase_collect(struct trial *t, struct error *err)
{
    struct deployment *d = t->deployment;
    CLEANUP_FREE char *nodes =
        xasprintf("%s/nodes", bundle_dir(t->records.bundle));
    struct error ignored = {0};
    int result;

    trial_end_observers(t);
    trial_remark_suspension(t);
    if (!d->has_nodes)
        return 0;
    trial_disks_note_spared(t);
    result = d->monitor == NULL ? deployment_collect(d, nodes, err)
                                : monitor_finish(d->monitor, nodes, err);
    trial_check_own_failure(t);
    monitor_free(TAKE(d->monitor));
    trial_functions_collect(t);
    trial_network_collect(t);
    if ((trial_is_session(t) && trial_collect_session_logs(t, &ignored) < 0) ||
        trial_collect_clients(t, &ignored) < 0 ||
        trial_disks_collect(t, &ignored) < 0)
        log_warning("collect", "%s, continuing", ignored.text);
    return result < 0 ? -1 : trial_note_failure(t, err);
}

static int
trial_seal(struct trial *t, struct error *err)
{
    struct history_writer *history = t->records.history;

    trial_note_broken_workload(t);
    t->records.history = NULL;
    return history == NULL ? 0 : history_seal(history, err);
}

int
trial_phase_seal(struct trial *t, struct error *err)
{
    downstream_record_to(trial_cluster(t)->downstream, NULL);
    return trial_run_each(t, trial_seal, err);
}

/* The analyzer would advise a power cut even where none can be injected. */
static void
trial_explain_durability(struct trial *t)
{
    const json_t *power =
        json_array_find(t->spec.scenario->untested_faults, "class", "power");
    struct result_property *durability =
        result_property(trial_result(t), "durability");

    if (power == NULL || durability == NULL ||
        durability->state != PROPERTY_UNTESTED)
        return;
    string_set(&durability->reason, "no power cut is possible here");
    string_set(&durability->remedy, json_get_text(power, "remedy"));
}

/* Steps test one case. A gate must not ask them for the rest of the workload's
 * promises, which no longer window would put at risk. */
static void
trial_limit_promises(struct trial *t)
{
    FOR_EACH (p, trial_result(t)->properties) {
        if (t->spec.scenario->steps == NULL || p->state != PROPERTY_UNTESTED ||
            !p->promised)
            continue;
        p->promised = false;
        string_set(&p->remedy, "add steps, or a run with random clients");
    }
}

int
trial_phase_analyse(struct trial *t, struct error *err)
{
    const struct analyzer_options options = {
        .deadline_ns = TRIAL_ANALYSE_DEADLINE_NS,
        .origin = ORIGIN_RUN,
        .core_wanted = true,
    };
    json_auto_t *saved = NULL;
    bool infra = t->verdict.own_failure;

    if (trial_analyse(t, options, err) < 0)
        return -1;
    for (struct trial *c = t->next; c != NULL; c = c->next) {
        struct error why = {0};

        /* A failure here must not hide what the other workloads found. */
        if (trial_analyse(c, options, &why) < 0)
            c->verdict.analysis = analysis_undecided(why.text);
    }
    FOR_EACH (checker, trial_result(t)->checkers) {
        infra |= checker->infra;
        if (!infra && string_is(checker->checker, FAILURE_CHECKER) &&
            json_get_string(checker->details, "observed") == NULL)
            trial_mark(t, STATUS_INTERNAL,
                       "the failure '%s' ended in a way that its row does not "
                       "list: %s",
                       t->spec.scenario->failure, checker->reason ?: "");
    }
    trial_remark_analysis(t);
    for (struct trial *m = t; m != NULL; m = m->next) {
        trial_explain_unread(m);
        trial_explain_durability(m);
    }
    trial_limit_promises(t);
    trial_explain_command(t);
    if (trial_join_companions(t, err) < 0 || trial_walk_report(t, err) < 0)
        return -1;
    saved = analysis_save(t->verdict.analysis);
    return bundle_add_json(t->records.bundle, "analysis.json", saved, err);
}

struct trial_evidence {
    struct report_evidence items[16];
    size_t count;
};

static void
trial_evidence_add(struct trial_evidence *e, const char *name, uint64_t value,
                   uint64_t minimum)
{
    e->items[e->count++] = (struct report_evidence){.name = name,
                                                    .value = (int64_t)value,
                                                    .minimum = (int64_t)minimum,
                                                    .ok = value >= minimum};
}

/* A run with a planted bug is meant to find it. Runs that record disks leave
 * that to 'ordeal crash-states'. */
static void
trial_weigh_bug(const struct trial *t, const json_t *checkers,
                struct trial_evidence *e)
{
    struct error ignored = {0}; /* the bug's name was checked at the start */
    json_auto_t *expectation = NULL;

    if (t->spec.bug == NULL || trial_is_session(t) || t->spec.record_disks ||
        t->verdict.cut_short)
        return;
    expectation = expectation_of_bug(t->spec.bug, &ignored);
    trial_evidence_add(e, EXPECTATION_EVIDENCE,
                       expectation_missed(expectation, checkers) == NULL, 1);
}

/* Everything but 'requests' is read from the history. */
static void
trial_weigh_evidence(const struct trial *t, struct trial_evidence *e)
{
    const struct scenario_evidence *m = &t->verdict.minimum;
    const json_t *found = trial_result(t)->evidence;
    const json_t *ambiguities = json_object_get(found, "ambiguities");
    const json_t *faults = json_object_get(found, "faults");
    const json_t *mutations = json_object_get(found, "mutations");
    uint64_t confirmed = 0, primary_hits = 0, requests, requests_min;
    size_t i;
    json_t *fault;

    json_array_foreach ((json_t *)faults, i, fault) {
        bool counts =
            json_get_bool(fault, "confirmed") && json_get_bool(fault, "healed");

        confirmed += counts;
        primary_hits += counts && json_get_bool(fault, "primary");
    }
    trial_evidence_add(e, "operations",
                       (uint64_t)trial_result(t)->operations.ok, m->operations);
    if (m->window_operations > 0 &&
        json_object_get(found, "window_operations") != NULL)
        trial_evidence_add(e, "window_operations",
                           (uint64_t)json_get_int(found, "window_operations"),
                           m->window_operations);
    if (t->verdict.excused_steps > 0)
        trial_evidence_add(e, STEPS_EXCUSED_EVIDENCE, t->verdict.excused_steps,
                           0);
    if (trial_command_requests(t, &requests, &requests_min))
        trial_evidence_add(e, "requests", requests, requests_min);
    trial_evidence_add(
        e, "unknown_attempts",
        (uint64_t)json_get_int(json_object_get(found, "attempts"), "unknown"),
        m->unknown_attempts);
    if (trial_system(t)->promises.remembers && !t->workload->retries_itself)
        trial_evidence_add(e, "ambiguities_resolved",
                           (uint64_t)json_get_int(ambiguities, "resolved"),
                           t->verdict.cut_short
                               ? 0
                               : (uint64_t)json_get_int(ambiguities, "total"));
    /* A system that tells of no terms cannot show that leaders change. */
    if (trial_system(t)->status != NULL &&
        json_get_int(found, "terms_seen") > 0)
        trial_evidence_add(e, "leader_changes",
                           (uint64_t)json_get_int(found, "leader_changes"),
                           m->leader_changes);
    trial_evidence_add(e, "faults_confirmed", confirmed, m->faults);
    trial_evidence_add(e, "primary_hits", primary_hits, m->primary_hits);
    if (m->crash_points + t->verdict.crash_points > 0)
        trial_evidence_add(e, "crash_points", t->verdict.crash_points,
                           m->crash_points);
    trial_evidence_add(e, "history_sealed", json_get_bool(found, "sealed"), 1);
    trial_evidence_add(e, "objects_swept", t->verdict.complete_sweeps == 2,
                       !t->verdict.cut_short);
    /* A system that refuses all writes answers every read alike, which proves
     * nothing. */
    if (json_get_int(mutations, "total") > 0)
        trial_evidence_add(e, "changes",
                           (uint64_t)json_get_int(mutations, "changes"),
                           !t->verdict.cut_short);
}

/* Whether the reason is a lack of evidence that more time would have mended. */
static bool
trial_needed_time(const struct report_reason *r, bool skipped_faults)
{
    if (r->cause != CAUSE_EVIDENCE)
        return false;
    if (strcmp(r->name, "faults_confirmed") == 0 ||
        strcmp(r->name, "primary_hits") == 0)
        return skipped_faults;
    return strcmp(r->name, "operations") == 0 ||
           strcmp(r->name, "window_operations") == 0;
}

/* Adds cause and remedy to the first evidence that slow restarts left short. */
static void
trial_explain_slow_restarts(struct trial *t)
{
    struct trial_verdict *v = &t->verdict;
    struct nemesis_summary faults = {0};
    int64_t enough_ns;

    if (t->nemesis != NULL)
        nemesis_summary(t->nemesis, &faults);
    if (faults.slow_restart_ns == 0 || !t->ending.all_serve ||
        t->spec.scenario->await_restarts || signals_came())
        return;
    /* Each fault may need a restart, and a longer window has longer faults. */
    enough_ns =
        2 * t->spec.window_ns +
        (int64_t)(v->minimum.faults ?: faults.planned) * faults.slow_restart_ns;
    for (struct report_reason *r = v->reasons; r < v->reasons + v->reason_count;
         r++) {
        if (!trial_needed_time(r, faults.skipped > 0))
            continue;
        r->text = arena_printf(
            &v->arena,
            "%s: slow restarts (%" PRId64
            " s or more) used up the window; try --time %" PRId64 "s",
            r->text, (int64_t)(faults.slow_restart_ns / NS_PER_S),
            (int64_t)(enough_ns / NS_PER_S / 10 + 1) * 10);
        return;
    }
}

/* All that is undecided or untested then has this one cause. */
static void
trial_explain_own_failure(struct trial *t)
{
    struct trial_verdict *v = &t->verdict;
    size_t kept = 0;

    if (!v->own_failure || trial_worst(t) < STATUS_INFRA)
        return;
    for (size_t i = 0; i < v->reason_count; i++)
        if (v->reasons[i].status >= STATUS_INFRA ||
            v->reasons[i].cause == CAUSE_INTERRUPTED)
            v->reasons[kept++] = v->reasons[i];
    v->reason_count = kept;
}

static json_t *
trial_host_facts(struct trial *t)
{
    json_auto_t *more = provider_facts(&t->deployment->provider);
    struct utsname uts;
    json_t *facts;

    uname(&uts);
    facts = json_pack(
        "{s:s, s:s, s:s}", "kernel", uts.release, "machine", uts.machine,
        "clients",
        trial_cluster(t)->client_host_count > 0 ? "cluster network" : "driver");
    json_object_update(facts, more);
    inventory_facts(bundle_dir(t->records.bundle), facts);
    return facts;
}

/* The words of the command line that a repetition needs. */
static size_t
trial_repeat_options(const struct trial *t, struct arena *a, const char **words)
{
    const struct trial_spec *o = &t->spec;
    json_auto_t *knobs = json_array();
    size_t count = 0;

    words[count++] = "--window";
    words[count++] =
        arena_printf(a, "%lldms", (long long)(t->spec.window_ns / NS_PER_MS));
    words[count++] = "--nodes";
    words[count++] = arena_printf(a, "%" PRIu64, t->spec.scenario->node_count);
    words[count++] = "--clients";
    words[count++] =
        arena_printf(a, "%" PRIu64, t->spec.scenario->client_count);
    if (!t->spec.scenario->adaptive_rate) {
        words[count++] = "--rate";
        words[count++] = arena_printf(a, "%g", t->spec.scenario->rate);
    }
    if (o->system_option != NULL) {
        CLEANUP_FREE char *file = strchr(o->system_option, '/') == NULL
                                      ? NULL
                                      : realpath(o->system_option, NULL);

        words[count++] = "--system";
        words[count++] =
            arena_strdup(a, file == NULL ? o->system_option : file);
    }
    if (o->provider_option != NULL) {
        words[count++] = "--provider";
        words[count++] = o->provider_option;
    }
    if (o->scenario->quorum_liveness) {
        words[count++] = "--liveness";
        words[count++] = "quorum";
    }
    if (o->disk_model_option != NULL) {
        words[count++] = "--disk-model";
        words[count++] = o->disk_model_option;
    }
    if (o->plan != NULL) {
        words[count++] = "--plan";
        words[count++] = "plan.json"; /* the bundle's copy */
    }
    if (o->bug != NULL) {
        words[count++] = "--bug";
        words[count++] = o->bug;
    }
    knobs_append_words(o->knob_options, knobs);
    for (size_t i = 0; i < json_array_size(knobs); i++)
        words[count++] =
            arena_strdup(a, json_string_value(json_array_get(knobs, i)));
    return count;
}

json_t *
trial_describe(const struct trial *t)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *words[TRIAL_OPTION_WORDS_MAX];
    size_t count = trial_repeat_options(t, &a, words);
    json_t *options = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(options, json_string(words[i]));
    return json_pack(
        "{s:s, s:s, s:s?, s:b, s:I, s:o}", "workload", t->workload->ops->name,
        "provider", t->deployment->spec.provider->name, "bug", t->spec.bug,
        "scenario_is_file", t->spec.scenario_is_file, "started_at_ns",
        (json_int_t)t->started_wall_ns, "options", options);
}

/* Of the reference replica, or a daemon in its place. */
static json_t *
trial_claims(const struct trial *t, const struct run_report *report)
{
    struct error err = {0};
    const char *problem = NULL;
    json_t *claims, *ret;

    if (!trial_system(t)->promises.reference)
        return NULL;
    if (t->spec.bug != NULL)
        problem = "the run has a planted bug";
    else if (report_status(report) != STATUS_PASSED)
        problem = "the run did not pass";
    else if (t->spec.window_ns < t->spec.scenario->window_ns)
        problem = "the run has a shortened window";
    claims = claims_load(&err);
    if (claims == NULL)
        log_warning("report", "%s, continuing", err.text);
    ret =
        claims_of_run(claims, t->spec.scenario->id, report->checkers, problem);
    json_decref(claims);
    return ret;
}

static void
trial_weigh_limit(struct trial *t, struct run_report *report)
{
    struct trial_verdict *v = &t->verdict;
    CLEANUP(manifest_release) struct manifest manifest = {0};

    if (t->spec.limit.check == NULL || v->reason_count == TRIAL_REASONS_MAX)
        return;
    manifest = manifest_from_report(report);
    v->reasons[v->reason_count] = t->spec.limit.check(
        t->spec.limit.ctx, t->spec.scenario->system_params,
        bundle_dir(t->records.bundle), &manifest, &v->arena);
    v->reason_count += v->reasons[v->reason_count].status != STATUS_PASSED;
    report->reason_count = v->reason_count;
}

int
trial_phase_report(struct trial *t, struct error *err)
{
    struct trial_verdict *v = &t->verdict;
    json_auto_t *saved = analysis_save(v->analysis);
    const json_t *ambiguities = json_get_path(saved, "evidence", "ambiguities");
    json_auto_t *host = trial_host_facts(t), *claims = NULL;
    CLEANUP(faults_release)
    struct bundle_faults faults = faults_fold(&t->records.faults.lines);
    CLEANUP_FREE char *gate =
        t->spec.gate == NULL
            ? NULL
            : path_between(bundle_dir(t->records.bundle), t->spec.gate);
    struct trial_evidence evidence = {.count = 0};
    const char *options[TRIAL_OPTION_WORDS_MAX];
    struct report_function functions[32];
    struct run_report report;

    diagnosis_attach(saved, bundle_dir(t->records.bundle), &faults);
    trial_weigh_evidence(t, &evidence);
    trial_weigh_bug(t, json_object_get(saved, "checkers"), &evidence);
    trial_plan_repeat(t);
    report = (struct run_report){
        .run_id = bundle_id(t->records.bundle),
        .scenario = t->spec.scenario->id,
        .scenario_is_file = t->spec.scenario_is_file,
        .scenario_has_system = !trial_is_session(t) &&
                               t->spec.system_option != NULL &&
                               scenario_is_file(t->spec.system_option),
        .system = trial_system(t)->name,
        .workload =
            analysis_leading_workload(v->analysis) ?: t->workload->ops->name,
        .provider = t->deployment->spec.provider->name,
        .bug = t->spec.bug,
        .gate = gate,
        .seed = t->spec.seed,
        .options = options,
        .option_count = trial_repeat_options(t, &v->arena, options),
        .started_wall_ns = t->started_wall_ns,
        .ended_wall_ns = clock_wall_ns(),
        .reasons = v->reasons,
        .reason_count = v->reason_count,
        .phases = v->phases,
        .phase_count = v->phase_count,
        .functions = functions,
        .function_count =
            report_functions(saved, functions, ARRAY_LEN(functions)),
        .ambiguous_count = (uint64_t)json_get_int(ambiguities, "total"),
        .resolved_count = (uint64_t)json_get_int(ambiguities, "resolved"),
        .notes = v->remarks,
        .note_count = v->remark_count,
        .evidence = evidence.items,
        .evidence_count = evidence.count,
        .checkers = json_object_get(saved, "checkers"),
        .faults = &faults,
        .untested_faults = t->spec.scenario->untested_faults,
        .untested = json_object_get(trial_system(t)->params, "untested"),
        .host = host,
        .analysis = saved,
    };
    v->reason_count +=
        report_judge(&report, &v->arena, v->reasons + v->reason_count,
                     TRIAL_REASONS_MAX - v->reason_count);
    trial_explain_own_failure(t);
    trial_explain_slow_restarts(t);
    report.reason_count = v->reason_count;
    trial_weigh_limit(t, &report);
    report.claims = claims = trial_claims(t, &report);
    v->manifest = manifest_from_report(&report);
    trial_write_status(t, "finished");
    return bundle_finish(t->records.bundle, &report, err);
}
