/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Idle time is cut by a map from old to new times: a time moves forward by all
 * that was cut before it.  A fault that waits for an event is no reason to keep
 * idle time; it waits until the map of its end.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "devices/datafs/board.h"
#include "harness/suites/shrink/smaller.h"

#define SMALLER_OPERATIONS 20

struct plan
smaller_empty(const struct plan *plan)
{
    struct plan empty = *plan;

    empty.entries = NULL;
    empty.entry_count = 0;
    json_incref(empty.part_budgets);
    json_incref(empty.share_nodes);
    return empty;
}

struct plan_entry *
smaller_append(struct plan *plan, const struct plan_entry *e)
{
    struct plan_entry *copy;

    plan->entries =
        xrealloc(plan->entries, (plan->entry_count + 1) * sizeof(*e));
    copy = &plan->entries[plan->entry_count++];
    *copy = *e;
    copy->id = plan->entry_count;
    copy->on = json_deep_copy(e->on);
    json_incref(copy->until);
    json_incref(copy->params);
    return copy;
}

struct plan
smaller_copy(const struct plan *plan)
{
    struct plan copy = smaller_empty(plan);

    for (size_t i = 0; i < plan->entry_count; i++)
        smaller_append(&copy, &plan->entries[i]);
    return copy;
}

int
smaller_validate(struct plan *plan, struct error *err)
{
    json_auto_t *json = plan_to_json(plan);
    struct plan checked;

    if (plan_from_json(json, &checked, err) < 0)
        return -1;
    plan_release(plan);
    *plan = checked;
    return 0;
}

bool
smaller_at_crash_point(const struct plan_entry *e)
{
    return json_object_get(e->on, "crash_point") != NULL;
}

bool
smaller_in_episode(const struct plan_entry *e)
{
    return json_object_get(e->on, "episode") != NULL;
}

bool
smaller_walks(const struct plan *plan)
{
    for (size_t i = 0; i < plan->entry_count; i++)
        if (smaller_at_crash_point(&plan->entries[i]) ||
            smaller_in_episode(&plan->entries[i]))
            return true;
    return false;
}

/* Returns the latest time at which a fault can end. */
static int64_t
smaller_end_ns(const struct plan *plan)
{
    int64_t last_ns = 0;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];

        last_ns = MAX(last_ns, (e->on != NULL ? e->until_ns : e->at_ns) +
                                   e->duration_ns);
    }
    return last_ns;
}

struct search_case
smaller_whole(const struct plan *plan, unsigned clients)
{
    int64_t tail_ms = (plan->window_ns - smaller_end_ns(plan)) / NS_PER_MS;
    struct search_case whole = {
        .ms = xcalloc(plan->entry_count + 1, sizeof(*whole.ms)),
        .tail_ms = (uint32_t)MAX(tail_ms, SEARCH_TAIL_MIN_MS),
        .nodes = plan->node_count,
        .clients = clients,
    };

    for (size_t i = 0; i < plan->entry_count; i++)
        whole.ms[i] = (uint32_t)(plan->entries[i].duration_ns / NS_PER_MS);
    return whole;
}

/* Whether a link, or a chain, names a fault that is not there, or only such as
 * wait for the trigger 'on' themselves. */
static bool
smaller_is_missing(const struct plan *plan, const json_t *link,
                   const json_t *on)
{
    const char *name = json_get_string(link, "fault");
    json_t *other;
    size_t i;

    json_array_foreach ((json_t *)link, i, other) {
        if (smaller_is_missing(plan, other, on))
            return true;
    }
    for (i = 0; name != NULL && i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];

        if ((strcmp(e->label, name) == 0 || strcmp(e->ops->name, name) == 0) &&
            !json_equal(e->on, on))
            return false;
    }
    return name != NULL;
}

/* A trigger that waits for a fault that was left out waits for some operations
 * instead, so that the first fault of a sequence can go without the others. One
 * that goes on to a file operation waits only for that. */
static void
smaller_mend(const struct plan *plan, struct plan_entry *e)
{
    if (smaller_is_missing(plan, e->on, e->on)) {
        json_auto_t *old = e->on;
        const json_t *last = trigger_last_link(old);

        e->on = json_object_get(last, "file") != NULL
                    ? json_deep_copy(last)
                    : json_pack("{s:s, s:i, s:O*}", "event", "ok", "nth",
                                SMALLER_OPERATIONS, "limit",
                                json_object_get(last, "limit"));
    }
    if (smaller_is_missing(plan, e->until, NULL))
        json_decref(TAKE(e->until));
}

/* Of "STATE: CLASS after CONTEXT" the class is left. The state "primary" stays
 * too, since no other fault is needed to reach it. */
static void
smaller_loosen(json_t *on)
{
    const char *point = json_get_text(on, "crash_point");
    const char *class = strstr(point, ": "), *end;

    if (class == NULL)
        return;
    end = board_context_of(class);
    if (strncmp(point, "primary: ", strlen("primary: ")) != 0)
        point = class + 2;
    json_object_set_new(
        on, "crash_point",
        json_stringn(point, (size_t)(end - point - (*end != '\0'))));
}

