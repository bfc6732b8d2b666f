/* SPDX-License-Identifier: Apache-2.0 */
/*
 * falsify HISTORY: changes each opportunity of a valid run into what a broken
 * system would have answered, one at a time, and checks the history again.
 * Prints "PROPERTY VERDICT LINE" for each.
 */
#include "config.h"

#include <stdio.h>

#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"
#include "analyzer/checkers/checker.h"
#include "analyzer/explain/check.h"
#include "analyzer/models/registry.h"
#include "analyzer/table/load.h"

#define WORDS_MAX 16384

struct words {
    uint32_t count, items[WORDS_MAX];
};

static void
push(struct words *w, uint32_t word)
{
    assert(w->count < WORDS_MAX);
    w->items[w->count++] = word;
}

/* Rolls the reads of the key back, or lets them see a rival that aborts. */
static void
falsify_transaction(struct calls *c, const struct opportunity *x,
                    struct words *w)
{
    bool dirty = x->property == PROPERTY_ISOLATION;
    const uint32_t *value = &x->old;
    struct txn_op write;
    struct txn_op op;

    for (uint32_t at = 0; dirty && txn_next(c, x->cause, &at, &op);)
        if (op.kind != TXN_READ && op.key == x->key) {
            write = op;
            value = &write.value;
        }
    if (dirty)
        c->function[x->cause] = TXN_FAILED;
    for (uint32_t at = 0; txn_next(c, x->call, &at, &op);) {
        if (op.kind == TXN_READ && op.key == x->key && *value != VALUE_ABSENT) {
            op.elements = value;
            op.count = *value != VALUE_NIL;
        }
        for (uint32_t i = 0; op.key == x->key && i < op.count; i++)
            if (op.elements[i] == x->value)
                op.count = i;
        push(w, op.kind);
        push(w, op.key);
        push(w, op.kind != TXN_READ ? op.value : op.count ?: VALUE_NIL);
        for (uint32_t i = 0; i < op.count; i++)
            push(w, op.elements[i]);
    }
}

/* Undoes the transfer, or half of it. */
static uint32_t
falsify_balance(struct calls *c, const struct opportunity *x,
                const uint32_t *pair)
{
    const uint32_t *transfer = call_list(c, x->cause);
    int64_t balance = pair[1];

    if (pair[0] == transfer[0] && x->property != PROPERTY_ISOLATION)
        balance += transfer[2];
    return value_of_int(c,
                        balance - (pair[0] == transfer[1] ? transfer[2] : 0));
}

/* Shows exactly the writes that the other read lacks. */
static uint32_t
falsify_fork(const struct calls *c, const struct opportunity *x, uint32_t key)
{
    const uint32_t *other = call_list(c, x->cause);

    for (uint32_t i = 0; i < call_list_count(c, x->cause); i += 2)
        if (other[i] == key && other[i + 1] != VALUE_NIL)
            return VALUE_NIL;
    return 1;
}

static void
falsify_list(struct calls *c, const struct opportunity *x, struct words *w)
{
    const uint32_t *list = call_list(c, x->call);

    for (uint32_t i = 0; i < call_list_count(c, x->call); i++)
        if (c->model == &model_bank)
            push(w, i % 2 == 0 ? list[i] : falsify_balance(c, x, list + i - 1));
        else if (c->model == &model_long_fork)
            push(w, i % 2 == 0 ? list[i] : falsify_fork(c, x, list[i - 1]));
        else if (c->model == &model_monotonic)
            push(w,
                 i % 2 == 1 && list[i - 1] == x->key ? x->value - 1 : list[i]);
        else if (list[c->model == &model_kafka ? i | 3 : i] != x->value)
            push(w, list[i]);
    if (x->property == PROPERTY_DUPLICATE_DELIVERY)
        push(w, c->list[x->cause] == 0 ? c->result[x->cause]
                                       : call_list(c, x->cause)[0]);
}

static uint32_t
sum_before(const struct calls *c, uint32_t call)
{
    uint32_t sum = 0;

    for (uint32_t i = 0; i < call; i++)
        if (c->function[i] != COUNTER_READ && c->key[i] == c->key[call] &&
            c->complete[i] < c->invoke[call])
            sum += c->a[i];
    return sum;
}

