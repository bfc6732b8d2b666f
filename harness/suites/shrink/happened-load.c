/* SPDX-License-Identifier: Apache-2.0 */
/* Reads from a bundle what became of its plan. */
#include "config.h"

#include <sys/param.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "base/faults/fault-traits.h"
#include "base/history.h"
#include "base/json-get.h"
#include "base/log-template.h"
#include "harness/suites/shrink/happened.h"

/* A signal takes effect, and a log line arrives, up to so much later. */
#define HAPPENED_CALL_LAG_NS (2 * NS_PER_MS)
#define HAPPENED_LOG_LAG_NS (50 * NS_PER_MS)
/* Nothing holds a node at a message, so that aim is less exact. */
#define HAPPENED_MESSAGE_LAG_NS (10 * NS_PER_MS)
#define HAPPENED_LOG_AGO_NS (200 * NS_PER_MS)
#define HAPPENED_TEMPLATE_MIN 8 /* a shorter one matches other lines too */

static void
happened_read_event(struct happened_run *h, struct fault_timeline *t,
                    const struct event *e)
{
    size_t id = (size_t)fields_number(&e->fields, "id");
    const struct fault_record *f;
    bool note = e->kind == EVENT_NOTE;

    h->has_primary |=
        (note && strcmp(e->function, "primary") == 0) ||
        (e->kind == EVENT_FAULT && fields_flag(&e->fields, "primary"));
    if (note && strcmp(e->function, "phase") == 0 &&
        strcmp(fields_text(&e->fields, "name"), "load") == 0)
        h->window_ns = e->time_ns;
    if ((e->kind != EVENT_FAULT &&
         (!note || strcmp(e->function, "control") != 0)) ||
        id < 1 || id > h->count || (f = fault_timeline_add(t, e)) == NULL)
        return;
    h->entries[id].begun_ns = f->begun.time_ns;
    if (f->healed.event != FAULT_NEVER)
        h->entries[id].healed_ns = f->healed.time_ns;
}

/* A finding is complete with the last response of its witness. */
static void
happened_read_history(struct happened_run *h, const char *bundle,
                      const json_t *findings)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_HISTORY, bundle);
    CLEANUP_FREE int64_t *times_ns =
        xcalloc(json_array_size(findings) + 1, sizeof(*times_ns));
    struct error ignored = {0};
    struct history_reader *reader = history_reader_open(path, &ignored);
    CLEANUP(fault_timeline_release) struct fault_timeline faults = {0};
    struct event e = {0};
    json_t *finding, *index;
    size_t i, k;

    if (reader == NULL)
        return;
    while (history_next(reader, &e, &ignored) == 1) {
        happened_read_event(h, &faults, &e);
        json_array_foreach (findings, i, finding)
            json_array_foreach (json_object_get(finding, "events"), k, index)
                if ((uint64_t)json_integer_value(index) == e.index &&
                    e.process != HISTORY_PROCESS_NONE)
                    times_ns[i] = e.time_ns;
    }
    history_reader_free(reader);
    h->anomaly_ns = e.time_ns;
    json_array_foreach (findings, i, finding) {
        if (json_get_int(finding, "time_ns") > 0)
            h->anomaly_ns =
                MIN(h->anomaly_ns,
                    MAX(times_ns[i], json_get_int(finding, "time_ns")));
    }
}

/* Entry 0 takes what belongs to no entry of the plan. */
static struct happened_entry *
happened_entry_of(struct happened_run *h, const json_t *item)
{
    size_t id = (size_t)json_get_int(item, "id");

    return &h->entries[id <= h->count ? id : 0];
}

static void
happened_read_points(struct happened_run *h, const char *bundle)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_CRASH_POINTS, bundle);
    json_auto_t *walk = json_load_file(path, 0, NULL);
    const char *name;
    json_t *point;

    json_object_foreach (json_object_get(walk, "points"), name, point) {
        struct happened_entry *e = happened_entry_of(h, point);

        h->point_count += e->crash_point == NULL;
        e->crash_point = arena_strdup(&h->arena, name);
        if (json_get_is(point, "result", "failed")) {
            h->suspect = json_get_int(point, "id");
            h->point_failed = true;
        }
    }
}

static void
happened_read_faults(struct happened_run *h, const char *bundle)
{
    json_auto_t *faults = faults_fold(bundle, NULL, NULL);
    json_t *fault, *node;
    size_t i, k;

    h->fault_count = (unsigned)json_array_size(faults);
    json_array_foreach (faults, i, fault) {
        struct happened_entry *e = happened_entry_of(h, fault);

        e->primary = json_get_bool(fault, "primary");
        e->has_role = json_get_string(fault, "role") != NULL;
        json_array_foreach (json_object_get(fault, "nodes"), k, node)
            e->nodes = arena_printf(&h->arena, "%s%s%s", k == 0 ? "" : e->nodes,
                                    k == 0 ? "" : ",", json_string_value(node));
    }
}

struct happened_run
happened_run_load(const char *bundle, size_t count, const json_t *findings)
{
    json_auto_t *manifest = bundle_manifest(bundle);
    struct happened_run h = {
        .count = count,
        .suspect =
            json_get_int(json_get_path(manifest, "diagnosis", "fault"), "id")};

    h.entries = arena_alloc(&h.arena, (count + 1) * sizeof(*h.entries));
    happened_read_faults(&h, bundle);
    happened_read_points(&h, bundle);
    happened_read_history(&h, bundle, findings);
    return h;
}

/* ---- the moments of crashes ---- */

