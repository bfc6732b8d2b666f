/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the result of a shrink. */
#include "config.h"

#include <unistd.h>

#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/scenario/readable.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/shrink/smaller.h"

static json_t *
report_steps_to_json(const struct search *s,
                     const struct shrink_settings *settings)
{
    json_t *steps = json_array();

    for (size_t i = 0; i < search_case_count(s); i++) {
        const struct search_case *c = search_case(s, i);
        CLEANUP_FREE char *text = tell_case(s, settings, i);

        if (c->odds.runs > 0 || c->refused)
            json_array_append_new(
                steps, json_pack("{s:i, s:i, s:s, s:b, s:b}", "failed",
                                 (int)c->odds.hits, "runs", (int)c->odds.runs,
                                 "text", text, "best", i == search_best(s),
                                 "original", i == 0));
    }
    return steps;
}

json_t *
shrink_odds_to_json(struct odds o)
{
    double low = 0, high = 1;

    if (o.runs > 0)
        odds_interval(o, &low, &high);
    return json_pack("{s:i, s:i, s:f, s:f}", "failed", (int)o.hits, "runs",
                     (int)o.runs, "low", low, "high", high);
}

static void
report_result_to_json(const struct shrink_report *r, json_t *json)
{
    json_auto_t *needed = json_array(), *kinds = json_array();
    json_t *settings = json_array();

    for (size_t i = 0; i < r->plan.entry_count; i++) {
        const struct fault_ops *fault = r->plan.entries[i].ops;

        json_array_append_new(
            needed,
            json_pack("{s:i, s:o}", "fault", (int)r->needed[i].number,
                      "without", shrink_odds_to_json(r->needed[i].without)));
        if (!fault->control)
            json_array_append_new(kinds, json_string(fault->name));
    }
    FOR_EACH (kept, r->settings)
        json_array_append_new(
            settings, json_pack("{s:s, s:b, s:o}", "setting", kept->text,
                                "needed", kept->needed, "without",
                                shrink_odds_to_json(kept->without)));
    json_object_set_new(json, "settings", settings);
    json_object_set_new(json, "after", shrink_size_to_json(r->after));
    json_object_set_new(json, "plan", plan_to_json(&r->plan));
    json_object_set(json, "needed", needed);
    if (search_is_minimal(r->search))
        json_object_set(json, "needs", kinds);
    if (search_confirm(r->search) != SEARCH_CASE_NONE)
        json_object_set_new(json, "odds", shrink_odds_to_json(r->odds));
    json_object_set_new(json, "repeats", json_integer(search_times(r->result)));
    json_object_set_new(json, "again", json_string(r->again));
    json_object_set(json, "signatures", r->signatures);
}

static json_t *
report_others_to_json(const struct shrink_report *r)
{
    json_t *others = json_array();

    FOR_EACH (other, r->others)
        json_array_append_new(others,
                              json_pack("{s:s, s:i, s:s*}", "signature",
                                        other->name, "runs", (int)other->runs,
                                        "bundle", other->bundle));
    return others;
}

json_t *
shrink_report_to_json(const struct shrink_report *r)
{
    const struct shrink_state *s = r->state;
    json_t *json = json_pack(
        "{s:s, s:s, s:s, s:O*, s:O*, s:o, s:i, s:I, s:o, s:s*}", "result",
        r->remark == NULL ? r->outcome : r->remark, "outcome", r->outcome,
        "bundle", s->bundle, "checkers", s->checkers, "options", s->run_options,
        "before", shrink_size_to_json(s->before), "runs", (int)r->runs,
        "spent_ms", (json_int_t)(s->spent_ns / NS_PER_MS), "steps",
        report_steps_to_json(r->search, &s->settings), "failed_bundle",
        s->failed_bundle);

    json_object_set_new(json, "saved_state", shrink_report_saved_state(r));
    json_object_set_new(json, "other_findings", report_others_to_json(r));
    json_object_set_new(json, "directory", json_string(r->dir));
    if (r->result != NULL)
        report_result_to_json(r, json);
    json_object_set_new(json, "original", json_string(r->original));
    return json;
}

int
shrink_save_json(const char *path, json_t *json, struct error *err)
{
    CLEANUP_FREE char *text = json_dumps(json, JSON_INDENT(2));

    json_decref(json);
    return file_write_atomic(path, text, strlen(text), 0644, err);
}

int
shrink_save_scenario(const struct shrink_state *s, const char *path,
                     json_t *scenario, const char *story, struct error *err)
{
    json_auto_t *small = scenario;
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};

    if (strcmp(basename(path), SHRINK_SCENARIO) == 0)
        system_paths_make_portable(json_object_get(small, "system"), path,
                                   true);
    readable_scenario(small, s->anomaly, story, &text);
    return file_write_atomic(path, buf_text(&text), text.len, 0644, err);
}

static void
report_put_diagnosis(struct buf *out, const char *bundle)
{
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(bundle);
    const json_t *diagnosis = manifest.analysis.diagnosis;
    json_t *step;
    size_t i;

    if (diagnosis == NULL)
        return;
    buf_printf(out, "In one run: %s\n", json_get_text(diagnosis, "headline"));
    json_array_foreach (json_object_get(diagnosis, "steps"), i, step)
        buf_printf(out, "%8.3f s  %s\n", json_get_number(step, "time_ns") / 1e9,
                   json_get_text(step, "text"));
    buf_puts(out, "\n");
}

static json_t *
report_scenario(const struct shrink_report *r)
{
    json_t *small = shrink_state_scenario(r->state, &r->plan, r->result);

    json_object_set_new(small, FAILURE_RATE_KEY,
                        failure_rate_to_json(&r->rate));
    return small;
}

int
shrink_report_save(const struct shrink_report *r, struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(buf_release) struct buf text = {.max = SHRINK_TEXT_BYTES_MAX};
    CLEANUP(buf_release) struct buf story = {.max = SHRINK_TEXT_BYTES_MAX};

    shrink_report_text(r, &text);
    if (r->kept_bundle)
        report_put_diagnosis(&story, r->state->failed_bundle);
    buf_puts(&story, buf_text(&text));
    if (file_write_atomic(arena_printf(&a, "%s/report.txt", r->dir),
                          buf_text(&text), text.len, 0644, err) < 0)
        return -1;
    /* It may be left from before a resume. */
    if (r->result == NULL)
        unlink(arena_printf(&a, "%s/" SHRINK_SCENARIO, r->dir));
    if (r->result != NULL &&
        shrink_save_scenario(r->state,
                             arena_printf(&a, "%s/" SHRINK_SCENARIO, r->dir),
                             report_scenario(r), buf_text(&story), err) < 0)
        return -1;
    return shrink_save_json(arena_printf(&a, "%s/report.json", r->dir),
                            shrink_report_to_json(r), err);
}
