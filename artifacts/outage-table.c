/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/outage-table.h"
#include "artifacts/page/html.h"
#include "base/text/quote.h"

#define OUTAGE_LEGEND                                                          \
    "Median and worst are of each fault's longest outage, up to the next "     \
    "fault. While a fault keeps a majority of the nodes down, no time counts."

#define SCHEMA_OF struct outage_row
const struct schema outage_row_schema = SCHEMA(
    MEMBER(class, .never_null = true), MEMBER(faults), MEMBER(outages),
    MEMBER(starved), MEMBER(median_ns), MEMBER(worst_ns),
    MEMBER_SPARSE(worst_row), MEMBER_SPARSE(limit_ns), MEMBER_SPARSE(usual_ns),
    MEMBER_SPARSE(over_limit), MEMBER_SPARSE(risen));
#undef SCHEMA_OF

#define SCHEMA_OF struct outage_table
static const struct schema table_schema = SCHEMA(MEMBER_AT(
    "outages", list, .kind = SCHEMA_LIST, .schema = &outage_row_schema));
#undef SCHEMA_OF

struct outage_row *
outage_table_add(struct outage_table *t, const struct class_downtime *c)
{
    struct outage_row *row = LIST_NEW(*t);

    *row = (struct outage_row){.class = xstrdup(c->class ?: ""),
                               .faults = c->faults,
                               .outages = (int64_t)c->times.count,
                               .median_ns = c->median_ns,
                               .worst_ns = c->worst_ns};
    FOR_EACH (time, c->times)
        row->starved += time->starved;
    return row;
}

struct outage_table
outage_table_from_gate(const json_t *gate)
{
    json_auto_t *own =
        json_pack("{s:O*}", "outages", json_object_get(gate, "outages"));
    struct outage_table t = {0};

    schema_load(&table_schema, own, &t);
    return t;
}

void
outage_table_release(struct outage_table *t)
{
    schema_release(&table_schema, t);
    *t = (struct outage_table){0};
}

/* Appends nothing for 0. */
static void
outage_put_seconds(struct buf *out, int64_t ns)
{
    if (ns > 0)
        buf_printf(out, "%.1f s", (double)ns / 1e9);
}

void
outage_table_text(struct buf *out, const struct outage_table *t, int indent)
{
    size_t start = out->len;

    FOR_EACH (row, *t) {
        if (row->outages == 0)
            continue;
        if (out->len == start)
            buf_printf(out, "%-*smedian/worst: ", indent, "outages");
        else
            buf_puts(out, ", ");
        text_plain(out, row->class, strlen(row->class));
        buf_printf(out, " %.1f/%.1f s", (double)row->median_ns / 1e9,
                   (double)row->worst_ns / 1e9);
        if (row->risen)
            buf_printf(out, " (usually %.1f s)", (double)row->usual_ns / 1e9);
        else if (row->starved > 0)
            buf_puts(out, " (starved host)");
    }
    buf_puts(out, out->len > start ? "\n" : "");
}

void
outage_table_markdown(struct buf *out, const struct outage_table *t)
{
    if (t->count == 0)
        return;
    buf_puts(out, "\n## Time without service\n\n| class | faults | outages | "
                  "on a starved host | median | worst | usual median | limit "
                  "|\n|---|---|---|---|---|---|---|---|\n");
    FOR_EACH (row, *t) {
        buf_puts(out, "| ");
        text_markdown(out, row->class);
        buf_printf(out, " | %" PRId64 " | %" PRId64 " | %" PRId64 " | ",
                   row->faults, row->outages, row->starved);
        outage_put_seconds(out, row->median_ns);
        buf_puts(out, row->risen ? " **risen** | " : " | ");
        outage_put_seconds(out, row->worst_ns);
        if (row->worst_row > 0)
            buf_printf(out, " (row %" PRId64 ")", row->worst_row);
        buf_puts(out, " | ");
        outage_put_seconds(out, row->usual_ns);
        buf_puts(out, " | ");
        outage_put_seconds(out, row->limit_ns);
        buf_puts(out, row->over_limit ? " **exceeded** |\n" : " |\n");
    }
    buf_puts(out, "\n" OUTAGE_LEGEND "\n");
}

