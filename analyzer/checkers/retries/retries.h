/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the files of the checker duplicate_execution share.
 *
 * The effects of a retry show in the calls of the history's model. What is
 * reported there is a violation whatever its cause. It is attributed to retries
 * only if they explain it, and is otherwise left to the model.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_RETRIES_RETRIES_H
#define ORDEAL_ANALYZER_CHECKERS_RETRIES_RETRIES_H

#include "analyzer/calls/calls.h"
#include "analyzer/checkers/checker.h"

/* How a call's operation was sent. Failed attempts do not count. */
struct sendings {
    uint32_t operation;
    uint32_t count;
    uint32_t second_invoke; /* event, or TABLE_NONE */
    uint32_t last_end;      /* event; TABLE_NONE: an attempt has not ended */
    uint32_t last_invoke;   /* event */
    /* The invocation of the first acknowledged attempt, if that is a retry; or
     * TABLE_NONE. */
    uint32_t acked_retry;
    bool in_doubt; /* an attempt has no response, and may act after its end */
};

struct effects {
    struct checker_run *run;
    const struct calls *calls;
    /* By operation: a later read would have shown a second execution. */
    bool *observed;
    uint32_t final_event; /* table_final_event() */
    bool fresh_reads;     /* a read has all that was acknowledged before it */
};

/* Makes the checker not applicable if no second execution could have shown. */
void opportunities_count(struct checker_run *run, const bool *observed);

/* ---- moments.c ---- */

/* Where each execution of an operation would show. Without either, only one
 * that follows an overwrite would. */
struct visibility {
    bool in_results; /* if its response arrives */
    bool in_effects;
};

/* Lists the triggers of a function that the system deduplicates. */
void moments_list(struct opportunities *o, const char *function);
/* Counts those of a retried operation that is an opportunity. */
void moments_count(struct opportunities *o, uint32_t op,
                   struct visibility shows);

/* ---- effects.c ---- */

/* Checks the effects if the model shows them, and fills in 'observed'. */
void effects_check(struct checker_run *run, bool *observed);

/* Counts the attempts that began before the event. */
struct sendings effects_sendings(const struct effects *e, uint32_t call,
                                 uint32_t before);

/* Returns whether a retry explains why the call 'read' lacks the effect of
 * 'write': only a retry was acknowledged, and no fault struck between the two
 * that could have lost an effect. */
bool effects_retry_explains_lack(const struct effects *e, uint32_t write,
                                 uint32_t read);

/* Return the events of a call; TABLE_NONE if it is open. */
uint32_t effects_begin(const struct effects *e, uint32_t call);
uint32_t effects_end(const struct effects *e, uint32_t call);

/* Adds the first two attempts that were sent, and the last two before the
 * event, to the witness. */
void effects_witness(struct checker_run *run, uint32_t op, uint32_t before);

/* Reports that the call 'read' shows the effect of 'write' twice or not at all.
 */
void effects_report(const struct effects *e, enum anomaly rule, uint32_t write,
                    uint32_t read, const char *fmt, ...) PRINTF_LIKE(5, 6);

void elements_check(const struct effects *e); /* sets, queues, logs, lists */
void amounts_check(const struct effects *e);  /* counters, accounts */
void rewrites_check(const struct effects *e); /* registers */

#endif
