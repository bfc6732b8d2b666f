/* SPDX-License-Identifier: Apache-2.0 */
/* Clients that share processes: one that crashes or stalls harms no other, and
 * one that was ended sends nothing. */
#include "config.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "systems/program/workers.h"
#include "tests/lib/tap.h"

#define EXTRA WORKERS_PLENTY /* the index of the first client that shares */
#define ENDED (-1)

struct fixture {
    struct workers *all;
    struct worker *workers[EXTRA + 1];
    struct talk talks[EXTRA + 1];
    int neighbour; /* shares EXTRA's worker; -1: none does */
};

static int
ask(struct fixture *f, int client, const char *line)
{
    CLEANUP(buf_release) struct buf answer = {.max = 100};

    return talk_ask(&f->talks[client], line, INT64_MAX, &answer) == TALK_ENDED
               ? ENDED
               : (int)strtol(buf_text(&answer), NULL, 10);
}

static void
start(struct fixture *f, int client)
{
    struct error err = {0};

    f->workers[client] =
        workers_start_client(f->all, 0, false, &f->talks[client], &err);
    CHECK_STR(err.text, "");
}

static void
restart(struct fixture *f, int client)
{
    workers_end_client(f->all, f->workers[client], &f->talks[client]);
    start(f, client);
}

static void
setup(struct fixture *f, const char *mode)
{
    CLEANUP_FREE char *command = xasprintf(
        "exec python3 -B \"$ORDEAL_SRCDIR/tests/protocols/unruly.py\" %s",
        mode);
    struct error err = {0};

    f->all = workers_get(command, NULL);
    f->neighbour = -1;
    for (int i = 0; i <= EXTRA; i++) {
        talk_init(&f->talks[i], NULL, &err);
        start(f, i);
    }
    for (int i = 0; i < EXTRA; i++) {
        CHECK_INT(ask(f, i, "server\n"), ask(f, EXTRA, "server\n"));
        if (ask(f, i, "worker\n") == ask(f, EXTRA, "worker\n"))
            f->neighbour = i;
    }
}

static void
teardown(struct fixture *f)
{
    for (int i = 0; i <= EXTRA; i++) {
        workers_end_client(f->all, f->workers[i], &f->talks[i]);
        talk_release(&f->talks[i]);
    }
    workers_put(f->all);
}

static void
await_end(int pid)
{
    uint64_t ticks;

    while (process_start_ticks(pid, &ticks))
        clock_sleep_ns(clock_monotonic(), NS_PER_MS);
}

/* kill() only wakes the main thread. The other threads run on until that one
 * gets a CPU and stops them. */
static void
stop_worker(pid_t pid)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%d/stat", (int)pid);

    CHECK_INT(kill(pid, SIGSTOP), 0);
    for (;;) {
        struct error err = {0};
        CLEANUP_FREE char *stat = file_read(path, 8192, NULL, &err);

        if (stat == NULL || strstr(stat, ") T ") != NULL)
            return;
        clock_sleep_ns(clock_monotonic(), NS_PER_MS);
    }
}

static void
test_a_crash_ends_one_client(void)
{
    struct fixture f;

    setup(&f, "shares");
    CHECK_INT(ask(&f, EXTRA, "crash\n"), ENDED);
    CHECK_STR(talk_last_line(&f.talks[EXTRA]), "KeyError: 'crash'");
    restart(&f, EXTRA);
    CHECK(ask(&f, f.neighbour, "worker\n") > 0);
    CHECK(ask(&f, EXTRA, "worker\n") > 0);
    teardown(&f);
}

static void
test_an_ended_client_sends_nothing(void)
{
    for (int ended = 0; ended < 2; ended++) {
        struct fixture f;

        setup(&f, "shares");
        CHECK_INT(ask(&f, EXTRA, "stall\n"), 0);
        if (ended)
            restart(&f, EXTRA);
        CHECK_INT(ask(&f, f.neighbour, "wake\n"), ended ? 0 : 2);
        teardown(&f);
    }
}

static void
test_a_worker_that_cannot_fence_is_killed(void)
{
    struct fixture f;

    setup(&f, "shares");
    stop_worker(f.talks[EXTRA].pid);
    restart(&f, EXTRA);
    for (int i = 0; i <= EXTRA; i++)
        CHECK_INT(ask(&f, i, "worker\n") == ENDED, i == f.neighbour);
    teardown(&f);
}

static void
test_other_protocols_have_a_process_each(void)
{
    struct fixture f;
    pid_t pid;

    setup(&f, "alone");
    CHECK_INT(f.neighbour, -1);
    pid = f.talks[EXTRA].pid;
    ask(&f, EXTRA, "stall\n");
    restart(&f, EXTRA);
    await_end(pid);
    teardown(&f);
}

static void
test_the_fork_server_is_replaced(void)
{
    struct fixture f;
    int server;

    setup(&f, "shares");
    server = ask(&f, 0, "server\n");
    CHECK(server > 1 && kill(server, SIGKILL) == 0);
    for (int i = 0; i <= EXTRA; i++)
        CHECK_INT(ask(&f, i, ""), ENDED);
    restart(&f, 0);
    CHECK(ask(&f, 0, "server\n") > 0);
    teardown(&f);
}

static void
test_nothing_outlives_the_driver(void)
{
    int report[2], pids[2] = {0};
    pid_t driver;

    CHECK_INT(pipe(report), 0);
    if ((driver = fork()) == 0) {
        struct fixture f;

        setup(&f, "shares");
        pids[0] = ask(&f, EXTRA, "server\n");
        pids[1] = f.talks[EXTRA].pid;
        stop_worker(pids[1]);
        CHECK(write(report[1], pids, sizeof(pids)) > 0);
        raise(SIGKILL);
    }
    close(report[1]);
    CHECK(read(report[0], pids, sizeof(pids)) > 0);
    close(report[0]);
    waitpid(driver, NULL, 0);
    await_end(pids[0]);
    await_end(pids[1]);
}

static void
test_a_failed_start_says_why(void)
{
    struct workers *all = workers_get("echo no driver >&2", NULL);
    struct error err = {0};
    struct talk t;

    talk_init(&t, NULL, &err);
    CHECK(workers_start_client(all, 0, false, &t, &err) == NULL);
    CHECK_STR(err.text, "the protocol's client did not start: no driver");
    talk_release(&t);
    workers_put(all);
}

int
main(void)
{
    signal(SIGPIPE, SIG_IGN);
    RUN(test_a_crash_ends_one_client);
    RUN(test_an_ended_client_sends_nothing);
    RUN(test_a_worker_that_cannot_fence_is_killed);
    RUN(test_other_protocols_have_a_process_each);
    RUN(test_the_fork_server_is_replaced);
    RUN(test_nothing_outlives_the_driver);
    RUN(test_a_failed_start_says_why);
    return tap_done();
}
