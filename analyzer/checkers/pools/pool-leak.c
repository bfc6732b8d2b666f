/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pool_leak: what no client can hold is granted again. A pool may refuse for a
 * while, so only the last operation of a stalled audit counts (note "audit"):
 * the driver has repeated it for the recovery time.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/errors.h"
#include "base/json-get.h"

struct audit {
    const struct remark *note;
    uint32_t stuck; /* the operation that it ended on; NONE: it completed */
    bool held;      /* a client certainly holds something at the end */
    struct obligations units;
    struct strings excused; /* the resources with such units */
};

static void
leak_report(struct checker_run *run, const struct audit *audit,
            const char *what)
{
    const struct remark *note = audit->note;

    checker_violation(run, "for %.0f s after the last heal, %s",
                      (double)fields_number(&note->fields, "waited_ns") / 1e9,
                      what);
    run->finding.anomaly = run->finding.anomaly ?: FOUND_POOL_LEAK;
    checker_waited(run, note);
    witness_operation(run, audit->stuck);
    witness_event(run, note->event);
}

static bool
leak_is_refusal(const struct table *t, const struct audit *audit,
                enum function function)
{
    uint32_t op = audit->stuck;

    return op != TABLE_NONE && t->operations.function[op] == function &&
           operation_accepted(t, op) == NULL && !operation_is_pending(t, op) &&
           strcmp(t->names[t->attempts.error[t->operations.attempt_last[op]]],
                  "no_space") != 0 &&
           !errors_blame_client(t, audit->note);
}

/* ---- reservations ---- */

static bool
leak_has_expired(const struct reservations *r, const struct reservation *v,
                 uint32_t event)
{
    const struct table *t = r->table;

    return v->ttl_ns > 0 && v->renewed < event && v->confirm == TABLE_NONE &&
           !v->reused && r->clocks_moved == TABLE_NONE &&
           table_time(t, event) - table_time(t, v->renewed) > v->ttl_ns;
}

/* Returns whether a resource that had to be free was granted again. */
static bool
leak_was_testable(const struct reservations *r)
{
    const struct table *t = r->table;
    const struct remark *healed = table_last_note(t, "ready");

    for (const struct reservation *v = r->all; v < r->all + r->count; v++) {
        uint32_t sent = t->operations.invoke[v->reserve];

        if (v->granted != TABLE_NONE &&
            (healed == NULL || sent > healed->event) &&
            (r->clocks_moved == TABLE_NONE || v->ttl_ns == 0) &&
            reservations_before(r, v->resource, sent) != NULL)
            return true;
    }
    return false;
}

/* Returns whether releases were refused, and none was accepted. */
static bool
leak_refuses_releases(const struct table *t)
{
    bool refused = false;

    for (uint32_t op = 0; op < t->operations.count; op++) {
        if (!operation_releases(t, op))
            continue;
        if (operation_accepted(t, op) != NULL)
            return false;
        refused |= t->operations.outcome[op] == OUTCOME_OK;
    }
    return refused;
}

/* Returns the most units of the resource that clients got after the last heal,
 * and certainly held at once. */
static uint32_t
leak_count_regained(const struct reservations *r, uint32_t resource,
                    uint32_t healed)
{
    uint32_t most = 0;

    for (const struct tenure *a = reservations_before(r, resource, TABLE_NONE);
         a != NULL && a->from > healed;
         a = reservations_before(r, resource, a->from)) {
        uint32_t others = reservations_count_holders(r, resource, a->of->holder,
                                                     a->from, a->from, NULL);

        most = MAX(most, others + 1);
    }
    return most;
}

/* A complete audit leaves out only units that an indeterminate operation may
 * hold, or whose grant may have been that of an expired one. */
static void
leak_count_units(const struct reservations *r, struct audit *audit)
{
    const struct table *t = r->table;
    const struct remark *healed = table_last_note(t, "ready");

    for (uint32_t i = 0; i < r->count; i++) {
        const struct reservation *v = r->sorted[i];
        int64_t stock = (int64_t)operation_stock(t, v->reserve), met;

        if (i > 0 && r->sorted[i - 1]->resource == v->resource)
            continue;
        met = leak_count_regained(r, v->resource,
                                  healed == NULL ? 0 : healed->event);
        audit->units.met += MIN(met, stock);
        if (met < stock && audit->stuck == TABLE_NONE) {
            audit->units.excused += stock - met;
            strings_append(&audit->excused, describe_id(t, v->resource).s);
        }
    }
}

