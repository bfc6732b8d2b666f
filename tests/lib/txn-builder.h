/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Histories of transactions as text, one string a transaction, in the order of
 * their invocations:
 *
 *   "PROCESS INVOKE-COMPLETE OP..."   complete: a rank, or ? (unknown);
 *                                     a ! behind it: it failed
 *   ax1      append 1 to key x        wx1      write 1 to key x
 *   rx[1,2]  read the list            rx1 rx_  read the register; _ is nil
 *
 * Keys are letters.  And the truth by brute force: whether any order (of the
 * transactions; for snapshot isolation of their beginnings and ends) explains
 * what they read.
 */
#ifndef ORDEAL_TESTS_TXN_BUILDER_H
#define ORDEAL_TESTS_TXN_BUILDER_H

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/txn-level.h"
#include "analyzer/calls/txn.h"
#include "analyzer/engines/engine.h"

#define TXN_TEXT_WORDS 256

static inline uint32_t
txn_text_key(struct calls *c, char letter)
{
    return value_of_text(c, &letter, 1);
}

/* "[1,2]" behind the key; returns the words. */
static inline uint32_t
txn_text_list(const char *text, uint32_t *words)
{
    uint32_t count = 0;

    for (const char *p = text; *p != ']';) {
        char *end;

        p++;
        if (*p == ']')
            break;
        words[1 + count++] = (uint32_t)strtoul(p, &end, 10);
        p = end;
    }
    words[0] = count == 0 ? VALUE_NIL : count;
    return count + 1;
}

static inline uint32_t
txn_text_op(struct calls *c, const char *text, bool open, uint32_t *words)
{
    words[0] = text[0] == 'a'   ? TXN_APPEND
               : text[0] == 'w' ? TXN_WRITE
                                : TXN_READ;
    words[1] = txn_text_key(c, text[1]);
    if (words[0] != TXN_READ) {
        words[2] =
            text[2] == '_' ? VALUE_NIL : (uint32_t)strtoul(text + 2, NULL, 10);
        return 3;
    }
    if (open) {
        words[2] = VALUE_ABSENT;
        return 3;
    }
    if (text[2] == '[')
        return 2 + txn_text_list(text + 2, words + 2);
    if (text[2] == '_') {
        words[2] = VALUE_NIL;
        return 3;
    }
    words[2] = 1;
    words[3] = (uint32_t)strtoul(text + 2, NULL, 10);
    return 4;
}

static inline void
txn_text_add(struct calls *c, const char *text)
{
    uint32_t words[TXN_TEXT_WORDS], count = 0, call;
    uint32_t complete = CALL_OPEN;
    bool failed = false;
    char *p;
    uint32_t process = (uint32_t)strtoul(text, &p, 10);
    uint32_t invoke = (uint32_t)strtoul(p, &p, 10);

    assert(*p == '-');
    if (p[1] == '?')
        p += 2;
    else
        complete = (uint32_t)strtoul(p + 1, &p, 10);
    if (*p == '!') {
        failed = true;
        p++;
    }
    call = calls_append(c, failed ? TXN_FAILED : TXN_DONE, process, invoke,
                        complete);
    for (const char *op = strchr(p, ' '); op != NULL; op = strchr(op, ' ')) {
        op++;
        assert(count + 64 < TXN_TEXT_WORDS);
        count +=
            txn_text_op(c, op, failed || complete == CALL_OPEN, words + count);
    }
    c->list[call] = calls_list(c, words, count);
    c->line[call] = c->count;
}

/* 'model' is a name as model_find takes it. */
static inline struct calls *
txn_text_calls(const char *model, const char *const *texts, size_t count)
{
    struct calls *c = calls_new_raw(model_find(model));

    for (size_t i = 0; i < count; i++)
        txn_text_add(c, texts[i]);
    return c;
}

/* ---- the truth, for at most eight transactions ---- */

#define TRUTH_TXNS 8
#define TRUTH_KEYS 4
#define TRUTH_VALUES 24

struct truth_state {
    struct {
        uint32_t count, values[TRUTH_VALUES];
    } keys[TRUTH_KEYS];
};

