/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Draws strings, numbers and booleans for JSON schemas. Whatever may name an
 * object follows from the prefix, so it is no key of another mix or workload.
 * For that reason a name is never empty, and an id never a small number.
 */
#include "config.h"

#include <ctype.h>
#include <math.h>
#include <sys/param.h>

#include "base/hash.h"
#include "systems/api/draw.h"

constexpr double SCALARS_BOUNDARY_SHARE = 0.08;
/* The other draws of an id ask for an object that may not exist. */
constexpr double SCALARS_LINKED_SHARE = 0.95;
constexpr double SCALARS_LINKED_NAME_SHARE = 0.6;
constexpr double SCALARS_EXAMPLE_SHARE = 0.7;
constexpr unsigned SCALARS_OBSERVED_IDS = 10;
constexpr int64_t SCALARS_TEXT_MAX = 2000;
/* Above 11 days in seconds, and above 16 minutes in milliseconds. */
constexpr int64_t SCALARS_LIFETIME = 1'000'000;
constexpr int64_t SCALARS_FAR_S = 4'000'000'000; /* in the year 2096 */

struct scalar {
    struct drawing *d;
    const json_t *schema;
    const char *name, *format;
    struct field_name field;
    unsigned pick; /* in a pool, or of an id */
    bool is_boundary;
};

static json_t *
scalars_text(struct drawing *d, const char *text)
{
    return mempool_string(&d->pool, text, strlen(text));
}

static uint64_t
scalars_hash(const struct drawing *d, uint64_t salt)
{
    return bytes_hash(d->setting->prefix, strlen(d->setting->prefix), salt);
}

json_t *
scalars_key(struct drawing *d, bool is_integer)
{
    const char *source = mempool_printf(
        &d->pool, "%s %d %u", d->setting->prefix, d->order->n, d->key_count);
    char uuid[TEXT_UUID_SIZE];

    text_uuid(text_span(source), uuid);
    return is_integer
               ? mempool_json(
                     &d->pool,
                     json_integer(
                         (json_int_t)(bytes_hash(source, strlen(source), 0) >>
                                      33)))
               : scalars_text(d, uuid);
}

/* ---- numbers ---- */

/* Both forms of an exclusive bound occur: a flag, and a number. */
static double
scalars_bound(const json_t *schema, const char *key, const char *exclusive,
              double step, double otherwise)
{
    const json_t *strict = json_object_get(schema, exclusive);
    const json_t *bound =
        json_is_number(strict) ? strict : json_object_get(schema, key);
    const char *text = json_string_value(bound); /* some generators quote it */
    char *end = NULL;
    double value = text == NULL ? json_number_value(bound) : strtod(text, &end);

    if (text == NULL ? !json_is_number(bound) : end == text || isnan(value))
        return otherwise;
    return fmax(-9e15, fmin(9e15, value)) +
           (bound == strict || json_is_true(strict) ? step : 0);
}

static double
scalars_usual_number(const struct scalar *s, double low, double high)
{
    static const double small[] = {1, 2, 3, 5, 10, 1, 2, 0};
    static const double amounts[] = {100, 1, 2, 3, 5, 10, 7, 50};
    struct drawing *d = s->d;
    size_t at = d->order->is_tame ? 0 : rng_below(&d->rng, ARRAY_LEN(small));
    double from = low > 1 ? low - 1 : 0;

    if (s->field.role == FIELD_ID || s->field.role == FIELD_PARTY)
        return high - fmax(low, 0) < 1e8
                   ? high -
                         (double)(scalars_hash(d, s->pick) %
                                  (uint64_t)fmax(1, (high - fmax(low, 0)) / 2))
                   : from + 1e7 +
                         (double)(scalars_hash(d, s->pick) %
                                  (uint64_t)fmin(high - from - 1e7, 2e9));
    if (s->field.role == FIELD_LIFETIME)
        return names_share(names_split(&d->pool, s->name), "at time timestamp")
                   ? (double)(SCALARS_FAR_S * 1000 + s->pick)
                   : (double)(SCALARS_LIFETIME * (1 + s->pick));
    if (d->order->enumerates)
        return from +
               (names_share(s->name, "limit count size") ? 100 : 1 + s->pick);
    return from + (s->field.role == FIELD_CONTENT ? amounts : small)[at];
}

