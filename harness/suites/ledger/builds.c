/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/rng.h"
#include "harness/suites/ledger/builds.h"

static struct newest_build *
builds_find(const struct builds *all, const char *subject)
{
    for (size_t i = 0; subject != NULL && i < all->count; i++)
        if (strcmp(all->subjects[i].build.subject, subject) == 0)
            return &all->subjects[i];
    return NULL;
}

void
builds_add(struct builds *all, const struct ledger_trial *t)
{
    struct newest_build *n = builds_find(all, t->build.subject);

    if (t->build.subject == NULL)
        return;
    if (n == NULL) {
        ARRAY_GROW(all->subjects, all->count, all->cap, 1);
        n = &all->subjects[all->count++];
        *n = (struct newest_build){.build.subject = t->build.subject};
    }
    for (enum build_part part = 0; part < BUILD_PART_COUNT; part++) {
        if (t->build.parts[part] == NULL ||
            (n->sources[part] != NULL &&
             !ledger_trial_is_newer(t, n->sources[part])))
            continue;
        n->sources[part] = t;
        n->build.parts[part] = t->build.parts[part];
        n->without_inputs.parts[part] =
            t->build.parts[BUILD_INPUTS] == NULL ? t->build.parts[part] : NULL;
    }
    if (n->sources[BUILD_INPUTS] == t)
        n->build.hashes = t->build.hashes;
}

void
builds_release(struct builds *all)
{
    free(all->subjects);
    *all = (struct builds){0};
}

const struct build *
builds_newest(const struct builds *all, const char *subject)
{
    const struct newest_build *n = builds_find(all, subject);

    return n == NULL ? NULL : &n->build;
}

const struct build *
builds_successor(const struct builds *all, const struct build *b)
{
    const struct newest_build *n = builds_find(all, b->subject);

    if (n == NULL)
        return NULL;
    if (build_differs(b, &n->build))
        return &n->build;
    /* Equal inputs say nothing of a later trial that an older release ran. */
    return build_differs(b, &n->without_inputs) ? &n->without_inputs : NULL;
}

int
builds_note_checkout(struct ledger *l, int64_t row, const struct build *now,
                     int64_t wall_ns, const char **fingerprint,
                     struct error *err)
{
    CLEANUP(builds_release) struct builds tested = {0};
    const struct build before = build_from_fingerprint(*fingerprint, &l->arena);
    struct ledger_trial record = {.purpose = PURPOSE_BUILD,
                                  .state = LEDGER_INTERRUPTED,
                                  .status = STATUS_INSUFFICIENT,
                                  .started_ns = wall_ns,
                                  .build = *now};

    for (size_t i = 0; i < l->count && build_differs(&before, now); i++) {
        if (row == 0 || l->trials[i]->row == row)
            builds_add(&tested, l->trials[i]);
        /* The wall clock may have been set back. */
        record.started_ns =
            MAX(record.started_ns, l->trials[i]->started_ns + 1);
    }
    for (size_t i = 0; i < tested.count; i++) {
        record.id =
            arena_printf(&l->arena, "build-%jx", (uintmax_t)rng_fresh_seed());
        record.build.subject = tested.subjects[i].build.subject;
        if (ledger_append(l, &record, NULL, err) < 0)
            return -1;
    }
    *fingerprint = build_to_fingerprint(now, &l->arena);
    return 0;
}
