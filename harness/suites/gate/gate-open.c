/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the state of a gate: from a suite file, from a suite that is derived
 * after a calibration, or from the directory of an interrupted gate.
 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "base/signals.h"
#include "base/tally.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/derive.h"
#include "harness/suites/gate/fingerprint.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/ledger/known.h"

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
    if (known_load(&g->known, file, system, clock_wall_ns(), err) < 0)
        return -1;
    if (file != NULL || beside != NULL)
        json_object_set_new(g->state, "known_file",
                            json_string(file == NULL ? beside : file));
    return 0;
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

/* Removes the rows of other parts. */
static int
gate_keep_share(json_t *state, struct error *err)
{
    json_t *part = json_object_get(state, "part"),
           *rows = gate_state_rows(state);
    size_t count = json_array_size(rows);
    json_t *plan;

    if (part == NULL)
        return 0;
    if (json_get_int(part, "count") > (int64_t)count)
        return error_set(err, ERROR_CONFIG,
                         "--part: more parts than rows; the suite has %zu",
                         count);
    plan = json_pack("[O, O]", json_object_get(state, "suite"),
                     json_object_get(state, "release"));
    for (size_t i = count; i-- > 0;) {
        json_t *row = json_array_get(rows, i);
        CLEANUP_FREE char *number =
            xasprintf("%" PRId64, json_get_int(row, "number"));

        json_array_append_new(
            plan, json_pack("[s, s, s, s, s]", number,
                            basename(json_get_text(row, "scenario")),
                            json_get_text(row, "system"),
                            json_get_text(row, "provider"),
                            json_get_text(row, "bug")));
        if (json_is_array(json_object_get(row, "must")))
            json_object_set(tally_row(part, "expecting"), number, json_true());
        if (!part_owns(part, i))
            json_array_remove(rows, i);
    }
    part_set_plan(part, plan);
    /* Only the merge can count for a release, or reach every role. */
    json_object_update_new(
        part, json_pack("{s:I, s:{s:b, s:b}}", "rows", (json_int_t)count,
                        "gate", "release", json_get_bool(state, "release"),
                        "whole", json_get_bool(state, "whole")));
    return json_object_update_new(
        state, json_pack("{s:b, s:b}", "release", false, "whole", false));
}

/* 'derived' is the suite if it was derived, else NULL. */
static int
gate_make_state(struct gate *g, const struct gate_options *o, json_t *derived,
                struct error *err)
{
    static const char *const kept[] = {"started_at", "seed",   "known_file",
                                       "budget_ns",  "strict", "part"};
    json_auto_t *earlier = TAKE(g->state);
    const struct matrix_options options = {.suite = o->suite,
                                           .derived = derived,
                                           .target = o->target,
                                           .window_ns = o->window_ns,
                                           .repeat = o->repeat};
    CLEANUP(matrix_release) struct matrix m = {0};

    if (matrix_load(&options, &m, err) < 0)
        return -1;
    if (g->dir == NULL)
        g->dir = work_dir_new(o->output, "gates", m.suite, g->opened_ns);
    g->state = gate_state_new(&m, gate_seed(o, &m), g->opened_ns);
    json_object_set(g->state, "part", o->part);
    for (size_t i = 0; i < ARRAY_LEN(kept); i++)
        json_object_set(g->state, kept[i], json_object_get(earlier, kept[i]));
    if (o->budget_ns > 0)
        json_object_set_new(g->state, "budget_ns", json_integer(o->budget_ns));
    json_object_update_new(g->state,
                           json_pack("{s:s*, s:s*}", "system", m.target.system,
                                     "provider", m.target.provider));
    if (m.target.node_count != 0)
        json_object_set_new(g->state, "nodes",
                            json_integer((json_int_t)m.target.node_count));
    gate_begin_promises(g, &m);
    if (derived != NULL && o->only == NULL)
        json_object_set_new(g->state, "whole", json_true());
    if (json_object_get(g->state, "promises") != NULL &&
        strcmp(o->suite, "nightly") == 0 && o->only == NULL)
        json_object_set_new(g->state, "hunts", json_true());
    if (o->only != NULL && gate_state_only(g->state, o->only) == 0)
        return error_set(err, ERROR_CONFIG,
                         "no row of the suite is called '%s'; 'ordeal plan "
                         "%s%s%s' lists them",
                         o->only, o->suite, derived == NULL ? "" : " --system ",
                         derived == NULL ? "" : o->target.system);
    return gate_keep_share(g->state, err) < 0 ? -1 : gate_load_known(g, err);
}

