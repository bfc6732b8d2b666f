/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state sweeps of a hunt (harness/suites/crash-states/state-sweep.h).
 *
 * A round records each episode of the crash walk once, without crashes. Those
 * recordings, and the ones of all other trials without a finding, are swept in
 * short trials, the most novel first. All share one memory of what was tried.
 * The first round has small knob values, the second the defaults, and later
 * ones draw their settings. The parts of a hunt begin with different episodes.
 */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "harness/suites/hunt/sources/source.h"

/* After so long, a more novel recording may be waiting. */
#define SWEEPS_TRIAL_NS (30 * NS_PER_S)
/* A sweep begins with a control, so a slow system gets the time of so many
 * empty trials. */
#define SWEEPS_TRIAL_OVERHEADS 4
/* Episodes count operations, and need some in flight when a fault begins. */
#define SWEEPS_RATE_MIN 50
#define SWEEPS_PER_RECORDING_MAX 8
/* Less novel states, and the recordings of other trials, wait until no further
 * episode of the round can begin. */
#define SWEEPS_EARLY_NOVELTY 2
/* So many recordings in a row that cannot be swept end the sweeps. */
#define SWEEPS_SKIP_STREAK_MAX 4

bool
hunt_sweeps_states(const struct hunt *h)
{
    return h->records_disks && h->state.options.strategy != HUNT_SWARM &&
           h->sweeps.skip_streak < SWEEPS_SKIP_STREAK_MAX &&
           (strings_have(&h->swarm.kinds.enabled, "kill") ||
            strings_have(&h->swarm.kinds.enabled, "power-cut"));
}

void
hunt_skip_recording(struct hunt *h, const char *problem)
{
    h->sweeps.skip_streak++;
    h->state.crash_states.skipped++;
    string_set(&h->state.crash_states.problem, problem);
}

bool
hunt_sweeps_come_first(const struct hunt *h)
{
    if (!hunt_sweeps_states(h) || h->state.crash_states.round > 0)
        return false;
    FOR_EACH (r, h->state.crash_states.recordings)
        if (r->of_episode && r->novelty >= SWEEPS_EARLY_NOVELTY)
            return true;
    return !h->sweeps.all_begun || source_running(h, &source_sweeps).drafts > 0;
}

/* Returns the time for sweeps. The last state may need the whole cluster. */
static int64_t
sweeps_left_ns(const struct hunt *h, int64_t left_ns)
{
    return left_ns - 2 * h->swarm.calibration.overhead_ns;
}

/* ---- episodes ---- */

/* Returns the longest window that leaves as much time for its sweep. */
static int64_t
sweeps_episode_max_ms(const struct hunt *h, int64_t left_ns)
{
    return sweeps_left_ns(h, left_ns - h->swarm.calibration.overhead_ns) / 2 /
           NS_PER_MS;
}

/* Notes the next episode as begun. Only those with 'each_knob' come again for
 * the knobs after the first. */
static const struct episode *
sweeps_begin_episode(struct hunt *h, const struct episodes *all, size_t knob)
{
    const struct part *part = &h->state.part;
    size_t first = part->count < 2 ? 0
                                   : all->count * (size_t)(part->index - 1) /
                                         (size_t)part->count;

    for (size_t i = 0; i < all->count; i++) {
        const struct episode *e = all->items[(first + i) % all->count];
        CLEANUP_FREE char *again = xasprintf("%s, knob %zu", e->name, knob + 1);

        if (!e->opt_in && !e->follow_up && (knob == 0 || e->each_knob) &&
            strings_add(&h->state.crash_states.episodes,
                        knob == 0 ? e->name : again))
            return e;
    }
    return NULL;
}

static void
sweeps_end_round_if_done(struct hunt *h)
{
    struct hunt_crash_states *s = &h->state.crash_states;

    FOR_EACH (r, s->recordings)
        if (r->of_episode)
            return;
    if (!h->sweeps.all_begun || source_running(h, &source_sweeps).drafts > 0)
        return;
    s->round++;
    strings_release(&s->episodes);
    h->sweeps.all_begun = false;
}

