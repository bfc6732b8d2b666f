/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads OpenAPI 2 and 3. Only requests matter: the schemas of responses are
 * never read, and of 'servers' only the path.
 */
#include "config.h"

#include <ctype.h>

#include "systems/api/json-schema.h"
#include "systems/requests/url.h"

#define OPENAPI_METHODS "get put post delete patch head"
#define OPENAPI_FORM "application/x-www-form-urlencoded"
/* The client sets these headers itself, or they would hide the response. */
#define OPENAPI_OWN_HEADERS                                                    \
    "accept acceptencoding authorization contenttype contentlength "           \
    "contentencoding cookie host connection expect upgrade transferencoding "  \
    "range ifmodifiedsince"

constexpr size_t OPENAPI_PARAMETERS_MAX = 1000;

struct openapi {
    struct schema_reader schemas;
    struct api *api;
    const char *base;
    json_t *parents; /* as keys, the paths that a placeholder follows */
    bool has_gets;   /* enough that a POST is probably no read */
};

static void
openapi_leave_out(struct grammar_operation *op, const char *why)
{
    op->is.left_out = why;
    op->is_impossible = true;
}

static void
openapi_set_header(struct api *api, struct grammar_operation *op,
                   const char *name, const char *value)
{
    shape_add(
        api, shape_part(api, op->request, "headers"), name,
        shape_constant(api, mempool_string(&api->pool, value, strlen(value))));
}

/* ---- bodies ---- */

/* Returns 0 for a media type that Ordeal cannot write, and more for a better
 * one. */
static unsigned
openapi_rank(const char *type)
{
    if (text_begins(type, "application/json") || strcmp(type, "*/*") == 0)
        return 5;
    if (strstr(type, "json") != NULL && strstr(type, "ndjson") == NULL)
        return strstr(type, "json-patch") != NULL ? 3 : 4;
    if (text_begins(type, OPENAPI_FORM))
        return 2;
    return text_begins(type, "text/plain") ||
           text_begins(type, "application/octet-stream");
}

static void
openapi_add_body(struct openapi *o, struct grammar_operation *op,
                 const char *type, const json_t *schema)
{
    unsigned rank = openapi_rank(type);
    const char *part = rank > 2 ? "json" : rank == 2 ? "form" : "body";

    if (shape_member(op->request, "json") ||
        shape_member(op->request, "form") || shape_member(op->request, "body"))
        return;
    shape_add(o->api, op->request, part, schemas_shape(&o->schemas, schema));
    if (rank != 5 && rank != 2 && strchr(type, '*') == NULL)
        openapi_set_header(o->api, op, "Content-Type", type);
}

static int
openapi_read_body(struct openapi *o, struct grammar_operation *op,
                  json_t *given, struct error *err)
{
    json_t *body = schemas_resolve(&o->schemas, given, err), *media;
    json_t *content = json_object_get(body, "content");
    const char *type, *best = "";

    json_object_foreach (content, type, media)
        if (openapi_rank(type) > openapi_rank(best))
            best = type;
    if (best[0] != '\0')
        openapi_add_body(o, op, best, json_get_path(content, best, "schema"));
    else if (json_object_size(content) > 0)
        openapi_leave_out(op, "its body is not JSON, a form or text");
    return body == NULL ? -1 : 0;
}

/* Returns the best type that an operation of version 2 consumes. */
static const char *
openapi_consumed(const struct openapi *o, const json_t *operation)
{
    const json_t *types = json_object_get(operation, "consumes")
                              ?: json_object_get(o->schemas.root, "consumes");
    const char *best = "";

    for (size_t i = 0; i < json_array_size(types); i++) {
        const char *type = json_string_value(json_array_get(types, i)) ?: "";

        best = openapi_rank(type) > openapi_rank(best) ? type : best;
    }
    return best[0] == '\0' ? "application/json" : best;
}

/* ---- parameters ---- */

static void
openapi_add_parameter(struct openapi *o, struct grammar_operation *op,
                      const json_t *operation, const json_t *parameter)
{
    const char *name = json_get_text(parameter, "name");
    const char *in = json_get_text(parameter, "in");
    const char *part = strcmp(in, "path") == 0       ? "params"
                       : strcmp(in, "query") == 0    ? "query"
                       : strcmp(in, "header") == 0   ? "headers"
                       : strcmp(in, "formData") == 0 ? "form"
                                                     : NULL;
    const json_t *schema =
        json_object_get(parameter, "schema")
            ?: json_get_path(parameter, "content", "application/json", "schema")
                   ?: parameter;
    bool is_required =
        json_get_bool(parameter, "required") || strcmp(in, "path") == 0;
    struct shape *fields;

    if (strcmp(in, "body") == 0)
        openapi_add_body(o, op, openapi_consumed(o, operation), schema);
    if (is_required && json_get_is(parameter, "type", "file"))
        openapi_leave_out(op, "it uploads a file");
    if (part == NULL || name[0] == '\0' || strlen(name) > API_NAME_BYTES_MAX ||
        json_get_is(parameter, "type", "file") ||
        (strcmp(in, "formData") == 0 && shape_member(op->request, "json")) ||
        (strcmp(in, "header") == 0 &&
         text_is_among(text_letters(&o->api->pool, name), OPENAPI_OWN_HEADERS)))
        return;
    fields = shape_member(op->request, part);
    if (fields != NULL && (fields->json != NULL || shape_member(fields, name)))
        return;
    shape_add(o->api, shape_part(o->api, op->request, part), name,
              schemas_shape(&o->schemas, schema))
        ->is_optional = !is_required;
}

