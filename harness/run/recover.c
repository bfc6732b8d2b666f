/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A driver died (SIGKILL, out of memory): its machines run on, its faults are
 * still in force, its bundle has no manifest.  Two lists are worked off: the
 * bundles whose status says 'running' while their process is gone (heal by the
 * undo journal, collect), then the runtime directories whose owner is gone
 * (end the machines, remove).  What fails is said and does not stop the rest.
 */
#include "config.h"

#include <dirent.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/analysis.h"
#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "base/activity.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/process.h"
#include "base/yaml.h"
#include "deployment/deploy.h"
#include "harness/run/run.h"
#include "harness/scenario/system-secrets.h"
#include "harness/trial/trial.h"
#include "nodes/cluster.h"
#include "nodes/machine.h"
#include "nodes/runtime-dir.h"

#define RECOVER_OPEN_TIMEOUT_NS (5 * NS_PER_S)
#define RECOVER_REASONS_MAX 32
#define RECOVER_LIST_MAX 256 /* of options, and of functions */

struct recover_run {
    char *dir; /* bundle */
    json_t *status;
    struct provider provider; /* attached */
    struct remote remotes[NODE_COUNT_MAX];
};

/* The status of a bundle whose driver died, or NULL: also one that was writing
 * the report, and so has no manifest.  New reference. */
static json_t *
recover_dead_status(const char *path)
{
    CLEANUP_FREE char *manifest =
        xasprintf("%.*s" BUNDLE_MANIFEST,
                  (int)(strlen(path) - strlen(BUNDLE_STATUS)), path);
    json_t *status = json_load_file(path, 0, NULL);
    const char *state = json_get_string(status, "state");
    const char *runtime = json_get_text(status, "runtime_dir");
    int pid = (int)json_get_int(status, "pid");
    uint64_t then = (uint64_t)json_get_int(status, "start_ticks");
    bool alive = process_is_alive(pid, then);

    if (state != NULL && !path_exists(manifest) && !alive &&
        (runtime[0] == '\0' || !runtime_dir_is_foreign(runtime)))
        return status;
    json_decref(status);
    return NULL;
}

static const char *
recover_word(const json_t *fault)
{
    const char *ended = json_get_string(fault, "ended");

    if (ended != NULL && strcmp(ended, "with its disk") == 0)
        return "not needed: it ended with its disk, which the driver served";
    if (ended != NULL)
        return "not needed: it ended with its node";
    return json_get_string_or(fault, "result", "can no longer be checked");
}

/* Says, and adds to faults.jsonl, what became of each fault. */
static void
recover_tell(const struct recover_run *run, const struct nemesis_recovery *r)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", run->dir, BUNDLE_FAULTS);
    FILE *out = fopen(path, "ae");
    size_t i;
    json_t *fault;

    json_array_foreach (r->faults, i, fault) {
        json_t *evidence = json_object_get(fault, "evidence");
        CLEANUP_FREE char *seen =
            evidence == NULL ? NULL : json_dumps(evidence, JSON_COMPACT);
        CLEANUP_FREE char *line = NULL;

        log_info("recover", "fault %lld %s: %s, heal %s%s%.400s",
                 (long long)json_get_int(fault, "id"),
                 json_get_string(fault, "fault"),
                 json_get_bool(fault, "undone") ? "undone" : "NOT undone",
                 recover_word(fault), seen == NULL ? "" : ": ",
                 seen == NULL ? "" : seen);
        json_object_set_new(
            fault, "stage",
            json_string(fault_stage_names[FAULT_STAGE_RECOVERED]));
        line = json_dumps(fault, JSON_COMPACT);
        if (out == NULL || line == NULL || fprintf(out, "%s\n", line) < 0)
            log_warning("recover", "%s: not written, continuing", path);
    }
    if (out != NULL)
        fclose(out);
}

/* Heals by the journal over the nodes that still answer. */
static int
recover_faults(struct recover_run *run, const struct system *system,
               const char *journal, struct error *err)
{
    struct cluster *cluster = &run->provider.cluster;
    const struct provider_ops *provider = run->provider.ops;
    const struct machine_ops *machine = provider->machine;
    CLEANUP_FREE char *harm = provider_node_program(provider, "ordeal-harm");
    struct fault_world world = {
        .harm_program = harm,
        .cluster = cluster,
        .system = system,
        .remotes = run->remotes,
        .clock = clock_monotonic(),
        /* Both were served by the driver. */
        .network_gone = provider->fabric != NULL,
        .disks_gone = machine != NULL && machine->platter != NULL,
        .nodes_gone = (provider->traits & NODE_OUTLIVES) == 0};
    CLEANUP(nemesis_recovery_release) struct nemesis_recovery recovery = {0};
    int result;

    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct error one = {0};

        provider_remote(&run->provider, i, &run->remotes[i]);
        if (provider_wake(&run->provider, i, &one) < 0)
            log_warning("recover", "%s, continuing", one.text);
        if (!world.nodes_gone &&
            remote_open(&run->remotes[i],
                        clock_now_ns(world.clock) + RECOVER_OPEN_TIMEOUT_NS,
                        &one) < 0)
            log_warning("recover", "%s, continuing", one.text);
    }
    result = nemesis_recover(journal, &world, &recovery, err);
    if (result < 0)
        log_warning("recover", "%s, continuing", err->text);
    log_info("recover", "%u faults undone, %u heals proven", recovery.undone,
             recovery.proven);
    recover_tell(run, &recovery);
    return result;
}

