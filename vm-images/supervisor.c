/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a client connects, sends one request, gets one reply.  A start
 * forks a shim; its child reports through a pipe that exec closes.  A stop or a
 * kill is answered when the reaper hands over the end of the shim.
 *
 * Failure modes: too many clients or services, a request that is malformed or
 * does not come, an exec that fails or hangs on its log file, a daemon that
 * does not end in time: each is one reply with the reason.  A client that went
 * away takes nothing with it.
 */
#include "config.h"

#include "vm-images/supervisor.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "vm-images/init.h"
#include "vm-images/svc-wire.h"

#define REQUEST_TIMEOUT_NS (5 * NS_PER_S)

/* An exec waits for the log's disk only: a stalled one must not hold us. */
#define START_TIMEOUT_NS (10 * NS_PER_S)

/* A pause is answered by then, also if a process has not stopped yet. */
#define PAUSE_TIMEOUT_NS (2 * NS_PER_S)
#define PAUSE_RETRY_NS (2 * NS_PER_MS)

/* After a stop's timeout the shim kills the orphans that are left. */
#define ORPHANS_TIMEOUT_NS (5 * NS_PER_S)

/* Cores are taken into the bundle, which has the same limit per file. */
#define SUPERVISOR_PIDS_SKIPPED_MAX 20000
#define CORE_BYTES_MAX (64u << 20)

struct request {
    char *argv[SVC_ARGS_MAX + 1];
    int argc;
};

/* What 'svc start' asks for; all borrowed from the request. */
struct start {
    const char *dir, *log;
    char assertions[256]; /* the file for the Antithesis SDKs */
    char *const *argv;
    int report_fd; /* for a struct start_failure */
};

static void client_drop(struct client *c);

static void
boot_id_read(char ret[static 40])
{
    CLEANUP_FREE char *text = NULL;
    struct error ignored;

    text = file_read("/proc/sys/kernel/random/boot_id", 64, NULL, &ignored);
    snprintf(ret, 40, "%.36s", text == NULL ? "" : text);
}

/*
 * Every boot would give out the same few pids, so a stale pid file would name a
 * living process, and PostgreSQL for one then refuses to start. A child does
 * it, because a node on an SSH host covers /proc/sys with a read-only mount.
 */
static void
supervisor_skip_pids(void)
{
    static const char path[] = "/proc/sys/kernel/ns_last_pid";
    pid_t child = fork();
    struct timespec now;

    if (child > 0)
        waitpid(child, NULL, 0);
    if (child != 0)
        return;
    if (access(path, W_OK) < 0 && unshare(CLONE_NEWNS) == 0 &&
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0)
        umount2("/proc/sys", MNT_DETACH);
    /* The clock's microseconds; a guest has no entropy yet. */
    clock_gettime(CLOCK_MONOTONIC, &now);
    dprintf(open(path, O_WRONLY), "%d",
            1000 + (int)(now.tv_nsec / 1000 % SUPERVISOR_PIDS_SKIPPED_MAX));
    _exit(0);
}

int
supervisor_open(struct supervisor *s, const char *socket_path,
                const char *log_dir,
                void (*say)(const char *fmt, ...) PRINTF_LIKE(1, 2),
                struct error *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd;

    assert(strlen(socket_path) < sizeof(address.sun_path));
    *s = (struct supervisor){.listen_fd = -1, .log_dir = log_dir, .say = say};
    boot_id_read(s->boot_id);
    if (getpid() == 1)
        supervisor_skip_pids();
    memcpy(address.sun_path, socket_path, strlen(socket_path) + 1);
    fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socket");
    if ((unlink(socket_path) < 0 && errno != ENOENT) ||
        bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        chmod(socket_path, 0600) < 0 ||
        listen(fd, SUPERVISOR_CLIENTS_MAX) < 0) {
        int code = errno;

        close(fd);
        return error_errno(err, ERROR_ENVIRONMENT, code, "'%s'", socket_path);
    }
    s->listen_fd = fd;
    /* A daemon may change its user. Tests have a socket of their own. */
    if (strcmp(socket_path, SVC_SOCKET) == 0 &&
        mkdir(SVC_ASSERTIONS_DIR, 0700) == 0)
        chmod(SVC_ASSERTIONS_DIR, 01777);
    return 0;
}

