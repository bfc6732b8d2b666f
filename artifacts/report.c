/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The report as a whole: which statuses apply, what checkers and evidence mean
 * for them, and its JSON form, which is the manifest without the files.
 *
 * JSON of another shape than the header says is never trusted: a verdict that
 * is not known counts as unknown, never as valid.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "analyzer/workloads.h"
#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/faults.h"
#include "artifacts/report.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/host/version.h"
#include "base/json-get.h"
#include "base/tally.h"
#include "base/text/quote.h"

const char *const report_causes[] = {"other", "checker",     "evidence",
                                     "fault", "interrupted", NULL};

bool
report_is_deterministic(const struct run_report *r)
{
    return r->provider != NULL &&
           strcmp(r->provider, REPORT_DETERMINISTIC) == 0;
}

enum run_status
report_status(const struct run_report *r)
{
    enum run_status worst = STATUS_PASSED;

    for (size_t i = 0; i < r->reason_count; i++)
        worst = run_status_worst(worst, r->reasons[i].status);
    return worst;
}

bool
report_applies(const struct run_report *r, enum run_status status)
{
    for (size_t i = 0; i < r->reason_count; i++)
        if (r->reasons[i].status == status)
            return true;
    return status == STATUS_PASSED && r->reason_count == 0;
}

void
report_quote(const json_t *checker, const char *prefix, struct buf *out)
{
    const json_t *crash =
        json_array_get(json_object_get(checker, "crashes"), 0);
    json_t *line;
    size_t i;

    json_array_foreach (json_object_get(crash, "quote"), i, line) {
        buf_puts(out, prefix);
        text_plain(out, json_string_value(line), json_string_length(line));
        buf_puts(out, "\n");
    }
}

/* Returns NULL if all workloads have this verdict, as after a crash. */
static const char *
report_workload_of(const struct run_report *r, const json_t *checker)
{
    const json_t *all = json_object_get(r->analysis, ANALYZER_WORKLOADS);
    size_t alike = (size_t)tally_matches(all, "verdict",
                                         json_get_text(checker, "verdict"));

    return json_get_string_or(
        checker, "workload",
        alike < json_array_size(all)
            ? json_get_string(json_array_get(all, 0), "name")
            : NULL);
}

/* False when the verdict asks for no status. */
static bool
report_judge_checker(const struct run_report *r, const json_t *checker,
                     struct arena *a, struct report_reason *ret)
{
    const json_t *diagnosis = json_object_get(r->analysis, "diagnosis");
    const char *name = json_get_string_or(checker, "checker", "(no name)");
    const char *verdict =
        json_get_string_or(checker, "verdict", "(no verdict)");
    const char *reason = json_get_string(checker, "reason");
    const char *workload = report_workload_of(r, checker);

    if (strcmp(verdict, "valid") == 0 || strcmp(verdict, "not_applicable") == 0)
        return false;
    *ret = (struct report_reason){.cause = CAUSE_CHECKER, .name = name};
    if (strcmp(verdict, "invalid") == 0) {
        ret->status = STATUS_VIOLATION;
        if (json_get_is(diagnosis, "checker", name) &&
            json_object_get(diagnosis, "steps") != NULL)
            reason = json_get_text(diagnosis, "witness");
        else if (json_get_path(checker, "witness", "text") != NULL)
            reason = diagnosis_witness(checker);
        if (strcmp(name, "linearizable") == 0)
            name = "not linearizable";
    } else {
        ret->status =
            json_get_bool(checker, "infra") ? STATUS_INFRA : STATUS_UNKNOWN;
        if (strcmp(verdict, "unknown") != 0)
            reason = arena_printf(a, "unknown verdict '%.40s'", verdict);
    }
    if (workload != NULL)
        name = arena_printf(a, "workload %s: %s", workload, name);
    ret->text = reason == NULL ? arena_strdup(a, name)
                               : arena_printf(a, "%s: %s", name, reason);
    return true;
}

/* A checker has one entry, and so one reason. This adds its findings in other
 * workloads. */
static size_t
report_judge_workloads(const struct run_report *r, struct arena *a,
                       struct report_reason *reasons, size_t max)
{
    size_t count = 0, i;
    json_t *f;

    json_array_foreach (json_object_get(r->analysis, "findings"), i, f) {
        const char *name = json_get_string(f, "workload");
        const json_t *entry = json_array_find(r->checkers, "checker",
                                              json_get_text(f, "checker"));

        if (count < max && name != NULL &&
            !json_get_is(entry, "workload", name))
            reasons[count++] = (struct report_reason){
                .status = STATUS_VIOLATION,
                .text = arena_printf(a, "workload %s: %s: %s", name,
                                     json_get_text(f, "anomaly"),
                                     json_get_text(f, "text"))};
    }
    return count;
}