static int
openapi_read_parameters(struct openapi *o, struct grammar_operation *op,
                        const json_t *operation, json_t *list,
                        struct error *err)
{
    json_t *one;
    size_t i;

    if (list != NULL && !json_is_array(list) && !json_is_null(list))
        return error_set(err, ERROR_CONFIG, "'parameters' must be a list");
    if (json_array_size(list) > OPENAPI_PARAMETERS_MAX)
        return error_set(err, ERROR_CONFIG, "it has more than %zu parameters",
                         OPENAPI_PARAMETERS_MAX);
    json_array_foreach (list, i, one) {
        if ((one = schemas_resolve(&o->schemas, one, err)) == NULL)
            return -1;
        openapi_add_parameter(o, op, operation, one);
    }
    return 0;
}

/* Returns the path for requests. It orders the parameters as the path does,
 * and adds those that are not declared. "{name=PATTERN}" becomes "{name}". */
static json_t *
openapi_read_path(struct openapi *o, struct grammar_operation *op,
                  const char *path)
{
    struct shape *params = shape_member(op->request, "params");
    struct shape declared = *params;
    const char *rest = path;
    SCOPED_BUF(out);

    *params = (struct shape){.kind = SHAPE_OBJECT};
    buf_puts(&out, o->base);
    for (struct match m = {0}; pattern_next(PATTERN("\\{([^{}=:]+)[^{}]*\\}"),
                                            path, strcspn(path, "#"), &m);
         rest = path + m.end) {
        char *name =
            mempool_copy(&o->api->pool, m.group[1].text, m.group[1].len);

        text_put_quoted(&out, rest, (size_t)(m.group[0].text - rest),
                        "/:@!$&'()*+,;=?%");
        buf_printf(&out, "{%s}", name);
        if (shape_member(params, name) == NULL)
            shape_add(o->api, params, name,
                      shape_member(&declared, name)
                          ?: schemas_shape(&o->schemas, NULL));
    }
    text_put_quoted(&out, rest, strcspn(rest, "#"), "/:@!$&'()*+,;=?%");
    return json_string(buf_text(&out));
}

/* ---- operations ---- */

static bool
openapi_streams(const json_t *operation)
{
    const json_t *ok = json_get_path(operation, "responses", "200");

    return json_array_has(json_object_get(operation, "produces"),
                          "text/event-stream") ||
           json_get_path(ok, "content", "text/event-stream") != NULL ||
           json_get_path(operation, "responses", "101") != NULL ||
           strstr(json_get_text(ok, "description"), "(streaming responses)");
}

/* The family is the first tag, or else the first segment that is no version. */
static const char *
openapi_family(struct mempool *p, const json_t *operation, const char *path)
{
    const json_t *tag = json_array_get(json_object_get(operation, "tags"), 0);
    const json_t *segment = pattern_extract(
        p, PATTERN("^(?:/(?:api|apis|rest|v[0-9]\\w*)(?=/))*/([^/]*)"), path,
        strlen(path));

    tag = json_is_string(tag) ? tag : segment;
    return text_one_line(p, text_span(json_string_value(tag) ?: ""));
}

static int
openapi_read_operation(struct openapi *o, const char *path, json_t *item,
                       const char *method, json_t *operation, struct error *err)
{
    struct mempool *p = &o->api->pool;
    char *verb = mempool_printf(p, "%s", method);
    struct grammar_operation *op;
    struct guess_clues clues;

    for (char *c = verb; *c != '\0'; c++)
        *c = (char)toupper(*c);
    op = grammar_add(o->api, mempool_printf(p, "%s %s", verb, path), err);
    if (op == NULL)
        return -1;
    if (!json_is_object(operation))
        return error_set(err, ERROR_CONFIG, "%s: it must be a map",
                         op->is.name);
    if (openapi_read_parameters(o, op, operation,
                                json_object_get(operation, "parameters"),
                                err) < 0 ||
        openapi_read_parameters(o, op, operation,
                                json_object_get(item, "parameters"), err) < 0 ||
        openapi_read_body(o, op, json_object_get(operation, "requestBody"),
                          err) < 0)
        return error_wrap(err, "%.160s", op->is.name);
    json_object_set_new(op->fixed, "method", json_string(verb));
    json_object_set_new(op->fixed, "path", openapi_read_path(o, op, path));
    if (schemas_finish(&o->schemas, err) < 0)
        return error_wrap(err, "%.160s", op->is.name);
    if (openapi_streams(operation))
        openapi_leave_out(op, "its response is a stream");
    op->is.family = openapi_family(p, operation, path);
    clues = (struct guess_clues){
        .method = o->has_gets || strcmp(verb, "POST") != 0 ? verb : NULL,
        .path = path,
        .id = json_get_text(operation, "operationId"),
        .says_created = json_get_path(operation, "responses", "201") != NULL ||
                        json_object_get(o->parents, path) != NULL};
    guess_operation(o->api, op, &clues);
    return 0;
}