/* A large number that no bound allows might be a size that exhausts a node. */
static double
scalars_boundary(const struct scalar *s, double low, double high)
{
    bool has_high = json_object_get(s->schema, "maximum") != NULL;
    const double all[] = {
        0, json_object_get(s->schema, "minimum") != NULL ? low : -1,
        has_high && high < 1e5           ? high
        : s->field.role == FIELD_CONTENT ? fmin(high, 0x1p31 - 1)
                                         : 100};

    return all[rng_below(&s->d->rng, ARRAY_LEN(all))];
}

static json_t *
scalars_number(const struct scalar *s, bool is_integer)
{
    double range =
        scalars_bound(s->schema, "maximum", "exclusiveMaximum", 0, 9e15) -
        scalars_bound(s->schema, "minimum", "exclusiveMinimum", 0, -9e15);
    double step = is_integer ? 1 : fmin(0.5, range / 4);
    double low = scalars_bound(s->schema, "minimum", "exclusiveMinimum", step,
                               s->format[0] == 'u' ? 0 : -9e15);
    double high = scalars_bound(s->schema, "maximum", "exclusiveMaximum", -step,
                                strstr(s->format, "32") ? 0x1p31 - 1 : 9e15);
    double unit = json_get_number(s->schema, "multipleOf");
    double value = s->is_boundary ? scalars_boundary(s, low, high)
                                  : scalars_usual_number(s, low, high);

    value = fmax(low, fmin(high, value));
    if (unit >= 1 && unit < 1e15)
        value = ceil(value / unit) * unit;
    else if (!is_integer && unit == 0 && s->pick == 2 && value + 0.5 <= high)
        value += 0.5;
    return mempool_json(&s->d->pool, is_integer || value == floor(value)
                                         ? json_integer((json_int_t)ceil(value))
                                         : json_real(value));
}

/* ---- strings ---- */

/* Returns one of the mix's names, in 'len' characters of an alphabet. */
static const char *
scalars_spell(const struct scalar *s, const char *alphabet, int64_t len)
{
    char *text = mempool_alloc(&s->d->pool, (size_t)len + 1, 1);
    struct rng r;

    rng_init(&r, scalars_hash(s->d, s->pick));
    for (int64_t i = 0; i < len; i++)
        text[i] = alphabet[rng_below(&r, strlen(alphabet))];
    return text;
}

static const char *
scalars_name(const struct scalar *s)
{
    return mempool_printf(&s->d->pool, "%s%c", s->d->setting->prefix,
                          'a' + (int)s->pick);
}

/* No server can reach these hosts (RFC 2606, RFC 5737). */
static const char *
scalars_formatted(const struct scalar *s)
{
    struct mempool *p = &s->d->pool;
    const char *words = names_split(p, s->name), *name = scalars_name(s);
    char *uuid = mempool_alloc(p, TEXT_UUID_SIZE, 1);

    text_uuid(text_span(name), uuid);
    if (text_begins(s->format, "uuid") ||
        (s->field.role == FIELD_ID && names_share(words, "uuid guid")))
        return uuid;
    if (text_is_among(s->format, "date date-time"))
        return mempool_printf(p, "2096-01-0%u%s", 1 + s->pick,
                              s->format[4] == '\0' ? "" : "T00:00:00Z");
    if (strcmp(s->format, "time") == 0)
        return "12:00:00Z";
    if (strcmp(s->format, "duration") == 0)
        return "P30D";
    if (strcmp(s->format, "google-duration") == 0 ||
        (s->field.role == FIELD_LIFETIME && s->format[0] == '\0'))
        return mempool_printf(p, "%u000s", 10 + s->pick);
    if (strcmp(s->format, "email") == 0 || names_share(words, "email emails"))
        return mempool_printf(p, "%s@ordeal.invalid", name);
    if (strcmp(s->format, "ipv6") == 0)
        return mempool_printf(p, "2001:db8::%u", 1 + s->pick);
    if (strcmp(s->format, "ipv4") == 0 || names_share(words, "ip"))
        return mempool_printf(p, "192.0.2.%u", 1 + s->pick);
    if (text_begins(s->format, "ur") ||
        names_share(words, "url urls uri uris webhook website"))
        return mempool_printf(p, "http://%s.invalid/", name);
    if (strcmp(s->format, "hostname") == 0 || s->field.role == FIELD_ADDRESS)
        return mempool_printf(p, "%s.invalid", name);
    return NULL;
}

