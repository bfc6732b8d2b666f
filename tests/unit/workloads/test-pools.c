/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The workloads slots and reservations against a simulated service, with
 * concurrent clients, lost and delayed messages, retries, pauses and clock
 * jumps. No honest history has a finding, and each planted bug has its own.
 */
#include "config.h"

#include <sys/param.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/properties.h"
#include "base/json-get.h"
#include "base/map.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"
#include "workloads/workload.h"

#define CLIENTS 5u
#define RESOURCES 12
#define STOCK 3
#define TICKS 3000u
#define TTL_MS 2500
#define AUDIT_REPEATS 10
#define PATH "test-pools.ordeal"

enum bug {
    HONEST,
    GRANTS_TAKEN,
    GRANTS_UNCONFIRMED,
    READS_NOTHING,
    EXPIRES_EARLY,
    EXPIRES_CONFIRMED,
    NEVER_EXPIRES,
    RELEASES_OTHERS,
    CONFIRMS_STALE,
    REPEATS_TOKENS,
    FORGETS,
    READS_OLD,
    LEAKS,
    LEAKS_ONE_UNIT,
    STOPS_GRANTING,
    UNDERCOUNTS,
    OVERCOUNTS,
    RACES_LATE, /* after a while, a new grant does not count at once */
    RENEWS_NOTHING,
    RENEWS_STALE,
    WRITES_STALE,
    REFUSES_RENEWALS,
    EXECUTES_RETRIES,
    HAS_NO_KEYS,
};

enum trait {
    SLOTS = 1,
    REMEMBERS = 2,
    EXPIRES = 4,
    READS = 8,
    LOSSY = 16,
    JUMPS = 32,
    TRAITS_END = 64,
    SHORT_TTL = 64,
    INSTANT_TTL = 128,
    HEALS = 256,       /* a fault ends early in the run */
    STOCKED = 512,     /* a resource has STOCK rows */
    SHOWS_IDS = 1024,  /* reads return a reservation's id */
    COUNTS = 2048,     /* it implements "usage" */
    FOR_GOOD = 4096,   /* it has no "release" */
    REUSES_IDS = 8192, /* a reservation's id is that of its row */
    HOLDERS = 1 << 14, /* slots have them */
    RENEWS = 1 << 15,  /* and it has "write" */
    BUNDLES = 1 << 16,
    UNFENCED = 1 << 17, /* requests name only the slot */
    SIZED = 1 << 18,    /* 'pool_size' is set */
    CONFIRMS = 1 << 19, /* of slots */
};

struct message {
    struct operation op;
    struct attempt_result result;
    unsigned client;
    uint32_t process;
    bool executed;
    bool awaited;   /* the workload gets its result */
    bool timed_out; /* it may still be executed */
};

struct world {
    struct clock clock;
    int64_t now_ns, skew_ns;
    struct rng rng;
    struct arena arena;
    unsigned traits, tick;
    enum bug bug;
    struct workload *workload;
    struct history_writer *history;
    struct row {
        int64_t holder, former, expires_ns; /* holder 0: free */
        int64_t id;
        unsigned granted; /* the tick */
    } rows[RESOURCES];
    int64_t token;
    struct map keys;
    struct attempt_result stored[TICKS];
    struct message flight[TICKS], old;
    uint32_t flight_count, process_count;
    bool busy[CLIENTS];
};

static int64_t
world_now(struct clock *c)
{
    return ((struct world *)c)->now_ns;
}

static bool
one_in(struct world *w, unsigned n)
{
    return rng_below(&w->rng, n) == 0;
}

/* ---- the service ---- */

static bool
stopped(const struct world *w)
{
    return w->bug == STOPS_GRANTING && w->tick > TICKS / 2;
}

static void
serve_slots(struct world *w, const struct operation *op, struct fields *ret)
{
    struct value taken[RESOURCES];
    size_t count = 0;
    int64_t slot = 0;

    if (strcmp(op->function, "free") == 0) {
        if (w->bug != LEAKS || w->tick < TICKS / 2 || !one_in(w, 10))
            w->rows[fields_number(&op->args, "value")].holder = 0;
    } else if (!op->mutation) {
        for (; slot < RESOURCES; slot++)
            if (w->rows[slot].holder != 0 && w->bug != READS_NOTHING &&
                (w->bug != READS_OLD || w->rows[slot].granted + 20 < w->tick))
                taken[count++] =
                    (struct value){.type = VALUE_INT, .integer = slot};
        fields_set_list(&w->arena, ret, "value", taken, count);
    } else {
        while (slot < RESOURCES && w->rows[slot].holder != 0 &&
               !(w->bug == GRANTS_TAKEN && one_in(w, 40)))
            slot++;
        if (slot == RESOURCES || stopped(w))
            return;
        w->rows[slot].holder = 1;
        w->rows[slot].granted = w->tick;
        fields_set_int(&w->arena, ret, "value", slot);
    }
}

