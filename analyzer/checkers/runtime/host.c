/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether the host explains a finding that rests on time or on an exit.
 * A note "host" covers the "span_ms" before it.
 */
#include "config.h"

#include <stdio.h>
#include <sys/param.h>

#include "analyzer/checkers/report.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/job-backlog.h"
#include "analyzer/table/errors.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "base/text/utf8.h"

/* A system that was starved for this share of a wait did not get its time. */
#define HOST_WAIT_SHARE 0.25
/* A timeout among so many refusals does not explain them. */
#define HOST_REFUSALS_PER_ERROR 9
/* An exit is explained by starvation around it, or by a watchdog's timeout.
 * Starting programs saturate any host for a second, which explains nothing. */
#define HOST_MOMENT_S 4.0
#define HOST_MOMENT_STARVED_S 1.5
#define HOST_MOMENT_STARVED_REPORTED_S 3.0
#define HOST_WATCHDOG_S 30.0
/* A server that answers within this time is getting the CPU. */
#define HOST_PROMPT_S 0.5
/* A sample or a log line can be recorded after the exit that it explains. */
#define HOST_LATE_S 3.0
/* A daemon that went on for longer after ENOSPC did not end because of it. */
#define HOST_NO_SPACE_S 10.0

/* Returns the starved seconds in a window, which is relative to 'time_ns'. */
static double
host_starved_seconds(const struct table *t, int64_t time_ns, double from_s,
                     double to_s, const char **ret_cause)
{
    double seconds = 0;

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];
        double end = runtime_seconds(time_ns, r->time_ns), overlap;

        if (!remark_is_note(r, "host") ||
            fields_get(&r->fields, "starved") == NULL)
            continue;
        overlap = MIN(end, to_s) -
                  MAX(end - (double)fields_number(&r->fields, "span_ms") / 1e3,
                      from_s);
        if (overlap > 0) {
            seconds += overlap;
            *ret_cause = fields_text(&r->fields, "starved");
        }
    }
    return seconds;
}

/* Returns the starved seconds by which the driver extended the wait that ended
 * at this time. */
static double
host_extension_seconds(const struct table *t, int64_t to_ns)
{
    int64_t ns;

    for (uint32_t i = 0; i < t->remark_count; i++)
        if (t->remarks[i].time_ns == to_ns &&
            fields_int(&t->remarks[i].fields, "extended_ns", &ns))
            return (double)ns / 1e9;
    return 0;
}

static bool
host_starved_wait(const struct table *t, int64_t to_ns, double wait_s,
                  struct buf *why)
{
    const char *cause = "";
    double starved = host_starved_seconds(t, to_ns, -wait_s, 0, &cause);
    double extension = host_extension_seconds(t, to_ns);
    int decimals = starved < 1;

    if (starved <= 0 ||
        starved - extension < HOST_WAIT_SHARE * (wait_s - extension))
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

static bool
host_no_space_counts(const struct table *t, const struct remark *r,
                     const struct remark *about)
{
    if (about == NULL)
        return t->attempts.count == 0 || r->event > t->attempts.invoke[0];
    return r->node == about->node &&
           runtime_seconds(r->time_ns, about->time_ns) <= HOST_NO_SPACE_S;
}

bool
host_was_full(const struct table *t, int64_t time_ns,
              const struct remark *about, struct buf *why)
{
    const struct remark *logged = NULL;
    const struct fault_record *injected =
        fault_timeline_first(&t->faults, FAULT_MAY_FAIL_WRITES);

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];

        if (runtime_seconds(time_ns, r->time_ns) > HOST_LATE_S)
            break;
        if (remark_is_note(r, "no_space") &&
            (injected == NULL || r->event < injected->begun.event) &&
            logged == NULL && host_no_space_counts(t, r, about))
            logged = r;
        if (remark_is_note(r, "host") && fields_flag(&r->fields, "full")) {
            buf_printf(why,
                       "the host's disk was full (%lld MiB free at %.1f s)",
                       (long long)fields_number(&r->fields, "disk_mib"),
                       runtime_seconds(0, r->time_ns));
            return true;
        }
    }
    if (logged != NULL)
        buf_printf(why,
                   "%s ran out of disk space at %.1f s without a disk fault",
                   t->names[logged->node], runtime_seconds(0, logged->time_ns));
    return logged != NULL;
}

bool
host_starved_exit(const struct table *t, int64_t time_ns, bool reported,
                  struct buf *why)
{
    const char *cause = "";

    if (host_starved_seconds(t, time_ns, -HOST_MOMENT_S, HOST_MOMENT_S,
                             &cause) <
        (reported ? HOST_MOMENT_STARVED_REPORTED_S : HOST_MOMENT_STARVED_S))
        return !reported && host_starved_wait(t, time_ns, HOST_WATCHDOG_S, why);
    buf_printf(why, "the host was starved at that moment (%s)", cause);
    return true;
}

/* The kernel's victim ends by SIGKILL like a fault's, but no heal restarts it.
 */
