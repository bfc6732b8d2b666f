/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of mutations that insert a unique element: into a set, queue, log,
 * list or string. Retries explain the duplicated elements only if each of them
 * was retried, and the missing ones only if each was acknowledged to a retry.
 */
#include "config.h"

#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"
#include "analyzer/checkers/retries/retries.h"
#include "analyzer/models/registry.h"
#include "base/array.h"

struct element {
    uint32_t key, value;
    uint32_t put;         /* the call that inserts it */
    bool ambiguous;       /* several calls do */
    uint32_t seen, twice; /* the last call that showed it, the first that showed
                             it again; or TABLE_NONE */
    uint32_t offset;      /* in a log */
};

struct elements {
    const struct effects *e;
    struct element *items;
    uint32_t count, cap;
    struct map by_value;
    struct map last_reads; /* by key: the last call that read all of it */
};

static void
elements_release(struct elements *all)
{
    free(all->items);
    map_release(&all->by_value);
    map_release(&all->last_reads);
}

static void
elements_put(struct elements *all, uint32_t call, uint32_t key, uint32_t value)
{
    uint32_t at = map_intern(&all->by_value, (struct id128){key, value});

    if (at < all->count) {
        all->items[at].ambiguous = true;
        return;
    }
    ARRAY_GROW(all->items, all->count, all->cap, 64);
    all->items[all->count++] = (struct element){.key = key,
                                                .value = value,
                                                .put = call,
                                                .seen = TABLE_NONE,
                                                .twice = TABLE_NONE};
}

static struct element *
elements_find(const struct elements *all, uint32_t key, uint32_t value)
{
    uint32_t at = map_get(&all->by_value, (struct id128){key, value});

    return at == MAP_NONE ? NULL : &all->items[at];
}

static void
element_see(struct element *x, uint32_t call, bool again)
{
    if (again && x->seen != TABLE_NONE && x->twice == TABLE_NONE)
        x->twice = call;
    x->seen = call;
}

/* 'read' tells apart the reads of one transaction. */
static void
elements_see_list(struct elements *all, uint32_t call, uint32_t read,
                  uint32_t key, const uint32_t *values, uint32_t count)
{
    *map_put(&all->last_reads, map_key(key)) = call;
    for (uint32_t i = 0; i < count; i++) {
        struct element *x = elements_find(all, key, values[i]);

        if (x == NULL)
            continue;
        element_see(x, call, x->seen == call && x->offset == read);
        x->offset = read;
    }
}

/* ---- each model's calls, first the insertions and then the reads ---- */

static void
elements_of_set(struct elements *all, const struct calls *c, uint32_t i,
                bool reads)
{
    if (!reads && c->function[i] == SET_FULL_ADD)
        elements_put(all, i, c->key[i], c->a[i]);
    if (reads && c->function[i] == SET_FULL_READ)
        elements_see_list(all, i, 0, c->key[i], call_list(c, i),
                          call_list_count(c, i));
}

static void
elements_of_queue(struct elements *all, const struct calls *c, uint32_t i,
                  bool reads)
{
    bool drains = c->function[i] == TOTAL_QUEUE_DRAIN;
    const uint32_t *values = drains ? call_list(c, i) : &c->result[i];

    if (!reads && c->function[i] == TOTAL_QUEUE_ENQUEUE)
        elements_put(all, i, c->key[i], c->a[i]);
    if (!reads || c->function[i] == TOTAL_QUEUE_ENQUEUE)
        return;
    if (drains)
        *map_put(&all->last_reads, map_key(c->key[i])) = i;
    for (uint32_t k = 0; k < (drains ? call_list_count(c, i) : 1); k++) {
        struct element *x = elements_find(all, c->key[i], values[k]);

        if (x != NULL)
            element_see(x, i, true);
    }
}

static void
elements_of_log(struct elements *all, const struct calls *c, uint32_t i,
                bool reads)
{
    for (uint32_t k = 0;
         c->function[i] == KAFKA_TXN && k < call_list_count(c, i);
         k += KAFKA_MESSAGE_WORDS) {
        const uint32_t *m = call_list(c, i) + k; /* kind, key, offset, value */
        struct element *x = elements_find(all, m[1], m[3]);

        if (!reads && m[0] == KAFKA_SENT)
            elements_put(all, i, m[1], m[3]);
        if (reads && m[0] == KAFKA_END)
            *map_put(&all->last_reads, map_key(m[1])) = i;
        if (reads && m[0] == KAFKA_POLLED && x != NULL) {
            element_see(x, i, x->offset != m[2]);
            x->offset = m[2];
        }
    }
}

