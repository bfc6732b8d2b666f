/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the anomaly types of transactions. Those of a cycle are drawn on a
 * circle, with an arrow for each dependency. Arrows bend to one side, so those
 * of a pair do not overlap. */
#include "config.h"

#include <inttypes.h>
#include <math.h>

#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/page/page.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define CYCLE_WIDTH 280
#define CYCLE_HEIGHT 170
#define CYCLE_NODE_RADIUS 17
#define CYCLE_BEND 0.2

struct point {
    double x, y;
};

long
page_transaction(const struct page_finding *f, const struct ladder_operation *o)
{
    return (long)json_get_int(page_core_entry(f, o), "transaction");
}

/* 'number' counts from 1. */
static struct point
cycle_place(size_t number, size_t count)
{
    double angle = 2 * M_PI * (double)(number - 1) / (double)count;

    return (struct point){CYCLE_WIDTH * (0.5 - 0.36 * cos(angle)),
                          CYCLE_HEIGHT * (0.5 - 0.38 * sin(angle))};
}

/* Returns where the line to 'to' leaves the circle around 'from'. */
static struct point
cycle_rim(struct point from, struct point to)
{
    double part = (CYCLE_NODE_RADIUS + 2) / hypot(to.x - from.x, to.y - from.y);

    return (struct point){from.x + part * (to.x - from.x),
                          from.y + part * (to.y - from.y)};
}

static void
cycle_edge(struct buf *out, struct point a, struct point b, const char *kind)
{
    struct point bend = {(a.x + b.x) / 2 + CYCLE_BEND * (b.y - a.y),
                         (a.y + b.y) / 2 - CYCLE_BEND * (b.x - a.x)};
    struct point from = cycle_rim(a, bend), to = cycle_rim(b, bend);

    buf_printf(out,
               "<path d=\"M%.0f %.0fQ%.0f %.0f %.0f %.0f\"/>"
               "<text x=\"%.0f\" y=\"%.0f\">",
               from.x, from.y, bend.x, bend.y, to.x, to.y,
               (a.x + b.x) / 8 + bend.x * 3 / 4,
               (a.y + b.y) / 8 + bend.y * 3 / 4 + 4);
    text_xml(out, kind);
    buf_puts(out, "</text>\n");
}

/* Returns Adya's name of a dependency. */
static const char *
cycle_label(const json_t *edge)
{
    return json_get_is(edge, "kind", "overwrite")      ? "ww"
           : json_get_is(edge, "kind", "observed")     ? "wr"
           : json_get_is(edge, "kind", "not yet seen") ? "rw"
                                                       : "time";
}

/* Returns the number of transactions on the cycle, which are named first, or 0
 * if the edges form none. */
static size_t
cycle_length(const json_t *edges)
{
    size_t count = json_array_size(edges), i;
    const json_t *edge;

    json_array_foreach ((json_t *)edges, i, edge) {
        if (json_get_int(edge, "from") != (int64_t)i + 1 ||
            json_get_int(edge, "to") != (int64_t)((i + 1) % count) + 1)
            return 0;
    }
    return count < 2 ? 0 : count;
}

static void
cycle_graph(struct buf *out, const json_t *edges, size_t count, size_t id)
{
    buf_printf(
        out,
        "<svg class=\"cycle\" width=\"%d\" height=\"%d\" role=\"img\" "
        "aria-label=\"dependencies between the transactions\">"
        "<marker id=\"arrow%zu\" viewBox=\"0 0 8 8\" refX=\"8\" "
        "refY=\"4\" markerWidth=\"7\" markerHeight=\"7\" orient=\"auto\">"
        "<polygon points=\"0,0 8,4 0,8\"/></marker>"
        "<g marker-end=\"url(#arrow%zu)\">\n",
        CYCLE_WIDTH, CYCLE_HEIGHT, id, id);
    for (size_t i = 1; i <= count; i++) {
        struct point at = cycle_place(i, count);

        cycle_edge(out, at, cycle_place(i + 1, count),
                   cycle_label(json_array_get(edges, i - 1)));
        buf_printf(out,
                   "<circle cx=\"%.0f\" cy=\"%.0f\" r=\"%d\"/>"
                   "<text x=\"%.0f\" y=\"%.0f\">T%zu</text>\n",
                   at.x, at.y, CYCLE_NODE_RADIUS, at.x, at.y + 4, i);
    }
    buf_puts(out, "</g></svg>\n");
}

static void
cycle_anomaly(struct buf *out, const json_t *anomaly, size_t id)
{
    const json_t *edges = json_object_get(anomaly, "edges"), *txn;
    CLEANUP(arena_release) struct arena arena = {0};
    size_t i;

    buf_puts(out, "<h3>");
    text_xml(out, json_get_text(anomaly, "type"));
    buf_puts(out, "</h3><div class=\"anomaly\">");
    if (cycle_length(edges) > 0)
        cycle_graph(out, edges, cycle_length(edges), id);
    buf_puts(out, "<div><p>");
    text_xml(out, diagnosis_events(&arena, json_get_text(anomaly, "text")));
    buf_puts(out, "</p>\n");
    json_array_foreach (json_object_get(anomaly, "transactions"), i, txn) {
        buf_printf(out,
                   "<div><strong>T%zu</strong> <span class=\"dim\">client "
                   "%" PRId64 ", event %" PRId64 "</span> <code>",
                   i + 1, json_get_int(txn, "client"),
                   json_get_int(txn, "line"));
        text_xml(out, json_get_text(txn, "text"));
        buf_puts(out, "</code></div>\n");
    }
    buf_puts(out, "</div></div>\n");
}

void
page_anomalies(struct page *p)
{
    const json_t *anomaly;
    size_t i;

    json_array_foreach (json_object_get(p->analysis, "anomalies"), i, anomaly) {
        if (i == 0)
            buf_puts(
                p->out,
                "<h2 id=\"anomalies\">Anomaly types</h2>\n<p class=\"dim\">"
                "One example of each. An arrow points to the transaction "
                "that must come later: it read the other's write (wr), "
                "overwrote it (ww), wrote what the other did not see (rw), "
                "or began after the other ended (time).</p>\n");
        cycle_anomaly(p->out, anomaly, i);
    }
}
