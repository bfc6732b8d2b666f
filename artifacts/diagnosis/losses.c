/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains lost writes. They are grouped by the node that acknowledged them and
 * the fault to blame. The example is a write of the largest group, if possible
 * that of the checker's witness.
 *
 * A fault that destroys state after a write was last seen is blamed before one
 * that only cuts. If several are possible, the headline names none. A delay is
 * blamed only if there was neither another fault nor a failover.
 */
#include "config.h"

#include "artifacts/diagnosis/inquiry.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"

#define LOSSES_FAULT_STEPS_MAX 4
#define LOSSES_SHARDS_MAX 4 /* named in a headline */
#define LOSSES_FAILOVER_STEPS_MAX 2
#define LOSSES_STATUS_LAG_NS NS_PER_S /* between two samples */

/* A fault that destroys nothing can lose a write only by a failover. */
static bool
losses_can_cause(const struct inquiry *q, const struct loss *l,
                 const struct fault_span *f)
{
    const struct recall_attempt *all = q->recall->attempts, *w = &all[l->write];
    bool hits =
        fault_span_hits(f, inquiry_node(q, w)) ||
        (w->shard != 0 && blame_lists(json_get_text(f->json, "shard"),
                                      q->recall->shards.names[w->shard - 1]));

    if (f->begun_ns > all[l->missed].end_ns)
        return false;
    if (f->destroys == DESTROYS_NOTHING)
        return (hits || (w->shard == 0 && json_get_bool(f->json, "primary"))) &&
               f->to_ns >= w->start_ns &&
               !fault_span_hits(f, inquiry_node(q, &all[l->missed]));
    return f->from_ns >= (l->seen == MAP_NONE ? w : &all[l->seen])->start_ns &&
           (hits || w->shard == 0);
}

/* Of *ret_count equally possible faults, returns the one that destroys most. */
static const struct fault_span *
losses_blame_any(const struct inquiry *q, const struct loss *l,
                 unsigned *ret_count)
{
    const struct recall_attempt *all = q->recall->attempts, *w = &all[l->write];
    const struct recall *r = q->recall;
    const char *node = inquiry_node(q, w);
    const struct fault_span *best = NULL, *f;
    int64_t from_ns = l->seen == MAP_NONE ? w->start_ns : all[l->seen].start_ns;
    int64_t to_ns = all[l->missed].end_ns;

    for (f = q->faults.items, *ret_count = 0;
         f < q->faults.items + q->faults.count; f++)
        if (losses_can_cause(q, l, f) &&
            ((*ret_count)++ == 0 || f->destroys > best->destroys))
            best = f;
    if (best != NULL && best->destroys != DESTROYS_NOTHING)
        return best;
    *ret_count = 1;
    f = fault_spans_active(&q->faults, node, w->end_ns, w->end_ns);
    if (f == NULL)
        f = blame(q, node, from_ns, to_ns > from_ns ? to_ns : from_ns);
    /* The writer's node lost it by itself, if no other was primary since. */
    if (f != NULL && best == NULL && f->destroys == DESTROYS_NOTHING &&
        w->node == all[l->missed].node && w->shard == 0 &&
        (r->view_count == 0
             ? r->nodes.count == 1
             : r->views[r->view_count - 1].time_ns < f->begun_ns))
        return NULL;
    return f != NULL && (best == NULL || fault_span_hits(f, node)) ? f : best;
}

static bool
losses_only_delays(const struct fault_span *f)
{
    return f != NULL &&
           fault_has(json_get_text(f->json, "fault"), FAULT_ONLY_DELAYS);
}

static const struct fault_span *
losses_blame(const struct inquiry *q, const struct loss *l, unsigned *ret_count)
{
    const struct recall_attempt *all = q->recall->attempts;
    const struct fault_span *best = losses_blame_any(q, l, ret_count);

    for (const struct fault_span *f = q->faults.items;
         losses_only_delays(best) && f < q->faults.items + q->faults.count; f++)
        if (!losses_only_delays(f) && f->to_ns >= all[l->write].start_ns &&
            f->begun_ns <= all[l->missed].end_ns &&
            (losses_can_cause(q, l, f) ||
             fault_span_hits(f, inquiry_node(q, &all[l->write]))))
            best = f;
    return best;
}

/* Any read that lacks a lost element stands for the first one. */
static bool
losses_in_witness(const struct inquiry *q, const struct diagnosis *d,
                  const struct loss *l)
{
    return diagnosis_shows(d, &q->recall->attempts[l->write]) &&
           (d->found == FOUND_LOST ||
            diagnosis_shows(d, &q->recall->attempts[l->missed]));
}

/* Returns the best loss of the largest group, and the size of the group. Groups
 * with several possible faults come last. */
