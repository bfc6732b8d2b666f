/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The manifest names the driver's checkers; where it cannot be read,
 * analysis.json has the same.
 *
 * Failure modes: a file that cannot be read is a difference.
 */
#include "config.h"

#include <string.h>

#include "analyzer/checkers/checker.h"
#include "artifacts/bundle.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "harness/check/bundle-look.h"

#define LOOK_ANALYSIS "analysis.json"

static void
look_compare(struct bundle_look *look, const char *dir)
{
    struct error err = {0};
    CLEANUP_FREE char *path = xasprintf("%s/" LOOK_ANALYSIS, dir);
    json_auto_t *json = NULL, *saved = NULL;
    CLEANUP(manifest_release) struct manifest manifest = {0};
    json_t *differences = manifest_differences(dir, &json, &err);

    if (differences == NULL)
        differences = json_pack("[{s:s, s:s}]", "path", ".", "what", err.text);
    json_object_set_new(look->found, "differences", differences);
    manifest = manifest_from_json(json);
    if (!manifest.found)
        saved = json_load_file(path, 0, NULL);
    look->recorded =
        manifest.found ? manifest_result(&manifest) : result_load(saved);
}

void
bundle_look_init(struct bundle_look *look, const char *path)
{
    static const char *const names[] = {[BUNDLE_RUNNING] = "running",
                                        [BUNDLE_ABANDONED] = "abandoned",
                                        [BUNDLE_FINISHED] = "finished"};
    CLEANUP_FREE char *phase = NULL;
    enum bundle_state state = bundle_state(path, &phase);

    *look = (struct bundle_look){0};
    if (state == BUNDLE_FOREIGN)
        return;
    look->found = json_pack("{s:s}", "state", names[state]);
    if (state == BUNDLE_FINISHED)
        look_compare(look, path);
    else if (phase != NULL)
        json_object_set_new(look->found, "phase", json_string(phase));
}

void
bundle_look_release(struct bundle_look *look)
{
    json_decref(look->found);
    result_free(look->recorded);
}

size_t
bundle_look_differences(const struct bundle_look *look)
{
    return json_array_size(json_object_get(look->found, "differences"));
}

void
bundle_look_add(const struct bundle_look *look, struct workload_result *result)
{
    if (look->recorded == NULL)
        return;
    FOR_EACH (entry, look->recorded->checkers) {
        const struct checker_ops *ops = checker_find(entry->checker);

        /* The analyzer repeats a checker program's entries, or runs one. */
        if (entry->checker[0] != '\0' &&
            !checker_names_anomalies(entry->checker) &&
            (ops == NULL || ops->note != NULL) &&
            result_checker(result, entry->checker) == NULL)
            LIST_ADD(result->checkers,
                     schema_copy(&checker_result_schema, entry));
    }
}

void
bundle_look_warn(const struct bundle_look *look, const char *path, FILE *out)
{
    const json_t *differences = json_object_get(look->found, "differences");
    const json_t *one;
    size_t i;

    json_array_foreach ((json_t *)differences, i, one) {
        fprintf(out, "ordeal check: %s: '%s' is not what the run wrote: %s\n",
                path, json_get_string(one, "path"),
                json_get_string(one, "what"));
    }
}

void
bundle_look_print(const struct bundle_look *look, FILE *out)
{
    const char *state = json_get_string(look->found, "state");

    if (state == NULL || strcmp(state, "finished") == 0)
        return;
    fprintf(out,
            strcmp(state, "running") == 0
                ? "  the run is under way (phase '%s'): this is the verdict so "
                  "far\n"
                : "  the driver died in phase '%s': 'ordeal recover' finishes "
                  "the bundle\n",
            json_get_string_or(look->found, "phase", "?"));
}
