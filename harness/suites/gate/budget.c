/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/json-get.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/rows/reboots.h"
#include "harness/suites/rows/row-order.h"
#include "harness/suites/rows/sharing.h"
#include "workloads/api.h"

#define BUDGET_OVERHEAD_NS (10 * NS_PER_S) /* before anything is known */
#define BUDGET_REPLAYS_NS                                                      \
    (10 * NS_PER_S)            /* of an API's harmless differences             \
                                */
#define BUDGET_PACED_SPEEDUP 2 /* of a row that ends on evidence */

static int64_t
budget_min_ns(const struct gate_row *row)
{
    int64_t min_ns = row->min_window_ns;
    int64_t window_ns = row->window_ns;

    return min_ns > 0 && min_ns < window_ns ? min_ns : window_ns;
}

static void
budget_calibrate_row(struct gate_row *row, const struct subject *s,
                     const struct calibration *c)
{
    int64_t min_ns = budget_min_ns(row);
    int64_t spare_s = (row->window_ns - min_ns) / NS_PER_S;
    int64_t full_ns =
        reboots_delay_ns(s, row->definition, row->window_ns, c->boot_ns);

    row->setup_ns = c->overhead_ns;
    row->boots_ns = reboots_delay_ns(s, row->definition, min_ns, c->boot_ns);
    row->boots_per_s_ns =
        spare_s == 0 ? 0 : MAX(full_ns - row->boots_ns, 0) / spare_s;
}

void
budget_calibrate(struct gate_state *state, const struct subjects *all)
{
    state->plan.calibration = subjects_calibration(all);
    for (size_t i = 0; i < all->count; i++)
        sharing_form_groups(state, &all->items[i], &all->calibrations[i]);
    FOR_EACH (row, state->rows)
        for (size_t i = 0; i < all->count; i++)
            if ((all->items[i].provider->traits & NODE_MACHINE) != 0 &&
                string_is(row->provider, all->items[i].provider->name))
                budget_calibrate_row(row, &all->items[i],
                                     &all->calibrations[i]);
}

/* The workload "api" repeats a row's restarts after the window. */
static int64_t
budget_rests_ns(const struct gate_row *row, int64_t window_ns)
{
    return row->faults && string_is(row->workload, workload_api_ops.name)
               ? window_ns / API_WINDOW_PARTS + BUDGET_REPLAYS_NS
               : 0;
}

/* Returns the window with the boots and the rests that extend it. */
static int64_t
budget_extended_ns(const struct gate_row *row, int64_t window_ns)
{
    return window_ns + budget_rests_ns(row, window_ns) + row->boots_ns +
           (window_ns - budget_min_ns(row)) / NS_PER_S * row->boots_per_s_ns;
}

/* Counts the runs on the provider of 'like', or with NULL on any. */
static int64_t
budget_setup_ns(const struct gate_state *state, const struct gate_row *like)
{
    int64_t sum_ns = like != NULL && like->setup_ns > 0
                         ? like->setup_ns
                         : state->plan.calibration.overhead_ns;
    int64_t count = sum_ns > 0;

    FOR_EACH (row, state->rows) {
        int64_t ns = gate_row_attempt(row)->seconds * NS_PER_S -
                     budget_extended_ns(row, row->window_ns);

        if (row->state == ROW_DONE && ns >= 0 &&
            (like == NULL || string_is(row->provider, like->provider))) {
            sum_ns += ns + NS_PER_S; /* "seconds" is rounded down */
            count++;
        }
    }
    return count == 0 ? BUDGET_OVERHEAD_NS : sum_ns / count;
}

int64_t
budget_overhead_ns(const struct gate_state *state)
{
    return budget_setup_ns(state, NULL);
}

int64_t
budget_row_ns(const struct gate_state *state, const struct gate_row *row)
{
    return budget_extended_ns(row, row->window_ns) +
           budget_setup_ns(state, row);
}

/* The share of what lies between the least and the full windows that fits. */
static double
budget_share(const struct gate_state *state, const struct budget_time *t)
{
    double free_ns = (double)t->left_ns * t->lanes - (double)t->booked_ns;
    double wanted_ns = 0;
    const char *provider = NULL;
    int64_t setup_ns = 0;

    FOR_EACH (row, state->rows) {
        int64_t least_ns = budget_extended_ns(row, budget_min_ns(row));

        if (row->state != ROW_WAITING || sharing_is_guest(state, row) ||
            (t->beside && row->waits))
            continue;
        if (provider == NULL || !string_is(row->provider, provider))
            setup_ns = budget_setup_ns(state, row);
        provider = row->provider;
        /* A second in reserve keeps the last row from being left out. */
        free_ns -= (double)(least_ns + setup_ns + NS_PER_S);
        wanted_ns +=
            (double)(budget_extended_ns(row, row->window_ns) - least_ns);
    }
    /* Lanes do not end at the same moment. */
    if (t->lanes > 1)
        free_ns -= 0.1 * (double)t->left_ns * t->lanes;
    return free_ns <= 0 ? 0 : free_ns >= wanted_ns ? 1 : free_ns / wanted_ns;
}

