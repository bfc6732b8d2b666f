/* SPDX-License-Identifier: Apache-2.0 */
/* junit.xml: a case for each row, and one for the hunt. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/caveats.h"
#include "artifacts/junit.h"
#include "artifacts/suspects.h"
#include "harness/suites/gate/report/report.h"

static enum junit_result
junit_result_of(struct gate_outcome o)
{
    if (gate_outcome_is(o, STATUS_VIOLATION))
        return JUNIT_FAILURE;
    return gate_outcome_is(o, STATUS_PASSED) ? JUNIT_PASSED : JUNIT_ERROR;
}

static void
junit_add_case(struct junit *j, const char *name, int64_t seconds,
               enum junit_result result, const char *message)
{
    junit_add(j, &(struct junit_case){.classname = "gate",
                                      .name = name,
                                      .seconds = (double)seconds,
                                      .result = result,
                                      .message = message});
}

static void
junit_add_row(struct junit *j, const struct gate_report *r,
              const struct gate_row *row)
{
    CLEANUP_FREE char *name =
        xasprintf("%s #%" PRId64, row->scenario, row->number);
    CLEANUP(buf_release) struct buf message = {.max = GATE_REPORT_BYTES_MAX};
    enum junit_result result = JUNIT_ERROR;

    buf_printf(&message, "%s: ", gate_row_word(row));
    report_put_reason(&message, r, row);
    if (row->state == ROW_BLOCKED || row->state == ROW_SKIPPED ||
        gate_row_is_known(row))
        result = JUNIT_SKIPPED;
    else if (row->state == ROW_DONE)
        result = junit_result_of(row->outcome);
    junit_add_case(j, name, gate_row_attempt(row)->seconds, result,
                   buf_text(&message));
}

/* A gate can fail although none of its rows has, and a CI server that reads
 * only the cases must see that. */
static void
junit_add_verdict(struct junit *j, const struct gate_report *r)
{
    const struct gate_state *state = r->state;
    CLEANUP(buf_release) struct buf why = {.max = GATE_REPORT_BYTES_MAX};
    CLEANUP(doc_free_p) struct doc *untested = doc_new();

    buf_puts(&why, gate_outcome_name(state->outcome));
    caveats_put(&why, r->saved);
    buf_puts(&why, ": ");
    report_put_sentence(&why, r);
    buf_puts(&why, "\n");
    report_add_untested(r, untested);
    doc_write_text(&why, untested, (struct doc_layout){.medium = DOC_LOG});
    if (state->plan.strict)
        suspects_text(&why, state->suspects, 9);
    junit_add_case(j, "verdict", JUNIT_UNTIMED, JUNIT_ERROR, buf_text(&why));
}

void
gate_junit(struct buf *out, const struct gate_source *s)
{
    CLEANUP(report_release) struct gate_report r = report_init(s);
    const struct gate_state *state = s->state;
    CLEANUP(buf_release) struct buf name = {.max = GATE_REPORT_BYTES_MAX};
    struct junit j = {.seconds = JUNIT_UNTIMED, .is_root = true};

    FOR_EACH (row, state->rows)
        junit_add_row(&j, &r, row);
    if (state->hunt != NULL)
        junit_add_case(&j, "hunt", JUNIT_UNTIMED,
                       junit_result_of(state->hunt->outcome),
                       state->hunt->text ?: "");
    if (j.by_result[JUNIT_FAILURE] + j.by_result[JUNIT_ERROR] == 0 &&
        !gate_outcome_is(state->outcome, STATUS_PASSED))
        junit_add_verdict(&j, &r);
    buf_printf(&name, "gate %s", state->plan.suite);
    caveats_put_knobs(&name, r.saved, " ", buf_puts);
    j.name = buf_text(&name);
    junit_finish(&j, out);
}
