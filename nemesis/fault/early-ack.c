/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The trigger "early_ack" catches an acknowledgement that does not wait for its
 * write or fsync. Just before a client sends a mutation, all nodes begin to
 * hold these calls. A system that waits for them merely stalls for a moment. If
 * it acknowledges a new mutation meanwhile, the trigger fires, and the calls
 * stay held until the fault is active. The checkers decide whether that lost
 * anything.
 *
 * A group commit may instead acknowledge a request that arrived during the
 * previous flush, which does not cover it. So some holds have a lead-in: one
 * call is kept from returning until the hold has begun and requests have
 * arrived.
 *
 *   idle [-> leading] -> holding -> closing [fire ... release] -> a rest ->
 * idle
 *
 * Failure modes: ordeal-datafs lets a call go on after BOARD_HOLD_NS. A node
 * without a free rule prevents the hold.
 */
#include "config.h"

#include <assert.h>
#include <sys/param.h>

#include "base/faults/fault-timeline.h"
#include "base/history.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/program/wrote.h"
#include "base/signals.h"
#include "nemesis/fault/file-calls.h"
#include "nemesis/fault/registry.h"
#include "systems/own.h"

/* Well above a usual latency, and below a usual election timeout. */
#define EARLY_HOLD_NS (120 * NS_PER_MS)
/* A slower system gets so many of its latencies, or its early acknowledgement
 * would come after the hold. */
#define EARLY_HOLD_LATENCIES 3
#define EARLY_HOLD_MAX_NS (500 * NS_PER_MS)
/* Lets the requests that have queued finish. */
#define EARLY_REST_NS (80 * NS_PER_MS)
#define EARLY_POLL_NS (10 * NS_PER_MS)
/* One of so many holds has a lead-in. It waits so long for a call and the next
 * request, and then for that request to arrive. */
#define EARLY_LEAD_TURN 3
#define EARLY_LEAD_NS (80 * NS_PER_MS)
#define EARLY_ARRIVAL_NS (20 * NS_PER_MS)
#define EARLY_SENT_MAX 64

enum early_stage { EARLY_IDLE, EARLY_LEADING, EARLY_HOLDING, EARLY_CLOSING };

/* One rule on all nodes. */
struct early_rules {
    struct board_rule rule;
    int slots[NODE_COUNT_MAX];
    unsigned count;
};

struct early_ack {
    struct trigger_wait *wait;
    struct early_rules hold, lead;
    struct board *boards[NODE_COUNT_MAX];
    unsigned board_count;
    bool opaque;
    pthread_t thread;
    atomic_bool stopping, released;
    _Atomic enum early_stage stage;

    pthread_mutex_t lock; /* guards changes of the stage, and: */
    int64_t from_ns;      /* on the history's clock */
    struct early_sent {
        uint32_t process;
        struct id128 operation;
    } sent[EARLY_SENT_MAX];
    unsigned sent_count, turn;
    /* By process: when it sent a mutation that has met no hold, or 0. */
    int64_t unheld_ns[EARLY_SENT_MAX];
    _Atomic int64_t latency_ns; /* the moving average of such mutations */
    int acknowledger;           /* a node, or -1 */
};

static void
early_remove_rules(struct early_ack *h, struct early_rules *r)
{
    for (unsigned i = 0; i < r->count; i++)
        board_remove_rule(h->boards[i], r->slots[i]);
    r->count = 0;
}

static bool
early_add_rules(struct early_ack *h, struct early_rules *r)
{
    struct error full = {0};

    for (unsigned i = 0; i < h->board_count; i++, r->count++) {
        r->slots[i] = board_add_rule(h->boards[i], &r->rule, &full);
        if (r->slots[i] < 0) {
            early_remove_rules(h, r);
            return false;
        }
    }
    return true;
}

static bool
early_lead_has_call(struct early_ack *h)
{
    for (unsigned i = 0; i < h->lead.count; i++)
        if (board_get_rule(h->boards[i], h->lead.slots[i]).hits > 0)
            return true;
    return false;
}

