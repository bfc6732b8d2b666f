/* SPDX-License-Identifier: Apache-2.0 */
/* One finding for each bug, and what is different about its trials. */
#include "config.h"

#include <string.h>

#include "artifacts/hunt/report.h"
#include "artifacts/untested.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define STALE "linearizable: register, stale read"
#define SPLIT "dual_primary"
#define OUTAGE "quorum_liveness"
#define CRASH "unexpected_exit: kv, exit status 1"
#define LOST "set-full: lost"
#define LOST_TOO "linearizable: kv, lost write"
#define REFUSAL CRASH ": bad header"

static const struct hunt_options options = {.quiet = true};

static void
hunt_begin(struct hunt *h)
{
    *h = (struct hunt){.options = &options,
                       .pool.runner = runner_host(),
                       .pool.lock_fd = -1,
                       .live.quiet = true};
}

static struct hunt_finding *
finding_at(const struct hunt *h, size_t index)
{
    return h->state.findings.items[index];
}

static size_t
finding_count(const struct hunt *h)
{
    return h->state.findings.count;
}

static const char *
checker_of(const char *signature)
{
    return strstr(signature ?: "", CRASH) ? "unexpected_exit" : signature;
}

static const char *
anomaly_of(const char *signature)
{
    if (string_is(signature, STALE))
        return "stale read";
    return strstr(signature ?: "", "lost") ? "lost write" : NULL;
}

/* A trial with up to two kinds of fault, and up to two signatures. */
static void
trial(struct hunt *h, const char *kind, const char *other_kind,
      const char *signature, const char *other)
{
    struct ledger_fault faults[] = {{.kind = kind}, {.kind = other_kind}};
    struct ledger_finding findings[] = {{.signature = signature,
                                         .checker = checker_of(signature),
                                         .anomaly = anomaly_of(signature)},
                                        {.signature = other,
                                         .checker = checker_of(other),
                                         .anomaly = anomaly_of(other)}};
    const struct ledger_trial t = {.purpose = PURPOSE_SEARCH,
                                   .state = LEDGER_FINISHED,
                                   .status = STATUS_VIOLATION,
                                   .ended_ns = (int64_t)h->pool.ledger.count,
                                   .faults = faults,
                                   .fault_count = !!kind + !!other_kind,
                                   .findings = findings,
                                   .finding_count = 1 + !!other};

    pool_record(&h->pool, &t);
    hunt_regroup(h, NULL);
}

static void
shrunk(struct hunt *h, size_t index, const char *needs, const char *shows,
       const char *shows_too)
{
    json_auto_t *report =
        json_pack("{s:{s:i}, s:[s*], s:[s, s*]}", "odds", "failed", 1, "needs",
                  needs, "signatures", shows, shows_too);

    hunt_load_shrink(h, finding_at(h, index), report);
    hunt_regroup(h, NULL);
}

static void
test_one_anomaly_of_two_bugs(void)
{
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    trial(&h, "pause", "kill", STALE, NULL);
    trial(&h, "power-cut", NULL, STALE, NULL);
    trial(&h, "net-drop", NULL, STALE, NULL);
    CHECK_INT(finding_count(&h), 1);
    shrunk(&h, 0, "pause", STALE, NULL);
    CHECK_INT(finding_count(&h), 2);
    CHECK_INT(finding_at(&h, 0)->trials, 2);
    shrunk(&h, 1, "power-cut", STALE, NULL);
    CHECK_INT(finding_count(&h), 2);
    CHECK_INT(finding_at(&h, 1)->trials, 1);
}

static void
test_two_anomalies_of_one_bug(void)
{
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    trial(&h, "pause", NULL, STALE, NULL);
    trial(&h, "net-drop", NULL, SPLIT, NULL);
    shrunk(&h, 0, "pause", STALE, NULL);
    CHECK_INT(finding_count(&h), 2);
    shrunk(&h, 1, "net-drop", SPLIT, STALE);
    CHECK_INT(finding_count(&h), 1);
    CHECK_INT(finding_at(&h, 0)->trials, 2);
    trial(&h, NULL, NULL, CRASH, NULL);
    CHECK_INT(finding_at(&h, 1)->number, 3);
}

static void
test_anomalies_of_a_shrunk_scenario(void)
{
    for (int early = 0; early < 2; early++) {
        CLEANUP(hunt_close) struct hunt h;

        hunt_begin(&h);
        trial(&h, "pause", NULL, STALE, NULL);
        if (early)
            trial(&h, "net-drop", NULL, SPLIT, NULL);
        shrunk(&h, 0, "pause", STALE, SPLIT);
        trial(&h, "net-drop", NULL, SPLIT, NULL);
        CHECK_INT(finding_count(&h), 1);
        trial(&h, "kill", NULL, SPLIT, NULL);
        CHECK_INT(finding_count(&h), 2);
    }
}

