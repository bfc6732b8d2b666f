/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operation table: what a history says, once, in columns, and immutable
 * after table_finish().  Every checker reads it and nothing else.
 *
 *   table_new -> table_add ... table_add -> table_finish -> (checkers) -> free
 *
 * Interpretation (docs/dev/SOUNDNESS.md, "From attempts to operations"):
 *  - attempts of mutations with the same operation id and the same contents are
 *    one operation; the same id with other contents is another operation;
 *    reads, ticks and mutations without an id never fold, and nothing does
 *    where the system does not remember ids (promises.h);
 *  - an operation begins with its first invocation and ends at the first answer
 *    that the system recorded (EVENT_OK); without one it is open;
 *  - it is OUTCOME_FAIL only if every attempt is; an attempt whose completion
 *    never came is unknown.
 *
 * A history that breaks its own rules (a completion without invocation, a
 * process with two attempts at once, an unknown function, a missing field) is
 * cut there: table->cut says why, the part before it is judged, and nothing is
 * called valid.
 *
 * Event numbers order everything: the file's order is the order of time.
 *
 * Threads: one thread builds; afterwards any number may read.
 */
#ifndef ORDEAL_ANALYZER_TABLE_TABLE_H
#define ORDEAL_ANALYZER_TABLE_TABLE_H

#include <assert.h>
#include <jansson.h>
#include <string.h>

#include "analyzer/promises.h"
#include "base/faults/fault-timeline.h"
#include "base/history.h"
#include "base/map.h"
#include "base/program/remembers.h"

#define TABLE_NONE UINT32_MAX
#define TABLE_EVENTS_MAX (UINT32_MAX - 1u)

/* What table_recorded() counts: answers, and with this bit the rows of ticks.
 * Both are below it, for an answer takes two events. */
#define TABLE_ROW (UINT32_C(1) << 31)
/* The upper half of the id of a negative usage. */
#define TABLE_NEGATIVE UINT64_MAX
#define TABLE_EXPIRED_MAX (TABLE_ROW - 1)

enum function {
    FUNCTION_CREATE_RESOURCE,
    FUNCTION_RESERVE,
    FUNCTION_RESERVE_BUNDLE,
    FUNCTION_CONFIRM,
    FUNCTION_RELEASE,
    FUNCTION_REVOKE,
    FUNCTION_RECLAIM,
    /* Of quotas, pools and blocks: decode-engines.c. */
    FUNCTION_CREATE_BUCKET,
    FUNCTION_DEBIT,
    FUNCTION_CREATE_POOL,
    FUNCTION_PLACE_HOLD,
    FUNCTION_CONFIRM_HOLD,
    FUNCTION_RELEASE_HOLD,
    FUNCTION_EXPIRE_HOLD,
    FUNCTION_WRITE,
    FUNCTION_CAS,
    /* Of what only a model judges: decode-registers.c. */
    FUNCTION_ACQUIRE,
    FUNCTION_RENEW,
    FUNCTION_TXN,
    FUNCTION_ADD,
    FUNCTION_APPEND,
    FUNCTION_TRANSFER,
    FUNCTION_ENQUEUE,
    FUNCTION_DEQUEUE,
    FUNCTION_DRAIN,
    FUNCTION_GENERATE,
    FUNCTION_ALLOCATE,
    FUNCTION_FREE,
    FUNCTION_SEND,
    FUNCTION_INC,
    /* Before: mutations; after: reads. */
    FUNCTION_TICK,
    FUNCTION_GET_RESOURCE,
    FUNCTION_GET_LEASE,
    FUNCTION_GET_BUCKET,
    FUNCTION_GET_POOL,
    FUNCTION_GET_HOLD,
    FUNCTION_GET_BLOCK,
    FUNCTION_READ, /* of registers: decode-registers.c */
    FUNCTION_WATCH,
    FUNCTION_POLL,
    FUNCTION_USAGE,
};
#define FUNCTION_COUNT 41

