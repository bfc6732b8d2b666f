/* SPDX-License-Identifier: Apache-2.0 */
/* analyzer/job-responses.h, for a table that has jobs. */
#ifndef ORDEAL_ANALYZER_CHECKERS_JOBS_RESPONSES_H
#define ORDEAL_ANALYZER_CHECKERS_JOBS_RESPONSES_H

#include "analyzer/job-responses.h"
#include "analyzer/table/table.h"

struct job_responses responses_measure(const struct table *t);

#endif
