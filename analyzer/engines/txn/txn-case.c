/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A problem of transactions in tables.  Tables of keys and of writes are found
 * by hashing, open addressing, at most half full; a slot holds a number plus
 * one.  The bits that a number of a write leaves free hold more of its hash.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/engines/exact.h"
#include "analyzer/engines/txn/txn-case.h"
#include "analyzer/engines/txn/txn-solve.h"
#include "analyzer/engines/txn/txn-versions.h"
#include "analyzer/engines/txn/txn-writers.h"
#include "base/arena.h"
#include "base/compare.h"

#define TXN_AHEAD 16

/* ---- tables ---- */

static uint32_t
txn_hash(uint32_t a, uint32_t b)
{
    uint64_t x = ((uint64_t)a << 32 | b) * UINT64_C(0x9e3779b97f4a7c15);

    return (uint32_t)((x ^ x >> 29) * UINT64_C(0xbf58476d1ce4e5b9) >> 32);
}

static uint32_t
txn_slots_for(uint64_t count)
{
    uint32_t slots = 64;

    while (slots < 2 * count && slots < 1u << 31) {
        slots *= 2;
    }
    return slots;
}

static bool
txn_case_more_keys(struct txn_case *t)
{
    uint32_t cap = t->key_cap == 0 ? 64 : t->key_cap * 2;
    struct txn_key *keys =
        txn_pool_grow(&t->pool, t->keys, (size_t)cap * sizeof(*keys));

    if (keys == NULL) {
        return false;
    }
    t->keys = keys;
    t->key_cap = cap;
    txn_pool_free(&t->pool, t->key_slots);
    t->key_slot_count = txn_slots_for(cap);
    t->key_slots =
        txn_pool_alloc(&t->pool, t->key_slot_count, sizeof(*t->key_slots));
    if (t->key_slots == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < t->key_count; i++) {
        uint32_t at = txn_hash(t->keys[i].number, 0) & (t->key_slot_count - 1);

        while (t->key_slots[at] != 0) {
            at = (at + 1) & (t->key_slot_count - 1);
        }
        t->key_slots[at] = i + 1;
    }
    return true;
}

/* The key's number here; TXN_NONE: no memory. */
static uint32_t
txn_case_key(struct txn_case *t, uint32_t number)
{
    if (t->key_count == t->key_cap && !txn_case_more_keys(t)) {
        return TXN_NONE;
    }
    uint32_t at = txn_hash(number, 0) & (t->key_slot_count - 1);

    while (t->key_slots[at] != 0) {
        if (t->keys[t->key_slots[at] - 1].number == number) {
            return t->key_slots[at] - 1;
        }
        at = (at + 1) & (t->key_slot_count - 1);
    }
    t->keys[t->key_count] = (struct txn_key){number, TXN_NONE};
    t->key_slots[at] = ++t->key_count;
    return t->key_count - 1;
}

/* The slot of a value of a key: empty, or with its write. */
static uint32_t *
txn_case_slot(const struct txn_case *t, uint32_t key, uint32_t value)
{
    uint32_t mask = t->write_slot_count - 1, hash = txn_hash(value, key + 1);
    uint32_t at = hash & mask;

    for (uint32_t slot; (slot = t->write_slots[at]) != 0;
         at = (at + 1) & mask) {
        const struct txn_write *w = &t->writes[(slot & mask) - 1];

        if ((slot ^ hash) <= mask && w->key == key && w->value == value) {
            break;
        }
    }
    return &t->write_slots[at];
}

void
txn_case_fetch(const struct txn_case *t, uint32_t key, uint32_t value)
{
    __builtin_prefetch(
        &t->write_slots[txn_hash(value, key + 1) & (t->write_slot_count - 1)]);
}

uint32_t
txn_case_writer(const struct txn_case *t, uint32_t key, uint32_t value)
{
    uint32_t slot = *txn_case_slot(t, key, value) & (t->write_slot_count - 1);

    return slot == 0 ? TXN_NONE : slot - 1;
}

/* Of several writes of one value one that did not fail counts; two that did not
 * cannot be told apart. */
