/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An error is excused by what touched its process, never by its text. Any fault
 * reaches all nodes through their connections. Only a crash does not touch its
 * own victim: the old process notices nothing, and the new one starts in peace.
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/formats/names.h"
#include "base/compare.h"
#include "base/program/remembers.h"
#include "base/text/phrases.h"

/* A report and the end of its process reach the driver by different routes. */
constexpr double TOUCHED_END_APART_S = 3;
constexpr double TOUCHED_TOGETHER_S = 0.5;
/* An error of the start may be recorded after the first request. */
constexpr double TOUCHED_START_LATE_S = 1.5;
/* A server may work on a request for so long after its client has left. */
constexpr double TOUCHED_REQUEST_S = 30;

/* Whether the node has several services. */
static bool
touched_is_shared(const struct table *t, const char *node)
{
    const struct remark *services = NOTES_NEXT(t, NULL, "services");

    return services != NULL &&
           fields_list_has(&services->fields, "shared",
                           (struct value){.type = VALUE_STRING,
                                          .string = {node, strlen(node)}});
}

bool
touched_by_fault(const struct table *t, const struct remark *r)
{
    const char *node = t->names[r->node];
    struct moment from = moment_before(r), to = moment_of(t, r->event);
    const struct disturbance *restart = DISTURBANCE_LAST(
        t, REACH_ONSET, .traits = FAULT_RESTARTS, .node = node, .to = to);

    FOR_EACH_DISTURBANCE (d, t, REACH_ERRORS, .from = from, .to = to) {
        if (restart != NULL &&
            d->at[STAGE_RECOVERED].event < restart->at[STAGE_BEGUN].event)
            continue;
        if (!(d->traits & FAULT_RESTARTS) || d->fault->node_count != 1 ||
            !fault_record_hits(d->fault, node) || touched_is_shared(t, node))
            return true;
    }
    return DISTURBANCE_FIRST(t, REACH_SHUTDOWN, .node = node, .from = from,
                             .to = to) != NULL;
}

/* Daemons start one after another, and may end by design. */
static bool
touched_by_peer(const struct table *t, const struct remark *r)
{
    if (json_array_size(json_object_get(t->meta, "nodes")) < 2 &&
        !touched_is_shared(t, t->names[r->node]))
        return false;
    if (t->attempts.count == 0 ||
        runtime_seconds(table_time(t, t->attempts.invoke[0]), r->time_ns) <
            TOUCHED_START_LATE_S)
        return true;
    FOR_EACH_DISTURBANCE (d, t, REACH_PEER_EXIT, .from = moment_before(r),
                          .to = moment_of(t, r->event))
        if (d->note->node != r->node &&
            fields_flag(&d->note->fields, "by_design"))
            return true;
    return false;
}

/* Ordeal's clients hang up after a timeout, and each second to provoke
 * retries. That breaks a connection, and nothing else. */
static bool
touched_by_client(const struct table *t, const struct remark *r)
{
    static const char *const broken[] = {
        "broken pipe", "epipe",        "connection reset",  "econnreset",
        "eof ",        "client abort", "client disconnect", NULL};
    const struct attempts *a = &t->attempts;

    if (!text_has_phrase(fields_text(&r->fields, "text"), broken))
        return false;
    for (uint32_t i = LOWER_BOUND(a->count, k, a->invoke[k] < r->event);
         i-- > 0 && runtime_seconds(table_time(t, a->invoke[i]), r->time_ns) <
                        TOUCHED_REQUEST_S;)
        if (a->outcome[i] == OUTCOME_UNKNOWN && a->node[i] == r->node &&
            a->complete[i] < r->event &&
            names_have("timeout client_silent " REMEMBERS_HUNG_UP,
                       t->names[a->error[i]]))
            return true;
    return false;
}

bool
touched_excuses_log(const struct table *t, const struct remark *log)
{
    if (!fields_flag(&log->fields, "excusable"))
        return false;
    if (strcmp(fields_text(&log->fields, "kind"), "panic") == 0)
        return !crash_is_defect(log) &&
               DISTURBANCE_FIRST(t, REACH_CRASH_LOOP,
                                 .node = t->names[log->node],
                                 .from = moment_before(log),
                                 .to = moment_of(t, log->event)) != NULL;
    return touched_by_fault(t, log) || touched_by_peer(t, log) ||
           touched_by_client(t, log);
}

bool
touched_excuses_worker(const struct table *t, const struct remark *ended)
{
    return fields_flag(&ended->fields, "worker") &&
           (touched_by_fault(t, ended) || touched_by_peer(t, ended) ||
            deaths_is_part_of_start(t, ended));
}

/* The seconds from a report to the nearest ends that can be its own. */
struct touched_ends {
    double crash_s, helper_s;
};

/* An uncaught error ends its process with status 1. A helper may give up with
 * any error, and so may a daemon by design. */
static void
touched_add_end(struct touched_ends *ends, const struct remark *log,
                const struct remark *ended)
{
    const struct fields *f = &ended->fields;
    double after_s = runtime_seconds(log->time_ns, ended->time_ns);
    double late_s = runtime_seconds(0, fields_number(f, "late_ns"));
    double apart_s = fmax(fmax(-after_s, after_s - late_s), 0);
    int64_t status;

    if (ended->node != log->node || fields_get(f, "signal") != NULL ||
        (fields_int(f, "status", &status) && status != 1))
        return;
    if (fields_flag(&log->fields, "excusable") &&
        (fields_flag(f, "by_design") ||
         (remark_is_note(ended, "child_exit") && !fields_flag(f, "worker"))))
        ends->helper_s = fmin(ends->helper_s, apart_s);
    else
        ends->crash_s = fmin(ends->crash_s, apart_s);
}

/* The nearest end owns the report, but a wrapper ends together with its child.
 */
static bool
touched_ended_process(const struct table *t, const struct remark *log)
{
    struct touched_ends ends = {INFINITY, INFINITY};

    FOR_EACH_DISTURBANCE (d, t, REACH_EXIT)
        touched_add_end(&ends, log, d->note);
    FOR_EACH_NOTE (r, t, "child_exit")
        touched_add_end(&ends, log, r);
    return ends.crash_s <
           fmin(TOUCHED_END_APART_S, ends.helper_s + TOUCHED_TOGETHER_S);
}

bool
touched_log_counts(const struct table *t, const struct remark *log)
{
    return fields_flag(&log->fields, "finding") &&
           (!fields_flag(&log->fields, "ends_process") ||
            touched_ended_process(t, log)) &&
           !touched_excuses_log(t, log);
}
