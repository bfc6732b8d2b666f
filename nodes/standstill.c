/* SPDX-License-Identifier: Apache-2.0 */
/* A thread for each node, so that no node works on while another is asked. */
#include "config.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/host/proc-stat.h"
#include "base/log.h"
#include "base/own-processes.h"
#include "nodes/machine.h"
#include "nodes/standstill.h"
#include "remote/local.h"

/* A process that is forked while others are stopped is found by another look.
 */
#define STANDSTILL_LOOKS_MAX 16

struct standstill_node {
    struct provider *provider;
    unsigned index;
    char namespace[64]; /* of a local node, and what was stopped in it */
    pid_t *stopped;
    size_t count;
    int result;
    struct error error;
    pthread_t thread;
};

struct standstill {
    unsigned node_count;
    struct standstill_node nodes[NODE_COUNT_MAX];
};

/* ---- processes of this host ---- */

/* "pid:[4026531836]", which tells namespaces apart. */
static bool
standstill_namespace(pid_t pid, char ret[static 64])
{
    char path[64];
    ssize_t len;

    snprintf(path, sizeof(path), "/proc/%d/ns/pid", (int)pid);
    len = readlink(path, ret, 63);
    ret[len < 0 ? 0 : len] = '\0';
    return len > 0;
}

/* Whether it runs, or may: 'T' is stopped, 'Z' has ended. */
static bool
standstill_runs(pid_t pid)
{
    struct proc_stat s;

    return proc_stat_read(pid, &s) && strchr("TtZX", s.state) == NULL;
}

static void
standstill_stop_process(struct standstill_node *n, pid_t pid)
{
    if (kill(pid, SIGSTOP) < 0)
        return;
    n->stopped = xrealloc(n->stopped, (n->count + 1) * sizeof(*n->stopped));
    n->stopped[n->count++] = pid;
}

/* Returns how many it stopped. The node's init runs on: it makes the driver's
 * sockets, and the node counts as lost if it does not answer. */
static size_t
standstill_look(struct standstill_node *n, pid_t init)
{
    DIR *proc = opendir("/proc");
    struct dirent *entry;
    size_t before = n->count;

    while (proc != NULL && (entry = readdir(proc)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        char other[64];

        if (pid > 0 && pid != init && standstill_namespace(pid, other) &&
            strcmp(other, n->namespace) == 0 && standstill_runs(pid))
            standstill_stop_process(n, pid);
    }
    if (proc != NULL)
        closedir(proc);
    return n->count - before;
}

static int
standstill_stop_local(struct standstill_node *n, struct error *err)
{
    const struct node *node = &n->provider->cluster.nodes[n->index];
    pid_t first;

    if (!local_find_process(node->endpoint.directory, &first))
        return 0; /* it is off */
    if (!standstill_namespace(first, n->namespace))
        return error_errno(err, ERROR_ENVIRONMENT, errno, "node %s",
                           node->name);
    for (int i = 0; i < STANDSTILL_LOOKS_MAX; i++)
        if (standstill_look(n, first) == 0)
            return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "node %s starts processes faster than they are stopped",
                     node->name);
}

/* ---- any node ---- */

static void *
standstill_begin_node(void *arg)
{
    struct standstill_node *n = arg;

    n->result = machine_can(n->provider, MACHINE_PAUSE)
                    ? machine_pause(n->provider, n->index, &n->error)
                    : standstill_stop_local(n, &n->error);
    return NULL;
}

/* nsenter, which started it from outside, stops with it. */
static void
standstill_continue(const struct standstill_node *n, pid_t pid)
{
    struct proc_stat s;
    char other[64];

    if (proc_stat_read(pid, &s) && s.parent > 1 &&
        standstill_namespace(s.parent, other) &&
        strcmp(other, n->namespace) != 0)
        kill(s.parent, SIGCONT);
    kill(pid, SIGCONT);
}

static void *
standstill_end_node(void *arg)
{
    struct standstill_node *n = arg;
    struct error err = {0};

    if (machine_can(n->provider, MACHINE_PAUSE) &&
        machine_resume(n->provider, n->index, &err) < 0)
        log_warning("standstill", "%s, continuing", err.text);
    while (n->count > 0)
        standstill_continue(n, n->stopped[--n->count]);
    free(TAKE(n->stopped));
    return NULL;
}

static void
standstill_all(struct standstill *s, void *(*act)(void *))
{
    bool threaded[NODE_COUNT_MAX];

    for (unsigned i = 0; i < s->node_count; i++) {
        struct standstill_node *n = &s->nodes[i];

        threaded[i] = pthread_create(&n->thread, NULL, act, n) == 0;
        if (!threaded[i])
            act(n);
    }
    for (unsigned i = 0; i < s->node_count; i++)
        if (threaded[i])
            pthread_join(s->nodes[i].thread, NULL);
}

struct standstill *
standstill_begin(struct provider *p, struct error *err)
{
    struct standstill *s = xcalloc(1, sizeof(*s));

    s->node_count = p->cluster.node_count;
    for (unsigned i = 0; i < s->node_count; i++)
        s->nodes[i] = (struct standstill_node){.provider = p, .index = i};
    own_processes_allow_stops(true);
    standstill_all(s, standstill_begin_node);
    for (unsigned i = 0; i < s->node_count; i++) {
        if (s->nodes[i].result == 0)
            continue;
        *err = s->nodes[i].error;
        standstill_end(s);
        return NULL;
    }
    return s;
}

void
standstill_end(struct standstill *s)
{
    if (s == NULL)
        return;
    standstill_all(s, standstill_end_node);
    own_processes_allow_stops(false);
    free(s);
}
