/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs transactions in an order that an engine found, as a database would, and
 * compares what each read: the proof of every VALID.  It reads the calls
 * themselves and shares nothing with what looks for orders.
 *
 * A call stands in the order once, or twice where it reads a snapshot when it
 * starts and writes when it commits.  At read committed a read may show any
 * version that was committed by then.  At read atomic and causal a register's
 * value is that of the last of the reader's sources that wrote it; without such
 * a source nil is what was there first, and another value the last writer's.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "analyzer/engines/txn/txn-case.h"
#include "base/arena.h"
#include "base/array.h"

#define REPLAY_NONE UINT32_MAX
#define REPLAY_LANES 64 /* processes beyond these share them */

/* A key, a value of it, or a process. */
struct replay_cell {
    uint64_t name;
    uint32_t last;   /* the last write (of a value: for good), or REPLAY_NONE */
    uint32_t commit; /* when that was made, plus one */
    uint32_t invoke; /* of a process: its latest invocation that started */
    uint32_t sight;  /* of a process: the last sight that it was in, and */
    uint32_t limit;  /* what it answered before this was seen as well */
    bool written;    /* of a value: some transaction wrote it */
};

struct replay {
    const struct problem *problem;
    const struct calls *c;
    const struct txn_level_info *level;
    bool lists, snapshots;
    bool noted; /* 'written' is set */
    const uint32_t *order;
    const struct decision *decision;
    uint32_t *first_named; /* per call: its first of decision->sources */
    uint32_t *seen, sight; /* per call: the last sight that it was in */
    /* Whom calls read from, REPLAY_NONE behind those of each; per call where
     * they begin, 0: not looked up yet. */
    uint32_t *sources, source_count, *first_source;
    /* Causal: per call, and for the last one of each lane, a vector clock: the
     * latest start in each lane of itself and of all that it may see. */
    int32_t (*clocks)[REPLAY_LANES];
    const int32_t *lane_clocks[REPLAY_LANES];
    struct replay_cell *cells, all; /* all: as if there were one process */
    uint32_t cell_count;
    /* Cells by their names, plus one; above the mask more of the hash. */
    uint32_t *slots, mask;
    struct replay_write {
        uint32_t value, cell, before;
        uint32_t count; /* with all before it */
        uint32_t call;
        uint32_t commit; /* when it was made for good, plus one */
        uint32_t twin;   /* the one of its value before that */
    } * writes;
    uint32_t write_count, write_cap;
    uint32_t *start; /* per call: its place in the order, plus one */
    bool *done;
};

static uint32_t
replay_hash(uint64_t name)
{
    return (uint32_t)((name + 1) * UINT64_C(0xd6e8feb86659fd93) >> 32);
}

static uint32_t *
replay_slot(const struct replay *r, uint64_t name)
{
    uint32_t hash = replay_hash(name), at = hash & r->mask;

    while (r->slots[at] != 0 &&
           ((r->slots[at] ^ hash) > r->mask ||
            r->cells[(r->slots[at] & r->mask) - 1].name != name)) {
        at = (at + 1) & r->mask;
    }
    return &r->slots[at];
}

static void
replay_more_slots(struct replay *r)
{
    r->mask = 2 * r->mask + 1;
    free(r->slots);
    r->slots = xcalloc((size_t)r->mask + 1, sizeof(*r->slots));
    for (uint32_t i = 0; i < r->cell_count; i++) {
        *replay_slot(r, r->cells[i].name) =
            (replay_hash(r->cells[i].name) & ~r->mask) | (i + 1);
    }
}

/* 'what': a value of the key; VALUE_ABSENT: the key itself. */
static struct replay_cell *
replay_cell(struct replay *r, uint32_t key, uint32_t what)
{
    uint64_t name = (uint64_t)key << 32 | what;
    uint32_t *slot = replay_slot(r, name);

    if (*slot == 0) {
        if (r->cell_count >= r->mask / 2) {
            replay_more_slots(r);
            slot = replay_slot(r, name);
        }
        r->cells[r->cell_count] =
            (struct replay_cell){.name = name, .last = REPLAY_NONE};
        *slot = (replay_hash(name) & ~r->mask) | ++r->cell_count;
    }
    return &r->cells[(*slot & r->mask) - 1];
}

