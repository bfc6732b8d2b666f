/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the whole cluster starts on each numbered state of each moment.
 *
 * Failure modes: a state that cannot be made or asked for a reason of ours ends
 * all of it with the error; what the system does wrong is a result.
 */
#include "config.h"

#include <string.h>

#include "base/collections.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/crash-states/crash-moments.h"
#include "harness/suites/crash-states/crash-states.h"

#define CRASH_LOST_MAX 20    /* lines that a state reports */
#define CRASH_NODES_MAX 1000 /* for seeds that differ */

static const char *const crash_result_names[] = {
    [CRASH_RECOVERS] = "recovers",
    [CRASH_DOES_NOT_SERVE] = "does not serve",
    [CRASH_VIOLATION] = "violation",
    [CRASH_UNDECIDED] = "undecided"};

json_t *
crash_report_to_json(const struct recording *r,
                     const struct crash_report *report)
{
    const struct crash_losses *losses = report->losses;
    const struct crash_outcome *outcome = report->outcome;
    CLEANUP_FREE char *list = xstrdup(buf_text(&losses->list));
    json_t *lost = json_array();
    json_t *json =
        json_pack("{s:I, s:s, s:s, s:o, s:I, s:I, s:I}", "state",
                  (json_int_t)report->number, "result",
                  crash_result_names[outcome->result], "disk_model",
                  DISK_MODEL_NAMES[r->scenario->disk_model], "lost", lost,
                  "at_ns", (json_int_t)report->state->crashes[0].at_ns,
                  "lost_changes", (json_int_t)losses->changes, "lost_sectors",
                  (json_int_t)losses->sectors);
    CLEANUP(buf_release) struct buf why = {.max = 8 * sizeof(outcome->why)};

    for (char *rest = list, *line; (line = strsep(&rest, "\n")) != NULL;)
        if (line[0] != '\0' && strstr(line, ": kept ") == NULL &&
            json_array_size(lost) < CRASH_LOST_MAX)
            json_array_append_new(lost, json_string(line));
    text_plain(&why, outcome->why, strlen(outcome->why));
    if (why.len > 0)
        json_object_set_new(json, "why", json_string(buf_text(&why)));
    return json;
}

/* The first two are the extremes: nothing survives, and everything. */
static enum cut_policy
crash_policy(uint64_t state)
{
    return state == 1   ? CUT_DROP
           : state == 2 ? CUT_KEEP
           : state % 2  ? CUT_TORN_TAIL
                        : CUT_TEAR;
}

struct numbered {
    struct recording *recording;
    const struct crash_options *o;
    struct crash_tally *tally;
    /* The lists of the cuts that recovered at this moment, and their state. */
    struct counts recovered;
};

static int
crash_try(struct numbered *n, json_t *moment, uint64_t number,
          struct error *err)
{
    struct recording *r = n->recording;
    const char *name = json_get_string_or(moment, "node", n->o->node ?: "n1");
    unsigned node = (unsigned)strtoul(name + 1, NULL, 10) - 1;
    const struct crash_state s = {
        .node = node,
        .all_nodes = n->o->node == NULL,
        .crash_count = 1,
        .crashes[0] = {.log = r->logs[node],
                       .at_ns = json_get_int(moment, "at_ns"),
                       .policy = crash_policy(number),
                       .seed = number * CRASH_NODES_MAX}};
    CLEANUP(crash_losses_release) struct crash_losses losses = {0};
    struct crash_outcome outcome = {0};
    json_auto_t *json = NULL;
    const char *list;
    int64_t same_as;

    if (crash_state_remake(r, &s,
                           s.all_nodes ? ~(node_set)0 : (node_set)1 << node,
                           r->dir, &losses, err) < 0)
        return -1;
    list = buf_text(&losses.list);
    same_as = counts_get(&n->recovered, list);
    if (same_as == 0 &&
        crash_state_start(r, &s, CRASH_CLUSTER, NULL, &outcome, err) < 0)
        return -1;
    json = crash_report_to_json(
        r, &(struct crash_report){number, &s, &losses, &outcome});
    json_object_update(json, moment);
    /* A list does not say which sectors of a torn write survived. */
    if (same_as != 0)
        json_object_set_new(json, "same_as", json_integer(same_as));
    else if (outcome.result == CRASH_RECOVERS && !losses.list.truncated &&
             strstr(list, "torn ") == NULL && strstr(list, "...\n") == NULL)
        counts_add(&n->recovered, list, (int64_t)number);
    n->o->tell(n->o->ctx, json);
    crash_tally_add(n->tally, CRASH_CLUSTER, outcome.result);
    return 0;
}

void
crash_tally_add(struct crash_tally *t, enum crash_scope scope,
                enum crash_result result)
{
    t->tried++;
    if (result == CRASH_RECOVERS)
        t->checked += scope == CRASH_CLUSTER;
    else if (result == CRASH_UNDECIDED)
        t->undecided++;
    else
        t->failed++;
}

void
crash_tally_join(struct crash_tally *t, const struct crash_tally *more)
{
    t->tried += more->tried;
    t->checked += more->checked;
    t->failed += more->failed;
    t->undecided += more->undecided;
}

static json_t *
crash_choose_moments(const struct recording *r, const struct crash_options *o,
                     struct error *err)
{
    const json_t *nodes = json_object_get(r->meta, "nodes");
    json_auto_t *one = o->node == NULL ? NULL : json_pack("[s]", o->node);
    int64_t last_ns = r->last_ns < r->operated_ns ? r->last_ns : r->operated_ns;

    if (o->moments == 0 && !o->each_class)
        return json_pack("[{s:I}]", "at_ns",
                         (json_int_t)(o->at_ns < 0 ? last_ns : o->at_ns));
    return crash_moments(r->bundle, one == NULL ? nodes : one, r->first_ns,
                         last_ns, o->moments, err);
}

int
crash_states(struct recording *r, const struct crash_options *o,
             struct crash_tally *tally, struct error *err)
{
    struct numbered n = {.recording = r, .o = o, .tally = tally};
    json_auto_t *moments = NULL;
    json_t *moment;
    int result = 0;
    size_t m;

    if (r->read_count == 0)
        return error_set(err, ERROR_CONFIG, "%s: its clients read nothing",
                         r->bundle);
    if (o->at_ns < 0 && r->last_ns == 0)
        return error_set(
            err, ERROR_CONFIG,
            "%s: no write was acknowledged; choose a moment with --at",
            r->bundle);
    if (o->at_ns > r->operated_ns)
        return error_set(
            err, ERROR_CONFIG,
            "--at: choose a moment before the operator's first intervention at "
            "%.3f s; later disks do not tell which nodes are fenced",
            (double)r->operated_ns / NS_PER_S);
    moments = crash_choose_moments(r, o, err);
    if (moments == NULL)
        return -1;
    if (json_array_size(moments) == 0)
        return error_set(err, ERROR_CONFIG,
                         "%s: the system changed no file while it acknowledged "
                         "writes; choose a moment with --at",
                         r->bundle);
    json_array_foreach (moments, m, moment) {
        for (uint64_t i = 0; result == 0 && tally->failed == 0 && i < o->count;
             i++)
            result = crash_try(&n, moment, o->first + i, err);
        counts_release(&n.recovered);
    }
    return result;
}
