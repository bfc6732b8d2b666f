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
#include "harness/suites/gate/reports.h"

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

/* Gates of several systems may share a host, whose exporter refuses equal
 * series. */
static void
put_systems(struct buf *out, const struct gate_state *state)
{
    CLEANUP(buf_release) struct buf text = {.max = GATE_REPORT_BYTES_MAX};
    CLEANUP(strings_release) struct strings seen = {0};

    FOR_EACH (row, state->rows)
        if (row->system != NULL && strings_add(&seen, row->system))
            buf_printf(&text, "%s%s", seen.count > 1 ? "," : "", row->system);
    put_label(out, "system", buf_text(&text));
}

/* name{suite="...",system="...",label="value"} */
static void
put_series(struct buf *out, const char *name, const struct gate_state *state,
           const char *label, const char *value)
{
    buf_printf(out, "%s{", name);
    put_label(out, "suite", state->plan.suite);
    buf_puts(out, ",");
    put_systems(out, state);
    if (label != NULL) {
        buf_puts(out, ",");
        put_label(out, label, value);
    }
    buf_puts(out, "}");
}

static void
put_sample(struct buf *out, const char *name, const struct gate_state *state,
           const char *label, const char *value, int64_t number)
{
    put_series(out, name, state, label, value);
    buf_printf(out, " %" PRId64 "\n", number);
}

/* ---- the gate ---- */

static int64_t
seconds_of(const char *text)
{
    struct tm tm = {0};

    return text == NULL || strptime(text, "%Y-%m-%dT%H:%M:%SZ", &tm) == NULL
               ? 0
               : (int64_t)timegm(&tm);
}

static void
put_gate(struct buf *out, const struct gate_state *state)
{
    int64_t by_status[STATUS_COUNT] = {0};

    FOR_EACH (row, state->rows)
        by_status[row->outcome.status] += row->outcome.ended;

    put_metric(out, "ordeal_gate_status",
               "1 for the gate's status, 0 for the others.");
    for (unsigned s = 0; s < STATUS_COUNT; s++) {
        const char *name = run_status_name((enum run_status)s);

        put_sample(out, "ordeal_gate_status", state, "status", name,
                   gate_outcome_is(state->outcome, s));
    }
    put_metric(out, "ordeal_gate_rows", "Rows of the gate by status.");
    for (unsigned s = 0; s < STATUS_COUNT; s++) {
        const char *name = run_status_name((enum run_status)s);

        put_sample(out, "ordeal_gate_rows", state, "status", name,
                   by_status[s]);
    }
    put_sample(out, "ordeal_gate_rows", state, "status", "blocked",
               gate_state_count(state, ROW_BLOCKED));
    put_sample(out, "ordeal_gate_rows", state, "status", "skipped",
               gate_state_count(state, ROW_SKIPPED));
    put_sample(out, "ordeal_gate_rows", state, "status", "missing",
               gate_state_count(state, ROW_WAITING));
    put_metric(out, "ordeal_gate_started_timestamp_seconds",
               "When the gate began.");
    put_sample(out, "ordeal_gate_started_timestamp_seconds", state, NULL, NULL,
               seconds_of(state->started_at));
    put_metric(out, "ordeal_gate_ended_timestamp_seconds",
               "When it ended: an old one means that none ran since.");
    put_sample(out, "ordeal_gate_ended_timestamp_seconds", state, NULL, NULL,
               seconds_of(state->ended_at));
}

/* ---- its rows ---- */

static void
put_rows(struct buf *out, const struct gate_state *state, const char *name,
         const char *help, int64_t (*value)(const struct gate_row *row))
{

    put_metric(out, name, help);
    FOR_EACH (row, state->rows) {
        if (row->state != ROW_DONE)
            continue;
        buf_printf(out, "%s{", name);
        put_label(out, "suite", state->plan.suite);
        buf_printf(out, ",row=\"%" JSON_INTEGER_FORMAT "\",",
                   (long long)row->number);
        put_label(out, "scenario", row->scenario);
        buf_puts(out, ",");
        put_label(out, "system", row->system);
        buf_puts(out, ",");
        put_label(out, "bug", row->bug);
        buf_printf(out, "} %" PRId64 "\n", value(row));
    }
}

static int64_t
row_passed(const struct gate_row *row)
{
    return gate_outcome_is(row->outcome, STATUS_PASSED);
}

