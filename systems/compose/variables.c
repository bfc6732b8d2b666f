/* SPDX-License-Identifier: Apache-2.0 */
/* Interpolation, and the files that define variables: .env and "env_file". */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "systems/compose/compose.h"
#include "systems/compose/variables.h"

#define VARIABLES_TEXT_MAX 65536
#define VARIABLES_FILE_BYTES_MAX (1u << 20)
#define VARIABLES_DEPTH_MAX 32
#define VARIABLES_LETTERS                                                      \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

struct expansion {
    struct variables *v;
    const json_t *own; /* earlier lines of an env file */
    const char *text, *at;
    struct error *err;
};

const char *
variables_get(struct variables *v, const char *name)
{
    const char *value = getenv(name);

    if (value == NULL)
        return json_get_string(v->defined, name);
    json_array_append_new(v->secrets, json_pack("[s,s,n]", name, value));
    return value;
}

/* ---- ${NAME} ---- */

static int expand_text(struct expansion *x, unsigned depth, struct buf *out);

static int
expand_malformed(const struct expansion *x)
{
    return error_set(x->err, ERROR_CONFIG,
                     "'%.100s' has a malformed ${...}; write $$ for a $",
                     x->text);
}

/* x->at is behind the "$". With 'out' NULL the text is only skipped. */
static int
expand_variable(struct expansion *x, unsigned depth, struct buf *out)
{
    CLEANUP(buf_release) struct buf word = {.max = VARIABLES_TEXT_MAX};
    bool braced = *x->at == '{', set;
    size_t len = strspn(x->at += braced, VARIABLES_LETTERS);
    CLEANUP_FREE char *name = xasprintf("%.*s", (int)len, x->at);
    const char *value = variables_get(x->v, name);
    char how = '}';

    value = value != NULL ? value : json_get_string(x->own, name);
    x->at += len;
    set = value != NULL && (!braced || *x->at != ':' || value[0] != '\0');
    if (braced) {
        x->at += *x->at == ':' && x->at[1] != '}';
        how = *x->at++;
        if (len == 0 || how == '\0' || strchr("}-?+", how) == NULL ||
            depth == VARIABLES_DEPTH_MAX)
            return expand_malformed(x);
    }
    if (how != '}' &&
        expand_text(x, depth + 1,
                    out != NULL && set == (how == '+') ? &word : NULL) < 0)
        return -1;
    if (out == NULL)
        return 0;
    if (how == '?' && !set)
        return error_set(x->err, ERROR_CONFIG, "$%.80s is required: %.200s",
                         name, buf_text(&word));
    if (how == '}' && !set)
        json_array_append_new(x->v->unset, json_string(name));
    buf_puts(out, set && how != '+' ? value : buf_text(&word));
    return 0;
}

/* Inside a ${...}, it reads up to the brace that closes it. */
static int
expand_text(struct expansion *x, unsigned depth, struct buf *out)
{
    for (unsigned open = 0; *x->at != '\0';) {
        char c = *x->at++;

        if (c == '$' && (isalpha((unsigned char)*x->at) || *x->at == '_' ||
                         *x->at == '{')) {
            if (expand_variable(x, depth, out) < 0)
                return -1;
            continue;
        }
        if (depth > 0 && c == '}' && open-- == 0)
            return 0;
        open += c == '{';
        x->at += c == '$' && *x->at == '$';
        if (out != NULL)
            buf_append(out, &c, 1);
    }
    return depth == 0 ? 0 : expand_malformed(x);
}

static int
expand_string(struct variables *v, const json_t *own, const char *text,
              json_t *ret, struct error *err)
{
    CLEANUP(buf_release) struct buf out = {.max = VARIABLES_TEXT_MAX};
    struct expansion x = {v, own, text, text, err};

    if (expand_text(&x, 0, &out) < 0)
        return -1;
    return out.truncated || json_string_set(ret, buf_text(&out)) < 0
               ? error_set(err, ERROR_CONFIG,
                           "a value is not UTF-8, or exceeds %d KiB",
                           VARIABLES_TEXT_MAX >> 10)
               : 0;
}

int
variables_interpolate(struct variables *v, json_t *value, struct error *err)
{
    const char *key;
    json_t *item;
    size_t i;

    json_object_foreach (value, key, item) {
        if (variables_interpolate(v, item, err) < 0)
            return error_wrap(err, "%.64s", key);
    }
    json_array_foreach (value, i, item) {
        if (variables_interpolate(v, item, err) < 0)
            return -1;
    }
    return json_is_string(value)
               ? expand_string(v, NULL, json_string_value(value), value, err)
               : 0;
}

/* ---- env files ---- */

/* Both read a value into text for expand_string(), and return the place behind
 * it. NULL: the quote is not closed. */
