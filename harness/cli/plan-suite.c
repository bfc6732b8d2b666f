/* SPDX-License-Identifier: Apache-2.0 */
/* The rows go through a gate's state, so a budget fits them as a gate would. */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/file.h"
#include "base/log.h"
#include "base/output.h"
#include "base/print.h"
#include "base/text/quantity.h"
#include "harness/cli/plan-suite.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/gate/suite-file.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/unproven.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/promises.h"
#include "harness/suites/rows/providers/list.h"
#include "harness/suites/rows/providers/subjects.h"
#include "harness/suites/rows/state.h"
#include "harness/suites/tracking/retests.h"

static const char *
plan_row_state(const struct gate_row *row)
{
    if (row->state == ROW_SKIPPED)
        return "SKIPPED";
    return row->state == ROW_BLOCKED ? "BLOCKED" : "RUNNABLE";
}

static void
plan_print_json(const struct gate_state *state)
{
    json_auto_t *rows = json_array();

    FOR_EACH (row, state->rows) {
        /* The oldest released schema has no third state. */
        const char *word = row->skipped == SKIP_NOT_AVAILABLE
                               ? "BLOCKED"
                               : plan_row_state(row);
        const char *skipped =
            row->skipped == SKIP_NONE ? NULL : row_skip_names[row->skipped];

        json_array_append_new(
            rows,
            json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:s?, s:I, s:b, s:b, "
                      "s:b, s:s*, s:s*, s:s*}",
                      "state", word, "reason", row->blocked ?: "", "scenario",
                      row->scenario, "system", row->system, "workload",
                      row->workload, "provider", row->provider, "bug", row->bug,
                      "window_ns", (json_int_t)row->window_ns, "shortened",
                      row->shortened, "blocking", row->blocking, "faults",
                      row->faults, "class", row->class, "canary", row->canary,
                      "skipped", skipped));
    }
    print_json(stdout, rows);
}

static void
plan_print_row(const struct gate_row *row)
{
    printf("%-40s %-8s %-9s %6llds  %s", row->scenario, row->system,
           row->provider, (long long)(row->window_ns / NS_PER_S),
           plan_row_state(row));
    if (row->state == ROW_SKIPPED)
        printf("(%s: %s)", row_skip_names[row->skipped], row->blocked);
    else if (row->state == ROW_BLOCKED)
        printf("(%s)", row->blocked);
    if (row->bug != NULL)
        printf("  bug %s", row->bug);
    printf("%s%s%s\n", row->canary == NULL ? "" : "  must be detected",
           row->blocking ? "" : "  not blocking",
           row->shortened ? "  short window" : "");
}

static long long
plan_minutes(int64_t ns)
{
    return (long long)(ns / NS_PER_S + 59) / 60;
}

static void
plan_print_automatic(struct gate_state *state, int64_t retests_ns)
{
    bool local = gate_state_is_local(state);
    struct lanes_auto l;

    lanes_auto_init(&l, NULL, 0);
    lanes_auto_begin(&l, !local);
    printf("A gate chooses its lanes. If this host is idle, expect about %u, "
           "and %lld min%s.\n",
           l.allowed,
           plan_minutes((local ? budget_simulate_beside(state, l.allowed)
                               : budget_simulate(state, 0, l.allowed)) +
                        retests_ns / l.allowed),
           retests_ns > 0 ? " in all" : "");
}

