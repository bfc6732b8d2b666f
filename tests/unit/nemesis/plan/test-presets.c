/* SPDX-License-Identifier: Apache-2.0 */
/* The table of fault presets, and the names that resolve against it. */
#include "config.h"

#include <string.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/plan-machines.h"
#include "tests/lib/tap.h"

#define TOY                                                                    \
    "kinds:\n"                                                                 \
    "  toy: {weight: 1, fallback: {fault: netem, loss: 0.5}, entry:\n"         \
    "    [{fault: net-loss, links: [clients, all], x: {T: 1}}, "               \
    "{fault: net-reset}]}\n"

static json_t *
parse(const char *text)
{
    return yaml_load_text("test", text, strlen(text), &(struct error){0});
}

static int
load(struct presets *p, const char *text, struct error *err)
{
    json_auto_t *table = parse(text);

    return presets_load(p, table, err);
}

static bool
is(const json_t *json, const char *text)
{
    json_auto_t *expected = parse(text);

    return json_equal(json, expected);
}

static void
test_a_turn_changes_or_replaces_the_first_entry(void)
{
    CLEANUP(presets_release) struct presets p = {0};
    const struct preset_class *class;
    struct error err = {0};

    CHECK_OK(load(&p,
                  TOY "classes:\n"
                      "  first: {kinds: [{kind: toy, loss: 1, min_nodes: 2},\n"
                      "    {kind: toy, links: all, gate: relayed},\n"
                      "    {kind: toy, fault: net-loss}]}\n"
                      "  second: {kinds: [{kind: toy}]}\n",
                  &err),
             &err);
    class = DICT_GET(p.classes, "first");
    CHECK_STR(DICT_GET(p.kinds, "toy")->class, "first");
    CHECK(is(class->turns.items[0]->entry,
             "{fault: net-loss, links: clients, loss: 1}"));
    CHECK_INT(class->turns.items[0]->min_nodes, 2);
    CHECK(is(class->turns.items[1]->entry, "{fault: net-loss, links: all}"));
    CHECK(class->turns.items[1]->gate == PRESET_IF_RELAYED);
    CHECK(is(class->turns.items[2]->entry, "{fault: net-loss}"));
}

static void
test_a_run_has_the_defaults_and_the_first_choices(void)
{
    CLEANUP(presets_release) struct presets p = {0};
    json_auto_t *variants = NULL, *usual = NULL;
    struct error err = {0};

    CHECK_OK(load(&p,
                  TOY "classes: {c: {kinds: [{kind: toy, fault: netem}]}}\n"
                      "defaults: {net-loss: {links: all, loss: 1}}\n",
                  &err),
             &err);
    variants = presets_variants(&p, DICT_GET(p.kinds, "toy")->entry);
    CHECK(is(variants,
             "[{fault: net-loss, links: all, loss: 1}, {fault: net-reset}]"));
    usual = presets_main_entry(&p, DICT_GET(p.classes, "c")->turns.items[0]);
    CHECK(is(usual, "{fault: netem, loss: 0.5}"));
}

