/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the gaps of all lanes, in one pass over the events of the load. */
#include "config.h"

#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"
#include "analyzer/unset-keys.h"
#include "base/array.h"
#include "base/compare.h"
#include "base/json-get.h"

/* A gap is longer than this, and than so many usual latencies and intervals. */
#define SERVICE_LEAST_NS (250 * NS_PER_MS)
#define SERVICE_LEAST_TIMES 4
#define SERVICE_USUAL_MAX_NS (900 * NS_PER_S)
#define SERVICE_SAMPLES 1024
/* Clients that retry are never silent for so long. */
#define SERVICE_SILENCE_NS (2 * NS_PER_S)
/* Nodes serve side by side if they take turns so often without a failure. Three
 * shard leaders without forwarding do that once in ten million requests. */
#define SERVICE_SWITCHES 12

/* The successes of either writes or reads since the last failure. */
struct streak {
    uint8_t node;
    unsigned switches;
    uint64_t functions;
};

struct sweep {
    struct service_timeline *s;
    int64_t now_ns, least_ns;
    int64_t silence_ns[LANE_KINDS];
    struct streak streaks[2];
    struct service_lane outages;
};

void
service_gaps_add(struct service_gaps *all, struct service_gap gap)
{
    if (all->count > 0)
        gap.from_ns = MAX(gap.from_ns, all->items[all->count - 1].to_ns);
    if (gap.to_ns <= gap.from_ns)
        return;
    ARRAY_GROW(all->items, all->count, all->cap, 4);
    all->items[all->count++] = gap;
}

size_t
service_gaps_after(const struct service_gaps *all, int64_t time_ns)
{
    return LOWER_BOUND(all->count, i, all->items[i].to_ns <= time_ns);
}

const struct service_gap *
service_gap_at(const struct service_gaps *all, int64_t time_ns)
{
    size_t at = service_gaps_after(all, time_ns);

    return at < all->count && all->items[at].from_ns <= time_ns
               ? &all->items[at]
               : NULL;
}

bool
service_lane_has(const struct service_timeline *s,
                 const struct service_lane *lane, uint32_t attempt)
{
    const struct service_request *r = &s->requests[attempt];

    if (lane->kind == LANE_WRITES)
        return r->writes || s->only_reads;
    if (lane->kind == LANE_KEY)
        return &s->lanes[s->key_lanes[attempt]] == lane;
    return r->function == lane->function &&
           (lane->kind == LANE_FUNCTION || r->node == lane->node);
}

int64_t
service_resumed_ns(const struct service_timeline *s, int64_t from_ns)
{
    const struct table *t = s->table;
    const struct attempts *a = &t->attempts;
    /* A history without a load has no lanes. */
    const struct service_gaps *gaps =
        s->lane_count > 0 ? &s->lanes[0].gaps : &s->outages;
    int64_t resumed_ns = SERVICE_TIME_MAX;

    for (uint32_t at =
             LOWER_BOUND(a->count, i, service_time(t, a->invoke[i]) < from_ns);
         at < a->count && service_time(t, a->invoke[at]) < resumed_ns; at++) {
        const struct service_gap *gap;

        if (!s->requests[at].writes && !s->only_reads)
            continue;
        gap = service_gap_at(gaps, service_time(t, a->invoke[at]));
        if (gap != NULL && gap->ended)
            return MIN(resumed_ns, gap->to_ns);
        if (s->requests[at].reply <= REPLY_DECLINED)
            resumed_ns = MIN(resumed_ns, service_time(t, a->complete[at]));
    }
    return resumed_ns;
}

/* ---- the load ---- */

/* Returns the event that ends the load, or 0 without a load. */
static uint32_t
service_find_load(struct service_timeline *s)
{
    const struct table *t = s->table;
    const struct attempts *a = &t->attempts;
    uint32_t from = TABLE_NONE, to = t->event_count;

    for (uint32_t i = 0; i < t->remark_count && to == t->event_count; i++) {
        const struct remark *r = &t->remarks[i];
        bool phase = remark_is_note(r, "phase");

        if (from != TABLE_NONE && (phase || remark_is_note(r, "standstill")))
            to = r->event;
        else if (phase && strcmp(fields_text(&r->fields, "name"), "load") == 0)
            from = r->event;
    }
    if (from == TABLE_NONE)
        return 0;
    s->from_ns = service_time(t, from);
    s->to_ns = MAX(service_time(t, to), s->from_ns);
    s->first = LOWER_BOUND(a->count, i, a->invoke[i] < from);
    s->end = LOWER_BOUND(a->count, i, a->invoke[i] < to);
    return to;
}

