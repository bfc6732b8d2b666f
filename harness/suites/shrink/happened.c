/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "base/history.h"
#include "base/json-get.h"
#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/search.h"
#include "nemesis/plan/schedule.h"

/* A node takes 64 triggers on file operations. */
#define HAPPENED_POINTS_MAX 48

struct happened_entry {
    int64_t begun_ns, healed_ns; /* 0: never */
};

struct happened {
    struct happened_entry *entries; /* by id, from 1 */
    size_t count;
    json_t *faults;                /* faults_fold() */
    json_t *times;                 /* of the entries that are left */
    json_t *points;                /* {ID: the name of its crash point} */
    int64_t window_ns, anomaly_ns; /* when each began */
    int64_t suspect;               /* the id of the likely cause, or 0 */
    bool has_primary;
};

/* Another run may be slower: this is how long it gets for what took 'ns'. */
static json_int_t
happened_patience_ms(int64_t ns)
{
    return 3 * MAX(ns, 0) / 2 / NS_PER_MS + 1000;
}

static void
happened_take(struct happened *h, const struct event *e)
{
    size_t id = (size_t)fields_number(&e->fields, "id");
    const char *stage = fields_text(&e->fields, "stage");
    bool note = e->kind == EVENT_NOTE;

    h->has_primary |=
        (note && strcmp(e->function, "primary") == 0) ||
        (e->kind == EVENT_FAULT && fields_flag(&e->fields, "primary"));
    if (note && strcmp(e->function, "phase") == 0 &&
        strcmp(fields_text(&e->fields, "name"), "load") == 0)
        h->window_ns = e->time_ns;
    if ((e->kind != EVENT_FAULT &&
         (!note || strcmp(e->function, "control") != 0)) ||
        id < 1 || id > h->count)
        return;
    if (strcmp(stage, note ? "injected" : "journalled") == 0)
        h->entries[id].begun_ns = e->time_ns;
    else if (strcmp(stage, "healed") == 0)
        h->entries[id].healed_ns = e->time_ns;
}

/* A finding is complete with the last response of its witness. */
static bool
happened_read(struct happened *h, const char *bundle, const json_t *findings)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_HISTORY, bundle);
    CLEANUP_FREE int64_t *times_ns =
        xcalloc(json_array_size(findings) + 1, sizeof(*times_ns));
    struct error ignored = {0};
    struct history_reader *reader = history_reader_open(path, &ignored);
    struct event e = {0};
    json_t *finding, *index;
    size_t i, k;

    if (reader == NULL)
        return false;
    while (history_next(reader, &e, &ignored) == 1) {
        happened_take(h, &e);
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
    return h->window_ns > 0;
}

static json_t *
happened_points(const char *bundle, int64_t *suspect)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_CRASH_POINTS, bundle);
    json_auto_t *walk = json_load_file(path, 0, NULL);
    json_t *points = json_object(), *point;
    const char *name;

    json_object_foreach (json_object_get(walk, "points"), name, point) {
        CLEANUP_FREE char *id =
            xasprintf("%lld", (long long)json_get_int(point, "id"));

        json_object_set_new(points, id, json_string(name));
        if (json_get_is(point, "result", "failed"))
            *suspect = json_get_int(point, "id");
    }
    return points;
}

/* A backup keeps its name if other faults hit it, too. */
static void
happened_fix_target(const struct happened *h, json_t *entry)
{
    CLEANUP(buf_release) struct buf names = {.max = TARGET_SPEC_MAX};
    const json_t *last = trigger_last_link(json_object_get(entry, "on"));
    const json_t *own = NULL, *nodes;
    json_t *item;
    size_t i, alike = 0;

    json_array_foreach (h->faults, i, item)
        own =
            json_get_int(item, "id") == json_get_int(entry, "id") ? item : own;
    nodes = json_object_get(own, "nodes");
    /* It then outlasts the faults that led to its event. */
    if (json_get_is(entry, "target", "event") &&
        json_get_bool(own, "primary") && json_get_is(last, "status", "primary"))
        json_object_set_new(entry, "target", json_string("primary"));
    if (nodes == NULL || (!json_get_is(entry, "target", "one") &&
                          !json_get_is(entry, "target", "minority") &&
                          !json_get_is(entry, "target", "random-subset")))
        return;
    json_array_foreach (h->faults, i, item)
        alike += json_equal(json_object_get(item, "nodes"), nodes) &&
                 json_get_int(item, "begun_ns") <= h->anomaly_ns;
    json_array_foreach (nodes, i, item)
        buf_printf(&names, "%s%s", i == 0 ? "" : ",", json_string_value(item));
    json_object_set_new(
        entry, "target",
        json_array_size(nodes) > 1      ? json_sprintf("[%s]", buf_text(&names))
        : json_get_string(own, "role")  ? json_string(buf_text(&names))
        : json_get_bool(own, "primary") ? json_string("primary")
        : h->has_primary && alike == 1  ? json_string("one-backup")
                                        : json_string(buf_text(&names)));
}

static void
happened_fix_trigger(const struct happened *h, json_t *entry)
{
    CLEANUP_FREE char *id =
        xasprintf("%lld", (long long)json_get_int(entry, "id"));
    json_t *on = json_object_get(entry, "on");

    if (json_object_get(on, "crash_point") == NULL ||
        json_object_get(h->points, id) == NULL ||
        json_object_size(h->points) > HAPPENED_POINTS_MAX)
        return;
    json_object_set(on, "crash_point", json_object_get(h->points, id));
    json_object_del(on, "sparse");
    json_object_del(on, "part");
    json_object_del(on, "parts");
    json_object_del(on, "episode_part");
    json_object_del(on, "episode_parts");
    if (json_is_array(json_object_get(on, "operation")))
        json_object_del(on, "operation");
}