enum code {
    CODE_OK,
    CODE_NOOP,
    CODE_ALREADY_EXISTS,
    CODE_RESOURCE_TABLE_FULL,
    CODE_RESOURCE_NOT_FOUND,
    CODE_RESOURCE_BUSY,
    CODE_BUNDLE_TOO_LARGE,
    CODE_TTL_OUT_OF_RANGE,
    CODE_RESERVATION_TABLE_FULL,
    CODE_RESERVATION_MEMBER_TABLE_FULL,
    CODE_RESERVATION_NOT_FOUND,
    CODE_RESERVATION_RETIRED,
    CODE_EXPIRATION_INDEX_FULL,
    CODE_INVALID_STATE,
    CODE_HOLDER_MISMATCH,
    CODE_STALE_EPOCH,
    CODE_BUCKET_TABLE_FULL,
    CODE_BUCKET_NOT_FOUND,
    CODE_INSUFFICIENT_FUNDS,
    CODE_POOL_TABLE_FULL,
    CODE_POOL_NOT_FOUND,
    CODE_HOLD_TABLE_FULL,
    CODE_HOLD_NOT_FOUND,
    CODE_HOLD_EXPIRED,
    CODE_INSUFFICIENT_CAPACITY,
    CODE_BLOCK_NOT_FOUND,
    CODE_VALUE_MISMATCH,
    CODE_OTHER, /* a word this analyzer does not know */
};
#define CODE_COUNT 28

enum state {
    STATE_RESERVED,
    STATE_ACTIVE,
    STATE_REVOKING,
    STATE_RELEASED,
    STATE_EXPIRED,
    STATE_REVOKED,
    STATE_AVAILABLE, /* of a resource */
    STATE_OTHER,
};
#define STATE_COUNT 8

enum attempt_outcome { OUTCOME_OK, OUTCOME_FAIL, OUTCOME_UNKNOWN };
enum claim { CLAIM_LINEARIZABLE, CLAIM_FENCED, CLAIM_ANY };

/* A run of numbers in table->lists. */
struct span {
    uint32_t first, count;
};

/*
 * A number of a history in 32 bits: a small natural stands for itself, "none"
 * is NUMBER_NONE, and of every other the place in table->wide.  Read it with
 * table_slot() or table_index(), as what it was made of.
 */
struct number {
    uint32_t n;
};
#define NUMBER_NONE ((struct number){UINT32_MAX})
#define NUMBER_WIDE (UINT32_C(1) << 31) /* and higher: places in 'wide' */

/*
 * What one attempt was answered (EVENT_OK); fields not given hold 'none'.  48
 * bytes, for there are as many as operations; what few answers say stands
 * apart (answer_details()).
 */
#define SLOT_NONE INT64_MIN
#define INDEX_NONE UINT64_MAX
struct answer {
    uint32_t operation, event;
    uint32_t lease; /* in table->ids, or TABLE_NONE */
    /* Read with answer_index() and so on: the position; of reads, what they
     * were served from; what they show or were told. */
    struct number index, term;
    struct number applied;
    struct number slot, epoch, deadline, version;
    uint32_t details;         /* row + 1; 0: none */
    uint16_t node;            /* in table->names; 0: none */
    uint8_t code : 6;         /* enum code */
    bool wrote : 1;           /* of a mutation: base/program/wrote.h */
    bool client_compared : 1; /* a mismatch that no server decided */
    uint8_t state : 5;        /* enum state, of reads */
    bool cached : 1, found : 1, retired : 1; /* found: also by a dequeue */
};
static_assert(CODE_COUNT <= 1 << 6, "a code fits into an answer");
static_assert(sizeof(struct answer) == 48, "bytes an answer");

/* Of reads of a lease, of some other reads, and of ticks that list leases. */
struct answer_details {
    uint32_t holder; /* in table->ids, or TABLE_NONE */
    struct number created;
    struct span resources;
    uint32_t expired_first, expired_count; /* rows */
};

/* One lease in the answer of a tick. */
struct expired {
    uint32_t operation, lease;
    int64_t deadline;
    uint64_t index;
    struct span resources;
};

/* 56 bytes an operation; and where they are used, for what nobody writes takes
 * no memory (column.h), 4 each for its client and for others with its id. */