static void
replay_write(struct replay *r, uint32_t call, const struct txn_op *op)
{
    struct replay_cell *cell = replay_cell(r, op->key, VALUE_ABSENT);

    ARRAY_GROW(r->writes, r->write_count, r->write_cap, 1024);
    r->writes[r->write_count] = (struct replay_write){
        .value = op->value,
        .cell = (uint32_t)(cell - r->cells),
        .before = cell->last,
        .count =
            cell->last == REPLAY_NONE ? 1 : r->writes[cell->last].count + 1,
        .call = call};
    cell->last = r->write_count++;
}

static bool
replay_fits(struct replay *r, const struct txn_op *op)
{
    uint32_t at = replay_cell(r, op->key, VALUE_ABSENT)->last;

    if (!r->lists && op->count == 0) {
        return at == REPLAY_NONE || r->writes[at].value == VALUE_NIL;
    }
    for (uint32_t i = op->count; i-- > 0; at = r->writes[at].before) {
        if (at == REPLAY_NONE || r->writes[at].value != op->elements[i]) {
            return false;
        }
    }
    return !r->lists || at == REPLAY_NONE;
}

/* Whether the 'count' writes up to 'at' are these. */
static bool
replay_compare(const struct replay *r, uint32_t at, const uint32_t *elements,
               uint32_t count)
{
    while (count > 0 && at != REPLAY_NONE &&
           r->writes[at].value == elements[count - 1]) {
        at = r->writes[at].before;
        count--;
    }
    return count == 0;
}

/*
 * The same at read committed.  Of a register: a value that was written for
 * good, or its own.  Of a list: an earlier version, as some transaction left
 * it, or the last one with appends of its own behind it.
 */
static bool
replay_was_there(struct replay *r, uint32_t call, const struct txn_op *op)
{
    uint32_t at = replay_cell(r, op->key, VALUE_ABSENT)->last;
    uint32_t behind = REPLAY_NONE;
    bool own = false;

    for (; at != REPLAY_NONE && r->writes[at].call == call;
         at = r->writes[at].before) {
        own = own || (op->count > 0 && r->writes[at].value == op->elements[0]);
        if (r->lists && r->writes[at].count == op->count) {
            return replay_compare(r, at, op->elements, op->count);
        }
    }
    if (!r->lists) {
        return op->count == 0 || own ||
               (at != REPLAY_NONE && r->writes[at].value == op->elements[0]) ||
               replay_cell(r, op->key, op->elements[0])->commit != 0;
    }
    for (; at != REPLAY_NONE && r->writes[at].count > op->count;
         at = r->writes[at].before) {
        behind = at;
    }
    if (at == REPLAY_NONE || r->writes[at].count < op->count) {
        return op->count == 0;
    }
    return (behind == REPLAY_NONE ||
            r->writes[at].call != r->writes[behind].call) &&
           replay_compare(r, at, op->elements, op->count);
}

/* From read atomic on: what it read of the key before, and what it wrote to it
 * since then.  'until': where the read is among its words. */
static bool
replay_repeats(struct replay *r, uint32_t call, uint32_t until,
               const struct txn_op *read)
{
    uint32_t last = replay_cell(r, read->key, VALUE_ABSENT)->last, own = 0;
    struct txn_op op, before = {.known = false};

    for (uint32_t at = 0; at < until && txn_next(r->c, call, &at, &op);) {
        if (op.key == read->key && op.kind != TXN_READ) {
            own++;
        } else if (op.key == read->key && op.known) {
            before = op;
            own = 0;
        }
    }
    if (!r->lists && own > 0) {
        return read->count == 0 ? r->writes[last].value == VALUE_NIL
                                : r->writes[last].value == read->elements[0];
    }
    if (r->lists && last != REPLAY_NONE && r->writes[last].call == call &&
        read->count != r->writes[last].count) {
        return false; /* what it took for its own, another one appended */
    }
    return read->count >= own &&
           replay_compare(r, last, read->elements + read->count - own, own) &&
           (!before.known ||
            (read->count == before.count + own &&
             memcmp(read->elements, before.elements,
                    before.count * sizeof(*before.elements)) == 0));
}

