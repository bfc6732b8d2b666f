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
#include "harness/devices/datafs/board.h"
#include "harness/suites/shrink/smaller.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/schedule.h"

#define SMALLER_OPERATIONS 20

/* When the last of them has ended; of one that waits, when it waits no more. */
static json_int_t
smaller_end(const json_t *faults)
{
    json_int_t last = 0;
    json_t *fault;
    size_t i;

    json_array_foreach ((json_t *)faults, i, fault) {
        json_int_t begin = json_object_get(fault, "until_ms") != NULL
                               ? json_get_int(fault, "until_ms")
                               : json_get_int(fault, "at_ms");
        json_int_t end = begin + json_get_int(fault, "duration_ms");

        last = end > last ? end : last;
    }
    return last;
}

struct search_case
smaller_whole(const json_t *plan, unsigned clients)
{
    const json_t *faults = json_object_get(plan, "faults");
    json_int_t tail = json_get_int(plan, "window_ms") - smaller_end(faults);
    struct search_case whole = {
        .tail_ms =
            tail > SEARCH_TAIL_MIN_MS ? (uint32_t)tail : SEARCH_TAIL_MIN_MS,
        .nodes = (unsigned)json_get_int(plan, "nodes"),
        .clients = clients,
    };

    whole.ms = xcalloc(json_array_size(faults) + 1, sizeof(*whole.ms));
    for (size_t i = 0; i < json_array_size(faults); i++)
        whole.ms[i] =
            (uint32_t)json_get_int(json_array_get(faults, i), "duration_ms");
    return whole;
}

/* Whether a link, or a chain, names a fault that is not there, or only such as
 * wait for the trigger 'on' themselves. */
static bool
smaller_is_missing(const json_t *faults, const json_t *link, const json_t *on)
{
    const char *name = json_get_string(link, "fault");
    json_t *other;
    size_t i;

    json_array_foreach ((json_t *)link, i, other) {
        if (smaller_is_missing(faults, other, on))
            return true;
    }
    json_array_foreach ((json_t *)faults, i, other) {
        if ((json_get_is(other, "label", name) ||
             json_get_is(other, "fault", name)) &&
            !json_equal(json_object_get(other, "on"), on))
            return false;
    }
    return name != NULL;
}

/* A trigger that waits for a fault that was left out waits for some operations
 * instead, so that the first fault of a sequence can go without the others. One
 * that goes on to a file operation waits only for that. */
static void
smaller_mend(const json_t *faults, json_t *fault)
{
    json_t *on = json_object_get(fault, "on"),
           *until = json_object_get(fault, "until");
    const json_t *last = trigger_last_link(on);

    if (smaller_is_missing(faults, on, on))
        json_object_set_new(fault, "on",
                            json_object_get(last, "file") != NULL
                                ? json_deep_copy(last)
                                : json_pack("{s:s, s:i, s:O*}", "event", "ok",
                                            "nth", SMALLER_OPERATIONS, "limit",
                                            json_object_get(last, "limit")));
    if (smaller_is_missing(faults, until, NULL))
        json_object_del(fault, "until");
}

/* Of "STATE: CLASS after CONTEXT" the class is left. */
static void
smaller_loosen(json_t *on)
{
    const char *class = strstr(json_get_text(on, "crash_point"), ": ");
    const char *end = class == NULL ? NULL : board_context_of(class);

    if (class != NULL)
        json_object_set_new(on, "crash_point",
                            json_stringn(class + 2, (size_t)(end - class - 2 -
                                                             (*end != '\0'))));
}

/* The faults that are left, copied, with the durations of the case. */
static json_t *
smaller_faults(const json_t *plan, const struct search_case *c)
{
    json_t *left = json_array(), *fault;
    json_auto_t *unmended = NULL;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault) {
        json_t *copy;

        if (c->ms[i] == 0)
            continue;
        copy = json_deep_copy(fault);
        if (c->loose)
            smaller_loosen(json_object_get(copy, "on"));
        /* It may need a fault that was left out. */
        json_object_del(copy, "required");
        if (c->ms[i] != json_get_int(fault, "duration_ms"))
            json_object_del(copy, "to_end");
        json_object_set_new(copy, "duration_ms", json_integer(c->ms[i]));
        json_array_append_new(left, copy);
        json_object_set_new(copy, "id",
                            json_integer((json_int_t)json_array_size(left)));
    }
    unmended = json_deep_copy(left);
    json_array_foreach (left, i, fault)
        smaller_mend(unmended, fault);
    return left;
}

/* 'time' without the idle time before it; faults are in order of 'at_ms'. */
static json_int_t
smaller_time(const json_t *faults, json_int_t time, json_int_t gap)
{
    json_int_t busy_until = 0, cut = 0;
    json_t *fault;
    size_t i;

    json_array_foreach ((json_t *)faults, i, fault) {
        json_int_t at = json_get_int(fault, "at_ms");
        json_int_t end = at + json_get_int(fault, "duration_ms");

        if (at > time)
            break;
        if (at - busy_until > gap)
            cut += at - busy_until - gap;
        if (end > busy_until)
            busy_until = end;
    }
    if (time - busy_until > gap)
        cut += time - busy_until - gap;
    return time - cut;
}

