/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One pass over the history: an invocation opens an attempt of its process, a
 * completion closes it.  What breaks these rules is left out here; that it does
 * is the analyzer's to say.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/page/recall.h"
#include "base/array.h"
#include "base/buf.h"
#include "base/json-get.h"
#include "base/map.h"

static uint8_t
names_number(struct recall *r, struct recall_names *names, const char *name)
{
    if (name == NULL)
        name = "";
    for (unsigned i = 0; i < names->count; i++)
        if (strcmp(names->names[i], name) == 0)
            return (uint8_t)i;
    if (names->count == RECALL_NAMES_MAX)
        return RECALL_NAMES_MAX - 1;
    names->names[names->count] = arena_strdup(&r->arena, name);
    return (uint8_t)names->count++;
}

static void
recall_invoke(struct recall *r, struct map *open, const struct event *e,
              int64_t time_ns)
{
    ARRAY_GROW(r->attempts, r->count, r->cap, 4096);
    r->attempts[r->count] = (struct recall_attempt){
        .start_ns = time_ns,
        .end_ns = time_ns,
        .from = (uint32_t)e->index,
        .to = (uint32_t)e->index,
        .function = names_number(r, &r->functions, e->function),
        .node = names_number(r, &r->nodes, e->node),
        .outcome = RECALL_OPEN,
        .wrote = fields_flag(&e->fields, "mutation"),
    };
    *map_put(open, map_key(e->process)) = (uint32_t)r->count++;
}

static enum recall_outcome
recall_outcome_of(enum event_kind kind)
{
    return kind == EVENT_OK     ? RECALL_OK
           : kind == EVENT_FAIL ? RECALL_FAIL
                                : RECALL_UNKNOWN;
}

static void
recall_complete(struct recall *r, struct map *open, const struct event *e,
                int64_t time_ns)
{
    uint32_t *attempt = map_put(open, map_key(e->process));
    const char *code = fields_text(&e->fields, "code");
    const char *shard = fields_text(&e->fields, "shard");
    struct recall_attempt *a;

    if (*attempt == MAP_NONE)
        return;
    a = &r->attempts[*attempt];
    *attempt = MAP_NONE;
    a->end_ns = time_ns;
    a->to = (uint32_t)e->index;
    if (e->node != NULL) /* the client may name another node that served */
        a->node = names_number(r, &r->nodes, e->node);
    if (shard[0] != '\0')
        a->shard = (uint8_t)(names_number(r, &r->shards, shard) + 1);
    a->outcome = (uint8_t)recall_outcome_of(e->kind);
    a->wrote &= code[0] == '\0' || strcmp(code, "ok") == 0;
    a->cached = fields_flag(&e->fields, "cached");
}

static void
recall_role(struct recall *r, const struct event *e, int64_t time_ns)
{
    struct recall_role role = {time_ns, names_number(r, &r->nodes, e->node),
                               fields_number(&e->fields, "role") == 1};

    if (r->is_primary[role.node] == role.primary)
        return;
    r->is_primary[role.node] = role.primary;
    ARRAY_GROW(r->roles, r->role_count, r->role_cap, 64);
    r->roles[r->role_count++] = role;
}

static void
recall_views_from_roles(struct recall *r)
{
    bool primary[RECALL_NAMES_MAX] = {false};

    for (size_t i = 0; i < r->role_count; i++) {
        CLEANUP(buf_release) struct buf names = {.max = 256};

        primary[r->roles[i].node] = r->roles[i].primary;
        for (unsigned k = 0; k < r->nodes.count; k++)
            if (primary[k])
                buf_printf(&names, "%s%s", names.len > 0 ? "+" : "",
                           r->nodes.names[k]);
        ARRAY_GROW(r->views, r->view_count, r->view_cap, 64);
        r->views[r->view_count++] = (struct recall_view){
            .time_ns = r->roles[i].time_ns,
            .primary = names.len == 0
                           ? "none"
                           : arena_strdup(&r->arena, buf_text(&names))};
    }
}

