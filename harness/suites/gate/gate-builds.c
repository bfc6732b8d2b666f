/* SPDX-License-Identifier: Apache-2.0 */
/* Looks at the checkout, to notice a rebuild that no trial has shown. */
#include "config.h"

#include "base/keys/keys.h"
#include "base/log.h"
#include "deployment/same-releases.h"
#include "harness/suites/gate/gate-internal.h"
#include "harness/suites/ledger/builds.h"
#include "harness/suites/rows/providers/list.h"
#include "harness/suites/tracking/commit.h"

struct checkout {
    const char *name;
    struct build build;
};

/* Many rows test one system, which is hashed once. */
struct checkouts {
    DICT_OF(struct checkout) by_params;
    struct arena arena;
    bool has_old_fingerprint, changed;
};

static void
gate_mark_unloadable(struct gate *g, const struct error *why)
{
    CLEANUP_FREE char *cwd = get_current_dir_name();
    const char *first = g->state->plan.cwd;
    bool moved = first != NULL && !string_is(cwd, first);

    gate_mark_stale(
        g, xasprintf("cannot tell whether the system has changed: %s%s%s",
                     why->text, moved ? "; the gate began in " : "",
                     moved ? first : ""));
}

/* Returns false if the system has changed. Without 'params', 'why' says why. */
static bool
gate_check_build(struct gate *g, struct checkouts *seen, const json_t *params,
                 const struct error *why, int64_t row, char **fingerprint)
{
    const char *noted = *fingerprint;
    struct error err = {0};
    struct checkout *now;
    struct build before;
    struct digest key;

    if (params == NULL) {
        if (noted != NULL)
            gate_mark_unloadable(g, why);
        return true;
    }
    key = digest_of_json(params);
    now = DICT_PUT(seen->by_params, key.hex);
    if (now->build.parts[BUILD_INPUTS] == NULL)
        now->build = build_of_checkout(params, &seen->arena);
    before = build_from_fingerprint(noted, &seen->arena);
    seen->has_old_fingerprint |= noted != NULL &&
                                 before.parts[BUILD_INPUTS] == NULL &&
                                 !build_differs(&before, &now->build);
    if (builds_note_checkout(&g->pool.ledger, row, &now->build, clock_wall_ns(),
                             &noted, &err) < 0)
        pool_fail(&g->pool, &err);
    else
        string_set(fingerprint, noted);
    seen->changed |= build_differs(&before, &now->build);
    return !build_differs(&before, &now->build);
}

/* Derived rows cover the workloads and fault classes that the system had when
 * the gate began. */
static void
gate_check_coverage(struct gate *g, const struct subject *s)
{
    char **noted = &g->state->plan.coverage;
    json_auto_t *coverage = json_object();
    const char *workload;
    struct digest now;
    json_t *unused;

    json_object_foreach (s->families, workload, unused)
        json_object_set(coverage, workload,
                        json_object_get(s->system->params, SUBJECT_TOLERATES)
                            ?: json_null());
    now = digest_of_json(coverage);
    if (*noted == NULL)
        string_set(noted, now.hex);
    else if (!string_is(*noted, now.hex))
        gate_mark_stale(
            g, xstrdup("the system's workloads or fault classes have changed "
                       "since this gate began, so start a new gate"));
}

static void
gate_note_program(const struct key_value *v, void *found)
{
    *(bool *)found |=
        v->key->build == KEY_BUILD_COPIED || v->key->build == KEY_BUILD_USED ||
        (v->key->type & KEY_IMAGE) != 0 || string_is(v->key->name, "packages");
}

/* Local nodes can start a program by its path on this host. */
static void
gate_warn_of_empty_build(const json_t *params)
{
    bool found = json_object_get(params, "client") == NULL &&
                 json_object_get(params, "protocol") == NULL;

    keys_visit(params, AT_TOP, gate_note_program, &found);
    if (!found)
        log_warning(
            "gate",
            "the build has no server program, so a resume or a merge cannot "
            "notice a rebuild; name the program under 'binary' or 'uses'");
}

static void
gate_check_given_system(struct gate *g, struct checkouts *seen)
{
    const struct target target = provider_list_narrow(
        gate_target_borrow(&g->state->plan.target, NULL), NULL);
    CLEANUP(subject_release) struct subject s = {0};
    struct error why = {0};
    bool loaded = subject_open(&s, &target, &why) == 0;

    if (loaded && !g->checked_system)
        gate_warn_of_empty_build(s.system->params);
    if (loaded && !g->checked_system && releases_are_identical(s.system))
        log_warning("gate", "'previous' is identical to the candidate, so the "
                            "upgrade stays untested");
    g->checked_system = true;
    gate_check_build(g, seen, loaded ? s.system->params : NULL, &why, 0,
                     &g->state->plan.fingerprint);
    if (loaded && g->state->plan.calibration.scale_ns > 0)
        gate_check_coverage(g, &s);
}

static void
gate_check_row_systems(struct gate *g, struct checkouts *seen)
{
    struct texts *shared = &g->state->plan.share.systems;
    bool same = true;

    FOR_EACH (row, g->state->rows) {
        struct error why = {0};
        json_auto_t *params =
            target_build_params(row->scenario, row->definition, &why);

        same &= gate_check_build(g, seen, params, &why, row->number,
                                 &row->fingerprint);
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
    if (seen.changed)
        commit_note(&g->state->plan);
    if (seen.has_old_fingerprint)
        log_warning("gate",
                    "an older release began this gate, and recorded no knobs, "
                    "modules or 'uses'; if you change those, start a new gate");
    dict_release(&seen.by_params.dict);
    arena_release(&seen.arena);
}
