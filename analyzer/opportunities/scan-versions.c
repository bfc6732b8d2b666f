/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opportunities of values that replace each other. A read counts if it shows a
 * write that was acknowledged before it began, and the value before that write
 * would have been wrong: no concurrent or indeterminate write can have brought
 * it back.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/calls/functions.h"
#include "analyzer/opportunities/scan.h"
#include "base/array.h"
#include "base/compare.h"

/* Bounds the work for one access. */
#define VERSIONS_PER_KEY 16

/* An acknowledged write that reads may still show. */
struct version {
    uint32_t call, value, old;
    uint32_t read; /* the last one that counts, or SCAN_NONE */
    uint32_t next; /* the write that was invoked before it, or SCAN_NONE */
    bool appends;
};

struct versions {
    struct scan *scan;
    struct map keys;
    uint32_t *newest; /* by the number of a key */
    struct version *items;
    uint32_t key_cap, count, cap, unused;
    /* By cell: the rank from which no write can produce the value any more. It
     * covers the calls before 'entered'. */
    uint32_t *gone, entered;
};

static void
versions_enter_writes(struct versions *all, uint32_t rank)
{
    const struct calls *c = all->scan->calls;
    struct access a;

    for (; all->entered < c->count && c->invoke[all->entered] <= rank;
         all->entered++) {
        uint32_t end = MIN(c->complete[all->entered], CALL_OPEN - 1) + 1;

        for (uint32_t at = 0; access_next(c, all->entered, &at, &a);) {
            uint32_t *gone = &all->gone[scan_cell(a.key, a.value)];

            if (a.kind == ACCESS_WRITE || a.kind == ACCESS_ADD)
                *gone = MAX(*gone, end);
        }
    }
}

/* Returns whether all writes of the value ended before the call began. */
static bool
versions_is_gone(const struct versions *all, uint32_t key, uint32_t value,
                 uint32_t call)
{
    return all->gone[scan_cell(key, value)] <= all->scan->calls->invoke[call];
}

/* Counts the version if it was read, and removes it from its list. */
static void
versions_retire(struct versions *all, uint32_t key, uint32_t *link)
{
    uint32_t at = *link;
    struct version *v = &all->items[at];

    if (v->read != SCAN_NONE)
        scan_count(all->scan,
                   (struct opportunity){PROPERTY_LOST_WRITE, v->read, v->call,
                                        key, v->value, v->old});
    *link = v->next;
    v->next = all->unused;
    all->unused = at;
}

static void
versions_write(struct versions *all, uint32_t *head, uint32_t call,
               const struct access *a)
{
    const struct calls *c = all->scan->calls;
    struct version new = {.call = call,
                          .value = a->value,
                          .old = VALUE_ABSENT,
                          .read = SCAN_NONE,
                          .appends = a->kind == ACCESS_ADD};
    uint32_t replaced = 0, kept = 0, at;

    for (uint32_t *link = head; *link != SCAN_NONE;) {
        struct version *v = &all->items[*link];
        bool settled = c->complete[v->call] < c->invoke[call];

        if (settled && new.old == VALUE_ABSENT)
            new.old = v->value;
        if (settled && !v->appends)
            replaced = MAX(replaced, c->invoke[v->call]);
        if (c->complete[v->call] < replaced || ++kept >= VERSIONS_PER_KEY)
            versions_retire(all, a->key, link);
        else
            link = &v->next;
    }
    if (new.old == VALUE_ABSENT)
        new.old = c->initial == VALUE_ABSENT ? VALUE_NIL : c->initial;
    if ((at = all->unused) != SCAN_NONE) {
        all->unused = all->items[at].next;
    } else {
        ARRAY_GROW(all->items, all->count, all->cap, 64);
        at = all->count++;
    }
    new.next = *head;
    all->items[at] = new;
    *head = at;
}

/* Returns whether the text or list that a read returned has the piece. */
static bool
versions_has_piece(const struct calls *c, uint32_t read, uint32_t piece)
{
    const uint32_t values[] = {c->result[read], piece};
    const char *text[2];
    char digits[2][24];
    size_t len[2];

    for (uint32_t i = call_list_count(c, read); i-- > 1;)
        if (call_list(c, read)[i] == piece)
            return true;
    for (unsigned i = 0; i < 2; i++) {
        int64_t number;

        if ((text[i] = value_to_text(c, values[i], &len[i])) != NULL)
            continue;
        if (!value_to_int(c, values[i], &number))
            return false;
        text[i] = value_print(c, values[i], digits[i], sizeof(digits[i]));
        len[i] = strlen(text[i]);
    }
    return memmem(text[0], len[0], text[1], len[1]) != NULL;
}

/* An append needs its predecessor in the text. Otherwise a concurrent put could
 * explain its absence. */
