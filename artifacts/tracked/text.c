/* SPDX-License-Identifier: Apache-2.0 */
/* Tracked findings in a report. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/doc/writer.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "artifacts/tracked/tracked.h"
#include "base/text/quote.h"

#define TRACKED_FIXED_SHOWN 3 /* further fixed findings are folded */

static void
tracked_put_progress(struct buf *out, const struct tracked_finding *f)
{
    int64_t last = 0;

    FOR_EACH (night, f->nights)
        if (night->failed > 0)
            last = night->failed;
    if (last > f->failed)
        buf_printf(out, "; %" PRId64 " run%s showed it when last seen", last,
                   last == 1 ? "" : "s");
    if (f->runs > 0)
        buf_printf(out, "; %s failed %" PRId64 " of %" PRId64 " run%s",
                   last > f->failed ? "one of its scenarios" : "its scenario",
                   f->failed, f->runs, f->runs == 1 ? "" : "s");
    if (f->build_failed)
        buf_puts(out, "; this build has the bug");
    else if (f->needed >= TRACKED_PASSES_MAX)
        buf_puts(out, "; too rare to show a fix");
    else if (f->needed > 0 && f->passed >= f->needed)
        buf_puts(out, f->stray ? "; it must still pass on this build"
                               : "; its other scenarios must still pass");
    else if (f->needed > 0)
        buf_printf(out, "; %" PRId64 " of the %" PRId64 " passes that %s",
                   f->passed, f->needed,
                   f->stray ? "set it aside" : "show a fix");
}

char *
tracked_explain(const struct tracked_finding *f)
{
    struct buf text = {.max = SIZE_MAX / 2};

    if (f->state == TRACKED_FIXED) {
        buf_printf(&text,
                   "last seen %.10s; in its scenario, %" PRId64
                   " passes showed the fix%s",
                   f->last_seen, f->passed,
                   f->link == NULL ? "" : "; remove its known entry");
    } else {
        buf_printf(&text, "since %.10s%s", f->first_seen,
                   f->stray ? ", on another branch or under another name" : "");
        tracked_put_progress(&text, f);
    }
    if (f->uncommitted)
        buf_puts(
            &text,
            "; only for these uncommitted changes, so commit them and retest");
    if (f->outdated_entry)
        buf_puts(&text, "; its known entry is older than its return, so edit "
                        "the entry to accept it again");
    if (f->obstacle != NULL)
        buf_printf(&text, "; not retested: %s", f->obstacle);
    return buf_take(&text);
}

char *
tracked_explain_record(const struct tracked_record *r)
{
    struct buf text = {.max = SIZE_MAX / 2};

    if (r->earlier_gates + r->earlier_hunts == 0)
        buf_puts(&text, "no earlier gate or hunt in this output directory");
    else
        buf_printf(&text, "the results of %" PRId64 " earlier gate%s",
                   r->earlier_gates, r->earlier_gates == 1 ? "" : "s");
    if (r->earlier_hunts > 0)
        buf_printf(&text, " and %" PRId64 " hunt%s", r->earlier_hunts,
                   r->earlier_hunts == 1 ? "" : "s");
    if (r->other_branches > 0)
        buf_printf(&text,
                   "; %" PRId64
                   " finding%s only on other branches, names or later commits",
                   r->other_branches, r->other_branches == 1 ? "" : "s");
    if (r->shallow)
        buf_puts(&text, "; all branches count, because the clone is shallow");
    FOR_EACH (path, r->damaged)
        buf_printf(&text, "; cannot read %s", path);
    if (r->damaged.count > 0)
        buf_puts(&text, " (restore it, or remove it to give up its findings)");
    return buf_take(&text);
}

/* A JSON string is a quoted YAML string, once a few characters that YAML
 * forbids or takes for line breaks are escaped. */
static void
tracked_put_quoted(struct buf *out, const char *text)
{
    static const char *const escapes[][2] = {{"\xef\xbf\xbe", "\\uFFFE"},
                                             {"\xef\xbf\xbf", "\\uFFFF"},
                                             {"\xef\xbb\xbf", "\\uFEFF"},
                                             {"\xe2\x80\xa8", "\\u2028"},
                                             {"\xe2\x80\xa9", "\\u2029"}};
    json_auto_t *string = json_string(text);
    CLEANUP_FREE char *quoted = json_dumps(string, JSON_ENCODE_ANY);
    CLEANUP(buf_release) struct buf yaml = {.max = 2 * strlen(quoted)};

    for (const char *at = quoted; *at != '\0';) {
        size_t i = 0;

        while (i < ARRAY_LEN(escapes) && strncmp(at, escapes[i][0], 3) != 0)
            i++;
        if (i < ARRAY_LEN(escapes))
            buf_puts(&yaml, escapes[i][1]);
        else
            buf_append(&yaml, at, 1);
        at += i < ARRAY_LEN(escapes) ? 3 : 1;
    }
    text_plain(out, buf_text(&yaml), yaml.len);
}