static void
test_wrong_tables_are_refused(void)
{
    static const char *const cases[][2] = {
        {TOY, "toy: no class lists this kind"},
        {TOY "classes: {c: {kinds: [{kind: tyo}]}}", "c: no kind 'tyo'"},
        {TOY "classes: {c: {kinds: [{fault: kill}]}}", "c: no kind ''"},
        {TOY "classes: {c: {kinds: [{kind: toy, fault: kil}]}}",
         "c: no fault 'kil'"},
        {TOY "classes: {c: {kinds: [{kind: toy, gate: soon}]}}", "'gate'"},
        {TOY "opt_in: {c: {kinds: [{kind: toy}]}}\nrun: {further: [c]}",
         "run: no class 'c'"},
        {"kinds: {k: {entry: {fault: kill}}}\n"
         "classes: {c: {kinds: [{kind: k}]}}",
         "k: a kind needs a 'weight'"},
        {"kinds: {k: {weight: 1, entry: {fault: kill}, fallback: {fault: x}}}\n"
         "classes: {c: {kinds: [{kind: k}]}}",
         "k: no fault 'x'"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP(presets_release) struct presets p = {0};
        struct error err = {0};

        CHECK_INT(load(&p, cases[i][0], &err), -1);
        CHECK(strstr(err.text, cases[i][1]) != NULL);
    }
}

/* A gate credits a row to its class, and a bundle a fault to that of its
 * traits. */
static void
test_gates_inject_a_fault_first_in_its_own_class(void)
{
    CLEANUP(strings_release) struct strings seen = {0};
    const struct presets *p = presets_get(&(struct error){0});

    CHECK(p != NULL);
    FOR_EACH (class, p->classes)
        FOR_EACH (turn, class->turns) {
            const char *fault = json_get_text(turn->entry, "fault");

            if (turn->gate != PRESET_NEVER && strings_add(&seen, fault))
                CHECK_STR(fault_class(fault), class->name);
        }
    CHECK(strings_have(&seen, "kill"));
}

static void
check_entry(json_t *entry)
{
    CLEANUP(plan_release) struct plan plan = {0};
    struct error err = {0};

    CHECK_OK(plan_probe(NULL, entry, 5, &plan, &err), &err);
}

/* Hunts also draw the further items of each list, and the kind's targets. */
static void
check_choices(const struct kind *kind, json_t *variant, json_t *template)
{
    const char *key;
    json_t *value, *choice;
    size_t i;

    json_object_foreach (template, key, value)
        json_array_foreach (value, i, choice) {
            json_auto_t *entry = json_copy(variant);

            json_object_set(entry, key, choice);
            if (!json_is_object(choice))
                check_entry(entry);
        }
    FOR_EACH (target, kind->targets) {
        json_auto_t *entry = json_copy(variant);

        json_object_set_new(entry, "target", json_string(target));
        if (json_object_get(template, "target") == NULL)
            check_entry(entry);
    }
}

/* A plan would leave out a misspelt entry, as one that its nodes cannot have.
 */
static void
test_each_shipped_entry_can_be_planned(void)
{
    struct error err = {0};
    const struct presets *p = presets_get(&err);
    json_t *entry;
    size_t i;

    CHECK_OK(p == NULL ? -1 : 0, &err);
    FOR_EACH (class, p->classes)
        FOR_EACH (turn, class->turns)
            check_entry(turn->entry);
    FOR_EACH (kind, p->kinds) {
        json_auto_t *variants = presets_all_variants(p, kind);
        json_auto_t *own = presets_variants(p, kind->entry);

        json_array_foreach (variants, i, entry)
            check_entry(entry);
        json_array_foreach (own, i, entry)
            check_choices(kind, entry,
                          json_array_get(kind->entry, i) ?: kind->entry);
    }
}

static void
test_a_name_stands_for_its_fault_kind_and_class(void)
{
    const struct fault_name *pause = fault_names_resolve("pause");

    CHECK_STR(pause->faults.items[0], "pause");
    CHECK(fault_names_include("pause", "thread-stall"));
    CHECK(pause->kinds.count > 1);
    CHECK(pause->kinds.items[0] != pause->kinds.items[1]);
    CHECK(fault_names_include("isolate", "partition"));
    CHECK(fault_names_include("corruption", "file-flip"));
    CHECK(!fault_names_include("kill", "stop"));
    CHECK(!fault_names_include(NULL, "kill"));
    CHECK(fault_names_resolve("meteor") == NULL);
}

static void
test_synonyms_depend_on_the_command(void)
{
    static const char words[] = "crash,packet all";
    CLEANUP_FREE char *run = fault_names_translate(words, FAULT_NAMES_RUN);
    CLEANUP_FREE char *suite = fault_names_translate(words, FAULT_NAMES_SUITE);

    CHECK_STR(run, "kill,net-loss,all");
    CHECK_STR(suite, "crash,net-loss,default");
}

int
main(void)
{
    RUN(test_a_turn_changes_or_replaces_the_first_entry);
    RUN(test_a_run_has_the_defaults_and_the_first_choices);
    RUN(test_wrong_tables_are_refused);
    RUN(test_gates_inject_a_fault_first_in_its_own_class);
    RUN(test_each_shipped_entry_can_be_planned);
    RUN(test_a_name_stands_for_its_fault_kind_and_class);
    RUN(test_synonyms_depend_on_the_command);
    return tap_done();
}
