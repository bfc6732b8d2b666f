/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the fields of a message, and then gives a well-known type its form.
 * Unknown fields are skipped, as are those of another wire type.
 */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <time.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "systems/requests/grpc/codec.h"

/* A field, while its records are read. */
struct decode_slot {
    json_t *value;
    /* The records of a single message merge, as if they were one. */
    bool has_parts;
    struct span parts;
    struct buf joined;
};

static bool
decode_count(struct proto_decoder *d)
{
    d->is_over_limit |= ++d->value_count > PROTO_VALUES_MAX;
    return !d->is_over_limit;
}

/* ---- single values ---- */

static json_t *
decode_text(struct span bytes, bool as_base64)
{
    SCOPED_BUF(text);

    (as_base64 ? text_put_base64 : text_put_valid)(&text, bytes.text,
                                                   bytes.len);
    return json_stringn_nocheck(buf_text(&text), text.len);
}

/* A float becomes the shortest decimal that stands for it. */
static json_t *
decode_real(enum proto_kind kind, uint64_t bits)
{
    uint32_t low = (uint32_t)bits;
    char text[32];
    double real;
    float single;

    memcpy(&real, &bits, sizeof(real));
    memcpy(&single, &low, sizeof(single));
    for (int digits = 1; kind == PROTO_FLOAT && digits <= 9; digits++) {
        snprintf(text, sizeof(text), "%.*g", digits, single);
        if ((float)(real = strtod(text, NULL)) == single)
            break;
    }
    if (!isfinite(real))
        return json_string(isnan(real) ? "NaN"
                           : real > 0  ? "Infinity"
                                       : "-Infinity");
    if (fabs(real) < 0x1p53 && (double)(json_int_t)real == real &&
        (real != 0 || !signbit(real)))
        return json_integer((json_int_t)real);
    return json_real(real);
}

static json_t *
decode_integer(const struct proto_field *f, uint64_t bits)
{
    const struct proto_traits *is = &proto_traits[f->kind];

    if (is->width == 32)
        bits = (uint32_t)bits;
    if (is->zigzags)
        bits = bits >> 1 ^ -(bits & 1);
    if (is->width == 32 && is->is_signed)
        bits = (uint64_t)(int32_t)bits;
    if (f->type != NULL && f->type->form == PROTO_AS_NULL)
        return json_null();
    for (size_t i = 0; f->type != NULL && i < f->type->field_count; i++)
        if (f->type->fields[i].number == (int32_t)bits)
            return json_string_nocheck(f->type->fields[i].name);
    return !is->is_signed && bits > INT64_MAX ? json_sprintf("%" PRIu64, bits)
                                              : json_integer((json_int_t)bits);
}

static json_t *
decode_value(struct proto_decoder *d, const struct proto_field *f,
             uint64_t bits, struct span bytes)
{
    if (!decode_count(d))
        return NULL;
    if (proto_is_message(f) && f->type != NULL)
        return proto_decode(d, f->type, bytes);
    if (proto_is_message(f) || proto_traits[f->kind].wire == PROTO_WIRE_LEN)
        return decode_text(bytes, f->kind != PROTO_STRING);
    if (f->kind == PROTO_BOOL)
        return json_boolean(bits != 0);
    return proto_traits[f->kind].width == 0 ? decode_real(f->kind, bits)
                                            : decode_integer(f, bits);
}

/* ---- fields ---- */

static json_t *
decode_default(struct proto_decoder *d, const struct proto_field *f)
{
    if (!f->is_repeated)
        return decode_value(d, f, 0, text_span(""));
    return !decode_count(d)  ? NULL
           : proto_is_map(f) ? json_object()
                             : json_array();
}

static bool
decode_add_entry(struct proto_decoder *d, const struct proto_field *f,
                 struct span bytes, json_t *map)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    json_t *entry = mempool_json(&p, proto_decode(d, f->type, bytes));
    const struct proto_field *parts = f->type->fields;

    return entry != NULL &&
           json_object_set(
               map,
               text_of(&p, json_object_get(entry, parts[0].json_name)).text,
               json_object_get(entry, parts[1].json_name)) == 0;
}

static bool
decode_add_items(struct proto_decoder *d, const struct proto_field *f,
                 struct proto_record r, json_t *all)
{
    enum proto_wire wire = proto_traits[f->kind].wire;

    if (proto_is_map(f))
        return decode_add_entry(d, f, r.bytes, all);
    if (r.wire == wire)
        return !json_array_append_new(all, decode_value(d, f, r.bits, r.bytes));
    while (proto_next_bits(&r.bytes, wire, &r.bits))
        if (json_array_append_new(all, decode_value(d, f, r.bits, r.bytes)) < 0)
            return false;
    return r.bytes.len == 0;
}

static void
decode_clear(struct decode_slot *slot)
{
    json_decref(slot->value);
    buf_release(&slot->joined);
    *slot = (struct decode_slot){0};
}

static void
decode_add_part(struct decode_slot *slot, struct span part)
{
    if (slot->has_parts) {
        slot->joined.max = SIZE_MAX / 2;
        if (slot->joined.len == 0)
            buf_append(&slot->joined, slot->parts.text, slot->parts.len);
        buf_append(&slot->joined, part.text, part.len);
        part = proto_span(&slot->joined);
    }
    slot->parts = part;
    slot->has_parts = true;
}

static bool
decode_record(struct proto_decoder *d, const struct proto_type *type,
              struct proto_record r, struct decode_slot *slots)
{
    const struct proto_field *f;
    struct decode_slot *slot;
    size_t at = 0;

