/* SPDX-License-Identifier: Apache-2.0 */
/* Tracked findings in a report. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/page/html.h"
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

struct doc *
tracked_report_finding(struct doc *parent, const struct tracked_finding *f)
{
    const char *state = tracked_state_names[f->state];
    struct doc *item = doc_item(parent, state, NULL), *line;
    CLEANUP_FREE char *why = tracked_explain(f);
    struct buf *strip;

    doc_only(doc_add(item, DOC_TAG, "%s", state), DOC_FILES);
    doc_only(doc_add(item, DOC_PLAIN, " "), DOC_FILES);
    doc_add(f->page == NULL ? item : doc_link(item, f->page, NULL), DOC_CODE,
            "%s", f->signature);
    FOR_EACH (signature, f->signatures)
        if (!string_is(signature, f->signature))
            doc_add(doc_only(doc_add(item, DOC_PARAGRAPH, NULL), DOC_FILES),
                    DOC_CODE, "%s", signature);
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
tracked_report(struct doc *parent, const struct tracked *t, bool of_gate)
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
            tracked_report_finding(doc_only(more, DOC_FILES), f);
        } else {
            doc_only(tracked_report_finding(all, f),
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
                         " A box is a gate or hunt, oldest first: \u2717 "
                         "failed, a number counts the passes of all scenarios "
                         "that showed it, \u00b7 not seen."),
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

static struct doc *
tracked_add_step(struct doc *parent, const char *label, const char *command,
                 const char *purpose)
{
    struct doc *step = doc_fact(parent, label, NULL);

    if (command != NULL) {
        doc_add(step, DOC_COMMAND, "%s", command);
        doc_only(doc_add(step, DOC_DIM, " %s", purpose), DOC_FILES);
    }
    return step;
}

void
tracked_report_next(struct doc *parent, const struct tracked_finding *f)
{
    struct doc *shrink;

    if (f == NULL || f->retest == NULL)
        return;
    shrink = tracked_add_step(parent, "shrink", f->shrink,
                              "finds the faults that it needs");
    if (f->shrink != NULL && f->nights.count > 0 &&
        f->nights.items[f->nights.count - 1]->failed > 1)
        doc_add(shrink, DOC_PARAGRAPH,
                "that is the shortest of the runs with this finding");
    tracked_add_step(parent, "bisect", f->bisect,
                     "finds the commit that brought it");
    doc_add(tracked_add_step(parent, "retest", f->retest,
                             "shows whether it is fixed"),
            DOC_PARAGRAPH, "%sit takes up to about %" PRId64 " min",
            f->build_failed ? "run that after the fix; " : "",
            (f->retest_s + 59) / 60);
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
