/* SPDX-License-Identifier: Apache-2.0 */
/* The forms in which programs print a secret. redact.c itself sees through the
 * escapes of URLs and HTML. */
#include "config.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/secrets/list.h"
#include "base/secrets/recognize.h"
#include "base/text/redact.h"

static void
list_add_replaced(const char *text, const char *from, const char *to,
                  enum redact_origin origin)
{
    CLEANUP_FREE char *copy = xstrdup(text);

    for (char *at = copy; (at = strpbrk(at, from)) != NULL; at++)
        *at = to[strchr(from, *at) - from];
    redact_add_form(copy, strlen(copy), origin);
}

/* Adds the characters that only the secret decides, if 'shift' other bytes
 * precede it in their group of three. */
static void
list_add_base64(const char *secret, int shift, enum redact_origin origin)
{
    CLEANUP_FREE char *plain = xasprintf("%*s%s", shift, "", secret);
    size_t len = strlen(plain);
    CLEANUP_FREE char *encoded = xcalloc(2, len + 4);
    const char *first = encoded + shift + (shift > 0);

    EVP_EncodeBlock((unsigned char *)encoded, (unsigned char *)plain, (int)len);
    for (int whole = 0; whole < 2; whole++) {
        /* At the end of a text, it also decides the last character. */
        encoded[whole == 0 ? strcspn(encoded, "=") : len * 4 / 3] = '\0';
        redact_add_form(first, strlen(first), origin);
        list_add_replaced(first, "+/", "-_", origin);
    }
}

static void
list_add_each_base64(const char *secret, enum redact_origin origin)
{
    for (int shift = 0; shift < 3; shift++)
        list_add_base64(secret, shift, origin);
}

/* Python's repr() and C's quoting escape a backslash, perhaps a quote, and
 * perhaps each byte beyond ASCII. */
static void
list_add_escaped(const char *secret, const char *escaped, bool bytes,
                 enum redact_origin origin)
{
    CLEANUP(buf_release) struct buf text = {.max = 4 * strlen(secret) + 1};

    for (const char *at = secret; *at != '\0'; at++) {
        if (bytes && (unsigned char)*at >= 0x80)
            buf_printf(&text, "\\x%02x", (unsigned char)*at);
        else
            buf_printf(&text, strchr(escaped, *at) ? "\\%c" : "%c", *at);
    }
    redact_add_form(buf_text(&text), text.len, origin);
}

/* Returns the text between the quotes of its JSON, or NULL if it is no UTF-8.
 * Only some libraries escape what is not ASCII, in either case. */
static char *
list_quote(const char *text, size_t flags, bool lower)
{
    json_auto_t *string = json_string(text);
    CLEANUP_FREE char *quoted = json_dumps(string, JSON_ENCODE_ANY | flags);

    if (quoted == NULL)
        return NULL;
    for (char *at = quoted; lower && (at = strchr(at, '\\')) != NULL; at += 2)
        for (int i = 2; at[1] == 'u' && i < 6; i++)
            at[i] = (char)tolower((unsigned char)at[i]);
    return xasprintf("%.*s", (int)strlen(quoted) - 2, quoted + 1);
}

/* Clients and structured logs print a secret as JSON, also within JSON. */
static void
list_add_quoted(const char *secret, size_t flags, bool lower,
                enum redact_origin origin)
{
    CLEANUP_FREE char *once = list_quote(secret, flags, lower);
    CLEANUP_FREE char *twice = once == NULL ? NULL : list_quote(once, 0, false);

    if (twice == NULL)
        return;
    redact_add_form(once, strlen(once), origin);
    redact_add_form(twice, strlen(twice), origin);
    list_add_escaped(once, "\\", false, origin);
    list_add_escaped(once, "\\'", true, origin);
}

static void
list_add_texts(const char *secret, enum redact_origin origin)
{
    redact_add(secret, strlen(secret), origin);
    list_add_replaced(secret, " ", "+", origin); /* as in a form */
    list_add_quoted(secret, 0, false, origin);
    list_add_quoted(secret, JSON_ENSURE_ASCII, false, origin);
    list_add_quoted(secret, JSON_ENSURE_ASCII, true, origin);
    for (int form = 0; form < 4; form++)
        list_add_escaped(secret, form & 1 ? "\\'" : "\\", form & 2, origin);
}

/* Files from Windows and the memory of a JVM or .NET have UTF-16. */
static void
list_add_wide(const char *secret)
{
    size_t len = strlen(secret);
    CLEANUP_FREE char *wide = xcalloc(2, len);

    for (size_t i = 0; i < len; i++)
        wide[2 * i] = secret[i];
    redact_add_form(wide, 2 * len, REDACT_FOUND);
}

void
secrets_add_found(const char *value)
{
    CLEANUP_FREE char *login = xasprintf(":%s", value);

    if (value[strspn(value, "* \t\r\n")] == '\0')
        return;
    if (secrets_is_common(value)) {
        redact_add_common(value);
        list_add_each_base64(login, REDACT_FOUND);
    } else {
        list_add_texts(value, REDACT_FOUND);
        list_add_wide(value);
    }
    list_add_each_base64(value, REDACT_FOUND);
}

void
secrets_add_declared(const char *value)
{
    if (strlen(value) < REDACT_SECRET_MIN)
        secrets_add_found(value);
    else
        list_add_each_base64(value, REDACT_DECLARED);
    list_add_texts(value, REDACT_DECLARED);
    secrets_add_values(value, "");
}

/* A run may be issued thousands, so they get the fewest forms. */
void
secrets_add_issued(const char *value)
{
    list_add_texts(value, REDACT_DECLARED);
    if (strlen(value) >= REDACT_SECRET_MIN)
        list_add_base64(value, 0, REDACT_DECLARED);
}

void
secrets_add_login(const char *user, const char *password)
{
    CLEANUP_FREE char *login = xasprintf("%s:%s", user, password);

    list_add_base64(login, 0, REDACT_FOUND);
}
