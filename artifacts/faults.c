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

void
faults_put_nodes(struct buf *out, const json_t *fault)
{
    CLEANUP_FREE char *place = faults_place(fault);
    const json_t *node;
    size_t i;

    json_array_foreach (json_object_get(fault, "nodes"), i, node)
        buf_printf(out, "%s%s", i > 0 ? ", " : "",
                   json_string_value(node) ?: "?");
    buf_printf(out, "%s%s", place,
               json_get_bool(fault, "primary") ? ", the primary then" : "");
}

int64_t
faults_began_ns(const json_t *fault)
{
    const json_t *injected = json_object_get(fault, "injected_ns");

    return json_is_integer(injected)
               ? json_integer_value(json_object_get(fault, "begun_ns")
                                        ?: injected)
               : -1;
}

static void
faults_set_time(json_t *fault, const char *key, const struct fault_step *s)
{
    if (s->event != FAULT_NEVER)
        json_object_set_new(fault, key, json_integer(s->time_ns));
}

static const struct fault_record *
faults_add_stage(struct fault_timeline *t, const json_t *line)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct event e = {.index = t->last_event + 1,
                      .time_ns = json_get_int(line, "time_ns"),
                      .function = json_get_text(line, "fault")};

    if (json_get_string(line, "stage") == NULL)
        return NULL;
    fields_set_int(&a, &e.fields, "id", json_get_int(line, "id"));
    fields_set_string(&a, &e.fields, "stage", json_get_text(line, "stage"));
    fields_set_string(&a, &e.fields, "result", json_get_text(line, "result"));
    return fault_timeline_add(t, &e);
}

static json_t *
faults_fold_line(json_t *faults, struct fault_timeline *t, const json_t *line)
{
    const struct fault_record *f = faults_add_stage(t, line);
    json_t *result = json_object_get(line, "result"), *fault;

    if (f == NULL || json_get_is(line, "stage", "journalled"))
        return NULL;
    fault = faults_by_id(faults, json_object_get(line, "id"));
    json_object_set(fault, "fault", json_object_get(line, "fault"));
    json_object_set(fault, "nodes", json_object_get(line, "nodes"));
    json_object_set(fault, "primary", json_object_get(line, "primary"));
    for (size_t i = 0; i < ARRAY_LEN(faults_place_keys); i++)
        json_object_set(fault, faults_place_keys[i],
                        json_object_get(line, faults_place_keys[i]));
    if (f->begun.event != f->injected.event)
        faults_set_time(fault, "begun_ns", &f->begun);
    faults_set_time(fault, "injected_ns", &f->injected);
    faults_set_time(fault, "healed_ns", &f->healed);
    if (f->recovered.event == t->last_event)
        json_object_set(fault, "heal", result);
    else if (f->proved.event == t->last_event ||
             json_get_is(fault, "effect", "confirmed"))
        json_object_set(fault, "effect", result);
    return fault;
}

static json_t *
faults_read(const char *bundle_dir, struct fault_timeline *t,
            faults_visitor *visit, void *arg)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_FAULTS, bundle_dir);
    CLEANUP_FREE char *text = NULL;
    json_t *faults = json_array();
    FILE *in = fopen(path, "re");
    size_t cap = 0;

    if (in == NULL)
        return faults;
    while (getline(&text, &cap, in) > 0) {
        json_auto_t *line = json_loads(text, 0, NULL);
        json_t *fault = faults_fold_line(faults, t, line);

        if (line != NULL && visit != NULL)
            visit(arg, line, fault);
    }
    fclose(in);
    return faults;
}

json_t *
faults_fold(const char *bundle_dir, faults_visitor *visit, void *arg)
{
    CLEANUP(fault_timeline_release) struct fault_timeline t = {0};

    return faults_read(bundle_dir, &t, visit, arg);
}

struct fault_timeline
faults_timeline(const char *bundle_dir, faults_visitor *visit, void *arg)
{
    struct fault_timeline t = {0};

    json_decref(faults_read(bundle_dir, &t, visit, arg));
    return t;
}
