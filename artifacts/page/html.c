/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/held.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/text/quote.h"

void
html_put(struct buf *out, const char *before, const char *text,
         const char *after)
{
    buf_puts(out, before);
    text_xml(out, text);
    buf_puts(out, after);
}

void
html_begin(struct buf *out, const char *title)
{
    html_put(out,
             "<!DOCTYPE html>\n<html lang=\"en\"><head><meta "
             "charset=\"utf-8\"><meta name=\"viewport\" "
             "content=\"width=device-width,initial-scale=1\">\n<meta "
             "http-equiv=\"Content-Security-Policy\" content=\"default-src "
             "'none'; style-src 'unsafe-inline'\">\n<title>",
             title, "</title>");
    buf_printf(out, "<style>%s</style></head><body><main>\n",
               page_parts.page_css);
}

void
html_put_key(struct buf *out, const char *before, const json_t *object,
             const char *key, const char *after)
{
    if (*json_get_text(object, key) != '\0')
        html_put(out, before, json_get_text(object, key), after);
}

void
html_properties(struct buf *out, const json_t *result)
{
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    held_report_table(d, json_object_get(result, "properties"));
    doc_write_html(out, d, &(struct doc_place){.dir = "."});
}

void
html_untested(struct buf *out, const char *heading, const json_t *result)
{
    CLEANUP(buf_release) struct buf list = {.max = out->max};
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    buf_reset(&untested_report(d, result)->text);
    doc_write_html(&list, d, &(struct doc_place){.dir = "."});
    if (list.len > 0)
        buf_printf(out, "%s%s", heading, buf_text(&list));
}