static void
txn_case_enter(struct txn_case *t, uint32_t write)
{
    struct txn_write *w = &t->writes[write];
    uint32_t *slot = txn_case_slot(t, w->key, w->value);
    uint32_t mask = t->write_slot_count - 1;
    uint32_t entry = (txn_hash(w->value, w->key + 1) & ~mask) | (write + 1);

    if (*slot == 0) {
        *slot = entry;
        return;
    }
    struct txn_write *other = &t->writes[(*slot & mask) - 1];
    if (t->status[w->txn] == STATUS_FAILED) {
        w->ambiguous = true;
    } else if (t->status[other->txn] == STATUS_FAILED) {
        other->ambiguous = true;
        *slot = entry;
    } else {
        w->ambiguous = true;
        other->ambiguous = true;
        t->ambiguous = write;
    }
}

static void
txn_case_add_write(struct txn_case *t, uint32_t txn, uint32_t key,
                   uint32_t value)
{
    uint32_t number = t->write_count++;
    struct txn_write *w = &t->writes[number];

    *w = (struct txn_write){.key = key,
                            .value = value,
                            .txn = txn,
                            .before = TXN_NONE,
                            .final = true};
    uint32_t before = t->keys[key].last_write;
    if (before != TXN_NONE && t->writes[before].txn == txn) {
        w->before = before;
        t->writes[before].final = false;
    }
    t->keys[key].last_write = number;
}

/* Slots lie far apart, so each is fetched some writes ahead. */
static void
txn_case_enter_all(struct txn_case *t)
{
    for (uint32_t i = 0; i < t->write_count; i++) {
        if (i + TXN_AHEAD < t->write_count) {
            const struct txn_write *w = &t->writes[i + TXN_AHEAD];

            txn_case_fetch(t, w->key, w->value);
        }
        txn_case_enter(t, i);
    }
}

/* ---- reading the problem ---- */

static bool
txn_case_count(struct txn_case *t, uint64_t *ret_ops, uint64_t *ret_writes)
{
    struct txn_op op;

    *ret_ops = 0;
    *ret_writes = 0;
    for (uint32_t i = 0; i < t->txn_count; i++) {
        uint32_t call = txn_case_call(t, i);

        if (budget_expired(t->budget)) {
            return false;
        }
        for (uint32_t at = 0; txn_next(t->calls, call, &at, &op);) {
            ++*ret_ops;
            *ret_writes += op.kind != TXN_READ;
        }
        t->status[i] = t->calls->function[call] == TXN_FAILED ? STATUS_FAILED
                       : t->calls->complete[call] == CALL_OPEN
                           ? STATUS_OPEN
                           : STATUS_COMMITTED;
    }
    return *ret_ops < TXN_NODES_MAX;
}

static bool
txn_case_read(struct txn_case *t)
{
    struct txn_op op;

    for (uint32_t i = 0; i < t->txn_count; i++) {
        uint32_t call = txn_case_call(t, i);

        if (budget_expired(t->budget)) {
            return false;
        }
        t->first_op[i] = t->op_count;
        t->first_write[i] = t->write_count;
        for (uint32_t at = 0; txn_next(t->calls, call, &at, &op);) {
            uint32_t key = txn_case_key(t, op.key);

            if (key == TXN_NONE) {
                return false;
            }
            t->op_keys[t->op_count++] = key;
            if (op.kind != TXN_READ) {
                txn_case_add_write(t, i, key, op.value);
            }
        }
    }
    t->first_op[t->txn_count] = t->op_count;
    t->first_write[t->txn_count] = t->write_count;
    txn_case_enter_all(t);
    return true;
}

bool
txn_case_init(struct txn_case *t, const struct problem *p, struct budget *b,
              enum txn_level level, bool words)
{
    uint64_t ops, writes;

