/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replica_divergence: the digests that nodes give of their state at one
 * position (notes "digest") are equal within a shard.
 */
#include "config.h"

#include <string.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/shard.h"
#include "analyzer/table/notes.h"

static void
compare(struct checker_run *run, const struct remark *a, const struct remark *b,
        int64_t index)
{
    const struct table *t = run->table;
    const struct value *x = fields_get(&a->fields, "digest");
    const struct value *y = fields_get(&b->fields, "digest");

    if (value_equal(x, y))
        return;
    if (checker_violation_at(
            run, a->event, b->event,
            "%s and %s%s have different states at position %lld: "
            "digest %s at %.1f s, %s at %.1f s",
            t->names[a->node], t->names[b->node], describe_shard(a).s,
            (long long)index, fields_text(&a->fields, "digest"),
            (double)a->time_ns / 1e9, fields_text(&b->fields, "digest"),
            (double)b->time_ns / 1e9)) {
        witness_event(run, a->event);
        witness_event(run, b->event);
    }
}

/* A shard whose status declares a digest must give one at some time. */
static void
require_declared(struct checker_run *run)
{
    struct map given = {0};

    FOR_EACH_NOTE (r, run->table, "digest")
        *map_put(&given, (struct id128){remark_shard(r), 0}) = r->event;
    FOR_EACH_NOTE (r, run->table, "no_digest")
        if (*map_put(&given, (struct id128){remark_shard(r), 0}) == MAP_NONE)
            checker_unknown(run,
                            "'status' declares a 'digest', but no response%s "
                            "had one; check its place",
                            describe_shard(r).s);
    map_release(&given);
}

static const char *
describe_side(const struct remark *r, const char *key)
{
    const char *lines = fields_text(&r->fields, key);

    return lines[0] == '\0' ? "nothing" : lines;
}

/* Adds what the replicas' states had at the end. The kind of the first line
 * tells one bug from another. */
static void
add_state_diff(struct checker_run *run)
{
    const struct remark *r = table_last_note(run->table, "state_diff");
    struct finding *f = &run->finding;
    size_t len = strlen(f->text);
    struct result_witness *w;

    if (r == NULL || f->verdict != VERDICT_INVALID)
        return;
    snprintf(f->text + len, sizeof(f->text) - len,
             "\n  at the end, only %s has: %s\n  and only %s has: %s",
             run->table->names[r->node], describe_side(r, "only_here"),
             fields_text(&r->fields, "other"), describe_side(r, "only_there"));
    if (fields_text(&r->fields, "kind")[0] == '\0')
        return;
    w = LIST_ADD(f->entry.witnesses, result_witness_new("divergence", f->text));
    w->shape = xasprintf("divergence in %s", fields_text(&r->fields, "kind"));
    w->former = xstrdup("divergence");
    w->events.present = true;
    for (uint32_t i = 0; i < f->event_count; i++)
        event_list_add(&w->events, f->events[i]);
}

static void
replica_divergence_check(struct checker_run *run)
{
    const struct table *t = run->table;
    struct map first = {0};
    bool compared = false;

    FOR_EACH_NOTE (r, t, "digest") {
        const struct remark *other;
        uint32_t *at;
        int64_t index;

        if (checker_expired(run))
            break;
        if (!fields_int(&r->fields, "index", &index) ||
            fields_get(&r->fields, "digest") == NULL)
            continue;
        at = map_put(&first, (struct id128){remark_shard(r), (uint64_t)index});
        if (*at == MAP_NONE)
            *at = r->event;
        other = notes_at(t, *at);
        compared |= other->node != r->node;
        if (other->node != r->node)
            opportunities_add(run->opportunities, run->property, 0, r->event);
        compare(run, other, r, index);
    }
    add_state_diff(run);
    require_declared(run);
    if (!compared)
        checker_not_applicable(run, "%s",
                               first.count == 0
                                   ? "no status has a 'digest'"
                                   : "no two nodes gave a digest at the same "
                                     "position");
    map_release(&first);
}

const struct checker_ops checker_replica_divergence_ops = {
    .name = "replica_divergence",
    .description = "replicas have one state at one position",
    .model = CHECKER_EVERY_MODEL,
    .expects = "Replicas have the same state at the same log index.",
    .kind = CHECKER_DATA,
    .property = {.id = "divergence",
                 .text = "no replica divergence",
                 .reason = "no digests were compared",
                 .remedy = "report 'commit' and 'digest' in 'status'",
                 .flags = PROPERTY_OF_CLUSTER | PROPERTY_NEEDS_PEERS |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "divergence",
                   .signature = "divergence",
                   .name = "replica divergence",
                   .rank = RANK_CAUSE,
                   .released = "replica_divergence"}},
    .check = replica_divergence_check,
};
