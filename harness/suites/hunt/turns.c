/* SPDX-License-Identifier: Apache-2.0 */
/* Which trial comes next: a retry, a control, an episode or a search. */
#include "config.h"

#include <math.h>

#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/ledger/unproven.h"

/* Drafts in a row that are too long for the rest of the budget end a hunt. */
#define HUNT_FIT_TRIES 12
/* Trials that are drawn blind before the catalogue is used. */
#define HUNT_BLIND_TRIALS 2
/* A hunt opens with a few controls, so many drafts apart. */
#define HUNT_CONTROL_TURN 4
#define HUNT_OPENING_CONTROLS 3
/* Some bugs need contention, and faults would only thin it out. So one of so
 * many later trials has none. */
#define HUNT_CALM_TURN 40
/* A slow opening ends after this share of the budget. A short hunt has no time
 * to spare for the basic pairs. */
#define HUNT_OPENING_SHARE 0.25
#define HUNT_OPENING_MIN_MS 120000
/* Drafts between two tries to put durability at risk. */
#define HUNT_BLACKOUT_TURN 8
/* After this share of the budget, a promise that no draw has tested gets trials
 * of its own, up to so many. */
#define HUNT_OWED_AFTER_SHARE 0.25
#define HUNT_OWED_TRIES 4
/* Drafts between two upgrades, which are long: until each path has had one, and
 * later. */
#define HUNT_FIRST_UPGRADE_TURN 3
#define HUNT_UPGRADE_TURN 10
/* With a downstream service, a hunt opens with so many of the faults for it.
 * Then they get one of so many drafts, and a round may take this share of the
 * budget. */
#define HUNT_OPENING_CALLS 4
#define HUNT_CALLS_TURN 3
#define HUNT_CALLS_SHARE 2
/* The other sorts of trial claim more than all lanes between them, so new
 * recordings wait until searches have had this share of the lanes' time.
 * Without peers, they have little to do. */
#define HUNT_SEARCH_SHARE 0.3
#define HUNT_STANDALONE_SEARCH_SHARE 0.15
/* The short trials that open a hunt come first. */
#define HUNT_SEARCH_AFTER_TRIALS 3

enum turn {
    TURN_INDEPENDENT = SWARM_INDEPENDENT,
    TURN_LISTED = SWARM_LISTED,
    TURN_COMPOSED = SWARM_COMPOSED,
    TURN_AIMED,
    TURN_PAIR,
};

/* A hunt opens mostly with listed sequences, so that each gets an early try. */
static const enum turn turns_opening[] = {
    TURN_LISTED, TURN_LISTED, TURN_LISTED,      TURN_AIMED,
    TURN_LISTED, TURN_LISTED, TURN_INDEPENDENT, TURN_LISTED,
};

/* Then it repeats this cycle. A fixed order gives each sort its share even in a
 * short hunt. */
static const enum turn turns_cycle[] = {
    TURN_LISTED,   TURN_INDEPENDENT, TURN_LISTED,      TURN_COMPOSED,
    TURN_AIMED,    TURN_LISTED,      TURN_INDEPENDENT, TURN_AIMED,
    TURN_COMPOSED, TURN_LISTED,      TURN_AIMED,       TURN_PAIR,
};

bool
hunt_walks(const struct hunt *h)
{
    return h->swarm.whole_walk || h->state.options.strategy != HUNT_SWARM;
}

bool
hunt_is_opening(const struct hunt *h)
{
    return h->turns.searches < ARRAY_LEN(turns_opening) &&
           (double)h->state.spent_ms <=
               fmax(HUNT_OPENING_SHARE * (double)h->state.budget_ms,
                    HUNT_OPENING_MIN_MS);
}

/* Names the source of the draft, which may be NULL, and returns it. */
static struct draft *
turns_from(const char *source, struct draft *draft)
{
    if (draft != NULL)
        draft->source = source;
    return draft;
}

static struct draft *
turns_next_retry(struct hunt *h)
{
    struct draft *draft = NULL;

    while (draft == NULL && h->retries.count > 0) {
        CLEANUP_DRAFT struct draft *old = drafts_shift(&h->retries);

        draft = swarm_adopt(&h->swarm, old);
    }
    return draft;
}

/* Returns the first workload that has had no trial without faults, or NULL. */
static const char *
turns_find_uncontrolled(const struct hunt *h)
{
    const struct pair_value *none =
        pair_table_find(&h->state.pairs, PAIR_FAULT, PAIR_NO_FAULT);

    for (enum pair_state state = PAIR_UNTRIED; state < PAIR_COVERED; state++) {
        FOR_EACH (family, h->swarm.families) {
            const struct pair_value *v =
                pair_table_find(&h->state.pairs, PAIR_WORKLOAD, family);

            if (pair_get(none, v) == state &&
                pairs_tries(&h->swarm, none, v) == 0)
                return family;
        }
    }
    return NULL;
}

/* Counts the trials that have had no fault, and the running ones that plan
 * none. A focused trial holds calls even if it injects nothing. */
