/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/bug-triggers.h"

const char *const bug_moment_names[] = {
    [AT_FAULT_CRASH] = "crash",
    [AT_FAULT_PAUSE] = "pause",
    [AT_FAULT_PARTITION] = "partition",
    [AT_FAULT_POWER_CUT] = "power-cut",
    [AT_FAULT_RESTART] = "restart",
    [AT_RETRY] = "retry",
    [AT_CONCURRENT_RETRY] = "concurrent-retry",
    [AT_LATE_RETRY] = "late-retry",
    [AT_RETRY_AFTER_RESTART] = "retry-after-restart",
    [AT_COMMIT_CRASH] = "commit-crash",
    [AT_TOTAL_CRASH] = "total-crash",
    [AT_HELD_FSYNC] = "held-fsync",
    [AT_HELD_WRITE] = "held-write",
    [AT_ISOLATED_READ] = "isolated-read",
    [AT_REFUSED_CALL] = "refused-call",
    [AT_DROPPED_RESPONSE] = "dropped-response",
    [AT_EFFECT_CRASH] = "effect-crash",
    [AT_EXPIRED_LEASE] = "expired-lease",
    [AT_REUSE] = "reuse",
    [AT_EMPTY_RESTART] = "empty-restart",
    [BUG_MOMENTS] = NULL,
};

#define SCHEMA_OF struct bug_trigger
const struct schema bug_trigger_schema =
    SCHEMA(MEMBER_WORD(moment, bug_moment_names), MEMBER(function),
           MEMBER(role), MEMBER(count));
#undef SCHEMA_OF

#define SCHEMA_OF struct bug_triggers
static const struct schema bug_triggers_schema = SCHEMA(MEMBER_AT(
    "triggers", list, .kind = SCHEMA_LIST, .schema = &bug_trigger_schema));
#undef SCHEMA_OF

static bool
bug_trigger_is(const struct bug_trigger *t, enum bug_moment moment,
               const char *function, const char *role)
{
    return t->moment == moment &&
           string_is(t->function ?: "", function ?: "") &&
           string_is(t->role ?: "", role ?: "");
}

bool
bug_trigger_same(const struct bug_trigger *a, const struct bug_trigger *b)
{
    return bug_trigger_is(a, b->moment, b->function, b->role);
}

void
bug_triggers_add(struct bug_triggers *all, enum bug_moment moment,
                 const char *function, const char *role, int64_t count)
{
    struct bug_trigger *added;

    FOR_EACH (t, *all) {
        if (bug_trigger_is(t, moment, function, role)) {
            t->count += count;
            return;
        }
    }
    added = LIST_NEW(*all);
    added->moment = moment;
    added->count = count;
    string_set(&added->function, function);
    string_set(&added->role, role);
}

struct bug_triggers
bug_triggers_load(const json_t *property)
{
    struct bug_triggers all = {0};

    schema_load(&bug_triggers_schema, property, &all);
    return all;
}

void
bug_triggers_release(struct bug_triggers *all)
{
    schema_release(&bug_triggers_schema, all);
}
