/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_lease: a holder can renew or release its lease while that is certainly
 * running. A lock refuses by failing, so a failure means "you are not the
 * holder" only if the history bears that out (lease_is_denied). A fault excuses
 * the loss: a server may forget its leases, if it waits until they have
 * expired.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/errors.h"

struct lease {
    int64_t ttl_ns; /* 0: it was not granted */
    uint32_t grant,
        proof; /* operations: the acquire; that or the last renewal */
    uint32_t renewals;
    uint32_t
        refused; /* the first such operation since 'proof', or TABLE_NONE */
    /* An indeterminate request, which may end a session; or TABLE_NONE. */
    uint32_t doubt;
    bool released;
};

struct leases {
    const struct table *table;
    struct lease *of; /* by the table's ids */
    uint32_t renewals_max;
    /* By error: a holder has got it and kept its lease; a former holder has. */
    bool *transient, *of_former;
};

static uint16_t
lease_error(const struct table *t, uint32_t op)
{
    return t->attempts.error[t->operations.attempt_last[op]];
}

/* A renewal that succeeded was not denied by the errors before that. */
static void
leases_note_retried(struct leases *all, uint32_t op)
{
    const struct table *t = all->table;
    uint32_t from = attempt_first(t, op);

    for (uint32_t a = from; a != TABLE_NONE; a = attempt_next(t, a))
        for (; t->attempts.outcome[a] == OUTCOME_OK && from != a;
             from = attempt_next(t, from))
            all->transient[t->attempts.error[from]] |=
                t->attempts.outcome[from] == OUTCOME_FAIL;
}

static void
leases_follow(struct leases *all, struct lease *l, uint32_t op)
{
    const struct table *t = all->table;
    const struct operations *o = &t->operations;

    l->released =
        o->function[op] == FUNCTION_RELEASE && o->outcome[op] != OUTCOME_FAIL;
    if (o->outcome[op] == OUTCOME_UNKNOWN && l->refused == TABLE_NONE)
        l->doubt = op;
    if (o->outcome[op] == OUTCOME_FAIL &&
        errors_is_refusal(t, o->attempt_last[op]))
        l->refused = MIN(l->refused, op);
    /* Many systems acknowledge the release of a lease that is over. */
    if (o->outcome[op] != OUTCOME_OK ||
        (l->released && (l->refused == TABLE_NONE ||
                         o->function[l->refused] != FUNCTION_RELEASE)))
        return;
    if (l->refused != TABLE_NONE)
        all->transient[lease_error(t, l->refused)] = true;
    l->refused = TABLE_NONE;
    l->doubt = TABLE_NONE;
    l->proof = op;
    if (!l->released)
        leases_note_retried(all, op);
    l->renewals += !l->released;
    all->renewals_max = MAX(all->renewals_max, l->renewals);
}

static void
leases_collect(struct leases *all)
{
    const struct table *t = all->table;
    const struct operations *o = &t->operations;
    CLEANUP(map_release) struct map newest = {0}; /* by lock: its last grant */

    for (uint32_t op = 0; op < o->count; op++) {
        struct lease *l =
            o->lease[op] == TABLE_NONE ? NULL : &all->of[o->lease[op]];
        uint32_t *grant;

        if (l == NULL)
            continue;
        grant = map_put(&newest, map_key(t->ids[o->lease[op]].hi));
        if (o->function[op] == FUNCTION_ACQUIRE &&
            o->outcome[op] == OUTCOME_OK) {
            *l = (struct lease){
                .ttl_ns =
                    MIN(MAX(operation_amount(t, op), 0), INT32_MAX) * NS_PER_MS,
                .grant = op,
                .proof = op,
                .refused = TABLE_NONE,
                .doubt = TABLE_NONE};
            *grant = op;
        } else if (o->function[op] != FUNCTION_ACQUIRE && l->ttl_ns > 0 &&
                   !l->released) {
            all->of_former[lease_error(t, op)] |=
                o->end[*grant] > o->end[l->grant] &&
                o->end[*grant] < o->invoke[op];
            leases_follow(all, l, op);
        }
    }
}

static uint32_t
lease_refusal_event(const struct table *t, const struct lease *l)
{
    return t->attempts.complete[attempt_first(t, l->refused)];
}

/* Half a TTL allows for clock skew, and for deadlines in whole seconds. A
 * system may limit renewals, so another lease must have had more. */
