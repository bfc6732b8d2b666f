/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/losses/sums.h"
#include "base/array.h"
#include "base/compare.h"

COMPARATOR(entry_compare, struct sum_entry,
           ASC(key) || ASC(begin) || ASC(read));

struct moment {
    uint32_t event;
    struct sum_entry *entry;
};

COMPARATOR(moment_compare, struct moment, ASC(event));

/* Returns false if the amount of a change is not usable. */
static bool
sums_add_call(struct sums *all, const struct calls *c, uint32_t call,
              bool refused)
{
    struct amount n;
    struct access a;

    for (uint32_t at = 0; access_next(c, call, &at, &a);)
        for (uint32_t i = 0; access_amount(c, &a, i, &n); i++) {
            const struct sum_entry x = {
                .key = n.key,
                .call = call,
                .begin = call_begin_event(c, call),
                .end = refused ? TABLE_NONE : call_end_event(c, call),
                .read = a.kind != ACCESS_ADD,
                .amount = n.number};

            if (!n.usable && !x.read)
                return false;
            if (!n.usable || n.key == VALUE_NIL ||
                (x.read && x.end == TABLE_NONE))
                continue;
            ARRAY_GROW(all->items, all->count, all->cap, 64);
            all->items[all->count++] = x;
        }
    return true;
}

static void
sums_bound(struct sum_entry *x, uint32_t count)
{
    CLEANUP_FREE struct moment *m = xcalloc(2ul * count, sizeof(*m));
    int64_t begun[2] = {0}, ended[2] = {0}; /* of debits, of credits */
    int64_t open = 0;

    for (size_t i = 0; i < count; i++) {
        m[2 * i] = (struct moment){x[i].begin, &x[i]};
        m[2 * i + 1] = (struct moment){x[i].end, &x[i]};
    }
    qsort(m, 2ul * count, sizeof(*m), moment_compare);
    for (size_t i = 0; i < 2ul * count; i++) {
        struct sum_entry *y = m[i].entry;
        bool begins = m[i].event == y->begin;

        if (!y->read) {
            (begins ? begun : ended)[y->amount > 0] += y->amount;
            open += begins && y->end == TABLE_NONE ? MAX(y->amount, 0) : 0;
        } else {
            y->low += begins ? ended[1] : begun[0];
            y->high += begins ? ended[0] : begun[1];
            y->open = open;
        }
    }
}

void
sums_init(struct sums *all, const struct calls *c, const struct table *t)
{
    CLEANUP_FREE bool *refused = calls_refused(c, t);
    bool usable = c->initial == VALUE_ABSENT || c->initial == 0;

    *all = (struct sums){0};
    for (uint32_t i = 0; usable && i < c->count; i++)
        usable = sums_add_call(all, c, i, refused[i]);
    if (!usable)
        all->count = 0;
    if (all->count > 0)
        qsort(all->items, all->count, sizeof(*all->items), entry_compare);
    for (uint32_t at = 0; at < all->count; at += sums_key_count(all, at))
        sums_bound(all->items + at, sums_key_count(all, at));
}

void
sums_release(struct sums *all)
{
    free(all->items);
}

uint32_t
sums_key_count(const struct sums *all, uint32_t from)
{
    return LOWER_BOUND(all->count, i,
                       all->items[i].key <= all->items[from].key) -
           from;
}