/* Without its canary a workload can prove nothing. */
static bool
budget_lacks_canary(const struct gate_state *state, const struct gate_row *row)
{
    bool left_out = false, kept = false;

    FOR_EACH (other, state->rows) {
        if (other->canary == NULL ||
            strcmp(other->workload, row->workload) != 0)
            continue;
        left_out |= other->state == ROW_SKIPPED;
        kept |= other->state == ROW_RUNNING || other->state == ROW_DONE;
    }
    return left_out && !kept;
}

bool
budget_fit(const struct gate_state *state, struct gate_row *row,
           const struct budget_time *t)
{
    int64_t full_ns = row->window_ns, min_ns = budget_min_ns(row);
    int64_t spare_ns = t->left_ns - budget_setup_ns(state, row) -
                       budget_extended_ns(row, min_ns);
    double stretch = (double)(budget_extended_ns(row, min_ns + NS_PER_S) -
                              budget_extended_ns(row, min_ns)) /
                     (double)NS_PER_S;
    int64_t most_ns = min_ns + (int64_t)((double)spare_ns / stretch);
    double share = t->beside && row->waits ? 1 : budget_share(state, t);
    int64_t window_ns = min_ns + (int64_t)(share * (double)(full_ns - min_ns));

    if (spare_ns < 0 || budget_lacks_canary(state, row)) {
        gate_row_skip(row, SKIP_LEFT_OUT, "the budget has no time for it");
        return false;
    }
    window_ns = window_ns > most_ns ? most_ns : window_ns;
    if (window_ns < full_ns) {
        window_ns -= (window_ns - min_ns) % NS_PER_S;
        row->window_ns = window_ns;
        row->shortened |= !row->doubled || window_ns < full_ns / 2;
    }
    return true;
}

/* Only a release needs each directed trial and each repetition, and their whole
 * windows. */
static bool
budget_is_needed(const struct gate_state *state, const struct gate_row *row,
                 struct strings *seen)
{
    bool first = strings_add(seen, row->scenario);

    return row->blocking && !sharing_is_guest(state, row) &&
           (row->state == ROW_WAITING ? gate_row_is_untried(row)
                                      : row->skipped == SKIP_LEFT_OUT) &&
           (state->plan.scope.release || (first && !gate_row_only_adds(row)));
}

int64_t
budget_least_ns(const struct gate_state *state, unsigned lanes, bool beside)
{
    CLEANUP(strings_release) struct strings seen = {0};
    int64_t sum_ns = 0, longest_ns = 0, setup_ns = budget_overhead_ns(state);

    /* An assumed set-up is no lower bound. */
    if (!state->plan.calibration.measured)
        setup_ns = 0;
    FOR_EACH (row, state->rows) {
        int64_t ns = state->plan.scope.release && row->skipped == SKIP_NONE
                         ? row->window_ns
                         : budget_min_ns(row);

        if (!budget_is_needed(state, row, &seen))
            continue;
        longest_ns = MAX(longest_ns, budget_extended_ns(row, ns) + setup_ns);
        if (json_get_bool(row->definition, SCENARIO_PACED_KEY))
            ns /= BUDGET_PACED_SPEEDUP;
        if (!beside || !row->waits)
            sum_ns += ns + budget_rests_ns(row, ns) + row->boots_ns + setup_ns;
    }
    return MAX(longest_ns, sum_ns / lanes);
}

int64_t
budget_simulate(struct gate_state *state, int64_t budget_ns, unsigned lanes)
{
    int64_t ends_ns[LANES_MAX] = {0}, last_ns = 0;
    const struct row_order order = {.lanes = lanes,
                                    .has_budget = budget_ns > 0};
    struct gate_row *row;

    while ((row = row_order_next(state, &order)) != NULL) {
        CLEANUP(gate_rows_release)
        struct gate_rows rows = sharing_find_rows(state, row);
        struct budget_time t = {.lanes = lanes};
        int64_t *free_ns = ends_ns;

        for (unsigned k = 0; k < lanes; k++)
            free_ns = ends_ns[k] < *free_ns ? &ends_ns[k] : free_ns;
        for (unsigned k = 0; k < lanes; k++)
            t.booked_ns += ends_ns[k] - *free_ns;
        t.left_ns = budget_ns - *free_ns;
        if (budget_ns > 0 && !budget_fit(state, row, &t))
            continue;
        *free_ns += budget_row_ns(state, row);
        last_ns = *free_ns > last_ns ? *free_ns : last_ns;
        sharing_copy_window(&rows);
        FOR_EACH (one, rows)
            one->state = ROW_RUNNING;
    }
    FOR_EACH (started, state->rows)
        if (started->state == ROW_RUNNING)
            started->state = ROW_WAITING;
    return last_ns;
}

int64_t
budget_simulate_beside(struct gate_state *state, unsigned lanes)
{
    int64_t longest_ns = 0, others_ns;

    FOR_EACH (row, state->rows) {
        if (!row->waits || row->state != ROW_WAITING)
            continue;
        longest_ns = MAX(longest_ns, budget_row_ns(state, row));
        row->state = ROW_RUNNING; /* until the simulation has ended */
    }
    others_ns = budget_simulate(state, 0, lanes);
    return MAX(longest_ns, others_ns);
}

void
budget_reopen(struct gate_state *state)
{

    FOR_EACH (row, state->rows) {
        row->no_retry = false;
        if (row->skipped != SKIP_LEFT_OUT)
            continue;
        row->skipped = SKIP_NONE;
        string_set(&row->blocked, NULL);
        row->state = ROW_WAITING;
    }
}
