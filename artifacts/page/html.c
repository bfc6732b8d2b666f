/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <string.h>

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
html_put_head(struct buf *out, const char *title, const char *script)
{
    unsigned char digest[SHA256_DIGEST_LENGTH] = {0};
    char text[2 * SHA256_DIGEST_LENGTH];

    SHA256((const unsigned char *)script, strlen(script), digest);
    EVP_EncodeBlock((unsigned char *)text, digest, sizeof(digest));
    buf_printf(out,
               "<!DOCTYPE html>\n<html lang=\"en\"><head><meta "
               "charset=\"utf-8\">\n<meta "
               "http-equiv=\"Content-Security-Policy\" content=\"default-src "
               "'none'; style-src 'unsafe-inline'; script-src 'sha256-%s'\">\n",
               text);
    html_put(out,
             "<meta name=\"viewport\" "
             "content=\"width=device-width,initial-scale=1\">\n<title>",
             title, "</title>\n");
}

void
html_begin(struct buf *out, const char *title)
{
    html_put_head(out, title, page_parts.commands_js);
    buf_printf(out, "<style>%s</style><script>%s</script></head><body><main>\n",
               page_parts.page_css, page_parts.commands_js);
}
