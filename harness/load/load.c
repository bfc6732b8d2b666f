/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each client thread takes a step from the workload, delivers it to its ending
 * (load_deliver), tells the workload, and goes on.  Sweeps run in the same
 * threads; setup and resolving deliver from the caller's.
 *
 * Failure modes: a history that cannot be written ends everything before the
 * next request leaves; the first error is kept for whoever joins.  Everything
 * else that goes wrong is an attempt's outcome, and recorded.
 */
#include "config.h"

#include <assert.h>
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/json-get.h"
#include "base/log-template.h"
#include "base/signals.h"
#include "harness/deployment/note.h"
#include "harness/load/load-internal.h"
#include "harness/load/tamper.h"
#include "systems/functions.h"
#include "systems/own.h"

/* Past the deadline and one attempt: the history's last writes. */
#define LOAD_JOIN_MARGIN_NS (30 * NS_PER_S)
#define LOAD_STACK_BYTES (1u << 20)
/* Descriptors of a client beside one for each node (a program's pipes and log,
 * or watches), and of the rest of the driver. */
#define LOAD_CLIENT_FILES 8
#define LOAD_OTHER_FILES 256
/* What clients give back after the window; well below the margin. */
#define LOAD_LEAVE_NS (5 * NS_PER_S)
#define LOAD_HEAL_POLL_NS (50 * NS_PER_MS)

/* The short timeout is a multiple of the median latency, so that a slow system
 * still answers in time; the minimum covers scheduling delays. */
#define LOAD_IMPATIENT_MEDIANS 10
#define LOAD_IMPATIENT_MIN_NS (100 * NS_PER_MS)

/* Clients with a second connection, on which they race their own requests. */
#define LOAD_TWINS_MAX 3
/* An unknown outcome after so long is a timeout, perhaps that of a proxy. */
#define LOAD_STALLED_NS (500 * NS_PER_MS)

/* Draws in which a workload must yield a write; else it only reads. */
#define LOAD_PROBE_DRAWS 1000

/* More than the checker lists, so that it knows of the rest. */
#define LOAD_FORBIDDEN_MAX 64

/* ---- small parts ---- */

int64_t
load_now(struct load *l)
{
    return clock_now_ns(l->o.clock);
}

/* Whether attempts of any kind must end. */
bool
load_halted(struct load *l)
{
    return atomic_load(&l->failed) || atomic_load(&l->aborted) ||
           signals_overdue();
}

/* Whether this client's part of the window is over. */
bool
load_over(struct load *l)
{
    return load_halted(l) || atomic_load(&l->cancelled) ||
           l->o.workload->broken != NULL || load_now(l) >= l->deadline_ns;
}

static void
load_wake_clients(struct load *l)
{
    atomic_fetch_add(&l->changes, 1);
    syscall(SYS_futex, &l->changes, FUTEX_WAKE_PRIVATE, INT_MAX);
}

/* Sleeps until then, the window's end, or a change after 'changes' was read. */
static void
load_sleep(struct load *l, uint32_t changes, int64_t until_ns)
{
    int64_t ns =
        (until_ns < l->deadline_ns ? until_ns : l->deadline_ns) - load_now(l);
    struct timespec ts = {.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};

    if (ns > 0)
        syscall(SYS_futex, &l->changes, FUTEX_WAIT_PRIVATE, changes, &ts);
}

void
load_wait_until(struct load *l, int64_t until_ns)
{
    for (;;) {
        uint32_t changes = atomic_load(&l->changes);

        if (load_now(l) >= until_ns || load_over(l))
            return;
        load_sleep(l, changes, until_ns);
    }
}

void
load_keep_silent(struct load *l)
{
    for (;;) {
        uint32_t changes = atomic_load(&l->changes);

        if (atomic_load(&l->rate) >= 0 || load_over(l))
            return;
        load_sleep(l, changes, INT64_MAX);
    }
}

static int
load_append(struct load *l, struct event *e, enum history_append_mode mode)
{
    struct error err = {0};

    if (atomic_load(&l->failed))
        return -1;
    if (history_append(l->o.history, e, mode, &err) == 0)
        return 0;
    pthread_mutex_lock(&l->lock);
    if (!atomic_load(&l->failed))
        l->error = err;
    atomic_store(&l->failed, true);
    pthread_mutex_unlock(&l->lock);
    load_wake_clients(l);
    return -1;
}

int
load_check(struct load *l, struct error *err)
{
    int failed = 0;

    pthread_mutex_lock(&l->lock);
    if (atomic_load(&l->failed)) {
        *err = l->error;
        failed = error_wrap(err, "load");
    }
    pthread_mutex_unlock(&l->lock);
    return failed;
}

uint32_t
load_fresh_process(struct load *l)
{
    return atomic_fetch_add(&l->process_next, 1);
}

/* Attempts are numbered on over all sendings of one operation id. */
uint32_t
load_attempt_number(struct load_client *c, struct id128 id)
{
    struct load_counted *counted = &c->counted[id.lo % LOAD_COUNTED_MAX];

    if (id128_is_zero(id))
        return 1;
    if (!id128_equal(counted->id, id))
        *counted = (struct load_counted){.id = id};
    return ++counted->attempts;
}

/* ---- who is primary ---- */

/* Notes a term not seen before, with the node that answered in it where only
 * the primary does. */
static void
load_see_term(struct load *l, unsigned node, const struct attempt_result *r)
{
    uint64_t old = atomic_load(&l->term);
    struct event e = {.process = HISTORY_PROCESS_NONE,
                      .kind = EVENT_NOTE,
                      .function = "view"};
    bool newer = false;
    struct arena a;

    if (r->term <= old)
        return;
    pthread_mutex_lock(&l->lock);
    old = atomic_load(&l->term);
    if (r->term > old) {
        newer = true;
        atomic_store(&l->term, r->term);
        if (old != 0)
            atomic_fetch_add(&l->leader_changes, 1);
    }
    pthread_mutex_unlock(&l->lock);
    if (!newer)
        return;
    arena_init(&a);
    fields_set_int(&a, &e.fields, "term", (int64_t)r->term);
    if (l->o.system->promises.one_primary)
        fields_set_string(&a, &e.fields, "primary",
                          l->o.cluster->nodes[node].name);
    load_append(l, &e, HISTORY_BUFFERED);
    arena_release(&a);
}

/*
 * Only attempts meant for the primary move the belief: a node asked on purpose
 * may be cut off and point at a primary long gone.
 */
static void
load_believe(struct load *l, unsigned node, const struct attempt_result *r)
{
    int expected = (int)node;
    int next = (int)node_set_from(l->nodes, node + 1);

    if (r->kind == EVENT_OK || r->memory_full) /* only a primary knows */
        atomic_store(&l->primary, (int)node);
    else if (r->redirect >= 0 && r->redirect != (int)node &&
             node_set_has(l->nodes, (unsigned)r->redirect))
        atomic_store(&l->primary, r->redirect);
    else
        atomic_compare_exchange_strong(&l->primary, &expected, next);
}

