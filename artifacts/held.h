/* SPDX-License-Identifier: Apache-2.0 */
/* Says which properties have held, and which were not tested. The functions
 * take the "properties" of a run, a gate or a hunt. */
#ifndef ORDEAL_ARTIFACTS_HELD_H
#define ORDEAL_ARTIFACTS_HELD_H

#include <jansson.h>

#include "artifacts/doc/doc.h"

/* In a brief report, what has held gives way before what was not tested. */
#define HELD_BRIEF_WEIGHT 2

/* Appends what has held. Several workloads get a list each, with 'between'
 * between them. */
void held_put_claims(struct buf *out, const json_t *properties,
                     const char *between);

/* Appends lines that begin with 'prefix'. Minor properties need 'all'. */
void held_put_untested(struct buf *out, const json_t *properties, bool all,
                       const char *prefix);
/* Returns whether those lines have the property with that id. */
bool held_lists_untested(const json_t *properties, const char *property);

/* Adds a fact with the violated properties, and returns it. */
struct doc *held_report_broken(struct doc *parent, const json_t *properties);

/* Each adds to a report. For terminals, what has held: */
void held_report(struct doc *parent, const json_t *properties,
                 struct doc_layout layout);
/* for files, the three checks of glance.h, and a table of all properties; */
void held_report_checks(struct doc *parent, const json_t *properties);
void held_report_table(struct doc *parent, const json_t *properties);
/* and the items for the list of untested.h. */
void held_report_untested(struct doc *list, const char *label,
                          const json_t *properties, bool all);

#endif
