/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The JUnit cases of a run: one for each checker and each item of evidence, and
 * one for what neither says (infra, dirty, internal).
 *
 * invalid -> failure, unknown -> error, not_applicable -> skipped, missing
 * evidence -> error.
 */
#include "config.h"

#include <inttypes.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/junit.h"
#include "artifacts/report.h"
#include "artifacts/untested.h"
#include "base/clock.h"
#include "base/host/version.h"
#include "base/json-get.h"

static void
junit_add_in(struct junit *j, const char *group, struct junit_case c)
{
    CLEANUP_FREE char *classname = xasprintf("%s.%s", j->name, group);

    c.classname = classname;
    junit_add(j, &c);
}

static void
junit_checker(struct junit *j, const struct run_report *r,
              const json_t *checker)
{
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    const char *verdict =
        json_get_string_or(checker, "verdict", "(no verdict)");
    const json_t *witness = json_object_get(checker, "witness");
    struct junit_case c = {
        .name = json_get_string_or(checker, "checker", "(no name)"),
        .message = json_get_string_or(
            checker, "reason", json_get_string_or(witness, "text", verdict))};

    if (strcmp(verdict, "not_applicable") == 0) {
        c.result = JUNIT_SKIPPED;
    } else if (strcmp(verdict, "invalid") == 0) {
        const json_t *diagnosis =
            diagnosis_of(json_object_get(r->analysis, "diagnosis"), c.name);

        diagnosis_put_steps(diagnosis, "", &text);
        buf_puts(&text, json_object_get(diagnosis, "witness_events") != NULL
                            ? json_get_text(diagnosis, "witness")
                            : json_get_string_or(witness, "text", c.message));
        if (json_object_get(checker, "crashes") != NULL)
            buf_puts(&text, "\n");
        report_quote(checker, "", &text);
        c.result = JUNIT_FAILURE;
        c.type = "violation";
        c.message = json_get_string_or(diagnosis, "headline", c.message);
        c.text = buf_text(&text);
    } else if (strcmp(verdict, "valid") != 0) {
        c.result = JUNIT_ERROR;
        c.type = "unknown";
        c.text = c.message;
    }
    junit_add_in(j, "checkers", c);
}

static void
junit_evidence(struct junit *j, const struct report_evidence *e)
{
    CLEANUP_FREE char *text = xasprintf(
        "%" PRId64 ", at least %" PRId64 " needed", e->value, e->minimum);

    junit_add_in(
        j, "evidence",
        (struct junit_case){.name = e->name,
                            .result = e->ok ? JUNIT_PASSED : JUNIT_ERROR,
                            .type = "insufficient",
                            .message = text,
                            .text = text});
}

/* A limit of the system fails a run without a result among the checkers. */
static void
junit_limits(struct junit *j, const struct run_report *r)
{
    for (size_t i = 0; i < r->reason_count; i++) {
        const struct report_reason *one = &r->reasons[i];

        if (one->status == STATUS_VIOLATION && one->cause == CAUSE_CHECKER &&
            json_array_find(r->checkers, "checker", one->name) == NULL)
            junit_add_in(j, "checkers",
                         (struct junit_case){.name = one->name,
                                             .result = JUNIT_FAILURE,
                                             .type = "violation",
                                             .message = one->text,
                                             .text = one->text});
    }
}

static void
junit_run(struct junit *j, const struct run_report *r)
{
    CLEANUP(buf_release) struct buf text = {.max = REPORT_TEXT_BYTES_MAX};
    struct junit_case c = {.name = "run", .seconds = j->seconds};
    enum run_status worst = STATUS_PASSED;

    for (size_t i = 0; i < r->reason_count; i++) {
        enum run_status s = r->reasons[i].status;

        if (s != STATUS_INFRA && s != STATUS_DIRTY && s != STATUS_INTERNAL)
            continue;
        buf_printf(&text, "%s: %s\n", run_status_name(s), r->reasons[i].text);
        if (c.message == NULL || s > worst)
            c.message = r->reasons[i].text;
        worst = run_status_worst(worst, s);
        c.result = JUNIT_ERROR;
    }
    c.type = run_status_name(worst);
    c.text = buf_text(&text);
    junit_add_in(j, "run", c);
}

void
junit_render(const struct run_report *r, struct buf *out)
{
    CLEANUP_FREE char *seed = xasprintf("%" PRIu64, r->seed);
    const struct junit_property properties[] = {
        {"status", run_status_name(report_status(r))},
        {"run", r->run_id},
        {"seed", seed},
        {"system", r->system},
        {"workload", r->workload},
        {"provider", r->provider},
        {"bug", r->bug},
        {"ordeal", ordeal_version}};
    char started[21] = "";
    struct junit j = {.name = r->scenario,
                      .seconds =
                          (double)(r->ended_wall_ns - r->started_wall_ns) /
                          (double)NS_PER_S,
                      .timestamp = started,
                      .properties = properties,
                      .property_count = ARRAY_LEN(properties)};
    json_t *checker;
    size_t i;

    clock_format_utc(r->started_wall_ns, started);
    started[19] = '\0'; /* the schema knows no zone */
    junit_run(&j, r);
    json_array_foreach ((json_t *)r->checkers, i, checker)
        if (!untested_was_found(json_object_get(r->analysis, "findings"),
                                json_object_get(r->analysis, "diagnosis"),
                                checker))
            junit_checker(&j, r, checker);
    junit_limits(&j, r);
    for (i = 0; i < r->evidence_count; i++)
        junit_evidence(&j, &r->evidence[i]);
    junit_finish(&j, out);
}
