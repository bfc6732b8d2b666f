/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/analyzer.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/process.h"
#include "base/program/remembers.h"
#include "base/yaml.h"
#include "harness/run/directed/table.h"
#include "harness/run/parts.h"
#include "harness/run/readiness.h"
#include "harness/run/slips.h"
#include "harness/scenario/expectation.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"
#include "harness/scenario/yaml-line.h"
#include "harness/suites/ledger/build.h"
#include "harness/suites/ledger/exposure.h"
#include "harness/suites/rows/matrix.h"
#include "harness/suites/rows/providers/list.h"
#include "nemesis/plan/plan-machines.h"
#include "workloads/catalog.h"

static const char *const matrix_row_keys[] = {
    "scenario", "window",         "bug",        "blocking", "min_window",
    "class",    "canary",         "needs",      "may",      "fallback",
    "source",   FAILURE_RATE_KEY, MATRIX_WAITS, NULL};

/* What a budget leaves of a row without a 'min_window'. */
#define MATRIX_MIN_WINDOW_NS (60 * NS_PER_S)

/* Why the scenario cannot run here; NULL when it can. */
static char *
matrix_blocked(const struct scenario *s)
{
    struct error err = {0};

    return parts_check(s, &err) < 0 || slips_check(s, s->workload, &err) < 0
               ? xstrdup(err.text)
               : NULL;
}

/* A planted bug that is found in a short window proves as much. */
bool
matrix_row_shortened(const struct matrix_row *row)
{
    return row->bug == NULL && row->window_ns < row->full_window_ns;
}

/* The same of its faults: one that this program does not know, or that the
 * provider's nodes cannot have. */
static char *
matrix_blocked_plan(const struct scenario *s, int64_t window_ns)
{
    struct error err = {0};
    CLEANUP(plan_release) struct plan plan = {0};
    CLEANUP(system_free_p)
    struct system *system = system_new(s->system, s->system_params, &err);

    if (system != NULL &&
        plan_build_for(system, s->schedule, 0, window_ns,
                       (unsigned)s->node_count, &plan, &err) == 0 &&
        plan_check_system(&plan, system, &err) == 0 &&
        plan_check_provider(&plan, provider_find(s->provider), &err) == 0)
        plan_check_machines(&plan, system, provider_find(s->provider),
                            s->provider_params, &err);
    return err.kind == ERROR_NONE ? NULL : xstrdup(err.text);
}

/* Only a checker of what clients saw proves that they are not blind. */
static json_t *
matrix_canary_checkers(const struct scenario *s)
{
    const struct workload_ops own = {
        .model = own_model(own_declaration(s->system_params, s->workload))};
    const struct workload_ops *stock =
        workload_stock(s->system_params, s->workload);
    const struct workload_ops *w = stock == NULL ? &own : stock;
    const char *const models[] = {w->model, w->model_at_least_once,
                                  w->model_eventual};
    json_t *any = json_pack("[s, s, s, s]", "linearizable", "lost_write",
                            "stale_read", "refused_job");

    if (stock != NULL && analyzer_model_name(stock->model) == NULL)
        json_array_append_new(any, json_string(stock->checkers[0]));
    if (stock == &workload_slots_ops) /* they may have holders */
        json_array_append_new(
            any, json_string(workload_reservations_ops.checkers[0]));
    if (stock == NULL)
        json_array_append_new(any, json_string("own_checker"));
    for (size_t i = 0; i < ARRAY_LEN(models); i++)
        if (models[i] != NULL)
            json_array_append_new(any, json_string(models[i]));
    return json_pack("[o]", any);
}

/* What the row is expected to find: of a planted bug, or of a canary. */
static int
matrix_expect(struct matrix_row *row, const struct scenario *s,
              struct error *err)
{
    const struct workload_ops *workload = workload_find(s->workload);
    json_t *expectation;
    struct error unfit = {0};
    int result = 0;

    if (row->bug == NULL) {
        if (row->canary != NULL)
            row->must = matrix_canary_checkers(s);
        else if (s->expect != NULL)
            row->must = json_pack("[s]", s->expect);
        return 0;
    }
    expectation = expectation_of_bug(row->bug, err);
    if (expectation == NULL)
        return -1;
    /* On another system the row is blocked, and the suite still good. */
    if (expectation_check(expectation, row->bug, s->system,
                          workload == NULL ? NULL : workload->capability,
                          &unfit) < 0) {
        if (!expectation_is_of(expectation, s->system) && row->blocked == NULL)
            row->blocked = xstrdup(unfit.text);
        else if (expectation_is_of(expectation, s->system)) {
            *err = unfit;
            result = -1;
        }
    }
    row->must = json_incref(json_object_get(expectation, "must"));
    row->may = json_incref(json_object_get(expectation, "may"));
    json_decref(expectation);
    return result;
}

