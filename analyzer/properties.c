/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>

#include "analyzer/properties.h"
#include "base/json-get.h"
#include "base/text/quote.h"

const char *const property_state_names[] = {"held", "untested", "violated",
                                            "unknown", NULL};

static const struct property_info property_table[PROPERTY_COUNT] = {
    [PROPERTY_LINEARIZABLE] = {"linearizable", "linearizable", NULL,
                               "no response depended on an earlier operation",
                               "read what was written", true},
    [PROPERTY_ISOLATION] =
        {"isolation", "isolation", NULL,
         "no transaction read a key while another one wrote it",
         "use more clients, a higher rate or fewer keys", true},
    [PROPERTY_STALE_READ] = {"stale_read", "no stale read", "stale_read",
                             "no read followed an acknowledged write whose old "
                             "value would have been wrong",
                             "read what was written, and write no value twice",
                             true},
    [PROPERTY_LOST_WRITE] = {"lost_write", "no lost write", "lost_write",
                             "no read depended on an acknowledged write",
                             "read each key at the end", true},
    [PROPERTY_DURABILITY] =
        {"durability", "durability", "lost_write",
         "no write of the last 2 s before a crash of all nodes was read after "
         "it",
         "raise the rate, or leave more time between faults", true},
    [PROPERTY_COMPARE_AND_SET] =
        {"compare_and_set", "compare-and-set", NULL,
         "no compare-and-set was refused after another write had replaced its "
         "value",
         "use more clients, a higher rate or fewer keys", true},
    [PROPERTY_DOUBLE_ALLOCATION] =
        {"double_allocation", "no double allocation", "double_allocation",
         "no request competed for a resource that was certainly held",
         "run longer, or with more clients", true},
    [PROPERTY_MUTUAL_EXCLUSION] =
        {"mutual_exclusion", "mutual exclusion", NULL,
         "no client asked for a lock while another one held it",
         "use more clients or fewer locks, or hold them longer", true},
    [PROPERTY_UNIQUE_IDS] = {"unique_ids", "unique ids", NULL,
                             "fewer than two ids were generated",
                             "run longer, or with more clients", true},
    [PROPERTY_DUPLICATE_DELIVERY] = {"duplicate_delivery",
                                     "no duplicate delivery", NULL,
                                     "no dequeue followed a delivery",
                                     "run longer, or with more clients", true},
    [PROPERTY_DUPLICATE_EXECUTION] =
        {"duplicate_execution", "no duplicate execution", "duplicate_execution",
         "no retry would have shown a second execution",
         "see 'remembers' and 'duplicate_percent' in docs/RETRIES.md", true},
    [PROPERTY_OWN_CHECKER] = {"own_checker", "own_checker", "own_checker",
                              "no operation succeeded",
                              "look at the client's errors", true},
    [PROPERTY_TEST_COMMAND] = {"test_command", "test_command", "test_command",
                               "no test succeeded",
                               "look at the command's output", true},
    [PROPERTY_EARLY_REUSE] =
        {"early_reuse", "no early reuse", "early_reuse",
         "no reserve asked for a resource of a revoked lease",
         "use a workload that revokes", false},
    [PROPERTY_BUNDLE_ATOMICITY] = {"bundle_atomicity", "no atomicity violation",
                                   "bundle_atomicity",
                                   "no two resources of one bundle were read",
                                   "use a workload with bundles", false},
    [PROPERTY_LEASE_STATE] = {"lease_state", "no wrong lease state",
                              "retired_vs_not_found",
                              "no request named a retired lease",
                              "run longer, or lower 'history_slots'", false},
    [PROPERTY_EARLY_EXPIRATION] =
        {"early_expiration", "no early lease expiry", "early_expiration",
         "no tick came before the deadline of a reserved lease",
         "use a workload with ticks", false},
    [PROPERTY_STALE_HOLDER] = {"stale_holder",
                               "no stale fencing token accepted",
                               "stale_holder",
                               "no command had an old epoch or a wrong holder",
                               "use a workload with stale holders", false},
    [PROPERTY_FENCING] =
        {"fencing", "fencing", "fencing",
         "no write failed because its client had lost the lock",
         "raise 'late_percent', and return 'fail' for an old token", true},
    [PROPERTY_PHANTOM_RESULT] = {"phantom_result", "no phantom result",
                                 "phantom_result", "no read found anything",
                                 "run longer, or with more clients", false},
    [PROPERTY_POSITION_CONFLICT] = {"position_conflict",
                                    "no log position conflict",
                                    "position_conflict",
                                    "fewer than two writes have a position",
                                    "return the 'position' of each write",
                                    false},
    [PROPERTY_QUOTA_OVERSPEND] = {"quota_overspend", "no quota overspend",
                                  "quota_overspend",
                                  "no debit exceeded its bucket",
                                  "run longer, or with more clients", true},
    [PROPERTY_POOL_OVERCOMMIT] = {"pool_overcommit", "no pool overcommit",
                                  "pool_overcommit",
                                  "no hold exceeded its pool",
                                  "run longer, or with more clients", true},
    [PROPERTY_HOLD_MISUSE] = {"hold_misuse", "no hold misuse", "hold_misuse",
                              "no command named a hold that had ended",
                              "run longer, or with more clients", false},
    [PROPERTY_FUNCTIONS] =
        {"functions", "all functions", NULL, "no operation began",
         "look at the client's errors, or give the function the weight 0",
         false},
    [PROPERTY_POOL_LEAK] = {"pool_leak", "no pool leak", "pool_leak",
                            "the pool was not audited", "see docs/WORKLOADS.md",
                            true},
    [PROPERTY_CONVERGENCE] = {"convergence", "convergence", "agreement",
                              "no write succeeded",
                              "look at the client's errors", true},
    [PROPERTY_PROGRESS] =
        {"progress", "progress", "availability",
         "no write was sent after the last heal",
         "let the workload write, and leave the system space for it", false},
    [PROPERTY_QUORUM_PROGRESS] = {"quorum_progress", "progress with a quorum",
                                  "quorum_liveness",
                                  "no fault stayed on a minority",
                                  "end the schedule with a fault on a minority",
                                  true},
    [PROPERTY_SPLIT_BRAIN] =
        {"split_brain", "no split brain", "dual_primary",
         "no election was seen",
         "report 'role' and 'term' in 'status', and partition the primary",
         false},
    [PROPERTY_DIVERGENCE] = {"divergence", "no replica divergence",
                             "replica_divergence", "no digests were compared",
                             "report 'commit' and 'digest' in 'status'", false},
    [PROPERTY_CRASH] = {"crash", "no crash", "unexpected_exit",
                        "no operation succeeded", "look at the client's errors",
                        false},
    [PROPERTY_FATAL_LOG] = {"fatal_log", "no fatal error", "fatal_log",
                            "no operation succeeded",
                            "look at the client's errors", false},
    [PROPERTY_ASSERTIONS] = {"assertions", "no failed assertion",
                             "sdk_assertions", "no assertion was reached",
                             "run longer, or with other faults", true},
    [PROPERTY_FAILURE_OUTCOME] = {"failure_outcome",
                                  "no unexpected failure outcome",
                                  "failure_outcome", "no fault was proven",
                                  "run the scenario with its fault", true},
};

