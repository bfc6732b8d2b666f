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

#include "analyzer/cli/history-tool.h"
#include "harness/base/arena.h"
#include "harness/base/file.h"
#include "harness/base/log.h"
#include "harness/base/process.h"
#include "harness/provider/machine.h"
#include "harness/provider/standstill.h"
#include "harness/run/live-judge.h"
#include "harness/run/run-internal.h"

#define STOP_COPY_TIMEOUT_NS (120 * NS_PER_S)

struct run_stop {
    struct run *r;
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
    struct run_stop *s = ctx;
    struct run *r = s->r;

    s->standstill = standstill_begin(&r->site.provider, &s->failure);
    s->still_ns = clock_now_ns(&r->since.clock);
    s->violation = *v;
}

int
run_stop_watch(struct run *r, struct error *err)
{
    CLEANUP_FREE char *path = bundle_path(r->bundle, BUNDLE_HISTORY, err);

    if (path == NULL)
        return -1;
    if (r->stop != NULL)
        return 0;
    r->stop = xcalloc(1, sizeof(*r->stop));
    r->stop->r = r;
    r->stop->judge = live_judge_start(path, r->history, stop_act, r->stop);
    return 0;
}

bool
run_stands_still(const struct run *r)
{
    return r->stop != NULL && live_judge_found(r->stop->judge);
}

/* ---- what is kept ---- */

/* The disk's image, or the directory, whose holes take no room. */
static void
stop_keep_disk(struct run *r, unsigned node)
{
    struct provider *p = &r->site.provider;
    const struct node *n = &p->cluster.nodes[node];
    CLEANUP_FREE char *from = machine_can(p, MACHINE_PLATTER)
                                  ? xstrdup(machine_disk(p, node))
                                  : xasprintf("%s/data", n->endpoint.directory);
    CLEANUP_FREE char *name = xasprintf("nodes/%s/disk.tar.gz", n->name);
    struct error err = {0};
    CLEANUP_FREE char *to = bundle_path(r->bundle, name, &err);
    char *slash = strrchr(from, '/');

    if (to == NULL || slash == NULL || !path_exists(from))
        return;
    *slash = '\0';
    if (process_must((const char *const[]){"tar", "-czSf", to, "-C", from,
                                           slash + 1, NULL},
                     STOP_COPY_TIMEOUT_NS, &err) < 0)
        run_remark(r, "the disk of %s is not kept: %s", n->name, err.text);
}

/* On request only: it is as large as the machine. */
static void
stop_keep_memory(struct run *r, unsigned node)
{
    struct provider *p = &r->site.provider;
    CLEANUP_FREE char *name =
        xasprintf("nodes/%s/memory.kdump", p->cluster.nodes[node].name);
    struct error err = {0};
    CLEANUP_FREE char *to = bundle_path(r->bundle, name, &err);

    if (!r->options->keep_memory)
        return;
    if (!machine_can(p, MACHINE_MEMORY))
        run_remark(r, "%s has no memory of its own to keep",
                   p->cluster.nodes[node].name);
    else if (to == NULL || machine_memory(p, node, to, &err) < 0)
        run_remark(r, "%s", err.text);
}

static void
stop_note(struct run *r, int64_t late_ns)
{
    const struct live_violation *v = &r->stop->violation;
    struct event note = {.kind = EVENT_NOTE,
                         .process = HISTORY_PROCESS_NONE,
                         .function = "standstill"};
    struct error err = {0};
    struct arena arena;

    arena_init(&arena);
    fields_set_string(&arena, &note.fields, "checker", v->checker);
    fields_set_int(&arena, &note.fields, "event", (int64_t)v->event);
    fields_set_int(&arena, &note.fields, "late_us", late_ns / 1000);
    if (history_append(r->history, &note, HISTORY_BUFFERED, &err) < 0)
        log_warning("run", "%s, continuing", err.text);
    arena_release(&arena);
}

/* The events around the answer that nothing explains, on standard error. */
static void
stop_show_moment(struct run *r)
{
    const struct history_filter filter = {.event_set = true,
                                          .event = r->stop->violation.event};
    struct error err = {0};
    CLEANUP_FREE char *path = bundle_path(r->bundle, BUNDLE_HISTORY, &err);

    if (path == NULL || history_cat(stderr, path, false, &filter, &err) < 0)
        log_warning("run", "%s, continuing", err.text);
}

void
run_stop_tell(struct run *r)
{
    struct run_stop *s = r->stop;
    int64_t late_ns = s->still_ns - s->violation.event_ns;

    if (s->told)
        return;
    s->told = true;
    stop_note(r, late_ns);
    if (s->standstill == NULL)
        run_remark(r, "%s was violated, but the nodes run on: %s",
                   s->violation.checker, s->failure.text);
    else
        run_remark(r,
                   "%s was violated, and all nodes stood still %.1f ms after "
                   "the answer that shows it (event %" PRIu64 "): %s",
                   s->violation.checker, (double)late_ns / 1e6,
                   s->violation.event, s->violation.text);
    if (!r->options->quiet)
        stop_show_moment(r);
    for (unsigned i = 0;
         s->standstill != NULL && i < r->site.provider.cluster.node_count;
         i++) {
        stop_keep_disk(r, i);
        stop_keep_memory(r, i);
    }
}

void
run_stop_end(struct run *r)
{
    struct run_stop *s = TAKE(r->stop);

    if (s == NULL)
        return;
    live_judge_stop(s->judge);
    standstill_end(s->standstill);
    free(s);
}
