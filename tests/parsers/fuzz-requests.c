/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parsers of declared requests: templates, places, links, cookies and
 * lenient JSON. An input is a text, a NUL, and a body. Whatever they are, a
 * filled template has the syntax of its place, and a value arrives as it was.
 *
 * With libFuzzer: clang-22 -fsanitize=fuzzer,address,undefined -DFUZZ_LIBFUZZER
 * As a test:       inputs made of the syntax's own words, from a fixed seed.
 */
#include "config.h"

#include <stdio.h>

#include "base/json-get.h"
#include "base/rng.h"
#include "systems/requests/cookies.h"
#include "systems/requests/request.h"
#include "systems/requests/signs.h"
#include "systems/requests/url.h"
#include "systems/requests/values.h"
#include "tests/lib/seed.h"

#define FUZZ_NEED(holds)                                                       \
    do {                                                                       \
        if (!(holds)) {                                                        \
            fprintf(stderr, "line %d: %s\n", __LINE__, #holds);                \
            abort();                                                           \
        }                                                                      \
    } while (0)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static json_t *
fuzz_string(struct mempool *p, const char *data, size_t len)
{
    SCOPED_BUF(valid);
    json_t *string;

    text_put_valid(&valid, data, len);
    string = mempool_json(p, json_stringn(buf_text(&valid), valid.len));
    FUZZ_NEED(string != NULL);
    return string;
}

/* Returns the text with the value for each placeholder, or NULL if it is
 * refused. */
static json_t *
fuzz_fill(struct mempool *p, enum template_syntax syntax, const json_t *source,
          json_t *value)
{
    struct text_template *t = template_new(p, NULL);
    json_t *values = mempool_json(p, json_object()), *unused;
    struct trouble trouble;
    const char *name;
    SCOPED_BUF(text);

    if (template_add(t, syntax, source, &(struct error){0}) < 0)
        return NULL;
    json_object_foreach (t->names, name, unused)
        json_object_set(values, name, value);
    FUZZ_NEED(template_put(t, values, &text, &trouble) == 0);
    return fuzz_string(p, buf_text(&text), text.len);
}

static void
fuzz_templates(struct mempool *p, json_t *source, json_t *value)
{
    json_t *plain = fuzz_fill(p, TEMPLATE_TEXT, source, value);
    json_t *json = fuzz_fill(p, TEMPLATE_JSON, source, value);
    json_t *form =
        fuzz_fill(p, TEMPLATE_FORM, mempool_with(p, NULL, "f", source), value);
    struct span field, decoded;

    FUZZ_NEED((plain == NULL) == (json == NULL) &&
              (plain == NULL) == (form == NULL));
    if (plain == NULL)
        return;
    FUZZ_NEED(json_equal(plain, text_parse_json(p, text_of(p, json))));
    FUZZ_NEED(pattern_finds(PATTERN("^f=[A-Za-z0-9_.~%/:-]*\\z"),
                            json_string_value(form)));
    field = text_span(json_string_value(form) + strlen("f="));
    decoded = text_unquote(p, field);
    FUZZ_NEED(strstr(json_string_value(source), "|path") != NULL ||
              text_equal(decoded, text_of(p, plain)));
    fuzz_fill(p, TEMPLATE_PATH, source, value);
}

/* A key that is escaped as a step leads to its value. */
static void
fuzz_pointer(struct mempool *p, const char *key)
{
    struct response *r = response_new(p, &transport_http_ops);
    SCOPED_BUF(place);

    text_put_json(&r->got.body, mempool_json(p, json_pack("[{s:i}]", key, 7)));
    buf_puts(&place, "/-1/");
    for (const char *c = key; *c != '\0'; c++)
        buf_printf(&place, *c == '~' ? "~0" : *c == '/' ? "~1" : "%c", *c);
    FUZZ_NEED(json_integer_value(place_find(r, place.data)) == 7);
}

static void
fuzz_response(struct mempool *p, const char *text, struct span body)
{
    static const char *const types[] = {"number", "pairs", "steps", "token",
                                        "tokens"};
    struct response *r = response_new(p, &transport_http_ops);
    json_t *found, *document;

    buf_append(&r->got.body, body.text, body.len);
    transport_add_header(&r->got, "Link", text);
    transport_add_header(&r->got, "Set-Cookie", text);
    document = place_find(r, "/");
    found = place_is_valid(text) ? place_find(r, text) : document;
    for (size_t i = 0; found != NULL && i < ARRAY_LEN(types); i++)
        values_find_type(types[i])->read(p, found, i % 2);
    if (document != NULL && !json_is_string(document))
        FUZZ_NEED(
            json_equal(document, text_parse_json(p, text_of(p, document))));
    FUZZ_NEED(text_is_printable(text_span(response_error(r, ""))));
    signs_of_errors(r, "acquire");
    signs_of_more_pages(r, 1);
    response_cookies(r);
    if (document != NULL)
        request_parse(
            &(struct request_context){.pool = p,
                                      .transport = &transport_http_ops},
            document, &(struct error){0});
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    const char *bytes =
        mempool_copy(&p, len == 0 ? "" : (const char *)data, len);
    size_t first = strlen(bytes), skip = first + (first < len);
    json_t *source = fuzz_string(&p, bytes, first);
    struct span body = {bytes + skip, len - skip};
    const char *text = json_string_value(source);
    struct url link = url_split(&p, url_join(&p, "http://n1/a/b?c", text));

    fuzz_templates(&p, source, fuzz_string(&p, body.text, body.len));
    fuzz_pointer(&p, text);
    fuzz_response(&p, text, body);
    FUZZ_NEED(pattern_finds(PATTERN("^[!-~]+\\z"), url_target(&p, &link)));
    return 0;
}

#ifndef FUZZ_LIBFUZZER

static void
fuzz_put_words(struct rng *r, struct buf *out)
{
    static const char *const words[] = {
        "{",        "}",         "{a}",         "{b|base64}", "|uuid",
        "|path",    "${secret:", "/",           "/*",         "/-1",
        "/a",       "~",         "1",           "..",         "?",
        "#",        "//n2",      ":",           "%",          "=",
        "; Path=",  "<",         ">; rel=next", "cookie:",    "header:",
        "\"",       "\\",        "\\ud800",     "é",          "😀",
        "\xe2\x82", "\n",        " ",           "&",          "a"};

    for (uint64_t count = rng_below(r, 7); count > 0; count--)
        buf_puts(out, words[rng_below(r, ARRAY_LEN(words))]);
}

static void
fuzz_put_json(struct rng *r, struct buf *out, unsigned depth)
{
    static const char *const leaves[] = {
        "7",   "-0.1", "1e21", "1e999",  "9223372036854775808",
        "NaN", "null", "true", "\"[1]\""};
    static const char *const keys[] = {"a",     "path",   "json", "next",
                                       "poll",  "fail",   "url",  "captures",
                                       "error", "headers"};
    uint64_t kind = rng_below(r, depth == 0 ? 2 : 5);

    if (kind == 0) {
        buf_puts(out, leaves[rng_below(r, ARRAY_LEN(leaves))]);
        return;
    }
    buf_puts(out, kind == 1 ? "\"/" : kind == 2 ? "[" : "{\"path\":\"/\"");
    if (kind == 1)
        fuzz_put_words(r, out);
    for (uint64_t i = 0, count = kind == 1 ? 0 : rng_below(r, 3); i < count;
         i++) {
        if (kind == 2)
            buf_puts(out, i == 0 ? "" : ",");
        else
            buf_printf(out, ",\"%s\":", keys[rng_below(r, ARRAY_LEN(keys))]);
        fuzz_put_json(r, out, depth - 1);
    }
    buf_puts(out, kind == 1 ? "\"" : kind == 2 ? "]" : "}");
}

int
main(void)
{
    struct rng r;

    rng_init(&r, test_case_seed(6901));
    for (unsigned i = 0; i < 20000; i++) {
        SCOPED_BUF(input);

        fuzz_put_words(&r, &input);
        buf_append(&input, "", 1);
        fuzz_put_json(&r, &input, 3);
        if (rng_chance(&r, 0.2))
            input.data[rng_below(&r, input.len)] = (char)rng_u64(&r);
        LLVMFuzzerTestOneInput((const uint8_t *)input.data, input.len);
    }
    printf("ok 1 - templates and places keep their values, whatever they "
           "are\n1..1\n");
    return 0;
}

#endif
