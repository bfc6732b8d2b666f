/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: for each state remake the disks, start the nodes on them, wait
 * until they serve, read, judge, end the nodes.
 *
 * Failure modes: a state that cannot be made or asked for a reason of ours ends
 * all of it with the error; what the system does wrong is a result.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/process.h"
#include "base/self.h"
#include "base/signals.h"
#include "harness/deployment/deploy.h"
#include "harness/deployment/digests.h"
#include "harness/devices/platter/cut.h"
#include "harness/nodes/provider/runtime-dir.h"
#include "harness/suites/crash-states/crash-moments.h"
#include "harness/suites/crash-states/crash-states.h"
#include "harness/trial/live-judge.h"
#include "harness/trial/trial.h"

#define CRASH_READS_MAX 2000
#define CRASH_LOST_MAX 20 /* lines that a state reports */
#define CRASH_LIST_BYTES_MAX (128u << 20)
#define CRASH_NODES_MAX 1000 /* for seeds that differ */
#define CRASH_REMAKE_TIMEOUT_NS (120 * NS_PER_S)
#define CRASH_READY_TIMEOUT_NS (45 * NS_PER_S)
#define CRASH_READ_TIMEOUT_NS (2 * NS_PER_S)

struct crash {
    const struct crash_options *o;
    const struct provider_ops *provider; /* the run's */
    struct scenario *scenario;
    struct system *system;
    char run_id[64]; /* of the run: data know whose they are */
    int64_t at_ns;
    json_t *tried; /* at this moment: the lists of the cuts, and their state */
    int64_t first_ns, last_ns; /* when writes were acknowledged */
    json_t *meta;
    uint32_t process; /* above all of the run */
    char dir[64];     /* for disks */
    struct operation reads[CRASH_READS_MAX];
    size_t read_count;
    struct arena arena; /* of the reads */
};

/* ---- what the bundle tells ---- */

static json_t *
crash_load(const struct crash *c, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", c->o->bundle, name);
    json_error_t why;
    json_t *json = json_load_file(path, 0, &why);

    if (json == NULL)
        error_set(err, ERROR_CONFIG, "%s: %s", path, why.text);
    return json;
}

/* The system as it was installed, and under which name its data know it. */
static int
crash_find_system(struct crash *c, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", c->o->bundle);
    json_auto_t *manifest = crash_load(c, BUNDLE_MANIFEST, err);
    json_auto_t *params = crash_load(c, "system.json", err);
    const char *system = json_get_string(manifest, "system");
    const char *provider = json_get_string(manifest, "provider");
    const char *id = json_get_string(manifest, "run");
    const char *workload = json_get_string(manifest, "workload");

    if (manifest == NULL || params == NULL)
        return -1;
    c->scenario = scenario_load(path, err);
    if (c->scenario == NULL ||
        params_word("--disk-model",
                    c->o->disk_model ?: bundle_option(manifest, "disk-model"),
                    DISK_MODEL_NAMES, &c->scenario->disk_model, err) < 0)
        return -1;
    c->provider = provider == NULL ? NULL : provider_find(provider);
    if (provider_needs_guest(c->provider))
        c->provider = provider_find("local");
    if (system == NULL || id == NULL || c->provider == NULL || workload == NULL)
        return error_set(err, ERROR_CONFIG, "%s: not the bundle of a run",
                         c->o->bundle);
    c->system = system_new(system, params, err);
    if (c->system == NULL)
        return -1;
    snprintf(c->run_id, sizeof(c->run_id), "%s", id);
    for (char *p = c->run_id; *p != '\0'; p++)
        if (*p >= 'A' && *p <= 'Z')
            *p = (char)(*p - 'A' + 'a');
    return 0;
}

/* A read has no id; ticks have none either, but move time. */
static void
crash_note_read(struct crash *c, const struct event *e)
{
    struct operation *op = &c->reads[c->read_count];
    struct fields args = {0};

    if (e->kind != EVENT_INVOKE || !id128_is_zero(e->operation) ||
        strcmp(e->function, "tick") == 0 || c->read_count == CRASH_READS_MAX)
        return;
    *op = (struct operation){.function = arena_strdup(&c->arena, e->function)};
    for (size_t i = 0; i < e->fields.count; i++)
        if (strcmp(e->fields.items[i].key, "client") != 0 &&
            strcmp(e->fields.items[i].key, "mutation") != 0)
            fields_set(&c->arena, &args, e->fields.items[i].key,
                       e->fields.items[i].value);
    op->args = fields_copy(&c->arena, &args);
    for (size_t i = 0; i < c->read_count; i++)
        if (strcmp(c->reads[i].function, op->function) == 0 &&
            fields_equal(&c->reads[i].args, &op->args))
            return;
    c->read_count++;
}

