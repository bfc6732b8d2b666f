/* SPDX-License-Identifier: Apache-2.0 */
/* The map, heaps, comparators and JSON getters, against naive models. */
#include "config.h"

#include "base/compare.h"
#include "base/heap.h"
#include "base/json-get.h"
#include "base/map.h"
#include "base/rng.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define SEEDS 20
#define STEPS 2000

/* Numbers in a row, all multiples of one, and in no order. */
static void
test_map_finds_all(void)
{
    const uint64_t factors[] = {1, 16, 256, UINT64_C(0x9e3779b97f4a7c15)};
    struct map m = {0};
    uint32_t count = 0;

    for (unsigned f = 0; f < ARRAY_LEN(factors); f++)
        for (uint64_t i = 0; i < 3000; i++) {
            struct id128 id = {f, i * factors[f]};

            CHECK_INT(map_get(&m, id), MAP_NONE);
            *map_put(&m, id) = count++;
        }
    CHECK_INT(m.count, count);
    for (unsigned f = 0; f < ARRAY_LEN(factors); f++)
        for (uint64_t i = 0; i < 3000; i++)
            CHECK_INT(map_get(&m, (struct id128){f, i * factors[f]}),
                      f * 3000 + i);
    map_release(&m);
}

/* The model is a list of the keys in order of insertion. */
static void
test_map_matches_a_list(void)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct id128 keys[STEPS];
        uint32_t values[STEPS] = {0}, count = 0;
        struct map m = {0}, interned = {0};
        struct rng rng;

        rng_init(&rng, test_case_seed(seed));
        for (uint32_t step = 0; step < STEPS; step++) {
            struct id128 key = {rng_below(&rng, 2), rng_below(&rng, 500)
                                                        << (seed * 3)};
            uint32_t at = 0;

            while (at < count && !id128_equal(keys[at], key))
                at++;
            CHECK_INT(map_get(&m, key), at < count ? values[at] : MAP_NONE);
            if (rng_chance(&rng, 0.5))
                continue;
            CHECK_INT(map_intern(&interned, key), at);
            CHECK_INT(map_get(&interned, key), at);
            *map_put(&m, key) = values[at] = step;
            keys[at] = key;
            count += at == count;
        }
        CHECK_INT(m.count, count);
        map_release(&m);
        map_release(&interned);
    }
}

/* The model is an unordered list. Small ranges make duplicates. */
static void
test_heap_matches_a_list(void)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        uint64_t list[STEPS] = {0};
        uint32_t count = 0;
        struct heap h = {0};
        struct rng rng;

        rng_init(&rng, test_case_seed(seed));
        for (uint32_t step = 0; step < STEPS || count > 0; step++) {
            uint64_t number = rng_u64(&rng) >> (seed * 3);
            uint64_t action = step < STEPS ? rng_below(&rng, 4) : 0;
            uint32_t least = 0;

            if (count == 0 || action >= 2) {
                heap_push(&h, list[count++] = number);
                continue;
            }
            for (uint32_t i = 1; i < count; i++)
                least = list[i] < list[least] ? i : least;
            if (action == 0) {
                CHECK(heap_pop(&h) == list[least]);
                list[least] = list[--count];
            } else {
                CHECK(h.items[0] == list[least]);
                heap_replace(&h, list[least] = number);
            }
        }
        CHECK_INT(h.count, 0);
        free(h.items);
    }
}

struct row {
    int64_t key;
    uint32_t time;
};

COMPARATOR(row_compare, struct row, ASC(key) || DESC(time));

/* Each list is in order, with values whose difference overflows. */
static void
test_comparators(void)
{
    static const struct row rows[] = {
        {INT64_MIN, 0}, {0, UINT32_MAX}, {0, 0}, {INT64_MAX, 1}};
    static const uint32_t u32[] = {0, 1, 1u << 31, UINT32_MAX};
    static const uint64_t u64[] = {0, 1, UINT64_C(1) << 32, UINT64_MAX};
    static const int64_t i64[] = {INT64_MIN, -1, 0, INT64_MAX};

    for (int i = 0; i < 4; i++) {
        for (int k = 0; k < 4; k++) {
            int order = i < k ? -1 : i > k;

            CHECK_INT(row_compare(&rows[i], &rows[k]), order);
            CHECK_INT(compare_u32(&u32[i], &u32[k]), order);
            CHECK_INT(compare_u64(&u64[i], &u64[k]), order);
            CHECK_INT(compare_i64(&i64[i], &i64[k]), order);
        }
    }
}

static void
test_json_getters(void)
{
    json_t *o =
        json_pack("{s:s, s:I, s:f, s:b, s:{s:{s:i}}}", "s", "text", "i",
                  (json_int_t)INT64_MIN, "f", 1.5, "b", 1, "x", "y", "z", 7);

    CHECK_STR(json_get_string(o, "s"), "text");
    CHECK(json_get_string(o, "i") == NULL);
    CHECK_STR(json_get_string_or(o, "s", "other"), "text");
    CHECK_STR(json_get_string_or(o, "i", "other"), "other");
    CHECK_STR(json_get_text(NULL, "s"), "");
    CHECK(json_get_int(o, "i") == INT64_MIN);
    CHECK_INT(json_get_int(o, "f"), 0);
    CHECK(json_get_number(o, "f") == 1.5);
    CHECK(json_get_bool(o, "b"));
    CHECK(!json_get_bool(o, "i"));
    CHECK(json_get_is(o, "s", "text"));
    CHECK(!json_get_is(o, "s", "tex"));
    CHECK(!json_get_is(o, "absent", ""));
    CHECK(!json_get_is(o, "s", NULL));
    CHECK_INT(json_integer_value(json_get_path(o, "x", "y", "z")), 7);
    CHECK(json_get_path(o, "s", "y", "z") == NULL);
    json_decref(o);
}

int
main(void)
{
    RUN(test_map_finds_all);
    RUN(test_map_matches_a_list);
    RUN(test_heap_matches_a_list);
    RUN(test_comparators);
    RUN(test_json_getters);
    return tap_done();
}
