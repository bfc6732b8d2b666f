/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a rule on each node's board holds the calls that match, and a
 * thread for each node reports them to the nemesis.
 *
 * Failure modes: ordeal-datafs lets a held call go on when its caller is
 * killed, after BOARD_HOLD_NS, and when the driver ends.
 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/faults/fault-timeline.h"
#include "base/json-get.h"
#include "base/params.h"
#include "nemesis/fault/file-calls.h"
#include "nemesis/fault/registry.h"

#define FILE_OCCURRENCE_MAX 1000000
#define FILE_PROBE_NS (100 * NS_PER_MS)
/* An older call says nothing about the moment of a crash. */
#define FILE_LAST_NS (500 * NS_PER_MS)
#define FILE_LAST_MAX 16 /* of one node */

/* ---- the keys ---- */

static int
file_calls_parse_glob(const char *glob, struct board_match *m,
                      struct error *err)
{
    bool absolute = strncmp(glob, "/data/", strlen("/data/")) == 0;

    if (glob[0] == '\0' || strlen(glob) >= sizeof(m->file))
        return error_key(err, "file", "file: must be a glob of 1 to %zu bytes",
                         sizeof(m->file) - 1);
    if ((glob[0] == '/' && !absolute) || glob[strlen(glob) - 1] == '/' ||
        strncmp(glob, "./", 2) == 0)
        return error_key(err, "file",
                         "file: '%s' matches no path below /data; write it as "
                         "'wal/*.log' or '/data/db/wal'",
                         glob);
    if (absolute && file_is_own(glob + strlen("/data/")))
        return error_key(err, "file",
                         "file: '%s' is one of Ordeal's own files; for a log "
                         "line use 'on: {log: PATTERN}'",
                         glob);
    snprintf(m->file, sizeof(m->file), "%s", glob);
    return 0;
}

int
file_calls_parse(const json_t *params, struct board_match *ret,
                 struct error *err)
{
    json_t *given = json_object_get(params, "operation");
    size_t count = json_is_array(given) ? json_array_size(given) : 1;
    const char *glob = NULL;

    *ret = (struct board_match){.operations =
                                    given == NULL ? FILE_OPERATIONS_ALL : 0};
    for (size_t i = 0; given != NULL && (i < count || i == 0); i++) {
        json_auto_t *one =
            json_pack("{s:O?}", "operation",
                      json_is_array(given) ? json_array_get(given, i) : given);
        unsigned operation = 0;

        if (params_choice(one, "operation", file_operation_names, &operation,
                          err) < 0)
            return -1;
        ret->operations |= 1u << operation;
    }
    if (params_string(params, "file", &glob, err) < 0)
        return -1;
    return glob == NULL ? 0 : file_calls_parse_glob(glob, ret, err);
}

static int
file_calls_parse_trigger(const json_t *spec, struct board_match *ret,
                         struct error *err)
{
    static const char *const sides[] = {"before", "after", NULL};
    /* In the order of enum board_phase, from BOARD_FIRST_START. */
    static const char *const phases[] = {"first-start", "serving", "restart",
                                         NULL};
    static const char *const flags[] = {"multi_sector", "sparse", "revisit",
                                        "same_file"};
    unsigned side = 0, phase = 0, occurrence = 1, part = 1, parts = 1;
    const char *point = NULL, *unwanted;

    if (file_calls_parse(spec, ret, err) < 0 ||
        params_string(spec, "crash_point", &point, err) < 0 ||
        params_string(spec, "not", &unwanted, err) < 0 ||
        params_whole(spec, "occurrence", 1, FILE_OCCURRENCE_MAX, &occurrence,
                     err) < 0 ||
        params_whole(spec, "parts", 1, INT32_MAX, &parts, err) < 0 ||
        params_whole(spec, "part", 1, parts, &part, err) < 0 ||
        params_whole(spec, "episode_parts", 1, INT32_MAX, &parts, err) < 0 ||
        params_whole(spec, "episode_part", 0, parts, &part, err) < 0 ||
        params_choice(spec, "when", sides, &side, err) < 0 ||
        params_choice(spec, "during", phases, &phase, err) < 0)
        return -1;
    for (size_t i = 0; i < ARRAY_LEN(flags); i++)
        if (!json_is_boolean(json_object_get(spec, flags[i]) ?: json_false()))
            return error_set(err, ERROR_CONFIG, "%s: must be true or false",
                             flags[i]);
    ret->occurrence = point == NULL ? 0 : occurrence;
    ret->after = side == 1;
    ret->multi_sector = json_get_bool(spec, "multi_sector");
    ret->phases = json_object_get(spec, "during") != NULL
                      ? 1u << (BOARD_FIRST_START + phase)
                      : 1u << BOARD_SERVING | 1u << BOARD_RESTART;
    if (ret->multi_sector &&
        (ret->operations & (1u << FILE_WRITE | 1u << FILE_FSYNC)) == 0)
        return error_key(err, "multi_sector",
                         "multi_sector: applies only to write and fsync");
    return 0;
}

