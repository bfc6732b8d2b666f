/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate's rows: what a run came to against what was expected, what is tried
 * again, what is missing, what is claimed.
 */
#include "config.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/self.h"
#include "harness/suites/gate/build-id.h"
#include "harness/suites/gate/claims.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/gate/test-results.h"
#include "harness/suites/rows/state.h"
#include "tests/lib/gate-fixture.h"
#include "tests/lib/tap.h"

static void
row_init(struct matrix_row *row, const char *scenario)
{
    *row = (struct matrix_row){.scenario = xstrdup(scenario),
                               .system = xstrdup("replica"),
                               .workload = xstrdup("w"),
                               .provider = xstrdup("libvirt"),
                               .window_ns = 60 * NS_PER_S,
                               .full_window_ns = 60 * NS_PER_S,
                               .blocking = true};
}

/* A plain row, and one with a planted bug that may be blocked. */
static struct gate_state *
two_rows(bool release, const char *blocked)
{
    struct matrix m = {.suite = xstrdup("two"),
                       .description = xstrdup(""),
                       .release = release,
                       .rows = xcalloc(2, sizeof(*m.rows)),
                       .row_count = 2};
    struct gate_state *state;

    row_init(&m.rows[0], "plain");
    row_init(&m.rows[1], "canary");
    m.rows[1].bug = xstrdup("stale-read");
    m.rows[1].must = json_pack("[s]", "stale_read");
    m.rows[1].may = json_pack("[s]", "lost_write");
    m.rows[1].blocked = blocked == NULL ? NULL : xstrdup(blocked);
    state = gate_state_new(&m, 7, 0);
    matrix_release(&m);
    CHECK(state != NULL);
    return fixture_begin(state);
}

static json_t *
manifest_of(const char *status, const char *fired)
{
    json_t *m = json_pack("{s:s, s:[{s:s, s:s}]}", "status", status, "checkers",
                          "checker", "double_allocation", "verdict", "valid");

    if (fired != NULL)
        json_array_append_new(
            json_object_get(m, "checkers"),
            json_pack("{s:s, s:s}", "checker", fired, "verdict", "invalid"));
    return m;
}

static void
end_row(struct gate_row *row, const char *status, const char *fired)
{
    json_t *manifest = manifest_of(status, fired);

    fixture_trial(row, manifest, LEDGER_FINISHED);
    json_decref(manifest);
}

static void
check_row(const struct gate_row *row, const char *status)
{
    CHECK_INT(row->state, ROW_DONE);
    CHECK_STR(gate_outcome_name(row->outcome), status);
}

static void
test_passes_in_order(void)
{
    struct gate_state *state = two_rows(true, NULL);
    struct gate_row *row = gate_state_next(state);
    uint64_t seed = gate_row_seed(state, row);

    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    end_row(row, "passed", NULL);
    CHECK(gate_row_seed(state, row) != seed);
    check_row(row, "passed");
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    row = gate_state_next(state);
    end_row(row, "violation", "stale_read");
    check_row(row, "passed");
    CHECK(gate_state_next(state) == NULL);
    CHECK_INT(fixture_status(), STATUS_PASSED);
    gate_state_free_p(&state);
}

/* What the row with the planted bug comes to. */
static void
check_canary(const char *status, const char *fired, enum run_status expected)
{
    struct gate_state *state = two_rows(false, NULL);
    struct gate_row *row = state->rows.items[1];

    end_row(row, status, fired);
    CHECK_STR(gate_outcome_name(row->outcome), run_status_name(expected));
    gate_state_free_p(&state);
}