/* Entries of one trigger share its number, and its time to listen. An episode
 * runs as often as it did, whether or not it reaches a crash point. */
static void
happened_renumber(json_t *entries)
{
    size_t count = json_array_size(entries);

    for (size_t i = 0, end; i < count; i = end) {
        json_t *first = json_array_get(entries, i), *last = first;

        for (end = i + 1; end < count; end++) {
            json_t *e = json_array_get(entries, end);

            if (json_get_int(e, "trigger") != json_get_int(first, "trigger") ||
                !json_equal(json_object_get(e, "on"),
                            json_object_get(first, "on")))
                break;
            last = e;
        }
        for (size_t k = i; k < end; k++) {
            json_t *e = json_array_get(entries, k),
                   *on = json_object_get(e, "on");

            json_object_set_new(e, "id", json_integer((json_int_t)k + 1));
            if (on == NULL)
                continue;
            json_object_set_new(e, "trigger", json_integer((json_int_t)i + 1));
            json_object_set(e, "until_ms", json_object_get(last, "until_ms"));
            if (json_object_get(on, "episode") != NULL && end > i + 1)
                json_object_set_new(on, "repeats",
                                    json_integer((json_int_t)(end - i)));
        }
    }
}

static void
happened_limit(json_t *entry, const char *key, json_int_t ms)
{
    if (json_get_int(entry, key) <= ms)
        return;
    json_object_set_new(entry, key, json_integer(ms));
    json_object_del(entry, "to_end");
}

static json_t *
happened_entry(const struct happened *h, const json_t *planned,
               json_int_t end_ms)
{
    const struct happened_entry *e = &h->entries[json_get_int(planned, "id")];
    json_int_t at_ms = json_get_int(planned, "at_ms");
    json_t *entry;

    if (e->begun_ns == 0 || e->begun_ns > h->anomaly_ns)
        return NULL;
    entry = json_deep_copy(planned);
    json_array_append_new(
        h->times,
        json_pack(
            "[I, I, b]",
            (json_int_t)MAX(e->begun_ns - h->window_ns, 0) / NS_PER_MS,
            (json_int_t)MAX(MAX(e->healed_ns, e->begun_ns) - h->window_ns, 0) /
                NS_PER_MS,
            json_get_int(planned, "id") == h->suspect));
    /* An event may have ended it, or the early end of the run. */
    if (e->healed_ns > 0 && !json_get_bool(entry, "to_end") &&
        json_object_get(entry, "until") == NULL)
        happened_limit(entry, "duration_ms",
                       (e->healed_ns - e->begun_ns) / NS_PER_MS + 1);
    else if (e->healed_ns > 0)
        happened_limit(entry, "duration_ms",
                       happened_patience_ms(e->healed_ns - e->begun_ns));
    happened_limit(entry, "duration_ms", MAX(end_ms - at_ms, 1));
    happened_limit(entry, "until_ms",
                   MAX(at_ms, MIN(end_ms, happened_patience_ms(e->begun_ns -
                                                               h->window_ns))));
    happened_fix_target(h, entry);
    happened_fix_trigger(h, entry);
    return entry;
}

json_t *
happened_plan(const char *bundle, const json_t *plan, const json_t *findings)
{
    const json_t *planned = json_object_get(plan, "faults");
    CLEANUP_FREE struct happened_entry *entries =
        xcalloc(json_array_size(planned) + 1, sizeof(*entries));
    json_auto_t *faults = faults_fold(bundle, NULL, NULL),
                *times = json_array();
    json_auto_t *manifest = bundle_manifest(bundle);
    int64_t suspect =
        json_get_int(json_get_path(manifest, "diagnosis", "fault"), "id");
    json_auto_t *points = happened_points(bundle, &suspect),
                *small = json_deep_copy(plan);
    struct happened h = {.entries = entries,
                         .count = json_array_size(planned),
                         .times = times,
                         .faults = faults,
                         .suspect = suspect,
                         .points = points};
    CLEANUP(plan_release) struct plan checked = {0};
    json_t *left = json_object_get(small, "faults"), *entry;
    json_int_t end_ms = json_get_int(plan, "window_ms"), cut_ms;
    json_t *result = json_pack("{s:O, s:i}", "plan", plan, "faults",
                               (int)json_array_size(faults));
    struct error ignored = {0};
    size_t i;

    if (!happened_read(&h, bundle, findings))
        return result;
    cut_ms = happened_patience_ms(h.anomaly_ns - h.window_ns);
    end_ms = cut_ms + SEARCH_TAIL_MIN_MS < end_ms ? cut_ms : end_ms;
    happened_limit(small, "window_ms", end_ms + SEARCH_TAIL_MIN_MS);
    json_array_clear(left);
    json_array_foreach (planned, i, entry)
        json_array_append_new(left, happened_entry(&h, entry, end_ms));
    happened_renumber(left);
    if (plan_from_json(small, &checked, &ignored) == 0)
        json_object_update_new(
            result, json_pack("{s:O, s:O}", "plan", small, "times", times));
    return result;
}
