/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/job-responses.h"
#include "base/log.h"
#include "base/program/downstream.h"
#include "base/signals.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-responses.h"

#define RESPONSES_POLL_NS (125 * NS_PER_MS)
/* The watch ends when the calls have ceased for this time. After a repeat it
 * allows for a backoff. The analyzer applies the same rule to slower retries.
 */
#define RESPONSES_QUIET_NS (1125 * NS_PER_MS)
#define RESPONSES_BACKOFF_NS (3 * NS_PER_S)
#define RESPONSES_WATCH_NS (8 * NS_PER_S)

static int
responses_watch(struct trial *t, struct job_responses *r, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int64_t began_ns = clock_now_ns(clock), called_ns = began_ns;

    for (;; clock_sleep_ns(clock, RESPONSES_POLL_NS)) {
        int64_t now_ns = clock_now_ns(clock);
        uint32_t calls = r->calls;

        if (history_sync(t->records.history, err) < 0 ||
            job_responses_read(t->records.history_path, r, err) < 0)
            return -1;
        if (r->calls != calls)
            called_ns = now_ns;
        if (r->accepted == 0 || r->rejected || signals_came() ||
            now_ns - began_ns > RESPONSES_WATCH_NS ||
            now_ns - called_ns >
                (r->repeated > 0 ? RESPONSES_BACKOFF_NS : RESPONSES_QUIET_NS))
            return 0;
    }
}

int
trial_watch_responses(struct trial *t, struct error *err)
{
    struct job_responses r = {0};

    /* An early nemesis has injected faults already. */
    if (!downstream_promises_of(trial_system(t)->params).declared ||
        t->first->nemesis != NULL)
        return 0;
    if (responses_watch(t, &r, err) < 0)
        return -1;
    if (!r.rejected)
        return 0;
    if (r.duplicated)
        return error_set(err, ERROR_ENVIRONMENT, JOB_RESPONSES_REJECTED);
    log_warning("downstream", JOB_RESPONSES_REJECTED);
    trial_remark(t, JOB_RESPONSES_REJECTED);
    return 0;
}
