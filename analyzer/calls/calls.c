/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An invocation takes the next row, so that rows stand in the order of invoke,
 * and its record is kept until the process completes it: only then does the
 * model say what the call is.  Rows that turn out to tell nothing are marked
 * and closed up at the end.
 *
 * Retries: a completed attempt with an operation id is looked up by a 128-bit
 * hash of its id and contents.  If an attempt of the same operation is there,
 * the earlier row of the two takes the stronger outcome: answered, then open,
 * then certainly not happened.  A read (what the model leaves out when it has
 * no answer) is never folded: a folded read would hide staleness.
 *
 * Memory: 41 bytes a row, 8 more with positions, 16 and 11 to 21 more with
 * operation ids (until calls_finish); per open call its record, and for each
 * process above 255 at most 40, so that what is kept beside the rows depends on
 * clients and not on length.
 *
 * Failure modes: what cannot be (a process with two calls at once) is an error
 * that names the line; nothing is guessed at.
 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/column.h"
#include "analyzer/calls/decode.h"
#include "analyzer/calls/echo.h"
#include "analyzer/calls/keying.h"
#include "analyzer/calls/txn-level.h"
#include "analyzer/calls/txn.h"
#include "analyzer/calls/unused.h"
#include "analyzer/calls/versions.h"
#include "analyzer/formats/names.h"
#include "analyzer/formats/print.h"
#include "analyzer/formats/values.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/map.h"
#include "base/text/utf8.h"

/* No function of any model. */
#define FUNCTION_NONE UINT8_MAX
/* Of a row that was left out. */
#define INVOKE_DROPPED UINT32_MAX
/* Result of a row all of whose attempts so far certainly did not happen. */
#define RESULT_FAILED (VALUE_ABSENT - 1)

/* A kept record larger than this gives its memory back when it is done: one
 * huge call must not cost that much for every process. */
#define SLOT_BYTES_KEPT 4096

/* Processes below are found at once; most histories have no others. */
#define PROCESSES_SMALL 256

#define NONE UINT32_MAX

/* More failures are not told apart in words. */
#define FAILED_MAX (1u << 20)

/* An open call: its invocation, copied into 'bytes'. */
struct slot {
    uint32_t row, next_free;
    uint32_t outer; /* the slot of the drain around this dequeue, or NONE */
    bool itemized;  /* this drain has had such a dequeue */
    struct record invoke;
    struct tree value, key;
    unsigned char *bytes;
    size_t cap;
};

struct operation_key {
    uint64_t hi, lo;
};

struct building {
    struct slot *slots;
    uint32_t slot_count, slot_cap, slot_free;
    char *names[CALLS_NAMED_MAX]; /* functions by their number */
    /* Slot by process, or NONE: of those with small numbers, and the others. */
    uint32_t small[PROCESSES_SMALL];
    struct map processes;
    /* Per row, once any record has an operation id. */
    struct operation_key *keys;
    uint32_t key_cap;
    /* tag << 32 | row + 1, at the tag's highest bits, so that what grows is
     * read and written from the first to the last. */
    uint64_t *cells;
    uint64_t cell_mask, cell_count;
    unsigned cell_shift;
    struct unused *unused;
    struct echoes echoes;
};

/* ---- columns ---- */

static void
calls_resize(struct calls *c, uint32_t cap)
{
#define X(type, name) COLUMN_RESIZE(c->name, c->cap, cap);
    CALL_COLUMNS(X)
#undef X
    if (c->position != NULL)
        COLUMN_RESIZE(c->position, c->cap, cap);
    c->cap = cap;
}

/* As many as there is room for rows. */
static void
building_keys(struct calls *c)
{
    struct building *b = c->building;

    COLUMN_RESIZE(b->keys, b->key_cap, c->cap);
    b->key_cap = c->cap;
}

static void
calls_grow(struct calls *c)
{
    uint64_t cap = c->cap == 0 ? 64 : (uint64_t)c->cap * 2;

    calls_resize(c, cap > CALLS_MAX ? CALLS_MAX : (uint32_t)cap);
    if (c->building != NULL && c->building->keys != NULL)
        building_keys(c);
}

uint32_t
calls_append(struct calls *c, uint8_t function, uint32_t process,
             uint32_t invoke, uint32_t complete)
{
    uint32_t i = c->count, last = complete == CALL_OPEN ? invoke : complete;

    assert(c->count < CALLS_MAX);
    if (c->count == c->cap)
        calls_grow(c);
    c->count++;
    c->function[i] = function;
    c->process[i] = process;
    c->invoke[i] = invoke;
    c->complete[i] = complete;
    c->key[i] = c->a[i] = c->b[i] = c->result[i] = VALUE_ABSENT;
    /* Lists and lines are 0 as they came. */
    if (c->position != NULL)
        c->position[i] = RECORD_POSITION_NONE;
    if (last >= c->rank_count)
        c->rank_count = last + 1;
    return i;
}

