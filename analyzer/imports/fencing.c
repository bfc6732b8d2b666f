/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The models "fencing" and "fencing:storage": writes under a lock. Each grant
 * becomes a client of the workload locked_register, and makes the writes that
 * have its token; checkers/fencing.c has that rule. Runs take tokens as opaque.
 * Here, those that are integers must also not fall.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"
#include "analyzer/formats/token.h"
#include "analyzer/imports/import.h"
#include "analyzer/models/registry.h"

enum { ACQUIRE, WRITE, READ, RELEASE };

static const struct import_function fencing_functions[] = {
    [ACQUIRE] = {"acquire", "acquire lock try-lock try-acquire", true},
    [WRITE] = {"write", "write put set " NAMES_CAS, true},
    [READ] = {"read", NAMES_READ, false},
    [RELEASE] = {"release", "release unlock expire renew refresh keepalive",
                 false},
    {0},
};

/* A grant is known by the event that invoked it. */
enum fact {
    FACT_LOCK,        /* by 1 + process, or 0 for any: the last one asked for */
    FACT_IS_LOCK,     /* by name */
    FACT_OWN_GRANT,   /* by lock and process: the last one */
    FACT_TOKEN_GRANT, /* by lock and token */
    FACT_TOKEN,       /* by the event of an invocation */
    FACT_SCOPE,       /* by the same: the process of a grant, a write's key */
    FACT_SEVERAL,     /* there is more than one lock */
    FACT_KEYLESS,     /* the line of an access that then names only its lock */
    FACT_OBSERVED,    /* a read or compare-and-set has seen a value */
    FACT_GRANTED,     /* by grant: the event of its response */
    FACT_CONTENT,     /* by the event that invoked a write: its key and value */
    FACT_WRITERS, /* by content: how many writes may have stored it, less 1 */
    FACT_COUNTED, /* by content and idempotency key: the token */
    FACT_READ,    /* by content: the first event that shows it */
};

static void
fencing_invoke(struct import *im, struct import_attempt *a,
               const struct record *r, struct event *e)
{
    const struct tree *named = import_field(im, r, "lock");
    uint32_t token = import_label(im, import_field(im, r, IMPORT_TOKENS));
    uint32_t scope = import_label(im, r->key), grant = (uint32_t)e->index;

    a->id = grant;
    a->object = import_label(im, named ?: r->key);
    if (a->function == &fencing_functions[ACQUIRE]) {
        if (a->object == VALUE_NIL && r->value->kind != TREE_MAP)
            a->object = import_label(im, r->value);
        if (import_recall(im, FACT_LOCK, 0, 0) != VALUE_NIL &&
            import_recall(im, FACT_LOCK, 0, 0) != a->object)
            *import_fact(im, FACT_SEVERAL, 0, 0) = true;
        *import_fact(im, FACT_IS_LOCK, a->object, 0) = true;
        *import_fact(im, FACT_LOCK, e->process + 1, 0) = a->object;
        *import_fact(im, FACT_LOCK, 0, 0) = a->object;
        scope = e->process;
    } else {
        if (named == NULL &&
            *import_fact(im, FACT_IS_LOCK, a->object, 0) != true) {
            a->object = *import_fact(im, FACT_LOCK, e->process + 1, 0);
            if (a->object == VALUE_NIL)
                a->object = *import_fact(im, FACT_LOCK, 0, 0);
        }
        grant = *import_fact(im, FACT_OWN_GRANT, a->object, e->process);
        if (*import_fact(im, FACT_TOKEN, grant, 0) != token)
            grant = *import_fact(im, FACT_TOKEN_GRANT, a->object, token);
        *import_fact(im, FACT_TOKEN, a->id, 0) = token;
    }
    *import_fact(im, FACT_SCOPE, a->id, 0) = scope;
    if (token != VALUE_NIL)
        fields_set_int(&im->arena, &e->fields, "token", token);
    fields_set_int(&im->arena, &e->fields, "lock",
                   (int64_t)(r->object >> 1) << 32 | a->object);
    fields_set_int(&im->arena, &e->fields, "client", grant);
}