/* ---- what a transaction sees, where it reads no snapshot ---- */

static bool
replay_left(const struct replay *r, uint32_t call, const struct txn_op *read)
{
    uint32_t value = VALUE_ABSENT;
    struct txn_op op;

    for (uint32_t at = 0; txn_next(r->c, call, &at, &op);) {
        if (op.kind != TXN_READ && op.key == read->key) {
            value = op.value;
        }
    }
    return value == (read->count == 0 ? VALUE_NIL : read->elements[0]);
}

/* The last of the call's sources that committed what it read; REPLAY_NONE. */
static uint32_t
replay_source(const struct replay *r, uint32_t call, const struct txn_op *read)
{
    const struct decision *d = r->decision;
    uint32_t last = REPLAY_NONE;

    for (uint32_t i = d->source_count == 0 ? 0 : r->first_named[call];
         i < d->source_count && d->sources[i].reader == call; i++) {
        uint32_t writer = d->sources[i].writer;

        if (r->done[writer] && replay_left(r, writer, read) &&
            (last == REPLAY_NONE || r->start[writer] > r->start[last])) {
            last = writer;
        }
    }
    return last;
}

/* When the version that a read shows was committed, plus one; 0: it was there
 * first.  Own appends stand behind it.  False: it tells nothing of others. */
static bool
replay_shown(struct replay *r, uint32_t call, uint32_t until,
             const struct txn_op *read, uint32_t *ret_commit,
             uint32_t *ret_writer)
{
    uint32_t count = read->count, own = 0, write;
    struct txn_op op;

    for (uint32_t at = 0; at < until && txn_next(r->c, call, &at, &op);) {
        own += op.kind != TXN_READ && op.key == read->key;
    }
    if (own > 0 && (!r->lists || own > count)) {
        return false;
    }
    count -= own;
    *ret_commit = 0;
    *ret_writer = replay_source(r, call, read);
    if (*ret_writer != REPLAY_NONE) {
        *ret_commit = r->start[*ret_writer];
    } else if (count > 0) {
        write = replay_cell(r, read->key, VALUE_ABSENT)->last; /* mostly */
        if (write == REPLAY_NONE ||
            r->writes[write].value != read->elements[count - 1]) {
            write = replay_cell(r, read->key, read->elements[count - 1])->last;
        }
        while (write != REPLAY_NONE &&
               (r->writes[write].commit >= r->start[call] ||
                (r->lists && r->writes[write].count != count))) {
            write = r->writes[write].twin; /* it came later, or elsewhere */
        }
        if (write == REPLAY_NONE) {
            return false; /* nobody wrote it */
        }
        *ret_commit = r->writes[write].commit;
        *ret_writer = r->writes[write].call;
    }
    return true;
}

/* Marks whom it read from. */
static void
replay_look(struct replay *r, uint32_t call)
{
    uint32_t commit, writer, before = 0, first = r->first_source[call];
    struct txn_op op;

    if (first == 0) {
        r->first_source[call] = first = r->source_count;
        for (uint32_t at = 0; txn_next(r->c, call, &at, &op); before = at) {
            if (op.kind == TXN_READ && op.known &&
                replay_shown(r, call, before, &op, &commit, &writer) &&
                commit > 0) {
                r->sources[r->source_count++] = writer;
            }
        }
        r->sources[r->source_count++] = REPLAY_NONE;
    }
    for (; r->sources[first] != REPLAY_NONE; first++) {
        r->seen[r->sources[first]] = r->sight;
    }
}

/* What its process had finished before it is seen as well, where sessions
 * count; what the process left open is not. */
static void
replay_look_back(struct replay *r, uint32_t call)
{
    if (r->level->order != ORDER_SESSION) {
        return;
    }
    struct replay_cell *process =
        replay_cell(r, VALUE_ABSENT, r->c->process[call]);

    if (process->sight != r->sight || process->limit < r->c->invoke[call]) {
        process->limit = r->c->invoke[call];
    }
    process->sight = r->sight;
}

/* Whether the order that counts puts it before something that is seen; 'limit':
 * the last invocation of these. */
