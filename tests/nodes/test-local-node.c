/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Local nodes: what a system finds in them, what their network tells, and that
 * nothing is left of them, whoever ends.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/own-processes.h"
#include "base/process.h"
#include "devices/datafs/board.h"
#include "devices/fabric/switch.h"
#include "nodes/machine.h"
#include "nodes/runtime-dir.h"
#include "remote/local.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"
#include "vm-images/svc-wire.h"

#define NODES 2u
#define CLIENT 0
#define LISTEN_PORT 7000
#define CLOSED_PORT 7001
#define SHORT_NS (300 * NS_PER_MS)

struct fixture {
    char dir[RUNTIME_DIR_SIZE];
    struct provider provider;
    struct remote remotes[NODES];
    struct error err;
};

static struct fixture f;

static int
create(void)
{
    struct cluster_spec spec = {.node_count = NODES,
                                .run_id = "local-node",
                                .runtime_dir = f.dir,
                                .client_host_count = 1};

    memset(&f, 0, sizeof(f));
    if (runtime_dir_create(spec.run_id, f.dir, &f.err) < 0 ||
        provider_open(&f.provider, provider_find("local"), clock_monotonic(),
                      NULL, &f.err) < 0)
        return -1;
    return provider_create(&f.provider, &spec, &f.err);
}

static void
setup(void)
{
    CHECK_OK(create(), &f.err);
    for (unsigned i = 0; i < NODES; i++)
        provider_remote(&f.provider, i, &f.remotes[i]);
}

static void
teardown(void)
{
    for (unsigned i = 0; i < NODES; i++)
        remote_close(&f.remotes[i]);
    CHECK_OK(provider_destroy(&f.provider, &f.err), &f.err);
    provider_close(&f.provider);
    CHECK(!path_exists(f.dir));
}

