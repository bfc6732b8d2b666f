/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a hunt without a ledger one. Its hunt.json has only sums, so each trial
 * gets a record with its status, the first one with a verdict gets all faults,
 * and each finding goes to as many of the violations as have shown it. The ids
 * are the same each time, so an import that is interrupted can be repeated.
 */
#include "config.h"

#include <inttypes.h>

#include "harness/suites/hunt/hunt-internal.h"

/* More trials than a month of hunting has. */
#define IMPORT_TRIALS_MAX 1000000

/* Returns the findings of the violation with this index, of 'count'. */
static json_t *
import_findings(const json_t *state, int64_t index, int64_t count)
{
    json_t *findings = json_array(), *finding, *signature;
    int64_t first = 0;
    size_t i, k;

    json_array_foreach (json_object_get(state, "findings"), i, finding) {
        int64_t trials = json_get_int(finding, "trials");

        trials = trials < 1 ? 1 : trials > count ? count : trials;
        json_array_foreach (json_object_get(finding, "signatures"), k,
                            signature) {
            const char *text = json_string_value(signature);

            if (text != NULL && (index - first + count) % count < trials)
                json_array_append_new(
                    findings, json_pack("{s:s, s:s%}", "signature", text,
                                        "checker", text, strcspn(text, ":")));
        }
        first = (first + trials) % count;
    }
    return findings;
}

static void
import_faults(const json_t *state, struct ledger_trial *t, struct arena *a)
{
    json_t *faults = json_object_get(state, "faults"), *count;
    const char *kind;

    t->faults =
        arena_alloc(a, (json_object_size(faults) + 1) * sizeof(*t->faults));
    json_object_foreach (faults, kind, count) {
        int64_t n =
            json_integer_value(count) > 0 ? json_integer_value(count) : 0;

        t->faults[t->fault_count++] =
            (struct ledger_fault){.kind = kind, .injected = n, .confirmed = n};
    }
}

static void
import_trials(struct hunt *h, const char *status, int64_t count,
              bool with_faults)
{
    bool found = strcmp(status, "violation") == 0;

    for (int64_t i = 0; i < count && i < IMPORT_TRIALS_MAX; i++) {
        CLEANUP(arena_release) struct arena a = {0};
        json_auto_t *manifest = json_pack(
            "{s:s, s:o}", "status", status, "findings",
            found ? import_findings(h->state, i, count) : json_array());
        struct ledger_trial t = {.purpose = PURPOSE_SEARCH,
                                 .state = LEDGER_FINISHED};

        t.id = arena_printf(&a, "%s-%s-%s-%" PRId64,
                            json_get_text(h->state, "started_at"),
                            json_get_text(h->state, "seed"), status, i);
        ledger_trial_read(&t, manifest, &a);
        if (with_faults && i == 0)
            import_faults(h->state, &t, &a);
        pool_record(&h->pool, &t);
    }
}

void
hunt_import(struct hunt *h)
{
    json_t *trials = json_object_get(h->state, "trials"), *count;
    const char *tested =
        json_get_int(trials, "passed") > 0 ? "passed" : "violation";
    const char *status;

    if (json_object_get(h->state, "ledger") != NULL && h->pool.ledger.count > 0)
        return;
    json_object_foreach (trials, status, count)
        import_trials(h, status, json_integer_value(count),
                      strcmp(status, tested) == 0);
    json_object_set_new(h->state, "ledger",
                        json_pack("{s:I, s:[]}", "read",
                                  (json_int_t)h->pool.ledger.count, "open"));
}