static int64_t
turns_count_calm(const struct hunt *h)
{
    int64_t count = -h->focus.unfired;

    for (size_t i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];

        count += t->purpose == PURPOSE_SEARCH && t->state == LEDGER_FINISHED &&
                 t->fault_count == 0;
    }
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        count += draft != NULL && json_array_size(draft_faults(draft)) == 0;
    }
    return count;
}

static struct draft *
turns_next_control(struct hunt *h)
{
    const char *family = h->turns.controls < HUNT_OPENING_CONTROLS
                             ? turns_find_uncontrolled(h)
                             : NULL;

    if (family == NULL &&
        turns_count_calm(h) >= h->state.trial_count / HUNT_CALM_TURN)
        return NULL;
    h->turns.controls++;
    return swarm_draw_control(&h->swarm, family, &h->rng);
}

/* Drawn faults may not crash all nodes for a long time. The first try has all
 * workloads; later ones give one of them the whole load. */
static struct draft *
turns_next_blackout(struct hunt *h)
{
    const struct kind *kind = kinds_strongest_crash(&h->swarm.kinds);
    CLEANUP(exposure_release) struct exposure exposure = {0};

    if (kind == NULL || h->turns.blackouts > VERDICT_EXTENSIONS ||
        h->turns.drafts < h->turns.blackouts * HUNT_BLACKOUT_TURN)
        return NULL;
    for (size_t i = 0; h->turns.blackouts > 0 && i < h->pool.ledger.count; i++)
        exposure_add(&exposure, h->pool.ledger.trials[i], false);
    h->turns.blackouts++;
    return exposure_covers(&exposure, EXPOSURE_DURABILITY, NULL, kind->class)
               ? NULL
               : swarm_draw_blackout(&h->swarm, h->turns.blackouts == 1,
                                     &h->rng);
}

/* Returns whether a trial has tested the promise, or a running one may. */
static bool
turns_has_tried(const struct hunt *h, const struct promise *p)
{
    CLEANUP_FREE char *workload = xasprintf("workload %s", p->workload ?: "");

    for (size_t i = 0; i < h->pool.ledger.count; i++) {
        const struct ledger_trial *t = h->pool.ledger.trials[i];

        if (t->purpose == PURPOSE_SEARCH && t->state == LEDGER_FINISHED &&
            (t->status == STATUS_PASSED || t->status == STATUS_VIOLATION) &&
            promise_is_tested_by(p, t))
            return true;
    }
    FOR_EACH (kind, h->swarm.kinds.all) {
        CLEANUP_FREE char *feature = xasprintf("kind %s", kind->name);

        if (string_is(kind->class, p->class) &&
            counts_get(&h->swarm.running, feature) > 0)
            return true;
    }
    return counts_get(&h->swarm.running, workload) > 0;
}

static struct draft *
turns_next_owed(struct hunt *h, int64_t left_ns)
{
    if ((double)(left_ns / NS_PER_MS) >
        (1 - HUNT_OWED_AFTER_SHARE) * (double)h->state.budget_ms)
        return NULL;
    /* A hunt that cannot pass has better uses for its time. */
    FOR_EACH (finding, h->state.findings)
        if (finding->known == NULL)
            return NULL;
    FOR_EACH (p, h->state.scope) {
        const char *name = p->class ?: p->workload;
        int64_t tries = counts_get(&h->turns.owed, name);
        struct draft *draft;

        if (tries >= HUNT_OWED_TRIES || turns_has_tried(h, p))
            continue;
        counts_add(&h->turns.owed, name, 1);
        draft = swarm_draw_promise(&h->swarm, p, (size_t)tries, &h->rng);
        if (draft != NULL)
            return draft;
    }
    return NULL;
}

static struct draft *
turns_next_upgrade(struct hunt *h)
{
    unsigned paths = h->swarm.upgrade_paths, done = h->turns.upgrades;
    unsigned count = (unsigned)__builtin_popcount(paths);
    unsigned turn = done < count ? HUNT_FIRST_UPGRADE_TURN : HUNT_UPGRADE_TURN;
    bool alone = h->swarm.kinds.enabled.count == 0 && !h->swarm.whole_walk;

    if (count == 0 || (!alone && h->turns.drafts < done * turn))
        return NULL;
    for (unsigned i = done % count; i > 0; i--)
        paths &= paths - 1;
    h->turns.upgrades++;
    return swarm_draw_upgrade(&h->swarm, (unsigned)__builtin_ctz(paths),
                              done >= count, &h->rng);
}

static struct draft *
turns_next_calls(struct hunt *h)
{
    if (h->turns.calls >=
        HUNT_OPENING_CALLS + h->turns.drafts / HUNT_CALLS_TURN)
        return NULL;
    return focus_draw_mixed_in(h, &directed_calls, h->turns.calls++,
                               h->state.budget_ms * NS_PER_MS /
                                   HUNT_CALLS_SHARE);
}

