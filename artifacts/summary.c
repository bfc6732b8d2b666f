/* SPDX-License-Identifier: Apache-2.0 */
/*
 * summary.md: as it is a comment of a pull request.  The verdict is the first
 * line, then why, and the calls that contradict each other; all else is folded
 * up.  A section about nothing is left out.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "analyzer/properties.h"
#include "analyzer/result-service.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/held.h"
#include "artifacts/report.h"
#include "artifacts/suspects.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"

/* Longer lists of events are cut: the witness itself is in analysis.json. */
#define SUMMARY_EVENTS_MAX 32
/* Longer reasons are cut: they stand whole among the witnesses. */
#define SUMMARY_REASON_MAX 400u
#define SUMMARY_OUTAGES_MAX 3u
/* A core of more calls is a heap. */
#define SUMMARY_CORE_MAX 12u

static double
summary_seconds(int64_t ns)
{
    return (double)ns / (double)NS_PER_S;
}

static void
summary_row(struct buf *out, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(out, "| %s | ", name);
    text_markdown(out, value);
    buf_puts(out, " |\n");
}

static void
summary_reason(struct buf *out, const char *text)
{
    size_t len = utf8_cut(text, strlen(text), SUMMARY_REASON_MAX);
    CLEANUP_FREE char *part = xasprintf("%.*s", (int)len, text);

    text_markdown(out, part);
    buf_puts(out, text[len] == '\0' ? "" : " ...");
}

static void
summary_diagnosis(const json_t *diagnosis, struct buf *out)
{
    if (diagnosis == NULL)
        return;
    buf_puts(out, "**");
    summary_reason(out, json_get_text(diagnosis, "headline"));
    buf_puts(out, "**\n\n");
    diagnosis_put_steps(diagnosis, "    ", out);
    if (json_object_get(diagnosis, "steps") != NULL)
        buf_puts(out, "\n");
}

static void
summary_properties(const json_t *analysis, struct buf *out)
{
    const json_t *properties = json_object_get(analysis, "properties");
    CLEANUP(buf_release) struct buf text = {.max = PROPERTIES_TEXT_MAX};

    if (properties == NULL)
        return;
    buf_puts(&text, "Held: ");
    held_put_claims(&text, properties, "\nHeld: ");
    buf_puts(&text, "\n");
    held_put_untested(&text, properties, true, "Not tested: ");
    buf_puts(out, "\n## Properties\n");
    held_markdown_lines(out, buf_text(&text));
}

static void
summary_downtimes(const struct result_service *s, struct buf *out)
{
    if (s->classes.count > 0)
        buf_puts(out, "\n| class | faults | with an outage | median | worst | "
                      "|\n|---|--:|--:|--:|--:|---|\n");
    FOR_EACH (c, s->classes) {
        buf_puts(out, "| ");
        text_markdown(out, c->class);
        buf_printf(out, " | %" PRId64 " | %zu | %.1f s | %.1f s | %s |\n",
                   c->faults, c->times.count, summary_seconds(c->median_ns),
                   summary_seconds(c->worst_ns),
                   c->starved ? "starved host" : "");
    }
}

static void
summary_service(const json_t *analysis, struct buf *out)
{
    const json_t *saved = json_object_get(analysis, "service");
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    struct result_service s = {0};

    if (saved == NULL)
        return;
    schema_load(&result_service_schema, saved, &s);
    buf_printf(&text, "%.1f s without service in %.1f s of load\n",
               summary_seconds(s.outage_ns), summary_seconds(s.load_ns));
    for (size_t i = 0; i < s.outages.count && i < SUMMARY_OUTAGES_MAX; i++) {
        buf_puts(&text, "an outage of ");
        result_outage_put(&text, s.outages.items[i]);
        buf_puts(&text, "\n");
    }
    result_service_put_failures(&text, &s);
    result_service_put_jobs(&text, "\n", &s);
    buf_puts(&text, "\n");
    buf_puts(out, "\n## Time without service\n");
    held_markdown_lines(out, buf_text(&text));
    summary_downtimes(&s, out);
    schema_release(&result_service_schema, &s);
}