static void
smaller_squeeze(json_t *faults, json_int_t gap)
{
    json_auto_t *before = json_deep_copy(faults);
    json_t *fault;
    size_t i;

    json_array_foreach (faults, i, fault) {
        json_t *until = json_object_get(fault, "until_ms");
        json_int_t at = smaller_time(before, json_get_int(fault, "at_ms"), gap);
        json_int_t end;

        json_object_set_new(fault, "at_ms", json_integer(at));
        if (until == NULL)
            continue;
        end = smaller_time(before, json_integer_value(until), gap);
        json_object_set_new(fault, "until_ms",
                            json_integer(end < at + gap ? at + gap : end));
    }
}

static void
smaller_cut_lead(json_t *faults, json_int_t lead_ms)
{
    json_t *fault;
    size_t i;

    json_array_foreach (faults, i, fault) {
        json_int_t at_ms = MAX(json_get_int(fault, "at_ms") - lead_ms, 0);

        json_object_set_new(fault, "at_ms", json_integer(at_ms));
        if (json_object_get(fault, "until_ms") != NULL)
            json_object_set_new(
                fault, "until_ms",
                json_integer(
                    MAX(json_get_int(fault, "until_ms") - lead_ms, at_ms)));
    }
}

void
smaller_set_nodes(json_t *plan, unsigned nodes)
{
    if (json_get_int(plan, "nodes_down_max") > nodes)
        json_object_set_new(plan, "nodes_down_max", json_integer(nodes));
    if (json_get_int(plan, "durability_max") > (nodes - 1) / 2 &&
        !json_get_bool(plan, "beyond_budget"))
        json_object_set_new(plan, "durability_max",
                            json_integer((nodes - 1) / 2));
    json_object_set_new(plan, "nodes", json_integer(nodes));
}

json_t *
smaller_plan(const json_t *plan, const struct search_case *c, struct error *err)
{
    json_t *small = json_copy((json_t *)plan);
    json_t *faults = smaller_faults(plan, c);
    struct plan checked = {0};
    json_int_t window;

    smaller_cut_lead(faults, c->lead_ms);
    if (c->gap_ms != SEARCH_GAP_WHOLE)
        smaller_squeeze(faults, c->gap_ms);
    window = smaller_end(faults) + c->tail_ms;
    window = MIN(window, json_get_int(plan, "window_ms") - c->lead_ms);
    json_object_set_new(small, "window_ms", json_integer(window));
    json_object_set_new(small, "faults", faults);
    if (c->nodes != json_get_int(plan, "nodes"))
        smaller_set_nodes(small, c->nodes);
    if (plan_from_json(small, &checked, err) < 0) {
        json_decref(small);
        return NULL;
    }
    plan_release(&checked);
    return small;
}

/* ---- a scenario ---- */

static json_t *
smaller_duration(json_int_t ms)
{
    return ms % 1000 == 0 ? json_sprintf("%llds", (long long)ms / 1000)
                          : json_sprintf("%lldms", (long long)ms);
}

/* Faults that wait for the same events are one entry. */
static bool
smaller_joins(json_t *entries, const json_t *fault, json_int_t *trigger)
{
    json_t *last = json_array_get(entries, json_array_size(entries) - 1);
    json_int_t number = json_get_int(fault, "trigger");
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
        json_object_set_new(last, "after", smaller_duration(late_ms));
    return copy;
}

/* Each repeat has other delays: the first one's as they are, then some percent
 * more or less. */
static json_t *
smaller_entry(const json_t *fault, unsigned repeat)
{
    static const json_int_t percents[] = {100, 100, 80, 100, 65, 90};
    json_int_t late_ms = repeat % 2 * 10 * repeat;
    json_t *entry =
        json_pack("{s:O, s:O}", "fault", json_object_get(fault, "fault"),
                  "target", json_object_get(fault, "target"));
    json_t *on = json_object_get(fault, "on");

    json_object_update(entry, json_object_get(fault, "params"));
    if (on == NULL)
        json_object_set_new(entry, "at",
                            smaller_duration(json_get_int(fault, "at_ms")));
    else
        json_object_set_new(entry, "on", smaller_trigger(on, late_ms));
    json_object_set_new(
        entry, "duration",
        json_get_bool(fault, "to_end")
            ? json_string("end")
            : smaller_duration(
                  MAX(1, json_get_int(fault, "duration_ms") *
                             percents[repeat % ARRAY_LEN(percents)] / 100)));
    json_object_set(entry, "until", json_object_get(fault, "until"));
    if (json_object_get(fault, "wait_ms") != NULL)
        json_object_set_new(entry, "wait",
                            smaller_duration(json_get_int(fault, "wait_ms")));
    json_object_set(entry, "label", json_object_get(fault, "label"));
    if (fault_find(json_get_text(fault, "fault")) == NULL)
        json_object_del(entry, "target"); /* a control */
    return entry;
}