/* Returns the faults that the case leaves, with its durations and lead. */
static struct plan
smaller_select(const struct plan *plan, const struct search_case *c)
{
    struct plan left = smaller_empty(plan);
    int64_t lead_ns = c->lead_ms * NS_PER_MS;

    for (size_t i = 0; i < plan->entry_count; i++) {
        struct plan_entry *e;

        if (c->ms[i] == 0)
            continue;
        e = smaller_append(&left, &plan->entries[i]);
        if (c->loose)
            smaller_loosen(e->on);
        /* It may need a fault that was left out. */
        e->required = e->essential = false;
        e->to_end &= e->duration_ns == c->ms[i] * NS_PER_MS;
        e->duration_ns = c->ms[i] * NS_PER_MS;
        e->at_ns = MAX(e->at_ns - lead_ns, 0);
        e->until_ns = MAX(e->until_ns - lead_ns, e->at_ns);
    }
    left.window_ns -= lead_ns;
    return left;
}

/* Returns the time after each idle stretch before it is cut to the gap. */
static int64_t
smaller_squeeze(const struct plan *plan, int64_t time_ns, int64_t gap_ns)
{
    int64_t busy_ns = 0, cut_ns = 0;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];

        if (e->at_ns > time_ns)
            break;
        cut_ns += MAX(e->at_ns - busy_ns - gap_ns, 0);
        busy_ns = MAX(busy_ns, e->at_ns + e->duration_ns);
    }
    return time_ns - cut_ns - MAX(time_ns - busy_ns - gap_ns, 0);
}

/* Returns the time before 'time_ns' during which a fault with a fixed start and
 * end is active. */
static int64_t
smaller_active_ns(const struct plan *plan, int64_t time_ns)
{
    int64_t counted_ns = 0, sum_ns = 0;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];
        int64_t end_ns = MIN(e->at_ns + e->duration_ns, time_ns);

        if (e->on != NULL || e->ops->control)
            continue;
        sum_ns += MAX(end_ns - MAX(e->at_ns, counted_ns), 0);
        counted_ns = MAX(counted_ns, end_ns);
    }
    return sum_ns;
}

/* Doubles each fault. Fixed times keep their order, so no new overlap arises. A
 * trigger also listens for as much longer as the other triggered faults last.
 */
static void
smaller_double(struct plan *plan)
{
    CLEANUP(plan_release) struct plan old = smaller_copy(plan);
    int64_t triggered_ns = 0, least_ns = INT64_MAX;

    for (size_t i = 0; i < old.entry_count; i++) {
        if (old.entries[i].on != NULL && !old.entries[i].ops->control) {
            triggered_ns += old.entries[i].duration_ns;
            least_ns = MIN(least_ns, old.entries[i].duration_ns);
        }
    }
    triggered_ns = MIN(triggered_ns, old.window_ns);
    plan->window_ns += smaller_active_ns(&old, old.window_ns) + triggered_ns;
    for (size_t i = 0; i < plan->entry_count; i++) {
        struct plan_entry *e = &plan->entries[i];
        int64_t end_ns = e->at_ns + e->duration_ns;

        e->at_ns += smaller_active_ns(&old, e->at_ns);
        if (e->on == NULL) {
            e->duration_ns =
                end_ns + smaller_active_ns(&old, end_ns) - e->at_ns;
            continue;
        }
        e->until_ns += smaller_active_ns(&old, e->until_ns) +
                       MAX(triggered_ns - least_ns, 0);
        e->duration_ns *= 2;
    }
}

void
smaller_set_nodes(struct plan *plan, unsigned nodes)
{
    plan->nodes_down_max = MIN(plan->nodes_down_max, nodes);
    if (!plan->beyond_budget)
        plan->durability_max = MIN(plan->durability_max, (nodes - 1) / 2);
    plan->node_count = nodes;
}

int
smaller_plan(const struct plan *plan, const struct search_case *c,
             struct plan *ret, struct error *err)
{
    CLEANUP(plan_release) struct plan left = smaller_select(plan, c);
    struct plan small = smaller_copy(&left);
    int64_t gap_ns = c->gap_ms * NS_PER_MS;

    for (size_t i = 0; i < small.entry_count; i++) {
        struct plan_entry *e = &small.entries[i];

        smaller_mend(&left, e);
        if (c->gap_ms == SEARCH_GAP_WHOLE)
            continue;
        e->at_ns = smaller_squeeze(&left, e->at_ns, gap_ns);
        e->until_ns =
            MAX(smaller_squeeze(&left, e->until_ns, gap_ns), e->at_ns + gap_ns);
    }
    small.window_ns =
        MIN(small.window_ns, smaller_end_ns(&small) + c->tail_ms * NS_PER_MS);
    for (unsigned i = 0; i < c->doublings; i++)
        smaller_double(&small);
    if (c->nodes != plan->node_count)
        smaller_set_nodes(&small, c->nodes);
    if (smaller_validate(&small, err) < 0) {
        plan_release(&small);
        return -1;
    }
    *ret = small;
    return 0;
}
