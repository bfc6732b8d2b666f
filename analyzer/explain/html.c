/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The page: one file, no script, nothing fetched.  The three drawings are
 * switched by radio buttons and style alone.
 */
#include "config.h"

#include <stdio.h>

#include "analyzer/explain/explain.h"
#include "analyzer/explain/html.h"
#include "analyzer/explain/words.h"
#include "base/text/quote.h"

static const char part_timeline_head[] = {
#embed "timeline-head.html"
    , 0};
static const char part_html_css[] = {
#embed "html.css"
    , 0};

#define PAGE_EDGES_MAX 64u

/* ---- text from outside ---- */

void
page_call_words(struct page *page, uint32_t call)
{
    struct buf b;

    buf_init(&b, PAGE_WORDS_MAX);
    model_describe(page->c, call, &b);
    text_xml(page->out, buf_text(&b));
    if (b.truncated)
        buf_puts(page->out, " ...");
    buf_release(&b);
}

void
page_lines(struct page *page, uint32_t call)
{
    const struct calls *c = page->c;

    if (c->end_line[call] == 0)
        buf_printf(page->out, "%s %u, never answered", calls_unit(c),
                   c->line[call]);
    else
        buf_printf(page->out, "%ss %u to %u%s", calls_unit(c), c->line[call],
                   c->end_line[call],
                   c->complete[call] == CALL_OPEN ? ", outcome unknown" : "");
}

/* ---- sections ---- */

/* As a sentence: a headline begins with a word of ours, or with a value, which
 * is quoted or a number. */
static void
put_headline(struct page *page, const char *headline)
{
    char first[2] = {headline[0], '\0'};

    if (first[0] >= 'a' && first[0] <= 'z')
        first[0] = (char)(first[0] - 'a' + 'A');
    text_xml(page->out, first);
    if (first[0] != '\0')
        text_xml(page->out, headline + 1);
}

static void
put_head(struct page *page, const char *title)
{
    const struct check_result *r = page->r;
    const char *name = verdict_name(r->verdict);

    buf_puts(page->out, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta "
                        "charset=\"utf-8\">\n<meta name=\"viewport\" "
                        "content=\"width=device-width,initial-scale=1\">\n"
                        "<title>");
    text_xml(page->out, name);
    buf_puts(page->out, ": ");
    text_xml(page->out, title);
    buf_puts(page->out, "</title>\n<style>\n");
    buf_puts(page->out, part_html_css);
    buf_printf(page->out,
               "</style></head><body><main>\n<span class=\"verdict %s\">%s "
               "%s</span>\n<p class=\"file\">",
               name,
               r->verdict == VERDICT_VALID     ? "&#10003;"
               : r->verdict == VERDICT_INVALID ? "&#10007;"
                                               : "?",
               r->verdict == VERDICT_VALID     ? "VALID"
               : r->verdict == VERDICT_INVALID ? "INVALID"
                                               : "UNKNOWN");
    text_xml(page->out, title);
    buf_puts(page->out, "</p>\n<h1>");
    if (r->verdict == VERDICT_INVALID)
        put_headline(page, r->decision.headline);
    else if (r->verdict == VERDICT_UNKNOWN)
        put_headline(page, r->decision.reason);
    else
        buf_puts(page->out, "One order of the calls explains every answer");
    buf_puts(page->out, "</h1>\n");
}

static void
put_key(struct page *page)
{
    buf_puts(
        page->out,
        "<div class=\"key\"><span><svg width=\"34\" height=\"18\" "
        "aria-hidden=\"true\"><g class=\"bar firm\"><rect x=\"2\" y=\"2\" "
        "width=\"30\" height=\"14\" rx=\"1\"/><rect class=\"edge\" x=\"2\" "
        "y=\"2\" width=\"4\" height=\"14\"/></g></svg>contradicts</span>"
        "<span><svg width=\"34\" height=\"18\" aria-hidden=\"true\"><g "
        "class=\"bar context\"><rect x=\"2\" y=\"2\" width=\"30\" "
        "height=\"14\" rx=\"7\"/></g></svg>context</span><span><svg "
        "width=\"34\" height=\"18\" "
        "aria-hidden=\"true\"><g class=\"bar context\"><path d=\"M2 2H24L32 "
        "9L24 16H2Z\"/></g></svg>never answered</span><span><svg "
        "width=\"34\" height=\"18\" aria-hidden=\"true\"><path class=\"why\" "
        "d=\"M2 9H30\"/></svg>one saw what the other did</span></div>\n");
}

