/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <libgen.h>
#include <string.h>

#include "analyzer/result.h"
#include "artifacts/held.h"
#include "artifacts/hunt/report.h"
#include "artifacts/page/timeline.h"
#include "artifacts/run/sections.h"
#include "artifacts/suspects.h"
#include "artifacts/untested.h"
#include "base/paths.h"
#include "base/text/quote.h"

/* A terminal lists it only for a pass, which claims something. Returns the
 * place for entries that files lack: they lead, so that they are never cut. */
static struct doc *
run_add_untested(struct doc *root, const struct page *p)
{
    struct doc *list = doc_add(root, DOC_SECTION, "Not tested");
    struct doc *first = doc_add(list, DOC_SECTION, NULL);
    CLEANUP(result_free_p)
    struct workload_result *r = manifest_result(p->manifest);
    bool files = p->source->terminal == NULL;

    if (files || p->manifest->status == STATUS_PASSED)
        held_report_untested(list, UNTESTED_LABEL, p->properties,
                             files || p->source->verbose);
    if (files || p->manifest->status == STATUS_PASSED)
        FOR_EACH (line, p->manifest->untested)
            doc_item(list, UNTESTED_LABEL, "%s", line);
    if (p->manifest->status == STATUS_PASSED && r->service != NULL)
        result_longest_put_gap(&doc_item(list, UNTESTED_LABEL, NULL)->text,
                               &r->service->longest);
    if (files)
        details_add_gaps(list, p);
    FOR_EACH (item, p->manifest->untested_faults)
        doc_item(list, "note", "%s was not tested (%s): %s", item->fault,
                 item->remedy, item->reason);
    list->rest_label = root->is_brief ? UNTESTED_LABEL : NULL;
    doc_weigh(doc_mark(list, "untested", NULL), root->is_brief ? 12 : 6, false);
    return first;
}

static void
run_add_plots(struct doc *root, const struct page *p)
{
    struct doc *s = doc_add(root, DOC_SECTION, "Over time");

    doc_only(doc_mark(s, "time", NULL), DOC_PAGE);
    doc_add(s, DOC_FIGURE,
            "<div id=\"plots\"><noscript><p>The plots need JavaScript.</p>"
            "</noscript></div>");
    if (p->recall->problem[0] != '\0')
        doc_add(doc_add(s, DOC_PARAGRAPH, NULL), DOC_STRONG,
                "The history could not be read to its end: %s",
                p->recall->problem);
}

/* A violation's picture comes first, and else the time without service. */
static void
run_add_middle(struct doc *root, struct page *p)
{
    if (p->lead.checker == NULL)
        page_service(root, p);
    page_findings(root, p);
    if (p->lead.checker != NULL)
        page_service(root, p);
}

struct run_doc
run_doc_new(const struct run_source *source)
{
    struct run_doc d = {.root = doc_new()};
    bool files = source->terminal == NULL;
    CLEANUP(page_release) struct page p;

    d.root->is_brief = source->brief;
    page_init(&p, source);
    verdict_add_title(d.root, &p);
    if (files)
        next_add_parent(d.root, &p);
    verdict_add_story(d.root, &p);
    if (files && p.lead.checker != NULL)
        page_lead(d.root, &p);
    verdict_add_held(d.root, &p);
    verdict_add_reasons(d.root, &p);
    if (files) {
        run_add_middle(d.root, &p);
        next_add_section(d.root, &p);
    } else {
        page_service_lines(d.root, &p);
        verdict_add_proof(d.root, &p);
    }
    d.untested = run_add_untested(d.root, &p);
    d.notes = doc_weigh(doc_add(d.root, DOC_SECTION, NULL), 3, false);
    verdict_add_hints(d.notes, &p);
    suspects_report(d.root, source->suspects ?: p.manifest->analysis.suspects);
    if (files) {
        run_add_plots(d.root, &p);
        page_history(d.root, &p);
        details_add_errors(d.root, &p);
        details_add_all(d.root, &p);
        page_data(doc_buf(d.root, DOC_FIGURE), &p);
        d.figures = page_figures(&p);
    } else {
        verdict_add_evidence(d.root, &p);
    }
    d.end = doc_add(d.root, DOC_SECTION, NULL);
    return d;
}

void
run_doc_release(struct run_doc *d)
{
    doc_free_p(&d->root);
}

/* A hunt keeps its bundles two levels below itself. */
struct run_doc
run_doc_with_parent(struct run_source source)
{
    const char *gate = source.manifest->gate;
    CLEANUP_FREE char *dir = xasprintf("%s/%s", source.dir, gate ?: "../..");
    CLEANUP_FREE char *path =
        xasprintf("%s/%s", dir, gate != NULL ? "gate.json" : HUNT_FILE);
    json_auto_t *state = json_load_file(path, 0, NULL);

    source.parent = dir;
    source.parent_state = state;
    return run_doc_new(&source);
}

/* A gate writes its page after its runs, so only a link's directory must exist.
 */
static char *
run_relative_url(void *from, const char *path)
{
    CLEANUP_FREE char *copy = xstrdup(path);
    CLEANUP_FREE char *dir = path_between(from, dirname(copy));
    struct buf url = {.max = DOC_BYTES_MAX};

    if (dir == NULL)
        return NULL;
    if (!string_is(dir, ".")) {
        text_url(&url, dir, "/");
        buf_puts(&url, "/");
    }
    text_url(&url, strrchr(path, '/') + 1, "");
    return buf_take(&url);
}

char *
run_title(const struct manifest *manifest)
{
    return xasprintf("%s: %s", manifest_status_word(manifest),
                     manifest->scenario ?: "?");
}

void
run_write_summary(struct buf *out, const struct run_doc *d, const char *dir)
{
    doc_write_markdown(out, d->root,
                       &(struct doc_place){dir, run_relative_url, (void *)dir});
}

void
run_write_page(struct buf *out, const struct run_doc *d,
               const struct manifest *manifest, const char *dir)
{
    CLEANUP_FREE char *title = run_title(manifest);

    page_begin(out, title);
    doc_write_html(out, d->root,
                   &(struct doc_place){dir, run_relative_url, (void *)dir});
    page_end(out);
}
