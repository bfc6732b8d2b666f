/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/array.h"
#include "systems/api/grammar.h"

constexpr unsigned GRAMMAR_VISITS_MAX = 256; /* shapes may have cycles */

struct shape *
shape_new(struct api *api, enum shape_kind kind)
{
    struct shape *s = mempool_alloc(&api->pool, 1, sizeof(*s));

    api->shape_count++;
    s->kind = kind;
    return s;
}

struct shape *
shape_constant(struct api *api, const json_t *value)
{
    struct shape *s = shape_new(api, SHAPE_CONSTANT);

    s->json = value;
    s->bytes = json_dumpb(value, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY);
    return s;
}

struct member *
shape_add(struct api *api, struct shape *s, const char *name,
          struct shape *member)
{
    if (s->count == s->cap) {
        struct member *all =
            mempool_alloc(&api->pool, s->cap = 2 * s->cap + 1, sizeof(*all));

        for (size_t i = 0; i < s->count; i++)
            all[i] = s->members[i];
        s->members = all;
    }
    s->members[s->count] = (struct member){.name = name, .shape = member};
    return &s->members[s->count++];
}

struct shape *
shape_member(const struct shape *s, const char *name)
{
    for (size_t i = 0; s != NULL && i < s->count; i++)
        if (strcmp(s->members[i].name, name) == 0)
            return s->members[i].shape;
    return NULL;
}

struct shape *
shape_part(struct api *api, struct shape *request, const char *name)
{
    return shape_member(request, name)
               ?: shape_add(api, request, name, shape_new(api, SHAPE_OBJECT))
                      ->shape;
}

struct grammar_operation *
grammar_add(struct api *api, const char *name, struct error *err)
{
    const json_t *known = json_object_get(api->indexes, name);
    size_t at = known == NULL ? api->count : (size_t)json_integer_value(known);
    struct grammar_operation *op;

    if (at == API_OPERATIONS_MAX) {
        error_set(err, ERROR_CONFIG, "it has more than %zu operations",
                  API_OPERATIONS_MAX);
        return NULL;
    }
    if (name[0] == '\0' || strlen(name) > API_NAME_BYTES_MAX ||
        !text_is_printable(text_span(name))) {
        error_set(err, ERROR_CONFIG,
                  "the name of an operation must be one line of 1 to %zu bytes",
                  API_NAME_BYTES_MAX);
        return NULL;
    }
    if (known == NULL) {
        ARRAY_GROW(api->operations, api->count, api->cap, 32);
        json_object_set_new(api->indexes, name,
                            json_integer((json_int_t)api->count++));
    }
    op = &api->operations[at];
    *op = (struct grammar_operation){
        .is = {.name = mempool_printf(&api->pool, "%s", name), .family = ""},
        .fixed = mempool_json(&api->pool, json_object()),
        .request = shape_new(api, SHAPE_OBJECT),
        .noun = ""};
    shape_part(api, op->request, "params");
    return op;
}

const struct shape *
grammar_value(const struct api *api, const struct grammar_operation *op,
              const char *name)
{
    const char *scopes[] = {op->is.name, op->is.family};
    const json_t *index = NULL;

    if (api->values->count == 0)
        return NULL;
    for (size_t i = 0; index == NULL && i < ARRAY_LEN(scopes); i++) {
        CLEANUP_FREE char *scoped = xasprintf("%s %s", scopes[i], name);

        index = json_object_get(api->value_indexes, scoped);
    }
    index = index ?: json_object_get(api->value_indexes, name);
    return index == NULL
               ? NULL
               : api->values->members[json_integer_value(index)].shape;
}

struct grammar_walk {
    struct top_field *fields;
    size_t count;
    unsigned visits;
};

static void
grammar_collect(struct grammar_walk *w, const char *part, const struct shape *s)
{
    bool combines = s->kind == SHAPE_ALL || s->kind == SHAPE_CHOICE;

    for (size_t i = 0; i < s->count && w->count < GRAMMAR_FIELDS_MAX; i++) {
        if (s->kind == SHAPE_OBJECT)
            w->fields[w->count++] = (struct top_field){part, &s->members[i]};
        else if (combines && w->visits++ < GRAMMAR_VISITS_MAX)
            grammar_collect(w, part, s->members[i].shape);
        else
            break;
    }
}

size_t
grammar_top_fields(const struct grammar_operation *op,
                   struct top_field ret[static GRAMMAR_FIELDS_MAX])
{
    struct grammar_walk w = {.fields = ret};

    for (size_t i = 0; i < op->request->count; i++)
        grammar_collect(&w, op->request->members[i].name,
                        op->request->members[i].shape);
    return w.count;
}

void
api_free(struct api *api)
{
    if (api == NULL)
        return;
    mempool_release(&api->pool);
    free(api->operations);
    free(api);
}

size_t
api_operation_count(const struct api *api)
{
    return api->count;
}

const struct api_operation *
api_operation_at(const struct api *api, size_t i)
{
    return &api->operations[i].is;
}

const json_t *
api_volatile_fields(const struct api *api)
{
    return api->volatile_fields;
}