static void
fencing_grant(struct import *im, const struct import_attempt *a,
              const struct record *r, struct event *e)
{
    uint32_t token = import_label(im, import_field(im, r, IMPORT_TOKENS));
    bool named = token != VALUE_NIL;
    char text[128];
    int64_t n;

    if (!named && r->value->kind != TREE_MAP &&
        import_label(im, r->value) != a->object)
        token = import_label(im, r->value);
    *import_fact(im, FACT_TOKEN, a->id, 0) = token;
    *import_fact(im, FACT_OWN_GRANT, a->object, e->process) = a->id;
    *import_fact(im, FACT_TOKEN_GRANT, a->object, token) = a->id;
    *import_fact(im, FACT_GRANTED, a->id, 0) = (uint32_t)e->index;
    /* A retry must repeat the token. A bare word may be an acknowledgement. */
    if (values_to_int(im->table->labels, token, &n))
        fields_set_int(&im->arena, &e->fields, "token", n);
    else if (named)
        fields_set_string(
            &im->arena, &e->fields, "token",
            values_to_text(im->table->labels, token, &(size_t){0})
                ?: values_print(im->table->labels, token, text, sizeof(text)));
}

/* Returns a label for the key and the value that is written or read. It is
 * VALUE_NIL for what a register may hold without any write. */
static uint32_t
fencing_content(struct import *im, uint32_t key, const struct tree *v)
{
    if (v->kind == TREE_MAP)
        v = tree_get(v, "value") ?: tree_get(v, "val");
    while (v != NULL && v->kind == TREE_LIST && v->count == 2)
        v = &v->items[1];
    if (tree_is_nil(v) || tree_is(v, "") || import_label(im, v) == 0 ||
        (im->calls != NULL && value_number(im->calls, v) == im->calls->initial))
        return VALUE_NIL;
    const struct tree pair[] = {{.kind = TREE_INT, .integer = key}, *v};

    return import_label(
        im, &(struct tree){.kind = TREE_LIST, .count = 2, .items = pair});
}

/* Notes who may have written each value, and where it is read. */
static void
fencing_trace_value(struct import *im, struct import_attempt *a,
                    const struct record *r, const struct event *e)
{
    bool keyed = !id128_is_zero(a->operation);
    uint32_t content, token, *cell;

    if (a->function == &fencing_functions[READ]) {
        if (e->kind == EVENT_INVOKE || r->key != NULL)
            a->object = import_label(im, r->key);
        if (e->kind != EVENT_OK)
            return;
        cell = import_fact(im, FACT_READ,
                           fencing_content(im, a->object, r->value), 0);
        if (*cell == MAP_NONE)
            *cell = (uint32_t)e->index;
    } else if (e->kind == EVENT_INVOKE) {
        content = fencing_content(im, import_label(im, r->key), r->value);
        token = import_recall(im, FACT_TOKEN, a->id, 0);
        *import_fact(im, FACT_CONTENT, a->id, 0) = content;
        if (keyed && token != VALUE_NIL) {
            cell = import_fact(im, FACT_COUNTED, content,
                               (uint32_t)a->operation.lo);
            if (*cell == token)
                return;
            *cell = token;
        }
        ++*import_fact(im, FACT_WRITERS, content, 0);
    } else if (e->kind == EVENT_FAIL && !keyed) {
        content = import_recall(im, FACT_CONTENT, a->id, 0);
        --*import_fact(im, FACT_WRITERS, content, 0);
    }
}

/* Hands a read or write to the model of the registers, without its token. */
static int
fencing_add_call(struct import *im, struct record r, struct error *err)
{
    const struct tree *expected = import_field(im, &r, "expected");
    struct tree pair[2] = {0},
                both = {.kind = TREE_LIST, .count = 2, .items = pair};

    if (r.type == RECORD_INVOKE && r.key == NULL &&
        import_field(im, &r, "lock") != NULL &&
        *import_fact(im, FACT_SEVERAL, 0, 0) == true)
        *import_fact(im, FACT_KEYLESS, 0, 0) = calls_line(r.line);
    if (r.value->kind == TREE_MAP)
        r.value = tree_get(r.value, "value") ?: tree_get(r.value, "val");
    r.value = r.value ?: &pair[1];
    if (expected != NULL && r.value->kind != TREE_LIST) {
        pair[0] = *expected;
        pair[1] = *r.value;
        r.value = &both;
    }
    r.attempt_only = true; /* it may have failed for its token */
    r.function = names_plain(r.function);
    if (r.type == RECORD_OK && names_have("read cas", r.function))
        *import_fact(im, FACT_OBSERVED, 0, 0) = true;
    return calls_add(im->calls, &r, err);
}

