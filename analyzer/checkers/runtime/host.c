/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether the host explains a finding that rests on time or on an exit.
 */
#include "config.h"

#include <stdio.h>
#include <sys/param.h>

#include "analyzer/checkers/report.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/job-backlog.h"
#include "analyzer/table/pauses.h"
#include "analyzer/table/service.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/text/utf8.h"

/* Starting programs saturate any host for a moment, which explains no exit. */
#define HOST_EXIT_PAUSE_S 3.0
/* It takes so long to record a sample, and begin the next. */
#define HOST_SAMPLE_GAP_NS (NS_PER_S / 2)

/* If all requests succeeded, the wait may have been for a node that clients do
 * not ask. The driver reads the states of missing jobs throughout its wait. */
static bool
host_asked_awaited(const struct table *t, const struct finding *f)
{
    const struct attempts *a = &t->attempts;
    const struct remark *backlog = table_last_note(t, JOB_BACKLOG_NOTE);
    CLEANUP(map_release) struct map nodes = {0};

    for (uint32_t i =
             LOWER_BOUND(a->count, k, table_time(t, a->invoke[k]) < f->from_ns);
         i < a->count && table_time(t, a->invoke[i]) <= f->to_ns; i++)
        map_intern(&nodes, map_key(a->node[i]));
    return f->anomaly == FOUND_POOL_LEAK ||
           nodes.count == json_array_size(json_object_get(t->meta, "nodes")) ||
           (backlog != NULL && backlog->time_ns == f->to_ns);
}

static bool
host_starved_wait(const struct table *t, const struct finding *f,
                  struct buf *why)
{
    const struct pause_question q = {.from_ns = (double)f->from_ns,
                                     .to_ns = (double)f->to_ns,
                                     .successes = host_asked_awaited(t, f),
                                     .failures = f->anomaly == FOUND_POOL_LEAK};
    const char *cause = "its CPUs were busy";
    double starved = pauses_seconds(t, REACH_LOST_TIME, &q, &cause);
    double wait_s = runtime_seconds(f->from_ns, f->to_ns);
    int decimals = starved < 1;

    if (starved <= runtime_seconds(0, MAX(f->excess_ns, 0)))
        return false;
    buf_printf(why, "the host was starved for %.*f of %.*f s (%s)", decimals,
               MIN(starved, wait_s), decimals, wait_s, cause);
    return true;
}

bool
host_answered_within(const struct table *t, int64_t to_ns, double span_s,
                     double limit_s)
{
    const struct attempts *a = &t->attempts;
    size_t first = LOWER_BOUND(
        a->count, i,
        runtime_seconds(table_time(t, a->invoke[i]), to_ns) > span_s);
    size_t at = first;

    for (; at < a->count && table_time(t, a->invoke[at]) < to_ns; at++)
        if (a->complete[at] == TABLE_NONE ||
            runtime_seconds(table_time(t, a->invoke[at]),
                            table_time(t, a->complete[at])) >= limit_s)
            return false;
    return at > first;
}

/* Returns a node's ENOSPC that no fault explains, or NULL. */
static const struct disturbance *
host_find_no_space(const struct table *t, int64_t time_ns,
                   const struct remark *about)
{
    struct touch q = {.reach = REACH_NO_SPACE,
                      .to = moment_at((double)time_ns)};
    const struct disturbance *d = NULL;

    if (about != NULL) {
        q.reach = REACH_NO_SPACE_CRASH;
        q.node = t->names[about->node];
        q.from = moment_of(t, about->event);
    }
    do
        d = disturbances_next(t, &q, d);
    while (d != NULL && about == NULL && t->attempts.count > 0 &&
           d->note->event < t->attempts.invoke[0]);
    return d != NULL && DISTURBANCE_FIRST(t, REACH_FAILED_WRITES,
                                          .to = d->at[STAGE_BEGUN]) == NULL
               ? d
               : NULL;
}

bool
host_was_full(const struct table *t, int64_t time_ns,
              const struct remark *about, struct buf *why)
{
    const struct disturbance *d =
        DISTURBANCE_FIRST(t, REACH_HOST_FULL, .to = moment_at((double)time_ns));

    if (d != NULL)
        buf_printf(why, "the host's disk was full (%lld MiB free at %.1f s)",
                   (long long)fields_number(&d->note->fields, "disk_mib"),
                   runtime_seconds(0, d->note->time_ns));
    else if ((d = host_find_no_space(t, time_ns, about)) != NULL)
        buf_printf(
            why, "%s ran out of disk space at %.1f s without a disk fault",
            t->names[d->note->node], runtime_seconds(0, d->note->time_ns));
    return d != NULL;
}

bool
host_starved_exit(const struct table *t, int64_t time_ns, struct buf *why)
{
    const struct reach_rule *rule = &reach_rules[REACH_WATCHDOG];
    const struct pause_question q = {
        .from_ns = (double)time_ns - (double)rule->after_ns,
        .to_ns = (double)time_ns + (double)rule->before_ns};
    const char *cause = "";

    if (pauses_seconds(t, REACH_STALL, &q, &cause) < HOST_EXIT_PAUSE_S)
        return false;
    buf_printf(why, "the host was starved at that moment (%s)", cause);
    return true;
}

