/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Time without service by class of faults, as pages and a gate's reports show
 * it. It is the key "outages" of gate.json. harness/suites/ledger/outages.h
 * fills it for a gate.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ARTIFACTS_OUTAGE_TABLE_H
#define ORDEAL_ARTIFACTS_OUTAGE_TABLE_H

#include "analyzer/result-service.h"
#include "artifacts/doc/doc.h"

struct outage_row {
    char *class;
    int64_t faults;
    int64_t outages, starved; /* the host may explain the starved outages */
    int64_t median_ns, worst_ns;
    int64_t worst_row; /* of the gate; 0: none */
    int64_t limit_ns;  /* 0: none is declared */
    int64_t usual_ns;  /* in earlier nights; 0: not known */
    bool over_limit, risen;
    bool unfinished; /* the load ended during one, so the worst is a lower bound
                      */
};

struct outage_table {
    LIST_OF(struct outage_row); /* the worst first */
};

extern const struct schema outage_row_schema;

/* Adds a row with the figures of a class that is summed up. */
struct outage_row *outage_table_add(struct outage_table *t,
                                    const struct class_downtime *c);
void outage_table_release(struct outage_table *t);

/* Adds the table, which terminals get as one line. 'pages' has the report of
 * each class's worst outage, and may be NULL. */
void outage_report(struct doc *parent, const struct outage_table *t,
                   const struct texts *pages);

#endif
