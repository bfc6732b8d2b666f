/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions that read and write registers, at best each value of a key once
 * (Kingsbury and Alvaro, Elle, VLDB 2020, 4.2 and later).  Registers do not
 * show the order of their versions; three things are known of it: what was
 * there first came first, who read a version and replaced it made the next one,
 * and a reader comes behind the writer.  analyzer/engines/README.md says what
 * follows and why.
 *
 * A history without a cycle is not yet explained: an order is searched for
 * within the dependencies (txn-solve.h), which also finds out who wrote what
 * several have written.
 */
#include "config.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/engines/txn/txn-run.h"
#include "analyzer/engines/txn/txn-solve.h"
#include "analyzer/engines/txn/txn-versions.h"
#include "analyzer/engines/txn/txn-writers.h"

#define REGISTERS_AHEAD 24

/* Per key. */
struct registers_key {
    uint32_t writes;   /* first of a list through 'next', of what happened */
    uint32_t skip;     /* virtual node before all of these, or TXN_NONE */
    uint32_t nil_read; /* a transaction that read what was there first */
    /* What the transaction that is looked at did to it. */
    uint32_t txn;
    bool read, wrote;
    uint32_t version; /* it read first; TXN_NONE: nothing follows from it */
    uint32_t value;   /* it should read now */
};

struct registers {
    struct txn_case *t;
    struct registers_key *keys;
    uint32_t *shown;    /* per read: the version, or one of those with its
                           value; TXN_NONE: nobody here wrote it */
    uint32_t *versions; /* per micro-operation, and */
    uint32_t *same;     /* per version: txn-solve.h */
    uint32_t *updaters; /* per version: who read and replaced it */
    uint32_t *next;     /* per write */
    bool antis;         /* the level has a use for anti-dependencies */
    bool repeats;       /* some versions have the same value */
};

/* ---- what reads tell ---- */

static void
registers_edge_found(struct registers *r, uint32_t reader, uint32_t write,
                     enum txn_anomaly a, const char *what)
{
    struct txn_case *t = r->t;
    struct buf *text = &t->witness.text;
    char name[TXN_NAME_MAX], other[TXN_NAME_MAX];
    uint32_t writer = t->writes[write].txn;

    if (!txn_case_found(t, a)) {
        return;
    }
    txn_case_long_name(t, writer, other);
    txn_case_long_name(t, reader, name);
    buf_printf(text, "%s observed %s's write of ", name, other);
    txn_case_words(t, write, text);
    buf_puts(text, what);
    if (writer != reader) {
        txn_case_edge(t, writer, reader, EDGE_OBSERVED, buf_text(text));
    }
}

static void
registers_internal(struct registers *r, const struct txn_cursor *o,
                   const struct registers_key *k, uint32_t value)
{
    struct txn_case *t = r->t;
    struct buf *text = &t->witness.text;
    char name[TXN_NAME_MAX], words[2][64];

    if (!txn_case_found(t, ANOMALY_INTERNAL)) {
        return;
    }
    buf_printf(text, "%s read ", txn_case_long_name(t, o->txn, name));
    txn_case_key_words(t, o->key, text);
    value_print(t->calls, value, words[0], sizeof(words[0]));
    value_print(t->calls, k->value, words[1], sizeof(words[1]));
    buf_printf(text, " as %s after it had %s %s itself", words[0],
               k->wrote ? "written" : "read", words[1]);
}

/* The version that a read shows where no other has its value, else TXN_NONE. */
static uint32_t
registers_only(const struct registers *r, const struct txn_cursor *o)
{
    uint32_t version = r->shown[o->op_index];

    return version == TXN_NONE || (r->repeats && r->same[version] != version)
               ? TXN_NONE
               : version;
}

