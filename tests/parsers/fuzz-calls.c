/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whatever a call to the downstream service holds, its fields are bounded UTF-8
 * and its response is JSON. A job is found at each kind of place.
 *
 * With libFuzzer: clang-22 -fsanitize=fuzzer,address,undefined -DFUZZ_LIBFUZZER
 * As a test:       the cases below and their mutations, from a seed.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/parse.h"
#include "base/rng.h"
#include "systems/downstream/request.h"
#include "tests/lib/seed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void
fuzz_check_text(const char *text)
{
    assert(text == NULL || (strlen(text) < 5 * DOWNSTREAM_KEPT_BYTES_MAX &&
                            utf8_valid(text, strlen(text))));
}

/* The first line is the place. The rest is the body, the path and the value of
 * the header, query parameter and form field "a[b]". Returns the job, or "". */
static const char *
fuzz_read(const char *data, size_t len, struct arena *a)
{
    const char *end = memchr(data, '\n', len) ?: data;
    size_t skip = (size_t)(end - data) + (len > 0);
    const char *rest = arena_strndup(a, data + skip, len - skip);
    json_auto_t *map = json_pack(
        "{s:o, s:[s], s:s, s:[s, s]}", "job",
        json_stringn_nocheck(data, (size_t)(end - data)), "response", "{job}",
        "key", "path", "lookups", "/{job}", "/?a[b]=x{job}y");
    json_auto_t *values = json_pack("{s:o}", "a[b]", json_string_nocheck(rest));
    struct downstream_request r = {"POST", rest,
                                   values, values,
                                   values, {.max = DOWNSTREAM_BODY_BYTES_MAX}};
    struct downstream_fields f;

    buf_append(&r.body, data + skip, len - skip);
    f = downstream_read(map, &r, a);
    fuzz_check_text(f.job);
    fuzz_check_text(f.step);
    fuzz_check_text(f.body);
    for (unsigned i = 0; i < f.parameters.count; i++)
        fuzz_check_text(f.parameters.names[i]);
    if (parameters_find_change(&f.parameters, &f.parameters.digest) != NULL)
        abort();
    fuzz_check_text(downstream_read_lookup(map, &r, a).job);
    buf_reset(&r.body);
    if (strcmp(downstream_write_response(map, 1, f.job, &r.body),
               "application/json") != 0)
        abort();
    buf_release(&r.body);
    return f.job ?: "";
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    CLEANUP(arena_release) struct arena a = {0};

    fuzz_read((const char *)data, len, &a);
    return 0;
}

#ifndef FUZZ_LIBFUZZER

#include "tests/lib/tap.h"

static const char *const fuzz_sevens[] = {
    "/job\n{\"job\":7}",
    "/job\n\xef\xbb\xbf{\"job\": \"7\"}\r\n",
    "/job\n{\"job\":7.0}",
    "/job\n{\"big\":123456789012345678901,\"job\":7}",
    "/a/1/x~1y~0\n{\"a\":[0,{\"x/y~\":7}]}",
    "/message/job\n{\"message\":\"{\\\"job\\\":7}\"}",
    "/a/b\n7",
    "header: A[B]\n7",
    "query:a[b]\n7",
    "path:2\n//orders/7/charge",
    "body\n7\r\n",
};

static void
test_each_place_and_its_mutations(void)
{
    struct rng r;

    rng_init(&r, test_case_seed(6901));
    for (unsigned i = 0; i < 2000; i++) {
        CLEANUP(arena_release) struct arena a = {0};
        char *text = arena_strdup(&a, fuzz_sevens[i % ARRAY_LEN(fuzz_sevens)]);
        size_t len = strlen(text);

        CHECK_STR(fuzz_read(text, len, &a), "7");
        for (unsigned k = 0; k < 4; k++) {
            text[rng_below(&r, len)] = rng_chance(&r, 0.5)
                                           ? (char)rng_u64(&r)
                                           : "/~\"0["[rng_below(&r, 5)];
            fuzz_read(text, len, &a);
        }
    }
}

static void
test_long_jobs_still_differ(void)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *one = arena_printf(&a, "body\n%09000d", 1);
    const char *two = arena_printf(&a, "body\n%09000d", 2);

    CHECK(strcmp(fuzz_read(one, strlen(one), &a),
                 fuzz_read(two, strlen(two), &a)) != 0);
}

int
main(void)
{
    RUN(test_each_place_and_its_mutations);
    RUN(test_long_jobs_still_differ);
    return tap_done();
}

#endif