bool
host_killed(const struct table *t, int64_t to_ns, struct buf *why)
{
    const struct disturbance *d =
        DISTURBANCE_FIRST(t, REACH_OOM, .to = moment_at((double)to_ns));

    if (d != NULL)
        buf_printf(why,
                   "the host ran out of memory and killed a process at %.1f s",
                   runtime_seconds(0, d->note->time_ns));
    return d != NULL;
}

/* A system that refuses writes at its configured quota works as designed. */
static bool
host_at_quota(const struct table *t, struct buf *why)
{
    uint32_t name = 1;

    while (name < t->name_count && strcmp(t->names[name], "no_space") != 0)
        name++;
    if (name == t->name_count ||
        DISTURBANCE_FIRST(t, REACH_FAILED_WRITES) != NULL)
        return false;
    buf_puts(why, "the system reached its space quota (error no_space) without "
                  "a disk fault");
    return true;
}

void
host_withdraw(struct checker_run *run, const char *why)
{
    struct finding *f = &run->finding;
    CLEANUP_FREE char *reason =
        xasprintf("%s, which can explain: %s", why, f->text);
    size_t len = utf8_cut(reason, strlen(reason), sizeof(f->reason) - 1);

    snprintf(f->reason, sizeof(f->reason), "%.*s", (int)len, reason);
    f->verdict = VERDICT_UNKNOWN;
    f->entry.infra = true;
}

/* Returns whether a supervisor gave up, and its daemon still ran by then. */
static bool
host_awaited_supervisor(const struct table *t, int64_t to_ns)
{
    FOR_EACH_NOTE (r, t, "log")
        if (crash_is_surrender(r) && fields_flag(&r->fields, "finding") &&
            r->time_ns <= to_ns &&
            DISTURBANCE_FIRST(t, REACH_EXIT, .node = t->names[r->node],
                              .from = moment_of(t, r->event),
                              .to = moment_at((double)to_ns)) == NULL)
            return true;
    return false;
}

/* No amount of CPU time brings back a daemon that has crashed. */
static bool
host_delayed(const struct table *t, const struct finding *f, struct buf *why)
{
    const struct remark *ready = table_last_note(t, "ready");
    const char *gone = NULL;

    if (ready != NULL && ready->time_ns == f->to_ns)
        fields_string(&ready->fields, "nodes", &gone);
    if (host_awaited_supervisor(t, f->to_ns) ||
        (gone != NULL && exits_last_is_own(t, gone)))
        return false;
    return host_starved_wait(t, f, why) ||
           (gone != NULL && exits_last_was_starved(t, gone, why));
}

/* Adds the stalls that touch the span to the result, and joins neighbours. */
static void
host_list_stalls(struct checker_run *run, enum reach reach, struct moment from,
                 struct moment to)
{
    struct result_spans *all = &run->finding.entry.stalls;

    FOR_EACH_DISTURBANCE (d, run->table, reach, .from = from, .to = to) {
        struct result_span *last =
            all->count == 0 ? NULL : all->items[all->count - 1];
        int64_t from_ns = (int64_t)fmin(fmax(d->at[STAGE_BEGUN].ns, 0),
                                        (double)SERVICE_TIME_MAX);

        if (last == NULL || from_ns - HOST_SAMPLE_GAP_NS > last->to_ns.value) {
            last = LIST_NEW(*all);
            last->from_ns = optional_int_of(from_ns);
        }
        last->to_ns = optional_int_of(MAX(last->to_ns.value, d->note->time_ns));
    }
}

void
host_review(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct finding *f = &run->finding;
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};

    FOR_EACH (crash, f->entry.excused) {
        struct moment now = moment_of(
            t, (uint32_t)crash->events.items[crash->events.count - 1]);

        host_list_stalls(run, REACH_WATCHDOG, now, now);
    }
    if (f->verdict != VERDICT_INVALID || !f->timed)
        return;
    if (host_was_full(t, f->to_ns, NULL, &why) ||
        host_killed(t, f->to_ns, &why)) {
        host_withdraw(run, buf_text(&why));
    } else if (host_delayed(t, f, &why)) {
        host_withdraw(run, buf_text(&why));
        host_list_stalls(run, REACH_STALL, moment_at((double)f->from_ns),
                         moment_at((double)f->to_ns));
    } else if (exits_host_explains(t, f->to_ns, &why) ||
               host_at_quota(t, &why)) {
        host_withdraw(run, buf_text(&why));
    }
}

/* Whether an anomaly takes for granted that the nodes had converged. */
static bool
host_needs_convergence(const struct checker_result *entry, const char *anomaly)
{
    return string_is(anomaly, anomaly_info(FOUND_WRONG_SUM)->id) ||
           string_is(anomaly, anomaly_info(FOUND_SUM_LOW)->id) ||
           string_is(anomaly, anomaly_info(FOUND_SUM_HIGH)->id) ||
           (string_is(entry->checker, "set-full") &&
            string_is(anomaly, anomaly_info(FOUND_LOST)->id));
}

void
host_review_final_reads(const struct table *t, bool growing,
                        struct workload_result *result)
{
    const struct checker_result *agreement =
        result_checker(result, "agreement");

    if (growing && json_get_bool(t->meta, "stale_reads"))
        FOR_EACH (entry, result->checkers)
            report_withdraw(result, entry, host_needs_convergence,
                            "reads may lag until the final ones");
    if (agreement == NULL || !agreement->infra)
        return;
    FOR_EACH (entry, result->checkers)
        if (report_withdraw(
                result, entry, host_needs_convergence,
                "the final reads came before the nodes had converged"))
            entry->infra = true;
}