static bool
row_is_held(const struct world *w, const struct row *row)
{
    return row->holder != 0 && row->expires_ns > w->now_ns + w->skew_ns;
}

static int64_t
row_slot(const struct world *w, const struct row *row)
{
    return (row - w->rows) / (w->traits & STOCKED ? STOCK : 1);
}

static int64_t
deadline_ns(const struct world *w, const struct operation *op)
{
    int64_t ttl_ns = fields_number(&op->args, "ttl_ms") * NS_PER_MS;

    return ttl_ns == 0 || w->bug == NEVER_EXPIRES
               ? INT64_MAX
               : w->now_ns + w->skew_ns +
                     ttl_ns / (w->bug == EXPIRES_EARLY ? 4 : 1);
}

static bool
grant_slots(struct world *w, const struct operation *op, struct fields *ret)
{
    size_t wanted = (size_t)(fields_number(&op->args, "count") ?: 1), count = 0;
    struct value slots[RESOURCES];
    struct row *rows[RESOURCES];

    for (struct row *row = w->rows; row < w->rows + RESOURCES; row++)
        if (count < wanted &&
            (!row_is_held(w, row) || (w->bug == GRANTS_TAKEN && one_in(w, 40))))
            rows[count++] = row;
    if (count < wanted || stopped(w))
        return false;
    w->token += w->bug != REPEATS_TOKENS;
    for (size_t i = 0; i < count; i++) {
        int64_t holder = fields_number(&op->args, "holder");

        *rows[i] = (struct row){.holder = holder,
                                .former = rows[i]->holder ?: rows[i]->former,
                                .expires_ns = deadline_ns(w, op),
                                .id = w->traits & REUSES_IDS ? rows[0] - w->rows
                                                             : holder};
        slots[i] =
            (struct value){.type = VALUE_INT, .integer = row_slot(w, rows[i])};
    }
    if (w->traits & BUNDLES)
        fields_set_list(&w->arena, ret, "value", slots, count);
    else
        fields_set(&w->arena, ret, "value", slots[0]);
    fields_set_int(&w->arena, ret, "id", rows[0]->id);
    fields_set_int(&w->arena, ret, "token", w->token);
    return true;
}

static void
list_slots(struct world *w, struct fields *ret)
{
    struct value slots[RESOURCES], holders[RESOURCES];
    size_t count = 0;

    for (struct row *row = w->rows; row < w->rows + RESOURCES; row++) {
        bool old = w->bug == READS_OLD && row->former != 0 && one_in(w, 50);

        if (!row_is_held(w, row))
            continue;
        slots[count] =
            (struct value){.type = VALUE_INT, .integer = row_slot(w, row)};
        holders[count++] = (struct value){
            .type = VALUE_INT, .integer = old ? row->former : row->holder};
    }
    fields_set_list(&w->arena, ret, "value", slots, count);
    fields_set_list(&w->arena, ret, "holders", holders, count);
}

/* Returns whether a request acts on the row. */
static bool
names_row(const struct world *w, const struct operation *op,
          const struct row *row)
{
    const struct value *value = fields_get(&op->args, "value");
    bool list = value->type == VALUE_LIST, named = false;
    enum bug careless = strcmp(op->function, "free") == 0    ? RELEASES_OTHERS
                        : strcmp(op->function, "renew") == 0 ? RENEWS_STALE
                        : strcmp(op->function, "write") == 0 ? WRITES_STALE
                                                             : CONFIRMS_STALE;

    for (size_t i = 0; i < (list ? value->list.count : 1); i++)
        named |=
            (list ? &value->list.items[i] : value)->integer == row_slot(w, row);
    return row_is_held(w, row) &&
           ((w->traits & UNFENCED) || w->bug == careless
                ? named
                : row->id == fields_number(&op->args, "id"));
}

/* Returns false for a refusal. */
static bool
serve_held_slots(struct world *w, const struct operation *op,
                 struct fields *ret)
{
    bool found = false, renews = strcmp(op->function, "renew") == 0;

