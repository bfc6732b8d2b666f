/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "harness/suites/gate/state.h"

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

        if (fnmatch(pattern, json_string_value(scenario), FNM_EXTMATCH) != 0)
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

    if (gate_row_is(row, "done") && json_get_int(row, "decisive_attempt") > 0)
        count = (size_t)json_get_int(row, "decisive_attempt");
    return count == 0 ? NULL : json_array_get(attempts, count - 1);
}

void
gate_row_skip(json_t *row, const char *kind, const char *why)
{
    if (json_get_string(row, "status") != NULL) {
        json_object_set_new(row, "state", json_string("done"));
        json_object_set_new(row, "no_retry", json_true());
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

const char *
gate_state_seed(const json_t *state)
{
    return json_get_bool(state, "seeds_differ") ? "per part"
                                                : json_get_text(state, "seed");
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