static void
put_timeline(struct page *page)
{
    const struct decision *d = &page->r->decision;
    struct buf size;

    buf_init(&size, 512);
    words_size(&page->r->problem, d, &size);
    /* Answers that differ contradict each other, not the rest. */
    if (page->c->contradiction == NULL) {
        buf_puts(page->out, "<p class=\"lead\">");
        text_xml(page->out, buf_text(&size));
        buf_puts(page->out, ".</p>\n");
    }
    buf_release(&size);
    buf_puts(page->out, part_timeline_head);
    svg_logical(page);
    buf_puts(page->out, "</div><div class=\"v2\">");
    svg_places(page);
    buf_puts(page->out, "</div><div class=\"v3\">");
    svg_around(page);
    buf_puts(page->out, "</div></div>\n");
    put_key(page);
    if (d->core_count > page->layout.bar_count)
        buf_printf(page->out,
                   "<p class=\"note\">The last %u of %u calls.</p>\n",
                   page->layout.bar_count, d->core_count);
}

static void
put_calls(struct page *page)
{
    const struct calls *c = page->c;

    buf_puts(page->out,
             "<h2>The calls</h2>\n<table><thead><tr><th>#</th><th>client</th>"
             "<th>call</th><th>in the file</th><th>part</th></tr></thead>"
             "<tbody>\n");
    for (uint32_t i = 0; i < page->layout.bar_count; i++) {
        const struct bar *b = &page->layout.bars[i];
        uint32_t call = b->call;

        buf_printf(page->out,
                   "<tr id=\"call-%u\"><td class=\"n\">#%u</td><td>%u</td>"
                   "<td class=\"w\">",
                   b->number, b->number, call_client(c, call));
        page_call_words(page, call);
        buf_puts(page->out, "</td><td>");
        page_lines(page, call);
        buf_printf(page->out, "</td><td>%s</td></tr>\n",
                   b->firm ? "contradicts" : "context");
    }
    buf_puts(page->out, "</tbody></table>\n");
}

static void
put_edges(struct page *page)
{
    const struct decision *d = &page->r->decision;

    if (d->edge_count == 0)
        return;
    buf_puts(page->out, "<h2>Because</h2>\n<table><tbody>\n");
    for (uint32_t i = 0; i < d->edge_count && i < PAGE_EDGES_MAX; i++) {
        const struct edge *e = &d->edges[i];

        buf_printf(page->out,
                   "<tr><td class=\"n\">#%u &#8594; #%u</td><td>%s</td><td>",
                   words_number(d, e->from), words_number(d, e->to),
                   edge_kind_name(e->kind));
        text_xml(page->out, e->text == NULL ? "" : e->text);
        buf_puts(page->out, "</td></tr>\n");
    }
    buf_puts(page->out, "</tbody></table>\n");
    if (d->edge_count > PAGE_EDGES_MAX)
        buf_printf(page->out, "<p class=\"note\">And %u more.</p>\n",
                   d->edge_count - PAGE_EDGES_MAX);
}

