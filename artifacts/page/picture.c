/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The picture of a finding: a row for each operation, in it a bar for each
 * attempt, above them who was primary and which faults were in force.
 *
 * Its axis is the order of events, not a scale: what matters is what came
 * before what, and milliseconds stand beside seconds.  Every place of the axis
 * has its time.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/page/page.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/text/drawing.h"
#include "base/text/quote.h"

#define PICTURE_PLACES_MAX 512u
/* Of an operation with more attempts the first and the last are drawn. */
#define PICTURE_ATTEMPTS_FIRST 2u
#define PICTURE_ATTEMPTS_LAST 6u

#define PICTURE_BYTES_MAX (1u << 20)

#define LEFT 78
#define WIDTH 1000
#define PLACE_WIDTH_MIN 44
#define LANE_HEIGHT 24
#define ROW_HEIGHT 50
#define LETTERS_MIN 2 /* the name of a node */
#define LETTER 7      /* width of one, at most */

struct picture {
    struct page *page;
    const struct page_finding *f;
    int64_t places[PICTURE_PLACES_MAX]; /* times, rising, each once */
    unsigned count;
    int step, width; /* of a place, and of all */
    int y;
};

static bool
picture_draws(const struct ladder_operation *o, unsigned attempt)
{
    return o->count <= PICTURE_ATTEMPTS_FIRST + PICTURE_ATTEMPTS_LAST ||
           attempt < PICTURE_ATTEMPTS_FIRST ||
           attempt + PICTURE_ATTEMPTS_LAST >= o->count;
}

static void
picture_place(struct picture *p, int64_t time_ns)
{
    if (p->count < PICTURE_PLACES_MAX)
        p->places[p->count++] = time_ns;
}

static void
picture_sort(struct picture *p)
{
    unsigned kept = 0;

    qsort(p->places, p->count, sizeof(p->places[0]), compare_i64);
    for (unsigned i = 0; i < p->count; i++)
        if (kept == 0 || p->places[kept - 1] != p->places[i])
            p->places[kept++] = p->places[i];
    p->count = kept;
}

static int64_t
picture_fault_time(const json_t *fault, const char *key, int64_t otherwise)
{
    const json_t *time = json_object_get(fault, key);

    return json_is_integer(time) ? json_integer_value(time) : otherwise;
}

/* Attempts first; then what changed around them in that time. */
static void
picture_places(struct picture *p)
{
    const struct ladder *l = p->f->ladder;
    const struct recall *r = p->page->recall;
    const json_t *faults = json_object_get(p->page->manifest, "faults"), *fault;
    int64_t first, last;
    size_t i;

    for (i = 0; i < l->count; i++)
        for (unsigned k = 0; k < l->operations[i]->count; k++) {
            const struct ladder_attempt *a = &l->operations[i]->attempts[k];

            if (!picture_draws(l->operations[i], k))
                continue;
            picture_place(p, a->from_ns);
            picture_place(p, a->to_ns);
        }
    picture_sort(p);
    first = p->places[0];
    last = p->places[p->count - 1];
    json_array_foreach ((json_t *)faults, i, fault) {
        int64_t from = picture_fault_time(fault, "injected_ns", last);
        int64_t to = picture_fault_time(fault, "healed_ns", last);

        if (from > first && from < last)
            picture_place(p, from);
        if (to > first && to < last)
            picture_place(p, to);
    }
    for (i = 0; i < r->view_count; i++)
        if (r->views[i].time_ns > first && r->views[i].time_ns < last)
            picture_place(p, r->views[i].time_ns);
    picture_sort(p);
}

/* The place at or before the time, as x. */
static int
picture_x(const struct picture *p, int64_t time_ns)
{
    unsigned i = 0;

    while (i + 1 < p->count && p->places[i + 1] <= time_ns)
        i++;
    return LEFT + (int)i * p->step;
}

static void
picture_lane_name(struct picture *p, const char *name)
{
    buf_printf(p->page->out,
               "<text class=\"axis\" x=\"0\" y=\"%d\">%s</text>\n", p->y + 16,
               name);
}

/* A primary or a fault in the current lane. */
static void
picture_band(struct picture *p, const char *class, int x, int end,
             const char *words)
{
    struct drawing_bar bar = {x, end, p->y + 2, LANE_HEIGHT - 6, 0, false};

    buf_printf(p->page->out, "<g class=\"%s\">", class);
    drawing_bar(p->page->out, &bar, words, LETTERS_MIN);
    buf_puts(p->page->out, "</g>\n");
}

static void
picture_primaries(struct picture *p)
{
    const struct recall *r = p->page->recall;

    if (r->view_count == 0)
        return;
    picture_lane_name(p, "primary");
    for (size_t i = 0; i < r->view_count; i++) {
        int64_t to = i + 1 < r->view_count ? r->views[i + 1].time_ns
                                           : p->places[p->count - 1];
        int x = picture_x(p, r->views[i].time_ns), end = picture_x(p, to);
        CLEANUP_FREE char *words =
            r->views[i].term == 0
                ? xstrdup(r->views[i].primary)
                : xasprintf("%s, term %" PRId64, r->views[i].primary,
                            r->views[i].term);

        if (to < p->places[0] || end <= x)
            continue;
        picture_band(p, "primary", x, end, words);
    }
    p->y += LANE_HEIGHT;
}

