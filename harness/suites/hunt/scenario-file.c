/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Saves finding-N/scenario.yaml: first the scenario of the finding's trial, and
 * later the one from the report of its shrink.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/state-record.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/more-workloads.h"
#include "harness/scenario/readable.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "nemesis/plan/trigger.h"

#define HUNT_PLAN_FAULTS_SHOWN 5

static void
hunt_put_fault(struct buf *out, const json_t *entry)
{
    static const char *const triggers[] = {"when", "operation", "file",
                                           "log",  "status",    "event",
                                           "call", "step",      "episode"};
    const json_t *on = trigger_last_link(json_object_get(entry, "on"));

    buf_printf(out, "%s %s",
               json_get_string_or(json_object_get(entry, "params"), "name",
                                  json_get_text(entry, "fault")),
               json_get_is(entry, "target", "event")
                   ? "the node"
                   : json_get_text(entry, "target"));
    buf_puts(out, on == NULL                             ? ""
                  : json_object_get(on, "fault") != NULL ? " after a fault is"
                                                         : " on");
    /* The name of a crash point includes its operation. */
    if (json_get_string(on, "crash_point") != NULL) {
        buf_printf(out, " %s", json_get_string(on, "crash_point"));
        return;
    }
    if (json_object_get(on, "event") == NULL &&
        json_get_string(on, "function") != NULL) {
        buf_printf(out, " %s%s",
                   json_object_get(on, "unlock") != NULL ? "an unlock in " : "",
                   json_get_text(on, "function"));
        if (json_get_string(on, "defined_in") != NULL)
            buf_printf(out, " (%s)", json_get_text(on, "defined_in"));
    }
    if (json_object_get(on, "early_ack") != NULL)
        buf_puts(out, " an early acknowledgement");
    buf_puts(out, json_object_get(on, "event") != NULL ? " event" : "");
    for (size_t i = 0; i < ARRAY_LEN(triggers); i++)
        if (json_get_string(on, triggers[i]) != NULL)
            buf_printf(out, " %s", json_get_string(on, triggers[i]));
}

/* "register, 3 nodes, 2.9 s: pause primary; kill all". 'faults' are those of a
 * plan, or NULL. */
static void
hunt_describe_plan(struct hunt_finding *f, json_t *scenario,
                   const json_t *faults, size_t count)
{
    CLEANUP(buf_release) struct buf text = {.max = 4096};
    bool listed = count > 0 && faults != NULL &&
                  json_array_size(faults) <= HUNT_PLAN_FAULTS_SHOWN;
    size_t more =
        json_array_size(json_object_get(scenario, MORE_WORKLOADS_KEY));

    buf_puts(&text,
             json_get_text(json_object_get(scenario, "workload"), "name"));
    if (more > 0)
        buf_printf(&text, " and %zu more workload%s", more,
                   more == 1 ? "" : "s");
    buf_printf(
        &text, ", %" PRId64 " node%s, %.1f s", json_get_int(scenario, "nodes"),
        json_get_int(scenario, "nodes") == 1 ? "" : "s",
        (double)draft_window_ms(&(struct draft){.scenario = scenario}) / 1e3);
    if (!listed)
        buf_printf(&text, ", %zu fault%s", count, count == 1 ? "" : "s");
    for (size_t i = 0; listed && i < json_array_size(faults); i++) {
        buf_puts(&text, i == 0 ? ": " : "; ");
        hunt_put_fault(&text, json_array_get(faults, i));
    }
    string_set(&f->plan, buf_text(&text));
}

void
hunt_name_scenario(const struct hunt *h, struct hunt_finding *f,
                   const char *more)
{
    CLEANUP(buf_release) struct buf again = {.max = HUNT_REPORT_BYTES_MAX};
    CLEANUP_FREE char *folder = hunt_finding_folder(f);
    CLEANUP_FREE char *place = xasprintf("%s/scenario.yaml", folder);
    CLEANUP_FREE char *path = xasprintf("%s/%s", h->pool.dir, place);
    CLEANUP(failure_rate_release)
    struct failure_rate rate = failure_rate_load(path);
    size_t options;

    buf_puts(&again, "ordeal run ");
    text_shell(&again, path);
    options = again.len;
    if (h->state.options.swarm.bug != NULL) {
        buf_puts(&again, " --bug ");
        text_shell(&again, h->state.options.swarm.bug);
    }
    buf_printf(&again, "%s --repeat %s", more, rate.failed > 0 ? "auto" : "10");
    string_set(&f->scenario, place);
    string_set(&f->again, buf_text(&again));
    string_set(&f->again_options, buf_text(&again) + options);
}

/* Makes the finding's folder, and the scenario's paths portable for it. */
static void
hunt_place_scenario(const struct hunt *h, const struct hunt_finding *f,
                    json_t *scenario)
{
    CLEANUP_FREE char *folder = hunt_finding_folder(f);
    CLEANUP_FREE char *dir = xasprintf("%s/%s", h->pool.dir, folder);
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", dir);
    struct error ignored = {0}; /* hunt_write() reports it */

    dir_make(dir, 0755, &ignored);
    system_paths_make_portable(json_object_get(scenario, "system"), path, true);
}

static void
hunt_write_scenario(struct hunt *h, struct hunt_finding *f, const char *text)
{
    CLEANUP_FREE char *folder = hunt_finding_folder(f);
    CLEANUP_FREE char *place = xasprintf("%s/scenario.yaml", folder);

    hunt_write(h, place, text);
    hunt_name_scenario(h, f, "");
}