static const struct loss *
losses_example(const struct inquiry *q, const struct diagnosis *d,
               const struct losses *all, uint32_t *ret_size)
{
    struct group {
        const struct loss *best;
        uint32_t size, merit;
    };
    CLEANUP(map_release) struct map keys = {0};
    CLEANUP_FREE struct group *groups = xcalloc(all->count, sizeof(*groups));
    struct group *largest = groups, *g;
    const struct loss *proven = NULL;
    size_t most = 0;

    for (const struct loss *l = all->items; l < all->items + all->count; l++) {
        const struct recall_attempt *w = &q->recall->attempts[l->write];
        unsigned possible;
        const struct fault_span *f = losses_blame(q, l, &possible);
        struct id128 key = {0};
        /* A loss with a rival explains more; one in the witness has a proof. */
        uint32_t merit =
            2u * (l->rival != MAP_NONE) + losses_in_witness(q, d, l);
        size_t bonus = possible == 1 ? all->count : 0;

        /* Only a fault of one node makes that node special. */
        if (f != NULL)
            key = (struct id128){
                .hi = (uint64_t)(f - q->faults.items + 1) * 2 + (possible > 1),
                .lo = (uint64_t)(f->node_count == 1 ? w->node : 0) << 8 |
                      (uint8_t)blame_relation(f, w->end_ns)[0]};
        g = &groups[map_intern(&keys, key)];
        if (g->size++ == 0 || merit > g->merit ||
            (merit == g->merit && l->write < g->best->write))
            *g = (struct group){l, g->size, merit};
        largest = g->size + bonus > most ? g : largest;
        most = largest == g ? g->size + bonus : most;
        proven = proven == NULL && merit % 2 == 1 ? l : proven;
    }
    *ret_size = largest->size;
    return most > 1 || proven == NULL ? largest->best : proven;
}

/* Inserts the step in the order of time. Takes 'text'. */
void
diagnosis_add_step(json_t *steps, int64_t time_ns, json_t *text,
                   const char *node, const struct recall_attempt *a)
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
    diagnosis_add_step(steps, a->end_ns,
                       json_sprintf("%s %s%s", inquiry_node(q, a), verb, what),
                       inquiry_node(q, a), a);
}

void
diagnosis_add_fault_step(json_t *steps, const struct fault_span *f,
                         int64_t time_ns, const char *verb)
{
    CLEANUP(buf_release) struct buf text = {.max = HEADLINE_BYTES_MAX};

    blame_put_fault(f, NULL, &text);
    diagnosis_add_step(steps, time_ns,
                       json_sprintf("%s %s", buf_text(&text), verb), NULL,
                       NULL);
}

/* Finds the notes that first showed the first failovers in the span, and
 * returns their number. With shards, only the reader's node is known to belong
 * to the write's shard. */
static unsigned
losses_find_failovers(
    const struct inquiry *q, int64_t from_ns,
    const struct recall_attempt *missed,
    const struct remark *ret[static LOSSES_FAILOVER_STEPS_MAX])
{
    const struct table *t = q->recall->table;
    CLEANUP_FREE bool *backup = xcalloc(t->name_count, sizeof(*backup));
    unsigned count = 0;

    for (uint32_t i = 0;
         i < t->remark_count && count < LOSSES_FAILOVER_STEPS_MAX; i++) {
        const struct remark *r = &t->remarks[i];
        int64_t time_ns = r->time_ns - q->zero_ns;

        if (remark_promotes(r, backup) && time_ns >= from_ns &&
            time_ns <= missed->end_ns &&
            (q->recall->shards.count == 0 ||
             strcmp(t->names[r->node], inquiry_node(q, missed)) == 0))
            ret[count++] = r;
    }
    return count;
}

void
diagnosis_add_failover_steps(const struct inquiry *q, json_t *steps,
                             int64_t from_ns,
                             const struct recall_attempt *missed)
{
    const struct remark *notes[LOSSES_FAILOVER_STEPS_MAX];
    unsigned count = losses_find_failovers(q, from_ns, missed, notes);

    for (unsigned i = 0; i < count; i++)
        diagnosis_add_step(
            steps, notes[i]->time_ns - q->zero_ns,
            json_sprintf("%s reported that it had become the primary",
                         q->recall->table->names[notes[i]->node]),
            NULL, NULL);
}

/* A deposed primary may acknowledge the write after the failover, and a status
 * may show the failover only after the read. */