static void
picture_faults(struct picture *p)
{
    const json_t *faults = json_object_get(p->page->manifest, "faults"), *fault;
    int64_t first = p->places[0], last = p->places[p->count - 1];
    size_t i;

    json_array_foreach ((json_t *)faults, i, fault) {
        int64_t from = picture_fault_time(fault, "injected_ns", INT64_MAX);
        int64_t to = picture_fault_time(fault, "healed_ns", INT64_MAX);
        int x = picture_x(p, from), end = picture_x(p, to);
        const json_t *nodes = json_object_get(fault, "nodes");
        CLEANUP_FREE char *words = NULL;

        if (from > last || to < first || end <= x)
            continue;
        words = xasprintf("%s %s", json_get_string_or(fault, "fault", "?"),
                          json_array_size(nodes) == 1
                              ? json_string_value(json_array_get(nodes, 0))
                              : "");
        picture_lane_name(p, "fault");
        picture_band(p, "fault", x, end, words);
        p->y += LANE_HEIGHT;
    }
}

static const char *const picture_classes[] = {"ok", "fail", "unknown", "open"};
static const char *const picture_signs[] = {"\xe2\x9c\x93", "\xe2\x9c\x97", "?",
                                            "?"};

static void
picture_attempt(struct picture *p, const struct ladder_attempt *a)
{
    struct buf *out = p->page->out;
    int x = picture_x(p, a->from_ns);
    int end =
        a->outcome == RECALL_OPEN ? LEFT + p->width : picture_x(p, a->to_ns);
    struct drawing_bar bar = {
        x,         end > x ? end : x + 6,
        p->y + 20, 20,
        2,         a->outcome != RECALL_OK && a->outcome != RECALL_FAIL};
    CLEANUP_FREE char *words =
        xasprintf("%s %s %s", a->node, picture_signs[a->outcome], a->error);

    buf_printf(out, "<g class=\"attempt %s\"><title>",
               picture_classes[a->outcome]);
    text_xml(out, words);
    buf_puts(out, "</title>");
    drawing_bar(out, &bar, words, LETTERS_MIN);
    buf_puts(out, "</g>\n");
}

static void
picture_operation(struct picture *p, unsigned index)
{
    const struct ladder_operation *o = p->f->ladder->operations[index];
    const json_t *entry = page_core_entry(p->f, o);
    bool context = json_is_false(json_object_get(entry, "contradicts"));
    struct buf *out = p->page->out;
    struct buf words;
    int x = picture_x(p, o->attempts[0].from_ns), room;

    buf_init(&words, 512);
    page_operation_words(&words, p->f, o);
    /* Its words begin with it, or as far to the left as they need. */
    room = LETTER * (int)words.len;
    if (x + room > LEFT + p->width)
        x = LEFT + p->width - room;
    x = x < LEFT ? LEFT : x;
    buf_printf(out,
               "<g class=\"%s\"><rect class=\"row\" x=\"%d\" y=\"%d\" "
               "width=\"%d\" height=\"%d\"/>",
               index == p->f->subject ? "subject"
               : context              ? "context"
                                      : "firm",
               LEFT - 4, p->y + 1, p->width + 8, ROW_HEIGHT - 4);
    buf_printf(out, "<text class=\"axis\" x=\"0\" y=\"%d\">#%u", p->y + 15,
               index + 1);
    if (page_transaction(p->f, o) > 0)
        buf_printf(out, " T%ld</text>", page_transaction(p->f, o));
    else
        buf_printf(out, " c%" PRId64 "</text>", page_client(p->f, o));
    drawing_text(out, x, p->y + 15, "words", buf_text(&words),
                 (size_t)(LEFT + p->width - x) / LETTER);
    for (unsigned i = 0; i < o->count; i++)
        if (picture_draws(o, i))
            picture_attempt(p, &o->attempts[i]);
    buf_puts(out, "</g>\n");
    buf_release(&words);
    p->y += ROW_HEIGHT;
}

/* Behind everything else, which ends at 'bottom'. */
static void
picture_axis(const struct picture *p, int bottom)
{
    struct buf *out = p->page->out;

    buf_puts(out, "<g class=\"axis\">");
    for (unsigned i = 0; i < p->count; i++) {
        int x = LEFT + (int)i * p->step;

        buf_printf(out,
                   "<path class=\"tick\" d=\"M%d 0V%d\"/><text class=\"axis\" "
                   "x=\"%d\" y=\"%d\" text-anchor=\"middle\">%.3f</text>",
                   x, bottom + 4, x, bottom + 18, (double)p->places[i] / 1e9);
    }
    buf_printf(out,
               "<text class=\"axis\" x=\"0\" y=\"%d\">seconds</text></g>\n",
               bottom + 18);
}

void
page_picture(struct page *page, const struct page_finding *f)
{
    struct picture p = {.page = page, .f = f};
    struct buf *out = page->out, inner;

    if (f->ladder->count == 0)
        return;
    picture_places(&p);
    p.step = (WIDTH - LEFT - 30) / (int)(p.count > 1 ? p.count - 1 : 1);
    p.step = p.step < PLACE_WIDTH_MIN ? PLACE_WIDTH_MIN : p.step;
    p.width = p.step * (int)(p.count > 1 ? p.count - 1 : 1);
    /* The height is known when everything is drawn. */
    buf_init(&inner, PICTURE_BYTES_MAX);
    page->out = &inner;
    picture_primaries(&p);
    picture_faults(&p);
    for (unsigned i = 0; i < f->ladder->count; i++)
        picture_operation(&p, i);
    page->out = out;
    buf_printf(out,
               "<div class=\"scroll\" tabindex=\"0\" role=\"region\" "
               "aria-label=\"picture of the operations\"><svg "
               "class=\"picture\" width=\"%d\" height=\"%d\" "
               "viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%u operations "
               "with their attempts, in the order of events; the table below "
               "says the same\">\n",
               LEFT + p.width + 30, p.y + 26, LEFT + p.width + 30, p.y + 26,
               f->ladder->count);
    picture_axis(&p, p.y);
    buf_append(out, buf_text(&inner), inner.len);
    buf_puts(out, "</svg></div>\n");
    buf_release(&inner);
}
