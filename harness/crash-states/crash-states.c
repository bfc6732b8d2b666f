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

#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "harness/base/arena.h"
#include "harness/base/clock-since.h"
#include "harness/base/file.h"
#include "harness/base/paths.h"
#include "harness/base/process.h"
#include "harness/base/self.h"
#include "harness/base/signals.h"
#include "harness/crash-states/crash-moments.h"
#include "harness/crash-states/crash-states.h"
#include "harness/deployment/deploy.h"
#include "harness/deployment/digests.h"
#include "harness/deployment/site.h"
#include "harness/platter/cut.h"
#include "harness/provider/runtime-dir.h"
#include "harness/scenario/scenario.h"
#include "workloads/workload.h"

#define CRASH_READS_MAX 2000
#define CRASH_NODES_MAX 1000 /* for seeds that differ */
#define CRASH_REMAKE_TIMEOUT_NS (120 * NS_PER_S)
#define CRASH_READY_TIMEOUT_NS (45 * NS_PER_S)
#define CRASH_READ_TIMEOUT_NS (2 * NS_PER_S)
#define CRASH_PAUSE_NS (20 * NS_PER_MS)

struct crash {
    const struct crash_options *o;
    const struct provider_ops *provider; /* the run's */
    struct scenario *scenario;
    struct system *system;
    struct system_options system_options;
    char *bug, *binary;
    char run_id[64]; /* of the run: data know whose they are */
    int64_t at_ns;
    int64_t first_ns, last_ns; /* when writes were acknowledged */
    json_t *meta;
    uint32_t process; /* above all of the run */
    unsigned asked;   /* the node that answered last */
    char dir[64];     /* for disks and histories */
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
    const char *system = json_string_value(json_object_get(manifest, "system"));
    const char *bug = json_string_value(json_object_get(manifest, "bug"));
    const char *provider =
        json_string_value(json_object_get(manifest, "provider"));
    const char *id = json_string_value(json_object_get(manifest, "run"));
    const char *workload =
        json_string_value(json_object_get(manifest, "workload"));

    if (manifest == NULL || params == NULL)
        return -1;
    c->scenario = scenario_load(path, err);
    if (c->scenario == NULL)
        return -1;
    c->provider = provider == NULL ? NULL : provider_find(provider);
    if (system == NULL || id == NULL || c->provider == NULL ||
        workload_find(workload) == NULL)
        return error_set(err, ERROR_CONFIG, "%s: not the bundle of a run",
                         c->o->bundle);
    c->system = system_new(system, params, err);
    if (c->system == NULL)
        return -1;
    snprintf(c->run_id, sizeof(c->run_id), "%s", id);
    for (char *p = c->run_id; *p != '\0'; p++)
        if (*p >= 'A' && *p <= 'Z')
            *p = (char)(*p - 'A' + 'a');
    c->bug = bug == NULL ? NULL : xstrdup(bug);
    c->binary = paths_program("ordeal-replica");
    c->system_options = (struct system_options){
        .bug = c->bug,
        .binary = c->binary,
        .capability = workload_find(workload)->capability};
    return 0;
}

/* A read has no id; ticks have none either, but move time. */
static void
crash_note_read(struct crash *c, const struct event *e)
{
    struct operation *op = &c->reads[c->read_count];

    if (e->kind != EVENT_INVOKE || !id128_is_zero(e->operation) ||
        strcmp(e->function, "tick") == 0 || c->read_count == CRASH_READS_MAX)
        return;
    *op = (struct operation){.function = arena_strdup(&c->arena, e->function),
                             .args = fields_copy(&c->arena, &e->fields)};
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
           : state % 2  ? CUT_TEAR
                        : CUT_SUBSET;
}

/* One disk into DIR/disks/NODE/data, with luck of its own; adds what was lost
 * to 'tell'. */
static int
crash_remake(struct crash *c, size_t index, const char *node, uint64_t state,
             json_t *tell, struct error *err)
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
    const char *const argv[] = {program, "--remake", log, at,
                                policy,  seed,       to,  NULL};
    const struct process_options o = {.output_max = 4096};
    CLEANUP(process_result_release) struct process_result result;
    long long changes = 0, sectors = 0;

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
    if (result.status != 0 ||
        sscanf(buf_text(&result.out), "%lld %lld", &changes, &sectors) != 2)
        return error_set(err, ERROR_ENVIRONMENT, "the disk of %s: %s", node,
                         buf_text(&result.err));
    json_object_set_new(
        tell, "lost_changes",
        json_integer(changes + json_integer_value(
                                   json_object_get(tell, "lost_changes"))));
    json_object_set_new(
        tell, "lost_sectors",
        json_integer(sectors + json_integer_value(
                                   json_object_get(tell, "lost_sectors"))));
    return 0;
}

