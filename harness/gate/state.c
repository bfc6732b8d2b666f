/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "harness/gate/signature.h"
#include "harness/gate/state.h"
#include "harness/scenario/expectation.h"

static json_t *
gate_row_new(const struct matrix_row *row, size_t number)
{
    json_t *must = row->must == NULL ? json_null() : json_incref(row->must);
    json_t *may = row->may == NULL ? json_array() : json_incref(row->may);
    json_t *json =
        json_pack("{s:I, s:s, s:s, s:s, s:s, s:s?, s:o, s:o, s:I, s:b, s:b, "
                  "s:b, s:s?, s:s, s:[]}",
                  "number", (json_int_t)number, "scenario", row->scenario,
                  "system", row->system, "workload", row->workload, "provider",
                  row->provider, "bug", row->bug, "must", must, "may", may,
                  "window_ns", (json_int_t)row->window_ns, "shortened",
                  matrix_row_shortened(row), "faults", row->faults, "blocking",
                  row->blocking, "blocked", row->blocked, "state",
                  row->blocked == NULL ? "waiting" : "blocked", "attempts");

    json_object_update_new(
        json, json_pack("{s:I, s:s*, s:s*, s:O*}", "min_window_ns",
                        (json_int_t)row->min_window_ns, "class", row->class,
                        "canary", row->canary, "definition", row->definition));
    if (row->unavailable != NULL)
        gate_row_skip(json, GATE_NOT_AVAILABLE, row->unavailable);
    return json;
}

json_t *
gate_state_new(const struct matrix *m, uint64_t seed, int64_t started_wall_ns)
{
    json_t *rows = json_array();
    char text[24], started[21];

    for (size_t i = 0; i < m->row_count; i++)
        json_array_append_new(rows, gate_row_new(&m->rows[i], i + 1));
    snprintf(text, sizeof(text), "%" PRIu64, seed);
    clock_format_utc(started_wall_ns, started);
    return json_pack("{s:i, s:s, s:s, s:s, s:b, s:s, s:s, s:s, s:o}", "schema",
                     GATE_SCHEMA_VERSION, "ordeal", PACKAGE_VERSION, "suite",
                     m->suite, "description", m->description, "release",
                     m->release, "seed", text, "started_at", started, "state",
                     "running", "rows", rows);
}

json_t *
gate_state_load(const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" GATE_FILE, dir);
    json_error_t problem;
    json_t *state = json_load_file(path, 0, &problem);

    if (state == NULL)
        error_set(err, ERROR_CONFIG, "%s: %s", path, problem.text);
    else if (json_get_int(state, "schema") != GATE_SCHEMA_VERSION ||
             !json_is_array(gate_state_rows(state)))
        error_set(err, ERROR_CONFIG, "%s: not a gate of this version", path);
    else
        return state;
    json_decref(state);
    return NULL;
}

int
gate_state_save(const char *dir, const json_t *state, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" GATE_FILE, dir);
    CLEANUP_FREE char *text = json_dumps(state, JSON_INDENT(2));

    if (text == NULL)
        return error_set(err, ERROR_BUG, "%s cannot be written as JSON", path);
    return file_write_atomic(path, text, strlen(text), 0644, err);
}

json_t *
gate_state_rows(const json_t *state)
{
    return json_object_get(state, "rows");
}

size_t
gate_state_only(json_t *state, const char *pattern)
{
    json_t *rows = gate_state_rows(state);

    for (size_t i = json_array_size(rows); i-- > 0;) {
        const json_t *scenario =
            json_object_get(json_array_get(rows, i), "scenario");

        if (fnmatch(pattern, json_string_value(scenario), 0) != 0)
            json_array_remove(rows, i);
    }
    json_object_set_new(state, "release", json_false());
    return json_array_size(rows);
}

bool
gate_row_is(const json_t *row, const char *state)
{
    return json_get_is(row, "state", state);
}

