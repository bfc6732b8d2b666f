/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A value begins with a byte that says what it is, or is the value itself.
 * Tagged values are a tag and so many components; a tag that was there before
 * is told by its number, and so is a value that the writer had cached.
 *
 * Failure modes: bytes that end in the middle, unknown codes, and numbers of
 * what was never there.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/formats/fressian.h"
#include "base/array.h"
#include "base/parse.h"

enum code {
    CODE_VALUE_PACKED = 0x80,  /* 32 of them */
    CODE_STRUCT_PACKED = 0xa0, /* 16 */
    CODE_ARRAYS = 0xb0,        /* long, double, boolean, int, float, object */
    CODE_MAP = 0xc0,
    CODE_SET = 0xc1,
    CODE_UUID = 0xc3,
    CODE_REGEX = 0xc4,
    CODE_URI = 0xc5,
    CODE_BIGINT = 0xc6,
    CODE_BIGDEC = 0xc7,
    CODE_INST = 0xc8,
    CODE_SYMBOL = 0xc9,
    CODE_KEYWORD = 0xca,
    CODE_GET_VALUE = 0xcc,
    CODE_PUT_VALUE = 0xcd,
    CODE_FOOTER = 0xcf,
    CODE_BYTES_PACKED = 0xd0, /* 8 */
    CODE_BYTES_CHUNK = 0xd8,
    CODE_BYTES = 0xd9,
    CODE_STRING_PACKED = 0xda, /* 8 */
    CODE_STRING_CHUNK = 0xe2,
    CODE_STRING = 0xe3,
    CODE_LIST_PACKED = 0xe4, /* 8 */
    CODE_LIST = 0xec,
    CODE_CLOSED_LIST = 0xed,
    CODE_OPEN_LIST = 0xee,
    CODE_NEW_STRUCT = 0xef,
    CODE_STRUCT = 0xf0,
    CODE_TRUE = 0xf5,
    CODE_FALSE = 0xf6,
    CODE_NULL = 0xf7,
    CODE_INT = 0xf8,
    CODE_FLOAT = 0xf9,
    CODE_DOUBLE = 0xfa,
    CODE_DOUBLE_0 = 0xfb,
    CODE_DOUBLE_1 = 0xfc,
    CODE_END = 0xfd,
    CODE_RESET = 0xfe,
    CODE_MINUS_1 = 0xff,
};

#define FOOTER_BYTES 15 /* behind its first */

static enum parsed fressian_any(struct fressian *f, struct tree *ret,
                                int depth);

void
fressian_init(struct fressian *f, const void *bytes, size_t len)
{
    memset(f, 0, sizeof(*f));
    f->p = bytes;
    f->end = f->p + len;
    parse_init(&f->parse);
    parse_begin(&f->parse, "", 0, true);
}

void
fressian_release(struct fressian *f)
{
    parse_release(&f->parse);
    free(f->values);
    free(f->structs);
}

static enum parsed
ends(struct fressian *f)
{
    return parse_fail(&f->parse, "ends in the middle of a value");
}

/* Big endian; false: they are not there. */
static bool
raw(struct fressian *f, unsigned bytes, uint64_t *ret)
{
    *ret = 0;
    if ((size_t)(f->end - f->p) < bytes)
        return false;
    while (bytes-- > 0)
        *ret = *ret << 8 | *f->p++;
    return true;
}

