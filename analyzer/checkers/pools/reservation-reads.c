/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read, of reservations: a read returns a holder that possibly holds the
 * resource, and no other than one that certainly does.
 *
 * A reserve that executes again after its release looks like a stale read. If
 * such a retry explains every stale read, the anomaly is duplicate execution.
 * So it is if one attempt of a reserve took the resource, and its retry was
 * refused.
 */
#include "config.h"

#include "analyzer/checkers/pools/reservations.h"
#include "base/json-get.h"

struct wrong_read {
    enum anomaly anomaly;         /* FOUND_NONE: the read is right */
    const struct reservation *of; /* what contradicts it */
    uint32_t op, event;           /* and the response that proves so */
    uint32_t retry;               /* an attempt that explains it, or NONE */
};

/* Returns an attempt of the reserve that can have arrived between the release
 * and the event, or TABLE_NONE. */
static uint32_t
reads_find_retry(const struct table *t, const struct reservation *v,
                 uint32_t event)
{
    const struct attempts *a = &t->attempts;
    uint32_t at = attempt_first(t, v->reserve);

    while (
        at != TABLE_NONE &&
        (a->outcome[at] == OUTCOME_FAIL || a->invoke[at] > event ||
         (a->outcome[at] == OUTCOME_OK && a->complete[at] < v->release_sent)))
        at = attempt_next(t, at);
    return at;
}

static struct wrong_read
reads_classify(const struct reservations *r, const struct answer *read)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    uint32_t op = read->operation, holder;
    bool understood = reservations_read_holder(r, read, &holder);
    uint32_t resource = operation_resource(t, op);
    const struct reservation *last =
        reservations_find(r, resource, holder, read->event);
    const struct reservation *v = last == NULL ? NULL : last->lasting;
    const struct tenure *held = reservations_before(r, resource, o->invoke[op]);
    uint32_t refused = map_get(&r->refused, (struct id128){resource, holder});
    struct wrong_read right = {.retry = TABLE_NONE};

    if (o->function[op] != FUNCTION_READ || !understood)
        return right;
    if (v == NULL && refused != MAP_NONE)
        return (struct wrong_read){.anomaly = FOUND_DUPLICATE_EXECUTION,
                                   .op = refused};
    if (holder != TABLE_NONE && v == NULL)
        return (struct wrong_read){.anomaly = FOUND_NEVER_WRITTEN};
    if (o->claim[op] != CLAIM_LINEARIZABLE ||
        json_get_bool(t->meta, "stale_reads"))
        return right;
    if (v != NULL && v->gone < o->invoke[op] && !v->contested)
        return (struct wrong_read){FOUND_STALE_READ, v, v->gone_by, v->gone,
                                   reads_find_retry(t, v, read->event)};
    held = held == NULL ? NULL : held->longest;
    if (held == NULL || held->of->holder == holder ||
        held->until <= read->event || held->of->contested)
        return right;
    return (struct wrong_read){FOUND_STALE_READ, held->of, held->op, held->from,
                               TABLE_NONE};
}

static void
reads_report(struct checker_run *run, const struct reservations *r,
             const struct answer *read, const struct wrong_read *w)
{
    const struct table *t = run->table;
    uint32_t holder;
    bool again = w->anomaly == FOUND_DUPLICATE_EXECUTION;
    CLEANUP(buf_release) struct buf why = {.max = WITNESS_TEXT_MAX};

    reservations_read_holder(r, read, &holder);
    if (holder == TABLE_NONE)
        buf_puts(&why, "no holder");
    else
        buf_printf(&why, "holder %s", describe_id(t, holder).s);
    if (w->of == NULL && again)
        buf_printf(&why,
                   ", so %s was executed twice: one attempt took effect, and "
                   "its retry was refused",
                   describe_operation(t, w->op).s);
    else if (w->of == NULL)
        buf_puts(&why, ", to which it was never granted");
    else
        buf_printf(&why, ", but %s of holder %s had already taken effect",
                   describe_operation(t, w->op).s,
                   describe_id(t, w->of->holder).s);
    if (w->of != NULL && again)
        buf_printf(&why, "; another attempt of its reserve is %s %u",
                   table_unit(t), table_place(t, t->attempts.invoke[w->retry]));
    checker_rule(run, w->anomaly);
    if (!checker_violation_at(
            run, read->event, TABLE_NONE, "%s of resource %s returned %s",
            describe_operation(t, read->operation).s,
            describe_id(t, operation_resource(t, read->operation)).s,
            buf_text(&why)))
        return;
    witness_operation(run, read->operation);
    if (again)
        witness_operation(run, w->of == NULL ? w->op : w->of->reserve);
    if (w->of == NULL)
        return;
    witness_event(run, t->operations.invoke[w->op]);
    witness_event(run, w->event);
}

/* Returns whether an earlier state of the resource would have been wrong, and
 * counts the read if so. */
static bool
reads_count(struct opportunities *out, const struct reservations *r,
            const struct answer *read)
{
    const struct operations *o = &r->table->operations;
    uint32_t op = read->operation;
    const struct tenure *last =
        reservations_before(r, operation_resource(r->table, op), o->invoke[op]);
    uint32_t changed, holder;

    if (o->claim[op] != CLAIM_LINEARIZABLE || last == NULL ||
        !reservations_read_holder(r, read, &holder))
        return false;
    changed = last->longest->until > read->event ? last->longest->from
                                                 : last->of->gone;
    if (changed >= o->invoke[op])
        return false;
    opportunities_add_read(out, changed, o->invoke[op], read->event);
    return true;
}

void
reservations_check_reads(struct checker_run *run, enum anomaly wrong_usage)
{
    const struct table *t = run->table;
    CLEANUP(reservations_release) struct reservations r;
    struct finding *f = &run->finding;
    bool retries_explain = true, ttl_explains = true;
    bool tested = false, any_holder = false;

    reservations_init(&r, t);
    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        const struct answer *read = &t->answers[i];
        struct wrong_read w = reads_classify(&r, read);

        if (t->operations.function[read->operation] != FUNCTION_READ)
            continue;
        tested |= reads_count(run->opportunities, &r, read);
        any_holder |= answer_details(t, read)->holder != TABLE_NONE;
        if (w.anomaly != FOUND_NONE)
            ttl_explains &= w.of != NULL &&
                            reservation_may_be_shorter(t, w.op, read->event);
        if (w.anomaly == FOUND_STALE_READ && w.retry == TABLE_NONE)
            retries_explain = false;
    }
    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        struct wrong_read w = reads_classify(&r, &t->answers[i]);

        if (w.anomaly == FOUND_STALE_READ && retries_explain)
            w.anomaly = FOUND_DUPLICATE_EXECUTION;
        if (w.anomaly != FOUND_NONE)
            reads_report(run, &r, &t->answers[i], &w);
    }
    if (f->verdict == VERDICT_INVALID && (ttl_explains || !any_holder))
        string_set(&f->entry.setting, any_holder ? "ttl_ms" : "value");
    tested |= reservations_check_usage(run, &r, wrong_usage);
    f->anomaly = f->rules[f->first_rule].anomaly;
    if (r.reads == READS_SHOW_NEITHER)
        checker_unknown(
            run, "reads return neither a holder nor the id of a reservation; "
                 "check where 'read' takes its 'value' from");
    else if (!tested)
        checker_not_applicable(run, "no read followed a grant or a release");
    else if (json_get_bool(t->meta, "stale_reads"))
        checker_not_applicable(
            run, "the system does not promise linearizable reads");
}
