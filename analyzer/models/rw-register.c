/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Transactions that read and write registers.  Written values are best unique.
 *
 * For the engine every register begins with nil, and a value that no
 * transaction wrote is an anomaly.  So what registers began with is replaced by
 * nil here; analyzer/engines/README.md, has the rules.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/calls/txn.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"
#include "base/map.h"

/* With so many empty registers for each loaded one, the store began empty. */
#define EMPTY_PER_LOADED 10

static enum decoded
rw_register_decode(struct calls *c, const struct record *invoke,
                   const struct record *end, struct call *ret,
                   struct error *err)
{
    return txn_decode(c, invoke, end, false, ret, err);
}

/* ---- which values were written ---- */

struct rw_written {
    uint64_t *pairs; /* key and value, inverted; 0: free */
    size_t mask;
};

static uint64_t
rw_written_pair(uint32_t key, uint32_t value)
{
    return ~((uint64_t)(key ^ 1) << 32 | value); /* no key is VALUE_ABSENT */
}

static uint64_t *
rw_written_slot(const struct rw_written *w, uint32_t key, uint32_t value)
{
    uint64_t pair = rw_written_pair(key, value);
    size_t at = model_hash(model_hash(0, key), value) & w->mask;

    while (w->pairs[at] != 0 && w->pairs[at] != pair) {
        at = (at + 1) & w->mask;
    }
    return &w->pairs[at];
}

static struct rw_written
rw_written_of(const struct calls *c)
{
    struct rw_written w = {.mask = 63};
    struct txn_op op;

    while (w.mask < c->list_count / 5 * 2) { /* a write takes three words */
        w.mask = 2 * w.mask + 1;
    }
    w.pairs = xcalloc(w.mask + 1, sizeof(*w.pairs));
    for (uint32_t i = 0; i < c->count; i++) {
        for (uint32_t at = 0; txn_next(c, i, &at, &op);) {
            if (op.kind == TXN_WRITE) {
                *rw_written_slot(&w, op.key, op.value) =
                    rw_written_pair(op.key, op.value);
            }
        }
    }
    return w;
}

/* ---- what registers began with ---- */

/* A register of which a value was read that no transaction wrote. */
struct rw_first {
    uint32_t value;    /* the first such value; nil, if that is one of them */
    uint32_t reader;   /* the first call that read it */
    uint32_t answered; /* the rank of the first answer to a write */
    bool preceded;     /* an earlier call read the register */
};

struct rw_firsts {
    struct map keys; /* to places in 'all' */
    struct rw_first *all;
    bool loaded; /* the store had values before the history began */
};

static struct rw_first *
rw_first_of(const struct rw_firsts *f, uint32_t key)
{
    uint32_t place = map_get(&f->keys, (struct id128){0, key});

    return place == MAP_NONE ? NULL : &f->all[place];
}

static void
rw_firsts_find(const struct calls *c, const struct rw_written *written,
               struct rw_firsts *f)
{
    struct txn_op op;

    for (uint32_t i = 0; i < c->count; i++) {
        for (uint32_t at = 0; txn_next(c, i, &at, &op);) {
            uint32_t place = f->keys.count;

            if (op.count == 0 ||
                *rw_written_slot(written, op.key, op.elements[0]) != 0 ||
                rw_first_of(f, op.key) != NULL) {
                continue;
            }
            if ((place & (place + 1)) == 0) {
                f->all =
                    xrealloc(f->all, (2 * (size_t)place + 1) * sizeof(*f->all));
            }
            f->all[place] =
                (struct rw_first){op.elements[0], i, CALL_OPEN, false};
            *map_put(&f->keys, (struct id128){0, op.key}) = place;
        }
    }
}

/* What else happened to these registers. */
static void
rw_firsts_weigh(const struct calls *c, const struct rw_written *written,
                struct rw_firsts *f)
{
    struct txn_op op;

    for (uint32_t i = 0; i < c->count; i++) {
        for (uint32_t at = 0; txn_next(c, i, &at, &op);) {
            struct rw_first *first = rw_first_of(f, op.key);

            if (first == NULL || !op.known || c->function[i] != TXN_DONE) {
                continue;
            }
            if (op.kind == TXN_WRITE) {
                first->answered = MIN(first->answered, c->complete[i]);
                continue;
            }
            first->preceded |= i < first->reader;
            if (op.count == 0 &&
                *rw_written_slot(written, op.key, VALUE_NIL) == 0) {
                first->value = VALUE_NIL;
            }
        }
    }
    for (uint32_t i = 0; i < f->keys.count; i++) {
        f->loaded |= f->all[i].value != VALUE_NIL &&
                     c->invoke[f->all[i].reader] < f->all[i].answered;
    }
}