static bool
lease_is_denied(const struct leases *all, const struct lease *l)
{
    const struct table *t = all->table;
    uint16_t error;

    if (l->refused == TABLE_NONE)
        return false;
    error = lease_error(t, l->refused);
    return t->attempts.error[attempt_first(t, l->refused)] == error &&
           !all->transient[error] &&
           (all->of_former[error] ||
            strncmp(t->names[error], "http_", 5) == 0) &&
           2 * l->renewals < all->renewals_max &&
           table_time(t, lease_refusal_event(t, l)) -
                   table_time(t, t->operations.invoke[l->proof]) <
               l->ttl_ns / 2;
}

/* Returns the event that may have ended the lease, or TABLE_NONE. */
static uint32_t
lease_find_excuse(const struct table *t, const struct lease *l)
{
    const struct disturbance *d = DISTURBANCE_FIRST(
        t, REACH_LEASE, .from = moment_of(t, t->operations.invoke[l->proof]),
        .to = moment_of(t, lease_refusal_event(t, l)));

    if (d != NULL)
        return d->at[STAGE_BEGUN].event;
    return l->doubt == TABLE_NONE ? TABLE_NONE : t->operations.invoke[l->doubt];
}

/* A lease that is granted after the last excuse may take as long to be lost. */
static void
lease_postpone(struct checker_run *run, const struct lease *l)
{
    const struct table *t = run->table;

    checker_postpone(run,
                     disturbances_expiry_ns(t, REACH_LEASE) +
                         (double)table_time(t, lease_refusal_event(t, l)) -
                         (double)table_time(t, t->operations.invoke[l->proof]));
}

static void
lease_report(struct checker_run *run, const struct lease *l)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;
    uint32_t event = lease_refusal_event(t, l);

    if (!checker_violation_at(run, event, TABLE_NONE,
                              "%s was refused (%s), but its owner had the "
                              "lease by %s, and the TTL had not passed",
                              describe_operation(t, l->refused).s,
                              t->names[lease_error(t, l->refused)],
                              describe_operation(t, l->proof).s))
        return;
    witness_operation(run, l->proof);
    for (uint32_t op = l->proof; op < l->refused; op++)
        if (o->function[op] == FUNCTION_RELEASE &&
            o->outcome[op] != OUTCOME_FAIL && o->lease[op] != TABLE_NONE &&
            t->ids[o->lease[op]].hi == t->ids[o->lease[l->grant]].hi)
            witness_operation(run, op);
    witness_event(run, o->invoke[l->refused]);
    witness_event(run, event);
}

static void
lost_lease_check(struct checker_run *run)
{
    const struct table *t = run->table;
    struct obligations *n = &run->opportunities->of[run->property].obligations;
    CLEANUP_FREE struct lease *of = xcalloc(t->id_count + 1ul, sizeof(*of));
    CLEANUP_FREE bool *errors = xcalloc(2ul * t->name_count, sizeof(*errors));
    struct leases all = {.table = t,
                         .of = of,
                         .transient = errors,
                         .of_former = errors + t->name_count};
    json_auto_t *excuses = json_array();

    leases_collect(&all);
    for (const struct lease *l = of; l < of + t->id_count; l++) {
        uint32_t event;

        if (l->ttl_ns == 0)
            continue;
        if (!lease_is_denied(&all, l)) {
            n->met++;
            if (l->renewals > 0)
                opportunities_add_under(run->opportunities, run->property, 0);
        } else if ((event = lease_find_excuse(t, l)) != TABLE_NONE) {
            lease_postpone(run, l);
            if (n->excused++ < EXCUSES_LISTED_MAX)
                json_array_append_new(
                    excuses, json_pack("{s:s, s:I}", "lease",
                                       describe_operation(t, l->grant).s,
                                       "event", (json_int_t)event));
        } else {
            n->broken++;
            lease_report(run, l);
        }
    }
    if (n->excused > 0)
        run->finding.entry.details = json_pack("{s:O}", "excuses", excuses);
}

static bool
lost_lease_applies(const struct table *t)
{
    return t->promises.run && !t->promises.own &&
           strcmp(t->model, "lease") == 0;
}

const struct checker_ops checker_lost_lease_ops = {
    .name = "lost_lease",
    .description = "a holder can renew or release its lease within the TTL",
    .model = CHECKER_EVERY_MODEL,
    .applies = lost_lease_applies,
    .expects = "A lease lasts until its holder releases it, or its TTL passes.",
    .kind = CHECKER_DATA,
    .property = {.id = "lost_lease",
                 .text = "no lost lease",
                 .reason = "no lease was renewed",
                 .remedy = "implement 'renew', or run for longer",
                 .flags = PROPERTY_OF_RUN | PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "lost-lease",
                   .signature = "lost lease",
                   .name = "lost lease",
                   .rank = RANK_SYMPTOM}},
    .check = lost_lease_check,
    .excuse = lost_lease_check,
};