struct truth {
    const struct calls *calls;
    bool lists, prefix;
    enum txn_order order;
    uint32_t keys[TRUTH_KEYS], key_count;
    struct truth_run {
        bool begun, done;
        uint32_t begin; /* of snapshot isolation: commits before */
        unsigned wrote; /* bits of keys */
        struct truth_state snapshot;
    } runs[TRUTH_TXNS];
    uint32_t commits, written[TRUTH_KEYS]; /* by which commit */
};

static inline uint32_t
truth_key(struct truth *t, uint32_t number)
{
    for (uint32_t i = 0; i < t->key_count; i++)
        if (t->keys[i] == number)
            return i;
    assert(t->key_count < TRUTH_KEYS);
    t->keys[t->key_count] = number;
    return t->key_count++;
}

/* Runs a transaction; false: it read something else. */
static inline bool
truth_run(struct truth *t, uint32_t txn, struct truth_state *s,
          unsigned *ret_wrote)
{
    struct txn_op op;

    for (uint32_t at = 0; txn_next(t->calls, txn, &at, &op);) {
        uint32_t key = truth_key(t, op.key);

        if (op.kind != TXN_READ) {
            uint32_t n = t->lists ? s->keys[key].count : 0;

            assert(n < TRUTH_VALUES);
            s->keys[key].values[n] = op.value;
            s->keys[key].count = n + 1;
            *ret_wrote |= 1u << key;
        } else if (op.known && (op.count != s->keys[key].count ||
                                memcmp(op.elements, s->keys[key].values,
                                       op.count * sizeof(uint32_t)) != 0)) {
            return false;
        }
    }
    return true;
}

/* Whether all that must come before 'txn' is done. */
static inline bool
truth_ready(const struct truth *t, uint32_t txn)
{
    const struct calls *c = t->calls;

    for (uint32_t i = 0; i < c->count; i++)
        if (!t->runs[i].done && t->order != ORDER_NONE &&
            c->function[i] == TXN_DONE && c->complete[i] < c->invoke[txn] &&
            (t->order == ORDER_REAL_TIME || c->process[i] == c->process[txn]))
            return false;
    return true;
}

static inline bool
truth_finished(const struct truth *t)
{
    for (uint32_t i = 0; i < t->calls->count; i++)
        if (!t->runs[i].done && t->calls->function[i] == TXN_DONE &&
            t->calls->complete[i] != CALL_OPEN)
            return false;
    return true;
}

/* Whether the rest can be run one after the other. */
static inline bool
truth_serial_rest(struct truth *t, const struct truth_state *s)
{
    if (truth_finished(t))
        return true;
    for (uint32_t i = 0; i < t->calls->count; i++) {
        struct truth_state next = *s;
        unsigned wrote = 0;

        if (t->runs[i].done || t->calls->function[i] == TXN_FAILED ||
            !truth_ready(t, i) || !truth_run(t, i, &next, &wrote))
            continue;
        t->runs[i].done = true;
        if (truth_serial_rest(t, &next))
            return true;
        t->runs[i].done = false;
    }
    return false;
}

/* Nobody who committed since it began wrote what it writes; at prefix, of lists
 * what it appended to and read. */
static inline bool
truth_may_commit(const struct truth *t, uint32_t txn)
{
    for (uint32_t k = 0; k < t->key_count; k++)
        if ((t->runs[txn].wrote >> k & 1) != 0 &&
            t->written[k] > t->runs[txn].begin &&
            (!t->prefix ||
             (t->lists && txn_reads_own(t->calls, txn, t->keys[k]))))
            return false;
    return true;
}

static inline bool truth_snapshot_rest(struct truth *t,
                                       const struct truth_state *s);

static inline bool
truth_snapshot_commit(struct truth *t, const struct truth_state *s,
                      uint32_t txn)
{
    struct truth_state next = *s;
    uint32_t written[TRUTH_KEYS];
    struct txn_op op;
    bool found;

    if (!truth_may_commit(t, txn))
        return false;
    memcpy(written, t->written, sizeof(written));
    t->commits++;
    for (uint32_t k = 0; k < t->key_count; k++)
        if ((t->runs[txn].wrote >> k & 1) != 0) {
            t->written[k] = t->commits;
        }
    for (uint32_t at = 0; txn_next(t->calls, txn, &at, &op);)
        if (op.kind != TXN_READ) {
            uint32_t k = truth_key(t, op.key);
            uint32_t n = t->lists ? next.keys[k].count : 0;

            next.keys[k].values[n] = op.value;
            next.keys[k].count = n + 1;
        }
    t->runs[txn].done = true;
    found = truth_snapshot_rest(t, &next);
    t->runs[txn].done = false;
    t->commits--;
    memcpy(t->written, written, sizeof(written));
    return found;
}

