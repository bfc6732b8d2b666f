/* SPDX-License-Identifier: Apache-2.0 */
/* Tracked findings for pages, each with a strip of its nights. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/page/html.h"
#include "artifacts/tracked/tracked.h"

#define STRIPS_FIXED_SHOWN 3 /* further fixed findings are folded */

static void
strips_put_night(struct buf *out, const struct tracked_night *n)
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
strips_put_link(struct buf *out, const char *link)
{
    bool is_url =
        strncmp(link, "https://", 8) == 0 || strncmp(link, "http://", 7) == 0;

    if (is_url)
        html_put(out, " <a href=\"", link, "\">");
    html_put(out, is_url ? "" : " ", link, is_url ? "</a>" : "");
}

static void
strips_put_finding(struct buf *out, const struct tracked_finding *f)
{
    const char *state = tracked_state_names[f->state];
    CLEANUP_FREE char *why = tracked_explain(f);

    buf_printf(out, "<li><span class=\"tag %s\">%s</span><div>", state, state);
    FOR_EACH (signature, f->signatures)
        html_put(out, "<div><code>", signature, "</code></div>");
    buf_puts(out, "<div class=\"nights-strip\">");
    FOR_EACH (night, f->nights)
        strips_put_night(out, night);
    html_put(out, "</div><span class=\"dim\">", why, "");
    if (f->link != NULL)
        strips_put_link(out, f->link);
    buf_puts(out, "</span></div></li>\n");
}

void
tracked_html(struct buf *out, const struct tracked *t)
{
    CLEANUP_FREE char *record = NULL;
    size_t fixed = 0;

    if (t->record == NULL)
        return;
    buf_puts(out, "<div class=\"tracked\"><ul>\n");
    FOR_EACH (f, t->findings) {
        if (f->state == TRACKED_FIXED && fixed++ == STRIPS_FIXED_SHOWN)
            buf_puts(
                out,
                "</ul><details><summary>more fixed findings</summary><ul>\n");
        strips_put_finding(out, f);
    }
    buf_puts(out, fixed > STRIPS_FIXED_SHOWN ? "</ul></details>" : "</ul>");
    record = tracked_explain_record(t->record);
    html_put(out, "<p class=\"dim\">On record: ", record, ".");
    if (t->findings.count > 0)
        buf_puts(out, " A box is a gate or hunt, oldest first: \u2717 failed, "
                      "a number counts passed retests, \u00b7 not seen.");
    buf_puts(out, "</p></div>\n");
}