static void
elements_of_lists(struct elements *all, const struct calls *c, uint32_t i,
                  bool reads)
{
    struct txn_op op;

    for (uint32_t at = 0;
         c->function[i] == TXN_DONE && txn_next(c, i, &at, &op);) {
        if (!reads && op.kind == TXN_APPEND)
            elements_put(all, i, op.key, op.value);
        if (reads && op.kind == TXN_READ && op.known)
            elements_see_list(all, i, at, op.key, op.elements, op.count);
    }
}

/* The stock workload appends "x1", "x2" and so on. */
static void
elements_of_strings(struct elements *all, const struct calls *c, uint32_t i,
                    bool reads)
{
    size_t len;
    const char *text =
        c->function[i] != (reads ? REGISTER_READ : REGISTER_APPEND)
            ? NULL
            : value_to_text(c, reads ? c->result[i] : c->a[i], &len);

    for (size_t at = 0; text != NULL && at < len && text[at++] == 'x';) {
        uint32_t number = 0;
        struct element *x;

        while (at < len && text[at] >= '0' && text[at] <= '9')
            number = (number * 10 + (uint32_t)(text[at++] - '0')) % 100000000;
        if (!reads)
            elements_put(all, i, c->key[i], number);
        else if ((x = elements_find(all, c->key[i], number)) != NULL)
            element_see(x, i, x->seen == i);
    }
}

/* ---- the verdict ---- */

/* Returns the call that shows the element twice, or that lacks it although it
 * is a final read and no read had it; else TABLE_NONE. */
static uint32_t
elements_symptom(const struct elements *all, const struct element *x,
                 enum anomaly rule)
{
    uint32_t read = map_get(&all->last_reads, map_key(x->key));

    if (x->ambiguous)
        return TABLE_NONE;
    if (rule == FOUND_EFFECT_TWICE)
        return x->twice;
    return x->seen == TABLE_NONE && read != MAP_NONE &&
                   effects_begin(all->e, read) > all->e->final_event &&
                   effects_end(all->e, x->put) < effects_begin(all->e, read)
               ? read
               : TABLE_NONE;
}

static void
elements_judge(const struct elements *all, enum anomaly rule)
{
    const struct effects *e = all->e;
    bool twice = rule == FOUND_EFFECT_TWICE;

    for (const struct element *x = all->items; x < all->items + all->count;
         x++) {
        uint32_t read = elements_symptom(all, x, rule);

        if (read != TABLE_NONE &&
            (twice ? effects_sendings(e, x->put, TABLE_NONE).count < 2
                   : !effects_sendings(e, x->put, TABLE_NONE).by_retry))
            return;
    }
    for (const struct element *x = all->items; x < all->items + all->count;
         x++) {
        uint32_t read = elements_symptom(all, x, rule);
        char value[64], key[64];

        if (read != TABLE_NONE)
            effects_report(
                e, rule, x->put, read, "its element %s of key %s %s",
                value_print(e->calls, x->value, value, sizeof(value)),
                value_print(e->calls, x->key, key, sizeof(key)),
                twice ? "was returned twice"
                      : "is missing from every read, up to the final one");
    }
}

/* A read of the whole key, or one that has the element, would show a copy. */
static void
elements_mark_observed(const struct elements *all)
{
    for (const struct element *x = all->items; x < all->items + all->count;
         x++) {
        struct sendings s = effects_sendings(all->e, x->put, TABLE_NONE);
        uint32_t read = map_get(&all->last_reads, map_key(x->key));

        read = read == MAP_NONE ? x->seen : read;
        if (s.count > 1 && read != TABLE_NONE &&
            effects_begin(all->e, read) > s.second_invoke)
            all->e->observed[s.operation] = true;
    }
}

void
elements_check(const struct effects *e)
{
    const struct calls *c = e->calls;
    CLEANUP(elements_release) struct elements all = {.e = e};
    void (*collect)(struct elements *, const struct calls *, uint32_t, bool) =
        NULL;
    bool unseen_takes = false;

    if (c->model == &model_set_full)
        collect = elements_of_set;
    else if (c->model == &model_total_queue)
        collect = elements_of_queue;
    else if (c->model == &model_kafka)
        collect = elements_of_log;
    else if (model_has_transactions(c->model))
        collect = elements_of_lists;
    else if (c->model == &model_kv && !e->run->table->promises.own)
        collect = elements_of_strings;
    else
        return;
    for (uint32_t i = 0; i < c->count; i++)
        collect(&all, c, i, false);
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->complete[i] != CALL_OPEN)
            collect(&all, c, i, true);
        else if (collect == elements_of_queue)
            unseen_takes |= c->function[i] != TOTAL_QUEUE_ENQUEUE;
    }
    if (all.count == 0)
        return;
    elements_judge(&all, FOUND_EFFECT_TWICE);
    if (!unseen_takes && e->fresh_reads)
        elements_judge(&all, FOUND_EFFECT_MISSING);
    if (collect != elements_of_set) /* a set absorbs a second insertion */
        elements_mark_observed(&all);
}
