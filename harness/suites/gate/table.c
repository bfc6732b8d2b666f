/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/bundle.h"
#include "artifacts/never-ran.h"
#include "artifacts/suspects.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/metrics.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/gate/table.h"
#include "harness/suites/jobs/lanes-auto.h"

/* Two thousand rows with their reasons. */
#define TABLE_BYTES_MAX (8u << 20)
#define TABLE_REDRAW_NS (250 * NS_PER_MS)

/* ---- live ---- */

static void
gate_live_clear(struct gate_live *live)
{
    for (; live->drawn > 0; live->drawn--)
        terminal_control("\r\033[A\033[2K");
}

void
gate_live_say(struct gate_live *live, char *text)
{
    gate_live_clear(live);
    if (!live->quiet)
        terminal_print(stderr, text, 4);
    free(text);
}

static void
gate_live_log(void *live, enum log_level level, const char *line)
{
    (void)level;
    gate_live_say(live, xasprintf("%s\n", line));
}

void
gate_live_begin(struct gate_live *live, bool quiet)
{
    *live = (struct gate_live){.quiet = quiet,
                               .terminal = !quiet && isatty(STDERR_FILENO)};
    if (live->terminal)
        log_set_sink(gate_live_log, live);
}

void
gate_live_draw(struct gate_live *live, const struct pool *pool,
               const char *last)
{
    int64_t now_ns = pool_now_ns(pool);
    CLEANUP_FREE char *cut =
        terminal_cut(last, terminal_columns(STDERR_FILENO));

    if (!live->terminal || now_ns < live->drawn_ns + TABLE_REDRAW_NS)
        return;
    gate_live_clear(live);
    live->drawn_ns = now_ns;
    for (unsigned i = 0; i < LANES_MAX; i++) {
        const struct lane *lane = &pool->lanes[i];
        CLEANUP_FREE char *phase = NULL;

        if (lane->trial == NULL)
            continue;
        if (lane->bundle != NULL)
            bundle_state(lane->bundle, &phase);
        fprintf(stderr,
                "lane %u  %3.0" PRId64 " %-44.44s %-10.10s %5" PRId64 " s\n",
                i + 1, lane->trial->row,
                json_get_string_or(lane->ctx, "scenario",
                                   json_get_text(lane->ctx, "family")),
                phase == NULL ? "" : phase,
                (now_ns - lane->started_ns) / NS_PER_S);
        live->drawn++;
    }
    fprintf(stderr, "%.*s\n", (int)strcspn(cut, "\n"), cut);
    live->drawn++;
}

void
gate_live_end(struct gate_live *live)
{
    gate_live_clear(live);
    log_set_sink(NULL, NULL);
}

void
gate_tell_duration(struct gate_live *live, const json_t *state,
                   unsigned lane_count, int64_t budget_ns)
{
    CLEANUP(buf_release) struct buf text = {.max = TABLE_BYTES_MAX};
    int64_t sum_ns = 0;
    size_t i, count = 0;
    json_t *row;

    json_array_foreach (gate_state_rows(state), i, row) {
        if (gate_row_is(row, "waiting")) {
            sum_ns += json_get_int(row, "window_ns");
            count++;
        }
    }
    if (count == 0)
        return;
    if (lane_count == LANES_AUTO)
        buf_printf(&text,
                   "%zu runs over as many lanes as this host carries; in one "
                   "lane",
                   count);
    else
        buf_printf(&text, "%zu runs over %u %s;", count, lane_count,
                   lane_count == 1 ? "lane" : "lanes");
    sum_ns /= lane_count == LANES_AUTO ? 1 : lane_count;
    buf_printf(&text, " their windows alone take %" PRId64 " min %" PRId64 " s",
               sum_ns / NS_PER_S / 60, sum_ns / NS_PER_S % 60);
    if (budget_ns > 0)
        buf_printf(&text, "; the budget has %" PRId64 " min %" PRId64 " s left",
                   budget_ns / NS_PER_S / 60, budget_ns / NS_PER_S % 60);
    gate_live_say(live, xasprintf("%s\n", buf_text(&text)));
}

