/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Idle time is cut by a map from old to new times: a time moves forward by all
 * that was cut before it.  A fault that waits for an event is no reason to keep
 * idle time; it waits until the map of its end.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "harness/shrink/smaller.h"
#include "nemesis/plan/schedule.h"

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

/* The faults that are left, copied, with the durations of the case. */
static json_t *
smaller_faults(const json_t *plan, const struct search_case *c)
{
    json_t *left = json_array(), *fault;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault) {
        json_t *copy;

        if (c->ms[i] == 0)
            continue;
        copy = json_deep_copy(fault);
        /* It may need a fault that was left out. */
        json_object_del(copy, "required");
        if (c->ms[i] != json_get_int(fault, "duration_ms"))
            json_object_del(copy, "to_end");
        json_object_set_new(copy, "duration_ms", json_integer(c->ms[i]));
        json_array_append_new(left, copy);
        json_object_set_new(copy, "id",
                            json_integer((json_int_t)json_array_size(left)));
    }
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

    if (c->gap_ms != SEARCH_GAP_WHOLE)
        smaller_squeeze(faults, c->gap_ms);
    window = smaller_end(faults) + c->tail_ms;
    if (c->gap_ms == SEARCH_GAP_WHOLE &&
        window > json_get_int(plan, "window_ms"))
        window = json_get_int(plan, "window_ms");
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
                        json_integer(json_get_int(on, "limit") + 1));
    return true;
}

static json_t *
smaller_entry(const json_t *fault)
{
    json_t *entry =
        json_pack("{s:O, s:O}", "fault", json_object_get(fault, "fault"),
                  "target", json_object_get(fault, "target"));
    json_t *on = json_object_get(fault, "on");

    if (on == NULL) {
        json_object_set_new(
            entry, "at",
            json_sprintf("%lldms", (long long)json_get_int(fault, "at_ms")));
    } else {
        on = json_deep_copy(on);
        json_object_set_new(trigger_last_link(on), "limit", json_integer(1));
        json_object_set_new(entry, "on", on);
    }
    json_object_set_new(
        entry, "duration",
        json_sprintf("%lldms", (long long)json_get_int(fault, "duration_ms")));
    if (json_get_bool(fault, "to_end"))
        json_object_set_new(entry, "duration", json_string("end"));
    if (json_object_get(fault, "wait_ms") != NULL)
        json_object_set_new(
            entry, "wait",
            json_sprintf("%lldms", (long long)json_get_int(fault, "wait_ms")));
    json_object_set(entry, "label", json_object_get(fault, "label"));
    json_object_set(entry, "until", json_object_get(fault, "until"));
    json_object_update(entry, json_object_get(fault, "params"));
    return entry;
}

/* Whether it waits for a fault that was left out, and so never starts. */
static bool
smaller_is_orphan(const json_t *plan, const json_t *fault)
{
    const char *name = json_get_string(json_object_get(fault, "on"), "fault");
    json_t *other;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, other) {
        if (json_get_is(other, "label", name) ||
            json_get_is(other, "fault", name))
            return false;
    }
    return name != NULL;
}

static json_t *
smaller_schedule(const json_t *plan)
{
    json_t *entries = json_array(), *fault, *schedule;
    json_int_t trigger = 0, listen_ms = -1;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault) {
        if (listen_ms < 0 && json_object_get(fault, "on") != NULL)
            listen_ms = json_get_int(fault, "at_ms");
        if (!smaller_is_orphan(plan, fault) &&
            !smaller_joins(entries, fault, &trigger))
            json_array_append_new(entries, smaller_entry(fault));
    }
    schedule = json_pack("{s:O, s:{s:O, s:O}, s:o}", "max_concurrent",
                         json_object_get(plan, "max_concurrent"), "budget",
                         "nodes_down", json_object_get(plan, "nodes_down_max"),
                         "durability", json_object_get(plan, "durability_max"),
                         "faults", entries);
    json_object_update(json_object_get(schedule, "budget"),
                       json_object_get(plan, "budget"));
    json_object_set_new(schedule, "optional", json_true());
    if (listen_ms >= 0)
        json_object_set_new(schedule, "start_after",
                            json_sprintf("%lldms", (long long)listen_ms));
    if (json_get_bool(plan, "beyond_budget"))
        json_object_set_new(schedule, "beyond_budget", json_true());
    if (json_object_get(plan, "share_nodes") != NULL)
        json_object_set(schedule, "share_nodes",
                        json_object_get(plan, "share_nodes"));
    return schedule;
}

json_t *
smaller_scenario(const json_t *scenario, const json_t *plan, unsigned clients)
{
    /* What a whole run must show, or is expected to, holds of no small one. */
    static const char *const others[] = {"evidence", "expect", "failure"};
    json_t *small = json_deep_copy(scenario);
    json_t *workload = json_object_get(small, "workload");

    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        json_object_del(small, others[i]);
    json_object_set_new(
        small, "description",
        json_sprintf("What is left of %s, and shows its failure.",
                     json_get_string(scenario, "id")));
    workload = json_is_string(workload) ? json_pack("{s:O}", "name", workload)
                                        : json_incref(workload);
    json_object_set_new(workload, "clients", json_integer(clients));
    json_object_set_new(small, "workload", workload);
    json_object_set(small, "nodes", json_object_get(plan, "nodes"));
    json_object_set_new(
        small, "window",
        json_sprintf("%lldms", (long long)json_get_int(plan, "window_ms")));
    json_object_set_new(small, "nemesis", smaller_schedule(plan));
    return small;
}
