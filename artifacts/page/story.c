/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each step has a row, and each actor a column. Time runs downwards and is not
 * to scale, because a call takes milliseconds and a lease many seconds.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/table/table.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/program/downstream.h"

#define STORY_WIDTH 900
#define STORY_LEFT 125 /* the first column, beside the times */
#define STORY_RIGHT 850
#define STORY_TOP 48
#define STORY_ROW 28

struct diagram {
    const struct page *page;
    struct buf *out;
    json_t *steps;
    struct strings actors;
};

static const json_t *
diagram_picture(const struct diagram *g, size_t row)
{
    return json_object_get(json_array_get(g->steps, row), "picture");
}

static int
diagram_y(size_t row)
{
    return STORY_TOP + (int)row * STORY_ROW;
}

static int
diagram_x(const struct diagram *g, const char *actor)
{
    int column = 0, last = (int)g->actors.count - 1;

    while (column < last && !string_is(g->actors.items[column], actor))
        column++;
    return STORY_LEFT + column * (STORY_RIGHT - STORY_LEFT) / last;
}

static void
diagram_find_actors(struct diagram *g)
{
    strings_add(&g->actors, "client");
    for (size_t row = 0; row < json_array_size(g->steps); row++) {
        const json_t *picture = diagram_picture(g, row);
        const char *names[] = {json_get_string(picture, "from"),
                               json_get_string(picture, "to"),
                               json_string_value(json_array_get(
                                   json_object_get(picture, "nodes"), 0))};

        for (size_t i = 0; i < ARRAY_LEN(names); i++)
            if (names[i] != NULL && !string_is(names[i], DOWNSTREAM_KEY))
                strings_add(&g->actors, names[i]);
    }
    strings_add(&g->actors, DOWNSTREAM_KEY);
}

/* Returns the role of a node, or NULL. */
static const char *
diagram_role(const struct diagram *g, const char *actor)
{
    const json_t *meta = g->page->recall->table->meta, *role;
    const json_t *nodes = json_object_get(meta, "nodes");
    size_t i, node = 0;

    json_array_foreach (json_object_get(meta, "roles"), i, role)
        for (int64_t k = 0;
             k < json_get_int(role, "count") && node < json_array_size(nodes);
             k++)
            if (json_string_is(json_array_get(nodes, node++), actor))
                return json_get_string(role, "name");
    return NULL;
}

static void
diagram_put_actor(const struct diagram *g, const char *actor)
{
    const char *role = diagram_role(g, actor);
    int x = diagram_x(g, actor);

    buf_printf(g->out,
               "<path class=\"life\" d=\"M%d 22V%d\"/>"
               "<text class=\"actor\" x=\"%d\" y=\"14\">",
               x, diagram_y(json_array_size(g->steps)), x);
    html_put(g->out, "", actor, "");
    if (role != NULL)
        html_put(g->out, " (", role, ")");
    buf_puts(g->out, "</text>\n");
}

/* Draws a bar on each node from the start of a call or a fault to its end. */
static void
diagram_put_span(const struct diagram *g, size_t row, bool faults)
{
    const json_t *picture = diagram_picture(g, row);
    const json_t *span = json_object_get(picture, "span");
    size_t count = json_array_size(g->steps), end = 0;
    int width = faults ? 22 : 8;

    while (
        end < count &&
        (end == row ||
         !json_equal(span, json_object_get(diagram_picture(g, end), "span"))))
        end++;
    FOR_EACH (actor, g->actors)
        if (end > row &&
            (faults ? json_array_has(json_object_get(picture, "nodes"), actor)
                    : json_get_is(picture, "from", actor) &&
                          json_get_is(picture, "to", DOWNSTREAM_KEY)))
            buf_printf(g->out,
                       "<rect class=\"%s\" x=\"%d\" y=\"%d\" width=\"%d\" "
                       "height=\"%d\"/>\n",
                       faults ? "fault" : "call",
                       diagram_x(g, actor) - width / 2, diagram_y(row), width,
                       diagram_y(end) - diagram_y(row));
}

/* A label begins at the client's side, or ends at the downstream service's. */
static void
diagram_put_step(const struct diagram *g, size_t row)
{
    const json_t *picture = diagram_picture(g, row);
    const char *first =
        json_string_value(json_array_get(json_object_get(picture, "nodes"), 0));
    int from = diagram_x(g, json_get_string_or(picture, "from", first ?: ""));
    int to = diagram_x(g, json_get_string_or(picture, "to", first ?: ""));
    int y = diagram_y(row), back = from < to ? -8 : 8;
    bool at_right = MAX(from, to) == STORY_RIGHT;
    struct buf *out = g->out;

    html_put(g->out, "<g class=\"", json_get_text(picture, "style"), "\">");
    buf_printf(out, "<text class=\"time\" x=\"84\" y=\"%d\">", y + 3);
    page_time(out, json_get_int(json_array_get(g->steps, row), "time_ns"));
    buf_puts(out, "</text>");
    if (from != to)
        buf_printf(out, "<path d=\"M%d %dH%dm%d -4L%d %dl%d 4\"/>", from, y, to,
                   back, to, y, back);
    buf_printf(out, "<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">",
               at_right ? STORY_RIGHT - 16 : MIN(from, to) + 16,
               from == to ? y + 3 : y - 5, at_right ? "end" : "start");
    html_put(g->out, "", json_get_text(picture, "label"), "</text></g>\n");
}

bool
page_has_story(const json_t *diagnosis)
{
    const struct diagram g = {.steps = json_object_get(diagnosis, "steps")};

    return diagram_picture(&g, 0) != NULL;
}

void
page_story(struct doc *d, const struct page *p, const json_t *diagnosis)
{
    struct diagram g = {.page = p,
                        .out = doc_buf(d, DOC_FIGURE),
                        .steps = json_object_get(diagnosis, "steps")};
    CLEANUP(buf_release) struct buf text = {.max = PAGE_BYTES_MAX};
    size_t count = json_array_size(g.steps);

    if (!page_has_story(diagnosis))
        return;
    diagram_find_actors(&g);
    diagnosis_put_steps(diagnosis, "", &text);
    buf_printf(g.out,
               "<div class=\"scroll\" tabindex=\"0\"><svg class=\"story\" "
               "role=\"img\" "
               "aria-label=\"The story of the job\" viewBox=\"0 0 %d %d\">",
               STORY_WIDTH, diagram_y(count) - STORY_ROW / 2);
    html_put(g.out, "<desc>", buf_text(&text), "</desc>\n");
    FOR_EACH (actor, g.actors)
        diagram_put_actor(&g, actor);
    for (size_t row = 0; row < count; row++)
        diagram_put_span(&g, row, true);
    for (size_t row = 0; row < count; row++)
        diagram_put_span(&g, row, false);
    for (size_t row = 0; row < count; row++)
        diagram_put_step(&g, row);
    buf_puts(g.out, "</svg></div>\n");
    strings_release(&g.actors);
}