    if (!op->mutation) {
        list_slots(w, ret);
        return true;
    }
    if (strcmp(op->function, "allocate") == 0)
        return grant_slots(w, op, ret);
    if (renews && w->bug == REFUSES_RENEWALS && one_in(w, 10))
        return false;
    for (struct row *row = w->rows; row < w->rows + RESOURCES; row++) {
        if (!names_row(w, op, row))
            continue;
        found = true;
        if (strcmp(op->function, "confirm") == 0)
            row->expires_ns = INT64_MAX;
        else if (renews && w->bug != RENEWS_NOTHING)
            row->expires_ns = MAX(row->expires_ns, deadline_ns(w, op));
        else if (strcmp(op->function, "free") != 0)
            continue;
        else if (w->bug == LEAKS && row == &w->rows[1])
            *row = (struct row){.holder = 1, .id = -1, .expires_ns = INT64_MAX};
        else
            *row = (struct row){.former = row->holder};
    }
    return found;
}

/* Returns the holder's row of the resource, or else a free one, or any. */
static struct row *
find_row(struct world *w, int64_t resource, int64_t holder)
{
    int64_t stock = w->traits & STOCKED ? STOCK : 1;
    struct row *first = &w->rows[resource * stock], *found = first;

    for (struct row *row = first; row < first + stock; row++) {
        if (row->holder == holder)
            return row;
        if (row->expires_ns <= w->now_ns + w->skew_ns &&
            (w->bug != LEAKS_ONE_UNIT || w->tick < TICKS / 2 ||
             row != &w->rows[1]))
            found = row;
    }
    return found;
}

/* Expired rows still count. */
static int64_t
count_rows(struct world *w, int64_t resource)
{
    int64_t stock = w->traits & STOCKED ? STOCK : 1, count = 0;

    for (int64_t i = 0; i < stock; i++)
        count += w->rows[resource * stock + i].holder != 0;
    if (w->tick < TICKS / 2 || resource != 1)
        return count;
    return count - (w->bug == UNDERCOUNTS) + (w->bug == OVERCOUNTS);
}

/* Expiry is lazy: a holder can confirm until another takes the resource.
 * Returns false for a refusal. */
static bool
serve_reservations(struct world *w, const struct operation *op,
                   struct fields *ret)
{
    int64_t holder = fields_number(&op->args, "holder");
    struct row *row = find_row(w, fields_number(&op->args, "resource"), holder);
    bool ids =
        w->traits & SHOWS_IDS; /* an id is the number of the next holder */
    int64_t ttl_ns = fields_number(&op->args, "ttl_ms") * NS_PER_MS;
    int64_t now_ns = w->now_ns + w->skew_ns;
    int64_t current = row->expires_ns > now_ns ? row->holder : 0;

    if (strcmp(op->function, "usage") == 0) {
        fields_set_int(&w->arena, ret, "value",
                       count_rows(w, fields_number(&op->args, "resource")));
    } else if (!op->mutation) {
        current = w->bug == READS_OLD && one_in(w, 5) ? row->former : current;
        if (current != 0 && w->bug != READS_NOTHING)
            fields_set_int(&w->arena, ret, "value", current + ids);
    } else if (strcmp(op->function, "reserve") == 0) {
        if (w->bug == GRANTS_UNCONFIRMED && row->expires_ns != INT64_MAX)
            current = 0;
        if (w->bug == RACES_LATE && w->tick > TICKS / 20 &&
            w->tick < row->granted + 20)
            current = 0;
        if (stopped(w) ||
            (current != 0 && !(w->bug == GRANTS_TAKEN && one_in(w, 5))))
            return false;
        *row = (struct row){holder, current, INT64_MAX, 0, w->tick};
        if (ttl_ns > 0 && w->bug != NEVER_EXPIRES) /* in whole seconds */
            row->expires_ns =
                (now_ns + ttl_ns / (w->bug == EXPIRES_EARLY ? 4 : 1)) /
                NS_PER_S * NS_PER_S;
        if (w->bug == FORGETS && one_in(w, 3))
            row->holder = 0;
        w->token += w->bug != REPEATS_TOKENS;
        fields_set_int(&w->arena, ret, "token", w->token);
        if (ids)
            fields_set_int(&w->arena, ret, "value", holder + 1);
        if (w->traits & REUSES_IDS)
            fields_set_int(&w->arena, ret, "value", row - w->rows);
    } else if (strcmp(op->function, "confirm") == 0) {
        if (row->holder != holder)
            return w->bug == CONFIRMS_STALE && current == 0;
        if (w->bug != EXPIRES_CONFIRMED)
            row->expires_ns = INT64_MAX;
    } else if (strcmp(op->function, "renew") == 0) {
        if (current == holder && w->bug != RENEWS_NOTHING)
            row->expires_ns = MAX(row->expires_ns, now_ns + ttl_ns);
        return current == holder || w->bug == RENEWS_STALE;
    } else if (strcmp(op->function, "write") == 0) {
        return current == holder || w->bug == WRITES_STALE;
    } else if (current != holder && w->bug != RELEASES_OTHERS) {
        return one_in(w, 2); /* an idempotent DELETE says ok */
    } else if (w->bug != LEAKS || !one_in(w, 10)) {
        *row = (struct row){.former = holder};
    }
    return true;
}