static int
crash_read_history(struct crash *c, struct error *err)
{
    struct history_reader *r = history_reader_open(c->o->bundle, err);
    struct event e;
    int result, more;

    if (r == NULL)
        return -1;
    c->meta = json_deep_copy(history_reader_meta(r));
    while ((more = history_next(r, &e, err)) == 1) {
        crash_note_read(c, &e);
        if (e.process != HISTORY_PROCESS_NONE && e.process >= c->process)
            c->process = e.process + 1;
        if (e.kind == EVENT_OK && !id128_is_zero(e.operation)) {
            c->first_ns = c->last_ns == 0 ? e.time_ns : c->first_ns;
            c->last_ns = e.time_ns;
        }
    }
    result = more;
    history_reader_free(r);
    if (result == 0 && c->read_count == 0)
        return error_set(err, ERROR_CONFIG, "%s: its clients read nothing",
                         c->o->bundle);
    if (result == 0 && c->o->at_ns < 0 && c->last_ns == 0)
        return error_set(err, ERROR_CONFIG,
                         "%s: no write was acknowledged; choose a moment with "
                         "--at",
                         c->o->bundle);
    return result;
}

/* ---- one state ---- */

/* The first two are the extremes: nothing survives, and everything. */
static enum cut_policy
crash_policy(uint64_t state)
{
    return state == 1   ? CUT_DROP
           : state == 2 ? CUT_KEEP
           : state % 2  ? CUT_TORN_TAIL
                        : CUT_TEAR;
}

static void
crash_add(json_t *tell, const char *key, long long count)
{
    json_object_set_new(tell, key,
                        json_integer(count + json_get_int(tell, key)));
}

/* Reads what 'ordeal-datafs --remake' printed. */
static void
crash_note_losses(const char *node, char *text, json_t *tell)
{
    json_t *lost = json_object_get(tell, "lost");
    long long changes, sectors;
    const char *line;

    while ((line = strsep(&text, "\n")) != NULL)
        if (sscanf(line, "%lld %lld", &changes, &sectors) == 2) {
            crash_add(tell, "lost_changes", changes);
            crash_add(tell, "lost_sectors", sectors);
        } else if (line[0] != '\0' && strncmp(line, "kept ", 5) != 0 &&
                   json_array_size(lost) < CRASH_LOST_MAX) {
            json_array_append_new(lost, json_sprintf("%s: %s", node, line));
        }
}

/* One disk into DIR/disks/NODE/data, with luck of its own; adds what was lost
 * to 'tell', and the list of the cut to 'lists'. */
static int
crash_remake(struct crash *c, size_t index, const char *node, uint64_t state,
             json_t *tell, struct buf *lists, struct error *err)
{
    bool cut = c->o->node == NULL || strcmp(c->o->node, node) == 0;
    CLEANUP_FREE char *program = self_find_program("ordeal-datafs");
    CLEANUP_FREE char *log =
        xasprintf("%s/nodes/%s/disk.log", c->o->bundle, node);
    CLEANUP_FREE char *at = xasprintf("%" PRId64, c->at_ns);
    CLEANUP_FREE char *seed =
        xasprintf("%" PRIu64, state * CRASH_NODES_MAX + index);
    CLEANUP_FREE char *above = xasprintf("%s/disks/%s", c->dir, node);
    CLEANUP_FREE char *to = xasprintf("%s/data", above);
    CLEANUP_FREE char *policy =
        xasprintf("%d", (int)(cut ? crash_policy(state) : CUT_KEEP));
    CLEANUP_FREE char *model = xasprintf("%d", (int)c->scenario->disk_model);
    const char *const argv[] = {program, "--remake", log,   at,  policy,
                                seed,    to,         model, NULL};
    const struct process_options o = {.output_max = CRASH_LIST_BYTES_MAX};
    CLEANUP(process_result_release) struct process_result result;

    process_result_init(&result);
    if (!path_exists(log))
        return error_set(err, ERROR_CONFIG,
                         "%s: the run did not record its disks: 'ordeal run "
                         "--record-disks --provider local' does",
                         log);
    if (dir_remove(above, err) < 0 || dir_make(above, 0755, err) < 0 ||
        process_run(argv, &o,
                    clock_now_ns(clock_monotonic()) + CRASH_REMAKE_TIMEOUT_NS,
                    &result, err) < 0)
        return -1;
    if (result.status != 0)
        return error_set(err, ERROR_ENVIRONMENT, "the disk of %s: %s", node,
                         buf_text(&result.err));
    buf_puts(lists, buf_text(&result.out));
    crash_note_losses(node, result.out.data, tell);
    return 0;
}

