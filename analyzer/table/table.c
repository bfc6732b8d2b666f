/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An invocation opens an attempt of its process and finds or makes its
 * operation; a completion closes the attempt and, if it is the first recorded
 * answer, ends the operation.  Outcomes of operations are settled at the end.
 *
 * Failure modes: events that cannot be are never guessed at; the first one cuts
 * the table (table_cut) and everything after it is ignored.
 */
#include "config.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/column.h"
#include "analyzer/formats/values.h"
#include "analyzer/rests.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/jobs.h"
#include "analyzer/table/results.h"
#include "analyzer/table/table.h"
#include "base/json-get.h"
#include "base/log-template.h"

/* Node names and error classes: a handful; strangers' files may have more. */
#define NAMES_MAX 4096u
/* From here on, an error's numbers are masked: a port or an id in its text
 * would fill the table. Errors leave a quarter of the table to nodes. */
#define NAMES_EXACT_ERRORS_MAX 256u
#define NAMES_ERRORS_MAX (NAMES_MAX - NAMES_MAX / 4)
#define NAME_OTHER "(other)"

/* Limits are added to slots: this keeps every sum far from overflow. */
#define LIMIT_MAX (INT64_C(1) << 40)

#define GROW(array, count, cap)                                                \
    do {                                                                       \
        if ((count) == (cap)) {                                                \
            uint32_t larger_ = (cap) == 0 ? 64 : (cap)*2;                      \
                                                                               \
            COLUMN_RESIZE(array, cap, larger_);                                \
            (cap) = larger_;                                                   \
        }                                                                      \
    } while (0)

static const char *const function_names[FUNCTION_COUNT] = {
    [FUNCTION_CREATE_RESOURCE] = "create_resource",
    [FUNCTION_RESERVE] = "reserve",
    [FUNCTION_RESERVE_BUNDLE] = "reserve_bundle",
    [FUNCTION_CONFIRM] = "confirm",
    [FUNCTION_RELEASE] = "release",
    [FUNCTION_REVOKE] = "revoke",
    [FUNCTION_RECLAIM] = "reclaim",
    [FUNCTION_CREATE_BUCKET] = "create_bucket",
    [FUNCTION_DEBIT] = "debit",
    [FUNCTION_CREATE_POOL] = "create_pool",
    [FUNCTION_PLACE_HOLD] = "place_hold",
    [FUNCTION_CONFIRM_HOLD] = "confirm_hold",
    [FUNCTION_RELEASE_HOLD] = "release_hold",
    [FUNCTION_EXPIRE_HOLD] = "expire_hold",
    [FUNCTION_WRITE] = "write",
    [FUNCTION_CAS] = "cas",
    [FUNCTION_TICK] = "tick",
    [FUNCTION_GET_RESOURCE] = "get_resource",
    [FUNCTION_GET_LEASE] = "get_lease",
    [FUNCTION_GET_BUCKET] = "get_bucket",
    [FUNCTION_GET_POOL] = "get_pool",
    [FUNCTION_GET_HOLD] = "get_hold",
    [FUNCTION_GET_BLOCK] = "get_block",
    [FUNCTION_READ] = "read",
    [FUNCTION_ACQUIRE] = "acquire",
    [FUNCTION_RENEW] = "renew",
    [FUNCTION_TXN] = "txn",
    [FUNCTION_ADD] = "add",
    [FUNCTION_APPEND] = "append",
    [FUNCTION_TRANSFER] = "transfer",
    [FUNCTION_ENQUEUE] = "enqueue",
    [FUNCTION_DEQUEUE] = "dequeue",
    [FUNCTION_DRAIN] = "drain",
    [FUNCTION_GENERATE] = "generate",
    [FUNCTION_ALLOCATE] = "allocate",
    [FUNCTION_FREE] = "free",
    [FUNCTION_WATCH] = "watch",
    [FUNCTION_SEND] = "send",
    [FUNCTION_INC] = "inc",
    [FUNCTION_POLL] = "poll",
    [FUNCTION_USAGE] = "usage",
};

const char *
function_name(enum function f)
{
    assert((unsigned)f < FUNCTION_COUNT);
    return function_names[f];
}

