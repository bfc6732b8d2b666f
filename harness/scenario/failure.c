/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/paths.h"
#include "base/yaml.h"
#include "harness/scenario/failure.h"

static const struct {
    const char *about, *name;
} failure_classes[] = {
    {"service", "continues"},         {"service", "fails_closed"},
    {"node", "recovers_by_log"},      {"node", "recovers_by_suffix"},
    {"node", "recovers_by_snapshot"}, {"node", "refuses_to_start"},
};

static int
failure_check_row(const char *id, const json_t *row, struct error *err)
{
    static const char *const texts[] = {"failure", "about", "fault",
                                        "expected"};

    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (json_get_text(row, texts[i])[0] == '\0')
            return error_set(err, ERROR_CONFIG, "failure '%s' has no '%s'", id,
                             texts[i]);
    for (size_t i = 0; i < ARRAY_LEN(failure_classes); i++)
        if (strcmp(failure_classes[i].about, json_get_text(row, "about")) ==
                0 &&
            strcmp(failure_classes[i].name, json_get_text(row, "expected")) ==
                0)
            return 0;
    return error_set(
        err, ERROR_CONFIG, "failure '%s': '%s' is not an outcome of '%s'", id,
        json_get_text(row, "expected"), json_get_text(row, "about"));
}

json_t *
failure_matrix(struct error *err)
{
    CLEANUP_FREE char *path = paths_data("scenarios/failure-matrix.yaml");
    json_t *file = yaml_load_file(path, err), *rows, *row;
    const char *id;

    if (file == NULL)
        return NULL;
    rows = json_incref(json_object_get(file, "failures"));
    json_decref(file);
    json_object_foreach (rows, id, row) {
        if (failure_check_row(id, row, err) < 0) {
            error_wrap(err, "%s", path);
            json_decref(rows);
            return NULL;
        }
    }
    return rows;
}

json_t *
failure_find(const char *id, struct error *err)
{
    json_t *rows = failure_matrix(err), *row;

    if (rows == NULL)
        return NULL;
    row = json_incref(json_object_get(rows, id));
    json_decref(rows);
    if (row == NULL)
        error_set(err, ERROR_CONFIG,
                  "no failure '%s' in scenarios/failure-matrix.yaml", id);
    return row;
}