static bool
replay_comes_before(struct replay *r, uint32_t call, uint32_t limit)
{
    if (r->level->order != ORDER_SESSION) {
        return r->level->order == ORDER_REAL_TIME &&
               r->c->complete[call] < limit;
    }
    const struct replay_cell *process =
        replay_cell(r, VALUE_ABSENT, r->c->process[call]);

    return process->sight == r->sight && r->c->complete[call] < process->limit;
}

/* Whether one of its reads shows a version of the key older than 'commit'. */
static bool
replay_overlooks(struct replay *r, uint32_t call, uint32_t key, uint32_t commit)
{
    uint32_t shown, writer, before = 0;
    struct txn_op op;

    for (uint32_t at = 0; txn_next(r->c, call, &at, &op); before = at) {
        if (op.kind == TXN_READ && op.known && op.key == key &&
            replay_shown(r, call, before, &op, &shown, &writer) &&
            shown < commit) {
            return true;
        }
    }
    return false;
}

/* After replay_look; its own entry comes last (replay_sees_all). */
static void
replay_tick(struct replay *r, uint32_t call)
{
    const int32_t *before = r->lane_clocks[r->c->process[call] % REPLAY_LANES];
    int32_t clock[REPLAY_LANES] = {0};

    if (r->level->order == ORDER_SESSION && before != NULL) {
        memcpy(clock, before, sizeof(clock));
    }
    for (const uint32_t *s = &r->sources[r->first_source[call]];
         *s != REPLAY_NONE; s++) {
        for (unsigned i = 0; i < REPLAY_LANES; i++) {
            clock[i] = MAX(clock[i], r->clocks[*s][i]);
        }
    }
    memcpy(r->clocks[call], clock, sizeof(clock));
}

/* False: it certainly does not see the other. */
static bool
replay_may_see(const struct replay *r, uint32_t call, uint32_t other)
{
    uint32_t process = r->c->process[other];

    if (r->level->order == ORDER_REAL_TIME) {
        return true;
    }
    if (r->clocks != NULL) {
        return r->clocks[call][process % REPLAY_LANES] >=
               (int32_t)r->start[other];
    }
    return r->seen[other] == r->sight ||
           (r->level->order == ORDER_SESSION && process == r->c->process[call]);
}

/* The first place of a write that it may see, behind a version that it read. */
static uint32_t
replay_oldest(struct replay *r, uint32_t call)
{
    uint32_t oldest = r->start[call], shown, writer, before = 0;
    struct txn_op op;

    for (uint32_t at = 0; txn_next(r->c, call, &at, &op); before = at) {
        if (op.kind != TXN_READ || !op.known ||
            !replay_shown(r, call, before, &op, &shown, &writer)) {
            continue;
        }
        for (uint32_t w = replay_cell(r, op.key, VALUE_ABSENT)->last;
             w != REPLAY_NONE && r->start[r->writes[w].call] > shown;
             w = r->writes[w].before) {
            if (replay_may_see(r, call, r->writes[w].call)) {
                oldest = MIN(oldest, r->start[r->writes[w].call]);
            }
        }
    }
    return oldest - 1;
}

/* Nobody whom it sees wrote behind what it read.  It sees whom it read from and
 * what came before it in the order that counts; if causal, what these saw too.
 */
static bool
replay_sees_all(struct replay *r, uint32_t call, uint32_t place)
{
    const struct calls *c = r->c;
    bool causal = r->level->base == BASE_CAUSAL;
    uint32_t limit = c->invoke[call], lane = c->process[call] % REPLAY_LANES;
    struct txn_op op;

    r->sight++;
    replay_look(r, call);
    replay_look_back(r, call);
    if (causal) {
        replay_tick(r, call);
    }
    uint32_t oldest = replay_oldest(r, call);
    if (causal) {
        r->clocks[call][lane] = (int32_t)r->start[call];
        r->lane_clocks[lane] = r->clocks[call];
    }
    for (uint32_t i = place; i-- > oldest;) {
        uint32_t other = r->order[i];

        if (r->seen[other] != r->sight &&
            !replay_comes_before(r, other, limit)) {
            continue;
        }
        for (uint32_t at = 0; txn_next(c, other, &at, &op);) {
            if (op.kind != TXN_READ &&
                replay_overlooks(r, call, op.key, i + 1)) {
                return false;
            }
        }
        if (causal) {
            replay_look(r, other);
            replay_look_back(r, other);
            limit = c->invoke[other] > limit ? c->invoke[other] : limit;
        }
    }
    return true;
}

