/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/shrink/search.h"
#include "harness/suites/shrink/settings.h"
#include "systems/knobs.h"
#include "systems/program/padding.h"

static const char *const settings_places[] = {"knob", "restart", "workload",
                                              "scenario", NULL};

#define SCHEMA_OF struct shrink_setting
static const struct schema setting_schema =
    SCHEMA(MEMBER_WORD(place, settings_places),
           MEMBER(name, .never_null = true), MEMBER(value, .never_null = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct shrink_settings
const struct schema shrink_settings_schema = SCHEMA(MEMBER_AT(
    "settings", all.list, .kind = SCHEMA_LIST, .schema = &setting_schema));
#undef SCHEMA_OF

struct system *
settings_system(const json_t *scenario)
{
    struct error ignored = {0};
    CLEANUP(scenario_free_p)
    struct scenario *s = scenario_from_json(NULL, scenario, &ignored);

    return s == NULL ? NULL : system_new(s->system, s->system_params, &ignored);
}

/* Returns the map of the scenario that has such settings, or NULL. */
static json_t *
settings_map(const json_t *scenario, enum setting_place place)
{
    if (place == SETTING_KNOB)
        return json_get_path(scenario, "system", KNOBS_KEY);
    if (place == SETTING_WORKLOAD)
        return json_object_get(scenario, "workload");
    return place == SETTING_SCENARIO ? (json_t *)scenario : NULL;
}

static bool
settings_map_has(const json_t *map, const char *name, const char *value)
{
    char text[KNOB_VALUE_MAX + 1];

    return knob_value(map, name, strlen(name), text) && string_is(text, value);
}

static void
settings_add(struct shrink_settings *s, enum setting_place place,
             const json_t *map, const char *name)
{
    char value[KNOB_VALUE_MAX + 1];

    if (s->all.count == SEARCH_SETTINGS_MAX ||
        !knob_value(map, name, strlen(name), value))
        return;
    FOR_EACH (one, s->all)
        if (one->place == place && string_is(one->name, name) &&
            string_is(one->value, value))
            return;
    *LIST_NEW(s->all) =
        (struct shrink_setting){place, xstrdup(name), xstrdup(value)};
}

/* A knob that only the scenario declares has no default. */
static bool
settings_knob_is_changed(const json_t *scenario, const char *name)
{
    json_auto_t *without = json_deep_copy(scenario);
    json_auto_t *defaults = NULL, *timeouts = NULL;
    CLEANUP(system_free_p) struct system *system = NULL;
    char usual[KNOB_VALUE_MAX + 1];

    json_object_del(settings_map(without, SETTING_KNOB), name);
    system = settings_system(without);
    if (system == NULL)
        return false;
    defaults = system_knobs(system);
    timeouts = system_short_timeouts(system);
    return json_object_get(timeouts, name) == NULL &&
           knob_value(defaults, name, strlen(name), usual) &&
           !settings_map_has(settings_map(scenario, SETTING_KNOB), name, usual);
}

struct shrink_settings
settings_find(const json_t *scenario, const struct plan *plan)
{
    json_t *knobs = settings_map(scenario, SETTING_KNOB), *unused;
    const json_t *workload = settings_map(scenario, SETTING_WORKLOAD);
    struct shrink_settings s = {0};
    const char *name;

    if (json_get_is(scenario, "disk_model", "posix"))
        settings_add(&s, SETTING_SCENARIO, scenario, "disk_model");
    if (!settings_map_has(workload, PADDING_KEY, "0"))
        settings_add(&s, SETTING_WORKLOAD, workload, PADDING_KEY);
    json_object_foreach (knobs, name, unused)
        if (settings_knob_is_changed(scenario, name))
            settings_add(&s, SETTING_KNOB, knobs, name);
    for (size_t i = 0; i < plan->entry_count; i++) {
        knobs = json_object_get(plan->entries[i].params, KNOBS_KEY);
        json_object_foreach (knobs, name, unused)
            settings_add(&s, SETTING_RESTART, knobs, name);
    }
    return s;
}

void
settings_reset_scenario(const struct shrink_settings *s, uint64_t defaults,
                        json_t *scenario)
{
    for (size_t i = 0; i < s->all.count; i++)
        if (defaults >> i & 1)
            json_object_del(settings_map(scenario, s->all.items[i]->place),
                            s->all.items[i]->name);
    if (json_object_size(settings_map(scenario, SETTING_KNOB)) == 0)
        json_object_del(json_object_get(scenario, "system"), KNOBS_KEY);
}

static bool
settings_entry_has(const struct plan_entry *e, const struct shrink_setting *one)
{
    return one->place == SETTING_RESTART &&
           settings_map_has(json_object_get(e->params, KNOBS_KEY), one->name,
                            one->value);
}

void
settings_reset_plan(const struct shrink_settings *s, uint64_t defaults,
                    struct plan *plan)
{
    bool changes = false;

    for (size_t k = 0; k < plan->entry_count; k++) {
        struct plan_entry *e = &plan->entries[k];
        json_auto_t *shared = e->params;

        e->params = json_deep_copy(shared);
        for (size_t i = 0; i < s->all.count; i++)
            if ((defaults >> i & 1) && settings_entry_has(e, s->all.items[i]))
                json_object_del(json_object_get(e->params, KNOBS_KEY),
                                s->all.items[i]->name);
        changes |= json_object_size(json_object_get(e->params, KNOBS_KEY)) > 0;
    }
    /* An empty map undoes the change of another fault. */
    for (size_t k = 0; !changes && k < plan->entry_count; k++)
        json_object_del(plan->entries[k].params, KNOBS_KEY);
}

bool
settings_applies(const struct shrink_setting *one, const struct plan *plan)
{
    for (size_t i = 0; i < plan->entry_count; i++)
        if (settings_entry_has(&plan->entries[i], one))
            return true;
    return one->place != SETTING_RESTART;
}

char *
settings_text(const struct shrink_setting *one)
{
    CLEANUP(buf_release) struct buf text = {.max = 8 * KNOB_VALUE_MAX};

    buf_printf(&text, "%s=", one->name);
    text_plain(&text, one->value, strlen(one->value));
    if (one->place == SETTING_RESTART)
        buf_puts(&text, " at a restart");
    return buf_take(&text);
}
