/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/program/any-json.h"
#include "base/text/history-redact.h"
#include "base/text/redact.h"

static const char *
history_redact_text(struct arena *a, const char *text, size_t len,
                    bool keep_name)
{
    char *copy = memcpy(arena_alloc(a, len + 1), text, len);

    copy[len] = '\0';
    if (!keep_name || !redact_is_name(copy))
        redact_value(copy, len);
    return copy;
}

/* The writer refuses a list that is too deep. */
static struct value
history_redact_value(struct arena *a, struct value v, bool keep_names,
                     int depth)
{
    struct value json, *items;

    if (v.type == VALUE_STRING && v.string.len >= REDACT_SECRET_MIN)
        v.string.text =
            history_redact_text(a, v.string.text, v.string.len, keep_names);
    if (v.type != VALUE_LIST || depth >= VALUE_DEPTH_MAX)
        return v;
    if (any_json_redact(a, &v, &json))
        return json;
    items = arena_alloc(a, (v.list.count + 1) * sizeof(*items));
    for (size_t i = 0; i < v.list.count; i++)
        items[i] =
            history_redact_value(a, v.list.items[i], keep_names, depth + 1);
    v.list.items = items;
    return v;
}

const struct event *
history_redact(struct arena *a, const struct event *event)
{
    bool ours = event->kind == EVENT_NOTE || event->kind == EVENT_FAULT;
    struct event *copy;

    if (!redact_has_secrets())
        return event;
    copy = arena_alloc(a, sizeof(*copy));
    *copy = *event;
    copy->fields = (struct fields){0};
    if (event->error != NULL)
        copy->error =
            history_redact_text(a, event->error, strlen(event->error), false);
    for (size_t i = 0; i < event->fields.count; i++) {
        const struct field *f = &event->fields.items[i];

        fields_set(a, &copy->fields,
                   history_redact_text(a, f->key, strlen(f->key), true),
                   history_redact_value(a, f->value, ours, 0));
    }
    return copy;
}