/* ---- watching ---- */

struct file_watch {
    struct trigger_wait *wait;
    unsigned node;
    struct board *board; /* NULL: no thread runs */
    int slot;
    atomic_bool stopping;
    pthread_t thread;
};

/* Nothing else polls a daemon without 'status', so a trigger that waits for the
 * end of its restart has to. Returns how long the watch may sleep. */
static int64_t
file_calls_probe(const struct file_watch *f, const struct board_rule *rule)
{
    const struct fault_world *w = f->wait->world;
    struct system_status status;
    struct error silent = {0};

    if (rule->match.phases != 1u << BOARD_SERVING ||
        system_at(w->system, f->node)->status != NULL)
        return NS_PER_S;
    if (f->board->phase == BOARD_RESTART)
        system_ask(w->system, w->cluster, f->node, FILE_PROBE_NS, &status,
                   &silent);
    return FILE_PROBE_NS;
}

static void *
file_calls_watch(void *arg)
{
    struct file_watch *f = arg;
    enum trigger_answer answer = TRIGGER_PASS;
    uint64_t reported = 0;

    while (answer != TRIGGER_DONE) {
        uint32_t seen = f->board->changes;
        struct board_rule rule = board_get_rule(f->board, f->slot);

        if (f->stopping)
            break;
        if (rule.holding == 0 || rule.holding == reported) {
            board_wait(f->board, seen, file_calls_probe(f, &rule));
            continue;
        }
        reported = rule.holding;
        answer = trigger_fire(f->wait, f->node, rule.call, reported);
        if (answer != TRIGGER_HOLD)
            board_release(f->board, reported);
    }
    board_remove_rule(f->board, f->slot);
    return NULL;
}

void
file_calls_disarm(struct trigger_wait *w)
{
    struct file_watch *all = TAKE(w->state);

    for (unsigned i = 0; all != NULL && i < NODE_COUNT_MAX; i++) {
        if (all[i].board == NULL)
            continue;
        all[i].stopping = true;
        board_wake(all[i].board);
        pthread_join(all[i].thread, NULL);
        board_close(all[i].board);
    }
    free(all);
}

static int
file_calls_arm(struct trigger_wait *w, const struct board_match *match,
               struct error *err)
{
    const struct board_rule rule = {.action = BOARD_HOLD, .match = *match};
    const struct cluster *c = w->world->cluster;
    struct file_watch *all = xcalloc(NODE_COUNT_MAX, sizeof(*all));

    w->state = all;
    for (unsigned i = 0; i < c->node_count; i++) {
        struct board *b = board_open(c->nodes[i].endpoint.directory, err);
        int slot = b == NULL ? -1 : board_add_rule(b, &rule, err);

        if (slot < 0) {
            board_close(b);
            file_calls_disarm(w);
            return -1;
        }
        all[i] =
            (struct file_watch){.wait = w, .node = i, .board = b, .slot = slot};
        if (pthread_create(&all[i].thread, NULL, file_calls_watch, &all[i]) !=
            0)
            assert(!"cannot start a thread");
    }
    return 0;
}

/* ordeal-datafs checks for itself whether this very caller was killed. */
void
file_calls_release(struct trigger_wait *w, unsigned node, uint64_t call,
                   bool killed)
{
    board_release(((struct file_watch *)w->state)[node].board, call);
}

bool
file_calls_available(const struct fault_world *w)
{
    struct error none = {0};
    CLEANUP(board_close_p)
    struct board *b =
        board_open(w->cluster->nodes[0].endpoint.directory, &none);

    return b != NULL;
}

/* ---- the moment of a crash ---- */

