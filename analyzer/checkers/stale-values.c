/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stale_read for sets, queues and banks. Their models check an invariant of the
 * whole history and ignore real time. This file adds real time: a read reflects
 * every write that was acknowledged before the read began.
 *
 * An element that never shows again is a lost write, which the model reports.
 * It is not counted here.
 */
#include "config.h"

#include <stdio.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/losses/balances.h"
#include "analyzer/models/registry.h"
#include "base/compare.h"

/* ---- calls as events ---- */

/* Returns the response of a completed call, or NULL. */
static const struct answer *
stale_answer(const struct checker_run *run, uint32_t call)
{
    const struct table *t = run->table;
    uint32_t event = call_end_event(run->calls, call);
    uint32_t low = LOWER_BOUND(t->answer_count, i, t->answers[i].event < event);

    return low < t->answer_count && t->answers[low].event == event
               ? &t->answers[low]
               : NULL;
}

/* Returns the response of a read that claims linearizability, or NULL. */
static const struct answer *
stale_claimed(const struct checker_run *run, uint32_t call)
{
    const struct answer *a = stale_answer(run, call);

    return a != NULL && run->table->operations.claim[a->operation] ==
                            CLAIM_LINEARIZABLE
               ? a
               : NULL;
}

/* 'missed' is a call that completed before the read began, or TABLE_NONE. */
static void
stale_report(struct checker_run *run, const struct answer *read,
             const char *what, uint32_t missed)
{
    const struct table *t = run->table;
    const struct answer *a =
        missed == TABLE_NONE ? NULL : stale_answer(run, missed);
    char since[128] = "";

    if (a != NULL)
        snprintf(since, sizeof(since), ", which %s had %s at %.3f s",
                 t->names[a->node],
                 t->operations.mutation[a->operation] ? "acknowledged"
                                                      : "returned",
                 (double)table_time(t, a->event) / 1e9);
    if (!checker_violation_at(
            run, read->event, TABLE_NONE,
            "a linearizable %s on %s at %.3f s %s%s",
            function_name(
                (enum function)t->operations.function[read->operation]),
            t->names[read->node],
            (double)table_time(t, t->operations.invoke[read->operation]) / 1e9,
            what, since))
        return;
    witness_operation(run, read->operation);
    if (a != NULL)
        witness_operation(run, a->operation);
}

/* ---- elements of sets and queues ---- */

struct element {
    uint32_t value;
    uint32_t known; /* the call that showed it first, or TABLE_NONE */
    uint32_t last;  /* the last call that returned it, or 0 */
    uint32_t next;  /* in the list of its key, or MAP_NONE */
};

struct elements {
    struct element *items;
    struct map by_value, by_key;
};

static void
elements_release(struct elements *all)
{
    free(all->items);
    map_release(&all->by_value);
    map_release(&all->by_key);
}

static struct element *
elements_find(const struct elements *all, uint32_t key, uint32_t value)
{
    uint32_t at = map_get(&all->by_value, (struct id128){key, value});

    return at == MAP_NONE ? NULL : &all->items[at];
}

/* Makes an element of each addition. */
static void
elements_init(struct elements *all, const struct calls *c)
{
    uint32_t count = 0;

    all->items = xcalloc(c->count + 1ul, sizeof(*all->items));
    for (uint32_t i = 0; i < c->count; i++) {
        const struct access a = access_first(c, i);

        if (a.kind != ACCESS_ADD || elements_find(all, a.key, a.value) != NULL)
            continue;
        *map_put(&all->by_value, (struct id128){a.key, a.value}) = count;
        all->items[count++] = (struct element){
            .value = a.value,
            .known = c->complete[i] == CALL_OPEN ? TABLE_NONE : i};
    }
}

/* Adds the element of an addition to the list of its key. */
static void
elements_link(struct elements *all, const struct access *a)
{
    struct element *e = elements_find(all, a->key, a->value);
    uint32_t *head = map_put(&all->by_key, map_key(a->key));

    if (e->next != 0) /* a retry of the same value */
        return;
    e->next = *head == MAP_NONE ? MAP_NONE : *head;
    *head = (uint32_t)(e - all->items) + 1;
}

/*
 * Counts the elements that were known before the call began, that a later call
 * returns, and that are not marked with it in 'marks' (NULL: none is). Sets
 * *ret_oldest to one of them. Unlinks those that no later call returns.
 */
