/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The simulated runner. 'ordeal run' and 'ordeal crash-states' each become an
 * entry of a table, which moves on whenever the pool sleeps. Any other command
 * is a real child. It gets a turn at each such moment, and hands it back when
 * its own pool sleeps.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "artifacts/bundle.h"
#include "base/json-get.h"
#include "base/signals.h"
#include "devices/tracer/record.h"
#include "harness/cli/commands.h"
#include "harness/cli/target-options.h"
#include "harness/run/order.h"
#include "harness/suites/crash-states/state-sweep.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "tests/suites/sim-trial.h"
#include "tests/suites/world.h"

#define SIM_POLL_NS (500 * NS_PER_MS)
/* No real process has a pid above Linux's PID_MAX_LIMIT. */
#define SIM_FIRST_PID (1 << 23)
#define SIM_WORDS_MAX 64

struct sim_process {
    pid_t pid; /* 0: the entry is free */
    bool ended, tied;
    int wait_status;
    int input, output;
    pid_t child; /* of a command; its turns pass through 'input' */

    struct arena arena;
    const char *log;
    struct run_options options;
    bool has_queue; /* 'input' may name further scenarios */
    bool sweeps, saves;
    struct sim_trial *trial;
    json_t *order; /* the last one; the options borrow from it */
    struct sim_machines machines;
    int64_t exit_ns; /* it removes its machines until then */
};

static struct sim_process sim_processes[LANES_MAX];

static struct sim_process *
sim_find(pid_t pid)
{
    for (size_t i = 0; i < ARRAY_LEN(sim_processes); i++)
        if (sim_processes[i].pid == pid)
            return &sim_processes[i];
    return NULL;
}

/* ---- runs ---- */

static int
sim_parse_run(struct sim_process *p, const char *const *words)
{
    struct run_options *o = &p->options;
    const char *rate = "-1";
    const struct option_spec specs[] = {
        {"window", 0, OPTION_DURATION, &o->window_ns, "", ""},
        {"seed", 0, OPTION_UINT, &o->seed, "", ""},
        {"plan", 0, OPTION_STRING, &o->plan, "", ""},
        {"clients", 0, OPTION_UINT, &o->client_count, "", ""},
        {"rate", 0, OPTION_STRING, &rate, "", ""},
        {"bug", 0, OPTION_STRING, &o->bug, "", ""},
        {"liveness", 0, OPTION_STRING, &o->liveness, "", ""},
        {"disk-model", 0, OPTION_STRING, &o->disk_model, "", ""},
        {"output", 0, OPTION_STRING, &o->output, "", ""},
        {"format", 0, OPTION_FORMAT, &o->as_json, "", ""},
        {"record-disks", 0, OPTION_FLAG, &o->record_disks, NULL, ""},
        {"functions", 0, OPTION_STRING, &o->functions, "", ""},
        {"sweep", 0, OPTION_FLAG, &p->sweeps, NULL, ""},
        {"save", 0, OPTION_FLAG, &p->saves, NULL, ""},
        {"time", 0, OPTION_DURATION, &(int64_t){0}, "", ""},
        {"quiet", 0, OPTION_FLAG, &o->quiet, NULL, ""},
        {"stop-on-violation", 0, OPTION_FLAG, &o->stop, NULL, ""},
        {"end-on-violation", 0, OPTION_FLAG, &o->end_on_violation, NULL, ""},
    };
    char *argv[SIM_WORDS_MAX + 1] = {0};
    int argc = 0, count, status;

    *o = (struct run_options){.seed = UINT64_MAX, .output = "runs"};
    for (; *words != NULL && argc < SIM_WORDS_MAX; words++)
        if (strcmp(*words, "--verbose") != 0)
            argv[argc++] = arena_strdup(&p->arena, *words);
    if (target_options_parse(&command_run, specs, ARRAY_LEN(specs), &o->target,
                             argc, argv, &count, &status) != OPTIONS_OK ||
        count != 1)
        return EINVAL;
    o->rate = strtod(rate, NULL);
    o->seed_given = o->seed != UINT64_MAX;
    p->has_queue = strcmp(argv[0], "-") == 0;
    o->scenario = p->has_queue || p->saves ? NULL : argv[0];
    return 0;
}

