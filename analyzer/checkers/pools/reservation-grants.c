/* SPDX-License-Identifier: Apache-2.0 */
/*
 * double_allocation, of reservations and of slots with holders: tenures of
 * different holders do not overlap, a holder can confirm during its tenure, and
 * fencing tokens grow and are checked. A double allocation breaks the other
 * rules too, so they skip its reservations.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "base/compare.h"
#include "base/json-get.h"

enum { LOST_RESERVATION, TOKEN_NOT_GROWING };

static void
grants_add_witness(struct checker_run *run, const struct tenure *a,
                   const struct tenure *b)
{
    witness_event(run, run->table->operations.invoke[a->op]);
    witness_event(run, a->from);
    witness_event(run, run->table->operations.invoke[b->op]);
    witness_event(run, b->from);
}

/* Returns whether the release came after an earlier one, after the TTL, or
 * after the grant of the only unit to the holder of 'a'. */
static bool
grants_may_be_stale(const struct reservations *r, uint32_t release,
                    const struct tenure *a)
{
    const struct operations *o = &r->table->operations;
    const struct reservation *own = reservations_find(
        r, a->of->resource, o->holder[release], o->invoke[release]);

    if (operation_stock(r->table, a->of->reserve) == 1)
        return o->holder[release] != a->of->holder;
    return own == NULL ||
           MIN(own->release_sent, own->expiry) < o->invoke[release];
}

/* A service that frees a unit without checking its holder has accepted a stale
 * release between the two grants. Adds the last one, and returns whether there
 * is any. */
static bool
grants_add_stale_release(struct checker_run *run, const struct reservations *r,
                         const struct tenure *a, const struct tenure *b)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;

    for (uint32_t op = LOWER_BOUND(o->count, i, o->invoke[i] < b->from);
         op-- > 0 && o->invoke[op] > o->invoke[a->op];) {
        const struct answer *accepted =
            operation_releases(t, op) ? operation_accepted(t, op) : NULL;

        if (accepted != NULL && accepted->event > a->from &&
            operation_resource(t, op) == a->of->resource &&
            grants_may_be_stale(r, op, a)) {
            witness_event(run, o->invoke[op]);
            witness_event(run, accepted->event);
            return true;
        }
    }
    return false;
}

/* If a report becomes the witness, *stale says whether it has such a release.
 */
static void
grants_report_overlap(struct checker_run *run, const struct reservations *r,
                      const struct tenure *b, bool *stale)
{
    const struct table *t = run->table;
    const struct tenure *a = b->conflict;

    checker_rule(run, FOUND_DOUBLE_ALLOCATION);
    if (!checker_violation_at(
            run, b->from, TABLE_NONE,
            "%s %s was granted to holder %s by %s, and to holder %s by "
            "%s; no release%s of the first can lie in between",
            reservations_noun(t), describe_id(t, b->of->resource).s,
            describe_id(t, a->of->holder).s, describe_operation(t, a->op).s,
            describe_id(t, b->of->holder).s, describe_operation(t, b->op).s,
            a->of->ttl_ns > 0 ? " or expiry" : ""))
        return;
    *stale = grants_add_stale_release(run, r, a, b);
    grants_add_witness(run, a, b);
}

static void
grants_report_oversold(struct checker_run *run, const struct reservations *r,
                       const struct tenure *b, bool *stale)
{
    const struct table *t = run->table;
    CLEANUP(map_release) struct map others = {0};

    reservations_count_holders(r, b->of->resource, b->of->holder,
                               MIN(b->from, b->until), b->from, &others);
    checker_rule(run, FOUND_DOUBLE_ALLOCATION);
    if (!checker_violation_at(
            run, b->from, TABLE_NONE,
            "%s %s has a stock of %llu, but it was granted to holder %s "
            "by %s while %u others held it",
            reservations_noun(t), describe_id(t, b->of->resource).s,
            (unsigned long long)operation_stock(t, b->of->reserve),
            describe_id(t, b->of->holder).s, describe_operation(t, b->op).s,
            others.count))
        return;
    /* The holders of a large stock fill the witness. */
    *stale = grants_add_stale_release(run, r, b->conflict, b);
    for (uint32_t i = 0; i < others.count; i++)
        grants_add_witness(run, &r->tenures[map_get(&others, others.keys[i])],
                           b);
}