static const char *
scalars_example(const struct scalar *s)
{
    const char *text =
        json_get_string(s->schema, "example")
            ?: json_string_value(
                   json_array_get(json_object_get(s->schema, "examples"), 0))
                   ?: json_get_string(s->schema, "default");

    return text == NULL || text[0] == '\0' || strlen(text) > SCALARS_TEXT_MAX ||
                   pattern_finds(PATTERN("//|\\w\\.[a-z]{2}|\\d\\.\\d+\\.\\d|"
                                         ":\\d{2,5}\\b"),
                                 text)
               ? NULL
               : text;
}

/* Returns the first spelling that fits the pattern, or else 'text'. An example
 * is the same in all mixes, so it comes last. */
static const char *
scalars_match(const struct scalar *s, const char *text, int64_t low,
              int64_t high)
{
    static const char *const alphabets[] = {"abcdefghijklmnopqrstuvwxyz",
                                            "ABCDEFGHIJKLMNOPQRSTUVWXYZ",
                                            "123456789", "abcdef123456789"};
    static const unsigned char lengths[] = {8,  6,  5,  4,  3,  2, 10,
                                            12, 16, 24, 32, 40, 64};
    const char *source = json_get_string(s->schema, "pattern"), *spelled;
    const struct pattern *pattern =
        source == NULL || strlen(source) > SCALARS_TEXT_MAX
            ? NULL
            : pattern_compile(&s->d->pool, source, &(struct error){0});

    if (pattern == NULL || pattern_finds(pattern, text))
        return text;
    s->d->cost += 20;
    for (size_t i = 0; i < ARRAY_LEN(lengths) * ARRAY_LEN(alphabets); i++) {
        const char *one = scalars_spell(
            s, alphabets[i % ARRAY_LEN(alphabets)],
            MAX(low, MIN(high, lengths[i / ARRAY_LEN(alphabets)])));

        if (pattern_finds(pattern, one))
            return one;
    }
    spelled = spell_pattern(&s->d->pool, source, scalars_hash(s->d, s->pick));
    s->d->cost += strlen(source) + strlen(spelled) / 64;
    return pattern_finds(pattern, spelled) ? spelled
                                           : scalars_example(s) ?: text;
}

static const char *
scalars_content(const struct scalar *s, int64_t high)
{
    static const char *const usual[] = {"a", "b", "c"};
    uint64_t which = rng_below(&s->d->rng, 3);
    char *longest;

    if (!s->is_boundary)
        return usual[s->pick];
    if (which < 2)
        return which == 0 ? "" : "\u00e9 \"\\\U0001F600";
    longest = mempool_alloc(&s->d->pool, (size_t)high + 1, 1);
    s->d->cost += (size_t)high / 64;
    return memset(longest, 'x', (size_t)high);
}

static json_t *
scalars_string(const struct scalar *s)
{
    const json_t *most = json_object_get(s->schema, "maxLength");
    int64_t low =
        MAX(0, MIN(json_get_int(s->schema, "minLength"), SCALARS_TEXT_MAX));
    int64_t high = MAX(
        low, most == NULL ? SCALARS_TEXT_MAX
                          : MIN(json_integer_value(most), SCALARS_TEXT_MAX));
    bool wants_example = rng_chance(&s->d->rng, SCALARS_EXAMPLE_SHARE);
    const char *text = scalars_formatted(s);
    SCOPED_BUF(encoded);

    if (text != NULL)
        return scalars_text(s->d, text);
    if (s->field.role == FIELD_OTHER && (wants_example || s->d->order->is_tame))
        text = scalars_example(s);
    if (text == NULL && s->field.role == FIELD_REVISION)
        text = "1";
    text = text
               ?: s->field.role == FIELD_CONTENT ? scalars_content(s, high)
                                                 : scalars_name(s);
    if ((int64_t)strlen(text) < low || (int64_t)strlen(text) > high)
        text = scalars_spell(s, "abcdefghijklmnopqrstuvwxyz",
                             (int64_t)strlen(text) < low ? low : high);
    s->d->cost += strlen(text) / 64;
    if (strcmp(s->format, "byte") != 0)
        return scalars_text(s->d, scalars_match(s, text, low, high));
    text_put_base64(&encoded, text, strlen(text));
    return scalars_text(s->d, buf_text(&encoded));
}

