/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "nemesis/fault/fault.h"
#include "nemesis/plan/fault-names.h"

#define FAULT_NAMES_TABLE "scenarios/derived/fault-names.yaml"
#define FAULT_NAMES_CLASSES "scenarios/derived/fault-classes.yaml"

/* 'value' is a fault's name, an entry of a schedule, or a list of these. */
static void
fault_names_add(json_t *names, const char *name, const json_t *value)
{
    json_t *item;
    size_t i;

    if (json_object_get(names, name) == NULL)
        json_object_set_new(names, name, json_object());
    if (json_is_string(value))
        json_object_set_new(json_object_get(names, name),
                            json_string_value(value), json_true());
    if (json_is_object(value))
        fault_names_add(names, name, json_object_get(value, "fault"));
    json_array_foreach ((json_t *)value, i, item)
        fault_names_add(names, name, item);
}

json_t *
fault_names_load_kinds(struct error *err)
{
    json_t *table = yaml_load_data(FAULT_NAMES_KINDS, err), *kind;
    const char *name;

    json_object_foreach (json_object_get(table, "kinds"), name, kind) {
        const json_t *entry = json_object_get(kind, "entry");
        const char *fault =
            json_get_text(json_array_get(entry, 0) ?: entry, "fault");

        json_object_update_missing_new(
            kind, json_pack("{s:s}", "class", fault_names_class(fault)));
    }
    return table;
}

json_t *
fault_names_load(struct error *err)
{
    json_auto_t *classes = yaml_load_data(FAULT_NAMES_CLASSES, err);
    json_auto_t *hunt = classes == NULL ? NULL : fault_names_load_kinds(err);
    json_t *names, *item;
    const char *name;

    if (hunt == NULL)
        return NULL;
    names = json_pack("{s:{s:b}}", "actions", "action", true);
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++)
        json_object_set_new(names, (*f)->name,
                            json_pack("{s:b}", (*f)->name, true));
    json_object_foreach (classes, name, item)
        fault_names_add(names, name, json_object_get(item, "faults"));
    json_object_foreach (json_object_get(hunt, "kinds"), name, item) {
        json_auto_t *entries =
            json_pack("[O*, O*]", json_object_get(item, "entry"),
                      json_object_get(item, "fallback"));

        fault_names_add(names, name, entries);
        fault_names_add(names, json_get_text(item, "class"), entries);
    }
    return names;
}

const char *
fault_names_class(const char *fault)
{
    const char *class = fault_class(fault);

    return strcmp(class, "other") == 0 ? fault : class;
}

char *
fault_names_translate(const char *list, const char *command)
{
    json_auto_t *table = yaml_load_data(FAULT_NAMES_TABLE, &(struct error){0});
    CLEANUP(buf_release) struct buf ours = {.max = SIZE_MAX / 2};
    CLEANUP_FREE char *copy = xstrdup(list);

    for (char *rest = copy, *word; (word = strsep(&rest, ", ")) != NULL;)
        buf_printf(
            &ours, "%s%s",
            json_get_string_or(json_object_get(table, command), word, word),
            rest == NULL ? "" : ",");
    return xstrdup(buf_text(&ours));
}

json_t *
fault_names_entry(const char *fault)
{
    json_auto_t *table = yaml_load_data(FAULT_NAMES_TABLE, &(struct error){0});
    json_t *entry = json_pack("{s:s}", "fault", fault);

    json_object_update(entry, json_get_path(table, "defaults", fault));
    return entry;
}

struct suggestion
fault_names_suggest(const char *word)
{
    json_auto_t *names = fault_names_load(&(struct error){0});
    struct suggestion s = {.word = word, .guesses = "faults", .parts = true};
    const char *name;
    json_t *unused;

    json_object_foreach (json_object_get(names, word) ? NULL : names, name,
                         unused)
        suggest_consider(&s, name);
    return s;
}