/* A read of a write: whether it should have been seen. */
static void
registers_observed(struct registers *r, const struct txn_cursor *o,
                   uint32_t write)
{
    struct txn_case *t = r->t;
    const struct txn_write *w = &t->writes[write];

    if (w->txn == o->txn) {
        if (write >= o->next_write) {
            registers_edge_found(r, o->txn, write, ANOMALY_FUTURE_READ,
                                 " before it was made");
        }
        return;
    }
    if (t->status[w->txn] == STATUS_FAILED) {
        registers_edge_found(r, o->txn, write, ANOMALY_G1A, ", which failed");
    } else if (!w->final) {
        registers_edge_found(r, o->txn, write, ANOMALY_G1B,
                             ", which was not its last to that key");
    }
    if (t->status[w->txn] == STATUS_OPEN) {
        t->status[w->txn] = STATUS_SEEN;
    }
}

/* Whether its transaction wrote the value to the key before this read. */
static bool
registers_is_own(const struct txn_case *t, const struct txn_cursor *o,
                 uint32_t value)
{
    uint32_t i = t->first_write[o->txn];

    while (i < o->next_write &&
           (t->writes[i].key != o->key || t->writes[i].value != value)) {
        i++;
    }
    return i < o->next_write;
}

static void
registers_read(struct registers *r, const struct txn_cursor *o)
{
    struct txn_case *t = r->t;
    struct registers_key *k = &r->keys[o->key];
    uint32_t value = o->op.count == 0 ? VALUE_NIL : o->op.elements[0];
    uint32_t version = r->shown[o->op_index];
    uint32_t only = registers_only(r, o);
    bool first = !k->wrote && !k->read;
    /* At read committed each read stands for itself. */
    bool alone = txn_level_info(t->level)->base == BASE_READ_COMMITTED &&
                 (!k->wrote || !registers_is_own(t, o, value));

    if (version == TXN_NONE) {
        txn_case_unwritten(t, o->txn, o->key, value);
    }
    if ((k->read || k->wrote) && k->value != value) {
        registers_internal(r, o, k, value);
    }
    if (only < t->write_count) {
        registers_observed(r, o, only);
    }
    if ((first || alone) &&
        (only >= t->write_count || t->writes[only].txn != o->txn)) {
        r->versions[o->op_index] = version;
        k->version = first ? only : k->version;
    }
    k->read = true;
    k->value = value;
}

/* Names who wrote a version: alone, its readers would have read something of
 * which nobody knows anything. */
static void
registers_evidence(struct registers *r, uint32_t version)
{
    char name[TXN_NAME_MAX];

    if (version < r->t->write_count) {
        txn_case_name(r->t, r->t->writes[version].txn, name);
    }
}

static void
registers_lost_update(struct registers *r, uint32_t first, uint32_t second,
                      uint32_t key, uint32_t value)
{
    struct txn_case *t = r->t;
    struct buf *text = &t->witness.text;
    char name[TXN_NAME_MAX], other[TXN_NAME_MAX], words[64];

    if (!txn_case_found(t, ANOMALY_LOST_UPDATE)) {
        return;
    }
    txn_case_long_name(t, first, name);
    buf_printf(text, "%s and %s both read ", name,
               txn_case_long_name(t, second, other));
    txn_case_key_words(t, key, text);
    buf_printf(text, " as %s and then wrote to it",
               value_print(t->calls, value, words, sizeof(words)));
    txn_case_edge(t, first, second, EDGE_ANTI, buf_text(text));
    txn_case_edge(t, second, first, EDGE_ANTI, buf_text(text));
    registers_evidence(r, r->keys[key].version);
}

static void
registers_write(struct registers *r, const struct txn_cursor *o)
{
    struct registers_key *k = &r->keys[o->key];

    if (!k->wrote && k->read && k->version != TXN_NONE) {
        uint32_t *updater = &r->updaters[k->version];

        if (*updater != TXN_NONE && *updater != o->txn) {
            registers_lost_update(r, *updater, o->txn, o->key, k->value);
        } else {
            *updater = o->txn;
        }
    }
    k->wrote = true;
    k->value = o->op.value;
}

/* The version that each read shows.  Apart from all else that is done with a
 * read, many of these are looked up at once. */
