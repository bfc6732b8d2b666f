/* SPDX-License-Identifier: Apache-2.0 */
/* The page's section on time without service, from the timeline of service. */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "analyzer/result.h"
#include "analyzer/table/service.h"
#include "artifacts/outage-table.h"
#include "artifacts/page/page.h"
#include "base/clock.h"
#include "base/compare.h"

/* More faults than this, or more time, no timeline can show at once. */
#define LONG_RUN_FAULTS 30u
#define LONG_RUN_NS (600 * NS_PER_S)
#define OUTAGES_DRAWN_MAX 10000u

void
page_read_service(struct page *p)
{
    CLEANUP(result_free_p)
    struct workload_result *r = manifest_result(p->manifest);

    p->is_long = p->recall->end_ns > LONG_RUN_NS ||
                 p->manifest->faults.count > LONG_RUN_FAULTS;
    p->served = service_timeline_new(p->recall->table);
    /* The bundle of an earlier release has only the history. */
    p->service = TAKE(r->service) ?: service_summarize(p->served);
    if (p->service == NULL)
        return;
    FOR_EACH (o, p->service->outages)
        if (p->worst_count < PAGE_WORST_MAX)
            p->worst[p->worst_count++] = (struct phase_span){
                o->from_ns - p->zero_ns, o->to_ns - p->zero_ns};
}

/* ---- words ---- */

/* Appends a time as run.js does. */
static void
service_put_clock(struct buf *out, const struct page *p, int64_t time_ns)
{
    int64_t s = (MAX(time_ns, 0) + NS_PER_S / 2) / NS_PER_S;

    if (!p->is_long)
        buf_printf(out, "%.1f s", (double)time_ns / 1e9);
    else if (p->recall->end_ns < 3600 * NS_PER_S)
        buf_printf(out, "%" PRId64 ":%02d", s / 60, (int)(s % 60));
    else
        buf_printf(out, "%" PRId64 ":%02d:%02d", s / 3600, (int)(s / 60 % 60),
                   (int)(s % 60));
}

static void
service_put_duration(struct buf *out, int64_t ns)
{
    int64_t minutes = (ns + 30 * NS_PER_S) / (60 * NS_PER_S);

    if (ns < LONG_RUN_NS)
        buf_printf(out, "%.1f s", (double)ns / 1e9);
    else if (minutes < 60)
        buf_printf(out, "%" PRId64 " min", minutes);
    else if (minutes % 60 == 0)
        buf_printf(out, "%" PRId64 " h", minutes / 60);
    else
        buf_printf(out, "%" PRId64 " h %d min", minutes / 60,
                   (int)(minutes % 60));
}

static bool
service_hit_primary(const struct page *p, int64_t id)
{
    const struct bundle_fault *fault = faults_find(&p->manifest->faults, id);

    return fault != NULL && fault->primary;
}

/* Returns "kill of n1 (primary) and pause of n2, n3". The caller frees. */
static char *
service_name_cause(const struct page *p, const struct result_outage *o)
{
    struct buf words = {.max = PAGE_WORDS_MAX};

    FOR_EACH (f, o->faults) {
        buf_printf(&words, "%s%s", words.len > 0 ? " and " : "",
                   f->fault ?: "?");
        for (size_t i = 0; i < f->nodes.count; i++)
            buf_printf(&words, "%s %s", i == 0 ? " of" : ",",
                       f->nodes.items[i]);
        if (f->nodes.count == 1 && service_hit_primary(p, f->id))
            buf_puts(&words, " (primary)");
    }
    buf_puts(&words, o->faults.count == 0 ? "no fault" : "");
    buf_puts(&words, o->rate_limited ? ", rate limited" : "");
    return buf_take(&words);
}

/* ---- for files ---- */

static double
service_length_s(const struct result_outage *o)
{
    return (double)(o->to_ns - o->from_ns) / 1e9;
}

static void
service_add_headline(struct doc *d, const struct page *p,
                     const struct result_outage *o)
{
    CLEANUP_FREE char *cause = service_name_cause(p, o);
    struct doc *line = doc_add(d, DOC_PARAGRAPH, "The worst outage lasted %s",
                               result_outage_bound(o));
    struct buf *words;

    doc_add(doc_mark(line, "worst", NULL), DOC_STRONG, "%.1f s",
            service_length_s(o));
    words = &doc_add(line, DOC_PLAIN, ", at ")->text;
    service_put_clock(words, p, o->from_ns - p->zero_ns);
    buf_puts(words, ", under ");
    doc_add(line, DOC_STRONG, "%s", cause);
    words = &doc_add(line, DOC_PLAIN, ".")->text;
    if (o->held_ns >= NS_PER_S)
        buf_printf(words,
                   " Before it, the fault kept the nodes down for %.0f s.",
                   (double)o->held_ns / 1e9);
    buf_puts(words, o->starved ? " The host was starved then." : "");
}

static void
service_put_sums(struct buf *out, const struct page *p)
{
    const struct result_service *s = p->service;
    double least_s = (double)p->served->least_ns / 1e9;

    if (s->outage_count == 0) {
        buf_printf(out, "No outage of %.2f s or more in ", least_s);
    } else {
        buf_puts(out,
                 "With the time that faults kept nodes down, clients had ");
        service_put_duration(out, s->outage_ns);
        buf_printf(out,
                   " without service in %" PRId64
                   " gap%s of %.2f s or more: %.1f %% of ",
                   s->outage_count, s->outage_count == 1 ? "" : "s", least_s,
                   100 * (double)s->outage_ns / (double)MAX(s->load_ns, 1));
    }
    service_put_duration(out, s->load_ns);
    buf_puts(out, " of load; ");
    result_service_put_failures(out, s);
    result_service_put_jobs(out, "; ", s);
    buf_puts(out, ".");
}