/* All resources of a bundle are in one state, or else it is refused. */
static bool
serve_bundle(struct world *w, const struct operation *op, struct fields *ret)
{
    const struct value *list = fields_get(&op->args, "resources");
    struct operation one = *op;
    struct row before[RESOURCES];
    bool accepted = true;

    if (list == NULL)
        return serve_reservations(w, op, ret);
    memcpy(before, w->rows, sizeof(before));
    one.args = fields_copy(&w->arena, &op->args);
    for (size_t i = 0; i < list->list.count; i++) {
        fields_set(&w->arena, &one.args, "resource", list->list.items[i]);
        accepted &= serve_reservations(w, &one, ret);
    }
    if (!accepted && strcmp(op->function, "release") != 0 &&
        w->bug != LEAKS_ONE_UNIT) {
        memcpy(w->rows, before, sizeof(before));
        *ret = (struct fields){0};
    }
    return accepted;
}

static void
execute(struct world *w, struct message *m)
{
    uint32_t known = map_get(&w->keys, m->op.id);
    struct fields *fields = &m->result.fields;

    m->executed = true;
    m->result = (struct attempt_result){.kind = EVENT_OK};
    if (known == MAP_NONE ||
        (w->bug == EXECUTES_RETRIES && strcmp(m->op.function, "free") != 0)) {
        if ((w->traits & (SLOTS | HOLDERS)) == SLOTS)
            serve_slots(w, &m->op, fields);
        else if (!(w->traits & SLOTS ? serve_held_slots
                                     : serve_bundle)(w, &m->op, fields))
            fields_set_string(&w->arena, fields, "code", "refused");
    }
    /* Responses never differ, so only its effect shows a second execution. */
    if (known != MAP_NONE)
        m->result = w->stored[known];
    else if (m->op.mutation && w->bug != HAS_NO_KEYS) {
        known = w->keys.count;
        *map_put(&w->keys, m->op.id) = known;
        w->stored[known] = m->result;
    }
}

/* ---- the driver ---- */

static void
append(struct world *w, struct event *e)
{
    struct error err = {0};

    w->now_ns += 1000;
    CHECK_OK(history_append(w->history, e, HISTORY_BUFFERED, &err), &err);
}

static void
record(struct world *w, const struct message *m, enum event_kind kind)
{
    append(w,
           &(struct event){.kind = kind,
                           .process = m->process,
                           .operation = m->op.id,
                           .attempt = 1,
                           .function = m->op.function,
                           .node = "n1",
                           .fields = kind == EVENT_INVOKE ? m->op.args
                                     : kind == EVENT_OK   ? m->result.fields
                                                        : (struct fields){0}});
}

static void
send_attempt(struct world *w, unsigned client, struct operation op,
             bool awaited)
{
    struct message *m = &w->flight[w->flight_count++];

    *m = (struct message){.op = op,
                          .client = client,
                          .process = w->process_count++,
                          .awaited = awaited};
    w->busy[client] |= awaited;
    record(w, m, EVENT_INVOKE);
}

static void
finish(struct world *w, const struct message *m, const struct attempt_result *r)
{
    record(w, m, r->kind);
    if (!m->awaited)
        return;
    if (r->kind == EVENT_UNKNOWN && (w->traits & REMEMBERS)) {
        send_attempt(w, m->client, m->op, true);
        return;
    }
    w->busy[m->client] = false;
    w->workload->ops->done(w->workload, m->client, &m->op, r);
    if (m->op.mutation && one_in(w, 10))
        w->old = *m;
}

/* Moves one message on. */
static void
deliver(struct world *w, bool lossy)
{
    struct message *m = &w->flight[rng_below(&w->rng, w->flight_count)];

    if (m->timed_out) {
        if (!one_in(w, 30))
            return;
        if (!m->executed && one_in(w, 2))
            execute(w, m);
    } else if (lossy && one_in(w, 60)) {
        m->timed_out = true;
        finish(w, m, &(struct attempt_result){.kind = EVENT_UNKNOWN});
        return;
    } else if (!m->executed) {
        execute(w, m);
        return;
    } else {
        finish(w, m, &m->result);
    }
    *m = w->flight[--w->flight_count];
}