static unsigned
elements_missed(struct elements *all, const struct calls *c, uint32_t call,
                const uint32_t *marks, const struct element **ret_oldest)
{
    uint32_t *link = map_put(&all->by_key, map_key(c->key[call]));
    unsigned count = 0;

    while (*link != MAP_NONE) {
        struct element *e = &all->items[*link - 1];

        if (e->last <= call) {
            *link = e->next;
            continue;
        }
        if (e->known != TABLE_NONE && c->complete[e->known] < c->invoke[call] &&
            (marks != NULL ? marks[*link - 1] != call
                           : c->invoke[e->last] > c->complete[call])) {
            *ret_oldest = e;
            count++;
        }
        link = &e->next;
    }
    return count;
}

/* ---- sets ---- */

static void
set_find_last_reads(struct elements *all, const struct calls *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        const struct access a = access_first(c, i);

        for (uint32_t k = 0; k < a.count; k++) {
            struct element *e = elements_find(all, a.key, a.elements[k]);

            if (e == NULL)
                continue;
            e->last = i;
            if (e->known == TABLE_NONE ||
                c->complete[i] < c->complete[e->known])
                e->known = i;
        }
    }
}

static bool
set_check(struct checker_run *run)
{
    const struct calls *c = run->calls;
    CLEANUP(elements_release) struct elements all = {0};
    CLEANUP_FREE uint32_t *marks = xcalloc(c->count + 1ul, sizeof(*marks));
    bool any = false;

    elements_init(&all, c);
    set_find_last_reads(&all, c);
    for (uint32_t i = 0; i < c->count && !checker_expired(run); i++) {
        const struct access a = access_first(c, i);
        const struct element *e;
        const struct answer *read;
        char value[64], what[128];
        unsigned missed;

        if (a.kind == ACCESS_ADD)
            elements_link(&all, &a);
        if (a.kind == ACCESS_ADD || (read = stale_claimed(run, i)) == NULL)
            continue;
        any = true;
        for (uint32_t k = 0; k < a.count; k++)
            if ((e = elements_find(&all, a.key, a.elements[k])) != NULL)
                marks[e - all.items] = i;
        missed = elements_missed(&all, c, i, marks, &e);
        if (missed == 0)
            continue;
        snprintf(what, sizeof(what), "lacks %u element%s: %s%s", missed,
                 missed == 1 ? "" : "s", missed == 1 ? "" : "the oldest is ",
                 value_print(c, e->value, value, sizeof(value)));
        stale_report(run, read, what, e->known);
    }
    return any;
}

/* ---- queues ---- */

/*
 * A dequeue that did not succeed may hide a message until its transaction or
 * connection ends (SELECT ... SKIP LOCKED). Each pair of client and node counts
 * as one such connection, from the failed attempt to its next success. An
 * indeterminate dequeue counts for ever.
 */
struct hiders {
    struct map by_connection; /* to the last event at which it may hide one */
    uint32_t *operations;     /* by attempt */
    uint32_t next;            /* attempt */
    unsigned indeterminate;
};

static void
hiders_release(struct hiders *h)
{
    map_release(&h->by_connection);
    free(h->operations);
}

/* Returns how many messages may be hidden during the dequeue. */
static unsigned
hiders_count(struct hiders *h, const struct table *t, const struct answer *a)
{
    const struct attempts *all = &t->attempts;
    unsigned count = 0;

    for (; h->next < all->count && all->invoke[h->next] < a->event; h->next++) {
        uint32_t op = h->operations[h->next];
        uint8_t outcome = all->outcome[h->next];
        uint32_t *until = map_put(
            &h->by_connection, (struct id128){(uint64_t)operation_client(t, op),
                                              all->node[h->next]});

        if (*until == MAP_NONE)
            *until = 0;
        if (outcome == OUTCOME_OK && *until == TABLE_EVENTS_MAX)
            *until = all->complete[h->next];
        if (t->operations.function[op] == FUNCTION_ENQUEUE)
            continue;
        if (outcome == OUTCOME_FAIL)
            *until = TABLE_EVENTS_MAX;
        h->indeterminate += outcome == OUTCOME_UNKNOWN;
    }
    for (uint32_t i = 0; i < h->by_connection.count; i++)
        count +=
            h->by_connection.values[i] > t->operations.invoke[a->operation];
    return count + h->indeterminate;
}

