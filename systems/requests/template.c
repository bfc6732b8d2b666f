/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/array.h"
#include "base/json-get.h"
#include "systems/requests/template.h"

/* Its groups are a name, a filter and the name of a secret. */
#define TEMPLATE_PLACEHOLDER                                                   \
    PATTERN("\\{\\{|\\{([\\w-]+)(?:\\|(\\w+))?\\}|\\$\\{secret:(\\w+)\\}")

enum template_escape : unsigned char { ESCAPE_NONE, ESCAPE_URL, ESCAPE_JSON };

enum template_filter : unsigned char {
    FILTER_BASE64,
    FILTER_PATH,
    FILTER_TEXT,
    FILTER_UUID,
    FILTER_JSON, /* has no name */
};

static const char *const template_filters[] = {"base64", "path", "text",
                                               "uuid"};

struct template_slot {
    size_t at; /* in the template's text */
    const char *name;
    enum template_filter filter;
    enum template_escape escape;
};

static void
template_free(void *item)
{
    struct text_template *t = item;

    buf_release(&t->text);
    json_decref(t->names);
    free(t->slots);
    free(t);
}

struct text_template *
template_new(struct mempool *p, const json_t *secrets)
{
    struct text_template *t = xcalloc(1, sizeof(*t));

    *t = (struct text_template){.pool = p,
                                .secrets = secrets,
                                .text.max = SIZE_MAX / 2,
                                .names = json_object()};
    return mempool_add(p, t, template_free);
}

bool
template_is_secret(const json_t *value)
{
    const char *name = json_get_string(value, "secret");

    return name != NULL &&
           json_object_size(value) ==
               1u + (json_object_get(value, "file") != NULL) &&
           pattern_finds(PATTERN("^(?!\\d)\\w+\\z"), name);
}

const char *
template_secret(const json_t *secrets, const char *name)
{
    return json_get_string(secrets, name) ?: getenv(name) ?: "";
}

/* ---- encoding ---- */

static void
template_escape(struct buf *out, struct span text, enum template_escape escape)
{
    if (escape == ESCAPE_URL)
        text_put_quoted(out, text.text, text.len, "");
    else if (escape == ESCAPE_JSON)
        text_put_escaped(out, text.text, text.len);
    else
        buf_append(out, text.text, text.len);
}

static void
template_encode(struct buf *out, const json_t *value,
                enum template_filter filter, enum template_escape escape)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    char uuid[TEXT_UUID_SIZE];
    SCOPED_BUF(encoded);
    struct span text;

    if (filter == FILTER_JSON ||
        (filter == FILTER_TEXT && json_is_integer(value))) {
        text_put_json(out, value);
        return;
    }
    text = text_of(&p, value);
    if (filter == FILTER_PATH && escape == ESCAPE_URL) {
        size_t slashes = strspn(text.text, "/");

        text_put_quoted(out, text.text + slashes, text.len - slashes, "/:");
        return;
    }
    if (filter == FILTER_BASE64) {
        text_put_base64(&encoded, text.text, text.len);
        text = text_span(buf_text(&encoded));
    } else if (filter == FILTER_UUID) {
        text_uuid(text, uuid);
        text = text_span(uuid);
    }
    template_escape(out, text, escape);
}

int
template_put(const struct text_template *t, const json_t *values,
             struct buf *out, struct trouble *trouble)
{
    const char *text = buf_text(&t->text);
    size_t at = 0;

    for (size_t i = 0; i < t->slot_count; i++) {
        const struct template_slot *slot = &t->slots[i];
        const json_t *value = json_object_get(values, slot->name);

        if (value == NULL)
            return trouble_set(trouble, TROUBLE_FAILED | TROUBLE_FINAL,
                               "no argument {%s}", slot->name);
        buf_append(out, text + at, slot->at - at);
        template_encode(out, value, slot->filter, slot->escape);
        at = slot->at;
    }
    buf_append(out, text + at, t->text.len - at);
    return 0;
}

void
template_list_encodings(const json_t *string, json_t *list)
{
    for (unsigned filter = 0; filter < ARRAY_LEN(template_filters); filter++) {
        SCOPED_BUF(text);

        template_encode(&text, string, filter, ESCAPE_URL);
        json_array_append_new(list, json_string_nocheck(buf_text(&text)));
    }
}

/* ---- parsing ---- */

static void
template_add_slot(struct text_template *t, struct span name,
                  enum template_filter filter, enum template_escape escape)
{
    const char *copy = mempool_copy(t->pool, name.text, name.len);

    ARRAY_GROW(t->slots, t->slot_count, t->slot_cap, 4);
    t->slots[t->slot_count++] =
        (struct template_slot){t->text.len, copy, filter, escape};
    json_object_set_new_nocheck(t->names, copy, json_true());
}

static int
template_add_placeholder(struct text_template *t, const struct match *m,
                         enum template_escape escape, struct error *err)
{
    struct span filter = m->group[2].text ? m->group[2] : text_span("text");

    for (unsigned i = 0; i < ARRAY_LEN(template_filters); i++) {
        if (text_equal(filter, text_span(template_filters[i]))) {
            template_add_slot(t, m->group[1], i, escape);
            return 0;
        }
    }
    return error_set(err, ERROR_CONFIG,
                     "|%.*s: the filters are base64, path, text, uuid",
                     (int)filter.len, filter.text);
}

/* 'values' encodes what is inserted, and 'literal' the text around it. */
static int
template_add_text(struct text_template *t, struct span source,
                  enum template_escape values, enum template_escape literal,
                  struct error *err)
{
    const char *rest = source.text, *end = source.text + source.len;

