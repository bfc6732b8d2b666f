/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/calls/versions.h"
#include "analyzer/engines/txn/txn-versions.h"
#include "base/compare.h"

struct version {
    uint64_t position;
    uint32_t key, txn;
};

COMPARATOR(version_compare, struct version, ASC(key) || ASC(position));

static struct version
version_of(const struct txn_case *t, uint32_t write)
{
    const struct txn_write *w = &t->writes[write];

    return (struct version){w->final && t->status[w->txn] == STATUS_COMMITTED
                                ? t->calls->position[txn_case_call(t, w->txn)]
                                : RECORD_POSITION_NONE,
                            w->key, w->txn};
}

/* Adds edges from a transaction to the writers of the version after 'v'. */
static bool
versions_link(struct txn_case *t, const struct version *all, uint32_t count,
              struct version v, uint32_t from, enum txn_edge kind)
{
    uint32_t next = LOWER_BOUND(count, i, version_compare(&all[i], &v) <= 0);

    for (uint32_t i = next; i < count && all[i].key == v.key &&
                            all[i].position == all[next].position;
         i++)
        if (budget_expired(t->budget) ||
            !txn_graph_add(&t->graph, from, all[i].txn, kind))
            return false;
    return true;
}

bool
txn_versions_add(struct txn_case *t, const struct txn_reads *reads)
{
    bool antis = reads->versions != NULL &&
                 txn_level_info(t->level)->base >= BASE_PREFIX;
    uint32_t count = 0;

    if (t->calls->reading.version_order == NULL)
        return true;
    struct version *all =
        txn_pool_alloc(&t->pool, t->write_count + 1ul, sizeof(*all));
    bool whole = true;

    if (all == NULL)
        return false;
    for (uint32_t i = 0; i < t->write_count; i++) {
        all[count] = version_of(t, i);
        count += all[count].position != RECORD_POSITION_NONE;
    }
    qsort(all, count, sizeof(*all), version_compare);
    for (uint32_t i = 0; whole && i < count; i++)
        whole = versions_link(t, all, count, all[i], all[i].txn, TXN_WW);
    for (uint32_t txn = 0; antis && txn < t->txn_count; txn++)
        for (uint32_t op = t->first_op[txn]; whole && op < t->first_op[txn + 1];
             op++) {
            uint32_t write = reads->versions[op];

            if (write < t->write_count &&
                (reads->same == NULL || reads->same[write] == write))
                whole = versions_link(t, all, count, version_of(t, write), txn,
                                      TXN_RW);
        }
    txn_pool_free(&t->pool, all);
    return whole;
}

/* Returns the transaction's write that follows this one, or TXN_NONE. */
static uint32_t
versions_later(const struct txn_case *t, uint32_t write, uint32_t txn)
{
    struct version earlier = version_of(t, write);

    for (uint32_t i = t->first_write[txn]; i < t->first_write[txn + 1]; i++) {
        struct version v = version_of(t, i);

        if (v.key == earlier.key && v.position != RECORD_POSITION_NONE &&
            v.position > earlier.position)
            return i;
    }
    return TXN_NONE;
}

static void
versions_describe(struct txn_case *t, uint32_t write, struct buf *out)
{
    char name[TXN_NAME_MAX], text[VERSIONS_TEXT_SIZE];

    buf_printf(out, "%s's write of ",
               txn_case_name(t, t->writes[write].txn, name));
    txn_case_words(t, write, out);
    buf_printf(out, " (%s %s)", t->calls->reading.version_order,
               versions_text(t->calls, version_of(t, write).position, text));
}

bool
txn_versions_because(struct txn_case *t, const struct txn_hop *hop,
                     struct buf *out)
{
    char name[TXN_NAME_MAX];

    for (struct txn_cursor o = txn_case_ops(t, hop->from);
         t->calls->reading.version_order != NULL && txn_case_next(t, &o);) {
        uint32_t write = hop->kind == TXN_WW ? o.write_index
                         : o.op.count == 1
                             ? txn_case_writer(t, o.key, o.op.elements[0])
                             : TXN_NONE;
        uint32_t later =
            write == TXN_NONE ? TXN_NONE : versions_later(t, write, hop->to);

        if (later == TXN_NONE)
            continue;
        if (hop->kind != TXN_WW)
            buf_printf(out, "%s observed ", txn_case_name(t, hop->from, name));
        versions_describe(t, write, out);
        buf_puts(out, hop->kind == TXN_WW ? " precedes " : ", which precedes ");
        versions_describe(t, later, out);
        return true;
    }
    return false;
}
