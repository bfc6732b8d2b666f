/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "systems/knobs.h"

#define KNOB_VALUES_MAX 64
#define KNOB_NAME_MAX 64

static json_t *
knobs_parse(const char *text)
{
    return text == NULL ? json_object() : json_loads(text, 0, NULL);
}

json_t *
system_knobs(const struct system *s)
{
    json_t *knobs = knobs_parse(s->knobs), *values;
    const char *name;

    json_object_foreach (json_object_get(s->params, KNOBS_KEY), name, values)
        json_object_set_new(knobs, name,
                            json_is_array(values) ? json_incref(values)
                                                  : json_pack("[O]", values));
    return knobs;
}

json_t *
system_short_timeouts(const struct system *s)
{
    json_auto_t *knobs = system_knobs(s);
    json_t *timeouts = json_object(), *values;
    const char *name;

    json_object_foreach (knobs, name, values) {
        if (json_array_has(json_object_get(s->params, TIMEOUTS_KEY), name) ||
            (s->timeout_knob != NULL && strcmp(s->timeout_knob, name) == 0))
            json_object_set(
                timeouts, name,
                json_array_get(values, json_array_size(values) - 1));
    }
    return timeouts;
}

json_t *
system_actions(const struct system *s)
{
    json_t *actions = knobs_parse(s->actions), *action;
    const char *name;

    json_object_foreach (json_object_get(s->params, ACTIONS_KEY), name, action)
        json_object_set_new(actions, name,
                            json_object_get(action, "run") != NULL
                                ? json_incref(action)
                                : json_pack("{s:O}", "run", action));
    for (unsigned i = 0; s->parts != NULL && i < s->layout.role_count; i++)
        json_object_update_new(actions, system_actions(&s->parts[i]));
    return actions;
}

static bool
knob_text(const json_t *value, char ret[static KNOB_VALUE_MAX + 1])
{
    const size_t size = KNOB_VALUE_MAX + 1;

    if (json_is_integer(value))
        snprintf(ret, size, "%lld", (long long)json_integer_value(value));
    else if (json_is_real(value))
        snprintf(ret, size, "%.15g", json_real_value(value));
    else if (json_is_boolean(value))
        snprintf(ret, size, "%s", json_is_true(value) ? "true" : "false");
    else if (json_is_string(value) && json_string_length(value) < size &&
             strchr(json_string_value(value), '\n') == NULL)
        snprintf(ret, size, "%s", json_string_value(value));
    else
        return false;
    return true;
}

bool
knob_value(const json_t *knobs, const char *name, size_t len,
           char ret[static KNOB_VALUE_MAX + 1])
{
    const json_t *values = json_object_getn(knobs, name, len);

    return knob_text(json_is_array(values) ? json_array_get(values, 0) : values,
                     ret);
}

static int
knob_check(const char *name, const json_t *values, struct error *err)
{
    char text[KNOB_VALUE_MAX + 1];
    bool good = json_array_size(values) > 0 &&
                json_array_size(values) <= KNOB_VALUES_MAX &&
                isalpha((unsigned char)name[0]) &&
                strlen(name) <= KNOB_NAME_MAX;

    for (const char *c = name; *c != '\0'; c++)
        good = good && (isalnum((unsigned char)*c) || *c == '_' || *c == '-');
    for (size_t i = 0; i < json_array_size(values); i++)
        good = good && knob_text(json_array_get(values, i), text);
    if (good)
        return 0;
    error_key(err, name,
              "knob '%.64s' must have a name of letters, digits, _ and "
              "-, and 1 to %d values: numbers, or strings of one line "
              "and at most %d bytes",
              name, KNOB_VALUES_MAX, KNOB_VALUE_MAX);
    return error_at(err, KNOBS_KEY);
}

int
knobs_check(const struct system *s, struct error *err)
{
    const json_t *given = json_object_get(s->params, KNOBS_KEY);
    json_auto_t *own = knobs_parse(s->knobs);
    const json_t *listed = json_object_get(s->params, TIMEOUTS_KEY);
    json_auto_t *all = system_knobs(s), *timeouts = system_short_timeouts(s);
    const char *name;
    json_t *values;

    if (given != NULL &&
        (!json_is_object(given) || json_object_size(given) > KNOBS_MAX))
        return error_key(err, KNOBS_KEY,
                         "'" KNOBS_KEY "' must map at most %d names to lists "
                         "of values",
                         KNOBS_MAX);
    json_object_foreach (all, name, values) {
        if (s->knobs != NULL && json_object_get(own, name) == NULL) {
            error_key(err, name,
                      "system %s has no knob '%.64s' "
                      "(docs/SYSTEM.md)",
                      s->name, name);
            return error_at(err, KNOBS_KEY);
        }
        if (knob_check(name, values, err) < 0)
            return -1;
    }
    if (listed != NULL &&
        (!json_is_array(listed) ||
         json_array_size(listed) != json_object_size(timeouts)))
        return error_key(err, TIMEOUTS_KEY,
                         "'" TIMEOUTS_KEY
                         "' must be a list of names from '" KNOBS_KEY "'");
    return 0;
}