bool
host_killed(const struct table *t, int64_t to_ns, struct buf *why)
{
    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct remark *r = &t->remarks[i];

        if (r->time_ns <= to_ns && remark_is_note(r, "host") &&
            fields_number(&r->fields, "oom_kills") > 0) {
            buf_printf(why,
                       "the host ran out of memory and killed a process at "
                       "%.1f s",
                       runtime_seconds(0, r->time_ns));
            return true;
        }
    }
    return false;
}

/* A system that refuses writes at its configured quota works as designed. */
static bool
host_at_quota(const struct table *t, struct buf *why)
{
    uint32_t name = 1;

    while (name < t->name_count && strcmp(t->names[name], "no_space") != 0)
        name++;
    if (name == t->name_count ||
        fault_timeline_first(&t->faults, FAULT_MAY_FAIL_WRITES) != NULL)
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

/* No amount of CPU time brings back a daemon that has crashed. */
static bool
host_awaited_crashed_node(const struct checker_run *run)
{
    const struct remark *ready = table_last_note(run->table, "ready");

    return run->finding.anomaly == FOUND_NO_RECOVERY && ready != NULL &&
           exits_last_is_own(run->table, fields_text(&ready->fields, "nodes"));
}

/* Starvation causes timeouts and 5xx. It does not explain a wait in which the
 * awaited server answered, but not as it had to. A client program's failure may
 * be an election's, so it is an answer only from a pool. If all succeeded, the
 * wait may have been for a node that clients do not ask. */
static bool
host_served_wait(const struct checker_run *run, double wait_s)
{
    const struct table *t = run->table;
    const struct attempts *a = &t->attempts;
    const struct finding *f = &run->finding;
    const struct remark *backlog = table_last_note(t, JOB_BACKLOG_NOTE);
    bool pool = f->anomaly == FOUND_POOL_LEAK;
    CLEANUP(map_release) struct map nodes = {0};
    uint32_t errors = 0, refusals = 0;

    for (uint32_t i = 0; i < a->count; i++) {
        int64_t sent_ns = table_time(t, a->invoke[i]);

        if (sent_ns < f->from_ns || sent_ns > f->to_ns)
            continue;
        map_intern(&nodes, map_key(a->node[i]));
        if (a->outcome[i] == OUTCOME_OK)
            refusals += pool;
        else if (errors_is_refusal(t, i) &&
                 (pool || strncmp(t->names[a->error[i]], "http_", 5) == 0))
            refusals++;
        else
            errors++;
    }
    if (refusals > HOST_REFUSALS_PER_ERROR * errors)
        return true;
    /* The driver reads the states of the missing jobs throughout its wait. */
    return ((errors == 0 && nodes.count == json_array_size(json_object_get(
                                               t->meta, "nodes"))) ||
            (backlog != NULL && backlog->time_ns == f->to_ns)) &&
           host_answered_within(t, f->to_ns, wait_s, HOST_PROMPT_S);
}

void
host_review(struct checker_run *run)
{
    const struct table *t = run->table;
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};
    int64_t end_ns = run->finding.to_ns;
    double wait_s = runtime_seconds(run->finding.from_ns, end_ns);

    if (run->finding.verdict != VERDICT_INVALID || !run->finding.timed)
        return;
    if (host_was_full(t, end_ns, NULL, &why) || host_killed(t, end_ns, &why) ||
        (!host_awaited_crashed_node(run) && !host_served_wait(run, wait_s) &&
         host_starved_wait(t, end_ns, wait_s, &why)) ||
        exits_host_explains(t, end_ns, &why) || host_at_quota(t, &why))
        host_withdraw(run, buf_text(&why));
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
host_review_final_reads(const struct table *t, struct workload_result *result)
{
    const struct checker_result *agreement =
        result_checker(result, "agreement");

    if (agreement == NULL || !agreement->infra)
        return;
    FOR_EACH (entry, result->checkers)
        if (report_withdraw(
                result, entry, host_needs_convergence,
                "the final reads came before the nodes had converged"))
            entry->infra = true;
}

static void
host_keep_least(json_t *summary, const char *key, const struct fields *f,
                const char *field)
{
    int64_t value;

    if (fields_int(f, field, &value) &&
        (json_object_get(summary, key) == NULL ||
         value < json_get_int(summary, key)))
        json_object_set_new(summary, key, json_integer(value));
}

json_t *
host_summary(const struct table *t)
{
    json_t *summary = json_object();
    double starved_s = 0, runnable = 0;

    for (uint32_t i = 0; i < t->remark_count; i++) {
        const struct fields *f = &t->remarks[i].fields;
        const char *cause;

        if (!remark_is_note(&t->remarks[i], "host"))
            continue;
        runnable =
            MAX(runnable, (double)fields_number(f, "runnable_percent") / 100);
        host_keep_least(summary, "memory_min_mib", f, "memory_mib");
        host_keep_least(summary, "disk_min_mib", f, "disk_mib");
        if (fields_flag(f, "full"))
            json_object_set_new(summary, "full", json_true());
        if (fields_string(f, "starved", &cause)) {
            starved_s += (double)fields_number(f, "span_ms") / 1e3;
            json_object_set_new(summary, "starved", json_string(cause));
        }
    }
    json_object_set_new(summary, "starved_seconds", json_real(starved_s));
    json_object_set_new(summary, "runnable_max", json_real(runnable));
    return summary;
}
