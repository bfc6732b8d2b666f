/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "harness/trial/functions/functions.h"

#include <string.h>

#include "base/faults/fault-traits.h"
#include "base/log.h"
#include "base/signals.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/traced.h"
#include "nemesis/plan/trigger.h"
#include "nodes/machine.h"
#include "systems/program/pods.h"

constexpr size_t FUNCTIONS_ORDER_BYTES_MAX = 32 << 20;

static struct fault_world
functions_world(struct trial *t)
{
    return (struct fault_world){.cluster = trial_cluster(t),
                                .remotes = t->deployment->remotes,
                                .clock = clock_monotonic(),
                                .harm_program = t->deployment->harm_path};
}

static void
functions_skip(const struct trial *t, const char *reason)
{
    struct error err = {0};

    if (function_record_add_unmeasured(t->spec.functions, reason, &err) < 0)
        log_warning("functions", "%s, continuing", err.text);
}

/* Returns why the trial cannot measure, or NULL. */
static const char *
functions_find_obstacle(const struct trial *t)
{
    if (string_is(getenv("ORDEAL_FUNCTIONS"), "0"))
        return "ORDEAL_FUNCTIONS is 0";
    /* NEEDSWORK: no test traces the containers of a pod. */
    if (pods_find(trial_system(t), trial_cluster(t)) != 0)
        return "the system runs in pods";
    return NULL;
}

int
trial_functions_open(struct trial *t, struct error *err)
{
    CLEANUP(buf_release) struct buf order = {.max = FUNCTIONS_ORDER_BYTES_MAX};
    const struct fault_world w = functions_world(t);
    const char *obstacle = functions_find_obstacle(t);
    struct error why = {0};
    bool catches = false;

    for (size_t i = 0; i < t->plan.entry_count; i++)
        catches |=
            trigger_awaits(t->plan.entries[i].on, &trigger_source_function) ||
            trigger_awaits(t->plan.entries[i].until, &trigger_source_function);
    if (t->spec.functions != NULL && obstacle != NULL)
        functions_skip(t, obstacle);
    t->functions.measures = t->spec.functions != NULL && obstacle == NULL;
    if (!t->functions.measures && !catches)
        return 0;
    buf_printf(&order, "%s %s\n",
               t->functions.measures ? TRACER_ORDER_MEASURE : "",
               catches ? TRACER_ORDER_CATCH : "");
    if (t->functions.measures)
        function_record_put_flags(t->spec.functions, &order);
    for (unsigned i = 0; i < w.cluster->node_count; i++)
        if (traced_order(&w, i, &order, catches ? err : &why) < 0 && catches)
            return -1;
    if (why.kind != ERROR_NONE)
        log_warning("functions", "%s, continuing", why.text);
    return 0;
}

void
trial_functions_begin_load(struct trial *t)
{
    const struct fault_world w = functions_world(t);

    if (!t->functions.measures)
        return;
    /* Without a primary, no node is a backup. */
    t->functions.primaries =
        deployment_primaries(t->deployment) ?: ~(node_set)0;
    for (unsigned i = 0; i < w.cluster->node_count; i++) {
        json_decref(traced_call(&w, i, &(struct error){0}, "serving %d",
                                node_set_has(t->functions.primaries, i)
                                    ? FUNCTION_ON_PRIMARY
                                    : FUNCTION_ON_BACKUP));
        t->functions.serving_ns[i] = clock_now_ns(&t->since.clock);
    }
}

/* ---- collecting ---- */

static int64_t
functions_find_first_fault_ns(const struct trial *t)
{
    FOR_EACH (line, t->records.faults.lines)
        if (line->stage == FAULT_STAGE_JOURNALLED &&
            fault_find(line->fault) != NULL &&
            !fault_has(line->fault, FAULT_DOES_NOTHING))
            return line->time_ns;
    return INT64_MAX;
}

static enum function_flag
functions_classify(const struct trial *t, unsigned node,
                   const struct traced_log *log, const struct traced_run *run,
                   int64_t fault_ns)
{
    int64_t calm_ns = fault_ns - t->functions.serving_ns[node];

    if (!run->serving)
        return calm_ns < 0 || (fault_ns < INT64_MAX && !log->served)
                   ? FUNCTION_AFTER_FAULT
                   : FUNCTION_AT_START;
    if (fault_ns < INT64_MAX && run->after_ns >= calm_ns)
        return FUNCTION_AFTER_FAULT;
    return node_set_has(t->functions.primaries, node) ? FUNCTION_ON_PRIMARY
                                                      : FUNCTION_ON_BACKUP;
}

/* The record keeps to the build under test: a trial with two releases adds only
 * to programs that it has already. */
static int
functions_count(struct trial *t, unsigned node, const struct traced_start *p,
                size_t *ret, struct error *err)
{
    CLEANUP(function_table_release) struct function_table table = {0};
    const struct fault_world w = functions_world(t);
    bool changes_build = t->deployment->installs_previous;

    *ret = function_record_count(t->spec.functions, p->program);
    for (size_t i = 0; i < t->plan.entry_count; i++)
        changes_build |=
            fault_has(t->plan.entries[i].ops->name, FAULT_CHANGES_BUILD);
    if (*ret > 0 || changes_build)
        return 0;
    if (traced_load_table(&w, node, p, t->spec.functions, &table, err) < 0)
        return -1;
    *ret = table.count;
    return 0;
}

static int
functions_collect_node(struct trial *t, unsigned node, struct error *err)
{
    CLEANUP(traced_log_release) struct traced_log log;
    const struct fault_world w = functions_world(t);
    int64_t fault_ns = functions_find_first_fault_ns(t);

    if (traced_read_log(&w, node, &log, err) < 0)
        return -1;
    FOR_EACH (reason, log.unmeasured)
        functions_skip(t, reason);
    FOR_EACH (p, log.programs) {
        CLEANUP_FREE uint8_t *flags = NULL;
        struct error why = {0};
        size_t count = 0;

        if (functions_count(t, node, p, &count, &why) < 0)
            functions_skip(t, why.text);
        flags = xcalloc(count + 1, 1);
        FOR_EACH (run, log.runs)
            if (run->program == p->program && run->function < count)
                flags[run->function] |=
                    functions_classify(t, node, &log, run, fault_ns);
        if (count > 0 &&
            function_record_add_flags(t->spec.functions, p->program, flags,
                                      count, err) < 0)
            return -1;
    }
    return 0;
}

void
trial_functions_collect(struct trial *t)
{
    struct deployment *d = t->deployment;

    /* Frozen nodes do not answer. */
    if (!t->functions.measures || t->verdict.cut_short || signals_hurry())
        return;
    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++) {
        struct error err = {0};

        if (!machine_is_off(&d->provider, i) &&
            functions_collect_node(t, i, &err) < 0)
            log_debug("functions", "%s, continuing", err.text);
    }
}
