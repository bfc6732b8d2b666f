/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Numbers for the plots, of a size that does not grow with the history:
 *
 *   points    attempts as they were; where several would be drawn at one
 *             place, one of them
 *   buckets   of equal time: quantiles of latency, answers by outcome
 *
 * Times are in seconds and latencies in milliseconds, with as many digits as a
 * screen can show.
 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/page/resources.h"
#include "artifacts/page/timeline.h"
#include "base/clock.h"
#include "base/compare.h"
#include "base/faults/fault-traits.h"
#include "base/json-get.h"

#define POINTS_MAX 24000u
#define POINT_COLUMNS 1200u
#define POINT_ROWS                                                             \
    (8u * 64u) /* eight places for each doubling of a latency                  \
                */
#define POINT_OUTCOMES 3u
#define BUCKETS_MAX 300u
#define FAULTS_MAX 500u
#define VIEWS_MAX 2000u

/* ---- points ---- */

/* The number's highest bit and the three after it. */
static size_t
points_row(uint64_t latency_us)
{
    unsigned bit = 63 - (unsigned)__builtin_clzll(latency_us | 8);

    return bit * 8 + ((latency_us | 8) >> (bit - 3) & 7);
}

static size_t
points_cell(const struct recall *r, const struct recall_attempt *a,
            unsigned columns)
{
    size_t row = points_row((uint64_t)(a->end_ns - a->start_ns) / 1000);
    size_t column =
        (size_t)((double)a->start_ns / ((double)r->end_ns + 1) * columns);

    column = column < columns ? column : columns - 1;
    return (column * POINT_ROWS + row) * POINT_OUTCOMES + a->outcome;
}

static bool
points_has(const struct recall_attempt *a)
{
    return a->outcome != RECALL_OPEN && a->start_ns >= 0 &&
           a->end_ns >= a->start_ns;
}

/* Marks in 'keep' at most one attempt of each cell; how many. */
static size_t
points_choose(const struct recall *r, unsigned columns, uint8_t *keep)
{
    CLEANUP_FREE uint8_t *seen =
        xcalloc((size_t)columns * POINT_ROWS * POINT_OUTCOMES, 1);
    size_t count = 0;

    for (size_t i = 0; i < r->count; i++) {
        const struct recall_attempt a = recall_attempt(r, i);
        size_t cell;

        keep[i] = 0;
        if (!points_has(&a))
            continue;
        cell = points_cell(r, &a, columns);
        keep[i] = !seen[cell];
        seen[cell] = 1;
        count += keep[i];
    }
    return count;
}

/* Each row is: time, latency, outcome, function, node, event. */
static void
put_points(struct buf *out, const struct recall *r)
{
    CLEANUP_FREE uint8_t *keep = xcalloc(r->count + 1, 1);
    unsigned columns = POINT_COLUMNS;
    size_t count = 0;

    for (size_t i = 0; r->count <= POINTS_MAX && i < r->count; i++) {
        const struct recall_attempt a = recall_attempt(r, i);

        count += keep[i] = points_has(&a);
    }
    if (r->count > POINTS_MAX)
        while ((count = points_choose(r, columns, keep)) > POINTS_MAX)
            columns = columns * 3 / 4;
    buf_printf(out, "\"total\":%zu,\"points\":[", r->count);
    for (size_t i = 0; i < r->count; i++)
        if (keep[i]) {
            const struct recall_attempt a = recall_attempt(r, i);

            buf_printf(out, "[%.4f,%.3f,%u,%u,%u,%" PRIu32 "]%s",
                       (double)a.start_ns / 1e9,
                       (double)(a.end_ns - a.start_ns) / 1e6, a.outcome,
                       a.function, a.node, a.from, --count > 0 ? "," : "");
        }
    buf_puts(out, "],\n");
}

/* ---- buckets ---- */

struct buckets {
    int64_t width_ns;
    unsigned count;
    uint32_t answers[BUCKETS_MAX + 1][POINT_OUTCOMES];
    /* Milliseconds; negative: no answer. */
    double quantiles[BUCKETS_MAX + 1][4];
};

