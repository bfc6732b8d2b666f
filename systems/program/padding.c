/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/rng.h"
#include "systems/program/padding.h"

#define PADDING_NAME_SIZE 24 /* a short value as text */
#define PADDING_BYTES_MIN 32 /* holds that and the size */
/* Sizes spread evenly over so many powers of two below the largest. */
#define PADDING_OCTAVES 6
/* The characters of short values, and the most that appends can add. */
#define PADDING_SHORT_CHARACTERS "x0123456789"
#define PADDING_SHORT_BYTES_MAX 32768

struct padding {
    char name[PADDING_NAME_SIZE];
    size_t size; /* 0: the value stays short */
    struct rng filler;
};

/* A value with an odd digit sum stays short. A system that refuses large values
 * can thus be set up, and makes progress. */
static struct padding
padding_of(const struct operation *op, const char *name, size_t len,
           int64_t max)
{
    struct padding p = {.size = 0};
    unsigned sum = 0;
    uint64_t top;

    memcpy(p.name, name, MIN(len, sizeof(p.name) - 1));
    for (const char *c = p.name; *c != '\0'; c++)
        sum += *c == 'x' ? 0 : (unsigned)(*c - '0');
    if (max == 0 || len == 0 || sum % 2 == 1)
        return p;
    rng_init(&p.filler, (uint64_t)fields_number(&op->args, "key"));
    p.filler = rng_fork(&p.filler, p.name, 0);
    top = (uint64_t)max >> rng_below(&p.filler, PADDING_OCTAVES);
    p.size = top - rng_below(&p.filler, top / 2 + 1);
    p.size = MAX(p.size, PADDING_BYTES_MIN);
    return p;
}

/* Appends stay short, so a string has at most one padded piece: its first. */
static struct padding
padding_of_argument(const struct operation *op, const char *key, int64_t max)
{
    char name[PADDING_NAME_SIZE];
    int64_t number;

    if (fields_int(&op->args, key, &number))
        snprintf(name, sizeof(name), "%" PRId64, number);
    else
        snprintf(name, sizeof(name), "%s", fields_text(&op->args, key));
    return padding_of(op, name, strlen(name),
                      strcmp(op->function, "append") == 0 ? 0 : max);
}

/* No protocol needs to escape the filler. The caller frees. */
static char *
padding_text(struct padding p)
{
    static const char letters[] = "abcdefghijklmnopABCDEFGHIJKLMNOP";
    char *text = xcalloc(1, p.size + 2 * PADDING_NAME_SIZE);
    size_t at =
        (size_t)snprintf(text, 2 * PADDING_NAME_SIZE,
                         p.size == 0 ? "%s" : "%s:%zu:", p.name, p.size);

    while (at < p.size) {
        uint64_t bits = rng_u64(&p.filler);

        for (unsigned i = 0; i < 12 && at < p.size; i++, bits >>= 5)
            text[at++] = letters[bits & 31];
    }
    return text;
}

int64_t
padding_size(const struct operation *op, int64_t max)
{
    return max == 0 ? 0 : (int64_t)padding_of_argument(op, "value", max).size;
}

json_t *
padding_expand(const struct operation *op, int64_t max)
{
    static const char *const keys[] = {"value", "expected"};
    json_t *args = fields_to_json(&op->args);

    for (size_t i = 0; max > 0 && i < ARRAY_LEN(keys); i++) {
        CLEANUP_FREE char *text =
            padding_text(padding_of_argument(op, keys[i], max));

        if (text[0] != '\0')
            json_object_set_new(args, keys[i], json_string(text));
    }
    return args;
}

/* Returns the short value of a text, or a description of its damage. */
static json_t *
padding_verify(const struct operation *op, int64_t max, const char *text,
               size_t len)
{
    size_t head = strspn(text, PADDING_SHORT_CHARACTERS), same = 0, tail;
    const struct padding p = padding_of(op, text, head, max);
    CLEANUP_FREE char *expected = padding_text(p);
    bool has_appends = strcmp(op->function, "get") == 0;

    if (head == len && len <= PADDING_SHORT_BYTES_MAX &&
        (p.size == 0 || has_appends))
        return json_string(text);
    while (expected[same] != '\0' && text[same] == expected[same])
        same++;
    tail = has_appends && same == p.size
               ? strspn(text + same, PADDING_SHORT_CHARACTERS)
               : 0;
    if (same == p.size && same + tail == len && tail <= PADDING_SHORT_BYTES_MAX)
        return json_sprintf("%s%s", p.name, text + same);
    if (same == len)
        return json_sprintf("%s, truncated to %zu of %zu bytes", p.name, len,
                            p.size);
    return json_sprintf("%s%scorrupt from byte %zu of %zu", p.name,
                        head > 0 ? ", " : "", same + tail, len);
}

void
padding_collapse(const struct operation *op, int64_t max, json_t *result)
{
    const json_t *value = json_object_get(result, "value");

    if (max > 0 && json_is_string(value))
        json_object_set_new(result, "value",
                            padding_verify(op, max, json_string_value(value),
                                           json_string_length(value)));
}
