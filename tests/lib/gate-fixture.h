/* SPDX-License-Identifier: Apache-2.0 */
/* A gate whose trials are made up. There is one at a time. */
#ifndef ORDEAL_TESTS_GATE_FIXTURE_H
#define ORDEAL_TESTS_GATE_FIXTURE_H

#include "artifacts/bundle.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/rows/results.h"
#include "harness/suites/rows/state.h"
#include "tests/lib/tap.h"

static struct {
    struct gate_state *state; /* borrowed */
    struct ledger ledger;
    struct known known;
    const char *build; /* of the next trials, or NULL */
    bool no_primary;   /* their faults hit none */
    int64_t since_ns;
} fixture;

/* NULL only releases the last one. */
static inline struct gate_state *
fixture_begin(struct gate_state *state)
{
    ledger_release(&fixture.ledger);
    known_release(&fixture.known);
    memset(&fixture, 0, sizeof(fixture));
    return fixture.state = state;
}

static inline enum run_status
fixture_status(void)
{
    return gate_update_results(fixture.state, &fixture.ledger, &fixture.known,
                               fixture.since_ns);
}

/* Appends the report for a terminal of that width, or with 0 for a pipe. */
static inline void
fixture_print(struct buf *out, const char *dir, size_t width)
{
    const struct gate_source s = {
        .state = fixture.state,
        .ledger = &fixture.ledger,
        .dir = dir,
        .home = ".",
        .layout = {width > 0 ? DOC_SCREEN : DOC_LOG, width, GATE_LABEL_WIDTH}};
    CLEANUP(doc_free_p) struct doc *report = gate_report_new(&s);

    doc_write_text(out, report, s.layout);
}

/* Without a manifest the trial's driver has died. One with faults in its row
 * has a confirmed kill and stop. Trial N starts after N seconds. */
static inline void
fixture_trial(const struct gate_row *row, const json_t *manifest,
              enum ledger_state state)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    char bundle[] = "/tmp/ordeal-gate-XXXXXX";
    struct ledger_fault fault = {.kind = "kill",
                                 .primary = !fixture.no_primary,
                                 .injected = 1,
                                 .confirmed = 1};
    struct ledger_fault faults[] = {
        fault, {.kind = "stop", .injected = 1, .confirmed = 1}};
    struct error err = {0};
    struct ledger_trial t = {
        .id = arena_printf(&a, "%zu", fixture.ledger.count),
        .state = state,
        .row = row->number,
        .started_ns = (int64_t)fixture.ledger.count * NS_PER_S,
        .ended_ns = (int64_t)fixture.ledger.count * NS_PER_S};

    CHECK(mkdtemp(bundle) != NULL);
    if (manifest == NULL) {
        ledger_trial_fail(&t, STATUS_INTERNAL, "signal 11", &a);
    } else {
        CHECK_INT(
            json_dump_file(manifest,
                           arena_printf(&a, "%s/" BUNDLE_MANIFEST, bundle), 0),
            0);
        ledger_trial_read(&t, &loaded, &a);
        t.bundle = bundle;
    }
    t.faults = faults;
    t.fault_count = row->faults ? ARRAY_LEN(faults) : 0;
    t.build =
        (struct build){.subject = "s", .parts[BUILD_FILES] = fixture.build};
    CHECK_OK(ledger_append(&fixture.ledger, &t, NULL, &err), &err);
    fixture_status();
    CHECK_OK(dir_remove(bundle, &err), &err);
}

#endif