    for (struct match m = {0};
         pattern_next(TEMPLATE_PLACEHOLDER, source.text, source.len, &m);) {
        struct span secret = m.group[3];

        template_escape(&t->text,
                        (struct span){rest, (size_t)(m.group[0].text - rest)},
                        literal);
        rest = source.text + m.end;
        if (secret.text != NULL)
            template_escape(&t->text,
                            text_span(template_secret(
                                t->secrets, mempool_copy(t->pool, secret.text,
                                                         secret.len))),
                            values);
        else if (m.group[1].text == NULL)
            template_escape(&t->text, text_span("{"), literal);
        else if (template_add_placeholder(t, &m, values, err) < 0)
            return -1;
    }
    template_escape(&t->text, (struct span){rest, (size_t)(end - rest)},
                    literal);
    return 0;
}

static bool
template_begins_with_name(struct span source, struct match *ret)
{
    *ret = (struct match){0};
    return source.len > 0 && source.text[0] == '{' &&
           pattern_next(TEMPLATE_PLACEHOLDER, source.text, source.len, ret) &&
           ret->group[0].text == source.text && ret->group[1].text != NULL;
}

/* A URL that the server gave is already encoded. */
static int
template_add_path(struct text_template *t, struct span source,
                  struct error *err)
{
    struct match m;

    if (template_begins_with_name(source, &m)) {
        template_add_slot(t, m.group[1], FILTER_TEXT, ESCAPE_NONE);
        source = (struct span){source.text + m.end, source.len - m.end};
    }
    return template_add_text(t, source, ESCAPE_URL, ESCAPE_NONE, err);
}

/* A list repeats its name, and a map nests as in metadata[order]. */
static int
template_add_field(struct text_template *t, const char *name,
                   const json_t *value, bool *is_first, struct error *err)
{
    const char *key;
    json_t *item;
    size_t i;

    if (json_is_object(value) && !template_is_secret(value)) {
        json_object_foreach ((json_t *)value, key, item)
            if (template_add_field(
                    t,
                    *name ? mempool_printf(t->pool, "%s[%s]", name, key) : key,
                    item, is_first, err) < 0)
                return -1;
        return 0;
    }
    json_array_foreach (value, i, item)
        if (template_add_field(t,
                               json_is_object(item)
                                   ? mempool_printf(t->pool, "%s[%zu]", name, i)
                                   : name,
                               item, is_first, err) < 0)
            return -1;
    if (json_is_array(value))
        return 0;
    buf_puts(&t->text, *is_first ? "" : "&");
    *is_first = false;
    if (template_add_text(t, text_span(name), ESCAPE_URL, ESCAPE_URL, err) < 0)
        return -1;
    buf_puts(&t->text, "=");
    return json_is_null(value) ? 0
                               : template_add_text(t, text_of(t->pool, value),
                                                   ESCAPE_URL, ESCAPE_URL, err);
}

static int
template_add_string(struct text_template *t, struct span source,
                    struct error *err)
{
    buf_puts(&t->text, "\"");
    if (template_add_text(t, source, ESCAPE_JSON, ESCAPE_JSON, err) < 0)
        return -1;
    buf_puts(&t->text, "\"");
    return 0;
}

static int
template_add_json(struct text_template *t, const json_t *source,
                  struct error *err)
{
    const char *key, *comma = "";
    struct match m;
    json_t *item;
    size_t i;

    if (json_is_string(source)) {
        struct span text = text_of(t->pool, source);

        if (!template_begins_with_name(text, &m) || m.end != text.len ||
            m.group[2].text != NULL)
            return template_add_string(t, text, err);
        template_add_slot(t, m.group[1], FILTER_JSON, ESCAPE_NONE);
    } else if (json_is_object(source)) {
        buf_puts(&t->text, "{");
        json_object_foreach ((json_t *)source, key, item) {
            buf_puts(&t->text, comma);
            comma = ",";
            if (template_add_string(t, text_span(key), err) < 0)
                return -1;
            buf_puts(&t->text, ":");
            if (template_add_json(t, item, err) < 0)
                return -1;
        }
        buf_puts(&t->text, "}");
    } else if (json_is_array(source)) {
        buf_puts(&t->text, "[");
        json_array_foreach (source, i, item) {
            buf_puts(&t->text, i == 0 ? "" : ",");
            if (template_add_json(t, item, err) < 0)
                return -1;
        }
        buf_puts(&t->text, "]");
    } else {
        text_put_json(&t->text, source);
    }
    return 0;
}

int
template_add(struct text_template *t, enum template_syntax syntax,
             const json_t *source, struct error *err)
{
    struct span text;

    if (syntax == TEMPLATE_JSON)
        return template_add_json(t, source, err);
    if (syntax == TEMPLATE_FORM)
        return template_add_field(t, "", source, &(bool){true}, err);
    text = text_word_of(t->pool, source);
    if (syntax == TEMPLATE_PATH)
        return template_add_path(t, text, err);
    if (syntax != TEMPLATE_LITERAL)
        return template_add_text(
            t, text, syntax == TEMPLATE_FORM_TEXT ? ESCAPE_URL : ESCAPE_NONE,
            ESCAPE_NONE, err);
    buf_append(&t->text, text.text, text.len);
    return 0;
}

bool
template_mentions(const json_t *source, const char *name)
{
    for (struct match m = {0};
         json_is_string(source) &&
         pattern_next(TEMPLATE_PLACEHOLDER, json_string_value(source),
                      json_string_length(source), &m);)
        if (m.group[1].text != NULL && text_equal(m.group[1], text_span(name)))
            return true;
    return false;
}

const char *
template_url_name(struct mempool *p, const json_t *path)
{
    struct match m;

    return json_is_string(path) &&
                   template_begins_with_name(text_of(p, path), &m)
               ? mempool_copy(p, m.group[1].text, m.group[1].len)
               : NULL;
}
