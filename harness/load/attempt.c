/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One attempt: its two events in the history, and what the load learns from it.
 */
#include "config.h"

#include <assert.h>
#include <sys/param.h>

#include "base/log-template.h"
#include "base/program/wrote.h"
#include "deployment/note.h"
#include "harness/load/load-internal.h"
#include "systems/own.h"

/* The short timeout is a multiple of the median latency, so that a slow system
 * still answers in time; the minimum covers scheduling delays. */
#define LOAD_IMPATIENT_MEDIANS 10
#define LOAD_IMPATIENT_MIN_NS (100 * NS_PER_MS)

/* An unknown outcome after so long is a timeout, perhaps that of a proxy. */
#define LOAD_STALLED_NS (500 * NS_PER_MS)

/* More than the checker lists, so that it knows of the rest. */
#define LOAD_FORBIDDEN_MAX 64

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

/* Returns whether the node has just written to its log. A cached response or a
 * transfer to the same account needs no more than a read. */
bool
load_wrote(const struct load *l, const struct operation *op,
           const struct attempt_result *r)
{
    const struct value *from = fields_get(&op->args, "from");
    const struct value *to = fields_get(&op->args, "to");
    const char *code = "ok";

    if (r->kind != EVENT_OK)
        return false;
    if (own_is_opaque(l->o.workload->own))
        return response_wrote(NULL, &r->fields);
    if (fields_flag(&r->fields, "cached") ||
        (from != NULL && to != NULL && value_equal(from, to)))
        return false;
    fields_string(&r->fields, "code", &code);
    /* A refusal with a position of its own went through the log. */
    return response_wrote(op->function, &r->fields) ||
           (r->position.known && strcmp(code, "ok") != 0 &&
            strcmp(code, "value_mismatch") != 0);
}

bool
load_declined(const struct delivery *p)
{
    const struct load *l = p->by->load;

    return !own_is_opaque(l->o.workload->own) &&
           !load_wrote(l, p->op, &p->result);
}

bool
load_counts_in_spread(const struct load *l, const struct operation *op)
{
    const json_t *own = l->o.workload->own;

    if (own_is_command(own)) /* it asks any node */
        return false;
    if (op->mutation)
        return !l->o.system->promises.one_primary;
    return own != NULL ||
           strcmp(fields_text(&op->args, "claim"), "linearizable") == 0;
}

static void
load_track_spread(struct load *l, const struct delivery *p)
{
    const struct attempt_result *r = &p->result;
    struct spread *s = p->op->mutation ? &l->writers : &l->readers;

    if (p->op->mutation && !atomic_load(&l->wrote) && load_wrote(l, p->op, r))
        atomic_store(&l->wrote, true);
    /* A node can answer a repeat from memory. */
    if (p->repeats || !load_counts_in_spread(l, p->op))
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

static int64_t
load_timeout_ns(const struct delivery *p, int64_t now_ns)
{
    const struct load *l = p->by->load;

    if (p->timeout_ns > 0)
        return p->timeout_ns;
    if (!p->patient || !load_faults_active(l))
        return l->o.attempt_timeout_ns;
    return l->o.attempt_timeout_ns +
           MAX(l->o.faults->began_ns + load_longest_fault_ns(l) - now_ns, 0);
}

static void
load_track_strain(const struct delivery *p, bool began_calm, int64_t took_ns)
{
    struct load *l = p->by->load;
    bool strained = load_is_strained(p);

    l->strained += strained;
    if (!began_calm || load_faults_active(l) || !p->windowed || p->bursts)
        return;
    l->calm_strained += strained;
    if (p->result.kind != EVENT_OK)
        return;
    l->calm_served_ns += took_ns;
    l->calm_served++;
}

/* -1: the history failed, and nothing (more) was sent. */
int
load_attempt(struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    uint32_t attempt = load_attempt_number(c, p->op->id);
    int64_t started_ns = load_now(l);
    int64_t timeout_ns = load_timeout_ns(p, started_ns);
    uint64_t faults_ended = load_faults_ended(l);
    enum event_kind kind;

    if (load_record_invoke(p, attempt) < 0)
        return -1;
    memory_sending(l->memory, p->op);
    expiry_sending(p);
    c->client->write_at_ns = p->bursts ? l->burst.write_at_ns : 0;
    c->client->ops->invoke(c->client, p->op, p->node, timeout_ns, &c->arena,
                           &p->result);
    assert(p->result.kind == EVENT_OK || p->result.kind == EVENT_FAIL ||
           p->result.kind == EVENT_UNKNOWN);
    misreads_settle_doubt(p, faults_ended);
    if (p->result.kind == EVENT_UNKNOWN)
        load_track_doubt(p, load_now(l) - started_ns >=
                                MIN(timeout_ns, LOAD_STALLED_NS));
    burst_observe(p, load_now(l) - started_ns);
    load_track_strain(p, faults_ended == load_faults_ended(l),
                      load_now(l) - started_ns);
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
    l->rate_limited += p->result.http_status == LOAD_RATE_LIMITED;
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
