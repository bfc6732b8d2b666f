/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: a process that ends between two samples stays a command.
 * Without access to sockets there are no servers or workers, and each fork is a
 * part.
 */
#include "config.h"

#include "vm-images/process-roles.h"

#include <sys/param.h>

#include "base/clock.h"

/* A script's probe of another service holds its connection for less. */
constexpr int64_t ROLES_CONNECTED_NS = 3 * NS_PER_S;
/* Helpers and health checks end sooner. */
constexpr int64_t ROLES_LONG_LIVED_NS = 5 * NS_PER_S;
/* A stalled host does not make a command old. */
constexpr int64_t ROLES_STEP_MAX_NS = 400 * NS_PER_MS;
/* By then a fork has executed its program, or closed what it does not need. */
constexpr int64_t ROLES_FORK_SETTLED_NS = 150 * NS_PER_MS;

static struct member *
roles_find_live(const struct family *f, pid_t pid)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->members[i].process.pid == pid && !f->members[i].ended)
            return &f->members[i];
    return NULL;
}

static struct member *
roles_parent(const struct family *f, const struct member *m)
{
    if (m->process.pid == f->main)
        return NULL;
    return roles_find_live(f, m->process.parent) ?: roles_find_live(f, f->main);
}

static bool
roles_is_below_server(const struct family *f, const struct member *m)
{
    for (size_t depth = 0; depth < f->count && (m = roles_parent(f, m)) != NULL;
         depth++)
        if (m->role == PROCESS_SERVER || m->connected_ns != 0)
            return true;
    return false;
}

static void
roles_sample(struct family *f, struct member *m)
{
    if (m->sampled_ns == f->assigned_ns)
        return;
    m->sampled_ns = f->assigned_ns;
    m->sockets = process_sockets_read(m->process.pid, m->pidfd, &f->served);
    m->has_clients |= m->sockets.accepted;
    ports_add_all(&m->ports, &m->sockets.ports);
    if (m->role == PROCESS_SERVER)
        ports_add_all(&f->served, &m->ports);
}

/* A server may open further ports, above all soon after its first. */
static void
roles_follow_server(struct family *f, struct member *m)
{
    if (m->age_ns - m->role_age_ns < ROLES_LONG_LIVED_NS ||
        f->assigned_ns - m->sampled_ns >= ROLES_LONG_LIVED_NS)
        roles_sample(f, m);
    for (struct member *other = f->members; other < f->members + f->count;
         other++)
        if (other != m && other->role == PROCESS_SERVER && !other->ended &&
            ports_overlap(&m->ports, &other->ports))
            m->pooled = other->pooled = true;
}

static bool
roles_is_server(struct family *f, struct member *m)
{
    roles_sample(f, m);
    if (!m->sockets.connected)
        m->connected_ns = 0;
    else if (m->connected_ns == 0)
        m->connected_ns = f->assigned_ns;
    return m->ports.count > 0 ||
           (m->connected_ns != 0 && f->served.count == 0 &&
            f->assigned_ns - m->connected_ns >= ROLES_CONNECTED_NS);
}

/* A fork inherits its parent's listener. A worker keeps it, and accepts the
 * clients that its parent never sees. */
static enum process_role
roles_of_fork(struct family *f, struct member *m, struct member *parent)
{
    if (m->age_ns < ROLES_FORK_SETTLED_NS)
        return PROCESS_COMMAND;
    roles_sample(f, parent);
    if (parent->role == PROCESS_PART || parent->sockets.unreadable)
        return PROCESS_PART;
    roles_sample(f, m);
    if (!parent->sockets.listens)
        return m->sockets.listens ? PROCESS_WORKER : PROCESS_COMMAND;
    if (!m->sockets.listens)
        return PROCESS_PART;
    return parent->has_clients ||
                   (parent->role == PROCESS_WORKER && parent->process.forked)
               ? PROCESS_COMMAND
               : PROCESS_WORKER;
}

static enum process_role
roles_of_child(struct family *f, struct member *m)
{
    struct member *parent = roles_parent(f, m);

    if (m->process.forked && parent != NULL)
        return roles_of_fork(f, m, parent);
    roles_sample(f, m);
    return m->sockets.owned ? PROCESS_WORKER : PROCESS_COMMAND;
}

static void
roles_assign(struct family *f, struct member *m)
{
    if (m->role != PROCESS_SERVER && !roles_is_below_server(f, m) &&
        roles_is_server(f, m)) {
        m->role = PROCESS_SERVER;
        m->role_age_ns = m->age_ns;
        ports_add_all(&f->served, &m->ports);
    }
    if (m->role == PROCESS_SERVER)
        roles_follow_server(f, m);
    if (m->role == PROCESS_COMMAND)
        m->role = roles_of_child(f, m);
    if (m->role == PROCESS_COMMAND && m->age_ns >= ROLES_LONG_LIVED_NS)
        m->role = PROCESS_LONG_LIVED;
}

void
family_assign_roles(struct family *f)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    int64_t step_ns = MIN(now_ns - f->assigned_ns, ROLES_STEP_MAX_NS);

    f->assigned_ns = now_ns;
    for (struct member *m = f->members; m < f->members + f->count; m++) {
        /* A new member has the age -1. */
        m->age_ns += m->age_ns < 0 ? 1 : step_ns;
        if (!m->ended && f->count > 1)
            roles_assign(f, m);
    }
}
