/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/compare.h"
#include "harness/suites/hunt/sources/table.h"
#include "harness/suites/hunt/walk-progress.h"

static void
walk_learn_point(struct walk_point *point, const struct bundle_point *seen,
                 int64_t round, const char *suffix)
{
    CLEANUP_FREE char *pair = xasprintf("%s%s", seen->pair ?: "", suffix);

    string_set(&point->operation, seen->operation);
    if (seen->pair != NULL)
        string_set(&point->pair, pair);
    if (seen->node == NULL)
        return;
    point->round = MAX(point->round, round + 1);
    point->failed |= string_is(seen->result, "failed");
    if (string_is(seen->result, "survived") ||
        string_is(seen->result, "partial")) {
        point->survived = true;
        point->earlier = false;
    }
}

unsigned
walk_learn(struct walk_progress *w, struct draft *draft,
           const struct trial_bundle *b)
{
    size_t before = w->points.count;
    const char *suffix =
        draft != NULL && draft->origin == &source_focus ? WALK_FOCUSED : "";

    FOR_EACH (seen, b->points) {
        CLEANUP_FREE char *name = xasprintf("%s%s", seen->name, suffix);
        struct walk_point *point =
            DICT_PUT_UP_TO(w->points, name, WALK_POINTS_MAX);

        if (point != NULL)
            walk_learn_point(point, seen, draft == NULL ? 0 : draft->round,
                             suffix);
        if (draft != NULL && string_is(seen->result, "failed"))
            string_set(&draft->failed_point, seen->name);
    }
    if (draft != NULL && draft->leg != NULL && draft->round == w->at.round) {
        struct walk_leg *leg = DICT_PUT(w->at.legs, draft->leg);
        const struct named_text *end = DICT_GET(b->episodes, draft->episode);

        leg->tries++;
        leg->done |= end != NULL && (string_is(end->text, "finished") ||
                                     string_is(end->text, "not injected"));
        leg->fruitful |= w->points.count > before;
    }
    return (unsigned)(w->points.count - before);
}

static char *
walk_part_name(const struct part *part)
{
    return xasprintf("%d/%d", part->index, part->count);
}

static void
walk_copy_position(struct walk_position *to, const struct walk_position *from)
{
    to->round = from->round;
    dict_release(&to->legs.dict);
    FOR_EACH (leg, from->legs) {
        struct walk_leg *copy = DICT_PUT(to->legs, leg->name);

        *copy =
            (struct walk_leg){copy->name, leg->tries, leg->done, leg->fruitful};
    }
}

void
walk_inherit(struct walk_progress *w, const struct part *part)
{
    CLEANUP_FREE char *name = walk_part_name(part);
    const struct walk_position *own = DICT_GET(w->of_parts, name);

    if (own != NULL)
        walk_copy_position(&w->at, own);
    FOR_EACH (position, w->of_parts)
        dict_release(&position->legs.dict);
    dict_release(&w->of_parts.dict);
    FOR_EACH (point, w->points) {
        /* This build may have the fix. */
        if (point->failed)
            *point = (struct walk_point){.name = point->name,
                                         .operation = point->operation,
                                         .pair = point->pair};
        point->earlier = true;
    }
}

COMPARATOR(walk_compare_progress, struct walk_point,
           ASC(failed) || ASC(round) || DESC(earlier));

static void
walk_join_point(struct walk_progress *w, const struct walk_point *other)
{
    bool unseen = DICT_GET(w->points, other->name) == NULL;
    struct walk_point *point =
        DICT_PUT_UP_TO(w->points, other->name, WALK_POINTS_MAX);

    if (point == NULL || (!unseen && walk_compare_progress(other, point) <= 0))
        return;
    string_set(&point->operation, other->operation);
    string_set(&point->pair, other->pair);
    point->round = other->round;
    point->survived = other->survived;
    point->failed = other->failed;
    point->earlier = other->earlier;
}

/* A leg has come as far as in the slower of the two. */
static void
walk_join_legs(struct walk_position *at, const struct walk_position *other)
{
    static const struct walk_leg untried;

    FOR_EACH (leg, at->legs) {
        const struct walk_leg *theirs = DICT_GET(other->legs, leg->name);

        if (theirs == NULL)
            theirs = &untried;
        leg->tries = MIN(leg->tries, theirs->tries);
        leg->done &= theirs->done;
        leg->fruitful |= theirs->fruitful;
    }
}

void
walk_join(struct walk_progress *w, const struct walk_progress *other,
          const struct part *part)
{
    CLEANUP_FREE char *name = walk_part_name(part);

    if (w->of_parts.count == 0 || other->at.round < w->at.round)
        walk_copy_position(&w->at, &other->at);
    else if (other->at.round == w->at.round)
        walk_join_legs(&w->at, &other->at);
    if (DICT_GET(w->of_parts, name) == NULL)
        walk_copy_position(DICT_PUT(w->of_parts, name), &other->at);
    FOR_EACH (point, other->points)
        walk_join_point(w, point);
}

/* A point's name is "EPISODE: OPERATION". */
static void
walk_count_in_episode(struct walk_summary *sums, const struct walk_point *point,
                      bool survived)
{
    CLEANUP_FREE char *name =
        xasprintf("%.*s", (int)strcspn(point->name, ":"), point->name);
    struct episode_summary *episode = DICT_PUT(sums->episodes, name);

    if (point->failed)
        episode->failed++;
    else if (survived && point->earlier)
        episode->earlier++;
    else if (survived)
        episode->survived++;
    else if (point->round > 0)
        episode->undecided++;
    else
        episode->unvisited++;
}

static bool
walk_has_survived(const struct walk_point *point)
{
    return point != NULL && point->survived && !point->failed;
}

void
walk_summarize(const struct walk_progress *w, struct walk_summary *sums)
{
    CLEANUP(counts_release) struct counts both = {0};

    /* The two outcomes of an operation may come from different trials. */
    FOR_EACH (point, w->points)
        if (point->pair != NULL && !string_is(point->pair, point->name) &&
            walk_has_survived(point) &&
            walk_has_survived(DICT_GET(w->points, point->pair)))
            counts_add(&both, point->pair, 1);
    strings_release(&sums->failed);
    dict_release(&sums->episodes.dict);
    *sums = (struct walk_summary){.round = w->at.round + 1};
    FOR_EACH (point, w->points) {
        bool survived =
            walk_has_survived(point) &&
            (point->pair == NULL || counts_get(&both, point->pair) > 0);

        walk_count_in_episode(sums, point, survived);
        sums->seen++;
        sums->visited += point->round > 0;
        sums->survived += survived;
        sums->partial += walk_has_survived(point) && !survived;
        sums->earlier += survived && point->earlier;
        if (point->failed)
            strings_append(&sums->failed, point->name);
    }
}
