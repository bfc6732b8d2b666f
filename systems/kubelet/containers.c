/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container is a service of svc, so that faults hit it and its exits are
 * seen. It meets the kubelet in these files of KUBELET_DIR:
 *
 *   NAME.asks   its pid; its 'stop' removes that, which makes the pod unready
 *   NAME.runs   the same pid, once it may start
 *   NAME.began  the same pid, once its volumes exist
 *   NAME        the next container may start; it outlasts a kill
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "systems/kubelet/kubelet.h"

constexpr int64_t CONTAINER_POLL_NS = 50 * NS_PER_MS;
/* A probe's timeout does not count the start of its shell and its container. */
constexpr unsigned PROBE_SLACK_S = 1;

static pid_t
container_read_pid(const char *name, const char *suffix)
{
    CLEANUP_FREE char *path = xasprintf(KUBELET_DIR "/%s%s", name, suffix);
    CLEANUP_FREE char *text = file_read(path, 32, nullptr, &(struct error){});

    return text == nullptr ? 0 : (pid_t)strtol(text, nullptr, 10);
}

static void
container_write_pid(const char *name, const char *suffix, pid_t pid)
{
    CLEANUP_FREE char *path = xasprintf(KUBELET_DIR "/%s%s", name, suffix);
    CLEANUP_FREE char *text = xasprintf("%d", pid);

    file_write_atomic(path, text, strlen(text), 0644, &(struct error){});
}

void
container_await_turn(const char *name)
{
    while (container_read_pid(name, ".runs") != getppid()) {
        if (container_read_pid(name, ".asks") != getppid())
            container_write_pid(name, ".asks", getppid());
        clock_sleep_ns(clock_monotonic(), CONTAINER_POLL_NS);
    }
}

/* Returns the state of /proc/PID/stat; 'X' if the process is gone. */
static char
container_process_state(pid_t pid)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%d/stat", pid);
    CLEANUP_FREE char *text = file_read(path, 4096, nullptr, &(struct error){});
    const char *end = text == nullptr ? nullptr : strrchr(text, ')');

    return end == nullptr || end[1] == '\0' ? 'X' : end[2];
}

static pid_t
container_find(const struct container *c)
{
    pid_t pid = container_read_pid(c->name, ".asks");

    return pid <= 0 || container_process_state(pid) == 'X' ? 0 : pid;
}

bool
container_is_passed(const struct container *c)
{
    CLEANUP_FREE char *path = xasprintf(KUBELET_DIR "/%s", c->name);

    return path_exists(path);
}

bool
container_is_ready(const struct container *c)
{
    return c->once ? container_is_passed(c)
                   : c->stage == CONTAINER_STARTED &&
                         (c->readiness.passes || !c->readiness.command);
}

/* ---- probes ---- */

static void
probe_begin(struct probe *p, bool passes, int64_t started_ns)
{
    p->due_ns = started_ns + p->delay_s * NS_PER_S;
    p->passes = passes;
    p->streak = 0;
}

/* Returns whether 'passes' has changed. Kubernetes too may repeat a probe
 * sooner while the container is not ready. */
static bool
probe_follow(struct probe *p, int64_t now_ns)
{
    enum task_result result;

    if (p->command != nullptr && p->task.pid == 0 && now_ns >= p->due_ns) {
        task_start(&p->task, p->command,
                   now_ns + (p->timeout_s + PROBE_SLACK_S) * NS_PER_S);
        p->due_ns = now_ns + (p->passes ? p->period_s : 1) * NS_PER_S;
    }
    if (p->task.pid == 0 || (result = task_poll(&p->task, now_ns)) == TASK_RUNS)
        return false;
    p->streak = (result == TASK_SUCCEEDED) == p->passes ? 0 : p->streak + 1;
    if (p->streak < (p->passes ? p->failures : p->successes))
        return false;
    p->passes = !p->passes;
    p->streak = 0;
    p->due_ns = now_ns + (p->passes ? p->period_s : 1) * NS_PER_S;
    return true;
}

void
container_excuse(struct container *c)
{
    task_cancel(&c->startup.task);
    task_cancel(&c->readiness.task);
    task_cancel(&c->liveness.task);
}

