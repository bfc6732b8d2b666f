/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a plan as the schedule of a scenario. */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "base/text/quantity.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/strength.h"

/* Requests that begin so shortly before a heal would succeed after it. */
#define SMALLER_SILENCE_EARLY_NS (500 * NS_PER_MS)

static json_t *
smaller_duration(int64_t ns)
{
    return quantity_format(ns, QUANTITY_SHORT);
}

/* Faults that wait for the same events are one entry. */
static bool
smaller_joins(json_t *entries, const struct plan_entry *e, json_int_t *trigger)
{
    json_t *last = json_array_get(entries, json_array_size(entries) - 1);
    json_int_t number = e->trigger;
    json_t *on = trigger_last_link(json_object_get(last, "on"));

    if (number == 0 || number != *trigger || on == NULL) {
        *trigger = number;
        return false;
    }
    json_object_set_new(on, "limit",
                        json_integer(MAX(json_get_int(on, "limit"), 1) + 1));
    return true;
}

/* Returns the trigger without its defaults. Later repeats come 'late_ms' later.
 */
static json_t *
smaller_trigger(const json_t *trigger, json_int_t late_ms)
{
    json_t *copy = json_deep_copy(trigger), *last = trigger_last_link(copy);

    json_object_del(last, "limit");
    if (json_get_int(last, "every") == 1)
        json_object_del(last, "every");
    if (json_get_is(last, "after", "0ms"))
        json_object_del(last, "after");
    /* A call that is held for its fault would go on. */
    if (late_ms > 0 && json_object_get(last, "after") == NULL &&
        json_object_get(last, "fault") != NULL)
        json_object_set_new(last, "after",
                            smaller_duration(late_ms * NS_PER_MS));
    return copy;
}

/* Each repeat has other delays: the first one's as they are, then some percent
 * more or less. */
static json_t *
smaller_entry(const struct plan_entry *e, unsigned repeat)
{
    static const json_int_t percents[] = {100, 100, 80, 100, 65, 90};
    json_int_t late_ms = repeat % 2 * 10 * repeat;
    json_t *entry = json_pack("{s:s, s:s*}", "fault", e->ops->name, "target",
                              e->ops->control ? NULL : e->target);

    json_object_update(entry, e->params);
    if (e->on == NULL)
        json_object_set_new(entry, "at", smaller_duration(e->at_ns));
    else
        json_object_set_new(entry, "on", smaller_trigger(e->on, late_ms));
    json_object_set_new(
        entry, "duration",
        e->to_end ? json_string("end")
                  : smaller_duration(
                        MAX(NS_PER_MS,
                            e->duration_ns *
                                percents[repeat % ARRAY_LEN(percents)] / 100)));
    json_object_set(entry, "until", e->until);
    if (e->required)
        json_object_set_new(entry, "optional", json_false());
    if (e->has_wait)
        json_object_set_new(entry, "wait", smaller_duration(e->wait_ns));
    if (e->label[0] != '\0')
        json_object_set_new(entry, "label", json_string(e->label));
    return entry;
}

/* Returns a control that silences the clients from the end of the last fault,
 * or NULL. */
static json_t *
smaller_silence(const struct plan *plan)
{
    const struct plan_entry *last = NULL;
    int64_t end_ns = 0;
    int alike = 0;
    json_t *entry;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];
        int64_t ns = (e->on != NULL ? e->until_ns : e->at_ns) + e->duration_ns;

        if (!e->ops->control && ns >= end_ns) {
            last = e;
            end_ns = ns;
        }
    }
    if (last == NULL)
        return NULL;
    for (size_t i = 0; i < plan->entry_count; i++)
        alike += plan->entries[i].ops == last->ops;
    entry = json_pack("{s:s, s:s}", "fault", "load", "rate", "none");
    if (last->on == NULL && last->until == NULL)
        json_object_set_new(
            entry, "at",
            smaller_duration(
                end_ns - MIN(last->duration_ns / 4, SMALLER_SILENCE_EARLY_NS)));
    else
        json_object_set_new(entry, "on",
                            json_pack("{s:s, s:s, s:i}", "fault",
                                      last->ops->name, "step", "healed", "nth",
                                      alike));
    json_object_set_new(entry, "duration", json_string("end"));
    return entry;
}

