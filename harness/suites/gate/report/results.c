/* SPDX-License-Identifier: Apache-2.0 */
/* A gate's findings, promises, rows and claims in its report. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/held.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "artifacts/untested.h"
#include "base/clock.h"
#include "harness/run/directed/table.h"
#include "harness/suites/gate/report/report.h"
#include "harness/suites/rows/findings.h"
#include "harness/suites/rows/promises.h"

/* ---- findings ---- */

/* Returns the finding that names the bug of which 'f' is a symptom, or 'f'. */
static const struct gate_finding *
results_find_lead(const struct gate_state *state, const struct gate_finding *f)
{
    FOR_EACH (bug, state->tracked.findings) {
        if (!bug->failed_now || !strings_have(&bug->signatures, f->signature))
            continue;
        FOR_EACH (lead, state->findings)
            if (string_is(lead->signature, bug->signature) &&
                lead->state == f->state)
                return lead;
        FOR_EACH (first, state->findings)
            if (strings_have(&bug->signatures, first->signature) &&
                first->state == f->state)
                return first;
    }
    return f;
}

/* Returns its line. A symptom stands below the line of its bug. */
static struct doc *
results_add_finding(const struct gate_report *r, struct doc *parent,
                    const struct gate_finding *f, struct strings *explained)
{
    const struct tracked_finding *earlier =
        tracked_find_recurrence(&r->state->tracked, f->signature);
    struct doc *fact = parent->kind == DOC_FACT
                           ? doc_add(parent, DOC_PARAGRAPH, "also ")
                           : doc_fact(parent, findings_word(r->state, f), NULL);
    const struct named_text *bundle = DICT_GET(r->witnesses, f->signature);
    const char *hint = suspects_setting_hint(f->setting);
    struct buf *line;

    doc_add(bundle == NULL
                ? fact
                : page_link_witness(fact, bundle->text, f->signature),
            DOC_CODE, "%s", f->signature);
    line = doc_buf(fact, DOC_PLAIN);
    if (f->runs > 0)
        buf_printf(line, "  (%" PRId64 " run%s)", f->runs,
                   f->runs == 1 ? "" : "s");
    else
        buf_puts(line, "  (known, but no run showed it)");
    if (f->state == FINDING_EXPIRED)
        buf_printf(line, "  after %s", f->expires ?: "");
    if (f->covered_by != NULL)
        buf_printf(line, "  covered by %s", f->covered_by);
    for (size_t k = 0; k < f->needs.count; k++)
        buf_printf(line, "%s%s", k == 0 ? "  known only after " : " and ",
                   f->needs.items[k]);
    if (f->link != NULL) {
        buf_puts(line, "  ");
        doc_web_link(fact, f->link);
    }
    report_link_rows(r, doc_only(doc_add(fact, DOC_PLAIN, NULL), DOC_FILES),
                     &f->rows, f->signature);
    if (earlier != NULL && strings_add(explained, earlier->id)) {
        CLEANUP_FREE char *why = tracked_explain(earlier);

        doc_only(doc_add(fact, DOC_PARAGRAPH, "%s", why), DOC_TEXT);
    }
    if (hint != NULL && f->state == FINDING_NEW &&
        r->state->plan.target.system != NULL && strings_add(explained, hint))
        doc_add(fact, DOC_PARAGRAPH, "%s", hint);
    return fact;
}

/* Adds entries for the file of known findings, ready to be pasted. */
void
report_add_entries(const struct gate_report *r)
{
    const struct gate_state *state = r->state;
    /* Without it, nothing would say how to unblock the release. */
    struct doc *parent = doc_weigh(doc_add(r->root, DOC_SECTION, NULL), 3,
                                   !state->plan.scope.release);
    const char *file = state->plan.known_file;
    CLEANUP(strings_release) struct strings signatures = {0};
    bool needs_passes = false;
    struct buf *entries;

    FOR_EACH (f, state->findings)
        if (file != NULL && f->state == FINDING_NEW)
            strings_add(&signatures, f->signature);
    FOR_EACH (f, state->tracked.findings) {
        if (!tracked_blocks(f))
            continue;
        if (state->plan.scope.release || f->obstacle != NULL)
            strings_add_all(&signatures, &f->signatures);
        needs_passes |= !f->build_failed && !f->failed_now &&
                        f->obstacle == NULL && f->retest == NULL;
    }
    if (signatures.count > 0 && needs_passes)
        doc_add(
            parent, DOC_PARAGRAPH,
            "A further gate, or a larger budget, adds passes (docs/CI.md).");
    entries = doc_buf(doc_add(parent, DOC_FOLD,
                              "To accept a finding, add it to %s%s:",
                              file ?: "a file for --known",
                              state->merged.count == 0
                                  ? ""
                                  : ", and merge with --known and that file"),
                      DOC_LINES);
    FOR_EACH (signature, signatures)
        tracked_put_entry(entries, signature);
}

