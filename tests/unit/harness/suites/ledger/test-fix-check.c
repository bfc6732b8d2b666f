/* SPDX-License-Identifier: Apache-2.0 */
/* The failure rate of a scenario, and the answer of --repeat auto. */
#include "config.h"

#include <math.h>

#include "base/json-get.h"
#include "harness/suites/ledger/fix-check.h"
#include "tests/lib/tap.h"

static unsigned
needed(unsigned failed, unsigned runs)
{
    return fix_passes_needed(&(struct failure_rate){failed, runs, NULL});
}

/* Returns the probability that a measurement and a check together call an
 * unfixed bug fixed. */
static double
false_fix_probability(double rate, unsigned runs)
{
    double sum = 0, ways = 1;

    for (unsigned k = 1; k <= runs; k++) {
        ways *= (double)(runs - k + 1) / k;
        sum += ways * pow(rate, k) * pow(1 - rate, runs - k + needed(k, runs));
    }
    return sum;
}

static void
test_confidence_at_every_rate(void)
{
    double worst = 0;

    for (unsigned runs = 1; runs <= 40; runs++)
        for (int percent = 1; percent < 100; percent++)
            worst = fmax(worst, false_fix_probability(percent / 100.0, runs));
    printf("# an unfixed bug passes in at most %.2f %%\n", 100 * worst);
    CHECK(worst <= 0.01);
    CHECK_INT(needed(10, 10), 3);
    CHECK_INT(needed(7, 10), 7);
    CHECK_INT(needed(2, 10), 86);
    CHECK_INT(needed(3, 5), 15);
}

static const struct ledger_trial *
add_run(struct ledger *l, enum run_status status, int kills, int pauses)
{
    struct ledger_fault faults[] = {
        {.kind = "load", .injected = 1, .confirmed = 1},
        {.kind = "kill", .injected = 3, .confirmed = kills},
        {.kind = "pause", .injected = pauses, .confirmed = pauses}};
    struct ledger_finding finding = {.signature = "lost", .checker = "set"};
    struct ledger_trial t = {.id = arena_printf(&l->arena, "%zu", l->count),
                             .state = LEDGER_FINISHED,
                             .status = status,
                             .faults = faults,
                             .fault_count = pauses > 0 ? 3 : 2,
                             .findings = &finding,
                             .finding_count = status == STATUS_VIOLATION};

    ledger_append(l, &t, NULL, &(struct error){0});
    return ledger_find(l, t.id);
}

static void
test_only_runs_with_their_faults_count(void)
{
    CLEANUP(ledger_release) struct ledger before = {0}, after = {0};
    CLEANUP(failure_rate_release) struct failure_rate rate = {0};

    for (int i = 0; i < 10; i++)
        fix_measure(&rate,
                    add_run(&before, STATUS_VIOLATION, 3 - (i == 4), i != 5),
                    true);
    CHECK_INT(json_object_size(rate.faults), 1);
    CHECK_INT(json_get_int(rate.faults, "kill"), 2);
    add_run(&after, STATUS_INFRA, 2, 0);
    add_run(&after, STATUS_UNKNOWN, 2, 0);
    add_run(&after, STATUS_INSUFFICIENT, 2, 0);
    add_run(&after, STATUS_PASSED, 1, 5);
    CHECK_INT(fix_check_of(&rate, &after).answer, FIX_OPEN);
    add_run(&after, STATUS_PASSED, 0, 0);
    CHECK_INT(fix_check_of(&rate, &after).answer, FIX_UNTESTABLE);
    for (int i = 1; i <= 3; i++) {
        add_run(&after, STATUS_PASSED, 2, 0);
        CHECK_INT(fix_check_of(&rate, &after).answer,
                  i < 3 ? FIX_OPEN : FIX_FIXED);
    }
    add_run(&after, STATUS_VIOLATION, 0, 0);
    CHECK_INT(fix_check_of(&rate, &after).answer, FIX_FAILS);
}

static void
test_wrong_rates(void)
{
    static const char *const texts[] = {
        "0.7",
        "\"7/10\"",
        "{}",
        "{\"failed\": 0, \"runs\": 10}",
        "{\"failed\": 11, \"runs\": 10}",
        "{\"failed\": 1, \"runs\": 4294967306}",
        "{\"failed\": 1, \"runs\": 2, \"fault\": {}}",
        "{\"failed\": 1, \"runs\": 2, \"faults\": 1}",
        "{\"failed\": 1, \"runs\": 2, \"faults\": {\"kill\": -1}}"};

    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        json_auto_t *json = json_loads(texts[i], JSON_DECODE_ANY, NULL);
        struct failure_rate rate;
        struct error err = {0};

        CHECK_INT(failure_rate_from_json(json, &rate, &err), -1);
        CHECK(strstr(err.text, FAILURE_RATE_KEY) != NULL);
    }
}

int
main(void)
{
    RUN(test_confidence_at_every_rate);
    RUN(test_only_runs_with_their_faults_count);
    RUN(test_wrong_rates);
    return tap_done();
}
