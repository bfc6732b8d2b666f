/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The indeterminate operations that clients gave up, and their later retries.
 */
#include "config.h"

#include "deployment/note.h"
#include "harness/load/load-internal.h"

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

void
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
void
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

struct load_open *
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
bool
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