/* No checker can decide on a run that a signal ended before its first response.
 */
static bool
report_never_began(const struct run_report *r)
{
    return r->reason_count > 0 && r->reasons[0].cause == CAUSE_INTERRUPTED &&
           json_get_int(json_object_get(r->analysis, "operations"), "ok") == 0;
}

size_t
report_judge(const struct run_report *r, struct arena *a,
             struct report_reason *reasons, size_t max)
{
    size_t count = 0, i;
    json_t *checker;

    /* Nobody looked: that is not a pass. */
    if (json_array_size(r->checkers) == 0 && max > 0)
        reasons[count++] = (struct report_reason){
            .status = STATUS_UNKNOWN,
            .text = "no checker has a verdict on this run"};
    json_array_foreach ((json_t *)r->checkers, i, checker) {
        if (count < max &&
            report_judge_checker(r, checker, a, &reasons[count]) &&
            !(reasons[count].status == STATUS_UNKNOWN && report_never_began(r)))
            count++;
        /* This remains if the checker's findings are all known. */
        if (count < max && json_get_string(checker, "unchecked") != NULL)
            reasons[count++] = (struct report_reason){
                .status = STATUS_UNKNOWN,
                .cause = CAUSE_CHECKER,
                .name = json_get_text(checker, "checker"),
                .text = json_get_text(checker, "unchecked")};
    }
    for (i = 0; i < r->evidence_count && count < max; i++) {
        const struct report_evidence *e = &r->evidence[i];

        if (e->ok)
            continue;
        reasons[count] = (struct report_reason){.status = STATUS_INSUFFICIENT,
                                                .cause = CAUSE_EVIDENCE,
                                                .name = e->name};
        reasons[count++].text =
            arena_printf(a, "%s: %" PRId64 ", at least %" PRId64 " needed",
                         e->name, e->value, e->minimum);
    }
    return count + report_judge_workloads(r, a, reasons + count, max - count);
}

/* ---- JSON ---- */

/* NULL becomes null; bytes that are not UTF-8 are data too. */
static json_t *
report_string(const char *text)
{
    json_t *json;

    if (text == NULL)
        return json_null();
    json = json_string(text);
    return json != NULL ? json : diagnosis_line(text);
}

static json_t *
report_wall(int64_t wall_ns)
{
    char text[21];

    if (wall_ns == 0)
        return json_null();
    clock_format_utc(wall_ns, text);
    return json_string(text);
}

static json_t *
report_statuses_json(const struct run_report *r)
{
    json_t *all = json_array();

    for (int s = STATUS_COUNT - 1; s >= 0; s--)
        if (report_applies(r, (enum run_status)s))
            json_array_append_new(
                all, json_string(run_status_name((enum run_status)s)));
    return all;
}

static json_t *
report_reasons_json(const struct run_report *r)
{
    json_t *all = json_array();

    for (size_t i = 0; i < r->reason_count; i++)
        json_array_append_new(
            all, json_pack("{s:s,s:o,s:s,s:s*}", "status",
                           run_status_name(r->reasons[i].status), "text",
                           report_string(r->reasons[i].text), "cause",
                           report_causes[r->reasons[i].cause], "name",
                           r->reasons[i].name));
    return all;
}

static json_t *
report_phases_json(const struct run_report *r)
{
    json_t *all = json_array();

    for (size_t i = 0; i < r->phase_count; i++)
        json_array_append_new(
            all, json_pack("{s:s,s:I,s:I,s:o}", "phase", r->phases[i].name,
                           "start_ns", (json_int_t)r->phases[i].start_ns,
                           "duration_ns", (json_int_t)r->phases[i].duration_ns,
                           "problem", report_string(r->phases[i].problem)));
    return all;
}

static json_t *
report_functions_json(const struct run_report *r)
{
    json_t *all = json_object();

    for (size_t i = 0; i < r->function_count; i++) {
        const struct report_function *f = &r->functions[i];

        json_object_set_new(
            all, f->name,
            json_pack("{s:I,s:I,s:I,s:I}", "ok", (json_int_t)f->ok, "fail",
                      (json_int_t)f->fail, "unknown", (json_int_t)f->unknown,
                      "open", (json_int_t)f->open));
    }
    return all;
}