uint32_t
calls_list(struct calls *c, const uint32_t *words, uint32_t count)
{
    uint64_t need = (uint64_t)c->list_count + count + 2;
    uint32_t at;

    assert(need < UINT32_MAX);
    if (need > c->list_cap) {
        uint64_t cap = need * 2;

        c->list_cap = cap > UINT32_MAX ? UINT32_MAX : (uint32_t)cap;
        c->lists = xrealloc(c->lists, c->list_cap * sizeof(*c->lists));
    }
    if (c->list_count == 0) /* 0 is "none" */
        c->lists[c->list_count++] = 0;
    at = c->list_count;
    c->lists[at] = count;
    if (count > 0)
        memcpy(&c->lists[at + 1], words, count * sizeof(*words));
    c->list_count += count + 1;
    return at;
}

static void
calls_set_position(struct calls *c, uint32_t row, uint64_t position)
{
    if (c->position == NULL && position == RECORD_POSITION_NONE)
        return;
    if (c->position == NULL) {
        COLUMN_RESIZE(c->position, 0, c->cap);
        for (uint32_t i = 0; i < c->count; i++)
            c->position[i] = RECORD_POSITION_NONE;
    }
    c->position[row] = position;
}

/* ---- values ---- */

uint32_t
value_intern(struct calls *c, const struct tree *t)
{
    return values_number(c->values, t);
}

uint32_t
value_of_int(struct calls *c, int64_t n)
{
    return values_int(c->values, n);
}

uint32_t
value_of_text(struct calls *c, const char *text, size_t len)
{
    return values_text(c->values, text, len);
}

bool
value_to_int(const struct calls *c, uint32_t number, int64_t *ret)
{
    return values_to_int(c->values, number, ret);
}

const char *
value_to_text(const struct calls *c, uint32_t number, size_t *len)
{
    return values_to_text(c->values, number, len);
}

const char *
value_print(const struct calls *c, uint32_t number, char *buf, size_t size)
{
    return values_print(c->values, number, buf, size);
}

uint32_t
call_client(const struct calls *c, uint32_t call)
{
    uint32_t client = map_get(&c->clients, map_key(c->process[call]));

    return client == MAP_NONE ? c->process[call] : client;
}

/* ---- life ---- */

struct calls *
calls_new_raw(const struct model_ops *model)
{
    struct calls *c = xcalloc(1, sizeof(*c));

    c->model = model;
    c->strict = true;
    c->initial = VALUE_ABSENT;
    c->values = values_new();
    return c;
}

struct calls *
calls_new(const struct calls_options *options, struct error *err)
{
    const struct model_ops *model = options->model;
    struct calls *c = calls_new_raw(model);

    c->strict = !options->knossos;
    c->overdrafts = options->overdrafts;
    c->guessed = options->guessed;
    c->reading = options->reading;
    c->lenient = options->lenient;
    c->unread.allowed = options->leave_unread && model->answering != NULL;
    c->keying = options->bare ? KEYING_BARE : KEYING_UNSEEN;
    if (c->reading.version_order != NULL &&
        (!model_has_transactions(model) || model->step != NULL)) {
        error_set(err, ERROR_CONFIG,
                  "--version-order needs --model rw-register or list-append, "
                  "not '%s'",
                  model->name);
        calls_free(c);
        return NULL;
    }
    if (options->initial != NULL) {
        int status = -1;

        if (model->initial == NULL)
            error_set(err, ERROR_CONFIG,
                      "the model '%s' begins empty: it takes no initial value",
                      model->name);
        else
            status = model->initial(c, options->initial, &c->initial, err);
        if (status < 0) {
            calls_free(c);
            return NULL;
        }
    }
    c->building = xcalloc(1, sizeof(*c->building));
    c->building->slot_free = NONE;
    memset(c->building->small, 0xff, sizeof(c->building->small));
    return c;
}

static void
building_free(struct building *b)
{
    if (b == NULL)
        return;
    for (uint32_t i = 0; i < b->slot_count; i++)
        free(b->slots[i].bytes);
    for (uint32_t i = 0; i < CALLS_NAMED_MAX; i++)
        free(b->names[i]);
    free(b->slots);
    map_release(&b->processes);
    COLUMN_FREE(b->keys, b->key_cap);
    free(b->cells);
    unused_free(b->unused);
    free(b);
}

void
calls_free(struct calls *c)
{
    if (c == NULL)
        return;
#define X(type, name) COLUMN_FREE(c->name, c->cap);
    CALL_COLUMNS(X)
#undef X
    if (c->position != NULL)
        COLUMN_FREE(c->position, c->cap);
    free(c->lists);
    free(c->versions);
    free(c->failed);
    free(c->mismatch);
    free(c->wording);
    map_release(&c->clients);
    map_release(&c->rests);
    buf_release(&c->rest_texts);
    values_free(c->values);
    building_free(c->building);
    free(c);
}

/* ---- the processes with an open call ---- */

/* Where the slot of a process stands; NONE: it has no open call. */
static uint32_t *
process_slot(struct building *b, int64_t process)
{
    return process < PROCESSES_SMALL
               ? &b->small[process]
               : map_put(&b->processes, (struct id128){0, (uint64_t)process});
}

