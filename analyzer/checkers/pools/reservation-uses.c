/* SPDX-License-Identifier: Apache-2.0 */
/*
 * double_allocation, of what a holder does with its grant: it can renew during
 * its tenure, and cannot write once a later holder has written.
 *
 * A fault excuses a refused renewal, as it does for a lease: a server may
 * forget its grants, if it waits until they have expired. A system may also
 * limit the renewals or the age of a grant, so another one must have had twice
 * as much of both.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/table/disturbances.h"

struct renewals {
    struct checker_run *run;
    const struct reservations *all;
    struct renewed {
        uint32_t count;
        bool in_doubt; /* one was indeterminate, and may have changed a token */
    } * of;            /* by reservation */
    uint32_t count_max;
    int64_t age_max_ns;
    uint32_t refusals; /* during a tenure, and without an excuse */
};

static int64_t
renewals_age_ns(const struct table *t, const struct reservation *v, uint32_t op)
{
    return table_time(t, t->operations.invoke[op]) -
           table_time(t, t->operations.invoke[v->reserve]);
}

/* Returns the tenure of the reservation that covers the request, or NULL. */
static const struct tenure *
renewals_find_tenure(const struct reservations *r, const struct reservation *v,
                     uint32_t op)
{
    const struct operations *o = &r->table->operations;
    const struct tenure *a = reservations_before(r, v->resource, o->invoke[op]);

    for (; a != NULL && a->longest->until > o->end[op];
         a = reservations_before(r, v->resource, a->from))
        if (a->of == v && a->until > o->end[op])
            return a;
    return NULL;
}

static void
renewals_check_refusal(struct renewals *n, const struct reservation *v,
                       uint32_t op, enum anomaly lost)
{
    const struct table *t = n->all->table;
    const struct operations *o = &t->operations;
    const struct renewed *own = &n->of[v - n->all->all];
    const struct tenure *a = renewals_find_tenure(n->all, v, op);

    if (a == NULL || v->contested || v->reused || own->in_doubt ||
        v->confirm < op ||
        DISTURBANCE_FIRST(t, REACH_LEASE,
                          .from = moment_of(t, o->invoke[a->op]),
                          .to = moment_of(t, o->end[op])) != NULL)
        return;
    n->refusals++;
    if (2 * own->count >= n->count_max ||
        2 * renewals_age_ns(t, v, op) >= n->age_max_ns)
        return;
    checker_rule(n->run, lost);
    if (!checker_violation_at(
            n->run, o->end[op], TABLE_NONE,
            "%s was refused, but holder %s had got %s %s by %s, and its TTL "
            "had not passed",
            describe_operation(t, op).s, describe_id(t, v->holder).s,
            reservations_noun(t), describe_id(t, v->resource).s,
            describe_operation(t, a->op).s))
        return;
    witness_operation(n->run, a->op);
    witness_operation(n->run, op);
}

/* The first pass finds the limits, and the second checks the refusals. */
static void
renewals_follow(struct renewals *n, bool checks, enum anomaly lost)
{
    const struct reservations *r = n->all;
    const struct table *t = r->table;

    memset(n->of, 0, r->count * sizeof(*n->of));
    for (uint32_t op = 0; op < t->operations.count; op++) {
        const struct reservation *v =
            t->operations.function[op] == FUNCTION_RENEW
                ? reservations_meant(r, op, 0)
                : NULL;
        struct renewed *own;

        if (v == NULL)
            continue;
        own = &n->of[v - r->all];
        own->in_doubt |= operation_is_pending(t, op);
        if (operation_accepted(t, op) != NULL) {
            n->count_max = MAX(n->count_max, own->count + 1);
            n->age_max_ns = MAX(n->age_max_ns, renewals_age_ns(t, v, op));
            own->count++;
        } else if (checks && operation_is_refused(t, op)) {
            renewals_check_refusal(n, v, op, lost);
        }
    }
}

/* Returns whether another holder asked for the resource after this one had got
 * it, and had got it before the request. */
static bool
uses_is_overtaken(const struct reservations *r, const struct reservation *v,
                  uint32_t op)
{
    const struct operations *o = &r->table->operations;
    const struct tenure *last =
        reservations_before(r, v->resource, o->invoke[op]);

    return last != NULL && o->invoke[last->of->reserve] > v->granted;
}

/* Returns whether a grant was held well past its first TTL, by renewals alone:
 * a restart or a failover may begin each TTL again. */
static bool
renewals_were_needed(const struct reservations *r)
{
    const struct table *t = r->table;

    for (uint32_t i = 0; i < r->tenure_count; i++) {
        const struct tenure *a = &r->tenures[i];
        const struct reservation *v = a->of;
        double due_ns;

        if (t->operations.function[a->op] != FUNCTION_RENEW ||
            v->granted == TABLE_NONE || a->until <= a->from)
            continue;
        due_ns = (double)table_time(t, v->granted) + 1.25 * (double)v->ttl_ns;
        if ((double)table_time(t, MIN(a->until, t->event_count - 1)) > due_ns &&
            (v->confirm == TABLE_NONE ||
             (double)table_time(t, t->operations.invoke[v->confirm]) >
                 due_ns) &&
            DISTURBANCE_FIRST(t, REACH_LEASE, .from = moment_of(t, v->granted),
                              .to = moment_at(due_ns)) == NULL)
            return true;
    }
    return false;
}