/* Up to the moment; what is read follows. */
static struct history_writer *
crash_begin_history(struct crash *c, const char *path, struct clock *clock,
                    struct error *err)
{
    struct history_reader *r = history_reader_open(c->o->bundle, err);
    struct history_writer *w =
        r == NULL ? NULL : history_writer_open(path, c->meta, clock, err);
    struct event e;
    int more = -1;

    while (w != NULL && (more = history_next(r, &e, err)) == 1 &&
           e.time_ns <= c->at_ns)
        if (history_append(w, &e, HISTORY_BUFFERED, err) < 0) {
            more = -1;
            break;
        }
    if (r != NULL)
        history_reader_free(r);
    if (w != NULL && more < 0) {
        history_writer_abandon(w);
        return NULL;
    }
    return w;
}

/* Until a node answers, or its time is over; 'workload' learns from it. */
static int
crash_read(struct crash *c, struct site *site, struct client *client,
           const struct operation *op, struct workload *workload,
           struct history_writer *w, struct error *err)
{
    const struct cluster *cluster = &site->provider.cluster;
    int64_t until_ns = clock_now_ns(site->clock) + CRASH_READY_TIMEOUT_NS / 3;

    for (unsigned i = 1; clock_now_ns(site->clock) < until_ns; i++) {
        unsigned node = c->asked % cluster->node_count;
        struct attempt_result result = {.redirect = -1};
        struct event e = {.process = c->process,
                          .kind = EVENT_INVOKE,
                          .attempt = 1,
                          .function = op->function,
                          .node = cluster->nodes[node].name,
                          .fields = op->args};
        struct arena arena;
        int written;

        arena_init(&arena);
        written = history_append(w, &e, HISTORY_BEFORE_SEND, err);
        if (written == 0) {
            client->ops->invoke(client, op, node, CRASH_READ_TIMEOUT_NS, &arena,
                                &result);
            e.kind = result.kind;
            e.time_ns = 0;
            e.error = result.error;
            e.position = result.position;
            e.fields = result.fields;
            written = history_append(w, &e, HISTORY_BUFFERED, err);
        }
        if (result.kind == EVENT_OK)
            workload->ops->done(workload, 0, op, &result);
        arena_release(&arena);
        if (written < 0 || result.kind == EVENT_OK ||
            (result.kind == EVENT_FAIL && !result.again))
            return written;
        if (result.kind == EVENT_UNKNOWN)
            c->process++;
        c->asked++;
        if (i % cluster->node_count == 0)
            clock_sleep_ns(site->clock, CRASH_PAUSE_NS);
    }
    return 0; /* what was not read is not judged */
}

/* What the run read, and what the workload finds by itself: answers may name
 * objects that no client ever heard of. */
static int
crash_read_all(struct crash *c, struct site *site, struct history_writer *w,
               struct error *err)
{
    const struct scenario *s = c->scenario;
    const struct workload_ops *ops = workload_find(s->workload);
    struct client *client =
        system_client_new(c->system, &site->provider.cluster,
                          c->system_options.capability, 0, err);
    struct workload *workload =
        client == NULL
            ? NULL
            : ops->new_(s->workload_params, 0, (unsigned)s->client_count, err);
    int result = workload == NULL ? -1 : 0;
    struct workload_step step;
    unsigned cursor = 0;
    struct arena arena;

    arena_init(&arena);
    for (size_t i = 0; result == 0 && i < c->read_count; i++)
        result = crash_read(c, site, client, &c->reads[i], workload, w, err);
    while (result == 0 && ops->sweep != NULL &&
           ops->sweep(workload, &cursor, &arena, &step))
        result = crash_read(c, site, client, &step.op, workload, w, err);
    arena_release(&arena);
    if (workload != NULL)
        ops->free(workload);
    if (client != NULL)
        client->ops->free(client);
    return result;
}

