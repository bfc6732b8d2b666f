/* SPDX-License-Identifier: Apache-2.0 */
/* A report for a terminal or a pipe: lines that hang below their labels. */
#include "config.h"

#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "artifacts/doc/writer.h"
#include "artifacts/glance.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "base/text/utf8.h"

#define TEXT_CARD_INDENT 2
#define TEXT_COLUMN_GAP 2

struct text_writer {
    struct buf *out;
    struct doc_layout layout;
    size_t column;       /* after a label that waits for its line; else 0 */
    size_t commands_end; /* in 'out'; a screen cuts no command in half */
};

static void
text_put_line(struct text_writer *w, size_t margin, const char *line,
              size_t len)
{
    buf_printf(w->out, "%*s", (int)(margin - MIN(margin, w->column)), "");
    text_plain(w->out, line, len);
    buf_puts(w->out, "\n");
    w->column = 0;
}

static size_t
text_count_columns(const char *text)
{
    size_t count = 0;

    for (; *text != '\0'; text++)
        count += !utf8_continues(*text);
    return count;
}

/* Writes the first column, and those from 'first' up to 'end'. */
static void
text_put_columns(struct text_writer *w, const struct doc_grid *g,
                 const size_t *widths, size_t first, size_t end, size_t margin)
{
    for (size_t r = 0; r < g->rows.count; r++) {
        CLEANUP(buf_release) struct buf line = {.max = DOC_BYTES_MAX};

        for (size_t c = 0; c < end; c = MAX(c + 1, first)) {
            CLEANUP_FREE char *text =
                doc_line(g->cells[r * g->columns + c], w->layout.medium);
            int pad = (int)(widths[c] - text_count_columns(text));
            int before = g->cells[c]->is_right ? pad : 0;

            buf_printf(&line, "%*s%s%*s", before, "", text,
                       pad - before + TEXT_COLUMN_GAP, "");
        }
        while (line.len > 0 && line.data[line.len - 1] == ' ')
            line.len--;
        text_put_line(w, margin, buf_text(&line), line.len);
    }
}

/* A table that is wider than the terminal continues below. */
static void
text_put_table(struct text_writer *w, const struct doc *table, size_t margin)
{
    CLEANUP(doc_grid_release)
    struct doc_grid g = doc_grid(table, w->layout.medium);
    CLEANUP_FREE size_t *widths = xcalloc(g.columns + 1, sizeof(*widths));
    size_t room = w->layout.width ?: SIZE_MAX, end = 1;

    if (g.columns == 0)
        return;
    for (size_t i = 0; i < g.rows.count * g.columns; i++) {
        CLEANUP_FREE char *text = doc_line(g.cells[i], w->layout.medium);

        widths[i % g.columns] =
            MAX(widths[i % g.columns], text_count_columns(text));
    }
    do {
        size_t first = end, used = margin + widths[0];

        while (
            end < g.columns &&
            ((used += TEXT_COLUMN_GAP + widths[end]) <= room || end == first))
            end++;
        text_put_columns(w, &g, widths, first, end, margin);
    } while (end < g.columns);
}

static void
text_put_block(struct text_writer *w, const struct doc *d, size_t margin)
{
    CLEANUP(doc_list_release)
    struct doc_list blocks = doc_blocks(d, w->layout.medium);
    CLEANUP(doc_list_release)
    struct doc_list spans = doc_spans(d, w->layout.medium);
    CLEANUP_FREE char *line = doc_line(d, w->layout.medium);

    if (d->kind == DOC_TABLE) {
        text_put_table(w, d, margin);
        return;
    }
    if (d->label != NULL) {
        size_t start = w->out->len;

        buf_printf(w->out, "%*s", (int)(margin - MIN(margin, w->column)), "");
        text_plain(w->out, d->label, strlen(d->label));
        buf_puts(w->out, " ");
        w->column += w->out->len - start;
        margin += w->layout.indent;
    }
    if (d->kind == DOC_LINES)
        for (const char *p = buf_text(&d->text); *p != '\0'; p += *p == '\n') {
            text_put_line(w, margin, p, strcspn(p, "\n"));
            p += strcspn(p, "\n");
        }
    else if (d->kind != DOC_SECTION && line[0] != '\0')
        text_put_line(w, margin, line, strlen(line));
    FOR_EACH (span, spans)
        if (span->kind == DOC_COMMAND)
            w->commands_end = w->out->len;
    FOR_EACH (block, blocks)
        text_put_block(w, block,
                       margin + (d->kind == DOC_CARD ? TEXT_CARD_INDENT : 0));
}

struct doc_layout
doc_layout_of_stdout(size_t indent)
{
    size_t width = terminal_columns(STDOUT_FILENO);

    return (struct doc_layout){
        .medium = width > 0 && !terminal_is_verbose() ? DOC_SCREEN : DOC_LOG,
        .width = width,
        .indent = indent};
}

void
doc_write_text(struct buf *out, const struct doc *root,
               struct doc_layout layout)
{
    CLEANUP(doc_list_release)
    struct doc_list blocks = doc_blocks(root, layout.medium);
    CLEANUP_FREE struct glance_part *parts =
        xcalloc(blocks.count + 1, sizeof(*parts));
    bool is_fitted = layout.medium == DOC_SCREEN || root->is_brief;

    for (size_t i = 0; i < blocks.count; i++) {
        const struct doc *block = blocks.items[i];
        struct text_writer w = {.out = &parts[i].text, .layout = layout};

        parts[i] = (struct glance_part){.text.max = DOC_BYTES_MAX,
                                        .weight = block->weight,
                                        .optional = block->optional,
                                        .rest_label = block->rest_label};
        text_put_block(&w, block, 0);
        parts[i].whole_len = block->whole ? w.out->len : w.commands_end;
    }
    if (is_fitted)
        glance_fit(
            out, parts, blocks.count,
            (struct glance_space){layout.width, layout.indent, root->is_brief});
    for (size_t i = 0; i < blocks.count; i++) {
        const char *text = buf_text(&parts[i].text);
        CLEANUP_FREE char *wrapped = NULL;

        if (!is_fitted && layout.width > 0)
            wrapped = terminal_wrapped(text, layout.width, layout.indent);
        if (!is_fitted)
            buf_puts(out, wrapped ?: text);
        buf_release(&parts[i].text);
    }
}