/* Returns the class that was used last before that time, or NULL. */
static const struct board_class *
file_calls_before(const struct board *b, int64_t before_ns)
{
    const struct board_class *last = NULL;

    for (const struct board_class *c = b->classes;
         c < b->classes + b->class_count; c++)
        if (c->last_ns < before_ns && c->counts[b->phase] > 0 &&
            (last == NULL || c->last_ns > last->last_ns))
            last = c;
    return last;
}

static void
file_calls_add_last(json_t *calls, const struct node *n)
{
    CLEANUP(board_close_p)
    struct board *b = board_open(n->endpoint.directory, &(struct error){0});
    int64_t now_ns = clock_now_ns(clock_monotonic()), before_ns = now_ns;

    if (b == NULL)
        return;
    board_lock(b);
    for (int i = 0; i < FILE_LAST_MAX && b->phase >= BOARD_SERVING; i++) {
        const struct board_class *c = file_calls_before(b, before_ns);

        if (c == NULL || now_ns - c->last_ns > FILE_LAST_NS)
            break;
        before_ns = c->last_ns;
        json_array_append_new(
            calls,
            json_pack("{s:s, s:s, s:s, s:s, s:I, s:I}", "node", n->name,
                      "operation", file_operation_names[c->operation], "file",
                      c->file, "during",
                      b->phase == BOARD_RESTART ? "restart" : "serving",
                      "ago_us", (json_int_t)((now_ns - c->last_ns) / NS_PER_US),
                      "count", (json_int_t)c->counts[b->phase]));
    }
    board_unlock(b);
}

json_t *
file_calls_last(const struct fault_world *w, node_set nodes)
{
    json_auto_t *calls = json_array();

    for (unsigned i = 0; i < w->cluster->node_count; i++)
        if (node_set_has(nodes, i))
            file_calls_add_last(calls, &w->cluster->nodes[i]);
    return json_array_size(calls) == 0 ? NULL : TAKE(calls);
}

/* ---- the sources ---- */

int
file_calls_arm_log(struct trigger_wait *w, struct error *err)
{
    struct board_match match = {.operations = 1u << FILE_WRITE, .after = true};

    snprintf(match.line, sizeof(match.line), "%s",
             json_get_text(w->spec, "log"));
    /* The nemesis must see the line for these, and a held write has none. */
    w->passive = !file_calls_available(w->world) ||
                 json_object_get(w->spec, "not") != NULL ||
                 json_object_get(w->spec, "capture") != NULL ||
                 json_object_get(w->spec, "same") != NULL;
    return w->passive ? 0 : file_calls_arm(w, &match, err);
}

static int
source_file_check(const json_t *spec, struct error *err)
{
    return file_calls_parse_trigger(spec, &(struct board_match){0}, err);
}

int
file_calls_check_provider(const char *key, const struct provider_ops *p,
                          struct error *err)
{
    if ((p->traits & NODE_FILES) == 0)
        return error_set(err, ERROR_CONFIG,
                         "a trigger with '%s' needs local nodes (--provider "
                         "local); provider '%s' shows no file operations",
                         key, p->name);
    return p->check_trait(NODE_FILES, err);
}

static int
source_file_check_provider(const json_t *spec, const struct provider_ops *p,
                           struct error *err)
{
    return file_calls_check_provider(
        json_object_get(spec, "file") != NULL ? "file" : "crash_point", p, err);
}

static int
source_file_arm(struct trigger_wait *w, struct error *err)
{
    struct board_match match;

    return file_calls_parse_trigger(w->spec, &match, err) < 0
               ? -1
               : file_calls_arm(w, &match, err);
}

const struct trigger_source trigger_source_file = {
    .keys = FAULT_KEYS("file", "operation", "when", "during", "multi_sector",
                       "same_file"),
    .held_flag = FAULT_AT_HELD_CALL,
    .check = source_file_check,
    .check_provider = source_file_check_provider,
    .arm = source_file_arm,
    .release = file_calls_release,
    .disarm = file_calls_disarm,
};

const struct trigger_source trigger_source_crash_point = {
    .keys = FAULT_KEYS("crash_point", "operation", "when", "during",
                       "occurrence", "sparse", "revisit", "multi_sector", "not",
                       "part", "parts", "episode_part", "episode_parts"),
    .held_flag = FAULT_AT_HELD_CALL,
    .check = source_file_check,
    .check_provider = source_file_check_provider,
    .arm = source_file_arm,
    .release = file_calls_release,
    .disarm = file_calls_disarm,
};