json_t *
gate_row_attempt(const json_t *row)
{
    const json_t *attempts = json_object_get(row, "attempts");
    size_t count = json_array_size(attempts);

    return count == 0 ? NULL : json_array_get(attempts, count - 1);
}

void
gate_row_skip(json_t *row, const char *kind, const char *why)
{
    if (json_get_string(row, "status") != NULL) {
        json_object_set_new(row, "state", json_string("done"));
        return;
    }
    json_object_set_new(row, "state", json_string("skipped"));
    json_object_set_new(row, "skipped", json_string(kind));
    json_object_set_new(row, "blocked", json_string(why));
}

json_t *
gate_state_next(const json_t *state)
{
    size_t i;
    json_t *row;

    json_array_foreach (gate_state_rows(state), i, row) {
        if (gate_row_is(row, "waiting"))
            return row;
    }
    return NULL;
}

uint64_t
gate_row_seed(const json_t *state, const json_t *row)
{
    const char *text = json_get_string(state, "seed");
    uint64_t number = (uint64_t)json_get_int(row, "number");
    size_t attempt = json_array_size(json_object_get(row, "attempts"));
    struct rng root, stream;

    rng_init(&root, text == NULL ? 0 : strtoull(text, NULL, 10));
    stream = rng_fork(&root, "row", number);
    stream = rng_fork(&stream, "attempt", attempt);
    return rng_u64(&stream) >> 1; /* JSON's integers are signed */
}

json_t *
gate_attempt_begin(json_t *row, uint64_t seed, int64_t wall_ns)
{
    json_t *attempt;
    char text[24];

    snprintf(text, sizeof(text), "%" PRIu64, seed);
    attempt = json_pack("{s:s, s:I}", "seed", text, "started_ns",
                        (json_int_t)wall_ns);
    json_array_append_new(json_object_get(row, "attempts"), attempt);
    json_object_set_new(row, "state", json_string("running"));
    return attempt;
}

/* ---- what a run came to ---- */

static enum run_status
gate_manifest_status(const json_t *manifest)
{
    const char *name = json_get_string(manifest, "status");
    enum run_status status = STATUS_INTERNAL;

    if (name != NULL)
        run_status_parse(name, &status);
    return status;
}

/* Whether the run would have passed, had it not missed its planted bug. */
static bool
gate_only_missed_bug(const json_t *manifest)
{
    const json_t *reasons = json_object_get(manifest, "reasons");

    return json_array_size(reasons) == 1 &&
           strstr(json_get_text(json_array_get(reasons, 0), "text"),
                  EXPECTATION_EVIDENCE) != NULL;
}

/* Whether the run had a fault, and no write was acknowledged during it. */
static bool
gate_fault_was_idle(const json_t *attempt)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/analysis.json", json_get_text(attempt, "bundle"));
    json_auto_t *analysis = json_load_file(path, 0, NULL);
    const json_t *fault =
        json_array_get(json_get_path(analysis, "evidence", "faults"), 0);

    return fault != NULL && json_get_int(fault, "acknowledged") == 0;
}

/* Any further violation is fine: the system is broken on purpose. */
static enum run_status
gate_canary_outcome(const json_t *row, const json_t *manifest, struct arena *a,
                    const char **ret_text)
{
    const json_t *reasons = json_object_get(manifest, "reasons");
    const char *deed = json_get_text(row, "canary");

    if (expectation_missed(row, json_object_get(manifest, "checkers")) ==
        NULL) {
        *ret_text = arena_printf(a, "detected that Ordeal %s", deed);
        return STATUS_PASSED;
    }
    if (gate_fault_was_idle(gate_row_attempt(row)))
        *ret_text = "canary missed: no write was acknowledged while its fault "
                    "was active, so none was lost; is the host overloaded?";
    else if (gate_manifest_status(manifest) == STATUS_PASSED)
        *ret_text = arena_printf(
            a,
            "canary missed: the client or the workload is blind. Ordeal %s, "
            "and no response showed it. Does the client answer from a cache, "
            "or does the system keep its data outside {data}?",
            deed);
    else
        *ret_text = arena_printf(
            a, "canary missed: no response showed that Ordeal %s; %s", deed,
            json_get_text(json_array_get(reasons, 0), "text"));
    return STATUS_INSUFFICIENT;
}