const struct property_info *
property_info(enum property p)
{
    assert((unsigned)p < PROPERTY_COUNT);
    return &property_table[p];
}

enum property
property_find(const char *id)
{
    enum property p = 0;

    while (p < PROPERTY_COUNT && strcmp(property_table[p].id, id) != 0)
        p++;
    return p;
}

bool
property_concerns_data(const char *id)
{
    return property_find(id) < PROPERTY_FUNCTIONS;
}

const char *
property_subject(const char *text)
{
    return strncmp(text, "no ", 3) == 0 ? text + 3 : text;
}

bool
property_is_untested_for(const json_t *item, const char *name)
{
    const json_t *part;
    size_t i;

    json_array_foreach (json_object_get(item, "untested_for"), i, part)
        if (json_string_is(part, name))
            return true;
    return false;
}

json_t *
property_untested_parts(const json_t *item)
{
    json_t *parts = json_array(), *part;
    size_t i;

    json_array_foreach (json_object_get(item, "untested_for"), i, part)
        if (!json_string_is(part, PROPERTY_PARTITIONS) &&
            !json_string_is(part, PROPERTY_RESTARTS))
            json_array_append(parts, part);
    return parts;
}

/* Names of functions and files come from users, and results from files. */
static void
properties_put(struct buf *out, const char *before, const char *text)
{
    buf_puts(out, before);
    text_plain(out, text, strlen(text));
}

