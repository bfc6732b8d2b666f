/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text format of Prometheus: each metric once, with its help, its type and
 * then all its samples.  Every status and every state of a claim has a sample,
 * also with 0, so that an alert need not know which ever occurred.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "artifacts/status.h"
#include "base/tally.h"
#include "harness/suites/gate/metrics.h"
#include "harness/suites/gate/state.h"

/* A value of a label: the format knows three escapes. */
static void
put_label(struct buf *out, const char *name, const char *value)
{
    buf_printf(out, "%s=\"", name);
    for (const char *p = value; p != NULL && *p != '\0'; p++) {
        if (*p == '\n')
            buf_puts(out, "\\n");
        else {
            buf_puts(out, *p == '"' || *p == '\\' ? "\\" : "");
            buf_append(out, p, 1);
        }
    }
    buf_puts(out, "\"");
}

static void
put_metric(struct buf *out, const char *name, const char *help)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

/* name{suite="...",label="value"} number */
static void
put_sample(struct buf *out, const char *name, const json_t *state,
           const char *label, const char *value, int64_t number)
{
    buf_printf(out, "%s{", name);
    put_label(out, "suite", json_get_string(state, "suite"));
    if (label != NULL) {
        buf_puts(out, ",");
        put_label(out, label, value);
    }
    buf_printf(out, "} %" PRId64 "\n", number);
}

/* ---- the gate ---- */

static int64_t
seconds_of(const json_t *state, const char *key)
{
    const char *text = json_get_string(state, key);
    struct tm tm = {0};

    return text == NULL || strptime(text, "%Y-%m-%dT%H:%M:%SZ", &tm) == NULL
               ? 0
               : (int64_t)timegm(&tm);
}

static void
put_gate(struct buf *out, const json_t *state)
{
    const json_t *rows = gate_state_rows(state);

    put_metric(out, "ordeal_gate_status",
               "1 for the gate's status, 0 for the others.");
    for (unsigned s = 0; s < STATUS_COUNT; s++) {
        const char *name = run_status_name((enum run_status)s);

        put_sample(out, "ordeal_gate_status", state, "status", name,
                   json_get_is(state, "status", name));
    }
    put_metric(out, "ordeal_gate_rows", "Rows of the gate by status.");
    for (unsigned s = 0; s < STATUS_COUNT; s++) {
        const char *name = run_status_name((enum run_status)s);

        put_sample(out, "ordeal_gate_rows", state, "status", name,
                   tally_matches(rows, "status", name));
    }
    put_sample(out, "ordeal_gate_rows", state, "status", "blocked",
               tally_matches(rows, "state", "blocked"));
    put_sample(out, "ordeal_gate_rows", state, "status", "skipped",
               tally_matches(rows, "state", "skipped"));
    put_sample(out, "ordeal_gate_rows", state, "status", "missing",
               tally_matches(rows, "state", "waiting"));
    put_metric(out, "ordeal_gate_started_timestamp_seconds",
               "When the gate began.");
    put_sample(out, "ordeal_gate_started_timestamp_seconds", state, NULL, NULL,
               seconds_of(state, "started_at"));
    put_metric(out, "ordeal_gate_ended_timestamp_seconds",
               "When it ended: an old one means that none ran since.");
    put_sample(out, "ordeal_gate_ended_timestamp_seconds", state, NULL, NULL,
               seconds_of(state, "ended_at"));
}

/* ---- its rows ---- */

static void
put_rows(struct buf *out, const json_t *state, const char *name,
         const char *help, int64_t (*value)(const json_t *row))
{
    json_t *row;
    size_t i;

    put_metric(out, name, help);
    json_array_foreach (gate_state_rows(state), i, row) {
        if (!gate_row_is(row, "done"))
            continue;
        buf_printf(out, "%s{", name);
        put_label(out, "suite", json_get_string(state, "suite"));
        buf_printf(out, ",row=\"%" JSON_INTEGER_FORMAT "\",",
                   (long long)json_get_int(row, "number"));
        put_label(out, "scenario", json_get_string(row, "scenario"));
        buf_puts(out, ",");
        put_label(out, "system", json_get_string(row, "system"));
        buf_puts(out, ",");
        put_label(out, "bug", json_get_string(row, "bug"));
        buf_printf(out, "} %" PRId64 "\n", value(row));
    }
}

static int64_t
row_passed(const json_t *row)
{
    return json_get_is(row, "status", "passed");
}

static int64_t
row_seconds(const json_t *row)
{
    return json_get_int(gate_row_attempt(row), "seconds");
}

static int64_t
row_ambiguous(const json_t *row)
{
    return json_get_int(gate_row_attempt(row), "ambiguous");
}

/* ---- findings and promises ---- */

static void
put_findings(struct buf *out, const json_t *state)
{
    static const char *const states[] = {"new", "expired", "known", "not seen"};

    put_metric(out, "ordeal_gate_findings", "Signatures by state.");
    for (size_t i = 0; i < ARRAY_LEN(states); i++)
        put_sample(out, "ordeal_gate_findings", state, "state", states[i],
                   tally_matches(json_object_get(state, "findings"), "state",
                                 states[i]));
}

static void
put_promises(struct buf *out, const json_t *state)
{
    static const char *const states[] = {"proven", "violated", "untested"};
    json_auto_t *cells = json_array();
    json_t *promise, *cell;
    const char *class;
    size_t i;

    json_array_foreach (json_object_get(state, "promises"), i, promise) {
        json_object_foreach (json_object_get(promise, "cells"), class, cell)
            json_array_append(cells, cell);
    }
    put_metric(out, "ordeal_gate_promises",
               "Pairs of workload and fault class by state.");
    for (i = 0; i < ARRAY_LEN(states); i++)
        put_sample(out, "ordeal_gate_promises", state, "state", states[i],
                   tally_matches(cells, "state", states[i]));
}

void
gate_metrics(struct buf *out, const json_t *state)
{
    static const char *const states[] = {"PROVEN", "PARTIAL", "NOT PROVEN",
                                         "BLOCKED"};
    const json_t *claims = json_object_get(state, "claims"), *claim;
    size_t i;

    put_gate(out, state);
    put_findings(out, state);
    put_promises(out, state);
    put_rows(out, state, "ordeal_gate_row_passed",
             "1 for a row that passed, 0 for one that did not.", row_passed);
    put_rows(out, state, "ordeal_gate_row_seconds",
             "How long the row's last run took.", row_seconds);
    put_rows(out, state, "ordeal_gate_row_ambiguous_operations",
             "Operations with an indeterminate attempt.", row_ambiguous);
    put_metric(out, "ordeal_gate_claims",
               "Claims by state (docs/dev/CLAIMS.md).");
    for (i = 0; i < ARRAY_LEN(states); i++)
        put_sample(out, "ordeal_gate_claims", state, "state", states[i],
                   tally_matches(claims, "state", states[i]));
    put_metric(out, "ordeal_gate_claim_proven",
               "1 for a claim that is proven, 0 for one that is not.");
    json_array_foreach ((json_t *)claims, i, claim) {
        put_sample(out, "ordeal_gate_claim_proven", state, "claim",
                   json_get_string(claim, "id"),
                   json_get_is(claim, "state", "PROVEN"));
    }
}
