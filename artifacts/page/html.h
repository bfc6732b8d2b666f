/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTML that the pages of runs, gates and hunts share.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_HTML_H
#define ORDEAL_ARTIFACTS_PAGE_HTML_H

#include "base/buf.h"

#define HTML_END "</main></body></html>\n"

/* Begins a page that has its style inside, and a script for its commands. */
void html_begin(struct buf *out, const char *title);

/* Appends a page up to its title. It may run only that script, and fetches
 * nothing. */
void html_put_head(struct buf *out, const char *title, const char *script);

/* Appends 'text' as text between two pieces of HTML. */
void html_put(struct buf *out, const char *before, const char *text,
              const char *after);

#endif
