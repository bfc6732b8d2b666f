/* SPDX-License-Identifier: Apache-2.0 */
/* The part of the engine 'counter' for additions that answer the number. */
#ifndef ORDEAL_ANALYZER_ENGINES_EXACT_COUNTER_TOTALS_H
#define ORDEAL_ANALYZER_ENGINES_EXACT_COUNTER_TOTALS_H

#include "analyzer/engines/engine.h"

/* The calls are of one counter, which begins with 'initial'. */
void counter_totals_decide(const struct problem *p, int64_t initial,
                           struct budget *b, struct decision *ret);

#endif