static void
test_a_kill_suffices_for_what_a_power_cut_showed(void)
{
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    trial(&h, "power-cut", NULL, STALE, NULL);
    shrunk(&h, 0, "power-cut", STALE, NULL);
    trial(&h, "kill", NULL, STALE, NULL);
    shrunk(&h, 1, "kill", STALE, NULL);
    CHECK_INT(finding_count(&h), 1);
    CHECK(strings_have(finding_at(&h, 0)->needs, "kill"));
}

/* The stale read needs no fault, so it also comes with the crash. */
static void
test_two_bugs_in_one_trial(void)
{
    for (int always = 0; always < 2; always++) {
        CLEANUP(hunt_close) struct hunt h;

        hunt_begin(&h);
        trial(&h, "kill", "pause", CRASH, STALE);
        shrunk(&h, 0, "kill", CRASH, always ? STALE : NULL);
        if (always)
            trial(&h, NULL, NULL, STALE, NULL);
        CHECK_INT(finding_count(&h), 2);
        shrunk(&h, 1, always ? NULL : "pause", STALE, NULL);
        CHECK_INT(finding_count(&h), 2);
    }
}

static void
test_an_outage_after_a_crash_is_its_consequence(void)
{
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    trial(&h, "kill", NULL, CRASH, NULL);
    trial(&h, "kill", NULL, OUTAGE, CRASH);
    CHECK_INT(finding_count(&h), 1);
    trial(&h, "pause", NULL, OUTAGE, NULL);
    CHECK_INT(finding_count(&h), 2);
}

static void
test_losses_of_two_workloads(void)
{
    /* The first trial has a kill. The faults and findings of the second: */
    static const struct {
        const char *kind, *other_kind, *beside;
        size_t findings;
    } cases[] = {{"kill", NULL, NULL, 1},
                 {"kill", "pause", LOST, 1},
                 {"kill", "pause", NULL, 2},
                 {"power-cut", NULL, NULL, 2},
                 {NULL, NULL, NULL, 2}};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP(hunt_close) struct hunt h;

        hunt_begin(&h);
        trial(&h, "kill", NULL, LOST, NULL);
        trial(&h, cases[i].kind, cases[i].other_kind, LOST_TOO,
              cases[i].beside);
        CHECK_INT(finding_count(&h), cases[i].findings);
        shrunk(&h, 0, "kill", LOST, NULL);
        CHECK_INT(finding_count(&h), cases[i].findings);
    }
}

static void
test_symptoms_of_a_lost_write(void)
{
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    trial(&h, "kill", NULL, LOST, NULL);
    shrunk(&h, 0, "kill", LOST, NULL);
    trial(&h, "kill", "pause", LOST_TOO, NULL);
    trial(&h, "power-cut", NULL, STALE, NULL);
    CHECK_INT(finding_count(&h), 3);
    trial(&h, "kill", NULL, LOST_TOO, NULL);
    CHECK_INT(finding_count(&h), 2);
    trial(&h, "power-cut", NULL, LOST, NULL);
    CHECK_INT(finding_count(&h), 1);
    trial(&h, "pause", NULL, STALE, NULL);
    CHECK_INT(finding_count(&h), 2);
}

static void
test_a_partition_may_have_two_bugs(void)
{
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    trial(&h, "net-drop", NULL, LOST, NULL);
    shrunk(&h, 0, "net-drop", LOST, NULL);
    trial(&h, "net-drop", NULL, STALE, NULL);
    CHECK_INT(finding_count(&h), 2);
}

static void
test_shrinks_of_two_workloads(void)
{
    enum { SAME, OTHER_FAULT, OTHER_SETTING };

    for (int how = SAME; how <= OTHER_SETTING; how++) {
        CLEANUP(hunt_close) struct hunt h;

        hunt_begin(&h);
        trial(&h, "kill", "pause", LOST, NULL);
        trial(&h, "kill", "pause", LOST_TOO, NULL);
        shrunk(&h, 0, "kill", LOST, NULL);
        if (how == OTHER_SETTING)
            strings_add(&finding_at(&h, 0)->settings, "threads=2");
        shrunk(&h, 1, how == OTHER_FAULT ? "pause" : "kill", LOST_TOO, NULL);
        CHECK_INT(finding_count(&h), how == SAME ? 1 : 2);
        CHECK_INT(finding_at(&h, 0)->signatures.count, how == SAME ? 2 : 1);
    }
}