static void
client_drop(struct client *c)
{
    if (c->phase == CLIENT_FREE)
        return;
    close(c->fd);
    if (c->exec_fd >= 0)
        close(c->exec_fd);
    *c = (struct client){.phase = CLIENT_FREE, .fd = -1, .exec_fd = -1};
}

/* Answers and is done with this client.  It may have gone: nobody minds. */
static void
client_reply(struct client *c, enum svc_status status, const char *text)
{
    struct buf reply;
    char head = (char)status;

    buf_init(&reply, SVC_REPLY_BYTES_MAX - 1);
    buf_append(&reply, &head, 1);
    buf_puts(&reply, text);
    (void)!send(c->fd, reply.data, reply.len, MSG_NOSIGNAL | MSG_DONTWAIT);
    buf_release(&reply);
    client_drop(c);
}

static void client_fail(struct client *c, enum svc_status status,
                        const char *fmt, ...) PRINTF_LIKE(3, 4);

static void
client_fail(struct client *c, enum svc_status status, const char *fmt, ...)
{
    char text[512], line[520];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    snprintf(line, sizeof(line), "%s\n", text);
    client_reply(c, status, line);
}

static bool
service_name_valid(const char *name)
{
    size_t len = strlen(name);

    if (len == 0 || len > SERVICE_NAME_MAX || !isalnum((unsigned char)name[0]))
        return false;
    for (size_t i = 0; i < len; i++)
        if (!isalnum((unsigned char)name[i]) && strchr("-._", name[i]) == NULL)
            return false;
    return true;
}

static struct service *
service_find(struct supervisor *s, const char *name)
{
    for (unsigned i = 0; i < s->service_count; i++)
        if (strcmp(s->services[i].name, name) == 0)
            return &s->services[i];
    return NULL;
}