/* The others are found by the decoder of registers. */
#define FUNCTIONS_FOUND 23

/* Those of one initial in a row, what is asked for most before the others. */
static const uint8_t functions_by_initial[FUNCTIONS_FOUND] = {
    FUNCTION_CONFIRM,   FUNCTION_CREATE_RESOURCE, FUNCTION_CONFIRM_HOLD,
    FUNCTION_CAS,       FUNCTION_CREATE_BUCKET,   FUNCTION_CREATE_POOL,
    FUNCTION_DEBIT,     FUNCTION_EXPIRE_HOLD,     FUNCTION_GET_RESOURCE,
    FUNCTION_GET_LEASE, FUNCTION_GET_BUCKET,      FUNCTION_GET_POOL,
    FUNCTION_GET_HOLD,  FUNCTION_GET_BLOCK,       FUNCTION_PLACE_HOLD,
    FUNCTION_RESERVE,   FUNCTION_RELEASE,         FUNCTION_REVOKE,
    FUNCTION_RECLAIM,   FUNCTION_RELEASE_HOLD,    FUNCTION_RESERVE_BUNDLE,
    FUNCTION_TICK,      FUNCTION_WRITE,
};

/* Where those of an initial begin. */
static unsigned
function_begin(char initial)
{
    switch (initial) {
    case 'c':
        return 0;
    case 'd':
        return 6;
    case 'e':
        return 7;
    case 'g':
        return 8;
    case 'p':
        return 14;
    case 'r':
        return 15;
    case 't':
        return 21;
    case 'w':
        return 22;
    default:
        return FUNCTIONS_FOUND;
    }
}

bool
function_find(const char *name, enum function *ret)
{
    for (unsigned i = function_begin(name[0]); i < FUNCTIONS_FOUND; i++) {
        unsigned f = functions_by_initial[i];

        if (function_names[f][0] != name[0])
            return false;
        if (table_same_word(function_names[f], name)) {
            *ret = (enum function)f;
            return true;
        }
    }
    return false;
}

const struct answer_details answer_no_details = {
    .holder = TABLE_NONE,
    .created = {UINT32_MAX},
};

uint32_t
answer_attempt(const struct table *t, const struct answer *a)
{
    uint32_t at = attempt_first(t, a->operation);

    while (t->attempts.complete[at] != a->event)
        at = attempt_next(t, at);
    return at;
}

uint32_t *
table_recorded(const struct table *t)
{
    uint32_t *ret =
        xcalloc((size_t)t->answer_count + t->expired_count + 1, sizeof(*ret));
    uint32_t row = 0;
    size_t count = 0;

    for (uint32_t i = 0; i < t->answer_count; i++) {
        const struct answer_details *d = answer_details(t, &t->answers[i]);

        ret[count++] = i;
        while (d->expired_count > 0 &&
               row < d->expired_first + d->expired_count)
            ret[count++] = row++ | TABLE_ROW;
    }
    while (row < t->expired_count)
        ret[count++] = row++ | TABLE_ROW;
    return ret;
}

bool
answer_same_result(const struct table *t, const struct answer *a,
                   const struct answer *b)
{
    return a->code == b->code && a->lease == b->lease &&
           answer_epoch(t, a) == answer_epoch(t, b) &&
           answer_deadline(t, a) == answer_deadline(t, b) &&
           answer_slot(t, a) == answer_slot(t, b);
}

bool
answer_repeats(const struct table *t, const struct answer *a,
               const struct answer *b)
{
    return answer_index(t, a) == answer_index(t, b) &&
           answer_same_result(t, a, b);
}

bool
operation_id_was_taken(const struct table *t, uint32_t op)
{
    const struct attempts *a = &t->attempts;

    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at))
        if (a->error[at] != 0 &&
            strcmp(t->names[a->error[at]], "operation_conflict") == 0)
            return true;
    return false;
}

const struct remark *
table_last_note(const struct table *t, const char *name)
{
    for (uint32_t i = t->remark_count; i-- > 0;)
        if (remark_is_note(&t->remarks[i], name))
            return &t->remarks[i];
    return NULL;
}

