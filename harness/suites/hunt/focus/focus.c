/* SPDX-License-Identifier: Apache-2.0 */
/* Which sort of focused trial comes next, and when. */
#include "config.h"

#include <math.h>

#include "base/log.h"
#include "harness/suites/hunt/focus/sorts.h"
#include "systems/knobs.h"

/* Of the lanes' time. Without peers, sequences and moves have little to do. */
#define FOCUS_SHARE 0.17
#define FOCUS_STANDALONE_SHARE 0.4

static const struct {
    focus_draw *draw;
    double weight;
} focus_sorts[FOCUS_SORT_COUNT] = {
    /* Any system with a log can have this bug, under any knob. */
    [FOCUS_EARLY_ACK] = {focus_draw_early_ack, 3},
    /* It has many points to visit. */
    [FOCUS_WALK] = {focus_draw_walk, 3},
    [FOCUS_KNOB_CHANGE] = {focus_draw_knob_change, 2},
    [FOCUS_LARGE_VALUES] = {focus_draw_large_values, 2},
    [FOCUS_IDLE] = {focus_draw_idle, 1},
    [FOCUS_ABSENCE] = {focus_draw_absence, 2},
    [FOCUS_OPTIONAL] = {focus_draw_optional, 2},
    [FOCUS_STALLS] = {focus_draw_stalls, 1},
};

/* A report names these until they have had a trial. */
static const char *const focus_names[FOCUS_SORT_COUNT] = {
    [FOCUS_KNOB_CHANGE] = "knobs that change at a restart",
    [FOCUS_LARGE_VALUES] = "the largest values",
};

void
focus_init(struct hunt *h)
{
    const struct system *system = h->subject.system;

    /* Short hunts in a row begin with different checks. */
    h->focus.first_optional = (unsigned)h->catalogue.trials;
    if (json_object_get(system->params, CHANGEABLE_KEY) != NULL)
        counts_add(&h->state.focused, focus_names[FOCUS_KNOB_CHANGE], 0);
    if (system->value_bytes_max > 0 &&
        (strings_have(&h->swarm.families, "register") ||
         strings_have(&h->swarm.families, "kv")))
        counts_add(&h->state.focused, focus_names[FOCUS_LARGE_VALUES], 0);
}

static double
focus_share(const struct hunt *h)
{
    return h->subject.target.node_count == 1 ? FOCUS_STANDALONE_SHARE
                                             : FOCUS_SHARE;
}

static unsigned
focus_running(const struct hunt *h)
{
    unsigned count = 0;

    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        count += draft != NULL && draft->focused;
    }
    return count;
}

void
focus_tick(struct hunt *h)
{
    share_tick(&h->focus.share, &h->pool, focus_share(h), focus_running(h));
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        if (draft != NULL && draft->focused)
            h->focus.sorts[draft->focus].time++;
    }
}

/* They wait until it is known whether a single node starts. */
static bool
focus_has_lane(const struct hunt *h)
{
    if (h->state.trial_count == 0 ||
        (h->sizing != NULL && h->state.sizes.count == 0))
        return false;
    return focus_running(h) <
           share_lanes(&h->focus.share, &h->pool, focus_share(h));
}

/* Returns the sort that is furthest behind, of those without a bit in 'tried'.
 * The parts of a hunt begin with different ones. */
static enum focus_sort
focus_choose(const struct hunt *h, unsigned tried)
{
    unsigned first =
        h->state.part.count > 0 ? (unsigned)h->state.part.index - 1 : 0;
    enum focus_sort best = FOCUS_EARLY_ACK;
    double least = INFINITY;

    for (unsigned i = first; i < first + FOCUS_SORT_COUNT; i++) {
        enum focus_sort sort = i % FOCUS_SORT_COUNT;
        const struct focus_account *a = &h->focus.sorts[sort];
        double had = (a->time + a->turns) / focus_sorts[sort].weight;

        if ((tried >> sort & 1) == 0 && had < least) {
            least = had;
            best = sort;
        }
    }
    return best;
}

struct draft *
focus_next(struct hunt *h, int64_t left_ns)
{
    struct focus_turn turn = {
        .hunt = h,
        .swarm = &h->swarm,
        .rng = &h->rng,
        .left_ms = (left_ns - h->swarm.calibration.overhead_ns) / NS_PER_MS};

    if (turn.left_ms < HUNT_EPISODE_MIN_MS || !focus_has_lane(h))
        return NULL;
    for (unsigned i = 0, tried = 0; i < FOCUS_SORT_COUNT; i++) {
        enum focus_sort sort = focus_choose(h, tried);
        CLEANUP_DRAFT struct draft *draft = NULL;

        tried |= 1u << sort;
        turn.number = h->focus.sorts[sort].turns++;
        draft = focus_sorts[sort].draw(&turn);
        if (draft != NULL && json_array_size(draft_faults(draft)) > 0 &&
            draft_window_ms(draft) <= turn.left_ms &&
            kinds_check(&h->swarm.kinds, draft->scenario, &(struct error){0}) ==
                0) {
            draft->focused = true;
            draft->focus = sort;
            return TAKE(draft);
        }
    }
    return NULL;
}

/* Nodes may forbid ptrace, which only an attempt shows. */
static void
focus_count_stalls(struct hunt *h, const struct ledger_trial *t)
{
    static const char name[] = "thread-stall";
    struct strings *kinds = &h->swarm.kinds.enabled;

    for (size_t i = 0; i < t->fault_count; i++)
        if (string_is(t->faults[i].kind, name) && t->faults[i].confirmed > 0)
            return;
    if (t->status >= STATUS_INFRA || ledger_trial_violates(t) ||
        counts_get(&h->state.faults, name) > 0 ||
        kinds_listed(h->swarm.options->nemesis, name))
        return;
    for (size_t i = kinds->count; i-- > 0;) {
        if (!string_is(kinds->items[i], name))
            continue;
        free(list_remove(&kinds->list, i));
        log_warning("hunt", "no thread could be stalled, which needs ptrace; "
                            "continuing without thread-stall");
    }
}

void
focus_count(struct hunt *h, const struct ledger_trial *t,
            const struct draft *draft)
{
    bool decided = t->status == STATUS_PASSED || t->status == STATUS_VIOLATION;

    if (t->state != LEDGER_FINISHED)
        return;
    if (t->option != NULL)
        focus_count_optional(h, t, draft);
    if (t->option != NULL || draft == NULL || !draft->focused)
        return;
    if (draft->focus == FOCUS_STALLS) {
        focus_count_stalls(h, t);
        return;
    }
    if (focus_names[draft->focus] != NULL)
        counts_add(&h->state.focused, focus_names[draft->focus], decided);
    h->focus.unfired += t->fault_count == 0;
    if (draft_node_count(draft) == 1)
        h->focus.needs_peers |= !decided;
}
