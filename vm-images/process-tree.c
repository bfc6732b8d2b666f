/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: read the parent of each process, then collect the root's
 * descendants breadth first.
 *
 * Failure modes: a process that ends while it is read is left out.
 */
#include "config.h"

#include "vm-images/process-tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>

#include "base/error.h"
#include "base/host/proc-stat.h"

/* A branch that still forks after so many passes fails its proof. */
#define TREE_BRANCH_PASSES 3

static bool
tree_read_file(const char *path, char *ret, size_t size)
{
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, ret, size - 1);

    if (n > 0)
        ret[n] = '\0';
    return n > 0;
}

bool
tree_process_read(pid_t pid, struct tree_process *ret)
{
    struct proc_stat s;

    if (!proc_stat_read(pid, &s))
        return false;
    *ret = (struct tree_process){.pid = s.pid,
                                 .parent = s.parent,
                                 .group = s.group,
                                 .state = s.state,
                                 .forked = s.forked,
                                 .start_ticks = s.start_ticks,
                                 .ended = proc_stat_has_ended(&s) &&
                                          s.thread_count <= 1};
    ret->wait_status = ret->ended ? s.wait_status : 0;
    for (size_t i = 0; i < sizeof(ret->name) - 1 && s.name[i] != '\0'; i++) {
        char c = s.name[i];

        ret->name[i] = c < ' ' || c > '~' || strchr("(),", c) ? '?' : c;
    }
    return true;
}

bool
tree_process_exists(const struct tree_process *p)
{
    struct tree_process now;

    return tree_process_read(p->pid, &now) && now.start_ticks == p->start_ticks;
}

int
tree_process_open(const struct tree_process *p)
{
    int fd = (int)syscall(SYS_pidfd_open, p->pid, 0);

    if (fd < 0 || tree_process_exists(p))
        return fd;
    close(fd);
    return -1;
}

void
tree_process_signal(const struct tree_process *p, int signo)
{
    CLEANUP_CLOSE int fd = tree_process_open(p);

    if (fd >= 0)
        syscall(SYS_pidfd_send_signal, fd, signo, NULL, 0);
    else if (tree_process_exists(p)) /* Linux before 5.3 has no pidfd. */
        kill(p->pid, signo);
}

static bool
tree_stop_is_pending(pid_t pid)
{
    static const char key[] = "\nShdPnd:";
    char path[32], text[4096];
    const char *line;

    snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
    return tree_read_file(path, text, sizeof(text)) &&
           (line = strstr(text, key)) != NULL &&
           (strtoull(line + strlen(key), NULL, 16) >> (SIGSTOP - 1) & 1) != 0;
}

/* A thread that waits for a disk, or in vfork() for a stopped child, does not
 * reach state T. */
bool
tree_process_is_stopped(const struct tree_process *p)
{
    bool runs = false, stops = false;
    struct dirent *entry;
    char path[32];
    DIR *threads;

    snprintf(path, sizeof(path), "/proc/%d/task", (int)p->pid);
    if (strchr("RS", p->state) != NULL || (threads = opendir(path)) == NULL)
        return false;
    while ((entry = readdir(threads)) != NULL) {
        struct proc_stat thread;

        if (entry->d_name[0] == '.' ||
            !proc_stat_read_at(dirfd(threads), entry->d_name, &thread))
            continue;
        runs = runs || strchr("RS", thread.state) != NULL;
        stops = stops || strchr("Tt", thread.state) != NULL;
    }
    closedir(threads);
    return !runs && (stops || tree_stop_is_pending(p->pid));
}

/* Reads all processes that can be in a tree. */
static bool
tree_read_candidates(struct tree *t)
{
    DIR *proc = opendir("/proc");
    struct dirent *entry;
    size_t capacity = 0;

    if (proc == NULL)
        return false;
    while ((entry = readdir(proc)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        /* Kernel threads are the majority in a guest; their session is 0. */
        if (pid <= 0 || getsid(pid) == 0)
            continue;
        if (t->count == capacity) {
            void *grown;

            capacity = 2 * capacity + 64;
            grown = reallocarray(t->processes, capacity, sizeof(*t->processes));
            if (grown == NULL)
                break;
            t->processes = grown;
        }
        t->count += tree_process_read(pid, &t->processes[t->count]);
    }
    closedir(proc);
    return entry == NULL;
}

bool
tree_read(pid_t root, struct tree *ret)
{
    size_t members = 0;

    *ret = (struct tree){.count = 0};
    if (!tree_read_candidates(ret)) {
        tree_release(ret);
        return false;
    }
    for (size_t next = 0; next <= members; next++) {
        pid_t parent = next == 0 ? root : ret->processes[next - 1].pid;

        for (size_t i = members; i < ret->count; i++) {
            struct tree_process p = ret->processes[i];

            if (p.parent != parent)
                continue;
            ret->processes[i] = ret->processes[members];
            ret->processes[members++] = p;
        }
    }
    ret->count = members;
    return true;
}

void
tree_release(struct tree *t)
{
    free(TAKE(t->processes));
    t->count = 0;
}

/*
 * A signal to a process group also reaches a child that is being forked, and so
 * a chain of processes that fork and exit faster than /proc is read.  A group
 * lies within one session, so all its processes are in the tree.
 */
static void
tree_signal_groups(pid_t root, const struct tree *t, int signo)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct tree_process *p = &t->processes[i];

        if (p->group > 1 && p->group != root &&
            (i == 0 || p->group != p[-1].group) && tree_process_exists(p))
            kill(-p->group, signo);
    }
}