/* Small numbers have their highest bits in the code. */
static enum parsed
integer(struct fressian *f, unsigned code, struct tree *ret)
{
    static const struct {
        unsigned until, zero, bytes;
    } packed[] = {{0x60, 0x50, 1}, {0x70, 0x68, 2}, {0x74, 0x72, 3},
                  {0x78, 0x76, 4}, {0x7c, 0x7a, 5}, {0x80, 0x7e, 6}};
    uint64_t low;
    unsigned i = 0;

    *ret = (struct tree){.kind = TREE_INT, .integer = (int64_t)code};
    if (code < 0x40)
        return PARSED;
    if (code == CODE_MINUS_1) {
        ret->integer = -1;
        return PARSED;
    }
    if (code == CODE_INT) {
        if (!raw(f, 8, &low))
            return ends(f);
        ret->integer = (int64_t)low;
        return PARSED;
    }
    while (code >= packed[i].until)
        i++;
    if (!raw(f, packed[i].bytes, &low))
        return ends(f);
    low |= ((uint64_t)code - packed[i].zero) << 8 * packed[i].bytes;
    ret->integer = (int64_t)low;
    return PARSED;
}

/* A length, or the number of something. */
static bool
count_of(struct fressian *f, uint32_t *ret)
{
    struct tree n;

    if (f->p == f->end || (*f->p >= 0x80 && *f->p != CODE_INT) ||
        integer(f, *f->p++, &n) != PARSED || n.integer < 0 ||
        n.integer > UINT32_MAX)
        return false;
    *ret = (uint32_t)n.integer;
    return true;
}

/* ---- text and bytes ---- */

/* Java writes characters beyond U+FFFF as two halves of three bytes each. */
static uint32_t
join_halves(char *text, uint32_t len)
{
    const unsigned char *p = (const unsigned char *)text, *end = p + len;
    char *to = text;

    while (p < end) {
        if (end - p >= 6 && p[0] == 0xed && p[1] >= 0xa0 && p[1] < 0xb0 &&
            p[3] == 0xed && p[4] >= 0xb0) {
            unsigned high = (p[1] & 0xfu) << 6 | (p[2] & 0x3fu);
            unsigned low = (p[4] & 0xfu) << 6 | (p[5] & 0x3fu);

            to += utf8_put(0x10000 + (high << 10) + low, to);
            p += 6;
        } else {
            *to++ = (char)*p++;
        }
    }
    *to = '\0';
    return (uint32_t)(to - text);
}

static bool
is_string(unsigned code)
{
    return code >= CODE_STRING_PACKED && code <= CODE_STRING;
}

/* Chunks up to one that is none; bytes come the same way as text. */
static enum parsed
text(struct fressian *f, unsigned code, struct tree *ret)
{
    bool string = is_string(code);
    unsigned packed = string ? CODE_STRING_PACKED : CODE_BYTES_PACKED;
    unsigned chunk = string ? CODE_STRING_CHUNK : CODE_BYTES_CHUNK;
    char *all = parse_alloc(&f->parse, 1);
    uint32_t len = 0, n;

    for (;; code = *f->p++) {
        char *more;

        if (code < packed || code > chunk + 1)
            return parse_fail(&f->parse, "a text with something else in it");
        n = code - packed;
        if (code >= chunk && !count_of(f, &n))
            return ends(f);
        if ((size_t)(f->end - f->p) < n || n > UINT32_MAX - 1 - len)
            return ends(f);
        more = parse_alloc(&f->parse, (size_t)len + n + 1);
        memcpy(more, all, len);
        memcpy(more + len, f->p, n);
        all = more;
        len += n;
        f->p += n;
        if (code != chunk)
            break;
        if (f->p == f->end)
            return ends(f);
    }
    all[len] = '\0';
    *ret = (struct tree){.kind = TREE_STRING, .text = all};
    ret->count = string ? join_halves(all, len) : len;
    return !string || utf8_valid(all, ret->count)
               ? PARSED
               : parse_fail(&f->parse, "a string that is not UTF-8");
}

/* ---- lists ---- */

static enum parsed
list(struct fressian *f, unsigned code, struct tree *ret, int depth)
{
    uint32_t base = f->parse.stack_count, n = code - CODE_LIST_PACKED;
    bool counted = code <= CODE_LIST;

    if (code == CODE_LIST && !count_of(f, &n))
        return ends(f);
    for (uint32_t i = 0; !counted || i < n; i++) {
        struct tree item;
        enum parsed status;

        if (!counted && f->p < f->end && *f->p == CODE_END) {
            f->p++;
            break;
        }
        if (code == CODE_OPEN_LIST && f->p == f->end)
            break;
        status = fressian_any(f, &item, depth);
        if (status != PARSED)
            return status == PARSED_END ? ends(f) : status;
        parse_push(&f->parse, &item);
    }
    return parse_close(&f->parse, TREE_LIST, base, ret);
}

