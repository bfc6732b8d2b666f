/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/yaml.h"
#include "harness/scenario/claims.h"

json_t *
claims_load(struct error *err)
{
    CLEANUP_FREE char *path = paths_data("scenarios/claims.yaml");
    json_t *file = yaml_load_file(path, err);
    json_t *claims = json_incref(json_object_get(file, "claims"));

    json_decref(file);
    if (file != NULL && claims == NULL)
        error_set(err, ERROR_CONFIG, "%s: it has no 'claims'", path);
    return claims;
}

const char *
claims_checker_missing(const json_t *checkers, const json_t *attempt,
                       const char **ret_verdict)
{
    size_t i;
    json_t *name;

    json_array_foreach ((json_t *)checkers, i, name) {
        const char *verdict = json_get_string(
            json_object_get(attempt, "checkers"), json_string_value(name));

        *ret_verdict = verdict;
        if (verdict == NULL || strcmp(verdict, "valid") != 0)
            return json_string_value(name);
    }
    return NULL;
}

static bool
claims_name_scenario(const json_t *level, const char *scenario)
{
    const json_t *pattern;
    size_t i;

    json_array_foreach (json_object_get(level, "scenarios"), i, pattern) {
        if (json_is_string(pattern) &&
            fnmatch(json_string_value(pattern), scenario, 0) == 0)
            return true;
    }
    return false;
}

/* As a gate keeps them: {"checkers": {"stale_read": "valid"}}. */
static json_t *
claims_verdicts(const json_t *checkers)
{
    json_t *verdicts = json_object(), *checker;
    size_t i;

    json_array_foreach ((json_t *)checkers, i, checker) {
        const char *name = json_get_string(checker, "checker");

        if (name != NULL)
            json_object_set(verdicts, name,
                            json_object_get(checker, "verdict"));
    }
    return json_pack("{s:o}", "checkers", verdicts);
}

json_t *
claims_of_run(const json_t *claims, const char *scenario,
              const json_t *checkers, const char *problem)
{
    json_auto_t *attempt = claims_verdicts(checkers);
    json_t *ret = json_array(), *claim;
    size_t i;

    json_array_foreach ((json_t *)claims, i, claim) {
        const json_t *level = json_get_path(claim, "levels", "L3");
        const char *verdict = NULL, *shown, *missing;

        if (!claims_name_scenario(level, scenario))
            continue;
        missing = claims_checker_missing(json_object_get(level, "checkers"),
                                         attempt, &verdict);
        shown = missing != NULL && verdict != NULL &&
                        strcmp(verdict, "invalid") == 0
                    ? "violated"
                : missing == NULL && problem == NULL ? "held"
                                                     : "not shown";
        json_array_append_new(
            ret,
            json_pack("{s:O, s:O, s:s, s:o}", "id",
                      json_object_get(claim, "id"), "claim",
                      json_object_get(claim, "claim"), "shown", shown, "text",
                      missing != NULL
                          ? json_sprintf("%s is %s", missing,
                                         verdict == NULL ? "missing" : verdict)
                          : json_string(problem == NULL ? "" : problem)));
    }
    if (json_array_size(ret) > 0)
        return ret;
    json_decref(ret);
    return NULL;
}
