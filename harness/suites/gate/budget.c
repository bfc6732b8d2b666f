/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/clock.h"
#include "base/json-get.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/jobs/lanes-auto.h"

#define BUDGET_OVERHEAD_NS (10 * NS_PER_S) /* before anything is known */

int64_t
budget_overhead_ns(const json_t *state)
{
    int64_t sum_ns =
        json_get_int(json_object_get(state, "calibration"), "overhead_ns");
    int64_t count = sum_ns > 0;
    json_t *row;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, row) {
        int64_t ns = json_get_int(gate_row_attempt(row), "seconds") * NS_PER_S -
                     json_get_int(row, "window_ns");

        if (gate_row_is(row, "done") && ns >= 0) {
            sum_ns += ns + NS_PER_S; /* "seconds" is rounded down */
            count++;
        }
    }
    return count == 0 ? BUDGET_OVERHEAD_NS : sum_ns / count;
}

static int64_t
budget_min_ns(const json_t *row)
{
    int64_t min_ns = json_get_int(row, "min_window_ns");
    int64_t window_ns = json_get_int(row, "window_ns");

    return min_ns > 0 && min_ns < window_ns ? min_ns : window_ns;
}

/* The share of what lies between the least and the full windows that fits. */
static double
budget_share(const json_t *state, const struct budget_time *t,
             int64_t overhead_ns)
{
    double free_ns = (double)t->left_ns * t->lanes - (double)t->booked_ns;
    double wanted_ns = 0;
    json_t *row;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, row) {
        if (!gate_row_is(row, "waiting"))
            continue;
        /* A second in reserve keeps the last row from being left out. */
        free_ns -= (double)(budget_min_ns(row) + overhead_ns + NS_PER_S);
        wanted_ns +=
            (double)(json_get_int(row, "window_ns") - budget_min_ns(row));
    }
    /* Lanes do not end at the same moment. */
    if (t->lanes > 1)
        free_ns -= 0.1 * (double)t->left_ns * t->lanes;
    return free_ns <= 0 ? 0 : free_ns >= wanted_ns ? 1 : free_ns / wanted_ns;
}

/* Without its canary a workload can prove nothing. */
static bool
budget_lacks_canary(const json_t *state, const json_t *row)
{
    bool left_out = false, kept = false;
    json_t *other;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, other) {
        if (json_get_string(other, "canary") == NULL ||
            !json_get_is(other, "workload", json_get_text(row, "workload")))
            continue;
        left_out |= gate_row_is(other, "skipped");
        kept |= gate_row_is(other, "running") || gate_row_is(other, "done");
    }
    return left_out && !kept;
}

bool
budget_fit(const json_t *state, json_t *row, const struct budget_time *t)
{
    int64_t overhead_ns = budget_overhead_ns(state);
    int64_t full_ns = json_get_int(row, "window_ns");
    int64_t min_ns = budget_min_ns(row), most_ns = t->left_ns - overhead_ns;
    int64_t window_ns = min_ns + (int64_t)(budget_share(state, t, overhead_ns) *
                                           (double)(full_ns - min_ns));

    if (most_ns < min_ns || budget_lacks_canary(state, row)) {
        gate_row_skip(row, GATE_LEFT_OUT, "the budget has no time for it");
        return false;
    }
    window_ns = window_ns > most_ns ? most_ns : window_ns;
    if (window_ns < full_ns) {
        window_ns -= (window_ns - min_ns) % NS_PER_S;
        json_object_set_new(row, "window_ns", json_integer(window_ns));
        json_object_set_new(row, "shortened", json_true());
    }
    return true;
}

int64_t
budget_simulate(const json_t *state, int64_t budget_ns, unsigned lanes)
{
    int64_t ends_ns[LANES_MAX] = {0}, last_ns = 0;
    json_auto_t *started = json_array();
    json_t *row;
    size_t i;

    while ((row = gate_state_next(state)) != NULL) {
        struct budget_time t = {.lanes = lanes};
        int64_t *free_ns = ends_ns;

        for (unsigned k = 0; k < lanes; k++)
            free_ns = ends_ns[k] < *free_ns ? &ends_ns[k] : free_ns;
        for (unsigned k = 0; k < lanes; k++)
            t.booked_ns += ends_ns[k] - *free_ns;
        t.left_ns = budget_ns - *free_ns;
        if (budget_ns > 0 && !budget_fit(state, row, &t))
            continue;
        *free_ns += json_get_int(row, "window_ns") + budget_overhead_ns(state);
        last_ns = *free_ns > last_ns ? *free_ns : last_ns;
        json_object_set_new(row, "state", json_string("running"));
        json_array_append(started, row);
    }
    json_array_foreach (started, i, row)
        json_object_set_new(row, "state", json_string("waiting"));
    return last_ns;
}

void
budget_reopen(const json_t *state)
{
    json_t *row;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, row) {
        json_object_del(row, "no_retry");
        if (!json_get_is(row, "skipped", GATE_LEFT_OUT))
            continue;
        json_object_del(row, "skipped");
        json_object_set_new(row, "blocked", json_null());
        json_object_set_new(row, "state", json_string("waiting"));
    }
}