static void
summary_head(const struct run_report *r, struct buf *out)
{
    const char *anomaly =
        json_string_value(json_get_path(r->analysis, "diagnosis", "anomaly"));
    char seed[24], started[21] = "";

    snprintf(seed, sizeof(seed), "%" PRIu64, r->seed);
    buf_printf(out, "# %s: ", run_status_name(report_status(r)));
    if (anomaly != NULL) {
        text_markdown(out, anomaly);
        buf_puts(out, " in ");
    }
    text_markdown(out, anomaly != NULL && r->system != NULL ? r->system
                                                            : r->scenario);
    buf_puts(out, "\n\n");
    summary_diagnosis(json_object_get(r->analysis, "diagnosis"), out);
    for (size_t i = 0; i < r->reason_count; i++) {
        CLEANUP(buf_release) struct buf quote = {.max = REPORT_TEXT_BYTES_MAX};

        buf_printf(out, "- **%s** ", run_status_name(r->reasons[i].status));
        summary_reason(out, r->reasons[i].text);
        buf_puts(out, "\n");
        /* An indented code block within the item. */
        report_quote_reason(r->checkers, &r->reasons[i], "      ", &quote);
        if (quote.len > 0)
            buf_printf(out, "\n%s\n", buf_text(&quote));
    }
    if (r->reason_count == 0)
        buf_puts(out, "Every checker is satisfied, every heal is proven, and "
                      "the evidence is enough.\n");
    buf_puts(out, "\n| | |\n|---|---|\n");
    summary_row(out, "run", r->run_id);
    summary_row(out, "scenario", anomaly == NULL ? NULL : r->scenario);
    summary_row(out, "seed", seed);
    summary_row(out, "system", r->system);
    summary_row(out, "planted bug", r->bug);
    summary_row(out, "workload", r->workload);
    summary_row(out, "provider", r->provider);
    if (r->started_wall_ns != 0) {
        clock_format_utc(r->started_wall_ns, started);
        buf_printf(out, "| started | %s, took %.1f s |\n", started,
                   summary_seconds(r->ended_wall_ns - r->started_wall_ns));
    }
}

static void
summary_host(const struct run_report *r, struct buf *out)
{
    const char *key;
    json_t *value;

    json_object_foreach ((json_t *)r->host, key, value) {
        CLEANUP_FREE char *text =
            json_is_string(value)
                ? xstrdup(json_string_value(value))
                : json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

        buf_puts(out, "| ");
        text_markdown(out, key);
        buf_puts(out, " | ");
        text_markdown(out, text == NULL ? "?" : text);
        buf_puts(out, " |\n");
    }
}

/* The text stands indented, so that nothing in it is Markdown. */
static void
summary_block(struct buf *out, const char *text)
{
    const char *p = text;

    while (*p != '\0') {
        size_t len = strcspn(p, "\n");

        buf_puts(out, "    ");
        text_plain(out, p, len);
        buf_puts(out, "\n");
        p += len + (p[len] == '\n');
    }
}

static void
summary_proof(const char *text, const json_t *events, struct buf *out)
{
    size_t count = json_array_size(events);

    summary_block(out, text);
    if (count == 0)
        return;
    buf_puts(out, "\nEvents of the history:");
    for (size_t i = 0; i < count && i < SUMMARY_EVENTS_MAX; i++)
        buf_printf(out, " %" JSON_INTEGER_FORMAT,
                   json_integer_value(json_array_get(events, i)));
    buf_puts(out, count > SUMMARY_EVENTS_MAX ? " ...\n" : "\n");
}

