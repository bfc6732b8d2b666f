/* SPDX-License-Identifier: Apache-2.0 */
/* A digest is the sum of the hashes of its values, each with its path. */
#include "config.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/hash.h"
#include "systems/downstream/parameters.h"

#define PARAMETERS_BOM "\xef\xbb\xbf"
#define PARAMETERS_PATH_SIZE 96

struct parameters_path {
    char text[PARAMETERS_PATH_SIZE]; /* its start */
    uint64_t hash;
};

/* One integer beyond 64 bits must not hide the other fields. */
json_t *
parameters_parse_json(const char *text)
{
    if (strncmp(text, PARAMETERS_BOM, strlen(PARAMETERS_BOM)) == 0)
        text += strlen(PARAMETERS_BOM);
    return json_loads(text, JSON_ALLOW_NUL, NULL)
               ?: json_loads(text, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL,
                             NULL);
}

/* Senders of webhooks change these in each attempt, and receivers ignore them.
 */
static bool
parameters_is_about_attempt(const char *path)
{
    static const char *const phrases[] = {
        " attempt",     " retry",        " retries ",
        " try ",        " tries ",       " redeliver",
        " timestamp ",  " ts ",          " time ",
        " date ",       " now ",         " at ",
        " sent ",       " expires ",     " nonce ",
        " sig ",        " signature ",   " token ",
        " trace",       " span ",        " worker ",
        " host",        " node ",        " pid ",
        " request id ", " delivery id ", " delivery count ",
        " correlation "};
    /* These tokens say what pays. */
    static const char *const means[] = {" card token ",    " payment token ",
                                        " method token ",  " source token ",
                                        " account token ", " bank token "};
    char words[2 * PARAMETERS_PATH_SIZE + 2] = " ";
    size_t len = 1;

    for (const unsigned char *c = (const unsigned char *)path; *c != '\0';
         c++) {
        words[len++] = isalpha(*c) ? (char)tolower(*c) : ' ';
        if (c[1] == '\0' || (islower(*c) && isupper(c[1])))
            words[len++] = ' ';
    }
    for (size_t i = 0; i < ARRAY_LEN(means); i++)
        if (strstr(words, means[i]) != NULL)
            return false;
    for (size_t i = 0; i < ARRAY_LEN(phrases); i++)
        if (strstr(words, phrases[i]) != NULL)
            return true;
    return false;
}

/* The form field a[b] has the path /a/b. */
static struct parameters_path
parameters_enter(struct parameters_path path, const char *key)
{
    do {
        size_t len = strcspn(key, "[]"), at = strlen(path.text);

        path.hash = bytes_hash(key, len, path.hash);
        snprintf(path.text + at, sizeof(path.text) - at, "/%.*s",
                 (int)(len < sizeof(path.text) ? len : sizeof(path.text)), key);
        key += len + strspn(key + len, "[]");
    } while (*key != '\0');
    return path;
}

/* 7, 7.0 and "7" are one value, as they are in a form. */
static uint64_t
parameters_hash_scalar(const json_t *value, uint64_t seed)
{
    char text[32];

    if (json_is_string(value))
        return bytes_hash(json_string_value(value), json_string_length(value),
                          seed);
    if (json_is_integer(value))
        snprintf(text, sizeof(text), "%lld",
                 (long long)json_integer_value(value));
    else if (json_is_real(value))
        snprintf(text, sizeof(text), "%.15g", json_real_value(value));
    else
        snprintf(text, sizeof(text), "%s",
                 json_is_true(value) ? "true" : "false");
    return bytes_hash(text, strlen(text), seed);
}

static void
parameters_add_scalar(struct parameters *p, const struct parameters_path *path,
                      const json_t *value, bool lenient, struct arena *a)
{
    uint64_t hash = parameters_hash_scalar(value, path->hash);
    bool loose = lenient && parameters_is_about_attempt(path->text);

    if (loose)
        p->digest.loose += hash;
    else
        p->digest.strict += hash;
    if (p->count == PARAMETERS_NAMED_MAX)
        return;
    p->digest.named[p->count].name = (uint32_t)path->hash;
    p->digest.named[p->count].value = (uint32_t)hash;
    p->is_loose[p->count] = loose;
    p->names[p->count++] = arena_strdup(a, path->text);
}

static void
parameters_walk(struct parameters *p, const struct parameters_path *path,
                json_t *value, bool lenient, struct arena *a)
{
    json_auto_t *inner = json_is_string(value)
                             ? parameters_parse_json(json_string_value(value))
                             : NULL;
    struct parameters_path below;
    const char *key;
    char index[24];
    json_t *item;
    size_t i;

    if (inner != NULL)
        value = inner;
    json_object_foreach (value, key, item) {
        below = parameters_enter(*path, key);
        parameters_walk(p, &below, item, lenient, a);
    }
    json_array_foreach (value, i, item) {
        snprintf(index, sizeof(index), "%zu", i);
        below = parameters_enter(*path, index);
        parameters_walk(p, &below, item, lenient, a);
    }
    if (json_is_string(value) || json_is_number(value) ||
        json_is_boolean(value))
        parameters_add_scalar(p, path, value, lenient, a);
}

void
parameters_add(struct parameters *p, const char *name, json_t *value,
               bool lenient, struct arena *a)
{
    struct parameters_path path = {.hash = bytes_hash(name, strlen(name), 0)};

    snprintf(path.text, sizeof(path.text), "%s", name);
    parameters_walk(p, &path, value, lenient, a);
}

const char *
parameters_find_change(const struct parameters *p,
                       const struct parameters_digest *first)
{
    const struct parameters_digest *own = &p->digest;
    bool loose = own->strict == first->strict;

    if (loose && own->loose == first->loose)
        return NULL;
    for (unsigned i = 0; i < p->count; i++)
        for (unsigned k = 0; k < PARAMETERS_NAMED_MAX; k++)
            if (p->is_loose[i] == loose && p->names[i][0] != '\0' &&
                own->named[i].name == first->named[k].name &&
                own->named[i].value != first->named[k].value)
                return p->names[i];
    return "a parameter";
}
