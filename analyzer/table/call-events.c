/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/table/call-events.h"

static bool
attempt_is_refused(const struct table *t, uint32_t at)
{
    const struct attempts *a = &t->attempts;
    const struct answer *answer;

    if (t->outline)
        return a->outline[at].mutation && a->outline[at].refused;
    answer = a->answer[at] == TABLE_NONE ? NULL : &t->answers[a->answer[at]];
    return answer != NULL && answer->code != CODE_OK &&
           t->operations.mutation[answer->operation];
}

bool *
calls_refused(const struct calls *c, const struct table *t)
{
    CLEANUP_FREE bool *by_event = xcalloc(t->event_count + 1ul, sizeof(bool));
    bool *refused = xcalloc(c->count + 1ul, sizeof(*refused));

    for (uint32_t at = 0; at < t->attempts.count; at++)
        if (t->attempts.complete[at] < t->event_count)
            by_event[t->attempts.complete[at]] = attempt_is_refused(t, at);
    for (uint32_t i = 0; i < c->count; i++)
        refused[i] = call_end_event(c, i) < t->event_count &&
                     by_event[call_end_event(c, i)];
    return refused;
}