static inline bool
truth_snapshot_rest(struct truth *t, const struct truth_state *s)
{
    if (truth_finished(t))
        return true;
    for (uint32_t i = 0; i < t->calls->count; i++) {
        struct truth_run *r = &t->runs[i];

        if (r->done || t->calls->function[i] == TXN_FAILED)
            continue;
        if (r->begun) {
            if (truth_snapshot_commit(t, s, i))
                return true;
            continue;
        }
        r->snapshot = *s;
        r->wrote = 0;
        if (!truth_ready(t, i) || !truth_run(t, i, &r->snapshot, &r->wrote))
            continue;
        r->begun = true;
        r->begin = t->commits;
        if (truth_snapshot_rest(t, s))
            return true;
        r->begun = false;
    }
    return false;
}

/* ---- the truth below prefix consistency, by the definitions ---- */

struct truth_order {
    const struct calls *calls;
    const struct txn_level_info *level;
    bool lists;
    uint32_t order[TRUTH_TXNS], count;
    uint32_t place[TRUTH_TXNS]; /* TRUTH_TXNS: it did not happen */
    bool sees[TRUTH_TXNS][TRUTH_TXNS];
    /* Of those that wrote a register's value, a transaction read the last one
     * but so many. */
    uint32_t passed[TRUTH_TXNS][TRUTH_KEYS];
    uint32_t keys[TRUTH_KEYS], key_count;
};

#define TRUTH_FIRST TRUTH_TXNS
#define TRUTH_OWN (TRUTH_TXNS + 1)
#define TRUTH_NONE (TRUTH_TXNS + 2)

/* The list that a key holds behind the first 'until' transactions of the order;
 * returns who appended last. */
static inline uint32_t
truth_list(const struct truth_order *t, uint32_t key, uint32_t until,
           uint32_t *values, uint32_t *ret_count)
{
    uint32_t last = TRUTH_FIRST;
    struct txn_op op;

    *ret_count = 0;
    for (uint32_t i = 0; i < until; i++)
        for (uint32_t at = 0; txn_next(t->calls, t->order[i], &at, &op);)
            if (op.kind != TXN_READ && op.key == key) {
                values[t->lists ? (*ret_count)++ : 0] = op.value;
                *ret_count = t->lists ? *ret_count : 1;
                last = t->order[i];
            }
    return last;
}

static inline uint32_t
truth_order_key(const struct truth_order *t, uint32_t key)
{
    uint32_t i = 0;

    while (i < t->key_count && t->keys[i] != key)
        i++;
    return i;
}

/* Whom a read shows, perhaps with own writes behind it; TRUTH_NONE: nothing
 * that was ever committed before it. */
static inline uint32_t
truth_shown(const struct truth_order *t, uint32_t txn, uint32_t before,
            const struct txn_op *read)
{
    bool strict = t->level->base >= BASE_READ_ATOMIC;
    uint32_t own[TRUTH_VALUES], own_count = 0, values[TRUTH_VALUES], count;
    uint32_t pass = t->passed[txn][truth_order_key(t, read->key)];
    struct txn_op op;

    for (uint32_t at = 0; at < before && txn_next(t->calls, txn, &at, &op);)
        if (op.kind != TXN_READ && op.key == read->key)
            own[own_count++] = op.value;
    if (!t->lists && own_count > 0) {
        for (uint32_t i = strict ? own_count - 1 : 0; i < own_count; i++)
            if (read->count == 1 && read->elements[0] == own[i])
                return TRUTH_OWN;
        if (strict)
            return TRUTH_NONE;
        own_count = 0;
    }
    for (uint32_t until = t->place[txn] + 1; until-- > 0;) {
        uint32_t last = truth_list(t, read->key, until, values, &count);

        if (!t->lists && until > 0 && last != t->order[until - 1])
            continue; /* each writer once */
        /* At read committed the last of its own may be missing.  They stand
         * behind all that came before. */
        for (uint32_t with = strict ? own_count : 0; with <= own_count;
             with++) {
            uint32_t n = count;

            if (with > 0 && until < t->place[txn])
                continue;
            for (uint32_t i = 0; i < with; i++)
                values[n++] = own[i];
            if (read->count == n &&
                memcmp(read->elements, values, n * sizeof(*values)) == 0 &&
                pass-- == 0)
                return last;
        }
    }
    return !strict && read->count == 0 ? TRUTH_FIRST : TRUTH_NONE;
}

