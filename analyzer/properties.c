/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>

#include "analyzer/properties.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/text/quote.h"

const char *const property_state_names[] = {"held", "untested", "violated",
                                            "unknown", NULL};

static const struct property_info property_table[PROPERTY_OWN] = {
    [PROPERTY_LINEARIZABLE] =
        {.id = "linearizable",
         .text = "linearizable",
         .reason = "no response depended on an earlier operation",
         .remedy = "read what was written",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE |
                  PROPERTY_WHOLE_MODEL},
    [PROPERTY_ISOLATION] =
        {.id = "isolation",
         .text = "isolation",
         .reason = "no transaction read a key while another one wrote it",
         .remedy = "use more clients, a higher rate or fewer keys",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE |
                  PROPERTY_WHOLE_MODEL},
    [PROPERTY_STALE_READ] =
        {.id = "stale_read",
         .text = "no stale read",
         .reason = "no read followed an acknowledged write whose old value "
                   "would have been wrong",
         .remedy = "read what was written, and write no value twice",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE |
                  PROPERTY_OPTIONAL | PROPERTY_FRESH},
    [PROPERTY_LOST_WRITE] = {.id = "lost_write",
                             .text = "no lost write",
                             .reason =
                                 "no read depended on an acknowledged write",
                             .remedy = "read each key at the end",
                             .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                                      PROPERTY_NEEDS_CHANGE | PROPERTY_NO_LOSS},
    [PROPERTY_DURABILITY] =
        {.id = "durability",
         .text = "durability",
         .reason = "no write of the last 2 s before a crash of all nodes was "
                   "read after it",
         .remedy = "raise the rate, or leave more time between faults",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE |
                  PROPERTY_NO_LOSS},
    [PROPERTY_COMPARE_AND_SET] =
        {.id = "compare_and_set",
         .text = "compare-and-set",
         .reason = "no compare-and-set was refused after another write had "
                   "replaced its value",
         .remedy = "use more clients, a higher rate or fewer keys",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE},
    [PROPERTY_DOUBLE_ALLOCATION] =
        {.id = "double_allocation",
         .text = "no double allocation",
         .reason = "no request competed for a resource that was certainly held",
         .remedy = "run longer, or with more clients",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE |
                  PROPERTY_WHOLE_MODEL},
    [PROPERTY_MUTUAL_EXCLUSION] =
        {.id = "mutual_exclusion",
         .text = "mutual exclusion",
         .reason = "no client asked for a held lock, or a fault may have "
                   "stopped each such request",
         .remedy = "use more clients or fewer locks, or hold them longer",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE |
                  PROPERTY_WHOLE_MODEL},
    [PROPERTY_UNIQUE_IDS] = {.id = "unique_ids",
                             .text = "unique ids",
                             .reason = "fewer than two ids were generated",
                             .remedy = "run longer, or with more clients",
                             .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                                      PROPERTY_NEEDS_CHANGE |
                                      PROPERTY_WHOLE_MODEL},
    [PROPERTY_DUPLICATE_DELIVERY] =
        {.id = "duplicate_delivery",
         .text = "no duplicate delivery",
         .reason = "no dequeue followed a delivery",
         .remedy = "run longer, or with more clients",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_NEEDS_CHANGE},
    [PROPERTY_DUPLICATE_EXECUTION] =
        {.id = "duplicate_execution",
         .text = "no duplicate execution",
         .reason = "no retry would have shown a second execution",
         .remedy = "see 'remembers' and 'duplicate_percent' in "
                   "docs/WORKLOADS.md",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR},
    [PROPERTY_UPGRADE] =
        {.id = "upgrade",
         .text = "old data after the upgrade",
         .reason = "no write of the previous release was read on the candidate",
         .remedy = "use a workload that keeps old data, such as 'set'",
         .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_WHOLE_MODEL},
    [PROPERTY_FUNCTIONS] =
        {.id = "functions",
         .text = "all functions",
         .reason = "no operation began",
         .remedy =
             "look at the client's errors, or give the function the weight 0",
         .flags = PROPERTY_OF_RUN},
};

static_assert(PROPERTY_OWN <= 32, "PROPERTY_BIT needs more bits");

const struct property_info *
property_info(enum property p)
{
    static const struct property_info none;

    if (p < PROPERTY_OWN)
        return &property_table[p];
    return checker_own_property(p - PROPERTY_OWN) ?: &none;
}

bool
property_in(enum property p, uint32_t set)
{
    return p < PROPERTY_OWN && (set >> p & 1) != 0;
}

bool
property_has(enum property p, unsigned flags)
{
    return (property_info(p)->flags & flags) != 0;
}

enum property
property_next(enum property from, unsigned flags)
{
    while (from < PROPERTY_COUNT && !property_has(from, flags))
        from++;
    return from;
}

enum property
property_find(const char *id)
{
    enum property p = 0;

    while (p < PROPERTY_COUNT && !string_is(property_info(p)->id, id))
        p++;
    return p;
}

bool
property_concerns_data(const char *id)
{
    return property_has(property_find(id), PROPERTY_OF_DATA);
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
        struct obligations owed = obligations_load(item);

        if (!json_get_is(item, "state", "held") ||
            property_find(json_get_text(item, "property")) ==
                PROPERTY_FUNCTIONS)
            continue;
        properties_put(out, count++ > 0 ? ", " : "",
                       json_get_text(item, "text"));
        buf_printf(out, " (%" PRId64, json_get_int(item, "opportunities"));
        buf_puts(out, json_get_bool(item, "at_least") ? "+" : "");
        obligations_put(out, "; ", &owed);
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
           (all || obligations_load(item).excused > 0 ||
            json_get_bool(item, "promised") || property_has(p, PROPERTY_MAJOR));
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
}
