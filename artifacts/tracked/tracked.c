/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/tracked/tracked.h"

const char *const tracked_state_names[] = {"returned", "open", "accepted",
                                           "fixed", NULL};

const char *const tracked_action_names[] = {"shrink", "bisect", "retest", NULL};

#define TEXT(m) MEMBER(m, .never_null = true)

#define SCHEMA_OF struct tracked_night
static const struct schema night_schema =
    SCHEMA(TEXT(started_at), TEXT(suite), MEMBER(commit), MEMBER(failed),
           MEMBER(passed));
#undef SCHEMA_OF

#define SCHEMA_OF struct tracked_step
static const struct schema step_schema =
    SCHEMA(MEMBER_WORD(action, tracked_action_names), TEXT(program),
           MEMBER(file), TEXT(options));
#undef SCHEMA_OF

#define SCHEMA_OF struct tracked_finding
const struct schema tracked_finding_schema = SCHEMA(
    TEXT(id), TEXT(system), TEXT(signature), MEMBER(signatures),
    MEMBER_WORD(state, tracked_state_names), MEMBER_SPARSE(stray),
    MEMBER(failed_now), MEMBER_SPARSE(tested_now), MEMBER(build_failed),
    MEMBER_SPARSE(uncommitted), MEMBER_SPARSE(outdated_entry), MEMBER(link),
    TEXT(first_seen), TEXT(last_seen), MEMBER(bad_commit), MEMBER(good_commit),
    MEMBER(good_at), MEMBER(scenario), MEMBER(obstacle), MEMBER(failed),
    MEMBER(runs), MEMBER(passed), MEMBER(needed), MEMBER_SPARSE(retest_s),
    MEMBER(shrink), MEMBER(bisect), MEMBER(retest),
    MEMBER_LIST(steps, step_schema, .sparse = true), MEMBER(output),
    MEMBER(unbuilt), MEMBER_SPARSE(retest_here_s),
    MEMBER_LIST(nights, night_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct tracked_record
const struct schema tracked_record_schema =
    SCHEMA(MEMBER(earlier_gates), MEMBER(earlier_hunts), MEMBER(other_branches),
           MEMBER_SPARSE(shallow), MEMBER(commit), MEMBER(damaged));
#undef SCHEMA_OF

struct tracked_keys {
    struct tracked all;
};

#define SCHEMA_OF struct tracked_keys
static const struct schema keys_schema = SCHEMA(MEMBER_TRACKED(all));
#undef SCHEMA_OF

struct tracked
tracked_from_state(const json_t *state)
{
    json_auto_t *own =
        json_pack("{s:O*, s:O*}", "tracked", json_object_get(state, "tracked"),
                  "record", json_object_get(state, "record"));
    struct tracked_keys keys = {0};

    schema_load(&keys_schema, own, &keys);
    return keys.all;
}

void
tracked_release(struct tracked *t)
{
    schema_release(&keys_schema, &(struct tracked_keys){*t});
    *t = (struct tracked){0};
}

const struct tracked_finding *
tracked_find_recurrence(const struct tracked *t, const char *signature)
{
    FOR_EACH (f, t->findings)
        if (tracked_blocks(f) && f->failed_now &&
            (f->state == TRACKED_RETURNED || f->nights.count > 1) &&
            strings_have(&f->signatures, signature))
            return f;
    return NULL;
}

bool
tracked_any_blocks(const struct tracked *t)
{
    FOR_EACH (f, t->findings)
        if (tracked_blocks(f))
            return true;
    return false;
}

enum run_status
tracked_finding_status(const struct tracked_finding *f)
{
    if (!tracked_blocks(f))
        return STATUS_PASSED;
    return f->build_failed ? STATUS_VIOLATION : STATUS_INSUFFICIENT;
}

enum run_status
tracked_release_status(const struct tracked *t)
{
    enum run_status status = t->record != NULL && t->record->damaged.count > 0
                                 ? STATUS_INSUFFICIENT
                                 : STATUS_PASSED;

    FOR_EACH (f, t->findings)
        status = run_status_worst(status, tracked_finding_status(f));
    return status;
}