/* ---- the document ---- */

static int
openapi_check_version(const json_t *root, struct error *err)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const json_t *version =
        json_object_get(root, "openapi") ?: json_object_get(root, "swagger");

    if (version == NULL)
        return error_set(err, ERROR_CONFIG,
                         "it is not OpenAPI, since it has neither the key "
                         "'openapi' nor 'swagger'");
    if (!pattern_finds(PATTERN("^[23](?:\\.|\\z)"), text_of(&p, version).text))
        return error_set(err, ERROR_CONFIG,
                         "its version is '%.20s'; Ordeal reads OpenAPI 2 and 3",
                         text_one_line(&p, text_of(&p, version)));
    if (json_object_size(json_object_get(root, "paths")) == 0)
        return error_set(err, ERROR_CONFIG, "it has no 'paths'");
    return 0;
}

/* Returns the path of the first server, whose variables have their defaults. */
static const char *
openapi_server_path(struct mempool *p, const json_t *root)
{
    const json_t *server = json_array_get(json_object_get(root, "servers"), 0);
    const char *url = json_get_text(server, "url"), *rest = url;
    struct buf filled = {.max = API_NAME_BYTES_MAX};

    for (struct match m = {0};
         !filled.truncated &&
         pattern_next(PATTERN("\\{([^{}]*)\\}"), url, strlen(url), &m);
         rest = url + m.end) {
        const json_t *value = json_get_path(
            server, "variables",
            mempool_copy(p, m.group[1].text, m.group[1].len), "default");

        buf_append(&filled, rest, (size_t)(m.group[0].text - rest));
        buf_puts(&filled, value == NULL ? "" : text_of(p, value).text);
    }
    buf_puts(&filled, rest);
    url = mempool_take(p, &filled) ?: "";
    if (url[0] != '/' && strstr(url, "//") == NULL && strpbrk(url, ".:"))
        url = mempool_printf(p, "//%s", url); /* "localhost:8080/v1" */
    return json_get_string_or(root, "basePath", url_split(p, url).path);
}

static const char *
openapi_base(struct mempool *p, const char *given)
{
    struct span path = text_trim_set(text_span(given), "/");
    SCOPED_BUF(base);

    buf_puts(&base, path.len == 0 ? "" : "/");
    text_put_quoted(&base, path.text, path.len, "/:@%");
    return mempool_printf(p, "%.*s", (int)API_NAME_BYTES_MAX, buf_text(&base));
}

static void
openapi_survey(struct openapi *o, json_t *paths)
{
    size_t gets = 0;
    const char *path;
    json_t *item;

    json_object_foreach (paths, path, item) {
        const char *last = strrchr(path, '{');

        gets += json_object_get(item, "get") || json_object_get(item, "$ref");
        if (last != NULL && last > path)
            json_object_setn_nocheck(o->parents, path,
                                     (size_t)(last - path) - 1, json_true());
    }
    o->has_gets = 5 * gets >= json_object_size(paths);
}

static int
openapi_read_paths(struct openapi *o, json_t *paths, struct error *err)
{
    const char *path, *method;
    json_t *item, *operation;

    openapi_survey(o, paths);
    json_object_foreach (paths, path, item) {
        const char *shown = text_one_line(&o->api->pool, text_span(path));

        if (text_begins(path, "x-"))
            continue;
        if (path[0] != '/')
            return error_set(err, ERROR_CONFIG,
                             "the path '%.160s' must begin with /", shown);
        if ((item = schemas_resolve(&o->schemas, item, err)) == NULL)
            return error_wrap(err, "%.160s", shown);
        json_object_foreach (item, method, operation)
            if (names_share(method, OPENAPI_METHODS) && !strchr(method, ' ') &&
                openapi_read_operation(o, path, item, method, operation, err) <
                    0)
                return -1;
    }
    return 0;
}

int
openapi_read(struct api *api, const char *name, const char *path,
             struct span text, const char *base_path, struct error *err)
{
    json_t *root = schemas_parse(api, name, text, err);
    json_auto_t *parents = json_object();
    struct openapi o = {.api = api, .parents = parents};
    int rc;

    if (root == NULL)
        return -1;
    if (openapi_check_version(root, err) < 0)
        return error_wrap(err, "%s", name);
    o.base = openapi_base(&api->pool,
                          base_path ?: openapi_server_path(&api->pool, root));
    api->families_are_guessed = true;
    schemas_begin(&o.schemas, api, root, path);
    rc = openapi_read_paths(&o, json_object_get(root, "paths"), err);
    schemas_release(&o.schemas);
    return rc < 0 ? error_wrap(err, "%s", name) : 0;
}
