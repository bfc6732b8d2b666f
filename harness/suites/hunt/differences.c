/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is different about the failing trials of a finding: the events that came
 * before its anomaly in most of them, and in few of the trials that passed. The
 * catalogue has the counts of those.
 */
#include "config.h"

#include <math.h>

#include "base/compare.h"
#include "harness/suites/hunt/hunt-internal.h"

#define DIFFERENCES_EVENTS_MAX 400
#define DIFFERENCES_SHOWN 5
/* With fewer passing trials every event is rare. */
#define DIFFERENCES_PASSING_MIN 5
#define DIFFERENCES_FAILING_SHARE 0.5
#define DIFFERENCES_PASSING_SHARE 0.25

void
hunt_note_precursors(struct hunt_finding *f, const struct hunt_trial *t)
{
    CLEANUP(system_events_release) struct system_events seen = {0};
    double anomaly_s = INFINITY;

    if (t->bundle.dir == NULL || t->draft == NULL || f->known != NULL)
        return;
    for (size_t i = 0; i < t->record->finding_count; i++) {
        const struct ledger_finding *own = &t->record->findings[i];

        if (own->time_ns > 0 && strings_have(&f->signatures, own->signature))
            anomaly_s = fmin(anomaly_s, (double)own->time_ns / 1e9);
    }
    seen = system_events_read(&t->bundle, t->draft, false, anomaly_s);
    f->compared++;
    FOR_EACH (event, seen) {
        struct named_count *trials =
            DICT_PUT_UP_TO(f->precursors, event->name, DIFFERENCES_EVENTS_MAX);

        if (trials != NULL)
            trials->value++;
    }
}

struct difference {
    const char *event;
    int64_t failing, passing;
    double weight;
    size_t order;
};

COMPARATOR(differences_compare, struct difference, DESC(weight) || ASC(order));

void
hunt_find_differences(struct hunt_finding *f, const struct catalogue *c)
{
    struct difference all[DIFFERENCES_EVENTS_MAX] = {0};
    size_t n = 0;

    hunt_finding_clear_differences(f);
    if (c->trials < DIFFERENCES_PASSING_MIN || f->compared == 0)
        return;
    FOR_EACH (precursor, f->precursors) {
        const struct system_event *event = DICT_GET(c->events, precursor->name);
        int64_t seen = event == NULL ? 0 : event->seen;
        double failing = (double)precursor->value / (double)f->compared;
        double passing = (double)seen / (double)c->trials;
        /* A full catalogue has not counted the events that it lacks. */
        bool counted = seen > 0 || c->events.count < CATALOGUE_EVENTS_MAX;

        if (n == ARRAY_LEN(all) || !counted ||
            failing < DIFFERENCES_FAILING_SHARE ||
            passing > DIFFERENCES_PASSING_SHARE)
            continue;
        all[n] = (struct difference){precursor->name, precursor->value, seen,
                                     failing - passing, n};
        n++;
    }
    qsort(all, n, sizeof(*all), differences_compare);
    for (size_t i = 0; i < n && i < DIFFERENCES_SHOWN; i++)
        *LIST_NEW(f->differences) =
            (struct hunt_difference){.event = xstrdup(all[i].event),
                                     .failing = all[i].failing,
                                     .of_failing = f->compared,
                                     .passing = all[i].passing,
                                     .of_passing = c->trials};
}
