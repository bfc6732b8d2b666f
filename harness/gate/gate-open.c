/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the state of a gate: from a suite file, from a suite that is derived
 * after a calibration, or from the directory of an interrupted gate.
 */
#include "config.h"

#include <inttypes.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/rng.h"
#include "harness/gate/budget.h"
#include "harness/gate/derive.h"
#include "harness/gate/gate-internal.h"
#include "harness/gate/promises.h"
#include "harness/gate/state.h"
#include "harness/jobs/work-dir.h"
#include "harness/ledger/known.h"
#include "harness/run/run.h"

/* A run that was asked to end still heals, sweeps, collects and judges. */
#define GATE_OLD_RUN_TIMEOUT_NS (600 * NS_PER_S)

static uint64_t
gate_seed(const struct gate_options *o, const struct matrix *m)
{
    if (o->seed != GATE_SEED_ANY)
        return o->seed;
    return m->seeded ? m->seed : rng_fresh_seed();
}

/* The file of an earlier start counts until another is named. */
static int
gate_load_known(struct gate *g, struct error *err)
{
    const char *system = json_get_string(g->state, "system");
    const char *file = g->options->known;
    CLEANUP_FREE char *beside = system == NULL ? NULL : known_path(system);

    if (file == NULL && path_exists(json_get_text(g->state, "known_file")))
        file = json_get_string(g->state, "known_file");
    g->known = known_load(file, system, err);
    if (file != NULL || beside != NULL)
        json_object_set_new(g->state, "known_file",
                            json_string(file == NULL ? beside : file));
    return g->known == NULL ? -1 : 0;
}

/* Rows with a class of faults are evidence for the promises of one system. */
static void
gate_begin_promises(struct gate *g, const struct matrix *m)
{
    CLEANUP(subject_release) struct subject subject = {0};
    struct error ignored = {0}; /* each row is blocked for the same reason */
    size_t i = 0;

    while (i < m->row_count && m->rows[i].class == NULL)
        i++;
    if (i < m->row_count && m->target.system != NULL &&
        subject_open(&subject, &m->target, &ignored) == 0)
        promises_begin(g->state, &subject);
}

/* 'derived' is the suite if it was derived, else NULL. */
static int
gate_make_state(struct gate *g, json_t *derived, int64_t wall_ns,
                struct error *err)
{
    const struct gate_options *o = g->options;
    const struct matrix_options options = {.suite = o->suite,
                                           .derived = derived,
                                           .target = o->target,
                                           .window_ns = o->window_ns,
                                           .repeat = o->repeat};
    CLEANUP(matrix_release) struct matrix m = {0};

    if (matrix_load(&options, &m, err) < 0)
        return -1;
    if (g->dir == NULL)
        g->dir = work_dir_new(o->output, "gates", m.suite, wall_ns);
    g->state = gate_state_new(&m, gate_seed(o, &m), wall_ns);
    json_object_update_new(g->state,
                           json_pack("{s:s*, s:s*}", "system", m.target.system,
                                     "provider", m.target.provider));
    if (m.target.node_count != 0)
        json_object_set_new(g->state, "nodes",
                            json_integer((json_int_t)m.target.node_count));
    gate_begin_promises(g, &m);
    if (json_object_get(g->state, "promises") != NULL &&
        strcmp(o->suite, "nightly") == 0 && o->only == NULL)
        json_object_set_new(g->state, "hunts", json_true());
    if (o->only != NULL && gate_state_only(g->state, o->only) == 0)
        return error_set(err, ERROR_CONFIG,
                         "no row of the suite is called '%s'; 'ordeal plan "
                         "%s%s%s' lists them",
                         o->only, o->suite, derived == NULL ? "" : " --system ",
                         derived == NULL ? "" : o->target.system);
    return gate_load_known(g, err);
}

static int
gate_derive_state(struct gate *g, const struct subject *s,
                  const struct calibration *c, int64_t wall_ns,
                  struct error *err)
{
    json_auto_t *suite = derive_suite(g->options->suite, s, c, err);

    json_decref(TAKE(g->state));
    json_decref(TAKE(g->known));
    if (suite == NULL || gate_make_state(g, suite, wall_ns, err) < 0)
        return -1;
    return json_object_set_new(g->state, "calibration", calibration_to_json(c));
}