static void
test_canary_that_is_not_caught_is_ours(void)
{
    CLEANUP(gate_state_free_p) struct gate_state *state = two_rows(false, NULL);
    struct gate_row *row = state->rows.items[1];
    json_auto_t *missed =
        json_pack("{s:s, s:[{s:s, s:s, s:s, s:s}]}", "status", "insufficient",
                  "reasons", "status", "insufficient", "cause", "evidence",
                  "name", "planted_bug_found", "text", "");

    fixture_trial(row, missed, LEDGER_FINISHED);
    check_row(row, "internal");
    check_canary("violation", "stale_read", STATUS_PASSED);
    check_canary("passed", NULL, STATUS_INTERNAL);
    check_canary("insufficient", NULL, STATUS_INSUFFICIENT);
    check_canary("violation", "early_expiration", STATUS_INTERNAL);
    check_canary("violation", "lost_write", STATUS_INTERNAL);
    check_canary("infra", NULL, STATUS_INFRA);
    check_canary("nonsense", NULL, STATUS_INTERNAL);
}

static void
test_violation_is_never_masked(void)
{
    struct gate_state *state = two_rows(true, "no QEMU");
    struct gate_row *row = gate_state_next(state);

    end_row(row, "violation", "lost_write");
    check_row(row, "violation");
    CHECK_INT(fixture_status(), STATUS_VIOLATION);
    gate_state_free_p(&state);
}

static void
test_infra_is_tried_once_more(void)
{
    struct gate_state *state = two_rows(true, NULL);
    struct gate_row *row = gate_state_next(state);

    end_row(row, "infra", NULL);
    CHECK(row->state == ROW_WAITING);
    CHECK(gate_state_next(state) == row);
    end_row(row, "infra", NULL);
    check_row(row, "infra");
    CHECK_INT(row->attempts.count, 2);
    gate_state_free_p(&state);
}

static void
test_interrupted_rows_wait_again(void)
{
    struct gate_state *state = two_rows(true, NULL);
    struct gate_row *row = gate_state_next(state);

    for (int i = 0; i < VERDICT_INTERRUPTIONS_MAX - 1; i++) {
        fixture_trial(row, NULL, LEDGER_INTERRUPTED);
        CHECK(row->state == ROW_WAITING);
    }
    fixture_trial(row, NULL, LEDGER_INTERRUPTED);
    check_row(row, "infra");
    fixture_trial(row = gate_state_next(state), NULL, LEDGER_STARTED);
    CHECK(row->state == ROW_RUNNING);
    gate_state_free_p(&state);
}

/* Once after each start of the gate: the system may never stop changing. */
static void
test_rows_of_another_build_run_again(void)
{
    CLEANUP(gate_state_free_p) struct gate_state *state = two_rows(false, NULL);
    struct gate_row *first = gate_state_next(state);

    fixture.build = "old";
    end_row(first, "passed", NULL);
    fixture.build = "new";
    end_row(gate_state_next(state), "violation", "stale_read");
    CHECK(first->state == ROW_BLOCKED);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    fixture.since_ns = 2 * NS_PER_S; /* resumed */
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    CHECK(gate_state_next(state) == first);
    end_row(first, "passed", NULL);
    CHECK_INT(fixture_status(), STATUS_PASSED);
}

static void
test_no_manifest_is_internal(void)
{
    struct gate_state *state = two_rows(true, NULL);
    struct gate_row *row = gate_state_next(state);

    fixture_trial(row, NULL, LEDGER_FINISHED);
    check_row(row, "internal");
    CHECK_STR(gate_row_attempt(row)->text, "signal 11");
    gate_state_free_p(&state);
}

static void
test_blocked_and_shortened_rows_are_missing(void)
{
    struct gate_state *state = two_rows(true, "no QEMU");
    struct gate_row *row = gate_state_next(state);

    end_row(row, "passed", NULL);
    CHECK(gate_state_next(state) == NULL);
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    gate_state_free_p(&state);

    state = two_rows(true, NULL);
    for (int i = 0; i < 2; i++) {
        row = gate_state_next(state);
        end_row(row, i == 0 ? "passed" : "violation",
                i == 0 ? NULL : "stale_read");
    }
    CHECK_INT(fixture_status(), STATUS_PASSED);
    row->shortened = true;
    CHECK_INT(fixture_status(), STATUS_INSUFFICIENT);
    state->plan.scope.release = false;
    CHECK_INT(fixture_status(), STATUS_PASSED);
    gate_state_free_p(&state);
}

