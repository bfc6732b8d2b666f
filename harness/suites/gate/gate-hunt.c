/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Spends what the rows have left of the budget on a hunt, whose trials then
 * join the gate's ledger. The gate's state gets "hunt": {"directory", "done",
 * "text"}; the directory is noted before the hunt starts.
 */
#include "config.h"

#include <string.h>

#include "artifacts/hunt/report.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "harness/nodes/provider/provider.h"
#include "harness/suites/gate/budget.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/jobs/work-dir.h"

/* A hunt needs time for its calibration and a few trials. */
#define GATE_HUNT_MIN_NS (60 * NS_PER_S)
#define GATE_HUNT_OVERHEADS_MIN 6

static json_t *
gate_hunt_load(const json_t *record)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" HUNT_FILE, json_get_text(record, "directory"));

    return json_load_file(path, 0, NULL);
}

/* Records the hunt as one trial without a verdict; with the findings of
 * 'hunt' (may be NULL), as one that has these. */
static void
gate_hunt_stand_in(struct gate *g, enum run_status status, const char *text,
                   const json_t *hunt)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *findings = json_array();
    json_auto_t *manifest =
        json_pack("{s:s, s:O, s:[{s:s, s:s}]}", "status",
                  run_status_name(status), "findings", findings, "reasons",
                  "status", run_status_name(status), "text", text);
    struct ledger_trial t = {.purpose = PURPOSE_SEARCH,
                             .state = LEDGER_FINISHED};
    json_t *finding, *signature;
    size_t i, k;

    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        json_array_foreach (json_object_get(finding, "signatures"), k,
                            signature)
            json_array_append_new(findings,
                                  json_pack("{s:O}", "signature", signature));
    }
    ledger_trial_read(&t, manifest, &a);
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
        t.purpose = PURPOSE_SEARCH;
        /* It names the gate's system in its scenarios. */
        t.build.subject = LEDGER_GIVEN_SYSTEM;
        pool_record(&g->pool, &t);
    }
    return 0;
}

void
gate_hunt_describe(json_t *record, const struct error *failure)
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
    json_object_set_new(record, "text", json_string(buf_text(&text)));
    json_object_set_new(record, "suspect_bundles",
                        hunt_report_suspect_bundles(hunt));
}

static void
gate_hunt_run(struct gate *g, json_t *record)
{
    json_auto_t *old = gate_hunt_load(record);
    const char *known = json_get_text(g->state, "known_file");
    CLEANUP_FREE char *beside = known_path(json_get_text(g->state, "system"));
    const struct gate_hunt_order order = {
        .dir = json_get_text(record, "directory"),
        .resume = old != NULL,
        .target = {.system = json_get_string(g->state, "system"),
                   .provider = json_get_string_or(g->state, "provider",
                                                  PROVIDER_DEFAULT),
                   .uri = g->options->target.uri,
                   .node_count = (uint64_t)json_get_int(g->state, "nodes")},
        .output = g->options->output,
        .part = json_object_get(g->state, "part"),
        .known =
            path_exists(known) && strcmp(known, beside) != 0 ? known : NULL,
        .budget_ns = old != NULL ? 0 : pool_left_ns(&g->pool),
        .lanes = g->pool.lanes_wanted};
    struct error failure = {0}, unread = {0};
    bool failed = g->options->hunt(&order, &failure) < 0;

    if (gate_hunt_join(g, order.dir, &unread) < 0 && !failed)
        failure = unread;
    if (failure.kind != ERROR_NONE)
        gate_hunt_stand_in(g, STATUS_INFRA, failure.text, NULL);
    gate_hunt_describe(record, &failure);
    /* The gate is not finished while its hunt has failed. */
    json_object_set_new(
        record, "done",
        json_boolean(!signals_came() && failure.kind == ERROR_NONE));
    json_object_set_new(record, "in_ledger", json_true());
}

void
gate_hunt_import(struct gate *g)
{
    json_t *record = json_object_get(g->state, "hunt");
    json_auto_t *hunt = gate_hunt_load(record);
    enum run_status status = STATUS_PASSED;

    if (!json_get_bool(record, "done") || json_get_bool(record, "in_ledger"))
        return;
    run_status_parse(json_get_text(record, "status"), &status);
    if (status != STATUS_PASSED)
        gate_hunt_stand_in(g, status, json_get_text(record, "text"), hunt);
    json_object_set_new(record, "in_ledger", json_true());
}

static json_t *
gate_hunt_new_dir(const struct gate *g)
{
    CLEANUP_FREE char *output = realpath(g->options->output, NULL);
    const json_t *row = json_array_get(gate_state_rows(g->state), 0);
    CLEANUP_FREE char *dir =
        work_dir_new(output == NULL ? g->options->output : output, HUNT_KIND,
                     json_get_text(row, "system"), clock_wall_ns());

    return json_string(dir);
}

void
gate_hunt(struct gate *g)
{
    json_t *record = json_object_get(g->state, "hunt");
    int64_t spare_ns = pool_left_ns(&g->pool);

    /* A hunt that has begun is resumed even after a signal: it then starts no
     * trial, but collects those that were running. */
    if (!json_get_bool(g->state, "hunts") || json_get_bool(record, "done") ||
        (record == NULL &&
         (g->pool.stopping || signals_came() || spare_ns < GATE_HUNT_MIN_NS ||
          spare_ns < GATE_HUNT_OVERHEADS_MIN * budget_overhead_ns(g->state))))
        return;
    if (record == NULL)
        json_object_set_new(g->state, "hunt",
                            record = json_pack("{s:b}", "done", false));
    if (json_object_get(record, "directory") == NULL)
        json_object_set_new(record, "directory", gate_hunt_new_dir(g));
    gate_save(g);
    if (!g->options->quiet)
        log_info("gate",
                 "hunting for the rest of the budget; 'ordeal watch' shows it");
    gate_hunt_run(g, record);
}
