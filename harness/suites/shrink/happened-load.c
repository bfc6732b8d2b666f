/* SPDX-License-Identifier: Apache-2.0 */
/* Reads from a bundle what became of its plan. */
#include "config.h"

#include <sys/param.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "base/history.h"
#include "base/json-get.h"
#include "harness/suites/shrink/happened.h"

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
        if (json_get_is(point, "result", "failed"))
            h->suspect = json_get_int(point, "id");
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

void
happened_run_release(struct happened_run *run)
{
    arena_release(&run->arena);
}