void
gate_tell_begin(struct gate_live *live, const json_t *row, unsigned lane)
{
    const char *bug = json_get_text(row, "bug");

    gate_live_say(live, xasprintf("row %" PRId64
                                  "  lane %u  %s%s%s begins (%" PRId64 " s)\n",
                                  json_get_int(row, "number"), lane,
                                  json_get_text(row, "scenario"),
                                  bug[0] == '\0' ? "" : ", bug ", bug,
                                  json_get_int(row, "window_ns") / NS_PER_S));
}

void
gate_tell_end(struct gate_live *live, const json_t *row, const json_t *attempt)
{
    gate_live_say(
        live,
        xasprintf("row %" PRId64 "  %s: %s%s%s\n", json_get_int(row, "number"),
                  json_get_text(row, "scenario"),
                  json_get_bool(row, "known") && gate_row_is(row, "done")
                      ? gate_row_word(row)
                      : json_get_text(attempt, "status"),
                  json_get_text(attempt, "text")[0] == '\0' ? "" : ": ",
                  json_get_text(attempt, "text")));
}

/* ---- of a row ---- */

/* The value of one item of the run's evidence; -1: it has none. */
static int64_t
table_evidence(const json_t *attempt, const char *name)
{
    const json_t *item =
        json_array_find(json_object_get(attempt, "evidence"), "name", name);

    return item == NULL ? -1 : json_get_int(item, "value");
}

const char *
gate_row_word(const json_t *row)
{
    if (gate_row_is(row, "blocked"))
        return "BLOCKED";
    if (gate_row_is(row, "skipped"))
        return json_get_text(row, "skipped");
    if (json_get_bool(row, "known") && json_get_is(row, "status", "passed"))
        return "known";
    return gate_row_is(row, "done") ? json_get_text(row, "status") : "missing";
}

const char *
gate_row_reason(const json_t *row)
{
    const json_t *attempt = gate_row_attempt(row);
    json_t *reasons = json_object_get(attempt, "reasons");
    json_t *own =
        json_array_find(reasons, "status", json_get_text(row, "status"));

    if (gate_row_is(row, "blocked") || gate_row_is(row, "skipped"))
        return json_get_text(row, "blocked");
    if (json_get_text(attempt, "text")[0] != '\0')
        return json_get_text(attempt, "text");
    if (json_get_is(row, "status", "violation") &&
        json_object_get(attempt, "diagnosis") != NULL)
        return json_get_text(json_object_get(attempt, "diagnosis"), "headline");
    return json_get_text(own ?: json_array_get(reasons, 0), "text");
}

static const struct table_column {
    const char *title, *evidence;
} table_columns[] = {
    {"OPS", "operations"},
    {"UNKNOWN", "unknown_attempts"},
    {"RESOLVED", "ambiguities_resolved"},
    {"LEADERS", "leader_changes"},
    {"FAULTS", "faults_confirmed"},
};

/* ---- files ---- */

void
table_cell(struct buf *out, const char *text)
{
    buf_puts(out, " ");
    text_markdown(out, text);
    buf_puts(out, " |");
}

void
table_numbers(struct buf *out, const json_t *numbers)
{
    for (size_t i = 0; i < json_array_size(numbers); i++)
        buf_printf(out, "%s row %lld", i == 0 ? "" : ",",
                   (long long)json_integer_value(json_array_get(numbers, i)));
}

static void
table_markdown_row(struct buf *out, const json_t *row)
{
    const json_t *attempt = gate_row_attempt(row);

    buf_printf(out, "| %" PRId64 " |", json_get_int(row, "number"));
    table_cell(out, gate_row_word(row));
    table_cell(out, json_get_text(row, "scenario"));
    table_cell(out, json_get_text(row, "bug"));
    buf_printf(out, " %" PRId64 " s%s |",
               json_get_int(row, "window_ns") / NS_PER_S,
               json_get_bool(row, "shortened") ? ", shortened" : "");
    for (size_t i = 0; i < ARRAY_LEN(table_columns); i++) {
        int64_t value = table_evidence(attempt, table_columns[i].evidence);

        if (value < 0)
            buf_puts(out, " - |");
        else
            buf_printf(out, " %" PRId64 " |", value);
    }
    table_cell(out, gate_row_reason(row));
    table_cell(out, json_get_text(attempt, "bundle"));
    buf_puts(out, "\n");
}