uint32_t
table_final_event(const struct table *t)
{
    uint32_t event = TABLE_NONE;

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];
        const char *phase = fields_text(&r->fields, "name");

        if (remark_is_note(r, "converged") ||
            (remark_is_note(r, "phase") &&
             (strcmp(phase, "sweep2") == 0 || strcmp(phase, "final") == 0)))
            event = r->event;
    }
    return event;
}

/* ---- life ---- */

static int64_t
limit(const json_t *limits, const char *key, int64_t fallback)
{
    const json_t *v = json_object_get(limits, key);

    if (!json_is_integer(v) || json_integer_value(v) < 0)
        return fallback;
    return json_integer_value(v) < LIMIT_MAX ? json_integer_value(v)
                                             : LIMIT_MAX;
}

static void
read_limits(const json_t *json, struct limits *ret)
{
    ret->resources = limit(json, "resources", 1024);
    ret->reservations = limit(json, "reservations", 1024);
    ret->bundle = limit(json, "bundle", 64);
    ret->members = limit(json, "members", 4096);
    ret->bucket = limit(json, "bucket", 1024);
    ret->ttl_slots = limit(json, "ttl_slots", 256);
    ret->retry_slots = limit(json, "retry_slots", 128);
    ret->history_slots = limit(json, "history_slots", 64);
}

struct table *
table_new(const json_t *meta)
{
    struct table *t = xcalloc(1, sizeof(*t));

    arena_init(&t->arena);
    for (unsigned i = 0; i < TABLE_RECENT_IDS; i++)
        t->recent[i].number = TABLE_NONE;
    t->meta = json_is_object(meta) ? json_deep_copy(meta) : json_object();
    t->promises = promises_of(t->meta);
    t->jobs = jobs_new(t->meta);
    t->model = json_get_string(t->meta, "model");
    if (t->model == NULL)
        t->model = "allocator";
    if (strcmp(t->model, RESTS_MODEL) == 0)
        t->rests = rests_new();
    read_limits(json_object_get(t->meta, "limits"), &t->limits);
    remembers_read(json_object_get(t->meta, REMEMBERS_META), &t->remembers,
                   &(struct error){0});
    GROW(t->names, t->name_count, t->name_cap);
    t->names[t->name_count++] = "";
    return t;
}

static void
table_free_building(struct table *t)
{
    index_release(&t->id_index);
    index_release(&t->operation_index);
    map_release(&t->process_map);
    COLUMN_FREE(t->processes, t->process_cap);
    t->processes = NULL;
    t->process_count = t->process_cap = 0;
}

void
table_free(struct table *t)
{
    if (t == NULL)
        return;
#define X(type, name) COLUMN_FREE(t->operations.name, t->operations.cap);
    OPERATION_COLUMNS(X)
#undef X
#define X(type, name) COLUMN_FREE(t->attempts.name, t->attempts.cap);
    ATTEMPT_COLUMNS(X)
#undef X
    COLUMN_FREE(t->answers, t->answer_cap);
    COLUMN_FREE(t->details, t->details_cap);
    COLUMN_FREE(t->wide, t->wide_cap);
    COLUMN_FREE(t->times, t->times_cap);
    COLUMN_FREE(t->times_from, t->times_from_cap);
    COLUMN_FREE(t->expired, t->expired_cap);
    COLUMN_FREE(t->lists, t->list_cap);
    COLUMN_FREE(t->ids, t->id_cap);
    COLUMN_FREE(t->names, t->name_cap);
    COLUMN_FREE(t->remarks, t->remark_cap);
    fault_timeline_release(&t->faults);
    free(t->disturbances);
    jobs_free(t->jobs);
    rests_free(t->rests);
    free(t->results);
    free(t->lines);
    if (t->labels != NULL)
        values_free(t->labels);
    table_free_building(t);
    json_decref(t->meta);
    arena_release(&t->arena);
    free(t);
}

void
table_free_p(struct table **p)
{
    table_free(*p);
}

void
table_cut(struct table *t, const char *fmt, ...)
{
    char text[ERROR_TEXT_MAX];
    va_list ap;

    if (t->cut != NULL)
        return;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    t->cut = arena_strdup(&t->arena, text);
}