unsigned
load_first_node(struct load_client *c, enum route route)
{
    struct load *l = c->load;
    int primary = atomic_load(&l->primary); /* none where any node serves */

    if (route == ROUTE_PRIMARY && primary < 0 && l->o.workload->stay)
        return node_set_at(l->nodes, c->index);
    if (route == ROUTE_ANY || primary < 0)
        return node_set_at(l->nodes,
                           rng_below(&c->rng, node_set_count(l->nodes)));
    return (unsigned)primary;
}

/* After a failed attempt at 'node': the believed primary, if another. */
static unsigned
load_next_node(struct load *l, unsigned node)
{
    int primary = atomic_load(&l->primary);

    if (primary >= 0 && primary != (int)node)
        return (unsigned)primary;
    return node_set_from(l->nodes, node + 1);
}

/* A sticky client keeps the node that it had when a fault began. */
static void
load_route_sticky(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    int primary = atomic_load(&l->primary);

    if (c->home < 0 || !load_faults_active(l))
        c->home = primary >= 0 ? primary : (int)node_set_at(l->nodes, c->index);
    p->node = (unsigned)c->home;
    p->pinned = p->sticky = true;
}

static bool
load_sticks(const struct delivery *p)
{
    return p->sticky && load_faults_active(p->by->load);
}

/* ---- one attempt ---- */

static int
load_record_invoke(struct delivery *p, uint32_t attempt)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    struct event e = {.process = c->process,
                      .kind = EVENT_INVOKE,
                      .operation = p->op->id,
                      .attempt = attempt,
                      .function = p->op->function,
                      .node = l->o.cluster->nodes[p->node].name};

    e.fields = fields_copy(&c->arena, &p->op->args);
    fields_set_int(&c->arena, &e.fields, "client", (int64_t)c->index);
    fields_set_bool(&c->arena, &e.fields, "mutation", p->op->mutation);
    return load_append(l, &e, HISTORY_BEFORE_SEND);
}

/* Returns the node that answered the attempt. */
static unsigned
load_server(const struct delivery *p)
{
    return p->result.served_by == NULL ? p->node : p->result.served_by->index;
}

static int
load_record_completion(struct delivery *p, uint32_t attempt,
                       enum event_kind kind)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    struct event e = {.process = c->process,
                      .kind = kind,
                      .operation = p->op->id,
                      .attempt = attempt,
                      .function = p->op->function,
                      .node = l->o.cluster->nodes[load_server(p)].name,
                      .error = p->result.error,
                      .position = p->result.position,
                      .fields = p->result.fields};
    int status = load_append(l, &e, HISTORY_BUFFERED);

    p->end_event = e.index;
    return status;
}

/* Notes the first of each error that the client has declared a violation. */
static void
load_note_forbidden(struct load *l, const struct delivery *p)
{
    struct note note = {.name = "forbidden",
                        .node = l->o.cluster->nodes[load_server(p)].name};
    char masked[LOG_TEMPLATE_MAX];
    bool first;

    log_template(p->result.error, strlen(p->result.error), masked);
    pthread_mutex_lock(&l->lock);
    if (l->forbidden == NULL)
        l->forbidden = json_object();
    first = json_object_get(l->forbidden, masked) == NULL &&
            json_object_size(l->forbidden) < LOAD_FORBIDDEN_MAX &&
            json_object_set_new(l->forbidden, masked, json_true()) == 0;
    pthread_mutex_unlock(&l->lock);
    if (!first)
        return;
    note_text(&note, "text", p->result.error);
    note_text(&note, "function", p->op->function);
    note_record(&note, l->o.history);
}

/* Moves the estimate a step towards the sample. A lost update does no harm. */
static void
load_track_median(struct load *l, int64_t took_ns)
{
    int64_t ns = atomic_load(&l->median_ns), step = ns / 8 + 1;

    atomic_store(&l->median_ns, ns == 0        ? took_ns
                                : took_ns > ns ? ns + step
                                               : ns - step);
}

int64_t
load_short_timeout_ns(struct load *l)
{
    int64_t ns = LOAD_IMPATIENT_MEDIANS * atomic_load(&l->median_ns);

    if (l->o.workload->impatient_timeout_ms > 0)
        return l->o.workload->impatient_timeout_ms * NS_PER_MS;
    if (ns < LOAD_IMPATIENT_MIN_NS)
        ns = LOAD_IMPATIENT_MIN_NS;
    return ns < l->o.attempt_timeout_ns ? ns : l->o.attempt_timeout_ns;
}

/* Returns whether the response proves a write. A refusal, an empty queue or a
 * cached response needs no more than a read. */
static bool
load_wrote(const struct load *l, const struct operation *op,
           const struct attempt_result *r)
{
    const struct value *value = fields_get(&r->fields, "value");
    const struct value *from = fields_get(&op->args, "from");
    const struct value *to = fields_get(&op->args, "to");
    const char *code = "ok";

    fields_string(&r->fields, "code", &code);
    /* The names of a user's functions and arguments mean nothing here. */
    if (l->o.workload->own != NULL && own_model(l->o.workload->own) == NULL)
        return r->kind == EVENT_OK && strcmp(code, "ok") == 0;
    if (r->kind != EVENT_OK || fields_flag(&r->fields, "cached") ||
        (from != NULL && to != NULL && value_equal(from, to)))
        return false;
    if (strcmp(op->function, "dequeue") == 0 ||
        strcmp(op->function, "allocate") == 0)
        return value != NULL && value->type != VALUE_NULL;
    /* A refusal with a position of its own went through the log. */
    return strcmp(code, "ok") == 0 ||
           (r->position.known && strcmp(code, "value_mismatch") != 0);
}

bool
load_declined(const struct delivery *p)
{
    const struct load *l = p->by->load;
    bool opaque =
        l->o.workload->own != NULL && own_model(l->o.workload->own) == NULL;

    return !opaque && !load_wrote(l, p->op, &p->result);
}

static void
load_track_spread(struct load *l, const struct delivery *p)
{
    const struct attempt_result *r = &p->result;
    struct spread *s = p->op->mutation ? &l->writers : &l->readers;

    if (p->op->mutation && !atomic_load(&l->wrote) && load_wrote(l, p->op, r))
        atomic_store(&l->wrote, true);
    /* A command asks any node, and a node can answer a repeat from memory. */
    if (own_is_command(l->o.workload->own) || p->repeats)
        return;
    if (p->op->mutation ? l->o.system->promises.one_primary
                        : l->o.workload->own == NULL &&
                              strcmp(fields_text(&p->op->args, "claim"),
                                     "linearizable") != 0)
        return;
    /* During a fault, a deposed primary may serve beside its successor. */
    if (r->kind == EVENT_UNKNOWN || (r->kind == EVENT_FAIL && r->again) ||
        (l->o.system->promises.one_primary && load_faults_active(l)))
        spread_refused(s);
    else if (p->op->mutation ? load_wrote(l, p->op, r) : r->kind == EVENT_OK)
        spread_served(s, p->node);
}