static void
sim_start_trial(struct sim_process *p)
{
    CLEANUP_CLOSE int log = -1;
    struct error err = {0};

    if (p->options.functions != NULL)
        function_record_join(
            dirname(arena_strdup(&p->arena, p->options.functions)), ".");
    p->trial = sim_trial_start(&p->options, p->output, &p->machines, &err);
    p->options.scenario = NULL;
    if (p->trial != NULL)
        return;
    log = open(p->log, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    dprintf(log, "ordeal run: %s\n", err.text);
    p->wait_status =
        W_EXITCODE(err.kind == ERROR_CONFIG ? EXIT_USAGE : EXIT_INFRA, 0);
    p->has_queue = false;
}

/* All recordings have the same crash state, which is new once in each round. */
static void
sim_start_sweep(struct sim_process *p)
{
    CLEANUP(state_sweep_release) struct state_sweep sweep = {0};
    const char *dir = p->options.scenario;
    int64_t *tried;

    if (schema_load_file(&state_sweep_schema, dir, STATE_SWEEP_FILE, &sweep) !=
            SCHEMA_WHOLE ||
        recording_bytes(dir) == 0)
        abort();
    tried = &DICT_PUT(sweep.features, "1")->value;
    if (*tried <= sweep.round)
        crash_tally_add(&sweep.tally, CRASH_CLUSTER,
                        world.state_bug == NULL ? CRASH_RECOVERS
                                                : CRASH_VIOLATION);
    *tried = sweep.round + 1;
    sweep.novelty = 0;
    state_sweep_save(&sweep, dir, &(struct error){0});
    p->options.scenario = NULL;
    if (sweep.tally.failed == 0) {
        dprintf(p->output, "{\"event\": \"finished\"}\n");
        return;
    }
    p->options.scenario = arena_printf(&p->arena, "%s/scenario.yaml", dir);
    sim_start_trial(p);
    sim_trial_fail(p->trial, world.state_bug);
}

static void
sim_take_line(struct sim_process *p, const char *line)
{
    json_decref(p->order);
    p->order = run_order_apply(line, &p->options);
    p->machines.ordered = p->order != NULL;
    if (p->order == NULL)
        return;
    close(p->output);
    p->output = run_order_open(p->order, "out");
    p->log = arena_printf(&p->arena, "%s.log", json_get_text(p->order, "stem"));
}

/* A pool sends the next line only after the last trial has ended. */
static void
sim_step_run(struct sim_process *p)
{
    char line[PATH_MAX];

    if (p->trial != NULL && sim_trial_advance(p->trial)) {
        p->wait_status = sim_trial_end(TAKE(p->trial), false);
        p->has_queue &= WIFEXITED(p->wait_status);
    }
    if (p->trial == NULL && p->has_queue) {
        ssize_t len = recv(p->input, line, sizeof(line), MSG_DONTWAIT);

        p->has_queue = len > 0 || (len < 0 && errno == EAGAIN);
        if (len > 0)
            sim_take_line(p, arena_strndup(&p->arena, line, (size_t)len - 1));
    }
    if (p->options.scenario != NULL)
        (p->sweeps ? sim_start_sweep : sim_start_trial)(p);
    if (p->trial != NULL || p->has_queue)
        return;
    if (p->exit_ns == 0)
        p->exit_ns = world.state->now_ns + sim_machines_remove(&p->machines);
    p->ended = world.state->now_ns >= p->exit_ns;
}

/* ---- commands ---- */

/* Returns false if the other process has ended. */
static bool
sim_await_turn(int fd)
{
    char turn;

    return TEMP_FAILURE_RETRY(recv(fd, &turn, 1, 0)) == 1;
}

static bool
sim_pass_turn(int fd)
{
    return send(fd, "", 1, MSG_NOSIGNAL) == 1 && sim_await_turn(fd);
}

static void
sim_collect_child(struct sim_process *p)
{
    TEMP_FAILURE_RETRY(waitpid(p->child, &p->wait_status, 0));
    p->ended = true;
    if (WIFSIGNALED(p->wait_status) && WTERMSIG(p->wait_status) != SIGKILL)
        abort(); /* a hunt would hide the crash of its shrink */
}

static int
sim_start_child(struct sim_process *p, struct runner_command command)
{
    struct runner_process child = {0};
    int pair[2], code;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return errno;
    command.input = pair[1];
    code = runner_host()->start(runner_host(), &command, &child);
    close(pair[1]);
    p->input = pair[0];
    p->child = child.pid;
    if (code == 0 && !sim_await_turn(p->input))
        sim_collect_child(p);
    sim_runner_die_if_due();
    return code;
}

/* ---- time ---- */

/* Returns whether a trial still runs. */
static bool
sim_step_runs(void)
{
    bool running = false;

    for (struct sim_process *p = sim_processes; p < sim_processes + LANES_MAX;
         p++) {
        if (p->pid != 0 && !p->ended && p->child == 0)
            sim_step_run(p);
        running |= p->trial != NULL;
    }
    return running;
}

static void
sim_step_children(void)
{
    for (struct sim_process *p = sim_processes; p < sim_processes + LANES_MAX;
         p++)
        if (p->child != 0 && !p->ended && !sim_pass_turn(p->input))
            sim_collect_child(p);
}

void
sim_runner_die_if_due(void)
{
    enum world_mishap mishap = world.state->happened;

    if (mishap != MISHAP_KILL && mishap != MISHAP_LOSE_HOST)
        return;
    world_in_command = false;
    sim_step_children();
    sim_step_runs();
    for (size_t i = 0; i < ARRAY_LEN(sim_processes); i++)
        if (sim_processes[i].tied && sim_processes[i].trial != NULL)
            sim_trial_drop(TAKE(sim_processes[i].trial));
    while (sim_step_runs() && mishap == MISHAP_KILL)
        world.state->now_ns += SIM_POLL_NS;
    for (size_t i = 0; i < ARRAY_LEN(sim_processes); i++)
        if (sim_processes[i].trial != NULL)
            sim_trial_end(TAKE(sim_processes[i].trial), true);
    raise(SIGKILL);
}

static int64_t
sim_now_ns(struct clock *c)
{
    (void)c;
    return world.state->now_ns;
}

static void
sim_sleep_until_ns(struct clock *c, int64_t until_ns)
{
    world_in_command = false;
    sim_step_runs();
    while (sim_now_ns(c) < until_ns) {
        if (!world.nested)
            world.state->now_ns += SIM_POLL_NS;
        else if (!sim_pass_turn(STDIN_FILENO))
            raise(SIGKILL);
        sim_step_children();
        sim_runner_die_if_due();
        sim_step_runs();
    }
    world_in_command = true;
}

/* ---- the runner ---- */

static int
sim_start(struct runner *r, const struct runner_command *command,
          struct runner_process *ret)
{
    struct sim_process *p = sim_find(0);

    (void)r;
    p->pid = SIM_FIRST_PID + ++world.state->last_pid;
    p->tied = command->tied;
    p->output = fcntl(command->output, F_DUPFD_CLOEXEC, 0);
    *ret = (struct runner_process){p->pid, 1};
    if (strcmp(command->argv[1], "run") != 0 &&
        strcmp(command->argv[1], "crash-states") != 0)
        return sim_start_child(p, *command);
    p->input = fcntl(command->input, F_DUPFD_CLOEXEC, 0);
    p->log = arena_strdup(&p->arena, command->log);
    return sim_parse_run(p, command->argv + 1);
}

static bool
sim_reap(struct runner *r, pid_t pid, int *ret_wait_status)
{
    struct sim_process *p = sim_find(pid);

    (void)r;
    if (!p->ended)
        return false;
    *ret_wait_status = p->wait_status;
    close(p->input);
    close(p->output);
    json_decref(p->order);
    arena_release(&p->arena);
    *p = (struct sim_process){0};
    return true;
}

static bool
sim_signal(struct runner *r, struct runner_process process, int signo)
{
    struct sim_process *p = process.pid == 0 ? NULL : sim_find(process.pid);

    (void)r;
    if (p == NULL || p->ended)
        return false;
    if (signo == 0)
        return true;
    if (p->child != 0)
        return kill(p->child, signo) == 0;
    p->has_queue &= signo == SIGNALS_PATIENT;
    p->options.scenario = NULL;
    if (p->trial != NULL && signo == SIGKILL)
        sim_trial_drop(TAKE(p->trial));
    if (p->trial != NULL)
        sim_trial_interrupt(p->trial);
    return true;
}

static int
sim_recover_file(const char *path, const struct stat *st, int type,
                 struct FTW *at)
{
    CLEANUP_FREE char *manifest = NULL;

    (void)st, (void)type;
    if (strcmp(path + at->base, SIM_PENDING) != 0)
        return 0;
    manifest = xasprintf("%.*s" BUNDLE_MANIFEST, at->base, path);
    return world.state->happened == MISHAP_FILL_DISK ||
           rename(path, manifest) < 0;
}

static int
sim_recover(struct runner *r, const char *output, struct error *err)
{
    (void)r;
    if (nftw(output, sim_recover_file, 16, FTW_PHYS) > 0)
        return error_errno(err, ERROR_ENVIRONMENT, ENOSPC, "%s", output);
    return 0;
}

struct runner *
sim_runner(void)
{
    static struct clock clock = {.now_ns = sim_now_ns,
                                 .sleep_until_ns = sim_sleep_until_ns};
    static struct runner runner = {.clock = &clock,
                                   .poll_ns = SIM_POLL_NS,
                                   .start = sim_start,
                                   .reap = sim_reap,
                                   .signal = sim_signal,
                                   .recover = sim_recover};

    runner.lane_count = (unsigned)world.lane_count;
    return &runner;
}
