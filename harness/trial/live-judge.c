/* SPDX-License-Identifier: Apache-2.0 */
/* Failure modes: a history that cannot be judged is left to the end of the run,
 * which says why. */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "analyzer/analysis.h"
#include "analyzer/checkers.h"
#include "analyzer/unset-keys.h"
#include "base/arena.h"
#include "base/log.h"
#include "harness/trial/live-judge.h"

#define LIVE_POLL_NS (2 * NS_PER_MS)
#define LIVE_REST_NS (200 * NS_PER_MS)
#define LIVE_REST_FACTOR 4

struct live_judge {
    char *path;
    struct history_writer *history;
    void (*act)(void *ctx, const struct live_violation *v);
    void *ctx;
    struct live_violation violation;
    atomic_bool stopping, found;
    pthread_t thread;
    pthread_mutex_t lock; /* guards: */
    json_t *findings, *withheld;
    uint64_t findings_events; /* how many the history had */
};

static int64_t
live_event_ns(const char *path, uint64_t index)
{
    struct error ignored = {0};
    struct history_reader *reader = history_reader_open(path, &ignored);
    struct event event = {0};
    int64_t time_ns = 0;

    while (reader != NULL && history_next(reader, &event, &ignored) == 1)
        if (event.index == index)
            time_ns = event.time_ns;
    history_reader_free(reader);
    return time_ns;
}

static void
live_describe(struct live_judge *j, const struct checker_result *checker,
              uint64_t judged)
{
    struct live_violation *v = &j->violation;
    size_t count =
        checker->witness == NULL ? 0 : checker->witness->events.count;

    snprintf(v->checker, sizeof(v->checker), "%s", checker->checker);
    snprintf(v->text, sizeof(v->text), "%s", checker_result_text(checker));
    for (size_t i = 0; i < count; i++) {
        uint64_t index = (uint64_t)checker->witness->events.items[i];

        if (index > v->event)
            v->event = index;
    }
    if (count == 0)
        v->event = judged - 1;
    v->event_ns = live_event_ns(j->path, v->event);
}

/* Several checkers can report one wrong response. The first is the most exact.
 * The witness of a search can end early if retries fill it, so an anomaly that
 * it cannot name is never added to a named one. */
static bool
live_repeats_finding(const struct workload_result *r,
                     const struct result_finding *f)
{
    FOR_EACH (earlier, r->findings) {
        if (earlier == f || !checker_is(f->checker, CHECKER_DATA))
            break;
        if (string_is(earlier->anomaly, f->anomaly) ||
            (f->found == FOUND_NON_LINEARIZABLE &&
             string_is(f->checker, CHECKER_LINEARIZABLE) &&
             checker_is(earlier->checker, CHECKER_DATA)) ||
            (string_is(f->checker, CHECKER_LINEARIZABLE) &&
             f->time_ns.present && earlier->time_ns.value == f->time_ns.value))
            return true;
    }
    return false;
}

static void
live_keep_findings(struct live_judge *j, const struct workload_result *r,
                   uint64_t events)
{
    json_auto_t *all = json_array();

    FOR_EACH (f, r->findings) {
        json_auto_t *one = schema_save(&result_finding_schema, f);
        const struct checker_result *c = result_checker(r, f->checker);

        json_object_set_new(one, "count", json_integer(c ? c->count : 1));
        if (!live_repeats_finding(r, f))
            json_array_append(all, one);
    }
    pthread_mutex_lock(&j->lock);
    /* A look that ran out of time has found nothing, and disproves nothing. */
    if (events >= j->findings_events && json_array_size(all) > 0) {
        json_decref(j->findings);
        j->findings = TAKE(all);
        j->findings_events = events;
    }
    FOR_EACH (c, r->checkers) {
        if (c->verdict == CHECKED_INVALID)
            json_object_del(j->withheld, c->checker);
        else if (events >= j->findings_events &&
                 json_object_get(c->details, UNSET_KEYS_DETAIL) != NULL)
            json_object_set_new(j->withheld, c->checker,
                                json_string(checker_result_text(c)));
    }
    pthread_mutex_unlock(&j->lock);
}

