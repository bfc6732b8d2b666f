/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The scenario of each finding. 'ordeal shrink' repeats and shrinks one finding
 * at a time, on half of the lanes while the search goes on.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "base/file.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "harness/scenario/readable.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/jobs/work-dir.h"

#define HUNT_PLAN_FAULTS_SHOWN 5
/* All shrinks get a quarter of the budget. One that has had a usual time leaves
 * half of the rest to later findings. */
#define HUNT_SHRINK_SHARE 4
#define HUNT_SHRINK_USUAL_MS 120000
#define HUNT_SHRINK_MIN_MS 10000

static char *
hunt_finding_dir(const struct hunt *h, const json_t *finding)
{
    return xasprintf("%s/finding-%" PRId64, h->pool.dir,
                     json_get_int(finding, "number"));
}

static void
hunt_put_fault(struct buf *out, const json_t *entry)
{
    static const char *const triggers[] = {"when", "operation",   "file",
                                           "log",  "status",      "event",
                                           "step", "crash_point", "episode"};
    const json_t *on = json_object_get(entry, "on");

    buf_printf(out, "%s %s",
               json_get_string_or(json_object_get(entry, "params"), "name",
                                  json_get_text(entry, "fault")),
               json_get_is(entry, "target", "event")
                   ? "the node"
                   : json_get_text(entry, "target"));
    buf_puts(out, on == NULL                             ? ""
                  : json_object_get(on, "fault") != NULL ? " after a fault is"
                                                         : " on");
    for (size_t i = 0; i < ARRAY_LEN(triggers); i++)
        if (json_get_string(on, triggers[i]) != NULL)
            buf_printf(out, " %s", json_get_string(on, triggers[i]));
}

/* "register, 3 nodes, 2.9 s: pause primary; kill all". 'faults' are those of a
 * plan, or NULL. */
static json_t *
hunt_plan_text(const json_t *scenario, const json_t *faults, size_t count)
{
    CLEANUP(buf_release) struct buf text = {.max = 4096};
    bool listed = count > 0 && faults != NULL &&
                  json_array_size(faults) <= HUNT_PLAN_FAULTS_SHOWN;

    buf_printf(&text, "%s, %" PRId64 " node%s, %.1f s",
               json_get_text(json_object_get(scenario, "workload"), "name"),
               json_get_int(scenario, "nodes"),
               json_get_int(scenario, "nodes") == 1 ? "" : "s",
               (double)swarm_ms(scenario, "window") / 1e3);
    if (!listed)
        buf_printf(&text, ", %zu fault%s", count, count == 1 ? "" : "s");
    for (size_t i = 0; listed && i < json_array_size(faults); i++) {
        buf_puts(&text, i == 0 ? ": " : "; ");
        hunt_put_fault(&text, json_array_get(faults, i));
    }
    return json_string(buf_text(&text));
}

static void
hunt_set_scenario(struct hunt *h, json_t *finding, const char *text)
{
    CLEANUP_FREE char *dir = hunt_finding_dir(h, finding);
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", dir);
    CLEANUP(buf_release) struct buf again = {.max = HUNT_REPORT_BYTES_MAX};
    const char *name = path + strlen(h->pool.dir) + 1,
               *bug = hunt_option(h, "bug");
    struct error ignored = {0}; /* hunt_write() reports it */

    dir_make(dir, 0755, &ignored);
    hunt_write(h, name, text);
    buf_puts(&again, "ordeal run ");
    text_shell(&again, path);
    buf_printf(&again, "%s%s --repeat 10", bug == NULL ? "" : " --bug ",
               bug == NULL ? "" : bug);
    json_object_set_new(finding, "scenario", json_string(name));
    json_object_set_new(finding, "again", json_string(buf_text(&again)));
}

void
hunt_take_scenario(struct hunt *h, json_t *finding, const char *bundle,
                   const json_t *manifest)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", bundle);
    CLEANUP_FREE char *story = xasprintf("In one run: %s\nNot shrunk.",
                                         json_get_text(finding, "text"));
    CLEANUP(buf_release) struct buf text = {.max = SCENARIO_BYTES_MAX};
    struct error ignored = {0};
    json_auto_t *scenario = yaml_load_file(path, &ignored);

    if (scenario == NULL ||
        !readable_scenario(scenario, diagnosis_anomaly(manifest, finding),
                           story, &text))
        return;
    hunt_set_scenario(h, finding, buf_text(&text));
    json_object_set_new(
        finding, "plan",
        hunt_plan_text(scenario, NULL,
                       json_array_size(json_object_get(manifest, "faults"))));
}

/* ---- shrinking ---- */

static void
hunt_shrink_finding(struct hunt *h, json_t *finding, int64_t budget_ms)
{
    unsigned lanes = h->spent ? h->pool.allowed : (h->pool.allowed + 1) / 2;
    CLEANUP_FREE char *output = hunt_finding_dir(h, finding);
    CLEANUP_FREE char *unfinished =
        work_dir_last(output, "shrinks", "shrink.json");
    CLEANUP_FREE char *count = xasprintf("%u", lanes);
    CLEANUP_FREE char *budget = xasprintf(
        "%" PRId64 "ms", budget_ms + json_get_int(finding, "shrink_ms"));
    json_t *words =
        json_pack("[s, s, s, s]", "shrink", "--quiet", "--format", "json");

    lane_add_option(words, "output", output);
    lane_add_option(words, "budget", budget);
    lane_add_option(words, "lanes",
                    h->spent && h->pool.lanes_wanted == LANES_AUTO ? NULL
                                                                   : count);
    lane_add_option(words, "uri", hunt_option(h, "uri"));
    lane_add_option(words, "resume", unfinished);
    if (unfinished == NULL) {
        lane_add_option(words, "signature", hunt_lead(finding));
        json_array_append_new(words,
                              json_sprintf("%s/%s", h->pool.dir,
                                           json_get_text(finding, "bundle")));
    }
    h->shrinking =
        pool_start_command(&h->pool, words, "shrink", lanes, finding) != NULL;
    hunt_save(h, false);
}

