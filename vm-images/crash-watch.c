/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: keep a member and a pidfd for each process of the tree, and ask
 * for its wait status when it is a zombie or gone.
 *
 * Failure modes: without memory, descriptors or kernel support an end or its
 * status is missed; none is ever guessed.
 */
#include "config.h"

#include "vm-images/crash-watch.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/error.h"
#include "vm-images/exit-status.h"

/* The kernel may send the event after the parent has reaped the process. */
#define CRASH_WATCH_ABSENCES_MAX 2

/* Shells and the JVM turn the signal that ends them into this plus its number.
 */
#define CRASH_WATCH_SIGNALLED 128
/* timeout(1) has asked its child to end. */
#define CRASH_WATCH_TIMED_OUT 124

#define FOR_EACH_MEMBER(m, w)                                                  \
    for (struct member *m = (w)->family.members;                               \
         m < (w)->family.members + (w)->family.count; m++)

void
crash_watch_init(struct crash_watch *w, pid_t main, crash_watch_report *report,
                 void *ctx)
{
    *w = (struct crash_watch){.report = report,
                              .ctx = ctx,
                              .family.main = main,
                              .events_fd = exit_status_subscribe()};
}

/* ---- what an end means ---- */

static bool
crash_watch_is_crash(int signo)
{
    return signo == SIGSEGV || signo == SIGBUS || signo == SIGILL ||
           signo == SIGFPE || signo == SIGABRT || signo == SIGTRAP ||
           signo == SIGSYS;
}

/* Returns the signal that ended the process or the child that it wraps, or 0.
 */
static int
crash_watch_signal(int wait_status)
{
    int signo = WEXITSTATUS(wait_status) - CRASH_WATCH_SIGNALLED;

    if (wait_status == EXIT_STATUS_UNKNOWN)
        return 0;
    if (WIFSIGNALED(wait_status))
        return WTERMSIG(wait_status);
    return signo > 0 && signo < SIGRTMIN ? signo : 0;
}

/* A server that has ended takes its workers with it. A server or a worker may
 * also kill a helper that takes too long, which no supervisor does. */
static bool
crash_watch_ended_by_parent(const struct crash_watch *w,
                            const struct member *child)
{
    bool is_killed_helper = child->role == PROCESS_LONG_LIVED &&
                            crash_watch_signal(child->wait_status) == SIGKILL;

    FOR_EACH_MEMBER (m, w)
        if (m->process.pid == child->first_parent &&
            ((m->ended && m->role == PROCESS_SERVER) ||
             (is_killed_helper && m->role >= PROCESS_WORKER)))
            return true;
    return false;
}

static bool
crash_watch_describe_server(const struct member *m, struct crash_end *end)
{
    int signo = crash_watch_signal(end->wait_status);

    end->kind = END_SERVER;
    if (signo == SIGTERM || signo == SIGKILL)
        end->wait_status = W_EXITCODE(0, signo);
    if (!m->pooled && end->wait_status <= 0)
        end->ports = m->ports;
    return end->wait_status != 0 || end->ports.count > 0;
}

static bool
crash_watch_describe_worker(struct crash_end *end)
{
    int signo = crash_watch_signal(end->wait_status);

    end->kind = END_WORKER;
    if (signo == SIGKILL) {
        end->wait_status = W_EXITCODE(0, signo);
        return true;
    }
    return end->wait_status != 0 &&
           end->wait_status != W_EXITCODE(CRASH_WATCH_TIMED_OUT, 0) &&
           (signo == 0 || crash_watch_is_crash(signo));
}

static void
crash_watch_settle(struct crash_watch *w, struct member *m)
{
    struct crash_end end = {END_COMMAND, &m->process, m->wait_status, {}};
    bool counts = m->wait_status == W_EXITCODE(1, 0) && m->age_ns > 0;

    if (m->wait_status == EXIT_STATUS_UNKNOWN && w->events_fd >= 0)
        end.wait_status = 0;
    if (m->role == PROCESS_SERVER)
        counts = crash_watch_describe_server(m, &end);
    else if (m->role >= PROCESS_LONG_LIVED)
        counts = !crash_watch_ended_by_parent(w, m) &&
                 crash_watch_describe_worker(&end);
    if (counts)
        w->report(w->ctx, &end);
    m->settled = true;
}

/* ---- seeing ends ---- */

static void
crash_watch_learn_status(struct crash_watch *w, struct member *m, int status)
{
    if (status == EXIT_STATUS_UNKNOWN || m->settled || m->wait_status > 0)
        return;
    m->wait_status = status;
    m->settled = WIFSIGNALED(status) && crash_watch_is_crash(WTERMSIG(status));
    if (m->settled)
        w->report(w->ctx,
                  &(struct crash_end){END_CRASH, &m->process, status, {}});
}

