/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "harness/scenario/expectation.h"
#include "harness/scenario/scenario.h"

json_t *
expectation_of_bug(const char *bug, struct error *err)
{
    CLEANUP_FREE char *path = paths_data("scenarios/bugs.yaml");
    json_t *bugs = yaml_load_file(path, err);
    json_t *one = json_object_get(bugs, bug);

    if (bugs != NULL && one == NULL) {
        struct suggestion close = {.word = bug};
        const char *name;
        json_t *each;

        json_object_foreach (bugs, name, each)
            suggest_consider(&close, name);
        error_set(err, ERROR_CONFIG, "no bug '%s' in %s%s", bug, path,
                  close.text);
    }
    json_incref(one);
    json_decref(bugs);
    return one;
}

/* The system that has the bug. */
static const char *
expectation_owner(const json_t *expectation)
{
    const json_t *owner = json_object_get(expectation, "system");

    return json_is_string(owner) ? json_string_value(owner)
                                 : SCENARIO_SYSTEM_DEFAULT;
}

bool
expectation_is_of(const json_t *expectation, const char *system)
{
    return strcmp(expectation_owner(expectation), system) == 0;
}

int
expectation_check(const json_t *expectation, const char *bug,
                  const char *system, const char *capability, struct error *err)
{
    const char *needed = json_get_string(expectation, "capability");

    if (!expectation_is_of(expectation, system))
        return error_set(err, ERROR_CONFIG,
                         "bug '%s' is one of system '%s', not of '%s'", bug,
                         expectation_owner(expectation), system);
    if (needed == NULL ||
        (capability != NULL && strcmp(needed, capability) == 0))
        return 0;
    return error_set(
        err, ERROR_CONFIG,
        "bug '%s' shows only where clients ask for '%s': %s shows it", bug,
        needed, json_get_string(expectation, "scenario"));
}

/* "list-append" also stands for it at every level: "list-append:serializable".
 */
static bool
expectation_means(const char *expected, const char *checker)
{
    size_t len = strlen(expected);

    return strncmp(expected, checker, len) == 0 &&
           (checker[len] == '\0' || checker[len] == ':');
}

/* An item is a checker, or a list of checkers of which one is enough. */
static bool
expectation_item_has(const json_t *item, const char *checker)
{
    size_t i;
    json_t *one;

    json_array_foreach ((json_t *)item, i, one) {
        if (expectation_item_has(one, checker))
            return true;
    }
    return json_is_string(item) &&
           expectation_means(json_string_value(item), checker);
}

bool
expectation_names(const json_t *expectation, const char *list,
                  const char *checker)
{
    return expectation_item_has(json_object_get(expectation, list), checker);
}

static bool
expectation_is_invalid(const json_t *checker)
{
    return json_get_is(checker, "verdict", "invalid");
}

bool
expectation_fired(const json_t *checkers, const char *checker)
{
    size_t i;
    json_t *one;

    json_array_foreach ((json_t *)checkers, i, one) {
        const char *name = json_get_string(one, "checker");

        if (name != NULL && expectation_means(checker, name) &&
            expectation_is_invalid(one))
            return true;
    }
    return false;
}

bool
expectation_item_fired(const json_t *item, const json_t *checkers)
{
    size_t i;
    json_t *one;

    json_array_foreach ((json_t *)item, i, one) {
        if (expectation_item_fired(one, checkers))
            return true;
    }
    return json_is_string(item) &&
           expectation_fired(checkers, json_string_value(item));
}

const char *
expectation_missed(const json_t *expectation, const json_t *checkers)
{
    size_t i;
    json_t *item;

    json_array_foreach (json_object_get(expectation, "must"), i, item) {
        if (!expectation_item_fired(item, checkers))
            return json_string_value(
                json_is_array(item) ? json_array_get(item, 0) : item);
    }
    return NULL;
}
