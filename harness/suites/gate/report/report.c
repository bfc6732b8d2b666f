/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "artifacts/caveats.h"
#include "artifacts/functions.h"
#include "artifacts/held.h"
#include "artifacts/hunt/report.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "artifacts/untested.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/scenario/steps.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/report/report.h"
#include "harness/suites/tracking/leftovers.h"

struct doc *
report_link(struct doc *parent, const char *dir, const char *text)
{
    CLEANUP_FREE char *page =
        dir == NULL ? NULL : xasprintf("%s/" PAGE_FILE, dir);

    return doc_link(parent, page, "%s", text);
}

void
report_link_rows(const struct gate_report *r, struct doc *parent,
                 const struct row_numbers *numbers, const char *signature)
{
    FOR_EACH (number, *numbers) {
        const struct gate_row *row = gate_state_row(r->state, *number);
        const struct gate_attempt *a =
            row == NULL ? NULL : gate_row_attempt(row);
        CLEANUP_FREE char *text = xasprintf("row %" PRId64, *number);

        doc_add(parent, DOC_PLAIN, number == numbers->items[0] ? " " : ", ");
        if (a != NULL && a->bundle != NULL && signature != NULL &&
            json_array_find(a->manifest.findings, "signature", signature))
            buf_puts(&page_link_witness(parent, a->bundle, signature)->text,
                     text);
        else
            report_link(parent, a == NULL ? NULL : a->bundle, text);
    }
}

void
report_link_path(const struct gate_report *r, struct doc *parent,
                 const char *dir)
{
    CLEANUP_FREE char *near = path_from(r->source->home, dir);
    CLEANUP_FREE char *text = xasprintf("%s/" PAGE_FILE, near);

    report_link(parent, dir, text);
}

void
report_add_path(const struct gate_report *r, struct doc *command,
                const char *path)
{
    CLEANUP_FREE char *near = path_from(r->source->home, path);
    struct buf *word = &doc_path(command, path)->text;

    buf_reset(word);
    text_shell_word(word, near);
}

/* ---- counts and notes ---- */

static void
report_add_counts(struct doc *parent, const char *label,
                  const struct counts *counts, const char *after)
{
    struct buf *line = &doc_fact(parent, label, NULL)->text;

    FOR_EACH (count, *counts)
        buf_printf(line, "%s%" PRId64 " %s", line->len > 0 ? ", " : "",
                   count->value, count->name);
    buf_puts(line, line->len > 0 ? after : "");
}

/* All retests of a scenario share a row, which links to only one of them. */
static void
report_add_retests(const struct gate_report *r, struct doc *parent)
{
    const struct ledger *l = r->source->ledger;
    struct doc *fact = doc_fact(parent, "retests", NULL);
    struct doc *fold =
        doc_only(doc_add(parent, DOC_FOLD, "Each retest"), DOC_FILES);
    CLEANUP(arena_release) struct arena a = {0};
    int64_t count = 0;

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const char *bundle;

        if (!ledger_trial_is_retest(t) || t->state != LEDGER_FINISHED)
            continue;
        count += t->alike > 0 ? t->alike : 1;
        bundle = leftovers_locate(r->source->dir, t->bundle, &a);
        if (bundle != NULL && path_exists(bundle))
            report_link_path(r, doc_item(fold, NULL, NULL), bundle);
    }
    if (count > 0)
        buf_printf(
            &fact->text,
            "%" PRId64
            " run%s for open findings, shown as one row for each scenario",
            count, count == 1 ? "" : "s");
}

static void
report_add_totals(const struct gate_report *r, struct doc *parent)
{
    CLEANUP(counts_release) struct counts by_status = {0};

    FOR_EACH (row, r->state->rows)
        counts_add(&by_status, gate_row_word(row), 1);
    report_add_counts(parent, "rows", &by_status, "");
    FOR_EACH (row, r->state->rows)
        if (gate_outcome_is(row->outcome, STATUS_PASSED) &&
            gate_attempt_evidence(gate_row_attempt(row),
                                  STEPS_EXCUSED_EVIDENCE) > 0)
            doc_fact(parent, "note", "%s: %s", row->scenario,
                     gate_row_reason(row));
}

static void
report_add_notes(const struct gate_report *r, struct doc *parent)
{
    const struct gate_state *state = r->state;
    CLEANUP(counts_release) struct counts by_state = {0};

    FOR_EACH (claim, state->claims)
        counts_add(&by_state, claim_state_names[claim->state], 1);
    report_add_counts(
        parent, "claims", &by_state,
        r->source->claims ? "" : " (each with --claims, or in the report)");
    untested_add_other_parts(parent, r->saved);
    if (state->other_build_trials > 0)
        doc_fact(parent, "note",
                 "the system has changed: %" PRId64
                 " earlier runs count only for their findings",
                 state->other_build_trials);
    doc_fact(parent, "changed", "%s", state->build_change ?: "");
}

