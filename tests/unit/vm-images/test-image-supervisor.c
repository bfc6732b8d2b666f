/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The guest's service manager with real processes: a child process is the
 * supervisor and, as a subreaper, the reaper; the test is the client.
 */
#include "config.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"
#include "vm-images/init.h"
#include "vm-images/supervisor.h"
#include "vm-images/svc-wire.h"

struct fixture {
    char dir[64], *socket;
    pid_t pid;
    char text[SVC_REPLY_BYTES_MAX];
};
static struct fixture fixture;

/* The loop that init runs, without the signals that end a guest. */
static void
supervisor_process(const char *socket, const char *log_dir)
{
    static struct supervisor s;
    struct clock *clock = clock_monotonic();
    struct error err;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (chdir(log_dir) < 0 || freopen("console", "a", stderr) == NULL ||
        chdir("/") < 0 ||
        supervisor_open(&s, socket, log_dir, init_say, &err) < 0)
        _exit(1);
    for (;;) {
        struct pollfd fds[SUPERVISOR_POLL_MAX];
        unsigned count = supervisor_poll_fill(&s, fds);
        int status;
        pid_t pid;

        poll(fds, count, 5);
        while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
            supervisor_ended(&s, pid, status);
        supervisor_work(&s, clock_now_ns(clock));
    }
}

static int
raw_connect(struct fixture *f)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);

    snprintf(address.sun_path, sizeof(address.sun_path), "%s", f->socket);
    if (connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0) {
        close(fd);
        return -1;
    }
    return fd;
}

/* Its name is there a moment before anybody listens. */
static bool
socket_ready(void *ctx)
{
    int fd = raw_connect(ctx);

    return fd >= 0 && close(fd) == 0;
}

static bool
setup(struct fixture *f)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + 10 * NS_PER_S;

    snprintf(f->dir, sizeof(f->dir), "/tmp/ordeal-test-XXXXXX");
    if (mkdtemp(f->dir) == NULL)
        return false;
    f->socket = xasprintf("%s/init.sock", f->dir);
    f->pid = fork();
    if (f->pid == 0)
        supervisor_process(f->socket, f->dir);
    return f->pid > 0 && clock_poll(clock_monotonic(), deadline_ns, NS_PER_MS,
                                    socket_ready, f);
}

static void
teardown(struct fixture *f)
{
    struct error err;

    if (f->pid <= 0)
        return;
    svc_call(f->socket, 2, (const char *[]){"kill", "t"}, f->text);
    kill(f->pid, SIGKILL);
    waitpid(f->pid, NULL, 0);
    free(f->socket);
    dir_remove(f->dir, &err);
    f->pid = 0;
}

static enum svc_status
svc_run(struct fixture *f, int argc, const char *const argv[])
{
    return svc_call(f->socket, argc, argv, f->text);
}

/* svc(f, "start", "a", ...) */
#define svc(f, ...)                                                            \
    svc_run(f, (int)ARRAY_LEN(((const char *[]){__VA_ARGS__})),                \
            (const char *[]){__VA_ARGS__})

/* A field of the status line, as text; "" when there is none. */
static const char *
field(struct fixture *f, const char *name, const char *key)
{
    static char text[64];
    json_t *line, *value;

    text[0] = '\0';
    if (svc(f, "status", name) != SVC_OK)
        return text;
    line = json_loads(f->text, 0, NULL);
    value = json_object_get(line, key);
    if (json_is_integer(value))
        snprintf(text, sizeof(text), "%lld",
                 (long long)json_integer_value(value));
    else if (value != NULL)
        snprintf(text, sizeof(text), "%s",
                 json_is_null(value) ? "null" : json_string_value(value));
    json_decref(line);
    return text;
}

struct expectation {
    struct fixture *f;
    const char *name, *key, *value;
};

static bool
field_is(void *ctx)
{
    const struct expectation *e = ctx;

    return strcmp(field(e->f, e->name, e->key), e->value) == 0;
}

