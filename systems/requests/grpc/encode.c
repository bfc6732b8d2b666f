/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the form of a well-known type into its fields, and writes those. */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <time.h>

#include "base/json-get.h"
#include "systems/requests/grpc/codec.h"

struct encoder {
    const struct proto_schema *schema;
    bool is_template, is_too_deep;
    unsigned depth;
    struct mempool pool;
    struct error *err;
};

static int encode_message(struct encoder *e, const struct proto_type *type,
                          const json_t *value, struct buf *out);

/* Any value can fill a lone placeholder. Otherwise the result is text. */
static bool
encode_is_open(const struct encoder *e, const char *text, bool alone)
{
    return e->is_template && text != NULL &&
           pattern_finds(alone ? PATTERN("^\\{[\\w-]+\\}\\z")
                               : PATTERN("\\{[\\w|:-]+\\}"),
                         text);
}

static int
encode_mistype(struct encoder *e, const char *wanted, const json_t *value)
{
    return error_set(e->err, ERROR_CONFIG, "it must be %s, not %s", wanted,
                     json_is_object(value)   ? "a map"
                     : json_is_array(value)  ? "a list"
                     : json_is_string(value) ? "this text"
                                             : text_of(&e->pool, value).text);
}

/* ---- single values ---- */

bool
proto_put_from_base64(struct buf *out, struct span text)
{
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                 "abcdefghijklmnopqrstuvwxyz0123456789+/";
    unsigned bits = 0, count = 0;

    for (int i = 0; i < 2 && text.len > 0 && text.text[text.len - 1] == '=';
         i++)
        text.len--;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.text[i];
        const char *at = memchr(digits,
                                c == '-'   ? '+'
                                : c == '_' ? '/'
                                           : c,
                                64);

        if (at == NULL)
            return false;
        bits = (bits << 6 | (unsigned)(at - digits)) & 0xffff;
        if ((count += 6) >= 8)
            buf_append(out, &(uint8_t){(uint8_t)(bits >> (count -= 8))}, 1);
    }
    return count < 6;
}

static bool
encode_read_real(const json_t *value, double *ret)
{
    const char *text = json_string_value(value);

    *ret = text == NULL ? json_number_value(value) : strtod(text, NULL);
    return text == NULL
               ? json_is_number(value)
               : text_is_among(text, "NaN Infinity -Infinity") ||
                     (isfinite(*ret) &&
                      pattern_finds(
                          PATTERN(
                              "^-?[0-9]+(?:\\.[0-9]+)?(?:[eE][-+]?[0-9]+)?\\z"),
                          text));
}

/* Reads the sign and the magnitude, from a number or from text. */
static bool
encode_read_whole(const json_t *value, bool *ret_negative, uint64_t *ret)
{
    const char *text = json_string_value(value) ?: "";
    bool minus = text[0] == '-';
    double real;

    if (json_is_integer(value)) {
        *ret = (uint64_t)json_integer_value(value);
        minus = json_integer_value(value) < 0;
        *ret = minus ? -*ret : *ret;
    } else if (text_is_digits(text_span(text + minus))) {
        errno = 0;
        *ret = strtoull(text + minus, NULL, 10);
        if (errno != 0)
            return false;
    } else if (encode_read_real(value, &real) && fabs(real) <= 0x1p53 &&
               (double)(int64_t)real == real) {
        minus = real < 0;
        *ret = (uint64_t)fabs(real);
    } else {
        return false;
    }
    *ret_negative = minus && *ret != 0;
    return true;
}

static int
encode_integer(struct encoder *e, const struct proto_field *f,
               const json_t *value, uint64_t *ret)
{
    const struct proto_traits *is = &proto_traits[f->kind];
    uint64_t max = UINT64_MAX >> (64 - is->width + is->is_signed), size;
    const struct proto_field *named;
    bool negative;

    if (f->type != NULL && f->type->form == PROTO_AS_NULL &&
        json_is_null(value))
        return 0;
    if (encode_read_whole(value, &negative, &size) &&
        (negative ? is->is_signed && size - 1 <= max : size <= max)) {
        *ret = is->zigzags ? (size << 1) - negative : negative ? -size : size;
        return 0;
    }
    if (f->type == NULL || !json_is_string(value))
        return encode_mistype(
            e,
            f->type != NULL
                ? mempool_printf(&e->pool, "a value of %s", f->type->name)
                : mempool_printf(&e->pool, "an integer (%s)", is->name),
            value);
    named = proto_find_field(f->type, json_string_value(value), e->err);
    *ret = named == NULL ? 0 : (uint64_t)named->number;
    return named == NULL ? -1 : 0;
}

