/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trial that asks for 'window_operations', as those of derived gates and of
 * hunts do, stands for a promise under a class of faults. It is insufficient if
 * part of that promise was not exercised, although no checker can object.
 */
#include "config.h"

#include "base/json-get.h"
#include "harness/trial/trial-internal.h"

/* So many attempts of a function do not all fail by chance. */
#define DOUBTS_ATTEMPTS_MIN 50

/* A user's own workload may have operations that are meant to be refused. */
static void
doubts_weigh_functions(struct trial *t, const json_t *evidence)
{
    const char *function;
    json_t *counts;

    json_object_foreach (json_get_path(evidence, "attempts", "by_function"),
                         function, counts) {
        long long failed =
            json_get_int(counts, "fail") + json_get_int(counts, "unknown");

        if (t->workload->own == NULL && json_get_int(counts, "ok") == 0 &&
            failed >= DOUBTS_ATTEMPTS_MIN &&
            !workload_omits(t->workload, function))
            trial_mark(t, STATUS_INSUFFICIENT,
                       "none of %lld attempts of '%s' succeeded, so it was "
                       "not tested",
                       failed, function);
    }
}

/* With several services, one that was not killed may be the one that serves. */
static void
doubts_weigh_kills(struct trial *t, const json_t *evidence)
{
    json_t *fault;
    size_t i;

    if (json_object_get(trial_system(t)->params, "services") != NULL ||
        trial_system(t)->layout.role_count > 0 ||
        json_object_get(trial_system(t)->params, "start") == NULL)
        return;
    json_array_foreach (json_object_get(evidence, "faults"), i, fault) {
        if (!json_get_is(fault, "fault", "kill") ||
            json_get_int(fault, "acknowledged") == 0 ||
            json_array_size(json_object_get(fault, "nodes")) <
                trial_cluster(t)->node_count)
            continue;
        trial_mark(t, STATUS_INSUFFICIENT,
                   "writes were acknowledged while all nodes were killed: "
                   "'start' must run the server, and the client must ask it");
        return;
    }
}

/* A pool that indeterminate operations use up later has still been tested under
 * a fault. */
static void
doubts_check_pool(struct trial *t)
{
    const json_t *all = json_object_get(t->verdict.analysis, "checkers");
    const json_t *leak = json_array_find(all, "checker", "pool_leak");
    const json_t *grants = json_array_find(all, "checker", "double_allocation");

    if (json_get_bool(leak, "used_up"))
        trial_mark(
            t, STATUS_INSUFFICIENT,
            "nothing was granted after the first fault, and indeterminate "
            "operations may have used up the pool; make it larger");
    else if (leak != NULL && json_get_is(grants, "verdict", "not_applicable"))
        trial_mark(t, STATUS_INSUFFICIENT, "%s",
                   json_get_text(grants, "reason"));
}

void
trial_weigh_doubts(struct trial *t)
{
    const json_t *evidence = json_object_get(t->verdict.analysis, "evidence");

    if (t->spec.scenario->evidence.window_operations == 0 ||
        t->verdict.cut_short ||
        json_get_is(t->verdict.analysis, "verdict", "invalid"))
        return;
    doubts_weigh_functions(t, evidence);
    doubts_weigh_kills(t, evidence);
    doubts_check_pool(t);
    if (t->ending.declined &&
        json_get_path(evidence, "error_counts", LOAD_NO_SPACE) != NULL)
        trial_mark(t, STATUS_INSUFFICIENT,
                   "the system refused all writes after the last heal with "
                   "the error " LOAD_NO_SPACE ", so its recovery was not "
                   "tested");
}