static bool
crash_is_before(void *ctx, const struct event *e)
{
    return e->time_ns <= ((const struct crash *)ctx)->at_ns;
}

/* What stays unread is not judged. */
static int
crash_read(struct trial *t, const struct workload_step *step, unsigned *node,
           struct error *err)
{
    const struct load_request request = {.step = step,
                                         .node = *node,
                                         .until_ns =
                                             clock_now_ns(clock_monotonic()) +
                                             CRASH_READY_TIMEOUT_NS / 3,
                                         .persistent = true};
    struct load_answer answer;

    if (load_send(t->load, &request, &answer, err) < 0)
        return -1;
    *node = answer.node;
    return 0;
}

/* Reads what the run read, and what the workload finds by itself: answers may
 * name objects that no client ever heard of. */
static int
crash_read_all(struct crash *c, struct trial *t, struct error *err)
{
    struct load_options options = trial_load_options(t);
    CLEANUP(arena_release) struct arena arena = {0};
    struct workload *w = t->workload;
    struct workload_step step;
    unsigned cursor = 0, node = 0;
    int result;

    options.client_count = 1;
    options.first_process = c->process;
    options.attempt_timeout_ns = CRASH_READ_TIMEOUT_NS;
    result = trial_open_load(t, &options, err);
    trial_note_final_reads(t);
    for (size_t i = 0; result == 0 && i < c->read_count; i++)
        result = crash_read(t, &(struct workload_step){.op = c->reads[i]},
                            &node, err);
    while (result == 0 && w->ops->sweep != NULL &&
           w->ops->sweep(w, &cursor, &arena, &step))
        result = crash_read(t, &step, &node, err);
    return result;
}

/* A trial whose history is the run's up to the moment, and then the reads. */
static int
crash_judge(struct crash *c, struct deployment *d, json_t *tell,
            struct error *err)
{
    const struct trial_spec spec = {.scenario = c->scenario,
                                    .window_ns = c->scenario->window_ns,
                                    .manual = true};
    CLEANUP(trial_free_p) struct trial *t = trial_new(d, &spec, err);
    const json_t *guilty;

    if (t == NULL)
        return -1;
    t->since.zero_ns -= c->at_ns + 1;
    if (trial_open_scratch(t, c->meta, err) < 0 ||
        history_copy(c->o->bundle, t->records.history, crash_is_before, c,
                     err) < 0 ||
        crash_read_all(c, t, err) < 0)
        return -1;
    digests_note(c->system, trial_cluster(t), t->records.history);
    if (trial_judge_scratch(t, err) < 0)
        return -1;
    guilty = live_judge_guilty(t->verdict.analysis);
    if (guilty == NULL)
        return 0;
    json_object_set_new(tell, "result", json_string("violation"));
    json_object_set_new(
        tell, "why",
        json_sprintf(
            "%s: %s", json_get_text(guilty, "checker"),
            json_get_text(json_object_get(guilty, "witness"), "text")));
    return 0;
}

static int
crash_try(struct crash *c, json_t *tell, struct error *err)
{
    json_auto_t *params = json_pack("{s:s+}", "data", c->dir, "/disks");
    CLEANUP(deployment_close)
    struct deployment d = {.spec = {.provider = c->provider,
                                    .system = c->system,
                                    .params = params,
                                    .id = c->run_id,
                                    .node_count = (unsigned)json_array_size(
                                        json_object_get(c->meta, "nodes")),
                                    .client_count = 1,
                                    .cancelled = signals_came}};
    int64_t timeout_ns = c->system->recovery_ns > 0 ? c->system->recovery_ns
                                                    : CRASH_READY_TIMEOUT_NS;
    struct error why = {0};

    if (deployment_provision(&d, err) < 0)
        return -1;
    if (deploy_restart(&d.provider.cluster, c->system, d.remotes, signals_came,
                       &why) < 0) {
        /* Only a start in order waits for nodes to serve. */
        if (c->system->parts == NULL && !system_has_init(c->system, true)) {
            *err = why;
            return -1;
        }
    } else if (deployment_wait_ready(&d, timeout_ns, &why) == 0) {
        return crash_judge(c, &d, tell, err);
    }
    if (signals_came())
        return error_set(err, ERROR_ENVIRONMENT, "interrupted");
    json_object_set_new(tell, "result", json_string("does not serve"));
    json_object_set_new(tell, "why", json_string(why.text));
    return 0;
}