/* ---- stages ---- */

static void
container_end(struct container *c)
{
    container_excuse(c);
    task_cancel(&c->hook);
    c->stage = CONTAINER_DOWN;
}

/* The driver reads this line (deployment/logs/panics.c). */
static void
container_restart(struct container *c, const char *what, const char *why)
{
    printf("WARNING container %s is restarted, because its %s failed: %s\n",
           c->name, what, why);
    container_end(c);
    task_start(&c->restarting, c->restart, INT64_MAX);
}

void
container_admit(struct container *c, int64_t now_ns)
{
    pid_t pid;

    if (c->stage != CONTAINER_DOWN || c->restarting.pid != 0 ||
        (pid = container_find(c)) == 0)
        return;
    c->pid = pid;
    c->started_ns = now_ns;
    c->stage = CONTAINER_IN_HOOK;
    probe_begin(&c->startup, false, now_ns);
    probe_begin(&c->readiness, false, now_ns);
    probe_begin(&c->liveness, true, now_ns);
    container_write_pid(c->name, ".runs", pid);
}

static void
container_follow_hook(struct container *c, int64_t now_ns)
{
    enum task_result result = TASK_SUCCEEDED;

    if (container_read_pid(c->name, ".began") != c->pid)
        return;
    if (c->post_start != nullptr && c->hook.pid == 0)
        task_start(&c->hook, c->post_start, INT64_MAX);
    if (c->post_start != nullptr)
        result = task_poll(&c->hook, now_ns);
    if (result == TASK_FAILED)
        container_restart(c, "postStart hook", c->hook.said);
    if (result != TASK_SUCCEEDED)
        return;
    c->stage = CONTAINER_STARTING;
    c->started_ns = now_ns;
    if (!c->sidecar)
        container_write_pid(c->name, "", c->pid);
}

static void
container_follow_startup(struct container *c, int64_t now_ns)
{
    struct probe *p = &c->startup;
    int64_t allowed_s = p->delay_s + (int64_t)p->failures * p->period_s;
    bool was_running = p->task.pid != 0;

    if (p->command == nullptr || probe_follow(p, now_ns)) {
        c->stage = CONTAINER_STARTED;
        container_write_pid(c->name, "", c->pid);
    } else if (was_running && p->task.pid == 0 &&
               (now_ns - c->started_ns) / NS_PER_S >= allowed_s) {
        container_restart(c, "startup probe", p->task.said);
    }
}

static void
container_follow_probes(struct container *c, int64_t now_ns)
{
    struct probe *r = &c->readiness;
    bool was_running = r->task.pid != 0;

    if (probe_follow(r, now_ns) && r->passes) {
        printf("container %s is ready\n", c->name);
        c->reason[0] = '\0';
    } else if (was_running && r->task.pid == 0 && !r->passes &&
               r->streak == 0 && strcmp(c->reason, r->task.said) != 0) {
        printf("container %s is not ready: %s\n", c->name, r->task.said);
        memcpy(c->reason, r->task.said, sizeof(c->reason));
    }
    /* Only its heal ends a pause. A traced process shows it as 't'. */
    if (strchr("Tt", container_process_state(c->pid)) != nullptr)
        task_cancel(&c->liveness.task);
    else if (probe_follow(&c->liveness, now_ns))
        container_restart(c, "liveness probe", c->liveness.task.said);
}

void
container_follow(struct container *c, int64_t now_ns)
{
    if (c->restarting.pid != 0 &&
        task_poll(&c->restarting, now_ns) == TASK_FAILED)
        printf("container %s was not restarted: %s\n", c->name,
               c->restarting.said);
    if (c->stage != CONTAINER_DOWN && container_find(c) != c->pid)
        container_end(c);
    if (c->stage == CONTAINER_IN_HOOK && !c->once)
        container_follow_hook(c, now_ns);
    if (c->stage == CONTAINER_STARTING)
        container_follow_startup(c, now_ns);
    if (c->stage == CONTAINER_STARTED)
        container_follow_probes(c, now_ns);
}