static int
gate_derive_state(struct gate *g, const struct gate_options *o,
                  const struct subject *s, const struct calibration *c,
                  struct error *err)
{
    json_auto_t *suite = derive_suite(o->suite, s, c, err);

    if (suite == NULL || gate_make_state(g, o, suite, err) < 0)
        return -1;
    return json_object_set_new(g->state, "calibration", calibration_to_json(c));
}

/* Until its calibration has ended, a gate keeps what it needs to derive its
 * rows again. So it can be resumed from the moment that anything runs. */
static json_t *
gate_pending(const struct gate_options *o)
{
    return json_pack("{s:s, s:s*, s:s, s:s*, s:I, s:I, s:I}", "suite", o->suite,
                     "only", o->only, "system", o->target.system, "provider",
                     o->target.provider, "nodes",
                     (json_int_t)o->target.node_count, "window_ns",
                     (json_int_t)o->window_ns, "repeat", (json_int_t)o->repeat);
}

static int
gate_calibrate(struct gate *g, struct error *err)
{
    json_auto_t *pending = json_incref(json_object_get(g->state, "pending"));
    CLEANUP(subject_release) struct subject s = {0};
    CLEANUP_FREE char *text = NULL;
    struct gate_options o = *g->options;
    struct calibration c;

    o.suite = json_get_text(pending, "suite");
    o.only = json_get_string(pending, "only");
    o.target.system = json_get_text(pending, "system");
    o.target.provider = json_get_string(pending, "provider");
    o.target.node_count = (uint64_t)json_get_int(pending, "nodes");
    o.window_ns = json_get_int(pending, "window_ns");
    o.repeat = (uint64_t)json_get_int(pending, "repeat");
    if (subject_open(&s, &o.target, err) < 0)
        return -1;
    if (!o.quiet)
        fprintf(stderr, "calibrating %s on %u %s of provider %s\n",
                s.system->name, (unsigned)s.target.node_count,
                s.target.node_count == 1 ? "node" : "nodes", s.provider->name);
    if (calibration_measure(&s, &g->pool, &c, err) < 0) {
        /* Then it ends as any gate does, with what it has found so far. */
        g->pool.stopping =
            signals_came() || calibration_violation(&g->pool.ledger) != NULL;
        if (g->pool.stopping)
            return 0;
        json_object_update_new(
            g->state,
            json_pack("{s:s, s:s}", "state", "finished", "status", "infra"));
        gate_save(g);
        return -1;
    }
    text = calibration_text(&c);
    if (!o.quiet)
        fprintf(stderr, "measured %s\n", text);
    return gate_derive_state(g, &o, &s, &c, err);
}

/* A first derivation from assumed figures finds mistakes before nodes start. */
static int
gate_derive(struct gate *g, struct error *err)
{
    CLEANUP(subject_release) struct subject s = {0};
    struct calibration c;

    if (subject_open(&s, &g->options->target, err) < 0)
        return -1;
    c = calibration_assumed(&s);
    if (gate_derive_state(g, g->options, &s, &c, err) < 0)
        return -1;
    if (gate_state_next(g->state) == NULL && g->options->part == NULL)
        return error_set(
            err, ERROR_ENVIRONMENT, "%s",
            gate_row_reason(json_array_get(gate_state_rows(g->state), 0)));
    if (json_object_set_new(g->state, "pending", gate_pending(g->options)) < 0)
        return error_set(err, ERROR_CONFIG, "an option is not UTF-8");
    return 0;
}

/* Without a new budget, it has what the old one has left. */
static int
gate_open_old(struct gate *g, const char *resume, int64_t budget_ns,
              struct error *err)
{
    const struct gate_options *o = g->options;
    json_auto_t *before_lock = NULL, *hunt = NULL;

