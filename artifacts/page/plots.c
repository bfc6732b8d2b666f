/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Numbers for the plots, of a size that does not grow with the history:
 *
 *   points    attempts as they were; where several would be drawn at one
 *             place, one of them
 *   buckets   of equal time: quantiles of latency, answers by outcome
 *
 * A long run also gets finer buckets for zooming, and both in full detail
 * around its worst outages.
 *
 * Times are in seconds and latencies in milliseconds, with as many digits as a
 * screen can show.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/page/resources.h"
#include "artifacts/page/timeline.h"
#include "base/clock.h"
#include "base/compare.h"
#include "base/json-get.h"

#define POINTS_MAX 24000u
#define POINTS_NEAR_MAX 2000u /* further ones for each of the worst outages */
#define POINT_COLUMNS 1200u
#define POINT_ROWS                                                             \
    (8u * 64u) /* eight places for each doubling of a latency                  \
                */
#define POINT_OUTCOMES 3u
#define BUCKETS_MAX 300u
#define BUCKETS_FINE_MAX 6000u
#define VIEWS_MAX 8000u
#define NEAR_MARGIN_NS (10 * NS_PER_S)

/* Returns the time around an outage that keeps its details. */
static struct phase_span
span_near(const struct recall *r, struct phase_span outage)
{
    int64_t margin_ns = MAX(NEAR_MARGIN_NS, outage.to_ns - outage.from_ns);

    return (struct phase_span){MAX(outage.from_ns - margin_ns, 0),
                               MIN(outage.to_ns + margin_ns, r->end_ns)};
}

/* Attempts are in the order of their starts. */
static size_t
first_attempt(const struct recall *r, int64_t time_ns)
{
    return LOWER_BOUND(r->count, i, recall_attempt(r, i).start_ns < time_ns);
}

/* ---- points ---- */

enum { POINT_SAMPLE = 1, POINT_DETAIL };

/* The number's highest bit and the three after it. */
static size_t
points_row(uint64_t latency_us)
{
    unsigned bit = 63 - (unsigned)__builtin_clzll(latency_us | 8);

    return bit * 8 + ((latency_us | 8) >> (bit - 3) & 7);
}

static size_t
points_cell(struct phase_span span, const struct recall_attempt *a,
            unsigned columns)
{
    size_t row = points_row((uint64_t)(a->end_ns - a->start_ns) / 1000);
    size_t column =
        (size_t)((double)MAX(a->start_ns - span.from_ns, 0) /
                 ((double)MAX(span.to_ns - span.from_ns, 0) + 1) * columns);

    column = column < columns ? column : columns - 1;
    return (column * POINT_ROWS + row) * POINT_OUTCOMES + a->outcome;
}

static bool
points_has(const struct recall_attempt *a)
{
    return a->outcome != RECALL_OPEN && a->start_ns >= 0 &&
           a->end_ns >= a->start_ns;
}

/* Marks in 'keep' at most 'max' further attempts of the span. If it has more,
 * it keeps one of each cell. */
static void
points_choose(const struct recall *r, struct phase_span span, size_t max,
              uint8_t mark, uint8_t *keep)
{
    size_t first = first_attempt(r, span.from_ns), count = SIZE_MAX;
    size_t end = MAX(first, first_attempt(r, span.to_ns + 1));
    CLEANUP_FREE uint8_t *chosen = xcalloc(end - first + 1, 1);

    for (unsigned columns = POINT_COLUMNS; count > max && columns > 0;
         columns = columns * 3 / 4) {
        CLEANUP_FREE uint8_t *seen =
            xcalloc((size_t)columns * POINT_ROWS * POINT_OUTCOMES, 1);

        count = 0;
        for (size_t i = first; i < end; i++) {
            const struct recall_attempt a = recall_attempt(r, i);
            uint8_t *cell;

            if (!points_has(&a))
                continue;
            cell = &seen[points_cell(span, &a, columns)];
            count += chosen[i - first] = end - first <= max || !*cell;
            *cell = 1;
        }
    }
    for (size_t i = first; i < end; i++)
        keep[i] = keep[i] ?: chosen[i - first] * mark;
}

/* Each row is: time, latency, outcome, function, node, event, and 1 if it is
 * there only for zooming. */
