/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs the engine once more over the whole history. It keeps the first example
 * of each anomaly that has no cycle. Then each search for cycles gives the
 * shortest one through every transaction, and the shortest of each type is
 * kept. A type whose cycles are never the shortest through one of their
 * transactions is missed.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "analyzer/engines/txn/txn-catalog.h"
#include "analyzer/engines/txn/txn-lost.h"
#include "analyzer/engines/txn/txn-run.h"

#define CATALOG_HOPS_MAX 12          /* longer cycles explain nothing */
#define CATALOG_STEPS_MAX (1u << 20) /* edges that one search follows */
#define CATALOG_TEXT_MAX 4096

struct txn_catalog {
    struct catalog_entry {
        struct result_anomaly *example;
        uint32_t hops;       /* 0: the anomaly has no cycle */
        uint32_t first_line; /* on which its first example was complete */
    } entries[ORDER_REAL_TIME + 1][ANOMALY_COUNT];
};

static struct result_call
catalog_transaction(const struct calls *c, uint32_t call)
{
    CLEANUP(buf_release) struct buf text = {.max = CATALOG_TEXT_MAX};

    model_describe(c, call, &text);
    return (struct result_call){.line = c->line[call],
                                .client = call_client(c, call),
                                .text = result_text(buf_text(&text))};
}

/* Returns the n of the call's name Tn. */
static int64_t
catalog_number(const struct txn_case *t, uint32_t call)
{
    for (uint32_t i = 0; i < t->witness.txn_count; i++)
        if (txn_case_call(t, t->witness.txns[i]) == call)
            return (int64_t)i + 1;
    return 0;
}

/* Moves the witness into the catalog. */
static void
catalog_keep(struct txn_case *t, uint32_t hops)
{
    struct txn_witness *w = &t->witness;
    struct catalog_entry *entry;
    struct result_anomaly *example;

    if (w->anomaly == ANOMALY_NONE)
        return;
    example = xcalloc(1, sizeof(*example));
    for (uint32_t i = 0; i < w->txn_count; i++)
        *LIST_NEW(example->transactions) =
            catalog_transaction(t->calls, txn_case_call(t, w->txns[i]));
    for (uint32_t i = 0; i < w->edge_count; i++)
        *LIST_NEW(example->edges) = (struct result_edge){
            .from = catalog_number(t, w->edges[i].from),
            .to = catalog_number(t, w->edges[i].to),
            .kind = xstrdup(edge_kind_name(w->edges[i].kind))};
    entry = &t->catalog->entries[w->order][w->anomaly];
    for (uint32_t i = 0; entry->example == NULL && i < w->txn_count; i++) {
        uint32_t call = txn_case_call(t, w->txns[i]);
        uint32_t end = MAX(t->calls->line[call], t->calls->end_line[call]);

        entry->first_line = MAX(entry->first_line, end);
    }
    schema_free(&result_anomaly_schema, entry->example);
    entry->hops = hops;
    entry->example = example;
    example->type = xasprintf("%s%s", txn_anomaly_name(w->anomaly),
                              txn_order_suffix(w->order));
    example->text = result_text(buf_text(&w->text));
    example->first_line = entry->first_line;
    txn_case_clear(t);
    w->anomaly = ANOMALY_NONE;
    w->order = ORDER_NONE;
}

bool
txn_catalog_found(struct txn_case *t, enum txn_anomaly a)
{
    catalog_keep(t, 0);
    if (t->catalog->entries[ORDER_NONE][a].example != NULL ||
        !txn_level_excludes(t->level, a))
        return false;
    t->witness.anomaly = a;
    return true;
}

static void
catalog_visit(void *arg, const struct txn_cycle *cycle)
{
    struct txn_case *t = arg;
    enum txn_order order = ORDER_NONE;
    enum txn_anomaly a = txn_case_kind(cycle, &order);
    const struct catalog_entry *entry;
    unsigned kinds = 0;

    if (cycle->count > CATALOG_HOPS_MAX)
        return;
    for (uint32_t i = 0; i < cycle->count; i++) {
        kinds |= TXN_BIT(cycle->hops[i].kind);
        /* A walk with a state may pass a transaction twice. */
        for (uint32_t k = 0; k < i; k++)
            if (cycle->hops[k].from == cycle->hops[i].from)
                return;
    }
    if ((kinds & (TXN_BIT(TXN_RW) | TXN_BIT(TXN_UPDATE))) == 0)
        a = (kinds & TXN_BIT(TXN_WR)) != 0 ? ANOMALY_G1C : ANOMALY_G0;
    entry = &t->catalog->entries[order][a];
    if (entry->example != NULL && entry->hops <= cycle->count)
        return;
    t->witness.anomaly = a;
    t->witness.order = order;
    txn_case_describe(t, cycle);
    catalog_keep(t, cycle->count);
}