/* ---- names and ids ---- */

static const char *
scalars_type(const json_t *schema)
{
    const json_t *type = json_object_get(schema, "type");

    for (size_t i = 0; i < json_array_size(type); i++)
        if (!json_string_is(json_array_get(type, i), "null"))
            return json_string_value(json_array_get(type, i)) ?: "";
    return json_string_value(type) ?: "";
}

/* Returns the noun before a placeholder of the path: "order" for /orders/{id}.
 */
static const char *
scalars_noun_in_path(struct drawing *d, const char *name)
{
    const char *path = json_get_text(d->order->op->fixed, "path");
    const char *at = strstr(path, mempool_printf(&d->pool, "{%s}", name));
    const char *before =
        mempool_copy(&d->pool, path, (size_t)((at ?: path) - path));

    return names_last_noun(&d->pool, names_split(&d->pool, before), "");
}

/* Returns whether another placeholder follows, as in /repos/{owner}/{repo}. */
static bool
scalars_is_qualifier(struct drawing *d, const char *name)
{
    return strstr(json_get_text(d->order->op->fixed, "path"),
                  mempool_printf(&d->pool, "{%s}/{", name)) != NULL;
}

/* A parent is of the object's own kind. "from" and "to" name what their
 * description mentions, or else the API's first kind of object. */
static const char *
scalars_party(const struct scalar *s)
{
    const char *own = s->d->order->op->noun, *noun, *found = NULL;
    const char *said = json_get_text(s->schema, "description");
    json_t *unused;

    if (strcmp(s->field.noun, "parent") == 0)
        return own;
    json_object_foreach (s->d->setting->api->creators, noun, unused) {
        if (strcmp(noun, own) == 0 && s->d->order->op->creates)
            continue;
        if (strcasestr(said, noun) != NULL)
            return noun;
        found = found == NULL || strcmp(noun, own) == 0 ? noun : found;
    }
    return found ?: own;
}

/* Completes what the name says by the field's place and the API's nouns. */
static void
scalars_identify(struct scalar *s, bool is_text)
{
    const struct api *api = s->d->setting->api;
    bool in_path = strcmp(s->d->part, "params") == 0;
    struct field_name *f = &s->field;

    *f = names_read_field(&s->d->pool, s->name);
    if (strcasecmp(s->name, api->idempotency_key ?: "") == 0)
        f->role = FIELD_KEY;
    if (in_path && f->role != FIELD_REVISION) {
        if (json_object_get(api->creators, f->noun) == NULL &&
            (f->noun[0] == '\0' || !scalars_is_qualifier(s->d, s->name)))
            f->noun = scalars_noun_in_path(s->d, s->name);
        f->role = f->role == FIELD_NAME && is_text ? FIELD_NAME : FIELD_ID;
    } else if (f->role == FIELD_OTHER &&
               (json_object_get(api->creators, f->noun) != NULL ||
                text_begins(s->format, "uuid"))) {
        f->role = FIELD_ID;
    } else if (f->role == FIELD_NAME && !is_text) {
        f->role = FIELD_ID;
    }
    if (f->role == FIELD_PARTY ||
        (f->role == FIELD_ID &&
         names_read_field(&s->d->pool, f->noun).role == FIELD_PARTY &&
         json_object_get(api->creators, f->noun) == NULL)) {
        f->noun = scalars_party(s);
        f->role = FIELD_PARTY;
    }
    if (f->noun[0] == '\0' && f->role != FIELD_REVISION)
        f->noun = s->d->order->op->noun;
    /* The id in Bank/Deposit is not that of a deposit. */
    if (f->role == FIELD_ID &&
        json_object_get(api->creators, f->noun) == NULL &&
        strcasecmp(s->name, "id") == 0)
        f->noun = scalars_party(s);
}