    memset(t, 0, sizeof(*t));
    t->problem = p;
    t->calls = p->calls;
    t->budget = b;
    t->level = level;
    t->words = words;
    t->txn_count = p->count;
    t->ambiguous = TXN_NONE;
    t->witness.anomaly = ANOMALY_NONE;
    buf_init(&t->witness.text, DECISION_HEADLINE_MAX);
    txn_pool_init(&t->pool, b);
    txn_graph_init(&t->graph, p, &t->pool);
    t->status = txn_pool_alloc(&t->pool, p->count, sizeof(*t->status));
    if (t->status == NULL || !txn_case_count(t, &ops, &writes)) {
        return false;
    }
    size_t more = (size_t)p->count + 1;
    t->first_op = txn_pool_alloc(&t->pool, more, sizeof(*t->first_op));
    t->first_write = txn_pool_alloc(&t->pool, more, sizeof(*t->first_write));
    t->named = txn_pool_alloc(&t->pool, p->count, sizeof(*t->named));
    t->op_keys = txn_pool_alloc(&t->pool, ops, sizeof(*t->op_keys));
    t->writes = txn_pool_alloc(&t->pool, writes, sizeof(*t->writes));
    t->write_slot_count = txn_slots_for(writes);
    t->write_slots =
        txn_pool_alloc(&t->pool, t->write_slot_count, sizeof(*t->write_slots));
    return !t->pool.failed && txn_case_read(t);
}

void
txn_case_clear(struct txn_case *t)
{
    struct txn_witness *w = &t->witness;

    for (uint32_t i = 0; i < w->txn_count; i++) {
        t->named[w->txns[i]] = 0;
    }
    for (uint32_t i = 0; i < w->edge_count; i++) {
        free(w->edges[i].text);
    }
    free(w->edges);
    free(w->txns);
    w->edges = NULL;
    w->txns = NULL;
    w->edge_count = 0;
    w->txn_count = 0;
    buf_reset(&w->text);
}

void
txn_case_release(struct txn_case *t)
{
    txn_case_clear(t);
    buf_release(&t->witness.text);
    txn_pool_release(&t->pool);
}

void
txn_case_give_up(const struct txn_case *t, struct decision *ret)
{
    ret->verdict = VERDICT_UNKNOWN;
    ret->advice = t->pool.failed ? ADVICE_MEMORY : ADVICE_TIME;
    snprintf(ret->reason, sizeof(ret->reason),
             t->pool.failed
                 ? "the dependencies of %u transactions need more memory than "
                   "allowed"
                 : "the time was over before the dependencies of %u "
                   "transactions were looked through",
             t->txn_count);
}

bool
txn_case_each(struct txn_case *t,
              bool (*visit)(void *engine, const struct txn_cursor *o))
{
    for (uint32_t i = 0; i < t->txn_count; i++) {
        if (budget_expired(t->budget)) {
            return false;
        }
        if (t->status[i] != STATUS_COMMITTED) {
            continue;
        }
        for (struct txn_cursor o = txn_case_ops(t, i); txn_case_next(t, &o);) {
            if (!visit(t->engine, &o)) {
                return false;
            }
        }
    }
    return true;
}

bool
txn_case_wrote(const struct txn_case *t, uint32_t txn, uint32_t key,
               uint32_t op_index)
{
    for (struct txn_cursor o = txn_case_ops(t, txn);
         txn_case_next(t, &o) && o.op_index < op_index;) {
        if (o.key == key && o.op.kind != TXN_READ) {
            return true;
        }
    }
    return false;
}

/* ---- what was found ---- */

bool
txn_case_found(struct txn_case *t, enum txn_anomaly a)
{
    if (t->catalog != NULL) {
        return txn_catalog_found(t, a);
    }
    if (a >= t->witness.anomaly || !txn_level_excludes(t->level, a)) {
        return false;
    }
    txn_case_clear(t);
    t->witness.anomaly = a;
    t->witness.order = ORDER_NONE;
    return true;
}

static uint32_t
txn_case_numbered(struct txn_case *t, uint32_t txn)
{
    struct txn_witness *w = &t->witness;

    if (t->named[txn] != 0) {
        return t->named[txn] - 1;
    }
    if ((w->txn_count & (w->txn_count - 1)) == 0) {
        size_t cap = w->txn_count == 0 ? 1 : 2 * (size_t)w->txn_count;

        w->txns = xrealloc(w->txns, cap * sizeof(*w->txns));
    }
    w->txns[w->txn_count++] = txn;
    t->named[txn] = w->txn_count;
    return w->txn_count - 1;
}