static void
recall_host(struct recall *r, const struct fields *f, int64_t time_ns)
{
    struct recall_host h = {time_ns,
                            0,
                            -1,
                            -1,
                            -1,
                            -1,
                            -1,
                            fields_get(f, "starved") != NULL,
                            fields_flag(f, "full")};

    fields_int(f, "span_ms", &h.span_ms);
    fields_int(f, "busy_percent", &h.busy_percent);
    fields_int(f, "runnable_percent", &h.runnable_percent);
    fields_int(f, "delay_ms", &h.delay_ms);
    fields_int(f, "memory_mib", &h.memory_mib);
    fields_int(f, "disk_mib", &h.disk_mib);
    ARRAY_GROW(r->hosts, r->host_count, r->host_cap, 64);
    r->hosts[r->host_count++] = h;
}

static void
recall_note(struct recall *r, const struct event *e, int64_t time_ns)
{
    struct recall_view view = {.time_ns = time_ns};

    if (strcmp(e->function, "host") == 0)
        recall_host(r, &e->fields, time_ns);
    if (strcmp(e->function, "status") == 0)
        recall_role(r, e, time_ns);
    if (strcmp(e->function, "phase") == 0 && r->final_ns == INT64_MAX &&
        strcmp(fields_text(&e->fields, "name"), "sweep") == 0)
        r->final_ns = time_ns;
    if (strcmp(e->function, "view") != 0 ||
        !fields_string(&e->fields, "primary", &view.primary))
        return;
    fields_int(&e->fields, "term", &view.term);
    view.primary = arena_strdup(&r->arena, view.primary);
    ARRAY_GROW(r->views, r->view_count, r->view_cap, 64);
    r->views[r->view_count++] = view;
}

static void
recall_read(struct recall *r, struct history_reader *reader, int64_t zero_ns,
            struct error *err)
{
    struct map open = {0}; /* processes to their open attempts */
    struct event e;
    int status;

    while ((status = history_next(reader, &e, err)) > 0 &&
           e.index < UINT32_MAX) {
        int64_t time_ns = (int64_t)((uint64_t)e.time_ns - (uint64_t)zero_ns);

        r->event_count++;
        r->end_ns = time_ns;
        if (e.kind == EVENT_INVOKE)
            recall_invoke(r, &open, &e, time_ns);
        else if (e.kind == EVENT_NOTE)
            recall_note(r, &e, time_ns);
        else if (e.kind != EVENT_FAULT)
            recall_complete(r, &open, &e, time_ns);
    }
    r->sealed = status == 0 && history_reader_sealed(reader);
    map_release(&open);
    r->model = arena_strdup(
        &r->arena, json_get_text(history_reader_meta(reader), "model"));
    for (size_t i = 0; i < r->count; i++)
        r->attempts[i].wrote &= r->attempts[i].outcome == RECALL_OK;
    if (r->view_count == 0)
        recall_views_from_roles(r);
}

struct recall *
recall_new(const char *history, int64_t zero_ns)
{
    struct recall *r = xcalloc(1, sizeof(*r));
    struct error err = {0};
    struct history_reader *reader = history_reader_open(history, &err);

    arena_init(&r->arena);
    r->final_ns = INT64_MAX;
    r->model = "";
    if (reader != NULL)
        recall_read(r, reader, zero_ns, &err);
    history_reader_free(reader);
    snprintf(r->problem, sizeof(r->problem), "%s", err.text);
    return r;
}

void
recall_free(struct recall *r)
{
    if (r == NULL)
        return;
    free(r->attempts);
    free(r->views);
    free(r->roles);
    free(r->hosts);
    arena_release(&r->arena);
    free(r);
}

void
recall_free_p(struct recall **r)
{
    recall_free(*r);
}