/* Notes what an unknown outcome means for further retries (window.c). */
static void
load_track_doubt(struct delivery *p, bool timed_out)
{
    struct load *l = p->by->load;

    p->doubt = true;
    p->last |= p->result.duplicate || (timed_out && window_is_short(l));
    p->by->stray |= !p->result.duplicate && window_covers(l, p->op);
}

/* -1: the history failed, and nothing (more) was sent. */
int
load_attempt(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    uint32_t attempt = load_attempt_number(c, p->op->id);
    int64_t started_ns = load_now(l);
    int64_t timeout_ns =
        p->timeout_ns > 0 ? p->timeout_ns : l->o.attempt_timeout_ns;
    uint64_t faults_ended = load_faults_ended(l);
    enum event_kind kind;

    if (load_record_invoke(p, attempt) < 0)
        return -1;
    memory_sending(l->memory, p->op);
    expiry_sending(p);
    c->client->ops->invoke(c->client, p->op, p->node, timeout_ns, &c->arena,
                           &p->result);
    assert(p->result.kind == EVENT_OK || p->result.kind == EVENT_FAIL ||
           p->result.kind == EVENT_UNKNOWN);
    if (p->result.kind == EVENT_UNKNOWN)
        load_track_doubt(p, load_now(l) - started_ns >=
                                MIN(timeout_ns, LOAD_STALLED_NS));
    provoke_interpret(p);
    kind = expiry_outcome(p);
    if (load_record_completion(p, attempt, kind) < 0)
        return -1;
    if (p->result.forbidden)
        load_note_forbidden(l, p);
    if (kind != p->result.kind) {
        c->process = load_fresh_process(l);
        if (!p->discounted)
            load_note_unresolvable(l, p->op);
        p->discounted = true;
    }
    atomic_fetch_add(&l->attempts[kind], 1);
    memory_answered(l->memory, &p->result);
    load_track_spread(l, p);
    misreads_observe(p, faults_ended);
    if (l->exchange != NULL)
        exchange_observe(l->exchange, p);
    if (!p->repeats || p->races)
        endpoints_observe(l, p->op, &p->result);
    if (l->backlog.kind != BACKLOG_NONE) {
        pthread_mutex_lock(&l->lock);
        backlog_observe(&l->backlog, p->op, &p->result);
        pthread_mutex_unlock(&l->lock);
    }
    if (p->result.kind == EVENT_OK) {
        load_track_median(l, load_now(l) - started_ns);
        load_see_term(l, load_server(p), &p->result);
    }
    if (p->route == ROUTE_PRIMARY && l->o.system->promises.one_primary &&
        !load_sticks(p))
        load_believe(l, p->node, &p->result);
    return 0;
}

/* ---- one operation ---- */

/* Refused for its contents, which no attempt, earlier or later, can change. */
static bool
load_cannot_happen(const struct attempt_result *r)
{
    return r->kind == EVENT_FAIL && !r->again;
}

int64_t
load_backoff(struct load_client *c, unsigned round)
{
    int64_t ns = LOAD_BACKOFF_MIN_NS << (round < 6 ? round : 6);

    if (ns > LOAD_BACKOFF_MAX_NS)
        ns = LOAD_BACKOFF_MAX_NS;
    return ns / 2 + (int64_t)rng_below(&c->rng, (uint64_t)ns / 2 + 1);
}

static bool
load_late(const struct delivery *p)
{
    struct load *l = p->by->load;

    return load_now(l) >= p->until_ns || (p->windowed && load_over(l));
}

/* Whether one more attempt is safe: it can never be a second execution. */
static bool
load_may_retry(const struct delivery *p)
{
    return !p->doubt ||
           (!p->last && window_covers(p->by->load, p->op) &&
            window_holds(p->by, &p->mark) && !window_is_at_risk(p->by->load));
}

/* A retry that succeeds would hide that a failed write took effect. So one of
 * this many writes stays failed, where reads of its key can show that. */
#define LOAD_UNRETRIED_SHARE 8

static bool
load_stays_failed(const struct delivery *p)
{
    return p->windowed && !p->doubt && p->result.redirect < 0 &&
           p->by->load->o.workload->ops->key_read != NULL &&
           p->op->id.hi % LOAD_UNRETRIED_SHARE == 0;
}

/*
 * Attempts until an answer is recorded, the operation cannot succeed, or
 * p->until_ns.  At least one attempt unless everything is halted.
 */
enum ending
load_deliver(struct delivery *p)
{
    struct load *l = p->by->load;

    if (!p->pinned)
        p->node = load_first_node(p->by, p->route);
    for (unsigned round = 0; !load_halted(l); round++) {
        if (round > 0)
            atomic_fetch_add(&l->retries, 1);
        if ((round == 0 && p->windowed ? provoke_first_attempt(p)
                                       : load_attempt(p)) < 0)
            break;
        if (p->result.kind == EVENT_OK)
            return ENDING_RECORDED;
        if (load_cannot_happen(&p->result)) {
            if (p->doubt)
                load_note_unresolvable(l, p->op);
            return ENDING_REFUSED;
        }
        if (!p->op->mutation || load_late(p) || !load_may_retry(p) ||
            load_stays_failed(p) ||
            (p->once && !p->doubt && round + 1 >= node_set_count(l->nodes)) ||
            (p->makes_room &&
             (p->result.memory_full || load_is_in_progress(&p->result))))
            break;
        clock_sleep_ns(l->o.clock, load_backoff(p->by, round));
        if (p->windowed)
            load_keep_silent(l);
        p->last |= expiry_is_refused(p);
        if (load_late(p) || !load_may_retry(p) || expiry_is_refused(p))
            break;
        if (!p->result.memory_full && !load_sticks(p))
            p->node = load_next_node(l, p->node);
    }
    return p->doubt ? ENDING_OPEN : ENDING_REFUSED;
}

void
load_tell_workload(struct load *l, unsigned client, const struct operation *op,
                   const struct attempt_result *r)
{
    struct workload *w = l->o.workload;

    /* A workload knows nothing of load_ask(). But declared final reads take
     * their arguments from all writes. */
    if (client == l->o.client_count &&
        !(op->mutation && json_object_get(w->own, "operations") != NULL))
        return;
    pthread_mutex_lock(&l->workload_lock);
    w->ops->done(w, client, op, r);
    pthread_mutex_unlock(&l->workload_lock);
}

/* ---- what is open ---- */

void
load_note_unresolvable(struct load *l, const struct operation *op)
{
    struct note note = {.name = REMEMBERS_UNRESOLVABLE};

    if (l->o.system->promises.retries == NULL)
        return;
    fields_set_id(&note.arena, &note.fields, "operation", op->id);
    note_record(&note, l->o.history);
}

struct operation
load_copy_operation(struct arena *a, const struct operation *op)
{
    struct operation copy = *op;

    copy.function = arena_strdup(a, op->function);
    copy.args = fields_copy(a, &op->args);
    return copy;
}

static void
load_open_free(struct load_open *o)
{
    if (o == NULL)
        return;
    arena_release(&o->arena);
    free(o);
}

