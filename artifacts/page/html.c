/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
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
