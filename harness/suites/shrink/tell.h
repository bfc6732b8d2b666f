/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A search in words: its steps while it goes on, and the report at the end.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SHRINK_TELL_H
#define ORDEAL_HARNESS_SHRINK_TELL_H

#include <jansson.h>

#include "base/buf.h"
#include "harness/suites/shrink/search.h"

/* "0 of 5: without 3 and 7": the case beside the one it was made from.  The
 * caller frees. */
char *tell_case(const struct search *s, size_t number);

/* The report as JSON (docs/dev/OUTPUT-FILES.md).  New reference. */
json_t *tell_report(const struct search *s, const json_t *state);
void tell_report_text(const json_t *report, struct buf *out);

#endif
