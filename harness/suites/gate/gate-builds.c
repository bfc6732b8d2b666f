/* SPDX-License-Identifier: Apache-2.0 */
/* Looks at the checkout, to notice a rebuild that no trial has shown. */
#include "config.h"

#include "base/log.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/ledger/builds.h"

struct checkout {
    const char *name;
    struct build build;
};

/* Many rows test one system, which is hashed once. */
struct checkouts {
    DICT_OF(struct checkout) by_params;
    struct arena arena;
};

/* Returns false if the system has changed. Without a system, 'why' says why. */
static bool
gate_check_build(struct gate *g, struct checkouts *seen, const struct system *s,
                 const struct error *why, int64_t row, char **fingerprint)
{
    const char *noted = *fingerprint;
    struct error err = {0};
    struct checkout *now;
    struct build before;
    struct digest params;

    if (s == NULL) {
        if (noted != NULL)
            log_warning("gate",
                        "cannot tell whether the system has changed: %s",
                        why->text);
        return true;
    }
    params = digest_of_json(s->params);
    now = DICT_PUT(seen->by_params, params.hex);
    if (now->build.parts[BUILD_INPUTS] == NULL)
        now->build = build_of_checkout(s->params, &seen->arena);
    before = build_from_fingerprint(noted, &seen->arena);
    if (builds_note_checkout(&g->pool.ledger, row, &now->build, clock_wall_ns(),
                             &noted, &err) < 0)
        pool_fail(&g->pool, &err);
    else
        string_set(fingerprint, noted);
    return !build_differs(&before, &now->build);
}

static void
gate_check_given_system(struct gate *g, struct checkouts *seen)
{
    const struct target target =
        gate_target_borrow(&g->state->plan.target, NULL);
    CLEANUP(subject_release) struct subject s = {0};
    struct error why = {0};
    bool loaded = subject_open(&s, &target, &why) == 0;

    gate_check_build(g, seen, loaded ? s.system : NULL, &why, 0,
                     &g->state->plan.fingerprint);
}

static void
gate_check_row_systems(struct gate *g, struct checkouts *seen)
{
    struct texts *shared = &g->state->plan.share.systems;
    bool same = true;

    FOR_EACH (row, g->state->rows) {
        struct error why = {0};
        CLEANUP(system_free_p)
        struct system *s =
            target_load_system(row->scenario, row->definition, &why);

        same &=
            gate_check_build(g, seen, s, &why, row->number, &row->fingerprint);
    }
    /* A part that has dropped the rows of others cannot hash their systems
     * again. */
    if (!same)
        FOR_EACH (one, *shared)
            string_set(&one->text, NULL);
    FOR_EACH (row, g->state->rows) {
        struct named_text *one;

        if (row->subject == NULL || row->fingerprint == NULL)
            continue;
        one = DICT_PUT(*shared, row->subject);
        string_set(&one->text, row->fingerprint);
    }
}

void
gate_check_builds(struct gate *g)
{
    struct checkouts seen = {0};

    if (g->state->plan.target.system != NULL)
        gate_check_given_system(g, &seen);
    else
        gate_check_row_systems(g, &seen);
    dict_release(&seen.by_params.dict);
    arena_release(&seen.arena);
}
