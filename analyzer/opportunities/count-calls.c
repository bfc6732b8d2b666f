/* SPDX-License-Identifier: Apache-2.0 */
/* Says which properties each model stands for, and which scans count them. */
#include "config.h"

#include <sys/param.h>

#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"
#include "analyzer/formats/names.h"
#include "analyzer/models/registry.h"
#include "analyzer/opportunities/scan.h"
#include "base/json-get.h"

/* Counting a long imported history would take as long as checking it. Without
 * faults to tell apart, so many calls are enough if they test each property. */
#define COUNT_PREFIX_CALLS 100000u

void
scan_count(struct scan *s, struct opportunity one)
{
    uint32_t cause = scan_event(s, s->calls->end_line[one.cause]);
    uint32_t began = scan_event(s, s->calls->line[one.call]);
    uint32_t ended = scan_event(s, s->calls->end_line[one.call]);

    if (one.property == PROPERTY_STALE_READ) {
        if (!s->fresh || s->last_read == one.call ||
            !opportunities_add_read(s->out, cause, began, ended))
            return;
        s->last_read = one.call;
    } else if (one.property == PROPERTY_LOST_WRITE) {
        opportunities_add_write(s->out, cause, began);
    } else {
        /* A timeout says nothing about the fault that caused it. */
        opportunities_add(s->out, one.property, MIN(cause, began),
                          s->calls->complete[one.call] == CALL_OPEN ? cause
                                                                    : ended);
    }
    if (s->out->visit != NULL)
        s->out->visit(s->out->visit_arg, &one);
}

static struct property_count *
count_list(struct scan *s, enum property p, bool promised)
{
    s->out->of[p].by_model = true;
    return opportunities_list(s->out, p, promised);
}

static void
count_list_reads(struct scan *s, bool fresh)
{
    s->fresh = fresh;
    if (fresh)
        count_list(s, PROPERTY_STALE_READ, true);
    count_list(s, PROPERTY_LOST_WRITE, true);
    count_list(s, PROPERTY_DURABILITY, true);
}

/* Returns whether the checker stale_read adds real time to the model. */
static bool
count_has_real_time(const struct scan *s)
{
    const struct table *t = s->out->table;

    return t != NULL && t->promises.run &&
           !json_get_bool(t->meta, "stale_reads");
}

static bool
count_has_sent(const struct table *t, enum function f)
{
    return t != NULL && t->operations.count > 0 &&
           memchr(t->operations.function, (int)f, t->operations.count) != NULL;
}

static void
count_registers(struct scan *s)
{
    const struct table *t = s->out->table;
    const struct calls *c = s->calls;
    bool sent = count_has_sent(t, FUNCTION_CAS), swapped = false;
    /* Under a lock, writes are rare and comparisons rarely fail. */
    bool locked = count_has_sent(t, FUNCTION_ACQUIRE);

    count_list_reads(s, true);
    s->out->of[PROPERTY_DURABILITY].promised &= !locked;
    scan_versions(s);
    for (uint32_t i = 0;
         c->model->access != access_registers && i < c->count && !swapped;
         i++) {
        sent |= c->function[i] == REGISTER_CAS;
        swapped = c->function[i] == REGISTER_CAS &&
                  c->complete[i] != CALL_OPEN && c->result[i] != 0;
    }
    if (!sent)
        return;
    count_list(s, PROPERTY_COMPARE_AND_SET,
               !locked && opportunities_have_rivals(s->out));
    if (!locked && !s->refused_missing_key && t != NULL && t->promises.run)
        s->out->of[PROPERTY_COMPARE_AND_SET].untested_for = "missing keys";
    if (!swapped) {
        opportunities_discard(s->out, PROPERTY_COMPARE_AND_SET);
        opportunities_explain(s->out, PROPERTY_COMPARE_AND_SET,
                              "check how the client sends its condition",
                              "no 'cas' succeeded");
    } else if (!c->strict) {
        opportunities_explain(s->out, PROPERTY_COMPARE_AND_SET,
                              "use --semantics strict",
                              "a failed 'cas' says nothing about the value");
    }
}

static void
count_sums(struct scan *s)
{
    bool eventual = s->calls->model == &model_pn_counter;

    count_list_reads(s, !eventual);
    scan_additions(s);
    if (eventual)
        opportunities_explain(
            s->out, PROPERTY_LOST_WRITE, NULL,
            "no read that is marked as final followed an addition");
}

static void
count_sets(struct scan *s)
{
    count_list_reads(s, count_has_real_time(s));
    s->out->of[PROPERTY_STALE_READ].by_model = false;
    scan_additions(s);
}