/* timeline.js follows the links. */
static void
service_add_worst(struct doc *d, const struct page *p)
{
    struct doc *table =
        doc_table(d, "longest outages", "rank|>outage|>at|under|host");

    doc_mark(table, "worst-outages", "figures");
    for (size_t i = 0; i < p->worst_count; i++) {
        const struct result_outage *o = p->service->outages.items[i];
        CLEANUP_FREE char *cause = service_name_cause(p, o);
        struct doc *row = doc_row(table), *link;

        doc_mark(doc_add(doc_cell(row, NULL), DOC_PLAIN, "%zu", i + 1), NULL,
                 "rank");
        doc_cell(row, "%s%.1f s", result_outage_bound(o), service_length_s(o));
        link = doc_link(doc_cell(row, NULL), NULL, NULL);
        link->anchor = xasprintf("outage=%zu", i + 1);
        service_put_clock(&link->text, p, p->worst[i].from_ns);
        doc_cell(row, "%s", cause);
        doc_cell(row, "%s", o->starved ? "starved" : "");
    }
}

void
page_service(struct doc *d, const struct page *p)
{
    CLEANUP(outage_table_release) struct outage_table table = {0};
    struct doc *s = doc_add(d, DOC_SECTION, "Time without service"), *both;

    if (p->service == NULL)
        return;
    FOR_EACH (c, p->service->classes)
        outage_table_add(&table, c);
    doc_mark(s, "service", p->lead.checker == NULL ? "near" : NULL);
    if (p->worst_count > 0)
        service_add_headline(s, p, p->service->outages.items[0]);
    service_put_sums(
        &doc_mark(doc_add(s, DOC_PARAGRAPH, NULL), NULL, "dim")->text, p);
    result_longest_put(&doc_fact(s, "longest", NULL)->text,
                       &p->service->longest);
    both = doc_mark(doc_add(s, DOC_SECTION, NULL), NULL, "beside");
    outage_report(doc_mark(doc_add(both, DOC_SECTION, NULL), NULL, "classes"),
                  &table, NULL);
    service_add_worst(both, p);
    if (p->is_long)
        doc_add(s, DOC_FIGURE, "<div id=\"overview\"></div>");
}

/* ---- for a terminal ---- */

/* A screen names only the classes that interrupted service. */
void
page_service_lines(struct doc *d, const struct page *p)
{
    CLEANUP(result_free_p)
    struct workload_result *r = manifest_result(p->manifest);
    struct doc *s = doc_weigh(doc_add(d, DOC_SECTION, NULL), 0, true), *line;

    if (r->service == NULL || p->manifest->status != STATUS_PASSED)
        return;
    line = doc_fact(s, "service", NULL);
    result_service_put_failures(&line->text, r->service);
    result_service_put_jobs(&line->text, "; ", r->service);
    result_longest_put(&doc_fact(s, "longest", NULL)->text,
                       &r->service->longest);
    if (r->service->outages.count == 0)
        return;
    line = doc_fact(s, "outages", "longest ");
    result_outage_put(&line->text, r->service->outages.items[0]);
    FOR_EACH (c, r->service->classes) {
        struct doc *own = doc_fact(s, "outages", "%s: ", c->class);

        class_downtime_put(&doc_only(own, DOC_LOG)->text, c);
        if (c->times.count > 0)
            doc_only(doc_add(line, DOC_PLAIN, "; %s", buf_text(&own->text)),
                     DOC_SCREEN);
    }
}

/* ---- for the scripts ---- */

COMPARATOR(service_compare_length, struct phase_span,
           (order = COMPARE(b->to_ns - b->from_ns, a->to_ns - a->from_ns)) !=
                   0 ||
               ASC(from_ns));

void
page_service_json(struct buf *out, const struct page *p)
{
    size_t count = p->served->outages.count;
    CLEANUP_FREE struct phase_span *all = xcalloc(count + 1, sizeof(*all));
    json_t *worst = json_array();

    for (size_t i = 0; i < count; i++)
        all[i] = (struct phase_span){
            p->served->outages.items[i].from_ns - p->zero_ns,
            p->served->outages.items[i].to_ns - p->zero_ns};
    qsort(all, count, sizeof(*all), service_compare_length);
    buf_printf(out, "\"long\":%s,\"outages\":[", p->is_long ? "true" : "false");
    for (size_t i = 0; i < count && i < OUTAGES_DRAWN_MAX; i++)
        buf_printf(out, "%s[%.3f,%.3f]", i > 0 ? "," : "",
                   (double)all[i].from_ns / 1e9, (double)all[i].to_ns / 1e9);
    for (size_t i = 0; i < p->worst_count; i++) {
        CLEANUP_FREE char *cause =
            service_name_cause(p, p->service->outages.items[i]);

        json_array_append_new(
            worst,
            json_pack("[f, f, o]", (double)p->worst[i].from_ns / 1e9,
                      (double)p->worst[i].to_ns / 1e9, page_string(cause)));
    }
    buf_puts(out, "],\"worst\":");
    page_put_json(out, worst);
    buf_puts(out, ",\n");
}
