/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libyaml's event stream is folded by recursion, one function per kind of
 * node.  Every failure carries the line on which it was found.
 */
#include "config.h"

#include <errno.h>
#include <math.h>
#include <pthread.h>
#include <string.h>
#include <yaml.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/limits.h"
#include "base/paths.h"
#include "base/yaml.h"

/* What all aliases of a file may stand for. */
#define YAML_ALIASED_BYTES_MAX (8u << 20)

struct yaml_source {
    const char *name, *text;
    size_t len;
    yaml_parser_t parser;
    unsigned depth, node_count;
    size_t aliased_bytes;
    json_t *anchors; /* values by name; NULL: no foreign file */
    bool may_be_empty;
    bool is_schema; /* a foreign file that is large, and has types */
    struct error *err;
};

static json_t *yaml_node(struct yaml_source *s, yaml_event_t *first);

static unsigned
yaml_nodes_max(const struct yaml_source *s)
{
    return s->is_schema ? YAML_SCHEMA_NODES_MAX : YAML_NODES_MAX;
}

static unsigned
yaml_depth_max(const struct yaml_source *s)
{
    return s->is_schema ? YAML_SCHEMA_DEPTH_MAX : YAML_DEPTH_MAX;
}

static json_t *
yaml_fail(struct yaml_source *s, const yaml_mark_t *mark, const char *what)
{
    if (s->err->kind == ERROR_NONE)
        error_set(s->err, ERROR_CONFIG, "%s:%zu: %s", s->name, mark->line + 1,
                  what);
    return NULL;
}

static json_t *
yaml_exceed(struct yaml_source *s, const yaml_event_t *event, const char *what,
            unsigned limit, const char *unit)
{
    CLEANUP_FREE char *text =
        xasprintf("%s more than %u %s", what, limit, unit);

    return yaml_fail(s, &event->start_mark, text);
}

/* Returns advice on the mistakes that libyaml's words do not explain. */
static const char *
yaml_advice(const struct yaml_source *s, const char *problem)
{
    if (memmem(s->text, s->len, "\n\u00a0", 3) != NULL ||
        memmem(s->text, s->len, ":\u00a0", 3) != NULL ||
        memmem(s->text, s->len, "-\u00a0", 3) != NULL)
        return "; the file has no-break spaces (U+00A0) where YAML needs "
               "spaces";
    if (strstr(problem, "cannot start any token") != NULL)
        return "; indent with spaces, not tabs, and put text that begins with "
               "@, ` or % in quotes";
    if (strstr(problem, "mapping values are not allowed") != NULL)
        return "; check the indentation, and put text with ': ' in quotes";
    if (strstr(problem, "did not find expected") != NULL)
        return "; check the indentation, and put text that begins with { or [ "
               "in quotes";
    return "";
}

static bool
yaml_event_next(struct yaml_source *s, yaml_event_t *ret)
{
    const yaml_parser_t *p = &s->parser;
    const char *problem;
    char context[160] = "";
    size_t line;

    if (yaml_parser_parse(&s->parser, ret))
        return true;
    problem = p->problem == NULL ? "not YAML" : p->problem;
    line = p->problem_mark.line;
    /* An encoding error has an offset instead of a line. */
    for (size_t i = 0;
         p->error == YAML_READER_ERROR && i < p->problem_offset && i < s->len;
         i++)
        line += s->text[i] == '\n';
    if (p->context != NULL && p->context_mark.line != line)
        snprintf(context, sizeof(context), " %s that begins on line %zu",
                 p->context, p->context_mark.line + 1);
    error_set(s->err, ERROR_CONFIG, "%s:%zu: %s%s%s", s->name, line + 1,
              problem, context, yaml_advice(s, problem));
    return false;
}

static json_t *
yaml_plain_scalar(const char *text)
{
    char *end;
    long long integer;
    double real;

    if (text[0] == '\0' || strcmp(text, "~") == 0 || strcmp(text, "null") == 0)
        return json_null();
    if (strcmp(text, "true") == 0)
        return json_true();
    if (strcmp(text, "false") == 0)
        return json_false();
    if (strspn(text, "+-.0123456789eE") == strlen(text)) {
        errno = 0;
        integer = strtoll(text, &end, 10);
        if (*end == '\0' && errno == 0)
            return json_integer(integer);
        real = strtod(text, &end);
        if (*end == '\0' && isfinite(real))
            return json_real(real);
    }
    return json_string(text);
}