static void
report_add_files(const struct gate_report *r, struct doc *parent)
{
    static const char *const names[] = {GATE_FILE, LEDGER_FILE, "junit.xml",
                                        "metrics.prom"};
    struct doc *files = doc_fact(parent, "files", NULL);

    doc_fact(parent, "began", "%s, ran for %" PRId64 " min, seed %s, Ordeal %s",
             r->state->started_at ?: "",
             (int64_t)(r->state->spent_ns / NS_PER_S + 59) / 60,
             gate_state_seed(r->state) ?: "", r->state->ordeal ?: "");
    doc_link_files(files, r->source->dir, names, ARRAY_LEN(names));
}

static void
report_add_outages(const struct gate_report *r)
{
    struct doc *s = doc_add(r->root, DOC_SECTION, "Time without service");
    CLEANUP(texts_release) struct texts pages = {0};

    FOR_EACH (class, r->state->outages) {
        const struct gate_row *row = gate_state_row(r->state, class->worst_row);

        if (row != NULL && gate_row_attempt(row)->bundle != NULL)
            DICT_PUT(pages, class->class)->text =
                xasprintf("%s/" PAGE_FILE, gate_row_attempt(row)->bundle);
    }
    outage_report(doc_weigh(s, 1, r->root->is_brief), &r->state->outages,
                  &pages);
}

/* ---- the whole ---- */

void
gate_last_line(struct buf *out, const struct gate_state *state)
{
    json_auto_t *saved = gate_state_to_json(state);

    buf_printf(out, "%s  gate %s  (seed %s)", gate_outcome_name(state->outcome),
               state->plan.suite, gate_state_seed(state));
    caveats_put(out, saved);
}

static void
report_add_title(const struct gate_report *r)
{
    const struct gate_state *state = r->state;
    const char *status =
        state->outcome.ended ? gate_outcome_name(state->outcome) : "unfinished";
    CLEANUP_FREE char *class = xasprintf("badge %s", status);
    struct buf *title;

    doc_mark(doc_add(r->root, DOC_PLAIN, "%s", status), NULL, class);
    doc_only(doc_add(r->root, DOC_PLAIN, ":"), DOC_MARKDOWN);
    title = &doc_add(r->root, DOC_PLAIN, " gate %s", state->plan.suite)->text;
    if (state->plan.target.system != NULL && state->rows.count > 0)
        buf_printf(title, " of %s", state->rows.items[0]->system);
    untested_put_filter(title, " ", r->saved);
    caveats_put_knobs(title, r->saved, " with ", NULL);
}

static void
report_add_end(const struct gate_report *r)
{
    const struct gate_hunt *hunt = r->state->hunt;
    struct doc *s = doc_add(r->root, DOC_SECTION, "This gate"), *fact;

    report_add_totals(r, doc_weigh(s, 1, r->root->is_brief));
    result_longest_put(&doc_fact(s, "longest", NULL)->text, &r->state->longest);
    s = doc_weigh(doc_add(r->root, DOC_SECTION, NULL), 2, false);
    if (hunt != NULL) {
        fact = doc_fact(s, "hunt", "%s", hunt->text ?: "");
        if (hunt->directory != NULL)
            report_link_path(r, doc_add(fact, DOC_PARAGRAPH, NULL),
                             hunt->directory);
    }
    s = doc_weigh(doc_add(r->root, DOC_SECTION, NULL), 2, false);
    report_add_retests(r, s);
    report_add_notes(r, s);
    report_add_files(r,
                     doc_only(doc_add(r->root, DOC_SECTION, NULL), DOC_FILES));
    doc_only(doc_fact(r->root, "page", "%s/" PAGE_FILE, r->source->dir),
             DOC_TEXT);
    doc_only(doc_fact(r->root, "report", "%s/summary.md", r->source->dir),
             DOC_LOG);
    gate_last_line(
        &doc_only(doc_add(r->root, DOC_PARAGRAPH, NULL), DOC_TEXT)->text,
        r->state);
}

/* The leading row comes first, since the report tells of its run. */
static void
report_find_witnesses(struct gate_report *r, const struct gate_row *row)
{
    const json_t *one;
    size_t i;

    FOR_EACH (a, row->attempts)
        json_array_foreach (a->manifest.findings, i, one)
            if (a->bundle != NULL && row->canary == NULL && row->bug == NULL &&
                DICT_GET(r->witnesses, json_get_text(one, "signature")) ==
                    NULL &&
                path_exists(a->bundle))
                DICT_PUT(r->witnesses, json_get_text(one, "signature"))->text =
                    xstrdup(a->bundle);
}

struct gate_report
report_init(const struct gate_source *s)
{
    const struct gate_hunt *hunt = s->state->hunt;

    return (struct gate_report){.source = s,
                                .state = s->state,
                                .saved = gate_state_to_json(s->state),
                                .hunt =
                                    hunt == NULL ? NULL : gate_hunt_load(hunt),
                                .lead = report_choose_lead(s->state)};
}

bool
report_has_violation(const struct gate_report *r)
{
    return r->state->outcome.ended
               ? r->state->outcome.status == STATUS_VIOLATION
               : r->lead != NULL;
}