static int
fencing_translate(struct import *im, struct import_attempt *a,
                  const struct record *r, struct event *e, struct error *err)
{
    ptrdiff_t f = a->function - fencing_functions;
    struct record call = *r;

    if (f != READ && r->type == RECORD_OK && import_is_refusal(r)) {
        e->kind = EVENT_FAIL;
        call.type = RECORD_FAIL;
    }
    /* What seem to be the names of locks may be those of their owners. */
    if (e->kind == EVENT_INVOKE && f == WRITE && r->key == NULL &&
        import_field(im, r, "lock") == NULL &&
        import_recall(im, FACT_SEVERAL, 0, 0) == true)
        return error_set(
            err, ERROR_CONFIG,
            "there are several locks, so a write needs its 'lock'; "
            "if acquire is invoked with an owner, call that 'owner'");
    if (e->kind == EVENT_INVOKE && (f == ACQUIRE || f == WRITE))
        fencing_invoke(im, a, r, e);
    if (e->kind == EVENT_OK && f == ACQUIRE)
        fencing_grant(im, a, r, e);
    if (f == READ || f == WRITE)
        fencing_trace_value(im, a, r, e);
    return im->calls != NULL && (f == READ || f == WRITE)
               ? fencing_add_call(im, call, err)
               : 0;
}

static int
fencing_finish(struct import *im, struct error *err)
{
    const struct operations *o = &im->table->operations;
    uint32_t op = 0;

    while (op < o->count &&
           (o->function[op] != FUNCTION_WRITE || o->holder[op] == TABLE_NONE))
        op++;
    if (op == o->count)
        return error_set(
            err, ERROR_CONFIG,
            "model '%s' needs writes that are invoked with a 'token'",
            im->model->name);
    if (*import_fact(im, FACT_OBSERVED, 0, 0) == MAP_NONE)
        calls_free(TAKE(im->calls));
    if (im->calls != NULL && import_recall(im, FACT_KEYLESS, 0, 0) != MAP_NONE)
        return error_set(err, ERROR_CONFIG,
                         "there are several locks, so line %u needs a 'key'",
                         import_recall(im, FACT_KEYLESS, 0, 0));
    return im->calls == NULL ? 0 : calls_finish(im->calls, err);
}

/* ---- the order of tokens ---- */

/* An operation with an integer token. The grants of a lock are one series, and
 * so are its writes of one key. */
struct fence {
    bool known, grants;
    __int128 token;
    uint32_t label, scope;
    struct id128 series;
};

static struct fence
fence_of(const struct import *im, uint32_t op)
{
    const struct operations *o = &im->table->operations;
    uint32_t token = import_recall(im, FACT_TOKEN, o->invoke[op], 0);
    struct fence f = {.grants = o->function[op] == FUNCTION_ACQUIRE,
                      .scope = import_recall(im, FACT_SCOPE, o->invoke[op], 0)};

    f.label = token;
    f.token = token_of_value(im->table->labels, token);
    f.known = f.token != TOKEN_OPAQUE;
    f.series = (struct id128){o->holder[op], f.grants ? UINT64_MAX : f.scope};
    return f;
}

/* Returns the event that shows that the operation took effect, or TABLE_NONE.
 * For an indeterminate write, that is a read of a value that only it wrote. */
static uint32_t
fencing_proof(const struct import *im, uint32_t op)
{
    const struct operations *o = &im->table->operations;
    uint32_t content = import_recall(im, FACT_CONTENT, o->invoke[op], 0);
    uint32_t read = import_recall(im, FACT_READ, content, 0);

    if (o->outcome[op] == OUTCOME_OK)
        return o->end[op];
    return o->outcome[op] == OUTCOME_UNKNOWN && content != VALUE_NIL &&
                   read != MAP_NONE && read > o->invoke[op] &&
                   import_recall(im, FACT_WRITERS, content, 0) == 0
               ? read
               : TABLE_NONE;
}

/* Reports 'op' if it took effect, and returns whether it did. */
static bool
fencing_report(const struct import *im, struct checker_run *run,
               uint32_t before, uint32_t op)
{
    const struct table *t = run->table;
    struct fence a = fence_of(im, before), b = fence_of(im, op);
    uint32_t proof = fencing_proof(im, op);
    char one[48], other[48];

    if (proof == TABLE_NONE)
        return false;
    if (b.grants)
        checker_rule(run, FOUND_OWN(0) /* the nonmonotonic token */);
    if (checker_violation_at(
            run, proof, TABLE_NONE,
            "%s %s with fencing token %s, %s %s with token %s",
            describe_operation(t, op).s,
            t->operations.outcome[op] == OUTCOME_OK
                ? "succeeded"
                : "took effect, as a read shows,",
            values_print(t->labels, b.label, one, sizeof(one)),
            t->operations.end[before] < t->operations.invoke[op] ? "after"
                                                                 : "during",
            describe_operation(t, before).s,
            values_print(t->labels, a.label, other, sizeof(other)))) {
        witness_operation(run, before);
        witness_operation(run, op);
        witness_event(run, proof);
    }
    return true;
}

/* 'before' is the operation with the highest token that ended before 'op'
 * began. */