static int
matrix_row_check_keys(const json_t *run, size_t number, struct error *err)
{
    return json_is_object(run) &&
                   params_check_keys(run, matrix_row_keys, err) < 0
               ? error_wrap(err, "run %zu of the suite", number)
               : 0;
}

/* "60s", or a whole number of seconds as YAML reads it. */
static int
matrix_window(const json_t *run, const char *key, int64_t *ret,
              struct error *err)
{
    const json_t *value = json_object_get(run, key);
    const char *text = json_string_value(value);

    if (value == NULL)
        return 0;
    if (json_is_integer(value) && json_integer_value(value) > 0 &&
        json_integer_value(value) <= INT64_MAX / NS_PER_S) {
        *ret = json_integer_value(value) * NS_PER_S;
        return 0;
    }
    if (text == NULL || !duration_parse(text, ret) || *ret <= 0)
        return error_key(err, key, "'%s' must be a duration", key);
    return 0;
}

/* What a canary is to find is wrong with the system that it was made for, and
 * need not be with another. */
static int
matrix_use_target(struct scenario *s, const struct target *target,
                  struct error *err)
{
    CLEANUP_FREE char *own = xstrdup(s->system);

    if (target_apply(target, s, err) < 0)
        return -1;
    if (strcmp(own, s->system) != 0) {
        free(s->expect);
        s->expect = NULL;
    }
    return 0;
}

/* Machines have only what Debian or the system's 'binary' brings. */
static char *
matrix_unavailable(const char *program, const struct scenario *s)
{
    const struct provider_ops *provider = provider_find(s->provider);
    CLEANUP_FREE char *path = NULL;

    if (program == NULL || provider == NULL ||
        json_object_get(s->system_params, "binary") != NULL)
        return NULL;
    path = process_find_program(program);
    return path != NULL && (provider->traits & NODE_MACHINE) == 0
               ? NULL
               : xasprintf("the nodes have no program '%s'", program);
}

/* The faults of a canary, a long outage, and the steps of a further directed
 * trial, come at fixed times. */
static bool
matrix_row_keeps_window(const struct matrix_row *row)
{
    const struct directed_trial *t = directed_find(row->source);

    return row->canary != NULL || (row->waits && row->source != NULL) ||
           (t != NULL && (t->traits & DIRECTED_BASIC) == 0 &&
            row->min_window_ns > 0);
}

static int
matrix_row_windows(struct matrix_row *row, const json_t *run,
                   const struct scenario *s, int64_t window_ns,
                   struct error *err)
{
    CLEANUP_FREE char *too_short = NULL;

    if (matrix_window(run, "window", &row->window_ns, err) < 0 ||
        matrix_window(run, "min_window", &row->min_window_ns, err) < 0)
        return -1;
    if (s->steps != NULL) /* they always run to their end */
        row->window_ns = row->min_window_ns = s->window_ns;
    else if (window_ns > 0 && !matrix_row_keeps_window(row))
        row->window_ns = window_ns;
    if (row->blocked == NULL)
        row->blocked = matrix_blocked_plan(s, row->window_ns);
    if (row->blocked != NULL || row->min_window_ns > 0 || row->must != NULL ||
        row->window_ns <= MATRIX_MIN_WINDOW_NS)
        return 0;
    too_short = matrix_blocked_plan(s, MATRIX_MIN_WINDOW_NS);
    row->min_window_ns = too_short == NULL ? MATRIX_MIN_WINDOW_NS : 0;
    return 0;
}

/* The consequences of an expected violation, such as an outage after a crash.
 */
static int
matrix_row_may(struct matrix_row *row, json_t *may, struct error *err)
{
    bool good = json_array_size(may) > 0;
    json_t *name;
    size_t i;

    if (may == NULL)
        return 0;
    json_array_foreach (may, i, name)
        good = good && json_is_string(name);
    if (!good || row->must == NULL || row->may != NULL)
        return error_key(err, "may",
                         "'may' must be a list of checkers, in a row whose "
                         "scenario has 'expect'");
    row->may = json_incref(may);
    return 0;
}

