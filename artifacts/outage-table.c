/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/outage-table.h"

#define OUTAGE_LEGEND                                                          \
    "Median and worst are of each fault's longest outage. It counts up to "    \
    "the next fault or the end of the load, so it may have lasted longer. If " \
    "faults hit at least half of the nodes, it counts from when the heal "     \
    "gives them back, so their start-up is part of it."

#define SCHEMA_OF struct outage_row
const struct schema outage_row_schema = SCHEMA(
    MEMBER(class, .never_null = true), MEMBER(faults), MEMBER(outages),
    MEMBER(starved), MEMBER(median_ns), MEMBER(worst_ns),
    MEMBER_SPARSE(worst_row), MEMBER_SPARSE(limit_ns), MEMBER_SPARSE(usual_ns),
    MEMBER_SPARSE(over_limit), MEMBER_SPARSE(risen), MEMBER_SPARSE(unfinished));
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
    FOR_EACH (time, c->times) {
        row->starved += time->starved;
        row->unfinished |= time->unfinished;
    }
    return row;
}

void
outage_table_release(struct outage_table *t)
{
    schema_release(&table_schema, t);
    *t = (struct outage_table){0};
}

/* Its cell stays empty for 0. */
static void
outage_add_time(struct doc *row, int64_t ns, bool at_least, const char *page)
{
    struct doc *link = doc_link(doc_cell(row, NULL), page, NULL);

    if (ns > 0)
        buf_printf(&link->text, "%s%.1f s", at_least ? "at least " : "",
                   (double)ns / 1e9);
}

static void
outage_add_row(struct doc *table, const struct outage_row *o, int64_t scale_ns,
               const char *page)
{
    struct doc *row = doc_row(table), *cell;

    doc_cell(row, "%s", o->class);
    doc_cell(row, "%" PRId64, o->faults);
    doc_cell(row, "%" PRId64, o->outages);
    doc_cell(row, "%.0" PRId64, o->starved);
    outage_add_time(row, o->median_ns, o->unfinished && o->outages == 1, NULL);
    outage_add_time(row, o->worst_ns, o->unfinished, page);
    outage_add_time(row, o->usual_ns, false, NULL);
    outage_add_time(row, o->limit_ns, false, NULL);
    cell = doc_cell(row, NULL);
    if (o->over_limit)
        doc_mark(doc_add(cell, DOC_TAG, "over the limit"), NULL, "violated");
    if (o->risen)
        doc_add(cell, DOC_TAG, "%srisen", o->over_limit ? " " : "");
    doc_add(cell, DOC_FIGURE,
            "<svg class=\"range\" aria-hidden=\"true\"><rect width=\"%.1f%%\" "
            "height=\"100%%\"/><rect width=\"%.1f%%\" height=\"100%%\"/></svg>",
            100 * (double)o->worst_ns / (double)scale_ns,
            100 * (double)o->median_ns / (double)scale_ns);
}

static void
outage_put_brief(struct buf *line, const struct outage_row *o)
{
    buf_printf(line, "%s%s ", line->len == 0 ? "median/worst: " : ", ",
               o->class);
    if (!o->unfinished || o->outages > 1)
        buf_printf(line, "%.1f/", (double)o->median_ns / 1e9);
    buf_printf(line, "%s%.1f s", o->unfinished ? "at least " : "",
               (double)o->worst_ns / 1e9);
    if (o->risen)
        buf_printf(line, " (usually %.1f s)", (double)o->usual_ns / 1e9);
    else if (o->starved > 0)
        buf_puts(line, " (starved host)");
}

void
outage_report(struct doc *parent, const struct outage_table *t,
              const struct texts *pages)
{
    struct doc *brief = doc_only(doc_fact(parent, "outages", NULL), DOC_TEXT);
    struct doc *files = doc_only(doc_add(parent, DOC_SECTION, NULL), DOC_FILES);
    struct doc *table = doc_table(files, "time without service by class",
                                  "class|>faults|>with an outage|>on a starved "
                                  "host|>median|>worst|>usual "
                                  "median|>limit|");
    int64_t scale_ns = 1;

    doc_mark(table, "classes", "figures");
    FOR_EACH (o, *t)
        scale_ns = MAX(scale_ns, o->worst_ns);
    FOR_EACH (o, *t) {
        const struct named_text *page =
            pages == NULL ? NULL : DICT_GET(*pages, o->class);

        outage_add_row(table, o, scale_ns, page == NULL ? NULL : page->text);
        if (o->outages > 0)
            outage_put_brief(&brief->text, o);
    }
    if (t->count > 0)
        doc_only(doc_add(doc_mark(doc_add(files, DOC_PARAGRAPH, OUTAGE_LEGEND),
                                  NULL, "dim note"),
                         DOC_PLAIN, " The dark bar is the median."),
                 DOC_PAGE);
}