static void
grants_check_token(struct checker_run *run, const struct reservations *r,
                   const struct tenure *b)
{
    const struct table *t = run->table;
    const struct tenure *last =
        reservations_before(r, b->of->resource, t->operations.invoke[b->op]);
    const struct tenure *a = last == NULL ? NULL : last->newest;
    bool confirms = b->op != b->of->reserve;

    if (a == NULL || b->of->token <= TOKEN_OPAQUE || a->of == b->of ||
        token_rises(a->of->token, b->of->token) ||
        (a->of->holder == b->of->holder && a->of->token == b->of->token) ||
        (confirms && b->of->reused) || operation_stock(t, b->of->reserve) > 1 ||
        (confirms && a->of->granted < b->of->granted))
        return;
    checker_rule(run,
                 confirms ? FOUND_STALE_HOLDER : FOUND_OWN(TOKEN_NOT_GROWING));
    if (checker_violation_at(
            run, b->from, TABLE_NONE,
            "%s of %s %s succeeded with fencing token %s, after %s had "
            "got token %s",
            describe_operation(t, b->op).s, reservations_noun(t),
            describe_id(t, b->of->resource).s, token_format(b->of->token).s,
            describe_operation(t, a->op).s, token_format(a->of->token).s))
        grants_add_witness(run, a, b);
}

static void
grants_check_refusal(struct checker_run *run, const struct tenure *a)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    uint32_t op = a->of->confirm;

    if (op == TABLE_NONE || o->invoke[op] < a->from || o->end[op] >= a->until ||
        operation_accepted(t, op) != NULL || a->of->reused ||
        a->of->extended == TABLE_NONE)
        return;
    checker_rule(run, FOUND_OWN(LOST_RESERVATION));
    if (checker_violation_at(
            run, o->end[op], TABLE_NONE,
            "%s was refused, but holder %s had got %s %s by %s, and %s",
            describe_operation(t, op).s, describe_id(t, a->of->holder).s,
            reservations_noun(t), describe_id(t, a->of->resource).s,
            describe_operation(t, a->op).s,
            a->of->ttl_ns > 0      ? "its TTL had not passed"
            : t->promises.imported ? "it has no 'ttl_ms'"
                                   : "the workload has no 'ttl_ms'"))
        grants_add_witness(run, a,
                           &(struct tenure){.op = op, .from = o->end[op]});
}

static void
grants_check_bundle(struct checker_run *run, const struct tenure *a)
{
    const struct table *t = run->table;

    if (!a->of->twice || !t->promises.picks || a->op != a->of->reserve ||
        operation_stock(t, a->op) > 1)
        return;
    checker_rule(run, FOUND_DOUBLE_ALLOCATION);
    if (checker_violation_at(
            run, a->from, TABLE_NONE, "the bundle of %s has slot %s twice",
            describe_operation(t, a->op).s, describe_id(t, a->of->resource).s))
        witness_operation(run, a->op);
}

/* Returns the tenure that a refused reserve would have overlapped, or NULL. */
static const struct tenure *
grants_find_defended(const struct reservations *r, uint32_t op)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    const struct tenure *last;

    if (o->function[op] != FUNCTION_RESERVE || !operation_is_refused(t, op))
        return NULL;
    if (operation_stock(t, op) > 1 &&
        reservations_count_holders(r, operation_resource(t, op), TABLE_NONE,
                                   o->end[op], o->end[op],
                                   NULL) < operation_stock(t, op))
        return NULL;
    last = reservations_before(r, operation_resource(t, op), o->end[op]);
    return last != NULL && last->longest->until > o->end[op] ? last->longest
                                                             : NULL;
}