static bool
becomes(struct fixture *f, const char *name, const char *key, const char *value)
{
    struct expectation e = {f, name, key, value};
    struct clock *clock = clock_monotonic();

    if (clock_poll(clock, clock_now_ns(clock) + 10 * NS_PER_S, 2 * NS_PER_MS,
                   field_is, &e))
        return true;
    printf("# '%s' stays '%s'\n", key, field(f, name, key));
    return false;
}

static void
check_life(struct fixture *f)
{
    CHECK_STR(field(f, "a", "state"), "none");
    CHECK_STR(field(f, "a", "pid"), "null");
    CHECK_INT(svc(f, "start", "a", "--", "sleep", "1000"), SVC_OK);
    CHECK(strstr(f->text, "\"state\":\"running\"") != NULL);
    CHECK_INT(svc(f, "start", "a", "--", "sleep", "1"), SVC_FAILED);
    CHECK(strstr(f->text, "runs already") != NULL);
    CHECK(kill((pid_t)strtol(field(f, "a", "pid"), NULL, 10), 0) == 0);
    CHECK(strtoll(field(f, "a", "start_ticks"), NULL, 10) > 0);
    CHECK_INT(svc(f, "signal", "a", "STOP"), SVC_OK);
    CHECK(becomes(f, "a", "state", "stopped"));
    CHECK_INT(svc(f, "signal", "a", "SIGCONT"), SVC_OK);
    CHECK(becomes(f, "a", "state", "running"));
    CHECK_INT(svc(f, "signal", "a", "9"), SVC_OK);
    CHECK(becomes(f, "a", "state", "exited"));
    CHECK_STR(field(f, "a", "exit_signal"), "9");
    CHECK_STR(field(f, "a", "exit_status"), "null");
    CHECK_INT(svc(f, "signal", "a", "9"), SVC_FAILED);
    CHECK_INT(svc(f, "start", "a", "--", "sh", "-c", "exit 7"), SVC_OK);
    CHECK(becomes(f, "a", "exit_status", "7"));
    CHECK_STR(field(f, "a", "starts"), "2");
    CHECK_STR(field(f, "a", "exit_signal"), "null");
}

static void
check_stop(struct fixture *f)
{
    CHECK_INT(svc(f, "stop", "a"), SVC_OK);
    CHECK_INT(svc(f, "start", "a", "--", "sleep", "1000"), SVC_OK);
    CHECK_INT(svc(f, "stop", "a"), SVC_OK);
    CHECK(strstr(f->text, "\"exit_signal\":15") != NULL);
    /* One that ignores SIGTERM is still there, and running, afterwards. */
    CHECK_INT(svc(f, "start", "b", "--", "sh", "-c",
                  "trap '' TERM; echo ready; while :; do sleep 1; done"),
              SVC_OK);
    CHECK_INT(svc(f, "signal", "b", "0"), SVC_USAGE);
    for (unsigned i = 0; i < 1000; i++) {
        CLEANUP_FREE char *log = xasprintf("%s/b.log", f->dir);
        CLEANUP_FREE char *text = NULL;
        struct error err;

        text = file_read(log, 100, NULL, &err);
        if (text != NULL && strcmp(text, "ready\n") == 0)
            break;
        clock_sleep_ns(clock_monotonic(), 5 * NS_PER_MS);
    }
    CHECK_INT(svc(f, "stop", "b", "--timeout", "1"), SVC_FAILED);
    CHECK(strstr(f->text, "did not end in time") != NULL);
    CHECK_STR(field(f, "b", "state"), "running");
    CHECK_INT(svc(f, "signal", "b", "KILL"), SVC_OK);
    CHECK(becomes(f, "b", "state", "exited"));
}