static void
count_list_unchecked_losses(struct scan *s)
{
    if (s->out->table == NULL)
        return;
    FOR_EACH_PROPERTY (p, PROPERTY_NO_LOSS) {
        count_list(s, p, false);
        opportunities_explain(
            s->out, p, "run the workload 'set' too",
            "this isolation level lets a read miss an acknowledged write");
    }
}

static void
count_transactions(struct scan *s)
{
    const struct calls *c = s->calls;
    const struct txn_level_info *level = txn_level_info(txn_level_of(c->model));
    bool several = false;
    struct access a;

    for (uint32_t call = 0; call < c->count && !several; call++)
        for (uint32_t at = 0, n = 0; access_next(c, call, &at, &a);)
            several = ++n > 1;
    count_list(s, PROPERTY_ISOLATION,
               several && opportunities_have_rivals(s->out))
        ->text = level->name;
    scan_conflicts(s);
    if (level->order != ORDER_REAL_TIME || level->base < BASE_PREFIX) {
        count_list_unchecked_losses(s);
        return;
    }
    count_list_reads(s, true);
    if (c->model->decode == model_list_append.decode) {
        scan_additions(s);
    } else {
        /* The writes that wait during an outage often replace all values. */
        s->out->of[PROPERTY_DURABILITY].promised = false;
        scan_versions(s);
    }
}

static void
count_bank(struct scan *s)
{
    count_list(s, PROPERTY_ISOLATION, opportunities_have_rivals(s->out))->text =
        "constant total balance";
    opportunities_explain(s->out, PROPERTY_ISOLATION, NULL,
                          "no read was concurrent with a transfer");
    scan_conflicts(s);
    if (!count_has_real_time(s)) {
        count_list_unchecked_losses(s);
        return;
    }
    count_list_reads(s, true);
    s->out->of[PROPERTY_LOST_WRITE].helpers = "stale_read";
    s->out->of[PROPERTY_DURABILITY].helpers = "stale_read";
    /* The indeterminate transfers of a crash can explain most balances. */
    s->out->of[PROPERTY_DURABILITY].promised = false;
    if (s->out->inconclusive != NULL) {
        scan_additions(s);
        return;
    }
    FOR_EACH_PROPERTY (p, PROPERTY_FRESH | PROPERTY_NO_LOSS)
        opportunities_explain(s->out, p, "run all checkers",
                              "the checker stale_read did not run");
}

static void
count_forks(struct scan *s)
{
    count_list(s, PROPERTY_ISOLATION, true)->text = "no long fork";
    opportunities_explain(s->out, PROPERTY_ISOLATION, NULL,
                          "no two reads came between the writes of their keys");
    scan_forks(s);
}

/* Each indeterminate dequeue can explain the loss of one message. */
static void
count_queues(struct scan *s)
{
    const struct calls *c = s->calls;
    bool once = c->model != &model_queue_repeats;
    uint64_t excused = 0;

    count_list_reads(s, c->model->step != NULL ||
                            (once && count_has_real_time(s)));
    s->out->of[PROPERTY_STALE_READ].promised = false;
    s->out->of[PROPERTY_STALE_READ].by_model = c->model->step != NULL;
    s->out->of[PROPERTY_DURABILITY].promised = false;
    s->out->of[PROPERTY_LOST_WRITE].text = "no lost message";
    scan_messages(s);
    for (uint32_t i = 0; i < c->count; i++)
        if (c->complete[i] == CALL_OPEN && c->function[i] != QUEUE_ENQUEUE)
            excused += c->function[i] == QUEUE_DEQUEUE ? 1 : c->count;
    FOR_EACH_PROPERTY (p, PROPERTY_NO_LOSS)
        if (s->out->of[p].total > 0 && s->out->of[p].total <= excused) {
            opportunities_discard(s->out, p);
            opportunities_explain(s->out, p, "give 'enqueue' a higher weight",
                                  "indeterminate dequeues could explain the "
                                  "loss of all messages at risk");
        }
    if (once) {
        count_list(s, PROPERTY_DUPLICATE_DELIVERY, true);
        scan_repeats(s, PROPERTY_DUPLICATE_DELIVERY);
    }
}

static void
count_logs(struct scan *s)
{
    count_list_reads(s, false);
    s->out->of[PROPERTY_LOST_WRITE].text = "no lost message";
    scan_messages(s);
}

static void
count_ids(struct scan *s)
{
    count_list(s, PROPERTY_UNIQUE_IDS, true);
    scan_repeats(s, PROPERTY_UNIQUE_IDS);
}

