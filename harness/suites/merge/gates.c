/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a merged gate: the model's, with the rows of all parts. */
#include "config.h"

#include <string.h>

#include "devices/tracer/record.h"
#include "harness/suites/gate/gate.h"
#include "harness/suites/merge/merge-internal.h"

/* Leaves what holds for the whole gate. */
static void
gates_clear_share(struct gate_state *state)
{
    FOR_EACH (row, state->rows)
        gate_row_free(row);
    list_release(&state->rows.list);
    gate_state_clear_hunt(state);
    gate_state_clear_pending(state);
    state->plan.part = (struct part){0};
    state->plan.scope = state->plan.share.gate;
    state->spent_ns = 0;
    string_set(&state->stale, NULL);
}

/* Takes the row. That of a calibration comes back from the ledger, as do the
 * attempts of a doubled one. */
static void
gates_add_row(struct merge *m, const struct merge_part *p,
              struct gate_state *state, struct gate_row *row)
{
    struct gate_row *same = gate_state_row(state, row->number);

    if (same != NULL)
        same->shortened |= row->shortened;
    if (same != NULL || row->calibration) {
        gate_row_free(row);
        return;
    }
    FOR_EACH (attempt, row->attempts) {
        CLEANUP_FREE char *written = TAKE(attempt->bundle);

        string_set(&attempt->bundle,
                   leftovers_locate(p->dir, written, &m->arena));
    }
    LIST_ADD(state->rows, row);
}

static void
gates_add_part(struct merge *m, struct merge_part *p, struct gate_state *state)
{
    const struct gate_plan *plan = &p->gate->plan;

    FOR_EACH (row, p->gate->rows)
        gates_add_row(m, p, state, row);
    list_release(&p->gate->rows.list);
    state->seeds_differ |= strcmp(plan->seed, state->plan.seed) != 0;
    /* One failover shows that the system can fail over. */
    if (plan->calibration.measured && !plan->calibration.stalled)
        state->plan.calibration = plan->calibration;
    state->regressions_left_out =
        MAX(state->regressions_left_out, p->gate->regressions_left_out);
    state->spent_ns += p->gate->spent_ns;
    function_record_join(m->dir, p->dir);
}

static int
gates_compare_rows(const void *a, const void *b)
{
    const struct gate_row *const *x = a, *const *y = b;

    return ((*x)->number > (*y)->number) - ((*x)->number < (*y)->number);
}

int
merge_gates(struct merge *m, const char *hunt_dir, enum run_status *ret,
            struct error *err)
{
    const struct gate_options options = {.runner = m->options->runner,
                                         .as_json = m->options->as_json};
    struct gate_state *state = gate_state_load(m->model->dir, err);
    struct tracker tracker;

    if (state == NULL)
        return -1;
    gates_clear_share(state);
    MERGE_EACH_PART (p, m) {
        if (p->counts)
            gates_add_part(m, p, state);
    }
    list_sort(&state->rows.list, gates_compare_rows);
    if (!m->summary.incomplete &&
        (int64_t)state->rows.count != state->plan.share.rows)
        merge_note(m, PART_DAMAGED, "a part's gate.json lacks rows", NULL);
    if (hunt_dir != NULL) {
        state->hunt = xcalloc(1, sizeof(*state->hunt));
        *state->hunt =
            (struct gate_hunt){.directory = xstrdup(hunt_dir), .done = true};
    }
    if (m->options->known != NULL)
        string_set(&state->plan.known_file, m->options->known);
    string_set(&state->started_at, m->started_at);
    string_set(&state->ended_at, m->ended_at);
    state->plan.strict = m->strict;
    state->progress = GATE_FINISHED;
    state->merged = m->summary;
    tracker = merge_records(m);
    return gate_judge_merge(&options, m->dir, state, &tracker, ret, err);
}
