/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the kinds and the targets that are wanted and possible. */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/schema.h"
#include "base/yaml.h"
#include "harness/run/subject/kinds.h"
#include "nemesis/fault/fault.h"
#include "systems/knobs.h"

#define KINDS_HUNT "scenarios/derived/hunt.yaml"
#define KINDS_SEQUENCES "scenarios/derived/sequences.yaml"
#define KINDS_FAULT_WEIGHT 4 /* that of a typical kind */
#define KINDS_ACTION_WEIGHT 4

#define SCHEMA_OF struct kinds
static const struct schema kinds_schema =
    SCHEMA(MEMBER_DICT(all, kind_schema), MEMBER_DICT(loads, kind_schema),
           MEMBER(targets));
#undef SCHEMA_OF

bool
kinds_listed(const char *list, const char *name)
{
    for (const char *p = list; p != NULL && *p != '\0'; p += *p == ',') {
        size_t len;

        p += strspn(p, " ");
        len = strcspn(p, ", ");
        if (len == strlen(name) && strncmp(p, name, len) == 0)
            return true;
        p += len;
    }
    return false;
}

/* With roles there may be shards, whose maintenance may run at the same time.
 */
static json_t *
kinds_action_targets(const struct kinds *k, const json_t *action)
{
    const char *target = json_get_string_or(action, "target", "one");

    if (k->subject->system->layout.role_count == 0 ||
        strcmp(target, "all") == 0)
        return json_string(target);
    return json_pack("[s, o]", target,
                     json_sprintf("%s of each shard", target));
}

/* Takes the entry. */
static void
kinds_set_entry(struct kind *kind, json_t *entry)
{
    json_decref(kind->entry);
    kind->entry = entry;
}

/* Takes the entry. */
static struct kind *
kinds_define_kind(struct kinds *k, const char *name, const char *class,
                  double weight, json_t *entry)
{
    struct kind *kind = DICT_PUT(k->all, name);

    string_set(&kind->class, class);
    kind->weight = weight;
    kinds_set_entry(kind, entry);
    return kind;
}

/* Each action of the system is a kind of its own. */
static void
kinds_define_actions(struct kinds *k)
{
    json_auto_t *actions = system_actions(k->subject->system);
    const char *key;
    json_t *action;

    json_object_foreach (actions, key, action) {
        CLEANUP_FREE char *name = xasprintf("action:%s", key);
        struct kind *kind = kinds_define_kind(
            k, name, KINDS_ACTION_CLASS, KINDS_ACTION_WEIGHT,
            json_pack("{s:s, s:s, s:o, s:s}", "fault", "action", "name", key,
                      "target", kinds_action_targets(k, action), "duration",
                      "1ms"));

        schema_load(&strings_schema, json_object_get(action, "except"),
                    &kind->except);
    }
}

/* Enables those variants of a kind whose fault the list names, and adds their
 * faults to 'names'. */
static void
kinds_narrow_kind(struct kinds *k, struct kind *kind, const char *wanted)
{
    json_t *entry = kind->entry;
    json_auto_t *named = json_array();

    for (size_t i = 0; i == 0 || i < json_array_size(entry); i++) {
        json_t *one = json_is_array(entry) ? json_array_get(entry, i) : entry;
        const char *fault = json_get_text(one, "fault");

        if (kinds_listed(wanted, fault) && kinds_can_draw(k, one)) {
            json_array_append(named, one);
            strings_add(&k->names, fault);
        }
    }
    if (json_array_size(named) > 0 && strings_add(&k->enabled, kind->name))
        kinds_set_entry(kind, TAKE(named));
}

static bool
kinds_is_promised(const struct kinds *k, const char *class)
{
    return strcmp(class, KINDS_ACTION_CLASS) == 0 ||
           (DICT_GET(k->subject->classes, class) != NULL &&
            system_tolerates(k->subject->system, class));
}

/* Keeps those variants of the fallback that the nodes can have. */
static void
kinds_use_fallback(const struct kinds *k, struct kind *kind)
{
    kinds_set_entry(kind, TAKE(kind->fallback));
    for (size_t i = json_array_size(kind->entry); i-- > 0;)
        if (json_array_size(kind->entry) > 1 &&
            !kinds_can_draw(k, json_array_get(kind->entry, i)))
            json_array_remove(kind->entry, i);
}