#define OPERATION_COLUMNS(X)                                                   \
    X(uint8_t, function)                                                       \
    X(uint16_t, name) /* as sent, if it has an id or is a user's own */        \
    X(uint8_t, outcome)                                                        \
    X(bool, mutation) /* as its client says */                                 \
    X(uint8_t, claim)                                                          \
    X(struct id128, id)        /* zero: none */                                \
    X(uint32_t, client_after)  /* operation_client() */                        \
    X(uint32_t, holder)        /* in ids */                                    \
    X(uint32_t, lease)         /* in ids */                                    \
    X(struct span, resources)  /* of ids */                                    \
    X(struct span, arguments)  /* hashes (results.h) */                        \
    X(bool, unresolvable)      /* by a note of the driver */                   \
    X(struct number, amount)   /* operation_amount(), operation_required() */  \
    X(uint32_t, invoke)        /* event */                                     \
    X(uint32_t, end)           /* event of the first answer, or NONE */        \
    X(uint32_t, answer)        /* that answer, or NONE */                      \
    X(uint32_t, attempt_last)  /* attempt_first() */                           \
    X(uint32_t, same_id_after) /* operation_same_id() */

/* What an outline (outline.h) keeps in place of operations and answers. */
struct outline {
    uint16_t function, served, shard; /* in names; 0: none */
    bool mutation : 1, refused : 1, cached : 1, placed : 1;
};

/* The log position of a response whose outline says 'placed'. */
struct outline_place {
    struct id128 operation;
    struct number term, index;
};

/* 15 bytes an attempt; and 2 for errors and 4 for others of the operation. */
#define ATTEMPT_COLUMNS(X)                                                     \
    X(uint32_t, invoke)   /* event */                                          \
    X(uint32_t, complete) /* event, or NONE */                                 \
    X(uint8_t, outcome)                                                        \
    X(uint32_t, answer)                /* or NONE */                           \
    X(uint16_t, node)                  /* in names, 0: none */                 \
    X(uint16_t, error)                 /* in names, 0: none */                 \
    X(uint32_t, next_after)            /* attempt_next() */                    \
    X(struct outline, outline)         /* only in an outline */                \
    X(struct outline_place, placement) /* only in an outline with positions */

#define TABLE_COLUMN(type, name) type *name;
struct operations {
    uint32_t count, cap;
    OPERATION_COLUMNS(TABLE_COLUMN)
};
struct attempts {
    uint32_t count, cap;
    ATTEMPT_COLUMNS(TABLE_COLUMN)
};

/* Bounds and windows of the system, from meta "limits". */
struct limits {
    int64_t resources, reservations, bundle, members, bucket;
    int64_t ttl_slots, retry_slots, history_slots;
};

/* A fault or a note, kept whole: they are few. */
struct remark {
    uint32_t event;
    int64_t time_ns;
    bool fault;
    uint16_t node;
    const char *function;
    struct fields fields;
};

static inline bool
remark_is_note(const struct remark *r, const char *name)
{
    return !r->fault && strcmp(r->function, name) == 0;
}

/* Returns whether a backup reports itself as the primary. 'backup' has for each
 * name whether that node is one; call this with all remarks in their order. */
static inline bool
remark_promotes(const struct remark *r, bool *backup)
{
    int64_t role = remark_is_note(r, "status")
                       ? fields_number(&r->fields, "role")
                       : remark_is_note(r, "primary");
    bool promotes = role == 1 && backup[r->node];

    backup[r->node] = role == 2 || (role != 1 && backup[r->node]);
    return promotes;
}

/* Returns when the wait that a note reports ("waited_ns") began. */
static inline int64_t
remark_began_ns(const struct remark *r)
{
    return (int64_t)((uint64_t)r->time_ns -
                     (uint64_t)fields_number(&r->fields, "waited_ns"));
}

/* An id and its number in table->ids; TABLE_NONE: nothing is kept here. */
struct recent_id {
    struct id128 id;
    uint32_t number;
};

/* Holders, resources and leases come again soon: of most ids the number is
 * among these, without a look into a large map.  A power of two. */
#define TABLE_RECENT_IDS 256

/* Processes are counted up from 0, as a rule: these have an array. */
#define TABLE_PROCESSES_DIRECT 65536u

/* What a process has under way, or did last. */
struct process {
    uint32_t attempt, operation; /* NONE: nothing yet */
    uint32_t number;             /* of the attempt, as the driver counts */
};

/* Times are kept as numbers from that of the first event of so many: 4.5 bytes
 * an event when these lie within two seconds. */
#define TABLE_TIMES 16

