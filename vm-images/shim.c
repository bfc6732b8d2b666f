/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: fork the main process, then read the tree whenever it may have
 * changed.  When the main process has exited or ended by SIGTERM, each
 * orphan gets SIGTERM, so that it can shut its own children down; all that is
 * left at the deadline gets SIGKILL.  After any other signal all are killed at
 * once.
 *
 * Failure modes: a process that SIGKILL does not end (a disk that hangs) keeps
 * the shim, and so the service, running.
 */
#include "config.h"

#include "vm-images/shim.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "devices/tracer/tracer.h"
#include "vm-images/crash-watch.h"
#include "vm-images/exit-status.h"
#include "vm-images/service-output.h"
#include "vm-images/svc-wire.h"

#define SHIM_INTERVAL_NS (200 * NS_PER_MS)
#define SHIM_KILL_INTERVAL_NS (20 * NS_PER_MS)

/* An exec changes only a name, so a quiet tree is read at times too. */
#define SHIM_QUIET_INTERVALS_MAX 25

/* With more new pids than this it is cheaper to read the whole tree. */
#define SHIM_NEW_PIDS_MAX 32

/* Orphans get this long to exit, unless a stop gives them longer. */
#define SHIM_GRACE_NS (2 * NS_PER_S)

/* Further orphans get no SIGTERM, only SIGKILL. */
#define SHIM_ORPHANS_MAX 1024

/* The tracer may be reading a program from a slow disk. */
#define SHIM_FOLLOW_NS (5 * NS_PER_S)

#define SHIM_DONE_FD (STDERR_FILENO + 1)
#define SHIM_TRACER_FD (SHIM_DONE_FD + 1)

struct shim {
    const struct shim_options *options;
    struct shim_state *state;
    struct crash_watch watch;
    bool main_ended, graceful;
    bool traced; /* and SHIM_TRACER_FD leads to the tracer */
    int64_t ended_ns;
    int loadavg_fd;
    int children_fd; /* reads SIGCHLD */
    long newest_pid;
    bool forked; /* in the last interval */
    pid_t terminated[SHIM_ORPHANS_MAX];
    size_t terminated_count;
};

void
shim_main_ended(const struct shim_options *options, struct shim_state *state,
                int wait_status)
{
    options->say("service %s: pid %d ended, %s %d%s", options->name,
                 (int)state->main.pid,
                 WIFSIGNALED(wait_status) ? "signal" : "exit status",
                 WIFSIGNALED(wait_status) ? WTERMSIG(wait_status)
                                          : WEXITSTATUS(wait_status),
                 state->stop_deadline_ns != 0 ? ", asked to stop" : "");
    state->wait_status = wait_status;
}

/* The tracer's connection closes before the kernel kills its processes, so this
 * line precedes those of their ends. */
static void
shim_check_tracer(struct shim *s)
{
    int late;

    if (!s->traced ||
        tracer_receive(SHIM_TRACER_FD, &late, sizeof(late), 0) != 0)
        return;
    s->traced = false;
    s->options->say("service %s: " SVC_LOST "tracer", s->options->name);
}

