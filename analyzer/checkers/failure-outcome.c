/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>

#include "analyzer/analyzer.h"
#include "analyzer/checkers/failure-outcome.h"
#include "analyzer/checkers/report.h"
#include "analyzer/table/notes.h"
#include "base/json-get.h"
#include "base/limits.h"

static const struct {
    const char *recovery, *class_name;
} failure_recoveries[] = {
    {"log", "recovers_by_log"},
    {"snapshot", "recovers_by_log"},
    {"snapshot_and_log", "recovers_by_log"},
    {"suffix", "recovers_by_suffix"},
    {"divergent_suffix_discarded", "recovers_by_suffix"},
    {"snapshot_install", "recovers_by_snapshot"},
};

/* The last fault of the row's kind that was in force and is over. */
static const json_t *
failure_fault(const json_t *row, const struct failure_seen *seen)
{
    const json_t *last = NULL;
    size_t i;
    json_t *fault;

    json_array_foreach ((json_t *)seen->faults, i, fault) {
        if (strcmp(json_get_text(fault, "fault"),
                   json_get_text(row, "fault")) == 0 &&
            json_get_bool(fault, "confirmed") && json_get_bool(fault, "healed"))
            last = fault;
    }
    return last;
}

static const char *
failure_service(const json_t *fault, const struct failure_seen *seen, char *why,
                size_t size)
{
    json_int_t acknowledged = json_get_int(fault, "acknowledged");

    snprintf(why, size,
             "%" PRId64 " mutations acknowledged while it was active; %s",
             (int64_t)acknowledged,
             seen->serves ? "it served after the heal"
                          : "it did not serve after the heal in time");
    if (!seen->serves)
        return NULL;
    return acknowledged > 0 ? "continues" : "fails_closed";
}

static const struct failure_node *
failure_node(const struct failure_seen *seen, const char *name)
{
    for (unsigned i = 0; name != NULL && i < seen->node_count; i++)
        if (strcmp(seen->nodes[i].name, name) == 0)
            return &seen->nodes[i];
    return NULL;
}

static const char *
failure_node_class(const struct failure_node *node)
{
    if (node->refused)
        return "refuses_to_start";
    for (size_t i = 0; i < ARRAY_LEN(failure_recoveries); i++)
        if (strcmp(failure_recoveries[i].recovery, node->recovery) == 0)
            return failure_recoveries[i].class_name;
    return NULL;
}

/* All nodes that were hit must have done the same. */
static const char *
failure_nodes(const json_t *fault, const struct failure_seen *seen, char *why,
              size_t size)
{
    const char *all = NULL;
    size_t i;
    json_t *name;

    snprintf(why, size, "no node was hit");
    json_array_foreach (json_object_get(fault, "nodes"), i, name) {
        const struct failure_node *node =
            failure_node(seen, json_string_value(name));
        const char *one = node == NULL ? NULL : failure_node_class(node);

        snprintf(why, size, "%s came back as '%s'%s", json_string_value(name),
                 node == NULL ? "" : node->recovery,
                 node != NULL && node->refused ? ", after it had refused to"
                                               : "");
        if (one == NULL || (all != NULL && strcmp(all, one) != 0))
            return NULL;
        all = one;
    }
    return all;
}

const char *
failure_observe(const json_t *row, const struct failure_seen *seen, char *why,
                size_t size)
{
    const json_t *fault = failure_fault(row, seen);

    if (fault == NULL) {
        snprintf(why, size, "no %s was proven active and healed",
                 json_get_text(row, "fault"));
        return NULL;
    }
    if (json_get_is(row, "about", "service"))
        return failure_service(fault, seen, why, size);
    return failure_nodes(fault, seen, why, size);
}

/* Takes each node's recovery from its last status sample. */
static unsigned
failure_read_nodes(const struct table *t,
                   struct failure_node ret[static NODE_COUNT_MAX])
{
    unsigned count = 0;

    FOR_EACH_NOTE (r, t, "status") {
        const char *name = t->names[r->node];
        unsigned k = 0;

        while (k < count && ret[k].name != name)
            k++;
        if (k == NODE_COUNT_MAX)
            continue;
        if (k == count)
            ret[count++] =
                (struct failure_node){name, "", exits_refused(t, name)};
        ret[k].recovery = fields_text(&r->fields, "recovery");
    }
    return count;
}

static void
failure_outcome_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct remark *ready = table_last_note(t, "ready");
    json_auto_t *row = fields_to_json(&table_last_note(t, "failure")->fields);
    json_auto_t *faults = evidence_faults(t);
    struct failure_node nodes[NODE_COUNT_MAX];
    const struct failure_seen seen = {
        .faults = faults,
        .serves = ready != NULL && fields_flag(&ready->fields, "serves"),
        .nodes = nodes,
        .node_count = failure_read_nodes(t, nodes),
    };
    char why[REASON_TEXT_MAX] = "";
    const char *observed = failure_observe(row, &seen, why, sizeof(why));

    if (observed == NULL)
        checker_unknown(run, "%s", why);
    else if (!json_get_is(row, "expected", observed))
        checker_violation(run, "%s", why);
    /* A slow host can keep a system from serving, but not the reverse. */
    if (observed != NULL && run->finding.verdict == VERDICT_INVALID &&
        strcmp(observed, "fails_closed") == 0 && ready != NULL)
        checker_waited(run, ready);
    run->finding.entry.reason = result_text(why);
    run->finding.entry.details = json_pack(
        "{s:s, s:s, s:s?}", "failure", json_get_text(row, "id"), "expected",
        json_get_text(row, "expected"), "observed", observed);
}

static void
failure_outcome_count(struct opportunities *o, enum property p)
{
    FOR_EACH_NOTE (r, o->table, "failure")
        opportunities_add(o, p, 0, r->event);
}

const struct checker_ops checker_failure_outcome_ops = {
    .name = FAILURE_CHECKER,
    .description = "a failure has the outcome that the failure matrix expects",
    .model = CHECKER_EVERY_MODEL,
    .note = "failure",
    .expects = "The failure has the outcome that the failure matrix states.",
    .kind = CHECKER_DATA,
    .property = {.id = "failure_outcome",
                 .text = "no unexpected failure outcome",
                 .reason = "no fault was proven",
                 .remedy = "run the scenario with its fault",
                 .flags =
                     PROPERTY_OF_CLUSTER | PROPERTY_MAJOR | PROPERTY_PROMISED,
                 .count = failure_outcome_count},
    .anomalies = {{.id = "failure-outcome",
                   .signature = "failure-outcome",
                   .name = "unexpected failure outcome",
                   .rank = RANK_OUTAGE}},
    .check = failure_outcome_check,
};