static void
check_logs_and_directory(struct fixture *f)
{
    CLEANUP_FREE char *own = xasprintf("%s/own", f->dir);
    CLEANUP_FREE char *log = xasprintf("%s/a.log", f->dir);
    CLEANUP_FREE char *text = NULL;
    struct error err;

    CHECK_INT(svc(f, "start", "a", "--dir", f->dir, "--", "sh", "-c",
                  "pwd; echo error >&2"),
              SVC_OK);
    CHECK(becomes(f, "a", "exit_status", "0"));
    CHECK_INT(svc(f, "start", "a", "--log", own, "--", "echo", "x y", "'"),
              SVC_OK);
    CHECK(becomes(f, "a", "starts", "2"));
    CHECK(becomes(f, "a", "state", "exited"));
    text = file_read(log, 1000, NULL, &err);
    CHECK(text != NULL && strncmp(text, f->dir, strlen(f->dir)) == 0);
    CHECK_STR(text + strlen(f->dir), "\nerror\n");
    free(TAKE(text));
    text = file_read(own, 1000, NULL, &err);
    CHECK_STR(text, "x y '\n");
}

/* Opening /dev/stderr truncates nothing, and a pause or a kill of the service
 * loses nothing that it has written. */
static void
check_output_is_a_pipe(struct fixture *f)
{
    CLEANUP_FREE char *log = xasprintf("%s/t.log", f->dir);
    CLEANUP_FREE char *text = NULL;
    struct error err;

    CHECK_INT(svc(f, "start", "t", "--", "sh", "-c",
                  "echo first; echo second >/dev/stderr; seq 50000; "
                  "kill -STOP $$"),
              SVC_OK);
    CHECK(becomes(f, "t", "state", "stopped"));
    CHECK_STR(field(f, "t", "processes"), "1");
    CHECK_INT(svc(f, "kill", "t"), SVC_OK);
    text = file_read(log, 1 << 20, NULL, &err);
    CHECK(text != NULL && strncmp(text, "first\nsecond\n1\n", 15) == 0);
    CHECK(strstr(text, "\n50000\n") != NULL);
}

static void
check_failed_starts(struct fixture *f)
{
    CHECK_INT(svc(f, "start", "a", "--", "/no/such"), SVC_FAILED);
    CHECK(strstr(f->text, "program: No such file") != NULL);
    CHECK_INT(svc(f, "start", "a", "--dir", "/no/such", "--", "true"),
              SVC_FAILED);
    CHECK(strstr(f->text, "directory: ") != NULL);
    CHECK_INT(svc(f, "start", "a", "--log", "/no/such/log", "--", "true"),
              SVC_FAILED);
    CHECK(strstr(f->text, "log: ") != NULL);
    CHECK(becomes(f, "a", "exit_status", "127"));
}

static void
check_usage(struct fixture *f)
{
    static char long_name[SERVICE_NAME_MAX + 2];

    memset(long_name, 'a', sizeof(long_name) - 1);
    CHECK_INT(svc(f, "nonsense", "a"), SVC_USAGE);
    CHECK_INT(svc(f, "start"), SVC_USAGE);
    CHECK_INT(svc(f, "start", "a"), SVC_USAGE);
    CHECK_INT(svc(f, "start", "a", "--"), SVC_USAGE);
    CHECK_INT(svc(f, "start", "a", "--what", "x", "--", "true"), SVC_USAGE);
    CHECK_INT(svc(f, "start", "../a", "--", "true"), SVC_USAGE);
    CHECK_INT(svc(f, "start", "", "--", "true"), SVC_USAGE);
    CHECK_INT(svc(f, "start", long_name, "--", "true"), SVC_USAGE);
    CHECK_INT(svc(f, "stop", "a", "--timeout"), SVC_USAGE);
    CHECK_INT(svc(f, "stop", "a", "--timeout", "0"), SVC_USAGE);
    CHECK_INT(svc(f, "stop", "a", "--timeout", "601"), SVC_USAGE);
    CHECK_INT(svc(f, "signal", "a"), SVC_USAGE);
    CHECK_INT(svc(f, "signal", "a", "WHAT"), SVC_USAGE);
    CHECK_INT(svc(f, "signal", "a", "99999999999"), SVC_USAGE);
    CHECK_INT(svc(f, "status", "a", "b"), SVC_USAGE);
    CHECK_INT(svc(f, "status"), SVC_OK);
    CHECK_STR(f->text, "");
}