/* Takes 'o'. */
static void
load_open_put(struct load *l, struct load_open *o)
{
    pthread_mutex_lock(&l->lock);
    for (unsigned i = 0; o != NULL && i < LOAD_OPEN_MAX; i++) {
        if (l->open[i] == NULL) {
            l->open[i] = TAKE(o);
            atomic_fetch_add(&l->open_count, 1);
        }
    }
    pthread_mutex_unlock(&l->lock);
    if (o != NULL)
        atomic_fetch_add(&l->open_dropped, 1);
    load_open_free(o);
}

/* Keeps a copy for the resolver. */
static void
load_keep_open(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    struct load_open *o = xcalloc(1, sizeof(*o));

    arena_init(&o->arena);
    o->op = load_copy_operation(&o->arena, p->op);
    o->client = c->index;
    o->mark = p->mark;
    o->timing = p->timing;
    load_open_put(l, o);
}

/* A system that does not remember ids cannot be asked: the operation stays
 * open. */
static void
load_give_up(struct delivery *p)
{
    struct load *l = p->by->load;

    if (window_covers(l, p->op) && !p->last)
        load_keep_open(p);
    else
        load_note_unresolvable(l, p->op);
    atomic_fetch_add(&l->given_up, 1);
    p->by->process = load_fresh_process(l);
    p->result.kind = EVENT_UNKNOWN;
}

static struct load_open *
load_open_take_due(struct load *l, unsigned client)
{
    struct load_open *taken = NULL;

    if (atomic_load(&l->open_count) == 0 || window_is_at_risk(l))
        return NULL;
    pthread_mutex_lock(&l->lock);
    for (unsigned i = 0; taken == NULL && i < LOAD_OPEN_MAX; i++) {
        if (l->open[i] != NULL && l->open[i]->client == client &&
            window_fades(&l->clients[client], &l->open[i]->mark)) {
            taken = TAKE(l->open[i]);
            atomic_fetch_sub(&l->open_count, 1);
        }
    }
    pthread_mutex_unlock(&l->lock);
    return taken;
}

/*
 * Takes 'o': ends it, or puts it back.  Returns whether it ended; sets
 * *ret_full at once when the system's memory is full; NULL: it waits for room.
 */
static bool
load_reopen(struct load_client *c, struct load_open *o, int64_t until_ns,
            bool *ret_full)
{
    struct load *l = c->load;
    struct delivery p = {.by = c,
                         .op = &o->op,
                         .route = ROUTE_PRIMARY,
                         .until_ns = until_ns,
                         .mark = o->mark,
                         .timing = o->timing,
                         .doubt = true,
                         .makes_room = ret_full != NULL};
    enum ending ending;

    arena_reset(&c->arena);
    ending = load_deliver(&p);
    if (ending == ENDING_RECORDED || load_cannot_happen(&p.result)) {
        if (ending == ENDING_RECORDED)
            atomic_fetch_add(&l->operations, 1);
        atomic_fetch_add(&l->resolved, 1);
        load_tell_workload(l, o->client, &o->op, &p.result);
        load_open_free(o);
        return true;
    }
    if (p.last) {
        load_note_unresolvable(l, &o->op);
        load_open_free(TAKE(o));
    }
    if (ret_full != NULL && p.result.memory_full)
        *ret_full = true;
    /* An attempt without an answer still occupies its process. */
    c->process = load_fresh_process(l);
    load_open_put(l, o);
    return p.last;
}

/* ---- a client thread ---- */

/* A process whose last attempt may still be under way does nothing more. */
void
load_retire_in_doubt(struct delivery *p)
{
    if (p->result.kind == EVENT_UNKNOWN)
        p->by->process = load_fresh_process(p->by->load);
}

static void
load_send_duplicates(struct delivery *p, unsigned count)
{
    struct load *l = p->by->load;

    for (unsigned i = 0; i < count && !load_over(l); i++) {
        p->node = load_first_node(p->by, ROUTE_PRIMARY);
        atomic_fetch_add(&l->duplicates, 1);
        if (load_attempt(p) < 0)
            return;
        load_retire_in_doubt(p);
    }
}

static void
load_run_step(struct load_client *c, const struct workload_step *step)
{
    struct load *l = c->load;
    struct delivery p = {.by = c,
                         .op = &step->op,
                         .route = step->route,
                         .until_ns = load_now(l) + l->o.give_up_ns,
                         .windowed = true};
    enum workload_role role =
        workload_role(l->o.workload, c->index, l->o.client_count);
    enum ending ending;

    expiry_begin(&p, step);
    if (role != WORKLOAD_PATIENT)
        p.timeout_ns = load_short_timeout_ns(l);
    if (role == WORKLOAD_READER) {
        p.route = ROUTE_ANY;
        p.pinned = true;
        p.node = node_set_at(l->nodes, c->turn++);
    } else if (100 * c->index <
               l->o.workload->sticky_percent * l->o.client_count) {
        load_route_sticky(&p);
    }
    pthread_mutex_lock(&l->lock);
    mix_add(&l->mix, step->op.function);
    pthread_mutex_unlock(&l->lock);
    if (provoke_reuse(&p)) {
        load_tell_workload(l, c->index, &step->op, &p.result);
        return;
    }
    p.mark = window_open(c, &step->op);
    ending = load_deliver(&p);
    if (atomic_load(&l->failed))
        return;
    if (ending == ENDING_RECORDED) {
        latency_add(&l->latency, load_now(l) - c->due_ns);
        atomic_fetch_add(&l->operations, 1);
    } else if (ending == ENDING_REFUSED) {
        atomic_fetch_add(&l->refused, 1);
    } else if (step->op.mutation) {
        load_give_up(&p);
    } else {
        load_retire_in_doubt(&p);
    }
    load_tell_workload(l, c->index, &step->op, &p.result);
    if (p.discounted) /* the response to a repeat would count */
        return;
    /* A system need not remember a refusal. */
    if (ending == ENDING_RECORDED && provoke_is_on(l) && !load_declined(&p)) {
        late_keep(&p);
        provoke_after_write(&p);
    }
    if (ending == ENDING_RECORDED && l->o.system->promises.remembers)
        load_send_duplicates(&p, step->duplicates);
}

/* Between two operations of one client; 0: none. */
static int64_t
load_interval_ns(struct load *l)
{
    double rate = atomic_load(&l->rate);

    return rate <= 0 ? 0
                     : (int64_t)((double)(l->o.client_count - l->waiting) /
                                 rate * (double)NS_PER_S);
}

/* Paced clients take turns, and so never race. This delay ends at the same
 * instant for all of them, and is too short to lower the rate. */
static int64_t
load_race_delay_ns(struct load *l)
{
    int64_t interval_ns = load_interval_ns(l);

    return interval_ns == 0 ? 0 : interval_ns - load_now(l) % interval_ns;
}