bool
knob_is_changeable(const struct system *s, const char *name)
{
    return json_array_has(json_object_get(s->params, CHANGEABLE_KEY), name);
}

int
knobs_check_change(const struct system *s, json_t *change, struct error *err)
{
    char text[KNOB_VALUE_MAX + 1];
    bool good = json_is_object(change);
    const char *name;
    json_t *value;

    json_object_foreach (change, name, value) {
        if (!knob_is_changeable(s, name))
            return error_key(err, name,
                             "system '%s' does not list the knob '%.64s' under "
                             "'" CHANGEABLE_KEY "'",
                             s->name, name);
        good = good && knob_text(value, text);
    }
    return good ? 0
                : error_key(err, KNOBS_KEY,
                            "'" KNOBS_KEY
                            "' of a fault must map each name to one value");
}

void
knobs_add_options(const struct system *s, struct buf *out)
{
    json_t *given = json_object_get(s->params, KNOBS_KEY), *values;
    char text[KNOB_VALUE_MAX + 1];
    const char *name;

    json_object_foreach (given, name, values) {
        if (knob_value(given, name, strlen(name), text))
            buf_printf(out, "--%s\n%s\n", name, text);
    }
}

int
knobs_add_choice(json_t *chosen, const char *text, struct error *err)
{
    const char *value = strchr(text, '=');
    CLEANUP_FREE char *name = xasprintf("%.*s", (int)strcspn(text, "="), text);
    json_auto_t *typed = NULL, *values = NULL;
    char again[KNOB_VALUE_MAX + 1];

    if (value == NULL)
        return error_set(err, ERROR_CONFIG, "'%.64s' is not NAME=VALUE", text);
    /* A number stays text if it would be spelled otherwise, as "1.10" would. */
    typed = json_loads(++value, JSON_DECODE_ANY, NULL);
    values = knob_text(typed, again) && strcmp(again, value) == 0
                 ? json_pack("[O]", typed)
                 : json_pack("[s]", value);
    return knob_check(name, values, err) < 0
               ? -1
               : json_object_set(chosen, name, json_array_get(values, 0));
}

int
knobs_check_choices(const struct system *s, json_t *chosen, struct error *err)
{
    json_auto_t *declared = system_knobs(s);
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    const char *name;
    json_t *unused;

    json_object_foreach (declared, name, unused)
        buf_printf(&names, "%s%s", names.len == 0 ? "it has " : ", ", name);
    json_object_foreach (chosen, name, unused)
        if (json_object_get(declared, name) == NULL)
            return error_set(err, ERROR_CONFIG, "%s has no knob '%s'; %s",
                             s->name, name,
                             names.len > 0 ? buf_text(&names)
                                           : "declare it under 'knobs' "
                                             "(docs/SYSTEM.md)");
    json_object_foreach (chosen, name, unused)
        if (json_get_is(chosen, name, "") &&
            !json_array_has(json_object_get(declared, name), ""))
            return error_set(
                err, ERROR_CONFIG,
                "the knob '%s' needs a value ('ordeal list knobs SYSTEM')",
                name);
    return 0;
}

void
knobs_append_words(json_t *chosen, json_t *words)
{
    char text[KNOB_VALUE_MAX + 1];
    const char *name;
    json_t *value;

    json_object_foreach (chosen, name, value) {
        if (!knob_text(value, text))
            continue;
        json_array_append_new(words, json_string("--knob"));
        json_array_append_new(words, json_sprintf("%s=%s", name, text));
    }
}

json_t *
knobs_from_words(const json_t *words)
{
    json_t *chosen = json_object();

    for (size_t i = 0; i < json_array_size(words); i += 2)
        if (json_string_is(json_array_get(words, i), "--knob"))
            knobs_add_choice(
                chosen, json_string_value(json_array_get(words, i + 1)) ?: "",
                &(struct error){0});
    return chosen;
}

size_t
knobs_choose_small(const json_t *values, double limit)
{
    size_t chosen = 0;

    for (size_t i = 1; i < json_array_size(values); i++) {
        double best = json_number_value(json_array_get(values, chosen));
        double value = json_number_value(json_array_get(values, i));

        if (best > limit ? value <= best : value >= best && value <= limit)
            chosen = i;
    }
    return chosen;
}

json_t *
knobs_apply(json_t *system, const json_t *chosen)
{
    json_auto_t *change = json_pack("{s:o}", KNOBS_KEY, json_deep_copy(chosen));

    if (json_object_size(chosen) == 0)
        return system;
    if (json_is_string(system))
        system = json_pack("{s:o}", "name", system);
    json_object_update_recursive(system, change);
    return system;
}
