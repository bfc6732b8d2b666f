/* SPDX-License-Identifier: Apache-2.0 */
/* A report in HTML, for the style of artifacts/page/page.css. */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "artifacts/doc/writer.h"
#include "artifacts/page/html.h"
#include "base/paths.h"
#include "base/text/quote.h"

/* commands.js gives it its effect, and page.css its word. */
#define HTML_COPY                                                              \
    "<button class=\"copy\" aria-label=\"copy the command\"></button>"

struct html_writer {
    struct buf *out;
    const struct doc_place *place;
    int level; /* of the next heading */
};

/* Leaves the tag open for further attributes. 'class' may be NULL. */
static void
html_open(struct buf *out, const char *tag, const struct doc *d,
          const char *class)
{
    buf_printf(out, "<%s", tag);
    if (d->id != NULL)
        html_put(out, " id=\"", d->id, "\"");
    if (class != NULL || d->class != NULL) {
        html_put(out, " class=\"", class ?: "",
                 class != NULL && d->class != NULL ? " " : "");
        html_put(out, "", d->class ?: "", "\"");
    }
    if (d->tooltip != NULL && d->tooltip[0] != '\0')
        html_put(out, " title=\"", d->tooltip, "\"");
}

static void html_put_span(struct html_writer *w, const struct doc *span);

static void
html_put_line(struct html_writer *w, const struct doc *d)
{
    CLEANUP(doc_list_release) struct doc_list spans = doc_spans(d, DOC_PAGE);

    text_xml(w->out, buf_text(&d->text));
    FOR_EACH (span, spans)
        html_put_span(w, span);
}

static void
html_put_element(struct html_writer *w, const char *tag, const struct doc *d,
                 const char *class)
{
    html_open(w->out, tag, d, class);
    buf_puts(w->out, ">");
    html_put_line(w, d);
    buf_printf(w->out, "</%s>", tag);
}

/* A server knows where the file is. A page on disk leaves that to its script.
 */
static void
html_put_path(struct html_writer *w, const struct doc *span)
{
    const char *dir = w->place->dir;
    CLEANUP_FREE char *path = dir == NULL ? realpath(span->target, NULL)
                                          : path_between(dir, span->target);
    CLEANUP(buf_release) struct buf word = {.max = DOC_BYTES_MAX};

    if (path == NULL) {
        html_put_line(w, span);
    } else if (dir == NULL) {
        text_shell_word(&word, path);
        text_xml(w->out, buf_text(&word));
    } else {
        text_url(&word, path, "/");
        html_put(w->out, "<span data-path=\"", buf_text(&word), "\">");
        html_put(w->out, "", buf_text(&span->text), "</span>");
    }
}

static void
html_put_span(struct html_writer *w, const struct doc *span)
{
    static const struct {
        const char *tag, *class;
    } elements[DOC_LINK + 1] = {[DOC_STRONG] = {"b", NULL},
                                [DOC_DIM] = {"span", "dim"},
                                [DOC_CODE] = {"code", NULL},
                                [DOC_COMMAND] = {"code", "command"}};
    CLEANUP_FREE char *url = doc_url(span, w->place);
    CLEANUP_FREE char *class = NULL;

    if (url != NULL) {
        html_open(w->out, "a", span, NULL);
        html_put(w->out, " href=\"", url, "\">");
        html_put_line(w, span);
        buf_puts(w->out, "</a>");
    } else if (span->kind == DOC_PATH) {
        html_put_path(w, span);
    } else if (span->kind == DOC_TAG) {
        class = xasprintf("tag %s", buf_text(&span->text));
        html_put_element(w, "span", span, class);
    } else if (elements[span->kind].tag != NULL) {
        html_put_element(w, elements[span->kind].tag, span,
                         elements[span->kind].class);
        buf_puts(w->out, span->kind == DOC_COMMAND ? HTML_COPY : "");
    } else if (span->id != NULL || span->class != NULL) {
        html_put_element(w, "span", span, NULL);
    } else {
        html_put_line(w, span);
    }
}

static void html_put_blocks(struct html_writer *w, const struct doc *d);

/* Writes an element that has the node's line, and then its blocks. */
static void
html_put_whole(struct html_writer *w, const char *tag, const struct doc *d,
               const char *class)
{
    html_open(w->out, tag, d, class);
    buf_puts(w->out, ">");
    html_put_line(w, d);
    html_put_blocks(w, d);
    buf_printf(w->out, "</%s>", tag);
}

