/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ledger's file and records, and records from the bundles of earlier
 * releases. The tests with mutated bytes find most under the sanitizers:
 *
 *   ORDEAL_TRIALS=1000000 ORDEAL_SEED=7 build/test-ledger
 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/rng.h"
#include "harness/suites/ledger/known.h"
#include "tests/lib/seed.h"
#include "tests/lib/tap.h"

#define TRIALS_DEFAULT 3000

/* Format 1, with every field. Later releases must go on reading it. */
static const char stored[] =
    "{\"ordeal-ledger\":1,\"id\":\"a\",\"purpose\":\"search\","
    "\"state\":\"finished\",\"row\":2,\"started_ns\":1800000000000000001,"
    "\"ended_ns\":1800000000000000003,\"scenario\":\"s\",\"workload\":\"w\","
    "\"seed\":\"18446744073709551615\",\"window_ns\":4,\"pid\":5,"
    "\"start_ticks\":6,\"stem\":\"jobs/1\",\"offset\":7,\"bundle\":\"/b\","
    "\"operations\":8,\"status\":\"violation\",\"build\":{\"subject\":\"db\","
    "\"definition\":\"d\",\"files\":\"f\",\"images\":\"i\",\"version\":\"v\"},"
    "\"findings\":[{\"signature\":\"set-full: lost\",\"former\":\"set-full\","
    "\"checker\":\"c\",\"anomaly\":\"lost\",\"text\":\"two\\nlines\"},"
    "{\"signature\":\"slow\",\"checker\":\"c\",\"excused\":true}],"
    "\"reasons\":[{\"status\":\"unknown\",\"cause\":\"checker\",\"name\":\"n\","
    "\"text\":\"t\"}],\"faults\":[{\"kind\":\"kill\",\"role\":\"r\","
    "\"primary\":true,\"first_start\":true,\"injected\":10,\"confirmed\":9}]}"
    "\n";

static struct ledger_finding findings[] = {
    {"set-full: lost", "c", "set-full", "lost", "two\nlines", NULL, 0, false},
    {.signature = "slow", .checker = "c", .excused = true},
    {.signature = "late", .checker = "c", .excused = true},
};
static const struct ledger_trial whole = {
    .id = "a",
    .purpose = PURPOSE_SEARCH,
    .state = LEDGER_FINISHED,
    .row = 2,
    .started_ns = 1800000000000000001,
    .ended_ns = 1800000000000000003,
    .scenario = "s",
    .workload = "w",
    .seed = "18446744073709551615",
    .window_ns = 4,
    .pid = 5,
    .start_ticks = 6,
    .stem = "jobs/1",
    .offset = 7,
    .bundle = "/b",
    .operations = 8,
    .status = STATUS_VIOLATION,
    .build = {.subject = "db", .parts = {"d", "f", "i", "v"}},
    .findings = findings,
    .finding_count = 2,
    .reasons = &(struct report_reason){STATUS_UNKNOWN, "t", CAUSE_CHECKER, "n"},
    .reason_count = 1,
    .faults = &(struct ledger_fault){"kill", "r", true, true, 10, 9, 0},
    .fault_count = 1,
};

static char dir[] = "/tmp/ordeal-test-ledger-XXXXXX";
static char *path; /* of the ledger in it */
static struct ledger ledger;
static struct error err;
static unsigned warnings;

static void
count_warning(void *ctx, enum log_level level, const char *line)
{
    warnings += level == LOG_WARNING;
}

static void
put(const char *text, size_t len)
{
    FILE *file;

    remove(path);
    CHECK((file = fopen(path, "we")) != NULL);
    CHECK(fwrite(text, 1, len, file) == len && fclose(file) == 0);
}

static int
join(const char *text, size_t len)
{
    put(text, len);
    ledger_release(&ledger);
    warnings = 0;
    return ledger_join(&ledger, path, &err);
}

static void
reopen(void)
{
    ledger_release(&ledger);
    warnings = 0;
    CHECK_OK(ledger_open(&ledger, dir, &err), &err);
}