/* Clients that say nothing, nonsense or leave early harm nobody. */
static void
check_rude_clients(struct fixture *f)
{
    char reply[64];
    int fd;

    for (unsigned i = 0; i < 100; i++)
        close(raw_connect(f));
    fd = raw_connect(f);
    CHECK(fd >= 0);
    CHECK_INT(send(fd, "status", 6, 0), 6); /* no NUL at its end */
    CHECK(recv(fd, reply, sizeof(reply), 0) > 1);
    CHECK_INT(reply[0], SVC_USAGE);
    close(fd);
    fd = raw_connect(f);
    CHECK(send(fd, "start\0c\0--\0sleep\0001000", 22, 0) == 22);
    close(fd);
    CHECK(becomes(f, "c", "state", "running"));
    fd = raw_connect(f);
    CHECK(send(fd, "stop\0c", 7, 0) == 7);
    close(fd);
    CHECK(becomes(f, "c", "state", "exited"));
    CHECK_INT(svc(f, "start", "d", "--", "true"), SVC_OK);
}

static void
check_limits(struct fixture *f)
{
    CLEANUP_FREE char *big = xcalloc(1, SVC_REQUEST_BYTES_MAX + 1);
    char name[16];

    memset(big, 'x', SVC_REQUEST_BYTES_MAX);
    CHECK_INT(svc(f, "start", "a", "--", "echo", big), SVC_USAGE);
    for (unsigned i = 0; i < SERVICE_COUNT_MAX; i++) {
        snprintf(name, sizeof(name), "s%u", i);
        CHECK_INT(svc(f, "start", name, "--", "true"), SVC_OK);
    }
    CHECK_INT(svc(f, "start", "more", "--", "true"), SVC_FAILED);
    CHECK(strstr(f->text, "more than 32 services") != NULL);
    CHECK_INT(svc(f, "status"), SVC_OK);
    CHECK(strstr(f->text, "\"name\":\"s31\"") != NULL);
}

static void
check_no_init(struct fixture *f)
{
    kill(f->pid, SIGKILL);
    CHECK(waitid(P_PID, (id_t)f->pid, NULL, WEXITED | WNOWAIT) == 0);
    CHECK_INT(svc(f, "status"), SVC_NO_INIT);
    CHECK(strstr(f->text, "refused") != NULL);
}

/* ---- process trees ---- */

/* Six processes: a child, a child with its own session, an orphan with its own
 * session, a child with a grandchild, and the main process, which never waits.
 */
#define TREE                                                                   \
    "sleep 1000 & echo $! >child; setsid sleep 1000 & "                        \
    "(setsid sleep 1000 & echo $! >orphan); "                                  \
    "(sleep 1000 & echo $! >reaped; wait; : >waited) & "                       \
    "until [ -s reaped ]; do :; done; : >ready; exec sleep 1000"

static size_t
paths_matching(const char *pattern)
{
    glob_t found = {0};
    size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;

    globfree(&found);
    return count;
}

/* Counts by working directory, without the supervisor.  Zombies have none. */
static int
processes_in(const struct fixture *f, const char *states)
{
    glob_t found = {0};
    int count = 0;

    glob("/proc/[0-9]*", 0, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        CLEANUP_FREE char *cwd = xasprintf("%s/cwd", found.gl_pathv[i]);
        CLEANUP_FREE char *stat = xasprintf("%s/stat", found.gl_pathv[i]);
        CLEANUP_FREE char *text = NULL;
        char dir[sizeof(f->dir)] = "";
        struct error err = {0};

        if (readlink(cwd, dir, sizeof(dir) - 1) > 0 && strcmp(dir, f->dir) == 0)
            text = file_read(stat, 4096, NULL, &err);
        count += text != NULL && strrchr(text, ')') != NULL &&
                 strchr(states, strrchr(text, ')')[2]) != NULL;
    }
    globfree(&found);
    return count;
}

