/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the moments of a bundle. Whatever it lacks has none. */
#include "config.h"

#include <inttypes.h>
#include <math.h>

#include "analyzer/table/outline.h"
#include "artifacts/page/timeline.h"
#include "base/array.h"
#include "base/json-get.h"
#include "base/program/downstream.h"

/* On each side of the violation. */
#define TIMELINE_ATTEMPTS_NEAR 800u

struct moment *
timeline_add(struct timeline *t, enum moment_kind kind, int64_t time_ns,
             const char *node, const char *text)
{
    struct moment m = {.time_ns = time_ns,
                       .cost = INFINITY,
                       .node = node,
                       .text = text,
                       .kind = kind};

    for (unsigned i = 0; i < t->anchor_count; i++)
        m.cost = fmin(m.cost,
                      fabs((double)time_ns - (double)t->anchors_ns[i]) / 1e9);
    m.far = m.cost > TIMELINE_NEAR_S && kind > MOMENT_PRIMARY;
    ARRAY_GROW(t->moments, t->count, t->cap, 1024);
    t->moments[t->count] = m;
    return &t->moments[t->count++];
}

static void
timeline_anchor(struct timeline *t, const json_t *time)
{
    if (json_is_integer(time) && t->anchor_count < TIMELINE_ANCHORS_MAX)
        t->anchors_ns[t->anchor_count++] = json_integer_value(time);
}

/* An outage begins at the diagnosis's time and ends at its event. */
static void
timeline_anchors(struct timeline *t)
{
    const struct page *p = t->page;
    const json_t *event = json_object_get(p->diagnosis, "event"), *step;
    uint64_t index = (uint64_t)json_integer_value(event);
    size_t i;

    timeline_anchor(t, json_object_get(p->diagnosis, "time_ns"));
    if (json_is_integer(event) && index < p->recall->table->event_count)
        t->anchors_ns[t->anchor_count++] =
            recall_time(p->recall, (uint32_t)index);
    json_array_foreach (json_object_get(p->diagnosis, "steps"), i, step)
        timeline_anchor(t, json_object_get(step, "time_ns"));
    if (t->anchor_count == 0)
        t->anchors_ns[t->anchor_count++] = p->recall->end_ns;
    for (i = 0; i < t->anchor_count; i++)
        if (t->anchors_ns[i] > t->until_ns)
            t->until_ns = t->anchors_ns[i];
    if (p->lead.ladder->count == 0 && p->blamed != NULL &&
        p->blamed->healed_ns.present && t->anchor_count < TIMELINE_ANCHORS_MAX)
        t->anchors_ns[t->anchor_count++] = p->blamed->healed_ns.value;
    for (i = 0; p->diagnosis == NULL && i < p->worst_count; i++) {
        t->anchors_ns[t->anchor_count++] = p->worst[i].from_ns;
        t->anchors_ns[t->anchor_count++] = p->worst[i].to_ns;
    }
}

/* The calls in the story of a job are not operations of a client. */
static void
timeline_add_calls(struct timeline *t)
{
    const json_t *step;
    size_t i;

    json_array_foreach (json_object_get(t->page->diagnosis, "steps"), i, step) {
        const json_t *picture = json_object_get(step, "picture");

        if (json_get_is(picture, "to", DOWNSTREAM_KEY))
            timeline_add(t, MOMENT_WITNESS, json_get_int(step, "time_ns"),
                         json_get_text(picture, "from"),
                         json_get_text(picture, "label"))
                ->cost = -1;
    }
}

static void
timeline_add_witness(struct timeline *t)
{
    const struct page_finding *f = &t->page->lead;

    timeline_add_calls(t);
    for (unsigned i = 0; i < f->ladder->count; i++) {
        const struct ladder_operation *o = f->ladder->operations[i];
        const struct ladder_attempt *a = page_attempt(f, o);
        CLEANUP(buf_release) struct buf words = {.max = PAGE_WORDS_MAX};
        struct moment *m;

        if (json_object_get(f->diagnosis, "steps") == NULL)
            buf_printf(&words, "client %" PRId64 ": ", page_client(f, o));
        page_operation_words(&words, f, o);
        m = timeline_add(t, MOMENT_WITNESS, a->to_ns, a->node,
                         arena_strdup(&t->arena, buf_text(&words)));
        m->cost = i == f->subject ? -1 : m->cost * !page_is_proof(f, o);
    }
    if (f->ladder->count == 0 && f->diagnosis != NULL)
        timeline_add(t, MOMENT_WITNESS, t->until_ns,
                     json_get_text(f->diagnosis, "node"),
                     json_get_text(f->diagnosis, "anomaly"))
            ->cost = -1;
}

/* ---- notes ---- */

/* 'last' has the role and term of each node so far. */
static void
timeline_add_role(struct timeline *t, const struct remark *e, json_t *last)
{
    static const char *const names[] = {"unreachable", "primary", "backup",
                                        "neither primary nor backup"};
    struct recall_claim c = recall_claim(t->page->recall, e);
    int64_t commit = fields_number(&e->fields, "commit");
    const char *text;

    if (c.node == NULL)
        return;
    text = names[c.role];
    if (c.term > 0)
        text = arena_printf(&t->arena, "%s in term %" PRId64, text, c.term);
    timeline_add(t,
                 json_get_is(last, c.node, text) ? MOMENT_SAMPLE
                 : c.role == RECALL_PRIMARY      ? MOMENT_PRIMARY
                                                 : MOMENT_ROLE,
                 recall_time(t->page->recall, e->event), c.node,
                 commit <= 0 ? text
                             : arena_printf(&t->arena, "%s, commit %" PRId64,
                                            text, commit))
        ->more = json_pack("[i, I, I]", (int)c.role, (json_int_t)c.term,
                           (json_int_t)commit);
    json_object_set_new(last, c.node, json_string(text));
}