/* A process that it has forked may go on listening, as after a reload. */
static void
crash_watch_see_end(const struct crash_watch *w, struct member *gone)
{
    if (gone->ended)
        return;
    gone->ended = true;
    FOR_EACH_MEMBER (m, w)
        gone->pooled |= !m->ended && m->first_parent == gone->process.pid &&
                        ports_overlap(&m->ports, &gone->ports);
}

/* Finds or adds the member.  Returns NULL if there is no memory. */
static struct member *
crash_watch_member(struct crash_watch *w, const struct tree_process *p)
{
    struct family *f = &w->family;
    struct member *grown;

    FOR_EACH_MEMBER (m, w)
        if (m->process.pid == p->pid &&
            m->process.start_ticks == p->start_ticks)
            return m;
    grown = reallocarray(f->members, f->count + 1, sizeof(*grown));
    if (grown == NULL)
        return NULL;
    f->members = grown;
    grown[f->count] = (struct member){.pidfd = tree_process_open(p),
                                      .first_parent = p->parent,
                                      .age_ns = -1,
                                      .wait_status = EXIT_STATUS_UNKNOWN};
    return &grown[f->count++];
}

static void
crash_watch_refresh(struct crash_watch *w, const struct tree_process *p)
{
    struct member *m = crash_watch_member(w, p);

    if (m == NULL)
        return;
    /* It has executed another program. */
    if (m->process.forked && !p->forked && m->role != PROCESS_SERVER) {
        m->role = PROCESS_COMMAND;
        m->age_ns = -1;
    }
    m->process = *p;
    m->absences = 0;
}

static void
crash_watch_read_statuses(struct crash_watch *w)
{
    int status;
    pid_t pid;

    while (exit_status_receive(w->events_fd, &pid, &status))
        FOR_EACH_MEMBER (m, w)
            if (m->process.pid == pid)
                crash_watch_learn_status(w, m, status);
    FOR_EACH_MEMBER (m, w) {
        if (m->absences > 0)
            crash_watch_learn_status(w, m, exit_status_of_pidfd(m->pidfd));
        else if (m->process.ended)
            crash_watch_learn_status(w, m, m->process.wait_status);
        else
            continue;
        crash_watch_see_end(w, m);
    }
}

void
crash_watch_update(struct crash_watch *w, const struct tree *t)
{
    struct family *f = &w->family;

    FOR_EACH_MEMBER (m, w)
        m->absences++;
    for (size_t i = 0; i < t->count; i++)
        crash_watch_refresh(w, &t->processes[i]);
    crash_watch_read_statuses(w);
    FOR_EACH_MEMBER (m, w) {
        if (m->noticed && !m->settled)
            crash_watch_settle(w, m);
        m->noticed = m->ended;
    }
    for (size_t i = f->count; i > 0; i--) {
        struct member *m = &f->members[i - 1];

        if (m->absences < CRASH_WATCH_ABSENCES_MAX)
            continue;
        if (m->pidfd >= 0)
            close(m->pidfd);
        *m = f->members[--f->count];
    }
    family_assign_roles(f);
}

/* The parent is woken at the same time, and may reap the zombie first. */
static void
crash_watch_read_zombie(struct crash_watch *w, struct member *m)
{
    struct tree_process now;

    if (tree_process_read(m->process.pid, &now) && now.ended &&
        now.start_ticks == m->process.start_ticks)
        crash_watch_learn_status(w, m, now.wait_status);
    crash_watch_see_end(w, m);
}

bool
crash_watch_wait(struct crash_watch *w, int fd, int64_t timeout_ns)
{
    struct member *members = w->family.members;
    CLEANUP_FREE struct pollfd *many =
        calloc(w->family.count + 1, sizeof(*many));
    struct pollfd one = {}, *fds = many ?: &one;
    size_t count = many == NULL ? 0 : w->family.count;
    int64_t until_ns = clock_now_ns(clock_monotonic()) + timeout_ns;

    fds[count] = (struct pollfd){.fd = fd, .events = POLLIN};
    while (timeout_ns > 0 && fds[count].revents == 0) {
        for (size_t i = 0; i < count; i++)
            fds[i] =
                (struct pollfd){.fd = members[i].ended ? -1 : members[i].pidfd,
                                .events = POLLIN};
        if (poll(fds, count + 1, (int)(timeout_ns / NS_PER_MS)) == 0)
            return false;
        for (size_t i = 0; i < count; i++)
            if (fds[i].revents != 0)
                crash_watch_read_zombie(w, &members[i]);
        timeout_ns = until_ns - clock_now_ns(clock_monotonic());
    }
    return fds[count].revents != 0;
}

bool
crash_watch_is_due(const struct crash_watch *w)
{
    FOR_EACH_MEMBER (m, w)
        if (m->ended && !m->settled)
            return true;
    return false;
}

bool
crash_watch_has(const struct crash_watch *w, pid_t pid)
{
    FOR_EACH_MEMBER (m, w)
        if (m->process.pid == pid)
            return true;
    return false;
}