void
tracked_put_entry(struct buf *out, const char *signature)
{
    buf_puts(out, "- {signature: ");
    tracked_put_quoted(out, signature);
    if (strchr(signature, '*') != NULL)
        buf_puts(out, ", exact: true");
    buf_puts(out, ", link: \"URL of its issue\"}\n");
}

/* The gate or hunt itself lists what it has just found. A gate also says if it
 * was found before. */
static bool
tracked_needs_line(const struct tracked_finding *f, bool of_gate)
{
    if (f->state == TRACKED_FIXED)
        return f->link != NULL || f->obstacle != NULL ||
               (f->nights.count > 0 &&
                f->nights.items[f->nights.count - 1]->passed > 0);
    if (f->state == TRACKED_ACCEPTED || of_gate)
        return !f->failed_now;
    return (f->state == TRACKED_RETURNED || !f->failed_now ||
            f->nights.count > 1);
}

static void
tracked_draw_night(struct buf *out, const struct tracked_night *n)
{
    CLEANUP_FREE char *title = xasprintf(
        "%s %s %.12s: %" PRId64 " failed, %" PRId64 " passed retests",
        n->started_at, n->suite, n->commit ?: "", n->failed, n->passed);

    html_put(out, "<span role=\"img\" title=\"", title, "\"");
    if (n->failed > 0)
        buf_puts(out, " class=\"failed\">\u2717</span>");
    else if (n->passed > 0)
        buf_printf(out, " class=\"retested\">%" PRId64 "</span>", n->passed);
    else
        buf_puts(out, ">\u00b7</span>");
}

static void
tracked_add_signature(struct doc *line, const char *signature,
                      const struct texts *bundles)
{
    const struct named_text *bundle = DICT_GET(*bundles, signature);

    if (bundle != NULL)
        line = page_link_witness(line, bundle->text, signature);
    doc_add(line, DOC_CODE, "%s", signature);
}

struct doc *
tracked_report_finding(struct doc *parent, const struct tracked_finding *f,
                       const struct texts *bundles)
{
    const char *state = tracked_state_names[f->state];
    struct doc *item = doc_item(parent, state, NULL), *line;
    CLEANUP_FREE char *why = tracked_explain(f);
    struct buf *strip;

    doc_only(doc_add(item, DOC_TAG, "%s", state), DOC_FILES);
    doc_only(doc_add(item, DOC_PLAIN, " "), DOC_FILES);
    tracked_add_signature(item, f->signature, bundles);
    FOR_EACH (signature, f->signatures)
        if (!string_is(signature, f->signature))
            tracked_add_signature(
                doc_only(doc_add(item, DOC_PARAGRAPH, "also "), DOC_FILES),
                signature, bundles);
    strip = doc_buf(item, DOC_FIGURE);
    buf_puts(strip, "<div class=\"nights-strip\">");
    FOR_EACH (night, f->nights)
        tracked_draw_night(strip, night);
    buf_puts(strip, "</div>");
    line = doc_mark(doc_add(item, DOC_PARAGRAPH, "%s", why), NULL, "dim");
    if (f->link != NULL) {
        line = doc_only(doc_add(line, DOC_PLAIN, " "), DOC_FILES);
        doc_web_link(line, f->link);
    }
    return item;
}

struct doc *
tracked_report(struct doc *parent, const struct tracked *t, bool of_gate,
               const struct texts *bundles)
{
    struct doc *all =
        doc_mark(doc_add(parent, DOC_SECTION, NULL), NULL, "tracked");
    struct doc *more = NULL, *legend;
    CLEANUP_FREE char *record = NULL;
    size_t fixed = 0;

    FOR_EACH (f, t->findings) {
        bool needed = tracked_needs_line(f, of_gate);

        if (f->state == TRACKED_FIXED && !needed &&
            fixed++ >= TRACKED_FIXED_SHOWN) {
            more = more ?: doc_add(all, DOC_FOLD, "more fixed findings");
            tracked_report_finding(doc_only(more, DOC_FILES), f, bundles);
        } else {
            doc_only(tracked_report_finding(all, f, bundles),
                     needed ? DOC_ALL : DOC_FILES);
        }
    }
    if (t->record == NULL)
        return all;
    record = tracked_explain_record(t->record);
    if (of_gate || t->record->damaged.count > 0)
        doc_only(doc_fact(all, "on record:", "%s", record),
                 t->record->damaged.count > 0 ? DOC_TEXT : DOC_LOG);
    legend = doc_add(all, DOC_PARAGRAPH, "On record: %s.", record);
    doc_only(doc_mark(legend, NULL, "dim"), DOC_FILES);
    if (t->findings.count > 0)
        doc_only(doc_add(legend, DOC_PLAIN,
                         " Each box is one of them, oldest first: \u2717 it "
                         "had the bug; 4: four retests passed; \u00b7 it "
                         "neither had the bug nor retested it."),
                 DOC_PAGE);
    return all;
}

