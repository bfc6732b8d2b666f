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
hunt_note_precursors(json_t *finding, const char *bundle,
                     const json_t *manifest, const json_t *draft)
{
    json_t *counts, *item;
    json_auto_t *seen = NULL;
    double anomaly_s = INFINITY;
    const char *key;
    size_t i;

    if (manifest == NULL || draft == NULL ||
        json_object_get(finding, "known") != NULL)
        return;
    json_array_foreach (json_object_get(manifest, "findings"), i, item) {
        if (json_get_int(item, "time_ns") > 0 &&
            json_array_has(json_object_get(finding, "signatures"),
                           json_get_text(item, "signature")))
            anomaly_s = fmin(anomaly_s, json_get_number(item, "time_ns") / 1e9);
    }
    seen = catalogue_read(bundle, manifest, draft, false, anomaly_s);
    counts = tally_row(finding, "precursors");
    tally_add(finding, "compared", 1);
    json_object_foreach (seen, key, item) {
        if (json_object_get(counts, key) != NULL ||
            json_object_size(counts) < DIFFERENCES_EVENTS_MAX)
            tally_add(counts, key, 1);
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
hunt_find_differences(json_t *finding, const json_t *catalogue)
{
    struct difference all[DIFFERENCES_EVENTS_MAX] = {0};
    double failing = json_get_number(finding, "compared");
    double passing = json_get_number(catalogue, "trials");
    json_t *list = json_array(), *count;
    const char *event;
    size_t n = 0;

    json_object_foreach (json_object_get(finding, "precursors"), event, count) {
        struct difference d = {
            event, json_integer_value(count),
            json_get_int(json_get_path(catalogue, "events", event), "seen"), 0,
            n};

        d.weight = (double)d.failing / failing - (double)d.passing / passing;
        /* A full catalogue has not counted the events that it lacks. */
        if (n < ARRAY_LEN(all) && passing >= DIFFERENCES_PASSING_MIN &&
            (double)d.failing >= DIFFERENCES_FAILING_SHARE * failing &&
            (double)d.passing <= DIFFERENCES_PASSING_SHARE * passing &&
            (d.passing > 0 || json_object_size(json_object_get(
                                  catalogue, "events")) < CATALOGUE_EVENTS_MAX))
            all[n++] = d;
    }
    qsort(all, n, sizeof(*all), differences_compare);
    for (size_t i = 0; i < n && i < DIFFERENCES_SHOWN; i++)
        json_array_append_new(
            list, json_pack("{s:s, s:I, s:I, s:I, s:I}", "event", all[i].event,
                            "failing", (json_int_t)all[i].failing, "of_failing",
                            (json_int_t)failing, "passing",
                            (json_int_t)all[i].passing, "of_passing",
                            (json_int_t)passing));
    json_object_set_new(finding, "differences", list);
}
