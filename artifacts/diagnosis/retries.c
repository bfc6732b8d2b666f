/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the attempts of a duplicate execution, and what happened between them.
 */
#include "config.h"

#include <sys/param.h>

#include "artifacts/diagnosis/inquiry.h"

#define RETRIES_FAULT_STEPS_MAX 4

static void
retries_attempt_steps(const struct inquiry *q, json_t *steps, size_t attempt,
                      bool first)
{
    const struct recall_attempt *a = &q->recall->attempts[attempt];
    const char *node = inquiry_node(q, a);
    const char *function = q->recall->functions.names[a->function];

    diagnosis_add_step(steps, a->start_ns,
                       json_sprintf(first ? "the %s was sent to %s"
                                          : "the %s was sent again, to %s",
                                    function, node),
                       NULL, NULL);
    diagnosis_add_step(
        steps, a->end_ns,
        json_sprintf(a->outcome == RECALL_OK ? "%s acknowledged %s"
                                             : "%s left %s without a result",
                     node, first ? "the first attempt" : "the retry"),
        node, first ? NULL : a);
}

/* Adds the last faults in the span; returns whether there was any. */
static bool
retries_fault_steps(const struct inquiry *q, json_t *steps, int64_t from_ns,
                    int64_t to_ns)
{
    unsigned count = 0;

    for (size_t i = q->faults.count; i-- > 0;) {
        const struct fault_span *f = &q->faults.items[i];

        if (f->begun_ns > to_ns || f->to_ns < from_ns ||
            count++ >= RETRIES_FAULT_STEPS_MAX)
            continue;
        diagnosis_add_fault_step(steps, f, f->begun_ns, "began");
        if (f->to_ns < to_ns)
            diagnosis_add_fault_step(steps, f, f->to_ns, "was healed");
    }
    return count > 0;
}

/* A fault can cause a second execution only between the first attempt and a
 * retry. If a retry had ended before it began, that one may have done the harm.
 */
void
diagnosis_blame_retry(const struct inquiry *q, struct diagnosis *d)
{
    const struct recall_attempt *first = NULL, *second = NULL, *last = NULL;
    const struct fault_span *cause = NULL;

    for (size_t i = 0; i < q->recall->count; i++) {
        const struct recall_attempt *a = &q->recall->attempts[i];

        if (!diagnosis_shows(d, a) ||
            !q->recall->table->attempts.outline[i].mutation ||
            (first != NULL && a->function != first->function))
            continue;
        second = second == NULL && first != NULL ? a : second;
        first = first ?: a;
        last = a;
    }
    d->only_precedes = true;
    for (size_t i = q->faults.count; second != NULL && i-- > 0;) {
        const struct fault_span *f = &q->faults.items[i];

        /* An acknowledged key goes missing with the state, or at another node.
         */
        if (f->to_ns >= first->start_ns && f->begun_ns <= second->end_ns &&
            (first->outcome != RECALL_OK || f->destroys != DESTROYS_NOTHING ||
             first->node != last->node))
            cause = f;
    }
    if (cause == NULL)
        return;
    d->fault = cause;
    d->only_precedes = false;
    d->possible_faults = blame_count(q, NULL, DESTROYS_NOTHING, first->start_ns,
                                     MAX(second->end_ns, last->end_ns));
}

void
diagnosis_from_retries(struct inquiry *q, struct diagnosis *d)
{
    const struct recall_attempt *first = NULL, *last = NULL;

    d->steps = json_array();
    for (size_t i = 0; i < q->recall->count; i++) {
        const struct recall_attempt *a = &q->recall->attempts[i];

        if (!diagnosis_shows(d, a))
            continue;
        if (q->recall->table->attempts.outline[i].mutation &&
            (first == NULL || a->function == first->function)) {
            retries_attempt_steps(q, d->steps, i, first == NULL);
            first = first ?: a;
            last = a;
        } else {
            diagnosis_add_step(
                d->steps, a->end_ns,
                json_sprintf("%s served the %s that shows it",
                             inquiry_node(q, a),
                             q->recall->functions.names[a->function]),
                inquiry_node(q, a), a);
        }
    }
    if (first == NULL)
        return;
    diagnosis_add_failover_steps(q, d->steps, first->start_ns, last);
    /* After a fault, a second result may only be the symptom of a lost write.
     */
    if (!retries_fault_steps(q, d->steps, first->start_ns,
                             MAX(first->end_ns, last->end_ns)))
        d->rank = RANK_RETRY;
}