static int
matrix_row_tries(struct matrix_row *row, const json_t *given, struct error *err)
{
    CLEANUP(failure_rate_release) struct failure_rate rate = {0};
    bool is_race = row->must != NULL && row->bug == NULL && row->canary == NULL;

    if (failure_rate_from_json(given, &rate, err) < 0)
        return -1;
    row->tries = is_race ? failure_rate_tries(&rate) : 0;
    return 0;
}

static int
matrix_row_fill(const json_t *run, const struct scenario *s, int64_t window_ns,
                struct matrix_row *ret, struct error *err)
{
    json_t *named = json_object_get(run, "scenario");
    const json_t *blocking = json_object_get(run, "blocking");
    const char *class = NULL, *canary = NULL, *needs = NULL, *source = NULL;

    if (params_string(run, "class", &class, err) < 0 ||
        params_string(run, "canary", &canary, err) < 0 ||
        params_string(run, "source", &source, err) < 0 ||
        params_string(run, "needs", &needs, err) < 0)
        return -1;
    *ret = (struct matrix_row){
        .scenario = xstrdup(json_get_string_or(run, "scenario", s->id)),
        .definition = json_is_object(named) ? json_incref(named) : NULL,
        .class = xstrdup_or_null(class),
        .source = xstrdup_or_null(source),
        .canary = xstrdup_or_null(canary),
        .system = xstrdup(s->system),
        .workload = xstrdup(s->workload),
        .provider = xstrdup(s->provider),
        .bug = xstrdup_or_null(json_get_string(run, "bug")),
        .window_ns = s->window_ns,
        .full_window_ns = s->window_ns,
        .faults = !string_is(class, CLASS_NONE) &&
                  json_object_size(s->schedule) + json_array_size(s->schedule) +
                          steps_count(s->steps, STEP_FAULT) >
                      0,
        .waits = json_get_bool(run, MATRIX_WAITS),
        .steps = s->steps != NULL,
        .blocking = blocking == NULL || json_is_true(blocking),
        .blocked = matrix_blocked(s),
        .unavailable = matrix_unavailable(needs, s),
    };
    /* Such a trial only changes the load. */
    ret->faults &= source == NULL || !string_is(class, CLASS_NONE);
    return matrix_expect(ret, s, err) < 0 ||
                   matrix_row_tries(ret, json_object_get(run, FAILURE_RATE_KEY),
                                    err) < 0 ||
                   matrix_row_may(ret, json_object_get(run, "may"), err) < 0
               ? -1
               : matrix_row_windows(ret, run, s, window_ns, err);
}

/* Generated suites may have absolute paths, which differ between checkouts. */
static void
matrix_make_relative(json_t *value, const char *cwd)
{
    const char *text = json_string_value(value), *key;
    size_t len = strlen(cwd);
    json_t *inner;

    if (text != NULL && strncmp(text, cwd, len) == 0 && text[len] == '/')
        json_string_set(value, text + len + 1);
    json_object_foreach (value, key, inner)
        matrix_make_relative(inner, cwd);
}

/* Notes what the parts of a gate compare. */
static void
matrix_row_identify(struct matrix_row *row, const json_t *run,
                    const struct scenario *s, bool names_system)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP_FREE char *cwd = get_current_dir_name();
    json_auto_t *written = json_deep_copy(run);

    if (row->definition == NULL)
        json_object_set_new(
            written, "scenario",
            yaml_load_text("", s->text, strlen(s->text), &(struct error){0}));
    if (cwd != NULL)
        matrix_make_relative(written, cwd);
    row->written = digest_of_json(written);
    if (names_system)
        row->subject = xstrdup(
            build_subject(json_get_path(written, "scenario", "system"), &a));
}

static struct scenario *
matrix_scenario(const json_t *named, const struct target *target,
                const char *where, struct error *err)
{
    json_auto_t *own = json_copy((json_t *)named);
    const json_t *system = json_object_get(own, "system");

    /* A row may choose only knobs of the suite's system. Its run applies them.
     */
    if (target->system != NULL && json_object_size(system) == 1 &&
        json_object_get(system, "knobs") != NULL)
        json_object_del(own, "system");
    return json_is_object(named) ? scenario_from_json(where, own, err)
                                 : scenario_load(json_string_value(named), err);
}

