/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Retries of writes to registers. A second execution brings back a value that
 * was overwritten, and a missing one leaves the old value. Both look like stale
 * reads, so retries explain them only if they explain every stale read.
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

struct rewrites {
    const struct effects *e;
    struct write *writes; /* the acknowledged ones */
    uint32_t count;
    struct map
        writers; /* calls by key and value; 'count' of the calls if several */
    struct map last_reads; /* calls by key and value */
    struct map lacks;      /* by write: the first read that lacks it */
};

static void
rewrites_release(struct rewrites *r)
{
    free(r->writes);
    map_release(&r->writers);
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
rewrites_collect(struct rewrites *r)
{
    const struct calls *c = r->e->calls;

    r->writes = xcalloc(c->count + 1ul, sizeof(*r->writes));
    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t *writer;

        if (rewrites_is_read(c, i))
            *map_put(&r->last_reads, rewrites_value(c, i)) = i;
        if (access_first(c, i).kind != ACCESS_WRITE)
            continue;
        writer = map_put(&r->writers, rewrites_value(c, i));
        *writer = *writer == MAP_NONE ? i : c->count;
        if (c->complete[i] != CALL_OPEN)
            r->writes[r->count++] =
                (struct write){c->key[i], effects_end(r->e, i), i, i};
    }
    qsort(r->writes, r->count, sizeof(*r->writes), write_compare);
    for (uint32_t i = 1; i < r->count; i++)
        if (r->writes[i].key == r->writes[i - 1].key)
            r->writes[i].newest =
                MAX(r->writes[i].call, r->writes[i - 1].newest);
}

/* Returns the last to begin of the key's writes that ended before the event,
 * if it began after the call 'old' had ended; else TABLE_NONE. */
static uint32_t
rewrites_overwriter(const struct rewrites *r, uint32_t old, uint32_t event)
{
    const struct write bound = {.key = r->e->calls->key[old], .end = event};
    uint32_t at =
        LOWER_BOUND(r->count, i, write_compare(&r->writes[i], &bound) < 0);

    return at > 0 && r->writes[at - 1].key == bound.key &&
                   effects_begin(r->e, r->writes[at - 1].newest) >
                       effects_end(r->e, old)
               ? r->writes[at - 1].newest
               : TABLE_NONE;
}

/* Returns false for a stale read that no retry explains. */
static bool
rewrites_explain(struct rewrites *r, uint32_t read, bool report)
{
    const struct effects *e = r->e;
    const struct calls *c = e->calls;
    uint32_t old = map_get(&r->writers, rewrites_value(c, read)), newer;
    uint32_t found = access_first(c, read).found, *lack;
    struct sendings s;
    char value[64];
    bool twice;

    if (old >= c->count || found == VALUE_NIL ||
        (newer = rewrites_overwriter(r, old, effects_begin(e, read))) ==
            TABLE_NONE)
        return true;
    s = effects_sendings(e, old, effects_end(e, read));
    twice = s.second_invoke < effects_end(e, read) &&
            s.last_end > effects_begin(e, newer);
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
            twice ? old : newer, read,
            twice ? "its value %s came back after it had been overwritten"
                  : "a later read returned the older value %s",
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
        uint32_t newer = s.count < 2
                             ? TABLE_NONE
                             : rewrites_overwriter(&r, w->call, s.last_invoke);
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
