/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: remember (pid, start ticks, boot id), let the fault act, look in
 * /proc for that very process, start the daemon, wait until another process
 * runs and the system answers.
 *
 * Failure modes: a node that cannot be looked at makes the proof inconclusive
 * (the error says which); a node that looks other than it should, a mismatch.
 */
#include "config.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/signals.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/view.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "systems/knobs.h"

#define DAEMON_POLL_NS (100 * NS_PER_MS)
/* A look at a process starts a program, so one that is silent gets fewer. */
#define DAEMON_SILENT_POLL_NS (500 * NS_PER_MS)
/* A killed process is gone when its memory is: a moment, not a second. */
#define DAEMON_END_TIMEOUT_NS (2 * NS_PER_S)
/* For an earlier role to serve again; another fault may keep it from that. */
#define DAEMON_ORDER_TIMEOUT_NS (10 * NS_PER_S)
#define DAEMON_EXITED "was started, ended by itself"

bool
daemon_available(const struct fault_world *w)
{
    return w->system->process != NULL;
}

struct system_node
world_node(const struct fault_world *w, unsigned index)
{
    assert(index < w->cluster->node_count);
    return system_node(w->system, w->cluster, index, w->remotes);
}

static bool
process_same(const struct process_id *a, const struct process_id *b)
{
    return a->pid == b->pid && a->start_ticks == b->start_ticks &&
           strcmp(a->boot_id, b->boot_id) == 0;
}

service_set
daemon_services(const struct fault *f, unsigned node)
{
    return ((const struct daemon_fault *)f->state)->whole_node
               ? SERVICE_SET_ALL
               : system_select(system_at(f->world->system, node),
                               json_get_string(f->params, FAULT_SERVICE));
}

unsigned
daemon_list(const struct fault_world *w, unsigned node, service_set set,
            struct daemon ret[static SYSTEM_SERVICES_MAX])
{
    const struct system *system = system_at(w->system, node);
    unsigned count = 0;

    for (unsigned i = 0; i < system->service_count; i++) {
        const struct service *s = &system->services[i];
        struct daemon *d = &ret[count];

        if (!(set >> i & 1) || !service_runs_on(s, node) ||
            (s->process != NULL && set != 1u << i))
            continue;
        *d = (struct daemon){.n = world_node(w, node), .number = i};
        d->n.service = s;
        snprintf(d->label, sizeof(d->label), "%s%s%s",
                 w->cluster->nodes[node].name, i == 0 ? "" : "/",
                 i == 0 ? "" : s->name);
        count++;
    }
    return count;
}

int
daemon_look_each(struct fault *f,
                 int (*look)(struct fault *f, const struct daemon *d,
                             enum proof *ret, struct error *err),
                 enum proof *ret, struct error *err)
{
    enum proof all = PROOF_CONFIRMED;

    for (unsigned node = 0; node < f->world->cluster->node_count; node++) {
        struct daemon list[SYSTEM_SERVICES_MAX];
        unsigned count =
            daemon_list(f->world, node, daemon_services(f, node), list);

        for (unsigned i = 0; (f->targets >> node & 1) && i < count; i++) {
            enum proof one = PROOF_INCONCLUSIVE;

            if (look(f, &list[i], &one, err) < 0)
                return -1;
            all = proof_merge(all, one);
        }
    }
    *ret = all;
    return 0;
}

struct process_id *
daemon_before(const struct fault *f, const struct daemon *d)
{
    return &((struct daemon_fault *)f->state)->before[d->n.index][d->number];
}

int
daemon_look(const struct daemon *d, struct process_id *ret, struct error *err)
{
    return d->n.system->process->look(&d->n, ret, err);
}

static int
daemon_remember_one(struct fault *f, const struct daemon *d, enum proof *ret,
                    struct error *err)
{
    struct process_id id = {0};

    (void)ret;
    if (daemon_look(d, &id, err) < 0)
        return -1;
    daemon_before(f, d)->starts = id.starts;
    if (id.pid == 0 || id.stopped)
        return error_set(err, ERROR_ENVIRONMENT, "node '%s': the daemon %s",
                         d->label, id.pid == 0 ? "does not run" : "is stopped");
    *daemon_before(f, d) = id;
    return 0;
}

int
daemon_remember(struct fault *f, struct error *err)
{
    enum proof ignored;

    return daemon_look_each(f, daemon_remember_one, &ignored, err);
}

int
daemon_remember_node(struct fault *f, unsigned node, struct error *err)
{
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(f->world, node, SERVICE_SET_ALL, list);

    for (unsigned i = 0; i < count; i++)
        if (daemon_look(&list[i], daemon_before(f, &list[i]), err) < 0)
            return -1;
    return 0;
}