const char *
txn_case_name(struct txn_case *t, uint32_t txn, char ret[TXN_NAME_MAX])
{
    snprintf(ret, TXN_NAME_MAX, "T%u", txn_case_numbered(t, txn) + 1);
    return ret;
}

const char *
txn_case_long_name(struct txn_case *t, uint32_t txn, char ret[TXN_NAME_MAX])
{
    uint32_t line = t->calls->line[txn_case_call(t, txn)];

    txn_case_name(t, txn, ret);
    if (line != 0) {
        size_t len = strlen(ret);

        snprintf(ret + len, TXN_NAME_MAX - len, " (%s %u)",
                 calls_unit(t->calls), line);
    }
    return ret;
}

void
txn_case_unwritten(struct txn_case *t, uint32_t reader, uint32_t key,
                   uint32_t value)
{
    char name[TXN_NAME_MAX], words[64];

    if (t->txn_count != t->calls->count ||
        !txn_case_found(t, ANOMALY_UNWRITTEN_READ)) {
        return;
    }
    buf_printf(&t->witness.text, "%s observed %s in ",
               txn_case_long_name(t, reader, name),
               value_print(t->calls, value, words, sizeof(words)));
    txn_case_key_words(t, key, &t->witness.text);
    uint32_t failed = calls_failed(t->calls, t->keys[key].number, value);
    t->witness.aborted = failed != 0;
    if (failed == 0) {
        buf_puts(&t->witness.text, ", which no transaction wrote");
    } else {
        buf_printf(&t->witness.text, ", whose write had failed (%s %u)",
                   calls_unit(t->calls), failed);
    }
}

void
txn_case_key_words(const struct txn_case *t, uint32_t key, struct buf *out)
{
    char text[64];

    buf_printf(out, "key %s",
               value_print(t->calls, t->keys[key].number, text, sizeof(text)));
}

void
txn_case_words(const struct txn_case *t, uint32_t write, struct buf *out)
{
    const struct txn_write *w = &t->writes[write];
    char text[64];

    buf_printf(out, "%s to ",
               value_print(t->calls, w->value, text, sizeof(text)));
    txn_case_key_words(t, w->key, out);
}

void
txn_case_edge(struct txn_case *t, uint32_t from, uint32_t to,
              enum edge_kind kind, const char *text)
{
    struct txn_witness *w = &t->witness;

    if (w->edge_count == DECISION_EDGES_MAX) {
        return;
    }
    w->edges =
        xrealloc(w->edges, ((size_t)w->edge_count + 1) * sizeof(*w->edges));
    w->edges[w->edge_count++] = (struct edge){.from = txn_case_call(t, from),
                                              .to = txn_case_call(t, to),
                                              .kind = kind,
                                              .text = xstrdup(text)};
}

/* ---- cycles ---- */

const char *
txn_order_suffix(enum txn_order order)
{
    return order == ORDER_REAL_TIME ? "-realtime"
           : order == ORDER_SESSION ? "-process"
                                    : "";
}

static enum edge_kind
txn_edge_kind(enum txn_edge kind)
{
    switch (kind) {
    case TXN_WW:
    case TXN_UPDATE:
    case TXN_INFERRED_WW:
        return EDGE_OVERWRITE;
    case TXN_WR:
        return EDGE_OBSERVED;
    case TXN_RW:
    case TXN_INFERRED_RW:
        return EDGE_ANTI;
    default:
        return EDGE_REAL_TIME;
    }
}

/* Why there is no other place for a write. */
static void
txn_case_inferred(struct txn_case *t, const struct txn_hop *hop,
                  struct buf *out)
{
    char from[TXN_NAME_MAX], to[TXN_NAME_MAX], reader[TXN_NAME_MAX];
    bool first = hop->version >= t->write_count;