/* The rate may change meanwhile. */
static void
load_pace(struct load_client *c)
{
    struct load *l = c->load;

    for (;;) {
        uint32_t changes = atomic_load(&l->changes);
        int64_t now = load_now(l), interval_ns = load_interval_ns(l);

        if (atomic_load(&l->rate) < 0 && !load_over(l)) {
            load_keep_silent(l);
            c->last_ns = load_now(l) - load_interval_ns(l);
            continue;
        }
        c->due_ns = interval_ns > 0 ? c->last_ns + interval_ns : now;
        if (c->due_ns <= now || load_over(l)) {
            /* What an outage kept from being sent is not sent in a burst
             * after it. */
            c->last_ns = c->due_ns < now - NS_PER_S ? now : c->due_ns;
            return;
        }
        load_sleep(l, changes, c->due_ns);
        /* A higher rate does not make up for the time before it. */
        if (load_interval_ns(l) < interval_ns)
            c->last_ns = MAX(c->last_ns, load_now(l) - load_interval_ns(l));
    }
}

static void
load_space(struct load_client *c, int64_t spacing_ns)
{
    if (spacing_ns == 0)
        return;
    if (c->spaced_ns != 0)
        load_wait_until(c->load, c->spaced_ns + spacing_ns);
    c->spaced_ns = load_now(c->load);
}

/* Or a client that waits would get it when its time is over, although none gave
 * it back. */
void
load_leave(struct load_client *c)
{
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    struct workload_step step;
    struct delivery p = {.by = c,
                         .op = &step.op,
                         .timeout_ns = LOAD_LEAVE_NS,
                         .until_ns = load_now(l) + LOAD_LEAVE_NS};
    bool holds;

    if (w->ops->leave == NULL || load_halted(l))
        return;
    arena_reset(&c->arena);
    pthread_mutex_lock(&l->workload_lock);
    holds = w->ops->leave(w, c->index, &c->arena, &step);
    pthread_mutex_unlock(&l->workload_lock);
    if (!holds)
        return;
    p.route = step.route;
    p.mark = window_open(c, &step.op);
    expiry_begin(&p, &step);
    if (load_deliver(&p) == ENDING_RECORDED)
        atomic_fetch_add(&l->operations, 1);
    else if (p.doubt && window_covers(l, p.op))
        load_give_up(&p);
    else
        load_retire_in_doubt(&p);
    load_tell_workload(l, c->index, &step.op, &p.result);
}

/* Returns whether a crash of all nodes is the only active fault. Under any
 * other, a holder's session could expire before its TTL. */
static bool
load_is_outage(const struct load *l)
{
    return l->o.faults != NULL &&
           __builtin_popcountll(l->o.faults->active) == 1 &&
           l->o.faults->crashed >= l->o.cluster->node_count;
}

static void
load_await_heal(struct load_client *c)
{
    struct load *l = c->load;
    uint64_t ended = l->o.faults->ended;

    while (l->o.faults->ended == ended && !load_over(l))
        load_wait_until(l, load_now(l) + LOAD_HEAL_POLL_NS);
    load_keep_silent(l);
    c->due_ns = load_now(l);
}

static void
load_work_until(struct load_client *c, int64_t until_ns)
{
    load_wait_until(c->load, MIN(until_ns, c->release_ns ?: INT64_MAX));
}

/* Returns false if a retry took the turn. */
static bool
load_await_turn(struct load_client *c)
{
    struct load *l = c->load;
    struct load_open *due =
        load_rate(l) < 0 ? NULL : load_open_take_due(l, c->index);

    if (due != NULL) {
        load_reopen(c, due, load_now(l) + l->o.attempt_timeout_ns, NULL);
        return false;
    }
    load_pace(c);
    return load_over(l) || !late_step(c);
}

static void *
load_client_main(void *ctx)
{
    struct load_client *c = ctx;
    struct load *l = c->load;
    struct workload *w = l->o.workload;

    while (!load_over(l)) {
        int64_t began_ns = load_now(l);
        bool holds = c->release_ns != 0;
        struct workload_step step;

        /* A holder waits for its turn afterwards, or its lock would expire. */
        if (holds)
            c->last_ns += load_interval_ns(l);
        else if (!load_await_turn(c))
            continue;
        arena_reset(&c->arena);
        pthread_mutex_lock(&l->workload_lock);
        w->ops->next(w, c->index, &c->arena, &step);
        pthread_mutex_unlock(&l->workload_lock);
        if (step.awaits_heal && l->o.faults != NULL)
            load_await_heal(c);
        if (step.races)
            step.pause_ns += load_race_delay_ns(l);
        load_space(c, step.spacing_ns);
        load_work_until(c, load_now(l) + step.pause_ns);
        if (step.span_ns > 0 && load_is_outage(l))
            load_work_until(c, began_ns + step.span_ns);
        if (!holds && step.spacing_ns + step.pause_ns > 0)
            load_keep_silent(l);
        if (holds || step.spacing_ns + step.pause_ns > 0)
            c->due_ns = load_now(l);
        if (!load_over(l))
            load_run_step(c, &step);
    }
    load_leave(c);
    return NULL;
}

/* ---- lifecycle ---- */

static int
load_client_connect(struct load_client *c, struct error *err)
{
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    struct client *client =
        w->ops->client_new != NULL
            ? w->ops->client_new(w, l->o.system, c->index, err)
            : system_client_new(l->o.system, l->o.cluster, w->ops->capability,
                                c->number, err);

    if (client == NULL)
        return -1;
    client->usual_timeout_ns = l->o.attempt_timeout_ns;
    client->value_bytes = w->value_bytes;
    c->client = tamper_wrap(client, l->o.tamper);
    return 0;
}

static int
load_client_init(struct load *l, struct load_client *c, unsigned i,
                 struct error *err)
{
    struct rng root;

    rng_init(&root, l->o.seed);
    c->load = l;
    c->index = c->turn = i;
    c->number = l->o.first_client + i;
    c->home = -1;
    c->process = l->o.first_process + i;
    c->rng = rng_fork(&root, "load", i);
    arena_init(&c->arena);
    return load_client_connect(c, err);
}

static void
load_client_release(struct load_client *c)
{
    if (c->twin != NULL)
        load_client_release(c->twin);
    free(c->twin);
    if (c->client != NULL)
        c->client->ops->free(c->client);
    for (size_t i = 0; i < ARRAY_LEN(c->kept); i++)
        arena_release(&c->kept[i].arena);
    arena_release(&c->arena);
}

static int
load_init_clients(struct load *l, struct error *err)
{
    unsigned count = l->o.client_count;
    bool twins = provoke_is_on(l) && l->o.system->promises.stateless_keys &&
                 !l->o.workload->holds_locks;

    l->clients = xcalloc(count + 1, sizeof(*l->clients));
    for (unsigned i = 0; i <= count; i++) {
        struct load_client *c = &l->clients[i];
        bool writes = i < count &&
                      workload_role(l->o.workload, i, count) != WORKLOAD_READER;

        l->writer_count += writes;
        if (twins && writes && i < LOAD_TWINS_MAX)
            c->twin = xcalloc(1, sizeof(*c->twin));
        if (load_client_init(l, c, i, err) < 0 ||
            (c->twin != NULL && load_client_init(l, c->twin, i, err) < 0))
            return error_wrap(err, "client %u", i);
    }
    return 0;
}

