/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers.h"
#include "analyzer/checkers/report.h"
#include "analyzer/judge/doubts.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/notes.h"
#include "base/buf.h"

#define DOUBTS_TEXT_MAX 1024

/* A false success can make data look lost, stale or wrong. It cannot make a
 * server return data that it must not have. */
static bool
doubts_can_cause(const struct checker_result *entry, const char *anomaly)
{
    static const enum anomaly surplus[] = {
        FOUND_FAILED_WRITE, FOUND_DUPLICATE_ELEMENT, FOUND_EFFECT_TWICE};

    for (size_t i = 0; i < ARRAY_LEN(surplus); i++)
        if (string_is(anomaly, anomaly_info(surplus[i])->id))
            return false;
    return checker_is(entry->checker, CHECKER_DATA);
}

/* A canary replaces the data of all nodes, which needs no other explanation. */
static bool
doubts_data_was_replaced(const struct table *t)
{
    size_t node_count = json_array_size(json_object_get(t->meta, "nodes"));

    FOR_EACH_DISTURBANCE (d, t, REACH_FAULT)
        if (d->traits == (FAULT_MAY_END_DAEMON | FAULT_MAY_LOSE_STATE) &&
            d->fault->node_count == node_count)
            return true;
    return false;
}

bool
doubts_review(const struct table *t, struct workload_result *result)
{
    CLEANUP(buf_release) struct buf reason = {.max = DOUBTS_TEXT_MAX};

    FOR_EACH_NOTE (r, t, "doubt")
        buf_printf(&reason, "%s '%s': %s",
                   reason.len == 0 ? "a violation is withheld, because these "
                                     "responses may not be successes:"
                                   : ";",
                   fields_text(&r->fields, "function"),
                   fields_text(&r->fields, "text"));
    if (reason.len == 0 || doubts_data_was_replaced(t))
        return false;
    FOR_EACH (entry, result->checkers)
        report_withdraw(result, entry, doubts_can_cause, buf_text(&reason));
    return true;
}