/* Returns whether an earlier state of this moment had the same disks. A list
 * does not say which sectors of a torn write survived. */
static bool
crash_is_repeat(struct crash *c, const struct buf *lists, json_t *tell)
{
    json_t *earlier = json_object_get(c->tried, buf_text(lists));

    if (earlier != NULL)
        json_object_set(tell, "same_as", earlier);
    else if (!lists->truncated && strstr(buf_text(lists), "torn ") == NULL &&
             strstr(buf_text(lists), "...\n") == NULL)
        json_object_set(c->tried, buf_text(lists),
                        json_object_get(tell, "state"));
    return earlier != NULL;
}

/* *ret_bad: it does not recover. */
static int
crash_state(struct crash *c, json_t *moment, uint64_t state, bool *ret_bad,
            struct error *err)
{
    const json_t *nodes = json_object_get(c->meta, "nodes");
    json_auto_t *tell =
        json_pack("{s:I, s:s, s:s, s:[]}", "state", (json_int_t)state, "result",
                  "recovers", "disk_model",
                  DISK_MODEL_NAMES[c->scenario->disk_model], "lost");
    CLEANUP(buf_release) struct buf lists = {.max = CRASH_LIST_BYTES_MAX};
    const json_t *node;
    size_t i;
    int result = 0;

    json_object_update(tell, moment);
    json_array_foreach ((json_t *)nodes, i, node) {
        if (result == 0)
            result = crash_remake(c, i, json_string_value(node), state, tell,
                                  &lists, err);
    }
    if (result == 0 && !crash_is_repeat(c, &lists, tell))
        result = crash_try(c, tell, err);
    if (result < 0)
        return -1;
    c->o->tell(c->o->ctx, tell);
    *ret_bad = !json_get_is(tell, "result", "recovers");
    return 0;
}

/* ---- all ---- */

static void
crash_release(struct crash *c)
{
    struct error err = {0};

    if (c->dir[0] != '\0')
        runtime_dir_remove(c->dir, &err);
    system_free(c->system);
    scenario_free(c->scenario);
    json_decref(c->meta);
    json_decref(c->tried);
    arena_release(&c->arena);
    free(c);
}

static json_t *
crash_choose_moments(struct crash *c, struct error *err)
{
    const json_t *nodes = json_object_get(c->meta, "nodes");
    json_auto_t *one = c->o->node == NULL ? NULL : json_pack("[s]", c->o->node);

    if (c->o->moments == 0 && !c->o->each_class)
        return json_pack(
            "[{s:I}]", "at_ns",
            (json_int_t)(c->o->at_ns < 0 ? c->last_ns : c->o->at_ns));
    return crash_moments(c->o->bundle, one == NULL ? nodes : one, c->first_ns,
                         c->last_ns, c->o->moments, err);
}

static int
crash_try_all(struct crash *c, bool *ret_bad, struct error *err)
{
    json_auto_t *moments = crash_choose_moments(c, err);
    int result = moments == NULL ? -1 : 0;
    json_t *moment;
    size_t m;

    if (moments != NULL && json_array_size(moments) == 0)
        return error_set(err, ERROR_CONFIG,
                         "%s: the system changed no file while it acknowledged "
                         "writes; choose a moment with --at",
                         c->o->bundle);
    json_array_foreach (moments, m, moment) {
        c->at_ns = json_get_int(moment, "at_ns");
        json_object_clear(c->tried);
        for (uint64_t i = 0; result == 0 && !*ret_bad && i < c->o->count; i++)
            result = crash_state(c, moment, c->o->first + i, ret_bad, err);
    }
    return result;
}

int
crash_states(const struct crash_options *o, bool *ret_bad, struct error *err)
{
    struct crash *c = xcalloc(1, sizeof(*c));
    int result;

    c->o = o;
    c->tried = json_object();
    *ret_bad = false;
    arena_init(&c->arena);
    signals_catch();
    result = crash_find_system(c, err);
    if (result == 0)
        result = crash_read_history(c, err);
    if (result == 0)
        result = runtime_dir_create("crash-states", c->dir, err);
    if (result == 0)
        result = crash_try_all(c, ret_bad, err);
    crash_release(c);
    return result;
}
