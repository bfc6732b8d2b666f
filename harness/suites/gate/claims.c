/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/gate/claims.h"
#include "harness/suites/gate/test-results.h"
#include "harness/suites/rows/state.h"

/* What there is for one claim at one level. */
struct claim_level {
    bool named; /* the claim names proofs at this level */
    bool proven;
    bool blocked; /* what would prove it cannot run here */
    bool refuted; /* a run violated it */
    char *text;   /* what proves it, or the first thing that is missing */
};

struct claims {
    struct gate_state *gate;
    const json_t *tests; /* results of tests, or NULL */
};

static const char *const claim_levels[] = {"L0", "L1", "L2", "L3"};

/* ---- results of tests ---- */

static void
claims_weigh_tests(const struct claims *c, const json_t *tests,
                   struct claim_level *ret)
{
    size_t i;
    json_t *name;

    ret->proven = true;
    json_array_foreach ((json_t *)tests, i, name) {
        char *problem = test_results_problem(c->tests, json_string_value(name));

        if (problem == NULL)
            continue;
        ret->proven = false;
        ret->text = problem;
        return;
    }
    ret->text = xasprintf("%zu tests", json_array_size(tests));
}

/* ---- rows of the gate ---- */

struct claim_rows {
    size_t matched, passed, blocked, refuted;
    int64_t faults;
    char *problem; /* the first, or NULL */
};

static bool
claims_row_has(const struct gate_row *row, const char *pattern)
{
    return row->must == NULL && fnmatch(pattern, row->scenario, 0) == 0;
}

static void
claims_rows_problem(struct claim_rows *rows, char *problem)
{
    if (rows->problem == NULL)
        rows->problem = problem;
    else
        free(problem);
}

static void
claims_weigh_row(const struct gate_row *row, const json_t *checkers,
                 struct claim_rows *ret)
{
    const struct gate_attempt *attempt = gate_row_attempt(row);
    const char *id = row->scenario;
    const char *status = gate_outcome_name(row->outcome);
    json_auto_t *saved = gate_attempt_to_json(attempt);
    const char *verdict = NULL;
    const char *missing = claims_checker_missing(checkers, saved, &verdict);

    ret->matched++;
    if (row->state == ROW_BLOCKED) {
        ret->blocked++;
        claims_rows_problem(ret, xasprintf("%s is blocked", id));
    } else if (row->state != ROW_DONE) {
        claims_rows_problem(ret, xasprintf("%s did not run", id));
    } else if (missing != NULL) {
        ret->refuted += verdict != NULL && strcmp(verdict, "invalid") == 0;
        claims_rows_problem(ret,
                            xasprintf("%s: %s is %s", id, missing,
                                      verdict == NULL ? "missing" : verdict));
    } else if (!gate_outcome_is(row->outcome, STATUS_PASSED)) {
        claims_rows_problem(ret, xasprintf("%s ended as %s", id, status));
    } else if (row->shortened) {
        claims_rows_problem(ret,
                            xasprintf("%s ran with a shortened window", id));
    } else {
        ret->passed++;
        ret->faults += attempt->faults_confirmed;
    }
}

/* Each pattern must have rows, and each of those must prove the claim. */
static void
claims_weigh_rows(const struct claims *c, const json_t *level,
                  struct claim_level *ret)
{
    const json_t *checkers = json_object_get(level, "checkers");
    const json_t *patterns = json_object_get(level, "scenarios");
    struct claim_rows rows = {0};
    size_t i;
    json_t *pattern;

    json_array_foreach ((json_t *)patterns, i, pattern) {
        size_t before = rows.matched;

        FOR_EACH (row, c->gate->rows) {
            if (claims_row_has(row, json_string_value(pattern)))
                claims_weigh_row(row, checkers, &rows);
        }
        if (rows.matched == before)
            claims_rows_problem(&rows, xasprintf("no row of this suite is %s",
                                                 json_string_value(pattern)));
    }
    ret->proven = rows.problem == NULL;
    ret->blocked = rows.blocked > 0 && rows.passed == 0;
    ret->refuted = rows.refuted > 0;
    ret->text = ret->proven
                    ? xasprintf("%zu runs, %" PRId64 " confirmed faults",
                                rows.passed, rows.faults)
                    : rows.problem;
}

/* ---- a claim ---- */

static enum claim_state
claims_state(const struct claim_level *levels)
{
    size_t named = 0, proven = 0, blocked = 0, refuted = 0;

    for (size_t i = 0; i < ARRAY_LEN(claim_levels); i++) {
        named += levels[i].named;
        proven += levels[i].proven;
        blocked += levels[i].blocked;
        refuted += levels[i].refuted;
    }
    if (refuted > 0)
        return CLAIM_NOT_PROVEN;
    if (named > 0 && proven == named)
        return CLAIM_PROVEN;
    if (blocked > 0)
        return CLAIM_BLOCKED;
    return proven > 0 ? CLAIM_PARTIAL : CLAIM_NOT_PROVEN;
}