static bool
same(const struct ledger_trial *a, const struct ledger_trial *b)
{
    json_auto_t *one = a == NULL ? NULL : ledger_trial_to_json(a);
    json_auto_t *other = ledger_trial_to_json(b);

    return json_equal(one, other);
}

/* ---- the file ---- */

static void
test_round_trip(void)
{
    json_auto_t *expected = json_loads(stored, 0, NULL);
    json_auto_t *definition = json_pack("{s:i}", "nodes", 3);
    json_auto_t *written = NULL;

    remove(path);
    reopen();
    CHECK_INT(ledger.count, 0);
    CHECK_OK(ledger_append(&ledger, &whole, definition, &err), &err);
    written = json_load_file(path, 0, NULL);
    json_object_set(expected, "definition", definition);
    CHECK(json_equal(written, expected));
    reopen();
    CHECK_INT(ledger.count, 1);
    CHECK(same(ledger_find(&ledger, "a"), &whole));
    CHECK(ledger_find(&ledger, "b") == NULL);
    CHECK(ledger_trial_shows(ledger.trials[0], "set-full: lost"));
    CHECK(ledger_trial_shows(ledger.trials[0], "set-full"));
    CHECK(!ledger_trial_shows(ledger.trials[0], "slow"));
}

static void
test_a_text_that_is_not_utf8_keeps_its_finding(void)
{
    struct ledger_trial t = whole;

    t.findings = &(struct ledger_finding){"log: \xff", "log", .text = "\xff"};
    t.finding_count = 1;
    remove(path);
    reopen();
    CHECK_OK(ledger_append(&ledger, &t, NULL, &err), &err);
    reopen();
    CHECK(ledger.count == 1 && ledger_trial_violates(ledger.trials[0]));
}

static void
test_a_record_stays_in_memory_if_the_write_fails(void)
{
    remove(path);
    reopen();
    remove(path);
    CHECK(ledger_append(&ledger, &whole, NULL, &err) < 0);
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    CHECK(same(ledger_find(&ledger, "a"), &whole));
}

static void
test_a_torn_last_line(void)
{
    static const char first[] =
        "{\"id\":\"b\",\"purpose\":\"row\",\"state\":\"started\"}\n";
    CLEANUP_FREE char *text = xasprintf("%s%s", first, stored);
    const struct ledger_trial next = {.id = "c"};

    for (size_t len = strlen(first) + 1; len < strlen(text) - 1; len++) {
        CHECK_OK(join(text, len), &err);
        CHECK(ledger.count == 1 && warnings == 1);
    }
    reopen();
    CHECK_OK(ledger_append(&ledger, &next, NULL, &err), &err);
    /* Only the closing brace was missing. */
    reopen();
    CHECK(ledger.count == 2 && warnings == 1);
    CHECK(same(ledger_find(&ledger, "c"), &next));
    /* Only the newline was missing. */
    put(text, strlen(text) - 1);
    reopen();
    CHECK_OK(ledger_append(&ledger, &next, NULL, &err), &err);
    reopen();
    CHECK(ledger.count == 3 && warnings == 0);
}