    g->dir = strcmp(resume, "last") == 0
                 ? work_dir_last(o->output, "gates", GATE_FILE)
                 : xstrdup(resume);
    if (g->dir == NULL)
        return error_set(err, ERROR_CONFIG,
                         "no unfinished gate below '%s/gates'; to re-evaluate "
                         "a finished one, name its directory",
                         o->output);
    before_lock = gate_state_load(g->dir, err);
    if (json_object_get(before_lock, "parts") != NULL)
        return error_set(err, ERROR_CONFIG, "%s: a merge; resume its parts",
                         g->dir);
    if (before_lock == NULL || pool_open(&g->pool, g->dir, err) < 0 ||
        (g->state = gate_state_load(g->dir, err)) == NULL ||
        gate_load_known(g, err) < 0)
        return -1;
    gate_import(g);
    gate_hunt_import(g);
    /* In older releases the hunt is a process of its own. */
    hunt = json_pack("[o*]", json_copy(json_object_get(g->state, "hunt")));
    if (pool_resume(&g->pool, hunt, o->output, err) < 0)
        return -1;
    if (budget_ns > 0) {
        budget_reopen(g->state);
        json_object_set_new(g->state, "budget_ns", json_integer(budget_ns));
    } else {
        g->pool.zero_ns -= json_get_int(g->state, "spent_ns");
    }
    json_object_del(g->state, "status");
    return json_object_set_new(g->state, "state", json_string("running"));
}

static int
gate_open_new(struct gate *g, struct error *err)
{
    const struct gate_options *o = g->options;
    CLEANUP_FREE char *begun = NULL;

    if ((derive_applies(o->suite, &o->target)
             ? gate_derive(g, err)
             : gate_make_state(g, o, NULL, err)) < 0)
        return -1;
    begun = part_unfinished(g->state, o->target.system, o->output,
                            "gates/*/" GATE_FILE);
    if (begun == NULL)
        return pool_open(&g->pool, g->dir, err);
    free(g->dir);
    json_decref(TAKE(g->state));
    return gate_open_old(g, begun, 0, err);
}

static void
gate_check_build(struct gate *g)
{
    CLEANUP(subject_release) struct subject s = {0};
    const struct target target = {
        .system = json_get_string(g->state, "system"),
        .provider = json_get_string(g->state, "provider"),
        .node_count = (uint64_t)json_get_int(g->state, "nodes")};
    struct error why = {0};

    if (target.system == NULL)
        fingerprint_check_rows(&g->pool, gate_state_rows(g->state));
    else if (subject_open(&s, &target, &why) == 0)
        fingerprint_check(&s, &g->pool, g->state);
    else
        fingerprint_warn(g->state, &why);
}

static int
gate_open_merged(struct gate *g, struct error *err)
{
    CLEANUP_FREE char *known = xasprintf("%s/" KNOWN_FILE, g->options->merged);

    g->dir = xstrdup(g->options->merged);
    g->opened_ns = 0; /* no row waits for a newer build */
    if ((g->state = gate_state_load(g->dir, err)) == NULL)
        return -1;
    g->pool.zero_ns -= json_get_int(g->state, "spent_ns");
    gate_hunt_describe(json_object_get(g->state, "hunt"), &(struct error){0});
    return pool_open(&g->pool, g->dir, err) < 0
               ? -1
               : known_load(&g->known, known, NULL, clock_wall_ns(), err);
}

int
gate_open(struct gate *g, struct error *err)
{
    if (g->options->merged != NULL)
        return gate_open_merged(g, err);
    if ((g->options->resume == NULL
             ? gate_open_new(g, err)
             : gate_open_old(g, g->options->resume, g->options->budget_ns,
                             err)) < 0)
        return -1;
    part_seal(g->state, g->dir, &g->known);
    g->pool.budget_ns = json_get_int(g->state, "budget_ns");
    if (g->options->strict)
        json_object_set_new(g->state, "strict", json_true());
    if (gate_state_save(g->dir, g->state, err) < 0 ||
        (json_object_get(g->state, "pending") != NULL &&
         gate_calibrate(g, err) < 0))
        return -1;
    gate_check_build(g);
    gate_save(g);
    return 0;
}
