/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of writes to registers. A second execution brings back a value that
 * was overwritten, and a missing one leaves the old value. Both look like stale
 * reads, so retries explain them only if they explain every stale read. A
 * delete is a write of nil.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/calls/access.h"
#include "analyzer/checkers/retries/retries.h"
#include "base/compare.h"

struct write {
    uint32_t key, end, call;
    uint32_t newest; /* of the key's writes up to this one, the call that began
                        last */
};

COMPARATOR(write_compare, struct write, ASC(key) || ASC(end));

/* The events between which a call, or one of its attempts, wrote a value. */
struct interval {
    uint32_t key, value, begin, end, call;
};

COMPARATOR(interval_compare, struct interval,
           ASC(key) || ASC(value) || ASC(begin));

/* Once sorted, each has the 'end' and 'call' of the one that ends last, among
 * those of its key and value up to it. */
struct intervals {
    struct interval *items;
    uint32_t count;
};

static void
intervals_sort(struct intervals *all)
{
    qsort(all->items, all->count, sizeof(*all->items), interval_compare);
    for (uint32_t i = 1; i < all->count; i++) {
        struct interval *x = &all->items[i];

        if (x[-1].key == x->key && x[-1].value == x->value &&
            x[-1].end > x->end) {
            x->end = x[-1].end;
            x->call = x[-1].call;
        }
    }
}

/* Returns the last to end of those that wrote the value and began before the
 * bound does, or NULL. */
static const struct interval *
intervals_find(const struct intervals *all, const struct interval *bound)
{
    uint32_t at =
        LOWER_BOUND(all->count, i, interval_compare(&all->items[i], bound) < 0);
    const struct interval *x = at == 0 ? NULL : &all->items[at - 1];

    return x != NULL && x->key == bound->key && x->value == bound->value ? x
                                                                         : NULL;
}

struct rewrites {
    const struct effects *e;
    struct write *writes; /* the acknowledged ones */
    uint32_t count;
    struct intervals calls;    /* of all writes */
    struct intervals attempts; /* of the retried ones */
    struct map last_reads;     /* calls by key and value */
    struct map lacks;          /* by write: the first read that lacks it */
};

static void
rewrites_release(struct rewrites *r)
{
    free(r->writes);
    free(r->calls.items);
    free(r->attempts.items);
    map_release(&r->last_reads);
    map_release(&r->lacks);
}

/* Returns the key, and what the call wrote or else found. */
static struct id128
rewrites_value(const struct calls *c, uint32_t call)
{
    const struct access a = access_first(c, call);

    return (struct id128){a.key, a.kind == ACCESS_WRITE ? a.value : a.found};
}

static bool
rewrites_is_read(const struct calls *c, uint32_t call)
{
    const struct access a = access_first(c, call);

    return a.kind != ACCESS_WRITE && a.found != VALUE_ABSENT;
}

static void
rewrites_add_intervals(struct rewrites *r, uint32_t call)
{
    const struct table *t = r->e->run->table;
    const struct access a = access_first(r->e->calls, call);
    struct sendings s = effects_sendings(r->e, call, TABLE_NONE);

    r->calls.items[r->calls.count++] =
        (struct interval){a.key, a.value, effects_begin(r->e, call),
                          effects_end(r->e, call), call};
    if (s.count < 2)
        return;
    for (uint32_t at = attempt_first(t, s.operation); at != TABLE_NONE;
         at = attempt_next(t, at))
        if (t->attempts.outcome[at] != OUTCOME_FAIL)
            r->attempts.items[r->attempts.count++] =
                (struct interval){a.key, a.value, t->attempts.invoke[at],
                                  t->attempts.complete[at], call};
}