/* The few calls that show it, and what was due instead of the last answer. */
static void
summary_core(const struct run_report *r, struct buf *out)
{
    const json_t *core = json_object_get(r->analysis, "core"), *call;
    const char *due = json_get_string(r->analysis, "due");
    size_t i;

    if (json_array_size(core) == 0 ||
        json_array_size(core) > SUMMARY_CORE_MAX ||
        json_get_path(r->analysis, "diagnosis", "witness_events") != NULL)
        return;
    buf_puts(out, "\nNo order explains these calls:\n\n");
    json_array_foreach ((json_t *)core, i, call) {
        buf_printf(out, "%zu. client %" JSON_INTEGER_FORMAT ": ", i + 1,
                   (long long)diagnosis_client(call));
        text_markdown(out, json_get_string_or(call, "text", "?"));
        buf_printf(out, " (event %" JSON_INTEGER_FORMAT "%s)\n",
                   (long long)json_get_int(call, "line"),
                   json_is_false(json_object_get(call, "contradicts"))
                       ? ", only context"
                       : "");
    }
    if (due != NULL) {
        buf_puts(out, "\nExpected after the others: ");
        text_markdown(out, due);
        buf_puts(out, ".\n");
    }
}

static void
summary_anomalies(const struct run_report *r, struct buf *out)
{
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(r->analysis, "anomalies"), i, item) {
        buf_puts(out, i == 0 ? "\n## Anomaly types\n\n- **" : "- **");
        text_markdown(out, json_get_text(item, "type"));
        buf_puts(out, "**: ");
        text_markdown(out, json_get_text(item, "text"));
        buf_puts(out, "\n");
    }
}

static void
summary_witnesses(const struct run_report *r, struct buf *out)
{
    size_t start = out->len, i;
    json_t *checker;

    json_array_foreach ((json_t *)r->checkers, i, checker) {
        const char *name = json_get_string_or(checker, "checker", "(no name)");
        const json_t *own =
            diagnosis_of(json_object_get(r->analysis, "diagnosis"), name);

        if (!json_get_is(checker, "verdict", "invalid"))
            continue;
        buf_puts(out, out->len == start ? "\n## Witnesses\n\n### " : "\n### ");
        text_markdown(out, name);
        buf_puts(out, "\n\n");
        if (json_object_get(own, "witness_events") != NULL) {
            summary_proof(json_get_text(own, "witness"),
                          json_object_get(own, "witness_events"), out);
            buf_puts(out, "\nA further violation, with other operations:\n\n");
        }
        summary_proof(diagnosis_witness(checker),
                      json_get_path(checker, "witness", "events"), out);
        if (json_object_get(own, "exchange") != NULL &&
            json_object_get(checker, "workload") == NULL) {
            buf_puts(out, "\nWhat the clients sent and received:\n\n");
            diagnosis_put_exchange(own, "    ", out);
        }
    }
}

static void
summary_errors(const struct run_report *r, struct buf *out)
{
    json_t *item;
    size_t i;

    json_array_foreach (json_get_path(r->analysis, "evidence", "errors"), i,
                        item) {
        buf_puts(out, i == 0 ? "\nMost frequent errors: " : ", ");
        text_markdown(out, json_get_text(item, "error"));
        buf_printf(out, " (%lld)", (long long)json_get_int(item, "count"));
    }
    buf_puts(out, i > 0 ? ".\n" : "");
}

/* Whether a model has found the anomaly that this checker is named after. */
static bool
summary_was_found(const struct run_report *r, const json_t *checker)
{
    CLEANUP_FREE char *words = xstrdup(json_get_text(checker, "checker"));

    for (char *c = words; (c = strchr(c, '_')) != NULL;)
        *c = ' ';
    return json_get_is(json_object_get(r->analysis, "diagnosis"), "anomaly",
                       words);
}

static void
summary_not_proven(const struct run_report *r, struct buf *out)
{
    bool any = false;
    json_t *checker;
    size_t i;

    json_array_foreach ((json_t *)r->checkers, i, checker) {
        if (!json_get_is(checker, "verdict", "not_applicable") ||
            summary_was_found(r, checker))
            continue;
        buf_puts(out, any ? "- " : "\n## Not proven\n\n- ");
        any = true;
        text_markdown(out, json_get_text(checker, "checker"));
        buf_puts(out, " is not applicable: ");
        text_markdown(out, json_get_text(checker, "reason"));
        buf_puts(out, "\n");
    }
}