static void
put_points(struct buf *out, const struct page *p)
{
    const struct recall *r = p->recall;
    CLEANUP_FREE uint8_t *keep = xcalloc(r->count + 1, 1);
    const char *comma = "";

    points_choose(r, (struct phase_span){0, r->end_ns}, POINTS_MAX,
                  POINT_SAMPLE, keep);
    for (size_t i = 0; p->is_long && i < p->worst_count; i++)
        points_choose(r, span_near(r, p->worst[i]), POINTS_NEAR_MAX,
                      POINT_DETAIL, keep);
    buf_printf(out, "\"total\":%zu,\"points\":[", r->count);
    for (size_t i = 0; i < r->count; i++)
        if (keep[i]) {
            const struct recall_attempt a = recall_attempt(r, i);

            buf_printf(out, "%s[%.4f,%.3f,%u,%u,%u,%" PRIu32 "%s]", comma,
                       (double)a.start_ns / 1e9,
                       (double)(a.end_ns - a.start_ns) / 1e6, a.outcome,
                       a.function, a.node, a.from,
                       keep[i] == POINT_DETAIL ? ",1" : "");
            comma = ",";
        }
    buf_puts(out, "],\n");
}

/* ---- buckets ---- */

struct buckets {
    int64_t from_ns, width_ns;
    unsigned count;
    uint32_t answers[BUCKETS_FINE_MAX + 1][POINT_OUTCOMES];
    /* Milliseconds; negative: no answer. */
    double quantiles[BUCKETS_FINE_MAX + 1][4];
};

static const unsigned quantile_parts[4] = {50, 95, 99, 100};
static const char *const quantile_names[4] = {"p50", "p95", "p99", "max"};

/* 0.1, 0.2, 0.5, 1, 2, 5, ... seconds. */
static int64_t
buckets_width(int64_t span_ns, unsigned max)
{
    static const int64_t steps[] = {1, 2, 5};
    int64_t unit = NS_PER_S / 10;

    for (unsigned i = 0;; i++) {
        if (i == ARRAY_LEN(steps)) {
            i = 0;
            unit *= 10;
        }
        if (span_ns / (steps[i] * unit) < max)
            return steps[i] * unit;
    }
}

/* Of sorted values; -1: there are none. */
static double
quantile(const int64_t *sorted, size_t count, unsigned percent)
{
    size_t at = (count * percent + 99) / 100;

    return count == 0 ? -1 : (double)sorted[at == 0 ? 0 : at - 1] / 1e6;
}

static void
buckets_make(const struct recall *r, struct phase_span span, unsigned max,
             struct buckets *b)
{
    CLEANUP_FREE int64_t *latency = xcalloc(r->count + 1, sizeof(*latency));
    int64_t span_ns = MAX(span.to_ns - span.from_ns, 0);
    size_t i = first_attempt(r, span.from_ns);

    b->from_ns = span.from_ns;
    b->width_ns = buckets_width(span_ns, max);
    /* A last bucket that is mostly empty would look like an outage. */
    b->count = (unsigned)MAX((span_ns + b->width_ns / 5) / b->width_ns, 1);
    for (size_t k = 0; k < r->count; k++) {
        const struct recall_attempt a = recall_attempt(r, k);
        int64_t at = (a.end_ns - b->from_ns) / b->width_ns;

        if (points_has(&a) && a.end_ns >= b->from_ns && at < b->count)
            b->answers[at][a.outcome]++;
    }
    for (unsigned at = 0; at < b->count; at++) {
        size_t count = 0;

        /* In the order of invocation: each bucket is a stretch. */
        for (; i < r->count; i++) {
            const struct recall_attempt a = recall_attempt(r, i);

            if (a.start_ns >= b->from_ns + (at + 1) * b->width_ns)
                break;
            if (points_has(&a) && a.outcome == RECALL_OK)
                latency[count++] = a.end_ns - a.start_ns;
        }
        qsort(latency, count, sizeof(*latency), compare_i64);
        for (unsigned q = 0; q < ARRAY_LEN(quantile_parts); q++)
            b->quantiles[at][q] = quantile(latency, count, quantile_parts[q]);
    }
}

