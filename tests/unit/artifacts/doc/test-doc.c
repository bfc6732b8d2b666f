/* SPDX-License-Identifier: Apache-2.0 */
/* The writers of a report show the same content, and keep all text as text. */
#include "config.h"

#include <string.h>

#include "artifacts/doc/doc.h"
#include "tests/lib/tap.h"

struct written {
    struct buf text, markdown, html;
};

static void
written_release(struct written *w)
{
    buf_release(&w->text);
    buf_release(&w->markdown);
    buf_release(&w->html);
}

static struct written
write_all(const struct doc *d, size_t width)
{
    const struct buf empty = {.max = DOC_BYTES_MAX};
    const struct doc_place place = {.dir = "/usr"};
    struct written w = {empty, empty, empty};

    doc_write_text(&w.text, d, (struct doc_layout){DOC_LOG, width, 8});
    doc_write_markdown(&w.markdown, d, &place);
    doc_write_html(&w.html, d, &place);
    return w;
}

#define REPORT(d) CLEANUP(doc_free_p) struct doc *d = doc_new()
#define WRITTEN(w) CLEANUP(written_release) struct written w = {0}
#define HAS(buf, part) CHECK(strstr(buf_text(&(buf)), part) != NULL)
#define IS(buf, whole) CHECK(strcmp(buf_text(&(buf)), whole) == 0)

static void
test_one_content(void)
{
    REPORT(d);
    WRITTEN(w);
    struct doc *s = doc_add(d, DOC_SECTION, "Next");
    struct doc *f = doc_fact(s, "shrink", NULL);

    buf_puts(&d->text, "Title");
    doc_add(f, DOC_COMMAND, "ordeal shrink x");
    doc_add(f, DOC_PARAGRAPH, "takes long");
    doc_link(doc_item(s, "see", NULL), "/usr/bin", "there");
    doc_link(doc_item(s, "see", NULL), "/no/such/file", "gone");
    doc_only(doc_add(d, DOC_PARAGRAPH, "last"), DOC_TEXT);
    w = write_all(d, 0);
    IS(w.text, "shrink  ordeal shrink x\n        takes long\nsee     there\n"
               "see     gone\nlast\n");
    IS(w.markdown, "# Title\n\n## Next\n\n- **shrink** `ordeal shrink x`\n\n"
                   "  takes long\n\n- [there](bin)\n- gone\n");
    HAS(w.html, "<h1>Title</h1>\n<h2>Next</h2>\n<dl>\n<dt>shrink</dt>");
    HAS(w.html, "<li><a href=\"bin\">there</a></li>\n<li>gone</li>\n</ul>");
    CHECK(strstr(w.html.data, "last") == NULL);
}

static void
test_empty_parts_vanish(void)
{
    REPORT(d);
    WRITTEN(w);
    struct doc *s = doc_add(d, DOC_SECTION, "Nothing");
    struct doc *row = doc_row(doc_table(d, "t", "a|b|>c"));

    doc_fact(s, "label", "%s", "");
    doc_table(s, "none", "x|y");
    doc_add(s, DOC_FOLD, "more");
    doc_cell(row, "long");
    doc_cell(row, NULL);
    doc_cell(row, "12");
    w = write_all(d, 0);
    IS(w.text, "a      c\nlong  12\n");
    IS(w.markdown, "| a | c |\n|---|--:|\n| long | 12 |\n");
    CHECK(strstr(w.html.data, "Nothing") == NULL);
}

static void
test_wide_table_continues(void)
{
    REPORT(d);
    WRITTEN(w);
    struct doc *row = doc_row(doc_table(d, "t", "name|first|second|third"));

    for (int i = 0; i < 4; i++)
        doc_cell(row, "%d", i);
    w = write_all(d, 20);
    IS(w.text, "name  first  second\n0     1      2\nname  third\n0     3\n");
}

static void
test_text_stays_text(void)
{
    const char *text = "# <x>\"|`\n```\n\033[2J";
    REPORT(d);
    WRITTEN(w);

    for (enum doc_kind kind = DOC_SECTION; kind <= DOC_LINES; kind++) {
        struct doc *block = doc_mark(doc_add(d, kind, "%s", text), text, text);

        doc_fact(block, text, "%s", text);
        for (enum doc_kind span = DOC_PLAIN; span <= DOC_LINK; span++)
            doc_add(block, span, "%s", text);
    }
    doc_add(doc_cell(doc_row(doc_table(d, text, "a")), NULL), DOC_CODE, "a|`");
    doc_link(doc_item(d, "", NULL), "javascript:alert(1)", "script");
    doc_link(doc_item(d, "", NULL), "https://a.example/x) \"", "web");
    w = write_all(d, 0);
    CHECK(strchr(w.text.data, '\033') == NULL);
    CHECK(strchr(w.markdown.data, '\033') == NULL);
    CHECK(strstr(w.html.data, "<x>") == NULL);
    CHECK(strstr(w.html.data, "javascript") == NULL);
    HAS(w.markdown, "\n\\# &lt;x>");
    HAS(w.markdown, "\n````\n# <x>\"|`\n```\n");
    HAS(w.markdown, "| `` a\\|` `` |");
    HAS(w.markdown, "[web](https://a.example/x%29%20%22)");
}

int
main(void)
{
    RUN(test_one_content);
    RUN(test_empty_parts_vanish);
    RUN(test_wide_table_continues);
    RUN(test_text_stays_text);
    return tap_done();
}
