/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member-replace: a member is taken out of the cluster for good, and a new one
 * with its name and an empty disk comes in its place when healed.
 *
 * Happy path: a node that stays takes the member out; its daemon ends and its
 * data is removed; the node that stays no longer lists it.  Heal: the node that
 * stays lets a new member in, whose first start joins; it is listed, and
 * serves.
 *
 * Failure modes: a system refuses changes while it does not know all members
 * well (etcd: for five seconds after a start), so each is tried again for a
 * while.  What was done is read from the list of members: the heal goes on
 * wherever it was left, also after the driver's death.  An inject that could
 * never read that list has changed nothing, and needs no heal.
 */
#include "config.h"

#include <stddef.h>

#include "base/signals.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"

#define MEMBERS_CHANGE_NS (20 * NS_PER_S)
#define MEMBERS_AGAIN_NS (500 * NS_PER_MS)

struct members_fault {
    struct daemon_fault daemon;
    bool tried;     /* a reboot may make the nemesis inject it again */
    bool untouched; /* its inject failed before it changed anything */
};

static bool
members_available(const struct fault_world *w)
{
    return daemon_available(w) && w->system->members != NULL;
}

/* Whether 'node' is a member, from one of those that are not in 'leaving'. */
static int
members_look(const struct fault_world *w, node_set leaving, unsigned node,
             struct system_node *ret_asked, bool *ret, struct error *err)
{
    const struct cluster *c = w->cluster;
    node_set staying =
        layout_group(&w->system->layout, c->node_count, node) & ~leaving;

    for (unsigned i = 0; i < c->node_count; i++)
        if (system_at(w->system, i)->members == NULL)
            staying &= ~((node_set)1 << i);
    if (staying == 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "no other node is left to ask");
    for (unsigned i = 0; i < c->node_count; i++) {
        if (!node_set_has(staying, i))
            continue;
        *ret_asked = world_node(w, i);
        if (w->system->members->look(ret_asked, node, ret, err) == 0)
            return 0;
    }
    return -1;
}

/* Until 'node' is a member, or is none. */
static int
members_change(const struct fault_world *w, node_set leaving, unsigned node,
               bool in, bool *untouched, struct error *err)
{
    const struct system_member_ops *ops = system_at(w->system, node)->members;
    int64_t deadline_ns = clock_now_ns(w->clock) + MEMBERS_CHANGE_NS;

    for (;;) {
        bool late = clock_now_ns(w->clock) >= deadline_ns;
        struct system_node asked;
        bool is = false;

        if (members_look(w, leaving, node, &asked, &is, err) == 0) {
            *untouched = false;
            if (is == in)
                return 0;
            if (!late && (in ? ops->add : ops->remove)(&asked, node, err) == 0)
                error_set(err, ERROR_ENVIRONMENT, "%s %s",
                          w->cluster->nodes[node].name,
                          in ? "was added, but is not listed as a member"
                             : "was removed, but is still listed as a member");
        }
        if (late || signals_overdue())
            return -1;
        clock_sleep_ns(w->clock, MEMBERS_AGAIN_NS);
    }
}

static int
members_stop(const struct fault_world *w, unsigned node, struct error *err)
{
    struct system_node n = world_node(w, node);

    return system_stop_set(&n, SERVICE_SET_ALL, MEMBERS_CHANGE_NS, err);
}

static int
members_inject(struct fault *f, struct error *err)
{
    const struct fault_world *w = f->world;
    struct members_fault *m = f->state;

    m->untouched = !m->tried;
    m->tried = true;
    if (daemon_remember(f, err) < 0)
        return -1;
    for (unsigned i = 0; i < w->cluster->node_count; i++) {
        bool stop_first;
        struct system_node asked;
        bool is;

        if (!(f->targets >> i & 1))
            continue;
        stop_first = system_at(w->system, i)->members->stop_first;
        if (stop_first && members_look(w, f->targets, i, &asked, &is, err) < 0)
            return -1;
        m->untouched &= !stop_first;
        if ((stop_first && members_stop(w, i, err) < 0) ||
            members_change(w, f->targets, i, false, &m->untouched, err) < 0 ||
            members_stop(w, i, err) < 0)
            return -1;
        m->daemon.acted[i] = SERVICE_SET_ALL;
    }
    return 0;
}