static void
registers_find_shown(struct registers *r)
{
    const struct txn_case *t = r->t;

    for (uint32_t i = 0; i < t->txn_count; i++) {
        struct txn_cursor o = txn_case_ops(t, MIN(i + 4, t->txn_count - 1));

        while (txn_case_next(t, &o)) {
            if (o.op.count > 0) {
                txn_case_fetch(t, o.key, o.op.elements[0]);
            }
        }
        for (o = txn_case_ops(t, i); txn_case_next(t, &o);) {
            r->shown[o.op_index] =
                o.op.count == 0 ? t->write_count + o.key
                                : txn_case_writer(t, o.key, o.op.elements[0]);
        }
    }
}

/* The writes that reads show lie far apart: each is fetched some reads ahead.
 */
static void
registers_fetch(const struct registers *r, const struct txn_cursor *o)
{
    uint32_t version =
        r->shown[MIN(o->op_index + REGISTERS_AHEAD, r->t->op_count - 1)];

    if (version < r->t->write_count) {
        __builtin_prefetch(&r->t->writes[version]);
        __builtin_prefetch(&r->updaters[r->antis ? version : 0]);
    }
}

static bool
registers_look(void *engine, const struct txn_cursor *o)
{
    struct registers *r = engine;
    struct registers_key *k = &r->keys[o->key];

    registers_fetch(r, o);
    if (k->txn != o->txn) {
        k->txn = o->txn;
        k->read = k->wrote = false;
        k->version = TXN_NONE;
    }
    if (o->op.kind != TXN_READ) {
        registers_write(r, o);
    } else if (o->op.known) {
        if (r->t->writers != NULL && txn_writers_lack(r->t->writers, r->t, o)) {
            r->shown[o->op_index] = TXN_NONE;
        }
        registers_read(r, o);
    }
    return true;
}

/* ---- dependencies ---- */

/* Whoever read what was there first comes before all who wrote. */
static bool
registers_first_read(struct registers *r, uint32_t txn, uint32_t key)
{
    struct txn_case *t = r->t;
    struct registers_key *k = &r->keys[key];
    uint32_t updater = r->updaters[t->write_count + key];

    if (txn == updater) {
        if (k->nil_read == txn) {
            return true;
        }
        k->nil_read = txn;
        for (uint32_t w = k->writes; w != TXN_NONE; w = r->next[w]) {
            if (!txn_graph_add(&t->graph, txn, t->writes[w].txn, TXN_RW) ||
                !txn_graph_add(&t->graph, txn, t->writes[w].txn, TXN_UPDATE)) {
                return false;
            }
        }
        return true;
    }
    /* Who lost an update, or contradicts itself, must not come before itself:
     * that is an anomaly anyway. */
    if (k->writes == TXN_NONE || txn_case_wrote(t, txn, key, UINT32_MAX)) {
        return true;
    }
    if (k->skip == TXN_NONE) {
        k->skip = txn_graph_virtual(&t->graph);
        for (uint32_t w = k->writes; w != TXN_NONE; w = r->next[w]) {
            if (!txn_graph_add(&t->graph, k->skip, t->writes[w].txn, TXN_VIA)) {
                return false;
            }
        }
    }
    return txn_graph_add(&t->graph, txn, k->skip, TXN_RW);
}

static bool
registers_depend(void *engine, const struct txn_cursor *o)
{
    struct registers *r = engine;
    struct txn_case *t = r->t;
    uint32_t version =
        o->op.kind == TXN_READ && o->op.known ? registers_only(r, o) : TXN_NONE;

    registers_fetch(r, o);
    if (version == TXN_NONE) {
        return true;
    }
    if (version >= t->write_count) {
        return !r->antis || r->versions[o->op_index] == TXN_NONE ||
               registers_first_read(r, o->txn, o->key);
    }
    uint32_t writer = t->writes[version].txn;
    uint32_t updater = r->antis ? r->updaters[version] : TXN_NONE;
    if (txn_case_counts(t, writer) && writer != o->txn &&
        !txn_graph_add(&t->graph, writer, o->txn, TXN_WR)) {
        return false;
    }
    return updater == TXN_NONE || writer == o->txn ||
           txn_graph_add(&t->graph, o->txn, updater, TXN_RW);
}