struct happened_crashes {
    struct happened_run *run;
    bool with_files;
    json_t *lines; /* of their injections, in the order of their times */
};

struct happened_template {
    char *name;
    int64_t count, last_ns;
};

struct happened_log {
    DICT_OF(struct happened_template) templates;
    const struct happened_template *last;
};

static struct happened_moment *
happened_add_moment(struct happened_run *h, const json_t *line,
                    const char *node)
{
    struct happened_moment *m =
        LIST_ADD(h->moments, arena_alloc(&h->arena, sizeof(*m)));

    *m = (struct happened_moment){
        .id = (size_t)(happened_entry_of(h, line) - h->entries),
        .node = arena_strdup(&h->arena, node)};
    return m;
}

static void
happened_read_messages(struct happened_run *h, const json_t *line)
{
    json_t *message;
    size_t i;

    json_array_foreach (json_object_get(line, "last_messages"), i, message) {
        struct happened_moment *m =
            happened_add_moment(h, line, json_get_text(message, "node"));
        int64_t ago_ns = json_get_int(message, "ago_us") * NS_PER_US;
        bool sent = json_get_is(message, "side", "sender");

        m->side = sent ? "sender" : "receiver";
        m->bytes = json_get_int(message, "bytes");
        /* A receiver needs time to act on it. A sender has acted, and a delay
         * would only add to that of a busy host. */
        m->delay_ms = sent ? 0 : MAX(ago_ns / NS_PER_MS, 1);
        m->ago_ns = ago_ns + HAPPENED_MESSAGE_LAG_NS;
        m->count = json_get_int(message, "count");
    }
}

static void
happened_read_calls(void *arg, const json_t *line, json_t *folded)
{
    struct happened_crashes *c = arg;
    const char *node = NULL;
    json_t *call;
    size_t i;

    if (!json_get_is(line, "stage", "injected") ||
        json_object_get(line, "error") != NULL ||
        !fault_has(json_get_text(line, "fault"), FAULT_CRASHES))
        return;
    json_array_append(c->lines, (json_t *)line);
    happened_read_messages(c->run, line);
    if (!c->with_files)
        return;
    json_array_foreach (json_object_get(line, "last_calls"), i, call) {
        struct happened_moment *m =
            happened_add_moment(c->run, line, json_get_text(call, "node"));

        m->file = arena_strdup(&c->run->arena, json_get_text(call, "file"));
        m->operation =
            arena_strdup(&c->run->arena, json_get_text(call, "operation"));
        m->in_restart = json_get_is(call, "during", "restart");
        m->is_last = !string_is(node, m->node);
        m->ago_ns =
            json_get_int(call, "ago_us") * NS_PER_US + HAPPENED_CALL_LAG_NS;
        m->count = json_get_int(call, "count");
        node = m->node;
    }
}

static void
happened_add_last_lines(struct happened_run *h, const json_t *crash,
                        const struct happened_log logs[static NODE_COUNT_MAX])
{
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        const struct happened_template *t = logs[i].last;
        int64_t ago_ns =
            t == NULL ? INT64_MAX : json_get_int(crash, "time_ns") - t->last_ns;
        CLEANUP_FREE char *node = xasprintf("n%u", i + 1);
        struct happened_moment *m;

        if (ago_ns > HAPPENED_LOG_AGO_NS ||
            !json_array_has(json_object_get(crash, "nodes"), node))
            continue;
        m = happened_add_moment(h, crash, node);
        m->log = arena_strdup(&h->arena, t->name);
        m->ago_ns = MAX(ago_ns, 0) + HAPPENED_LOG_LAG_NS;
        m->count = t->count;
    }
}

static void
happened_read_logs(struct happened_run *h, FILE *file, const json_t *crashes)
{
    struct happened_log logs[NODE_COUNT_MAX] = {0};
    CLEANUP_FREE char *line = NULL;
    size_t size = 0, next = 0, count = json_array_size(crashes);

    while (next < count && getline(&line, &size, file) > 0) {
        char name[64], template[LOG_TEMPLATE_MAX], *rest;
        int64_t ns = (int64_t)(strtod(line, &rest) * 1e9);
        struct happened_template *t;
        unsigned node;
        int text = 0;

        while (next < count &&
               ns > json_get_int(json_array_get(crashes, next), "time_ns") +
                        HAPPENED_LOG_LAG_NS)
            happened_add_last_lines(h, json_array_get(crashes, next++), logs);
        if (sscanf(rest, "s n%u %63s %n", &node, name, &text) != 2 ||
            --node >= NODE_COUNT_MAX || strcmp(name, "console.log") == 0 ||
            strlen(log_event_template(rest + text, strlen(rest + text),
                                      template)) < HAPPENED_TEMPLATE_MIN)
            continue;
        logs[node].last = t = DICT_PUT(logs[node].templates, template);
        t->count++;
        t->last_ns = ns;
    }
    while (next < count)
        happened_add_last_lines(h, json_array_get(crashes, next++), logs);
    for (size_t i = 0; i < NODE_COUNT_MAX; i++)
        dict_release(&logs[i].templates.dict);
}

void
happened_run_load_moments(struct happened_run *h, const char *bundle,
                          bool with_files)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, bundle);
    json_auto_t *lines = json_array();
    FILE *file = fopen(path, "re");

    json_decref(faults_fold(bundle, happened_read_calls,
                            &(struct happened_crashes){h, with_files, lines}));
    if (file == NULL)
        return;
    happened_read_logs(h, file, lines);
    fclose(file);
}

void
happened_run_release(struct happened_run *run)
{
    list_release(&run->moments.list);
    arena_release(&run->arena);
}