static void
recover_close(struct recover_run *run)
{
    for (unsigned i = 0; i < run->provider.cluster.node_count; i++)
        remote_close(&run->remotes[i]);
}

static void
recover_evidence(struct recover_run *run, const char *nodes)
{
    const struct cluster *c = &run->provider.cluster;

    for (unsigned i = 0; i < c->node_count; i++) {
        CLEANUP_FREE char *dir = xasprintf("%s/%s", nodes, c->nodes[i].name);
        struct error err = {0};

        if (dir_make(dir, 0755, &err) < 0 ||
            provider_collect(&run->provider, i, dir, &err) < 0)
            log_warning("recover", "%s, continuing", err.text);
    }
}

/* Heals and collects. */
static void
recover_nodes(struct recover_run *run)
{
    CLEANUP(system_free_p) struct system *system = NULL;
    CLEANUP_FREE char *journal = xasprintf("%s/" TRIAL_JOURNAL, run->dir);
    CLEANUP_FREE char *nodes = xasprintf("%s/nodes", run->dir);
    struct error err = {0};

    system = deploy_system(&run->provider.cluster, &err);
    if (system == NULL)
        return;
    recover_faults(run, system, journal, &err);
    if (dir_make(nodes, 0755, &err) == 0) {
        deploy_collect(&run->provider.cluster, system, run->remotes,
                       node_set_all(run->provider.cluster.node_count), nodes);
        recover_evidence(run, nodes);
    }
    recover_close(run);
}

/* A cluster by hand whose holder died. */
static void
recover_hand(const char *runtime)
{
    struct recover_run run = {.dir = xstrdup(runtime)};
    CLEANUP_FREE char *journal = xasprintf("%s/" TRIAL_JOURNAL, runtime);
    struct error err = {0};

    if (path_exists(journal)) {
        if (provider_attach(&run.provider, runtime, clock_monotonic(), &err) <
            0) {
            log_warning("recover", "%s, continuing", err.text);
        } else {
            CLEANUP(system_free_p)
            struct system *system = deploy_system(&run.provider.cluster, &err);

            if (system == NULL)
                log_warning("recover", "%s, continuing", err.text);
            else
                recover_faults(&run, system, journal, &err);
            recover_close(&run);
        }
        provider_close(&run.provider);
    }
    free(run.dir);
}

/* What the dead driver could not: the verdict on what it recorded. */
static struct analysis *
recover_analyse(struct bundle *bundle)
{
    struct analyzer_options options = {.origin = ORIGIN_RUN};
    struct error err = {0};
    struct analysis *analysis = NULL;
    json_auto_t *saved = NULL;

    if (analyzer_run(bundle_dir(bundle), &options, &analysis, &err) == 0)
        saved = analysis_save(analysis);
    if (saved == NULL ||
        bundle_add_json(bundle, "analysis.json", saved, &err) < 0)
        log_warning("recover", "%s, continuing", err.text);
    return analysis;
}

static size_t
recover_options(const json_t *status, const char *ret[static RECOVER_LIST_MAX])
{
    size_t count = 0, i;
    json_t *word;

    json_array_foreach (json_object_get(status, "options"), i, word)
        if (count < RECOVER_LIST_MAX && json_is_string(word))
            ret[count++] = json_string_value(word);
    return count;
}

static char *
recover_reason(const struct recover_run *run)
{
    CLEANUP_FREE char *full = xasprintf("%s/" BUNDLE_DISK_FULL, run->dir);

    if (path_exists(full))
        return xstrdup("the disk of the output directory was full, so the "
                       "driver could not finish the bundle");
    return xasprintf("the driver died in phase '%s'",
                     json_get_text(run->status, "phase"));
}

static int
recover_finish(struct recover_run *run, struct bundle *bundle,
               struct error *err)
{
    const json_t *status = run->status;
    CLEANUP_FREE char *died = recover_reason(run);
    CLEANUP(analysis_free_p) struct analysis *a = recover_analyse(bundle);
    json_t *analysis = analysis_save(a);
    CLEANUP(faults_release) struct bundle_faults faults = faults_load(run->dir);
    struct report_reason reasons[RECOVER_REASONS_MAX] = {
        {.status = STATUS_INFRA, .text = died}};
    struct report_function functions[RECOVER_LIST_MAX];
    const char *options[RECOVER_LIST_MAX];
    struct run_report report = {
        .run_id = bundle_id(bundle),
        .scenario = json_get_string(status, "scenario"),
        .scenario_is_file = json_get_bool(status, "scenario_is_file"),
        .system = json_get_string(status, "system"),
        .workload =
            analysis_leading_workload(a) ?: json_get_string(status, "workload"),
        .provider = json_get_string(status, "provider"),
        .bug = json_get_string(status, "bug"),
        .seed = (uint64_t)json_get_int(status, "seed"),
        .options = options,
        .option_count = recover_options(status, options),
        .started_wall_ns = json_get_int(status, "started_at_ns"),
        .ended_wall_ns = clock_wall_ns(),
        .reasons = reasons,
        .reason_count = 1,
        .functions = functions,
        .function_count =
            report_functions(analysis, functions, RECOVER_LIST_MAX),
        .checkers = json_object_get(analysis, "checkers"),
        .faults = &faults,
        .analysis = analysis,
    };
    struct arena arena;
    int result;