static void
hunt_save_trial_scenario(struct hunt *h, struct hunt_finding *f,
                         const struct trial_bundle *b)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", b->dir);
    CLEANUP_FREE char *story =
        xasprintf("In one run: %s\nNot shrunk.", f->text);
    CLEANUP(buf_release) struct buf text = {.max = SCENARIO_BYTES_MAX};
    json_auto_t *scenario = yaml_load_file(path, &(struct error){0});
    json_auto_t *lead =
        json_pack("{s:s, s:s*}", "checker", f->checker, "anomaly", f->anomaly);
    const char *workload = trial_bundle_workload(b, f->lead);

    if (scenario == NULL)
        return;
    if (workload != NULL)
        more_workloads_put_first(scenario, workload);
    hunt_place_scenario(h, f, scenario);
    if (!readable_scenario(
            scenario, diagnosis_anomaly(b->manifest.analysis.diagnosis, lead),
            story, &text))
        return;
    hunt_write_scenario(h, f, buf_text(&text));
    hunt_describe_plan(f, scenario, NULL, b->manifest.faults.count);
}

/* The trial's own scenario is that of a recording, which has passed. */
static void
hunt_save_state_scenario(struct hunt *h, struct hunt_finding *f,
                         const struct trial_bundle *b)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" STATE_DIR "/" STATE_SCENARIO, b->dir);
    CLEANUP_FREE char *text =
        file_read(path, SCENARIO_BYTES_MAX, NULL, &(struct error){0});
    json_auto_t *scenario = yaml_load_file(path, &(struct error){0});

    if (text == NULL)
        return;
    system_paths_resolve(json_object_get(scenario, "system"), path,
                         &(struct error){0});
    hunt_place_scenario(h, f, scenario);
    hunt_write_scenario(h, f, text);
}

void
hunt_save_scenario(struct hunt *h, struct hunt_finding *f,
                   const struct trial_bundle *b)
{
    if (f->of_sweep)
        hunt_save_state_scenario(h, f, b);
    else
        hunt_save_trial_scenario(h, f, b);
}

/* ---- the report of a shrink ---- */

static struct shrink_summary *
hunt_load_summary(const json_t *report)
{
    struct shrink_summary *s = xcalloc(1, sizeof(*s));
    const json_t *odds = json_object_get(report, "odds"), *step;
    bool measured = json_get_int(odds, "runs") > 0;
    size_t i;

    json_array_foreach (json_object_get(report, "steps"), i, step)
        if (!measured &&
            (json_get_bool(step, "original") || json_get_bool(step, "best")))
            odds = step;
    s->failed = json_get_int(odds, "failed");
    s->runs = json_get_int(odds, "runs");
    string_set(&s->result, json_get_string(report, "result"));
    string_set(&s->outcome, json_get_string(report, "outcome"));
    s->smaller = string_is(s->outcome, "shrunk");
    return s;
}

/* A fault is a cause if the runs without it passed. */
static void
hunt_load_causes(struct hunt_finding *f, const json_t *needed,
                 const json_t *faults)
{
    for (size_t i = 0; i < json_array_size(needed); i++) {
        const json_t *without =
            json_object_get(json_array_get(needed, i), "without");
        int64_t runs = json_get_int(without, "runs");
        CLEANUP(buf_release) struct buf text = {.max = 4096};

        hunt_put_fault(&text, json_array_get(faults, i));
        if (runs > 0 && json_get_int(without, "failed") == 0)
            *LIST_NEW(f->causes) = (struct needed_fault){buf_take(&text), runs};
    }
}

static void
hunt_load_settings(struct hunt_finding *f, const json_t *settings)
{
    json_t *item;
    size_t i;

    strings_release(&f->settings);
    json_array_foreach (settings, i, item) {
        const char *text = json_get_text(item, "setting");

        if (!json_get_bool(item, "needed"))
            continue;
        strings_add(&f->settings, text);
        *LIST_NEW(f->causes) = (struct needed_fault){
            xstrdup(text),
            json_get_int(json_object_get(item, "without"), "runs")};
    }
}

static void
hunt_save_shrunk(struct hunt *h, struct hunt_finding *f, const json_t *report)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/shrunk.yaml", json_get_text(report, "directory"));
    struct error ignored = {0}; /* the finding keeps its scenario */
    CLEANUP_FREE char *text =
        file_read(path, SCENARIO_BYTES_MAX, NULL, &ignored);
    json_auto_t *scenario =
        text == NULL ? NULL
                     : yaml_load_text(path, text, strlen(text), &ignored);
    const json_t *faults = json_get_path(report, "plan", "faults");

    if (scenario == NULL)
        return;
    /* The text is portable already, but the folder may lack its checkout. */
    system_paths_resolve(json_object_get(scenario, "system"), path, &ignored);
    hunt_place_scenario(h, f, scenario);
    hunt_write_scenario(h, f, text);
    hunt_describe_plan(
        f, scenario, faults,
        (size_t)json_get_int(json_object_get(report, "after"), "faults"));
    hunt_load_causes(f, json_object_get(report, "needed"), faults);
}

void
hunt_load_shrink(struct hunt *h, struct hunt_finding *f, const json_t *report)
{
    const json_t *needs = json_object_get(report, "needs");

    hunt_finding_clear_shrink(f);
    f->shrunk = hunt_load_summary(report);
    if (f->shrunk->smaller || string_is(f->shrunk->outcome, "strengthened") ||
        json_get_int(json_object_get(report, "odds"), "failed") > 0)
        hunt_save_shrunk(h, f, report);
    hunt_load_settings(f, json_object_get(report, "settings"));
    if (needs == NULL || f->shrunk->failed == 0)
        return;
    schema_free(&strings_schema, f->needs);
    f->needs = xcalloc(1, sizeof(*f->needs));
    schema_load(&strings_schema, needs, f->needs);
    strings_release(&f->shows);
    schema_load(&strings_schema, json_object_get(report, "signatures"),
                &f->shows);
}