const struct tracked_finding *
tracked_find_urgent(const struct tracked *t, const char *signature)
{
    const struct tracked_finding *urgent = NULL;

    FOR_EACH (f, t->findings) {
        if (!tracked_blocks(f) || f->retest == NULL)
            continue;
        if (signature != NULL && strings_have(&f->signatures, signature))
            return f;
        if (urgent == NULL || f->failed_now > urgent->failed_now)
            urgent = f;
    }
    return urgent;
}

/* Evidence counts only in the output directory that has the record. */
static struct doc *
tracked_add_command(struct doc *line, const struct tracked_finding *f,
                    const struct tracked_step *step, const char *dir)
{
    CLEANUP_FREE char *file = xasprintf("%s/%s", dir, step->file ?: "");
    CLEANUP_FREE char *output = xasprintf("%s/%s", dir, f->output ?: "");
    struct doc *command = doc_add(line, DOC_COMMAND, "%s", step->program);

    if (step->file == NULL)
        return command;
    doc_add(command, DOC_PLAIN, " ");
    doc_path(command, file);
    doc_add(command, DOC_PLAIN, "%s", step->options);
    if (f->output != NULL)
        doc_output(command, output);
    return command;
}

char *
tracked_command(const struct tracked_finding *f,
                const struct tracked_step *step, const char *dir)
{
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    return doc_line(tracked_add_command(d, f, step, dir), DOC_LOG);
}

static void
tracked_add_step(struct doc *parent, const struct tracked_finding *f,
                 const struct tracked_step *step, const char *dir)
{
    static const char *const purposes[] = {
        [TRACKED_SHRINK] = "finds the faults that it needs",
        [TRACKED_BISECT] = "finds the commit that brought it",
        [TRACKED_RETEST] = "shows whether it is fixed"};
    struct doc *fact =
        doc_fact(parent, tracked_action_names[step->action], NULL);

    if (step->action == TRACKED_BISECT && f->unbuilt != NULL) {
        buf_printf(&fact->text,
                   "git does not track %s, so add the key 'build' to "
                   "system.yaml, with the command that makes it. Then run:",
                   f->unbuilt);
        fact = doc_add(fact, DOC_PARAGRAPH, NULL);
    }
    tracked_add_command(fact, f, step, dir);
    doc_only(doc_add(fact, DOC_DIM, " %s", purposes[step->action]), DOC_FILES);
    if (step->action == TRACKED_RETEST)
        doc_add(fact, DOC_PARAGRAPH, "%sit takes up to about %" PRId64 " min",
                !f->build_failed ? ""
                : f->bad_commit == NULL
                    ? "run that after the fix; "
                    : "run that after the fix is committed; ",
                ((f->retest_here_s ?: f->retest_s) + 59) / 60);
    else if (step->action == TRACKED_SHRINK && f->steps.count > 0 &&
             step != f->steps.items[0])
        doc_add(fact, DOC_PARAGRAPH,
                "optional: a smaller scenario helps to find the cause");
    else if (step->action == TRACKED_SHRINK && f->nights.count > 0 &&
             f->nights.items[f->nights.count - 1]->failed > 1)
        doc_add(fact, DOC_PARAGRAPH,
                "that is the shortest of the runs with this finding");
}

void
tracked_report_next(struct doc *parent, const struct tracked_finding *f,
                    const char *dir)
{
    if (f == NULL || f->retest == NULL)
        return;
    FOR_EACH (step, f->steps)
        tracked_add_step(parent, f, step, dir);
    /* Older releases stored only whole commands. */
    for (enum tracked_action a = 0; f->steps.count == 0 && a <= TRACKED_RETEST;
         a++) {
        char *whole = (char *[]){f->shrink, f->bisect, f->retest}[a];

        if (whole != NULL)
            tracked_add_step(
                parent, f,
                &(struct tracked_step){.action = a, .program = whole}, dir);
    }
}

void
tracked_put_count(struct buf *out, const json_t *state)
{
    CLEANUP(tracked_release) struct tracked t = tracked_from_state(state);
    size_t count = 0;

    FOR_EACH (f, t.findings)
        count += tracked_blocks(f) && !f->failed_now;
    if (count > 0)
        buf_printf(out, "; %zu earlier finding%s still open", count,
                   count == 1 ? " is" : "s are");
    if (t.record != NULL && t.record->damaged.count > 0)
        buf_puts(out, "; the record of findings is damaged");
}
