/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "analyzer/rests/diff.h"
#include "base/hash.h"
#include "base/json-get.h"

constexpr size_t DIFF_FIELD_MAX = 200;
/* Deeper values are compared as a whole. */
constexpr unsigned DIFF_DEPTH_MAX = 16;
/* More items of two lists are paired in their order, not by similarity. */
constexpr size_t DIFF_PAIRED_MAX = 48;
/* A key with so many digits is an id or a name, and not part of a schema. */
constexpr unsigned DIFF_KEY_DIGITS = 4;

struct diff_path {
    char text[DIFF_FIELD_MAX];
    unsigned depth;
};

static bool
diff_key_is_data(const char *key)
{
    unsigned digits = 0;

    for (const char *c = key; *c != '\0'; c++)
        digits += isdigit((unsigned char)*c) != 0;
    return key[0] == '\0' || isdigit((unsigned char)key[0]) ||
           digits >= DIFF_KEY_DIGITS;
}

/* A NULL key is an item of a list. */
static struct diff_path
diff_descend(const struct diff_path *from, const char *key)
{
    struct diff_path p = *from;
    size_t len = strlen(p.text);

    if (key == nullptr || diff_key_is_data(key))
        key = "*";
    if (len == 0 &&
        (strcmp(key, DIFF_BODY) == 0 || strcmp(key, DIFF_STATUS) == 0))
        len = (size_t)snprintf(p.text, sizeof(p.text), DIFF_BODY);
    if (len > 0 && len + 1 < sizeof(p.text))
        p.text[len++] = '.';
    for (; *key != '\0' && len + 1 < sizeof(p.text); key++)
        p.text[len++] = *key > ' ' && *key < 0x7f ? *key : '?';
    p.text[len] = '\0';
    p.depth++;
    return p;
}

static const char *
diff_name(const struct diff_path *p)
{
    return p->text[0] == '\0' ? DIFF_BODY : p->text;
}

static bool
diff_is_scalar(const json_t *v)
{
    return json_is_string(v) || json_is_number(v) || json_is_boolean(v);
}