/* Raises the limit only as far as needed, because programs inherit it. */
static int
load_reserve_files(const struct load_options *o, struct error *err)
{
    unsigned clients = o->client_count + o->other_clients;
    unsigned need = LOAD_OTHER_FILES +
                    clients * (o->cluster->node_count + LOAD_CLIENT_FILES);
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur >= need)
        return 0;
    limit.rlim_cur = need;
    if (setrlimit(RLIMIT_NOFILE, &limit) == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "%u clients need %u open files, but the hard limit is "
                     "%llu; raise 'ulimit -Hn' or use fewer clients",
                     clients, need, (unsigned long long)limit.rlim_max);
}

struct load *
load_new(const struct load_options *options, struct error *err)
{
    struct load *l;

    assert(options->client_count > 0 &&
           options->client_count <= CLIENT_COUNT_MAX);
    assert(options->cluster->node_count > 0);
    if (load_reserve_files(options, err) < 0)
        return NULL;
    l = xcalloc(1, sizeof(*l));
    l->o = *options;
    l->nodes = layout_clients(&l->o.system->layout, l->o.cluster->node_count);
    l->o.workload->deletes = l->o.system->deletes;
    l->o.workload->cluster = l->o.cluster;
    l->o.workload->aborted = false;
    if (l->o.attempt_timeout_ns == 0)
        l->o.attempt_timeout_ns = l->o.workload->attempt_timeout_ns;
    if (l->o.give_up_ns == 0)
        l->o.give_up_ns = l->o.workload->give_up_ns;
    if (l->o.attempt_timeout_ns == 0)
        l->o.attempt_timeout_ns = LOAD_ATTEMPT_TIMEOUT_NS;
    if (l->o.give_up_ns == 0)
        l->o.give_up_ns = LOAD_GIVE_UP_NS;
    if (l->o.system->memory_new != NULL)
        l->memory = l->o.system->memory_new(l->o.limits);
    l->o.limits = NULL;
    if (l->o.system->promises.retries != NULL)
        l->remembers = *l->o.system->promises.retries;
    if (l->o.system->promises.eventual)
        l->backlog.kind = backlog_kind_of(l->o.workload->ops->model);
    l->began_ns = load_now(l);
    atomic_store(&l->rate, options->rate);
    atomic_store(&l->primary, -1);
    atomic_store(&l->process_next,
                 options->first_process + options->client_count + 1);
    pthread_mutex_init(&l->workload_lock, NULL);
    pthread_mutex_init(&l->lock, NULL);
    if (load_init_clients(l, err) < 0) {
        load_free(l);
        return NULL;
    }
    return l;
}

void
load_cancel(struct load *l)
{
    atomic_store(&l->cancelled, true);
    load_wake_clients(l);
}

void
load_set_rate(struct load *l, double rate)
{
    atomic_store(&l->rate, rate);
    load_wake_clients(l);
}

double
load_rate(struct load *l)
{
    return atomic_load(&l->rate);
}

void
load_abort(struct load *l)
{
    atomic_store(&l->aborted, true);
    l->o.workload->aborted = true;
    load_wake_clients(l);
}

/* Runs 'main' for each client in a thread of its own. */
static int
load_spawn(struct load *l, void *(*main)(void *), struct error *err)
{
    pthread_attr_t attr;
    int code = 0;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, LOAD_STACK_BYTES);
    for (unsigned i = 0; code == 0 && i < l->o.client_count; i++) {
        struct load_client *c = &l->clients[i];

        assert(!c->running);
        code = pthread_create(&c->thread, &attr, main, c);
        c->running = code == 0;
    }
    pthread_attr_destroy(&attr);
    if (code == 0)
        return 0;
    load_abort(l);
    return error_errno(err, ERROR_ENVIRONMENT, code,
                       "load: starting a client thread");
}

/* Joins all threads, which begin no attempt after 'last_ns'. Returns false if
 * one is stuck. */
static bool
load_join_threads(struct load *l, int64_t last_ns)
{
    int64_t left_ns = last_ns - load_now(l);
    int64_t until = clock_wall_ns() + (left_ns > 0 ? left_ns : 0) +
                    l->o.attempt_timeout_ns + LOAD_JOIN_MARGIN_NS;
    const struct timespec ts = {.tv_sec = until / NS_PER_S};

    for (unsigned i = 0; i < l->o.client_count; i++) {
        struct load_client *c = &l->clients[i];

        if (c->running && pthread_timedjoin_np(c->thread, NULL, &ts) != 0)
            return false;
        c->running = false;
    }
    return true;
}

static int
load_reap(struct load *l, int64_t last_ns, struct error *err)
{
    if (!load_join_threads(l, last_ns))
        return error_set(err, ERROR_BUG,
                         "load: a client thread did not end in time");
    return load_check(l, err);
}

int
load_start(struct load *l, int64_t deadline_ns, struct error *err)
{
    int64_t now = load_now(l), interval_ns = load_interval_ns(l);

    l->deadline_ns = deadline_ns;
    atomic_store(&l->cancelled, false);
    /* Clients begin spread over one interval. */
    for (unsigned i = 0; i < l->o.client_count; i++)
        l->clients[i].last_ns =
            now - interval_ns + interval_ns * i / l->o.client_count;
    return load_spawn(l, load_client_main, err);
}

void
load_extend(struct load *l, int64_t deadline_ns)
{
    l->deadline_ns = deadline_ns;
}

int
load_join(struct load *l, struct error *err)
{
    return load_reap(l, load_over(l) ? 0 : l->deadline_ns, err);
}

void
load_free(struct load *l)
{
    if (l == NULL)
        return;
    load_abort(l);
    if (!load_join_threads(l, 0))
        return; /* a stuck thread keeps what it uses */
    for (unsigned i = 0; i <= l->o.client_count; i++)
        load_client_release(&l->clients[i]);
    for (unsigned i = 0; i < LOAD_OPEN_MAX; i++)
        load_open_free(l->open[i]);
    arena_release(&l->sample.arena);
    memory_free(l->memory);
    backlog_release(&l->backlog);
    json_decref(l->forbidden);
    pthread_mutex_destroy(&l->workload_lock);
    pthread_mutex_destroy(&l->lock);
    free(l->clients);
    free(l);
}

/* ---- sweep, probe, resolve ---- */

/* Each attempt of a read is an operation of its own. */
static bool
load_sweep_object(struct load_client *c, const struct workload_step *step)
{
    struct load *l = c->load;

    for (unsigned round = 0; !load_halted(l); round++) {
        struct delivery p = {.by = c, .op = &step->op, .route = ROUTE_PRIMARY};

        if (load_now(l) >= l->sweep.deadline_ns)
            return false;
        if (load_deliver(&p) == ENDING_RECORDED) {
            atomic_fetch_add(&l->operations, 1);
            return true;
        }
        load_retire_in_doubt(&p);
        clock_sleep_ns(l->o.clock, load_backoff(c, round));
    }
    return false;
}