/* Returns whether others certainly held each unit of the release's resource
 * from its invocation until after the event. */
static bool
grants_is_sold_out(const struct reservations *r, uint32_t release,
                   uint32_t event)
{
    const struct table *t = r->table;
    uint32_t resource = operation_resource(t, release);
    uint32_t from = t->operations.invoke[release];
    const struct tenure *last = reservations_before(r, resource, from);

    return last != NULL &&
           reservations_count_holders(
               r, resource, t->operations.holder[release], from, event, NULL) >=
               operation_stock(t, last->of->reserve);
}

/* Returns whether releases were sent, but no refused reserve shows that a stale
 * one left the other holders alone. */
static bool
grants_lack_stale_release(const struct reservations *r)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    CLEANUP(map_release) struct map stale = {0}; /* the last of each resource */
    bool releases = false, picks = t->promises.picks;

    for (uint32_t op = 0; op < o->count; op++) {
        /* A request for any slot competes for each. */
        struct id128 key = map_key(picks ? 0 : operation_resource(t, op));

        if (operation_releases(t, op) && o->resources[op].count > 0) {
            releases = true;
            if (o->outcome[op] == OUTCOME_OK &&
                grants_is_sold_out(r, op, o->end[op]))
                *map_put(&stale, key) = op;
        } else if (picks ? operation_asks(t, op) && o->outcome[op] == OUTCOME_OK
                         : grants_find_defended(r, op) != NULL) {
            uint32_t release = map_get(&stale, key);

            if (release != MAP_NONE && o->end[release] < o->invoke[op] &&
                grants_is_sold_out(r, release, o->end[op]))
                return false;
        }
    }
    return releases;
}

/* Returns whether a node crashed, but no confirmed slot was then held for a
 * TTL. A system that forgets a confirm at a restart begins the TTL again. */
static bool
grants_lack_confirm_past_crash(const struct risks *risks,
                               const struct reservations *r)
{
    const struct table *t = r->table;
    uint32_t last = t->event_count - 1;
    bool lacks = false;

    for (const struct risk *f = risks->items; f < risks->items + risks->count;
         f++)
        for (uint32_t i = 0; f->crashed != 0 && i < r->tenure_count; i++) {
            const struct tenure *a = &r->tenures[i];

            if (t->operations.function[a->op] != FUNCTION_CONFIRM ||
                a->of->ttl_ns == 0)
                continue;
            if (a->from < f->injected &&
                (double)table_time(t, MIN(a->until, last)) >
                    (double)table_time(t, MIN(f->healed, last)) +
                        (double)a->of->ttl_ns)
                return false;
            lacks = true;
        }
    return lacks;
}

/* Returns whether TTLs are promised to survive a skew that no fault caused. */
static bool
grants_lack_skew(const struct reservations *r)
{
    if (r->clocks_moved != TABLE_NONE ||
        json_get_int(r->table->meta, PROMISES_CLOCK_SKEW) <= 0)
        return false;
    for (uint32_t i = 0; i < r->count; i++)
        if (r->all[i].ttl_ns > 0)
            return true;
    return false;
}

/* A service may protect only confirmed reservations, or only the others, and
 * its release may ignore the holder. Returns which of these went untested. */