struct daemon_act {
    struct fault *fault;
    int signo;
};

static int
daemon_signal_node(void *ctx, unsigned i, struct error *err)
{
    const struct daemon_act *act = ctx;
    struct fault *f = act->fault;
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(f->world, i, daemon_services(f, i), list);
    const struct system_process_ops *ops = f->world->system->process;
    service_set *acted = &((struct daemon_fault *)f->state)->acted[i], all = 0;

    for (const struct daemon *d = list; d < list + count; d++)
        all |= 1u << d->number;
    if (act->signo == SIGKILL && count > 1 && ops->crash != NULL) {
        if (ops->crash(&list->n, all, err) < 0)
            return -1;
        *acted |= all;
        return 0;
    }
    for (const struct daemon *d = list; d < list + count; d++) {
        if (ops->signal(&d->n, act->signo, err) < 0)
            return -1;
        *acted |= 1u << d->number;
    }
    return 0;
}

int
daemon_signal(struct fault *f, int signo, struct error *err)
{
    struct daemon_act act = {.fault = f, .signo = signo};

    /* On a slow node, an election fits into the steps that came before. */
    f->missed_primary = view_lacks_primary(f->world->view, f->targets);
    return fanout(f->targets, daemon_signal_node, &act, err);
}

static int
daemon_change_node(void *ctx, unsigned i, struct error *err)
{
    const struct fault *f = ctx;
    const struct system_node n = world_node(f->world, i);

    return n.system->change_knobs(&n, json_object_get(f->params, KNOBS_KEY),
                                  err);
}

int
daemon_change_knobs(struct fault *f, struct error *err)
{
    json_t *knobs = json_object_get(f->params, KNOBS_KEY);

    if (knobs == NULL)
        return 0;
    /* A fault by hand has no plan that was checked. */
    if (knobs_check_change(f->world->system, knobs, err) < 0)
        return -1;
    return f->world->system->change_knobs == NULL
               ? 0
               : fanout(f->targets, daemon_change_node, f, err);
}

/* ---- proofs ---- */

struct daemon_question {
    const struct daemon *daemon;
    struct process_id *answer;
};

static int
daemon_ask(void *ctx, struct error *err)
{
    const struct daemon_question *q = ctx;

    return daemon_look(q->daemon, q->answer, err);
}

int
daemon_look_with_proc(const struct daemon *d, int32_t pid,
                      struct guest_process *ret_process, struct process_id *ret,
                      struct error *err)
{
    return guest_process_look_and(d->n.remote, pid, ret_process, daemon_ask,
                                  &(struct daemon_question){d, ret}, err);
}

static int
daemon_prove_node_down(struct fault *f, const struct daemon *d, enum proof *ret,
                       struct error *err)
{
    const struct process_id *before = daemon_before(f, d);
    struct guest_process look = {0};
    struct process_id now = {0};
    bool alive, rebooted;

    if (before->pid == 0)
        return error_set(
            err, ERROR_ENVIRONMENT,
            "node '%s': its daemon was not checked before the fault", d->label);
    if (daemon_look_with_proc(d, before->pid, &look, &now, err) < 0)
        return -1;
    alive = guest_process_is(&look, before);
    rebooted = strcmp(look.boot_id, before->boot_id) != 0;
    json_object_set_new(
        f->evidence, d->label,
        json_pack("{s:i, s:I, s:b, s:b, s:i, s:i, s:i}", "pid_before",
                  (int)before->pid, "start_ticks_before",
                  (json_int_t)before->start_ticks, "alive", alive, "rebooted",
                  rebooted, "pid_now", (int)now.pid, "processes_before",
                  (int)before->processes, "processes", (int)now.processes));
    /* svc reports a pid until the last process of the service is gone. The main
     * service may start a process of its own again at once. */
    *ret = alive || (now.pid != 0 && d->n.service->process == NULL)
               ? PROOF_MISMATCH
               : PROOF_CONFIRMED;
    return 0;
}

static int
daemon_look_down(struct fault *f, enum proof *ret, struct error *err)
{
    return daemon_look_each(f, daemon_prove_node_down, ret, err);
}

int
daemon_prove_down(struct fault *f, enum proof *ret, struct error *err)
{
    return fault_prove_until(f, DAEMON_END_TIMEOUT_NS, DAEMON_POLL_NS,
                             daemon_look_down, ret, err);
}

static const char *
role_name(enum node_role role)
{
    switch (role) {
    case ROLE_UNKNOWN:
        return "unknown";
    case ROLE_PRIMARY:
        return "primary";
    case ROLE_BACKUP:
        return "backup";
    case ROLE_OTHER:
        return "other";
    }
    return "?";
}