static void
early_begin(struct early_ack *h, int64_t from_ns)
{
    if (h->stage == EARLY_IDLE && ++h->turn % EARLY_LEAD_TURN == 0 &&
        early_add_rules(h, &h->lead))
        h->stage = EARLY_LEADING;
    if ((h->stage == EARLY_LEADING && !early_lead_has_call(h)) ||
        !early_add_rules(h, &h->hold))
        return;
    h->from_ns = from_ns;
    h->sent_count = 0;
    h->acknowledger = -1;
    h->stage = EARLY_HOLDING;
}

/* An event does not name its workload, so any function may be the user's. */
static bool
early_has_opaque_functions(const struct system *s)
{
    const char *name;
    json_t *one;

    json_object_foreach (json_object_get(s->params, OWN_KEY), name, one)
        if (own_has_functions(one) && own_is_opaque(one))
            return true;
    return false;
}

static void
early_track_latency(struct early_ack *h, const struct event *e, bool sends)
{
    int64_t *sent_ns = &h->unheld_ns[e->process % EARLY_SENT_MAX];
    int64_t took_ns = MIN(e->time_ns - *sent_ns, EARLY_HOLD_MAX_NS);

    if (h->stage != EARLY_IDLE) {
        memset(h->unheld_ns, 0, sizeof(h->unheld_ns));
        return;
    }
    if (e->kind == EVENT_OK && *sent_ns != 0)
        h->latency_ns = (3 * (h->latency_ns ?: took_ns) + took_ns) / 4;
    *sent_ns = sends ? e->time_ns : 0;
}

static void
early_observe(struct trigger_wait *w, const struct event *e, unsigned node,
              bool wanted)
{
    struct early_ack *h = w->state;
    bool sends = e->kind == EVENT_INVOKE && e->attempt == 1 &&
                 fields_flag(&e->fields, "mutation");

    pthread_mutex_lock(&h->lock);
    if (sends && wanted && h->stage < EARLY_HOLDING)
        early_begin(h, e->time_ns);
    early_track_latency(h, e, sends);
    if (sends && h->stage == EARLY_HOLDING && h->sent_count < EARLY_SENT_MAX)
        h->sent[h->sent_count++] =
            (struct early_sent){e->process, e->operation};
    for (unsigned i = 0; h->stage == EARLY_HOLDING && i < h->sent_count; i++) {
        if (e->kind == EVENT_INVOKE || h->sent[i].process != e->process ||
            !id128_equal(h->sent[i].operation, e->operation))
            continue;
        if (e->kind == EVENT_OK &&
            response_wrote(h->opaque ? NULL : e->function, &e->fields))
            h->acknowledger = (int)node;
        h->sent[i] = h->sent[--h->sent_count];
    }
    pthread_mutex_unlock(&h->lock);
}

static void
early_set_stage(struct early_ack *h, enum early_stage stage)
{
    pthread_mutex_lock(&h->lock);
    h->stage = stage;
    pthread_mutex_unlock(&h->lock);
}

static bool
early_is_released(void *ctx)
{
    const struct early_ack *h = ctx;

    return h->released || h->stopping;
}

/* The clients report a history that cannot be written. */
static void
early_close(struct early_ack *h)
{
    const char *call = json_get_text(h->wait->spec, "early_ack");
    CLEANUP(arena_release) struct arena a = {0};
    const char *cause = arena_printf(&a, "acknowledgement before %s", call);
    struct clock *clock = clock_monotonic();
    struct event note = {.process = HISTORY_PROCESS_NONE,
                         .kind = EVENT_NOTE,
                         .function = FAULT_HOLD_NOTE};

    early_set_stage(h, EARLY_CLOSING);
    fields_set_string(&a, &note.fields, "call", call);
    fields_set_int(&a, &note.fields, "from_ns", h->from_ns);
    fields_set_int(&a, &note.fields, "latency_ns", h->latency_ns);
    if (h->wait->history != NULL)
        history_append(h->wait->history, &note, HISTORY_BUFFERED,
                       &(struct error){0});
    h->released = false;
    if (h->acknowledger >= 0 && trigger_fire(h->wait, (unsigned)h->acknowledger,
                                             cause, 0) == TRIGGER_HOLD)
        signals_poll(clock, clock_now_ns(clock) + TRIGGER_HOLD_MAX_NS,
                     EARLY_POLL_NS, early_is_released, h);
    early_remove_rules(h, &h->hold);
}

