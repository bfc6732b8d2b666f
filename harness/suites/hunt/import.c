/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives a hunt without a ledger one. Its hunt.json has only sums, so each trial
 * gets a record with its status, and the first one with a verdict gets all
 * faults. Each finding gets records of its own, which keeps the groups apart.
 * The ids are the same each time, so an interrupted import can be repeated.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "harness/suites/hunt/hunt-internal.h"

/* More trials than a month of hunting has. */
#define IMPORT_TRIALS_MAX 1000000

static void
import_faults(const struct counts *faults, struct ledger_trial *t,
              struct arena *a)
{
    t->faults = arena_alloc(a, (faults->count + 1) * sizeof(*t->faults));
    FOR_EACH (kind, *faults)
        t->faults[t->fault_count++] =
            (struct ledger_fault){.kind = kind->name,
                                  .injected = kind->value,
                                  .confirmed = kind->value};
}

/* A violation must have a finding, even if the state has none for it. */
static void
import_findings(const struct hunt_finding *f, struct ledger_trial *t,
                struct arena *a)
{
    t->finding_count = f == NULL ? 1 : f->signatures.count;
    t->findings = arena_alloc(a, t->finding_count * sizeof(*t->findings));
    for (size_t i = 0; i < t->finding_count; i++) {
        const char *signature =
            f == NULL ? "violation" : f->signatures.items[i];

        t->findings[i].signature = signature;
        t->findings[i].checker =
            arena_strndup(a, signature, strcspn(signature, ":"));
    }
}

/* Records the trial with this index among those of its status. */
static void
import_trial(struct hunt *h, enum run_status status, int64_t index,
             const struct hunt_finding *f)
{
    const struct hunt_state *s = &h->state;
    const char *name = run_status_name(status);
    enum run_status tested =
        counts_get(&s->trials, "passed") > 0 ? STATUS_PASSED : STATUS_VIOLATION;
    CLEANUP(arena_release) struct arena a = {0};
    struct ledger_trial t = {
        .id = arena_printf(&a, "%s-%s-%s-%" PRId64,
                           s->started_at == NULL ? "" : s->started_at, s->seed,
                           name, index),
        .purpose = PURPOSE_SEARCH,
        /* Findings may have shared a trial, which must not count twice. */
        .state = index < counts_get(&s->trials, name) ? LEDGER_FINISHED
                                                      : LEDGER_INTERRUPTED,
        .status = status};

    if (status == STATUS_VIOLATION)
        import_findings(f, &t, &a);
    else if (status != STATUS_PASSED)
        ledger_trial_fail(&t, status, "the manifest gives no reason", &a);
    if (status == tested && index == 0)
        import_faults(&s->faults, &t, &a);
    pool_record(&h->pool, &t);
}

void
hunt_import(struct hunt *h)
{
    struct hunt_state *s = &h->state;
    int64_t done[STATUS_COUNT] = {0};

    if (s->ledger != NULL && h->pool.ledger.count > 0)
        return;
    FOR_EACH (f, s->findings)
        for (int64_t i = 0; i == 0 || i < MIN(f->trials, IMPORT_TRIALS_MAX);
             i++)
            import_trial(h, STATUS_VIOLATION, done[STATUS_VIOLATION]++, f);
    for (enum run_status status = 0; status < STATUS_COUNT; status++) {
        int64_t count = counts_get(&s->trials, run_status_name(status));

        while (done[status] < MIN(count, IMPORT_TRIALS_MAX))
            import_trial(h, status, done[status]++, NULL);
    }
    if (s->ledger == NULL)
        s->ledger = xcalloc(1, sizeof(*s->ledger));
    s->ledger->read = (int64_t)h->pool.ledger.count;
}