    diagnosis_attach(analysis, run->dir, &faults);
    arena_init(&arena);
    report.reason_count +=
        report_judge(&report, &arena, reasons + 1, RECOVER_REASONS_MAX - 1);
    json_object_set_new(run->status, "state", json_string("recovered"));
    result = bundle_set_status(bundle, run->status, err);
    if (result == 0)
        result = bundle_finish(bundle, &report, err);
    arena_release(&arena);
    json_decref(analysis);
    return result;
}

static void
recover_mark(struct recover_run *run, struct error *failure)
{
    struct error err = {0};
    struct bundle *bundle = bundle_open(run->dir, &err);
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", run->dir);
    json_auto_t *scenario = yaml_load_file(path, &(struct error){0});

    /* This lists the passwords that the records of its faults have. */
    scenario_secrets_restore(scenario, path, &(struct error){0});
    if (bundle == NULL || recover_finish(run, bundle, &err) < 0) {
        log_warning("recover", "%s, continuing", err.text);
        /* CONFIG: another process has finished it meanwhile. */
        if (err.kind != ERROR_CONFIG)
            *failure = err;
    }
    bundle_free(bundle);
}

static void
recover_bundle(const char *status_path, json_t *status, struct error *failure)
{
    struct recover_run run = {.status = status};
    const char *runtime = json_get_string(status, "runtime_dir");
    struct error err = {0};

    run.dir = xstrdup(status_path);
    *strrchr(run.dir, '/') = '\0';
    log_info("recover", "%s: its driver died in phase '%s'", run.dir,
             json_get_string(status, "phase"));
    if (runtime != NULL && runtime[0] != '\0' && path_exists(runtime)) {
        if (provider_attach(&run.provider, runtime, clock_monotonic(), &err) <
            0)
            log_warning("recover", "%s, continuing", err.text);
        else
            recover_nodes(&run);
        provider_close(&run.provider);
    }
    recover_mark(&run, failure);
    free(run.dir);
}

/* 'below': "" or where a shrink, a hunt or a gate has its runs. */
static unsigned
recover_bundles(const char *output, const char *below, struct error *failure)
{
    CLEANUP_FREE char *pattern = xasprintf("%s*/*/status.json", below);
    unsigned count = 0;
    glob_t found;

    if (dir_glob(output, pattern, &found) != 0)
        return 0;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        json_t *status = recover_dead_status(found.gl_pathv[i]);

        if (status == NULL)
            continue;
        recover_bundle(found.gl_pathv[i], status, failure);
        json_decref(status);
        count++;
    }
    globfree(&found);
    return count;
}

/* All of them before any machine is ended: one directory's machines may be
 * those of another's journal. */
static void
recover_hands(char (*dirs)[RUNTIME_DIR_SIZE], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        int pid;

        if (!runtime_dir_owner(dirs[i], &pid))
            recover_hand(dirs[i]);
    }
}

int
run_recover(const char *output, unsigned *ret_count, struct error *err)
{
    ACTIVITY("cleaning up after runs that were killed");
    static const char *const places[] = {"",
                                         "shrinks/*/runs/",
                                         "bisects/*/runs/",
                                         "hunts/*/",
                                         "hunts/*/calibration/",
                                         "gates/*/calibration/",
                                         "hunts/*/*/shrinks/*/runs/"};
    char(*dirs)[RUNTIME_DIR_SIZE] =
        xcalloc(RUNTIME_DIR_COUNT_MAX, RUNTIME_DIR_SIZE);
    size_t dir_count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX);
    struct error unfinished = {0};
    int result = 0, pid;

    /* This waits for drivers that are dying, whose bundles come next. */
    for (size_t i = 0; i < dir_count; i++)
        runtime_dir_owner(dirs[i], &pid);
    *ret_count = 0;
    for (size_t i = 0; i < ARRAY_LEN(places); i++)
        *ret_count += recover_bundles(output, places[i], &unfinished);
    dir_count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX);
    recover_hands(dirs, dir_count);
    for (size_t i = 0; i < dir_count; i++) {
        struct error one = {0};

        if (runtime_dir_owner(dirs[i], &pid))
            continue;
        log_info("recover", "%s: ending what is left", dirs[i]);
        if (provider_recover(dirs[i], &one) < 0) {
            log_error("recover", "%s", one.text);
            *err = one;
            result = -1;
        }
        ++*ret_count;
    }
    free(dirs);
    if (result < 0 || unfinished.kind == ERROR_NONE)
        return result;
    *err = unfinished;
    return error_wrap(err, "a bundle is still unfinished");
}