static struct slot *
slot_take(struct building *b)
{
    if (b->slot_free != NONE) {
        struct slot *s = &b->slots[b->slot_free];

        b->slot_free = s->next_free;
        return s;
    }
    ARRAY_GROW(b->slots, b->slot_count, b->slot_cap, 16);
    b->slots[b->slot_count] = (struct slot){0};
    return &b->slots[b->slot_count++];
}

static void
slot_give(struct building *b, struct slot *s)
{
    if (s->cap > SLOT_BYTES_KEPT) {
        free(s->bytes);
        s->bytes = NULL;
        s->cap = 0;
    }
    s->next_free = b->slot_free;
    b->slot_free = (uint32_t)(s - b->slots);
}

/* ---- keeping a record ---- */

/* Nothing hangs below it. */
static inline bool
tree_is_flat(const struct tree *t)
{
    return t->kind < TREE_STRING;
}

/* Of what hangs below a tree; items stand aligned. */
static size_t
tree_bytes(const struct tree *t)
{
    size_t n = 0, items;

    if (t->kind == TREE_STRING || t->kind == TREE_KEYWORD)
        return ((size_t)t->count + 8) & ~(size_t)7;
    if (t->kind < TREE_LIST)
        return 0;
    items = t->kind == TREE_LIST ? t->count : 2 * (size_t)t->count;
    for (size_t i = 0; i < items; i++)
        n += tree_is_flat(&t->items[i]) ? 0 : tree_bytes(&t->items[i]);
    return n + items * sizeof(struct tree);
}

static unsigned char *
tree_keep(const struct tree *t, struct tree *ret, unsigned char *p)
{
    size_t items;

    *ret = *t;
    if (t->kind == TREE_STRING || t->kind == TREE_KEYWORD) {
        memcpy(p, t->text, t->count);
        p[t->count] = '\0';
        ret->text = (const char *)p;
        return p + (((size_t)t->count + 8) & ~(size_t)7);
    }
    if (t->kind >= TREE_LIST) {
        struct tree *copy = (struct tree *)(void *)p;

        items = t->kind == TREE_LIST ? t->count : 2 * (size_t)t->count;
        ret->items = copy;
        p += items * sizeof(*copy);
        for (size_t i = 0; i < items; i++)
            if (tree_is_flat(&t->items[i]))
                copy[i] = t->items[i];
            else
                p = tree_keep(&t->items[i], &copy[i], p);
    }
    return p;
}

/* Of a numbered function the name that is kept for all its calls, or NULL. */
static const char *
building_name(struct building *b, const struct record *r)
{
    char **name = &b->names[r->function_number % CALLS_NAMED_MAX];

    if (r->function_number == 0 || r->function_number >= CALLS_NAMED_MAX)
        return NULL;
    if (*name == NULL)
        *name = xstrdup(r->function);
    return *name;
}

/* Trees first: they need their alignment. */
static void
slot_keep_below(struct slot *s, const struct record *r, const char *name)
{
    size_t function_len = name != NULL ? 0 : strlen(r->function) + 1;
    size_t id_len = !id128_is_zero(r->operation) || r->operation_id == NULL
                        ? 0
                        : strlen(r->operation_id) + 1;
    size_t need = tree_bytes(r->value) + function_len + id_len;
    unsigned char *p;

    if (r->key != NULL)
        need += tree_bytes(r->key);
    if (need > s->cap || s->bytes == NULL) {
        free(s->bytes);
        s->cap = need < 128 ? 128 : need;
        s->bytes = xcalloc(1, s->cap);
    }
    p = tree_keep(r->value, &s->value, s->bytes);
    if (r->key != NULL)
        p = tree_keep(r->key, &s->key, p);
    if (name == NULL) {
        memcpy(p, r->function, function_len);
        s->invoke.function = (const char *)p;
    }
    if (id_len > 0) {
        memcpy(p + function_len, r->operation_id, id_len);
        s->invoke.operation_id = (const char *)p + function_len;
    }
}

/* 'name' is the function's if it lasts.  Of an operation the number is kept, or
 * else the text. */
static void
slot_keep(struct slot *s, const struct record *r, const char *name)
{
    s->invoke = *r;
    s->invoke.error = s->invoke.map = NULL;
    s->invoke.function = name;
    s->invoke.operation_id = NULL;
    if (name == NULL || !tree_is_flat(r->value) ||
        (r->key != NULL && !tree_is_flat(r->key)) ||
        (r->operation_id != NULL && id128_is_zero(r->operation))) {
        slot_keep_below(s, r, name);
        return;
    }
    s->value = *r->value;
    if (r->key != NULL)
        s->key = *r->key;
}

/* Slots move when they grow in number: pointers are set when needed. */
static const struct record *
slot_record(struct slot *s)
{
    s->invoke.value = &s->value;
    s->invoke.key = s->invoke.key == NULL ? NULL : &s->key;
    return &s->invoke;
}

/* ---- operations with several attempts ---- */

/* Whether its attempts fold into one call. */
static bool
has_operation(const struct record *r)
{
    if (r->unremembered)
        return false;
    return r->operation_id != NULL || !id128_is_zero(r->operation);
}

