/* SPDX-License-Identifier: Apache-2.0 */
/* Says which properties have held, and which were not tested. The functions
 * take the "properties" of a run, a gate or a hunt. */
#ifndef ORDEAL_ARTIFACTS_HELD_H
#define ORDEAL_ARTIFACTS_HELD_H

#include <jansson.h>

#include "base/buf.h"

/* Appends what has held. Several workloads get a list each, with 'between'
 * between them. */
void held_put_claims(struct buf *out, const json_t *properties,
                     const char *between);

/* Appends lines that begin with 'prefix'. Minor properties need 'all'. */
void held_put_untested(struct buf *out, const json_t *properties, bool all,
                       const char *prefix);

/* Fills an empty buffer with what one item, also of a run, leaves untested. */
void held_put_limits(struct buf *out, const json_t *item);

/* Appends both; 'gaps' may be 'out'. 'indent' is the width of the labels. */
void held_text(struct buf *out, struct buf *gaps, const json_t *properties,
               int indent);

/* Appends the three checks of glance.h for a page. */
void held_html_checks(struct buf *out, const json_t *properties);

/* Writes lines of plain text as a list. */
void held_markdown_lines(struct buf *out, const char *text);

/* Writes a section with a line for each workload and property. */
void held_markdown(struct buf *out, const json_t *properties);

#endif
