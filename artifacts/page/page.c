/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a bundle for its report, and frames the page. */
#include "config.h"

#include <string.h>

#include "analyzer/result-service.h"
#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/page/html.h"
#include "artifacts/page/timeline.h"
#include "base/digest.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/redact.h"

static const char part_commands_js[] = {
#embed "commands.js"
    , 0};
static const char part_history_js[] = {
#embed "history.js"
    , 0};
static const char part_cycle_js[] = {
#embed "cycle.js"
    , 0};
static const char part_overview_js[] = {
#embed "overview.js"
    , 0};
static const char part_page_css[] = {
#embed "page.css"
    , 0};
static const char part_page_js[] = {
#embed "page.js"
    , 0};
static const char part_resources_js[] = {
#embed "resources.js"
    , 0};
static const char part_run_js[] = {
#embed "run.js"
    , 0};
static const char part_timeline_js[] = {
#embed "timeline.js"
    , 0};
static const char part_uplot_css[] = {
#embed "uPlot.min.css"
    , 0};
static const char part_uplot_js[] = {
#embed "uPlot.iife.js"
    , 0};

const struct page_parts page_parts = {part_uplot_css, part_uplot_js,
                                      part_page_css, part_commands_js};

/* ---- helpers ---- */

void
page_time(struct buf *out, int64_t time_ns)
{
    buf_printf(out, "%.3f s", (double)time_ns / 1e9);
}

void
page_put_json(struct buf *out, json_t *json)
{
    CLEANUP_FREE char *text =
        json_dumps(json, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_ENCODE_ANY);

    for (const char *p = text == NULL ? "null" : text; *p != '\0'; p++)
        if (*p == '<')
            buf_puts(out, "\\u003c");
        else
            buf_append(out, p, 1);
    json_decref(json);
}

json_t *
page_string(const char *text)
{
    CLEANUP(buf_release) struct buf plain = {.max = 4 * PAGE_WORDS_MAX};
    CLEANUP_FREE char *copy = xstrdup(text);

    redact(copy, strlen(copy));
    text_plain(&plain, copy, PAGE_WORDS_MAX);
    return json_string(buf_text(&plain));
}

char *
page_witness_id(const char *signature)
{
    return xasprintf("witness-%.8s",
                     digest_of(signature, strlen(signature)).hex);
}

struct doc *
page_link_witness(struct doc *line, const char *bundle, const char *signature)
{
    CLEANUP_FREE char *page = xasprintf("%s/" PAGE_FILE, bundle);
    struct doc *link = doc_link(line, page, NULL);

    link->anchor = page_witness_id(signature);
    return link;
}

/* ---- the frame ---- */

char *
page_script(void)
{
    return xasprintf("%s%s%s%s%s%s%s%s%s", part_uplot_js, part_commands_js,
                     part_run_js, part_history_js, part_overview_js,
                     part_resources_js, part_page_js, part_timeline_js,
                     part_cycle_js);
}

void
page_begin(struct buf *out, const char *title)
{
    CLEANUP_FREE char *script = page_script();

    html_put_head(out, title, script);
    buf_printf(out, "<style>\n%s%s</style></head><body><main>\n",
               part_uplot_css, part_page_css);
}

void
page_end(struct buf *out)
{
    CLEANUP_FREE char *script = page_script();

    buf_printf(out, "</main>\n<script>%s</script></body></html>\n", script);
}

/* ---- the bundle ---- */

/* Histories tell their zero; of earlier ones it is that of the manifest, whose
 * phases are in the history, too. */
static int64_t
page_zero(const struct manifest *manifest, const struct table *t)
{
    if (json_is_integer(json_object_get(t->meta, "zero_ns")))
        return json_get_int(t->meta, "zero_ns");
    return t->event_count == 0 ? 0 : t->first_ns - manifest_start_ns(manifest);
}

static void
page_read_history(struct page *p)
{
    struct error problem = {0};
    struct table *table;

    p->history = xasprintf("%s/" HISTORY_FILE_NAME, p->dir);
    table = outline_read(p->history, false, &problem);
    p->zero_ns = page_zero(p->manifest, table);
    p->recall = recall_from(table, &problem, p->zero_ns);
}

void
page_init(struct page *p, const struct run_source *source)
{
    CLEANUP_FREE char *analysis = xasprintf("%s/analysis.json", source->dir);
    const struct manifest *m = source->manifest;
    bool files = source->terminal == NULL;

    *p = (struct page){
        .source = source,
        .dir = source->dir,
        .manifest = m,
        .analysis = json_incref((json_t *)source->analysis)
                        ?: json_load_file(analysis, 0, NULL),
        .diagnosis = json_incref(m->analysis.diagnosis),
        .findings = json_array(),
        .linked = json_array(),
    };
    p->properties =
        m->analysis.properties ?: json_object_get(p->analysis, "properties");
    if (!files && p->diagnosis == NULL)
        return;
    page_read_history(p);
    if (p->diagnosis == NULL) /* the bundle of an earlier release */
        p->diagnosis =
            diagnosis_new(p->history, p->zero_ns, m->analysis.checkers,
                          p->analysis, &m->faults);
    if (json_is_object(json_object_get(p->diagnosis, "fault"))) {
        p->blamed = xcalloc(1, sizeof(*p->blamed));
        schema_load(&bundle_fault_schema,
                    json_object_get(p->diagnosis, "fault"), p->blamed);
    }
    page_find_lead(p);
    if (files)
        page_read_service(p);
    p->timeline = xcalloc(1, sizeof(*p->timeline));
    timeline_init(p->timeline, p, files && p->diagnosis != NULL);
}

void
page_release(struct page *p)
{
    if (p->timeline != NULL)
        timeline_release(p->timeline);
    free(p->timeline);
    schema_free(&bundle_fault_schema, p->blamed);
    ladder_free_p(&p->lead.ladder);
    schema_free(&result_service_schema, p->service);
    service_timeline_free(p->served);
    recall_free(p->recall);
    json_decref(p->findings);
    json_decref(p->linked);
    json_decref(p->diagnosis);
    json_decref(p->analysis);
    free(p->history);
}

void
page_excerpt(const char *dir, const struct manifest *manifest, struct buf *out)
{
    const struct run_source source = {.dir = dir, .manifest = manifest};
    CLEANUP(page_release) struct page p;

    page_init(&p, &source);
    if (p.diagnosis != NULL)
        timeline_text(p.timeline, MOMENT_KIND_COUNT, TIMELINE_LINES_MAX, out);
}

struct run_figures
page_figures(const struct page *p)
{
    return figures_measure(p->recall, p->served, p->service, p->manifest);
}

struct run_figures
page_measure(const char *dir, const struct manifest *manifest)
{
    CLEANUP(page_release) struct page p = {.dir = dir, .manifest = manifest};

    page_read_history(&p);
    page_read_service(&p);
    return page_figures(&p);
}
