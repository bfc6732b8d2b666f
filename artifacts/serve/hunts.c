/* SPDX-License-Identifier: Apache-2.0 */
/* Hunts below the directory, from their hunt.json: a list, and each in full. */
#include "config.h"

#include <stdlib.h>

#include "artifacts/hunt/report.h"
#include "artifacts/serve/view.h"
#include "base/json-get.h"
#include "base/paths.h"

static void
hunts_cells(struct view *v, const json_t *hunt)
{
    buf_puts(v->out, "<td>");
    hunt_report_headline(hunt, v->out);
    buf_puts(v->out, "</td>");
}

void
view_hunts(struct view *v)
{
    view_head(v, "Hunts");
    view_campaigns(v, "hunt", "<th>result</th>", hunts_cells);
    view_foot(v);
}

static char *
hunts_url(void *ctx, const char *path)
{
    CLEANUP_FREE char *inside = path_from(runs_index_dir(ctx), path);
    struct buf url = {.max = VIEW_BYTES_MAX};

    if (inside[0] == '/')
        return NULL;
    buf_puts(&url, "/runs/");
    view_link(&url, inside);
    return buf_take(&url);
}

bool
view_hunt(struct view *v, const char *name)
{
    CLEANUP(campaign_release) struct campaign s = {0};
    CLEANUP(doc_free_p) struct doc *report = NULL;
    CLEANUP_FREE char *dir = NULL, *title = NULL;

    if (!campaign_load(&s, v->index, v->dir, "hunt", name) || s.state == NULL)
        return false;
    dir = xasprintf("%s/%s", runs_index_dir(v->index), s.path);
    title = xasprintf("Hunt of %s", json_get_text(s.state, "system"));
    report = hunt_report_new(s.state, dir, (struct doc_layout){0});
    FOR_EACH (part, report->parts)
        if (part->kind == DOC_PLAIN)
            doc_only(part, 0);
    view_head(v, title);
    buf_puts(v->out, "<section id=\"hunt\" data-live>\n");
    doc_write_html(v->out, report,
                   &(struct doc_place){.url = hunts_url, .ctx = v->index});
    buf_puts(v->out, "</section>\n");
    view_foot(v);
    return true;
}