/* ---- tags ---- */

/* [namespace name] as the text of a keyword. */
static void
keyword(struct fressian *f, const struct tree *parts, struct tree *ret)
{
    const struct tree *space = &parts[0], *name = &parts[1];
    bool both = space->kind == TREE_STRING;
    size_t len = name->kind == TREE_STRING ? name->count : 0;
    size_t before = both ? (size_t)space->count + 1 : 0;
    char *all = parse_alloc(&f->parse, before + len + 1);

    if (both) {
        memcpy(all, space->text, space->count);
        all[space->count] = '/';
    }
    if (len > 0)
        memcpy(all + before, name->text, len);
    all[before + len] = '\0';
    *ret =
        (struct tree){.kind = TREE_KEYWORD, .count = (uint32_t)(before + len)};
    ret->text = all;
}

/* Big endian, signed; those with more than 64 bits stay text, in hex. */
static void
big_integer(struct fressian *f, const struct tree *bytes, struct tree *ret)
{
    const unsigned char *p = (const unsigned char *)bytes->text;
    char *hex;

    *ret = (struct tree){.kind = TREE_INT};
    if (bytes->kind != TREE_STRING || bytes->count == 0)
        return;
    if (bytes->count <= 8) {
        uint64_t n = (p[0] & 0x80) != 0 ? UINT64_MAX : 0;

        for (uint32_t i = 0; i < bytes->count; i++)
            n = n << 8 | p[i];
        ret->integer = (int64_t)n;
        return;
    }
    hex = parse_alloc(&f->parse, 2 * (size_t)bytes->count + 3);
    memcpy(hex, "0x", 3);
    for (uint32_t i = 0; i < bytes->count; i++)
        snprintf(hex + 2 + 2 * (size_t)i, 3, "%02x", p[i]);
    *ret = (struct tree){.kind = TREE_KEYWORD, .count = 2 + 2 * bytes->count};
    ret->text = hex;
}

static struct tree
word(const char *name)
{
    return (struct tree){
        .kind = TREE_KEYWORD, .count = (uint32_t)strlen(name), .text = name};
}

/* [k v k v ...] as a map.  Keys that differ in Clojure may be equal as trees,
 * so a duplicate key does not mean corruption. */
static enum parsed
map(struct fressian *f, const struct tree *pairs, struct tree *ret)
{
    uint32_t count = pairs->kind == TREE_LIST ? pairs->count : 0;

    if (count % 2 != 0)
        return parse_fail(&f->parse, "a map has a key without a value");
    *ret = (struct tree){.kind = TREE_MAP, .count = count / 2};
    ret->items = count == 0 ? pairs : pairs->items;
    return PARSED;
}

/* Jepsen's operations are seven fields, the last a map of all others.  That map
 * often repeats some of the first six, which count. */
static enum parsed
operation(struct fressian *f, const struct tree *fields, struct tree *ret)
{
    static const char *const names[] = {"index",   "time", "type",
                                        "process", "f",    "value"};
    const struct tree *more = &fields[6];
    uint32_t base = f->parse.stack_count;

    for (unsigned i = 0; i < ARRAY_LEN(names); i++) {
        struct tree name = word(names[i]);

        parse_push(&f->parse, &name);
        parse_push(&f->parse, &fields[i]);
    }
    for (uint32_t i = 0; more->kind == TREE_MAP && i < more->count; i++) {
        const struct tree *key = &more->items[2 * i];
        bool repeated = false;

        for (unsigned k = 0; k < ARRAY_LEN(names); k++)
            repeated |= tree_is(key, names[k]);
        if (repeated)
            continue;
        parse_push(&f->parse, key);
        parse_push(&f->parse, key + 1);
    }
    return parse_close(&f->parse, TREE_MAP, base, ret);
}