static void
table_markdown_failures(struct buf *out, const json_t *state)
{
    size_t i;
    json_t *row;

    buf_puts(out, "\n## Failures\n\n| failure | expected | observed | why "
                  "|\n|---|---|---|---|\n");
    json_array_foreach (gate_state_rows(state), i, row) {
        const json_t *failure =
            json_object_get(gate_row_attempt(row), "failure");

        if (failure == NULL)
            continue;
        buf_puts(out, "|");
        table_cell(out, json_get_text(failure, "failure"));
        table_cell(out, json_get_text(failure, "expected"));
        table_cell(out, json_get_text(failure, "observed"));
        table_cell(out, json_get_text(failure, "reason"));
        buf_puts(out, "\n");
    }
}

static void
table_unmet(struct buf *out, const json_t *state)
{
    json_auto_t *unmet = findings_unmet(json_object_get(state, "rows"));
    json_t *message;
    size_t i;

    json_array_foreach (unmet, i, message) {
        buf_puts(out, i == 0 ? "\n## Sometimes assertions that no run met\n\n- "
                             : "- ");
        text_markdown(out, json_string_value(message));
        buf_puts(out, "\n");
    }
}

static void
table_hunt(struct buf *out, const json_t *hunt)
{
    if (hunt == NULL)
        return;
    buf_puts(out, "\n## Hunt\n\n");
    text_markdown(out, json_get_text(hunt, "text"));
    buf_puts(out, "\n\n");
    text_markdown(out, json_get_text(hunt, "directory"));
    buf_puts(out, "\n");
}

static void
table_markdown(struct buf *out, const json_t *state)
{
    size_t i;
    json_t *item;
    CLEANUP(buf_release) struct buf untested = {.max = TABLE_BYTES_MAX};

    never_ran_put(&untested, state);
    buf_printf(out, "# %s: gate %s", json_get_text(state, "status"),
               json_get_text(state, "suite"));
    text_markdown(out, buf_text(&untested));
    buf_puts(out, "\n\n");
    buf_printf(
        out, "Seed %s, from %s to %s.%s\n", gate_state_seed(state),
        json_get_text(state, "started_at"), json_get_text(state, "ended_at"),
        json_get_bool(state, "release") ? "" : " Counts for no release.");
    never_ran_put_parts(out, state, "\n- ", text_markdown);
    if (json_object_get(state, "promises") != NULL ||
        json_array_size(json_object_get(state, "findings")) > 0) {
        promises_markdown(out, state);
        findings_markdown(out, state);
        table_hunt(out, json_object_get(state, "hunt"));
        buf_puts(out, "\n## Rows\n");
    }
    buf_puts(out, "\n| # | status | run | bug | window |");
    for (size_t k = 0; k < ARRAY_LEN(table_columns); k++)
        buf_printf(out, " %s |", table_columns[k].evidence);
    buf_puts(out, " why | bundle |\n|---|---|---|---|---|---|---|---|---|---|"
                  "---|---|\n");
    json_array_foreach (gate_state_rows(state), i, item) {
        table_markdown_row(out, item);
    }
    suspects_markdown(out, json_object_get(state, "suspects"));
    table_unmet(out, state);
    if (json_object_get(state, "promises") != NULL)
        return;
    table_markdown_failures(out, state);
    buf_puts(out, "\n## Claims\n\n| state | claim | what is not proven | "
                  "residual risk | owner | first proof that would close it "
                  "|\n|---|---|---|---|---|---|\n");
    json_array_foreach (json_object_get(state, "claims"), i, item) {
        buf_puts(out, "|");
        table_cell(out, json_get_text(item, "state"));
        table_cell(out, json_get_text(item, "claim"));
        table_cell(out, json_get_text(item, "missing"));
        table_cell(out, json_get_text(item, "residual"));
        table_cell(out, json_get_text(item, "owner"));
        table_cell(out, json_get_text(item, "closes"));
        buf_puts(out, "\n");
    }
}

/* A row is a case: violation is a failure, anything else but passed an error,
 * a row that did not run or has only known findings is skipped. */