/* Each thread takes the next object until there is none. */
static void *
load_sweep_main(void *ctx)
{
    struct load_client *c = ctx;
    struct load *l = c->load;
    struct workload *w = l->o.workload;
    struct workload_step step;
    bool more;

    for (;;) {
        arena_reset(&c->arena);
        pthread_mutex_lock(&l->workload_lock);
        more = w->ops->sweep(w, &l->sweep.cursor, &c->arena, &step);
        pthread_mutex_unlock(&l->workload_lock);
        if (!more)
            break;
        if (load_sweep_object(c, &step))
            atomic_fetch_add(&l->sweep.read, 1);
        else
            atomic_fetch_add(&l->sweep.missed, 1);
    }
    return NULL;
}

int
load_sweep(struct load *l, int64_t deadline_ns, struct load_sweep_result *ret,
           struct error *err)
{
    *ret = (struct load_sweep_result){0};
    if (l->o.workload->ops->sweep == NULL)
        return 0;
    l->sweep.deadline_ns = deadline_ns;
    l->sweep.cursor = 0;
    atomic_store(&l->sweep.read, 0);
    atomic_store(&l->sweep.missed, 0);
    if (load_spawn(l, load_sweep_main, err) < 0 ||
        load_reap(l, deadline_ns, err) < 0)
        return -1;
    ret->read = atomic_load(&l->sweep.read);
    ret->missed = atomic_load(&l->sweep.missed);
    return 0;
}

/* Delivers until p->until_ns. A read is tried again as another operation. */
static void
load_insist(struct delivery *p, bool after_timeouts)
{
    struct load *l = p->by->load;

    p->route = ROUTE_PRIMARY;
    for (unsigned round = 0;; round++) {
        if (load_deliver(p) == ENDING_RECORDED || p->op->mutation ||
            load_halted(l) || load_cannot_happen(&p->result) ||
            load_now(l) >= p->until_ns || (p->doubt && !after_timeouts))
            return;
        load_retire_in_doubt(p);
        clock_sleep_ns(l->o.clock, load_backoff(p->by, round));
        p->node = load_next_node(l, p->node);
    }
}

/* Ends an operation that was delivered outside the client threads. */
static int
load_conclude(struct delivery *p, int64_t started_ns, struct load_answer *ret,
              struct error *err)
{
    struct load *l = p->by->load;

    if (load_check(l, err) < 0)
        return -1;
    if (p->result.kind == EVENT_OK)
        atomic_fetch_add(&l->operations, 1);
    else if (p->op->mutation && (p->doubt || p->result.kind == EVENT_UNKNOWN))
        load_give_up(p);
    else
        load_retire_in_doubt(p);
    if (p->op->mutation && p->by->index == l->o.client_count)
        atomic_store(&l->wrote_by_hand, true);
    load_tell_workload(l, p->by->index, p->op, &p->result);
    *ret = (struct load_answer){.result = p->result,
                                .node = p->node,
                                .took_ns = load_now(l) - started_ns};
    return 0;
}

int
load_ask(struct load *l, const struct operation *op, int node,
         struct load_answer *ret, struct error *err)
{
    struct load_client *c = &l->clients[l->o.client_count];
    int64_t started_ns = load_now(l);
    struct delivery p = {.by = c,
                         .op = op,
                         .route = ROUTE_ANY,
                         .until_ns = started_ns + l->o.give_up_ns,
                         .mark = window_open(c, op),
                         .node = node < 0 ? node_set_at(l->nodes, 0)
                                          : (unsigned)node};

    arena_reset(&c->arena);
    if (node < 0)
        load_insist(&p, true);
    else
        load_attempt(&p);
    return load_conclude(&p, started_ns, ret, err);
}

int
load_reconnect(struct load *l, struct error *err)
{
    struct load_client *c = &l->clients[l->o.client_count];
    struct client *old = c->client;

    if (load_client_connect(c, err) < 0)
        return -1;
    old->ops->free(old);
    if (c->client->ops->prepare != NULL)
        c->client->ops->prepare(c->client);
    c->process = load_fresh_process(l);
    return 0;
}

int
load_send(struct load *l, const struct load_request *request,
          struct load_answer *ret, struct error *err)
{
    struct load_client *c = &l->clients[request->client];
    int64_t started_ns = load_now(l);
    struct delivery p = {
        .by = c,
        .op = &request->step->op,
        .until_ns = request->until_ns,
        .mark = window_open(c, &request->step->op),
        .node =
            node_set_from(l->nodes, request->node % l->o.cluster->node_count),
        .pinned = true};

    assert(!c->running);
    expiry_begin(&p, request->step);
    arena_reset(&c->arena);
    load_insist(&p, request->persistent);
    return load_conclude(&p, started_ns, ret, err);
}

/* Returns one attempt at a node, with a timeout that a slow node can meet. */
static struct delivery
load_single(struct load_client *c, const struct operation *op, unsigned node)
{
    struct load *l = c->load;

    assert(!c->running);
    arena_reset(&c->arena);
    return (struct delivery){.by = c,
                             .op = op,
                             .route = ROUTE_ANY,
                             .node = node,
                             .timeout_ns = l->o.attempt_timeout_ns <
                                                   LOAD_ATTEMPT_TIMEOUT_NS
                                               ? LOAD_ATTEMPT_TIMEOUT_NS
                                               : 0};
}

/* Returns whether a drain may have left messages behind. 'last' has its
 * previous page: one that removes nothing would never end. */
static bool
load_drain_goes_on(const struct delivery *p, json_t **last)
{
    const struct value *page = fields_get(&p->result.fields, "value");
    json_auto_t *before = TAKE(*last);

    if (!load_is_drain(p->by->load, p->op) || p->result.kind != EVENT_OK ||
        page == NULL)
        return false;
    *last = value_to_json(page);
    return json_array_size(*last) > 0 && !json_equal(*last, before);
}

int
load_read(struct load *l, unsigned client, const struct operation *op,
          unsigned node, enum event_kind *ret, struct error *err)
{
    json_auto_t *page = NULL;
    uint64_t pages_left = l->mutations;
    struct delivery p;

    do {
        p = load_single(&l->clients[client], op, node);
        if (load_attempt(&p) < 0)
            return load_check(l, err);
        atomic_fetch_add(&l->operations, p.result.kind == EVENT_OK);
        load_retire_in_doubt(&p);
    } while (load_drain_goes_on(&p, &page) && pages_left-- > 0 &&
             !load_halted(l));
    *ret = p.result.kind;
    return 0;
}

/* Takes the next write of client 0; false: the workload only reads. */
static bool
load_draw_write(struct load *l, struct arena *a, struct workload_step *ret)
{
    struct workload *w = l->o.workload;

    if (w->ops->probe != NULL) {
        w->ops->probe(w, a, ret);
        return true;
    }
    for (unsigned i = 0; i < LOAD_PROBE_DRAWS; i++) {
        arena_reset(a);
        w->ops->next(w, 0, a, ret);
        if (w->broken != NULL)
            return false;
        if (ret->op.mutation)
            return true;
    }
    return false;
}

