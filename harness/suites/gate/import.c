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
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/gate/state.h"

/* A killed gate has not noted the bundle, but the run's output names it. */
static const char *
import_bundle(const struct gate *g, const json_t *attempt, const char *stem,
              struct arena *a)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s.out", g->dir, stem);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    int64_t offset = 0;
    json_auto_t *line = lane_next_line(fd, &offset);
    const char *bundle =
        json_get_string_or(attempt, "bundle", json_get_string(line, "bundle"));

    return bundle == NULL ? NULL : arena_strdup(a, bundle);
}

/* Returns as much of the manifest as the attempt has. */
static json_t *
import_manifest(const json_t *row, json_t *attempt)
{
    json_t *manifest = json_copy(attempt), *checkers = json_array(), *verdict;
    const char *name;

    json_object_foreach (json_object_get(attempt, "checkers"), name, verdict)
        json_array_append_new(checkers, json_pack("{s:s, s:O}", "checker", name,
                                                  "verdict", verdict));
    json_object_set_new(manifest, "checkers", checkers);
    json_object_set(manifest, "workload", json_object_get(row, "workload"));
    /* On a starved host, what a checker says is no finding. */
    if (json_get_is(attempt, "status", "infra"))
        json_object_set_new(manifest, "findings", json_array());
    return manifest;
}

static void
import_without_bundle(struct ledger_trial *t, const json_t *manifest,
                      struct arena *a)
{
    int64_t confirmed = json_get_int(manifest, "faults_confirmed");

    t->bundle = NULL;
    ledger_trial_read(t, manifest, a);
    t->fault_count = confirmed > 0;
    t->faults[0] = (struct ledger_fault){
        .kind = "unknown", .injected = confirmed, .confirmed = confirmed};
}

static void
import_attempt(struct gate *g, json_t *row, json_t *attempt, size_t number)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *manifest = NULL;
    struct ledger_trial t = {
        .purpose = json_object_get(row, "provider") == NULL &&
                           json_get_is(row, "scenario", "calibration")
                       ? PURPOSE_CALIBRATION
                       : PURPOSE_ROW,
        .row = json_get_int(row, "number"),
        .started_ns = json_get_int(attempt, "started_ns"),
        .scenario = json_get_string(row, "scenario"),
        .workload = json_get_string(row, "workload"),
        .seed = json_get_string(attempt, "seed"),
        .pid = json_get_int(attempt, "pid"),
        .start_ticks = json_get_int(attempt, "start_ticks")};

    t.stem = arena_printf(&a, GATE_STEM_FORMAT, t.row, number);
    t.id = arena_printf(&a, "%s-%s-%s", json_get_text(g->state, "started_at"),
                        json_get_text(g->state, "seed"), t.stem);
    if (json_object_get(attempt, "status") != NULL) {
        t.state = json_get_is(attempt, "status", "interrupted")
                      ? LEDGER_INTERRUPTED
                      : LEDGER_FINISHED;
        t.ended_ns = t.started_ns + json_get_int(attempt, "seconds") * NS_PER_S;
        t.bundle = import_bundle(g, attempt, t.stem, &a);
        manifest = bundle_manifest(t.bundle);
        if (manifest != NULL)
            ledger_trial_read(&t, manifest, &a);
        else
            import_without_bundle(&t, manifest = import_manifest(row, attempt),
                                  &a);
    }
    pool_record(&g->pool, &t);
    json_object_set_new(attempt, "trial", json_string(t.id));
    if (t.state == LEDGER_INTERRUPTED && ledger_trial_violates(&t))
        json_object_del(attempt, "status");
    if (t.purpose == PURPOSE_CALIBRATION)
        json_object_set_new(row, "calibration", json_true());
}

void
gate_import(struct gate *g)
{
    json_t *row, *attempt;
    size_t i, k;

    json_array_foreach (gate_state_rows(g->state), i, row) {
        json_array_foreach (json_object_get(row, "attempts"), k, attempt) {
            const char *id = json_get_string(attempt, "trial");

            if (id == NULL || ledger_find(&g->pool.ledger, id) == NULL)
                import_attempt(g, row, attempt, k + 1);
        }
    }
}