static enum turn
turns_advance(struct hunt *h)
{
    unsigned count = h->turns.searches++;

    if (h->state.options.strategy == HUNT_SWARM)
        return TURN_INDEPENDENT;
    return count < ARRAY_LEN(turns_opening)
               ? turns_opening[count]
               : turns_cycle[count % ARRAY_LEN(turns_cycle)];
}

static struct draft *
turns_next_search(struct hunt *h, int64_t left_ns)
{
    const char *const sources[] = {[SWARM_INDEPENDENT] = "swarm",
                                   [SWARM_LISTED] = directed_sequences.name,
                                   [SWARM_COMPOSED] = "composed"};
    enum turn turn = turns_advance(h);
    enum swarm_sort sort =
        turn >= TURN_AIMED ? SWARM_INDEPENDENT : (enum swarm_sort)turn;
    struct draft *draft = NULL;

    if (turn == TURN_AIMED && h->catalogue.trials >= HUNT_BLIND_TRIALS)
        draft = turns_from("aimed",
                           catalogue_aim(&h->catalogue, &h->swarm, &h->rng));
    if (turn == TURN_PAIR)
        draft = turns_from("pair", hunt_next_pair(h, left_ns));
    if (draft == NULL)
        draft = turns_from(sources[sort], swarm_draw(&h->swarm, sort, &h->rng,
                                                     &h->pool.failure));
    if (draft != NULL)
        draft->searches = true;
    return draft;
}

static double
turns_search_share(const struct hunt *h)
{
    return h->subject.target.node_count == 1 ? HUNT_STANDALONE_SEARCH_SHARE
                                             : HUNT_SEARCH_SHARE;
}

static unsigned
turns_searches_running(const struct hunt *h)
{
    unsigned count = 0;

    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        count += draft != NULL && draft->searches;
    }
    return count;
}

void
hunt_turns_tick(struct hunt *h)
{
    share_tick(&h->turns.share, &h->pool, turns_search_share(h),
               turns_searches_running(h));
}

/* The first recording of a round never waits. */
static bool
turns_search_is_behind(const struct hunt *h)
{
    return h->turns.share.debt < 0 && h->swarm.kinds.enabled.count > 0 &&
           (h->state.crash_states.episodes.count > 0 || focus_is_opening(h)) &&
           h->state.trial_count >= HUNT_SEARCH_AFTER_TRIALS &&
           turns_searches_running(h) <
               share_lanes(&h->turns.share, &h->pool, turns_search_share(h));
}

static struct draft *
turns_next(struct hunt *h, int64_t left_ns)
{
    bool only_walks = h->swarm.whole_walk &&
                      h->swarm.kinds.enabled.count == 0 &&
                      h->swarm.upgrade_paths == 0;
    bool behind = turns_search_is_behind(h);
    struct draft *draft = turns_next_retry(h);

    if (draft == NULL && !only_walks &&
        h->turns.drafts++ % HUNT_CONTROL_TURN == 0)
        draft = turns_from("control", turns_next_control(h));
    if (draft == NULL)
        draft = turns_from("blackout", turns_next_blackout(h));
    if (draft == NULL)
        draft = turns_from(directed_calls.name, turns_next_calls(h));
    if (draft == NULL)
        draft = turns_from(directed_upgrade.name, turns_next_upgrade(h));
    if (draft == NULL)
        draft = turns_from("promise", turns_next_owed(h, left_ns));
    if (draft == NULL && !(behind && focus_is_opening(h)))
        draft = focus_next(h, left_ns);
    if (draft == NULL && focus_is_opening(h) && !only_walks)
        return turns_next_search(h, left_ns);
    if (draft == NULL && !behind)
        draft = turns_from("recording", hunt_next_episode(h, left_ns));
    if (draft == NULL && h->state.options.strategy != HUNT_SWARM &&
        !only_walks && !hunt_is_opening(h))
        draft = turns_from("pair", hunt_next_basic_pair(h, left_ns));
    if (draft == NULL && hunt_walks(h))
        draft = turns_from("walk", hunt_walk_next(h, left_ns));
    return draft != NULL ? draft : turns_next_search(h, left_ns);
}

static bool
turns_fits(const struct hunt *h, const struct draft *draft, int64_t left_ns)
{
    return draft_window_ms(draft) * NS_PER_MS +
               h->swarm.calibration.overhead_ns <=
           left_ns;
}

static void
turns_count_running(struct hunt *h)
{
    counts_release(&h->swarm.running);
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        if (draft != NULL)
            counts_add_all(&h->swarm.running, &draft->features);
    }
}

struct draft *
hunt_next_fitting_draft(struct hunt *h, int64_t left_ns)
{
    turns_count_running(h);
    for (unsigned i = 0; i < HUNT_FIT_TRIES; i++) {
        CLEANUP_DRAFT struct draft *draft = turns_next(h, left_ns);
        CLEANUP(setting_release) struct setting planned = {0};

        if (draft == NULL)
            break;
        planned = pairs_planned(&h->swarm, draft);
        pairs_count_try(&h->swarm, &planned);
        if (turns_fits(h, draft, left_ns))
            return TAKE(draft);
    }
    return NULL;
}