static struct draft *
sweeps_next_episode(struct hunt *h, void *state, const struct source_turn *turn)
{
    int64_t max_ms = sweeps_episode_max_ms(h, turn->left_ns);
    struct hunt_crash_states *s = &h->state.crash_states;
    CLEANUP(episodes_release) struct episodes all = {0};
    CLEANUP_DRAFT struct draft *draft = NULL;
    const struct episode *episode;
    struct walk_spec spec;
    size_t knob = 0;
    json_t *rate;

    if (!hunt_sweeps_states(h) || max_ms < HUNT_EPISODE_MIN_MS)
        return NULL;
    sweeps_end_round_if_done(h);
    draft = swarm_draw_walk(&h->swarm, s->round > 1, &h->rng);
    spec = hunt_walk_spec(h, draft);
    spec.no_crashes = true;
    episodes_load(&all, &spec);
    do
        episode = sweeps_begin_episode(h, &all, knob);
    while (episode == NULL && s->round == 0 && ++knob < draft->choices.count);
    h->sweeps.all_begun = episode == NULL;
    if (episode == NULL)
        return NULL;
    if (!hunt_may_crash(h, draft, "kill") &&
        !hunt_may_crash(h, draft, "power-cut"))
        return NULL;
    if (s->round == 0 && episode->each_knob)
        swarm_shrink_one_knob(&h->swarm, draft, knob);
    hunt_plan_episode(h, draft, &spec, episode,
                      s->round == 0 && !episode->each_knob, max_ms);
    rate = json_object_get(draft_workload(draft), "rate");
    if (json_integer_value(rate) > 0)
        json_object_set_new(
            draft_workload(draft), "rate",
            json_integer(MAX(json_integer_value(rate), SWEEPS_RATE_MIN)));
    draft->of_walk = true;
    return TAKE(draft);
}

/* ---- sweeps ---- */

static bool
sweeps_start(struct hunt *h, struct hunt_recording *r, int64_t novelty_min,
             int64_t budget_ns)
{
    const struct state_sweep sweep = {.kills = r->kills,
                                      .power_cuts = r->power_cuts,
                                      .round = h->state.crash_states.round,
                                      .features = h->sweeps.memory.features,
                                      .symptoms = h->sweeps.memory.symptoms,
                                      .novelty_min = novelty_min,
                                      .novelty = r->novelty};
    CLEANUP_FREE char *dir = hunt_recording_dir(h, r);
    json_auto_t *words = json_pack("[s, s, o]", "--sweep", "--time",
                                   sketch_duration(budget_ns / NS_PER_MS));
    const struct job job = {.purpose = PURPOSE_STATES,
                            .scenario = dir,
                            .output = h->pool.dir,
                            .options = words};
    const struct lane *l = NULL;

    if (state_sweep_save(&sweep, dir, &(struct error){0}) == 0)
        l = pool_start(&h->pool, &job);
    if (l == NULL) {
        r->novelty = 0;
        return false;
    }
    r->trial = xstrdup(l->trial->id);
    r->sweeps++;
    hunt_save(h);
    return true;
}

static bool
sweeps_start_best(struct hunt *h, void *state)
{
    int64_t left_ns = sweeps_left_ns(h, pool_left_ns(&h->pool));
    bool all_begun =
        h->sweeps.all_begun ||
        sweeps_episode_max_ms(h, pool_left_ns(&h->pool)) < HUNT_EPISODE_MIN_MS;
    int64_t novelty_min = all_begun ? 1 : SWEEPS_EARLY_NOVELTY;
    int64_t trial_ns =
        MAX(SWEEPS_TRIAL_NS,
            SWEEPS_TRIAL_OVERHEADS * h->swarm.calibration.overhead_ns);
    struct hunt_recording *best = NULL;

    /* Sweeps side by side try the same features, and each fills a CPU. */
    if (!hunt_sweeps_states(h) || left_ns < NS_PER_S ||
        source_running(h, &source_sweeps).jobs >=
            MAX(1, floor(source_lanes(h, &source_sweeps) / 2)))
        return false;
    FOR_EACH (r, h->state.crash_states.recordings)
        if (r->trial == NULL && (r->of_episode || all_begun) &&
            r->novelty >= (best == NULL ? novelty_min : best->novelty + 1))
            best = r;
    /* An episode is wasted if the hunt ends before its first sweep. So the debt
     * delays the next episode instead. */
    return best != NULL &&
           source_has_lane(h, &source_sweeps,
                           best->of_episode && best->sweeps == 0) &&
           sweeps_start(h, best, novelty_min, MIN(left_ns, trial_ns));
}