/* What a value that was read counts as: itself, nil, or VALUE_ABSENT. */
static uint32_t
rw_register_meaning(struct calls *c, const struct rw_firsts *f, uint32_t key,
                    uint32_t value)
{
    const struct rw_first *first = rw_first_of(f, key);
    bool is_first = first != NULL && first->value == value;

    if (is_first && !f->loaded) {
        c->unproven =
            "after an acknowledged write, a register was read with a value "
            "that no transaction wrote; give --initial nil if registers begin "
            "empty, or else their initial value";
    }
    if (value == c->initial || (is_first && (f->loaded || value == 0))) {
        c->remark = c->remark != NULL
                        ? c->remark
                        : "what a register began with is shown as nil";
        return VALUE_NIL;
    }
    if (is_first && !first->preceded && c->model == &model_rw_register) {
        return VALUE_ABSENT; /* Elle accepts it: at best the verdict is unknown
                              */
    }
    return value;
}

static void
rw_register_replace(struct calls *c, const struct rw_firsts *f)
{
    struct txn_op op;

    for (uint32_t i = 0; i < c->count; i++) {
        uint32_t *words = c->list[i] == 0 ? NULL : &c->lists[c->list[i] + 1];
        uint32_t kept = 0, from = 0;

        for (uint32_t at = 0; txn_next(c, i, &at, &op); from = at) {
            uint32_t read = op.count == 0 ? 0
                                          : rw_register_meaning(c, f, op.key,
                                                                op.elements[0]);

            memmove(words + kept, words + from, (at - from) * sizeof(*words));
            kept += at - from;
            if (read == VALUE_NIL || read == VALUE_ABSENT) {
                words[--kept - 1] = read;
            } else if (op.kind == TXN_WRITE && op.value == c->initial) {
                words[kept - 1] = VALUE_NIL;
            }
        }
        if (words != NULL) {
            words[-1] = kept;
        }
    }
}

static uint32_t
rw_count_empty(const struct calls *c, const struct rw_written *written)
{
    CLEANUP(map_release) struct map keys = {0};
    struct txn_op op;

    for (uint32_t i = 0; i < c->count; i++)
        for (uint32_t at = 0; txn_next(c, i, &at, &op);)
            if (c->function[i] == TXN_DONE && op.kind == TXN_READ && op.known &&
                op.count == 0 &&
                *rw_written_slot(written, op.key, VALUE_NIL) == 0)
                map_intern(&keys, map_key(op.key));
    return keys.count;
}

/* Names the first initial value, other than 0, that was only inferred. */
static void
rw_firsts_report(struct calls *c, const struct rw_written *written,
                 const struct rw_firsts *f)
{
    uint32_t place = 0, empty;
    char key[64], value[64];

    while (place < f->keys.count &&
           (f->all[place].value == VALUE_NIL || f->all[place].value == 0))
        place++;
    if (!f->loaded || place == f->keys.count)
        return;
    uint32_t line = c->line[f->all[place].reader];

    value_print(c, (uint32_t)f->keys.keys[place].lo, key, sizeof(key));
    value_print(c, f->all[place].value, value, sizeof(value));
    empty = rw_count_empty(c, written);
    if (empty / EMPTY_PER_LOADED >= f->keys.count)
        c->unproven = c->wording =
            xasprintf("key %s was read as %s (%s %u), which was never written, "
                      "and %u other keys begin empty; give --initial nil if "
                      "all do, or else --initial with that value",
                      key, value, calls_unit(c), line, empty);
    else if (c->remark == NULL)
        c->remark = c->wording =
            xasprintf("what a register began with is shown as nil, such as the "
                      "never-written %s of key %s (%s %u); if all begin empty: "
                      "--initial nil",
                      value, key, calls_unit(c), line);
}

static void
rw_register_prepare(struct calls *c)
{
    struct rw_written written = {0};
    struct rw_firsts f = {0};

    if (c->initial == VALUE_ABSENT && c->from_empty) {
        c->initial = VALUE_NIL;
    }
    if (c->initial == VALUE_ABSENT) {
        written = rw_written_of(c);
        rw_firsts_find(c, &written, &f);
    }
    if (f.keys.count > 0) {
        rw_firsts_weigh(c, &written, &f);
        rw_firsts_report(c, &written, &f);
    }
    if (f.keys.count > 0 || c->initial < VALUE_ABSENT) {
        rw_register_replace(c, &f);
    }
    free(written.pairs);
    map_release(&f.keys);
    free(f.all);
}

static const char *const rw_register_functions[] = {
    [TXN_DONE] = "txn", [TXN_FAILED] = "txn-failed", NULL};

static const struct engine_ops *const rw_register_engines[] = {
    &engine_rw_register, NULL};

#define RW_REGISTER(level_name)                                                \
    {                                                                          \
        .name = level_name,                                                    \
        .expects = "Transactions keep the claimed isolation level.",           \
        .functions = rw_register_functions,                                    \
        .description = "transactions that read and write registers",           \
        .decode = rw_register_decode, .access = access_registers,              \
        .prepare = rw_register_prepare, .initial = model_initial_value,        \
        .describe = txn_describe, .exact = rw_register_engines,                \
    }

const struct model_ops model_rw_register = RW_REGISTER("rw-register");

#define RW_REGISTER_LEVEL(level, name, alias, base, order)                     \
    [LEVEL_##level] = RW_REGISTER("rw-register:" name),
const struct model_ops model_rw_register_levels[LEVEL_COUNT] = {
    TXN_LEVELS(RW_REGISTER_LEVEL)};