static int
crash_judge(struct crash *c, struct site *site, json_t *tell, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" HISTORY_FILE_NAME, c->dir);
    const struct analyzer_options options = {.origin = ORIGIN_RUN};
    struct clock_since since;
    struct history_writer *w;
    json_t *analysis = NULL, *checker;
    size_t i;
    int result;

    unlink(path);
    clock_since_init(&since, site->clock,
                     clock_now_ns(site->clock) - c->at_ns - 1);
    w = crash_begin_history(c, path, &since.clock, err);
    if (w == NULL)
        return -1;
    result = crash_read_all(c, site, w, err);
    digests_note(c->system, &site->provider.cluster, w);
    if (result < 0)
        history_writer_abandon(w);
    if (result < 0 || history_seal(w, err) < 0 ||
        analyzer_run(path, &options, &analysis, err) < 0)
        return -1;
    json_array_foreach (json_object_get(analysis, "checkers"), i, checker) {
        const json_t *witness = json_object_get(checker, "witness");

        if (strcmp(json_string_value(json_object_get(checker, "verdict")),
                   "invalid") != 0)
            continue;
        json_object_set_new(tell, "result", json_string("violation"));
        json_object_set_new(
            tell, "why",
            json_sprintf("%s: %s",
                         json_string_value(json_object_get(checker, "checker")),
                         json_string_value(json_object_get(witness, "text"))));
        break;
    }
    json_decref(analysis);
    return 0;
}

static int
crash_try(struct crash *c, struct site *site, json_t *tell, struct error *err)
{
    CLEANUP_FREE char *disks = xasprintf("%s/disks", c->dir);
    json_auto_t *params = json_pack("{s:s}", "data", disks);
    const struct site_options options = {
        .provider = c->provider,
        .system = c->system,
        .params = params,
        .run_id = c->run_id,
        .node_count =
            (unsigned)json_array_size(json_object_get(c->meta, "nodes")),
        .client_count = 1,
        .given_up = signals_came};
    int64_t timeout_ns = c->system->recovery_ns > 0 ? c->system->recovery_ns
                                                    : CRASH_READY_TIMEOUT_NS;
    struct error why = {0};

    if (site_open(site, &options, clock_monotonic(), err) < 0 ||
        deploy_restart(&site->provider.cluster, c->system, &c->system_options,
                       site->remotes, signals_came, err) < 0)
        return -1;
    if (deploy_wait_ready(&site->provider.cluster, c->system, site->remotes,
                          site->clock, timeout_ns, signals_came, &why) == 0)
        return crash_judge(c, site, tell, err);
    if (signals_came())
        return error_set(err, ERROR_ENVIRONMENT, "interrupted");
    json_object_set_new(tell, "result", json_string("does not serve"));
    json_object_set_new(tell, "why", json_string(why.text));
    return 0;
}

/* *ret_bad: it does not recover. */
static int
crash_state(struct crash *c, uint64_t state, bool *ret_bad, struct error *err)
{
    const json_t *nodes = json_object_get(c->meta, "nodes");
    json_auto_t *tell =
        json_pack("{s:I, s:I, s:s}", "state", (json_int_t)state, "at_ns",
                  (json_int_t)c->at_ns, "result", "recovers");
    struct site site = {0};
    const json_t *node;
    size_t i;
    int result = 0;

    json_array_foreach ((json_t *)nodes, i, node) {
        if (result == 0)
            result =
                crash_remake(c, i, json_string_value(node), state, tell, err);
    }
    if (result == 0)
        result = crash_try(c, &site, tell, err);
    site_close(&site);
    if (result < 0)
        return -1;
    c->o->tell(c->o->ctx, tell);
    *ret_bad = strcmp(json_string_value(json_object_get(tell, "result")),
                      "recovers") != 0;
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
    arena_release(&c->arena);
    free(c->bug);
    free(c->binary);
    free(c);
}

/* Returns how many there are. */
static int
crash_choose_moments(struct crash *c, int64_t **ret, struct error *err)
{
    const json_t *nodes = json_object_get(c->meta, "nodes");
    json_auto_t *one = c->o->node == NULL ? NULL : json_pack("[s]", c->o->node);

    *ret = xcalloc(c->o->moments + 1, sizeof(**ret));
    (*ret)[0] = c->o->at_ns < 0 ? c->last_ns : c->o->at_ns;
    return c->o->moments == 0
               ? 1
               : crash_moments(c->o->bundle, one == NULL ? nodes : one,
                               c->first_ns, c->last_ns, *ret, c->o->moments,
                               err);
}

static int
crash_try_all(struct crash *c, bool *ret_bad, struct error *err)
{
    CLEANUP_FREE int64_t *moments = NULL;
    int count = crash_choose_moments(c, &moments, err);
    int result = count < 0 ? -1 : 0;

    for (int m = 0; m < count; m++) {
        c->at_ns = moments[m];
        for (uint64_t i = 0; result == 0 && !*ret_bad && i < c->o->count; i++)
            result = crash_state(c, c->o->first + i, ret_bad, err);
    }
    return result;
}

int
crash_states(const struct crash_options *o, bool *ret_bad, struct error *err)
{
    struct crash *c = xcalloc(1, sizeof(*c));
    int result;

    c->o = o;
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
