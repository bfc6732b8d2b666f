/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The responses in a load's window that did not fit their declared requests.
 * Their operations are not checked, so any bug may hide among them, and a run
 * passes only if a fault explains each one.
 *
 * A fault explains those that it overlaps. It also explains all later ones that
 * are transient, such as an error inside a 200: like a 5xx, these may last
 * while the system recovers.
 *
 * A doubtful success has its result, but also a sign of trouble: a 202, an
 * error field, a cursor. If a fault explains the sign, it is such a misread.
 * Otherwise it may be the function's usual response. It then counts, as later
 * ones do, and a note lets the analyzer withhold the violations that it can
 * cause (analyzer/judge/doubts.h).
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LOAD_MISREADS_H
#define ORDEAL_HARNESS_LOAD_MISREADS_H

#include <stdint.h>

struct misreads {
    unsigned count, unexplained;
    unsigned early_reads; /* before the first fault, and not transient */
    char example[256];    /* the first unexplained one, or else the first */
    unsigned doubted;     /* successes that count */
    uint64_t usual;       /* a bit for the hash of each such function */
    char doubt[256];      /* the first one */
};

struct delivery;
struct load;

/* Call one before and one after the completion is recorded. 'faults_ended' is
 * from the start of the attempt. */
void misreads_settle_doubt(struct delivery *p, uint64_t faults_ended);
void misreads_observe(const struct delivery *p, uint64_t faults_ended);

struct misreads misreads_of(struct load *l); /* NULL has none */

#endif
