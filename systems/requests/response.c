/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#define ZLIB_CONST
#include <zlib.h>

#include "base/arena.h"
#include "systems/requests/cookies.h"
#include "systems/requests/response.h"

/* The part of an error's body in which its message is sought. */
constexpr size_t RESPONSE_ERROR_BYTES_MAX = 16 * TEXT_QUOTED_MAX;

void
response_clear(struct response *r)
{
    mempool_release(&r->pool);
    json_object_clear(r->got.headers);
    buf_release(&r->got.body);
    r->text = r->document = NULL;
}

static void
response_free(void *response)
{
    struct response *r = response;

    response_clear(r);
    json_decref(r->got.headers);
    free(r);
}

struct response *
response_new(struct mempool *p, const struct transport_ops *ops)
{
    struct response *r = xcalloc(1, sizeof(*r));

    r->transport = ops;
    r->got.headers = json_object();
    buf_init(&r->got.body, TRANSPORT_BODY_BYTES_MAX);
    return mempool_add(p, r, response_free);
}

/* ---- headers ---- */

json_t *
response_headers(const struct response *r, const char *name)
{
    CLEANUP_FREE char *lower = NULL;

    for (size_t i = 0; name[i] != '\0'; i++) {
        if (name[i] >= 'A' && name[i] <= 'Z') {
            lower = lower ?: xstrdup(name);
            lower[i] = (char)tolower(name[i]);
        }
    }
    return json_object_get(r->got.headers, lower ?: name);
}

const char *
response_header(const struct response *r, const char *name)
{
    return json_string_value(json_array_get(response_headers(r, name), 0));
}

/* Returns the values of all its lines as one list. */
static char *
response_list(struct response *r, const char *name)
{
    json_t *values = response_headers(r, name), *value;
    SCOPED_BUF(all);
    size_t i;

    json_array_foreach (values, i, value)
        buf_printf(&all, "%s%s", i == 0 ? "" : ",", json_string_value(value));
    return mempool_take(&r->pool, &all);
}

json_t *
response_cookies(struct response *r)
{
    return cookies_values(
        &r->pool, cookies_from(&r->pool, response_headers(r, "set-cookie")));
}

static bool
response_is_next(struct span parameters)
{
    for (struct match m = {0}; pattern_next(
             PATTERN(";\\s*(\\w+)\\s*=\\s*(?|\"([^\"]*)\"|([^\\s;,]*))"),
             parameters.text, parameters.len, &m);)
        if (m.group[1].len == 3 &&
            strncasecmp(m.group[1].text, "rel", 3) == 0 &&
            pattern_next(PATTERN("(?i)(?<!\\S)next(?!\\S)"), m.group[2].text,
                         m.group[2].len, &(struct match){0}))
            return true;
    return false;
}

json_t *
response_next_link(struct response *r)
{
    struct span links = text_span(response_list(r, "link"));

    for (struct match m = {0};
         links.len > 0 &&
         pattern_next(PATTERN("<([^<>]*)>((?:\"[^\"]*\"|[^<\"]+)*+)"),
                      links.text, links.len, &m);)
        if (response_is_next(m.group[2]))
            return mempool_string(&r->pool, m.group[1].text, m.group[1].len);
    return NULL;
}

/* ---- codings ---- */

/* Servers confuse the names gzip and deflate, so the data decide. */
static bool
response_inflate(const struct buf *in, struct buf *out)
{
    bool is_gzip = in->len >= 2 && memcmp(in->data, "\x1f\x8b", 2) == 0;
    z_stream z = {.next_in = (const Bytef *)in->data,
                  .avail_in = (uInt)in->len};
    int rc = inflateInit2(&z, MAX_WBITS + (is_gzip ? 16 : 0));

    while (rc == Z_OK && !out->truncated) {
        Bytef block[16384];

        z.next_out = block;
        z.avail_out = sizeof(block);
        rc = inflate(&z, Z_NO_FLUSH);
        buf_append(out, block, sizeof(block) - z.avail_out);
        if (rc != Z_STREAM_END || !is_gzip)
            continue;
        for (; z.avail_in > 0 && *z.next_in == 0; z.avail_in--) /* padding */
            z.next_in++;
        if (z.avail_in > 0)
            rc = inflateReset(&z);
    }
    inflateEnd(&z);
    return rc == Z_STREAM_END && z.avail_in == 0;
}

int
response_decode(struct response *r, struct trouble *t)
{
    char *codings, *comma;

    if (response_headers(r, "content-encoding") == NULL)
        return 0;
    codings =
        mempool_printf(&r->pool, ",%s", response_list(r, "content-encoding"));
    for (; (comma = strrchr(codings, ',')) != NULL; *comma = '\0') {
        const char *name =
            text_lower(&r->pool, text_trim(text_span(comma + 1)));
        struct buf plain = {.max = TRANSPORT_BODY_BYTES_MAX};
        bool whole;

        if (r->got.body.len == 0 || !text_is_among(name, "gzip x-gzip deflate"))
            continue;
        whole = response_inflate(&r->got.body, &plain);
        buf_release(&r->got.body);
        r->got.body = plain;
        if (plain.truncated)
            return trouble_set(t, TROUBLE_OVER_LIMIT, TRANSPORT_TOO_LARGE);
        if (!whole)
            return trouble_set(t, TROUBLE_MISREAD,
                               "malformed_reply: damaged %s", name);
    }
    return 0;
}

/* ---- errors ---- */

const char *
response_status(struct response *r)
{
    return r->transport->status_name != NULL
               ? r->transport->status_name(r->got.code)
               : mempool_printf(&r->pool, "%d", r->got.code);
}

static void
response_put_messages(struct mempool *p, const json_t *document,
                      struct buf *out, size_t *count)
{
    const char *key;
    json_t *item;
    size_t i;

    json_object_foreach ((json_t *)document, key, item)
        if (text_is_among(
                text_lower(p, text_span(key)),
                "code error errors title message detail reason loc msg"))
            response_put_messages(p, item, out, count);
    json_array_foreach (document, i, item)
        response_put_messages(p, item, out, count);
    if (json_is_string(document)) {
        buf_puts(out, (*count)++ == 0 ? "" : ": ");
        buf_append(out, json_string_value(document),
                   json_string_length(document));
    }
}

const char *
response_message(struct response *r)
{
    const struct buf *body = &r->got.body;
    struct span said;
    json_t *document;
    SCOPED_BUF(text);
    SCOPED_BUF(message);

    text_put_valid(&text, buf_text(body),
                   body->len < RESPONSE_ERROR_BYTES_MAX
                       ? body->len
                       : RESPONSE_ERROR_BYTES_MAX);
    said = (struct span){buf_text(&text), text.len};
    document = text_parse_json(&r->pool, said);
    if (document != NULL && place_is_empty(document))
        return "";
    if (document != NULL)
        response_put_messages(&r->pool, document, &message, &(size_t){0});
    else if (text_trim(said).text[0] == '<')
        pattern_replace(&message,
                        PATTERN("(?is)<head>.*?</head>|<[^<>]*>|&nbsp;"),
                        said.text, said.len, " ");
    if (message.len > 0)
        said = (struct span){message.data, message.len};
    return text_one_line(&r->pool, said);
}

const char *
response_error(struct response *r, const char *hint)
{
    const char *message = response_message(r);

    return mempool_printf(&r->pool, "%s_%s%s%s%s", r->transport->name,
                          response_status(r), hint, message[0] ? ": " : "",
                          message);
}
