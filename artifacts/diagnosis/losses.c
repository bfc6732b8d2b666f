/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains lost writes by an example: one with the fewest faults between the
 * write and the read that misses it, if possible that of the checker's witness.
 */
#include "config.h"

#include "artifacts/diagnosis/inquiry.h"
#include "base/json-get.h"

#define LOSSES_SHARDS_MAX 4 /* named in a headline */
#define LOSSES_FAILOVER_STEPS_MAX 2

/* Any read that lacks a lost element stands for the first one. */
static bool
losses_in_witness(const struct inquiry *q, const struct diagnosis *d,
                  const struct loss *l)
{
    return diagnosis_shows(d, &q->recall->attempts[l->write]) &&
           (d->found == FOUND_LOST ||
            diagnosis_shows(d, &q->recall->attempts[l->missed]));
}

static const struct loss *
losses_example(const struct inquiry *q, const struct diagnosis *d,
               const struct losses *all)
{
    const struct recall_attempt *a = q->recall->attempts;
    const struct loss *best = all->items;
    int64_t most = INT64_MIN;

    for (const struct loss *l = all->items; l < all->items + all->count; l++) {
        int64_t faults =
            blame_count(q, a[l->write].start_ns, a[l->missed].end_ns);
        /* A loss with a rival explains more; one in the witness has a proof. */
        int64_t merit = -4 * (faults ?: 1) + 2 * (l->rival != MAP_NONE) +
                        losses_in_witness(q, d, l);

        if (merit > most) {
            most = merit;
            best = l;
        }
    }
    return best;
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

/* With shards, only the reader's node is known to belong to the write's shard.
 */
void
diagnosis_add_failover_steps(const struct inquiry *q, struct diagnosis *d,
                             int64_t from_ns,
                             const struct recall_attempt *missed)
{
    const struct table *t = q->recall->table;
    CLEANUP_FREE bool *backup = xcalloc(t->name_count, sizeof(*backup));
    unsigned count = 0;

    for (uint32_t i = 0;
         i < t->remark_count && count < LOSSES_FAILOVER_STEPS_MAX; i++) {
        const struct remark *r = &t->remarks[i];
        int64_t time_ns = r->time_ns - q->zero_ns;

        if (!remark_promotes(r, backup) || time_ns < from_ns ||
            time_ns > missed->end_ns ||
            (q->recall->shards.count > 0 &&
             strcmp(t->names[r->node], inquiry_node(q, missed)) != 0))
            continue;
        count++;
        diagnosis_add_step(
            d->steps, time_ns,
            json_sprintf("%s reported that it had become the primary",
                         t->names[r->node]),
            NULL, NULL);
    }
    d->failover = count > 0;
}

static const char *
losses_verb(const struct inquiry *q, const struct loss *l)
{
    enum recall_outcome outcome = q->recall->attempts[l->write].outcome;

    return outcome == RECALL_OK ? "acknowledged " : "did not confirm ";
}

static void
losses_add_steps(const struct inquiry *q, struct diagnosis *d,
                 const struct loss *l)
{
    int64_t from_ns = q->recall->attempts[l->write].end_ns;
    int64_t to_ns = q->recall->attempts[l->missed].end_ns;
    json_t *steps = d->steps = json_array();

    losses_attempt_step(q, steps, l->write, losses_verb(q, l), l->what);
    losses_attempt_step(q, steps, l->rival, "acknowledged ", l->rival_what);
    if (l->seen != l->write)
        losses_attempt_step(q, steps, l->seen, "served ",
                            "the last read that saw it");
    losses_attempt_step(q, steps, l->missed, "", l->symptom);
    diagnosis_add_failover_steps(q, d, from_ns,
                                 &q->recall->attempts[l->missed]);
    blame_add_steps(d, to_ns);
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

static void
losses_explain(struct inquiry *q, const struct losses *all, struct diagnosis *d)
{
    const struct loss *l = losses_example(q, d, all);
    const struct recall_attempt *w = losses_voucher(q->recall, all, l);
    const struct recall_attempt *missed = &q->recall->attempts[l->missed];

    d->time_ns = (all->doubtful ? missed : w)->end_ns;
    d->event = missed->from;
    d->node = inquiry_node(q, all->doubtful ? missed : w);
    d->lost_write = !all->doubtful;
    blame_between(q, d, q->recall->attempts[l->write].start_ns, missed->end_ns);
    losses_add_steps(q, d, l);
    if (!losses_in_witness(q, d, l)) {
        d->own_events = json_pack("[i, i]", (int)w->from, (int)missed->from);
        d->witness = losses_witness(q->recall, &q->arena, all, l);
    }
    if (all->doubtful) {
        d->rank = RANK_SYMPTOM;
        d->anomaly = LOSSES_DOUBTFUL;
        buf_printf(&d->headline, "%s on %s at %.1f s, ", d->anomaly, d->node,
                   (double)d->time_ns / 1e9);
        return;
    }
    d->rank = RANK_LOSS;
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
    buf_printf(&d->headline, "; %s was acknowledged by %s at %.1f s, ",
               all->count == 1 ? "it" : "one", d->node,
               (double)w->end_ns / 1e9);
}

bool
diagnosis_from_losses(struct inquiry *q, struct diagnosis *d)
{
    const char *checker = json_get_text(d->checker, "checker");
    const struct loss_search search = {
        .history = q->history,
        .recall = q->recall,
        .faults = q->faults,
        .arena = &q->arena,
        .stale_read = d->found == FOUND_STALE_READ ? &d->events : NULL};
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
        (!all.doubtful ||
         blame_count(q, 0, q->recall->attempts[all.items->missed].end_ns) > 0);
    if (explained) {
        losses_explain(q, &all, d);
        blame_put(d);
    }
    free(all.items);
    return explained;
}
