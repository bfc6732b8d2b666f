/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the fault to blame, in this order: one that was active on the node or
 * being injected there, a recent one on the node, one that was active
 * elsewhere, the last one before. One run cannot prove it to be the cause.
 *
 * It is called the likely cause only if the witness bounds the time at which
 * the anomaly arose, and no other fault fits as well. Damage can stay hidden
 * for long, so otherwise the anomaly was "first seen after" it.
 */
#include "config.h"

#include <sys/param.h>

#include "artifacts/diagnosis/inquiry.h"
#include "artifacts/faults.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"

/* After this long, a later fault of the primary is the more likely cause. */
#define BLAME_FRESH_NS (10 * NS_PER_S)

bool
blame_lists(const char *list, const char *name)
{
    CLEANUP_FREE char *all = xasprintf(", %s, ", list);
    CLEANUP_FREE char *wanted = xasprintf(", %s, ", name);

    return strstr(all, wanted) != NULL;
}

struct fault_span
blame_span(struct arena *arena, const json_t *fault)
{
    const json_t *nodes = json_object_get(fault, "nodes");
    const json_t *begun = json_object_get(fault, "begun_ns");
    const json_t *healed = json_object_get(fault, "healed_ns");
    struct fault_span f = {.json = fault};

    f.from_ns = json_get_int(fault, "injected_ns");
    f.begun_ns = begun != NULL ? json_integer_value(begun) : f.from_ns;
    f.to_ns = json_is_integer(healed) ? json_integer_value(healed) : INT64_MAX;
    f.node_count = json_array_size(nodes);
    f.nodes = arena_alloc(arena, (f.node_count + 1) * sizeof(*f.nodes));
    for (size_t i = 0; i < f.node_count; i++)
        f.nodes[i] = json_string_value(json_array_get(nodes, i)) ?: "";
    f.destroys = fault_destroys(fault_traits(json_get_text(fault, "fault")));
    return f;
}

const struct fault_span *
blame(const struct inquiry *q, const char *node, int64_t from_ns, int64_t to_ns)
{
    const struct fault_span *own =
        fault_spans_active(&q->faults, node, from_ns, to_ns);
    const struct fault_span *other =
        fault_spans_active(&q->faults, NULL, from_ns, to_ns);
    const struct fault_span *last = NULL;

    if (own != NULL)
        return own;
    for (const struct fault_span *f = q->faults.items;
         f < q->faults.items + q->faults.count; f++) {
        if (f->begun_ns <= to_ns && to_ns < f->from_ns &&
            fault_span_hits(f, node))
            return f;
        if (f->to_ns <= from_ns && (last == NULL || f->to_ns > last->to_ns))
            last = f;
        if (f->to_ns <= from_ns && f->to_ns >= from_ns - FAULT_SPAN_RECENT_NS &&
            (own == NULL || f->to_ns > own->to_ns) && fault_span_hits(f, node))
            own = f;
    }
    other = other != NULL ? other : last;
    /* A backup that lost no state soon catches up. */
    return own == NULL || (json_get_bool(other->json, "primary") &&
                           (own->to_ns < from_ns - BLAME_FRESH_NS ||
                            (own->destroys == DESTROYS_NOTHING &&
                             !json_get_bool(own->json, "primary"))))
               ? other
               : own;
}

unsigned
blame_count(const struct inquiry *q, const char *node, enum destroys least,
            int64_t from_ns, int64_t to_ns)
{
    unsigned count = 0;

    for (size_t i = 0; i < q->faults.count; i++) {
        const struct fault_span *f = &q->faults.items[i];

        count += f->begun_ns <= to_ns && f->to_ns >= from_ns &&
                 f->destroys >= least && fault_span_hits(f, node);
    }
    return count;
}

bool
blame_needs_no_fault(const struct inquiry *q, const json_t *checker)
{
    json_t *witness, *event;
    size_t i, k;

    json_array_foreach (json_object_get(checker, "witnesses"), i, witness) {
        json_int_t last = -1;

        json_array_foreach (json_object_get(witness, "events"), k, event)
            last = MAX(last, json_integer_value(event));
        if (last >= 0 && last < q->recall->table->event_count &&
            blame_count(q, NULL, DESTROYS_NOTHING, 0,
                        recall_time(q->recall, (uint32_t)last)) == 0)
            return true;
    }
    return false;
}

const char *
blame_name(const struct diagnosis *d)
{
    return d->fault == NULL                          ? "none"
           : d->possible_faults > 1                  ? "one_of"
           : d->only_precedes || d->failover != NULL ? "first_seen_after"
                                                     : "likely";
}

const char *
blame_relation(const struct fault_span *f, int64_t time_ns)
{
    return time_ns < f->from_ns ? "before"
           : time_ns > f->to_ns ? "after"
                                : "during";
}

void
blame_put_fault(const struct fault_span *f, const char *node, struct buf *out)
{
    json_t *nodes = json_object_get(f->json, "nodes"), *name;
    bool own = node != NULL && f->node_count == 1 && fault_span_hits(f, node);
    CLEANUP_FREE char *place = faults_place(f->json);
    size_t i;

    if (fault_has(json_get_text(f->json, "fault"), FAULT_OF_DOWNSTREAM)) {
        buf_printf(out, "the %s", json_get_text(f->json, "fault"));
        return;
    }
    buf_printf(out, "%s %s", own ? "its" : "the",
               json_get_text(f->json, "fault"));
    json_array_foreach (nodes, i, name) {
        if (!own && json_is_string(name))
            buf_printf(out, "%s%s", i == 0 ? " of " : ", ",
                       json_string_value(name));
    }
    buf_puts(out, place);
}

void
blame_put(struct diagnosis *d, const char *relation)
{
    if (d->fault == NULL) {
        buf_puts(&d->headline, "without any fault");
        return;
    }
    if (d->possible_faults > 1) {
        buf_printf(&d->headline, "likely because of one of %u faults",
                   d->possible_faults);
        return;
    }
    /* Only a lost write or an outage may precede its cause. */
    if (relation == NULL)
        relation = !d->lost_write && d->rank != RANK_OUTAGE &&
                           d->time_ns < d->fault->from_ns
                       ? "during"
                       : blame_relation(d->fault, d->time_ns);
    /* The time of a lost write is not that of its evidence. */
    if (d->only_precedes && !d->lost_write)
        buf_puts(&d->headline, "first seen ");
    buf_printf(&d->headline, "%s ", relation);
    blame_put_fault(d->fault, d->node, &d->headline);
    buf_printf(&d->headline, " at %.1f s%s", (double)d->fault->from_ns / 1e9,
               !d->only_precedes ? " (likely cause)"
               : d->lost_write   ? " (the loss was first seen after it)"
                                 : "");
}
