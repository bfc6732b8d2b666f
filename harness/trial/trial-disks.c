/* SPDX-License-Identifier: Apache-2.0 */
/* The data file systems of local nodes: their disk model, and the catalogue of
 * their file operations. */
#include "config.h"

#include "deployment/note.h"
#include "devices/datafs/board.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/registry.h"
#include "vm-images/svc-wire.h"

/* A trigger can hold a daemon at a log line only without a pipe between them.
 */
static int
trial_disks_choose_output(struct trial *t, struct error *err)
{
    static const char *const touch[] = {"touch", SVC_DIRECT_LOG, NULL};
    bool wanted = false;

    for (size_t i = 0; i < t->plan.entry_count; i++)
        wanted |= trigger_awaits(t->plan.entries[i].on, &trigger_source_log);
    if (!wanted || (t->deployment->spec.provider->traits & NODE_FILES) == 0)
        return 0;
    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++)
        if (remote_run(&t->deployment->remotes[i], touch, err) < 0)
            return -1;
    return 0;
}

int
trial_disks_open(struct trial *t, struct error *err)
{
    const struct cluster *c = trial_cluster(t);
    enum disk_model model = t->spec.scenario->disk_model;

    if (trial_disks_choose_output(t, err) < 0)
        return -1;
    if (model == DISK_EXT4)
        return 0;
    for (unsigned i = 0; i < c->node_count; i++) {
        CLEANUP(board_close_p)
        struct board *b = board_open(c->nodes[i].endpoint.directory, err);

        if (b == NULL)
            return error_wrap(err, "disk_model");
        b->model = model;
    }
    trial_remark(t,
                 "disk model %s: a power cut keeps only what POSIX promises, "
                 "which is less than ext4 keeps",
                 DISK_MODEL_NAMES[model]);
    return 0;
}

void
trial_disks_note_spared(struct trial *t)
{
    const struct cluster *c = trial_cluster(t);

    for (unsigned i = 0; t->records.history != NULL && i < c->node_count; i++) {
        struct error none = {0};
        CLEANUP(board_close_p)
        struct board *b = board_open(c->nodes[i].endpoint.directory, &none);
        struct note note = {.name = "spared", .node = c->nodes[i].name};

        if (b != NULL && b->lost_unseen)
            trial_remark(t,
                         "a power cut of %s lost writes that sync or syncfs "
                         "may have flushed: this host forbids the seccomp "
                         "listener that shows those calls; use virtual "
                         "machines if the daemon relies on them",
                         c->nodes[i].name);
        if (b != NULL && b->refused_ns != 0)
            trial_remark(t,
                         "%s wrote no data after /data had refused %s; use "
                         "virtual machines if the daemon needs that call",
                         c->nodes[i].name, b->refused);
        if (b == NULL || b->spared[0] == '\0')
            continue;
        note_text(&note, "file",
                  arena_printf(&note.arena, "/data/%s", b->spared));
        note_record(&note, t->records.history);
    }
}

int
trial_disks_collect(struct trial *t, struct error *err)
{
    const struct cluster *c = trial_cluster(t);

    for (unsigned i = 0; i < c->node_count; i++) {
        struct error none = {0};
        CLEANUP(board_close_p)
        struct board *b = board_open(c->nodes[i].endpoint.directory, &none);
        json_auto_t *classes =
            b == NULL ? NULL : board_classes(b, t->since.zero_ns);
        CLEANUP_FREE char *name =
            xasprintf("nodes/%s/file-operations.json", c->nodes[i].name);

        if (b != NULL &&
            bundle_add_json(t->records.bundle, name, classes, err) < 0)
            return -1;
    }
    return 0;
}