void
report_add_findings(const struct gate_report *r)
{
    CLEANUP(strings_release) struct strings explained = {0};
    struct doc *s =
        doc_weigh(doc_add(r->root, DOC_SECTION, "Findings"), 3, false);

    FOR_EACH (f, r->state->findings) {
        struct doc *line = results_find_lead(r->state, f) == f
                               ? results_add_finding(r, s, f, &explained)
                               : NULL;

        FOR_EACH (symptom, r->state->findings)
            if (symptom != f && line != NULL &&
                results_find_lead(r->state, symptom) == f)
                results_add_finding(r, line, symptom, &explained);
    }
    s = doc_add(r->root, DOC_SECTION, "Over all gates and hunts");
    tracked_report(doc_weigh(s, 3, false), &r->state->tracked, true,
                   &r->witnesses);
}

/* ---- promises ---- */

void
report_add_broken(const struct gate_report *r)
{
    struct buf *line =
        &held_report_broken(r->root, json_object_get(r->saved, "properties"))
             ->text;
    bool is_late = false;
    const char *before;

    FOR_EACH (class, r->state->outages)
        is_late |= class->over_limit;
    if (is_late && gate_outcome_is(r->state->outcome, STATUS_VIOLATION))
        buf_printf(line, "%s\"max_outage\"", line->len > 0 ? ", " : "");
    before = line->len > 0 ? " in " : "";
    FOR_EACH (p, r->state->promises) {
        size_t count = 0;

        FOR_EACH (cell, p->cells) {
            if (cell->state != CELL_VIOLATED || cell->known)
                continue;
            if (count++ == 0)
                buf_printf(line, "%s%s under ", before, p->workload);
            buf_printf(line, "%s%s", count > 1 ? ", " : "",
                       string_is(cell->name, CLASS_NONE) ? "no fault"
                                                         : cell->name);
            before = "; ";
        }
    }
}

/* Returns the classes of the rows that ran. A wide table scrolls, so the
 * violated ones come first. */
static struct strings
results_list_classes(const struct gate_state *state)
{
    static const enum cell_state order[] = {CELL_VIOLATED, CELL_PROVEN,
                                            CELL_PARTIAL, CELL_UNTESTED};
    struct strings classes = {0};

    for (size_t i = 0; i < ARRAY_LEN(order); i++)
        FOR_EACH (p, state->promises)
            FOR_EACH (cell, p->cells)
                if (cell->state == order[i] && cell->rows.count > 0)
                    strings_add(&classes, cell->name);
    return classes;
}

/* A run that passed is a sample, so people read "held" where the JSON has
 * "proven". A cell that is tested names only the rows that show its state. */
static void
results_add_cell(const struct gate_report *r, struct doc *row,
                 const struct promise_cell *cell)
{
    CLEANUP(row_numbers_release) struct row_numbers shown = {0};
    struct doc *d = doc_cell(row, NULL), *tag;

    if (cell == NULL)
        return;
    tag = doc_add(d, DOC_TAG, "%s",
                  cell->state == CELL_PROVEN    ? "held"
                  : cell->state == CELL_PARTIAL ? "partly"
                  : cell->state == CELL_UNTESTED
                      ? (cell->untestable != NULL ? "n/a" : "untested")
                  : cell->known ? "known"
                                : "VIOLATED");
    if (cell->state == CELL_VIOLATED && !cell->known)
        doc_mark(tag, NULL, "violated");
    string_set(&d->tooltip, cell->why);
    FOR_EACH (number, cell->rows) {
        const struct gate_row *own = gate_state_row(r->state, *number);

        if (cell->state == CELL_UNTESTED || own == NULL || own->known ||
            (cell->state != CELL_VIOLATED
                 ? promises_row_holds(own)
                 : gate_outcome_is(own->outcome, STATUS_VIOLATION)))
            row_numbers_add(&shown, *number);
    }
    if (cell->state != CELL_UNTESTED)
        doc_only(doc_add(d, DOC_PLAIN, " %zu", shown.count), DOC_TEXT);
    report_link_rows(r, doc_only(doc_add(d, DOC_DIM, NULL), DOC_FILES), &shown,
                     NULL);
}

