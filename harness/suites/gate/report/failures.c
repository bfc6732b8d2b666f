/* SPDX-License-Identifier: Apache-2.0 */
/* The rows that keep a gate from passing, the worst first. */
#include "config.h"

#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/hunt/pictures.h"
#include "artifacts/hunt/report.h"
#include "artifacts/page/page.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/report/report.h"
#include "harness/suites/rows/findings.h"

/* Further failures get no picture, which keeps the page small. */
#define FAILURES_PICTURES_MAX 20
/* A pipe gets so many failed rows, and the others if a suite has so few. */
#define FAILURES_ROWS_MAX 5
#define FAILURES_SUITE_MAX 15
#define FAILURES_SAID_MAX 300

/* ---- which row, and why ---- */

/* Missing and blocked rows make the gate insufficient, and come after those
 * that ran and were so. Rank 0 does not fail the gate. */
static int
failures_rank(const struct gate_row *row)
{
    enum run_status status = row->outcome.status;

    if (row->state != ROW_DONE)
        return row->skipped == SKIP_LEFT_OUT ? 0 : 1;
    /* A blind client may explain the violations of other rows. */
    if (status != STATUS_PASSED && row->canary != NULL)
        return 2 + STATUS_COUNT;
    return status == STATUS_PASSED ? 0 : 2 + (int)status;
}

static int
failures_compare(const void *a, const void *b)
{
    const struct gate_row *x = *(struct gate_row *const *)a;
    const struct gate_row *y = *(struct gate_row *const *)b;
    int worse = failures_rank(y) - failures_rank(x);

    return worse != 0 ? worse : (int)(x->number - y->number);
}

const struct gate_row *
report_choose_lead(const struct gate_state *state)
{
    enum run_status status =
        state->outcome.ended ? state->outcome.status : STATUS_VIOLATION;
    const struct gate_row *lead = NULL;

    FOR_EACH (row, state->rows) {
        bool fits = row->state == ROW_DONE
                        ? gate_outcome_is(row->outcome, status)
                        : status == STATUS_INSUFFICIENT;

        if (fits && failures_rank(row) > 0 &&
            (row->blocking || status >= STATUS_INTERNAL) &&
            (lead == NULL || (status == STATUS_VIOLATION
                                  ? lead->canary != NULL && row->canary == NULL
                                  : failures_rank(row) > failures_rank(lead))))
            lead = row;
    }
    return lead;
}

/* Returns the gate's entry for a finding of the row; NULL if it is expected. */
static const struct gate_finding *
failures_find_entry(const struct gate_state *state, const struct gate_row *row,
                    const struct ledger_finding *f)
{
    FOR_EACH (entry, state->findings)
        if (!f->excused && string_is(entry->signature, f->signature))
            FOR_EACH (number, entry->rows)
                if (*number == row->number)
                    return entry;
    return NULL;
}

static const struct ledger_trial *
failures_find_trial(const struct gate_report *r, const struct gate_row *row)
{
    const char *id = gate_row_attempt(row)->trial;

    return id == NULL ? NULL : ledger_find(r->source->ledger, id);
}

const struct ledger_finding *
report_lead_finding(const struct gate_report *r, const struct gate_row *row)
{
    const json_t *diagnosis = gate_row_attempt(row)->manifest.diagnosis;
    const struct ledger_trial *t = failures_find_trial(r, row);
    const struct ledger_finding *lead = NULL;

    for (size_t i = 0; t != NULL && i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];
        const struct gate_finding *entry =
            failures_find_entry(r->state, row, f);

        if (entry != NULL && entry->state != FINDING_KNOWN &&
            (lead == NULL || (!string_is(lead->checker, f->checker) &&
                              json_get_is(diagnosis, "checker", f->checker))))
            lead = f;
    }
    return lead;
}

/* A further workload has no diagnosis, and that of the run may be about a known
 * finding. */