static int
encode_real(struct encoder *e, enum proto_kind kind, const json_t *value,
            uint64_t *ret)
{
    double real;
    uint32_t low;

    if (!encode_read_real(value, &real) ||
        (kind == PROTO_FLOAT && isfinite(real) && !isfinite((float)real)))
        return encode_mistype(
            e, kind == PROTO_FLOAT ? "a number (float)" : "a number", value);
    memcpy(ret, &real, sizeof(real));
    memcpy(&low, &(float){(float)real}, sizeof(low));
    *ret = kind == PROTO_FLOAT ? low : *ret;
    return 0;
}

/* A value has bits or bytes, as its wire type says. */
static int
encode_value(struct encoder *e, const struct proto_field *f,
             const json_t *value, uint64_t *bits, struct buf *bytes)
{
    struct span text;

    if (proto_is_message(f) && f->type == NULL)
        return error_set(e->err, ERROR_CONFIG,
                         "the schema lacks the message %s", f->type_name);
    if (proto_is_message(f))
        return encode_message(e, f->type, value, bytes);
    if (encode_is_open(e, json_string_value(value), false))
        return 0;
    switch (f->kind) {
    case PROTO_STRING:
        if (!json_is_string(value) && !json_is_integer(value))
            return encode_mistype(e, "text", value);
        text = text_of(&e->pool, value);
        buf_append(bytes, text.text, text.len);
        return 0;
    case PROTO_BYTES:
        return json_is_string(value) &&
                       proto_put_from_base64(bytes, text_of(&e->pool, value))
                   ? 0
                   : encode_mistype(e, "bytes in base64, as '{key|base64}'",
                                    value);
    case PROTO_BOOL:
        *bits = json_is_true(value) || json_string_is(value, "true");
        return *bits || json_is_false(value) || json_string_is(value, "false")
                   ? 0
                   : encode_mistype(e, "true or false", value);
    case PROTO_DOUBLE:
    case PROTO_FLOAT:
        return encode_real(e, f->kind, value, bits);
    default:
        return encode_integer(e, f, value, bits);
    }
}

/* ---- fields ---- */

static int
encode_record(struct encoder *e, const struct proto_field *f,
              const json_t *value, bool even_default, struct buf *out)
{
    struct proto_record r = {.number = (uint32_t)f->number,
                             .wire = proto_traits[f->kind].wire};
    SCOPED_BUF(bytes);

    if (encode_value(e, f, value, &r.bits, &bytes) < 0)
        return -1;
    r.bytes = proto_span(&bytes);
    if (f->is_packed)
        proto_put_bits(out, r.wire, r.bits);
    else if (even_default || r.bits != 0 || bytes.len > 0)
        proto_put(out, r);
    return 0;
}

static int
encode_map(struct encoder *e, const struct proto_field *f, const json_t *map,
           struct buf *out)
{
    const char *key;
    json_t *item;

    if (!json_is_object(map))
        return encode_mistype(e, "a map", map);
    json_object_foreach ((json_t *)map, key, item) {
        SCOPED_BUF(entry);

        if (encode_record(e, &f->type->fields[0],
                          mempool_string(&e->pool, key, strlen(key)), true,
                          &entry) < 0 ||
            encode_record(e, &f->type->fields[1], item, true, &entry) < 0)
            return error_wrap_key(e->err, key);
        proto_put_bytes(out, (uint32_t)f->number, proto_span(&entry));
    }
    return 0;
}

static int
encode_field(struct encoder *e, const struct proto_field *f,
             const json_t *value, struct buf *out)
{
    SCOPED_BUF(packed);
    json_t *item;
    size_t i;

    if (encode_is_open(e, json_string_value(value), true))
        return 0;
    if (!f->is_repeated)
        return encode_record(e, f, value, f->has_presence, out);
    if (proto_is_map(f))
        return encode_map(e, f, value, out);
    if (!json_is_array(value))
        return encode_mistype(e, "a list", value);
    json_array_foreach (value, i, item) {
        if (encode_record(e, f, item, true, f->is_packed ? &packed : out) < 0) {
            error_wrap(e->err, "item %zu", i + 1);
            return error_at_index(e->err, i);
        }
    }
    if (packed.len > 0)
        proto_put_bytes(out, (uint32_t)f->number, proto_span(&packed));
    return 0;
}