static bool
daemon_acted(const struct fault *f, const struct daemon *d)
{
    return ((struct daemon_fault *)f->state)->acted[d->n.index] >> d->number &
           1;
}

/* Whether the process is not the one on which the fault acted. */
static bool
daemon_is_other(const struct fault *f, const struct daemon *d,
                const struct process_id *now)
{
    return !daemon_acted(f, d) || !process_same(now, daemon_before(f, d));
}

/* This fault has done its part: what ended is started, or not its to start. */
static bool
daemon_is_left_to_others(const struct fault *f, const struct daemon *d,
                         const struct process_id *now)
{
    return !daemon_acted(f, d) || now->starts > daemon_before(f, d)->starts ||
           (now->pid != 0 && daemon_is_other(f, d, now)) ||
           (others_hide(f, FAULT_HOLDS_DAEMON) >> d->n.index & 1);
}

/*
 * A driver that dies right after it ended a daemon leaves one that still runs
 * when its fault is undone, and is gone a moment later.  It is started once:
 * what ends again does so by itself.
 */
static int
daemon_start_late(struct fault *f, unsigned i, struct error *err)
{
    struct daemon_fault *d = f->state;

    if (!f->from_record || d->started_late[i] ||
        others_hide(f, FAULT_HOLDS_DAEMON) >> i & 1)
        return 0;
    d->started_late[i] = true;
    return daemon_restart(f->world, (node_set)1 << i, err);
}

/* A heal does not start what the main service starts: it restores that one. */
static const struct daemon *
daemon_to_restore(const struct daemon *d, struct daemon *main_service)
{
    if (d->n.service->process == NULL)
        return d;
    *main_service = *d;
    main_service->n.service = &d->n.system->services[0];
    main_service->number = 0;
    return main_service;
}

/* A daemon that recovers may accept a request and not respond, and the proof of
 * a quick fault must not block on that. */
static enum node_role
daemon_role(const struct fault *f, unsigned node)
{
    struct target_view view;

    if (!f->quick || !view_polls(f->world->view))
        return target_ask(f->world, node).role;
    view_get(f->world->view, &view);
    if (view.silent >> node & 1) {
        view_refresh(f->world->view, (node_set)1 << node);
        return ROLE_UNKNOWN;
    }
    if (node_set_has(view.primaries, node))
        return ROLE_PRIMARY;
    return view.backups >> node & 1 ? ROLE_BACKUP : ROLE_OTHER;
}

/* Notes a daemon that the heal started and that will not run again. */
static bool
daemon_has_exited(struct fault *f, const struct daemon *d,
                  const struct process_id *now)
{
    if (now->pid != 0 || f->from_record ||
        now->starts <= daemon_before(f, d)->starts ||
        system_may_restart(f->world->system))
        return false;
    f->exited |= (node_set)1 << d->n.index;
    json_object_set_new(json_object_get(f->evidence, d->label), "restored",
                        json_string(DAEMON_EXITED));
    return true;
}

static int
daemon_prove_node_up(struct fault *f, const struct daemon *hit, enum proof *ret,
                     struct error *err)
{
    const struct daemon *d = daemon_to_restore(hit, &(struct daemon){0});
    unsigned i = d->n.index;
    struct process_id now = {0};
    int64_t *look_ns =
        &((struct daemon_fault *)f->state)->look_ns[i][d->number];
    enum node_role role = daemon_role(f, i);
    /* A daemon may need the peers that another fault keeps down, and the heal
     * of that fault waits for this proof. */
    bool must_answer = (others_hide(f, FAULT_HOLDS_DAEMON) & f->targets) == 0;
    bool other;

    *ret = PROOF_MISMATCH;
    if (role == ROLE_UNKNOWN && clock_now_ns(f->world->clock) < *look_ns)
        return 0;
    *look_ns = clock_now_ns(f->world->clock) + DAEMON_SILENT_POLL_NS;
    if (daemon_look(d, &now, err) < 0 ||
        (now.pid == 0 && daemon_start_late(f, i, err) < 0))
        return -1;
    other = daemon_is_other(f, d, &now);
    json_object_set_new(
        f->evidence, d->label,
        json_pack("{s:i, s:I, s:b, s:b, s:s}", "pid", (int)now.pid,
                  "start_ticks", (json_int_t)now.start_ticks, "another", other,
                  "stopped", now.stopped, "role", role_name(role)));
    if (others_hide(f, FAULT_HIDES_SERVICE) >> i & 1)
        *ret = daemon_is_left_to_others(f, d, &now) ? PROOF_CONFIRMED
                                                    : PROOF_MISMATCH;
    else if (daemon_has_exited(f, d, &now))
        *ret = PROOF_CONFIRMED;
    else
        *ret = now.pid != 0 && !now.stopped && other &&
                       (role != ROLE_UNKNOWN || !must_answer)
                   ? PROOF_CONFIRMED
                   : PROOF_MISMATCH;
    return 0;
}

