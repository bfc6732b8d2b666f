/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/tracking/leftovers.h"
#include "harness/suites/tracking/next-steps.h"
#include "harness/suites/tracking/recipe.h"
#include "harness/suites/tracking/sample.h"

/* A shrink gets so many times what the failed run took; its own runs are
 * shorter. What it could still remove after that saves a bisection little. */
#define NEXT_SHRINK_RUNS 3
#define NEXT_SHRINK_MINUTES_MIN 5
/* If a failure takes longer to repeat, a shrink pays before the other steps. */
#define NEXT_FAILURE_SECONDS_MAX 90

static void
next_put(struct buf *out, const char *option, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(out, "%s ", option);
    text_shell_word(out, value);
}

/* Takes the options. Returns the command as text. */
static char *
next_add(const struct night_source *source, struct tracked_finding *f,
         enum tracked_action action, const char *program, const char *file,
         struct buf *options)
{
    struct tracked_step *step = LIST_NEW(f->steps);

    *step = (struct tracked_step){.action = action,
                                  .program = xstrdup(program),
                                  .file = path_between(source->dir, file),
                                  .options = xstrdup(buf_text(options))};
    buf_release(options);
    return tracked_command(f, step, source->dir);
}

/* Returns the bundle of its shortest failure in the ledger, or NULL. */
static const char *
next_find_bundle(const struct night_source *source, const struct life *life,
                 struct arena *a, int64_t *ret_lasted_ns)
{
    const struct ledger_trial *best = NULL;
    const char *found = NULL;

    FOR_EACH (failure, life->failures) {
        const struct ledger_trial *t =
            ledger_find(source->ledger, failure->runs->trial.record->id);
        const char *bundle =
            t == NULL ? NULL : leftovers_locate(source->dir, t->bundle, a);

        if (bundle != NULL && path_exists(bundle) &&
            (best == NULL || t->window_ns < best->window_ns)) {
            best = t;
            found = bundle;
            *ret_lasted_ns = t->ended_ns - t->started_ns;
        }
    }
    return found;
}

static void
next_add_shrink(const struct night_source *source, const struct life *life,
                struct tracked_finding *f)
{
    CLEANUP(arena_release) struct arena a = {0};
    int64_t lasted_ns = 0;
    const char *bundle = next_find_bundle(source, life, &a, &lasted_ns);
    struct buf options = {.max = SIZE_MAX / 2};

    if (bundle == NULL || source->gate == NULL)
        return;
    buf_printf(&options, " --time %dm",
               (int)MAX(NEXT_SHRINK_RUNS * lasted_ns / (60 * NS_PER_S),
                        NEXT_SHRINK_MINUTES_MIN));
    f->shrink =
        next_add(source, f, TRACKED_SHRINK, "ordeal shrink", bundle, &options);
}

static void
next_add_bisect(const struct night_source *source, const struct recipe *recipe,
                struct tracked_finding *f)
{
    struct buf options = {.max = SIZE_MAX / 2};
    CLEANUP_FREE char *good = NULL, *bad = NULL;

    if (f->signatures.count == 1)
        next_put(&options, " --signature", f->signature);
    if (f->good_commit != NULL)
        good = xasprintf("%.*s", NIGHT_COMMIT_LEN, f->good_commit);
    bad = xasprintf("%.*s", NIGHT_COMMIT_LEN, f->bad_commit);
    next_put(&options, " --good", good);
    next_put(&options, " --bad", bad);
    if (recipe->command == NULL)
        f->unbuilt = recipe_find_untracked(recipe);
    f->bisect = next_add(source, f, TRACKED_BISECT, "ordeal bisect",
                         f->scenario, &options);
}

/* Without the build, it would test the program from before the fix. */
static void
next_add_retest(const struct tracker *t, const struct night_source *source,
                const struct recipe *recipe, struct tracked_finding *f)
{
    CLEANUP(buf_release) struct buf program = {.max = SIZE_MAX / 2};
    struct buf options = {.max = SIZE_MAX / 2};
    const char *name;
    json_t *value;

    if (recipe->command != NULL) {
        recipe_put(&program, recipe, ".");
        buf_puts(&program, " && ");
    }
    buf_puts(&program, "ordeal gate");
    json_object_foreach (t->lives.now->knobs, name, value) {
        CLEANUP_FREE char *json = json_dumps(value, JSON_ENCODE_ANY);
        CLEANUP_FREE char *choice =
            xasprintf("%s=%s", name, json_string_value(value) ?: json);

        next_put(&options, " --knob", choice);
    }
    if (source->gate != NULL && source->known->count > 0 &&
        source->gate->plan.known_file != NULL) {
        CLEANUP_FREE char *near = path_from(".", source->gate->plan.known_file);

        next_put(&options, " --known", near);
    }
    f->retest = next_add(source, f, TRACKED_RETEST, buf_text(&program),
                         f->scenario, &options);
}

void
next_steps_set(const struct tracker *t, const struct night_source *source,
               const struct life *life, bool is_local,
               struct tracked_finding *f)
{
    const struct life_scenario *best = life->scenarios;
    int64_t run_s = life_run_seconds(best);
    bool bisects =
        f->bad_commit != NULL &&
        (source->sample == NULL || source->sample->kind != SAMPLE_BISECT);
    /* A bisection measures the failure rate too. */
    bool shrinks_first = run_s * best->rate.runs / best->rate.failed >
                             NEXT_FAILURE_SECONDS_MAX ||
                         (!bisects && life_best_rate(best).failed == 1);
    CLEANUP_FREE char *system = NULL;
    CLEANUP(recipe_release) struct recipe recipe = {0};

    if (!tracked_blocks(f) || f->scenario == NULL || f->stray)
        return;
    system = tracker_find_system(source, f->system);
    recipe = recipe_of(system, NULL);
    f->output = path_between(source->dir, t->output);
    /* The first run has the gate to itself. */
    f->retest_here_s =
        is_local ? MIN(run_s + f->retest_s / lanes_auto_guess(), f->retest_s)
                 : f->retest_s;
    if (shrinks_first)
        next_add_shrink(source, life, f);
    if (bisects)
        next_add_bisect(source, &recipe, f);
    next_add_retest(t, source, &recipe, f);
    if (!shrinks_first)
        next_add_shrink(source, life, f);
}
