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

/* Begins a page that has its style inside, and runs no script. */
void html_begin(struct buf *out, const char *title);

/* Appends 'text' as text between two pieces of HTML. */
void html_put(struct buf *out, const char *before, const char *text,
              const char *after);

#endif