void
report_put_reason(struct buf *out, const struct gate_report *r,
                  const struct gate_row *row)
{
    const struct gate_attempt *a = gate_row_attempt(row);
    const struct ledger_finding *f = report_lead_finding(r, row);
    const struct ledger_trial *t = failures_find_trial(r, row);
    CLEANUP(strings_release) struct strings kinds = {0};
    const json_t *own;

    if (f == NULL || row->state != ROW_DONE || (a->text ?: "")[0] != '\0') {
        buf_puts(out, gate_row_reason(row));
        if (row->state == ROW_WAITING && row == r->lead &&
            gate_row_reason(row)[0] == '\0')
            buf_printf(out, "%s has not run", row->scenario);
        return;
    }
    own = diagnosis_of(a->manifest.diagnosis, f->checker);
    buf_puts(out, json_get_string_or(own, "headline", f->text ?: f->signature));
    for (size_t i = 0; own == NULL && i < t->fault_count; i++)
        if (t->faults[i].injected > 0 &&
            ledger_fault_precedes(&t->faults[i], f) &&
            strings_add(&kinds, t->faults[i].kind))
            buf_printf(out, "%s%s",
                       kinds.count == 1 ? "; first seen after " : ", ",
                       t->faults[i].kind);
}

/* ---- commands ---- */

static void
failures_put_words(struct buf *command, const json_t *words)
{
    for (size_t i = 0; i < json_array_size(words); i++) {
        buf_puts(command, i == 0 ? "" : " ");
        text_shell_word(command, json_string_value(json_array_get(words, i)));
    }
}

/* Appends a script that repeats the trial with nothing but the checkout. The
 * URI is left out, because it may hold a secret. */
static void
failures_put_script(struct buf *script, const struct gate_report *r,
                    const struct gate_row *row, const struct ledger_trial *t)
{
    CLEANUP_FREE char *scenario =
        json_dumps(row->definition, JSON_REAL_PRECISION(15));
    CLEANUP_FREE char *file =
        xasprintf("./row-%03" PRId64 ".yaml", row->number);
    json_auto_t *words = json_pack("[s, s, s]", "ordeal", "run",
                                   scenario == NULL ? row->scenario : file);

    if (scenario != NULL)
        buf_printf(script, "cat >%s <<'END'\n%s\nEND\n", file, scenario);
    job_add_options(
        &(struct job){.seed = t->seed,
                      .window_ns = t->window_ns,
                      .bug = row->bug,
                      .target = gate_row_target(r->state, row, NULL)},
        words);
    failures_put_words(script, words);
}

void
report_add_repeat(const struct gate_report *r, struct doc *parent,
                  const struct gate_row *row)
{
    CLEANUP_FREE char *repro =
        xasprintf("%s/repro.sh", gate_row_attempt(row)->bundle ?: "");

    if (path_exists(repro))
        report_add_path(
            r, doc_add(doc_fact(parent, "repeat", NULL), DOC_COMMAND, "sh "),
            repro);
}

/* ---- for terminals ---- */

void
report_add_row(const struct gate_report *r, struct doc *parent,
               const struct gate_row *row)
{
    const char *bundle = gate_row_attempt(row)->bundle;
    struct doc *fact = doc_fact(parent, gate_row_word(row), NULL), *why;

    report_link(fact, bundle, row->scenario);
    if (row->bug != NULL && row->bug[0] != '\0')
        doc_add(fact, DOC_PLAIN, ", bug %s", row->bug);
    if (failures_rank(row) == 0)
        return;
    report_put_reason(&(why = doc_add(fact, DOC_PARAGRAPH, NULL))->text, r,
                      row);
    /* The first sentence has that of the lead, unless it is long. */
    if (row == r->lead && row->state == ROW_DONE && r->state->error == NULL)
        doc_only(why, why->text.len > FAILURES_SAID_MAX ? DOC_LOG : 0);
    if (bundle != NULL && bundle[0] != '\0')
        report_link_path(
            r, doc_only(doc_add(fact, DOC_PARAGRAPH, NULL), DOC_TEXT), bundle);
}

/* A suite with a table of promises needs no list of the rows that passed. Those
 * that did not run are in the list of what was not tested. */