    txn_case_name(t, hop->from, from);
    txn_case_name(t, hop->to, to);
    if (hop->kind == TXN_INFERRED_RW) {
        buf_printf(out, "%s observed ", from);
        if (first) {
            buf_puts(out, "what was there first, not ");
        } else {
            txn_case_name(t, t->writes[hop->version].txn, reader);
            buf_printf(out, "%s's write of ", reader);
            txn_case_words(t, hop->version, out);
            buf_puts(out, ", which came before ");
        }
        buf_printf(out, "%s's write of ", to);
        txn_case_words(t, hop->write, out);
        return;
    }
    if (hop->reader == TXN_NONE) {
        buf_printf(out, "%s began before %s was done, and both wrote to ", from,
                   to);
        txn_case_key_words(t, t->writes[hop->write].key, out);
        return;
    }
    txn_case_name(t, hop->reader, reader);
    buf_printf(out, "%s's write of ", from);
    txn_case_words(t, hop->write, out);
    buf_printf(out, " was there when %s observed %s's write of ", reader, to);
    txn_case_words(t, hop->version, out);
}

static void
txn_case_hop(struct txn_case *t, const struct txn_hop *hop)
{
    struct buf clause;
    char from[TXN_NAME_MAX], to[TXN_NAME_MAX];

    buf_init(&clause, DECISION_HEADLINE_MAX);
    txn_case_name(t, hop->from, from);
    txn_case_name(t, hop->to, to);
    if (hop->kind == TXN_SESSION) {
        buf_printf(&clause, "client %u ran %s before %s",
                   call_client(t->calls, txn_case_call(t, hop->from)), from,
                   to);
    } else if (hop->kind == TXN_REAL_TIME) {
        buf_printf(&clause, "%s was answered before %s was invoked", from, to);
    } else if (hop->kind == TXN_INFERRED_WW || hop->kind == TXN_INFERRED_RW) {
        txn_case_inferred(t, hop, &clause);
    } else {
        t->because(t, t->engine, hop, &clause);
    }
    txn_case_edge(t, hop->from, hop->to, txn_edge_kind(hop->kind),
                  buf_text(&clause));
    txn_case_long_name(t, hop->from, from);
    txn_case_long_name(t, hop->to, to);
    buf_printf(&t->witness.text, "%s < %s because %s", from, to,
               buf_text(&clause));
    buf_release(&clause);
}

/* From the one that was invoked first. */
void
txn_case_describe(struct txn_case *t, const struct txn_cycle *cycle)
{
    const char *separator = "";
    char name[TXN_NAME_MAX];
    uint32_t first = 0;

    for (uint32_t i = 1; i < cycle->count; i++) {
        if (cycle->hops[i].from < cycle->hops[first].from) {
            first = i;
        }
    }
    for (uint32_t i = 0; i < cycle->count; i++) {
        const struct txn_hop *hop = &cycle->hops[(first + i) % cycle->count];

        txn_case_name(t, hop->from, name);
    }
    for (uint32_t i = 0; i < cycle->count; i++) {
        const struct txn_hop *hop = &cycle->hops[(first + i) % cycle->count];

        if (hop->kind == TXN_ASSUMED_WW) {
            continue;
        }
        buf_puts(&t->witness.text, separator);
        separator = "; ";
        txn_case_hop(t, hop);
        if (t->status[hop->from] == STATUS_SEEN) {
            t->seen_by(t, t->engine, hop->from);
        }
    }
}

static uint32_t
txn_cycle_antis(const struct txn_cycle *cycle)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < cycle->count; i++) {
        count += cycle->hops[i].kind == TXN_RW;
    }
    return count;
}

/* An order contains those before it. */
unsigned
txn_case_kinds(enum txn_level level, enum txn_order order)
{
    enum txn_base base = txn_level_info(level)->base;

    return TXN_BIT(TXN_WW) |
           (base >= BASE_READ_COMMITTED ? TXN_BIT(TXN_WR) : 0) |
           (base >= BASE_PREFIX ? TXN_BIT(TXN_RW) : 0) |
           (base >= BASE_SNAPSHOT ? TXN_BIT(TXN_UPDATE) : 0) |
           (order >= ORDER_SESSION ? TXN_BIT(TXN_SESSION) : 0) |
           (order == ORDER_REAL_TIME ? TXN_BIT(TXN_REAL_TIME) : 0);
}

