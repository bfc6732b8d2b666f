/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The history in a run's page, with the lines of 'ordeal history cat'. A long
 * one is cut down to the events nearest to those that the page links to.
 */
#include "config.h"

#include <inttypes.h>
#include <sys/param.h>

#include "analyzer/table/outline.h"
#include "artifacts/page/page.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/value-text.h"

/* A gate writes the page of each run, and most of them are never opened. */
constexpr uint64_t HISTORY_EVENTS_OF_PASS = 1000;
constexpr uint64_t HISTORY_EVENTS_MAX = 8000;
constexpr size_t HISTORY_BYTES_MAX = 768u << 10;
/* Secrets are masked before a line is cut to PAGE_WORDS_MAX. */
constexpr size_t HISTORY_LINE_BYTES_MAX = 1u << 20;

struct history_pass {
    int64_t zero_ns;
    json_t *keys; /* of the last request, by process */
    /* Optional: which events to visit. */
    bool (*wants)(void *ctx, uint64_t number);
    page_history_visitor *visit;
    void *ctx;
};

static void
history_see(void *arg, const struct event *e, uint32_t attempt)
{
    struct history_pass *pass = arg;
    const struct value *key = fields_get(&e->fields, "key");
    CLEANUP(buf_release) struct buf line = {.max = HISTORY_LINE_BYTES_MAX};
    json_auto_t *text = nullptr;
    char process[16];

    if (pass->wants != nullptr && !pass->wants(pass->ctx, e->index)) {
        json_object_clear(pass->keys);
        return;
    }
    snprintf(process, sizeof(process), "%" PRIu32, e->process);
    if (e->kind == EVENT_INVOKE) {
        if (key != nullptr)
            value_text(&line, key);
        json_object_set_new(pass->keys, process,
                            key == nullptr ? json_null()
                                           : json_string(buf_text(&line)));
        buf_reset(&line);
    }
    buf_printf(&line, "%8" PRIu64, e->index);
    event_put_line(
        &line, e, (int64_t)((uint64_t)e->time_ns - (uint64_t)pass->zero_ns),
        attempt == TABLE_NONE ? nullptr : json_get_string(pass->keys, process));
    text = page_string(buf_text(&line));
    pass->visit(pass->ctx, e->index, json_string_value(text) ?: "");
}

void
page_read_lines(const char *dir, page_history_visitor *visit, void *ctx)
{
    CLEANUP(table_free_p)
    struct table *t = outline_read(dir, false, &(struct error){0});
    json_auto_t *keys = json_object();
    const json_t *zero = json_object_get(t->meta, "zero_ns");

    outline_visit(
        t, dir, history_see,
        &(struct history_pass){.zero_ns = json_is_integer(zero)
                                              ? json_integer_value(zero)
                                              : t->first_ns,
                               .keys = keys,
                               .visit = visit,
                               .ctx = ctx});
}

/* ---- the part that a page has ---- */

struct history_line {
    uint64_t distance; /* from the nearest linked event */
    char *text;
};

struct history_part {
    uint64_t *linked; /* ascending */
    size_t linked_count, nearest;
    uint64_t reach;
    LIST_OF(struct history_line) lines;
};

static int
history_compare(const void *a, const void *b)
{
    return (*(const uint64_t *)a > *(const uint64_t *)b) -
           (*(const uint64_t *)a < *(const uint64_t *)b);
}

/* The numbers must ascend from call to call. */
static uint64_t
history_distance(struct history_part *part, uint64_t number)
{
    uint64_t *at = part->linked + part->nearest;

    while (at + 1 < part->linked + part->linked_count &&
           number >= (at[0] + at[1] + 1) / 2)
        at++;
    part->nearest = (size_t)(at - part->linked);
    return number > *at ? number - *at : *at - number;
}

static bool
history_is_near(void *ctx, uint64_t number)
{
    struct history_part *part = ctx;

    return history_distance(part, number) <= part->reach;
}

