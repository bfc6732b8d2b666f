/* SPDX-License-Identifier: Apache-2.0 */
/*
 * crash-point: the daemon is told to end at one of its own points (before it
 * knows of a majority, between commit and answer, ...) and stays down until the
 * heal starts it again.  It is a kill whose moment the system chooses.
 *
 * Happy path: remember the process, tell it where, wait until it is gone; heal
 * by starting the daemon, which knows nothing of the point.
 *
 * Failure modes: a point that is not reached in time fails the inject, and the
 * heal takes the order back.  A driver that dies in between leaves a daemon
 * that may still end: 'recover' takes the order back, or starts it again.
 */
#include "config.h"

#include <string.h>

#include "base/signals.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"

#define CRASH_TIMEOUT_NS (2 * NS_PER_S)
#define CRASH_POLL_NS (50 * NS_PER_MS)
#define CRASH_NTH_MAX 1000000

struct crash {
    const char *point;
    double nth;
    int64_t within_ns;
};

static struct crash
crash_params(const struct fault *f)
{
    return (struct crash){.point = parameter_text(f, "point"),
                          .nth = parameter_number(f, "nth"),
                          .within_ns = parameter_duration_ns(f, "within")};
}

static bool
crash_point_is_known(const struct system *system, const char *point)
{
    const char *const *p = system->crash == NULL ? NULL : system->crash->points;

    for (; p != NULL && *p != NULL; p++)
        if (strcmp(*p, point) == 0)
            return true;
    return false;
}

static int
crash_setup(struct fault *f, struct error *err)
{
    const struct crash c = crash_params(f);

    if (f->world != NULL && !crash_point_is_known(f->world->system, c.point))
        return error_key(err, "point",
                         "point: system '%s' has no crash point '%s'",
                         f->world->system->name, c.point);
    return 0;
}

static bool
crash_available(const struct fault_world *w)
{
    return daemon_available(w) && w->system->crash != NULL;
}

struct crash_wait {
    struct fault *fault;
    struct error *err;
    bool failed;
};

/* Each target's process is another, or none. */
static bool
crash_happened(void *ctx)
{
    struct crash_wait *w = ctx;
    const struct fault_world *world = w->fault->world;
    struct daemon_fault *d = w->fault->state;

    for (unsigned i = 0; i < world->cluster->node_count; i++) {
        struct system_node n = world_node(world, i);
        struct process_id now = {0};

        if (!(w->fault->targets >> i & 1) || d->acted[i])
            continue;
        if (world->system->process->look(&n, &now, w->err) < 0) {
            w->failed = true;
            return true;
        }
        if (now.pid == d->before[i][0].pid &&
            now.start_ticks == d->before[i][0].start_ticks)
            return false;
        d->acted[i] = 1; /* the main service */
    }
    return true;
}

static int
crash_inject(struct fault *f, struct error *err)
{
    const struct fault_world *w = f->world;
    struct crash_wait wait = {.fault = f, .err = err};
    const struct crash c = crash_params(f);

    if (daemon_remember(f, err) < 0)
        return -1;
    for (unsigned i = 0; i < w->cluster->node_count; i++)
        if ((f->targets >> i & 1) != 0 &&
            w->system->crash->at(w->cluster, i, c.point, (unsigned)c.nth,
                                 CRASH_TIMEOUT_NS, err) < 0)
            return -1;
    if (c.within_ns == 0)
        return 0; /* what comes of it, the look before the heal says */
    if (!signals_poll(w->clock, clock_now_ns(w->clock) + c.within_ns,
                      CRASH_POLL_NS, crash_happened, &wait))
        return error_set(err, ERROR_ENVIRONMENT,
                         "point '%s' was not reached %u times in %lld s",
                         c.point, (unsigned)c.nth,
                         (long long)(c.within_ns / NS_PER_S));
    return wait.failed ? -1 : 0;
}

/* A daemon that still runs is told that it need not end any more. */
static void
crash_take_back(const struct fault_world *w, node_set nodes)
{
    for (unsigned i = 0; i < w->cluster->node_count; i++) {
        struct error ignored = {0};

        if ((nodes >> i & 1) != 0 && w->system->crash != NULL)
            w->system->crash->at(w->cluster, i, NULL, 0, CRASH_TIMEOUT_NS,
                                 &ignored);
    }
}

static int
crash_heal(struct fault *f, struct error *err)
{
    crash_take_back(f->world, f->targets);
    return daemon_bring_back(f, f->targets, err);
}

static int
crash_undo(const struct fault_world *w, const json_t *record, node_set nodes,
           struct error *err)
{
    crash_take_back(w, nodes);
    return daemon_undo_restart(w, record, nodes, err);
}

static const struct fault_parameter crash_parameters[] = {
    {"point", PARAMETER_TEXT, .required = true,
     .help = "One of those that 'ordeal-replica --list-crash-points' prints."},
    {"nth", PARAMETER_NUMBER, .min = 1, .max = CRASH_NTH_MAX, .fallback = "1",
     .help = "The visit at which the daemon exits."},
    {"within", PARAMETER_DURATION, .max = 120, .fallback = "10s",
     .help = "How long to wait for that."},
    {0},
};

const struct fault_ops fault_crash_point_ops = {
    .name = "crash-point",
    .description =
        "the daemon exits at one of its crash points, restarted when "
        "healed",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_PROCESS,
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_CRASH_POINTS,
    .takes_nodes_down = true,
    .may_exit = FAULT_EXIT_AT_POINT,
    .parameters = crash_parameters,
    .state_size = sizeof(struct daemon_fault),
    .setup = crash_setup,
    .available = crash_available,
    .inject = crash_inject,
    .prove = daemon_prove_outage,
    .heal = crash_heal,
    .undo = crash_undo,
};