/* Returns the next attempt of the load that was served in the first lane. */
static uint32_t
service_next_served(const struct service_timeline *s, uint32_t at)
{
    while (at < s->end && (s->requests[at].reply > REPLY_DECLINED ||
                           !(s->requests[at].writes || s->only_reads)))
        at++;
    return at;
}

static int64_t
service_median(int64_t *ns, size_t count)
{
    qsort(ns, count, sizeof(*ns), compare_i64);
    return count == 0 ? 0 : MIN(ns[(count - 1) / 2], SERVICE_USUAL_MAX_NS);
}

/* A mean would grow with the outages, and hide them. */
static void
service_find_pace(struct service_timeline *s)
{
    const struct table *t = s->table;
    uint32_t stride = (s->end - s->first) / SERVICE_SAMPLES + 1;
    int64_t latencies[SERVICE_SAMPLES] = {0}, intervals[SERVICE_SAMPLES] = {0};
    int64_t usual_ns;
    uint32_t at = service_next_served(s, s->first), next;
    size_t count = 0;

    s->only_reads = at == s->end;
    at = service_next_served(s, s->first);
    while (count < SERVICE_SAMPLES && at < s->end &&
           (next = service_next_served(s, at + 1)) < s->end) {
        int64_t sent_ns = service_time(t, t->attempts.invoke[at]);

        latencies[count] = service_time(t, t->attempts.complete[at]) - sent_ns;
        intervals[count++] =
            service_time(t, t->attempts.invoke[next]) - sent_ns;
        at = service_next_served(s, MAX(next, MIN(at + stride, s->end)));
    }
    usual_ns = service_median(latencies, count);
    usual_ns = MAX(usual_ns, service_median(intervals, count));
    s->least_ns = MAX(SERVICE_LEAST_NS, SERVICE_LEAST_TIMES * usual_ns);
}

/* A write that is refused only after a long wait has met an outage. A function
 * that others contend for may wait by design. */
static void
service_find_late_refusals(struct service_timeline *s)
{
    const struct table *t = s->table;

    for (uint32_t at = s->first; at < s->end; at++) {
        struct service_request *r = &s->requests[at];

        if (r->reply == REPLY_DECLINED &&
            !s->functions[r->function].refusable &&
            service_time(t, t->attempts.complete[at]) -
                    service_time(t, t->attempts.invoke[at]) >=
                MAX(s->least_ns, SERVICE_SILENCE_NS))
            r->reply = REPLY_TIMED_OUT;
    }
}

/* ---- lanes ---- */

static uint32_t
service_add_lane(struct service_timeline *s, struct service_lane lane)
{
    ARRAY_GROW(s->lanes, s->lane_count, s->lane_cap, 16);
    s->lanes[s->lane_count] = lane;
    return s->lane_count++;
}

static void
service_add_lanes(struct service_timeline *s, uint8_t function, uint8_t node)
{
    if (s->grid[function][0] == 0)
        s->grid[function][0] =
            service_add_lane(s, (struct service_lane){.kind = LANE_FUNCTION,
                                                      .function = function});
    if (node != 0)
        s->grid[function][node] = service_add_lane(
            s, (struct service_lane){
                   .kind = LANE_NODE, .function = function, .node = node});
}

/* Returns the key of an operation, or TABLE_NONE. Only a number or an id is
 * one: decode-registers.c marks all else. */
static inline uint32_t
service_key_of(const struct table *t, uint32_t op)
{
    struct span span = t->operations.resources[op];

    return span.count == 0 || t->ids[t->lists[span.first]].hi == UINT64_MAX
               ? TABLE_NONE
               : t->lists[span.first];
}

static bool
service_was_sent_in_calm(const struct service_timeline *s, uint32_t op)
{
    const struct table *t = s->table;

    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at))
        if (service_gap_at(&s->calm, service_time(t, t->attempts.invoke[at])) !=
            NULL)
            return true;
    return false;
}

/* A lane for each key would cost more than all the rest. A stall needs a
 * failure in a calm period. */
static void
service_add_key_lanes(struct service_timeline *s)
{
    const struct table *t = s->table;
    /* By key: its newest lane; TABLE_NONE before the first; 0: it gets none. */
    CLEANUP_FREE uint32_t *newest = xcalloc(t->id_count + 1ul, sizeof(*newest));

    for (uint32_t op = 0; op < t->operations.count; op++) {
        uint32_t key;

        if (t->operations.outcome[op] == OUTCOME_OK ||
            (key = service_key_of(t, op)) == TABLE_NONE || newest[key] != 0 ||
            !service_was_sent_in_calm(s, op))
            continue;
        newest[key] = TABLE_NONE;
        if (s->key_lanes == NULL)
            s->key_lanes = xcalloc(t->attempts.count, sizeof(*s->key_lanes));
    }
    for (uint32_t op = 0; s->key_lanes != NULL && op < t->operations.count;
         op++) {
        uint32_t key = service_key_of(t, op), at = attempt_first(t, op), lane;
        uint8_t function = s->requests[at].function;

        if (key == TABLE_NONE || newest[key] == 0 || function == 0)
            continue;
        lane = newest[key];
        while (lane != TABLE_NONE && s->lanes[lane].function != function)
            lane = s->lanes[lane].sibling;
        if (lane == TABLE_NONE)
            lane = newest[key] = service_add_lane(
                s, (struct service_lane){.kind = LANE_KEY,
                                         .function = function,
                                         .key = key,
                                         .sibling = newest[key]});
        for (; at != TABLE_NONE; at = attempt_next(t, at))
            s->key_lanes[at] = lane;
    }
}

