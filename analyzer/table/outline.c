/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/formats/format.h"
#include "analyzer/table/outline.h"
#include "base/cleanup.h"

static void
outline_complete(struct table *t, const struct event *e, uint32_t at,
                 bool positions)
{
    struct outline *o = &t->attempts.outline[at];
    const char *code = fields_text(&e->fields, "code");
    const char *shard = fields_text(&e->fields, "shard");

    o->served = table_name(t, e->node);
    o->shard = shard[0] == '\0' ? 0 : table_name(t, shard);
    o->refused = code[0] != '\0' && strcmp(code, "ok") != 0;
    o->cached = fields_flag(&e->fields, "cached");
    if (t->promises.retries && e->kind == EVENT_OK &&
        !id128_is_zero(e->operation)) {
        uint32_t acknowledged = t->id_count;

        o->cached |= table_intern(t, e->operation) < acknowledged;
    }
    o->placed = positions && e->kind == EVENT_OK && e->position.known;
    if (o->placed)
        t->attempts.placement[at] = (struct outline_place){
            e->operation, table_narrow(t, (int64_t)e->position.term),
            table_narrow(t, (int64_t)e->position.index)};
}

static void
outline_add(struct table *t, const struct event *e, bool positions)
{
    bool completes = e->kind == EVENT_OK || e->kind == EVENT_FAIL ||
                     e->kind == EVENT_UNKNOWN;
    uint32_t open = completes ? table_open_attempt(t, e->process) : TABLE_NONE;

    table_add(t, e);
    if (t->cut != NULL)
        return;
    if (e->kind == EVENT_INVOKE)
        t->attempts.outline[t->attempts.count - 1] =
            (struct outline){.function = table_name(t, e->function),
                             .mutation = fields_flag(&e->fields, "mutation")};
    else if (open != TABLE_NONE)
        outline_complete(t, e, open, positions);
}

/* The history may be compressed. */
static struct history_reader *
outline_open(const char *path, struct error *err)
{
    const struct format_ops *format;
    struct history_reader *reader;

    if (format_open_ours(path, NULL, &format, &reader, err) < 0)
        return NULL;
    return reader != NULL ? reader : history_reader_open(path, err);
}

struct table *
outline_read(const char *path, bool positions, struct error *problem)
{
    struct history_reader *reader = outline_open(path, problem);
    struct table *t =
        table_new(reader == NULL ? NULL : history_reader_meta(reader));
    struct event e;
    int got = -1;

    t->outline = true;
    while (reader != NULL && (got = history_next(reader, &e, problem)) > 0)
        outline_add(t, &e, positions);
    table_finish(t, got == 0 && history_reader_sealed(reader), 0, NULL);
    history_reader_free(reader);
    return t;
}

uint32_t *
outline_attempts_by_event(const struct table *t)
{
    const struct attempts *a = &t->attempts;
    uint32_t *after = xcalloc((size_t)t->event_count + 1, sizeof(*after));

    for (uint32_t i = 0; i < a->count; i++) {
        after[a->invoke[i]] = i + 1;
        if (a->complete[i] != TABLE_NONE)
            after[a->complete[i]] = i + 1;
    }
    return after;
}

void
outline_visit(const struct table *t, const char *path, outline_visitor *visit,
              void *arg)
{
    CLEANUP_FREE uint32_t *after = outline_attempts_by_event(t);
    struct error ignored = {0}; /* outline_read has reported it */
    struct history_reader *reader = outline_open(path, &ignored);
    struct event e;

    while (reader != NULL && history_next(reader, &e, &ignored) > 0 &&
           e.index < t->event_count)
        visit(arg, &e, after[e.index] - 1);
    history_reader_free(reader);
}
