/* SPDX-License-Identifier: Apache-2.0 */
/* The parts from which focused trials are built. */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/hunt/focus/sorts.h"
#include "nemesis/plan/schedule.h"

#define FOCUS_RESERVE_MS (PLAN_HEAL_RESERVE_NS / NS_PER_MS)
/* Clients write for so long before each fault. */
#define FOCUS_WRITES_MS 1500

struct draft *
focus_begin(const struct focus_turn *t, struct focus_wish wish)
{
    const struct swarm *s = t->swarm;
    struct pair_value *one = pairs_size(s, 1);
    struct pair_value *family =
        pair_table_find(s->pairs, PAIR_WORKLOAD, wish.family);
    CLEANUP(setting_release) struct setting set = {0};
    CLEANUP_DRAFT struct draft *draft = NULL;
    bool single = wish.single && !t->hunt->focus.needs_peers && one != NULL &&
                  pairs_fit(s, &set, one);

    if (wish.kind != NULL && kinds_get(&s->kinds, wish.kind) == NULL)
        return NULL;
    setting_add(&set,
                single ? one : pairs_size(s, s->subject->target.node_count));
    setting_add(&set, pair_table_find(s->pairs, PAIR_FAULT, wish.kind));
    if (family != NULL && pairs_fit(s, &set, family))
        setting_add(&set, family);
    draft = swarm_draw_setting(s, &set, wish.flags, t->rng);
    if (wish.kind != NULL && !kinds_suit(&s->kinds, draft->scenario,
                                         kinds_get(&s->kinds, wish.kind)))
        return NULL;
    /* No fault of these trials stays on a minority. */
    json_object_del(draft->scenario, "liveness");
    draft_set_window(draft, FOCUS_WRITES_MS + FOCUS_RESERVE_MS);
    return TAKE(draft);
}

const char *
focus_lasting_family(const struct swarm *s)
{
    return strings_have(&s->families, "set") ? "set" : s->families.items[0];
}

bool
focus_append(const struct focus_turn *t, struct draft *draft, const char *kind,
             json_t *keys)
{
    int64_t window_ms = draft_window_ms(draft);
    int64_t ms =
        FOCUS_WRITES_MS +
        calibration_node_restart_ns(&t->swarm->calibration) / NS_PER_MS;

    if (draft_node_count(draft) > 1)
        ms += template_time_ms(&t->swarm->kinds, t->rng, 1, 1);
    json_object_update_missing_new(
        keys, json_pack("{s:o, s:s}", "at",
                        sketch_duration(window_ms - FOCUS_RESERVE_MS),
                        "duration", "10ms"));
    /* Each fault waits until the previous heal is proven. */
    json_object_set_new(draft_schedule(draft), "max_concurrent",
                        json_integer(1));
    json_object_del(draft_schedule(draft), "wait");
    draft_set_window(draft, window_ms + ms);
    if (swarm_add_fault(t->swarm, draft, kind, keys, t->rng))
        return true;
    draft_set_window(draft, window_ms);
    return false;
}

bool
focus_append_blackout(const struct focus_turn *t, struct draft *draft)
{
    const struct kind *kind = kinds_strongest_crash(&t->swarm->kinds);

    return kind != NULL && focus_append(t, draft, kind->name,
                                        json_pack("{s:s, s:s}", "target", "all",
                                                  "policy", "drop"));
}

void
focus_append_action(const struct focus_turn *t, struct draft *draft)
{
    struct swarm_lottery lottery = {.sort = "kind"};

    FOR_EACH (name, t->swarm->kinds.enabled)
        if (json_get_is(kinds_get(&t->swarm->kinds, name)->entry, "fault",
                        "action"))
            swarm_enter(t->swarm, &lottery, name, 1, t->rng);
    if (lottery.winner != NULL)
        focus_append(t, draft, lottery.winner, json_object());
}