static void
tick(struct world *w)
{
    unsigned client = (unsigned)rng_below(&w->rng, CLIENTS);
    bool retries = (w->traits & REMEMBERS) && w->bug != HAS_NO_KEYS;
    struct workload_step step;

    w->now_ns += one_in(w, 300) ? 3 * NS_PER_S : 10 * NS_PER_MS;
    if ((w->traits & JUMPS) && one_in(w, 500)) {
        append(w, &(struct event){.kind = EVENT_FAULT,
                                  .process = HISTORY_PROCESS_NONE,
                                  .function = "clock-bump"});
        w->skew_ns = ((int64_t)rng_below(&w->rng, 200) - 100) * NS_PER_S;
    }
    if ((w->traits & HEALS) && w->tick == TICKS / 10) {
        struct event e = {.kind = EVENT_FAULT,
                          .process = HISTORY_PROCESS_NONE,
                          .function = "pause"};

        fields_set_string(&w->arena, &e.fields, "stage", "healed");
        append(w, &e);
    }
    if (retries && w->old.op.mutation && one_in(w, 30)) {
        send_attempt(w, w->old.client, w->old.op, false);
    } else if (!w->busy[client]) {
        w->workload->now_ns = w->now_ns;
        w->workload->ops->next(w->workload, client, &w->arena, &step);
        send_attempt(w, client, step.op, true);
        if (retries && step.op.mutation && one_in(w, 8))
            send_attempt(w, client, step.op, false);
    } else {
        deliver(w, w->traits & LOSSY);
    }
}

/* Returns whether it stalled. */
static bool
audit(struct world *w)
{
    struct workload_audit state = {.clocks_moved = w->traits & JUMPS,
                                   .recovery_ns = AUDIT_REPEATS * NS_PER_S};
    struct event note = {.kind = EVENT_NOTE,
                         .process = HISTORY_PROCESS_NONE,
                         .function = "audit"};
    struct workload_step step;
    int64_t least = INT64_MAX;
    unsigned repeats = 0;

    for (;;) {
        while (w->flight_count > 0)
            deliver(w, false);
        state.now_ns = w->now_ns;
        if (!w->workload->ops->audit(w->workload, &state, &w->arena, &step))
            break;
        w->now_ns += state.rest_ns;
        state.rest_ns = 0;
        repeats = state.remaining < least ? 0 : repeats + 1;
        least = repeats == 0 ? state.remaining : least;
        if (repeats == AUDIT_REPEATS)
            break;
        w->now_ns += repeats > 1 ? NS_PER_S : 0;
        /* The audit cycles slots for a time. */
        w->now_ns += w->traits & SLOTS ? 10 * NS_PER_MS : 0;
        send_attempt(w, state.client, step.op, true);
    }
    fields_set_bool(&w->arena, &note.fields, "stalled",
                    repeats == AUDIT_REPEATS || state.gives_up);
    if (state.pool_size > 0)
        fields_set_int(&w->arena, &note.fields, "pool_size", state.pool_size);
    if (state.slots_seen > 0 && (w->traits & HOLDERS))
        fields_set_int(&w->arena, &note.fields, "slots_seen", state.slots_seen);
    append(w, &note);
    return fields_flag(&note.fields, "stalled");
}

static void
add_features(unsigned traits, json_t *params, json_t *meta)
{
    bool renews = traits & RENEWS;

    if (renews)
        json_object_update_new(params,
                               json_pack("{s:i, s:i}", "renews",
                                         (traits & EXPIRES) != 0, "writes", 1));
    if (traits & BUNDLES)
        json_object_set_new(params, "bundle", json_integer(3));
    if (!(traits & HOLDERS))
        return;
    json_object_update_new(params,
                           json_pack("{s:i, s:i, s:i, s:i}", "fenced",
                                     !(traits & UNFENCED), "confirms",
                                     (traits & CONFIRMS) != 0, "ttl_ms",
                                     traits & EXPIRES ? TTL_MS : 0, "pool_size",
                                     traits & STOCKED ? RESOURCES / STOCK
                                     : traits & SIZED ? RESOURCES
                                                      : 0));
    json_object_update_new(meta,
                           json_pack("{s:s, s:{s:b}}", "model", "reservations",
                                     "picks", "fenced", !(traits & UNFENCED)));
}