static void
history_keep(void *ctx, uint64_t number, const char *line)
{
    struct history_part *part = ctx;
    struct buf text = {.max = HISTORY_LINE_BYTES_MAX};

    text_xml(&text, line);
    *LIST_NEW(part->lines) =
        (struct history_line){history_distance(part, number), buf_take(&text)};
}

/* Returns the number of events within the reach of a linked one. */
static uint64_t
history_count_near(const struct history_part *part, uint64_t total)
{
    uint64_t count = 0, end = 0;

    for (size_t i = 0; i < part->linked_count; i++) {
        uint64_t at = part->linked[i];
        uint64_t from = MAX(end, at - MIN(at, part->reach));

        end = MAX(end, MIN(at + part->reach + 1, total));
        count += end - MIN(from, end);
    }
    return count;
}

static size_t
history_count_bytes(const struct history_part *part)
{
    size_t bytes = 0;

    FOR_EACH (line, part->lines)
        bytes += line->distance <= part->reach ? strlen(line->text) + 1 : 0;
    return bytes;
}

/* Appends the lines, and returns their number. */
static size_t
history_put_part(struct buf *out, const struct page *p)
{
    const struct table *t = p->recall->table;
    size_t count = json_array_size(p->linked), kept = 0;
    CLEANUP_FREE uint64_t *linked = xcalloc(count + 1, sizeof(*linked));
    struct history_part part = {.linked = linked,
                                .linked_count = MAX(count, 1),
                                .reach = t->event_count};
    json_auto_t *keys = json_object();

    for (size_t i = 0; i < count; i++)
        linked[i] = (uint64_t)json_integer_value(json_array_get(p->linked, i));
    qsort(linked, count, sizeof(*linked), history_compare);
    while (part.reach > 0 &&
           history_count_near(&part, t->event_count) >
               (count == 0 ? HISTORY_EVENTS_OF_PASS : HISTORY_EVENTS_MAX))
        part.reach = part.reach * 7 / 8;
    outline_visit(t, p->history, history_see,
                  &(struct history_pass){p->zero_ns, keys, history_is_near,
                                         history_keep, &part});
    while (part.reach > 0 && history_count_bytes(&part) > HISTORY_BYTES_MAX)
        part.reach = part.reach * 7 / 8;
    FOR_EACH (line, part.lines) {
        if (line->distance <= part.reach) {
            buf_printf(out, "%s\n", line->text);
            kept++;
        }
        free(line->text);
        free(line);
    }
    list_release(&part.lines.list);
    return kept;
}

void
page_history(struct doc *root, const struct page *p)
{
    uint64_t total = p->recall->table->event_count;
    struct doc *s = doc_add(root, DOC_SECTION, "History"), *note;
    CLEANUP_FREE char *whole = xasprintf("%s/" PAGE_HISTORY, p->dir);
    struct buf *figure;
    size_t kept;

    doc_only(doc_mark(s, "history", nullptr), DOC_PAGE);
    if (total == 0)
        return;
    figure = doc_buf(s, DOC_FIGURE);
    buf_printf(figure, "<div id=\"events\" data-first=\"%lld\"><template>",
               json_integer_value(json_array_get(p->linked, 0)));
    kept = history_put_part(figure, p);
    buf_puts(figure, "</template></div>");
    if (kept == total)
        return;
    note = doc_mark(
        doc_add(s, DOC_PARAGRAPH,
                "This page has %zu of the %" PRIu64 " events%s. ", kept, total,
                json_array_size(p->linked) > 0 ? ": those near the witnesses"
                                               : ": the first ones"),
        nullptr, "dim");
    if (p->source->is_served)
        doc_link(note, whole, "Read and search all of them.");
    else
        doc_add(note, DOC_PLAIN,
                "'ordeal serve' reads and searches all of them.");
}

void
page_link_event(struct doc *line, const struct page *p, uint64_t number)
{
    doc_only(doc_link(line, nullptr, "%" PRIu64, number), DOC_PAGE)->anchor =
        xasprintf("event=%" PRIu64, number);
    doc_only(doc_add(line, DOC_PLAIN, "%" PRIu64, number), DOC_ALL & ~DOC_PAGE);
    json_array_append_new(p->linked, json_integer((json_int_t)number));
}