/* Triggers that begin to listen at different times get a track each. */
static json_t *
smaller_block(const json_t *plan, unsigned repeat)
{
    json_auto_t *tracks = json_array();
    json_t *track = json_pack("{s:s, s:[]}", "start_after", "0s", "faults"),
           *fault;
    json_t *first = json_object_get(track, "faults");
    json_int_t trigger = 0, listen_ms = -1;
    size_t i, timed = 0;

    json_array_append_new(tracks, track);
    json_array_foreach (json_object_get(plan, "faults"), i, fault) {
        json_int_t at_ms = json_get_int(fault, "at_ms");

        if (json_object_get(fault, "on") == NULL) {
            json_array_insert_new(first, timed++, smaller_entry(fault, repeat));
            continue;
        }
        if (at_ms != listen_ms) {
            if (listen_ms >= 0)
                json_array_append_new(
                    tracks,
                    track = json_pack("{s:n, s:[]}", "start_after", "faults"));
            json_object_set_new(track, "start_after",
                                smaller_duration(listen_ms = at_ms));
        }
        if (!smaller_joins(json_object_get(track, "faults"), fault, &trigger))
            json_array_append_new(json_object_get(track, "faults"),
                                  smaller_entry(fault, repeat));
    }
    return json_array_size(tracks) == 1
               ? json_incref(track)
               : json_pack("{s:s, s:O}", "start_after", "0s", "tracks", tracks);
}

static json_t *
smaller_schedule(const json_t *plan, unsigned repeats)
{
    json_t *schedule = json_pack(
        "{s:O, s:{s:O}, s:b, s:O*}", "max_concurrent",
        json_object_get(plan, "max_concurrent"), "budget", "nodes_down",
        json_object_get(plan, "nodes_down_max"), "optional", true,
        "share_nodes", json_object_get(plan, "share_nodes"));
    json_t *phases = repeats > 1 ? json_array() : NULL;

    json_object_set(json_object_get(schedule, "budget"), "durability",
                    json_object_get(plan, "durability_max"));
    json_object_update(json_object_get(schedule, "budget"),
                       json_object_get(plan, "budget"));
    if (json_get_bool(plan, "beyond_budget"))
        json_object_set_new(schedule, "beyond_budget", json_true());
    for (unsigned i = 0; phases != NULL && i < repeats; i++) {
        json_t *phase =
            json_pack("{s:o}", "length",
                      smaller_duration(json_get_int(plan, "window_ms")));

        json_object_update_new(phase, smaller_block(plan, i));
        json_array_append_new(phases, phase);
    }
    json_object_update_new(
        schedule, phases == NULL ? smaller_block(plan, 0)
                                 : json_pack("{s:s, s:o}", "start_after", "0s",
                                             "phases", phases));
    return schedule;
}

/* Crash points and episodes are repeated by their triggers, not in phases.
 * Returns whether the plan has any. */
static bool
smaller_revisit(json_t *plan, unsigned times)
{
    json_t *all = json_array(), *fault;
    bool any = false;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault) {
        json_t *on = json_object_get(fault, "on");
        bool point = json_object_get(on, "crash_point") != NULL;
        bool episode = json_object_get(on, "episode") != NULL;

        if (point)
            json_object_set(on, "revisit", json_true());
        if (episode)
            json_object_set_new(
                on, "repeats",
                json_integer(MAX(json_get_int(on, "repeats"), 1) * times));
        for (unsigned k = point || episode ? times : 1; k > 0; k--)
            json_array_append(all, fault);
        any |= point || episode;
    }
    json_object_set_new(plan, "faults", all);
    return any;
}

json_t *
smaller_scenario(const json_t *scenario, const json_t *once,
                 const struct search_case *c)
{
    /* What a whole run must show, or is expected to, holds of no small one. */
    static const char *const others[] = {"evidence", "expect", "failure",
                                         "description", "nemesis"};
    json_t *small = json_deep_copy(scenario);
    json_t *workload = json_object_get(small, "workload");
    json_auto_t *plan = json_deep_copy(once);
    unsigned times = search_times(c);
    unsigned phases =
        times > 1 && smaller_revisit(plan, times) ? 1 : c->repeats;

    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        json_object_del(small, others[i]);
    workload = json_is_string(workload) ? json_pack("{s:O}", "name", workload)
                                        : json_incref(workload);
    json_object_set_new(workload, "clients", json_integer(c->clients));
    json_object_set_new(small, "workload", workload);
    json_object_set(small, "nodes", json_object_get(plan, "nodes"));
    json_object_set_new(
        small, "window",
        smaller_duration(json_get_int(plan, "window_ms") * MAX(c->repeats, 1)));
    if (json_array_size(json_object_get(plan, "faults")) > 0)
        json_object_set_new(small, "nemesis", smaller_schedule(plan, phases));
    return small;
}
