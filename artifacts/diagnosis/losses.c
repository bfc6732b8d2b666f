/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains lost writes. They are grouped by the node that acknowledged them and
 * the fault to blame, and the first write of the largest group is the example.
 */
#include "config.h"

#include <stdlib.h>

#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"

#define LOSSES_FAULT_STEPS_MAX 4
#define LOSSES_SHARDS_MAX 4 /* named in a headline */
#define LOSSES_FAILOVER_STEPS_MAX 2

static const struct fault_span *
losses_blame(const struct inquiry *q, const struct loss *l)
{
    const struct recall_attempt *all = q->recall->attempts, *w = &all[l->write];
    const char *node = inquiry_node(q, w);
    const char *shard =
        w->shard == 0 ? NULL : q->recall->shards.names[w->shard - 1];
    const struct fault_span *f = blame_active(q, node, w->end_ns, w->end_ns);
    int64_t from_ns = l->seen == MAP_NONE ? w->start_ns : all[l->seen].start_ns;
    int64_t to_ns = all[l->missed].end_ns;

    return f != NULL ? f
                     : blame_in_shard(q, node, shard, from_ns,
                                      to_ns > from_ns ? to_ns : from_ns);
}

static bool
losses_by_node(const struct fault_span *f)
{
    return json_array_size(json_object_get(f->json, "nodes")) == 1;
}

/* Returns the first loss of the largest group, and the size of the group. */
static const struct loss *
losses_example(const struct inquiry *q, const struct losses *all,
               uint32_t *ret_size)
{
    CLEANUP(map_release) struct map groups = {0};
    CLEANUP_FREE uint32_t *sizes = xcalloc(all->count, sizeof(*sizes));
    CLEANUP_FREE size_t *firsts = xcalloc(all->count, sizeof(*firsts));
    uint32_t largest = 0;

    for (size_t i = 0; i < all->count; i++) {
        const struct loss *l = &all->items[i], *first;
        const struct recall_attempt *w = &q->recall->attempts[l->write];
        const struct fault_span *f = losses_blame(q, l);
        struct id128 key = {0};
        uint32_t group;

        /* Only a fault of one node makes that node special. */
        if (f != NULL)
            key = (struct id128){
                .hi = (uint64_t)(f - q->faults) + 1,
                .lo = (uint64_t)(losses_by_node(f) ? w->node : 0) << 8 |
                      (uint8_t)blame_relation(f, w->end_ns)[0]};
        group = map_intern(&groups, key);
        first = &all->items[firsts[group]];
        /* A loss with a rival explains more. */
        if (sizes[group]++ == 0 ||
            ((l->rival == MAP_NONE) == (first->rival == MAP_NONE)
                 ? l->write < first->write
                 : l->rival != MAP_NONE))
            firsts[group] = i;
        largest = sizes[group] > sizes[largest] ? group : largest;
    }
    *ret_size = sizes[largest];
    return &all->items[firsts[largest]];
}

/* Inserts the step in the order of time. Takes 'text'. */
static void
losses_step(json_t *steps, int64_t time_ns, json_t *text, const char *node,
            const struct recall_attempt *a)
{
    size_t at = json_array_size(steps);

    while (at > 0 &&
           json_get_int(json_array_get(steps, at - 1), "time_ns") > time_ns)
        at--;
    json_array_insert_new(steps, at,
                          json_pack("{s:I, s:o, s:s*, s:o*}", "time_ns",
                                    (json_int_t)time_ns, "text", text, "node",
                                    node, "event",
                                    a == NULL ? NULL : json_integer(a->from)));
}

static void
losses_attempt_step(const struct inquiry *q, json_t *steps, uint32_t attempt,
                    const char *verb, const char *what)
{
    const struct recall_attempt *a;

    if (attempt == MAP_NONE)
        return;
    a = &q->recall->attempts[attempt];
    losses_step(steps, a->end_ns,
                json_sprintf("%s %s%s", inquiry_node(q, a), verb, what),
                inquiry_node(q, a), a);
}

static void
losses_fault_step(json_t *steps, const struct fault_span *f, int64_t time_ns,
                  const char *verb)
{
    CLEANUP(buf_release) struct buf text = {.max = HEADLINE_BYTES_MAX};

    blame_put_fault(f, NULL, &text);
    losses_step(steps, time_ns, json_sprintf("%s %s", buf_text(&text), verb),
                NULL, NULL);
}

/* Adds the last failovers in the span, when a status first showed them. With
 * shards, only the reader's node is known to belong to the write's shard. */
static void
losses_failover_steps(const struct recall *r, json_t *steps, int64_t from_ns,
                      const struct recall_attempt *missed)
{
    unsigned count = 0;

    for (size_t i = r->role_count;
         i-- > 1 && count < LOSSES_FAILOVER_STEPS_MAX;) {
        const struct recall_role *role = &r->roles[i];

        if (!role->primary || role->time_ns < from_ns ||
            role->time_ns > missed->end_ns ||
            (r->shards.count > 0 && role->node != missed->node))
            continue;
        losses_step(steps, role->time_ns,
                    json_sprintf("%s reported that it had become the primary",
                                 r->nodes.names[role->node]),
                    NULL, NULL);
        count++;
    }
}