static void
queue_find_takers(struct elements *all, const struct calls *c)
{
    struct element *e;
    struct access a;

    for (uint32_t i = c->count; i-- > 0;)
        for (uint32_t at = 0; access_next(c, i, &at, &a);)
            if (a.kind == ACCESS_READ &&
                (e = elements_find(all, a.key, a.value)) != NULL)
                e->last = i;
}

static bool
queue_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct calls *c = run->calls;
    CLEANUP(elements_release) struct elements all = {0};
    CLEANUP(hiders_release) struct hiders hiders = {0};
    bool any = false;

    hiders.operations = xcalloc(t->attempts.count + 1ul, sizeof(uint32_t));
    for (uint32_t op = 0; op < t->operations.count; op++)
        for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
             at = attempt_next(t, at))
            hiders.operations[at] = op;
    elements_init(&all, c);
    queue_find_takers(&all, c);
    for (uint32_t i = 0; i < c->count && !checker_expired(run); i++) {
        const struct access a = access_first(c, i);
        const struct element *e;
        const struct answer *read;
        char value[64], what[128];

        if (a.kind == ACCESS_ADD)
            elements_link(&all, &a);
        if (!access_is_dequeue(c, i) || (read = stale_claimed(run, i)) == NULL)
            continue;
        any = true;
        if (a.value != VALUE_NIL || elements_missed(&all, c, i, NULL, &e) <=
                                        hiders_count(&hiders, t, read))
            continue;
        snprintf(what, sizeof(what), "found the queue empty while it held %s",
                 value_print(c, e->value, value, sizeof(value)));
        stale_report(run, read, what, e->known);
    }
    return any;
}

/* ---- banks ---- */

static bool
bank_check(struct checker_run *run)
{
    const struct calls *c = run->calls;
    CLEANUP(bank_release) struct bank b = {0};
    bool *inconclusive = xcalloc(c->count + 1ul, sizeof(*inconclusive));
    bool any = false;

    run->opportunities->inconclusive = memset(inconclusive, true, c->count);
    bank_init(&b, c, run->table);
    for (uint32_t i = 0; i < c->count && !checker_expired(run); i++) {
        const struct answer *read;
        char why[BANK_WHY_MAX];

        if (access_first(c, i).kind != ACCESS_READ ||
            (read = stale_claimed(run, i)) == NULL)
            continue;
        if (!bank_advance(&b, i))
            break;
        any = true;
        if (!bank_explains(&b, i, why))
            stale_report(run, read, why, TABLE_NONE);
        /* A read without the newest transfer would pass if this one passes
         * with that transfer counted twice. */
        inconclusive[i] =
            b.settled_count == 0 ||
            bank_would_explain(&b, i, &b.settled[b.settled_count - 1], 1);
    }
    return any;
}

/* ---- what the system promises ---- */

/* A history without the key is of an eventually consistent system if the driver
 * waited for convergence, which it does as the client after the last. */
static bool
stale_reads_allowed(const struct table *t)
{
    const json_t *said = json_object_get(t->meta, "stale_reads");
    const json_t *clients = json_object_get(t->meta, "clients");

    for (uint32_t op = 0;
         said == NULL && clients != NULL && op < t->operations.count; op++)
        if (t->operations.function[op] == FUNCTION_READ &&
            operation_client(t, op) == json_integer_value(clients))
            return true;
    return json_is_true(said);
}

bool
stale_values_check(struct checker_run *run)
{
    const struct model_ops *m = run->calls == NULL ? NULL : run->calls->model;
    bool (*check)(struct checker_run *) = m == &model_set_full ? set_check
                                          : m == &model_bank   ? bank_check
                                          : m == &model_total_queue
                                              ? queue_check
                                              : NULL;

    if (!run->table->promises.run || run->table->cut != NULL ||
        (check == NULL && m != &model_queue_repeats && m != &model_pn_counter))
        return false;
    if (check == NULL || stale_reads_allowed(run->table))
        checker_not_applicable(run,
                               "the system does not promise linearizable "
                               "reads; '%s' checks only: %s",
                               m->name, m->description);
    else if (!check(run))
        checker_not_applicable(run, "no read succeeded");
    return true;
}