static json_t *
report_evidence_json(const struct run_report *r)
{
    json_t *all = json_array();

    for (size_t i = 0; i < r->evidence_count; i++)
        json_array_append_new(
            all, json_pack("{s:s,s:I,s:I,s:b}", "name", r->evidence[i].name,
                           "value", (json_int_t)r->evidence[i].value, "minimum",
                           (json_int_t)r->evidence[i].minimum, "ok",
                           r->evidence[i].ok));
    return all;
}

static json_t *
report_strings_json(const char *const *texts, size_t count)
{
    json_t *all = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(all, report_string(texts[i]));
    return all;
}

static json_t *
report_borrowed(const json_t *json)
{
    return json == NULL ? json_null() : json_incref((json_t *)json);
}

json_t *
report_to_json(const struct run_report *r)
{
    static const char *const copied[] = {
        "properties", "diagnosis", "findings",        "suspects",
        "routine",    "service",   ANALYZER_WORKLOADS};
    enum run_status status = report_status(r);
    json_t *m = json_object(), *checker;
    char seed[24];
    size_t i;

    /* Text: most JSON readers spoil integers above 2^53. */
    snprintf(seed, sizeof(seed), "%" PRIu64, r->seed);
    json_object_set_new(m, "schema", json_integer(BUNDLE_SCHEMA_VERSION));
    json_object_set_new(m, "ordeal", json_string(ordeal_version));
    json_object_set_new(m, "run", report_string(r->run_id));
    json_object_set_new(m, "scenario", report_string(r->scenario));
    if (r->scenario_is_file)
        json_object_set_new(m, "scenario_is_file", json_true());
    if (r->gate != NULL)
        json_object_set_new(m, "gate", report_string(r->gate));
    json_object_set_new(m, "seed", json_string(seed));
    json_object_set_new(m, "status", json_string(run_status_name(status)));
    json_object_set_new(m, "statuses", report_statuses_json(r));
    json_object_set_new(m, "exit_status",
                        json_integer(run_status_exit(status)));
    json_object_set_new(m, "reasons", report_reasons_json(r));
    for (i = 0; i < ARRAY_LEN(copied); i++)
        json_object_set(m, copied[i], json_object_get(r->analysis, copied[i]));
    json_object_set(m, "errors",
                    json_get_path(r->analysis, "evidence", "error_counts"));
    json_object_set_new(m, "system", report_string(r->system));
    json_object_set_new(m, "workload", report_string(r->workload));
    json_object_set_new(m, "provider", report_string(r->provider));
    json_object_set_new(m, "bug", report_string(r->bug));
    json_object_set_new(m, "options",
                        report_strings_json(r->options, r->option_count));
    json_object_set_new(m, "started_at", report_wall(r->started_wall_ns));
    json_object_set_new(m, "ended_at", report_wall(r->ended_wall_ns));
    json_object_set_new(m, "phases", report_phases_json(r));
    json_object_set_new(m, "attempts", report_functions_json(r));
    json_object_set_new(m, "ambiguous",
                        json_integer((json_int_t)r->ambiguous_count));
    json_object_set_new(m, "resolved",
                        json_integer((json_int_t)r->resolved_count));
    json_object_set_new(m, "evidence", report_evidence_json(r));
    json_object_set_new(m, "checkers", report_borrowed(r->checkers));
    json_array_foreach ((json_t *)r->checkers, i, checker) {
        if (json_object_get(checker, "sometimes") != NULL)
            json_object_set(m, "sometimes",
                            json_object_get(checker, "sometimes"));
    }
    json_object_set_new(
        m, "faults", r->faults == NULL ? json_null() : faults_save(r->faults));
    json_object_set(m, "untested_faults", (json_t *)r->untested_faults);
    json_object_set(m, "untested", (json_t *)r->untested);
    if (r->claims != NULL)
        json_object_set_new(m, "claims", report_borrowed(r->claims));
    json_object_set_new(m, "host", report_borrowed(r->host));
    json_object_set_new(m, "notes",
                        report_strings_json(r->notes, r->note_count));
    return m;
}

size_t
report_functions(const json_t *analysis, struct report_function *functions,
                 size_t max)
{
    json_t *attempts = json_get_path(analysis, "evidence", "attempts");
    json_t *by_function = json_object_get(attempts, "by_function"), *counts;
    const char *name;
    size_t count = 0;

    json_object_foreach (by_function, name, counts) {
        if (count < max && json_is_object(counts))
            functions[count++] = (struct report_function){
                .name = name,
                .ok = (uint64_t)json_get_int(counts, "ok"),
                .fail = (uint64_t)json_get_int(counts, "fail"),
                .unknown = (uint64_t)json_get_int(counts, "unknown"),
            };
    }
    return count;
}
