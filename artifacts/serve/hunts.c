/* SPDX-License-Identifier: Apache-2.0 */
/* Hunts below the directory, from their hunt.json: a list, and each in full. */
#include "config.h"

#include <stdlib.h>

#include "artifacts/hunt/report.h"
#include "artifacts/serve/view.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define HUNTS_SHOWN_MAX 30u

static void
hunts_row(struct view *v, const char *name)
{
    json_auto_t *hunt = view_work_state(v->dir, HUNT_KIND, name, HUNT_FILE);

    if (hunt == NULL)
        return;
    buf_puts(v->out, "<tr><td><a href=\"/hunts/");
    view_link(v->out, name);
    buf_puts(v->out, "/\">");
    text_xml(v->out, json_get_string_or(hunt, "system", name));
    buf_puts(v->out, "</a></td><td>");
    /* A search that finds nothing has proven nothing. */
    if (strcmp(hunt_report_status(hunt), "passed") == 0)
        buf_puts(v->out, "finished");
    else
        view_status(v, hunt_report_status(hunt));
    buf_puts(v->out, "</td><td class=\"n\">");
    view_time(v->out, json_get_text(hunt, "started_at"));
    buf_puts(v->out, "</td><td>");
    hunt_report_headline(hunt, v->out);
    buf_puts(v->out, "</td></tr>\n");
}

void
view_hunts(struct view *v)
{
    unsigned count;
    char **names = view_work_dirs(v->dir, HUNT_KIND, &count);

    view_head(v, "Hunts");
    buf_puts(v->out,
             "<section id=\"hunt\" data-live>\n<table class=\"runs\">"
             "<thead><tr><th>system</th><th>status</th><th>started (UTC)"
             "</th><th>result</th></tr></thead><tbody>\n");
    for (unsigned i = 0; i < count; i++) {
        if (i < HUNTS_SHOWN_MAX)
            hunts_row(v, names[i]);
        free(names[i]);
    }
    free(names);
    buf_puts(v->out, "</tbody></table>\n");
    if (count == 0)
        buf_puts(v->out, "<p>No 'ordeal hunt' ran here.</p>\n");
    else if (count > HUNTS_SHOWN_MAX)
        buf_printf(v->out, "<p class=\"dim\">The newest of %u.</p>\n", count);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
}

bool
view_hunt(struct view *v, const char *name)
{
    json_auto_t *hunt = view_work_state(v->dir, HUNT_KIND, name, HUNT_FILE);
    CLEANUP(buf_release) struct buf runs = {.max = VIEW_BYTES_MAX};

    if (hunt == NULL)
        return false;
    buf_puts(&runs, "/runs/" HUNT_KIND "/");
    view_link(&runs, name);
    buf_puts(&runs, "/");
    view_head(v, json_get_string_or(hunt, "system", name));
    buf_puts(v->out, "<section id=\"hunt\" data-live>\n");
    hunt_report_body(hunt, buf_text(&runs), "/", v->out);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
    return true;
}