    while (at < type->field_count &&
           (uint32_t)type->fields[at].number != r.number)
        at++;
    if (at == type->field_count)
        return true;
    f = &type->fields[at];
    slot = &slots[at];
    if (r.wire != proto_traits[f->kind].wire &&
        !(f->is_repeated && r.wire == PROTO_WIRE_LEN && !proto_is_message(f)))
        return true;
    if (f->is_repeated)
        return (slot->value = slot->value ?: decode_default(d, f)) != NULL &&
               decode_add_items(d, f, r, slot->value);
    for (size_t i = 0; f->oneof != 0 && i < type->field_count; i++)
        if (i != at && type->fields[i].oneof == f->oneof)
            decode_clear(&slots[i]);
    if (proto_is_message(f)) {
        decode_add_part(slot, r.bytes);
        return true;
    }
    decode_clear(slot);
    return (slot->value = decode_value(d, f, r.bits, r.bytes)) != NULL;
}

static json_t *
decode_fields(struct proto_decoder *d, const struct proto_type *type,
              struct span bytes)
{
    CLEANUP_FREE struct decode_slot *slots =
        xcalloc(type->field_count + 1, sizeof(*slots));
    json_auto_t *object = json_object();
    bool good = true;

    for (struct proto_record r; good && proto_next(&bytes, &r);)
        good = decode_record(d, type, r, slots);
    good &= bytes.len == 0;
    for (size_t i = 0; i < type->field_count; decode_clear(&slots[i++])) {
        const struct proto_field *f = &type->fields[i];
        struct decode_slot *slot = &slots[i];

        if (good && slot->has_parts)
            good = (slot->value = decode_value(d, f, 0, slot->parts)) != NULL;
        else if (good && slot->value == NULL &&
                 (!f->has_presence || type->form == PROTO_AS_MAP_ENTRY))
            good = (slot->value = decode_default(d, f)) != NULL;
        json_object_set_nocheck(object, f->json_name, slot->value);
        if (json_object_get(d->spelled, f->name) != NULL)
            json_object_set_nocheck(object, f->name, slot->value);
    }
    return good ? json_incref(object) : NULL;
}

/* ---- well-known types ---- */

/* A time out of range keeps its fields. */
static json_t *
decode_time(json_t *fields, bool is_duration)
{
    int64_t seconds = json_get_int(fields, "seconds");
    int64_t nanos = json_get_int(fields, "nanos");
    int digits = 9;
    SCOPED_BUF(text);
    struct tm t;

    if (llabs(nanos) > 999'999'999 ||
        (is_duration
             ? seconds < -PROTO_DURATION_MAX_S || seconds > PROTO_DURATION_MAX_S
             : seconds < PROTO_TIME_MIN_S || seconds > PROTO_TIME_MAX_S ||
                   nanos < 0 || gmtime_r(&(time_t){seconds}, &t) == NULL))
        return json_incref(fields);
    if (is_duration)
        buf_printf(&text, "%s%lld", seconds < 0 || nanos < 0 ? "-" : "",
                   llabs(seconds));
    else
        buf_printf(&text, "%04d-%02d-%02dT%02d:%02d:%02d", t.tm_year + 1900,
                   t.tm_mon + 1, t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec);
    for (; nanos != 0 && nanos % 1000 == 0; nanos /= 1000)
        digits -= 3;
    if (nanos != 0)
        buf_printf(&text, ".%0*lld", digits, llabs(nanos));
    buf_puts(&text, is_duration ? "s" : "Z");
    return json_string(text.data);
}

static json_t *
decode_field_mask(const json_t *paths)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    SCOPED_BUF(text);
    json_t *path;
    size_t i;

    json_array_foreach (paths, i, path)
        buf_printf(&text, "%s%s", i == 0 ? "" : ",",
                   proto_camel_case(&p, json_string_value(path)));
    return json_string(buf_text(&text));
}

static json_t *
decode_any(struct proto_decoder *d, const json_t *fields, struct span bytes)
{
    const char *url = json_get_text(fields, "typeUrl");
    const struct proto_type *type = proto_find_packed(d->schema, url);
    json_auto_t *inner =
        type == NULL ? json_incref(json_object_get(fields, "value"))
                     : proto_decode(d, type, proto_find(bytes, 2).bytes);
    json_t *any;

    if (inner == NULL)
        return NULL;
    if (bytes.len == 0)
        return json_object();
    any = json_pack("{s:s}", "@type", url);
    if (type != NULL && type->form == PROTO_AS_OBJECT)
        json_object_update(any, inner);
    else
        json_object_set(any, "value", inner);
    return any;
}

static json_t *
decode_message(struct proto_decoder *d, const struct proto_type *type,
               struct span bytes)
{
    json_auto_t *fields = decode_fields(d, type, bytes);
    json_t *first = json_object_iter_value(json_object_iter(fields));

    if (fields == NULL)
        return NULL;
    switch (type->form) {
    case PROTO_AS_ITS_FIELD:
    case PROTO_AS_VALUE:
        return json_incref(first ?: json_null());
    case PROTO_AS_ANY:
        return decode_any(d, fields, bytes);
    case PROTO_AS_TIMESTAMP:
    case PROTO_AS_DURATION:
        return decode_time(fields, type->form == PROTO_AS_DURATION);
    case PROTO_AS_FIELD_MASK:
        return decode_field_mask(first);
    default:
        return json_incref(fields);
    }
}

json_t *
proto_decode(struct proto_decoder *d, const struct proto_type *type,
             struct span bytes)
{
    json_t *value;

    d->is_over_limit |= ++d->depth > PROTO_DEPTH_MAX;
    value = decode_count(d) ? decode_message(d, type, bytes) : NULL;
    d->depth--;
    return value;
}
