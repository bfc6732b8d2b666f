/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <limits.h>
#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/rng.h"
#include "base/text/quote.h"
#include "harness/run/default-seed.h"
#include "harness/suites/findings/retest.h"
#include "harness/suites/rows/saved-rows.h"
#include "harness/suites/rows/sharing.h"
#include "harness/suites/tracking/retests.h"

/* Without a budget, the share of a short suite would close nothing. */
#define RETESTS_PLANNED_MIN_NS (40 * 60 * NS_PER_S)
/* A finding that blocks a release gets so many turns for one of the others. */
#define RETESTS_BLOCKING_TURNS 4
/* With fewer runs, a measurement would hardly shorten the retest. */
#define RETESTS_MEASURE_RUNS_MIN 4

struct retesting {
    const struct retests *r;
    struct counts windows; /* of the scenarios that can run, by key */
    uint64_t rotation; /* so that a short night does not always omit the same
                          findings */
};

/* 's' may be NULL. */
static struct retest_counts
retests_count(const struct ledger *l, const struct life *life,
              const struct life_scenario *s)
{
    struct retest_counts c = {0};

    for (size_t i = 0; i < l->count; i++)
        for (size_t k = 0; k < life->scenario_count; k++)
            if (string_is(l->trials[i]->stored, life->scenarios[k].key)) {
                c.started += l->trials[i]->state != LEDGER_INTERRUPTED;
                *(s == &life->scenarios[k] ? &c.running : &c.beside) +=
                    l->trials[i]->state == LEDGER_STARTED;
                c.undecided += l->trials[i]->state == LEDGER_FINISHED &&
                               l->trials[i]->status != STATUS_PASSED &&
                               !ledger_trial_violates(l->trials[i]);
            }
    return c;
}

/* ---- what can run ---- */

static json_t *
retests_load(const struct retests *r, const struct life *life,
             const struct life_scenario *s)
{
    const struct night_source source = r->source(r->ctx);
    CLEANUP_FREE char *system = tracker_find_system(&source, life->system);

    return tracker_load_scenario(r->tracker, s, system);
}

/* A stray may belong to another system that shares the record. */
static void
retests_note_unfit(struct retesting *x, const struct life *life,
                   const struct life_scenario *s)
{
    if (life->stray)
        strings_add(&x->r->tracker->unfit, s->key);
}

/* Returns a knob that the scenario sets and nothing reads any more, or NULL.
 * The run would have the default, and so not be the one that failed. */
static const char *
retests_find_lost_knob(const json_t *scenario)
{
    CLEANUP(scenario_free_p)
    struct scenario *s = scenario_from_json(NULL, scenario, &(struct error){0});
    const char *name;
    json_t *value;

    json_object_foreach (json_get_path(scenario, "system", "knobs"), name,
                         value) {
        CLEANUP_FREE char *use = xasprintf("{%s}", name);

        if (s != NULL && s->system_path != NULL &&
            json_object_get(s->declared_knobs, name) == NULL &&
            strstr(s->text, use) == NULL)
            return name;
    }
    return NULL;
}

/* Returns why the scenario cannot run, or NULL. */
static char *
retests_check(struct retesting *x, const struct life *life,
              const struct life_scenario *s)
{
    json_auto_t *scenario = retests_load(x->r, life, s);
    json_auto_t *suite = json_pack("{s:[{s:O}]}", "runs", "scenario", scenario);
    const char *knob;
    const struct matrix_options o = {.derived = suite,
                                     .window_ns = s->failure->window_ns};
    CLEANUP(matrix_release) struct matrix m = {0};
    struct error err = {0};

    if (suite == NULL)
        return xasprintf(STORE_DIR "/files/%s.yaml is missing or damaged",
                         s->key);
    if (matrix_load(&o, &m, &err) < 0) {
        retests_note_unfit(x, life, s);
        return xasprintf("its scenario no longer loads: %s", err.text);
    }
    if (!string_is(m.rows->provider, TARGET_LOCAL) &&
        !strings_have(x->r->providers, m.rows->provider))
        return xasprintf("it needs --provider %s", m.rows->provider);
    if (m.rows->blocked != NULL) {
        retests_note_unfit(x, life, s);
        return xasprintf("its scenario cannot run: %s", m.rows->blocked);
    }
    if ((knob = retests_find_lost_knob(scenario)) != NULL)
        return xasprintf("the system no longer has its knob '%s'", knob);
    counts_add(&x->windows, s->key, m.rows->window_ns);
    return NULL;
}

/* Notes an obstacle if it cannot. */
static bool
retests_can_run(struct retesting *x, const struct life *life,
                const struct life_scenario *s)
{
    struct tracker *t = x->r->tracker;
    char *obstacle;

    if (DICT_GET(t->obstacles, s->key) != NULL)
        return false;
    if (DICT_GET(x->windows, s->key) != NULL ||
        (obstacle = retests_check(x, life, s)) == NULL)
        return true;
    DICT_PUT(t->obstacles, s->key)->text = obstacle;
    return false;
}