uint32_t
table_intern(struct table *t, struct id128 id)
{
    struct recent_id *recent = &t->recent[id.lo % TABLE_RECENT_IDS];
    uint32_t *cell;

    if (recent->number != TABLE_NONE && id128_equal(recent->id, id))
        return recent->number;
    cell = index_put(&t->id_index, t->ids, id);
    if (*cell == 0) {
        GROW(t->ids, t->id_count, t->id_cap);
        t->ids[t->id_count++] = id;
        *cell = t->id_count;
    }
    *recent = (struct recent_id){id, *cell - 1};
    return recent->number;
}

void
table_list_push(struct table *t, uint32_t id)
{
    GROW(t->lists, t->list_count, t->list_cap);
    t->lists[t->list_count++] = id;
}

struct number
table_narrow(struct table *t, int64_t value)
{
    if (value >= 0 && value < (int64_t)NUMBER_WIDE)
        return (struct number){(uint32_t)value};
    if (t->wide_count == NUMBER_WIDE - 1) {
        table_cut(t, "event %u: too many large numbers", t->event_count);
        return NUMBER_NONE;
    }
    GROW(t->wide, t->wide_count, t->wide_cap);
    t->wide[t->wide_count] = value;
    return (struct number){NUMBER_WIDE + t->wide_count++};
}

/* A new name becomes NAME_OTHER if the table has 'max' names. */
static uint16_t
table_name_below(struct table *t, const char *name, uint32_t max)
{
    if (name == NULL)
        return 0;
    if (table_same_word(t->names[t->name_last], name))
        return t->name_last;
    for (uint32_t i = 0; i < t->name_count; i++)
        if (table_same_word(t->names[i], name))
            return t->name_last = (uint16_t)i;
    if (t->name_count >= max)
        return table_name_below(t, NAME_OTHER, UINT32_MAX);
    GROW(t->names, t->name_count, t->name_cap);
    t->names[t->name_count] = arena_strdup(&t->arena, name);
    return (uint16_t)t->name_count++;
}

uint16_t
table_name(struct table *t, const char *name)
{
    return table_name_below(t, name, NAMES_MAX - 1);
}

static uint16_t
table_error(struct table *t, const char *error)
{
    char masked[LOG_TEMPLATE_MAX];

    if (error != NULL && t->name_count >= NAMES_EXACT_ERRORS_MAX &&
        strpbrk(error, "0123456789") != NULL)
        error = *log_template(error, strlen(error), masked) == '\0' ? NAME_OTHER
                                                                    : masked;
    return table_name_below(t, error, NAMES_ERRORS_MAX);
}

/* ---- invocations ---- */

static uint32_t
operations_add(struct operations *o)
{
    if (o->count == o->cap) {
        uint32_t larger = o->cap == 0 ? 64 : o->cap * 2;

#define X(type, name) COLUMN_RESIZE(o->name, o->cap, larger);
        OPERATION_COLUMNS(X)
#undef X
        o->cap = larger;
    }
    return o->count++;
}

static uint32_t
attempts_add(struct attempts *a)
{
    if (a->count == a->cap) {
        uint32_t larger = a->cap == 0 ? 64 : a->cap * 2;

#define X(type, name) COLUMN_RESIZE(a->name, a->cap, larger);
        ATTEMPT_COLUMNS(X)
#undef X
        a->cap = larger;
    }
    return a->count++;
}

static bool
span_equal(const struct table *t, struct span a, struct span b)
{
    return a.count == b.count &&
           (a.count == 0 || memcmp(t->lists + a.first, t->lists + b.first,
                                   a.count * sizeof(t->lists[0])) == 0);
}

/* The fingerprint is the contents themselves: no collision can merge two. */
static bool
same_contents(const struct table *t, uint32_t op, const struct invocation *in)
{
    const struct operations *o = &t->operations;

    return o->function[op] == in->function && o->holder[op] == in->holder &&
           o->lease[op] == in->lease && operation_amount(t, op) == in->amount &&
           span_equal(t, o->resources[op], in->resources) &&
           (t->remembers.reuse == KEY_REUSE_UNSTATED ||
            span_equal(t, o->arguments[op], in->arguments));
}