static void
test_damaged_lines_are_skipped(void)
{
    /* A key of the stored record, and its wrong value or NULL for none. */
    static const char *const cases[][2] = {
        {"id", NULL},
        {"id", "1"},
        {"purpose", "\"other\""},
        {"state", NULL},
        {"row", "-1"},
        {"row", "1.5"},
        {"seed", "7"},
        {"status", NULL},
        {"status", "\"fine\""},
        {"build", "[]"},
        {"findings", NULL},
        {"findings", "[{\"checker\":\"c\"}]"},
        {"findings", "[{\"signature\":\"s\",\"checker\":\"c\",\"excused\":1}]"},
        {"reasons", "[{\"status\":\"infra\",\"text\":\"t\"}]"},
        {"faults", "[null]"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        json_auto_t *record = json_loads(stored, 0, NULL);
        CLEANUP_FREE char *line = NULL;
        CLEANUP_FREE char *text = NULL;

        json_object_set_new(record, "id", json_string("b"));
        json_object_del(record, cases[i][0]);
        json_object_set_new(record, cases[i][0],
                            json_loads(cases[i][1], JSON_DECODE_ANY, NULL));
        line = json_dumps(record, 0);
        text = xasprintf("%s\n\n[]\nnot JSON\n%s", line, stored);
        CHECK_OK(join(text, strlen(text)), &err);
        CHECK_INT(warnings, 3);
        CHECK(ledger.count == 1 && same(ledger.trials[0], &whole));
    }
}

static void
test_a_later_format_is_refused(void)
{
    CLEANUP_FREE char *later =
        xasprintf("%s{\"ordeal-ledger\":%d}\n", stored, LEDGER_FORMAT + 1);
    CLEANUP_FREE char *wider = xasprintf("{\"new\":1,%s", stored + 1);

    CHECK(join(later, strlen(later)) < 0);
    CHECK_INT(err.kind, ERROR_CONFIG);
    CHECK(strstr(err.text, LEDGER_FILE ":2:") != NULL);
    /* A new key is no new format. */
    CHECK_OK(join(wider, strlen(wider)), &err);
    CHECK(ledger.count == 1 && warnings == 0);
}

static void
test_the_most_advanced_record_counts(void)
{
    static const struct ledger_trial rising[] = {
        {.id = "a", .state = LEDGER_STARTED},
        {.id = "a", .state = LEDGER_INTERRUPTED, .status = STATUS_INFRA},
        {.id = "a", .state = LEDGER_FINISHED},
        {.id = "a", .state = LEDGER_FINISHED, .ended_ns = 1},
        {.id = "a", .state = LEDGER_FINISHED, .status = STATUS_UNKNOWN},
        {.id = "a",
         .state = LEDGER_FINISHED,
         .status = STATUS_INFRA,
         .findings = findings + 1,
         .finding_count = 2},
        {.id = "a",
         .state = LEDGER_INTERRUPTED,
         .status = STATUS_VIOLATION,
         .findings = findings,
         .finding_count = 1},
        {.id = "a",
         .state = LEDGER_FINISHED,
         .status = STATUS_VIOLATION,
         .findings = findings,
         .finding_count = 1},
    };

    for (size_t i = 0; i < ARRAY_LEN(rising); i++) {
        for (size_t k = 0; k < ARRAY_LEN(rising); k++) {
            ledger_release(&ledger);
            CHECK_OK(ledger_append(&ledger, &rising[i], NULL, &err), &err);
            CHECK_OK(ledger_append(&ledger, &rising[k], NULL, &err), &err);
            CHECK_INT(ledger.count, 1);
            CHECK(same(ledger.trials[0], &rising[i > k ? i : k]));
        }
    }
}

/* ---- mutated bytes ---- */

/* Changes or deletes a few places, and returns the new length. */
static size_t
mutate(struct rng *r, char *text, size_t len)
{
    static const char marks[] = "\"'{}[],:-*&!#. \n09e";

    for (uint64_t n = 1 + rng_below(r, 3); n > 0 && len > 0; n--) {
        size_t at = rng_below(r, len), gone = rng_below(r, 1 + len - at) % 24;

        if (rng_chance(r, 0.3)) {
            memmove(text + at, text + at + gone, len - at - gone);
            len -= gone;
        } else if (rng_chance(r, 0.2)) {
            text[at] = (char)rng_below(r, 256);
        } else {
            text[at] = marks[rng_below(r, sizeof(marks) - 1)];
        }
    }
    return len;
}

/* 'accepts' must say yes to some mutations of the text, and no to some. */
static void
fuzz(const char *text, bool (*accepts)(const char *, size_t), unsigned cost)
{
    uint64_t count = test_trials(TRIALS_DEFAULT);
    bool seen[2] = {false, false};
    struct rng r;

    rng_init(&r, test_seed());
    CHECK(accepts(text, strlen(text)));
    for (uint64_t i = 0; i < count; i += cost) {
        CLEANUP_FREE char *copy = xstrdup(text);

        seen[accepts(copy, mutate(&r, copy, strlen(text)))] = true;
    }
    CHECK(seen[false] && seen[true]);
}

/* A record that was read can be used, and written again. */
static bool
accepts_record(const char *text, size_t len)
{
    const struct ledger_trial *t;
    json_auto_t *again = NULL;

    if (join(text, len) < 0)
        CHECK_INT(err.kind, ERROR_CONFIG);
    if (ledger.count == 0)
        return false;
    t = ledger.trials[0];
    CHECK(ledger_find(&ledger, t->id) == t);
    CHECK(!ledger_trial_shows(t, "slow") || ledger_trial_violates(t));
    again = ledger_trial_to_json(t);
    CHECK(same(ledger_trial_from_json(&ledger.arena, again), t));
    return true;
}

/* Returns whether the trial has ended. */
static bool
scans_as_it_joins(const char *text, size_t len)
{
    CLEANUP(ledger_release) struct ledger scanned = {0};
    CLEANUP_FREE char *copy = memcpy(xcalloc(len + 1, 1), text, len);

    ledger_scan(&scanned, copy, len);
    if (join(text, len) < 0)
        return false;
    CHECK_INT(scanned.count, ledger.count);
    for (size_t i = 0; i < ledger.count; i++)
        CHECK(same(ledger_find(&scanned, ledger.trials[i]->id),
                   ledger.trials[i]));
    return ledger.count > 0 && ledger.trials[0]->state != LEDGER_STARTED;
}

static void
test_a_scan_reads_the_same_records(void)
{
    CLEANUP(ledger_release) struct ledger format = {0};
    struct ledger_trial t = {.id = "0123456789abcdef",
                             .scenario = "register-crash-restart"};
    CLEANUP_FREE char *first = ledger_format(&format, &t, NULL), *last = NULL,
                      *both = NULL;

    t.state = LEDGER_FINISHED;
    last = ledger_format(&format, &t, NULL);
    both = xasprintf("%s\n%s\n", first, last);
    fuzz(both, scans_as_it_joins, 1);
}

static void
test_mutated_records(void)
{
    fuzz(stored, accepts_record, 1);
}

static bool
accepts_known(const char *text, size_t len)
{
    CLEANUP(known_release) struct known known = {0};
    struct known_match m;

    put(text, len);
    if (known_load(&known, path, NULL, 0, &err) < 0) {
        CHECK_INT(err.kind, ERROR_CONFIG);
        return false;
    }
    m = known_find(&known, &whole, &findings[0]);
    CHECK(m.fit == KNOWN_NEW ? m.entry == NULL : m.entry->link[0] != '\0');
    return true;
}

static void
test_mutated_known_findings(void)
{
    fuzz("- signature: [\"set-full: l*t\", 'log: *']\n"
         "  link: https://example.org/issues/17\n"
         "  expires: 2027-03-31\n"
         "- {signatures: set-full, link: b, note: asynchronous}\n",
         accepts_known, 1);
    /* Each of these reads the tables of faults. */
    fuzz("- {signature: set-full, faults: [kill, power], link: some issue}\n",
         accepts_known, 10);
}

/* ---- bundles ---- */

/* The record passes through the ledger, so it owns its texts. */
static const struct ledger_trial *
record_of(const char *bundle, const json_t *manifest)
{
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    struct ledger_trial t = {
        .id = "a", .state = LEDGER_FINISHED, .bundle = bundle};

    ledger_release(&ledger);
    ledger_trial_read(&t, &loaded, &ledger.arena);
    CHECK_OK(ledger_append(&ledger, &t, NULL, &err), &err);
    return ledger.trials[0];
}

static void
test_released_bundles(void)
{
    static const struct {
        const char *name, *seed;
        int64_t operations;
        const char *signature, *fault;
        int64_t confirmed;
        bool primary;
    } cases[] = {
        {"59e6642/bundle-passed", "11", 570, NULL, "kill", 1, true},
        {"59e6642/bundle-violation", "12", 1011, "early_reuse", NULL, 0, false},
        {"17d1fde/bundle-own", "13", 208, NULL, "kill", 2, false},
        {"17d1fde/bundle-passed", "11", 552, NULL, "kill", 1, true},
        {"17d1fde/bundle-violation", "12", 572, "lost_write", NULL, 0, false},
        {"9d9eafcd/bundle-passed", "219458418682261", 15, NULL, "power-cut", 1,
         false},
        {"9d9eafcd/bundle-violation", "54805847208475", 125,
         "linearizable: register, value never written", "pause", 1, false},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *bundle =
            xasprintf("%s/tests/released/%s", getenv("ORDEAL_SRCDIR") ?: ".",
                      cases[i].name);
        CLEANUP_FREE char *file = xasprintf("%s/manifest.json", bundle);
        json_auto_t *manifest = json_load_file(file, 0, NULL);
        const struct ledger_trial *t = record_of(bundle, manifest);
        bool violates = cases[i].signature != NULL;

        CHECK_STR(t->seed, cases[i].seed);
        CHECK_INT(t->status, violates ? STATUS_VIOLATION : STATUS_PASSED);
        CHECK_INT(t->operations, cases[i].operations);
        CHECK_INT(t->reason_count, 0);
        CHECK(violates ? ledger_trial_shows(t, cases[i].signature)
                       : t->finding_count == 0);
        CHECK(t->build.parts[BUILD_DEFINITION] != NULL);
        CHECK_INT(strcmp(t->build.subject, LEDGER_GIVEN_SYSTEM) == 0,
                  strstr(cases[i].name, "own") != NULL);
        CHECK_INT(t->fault_count, cases[i].fault != NULL);
        if (cases[i].fault != NULL) {
            CHECK_STR(t->faults[0].kind, cases[i].fault);
            CHECK_INT(t->faults[0].confirmed, cases[i].confirmed);
            CHECK_INT(t->faults[0].primary, cases[i].primary);
        }
        /* The manifest alone still shows the violation. */
        CHECK_INT(ledger_trial_violates(record_of(NULL, manifest)), violates);
    }
}

static void
test_older_reasons_get_their_causes(void)
{
    json_auto_t *manifest =
        json_loads("{\"status\": \"unknown\", \"reasons\": ["
                   "{\"status\": \"unknown\"}, {\"status\": \"insufficient\"}],"
                   "\"evidence\": [{\"name\": \"operations\", \"ok\": false},"
                   "{\"name\": \"changes\", \"ok\": true}]}",
                   0, NULL);
    const struct ledger_trial *t = record_of(NULL, manifest);

    CHECK_INT(t->reason_count, 2);
    CHECK_INT(t->reasons[0].cause, CAUSE_OTHER);
    CHECK_INT(t->reasons[1].cause, CAUSE_EVIDENCE);
    CHECK_STR(t->reasons[1].name, "operations");
}

static void
test_a_bare_status_is_kept(void)
{
    json_auto_t *violation = json_pack("{s:s}", "status", "violation");
    json_auto_t *empty = json_object();
    const struct ledger_trial *t = record_of(NULL, empty);

    CHECK(t->reason_count == 1 && t->reasons[0].status == STATUS_INTERNAL);
    CHECK(ledger_trial_violates(record_of(NULL, violation)));
}

int
main(void)
{
    if (mkdtemp(dir) == NULL)
        return 1;
    path = xasprintf("%s/" LEDGER_FILE, dir);
    log_set_sink(count_warning, NULL);
    RUN(test_round_trip);
    RUN(test_a_text_that_is_not_utf8_keeps_its_finding);
    RUN(test_a_record_stays_in_memory_if_the_write_fails);
    RUN(test_a_torn_last_line);
    RUN(test_damaged_lines_are_skipped);
    RUN(test_a_later_format_is_refused);
    RUN(test_the_most_advanced_record_counts);
    RUN(test_a_scan_reads_the_same_records);
    RUN(test_mutated_records);
    RUN(test_mutated_known_findings);
    RUN(test_released_bundles);
    RUN(test_older_reasons_get_their_causes);
    RUN(test_a_bare_status_is_kept);
    ledger_release(&ledger);
    free(path);
    dir_remove(dir, &err);
    return tap_done();
}
