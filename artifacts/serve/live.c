/* SPDX-License-Identifier: Apache-2.0 */
/* What only a server can show of a run: its progress, and its whole history. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/hunt/pictures.h"
#include "artifacts/page/page.h"
#include "artifacts/phases.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/view.h"
#include "artifacts/watch.h"
#include "base/json-get.h"
#include "base/text/quote.h"

constexpr unsigned LIVE_HISTORY_LINES = 500;

/* ---- a run that has not ended ---- */

static void
live_add_progress(struct doc *root, const json_t *look)
{
    const json_t *attempts = json_object_get(look, "attempts"), *item;
    double now_s = json_get_number(look, "seconds");
    double left_s = json_get_number(look, "left");
    struct doc *phase =
        doc_fact(root, "progress", "%s, after %.0f s",
                 phase_label(json_get_text(look, "phase")), now_s);
    size_t i;

    if (left_s > 0) {
        buf_printf(&phase->text, "; %.0f s left ", left_s);
        doc_add(phase, DOC_FIGURE,
                "<progress aria-label=\"progress\" value=\"%.0f\" "
                "max=\"%.0f\"></progress>",
                now_s, now_s + left_s);
    }
    if (attempts != nullptr)
        doc_fact(root, "attempts",
                 "%" PRId64 " ok, %" PRId64 " failed, %" PRId64 " unknown",
                 json_get_int(attempts, "ok"), json_get_int(attempts, "fail"),
                 json_get_int(attempts, "unknown"));
    json_array_foreach (json_object_get(look, "findings"), i, item)
        doc_add(doc_fact(root, "violation", nullptr), DOC_STRONG, "%s: %s",
                json_get_text(item, "anomaly"), json_get_text(item, "text"));
}

void
view_add_live(struct doc *root, const char *dir)
{
    json_auto_t *look = watch_look(dir, nullptr);
    CLEANUP(faults_release) struct bundle_faults faults = faults_load(dir);
    CLEANUP(strings_release) struct strings names = {0};
    double now_s = json_get_number(look, "seconds");
    struct buf *picture, *lines;
    const json_t *item;
    struct doc *table;
    size_t i;

    live_add_progress(root, look);
    picture = doc_buf(root, DOC_FIGURE);
    table = doc_table(root, "nodes", "node|role|>term|>commit|>behind");
    json_array_foreach (json_object_get(look, "nodes"), i, item) {
        struct doc *row = doc_row(table);

        strings_add(&names, json_get_text(item, "node"));
        doc_cell(row, "%s", json_get_text(item, "node"));
        doc_cell(row, "%s", json_get_text(item, "role"));
        for (const char *const *key =
                 (const char *const[]){"term", "commit", "behind", nullptr};
             *key != nullptr; key++)
            doc_cell(row, json_get_int(item, *key) > 0 ? "%" PRId64 : nullptr,
                     json_get_int(item, *key));
    }
    json_array_foreach (json_object_get(look, "nodes_without_status"), i, item)
        strings_add(&names, json_string_value(item) ?: "");
    picture_draw_live(&faults, &names, now_s,
                      now_s + json_get_number(look, "left"), picture);
    lines = doc_buf(doc_add(root, DOC_FOLD, "The last lines of the logs"),
                    DOC_LINES);
    json_array_foreach (json_object_get(look, "events"), i, item)
        buf_printf(lines, "%8.3f s  %s\n", json_get_number(item, "seconds"),
                   json_get_text(item, "text"));
}

/* ---- the history ---- */

struct live_search {
    struct strings words;
    uint64_t from, next; /* numbers of events; 'next' is 0 if there is none */
    uint64_t matches, shown;
    struct buf *lines;
};

static void
live_see_line(void *ctx, uint64_t number, const char *line)
{
    struct live_search *s = ctx;

    FOR_EACH (word, s->words)
        if (strcasestr(line, word) == nullptr)
            return;
    s->matches++;
    if (number < s->from)
        return;
    if (s->shown < LIVE_HISTORY_LINES) {
        buf_printf(s->lines, "%s\n", line);
        s->shown++;
    } else if (s->next == 0) {
        s->next = number;
    }
}

static void
live_put_form(struct buf *out, const char *text, uint64_t from,
              const char *button)
{
    html_put(out,
             "<form class=\"filter\"><label>words <input type=\"search\" "
             "name=\"text\" value=\"",
             text, "\"></label>");
    buf_printf(
        out,
        "<label>from event <input type=\"number\" min=\"0\" name=\"from\" "
        "value=\"%" PRIu64 "\"></label><button>%s</button></form>",
        from, button);
}

void
view_history(struct view *v, const char *path)
{
    CLEANUP_FREE char *dir = xasprintf("%s/%s", runs_index_dir(v->index), path);
    CLEANUP_FREE char *page = xasprintf("%s/" PAGE_FILE, dir);
    const char *text = query_value(v->query, "text") ?: "";
    CLEANUP_FREE char *words = xstrdup(text);
    CLEANUP(doc_free_p) struct doc *root = doc_new();
    struct live_search s = {
        .from = strtoull(query_value(v->query, "from") ?: "0", nullptr, 10)};
    struct buf *count;

    for (char *rest = words; rest != nullptr;)
        strings_add(&s.words, strsep(&rest, " "));
    buf_puts(&root->text, "History of ");
    doc_link(root, page, "%s", path);
    live_put_form(doc_buf(root, DOC_FIGURE), text, s.from, "search");
    count = doc_buf(root, DOC_PARAGRAPH);
    s.lines =
        &doc_mark(doc_add(root, DOC_LINES, nullptr), "lines", "whole")->text;
    page_read_lines(dir, live_see_line, &s);
    buf_printf(count, "%" PRIu64 " of %" PRIu64 " %s", s.shown, s.matches,
               text[0] == '\0' ? "events" : "matches");
    if (s.next > 0)
        live_put_form(doc_buf(root, DOC_FIGURE), text, s.next, "continue");
    view_begin(v, "History");
    view_report(v, root);
    view_foot(v);
    strings_release(&s.words);
}