enum run_status
gate_outcome(const json_t *row, const json_t *manifest, struct arena *a,
             const char **ret_text)
{
    enum run_status status = gate_manifest_status(manifest);
    const json_t *checkers = json_object_get(manifest, "checkers");
    const char *name;

    *ret_text = NULL;
    if (!json_is_array(json_object_get(row, "must")))
        return status;
    if (status == STATUS_INFRA || status == STATUS_DIRTY ||
        status == STATUS_INTERNAL)
        return status;
    if (json_get_string(row, "canary") != NULL)
        return gate_canary_outcome(row, manifest, a, ret_text);
    name = expectation_missed(row, checkers);
    if (name != NULL && status == STATUS_INSUFFICIENT &&
        !gate_only_missed_bug(manifest)) {
        *ret_text = arena_printf(
            a, "%s found no violation, in a run with too little evidence",
            name);
        return status;
    }
    if (name != NULL) {
        *ret_text =
            arena_printf(a, "%s had to find a violation and did not", name);
        return STATUS_INTERNAL;
    }
    name = expectation_false_alarm(row, checkers);
    if (name != NULL) {
        *ret_text =
            arena_printf(a, "%s found a violation that nothing explains", name);
        return STATUS_INTERNAL;
    }
    *ret_text = "the expected violation was found";
    return STATUS_PASSED;
}

/* ---- the end of an attempt ---- */

/* What later tables need of a manifest, so that no bundle is read again. */
static void
gate_attempt_keep(json_t *attempt, const json_t *manifest)
{
    static const char *const keys[] = {"evidence", "reasons",   "ambiguous",
                                       "resolved", "sometimes", "diagnosis"};
    json_t *checkers = json_object(), *checker, *faults, *fault;
    json_int_t confirmed = 0;
    size_t i;

    for (size_t k = 0; k < ARRAY_LEN(keys); k++)
        if (json_object_get(manifest, keys[k]) != NULL)
            json_object_set(attempt, keys[k],
                            json_object_get(manifest, keys[k]));
    json_array_foreach (json_object_get(manifest, "checkers"), i, checker) {
        const char *name = json_get_string(checker, "checker");

        if (name != NULL)
            json_object_set(checkers, name,
                            json_object_get(checker, "verdict"));
        if (name != NULL && strcmp(name, FAILURE_CHECKER) == 0)
            json_object_set(attempt, "failure", checker);
    }
    json_object_set_new(attempt, "checkers", checkers);
    json_object_set_new(attempt, "findings", signature_findings(manifest));
    faults = json_object_get(manifest, "faults");
    json_array_foreach (faults, i, fault) {
        confirmed += json_get_is(fault, "effect", "confirmed");
    }
    json_object_set_new(attempt, "faults_confirmed", json_integer(confirmed));
}

static void
gate_attempt_close(json_t *row, json_t *attempt, enum run_status status,
                   const char *text, int64_t wall_ns)
{
    json_int_t started = json_get_int(attempt, "started_ns");

    json_object_set_new(attempt, "status",
                        json_string(run_status_name(status)));
    if (text != NULL)
        json_object_set_new(attempt, "text", json_string(text));
    json_object_set_new(attempt, "seconds",
                        json_integer((wall_ns - started) / NS_PER_S));
    json_object_set_new(row, "state", json_string("done"));
    json_object_set_new(row, "status", json_string(run_status_name(status)));
}

static size_t
gate_row_count(const json_t *row, const char *status)
{
    size_t i, count = 0;
    json_t *attempt;

    json_array_foreach (json_object_get(row, "attempts"), i, attempt) {
        count += json_get_is(attempt, "status", status);
    }
    return count;
}

