/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loads and saves shrink.json. from-bundle.c writes the keys that never change.
 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/shrink/state.h"

json_t *
shrink_load_json(const char *dir, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    json_error_t json_error;
    json_t *json = json_load_file(path, 0, &json_error);

    if (json == NULL)
        error_set(err, ERROR_CONFIG, "%s: %s", path, json_error.text);
    return json;
}

static void
state_load_answers(struct shrink_state *s, const json_t *answers)
{
    json_t *item;
    size_t i;

    s->answer_cap = json_array_size(answers) + 1;
    s->answers = xcalloc(s->answer_cap, sizeof(*s->answers));
    json_array_foreach (answers, i, item)
        s->answers[s->answer_count++] = (struct shrink_answer){
            .kind = json_get_bool(item, "hurry")     ? SHRINK_HURRY
                    : json_get_bool(item, "refused") ? SHRINK_REFUSED
                    : json_get_bool(item, "failed")  ? SHRINK_FAILED
                                                     : SHRINK_PASSED,
            .number = (size_t)json_get_int(item, "case"),
            .trial = json_get_string(item, "trial"),
            .repeats = (unsigned)json_get_int(item, "repeats")};
}

static void
state_load_times(struct happened *h, const json_t *times)
{
    h->times = xcalloc(h->plan.entry_count + 1, sizeof(*h->times));
    for (size_t i = 0; i < h->plan.entry_count; i++) {
        const json_t *time = json_array_get(times, i);

        h->times[i] = (struct happened_time){
            .begun_ms = json_integer_value(json_array_get(time, 0)),
            .healed_ms = json_integer_value(json_array_get(time, 1)),
            .suspect = json_is_true(json_array_get(time, 2))};
        snprintf(h->times[i].target, sizeof(h->times[i].target), "%s",
                 json_string_value(json_array_get(time, 3)) ?: "");
    }
}

/* Formats before 7 have none. */
static int
state_load_aims(struct happened *h, const json_t *aims, struct error *err)
{
    json_t *item;
    size_t i;

    json_array_foreach (aims, i, item) {
        struct happened_aim a = {.fault =
                                     (size_t)json_get_int(item, "fault") - 1,
                                 .on = json_object_get(item, "on"),
                                 .period_ms = json_get_int(item, "period_ms")};

        if (i == HAPPENED_AIMS_MAX || a.fault >= h->plan.entry_count ||
            !json_is_object(a.on) || (uint64_t)a.period_ms > UINT32_MAX)
            return error_set(err, ERROR_CONFIG, "its aims are damaged");
        snprintf(a.target, sizeof(a.target), "%s",
                 json_get_text(item, "target"));
        json_incref(a.on);
        h->aims[h->aim_count++] = a;
    }
    return 0;
}