/* The frees of the true slot must not be what makes the history invalid. */
static void
falsify_grant(struct calls *c, const struct opportunity *x)
{
    for (uint32_t i = 0; i < c->count; i++)
        if (c->function[i] == LOCK_RELEASE && c->key[i] == c->key[x->call])
            c->complete[i] = CALL_OPEN;
    c->key[x->call] = x->key;
}

/* Grants the lock just before its holder gives it up. */
static void
falsify_wait(struct calls *c, const struct opportunity *x)
{
    for (uint32_t i = 0; i < c->count; i++) {
        c->invoke[i] *= 2;
        c->complete[i] *= c->complete[i] == CALL_OPEN ? 1 : 2;
    }
    c->rank_count *= 2;
    c->complete[x->call] = c->invoke[x->cause] - 1;
}

static void
falsify(struct calls *c, const struct opportunity *x)
{
    static struct words w;

    w.count = 0;
    if (x->property == PROPERTY_COMPARE_AND_SET) {
        c->function[x->call] = REGISTER_CAS;
        c->result[x->call] = 1;
    } else if (x->property == PROPERTY_DOUBLE_ALLOCATION) {
        falsify_grant(c, x);
    } else if (x->property == PROPERTY_MUTUAL_EXCLUSION) {
        falsify_wait(c, x);
    } else if (c->list[x->call] != 0) {
        if (model_has_transactions(c->model) ||
            c->model == &model_multi_register)
            falsify_transaction(c, x, &w);
        else
            falsify_list(c, x, &w);
        c->list[x->call] = calls_list(c, w.items, w.count);
    } else if (x->property == PROPERTY_UNIQUE_IDS ||
               x->property == PROPERTY_DUPLICATE_DELIVERY) {
        c->result[x->call] = c->result[x->cause];
    } else if (c->model == &model_counter || c->model == &model_pn_counter) {
        c->result[x->call] = sum_before(c, x->cause);
    } else {
        c->result[x->call] = x->old == VALUE_ABSENT ? VALUE_NIL : x->old;
    }
    if (c->model == &model_kv)
        c->model->prepare(c);
}

static void
load(struct load *l, const char *path)
{
    struct error err;

    if (load_open(l, path, true, &err) == 0) {
        l->calls = calls_new(
            &(struct calls_options){.model = model_find(l->table->model)},
            &err);
        load_events(l, true);
    }
    assert(l->calls != NULL);
}

static enum verdict
decide(const struct load *l, struct opportunities *o)
{
    struct checker_run run = {.table = l->table,
                              .calls = l->calls,
                              .line_offset = l->calls->binary ? 0 : 2,
                              .opportunities = o,
                              .clock = clock_monotonic(),
                              .deadline_ns = INT64_MAX};
    CLEANUP(check_result_release) struct check_result result;

    stale_values_check(&run);
    check_decide(l->calls,
                 &(struct check_options){.jobs = 1, .no_shrink = true},
                 &result);
    return verdict_worst(result.verdict, run.finding.verdict);
}

static void
try_opportunity(void *path, const struct opportunity *x)
{
    CLEANUP(load_release) struct load l = {0};
    CLEANUP(opportunities_free_p)
    struct opportunities *o = opportunities_new(NULL);

    load(&l, path);
    falsify(l.calls, x);
    printf("%s %s %u\n", property_info(x->property)->id,
           verdict_name(decide(&l, o)), l.calls->line[x->call]);
}

int
main(int argc, char **argv)
{
    CLEANUP(load_release) struct load l = {0};
    CLEANUP(opportunities_free_p) struct opportunities *o = NULL;

    if (argc != 2)
        return 64;
    load(&l, argv[1]);
    o = opportunities_new(l.table);
    if (decide(&l, o) != VERDICT_VALID)
        return 1;
    o->visit = try_opportunity;
    o->visit_arg = argv[1];
    opportunities_count_calls(o, l.calls, false);
    return 0;
}
