/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the checkers declare about themselves (checkers/checker.h), for code
 * that has only the name from a result. No other file keeps a list of those
 * names.
 *
 * Threads: any.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_H
#define ORDEAL_ANALYZER_CHECKERS_H

#define CHECKERS_MAX 64

/* The name under which a model with a sequential specification reports. */
#define CHECKER_LINEARIZABLE "linearizable"

/* What a violation means. Each kind is a bit, so callers can ask for several.
 */
enum checker_kind {
    CHECKER_DATA = 1 << 0,      /* data was lost, or a response was wrong */
    CHECKER_OUTAGE = 1 << 1,    /* the system did not serve */
    CHECKER_CRASH = 1 << 2,     /* a process died */
    CHECKER_PANIC = 1 << 3,     /* a process logged a crash, and may live on */
    CHECKER_ASSERTION = 1 << 4, /* the system's own test assertion failed */
    CHECKER_PROTOCOL = 1 << 5,  /* a broken rule that stored data cannot show */
};

/* Returns whether the checker has one of the kinds. Models and unknown names
 * count as CHECKER_DATA. */
bool checker_is(const char *name, unsigned kinds);

/* Returns whether a user's program gives the verdict. The name may be NULL. */
bool checker_is_users(const char *name);

/* Returns whether that program also names the anomalies. */
bool checker_names_anomalies(const char *name);

/* Returns whether it checks the calls to a downstream service. */
bool checker_is_of_jobs(const char *name);

/* Returns a sentence on what a checker or a model expects, or NULL. */
const char *checker_expects(const char *name);

/* Each returns the i-th of those that checkers declare, or NULL at the end. One
 * whose id is NULL is an unused place. */
const struct property_info *checker_own_property(unsigned i);
const struct anomaly_info *checker_own_anomaly(unsigned i);

#endif