/* ---- the sweep ---- */

static void
sweep_keep_gap(struct service_lane *lane, int64_t to_ns, bool ended)
{
    lane->gap.to_ns = to_ns;
    lane->gap.ended = ended;
    service_gaps_add(&lane->gaps, lane->gap);
}

static inline void
sweep_close_gap(const struct sweep *w, struct service_lane *lane, int64_t to_ns,
                bool ended)
{
    if (to_ns - lane->gap.from_ns >= w->least_ns && lane->gap.requests > 0)
        sweep_keep_gap(lane, to_ns, ended);
    lane->gap.requests = 0;
}

static inline __attribute__((always_inline)) void
sweep_send(const struct sweep *w, struct service_lane *lane, int64_t now_ns)
{
    bool idle = lane->open++ == 0;

    if (lane->gap.requests > 0 && idle &&
        now_ns - lane->last_ns > w->silence_ns[lane->kind])
        sweep_close_gap(w, lane, lane->last_ns, false);
    if (lane->gap.requests++ == 0) {
        lane->gap.from_ns = now_ns;
        lane->gap.worked = lane->served > 0;
    }
}

static inline __attribute__((always_inline)) void
sweep_fail(const struct sweep *w, struct service_lane *lane, int64_t now_ns)
{
    (void)w;
    lane->open--;
    lane->last_ns = now_ns;
    lane->breaks += !lane->failing;
    lane->failing = true;
}

static inline __attribute__((always_inline)) void
sweep_serve(const struct sweep *w, struct service_lane *lane, int64_t now_ns)
{
    lane->open--;
    lane->last_ns = now_ns;
    sweep_close_gap(w, lane, now_ns, true);
    lane->served++;
    lane->failing = false;
}

/* Applies a step to each lane of an attempt. */
static inline __attribute__((always_inline)) void
sweep_lanes(const struct sweep *w, struct service_request r, uint32_t attempt,
            int64_t now_ns,
            void (*step)(const struct sweep *w, struct service_lane *lane,
                         int64_t now_ns))
{
    const struct service_timeline *s = w->s;
    struct service_lane *lanes = s->lanes;

    if (r.writes || s->only_reads)
        step(w, lanes, now_ns);
    if (r.function == 0)
        return;
    step(w, &lanes[s->grid[r.function][0]], now_ns);
    if (r.node != 0)
        step(w, &lanes[s->grid[r.function][r.node]], now_ns);
    if (s->key_lanes != NULL && s->key_lanes[attempt] != 0)
        step(w, &lanes[s->key_lanes[attempt]], now_ns);
}

static void
sweep_streak(struct sweep *w, const struct service_request *r)
{
    struct streak *streak = &w->streaks[r->writes];
    struct service_function *f = &w->s->functions[r->function];

    if (r->reply > REPLY_DECLINED)
        *streak = (struct streak){0};
    if (r->reply != REPLY_SERVED)
        return;
    if (!(streak->functions >> r->function & 1))
        f->streak = 0;
    streak->functions |= UINT64_C(1) << r->function;
    streak->switches += streak->node != r->node;
    streak->node = r->node;
    f->streak |= UINT64_C(1) << r->node;
    if (streak->switches > SERVICE_SWITCHES && (f->streak & (f->streak - 1)))
        f->shared |= f->streak;
}

static inline void
sweep_outages(struct sweep *w, enum service_reply reply, bool sends)
{
    struct service_gap *gap = &w->outages.gap;

    if (sends) {
        sweep_send(w, &w->outages, w->now_ns);
        gap->throttled = (gap->requests > 1 ? gap->throttled : 0) +
                         (reply == REPLY_THROTTLED);
    } else if (reply > REPLY_DECLINED) {
        sweep_fail(w, &w->outages, w->now_ns);
    } else {
        sweep_serve(w, &w->outages, w->now_ns);
    }
}

static void
sweep_finish(const struct sweep *w, struct service_lane *lane)
{
    sweep_close_gap(w, lane, lane->open > 0 ? w->s->to_ns : lane->last_ns,
                    false);
}

