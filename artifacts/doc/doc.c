/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/doc/writer.h"
#include "artifacts/page/page.h"
#include "base/file.h"
#include "base/output.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"

#define DOC_SENTENCE_MAX 400

struct doc *
doc_new(void)
{
    struct doc *d = xcalloc(1, sizeof(*d));

    d->kind = DOC_SECTION;
    d->media = DOC_ALL;
    d->text.max = DOC_BYTES_MAX;
    return d;
}

void
doc_free_p(struct doc **p)
{
    struct doc *d = TAKE(*p);

    if (d == NULL)
        return;
    FOR_EACH (part, d->parts)
        doc_free_p(&part);
    list_release(&d->parts.list);
    buf_release(&d->text);
    free(d->label);
    free(d->target);
    free(d->anchor);
    free(d->id);
    free(d->class);
    free(d->tooltip);
    free(d);
}

static struct doc *PRINTF_LIKE(3, 0)
    doc_append(struct doc *parent, enum doc_kind kind, const char *fmt,
               va_list ap)
{
    struct doc *d = LIST_ADD(parent->parts, doc_new());
    CLEANUP_FREE char *text = NULL;

    d->kind = kind;
    if (kind == DOC_FIGURE)
        d->media = DOC_PAGE;
    if (fmt == NULL)
        return d;
    if (vasprintf(&text, fmt, ap) < 0)
        arena_out_of_memory(0);
    buf_puts(&d->text, text);
    return d;
}

#define DOC_APPEND(d, parent, kind, fmt)                                       \
    do {                                                                       \
        va_list ap;                                                            \
                                                                               \
        va_start(ap, fmt);                                                     \
        (d) = doc_append(parent, kind, fmt, ap);                               \
        va_end(ap);                                                            \
    } while (0)

struct doc *
doc_add(struct doc *parent, enum doc_kind kind, const char *fmt, ...)
{
    struct doc *d;

    DOC_APPEND(d, parent, kind, fmt);
    return d;
}

struct doc *
doc_fact(struct doc *parent, const char *label, const char *fmt, ...)
{
    struct doc *d;

    DOC_APPEND(d, parent, DOC_FACT, fmt);
    string_set(&d->label, label);
    return d;
}

struct doc *
doc_item(struct doc *parent, const char *label, const char *fmt, ...)
{
    struct doc *d;

    DOC_APPEND(d, parent, DOC_ITEM, fmt);
    string_set(&d->label, label);
    return d;
}

struct doc *
doc_link(struct doc *parent, const char *target, const char *fmt, ...)
{
    struct doc *d;

    DOC_APPEND(d, parent, DOC_LINK, fmt);
    string_set(&d->target, target);
    return d;
}

struct doc *
doc_sentence(struct doc *root, const char *text, bool optional)
{
    struct doc *first =
        doc_weigh(doc_add(root, DOC_PARAGRAPH, NULL), 0, optional);
    size_t len = utf8_cut(text, strlen(text), DOC_SENTENCE_MAX);

    return doc_add(doc_mark(first, "decision", NULL), DOC_STRONG, "%.*s%s",
                   (int)len, text,
                   text[len] != '\0'                 ? " ..."
                   : len > 0 && text[len - 1] == '.' ? ""
                                                     : ".");
}

struct doc *
doc_path(struct doc *command, const char *path)
{
    CLEANUP_FREE char *near = path_from(".", path);
    struct doc *d = doc_add(command, DOC_PATH, NULL);

    text_shell_word(&d->text, near);
    string_set(&d->target, path);
    return d;
}

void
doc_output(struct doc *command, const char *dir)
{
    CLEANUP_FREE char *usual = realpath(output_directory(NULL), NULL);
    CLEANUP_FREE char *own = realpath(dir, NULL);

    doc_path(doc_only(doc_add(command, DOC_PLAIN, " --output "),
                      string_is(usual, own) ? DOC_PAGE : DOC_ALL),
             dir);
}