/* A history without the field "mutation" has only the function to go by. */
static bool
invocation_mutates(const struct event *e, enum function function)
{
    for (size_t i = 0; i < e->fields.count; i++) {
        const struct field *f = &e->fields.items[i];

        if (f->value.type == VALUE_BOOL && strcmp(f->key, "mutation") == 0)
            return f->value.boolean;
    }
    return function_is_mutation(function);
}

static uint32_t
operation_make(struct table *t, const struct event *e,
               const struct invocation *in)
{
    struct operations *o = &t->operations;
    uint32_t op = operations_add(o);

    o->function[op] = (uint8_t)in->function;
    if (t->promises.own || !id128_is_zero(e->operation))
        o->name[op] = table_name(t, e->function);
    o->outcome[op] = OUTCOME_UNKNOWN;
    o->mutation[op] = invocation_mutates(e, in->function);
    o->claim[op] = (uint8_t)in->claim;
    o->id[op] = e->operation;
    if (in->client >= 0)
        o->client_after[op] = table_narrow(t, in->client).n + 1;
    o->holder[op] = in->holder;
    o->lease[op] = in->lease;
    o->resources[op] = in->resources;
    if (in->arguments.count > 0)
        o->arguments[op] = in->arguments;
    o->amount[op] = (uint64_t)in->amount == INDEX_NONE
                        ? NUMBER_NONE
                        : table_narrow(t, in->amount);
    o->invoke[op] = (uint32_t)e->index;
    o->end[op] = TABLE_NONE;
    o->answer[op] = TABLE_NONE;
    o->attempt_last[op] = TABLE_NONE;
    return op;
}

/* The operation this invocation belongs to; a new one if there is none. */
static uint32_t
operation_of(struct table *t, const struct event *e,
             const struct invocation *in)
{
    struct operations *o = &t->operations;
    uint32_t *head, op;

    if (!function_is_mutation(in->function) || id128_is_zero(e->operation) ||
        !t->promises.remembers)
        return operation_make(t, e, in);
    head = index_put(&t->operation_index, o->id, e->operation);
    for (op = *head - 1; op != TABLE_NONE; op = operation_same_id(t, op))
        if (same_contents(t, op, in))
            return op;
    op = operation_make(t, e, in);
    o->same_id_after[op] = *head;
    *head = op + 1;
    return op;
}

static uint32_t
processes_add(struct table *t)
{
    GROW(t->processes, t->process_count, t->process_cap);
    t->processes[t->process_count] =
        (struct process){.attempt = TABLE_NONE, .operation = TABLE_NONE};
    return t->process_count++;
}

/* Those of large numbers have their places in a map; a process of a small one
 * stands at its number, unless those came first. */
static struct process *
process_of(struct table *t, uint32_t process)
{
    uint32_t *place;

    if (process < t->processes_direct)
        return &t->processes[process];
    if (process < TABLE_PROCESSES_DIRECT && t->process_map.count == 0) {
        while (t->process_count <= process)
            processes_add(t);
        t->processes_direct = t->process_count;
        return &t->processes[process];
    }
    place = map_put(&t->process_map, (struct id128){0, process});
    if (*place == MAP_NONE)
        *place = processes_add(t);
    return &t->processes[*place];
}

/* At the end of the ring of its operation's attempts. */
static void
attempt_append(struct table *t, uint32_t op, uint32_t at)
{
    uint32_t *last = &t->operations.attempt_last[op];

    if (*last != TABLE_NONE) {
        t->attempts.next_after[at] = attempt_first(t, op) + 1;
        t->attempts.next_after[*last] = at + 1;
    }
    *last = at;
}

uint32_t
table_open_attempt(struct table *t, uint32_t process)
{
    uint32_t at = process_of(t, process)->attempt;

    return at != TABLE_NONE && t->attempts.complete[at] == TABLE_NONE
               ? at
               : TABLE_NONE;
}

static uint32_t
attempt_open(struct table *t, const struct event *e)
{
    struct attempts *a = &t->attempts;
    uint32_t at = attempts_add(a);

    process_of(t, e->process)->attempt = at;
    a->invoke[at] = (uint32_t)e->index;
    a->complete[at] = TABLE_NONE;
    a->outcome[at] = OUTCOME_UNKNOWN;
    a->node[at] = table_name(t, e->node);
    if (t->jobs != NULL)
        jobs_add_request(t, e, at);
    return at;
}

