/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'run --stop-on-violation', 'load --stop-on-violation': the history is judged
 * while clients write it, and at the first violation all nodes stand still.
 * Then the disks are kept, a person may look at the nodes from outside, and
 * when they go on the run ends without healing anything first.
 *
 * Failure modes: nodes that cannot be stopped run on, and the report says so;
 * the verdict is the same.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "deployment/note.h"
#include "harness/trial/live-judge.h"
#include "harness/trial/trial-internal.h"
#include "nodes/machine.h"
#include "nodes/standstill.h"

#define STOP_COPY_TIMEOUT_NS (120 * NS_PER_S)

struct trial_stop {
    struct trial *trial;
    struct live_judge *judge;
    struct standstill *standstill;
    struct live_violation violation;
    int64_t still_ns; /* on the clock of the history */
    struct error failure;
    bool told;
};

/* In the judge's thread, and at once. */
static void
stop_act(void *ctx, const struct live_violation *v)
{
    struct trial_stop *s = ctx;
    struct trial *t = s->trial;

    s->standstill = standstill_begin(&t->deployment->provider, &s->failure);
    s->still_ns = clock_now_ns(&t->since.clock);
    s->violation = *v;
}

void
trial_stop_watch(struct trial *t)
{
    if (t->stop != NULL)
        return;
    t->stop = xcalloc(1, sizeof(*t->stop));
    t->stop->trial = t;
    t->stop->judge = live_judge_start(t->records.history_path,
                                      t->records.history, stop_act, t->stop);
}

bool
trial_is_frozen(const struct trial *t)
{
    return t->stop != NULL && live_judge_found(t->stop->judge);
}

/* ---- what is kept ---- */

/* The disk's image, or the directory, whose holes take no room. */
static void
stop_keep_disk(struct trial *t, unsigned node)
{
    struct provider *p = &t->deployment->provider;
    const struct node *n = &p->cluster.nodes[node];
    CLEANUP_FREE char *from = machine_can(p, MACHINE_PLATTER)
                                  ? xstrdup(machine_disk(p, node))
                                  : xasprintf("%s/data", n->endpoint.directory);
    CLEANUP_FREE char *name = xasprintf("nodes/%s/disk.tar.gz", n->name);
    struct error err = {0};
    CLEANUP_FREE char *to = bundle_path(t->records.bundle, name, &err);
    char *slash = strrchr(from, '/');

    if (to == NULL || slash == NULL || !path_exists(from))
        return;
    *slash = '\0';
    if (process_must((const char *const[]){"tar", "-czSf", to, "--format=pax",
                                           "-C", from, slash + 1, NULL},
                     STOP_COPY_TIMEOUT_NS, &err) < 0)
        trial_remark(t, "the disk of %s is not kept: %s", n->name, err.text);
}

/* On request only: it is as large as the machine. */
static void
stop_keep_memory(struct trial *t, unsigned node)
{
    struct provider *p = &t->deployment->provider;
    CLEANUP_FREE char *name =
        xasprintf("nodes/%s/memory.kdump", p->cluster.nodes[node].name);
    struct error err = {0};
    CLEANUP_FREE char *to = bundle_path(t->records.bundle, name, &err);

    if (!t->spec.keep_memory)
        return;
    if (!machine_can(p, MACHINE_MEMORY))
        trial_remark(t, "%s has no memory of its own to keep",
                     p->cluster.nodes[node].name);
    else if (to == NULL || machine_memory(p, node, to, &err) < 0)
        trial_remark(t, "%s", err.text);
}

static void
stop_note(struct trial *t, int64_t late_ns)
{
    const struct live_violation *v = &t->stop->violation;
    struct note note = {.name = "standstill"};

    note_text(&note, "checker", v->checker);
    note_int(&note, "event", (int64_t)v->event);
    note_int(&note, "late_us", late_ns / 1000);
    note_record(&note, t->records.history);
}

void
trial_stop_report(struct trial *t)
{
    struct trial_stop *s = t->stop;
    int64_t late_ns = s->still_ns - s->violation.event_ns;

    if (s->told)
        return;
    s->told = true;
    stop_note(t, late_ns);
    if (s->standstill == NULL)
        trial_remark(t, "%s was violated, but the nodes run on: %s",
                     s->violation.checker, s->failure.text);
    else
        trial_remark(t,
                     "%s was violated, and all nodes were paused %.1f ms after "
                     "the response that shows it (event %" PRIu64 "): %s",
                     s->violation.checker, (double)late_ns / 1e6,
                     s->violation.event, s->violation.text);
    for (unsigned i = 0;
         s->standstill != NULL && i < trial_cluster(t)->node_count; i++) {
        stop_keep_disk(t, i);
        stop_keep_memory(t, i);
    }
    if (t->spec.frozen != NULL)
        t->spec.frozen(t, s->violation.event);
}

void
trial_stop_end(struct trial *t)
{
    struct trial_stop *s = TAKE(t->stop);

    if (s == NULL)
        return;
    live_judge_stop(s->judge);
    standstill_end(s->standstill);
    free(s);
}