static void
plan_print_text(struct gate_state *state, const char *basis, int64_t total_ns,
                unsigned lanes, bool automatic)
{
    CLEANUP(buf_release) struct buf gaps = {.max = GATE_REPORT_BYTES_MAX};
    int64_t blocked_ns = 0,
            retests_ns = retests_estimate_ns(output_directory(NULL), state);

    printf("%-40s %-8s %-9s %7s  %s\n", "SCENARIO", "SYSTEM", "PROVIDER",
           "WINDOW", "STATE");
    FOR_EACH (row, state->rows)
        plan_print_row(row);
    promises_put_not_tested(&gaps, state, "not tested: ", true);
    fputs(buf_text(&gaps), stdout);
    if (basis != NULL)
        printf("\n%s", basis);
    printf("\nThe rows take about %lld min in %u %s.\n", plan_minutes(total_ns),
           lanes, lanes == 1 ? "lane" : "lanes");
    if (retests_ns > 0)
        printf("Retests of open findings add up to %lld min, but at most a "
               "third of a budget.\n",
               plan_minutes(retests_ns / lanes));
    if (automatic)
        plan_print_automatic(state, retests_ns);
    FOR_EACH (row, state->rows)
        if (row->state == ROW_BLOCKED)
            blocked_ns += budget_row_ns(state, row) / lanes;
    if (blocked_ns > 0)
        printf("Those that cannot run here would add about %lld min.\n",
               plan_minutes(blocked_ns));
    if (!state->plan.scope.release)
        printf("\nSuite '%s' does not decide a release.\n", state->plan.suite);
}

static void
plan_warn_of_classes(const struct matrix *m, struct gate_state *state)
{
    promises_begin_suite(state, m);
    FOR_EACH (p, state->plan.promises) {
        CLEANUP_FREE char *text = NULL;
        bool has_row = false;

        FOR_EACH (row, state->rows)
            has_row |= string_is(row->class, p->class);
        if (p->obstacle == NULL || has_row)
            continue;
        text = promise_explain_obstacle(p);
        log_warning("plan", "this gate cannot pass: not tested: %s: %s",
                    p->class, text);
    }
}

/* Returns -1 if the part has no row. Rows that this host blocks count, because
 * the parts run on others. */
static int64_t
plan_part_ns(struct gate_state *state, const struct provider_list *providers,
             struct part part, unsigned lanes)
{
    const char *provider = provider_list_assign(providers, &part);
    size_t place = 0;

    FOR_EACH (row, state->rows) {
        bool owned = (provider == NULL || string_is(row->provider, provider)) &&
                     part_owns(&part, place++);

        row->state =
            owned && row->skipped == SKIP_NONE ? ROW_WAITING : ROW_SKIPPED;
    }
    return place < (size_t)part.index ? -1 : budget_simulate(state, 0, lanes);
}

static int
plan_print_split(const struct plan_suite *o, struct gate_state *state,
                 unsigned lanes, struct error *err)
{
    const struct provider_list providers =
        provider_list_of(o->matrix.target.provider);
    int64_t best_ns = INT64_MAX;

    for (int count = 1; (size_t)count <= state->rows.count; count++) {
        struct part part = {.count = count};
        int64_t longest_ns = 0;

        for (part.index = count; part.index > 0 && longest_ns < best_ns;
             part.index--) {
            int64_t ns = plan_part_ns(state, &providers, part, lanes);

            longest_ns = ns < 0 ? INT64_MAX : MAX(longest_ns, ns);
        }
        if (longest_ns <= o->split_ns) {
            printf("%d\n", count);
            return 0;
        }
        best_ns = MIN(best_ns, longest_ns);
    }
    return error_set(err, ERROR_CONFIG,
                     "--split: the longest part takes at least %lld min. A row "
                     "is never split, and each provider after the first gets "
                     "exactly one part, which needs a row",
                     plan_minutes(best_ns));
}

