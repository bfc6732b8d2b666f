/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the credentials in responses, and tells the driver to mask them. */
#include "config.h"

#include "base/text/redact.h"
#include "base/text/utf8.h"
#include "systems/requests/cookies.h"
#include "systems/requests/engine-internal.h"
#include "systems/requests/signs.h"

/* Ordeal remembers each run of 16 bytes of a secret, and some servers change a
 * cookie in every response. After so many changes, only adjacent runs are
 * masked, to save memory. */
constexpr unsigned ISSUED_CHANGES_MAX = 32;

#define ISSUED_NAMES "(?:token|secret|password|session|jwt|apikey)$"
#define ISSUED_CREDENTIAL PATTERN(ISSUED_NAMES)
/* In other responses, a key is more often an id. */
#define ISSUED_LOGIN_CREDENTIAL                                                \
    PATTERN(ISSUED_NAMES "|(?:key|sessionid|ticket)$|^(?:access|refresh)$")
#define ISSUED_COOKIE                                                          \
    PATTERN("(?i)^[^=]*(?:auth|csrf|xsrf|jwt|sess|sid|token)|; *httponly")

static void
issued_hide_one(struct engine *e, struct span secret)
{
    json_t *hidden = engine_fact_list(e, "secrets");
    struct span bare = text_trim_set(secret, "\"");
    struct span bearer = text_span("Bearer ");

    if (bare.len >= bearer.len &&
        memcmp(bare.text, bearer.text, bearer.len) == 0)
        bare = (struct span){bare.text + bearer.len, bare.len - bearer.len};
    bare = text_unquote(&e->now.pool, bare);
    if (text_is_printable(secret))
        json_array_append_new(hidden, json_stringn(secret.text, secret.len));
    if (!text_equal(secret, bare) && text_is_printable(bare))
        json_array_append_new(hidden, json_stringn(bare.text, bare.len));
}

void
issued_hide(struct engine *e, const json_t *secrets)
{
    json_t *secret;
    size_t i;

    json_array_foreach (secrets, i, secret)
        issued_hide_one(e, text_of(&e->now.pool, secret));
}

/* The last run ends with the secret. */
static void
issued_hide_runs(struct engine *e, struct span secret)
{
    for (size_t end = 0; end < secret.len;) {
        size_t from;

        end += utf8_span(secret.text + end, REDACT_WINDOW) ?: 1;
        from = end;
        for (size_t count = 0; from > 0 && count < REDACT_WINDOW;)
            count += !utf8_continues(secret.text[--from]);
        issued_hide_one(e, (struct span){secret.text + from, end - from});
    }
}

void
issued_hide_short_lived(struct engine *e, const json_t *secrets)
{
    json_t *secret;
    size_t i;

    if (json_array_size(secrets) > 0 && e->secret_changes <= ISSUED_CHANGES_MAX)
        e->secret_changes++;
    if (e->secret_changes <= ISSUED_CHANGES_MAX) {
        issued_hide(e, secrets);
        return;
    }
    json_array_foreach (secrets, i, secret) {
        struct span text = text_of(&e->now.pool, secret);
        struct span bare = text_unquote(&e->now.pool, text);

        issued_hide_runs(e, text);
        if (!text_equal(text, bare))
            issued_hide_runs(e, bare);
    }
}

void
issued_find_fields(struct response *r, bool of_login, json_t *found)
{
    SIGNS_EACH_FIELD (f, r)
        if (json_is_string(f->value) &&
            pattern_finds(of_login ? ISSUED_LOGIN_CREDENTIAL
                                   : ISSUED_CREDENTIAL,
                          f->letters))
            json_array_append(found, f->value);
}

void
issued_find_captured(const struct request *step, struct response *r,
                     json_t *found)
{
    REQUEST_EACH (c, step->captures) {
        json_t *value;

        if ((pattern_finds(ISSUED_CREDENTIAL,
                           text_letters(&r->pool, c->name)) ||
             pattern_finds(ISSUED_CREDENTIAL,
                           text_letters(&r->pool, c->place))) &&
            (value = place_cut(r, c), json_is_string(value)))
            json_array_append(found, value);
    }
}

/* A cookie that repeats an argument or a part of the response is data, such as
 * the id of a cart, unless it looks like a credential. */
void
issued_find_cookies(struct engine *e, struct response *r, const json_t *known,
                    json_t *found)
{
    json_t *lines = response_headers(r, "set-cookie"), *line, *value;
    struct mempool *p = &r->pool;
    SCOPED_BUF(shown);
    const char *name;
    size_t i;

    if (lines == NULL)
        return;
    text_put_json(&shown, json_object_get(e->now.question, "args"));
    buf_printf(&shown, " %s ", response_header(r, "location") ?: "");
    text_put_valid(&shown, buf_text(&r->got.body), r->got.body.len);
    json_array_foreach (lines, i, line) {
        json_t *jar = mempool_json(p, json_object()), *values;

        cookies_add(jar, json_string_value(line));
        values = cookies_values(p, jar);
        json_object_foreach (values, name, value) {
            struct span bare =
                text_unquote(p, text_trim_set(text_of(p, value), "\""));

            if (names_has(known, name) ||
                pattern_finds(ISSUED_COOKIE, json_string_value(line)) ||
                memmem(shown.data, shown.len, bare.text, bare.len) == NULL)
                json_array_append(found, value);
        }
    }
}