static void
html_put_table(struct html_writer *w, const struct doc *table)
{
    CLEANUP(doc_grid_release) struct doc_grid g = doc_grid(table, DOC_PAGE);

    html_put(w->out,
             "<div class=\"scroll\" tabindex=\"0\" role=\"region\" "
             "aria-label=\"",
             buf_text(&table->text), "\">");
    html_open(w->out, "table", table, NULL);
    buf_puts(w->out, "><thead>");
    for (size_t r = 0; r < g.rows.count; r++) {
        html_open(w->out, "tr", g.rows.items[r], NULL);
        buf_puts(w->out, ">");
        for (size_t c = 0; c < g.columns; c++) {
            const struct doc *cell = g.cells[r * g.columns + c];

            html_put_whole(w, r == 0 && cell->text.len > 0 ? "th" : "td", cell,
                           g.cells[c]->is_right ? "n right" : NULL);
        }
        buf_puts(w->out, r == 0 ? "</tr></thead><tbody>\n" : "</tr>\n");
    }
    buf_puts(w->out, "</tbody></table></div>");
}

static void
html_put_section(struct html_writer *w, const struct doc *d)
{
    CLEANUP_FREE char *line = doc_line(d, DOC_PAGE);
    CLEANUP_FREE char *tag = xasprintf("h%d", MIN(w->level, 6));
    struct html_writer inner = *w;

    if (line[0] != '\0') {
        html_put_element(w, tag, d, NULL);
        buf_puts(w->out, "\n");
    } else if (d->id != NULL || d->class != NULL) {
        html_put_whole(w, "div", d, NULL);
        return;
    }
    inner.level += line[0] != '\0' || w->level == 1;
    html_put_blocks(&inner, d);
}

static void
html_put_block(struct html_writer *w, const struct doc *d)
{
    switch (d->kind) {
    case DOC_FOLD:
        html_open(w->out, "details", d, NULL);
        buf_puts(w->out, "><summary>");
        html_put_line(w, d);
        buf_puts(w->out, "</summary>");
        html_put_blocks(w, d);
        buf_puts(w->out, "</details>");
        break;
    case DOC_PARAGRAPH:
        html_put_element(w, "p", d, NULL);
        html_put_blocks(w, d);
        break;
    case DOC_FACT:
        html_put(w->out, "<dt>", d->label ?: "", "</dt>");
        html_put_whole(w, "dd", d, NULL);
        break;
    case DOC_ITEM:
        html_put_whole(w, "li", d, NULL);
        break;
    case DOC_LINES:
        html_open(w->out, "pre", d, NULL);
        html_put(w->out, " tabindex=\"0\">", buf_text(&d->text), "</pre>");
        buf_puts(w->out, string_is(d->class, "command") ? HTML_COPY : "");
        break;
    case DOC_TABLE:
        html_put_table(w, d);
        break;
    case DOC_FIGURE:
        buf_puts(w->out, buf_text(&d->text));
        break;
    default:
        html_put_section(w, d);
    }
}

/* Facts or items that follow each other share a list. */
static void
html_put_blocks(struct html_writer *w, const struct doc *d)
{
    CLEANUP(doc_list_release) struct doc_list blocks = doc_blocks(d, DOC_PAGE);

    for (size_t i = 0; i < blocks.count; i++) {
        enum doc_kind kind = blocks.items[i]->kind;
        const char *list = kind == DOC_FACT   ? "dl"
                           : kind == DOC_ITEM ? "ul"
                                              : NULL;

        if (list != NULL && (i == 0 || blocks.items[i - 1]->kind != kind))
            buf_printf(w->out, "<%s%s>\n", list,
                       d->kind == DOC_CARD ? " class=\"card\"" : "");
        html_put_block(w, blocks.items[i]);
        buf_puts(w->out, "\n");
        if (list != NULL &&
            (i + 1 == blocks.count || blocks.items[i + 1]->kind != kind))
            buf_printf(w->out, "</%s>\n", list);
    }
}

void
doc_write_html(struct buf *out, const struct doc *root,
               const struct doc_place *place)
{
    html_put_section(&(struct html_writer){out, place, 1}, root);
}

void
doc_write_page(struct buf *out, const struct doc *root,
               const struct doc_place *place)
{
    CLEANUP_FREE char *title = doc_line(root, DOC_PAGE);

    html_begin(out, title);
    doc_write_html(out, root, place);
    buf_puts(out, HTML_END);
}