static void
add_invoke(struct table *t, const struct event *e)
{
    struct attempts *a = &t->attempts;
    struct invocation in;
    struct process *process;
    uint32_t at;

    if (e->process == HISTORY_PROCESS_NONE) {
        table_cut(t, "event %u invokes without a process", (uint32_t)e->index);
        return;
    }
    if (decode_invocation(t, e, &in) < 0)
        return;
    if (results_are_kept(t) && !id128_is_zero(e->operation))
        in.arguments = results_digest_arguments(t, e);
    at = table_open_attempt(t, e->process);
    if (at != TABLE_NONE) {
        table_cut(t,
                  "event %u: process %u invokes while its attempt of event %u "
                  "is not complete",
                  (uint32_t)e->index, e->process, a->invoke[at]);
        return;
    }
    process = process_of(t, e->process);
    process->operation = operation_of(t, e, &in);
    process->number = e->attempt;
    at = attempt_open(t, e);
    a->answer[at] = TABLE_NONE;
    attempt_append(t, process->operation, at);
}

/* ---- completions ---- */

static void
add_details(struct table *t, const struct answer_details *details,
            struct answer *answer)
{
    if (details->holder == TABLE_NONE && details->created.n == UINT32_MAX &&
        details->resources.count == 0 && details->expired_count == 0)
        return;
    GROW(t->details, t->details_count, t->details_cap);
    t->details[t->details_count++] = *details;
    answer->details = t->details_count;
}

static void
add_answer(struct table *t, const struct event *e,
           const struct process *process)
{
    struct operations *o = &t->operations;
    struct attempts *a = &t->attempts;
    uint32_t op = process->operation, at = process->attempt;
    struct answer answer = {
        .operation = op, .event = (uint32_t)e->index, .node = a->node[at]};
    struct answer_details details = answer_no_details;

    if (e->node != NULL)
        answer.node = table_name(t, e->node);
    if (decode_answer(t, e, (enum function)o->function[op], &answer, &details) <
        0)
        return;
    add_details(t, &details, &answer);
    if (results_are_kept(t) && !id128_is_zero(e->operation))
        results_add(t, e, op);
    GROW(t->answers, t->answer_count, t->answer_cap);
    t->answers[t->answer_count] = answer;
    a->answer[at] = t->answer_count;
    a->outcome[at] = OUTCOME_OK;
    a->complete[at] = answer.event;
    if (o->end[op] == TABLE_NONE) {
        o->end[op] = answer.event;
        o->answer[op] = t->answer_count;
    }
    t->answer_count++;
}

static void
add_completion(struct table *t, const struct event *e)
{
    struct attempts *a = &t->attempts;
    const struct process *process = process_of(t, e->process);
    uint32_t at = table_open_attempt(t, e->process);

    if (at == TABLE_NONE) {
        table_cut(t,
                  "event %u completes an attempt of process %u that has none "
                  "open",
                  (uint32_t)e->index, e->process);
        return;
    }
    if (!id128_equal(t->operations.id[process->operation], e->operation) ||
        process->number != e->attempt) {
        table_cut(t,
                  "event %u completes another attempt than the one process %u "
                  "began at event %u",
                  (uint32_t)e->index, e->process, a->invoke[at]);
        return;
    }
    if (t->jobs != NULL)
        jobs_add_request(t, e, at);
    if (e->kind == EVENT_OK) {
        add_answer(t, e, process);
        return;
    }
    a->complete[at] = (uint32_t)e->index;
    a->outcome[at] = e->kind == EVENT_FAIL ? OUTCOME_FAIL : OUTCOME_UNKNOWN;
    a->error[at] = table_error(t, e->error);
    if (e->node != NULL)
        a->node[at] = table_name(t, e->node);
}

