/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where real time counts most writers of a value are out of the question: those
 * invoked after the read was answered, and those that a transaction of the part
 * had overwritten before the read began.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/engines/exact.h"
#include "analyzer/engines/txn/txn-writers.h"
#include "base/compare.h"

void
txn_writers_init(struct txn_writers *w, const struct txn_case *whole)
{
    w->all = xcalloc((size_t)whole->write_count + 1, sizeof(*w->all));
    for (uint32_t i = 0; i < whole->write_count; i++) {
        const struct txn_write *write = &whole->writes[i];
        struct id128 id = {whole->keys[write->key].number, write->value};

        if (whole->status[write->txn] != STATUS_FAILED) {
            uint32_t *last = map_put(&w->last, id);

            w->all[i] =
                (struct txn_writer){txn_case_call(whole, write->txn), *last};
            *last = i;
        }
    }
}

void
txn_writers_release(struct txn_writers *w)
{
    map_release(&w->last);
    free(w->all);
}

/* What was answered before this rank the read cannot have seen any more. */
static uint32_t
writers_overwritten(const struct txn_case *t, const struct txn_cursor *read)
{
    const struct calls *c = t->calls;
    uint32_t begins = c->invoke[txn_case_call(t, read->txn)], rank = 0;

    if (txn_level_info(t->level)->base < BASE_READ_ATOMIC) {
        return 0;
    }
    budget_spend(t->budget, t->first_write[read->txn] / 16);
    for (uint32_t i = t->first_write[read->txn]; i-- > 0 && rank == 0;) {
        uint32_t txn = t->writes[i].txn, call = txn_case_call(t, txn);

        if (t->writes[i].key == read->key &&
            t->status[txn] == STATUS_COMMITTED && c->complete[call] < begins) {
            rank = c->invoke[call];
        }
    }
    return rank;
}

bool
txn_writers_lack(const struct txn_writers *w, const struct txn_case *part,
                 const struct txn_cursor *read)
{
    const struct problem *p = part->problem;
    const struct calls *c = part->calls;
    struct id128 id = {read->op.key,
                       read->op.count == 0 ? VALUE_NIL : read->op.elements[0]};
    uint32_t at = map_get(&w->last, id), from = 0, until = CALL_OPEN;

    if (at != MAP_NONE && w->by_time) {
        from = writers_overwritten(part, read);
        until = c->complete[txn_case_call(part, read->txn)];
    }
    for (; at != MAP_NONE; at = w->all[at].before) {
        uint32_t call = w->all[at].call;

        budget_spend(part->budget, 1);
        if (c->invoke[call] < until && c->complete[call] >= from &&
            bsearch(&call, p->members, p->count, sizeof(call), compare_u32) ==
                NULL) {
            return true;
        }
    }
    return false;
}