/* Makes a new member of the node, which does not run yet. */
static int
members_renew(const struct fault_world *w, unsigned node, struct error *err)
{
    const struct system_member_ops *ops = system_at(w->system, node)->members;
    const char *const wipe[] = {"rm", "-rf", ops->dir, NULL};
    const char *const make[] = {"mkdir", "-p", "-m", "0700", ops->dir, NULL};
    struct system_node n = world_node(w, node);

    if (members_stop(w, node, err) < 0 || remote_run(n.remote, wipe, err) < 0 ||
        remote_run(n.remote, make, err) < 0)
        return -1;
    return ops->prepare == NULL ? 0 : ops->prepare(&n, err);
}

/* A member that was let in already has no data of before either. */
static int
members_bring_back(const struct fault_world *w, node_set nodes, unsigned node,
                   struct error *err)
{
    node_set one = (node_set)1 << node;
    struct system_node asked;
    bool is = false;

    if (members_look(w, nodes, node, &asked, &is, err) < 0)
        return -1;
    if (!is && (members_renew(w, node, err) < 0 ||
                (system_at(w->system, node)->members->start_first &&
                 daemon_restart(w, one, err) < 0) ||
                members_change(w, nodes, node, true, &(bool){false}, err) < 0))
        return -1;
    return daemon_restart(w, one, err);
}

static int
members_bring_all_back(const struct fault_world *w, node_set nodes,
                       struct error *err)
{
    for (unsigned i = 0; i < w->cluster->node_count; i++)
        if ((nodes >> i & 1) && members_bring_back(w, nodes, i, err) < 0)
            return -1;
    return 0;
}

static int
members_heal(struct fault *f, struct error *err)
{
    const struct members_fault *m = f->state;

    return m->untouched ? 0 : members_bring_all_back(f->world, f->targets, err);
}

static int
members_undo(const struct fault_world *w, const json_t *record, node_set nodes,
             struct error *err)
{
    return members_bring_all_back(w, nodes, err);
}

static int
members_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    const struct fault_world *w = f->world;
    const struct members_fault *m = f->state;
    bool good = true;
    json_t *members;

    if (m->untouched && phase == FAULT_HEALED) {
        *ret = PROOF_CONFIRMED;
        return 0;
    }
    members = json_object();
    for (unsigned i = 0; i < w->cluster->node_count; i++) {
        struct system_node asked;
        bool is = false;

        if (!(f->targets >> i & 1))
            continue;
        if (members_look(w, f->targets, i, &asked, &is, err) < 0) {
            json_decref(members);
            return -1;
        }
        good = good && is == (phase == FAULT_HEALED);
        json_object_set_new(members, w->cluster->nodes[i].name,
                            json_boolean(is));
    }
    json_object_set_new(f->evidence, "members", members);
    *ret = good ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return good && phase == FAULT_HEALED ? daemon_prove_up(f, ret, err) : 0;
}

const struct fault_ops fault_member_replace_ops = {
    .name = "member-replace",
    .description = "a member is removed, and a new one replaces it",
    .hides = FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON,
    .takes = FAULT_TAKES_PROCESS | FAULT_TAKES_FILES,
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_MEMBERS,
    .takes_nodes_down = true,
    .may_exit = FAULT_EXIT_REMOVED,
    .state_size = sizeof(struct members_fault),
    .available = members_available,
    .inject = members_inject,
    .prove = members_prove,
    .heal = members_heal,
    .undo = members_undo,
};
