/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The level of a log line: a field of JSON or logfmt, or a word in the line's
 * prefix. The same letters inside a message or a name are no level. The message
 * is what follows the level and the logger's other fields.
 */
#include "config.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "deployment/logs/syntax.h"

/* Time, host, thread and logger may come before the level. */
#define LEVEL_PREFIX_MAX 160
#define LEVEL_WORD_MAX 11

enum log_level
log_level_named(const char *word, size_t len)
{
    /* clang-format off */
    static const char *const names[] = {
        [LOG_LEVEL_INFO] = " trace debug dbg info inf information informational"
                           " notice note log fine config ",
        [LOG_LEVEL_WARNING] = " warn warning wrn ",
        [LOG_LEVEL_ERROR] = " error err eror fatal ftl severe critical crit"
                            " alert emerg emergency panic dpanic "};
    /* clang-format on */
    char wanted[LEVEL_WORD_MAX + 5] = " ";

    if (len < 3 || len > LEVEL_WORD_MAX + 2)
        return LOG_LEVEL_NONE;
    for (size_t i = 0; i < len; i++)
        wanted[i + 1] = (char)tolower((unsigned char)word[i]);
    wanted[len + 1] = ' ';
    for (enum log_level l = LOG_LEVEL_INFO; l <= LOG_LEVEL_ERROR; l++)
        if (strstr(names[l], wanted) != NULL)
            return l;
    return LOG_LEVEL_NONE;
}

static enum log_level
level_of_letter(char letter)
{
    return letter == 'E' || letter == 'F' || letter == 'C'   ? LOG_LEVEL_ERROR
           : letter == 'W'                                   ? LOG_LEVEL_WARNING
           : letter == 'I' || letter == 'D' || letter == 'N' ? LOG_LEVEL_INFO
                                                             : LOG_LEVEL_NONE;
}

static size_t
level_word_len(const char *text)
{
    size_t len = 0;

    while (isalnum((unsigned char)text[len]) || text[len] == '_')
        len++;
    return len;
}

/* MongoDB writes a letter, and Bunyan and Pino a number. */
static enum log_level
level_of_value(const char *value)
{
    size_t len = level_word_len(value += strspn(value, " \""));
    long number = strtol(value, NULL, 10);

    if (number >= 10 && number <= 60)
        return number >= 50   ? LOG_LEVEL_ERROR
               : number >= 40 ? LOG_LEVEL_WARNING
                              : LOG_LEVEL_INFO;
    return len == 1 ? level_of_letter(*value) : log_level_named(value, len);
}

static enum log_level
level_of_json(const char *line)
{
    static const char *const keys[] = {
        "\"level\":",     "\"levelname\":", "\"severity\":", "\"lvl\":",
        "\"log.level\":", "\"@level\":",    "\"s\":"};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const char *at = strstr(line, keys[i]);
        enum log_level level =
            at == NULL ? LOG_LEVEL_NONE : level_of_value(at + strlen(keys[i]));

        if (level != LOG_LEVEL_NONE)
            return level;
    }
    return LOG_LEVEL_NONE;
}

/* "WARN", "[warn]", "<warn>", "level=warn", "| warn |", or "warn:" first. */
static enum log_level
level_of_word(const char *line, const char *word, size_t len)
{
    const char *after = word + len;
    bool first = word == line, capitals = true;
    char before = first ? ' ' : word[-1];

    if (log_starts(word, "level=") || log_starts(word, "lvl="))
        return level_of_value(after + 1);
    /* "E0131 23:59:59" of glog, and "23:59:59.1 E | raft" of older etcd. */
    if ((first && len == 5 && strspn(word + 1, "0123456789") == 4) ||
        (len == 1 && log_starts(after, " | ")))
        return level_of_letter(*word);
    for (size_t i = 0; capitals && i < len; i++)
        capitals = isupper((unsigned char)word[i]);
    if (before == '.' || before == '/' || *after == '.' || *after == '=')
        return LOG_LEVEL_NONE;
    after += strspn(after, " ");
    return capitals || (first && *after == ':') ||
                   (before == '[' && *after == ']') ||
                   (before == '<' && *after == '>') ||
                   (before == '\t' && *after == '\t') ||
                   (!first && *after == '|')
               ? log_level_named(word, len)
               : LOG_LEVEL_NONE;
}

