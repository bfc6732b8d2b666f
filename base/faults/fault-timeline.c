/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/array.h"
#include "base/faults/fault-stage.h"
#include "base/faults/fault-timeline.h"

void
fault_timeline_release(struct fault_timeline *t)
{
    free(t->items);
    free(t->spans);
    map_release(&t->ids);
    arena_release(&t->arena);
}

bool
fault_step_confirms(const struct fault_step *s)
{
    return fault_result_of(&s->fields) == FAULT_RESULT_CONFIRMED;
}

static struct fault_record *
timeline_find(struct fault_timeline *t, const char *name,
              const struct fault_step *s)
{
    const struct fault_step never = {FAULT_NEVER, INT64_MAX, {0}};
    int64_t id = fields_number(&s->fields, "id");
    uint32_t at = map_intern(&t->ids, map_key((uint64_t)id));

    if (at >= t->count) {
        ARRAY_GROW(t->items, t->count, t->cap, 16);
        t->items[t->count++] =
            (struct fault_record){.id = id,
                                  .name = arena_strdup(&t->arena, name),
                                  .traits = fault_traits(name),
                                  .begun = *s,
                                  .injected = never,
                                  .proved = never,
                                  .reproved = never,
                                  .healed = never,
                                  .recovered = never,
                                  .proven_since_ns = INT64_MAX};
    }
    return &t->items[at];
}

static void
timeline_set_nodes(struct fault_timeline *t, struct fault_record *f,
                   const struct value *nodes)
{
    if (nodes == NULL || nodes->type != VALUE_LIST)
        return;
    f->nodes =
        arena_alloc(&t->arena, (nodes->list.count + 1) * sizeof(*f->nodes));
    f->node_count = 0;
    for (size_t i = 0; i < nodes->list.count; i++)
        if (nodes->list.items[i].type == VALUE_STRING)
            f->nodes[f->node_count++] = nodes->list.items[i].string.text;
}

static void
timeline_add_proof(struct fault_timeline *t, struct fault_record *f,
                   const struct fault_step *s, bool opens)
{
    bool confirms = fault_step_confirms(s);

    if (confirms && !opens && f->proven_since_ns != INT64_MAX) {
        ARRAY_GROW(t->spans, t->span_count, t->span_cap, 16);
        t->spans[t->span_count++] = (struct proven_span){
            (uint32_t)(f - t->items), f->proven_since_ns, s->time_ns};
    }
    f->proven_since_ns = confirms && opens ? s->time_ns : INT64_MAX;
}

const struct fault_record *
fault_timeline_add(struct fault_timeline *t, const struct event *e)
{
    struct fault_step s = {(uint32_t)e->index, e->time_ns, e->fields};
    enum fault_stage stage = fault_stage_of(&e->fields);
    struct fault_record *f;

    t->last_event = s.event;
    if (stage == FAULT_STAGE_PLANNED || stage == FAULT_STAGE_TRIGGERED ||
        stage == FAULT_STAGE_SKIPPED)
        return NULL;
    s.fields = fields_copy(&t->arena, &e->fields);
    f = timeline_find(t, e->function, &s);
    /* A fault may land after a failover. */
    fields_bool(&s.fields, "primary", &f->primary);
    if (f->injected.event == FAULT_NEVER || f->nodes == NULL)
        timeline_set_nodes(t, f, fields_get(&s.fields, "nodes"));
    if (stage == FAULT_STAGE_INJECTED && f->injected.event == FAULT_NEVER) {
        f->injected = s;
    } else if (stage == FAULT_STAGE_PROVED) {
        f->proved = s;
        f->doubted |= !fault_step_confirms(&s);
        timeline_add_proof(t, f, &s, true);
    } else if (stage == FAULT_STAGE_PROVED_BEFORE_HEAL) {
        f->reproved = s;
        f->doubted |= !fault_step_confirms(&s);
        timeline_add_proof(t, f, &s, false);
    } else if (stage == FAULT_STAGE_PROVED_BEFORE_REBOOT) {
        timeline_add_proof(t, f, &s, false);
    } else if (stage == FAULT_STAGE_PROVED_AFTER_REBOOT) {
        timeline_add_proof(t, f, &s, true);
    } else if (stage == FAULT_STAGE_SELF_HEALED) {
        f->doubted |= f->healed.event == FAULT_NEVER;
        f->proven_since_ns = INT64_MAX;
    } else if (stage == FAULT_STAGE_HEALED) {
        f->healed = s;
    } else if (stage == FAULT_STAGE_PROVED_HEALED) {
        f->recovered = s;
    }
    return f;
}

const struct fault_record *
fault_timeline_first(const struct fault_timeline *t, unsigned traits)
{
    for (uint32_t i = 0; i < t->count; i++)
        if (t->items[i].traits & traits)
            return &t->items[i];
    return NULL;
}

bool
fault_record_hits(const struct fault_record *f, const char *node)
{
    for (size_t i = 0; i < f->node_count; i++)
        if (strcmp(f->nodes[i], node) == 0)
            return true;
    return false;
}

bool
fault_record_is_proven(const struct fault_record *f)
{
    return f->injected.event != FAULT_NEVER && !f->doubted &&
           (f->proved.event != FAULT_NEVER || f->reproved.event != FAULT_NEVER);
}