/* A pool runs out unless the workload frees all that was taken. */
static bool
load_may_decline(struct load *l, const struct operation *op)
{
    const struct workload *w = l->o.workload;

    return w->own != NULL ||
           (json_get_path(functions_of(w->ops->capability), op->function,
                          "exhausts") != NULL &&
            (workload_omits(w, "free") || atomic_load(&l->wrote_by_hand)));
}

int
load_probe(struct load *l, unsigned node, enum load_probed *ret,
           struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step = {0};

    if (atomic_load(&l->wrote) && load_draw_write(l, &a, &step))
        return load_probe_step(l, &step, load_may_decline(l, &step.op), node,
                               ret, err);
    *ret = PROBE_NO_WRITES;
    return 0;
}

bool
load_is_about_operation(const struct attempt_result *r)
{
    int status = r->kind == EVENT_FAIL ? r->http_status : 0;

    return load_cannot_happen(r) || status == 402 || status == 404 ||
           status == 409 || status == 412 || status == 422;
}

int
load_probe_step(struct load *l, const struct workload_step *step,
                bool refusable, unsigned node, enum load_probed *ret,
                struct error *err)
{
    struct delivery p = load_single(&l->clients[0], &step->op, node);
    const struct attempt_result *r = &p.result;

    expiry_begin(&p, step);
    p.mark = window_open(p.by, p.op);
    if (load_attempt(&p) < 0)
        return load_check(l, err);
    atomic_fetch_add(&l->operations, r->kind == EVENT_OK);
    if (r->kind == EVENT_UNKNOWN)
        load_give_up(&p);
    if (l->o.workload->ops->probe == NULL)
        load_tell_workload(l, 0, p.op, r);
    if (r->kind == EVENT_OK)
        *ret = load_wrote(l, p.op, r) ? PROBE_WROTE : PROBE_DECLINED;
    else if (l->o.workload->broken != NULL)
        *ret = PROBE_NO_WRITES;
    else if (r->memory_full || (refusable && load_is_about_operation(r)) ||
             (r->error != NULL && strcmp(r->error, LOAD_NO_SPACE) == 0))
        *ret = PROBE_DECLINED;
    else
        *ret = PROBE_FAILED;
    return 0;
}

unsigned
load_serving_nodes(struct load *l, bool writes)
{
    return atomic_load(writes ? &l->writers.nodes : &l->readers.nodes);
}

/* One round over what is open, each a little time.  True: it ended early, for
 * the system's memory of ids is full. */
static bool
load_resolve_round(struct load *l, int64_t deadline_ns,
                   struct load_resolve_result *ret)
{
    bool full = false;

    ret->unresolved = ret->outside_window = 0;
    for (unsigned i = 0; i < LOAD_OPEN_MAX; i++) {
        struct load_open *o = l->open[i];
        int64_t until_ns = load_now(l) + 2 * l->o.attempt_timeout_ns;
        struct load_client *c;

        if (o == NULL)
            continue;
        if (!window_holds(&l->clients[o->client], &o->mark)) {
            ret->outside_window++;
            ret->unresolved++;
            continue;
        }
        if (full || load_now(l) >= deadline_ns || load_halted(l)) {
            ret->unresolved++;
            continue;
        }
        l->open[i] = NULL;
        atomic_fetch_sub(&l->open_count, 1);
        c = &l->clients[o->client];
        c->process = load_fresh_process(l);
        if (load_reopen(c, o, until_ns < deadline_ns ? until_ns : deadline_ns,
                        &full))
            ret->resolved++;
        else
            ret->unresolved++;
    }
    return full;
}

/* The workload has ended, and with it what lets the system forget old ids. */
static void
load_make_room(struct load *l, int64_t deadline_ns)
{
    struct load_client *c = &l->clients[l->o.client_count];
    struct operation op;
    struct delivery p = {
        .by = c, .op = &op, .route = ROUTE_PRIMARY, .until_ns = deadline_ns};

    arena_reset(&c->arena);
    if (!memory_make_room(l->memory, &c->arena, &op))
        return;
    load_deliver(&p);
    load_retire_in_doubt(&p);
}

int
load_resolve(struct load *l, int64_t deadline_ns,
             struct load_resolve_result *ret, struct error *err)
{
    struct load_resolve_result result = {0};
    int64_t patience_ns = deadline_ns - load_now(l);

    for (unsigned round = 0;; round++) {
        uint64_t before = result.resolved;
        bool full = load_resolve_round(l, deadline_ns, &result);

        if (result.resolved > before)
            deadline_ns = load_now(l) + patience_ns;
        if (result.unresolved == result.outside_window || load_halted(l) ||
            load_now(l) >= deadline_ns)
            break;
        if (full)
            load_make_room(l, deadline_ns);
        else
            clock_sleep_ns(l->o.clock, load_backoff(l->clients, round));
    }
    for (unsigned i = 0; i < LOAD_OPEN_MAX; i++) {
        const struct load_open *o = l->open[i];

        if (o != NULL && !window_holds(&l->clients[o->client], &o->mark))
            load_note_unresolvable(l, &o->op);
    }
    result.unresolved += !late_finish(l, deadline_ns);
    if (load_check(l, err) < 0)
        return -1;
    result.unresolved += atomic_load(&l->open_dropped);
    *ret = result;
    return 0;
}

/* ---- looking in ---- */

void
load_stats(struct load *l, struct load_stats *ret)
{
    memset(ret, 0, sizeof(*ret));
    for (unsigned i = 0; i < EVENT_KIND_COUNT; i++)
        ret->attempts[i] = atomic_load(&l->attempts[i]);
    ret->operations = atomic_load(&l->operations);
    ret->refused = atomic_load(&l->refused);
    ret->retries = atomic_load(&l->retries);
    ret->duplicates = atomic_load(&l->duplicates);
    ret->given_up = atomic_load(&l->given_up);
    ret->resolved = atomic_load(&l->resolved);
    ret->open_dropped = atomic_load(&l->open_dropped);
    ret->leader_changes = atomic_load(&l->leader_changes);
    ret->term = atomic_load(&l->term);
    ret->primary = atomic_load(&l->primary);
}

int64_t
load_backlog(struct load *l)
{
    int64_t size;

    pthread_mutex_lock(&l->lock);
    size = backlog_size(&l->backlog);
    pthread_mutex_unlock(&l->lock);
    return size;
}

int
load_primary(struct load *l)
{
    return atomic_load(&l->primary);
}

int64_t
load_latency_ns(struct load *l, unsigned percent)
{
    return latency_percentile(&l->latency, percent);
}

void
load_describe_mix(struct load *l, struct buf *out)
{
    pthread_mutex_lock(&l->lock);
    mix_describe(&l->mix, out);
    pthread_mutex_unlock(&l->lock);
}

bool
load_failed(struct load *l)
{
    return atomic_load(&l->failed);
}