static bool
early_lead_is_over(void *ctx)
{
    return ((struct early_ack *)ctx)->stage != EARLY_LEADING;
}

/* Lets the call of a lead-in return, whether or not its hold has begun. */
static void
early_end_lead(struct early_ack *h)
{
    struct clock *clock = clock_monotonic();

    if (signals_poll(clock, clock_now_ns(clock) + EARLY_LEAD_NS, EARLY_POLL_NS,
                     early_lead_is_over, h))
        clock_sleep_ns(clock, EARLY_ARRIVAL_NS);
    pthread_mutex_lock(&h->lock);
    early_remove_rules(h, &h->lead);
    if (h->stage == EARLY_LEADING)
        h->stage = EARLY_IDLE;
    pthread_mutex_unlock(&h->lock);
}

static void *
early_main(void *arg)
{
    struct early_ack *h = arg;

    while (!h->stopping) {
        clock_sleep_ns(clock_monotonic(), EARLY_POLL_NS);
        if (h->stage == EARLY_IDLE)
            continue;
        if (h->lead.count > 0)
            early_end_lead(h);
        if (h->stage != EARLY_HOLDING)
            continue;
        clock_sleep_ns(
            clock_monotonic(),
            MIN(MAX(EARLY_HOLD_NS, EARLY_HOLD_LATENCIES * h->latency_ns),
                EARLY_HOLD_MAX_NS));
        early_close(h);
        clock_sleep_ns(clock_monotonic(), EARLY_REST_NS);
        early_set_stage(h, EARLY_IDLE);
    }
    return NULL;
}

static void
early_free(struct early_ack *h)
{
    early_remove_rules(h, &h->hold);
    early_remove_rules(h, &h->lead);
    for (unsigned i = 0; i < h->board_count; i++)
        board_close(h->boards[i]);
    pthread_mutex_destroy(&h->lock);
    free(h);
}

static int
early_arm(struct trigger_wait *w, struct error *err)
{
    const struct cluster *c = w->world->cluster;
    node_set nodes = layout_targets(&w->world->system->layout, c->node_count);
    struct early_ack *h = xcalloc(1, sizeof(*h));

    h->wait = w;
    h->opaque = early_has_opaque_functions(w->world->system);
    h->hold.rule.action = BOARD_DELAY;
    h->hold.rule.delay_ns = BOARD_HOLD_NS;
    h->hold.rule.match.operations =
        1u << (json_get_is(w->spec, "early_ack", "write") ? FILE_WRITE
                                                          : FILE_FSYNC);
    h->lead.rule = h->hold.rule;
    h->lead.rule.match.after = true;
    pthread_mutex_init(&h->lock, NULL);
    for (unsigned i = 0; i < node_set_count(nodes); i++, h->board_count++) {
        h->boards[i] =
            board_open(c->nodes[node_set_at(nodes, i)].endpoint.directory, err);
        if (h->boards[i] == NULL) {
            early_free(h);
            return -1;
        }
    }
    w->state = h;
    if (pthread_create(&h->thread, NULL, early_main, h) != 0)
        assert(!"cannot start a thread");
    return 0;
}

static void
early_release(struct trigger_wait *w, unsigned node, uint64_t call, bool killed)
{
    ((struct early_ack *)w->state)->released = true;
}

static void
early_disarm(struct trigger_wait *w)
{
    struct early_ack *h = w->state;

    h->stopping = true;
    pthread_join(h->thread, NULL);
    early_free(TAKE(w->state));
}

static int
early_check(const json_t *spec, struct error *err)
{
    static const char *const calls[] = {"fsync", "write", NULL};
    unsigned ignored = 0;

    return params_choice(spec, "early_ack", calls, &ignored, err);
}

static int
early_check_provider(const json_t *spec, const struct provider_ops *p,
                     struct error *err)
{
    return file_calls_check_provider("early_ack", p, err);
}

const struct trigger_source trigger_source_early_ack = {
    .keys = FAULT_KEYS("early_ack"),
    .held_flag = FAULT_AT_EARLY_ACK,
    .check = early_check,
    .check_provider = early_check_provider,
    .arm = early_arm,
    .observe = early_observe,
    .release = early_release,
    .disarm = early_disarm,
};