bool
hunt_start_shrink(struct hunt *h)
{
    int64_t ms = json_get_int(h->state, "budget_ms") / HUNT_SHRINK_SHARE -
                 json_get_int(h->state, "shrink_ms");
    json_t *finding;
    size_t i;

    ms = MIN(MIN(ms, MAX(ms / 2, HUNT_SHRINK_USUAL_MS)),
             pool_left_ns(&h->pool) / NS_PER_MS);
    if (h->shrinking || h->options->no_shrink ||
        ms < HUNT_SHRINK_MIN_MS + h->swarm.calibration.overhead_ns / NS_PER_MS)
        return false;
    json_array_foreach (json_object_get(h->state, "findings"), i, finding) {
        if (!h->shrinking && json_object_get(finding, "bundle") != NULL &&
            json_object_get(finding, "known") == NULL &&
            !json_get_bool(json_object_get(finding, "shrunk"), "done"))
            hunt_shrink_finding(h, finding, ms);
    }
    return h->shrinking;
}

json_t *
hunt_shrink_result(const json_t *report)
{
    const json_t *odds = json_object_get(report, "odds"), *step;
    size_t i;

    json_array_foreach (json_object_get(report, "steps"), i, step) {
        if (json_get_int(json_object_get(report, "odds"), "runs") == 0 &&
            (json_get_bool(step, "original") || json_get_bool(step, "best")))
            odds = step;
    }
    return json_pack("{s:b, s:I, s:I, s:s, s:s*}", "smaller",
                     json_get_is(report, "outcome", "shrunk"), "failed",
                     (json_int_t)json_get_int(odds, "failed"), "runs",
                     (json_int_t)json_get_int(odds, "runs"), "result",
                     json_get_text(report, "result"), "outcome",
                     json_get_string(report, "outcome"));
}

/* A fault is a cause if the runs without it passed. */
static json_t *
hunt_causes(const json_t *report)
{
    json_t *causes = json_array(), *needed;
    size_t i;

    json_array_foreach (json_object_get(report, "needed"), i, needed) {
        const json_t *without = json_object_get(needed, "without");
        CLEANUP(buf_release) struct buf text = {.max = 4096};

        hunt_put_fault(
            &text, json_array_get(json_get_path(report, "plan", "faults"), i));
        if (json_get_int(without, "runs") > 0 &&
            json_get_int(without, "failed") == 0)
            json_array_append_new(causes,
                                  json_pack("{s:s, s:O}", "fault",
                                            buf_text(&text), "passed_without",
                                            json_object_get(without, "runs")));
    }
    return causes;
}

static void
hunt_take_shrunk(struct hunt *h, json_t *finding, const json_t *report)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/shrunk.yaml", json_get_text(report, "directory"));
    struct error ignored = {0}; /* the finding keeps its scenario */
    CLEANUP_FREE char *text =
        file_read(path, SCENARIO_BYTES_MAX, NULL, &ignored);
    json_auto_t *scenario =
        text == NULL ? NULL
                     : yaml_load_text(path, text, strlen(text), &ignored);

    if (scenario == NULL)
        return;
    hunt_set_scenario(h, finding, text);
    json_object_set_new(
        finding, "plan",
        hunt_plan_text(
            scenario, json_get_path(report, "plan", "faults"),
            (size_t)json_get_int(json_object_get(report, "after"), "faults")));
    json_object_set_new(finding, "causes", hunt_causes(report));
}

void
hunt_end_shrink(struct hunt *h, const struct lane *lane)
{
    CLEANUP_FREE char *out = xasprintf("%s.out", lane->stem);
    json_auto_t *report = json_load_file(out, 0, NULL);
    CLEANUP_FREE char *last = lane_describe_end(lane);
    json_t *finding = lane->ctx, *result = hunt_shrink_result(report);
    int64_t ms = (pool_now_ns(&h->pool) - lane->started_ns) / NS_PER_MS;

    h->shrinking = false;
    tally_add(h->state, "shrink_ms", ms);
    tally_add(finding, "shrink_ms", ms);
    if (report == NULL)
        json_object_set_new(result, "result", json_string(last));
    if (json_get_bool(result, "smaller"))
        hunt_take_shrunk(h, finding, report);
    /* A resumed hunt goes on with a shrink that a signal ended. */
    json_object_set_new(result, "done", json_boolean(!lane->signalled));
    json_object_set_new(finding, "shrunk", result);
    if (json_object_get(report, "needs") != NULL &&
        json_get_int(result, "failed") > 0) {
        json_object_set(finding, "needs", json_object_get(report, "needs"));
        json_object_set(finding, "shows",
                        json_object_get(report, "signatures"));
        hunt_regroup(h, finding);
    }
    hunt_save(h, true);
}