void
doc_output_of(struct doc *command, const char *campaign)
{
    CLEANUP_FREE char *above = xasprintf("%s/..", campaign);
    CLEANUP_FREE char *kind = realpath(above, NULL);
    CLEANUP_FREE char *output = xasprintf("%s/..", above);

    if (kind != NULL && (string_is(basename(kind), "gates") ||
                         string_is(basename(kind), "hunts")))
        doc_output(command, output);
}

void
doc_fold_rest(struct doc *section, const char *title)
{
    CLEANUP(doc_list_release)
    struct doc_list shown = doc_blocks(section, DOC_PAGE);
    size_t first = 0;
    struct doc *fold;

    if (shown.count < 2)
        return;
    while (section->parts.items[first] != shown.items[1])
        first++;
    fold = doc_add(section, DOC_FOLD, "%s", title);
    while (section->parts.items[first] != fold)
        LIST_ADD(fold->parts, list_remove(&section->parts.list, first));
}

static bool
doc_is_url(const char *text)
{
    return strncmp(text, "https://", 8) == 0 ||
           strncmp(text, "http://", 7) == 0;
}

void
doc_web_link(struct doc *parent, const char *text)
{
    doc_link(parent, doc_is_url(text) ? text : NULL, "%s", text);
}

void
doc_link_files(struct doc *parent, const char *dir, const char *const names[],
               size_t count)
{
    const char *comma = "";

    for (size_t i = 0; dir != NULL && i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, names[i]);

        if (!path_exists(path))
            continue;
        doc_add(parent, DOC_PLAIN, "%s", comma);
        doc_link(parent, path, "%s", names[i]);
        comma = ", ";
    }
}

void
doc_items(struct doc *parent, const char *label, const char *text)
{
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        doc_item(parent, label, "%.*s", (int)len, text);
    }
}

struct doc *
doc_table(struct doc *parent, const char *name, const char *titles)
{
    struct doc *table = doc_add(parent, DOC_TABLE, "%s", name);
    struct doc *head = doc_row(table);
    CLEANUP_FREE char *copy = xstrdup(titles);

    for (char *rest = copy; rest != NULL;) {
        const char *title = strsep(&rest, "|");
        bool is_right = title[0] == '>';

        doc_cell(head, "%s", title + is_right)->is_right = is_right;
    }
    return table;
}

struct doc *
doc_only(struct doc *d, unsigned media)
{
    d->media &= media;
    return d;
}

struct doc *
doc_weigh(struct doc *d, unsigned weight, bool optional)
{
    d->weight = weight;
    d->optional = optional;
    return d;
}

struct doc *
doc_mark(struct doc *d, const char *id, const char *class)
{
    string_set(&d->id, id);
    string_set(&d->class, class);
    return d;
}

int
doc_save(const struct doc *root, const char *dir, struct error *err)
{
    CLEANUP_FREE char *summary = xasprintf("%s/summary.md", dir);
    CLEANUP_FREE char *page = xasprintf("%s/" PAGE_FILE, dir);
    CLEANUP(buf_release) struct buf out = {.max = DOC_BYTES_MAX};

    doc_write_markdown(&out, root, &(struct doc_place){.dir = dir});
    if (file_write_atomic(summary, buf_text(&out), out.len, 0644, err) < 0)
        return -1;
    buf_reset(&out);
    doc_write_page(&out, root, &(struct doc_place){.dir = dir});
    return file_write_atomic(page, buf_text(&out), out.len, 0644, err);
}

/* ---- for the writers ---- */

static bool
doc_is_shown(const struct doc *d, enum doc_medium medium)
{
    bool needs_blocks = d->kind == DOC_SECTION || d->kind == DOC_FOLD;

    if ((d->media & medium) == 0)
        return false;
    if (d->text.len > 0 && !needs_blocks && d->kind != DOC_TABLE)
        return true;
    for (size_t i = d->kind == DOC_TABLE; i < d->parts.count; i++)
        if ((!needs_blocks || d->parts.items[i]->kind < DOC_PLAIN) &&
            doc_is_shown(d->parts.items[i], medium))
            return true;
    return false;
}