static json_t *
losses_steps(const struct inquiry *q, const struct diagnosis *d,
             const struct loss *l)
{
    int64_t to_ns = q->recall->attempts[l->missed].end_ns;
    json_t *steps = json_array();
    unsigned others = 0;

    losses_attempt_step(q, steps, l->write, "acknowledged ", l->what);
    losses_attempt_step(q, steps, l->rival, "acknowledged ", l->rival_what);
    if (l->seen != l->write)
        losses_attempt_step(q, steps, l->seen, "served ",
                            "the last read that saw it");
    losses_attempt_step(q, steps, l->missed, "", l->symptom);
    losses_failover_steps(q->recall, steps, d->time_ns,
                          &q->recall->attempts[l->missed]);
    for (size_t i = 0; i < q->fault_count; i++) {
        const struct fault_span *f = &q->faults[i];

        if (f != d->fault && (f->from_ns > to_ns || f->to_ns < d->time_ns ||
                              ++others >= LOSSES_FAULT_STEPS_MAX))
            continue;
        losses_fault_step(steps, f, f->from_ns, "began");
        if (f == d->fault && f->to_ns < to_ns)
            losses_fault_step(steps, f, f->to_ns, "was healed");
    }
    return steps;
}

/* Appends " in shard 2", if the shards of all lost writes are known. */
static void
losses_put_shards(const struct inquiry *q, const struct losses *all,
                  struct buf *out)
{
    bool lost[RECALL_NAMES_MAX + 1] = {false};
    unsigned count = 0, named = 0;

    for (size_t i = 0; i < all->count; i++) {
        unsigned shard = q->recall->attempts[all->items[i].write].shard;

        count += !lost[shard];
        lost[shard] = true;
    }
    if (lost[0])
        return;
    if (count > LOSSES_SHARDS_MAX)
        buf_printf(out, " in %u shards", count);
    for (unsigned i = 1; i <= RECALL_NAMES_MAX && count <= LOSSES_SHARDS_MAX;
         i++)
        if (lost[i])
            buf_printf(out, "%s%s",
                       named++ > 0  ? ", "
                       : count == 1 ? " in shard "
                                    : " in shards ",
                       q->recall->shards.names[i - 1]);
}

static void
losses_explain(const struct inquiry *q, const struct losses *all,
               struct diagnosis *d)
{
    uint32_t size;
    const struct loss *l = losses_example(q, all, &size);
    const struct recall_attempt *w = &q->recall->attempts[l->write];
    const struct recall_attempt *missed = &q->recall->attempts[l->missed];
    bool update;

    d->rank = all->by_position ? RANK_LOG : RANK_LOSS;
    d->count = (int64_t)all->count;
    d->time_ns = w->end_ns;
    d->event = missed->from;
    d->node = inquiry_node(q, w);
    d->fault = losses_blame(q, l);
    d->steps = losses_steps(q, d, l);
    /* A concurrent writer overwrote it, and no fault explains that. */
    update = l->rival != MAP_NONE &&
             blame_active(q, NULL, w->start_ns, missed->end_ns) == NULL &&
             (d->fault == NULL ||
              blame_active(q, d->node, d->fault->from_ns, w->end_ns) == NULL);
    d->anomaly = update ? "lost update" : "lost write";
    buf_printf(&d->headline, "%s%s%zu acknowledged write%s lost",
               update ? "lost update: " : "", all->exact ? "" : "at least ",
               all->count, all->count == 1 ? "" : "s");
    losses_put_shards(q, all, &d->headline);
    buf_puts(&d->headline, "; ");
    if (d->fault == NULL || size == 1) {
        buf_printf(&d->headline, "%s was acknowledged by %s at %.1f s, ",
                   all->count == 1 ? "it" : "one", d->node,
                   (double)w->end_ns / 1e9);
    } else {
        if (size == all->count)
            buf_puts(&d->headline, "all were acknowledged ");
        else
            buf_printf(&d->headline, "%u were acknowledged ", size);
        if (losses_by_node(d->fault))
            buf_printf(&d->headline, "by %s ", d->node);
    }
    blame_put(d);
}

bool
diagnosis_from_losses(struct inquiry *q, struct diagnosis *d)
{
    const char *checker = json_get_text(d->checker, "checker");
    struct losses all = {0};

    /* Only the checkers prove a violation; the losses explain theirs. */
    if (strcmp(checker, "lost_write") == 0 ||
        strcmp(checker, "position_conflict") == 0)
        losses_by_position(q, &all);
    else if (strcmp(checker, "linearizable") == 0 ||
             strncmp(checker, "list-append", 11) == 0 || d->found == FOUND_LOST)
        losses_by_value(q, &all);
    if (all.count > 0)
        losses_explain(q, &all, d);
    free(all.items);
    return all.count > 0;
}