struct analysis *
live_judge_check(struct live_judge *j, struct error *err)
{
    const struct analyzer_options options = {.deadline_ns = LIVE_LOOK_MAX_NS,
                                             .origin = ORIGIN_RUN,
                                             .growing = true,
                                             .stop = &j->stopping,
                                             .jobs = 1};
    struct analysis *analysis = NULL;
    struct history_stat stat;

    history_writer_stat(j->history, &stat);
    /* 'act' cannot wait for the disk. */
    if ((j->act == NULL && history_sync(j->history, err) < 0) ||
        analyzer_run(j->path, &options, &analysis, err) < 0)
        return NULL;
    live_keep_findings(j, analysis->whole, stat.event_count);
    return analysis;
}

json_t *
live_judge_findings(struct live_judge *j)
{
    json_t *copy = NULL;

    if (j != NULL) {
        pthread_mutex_lock(&j->lock);
        copy = json_deep_copy(j->findings);
        pthread_mutex_unlock(&j->lock);
    }
    return copy ?: json_array();
}

json_t *
live_judge_withheld(struct live_judge *j)
{
    json_t *copy = NULL;

    if (j != NULL) {
        pthread_mutex_lock(&j->lock);
        copy = json_deep_copy(j->withheld);
        pthread_mutex_unlock(&j->lock);
    }
    return copy ?: json_object();
}

/* Returns whether there is a violation to act on. */
static bool
live_look(struct live_judge *j, uint64_t judged)
{
    struct error ignored = {0};
    CLEANUP(analysis_free_p)
    struct analysis *analysis = live_judge_check(j, &ignored);
    const struct checker_result *guilty;

    j->violation.looks++;
    if (analysis == NULL || j->act == NULL)
        return false;
    guilty = atomic_load(&j->stopping)
                 ? NULL
                 : result_first(analysis->whole, CHECKED_INVALID);
    if (guilty != NULL)
        live_describe(j, guilty, judged);
    return guilty != NULL;
}

static bool
live_is_stopping(void *ctx)
{
    return atomic_load(&((struct live_judge *)ctx)->stopping);
}

static void *
live_main(void *arg)
{
    struct live_judge *j = arg;
    struct clock *clock = clock_monotonic();
    uint64_t judged = 0;

    while (!atomic_load(&j->stopping)) {
        int64_t began_ns = clock_now_ns(clock), took_ns;
        struct history_stat stat;

        history_writer_stat(j->history, &stat);
        if (stat.event_count == judged) {
            clock_sleep_ns(clock, j->act == NULL ? LIVE_REST_NS : LIVE_POLL_NS);
            continue;
        }
        judged = stat.event_count;
        if (live_look(j, judged)) {
            j->act(j->ctx, &j->violation);
            atomic_store(&j->found, true);
            break;
        }
        took_ns = clock_now_ns(clock) - began_ns;
        if (took_ns > j->violation.longest_ns)
            j->violation.longest_ns = took_ns;
        if (j->act != NULL)
            clock_sleep_ns(clock, took_ns);
        else
            clock_poll(clock,
                       clock_now_ns(clock) + LIVE_REST_NS +
                           LIVE_REST_FACTOR * took_ns,
                       LIVE_REST_NS, live_is_stopping, j);
    }
    return NULL;
}

struct live_judge *
live_judge_start(const char *path, struct history_writer *history,
                 void (*act)(void *ctx, const struct live_violation *v),
                 void *ctx)
{
    struct live_judge *j = xcalloc(1, sizeof(*j));

    j->path = xstrdup(path);
    j->history = history;
    j->act = act;
    j->ctx = ctx;
    j->withheld = json_object();
    pthread_mutex_init(&j->lock, NULL);
    if (pthread_create(&j->thread, NULL, live_main, j) != 0)
        assert(!"cannot start a thread");
    return j;
}

bool
live_judge_found(const struct live_judge *j)
{
    return j != NULL && atomic_load(&j->found);
}

void
live_judge_stop(struct live_judge *j)
{
    if (j == NULL)
        return;
    atomic_store(&j->stopping, true);
    pthread_join(j->thread, NULL);
    log_debug("judge", "%llu looks, the longest %.1f ms",
              (unsigned long long)j->violation.looks,
              (double)j->violation.longest_ns / 1e6);
    pthread_mutex_destroy(&j->lock);
    json_decref(j->findings);
    json_decref(j->withheld);
    free(j->path);
    free(j);
}