static uint64_t
diff_mix(uint64_t x)
{
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

/* Values that count as the same have the same hash. It is 0 for empty ones. */
static uint64_t
diff_hash(const json_t *v)
{
    double real = json_real_value(v);
    uint64_t sum = 0;
    const char *key;
    json_t *item;
    size_t i;

    if (json_is_string(v))
        return bytes_hash(json_string_value(v), json_string_length(v), 1) | 1;
    if (json_is_boolean(v))
        return json_is_true(v) ? 2 : 4;
    if (json_is_real(v) &&
        (real < -1e18 || real > 1e18 || real != (double)(int64_t)real))
        return bytes_hash(&real, sizeof(real), 2) | 1;
    if (json_is_number(v))
        return diff_mix((uint64_t)(json_integer_value(v) + (int64_t)real) + 7) |
               1;
    json_array_foreach (v, i, item)
        sum += diff_mix(diff_hash(item) + 11);
    json_object_foreach ((json_t *)v, key, item) {
        uint64_t hash = diff_hash(item);

        if (hash != 0)
            sum += diff_mix(bytes_hash(key, strlen(key), 3) ^ hash);
    }
    return sum;
}

/* A missing value says more than a changed one, so it replaces that. */
static void
diff_add(struct diff *d, const char *name, const json_t *a, const json_t *b)
{
    struct diff_field *f = DICT_GET(*d, name);
    bool scalar = diff_is_scalar(a) && diff_is_scalar(b);

    if (f != nullptr && (scalar || !f->scalar))
        return;
    f = DICT_PUT(*d, name);
    json_decref(f->values[0]);
    json_decref(f->values[1]);
    f->values[0] = json_incref((json_t *)a);
    f->values[1] = json_incref((json_t *)b);
    f->scalar = scalar;
}

static void diff_values(struct diff *d, const struct diff_path *p,
                        const json_t *a, const json_t *b);

/* Returns the items of 'a' that 'b' lacks. */
static json_t *
diff_subtract(const json_t *a, const json_t *b)
{
    CLEANUP(counts_release) struct counts have = {};
    json_t *rest = json_array(), *item;
    char key[17];
    size_t i;

    json_array_foreach (b, i, item) {
        snprintf(key, sizeof(key), "%llx", (unsigned long long)diff_hash(item));
        counts_add(&have, key, 1);
    }
    json_array_foreach (a, i, item) {
        snprintf(key, sizeof(key), "%llx", (unsigned long long)diff_hash(item));
        if (counts_get(&have, key) > 0)
            counts_add(&have, key, -1);
        else
            json_array_append(rest, item);
    }
    return rest;
}

/* Counts the members that two objects share, or the items of two lists. */
static size_t
diff_count_shared(const json_t *a, const json_t *b)
{
    size_t shared = 0, i;
    const char *key;
    json_t *item;

    json_object_foreach ((json_t *)a, key, item)
        shared += diff_hash(item) == diff_hash(json_object_get(b, key));
    json_array_foreach (a, i, item)
        shared += diff_hash(item) == diff_hash(json_array_get(b, i));
    return shared;
}

static size_t
diff_find_partner(const json_t *item, const json_t *others)
{
    size_t best = 0, most = 0;

    for (size_t i = 0; json_array_size(others) <= DIFF_PAIRED_MAX &&
                       i < json_array_size(others);
         i++) {
        size_t shared = diff_count_shared(item, json_array_get(others, i));

        if (shared > most) {
            best = i;
            most = shared;
        }
    }
    return best;
}

static void
diff_lists(struct diff *d, const struct diff_path *p, const json_t *a,
           const json_t *b)
{
    json_auto_t *only_a = diff_subtract(a, b), *only_b = diff_subtract(b, a);
    const struct diff_path inner = diff_descend(p, nullptr);
    json_t *item;
    size_t i;

    if (json_array_size(only_a) != json_array_size(only_b)) {
        diff_add(d, diff_name(p), only_a, only_b);
        return;
    }
    for (i = 0; json_array_size(only_a) == 0 && i < json_array_size(a); i++)
        if (diff_hash(json_array_get(a, i)) != diff_hash(json_array_get(b, i)))
            strings_add(&d->reordered, diff_name(p));
    json_array_foreach (only_a, i, item) {
        size_t partner = diff_find_partner(item, only_b);

        diff_values(d, &inner, item, json_array_get(only_b, partner));
        json_array_remove(only_b, partner);
    }
}

static void
diff_objects(struct diff *d, const struct diff_path *p, const json_t *a,
             const json_t *b)
{
    const char *key;
    json_t *item;

    json_object_foreach ((json_t *)a, key, item) {
        const struct diff_path inner = diff_descend(p, key);

        diff_values(d, &inner, item, json_object_get(b, key));
    }
    json_object_foreach ((json_t *)b, key, item) {
        const struct diff_path inner = diff_descend(p, key);

        if (json_object_get(a, key) == nullptr)
            diff_values(d, &inner, nullptr, item);
    }
}

static void
diff_values(struct diff *d, const struct diff_path *p, const json_t *a,
            const json_t *b)
{
    bool descends = p->depth < DIFF_DEPTH_MAX;

    if (json_equal(a, b))
        return;
    if (descends && json_is_object(a) && json_is_object(b))
        diff_objects(d, p, a, b);
    else if (descends && json_is_array(a) && json_is_array(b))
        diff_lists(d, p, a, b);
    else if (diff_hash(a) != diff_hash(b))
        diff_add(d, diff_name(p), a, b);
}

struct diff
diff_responses(const json_t *a, const json_t *b)
{
    const json_t *errors[] = {json_object_get(a, "error"),
                              json_object_get(b, "error")};
    struct diff d = {};

    if (errors[0] == nullptr && errors[1] == nullptr) {
        diff_values(&d, &(struct diff_path){}, json_object_get(a, DIFF_BODY),
                    json_object_get(b, DIFF_BODY));
    } else if (errors[0] == nullptr || errors[1] == nullptr) {
        diff_add(&d, DIFF_STATUS, errors[0] ?: json_object_get(a, DIFF_BODY),
                 errors[1] ?: json_object_get(b, DIFF_BODY));
        d.items[0]->scalar = false;
    }
    return d;
}

void
diff_release(struct diff *d)
{
    FOR_EACH (f, *d) {
        json_decref(f->values[0]);
        json_decref(f->values[1]);
    }
    dict_release(&d->dict);
    strings_release(&d->reordered);
}

static bool
diff_field_contains(const char *outer, const char *inner)
{
    size_t len = strlen(outer);

    return strcmp(outer, DIFF_BODY) == 0 ||
           (strncmp(outer, inner, len) == 0 &&
            (inner[len] == '\0' || inner[len] == '.'));
}

bool
diff_affects(const char *changed, const char *field)
{
    if (strcmp(changed, DIFF_STATUS) == 0 || strcmp(field, DIFF_STATUS) == 0)
        return strcmp(changed, DIFF_STATUS) == 0;
    return diff_field_contains(changed, field);
}

bool
diff_touches(const struct diff *d, const char *field)
{
    FOR_EACH (f, *d)
        if (diff_affects(f->name, field))
            return true;
    return false;
}

static void
diff_visit(const json_t *v, const struct diff_path *p,
           void (*visit)(void *ctx, const char *field), void *ctx)
{
    struct diff_path inner;
    const char *key;
    json_t *item;
    size_t i;

    if (diff_is_scalar(v))
        visit(ctx, diff_name(p));
    if (p->depth == DIFF_DEPTH_MAX)
        return;
    json_array_foreach (v, i, item) {
        inner = diff_descend(p, nullptr);
        diff_visit(item, &inner, visit, ctx);
    }
    json_object_foreach ((json_t *)v, key, item) {
        inner = diff_descend(p, key);
        diff_visit(item, &inner, visit, ctx);
    }
}

void
diff_visit_scalars(const json_t *response,
                   void (*visit)(void *ctx, const char *field), void *ctx)
{
    if (json_object_get(response, "error") == nullptr)
        diff_visit(json_object_get(response, DIFF_BODY), &(struct diff_path){},
                   visit, ctx);
}
