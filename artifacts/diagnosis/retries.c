/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the attempts of a duplicate execution, and what happened between them.
 */
#include "config.h"

#include <sys/param.h>

#include "artifacts/diagnosis/inquiry.h"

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
    diagnosis_add_failover_steps(q, d, first->start_ns, last);
    blame_add_steps(d, d->time_ns);
    /* After a fault, a second result may only be the symptom of a lost write.
     */
    if (blame_count(q, first->start_ns, MAX(first->end_ns, last->end_ns)) == 0)
        d->rank = RANK_RETRY;
}