/* All that a transaction read of a key is the same, but for its own writes. */
static inline bool
truth_repeats(const struct truth_order *t, uint32_t txn)
{
    uint32_t shown[TRUTH_KEYS], keys[TRUTH_KEYS], count = 0, before = 0;
    struct txn_op op;

    for (uint32_t at = 0; txn_next(t->calls, txn, &at, &op); before = at) {
        uint32_t k = 0, who;

        if (op.kind != TXN_READ || !op.known)
            continue;
        who = truth_shown(t, txn, before, &op);
        while (k < count && keys[k] != op.key)
            k++;
        if (who == TRUTH_OWN)
            continue;
        if (k < count && shown[k] != who)
            return false;
        keys[k] = op.key;
        shown[k] = who;
        count = k == count ? count + 1 : count;
    }
    return true;
}

static inline void
truth_sight(struct truth_order *t)
{
    const struct calls *c = t->calls;
    bool read[TRUTH_TXNS][TRUTH_TXNS] = {{false}};
    struct txn_op op;

    memset(t->sees, 0, sizeof(t->sees));
    for (uint32_t i = 0; i < t->count; i++) {
        uint32_t txn = t->order[i], before = 0;

        for (uint32_t at = 0; txn_next(c, txn, &at, &op); before = at) {
            uint32_t who = op.kind == TXN_READ && op.known
                               ? truth_shown(t, txn, before, &op)
                               : TRUTH_NONE;

            if (who < TRUTH_TXNS)
                read[txn][who] = true;
        }
        for (uint32_t j = 0; j < c->count; j++)
            if (t->level->order != ORDER_NONE && c->function[j] == TXN_DONE &&
                c->complete[j] < c->invoke[txn] &&
                (t->level->order == ORDER_REAL_TIME ||
                 c->process[j] == c->process[txn]))
                t->sees[txn][j] = true;
    }
    for (uint32_t i = 0; i < c->count; i++)
        for (uint32_t j = 0; t->level->base == BASE_CAUSAL && j < c->count; j++)
            t->sees[i][j] = t->sees[i][j] || read[i][j];
    for (uint32_t k = 0; k < c->count; k++)
        for (uint32_t i = 0; i < c->count; i++)
            for (uint32_t j = 0; j < c->count; j++)
                t->sees[i][j] =
                    t->sees[i][j] || (t->sees[i][k] && t->sees[k][j]);
    for (uint32_t i = 0; i < c->count; i++)
        for (uint32_t j = 0; j < c->count; j++)
            t->sees[i][j] = t->sees[i][j] || read[i][j];
}

/* Nobody whom it sees wrote behind what it read. */
static inline bool
truth_sees_all(const struct truth_order *t, uint32_t txn)
{
    uint32_t before = 0;
    struct txn_op op, write;

    for (uint32_t at = 0; txn_next(t->calls, txn, &at, &op); before = at) {
        uint32_t who;

        if (op.kind != TXN_READ || !op.known)
            continue;
        who = truth_shown(t, txn, before, &op);
        for (uint32_t i = 0; who != TRUTH_OWN && i < t->count; i++) {
            uint32_t other = t->order[i];

            if (!t->sees[txn][other] || other == txn || other == who ||
                (who < TRUTH_TXNS && t->place[who] > i))
                continue;
            for (uint32_t w = 0; txn_next(t->calls, other, &w, &write);)
                if (write.kind != TXN_READ && write.key == op.key)
                    return false;
        }
    }
    return true;
}