static void
test_shapes_of_a_failed_start(void)
{
    /* Each with the number of findings after it. */
    static const struct named_count starts[] = {
        {REFUSAL " (empty newest log.*)", 1},
        {REFUSAL " (empty newest snap.*, empty newest log.*)", 1},
        {REFUSAL, 1},
        {REFUSAL " (empty older log.*)", 2},
        {CRASH ": no snapshot (empty newest log.*)", 3},
        {CRASH, 4},
        {CRASH " (empty newest log.*)", 5}};
    CLEANUP(hunt_close) struct hunt h;

    hunt_begin(&h);
    for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
        trial(&h, "kill", NULL, starts[i].name, NULL);
        CHECK_INT(finding_count(&h), starts[i].value);
    }
}

/* Runs drawn trials, and shrinks some findings with drawn results. */
static void
hunt_at_random(struct hunt *h, struct rng *rng)
{
    static const char *const kinds[] = {"kill", "power-cut", "pause",
                                        "net-drop", "clock-bump"};
    static const char *const signatures[] = {STALE,    SPLIT, CRASH, LOST,
                                             LOST_TOO, NULL,  NULL};

    for (unsigned i = 0; i < 12; i++) {
        const char *kind = kinds[rng_below(rng, ARRAY_LEN(kinds))];
        const char *other = signatures[rng_below(rng, ARRAY_LEN(signatures))];
        size_t index;

        trial(h, kind, NULL, signatures[rng_below(rng, 5)], other);
        index = rng_below(rng, finding_count(h));
        if (rng_chance(rng, 0.3) && finding_at(h, index)->needs == NULL)
            shrunk(h, index, kind, finding_at(h, index)->lead, other);
    }
}

static void
test_the_order_of_records_does_not_matter(void)
{
    struct rng rng;

    rng_init(&rng, test_seed());
    for (uint64_t n = test_trials(300); n > 0; n--) {
        CLEANUP(hunt_close) struct hunt h;
        CLEANUP(strings_release) struct strings reported = {0};
        json_auto_t *before = NULL, *after = NULL;
        struct ledger *l = &h.pool.ledger;

        hunt_begin(&h);
        hunt_at_random(&h, &rng);
        before = hunt_state_to_json(&h.state);
        for (size_t i = 1; i < l->count; i++) {
            const struct ledger_trial *t = l->trials[i];
            size_t k = rng_below(&rng, i + 1);

            l->trials[i] = l->trials[k];
            l->trials[k] = t;
        }
        hunt_regroup(&h, NULL);
        after = hunt_state_to_json(&h.state);
        CHECK(json_equal(before, after));
        FOR_EACH (f, h.state.findings)
            strings_add_all(&reported, &f->signatures);
        for (size_t i = 0; i < l->count; i++)
            for (size_t k = 0; k < l->trials[i]->finding_count; k++)
                CHECK(strings_have(&reported,
                                   l->trials[i]->findings[k].signature));
    }
}

static void
test_differences(void)
{
    CLEANUP(hunt_close) struct hunt h;
    struct hunt_finding *f;

    hunt_begin(&h);
    f = LIST_NEW(h.state.findings);
    f->compared = 4;
    counts_add(&f->precursors, "usual", 4);
    counts_add(&f->precursors, "telling", 3);
    counts_add(&f->precursors, "chance", 1);
    counts_add(&f->precursors, "most telling", 4);
    h.catalogue.trials = 40;
    DICT_PUT(h.catalogue.events, "usual")->seen = 30;
    DICT_PUT(h.catalogue.events, "telling")->seen = 2;
    hunt_find_differences(f, &h.catalogue);
    CHECK_INT(f->differences.count, 2);
    CHECK_STR(f->differences.items[0]->event, "most telling");
    CHECK_INT(f->differences.items[1]->failing, 3);
    CHECK_INT(f->differences.items[1]->passing, 2);

    h.catalogue.trials = 2;
    hunt_find_differences(f, &h.catalogue);
    CHECK_INT(f->differences.count, 0);
}

static void
test_chance_is_no_difference(void)
{
    /* Failing trials, all with the event; passing ones with it, and in all. */
    static const int cases[][4] = {{1, 0, 400, false},
                                   {2, 0, 6, false},
                                   {2, 9, 40, false},
                                   {2, 0, 40, true}};

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP(hunt_close) struct hunt h;
        struct hunt_finding *f;

        hunt_begin(&h);
        f = LIST_NEW(h.state.findings);
        f->compared = cases[i][0];
        counts_add(&f->precursors, "event", cases[i][0]);
        DICT_PUT(h.catalogue.events, "event")->seen = cases[i][1];
        h.catalogue.trials = cases[i][2];
        hunt_find_differences(f, &h.catalogue);
        CHECK_INT(f->differences.count, cases[i][3]);
    }
}

static void
put(const char *dir, const char *name, const char *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    struct error err = {0};

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0600, &err), &err);
}