/* Returns the analysis of one run. */
static json_t *
simulate(unsigned traits, enum bug bug, uint64_t seed)
{
    const struct workload_ops *ops =
        traits & SLOTS ? &workload_slots_ops : &workload_reservations_ops;
    json_auto_t *params =
        traits & SLOTS
            ? json_pack("{s:i, s:i}", "listing", (traits & READS) != 0,
                        "pool_size", bug == EXECUTES_RETRIES ? RESOURCES : 0)
            : json_pack("{s:i, s:i, s:{s:i}}", "keys", RESOURCES, "ttl_ms",
                        traits & INSTANT_TTL ? 1
                        : traits & SHORT_TTL ? 1000
                        : traits & EXPIRES   ? TTL_MS
                                             : 0,
                        "weights", "read", traits & READS ? 30 : 0);
    json_auto_t *meta =
        json_pack("{s:s, s:s, s:s, s:s, s:b}", "system", "toy", "scenario",
                  "toy", "tokens", "fencing", "model", ops->model, "remembers",
                  traits & REMEMBERS);
    CLEANUP_FREE struct world *w = xcalloc(1, sizeof(*w));
    struct error err = {0};
    json_t *result = NULL;

    if (traits & REMEMBERS)
        json_object_set_new(meta, "retries",
                            json_pack("{s:s}", "for", "forever"));
    if (traits & STOCKED)
        json_object_update_new(params, json_pack("{s:i, s:i}", "stock", STOCK,
                                                 "keys", RESOURCES / STOCK));
    if (traits & COUNTS)
        json_object_set_new(params, "usage", json_integer(1));
    if (traits & FOR_GOOD)
        json_object_set_new(json_object_get(params, "weights"), "release",
                            json_integer(0));
    add_features(traits, params, meta);
    w->clock.now_ns = world_now;
    w->now_ns = 1000 * NS_PER_S;
    w->traits = traits;
    w->bug = bug;
    rng_init(&w->rng, seed);
    w->workload = ops->new_(params, seed, CLIENTS, &err);
    unlink(PATH);
    w->history = history_writer_open(PATH, meta, &w->clock, &err);
    for (; w->tick < TICKS; w->tick++)
        tick(w);
    json_auto_t *stalled = json_boolean(audit(w));

    history_seal(w->history, &err);
    saved_result_of(PATH, &(struct analyzer_options){.origin = ORIGIN_RUN},
                    &result, &err);
    json_object_set(result, "stalled", stalled);
    w->workload->ops->free(w->workload);
    map_release(&w->keys);
    arena_release(&w->arena);
    unlink(PATH);
    return result;
}

static void
test_honest_services_pass_without_a_stalled_audit(void)
{
    for (unsigned i = 0; i < test_trials(5 * TRAITS_END); i++) {
        static const unsigned kinds[] = {0, STOCKED, SHOWS_IDS,
                                         COUNTS | STOCKED, COUNTS | FOR_GOOD};
        unsigned kind =
            i & SLOTS ? 0 : kinds[i / TRAITS_END % ARRAY_LEN(kinds)];
        json_auto_t *result =
            simulate(i % TRAITS_END | kind, HONEST, test_case_seed(i));

        if (!json_get_is(result, "verdict", "valid") ||
            json_get_bool(result, "stalled"))
            printf("# case %u: %s\n", i,
                   json_get_text(
                       json_array_get(json_object_get(result, "findings"), 0),
                       "text"));
        CHECK_STR(json_get_text(result, "verdict"), "valid");
        CHECK(!json_get_bool(result, "stalled"));
    }
}

/* Each case draws its features. */
static void
test_honest_allocators_pass_with_any_features(void)
{
    for (unsigned i = 0; i < test_trials(150); i++) {
        struct rng rng;
        unsigned traits;

        rng_init(&rng, test_case_seed(i));
        traits = (unsigned)rng_below(&rng, 1 << 20) &
                 (REMEMBERS | EXPIRES | READS | LOSSY | RENEWS | BUNDLES);
        if (i % 4 > 0)
            traits |=
                SLOTS | HOLDERS |
                ((unsigned)rng_below(&rng, 1 << 20) & (SIZED | CONFIRMS)) |
                (unsigned[]){
                    0, 0, 0, JUMPS, STOCKED, UNFENCED, REUSES_IDS}[i % 7];
        json_auto_t *result = simulate(traits, HONEST, test_case_seed(i));

        if (!json_get_is(result, "verdict", "valid") ||
            json_get_bool(result, "stalled"))
            printf("# case %u, traits %#x: %s%s\n", i, traits,
                   json_get_text(result, "reason"),
                   json_get_text(
                       json_array_get(json_object_get(result, "findings"), 0),
                       "text"));
        CHECK_STR(json_get_text(result, "verdict"), "valid");
        CHECK(!json_get_bool(result, "stalled"));
    }
}

