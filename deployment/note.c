/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/log.h"
#include "base/text/quote.h"
#include "deployment/note.h"

void
note_int(struct note *n, const char *key, int64_t value)
{
    fields_set_int(&n->arena, &n->fields, key, value);
}

void
note_bool(struct note *n, const char *key, bool value)
{
    fields_set_bool(&n->arena, &n->fields, key, value);
}

void
note_text(struct note *n, const char *key, const char *text)
{
    CLEANUP(buf_release) struct buf plain = {.max = VALUE_STRING_MAX};

    text_plain(&plain, text, strnlen(text, VALUE_STRING_MAX / 4));
    fields_set_string(&n->arena, &n->fields, key, buf_text(&plain));
}

void
note_shard(struct note *n, const char *group, const char *shard)
{
    if (group != NULL)
        note_text(n, "group", group);
    if (shard[0] != '\0')
        note_text(n, "shard", shard);
}

void
note_ints(struct note *n, const char *key, const int *values)
{
    size_t count = 0;
    struct value *items;

    while (values != NULL && values[count] != 0)
        count++;
    items = arena_alloc(&n->arena, (count + 1) * sizeof(*items));
    for (size_t i = 0; i < count; i++)
        items[i] = (struct value){.type = VALUE_INT, .integer = values[i]};
    fields_set_list(&n->arena, &n->fields, key, items, count);
}

void
note_record(struct note *n, struct history_writer *history)
{
    struct event event = {.kind = EVENT_NOTE,
                          .process = HISTORY_PROCESS_NONE,
                          .function = n->name,
                          .node = n->node,
                          .fields = n->fields};
    struct error err = {0};

    if (history_append(history, &event, HISTORY_BEFORE_SEND, &err) < 0)
        log_warning("history", "%s, continuing", err.text);
    arena_release(&n->arena);
}
