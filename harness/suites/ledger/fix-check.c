/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "harness/suites/ledger/fix-check.h"
#include "nemesis/fault/registry.h"

/* The check gives up after so many runs that do not count, and two more for
 * each that does. */
#define FIX_UNCOUNTED_MAX 5u

int64_t
fix_confirmed(const struct ledger_trial *t, const char *kind)
{
    int64_t count = 0;

    for (size_t i = 0; i < t->fault_count; i++)
        if (strcmp(t->faults[i].kind, kind) == 0)
            count += t->faults[i].confirmed;
    return count;
}

void
fix_measure(struct failure_rate *rate, const struct ledger_trial *t,
            bool failed)
{
    json_t *common;

    rate->runs++;
    if (!failed)
        return;
    common = json_object();
    for (size_t i = 0; i < t->fault_count; i++) {
        const char *kind = t->faults[i].kind;
        /* The failure itself may have prevented the proof. */
        int64_t count = MAX(fix_confirmed(t, kind), 1);

        if (rate->failed > 0)
            count = MIN(count, json_get_int(rate->faults, kind));
        if (count > 0 && fault_find(kind) != NULL)
            json_object_set_new(common, kind, json_integer(count));
    }
    json_decref(rate->faults);
    rate->faults = common;
    rate->failed++;
}

unsigned
fix_passes_at_attempt(const struct failure_rate *rate, unsigned attempt,
                      unsigned max)
{
    double p_value = (double)attempt * attempt * attempt;
    unsigned passes = 0;

    assert(rate->failed > 0 && attempt > 0);
    while (100 * p_value > 100 - FIX_CONFIDENCE_PERCENT && passes < max) {
        passes++;
        p_value *= 1 - (double)rate->failed / (rate->runs + passes);
    }
    return passes;
}

unsigned
fix_passes_needed(const struct failure_rate *rate)
{
    return fix_passes_at_attempt(rate, 1, UINT_MAX);
}

bool
fix_is_untestable(unsigned counted, unsigned uncounted)
{
    return uncounted >= FIX_UNCOUNTED_MAX + 2 * counted;
}

const char *
fix_missing_fault(const struct failure_rate *rate, const struct ledger_trial *t)
{
    const char *kind;
    json_t *count;

    json_object_foreach (rate->faults, kind, count)
        if (fix_confirmed(t, kind) < json_integer_value(count))
            return kind;
    return NULL;
}

struct fix_check
fix_check_of(const struct failure_rate *rate, const struct ledger *l)
{
    struct fix_check c = {.needed = fix_passes_needed(rate)};

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_trial *t = l->trials[i];
        const char *missing = fix_missing_fault(rate, t);

        if (ledger_trial_violates(t)) {
            c.answer = FIX_FAILS;
        } else if (t->state != LEDGER_FINISHED || t->repeats != NULL) {
            continue;
        } else if (t->status != STATUS_PASSED) {
            c.uncounted++;
        } else if (missing != NULL) {
            c.uncounted++;
            c.missing = missing;
        } else {
            c.passed++;
        }
    }
    if (c.answer == FIX_FAILS)
        return c;
    if (c.passed >= c.needed)
        c.answer = FIX_FIXED;
    else if (fix_is_untestable(c.passed, c.uncounted))
        c.answer = FIX_UNTESTABLE;
    return c;
}
