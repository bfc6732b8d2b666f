/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/output.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "harness/suites/tracking/leftovers.h"
#include "harness/suites/tracking/next-steps.h"
#include "harness/suites/tracking/sample.h"

/* A shrink gets so many times what the failed run took; its own runs are
 * shorter. What it could still remove after that saves a bisection little. */
#define NEXT_SHRINK_RUNS 3
#define NEXT_SHRINK_MINUTES_MIN 5

static void
next_put(struct buf *out, const char *option, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(out, "%s ", option);
    text_shell_word(out, value);
}

static void
next_put_path(struct buf *out, const char *option, const char *path)
{
    CLEANUP_FREE char *near = path_from(".", path);

    next_put(out, option, near);
}

/* Evidence counts only in the output directory that has the record. */
static struct buf
next_begin(const struct tracker *t, const char *command, const char *operand)
{
    CLEANUP_FREE char *usual = realpath(output_directory(NULL), NULL);
    CLEANUP_FREE char *own = realpath(t->output, NULL);
    struct buf out = {.max = SIZE_MAX / 2};

    buf_printf(&out, "ordeal %s", command);
    next_put_path(&out, "", operand);
    if (!string_is(usual, own))
        next_put_path(&out, " --output", t->output);
    return out;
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

static char *
next_shrink(const struct tracker *t, const struct night_source *source,
            const struct life *life)
{
    CLEANUP(arena_release) struct arena a = {0};
    int64_t lasted_ns = 0;
    const char *bundle = next_find_bundle(source, life, &a, &lasted_ns);
    struct buf out;

    if (bundle == NULL || source->gate == NULL)
        return NULL;
    out = next_begin(t, "shrink", bundle);
    buf_printf(&out, " --time %dm",
               (int)MAX(NEXT_SHRINK_RUNS * lasted_ns / (60 * NS_PER_S),
                        NEXT_SHRINK_MINUTES_MIN));
    return buf_take(&out);
}

static char *
next_bisect(const struct tracker *t, const struct tracked_finding *f)
{
    struct buf out = next_begin(t, "bisect", f->scenario);
    CLEANUP_FREE char *good = NULL, *bad = NULL;

    if (f->signatures.count == 1)
        next_put(&out, " --signature", f->signature);
    if (f->good_commit != NULL)
        good = xasprintf("%.*s", NIGHT_COMMIT_LEN, f->good_commit);
    bad = xasprintf("%.*s", NIGHT_COMMIT_LEN, f->bad_commit);
    next_put(&out, " --good", good);
    next_put(&out, " --bad", bad);
    return buf_take(&out);
}

static char *
next_retest(const struct tracker *t, const struct night_source *source,
            const struct tracked_finding *f)
{
    struct buf out = next_begin(t, "gate", f->scenario);
    const char *name;
    json_t *value;

    json_object_foreach (t->lives.now->knobs, name, value) {
        CLEANUP_FREE char *json = json_dumps(value, JSON_ENCODE_ANY);
        CLEANUP_FREE char *choice =
            xasprintf("%s=%s", name, json_string_value(value) ?: json);

        next_put(&out, " --knob", choice);
    }
    if (source->gate != NULL && source->known->count > 0 &&
        source->gate->plan.known_file != NULL)
        next_put_path(&out, " --known", source->gate->plan.known_file);
    return buf_take(&out);
}

void
next_steps_set(const struct tracker *t, const struct night_source *source,
               const struct life *life, struct tracked_finding *f)
{
    bool bisected =
        source->sample != NULL && source->sample->kind == SAMPLE_BISECT;

    if (!tracked_blocks(f) || f->scenario == NULL || f->stray)
        return;
    f->shrink = next_shrink(t, source, life);
    if (f->bad_commit != NULL && !bisected)
        f->bisect = next_bisect(t, f);
    f->retest = next_retest(t, source, f);
}
