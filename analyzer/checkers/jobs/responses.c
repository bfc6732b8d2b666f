/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/causes.h"
#include "analyzer/checkers/jobs/responses.h"
#include "analyzer/table/load.h"

/* One repeat of each job is as likely a second enqueue as a retry. */
#define RESPONSES_CALLS_MIN 3
#define RESPONSES_JOBS_MIN 2
/* A retry is overdue after so many times the longest wait for one. */
#define RESPONSES_PATIENCE 2

/* The successful calls of a step, each after the response to the one before. */
struct series {
    uint32_t count;
    const struct job_call *first, *second, *last;
};

/* Returns the longest series of each job. The caller frees. 'ret_race' gets the
 * first event at which a second effect did not wait for any response. */
static struct series *
responses_list(const struct jobs *j, uint32_t *ret_race)
{
    CLEANUP_FREE struct series *steps =
        xcalloc(j->task_count + 1ul, sizeof(*steps));
    struct series *jobs = xcalloc(j->count + 1ul, sizeof(*jobs));

    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *c = &j->calls[i];
        struct series *s;

        if (c->job == TABLE_NONE || job_call_failed(c) || job_call_is_slow(c))
            continue;
        s = &steps[c->task];
        if (s->count > 0 && c->begin < s->last->end) {
            if (c->result == DOWNSTREAM_EFFECT)
                *ret_race = MIN(*ret_race, c->begin);
            continue;
        }
        s->last = c;
        if (++s->count == 1)
            s->first = c;
        if (s->count == 2)
            s->second = c;
        if (s->count > jobs[c->job].count)
            jobs[c->job] = *s;
    }
    return jobs;
}

/* Returns whether a read shows that some worker accepts a response. After a
 * fault, a lookup may finish a job instead. */
static bool
responses_finish_a_job(const struct table *t, const struct series *all)
{
    for (uint32_t at = 0; t->jobs->has_reads && at < t->attempts.count; at++) {
        const struct job_request *r = &t->jobs->requests[at];

        if (r->reads && r->state == JOB_DONE && r->job != TABLE_NONE &&
            all[r->job].count > 0 &&
            DISTURBANCE_FIRST(
                t, REACH_ONSET, .from = moment_of(t, all[r->job].first->begin),
                .to = moment_of(t, t->attempts.complete[at])) == NULL)
            return true;
    }
    return false;
}

struct job_responses
responses_measure(const struct table *t)
{
    const struct jobs *j = t->jobs;
    uint32_t race = TABLE_NONE;
    CLEANUP_FREE struct series *all = responses_list(j, &race);
    uint32_t calm = MIN(disturbances_first_fault(t).event, t->event_count - 1);
    struct job_responses ret = {.calls = jobs_count_calls(j)};
    double wait_s = 0, silence_s = 0;
    uint32_t persistent = 0;

    for (uint32_t i = 0; i < j->count; i++) {
        const struct series *s = &all[i];

        ret.accepted += j->items[i].accepted != TABLE_NONE;
        if (s->count == 0 || s->first->end > calm)
            continue;
        if (s->count == 1 || s->second->begin > calm) {
            silence_s = MAX(silence_s, causes_time(t, calm) -
                                           causes_time(t, s->first->end));
            continue;
        }
        wait_s = MAX(wait_s, causes_time(t, s->second->begin) -
                                 causes_time(t, s->first->begin));
        ret.repeated++;
        ret.duplicated |= s->second->result == DOWNSTREAM_EFFECT;
        persistent +=
            s->count >= RESPONSES_CALLS_MIN || j->items[i].state == JOB_FAILED;
    }
    ret.rejected = persistent >= RESPONSES_JOBS_MIN && race > calm &&
                   silence_s <= RESPONSES_PATIENCE * wait_s &&
                   !responses_finish_a_job(t, all);
    return ret;
}

int
job_responses_read(const char *history, struct job_responses *ret,
                   struct error *err)
{
    CLEANUP(load_release) struct load l = {0};

    if (load_open(&l, history, true, err) < 0)
        return -1;
    load_events(&l, false);
    *ret = (struct job_responses){0};
    if (l.table->jobs != NULL)
        *ret = responses_measure(l.table);
    return 0;
}
