/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Spends what the rows have left of the budget on a hunt, whose trials then
 * join the gate's ledger. Its directory is noted before it starts.
 */
#include "config.h"

#include <string.h>

#include "artifacts/hunt/report.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "devices/tracer/record.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/jobs/work-dir.h"
#include "harness/suites/rows/providers/list.h"
#include "harness/suites/rows/state.h"
#include "nodes/provider.h"

/* A hunt needs time for its calibration and a few trials. */
#define GATE_HUNT_MIN_NS (60 * NS_PER_S)
#define GATE_HUNT_OVERHEADS_MIN 6

/* Records a hunt that could not run as one trial without a verdict. */
static void
gate_hunt_record_failure(struct gate *g, const struct error *failure)
{
    CLEANUP(arena_release) struct arena a = {0};
    struct ledger_trial t = {.purpose = PURPOSE_SEARCH,
                             .state = LEDGER_FINISHED};

    ledger_trial_fail(&t, STATUS_INFRA, failure->text, &a);
    pool_record(&g->pool, &t);
}

static int
gate_hunt_join(struct gate *g, const char *dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, dir);
    CLEANUP(ledger_release) struct ledger theirs = {0};

    if (ledger_join(&theirs, path, err) < 0)
        return -1;
    for (size_t i = 0; i < theirs.count; i++) {
        struct ledger_trial t = *theirs.trials[i];

        if (t.state == LEDGER_STARTED ||
            ledger_find(&g->pool.ledger, t.id) != NULL)
            continue;
        /* Only the findings of its calibration count. */
        t.state = t.purpose == PURPOSE_SEARCH ? t.state : LEDGER_INTERRUPTED;
        t.doubt = t.purpose == PURPOSE_SEARCH ? t.doubt : NULL;
        t.purpose = PURPOSE_SEARCH;
        /* It names the gate's system in its scenarios. */
        t.build.subject = LEDGER_GIVEN_SYSTEM;
        pool_record(&g->pool, &t);
    }
    return 0;
}

void
gate_hunt_describe(struct gate_hunt *record, const struct error *failure)
{
    CLEANUP(buf_release) struct buf text = {.max = ERROR_TEXT_MAX};
    json_auto_t *hunt = gate_hunt_load(record);
    const char *status = hunt_report_status(hunt);
    json_t *finding;
    size_t i;

    if (hunt == NULL)
        buf_printf(&text, "it did not start: %s", failure->text);
    else
        hunt_report_headline(hunt, &text);
    if (hunt != NULL && strcmp(status, "passed") != 0 &&
        strcmp(status, "violation") != 0)
        buf_printf(&text, " (%s)",
                   failure->kind == ERROR_NONE ? status : failure->text);
    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        if (json_object_get(finding, "known") == NULL)
            buf_printf(&text, "; %s", json_get_text(finding, "title"));
    }
    string_set(&record->text, buf_text(&text));
    json_decref(record->suspect_bundles);
    record->suspect_bundles = hunt_report_suspect_bundles(hunt);
}

static void
gate_hunt_run(struct gate *g, struct gate_hunt *hunt)
{
    const struct gate_plan *plan = &g->state->plan;
    const struct provider_list providers =
        provider_list_of(plan->target.provider);
    json_auto_t *begun = gate_hunt_load(hunt);
    CLEANUP_FREE char *beside = known_path(plan->target.system);
    struct gate_hunt_order order = {
        .dir = hunt->directory,
        .resume = begun != NULL,
        .target = gate_target_borrow(&plan->target, g->options->target.uri),
        .output = g->options->output,
        .part = plan->part,
        .budget_ns = begun != NULL ? 0 : pool_left_ns(&g->pool),
        .lanes = g->pool.lanes_wanted};
    struct error failure = {0}, unread = {0};
    bool failed;

    provider_list_assign(&providers, &order.part);
    order.target =
        provider_list_narrow(order.target, provider_list_hunter(&providers));
    order.target.provider = order.target.provider ?: PROVIDER_DEFAULT;
    order.part.of_gate = true;
    if (path_exists(plan->known_file) && strcmp(plan->known_file, beside) != 0)
        order.known = plan->known_file;
    function_record_join(order.dir, g->dir);
    failed = g->options->hunt(&order, &failure) < 0;
    function_record_join(g->dir, order.dir);
    if (gate_hunt_join(g, order.dir, &unread) < 0 && !failed)
        failure = unread;
    if (failure.kind != ERROR_NONE)
        gate_hunt_record_failure(g, &failure);
    gate_hunt_describe(hunt, &failure);
    /* The gate is not finished while its hunt has failed. */
    hunt->done = !signals_came() && failure.kind == ERROR_NONE;
    hunt->in_ledger = true;
}

static bool
gate_hunt_is_due(const struct gate *g)
{
    const struct gate_state *state = g->state;
    int64_t spare_ns = pool_left_ns(&g->pool);

    if (!state->plan.hunts || state->plan.target.system == NULL ||
        state->rows.count == 0)
        return false;
    /* A hunt that has begun is resumed even after a signal: it then starts no
     * trial, but collects those that were running. */
    if (state->hunt != NULL)
        return !state->hunt->done;
    return !g->pool.stopping && !signals_came() &&
           spare_ns >= GATE_HUNT_MIN_NS &&
           spare_ns >= GATE_HUNT_OVERHEADS_MIN * budget_overhead_ns(state);
}

void
gate_hunt(struct gate *g)
{
    CLEANUP_FREE char *output = realpath(g->options->output, NULL);
    struct gate_state *state = g->state;

    if (!gate_hunt_is_due(g))
        return;
    if (state->hunt == NULL)
        state->hunt = xcalloc(1, sizeof(*state->hunt));
    if (state->hunt->directory == NULL)
        state->hunt->directory =
            work_dir_new(output ?: g->options->output, HUNT_KIND,
                         state->rows.items[0]->system, clock_wall_ns());
    gate_save(g);
    if (!g->options->quiet)
        log_info("gate",
                 "hunting for the rest of the budget; 'ordeal watch' shows it");
    gate_hunt_run(g, state->hunt);
}