static void
sweep_event(struct sweep *w, uint32_t event, uint32_t attempt)
{
    struct service_timeline *s = w->s;
    struct service_request r = s->requests[attempt];
    bool sends = s->table->attempts.invoke[attempt] == event;
    int64_t now_ns;

    if (r.reply == REPLY_VOID || r.reply == REPLY_LIMITED)
        return;
    now_ns = service_time(s->table, event);
    w->now_ns = now_ns = MAX(w->now_ns, now_ns);
    if (r.writes || s->only_reads)
        sweep_outages(w, r.reply, sends);
    if (r.reply == REPLY_THROTTLED)
        return;
    if (sends) {
        if (s->grid[r.function][r.node] == 0 && r.function != 0)
            service_add_lanes(s, r.function, r.node);
        sweep_lanes(w, r, attempt, now_ns, sweep_send);
        return;
    }
    if (r.reply > REPLY_DECLINED)
        sweep_lanes(w, r, attempt, now_ns, sweep_fail);
    else
        sweep_lanes(w, r, attempt, now_ns, sweep_serve);
    if (r.function != 0)
        sweep_streak(w, &r);
}

/* A part of the load has its requests less often than the whole. */
static void
service_sweep(struct service_timeline *s, uint32_t end_event)
{
    const struct attempts *a = &s->table->attempts;
    CLEANUP_FREE uint32_t *after = outline_attempts_by_event(s->table);
    struct sweep w = {.s = s, .now_ns = s->from_ns, .least_ns = s->least_ns};

    w.silence_ns[LANE_WRITES] = MAX(SERVICE_SILENCE_NS, 2 * s->least_ns);
    for (enum lane_kind kind = LANE_FUNCTION; kind < LANE_KINDS; kind++)
        w.silence_ns[kind] = MAX(w.silence_ns[LANE_WRITES], s->recovery_ns / 2);
    for (uint32_t event = a->invoke[s->first]; event < end_event; event++)
        if (after[event] > s->first)
            sweep_event(&w, event, after[event] - 1);
    for (struct service_lane *l = s->lanes; l < s->lanes + s->lane_count; l++)
        sweep_finish(&w, l);
    if (w.outages.gap.requests > 0 &&
        (w.outages.open > 0 ||
         s->to_ns - w.outages.last_ns <= w.silence_ns[LANE_WRITES]) &&
        (w.outages.failing || s->to_ns - w.outages.gap.from_ns >= s->least_ns))
        s->out_since_ns = w.outages.gap.from_ns;
    sweep_finish(&w, &w.outages);
    s->outages = w.outages.gaps;
}

/* ---- life ---- */

struct service_timeline *
service_timeline_of_shard(const struct table *t, const char *shard)
{
    struct service_timeline *s = xcalloc(1, sizeof(*s));
    uint32_t end_event;

    s->table = t;
    s->least_ns = SERVICE_LEAST_NS;
    s->out_since_ns = SERVICE_TIME_MAX;
    s->recovery_ns = service_clamp(json_get_int(t->meta, PROMISES_RECOVERY));
    s->longest_recovery_ns = s->recovery_ns;
    if (s->recovery_ns > 0 &&
        json_get_is(t->meta, RECOVERY_KEY, KEY_UNDECLARED))
        s->longest_recovery_ns =
            service_clamp(s->recovery_ns + RECOVERY_GRACE_NS);
    end_event = service_find_load(s);
    service_find_replies(s);
    if (shard != NULL)
        service_keep_shard(s, shard);
    if (end_event != 0) {
        service_add_lane(s, (struct service_lane){.kind = LANE_WRITES});
        service_find_pace(s);
        service_find_late_refusals(s);
        service_find_calm(s);
        if (s->recovery_ns > 0)
            service_add_key_lanes(s);
        if (s->first < s->end)
            service_sweep(s, end_event);
    }
    if (t->jobs != NULL)
        service_find_job_gaps(s);
    return s;
}

struct service_timeline *
service_timeline_new(const struct table *t)
{
    return service_timeline_of_shard(t, NULL);
}

void
service_timeline_free(struct service_timeline *s)
{
    if (s == NULL)
        return;
    for (uint32_t i = 0; i < s->lane_count; i++)
        free(s->lanes[i].gaps.items);
    free(s->lanes);
    free(s->outages.items);
    free(s->key_lanes);
    free(s->requests);
    free(s->calm.items);
    free(s->calm_nodes.items);
    free(s->lost.items);
    free(s->backlog.items);
    free(s->schedule.items);
    free(s);
}

void
service_timeline_free_p(struct service_timeline **s)
{
    service_timeline_free(*s);
}