struct txn_search
txn_case_search(const struct txn_case *t, const struct txn_components *all,
                enum txn_anomaly a, enum txn_order order)
{
    static const unsigned data[ANOMALY_COUNT] = {
        [ANOMALY_G0] = TXN_BIT(TXN_WW),
        [ANOMALY_G1C] = TXN_BIT(TXN_WW) | TXN_BIT(TXN_WR),
        [ANOMALY_G_NONADJACENT] = TXN_DATA | TXN_BIT(TXN_UPDATE),
        [ANOMALY_G2_ITEM] = TXN_DATA | TXN_BIT(TXN_UPDATE),
    };
    bool prefix = txn_level_info(t->level)->base == BASE_PREFIX;

    return (struct txn_search){
        .graph = &t->graph,
        .kinds = txn_case_kinds(t->level, order) &
                 (data[a] | TXN_BIT(TXN_SESSION) | TXN_BIT(TXN_REAL_TIME)),
        .walk = a != ANOMALY_G_NONADJACENT ? WALK_ANY
                : prefix                   ? WALK_PREFIX
                                           : WALK_APART,
        .within = all->of,
    };
}

/*
 * Looks for cycles of one kind.  Of those with anti-dependencies apart one with
 * a single one is preferred, if it can be had.  False: give up.
 */
static bool
txn_case_stage(struct txn_case *t, const struct txn_components *all,
               enum txn_anomaly a, enum txn_order order, bool *ret_found)
{
    struct txn_search s = txn_case_search(t, all, a, order);
    struct txn_components found = {0};
    struct txn_cycle cycle = {0}, single = {0};
    bool whole = txn_graph_scc(&s, &found);

    *ret_found = whole && found.count > 0;
    if (*ret_found) {
        whole = txn_graph_cycle(&s, &found, &cycle);
    }
    if (whole && *ret_found && s.walk == WALK_APART) {
        s.walk = WALK_SINGLE;
        whole = txn_cycle_antis(&cycle) <= 1 ||
                txn_graph_cycle(&s, &found, &single);
    }
    txn_pool_free(&t->pool, found.of);
    if (single.count > 0 || txn_cycle_antis(&cycle) <= 1) {
        a = a == ANOMALY_G_NONADJACENT ? ANOMALY_G_SINGLE : a;
    }
    /* Cycles of an order are worse than nothing, whatever their kind. */
    if (whole && cycle.count > 0 &&
        (order != ORDER_NONE ? t->witness.anomaly == ANOMALY_NONE
                             : txn_case_found(t, a))) {
        t->witness.anomaly = a;
        t->witness.order = order;
        txn_case_describe(t, single.count > 0 ? &single : &cycle);
        buf_puts(&t->witness.text, ": a contradiction");
    }
    free(cycle.hops);
    free(single.hops);
    return whole;
}

/* The kinds from the worst on, until one is there. */
static bool
txn_case_stages(struct txn_case *t, const struct txn_components *all)
{
    static const enum txn_anomaly kinds[] = {
        ANOMALY_G0, ANOMALY_G1C, ANOMALY_G_NONADJACENT, ANOMALY_G2_ITEM};
    const struct txn_level_info *level = txn_level_info(t->level);
    bool found = false;

    for (unsigned order = ORDER_NONE; order <= level->order; order++) {
        for (unsigned i = 0; i < ARRAY_LEN(kinds) && !found; i++) {
            if (txn_level_excludes(t->level, kinds[i]) &&
                !txn_case_stage(t, all, kinds[i], (enum txn_order)order,
                                &found)) {
                return false;
            }
        }
    }
    return true;
}

/* Looks for the worst cycle that the level excludes.  False: give up. */
static bool
txn_case_cycles(struct txn_case *t)
{
    struct txn_components all = {0};
    struct txn_search s = {
        .graph = &t->graph,
        .kinds = txn_case_kinds(t->level, txn_level_info(t->level)->order),
        .walk = WALK_ANY};
    bool whole =
        txn_graph_scc(&s, &all) && (all.count == 0 || txn_case_stages(t, &all));

    txn_pool_free(&t->pool, all.of);
    return whole;
}

