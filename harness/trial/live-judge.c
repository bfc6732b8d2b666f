/* SPDX-License-Identifier: Apache-2.0 */
/* Failure modes: a history that cannot be judged is left to the end of the run,
 * which says why. */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#include "analyzer/analysis.h"
#include "base/arena.h"
#include "base/log.h"
#include "harness/trial/live-judge.h"

#define LIVE_POLL_NS (2 * NS_PER_MS)
#define LIVE_LOOK_MAX_NS (10 * NS_PER_S)

struct live_judge {
    char *path;
    struct history_writer *history;
    void (*act)(void *ctx, const struct live_violation *v);
    void *ctx;
    struct live_violation violation;
    atomic_bool stopping, found;
    pthread_t thread;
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

/* Whether the history contradicts itself. */
static bool
live_look(struct live_judge *j, uint64_t judged)
{
    const struct analyzer_options options = {.deadline_ns = LIVE_LOOK_MAX_NS,
                                             .origin = ORIGIN_RUN,
                                             .growing = true,
                                             .stop = &j->stopping,
                                             .jobs = 1};
    struct error ignored = {0};
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;
    const struct checker_result *guilty;

    j->violation.looks++;
    if (analyzer_run(j->path, &options, &analysis, &ignored) < 0)
        return false;
    guilty = atomic_load(&j->stopping)
                 ? NULL
                 : result_first(analysis->whole, CHECKED_INVALID);
    if (guilty != NULL)
        live_describe(j, guilty, judged);
    return guilty != NULL;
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
            clock_sleep_ns(clock, LIVE_POLL_NS);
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
        clock_sleep_ns(clock, took_ns);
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
    free(j->path);
    free(j);
}