static void
shim_report_end(void *ctx, const struct crash_end *end)
{
    static const char *const kinds[] = {[END_CRASH] = "",
                                        [END_SERVER] = "",
                                        [END_WORKER] = ", a worker",
                                        [END_COMMAND] = ", a command"};
    struct shim *s = ctx;
    const struct tree_process *p = end->process;
    char how[32] = "status unknown", ports[8 * PORTS_MAX + 8] = "";
    int status = end->wait_status, len = 0;

    shim_check_tracer(s);
    /* Some helpers abort by design when the main process is gone.  A kill
     * leaves them no time for that. */
    if (p->pid == s->state->main.pid ||
        (WTERMSIG(status) == SIGABRT && s->main_ended && !s->state->killed))
        return;
    /* The end of the main process stands for these. */
    if (end->kind != END_CRASH &&
        (s->main_ended || s->state->killed || s->state->stop_deadline_ns != 0))
        return;
    if (status != EXIT_STATUS_UNKNOWN)
        snprintf(how, sizeof(how), "%s %d",
                 WIFSIGNALED(status) ? "signal" : "exit status",
                 WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
    for (unsigned i = 0; i < end->ports.count; i++)
        len += snprintf(ports + len, sizeof(ports) - (size_t)len, "%s %u",
                        i == 0 ? ", ports" : "", end->ports.items[i]);
    s->options->say("service %s: pid %d (%s) ended, %s%s%s", s->options->name,
                    (int)p->pid, p->name, how, kinds[end->kind], ports);
}

static void
shim_reap_main(struct shim *s)
{
    int status;

    if (s->main_ended || waitpid(s->state->main.pid, &status, WNOHANG) <= 0)
        return;
    shim_check_tracer(s);
    s->main_ended = true;
    s->graceful = !WIFSIGNALED(status) || WTERMSIG(status) == SIGTERM;
    s->ended_ns = clock_now_ns(clock_monotonic());
    shim_main_ended(s->options, s->state, status);
}

/* Sends SIGTERM once: many daemons take a second one as "exit at once". */
static void
shim_terminate(struct shim *s, pid_t orphan)
{
    for (size_t i = 0; i < s->terminated_count; i++)
        if (s->terminated[i] == orphan)
            return;
    if (s->terminated_count == SHIM_ORPHANS_MAX)
        return;
    s->terminated[s->terminated_count++] = orphan;
    kill(orphan, SIGTERM);
}

static bool
shim_must_kill(const struct shim *s)
{
    int64_t deadline_ns = s->state->stop_deadline_ns;

    if (deadline_ns < s->ended_ns + SHIM_GRACE_NS)
        deadline_ns = s->ended_ns + SHIM_GRACE_NS;
    return s->main_ended && (s->state->killed || !s->graceful ||
                             clock_now_ns(clock_monotonic()) >= deadline_ns);
}

/* Returns whether processes are left.  An orphan is reaped only after the watch
 * has seen it as a zombie. */
static bool
shim_step(struct shim *s)
{
    CLEANUP(tree_release) struct tree t;
    pid_t self = getpid();
    siginfo_t info;

    tree_read(self, &t);
    shim_reap_main(s);
    crash_watch_update(&s->watch, &t);
    if (shim_must_kill(s))
        tree_kill(self);
    for (size_t i = 0; i < t.count && t.processes[i].parent == self; i++) {
        const struct tree_process *p = &t.processes[i];

        if (p->pid == s->state->main.pid &&
            p->start_ticks == s->state->main.start_ticks)
            continue;
        if (p->ended)
            waitpid(p->pid, NULL, WNOHANG);
        else if (s->graceful)
            shim_terminate(s, p->pid);
    }
    return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

/* Whether the tree may have gained a process since the last call.  The last
 * field of /proc/loadavg is the newest pid. */
static bool
shim_sees_fork(struct shim *s)
{
    char text[128] = "";
    long before = s->newest_pid;

    if (pread(s->loadavg_fd, text, sizeof(text) - 1, 0) <= 0 ||
        strrchr(text, ' ') == NULL)
        return true;
    s->newest_pid = strtol(strrchr(text, ' '), NULL, 10);
    if (s->newest_pid < before || s->newest_pid > before + SHIM_NEW_PIDS_MAX)
        return true;
    for (long pid = before + 1; pid <= s->newest_pid; pid++) {
        struct tree_process p;

        if (tree_process_read((pid_t)pid, &p) &&
            (p.parent == getpid() || crash_watch_has(&s->watch, p.parent)))
            return true;
    }
    return false;
}

/* Reading /proc at each interval would take 4 % of an emulated processor.  It
 * is read twice after a fork, since an exec usually follows. */
static void
shim_wait(struct shim *s)
{
    int64_t interval_ns =
        shim_must_kill(s) ? SHIM_KILL_INTERVAL_NS : SHIM_INTERVAL_NS;
    struct signalfd_siginfo info;

    for (int i = 0; i < SHIM_QUIET_INTERVALS_MAX; i++) {
        bool forked_before = s->forked;

        if (crash_watch_wait(&s->watch, s->children_fd, interval_ns)) {
            (void)!read(s->children_fd, &info, sizeof(info));
            return;
        }
        if (s->main_ended)
            return;
        s->forked = shim_sees_fork(s);
        if (s->forked || forked_before || crash_watch_is_due(&s->watch))
            return;
        family_assign_roles(&s->watch.family);
    }
}

/* Applies what the main process must not inherit. */
static void
shim_protect(void)
{
    CLEANUP_CLOSE int fd = open("/proc/self/oom_score_adj", O_WRONLY);
    struct rlimit files;

    prctl(PR_SET_NAME, "ordeal-shim");
    (void)!write(fd, "-1000", 5);
    /* The watch holds one descriptor for each process. */
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
}

/* Returns whether the tracer may have attached. Without it the service runs all
 * the same. */
static bool
shim_follow(int tracer, pid_t pid)
{
    int code = 0;

    return tracer >= 0 && tracer_send(tracer, "follow %d", (int)pid) &&
           tracer_receive(tracer, &code, sizeof(code), SHIM_FOLLOW_NS) != 0 &&
           code == 0;
}

/* Keeps the two descriptors under their fixed numbers, and closes the rest. */
static void
shim_keep_only(int done_fd, int tracer)
{
    tracer = fcntl(tracer, F_DUPFD, SHIM_TRACER_FD + 1);
    dup2(done_fd, SHIM_DONE_FD);
    if (dup2(tracer, SHIM_TRACER_FD) < 0)
        close(SHIM_TRACER_FD);
    closefrom(SHIM_TRACER_FD + 1);
}

/* Exits with errno if the main process cannot be forked. */
static void
shim_run(const struct shim_options *options, struct shim_state *state,
         int ready_fd)
{
    struct shim s = {.options = options, .state = state};
    struct service_output output;
    int tracer, attached[2];
    sigset_t set;
    pid_t pid;

    sigfillset(&set);
    sigprocmask(SIG_SETMASK, &set, NULL);
    setsid();
    tracer = tracer_is_wanted() ? tracer_connect(true) : -1;
    if (service_output_open(options->log, &output, &state->output) < 0 ||
        pipe2(attached, O_CLOEXEC) < 0 ||
        prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 || (pid = fork()) < 0)
        _exit(errno);
    if (pid == 0) {
        close(attached[1]);
        if (tracer >= 0)
            (void)!read(attached[0], &(char){0}, 1);
        options->exec(options->ctx, output.write_fd);
    }
    state->main.pid = pid;
    tree_process_read(pid, &state->main);
    (void)!write(ready_fd, "", 1);
    options->say("service %s: started, pid %d", options->name, (int)pid);
    s.traced = shim_follow(tracer, pid);
    close(attached[1]);
    shim_keep_only(output.done_fd, tracer);
    shim_protect();
    crash_watch_init(&s.watch, pid, shim_report_end, &s);
    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    s.children_fd = signalfd(-1, &set, SFD_NONBLOCK);
    s.loadavg_fd = open("/proc/loadavg", O_RDONLY);
    s.newest_pid = pid - 1;
    while (shim_step(&s))
        shim_wait(&s);
    service_output_drain(SHIM_DONE_FD);
    _exit(0);
}

pid_t
shim_start(const struct shim_options *options, struct shim_state *state)
{
    int ready[2], code, status = 0;
    char byte;
    pid_t pid;

    *state = (struct shim_state){.wait_status = -1};
    if (pipe2(ready, O_CLOEXEC) < 0)
        return -1;
    pid = fork();
    if (pid == 0)
        shim_run(options, state, ready[1]);
    code = errno;
    close(ready[1]);
    if (pid > 0 && read(ready[0], &byte, 1) != 1) {
        waitpid(pid, &status, 0);
        code = WIFEXITED(status) ? WEXITSTATUS(status) : ESRCH;
        pid = -1;
    }
    close(ready[0]);
    errno = code;
    return pid;
}
