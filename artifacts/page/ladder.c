/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operations of a witness with all their attempts.  Events name them: the
 * attempts that these events begin or end are looked up in the recall; then a
 * visit of the history collects their arguments and results, and every other
 * attempt with the same operation id.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/table/outline.h"
#include "artifacts/page/ladder.h"
#include "base/buf.h"
#include "base/compare.h"
#include "base/program/exchange.h"
#include "base/value-text.h"

#define LADDER_TEXT_MAX 400u

struct ladder_pick {
    struct ladder *ladder;
    const struct recall *recall;
    uint32_t *invocations; /* events, rising */
    size_t count;
};

static bool
ladder_listed(const uint64_t *events, size_t count, const uint32_t event)
{
    for (size_t i = 0; i < count; i++)
        if (events[i] == event)
            return true;
    return false;
}

/* The invocations of the attempts that the events are of. */
static void
ladder_choose(struct ladder_pick *pick, const struct recall *r,
              const uint64_t *events, size_t count)
{
    pick->invocations = xcalloc(count + 1, sizeof(*pick->invocations));
    for (size_t i = 0; i < r->count && pick->count < count; i++) {
        const struct recall_attempt a = recall_attempt(r, i);

        if (ladder_listed(events, count, a.from) ||
            ladder_listed(events, count, a.to))
            pick->invocations[pick->count++] = a.from;
    }
}

static bool
ladder_picked(const struct ladder_pick *pick, uint64_t event)
{
    uint32_t key = (uint32_t)event;

    return bsearch(&key, pick->invocations, pick->count, sizeof(key),
                   compare_u32) != NULL;
}

const char *
ladder_fields(struct arena *a, const struct event *e)
{
    struct buf text;
    const char *ret;

    buf_init(&text, LADDER_TEXT_MAX);
    for (size_t i = 0; i < e->fields.count; i++) {
        const struct field *f = &e->fields.items[i];

        if (strcmp(f->key, "client") == 0 || strcmp(f->key, "cached") == 0 ||
            strcmp(f->key, "mutation") == 0 ||
            strcmp(f->key, EXCHANGE_CAPTURES) == 0 ||
            (e->kind != EVENT_INVOKE && strcmp(f->key, EXCHANGE_TEXT) == 0))
            continue;
        buf_printf(&text, "%s%s ", text.len > 0 ? ", " : "", f->key);
        value_text(&text, &f->value);
    }
    ret =
        arena_printf(a, "%s%s", buf_text(&text), text.truncated ? " ..." : "");
    buf_release(&text);
    return ret;
}

const char *
ladder_position(struct arena *a, const struct event *e)
{
    return e->position.known ? arena_printf(a, " @%" PRIu64 "/%" PRIu64,
                                            e->position.term, e->position.index)
                             : "";
}

static struct ladder_operation *
ladder_find(struct ladder *l, const struct event *e)
{
    if (id128_is_zero(e->operation))
        return NULL;
    for (unsigned i = 0; i < l->count; i++)
        if (id128_equal(l->operations[i]->id, e->operation))
            return l->operations[i];
    return NULL;
}

static struct ladder_operation *
ladder_add(struct ladder *l, const struct event *e)
{
    struct ladder_operation *o = arena_alloc(&l->arena, sizeof(*o));

    if (l->count == LADDER_OPERATIONS_MAX) {
        memmove(l->operations, l->operations + 1,
                (l->count - 1) * sizeof(l->operations[0]));
        l->count--;
        l->left_out++;
    }
    o->id = e->operation;
    o->process = e->process;
    o->client = -1;
    fields_int(&e->fields, "client", &o->client);
    o->function = arena_strdup(&l->arena, e->function);
    o->asked = ladder_fields(&l->arena, e);
    return l->operations[l->count++] = o;
}

static void
ladder_invoke(struct ladder_pick *pick, const struct event *e,
              const struct recall_attempt a)
{
    struct ladder *l = pick->ladder;
    struct ladder_operation *o = ladder_find(l, e);

    if (o == NULL && !ladder_picked(pick, e->index))
        return;
    if (o == NULL)
        o = ladder_add(l, e);
    if (o->count == LADDER_ATTEMPTS_MAX) {
        memmove(o->attempts + 1, o->attempts + 2,
                (o->count - 2) * sizeof(o->attempts[0]));
        o->count--;
        o->left_out++;
    }
    o->process = e->process;
    o->attempts[o->count++] = (struct ladder_attempt){
        .from = e->index,
        .to = a.outcome == RECALL_OPEN ? RECALL_NONE : a.to,
        .from_ns = a.start_ns,
        .to_ns = a.end_ns,
        .node = arena_strdup(&l->arena, e->node == NULL ? "" : e->node),
        .error = "",
        .answer = "",
        .position = "",
        .outcome = (enum recall_outcome)a.outcome,
    };
}

static void
ladder_complete(struct ladder *l, const struct event *e)
{
    for (unsigned i = 0; i < l->count; i++)
        for (unsigned k = 0; k < l->operations[i]->count; k++) {
            struct ladder_attempt *a = &l->operations[i]->attempts[k];

            if (a->to != e->index)
                continue;
            a->error =
                arena_strdup(&l->arena, e->error == NULL ? "" : e->error);
            a->answer = ladder_fields(&l->arena, e);
            a->position = ladder_position(&l->arena, e);
        }
}

static void
ladder_visit(void *arg, const struct event *e, uint32_t attempt)
{
    struct ladder_pick *pick = arg;

    if (e->kind == EVENT_INVOKE)
        ladder_invoke(pick, e, recall_attempt(pick->recall, attempt));
    else if (attempt != TABLE_NONE)
        ladder_complete(pick->ladder, e);
}

struct ladder *
ladder_new(const struct recall *r, const char *history, const uint64_t *events,
           size_t event_count)
{
    struct ladder *l = xcalloc(1, sizeof(*l));
    struct ladder_pick pick = {.ladder = l, .recall = r};

    arena_init(&l->arena);
    ladder_choose(&pick, r, events, event_count);
    if (pick.count > 0)
        outline_visit(r->table, history, ladder_visit, &pick);
    free(pick.invocations);
    return l;
}

void
ladder_free_p(struct ladder **l)
{
    if (*l == NULL)
        return;
    arena_release(&(*l)->arena);
    free(*l);
}
