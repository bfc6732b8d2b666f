/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a gate without a ledger one: each attempt becomes a record, from its
 * bundle or else from what gate.json has kept of it. The ids are the same each
 * time, so an import that is interrupted can be repeated.
 */
#include "config.h"

#include <fcntl.h>

#include "artifacts/bundle.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "harness/suites/rows/state.h"

struct import {
    const char *dir;
    struct gate_state *state;
    struct pool *pool;
};

/* A killed gate has not noted the bundle, but the run's output names it. */
static const char *
import_bundle(const struct import *g, const struct gate_attempt *attempt,
              const char *stem, struct arena *a)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s.out", g->dir, stem);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    int64_t offset = 0;
    json_auto_t *line = lane_next_line(fd, &offset);
    const char *bundle = attempt->bundle ?: json_get_string(line, "bundle");

    return bundle == NULL ? NULL : arena_strdup(a, bundle);
}

/* Returns as much of the manifest as the attempt has. */
static struct manifest
import_manifest(const struct gate_row *row, const struct gate_attempt *attempt)
{
    json_auto_t *json = gate_attempt_to_json(attempt);
    struct manifest m = manifest_from_json(json);

    json_decref(m.analysis.checkers);
    m.analysis.checkers = json_array();
    FOR_EACH (c, attempt->checkers)
        json_array_append_new(
            m.analysis.checkers,
            json_pack("{s:s, s:s?}", "checker", c->name, "verdict", c->text));
    string_set(&m.workload, row->workload);
    /* On a starved host, what a checker says is no finding. */
    if (gate_outcome_is(attempt->outcome, STATUS_INFRA)) {
        json_decref(m.analysis.findings);
        m.analysis.findings = json_array();
    }
    return m;
}

static void
import_without_bundle(struct ledger_trial *t, const struct manifest *manifest,
                      int64_t confirmed, struct arena *a)
{
    t->bundle = NULL;
    ledger_trial_read(t, manifest, a);
    t->fault_count = confirmed > 0;
    t->faults[0] = (struct ledger_fault){
        .kind = "unknown", .injected = confirmed, .confirmed = confirmed};
}

static void
import_attempt(struct import *g, struct gate_row *row,
               struct gate_attempt *attempt, size_t number)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(manifest_release) struct manifest manifest = {0};
    struct ledger_trial t = {.purpose = row->calibration ? PURPOSE_CALIBRATION
                                                         : PURPOSE_ROW,
                             .row = row->number,
                             .started_ns = attempt->started_ns,
                             .scenario = row->scenario,
                             .workload = row->workload,
                             .seed = attempt->seed,
                             .pid = attempt->pid,
                             .start_ticks = attempt->start_ticks};

    t.stem = arena_printf(&a, GATE_STEM_FORMAT, t.row, number);
    t.id = arena_printf(&a, "%s-%s-%s", g->state->started_at,
                        g->state->plan.seed, t.stem);
    if (attempt->outcome.ended) {
        t.state =
            attempt->outcome.interrupted ? LEDGER_INTERRUPTED : LEDGER_FINISHED;
        t.ended_ns = t.started_ns + attempt->seconds * NS_PER_S;
        t.bundle = import_bundle(g, attempt, t.stem, &a);
        manifest = manifest_load(t.bundle);
        if (manifest.found) {
            ledger_trial_read(&t, &manifest, &a);
        } else {
            manifest = import_manifest(row, attempt);
            import_without_bundle(&t, &manifest, attempt->faults_confirmed, &a);
        }
    }
    pool_record(g->pool, &t);
    string_set(&attempt->trial, t.id);
    if (t.state == LEDGER_INTERRUPTED && ledger_trial_violates(&t))
        attempt->outcome.ended = false;
}

/* Records a hunt that did not pass as one trial with all of its findings. */
static void
import_hunt(struct import *g, const struct gate_hunt *record)
{
    const struct report_reason reason = {
        .status = record->outcome.ended && !record->outcome.interrupted
                      ? record->outcome.status
                      : STATUS_INTERNAL,
        .text = record->text ?: ""};
    json_auto_t *hunt = gate_hunt_load(record);
    CLEANUP(arena_release) struct arena a = {0};
    json_t *findings = json_array();
    CLEANUP(manifest_release)
    struct manifest manifest = {.analysis.findings = findings};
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
    manifest_set_reasons(&manifest, &reason, 1);
    ledger_trial_read(&t, &manifest, &a);
    pool_record(g->pool, &t);
}

void
gate_import(const char *dir, struct gate_state *state, struct pool *pool)
{
    struct import *g = &(struct import){dir, state, pool};
    struct gate_hunt *hunt = g->state->hunt;

    FOR_EACH (row, g->state->rows) {
        row->calibration |= row->provider[0] == '\0' &&
                            strcmp(row->scenario, "calibration") == 0;
        for (size_t i = 0; i < row->attempts.count; i++) {
            struct gate_attempt *attempt = row->attempts.items[i];

            if (attempt->trial == NULL ||
                ledger_find(&g->pool->ledger, attempt->trial) == NULL)
                import_attempt(g, row, attempt, i + 1);
        }
    }
    if (hunt == NULL || !hunt->done || hunt->in_ledger)
        return;
    if (hunt->outcome.status != STATUS_PASSED)
        import_hunt(g, hunt);
    hunt->in_ledger = true;
}