static void
put_buckets(struct buf *out, const struct recall *r, struct phase_span span,
            unsigned max)
{
    static const char *const outcomes[] = {"ok", "fail", "unknown"};
    CLEANUP_FREE struct buckets *b = xcalloc(1, sizeof(*b));
    double width = 0;

    buckets_make(r, span, max, b);
    width = (double)b->width_ns / 1e9;
    buf_printf(out, "{\"from\":%.3f,\"width\":%g,\"count\":%u",
               (double)b->from_ns / 1e9, width, b->count);
    for (unsigned o = 0; o < POINT_OUTCOMES; o++) {
        buf_printf(out, ",\"%s\":[", outcomes[o]);
        for (unsigned i = 0; i < b->count; i++)
            buf_printf(out, "%s%g", i > 0 ? "," : "",
                       (double)b->answers[i][o] / width);
        buf_puts(out, "]");
    }
    for (unsigned q = 0; q < ARRAY_LEN(quantile_parts); q++) {
        buf_printf(out, ",\"%s\":[", quantile_names[q]);
        for (unsigned i = 0; i < b->count; i++)
            if (b->quantiles[i][q] < 0)
                buf_puts(out, i > 0 ? ",null" : "null");
            else
                buf_printf(out, "%s%.3f", i > 0 ? "," : "", b->quantiles[i][q]);
        buf_puts(out, "]");
    }
    buf_puts(out, "}\n");
}

/* The first series has the whole run. */
static void
put_series(struct buf *out, const struct page *p)
{
    const struct recall *r = p->recall;
    const struct phase_span whole = {0, r->end_ns};

    buf_puts(out, "\"buckets\":[");
    put_buckets(out, r, whole, BUCKETS_MAX);
    for (size_t i = 0; p->is_long && i <= p->worst_count; i++) {
        buf_puts(out, ",");
        if (i == 0)
            put_buckets(out, r, whole, BUCKETS_FINE_MAX);
        else
            put_buckets(out, r, span_near(r, p->worst[i - 1]), BUCKETS_MAX);
    }
    buf_puts(out, "],\n");
}

/* ---- what stands under the plots ---- */

static json_t *
names_json(const struct recall_names *names)
{
    json_t *ret = json_array();

    for (unsigned i = 0; i < names->count; i++)
        json_array_append_new(ret, json_string(names->names[i]));
    return ret;
}

static json_t *
views_json(const struct recall *r)
{
    json_t *ret = json_array();

    for (size_t i = 0; i < r->view_count && i <= VIEWS_MAX; i++)
        json_array_append_new(
            ret, json_pack("[I, s]", (json_int_t)r->views[i].time_ns,
                           i < VIEWS_MAX ? r->views[i].primary : "?"));
    return ret;
}

/* Of several samples that share a point, a starved or full one is shown. Each
 * row is: time, span, busy %, runnable %, delay, memory, disk, problem. */
static void
put_host(struct buf *out, const struct recall *r)
{
    size_t step = r->host_count / BUCKETS_MAX + 1;

    buf_puts(out, "\"host\":[");
    for (size_t i = 0; i < r->host_count; i += step) {
        const struct recall_host *h = &r->hosts[i];

        for (size_t k = i; k < i + step && k < r->host_count; k++)
            if (r->hosts[k].starved || r->hosts[k].full)
                h = &r->hosts[k];
        buf_printf(out,
                   "%s[%.2f,%.2f,%" PRId64 ",%" PRId64 ",%" PRId64 ",%" PRId64
                   ",%" PRId64 ",\"%s\"]",
                   i > 0 ? "," : "", (double)h->time_ns / 1e9,
                   (double)h->span_ms / 1e3, h->busy_percent,
                   h->runnable_percent, h->delay_ms, h->memory_mib, h->disk_mib,
                   h->full      ? "disk full"
                   : h->starved ? "starved"
                                : "");
    }
    buf_puts(out, "],\n");
}

void
page_data(struct buf *out, const struct page *p)
{
    buf_puts(out, "<script type=\"application/json\" id=\"data\">");
    buf_printf(out, "{\"end\":%.3f,", (double)p->recall->end_ns / 1e9);
    buf_printf(out, "\"load\":%.3f,",
               (double)figures_phase(p->manifest, "load").from_ns / 1e9);
    page_service_json(out, p);
    put_points(out, p);
    put_series(out, p);
    put_host(out, p->recall);
    buf_puts(out, "\"functions\":");
    page_put_json(out, names_json(&p->recall->functions));
    buf_puts(out, ",\"nodes\":");
    page_put_json(out, names_json(&p->recall->nodes));
    buf_puts(out, ",\"timeline\":");
    timeline_json(p->timeline, out);
    buf_puts(out, ",\"anomaly\":");
    page_put_json(out, page_string(json_get_text(p->diagnosis, "anomaly")));
    buf_puts(out, ",\"resources\":");
    page_resources(p->dir, p->recall->end_ns, out);
    buf_puts(out, ",\"views\":");
    page_put_json(out, views_json(p->recall));
    buf_puts(out, "}\n</script>");
}