void
report_add_other_rows(const struct gate_report *r)
{
    const struct gate_state *state = r->state;
    struct doc *bad = doc_only(doc_add(r->root, DOC_SECTION, NULL), DOC_TEXT);
    struct doc *good = doc_only(doc_add(r->root, DOC_SECTION, NULL), DOC_TEXT);
    bool has_lead = r->lead != NULL && r->lead->state == ROW_DONE;
    size_t most =
        r->source->layout.medium == DOC_SCREEN ? 1 : FAILURES_ROWS_MAX;
    LIST_OF(const struct gate_row) rows = {0};
    size_t shown = has_lead, hidden = 0;

    FOR_EACH (row, state->rows)
        if (row != r->lead && row->state == ROW_DONE)
            LIST_ADD(rows, row);
    list_sort(&rows.list, failures_compare);
    FOR_EACH (row, rows) {
        if (failures_rank(row) == 0) {
            if (state->promises.count == 0 &&
                state->rows.count <= FAILURES_SUITE_MAX)
                report_add_row(r, good, row);
        } else if (shown++ < most || failures_rank(row) > 1 + STATUS_COUNT) {
            report_add_row(r, bad, row);
        } else {
            hidden++;
        }
    }
    if (hidden > 0)
        doc_add(bad, DOC_PARAGRAPH, "and %zu more that did not pass", hidden);
    doc_weigh(bad, 3, false);
    doc_weigh(good, 0, true);
    list_release(&rows.list);
}

/* ---- for files ---- */

static void
failures_add_findings(const struct gate_report *r, struct doc *card,
                      const struct gate_row *row, const struct ledger_trial *t)
{
    const struct gate_attempt *a = gate_row_attempt(row);

    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];
        const struct gate_finding *entry =
            failures_find_entry(r->state, row, f);
        CLEANUP_FREE char *label = NULL;
        struct doc *fact;

        if (entry == NULL)
            continue;
        label = xasprintf("%s finding", findings_word(r->state, entry));
        fact = doc_fact(card, label, NULL);
        doc_add(a->bundle != NULL && json_array_find(a->manifest.findings,
                                                     "signature", f->signature)
                    ? page_link_witness(fact, a->bundle, f->signature)
                    : report_link(fact, a->bundle, ""),
                DOC_CODE, "%s", f->signature);
        doc_add(fact, DOC_PARAGRAPH, "%s", f->text ?: "");
    }
}

static void
failures_add_card(const struct gate_report *r, struct doc *parent,
                  const struct gate_row *row, bool with_picture)
{
    const char *bundle = gate_row_attempt(row)->bundle;
    const struct ledger_trial *t = failures_find_trial(r, row);
    const struct ledger_finding *lead = report_lead_finding(r, row);
    struct doc *card =
        doc_add(parent, DOC_CARD, "Row %" PRId64 ": ", row->number);
    CLEANUP(manifest_release) struct manifest manifest = {0};
    struct doc *fold;

    report_link(card, bundle, row->scenario);
    doc_add(card, DOC_DIM, " on %s", row->provider);
    report_put_reason(
        doc_buf(doc_fact(card, gate_row_word(row), NULL), DOC_STRONG), r, row);
    if (t != NULL)
        failures_add_findings(r, card, row, t);
    hunt_report_link_files(doc_fact(card, "files", NULL), bundle);
    report_add_repeat(r, card, row);
    fold = doc_add(card, DOC_FOLD, "repeat it without the bundle");
    if (t != NULL && !row->calibration)
        failures_put_script(
            &doc_mark(doc_add(doc_only(fold, DOC_PAGE), DOC_LINES, NULL), NULL,
                      "command")
                 ->text,
            r, row, t);
    if (lead == NULL || !with_picture)
        return;
    manifest = manifest_load(bundle);
    picture_draw_finding(&manifest, lead->signature, lead->checker,
                         "The faults that lead up to the violation.",
                         doc_buf(card, DOC_FIGURE));
}

void
report_add_failures(const struct gate_report *r)
{
    struct doc *all = doc_only(doc_add(r->root, DOC_SECTION, NULL), DOC_FILES);
    const struct gate_hunt *hunt = r->state->hunt;
    unsigned count = 0;
    struct doc *s;

    for (enum run_status status = STATUS_VIOLATION; status > STATUS_PASSED;
         status--)
        FOR_EACH (row, r->state->rows)
            if (gate_outcome_is(row->outcome, status) &&
                (row->blocking || status >= STATUS_INTERNAL))
                failures_add_card(r, all, row, count++ < FAILURES_PICTURES_MAX);
    doc_fold_rest(all, "The other rows that did not pass");
    if (r->hunt == NULL)
        return;
    report_link(s = doc_add(all, DOC_SECTION, NULL), hunt->directory,
                "The hunt");
    hunt_report_add_findings(s, r->hunt, hunt->directory);
}
