/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each missing trigger gets the shortest name that is true: only its moment if
 * that was met nowhere, else also its workload, its role or its function.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/bug-triggers.h"
#include "analyzer/properties.h"
#include "artifacts/unmet.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define UNMET_NAMES_MAX 4

static const char *const unmet_texts[BUG_MOMENTS] = {
    [AT_FAULT_CRASH] = "crashes",
    [AT_FAULT_PAUSE] = "pauses",
    [AT_FAULT_PARTITION] = PROPERTY_PARTITIONS,
    [AT_FAULT_POWER_CUT] = "power cuts",
    [AT_FAULT_RESTART] = PROPERTY_RESTARTS,
    [AT_RETRY] = "any retry",
    [AT_CONCURRENT_RETRY] = "concurrent retries",
    [AT_LATE_RETRY] = "late retries",
    [AT_RETRY_AFTER_RESTART] = "retries after a restart",
    [AT_COMMIT_CRASH] = "a crash between commit and reply",
    [AT_HELD_FSYNC] = "an acknowledgement before the fsync",
    [AT_HELD_WRITE] = "an acknowledgement before the write",
    [AT_ISOLATED_READ] = "an isolated primary after a failover",
    [AT_REFUSED_CALL] = "a refused call",
    [AT_DROPPED_RESPONSE] = "a call whose response is lost",
    [AT_EFFECT_CRASH] = "a crash between effect and acknowledgement",
    [AT_EXPIRED_LEASE] = "a worker that stalls beyond its 'lease'",
    [AT_REUSE] = "reuse: nothing was freed and granted again",
    [AT_EMPTY_RESTART] = "a restart of all nodes while nothing is held",
};

static const struct unmet_line {
    const char *subject;
    enum bug_moment first, last;
} unmet_lines[] = {
    {"double allocation after", AT_REUSE, AT_REUSE},
    {"fencing tokens after", AT_EMPTY_RESTART, AT_EMPTY_RESTART},
    {"duplicate execution for", AT_RETRY, AT_COMMIT_CRASH},
    {"durability for", AT_HELD_FSYNC, AT_HELD_WRITE},
    {"stale reads from", AT_ISOLATED_READ, AT_ISOLATED_READ},
    {"jobs for", AT_REFUSED_CALL, AT_EXPIRED_LEASE},
    {"under", AT_FAULT_CRASH, AT_FAULT_POWER_CUT},
};

/* The parts of a name. */
enum { BY_WORKLOAD = 1, BY_ROLE = 2, BY_FUNCTION = 4 };

struct unmet_workload {
    const char *name;
    struct bug_triggers triggers; /* of its held properties */
};

struct unmet {
    DICT_OF(struct unmet_workload) workloads;
    struct bug_triggers faults; /* that any run had; their counts are 0 */
};

static void
unmet_release(struct unmet *u)
{
    FOR_EACH (w, u->workloads)
        bug_triggers_release(&w->triggers);
    dict_release(&u->workloads.dict);
    bug_triggers_release(&u->faults);
}

static bool
unmet_is_claim(const json_t *item)
{
    return json_get_is(item, "state", "held") &&
           property_concerns_data(json_get_text(item, "property"));
}

/* The claim itself names the functions of "untested_for". */
static void
unmet_add(struct unmet *u, const json_t *item)
{
    CLEANUP(bug_triggers_release)
    struct bug_triggers all = bug_triggers_load(item);
    struct unmet_workload *w = NULL;

    if (unmet_is_claim(item))
        w = DICT_PUT(u->workloads, json_get_text(item, "workload"));
    FOR_EACH (t, all) {
        if (t->moment < BUG_FAULT_MOMENTS)
            bug_triggers_add(&u->faults, t->moment, NULL, t->role, 0);
        if (w != NULL && !property_is_untested_for(item, t->function ?: ""))
            bug_triggers_add(&w->triggers, t->moment, t->function, t->role,
                             t->count);
    }
}

/* Returns whether a trigger was met that agrees with 't' in these parts. */
static bool
unmet_has_exception(const struct unmet *u, const struct unmet_workload *own,
                    const struct bug_trigger *t, unsigned parts)
{
    FOR_EACH (w, u->workloads)
        FOR_EACH (other, w->triggers) {
            struct bug_trigger like = *t;

            like.role = (parts & BY_ROLE) != 0 ? t->role : other->role;
            like.function =
                (parts & BY_FUNCTION) != 0 ? t->function : other->function;
            if (other->count > 0 && bug_trigger_same(&like, other) &&
                (w == own || (parts & BY_WORKLOAD) == 0))
                return true;
        }
    return false;
}