static void
table_junit_row(struct buf *out, const json_t *row, unsigned counts[3])
{
    const char *status = gate_row_word(row);
    const char *element = NULL;

    if (strcmp(status, "violation") == 0) {
        element = "failure";
        counts[0]++;
    } else if (strcmp(status, "BLOCKED") == 0 || strcmp(status, "known") == 0 ||
               gate_row_is(row, "skipped")) {
        element = "skipped";
        counts[2]++;
    } else if (strcmp(status, "passed") != 0) {
        element = "error";
        counts[1]++;
    }
    buf_puts(out, "  <testcase classname=\"gate\" name=\"");
    text_xml(out, json_get_text(row, "scenario"));
    buf_printf(out, " #%" PRId64 "\" time=\"%" PRId64 "\"",
               json_get_int(row, "number"),
               json_get_int(gate_row_attempt(row), "seconds"));
    if (element == NULL) {
        buf_puts(out, "/>\n");
        return;
    }
    buf_printf(out, ">\n    <%s message=\"%s: ", element, status);
    text_xml(out, gate_row_reason(row));
    buf_puts(out, "\"/>\n  </testcase>\n");
}

static void
table_junit_hunt(struct buf *out, const json_t *hunt, unsigned counts[3])
{
    bool failed = json_get_is(hunt, "status", "violation");

    buf_puts(out, "  <testcase classname=\"gate\" name=\"hunt\">\n");
    if (!json_get_is(hunt, "status", "passed")) {
        counts[failed ? 0 : 1]++;
        buf_printf(out, "    <%s message=\"", failed ? "failure" : "error");
        text_xml(out, json_get_text(hunt, "text"));
        buf_puts(out, "\"/>\n");
    }
    buf_puts(out, "  </testcase>\n");
}

/* A gate can fail although none of its rows has, and a CI server that reads
 * only the cases must see that. Returns whether it has added one. */
static bool
table_junit_verdict(struct buf *out, const json_t *state, unsigned counts[3])
{
    CLEANUP(buf_release) struct buf why = {.max = TABLE_BYTES_MAX};

    if (counts[0] + counts[1] > 0 || json_get_is(state, "status", "passed"))
        return false;
    counts[1]++;
    buf_puts(&why, json_get_text(state, "status"));
    never_ran_put(&why, state);
    if (json_get_bool(state, "strict")) {
        buf_puts(&why, "\n");
        suspects_text(&why, json_object_get(state, "suspects"), 9);
    }
    buf_puts(out, "  <testcase classname=\"gate\" name=\"verdict\">\n    "
                  "<error message=\"");
    text_xml(out, buf_text(&why));
    buf_puts(out, "\"/>\n  </testcase>\n");
    return true;
}

static void
table_junit(struct buf *out, const json_t *state)
{
    const json_t *hunt = json_object_get(state, "hunt");
    unsigned counts[3] = {0};
    struct buf cases;
    size_t i;
    json_t *row;

    buf_init(&cases, TABLE_BYTES_MAX);
    json_array_foreach (gate_state_rows(state), i, row) {
        table_junit_row(&cases, row, counts);
    }
    if (hunt != NULL)
        table_junit_hunt(&cases, hunt, counts);
    i += (hunt != NULL) + table_junit_verdict(&cases, state, counts);
    buf_puts(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                  "<testsuite name=\"gate ");
    text_xml(out, json_get_text(state, "suite"));
    buf_printf(out,
               "\" tests=\"%zu\" failures=\"%u\" errors=\"%u\" skipped=\"%u\""
               ">\n",
               i, counts[0], counts[1], counts[2]);
    buf_append(out, buf_text(&cases), cases.len);
    buf_puts(out, "</testsuite>\n");
    buf_release(&cases);
}

static int
table_write(const char *dir, const char *name, const json_t *state,
            void (*render)(struct buf *out, const json_t *state),
            struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    struct buf out;
    int result;

    buf_init(&out, TABLE_BYTES_MAX);
    render(&out, state);
    result = file_write_atomic(path, buf_text(&out), out.len, 0644, err);
    buf_release(&out);
    return result;
}

int
gate_write_reports(const char *dir, const json_t *state, struct error *err)
{
    if (table_write(dir, "summary.md", state, table_markdown, err) < 0)
        return -1;
    if (table_write(dir, "junit.xml", state, table_junit, err) < 0)
        return -1;
    return table_write(dir, GATE_METRICS_FILE, state, gate_metrics, err);
}
