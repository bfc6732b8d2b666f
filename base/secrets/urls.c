/* SPDX-License-Identifier: Apache-2.0 */
/* Masks the password of a URL, a token in place of its user, and credentials in
 * its query. A template for one of them stays. */
#include "config.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/arena.h"
#include "base/text/redact.h"

#define URLS_BYTES_MAX 4096
#define URLS_TOKEN_MIN 20 /* a shorter user is a name */

/* Returns the first byte that is in the set, or 'end'. */
static char *
urls_find(char *p, const char *end, const char *set)
{
    while (p < end && strchr(set, *p) == NULL)
        p++;
    return p;
}

static bool
urls_is_template(const char *p, const char *end)
{
    bool is_variable = *p == '$';

    for (const char *at = p + 1; at < end; at++)
        is_variable &= isupper((unsigned char)*at) || *at == '_';
    return is_variable || (end - p == 2 && *p == '%') ||
           (end - p > 2 && strchr("$%", *p) != NULL && p[1] == '(') ||
           (memchr(p, '{', (size_t)(end - p)) != NULL && end[-1] == '}');
}

static bool
urls_mask(char *p, const char *end)
{
    bool found = false;

    if (p >= end || urls_is_template(p, end))
        return false;
    for (; p < end; p++) {
        found |= *p != '*';
        *p = '*';
    }
    return found;
}

/* Passwords are often not escaped, so only a port ends the search for '@'. */
static bool
urls_mask_user(char *user, const char *end)
{
    char *colon = urls_find(user, end, ":/?#[{"), *at = colon;
    bool found = false;

    if (colon < end && *colon == ':') {
        for (at++; at < end && isdigit((unsigned char)*at);)
            at++;
        if (at < end && at > colon + 1 && strchr("/?#,;)]|", *at) != NULL)
            at = colon;
        else if ((at = urls_find(at, end, "@")) == end)
            at = colon;
        else
            at = urls_find(at, end, "/?#,");
    }
    at = memrchr(user, '@', (size_t)(at - user));
    if (at == NULL)
        return false;
    if (colon < at && memmem(colon, (size_t)(at - colon), "}/", 2) != NULL)
        return false; /* a template for the port */
    if (colon < at)
        found = urls_mask(colon + 1, at);
    else
        colon = at;
    return (colon - user >= URLS_TOKEN_MIN && urls_mask(user, colon)) || found;
}

static bool
urls_mask_query(char *p, const char *end)
{
    /* A short token or key is a workload's. */
    static const struct {
        const char *suffix;
        int len_min;
    } names[] = {{"password=", 1},  {"passwd=", 1}, {"pwd=", 1},
                 {"secret=", 1},    {"apikey=", 1}, {"api_key=", 1},
                 {"api-key=", 1},   {"_token=", 8}, {"token=", 21},
                 {"signature=", 8}, {"sig=", 16}};
    bool found = false;

    for (p = urls_find(p, end, "?;"); p < end;) {
        char *name = p + 1, *value;

        p = urls_find(name, end, "&;#");
        value = urls_find(name, p, "=") + 1;
        for (size_t i = 0; value < p && i < ARRAY_LEN(names); i++) {
            size_t len = strlen(names[i].suffix);

            if ((size_t)(value - name) >= len &&
                p - value >= names[i].len_min &&
                strncasecmp(value - len, names[i].suffix, len) == 0)
                found |= urls_mask(value, p);
        }
    }
    return found;
}

/* Some encoders of JSON escape slashes. */
static bool
urls_mask_after(char *text, size_t len, const char *slashes)
{
    const char *end = text + len;
    bool found = false;

    for (char *p = text; (p = memmem(p, (size_t)(end - p), slashes,
                                     strlen(slashes))) != NULL;) {
        char *last = p += strlen(slashes);

        while (last < end && last - p < URLS_BYTES_MAX &&
               (unsigned char)*last > ' ' && strchr("\"'`<>", *last) == NULL &&
               (*last != '\\' || (last + 1 < end && last[1] == '/')) &&
               (end - last < 3 || memcmp(last, "://", 3) != 0))
            last++;
        found |= urls_mask_user(p, last);
        found |= urls_mask_query(p, last);
    }
    return found;
}

/* Go's MySQL driver has no scheme: user:password@tcp(host)/database. */
static bool
urls_mask_before(char *text, size_t len, const char *network)
{
    const char *end = text + len;
    bool found = false;

    for (char *at = text; (at = memmem(at, (size_t)(end - at), network,
                                       strlen(network))) != NULL;
         at++) {
        char *user = at, *colon;

        while (user > text && at - user < URLS_BYTES_MAX &&
               (unsigned char)user[-1] > ' ' &&
               strchr("\"'`<>\\", user[-1]) == NULL)
            user--;
        colon = urls_find(user, at, ":");
        if (at - colon > 2 && memcmp(colon, "://", 3) == 0)
            colon = urls_find(colon + 1, at, ":");
        found |= urls_mask(colon + 1, at);
    }
    return found;
}

bool
redact_urls(char *text, size_t len)
{
    bool found;

    if (len == 0 || memchr(text, ':', len) == NULL ||
        (memchr(text, '/', len) == NULL && memchr(text, '@', len) == NULL))
        return false;
    found = urls_mask_after(text, len, "://");
    found |= urls_mask_before(text, len, "@tcp(");
    found |= urls_mask_before(text, len, "@unix(");
    return urls_mask_after(text, len, ":\\/\\/") || found;
}