static struct operation_key
operation_key(const struct record *r)
{
    uint64_t id = id128_is_zero(r->operation)
                      ? bytes_hash(r->operation_id, strlen(r->operation_id), 1)
                      : bytes_hash(&r->operation, sizeof(r->operation), 1);
    uint64_t h = bytes_hash(r->function, strlen(r->function), 2);

    h = tree_hash(r->value, h);
    if (r->key != NULL)
        h = tree_hash(r->key, h + 1);
    return (struct operation_key){
        .hi = id ^ (h << 32 | h >> 32),
        .lo = bytes_hash(&h, sizeof(h), id),
    };
}

static inline uint64_t
cell_home(const struct building *b, uint64_t tag)
{
    return tag >> b->cell_shift;
}

static void
cells_grow(struct calls *c)
{
    struct building *b = c->building;
    uint64_t cap = b->cells == NULL ? 64 : (b->cell_mask + 1) * 2;
    uint64_t old_cap = b->cells == NULL ? 0 : cap / 2;
    uint64_t *old = b->cells;

    b->cells = xcalloc(cap, sizeof(*b->cells));
    b->cell_mask = cap - 1;
    b->cell_shift = 32 - (unsigned)__builtin_ctzll(cap);
    for (uint64_t i = 0; i < old_cap; i++) {
        uint64_t at;

        if (old[i] == 0)
            continue;
        at = cell_home(b, old[i] >> 32);
        while (b->cells[at] != 0)
            at = (at + 1) & b->cell_mask;
        b->cells[at] = old[i];
    }
    free(old);
}

/* The cell of an operation; a free one is 0. */
static uint64_t *
operation_cell(struct building *b, struct operation_key key)
{
    uint64_t tag = key.hi >> 32, at = cell_home(b, tag);

    for (; b->cells[at] != 0; at = (at + 1) & b->cell_mask) {
        const struct operation_key *k = &b->keys[(uint32_t)b->cells[at] - 1];

        if (b->cells[at] >> 32 == tag && k->hi == key.hi && k->lo == key.lo)
            break;
    }
    return &b->cells[at];
}

/* The operation of a row is noted when it is invoked, so that its cell is on
 * its way to the processor when the answer comes. */
static void
operation_note(struct calls *c, uint32_t row, const struct record *r)
{
    struct building *b = c->building;

    if (b->keys == NULL)
        building_keys(c);
    if (b->cells == NULL || b->cell_count >= (b->cell_mask + 1) / 4 * 3)
        cells_grow(c);
    b->keys[row] = operation_key(r);
    __builtin_prefetch(&b->cells[cell_home(b, b->keys[row].hi >> 32)]);
}

/* ---- outcomes ---- */

static void
row_drop(struct calls *c, uint32_t row)
{
    c->invoke[row] = INVOKE_DROPPED;
    /* The common case, reads without an answer: nothing is left behind. */
    while (c->building->cells == NULL && c->count > 0 &&
           c->invoke[c->count - 1] == INVOKE_DROPPED)
        c->count--;
}

/* What became of an attempt. */
struct outcome {
    enum decoded decoded; /* CALL: answered; OPEN; DROP: did not happen */
    struct call call;
    uint32_t complete, end_line;
    uint64_t position;
};

static void
row_fill(struct calls *c, uint32_t row, const struct outcome *o)
{
    bool answered = o->decoded == DECODED_CALL;

    c->end_line[row] = o->end_line;
    c->complete[row] = answered ? o->complete : CALL_OPEN;
    if (o->decoded == DECODED_DROP) {
        c->result[row] = RESULT_FAILED;
        return;
    }
    c->function[row] = o->call.function;
    c->key[row] = o->call.key;
    c->a[row] = o->call.a;
    c->b[row] = o->call.b;
    c->result[row] = o->call.result;
    /* Most calls have none: that column takes no memory then. */
    if (c->list_count != 0 && c->list[row] != o->call.list)
        c->list[row] = o->call.list;
    calls_set_position(c, row, answered ? o->position : RECORD_POSITION_NONE);
}

static void
row_read(const struct calls *c, uint32_t row, struct outcome *ret)
{
    *ret = (struct outcome){
        .decoded = c->complete[row] != CALL_OPEN     ? DECODED_CALL
                   : c->result[row] == RESULT_FAILED ? DECODED_DROP
                                                     : DECODED_OPEN,
        .call = {.function = c->function[row],
                 .key = c->key[row],
                 .a = c->a[row],
                 .b = c->b[row],
                 .result = c->result[row],
                 .list = c->list[row]},
        .complete = c->complete[row],
        .end_line = c->end_line[row],
        .position =
            c->position == NULL ? RECORD_POSITION_NONE : c->position[row],
    };
}

static bool
lists_equal(const struct calls *c, uint32_t a, uint32_t b)
{
    if (a == 0 || b == 0 || c->lists[a] != c->lists[b])
        return a == b;
    return memcmp(&c->lists[a], &c->lists[b],
                  (c->lists[a] + 1) * sizeof(*c->lists)) == 0;
}

static bool
answers_equal(const struct calls *c, const struct call *a, const struct call *b)
{
    return a->function == b->function && a->key == b->key && a->a == b->a &&
           a->b == b->b && a->result == b->result &&
           lists_equal(c, a->list, b->list);
}