static void
leak_check_reservations(struct checker_run *run, struct audit *audit)
{
    const struct table *t = run->table;
    CLEANUP(reservations_release) struct reservations r = {0};
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    const struct tenure *last;
    uint32_t resource, sent, held = 0;

    reservations_init(&r, t);
    for (uint32_t i = 0; i < r.tenure_count; i++)
        audit->held |= r.tenures[i].until == TABLE_NONE;
    leak_count_units(&r, audit);
    if (r.count > 0 && r.all[0].ttl_ns > t->last_ns - t->first_ns)
        run->opportunities->of[run->property].untested_for = "expiry";
    if (audit->stuck == TABLE_NONE && !leak_was_testable(&r))
        checker_not_applicable(run, "no resource that had been reserved was "
                                    "certainly free after the last heal");
    if (!leak_is_refusal(t, audit, FUNCTION_RESERVE))
        return;
    resource = operation_resource(t, audit->stuck);
    sent = t->operations.invoke[audit->stuck];
    for (const struct reservation *v = r.all; v < r.all + r.count; v++)
        held += v->resource == resource && v->gone > sent &&
                !leak_has_expired(&r, v, sent);
    if (held >= operation_stock(t, audit->stuck))
        return;
    if (leak_refuses_releases(t)) {
        checker_unknown(
            run,
            "every release was refused, so either its request or the server is "
            "wrong; an id with slashes needs {reservation|path}");
        return;
    }
    audit->units.broken = (int64_t)operation_stock(t, audit->stuck) - held;
    last = reservations_before(&r, resource, sent);
    buf_printf(&text, "resource %s was refused, but ",
               describe_id(t, resource).s);
    if (last == NULL && map_get(&r.unnamed, map_key(resource)) != MAP_NONE)
        buf_puts(&text, "no client was given it, and its indeterminate "
                        "reserves do not explain that");
    else if (last == NULL)
        buf_puts(&text, "no client was ever given it; the resources from 0 to "
                        "'keys' - 1 must exist and begin free");
    else if (operation_stock(t, audit->stuck) > 1)
        buf_printf(&text, "clients held at most %u of its stock of %llu", held,
                   (unsigned long long)operation_stock(t, audit->stuck));
    else if (last->of->gone < sent &&
             operation_accepted(t, last->of->gone_by) == NULL)
        buf_printf(&text, "so was the release by its last holder, %s",
                   describe_operation(t, last->of->gone_by).s);
    else if (last->of->gone < sent)
        buf_printf(&text, "its last reservation had ended with %s",
                   describe_operation(t, last->of->gone_by).s);
    else
        buf_printf(&text, "its last reservation, %s, had expired",
                   describe_operation(t, last->op).s);
    leak_report(run, audit, buf_text(&text));
    /* Any of its holders may have had the missing unit of a stock. */
    if (last != NULL && operation_stock(t, audit->stuck) == 1)
        witness_operation(run,
                          last->of->gone < sent ? last->of->gone_by : last->op);
}

/* ---- slots ---- */

/* The pool at the end of the history. */
struct census {
    struct census_slot {
        uint32_t granted; /* the last such response; 0: none */
        bool certain;     /* no free was sent since */
        bool possible;    /* no such free has succeeded */
    } * slots;            /* by id */
    uint32_t certain, possible;
    uint32_t peak;    /* of 'certain': the pool has at least so many */
    uint32_t pending; /* allocations that may have taken a slot unseen */
    uint32_t retries; /* attempts of allocations that must not take another */
    uint32_t kept;    /* 'possible' after the last free */
    uint32_t seen;    /* slots that were ever granted */
    bool reuses;      /* one was granted twice */
    uint32_t healed;  /* the event of the note "ready", or NONE */
    bool exhausted;   /* before that */
    bool listed;      /* a listing was not empty */
    bool expires;     /* slots have a TTL */
    bool single;      /* a grant has one slot, and a slot one holder */
    struct reservations held; /* zeroed unless slots have holders */
};

static void
census_release(struct census *c)
{
    free(c->slots);
    reservations_release(&c->held);
}

static void
census_add_request(struct census *c, const struct table *t, uint32_t op)
{
    const struct operations *o = &t->operations;
    uint32_t arrived = 0;

    if (!t->promises.picks && o->function[op] == FUNCTION_FREE &&
        o->holder[op] != TABLE_NONE && o->outcome[op] != OUTCOME_FAIL) {
        c->certain -= c->slots[o->holder[op]].certain;
        c->slots[o->holder[op]].certain = false;
    }
    if (o->function[op] != FUNCTION_ALLOCATE)
        return;
    c->pending += !t->promises.picks && operation_is_pending(t, op);
    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at))
        if (t->attempts.outcome[at] != OUTCOME_FAIL && arrived++ > 0)
            c->retries++;
}