static enum parsed
tagged(struct fressian *f, const struct tree *tag, uint32_t count,
       struct tree *ret, int depth)
{
    uint32_t base = f->parse.stack_count;
    struct tree all;
    enum parsed status;

    for (uint32_t i = 0; i < count; i++) {
        struct tree item;

        status = fressian_any(f, &item, depth);
        if (status != PARSED)
            return status == PARSED_END ? ends(f) : status;
        parse_push(&f->parse, &item);
    }
    status = parse_close(&f->parse, TREE_LIST, base, &all);
    if (status != PARSED)
        return status;
    if (tree_is(tag, "map") && count == 1)
        return map(f, &all.items[0], ret);
    if (tree_is(tag, "jepsen.history.Op") && count == 7)
        return operation(f, all.items, ret);
    if ((tree_is(tag, "key") || tree_is(tag, "sym")) && count == 2)
        keyword(f, all.items, ret);
    else if (tree_is(tag, "bigint") && count == 1)
        big_integer(f, &all.items[0], ret);
    else if (tree_is(tag, FRESSIAN_BLOCK_REF) || count != 1)
        *ret = all;
    else
        *ret = all.items[0];
    return PARSED;
}

/* Tags that have a code of their own. */
static enum parsed
short_tag(struct fressian *f, unsigned code, struct tree *ret, int depth)
{
    static const struct {
        unsigned code;
        const char *name;
        uint32_t count;
    } tags[] = {
        {CODE_MAP, "map", 1},       {CODE_SET, "set", 1},
        {CODE_UUID, "uuid", 1},     {CODE_REGEX, "regex", 1},
        {CODE_URI, "uri", 1},       {CODE_BIGINT, "bigint", 1},
        {CODE_BIGDEC, "bigdec", 2}, {CODE_INST, "inst", 1},
        {CODE_SYMBOL, "sym", 2},    {CODE_KEYWORD, "key", 2},
    };

    for (unsigned i = 0; i < ARRAY_LEN(tags); i++)
        if (tags[i].code == code) {
            struct tree tag = word(tags[i].name);

            return tagged(f, &tag, tags[i].count, ret, depth);
        }
    return parse_fail(&f->parse, "an unknown code");
}

/* So many numbers, whatever their type. */
static enum parsed
array(struct fressian *f, struct tree *ret, int depth)
{
    uint32_t base = f->parse.stack_count, n;

    if (!count_of(f, &n))
        return ends(f);
    for (uint32_t i = 0; i < n; i++) {
        struct tree item;

        if (fressian_any(f, &item, depth) != PARSED)
            return ends(f);
        parse_push(&f->parse, &item);
    }
    return parse_close(&f->parse, TREE_LIST, base, ret);
}

static enum parsed
new_struct(struct fressian *f, struct tree *ret, int depth)
{
    struct fressian_struct s;
    enum parsed status = fressian_any(f, &s.tag, depth);

    if (status != PARSED)
        return status == PARSED_END ? ends(f) : status;
    if (!count_of(f, &s.fields))
        return ends(f);
    ARRAY_GROW(f->structs, f->struct_count, f->struct_cap, 16);
    f->structs[f->struct_count++] = s;
    return tagged(f, &s.tag, s.fields, ret, depth);
}

static enum parsed
old_struct(struct fressian *f, uint32_t i, struct tree *ret, int depth)
{
    struct fressian_struct s;

    if (i >= f->struct_count)
        return parse_fail(&f->parse, "a tag that was not there before");
    s = f->structs[i];
    return tagged(f, &s.tag, s.fields, ret, depth);
}