/* CALL, OPEN, DROP, from strong to weak. */
static_assert(DECODED_CALL < DECODED_OPEN && DECODED_OPEN < DECODED_DROP,
              "outcomes are compared");

/* Another attempt of the operation that 'other' stands for has ended. */
static void
operation_merge(struct calls *c, uint64_t *cell, uint32_t row,
                const struct outcome *mine, bool compare)
{
    uint32_t other = (uint32_t)*cell - 1;
    uint32_t first = row < other ? row : other, second = row ^ other ^ first;
    struct outcome before;
    const struct outcome *kept, *weaker;

    row_read(c, other, &before);
    if (before.decoded == DECODED_CALL && mine->decoded == DECODED_CALL &&
        compare && c->contradiction == NULL &&
        !answers_equal(c, &before.call, &mine->call)) {
        c->contradiction = "two attempts of one operation were answered "
                           "differently";
        c->contradiction_lines[0] = before.end_line;
        c->contradiction_lines[1] = mine->end_line;
    }
    kept = mine->decoded < before.decoded ? mine : &before;
    weaker = kept == mine ? &before : mine;
    if (weaker->decoded != DECODED_DROP && c->model->fold != NULL)
        c->model->fold(c, &kept->call, &weaker->call);
    row_fill(c, first, kept);
    *cell = (*cell & ~(uint64_t)UINT32_MAX) | (first + 1);
    row_drop(c, second);
}

/* A read tells nothing without an answer, and is never folded. */
static int
is_read(struct calls *c, const struct record *invoke, bool *ret,
        struct error *err)
{
    uint32_t lists = c->list_count;
    struct call call = {.key = VALUE_ABSENT,
                        .a = VALUE_ABSENT,
                        .b = VALUE_ABSENT,
                        .result = VALUE_ABSENT};
    enum decoded d = c->model->decode(c, invoke, NULL, &call, err);

    c->list_count = lists;
    *ret = d == DECODED_DROP;
    return d == DECODED_ERROR ? -1 : 0;
}

static int
row_settle(struct calls *c, uint32_t row, const struct record *invoke,
           bool failed, const struct outcome *o, struct error *err)
{
    struct building *b = c->building;
    struct operation_key key;
    uint64_t *cell;
    bool read, issues;

    if (!has_operation(invoke)) {
        if (o->decoded == DECODED_DROP)
            row_drop(c, row);
        else
            row_fill(c, row, o);
        return 0;
    }
    issues = c->model->issues && !names_have(NAMES_READ, invoke->function);
    if (o->decoded == DECODED_DROP && !failed && !issues) {
        row_drop(c, row);
        return 0;
    }
    key = b->keys[row];
    cell = operation_cell(b, key);
    if (*cell == 0) {
        *cell = key.hi >> 32 << 32 | (row + 1);
        b->cell_count++;
        row_fill(c, row, o);
        return 0;
    }
    if (is_read(c, invoke, &read, err) < 0)
        return -1;
    if (!read || issues || invoke->first_counts)
        operation_merge(c, cell, row, o, !invoke->first_counts);
    else if (o->decoded == DECODED_DROP)
        row_drop(c, row);
    else
        row_fill(c, row, o);
    return 0;
}

/* ---- records ---- */

static int
line_wrap(uint64_t line, struct error *err)
{
    return error_wrap(err, "%llu", (unsigned long long)line);
}

void
calls_leave_out(struct calls *c, const char *part)
{
    names_add(c->unjudged.names, part);
    c->partial = true;
}

/* A completion may leave its function out. */
static bool
same_function(const struct record *invoke, const struct record *end)
{
    if (end->function_number != 0 &&
        end->function_number == invoke->function_number)
        return true;
    return end->function[0] == '\0' ||
           strcmp(end->function, invoke->function) == 0 ||
           names_alike(end->function, invoke->function);
}

/* A drain may be journalled as the removals that it consists of. */
static bool
drains(const struct record *invoke, const struct record *end)
{
    return names_alike("drain", invoke->function) &&
           names_have("dequeue deq", end->function);
}

/* A row of which only this is known yet: row_fill says the rest. */
static uint32_t
row_begin(struct calls *c, uint32_t process, uint32_t line)
{
    uint32_t row = c->count;

    if (row == c->cap)
        calls_grow(c);
    c->count++;
    c->process[row] = process;
    c->invoke[row] = c->rank_count++;
    c->complete[row] = CALL_OPEN;
    c->line[row] = line;
    if (c->position != NULL)
        c->position[row] = RECORD_POSITION_NONE;
    return row;
}

/* Sets the key apart when the value carries it; *r may become 'bare'.  Where
 * invocations have keys of their own, answers need not repeat them. */
static int
split_key(struct calls *c, const struct record *invoke, const struct record **r,
          struct keyed_record *bare, struct error *err)
{
    bool own = invoke != NULL && c->keying == KEYING_UNSEEN;
    int split = 0;

    if (c->model->pairs && (*r)->key == NULL && !own)
        split = keying_split(&c->keying, c->model->pairs_in_answers, *r, invoke,
                             bare, err);
    if (split > 0)
        *r = &bare->record;
    return split;
}