static const char *
file_text(const struct fixture *f, const char *name)
{
    static char text[4096];
    CLEANUP_FREE char *path = xasprintf("%s/%s", f->dir, name);
    struct error err = {0};
    CLEANUP_FREE char *data = file_read(path, sizeof(text) - 1, NULL, &err);

    snprintf(text, sizeof(text), "%s", data == NULL ? "(missing)" : data);
    return text;
}

static bool
file_has(void *ctx)
{
    const struct expectation *e = ctx;
    const char *text = file_text(e->f, e->name);

    return strcmp(text, "(missing)") != 0 && strstr(text, e->value) != NULL;
}

static bool
file_gets(struct fixture *f, const char *name, const char *value)
{
    struct expectation e = {.f = f, .name = name, .value = value};
    struct clock *clock = clock_monotonic();

    return clock_poll(clock, clock_now_ns(clock) + 10 * NS_PER_S, 2 * NS_PER_MS,
                      file_has, &e);
}

/* Starts the script as service "t" and waits for its file "ready". */
static bool
tree_start(struct fixture *f, const char *script)
{
    CLEANUP_FREE char *ready = xasprintf("%s/ready", f->dir);

    unlink(ready);
    return svc(f, "start", "t", "--dir", f->dir, "--", "sh", "-c", script) ==
               SVC_OK &&
           file_gets(f, "ready", "");
}

static int
crashes_logged(const struct fixture *f)
{
    const char *text = file_text(f, "console");
    int count = 0;

    for (; (text = strstr(text, ") ended, ")) != NULL; text++)
        count++;
    return count;
}

/* Returns the pid in the file once that process has executed sleep, or 0. */
static pid_t
sleeper(struct fixture *f, const char *file)
{
    pid_t pid = (pid_t)strtol(file_text(f, file), NULL, 10);
    CLEANUP_FREE char *comm = xasprintf("../../proc/%d/comm", (int)pid);

    return file_gets(f, comm, "sleep") ? pid : 0;
}

/* Signals that process and waits for the console line. */
static bool
crash_is_logged(struct fixture *f, const char *file, const char *name,
                int signo)
{
    pid_t pid = sleeper(f, file);
    CLEANUP_FREE char *line = xasprintf(
        "service t: pid %d (%s) ended, signal %d\n", (int)pid, name, signo);

    return pid > 0 && kill(pid, signo) == 0 && file_gets(f, "console", line);
}

static void
check_tree_pause_and_kill(struct fixture *f)
{
    CHECK_INT(svc(f, "start", "other", "--", "sleep", "1000"), SVC_OK);
    CHECK(tree_start(f, TREE));
    CHECK_STR(field(f, "t", "processes"), "6");
    CHECK_INT(svc(f, "signal", "t", "STOP"), SVC_OK);
    CHECK(becomes(f, "t", "processes_stopped", "6"));
    CHECK_INT(processes_in(f, "RS"), 0);
    CHECK_STR(field(f, "other", "state"), "running");
    CHECK_INT(svc(f, "signal", "t", "CONT"), SVC_OK);
    CHECK_STR(field(f, "t", "processes_stopped"), "0");
    CHECK_INT(processes_in(f, "RSD"), 6);
    CHECK_INT(svc(f, "kill", "t"), SVC_OK);
    CHECK(strstr(f->text, "\"exit_signal\":9") != NULL);
    CHECK_INT(processes_in(f, "RSDT"), 0);
    CHECK_STR(file_text(f, "waited"), "(missing)"); /* no process reacted */
    CHECK_INT(crashes_logged(f), 0);
    CHECK_STR(field(f, "other", "state"), "running");
    CHECK_INT(svc(f, "kill", "other"), SVC_OK);
    CHECK_INT(svc(f, "kill", "other"), SVC_OK);
}

static void *
watcher_await_end(void *fifo)
{
    int fd = open(fifo, O_RDONLY);
    char byte;

    close(creat("ready", 0644));
    _exit(read(fd, &byte, 1) == 0 ? 1 : 2);
}