static void
test_a_row_that_does_not_block(void)
{
    struct gate_state *state = two_rows(true, NULL);
    struct gate_row *row = state->rows.items[0];
    struct gate_row *canary = state->rows.items[1];

    end_row(canary, "violation", "stale_read");
    row->blocking = false;
    CHECK_INT(fixture_status(), STATUS_PASSED);
    end_row(row, "unknown", NULL);
    CHECK_INT(fixture_status(), STATUS_PASSED);
    end_row(row, "violation", "lost_write");
    CHECK_INT(fixture_status(), STATUS_VIOLATION);
    gate_state_free_p(&state);
}

static void
test_state_survives_its_file(void)
{
    char dir[] = "/tmp/ordeal-gate-XXXXXX";
    struct gate_state *state = two_rows(true, NULL), *again;
    json_auto_t *saved = NULL, *loaded = NULL;
    struct error err = {0};

    CHECK(mkdtemp(dir) != NULL);
    fixture_trial(gate_state_next(state), NULL, LEDGER_STARTED);
    CHECK_OK(gate_state_save(dir, state, &err), &err);
    again = gate_state_load(dir, &err);
    CHECK(again != NULL);
    saved = gate_state_to_json(state);
    loaded = gate_state_to_json(again);
    CHECK(json_equal(saved, loaded));
    gate_state_free_p(&again);
    state->schema = 99;
    CHECK_OK(gate_state_save(dir, state, &err), &err);
    CHECK(gate_state_load(dir, &err) == NULL);
    CHECK_INT(err.kind, ERROR_CONFIG);
    gate_state_free_p(&state);
    CHECK_OK(dir_remove(dir, &err), &err);
}

/* ---- claims ---- */

static const char claims_text[] =
    "[{\"id\":\"c\", \"claim\":\"C\", \"owner\":\"o\", \"residual\":\"r\","
    "  \"closes\":\"x\", \"levels\":{\"L0\":[\"test-a\"],"
    "  \"L3\":{\"checkers\":[\"double_allocation\"],"
    "          \"scenarios\":[\"pl*\"]}}}]";

static void
check_claim(struct gate_state *state, const char *tests, const char *expected,
            const char *missing)
{
    json_t *claims = json_loads(claims_text, 0, NULL);
    json_t *results;
    struct error err = {0};

    results =
        tests == NULL ? NULL : test_results_of_tree(tests, claims, "abc", &err);
    CHECK((results == NULL) == (tests == NULL));
    CHECK_OK(claims_update_from(state, claims, results, &err), &err);
    json_decref(results);
    CHECK_STR(claim_state_names[state->claims.items[0]->state], expected);
    CHECK(strstr(state->claims.items[0]->missing, missing) != NULL);
    json_decref(claims);
}