/* ---- pages ---- */

struct outage_columns {
    bool usual, limit;
    int64_t scale_ns; /* of the bars */
};

static void
outage_put_cell(struct buf *out, int64_t ns, const char *url)
{
    buf_puts(out, "<td class=\"n\">");
    if (url != NULL)
        html_put(out, "<a href=\"", url, "\">");
    outage_put_seconds(out, ns);
    buf_printf(out, "%s%s</td>", ns > 0 ? "" : "\u2013",
               url == NULL ? "" : "</a>");
}

static void
outage_put_row(struct buf *out, const struct outage_row *row,
               const struct outage_columns *columns, const char *url)
{
    html_put(out, "<tr><th scope=\"row\">", row->class,
             row->starved > 0 ? " *</th>" : "</th>");
    buf_printf(
        out, "<td class=\"n\">%" PRId64 "</td><td class=\"n\">%" PRId64 "</td>",
        row->faults, row->outages);
    outage_put_cell(out, row->median_ns, NULL);
    outage_put_cell(out, row->worst_ns, url);
    if (columns->usual)
        outage_put_cell(out, row->usual_ns, NULL);
    if (columns->limit)
        outage_put_cell(out, row->limit_ns, NULL);
    buf_printf(out,
               "<td><svg class=\"range\" aria-hidden=\"true\"><rect "
               "width=\"%.1f%%\" height=\"100%%\"/><rect width=\"%.1f%%\" "
               "height=\"100%%\"/></svg>",
               100 * (double)row->worst_ns / (double)columns->scale_ns,
               100 * (double)row->median_ns / (double)columns->scale_ns);
    if (row->over_limit)
        buf_puts(out, " <span class=\"tag violated\">over the limit</span>");
    if (row->risen)
        buf_puts(out, " <span class=\"tag\">risen</span>");
    buf_puts(out, "</td></tr>\n");
}

void
outage_table_html(struct buf *out, const struct outage_table *t,
                  const struct texts *urls)
{
    struct outage_columns columns = {.scale_ns = 1};
    int64_t starved = 0;

    if (t->count == 0)
        return;
    FOR_EACH (row, *t) {
        starved += row->starved;
        columns.usual |= row->usual_ns > 0;
        columns.limit |= row->limit_ns > 0;
        columns.scale_ns = MAX(columns.scale_ns, row->worst_ns);
    }
    buf_printf(out,
               "<div class=\"scroll\" tabindex=\"0\" role=\"region\" "
               "aria-label=\"time without service by class\"><table "
               "id=\"classes\" class=\"figures\"><thead><tr><th>class</th><th "
               "class=\"n\">faults</th><th class=\"n\">outages</th><th "
               "class=\"n\">median</th><th class=\"n\">worst</th>%s%s<td></td>"
               "</tr></thead><tbody>\n",
               columns.usual ? "<th class=\"n\">usual median</th>" : "",
               columns.limit ? "<th class=\"n\">limit</th>" : "");
    FOR_EACH (row, *t) {
        const struct named_text *url =
            urls == NULL ? NULL : DICT_GET(*urls, row->class);

        outage_put_row(out, row, &columns, url == NULL ? NULL : url->text);
    }
    buf_puts(out, "</tbody></table></div>\n<p class=\"dim note\">" OUTAGE_LEGEND
                  " The dark bar is the median.");
    if (starved > 0)
        buf_printf(out, " *\u00a0The host was starved in %" PRId64 " outage%s.",
                   starved, starved == 1 ? "" : "s");
    buf_puts(out, "</p>\n");
}

void
outage_table_section(struct buf *out, const struct outage_table *t,
                     const struct texts *urls)
{
    if (t->count > 0)
        buf_puts(out, "<h2 class=\"near\">Time without service</h2>\n");
    outage_table_html(out, t, urls);
}