/* Enables a kind because of its class, for the workloads that it suits. */
static void
kinds_choose_kind(struct kinds *k, struct kind *kind)
{
    const char *fault = json_get_string(kind->entry, "fault"), *family;
    json_t *unused;

    if (fault != NULL && !subject_may_choose(k->subject, NULL, fault))
        return;
    strings_add(&k->enabled, kind->name);
    json_object_foreach (k->subject->families, family, unused)
        if (fault != NULL && !subject_may_choose(k->subject, family, fault))
            strings_add(&kind->except, family);
}

static void
kinds_enable(struct kinds *k, const struct presets *presets, const char *wanted)
{
    FOR_EACH (kind, k->all) {
        if (kind->fallback != NULL && !kinds_can_draw(k, kind->entry))
            kinds_use_fallback(k, kind);
        if (!kinds_can_draw(k, kind->entry))
            continue;
        strings_add(&k->names, kind->class);
        strings_add(&k->names, kind->name);
        if (kinds_listed(wanted, kind->name))
            strings_add(&k->enabled, kind->name);
        else if (kinds_listed(wanted, kind->class) ||
                 (kinds_listed(wanted, KINDS_DEFAULT) &&
                  kinds_is_promised(k, kind->class)))
            kinds_choose_kind(k, kind);
        kinds_narrow_kind(k, kind, wanted);
    }
    /* A fault that no kind has is a kind of its own. */
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++) {
        const char *name = (*f)->name;

        if (kinds_listed(wanted, name) && !strings_have(&k->names, name))
            kinds_narrow_kind(k,
                              kinds_define_kind(k, name, name,
                                                KINDS_FAULT_WEIGHT,
                                                presets_entry(presets, name)),
                              wanted);
    }
}

/* Outages of one role's quorum, which targets of the whole cluster rarely mean.
 */
static void
kinds_add_role_targets(const struct kinds *k, struct strings *targets)
{
    const struct layout *l = &k->subject->system->layout;
    node_set all = layout_targets(l, l->node_count);

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++) {
        node_set group = layout_named(l, r->group);

        if (r->helper || group == all || node_set_count(group) < 2 ||
            !node_set_has(r->nodes, node_set_at(group, 0)))
            continue;
        LIST_ADD(*targets, xasprintf("all of %s", r->group));
        if (node_set_count(group) > 2)
            LIST_ADD(*targets, xasprintf("majority of %s", r->group));
    }
}

static void
kinds_find_targets(struct kinds *k)
{
    kinds_add_role_targets(k, &k->targets);
    for (size_t i = k->targets.count; i-- > 0;) {
        json_auto_t *entry = json_pack("{s:s, s:s}", "fault", "null", "target",
                                       k->targets.items[i]);

        if (!kinds_is_possible(k, entry))
            free(list_remove(&k->targets.list, i));
    }
}

int
kinds_open(struct kinds *k, const struct subject *subject,
           const struct calibration *c, const char *wanted, struct error *err)
{
    json_auto_t *point = json_pack("{s:s}", "crash_point", "*");
    const struct presets *presets = presets_get(err);

    *k = (struct kinds){.subject = subject,
                        .calibration = c,
                        .walks = json_object(),
                        .table = yaml_load_data(KINDS_HUNT, err)};
    if (presets == NULL || k->table == NULL ||
        json_object_update_new(k->table, yaml_load_data(KINDS_SEQUENCES, err)) <
            0)
        return -1;
    if (schema_load(&kinds_schema, k->table, k) == SCHEMA_UNREADABLE)
        return error_set(err, ERROR_CONFIG, KINDS_HUNT " is not readable");
    /* The subject narrows its own copies. */
    FOR_EACH (kind, presets->kinds) {
        json_auto_t *saved = schema_save(&kind_schema, kind);

        schema_load(&kind_schema, saved, DICT_PUT(k->all, kind->name));
    }
    k->crash_points = kinds_can_trigger(k, point);
    kinds_find_targets(k);
    kinds_define_actions(k);
    kinds_enable(k, presets, wanted);
    return 0;
}

void
kinds_release(struct kinds *k)
{
    json_decref(TAKE(k->table));
    json_decref(TAKE(k->walks));
    strings_release(&k->enabled);
    strings_release(&k->names);
    schema_release(&kinds_schema, k);
}
