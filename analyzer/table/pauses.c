/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>

#include "analyzer/table/errors.h"
#include "analyzer/table/pauses.h"
#include "base/compare.h"
#include "base/grpc-status.h"

/* A server that answers within this time is getting the CPU. */
#define PAUSES_PROMPT_NS 5e8

static bool
pauses_is_definite(const struct table *t, uint32_t attempt, bool failures)
{
    const struct attempts *a = &t->attempts;
    const char *error = grpc_error_as_http(t->names[a->error[attempt]]);

    if (a->complete[attempt] == TABLE_NONE)
        return false;
    /* No timeout ends like this, however late it comes. */
    if (a->outcome[attempt] == OUTCOME_OK
            ? failures
            : errors_is_refusal(t, attempt) &&
                  (failures || fnmatch("http_*", error, 0) == 0))
        return true;
    return (a->outcome[attempt] == OUTCOME_OK ||
            fnmatch("http_@(401|429|500)*", error, FNM_EXTMATCH) == 0) &&
           (double)table_time(t, a->complete[attempt]) -
                   (double)table_time(t, a->invoke[attempt]) <
               PAUSES_PROMPT_NS;
}

bool
pauses_are_disproved(const struct table *t, const struct pause_question *q)
{
    const struct attempts *a = &t->attempts;
    bool counts = false;

    for (uint32_t at = LOWER_BOUND(
             a->count, i, (double)table_time(t, a->invoke[i]) < q->from_ns);
         at < a->count && (double)table_time(t, a->invoke[at]) < q->to_ns;
         at++) {
        if (!pauses_is_definite(t, at, q->failures))
            return false;
        counts |= q->successes || a->outcome[at] != OUTCOME_OK;
    }
    return counts;
}

/* Returns when the last request before that time was sent, or else the time. */
static double
pauses_previous_request_ns(const struct table *t, double ns)
{
    const struct attempts *a = &t->attempts;
    uint32_t at =
        LOWER_BOUND(a->count, i, (double)table_time(t, a->invoke[i]) < ns);

    return at == 0 ? ns : (double)table_time(t, a->invoke[at - 1]);
}

double
pauses_seconds(const struct table *t, enum reach reach,
               const struct pause_question *q, const char **ret_cause)
{
    double ns = 0;

    /* A client that retries slowly leaves samples without a request. */
    if (pauses_are_disproved(t, q))
        return 0;
    FOR_EACH_DISTURBANCE (d, t, reach, .from = moment_at(q->from_ns),
                          .to = moment_at(q->to_ns)) {
        struct pause_question part = *q, wider;

        part.from_ns = fmax(q->from_ns, disturbance_from_ns(d, reach));
        part.to_ns = fmin(q->to_ns, disturbance_to_ns(d, reach));
        /* The stall may have hit a request that was already under way. */
        wider = part;
        wider.from_ns =
            fmax(q->from_ns, pauses_previous_request_ns(t, part.from_ns));
        if (part.to_ns <= part.from_ns ||
            (pauses_are_disproved(t, &part) && pauses_are_disproved(t, &wider)))
            continue;
        ns += d->share * (part.to_ns - part.from_ns);
        if (fields_get(&d->note->fields, "starved") != NULL)
            *ret_cause = fields_text(&d->note->fields, "starved");
    }
    return ns / 1e9;
}
