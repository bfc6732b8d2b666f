/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The evidence of an upgrade. A trial that changes releases begins on the
 * previous one. Its nodes are examined before the load and before the final
 * reads, and the note "upgrade" says whether all of them went from the previous
 * release to the candidate.
 */
#include "config.h"

#include "deployment/note.h"
#include "deployment/same-releases.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/node/fanout.h"
#include "systems/release.h"

struct upgrade_look {
    struct trial *trial;
    _Atomic node_set previous; /* the nodes that run the previous release */
};

bool
trial_upgrades(const struct trial *t)
{
    for (size_t i = 0; i < t->plan.entry_count; i++)
        if ((t->plan.entries[i].ops->needs & FAULT_NEEDS_PREVIOUS) != 0)
            return true;
    return false;
}

static int
upgrade_look_node(void *ctx, unsigned node, struct error *err)
{
    struct upgrade_look *look = ctx;
    struct trial *t = look->trial;
    const struct system_node n = system_node(trial_system(t), trial_cluster(t),
                                             node, t->deployment->remotes);
    enum release chosen = RELEASE_CANDIDATE;

    if (release_get_chosen(&n, &chosen, err) < 0)
        return -1;
    look->previous |= (node_set)(chosen == RELEASE_PREVIOUS) << node;
    return release_verify(&n, chosen, err);
}

static int
upgrade_look(struct upgrade_look *look, struct error *err)
{
    const struct trial *t = look->trial;

    return fanout(release_nodes(trial_system(t), trial_cluster(t)->node_count),
                  upgrade_look_node, look, err);
}

int
trial_begin_upgrade(struct trial *t, struct error *err)
{
    if (!trial_upgrades(t))
        return 0;
    t->load_faults.upgrades = true;
    if (upgrade_look(&(struct upgrade_look){.trial = t}, err) < 0)
        return -1;
    trial_remark(t, "the nodes began on the previous release");
    return 0;
}

void
trial_end_upgrade(struct trial *t)
{
    struct upgrade_look look = {.trial = t};
    struct note note = {.name = "upgrade"};
    bool seen = t->ending.all_serve;
    struct error err = {0};

    if (!trial_upgrades(t))
        return;
    if (seen && upgrade_look(&look, &err) < 0) {
        trial_mark(t, STATUS_INSUFFICIENT, "the upgrade is not proven: %s",
                   err.text);
        seen = false;
    }
    if (releases_are_identical(trial_system(t))) {
        note_bool(&note, "identical", true);
        seen = false;
    }
    note_bool(&note, "complete", seen && look.previous == 0);
    note_record(&note, t->records.history);
}