/* The first fields of an event have their names guessed (decode.c). */
#define TABLE_KEYS_GUESSED 16

struct table {
    struct arena arena;
    json_t *meta;      /* own reference */
    const char *model; /* "allocator", "quota", ...; of meta */
    struct promises promises;
    struct limits limits;
    struct remembers remembers;
    bool outline; /* it has no operations and no answers (outline.h) */

    struct operations operations;
    struct attempts attempts;
    struct answer *answers;
    uint32_t answer_count, answer_cap;
    struct answer_details *details;
    uint32_t details_count, details_cap;
    struct result *results; /* results.h */
    uint32_t result_count, result_cap;
    int64_t *wide;
    uint32_t wide_count, wide_cap;
    struct number *times; /* table_time() */
    int64_t *times_from;
    uint32_t times_cap, times_from_cap;
    struct expired *expired;
    uint32_t expired_count, expired_cap;
    uint32_t *lists;
    uint32_t list_count, list_cap;
    struct id128 *ids;
    uint32_t id_count, id_cap;
    const char **names;
    uint32_t name_count, name_cap;
    struct remark *remarks;
    uint32_t remark_count, remark_cap;
    struct fault_timeline faults;
    struct disturbance *disturbances; /* disturbances.h */
    uint32_t disturbance_count, disturbance_cap;
    struct jobs *jobs;   /* NULL without a downstream service */
    struct rests *rests; /* NULL unless the model is RESTS_MODEL */

    /* Of an imported history, or NULL: the line of each event, and the values
     * whose numbers are the low halves of its ids. */
    uint32_t *lines;
    struct values *labels;

    uint32_t event_count;
    int64_t first_ns, last_ns;
    bool sealed;
    uint64_t dropped_bytes;
    const char *cut;  /* why judging ends before the file does; NULL: no cut */
    bool own_failure; /* it is cut where a process of Ordeal failed */

    /* While building. */
    struct index id_index, operation_index;
    struct map process_map; /* of those that do not stand at their numbers */
    struct process *processes;
    uint32_t process_count, process_cap, processes_direct;
    struct recent_id recent[TABLE_RECENT_IDS]; /* by the low bits of an id */
    uint8_t keys[2][FUNCTION_COUNT][TABLE_KEYS_GUESSED]; /* and of answers */
    uint16_t name_last; /* of 'names', that was looked for last */
};

/* Borrows meta (a JSON object, or NULL). */
struct table *table_new(const json_t *meta);
void table_free(struct table *t);
void table_free_p(struct table **p);

/* Events in file order.  Never fails: a bad event cuts the table. */
void table_add(struct table *t, const struct event *e);

/* 'sealed' and 'dropped_bytes' as the reader says; 'damage' NULL, or why the
 * reader stopped. */
void table_finish(struct table *t, bool sealed, uint64_t dropped_bytes,
                  const char *damage);

/* While building: the open attempt of a process, or TABLE_NONE. */
uint32_t table_open_attempt(struct table *t, uint32_t process);