static void
test_bugs_of_leases_are_found_by_name(void)
{
    static constexpr unsigned LEASES = SLOTS | HOLDERS | EXPIRES | RENEWS;
    static const struct {
        unsigned traits;
        enum bug bug;
        const char *anomaly;
    } cases[] = {
        {LEASES | LOSSY, GRANTS_TAKEN, "double allocation"},
        {LEASES | BUNDLES, GRANTS_TAKEN, "double allocation"},
        {LEASES | STOCKED, GRANTS_TAKEN, "double allocation"},
        {LEASES | UNFENCED, GRANTS_TAKEN, "double allocation"},
        {LEASES, EXPIRES_EARLY, "double allocation"},
        {LEASES, RENEWS_NOTHING, "double allocation"},
        {LEASES, RENEWS_STALE, "double allocation"},
        {LEASES | CONFIRMS, CONFIRMS_STALE, "double allocation"},
        {LEASES, RELEASES_OTHERS, "double allocation"},
        {SLOTS | HOLDERS, RELEASES_OTHERS, "double allocation"},
        {LEASES, WRITES_STALE, "stale fencing token accepted"},
        {LEASES, REPEATS_TOKENS, "nonmonotonic fencing token"},
        {LEASES, REFUSES_RENEWALS, "lost reservation"},
        {LEASES | READS, READS_OLD, "stale read"},
        {LEASES | SIZED, NEVER_EXPIRES, "pool leak"},
        {LEASES | READS, NEVER_EXPIRES, "pool leak"},
        {LEASES | SIZED | LOSSY, LEAKS, "pool leak"},
        {LEASES | STOCKED, LEAKS, "pool leak"},
        {LEASES, LEAKS, "pool leak"},
        {SLOTS | HOLDERS | SIZED | BUNDLES, LEAKS, "pool leak"},
        {EXPIRES | RENEWS, RENEWS_NOTHING, "double allocation"},
        {EXPIRES | RENEWS, RENEWS_STALE, "double allocation"},
        {EXPIRES | RENEWS, WRITES_STALE, "stale fencing token accepted"},
        {BUNDLES, LEAKS_ONE_UNIT, "pool leak"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        unsigned found = 0;

        for (unsigned k = 0; k < 5; k++) {
            json_auto_t *result =
                simulate(cases[i].traits, cases[i].bug, test_case_seed(k));

            found += json_array_find(json_object_get(result, "findings"),
                                     "anomaly", cases[i].anomaly) != NULL;
        }
        printf("# case %zu, %s: %u of 5\n", i, cases[i].anomaly, found);
        CHECK(found >= (cases[i].traits & SLOTS ? 4 : 1));
    }
}

static void
test_planted_bugs_are_found_by_name(void)
{
    static const struct {
        unsigned traits;
        enum bug bug;
        const char *anomaly;
    } cases[] = {
        {LOSSY | READS, GRANTS_TAKEN, "double allocation"},
        {REMEMBERS | EXPIRES | JUMPS, GRANTS_TAKEN, "double allocation"},
        {STOCKED | LOSSY | REMEMBERS, GRANTS_TAKEN, "double allocation"},
        {STOCKED | REMEMBERS, LEAKS, "pool leak"},
        {STOCKED | EXPIRES, LEAKS_ONE_UNIT, "pool leak"},
        {STOCKED | EXPIRES | LOSSY, STOPS_GRANTING, "pool leak"},
        {STOCKED | COUNTS, UNDERCOUNTS, "wrong usage count"},
        {STOCKED | COUNTS | EXPIRES | FOR_GOOD, UNDERCOUNTS,
         "wrong usage count"},
        {COUNTS | READS, OVERCOUNTS, "wrong usage count"},
        {FOR_GOOD | READS, RACES_LATE, "double allocation"},
        {SHOWS_IDS | READS, READS_OLD, "stale read"},
        {SHORT_TTL, GRANTS_UNCONFIRMED, "double allocation"},
        {SLOTS | READS, READS_NOTHING, "stale read"},
        {SLOTS | REMEMBERS | LOSSY | READS, READS_OLD, "stale read"},
        {EXPIRES, EXPIRES_EARLY, "double allocation"},
        {EXPIRES, EXPIRES_CONFIRMED, "double allocation"},
        {EXPIRES, NEVER_EXPIRES, "pool leak"},
        {STOCKED | EXPIRES, NEVER_EXPIRES, "pool leak"},
        {EXPIRES, RELEASES_OTHERS, "double allocation"},
        {REMEMBERS, RELEASES_OTHERS, "double allocation"},
        {REMEMBERS | SHOWS_IDS, RELEASES_OTHERS, "double allocation"},
        {REMEMBERS | STOCKED, RELEASES_OTHERS, "double allocation"},
        {EXPIRES | STOCKED, RELEASES_OTHERS, "double allocation"},
        {EXPIRES, CONFIRMS_STALE, "stale fencing token accepted"},
        {LOSSY, REPEATS_TOKENS, "nonmonotonic fencing token"},
        {0, FORGETS, "lost reservation"},
        {REMEMBERS | LOSSY | READS, READS_OLD, "stale read"},
        {REMEMBERS | LOSSY, LEAKS, "pool leak"},
        {EXPIRES, STOPS_GRANTING, "pool leak"},
        {REMEMBERS | READS, EXECUTES_RETRIES, "duplicate execution"},
        {REMEMBERS | READS | LOSSY, HAS_NO_KEYS, "duplicate execution"},
        {SLOTS | REMEMBERS | LOSSY, GRANTS_TAKEN, "double allocation"},
        {SLOTS | REMEMBERS | LOSSY, LEAKS, "pool leak"},
        {SLOTS | READS, LEAKS, "pool leak"},
        {SLOTS, STOPS_GRANTING, "pool leak"},
        {SLOTS | REMEMBERS, EXECUTES_RETRIES, "pool leak"},
        {SLOTS | REMEMBERS | READS, EXECUTES_RETRIES, "duplicate execution"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        unsigned found = 0;

        for (unsigned k = 0; k < 10; k++) {
            json_auto_t *result =
                simulate(cases[i].traits, cases[i].bug, test_case_seed(k));

            found += json_array_find(json_object_get(result, "findings"),
                                     "anomaly", cases[i].anomaly) != NULL;
        }
        printf("# case %zu, %s: %u of 10\n", i, cases[i].anomaly, found);
        /* Few holders are late, and few retries leave a trace. */
        CHECK(found >= (cases[i].bug == CONFIRMS_STALE ||
                                cases[i].bug >= EXECUTES_RETRIES
                            ? 1
                            : 7));
        CHECK(found == 10 || cases[i].bug != RELEASES_OTHERS);
    }
}

static bool
lacks_stale_releases(const json_t *result)
{
    return property_is_untested_for(
        json_array_find(json_object_get(result, "properties"), "property",
                        "double_allocation"),
        "stale releases");
}

/* Its "release" names only an id, which the next holder has too. */
static void
test_a_reused_id_is_released_only_once(void)
{
    for (unsigned k = 0; k < test_trials(20); k++) {
        unsigned traits =
            (k % 2 == 0 ? 0 : STOCKED) | (k % 4 < 2 ? REMEMBERS : LOSSY);
        json_auto_t *reused =
            simulate(traits | REUSES_IDS, RELEASES_OTHERS, test_case_seed(k));
        json_auto_t *unique = simulate(traits, HONEST, test_case_seed(k));

        CHECK_STR(json_get_text(reused, "verdict"), "valid");
        CHECK(lacks_stale_releases(reused));
        /* After timeouts, a resource may never be certainly sold out. */
        CHECK((traits & LOSSY) || !lacks_stale_releases(unique));
    }
}

static void
test_results_say_what_was_tested_and_what_to_set(void)
{
    static const struct {
        unsigned traits;
        enum bug bug;
        const char *checker, *text;
    } cases[] = {
        {INSTANT_TTL, GRANTS_UNCONFIRMED, "double_allocation",
         "unconfirmed reservations"},
        {EXPIRES | JUMPS, HONEST, "pool_leak", "not_applicable"},
        {EXPIRES, HONEST, "pool_leak", "\"valid"},
        {SLOTS, HONEST, "pool_leak", "\"valid"},
        {READS, READS_NOTHING, "stale_read", "\"setting\": \"value"},
        {SLOTS | LOSSY | HEALS, STOPS_GRANTING, "pool_leak",
         "\"used_up\": false"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *result = simulate(cases[i].traits, cases[i].bug, 1);
        CLEANUP_FREE char *text =
            json_dumps(json_array_find(json_object_get(result, "checkers"),
                                       "checker", cases[i].checker),
                       0);

        printf("# %s\n", text);
        CHECK(strstr(text, cases[i].text) != NULL);
    }
}

int
main(void)
{
    RUN(test_honest_services_pass_without_a_stalled_audit);
    RUN(test_planted_bugs_are_found_by_name);
    RUN(test_honest_allocators_pass_with_any_features);
    RUN(test_bugs_of_leases_are_found_by_name);
    RUN(test_a_reused_id_is_released_only_once);
    RUN(test_results_say_what_was_tested_and_what_to_set);
    return tap_done();
}
