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
#include "base/json-get.h"

/* More faults than this, or more time, no timeline can show at once. */
#define LONG_RUN_FAULTS 30u
#define LONG_RUN_NS (600 * NS_PER_S)
#define OUTAGES_DRAWN_MAX 10000u

void
page_read_service(struct page *p)
{
    CLEANUP(result_free_p) struct workload_result *r = result_load(p->manifest);

    p->is_long = p->recall->end_ns > LONG_RUN_NS ||
                 json_array_size(json_object_get(p->manifest, "faults")) >
                     LONG_RUN_FAULTS;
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
service_put_clock(struct page *p, int64_t time_ns)
{
    int64_t s = (MAX(time_ns, 0) + NS_PER_S / 2) / NS_PER_S;

    if (!p->is_long)
        buf_printf(p->out, "%.1f s", (double)time_ns / 1e9);
    else if (p->recall->end_ns < 3600 * NS_PER_S)
        buf_printf(p->out, "%" PRId64 ":%02d", s / 60, (int)(s % 60));
    else
        buf_printf(p->out, "%" PRId64 ":%02d:%02d", s / 3600,
                   (int)(s / 60 % 60), (int)(s % 60));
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
    const json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "faults"), i, fault)
        if (json_get_int(fault, "id") == id)
            return json_get_bool(fault, "primary");
    return false;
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

/* ---- the section ---- */

static void
service_put_headline(struct page *p, const struct result_outage *o)
{
    CLEANUP_FREE char *cause = service_name_cause(p, o);

    buf_printf(p->out,
               "<p id=\"worst\">The worst outage lasted %s<strong>%.1f s"
               "</strong>, at ",
               result_outage_bound(o), (double)(o->to_ns - o->from_ns) / 1e9);
    service_put_clock(p, o->from_ns - p->zero_ns);
    page_put(p, ", under <strong>", cause, "</strong>.");
    buf_puts(p->out,
             o->starved ? " The host was starved then.</p>\n" : "</p>\n");
}

static void
service_put_sums(struct page *p, const struct result_service *s)
{
    CLEANUP(buf_release) struct buf failures = {.max = PAGE_WORDS_MAX};
    double least_s = (double)p->served->least_ns / 1e9;

    if (s->outage_count == 0) {
        buf_printf(p->out, "<p>No outage of %.2f s or more in ", least_s);
    } else {
        buf_puts(p->out, "<p class=\"dim\">");
        service_put_duration(p->out, s->outage_ns);
        buf_printf(p->out,
                   " without service in %" PRId64
                   " outage%s of %.2f s or more: %.1f %% of ",
                   s->outage_count, s->outage_count == 1 ? "" : "s", least_s,
                   100 * (double)s->outage_ns / (double)MAX(s->load_ns, 1));
    }
    service_put_duration(p->out, s->load_ns);
    result_service_put_failures(&failures, s);
    page_put(p, " of load; ", buf_text(&failures), ".");
    if (s->backlog_stall_ns > 0)
        buf_printf(p->out, " The longest stall of the backlog was %.1f s.",
                   (double)s->backlog_stall_ns / 1e9);
    if (s->ticks_expected > 0)
        buf_printf(p->out, " %" PRId64 " of %" PRId64 " ticks came.", s->ticks,
                   s->ticks_expected);
    buf_puts(p->out, "</p>\n");
}

static void
service_put_worst(struct page *p)
{
    if (p->worst_count == 0)
        return;
    buf_puts(p->out, "<div><table id=\"worst-outages\" class=\"figures\">"
                     "<thead><tr><th colspan=\"2\">longest outages</th><th "
                     "class=\"n\">at</th><th>under</th></tr></thead><tbody>\n");
    for (size_t i = 0; i < p->worst_count; i++) {
        const struct result_outage *o = p->service->outages.items[i];
        CLEANUP_FREE char *cause = service_name_cause(p, o);

        buf_printf(p->out,
                   "<tr><td><span class=\"rank\">%zu</span></td><td "
                   "class=\"n\">%s%.1f s</td><td class=\"n\"><button "
                   "class=\"link\" title=\"zoom to this outage\">",
                   i + 1, result_outage_bound(o),
                   (double)(o->to_ns - o->from_ns) / 1e9);
        service_put_clock(p, p->worst[i].from_ns);
        page_put(p, "</button></td><td>", cause,
                 o->starved ? " <span title=\"on a starved host\">*</span>"
                            : "");
        buf_puts(p->out, "</td></tr>\n");
    }
    buf_puts(p->out, "</tbody></table></div>\n");
}

void
page_service(struct page *p)
{
    CLEANUP(outage_table_release) struct outage_table table = {0};

    if (p->service == NULL)
        return;
    FOR_EACH (c, p->service->classes)
        outage_table_add(&table, c);
    buf_printf(p->out, "<h2 id=\"service\"%s>Time without service</h2>\n",
               p->lead.checker == NULL ? " class=\"near\"" : "");
    if (p->worst_count > 0)
        service_put_headline(p, p->service->outages.items[0]);
    service_put_sums(p, p->service);
    buf_puts(p->out, table.count > 0 ? "<div class=\"beside\"><div>\n"
                                     : "<div class=\"beside\">\n");
    outage_table_html(p->out, &table, NULL);
    buf_puts(p->out, table.count > 0 ? "</div>\n" : "");
    service_put_worst(p);
    buf_puts(p->out, "</div>\n");
    if (p->is_long)
        buf_puts(p->out, "<div id=\"overview\"></div>\n");
}

/* ---- for the scripts ---- */

COMPARATOR(service_compare_length, struct phase_span,
           (order = COMPARE(b->to_ns - b->from_ns, a->to_ns - a->from_ns)) !=
                   0 ||
               ASC(from_ns));

void
page_service_json(struct page *p)
{
    size_t count = p->served->outages.count;
    CLEANUP_FREE struct phase_span *all = xcalloc(count + 1, sizeof(*all));
    json_t *worst = json_array();

    for (size_t i = 0; i < count; i++)
        all[i] = (struct phase_span){
            p->served->outages.items[i].from_ns - p->zero_ns,
            p->served->outages.items[i].to_ns - p->zero_ns};
    qsort(all, count, sizeof(*all), service_compare_length);
    buf_printf(p->out, "\"long\":%s,\"outages\":[",
               p->is_long ? "true" : "false");
    for (size_t i = 0; i < count && i < OUTAGES_DRAWN_MAX; i++)
        buf_printf(p->out, "%s[%.3f,%.3f]", i > 0 ? "," : "",
                   (double)all[i].from_ns / 1e9, (double)all[i].to_ns / 1e9);
    for (size_t i = 0; i < p->worst_count; i++) {
        CLEANUP_FREE char *cause =
            service_name_cause(p, p->service->outages.items[i]);

        json_array_append_new(
            worst,
            json_pack("[f, f, o]", (double)p->worst[i].from_ns / 1e9,
                      (double)p->worst[i].to_ns / 1e9, page_string(cause)));
    }
    buf_puts(p->out, "],\"worst\":");
    page_put_json(p->out, worst);
    buf_puts(p->out, ",\n");
}