/* Parents go first, so that they do not see their children stop. */
bool
tree_stop(pid_t root)
{
    CLEANUP(tree_release) struct tree t;
    bool stopped = tree_read(root, &t);

    for (size_t i = 0; i < t.count; i++) {
        if (t.processes[i].ended || tree_process_is_stopped(&t.processes[i]))
            continue;
        tree_process_signal(&t.processes[i], SIGSTOP);
        stopped = false;
    }
    tree_signal_groups(root, &t, SIGSTOP);
    return stopped;
}

/* Children go first: the kernel sends SIGHUP and SIGCONT to a stopped process
 * group that loses its parent. */
static void
tree_signal_upwards(pid_t root, int signo)
{
    CLEANUP(tree_release) struct tree t;

    tree_read(root, &t);
    for (size_t i = t.count; i > 0; i--)
        tree_process_signal(&t.processes[i - 1], signo);
    if (signo == SIGKILL)
        tree_signal_groups(root, &t, signo);
}

void
tree_continue(pid_t root)
{
    tree_signal_upwards(root, SIGCONT);
}

/*
 * SIGSTOP to a process stops its threads only once one of them has taken it,
 * and that one may be waiting for a CPU or a disk. With a signal of its own,
 * each thread stops before it leaves the kernel.
 */
static void
tree_process_freeze(const struct tree_process *p)
{
    struct dirent *entry;
    char path[32];
    DIR *threads;

    snprintf(path, sizeof(path), "/proc/%d/task", (int)p->pid);
    if (!tree_process_exists(p) || (threads = opendir(path)) == NULL)
        return;
    while ((entry = readdir(threads)) != NULL)
        if (entry->d_name[0] != '.')
            syscall(SYS_tgkill, p->pid, (pid_t)strtol(entry->d_name, NULL, 10),
                    SIGSTOP);
    closedir(threads);
}

static void
tree_freeze_descendants(pid_t top)
{
    CLEANUP(tree_release) struct tree t;

    tree_read(top, &t);
    for (size_t i = 0; i < t.count; i++)
        tree_process_freeze(&t.processes[i]);
}

/* The second pass gets the threads that began during the first. */
void
tree_freeze(pid_t root)
{
    tree_freeze_descendants(root);
    tree_stop(root);
    tree_freeze_descendants(root);
}

/* As in a crash of the machine, no process reacts to the end of another. */
void
tree_kill(pid_t root)
{
    tree_freeze(root);
    tree_signal_upwards(root, SIGKILL);
}

bool
tree_find(pid_t root, const char *name, struct tree_process *ret)
{
    CLEANUP(tree_release) struct tree t;

    tree_read(root, &t);
    for (size_t i = 0; i < t.count; i++) {
        if (!t.processes[i].ended && strcmp(t.processes[i].name, name) == 0) {
            *ret = t.processes[i];
            return true;
        }
    }
    return false;
}

/* Process groups are not signalled: they may reach beyond the branch. */
static void
tree_signal_descendants(pid_t top, int signo)
{
    CLEANUP(tree_release) struct tree t;

    tree_read(top, &t);
    for (size_t i = 0; i < t.count; i++)
        tree_process_signal(
            &t.processes[signo == SIGSTOP ? i : t.count - 1 - i], signo);
}

void
tree_signal_branch(const struct tree_process *top, int signo)
{
    if (signo == SIGSTOP || signo == SIGKILL) {
        tree_process_signal(top, SIGSTOP);
        for (int i = 0; i < TREE_BRANCH_PASSES; i++)
            tree_signal_descendants(top->pid, SIGSTOP);
    }
    if (signo == SIGKILL) {
        tree_process_freeze(top);
        tree_freeze_descendants(top->pid);
    }
    if (signo == SIGCONT || signo == SIGKILL)
        tree_signal_descendants(top->pid, signo);
    tree_process_signal(top, signo);
}
