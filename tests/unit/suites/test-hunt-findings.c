/* SPDX-License-Identifier: Apache-2.0 */
/* One finding for each bug, and what is different about its trials. */
#include "config.h"

#include <string.h>

#include "artifacts/hunt/report.h"
#include "base/yaml.h"
#include "harness/suites/hunt/hunt-internal.h"
#include "tests/lib/tap.h"

#define STALE "linearizable: register, stale read"
#define SPLIT "dual_primary"
#define CRASH "unexpected_exit: kv, exit status 1"

static const struct hunt_options options = {.quiet = true};

static void
hunt_begin(struct hunt *h)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/scenarios/derived/hunt.yaml", getenv("ORDEAL_SRCDIR"));
    struct error err = {0};

    *h = (struct hunt){
        .options = &options,
        .pool.runner = runner_host(),
        .pool.lock_fd = -1,
        .state = json_pack("{s:[], s:i}", "findings", "trial_count", 0),
        .swarm.table = yaml_load_file(path, &err)};
    CHECK(h->swarm.table != NULL);
}

static json_t *
finding_at(const struct hunt *h, size_t index)
{
    return json_array_get(json_object_get(h->state, "findings"), index);
}

static size_t
finding_count(const struct hunt *h)
{
    return json_array_size(json_object_get(h->state, "findings"));
}

/* A trial with up to two kinds of fault, and up to two signatures. */
static void
trial(struct hunt *h, const char *kind, const char *other_kind,
      const char *signature, const char *other)
{
    struct ledger_fault faults[] = {{.kind = kind}, {.kind = other_kind}};
    struct ledger_finding findings[] = {
        {.signature = signature,
         .checker =
             strcmp(signature, CRASH) == 0 ? "unexpected_exit" : "other"},
        {.signature = other, .checker = "other"}};
    const struct ledger_trial t = {.purpose = PURPOSE_SEARCH,
                                   .state = LEDGER_FINISHED,
                                   .status = STATUS_VIOLATION,
                                   .faults = faults,
                                   .fault_count = !!kind + !!other_kind,
                                   .findings = findings,
                                   .finding_count = 1 + !!other};

    pool_record(&h->pool, &t);
    hunt_add_findings(h, &t, NULL, NULL);
}

static void
shrunk(struct hunt *h, size_t index, const char *needs, const char *shows,
       const char *shows_too)
{
    json_object_update_new(finding_at(h, index),
                           json_pack("{s:[s*], s:[s, s*]}", "needs", needs,
                                     "shows", shows, shows_too));
    hunt_regroup(h, finding_at(h, index));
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
    CHECK_INT(json_get_int(finding_at(&h, 0), "trials"), 2);
    shrunk(&h, 1, "power-cut", STALE, NULL);
    CHECK_INT(finding_count(&h), 2);
    CHECK_INT(json_get_int(finding_at(&h, 1), "trials"), 1);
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
    CHECK_INT(json_get_int(finding_at(&h, 0), "trials"), 2);
    trial(&h, NULL, NULL, CRASH, NULL);
    CHECK_INT(json_get_int(finding_at(&h, 1), "number"), 3);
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
    CHECK(json_array_has(json_object_get(finding_at(&h, 0), "needs"), "kill"));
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
test_differences(void)
{
    json_auto_t *finding =
        json_pack("{s:i, s:{s:i, s:i, s:i, s:i}}", "compared", 4, "precursors",
                  "usual", 4, "telling", 3, "chance", 1, "most telling", 4);
    json_auto_t *catalogue =
        json_pack("{s:i, s:{s:{s:i}, s:{s:i}}}", "trials", 40, "events",
                  "usual", "seen", 30, "telling", "seen", 2);
    const json_t *list;

    hunt_find_differences(finding, catalogue);
    list = json_object_get(finding, "differences");
    CHECK_INT(json_array_size(list), 2);
    CHECK(json_get_is(json_array_get(list, 0), "event", "most telling"));
    CHECK_INT(json_get_int(json_array_get(list, 1), "failing"), 3);
    CHECK_INT(json_get_int(json_array_get(list, 1), "passing"), 2);
    json_object_set_new(catalogue, "trials", json_integer(2));
    hunt_find_differences(finding, catalogue);
    CHECK_INT(json_array_size(json_object_get(finding, "differences")), 0);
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
        json_auto_t *finding = json_pack("{s:s, s:o}", "bundle", "b", "shrunk",
                                         hunt_shrink_result(report));
        json_auto_t *hunt = json_object();
        json_auto_t *facts = hunt_report_finding(hunt, finding);
        CLEANUP_FREE char *text = json_dumps(facts, 0);

        CHECK(strstr(text, outcomes[i]) != NULL);
    }
}

int
main(void)
{
    RUN(test_one_anomaly_of_two_bugs);
    RUN(test_two_anomalies_of_one_bug);
    RUN(test_anomalies_of_a_shrunk_scenario);
    RUN(test_a_kill_suffices_for_what_a_power_cut_showed);
    RUN(test_two_bugs_in_one_trial);
    RUN(test_differences);
    RUN(test_outcome_of_a_shrink);
    return tap_done();
}
