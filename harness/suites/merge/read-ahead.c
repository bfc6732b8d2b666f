/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>

#include "harness/suites/merge/read-ahead.h"

static void *
read_ahead_load(void *arg)
{
    struct ledger_loader *l = arg;

    l->digest = merge_part_load_ledger(l->part, &l->ledger);
    return NULL;
}

struct digest
read_ahead_next(struct read_ahead *r, struct ledger *ret)
{
    struct ledger_loader *l;

    assert(r->taken < r->merge->part_count);
    while (r->started < r->merge->part_count &&
           r->started < r->taken + READ_AHEAD_PARTS) {
        l = &r->loaders[r->started % READ_AHEAD_PARTS];
        *l = (struct ledger_loader){.part = &r->merge->parts[r->started++]};
        l->threaded = pthread_create(&l->thread, NULL, read_ahead_load, l) == 0;
    }
    l = &r->loaders[r->taken++ % READ_AHEAD_PARTS];
    if (l->threaded)
        pthread_join(l->thread, NULL);
    else
        read_ahead_load(l);
    *ret = l->ledger;
    return l->digest;
}