/* Null leaves a field unset, unless it is a value of the field's type. */
static bool
encode_is_unset(const struct proto_field *f, const json_t *value)
{
    return json_is_null(value) && (f->is_repeated || f->type == NULL ||
                                   (f->type->form != PROTO_AS_VALUE &&
                                    f->type->form != PROTO_AS_NULL));
}

static int
encode_fields(struct encoder *e, const struct proto_type *type,
              const json_t *fields, struct buf *out)
{
    const char **given =
        mempool_alloc(&e->pool, type->field_count, sizeof(*given));
    const char *name;
    json_t *value;

    if (!json_is_object(fields))
        return encode_mistype(
            e, mempool_printf(&e->pool, "a map (%s)", type->name), fields);
    json_object_foreach ((json_t *)fields, name, value) {
        const struct proto_field *f = proto_find_field(type, name, e->err);

        if (f == NULL)
            return error_at(e->err, name);
        if (encode_is_unset(f, value))
            continue;
        for (size_t i = 0; i < type->field_count; i++)
            if (given[i] != NULL &&
                (&type->fields[i] == f ||
                 (f->oneof != 0 && type->fields[i].oneof == f->oneof)))
                return error_key(e->err, name, "%s has '%s' or '%s', not both",
                                 type->name, given[i], name);
        given[f - type->fields] = name;
        if (encode_field(e, f, value, out) < 0)
            return error_wrap_key(e->err, name);
    }
    return 0;
}

/* ---- well-known types ---- */

static json_int_t
encode_nanos(struct span fraction)
{
    json_int_t nanos = 0;

    for (size_t i = 0; i < 9; i++)
        nanos = nanos * 10 + (i < fraction.len ? fraction.text[i] - '0' : 0);
    return nanos;
}

static json_t *
encode_parse_duration(const char *text)
{
    struct match m = {0};
    json_int_t seconds = strtoll(text, NULL, 10);

    if (!pattern_next(PATTERN("^-?[0-9]{1,12}(?:\\.([0-9]{1,9}))?s\\z"), text,
                      strlen(text), &m) ||
        llabs(seconds) > PROTO_DURATION_MAX_S)
        return NULL;
    return json_pack("{s:I, s:I}", "seconds", seconds, "nanos",
                     (text[0] == '-' ? -1 : 1) * encode_nanos(m.group[1]));
}

static json_t *
encode_parse_timestamp(const char *text)
{
    struct match m = {0};
    struct tm t = {0};
    json_int_t seconds, offset_s;
    int day;

    if (!pattern_next(PATTERN("^[-0-9]{10}T[:0-9]{8}(?:\\.([0-9]{1,9}))?"
                              "(?:Z|([-+])([0-9]{2}):([0-9]{2}))\\z"),
                      text, strlen(text), &m) ||
        strptime(text, "%Y-%m-%dT%H:%M:%S", &t) != text + 19)
        return NULL;
    day = t.tm_mday;
    seconds = timegm(&t);
    if (m.group[2].text != NULL) {
        offset_s = strtoll(m.group[3].text, NULL, 10) * 3600 +
                   strtoll(m.group[4].text, NULL, 10) * 60;
        seconds += m.group[2].text[0] == '-' ? offset_s : -offset_s;
    }
    if (t.tm_mday != day || seconds < PROTO_TIME_MIN_S ||
        seconds > PROTO_TIME_MAX_S)
        return NULL;
    return json_pack("{s:I, s:I}", "seconds", seconds, "nanos",
                     encode_nanos(m.group[1]));
}

static json_t *
encode_parse_field_mask(const char *text)
{
    json_t *paths = json_array();

    for (bool more = *text != '\0'; more; more = *text++ == ',') {
        SCOPED_BUF(path);

        for (; *text != '\0' && *text != ','; text++)
            buf_printf(&path, *text >= 'A' && *text <= 'Z' ? "_%c" : "%c",
                       isascii(*text) ? tolower(*text) : *text);
        json_array_append_new(paths, json_string(buf_text(&path)));
    }
    return json_pack("{s:o}", "paths", paths);
}

