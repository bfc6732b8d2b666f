/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of 'ordeal system test' share. */
#ifndef ORDEAL_HARNESS_RUN_SYSTEM_TEST_INTERNAL_H
#define ORDEAL_HARNESS_RUN_SYSTEM_TEST_INTERNAL_H

#include <sys/param.h>

#include "harness/trial/trial.h"

#define SYSTEM_SERVE_TIMEOUT_NS (50 * NS_PER_S)
#define SYSTEM_FUNCTIONS 128 /* of all workloads that it serves */

struct system_test {
    const char *path, *provider;
    struct scenario *scenario;
    struct system *system;
    char id[16];
    struct deployment deployment;
    struct system_output *output;
    struct exchange *exchange; /* of the workload that runs */
    struct {
        char name[40];
        unsigned asked, answered, ok;
        char last[256];      /* why the last one had no answer */
        char complaint[256]; /* about the client's first invalid response */
    } functions[SYSTEM_FUNCTIONS];
    unsigned function_count;
    /* The digests of one node after writes, until one differs. */
    struct {
        struct system_digest last;
        unsigned samples, positions;
        bool changed;
    } digests;
    unsigned node_count, node; /* the one that is asked next */
    int64_t answered_ns;       /* when the last answer came */
    unsigned in_vain; /* questions without an answer since the last one */
    bool used;        /* a workload has written to these nodes */
    bool troubled;    /* this workload had a violation, or no answer */
    bool sound;       /* with the default knobs, no workload had either */
    int wrong;        /* points that were not as they should be */
};

/* ---- system-test-output.c ---- */

/* From start to stop, a thread prints a line after each 10 s of silence. */
void system_output_start(struct system_test *t);
void system_output_stop(struct system_test *t);
/* Prints a result, unless a signal has come, which may have caused it. */
void system_point(struct system_test *t, bool good, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* Sets what that line says, after "for". */
void system_awaits(struct system_test *t, const char *fmt, ...)
    PRINTF_LIKE(2, 3);

/* ---- system-test.c ---- */

/* Starts it on empty nodes. If the system is sound, a workload runs there. */
int system_try_variant(struct system_test *t, const struct system *variant,
                       struct error *err);

/* Keeps the first complaint about the responses to a function. */
void system_note_complaint(struct system_test *t, const char *function,
                           const struct attempt_result *r);

/* ---- system-test-refusal.c ---- */

/* Lets two client programs ask for one lock or resource, outside the history.
 */
void system_provoke_refusal(struct system_test *t, const char *capability);

/* ---- system-test-status.c ---- */

void system_sample_digest(struct system_test *t);
void system_try_status(struct system_test *t);

/* ---- system-test-hunt.c ---- */

int system_try_faults(struct system_test *t, struct error *err);
/* Leaves no usable deployment. */
void system_try_knobs(struct system_test *t);

static inline int64_t
system_serve_limit_ns(const struct system_test *t)
{
    return MAX(SYSTEM_SERVE_TIMEOUT_NS, t->system->recovery_ns);
}

#endif
