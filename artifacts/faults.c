/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>

#include "artifacts/bundle.h"
#include "artifacts/faults.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/json-get.h"

static json_t *
faults_by_id(json_t *faults, json_t *id)
{
    size_t i;
    json_t *fault;

    json_array_foreach (faults, i, fault) {
        if (json_equal(json_object_get(fault, "id"), id))
            return fault;
    }
    fault = json_object();
    json_object_set(fault, "id", id);
    json_array_append_new(faults, fault);
    return fault;
}

static const char *const faults_place_keys[] = {"service", "role", "shard"};

char *
faults_place(const json_t *fault)
{
    CLEANUP(buf_release) struct buf text = {.max = 1024};

    for (size_t i = 0; i < ARRAY_LEN(faults_place_keys); i++) {
        const char *key = faults_place_keys[i];

        if (json_get_string(fault, key) != NULL)
            buf_printf(&text, "%s%s %.200s", text.len == 0 ? " (" : ", ", key,
                       json_get_string(fault, key));
    }
    return xasprintf("%s%s", buf_text(&text), text.len == 0 ? "" : ")");
}

/* 'begun' has the time of each "journalled" stage, by id. */
static json_t *
faults_fold_line(json_t *faults, json_t *begun, const json_t *line)
{
    CLEANUP_FREE char *id =
        xasprintf("%lld", (long long)json_get_int(line, "id"));
    const char *stage = json_get_string(line, "stage");
    json_t *result = json_object_get(line, "result"), *fault;
    json_int_t at = json_get_int(line, "time_ns");

    if (json_get_is(line, "stage", "journalled"))
        json_object_set_new(begun, id, json_integer(at));
    if (stage == NULL || strcmp(stage, "planned") == 0 ||
        strcmp(stage, "skipped") == 0 || strcmp(stage, "journalled") == 0)
        return NULL;
    fault = faults_by_id(faults, json_object_get(line, "id"));
    json_object_set(fault, "fault", json_object_get(line, "fault"));
    json_object_set(fault, "nodes", json_object_get(line, "nodes"));
    json_object_set(fault, "primary", json_object_get(line, "primary"));
    for (size_t i = 0; i < ARRAY_LEN(faults_place_keys); i++)
        json_object_set(fault, faults_place_keys[i],
                        json_object_get(line, faults_place_keys[i]));
    json_object_set(fault, "begun_ns", json_object_get(begun, id));
    if (strcmp(stage, "injected") == 0)
        json_object_set_new(fault, "injected_ns", json_integer(at));
    else if (strcmp(stage, "healed") == 0)
        json_object_set_new(fault, "healed_ns", json_integer(at));
    else if (strcmp(stage, "proved_healed") == 0)
        json_object_set(fault, "heal", result);
    else if (strcmp(stage, "proved") == 0 ||
             json_get_is(fault, "effect", "confirmed"))
        json_object_set(fault, "effect", result);
    return fault;
}

json_t *
faults_fold(const char *bundle_dir, faults_visitor *visit, void *arg)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_FAULTS, bundle_dir);
    CLEANUP_FREE char *text = NULL;
    json_t *faults = json_array();
    json_auto_t *begun = json_object();
    FILE *in = fopen(path, "re");
    size_t cap = 0;

    if (in == NULL)
        return faults;
    while (getline(&text, &cap, in) > 0) {
        json_auto_t *line = json_loads(text, 0, NULL);
        json_t *fault = faults_fold_line(faults, begun, line);

        if (line != NULL && visit != NULL)
            visit(arg, line, fault);
    }
    fclose(in);
    return faults;
}