static const struct life_scenario *
retests_scenario(struct retesting *x, const struct life *life)
{
    const struct life_scenario *s;

    while ((s = tracker_scenario(x->r->tracker, life)) != NULL &&
           !retests_can_run(x, life, s))
        continue;
    return s;
}

/* The first retest, and one that is owed, need only fit the budget. */
static bool
retests_has_time(const struct retests *r, int64_t window_ns, bool owed)
{
    const struct pool *p = r->pool;
    int64_t whole_ns = p->budget_ns > 0
                           ? p->budget_ns * p->allowed
                           : MAX(r->planned_ns, RETESTS_PLANNED_MIN_NS);
    int64_t used_ns = 0, next_ns = window_ns + r->overhead_ns;

    for (size_t i = 0; i < p->ledger.count; i++) {
        const struct ledger_trial *t = p->ledger.trials[i];

        if (ledger_trial_is_retest(t))
            used_ns += t->state == LEDGER_FINISHED
                           ? MAX(t->ended_ns - t->started_ns, NS_PER_S)
                           : t->window_ns + r->overhead_ns;
    }
    if (p->budget_ns > 0 &&
        next_ns > MIN(pool_left_ns(p), p->budget_ns / (owed ? 1 : 2)))
        return false;
    if (r->only_found)
        return MAX(used_ns + next_ns, RETESTS_MEASURE_RUNS_MIN * next_ns) <=
               r->planned_ns / 100 * r->percent;
    return owed || used_ns == 0 ||
           used_ns + next_ns <= whole_ns / 100 * r->percent;
}

/* ---- what should run ---- */

static bool
retests_owes(const struct retests *r, const struct life *life,
             struct retest_counts c)
{
    return r->of_release && life->state == TRACKED_FIXED && !life->stray &&
           c.started == c.undecided;
}

static int64_t
retests_window_ns(const struct retesting *x, const struct life *life,
                  const struct life_scenario *s)
{
    return counts_get(&x->windows, s->key) + life_extension_ns(life, s);
}

/* Returns the best scenario if it needs a run, or else another one; or NULL. */
static const struct life_scenario *
retests_find_due(struct retesting *x, const struct life *life)
{
    const struct lives *lives = &x->r->tracker->lives;
    const struct ledger *l = &x->r->pool->ledger;
    const struct life_scenario *best = retests_scenario(x, life);
    struct retest_counts c = retests_count(l, life, best);

    if (best == NULL || retest_is_due(lives, life, best, c, x->r->measures))
        return best;
    if (!retest_may_confirm(lives, life, best, c))
        return NULL;
    for (const struct life_scenario *s = life->scenarios;
         s < life->scenarios + life->scenario_count; s++)
        if (retests_count(l, life, s).running < life_short_checks_missing(s) &&
            retests_can_run(x, life, s))
            return s;
    return NULL;
}

/* Returns the scenario of the finding's next retest, or NULL. */
static const struct life_scenario *
retests_offer(struct retesting *x, const struct life *life,
              struct retest_counts c)
{
    struct tracker *t = x->r->tracker;
    const struct life_night *tonight = &life->nights[t->lives.place];
    unsigned ended = c.started - c.running - c.beside;
    unsigned counted =
        MIN((unsigned)(tonight->failed + tonight->passed), ended);
    const struct life_scenario *s =
        ((x->r->only_blocking || life->stray) && life->state > TRACKED_OPEN) ||
                (x->r->only_tested && tonight->failed + tonight->passed == 0) ||
                (x->r->only_found && tonight->failed == 0)
            ? NULL
            : retests_find_due(x, life);

    if (s == NULL)
        return NULL;
    if (fix_is_untestable(counted, ended - counted)) {
        for (; s != NULL; s = tracker_scenario(t, life))
            DICT_PUT(t->obstacles, s->key)->text =
                xstrdup("its runs lack a verdict or their faults, cannot reach "
                        "the bug, have another "
                        "finding, or do too little on this starved host");
        return NULL;
    }
    return retests_has_time(x->r, retests_window_ns(x, life, s),
                            retests_owes(x->r, life, c) || x->r->only_tested ||
                                (retest_exceeds_share(life) &&
                                 x->r->of_release && !x->r->only_blocking))
               ? s
               : NULL;
}

/* A run cannot tell this finding from another one, which would then hide it. */
static bool
retests_may_end_early(const struct retests *r)
{
    size_t unfixed = 0;

    FOR_EACH (life, r->tracker->lives)
        unfixed += life->state != TRACKED_FIXED;
    return unfixed <= 1 && r->source(r->ctx).known->count == 0;
}

/* The first run on a new build has the seed that failed. On a build with the
 * bug, that would inflate the rate. */