int
shrink_state_from_json(struct shrink_state *s, json_t *json, struct error *err)
{
    json_t *scenario = json_object_get(json, "scenario");
    json_t *options = json_object_get(json, "options");
    const json_t *before = json_object_get(json, "before");

    *s = (struct shrink_state){
        .origin = json_incref(json),
        .format = json_get_int(json, "ordeal-shrink"),
        .bundle = json_get_text(json, "bundle"),
        .scenario_id = json_get_text(scenario, "id"),
        .anomaly = json_get_string(json, "anomaly"),
        .bug = json_get_string(options, "bug"),
        .signature = json_get_string(json, "signature"),
        .checkers = json_object_get(json, "checkers"),
        .signatures = json_object_get(json, "signatures"),
        .strengths = json_object_get(json, "strengths"),
        .early_acks = json_object_get(json, "early_acks"),
        .scenario = scenario,
        .run_options = options,
        .local = json_get_is(scenario, "provider", TARGET_LOCAL),
        .spent_ns = json_get_int(json, "spent_ms") * NS_PER_MS,
        .budget_ns = json_get_int(json, "budget_ms") * NS_PER_MS,
        .failed_bundle = json_get_string(json, "failed_bundle"),
        .failed_case = json_object_get(json, "failed_case") == NULL
                           ? SEARCH_CASE_NONE
                           : (size_t)json_get_int(json, "failed_case"),
        .running = json_incref(json_object_get(json, "running"))};
    if (s->format < 1 || s->format > SHRINK_FORMAT)
        return error_set(err, ERROR_CONFIG,
                         "ordeal %s wrote it in a format that " PACKAGE_VERSION
                         " does not read; start again from its bundle",
                         json_get_string_or(json, "version", "(no version)"));
    if (!json_is_object(scenario))
        return error_set(err, ERROR_CONFIG, "it has no scenario");
    if (schema_load(&shrink_settings_schema, json, &s->settings) !=
            SCHEMA_WHOLE ||
        s->settings.all.count > SEARCH_SETTINGS_MAX)
        return error_set(err, ERROR_CONFIG, "its settings are damaged");
    if (plan_from_json(json_object_get(json, "plan"), &s->happened.plan, err) <
        0)
        return -1;
    s->before = shrink_size_of(&s->happened.plan,
                               (unsigned)json_get_int(json, "clients"));
    if (before != NULL) {
        s->before.faults = (unsigned)json_get_int(before, "faults");
        s->before.window_ns = json_get_int(before, "window_ms") * NS_PER_MS;
    }
    state_load_times(&s->happened, json_object_get(json, "times"));
    state_load_answers(s, json_object_get(json, "answers"));
    return state_load_aims(&s->happened, json_object_get(json, "aims"), err);
}

int
shrink_state_load(struct shrink_state *s, const char *dir, struct error *err)
{
    json_auto_t *json = shrink_load_json(dir, SHRINK_FILE, err);

    if (json == NULL)
        return -1;
    if (shrink_state_from_json(s, json, err) < 0)
        return error_wrap(err, "%s/" SHRINK_FILE, dir);
    return 0;
}

json_t *
shrink_size_to_json(struct shrink_size size)
{
    return json_pack("{s:i, s:I, s:i, s:i}", "faults", (int)size.faults,
                     "window_ms", (json_int_t)(size.window_ns / NS_PER_MS),
                     "nodes", (int)size.nodes, "clients", (int)size.clients);
}

static json_t *
state_answer_to_json(const struct shrink_answer *a)
{
    if (a->kind == SHRINK_HURRY)
        return json_pack("{s:b, s:I}", "hurry", true, "repeats",
                         (json_int_t)a->repeats);
    return json_pack("{s:I, s:b, s:s*}", "case", (json_int_t)a->number,
                     a->kind == SHRINK_REFUSED ? "refused" : "failed",
                     a->kind != SHRINK_PASSED, "trial", a->trial);
}

int
shrink_state_save(const struct shrink_state *s, const char *dir,
                  struct error *err)
{
    static const char *const progress[] = {"running", "interrupted",
                                           "finished"};
    CLEANUP_FREE char *path = xasprintf("%s/" SHRINK_FILE, dir), *text = NULL;
    json_auto_t *json = json_copy(s->origin);
    json_t *answers = json_array();

    for (size_t i = 0; i < s->answer_count; i++)
        json_array_append_new(answers, state_answer_to_json(&s->answers[i]));
    json_object_update_new(
        json,
        json_pack("{s:s, s:I, s:I, s:o, s:O*, s:s*}", "state",
                  progress[s->progress], "spent_ms",
                  (json_int_t)(s->spent_ns / NS_PER_MS), "budget_ms",
                  (json_int_t)(s->budget_ns / NS_PER_MS), "answers", answers,
                  "running", s->running, "failed_bundle", s->failed_bundle));
    if (s->failed_case != SEARCH_CASE_NONE)
        json_object_set_new(json, "failed_case",
                            json_integer((json_int_t)s->failed_case));
    text = json_dumps(json, JSON_INDENT(1));
    return file_write_atomic(path, text, strlen(text), 0644, err);
}