/* Cuts the table with a reason (used while building). */
void table_cut(struct table *t, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* Returns the last note of this name, or NULL. */
const struct remark *table_last_note(const struct table *t, const char *name);

/* Returns the event after which only final reads begin, or TABLE_NONE. The
 * first sweep is not final: the test of progress and retries follow it. */
uint32_t table_final_event(const struct table *t);

/* Return what a text calls an event, and the number that it gives it. */
static inline const char *
table_unit(const struct table *t)
{
    return t->lines == NULL ? "event" : "line";
}

static inline uint32_t
table_place(const struct table *t, uint32_t event)
{
    return t->lines == NULL || event == TABLE_NONE ? event : t->lines[event];
}

/* Returns whether the history has the run's notes about its nodes. */
static inline bool
table_knows_nodes(const struct table *t)
{
    return !t->promises.exported;
}

/* ---- what stands in numbers ---- */

/* A slot, or another signed value; SLOT_NONE: none. */
static inline int64_t
table_slot(const struct table *t, struct number number)
{
    if (number.n < NUMBER_WIDE)
        return number.n;
    return number.n == UINT32_MAX ? SLOT_NONE : t->wide[number.n - NUMBER_WIDE];
}

/* A position; INDEX_NONE: none. */
static inline uint64_t
table_index(const struct table *t, struct number number)
{
    if (number.n < NUMBER_WIDE)
        return number.n;
    return number.n == UINT32_MAX ? INDEX_NONE
                                  : (uint64_t)t->wide[number.n - NUMBER_WIDE];
}

/* While building; the table is cut when there are too many wide ones. */
struct number table_narrow(struct table *t, int64_t value);

static inline uint64_t
answer_index(const struct table *t, const struct answer *a)
{
    return table_index(t, a->index);
}

static inline uint64_t
answer_term(const struct table *t, const struct answer *a)
{
    return table_index(t, a->term);
}

static inline uint64_t
answer_applied(const struct table *t, const struct answer *a)
{
    return table_index(t, a->applied);
}

static inline int64_t
answer_slot(const struct table *t, const struct answer *a)
{
    return table_slot(t, a->slot);
}

static inline int64_t
answer_epoch(const struct table *t, const struct answer *a)
{
    return table_slot(t, a->epoch);
}

static inline int64_t
answer_deadline(const struct table *t, const struct answer *a)
{
    return table_slot(t, a->deadline);
}

static inline int64_t
answer_version(const struct table *t, const struct answer *a)
{
    return table_slot(t, a->version);
}

/* Where there are none: all 'none' and empty. */
extern const struct answer_details answer_no_details;

static inline const struct answer_details *
answer_details(const struct table *t, const struct answer *a)
{
    return a->details == 0 ? &answer_no_details : &t->details[a->details - 1];
}

/* The attempt that was answered so. */
uint32_t answer_attempt(const struct table *t, const struct answer *a);

/* Whether two answers to one operation have the same result, wherever each was
 * given. */
bool answer_same_result(const struct table *t, const struct answer *a,
                        const struct answer *b);

/* That, and the same position. */
bool answer_repeats(const struct table *t, const struct answer *a,
                    const struct answer *b);

/* Its ttl, epoch, or a tick's slot, or what an engine is asked for. */
static inline int64_t
operation_amount(const struct table *t, uint32_t op)
{
    return table_slot(t, t->operations.amount[op]);
}

/* The fence of a read, which has no amount; INDEX_NONE: none. */
static inline uint64_t
operation_required(const struct table *t, uint32_t op)
{
    return table_index(t, t->operations.amount[op]);
}

/* Negative: none. */
static inline int64_t
operation_client(const struct table *t, uint32_t op)
{
    struct number client = {t->operations.client_after[op] - 1u};

    return table_slot(t, client);
}

/* Another operation with the id of this one, or NONE. */
static inline uint32_t
operation_same_id(const struct table *t, uint32_t op)
{
    return t->operations.same_id_after[op] - 1u;
}

/*
 * The attempts of an operation, in order.  They are a ring with numbers that
 * are one higher than they are: the last leads to the first, and where it leads
 * nowhere it is the only one.
 */
static inline uint32_t
attempt_first(const struct table *t, uint32_t op)
{
    uint32_t last = t->operations.attempt_last[op];
    uint32_t after = t->attempts.next_after[last];

    return after == 0 ? last : after - 1;
}

/* NONE: it is the last. */
static inline uint32_t
attempt_next(const struct table *t, uint32_t attempt)
{
    uint32_t after = t->attempts.next_after[attempt];

    return after > attempt + 1 ? after - 1 : TABLE_NONE;
}

/* All answers, and rows behind the ticks that list them: as many numbers as
 * there are of both.  To be freed. */
uint32_t *table_recorded(const struct table *t);

/* When an event was noted. */
static inline int64_t
table_time(const struct table *t, uint32_t event)
{
    uint64_t from = (uint64_t)t->times_from[event / TABLE_TIMES];

    return (int64_t)(from + (uint64_t)table_slot(t, t->times[event]));
}

/*
 * The system answered operation_conflict: its dedupe table holds other
 * contents for the id, which it would not had an earlier attempt executed.
 */
bool operation_id_was_taken(const struct table *t, uint32_t op);

static inline bool
function_is_mutation(enum function f)
{
    return f < FUNCTION_TICK;
}

static inline bool
function_is_reserve(enum function f)
{
    return f == FUNCTION_RESERVE || f == FUNCTION_RESERVE_BUNDLE;
}

/* A response without a value means that there was nothing to take. */
static inline bool
function_takes(enum function f)
{
    return f == FUNCTION_DEQUEUE || f == FUNCTION_ALLOCATE;
}

static inline bool
function_is_read(enum function f)
{
    return f > FUNCTION_TICK;
}

const char *function_name(enum function f);

/* Returns the name of its function, also of one that a user has named. */
static inline const char *
operation_name(const struct table *t, uint32_t op)
{
    return t->promises.own
               ? t->names[t->operations.name[op]]
               : function_name((enum function)t->operations.function[op]);
}

/* Of short words, most of which differ in their first letters: a call of
 * strcmp() takes longer. */
static inline bool
table_same_word(const char *a, const char *b)
{
    while (*a == *b) {
        if (*a == '\0')
            return true;
        a++;
        b++;
    }
    return false;
}

/* False, and *ret as it was: no function has that name. */
bool function_find(const char *name, enum function *ret);
const char *code_name(enum code code);
enum code code_find(const char *name); /* CODE_OTHER: not known */
const char *state_name(enum state state);

/* ---- decode.c: fields of an event to columns; -1 and a cut on bad ones ----
 */

struct invocation {
    enum function function;
    enum claim claim;
    int64_t client;
    int64_t amount; /* of a read: the index that it requires */
    uint32_t holder, lease;
    struct span resources, arguments;
};
int decode_invocation(struct table *t, const struct event *e,
                      struct invocation *ret);

/* 'details' stays unwritten when nothing of it is said. */
int decode_answer(struct table *t, const struct event *e, enum function f,
                  struct answer *ret, struct answer_details *details);

/*
 * ---- decode-engines.c: quotas, pools and blocks ----
 *
 * Their objects and numbers stand in the span 'resources' of an operation, and
 * of a read's answer, in the order of these enums; 'amount' of an operation is
 * what a debit takes, a pool's total, a hold's quantity or the value written.
 */
enum { BUCKET_ID, BUCKET_LIMIT, BUCKET_INITIAL, BUCKET_REFILL };
enum { POOL_ID }; /* of create_pool and place_hold */
enum { PLACE_POOL, PLACE_HOLD, PLACE_DEADLINE };
enum { HOLD_ID };
enum { BLOCK_ID, BLOCK_EXPECTED };
enum { READ_BUCKET_LIMIT, READ_BUCKET_BALANCE };
enum { READ_POOL_TOTAL, READ_POOL_HELD, READ_POOL_CONSUMED };
/* A block's version is in the answer's own column. */
enum { READ_BLOCK_VALUE };

int decode_engine_invocation(struct table *t, const struct event *e,
                             struct invocation *ret);
int decode_engine_read(struct table *t, const struct event *e, enum function f,
                       struct span *ret);

/*
 * ---- decode-registers.c: registers, and what only a model judges ----
 *
 * Their values may be anything; here they only tell contents apart.
 */
int decode_register_invocation(struct table *t, const struct event *e,
                               struct invocation *ret);
void decode_register_answer(struct table *t, const struct event *e,
                            enum function f, struct answer *ret);

/*
 * ---- decode-allocations.c: slots and reservations ----
 *
 * A reservation's operations have 'holder', their 'resources', and a TTL in ms
 * as 'amount'. The stock and the size of a bundle follow that span in 'lists'.
 * A grant has its fencing token as 'created' of the details, its id as their
 * 'holder', and the TTL that it got as 'deadline'. The details' 'holder' is
 * also the holder that was read. Their 'resources' are granted or listed slots,
 * and the number of listed holders and their ids follow them.
 *
 * A slot without a holder is the 'holder' of its grant's details and its free.
 */
int decode_allocation_invocation(struct table *t, const struct event *e,
                                 struct invocation *ret);
void decode_allocation_answer(struct table *t, const struct event *e,
                              enum function f, struct answer *answer,
                              struct answer_details *ret);

/* A number of a span; one that is not there is -1. */
int64_t table_number(const struct table *t, struct span span, unsigned i);

/* For decoders: appends to 'lists', which the span ends with. */
void table_list_push(struct table *t, uint32_t id);

uint32_t table_intern(struct table *t, struct id128 id);
uint16_t table_name(struct table *t, const char *name);

#endif