static bool
registers_dependencies(struct registers *r)
{
    struct txn_case *t = r->t;

    for (uint32_t i = 0; r->antis && i < t->write_count; i++) {
        struct registers_key *k = &r->keys[t->writes[i].key];

        if (txn_case_counts(t, t->writes[i].txn) && t->writes[i].final) {
            r->next[i] = k->writes;
            k->writes = i;
        }
    }
    return txn_case_each(t, registers_depend);
}

/* ---- in words ---- */

/* The final write of a transaction to a key; TXN_NONE. */
static uint32_t
registers_final(const struct registers *r, uint32_t txn, uint32_t key)
{
    const struct txn_case *t = r->t;

    for (uint32_t i = t->first_write[txn]; i < t->first_write[txn + 1]; i++) {
        if (t->writes[i].key == key && t->writes[i].final) {
            return i;
        }
    }
    return TXN_NONE;
}

static bool
registers_because_wr(struct registers *r, const struct txn_hop *hop,
                     struct buf *out)
{
    struct txn_case *t = r->t;
    char from[TXN_NAME_MAX], to[TXN_NAME_MAX];

    for (struct txn_cursor o = txn_case_ops(t, hop->to);
         txn_case_next(t, &o);) {
        if (o.op.kind != TXN_READ || !o.op.known) {
            continue;
        }
        uint32_t version = registers_only(r, &o);
        if (version < t->write_count && t->writes[version].txn == hop->from) {
            txn_case_name(t, hop->from, from);
            txn_case_name(t, hop->to, to);
            buf_printf(out, "%s observed %s's write of ", to, from);
            txn_case_words(t, version, out);
            return true;
        }
    }
    return false;
}

/* Reader before writer: of a version whose update this is, or of what was there
 * first. */
static bool
registers_because_rw(struct registers *r, const struct txn_hop *hop,
                     struct buf *out)
{
    struct txn_case *t = r->t;
    char from[TXN_NAME_MAX], to[TXN_NAME_MAX], value[64];

    txn_case_name(t, hop->from, from);
    txn_case_name(t, hop->to, to);
    for (struct txn_cursor o = txn_case_ops(t, hop->from);
         txn_case_next(t, &o);) {
        uint32_t version, w;

        if (o.op.kind != TXN_READ || !o.op.known) {
            continue;
        }
        version = registers_only(r, &o);
        w = registers_final(r, hop->to, o.key);
        if (version == TXN_NONE || w == TXN_NONE ||
            (hop->via != TXN_NONE && r->keys[o.key].skip != hop->via) ||
            (version < t->write_count && r->updaters[version] != hop->to)) {
            continue;
        }
        value_print(t->calls, o.op.count == 0 ? VALUE_NIL : o.op.elements[0],
                    value, sizeof(value));
        buf_printf(out, "%s read %s, %s before %s's write of ", from, value,
                   version < t->write_count ? "which that one replaced,"
                                            : "what was there",
                   to);
        txn_case_words(t, w, out);
        registers_evidence(r, version);
        return true;
    }
    return false;
}

static void
registers_because(struct txn_case *t, void *engine, const struct txn_hop *hop,
                  struct buf *out)
{
    struct registers *r = engine;
    bool known = false;

    assert(r->t == t);
    if (hop->kind == TXN_WR) {
        known = registers_because_wr(r, hop, out);
    } else if (hop->kind == TXN_RW || hop->kind == TXN_UPDATE) {
        known = registers_because_rw(r, hop, out);
    }
    known = known || txn_versions_because(t, hop, out);
    assert(known); /* every edge was made of one of these */
}