static const char *
env_read_quoted(const char *at, struct buf *out)
{
    static const char escapes[] = "nrt\\$", meanings[] = "\n\r\t\\$";
    char quote = *at++;

    for (; *at != quote; at++) {
        const char *escape = *at == '\\' && quote == '"' && at[1] != '\0'
                                 ? strchr(escapes, at[1])
                                 : NULL;
        char c;

        if (*at == '\0')
            return NULL;
        at += escape != NULL || (*at == '\\' && at[1] == quote);
        c = escape != NULL ? meanings[escape - escapes] : *at;
        if (c == '$' && (escape != NULL || quote == '\''))
            buf_puts(out, "$");
        if (*at != '\r' || at[1] != '\n')
            buf_append(out, &c, 1);
    }
    return at + 1;
}

static const char *
env_read_plain(const char *at, struct buf *out)
{
    size_t len = 0;

    while (at[len] != '\0' && at[len] != '\n' &&
           (at[len] != '#' || !isblank((unsigned char)(at + len)[-1])))
        len++;
    while (len > 0 && isspace((unsigned char)at[len - 1]))
        len--;
    buf_append(out, at, len);
    return at + len;
}

static const char *
env_read_line(struct variables *v, const char *path, const char *at,
              json_t *into, struct error *err)
{
    CLEANUP(buf_release) struct buf raw = {.max = VARIABLES_FILE_BYTES_MAX};
    json_auto_t *value = json_string("");
    CLEANUP_FREE char *name = NULL;

    if (strncmp(at, "export", 6) == 0 && isblank((unsigned char)at[6]))
        at += 6 + strspn(at + 6, " \t");
    name = xasprintf("%.*s", (int)strspn(at, VARIABLES_LETTERS ".-[]"), at);
    at += strlen(name);
    at += strspn(at, " \t\r");
    if (name[0] == '\0' || strchr("=:\n", *at) == NULL) {
        error_set(err, ERROR_CONFIG, "expected NAME=VALUE");
        return NULL;
    }
    if (*at == '\n' || *at == '\0') {
        if (variables_get(v, name) != NULL)
            json_object_set_new(into, name,
                                json_string(variables_get(v, name)));
        return at;
    }
    at += 1 + strspn(at + 1, " \t");
    at = *at == '"' || *at == '\'' ? env_read_quoted(at, &raw)
                                   : env_read_plain(at, &raw);
    if (at == NULL)
        error_set(err, ERROR_CONFIG, "a quote is not closed");
    if (at == NULL || expand_string(v, into, buf_text(&raw), value, err) < 0)
        return NULL;
    json_object_set(into, name, value);
    if (into != v->defined || getenv(name) == NULL)
        json_array_append_new(v->secrets,
                              json_pack("[s,O,s]", name, value, path));
    return at;
}

int
variables_read(struct variables *v, const char *path, json_t *into,
               struct error *err)
{
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, VARIABLES_FILE_BYTES_MAX, &len, err);
    const char *at = text;

    if (text == NULL)
        return -1;
    if (strlen(text) != len || (strchr(text, '\r') && !strchr(text, '\n')))
        return error_set(err, ERROR_CONFIG,
                         "%s: save it as UTF-8, with LF or CRLF line ends",
                         path);
    at += strncmp(at, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    while (*(at += strspn(at, " \t\r\n")) != '\0') {
        const char *end =
            *at == '#' ? at : env_read_line(v, path, at, into, err);
        unsigned line = 1;

        if (end != NULL) {
            at = end + strcspn(end, "\n");
            continue;
        }
        while (at > text)
            line += *--at == '\n';
        return error_wrap(err, "%s:%u", path, line);
    }
    return 0;
}

/* A file with one line, as the "secrets" of a compose file name, is the value.
 */
char *
compose_read_secret(const char *path, const char *name, struct error *err)
{
    json_auto_t *defined = json_object();
    CLEANUP_FREE char *text =
        file_read(path, VARIABLES_FILE_BYTES_MAX, NULL, err);
    size_t len = text == NULL ? 0 : strcspn(text, "\r\n");
    struct error ignored = {0};

    if (text == NULL) {
        err->kind = ERROR_CONFIG;
        return NULL;
    }
    variables_read(&(struct variables){.defined = defined}, path, defined,
                   &ignored);
    if (json_get_string(defined, name) != NULL)
        return xstrdup(json_get_string(defined, name));
    if (strstr(basename(path), ".env") == NULL &&
        text[len + strspn(text + len, "\r\n")] == '\0')
        return xasprintf("%.*s", (int)len, text);
    error_set(err, ERROR_CONFIG, "'%s' has no line %s=VALUE", path, name);
    return NULL;
}