static void
census_add_response(struct census *c, const struct table *t,
                    const struct answer *a)
{
    const struct operations *o = &t->operations;
    uint32_t op = a->operation, id = answer_details(t, a)->holder;
    const struct answer *first = operation_accepted(t, op);
    struct census_slot *slot;

    c->listed |= o->function[op] == FUNCTION_READ &&
                 answer_details(t, a)->resources.count > 0;
    c->exhausted |= o->function[op] == FUNCTION_ALLOCATE && !a->wrote &&
                    a->event < c->healed;
    if (t->promises.picks)
        return;
    if (o->function[op] == FUNCTION_FREE && a == first &&
        o->holder[op] != TABLE_NONE &&
        (slot = &c->slots[o->holder[op]])->granted < o->invoke[op]) {
        c->possible -= slot->possible;
        slot->possible = false;
        c->kept = c->possible;
    }
    if (id == TABLE_NONE ||
        (first != NULL && a != first && answer_details(t, first)->holder == id))
        return;
    slot = &c->slots[id];
    c->seen += slot->granted == 0;
    c->reuses |= slot->granted != 0;
    c->certain += !slot->certain;
    c->possible += !slot->possible;
    c->peak = MAX(c->peak, c->certain);
    *slot = (struct census_slot){a->event, true, true};
}

/* Counts the most slots that were certainly held at once: ever, and from the
 * last heal on. A renewal is left out, because it overlaps its own grant. */
static void
census_count_tenures(struct census *c, const struct table *t)
{
    const struct reservations *r = &c->held;
    CLEANUP_FREE int32_t *changes =
        xcalloc(t->event_count + 1ul, sizeof(*changes));
    uint32_t held = 0;

    for (uint32_t i = 0; i < r->tenure_count; i++) {
        const struct tenure *a = &r->tenures[i];

        if (a->op != a->of->reserve || a->until <= a->from || a->of->contested)
            continue;
        changes[a->from]++;
        changes[MIN(a->until, t->event_count)]--;
    }
    for (uint32_t event = 0; event < t->event_count; event++) {
        held += (uint32_t)changes[event];
        c->peak = MAX(c->peak, held);
        if (changes[event] > 0 &&
            (c->healed == TABLE_NONE || event > c->healed))
            c->certain = MAX(c->certain, held);
    }
}

/* Returns how many slots the allocation may hold unseen at the event. */
static uint32_t
census_count_unseen(const struct reservations *r, uint32_t op, uint32_t event)
{
    const struct table *t = r->table;
    const struct reservation unseen = {
        .confirm = TABLE_NONE,
        .ttl_ns = MIN(operation_amount(t, op), INT32_MAX) * NS_PER_MS,
        .renewed = t->attempts.invoke[t->operations.attempt_last[op]]};

    return operation_is_pending(t, op) && !leak_has_expired(r, &unseen, event)
               ? MIN(operation_count(t, op), UINT16_MAX)
               : 0;
}

/* Adds slots with holders, as they are at the event. */
static void
census_add_reservations(struct census *c, const struct table *t, uint32_t event)
{
    const struct reservations *r = &c->held;

    reservations_init(&c->held, t);
    census_count_tenures(c, t);
    for (const struct reservation *v = r->all; v < r->all + r->count; v++) {
        struct census_slot *slot = &c->slots[v->resource];
        bool shared = operation_stock(t, v->reserve) > 1;
        bool possible = v->gone > event && !leak_has_expired(r, v, event);

        c->expires |= v->ttl_ns > 0;
        c->single &= !shared && operation_count(t, v->reserve) == 1;
        c->seen += slot->granted == 0;
        c->reuses |= slot->granted != 0;
        c->possible += possible && (shared || !slot->possible);
        c->kept += possible && v->release_sent != TABLE_NONE;
        /* A late confirm may have made another holder's grant permanent. */
        c->pending += v->ambiguous && v->ttl_ns > 0 &&
                      v->confirm != TABLE_NONE &&
                      !operation_is_refused(t, v->confirm) &&
                      t->operations.end[v->confirm] >= v->lasts;
        slot->possible |= possible;
        slot->granted = v->granted;
    }
    for (uint32_t op = 0; op < t->operations.count; op++)
        if (operation_asks(t, op))
            c->pending += census_count_unseen(r, op, event);
}