/* Of several providers, a row gets the one that the suite names for it, or else
 * the first that can inject its faults. */
static struct target
matrix_row_target(const json_t *named, const struct target *target)
{
    const struct provider_list list = provider_list_of(target->provider);
    const char *own =
        json_get_string(named, "provider")
            ?: json_string_value(json_get_path(named, "provider", "name"));

    for (size_t i = 0; i < list.count; i++)
        if (string_is(own, list.items[i]->name))
            return provider_list_narrow(*target, own);
    for (size_t i = 0; i < list.count; i++) {
        const struct target one =
            provider_list_narrow(*target, list.items[i]->name);
        CLEANUP(scenario_free_p)
        struct scenario *s =
            matrix_scenario(named, target, "", &(struct error){0});
        CLEANUP_FREE char *blocked = NULL;

        if (s != NULL && target_apply(&one, s, &(struct error){0}) == 0 &&
            (blocked = matrix_blocked(s)
                           ?: matrix_blocked_plan(s, s->window_ns)) == NULL)
            return one;
    }
    return provider_list_narrow(*target, NULL);
}

static int
matrix_row_load(const json_t *run, size_t number,
                const struct matrix_options *o, struct matrix_row *ret,
                struct error *err)
{
    const json_t *named = json_object_get(run, "scenario");
    CLEANUP_FREE char *where = xasprintf("run %zu of the suite", number);
    struct target target;
    struct scenario *s;
    int result;

    if (!json_is_string(named) && !json_is_object(named))
        return error_set(err, ERROR_CONFIG, "%s names no scenario", where);
    if (matrix_row_check_keys(run, number, err) < 0)
        return -1;
    s = matrix_scenario(named, &o->target, where, err);
    if (s == NULL)
        return error_at(err, "scenario");
    target = matrix_row_target(named, &o->target);
    result = matrix_use_target(s, &target, err);
    if (result == 0 && matrix_row_fill(run, s, o->window_ns, ret, err) < 0)
        result = error_wrap(err, "%s (%s)", where,
                            json_get_string_or(run, "scenario", s->id));
    if (result == 0 && o->derived == NULL)
        matrix_row_identify(ret, run, s, o->target.system == NULL);
    scenario_free(s);
    return result;
}

static void
matrix_row_release(struct matrix_row *row)
{
    free(row->scenario);
    free(row->system);
    free(row->workload);
    free(row->provider);
    free(row->bug);
    free(row->blocked);
    free(row->unavailable);
    free(row->subject);
    free(row->class);
    free(row->source);
    free(row->canary);
    json_decref(row->definition);
    json_decref(row->must);
    json_decref(row->may);
}

/* Replaces a blocked row by the first of its fallbacks that can run. */
static int
matrix_row_fall_back(json_t *run, size_t number, const struct matrix_options *o,
                     struct matrix_row *row, struct error *err)
{
    json_t *list = json_object_get(run, "fallback"), *scenario;
    size_t i;

    if (list != NULL && !json_is_array(list))
        return error_set(err, ERROR_CONFIG,
                         "'fallback' must be a list of scenarios");
    json_array_foreach (list, i, scenario) {
        CLEANUP(matrix_row_release) struct matrix_row other = {0};
        json_auto_t *copy = json_copy(run);

        json_object_set(copy, "scenario", scenario);
        if (matrix_row_load(copy, number, o, &other, err) < 0)
            return -1;
        if (row->blocked != NULL && other.blocked == NULL) {
            matrix_row_release(row);
            *row = other;
            other = (struct matrix_row){0};
        } else if (row->blocked != NULL && i == 0 &&
                   !string_is(row->blocked, other.blocked)) {
            CLEANUP_FREE char *own = row->blocked;

            row->blocked = xasprintf("%s; %s", own, other.blocked);
        }
    }
    return 0;
}

static int
matrix_locate_error(const char *suite, size_t index, struct error *err)
{
    unsigned line = 0;

    error_at_index(err, index);
    error_at(err, "runs");
    if (suite != NULL && scenario_is_file(suite))
        line = yaml_line_of(suite, err);
    return line == 0 ? -1 : error_wrap(err, "%s:%u", suite, line);
}

static int
matrix_rows_load(json_t *runs, const struct matrix_options *o, struct matrix *m,
                 struct error *err)
{
    json_t *run;
    size_t i;