/* Exit status and output of a shell's script: "0:text". */
static const char *
shell(unsigned node, const char *script)
{
    static char text[4096];
    const char *const argv[] = {"sh", "-c", script, NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (remote_exec(&f.remotes[node], argv, NULL, &result, &f.err) < 0)
        snprintf(text, sizeof(text), "%s",
                 f.err.kind == ERROR_TRANSIENT ? "transient" : f.err.text);
    else
        snprintf(text, sizeof(text), "%d%s:%s", result.status, result.signal,
                 buf_text(&result.out));
    return text;
}

/* ---- what a system finds ---- */

/* The host's files are only opened, and never written. */
static void
test_the_hosts_kernel_settings_stay(void)
{
    static const char *const attempts[] = {
        "true",
        "for m in /proc/sys /proc/sysrq-trigger /proc /sys; do\n"
        "mount -o remount,bind,rw $m; umount -l $m && mount -t proc p /proc\n"
        "done",
        "mkdir -p /tmp/proc /tmp/sys; R=/tmp; mount --bind /proc /tmp/proc\n"
        "mount -t proc p /tmp/proc; mount -t sysfs s /tmp/sys"};

    setup();
    for (size_t i = 0; i < ARRAY_LEN(attempts); i++) {
        CLEANUP_FREE char *script = xasprintf(
            "unshare -m sh -c '%s\n"
            "for f in proc/sys/vm/max_map_count proc/sys/kernel/core_pattern "
            "proc/sysrq-trigger proc/irq/default_smp_affinity "
            "sys/kernel/mm/transparent_hugepage/enabled; do\n"
            "[ -e $R/$f ] && true >>$R/$f && echo $f; done; echo end'",
            attempts[i]);

        CHECK_STR(shell(0, script), "0:end\n");
    }
    CHECK_STR(shell(0, "cd /proc/sys && echo 77 >net/core/somaxconn && "
                       "cat net/core/somaxconn"),
              "0:77\n");
    teardown();
}

static void
test_the_host_stays_read_only(void)
{
    char dir[] = "/var/tmp/ordeal-canary.XXXXXX";
    const char *tmpdir = getenv("TMPDIR");
    CLEANUP_FREE char *before = xstrdup(tmpdir == NULL ? "" : tmpdir);
    CLEANUP_FREE char *script = NULL, *canary = NULL;

    CHECK(mkdtemp(dir) != NULL);
    canary = xasprintf("%s/canary", dir);
    setenv("TMPDIR", dir, 1); /* nodes have their own /tmp */
    setup();
    script = xasprintf(
        "cd %s || exit; for m in . /var/tmp /var " NODE_SHARED_DIR "; do\n"
        "mount -o remount,bind,rw $m && echo remounted $m; done\n"
        "touch $PWD/canary && echo written\n"
        "umount ordeal-* && echo unmounted\n"
        "find . -mindepth 2; echo end",
        dir);
    CHECK_STR(shell(0, script), "0:end\n");
    CHECK(!path_exists(canary));
    teardown();
    if (tmpdir == NULL)
        unsetenv("TMPDIR");
    else
        setenv("TMPDIR", before, 1);
    CHECK_OK(dir_remove(dir, &f.err), &f.err);
}

static void
test_a_node_is_as_a_guest_is(void)
{
    const char *const absent[] = {"no-such-program", NULL};
    struct exec_options quick = {.timeout_ns = SHORT_NS};
    const char *const sleeper[] = {"sleep", "20", NULL};
    struct exec_result result;

    setup();
    CHECK_STR(shell(0, "hostname; id -u; pwd"), "0:n1\n0\n/\n");
    CHECK_STR(shell(1, "hostname; echo out; exit 3"), "3:n2\nout\n");
    CHECK_STR(shell(0, "kill -9 $$"), "-1KILL:");
    CHECK_STR(shell(0, "ls -d /data/log /data/opt; touch /usr/x 2>/dev/null ||"
                       " echo read-only; ls /tmp /root"),
              "0:/data/log\n/data/opt\nread-only\n/root:\n\n/tmp:\n");
    CHECK_STR(shell(0, "svc start sleeper -- sleep 100 >/dev/null &&"
                       " cat /proc/[0-9]*/comm | grep -c sleep"),
              "0:1\n");
    CHECK_STR(shell(1, "cat /proc/[0-9]*/comm | grep -c sleep"), "1:0\n");
    CHECK_STR(shell(0, "svc signal sleeper KILL; svc stop sleeper |"
                       " grep -o '\"exit_signal\":[0-9]*'"),
              "0:\"exit_signal\":9\n");
    exec_result_init(&result);
    CHECK_OK(remote_exec(&f.remotes[0], absent, NULL, &result, &f.err), &f.err);
    CHECK_INT(result.status, 127);
    CHECK(remote_exec(&f.remotes[0], sleeper, &quick, &result, &f.err) < 0);
    CHECK_INT(f.err.kind, ERROR_TRANSIENT);
    exec_result_release(&result);
    teardown();
}

static void
test_files_go_into_the_node(void)
{
    CLEANUP_FREE char *file = NULL;

    setup();
    file = xasprintf("%s/file", f.dir);
    CHECK_OK(file_write_atomic(file, "content", 7, 0600, &f.err), &f.err);
    CHECK_OK(remote_put(&f.remotes[0], file, "/tmp/copy", 0640, &f.err),
             &f.err);
    CHECK_STR(shell(0, "cat /tmp/copy; stat -c ' %a' /tmp/copy"),
              "0:content 640\n");
    /* A link leads to the node's file, not to this host's. */
    CHECK_STR(shell(0, "ln -s /tmp/copy /data/link"), "0:");
    CHECK(remote_get(&f.remotes[0], "/data/link", file, 6, &f.err) < 0);
    CHECK_INT(f.err.kind, ERROR_CONFIG);
    CHECK_OK(remote_get(&f.remotes[0], "/data/link", file, 7, &f.err), &f.err);
    CHECK(remote_get(&f.remotes[0], "/tmp", file, 7, &f.err) < 0);
    CHECK(remote_get(&f.remotes[1], "/tmp/copy", file, 7, &f.err) < 0);
    CHECK(remote_put(&f.remotes[0], file, "/no/such/dir", 0600, &f.err) < 0);
    CHECK_STR(shell(0, "ls /tmp"), "0:copy\n");
    teardown();
}

/* ---- the network ---- */

static void
listen_on(unsigned node)
{
    CHECK_STR(shell(node, "svc start echo -- busybox nc -ll -p 7000 -e cat"
                          " >/dev/null; while ! busybox nc -w 1 127.0.0.1 7000"
                          " </dev/null; do sleep 0.01; done"),
              "0:");
}

/* The descriptor of a connection stays open for the caller. */
static enum dial_outcome
try_dial(struct dialer *d, uint16_t port, int from, int *ret_fd)
{
    struct dial_answer answer = {.fd = -1};

    CHECK_OK(dial(d, 0, port, from, SHORT_NS, &answer, &f.err), &f.err);
    CHECK(answer.trusted);
    if (ret_fd != NULL)
        *ret_fd = answer.fd;
    else if (answer.fd >= 0)
        close(answer.fd);
    return answer.outcome;
}

static void
test_dials_tell_the_truth(void)
{
    struct link_rule drop = {.drop = true};
    struct link_set links = {{0}};
    struct dialer *d;
    unsigned id;

    setup();
    d = f.provider.cluster.dialer;
    listen_on(0);
    for (int from = DIAL_FROM_DRIVER; from <= CLIENT; from++) {
        CHECK_INT(try_dial(d, LISTEN_PORT, from, NULL), DIAL_CONNECTED);
        CHECK_INT(try_dial(d, CLOSED_PORT, from, NULL), DIAL_REFUSED);
    }
    CHECK_STR(shell(1, "echo hi | busybox nc 10.77.0.11 7000"), "0:hi\n");
    link_set_add_both(&links, 0, NODES);
    CHECK_OK(switch_rule_add(provider_fabric(&f.provider), &links, &drop, &id,
                             &f.err),
             &f.err);
    CHECK_INT(try_dial(d, LISTEN_PORT, CLIENT, NULL), DIAL_SILENT);
    CHECK_INT(try_dial(d, LISTEN_PORT, DIAL_FROM_DRIVER, NULL), DIAL_CONNECTED);
    CHECK_OK(dial_check(d, &f.err), &f.err);
    teardown();
}

/* As a machine without power: no connection is closed in good order. */
static void *
power_off_soon(void *delay_us)
{
    struct error err = {0};

    clock_sleep_ns(clock_monotonic(), (int64_t)(uintptr_t)delay_us * 1000);
    provider_power_off(&f.provider, 0, &err);
    return NULL;
}

/* Also if the node's namespaces end just as the command enters them. */
static void
test_a_command_during_a_power_off_has_not_failed(void)
{
    setup();
    for (uintptr_t delay_us = 0; delay_us < 4000; delay_us += 100) {
        pthread_t thread;
        const char *result;

        CHECK_INT(
            pthread_create(&thread, NULL, power_off_soon, (void *)delay_us), 0);
        do
            result = shell(0, "true");
        while (strcmp(result, "0:") == 0);
        CHECK_STR(result, "transient");
        pthread_join(thread, NULL);
        CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    }
    teardown();
}

static void
test_power_off_is_silent_and_keeps_the_data(void)
{
    const char *boot = "cat /proc/sys/kernel/random/boot_id";
    CLEANUP_FREE char *before = NULL, *copy = NULL;
    struct pollfd pfd = {.events = POLLIN};
    struct dialer *d;

    setup();
    d = f.provider.cluster.dialer;
    listen_on(0);
    before = xstrdup(shell(0, boot));
    CHECK_STR(shell(0, "echo kept >/data/file; touch /run/file"), "0:");
    CHECK_INT(try_dial(d, LISTEN_PORT, CLIENT, &pfd.fd), DIAL_CONNECTED);
    CHECK_OK(provider_power_off(&f.provider, 0, &f.err), &f.err);
    CHECK_INT(poll(&pfd, 1, 200), 0);
    close(pfd.fd);
    CHECK_STR(shell(0, "true"), "transient");
    copy = xasprintf("%s/copy", f.dir);
    CHECK_OK(remote_get(&f.remotes[0], "/data/file", copy, 5, &f.err), &f.err);
    CHECK(remote_get(&f.remotes[0], "/etc/passwd", copy, 65536, &f.err) < 0);
    CHECK(remote_put(&f.remotes[0], copy, "/data/copy", 0600, &f.err) < 0);
    CHECK_INT(try_dial(d, LISTEN_PORT, DIAL_FROM_DRIVER, NULL), DIAL_SILENT);
    CHECK_INT(try_dial(d, LISTEN_PORT, CLIENT, NULL), DIAL_SILENT);
    CHECK_STR(shell(1, "true"), "0:");
    for (int i = 0; i < 2; i++) /* on already is fine */
        CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_STR(shell(0, "cat /data/file; test ! -e /run/file"), "0:kept\n");
    CHECK(strcmp(shell(0, boot), before) != 0);
    CHECK_INT(try_dial(d, LISTEN_PORT, CLIENT, NULL), DIAL_REFUSED);
    listen_on(0);
    CHECK_INT(try_dial(d, LISTEN_PORT, CLIENT, NULL), DIAL_CONNECTED);
    teardown();
}

/* ---- power cuts ---- */

/* What is on a disk, and what is only written; in a file each, and in one. */
static const char written[] =
    "cd /data; echo safe >flushed; sync flushed; echo gone >not; "
    "echo safe >both; sync both; "
    "echo old >replaced; sync replaced; echo gone >>both; "
    "echo new >new; mv new replaced";

static void
check_cut(enum cut_policy policy, const char *left)
{
    const struct cut_spec spec = {
        .policy = policy, .seed = 1, .percent = 50, .unit_bytes = 512};
    struct cut_result result;

    CHECK_STR(shell(0, written), "0:");
    CHECK_OK(machine_cut(&f.provider, 0, &spec, &result, &f.err), &f.err);
    CHECK((result.lost_sectors > 0) == (policy == CUT_DROP));
    CHECK_STR(shell(0, "true"), "transient");
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_STR(shell(0, "cd /data; tail -n 9 flushed not both replaced"), left);
    CHECK_STR(shell(0, "rm /data/flushed /data/not /data/both; sync"), "0:");
}

static void
test_a_power_cut_loses_what_was_not_flushed(void)
{
    const struct cut_spec drop = {.policy = CUT_DROP, .unit_bytes = 512};
    struct cut_result result;

    setup();
    CHECK(machine_can(&f.provider, MACHINE_CUT));
    check_cut(CUT_DROP, "0:==> flushed <==\nsafe\n\n==> not <==\n\n"
                        "==> both <==\nsafe\n\n==> replaced <==\nold\n");
    check_cut(CUT_KEEP, "0:==> flushed <==\nsafe\n\n==> not <==\ngone\n\n"
                        "==> both <==\nsafe\ngone\n\n"
                        "==> replaced <==\nnew\n");
    CHECK_STR(
        shell(0, "mkfifo -m 700 /data/pipe && chmod 750 /data/pipe && sync && "
                 "stat -c %a /data/pipe"),
        "0:750\n");
    CHECK_STR(shell(0, "cd /data; echo a >one; sync; echo b >two"), "0:");
    CHECK_OK(machine_cut(&f.provider, 0, &drop, &result, &f.err), &f.err);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_STR(shell(0, "cat /data/one; test ! -s /data/two"), "0:a\n");
    /* A daemon that is killed loses nothing. */
    CHECK_STR(shell(0, "sh -c 'echo kept >/data/killed; kill -9 $$'; "
                       "cat /data/killed"),
              "0:kept\n");
    teardown();
}

/* Where the file system is synchronous nothing needs a flush. */
static void
test_a_synchronous_disk_loses_nothing(void)
{
    const struct cut_spec spec = {.policy = CUT_DROP, .unit_bytes = 512};
    struct cut_result result;

    setup();
    CHECK_STR(shell(0, "mount -i -o remount,sync /data; sleep 2; "
                       "echo safe >/data/a; mv /data/a /data/b"),
              "0:");
    CHECK_OK(machine_cut(&f.provider, 0, &spec, &result, &f.err), &f.err);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_STR(shell(0, "cat /data/b; ls /data/a 2>/dev/null"), "2:safe\n");
    teardown();
}

static void
kill_data_processes(void)
{
    CLEANUP_FREE char *us = xasprintf("%d", (int)getpid());
    const char *const argv[] = {"pgrep", "-P", us, "ordeal-datafs", NULL};
    CLEANUP(process_result_release) struct process_result result;
    const struct process_options options = {.output_max = 100};
    char *save = NULL;

    process_result_init(&result);
    CHECK_OK(process_run(argv, &options,
                         clock_now_ns(clock_monotonic()) + 10 * NS_PER_S,
                         &result, &f.err),
             &f.err);
    for (char *pid = strtok_r(result.out.data, "\n", &save); pid != NULL;
         pid = strtok_r(NULL, "\n", &save))
        CHECK(kill((pid_t)strtol(pid, NULL, 10), SIGKILL) == 0);
}

/* What serves the data of a node is this host's, and its end is no fault of the
 * node's. */
static void
test_the_end_of_a_data_process_is_told(void)
{
    const struct cut_spec spec = {.policy = CUT_DROP, .unit_bytes = 512};
    struct own_failure failure = {0};
    struct cut_result result;

    setup();
    own_failure_take(&failure);
    CHECK_OK(machine_cut(&f.provider, 0, &spec, &result, &f.err), &f.err);
    CHECK_OK(provider_power_off(&f.provider, 1, &f.err), &f.err);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    own_processes_settle();
    CHECK(!own_failure_take(&failure));
    kill_data_processes();
    while (!own_failure_take(&failure))
        own_processes_settle();
    CHECK_STR(failure.text, "the file system of n1 ended");
    teardown();
}

/* ---- held calls ---- */

struct held {
    struct board *board;
    int slot;
};

static bool
is_hit(void *ctx)
{
    const struct held *h = ctx;

    return board_get_rule(h->board, h->slot).hits > 0;
}

static bool
job_has_ended(void *unused)
{
    return strstr(shell(0, "svc status job"), "\"exited\"") != NULL;
}

static void
await(bool (*done)(void *ctx), void *ctx)
{
    CHECK(clock_poll(clock_monotonic(),
                     clock_now_ns(clock_monotonic()) + 30 * NS_PER_S,
                     2 * NS_PER_MS, done, ctx));
}

/* Starts the script as the service "job" on n1, and waits until the rule has
 * hit one of its calls. */
static struct held
run_into(struct board_rule rule, const char *script)
{
    CLEANUP_FREE char *start =
        xasprintf("svc start job --dir /data -- sh -c '%s' >/dev/null", script);
    struct held h = {
        board_open(f.provider.cluster.nodes[0].endpoint.directory, &f.err), 0};

    CHECK(h.board != NULL);
    h.slot = board_add_rule(h.board, &rule, &f.err);
    CHECK_STR(shell(0, start), "0:");
    await(is_hit, &h);
    return h;
}

static void
let_go(struct held *h)
{
    board_remove_rule(h->board, h->slot);
    board_close(h->board);
}

/* A delay without an end blocks for good, unlike a hold. */
static struct board_rule
block_at(enum file_operation operation, const char *file, bool after)
{
    struct board_rule rule = {
        .action = BOARD_DELAY,
        .match = {.operations = 1u << operation, .after = after}};

    snprintf(rule.match.file, sizeof(rule.match.file), "%s", file);
    return rule;
}

static void
test_a_held_call_goes_on_or_fails(void)
{
    struct board_rule hold = block_at(FILE_RENAME, "*.snap", false);
    struct board_rule fail = {.action = BOARD_FAIL, .code = ENOSPC};
    struct held h;

    setup();
    CHECK_STR(shell(0, "touch " SVC_DIRECT_LOG),
              "0:"); /* as for a log trigger */
    hold.action = BOARD_HOLD;
    h = run_into(hold, "echo a >t; mv t 1.snap; echo b >t; mv t 2.snap");
    CHECK_STR(board_get_rule(h.board, h.slot).call, "rename t");
    fail.match.operations = FILE_OPERATIONS_ALL;
    fail.match.held = board_get_rule(h.board, h.slot).holding;
    CHECK(board_add_rule(h.board, &fail, &f.err) >= 0);
    let_go(&h);
    await(job_has_ended, NULL);
    CHECK_STR(shell(0, "cd /data; ls *.snap; grep -c 'No space' log/job.log"),
              "0:2.snap\n1\n");

    /* The line comes in two writes. */
    hold = block_at(FILE_WRITE, "", true);
    snprintf(hold.match.line, sizeof(hold.match.line), "voted * term");
    h = run_into(hold, "printf voted; echo \" in term 7\"; mkdir sent");
    CHECK_STR(shell(0, "test -e /data/sent"), "1:");
    let_go(&h);
    await(job_has_ended, NULL);
    CHECK_STR(shell(0, "test -e /data/sent"), "0:");
    teardown();
}

static void
test_a_blocked_caller_can_be_killed(void)
{
    setup();
    for (int after = 0; after < 2; after++) {
        struct held h =
            run_into(block_at(FILE_MKDIR, "a", after), "mkdir a; mkdir b");

        CHECK_STR(shell(0, "svc kill job >/dev/null; cd /data; echo ?"),
                  after ? "0:a\n" : "0:?\n");
        let_go(&h);
    }
    teardown();
}

static void
test_a_power_cut_interrupts_a_flush(void)
{
    const struct cut_spec spec = {.policy = CUT_TORN_TAIL, .unit_bytes = 512};
    CLEANUP_FREE char *path = NULL, *list = NULL;
    struct cut_result result;
    struct board_rule rule = block_at(FILE_FSYNC, "wal", false);
    struct held h;

    setup();
    /* The rule only shows that the slow flush has begun. */
    rule.delay_ns = 1;
    CHECK_OK(machine_slow_flushes(&f.provider, 0, 600 * NS_PER_S, &f.err),
             &f.err);
    h = run_into(rule, "echo logged; head -c 600 /dev/zero | tr -c x x >wal; "
                       "sync wal; mkdir acknowledged");
    CHECK_OK(machine_cut(&f.provider, 0, &spec, &result, &f.err), &f.err);
    let_go(&h);
    CHECK_INT(result.lost_sectors, 1);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_STR(shell(0, "cd /data; wc -c <wal; cat log/job.log; echo ack*"),
              "0:512\nlogged\nack*\n");
    CHECK_OK(provider_collect(&f.provider, 0, f.dir, &f.err), &f.err);
    path = xasprintf("%s/cut-1.txt", f.dir);
    list = file_read(path, 4096, NULL, &f.err);
    CHECK_STR(list, "local-cut 1 disk_model=ext4 policy=torn-tail seed=0 "
                    "percent=0 unit=512\nkept create wal\n"
                    "torn write wal offset=0 length=600 lost_sectors=1/2\n");
    teardown();
}

/* ---- other processes ---- */

static void
test_another_process_attaches(void)
{
    struct provider other;

    setup();
    listen_on(0);
    CHECK_OK(provider_attach(&other, f.dir, clock_monotonic(), &f.err), &f.err);
    CHECK_INT(
        try_dial(other.cluster.dialer, LISTEN_PORT, DIAL_FROM_DRIVER, NULL),
        DIAL_CONNECTED);
    CHECK_OK(provider_power_off(&f.provider, 0, &f.err), &f.err);
    CHECK_INT(
        try_dial(other.cluster.dialer, LISTEN_PORT, DIAL_FROM_DRIVER, NULL),
        DIAL_SILENT);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_INT(
        try_dial(other.cluster.dialer, LISTEN_PORT, DIAL_FROM_DRIVER, NULL),
        DIAL_REFUSED);
    provider_close(&other);
    CHECK_STR(shell(0, "true"), "0:");
    teardown();
}

static bool
all_ended(void *ctx)
{
    pid_t *pids = ctx;

    for (unsigned i = 0; i < NODES; i++)
        if (kill(pids[i], 0) == 0)
            return false;
    return true;
}

static void
kill_the_driver(bool blocks_a_call)
{
    struct clock *clock = clock_monotonic();
    int fds[2], status;
    pid_t child, pids[NODES] = {0};

    memset(&f, 0, sizeof(f));
    CHECK(pipe2(fds, O_CLOEXEC) == 0);
    child = fork();
    if (child == 0) {
        setup();
        shell(0,
              "svc start a -- sleep 100; setsid sleep 100 >/dev/null 2>&1 &");
        if (blocks_a_call)
            run_into(block_at(FILE_MKDIR, "a", false), "mkdir a");
        if (write(fds[1], f.dir, sizeof(f.dir)) == sizeof(f.dir))
            pause();
        _exit(1);
    }
    close(fds[1]);
    CHECK(read(fds[0], f.dir, sizeof(f.dir)) == sizeof(f.dir));
    for (unsigned i = 0; i < NODES; i++) {
        CLEANUP_FREE char *dir = xasprintf("%s/n%u", f.dir, i + 1);

        CHECK(local_find_process(dir, &pids[i]));
    }
    CHECK(provider_recover(f.dir, &f.err) < 0); /* it lives */
    CHECK(kill(child, SIGKILL) == 0 && waitpid(child, &status, 0) == child);
    CHECK(!blocks_a_call ||
          clock_poll(clock, clock_now_ns(clock) + 30 * NS_PER_S, NS_PER_MS,
                     all_ended, pids));
    CHECK_OK(provider_recover(f.dir, &f.err), &f.err);
    CHECK(!path_exists(f.dir));
    CHECK(clock_poll(clock, clock_now_ns(clock) + 2 * NS_PER_S, NS_PER_MS,
                     all_ended, pids));
    close(fds[0]);
}

static void
test_a_killed_driver_leaves_nothing(void)
{
    kill_the_driver(false);
}

static void
test_a_killed_driver_leaves_no_call_blocked(void)
{
    kill_the_driver(true);
}

static void
test_a_killed_data_process_leaves_no_call_blocked(void)
{
    struct held h;

    setup();
    h = run_into(block_at(FILE_MKDIR, "a", false), "mkdir a");
    kill_data_processes();
    await(job_has_ended, NULL);
    let_go(&h);
    teardown();
}

/* ---- where it does not work ---- */

static void
test_what_is_missing_is_named(void)
{
    CLEANUP_FREE char *path = xstrdup(getenv("PATH"));

    setenv("PATH", "/nonexistent", 1);
    CHECK(create() < 0);
    printf("# %s\n", f.err.text);
    CHECK_INT(f.err.kind, ERROR_ENVIRONMENT);
    CHECK(strstr(f.err.text, "install bubblewrap") != NULL);
    CHECK(!path_exists(f.dir));
    provider_close(&f.provider);
    setenv("PATH", path, 1);
}

int
main(void)
{
    signal(SIGPIPE, SIG_IGN);
    if (!host_has("local-nodes", "all"))
        return tap_done();
    RUN(test_the_host_stays_read_only);
    RUN(test_the_hosts_kernel_settings_stay);
    RUN(test_a_node_is_as_a_guest_is);
    RUN(test_files_go_into_the_node);
    RUN(test_dials_tell_the_truth);
    RUN(test_power_off_is_silent_and_keeps_the_data);
    RUN(test_a_command_during_a_power_off_has_not_failed);
    RUN_IF("fuse", test_a_power_cut_loses_what_was_not_flushed);
    RUN_IF("fuse", test_a_synchronous_disk_loses_nothing);
    RUN_IF("fuse", test_the_end_of_a_data_process_is_told);
    RUN_IF("fuse", test_a_held_call_goes_on_or_fails);
    RUN_IF("fuse", test_a_blocked_caller_can_be_killed);
    RUN_IF("fuse", test_a_power_cut_interrupts_a_flush);
    RUN_IF("fuse", test_a_killed_driver_leaves_no_call_blocked);
    RUN_IF("fuse", test_a_killed_data_process_leaves_no_call_blocked);
    RUN(test_another_process_attaches);
    RUN(test_a_killed_driver_leaves_nothing);
    RUN(test_what_is_missing_is_named);
    return tap_done();
}