void
report_release(struct gate_report *r)
{
    json_decref(TAKE(r->saved));
    json_decref(TAKE(r->hunt));
    texts_release(&r->witnesses);
}

/* Returns whether it is a pass without a finding to show. */
static bool
report_is_brief(const struct gate_source *s)
{
    return gate_outcome_is(s->state->outcome, STATUS_PASSED) &&
           s->state->findings.count == 0 &&
           !tracked_any_blocks(&s->state->tracked) && !s->claims &&
           !terminal_is_verbose();
}

static void
report_add_progress(const struct gate_report *r)
{
    size_t total = 0, done = 0;
    struct doc *running;

    if (r->state->progress != GATE_RUNNING)
        return;
    FOR_EACH (row, r->state->rows) {
        total += row->state <= ROW_DONE;
        done += row->state == ROW_DONE;
    }
    doc_add(
        doc_only(doc_fact(r->root, "progress", "%zu of %zu rows have ended ",
                          done, total),
                 DOC_FILES),
        DOC_FIGURE,
        "<progress aria-label=\"rows\" value=\"%zu\" max=\"%zu\"></progress>",
        done, total);
    running = doc_only(doc_fact(r->root, "running", NULL), DOC_FILES);
    FOR_EACH (row, r->state->rows)
        if (row->state == ROW_RUNNING) {
            doc_add(running, DOC_PLAIN, running->parts.count > 0 ? ", " : NULL);
            report_link(running, gate_row_attempt(row)->bundle, row->scenario);
        }
}

/* The first screen of a violation has what broke, the next command, the commits
 * to suspect, and the grid. Returns the place for those commits, or NULL. */
static struct doc *
report_add_first_screen(const struct gate_report *r)
{
    struct doc *suspects;

    report_add_title(r);
    report_add_opening(r);
    report_add_progress(r);
    if (untested_leads(r->saved))
        report_add_untested(r, r->root);
    report_add_broken(r);
    if (!report_has_violation(r)) {
        held_report_checks(r->root, json_object_get(r->saved, "properties"));
        return NULL;
    }
    suspects = doc_fact(r->root, "suspected commits", NULL);
    report_add_next(r);
    report_add_promises(r, DOC_FILES);
    return doc_mark(doc_only(suspects, DOC_FILES), "suspected", NULL);
}

struct doc *
gate_report_new(const struct gate_source *s)
{
    CLEANUP(report_release) struct gate_report r = report_init(s);
    const json_t *properties = json_object_get(r.saved, "properties");
    bool passed = gate_outcome_is(s->state->outcome, STATUS_PASSED);
    struct doc *suspects;

    if (r.lead != NULL)
        report_find_witnesses(&r, r.lead);
    FOR_EACH (row, s->state->rows)
        report_find_witnesses(&r, row);
    if (r.hunt != NULL)
        hunt_report_list_witnesses(r.hunt, s->state->hunt->directory,
                                   &r.witnesses);
    r.root = doc_new();
    r.root->is_brief = report_is_brief(s);
    suspects = report_add_first_screen(&r);
    report_add_findings(&r);
    report_add_other_rows(&r);
    report_add_entries(&r);
    if (suspects != NULL)
        held_report_checks(
            doc_only(doc_add(r.root, DOC_SECTION, "Checks"), DOC_FILES),
            properties);
    /* A list of commits may be long, and explains only a failure. */
    if (!passed)
        report_add_candidate(&r, suspects);
    report_add_failures(&r);
    suspects_report(r.root, s->state->suspects);
    report_add_promises(&r, suspects == NULL ? DOC_ALL : DOC_TEXT);
    held_report(r.root, properties, s->layout);
    report_add_outages(&r);
    if (!untested_leads(r.saved))
        report_add_untested(&r, r.root);
    functions_report(r.root, s->dir);
    if (passed)
        report_add_candidate(&r, NULL);
    report_add_all_rows(&r);
    held_report_table(r.root, properties);
    report_add_claims(&r);
    report_add_end(&r);
    return r.root;
}

static void
report_relocate(char **path, const char *dir,
                bool (*may_read)(void *, const char *), void *ctx)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *now = leftovers_locate(dir, *path, &a);

    if (now != NULL && !may_read(ctx, now))
        now = NULL;
    if (now != *path)
        string_set(path, now);
}

struct doc *
gate_report_load(const char *dir, bool (*may_read)(void *, const char *),
                 void *ctx)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = gate_state_load(dir, &(struct error){0});
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, dir);
    CLEANUP(ledger_release) struct ledger ledger = {0};

    if (state == NULL)
        return NULL;
    ledger_join(&ledger, path, &(struct error){0}); /* old gates have none */
    FOR_EACH (row, state->rows)
        FOR_EACH (attempt, row->attempts)
            report_relocate(&attempt->bundle, dir, may_read, ctx);
    if (state->hunt != NULL)
        report_relocate(&state->hunt->directory, dir, may_read, ctx);
    return gate_report_new(
        &(struct gate_source){.state = state,
                              .ledger = &ledger,
                              .dir = dir,
                              .home = state->plan.cwd ?: "."});
}