static void
rewrites_collect(struct rewrites *r)
{
    const struct calls *c = r->e->calls;

    r->writes = xcalloc(c->count + 1ul, sizeof(*r->writes));
    r->calls.items = xcalloc(c->count + 1ul, sizeof(struct interval));
    r->attempts.items = xcalloc(r->e->run->table->attempts.count + 1ul,
                                sizeof(struct interval));
    for (uint32_t i = 0; i < c->count; i++) {
        if (rewrites_is_read(c, i))
            *map_put(&r->last_reads, rewrites_value(c, i)) = i;
        if (access_first(c, i).kind != ACCESS_WRITE)
            continue;
        rewrites_add_intervals(r, i);
        if (c->complete[i] != CALL_OPEN)
            r->writes[r->count++] =
                (struct write){c->key[i], effects_end(r->e, i), i, i};
    }
    intervals_sort(&r->calls);
    intervals_sort(&r->attempts);
    qsort(r->writes, r->count, sizeof(*r->writes), write_compare);
    for (uint32_t i = 1; i < r->count; i++)
        if (r->writes[i].key == r->writes[i - 1].key)
            r->writes[i].newest =
                MAX(r->writes[i].call, r->writes[i - 1].newest);
}

/* Returns the last to begin of the key's writes that ended before the event,
 * if it began after 'old' had ended; else TABLE_NONE. */
static uint32_t
rewrites_overwriter(const struct rewrites *r, const struct interval *old,
                    uint32_t event)
{
    const struct write bound = {.key = old->key, .end = event};
    uint32_t at =
        LOWER_BOUND(r->count, i, write_compare(&r->writes[i], &bound) < 0);

    return at > 0 && r->writes[at - 1].key == bound.key &&
                   effects_begin(r->e, r->writes[at - 1].newest) > old->end
               ? r->writes[at - 1].newest
               : TABLE_NONE;
}

/* Returns false for a stale read that no retry explains. */
static bool
rewrites_explain(struct rewrites *r, uint32_t read, bool report)
{
    const struct effects *e = r->e;
    const struct calls *c = e->calls;
    uint32_t found = access_first(c, read).found, newer, *lack;
    const struct interval bound = {
        .key = c->key[read], .value = found, .begin = effects_end(e, read)};
    const struct interval *old = intervals_find(&r->calls, &bound), *retry;
    char value[64];
    bool twice;

    if (old == NULL && found == VALUE_NIL)
        old = &bound; /* the key was missing before the first event */
    if (old == NULL || (newer = rewrites_overwriter(
                            r, old, effects_begin(e, read))) == TABLE_NONE)
        return true;
    retry = intervals_find(&r->attempts, &bound);
    twice = retry != NULL && retry->end > effects_begin(e, newer);
    lack = map_put(&r->lacks, map_key(newer));
    *lack = MIN(*lack, read);
    if (map_get(&r->last_reads, rewrites_value(c, newer)) == MAP_NONE &&
        effects_retry_explains_lack(e, newer, *lack))
        twice = false;
    else if (!twice)
        return false;
    if (report)
        effects_report(
            e, twice ? FOUND_EFFECT_TWICE : FOUND_EFFECT_MISSING,
            twice ? retry->call : newer, read,
            !twice ? "a later read returned the older value %s"
            : found == VALUE_NIL
                ? "the key was %s again after a later write"
                : "its value %s came back after it had been overwritten",
            value_print(c, found, value, sizeof(value)));
    return true;
}

void
rewrites_check(const struct effects *e)
{
    const struct calls *c = e->calls;
    CLEANUP(rewrites_release) struct rewrites r = {.e = e};

    if (c->model->access != access_register)
        return;
    rewrites_collect(&r);
    /* A value that was read after a retry shows that the retry did not replace
     * it. */
    for (const struct write *w = r.writes; w < r.writes + r.count; w++) {
        struct sendings s = effects_sendings(e, w->call, TABLE_NONE);
        const struct interval old = {.key = w->key, .end = w->end};
        uint32_t newer = s.count < 2
                             ? TABLE_NONE
                             : rewrites_overwriter(&r, &old, s.last_invoke);
        uint32_t read = newer == TABLE_NONE
                            ? MAP_NONE
                            : map_get(&r.last_reads, rewrites_value(c, newer));

        if (read != MAP_NONE && effects_begin(e, read) > s.last_invoke)
            e->observed[s.operation] = true;
    }
    for (int report = 0; report <= 1; report++)
        for (uint32_t i = 0; i < c->count; i++)
            if (rewrites_is_read(c, i) && !rewrites_explain(&r, i, report))
                return;
}
