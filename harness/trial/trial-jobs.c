/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/job-backlog.h"
#include "base/log.h"
#include "base/program/downstream.h"
#include "base/signals.h"
#include "deployment/note.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-jobs.h"
#include "harness/trial/trial-overtime.h"
#include "workloads/jobs.h"

#define JOBS_PROBE_NS NS_PER_S
#define JOBS_POLL_NS (250 * NS_PER_MS)
/* The effects of the last retries are in no backlog, so the calls must also
 * have ceased. Endless ones are watched for a limited time. */
#define JOBS_QUIET_NS (2 * NS_PER_S)
#define JOBS_NOISY_NS (10 * NS_PER_S)
/* For a stalled backlog that no wait could prove lost. */
#define JOBS_FUTILE_NS (5 * NS_PER_S)
/* For a backlog that keeps shrinking, beside twice the window. */
#define JOBS_DRAIN_NS (60 * NS_PER_S)

/* Times are on the history's clock. */
struct jobs_wait {
    struct trial *trial;
    struct patience patience; /* since the backlog last shrank */
    int64_t began_ns, shrank_ns, called_ns, asked_ns, probed_ns;
    uint32_t least, calls;
    bool draining, announced;
    bool over; /* it has applied, and no signal has cut it short */
};

static int64_t
jobs_now(struct jobs_wait *w)
{
    return clock_now_ns(&w->trial->first->since.clock);
}

/* The system may know that a missing job has failed. */
static void
jobs_read_states(struct jobs_wait *w, const struct job_backlog *b)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct error ignored = {0};
    struct workload_step step;
    struct load_answer answer;

    FOR_EACH (name, b->names) {
        if (!workload_read_job(w->trial->workload, name, &a, &step))
            continue;
        if (signals_came() ||
            load_ask(w->trial->load, &step.op, -1, &answer, &ignored) < 0 ||
            answer.result.kind != EVENT_OK)
            break;
    }
    w->asked_ns = jobs_now(w);
}

/* Submits a job now and then. Returns false if no more can be submitted. */
static bool
jobs_probe(struct jobs_wait *w)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct workload_step step = {0};
    struct load_answer answer;

    if (jobs_now(w) - w->began_ns > JOBS_DRAIN_NS)
        return false;
    if (jobs_now(w) - w->probed_ns < JOBS_PROBE_NS)
        return true;
    if (!workload_submit_job(w->trial->workload, &a, &step) ||
        load_ask(w->trial->load, &step.op, -1, &answer, &(struct error){0}) < 0)
        return false;
    w->probed_ns = jobs_now(w);
    w->least = UINT32_MAX;
    return true;
}

/* Returns whether the wait is over. */
static bool
jobs_observe(struct jobs_wait *w, const struct job_backlog *b)
{
    struct trial *t = w->trial;
    int64_t now_ns = jobs_now(w);
    int64_t length_ns =
        b->patience_ns + (b->futile ? JOBS_FUTILE_NS : trial_recovery_ns(t));
    uint32_t missing = b->jobs + b->ticks;

    if (b->calls != w->calls)
        w->called_ns = now_ns;
    w->calls = b->calls;
    if (b->needs_job && jobs_probe(w))
        return false;
    if (missing < w->least) {
        w->least = missing;
        w->shrank_ns = w->asked_ns = now_ns;
        patience_met(&w->patience);
        w->patience = b->futile ? patience_begin(t, length_ns)
                                : patience_for_recovery(t, length_ns,
                                                        "the workers resumed");
        w->draining =
            missing > 0 && now_ns - w->began_ns > length_ns + JOBS_DRAIN_NS +
                                                      2 * t->spec.window_ns;
    }
    if (missing == 0)
        return now_ns >= b->watch_until_ns &&
               (now_ns - w->called_ns >= JOBS_QUIET_NS ||
                now_ns - w->shrank_ns >= JOBS_NOISY_NS);
    if (w->draining || patience_is_over(&w->patience))
        return true;
    if (now_ns - w->asked_ns < JOBS_QUIET_NS)
        return false;
    if (!w->announced)
        log_info("run", "waiting up to %.0f s for missing %s (%u)",
                 (double)length_ns / 1e9, b->jobs > 0 ? "jobs" : "ticks",
                 b->jobs ?: b->ticks);
    w->announced = true;
    jobs_read_states(w, b);
    return false;
}

static int
jobs_wait(struct trial *t, struct jobs_wait *w, struct error *err)
{
    *w = (struct jobs_wait){
        .trial = t, .patience = patience_begin(t, 0), .least = UINT32_MAX};
    w->began_ns = w->called_ns = w->probed_ns = jobs_now(w);
    for (;;) {
        CLEANUP(job_backlog_release) struct job_backlog b = {0};
        int64_t took_ns = -jobs_now(w);

        if (history_sync(t->records.history, err) < 0 ||
            job_backlog_read(t->records.history_path, w->began_ns, &b, err) < 0)
            return -1;
        took_ns += jobs_now(w);
        if (!b.applies || signals_came() || (w->over = jobs_observe(w, &b)))
            return 0;
        /* A long history must not take the CPU from the workers. */
        clock_sleep_ns(clock_monotonic(),
                       MIN(JOBS_POLL_NS + 4 * took_ns, JOBS_QUIET_NS));
    }
}

int
trial_await_jobs(struct trial *t, struct error *err)
{
    struct note note = {.name = JOB_BACKLOG_NOTE};
    bool resumed = false;
    struct jobs_wait w;

    if (!downstream_promises_of(trial_system(t)->params).declared)
        return 0;
    if (jobs_wait(t, &w, err) < 0 ||
        (w.over && w.least == 0 &&
         trial_overtime_resume(t, &resumed, err) < 0) ||
        (resumed && jobs_wait(t, &w, err) < 0))
        return -1;
    if (!w.over)
        return 0;
    note_int(&note, "from_ns", w.began_ns);
    note_int(&note, "waited_ns", jobs_now(&w) - w.shrank_ns);
    patience_note(&w.patience, &note);
    if (w.draining)
        note_bool(&note, "draining", true);
    note_record(&note, t->records.history);
    return 0;
}