/* Adds a name such as "counter.add on db", or "" for the whole moment. */
static void
unmet_name(const struct unmet *u, const struct unmet_workload *w,
           const struct bug_trigger *t, struct strings *names)
{
    CLEANUP(buf_release) struct buf name = {.max = PROPERTIES_TEXT_MAX};
    unsigned parts = 0;

    while (unmet_has_exception(u, w, t, parts))
        parts++;
    if ((parts & (BY_WORKLOAD | BY_FUNCTION)) != 0 && u->workloads.count > 1)
        buf_puts(&name, w->name);
    if ((parts & BY_FUNCTION) != 0)
        buf_printf(&name, "%s%s", name.len > 0 ? "." : "", t->function ?: "");
    if ((parts & BY_ROLE) != 0)
        buf_printf(&name, "%son %s", name.len > 0 ? " " : "", t->role ?: "");
    /* unmet_put_absent() speaks of a kind of fault as a whole. */
    if (parts != 0 || t->moment >= BUG_FAULT_MOMENTS)
        strings_add(names, buf_text(&name));
}

static void
unmet_put_names(struct buf *list, enum bug_moment moment,
                const struct strings *names, size_t most)
{
    buf_printf(list, "%s%s", list->len > 0 ? ", " : "", unmet_texts[moment]);
    if (most == 0)
        return;
    for (size_t i = 0; i < MIN(names->count, most); i++) {
        buf_puts(list, i == 0 ? " (" : ", ");
        text_plain(list, names->items[i], strlen(names->items[i]));
    }
    if (names->count > most)
        buf_printf(list, " and %zu more", names->count - most);
    buf_puts(list, ")");
}

static void
unmet_put_moment(struct buf *list, const struct unmet *u,
                 enum bug_moment moment, size_t most)
{
    CLEANUP(strings_release) struct strings names = {0};

    FOR_EACH (w, u->workloads)
        FOR_EACH (t, w->triggers)
            if (t->moment == moment && t->count == 0)
                unmet_name(u, w, t, &names);
    if (names.count > 0)
        unmet_put_names(list, moment, &names,
                        strings_have(&names, "") ? 0 : most);
}

/* Lists the kind of fault if a held property has met it in no workload. Returns
 * whether no run had such a fault. */
static bool
unmet_put_absent(struct buf *list, const struct unmet *u,
                 const json_t *properties, enum bug_moment moment)
{
    CLEANUP(counts_release) struct counts met = {0};
    CLEANUP(strings_release) struct strings names = {0};
    const json_t *item;
    size_t i;

    json_array_foreach (properties, i, item)
        if (unmet_is_claim(item))
            DICT_PUT(met, property_subject(json_get_text(item, "text")))
                ->value += !property_is_untested_for(item, unmet_texts[moment]);
    FOR_EACH (property, met)
        if (property->value == 0)
            strings_append(&names, property->name);
    if (names.count == 0)
        return false;
    /* A violated property may have met it. */
    unmet_put_names(list, moment, &names,
                    names.count == met.count &&
                            json_array_find(properties, "state", "violated") ==
                                NULL
                        ? 0
                        : SIZE_MAX);
    FOR_EACH (t, u->faults)
        if (t->moment == moment)
            return false;
    return names.count == met.count;
}

void
unmet_put(struct buf *out, const json_t *properties, bool all,
          const char *prefix)
{
    CLEANUP(buf_release) struct buf kinds = {.max = PROPERTIES_TEXT_MAX};
    CLEANUP(unmet_release) struct unmet u = {0};
    const json_t *item;
    bool absent;
    size_t i;

    json_array_foreach (properties, i, item)
        unmet_add(&u, item);
    FOR_EACH (w, u.workloads)
        FOR_EACH (t, u.faults)
            bug_triggers_add(&w->triggers, t->moment, NULL, t->role, 0);
    for (i = 0; i < ARRAY_LEN(unmet_lines); i++) {
        CLEANUP(buf_release) struct buf list = {.max = PROPERTIES_TEXT_MAX};
        const struct unmet_line *line = &unmet_lines[i];

        for (enum bug_moment m = line->first; m <= line->last; m++)
            unmet_put_moment(&list, &u, m, all ? SIZE_MAX : UNMET_NAMES_MAX);
        if (list.len > 0)
            buf_printf(out, "%s%s %s\n", prefix, line->subject,
                       buf_text(&list));
    }
    absent = unmet_put_absent(&kinds, &u, properties, AT_FAULT_PARTITION);
    absent |= unmet_put_absent(&kinds, &u, properties, AT_FAULT_RESTART);
    if (kinds.len > 0)
        buf_printf(out, "%sunder %s; %s\n", prefix, buf_text(&kinds),
                   absent ? "add them with --nemesis, or hunt longer"
                          : "run longer");
}