static void
timeline_add_note(struct timeline *t, const struct remark *e)
{
    const struct page *p = t->page;
    const struct fields *f = &e->fields;
    const char *node = e->node == 0 ? "" : p->recall->table->names[e->node];
    const json_t *agreed = json_object_get(p->diagnosis, "agreed_position");
    int64_t time_ns = recall_time(p->recall, e->event);
    int64_t index = fields_number(f, "index");
    const char *how = fields_get(f, "signal") != NULL ? "signal" : "status";
    bool whole = fields_get(f, "process") == NULL;
    bool last = json_is_integer(agreed) && json_integer_value(agreed) == index;
    struct moment *m;

    if (remark_is_note(e, "exit"))
        timeline_add(t, MOMENT_PROCESS, time_ns, node,
                     arena_printf(&t->arena,
                                  fields_get(f, how) == NULL
                                      ? "%s exited"
                                      : "%s exited, %s %" PRId64,
                                  fields_text(f, whole ? "service" : "process"),
                                  how, fields_number(f, how)))
            ->more = json_boolean(whole);
    if (remark_is_note(e, "operator") && e->node != 0)
        timeline_add(t, MOMENT_PROCESS, time_ns, node,
                     arena_printf(&t->arena, "operator: %s%s%s",
                                  fields_text(f, "action"),
                                  fields_get(f, "text") == NULL ? "" : ": ",
                                  fields_text(f, "text")))
            ->more = json_false();
    if (!remark_is_note(e, "digest"))
        return;
    m = timeline_add(t, MOMENT_DIGEST, time_ns, node,
                     arena_printf(&t->arena,
                                  "digest %s at position %" PRId64 "%s",
                                  fields_text(f, "digest"), index,
                                  last ? ", the last agreed" : ""));
    m->far = !json_get_is(p->diagnosis, "checker", "replica_divergence");
    m->cost = last ? fmin(m->cost, 0.1) : m->cost;
}

/* ---- other attempts ---- */

struct timeline_attempts {
    struct timeline *timeline;
    uint32_t first; /* attempt */
    size_t base;    /* its moment */
};

static void
timeline_visit(void *arg, const struct event *e, uint32_t attempt)
{
    const struct timeline_attempts *near = arg;
    struct timeline *t = near->timeline;
    struct recall_attempt a;
    struct moment *m;

    if (attempt == TABLE_NONE ||
        attempt - near->first >= 2 * TIMELINE_ATTEMPTS_NEAR)
        return;
    a = recall_attempt(t->page->recall, attempt);
    if (e->kind == EVENT_INVOKE)
        timeline_add(t, MOMENT_CLIENT, a.start_ns,
                     t->page->recall->nodes.names[a.node], e->function)
            ->more = json_pack("[I, i, I]", (json_int_t)a.end_ns, a.outcome,
                               (json_int_t)a.from);
    m = &t->moments[near->base + attempt - near->first];
    m->text = arena_printf(&t->arena, "%s%s %s%s%s", m->text,
                           e->kind == EVENT_INVOKE ? "" : ":", e->error ?: "",
                           ladder_fields(&t->arena, e),
                           ladder_position(&t->arena, e));
}

static void
timeline_add_attempts(struct timeline *t)
{
    const struct recall *r = t->page->recall;
    struct timeline_attempts near = {t, 0, t->count};

    while (near.first + TIMELINE_ATTEMPTS_NEAR < r->count &&
           recall_attempt(r, near.first + TIMELINE_ATTEMPTS_NEAR).start_ns <
               t->anchors_ns[0])
        near.first++;
    outline_visit(r->table, t->page->history, timeline_visit, &near);
}

/* ---- the whole ---- */

int
timeline_compare_cost(const void *a, const void *b)
{
    const struct moment *x = a, *y = b;

    return (x->cost > y->cost) - (x->cost < y->cost);
}

void
timeline_init(struct timeline *t, const struct page *p, bool clients)
{
    const struct table *table = p->recall->table;
    json_auto_t *roles = json_object();

    *t = (struct timeline){.page = p};
    timeline_anchors(t);
    timeline_add_witness(t);
    timeline_add_faults(t);
    for (size_t i = 0; i < table->remark_count; i++) {
        timeline_add_role(t, &table->remarks[i], roles);
        timeline_add_note(t, &table->remarks[i]);
    }
    timeline_add_logs(t);
    if (clients)
        timeline_add_attempts(t);
    if (t->count > 0)
        qsort(t->moments, t->count, sizeof(*t->moments), timeline_compare_cost);
}

void
timeline_release(struct timeline *t)
{
    for (size_t i = 0; i < t->count; i++)
        json_decref(t->moments[i].more);
    free(t->moments);
    free(t->logs);
    arena_release(&t->arena);
}