/* Takes the texts of the levels. */
static void
claims_set_proofs(struct gate_claim *claim, const struct claim_level *levels)
{
    CLEANUP(buf_release) struct buf missing = {.max = SIZE_MAX / 2};

    for (size_t i = 0; i < ARRAY_LEN(claim_levels); i++) {
        if (!levels[i].named)
            continue;
        *LIST_NEW(claim->levels) = (struct claim_proof){
            xstrdup(claim_levels[i]), levels[i].proven, levels[i].text};
        if (!levels[i].proven)
            buf_printf(&missing, "%s%s: %s", missing.len == 0 ? "" : "; ",
                       claim_levels[i], levels[i].text);
    }
    claim->missing = xstrdup(buf_text(&missing));
}

static bool
claims_all_strings(const json_t *list)
{
    size_t i;
    json_t *item;

    if (!json_is_array(list) || json_array_size(list) == 0)
        return false;
    json_array_foreach ((json_t *)list, i, item) {
        if (!json_is_string(item))
            return false;
    }
    return true;
}

static int
claims_check(const json_t *claim, size_t number, struct error *err)
{
    static const char *const texts[] = {"id", "claim", "owner", "residual",
                                        "closes"};
    const json_t *levels = json_object_get(claim, "levels");
    const json_t *cluster = json_object_get(levels, "L3");

    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        if (!json_is_string(json_object_get(claim, texts[i])))
            return error_set(err, ERROR_CONFIG, "claim %zu has no '%s'", number,
                             texts[i]);
    if (json_object_size(levels) == 0)
        return error_set(err, ERROR_CONFIG,
                         "claim %zu: 'levels' must name proofs", number);
    for (size_t i = 0; i + 1 < ARRAY_LEN(claim_levels); i++) {
        const json_t *tests = json_object_get(levels, claim_levels[i]);

        if (tests != NULL && !claims_all_strings(tests))
            return error_set(err, ERROR_CONFIG,
                             "claim %zu: '%s' must be a list of tests", number,
                             claim_levels[i]);
    }
    if (cluster != NULL &&
        (!claims_all_strings(json_object_get(cluster, "checkers")) ||
         !claims_all_strings(json_object_get(cluster, "scenarios"))))
        return error_set(err, ERROR_CONFIG,
                         "claim %zu: 'L3' must have 'checkers' and 'scenarios'",
                         number);
    return 0;
}

static void
claims_add(const struct claims *c, const json_t *claim)
{
    struct claim_level levels[ARRAY_LEN(claim_levels)] = {0};
    struct gate_claim *result = LIST_NEW(c->gate->claims);

    for (size_t i = 0; i < ARRAY_LEN(claim_levels); i++) {
        const json_t *level = json_get_path(claim, "levels", claim_levels[i]);

        levels[i].named = level != NULL;
        if (json_is_array(level))
            claims_weigh_tests(c, level, &levels[i]);
        else if (level != NULL)
            claims_weigh_rows(c, level, &levels[i]);
    }
    *result = (struct gate_claim){
        .id = xstrdup(json_get_text(claim, "id")),
        .claim = xstrdup(json_get_text(claim, "claim")),
        .residual = xstrdup(json_get_text(claim, "residual")),
        .owner = xstrdup(json_get_text(claim, "owner")),
        .closes = xstrdup(json_get_text(claim, "closes")),
        .state = claims_state(levels)};
    claims_set_proofs(result, levels);
}

int
claims_update_from(struct gate_state *state, const json_t *claims,
                   const json_t *tests, struct error *err)
{
    const struct claims c = {.gate = state, .tests = tests};

    gate_state_clear_claims(state);
    for (size_t i = 0; i < json_array_size(claims); i++) {
        if (claims_check(json_array_get(claims, i), i + 1, err) < 0)
            return -1;
        claims_add(&c, json_array_get(claims, i));
    }
    return 0;
}

json_t *
claims_tests(const char *path, const char *commit, struct error *err)
{
    json_t *claims = claims_load(err), *results = NULL;
    struct stat st;

    if (claims != NULL)
        results = stat(path, &st) == 0 && S_ISDIR(st.st_mode)
                      ? test_results_of_tree(path, claims, commit, err)
                      : test_results_load(path, err);
    json_decref(claims);
    return results;
}

int
claims_update(struct gate_state *state, const json_t *tests, struct error *err)
{
    json_auto_t *claims = claims_load(err);

    if (claims == NULL)
        return -1;
    if (claims_update_from(state, claims, tests, err) < 0)
        return error_wrap(err, "scenarios/claims.yaml");
    return 0;
}