static void
summary_untested_faults(const struct run_report *r, struct buf *out)
{
    json_t *item;
    size_t i;

    json_array_foreach ((json_t *)r->untested_faults, i, item) {
        buf_puts(out, i == 0 ? "\n## Faults not tested\n\n- " : "- ");
        text_markdown(out, json_get_text(item, "reason"));
        buf_puts(out, "\n");
    }
}

static void
summary_attempts(const struct run_report *r, struct buf *out)
{
    struct report_function sum = {.name = "all"};

    if (r->function_count == 0)
        return;
    buf_puts(out, "\n## Attempts by outcome\n\n"
                  "| function | ok | fail | unknown | open |\n"
                  "|---|---:|---:|---:|---:|\n");
    for (size_t i = 0; i <= r->function_count; i++) {
        const struct report_function *f =
            i < r->function_count ? &r->functions[i] : &sum;

        buf_puts(out, "| ");
        text_markdown(out, f->name);
        buf_printf(
            out, " | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " | %" PRIu64 " |\n",
            f->ok, f->fail, f->unknown, f->open);
        if (f == &sum)
            break;
        sum.ok += f->ok;
        sum.fail += f->fail;
        sum.unknown += f->unknown;
        sum.open += f->open;
    }
    /* None where the system does not remember ids, whatever was in doubt. */
    if (r->ambiguous_count == 0)
        return;
    buf_printf(out,
               "\n%" PRIu64 " operations had an attempt in doubt; %" PRIu64
               " of them got an answer later.\n",
               r->ambiguous_count, r->resolved_count);
}

static void
summary_evidence(const struct run_report *r, struct buf *out)
{
    if (r->evidence_count == 0)
        return;
    buf_puts(out, "\n## Evidence\n\n| evidence | is | needs | |\n"
                  "|---|---:|---:|---|\n");
    for (size_t i = 0; i < r->evidence_count; i++) {
        const struct report_evidence *e = &r->evidence[i];

        buf_puts(out, "| ");
        text_markdown(out, e->name);
        buf_printf(out, " | %" PRId64 " | %" PRId64 " | %s |\n", e->value,
                   e->minimum, e->ok ? "ok" : "**too little**");
    }
}

static void
summary_checkers(const struct run_report *r, struct buf *out)
{
    json_t *checker;
    size_t i;

    if (json_array_size(r->checkers) == 0)
        return;
    buf_puts(out, "\n## Checkers\n\n| checker | verdict | findings | reason |\n"
                  "|---|---|---:|---|\n");
    json_array_foreach ((json_t *)r->checkers, i, checker) {
        buf_puts(out, "| ");
        text_markdown(out, json_get_string_or(checker, "checker", "(no name)"));
        buf_puts(out, " | ");
        text_markdown(out, json_get_string_or(checker, "verdict", "(none)"));
        buf_printf(out, " | %" JSON_INTEGER_FORMAT " | ",
                   (long long)json_get_int(checker, "count"));
        text_markdown(out, json_get_text(checker, "reason"));
        buf_puts(out, " |\n");
    }
}

static void
summary_fault_time(const json_t *fault, const char *key, struct buf *out)
{
    const json_t *v = json_object_get(fault, key);

    if (json_is_integer(v))
        buf_printf(out, " %.1f s |", summary_seconds(json_integer_value(v)));
    else
        buf_puts(out, " - |");
}

