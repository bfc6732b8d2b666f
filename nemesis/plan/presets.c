/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>

#include "base/json-get.h"
#include "base/yaml.h"
#include "nemesis/fault/fault.h"
#include "nemesis/plan/presets.h"

static constexpr char presets_file[] = "scenarios/derived/presets.yaml";

#define SCHEMA_OF struct kind
const struct schema kind_schema =
    SCHEMA(MEMBER(class), MEMBER(weight), MEMBER(min_nodes), MEMBER(alone),
           MEMBER(targets), MEMBER(except), MEMBER(entry), MEMBER(fallback));
#undef SCHEMA_OF

static const char *const gate_words[] = {
    [PRESET_ALWAYS] = "always",      [PRESET_IF_DECLARED] = "declared",
    [PRESET_IF_RELAYED] = "relayed", [PRESET_FIRST] = "first",
    [PRESET_NEVER] = "never",        NULL};

#define SCHEMA_OF struct preset_turn
static const struct schema turn_schema = SCHEMA(
    MEMBER(kind), MEMBER(main), MEMBER(stand_in), MEMBER_WORD(gate, gate_words),
    MEMBER(min_nodes), MEMBER_REST(entry));
#undef SCHEMA_OF

#define SCHEMA_OF struct preset_class
static const struct schema class_schema = SCHEMA(
    MEMBER_AT("kinds", turns.list, .kind = SCHEMA_LIST, .schema = &turn_schema),
    MEMBER(background), MEMBER(alone), MEMBER(between_nodes), MEMBER(optional),
    MEMBER(each_role), MEMBER(minority), MEMBER(small_knobs), MEMBER(hint));
#undef SCHEMA_OF

#define SCHEMA_OF struct preset_run
static const struct schema run_schema =
    SCHEMA(MEMBER(standard), MEMBER(further));
#undef SCHEMA_OF