static bool
retests_launch(const struct retesting *x, const struct life *life,
               const struct life_scenario *s)
{
    const struct retests *r = x->r;
    struct retest_counts c = retests_count(&r->pool->ledger, life, s);
    bool fixed = life->state == TRACKED_FIXED;
    bool same_seed =
        fixed ? c.started == 0
              : !life->build_failed && !s->replayed && c.running == 0;
    json_auto_t *scenario = retests_load(r, life, s);
    const json_t *provider = json_object_get(scenario, "provider");
    bool local = json_string_is(json_object_get(provider, "name") ?: provider,
                                TARGET_LOCAL);
    struct buf line = {.max = SIZE_MAX / 2};

    if (life_extension_ns(life, s) > 0)
        json_object_del(scenario, SCENARIO_PACED_KEY);
    if (c.started == 0) {
        buf_printf(&line, "%s the %s finding %s",
                   r->only_found ? "measuring" : "retesting",
                   tracked_state_names[life->state],
                   life->stray ? "of another branch or name, " : "");
        text_plain(&line, life->signatures.items[0],
                   strlen(life->signatures.items[0]));
        buf_puts(&line, "\n");
        gate_live_say(r->live, buf_take(&line));
    }
    return pool_start(
               r->pool,
               &(struct job){
                   .purpose = fixed ? PURPOSE_REGRESSION : PURPOSE_RETEST,
                   .source = life->stray ? NIGHT_RECHECK : "retest",
                   .stored = s->key,
                   .definition = scenario,
                   .output = r->output,
                   .seed = same_seed ? s->failure->seed : NULL,
                   .end_on_violation = retests_may_end_early(r),
                   .window_ns = retests_window_ns(x, life, s),
                   .target = {.uri = local ? NULL : r->uri,
                              .knobs = r->tracker->lives.now->knobs}}) != NULL;
}

static bool
retests_start(void *ctx)
{
    struct retesting *x = ctx;
    const struct lives *lives = &x->r->tracker->lives;
    const struct life_scenario *scenario = NULL;
    const struct life *next = NULL;
    unsigned least = UINT_MAX;

    for (size_t i = 0; i < lives->count; i++) {
        const struct life *life =
            lives->items[(x->rotation + i) % lives->count];
        struct retest_counts c = retests_count(&x->r->pool->ledger, life, NULL);
        unsigned turn = life->state <= TRACKED_OPEN
                            ? c.started
                            : c.started * RETESTS_BLOCKING_TURNS + 1;
        const struct life_scenario *s =
            turn < least ? retests_offer(x, life, c) : NULL;

        if (s != NULL) {
            least = turn;
            next = life;
            scenario = s;
        }
    }
    /* A retest gets new machines, so those of the calibration go first. */
    return next != NULL && !pool_retire_idle(x->r->pool) &&
           retests_launch(x, next, scenario);
}

static void
retests_finished(void *ctx, const struct lane *l,
                 const struct manifest *manifest)
{
    const struct retesting *x = ctx;

    (void)manifest;
    x->r->finished(x->r->ctx, l);
}

static void
retests_tick(void *ctx)
{
    const struct retesting *x = ctx;

    gate_live_draw(x->r->live, x->r->pool,
                   x->r->only_found ? "measuring findings"
                                    : "retesting findings");
}

unsigned
retests_run(const struct retests *r)
{
    static const struct pool_ops ops = {.start = retests_start,
                                        .finished = retests_finished,
                                        .tick = retests_tick,
                                        .keeps_idle = true};
    const char *(*label)(const void *) = r->live->label;
    struct retesting x = {.r = r};
    unsigned left_out = 0;

    if (r->tracker->lives.count == 0)
        return 0;
    x.rotation = default_seed("retests");
    r->live->label = NULL;
    pool_run(r->pool, &ops, &x);
    r->live->label = label;
    FOR_EACH (life, r->tracker->lives)
        left_out += retests_owes(r, life,
                                 retests_count(&r->pool->ledger, life, NULL)) &&
                    retests_scenario(&x, life) != NULL;
    counts_release(&x.windows);
    return left_out;
}

/* ---- an estimate ---- */

/* Returns the latest gate or hunt of the system, or NULL. */
static const struct night *
retests_find_last_night(const struct night_store *store, const char *system)
{
    const struct night *last = NULL;

    FOR_EACH (stored, store->nights)
        if (stored->night->kind != NIGHT_SAMPLE &&
            strings_have(&stored->night->systems, system) &&
            (last == NULL || stored->night->started_s >= last->started_s))
            last = stored->night;
    return last;
}

int64_t
retests_estimate_ns(const char *output, const struct gate_state *state)
{
    CLEANUP(night_store_release) struct night_store store = {0};
    CLEANUP(known_release) struct known known = {0};
    CLEANUP(lives_release) struct lives lives = {0};
    int64_t needed_ns = 0;
    const struct night *last;

    if (state->rows.count == 0 ||
        !suite_retests(state->plan.suite, state->plan.scope.release))
        return 0;
    night_store_read(&store, output);
    if ((last = retests_find_last_night(&store,
                                        state->rows.items[0]->system)) == NULL)
        return 0;
    tracker_decide_stored(&store, last, &known, &lives);
    FOR_EACH (life, lives)
        if (life->state <= TRACKED_OPEN)
            needed_ns += life_retest_seconds(life) * NS_PER_S;
    return MIN(needed_ns,
               MAX(sharing_sum_windows(state), RETESTS_PLANNED_MIN_NS) / 100 *
                   RETESTS_PERCENT);
}
