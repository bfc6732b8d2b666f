/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the fault to blame, in this order: one that was active on the node or
 * being injected there, a recent one on the node, one that was active
 * elsewhere, the last one before.
 */
#include "config.h"

#include <string.h>

#include "artifacts/diagnosis/inquiry.h"
#include "artifacts/faults.h"
#include "base/json-get.h"

/* A deposed primary can serve for this long after its fault was healed. */
#define BLAME_RECENT_NS (30 * NS_PER_S)
/* After this long, a later fault of the primary is the more likely cause. */
#define BLAME_FRESH_NS (10 * NS_PER_S)

static bool
blame_hits(const struct fault_span *f, const char *node)
{
    json_t *name;
    size_t i;

    json_array_foreach (json_object_get(f->json, "nodes"), i, name) {
        if (json_string_is(name, node))
            return true;
    }
    return node == NULL;
}

const struct fault_span *
blame_active(const struct inquiry *q, const char *node, int64_t from_ns,
             int64_t to_ns)
{
    const struct fault_span *first = NULL;

    for (size_t i = 0; i < q->fault_count; i++) {
        const struct fault_span *f = &q->faults[i];

        if (f->from_ns <= to_ns && f->to_ns >= from_ns &&
            (first == NULL || f->from_ns < first->from_ns) &&
            blame_hits(f, node))
            first = f;
    }
    return first;
}

/* Returns the fault on the node that ended last in the span. */
static const struct fault_span *
blame_ended(const struct inquiry *q, const char *node, int64_t from_ns,
            int64_t to_ns)
{
    const struct fault_span *last = NULL;

    for (size_t i = 0; i < q->fault_count; i++) {
        const struct fault_span *f = &q->faults[i];

        if (f->to_ns >= from_ns && f->to_ns <= to_ns &&
            (last == NULL || f->to_ns > last->to_ns) && blame_hits(f, node))
            last = f;
    }
    return last;
}

/* A fault can act before its injection has returned. */
static const struct fault_span *
blame_begun(const struct inquiry *q, const char *node, int64_t time_ns)
{
    for (size_t i = 0; i < q->fault_count; i++) {
        const struct fault_span *f = &q->faults[i];
        const json_t *begun = json_object_get(f->json, "begun_ns");

        if (begun != NULL && json_integer_value(begun) <= time_ns &&
            time_ns < f->from_ns && blame_hits(f, node))
            return f;
    }
    return NULL;
}

const struct fault_span *
blame(const struct inquiry *q, const char *node, int64_t from_ns, int64_t to_ns)
{
    const struct fault_span *f = blame_active(q, node, from_ns, to_ns), *other;

    if (f == NULL)
        f = blame_begun(q, node, to_ns);
    if (f != NULL)
        return f;
    f = blame_ended(q, node, from_ns - BLAME_RECENT_NS, from_ns);
    other = blame_active(q, NULL, from_ns, to_ns);
    if (other == NULL)
        other = blame_ended(q, NULL, INT64_MIN, from_ns);
    return f == NULL || (f->to_ns < from_ns - BLAME_FRESH_NS &&
                         json_get_bool(other->json, "primary"))
               ? other
               : f;
}

const struct fault_span *
blame_in_shard(const struct inquiry *q, const char *node, const char *shard,
               int64_t from_ns, int64_t to_ns)
{
    const struct fault_span *best = blame(q, node, from_ns, to_ns);
    CLEANUP_FREE char *wanted = NULL;

    if (shard == NULL || best == NULL || blame_hits(best, node))
        return best;
    wanted = xasprintf(", %s, ", shard);
    for (size_t i = 0; i < q->fault_count; i++) {
        const struct fault_span *f = &q->faults[i];
        CLEANUP_FREE char *shards =
            xasprintf(", %s, ", json_get_text(f->json, "shard"));

        if (f->from_ns <= to_ns && f->to_ns >= from_ns &&
            strstr(shards, wanted) != NULL)
            return f;
    }
    return best;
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
    bool own =
        node != NULL && json_array_size(nodes) == 1 && blame_hits(f, node);
    CLEANUP_FREE char *place = faults_place(f->json);
    size_t i;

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
blame_put(struct diagnosis *d)
{
    const char *relation;

    if (d->fault == NULL) {
        buf_puts(&d->headline, "without any fault");
        return;
    }
    relation = blame_relation(d->fault, d->time_ns);
    /* Only a lost write or an outage may precede its cause. */
    if (strncmp(d->anomaly, "lost ", 5) != 0 && d->rank != RANK_OUTAGE &&
        d->time_ns < d->fault->from_ns)
        relation = "during";
    buf_printf(&d->headline, "%s ", relation);
    blame_put_fault(d->fault, d->node, &d->headline);
    buf_printf(&d->headline, " at %.1f s", (double)d->fault->from_ns / 1e9);
}
