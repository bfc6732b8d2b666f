/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of mutations that insert a unique element: into a set, queue, log,
 * list or string. Retries explain the duplicated elements only if each of them
 * was retried, and the missing ones only if each was acknowledged to a retry,
 * and was found missing before a fault could lose it.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/checkers/retries/retries.h"
#include "analyzer/models/registry.h"
#include "base/array.h"
#include "base/compare.h"

struct element {
    uint32_t key, value;
    uint32_t put;         /* the call that inserts it */
    bool ambiguous;       /* several calls do */
    uint32_t seen, twice; /* the last call that showed it, the first that showed
                             it again; or TABLE_NONE */
    uint32_t offset;      /* in a log */
};

/* A call that read all of a key. */
struct whole_read {
    uint32_t key, begin, call;
};

COMPARATOR(whole_read_compare, struct whole_read, ASC(key) || ASC(begin));

struct elements {
    const struct effects *e;
    struct element *items;
    uint32_t count, cap;
    struct map by_value;
    struct whole_read *reads;
    uint32_t read_count, read_cap;
};

static void
elements_release(struct elements *all)
{
    free(all->items);
    map_release(&all->by_value);
    free(all->reads);
}

static void
elements_add_whole_read(struct elements *all, uint32_t call, uint32_t key)
{
    ARRAY_GROW(all->reads, all->read_count, all->read_cap, 64);
    all->reads[all->read_count++] =
        (struct whole_read){key, effects_begin(all->e, call), call};
}

/* Returns the first call that read all of the key from the event on, or else
 * the last one before; TABLE_NONE if there is none. The reads must be sorted.
 */
static uint32_t
elements_whole_read(const struct elements *all, uint32_t key, uint32_t event)
{
    const struct whole_read bound = {.key = key, .begin = event};
    uint32_t at = LOWER_BOUND(all->read_count, i,
                              whole_read_compare(&all->reads[i], &bound) < 0);

    if (at < all->read_count && all->reads[at].key == key)
        return all->reads[at].call;
    return at > 0 && all->reads[at - 1].key == key ? all->reads[at - 1].call
                                                   : TABLE_NONE;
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
    elements_add_whole_read(all, call, key);
    for (uint32_t i = 0; i < count; i++) {
        struct element *x = elements_find(all, key, values[i]);

        if (x == NULL)
            continue;
        element_see(x, call, x->seen == call && x->offset == read);
        x->offset = read;
    }
}

/* ---- the accesses ---- */

/* The stock workload appends "x1", "x2" and so on. */
static void
elements_of_text(struct elements *all, uint32_t call, const struct access *a)
{
    bool reads = a->kind != ACCESS_ADD;
    size_t len;
    const char *text =
        value_to_text(all->e->calls, reads ? a->found : a->value, &len);

    for (size_t at = 0; text != NULL && at < len && text[at++] == 'x';) {
        uint32_t number = 0;
        struct element *x;

        while (at < len && text[at] >= '0' && text[at] <= '9')
            number = (number * 10 + (uint32_t)(text[at++] - '0')) % 100000000;
        if (!reads)
            elements_put(all, call, a->key, number);
        else if ((x = elements_find(all, a->key, number)) != NULL)
            element_see(x, call, x->seen == call);
    }
}

static void
elements_add_insertions(struct elements *all, uint32_t call)
{
    struct access a;

    for (uint32_t at = 0; access_next(all->e->calls, call, &at, &a);)
        if (a.kind == ACCESS_ADD && a.shape == SHAPE_REGISTER)
            elements_of_text(all, call, &a);
        else if (a.kind == ACCESS_ADD)
            elements_put(all, call, a.key, a.value);
}

static void
elements_add_reads(struct elements *all, uint32_t call)
{
    struct element *x;
    struct access a;

    for (uint32_t at = 0; access_next(all->e->calls, call, &at, &a);) {
        if (a.kind == ACCESS_END)
            elements_add_whole_read(all, call, a.key);
        if (a.kind != ACCESS_READ && a.kind != ACCESS_REFUSED)
            continue;
        if (a.shape == SHAPE_REGISTER) {
            elements_of_text(all, call, &a);
        } else if (a.shape == SHAPE_SET || a.shape == SHAPE_LIST) {
            elements_see_list(all, call, at, a.key, a.elements, a.count);
        } else if ((x = elements_find(all, a.key, a.value)) != NULL) {
            element_see(x, call,
                        a.shape == SHAPE_QUEUE || x->offset != a.offset);
            x->offset = a.offset;
        }
    }
}

/* Returns whether each element shows once, and nothing removes it unseen. */
static bool
elements_are_traceable(const struct effects *e, enum shape shape)
{
    const struct model_ops *m = e->calls->model;

    if (shape == SHAPE_REGISTER)
        return m == &model_kv && !e->run->table->promises.own;
    return shape == SHAPE_LIST || shape == SHAPE_LOG || m == &model_set_full ||
           (shape == SHAPE_QUEUE && m != &model_queue_repeats);
}

/* ---- the verdict ---- */

/* Returns the call that shows the element twice, or that lacks it although it
 * is a final read and no read had it; else TABLE_NONE. */
static uint32_t
elements_symptom(const struct elements *all, const struct element *x,
                 enum anomaly rule)
{
    uint32_t read = elements_whole_read(all, x->key, TABLE_NONE);

    if (x->ambiguous)
        return TABLE_NONE;
    if (rule == FOUND_EFFECT_TWICE)
        return x->twice;
    return x->seen == TABLE_NONE && read != TABLE_NONE &&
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

    for (uint32_t i = 0; i < all->count; i++) {
        const struct element *x = &all->items[i];
        uint32_t read = elements_symptom(all, x, rule);

        if (read != TABLE_NONE &&
            (twice ? effects_sendings(e, x->put, TABLE_NONE).count < 2
                   : !effects_retry_explains_lack(
                         e, x->put,
                         elements_whole_read(all, x->key,
                                             effects_end(e, x->put)))))
            return;
    }
    for (uint32_t i = 0; i < all->count; i++) {
        const struct element *x = &all->items[i];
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
    for (uint32_t i = 0; i < all->count; i++) {
        const struct element *x = &all->items[i];
        struct sendings s = effects_sendings(all->e, x->put, TABLE_NONE);
        uint32_t read = elements_whole_read(all, x->key, TABLE_NONE);

        read = read == TABLE_NONE ? x->seen : read;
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
    enum shape shape = access_shape(c);
    bool unseen_takes = false;

    if (!elements_are_traceable(e, shape))
        return;
    for (uint32_t i = 0; i < c->count; i++)
        elements_add_insertions(&all, i);
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->complete[i] != CALL_OPEN)
            elements_add_reads(&all, i);
        else if (shape == SHAPE_QUEUE)
            unseen_takes |= access_first(c, i).kind != ACCESS_ADD;
    }
    if (all.count == 0)
        return;
    if (all.read_count > 0)
        qsort(all.reads, all.read_count, sizeof(*all.reads),
              whole_read_compare);
    elements_judge(&all, FOUND_EFFECT_TWICE);
    if (!unseen_takes && e->fresh_reads)
        elements_judge(&all, FOUND_EFFECT_MISSING);
    if (shape != SHAPE_SET) /* a set absorbs a second insertion */
        elements_mark_observed(&all);
}