static void
census_init(struct census *c, const struct table *t, const struct audit *audit)
{
    const struct operations *o = &t->operations;
    const struct remark *ready = table_last_note(t, "ready");
    uint32_t op = 0, i = 0;

    *c = (struct census){.slots = xcalloc(t->id_count + 1ul, sizeof(*c->slots)),
                         .single = true,
                         .healed = ready == NULL ? TABLE_NONE : ready->event};
    while (op < o->count || i < t->answer_count)
        if (i == t->answer_count ||
            (op < o->count && o->invoke[op] < t->answers[i].event))
            census_add_request(c, t, op++);
        else
            census_add_response(c, t, &t->answers[i++]);
    if (t->promises.picks)
        census_add_reservations(c, t,
                                audit->stuck == TABLE_NONE
                                    ? audit->note->event
                                    : o->invoke[audit->stuck]);
}

/* Returns how many listed slots no client can hold, and describes them. */
static int64_t
leak_check_listing(struct checker_run *run, struct census *c,
                   const struct answer *read, struct buf *text)
{
    const struct table *t = run->table;
    struct span list = answer_details(t, read)->resources;
    uint32_t unheld = 0, ungiven = 0;

    for (uint32_t i = 0; i < list.count; i++) {
        struct census_slot *slot = &c->slots[t->lists[list.first + i]];

        unheld += !slot->possible;
        ungiven += !slot->possible && slot->granted == 0;
        slot->possible = true; /* it counts once */
    }
    buf_printf(text,
               "the system listed %u slot%s that no client holds: %u freed, "
               "and %u never given to a client",
               unheld, unheld == 1 ? "" : "s", unheld - ungiven, ungiven);
    /* No lost free explains those, but a retry does. */
    if (ungiven > c->pending && unheld - c->pending <= c->retries)
        run->finding.anomaly = FOUND_DUPLICATE_EXECUTION;
    return unheld;
}

/* Returns the size that the user has stated; or else the strict one, which the
 * audit has found; or 0. */
static int64_t
leak_pool_size(const struct table *t, const struct remark *audit)
{
    return fields_number(&audit->fields, "pool_size")
               ?: json_get_int(t->meta, "pool_size")
                      ?: fields_number(&audit->fields, "slots_seen");
}

/* Returns whether slots came back, so that the load has tested the pool. */
static bool
leak_check_returns(struct checker_run *run, const struct census *c,
                   struct audit *audit)
{
    if (c->expires || !c->single)
        return false;
    const struct slot_returns r = slots_follow_returns(
        run->table, run->table->promises.picks ? &c->held : NULL);

    audit->units.met += r.returned;
    if (r.unexplained != TABLE_NONE && audit->stuck == TABLE_NONE)
        checker_unknown(
            run,
            "the slot of %s was never granted again, and vanished before an "
            "indeterminate allocation can have taken it; to confirm the leak, "
            "run with --nemesis none, or declare 'remembers'",
            describe_operation(run->table, r.unexplained).s);
    return r.returned > 0;
}

static void
leak_check_slots(struct checker_run *run, struct audit *audit)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    int64_t size = leak_pool_size(t, audit->note), lost = 0;
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    CLEANUP(census_release) struct census c;

    census_init(&c, t, audit);
    audit->held = c.certain > 0;
    if (leak_is_refusal(t, audit, FUNCTION_ALLOCATE)) {
        lost = MAX(size, c.peak) - c.possible;
        buf_printf(&text,
                   "no slot was granted, but clients held at most %u of a pool "
                   "of at least %lld",
                   c.possible, (long long)MAX(size, c.peak));
    } else if (audit->stuck != TABLE_NONE &&
               o->function[audit->stuck] == FUNCTION_READ &&
               o->answer[audit->stuck] != TABLE_NONE) {
        lost = leak_check_listing(run, &c, &t->answers[o->answer[audit->stuck]],
                                  &text);
    }
    if (c.pending > 0)
        buf_printf(&text, "; indeterminate allocations explain at most %u",
                   c.pending);
    if (c.retries > 0 && c.retries >= lost - c.pending &&
        (leak_is_refusal(t, audit, FUNCTION_ALLOCATE) ||
         run->finding.anomaly == FOUND_DUPLICATE_EXECUTION))
        buf_printf(&text,
                   "; there were %u retries of allocations, and each duplicate "
                   "execution leaks a slot",
                   c.retries);
    audit->units = (struct obligations){
        .met = c.certain,
        .broken = MAX(lost - c.pending, 0),
        .excused = c.listed ? 0
                            : MIN(MAX(size, c.peak) - c.certain,
                                  c.expires && lost <= c.pending
                                      ? INT64_MAX
                                      : (int64_t)c.pending)};
    if (lost > c.pending && t->promises.picks && leak_refuses_releases(t))
        checker_unknown(run, "every free was refused, so either its request "
                             "or the server is wrong");
    else if (lost > c.pending)
        leak_report(run, audit, buf_text(&text));
    else if (c.expires && c.held.clocks_moved != TABLE_NONE)
        checker_not_applicable(run,
                               "after a clock fault, no slot has to expire");
    else if (size == 0 && !c.exhausted && !c.listed &&
             !(c.reuses && c.seen <= c.possible + c.pending))
        checker_not_applicable(run, "the pool's size is unknown, and not all "
                                    "slots came back; set 'pool_size', or list "
                                    "its slots with 'read'");
    else if (!(c.exhausted && (size == 0 || c.seen <= size) &&
               leak_check_returns(run, &c, audit)) &&
             !c.listed && c.kept + c.pending >= MAX(size, c.peak))
        audit->units = (struct obligations){.excused = MAX(size, c.peak)};
}

