/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTML that the pages of runs, gates and hunts share. Every string of the JSON
 * is treated as untrusted text.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_HTML_H
#define ORDEAL_ARTIFACTS_PAGE_HTML_H

#include <jansson.h>

#include "base/buf.h"

#define HTML_CANARY                                                            \
    "<p>This run is a gate's canary: Ordeal broke the system on purpose, "     \
    "to show that the checkers notice. A violation is expected.</p>\n"

#define HTML_END "</main></body></html>\n"

/* Begins a page that has its style inside, and runs no script. */
void html_begin(struct buf *out, const char *title);

/* Appends 'text' as text between two pieces of HTML. */
void html_put(struct buf *out, const char *before, const char *text,
              const char *after);
/* The same for a string of the object, if it has one. */
void html_put_key(struct buf *out, const char *before, const json_t *object,
                  const char *key, const char *after);

/* Appends a section with the "properties" of an analysis, a gate or a hunt. */
void html_properties(struct buf *out, const json_t *result);

/* Appends 'heading' and a list of what a gate or a hunt did not test, unless
 * that list is empty. */
void html_untested(struct buf *out, const char *heading, const json_t *result);

#endif
