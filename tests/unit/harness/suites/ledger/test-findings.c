/* SPDX-License-Identifier: Apache-2.0 */
/* Signatures of findings, and the file of known findings. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/ledger/known.h"
#include "tests/lib/saved-result.h"
#include "tests/lib/tap.h"

#define DAY_NS (86400 * NS_PER_S)
#define CALL(f, in, out)                                                       \
    "{:process 0 :type :invoke :f :" f " :value " in "}\n"                     \
    "{:process 0 :type :ok :f :" f " :value " out "}\n"
#define SAME(f, value) CALL(f, value, value)

static char dir[] = "/tmp/ordeal-test-findings-XXXXXX";

/* Returns the path, which the caller frees. */
static char *
put(const char *name, const char *text)
{
    char *path = xasprintf("%s/%s", dir, name);
    FILE *file = fopen(path, "w");

    CHECK(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    return path;
}

static void
check_signature(json_t *manifest, const char *expected)
{
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    CLEANUP(result_free_p)
    struct workload_result *r = manifest_result_with_findings(&loaded, NULL);
    json_auto_t *saved = result_save(r);
    const json_t *findings = json_object_get(saved, "findings");

    CHECK_INT(json_array_size(findings), 1);
    CHECK_STR(json_get_string(json_array_get(findings, 0), "signature"),
              expected);
}

static void
test_anomalies(void)
{
    static const char *const cases[][3] = {
        {"cas-register", "linearizable: register, stale read",
         SAME("write", "1") SAME("write", "2") CALL("read", "nil", "1")},
        {"cas-register", "linearizable: register, lost update",
         SAME("write", "7") SAME("cas", "[7 8]") SAME("cas", "[7 9]")},
        {"cas-register", "linearizable: register, value never written",
         SAME("write", "1") CALL("read", "nil", "5")},
        {"set-full", "set-full: lost",
         SAME("add", "1") CALL("read", "nil", "[1]") CALL("read", "nil", "[]")},
        {"set-full", "set-full: unexpected",
         SAME("add", "1") CALL("read", "nil", "[1 2]")},
        {"total-queue", "total-queue: lost",
         SAME("enqueue", "1") CALL("drain", "nil", "[]")},
        {"total-queue", "total-queue: duplicated",
         SAME("enqueue", "1") CALL("drain", "nil", "[1 1]")},
        {"bank", "bank: wrong total, too high",
         CALL("read", "nil", "{0 5, 1 5}") CALL("read", "nil", "{0 5, 1 6}")},
        {"list-append", "list-append: G1c",
         SAME("txn", "[[:append 1 1] [:r 2 [1]]]")
             SAME("txn", "[[:append 2 1] [:r 1 [1]]]")},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        CLEANUP_FREE char *path = put("history.edn", cases[i][2]);
        const struct analyzer_options options = {.model = cases[i][0]};
        json_auto_t *result = NULL;
        struct error err = {0};

        CHECK_OK(saved_result_of(path, &options, &result, &err), &err);
        json_object_set_new(result, "workload", json_string("register"));
        json_object_del(result, "findings");
        check_signature(result, cases[i][1]);
    }
}

static void
test_each_crash_is_a_finding(void)
{
    json_auto_t *manifest = json_pack(
        "{s:[{s:s, s:s, s:[{s:s, s:s, s:s}, {s:s}, {s:s}]}, {s:s, s:s}]}",
        "checkers", "checker", "unexpected_exit", "verdict", "invalid",
        "crashes", "exit", "db, signal 6", "line", "panic: index #", "frame",
        "main.apply", "exit", "db, exit status 2", "exit", "db, exit status 2",
        "checker", "availability", "verdict", "valid");
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    CLEANUP(result_free_p)
    struct workload_result *r = manifest_result_with_findings(&loaded, NULL);
    json_auto_t *saved = result_save(r);
    const json_t *findings = json_object_get(saved, "findings");

    CHECK_INT(json_array_size(findings), 2);
    CHECK_STR(json_get_string(json_array_get(findings, 0), "signature"),
              "unexpected_exit: db, signal 6: panic: index # at main.apply");
    CHECK_STR(json_get_string(json_array_get(findings, 1), "signature"),
              "unexpected_exit: db, exit status 2");
}

static struct known known;

static int
load(const char *text, int64_t wall_ns, struct error *err)
{
    free(put(KNOWN_FILE, text));
    return known_load(&known, NULL, dir, wall_ns, err);
}

/* Returns how a finding fits in a trial with up to two kinds of fault. */
static enum known_fit
fit_with(const char *signature, const char *first, const char *second)
{
    struct ledger_fault faults[] = {
        {.kind = first, .injected = 1, .confirmed = 1},
        {.kind = second, .injected = 1, .confirmed = 1}};
    const struct ledger_trial t = {
        .faults = faults, .fault_count = (first != NULL) + (second != NULL)};
    const struct ledger_finding f = {.signature = signature};

    return known_find(&known, &t, &f).fit;
}

static enum known_fit
fit(const char *signature)
{
    return fit_with(signature, NULL, NULL);
}

static void
test_match_and_expiry(void)
{
    static const char text[] =
        "- {signature: 'set-full: lost', link: a, expires: 1970-01-02}\n"
        "- {signature: 'log: [x]? *', link: b}\n";
    struct error err = {0};

    CHECK_OK(load(text, 2 * DAY_NS - 1, &err), &err);
    CHECK_INT(fit("set-full: lost"), KNOWN_ACCEPTED);
    CHECK_INT(fit("set-full: lost again"), KNOWN_NEW);
    CHECK_OK(load(text, 2 * DAY_NS, &err), &err);
    CHECK_INT(fit("set-full: lost"), KNOWN_EXPIRED);
    CHECK_INT(fit("log: [x]? a/b"), KNOWN_ACCEPTED);
    CHECK_INT(fit("log: xy a"), KNOWN_NEW);
}

static void
test_lists_of_signatures(void)
{
    struct error err = {0};

    CHECK_OK(load("- {signature: [a, 'b*c'], link: a}\n"
                  "- {signatures: [d, e], link: b}\n",
                  0, &err),
             &err);
    CHECK_INT(fit("a"), KNOWN_ACCEPTED);
    CHECK_INT(fit("bcxc"), KNOWN_ACCEPTED);
    CHECK_INT(fit("bcx"), KNOWN_NEW);
    CHECK_INT(fit("e"), KNOWN_ACCEPTED);
}

static void
test_faults(void)
{
    struct error err = {0};

    CHECK_OK(load("- {signature: both, faults: [kill, partition], link: a}\n"
                  "- {signature: class, faults: power, link: b}\n"
                  "- {signature: either, faults: [kill], link: c}\n"
                  "- {signature: either, faults: [pause], link: d}\n",
                  0, &err),
             &err);
    CHECK_INT(fit("both"), KNOWN_OTHER_FAULTS);
    CHECK_INT(fit_with("both", "kill", "pause"), KNOWN_OTHER_FAULTS);
    CHECK_INT(fit_with("both", "partition", "kill"), KNOWN_ACCEPTED);
    CHECK_INT(fit_with("class", "power-cut", NULL), KNOWN_ACCEPTED);
    CHECK_INT(fit_with("class", "kill", NULL), KNOWN_OTHER_FAULTS);
    CHECK_INT(fit_with("either", "kill", NULL), KNOWN_ACCEPTED);
    CHECK_INT(fit_with("either", "pause", NULL), KNOWN_ACCEPTED);
}

/* A fault counts from its start. Older records have no times. */
static void
test_a_later_fault_is_no_cause(void)
{
    json_auto_t *manifest = json_loads(
        "{\"status\": \"violation\", \"findings\": ["
        "{\"signature\": \"a\", \"checker\": \"c\", \"time_ns\": 15},"
        "{\"signature\": \"a\", \"checker\": \"c\", \"time_ns\": 21},"
        "{\"signature\": \"a\", \"checker\": \"c\"}], \"faults\": ["
        "{\"fault\": \"pause\", \"begun_ns\": 40, \"injected_ns\": 45},"
        "{\"fault\": \"pause\", \"begun_ns\": 20, \"injected_ns\": 25},"
        "{\"fault\": \"kill\", \"begun_ns\": 10, \"injected_ns\": 11}]}",
        0, NULL);
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(manifest_release)
    struct manifest loaded = manifest_from_json(manifest);
    struct ledger_trial read = {.id = "t", .state = LEDGER_FINISHED};
    const struct ledger_trial *t;
    json_auto_t *record = NULL;
    struct error err = {0};

    ledger_trial_read(&read, &loaded, &a);
    record = ledger_trial_to_json(&read);
    t = ledger_trial_from_json(&a, record);
    CHECK_OK(load("- {signature: a, faults: [pause], link: a}\n", 0, &err),
             &err);
    CHECK_INT(known_find(&known, t, &t->findings[0]).fit, KNOWN_OTHER_FAULTS);
    CHECK_INT(known_find(&known, t, &t->findings[1]).fit, KNOWN_ACCEPTED);
    CHECK_INT(known_find(&known, t, &t->findings[2]).fit, KNOWN_ACCEPTED);
}

static void
test_former_signatures(void)
{
    const struct ledger_trial t = {0};
    const struct ledger_finding f = {.signature =
                                         "linearizable: register, stale read",
                                     .former = "linearizable: register"};
    struct error err = {0};

    CHECK_OK(
        load("- {signature: 'linearizable: register', link: a}\n", 0, &err),
        &err);
    CHECK_INT(known_find(&known, &t, &f).fit, KNOWN_ACCEPTED);
    CHECK_STR(known_find(&known, &t, &f).pattern, f.former);
    struct ledger_finding renamed = f;

    renamed.former = "linearizable: register, non-linearizable response";
    CHECK_STR(known_find(&known, &t, &renamed).pattern, f.former);
    CHECK_INT(fit(f.signature), KNOWN_NEW);
    CHECK_OK(load("- {signature: 'linearizable: *', link: a}\n", 0, &err),
             &err);
    CHECK_INT(known_find(&known, &t, &f).fit, KNOWN_ACCEPTED);
    CHECK(known_find(&known, &t, &f).pattern == NULL);
    renamed.signature = "pn-counter: wrong final value, too low";
    renamed.former = "pn-counter: wrong final value";
    CHECK_OK(load("- {signature: pn-counter, link: a}\n", 0, &err), &err);
    CHECK_INT(known_find(&known, &t, &renamed).fit, KNOWN_ACCEPTED);
}

static void
test_empty_and_missing(void)
{
    static const char *const empty[] = {"", "# - signature: x\n#   link: a\n",
                                        "[]\n", "---\n"};
    CLEANUP_FREE char *path = xasprintf("%s/" KNOWN_FILE, dir);
    struct error err = {0};

    for (size_t i = 0; i < ARRAY_LEN(empty); i++) {
        CHECK_OK(load(empty[i], 0, &err), &err);
        CHECK_INT(known.count, 0);
    }
    CHECK(remove(path) == 0);
    CHECK_OK(known_load(&known, NULL, dir, 0, &err), &err);
    CHECK(known_load(&known, path, dir, 0, &err) < 0);
    CHECK_INT(err.kind, ERROR_CONFIG);
}

static void
test_mistakes(void)
{
    static const char *const cases[][2] = {
        {"- signature: set-full: lost\n  link: a\n", "in quotes"},
        {"signature: x\nlink: a\n", "must be a list"},
        {"- x\n", "must be a map"},
        {"- {signature: x}\n", "finding 1: 'link'"},
        {"- {signature: '*', link: a}\n", "'signature'"},
        {"- {signature: x, link: a, expires: 2027-02-30}\n", "'expires'"},
        {"- {signature: x, link: a, expires: 2027}\n", "'expires'"},
        {"- {signature: x, link: a, expiry: 2027-01-01}\n", "expiry"},
        {"- {signature: [], link: a}\n", "'signature'"},
        {"- {signature: [x, '*: *'], link: a}\n", "'signature'"},
        {"- {signature: x, link: a, faults: [1]}\n", "'faults'"},
        {"- {signature: x, link: a, faults: [partiton]}\n", "partition"},
    };

    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct error err = {0};

        CHECK(load(cases[i][0], 0, &err) < 0);
        CHECK_INT(err.kind, ERROR_CONFIG);
        if (strstr(err.text, cases[i][1]) == NULL)
            CHECK_STR(err.text, cases[i][1]);
    }
}

int
main(void)
{
    struct error err = {0};

    if (mkdtemp(dir) == NULL)
        return 1;
    RUN(test_anomalies);
    RUN(test_each_crash_is_a_finding);
    RUN(test_match_and_expiry);
    RUN(test_lists_of_signatures);
    RUN(test_faults);
    RUN(test_a_later_fault_is_no_cause);
    RUN(test_former_signatures);
    RUN(test_empty_and_missing);
    RUN(test_mistakes);
    known_release(&known);
    dir_remove(dir, &err);
    return tap_done();
}