static struct strings *
grants_list_untested(struct checker_run *run, const struct reservations *r)
{
    static const char *const kinds[] = {"unconfirmed reservations",
                                        "confirmed reservations"};
    const struct operations *o = &run->table->operations;
    bool exists[2] = {true, false}, tested[2] = {false, false};
    struct strings *untested = xcalloc(1, sizeof(*untested));
    bool picks = run->table->promises.picks;

    for (uint32_t op = 0; !picks && op < o->count; op++) {
        const struct tenure *a = grants_find_defended(r, op);

        exists[1] |= o->function[op] == FUNCTION_CONFIRM;
        if (a != NULL)
            tested[a->of->confirm != TABLE_NONE &&
                   o->invoke[a->of->confirm] < o->end[op]] = true;
    }
    if (!picks && !tested[0] && !tested[1])
        checker_not_applicable(run,
                               "no reserve met a resource that was certainly "
                               "held%s",
                               run->table->promises.imported
                                   ? ""
                                   : "; lower 'keys', or raise 'ttl_ms'");
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        if (!picks && exists[i] && !tested[i])
            strings_append(untested, kinds[i]);
    if (run->table->promises.run && grants_lack_stale_release(r))
        strings_append(untested, "stale releases");
    if (picks && grants_lack_confirm_past_crash(&run->opportunities->risks, r))
        strings_append(untested, "confirmed slots a TTL after a crash");
    if (grants_lack_skew(r))
        strings_append(untested, "skewed clocks");
    return untested;
}

/* Returns the tenure that a read had to show, or NULL. */
static const struct tenure *
grants_find_read(const struct reservations *r, uint32_t op)
{
    const struct table *t = r->table;
    const struct operations *o = &t->operations;
    const struct tenure *last;
    uint32_t holder;

    if (o->function[op] != FUNCTION_READ || o->outcome[op] != OUTCOME_OK ||
        o->claim[op] != CLAIM_LINEARIZABLE ||
        json_get_bool(t->meta, "stale_reads") ||
        !reservations_read_holder(r, &t->answers[o->answer[op]], &holder))
        return NULL;
    last = reservations_before(r, operation_resource(t, op), o->invoke[op]);
    return last != NULL && last->longest->until > o->end[op] ? last->longest
                                                             : NULL;
}

/* A reservation that all final reads lack is lost, and not only stale. If no
 * read has any holder, the client may not report them. */
static void
grants_check_final_reads(struct checker_run *run, const struct reservations *r)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    CLEANUP_FREE struct final_reads {
        uint32_t missed; /* the operation plus 1 */
        bool shown;
    } *of = xcalloc(r->tenure_count + 1ul, sizeof(*of));
    bool any_holder = false;

    for (uint32_t op = 0; op < o->count; op++) {
        const struct tenure *a = grants_find_read(r, op);
        uint32_t holder;

        if (a == NULL || a->of->contested)
            continue;
        reservations_read_holder(r, &t->answers[o->answer[op]], &holder);
        any_holder |= holder != TABLE_NONE;
        if (facts_in_sweep(run->facts, o->invoke[op]))
            of[a - r->tenures].missed = op + 1;
        if (holder == a->of->holder && of[a - r->tenures].missed != 0)
            of[a - r->tenures].shown = true;
    }
    for (uint32_t i = 0; any_holder && i < r->tenure_count; i++) {
        const struct tenure *a = &r->tenures[i];
        uint32_t op = of[i].missed - 1;

        if (of[i].missed == 0 || of[i].shown)
            continue;
        checker_rule(run, FOUND_OWN(LOST_RESERVATION));
        if (checker_violation_at(run, o->end[op], TABLE_NONE,
                                 "holder %s had got resource %s by %s, but no "
                                 "final read shows that",
                                 describe_id(t, a->of->holder).s,
                                 describe_id(t, a->of->resource).s,
                                 describe_operation(t, a->op).s))
            grants_add_witness(run, a,
                               &(struct tenure){.op = op, .from = o->end[op]});
    }
}