/* Somebody read a write of it. */
static void
registers_seen_by(struct txn_case *t, void *engine, uint32_t txn)
{
    struct registers *r = engine;
    char name[TXN_NAME_MAX];

    for (uint32_t i = 0; i < t->txn_count; i++) {
        if (t->status[i] != STATUS_COMMITTED) {
            continue;
        }
        for (struct txn_cursor o = txn_case_ops(t, i); txn_case_next(t, &o);) {
            uint32_t version = o.op.kind == TXN_READ && o.op.known
                                   ? registers_only(r, &o)
                                   : TXN_NONE;

            if (version < t->write_count && t->writes[version].txn == txn) {
                txn_case_name(t, i, name);
                return;
            }
        }
    }
}

/* ---- the decision ---- */

/* Joins the versions of a key that have one value. */
static void
registers_same(struct registers *r)
{
    struct txn_case *t = r->t;

    for (uint32_t i = 0; i < t->write_count + t->key_count; i++) {
        r->same[i] = i;
    }
    for (uint32_t i = 0; i < t->write_count; i++) {
        const struct txn_write *w = &t->writes[i];
        uint32_t first = w->value == VALUE_NIL ? t->write_count + w->key
                         : w->ambiguous ? txn_case_writer(t, w->key, w->value)
                                        : i;

        if (first != i && t->status[w->txn] != STATUS_FAILED) {
            r->same[i] = r->same[first];
            r->same[first] = i;
            r->repeats = true;
            /* It may be the one that was read; else it comes last. */
            if (t->status[w->txn] == STATUS_OPEN) {
                t->status[w->txn] = STATUS_SEEN;
            }
            if (first < t->write_count &&
                t->status[t->writes[first].txn] == STATUS_OPEN) {
                t->status[t->writes[first].txn] = STATUS_SEEN;
            }
        }
    }
}

static bool
registers_alloc(struct registers *r)
{
    struct txn_case *t = r->t;
    size_t versions = (size_t)t->write_count + t->key_count;

    r->keys = txn_pool_alloc(&t->pool, t->key_count, sizeof(*r->keys));
    r->shown = txn_pool_alloc(&t->pool, t->op_count, sizeof(*r->shown));
    r->versions = txn_pool_alloc(&t->pool, t->op_count, sizeof(*r->versions));
    r->same = txn_pool_alloc(&t->pool, versions, sizeof(*r->same));
    r->updaters = txn_pool_alloc(&t->pool, versions, sizeof(*r->updaters));
    r->next = txn_pool_alloc(&t->pool, t->write_count, sizeof(*r->next));
    if (t->pool.failed) {
        return false;
    }
    registers_same(r);
    registers_find_shown(r);
    memset(r->versions, 0xff, (size_t)t->op_count * sizeof(*r->versions));
    memset(r->updaters, 0xff, versions * sizeof(*r->updaters));
    for (uint32_t i = 0; i < t->key_count; i++) {
        r->keys[i] = (struct registers_key){.writes = TXN_NONE,
                                            .skip = TXN_NONE,
                                            .nil_read = TXN_NONE,
                                            .txn = TXN_NONE};
    }
    return true;
}

bool
rw_register_judge(struct txn_case *t, struct decision *ret)
{
    struct registers r = {
        .t = t, .antis = txn_level_info(t->level)->base >= BASE_PREFIX};

    t->because = registers_because;
    t->seen_by = registers_seen_by;
    t->engine = &r; /* cppcheck-suppress autoVariables */
    return registers_alloc(&r) && txn_case_each(t, registers_look) &&
           registers_dependencies(&r) &&
           txn_case_judge(
               t, &(struct txn_reads){r.versions, r.repeats ? r.same : NULL},
               ret);
}

/* What is there first is nil, or the model of transactions has made it so. */
static bool
rw_register_applies(const struct problem *p)
{
    uint32_t initial = p->calls->initial;

    return initial == VALUE_ABSENT || initial == VALUE_NIL ||
           p->calls->model->step == NULL;
}

static void
rw_register_decide(const struct problem *p, struct budget *b,
                   struct decision *ret)
{
    txn_decide(rw_register_judge, p, b, ret);
}

const struct engine_ops engine_rw_register = {
    .name = "rw-register",
    .description = "cycles of dependencies between reads and writes",
    .applies = rw_register_applies,
    .decide = rw_register_decide,
};
