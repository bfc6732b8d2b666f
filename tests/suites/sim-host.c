/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a command asks of its host beside the runner: the date, entropy, the
 * disk, and whether nodes could start. The linker's --wrap leads these calls,
 * and main(), here.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "artifacts/status.h"
#include "harness/cli/commands.h"
#include "harness/run/default-seed.h"
#include "harness/run/readiness.h"
#include "nemesis/plan/schedule.h"
#include "tests/suites/sim-trial.h"
#include "tests/suites/world.h"

#define SIM_EPOCH_NS (1767225600 * NS_PER_S) /* 2026-01-01 */

#define WRAP(name) typeof(name) __real_##name, __wrap_##name
WRAP(clock_wall_ns);
WRAP(rng_fresh_seed);
WRAP(default_seed);
WRAP(readiness_quick);
WRAP(plan_check_provider);
WRAP(write);
WRAP(fsync);
WRAP(fdatasync);
WRAP(rename);
int __wrap_main(int argc, char **argv);

/* No two readings of a real clock are equal. */
int64_t
__wrap_clock_wall_ns(void)
{
    return SIM_EPOCH_NS + ++world.state->now_ns;
}

uint64_t
__wrap_rng_fresh_seed(void)
{
    return rng_u64(&world.state->entropy) >> 16;
}

/* A world has its own seed, whichever test runs it. */
uint64_t
__wrap_default_seed(const char *purpose)
{
    (void)purpose;
    return __wrap_rng_fresh_seed();
}

int
__wrap_readiness_quick(const struct provider_ops *provider,
                       const json_t *params, struct error *err)
{
    (void)provider, (void)params, (void)err;
    return 0;
}

/* The simulated host lacks nothing. */
int
__wrap_plan_check_provider(const struct plan *p,
                           const struct provider_ops *provider,
                           struct error *err)
{
    struct error why = {0};

    if (__real_plan_check_provider(p, provider, &why) == 0 ||
        why.kind == ERROR_ENVIRONMENT)
        return 0;
    *err = why;
    return -1;
}

/* ---- the disk ---- */

static void
sim_count_write(void)
{
    struct world_state *s = world.state;

    if (!world_in_command || ++s->write_count != world.mishap_after)
        return;
    s->happened = world.mishap;
    if (s->happened == MISHAP_INTERRUPT)
        kill(s->command_pid, SIGTERM);
    if (s->happened == MISHAP_REBUILD) {
        CLEANUP_CLOSE int fd = open(world.program, O_WRONLY | O_APPEND);

        dprintf(fd, "rebuilt\n");
    }
    sim_runner_die_if_due();
}

ssize_t
__wrap_write(int fd, const void *data, size_t len)
{
    struct stat st;

    if (!world_in_command || world.state->happened != MISHAP_FILL_DISK ||
        fd <= STDERR_FILENO || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
        return __real_write(fd, data, len);
    if (world.state->torn) {
        errno = ENOSPC;
        return -1;
    }
    world.state->torn = true;
    return __real_write(fd, data, len / 2);
}

int
__wrap_fsync(int fd)
{
    (void)fd;
    return 0;
}

/* Each record of a ledger ends with this call. */
int
__wrap_fdatasync(int fd)
{
    (void)fd;
    sim_count_write();
    return 0;
}

int
__wrap_rename(const char *from, const char *to)
{
    int result = __real_rename(from, to);

    if (result == 0)
        sim_count_write();
    return result;
}

/* ---- the program ---- */

static int
sim_run_alone(struct runner *r, char **argv)
{
    const struct runner_command command = {.argv = (const char *const *)argv,
                                           .input = STDIN_FILENO,
                                           .output = STDOUT_FILENO,
                                           .log = "/dev/stderr"};
    struct runner_process process;
    int status = 0;

    if (r->start(r, &command, &process) != 0)
        return EXIT_USAGE;
    while (!r->reap(r, process.pid, &status))
        clock_sleep_ns(r->clock, r->poll_ns);
    return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_INFRA;
}

int
__wrap_main(int argc, char **argv)
{
    static const char *const simulated[] = {"gate",   "hunt",    "shrink",
                                            "pin",    "merge",   "plan",
                                            "bisect", "recover", "list"};
    struct error err = {0};

    signal(SIGPIPE, SIG_IGN);
    if (world_open(getenv("ORDEAL_WORLD") ?: "world.yaml", &err) < 0) {
        fprintf(stderr, "ordeal-sim: %s\n", err.text);
        return EXIT_USAGE;
    }
    command_globals.runner = sim_runner();
    world_in_command = true;
    if (argc > 1 && strcmp(argv[1], "run") == 0)
        return sim_run_alone(command_globals.runner, argv);
    if (argc == 3 && strcmp(argv[1], "states") == 0) {
        if (sim_save_states(argv[2], &err) == 0)
            return 0;
        fprintf(stderr, "ordeal-sim: %s\n", err.text);
        return EXIT_INFRA;
    }
    for (size_t i = 0; argc > 1 && i < ARRAY_LEN(simulated); i++)
        if (strcmp(argv[1], simulated[i]) == 0)
            return command_main(argc, argv);
    fprintf(stderr, "usage: ordeal-sim run|gate|hunt|shrink|bisect|pin|merge|"
                    "plan|list|states|recover ...\n");
    return EXIT_USAGE;
}
