/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a followed process executes a program. If that has functions, it
 * gets breakpoints. A shell or another wrapper stays followed for the programs
 * that it starts. Any other is detached before its first instruction.
 *
 * Signals are passed on, and SIGSTOP keeps its effect (PTRACE_LISTEN).
 *
 * Failure modes: a thread may be killed at any time, so each ptrace may fail.
 * Its end is reported later.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include "devices/tracer/internal.h"
#include "devices/wallclock/wallclock.h"

constexpr long THREADS_FOLLOW_OPTIONS =
    PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
    PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC | PTRACE_O_EXITKILL;
constexpr int THREADS_SYSCALL_STOP = SIGTRAP | 0x80;

struct thread *
threads_find(const struct tracer *tr, pid_t id)
{
    FOR_EACH_THREAD (t, tr)
        if (t->id == id)
            return t;
    return NULL;
}

static struct thread *
threads_add(struct tracer *tr, pid_t id)
{
    struct thread *t = xcalloc(1, sizeof(*t));

    *t = (struct thread){.next = tr->threads, .id = id, .process = id};
    return tr->threads = t;
}

void
threads_forget(struct tracer *tr, pid_t id)
{
    struct thread **at = &tr->threads, *t;

    stalls_end(tr, id);
    while (*at != NULL && (*at)->id != id)
        at = &(*at)->next;
    if ((t = *at) == NULL)
        return;
    *at = t->next;
    free(t);
}

int
threads_follow(struct tracer *tr, pid_t pid)
{
    if (ptrace(PTRACE_SEIZE, pid, 0L, THREADS_FOLLOW_OPTIONS) < 0)
        return errno;
    threads_add(tr, pid);
    return 0;
}

int
threads_borrow(struct tracer *tr, pid_t id)
{
    if (ptrace(PTRACE_SEIZE, id, 0L, (long)PTRACE_O_TRACESYSGOOD) < 0)
        return errno;
    threads_add(tr, id)->borrowed = true;
    return 0;
}

static void
threads_detach(struct tracer *tr, pid_t id, int signo)
{
    ptrace(PTRACE_DETACH, id, 0L, (long)signo);
    threads_forget(tr, id);
}

void
threads_resume(struct tracer *tr, struct thread *t, int signo)
{
    enum stall_stage stage =
        tr->stall.thread == t->id ? tr->stall.stage : STALL_NONE;

    t->parked_until_ns = 0;
    if (t->borrowed && stage == STALL_NONE) {
        threads_detach(tr, t->id, signo);
        return;
    }
    /* Any stop uses up an earlier interrupt. */
    if (stage == STOPPING)
        ptrace(PTRACE_INTERRUPT, t->id, 0L, 0L);
    ptrace(stage == APPROACHING ? PTRACE_SYSCALL : PTRACE_CONT, t->id, 0L,
           (long)signo);
}

int64_t
threads_tick(struct tracer *tr)
{
    int64_t next_ns = TRACER_NEVER;

    for (struct thread *t = tr->threads, *next; t != NULL; t = next) {
        next = t->next;
        if (t->parked_until_ns > tr->now_ns)
            next_ns = MIN(next_ns, t->parked_until_ns);
        else if (t->parked_until_ns != 0)
            threads_resume(tr, t, 0);
    }
    return next_ns;
}

void
threads_each_process(struct tracer *tr,
                     void (*visit)(struct tracer *, struct thread *))
{
    FOR_EACH_THREAD (t, tr) {
        const struct thread *first = tr->threads;

        /* The list has the newest first, and only a main thread lingers. */
        while (first->process != t->process)
            first = first->next;
        if (first == t && t->program != NULL)
            visit(tr, t);
    }
}

/* ---- programs ---- */

static void
threads_read_path(pid_t id, char ret[static PATH_MAX])
{
    char link[32];
    ssize_t len;

    snprintf(link, sizeof(link), "/proc/%d/exe", (int)id);
    len = readlink(link, ret, PATH_MAX - 1);
    ret[MAX(len, 0)] = '\0';
    for (; *ret != '\0'; ret++)
        if ((unsigned char)*ret < ' ')
            *ret = '?';
}

static bool
threads_is_wrapper(const char *path)
{
    static const char wrappers[] =
        " ash bash busybox catatonit chpst chroot chrt coreutils dash "
        "docker-init dumb-init env flock gosu ionice ksh mksh nice nohup "
        "nsenter numactl ordeal-enter ordeal-kubelet prlimit runuser setarch "
        "setpriv setsid sh stdbuf su su-exec sudo taskset time timeout tini "
        "tini-static unshare xargs zsh ";
    char word[32];

    return snprintf(word, sizeof(word), " %s ", basename(path)) <
               (int)sizeof(word) &&
           strstr(wrappers, word) != NULL;
}