/* A daemon that exits when the writer of a FIFO has ended. Its first thread is
 * in vfork(), and takes no signal, like one that waits for a CPU or a disk. */
static int
watcher_main(char *fifo)
{
    pthread_t thread;

    pthread_create(&thread, NULL, watcher_await_end, fifo);
    if (vfork() == 0)
        for (;;)
            pause();
    return 3;
}

static void
check_kill_is_not_seen(struct fixture *f)
{
    CLEANUP_FREE char *self = realpath("/proc/self/exe", NULL);
    CLEANUP_FREE char *fifo = xasprintf("%s/fifo", f->dir);
    CLEANUP_FREE char *alone = xasprintf("exec '%s' fifo", self);
    CLEANUP_FREE char *parent = xasprintf(
        "for i in 1 2 3 4 5 6 7 8; do sleep 1000 & done; sleep 1000 >fifo & %s",
        alone);
    long trials = strtol(getenv("ORDEAL_TRIALS") ?: "10", NULL, 10);

    CHECK(mkfifo(fifo, 0600) == 0);
    for (long i = 0; i < trials; i++) {
        CHECK(tree_start(f, parent));
        CHECK_INT(svc(f, "kill", "t"), SVC_OK);
        CHECK_STR(field(f, "t", "exit_signal"), "9");
    }
    CHECK_INT(svc(f, "start", "store", "--dir", f->dir, "--", "sh", "-c",
                  "exec sleep 1000 >fifo"),
              SVC_OK);
    CHECK(tree_start(f, alone));
    CHECK_INT(svc(f, "crash", "store", "absent"), SVC_FAILED);
    CHECK_INT(svc(f, "crash", "store", "t"), SVC_OK);
    CHECK(becomes(f, "t", "exit_signal", "9"));
    CHECK(becomes(f, "store", "exit_signal", "9"));
}

/* One loop forks into new sessions; one process keeps changing its pid. */
static void
check_tree_that_forks(struct fixture *f)
{
    for (int i = 0; i < 5; i++) {
        CLEANUP_FREE char *hops = NULL;

        CHECK(tree_start(
            f,
            "hop() { [ $1 = 900 ] || { echo $1 >hops; hop $(($1 + 1)) & } }; "
            "hop 0; for i in $(seq 200); do (setsid sleep 1000 &); "
            ": >ready; done; exec sleep 1000"));
        CHECK_INT(svc(f, "signal", "t", "STOP"), SVC_OK);
        CHECK_INT(processes_in(f, "RS"), 0);
        hops = xstrdup(file_text(f, "hops"));
        clock_sleep_ns(clock_monotonic(), 20 * NS_PER_MS);
        CHECK_STR(file_text(f, "hops"), hops);
        if (i > 0)
            CHECK_INT(svc(f, "signal", "t", "CONT"), SVC_OK);
        CHECK_INT(svc(f, "kill", "t"), SVC_OK);
        CHECK_INT(processes_in(f, "RSDT"), 0);
    }
}

static void
check_tree_ends_with_main(struct fixture *f)
{
    CHECK(tree_start(f, TREE));
    CHECK_INT(svc(f, "signal", "t", "SEGV"), SVC_OK);
    CHECK(becomes(f, "t", "exit_signal", "11"));
    CHECK_INT(processes_in(f, "RSDT"), 0);
    CHECK(tree_start(f, "setsid sleep 1000 & : >ready; exit 3"));
    CHECK(becomes(f, "t", "exit_status", "3"));
    CHECK_INT(processes_in(f, "RSDT"), 0);
    CHECK_INT(crashes_logged(f), 0);
}

