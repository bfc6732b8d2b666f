/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: processes that share one file can overwrite each other's
 * lines. A damaged assertion is recorded as "unreadable", since it may have
 * been a failure.
 */
#include "config.h"

#include <glob.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/text/redact.h"
#include "deployment/logs/assertions.h"
#include "deployment/note.h"
#include "systems/program/program.h"

#define ASSERTIONS_TEXT_MAX 1000
/* The Go SDK's statement about its own build, which is false without cgo. */
#define ASSERTIONS_SDK_OWN "Go application under test compiled with CGO enabled"

void
assertions_release(struct assertions *a)
{
    json_decref(a->recorded[0]);
    json_decref(a->recorded[1]);
}

/* Returns false if the state was recorded before, or too many were. */
static bool
assertions_is_new(struct assertions *a, bool failed, const char *state)
{
    json_t **recorded = &a->recorded[failed];

    if (*recorded == NULL)
        *recorded = json_object();
    if (json_object_get(*recorded, state) != NULL ||
        json_object_size(*recorded) >= ASSERTIONS_NOTES_MAX)
        return false;
    json_object_set_new_nocheck(*recorded, state, json_true());
    return true;
}

static void
assertions_put(struct note *note, const char *key, const char *text)
{
    note_text(
        note, key,
        arena_strndup(&note->arena, text, strnlen(text, ASSERTIONS_TEXT_MAX)));
}

static void
assertions_put_place(struct note *note, const json_t *location)
{
    const char *file = json_get_text(location, "file");

    if (file[0] != '\0')
        assertions_put(
            note, "frame",
            arena_printf(&note->arena, "%s (%s:%lld)",
                         json_get_text(location, "function"), file,
                         (long long)json_get_int(location, "begin_line")));
}

static const char *
assertions_type(const json_t *assertion)
{
    if (json_get_is(assertion, "assert_type", "reachability"))
        return json_get_bool(assertion, "must_hit") ? "reachable"
                                                    : "unreachable";
    return json_get_text(assertion, "assert_type");
}

static void
assertions_take(struct assertions *a, struct note *note,
                const json_t *assertion, struct history_writer *history)
{
    const char *type = assertions_type(assertion);
    const char *message = json_get_string_or(assertion, "message",
                                             json_get_text(assertion, "id"));
    bool hit = json_get_bool(assertion, "hit");
    bool holds = strcmp(type, "reachable") == 0 ||
                 (strcmp(type, "unreachable") != 0 &&
                  json_get_bool(assertion, "condition"));
    bool failed =
        hit && !holds &&
        (strcmp(type, "always") == 0 || strcmp(type, "unreachable") == 0);
    CLEANUP_FREE char *state = xasprintf("%d %.20s %.*s", hit && holds, type,
                                         ASSERTIONS_TEXT_MAX, message);
    CLEANUP_FREE char *details = NULL;

    if (strcmp(message, ASSERTIONS_SDK_OWN) == 0 ||
        !assertions_is_new(a, failed, state))
        return;
    assertions_put(note, "type", type);
    assertions_put(note, "text", message);
    note_text(note, "result",
              failed         ? "failed"
              : hit && holds ? "met"
                             : "unmet");
    assertions_put_place(note, json_object_get(assertion, "location"));
    if (failed && json_object_size(json_object_get(assertion, "details")) > 0)
        details =
            json_dumps(json_object_get(assertion, "details"), JSON_COMPACT);
    if (details != NULL)
        assertions_put(note, "details", details);
    note_record(note, history);
}

/* Python writes NaN and Infinity, which JSON lacks. They become strings. */
static void
assertions_quote_numbers(const char *line, struct buf *out)
{
    static const char *const words[] = {"NaN", "Infinity", "-Infinity"};
    bool quoted = false;

    while (*line != '\0') {
        size_t len = quoted && line[0] == '\\' && line[1] != '\0' ? 2 : 1;
        bool word = false;

        for (size_t i = 0; !quoted && !word && i < ARRAY_LEN(words); i++)
            if ((word = strncmp(line, words[i], strlen(words[i])) == 0))
                len = strlen(words[i]);
        quoted ^= *line == '"';
        buf_puts(out, word ? "\"" : "");
        buf_append(out, line, len);
        buf_puts(out, word ? "\"" : "");
        line += len;
    }
}

/* Returns the first value of the text and moves past it; NULL if it is none. */
static json_t *
assertions_parse(const char **text)
{
    const size_t flags = JSON_ALLOW_NUL | JSON_DISABLE_EOF_CHECK;
    json_error_t where;
    json_t *json = json_loads(*text, flags, &where);

    /* Details may have integers beyond 64 bits. */
    if (json == NULL)
        json = json_loads(*text, flags | JSON_DECODE_INT_AS_REAL, &where);
    if (json != NULL)
        *text += where.position;
    return json;
}

/* Threads that write an object and its newline apart can share a line. */
void
assertions_line(struct assertions *a, const char *node, const char *line,
                struct history_writer *history)
{
    CLEANUP(buf_release) struct buf strict = {.max = 2 * strlen(line) + 2};

    if (strstr(line, "NaN") != NULL || strstr(line, "Infinity") != NULL) {
        assertions_quote_numbers(line, &strict);
        line = buf_text(&strict);
    }
    while (strstr(line, "\"antithesis_assert\"") != NULL) {
        struct note note = {.name = "assertion", .node = node};
        json_auto_t *json = assertions_parse(&line);
        const json_t *assertion = json_object_get(json, "antithesis_assert");

        if (json_is_object(assertion))
            assertions_take(a, &note, assertion, history);
        if (json != NULL)
            continue;
        if (assertions_is_new(a, true, "unreadable")) {
            note_text(&note, "result", "unreadable");
            assertions_put(&note, "text", line);
            note_record(&note, history);
        }
        return;
    }
}

void
assertions_read_clients(struct assertions *a, const char *runtime_dir,
                        struct history_writer *history)
{
    CLEANUP_FREE char *line = NULL;
    glob_t found = {0};
    size_t cap = 0;

    dir_glob(runtime_dir, SYSTEM_CLIENTS_DIR "/" PROGRAM_ASSERTIONS "*",
             &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        FILE *in = fopen(found.gl_pathv[i], "re");
        ssize_t len;

        /* A program that was killed can leave half a line. */
        while (in != NULL && (len = getline(&line, &cap, in)) > 0) {
            redact(line, (size_t)len);
            if (line[len - 1] == '\n')
                assertions_line(a, NULL, line, history);
        }
        if (in != NULL)
            fclose(in);
    }
    globfree(&found);
}
