/* SPDX-License-Identifier: Apache-2.0 */
/* Tracked findings for terminals and Markdown. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/tracked/tracked.h"
#include "base/text/quote.h"

static void
tracked_put_progress(struct buf *out, const struct tracked_finding *f)
{
    if (f->runs > 0)
        buf_printf(out, "; failed %" PRId64 " of %" PRId64 " run%s", f->failed,
                   f->runs, f->runs == 1 ? "" : "s");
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
                   "last seen %.10s; %" PRId64 " passes showed the fix%s",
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

    buf_printf(&text, "%" PRId64 " earlier gate%s", r->earlier_gates,
               r->earlier_gates == 1 ? "" : "s");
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

static void
tracked_put_line(struct buf *out, const char *label, int indent,
                 const char *text)
{
    buf_printf(out, "%-*s", indent, label);
    text_plain(out, text, strlen(text));
    buf_puts(out, "\n");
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

void
tracked_put_finding(struct buf *out, const struct tracked_finding *f,
                    int indent)
{
    CLEANUP_FREE char *why = tracked_explain(f);
    CLEANUP_FREE char *label = xasprintf("%s ", tracked_state_names[f->state]);

    tracked_put_line(out, label, indent, f->signature);
    tracked_put_line(out, "", indent, why);
}

void
tracked_text(struct buf *out, const struct tracked *t, bool of_gate, int indent)
{
    FOR_EACH (f, t->findings)
        if (tracked_needs_line(f, of_gate))
            tracked_put_finding(out, f, indent);
    if (t->record != NULL && (of_gate || t->record->damaged.count > 0)) {
        CLEANUP_FREE char *text = tracked_explain_record(t->record);

        tracked_put_line(out, "record", indent, text);
    }
}

static const struct tracked_finding *
tracked_find_urgent(const struct tracked *t)
{
    const struct tracked_finding *urgent = NULL;

    FOR_EACH (f, t->findings)
        if (tracked_blocks(f) && f->retest != NULL &&
            (urgent == NULL || f->failed_now > urgent->failed_now))
            urgent = f;
    return urgent;
}

void
tracked_put_next(struct buf *out, const struct tracked *t, int indent)
{
    const struct tracked_finding *f = tracked_find_urgent(t);

    if (f == NULL)
        return;
    if (f->shrink != NULL)
        tracked_put_line(out, "shrink", indent, f->shrink);
    if (f->bisect != NULL)
        tracked_put_line(out, "bisect", indent, f->bisect);
    tracked_put_line(out, "retest", indent, f->retest);
    buf_printf(out, "%*s%sit takes up to about %" PRId64 " min\n", indent, "",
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

static void
tracked_put_item(struct buf *out, const char *label, const char *command)
{
    if (command == NULL)
        return;
    buf_printf(out, "  - %s: ", label);
    text_markdown(out, command);
    buf_puts(out, "\n");
}

void
tracked_markdown(struct buf *out, const struct tracked *t)
{
    CLEANUP_FREE char *record = NULL;

    if (t->record == NULL)
        return;
    record = tracked_explain_record(t->record);
    buf_puts(out, "\nOn record: ");
    text_markdown(out, record);
    buf_puts(out, t->findings.count > 0 ? ".\n\n" : ".\n");
    FOR_EACH (f, t->findings) {
        CLEANUP_FREE char *why = tracked_explain(f);
        CLEANUP_FREE char *line = xasprintf("%s (%s)", f->signature, why);

        buf_printf(out, "- **%s** ", tracked_state_names[f->state]);
        text_markdown(out, line);
        buf_puts(out, "\n");
        tracked_put_item(out, "shrink", f->shrink);
        tracked_put_item(out, "bisect", f->bisect);
        tracked_put_item(out, "retest", f->retest);
    }
}
