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

/* What the analysis says about the crash points. */
struct walk_evidence {
    bool intact; /* the final reads were complete, and no data was harmed */
    bool serves; /* all nodes came back */
    bool outage; /* some did not, and the host does not explain it */
    struct strings nodes; /* whose daemon exited */
};

static struct walk_evidence
walk_weigh(const struct trial *t)
{
    struct walk_evidence e = {.intact = t->verdict.complete_sweeps == 2};

    FOR_EACH (c, trial_result(t)->checkers) {
        bool valid = checked_verdict(c->verdict) == VERDICT_VALID;

        if (string_is(c->checker, "availability"))
            e.serves = valid;
        else if (!checker_is(c->checker, CHECKER_CRASH | CHECKER_PANIC))
            e.intact &= valid;
    }
    FOR_EACH (f, trial_result(t)->findings) {
        e.outage |= string_is(f->checker, "availability");
        if (checker_is(f->checker, CHECKER_CRASH))
            strings_add_all(&e.nodes, &f->nodes);
    }
    return e;
}

/* A lost write may stem from any crash, so then no point was survived. */
static const char *
walk_result(const struct walk_evidence *e, const json_t *point)
{
    bool exited = strings_have(&e->nodes, json_get_text(point, "node"));

    if (json_get_bool(point, "recovered") || (e->serves && !exited))
        return e->intact ? "survived" : "undecided";
    return exited || (e->outage && e->nodes.count == 0) ? "failed"
                                                        : "undecided";
}

/* An operation was survived only if it was both lost and done. The point after
 * it is its own "pair". */
static void
walk_require_both_outcomes(json_t *points)
{
    json_auto_t *both = json_object();
    const char *name, *pair;
    json_t *point;

    json_object_foreach (points, name, point) {
        pair = json_get_text(point, "pair");
        if (strcmp(pair, name) != 0 &&
            json_get_is(point, "result", "survived") &&
            json_get_is(json_object_get(points, pair), "result", "survived"))
            json_object_set(both, pair, json_true());
    }
    json_object_foreach (points, name, point) {
        pair = json_get_string(point, "pair");
        if (pair != NULL && json_get_is(point, "result", "survived") &&
            !json_get_bool(both, pair))
            json_object_set_new(point, "result", json_string("partial"));
    }
}

int
trial_walk_report(struct trial *t, struct error *err)
{
    json_auto_t *walk =
        t->nemesis == NULL ? NULL : nemesis_walk_result(t->nemesis);
    json_t *points = json_object_get(walk, "points"), *point;
    struct walk_evidence evidence;
    unsigned survived = 0, partial = 0, undecided = 0;
    const char *name;

    if (walk == NULL)
        return 0;
    evidence = walk_weigh(t);
    t->verdict.walk_from = t->verdict.remark_count;
    json_object_foreach (points, name, point) {
        if (json_object_get(point, "node") == NULL)
            continue;
        json_object_set_new(point, "result",
                            json_string(walk_result(&evidence, point)));
        json_object_del(point, "recovered");
        t->verdict.crash_points++;
    }
    walk_require_both_outcomes(points);
    json_object_foreach (points, name, point) {
        partial += json_get_is(point, "result", "partial");
        survived += json_get_is(point, "result", "survived");
        undecided += json_get_is(point, "result", "undecided");
        if (json_get_is(point, "result", "failed"))
            trial_remark(
                t, "%s did not recover from its %s at the crash point '%s'",
                json_get_text(point, "node"), json_get_text(point, "fault"),
                name);
    }
    strings_release(&evidence.nodes);
    t->verdict.unvisited_points =
        json_object_size(points) - t->verdict.crash_points;
    trial_remark(t,
                 "%u of %zu crash points survived; %u with one outcome only, "
                 "%u undecided, %zu not visited",
                 survived, json_object_size(points), partial, undecided,
                 t->verdict.unvisited_points);
    walk_remark_episodes(t, json_object_get(walk, "episodes"));
    t->verdict.walk_to = t->verdict.remark_count;
    json_object_set_new(walk, "ordeal-crash-points", json_integer(1));
    return bundle_add_json(t->records.bundle, BUNDLE_CRASH_POINTS, walk, err);
}