static inline bool
truth_order_fits(struct truth_order *t)
{
    const struct calls *c = t->calls;
    bool atomic = t->level->base >= BASE_READ_ATOMIC;
    struct txn_op op;

    truth_sight(t);
    for (uint32_t i = 0; i < t->count; i++) {
        uint32_t txn = t->order[i], before = 0;

        for (uint32_t j = 0; j < c->count; j++)
            if (c->function[j] == TXN_DONE && t->level->order != ORDER_NONE &&
                c->complete[j] < c->invoke[txn] && t->place[j] > i &&
                (t->level->order == ORDER_REAL_TIME ||
                 c->process[j] == c->process[txn]))
                return false;
        for (uint32_t at = 0; txn_next(c, txn, &at, &op); before = at)
            if (op.kind == TXN_READ && op.known &&
                truth_shown(t, txn, before, &op) == TRUTH_NONE)
                return false;
        if (atomic && (!truth_repeats(t, txn) || !truth_sees_all(t, txn)))
            return false;
    }
    return true;
}

/* Whether the transaction reads the key from others, and finds a writer. */
static inline bool
truth_has_writer(const struct truth_order *t, uint32_t txn, uint32_t key)
{
    struct txn_op op;

    for (uint32_t at = 0; txn_next(t->calls, txn, &at, &op);)
        if (op.key == key)
            return op.kind == TXN_READ && op.known &&
                   truth_shown(t, txn, 0, &op) != TRUTH_NONE;
    return false;
}

/* Tries each writer for each read, from this transaction and key on. */
static inline bool
truth_any_writers(struct truth_order *t, uint32_t at)
{
    if (t->lists || t->level->base < BASE_READ_ATOMIC ||
        at == t->count * t->key_count)
        return truth_order_fits(t);
    uint32_t txn = t->order[at / t->key_count], key = at % t->key_count;
    bool found;

    do {
        found = truth_any_writers(t, at + 1);
        t->passed[txn][key]++;
    } while (!found && truth_has_writer(t, txn, t->keys[key]));
    t->passed[txn][key] = 0;
    return found;
}

static inline bool
truth_any_order(struct truth_order *t)
{
    const struct calls *c = t->calls;
    bool finished = true;

    for (uint32_t i = 0; i < c->count; i++)
        finished = finished &&
                   (t->place[i] < TRUTH_TXNS || c->function[i] == TXN_FAILED ||
                    c->complete[i] == CALL_OPEN);
    if (finished && truth_any_writers(t, 0))
        return true;
    for (uint32_t i = 0; i < c->count; i++) {
        if (t->place[i] < TRUTH_TXNS || c->function[i] == TXN_FAILED)
            continue;
        t->place[i] = t->count;
        t->order[t->count++] = i;
        if (truth_any_order(t))
            return true;
        t->place[i] = TRUTH_TXNS;
        t->count--;
    }
    return false;
}

static inline bool
truth_allows_weak(const struct calls *c, enum txn_level level)
{
    struct truth_order t = {.calls = c,
                            .level = txn_level_info(level),
                            .lists = strncmp(c->model->name, "list", 4) == 0};
    struct txn_op op;

    for (uint32_t i = 0; i < TRUTH_TXNS; i++)
        t.place[i] = TRUTH_TXNS;
    for (uint32_t i = 0; i < c->count; i++)
        for (uint32_t at = 0; txn_next(c, i, &at, &op);)
            if (truth_order_key(&t, op.key) == t.key_count) {
                assert(t.key_count < TRUTH_KEYS);
                t.keys[t.key_count++] = op.key;
            }
    return truth_any_order(&t);
}

/* Whether some execution at this level explains what was read. */
static inline bool
truth_allows(const struct calls *c, enum txn_level level)
{
    struct truth t = {.calls = c,
                      .lists = strncmp(c->model->name, "list", 4) == 0,
                      .prefix = txn_level_info(level)->base == BASE_PREFIX,
                      .order = txn_level_info(level)->order};
    struct truth_state s = {0};

    assert(c->count <= TRUTH_TXNS);
    if (txn_level_info(level)->base < BASE_PREFIX)
        return truth_allows_weak(c, level);
    return txn_level_info(level)->base == BASE_SERIAL
               ? truth_serial_rest(&t, &s)
               : truth_snapshot_rest(&t, &s);
}

#endif
