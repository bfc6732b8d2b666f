/* SPDX-License-Identifier: Apache-2.0 */
/* A report in GitHub's Markdown. */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "artifacts/doc/writer.h"
#include "base/text/quote.h"

struct markdown {
    struct buf *out;
    const struct doc_place *place;
    int level;     /* of the next heading */
    int margin;    /* within lists */
    bool in_table; /* a bar ends a cell, even in code */
    bool in_list;  /* the last block was an item */
    bool begun;
};

/* Code ends at a run of backticks as long as the one that began it. */
static void
markdown_put_fence(struct buf *out, const char *code, size_t least)
{
    for (const char *p = code; (p = strchr(p, '`')) != NULL;
         p += strspn(p, "`"))
        least = MAX(least, strspn(p, "`") + 1);
    while (least-- > 0)
        buf_puts(out, "`");
}

static void
markdown_put_code(struct markdown *m, const struct doc *span)
{
    CLEANUP_FREE char *code = doc_line(span, DOC_MARKDOWN);
    const char *pad = strchr(code, '`') == NULL ? "" : " ";

    markdown_put_fence(m->out, code, 1);
    buf_puts(m->out, pad);
    for (const char *p = code; *p != '\0'; p++) {
        buf_puts(m->out, m->in_table && *p == '|' ? "\\" : "");
        buf_append(m->out, p, 1);
    }
    buf_puts(m->out, pad);
    markdown_put_fence(m->out, code, 1);
}

static void
markdown_put_line(struct markdown *m, const struct doc *d)
{
    CLEANUP(doc_list_release)
    struct doc_list spans = doc_spans(d, DOC_MARKDOWN);

    text_markdown(m->out, buf_text(&d->text));
    FOR_EACH (span, spans) {
        CLEANUP_FREE char *url =
            span->target == NULL ? NULL : doc_url(span, m->place);
        const char *stars = span->kind == DOC_STRONG ? "**" : "";

        if (span->kind == DOC_CODE || span->kind == DOC_COMMAND) {
            markdown_put_code(m, span);
            continue;
        }
        buf_puts(m->out, url == NULL ? stars : "[");
        markdown_put_line(m, span);
        if (url != NULL)
            buf_printf(m->out, "](%s)", url);
        buf_puts(m->out, stars);
    }
}

/* Blocks have an empty line between them; the items of a list have none. */
static void
markdown_begin(struct markdown *m, bool is_item)
{
    buf_printf(m->out, "%s%*s",
               m->begun && !(is_item && m->in_list) ? "\n" : "", m->margin, "");
    m->begun = true;
    m->in_list = is_item;
}

static void
markdown_put_cell(struct markdown *m, const struct doc *cell)
{
    CLEANUP(doc_list_release)
    struct doc_list blocks = doc_blocks(cell, DOC_MARKDOWN);
    size_t start = m->out->len;

    markdown_put_line(m, cell);
    FOR_EACH (block, blocks) {
        buf_puts(m->out, m->out->len > start ? "<br>" : "");
        markdown_put_line(m, block);
    }
}

static void
markdown_put_table(struct markdown *m, const struct doc *table)
{
    CLEANUP(doc_grid_release) struct doc_grid g = doc_grid(table, DOC_MARKDOWN);

    markdown_begin(m, false);
    m->in_table = true;
    for (size_t r = 0; r < g.rows.count; r++) {
        buf_printf(m->out, "%*s|", r == 0 ? 0 : m->margin, "");
        for (size_t c = 0; c < g.columns; c++) {
            buf_puts(m->out, " ");
            markdown_put_cell(m, g.cells[r * g.columns + c]);
            buf_puts(m->out, " |");
        }
        if (r == 0)
            buf_printf(m->out, "\n%*s|", m->margin, "");
        for (size_t c = 0; r == 0 && c < g.columns; c++)
            buf_puts(m->out, g.cells[c]->is_right ? "--:|" : "---|");
        buf_puts(m->out, "\n");
    }
    m->in_table = false;
}

static void
markdown_put_lines(struct markdown *m, const char *text)
{
    markdown_begin(m, false);
    markdown_put_fence(m->out, text, 3);
    for (const char *p = text; *p != '\0'; p += *p == '\n') {
        buf_printf(m->out, "\n%*s", m->margin, "");
        text_plain(m->out, p, strcspn(p, "\n"));
        p += strcspn(p, "\n");
    }
    buf_printf(m->out, "\n%*s", m->margin, "");
    markdown_put_fence(m->out, text, 3);
    buf_puts(m->out, "\n");
}

/* Writes what comes before the line of a block, and that line. */
static void
markdown_put_head(struct markdown *m, const struct doc *d, const char *line)
{
    bool is_item = d->kind == DOC_FACT || d->kind == DOC_ITEM;

    markdown_begin(m, is_item);
    buf_puts(m->out, is_item ? "- " : "");
    if (d->kind == DOC_FOLD) {
        buf_puts(m->out, "<details><summary>");
        text_xml(m->out, line);
        buf_puts(m->out, "</summary>\n");
        return;
    }
    if (d->kind == DOC_SECTION || d->kind == DOC_CARD) {
        buf_printf(m->out, "%.*s ", m->level, "######");
    } else if (d->kind == DOC_FACT && d->label != NULL && d->label[0] != '\0') {
        buf_puts(m->out, "**");
        text_markdown(m->out, d->label);
        buf_puts(m->out, line[0] == '\0' ? "**" : "** ");
    } else if (d->text.len > 0 && strchr("#>-+=~", d->text.data[0]) != NULL) {
        buf_puts(m->out, "\\");
    }
    markdown_put_line(m, d);
    buf_puts(m->out, "\n");
}

static void
markdown_put_block(struct markdown *m, const struct doc *d)
{
    CLEANUP(doc_list_release)
    struct doc_list blocks = doc_blocks(d, DOC_MARKDOWN);
    CLEANUP_FREE char *line = doc_line(d, DOC_MARKDOWN);
    int margin = m->margin, level = m->level;
    bool is_item = d->kind == DOC_FACT || d->kind == DOC_ITEM;

    if (d->kind == DOC_TABLE) {
        markdown_put_table(m, d);
        return;
    }
    if (d->kind == DOC_LINES)
        markdown_put_lines(m, buf_text(&d->text));
    else if (line[0] != '\0' || is_item)
        markdown_put_head(m, d, line);
    if (d->kind == DOC_SECTION || d->kind == DOC_CARD)
        m->level += line[0] != '\0' || level == 1;
    m->margin += is_item ? 2 : 0;
    FOR_EACH (block, blocks)
        markdown_put_block(m, block);
    m->margin = margin;
    m->level = level;
    if (d->kind == DOC_FOLD) {
        markdown_begin(m, false);
        buf_puts(m->out, "</details>\n");
    }
}

void
doc_write_markdown(struct buf *out, const struct doc *root,
                   const struct doc_place *place)
{
    markdown_put_block(
        &(struct markdown){
            .out = out, .place = place, .level = 1, .begun = out->len > 0},
        root);
}