/* ---- running ---- */

/* A register may show what was there before, or somebody else's: what none of
 * these transactions wrote. */
static bool
replay_is_strange(struct replay *r, const struct txn_op *read)
{
    struct txn_op op;

    for (uint32_t i = 0; !r->noted && i < r->problem->count; i++) {
        uint32_t call = problem_call(r->problem, i);

        for (uint32_t at = 0; txn_next(r->c, call, &at, &op);) {
            if (op.kind != TXN_READ) {
                replay_cell(r, op.key, op.value)->written = true;
            }
        }
    }
    r->noted = true;
    return !r->lists && read->count > 0 &&
           !replay_cell(r, read->key, read->elements[0])->written;
}

/* What it reads, its own writes included, which nobody else sees yet. */
static bool
replay_start(struct replay *r, uint32_t call)
{
    uint32_t before = r->write_count, until = 0;
    bool old = r->level->base < BASE_PREFIX, fits = true;
    struct txn_op op;

    for (uint32_t at = 0; fits && txn_next(r->c, call, &at, &op); until = at) {
        if (op.kind != TXN_READ) {
            replay_write(r, call, &op);
        } else if (op.known) {
            fits =
                ((old ? replay_was_there(r, call, &op) : replay_fits(r, &op)) ||
                 replay_is_strange(r, &op)) &&
                (r->seen == NULL || replay_repeats(r, call, until, &op));
        }
    }
    while (r->write_count > before) {
        const struct replay_write *w = &r->writes[--r->write_count];

        r->cells[w->cell].last = w->before;
    }
    return fits;
}

static bool
replay_commit(struct replay *r, uint32_t call, uint32_t place)
{
    uint32_t first = r->write_count;
    struct txn_op op;

    for (uint32_t at = 0; txn_next(r->c, call, &at, &op);) {
        if (op.kind == TXN_READ) {
            continue;
        }
        struct replay_cell *cell = replay_cell(r, op.key, VALUE_ABSENT);
        if (cell->commit != place + 1 && cell->commit > r->start[call] &&
            (r->level->base == BASE_SNAPSHOT ||
             (r->lists && txn_reads_own(r->c, call, op.key)))) {
            return false; /* another one wrote it since this one started */
        }
        replay_write(r, call, &op);
        cell->commit = place + 1;
    }
    /* Of a register only the last write is for good.  Only levels without
     * snapshots look for old values. */
    for (uint32_t i = first; r->level->base < BASE_PREFIX && i < r->write_count;
         i++) {
        const struct replay_cell *cell = &r->cells[r->writes[i].cell];

        if (cell->last == i || r->lists) {
            struct replay_cell *value = replay_cell(
                r, (uint32_t)(cell->name >> 32), r->writes[i].value);

            value->commit = r->writes[i].commit = place + 1;
            r->writes[i].twin = value->last;
            value->last = i;
        }
    }
    return true;
}

/* Where an order counts: whoever started by now was not invoked behind the
 * answer of this one. */
static bool
replay_in_time(struct replay *r, uint32_t call, bool starts)
{
    struct replay_cell *cell =
        r->level->order == ORDER_SESSION
            ? replay_cell(r, VALUE_ABSENT, r->c->process[call])
            : &r->all;

    if (starts && r->c->invoke[call] > cell->invoke) {
        cell->invoke = r->c->invoke[call];
    }
    return r->level->order == ORDER_NONE || starts ||
           r->c->complete[call] >= cell->invoke;
}