/* The kind of a cycle of all that is known and inferred. */
enum txn_anomaly
txn_case_kind(const struct txn_cycle *cycle, enum txn_order *order)
{
    enum txn_anomaly a = ANOMALY_G_SINGLE;
    uint32_t antis = 0;

    for (uint32_t i = 0; i < cycle->count; i++) {
        enum txn_edge kind = cycle->hops[i].kind;
        enum txn_edge next = cycle->hops[(i + 1) % cycle->count].kind;
        bool anti = kind == TXN_RW || kind == TXN_INFERRED_RW;

        if (kind == TXN_REAL_TIME) {
            *order = ORDER_REAL_TIME;
        } else if (kind == TXN_SESSION && *order == ORDER_NONE) {
            *order = ORDER_SESSION;
        }
        antis += anti;
        if (anti && antis > 1 && a == ANOMALY_G_SINGLE) {
            a = ANOMALY_G_NONADJACENT;
        }
        if (anti && cycle->count > 1 &&
            (next == TXN_RW || next == TXN_INFERRED_RW)) {
            a = ANOMALY_G2_ITEM;
        }
    }
    return a;
}

void
txn_case_cycle(struct txn_case *t, const struct txn_cycle *cycle,
               const struct txn_cycle *other)
{
    struct buf *text = &t->witness.text;
    enum txn_order order = ORDER_NONE;
    enum txn_anomaly a = txn_case_kind(cycle, &order);
    char name[TXN_NAME_MAX];

    if (other != NULL && txn_case_kind(other, &order) > a) {
        a = txn_case_kind(other, &order);
    }
    if (txn_level_info(t->level)->base < BASE_PREFIX) {
        a = txn_level_info(t->level)->base == BASE_CAUSAL
                ? ANOMALY_CAUSALITY
                : ANOMALY_FRACTURED_READ;
    }
    if (!txn_case_found(t, a)) {
        return;
    }
    t->witness.order = order;
    for (uint32_t i = 0; other != NULL && i < cycle->count; i++) {
        const struct txn_hop *hop = &cycle->hops[i];

        if (hop->kind == TXN_ASSUMED_WW) {
            buf_printf(text, "if %s's write of ",
                       txn_case_name(t, hop->from, name));
            txn_case_words(t, hop->write, text);
            buf_printf(text,
                       " came before %s's: ", txn_case_name(t, hop->to, name));
        }
    }
    txn_case_describe(t, cycle);
    if (other != NULL) {
        buf_puts(text, "; if behind it: ");
        txn_case_describe(t, other);
    }
    buf_puts(text, ": a contradiction");
    /* What was inferred may rest on any of them. */
    for (uint32_t i = 0; i < t->txn_count; i++) {
        txn_case_name(t, i, name);
    }
}

/* ---- the decision ---- */

/* The headline is only the example until txn_decide completes it. */
static void
txn_case_name_anomaly(const struct txn_case *t, struct decision *ret)
{
    const struct txn_witness *w = &t->witness;

    ret->anomaly = w->anomaly == ANOMALY_UNWRITTEN_READ && w->aborted
                       ? FOUND_ABORTED_READ
                       : txn_anomaly_found(w->anomaly);
    ret->txn.suffix = txn_order_suffix(w->order);
    ret->txn.named = xcalloc((size_t)w->txn_count + 1, sizeof(*ret->txn.named));
    ret->txn.named_count = w->txn_count;
    for (uint32_t i = 0; i < w->txn_count; i++) {
        ret->txn.named[i] = txn_case_call(t, w->txns[i]);
    }
    anomaly_say(ret->headline, sizeof(ret->headline), "%.*s%s",
                (int)w->text.len -
                    (w->text.truncated && w->text.len > 3 ? 3 : 0),
                buf_text(&w->text), w->text.truncated ? "..." : "");
}