static void
fencing_compare(const struct import *im, struct checker_run *run,
                uint32_t before, uint32_t op)
{
    const struct table *t = run->table;
    struct fence a = fence_of(im, before), b = fence_of(im, op);

    if (token_rises(a.token, b.token) ||
        (b.token == a.token && a.scope == b.scope))
        return;
    if (t->operations.outcome[op] == OUTCOME_FAIL && im->model->weaker == NULL)
        opportunities_add(run->opportunities, run->property,
                          t->operations.end[before], t->operations.invoke[op]);
    fencing_report(im, run, before, op);
}

/* Concurrent grants have no order, but their tokens must differ. */
static void
fencing_check_unique(const struct import *im, struct checker_run *run,
                     struct map *owners, uint32_t op)
{
    const struct operations *o = &run->table->operations;
    struct fence f = fence_of(im, op);
    uint32_t *last = map_put(owners, (struct id128){o->holder[op], f.label});

    if (*last != MAP_NONE && o->end[*last] > o->invoke[op] &&
        fence_of(im, *last).scope != f.scope)
        fencing_report(im, run, *last, op);
    *last = op;
}

/* The rule of runs knows only acknowledged writes. Returns whether it reports
 * an indeterminate one that began after the lock had passed on. */
static bool
fencing_check_late(const struct import *im, struct checker_run *run,
                   const struct map *newest, uint32_t op)
{
    const struct operations *o = &run->table->operations;
    uint32_t rival = map_get(newest, map_key(o->holder[op]));
    uint32_t granted = import_recall(
        im, FACT_GRANTED, (uint32_t)operation_client(run->table, op), 0);

    return o->outcome[op] == OUTCOME_UNKNOWN && rival != MAP_NONE &&
           o->invoke[rival] > granted &&
           fence_of(im, rival).label != fence_of(im, op).label &&
           fencing_report(im, run, rival, op);
}

static void
fencing_check(const struct import *im, struct checker_run *run,
              void (*rule)(struct checker_run *run))
{
    const struct table *t = run->table;
    CLEANUP(map_release) struct map highest = {0}, owners = {0}, newest = {0};
    uint32_t at = 0;

    run->opportunities->of[run->property].remedy =
        "write with an old token, and record the refusal as 'fail'";
    if (im->model->weaker != NULL)
        rule(run);
    for (uint32_t op = 0; op < t->operations.count && !checker_expired(run);
         op++) {
        struct fence f = fence_of(im, op);

        while (at < t->answer_count &&
               t->answers[at].event < t->operations.invoke[op]) {
            uint32_t ended = t->answers[at++].operation;
            struct fence e = fence_of(im, ended);
            uint32_t *top = map_put(&highest, e.series);
            uint32_t *grant =
                map_put(&newest, map_key(t->operations.holder[ended]));

            if (e.grants && (*grant == MAP_NONE || *grant < ended))
                *grant = ended;
            if (e.known &&
                (*top == MAP_NONE || fence_of(im, *top).token < e.token))
                *top = ended;
        }
        if (im->model->weaker != NULL &&
            fencing_check_late(im, run, &newest, op))
            continue;
        if (im->model->weaker == NULL && !f.grants && !f.known &&
            f.label != VALUE_NIL && fencing_proof(im, op) != TABLE_NONE &&
            run->finding.verdict == VERDICT_VALID) {
            checker_unknown(run,
                            "the token of %s is not an integer, so it has no "
                            "order; --model fencing needs none",
                            describe_operation(t, op).s);
            witness_operation(run, op);
        }
        if (f.known && f.grants)
            fencing_check_unique(im, run, &owners, op);
        if (f.known && map_get(&highest, f.series) != MAP_NONE)
            fencing_compare(im, run, map_get(&highest, f.series), op);
    }
}

#define FENCING_MODEL                                                          \
    .meta =                                                                    \
        "{\"model\": \"cas-register\", \"retries\": {\"for\": \"forever\"}}",  \
    .functions = fencing_functions,                                            \
    .fields = IMPORT_TOKENS " lock expected owner holder ttl ttl-ms ttl-s",    \
    .checkers = "fencing", .values = &model_cas_register,                      \
    .translate = fencing_translate, .finish = fencing_finish,                  \
    .check = fencing_check

const struct import_model import_fencing = {
    .name = "fencing",
    .description =
        "no write succeeds after its lock has passed to another owner",
    .weaker = &import_fencing_storage,
    FENCING_MODEL,
};

const struct import_model import_fencing_storage = {
    .name = "fencing:storage",
    .description = "no write succeeds after one with a higher fencing token",
    FENCING_MODEL,
};
