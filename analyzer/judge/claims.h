/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what a result may claim, from its checkers and its opportunities. */
#ifndef ORDEAL_ANALYZER_JUDGE_CLAIMS_H
#define ORDEAL_ANALYZER_JUDGE_CLAIMS_H

#include "analyzer/opportunities/opportunities.h"
#include "analyzer/result.h"

/* Adds the properties to a result that has all its checkers and findings. */
void claims_add_properties(struct workload_result *result,
                           struct opportunities *o);

#endif
