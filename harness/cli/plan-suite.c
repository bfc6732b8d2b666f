/* SPDX-License-Identifier: Apache-2.0 */
/* The rows go through a gate's state, so a budget fits them as a gate would. */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "base/output.h"
#include "base/print.h"
#include "harness/cli/plan-suite.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/derive.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/gate/suite-file.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/jobs/work-dir.h"

static const char *
plan_row_state(const json_t *row)
{
    if (gate_row_is(row, "skipped"))
        return "SKIPPED";
    return gate_row_is(row, "blocked") ? "BLOCKED" : "RUNNABLE";
}

static void
plan_print_json(const json_t *state)
{
    static const char *const keys[] = {
        "scenario",  "system",   "workload", "provider", "bug",    "window_ns",
        "shortened", "blocking", "faults",   "class",    "canary", "skipped"};
    json_auto_t *rows = json_array();
    json_t *row;
    size_t i;

    json_array_foreach (gate_state_rows(state), i, row) {
        json_t *own = json_pack("{s:s, s:s}", "state", plan_row_state(row),
                                "reason", json_get_text(row, "blocked"));

        /* The oldest released schema has no third state. */
        if (json_get_is(row, "skipped", GATE_NOT_AVAILABLE))
            json_object_set_new(own, "state", json_string("BLOCKED"));
        for (size_t k = 0; k < ARRAY_LEN(keys); k++)
            if (json_object_get(row, keys[k]) != NULL)
                json_object_set(own, keys[k], json_object_get(row, keys[k]));
        json_array_append_new(rows, own);
    }
    print_json(stdout, rows);
}

static void
plan_print_row(const json_t *row)
{
    printf("%-40s %-8s %-9s %6llds  %s", json_get_text(row, "scenario"),
           json_get_text(row, "system"), json_get_text(row, "provider"),
           (long long)(json_get_int(row, "window_ns") / NS_PER_S),
           plan_row_state(row));
    if (gate_row_is(row, "skipped"))
        printf("(%s: %s)", json_get_text(row, "skipped"),
               json_get_text(row, "blocked"));
    else if (gate_row_is(row, "blocked"))
        printf("(%s)", json_get_text(row, "blocked"));
    if (json_get_string(row, "bug") != NULL)
        printf("  bug %s", json_get_text(row, "bug"));
    printf("%s%s%s\n",
           json_get_string(row, "canary") == NULL ? "" : "  must be detected",
           json_get_bool(row, "blocking") ? "" : "  not blocking",
           json_get_bool(row, "shortened") ? "  short window" : "");
}

static void
plan_print_text(const json_t *state, const char *basis, int64_t total_ns,
                unsigned lanes)
{
    json_t *row;
    size_t i;

    printf("%-40s %-8s %-9s %7s  %s\n", "SCENARIO", "SYSTEM", "PROVIDER",
           "WINDOW", "STATE");
    json_array_foreach (gate_state_rows(state), i, row)
        plan_print_row(row);
    if (basis != NULL)
        printf("\n%s\nThe rows take about %lld min in %u %s.\n", basis,
               (long long)(total_ns / NS_PER_S + 59) / 60, lanes,
               lanes == 1 ? "lane" : "lanes");
    if (!json_get_bool(state, "release"))
        printf("\nSuite '%s' counts for no release.\n",
               json_get_text(state, "suite"));
}

/* The file has the rows that fit, with the windows that they got. */
static int
plan_write(const char *path, const struct matrix *m, const json_t *state,
           const char *basis, struct error *err)
{
    json_t *runs = json_object_get(m->object, "runs");

    for (size_t i = json_array_size(runs); i-- > 0;) {
        const json_t *row = json_array_get(gate_state_rows(state), i);
        int64_t ns = json_get_int(row, "window_ns");

        if (json_get_is(row, "skipped", GATE_LEFT_OUT))
            json_array_remove(runs, i);
        else if (ns != m->rows[i].full_window_ns)
            json_object_set_new(
                json_array_get(runs, i), "window",
                ns % NS_PER_S == 0
                    ? json_sprintf("%llds", (long long)(ns / NS_PER_S))
                    : json_sprintf("%lldms", (long long)(ns / NS_PER_MS)));
    }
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
plan_derive(const struct plan_suite *o, struct calibration *c, char **ret_basis,
            struct error *err)
{
    CLEANUP(subject_release) struct subject s = {0};
    CLEANUP_FREE char *figures = NULL;

    if (subject_open(&s, &o->matrix.target, err) < 0)
        return NULL;
    *c = calibration_assumed(&s);
    if (o->measure && plan_measure(&s, c, err) < 0)
        return NULL;
    figures = calibration_text(c);
    *ret_basis = c->measured ? xasprintf("Measured: %s.", figures)
                             : xasprintf("Assumed: %s; 'ordeal plan --measure' "
                                         "measures them, as a gate does.",
                                         figures);
    return derive_suite(o->matrix.suite, &s, c, err);
}

int
plan_suite(const struct plan_suite *o, struct error *err)
{
    struct matrix_options options = o->matrix;
    CLEANUP(matrix_release) struct matrix m = {0};
    json_auto_t *derived = NULL, *state = NULL;
    CLEANUP_FREE char *basis = NULL;
    struct calibration c = {0};
    unsigned lanes = 1;
    int64_t total_ns;

    if (o->lanes != NULL && lanes_parse(o->lanes, &lanes, err) < 0)
        return -1;
    lanes = lanes == LANES_AUTO ? 1 : lanes; /* only a gate can measure it */
    if (derive_applies(options.suite, &options.target) &&
        (options.derived = derived = plan_derive(o, &c, &basis, err)) == NULL)
        return -1;
    if (matrix_load(&options, &m, err) < 0)
        return -1;
    state = gate_state_new(&m, 0, 0);
    json_object_set_new(state, "calibration", calibration_to_json(&c));
    total_ns = budget_simulate(state, o->budget_ns, lanes);
    if (o->write != NULL)
        return plan_write(o->write, &m, state, basis, err);
    if (o->as_json)
        plan_print_json(state);
    else
        plan_print_text(state, basis, total_ns, lanes);
    return 0;
}