static int64_t
row_seconds(const struct gate_row *row)
{
    return gate_row_attempt(row)->seconds;
}

static int64_t
row_ambiguous(const struct gate_row *row)
{
    return gate_row_attempt(row)->manifest.ambiguous.value;
}

/* ---- findings and promises ---- */

static void
put_findings(struct buf *out, const struct gate_state *state)
{
    int64_t counts[FINDING_NOT_SEEN + 1] = {0};

    FOR_EACH (finding, state->findings)
        counts[finding->state]++;
    put_metric(out, "ordeal_gate_findings", "Signatures by state.");
    for (size_t i = 0; i < ARRAY_LEN(counts); i++)
        put_sample(out, "ordeal_gate_findings", state, "state",
                   finding_state_names[i], counts[i]);
}

static void
put_promises(struct buf *out, const struct gate_state *state)
{
    int64_t counts[CELL_PROVEN + 1] = {0};

    FOR_EACH (promise, state->promises)
        FOR_EACH (cell, promise->cells)
            counts[cell->state]++;
    put_metric(out, "ordeal_gate_promises",
               "Pairs of workload and fault class by state.");
    for (size_t i = ARRAY_LEN(counts); i-- > 0;)
        put_sample(out, "ordeal_gate_promises", state, "state",
                   cell_state_names[i], counts[i]);
}

/* ---- time without service ---- */

static void
put_outages(struct buf *out, const struct gate_state *state)
{
    static const struct {
        const char *name, *help;
        size_t offset;
        bool is_time; /* 0 then has no sample */
    } metrics[] = {
        {"ordeal_gate_faults", "Faults during the load, by class.",
         offsetof(struct outage_row, faults), false},
        {"ordeal_gate_outages", "Faults that interrupted service.",
         offsetof(struct outage_row, outages), false},
        {"ordeal_gate_outages_starved",
         "Outages that a starved host may explain.",
         offsetof(struct outage_row, starved), false},
        {"ordeal_gate_outage_median_seconds",
         "The median time without service.",
         offsetof(struct outage_row, median_ns), true},
        {"ordeal_gate_outage_worst_seconds",
         "The longest time without service.",
         offsetof(struct outage_row, worst_ns), true},
        {"ordeal_gate_outage_limit_seconds", "The system's max_outage.",
         offsetof(struct outage_row, limit_ns), true},
    };

    for (size_t i = 0; state->outages.count > 0 && i < ARRAY_LEN(metrics);
         i++) {
        put_metric(out, metrics[i].name, metrics[i].help);
        FOR_EACH (row, state->outages) {
            int64_t value;

            memcpy(&value, (const char *)row + metrics[i].offset,
                   sizeof(value));
            if (!metrics[i].is_time) {
                put_sample(out, metrics[i].name, state, "class", row->class,
                           value);
            } else if (value > 0) {
                put_series(out, metrics[i].name, state, "class", row->class);
                buf_printf(out, " %.3f\n", (double)value / 1e9);
            }
        }
    }
}

void
gate_metrics(struct buf *out, const struct gate_state *state)
{
    int64_t counts[CLAIM_BLOCKED + 1] = {0};

    FOR_EACH (claim, state->claims)
        counts[claim->state]++;
    put_gate(out, state);
    put_findings(out, state);
    put_promises(out, state);
    put_outages(out, state);
    put_rows(out, state, "ordeal_gate_row_passed",
             "1 for a row that passed, 0 for one that did not.", row_passed);
    put_rows(out, state, "ordeal_gate_row_seconds",
             "How long the row's last run took.", row_seconds);
    put_rows(out, state, "ordeal_gate_row_ambiguous_operations",
             "Operations with an indeterminate attempt.", row_ambiguous);
    put_metric(out, "ordeal_gate_claims",
               "Claims by state (replica/README.md).");
    for (size_t i = 0; i < ARRAY_LEN(counts); i++)
        put_sample(out, "ordeal_gate_claims", state, "state",
                   claim_state_names[i], counts[i]);
    put_metric(out, "ordeal_gate_claim_proven",
               "1 for a claim that is proven, 0 for one that is not.");
    FOR_EACH (claim, state->claims) {
        put_sample(out, "ordeal_gate_claim_proven", state, "claim", claim->id,
                   claim->state == CLAIM_PROVEN);
    }
}