void
gate_attempt_end(json_t *row, const json_t *manifest, const char *problem,
                 int64_t wall_ns)
{
    json_t *attempt = gate_row_attempt(row);
    enum run_status status = STATUS_INTERNAL;
    const char *text = problem == NULL ? "the run left no manifest" : problem;
    struct arena arena;
    bool missed;

    arena_init(&arena);
    if (manifest != NULL) {
        status = gate_outcome(row, manifest, &arena, &text);
        gate_attempt_keep(attempt, manifest);
    }
    gate_attempt_close(row, attempt, status, text, wall_ns);
    missed =
        status == STATUS_INSUFFICIENT && json_get_string(row, "canary") != NULL;
    if ((status == STATUS_INFRA || missed) &&
        gate_row_count(row, run_status_name(status)) <= GATE_RETRIES)
        json_object_set_new(row, "state", json_string("waiting"));
    /* A canary can be missed by chance, or for want of time. */
    if (missed && gate_row_is(row, "waiting"))
        json_object_set_new(row, "window_ns",
                            json_integer(2 * json_get_int(row, "window_ns")));
    arena_release(&arena);
}

void
gate_state_add_run(json_t *state, const char *bundle)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, bundle);
    json_auto_t *manifest = json_load_file(path, 0, NULL);
    json_t *rows = gate_state_rows(state), *attempt;
    json_t *last = json_array_get(rows, json_array_size(rows) - 1);
    json_t *row = json_pack("{s:I, s:s, s:s, s:s, s:i, s:b, s:[]}", "number",
                            (json_int_t)json_get_int(last, "number") + 1,
                            "scenario", json_get_text(manifest, "scenario"),
                            "system", json_get_text(manifest, "system"),
                            "workload", json_get_text(manifest, "workload"),
                            "window_ns", 0, "blocking", true, "attempts");

    attempt = gate_attempt_begin(
        row, strtoull(json_get_text(manifest, "seed"), NULL, 10), 0);
    json_object_set_new(attempt, "bundle", json_string(bundle));
    gate_attempt_end(row, manifest, NULL, 0);
    json_array_append_new(rows, row);
}

void
gate_attempt_interrupt(json_t *row, const char *why)
{
    json_t *attempt = gate_row_attempt(row);

    json_object_set_new(attempt, "status", json_string("interrupted"));
    json_object_set_new(attempt, "text", json_string(why));
    json_object_set_new(row, "state", json_string("waiting"));
    if (json_array_size(json_object_get(row, "attempts")) >= GATE_ATTEMPTS_MAX)
        gate_attempt_close(row, attempt, STATUS_INFRA,
                           "interrupted too often, given up",
                           json_get_int(attempt, "started_ns"));
}

/* ---- the whole ---- */

static enum run_status
gate_row_status(const json_t *row, bool release)
{
    const char *name = json_get_string(row, "status");
    enum run_status status = STATUS_INSUFFICIENT; /* it has not run */

    if (gate_row_is(row, "done") && name != NULL)
        run_status_parse(name, &status);
    if (!json_get_bool(row, "blocking") ||
        (gate_row_is(row, "skipped") && !release))
        return status >= STATUS_INTERNAL ? status : STATUS_PASSED;
    if (release && json_get_bool(row, "shortened"))
        status = run_status_worst(status, STATUS_INSUFFICIENT);
    return status;
}

enum run_status
gate_state_status(const json_t *state)
{
    bool release = json_get_bool(state, "release");
    bool skipped = false, tested = false;
    enum run_status worst = STATUS_PASSED;
    size_t i;
    json_t *row;

    run_status_parse(json_get_text(json_object_get(state, "hunt"), "status"),
                     &worst);
    json_array_foreach (gate_state_rows(state), i, row) {
        worst = run_status_worst(worst, gate_row_status(row, release));
        skipped |= gate_row_is(row, "skipped");
        tested |=
            gate_row_is(row, "done") && json_get_string(row, "canary") == NULL;
    }
    if (i == 0 || (skipped && !tested))
        return run_status_worst(worst, STATUS_INSUFFICIENT);
    return worst;
}