    json_array_foreach (runs, i, run) {
        struct matrix_row *row = &m->rows[m->row_count++];

        if (matrix_row_load(run, i + 1, o, row, err) < 0 ||
            matrix_row_fall_back(run, i + 1, o, row, err) < 0)
            return matrix_locate_error(o->suite, i, err);
    }
    return 0;
}

/* Loads a suite, with the rows of the shipped one that it includes after its
 * own. Only full windows are evidence for a release. New reference. */
static json_t *
matrix_expand_suite(const char *name, struct error *err)
{
    json_auto_t *suite = suite_load(name, err), *other = NULL;
    const char *include = NULL;
    json_t *run;
    size_t i;

    if (suite == NULL || params_string(suite, "include", &include, err) < 0)
        return NULL;
    if (include != NULL && scenario_is_file(include)) {
        error_set(err, ERROR_CONFIG,
                  "'include' must name a suite of 'ordeal list suites'");
        return NULL;
    }
    if (include != NULL && (other = matrix_expand_suite(include, err)) == NULL)
        return NULL;
    json_array_foreach (json_object_get(other, "runs"), i, run) {
        if (json_get_bool(suite, "release") &&
            json_object_get(run, "bug") == NULL)
            json_object_del(run, "window");
        json_array_append(json_object_get(suite, "runs"), run);
    }
    json_object_del(suite, "include");
    return TAKE(suite);
}

/* Returns a suite of one row if the file is a scenario, or else NULL. */
static json_t *
matrix_suite_of_scenario(const char *name)
{
    struct error ignored = {0};
    json_auto_t *root =
        scenario_is_file(name) ? yaml_load_file(name, &ignored) : NULL;

    if (json_object_get(root, "workload") == NULL ||
        json_object_get(root, "runs") != NULL)
        return NULL;
    return json_pack("{s:s, s:[{s:s}]}", "id",
                     json_get_string_or(root, "id", "scenario"), "runs",
                     "scenario", name);
}

/* The suite's own object, or one made of all scenarios.  New reference. */
static json_t *
matrix_suite(const char *name, struct error *err)
{
    json_t *ids, *id, *runs;
    size_t i;

    if (name != NULL)
        return matrix_suite_of_scenario(name) ?: matrix_expand_suite(name, err);
    ids = scenario_ids(err);
    if (ids == NULL)
        return NULL;
    runs = json_array();
    json_array_foreach (ids, i, id) {
        json_array_append_new(runs, json_pack("{s:O}", "scenario", id));
    }
    json_decref(ids);
    return json_pack("{s:s, s:s, s:o}", "id", "all", "description",
                     "every scenario that ships", "runs", runs);
}

static char *
matrix_text(const json_t *suite, const char *key)
{
    return xstrdup(json_get_text(suite, key));
}

/* A whole number, from 0; without it every gate has a fresh one. */
static int
matrix_seed(const json_t *suite, struct matrix *m, struct error *err)
{
    const json_t *seed = json_object_get(suite, "seed");

    if (seed == NULL)
        return 0;
    if (!json_is_integer(seed) || json_integer_value(seed) < 0)
        return error_set(err, ERROR_CONFIG,
                         "'seed' of the suite must be an integer");
    m->seeded = true;
    m->seed = (uint64_t)json_integer_value(seed);
    return 0;
}

/* The command line wins over the suite. */
static int
matrix_target(const json_t *suite, const char *file, struct target *t,
              struct error *err)
{
    const char *system = NULL, *provider = NULL;
    unsigned node_count = 0;

    if ((t->system == NULL &&
         system_paths_resolve(json_object_get(suite, "system"), file, err) <
             0) ||
        params_string(suite, "system", &system, err) < 0 ||
        params_string(suite, "provider", &provider, err) < 0 ||
        params_whole(suite, "nodes", 1, NODE_COUNT_MAX, &node_count, err) < 0)
        return error_wrap(err, "the suite");
    t->system = t->system == NULL ? system : t->system;
    t->provider = t->provider == NULL ? provider : t->provider;
    t->node_count = t->node_count == 0 ? node_count : t->node_count;
    return provider_list_parse(t->provider, &(struct provider_list){0}, err);
}