void
properties_put_held(const json_t *properties, struct buf *out)
{
    size_t i, k, count = 0;
    const json_t *item, *part;

    json_array_foreach (properties, i, item) {
        json_auto_t *parts = property_untested_parts(item);

        if (!json_get_is(item, "state", "held") ||
            property_find(json_get_text(item, "property")) ==
                PROPERTY_FUNCTIONS)
            continue;
        properties_put(out, count++ > 0 ? ", " : "",
                       json_get_text(item, "text"));
        buf_printf(out, " (%" PRId64, json_get_int(item, "opportunities"));
        buf_puts(out, json_get_bool(item, "at_least") ? "+" : "");
        json_array_foreach (parts, k, part)
            properties_put(out, k == 0 ? "; not tested for " : ", ",
                           json_string_value(part) ?: "");
        buf_puts(out, ")");
    }
    if (count == 0)
        buf_puts(out, "nothing");
}

static bool
properties_is_reported(const json_t *item, bool all)
{
    enum property p = property_find(json_get_text(item, "property"));

    return json_get_is(item, "state", "untested") &&
           (all || json_get_bool(item, "promised") ||
            (p < PROPERTY_COUNT && property_table[p].major));
}

/* Appends the faults to a list if a held property has not met them. It names
 * those properties unless they are all, and returns whether they are. */
static bool
properties_list_unmet(const json_t *properties, const char *faults,
                      struct buf *list)
{
    CLEANUP(buf_release) struct buf names = {.max = PROPERTIES_TEXT_MAX};
    const json_t *item;
    bool all = true;
    size_t i;

    json_array_foreach (properties, i, item) {
        if (!json_get_is(item, "state", "held") ||
            !property_concerns_data(json_get_text(item, "property")))
            continue;
        if (property_is_untested_for(item, faults))
            properties_put(&names, names.len > 0 ? ", " : "",
                           property_subject(json_get_text(item, "text")));
        else
            all = false;
    }
    if (names.len == 0)
        return false;
    properties_put(list, list->len > 0 ? ", " : "", faults);
    if (!all)
        buf_printf(list, " (%s)", buf_text(&names));
    return all;
}

static void
properties_put_unmet(const json_t *properties, const char *prefix,
                     struct buf *out)
{
    CLEANUP(buf_release) struct buf list = {.max = PROPERTIES_TEXT_MAX};
    bool absent = properties_list_unmet(properties, PROPERTY_PARTITIONS, &list);

    absent |= properties_list_unmet(properties, PROPERTY_RESTARTS, &list);
    if (list.len > 0)
        buf_printf(out, "%sunder %s; %s\n", prefix, buf_text(&list),
                   absent ? "add them with --nemesis, or hunt longer"
                          : "run longer");
}

void
properties_put_untested(const json_t *properties, bool all, const char *prefix,
                        struct buf *out)
{
    json_auto_t *by_reason = json_object();
    json_t *item, *group;
    const char *reason;
    size_t i;

    json_array_foreach (properties, i, item) {
        if (!properties_is_reported(item, all))
            continue;
        reason = json_get_text(item, "reason");
        if (json_object_get(by_reason, reason) == NULL)
            json_object_set_new(by_reason, reason, json_array());
        json_array_append(json_object_get(by_reason, reason), item);
    }
    json_object_foreach (by_reason, reason, group) {
        /* The line names the anomaly, so that it cannot be read as a claim. */
        json_array_foreach (group, i, item) {
            const char *text = json_get_text(item, "text");

            properties_put(out, i == 0 ? prefix : ", ", property_subject(text));
        }
        properties_put(out, ": ", reason);
        properties_put(out, "; ",
                       json_get_text(json_array_get(group, 0), "remedy"));
        buf_puts(out, "\n");
    }
    properties_put_unmet(properties, prefix, out);
}