static int
add_invoke(struct calls *c, const struct record *r, struct error *err)
{
    struct building *b = c->building;
    struct keyed_record bare;
    struct slot *s;
    uint32_t *cell;

    if (split_key(c, NULL, &r, &bare, err) < 0)
        return -1;
    cell = process_slot(b, r->process);
    if (*cell != NONE && drains(&b->slots[*cell].invoke, r))
        b->slots[*cell].itemized = true;
    else if (*cell != NONE)
        return error_set(err, ERROR_CONFIG,
                         "process %lld invokes '%s' before its '%s' of line "
                         "%llu has completed",
                         (long long)r->process, r->function,
                         b->slots[*cell].invoke.function,
                         (unsigned long long)b->slots[*cell].invoke.line);
    s = slot_take(b);
    s->outer = *cell;
    s->itemized = false;
    slot_keep(s, r, building_name(b, r));
    *cell = (uint32_t)(s - b->slots);
    s->row = row_begin(c, (uint32_t)r->process, calls_line(r->line));
    if (r->client != 0 && r->client - 1 != r->process)
        *map_put(&c->clients, map_key((uint64_t)r->process)) = r->client - 1;
    if (has_operation(r))
        operation_note(c, s->row, r);
    return 0;
}

static bool
calls_are_transactions(const struct calls *c)
{
    return model_has_transactions(c->model) && c->model->step == NULL;
}

static void
failed_add(struct calls *c, uint32_t key, uint32_t value, uint32_t line)
{
    if (value == VALUE_ABSENT || c->failed_count == FAILED_MAX)
        return;
    ARRAY_GROW(c->failed, c->failed_count, c->failed_cap, 64);
    c->failed[c->failed_count++] = (struct failed_call){key, value, line};
}

static void
failed_note(struct calls *c, const struct record *invoke,
            const struct call *call)
{
    struct txn_op op;

    failed_add(c, call->key, call->b != VALUE_ABSENT ? call->b : call->a,
               calls_line(invoke->line));
    for (uint32_t at = 0;
         calls_are_transactions(c) && txn_next_of(c, call->list, &at, &op);)
        failed_add(c, op.key, op.value, calls_line(invoke->line));
}

/* No model judges an attempt that reached no state, but a read may show what it
 * would have written.  'call' comes empty. */
static void
failed_note_attempt(struct calls *c, const struct record *invoke,
                    struct call call)
{
    uint32_t lists = c->list_count;
    struct error ignored;

    if (c->model->decode(c, invoke, NULL, &call, &ignored) == DECODED_OPEN)
        failed_note(c, invoke, &call);
    c->list_count = lists;
}

uint32_t
calls_failed_since(const struct calls *c, uint32_t key, uint32_t value,
                   uint32_t line)
{
    for (uint32_t i = 0; i < c->failed_count; i++)
        if (c->failed[i].key == key && c->failed[i].value == value &&
            c->failed[i].line >= line)
            return c->failed[i].line;
    return 0;
}

uint32_t
calls_failed(const struct calls *c, uint32_t key, uint32_t value)
{
    return calls_failed_since(c, key, value, 0);
}

#define CALL_EMPTY                                                             \
    (struct call)                                                              \
    {                                                                          \
        .key = VALUE_ABSENT, .a = VALUE_ABSENT, .b = VALUE_ABSENT,             \
        .result = VALUE_ABSENT                                                 \
    }

/* The lenient reading of an attempt that the model has decoded. */
__attribute__((noinline)) static int
attempt_weaken(struct calls *c, const struct record *invoke,
               const struct record *end, struct outcome *o, struct error *err)
{
    if (o->decoded == DECODED_CALL && (invoke->unsure || end->unsure)) {
        o->call = CALL_EMPTY;
        o->decoded = c->model->decode(c, invoke, NULL, &o->call, err);
    }
    if (c->reading.split != NULL)
        o->call.key = value_of_int(
            c, (int64_t)((uint64_t)invoke->object << 32 | o->call.key));
    return o->decoded == DECODED_ERROR ? -1 : 0;
}

/* Notes how an attempt to change the state ended. */
__attribute__((noinline)) static void
attempt_note_change(struct calls *c, const struct record *invoke,
                    const struct record *end, const struct call *call)
{
    bool changes = !names_have(NAMES_READ " contains member dequeue deq pop "
                                          "take poll drain",
                               invoke->function);
    struct txn_op op;

    if (model_has_transactions(c->model)) {
        changes = call->list == 0 && changes;
        for (uint32_t at = 0; txn_next_of(c, call->list, &at, &op);)
            changes |= op.kind != TXN_READ;
    }
    if (!changes)
        return;
    if (model_ended(end) == ENDED_OK)
        c->changed = true;
    else if (model_ended(end) == ENDED_FAIL)
        c->change_failed = true;
    else
        c->change_open = true;
}

/* Beyond these sizes, a witness has only a part of such fields, or none. */
#define REST_BYTES_MAX 200
#define REST_TEXTS_BYTES_MAX (64u << 20)