static json_t *
yaml_scalar(struct yaml_source *s, const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    size_t len = event->data.scalar.length;
    json_t *json;

    if (s->anchors == NULL &&
        (event->data.scalar.anchor != NULL || event->data.scalar.tag != NULL))
        return yaml_fail(s, &event->start_mark,
                         "anchors and tags are not supported");
    if (strlen(text) != len)
        return yaml_fail(s, &event->start_mark, "NUL inside a scalar");
    if (event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE)
        json = yaml_plain_scalar(text);
    else
        json = json_stringn(text, len);
    if (s->anchors != NULL && !s->is_schema && !json_is_string(json) &&
        !json_is_null(json)) {
        json_decref(json);
        json = json_stringn(text, len);
    }
    return json != NULL ? json
                        : yaml_fail(s, &event->start_mark, "not UTF-8 text");
}

static json_t *
yaml_sequence(struct yaml_source *s)
{
    json_t *array = json_array();

    for (;;) {
        yaml_event_t event;
        json_t *item;

        if (!yaml_event_next(s, &event))
            break;
        if (event.type == YAML_SEQUENCE_END_EVENT) {
            yaml_event_delete(&event);
            return array;
        }
        item = yaml_node(s, &event);
        yaml_event_delete(&event);
        if (item == NULL)
            break;
        json_array_append_new(array, item);
    }
    json_decref(array);
    return NULL;
}

/* "<<: *base" or "<<: [*a, *b]": the map's own keys win, then earlier ones. */
static bool
yaml_merge(struct yaml_source *s, const yaml_mark_t *mark, json_t *object,
           json_t *value)
{
    bool ok =
        json_is_array(value) || json_object_update_missing(object, value) == 0;

    for (size_t i = 0; ok && i < json_array_size(value); i++)
        ok = json_object_update_missing(object, json_array_get(value, i)) == 0;
    if (!ok)
        yaml_fail(s, mark, "'<<' needs a map, or a list of maps");
    json_decref(value);
    return ok;
}

/* Marks a key whose value has the tag !reset or !override. False: it has
 * another local tag. */
static bool
yaml_take_reset(const yaml_event_t *event, const char *key, json_t *object)
{
    const char *tag = event->type == YAML_ALIAS_EVENT
                          ? NULL
                          : (const char *)event->data.scalar.tag;
    CLEANUP_FREE char *mark = NULL;

    if (tag == NULL || tag[0] != '!' || tag[1] == '\0')
        return true;
    mark = xasprintf("!%s", key);
    json_object_set_new(object, mark, json_string(tag + 1));
    return strcmp(tag, "!reset") == 0 || strcmp(tag, "!override") == 0;
}

/* The value of a variable, whose name has capitals, stays as it was written. */
static bool
yaml_is_capital_boolean(const char *key, const yaml_event_t *event)
{
    static const char *const words[] = {"True", "TRUE", "False", "FALSE"};
    bool found = false;

    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        found |= strcmp((const char *)event->data.scalar.value, words[i]) == 0;
    return found && event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           key[strspn(key, "abcdefghijklmnopqrstuvwxyz_")] == '\0';
}

/* One 'key: value' whose key event was read; false on failure. */
static bool
yaml_pair(struct yaml_source *s, const yaml_event_t *key_event, json_t *object,
          json_t *merged)
{
    const char *key = (const char *)key_event->data.scalar.value;
    char message[160];
    yaml_event_t event;
    json_t *value;

    if (key_event->type != YAML_SCALAR_EVENT) {
        yaml_fail(s, &key_event->start_mark,
                  "a key must be a plain word; put text that begins with {{ in "
                  "quotes");
        return false;
    }
    /* Charts repeat keys, and Kubernetes takes the last. */
    if (json_object_get(object, key) != NULL &&
        !(s->anchors != NULL && s->may_be_empty)) {
        snprintf(message, sizeof(message), "key '%.80s' occurs twice", key);
        yaml_fail(s, &key_event->start_mark, message);
        return false;
    }
    if (!yaml_event_next(s, &event))
        return false;
    if (s->anchors != NULL && !yaml_take_reset(&event, key, object)) {
        yaml_fail(s, &event.start_mark,
                  "of tags only !reset and !override are supported");
        yaml_event_delete(&event);
        return false;
    }
    value = yaml_node(s, &event);
    if ((s->anchors == NULL || s->is_schema) &&
        event.type == YAML_SCALAR_EVENT && json_is_string(value) &&
        yaml_is_capital_boolean(s->is_schema ? "" : key, &event)) {
        json_decref(value);
        value = json_boolean(event.data.scalar.value[0] == 'T');
    }
    yaml_event_delete(&event);
    if (value != NULL && s->anchors != NULL && strcmp(key, "<<") == 0)
        return yaml_merge(s, &key_event->start_mark, merged, value);
    return value != NULL && json_object_set_new(object, key, value) == 0;
}

