/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A note "doubt" says that a client took a response for a success, although it
 * had a sign of unfinished work, of an error or of a further page. If the
 * history is valid, the sign was harmless. Otherwise it may be the cause, so
 * the result is unknown, and names the key that settles it.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ANALYZER_JUDGE_DOUBTS_H
#define ORDEAL_ANALYZER_JUDGE_DOUBTS_H

#include "analyzer/result.h"
#include "analyzer/table/table.h"

/* Withdraws the findings that such a response can cause. Returns whether the
 * history has one. */
bool doubts_review(const struct table *t, struct workload_result *result);

#endif
