/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/bisect/benches.h"
#include "harness/suites/bisect/report.h"
#include "harness/suites/shrink/report.h"
#include "harness/suites/tracking/recipe.h"

/* The first bench has the names that older releases gave their only one. */
static char *
bench_name(const char *first, size_t index)
{
    return index == 0 ? xstrdup(first) : xasprintf("%s-%zu", first, index + 1);
}

int
benches_open(struct benches *b, const struct bisect_state *state,
             const char *dir, struct error *err)
{
    *b = (struct benches){.state = state, .dir = dir};
    for (size_t i = 0; i < BENCH_COUNT; i++) {
        struct bench *bench = &b->all[i];
        CLEANUP_FREE char *stem = bench_name("scenario", i);
        json_t *scenario;

        bench->name = bench_name(state->worktree, i);
        bench->scenario = xasprintf("%s/%s.yaml", dir, stem);
        if (worktree_open(&bench->worktree, state->checkout, bench->name, err) <
            0)
            return -1;
        scenario = json_deep_copy(state->scenario);
        system_paths_move(json_object_get(scenario, "system"), state->checkout,
                          bench->worktree.path);
        if (shrink_save_json(bench->scenario, scenario, err) < 0)
            return -1;
    }
    return 0;
}

void
benches_close(struct benches *b)
{
    for (struct bench *bench = b->all; bench < b->all + BENCH_COUNT; bench++) {
        worktree_close(&bench->worktree);
        free(bench->name);
        free(bench->scenario);
        free(bench->log);
    }
}

bool
benches_remove_old(const struct bisect_state *state)
{
    bool any = false;

    for (size_t i = 0; state->worktree != NULL && i < BENCH_COUNT; i++) {
        CLEANUP_FREE char *name = bench_name(state->worktree, i);
        CLEANUP(worktree_close) struct worktree w = {0};

        if (worktree_open(&w, state->checkout, name, &(struct error){0}) == 0)
            any |= path_exists(w.path);
    }
    return any;
}

struct bench *
benches_find(struct benches *b, const struct bisect_commit *c)
{
    for (struct bench *bench = b->all; bench < b->all + BENCH_COUNT; bench++)
        if (bench->commit == c)
            return bench;
    return NULL;
}

/* A commit is built as its own description says. One that is older than the key
 * is built as the user's description says. The caller frees. */
static char *
benches_choose_command(const struct bisect_state *s, const char *commit)
{
    const json_t *system = json_object_get(s->scenario, "system");
    const char *name =
        json_string_value(system) ?: json_get_string(system, "name");
    CLEANUP(recipe_release) struct recipe r = {0};
    struct buf command = {.max = SIZE_MAX / 2};

    if (s->build != NULL || json_get_string(system, "build") != NULL)
        return xstrdup(s->build ?: json_get_string(system, "build"));
    r = recipe_of(name, commit);
    if (r.command == NULL) {
        recipe_release(&r);
        r = recipe_of(name, NULL);
    }
    if (r.command == NULL)
        return NULL;
    recipe_put(&command, &r, s->checkout);
    return buf_take(&command);
}

int
bench_begin(const struct benches *b, struct bench *bench,
            struct bisect_commit *c, struct error *err)
{
    CLEANUP_FREE char *command = benches_choose_command(b->state, c->name);

    free(bench->log);
    bench->log = xasprintf("%s/build-" BISECT_ID ".log", b->dir, c->name);
    bench->commit = NULL;
    if (worktree_begin_build(&bench->worktree, c->name, command, bench->log,
                             err) < 0)
        return -1;
    bench->commit = c;
    return 0;
}

bool
bench_poll(struct bench *bench)
{
    CLEANUP_FREE char *last = NULL;
    bool built;

    if (!bench_is_building(bench) ||
        !worktree_poll_build(&bench->worktree, &built))
        return false;
    if (built)
        return true;
    last = worktree_last_line(bench->log);
    bench->commit->skipped =
        xasprintf("it does not build, see %s%s%s", bench->log,
                  last[0] == '\0' ? "" : ": ", last);
    bench->commit = NULL;
    return true;
}

/* A git that is killed leaves its locks, so the worktree goes too. */
int
bench_cancel(const struct benches *b, struct bench *bench, struct error *err)
{
    bench->commit = NULL;
    worktree_close(&bench->worktree);
    return worktree_open(&bench->worktree, b->state->checkout, bench->name,
                         err);
}