static bool
catalog_search(struct txn_case *t, const struct txn_components *all,
               enum txn_anomaly a, enum txn_order order)
{
    struct txn_search s = txn_case_search(t, all, a, order);
    struct txn_components found = {0};
    bool whole =
        txn_graph_scc(&s, &found) &&
        (found.count == 0 ||
         txn_graph_cycles(&s, &found, CATALOG_STEPS_MAX, catalog_visit, t));

    txn_pool_free(&t->pool, found.of);
    return whole;
}

bool
txn_catalog_cycles(struct txn_case *t)
{
    static const enum txn_anomaly kinds[] = {
        ANOMALY_G0, ANOMALY_G1C, ANOMALY_G_NONADJACENT, ANOMALY_G2_ITEM};
    enum txn_order last = txn_level_info(t->level)->order;
    struct txn_search s = {.graph = &t->graph,
                           .kinds = txn_case_kinds(t->level, last),
                           .walk = WALK_ANY};
    struct txn_components all = {0};
    bool whole = txn_graph_scc(&s, &all);

    catalog_keep(t, 0);
    for (unsigned order = ORDER_NONE; order <= last; order++)
        for (unsigned i = 0; i < ARRAY_LEN(kinds); i++)
            if (whole && all.count > 0 &&
                txn_level_excludes(t->level, kinds[i]))
                whole =
                    catalog_search(t, &all, kinds[i], (enum txn_order)order);
    txn_pool_free(&t->pool, all.of);
    return whole;
}

/* The verdict may rest on inferred edges, which the searches here lack. */
static void
catalog_add_verdict(struct result_anomalies *all, const struct decision *d)
{
    CLEANUP_FREE char *type = NULL;
    struct result_anomaly *first;

    if (d->txn.suffix == NULL)
        return;
    type =
        xasprintf("%s%s", anomaly_info(d->anomaly)->signature, d->txn.suffix);
    if (result_anomaly(all, type) != NULL)
        return;
    first = LIST_NEW(*all);
    memmove(all->items + 1, all->items, (all->count - 1) * sizeof(*all->items));
    all->items[0] = first;
    first->type = TAKE(type);
    first->text =
        result_text(d->headline + strnlen(d->headline, d->txn.example_at));
}

struct result_anomalies *
txn_catalog(const struct calls *c, const struct decision *verdict,
            struct budget *b)
{
    CLEANUP(txn_lost_release) struct txn_lost lost = {0};
    CLEANUP_FREE uint32_t *lists = NULL;
    struct calls rest = *c;
    struct problem whole = {&rest, NULL, c->count, VALUE_ABSENT};
    txn_judge *judge = strncmp(c->model->name, "list-append", 11) == 0
                           ? list_append_judge
                           : rw_register_judge;
    struct decision d = {.verdict = VERDICT_UNKNOWN};
    struct txn_catalog catalog = {0};
    struct result_anomalies *ret = xcalloc(1, sizeof(*ret));
    struct txn_case t;

    if (verdict->anomaly == FOUND_LOST && txn_lost_find(&whole, b, &lost))
        rest.lists = lists = txn_lost_erase(c, &lost);
    if (txn_case_init(&t, &whole, b, txn_level_of(c->model), true)) {
        t.catalog = &catalog;
        t.witness.text.max = CATALOG_TEXT_MAX;
        judge(&t, &d);
        catalog_keep(&t, 0);
    }
    txn_case_release(&t);
    decision_release(&d);
    for (unsigned order = ORDER_NONE; order <= ORDER_REAL_TIME; order++)
        for (unsigned a = 0; a < ANOMALY_COUNT; a++)
            if (catalog.entries[order][a].example != NULL)
                LIST_ADD(*ret, catalog.entries[order][a].example);
    catalog_add_verdict(ret, verdict);
    return ret;
}