static void
write_file(const char *dir, const char *name, const char *text, long age_s)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
    struct error err = {0};
    struct timespec times[2] = {{.tv_sec = 100000 - age_s},
                                {.tv_sec = 100000 - age_s}};

    CHECK_OK(file_write_atomic(path, text, strlen(text), 0755, &err), &err);
    CHECK_INT(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void
test_claims_follow_from_runs(void)
{
    char dir[] = "/tmp/ordeal-gate-XXXXXX";
    struct gate_state *state = two_rows(true, NULL);
    struct gate_row *row = state->rows.items[0];
    struct error err = {0};

    CHECK(mkdtemp(dir) != NULL);
    check_claim(state, NULL, "NOT PROVEN", "plain did not run");
    end_row(row, "passed", NULL);
    check_claim(state, NULL, "PARTIAL", "no results of tests were handed over");
    check_claim(state, dir, "PARTIAL", "test-a was not run");
    write_file(dir, "test-a.trs", ":global-test-result: FAIL\n", 0);
    check_claim(state, dir, "PARTIAL", "test-a did not pass");
    write_file(dir, "test-a.trs", ":global-test-result: PASS\n", 0);
    check_claim(state, dir, "PROVEN", "");
    write_file(dir, "test-a", "", -10);
    check_claim(state, dir, "PARTIAL", "before the last build");
    write_file(dir, "test-a", "", 10);
    row->shortened = true;
    check_claim(state, dir, "PARTIAL", "shortened");
    end_row(row, "violation", "double_allocation");
    check_claim(state, dir, "NOT PROVEN", "double_allocation is invalid");
    row->state = ROW_BLOCKED;
    check_claim(state, dir, "BLOCKED", "plain is blocked");
    gate_state_free_p(&state);
    CHECK_OK(dir_remove(dir, &err), &err);
}

static void
check_run_claim(const char *scenario, const char *verdict, const char *problem,
                const char *shown)
{
    json_t *claims = json_pack("[{s:s, s:s, s:{s:{s:[s], s:[s]}}}]", "id", "a",
                               "claim", "A holds.", "levels", "L3", "checkers",
                               "x", "scenarios", "lease_*");
    json_t *checkers =
        json_pack("[{s:s, s:s}]", "checker", "x", "verdict", verdict);
    json_t *said = claims_of_run(claims, scenario, checkers, problem);

    if (shown == NULL)
        CHECK(said == NULL);
    else
        CHECK_STR(json_string_value(
                      json_object_get(json_array_get(said, 0), "shown")),
                  shown);
    json_decref(said);
    json_decref(checkers);
    json_decref(claims);
}

static void
test_claims_of_one_run(void)
{
    check_run_claim("lease_safety-crash", "valid", NULL, "held");
    check_run_claim("lease_safety-crash", "valid", "a bug", "not shown");
    check_run_claim("lease_safety-crash", "unknown", NULL, "not shown");
    check_run_claim("lease_safety-crash", "invalid", "a bug", "violated");
    check_run_claim("quota-crash", "valid", NULL, NULL);
}

/* 'len' bytes of this program in a file (of memory: there are many): what is
 * its build id? */
static char *
build_id_of_part(const unsigned char *bytes, size_t len, struct error *err)
{
    CLEANUP_CLOSE int fd = memfd_create("part", MFD_CLOEXEC);
    CLEANUP_FREE char *path = xasprintf("/proc/self/fd/%d", fd);

    CHECK_INT(file_write_all(fd, bytes, len), 0);
    return build_id_of(path, err);
}

/* Every program that linkers make has one; what is cut off has none. */
static void
test_build_ids_are_found(void)
{
    CLEANUP_FREE char *path = self_program(), *own = NULL;
    CLEANUP_FREE unsigned char *bytes = NULL;
    struct error err = {0};
    size_t len, shortest = 0;

    own = build_id_of(path, &err);
    CHECK(own != NULL && strlen(own) == 40);
    CHECK_INT(strspn(own, "0123456789abcdef"), 40);
    bytes = (unsigned char *)file_read(path, 1u << 30, &len, &err);
    CHECK(bytes != NULL && len > 4096);
    for (size_t cut = 0; cut < 4096 && shortest == 0; cut += 4) {
        struct error ignored = {0};
        CLEANUP_FREE char *id = build_id_of_part(bytes, cut, &ignored);

        if (id != NULL) {
            CHECK_STR(id, own);
            shortest = cut;
        } else {
            CHECK_INT(ignored.kind, ERROR_ENVIRONMENT);
        }
    }
    CHECK(shortest > 64);
    /* Headers and notes that point anywhere: an id, or none. */
    for (size_t i = 16; i < shortest; i++) {
        struct error ignored = {0};
        CLEANUP_FREE char *id = NULL;

        bytes[i] ^= 0xff;
        id = build_id_of_part(bytes, shortest, &ignored);
        CHECK(id != NULL || ignored.kind == ERROR_ENVIRONMENT);
        bytes[i] ^= 0xff;
    }
}

/* A file of results is of these programs, or it is refused. */
static void
test_results_are_handed_over(void)
{
    char dir[] = "/tmp/ordeal-gate-XXXXXX";
    CLEANUP_FREE char *path = NULL, *problem = NULL;
    json_t *claims = json_loads(claims_text, 0, NULL), *results, *again;
    struct error err = {0};

    CHECK(mkdtemp(dir) != NULL);
    path = xasprintf("%s/r.json", dir);
    write_file(dir, "test-a.trs", ":global-test-result: PASS\n", 0);
    results = test_results_of_tree(dir, claims, "abc", &err);
    CHECK(results != NULL);
    CHECK(json_object_get(results, "build") == NULL);
    CHECK_OK(test_results_write(path, results, &err), &err);
    again = claims_tests(path, NULL, &err);
    CHECK(json_equal(again, results));
    CHECK(test_results_problem(again, "test-a") == NULL);
    problem = test_results_problem(again, "test-b");
    CHECK_STR(problem, "test-b is not among the results");
    json_decref(again);
    json_object_set_new(results, "build", json_string("1-2/3-4"));
    CHECK_INT(json_dump_file(results, path, 0), 0);
    CHECK(claims_tests(path, NULL, &err) == NULL);
    CHECK_INT(err.kind, ERROR_CONFIG);
    CHECK(strstr(err.text, "another build (commit abc)") != NULL);
    write_file(dir, "r.json", "[]", 0);
    CHECK(claims_tests(path, NULL, &err) == NULL);
    CHECK(strstr(err.text, "has no test results") != NULL);
    json_decref(results);
    json_decref(claims);
    CHECK_OK(dir_remove(dir, &err), &err);
}

static void
test_shipped_claims_are_whole(void)
{
    struct gate_state *state = two_rows(true, NULL);
    struct error err = {0};

    CHECK_OK(claims_update(state, NULL, &err), &err);
    CHECK(state->claims.count >= 7);
    gate_state_free_p(&state);
}

/* ---- the screen ---- */

/* A suite of 200 rows, of which some failed. */
static struct gate_state *
many_rows(unsigned violations)
{
    struct matrix m = {.suite = xstrdup("many"),
                       .description = xstrdup(""),
                       .rows = xcalloc(200, sizeof(*m.rows)),
                       .row_count = 200};
    struct gate_state *state;
    size_t i;

    for (i = 0; i < 200; i++)
        row_init(&m.rows[i], i % 2 == 0 ? "even" : "odd");
    state = fixture_begin(gate_state_new(&m, 7, 0));
    matrix_release(&m);
    FOR_EACH (row, state->rows) {
        if (row->number > 200 - violations)
            end_row(row, "violation", "stale_read");
        else
            end_row(row, "passed", NULL);
    }
    state->outcome = gate_outcome_of(fixture_status());
    state->progress = GATE_FINISHED;
    return state;
}

static void
test_assertions_that_no_run_met(void)
{
    CLEANUP(gate_state_free_p) struct gate_state *state = two_rows(false, NULL);
    CLEANUP(buf_release) struct buf out = {.max = 1u << 20};

    for (size_t i = 0; i < 2; i++) {
        struct gate_row *row = state->rows.items[i];
        json_auto_t *manifest = manifest_of("passed", NULL);

        json_object_set_new(
            manifest, "sometimes",
            json_pack("{s:b, s:b}", "a snapshot", i == 0, "a split", false));
        fixture_trial(row, manifest, LEDGER_FINISHED);
    }
    fixture_print(&out, "gate", 0);
    CHECK(strstr(buf_text(&out),
                 "no run met the sometimes assertion 'a split'") != NULL);
}

/* One screen, the worst first, the verdict last. */
static void
test_verdict_fits_a_screen(void)
{
    for (unsigned violations = 0; violations < 30; violations += 7) {
        struct gate_state *state = many_rows(violations);
        struct buf out;
        unsigned lines = 0;
        const char *last = "";

        buf_init(&out, 1u << 20);
        fixture_print(&out, "runs/gates/many-and-a-long-name", 80);
        for (const char *p = buf_text(&out); *p != '\0';
             p += strcspn(p, "\n"), p += *p == '\n') {
            CHECK(strcspn(p, "\n") <= 80);
            last = p;
            lines++;
        }
        CHECK(lines < 24);
        CHECK(strncmp(last,
                      violations > 0 ? "violation  gate many"
                                     : "passed  gate many",
                      17) == 0);
        if (violations > 0)
            CHECK(strncmp(buf_text(&out), "replica broke a promise: ", 25) ==
                  0);
        buf_release(&out);
        gate_state_free_p(&state);
    }
}

static void
test_rows_by_pattern(void)
{
    struct gate_state *state = many_rows(0);

    state->plan.scope.release = true;
    CHECK_INT(gate_state_only(state, "ev*"), 100);
    CHECK(!state->plan.scope.release);
    CHECK_INT(gate_state_only(state, "none"), 0);
    gate_state_free_p(&state);
}

/* The suite's name needs escapes; a row that did not run has no samples. */
static void
test_metrics_of_a_gate(void)
{
    static const char *const told[] = {
        "ordeal_gate_status{suite=\"a\\\"b\\\\c\",system=\"replica\",status="
        "\"violation\"} 1\n",
        "ordeal_gate_status{suite=\"a\\\"b\\\\c\",system=\"replica\",status="
        "\"passed\"} 0\n",
        "ordeal_gate_rows{suite=\"a\\\"b\\\\c\",system=\"replica\",status="
        "\"blocked\"} 1\n",
        "row=\"1\",scenario=\"plain\",system=\"replica\",bug=\"\"} 0\n",
        ("ordeal_gate_ended_timestamp_seconds{suite=\"a\\\"b\\\\c\",system="
         "\"replica\"} "
         "1769903999\n")};
    struct gate_state *state = two_rows(true, "no KVM");
    struct gate_row *row = gate_state_next(state);
    struct buf out;

    end_row(row, "violation", "double_allocation");
    string_set(&state->plan.suite, "a\"b\\c");
    state->outcome = gate_outcome_of(STATUS_VIOLATION);
    string_set(&state->ended_at, "2026-01-31T23:59:59Z");
    buf_init(&out, 1u << 20);
    gate_metrics(&out, state);
    for (unsigned i = 0; i < ARRAY_LEN(told); i++) {
        if (strstr(buf_text(&out), told[i]) == NULL)
            printf("# no %s# in %s\n", told[i], buf_text(&out));
        CHECK(strstr(buf_text(&out), told[i]) != NULL);
    }
    CHECK(strstr(buf_text(&out), "scenario=\"canary\"") == NULL);
    buf_release(&out);
    gate_state_free_p(&state);
}

int
main(void)
{
    RUN(test_passes_in_order);
    RUN(test_canary_that_is_not_caught_is_ours);
    RUN(test_violation_is_never_masked);
    RUN(test_infra_is_tried_once_more);
    RUN(test_interrupted_rows_wait_again);
    RUN(test_rows_of_another_build_run_again);
    RUN(test_no_manifest_is_internal);
    RUN(test_blocked_and_shortened_rows_are_missing);
    RUN(test_a_row_that_does_not_block);
    RUN(test_state_survives_its_file);
    RUN(test_claims_follow_from_runs);
    RUN(test_claims_of_one_run);
    RUN(test_build_ids_are_found);
    RUN(test_results_are_handed_over);
    RUN(test_shipped_claims_are_whole);
    RUN(test_assertions_that_no_run_met);
    RUN(test_verdict_fits_a_screen);
    RUN(test_rows_by_pattern);
    RUN(test_metrics_of_a_gate);
    fixture_begin(NULL);
    return tap_done();
}