static json_t *
yaml_mapping(struct yaml_source *s)
{
    json_t *object = json_object();
    json_auto_t *merged = json_object();

    for (;;) {
        yaml_event_t event;
        bool ok;

        if (!yaml_event_next(s, &event))
            break;
        if (event.type == YAML_MAPPING_END_EVENT) {
            yaml_event_delete(&event);
            json_object_update_missing(object, merged);
            return object;
        }
        ok = yaml_pair(s, &event, object, merged);
        yaml_event_delete(&event);
        if (!ok)
            break;
    }
    json_decref(object);
    return NULL;
}

/* An alias counts as all that it stands for, so aliases cannot multiply.
 * Returns whether the values and their depth stay within the limits. */
static bool
yaml_count_copy(struct yaml_source *s, json_t *value, unsigned depth)
{
    bool fits =
        ++s->node_count <= yaml_nodes_max(s) && depth <= 2 * yaml_depth_max(s);
    const char *key;
    json_t *inner;
    size_t i;

    s->aliased_bytes += json_string_length(value);
    json_array_foreach (value, i, inner)
        fits = fits && yaml_count_copy(s, inner, depth + 1);
    json_object_foreach (value, key, inner) {
        s->aliased_bytes += strlen(key);
        fits = fits && yaml_count_copy(s, inner, depth + 1);
    }
    return fits;
}

static json_t *
yaml_alias(struct yaml_source *s, const yaml_event_t *event)
{
    json_t *known =
        json_object_get(s->anchors, (const char *)event->data.alias.anchor);

    if (known == NULL)
        return yaml_fail(s, &event->start_mark,
                         s->anchors == NULL
                             ? "expected a value (aliases are not supported)"
                             : "this alias has no anchor before it");
    if (!yaml_count_copy(s, known, s->depth))
        return s->node_count > yaml_nodes_max(s)
                   ? yaml_exceed(s, event, "aliases expand to",
                                 yaml_nodes_max(s), "values")
                   : yaml_exceed(s, event, "aliases nest to",
                                 2 * yaml_depth_max(s), "levels");
    if (s->aliased_bytes > YAML_ALIASED_BYTES_MAX)
        return yaml_exceed(s, event, "aliases expand to",
                           YAML_ALIASED_BYTES_MAX >> 20, "MiB of text");
    return json_deep_copy(known);
}

/* Takes the value of a foreign file that began with 'event', and returns it. */
static json_t *
yaml_note_anchor(struct yaml_source *s, const yaml_event_t *event, json_t *json)
{
    /* The events of scalars, sequences and maps all begin with it. */
    const char *anchor = (const char *)event->data.scalar.anchor;

    if (anchor != NULL)
        json_object_set(s->anchors, anchor, json);
    return json;
}

static json_t *
yaml_node(struct yaml_source *s, yaml_event_t *first)
{
    json_t *json;

    if (++s->node_count > yaml_nodes_max(s))
        return yaml_exceed(s, first, "the file has", yaml_nodes_max(s),
                           "values");
    if (s->depth >= yaml_depth_max(s))
        return yaml_exceed(s, first, "values nest to", yaml_depth_max(s),
                           "levels");
    s->depth++;
    switch (first->type) {
    case YAML_SCALAR_EVENT:
        json = yaml_scalar(s, first);
        break;
    case YAML_SEQUENCE_START_EVENT:
        json = yaml_sequence(s);
        break;
    case YAML_MAPPING_START_EVENT:
        json = yaml_mapping(s);
        break;
    case YAML_ALIAS_EVENT:
        json = yaml_alias(s, first);
        break;
    default:
        json = yaml_fail(s, &first->start_mark, "expected a value");
        break;
    }
    s->depth--;
    return json == NULL || s->anchors == NULL || first->type == YAML_ALIAS_EVENT
               ? json
               : yaml_note_anchor(s, first, json);
}