static void
test_a_crash_report_does_not_precede_its_crash(void)
{
    struct ledger_finding crash = {.signature = CRASH, .time_ns = 5 * NS_PER_S};
    const struct ledger_trial record = {.findings = &crash, .finding_count = 1};
    struct hunt_trial t = {.record = &record, .draft = &(struct draft){0}};
    char dir[] = "test-hunt-findings.XXXXXX";
    CLEANUP(hunt_close) struct hunt h;
    struct hunt_finding *f;

    hunt_begin(&h);
    CHECK(mkdtemp(dir) != NULL);
    put(dir, "manifest.json",
        "{\"phases\": [{\"phase\": \"load\", \"duration_ns\": 9000000000}], "
        "\"checkers\": [{\"crashes\": [{\"line\": \"panic: no entry #\"}]}]}");
    put(dir, "nodes.log",
        "    4.500000s  n1   kv.log           restored a snapshot\n"
        "    4.500010s  n1   kv.log           panic: no entry 7\n"
        "    4.500020s  n1   kv.log           goroutine 1 [running]:\n"
        "    4.500030s  n1   kv.log           main.applyEntry()\n");
    CHECK(trial_bundle_load(&t.bundle, dir));
    f = LIST_NEW(h.state.findings);
    strings_add(&f->signatures, CRASH);
    hunt_note_precursors(f, &t);
    CHECK_INT(f->precursors.count, 1);
    CHECK_INT(counts_get(&f->precursors, "log: restored a snapshot"), 1);
    trial_bundle_release(&t.bundle);
    dir_remove(dir, &(struct error){0});
}

static void
test_a_violation_is_a_verdict(void)
{
    json_auto_t *state =
        json_pack("{s:s, s:b}", "status", "violation", "no_fault_tested", true);
    CLEANUP_FREE char *cause = untested_find_cause(state);

    CHECK(cause == NULL);
    json_object_set_new(state, "status", json_string("insufficient"));
    cause = untested_find_cause(state);
    CHECK_STR(cause, "no fault was tested to a verdict");
}

/* The whole plan passed each time. The outcome says whether another failed. */
static void
test_outcome_of_a_shrink(void)
{
    static const char *const outcomes[] = {"not shrunk", "not repeated"};

    for (size_t i = 0; i < ARRAY_LEN(outcomes); i++) {
        json_auto_t *report =
            json_pack("{s:s, s:[{s:b, s:i, s:i}]}", "outcome", outcomes[i],
                      "steps", "original", true, "runs", 3, "failed", 0);
        CLEANUP(buf_release) struct buf text = {.max = 65536};
        CLEANUP(doc_free_p) struct doc *d = doc_new();
        CLEANUP(hunt_close) struct hunt h;

        hunt_begin(&h);
        trial(&h, "kill", NULL, STALE, NULL);
        string_set(&finding_at(&h, 0)->bundle, "b");
        hunt_load_shrink(&h, finding_at(&h, 0), report);
        h.saved = hunt_state_to_json(&h.state);
        hunt_report_add_findings(d, h.saved, "hunt");
        doc_write_text(&text, d, (struct doc_layout){.medium = DOC_LOG});
        CHECK(strstr(buf_text(&text), outcomes[i]) != NULL);
    }
}

static void
test_aimed_faults_exclude_the_walk(void)
{
    json_auto_t *hunt = json_pack("{s:{s:i}, s:{s:i}}", "events", "seen", 9,
                                  "crash_points", "visited", 3);
    CLEANUP(buf_release) struct buf text = {.max = 65536};
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    hunt_report_add_coverage(d, hunt);
    doc_write_text(&text, d, (struct doc_layout){.medium = DOC_LOG});
    CHECK(strstr(text.data, "at 0 of them, not counting the walk's") != NULL);
}

int
main(void)
{
    RUN(test_one_anomaly_of_two_bugs);
    RUN(test_two_anomalies_of_one_bug);
    RUN(test_anomalies_of_a_shrunk_scenario);
    RUN(test_a_kill_suffices_for_what_a_power_cut_showed);
    RUN(test_two_bugs_in_one_trial);
    RUN(test_an_outage_after_a_crash_is_its_consequence);
    RUN(test_losses_of_two_workloads);
    RUN(test_symptoms_of_a_lost_write);
    RUN(test_a_partition_may_have_two_bugs);
    RUN(test_shrinks_of_two_workloads);
    RUN(test_shapes_of_a_failed_start);
    RUN(test_the_order_of_records_does_not_matter);
    RUN(test_differences);
    RUN(test_chance_is_no_difference);
    RUN(test_a_crash_report_does_not_precede_its_crash);
    RUN(test_a_violation_is_a_verdict);
    RUN(test_outcome_of_a_shrink);
    RUN(test_aimed_faults_exclude_the_walk);
    return tap_done();
}