static const unsigned quantile_parts[4] = {50, 95, 99, 100};
static const char *const quantile_names[4] = {"p50", "p95", "p99", "max"};

/* 0.1, 0.2, 0.5, 1, 2, 5, ... seconds. */
static int64_t
buckets_width(int64_t end_ns)
{
    static const int64_t steps[] = {1, 2, 5};
    int64_t unit = NS_PER_S / 10;

    for (unsigned i = 0;; i++) {
        if (i == ARRAY_LEN(steps)) {
            i = 0;
            unit *= 10;
        }
        if (end_ns / (steps[i] * unit) < BUCKETS_MAX)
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
buckets_make(const struct recall *r, struct buckets *b)
{
    CLEANUP_FREE int64_t *latency = xcalloc(r->count + 1, sizeof(*latency));
    size_t i = 0;

    memset(b, 0, sizeof(*b));
    b->width_ns = buckets_width(r->end_ns);
    b->count = (unsigned)(r->end_ns / b->width_ns) + 1;
    for (size_t k = 0; k < r->count; k++) {
        const struct recall_attempt a = recall_attempt(r, k);
        int64_t at = a.end_ns / b->width_ns;

        if (points_has(&a) && at < b->count)
            b->answers[at][a.outcome]++;
    }
    for (unsigned at = 0; at < b->count; at++) {
        size_t count = 0;

        /* In the order of invocation: each bucket is a stretch. */
        for (; i < r->count; i++) {
            const struct recall_attempt a = recall_attempt(r, i);

            if (a.start_ns >= (at + 1) * b->width_ns)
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
put_buckets(struct buf *out, const struct recall *r)
{
    static const char *const outcomes[] = {"ok", "fail", "unknown"};
    CLEANUP_FREE struct buckets *b = xcalloc(1, sizeof(*b));
    double width = 0;

    buckets_make(r, b);
    width = (double)b->width_ns / 1e9;
    buf_printf(out, "\"buckets\":{\"width\":%g,\"count\":%u", width, b->count);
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
    buf_puts(out, "},\n");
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
faults_json(const json_t *faults)
{
    json_t *first = json_array();

    for (size_t i = 0; i < json_array_size(faults) && i < FAULTS_MAX; i++) {
        json_t *fault = json_copy(json_array_get(faults, i));

        if (fault_has(json_get_text(fault, "fault"), FAULT_STOPS))
            json_object_set_new(fault, "stops", json_true());
        json_array_append_new(first, fault);
    }
    return json_pack("[o, I]", first, (json_int_t)json_array_size(faults));
}

static json_t *
views_json(const struct recall *r)
{
    json_t *ret = json_array();

    for (size_t i = 0; i < r->view_count && i < VIEWS_MAX; i++)
        json_array_append_new(ret, json_pack("[I, s]",
                                             (json_int_t)r->views[i].time_ns,
                                             r->views[i].primary));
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
page_plots(struct page *p)
{
    struct buf *out = p->out;

    buf_printf(out, "{\"end\":%.3f,", (double)p->recall->end_ns / 1e9);
    buf_printf(out, "\"load\":%.3f,",
               (double)figures_phase(p->manifest, "load").from_ns / 1e9);
    put_points(out, p->recall);
    put_buckets(out, p->recall);
    put_host(out, p->recall);
    buf_puts(out, "\"functions\":");
    page_put_json(out, names_json(&p->recall->functions));
    buf_puts(out, ",\"nodes\":");
    page_put_json(out, names_json(&p->recall->nodes));
    buf_puts(out, ",\"timeline\":");
    timeline_json(p->timeline, out);
    buf_puts(out, ",\"faults\":");
    page_put_json(out, faults_json(json_object_get(p->manifest, "faults")));
    buf_puts(out, ",\"anomaly\":");
    page_put_json(out, page_string(json_get_text(p->diagnosis, "anomaly")));
    buf_puts(out, ",\"resources\":");
    page_resources(p->dir, p->recall->end_ns, out);
    buf_puts(out, ",\"views\":");
    page_put_json(out, views_json(p->recall));
    buf_puts(out, "}\n");
}