static json_t *
yaml_document(struct yaml_source *s)
{
    json_t *root = NULL;

    for (;;) {
        yaml_event_t event;
        yaml_event_type_t type;

        if (!yaml_event_next(s, &event))
            break;
        type = event.type;
        if (type == YAML_STREAM_END_EVENT && root == NULL && s->may_be_empty)
            root = json_null();
        if (type == YAML_STREAM_END_EVENT && root == NULL)
            yaml_fail(s, &event.start_mark, "the file is empty");
        if (type != YAML_STREAM_START_EVENT && type != YAML_STREAM_END_EVENT &&
            type != YAML_DOCUMENT_START_EVENT &&
            type != YAML_DOCUMENT_END_EVENT)
            root = yaml_node(s, &event);
        else if (type == YAML_DOCUMENT_START_EVENT && root != NULL)
            yaml_fail(s, &event.start_mark, "only one document a file");
        yaml_event_delete(&event);
        if (s->err->kind != ERROR_NONE || type == YAML_STREAM_END_EVENT)
            break;
    }
    if (s->err->kind == ERROR_NONE)
        return root;
    json_decref(root);
    return NULL;
}

static json_t *
yaml_parse(struct yaml_source s, struct error *err)
{
    struct error inner = {0};
    json_t *root;

    s.err = &inner;
    if (!yaml_parser_initialize(&s.parser)) {
        error_set(err, ERROR_BUG, "%s: cannot make a YAML parser", s.name);
        return NULL;
    }
    yaml_parser_set_input_string(&s.parser, (const unsigned char *)s.text,
                                 s.len);
    root = yaml_document(&s);
    yaml_parser_delete(&s.parser);
    if (root == NULL)
        *err = inner;
    return root;
}

static json_t *
yaml_load(const char *name, const char *text, size_t len, json_t *anchors,
          bool may_be_empty, struct error *err)
{
    return yaml_parse((struct yaml_source){.name = name,
                                           .text = text,
                                           .len = len,
                                           .anchors = anchors,
                                           .may_be_empty = may_be_empty},
                      err);
}

json_t *
yaml_load_schema(const char *name, const char *text, size_t len,
                 struct error *err)
{
    json_auto_t *anchors = json_object();

    return yaml_parse((struct yaml_source){.name = name,
                                           .text = text,
                                           .len = len,
                                           .anchors = anchors,
                                           .may_be_empty = true,
                                           .is_schema = true},
                      err);
}

json_t *
yaml_load_text(const char *name, const char *text, size_t len,
               struct error *err)
{
    return yaml_load(name, text, len, NULL, false, err);
}

json_t *
yaml_load_foreign(const char *path, struct error *err)
{
    size_t len;
    CLEANUP_FREE char *text = file_read(path, SCENARIO_BYTES_MAX, &len, err);
    json_auto_t *anchors = json_object();

    return text == NULL ? NULL
                        : yaml_load(path, text, len, anchors, false, err);
}

json_t *
yaml_load_manifest(const char *name, const char *text, struct error *err)
{
    json_auto_t *anchors = json_object();

    return yaml_load(name, text, strlen(text), anchors, true, err);
}

json_t *
yaml_load_file(const char *path, struct error *err)
{
    size_t len;
    CLEANUP_FREE char *text = file_read(path, SCENARIO_BYTES_MAX, &len, err);

    return text == NULL ? NULL : yaml_load_text(path, text, len, err);
}

json_t *
yaml_load_data(const char *relative, struct error *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static json_t *loaded; /* a long suite asks for a table in each row */
    CLEANUP_FREE char *path = paths_data(relative);
    json_t *copy;

    pthread_mutex_lock(&lock);
    loaded = loaded ?: json_object();
    if (json_object_get(loaded, path) == NULL)
        json_object_set_new_nocheck(loaded, path, yaml_load_file(path, err));
    copy = json_deep_copy(json_object_get(loaded, path));
    pthread_mutex_unlock(&lock);
    return copy;
}

json_t *
yaml_load_file_or_null(const char *path, struct error *err)
{
    size_t len;
    CLEANUP_FREE char *text = file_read(path, SCENARIO_BYTES_MAX, &len, err);

    if (text == NULL)
        err->kind = ERROR_CONFIG;
    return text == NULL ? NULL : yaml_load(path, text, len, NULL, true, err);
}