#define SCHEMA_OF struct preset_synonyms
static const struct schema synonyms_schema = SCHEMA(
    MEMBER_DICT(common, named_text_schema), MEMBER_DICT(run, named_text_schema),
    MEMBER_DICT(suite, named_text_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct presets
static const struct schema presets_schema =
    SCHEMA(MEMBER_DICT(kinds, kind_schema), MEMBER_DICT(classes, class_schema),
           MEMBER_DICT(opt_in, class_schema), MEMBER_STRUCT(run, run_schema),
           MEMBER_STRUCT(synonyms, synonyms_schema), MEMBER(defaults));
#undef SCHEMA_OF

/* ---- entries ---- */

/* Returns a template's variant, or NULL after the last. */
static json_t *
presets_variant_at(const json_t *template, size_t i)
{
    return json_is_array(template) ? json_array_get(template, i)
           : i == 0                ? (json_t *)template
                                   : NULL;
}

/* Adds the keys that the entry lacks, but no scaled time. */
static void
presets_add_first_choices(json_t *entry, json_t *variant)
{
    const char *key;
    json_t *value;

    json_object_foreach (variant, key, value)
        if (json_object_get(entry, key) == NULL && !json_is_object(value))
            json_object_set_new(entry, key,
                                json_deep_copy(presets_variant_at(value, 0)));
}

json_t *
presets_entry(const struct presets *p, const char *fault)
{
    json_t *entry = json_pack("{s:s}", "fault", fault);

    json_object_update_new(entry,
                           json_deep_copy(json_object_get(p->defaults, fault)));
    return entry;
}

json_t *
presets_variants(const struct presets *p, const json_t *template)
{
    json_t *entries = json_array(), *variant;

    for (size_t i = 0; (variant = presets_variant_at(template, i)); i++) {
        json_t *entry = presets_entry(p, json_get_text(variant, "fault"));

        presets_add_first_choices(entry, variant);
        json_array_append_new(entries, entry);
    }
    return entries;
}

json_t *
presets_all_variants(const struct presets *p, const struct kind *kind)
{
    json_auto_t *fallbacks = presets_variants(p, kind->fallback);
    json_t *entries = presets_variants(p, kind->entry);

    json_array_extend(entries, fallbacks);
    return entries;
}

json_t *
presets_main_entry(const struct presets *p, const struct preset_turn *turn)
{
    const char *fault = json_get_text(turn->entry, "fault");
    json_auto_t *all = presets_all_variants(p, DICT_GET(p->kinds, turn->kind));
    json_t *variant = json_array_find(all, "fault", fault);

    if (turn->gate == PRESET_FIRST)
        return json_deep_copy(turn->entry);
    return variant == NULL || string_is(turn->kind, fault)
               ? presets_entry(p, fault)
               : json_incref(variant);
}

bool
presets_kind_has(const struct presets *p, const char *name, const char *fault)
{
    const struct kind *kind = DICT_GET(p->kinds, name);
    json_auto_t *all = kind == NULL ? NULL : presets_all_variants(p, kind);

    FOR_EACH (class, p->classes)
        FOR_EACH (turn, class->turns)
            if (string_is(turn->kind, name) &&
                json_get_is(turn->entry, "fault", fault))
                return true;
    return json_array_find(all, "fault", fault) != NULL;
}

/* ---- loading ---- */

static int
presets_check_fault(const char *owner, const json_t *entry, struct error *err)
{
    const char *fault = json_get_text(entry, "fault");

    return fault_find(fault) != NULL
               ? 0
               : error_set(err, ERROR_CONFIG, "%s: no fault '%s'", owner,
                           fault);
}

/* Completes a turn's entry. Scenarios begin each with its fault and target. */
static void
presets_inherit(struct preset_turn *turn, const struct kind *kind)
{
    json_auto_t *own = turn->entry;
    json_t *variant = presets_variant_at(kind->entry, 0);

    turn->entry =
        json_pack("{s:s, s:O*}", "fault", json_get_text(variant, "fault"),
                  "target", json_object_get(own, "target"));
    if (json_object_get(own, "fault") == NULL)
        presets_add_first_choices(turn->entry, variant);
    json_object_update(turn->entry, own);
}

static int
presets_link_class(struct presets *p, const struct preset_class *class,
                   struct error *err)
{
    FOR_EACH (turn, class->turns) {
        struct kind *kind = DICT_GET(p->kinds, turn->kind);

        if (kind == NULL)
            return error_set(err, ERROR_CONFIG, "%s: no kind '%s'", class->name,
                             turn->kind ?: "");
        if (kind->class == NULL)
            kind->class = xstrdup(class->name);
        presets_inherit(turn, kind);
        if (presets_check_fault(class->name, turn->entry, err) < 0)
            return -1;
    }
    return 0;
}

static int
presets_check_kind(const struct presets *p, const struct kind *kind,
                   struct error *err)
{
    json_auto_t *variants = presets_all_variants(p, kind);
    json_t *entry;
    size_t i;

    if (kind->class == NULL)
        return error_set(err, ERROR_CONFIG, "%s: no class lists this kind",
                         kind->name);
    if (kind->entry != NULL && kind->weight <= 0)
        return error_set(err, ERROR_CONFIG, "%s: a kind needs a 'weight'",
                         kind->name);
    json_array_foreach (variants, i, entry)
        if (presets_check_fault(kind->name, entry, err) < 0)
            return -1;
    return 0;
}

static int
presets_check_run(const struct presets *p, const struct strings *classes,
                  struct error *err)
{
    FOR_EACH (name, *classes)
        if (DICT_GET(p->classes, name) == NULL)
            return error_set(err, ERROR_CONFIG, "run: no class '%s'", name);
    return 0;
}

int
presets_load(struct presets *p, const json_t *table, struct error *err)
{
    if (schema_load(&presets_schema, table, p) != SCHEMA_WHOLE)
        return error_set(err, ERROR_CONFIG,
                         "a value has the wrong type, or 'gate' is none of "
                         "always, declared, relayed, first and never");
    FOR_EACH (class, p->classes)
        if (presets_link_class(p, class, err) < 0)
            return -1;
    FOR_EACH (class, p->opt_in)
        if (presets_link_class(p, class, err) < 0)
            return -1;
    FOR_EACH (kind, p->kinds)
        if (presets_check_kind(p, kind, err) < 0)
            return -1;
    return presets_check_run(p, &p->run.standard, err) < 0
               ? -1
               : presets_check_run(p, &p->run.further, err);
}

void
presets_release(struct presets *p)
{
    schema_release(&presets_schema, p);
}

static struct presets presets_shipped;
static struct error presets_failure;

static void
presets_load_shipped(void)
{
    json_auto_t *table = yaml_load_data(presets_file, &presets_failure);

    if (table != NULL &&
        presets_load(&presets_shipped, table, &presets_failure) < 0)
        error_wrap(&presets_failure, "%s", presets_file);
}

const struct presets *
presets_get(struct error *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, presets_load_shipped);
    if (presets_failure.kind == ERROR_NONE)
        return &presets_shipped;
    *err = presets_failure;
    return NULL;
}
