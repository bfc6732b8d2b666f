/* SPDX-License-Identifier: Apache-2.0 */
/* How a catalogue grows. */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "base/json-get.h"
#include "base/tally.h"
#include "harness/run/walk.h"
#include "harness/suites/hunt/catalogue.h"

/* Of one trial: text that defeats the masking must not fill the catalogue. */
#define CATALOGUE_NEW_MAX 200

/* The events of one trial: {KEY: {"on", "count"}}. */
static void
catalogue_count(json_t *seen, const char *key, json_t *on, int64_t count)
{
    if (json_object_get(seen, key) == NULL)
        json_object_set_new(seen, key, json_pack("{s:O}", "on", on));
    tally_add(json_object_get(seen, key), "count", count);
    json_decref(on);
}

json_t *
catalogue_open(json_t *old, const struct swarm *s)
{
    json_t *c = old, *row;
    const char *key;

    if (!json_is_object(json_object_get(c, "events")) ||
        !json_is_object(json_object_get(c, "plans"))) {
        json_decref(old);
        c = json_pack("{s:i, s:{}, s:{}}", "trials", 0, "events", "plans");
    }
    json_object_set_new(c, "first_start", json_boolean(s->first_start));
    json_object_foreach (json_object_get(s->table, "events"), key, row) {
        json_t *on = json_object_get(row, "on");

        if (json_get_path(c, "events", key) == NULL && swarm_can_trigger(s, on))
            json_object_set_new(
                json_object_get(c, "events"), key,
                json_pack("{s:O, s:b}", "on", on, "general", 1));
    }
    return c;
}

/* A class is one event for each phase of the daemon in which it came. */
static void
catalogue_count_class(json_t *seen, const json_t *class, bool in_window,
                      bool first_start)
{
    const char *operation = json_get_text(class, "operation");
    const char *file = json_get_text(class, "file");
    int64_t first = json_get_int(class, "first_start");
    int64_t restart = json_get_int(class, "restart");
    const struct {
        const char *during;
        int64_t count;
    } phases[] = {
        {"first-start", first_start ? first : 0},
        {"restart", restart},
        {"serving",
         in_window ? json_get_int(class, "count") - first - restart : 0},
    };

    for (size_t i = 0; i < ARRAY_LEN(phases); i++) {
        CLEANUP_FREE char *key =
            xasprintf("file: %s %s (%s)", operation, file, phases[i].during);

        if (phases[i].count <= 0)
            continue;
        catalogue_count(seen, key,
                        json_pack("{s:s, s:s, s:s}", "file", file, "operation",
                                  operation, "during", phases[i].during),
                        phases[i].count);
        tally_add(json_object_get(seen, key), "multi_sector",
                  json_get_int(class, "multi_sector"));
    }
}

static void
catalogue_read_files(json_t *seen, const char *bundle, unsigned node,
                     double from_s, double until_s, bool first_start)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/nodes/n%u/file-operations.json", bundle, node);
    json_auto_t *classes = json_load_file(path, 0, NULL);
    json_t *class;
    size_t i;

    json_array_foreach (classes, i, class) {
        if (json_get_number(class, "first_ms") <= until_s * 1e3)
            catalogue_count_class(
                seen, class, json_get_number(class, "last_ms") >= from_s * 1e3,
                first_start);
    }
}

/* plan.json has the labels, the manifest what was injected. */
unsigned
catalogue_count_hits(json_t *c, const json_t *draft, const char *bundle,
                     const json_t *manifest)
{
    const json_t *aimed = json_object_get(draft, "aimed");
    CLEANUP_FREE char *path = xasprintf("%s/plan.json", bundle);
    json_auto_t *plan = aimed == NULL ? NULL : json_load_file(path, 0, NULL);
    const json_t *planned = json_object_get(plan, "faults");
    unsigned count = 0;
    json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(manifest, "faults"), i, fault) {
        const json_t *entry =
            json_array_get(planned, (size_t)json_get_int(fault, "id") - 1);
        const char *key = json_get_text(aimed, json_get_text(entry, "label"));

        if (key[0] == '\0' || json_object_get(fault, "injected_ns") == NULL)
            continue;
        tally_add(json_get_path(c, "events", key), "hits", 1);
        count++;
    }
    return count;
}

