/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/hash.h"
#include "base/program/any-json.h"
#include "base/program/downstream.h"
#include "base/program/exchange.h"
#include "base/text/history-redact.h"
#include "base/text/redact.h"

/* The shortest mask has room for six digits between two stars. */
#define MASKS_SHORTEST "********"
#define MASKS_NUMBERS (1u << 24)

void
history_masks_release(struct history_masks *m)
{
    map_release(&m->forms);
    free(m->masked);
    arena_release(&m->arena);
}

/* Returns the number of a value that it has masked, or 0. */
static uint32_t
masks_add(struct history_masks *m, char *text, size_t len)
{
    CLEANUP_FREE char *given = memcpy(xcalloc(1, len), text, len);
    char digits[16], *stars;
    int size;

    if (!redact_value(text, len))
        return 0;
    stars = memmem(text, len, MASKS_SHORTEST, strlen(MASKS_SHORTEST));
    if (stars == NULL) {
        /* A URL's short password: without a number, two values could merge. */
        memcpy(text, given, len);
        return 0;
    }
    size =
        snprintf(digits, sizeof(digits), "%zx", (m->count + 1) % MASKS_NUMBERS);
    memcpy(stars + 1, digits, (size_t)size);
    ARRAY_GROW(m->masked, m->count, m->cap, 64);
    m->masked[m->count++] = memcpy(arena_alloc(&m->arena, len), text, len);
    return (uint32_t)m->count;
}

/* 'masks' is NULL for a text that no checker compares. */
static void
masks_apply(void *masks, char *text, size_t len)
{
    struct history_masks *m = masks;
    uint32_t *number;

    if (m == NULL || len < REDACT_SECRET_MIN) {
        redact_value(text, len);
        return;
    }
    number = map_put(&m->forms, (struct id128){bytes_hash(text, len, HASH_A),
                                               bytes_hash(text, len, HASH_B)});
    if (*number == MAP_NONE)
        *number = masks_add(m, text, len);
    else if (*number > 0)
        memcpy(text, m->masked[*number - 1], len);
}

static const char *
history_redact_text(struct history_masks *m, struct arena *a, const char *text,
                    size_t len, bool keep_name)
{
    char *copy = memcpy(arena_alloc(a, len + 1), text, len);

    copy[len] = '\0';
    if (!keep_name || !redact_is_name(copy))
        masks_apply(m, copy, len);
    return copy;
}

/* The writer refuses a list that is too deep. */
static struct value
history_redact_value(struct history_masks *m, struct arena *a, struct value v,
                     bool keep_names, int depth)
{
    struct value json, *items;

    if (v.type == VALUE_STRING && v.string.len >= REDACT_SECRET_MIN)
        v.string.text =
            history_redact_text(m, a, v.string.text, v.string.len, keep_names);
    if (v.type != VALUE_LIST || depth >= VALUE_DEPTH_MAX)
        return v;
    if (any_json_redact(a, &v, masks_apply, m, &json))
        return json;
    items = arena_alloc(a, (v.list.count + 1) * sizeof(*items));
    for (size_t i = 0; i < v.list.count; i++)
        items[i] =
            history_redact_value(m, a, v.list.items[i], keep_names, depth + 1);
    v.list.items = items;
    return v;
}

/* Returns whether checkers compare the field's values. */
static bool
history_is_compared(const struct event *e, const char *field)
{
    if (e->kind == EVENT_NOTE)
        return (strcmp(e->function, DOWNSTREAM_CALL) == 0 &&
                strcmp(field, "body") != 0) ||
               strcmp(e->function, DOWNSTREAM_OBSTACLE) == 0;
    return e->kind != EVENT_FAULT && strcmp(field, EXCHANGE_TEXT) != 0;
}

static bool
history_has_url(const struct value *v, int depth)
{
    if (v->type == VALUE_STRING)
        return memmem(v->string.text, v->string.len, "://", 3) != NULL ||
               memmem(v->string.text, v->string.len, ":\\/", 3) != NULL;
    for (size_t i = 0;
         v->type == VALUE_LIST && depth < VALUE_DEPTH_MAX && i < v->list.count;
         i++)
        if (history_has_url(&v->list.items[i], depth + 1))
            return true;
    return false;
}

static bool
history_may_need_masks(const struct event *e)
{
    if (redact_has_secrets() ||
        (e->error != NULL && strstr(e->error, "://") != NULL))
        return true;
    for (size_t i = 0; i < e->fields.count; i++)
        if (history_has_url(&e->fields.items[i].value, 0))
            return true;
    return false;
}

const struct event *
history_redact(struct history_masks *m, struct arena *a,
               const struct event *event)
{
    bool ours = event->kind == EVENT_NOTE || event->kind == EVENT_FAULT;
    struct event *copy;

    if (!history_may_need_masks(event))
        return event;
    copy = arena_alloc(a, sizeof(*copy));
    *copy = *event;
    copy->fields = (struct fields){0};
    if (event->error != NULL)
        copy->error = history_redact_text(NULL, a, event->error,
                                          strlen(event->error), false);
    for (size_t i = 0; i < event->fields.count; i++) {
        const struct field *f = &event->fields.items[i];
        const char *key =
            history_redact_text(m, a, f->key, strlen(f->key), true);

        fields_set(
            a, &copy->fields, key,
            history_redact_value(history_is_compared(event, f->key) ? m : NULL,
                                 a, f->value, ours, 0));
    }
    return copy;
}