static const struct remark *
losses_failover(const struct inquiry *q, const struct loss *l,
                const struct fault_span *delay)
{
    struct recall_attempt missed = q->recall->attempts[l->missed];
    const struct recall_attempt *w = &q->recall->attempts[l->write];
    const struct recall_attempt *last =
        l->seen == MAP_NONE ? w : &q->recall->attempts[l->seen];
    const struct remark *notes[LOSSES_FAILOVER_STEPS_MAX];

    missed.end_ns += LOSSES_STATUS_LAG_NS;
    if (losses_find_failovers(q, last->start_ns, &missed, notes) == 0 &&
        losses_find_failovers(q, delay->from_ns, &missed, notes) == 0)
        return NULL;
    return strcmp(q->recall->table->names[notes[0]->node],
                  inquiry_node(q, w)) == 0
               ? NULL
               : notes[0];
}

static const char *
losses_verb(const struct inquiry *q, const struct loss *l)
{
    enum recall_outcome outcome = q->recall->attempts[l->write].outcome;

    return outcome == RECALL_OK ? "acknowledged " : "did not confirm ";
}

static json_t *
losses_steps(const struct inquiry *q, const struct diagnosis *d,
             const struct loss *l)
{
    int64_t from_ns = q->recall->attempts[l->write].end_ns;
    int64_t to_ns = q->recall->attempts[l->missed].end_ns;
    json_t *steps = json_array();
    unsigned others[2] = {0}; /* by whether they can be the cause */

    losses_attempt_step(q, steps, l->write, losses_verb(q, l), l->what);
    losses_attempt_step(q, steps, l->rival, "acknowledged ", l->rival_what);
    if (l->seen != l->write)
        losses_attempt_step(q, steps, l->seen, "served ",
                            "the last read that saw it");
    losses_attempt_step(q, steps, l->missed, "", l->symptom);
    diagnosis_add_failover_steps(q, steps, from_ns,
                                 &q->recall->attempts[l->missed]);
    for (size_t i = 0; i < q->faults.count; i++) {
        const struct fault_span *f = &q->faults.items[i];

        if (f != d->fault &&
            (f->from_ns > to_ns || f->to_ns < from_ns ||
             ++others[losses_can_cause(q, l, f)] >= LOSSES_FAULT_STEPS_MAX))
            continue;
        diagnosis_add_fault_step(steps, f, f->from_ns, "began");
        if (f == d->fault && f->to_ns < to_ns)
            diagnosis_add_fault_step(steps, f, f->to_ns, "was healed");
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

/* Names the anomaly of acknowledged writes, and begins the headline with their
 * number. Only a checker of values proves that a write is lost: a system may
 * keep each value and still count its positions wrong. */
static void
losses_put_count(const struct inquiry *q, const struct losses *all,
                 const struct loss *l, struct diagnosis *d)
{
    const struct recall_attempt *w = &q->recall->attempts[l->write];
    const char *plural = all->count == 1 ? "" : "s";
    /* A concurrent writer overwrote it, and no fault explains that. */
    bool update =
        l->rival != MAP_NONE &&
        fault_spans_active(&q->faults, NULL, w->start_ns,
                           q->recall->attempts[l->missed].end_ns) == NULL &&
        (d->fault == NULL ||
         fault_spans_active(&q->faults, d->node, d->fault->from_ns,
                            w->end_ns) == NULL);

    if (json_get_is(d->checker, "checker", "position_conflict")) {
        d->anomaly =
            anomaly_name(anomaly_info(FOUND_POSITION_CONFLICT)->id, &d->rank);
        d->rank = RANK_LOG;
        buf_printf(&d->headline, "%s: the position%s of %zu write%s %s reused",
                   d->anomaly, plural, all->count, plural,
                   all->count == 1 ? "was" : "were");
        return;
    }
    d->anomaly = update ? "lost update" : "lost write";
    buf_printf(&d->headline, "%s%s%zu acknowledged write%s lost",
               update ? "lost update: " : "", all->exact ? "" : "at least ",
               all->count, plural);
}

/* A harmless restart can expose what an earlier fault did to the files. A fault
 * that cannot lose the write is blamed only on the writer's own node. After its
 * heal, that node may be a deposed primary, whose write another node misses. */
static bool
losses_only_follow(const struct inquiry *q, const struct loss *l,
                   const struct fault_span *f)
{
    const struct recall_attempt *w = &q->recall->attempts[l->write];
    const char *node = inquiry_node(q, w);

    if (f->to_ns < w->start_ns &&
        w->node == q->recall->attempts[l->missed].node)
        return true;
    if (f->destroys == DESTROYS_MEMORY &&
        blame_count(q, node, DESTROYS_DISK, 0, f->begun_ns) > 0)
        return true;
    return !losses_can_cause(q, l, f) &&
           (f->destroys != DESTROYS_NOTHING || !fault_span_hits(f, node));
}

static bool
losses_need_no_fault(const struct inquiry *q, const struct losses *all,
                     const struct diagnosis *d)
{
    for (size_t i = 0; i < all->count; i++)
        if (blame_count(q, NULL, DESTROYS_NOTHING, 0,
                        q->recall->attempts[all->items[i].missed].end_ns) == 0)
            return true;
    return blame_needs_no_fault(q, d->checker);
}

static void
losses_explain(struct inquiry *q, const struct losses *all, struct diagnosis *d)
{
    uint32_t size;
    const struct loss *l = losses_example(q, d, all, &size);
    const struct recall_attempt *w = losses_voucher(q->recall, all, l);
    const struct recall_attempt *missed = &q->recall->attempts[l->missed];

    d->time_ns = (all->doubtful ? missed : w)->end_ns;
    d->event = missed->from;
    d->node = inquiry_node(q, all->doubtful ? missed : w);
    d->fault = losses_blame(q, l, &d->possible_faults);
    d->only_precedes =
        d->fault != NULL &&
        (losses_only_follow(q, l, d->fault) || losses_need_no_fault(q, all, d));
    if (losses_only_delays(d->fault))
        d->failover = losses_failover(q, l, d->fault);
    d->steps = losses_steps(q, d, l);
    if (!losses_in_witness(q, d, l)) {
        d->own_events = json_pack("[i, i]", (int)w->from, (int)missed->from);
        d->witness = losses_witness(q->recall, &q->arena, all, l);
    }
    if (all->doubtful) {
        d->rank = RANK_SYMPTOM;
        d->anomaly = "stale read or lost write";
        buf_printf(&d->headline, "%s on %s at %.1f s, ", d->anomaly, d->node,
                   (double)d->time_ns / 1e9);
        return;
    }
    d->rank = RANK_LOSS;
    d->lost_write = true;
    d->count = (int64_t)all->count;
    if (json_get_is(d->checker, "checker", "linearizable")) {
        struct result_finding *f =
            losses_finding(q->recall, &q->arena, all, CHECKER_LINEARIZABLE);

        d->finding = schema_save(&result_finding_schema, f);
        schema_free(&result_finding_schema, f);
    }
    if (all->observed) {
        d->anomaly = "lost write";
        buf_printf(&d->headline,
                   "lost write: %s was last read on %s at %.1f s, ", l->what,
                   d->node, (double)w->end_ns / 1e9);
        return;
    }
    losses_put_count(q, all, l, d);
    losses_put_shards(q, all, &d->headline);
    buf_puts(&d->headline, "; ");
    if (d->fault == NULL || size == 1 || d->possible_faults > 1 ||
        d->failover != NULL) {
        buf_printf(&d->headline, "%s was acknowledged by %s at %.1f s, ",
                   all->count == 1 ? "it" : "one", d->node,
                   (double)w->end_ns / 1e9);
    } else {
        if (size == all->count)
            buf_puts(&d->headline, "all were acknowledged ");
        else
            buf_printf(&d->headline, "%u were acknowledged ", size);
        if (d->fault->node_count == 1)
            buf_printf(&d->headline, "by %s ", d->node);
    }
}

static void
losses_put_failover(const struct inquiry *q, struct diagnosis *d)
{
    int64_t time_ns = d->failover->time_ns - q->zero_ns;

    buf_printf(&d->headline, "%s the failover to %s at %.1f s (likely cause)",
               d->time_ns < time_ns ? "before" : "after",
               q->recall->table->names[d->failover->node],
               (double)time_ns / 1e9);
}

bool
diagnosis_from_losses(struct inquiry *q, struct diagnosis *d)
{
    const char *checker = json_get_text(d->checker, "checker");
    const struct loss_search search = {q->history,
                                       q->recall,
                                       q->faults,
                                       &q->arena,
                                       d->found == FOUND_STALE_READ ? &d->events
                                                                    : NULL,
                                       false};
    struct losses all = {0};
    bool lists = strncmp(checker, "list-append", 11) == 0, explained;

    /* Only the checkers prove a violation; the losses explain theirs. */
    if (strcmp(checker, "lost_write") == 0 ||
        strcmp(checker, "position_conflict") == 0)
        losses_by_position(q, &all);
    else if (strcmp(checker, "linearizable") == 0 || lists ||
             strncmp(checker, "rw-register", 11) == 0 || d->found == FOUND_LOST)
        losses_by_value(&search, &all);
    explained =
        all.count > 0 && !all.summed &&
        (!all.unproven || lists || d->found == FOUND_LOST) &&
        (!all.doubtful || losses_blame(q, all.items, &(unsigned){0}) != NULL);
    if (explained)
        losses_explain(q, &all, d);
    free(all.items);
    if (!explained)
        return false;
    if (d->failover != NULL)
        losses_put_failover(q, d);
    else if (d->fault == NULL &&
             blame(q, NULL, 0, recall_time(q->recall, (uint32_t)d->event)) !=
                 NULL)
        buf_puts(&d->headline, "without a fault that can lose it");
    else
        blame_put(d, NULL);
    return true;
}