/* The file has the rows that fit, with the windows that they got. */
static int
plan_write(const char *path, const struct matrix *m,
           const struct gate_state *state, const char *basis, struct error *err)
{
    json_t *runs = json_object_get(m->object, "runs");

    for (size_t i = json_array_size(runs); i-- > 0;) {
        const struct gate_row *row = state->rows.items[i];
        int64_t ns = row->window_ns;

        if (row->skipped == SKIP_LEFT_OUT)
            json_array_remove(runs, i);
        else if (ns != m->rows[i].full_window_ns)
            json_object_set_new(json_array_get(runs, i), "window",
                                quantity_format(ns, QUANTITY_SHORT));
    }
    system_paths_make_portable(json_object_get(m->object, "system"), path,
                               false);
    if (suite_file_write(path, m->object,
                         basis == NULL ? "A suite (docs/SCENARIOS.md)." : basis,
                         err) < 0)
        return -1;
    fprintf(stderr, "wrote %zu rows; run them with: ordeal gate %s%s\n",
            json_array_size(runs), strchr(path, '/') == NULL ? "./" : "", path);
    return 0;
}

static int
plan_measure(const struct subject *s, struct calibration *ret,
             struct error *err)
{
    CLEANUP_FREE char *dir =
        work_dir_new(output_directory(NULL), "gates", "plan", clock_wall_ns());
    CLEANUP(pool_release) struct pool pool;
    const struct ledger_trial *found;
    struct error ignored = {0};
    int result;

    pool_init(&pool, runner_host());
    result = pool_open(&pool, dir, err) < 0
                 ? -1
                 : calibration_measure(s, &pool, ret, err);
    found = calibration_violation(&pool.ledger);
    if (found != NULL)
        fprintf(stderr, "the calibration found a violation: %s\n",
                found->bundle);
    else if (result == 0)
        dir_remove(dir, &ignored);
    return result;
}

/* Returns the suite; *ret_basis says what its times rest on. */
static json_t *
plan_derive(const struct plan_suite *o, struct subjects *all, char **ret_basis,
            struct error *err)
{
    CLEANUP_FREE char *figures = NULL;
    struct calibration c;

    if (subjects_open(all, &o->matrix.target, err) < 0)
        return NULL;
    for (size_t i = 0; o->measure && i < all->count; i++)
        if (plan_measure(&all->items[i], &all->calibrations[i], err) < 0)
            return NULL;
    c = subjects_calibration(all);
    figures = calibration_text(&c);
    *ret_basis = c.measured ? xasprintf("Measured: %s.", figures)
                            : xasprintf("Assumed: %s; 'ordeal plan --measure' "
                                        "measures them, as a gate does.",
                                        figures);
    return subjects_derive_for(all, o->matrix.suite, NULL, err);
}

int
plan_suite(const struct plan_suite *o, struct error *err)
{
    struct matrix_options options = o->matrix;
    CLEANUP(matrix_release) struct matrix m = {0};
    json_auto_t *derived = NULL;
    CLEANUP(gate_state_free_p) struct gate_state *state = NULL;
    CLEANUP_FREE char *basis = NULL;
    CLEANUP(subjects_release) struct subjects all = {0};
    unsigned lanes = 1;
    int64_t total_ns;
    bool automatic;

    if (o->lanes != NULL && lanes_parse(o->lanes, &lanes, err) < 0)
        return -1;
    /* What fits a budget or a part must not depend on this host. */
    automatic = (o->lanes == NULL || lanes == LANES_AUTO) && o->budget_ns == 0;
    lanes = lanes == LANES_AUTO ? 1 : lanes;
    if (derive_applies(options.suite, &options.target) &&
        (options.derived = derived = plan_derive(o, &all, &basis, err)) == NULL)
        return -1;
    if (matrix_load(&options, &m, err) < 0)
        return -1;
    state = gate_state_new(&m, 0, 0);
    budget_calibrate(state, &all);
    total_ns = budget_simulate(state, o->budget_ns, lanes);
    plan_warn_of_classes(&m, state);
    if (o->split_ns > 0)
        return plan_print_split(o, state, lanes, err);
    if (o->write != NULL)
        return plan_write(o->write, &m, state, basis, err);
    if (o->as_json)
        plan_print_json(state);
    else
        plan_print_text(state, basis, total_ns, lanes,
                        automatic && derived != NULL &&
                            gate_state_is_on_this_host(state));
    return 0;
}
