/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the files of a hunt. */
#include "config.h"

#include <string.h>

#include "artifacts/state-record.h"
#include "base/file.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/ledger/suspects.h"

/* Each fiftieth of the elapsed time gets at most two samples of coverage. */
#define HUNT_SAMPLE_SHARE 50

void
hunt_write(struct hunt *h, const char *name, const char *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", h->pool.dir, name);
    struct error err = {0};

    if (file_write_atomic(path, text, strlen(text), 0644, &err) < 0)
        pool_fail(&h->pool, &err);
}

static void
hunt_write_json(struct hunt *h, const char *name, const json_t *json,
                size_t flags)
{
    CLEANUP_FREE char *text = json_dumps(json, flags);

    hunt_write(h, name, text);
}

static void
hunt_write_reports(struct hunt *h)
{
    CLEANUP(buf_release) struct buf junit = {.max = HUNT_REPORT_BYTES_MAX};
    CLEANUP(doc_free_p)
    struct doc *report =
        hunt_report_new(h->saved, h->pool.dir, (struct doc_layout){0});
    struct error err = {0};

    if (doc_save(report, h->pool.dir, &err) < 0)
        pool_fail(&h->pool, &err);
    hunt_report_junit(h->saved, &junit);
    hunt_write(h, "junit.xml", buf_text(&junit));
}

static void
hunt_sample_coverage(struct hunt_state *s)
{
    const struct coverage_sample now = {s->spent_ms, s->events.seen,
                                        s->crash_points.visited,
                                        (int64_t)s->faults.count};
    struct coverage_sample none = {0}, **samples = s->coverage.items;
    size_t count = s->coverage.count;
    struct coverage_sample *last = count > 0 ? samples[count - 1] : &none;

    if (last->events == now.events && last->crash_points == now.crash_points &&
        last->fault_kinds == now.fault_kinds)
        return;
    if (count < 2 || now.spent_ms - samples[count - 2]->spent_ms >
                         now.spent_ms / HUNT_SAMPLE_SHARE)
        last = LIST_NEW(s->coverage);
    *last = now;
}

void
hunt_save(struct hunt *h)
{
    struct hunt_state *s = &h->state;

    json_decref(s->running);
    s->running = pool_processes(&h->pool);
    s->spent_ms = pool_spent_ns(&h->pool) / NS_PER_MS;
    walk_summarize(&h->catalogue.walk, &s->crash_points);
    catalogue_summarize(&h->catalogue, &s->events);
    pair_table_summarize(&s->pairs, &s->sizes);
    hunt_sample_coverage(s);
    json_decref(h->saved);
    h->saved = hunt_state_to_json(s);
    hunt_write_json(h, HUNT_FILE, h->saved, JSON_INDENT(1));
}

static void
hunt_list_suspects(struct hunt *h)
{
    json_auto_t *kept = json_object();

    FOR_EACH (place, h->state.suspect_bundles)
        if (place->text != NULL)
            json_object_set_new(
                kept, place->name,
                json_sprintf("%s/%s", h->pool.dir, place->text));
    json_decref(h->state.suspects);
    h->state.suspects = suspects_list(
        &h->pool.ledger, &(struct verdict_plan){0}, &h->known, kept);
}

static void
hunt_list_saved_states(struct hunt *h)
{
    FOR_EACH (f, h->state.findings) {
        CLEANUP_FREE char *bundle =
            f->bundle == NULL ? NULL
                              : xasprintf("%s/%s", h->pool.dir, f->bundle);

        json_decref(f->state);
        f->state = state_record_summary(bundle);
    }
}

void
hunt_save_all(struct hunt *h)
{
    json_auto_t *catalogue = catalogue_to_json(&h->catalogue);

    /* A merge has no exact counts, and keeps the differences of the part. */
    if (h->state.parts == NULL)
        FOR_EACH (finding, h->state.findings)
            hunt_find_differences(finding, &h->catalogue);
    hunt_list_suspects(h);
    hunt_list_saved_states(h);
    hunt_save(h);
    h->reported_ns = pool_spent_ns(&h->pool);
    hunt_write_json(h, CATALOGUE_FILE, catalogue, JSON_COMPACT);
    hunt_write_reports(h);
}

void
hunt_progress_line(struct hunt *h, struct buf *out)
{
    json_object_set_new(h->saved, "spent_ms",
                        json_integer(pool_spent_ns(&h->pool) / NS_PER_MS));
    hunt_report_line(h->saved, h->shrinking, out);
}
