/* SPDX-License-Identifier: Apache-2.0 */
/* Reads from a bundle what became of its plan. */
#include "config.h"

#include <sys/param.h>

#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "base/faults/fault-timeline.h"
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
happened_entry_of(struct happened_run *h, int64_t id)
{
    return &h->entries[(size_t)id <= h->count ? id : 0];
}

static void
happened_read_points(struct happened_run *h, const char *bundle)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_CRASH_POINTS, bundle);
    json_auto_t *walk = json_load_file(path, 0, NULL);
    const char *name;
    json_t *point;

    json_object_foreach (json_object_get(walk, "points"), name, point) {
        struct happened_entry *e =
            happened_entry_of(h, json_get_int(point, "id"));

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
    h->faults = faults_load(bundle);
    FOR_EACH (fault, h->faults)
        if (fault->nodes.count > 0)
            happened_entry_of(h, fault->id)->ran = fault;
}

struct happened_run
happened_run_load(const char *bundle, size_t count, const json_t *findings)
{
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(bundle);
    struct happened_run h = {
        .count = count,
        .suspect = diagnosis_fault_id(manifest.analysis.diagnosis)};

    h.entries = arena_alloc(&h.arena, (count + 1) * sizeof(*h.entries));
    happened_read_faults(&h, bundle);
    happened_read_points(&h, bundle);
    happened_read_history(&h, bundle, findings);
    return h;
}

/* ---- the moments of crashes ---- */

/* The lines of their injections, in the order of their times. */
struct happened_crashes {
    LIST_OF(const struct fault_line);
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
happened_add_moment(struct happened_run *h, const struct fault_line *line,
                    const char *node)
{
    struct happened_moment *m =
        LIST_ADD(h->moments, arena_alloc(&h->arena, sizeof(*m)));

    *m = (struct happened_moment){
        .id = (size_t)(happened_entry_of(h, line->id) - h->entries),
        .node = arena_strdup(&h->arena, node)};
    return m;
}

static void
happened_read_messages(struct happened_run *h, const struct fault_line *line,
                       const struct fault_prelude *before)
{
    FOR_EACH (message, before->messages) {
        struct happened_moment *m = happened_add_moment(h, line, message->node);
        int64_t ago_ns = message->ago_us * NS_PER_US;
        bool sent = string_is(message->side, "sender");

        m->side = sent ? "sender" : "receiver";
        m->bytes = message->bytes;
        /* A receiver needs time to act on it. A sender has acted, and a delay
         * would only add to that of a busy host. */
        m->delay_ms = sent ? 0 : MAX(ago_ns / NS_PER_MS, 1);
        m->ago_ns = ago_ns + HAPPENED_MESSAGE_LAG_NS;
        m->count = message->count;
    }
}

static void
happened_read_calls(struct happened_run *h, const struct fault_line *line,
                    const struct fault_prelude *before)
{
    const char *node = NULL;

    FOR_EACH (call, before->calls) {
        struct happened_moment *m = happened_add_moment(h, line, call->node);

        m->file = arena_strdup(&h->arena, call->file);
        m->operation = arena_strdup(&h->arena, call->operation);
        m->in_restart = string_is(call->during, "restart");
        m->is_last = !string_is(node, m->node);
        m->ago_ns = call->ago_us * NS_PER_US + HAPPENED_CALL_LAG_NS;
        m->count = call->count;
        node = m->node;
    }
}

static void
happened_add_last_lines(struct happened_run *h, const struct fault_line *crash,
                        const struct happened_log logs[static NODE_COUNT_MAX])
{
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        const struct happened_template *t = logs[i].last;
        int64_t ago_ns = t == NULL ? INT64_MAX : crash->time_ns - t->last_ns;
        CLEANUP_FREE char *node = xasprintf("n%u", i + 1);
        struct happened_moment *m;

        if (ago_ns > HAPPENED_LOG_AGO_NS || crash->nodes == NULL ||
            !strings_have(crash->nodes, node))
            continue;
        m = happened_add_moment(h, crash, node);
        m->log = arena_strdup(&h->arena, t->name);
        m->ago_ns = MAX(ago_ns, 0) + HAPPENED_LOG_LAG_NS;
        m->count = t->count;
    }
}

static void
happened_read_logs(struct happened_run *h, FILE *file,
                   const struct happened_crashes *crashes)
{
    struct happened_log logs[NODE_COUNT_MAX] = {0};
    CLEANUP_FREE char *line = NULL;
    size_t size = 0, next = 0, count = crashes->count;

    while (next < count && getline(&line, &size, file) > 0) {
        char name[64], template[LOG_TEMPLATE_MAX], *rest;
        int64_t ns = (int64_t)(strtod(line, &rest) * 1e9);
        struct happened_template *t;
        unsigned node;
        int text = 0;

        while (next < count &&
               ns > crashes->items[next]->time_ns + HAPPENED_LOG_LAG_NS)
            happened_add_last_lines(h, crashes->items[next++], logs);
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
        happened_add_last_lines(h, crashes->items[next++], logs);
    for (size_t i = 0; i < NODE_COUNT_MAX; i++)
        dict_release(&logs[i].templates.dict);
}

void
happened_run_load_moments(struct happened_run *h, const char *bundle,
                          bool with_files)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_LOGS, bundle);
    CLEANUP(fault_lines_release)
    struct fault_lines lines = faults_load_lines(bundle);
    struct happened_crashes crashes = {0};
    FILE *file = fopen(path, "re");

    FOR_EACH (line, lines) {
        CLEANUP(fault_prelude_release) struct fault_prelude before = {0};

        if (line->stage != FAULT_STAGE_INJECTED || line->error != NULL ||
            !fault_has(line->fault ?: "", FAULT_CRASHES))
            continue;
        LIST_ADD(crashes, line);
        before = faults_load_prelude(line);
        happened_read_messages(h, line, &before);
        if (with_files)
            happened_read_calls(h, line, &before);
    }
    if (file != NULL) {
        happened_read_logs(h, file, &crashes);
        fclose(file);
    }
    list_release(&crashes.list);
}

void
happened_run_release(struct happened_run *run)
{
    list_release(&run->moments.list);
    faults_release(&run->faults);
    arena_release(&run->arena);
}
