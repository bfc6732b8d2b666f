/* SPDX-License-Identifier: Apache-2.0 */
/* Large values: an intact one comes back short, and any damage shows. */
#include "config.h"

#include "base/json-get.h"
#include "base/rng.h"
#include "systems/program/padding.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

static struct operation
operation(struct arena *a, const char *function, int64_t key, const char *value)
{
    struct operation op = {.function = function};

    fields_set_int(a, &op.args, "key", key);
    fields_set_string(a, &op.args, "value", value);
    return op;
}

static char *
sent(struct arena *a, const char *function, const char *value, int64_t max)
{
    const struct operation op = operation(a, function, 7, value);
    json_auto_t *args = padding_expand(&op, max);

    return arena_strdup(a, json_get_text(args, "value"));
}

static const char *
received(struct arena *a, const char *function, int64_t key, const char *text,
         size_t len, int64_t max)
{
    const struct operation op = operation(a, function, key, "");
    json_auto_t *result = json_pack("{s:s%}", "value", text, len);

    padding_collapse(&op, max, result);
    return arena_strdup(a, json_get_text(result, "value"));
}

static void
test_any_damage_shows(void)
{
    unsigned padded = 0;
    struct rng rng;

    rng_init(&rng, test_seed());
    for (unsigned i = 0; i < 400; i++) {
        CLEANUP(arena_release) struct arena a = {0};
        int64_t max = PADDING_BYTES_MAX >> rng_below(&rng, 15);
        const char *name = arena_printf(&a, "%u", 1000 + i);
        char *text = sent(&a, "write", name, max);
        size_t len = strlen(text), at = rng_below(&rng, len);

        CHECK_STR(received(&a, "read", 7, text, len, max), name);
        if (strcmp(text, name) == 0)
            continue;
        padded++;
        CHECK((int64_t)len <= max && (int64_t)len >= max / 64);
        CHECK(strstr(received(&a, "read", 8, text, len, max), "corrupt"));
        CHECK(strstr(received(&a, "read", 7, text, len + 1, max), "corrupt"));
        CHECK(strcmp(received(&a, "read", 7, text, at, max), name) != 0);
        text[at] = rng_chance(&rng, 0.5) ? 0 : text[at] ^ 1;
        CHECK(strstr(received(&a, "read", 7, text, len, max), "corrupt"));
        CHECK(strlen(received(&a, "read", 7, text, len, max)) < 80);
    }
    CHECK_INT(padded, 200);
}

static void
test_appends_follow_a_large_put(void)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *text = arena_printf(&a, "%s%s", sent(&a, "put", "x2", 9000),
                                    sent(&a, "append", "x4", 9000));

    CHECK(strlen(text) > 100);
    CHECK_STR(received(&a, "get", 7, text, strlen(text), 9000), "x2x4");
    CHECK_STR(received(&a, "get", 7, "x4", 2, 9000), "x4");
    CHECK_STR(received(&a, "get", 7, "", 0, 9000), "");
    CHECK_STR(sent(&a, "put", "x1", 9000), "x1"); /* of the setup */
    CHECK_STR(sent(&a, "put", "x2", 0), "x2");
}

int
main(void)
{
    RUN(test_any_damage_shows);
    RUN(test_appends_follow_a_large_put);
    return tap_done();
}