static void
check_tree_stop(struct fixture *f)
{
    /* The main process and the orphan each end before their children. */
    CHECK(tree_start(
        f,
        "daemon() { trap \"kill -USR1 \\$!; wait \\$!; echo $1 \\$? >>order; "
        "exit\" TERM; sleep 1000 & : >$2; wait; }; "
        "daemon orphan begun & until [ -e begun ]; do :; done; "
        "daemon main ready"));
    CHECK_INT(svc(f, "stop", "t"), SVC_OK);
    CHECK_STR(file_text(f, "order"), "main 138\norphan 138\n");
    CHECK_INT(processes_in(f, "RSDT"), 0);
    /* One orphan ignores SIGTERM, and one aborts because main is gone. */
    CHECK(tree_start(
        f, "(trap '' TERM; : >deaf; exec sleep 1000) & "
           "until [ -e deaf ]; do :; done; "
           "sh -c 'trap \"kill -ABRT $$\" TERM; : >ready; sleep 1000 & wait' & "
           "exec sleep 1000"));
    CHECK_INT(svc(f, "stop", "t", "--timeout", "1"), SVC_OK);
    CHECK_INT(processes_in(f, "RSDT"), 0);
    CHECK(file_gets(f, "console", "ended, signal 15, asked to stop\n"));
    CHECK_INT(crashes_logged(f), 0);
}

static void
check_tree_crashes(struct fixture *f)
{
    CHECK(tree_start(f, "mkfifo never; ln -s /bin/sh 'sleep) a,\n(b'; "
                        "./sleep* -c ': <never' & echo $! >odd; " TREE));
    CHECK(crash_is_logged(f, "child", "sleep", SIGSEGV));
    CHECK(crash_is_logged(f, "orphan", "sleep", SIGABRT));
    CHECK(crash_is_logged(f, "odd", "sleep? a???b", SIGBUS));
    CHECK_STR(field(f, "t", "state"), "running");
    CHECK_STR(field(f, "t", "processes"), "4");
    /* The zombies are reaped now, and not logged again. */
    CHECK_INT(svc(f, "kill", "t"), SVC_OK);
    CHECK_INT(crashes_logged(f), 3);
}

static bool
is_reaped(void *pid)
{
    return kill(*(pid_t *)pid, 0) < 0;
}

/* The shim's scan may predate the tree. It reaps orphans between scans. */
static bool
scan_ends(struct fixture *f)
{
    struct clock *clock = clock_monotonic();
    pid_t pid = sleeper(f, "orphan");

    return pid > 0 && kill(pid, SIGKILL) == 0 &&
           clock_poll(clock, clock_now_ns(clock) + 10 * NS_PER_S, 2 * NS_PER_MS,
                      is_reaped, &pid);
}

/* The first crash shows that the shim has seen the tree. */
static void
check_tree_crash_reaped(struct fixture *f)
{
    CHECK(tree_start(f, TREE));
    CHECK(sleeper(f, "reaped") > 0 && sleeper(f, "child") > 0);
    CHECK(scan_ends(f));
    CHECK(crash_is_logged(f, "child", "sleep", SIGSEGV));
    CHECK(crash_is_logged(f, "reaped", "sleep", SIGSEGV));
    CHECK(file_gets(f, "waited", ""));
    CHECK_INT(svc(f, "kill", "t"), SVC_OK);
    CHECK_INT(crashes_logged(f), 2);
    /* A child that comes long after the start is watched too. */
    CHECK(tree_start(f, "mkfifo idle; exec 3<>idle; : >ready; read -r _ <&3; "
                        "sh -c 'sleep 1; kill -ILL $$'; exec sleep 1000"));
    clock_sleep_ns(clock_monotonic(), 700 * NS_PER_MS);
    CHECK_INT(svc(f, "start", "wake", "--dir", f->dir, "--", "sh", "-c",
                  "echo >idle"),
              SVC_OK);
    CHECK(file_gets(f, "console", "(sh) ended, signal 4\n"));
}

static void
check_tree_helpers_are_no_crashes(struct fixture *f)
{
    CHECK(tree_start(f, "(exit 139) & (false &); yes | head -n 1; "
                        "mkfifo never; "
                        "for s in TERM KILL HUP PIPE; do : <never & "
                        "sleep 0.1; kill -$s $!; done; "
                        "(sleep 0.3; : >ready; exit 2) & exec sleep 1000"));
    CHECK(becomes(f, "t", "processes", "1"));
    CHECK_INT(svc(f, "kill", "t"), SVC_OK);
    CHECK_INT(crashes_logged(f), 0);
}