static void
summary_fault(const json_t *fault, struct buf *out)
{
    CLEANUP_FREE char *place = faults_place(fault);
    const json_t *nodes = json_object_get(fault, "nodes");
    const json_t *node;
    size_t i;

    buf_printf(out, "| %" JSON_INTEGER_FORMAT " | ",
               (long long)json_get_int(fault, "id"));
    text_markdown(out, json_get_string_or(fault, "fault", "?"));
    buf_puts(out, " |");
    json_array_foreach ((json_t *)nodes, i, node) {
        const char *name = json_string_value(node);

        buf_puts(out, " ");
        text_markdown(out, name == NULL ? "?" : name);
    }
    text_markdown(out, place);
    if (json_get_bool(fault, "primary"))
        buf_puts(out, " (primary)");
    buf_puts(out, " |");
    summary_fault_time(fault, "injected_ns", out);
    summary_fault_time(fault, "healed_ns", out);
    buf_puts(out, " ");
    text_markdown(out, json_get_string_or(fault, "effect", "not proven"));
    buf_puts(out, " | ");
    text_markdown(out, json_get_string_or(fault, "heal", "not proven"));
    buf_puts(out, " |\n");
}

static void
summary_faults(const struct run_report *r, struct buf *out)
{
    json_t *fault;
    size_t i;

    if (json_array_size(r->faults) == 0)
        return;
    buf_puts(out, "\n## Faults\n\n"
                  "| | fault | nodes | injected | healed | proof of effect | "
                  "proof of heal |\n|---:|---|---|---:|---:|---|---|\n");
    json_array_foreach ((json_t *)r->faults, i, fault) {
        summary_fault(fault, out);
    }
}

/* Phases and moments, merged by time; both come in order. */
static void
summary_timeline(const struct run_report *r, struct buf *out)
{
    size_t p = 0, m = 0;

    if (r->phase_count + r->moment_count == 0)
        return;
    buf_puts(out, "\n## Timeline\n\n");
    while (p < r->phase_count || m < r->moment_count) {
        if (m == r->moment_count ||
            (p < r->phase_count &&
             r->phases[p].start_ns <= r->timeline[m].time_ns)) {
            const struct report_phase *phase = &r->phases[p++];

            buf_printf(out, "- %.1f s: **", summary_seconds(phase->start_ns));
            text_markdown(out, phase->name);
            buf_printf(out, "** (%.1f s)", summary_seconds(phase->duration_ns));
            if (phase->problem != NULL) {
                buf_puts(out, ": ");
                text_markdown(out, phase->problem);
            }
            buf_puts(out, "\n");
        } else {
            const struct report_moment *moment = &r->timeline[m++];

            buf_printf(out, "- %.1f s: ", summary_seconds(moment->time_ns));
            text_markdown(out, moment->text);
            buf_puts(out, "\n");
        }
    }
}

static void
summary_notes(const struct run_report *r, struct buf *out)
{
    if (r->note_count > 0)
        buf_puts(out, "\n## Notes\n\n");
    for (size_t i = 0; i < r->note_count; i++) {
        buf_puts(out, "- ");
        text_markdown(out, r->notes[i]);
        buf_puts(out, "\n");
    }
}

void
summary_render(const struct run_report *r, struct buf *out)
{
    struct buf rest;

    summary_head(r, out);
    summary_host(r, out);
    summary_core(r, out);
    summary_anomalies(r, out);
    summary_untested_faults(r, out);
    summary_not_proven(r, out);
    buf_init(&rest, REPORT_TEXT_BYTES_MAX);
    summary_service(r->analysis, r->reason_count == 0 ? out : &rest);
    summary_witnesses(r, &rest);
    summary_attempts(r, &rest);
    summary_errors(r, &rest);
    summary_properties(r->analysis, &rest);
    summary_evidence(r, &rest);
    summary_checkers(r, &rest);
    summary_faults(r, &rest);
    summary_timeline(r, &rest);
    suspects_markdown(&rest, json_object_get(r->analysis, "suspects"));
    summary_notes(r, &rest);
    if (rest.len > 0) {
        buf_puts(out, "\n<details><summary>What it rests on</summary>\n");
        buf_append(out, rest.data, rest.len);
        buf_puts(out, "\n</details>\n");
    }
    buf_release(&rest);
    buf_puts(out, "\n## To run it again\n\n");
    buf_puts(out, report_is_deterministic(r) ? "    ordeal replay .\n"
                                             : "    ./repro.sh\n");
}
