/* SPDX-License-Identifier: Apache-2.0 */
/* What a crash walk adds to the bundle. */
#include "config.h"

#include "base/json-get.h"
#include "harness/trial/trial-internal.h"

static void
walk_remark_episodes(struct trial *t, json_t *episodes)
{
    CLEANUP(buf_release) struct buf open = {.max = REPORT_TEXT_BYTES_MAX};
    const char *name;
    json_t *state;

    json_object_foreach (episodes, name, state) {
        if (!json_string_is(state, "finished"))
            buf_printf(&open, "%s%s (%s)", open.len == 0 ? "" : ", ", name,
                       json_string_value(state));
    }
    if (open.len > 0)
        trial_remark(t, "the crash walk is incomplete: %s", buf_text(&open));
}

static bool
walk_names_node(const json_t *analysis, const char *node)
{
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(analysis, "findings"), i, finding) {
        if (json_array_has(json_object_get(finding, "nodes"), node))
            return true;
    }
    return false;
}

/* A lost write may stem from any crash, so only a run that was checked in full
 * says that points were survived. */
int
trial_walk_report(struct trial *t, struct error *err)
{
    json_auto_t *walk =
        t->nemesis == NULL ? NULL : nemesis_walk_result(t->nemesis);
    json_t *points = json_object_get(walk, "points"), *point;
    bool survived = json_get_is(t->verdict.analysis, "verdict", "valid") &&
                    t->verdict.complete_sweeps == 2;
    const char *name;

    if (walk == NULL)
        return 0;
    json_object_foreach (points, name, point) {
        const char *node = json_get_string(point, "node");

        if (node == NULL)
            continue;
        t->verdict.crash_points++;
        if (survived)
            json_object_set(point, "recovered", json_true());
        if (json_get_bool(point, "recovered") ||
            !walk_names_node(t->verdict.analysis, node))
            continue;
        json_object_set(point, "failed", json_true());
        trial_remark(t,
                     "%s did not recover from its %s at the crash point '%s'",
                     node, json_get_text(point, "fault"), name);
    }
    trial_remark(t, "%u of %zu crash points %s; %zu not visited",
                 t->verdict.crash_points, json_object_size(points),
                 survived ? "survived" : "visited",
                 json_object_size(points) - t->verdict.crash_points);
    walk_remark_episodes(t, json_object_get(walk, "episodes"));
    json_object_set_new(walk, "ordeal-crash-points", json_integer(1));
    json_object_set_new(walk, "survived", json_boolean(survived));
    return bundle_add_json(t->records.bundle, BUNDLE_CRASH_POINTS, walk, err);
}
