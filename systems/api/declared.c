/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the keys 'values' and 'operations' of 'api' (docs/API-SOURCES.md).
 * Requests and values are templates: "{name}" draws a value, "{name...}" in a
 * list draws some, and a key that ends with '?' is optional.
 */
#include "config.h"

#include "base/keys/keys.h"
#include "base/params.h"
#include "base/suggest.h"
#include "systems/api/grammar.h"

#define DECLARED_PLACEHOLDER                                                   \
    PATTERN("\\{\\{|\\{([\\w-]+)(\\.\\.\\.)?(?:\\|(\\w+))?\\}")

static const char *const declared_built_in[] = {"prefix",    "area",     "n",
                                                "operation", "replicas", NULL};

/* The keys of each protocol's requests. The first is required. */
static const struct {
    const char *protocols, *target, *keys;
} declared_forms[] = {
    {"http etcd", "path", "method query headers json form body"},
    {"grpc", "method", "headers json"},
    {"redis", "command", "unordered"},
    {"nats", "subject", "headers json body ack"},
};

#define DECLARED_TRAITS "mutation area weight creates deletes left_out"

struct declaring {
    struct api *api;
    struct grammar_operation *op; /* NULL: it reads a value */
    struct error *err;
};

static struct shape *declared_template(struct declaring *d, json_t *template);

/* ---- templates ---- */

/* A value may refer to one that only some operations have. */
static bool
declared_knows(const struct declaring *d, const char *name,
               struct suggestion *s)
{
    bool found = d->op != NULL && grammar_value(d->api, d->op, name) != NULL;
    const char *key;
    json_t *index;

    for (size_t i = 0; declared_built_in[i] != NULL; i++)
        found |= strcmp(name, declared_built_in[i]) == 0;
    if (found || json_object_get(d->api->value_indexes, name) != NULL)
        return true;
    json_object_foreach (d->api->value_indexes, key, index) {
        const char *space = strrchr(key, ' ');

        found |= d->op == NULL && space != NULL && strcmp(space + 1, name) == 0;
        suggest_consider(s, key);
    }
    return found;
}

static struct shape *
declared_placeholder(struct declaring *d, const struct match *m)
{
    struct shape *s = shape_new(d->api, SHAPE_VALUE);
    struct suggestion close = {0};

    close.word = s->name =
        mempool_copy(&d->api->pool, m->group[1].text, m->group[1].len);
    s->base64 = m->group[3].text != NULL;
    if (s->base64 && !text_equal(m->group[3], text_span("base64"))) {
        error_set(d->err, ERROR_CONFIG, "{%.80s}: the only filter is base64",
                  s->name);
        return NULL;
    }
    if (!declared_knows(d, s->name, &close)) {
        error_set(d->err, ERROR_CONFIG, "{%.80s} is not among the 'values'%s",
                  s->name, close.text);
        return NULL;
    }
    if (d->op != NULL && strcmp(s->name, "operation") == 0)
        d->op->is.keyed = true;
    return s;
}

static void
declared_add_literal(struct api *api, struct shape *text, const char *from,
                     const char *to)
{
    if (to > from)
        shape_add(api, text, "",
                  shape_constant(api, mempool_string(&api->pool, from,
                                                     (size_t)(to - from))));
}

static struct shape *
declared_text(struct declaring *d, const json_t *template)
{
    struct span source = text_of(&d->api->pool, template);
    struct shape *text = shape_new(d->api, SHAPE_TEXT), *value;
    const char *rest = source.text;

    for (struct match m = {0};
         pattern_next(DECLARED_PLACEHOLDER, source.text, source.len, &m);
         rest = source.text + m.end) {
        bool is_brace = m.group[1].text == NULL;

        declared_add_literal(d->api, text, rest, m.group[0].text + is_brace);
        if (is_brace)
            continue;
        if ((value = declared_placeholder(d, &m)) == NULL)
            return NULL;
        if (m.group[0].len == source.len)
            return value;
        shape_add(d->api, text, "", value);
    }
    if (rest == source.text)
        return shape_constant(d->api, template);
    declared_add_literal(d->api, text, rest, source.text + source.len);
    return text;
}