static void
sweeps_remember(struct counts *all, const struct counts *more)
{
    FOR_EACH (row, *more) {
        struct named_count *own = DICT_PUT(*all, row->name);

        own->value = MAX(own->value, row->value);
    }
}

static void
sweeps_count(struct hunt *h, struct hunt_recording *r,
             const struct ledger_trial *t)
{
    CLEANUP(state_sweep_release) struct state_sweep sweep = {0};
    CLEANUP_FREE char *dir = hunt_recording_dir(h, r);
    bool broke =
        t->state == LEDGER_FINISHED && t->bundle == NULL && t->reason_count > 0;

    schema_load_file(&state_sweep_schema, dir, STATE_SWEEP_FILE, &sweep);
    crash_tally_join(&h->state.crash_states.tally, &sweep.tally);
    if (broke)
        hunt_skip_recording(h, sweep.problem ?: t->reasons[0].text);
    else if (sweep.tally.tried > 0)
        h->sweeps.skip_streak = 0;
    if (sweep.tally.tried > 0) {
        sweeps_remember(&h->sweeps.memory.features, &sweep.features);
        sweeps_remember(&h->sweeps.memory.symptoms, &sweep.symptoms);
        /* Without the file, a resumed hunt only tries some states again. */
        state_sweep_save(&h->sweeps.memory, h->pool.dir, &(struct error){0});
    }
    r->novelty =
        broke || r->sweeps >= SWEEPS_PER_RECORDING_MAX ? 0 : sweep.novelty;
    free(TAKE(r->trial));
}

/* On a full disk, the exit status may be all that the sweep can report. */
void
hunt_check_sweep(struct hunt *h, const struct lane *l)
{
    CLEANUP_FREE char *last = NULL;
    struct error err = {0};

    if (l->trial->purpose != PURPOSE_STATES || !WIFEXITED(l->wait_status) ||
        WEXITSTATUS(l->wait_status) != run_status_exit(STATUS_VIOLATION))
        return;
    last = lane_last_message(l);
    error_set(&err, ERROR_ENVIRONMENT,
              "a crash state fails, but has no bundle: %.400s",
              last ?: "is the disk full?");
    pool_fail(&h->pool, &err);
}

/* ---- the source ---- */

static void
sweeps_ended(struct hunt *h, void *state, const struct ledger_trial *t,
             const struct draft *draft)
{
    FOR_EACH (r, h->state.crash_states.recordings)
        if (string_is(r->trial, t->id))
            sweeps_count(h, r, t);
}

static bool
sweeps_learn(struct hunt *h, void *state, const struct hunt_trial *t)
{
    hunt_add_recording(h, t);
    return false;
}

static void
sweeps_join(struct hunt *all, void *state, const struct source_part *p)
{
    const struct hunt_crash_states *own = &p->state->crash_states;
    struct hunt_crash_states *s = &all->state.crash_states;

    crash_tally_join(&s->tally, &own->tally);
    s->enabled |= own->enabled;
    s->skipped += own->skipped;
    if (own->problem != NULL)
        string_set(&s->problem, own->problem);
}

static void
sweeps_open(struct hunt *h, void *state)
{
    h->state.crash_states.enabled |= hunt_sweeps_states(h);
    schema_load_file(&state_sweep_schema, h->pool.dir, STATE_SWEEP_FILE,
                     &h->sweeps.memory);
}

static void
sweeps_release(struct hunt *h, void *state)
{
    state_sweep_release(&h->sweeps.memory);
}

const struct source source_sweeps = {
    .name = "recording",
    .next = sweeps_next_episode,
    .learn = sweeps_learn,
    .ended = sweeps_ended,
    .join = sweeps_join,
    .start = sweeps_start_best,
    .job_purpose = PURPOSE_STATES,
    .open = sweeps_open,
    .release = sweeps_release,
};