static struct doc_list
doc_parts(const struct doc *d, enum doc_medium medium, bool spans)
{
    struct doc_list shown = {0};

    FOR_EACH (part, d->parts)
        if ((part->kind >= DOC_PLAIN) == spans && doc_is_shown(part, medium))
            list_append(&shown.list, part);
    return shown;
}

struct doc_list
doc_spans(const struct doc *d, enum doc_medium medium)
{
    return doc_parts(d, medium, true);
}

struct doc_list
doc_blocks(const struct doc *d, enum doc_medium medium)
{
    return doc_parts(d, medium, false);
}

char *
doc_line(const struct doc *d, enum doc_medium medium)
{
    CLEANUP(doc_list_release) struct doc_list spans = doc_spans(d, medium);
    CLEANUP(buf_release) struct buf line = {.max = DOC_BYTES_MAX};
    CLEANUP_FREE char *text = xstrdup(buf_text(&d->text));

    for (char *c = text; (c = strpbrk(c, "\r\n")) != NULL;)
        *c = ' ';
    text_plain(&line, text, strlen(text));
    FOR_EACH (span, spans) {
        CLEANUP_FREE char *more = doc_line(span, medium);

        buf_puts(&line, more);
    }
    return xstrdup(buf_text(&line));
}

static const struct doc *
doc_cell_at(const struct doc *row, size_t column, enum doc_medium medium)
{
    static const struct doc empty = {.kind = DOC_CELL};

    return column < row->parts.count && row->parts.items[column]->media & medium
               ? row->parts.items[column]
               : &empty;
}

struct doc_grid
doc_grid(const struct doc *table, enum doc_medium medium)
{
    const struct doc *head = table->parts.items[0];
    CLEANUP_FREE size_t *kept = xcalloc(head->parts.count, sizeof(*kept));
    struct doc_grid g = {0};

    FOR_EACH (row, table->parts)
        if (row == head || doc_is_shown(row, medium))
            list_append(&g.rows.list, row);
    for (size_t c = 0; c < head->parts.count; c++) {
        bool has_value = false;

        for (size_t r = 1; r < g.rows.count && !has_value; r++)
            has_value =
                doc_is_shown(doc_cell_at(g.rows.items[r], c, medium), medium);
        if (has_value && head->parts.items[c]->media & medium)
            kept[g.columns++] = c;
    }
    g.cells = xcalloc(g.rows.count * g.columns + 1, sizeof(*g.cells));
    for (size_t i = 0; i < g.rows.count * g.columns; i++)
        g.cells[i] = doc_cell_at(g.rows.items[i / g.columns],
                                 kept[i % g.columns], medium);
    return g;
}

void
doc_grid_release(struct doc_grid *g)
{
    free(TAKE(g->cells));
    doc_list_release(&g->rows);
}

char *
doc_url(const struct doc *link, const struct doc_place *place)
{
    struct buf url = {.max = DOC_BYTES_MAX};
    const char *to = link->target;
    CLEANUP_FREE char *path = NULL;

    if (link->kind == DOC_PATH)
        return NULL;
    if (to != NULL && doc_is_url(to)) {
        text_url(&url, to, ":/?#&=%+@,;!$");
    } else if (to != NULL) {
        path = place->url != NULL ? place->url(place->ctx, to)
                                  : path_between(place->dir, to);
        if (path == NULL)
            return NULL;
        if (place->url != NULL)
            buf_puts(&url, path);
        else
            text_url(&url, path, "/");
    }
    if (link->anchor != NULL) {
        buf_puts(&url, "#");
        text_url(&url, link->anchor, "=&");
    }
    return url.len == 0 ? NULL : buf_take(&url);
}