/* Returns the reservation for which a write has to be fenced, or NULL. */
static const struct reservation *
writes_find_writer(const struct reservations *r, uint32_t op, uint32_t n)
{
    const struct reservation *v = reservations_meant(r, op, n);

    return v != NULL && !v->ambiguous && !v->reused &&
                   operation_stock(r->table, v->reserve) == 1
               ? v
               : NULL;
}

static void
writes_report(struct checker_run *run, const struct reservation *v, uint32_t op,
              const struct reservation *later, uint32_t later_op)
{
    const struct table *t = run->table;

    checker_rule(run, FOUND_STALE_HOLDER);
    if (!checker_violation_at(
            run, operation_accepted(t, op)->event, TABLE_NONE,
            "%s of holder %s succeeded, after %s %s had passed to holder %s, "
            "whose %s had succeeded",
            describe_operation(t, op).s, describe_id(t, v->holder).s,
            reservations_noun(t), describe_id(t, v->resource).s,
            describe_id(t, later->holder).s, describe_operation(t, later_op).s))
        return;
    witness_operation(run, later->reserve);
    witness_operation(run, later_op);
    witness_operation(run, op);
}

struct writer {
    const struct reservation *of; /* the one that was asked for last */
    uint32_t op;
};

static void
writes_add_answer(const struct reservations *r, const struct answer *a,
                  struct writer *writers)
{
    const struct operations *o = &r->table->operations;

    for (uint32_t i = 0; o->function[a->operation] == FUNCTION_WRITE &&
                         a->wrote && i < o->resources[a->operation].count;
         i++) {
        const struct reservation *v = writes_find_writer(r, a->operation, i);

        if (v != NULL && (writers[v->resource].of == NULL ||
                          v->reserve > writers[v->resource].of->reserve))
            writers[v->resource] = (struct writer){v, a->operation};
    }
}

/* A store may know only the tokens that it has seen in writes. A renewal may
 * have given the resource back to its former holder. Returns whether any write
 * was stale. */
static bool
writes_check(struct checker_run *run, const struct reservations *r)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    CLEANUP_FREE struct writer *writers =
        xcalloc(t->id_count + 1ul, sizeof(*writers));
    uint32_t at = 0;
    bool tested = false;

    for (uint32_t op = 0; op < o->count; op++) {
        if (o->function[op] != FUNCTION_WRITE || o->outcome[op] != OUTCOME_OK)
            continue;
        while (at < t->answer_count && t->answers[at].event < o->invoke[op])
            writes_add_answer(r, &t->answers[at++], writers);
        for (uint32_t i = 0; i < o->resources[op].count; i++) {
            const struct reservation *v = writes_find_writer(r, op, i);
            const struct writer *w = v == NULL ? NULL : &writers[v->resource];

            if (w == NULL || w->of == NULL || v->contested ||
                o->invoke[w->of->reserve] < MAX(v->granted, v->extended) ||
                (v->confirm < op && !operation_is_refused(t, v->confirm) &&
                 o->end[v->confirm] > o->invoke[w->of->reserve]))
                continue;
            tested = true;
            if (operation_accepted(t, op) != NULL)
                writes_report(run, v, op, w->of, w->op);
        }
    }
    return tested;
}

void
reservations_check_uses(struct checker_run *run, const struct reservations *r,
                        enum anomaly lost, struct strings *untested)
{
    const struct operations *o = &r->table->operations;
    CLEANUP_FREE struct renewed *of = NULL;
    struct renewals n = {.run = run, .all = r};
    bool renews = false, writes = false, stale_renewal = false;

    for (uint32_t op = 0; op < o->count; op++) {
        const struct reservation *v;

        writes |= o->function[op] == FUNCTION_WRITE;
        renews |= o->function[op] == FUNCTION_RENEW;
        if (o->function[op] == FUNCTION_RENEW && !stale_renewal &&
            o->outcome[op] == OUTCOME_OK &&
            (v = reservations_meant(r, op, 0)) != NULL)
            stale_renewal = !v->ambiguous && uses_is_overtaken(r, v, op);
    }
    if (writes && !writes_check(run, r))
        strings_append(untested, "stale writes");
    if (!renews)
        return;
    if (!stale_renewal)
        strings_append(untested, "stale renewals");
    if (!renewals_were_needed(r))
        strings_append(untested, "renewals past the first TTL");
    n.of = of = xcalloc(r->count + 1ul, sizeof(*of));
    renewals_follow(&n, false, lost);
    renewals_follow(&n, true, lost);
    if (n.count_max == 0 && n.refusals > 0)
        checker_unknown(run, "every renewal was refused, so either its request "
                             "or the server is wrong");
}