/* The fields themselves may stand for the text. */
static int
encode_parsed(struct encoder *e, const struct proto_type *type,
              const json_t *value, json_t *(*parse)(const char *),
              const char *wanted, struct buf *out)
{
    const char *text = json_string_value(value);
    const json_t *fields =
        text == NULL ? value : mempool_json(&e->pool, parse(text));

    if (encode_is_open(e, text, false))
        return 0;
    return json_is_object(fields) ? encode_fields(e, type, fields, out)
                                  : encode_mistype(e, wanted, value);
}

static int
encode_any(struct encoder *e, const json_t *any, struct buf *out)
{
    const char *url = json_get_string(any, "@type");
    const struct proto_type *type = proto_find_packed(e->schema, url ?: "");
    json_t *inner = mempool_merge(&e->pool, any, NULL);
    SCOPED_BUF(bytes);

    if (json_is_object(any) && json_object_size(any) == 0)
        return 0;
    if (url == NULL)
        return error_set(e->err, ERROR_CONFIG, "it must be a map with '@type'");
    if (type == NULL)
        return error_key(e->err, "@type", "the schema lacks the message %.200s",
                         url);
    json_object_del(inner, "@type");
    if (type->form != PROTO_AS_OBJECT)
        inner = json_object_get(any, "value") ?: json_null();
    if (encode_message(e, type, inner, &bytes) < 0)
        return -1;
    proto_put_bytes(out, 1, text_span(url));
    if (bytes.len > 0)
        proto_put_bytes(out, 2, proto_span(&bytes));
    return 0;
}

static int
encode_form(struct encoder *e, const struct proto_type *type,
            const json_t *value, struct buf *out)
{
    static const unsigned char value_fields[] = {
        [JSON_NULL] = 0,   [JSON_INTEGER] = 1, [JSON_REAL] = 1,
        [JSON_STRING] = 2, [JSON_TRUE] = 3,    [JSON_FALSE] = 3,
        [JSON_OBJECT] = 4, [JSON_ARRAY] = 5};

    switch (type->form) {
    case PROTO_AS_ITS_FIELD:
        return encode_field(e, &type->fields[0], value, out);
    case PROTO_AS_VALUE:
        return encode_field(e, &type->fields[value_fields[json_typeof(value)]],
                            value, out);
    case PROTO_AS_ANY:
        return encode_any(e, value, out);
    case PROTO_AS_TIMESTAMP:
        return encode_parsed(e, type, value, encode_parse_timestamp,
                             "a time such as 2030-01-31T12:00:00Z", out);
    case PROTO_AS_DURATION:
        return encode_parsed(e, type, value, encode_parse_duration,
                             "a duration such as 1.5s", out);
    case PROTO_AS_FIELD_MASK:
        return encode_parsed(e, type, value, encode_parse_field_mask,
                             "fields such as 'name,owner.id'", out);
    default:
        return encode_fields(e, type, value, out);
    }
}

static int
encode_message(struct encoder *e, const struct proto_type *type,
               const json_t *value, struct buf *out)
{
    int rc;

    if (encode_is_open(e, json_string_value(value), true))
        return 0;
    if ((e->is_too_deep = e->depth == PROTO_DEPTH_MAX))
        return error_set(e->err, ERROR_CONFIG, "too deep");
    e->depth++;
    rc = encode_form(e, type, value, out);
    e->depth--;
    return rc;
}

static int
encode_whole(struct encoder e, const struct proto_type *type,
             const json_t *value, struct buf *out)
{
    int rc = encode_message(&e, type, value, out);

    mempool_release(&e.pool);
    if (!e.is_too_deep)
        return rc;
    *e.err = (struct error){0}; /* its path would leave no room for the cause */
    return error_set(e.err, ERROR_CONFIG, "messages nest more than %u deep",
                     PROTO_DEPTH_MAX);
}

int
proto_encode(const struct proto_schema *s, const struct proto_type *type,
             const json_t *value, struct buf *out, struct error *err)
{
    return encode_whole((struct encoder){.schema = s, .err = err}, type, value,
                        out);
}

int
proto_check_template(const struct proto_schema *s,
                     const struct proto_type *type, const json_t *value,
                     struct error *err)
{
    SCOPED_BUF(unused);

    return encode_whole(
        (struct encoder){.schema = s, .is_template = true, .err = err}, type,
        value, &unused);
}