/* 'ret_end' gets the end of the level's word, or the line if it has none. */
static enum log_level
level_of_text(const char *line, const char **ret_end)
{
    for (const char *at = line; *at != '\0' && at < line + LEVEL_PREFIX_MAX;) {
        size_t len = level_word_len(at);
        enum log_level level = len > 0 && !isdigit((unsigned char)*at)
                                   ? level_of_word(line, at, len)
                                   : LOG_LEVEL_NONE;

        at += len > 0 ? len : 1;
        if (level != LOG_LEVEL_NONE) {
            *ret_end = *at == '=' ? at + strcspn(at, " ") : at;
            return level;
        }
    }
    *ret_end = line;
    return LOG_LEVEL_NONE;
}

enum log_level
log_level_of(const char *line)
{
    return line[0] == '{' ? level_of_json(line) : level_of_text(line, &line);
}

/* ---- the message ---- */

/* Returns the length of a thread in brackets, a time, a logger such as
 * "db.Log" or a place such as "log.cc:12]". Returns 0 for other text. */
static size_t
level_field_len(const char *text)
{
    size_t len = 0, depth = 0;
    bool letters = false, joined = false;

    if (*text == '[' || *text == '<') {
        do
            depth += (size_t)((text[len] == '[' || text[len] == '<') -
                              (text[len] == ']' || text[len] == '>'));
        while (text[++len] != '\0' && depth > 0);
        return depth == 0 ? len : 0;
    }
    for (; text[len] != '\0' && strchr(" \t]", text[len]) == NULL; len++) {
        if (strchr("=\"'(", text[len]) != NULL)
            return 0;
        letters |= isalpha((unsigned char)text[len]) != 0;
        joined |= (text[len] == '.' && isalpha((unsigned char)text[len + 1])) ||
                  log_starts(text + len, "::");
    }
    return (joined || !letters) && memmem(text, len, "Exception", 9) == NULL &&
                   memmem(text, len, "Error", 5) == NULL
               ? len
               : 0;
}

static void
level_append_fields(const json_t *object, struct buf *out)
{
    static const char *const keys[] = {"msg",   "message", "@message", "event",
                                       "error", "err",     "reason"};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        const json_t *value = json_object_get(object, keys[i]);
        CLEANUP_FREE char *dump = json_dumps(value, JSON_COMPACT);
        const char *text = dump != NULL ? dump : json_string_value(value);

        if (text != NULL)
            buf_printf(out, "%s%.*s", out->len > 0 ? ": " : "",
                       (int)MIN(strcspn(text, "\n"), LOG_SCAN_LINE_MAX), text);
    }
}

void
log_message_of(const char *line, char ret[static LOG_SCAN_LINE_MAX])
{
    json_auto_t *json = line[0] == '{' ? json_loads(line, 0, NULL) : NULL;
    CLEANUP(buf_release) struct buf fields = {.max = 16 * LOG_SCAN_LINE_MAX};
    const char *at = line;

    level_append_fields(json, &fields);
    level_append_fields(json_object_get(json, "attr"), &fields);
    level_append_fields(json_object_get(json, "fields"), &fields);
    if (line[0] != '{') {
        level_of_text(line, &at);
        for (size_t len = 1; len > 0; at += len) {
            at += strspn(at, " \t]>:|-");
            len = level_field_len(at);
        }
    }
    log_copy(ret, fields.len > 0 ? buf_text(&fields) : *at != '\0' ? at : line);
}
