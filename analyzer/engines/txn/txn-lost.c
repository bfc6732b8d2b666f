/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/engines/txn/txn-lost.h"

/* The last read of a list, and the last transaction whose append it shows. */
struct last_read {
    const uint32_t *elements;
    uint32_t count, reader, writer;
};

static bool
lost_note_read(void *engine, const struct txn_cursor *o)
{
    struct last_read *reads = engine;

    if (o->op.kind == TXN_READ && o->op.known)
        reads[o->key] =
            (struct last_read){o->op.elements, o->op.count, o->txn, 0};
    return true;
}

static void
lost_mark_shown(const struct txn_case *t, uint32_t key, struct last_read *read,
                bool *shown)
{
    for (uint32_t i = 0; i < read->count; i++) {
        uint32_t write = txn_case_writer(t, key, read->elements[i]);

        if (write == TXN_NONE)
            continue;
        const struct txn_write *w = &t->writes[write];

        shown[write] = true;
        if (!w->ambiguous && t->status[w->txn] != STATUS_FAILED &&
            w->txn > read->writer)
            read->writer = w->txn;
    }
}

bool
txn_lost_find(const struct problem *p, struct budget *b, struct txn_lost *ret)
{
    const struct calls *c = p->calls;
    CLEANUP(txn_case_release) struct txn_case t;

    if (!txn_case_init(&t, p, b, txn_level_of(c->model), false))
        return false;
    struct last_read *reads = t.engine =
        txn_pool_alloc(&t.pool, t.key_count, sizeof(*reads));
    bool *shown = txn_pool_alloc(&t.pool, t.write_count, sizeof(*shown));

    if (t.pool.failed || !txn_case_each(&t, lost_note_read))
        return false;
    for (uint32_t key = 0; key < t.key_count; key++)
        lost_mark_shown(&t, key, &reads[key], shown);
    for (uint32_t i = t.write_count; i-- > 0;) {
        const struct txn_write *w = &t.writes[i];
        uint32_t writer = txn_case_call(&t, w->txn);
        uint32_t later = txn_case_call(&t, reads[w->key].writer);

        if (shown[i] || w->ambiguous || t.status[w->txn] != STATUS_COMMITTED ||
            c->complete[writer] >= c->invoke[later])
            continue;
        *ret = (struct txn_lost){
            ret->appends, t.keys[w->key].number,
            w->value,     writer,
            later,        txn_case_call(&t, reads[w->key].reader)};
        map_intern(&ret->appends, (struct id128){ret->key, ret->value});
    }
    return ret->appends.count > 0;
}

void
txn_lost_release(struct txn_lost *lost)
{
    map_release(&lost->appends);
}

static bool
lost_has(const struct txn_lost *lost, uint32_t key, uint32_t value)
{
    return map_get(&lost->appends, (struct id128){key, value}) != MAP_NONE;
}

uint32_t *
txn_lost_erase(const struct calls *c, const struct txn_lost *lost)
{
    uint32_t *lists = xcalloc(c->list_count + 1ul, sizeof(*lists));
    CLEANUP(map_release) struct map keys = {0};
    struct txn_op op;

    for (uint32_t i = 0; i < lost->appends.count; i++)
        map_intern(&keys, map_key(lost->appends.keys[i].hi));
    for (uint32_t call = 0; call < c->count; call++) {
        uint32_t *words = &lists[c->list[call] + 1], kept = 0;

        for (uint32_t at = 0, from = 0; txn_next(c, call, &at, &op);
             from = at) {
            bool affected = map_get(&keys, map_key(op.key)) != MAP_NONE;
            uint32_t *head = words + kept;

            if (affected && lost_has(lost, op.key, op.value))
                continue;
            memcpy(head, call_list(c, call) + from, 3 * sizeof(*head));
            kept += 3;
            for (uint32_t i = 0; i < op.count; i++)
                if (affected && lost_has(lost, op.key, op.elements[i]))
                    head[2]--;
                else
                    words[kept++] = op.elements[i];
        }
        words[-1] = kept;
    }
    return lists;
}