static void
check_tree_without_shim(struct fixture *f)
{
    CHECK(tree_start(f, "setsid sleep 1000 & echo $PPID >ready; wait"));
    CHECK(file_gets(f, "ready", "\n"));
    CHECK(kill((pid_t)strtol(file_text(f, "ready"), NULL, 10), SIGKILL) == 0);
    CHECK(becomes(f, "t", "exit_signal", "9"));
    for (int i = 0; i < 1000 && processes_in(f, "RSDT") > 0; i++)
        clock_sleep_ns(clock_monotonic(), 5 * NS_PER_MS);
    CHECK_INT(processes_in(f, "RSDT"), 0);
}

static void
check_no_growth(struct fixture *f)
{
    CLEANUP_FREE char *fds = xasprintf("/proc/%d/fd/*", (int)f->pid);
    CLEANUP_FREE char *statm = xasprintf("../../proc/%d/statm", (int)f->pid);
    size_t fd_count = 0;
    long pages = 0;

    for (int i = 0; i < 200; i++) {
        CHECK_INT(svc(f, "start", "t", "--", "sh", "-c", "sleep 1000 & wait"),
                  SVC_OK);
        CHECK_INT(svc(f, "kill", "t"), SVC_OK);
        if (i != 10)
            continue;
        fd_count = paths_matching(fds);
        pages = strtol(file_text(f, statm), NULL, 10);
    }
    /* The last client's socket may still be open. */
    CHECK(fd_count > 0 && paths_matching(fds) <= fd_count + 1);
    CHECK(pages > 0);
    /* AddressSanitizer does not reuse freed memory at once. */
    CHECK(dlsym(RTLD_DEFAULT, "__asan_init") != NULL ||
          strtol(file_text(f, statm), NULL, 10) <= pages);
}

/* One supervisor for each test; a failed test leaves its own to the next. */
#define SUPERVISED(name)                                                       \
    static void test_##name(void)                                              \
    {                                                                          \
        teardown(&fixture);                                                    \
        CHECK(setup(&fixture));                                                \
        check_##name(&fixture);                                                \
        teardown(&fixture);                                                    \
    }
SUPERVISED(life)
SUPERVISED(stop)
SUPERVISED(logs_and_directory)
SUPERVISED(output_is_a_pipe)
SUPERVISED(failed_starts)
SUPERVISED(usage)
SUPERVISED(rude_clients)
SUPERVISED(limits)
SUPERVISED(no_init)
SUPERVISED(tree_pause_and_kill)
SUPERVISED(kill_is_not_seen)
SUPERVISED(tree_that_forks)
SUPERVISED(tree_ends_with_main)
SUPERVISED(tree_stop)
SUPERVISED(tree_crashes)
SUPERVISED(tree_crash_reaped)
SUPERVISED(tree_helpers_are_no_crashes)
SUPERVISED(tree_without_shim)
SUPERVISED(no_growth)

int
main(int argc, char **argv)
{
    if (argc == 2)
        return watcher_main(argv[1]);
    signal(SIGHUP, SIG_IGN); /* as under nohup: no service may inherit it */
    RUN(test_life);
    RUN(test_stop);
    RUN(test_logs_and_directory);
    RUN(test_output_is_a_pipe);
    RUN(test_failed_starts);
    RUN(test_usage);
    RUN(test_rude_clients);
    RUN(test_limits);
    RUN(test_no_init);
    RUN(test_tree_pause_and_kill);
    RUN(test_kill_is_not_seen);
    RUN(test_tree_that_forks);
    RUN(test_tree_ends_with_main);
    RUN(test_tree_stop);
    RUN(test_tree_crashes);
    RUN(test_tree_helpers_are_no_crashes);
    RUN(test_tree_without_shim);
    RUN(test_no_growth);
    RUN_IF("linux:6.15", test_tree_crash_reaped);
    teardown(&fixture);
    return tap_done();
}