static void
count_locks(struct scan *s)
{
    struct property_count *n = count_list(s, PROPERTY_MUTUAL_EXCLUSION,
                                          opportunities_have_rivals(s->out));

    count_list(s, PROPERTY_DURABILITY, false);
    scan_waiters(s);
    scan_refusals(s);
    if (s->calls->model == &model_lease && s->out->table != NULL &&
        s->out->table->promises.run && !scan_has_late_holder(s))
        n->untested_for = "late holders";
    if (s->out->risks.restart_names == 0)
        return;
    scan_survivors(s);
    /* No lock spans a restart that outlasts its TTL, however long the run is.
     */
    n->promised &= n->total == 0 || n->total > n->without_fault;
    if (s->out->risks.any_total)
        opportunities_explain(
            s->out, PROPERTY_DURABILITY,
            "raise 'ttl_ms' to twice the time of an outage",
            "no lock was held across a crash of all nodes and then requested");
}

static void
count_slots(struct scan *s)
{
    count_list(s, PROPERTY_DOUBLE_ALLOCATION,
               opportunities_have_rivals(s->out));
    scan_grants(s);
}

/* For any other model, a response counts if it has a result and began after a
 * change was acknowledged. */
static void
count_responses(struct scan *s)
{
    const struct calls *c = s->calls;
    const struct model_ops *m = c->model;
    uint32_t change = SCAN_NONE;

    count_list(s, PROPERTY_LINEARIZABLE, true);
    for (uint32_t i = 0; i < s->end; i++) {
        if (c->complete[i] == CALL_OPEN)
            continue;
        if ((m == &model_echo ||
             (change != SCAN_NONE && c->complete[change] < c->invoke[i])) &&
            ((m->mute >> c->function[i] & 1) == 0 ||
             c->result[i] != VALUE_ABSENT))
            scan_count(s,
                       (struct opportunity){.property = PROPERTY_LINEARIZABLE,
                                            .call = i,
                                            .cause = i});
        if ((change == SCAN_NONE || c->complete[i] < c->complete[change]) &&
            (m->pure == NULL || !m->pure(c, i)))
            change = i;
    }
}

/* A name also stands for its variants, such as "list-append:si". */
static const struct {
    const char *models;
    void (*count)(struct scan *s);
} count_models[] = {
    {"kv:versioned", count_responses},
    {"register cas-register kv multi-register", count_registers},
    {"counter pn-counter monotonic", count_sums},
    {"set-full", count_sets},
    {"list-append rw-register", count_transactions},
    {"bank", count_bank},
    {"long-fork", count_forks},
    {"total-queue fifo-queue stack", count_queues},
    {"kafka", count_logs},
    {"unique-ids", count_ids},
    {"mutex reentrant-mutex fenced-lock reentrant-fenced-lock lease",
     count_locks},
    {"slots", count_slots},
};

/* A user's workload need not use all that its model offers. */
static void
count_limit_promises(struct opportunities *o)
{
    FOR_EACH_PROPERTY (p, PROPERTY_NEEDS_CHANGE)
        o->of[p].promised &=
            o->of[p == PROPERTY_DURABILITY ? PROPERTY_LOST_WRITE : p].total > 0;
}

/* Returns whether the prefix is enough. Otherwise it leaves nothing counted. */
static bool
count_prefix(struct scan s, void (*count)(struct scan *))
{
    bool enough = true;

    s.end = COUNT_PREFIX_CALLS;
    count(&s);
    for (enum property p = 0; p < PROPERTY_COUNT; p++)
        enough &= !s.out->of[p].listed || s.out->of[p].total > 0 ||
                  p == PROPERTY_DURABILITY;
    for (enum property p = 0; !enough && p < PROPERTY_COUNT; p++)
        opportunities_discard(s.out, p);
    return enough;
}

void
opportunities_count_calls(struct opportunities *o, const struct calls *c,
                          bool untimed)
{
    struct scan s = {.out = o,
                     .calls = c,
                     .end = c->count,
                     .untimed = untimed,
                     .last_read = SCAN_NONE};
    CLEANUP_FREE char *family = xstrdup(c->model->name);
    CLEANUP_FREE bool *refused = NULL;
    void (*count)(struct scan *) = count_responses;

    o->model = c->model;
    if (o->table != NULL && o->table->event_count == 0)
        return;
    family[strcspn(family, ":")] = '\0';
    for (size_t i = 0; i < ARRAY_LEN(count_models); i++)
        if (names_have(count_models[i].models, c->model->name) ||
            names_have(count_models[i].models, family)) {
            count = count_models[i].count;
            break;
        }
    if (o->table != NULL && count == count_bank)
        s.refused = refused = calls_refused(c, o->table);
    o->partial = o->table == NULL && c->count > COUNT_PREFIX_CALLS &&
                 count_prefix(s, count);
    if (!o->partial)
        count(&s);
    if (o->table != NULL && o->table->promises.own)
        count_limit_promises(o);
}
