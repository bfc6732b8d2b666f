/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/paths.h"
#include "base/yaml.h"
#include "nemesis/fault/fault.h"
#include "nemesis/plan/fault-names.h"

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

static json_t *
fault_names_table(const char *name, struct error *err)
{
    CLEANUP_FREE char *path = paths_data(name);

    return yaml_load_file(path, err);
}

json_t *
fault_names_load(struct error *err)
{
    json_auto_t *classes =
        fault_names_table("scenarios/derived/fault-classes.yaml", err);
    json_auto_t *hunt =
        classes == NULL ? NULL
                        : fault_names_table("scenarios/derived/hunt.yaml", err);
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