static bool
results_is_in_scope(const struct gate_state *state, const char *class)
{
    FOR_EACH (p, state->plan.promises)
        if (string_is(p->class, class))
            return true;
    return false;
}

/* Lists what is out of scope because the system lacks a feature. */
static void
results_add_reasons(struct doc *parent, const struct gate_state *state)
{
    struct doc *table = doc_table(parent, "reasons", "what|why|workloads");
    DICT_OF(struct {
        const char *name;
        struct buf *workloads;
    }) reasons = {0};

    FOR_EACH (p, state->promises)
        FOR_EACH (cell, p->cells) {
            CLEANUP_FREE char *key =
                xasprintf("%s: %s", cell->name, cell->why ?: "");
            struct buf **workloads;
            struct doc *row;

            if (cell->state != CELL_UNTESTED || cell->untestable == NULL ||
                results_is_in_scope(state, cell->name))
                continue;
            workloads = &DICT_PUT(reasons, key)->workloads;
            if (*workloads != NULL) {
                buf_printf(*workloads, ", %s", p->workload);
                continue;
            }
            doc_cell(row = doc_row(table), "%s", cell->name);
            doc_cell(row, "%s", cell->why ?: "");
            *workloads = &doc_cell(row, "%s", p->workload)->text;
        }
    FOR_EACH (item, state->plan.not_tested) {
        struct doc *row;

        if (!directed_needs_feature(directed_find(item->name)))
            continue;
        doc_cell(row = doc_row(table), "%s", item->name);
        doc_cell(row, "%s", item->text ?: "");
        doc_cell(row, "all");
    }
    dict_release(&reasons.dict);
}

void
report_add_promises(const struct gate_report *r, unsigned media)
{
    CLEANUP(strings_release)
    struct strings classes = results_list_classes(r->state);
    struct doc *s = doc_only(doc_add(r->root, DOC_SECTION, "Promises"), media);
    struct doc *table =
        doc_table(s, "promises", "PROMISE|workload|promise|canary");
    struct doc *head = doc_mark(table, "promises", NULL)->parts.items[0];
    bool has_canary = false;

    doc_only(head->parts.items[0], DOC_TEXT);
    doc_only(head->parts.items[1], DOC_FILES);
    doc_only(head->parts.items[2], DOC_FILES);
    FOR_EACH (class, classes)
        doc_cell(head, "%s", class);
    FOR_EACH (p, r->state->promises) {
        struct doc *row = doc_row(table);

        doc_cell(row, "%s", p->workload);
        doc_cell(row, "%s", p->workload);
        doc_cell(row, "%s", p->promise);
        doc_add(doc_cell(row, NULL), DOC_TAG, "%s",
                p->canary == CANARY_DETECTED ? "ok"
                                             : canary_state_names[p->canary]);
        has_canary |= p->canary == CANARY_DETECTED;
        FOR_EACH (class, classes)
            results_add_cell(r, row, DICT_GET(p->cells, class));
    }
    if (has_canary)
        doc_mark(doc_add(s, DOC_PARAGRAPH,
                         "(canary ok: the test noticed a violation that Ordeal "
                         "caused on purpose)"),
                 NULL, "dim");
    results_add_reasons(
        doc_only(doc_add(s, DOC_FOLD, "What does not apply to this system"),
                 DOC_FILES),
        r->state);
    doc_weigh(s, 0, true);
}