/* An outline passes over a completion without an invocation. */
static void
add_outline_completion(struct table *t, const struct event *e)
{
    uint32_t at = table_open_attempt(t, e->process);

    if (at == TABLE_NONE)
        return;
    t->attempts.complete[at] = (uint32_t)e->index;
    if (t->jobs != NULL)
        jobs_add_request(t, e, at);
    if (e->kind != EVENT_OK)
        t->attempts.error[at] = table_error(t, e->error);
    if (e->kind != EVENT_UNKNOWN)
        t->attempts.outcome[at] =
            e->kind == EVENT_OK ? OUTCOME_OK : OUTCOME_FAIL;
}

static void
add_remark(struct table *t, const struct event *e)
{
    struct remark *r;
    struct id128 id;
    uint32_t after;

    if (t->jobs != NULL && e->kind == EVENT_NOTE && jobs_add_note(t, e))
        return;
    GROW(t->remarks, t->remark_count, t->remark_cap);
    r = &t->remarks[t->remark_count++];
    r->event = (uint32_t)e->index;
    r->time_ns = e->time_ns;
    r->fault = e->kind == EVENT_FAULT;
    r->node = table_name(t, e->node);
    r->function = arena_strdup(&t->arena, e->function);
    r->fields = fields_copy(&t->arena, &e->fields);
    if (r->fault)
        fault_timeline_add(&t->faults, e);
    if (remark_is_note(r, REMEMBERS_UNRESOLVABLE) &&
        fields_id(&r->fields, "operation", &id) &&
        (after = index_get(&t->operation_index, t->operations.id, id)) != 0)
        t->operations.unresolvable[after - 1] = true;
}

static void
add_time(struct table *t, int64_t time_ns)
{
    uint32_t event = t->event_count, from = event / TABLE_TIMES;
    uint64_t since;

    if (event % TABLE_TIMES == 0) {
        GROW(t->times_from, from, t->times_from_cap);
        t->times_from[from] = time_ns;
    }
    since = (uint64_t)time_ns - (uint64_t)t->times_from[from];
    GROW(t->times, event, t->times_cap);
    t->times[event] = table_narrow(t, (int64_t)since);
}

void
table_add(struct table *t, const struct event *e)
{
    if (t->cut != NULL)
        return;
    if (e->index != t->event_count || e->index >= TABLE_EVENTS_MAX) {
        table_cut(t, "event %llu stands where %u is due",
                  (unsigned long long)e->index, t->event_count);
        return;
    }
    switch (e->kind) {
    case EVENT_INVOKE:
        if (t->outline)
            attempt_open(t, e);
        else
            add_invoke(t, e);
        break;
    case EVENT_OK:
    case EVENT_FAIL:
    case EVENT_UNKNOWN:
        if (t->outline)
            add_outline_completion(t, e);
        else
            add_completion(t, e);
        break;
    case EVENT_FAULT:
    case EVENT_NOTE:
        if (t->rests == NULL || !rests_is_note(e))
            add_remark(t, e);
        break;
    default:
        table_cut(t, "event %u has an unknown kind", t->event_count);
    }
    add_time(t, e->time_ns);
    if (t->cut != NULL)
        return;
    if (t->rests != NULL && !t->outline)
        rests_add(t->rests, e);
    if (t->event_count == 0)
        t->first_ns = e->time_ns;
    t->last_ns = e->time_ns;
    t->event_count++;
}

/* ---- the end ---- */

static enum attempt_outcome
settle(const struct table *t, uint32_t op)
{
    const struct attempts *a = &t->attempts;

    if (t->operations.answer[op] != TABLE_NONE)
        return OUTCOME_OK;
    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at))
        if (a->outcome[at] != OUTCOME_FAIL)
            return OUTCOME_UNKNOWN;
    return OUTCOME_FAIL;
}

void
table_finish(struct table *t, bool sealed, uint64_t dropped_bytes,
             const char *damage)
{
    for (uint32_t op = 0; op < t->operations.count; op++)
        t->operations.outcome[op] = (uint8_t)settle(t, op);
    disturbances_build(t);
    if (t->jobs != NULL)
        jobs_finish(t);
    t->sealed = sealed;
    t->dropped_bytes = dropped_bytes;
    if (t->cut != NULL)
        t->cut = arena_printf(&t->arena, "malformed history: %s", t->cut);
    else if (damage != NULL)
        t->cut = arena_printf(&t->arena, "damaged history: %s", damage);
    table_free_building(t);
}