/* INVALID from the witness. */
static void
txn_case_invalid(struct txn_case *t, struct decision *ret)
{
    struct txn_witness *w = &t->witness;

    decision_release(ret);
    *ret = (struct decision){.verdict = VERDICT_INVALID};
    txn_case_name_anomaly(t, ret);
    ret->core = TAKE(w->txns);
    ret->core_count = w->txn_count;
    w->txn_count = 0;
    for (uint32_t i = 0; i < ret->core_count; i++) {
        ret->core[i] = txn_case_call(t, ret->core[i]);
    }
    qsort(ret->core, ret->core_count, sizeof(*ret->core), compare_u32);
    ret->edges = TAKE(w->edges);
    ret->edge_count = w->edge_count;
    w->edge_count = 0;
}

/* Where real time told which writer a read saw, the anomaly rests on that, and
 * on the transactions that overwrote the others. */
static void
txn_case_by_time(struct txn_case *t)
{
    if (t->writers == NULL || !t->writers->by_time) {
        return;
    }
    t->witness.order = ORDER_REAL_TIME;
    for (uint32_t i = 0; i < t->txn_count; i++) {
        txn_case_numbered(t, i);
    }
}

/* The order in which sessions ran always helps to find one. */
static bool
txn_case_finish(struct txn_case *t)
{
    enum txn_order order = txn_level_info(t->level)->order;
    bool *takes_part = txn_pool_alloc(&t->pool, t->txn_count, sizeof(bool));
    bool whole = takes_part != NULL;

    for (uint32_t i = 0; whole && i < t->txn_count; i++) {
        takes_part[i] = t->status[i] == STATUS_COMMITTED;
    }
    whole =
        whole && txn_graph_finish(&t->graph, takes_part,
                                  order == ORDER_NONE ? ORDER_SESSION : order);
    txn_pool_free(&t->pool, takes_part);
    return whole;
}

bool
txn_case_judge(struct txn_case *t, const struct txn_reads *reads,
               struct decision *ret)
{
    bool orders = txn_level_info(t->level)->base >= BASE_READ_COMMITTED;

    if (!txn_versions_add(t, reads) || !txn_case_finish(t)) {
        return false;
    }
    if (t->catalog != NULL) {
        ret->verdict = VERDICT_INVALID;
        return txn_catalog_cycles(t);
    }
    if (orders && t->witness.anomaly == ANOMALY_NONE) {
        if (!txn_solve(t, reads, ret)) {
            return false;
        }
        if (ret->verdict != VERDICT_INVALID || !t->words) {
            return true;
        }
    }
    /* It is invalid: the worst that can be shown. */
    if (!txn_case_cycles(t)) {
        return false;
    }
    if (orders && t->witness.anomaly == ANOMALY_NONE) {
        txn_infer(t, reads,
                  txn_case_kinds(t->level, txn_level_info(t->level)->order));
    }
    if (t->witness.anomaly != ANOMALY_NONE) {
        txn_case_by_time(t);
        txn_case_invalid(t, ret);
    } else if (!orders) {
        ret->verdict = VERDICT_VALID;
    }
    return true;
}

void
txn_case_valid(const struct txn_case *t, const uint32_t *order, uint32_t count,
               struct decision *ret)
{
    uint32_t wrong;

    ret->verdict = VERDICT_VALID;
    ret->order = xcalloc((size_t)count + 1, sizeof(*ret->order));
    for (uint32_t i = 0; i < count; i++) {
        if (t->status[order[i]] == STATUS_COMMITTED ||
            t->status[order[i]] == STATUS_SEEN) {
            ret->order[ret->order_count++] = txn_case_call(t, order[i]);
        }
    }
    if (!txn_replay(t->problem, t->level, ret, t->budget, &wrong)) {
        decision_release(ret);
        *ret = (struct decision){.verdict = VERDICT_UNKNOWN,
                                 .internal = !budget_expired(t->budget)};
        snprintf(ret->reason, sizeof(ret->reason),
                 "internal: the order that was found does not replay (%s "
                 "%u); please report this history",
                 calls_unit(t->calls), t->calls->line[wrong]);
        if (budget_expired(t->budget)) {
            txn_case_give_up(t, ret);
        }
    }
}