/* Each provider is asked once whether this machine has what it needs. */
static void
matrix_block_unready(struct matrix *m)
{
    json_auto_t *asked = json_object();

    for (size_t i = 0; i < m->row_count; i++) {
        struct matrix_row *row = &m->rows[i];
        struct error err = {0};

        if (row->blocked != NULL)
            continue;
        if (json_object_get(asked, row->provider) == NULL) {
            const struct provider_ops *ops = provider_find(row->provider);
            bool hint = readiness_quick(ops, NULL, &err) < 0 &&
                        (ops->traits & NODE_MACHINE) != 0;

            json_object_set_new(
                asked, row->provider,
                json_sprintf(
                    "%s%s", err.text,
                    hint ? "; --provider local needs no virtual machines"
                         : ""));
        }
        if (json_string_length(json_object_get(asked, row->provider)) > 0)
            row->blocked = matrix_text(asked, row->provider);
    }
}

/* Steps owe none of their workload's promises, so another row must. */
static int
matrix_require_promises(const struct matrix *m, struct error *err)
{
    const struct matrix_row *end = m->rows + m->row_count;

    for (const struct matrix_row *row = m->rows; row < end; row++) {
        bool covered = !row->steps;

        for (const struct matrix_row *r = m->rows; !covered && r < end; r++)
            covered = !r->steps && r->blocking && r->must == NULL &&
                      string_is(r->workload, row->workload);
        if (!covered)
            return error_set(
                err, ERROR_CONFIG,
                "the steps of '%s' do not test all promises of the workload "
                "'%s'; add a blocking row of that workload without steps, or "
                "remove 'release: true'",
                row->scenario, row->workload);
    }
    return 0;
}

static int
matrix_load_suite(const struct matrix_options *options, struct matrix *ret,
                  struct error *err)
{
    struct matrix_options own = *options, *o = &own;
    json_t *object = o->derived != NULL ? json_incref(o->derived)
                                        : matrix_suite(o->suite, err);
    json_t *runs = json_object_get(object, "runs");
    size_t repeat = o->repeat == 0 ? 1 : o->repeat;
    struct matrix m = {0};
    int result;

    if (object == NULL)
        return -1;
    m.suite = matrix_text(object, "id");
    m.description = matrix_text(object, "description");
    m.release = json_get_bool(object, "release");
    m.object = object;
    m.derived = o->derived != NULL;
    result = matrix_seed(object, &m, err) < 0
                 ? -1
                 : matrix_target(object, o->suite, &o->target, err);
    m.target = o->target;
    if (result == 0 && json_array_size(runs) > MATRIX_ROWS_MAX / repeat)
        result = error_set(err, ERROR_CONFIG,
                           "a suite has at most %d runs, repeated ones too",
                           MATRIX_ROWS_MAX);
    else
        m.rows = xcalloc(json_array_size(runs) * repeat + 1, sizeof(*m.rows));
    for (; result == 0 && repeat > 0; repeat--)
        result = matrix_rows_load(runs, o, &m, err);
    if (result == 0 && m.release)
        result = matrix_require_promises(&m, err);
    if (result < 0) {
        matrix_release(&m);
        return -1;
    }
    *ret = m;
    return 0;
}

/* Returns whether all rows have this system, and test none of its promises. */
static bool
matrix_is_written_for(const struct matrix_options *o, const char *system)
{
    CLEANUP(matrix_release) struct matrix m = {0};

    if (matrix_load_suite(o, &m, &(struct error){0}) < 0)
        return false;
    for (size_t i = 0; i < m.row_count; i++)
        if (m.rows[i].class != NULL || !string_is(m.rows[i].system, system))
            return false;
    return true;
}

int
matrix_load(const struct matrix_options *o, struct matrix *ret,
            struct error *err)
{
    struct matrix_options as_written = *o;

    /* Replacing the replica by itself would drop the rows' arguments. */
    as_written.target.system = NULL;
    if (o->target.system != NULL && system_is_reference(o->target.system) &&
        matrix_is_written_for(&as_written, o->target.system))
        o = &as_written;
    if (matrix_load_suite(o, ret, err) < 0)
        return -1;
    /* Now the secrets of its systems are known, and they get their stars. */
    if (system_secrets_spelled_out(ret->object)) {
        matrix_release(ret);
        if (matrix_load_suite(o, ret, err) < 0)
            return -1;
    }
    matrix_block_unready(ret);
    return 0;
}

void
matrix_release(struct matrix *m)
{
    for (size_t i = 0; i < m->row_count; i++)
        matrix_row_release(&m->rows[i]);
    free(m->rows);
    json_decref(m->object);
    free(m->suite);
    free(m->description);
    *m = (struct matrix){0};
}