static void
put_choices(struct page *page)
{
    uint32_t choices[CHOICES_MAX];
    uint32_t total, n = words_choices(&page->r->problem, &page->r->decision,
                                      choices, &total);

    if (n == 0)
        return;
    buf_puts(page->out,
             "<h2>Calls without an answer</h2>\n<p class=\"lead\">Each may "
             "have taken effect or not. Both were tried.</p>\n<table><thead>"
             "<tr><th>call</th><th>client</th><th>it took effect</th><th>it "
             "did not</th></tr></thead><tbody>\n");
    for (uint32_t i = 0; i < n; i++) {
        uint32_t call = choices[i];
        uint32_t number = words_number(&page->r->decision, call);

        buf_puts(page->out, "<tr><td class=\"w\">");
        if (number > 0)
            buf_printf(page->out, "#%u ", number);
        page_call_words(page, call);
        buf_printf(page->out,
                   " <span class=\"note\">%s %u</span></td><td>%u</td>"
                   "<td>&#10007; refuted</td><td>&#10007; refuted</td>"
                   "</tr>\n",
                   calls_unit(page->c), page->c->line[call],
                   call_client(page->c, call));
    }
    buf_puts(page->out, "</tbody></table>\n");
    if (total > n)
        buf_printf(page->out,
                   "<p class=\"note\">And %u more; the calls contradict each "
                   "other whatever each of the %u did.</p>\n",
                   total - n, total);
}

static void
put_overview(struct page *page)
{
    buf_puts(page->out, "<h2>The whole history</h2>\n");
    svg_overview(page);
    buf_puts(page->out,
             "<p class=\"note\">Calls under way at each place of the file; the "
             "darker part are calls that were never answered.");
    if (page->layout.bar_count > 0)
        buf_puts(page->out, " The upright marks are the core, short ones its "
                            "context. <a href=\"#timeline\">To the core</a>");
    buf_puts(page->out, "</p>\n");
}

static void
put_facts(struct page *page)
{
    const struct check_result *r = page->r;

    buf_puts(page->out, "<h2>How it was decided</h2>\n<dl><dt>model</dt><dd>");
    text_xml(page->out, page->c->model->name);
    buf_printf(page->out,
               "</dd><dt>calls</dt><dd>%u, in %u %s; %u invalid, %u unknown"
               "</dd><dt>decided by</dt><dd>",
               page->c->count, r->parts.count,
               r->parts.count == 1 ? "part" : "parts", r->invalid_parts,
               r->unknown_parts);
    text_xml(page->out,
             r->decision.engine == NULL ? "nobody" : r->decision.engine);
    if (r->confirmed && r->confirmed_by != NULL) {
        buf_puts(page->out, "</dd><dt>confirmed by</dt><dd>");
        text_xml(page->out, r->confirmed_by);
    }
    buf_printf(page->out, "</dd><dt>time</dt><dd>%.3f s</dd>",
               (double)r->elapsed_ns / 1e9);
    if (r->verdict == VERDICT_UNKNOWN)
        buf_printf(page->out,
                   "<dt>explained</dt><dd>the first %u calls; %u calls "
                   "without an answer are undecided there</dd>",
                   r->decision.decided_prefix, r->decision.open_count);
    if (page->c->contradiction != NULL) {
        buf_printf(page->out, "<dt>lines %u and %u</dt><dd>",
                   page->c->contradiction_lines[0],
                   page->c->contradiction_lines[1]);
        text_xml(page->out, page->c->contradiction);
        buf_puts(page->out, "</dd>");
    }
    buf_puts(page->out, "</dl>\n");
}

void
explain_html(const struct calls *c, const struct check_result *r,
             const char *title, struct buf *out)
{
    struct page page = {.c = c, .r = r, .out = out};
    bool core = r->verdict == VERDICT_INVALID && r->decision.core_count > 0;

    arena_init(&page.arena);
    if (core)
        layout_make(c, &r->decision, PAGE_CALLS_MAX, &page.arena, &page.layout);
    put_head(&page, title);
    if (core) {
        put_timeline(&page);
        put_calls(&page);
        put_edges(&page);
        put_choices(&page);
    }
    put_overview(&page);
    put_facts(&page);
    buf_puts(out, "</main></body></html>\n");
    arena_release(&page.arena);
}