/* Its number is taken before what is in it takes others. */
static enum parsed
put_value(struct fressian *f, struct tree *ret, int depth)
{
    uint32_t i = f->value_count++;
    enum parsed status;

    ARRAY_GROW(f->values, i, f->value_cap, 64);
    f->values[i] = (struct tree){0};
    status = fressian_any(f, ret, depth);
    if (status == PARSED)
        f->values[i] = *ret;
    return status == PARSED_END ? ends(f) : status;
}

static enum parsed
get_value(struct fressian *f, uint32_t i, struct tree *ret)
{
    if (i >= f->value_count)
        return parse_fail(&f->parse, "a value that was not there before");
    *ret = f->values[i];
    return PARSED;
}

static enum parsed
real(struct fressian *f, unsigned code, struct tree *ret)
{
    uint64_t bits = 0;
    float narrow;
    uint32_t half;

    *ret = (struct tree){.kind = TREE_REAL, .real = code == CODE_DOUBLE_1};
    if (code == CODE_DOUBLE) {
        if (!raw(f, 8, &bits))
            return ends(f);
        memcpy(&ret->real, &bits, sizeof(bits));
    } else if (code == CODE_FLOAT) {
        if (!raw(f, 4, &bits))
            return ends(f);
        half = (uint32_t)bits;
        memcpy(&narrow, &half, sizeof(half));
        ret->real = (double)narrow;
    }
    return PARSED;
}

/* What refers to something else, or stands between values. */
static enum parsed
other(struct fressian *f, unsigned code, struct tree *ret, int depth)
{
    uint32_t n = 0;

    switch (code) {
    case CODE_GET_VALUE:
        return count_of(f, &n) ? get_value(f, n, ret) : ends(f);
    case CODE_PUT_VALUE:
        return put_value(f, ret, depth);
    case CODE_NEW_STRUCT:
        return new_struct(f, ret, depth);
    case CODE_STRUCT:
        return count_of(f, &n) ? old_struct(f, n, ret, depth) : ends(f);
    case CODE_FOOTER:
        if (f->end - f->p < FOOTER_BYTES)
            return ends(f);
        f->p += FOOTER_BYTES;
        f->value_count = f->struct_count = 0;
        return fressian_any(f, ret, depth);
    case CODE_RESET:
        f->value_count = f->struct_count = 0;
        return fressian_any(f, ret, depth);
    default:
        return short_tag(f, code, ret, depth);
    }
}

static enum parsed
fressian_any(struct fressian *f, struct tree *ret, int depth)
{
    unsigned code;

    if (f->p == f->end)
        return PARSED_END;
    if (depth >= 2 * TREE_DEPTH_MAX) /* each value may be a tag's or cached */
        return parse_fail(&f->parse, "nested too deeply");
    code = *f->p++;
    depth++;
    if (code < 0x80 || code == CODE_INT || code == CODE_MINUS_1)
        return integer(f, code, ret);
    if (code < CODE_STRUCT_PACKED)
        return get_value(f, code - CODE_VALUE_PACKED, ret);
    if (code < CODE_ARRAYS)
        return old_struct(f, code - CODE_STRUCT_PACKED, ret, depth);
    if (code < CODE_ARRAYS + 6)
        return array(f, ret, depth);
    if (code >= CODE_BYTES_PACKED && code <= CODE_STRING)
        return text(f, code, ret);
    if (code >= CODE_LIST_PACKED && code <= CODE_OPEN_LIST)
        return list(f, code, ret, depth);
    if (code >= CODE_FLOAT && code <= CODE_DOUBLE_1)
        return real(f, code, ret);
    if (code >= CODE_TRUE && code <= CODE_NULL) {
        *ret = (struct tree){.kind = code == CODE_NULL ? TREE_NIL : TREE_BOOL};
        if (code == CODE_TRUE)
            ret->truth = true;
        return PARSED;
    }
    return other(f, code, ret, depth);
}

enum parsed
fressian_next(struct fressian *f, struct tree *ret)
{
    f->parse.stack_count = 0;
    return fressian_any(f, ret, 0);
}