static struct service *
service_add(struct supervisor *s, const char *name)
{
    struct service *service;
    void *state = mmap(NULL, sizeof(struct shim_state), PROT_READ | PROT_WRITE,
                       MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    if (state == MAP_FAILED)
        return NULL;
    assert(s->service_count < SERVICE_COUNT_MAX);
    service = &s->services[s->service_count++];
    *service = (struct service){.state = state};
    memcpy(service->name, name, strlen(name) + 1);
    return service;
}

/* "null" or the number. */
static void
json_number(struct buf *out, const char *key, bool present, uint64_t value)
{
    if (present)
        buf_printf(out, "\"%s\":%" PRIu64, key, value);
    else
        buf_printf(out, "\"%s\":null", key);
}

struct census {
    unsigned processes, stopped;
    bool main_stopped;
};

static struct census
service_census(const struct service *service)
{
    CLEANUP(tree_release) struct tree t;
    struct census census = {.processes = 0};

    tree_read(service->shim, &t);
    for (size_t i = 0; i < t.count; i++) {
        const struct tree_process *p = &t.processes[i];
        /* A traced process stops at each system call. */
        bool stopped = !p->ended && (service->paused || p->state != 't') &&
                       tree_process_is_stopped(p);

        census.processes += !p->ended;
        census.stopped += stopped;
        if (p->pid == service->state->main.pid)
            census.main_stopped = stopped;
    }
    return census;
}

static void
service_describe(const struct supervisor *s, const char *name,
                 const struct service *service, struct buf *out)
{
    bool known = service != NULL && service->starts > 0;
    bool ended = known && !service->running;
    int status = ended ? service->state->wait_status : 0;
    struct census census = {.processes = 0};
    const char *state = ended ? "exited" : "none";

    if (known && !ended) {
        census = service_census(service);
        state = census.main_stopped ? "stopped" : "running";
    }
    buf_printf(out, "{\"name\":\"%s\",\"state\":\"%s\",", name, state);
    json_number(out, "pid", known,
                known ? (uint64_t)service->state->main.pid : 0);
    buf_puts(out, ",");
    json_number(out, "start_ticks", known,
                known ? service->state->main.start_ticks : 0);
    buf_printf(out, ",\"boot_id\":\"%s\",", s->boot_id);
    json_number(out, "exit_status", ended && WIFEXITED(status),
                (uint64_t)WEXITSTATUS(status));
    buf_puts(out, ",");
    json_number(out, "exit_signal", ended && WIFSIGNALED(status),
                (uint64_t)WTERMSIG(status));
    buf_printf(out,
               ",\"starts\":%u,\"processes\":%u,\"processes_stopped\":%u}\n",
               known ? service->starts : 0, census.processes, census.stopped);
}

static void
client_reply_status(struct supervisor *s, struct client *c, const char *name)
{
    struct buf out;

    buf_init(&out, SVC_REPLY_BYTES_MAX - 2);
    if (name != NULL)
        service_describe(s, name, service_find(s, name), &out);
    for (unsigned i = 0; name == NULL && i < s->service_count; i++)
        service_describe(s, s->services[i].name, &s->services[i], &out);
    client_reply(c, SVC_OK, buf_text(&out));
    buf_release(&out);
}

static void
child_fail(int fd, const char *step)
{
    struct start_failure failure = {.code = errno};

    snprintf(failure.step, sizeof(failure.step), "%s", step);
    (void)!write(fd, &failure, sizeof(failure));
    _exit(127);
}

/* In the child: becomes the daemon, or says why not. */
static void
child_become(void *ctx, int output_fd)
{
    const struct start *start = ctx;
    struct rlimit core = {0};
    int in, out, report_fd = start->report_fd;

    process_child_prepare();
    /* Also those that nohup, or a shell's '&', made the driver ignore. */
    signal(SIGPIPE, SIG_DFL);
    signal(SIGHUP, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    signal(SIGQUIT, SIG_DFL);
    /* Scripts may raise it, and 'set -e' ends one that cannot. */
    getrlimit(RLIMIT_CORE, &core);
    core.rlim_cur =
        core.rlim_max < CORE_BYTES_MAX ? core.rlim_max : CORE_BYTES_MAX;
    if (setrlimit(RLIMIT_CORE, &core) < 0)
        child_fail(report_fd, "core limit");
    if (chdir(start->dir) < 0)
        child_fail(report_fd, "directory");
    in = open("/dev/null", O_RDONLY | O_CLOEXEC);
    out = open(start->log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (in < 0 || out < 0)
        child_fail(report_fd, "log");
    if (access(SVC_DIRECT_LOG, F_OK) < 0)
        out = output_fd;
    if (dup2(in, STDIN_FILENO) < 0 || dup2(out, STDOUT_FILENO) < 0 ||
        dup2(out, STDERR_FILENO) < 0)
        child_fail(report_fd, "dup2");
    setenv("ANTITHESIS_SDK_LOCAL_OUTPUT", start->assertions, 1);
    execvp(start->argv[0], start->argv);
    child_fail(report_fd, "program");
}

static void
client_wait(struct client *c, enum client_phase phase, struct service *service,
            int64_t deadline_ns)
{
    c->phase = phase;
    c->service = service;
    c->start_number = service->starts;
    c->deadline_ns = deadline_ns;
}

static void
service_start(struct supervisor *s, struct client *c, const char *name,
              struct start *start, int64_t now_ns)
{
    const struct shim_options options = {.name = name,
                                         .say = s->say,
                                         .log = start->log,
                                         .exec = child_become,
                                         .ctx = start};
    struct service *service = service_find(s, name);
    int fds[2];

    if (service != NULL && service->running) {
        client_fail(c, SVC_FAILED, "'%s' runs already, pid %d", name,
                    (int)service->state->main.pid);
        return;
    }
    if (service == NULL && s->service_count == SERVICE_COUNT_MAX) {
        client_fail(c, SVC_FAILED, "more than %d services", SERVICE_COUNT_MAX);
        return;
    }
    if ((service == NULL && (service = service_add(s, name)) == NULL) ||
        pipe2(fds, O_CLOEXEC | O_NONBLOCK) < 0) {
        client_fail(c, SVC_FAILED, "start of '%s': %s", name, strerror(errno));
        return;
    }
    start->report_fd = fds[1];
    /* Some SDKs truncate the file, so each start gets a new one. */
    snprintf(start->assertions, sizeof(start->assertions),
             SVC_ASSERTIONS_DIR "/%s.%u", name, service->starts);
    service->shim = shim_start(&options, service->state);
    close(fds[1]);
    if (service->shim < 0) {
        close(fds[0]);
        client_fail(c, SVC_FAILED, "fork: %s", strerror(errno));
        return;
    }
    service->running = true;
    service->paused = false;
    service->starts++;
    c->exec_fd = fds[0];
    client_wait(c, CLIENT_STARTING, service, now_ns + START_TIMEOUT_NS);
}

/* The shim kills what this pass misses. */
static void
service_kill(struct service *service)
{
    service->state->killed = true;
    tree_kill(service->shim);
}

/* Another client may have started the service anew meanwhile. */
static bool
client_process_runs(const struct client *c)
{
    return c->service->running && c->service->starts == c->start_number;
}

static void
start_progress(struct supervisor *s, struct client *c, int64_t now_ns)
{
    ssize_t n = read(c->exec_fd, &c->failure, sizeof(c->failure));

    if (n == 0) {
        client_reply_status(s, c, c->service->name);
    } else if (n == (ssize_t)sizeof(c->failure)) {
        c->failure.step[sizeof(c->failure.step) - 1] = '\0';
        c->phase = CLIENT_FAILING;
    } else if (now_ns >= c->deadline_ns) {
        if (client_process_runs(c))
            service_kill(c->service);
        client_fail(c, SVC_FAILED, "start of '%s': timed out",
                    c->service->name);
    }
}

/* Whoever reads of a failed start may start again: nothing runs any more. */
static void
failure_progress(struct client *c, int64_t now_ns)
{
    if (!client_process_runs(c) || now_ns >= c->deadline_ns)
        client_fail(c, SVC_FAILED, "start of '%s': %s: %s", c->service->name,
                    c->failure.step, strerror(c->failure.code));
}

static void
stop_progress(struct supervisor *s, struct client *c, int64_t now_ns)
{
    const struct shim_state *state = c->service->state;
    int64_t orphans_ns = state->stop_deadline_ns + ORPHANS_TIMEOUT_NS;

    if (!client_process_runs(c))
        client_reply_status(s, c, c->service->name);
    else if (now_ns < c->deadline_ns)
        return;
    else if (state->wait_status >= 0 && !state->killed && now_ns < orphans_ns)
        c->deadline_ns = orphans_ns;
    else
        client_fail(c, SVC_FAILED, "'%s' did not end in time, pid %d",
                    c->service->name, (int)state->main.pid);
}

/* The second pass finds a child that was forked during the first. */
static void
pause_progress(struct client *c, int64_t now_ns)
{
    const struct service *service = c->service;
    int passes = 0;

    while (client_process_runs(c) && service->paused && passes < 2 &&
           tree_stop(service->shim))
        passes++;
    if (passes == 2 || !client_process_runs(c) || !service->paused ||
        now_ns >= c->deadline_ns)
        client_reply(c, SVC_OK, "");
    else
        c->retry_ns = now_ns + PAUSE_RETRY_NS;
}

/* A number in [1, max], or 0. */
static unsigned
number_parse(const char *text, unsigned max)
{
    unsigned value = 0;

    for (; *text >= '0' && *text <= '9' && value <= max; text++)
        value = value * 10 + (unsigned)(*text - '0');
    return *text == '\0' && value <= max ? value : 0;
}

static int
signal_parse(const char *text)
{
    const char *name = strncmp(text, "SIG", 3) == 0 ? text + 3 : text;

    for (int i = 1; i < 32; i++) {
        const char *known = sigabbrev_np(i);

        if (known != NULL && strcmp(name, known) == 0)
            return i;
    }
    return (int)number_parse(text, SIGRTMAX);
}

static void
request_start(struct supervisor *s, struct client *c, const struct request *r,
              int64_t now_ns)
{
    struct start start = {.dir = "/"};
    char log[256];
    int i = 2;

    snprintf(log, sizeof(log), "%s/%s.log", s->log_dir, r->argv[1]);
    start.log = log;
    for (; i + 1 < r->argc && strcmp(r->argv[i], "--") != 0; i += 2) {
        if (strcmp(r->argv[i], "--dir") == 0)
            start.dir = r->argv[i + 1];
        else if (strcmp(r->argv[i], "--log") == 0)
            start.log = r->argv[i + 1];
        else
            break;
    }
    if (i + 1 >= r->argc || strcmp(r->argv[i], "--") != 0) {
        client_fail(c, SVC_USAGE,
                    "start: expected [--dir DIR] [--log FILE] "
                    "-- PROGRAM ARG...");
        return;
    }
    start.argv = r->argv + i + 1;
    service_start(s, c, r->argv[1], &start, now_ns);
}

/* Serves both "stop" and "kill". */
static void
request_stop(struct supervisor *s, struct client *c, const struct request *r,
             int64_t now_ns)
{
    struct service *service = service_find(s, r->argv[1]);
    unsigned timeout_s = SVC_STOP_TIMEOUT_S;
    int signo = r->argc % 2 == 0 ? SIGTERM : 0;

    for (int i = 2; signo != 0 && i < (int)r->argc; i += 2) {
        if (strcmp(r->argv[i], "--timeout") == 0)
            timeout_s = number_parse(r->argv[i + 1], SVC_STOP_TIMEOUT_MAX_S);
        else if (strcmp(r->argv[i], "--signal") == 0)
            signo = signal_parse(r->argv[i + 1]);
        else
            signo = 0;
    }
    if (signo == 0 || timeout_s == 0) {
        client_fail(
            c, SVC_USAGE,
            "%s: expected [--timeout SECONDS], 1..%d, [--signal SIGNAL]",
            r->argv[0], SVC_STOP_TIMEOUT_MAX_S);
        return;
    }
    if (service == NULL || !service->running) {
        client_reply_status(s, c, r->argv[1]);
        return;
    }
    client_wait(c, CLIENT_STOPPING, service, now_ns + timeout_s * NS_PER_S);
    if (strcmp(r->argv[0], "kill") == 0) {
        service_kill(service);
        return;
    }
    service->state->stop_deadline_ns = c->deadline_ns;
    tree_process_signal(&service->state->main, signo);
}

static void
request_signal(struct supervisor *s, struct client *c, const struct request *r,
               int64_t now_ns)
{
    struct service *service = service_find(s, r->argv[1]);
    int number = r->argc == 3 ? signal_parse(r->argv[2]) : 0;

    if (number == 0) {
        client_fail(c, SVC_USAGE, "signal: expected a number or a name");
        return;
    }
    if (service == NULL || !service->running) {
        client_fail(c, SVC_FAILED, "'%s' does not run", r->argv[1]);
        return;
    }
    if (number == SIGSTOP) {
        service->paused = true;
        client_wait(c, CLIENT_PAUSING, service, now_ns + PAUSE_TIMEOUT_NS);
        return;
    }
    if (number == SIGCONT) {
        service->paused = false;
        tree_continue(service->shim);
    } else if (number == SIGKILL) {
        service_kill(service);
    } else {
        tree_process_signal(&service->state->main, number);
    }
    client_reply(c, SVC_OK, "");
}

/* "crash NAME...": no service sees another end. */
static void
request_crash(struct supervisor *s, struct client *c, const struct request *r)
{
    for (unsigned i = 1; r->argv[i] != NULL; i++) {
        const struct service *service = service_find(s, r->argv[i]);

        if (service == NULL || !service->running) {
            client_fail(c, SVC_FAILED, "'%.64s' does not run", r->argv[i]);
            return;
        }
    }
    for (unsigned i = 1; r->argv[i] != NULL; i++)
        tree_freeze(service_find(s, r->argv[i])->shim);
    for (unsigned i = 1; r->argv[i] != NULL; i++)
        service_kill(service_find(s, r->argv[i]));
    client_reply(c, SVC_OK, "");
}

static void
branch_describe(const struct supervisor *s, const struct tree_process *top,
                struct buf *out)
{
    CLEANUP(tree_release) struct tree t;
    bool top_stopped = tree_process_is_stopped(top);
    unsigned processes = 1, stopped = top_stopped;

    tree_read(top->pid, &t);
    for (size_t i = 0; i < t.count; i++) {
        processes += !t.processes[i].ended;
        stopped +=
            !t.processes[i].ended && tree_process_is_stopped(&t.processes[i]);
    }
    buf_printf(
        out,
        "{\"state\":\"%s\",\"pid\":%d,\"start_ticks\":%" PRIu64
        ",\"boot_id\":\"%s\",\"processes\":%u,\"processes_stopped\":%u}\n",
        top_stopped ? "stopped" : "running", (int)top->pid, top->start_ticks,
        s->boot_id, processes, stopped);
}

/* "branch NAME PROCESS [SIGNAL]": one process of a service and its descendants.
 */
static void
request_branch(struct supervisor *s, struct client *c, const struct request *r)
{
    const struct service *service = service_find(s, r->argv[1]);
    int number = r->argc == 4 ? signal_parse(r->argv[3]) : 0;
    CLEANUP(buf_release) struct buf out = {.max = SVC_REPLY_BYTES_MAX - 2};
    struct tree_process top;
    bool found;

    if (r->argc != 3 && number == 0) {
        client_fail(c, SVC_USAGE, "branch: expected PROCESS [SIGNAL]");
        return;
    }
    found = service != NULL && service->running &&
            tree_find(service->shim, r->argv[2], &top);
    if (!found && number != 0) {
        client_fail(c, SVC_FAILED, "'%s' has no process '%.64s'", r->argv[1],
                    r->argv[2]);
        return;
    }
    if (number != 0)
        tree_signal_branch(&top, number);
    else if (found)
        branch_describe(s, &top, &out);
    else
        buf_puts(&out, "{\"state\":\"none\"}\n");
    client_reply(c, SVC_OK, buf_text(&out));
}

static void
request_serve(struct supervisor *s, struct client *c, const struct request *r,
              int64_t now_ns)
{
    const char *command = r->argv[0];

    if (strcmp(command, "status") == 0 && r->argc == 1)
        client_reply_status(s, c, NULL);
    else if (r->argc < 2)
        client_fail(c, SVC_USAGE, "'%.64s': no such command, or no name",
                    command);
    else if (!service_name_valid(r->argv[1]))
        client_fail(c, SVC_USAGE, "'%.64s' is not a service's name",
                    r->argv[1]);
    else if (strcmp(command, "status") == 0 && r->argc == 2)
        client_reply_status(s, c, r->argv[1]);
    else if (strcmp(command, "start") == 0)
        request_start(s, c, r, now_ns);
    else if (strcmp(command, "stop") == 0 || strcmp(command, "kill") == 0)
        request_stop(s, c, r, now_ns);
    else if (strcmp(command, "signal") == 0)
        request_signal(s, c, r, now_ns);
    else if (strcmp(command, "crash") == 0)
        request_crash(s, c, r);
    else if (strcmp(command, "branch") == 0)
        request_branch(s, c, r);
    else
        client_fail(c, SVC_USAGE, "'%.64s': no such command", command);
}

/* Splits at the NULs.  The bytes must end with one. */
static bool
request_parse(char *data, size_t len, struct request *ret)
{
    ret->argc = 0;
    if (len == 0 || data[len - 1] != '\0')
        return false;
    for (size_t at = 0; at < len; at += strlen(data + at) + 1) {
        if (ret->argc == SVC_ARGS_MAX)
            return false;
        ret->argv[ret->argc++] = data + at;
    }
    ret->argv[ret->argc] = NULL;
    return true;
}

static void
client_read(struct supervisor *s, struct client *c, int64_t now_ns)
{
    CLEANUP_FREE char *data = malloc(SVC_REQUEST_BYTES_MAX);
    struct request request;
    ssize_t n;

    if (data == NULL) {
        client_drop(c);
        return;
    }
    n = recv(c->fd, data, SVC_REQUEST_BYTES_MAX, MSG_TRUNC);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
        if (now_ns >= c->deadline_ns)
            client_drop(c);
        return;
    }
    if (n <= 0)
        client_drop(c);
    else if (n > SVC_REQUEST_BYTES_MAX ||
             !request_parse(data, (size_t)n, &request))
        client_fail(c, SVC_USAGE, "malformed or too long");
    else
        request_serve(s, c, &request, now_ns);
}

static void
clients_accept(struct supervisor *s, int64_t now_ns)
{
    for (unsigned i = 0; i < SUPERVISOR_CLIENTS_MAX; i++) {
        struct client *c = &s->clients[i];
        int fd;

        if (c->phase != CLIENT_FREE)
            continue;
        fd = accept4(s->listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd < 0)
            return;
        *c = (struct client){.phase = CLIENT_READING,
                             .fd = fd,
                             .exec_fd = -1,
                             .deadline_ns = now_ns + REQUEST_TIMEOUT_NS};
    }
}

unsigned
supervisor_poll_fill(const struct supervisor *s,
                     struct pollfd ret[static SUPERVISOR_POLL_MAX])
{
    unsigned count = 0, busy = 0;

    for (unsigned i = 0; i < SUPERVISOR_CLIENTS_MAX; i++) {
        const struct client *c = &s->clients[i];

        busy += c->phase != CLIENT_FREE;
        if (c->phase == CLIENT_READING)
            ret[count++] = (struct pollfd){.fd = c->fd, .events = POLLIN};
        if (c->phase == CLIENT_STARTING)
            ret[count++] = (struct pollfd){.fd = c->exec_fd, .events = POLLIN};
    }
    /* With all places taken, the next one waits in the backlog. */
    if (busy < SUPERVISOR_CLIENTS_MAX)
        ret[count++] = (struct pollfd){.fd = s->listen_fd, .events = POLLIN};
    assert(count <= SUPERVISOR_POLL_MAX);
    return count;
}

int64_t
supervisor_deadline_ns(const struct supervisor *s)
{
    int64_t nearest_ns = INT64_MAX;

    for (unsigned i = 0; i < SUPERVISOR_CLIENTS_MAX; i++) {
        const struct client *c = &s->clients[i];
        int64_t at_ns =
            c->phase == CLIENT_PAUSING ? c->retry_ns : c->deadline_ns;

        if (c->phase != CLIENT_FREE && at_ns < nearest_ns)
            nearest_ns = at_ns;
    }
    return nearest_ns;
}

void
supervisor_work(struct supervisor *s, int64_t now_ns)
{
    clients_accept(s, now_ns);
    for (unsigned i = 0; i < SUPERVISOR_CLIENTS_MAX; i++) {
        struct client *c = &s->clients[i];

        if (c->phase == CLIENT_READING)
            client_read(s, c, now_ns);
        else if (c->phase == CLIENT_STARTING)
            start_progress(s, c, now_ns);
        else if (c->phase == CLIENT_STOPPING)
            stop_progress(s, c, now_ns);
        if (c->phase == CLIENT_FAILING)
            failure_progress(c, now_ns);
        if (c->phase == CLIENT_PAUSING)
            pause_progress(c, now_ns);
    }
}

bool
supervisor_ended(struct supervisor *s, pid_t pid, int wait_status)
{
    for (unsigned i = 0; i < s->service_count; i++) {
        struct service *service = &s->services[i];
        const struct shim_options options = {.name = service->name,
                                             .say = s->say};
        struct shim_state *state = service->state;
        bool is_shim = service->running && service->shim == pid;

        if (!is_shim && state->output != pid)
            continue;
        if (wait_status != 0 && !s->ending)
            s->say("service %s: " SVC_LOST "%s", service->name,
                   is_shim ? "shim" : "log forwarder");
        if (!is_shim) {
            state->output = 0;
            return true;
        }
        service->running = false;
        /* The shim was killed.  Orphans can no longer be found. */
        if (state->wait_status < 0) {
            tree_process_signal(&state->main, SIGSTOP);
            if (tree_process_exists(&state->main))
                tree_kill(state->main.pid);
            tree_process_signal(&state->main, SIGKILL);
            shim_main_ended(&options, state, wait_status);
        }
        return true;
    }
    return false;
}