static bool
replay_event(struct replay *r, uint32_t call, uint32_t place)
{
    bool first = r->start[call] == 0;

    if (r->done[call] || r->c->function[call] == TXN_FAILED) {
        return false;
    }
    if (first) {
        r->start[call] = place + 1;
        if (!replay_in_time(r, call, true) || !replay_start(r, call) ||
            (r->seen != NULL && !replay_sees_all(r, call, place))) {
            return false;
        }
    }
    if (first && r->snapshots) {
        return true;
    }
    r->done[call] = true;
    return replay_in_time(r, call, false) && replay_commit(r, call, place);
}

/* Calls and their cells lie far apart: what the next ones need is fetched. */
static void
replay_fetch(const struct replay *r, uint32_t place)
{
    const struct calls *c = r->c;
    struct txn_op op;

    if (place + 8 >= r->decision->order_count || c->lists == NULL) {
        return;
    }
    __builtin_prefetch(&c->list[r->order[place + 8]]);
    __builtin_prefetch(&c->lists[c->list[r->order[place + 4]]]);
    __builtin_prefetch(&c->lists[c->list[r->order[place + 4]]] + 16);
    for (uint32_t at = 0; r->level->base < BASE_PREFIX &&
                          txn_next(c, r->order[place + 2], &at, &op);) {
        uint64_t key = (uint64_t)op.key << 32;

        __builtin_prefetch(
            &r->slots[replay_hash(key | VALUE_ABSENT) & r->mask]);
        __builtin_prefetch(
            &r->slots[replay_hash(key |
                                  (op.count > 0 ? op.elements[0] : op.value)) &
                      r->mask]);
    }
}

bool
txn_replay(const struct problem *p, enum txn_level level,
           const struct decision *d, struct budget *b, uint32_t *ret_call)
{
    struct replay r = {.problem = p,
                       .c = p->calls,
                       .level = txn_level_info(level),
                       .decision = d,
                       .order = d->order};
    uint32_t names = 64;
    bool fits = true;

    *ret_call = 0;
    r.snapshots = txn_level_has_snapshots(level);
    r.lists = strncmp(p->calls->model->name, "list-append", 11) == 0;
    if (r.level->base == BASE_READ_ATOMIC || r.level->base == BASE_CAUSAL) {
        r.seen = xcalloc((size_t)p->calls->count + 1, sizeof(*r.seen));
    }
    if (r.level->base == BASE_CAUSAL) {
        r.clocks = xcalloc((size_t)p->calls->count + 1, sizeof(*r.clocks));
    }
    if (d->source_count > 0) {
        r.first_named =
            xcalloc((size_t)p->calls->count + 1, sizeof(*r.first_named));
    }
    for (uint32_t i = d->source_count; i-- > 0;) {
        r.first_named[d->sources[i].reader] = i;
    }
    r.first_source =
        xcalloc((size_t)p->calls->count + 1, sizeof(*r.first_source));
    r.start = xcalloc((size_t)p->calls->count + 1, sizeof(*r.start));
    r.done = xcalloc((size_t)p->calls->count + 1, sizeof(*r.done));
    for (uint32_t i = 0; i < p->count; i++) {
        names += call_list_count(p->calls, problem_call(p, i)) / 3 * 2 + 1;
    }
    /* What is not used of these takes no memory. */
    r.cells = xcalloc(names, sizeof(*r.cells));
    r.sources = xcalloc(names, sizeof(*r.sources));
    r.source_count = 1;
    r.mask = 511;
    while (r.level->base < BASE_PREFIX && r.mask < names / 8) {
        r.mask = 2 * r.mask + 1;
    }
    replay_more_slots(&r);
    for (uint32_t i = 0; fits && i < d->order_count; i++) {
        *ret_call = d->order[i];
        replay_fetch(&r, i);
        fits = !budget_expired(b) && replay_event(&r, d->order[i], i);
    }
    for (uint32_t i = 0; fits && i < p->count; i++) {
        *ret_call = problem_call(p, i);
        fits = r.done[*ret_call] ||
               p->calls->function[*ret_call] == TXN_FAILED ||
               p->calls->complete[*ret_call] == CALL_OPEN;
    }
    free(r.seen);
    free(r.clocks);
    free(r.sources);
    free(r.first_source);
    free(r.first_named);
    free(r.start);
    free(r.done);
    free(r.cells);
    free(r.slots);
    free(r.writes);
    return fits;
}