static struct shape *
declared_template(struct declaring *d, json_t *template)
{
    struct shape *s, *inner;
    const char *key;
    json_t *item;
    size_t i;

    if (json_is_string(template))
        return declared_text(d, template);
    if (!json_is_array(template) && !json_is_object(template))
        return shape_constant(d->api, template);
    s = shape_new(d->api, json_is_array(template) ? SHAPE_TUPLE : SHAPE_OBJECT);
    s->is_template = true;
    json_array_foreach (template, i, item) {
        if ((inner = declared_template(d, item)) == NULL)
            return NULL;
        shape_add(d->api, s, "", inner)->repeats =
            inner->kind == SHAPE_VALUE &&
            strstr(json_string_value(item), "...") != NULL;
    }
    json_object_foreach (template, key, item) {
        size_t len = strlen(key);
        bool is_optional = len > 1 && key[len - 1] == '?';

        if ((inner = declared_template(d, item)) == NULL)
            return error_wrap_key(d->err, key), NULL;
        shape_add(d->api, s,
                  mempool_copy(&d->api->pool, key, len - is_optional), inner)
            ->is_optional = is_optional;
    }
    return s;
}

/* ---- values ---- */

static int
declared_read_value(struct declaring *d, struct shape *s, json_t *given)
{
    static const char *const keys[] = {"choice", "from", "once", NULL};
    json_t *choices = given, *one;
    size_t i;

    if (json_is_object(given)) {
        if (params_check_keys(given, keys, d->err) < 0)
            return -1;
        choices = json_object_get(given, "choice");
        s->from = json_get_string(given, "from");
        s->once = json_get_bool(given, "once");
        if (json_array_size(choices) == 0)
            return error_set(d->err, ERROR_CONFIG,
                             "a map needs 'choice', a list of values; to draw "
                             "the map itself, put it into a list");
        if (s->from != NULL && !json_array_has(d->api->learned, s->from))
            json_array_append_new(d->api->learned, json_string(s->from));
    } else if (!json_is_array(given)) {
        choices = mempool_json(&d->api->pool, json_pack("[O]", given));
    }
    json_array_foreach (choices, i, one)
        if (shape_add(d->api, s, "", declared_template(d, one))->shape == NULL)
            return -1;
    return 0;
}

int
declared_read_values(struct api *api, json_t *values, struct error *err)
{
    struct declaring d = {.api = api, .err = err};
    const char *name;
    json_t *given;
    size_t at = 0;

    json_object_foreach (values, name, given) {
        json_object_set_new(api->value_indexes, name,
                            json_integer((json_int_t)api->values->count));
        shape_add(api, api->values, name, shape_new(api, SHAPE_CHOICE));
    }
    json_object_foreach (values, name, given)
        if (declared_read_value(&d, api->values->members[at++].shape, given) <
            0)
            return error_wrap_key(err, name);
    return 0;
}

/* ---- operations ---- */

/* The placeholders of a path or a subject become the request's "params". */
static int
declared_read_target(struct declaring *d, const char *key, json_t *given)
{
    struct shape *params = shape_member(d->op->request, "params"), *value;
    const char *text = json_string_value(given) ?: "";

    if (!pattern_finds(strcmp(key, "path") == 0
                           ? PATTERN("^/(?:\\{[\\w-]+\\}|(?![{}])[!-~])*\\z")
                           : PATTERN("^(?:\\{[\\w-]+\\}|(?![{}])[!-~])+\\z"),
                       text))
        return error_set(d->err, ERROR_CONFIG,
                         "it must be text without spaces%s, and its "
                         "placeholders have no filter",
                         strcmp(key, "path") == 0 ? " that begins with /" : "");
    params->is_template = true;
    for (struct match m = {0};
         pattern_next(DECLARED_PLACEHOLDER, text, strlen(text), &m);) {
        if ((value = declared_placeholder(d, &m)) == NULL)
            return -1;
        if (shape_member(params, value->name) == NULL)
            shape_add(d->api, params, value->name, value);
    }
    return json_object_set(d->op->fixed, key, given);
}