/* Chooses among the pool, and returns how far back a link goes, or -1. */
static int
scalars_choose(struct scalar *s)
{
    static const unsigned char skewed[] = {0, 0, 0, 1, 1, 2};
    struct drawing *d = s->d;
    enum field_role role = s->field.role;
    bool is_id = role == FIELD_ID || role == FIELD_PARTY;
    bool in_path = strcmp(d->part, "params") == 0;
    /* Clients choose the ids of some new objects. */
    bool is_new = d->order->op->creates && role != FIELD_PARTY &&
                  strcmp(s->field.noun, d->order->op->noun) == 0;
    unsigned linked = is_id && !is_new ? SCALARS_OBSERVED_IDS : 0, digit;

    if (d->order->enumerates && (is_id || role == FIELD_NAME)) {
        digit = (unsigned)draw_pick(d, DRAW_NAMES + linked);
        s->pick = digit % DRAW_NAMES;
        return digit < linked ? (int)digit : -1;
    }
    s->pick = d->order->is_tame && is_new ? (unsigned)(d->index % DRAW_NAMES)
              : d->order->is_tame || d->order->enumerates ? 0
              : role == FIELD_PARTY
                  ? (unsigned)rng_below(&d->rng, DRAW_NAMES)
                  : skewed[rng_below(&d->rng, ARRAY_LEN(skewed))];
    if (d->order->enumerates || (is_new && role != FIELD_REVISION))
        return -1;
    if (is_id || role == FIELD_REVISION)
        return rng_chance(&d->rng, SCALARS_LINKED_SHARE) ? (int)s->pick : -1;
    return role == FIELD_NAME && in_path &&
                   rng_chance(&d->rng, SCALARS_LINKED_NAME_SHARE)
               ? (int)s->pick
               : -1;
}

json_t *
scalars_draw(struct drawing *d, const json_t *schema, const char *name)
{
    const char *type = scalars_type(schema);
    struct scalar s = {.d = d,
                       .schema = schema,
                       .name = name,
                       .format = json_get_text(schema, "format")};
    bool is_integer =
        strcmp(type, "integer") == 0 ||
        pattern_finds(PATTERN("^[us]?(?:int|fixed)\\d"), s.format);
    bool is_number = is_integer || strcmp(type, "number") == 0;
    json_t *value;
    int back;

    if (strcmp(type, "null") == 0)
        return json_null();
    if (strcmp(type, "boolean") == 0)
        return json_boolean(rng_chance(&d->rng, 0.6) && !d->order->is_bare);
    scalars_identify(&s, !is_number);
    if (s.field.role == FIELD_KEY || s.field.role == FIELD_REQUEST_ID) {
        d->is_keyed |= s.field.role == FIELD_KEY && d->depth <= 2;
        d->key_count += d->depth > 2;
        return scalars_key(d, is_number);
    }
    back = scalars_choose(&s);
    s.is_boundary =
        rng_chance(&d->rng, SCALARS_BOUNDARY_SHARE) && !d->order->is_tame &&
        !d->order->enumerates &&
        (s.field.role == FIELD_OTHER || s.field.role == FIELD_CONTENT ||
         s.field.role == FIELD_REVISION);
    value = is_number ? scalars_number(&s, is_integer) : scalars_string(&s);
    if (is_number && strcmp(type, "string") == 0)
        value = scalars_text(d, text_of(&d->pool, value).text);
    if (back >= 0 && !s.is_boundary) {
        if (s.field.role == FIELD_ID &&
            json_object_get(d->setting->api->creators, s.field.noun) == NULL)
            s.field.role = FIELD_PARTY;
        draw_link(d, value, s.field, name, (unsigned)back);
    }
    return value;
}