/* ---- both ---- */

/* Returns its event, or 0 if nothing was healed. */
static uint32_t
leak_first_heal(const struct table *t)
{
    uint32_t first = FAULT_NEVER;

    FOR_EACH_DISTURBANCE (d, t, REACH_FAULT)
        first = MIN(first, d->at[STAGE_HEALED].event);
    return first == FAULT_NEVER ? 0 : first;
}

static bool
leak_granted_since(const struct table *t, uint32_t event)
{
    const struct operations *o = &t->operations;

    for (uint32_t op = o->count; op-- > 0 && o->invoke[op] >= event;)
        if ((o->function[op] == FUNCTION_ALLOCATE ||
             o->function[op] == FUNCTION_RESERVE) &&
            operation_accepted(t, op) != NULL)
            return true;
    return false;
}

static void
leak_account(struct checker_run *run, struct audit *audit)
{
    struct property_count *n = &run->opportunities->of[run->property];
    json_auto_t *names = json_array();

    FOR_EACH (name, audit->excused)
        json_array_append_new(names, json_string(name));
    strings_release(&audit->excused);
    if (run->finding.not_applicable && run->finding.verdict == VERDICT_VALID)
        return;
    n->obligations = audit->units;
    n->excused_remedy =
        "indeterminate operations may hold the units, or they expired during "
        "the audit; use a larger pool, 'remembers' or a longer TTL";
    if (json_array_size(names) > 0)
        json_object_set(run->finding.entry.details, "excused_resources", names);
}

static void
pool_leak_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    struct audit audit = {.note = table_last_note(t, "audit"),
                          .stuck = TABLE_NONE};
    const struct remark *ready = table_last_note(t, "ready");
    bool granted = leak_granted_since(t, ready == NULL ? 0 : ready->event);
    bool used_up;

    if (fields_flag(&audit.note->fields, "stalled"))
        for (uint32_t op = 0;
             op < o->count && o->invoke[op] < audit.note->event; op++)
            audit.stuck = op;
    if (t->promises.reservations && !t->promises.picks)
        leak_check_reservations(run, &audit);
    else if (t->promises.allocations)
        leak_check_slots(run, &audit);
    if (audit.stuck != TABLE_NONE)
        checker_not_applicable(run, "the audit did not get past %s",
                               describe_operation(t, audit.stuck).s);
    else if (!granted)
        checker_not_applicable(run, "nothing was granted after the last heal");
    used_up = !audit.held && !leak_granted_since(t, leak_first_heal(t));
    run->finding.entry.details = json_pack("{s:b}", "used_up", used_up);
    opportunities_list(run->opportunities, run->property,
                       !audit.held && !granted);
    leak_account(run, &audit);
    if (used_up)
        opportunities_explain(
            run->opportunities, run->property, "make it larger",
            "nothing was granted after the first fault, and indeterminate "
            "operations may have used up the pool");
    else if (!audit.held && !granted)
        opportunities_explain(
            run->opportunities, run->property,
            "make it larger, or declare 'remembers'",
            "nothing was granted after the last heal, and indeterminate "
            "operations may have used up the pool");
    else
        opportunities_add_run(run->opportunities, run->property);
}

const struct checker_ops checker_pool_leak_ops = {
    .name = "pool_leak",
    .description = "what no client holds is granted again after the last heal",
    .model = CHECKER_EVERY_MODEL,
    .note = "audit",
    .anomaly = FOUND_POOL_LEAK,
    .expects = "What no client holds can be granted again.",
    .kind = CHECKER_DATA,
    .property = {.id = "pool_leak",
                 .text = "no pool leak",
                 .reason = "the pool was not audited",
                 .remedy = "see docs/ALLOCATION.md",
                 .flags = PROPERTY_OF_RUN | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .check = pool_leak_check,
};
