/* SPDX-License-Identifier: Apache-2.0 */
/* The rows that keep a gate from passing, the worst first. */
#include "config.h"

#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/hunt/pictures.h"
#include "artifacts/hunt/report.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "base/file.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/page/page.h"
#include "harness/suites/gate/reports.h"

/* Further failures get no picture, which keeps the page small. */
#define FAILURES_PICTURES_MAX 20

/* ---- the command ---- */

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
failures_put_script(struct buf *script, const struct gate_page *p,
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
                      .target = gate_row_target(p->state, row, NULL)},
        words);
    failures_put_words(script, words);
}

static bool
failures_is_below(const char *path)
{
    return path != NULL && strncmp(path, "../", 3) != 0;
}

/* The path is relative, so that the command also works in a copy. */
static void
failures_put_repro(const struct gate_page *p, const char *repro)
{
    CLEANUP_FREE char *above = xasprintf("%s/../..", p->dir);
    CLEANUP_FREE char *output = realpath(above, NULL);
    CLEANUP_FREE char *near = path_between(".", repro);
    CLEANUP_FREE char *inside = path_between(above, repro);
    CLEANUP(buf_release) struct buf word = {.max = GATE_REPORT_BYTES_MAX};

    if (failures_is_below(near)) {
        text_shell_word(&word, near);
    } else if (failures_is_below(inside)) {
        html_put(p->out, "in <code>", output ?: above,
                 "</code>, or in your copy of it:");
        text_shell_word(&word, inside);
    } else {
        text_shell_word(&word, repro);
    }
    html_put(p->out, "<pre class=\"command\">sh ", buf_text(&word), "</pre>");
}

static void
failures_put_command(const struct gate_page *p, const struct gate_row *row,
                     const struct ledger_trial *t)
{
    CLEANUP_FREE char *repro =
        xasprintf("%s/repro.sh", gate_row_attempt(row)->bundle ?: "");
    CLEANUP(buf_release) struct buf text = {.max = GATE_REPORT_BYTES_MAX};
    bool has_bundle = path_exists(repro);

    buf_puts(p->out, "<dt>reproduce</dt><dd>");
    if (has_bundle)
        failures_put_repro(p, repro);
    if (!row->calibration) {
        failures_put_script(&text, p, row, t);
        buf_printf(p->out, "<details%s><summary>without the bundle</summary>",
                   has_bundle ? "" : " open");
        html_put(p->out, "<pre class=\"command\">", buf_text(&text),
                 "</pre></details>");
    }
    buf_puts(p->out, "</dd>\n");
}

/* ---- a row ---- */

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

/* Returns the first finding that is not known, or NULL. */
static const struct ledger_finding *
failures_put_findings(const struct gate_page *p, const struct gate_row *row,
                      const struct ledger_trial *t)
{
    const struct ledger_finding *lead = NULL;

    for (size_t i = 0; i < t->finding_count; i++) {
        const struct ledger_finding *f = &t->findings[i];
        const struct gate_finding *entry =
            failures_find_entry(p->state, row, f);

        if (entry == NULL)
            continue;
        html_put(p->out, "<dt>", findings_word(p->state, entry),
                 " finding</dt>");
        html_put(p->out, "<dd><code>", f->signature, "</code>");
        html_put(p->out, "<br>", f->text ?: "", "</dd>\n");
        if (lead == NULL && entry->state != FINDING_KNOWN)
            lead = f;
    }
    return lead;
}

static void
failures_put_row(const struct gate_page *p, const struct gate_row *row,
                 bool with_picture)
{
    const struct gate_attempt *attempt = gate_row_attempt(row);
    const struct ledger_trial *t = ledger_find(p->ledger, attempt->trial);
    const struct ledger_finding *lead = NULL;
    json_auto_t *manifest = NULL;

    buf_printf(p->out, "<h2>Row %" PRId64 ": ", row->number);
    gate_page_put_link(p, attempt->bundle, row->scenario);
    html_put(p->out, " <span class=\"dim\">on ", row->provider,
             "</span></h2>\n");
    html_put(p->out, "<dl class=\"card\">\n<dt>", gate_row_word(row), "</dt>");
    html_put(p->out, "<dd><b>", gate_row_reason(row), "</b></dd>\n");
    if (t != NULL) {
        lead = failures_put_findings(p, row, t);
        failures_put_command(p, row, t);
    }
    buf_puts(p->out, "</dl>\n");
    if (lead == NULL || !with_picture)
        return;
    manifest = bundle_manifest(attempt->bundle);
    picture_draw_finding(manifest, lead->signature, lead->checker,
                         "The faults that lead up to the violation.", p->out);
}

static void
failures_put_hunt(const struct gate_page *p, const struct gate_hunt *record)
{
    json_auto_t *hunt = gate_hunt_load(record);
    CLEANUP_FREE char *url = gate_report_url(p->dir, record->directory);

    buf_puts(p->out, "<h2>");
    gate_page_put_link(p, record->directory, "The hunt");
    html_put(p->out, "</h2>\n<p>", record->text ?: "", "</p>\n");
    if (url == NULL)
        return;
    url[strlen(url) - strlen(PAGE_FILE)] = '\0';
    hunt_report_findings(
        hunt, &(struct hunt_location){record->directory, url, "/" PAGE_FILE},
        p->out);
}

void
gate_page_put_failures(const struct gate_page *p)
{
    unsigned count = 0;

    for (enum run_status s = STATUS_VIOLATION; s > STATUS_PASSED; s--)
        FOR_EACH (row, p->state->rows)
            if (gate_outcome_is(row->outcome, s) &&
                (row->blocking || s >= STATUS_INTERNAL))
                failures_put_row(p, row, count++ < FAILURES_PICTURES_MAX);
    if (p->state->hunt != NULL)
        failures_put_hunt(p, p->state->hunt);
}
