/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes a text apart as the programs that read it do, because they log the
 * parts: a URL's password, a member of JSON, the value of a line. The format is
 * unknown, so a value is listed in each way in which it may be read.
 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/arena.h"
#include "base/secrets/list.h"
#include "base/secrets/recognize.h"
#include "base/text/redact.h"

/* JSON in a variable, with a URL in it, and a margin. */
static constexpr int PARTS_DEPTH_MAX = 8;
#define PARTS_BLANKS " \t\r\n"
#define PARTS_NAME_CHARS                                                       \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-."

struct parts {
    const char *open; /* NULL: only what is recognized as a credential counts */
    int depth;
};

static void parts_of_text(struct parts p, const char *text);

static char *
parts_copy(const char *text, size_t len)
{
    return xasprintf("%.*s", (int)len, text);
}

/* Undoes %XX, the backslashes of quoted text, and a doubled apostrophe. */
static char *
parts_decode(const char *text, char escape)
{
    char *plain = xstrdup(text), *to = plain;

    for (const char *at = text; *at != '\0'; at++) {
        if (*at != escape || at[1] == '\0')
            *to++ = *at;
        else if (escape != '%')
            *to++ = *++at == 'n' && escape == '\\' ? '\n' : *at;
        else if (!isxdigit((unsigned char)at[1]) ||
                 !isxdigit((unsigned char)at[2]))
            *to++ = *at;
        else {
            *to++ = (char)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
            at += 2;
        }
    }
    *to = '\0';
    return plain;
}

static void
parts_add(const char *value)
{
    secrets_add_found(value);
    for (const char *escape = "%\\'"; *escape != '\0'; escape++) {
        CLEANUP_FREE char *plain = parts_decode(value, *escape);

        if (strcmp(plain, value) != 0)
            secrets_add_found(plain);
    }
}

/* Without quotes, a value may end at the first separator of a list. */
static void
parts_add_credential(const char *text, size_t at, size_t len, void *)
{
    CLEANUP_FREE char *value = parts_copy(text + at, len);
    size_t first = strcspn(value, ",;&)]}\"'"), user = at - (at > 0);

    if (strstr(value, "-----") != NULL)
        return;
    if (first < len && (at == 0 || strchr("\"'", text[at - 1]) == NULL)) {
        CLEANUP_FREE char *head = parts_copy(value, first);

        parts_add(head);
        /* A window would also mask the next setting. */
        if (text[at + len] != '@' && strchr(value + first, '=') != NULL)
            return;
    }
    parts_add(value);
    while (user > 0 && strchr(PARTS_NAME_CHARS, text[user - 1]) != NULL)
        user--;
    if (at > 0 && text[at - 1] == ':' && text[at + len] == '@') {
        CLEANUP_FREE char *name = parts_copy(text + user, at - 1 - user);
        CLEANUP_FREE char *password = parts_decode(value, '%');

        secrets_add_login(name, password);
    }
}

/* In settings that everyone may read, "password" also labels a text field. */
static void
parts_add_if_no_label(const char *text, size_t at, size_t len, void *)
{
    CLEANUP_FREE char *value = parts_copy(text + at, len);

    if (!secrets_is_label(value))
        parts_add_credential(text, at, len, NULL);
}

/* A webhook has its token in the path. */
static void
parts_of_url(const char *url)
{
    CLEANUP_FREE char *copy =
        xstrdup(strchr(strstr(url, "://") + 3, '/') ?: "");
    char *rest = copy;

    for (const char *word; (word = strsep(&rest, "/?&=#;")) != NULL;)
        if (secrets_looks_random(word))
            parts_add(word);
}

static void
parts_of_setting(struct parts p, const char *name, const char *value)
{
    if (strstr(value, "-----") == NULL &&
        (secrets_is_credential(name, value)
             ? p.open != NULL || !secrets_is_label(value)
             : p.open != NULL && !secrets_is_ordinary(value) &&
                   strstr(p.open, value) == NULL))
        parts_add(value);
    parts_of_text(p, value);
}

static void
parts_of_json(struct parts p, const char *name, json_t *json)
{
    CLEANUP_FREE char *number =
        json_is_integer(json) ? json_dumps(json, JSON_ENCODE_ANY) : NULL;
    const char *key;
    json_t *inner;
    size_t i;

    if (number != NULL || json_is_string(json))
        parts_of_setting(p, name, number ?: json_string_value(json));
    json_object_foreach (json, key, inner)
        parts_of_json(p, key, inner);
    json_array_foreach (json, i, inner)
        parts_of_json(p, name, inner);
}

/* Returns the value at the start of the text, without quotes or a comment. */
static char *
parts_read_value(const char *text)
{
    size_t len = 0;

    if (*text == '"' || *text == '\'') {
        for (len = 1; text[len] != '\0' && text[len] != *text; len++)
            len += text[len] == '\\' && text[len + 1] != '\0';
        return parts_copy(text + 1, len - 1);
    }
    while (text[len] != '\0' && text[len] != '\n' &&
           (text[len] != '#' || (len > 0 && !isblank(text[len - 1]))))
        len++;
    while (len > 0 && strchr(PARTS_BLANKS, text[len - 1]) != NULL)
        len--;
    return parts_copy(text, len);
}

/* NAME=VALUE and NAME: VALUE. A line of one word is a value, and may be
 * user:password, or a line of pgpass. */
static void
parts_of_line(struct parts p, const char *line)
{
    const char *at = line + strspn(line, " \t-\xef\xbb\xbf"), *mark;
    CLEANUP_FREE char *name = NULL, *value = NULL, *plain = NULL;

    at += strncmp(at, "export ", 7) == 0 ? 7 + strspn(at + 7, " ") : 0;
    name = parts_copy(at, strspn(at, PARTS_NAME_CHARS));
    mark = at + strlen(name) + strspn(at + strlen(name), " \t");
    if (name[0] == '\0' || *mark == '\0' || strchr("=:", *mark) == NULL ||
        strncmp(mark, "://", 3) == 0)
        return;
    value = parts_read_value(mark + 1 + strspn(mark + 1, " \t"));
    /* Several settings on a line are left to secrets_find(). */
    if (!secrets_is_list(value))
        parts_of_setting(p, name, value);
    plain = parts_decode(value, '\\');
    if (strcmp(plain, value) != 0)
        parts_of_text(p, plain);
}

static void
parts_of_text(struct parts p, const char *text)
{
    json_auto_t *json = json_loads(text, 0, NULL);

    if (p.depth++ == PARTS_DEPTH_MAX)
        return;
    redact_learn_keys(text, strlen(text), &(unsigned){0});
    if (json != NULL) {
        parts_of_json(p, "", json);
        return;
    }
    secrets_find(text, p.open ? parts_add_credential : parts_add_if_no_label,
                 NULL);
    if (p.open == NULL)
        return;
    secrets_find_in_private(text, parts_add_credential, NULL);
    if (strstr(text, "://") != NULL && strpbrk(text, PARTS_BLANKS) == NULL)
        parts_of_url(text);
    for (const char *line = text; *line != '\0'; line += *line == '\n') {
        parts_of_line(p, line);
        line += strcspn(line, "\n");
    }
}

void
secrets_add_credentials(const char *text)
{
    parts_of_text((struct parts){0}, text);
}

void
secrets_add_values(const char *text, const char *open)
{
    parts_of_text((struct parts){.open = open}, text);
}