/* A refusal or a read shows that the grant before it has survived. */
static void
grants_count(struct opportunities *out, const struct reservations *r)
{
    const struct operations *o = &r->table->operations;
    CLEANUP_FREE bool *counted =
        xcalloc(r->tenure_count + 1ul, sizeof(*counted));

    opportunities_list(out, PROPERTY_DOUBLE_ALLOCATION, true);
    reservations_count_reuse(out, r);
    if (r->table->promises.picks) /* its listings count the writes */
        return;
    opportunities_explain(out, PROPERTY_DOUBLE_ALLOCATION,
                          r->table->promises.imported
                              ? "record refused reserves, too"
                              : "lower 'keys', or raise 'ttl_ms'",
                          "no reserve met a resource that was certainly held");
    /* A lost release shows as a leak. */
    FOR_EACH_PROPERTY (p, PROPERTY_NO_LOSS)
        opportunities_list(out, p, false)->helpers =
            "double_allocation stale_read pool_leak";
    for (uint32_t op = o->count; op-- > 0;) {
        const struct tenure *a = grants_find_defended(r, op);

        if (a != NULL)
            opportunities_add(out, PROPERTY_DOUBLE_ALLOCATION, a->from,
                              o->end[op]);
        else if ((a = grants_find_read(r, op)) == NULL)
            continue;
        if (!counted[a - r->tenures] && a->from < o->invoke[op])
            opportunities_add_write(out, a->from, o->invoke[op]);
        counted[a - r->tenures] = true;
    }
}

static void
grants_check(struct checker_run *run)
{
    CLEANUP(reservations_release) struct reservations r;
    struct finding *f = &run->finding;
    const char *excuse = reservations_unknown_excuse(run->table);
    bool overlaps = false, ttl_explains = true, has_ttl = false, stale = false;

    reservations_init(&r, run->table);
    for (uint32_t i = 0; i < r.tenure_count && !checker_expired(run); i++) {
        const struct tenure *one = &r.tenures[i];

        if (one->conflict != NULL) {
            if (operation_stock(run->table, one->of->reserve) > 1)
                grants_report_oversold(run, &r, one, &stale);
            else
                grants_report_overlap(run, &r, one, &stale);
            overlaps = true;
            has_ttl |= one->of->ttl_ns > 0;
            ttl_explains &=
                run->table->operations.function[one->op] != FUNCTION_RENEW &&
                reservation_may_be_shorter(run->table, one->conflict->op,
                                           one->from);
        }
        if (one->of->contested)
            continue;
        grants_check_bundle(run, one);
        grants_check_token(run, &r, one);
        grants_check_refusal(run, one);
    }
    grants_check_final_reads(run, &r);
    f->entry.untested = grants_list_untested(run, &r);
    reservations_check_uses(run, &r, FOUND_OWN(LOST_RESERVATION),
                            f->entry.untested);
    if (excuse != NULL && f->verdict == VERDICT_VALID)
        checker_unknown(run,
                        "two reservations overlap unless the unknown fault "
                        "'%s' moved a clock",
                        excuse);
    grants_count(run->opportunities, &r);
    f->anomaly = f->rules[f->first_rule].anomaly;
    if (overlaps && ttl_explains && !(has_ttl && stale))
        string_set(&f->entry.setting, "ttl_ms");
}

const struct checker_ops checker_reservation_grants_ops = {
    .name = "double_allocation",
    .description = "a resource has one reservation at a time",
    .model = "reservations",
    .anomaly = FOUND_DOUBLE_ALLOCATION,
    .expects = "A resource has at most one holder, or as many as its stock.",
    .kind = CHECKER_DATA,
    .decides = PROPERTY_BIT(DOUBLE_ALLOCATION),
    .anomalies = {[LOST_RESERVATION] = {.id = "lost-reservation",
                                        .signature = "lost reservation",
                                        .name = "lost reservation",
                                        .rank = RANK_CAUSE,
                                        .violates = PROPERTY_BITS_LOSS},
                  [TOKEN_NOT_GROWING] = {.id = "nonmonotonic-token",
                                         .signature = "nonmonotonic token",
                                         .name = "nonmonotonic fencing token",
                                         .rank = RANK_CAUSE}},
    .check = grants_check,
};