/* Triggers that begin to listen at different times get a track each. */
static json_t *
smaller_block(const struct plan *plan, unsigned repeat, bool is_last,
              bool silent)
{
    json_auto_t *tracks = json_array();
    json_t *track = json_pack("{s:s, s:[]}", "start_after", "0s", "faults");
    json_t *first = json_object_get(track, "faults");
    json_int_t trigger = 0, listen_ns = -1;
    size_t timed = 0;

    json_array_append_new(tracks, track);
    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];

        if (!is_last && strcmp(e->ops->name, "end-window") == 0)
            continue;
        if (e->on == NULL) {
            json_array_insert_new(first, timed++, smaller_entry(e, repeat));
            continue;
        }
        if (e->at_ns != listen_ns) {
            if (listen_ns >= 0)
                json_array_append_new(
                    tracks,
                    track = json_pack("{s:n, s:[]}", "start_after", "faults"));
            json_object_set_new(track, "start_after",
                                smaller_duration(listen_ns = e->at_ns));
        }
        if (!smaller_joins(json_object_get(track, "faults"), e, &trigger))
            json_array_append_new(json_object_get(track, "faults"),
                                  smaller_entry(e, repeat));
    }
    if (is_last && silent)
        json_array_append_new(first, smaller_silence(plan));
    return json_array_size(tracks) == 1
               ? json_incref(track)
               : json_pack("{s:s, s:O}", "start_after", "0s", "tracks", tracks);
}

static json_t *
smaller_schedule(const struct plan *plan, unsigned repeats, bool silent)
{
    json_t *schedule = json_pack(
        "{s:i, s:{s:i, s:i}, s:b, s:O*}", "max_concurrent",
        (int)plan->concurrent_max, "budget", "nodes_down",
        (int)plan->nodes_down_max, "durability", (int)plan->durability_max,
        "optional", true, "share_nodes", plan->share_nodes);
    json_t *phases = repeats > 1 ? json_array() : NULL;

    json_object_update(json_object_get(schedule, "budget"), plan->part_budgets);
    if (plan->beyond_budget)
        json_object_set_new(schedule, "beyond_budget", json_true());
    for (unsigned i = 0; phases != NULL && i < repeats; i++) {
        json_t *phase =
            json_pack("{s:o}", "length", smaller_duration(plan->window_ns));

        /* The silence fits the durations of repeat 0. */
        json_object_update_new(phase,
                               smaller_block(plan, silent ? repeats - 1 - i : i,
                                             i + 1 == repeats, silent));
        json_array_append_new(phases, phase);
    }
    json_object_update_new(
        schedule, phases == NULL ? smaller_block(plan, 0, true, silent)
                                 : json_pack("{s:s, s:o}", "start_after", "0s",
                                             "phases", phases));
    return schedule;
}

/* One with a file trigger does not count, since a node takes few of those. */
static bool
smaller_follows_fault(const struct plan_entry *e)
{
    return json_object_get(json_array_get(e->on, 0) ?: e->on, "fault") !=
               NULL &&
           json_object_get(trigger_last_link(e->on), "file") == NULL;
}

/* Crash points and episodes are repeated by their triggers, not in phases. So
 * are the faults that follow them, and a burst. */
static struct plan
smaller_revisit(const struct plan *once, unsigned times, bool burst)
{
    struct plan plan = smaller_empty(once);
    bool walks = smaller_walks(once);

    times = MIN(times, MAX(TRIGGER_LIMIT_MAX / MAX(once->entry_count, 1), 1));
    for (size_t i = 0; i < once->entry_count; i++) {
        const struct plan_entry *e = &once->entries[i];
        bool point = times > 1 && smaller_at_crash_point(e);
        bool episode = times > 1 && smaller_in_episode(e);
        bool follows = burst || (walks && smaller_follows_fault(e));

        for (unsigned k = point || episode || follows ? times : 1; k > 0; k--) {
            json_t *on = smaller_append(&plan, e)->on;

            if (point)
                json_object_set(on, "revisit", json_true());
            if (episode)
                json_object_set_new(
                    on, "repeats",
                    json_integer(MAX(json_get_int(on, "repeats"), 1) * times));
        }
    }
    return plan;
}

json_t *
smaller_scenario(const json_t *scenario, const struct plan *once,
                 const struct search_case *c)
{
    /* What a whole run must show, or is expected to, holds of no small one. */
    static const char *const others[] = {"evidence", "expect", "failure",
                                         "description", "nemesis"};
    json_t *small = json_deep_copy(scenario);
    json_t *workload = json_object_get(small, "workload");
    CLEANUP(plan_release)
    struct plan plan =
        smaller_revisit(once, search_times(c), c->strengths & STRENGTH_BURSTS);
    unsigned phases = plan.entry_count > once->entry_count ? 1 : c->repeats;

    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        json_object_del(small, others[i]);
    workload = json_is_string(workload) ? json_pack("{s:O}", "name", workload)
                                        : json_incref(workload);
    json_object_set_new(workload, "clients", json_integer(c->clients));
    json_object_set_new(small, "workload", workload);
    json_object_set_new(small, "nodes", json_integer(plan.node_count));
    json_object_set_new(small, "window",
                        smaller_duration(plan.window_ns * MAX(c->repeats, 1)));
    if (plan.entry_count > 0)
        json_object_set_new(
            small, "nemesis",
            smaller_schedule(&plan, phases, c->strengths & STRENGTH_SILENCE));
    return small;
}