static bool
versions_is_shown(const struct scan *s, const struct version *v, uint32_t read,
                  uint32_t value)
{
    if (s->calls->model->access != access_kv)
        return value == v->value && (v->old != VALUE_NIL || s->calls->strict);
    if (!v->appends || v->old == VALUE_NIL)
        return value == v->value ||
               (!v->appends && versions_has_piece(s->calls, read, v->value));
    return versions_has_piece(s->calls, read, v->value) &&
           versions_has_piece(s->calls, read, v->old);
}

static void
versions_read(struct versions *all, uint32_t at, uint32_t call,
              const struct access *a)
{
    struct scan *s = all->scan;

    /* A transaction that reads its own write sees no other. */
    for (; at != SCAN_NONE && all->items[at].call != call;
         at = all->items[at].next) {
        struct version *v = &all->items[at];
        bool known = v->read != SCAN_NONE;

        if (s->calls->complete[v->call] >= s->calls->invoke[call] ||
            !versions_is_shown(s, v, call, a->value) ||
            !versions_is_gone(all, a->key, v->old, v->call))
            continue;
        v->read = call;
        scan_count(s, (struct opportunity){PROPERTY_STALE_READ, call, v->call,
                                           a->key, v->value, v->old});
        /* Only faults make a later read of older pieces worth more. */
        if (!v->appends || (known && s->out->risks.count == 0))
            break;
    }
}

/* A mismatch that the client found by a read says nothing about the server. */
static bool
versions_server_refused(const struct scan *s, uint32_t call)
{
    const struct table *t = s->out->table;
    uint32_t event = call_end_event(s->calls, call), at;

    if (t == NULL)
        return true;
    at = LOWER_BOUND(t->answer_count, i, t->answers[i].event < event);
    return at == t->answer_count || t->answers[at].event != event ||
           !t->answers[at].client_compared;
}

/* Returns whether the key whose newest version is 'at' was never written, or
 * deleted before the call began. */
static bool
versions_is_missing(const struct versions *all, uint32_t at, uint32_t call)
{
    const struct calls *c = all->scan->calls;

    if (at == SCAN_NONE)
        return c->initial == VALUE_ABSENT || c->initial == VALUE_NIL;
    return all->items[at].value == VALUE_NIL &&
           c->complete[all->items[at].call] < c->invoke[call];
}

/* The refusal was necessary if a write had replaced the expected value, or if
 * another compare-and-set won the race for it. */
static void
versions_refuse(struct versions *all, uint32_t at, uint32_t call,
                const struct access *a)
{
    const struct calls *c = all->scan->calls;

    if (!versions_server_refused(all->scan, call))
        return;
    all->scan->refused_missing_key |=
        a->value != VALUE_NIL && versions_is_missing(all, at, call);
    for (; at != SCAN_NONE && c->b[call] != a->value;
         at = all->items[at].next) {
        uint32_t rival = all->items[at].call;

        if ((c->complete[rival] < c->invoke[call] ||
             (c->function[rival] == REGISTER_CAS && c->a[rival] == a->value)) &&
            !all->items[at].appends &&
            versions_is_gone(all, a->key, a->value, rival)) {
            scan_count(all->scan, (struct opportunity){
                                      PROPERTY_COMPARE_AND_SET, call, rival,
                                      a->key, all->items[at].value, a->value});
            return;
        }
    }
}

static void
versions_access(struct versions *all, uint32_t call, const struct access *a)
{
    uint32_t count = all->keys.count;
    uint32_t key = map_intern(&all->keys, map_key(a->key));

    if (key >= count) {
        ARRAY_GROW(all->newest, count, all->key_cap, 64);
        all->newest[key] = SCAN_NONE;
    }
    if (a->kind == ACCESS_READ)
        versions_read(all, all->newest[key], call, a);
    else if (a->kind == ACCESS_REFUSED)
        versions_refuse(all, all->newest[key], call, a);
    else if (a->kind != ACCESS_OTHER)
        versions_write(all, &all->newest[key], call, a);
}

void
scan_versions(struct scan *s)
{
    const struct calls *c = s->calls;
    struct versions all = {.scan = s,
                           .unused = SCAN_NONE,
                           .gone = xcalloc(SCAN_CELLS, sizeof(*all.gone))};
    struct access a;

    for (uint32_t call = 0; call < s->end; call++) {
        if (c->complete[call] == CALL_OPEN)
            continue;
        versions_enter_writes(&all, c->complete[call]);
        for (uint32_t at = 0; access_next(c, call, &at, &a);)
            versions_access(&all, call, &a);
    }
    for (uint32_t key = 0; key < all.keys.count; key++)
        while (all.newest[key] != SCAN_NONE)
            versions_retire(&all, (uint32_t)all.keys.keys[key].lo,
                            &all.newest[key]);
    map_release(&all.keys);
    free(all.newest);
    free(all.items);
    free(all.gone);
}