void
report_add_untested(const struct gate_report *r, struct doc *parent)
{
    CLEANUP(strings_release) struct strings unmet = findings_unmet(r->state);
    CLEANUP(buf_release) struct buf trials = {.max = DOC_BYTES_MAX};
    struct doc *list = untested_report(parent, r->saved);

    promises_put_not_tested(&trials, r->state, "", false);
    doc_items(list, UNTESTED_LABEL, buf_text(&trials));
    result_longest_put_gap(&doc_item(list, UNTESTED_LABEL, NULL)->text,
                           &r->state->longest);
    untested_add_assertions(list, &unmet);
}

/* ---- rows and claims ---- */

/* Rows that make a failure happen: what it was to come to, and came to. */
static void
results_add_provoked(const struct gate_report *r)
{
    struct doc *s =
        doc_weigh(doc_add(r->root, DOC_SECTION, "Failures"), 0, true);
    struct doc *table =
        doc_table(s, "failures", "FAILURE|EXPECTED|OBSERVED|WHY");

    doc_only(table->parts.items[0]->parts.items[3], DOC_FILES);
    FOR_EACH (own, r->state->rows) {
        const struct gate_failure f =
            gate_attempt_failure(gate_row_attempt(own));
        struct doc *row;

        if (f.name == NULL)
            continue;
        doc_cell(row = doc_row(table), "%s", f.name);
        doc_cell(row, "%s", f.expected);
        doc_cell(row, "%s",
                 f.observed[0] == '\0' ? "fits no outcome" : f.observed);
        doc_cell(row, "%s", f.reason);
    }
}

void
report_add_all_rows(const struct gate_report *r)
{
    static const char *const evidence[] = {"operations", "unknown_attempts",
                                           "ambiguities_resolved",
                                           "leader_changes"};
    struct doc *table = doc_table(
        doc_only(doc_add(r->root, DOC_SECTION, "All rows"), DOC_FILES), "rows",
        ">row|status|scenario|bug|provider|>window|>faults|>operations|>in "
        "doubt|>resolved|>failovers|why");

    FOR_EACH (own, r->state->rows) {
        const struct gate_attempt *attempt = gate_row_attempt(own);
        CLEANUP_FREE char *id = xasprintf("row-%" PRId64, own->number);
        struct doc *row = doc_mark(doc_row(table), id, NULL);

        doc_cell(row, "%" PRId64, own->number);
        doc_mark(doc_cell(row, "%s", gate_row_word(own)), NULL,
                 gate_row_word(own));
        report_link(doc_mark(doc_cell(row, NULL), NULL, "n"), attempt->bundle,
                    own->scenario);
        doc_cell(row, "%s", own->bug ?: "");
        doc_cell(row, "%s", own->provider);
        doc_cell(row, "%" PRId64 " s%s", (int64_t)(own->window_ns / NS_PER_S),
                 own->shortened ? ", shortened" : "");
        doc_cell(row, "%" PRId64, attempt->faults_confirmed);
        for (size_t i = 0; i < ARRAY_LEN(evidence); i++) {
            int64_t value = gate_attempt_evidence(attempt, evidence[i]);

            doc_cell(row, value < 0 ? NULL : "%" PRId64, value);
        }
        report_put_reason(doc_buf(row, DOC_CELL), r, own);
    }
    doc_mark(table, "rows", NULL);
    results_add_provoked(r);
}

void
report_add_claims(const struct gate_report *r)
{
    struct doc *s = doc_only(doc_add(r->root, DOC_SECTION, "Claims"),
                             r->source->claims ? DOC_ALL : DOC_FILES);

    FOR_EACH (claim, r->state->claims) {
        struct doc *fact = doc_fact(s, claim_state_names[claim->state],
                                    "%s: %s", claim->id, claim->claim);

        if (claim->missing[0] != '\0')
            doc_add(fact, DOC_PARAGRAPH, "not proven: %s", claim->missing);
        if (claim->state != CLAIM_PROVEN)
            doc_add(fact, DOC_PARAGRAPH,
                    "owner: %s; first proof that would close it: %s",
                    claim->owner, claim->closes);
        doc_add(fact, DOC_PARAGRAPH, "residual risk: %s", claim->residual);
    }
}