/* Their functions are not the user's, and some change their own code. */
static bool
threads_is_runtime(const char *path)
{
    static const char runtimes[] =
        " beam bun deno dotnet epmd erl_child_setup erlexec inet_gethost java "
        "lua luajit mono node nodejs perl php pypy python ruby ";
    const char *name = basename(path);
    char word[32];

    return snprintf(word, sizeof(word), " %.*s ",
                    (int)strcspn(name, ".0123456789"),
                    name) < (int)sizeof(word) &&
           strstr(runtimes, word) != NULL;
}

static bool
threads_needs_clock(pid_t id)
{
    CLEANUP_CLOSE int fd = thread_open(id, "exe", O_RDONLY);

    return access(WALLCLOCK_FILE, F_OK) == 0 &&
           executable_find_clock(fd) == EXECUTABLE_CLOCK_BY_TRACER;
}

/* Returns whether the process stays followed. */
static bool
threads_exec(struct tracer *tr, struct thread *t)
{
    unsigned long former = 0;
    struct traced_program *p;
    char path[PATH_MAX];

    ptrace(PTRACE_GETEVENTMSG, t->id, 0L, &former);
    if ((pid_t)former != t->id)
        threads_forget(tr, (pid_t)former);
    t->program = NULL;
    threads_read_path(t->id, path);
    if (threads_needs_clock(t->id))
        clock_install(t->id);
    if (threads_is_wrapper(path))
        return true;
    if (!tr->measures && !tr->catches)
        return false;
    p = threads_is_runtime(path) ? NULL : breakpoints_program(tr, t->id);
    if (p == NULL || p->count == 0) {
        tracer_log(tr, "spared %d %d %s\n",
                   p != NULL                  ? p->kind
                   : threads_is_runtime(path) ? EXECUTABLE_RUNTIME
                                              : EXECUTABLE_FOREIGN,
                   (int)t->id, path);
        return false;
    }
    t->program = p;
    t->base = thread_read_auxiliary(t->id, AT_ENTRY) - p->entry;
    tracer_log(tr, "program %" PRIx64 " %d %s\n", p->id, (int)t->id, path);
    breakpoints_arm(tr, t, FUNCTION_CALM);
    holds_arm(tr, t);
    return true;
}

static pid_t
threads_read_process(pid_t id)
{
    CLEANUP_CLOSE int fd = thread_open(id, "status", O_RDONLY);
    char text[512] = "";
    const char *line;

    (void)!read(fd, text, sizeof(text) - 1);
    line = strstr(text, "\nTgid:");
    return line == NULL ? id
                        : (pid_t)strtol(line + strlen("\nTgid:"), NULL, 10);
}

/* A new thread or process may stop before its parent, or outlive it. So /proc
 * says what it runs. */
static struct thread *
threads_adopt(struct tracer *tr, pid_t id)
{
    pid_t process = threads_read_process(id);
    const struct thread *main = threads_find(tr, process);
    struct thread *t = threads_add(tr, id);
    char path[PATH_MAX];

    t->process = process;
    if (main != NULL) {
        t->program = main->program;
        t->base = main->base;
        return t;
    }
    threads_read_path(id, path);
    t->program = threads_is_wrapper(path) ? NULL : breakpoints_program(tr, id);
    if (t->program != NULL)
        t->base = thread_read_auxiliary(id, AT_ENTRY) - t->program->entry;
    return t;
}

/* ---- stops ---- */

/* A traced process that is paused has the state t, where others expect T. So
 * only an order justifies that. */
static void
threads_stop_group(struct tracer *tr, struct thread *t)
{
    stalls_end(tr, t->id);
    if (t->program == NULL && (t->borrowed || !(tr->measures || tr->catches)))
        threads_detach(tr, t->id, 0);
    else
        ptrace(PTRACE_LISTEN, t->id, 0L, 0L);
}

void
threads_observe(struct tracer *tr, pid_t id, int wait_status)
{
    struct thread *t = threads_find(tr, id);
    int signo = WSTOPSIG(wait_status), event = wait_status >> 16;

    if (!WIFSTOPPED(wait_status)) {
        threads_forget(tr, id);
        return;
    }
    /* An exec has given a borrowed thread the id of its process. */
    if (t == NULL && event == 0) {
        threads_detach(tr, id, signo == THREADS_SYSCALL_STOP ? 0 : signo);
        return;
    }
    t = t ?: threads_adopt(tr, id);
    t->parked_until_ns = 0;
    if (event == PTRACE_EVENT_STOP && signo != SIGTRAP) {
        threads_stop_group(tr, t);
    } else if (event == PTRACE_EVENT_EXEC && !threads_exec(tr, t)) {
        threads_detach(tr, id, 0);
    } else if (event != 0 || signo == THREADS_SYSCALL_STOP) {
        if (!stalls_keep(tr, t))
            threads_resume(tr, t, 0);
    } else if (signo != SIGTRAP || !breakpoints_hit(tr, t)) {
        threads_resume(tr, t, signo);
    } else if (t->parked_until_ns == 0) {
        threads_resume(tr, t, 0);
    } else {
        stalls_end(tr, id);
    }
}
