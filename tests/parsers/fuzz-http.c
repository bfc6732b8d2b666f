/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parser of HTTP responses gives the same result however its input is
 * split, and keeps the limit of the body. A well-formed response gives its body
 * back, and no proper prefix of it is taken as complete.
 *
 * With libFuzzer: clang-22 -fsanitize=fuzzer,address,undefined -DFUZZ_LIBFUZZER
 * As a test:       responses of its own and their mutations, from a fixed seed.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/rng.h"
#include "systems/http-parser.h"
#include "tests/lib/seed.h"

#define FUZZ_BODY_MAX 300

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void
fuzz_need(bool holds)
{
    if (!holds)
        abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    CLEANUP(buf_release) struct buf a, b;
    struct http_parser whole, split;
    size_t used, at = 0;

    buf_init(&a, FUZZ_BODY_MAX);
    buf_init(&b, FUZZ_BODY_MAX);
    http_parser_init(&whole, &a);
    http_parser_init(&split, &b);
    used = http_parse(&whole, (const char *)data, len);
    while (at < len && split.state < HTTP_AT_END)
        at += http_parse(&split, (const char *)data + at, 1);
    fuzz_need(whole.state == split.state && !a.truncated && !b.truncated);
    fuzz_need(whole.state == HTTP_AT_ERROR ||
              (used == at && whole.status == split.status && a.len == b.len &&
               memcmp(buf_text(&a), buf_text(&b), a.len) == 0));
    return 0;
}

#ifndef FUZZ_LIBFUZZER

static void
fuzz_response(struct rng *r, const char *body, size_t len, struct buf *ret)
{
    if (rng_chance(r, 0.2))
        buf_puts(ret, "HTTP/1.1 100 Continue\r\n\r\n");
    buf_printf(ret, "HTTP/1.1 200 OK\r\nX-Long: %0*d\r\n",
               (int)rng_below(r, 200), 0);
    if (rng_chance(r, 0.5)) {
        buf_printf(ret, "content-length:  %zu\r\n\r\n", len);
        buf_append(ret, body, len);
        return;
    }
    buf_puts(ret, "Transfer-Encoding: chunked\r\n\r\n");
    for (size_t at = 0, size; at < len; at += size) {
        size = 1 + rng_below(r, len - at);
        buf_printf(ret, "%zx%s\r\n", size, rng_chance(r, 0.2) ? ";a=b" : "");
        buf_append(ret, body + at, size);
        buf_puts(ret, "\r\n");
    }
    buf_printf(ret, "0\r\n%s\r\n", rng_chance(r, 0.5) ? "Trailer: x\r\n" : "");
}

static void
fuzz_once(struct rng *r)
{
    CLEANUP(buf_release) struct buf text, got;
    char body[FUZZ_BODY_MAX];
    size_t len = rng_below(r, sizeof(body) + 1), cut;
    struct http_parser p;

    buf_init(&text, 1 << 16);
    buf_init(&got, FUZZ_BODY_MAX);
    for (size_t i = 0; i < len; i++)
        body[i] = (char)rng_u64(r);
    fuzz_response(r, body, len, &text);
    cut = rng_below(r, text.len);
    http_parser_init(&p, &got);
    fuzz_need(http_parse(&p, text.data, cut) == cut && p.state < HTTP_AT_END);
    fuzz_need(http_parse(&p, text.data + cut, text.len - cut + 1) ==
              text.len - cut);
    fuzz_need(p.state == HTTP_AT_END && p.status == 200 && p.keep_alive);
    fuzz_need(got.len == len && memcmp(buf_text(&got), body, len) == 0);
    for (unsigned i = 0; i < 4; i++) {
        text.data[rng_below(r, text.len)] =
            rng_chance(r, 0.5) ? (char)rng_u64(r) : "\n 0f9"[rng_below(r, 5)];
        LLVMFuzzerTestOneInput((const uint8_t *)text.data, text.len);
    }
}

int
main(void)
{
    struct rng r;

    rng_init(&r, test_case_seed(9112));
    for (unsigned i = 0; i < 10000; i++)
        fuzz_once(&r);
    printf("ok 1 - responses are parsed alike however they are split\n1..1\n");
    return 0;
}

#endif