/* A first derivation from assumed figures finds mistakes before nodes start. */
static int
gate_derive(struct gate *g, int64_t wall_ns, struct error *err)
{
    CLEANUP(subject_release) struct subject s = {0};
    CLEANUP_FREE char *violation = NULL, *text = NULL;
    struct calibration c;

    if (subject_open(&s, &g->options->target, err) < 0)
        return -1;
    c = calibration_assumed(&s);
    if (gate_derive_state(g, &s, &c, wall_ns, err) < 0)
        return -1;
    if (gate_state_next(g->state) == NULL)
        return error_set(
            err, ERROR_ENVIRONMENT, "%s%s",
            gate_row_reason(json_array_get(gate_state_rows(g->state), 0)),
            (s.provider->traits & NODE_MACHINE) == 0
                ? ""
                : "; --provider local needs no virtual machines");
    if (!g->options->quiet)
        fprintf(stderr, "calibrating %s on %u %s of provider %s\n",
                s.system->name, (unsigned)s.target.node_count,
                s.target.node_count == 1 ? "node" : "nodes", s.provider->name);
    if (calibration_measure(&s, g->dir, gate_cancelled, &c, &violation, err) <
            0 ||
        gate_derive_state(g, &s, &c, wall_ns, err) < 0)
        return -1;
    text = calibration_text(&c);
    if (!g->options->quiet)
        fprintf(stderr, "measured %s\n", text);
    if (violation != NULL)
        gate_state_add_run(g->state, violation);
    return 0;
}

static int
gate_open_new(struct gate *g, struct error *err)
{
    const struct gate_options *o = g->options;
    int64_t wall_ns = clock_wall_ns();

    if ((derive_applies(o->suite, &o->target)
             ? gate_derive(g, wall_ns, err)
             : gate_make_state(g, NULL, wall_ns, err)) < 0 ||
        dir_make(g->dir, 0755, err) < 0)
        return -1;
    g->lock_fd = work_dir_lock(g->dir, err);
    if (g->lock_fd < 0)
        return -1;
    return gate_state_save(g->dir, g->state, err);
}

/* Runs that the dead gate did not see end are ended and start again. */
static int
gate_settle_old(struct gate *g, struct error *err)
{
    int64_t deadline_ns = clock_now_ns(g->clock) + GATE_OLD_RUN_TIMEOUT_NS;
    unsigned recovered = 0;
    struct error left;
    size_t i;
    json_t *row;

    json_array_foreach (gate_state_rows(g->state), i, row) {
        if (!gate_row_is(row, "running"))
            continue;
        if (!lane_end_old(gate_row_attempt(row), deadline_ns))
            return error_set(err, ERROR_ENVIRONMENT,
                             "row %" PRId64
                             ": its run does not end (process %" PRId64 ")",
                             json_get_int(row, "number"),
                             json_get_int(gate_row_attempt(row), "pid"));
        gate_attempt_interrupt(row, "the gate was interrupted");
    }
    /* What cannot be ended may be of quite another run. */
    if (run_recover(g->options->output, &recovered, &left) < 0)
        log_warning("gate", "%s, continuing", left.text);
    return 0;
}

static int
gate_open_old(struct gate *g, struct error *err)
{
    const struct gate_options *o = g->options;

    g->dir = strcmp(o->resume, "last") == 0
                 ? work_dir_last(o->output, "gates", GATE_FILE)
                 : xstrdup(o->resume);
    if (g->dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished gate below '%s/gates'", o->output);
    g->state = gate_state_load(g->dir, err);
    if (g->state == NULL)
        return -1;
    g->lock_fd = work_dir_lock(g->dir, err);
    if (g->lock_fd < 0 || gate_load_known(g, err) < 0 ||
        gate_settle_old(g, err) < 0)
        return -1;
    if (o->budget_ns > 0)
        budget_reopen(g->state);
    else
        g->zero_ns -= json_get_int(g->state, "spent_ns");
    json_object_set_new(g->state, "state", json_string("running"));
    return gate_state_save(g->dir, g->state, err);
}

int
gate_open(struct gate *g, struct error *err)
{
    return g->options->resume == NULL ? gate_open_new(g, err)
                                      : gate_open_old(g, err);
}