__attribute__((noinline)) static void
attempt_keep_rest(struct calls *c, const struct record *ok)
{
    CLEANUP(buf_release) struct buf text = {.max = REST_BYTES_MAX};

    if (c->rest_texts.len + 2 * REST_BYTES_MAX > REST_TEXTS_BYTES_MAX)
        return;
    edn_print(&text, ok->rest);
    *map_put(&c->rests, map_key(ok->line)) = (uint32_t)c->rest_texts.len;
    c->rest_texts.max = REST_TEXTS_BYTES_MAX;
    buf_printf(&c->rest_texts, "%.*s%s%c",
               (int)utf8_cut(buf_text(&text), text.len, REST_BYTES_MAX - 8),
               buf_text(&text), text.len > REST_BYTES_MAX - 8 ? "..." : "",
               '\0');
}

const char *
call_rest(const struct calls *c, uint32_t call)
{
    uint32_t at = c->rests.count == 0 || c->complete[call] == CALL_OPEN
                      ? MAP_NONE
                      : map_get(&c->rests, map_key(c->end_line[call]));

    return at == MAP_NONE ? NULL : c->rest_texts.data + at;
}

/* What the model makes of an attempt that ended with 'end', or never. */
static int
attempt_end(struct calls *c, struct slot *s, const struct record *end,
            uint32_t rank, struct error *err)
{
    const struct record *invoke = slot_record(s);
    struct outcome o = {
        .call = CALL_EMPTY,
        .complete = rank,
        .end_line = end == NULL ? 0 : calls_line(end->line),
        .position = end == NULL ? RECORD_POSITION_NONE : end->position,
    };
    bool failed = end != NULL && end->type == RECORD_FAIL;
    const struct record *ok =
        end != NULL && end->type == RECORD_OK ? end : NULL;
    /* A retry may be refused because its first attempt has taken effect. */
    bool unreached =
        failed && (end->attempt_only || (c->reading.idempotency_key != NULL &&
                                         has_operation(invoke)));

    if (ok != NULL && c->reading.version_order != NULL)
        o.position = versions_position(c, ok);
    if (unreached)
        o.decoded = DECODED_DROP;
    else
        o.decoded = c->model->decode(c, invoke, end, &o.call, err);
    if (o.decoded == DECODED_ERROR)
        return -1;
    if (s->itemized && ok != NULL && o.call.list != 0)
        return error_set(err, ERROR_CONFIG,
                         "a drain has both dequeues of its own and a list of "
                         "values; record only one of them");
    if (s->itemized)
        o.call.b = CALL_ITEMIZED;
    assert(end != NULL || o.decoded != DECODED_CALL); /* no answer came */
    assert(o.decoded == DECODED_DROP || o.call.function < FUNCTION_NONE);
    /* Histories that begin empty are runs, cores, or of a fixed format. */
    if (unused_possible(c, invoke, ok, o.call.used) && !c->from_empty &&
        (ok != NULL || o.decoded != DECODED_DROP))
        unused_look(&c->building->unused, c, &s->invoke, ok, &o.call,
                    c->invoke[s->row]);
    if (ok != NULL && ok->rest != NULL)
        attempt_keep_rest(c, ok);
    if (ok != NULL)
        echo_compare(&c->building->echoes, c, invoke, ok, &o.call);
    if (invoke->final)
        c->failed_final_line = ok != NULL ? 0 : calls_line(invoke->line);
    c->failures +=
        failed && (o.decoded == DECODED_DROP || c->model->step == NULL);
    if (c->lenient && attempt_weaken(c, invoke, end, &o, err) < 0)
        return -1;
    if (unreached)
        failed_note_attempt(c, invoke, o.call);
    else if (failed && o.decoded == DECODED_DROP)
        failed_note(c, invoke, &o.call);
    if (!c->changed && !c->from_empty)
        attempt_note_change(c, invoke, end, &o.call);
    /* A refusal tells something where the model judges it. */
    c->answered += end != NULL && o.decoded == DECODED_CALL &&
                   (end->type == RECORD_OK || c->model->step != NULL);
    return row_settle(c, s->row, invoke, failed, &o, err);
}

static int
add_completion(struct calls *c, const struct record *r, struct error *err)
{
    struct building *b = c->building;
    uint32_t *cell = process_slot(b, r->process);
    struct keyed_record bare;
    uint32_t rank;
    struct slot *s;

    /* "Exhausted", behind the last of the removals that a drain was. */
    if (*cell == NONE && r->type == RECORD_FAIL &&
        names_alike("drain", r->function))
        return 0;
    /* Of an order of calls without any calls nothing can be said. */
    c->answers_only |=
        c->rank_count == 0 && c->model->step == NULL && c->model->exact != NULL;
    if (*cell == NONE && c->answers_only) {
        struct record invoke = *r;

        invoke.type = RECORD_INVOKE;
        if (add_invoke(c, &invoke, err) < 0)
            return -1;
        cell = process_slot(b, r->process);
    }
    if (*cell == NONE)
        return error_set(
            err, ERROR_CONFIG,
            "process %lld completes '%s' without having invoked it",
            (long long)r->process, r->function);
    s = &b->slots[*cell];
    /* A drain that times out leaves its last dequeue open. */
    if (s->outer != NONE && names_alike("drain", r->function)) {
        if (attempt_end(c, s, NULL, 0, err) < 0)
            return -1;
        *cell = s->outer;
        slot_give(b, s);
        s = &b->slots[*cell];
    }
    if (!same_function(&s->invoke, r)) {
        if (s->itemized || !drains(&s->invoke, r))
            return error_set(err, ERROR_CONFIG,
                             "process %lld completes '%s', but what it invoked "
                             "last is the '%s' of line %llu",
                             (long long)r->process, r->function,
                             s->invoke.function,
                             (unsigned long long)s->invoke.line);
        s->invoke.function = r->function; /* until this call ends */
        s->invoke.function_number = r->function_number;
    }
    if (split_key(c, slot_record(s), &r, &bare, err) < 0)
        return -1;
    rank = c->rank_count++;
    if (attempt_end(c, s, r, rank, err) < 0)
        return -1;
    *cell = s->outer;
    slot_give(b, s);
    return 0;
}

