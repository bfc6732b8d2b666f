/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "harness/run/directed/table.h"
#include "harness/suites/rows/row-order.h"
#include "harness/suites/rows/sharing.h"

/* A shorter row delays the end too little to overtake more important ones. */
#define ORDER_LONG_NS (20 * NS_PER_S)
/* Directed rows may pass so much faster than their windows say: they end on
 * evidence, and are cheap enough for more lanes. */
#define ORDER_DIRECTED_SPEEDUP 3

bool
row_order_is_depth(const struct gate_row *row)
{
    const struct directed_trial *t = directed_find(row->source);

    return t != NULL ? (t->traits & DIRECTED_BASIC) == 0
                     : row->waits && gate_row_only_adds(row);
}

static struct gate_row *
order_for_budget(const struct gate_state *state, const struct counts *left_out)
{
    struct gate_row *best = NULL;

    FOR_EACH (row, state->rows) {
        if (row->state != ROW_WAITING)
            continue;
        if (!row_order_is_depth(row))
            return row;
        if (best == NULL || counts_get(left_out, row->scenario) >
                                counts_get(left_out, best->scenario))
            best = row;
    }
    return best;
}

static struct gate_row *
order_for_lanes(const struct gate_state *state, unsigned lanes)
{
    struct gate_row *first = gate_state_next(state), *longest = first;
    int64_t sum_ns = 0, others = lanes - 1;

    FOR_EACH (row, state->rows) {
        if (row->state != ROW_WAITING || sharing_is_guest(state, row))
            continue;
        sum_ns += row->window_ns;
        longest = row->window_ns > longest->window_ns ? row : longest;
    }
    if (first != NULL && first->source != NULL)
        others = lanes * ORDER_DIRECTED_SPEEDUP;
    /* The other lanes would be done with the rest before it ends, or soon. */
    return longest != first && longest->window_ns >= ORDER_LONG_NS &&
                   others * longest->window_ns >=
                       sum_ns - longest->window_ns - first->window_ns
               ? longest
               : first;
}

struct gate_row *
row_order_next(const struct gate_state *state, const struct row_order *o)
{
    FOR_EACH (row, state->rows)
        if (o->has_spare_lane && row->waits && row->state == ROW_WAITING)
            return row;
    if (state->plan.calibration.scale_ns == 0)
        return gate_state_next(state);
    if (o->has_budget)
        return order_for_budget(state,
                                o->nights_left_out ?: &(struct counts){0});
    return o->lanes > 1 ? order_for_lanes(state, o->lanes)
                        : gate_state_next(state);
}