static int
declared_read_key(struct declaring *d, const char *key, json_t *given)
{
    struct shape *s;

    if (text_is_among(key, "path subject"))
        return declared_read_target(d, key, given);
    if (text_is_among(key, "method unordered"))
        return json_object_set(d->op->fixed, key, given);
    if ((s = declared_template(d, given)) == NULL)
        return -1;
    if (strcmp(key, "command") == 0 && s->kind == SHAPE_TUPLE)
        s->kind = SHAPE_WORDS;
    shape_add(d->api, d->op->request, key, s);
    return 0;
}

static void
declared_read_traits(struct api *api, struct grammar_operation *op,
                     const json_t *given)
{
    const char *path = json_get_string(given, "path");
    bool has_body = json_object_get(given, "json") ||
                    json_object_get(given, "form") ||
                    json_object_get(given, "body");
    const char *method;

    if (path != NULL && json_object_get(given, "method") == NULL)
        json_object_set_new(op->fixed, "method",
                            json_string(has_body ? "POST" : "GET"));
    method = json_get_text(op->fixed, "method");
    op->is.mutation =
        json_object_get(given, "mutation") != NULL
            ? json_get_bool(given, "mutation")
            : strcasecmp(method, "GET") && strcasecmp(method, "HEAD");
    op->is.left_out = json_get_string(given, "left_out");
    op->weight = (unsigned)json_get_int(given, "weight");
    op->creates = json_get_bool(given, "creates");
    op->deletes = json_get_bool(given, "deletes");
    op->noun =
        names_last_noun(&api->pool, names_split(&api->pool, op->is.family), "");
}

static int
declared_read_operation(struct api *api, size_t form, const char *name,
                        json_t *given, struct error *err)
{
    struct declaring d = {api, grammar_add(api, name, err), err};
    const char *target = declared_forms[form].target, *key;
    json_t *value;

    if (d.op == NULL || keys_check(given, AT_API_OPERATION, err) < 0)
        return -1;
    d.op->is.family = json_get_text(given, "area");
    d.op->is_impossible = json_object_get(given, target) == NULL;
    if (d.op->is_impossible && json_object_get(given, "left_out") == NULL)
        return error_set(err, ERROR_CONFIG, "it needs '%s'", target);
    json_object_foreach (given, key, value) {
        if (text_is_among(key, DECLARED_TRAITS))
            continue;
        if (strcmp(key, target) != 0 &&
            !text_is_among(key, declared_forms[form].keys))
            return error_key(err, key,
                             "'%s' belongs to another protocol; this one has "
                             "%s %s",
                             key, target, declared_forms[form].keys);
        if (declared_read_key(&d, key, value) < 0)
            return error_wrap_key(err, key);
    }
    declared_read_traits(api, d.op, given);
    return 0;
}

int
declared_read_operations(struct api *api, const char *protocol,
                         json_t *operations, struct error *err)
{
    size_t form = 0;
    const char *name;
    json_t *given;

    while (form < ARRAY_LEN(declared_forms) &&
           !text_is_among(protocol, declared_forms[form].protocols))
        form++;
    if (form == ARRAY_LEN(declared_forms))
        return error_set(err, ERROR_CONFIG,
                         "it needs the protocol http, grpc, etcd, redis or "
                         "nats");
    json_object_foreach (operations, name, given)
        if (declared_read_operation(api, form, name, given, err) < 0)
            return error_wrap_key(err, name);
    return 0;
}
