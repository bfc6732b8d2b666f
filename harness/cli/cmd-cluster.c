/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster for commands.  'up' leaves a process behind that holds it (the
 * machines' network is in it), which is a run by hand
 * (harness/run/run-session.c); 'down' tells that process to end.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/output.h"
#include "base/signals.h"
#include "deployment/clusters.h"
#include "harness/cli/commands.h"
#include "harness/cli/target-options.h"
#include "harness/run/run.h"
#include "nodes/supervise.h"
#include "workloads/catalog.h"

/* It may have clients, whose history is sealed and judged. */
#define DOWN_TIMEOUT_NS (180 * NS_PER_S)
#define DOWN_POLL_NS (100 * NS_PER_MS)
#define UP_RATE 50 /* operations a second: a busy service, not a benchmark */
/* What the process that holds the cluster prints without a terminal. */
#define UP_LOG "up.log"

struct up_options {
    const struct command *self;
    struct run_options run;
    struct run_by_hand by_hand;
    const char *workload;
};

/* ---- up ---- */

static int up_report_fd = -1; /* to the waiting parent */

/* Also when the parent is gone: its caller was interrupted. */
static bool
up_given_up(void)
{
    struct pollfd p = {.fd = up_report_fd};

    return signals_came() || (poll(&p, 1, 0) > 0 && p.revents != 0);
}

/* From here on messages go to a file in the cluster's directory. */
static int
up_ready(const char *runtime_dir, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" UP_LOG, runtime_dir);
    CLEANUP_CLOSE int log =
        open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

    if (log < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
    if (file_write_all(up_report_fd, "", 1) < 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "the 'ordeal up' command has exited");
    close(up_report_fd);
    up_report_fd = -1;
    dup2(log, STDERR_FILENO);
    return 0;
}

/* The holder.  Who waits for a verdict reads its standard output up to the
 * exit status. */
static int
up_hold(void *arg)
{
    struct up_options *o = arg;
    struct run_result result = {0};
    struct error err = {0};
    int status;

    if (run_scenario(&o->run, &result, &err) < 0)
        return command_failed(o->self, &err);
    status = run_status_exit(result.status);
    printf("%c%d\n", '\0', status);
    fflush(stdout);
    return status;
}

/*
 * In a session of its own, with nothing of the caller's: whoever reads our
 * output to its end would wait for that of the cluster.
 */
static int
up_detach(struct up_options *o, int report[2])
{
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    close(report[0]);
    up_report_fd = report[1];
    setsid();
    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    dup2(report[1], STDERR_FILENO);
    return supervise_main(up_hold, o);
}

/* Passes the holder's messages on, until a NUL says that the cluster is up. */
static bool
up_relay(int fd)
{
    char bytes[4096];
    ssize_t n;

    while ((n = read(fd, bytes, sizeof(bytes))) > 0) {
        const char *end = memchr(bytes, '\0', (size_t)n);

        fwrite(bytes, 1, end == NULL ? (size_t)n : (size_t)(end - bytes),
               stderr);
        if (end != NULL)
            return true;
    }
    return false;
}

static volatile sig_atomic_t up_holder;

static void
up_pass_signal(int signo)
{
    (void)signo;
    kill(up_holder, SIGTERM);
}

/* Given up here, it ends there, and we wait for that. */
static void
up_watch(pid_t holder)
{
    struct sigaction action = {.sa_handler = up_pass_signal,
                               .sa_flags = SA_RESTART};

    up_holder = holder;
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
}

static int
up_start(struct up_options *o)
{
    int report[2], status = 0;
    pid_t pid;

    if (pipe2(report, O_CLOEXEC) < 0)
        return EXIT_INTERNAL;
    fflush(NULL);
    pid = fork();
    if (pid == 0)
        _exit(up_detach(o, report));
    close(report[1]);
    if (pid > 0)
        up_watch(pid);
    if (pid > 0 && up_relay(report[0])) {
        printf("up: %" PRIu64 " nodes; 'ordeal status', 'ordeal ssh n1', "
               "'ordeal load',\n'ordeal fault list', 'ordeal finish', 'ordeal "
               "down'\n",
               o->by_hand.scenario->node_count);
        return 0;
    }
    if (pid > 0)
        waitpid(pid, &status, 0);
    return WIFEXITED(status) && WEXITSTATUS(status) != 0 ? WEXITSTATUS(status)
                                                         : EXIT_INFRA;
}

/* The first that the system serves. The caller frees. */
static char *
up_find_workload(const struct scenario *s)
{
    struct error ignored = {0};
    CLEANUP(system_free_p)
    struct system *system = system_new(s->system, s->system_params, &ignored);
    json_auto_t *all = system == NULL ? NULL : workloads_of(system);
    const char *first = json_object_iter_key(json_object_iter(all));

    return xstrdup(first == NULL ? "register" : first);
}

/* By hand everything may be tried, also crashes at a given point. */
static void
up_allow_crash_points(struct scenario *s)
{
    const char *argument = system_crash_argument(s->system);

    if (argument != NULL &&
        json_object_get(s->system_params, "arguments") == NULL)
        json_object_set_new(s->system_params, "arguments",
                            json_pack("[s]", argument));
}

static struct scenario *
up_scenario(struct up_options *o, struct error *err)
{
    const char *system = o->run.target.system == NULL
                             ? SCENARIO_SYSTEM_DEFAULT
                             : TAKE(o->run.target.system);
    json_auto_t *root = json_pack(
        "{s:s, s:s, s:{s:s, s:i}, s:{s:i}}", "id", "by-hand", "system", system,
        "workload", "name", o->workload == NULL ? "register" : o->workload,
        "rate", UP_RATE, "evidence", "operations", 1);
    struct scenario *s = scenario_from_json(NULL, root, err);

    if (s == NULL || target_apply(&o->run.target, s, err) < 0) {
        scenario_free(s);
        return NULL;
    }
    if (o->workload == NULL) {
        free(s->workload);
        s->workload = up_find_workload(s);
    }
    up_allow_crash_points(s);
    return s;
}

static int
up_main(const struct command *self, int argc, char **argv)
{
    struct up_options o = {.self = self,
                           .run.by_hand = &o.by_hand,
                           .run.target = target_default(),
                           .run.rate = -1,
                           .run.quiet = true,
                           .by_hand = {.name = CLUSTER_NAME_DEFAULT,
                                       .ready = up_ready,
                                       .given_up = up_given_up}};
    const struct option_spec specs[] = {
        {"name", 0, OPTION_STRING, &o.by_hand.name, "NAME",
         "of the cluster, for --cluster of other commands (default: default)"},
        {"workload", 'w', OPTION_STRING, &o.workload, "NAME",
         "what clients of 'ordeal load' will do (default: the first that the "
         "system serves)"},
        {"bug", 'b', OPTION_STRING, &o.run.bug, "NAME", "plant a bug"},
        {"output", 'o', OPTION_STRING, &o.run.output, "DIR",
         "where the bundle goes (default: runs, or $ORDEAL_OUTPUT)"},
    };
    struct error err = {0};
    int count, exit_status;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o.run.target, argc,
                             argv, &count, &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count > 1)
        return usage_error(self, "'%s': one system", argv[1]);
    if (count == 1)
        o.run.target.system = target_system_path(argv[0]);
    if (clusters_check_name(o.by_hand.name, &err) < 0)
        return command_failed(self, &err);
    o.run.output = output_choose(o.run.output);
    o.by_hand.scenario = up_scenario(&o, &err);
    if (o.by_hand.scenario == NULL)
        return command_failed(self, &err);
    exit_status = up_start(&o);
    scenario_free(o.by_hand.scenario);
    return exit_status;
}

const struct command command_up = {
    .name = "up",
    .synopsis = "[SYSTEM|FILE] [options]",
    .summary = "start a cluster for interactive use",
    .details = "Then 'ordeal load' starts clients on it, 'ordeal fault' breaks "
               "it, 'ordeal\nfinish' heals it and gives the verdict, and "
               "'ordeal down' ends it without one.",
    .run = up_main,
};

/* ---- down ---- */

static bool
down_gone(void *ctx)
{
    int pid;

    return !path_exists(ctx) || !runtime_dir_owner(ctx, &pid);
}

static int
down_end(const char *dir, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int pid;

    if (runtime_dir_owner(dir, &pid)) {
        kill(pid, SIGTERM);
        if (!clock_poll(clock, clock_now_ns(clock) + DOWN_TIMEOUT_NS,
                        DOWN_POLL_NS, down_gone, (void *)dir))
            return error_set(err, ERROR_ENVIRONMENT,
                             "process %d does not end; kill it, then 'ordeal "
                             "recover'",
                             pid);
    }
    return provider_recover(dir, err);
}

static int
down_main(const struct command *self, int argc, char **argv)
{
    const char *name = NULL;
    const struct option_spec specs[] = {COMMAND_CLUSTER_OPTION(&name)};
    char dir[RUNTIME_DIR_SIZE];
    struct error err = {0};
    struct named_cluster *all;
    int count, exit_status;
    size_t up;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count != 0)
        return usage_error(self, "'%s': it takes no operand", argv[0]);
    all = clusters_list(&up);
    free(all);
    if (up == 0 && name == NULL) {
        printf("no cluster is up\n");
        return 0;
    }
    if (clusters_choose(name, dir, &err) < 0 || down_end(dir, &err) < 0)
        return command_failed(self, &err);
    printf("down\n");
    return 0;
}

const struct command command_down = {
    .name = "down",
    .synopsis = "[options]",
    .summary = "end the cluster of 'up'",
    .run = down_main,
};
