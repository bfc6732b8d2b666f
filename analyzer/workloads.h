/* SPDX-License-Identifier: Apache-2.0 */
/* Where a run with several workloads keeps them (analysis.h has their results).
 */
#ifndef ORDEAL_ANALYZER_WORKLOADS_H
#define ORDEAL_ANALYZER_WORKLOADS_H

#include "analyzer/analyzer.h"

/* The key in a history's meta and in a result, and the folder in a bundle. */
#define ANALYZER_WORKLOADS "workloads"

#endif
