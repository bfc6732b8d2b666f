/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal plan SUITE': prints the rows of a suite, or writes them to a file. */
#ifndef ORDEAL_HARNESS_CLI_PLAN_SUITE_H
#define ORDEAL_HARNESS_CLI_PLAN_SUITE_H

#include "harness/suites/rows/matrix.h"

struct plan_suite {
    struct matrix_options matrix;
    int64_t budget_ns; /* 0: none */
    int64_t split_ns;  /* the time of a part, to print their number; or 0 */
    const char *lanes; /* that the budget is for; NULL: one */
    const char *write; /* a file, or NULL */
    bool measure;      /* calibrate a derived suite by a run */
    bool as_json;
};

int plan_suite(const struct plan_suite *o, struct error *err);

#endif