static void
catalogue_drop_unused_plans(json_t *c)
{
    json_t *used = json_object(), *event;
    const char *key;

    json_object_foreach (json_object_get(c, "events"), key, event) {
        const char *id = json_get_text(event, "plan");

        json_object_set(used, id, json_get_path(c, "plans", id));
    }
    json_object_set_new(c, "plans", used);
}

json_t *
catalogue_read(const char *bundle, const json_t *manifest, const json_t *draft,
               bool first_start, double until_s)
{
    int64_t node_count =
        json_get_int(json_object_get(draft, "scenario"), "nodes");
    json_t *seen = json_object(), *phase;
    size_t i;

    json_array_foreach (json_object_get(manifest, "phases"), i, phase) {
        double from_s = json_get_number(phase, "start_ns") / 1e9;

        if (!json_get_is(phase, "phase", "load"))
            continue;
        catalogue_read_logs(
            seen, bundle, manifest, from_s,
            fmin(until_s,
                 from_s + json_get_number(phase, "duration_ns") / 1e9));
        for (unsigned node = 1; node <= node_count; node++)
            catalogue_read_files(seen, bundle, node, from_s, until_s,
                                 first_start);
    }
    return seen;
}

/* Returns the draft without its aimed faults and crash points, which come last.
 */
static json_t *
catalogue_plan_of(const json_t *draft)
{
    json_t *plan = json_deep_copy(draft), *entry;
    json_t *faults = json_get_path(plan, "scenario", "nemesis", "faults");
    size_t i;

    json_array_foreach (faults, i, entry) {
        const char *label = json_get_text(entry, "label");

        if (json_get_path(draft, "aimed", label) != NULL ||
            strcmp(label, WALK_LABEL) == 0)
            break;
    }
    while (json_array_remove(faults, i) == 0)
        continue;
    json_object_del(json_object_get(plan, "scenario"), "skip_crash_points");
    return plan;
}

unsigned
catalogue_learn(json_t *c, json_t *draft, const char *bundle,
                const json_t *manifest, struct rng *rng)
{
    json_auto_t *seen = catalogue_read(
        bundle, manifest, draft, json_get_bool(c, "first_start"), INFINITY);
    json_auto_t *id = json_sprintf("%" PRId64, tally_add(c, "trials", 1));
    json_t *events = json_object_get(c, "events"), *now;
    unsigned new_count = 0;
    const char *key;

    json_object_set_new(json_object_get(c, "plans"), json_string_value(id),
                        catalogue_plan_of(draft));
    json_object_foreach (seen, key, now) {
        json_t *event = json_object_get(events, key);

        if (event == NULL && new_count < CATALOGUE_NEW_MAX &&
            json_object_size(events) < CATALOGUE_EVENTS_MAX) {
            json_object_set(events, key, event = now);
            new_count++;
        }
        if (json_get_bool(now, "echo"))
            json_object_set(event, "echo", json_true());
        if (json_get_bool(now, "routine") ||
            json_array_size(json_object_get(manifest, "faults")) == 0)
            json_object_set(event, "routine", json_true());
        /* Each plan that reached it is equally likely to be the one kept. */
        if (event != NULL &&
            rng_below(rng, (uint64_t)tally_add(event, "seen", 1)) == 0) {
            json_object_set(event, "plan", id);
            json_object_set(event, "count", json_object_get(now, "count"));
            json_object_set(event, "multi_sector",
                            json_object_get(now, "multi_sector"));
        }
    }
    catalogue_drop_unused_plans(c);
    return new_count;
}

void
catalogue_summarize(const json_t *c, json_t *report)
{
    json_t *never = json_array(), *event;
    json_int_t seen = 0;
    const char *key;

    json_object_foreach (json_object_get(c, "events"), key, event) {
        if (json_get_bool(event, "general") || json_get_bool(event, "echo"))
            continue;
        seen++;
        if (json_get_int(event, "hits") == 0)
            json_array_append_new(never, json_string(key));
    }
    json_object_set_new(report, "seen", json_integer(seen));
    json_object_set_new(
        report, "hit", json_integer(seen - (json_int_t)json_array_size(never)));
    json_object_set_new(report, "never_hit", never);
}
