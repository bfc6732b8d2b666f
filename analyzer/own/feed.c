/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The history for a checker program: the lines of 'ordeal history export',
 * without the meta. A completion repeats the arguments of its invocation, so
 * that a program need not pair them.
 */
#include "config.h"

#include <errno.h>

#include "analyzer/own/own.h"
#include "base/json-get.h"
#include "base/program/any-json.h"
#include "base/program/exchange.h"

/* Marks the events of attempts that ended after their operation's first
 * response. A checker that did not ask for duplicates may count each 'ok' as an
 * execution. */
static bool *
feed_hidden_events(const struct table *t)
{
    const struct attempts *a = &t->attempts;
    bool *hidden = xcalloc(t->event_count + 1ul, sizeof(*hidden));

    if (!t->promises.retries || json_get_bool(t->meta, "checks_duplicates"))
        return hidden;
    for (uint32_t op = 0; op < t->operations.count; op++) {
        uint32_t first = attempt_first(t, op);

        for (uint32_t at = first; at != TABLE_NONE; at = attempt_next(t, at)) {
            if (a->complete[at] <= t->operations.end[op])
                continue;
            hidden[a->invoke[at]] =
                at != first; /* which begins the operation */
            if (a->complete[at] != TABLE_NONE)
                hidden[a->complete[at]] = true;
        }
    }
    return hidden;
}

/* Returns the keys that both lines of an attempt have. */
static json_t *
feed_attempt(const struct event *e, bool final)
{
    json_t *args = any_json_from_fields(&e->fields);
    json_t *shared = json_pack(
        "{s:I, s:O?, s:b, s:b, s:o}", "invoke", (json_int_t)e->index, "client",
        json_object_get(args, "client"), "mutation",
        json_get_bool(args, "mutation"), "final", final, "args", args);

    json_object_del(args, "client");
    json_object_del(args, "mutation");
    json_object_del(args, "attempt-of"); /* an export has it */
    return shared;
}

/* A checker may compare whole results. So they keep only the last request of an
 * exchange: responses have timestamps, and only some attempts log in. */
static json_t *
feed_result(const struct event *e)
{
    json_t *result = any_json_from_fields(&e->fields);
    const char *text = json_get_text(result, EXCHANGE_TEXT), *end, *next;

    json_object_del(result, EXCHANGE_CAPTURES);
    json_object_del(result, "attempt-of");
    while ((end = strstr(text, EXCHANGE_RESPONSE)) != NULL &&
           (next = strchr(end + 1, '\n')) != NULL)
        text = next + 1;
    if (end != NULL)
        json_object_set_new(result, EXCHANGE_TEXT,
                            json_stringn(text, (size_t)(end - text)));
    return result;
}

/* 'open' maps each process to the keys of its attempt. */
static json_t *
feed_line(const struct event *e, uint64_t final_event, json_t *open)
{
    json_t *line = event_to_json(e);
    char process[16];

    if (e->kind == EVENT_FAULT || e->kind == EVENT_NOTE)
        return line;
    snprintf(process, sizeof(process), "%u", e->process);
    if (e->kind == EVENT_INVOKE)
        json_object_set_new(open, process,
                            feed_attempt(e, e->index > final_event));
    json_object_del(line, "fields");
    json_object_update(line, json_object_get(open, process));
    if (e->kind != EVENT_INVOKE) {
        json_object_set_new(line, "result", feed_result(e));
        json_object_del(open, process);
    }
    return line;
}

int
own_feed(const char *history, const struct table *t, FILE *out,
         struct error *err)
{
    struct history_reader *reader = history_reader_open(history, err);
    uint64_t final_event = table_final_event(t);
    CLEANUP_FREE bool *hidden = feed_hidden_events(t);
    json_auto_t *open = json_object();
    struct event e;
    int got = 1;

    if (reader == NULL)
        return -1;
    for (uint32_t i = 0;
         i < t->event_count && (got = history_next(reader, &e, err)) > 0; i++) {
        json_auto_t *line = feed_line(&e, final_event, open);

        if (hidden[i])
            continue;
        json_dumpf(line, out, JSON_COMPACT);
        fputc('\n', out);
    }
    history_reader_free(reader);
    if (got < 0)
        return -1;
    if (fflush(out) != 0 || ferror(out) || fseek(out, 0, SEEK_SET) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno,
                           "writing its input to a temporary file");
    return 0;
}