/* Flat: calls are a tenth of the time of a record. */
__attribute__((flatten)) int
calls_add(void *arg, const struct record *r, struct error *err)
{
    struct calls *c = arg;
    int status;

    assert(c->building != NULL);
    /* Both bounds leave the reserved numbers alone. */
    if (c->rank_count >= CALLS_MAX - 1)
        status =
            error_set(err, ERROR_CONFIG, "more than %u events", CALLS_MAX - 1);
    else if (r->process < 0 || r->process >= UINT32_MAX)
        status = error_set(err, ERROR_CONFIG,
                           "process %lld: not from 0 to 4294967294",
                           (long long)r->process);
    else if (r->type == RECORD_INVOKE && c->answers_only)
        status = error_set(err, ERROR_CONFIG,
                           "'%s' is invoked, which no call before it was",
                           r->function);
    else if (r->type == RECORD_INVOKE)
        status = add_invoke(c, r, err);
    else
        status = add_completion(c, r, err);
    return status < 0 ? line_wrap(r->line, err) : 0;
}

/* ---- the end ---- */

/* Rows without a call are closed up, memory beyond them given back. */
static void
calls_compact(struct calls *c)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        if (c->invoke[i] == INVOKE_DROPPED || c->result[i] == RESULT_FAILED)
            continue;
        if (kept != i) {
#define X(type, name) c->name[kept] = c->name[i];
            CALL_COLUMNS(X)
#undef X
            if (c->position != NULL)
                c->position[kept] = c->position[i];
        }
        kept++;
    }
    c->count = kept;
    calls_resize(c, kept == 0 ? 1 : kept);
}

/* The history does not say when they began: each may have begun before all
 * others ended.  A level of sessions compares only calls of one process, which
 * came in the order of their answers. */
static void
calls_overlap(struct calls *c)
{
    enum txn_order order = calls_are_transactions(c)
                               ? txn_level_info(txn_level_of(c->model))->order
                               : ORDER_NONE;

    if (order == ORDER_SESSION)
        return;
    if (order == ORDER_REAL_TIME)
        c->remark =
            "the history has no invocations, so real time was not judged; a "
            "level such as session-ser judges the order of each process";
    for (uint32_t i = 0; i < c->count; i++) {
        c->invoke[i] = i;
        if (c->complete[i] != CALL_OPEN)
            c->complete[i] = c->count + i;
    }
    c->rank_count = 2 * c->count;
}

static void
slot_mark_open(struct building *b, uint32_t slot)
{
    for (; slot != NONE; slot = b->slots[slot].outer)
        b->slots[slot].next_free = NONE - 1;
}

COMPARATOR(slot_compare, struct slot, ASC(row));

int
calls_finish(struct calls *c, struct error *err)
{
    struct building *b = c->building;
    uint32_t open = 0;

    /* The slots in use, in the order of their rows. */
    for (uint32_t i = 0; i < PROCESSES_SMALL; i++)
        slot_mark_open(b, b->small[i]);
    for (uint32_t i = 0; i < b->processes.count; i++)
        slot_mark_open(b, b->processes.values[i]);
    for (uint32_t i = 0; i < b->slot_count; i++) {
        if (b->slots[i].next_free != NONE - 1) {
            free(b->slots[i].bytes);
            continue;
        }
        b->slots[open++] = b->slots[i];
    }
    b->slot_count = open;
    if (open > 0)
        qsort(b->slots, open, sizeof(*b->slots), slot_compare);
    for (uint32_t i = 0; i < open; i++)
        if (attempt_end(c, &b->slots[i], NULL, 0, err) < 0)
            return line_wrap(b->slots[i].invoke.line, err);
    if (c->reading.version_order != NULL && c->position == NULL)
        return error_set(err, ERROR_CONFIG,
                         " --version-order: no completion has the field '%s'",
                         c->reading.version_order);
    echo_finish(&b->echoes, c);
    unused_settle(b->unused, c);
    model_passed_settle(c);
    calls_compact(c);
    if (c->reading.version_order != NULL && versions_rank(c, err) < 0)
        return -1;
    if (c->answers_only)
        calls_overlap(c);
    building_free(b);
    c->building = NULL;
    if (c->model->prepare != NULL)
        c->model->prepare(c);
    return 0;
}