static int
daemon_look_up(struct fault *f, enum proof *ret, struct error *err)
{
    return daemon_look_each(f, daemon_prove_node_up, ret, err);
}

/*
 * The heal did its part: the daemon was started again.  Whether it then serves,
 * hangs or ends is the system's doing, and judged as such.
 */
static int
daemon_look_restored(struct fault *f, const struct daemon *hit, enum proof *ret,
                     struct error *err)
{
    const struct daemon *d = daemon_to_restore(hit, &(struct daemon){0});
    struct process_id now = {0};
    bool runs, again, held;

    if (daemon_look(d, &now, err) < 0)
        return -1;
    again = !f->from_record && now.starts > daemon_before(f, d)->starts;
    runs = now.pid != 0 && !now.stopped && daemon_is_other(f, d, &now);
    json_object_set_new(json_object_get(f->evidence, d->label), "restored",
                        json_string(runs    ? "runs, does not answer"
                                    : again ? DAEMON_EXITED
                                            : "no"));
    held = others_hide(f, FAULT_HOLDS_DAEMON) >> d->n.index & 1;
    *ret = runs || again || held ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

int
daemon_prove_up(struct fault *f, enum proof *ret, struct error *err)
{
    enum proof proof = PROOF_INCONCLUSIVE;

    if (fault_prove_in_time(f, FAULT_HEAL_TIMEOUT_NS, DAEMON_POLL_NS,
                            daemon_look_up, &proof, err) < 0)
        return -1;
    if (proof == PROOF_MISMATCH &&
        daemon_look_each(f, daemon_look_restored, &proof, err) < 0)
        return -1;
    *ret = proof;
    return 0;
}

/* ---- healing ---- */

struct daemon_start {
    const struct fault_world *world;
    node_set returning; /* the nodes that this heal starts */
};

static bool
daemon_all_serve(void *ctx)
{
    const struct daemon_start *s = ctx;
    const struct fault_world *w = s->world;
    char missing[SYSTEM_MISSING_MAX];

    return system_nodes_serve(
        w->system, w->cluster, s->returning, SYSTEM_SERVES,
        system_patience_ns(w->cluster, TARGET_STATUS_TIMEOUT_NS), missing);
}

static int
daemon_restart_node(void *ctx, unsigned i, struct error *err)
{
    struct daemon_start earlier = *(struct daemon_start *)ctx;
    const struct fault_world *w = earlier.world;
    struct system_node n = world_node(w, i);

    if (w->starting != NULL)
        w->starting(w->ctx, i);
    earlier.returning &= n.system->role == NULL ? 0 : n.system->role->after;
    if (earlier.returning != 0 && !w->network_gone)
        signals_poll(w->clock, clock_now_ns(w->clock) + DAEMON_ORDER_TIMEOUT_NS,
                     DAEMON_POLL_NS, daemon_all_serve, &earlier);
    if (system_start_down(&n, err) < 0)
        return -1;
    /* The time until here was Ordeal's, unless the node has waited for others.
     */
    if (w->starting != NULL && earlier.returning == 0)
        w->starting(w->ctx, i);
    return 0;
}

int
daemon_restart(const struct fault_world *w, node_set nodes, struct error *err)
{
    return fanout(nodes, daemon_restart_node, &(struct daemon_start){w, nodes},
                  err);
}

/* Some heals call this for each of their targets, side by side. */
int
daemon_bring_back(const struct fault *f, node_set nodes, struct error *err)
{
    node_set held = others_hide(f, FAULT_HOLDS_DAEMON);

    return fanout(nodes & ~held, daemon_restart_node,
                  &(struct daemon_start){f->world, f->targets & ~held}, err);
}

int
daemon_undo_restart(const struct fault_world *w, const json_t *record,
                    node_set nodes, struct error *err)
{
    return daemon_restart(w, nodes, err);
}

int
daemon_prove_outage(struct fault *f, enum fault_phase phase, enum proof *ret,
                    struct error *err)
{
    return phase == FAULT_EFFECT ? daemon_prove_down(f, ret, err)
                                 : daemon_prove_up(f, ret, err);
}

bool
daemon_is_gone(void *ctx)
{
    struct process_id now = {0};
    struct error ignored = {0};

    return daemon_look(ctx, &now, &ignored) == 0 && now.pid == 0;
}
