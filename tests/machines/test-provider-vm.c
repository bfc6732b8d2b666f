/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The libvirt provider with real guests: 1 and 3 nodes, the wire between them,
 * power, and that nothing is left, even after the driver was killed.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/collections.h"
#include "base/crc32c.h"
#include "base/file.h"
#include "base/log.h"
#include "base/orphans.h"
#include "devices/fabric/namespace-port.h"
#include "devices/fabric/switch.h"
#include "devices/platter/platter.h"
#include "nodes/cluster.h"
#include "nodes/machine.h"
#include "nodes/runtime-dir.h"
#include "nodes/shared-disk.h"
#include "nodes/supervise.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"
#include "vm-images/image.h"

#define NODE_PORT 7100

extern char **environ;

static char *image_dir;
static const char *program;
static json_t *shared;

struct fixture {
    struct provider provider;
    struct remote remotes[NODE_COUNT_MAX];
    char dir[RUNTIME_DIR_SIZE];
    struct error err;
};

static struct fixture f;

static struct cluster_spec
spec(unsigned node_count)
{
    static const uint16_t ports[] = {NODE_PORT};

    return (struct cluster_spec){.node_count = node_count,
                                 .run_id = "e2e-provider",
                                 .runtime_dir = f.dir,
                                 .shared = shared,
                                 .ports = ports,
                                 .port_count = 1,
                                 .client_host_count = 2};
}

static int
open_provider(const char *image)
{
    json_auto_t *params = json_pack("{s:s, s:i, s:i}", "image", image,
                                    "memory_mib", 256, "data_disk_mib", 128);

    return provider_open(&f.provider, &provider_libvirt_ops, clock_monotonic(),
                         params, &f.err);
}

static int
create(unsigned node_count)
{
    struct cluster_spec s = spec(node_count);

    memset(&f, 0, sizeof(f));
    if (runtime_dir_create("e2e-provider", f.dir, &f.err) < 0 ||
        open_provider(image_dir) < 0)
        return -1;
    s.runtime_dir = f.dir;
    if (provider_create(&f.provider, &s, &f.err) < 0)
        return -1;
    for (unsigned i = 0; i < node_count; i++)
        provider_remote(&f.provider, i, &f.remotes[i]);
    return 0;
}

static void
setup(unsigned node_count)
{
    int64_t start = clock_now_ns(clock_monotonic());

    CHECK_OK(create(node_count), &f.err);
    printf("# %u node(s): SSH on all after %.1f s\n", node_count,
           (double)(clock_now_ns(clock_monotonic()) - start) / NS_PER_S);
}

static void
teardown(void)
{
    for (unsigned i = 0; i < f.provider.cluster.node_count; i++)
        remote_close(&f.remotes[i]);
    CHECK_OK(provider_destroy(&f.provider, &f.err), &f.err);
    CHECK_OK(provider_destroy(&f.provider, &f.err), &f.err); /* idempotent */
    CHECK(!path_exists(f.dir));
    CHECK_INT(orphans_count(ORPHANS_QEMU, f.dir), 0);
    CHECK_INT(orphans_count(ORPHANS_NBDKIT, f.dir), 0);
    provider_close(&f.provider);
}

/* The standard output of a shell script on a node; "" unless it exits 0. */
static const char *
shell(unsigned node, const char *script)
{
    static char text[4096];
    const char *argv[] = {"sh", "-c", script, NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    text[0] = '\0';
    if (remote_exec(&f.remotes[node], argv, NULL, &result, &f.err) < 0)
        printf("# %s\n", f.err.text);
    else if (result.status != 0)
        printf("# '%s' exited with %d: %s\n", script, result.status,
               buf_text(&result.err));
    else
        snprintf(text, sizeof(text), "%s", buf_text(&result.out));
    return text;
}

static void
check_evidence(void)
{
    CLEANUP_FREE char *dir = xasprintf("%s/evidence", f.dir);
    CLEANUP_FREE char *path = xasprintf("%s/" PROVIDER_CONSOLE, dir);
    json_auto_t *facts = provider_facts(&f.provider);
    CLEANUP_FREE char *text = NULL;

    CHECK_OK(dir_make(dir, 0700, &f.err), &f.err);
    CHECK_OK(provider_collect(&f.provider, 0, dir, &f.err), &f.err);
    text = file_read(path, 1 << 20, NULL, &f.err);
    CHECK(text != NULL && strstr(text, "init: ready") != NULL);
    CHECK(json_is_string(json_object_get(facts, "accelerator")));
}

static void
test_one_node(void)
{
    setup(1);
    CHECK_STR(shell(0, "hostname"), "n1\n");
    CHECK(strstr(shell(0, "cat /proc/mounts"), " /data ext4 ") != NULL);
    check_evidence();
    teardown();
}

static struct dial_answer
dial_node(unsigned node, int from)
{
    struct dial_answer answer = {.fd = -1};

    CHECK_OK(dial(f.provider.cluster.dialer, node, NODE_PORT, from,
                  3 * NS_PER_S, &answer, &f.err),
             &f.err);
    return answer;
}

/* Dials a node as the driver does, and reads to the end. */
static bool
node_says(unsigned node, const char *expected)
{
    struct dial_answer answer = dial_node(node, DIAL_FROM_DRIVER);
    struct timeval limit = {.tv_sec = 5};
    char text[64] = "";
    size_t len = 0;
    ssize_t n;

    CHECK_INT(answer.outcome, DIAL_CONNECTED);
    CHECK(!answer.trusted);
    setsockopt(answer.fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
    while (len < sizeof(text) - 1 &&
           (n = read(answer.fd, text + len, sizeof(text) - 1 - len)) > 0)
        len += (size_t)n;
    close(answer.fd);
    return strcmp(text, expected) == 0;
}

static void
check_wire(void)
{
    CHECK(strstr(shell(0, "ping -c 3 -w 10 10.77.0.12"), " 0% packet loss") !=
          NULL);
    CHECK(strstr(shell(2, "ping -c 3 -w 10 10.77.0.12"), " 0% packet loss") !=
          NULL);
    CHECK(strstr(shell(1, "ip neigh show dev cluster"), "PERMANENT") != NULL);
}

static void
check_dial(void)
{
    const char *serve = "echo hello | nc -l -p 7100 >/dev/null 2>&1 &";

    CHECK(shell(1, serve) != NULL);
    CHECK(shell(1, "sleep 1; echo ready")[0] == 'r');
    CHECK(node_says(1, "hello\n"));
}

static enum dial_outcome
client_dials(unsigned host, unsigned node)
{
    struct dial_answer answer = dial_node(node, (int)host);

    if (answer.outcome == DIAL_CONNECTED)
        close(answer.fd);
    CHECK(answer.trusted || answer.outcome == DIAL_SILENT);
    return answer.outcome;
}

/* The truth, where the driver is accepted each time. */
static void
check_clients(void)
{
    const char *serve = "nc -l -p 7100 >/dev/null 2>&1 </dev/null &";
    struct link_rule drop = {.drop = true};
    struct link_set links = {{0}};
    unsigned rule;

    if (!host_has("namespaces", "hosts of clients"))
        return;
    CHECK_INT(f.provider.cluster.client_host_count, 2);
    CHECK_INT(client_dials(0, 2), DIAL_REFUSED);
    CHECK(shell(2, serve) != NULL);
    CHECK(shell(2, "sleep 1; echo ready")[0] == 'r');
    link_set_add(&links, 2, f.provider.cluster.node_count + 1);
    CHECK_OK(switch_rule_add(provider_fabric(&f.provider), &links, &drop, &rule,
                             &f.err),
             &f.err);
    CHECK_INT(client_dials(1, 2), DIAL_SILENT);
    CHECK_INT(client_dials(0, 2), DIAL_CONNECTED);
    CHECK(switch_rule_remove(provider_fabric(&f.provider), rule, SWITCH_PURGE));
    CHECK(strstr(shell(2, "ip neigh show dev cluster 10.77.0.102"),
                 "PERMANENT") != NULL);
}

static void
check_power(void)
{
    int64_t start, deadline;

    CHECK_STR(shell(1, "echo kept > /data/kept; sync; echo ok"), "ok\n");
    CHECK_OK(provider_power_off(&f.provider, 1, &f.err), &f.err);
    CHECK_OK(provider_power_off(&f.provider, 1, &f.err), &f.err);
    CHECK(remote_open(&f.remotes[1], clock_now_ns(clock_monotonic()) + NS_PER_S,
                      &f.err) < 0);
    CHECK_INT(f.err.kind, ERROR_TRANSIENT);
    start = clock_now_ns(clock_monotonic());
    deadline = start + 60 * NS_PER_S;
    CHECK_OK(provider_power_on(&f.provider, 1, &f.err), &f.err);
    CHECK_OK(remote_open(&f.remotes[1], deadline, &f.err), &f.err);
    printf("# power on to SSH: %.1f s\n",
           (double)(clock_now_ns(clock_monotonic()) - start) / NS_PER_S);
    CHECK_STR(shell(1, "cat /data/kept"), "kept\n");
}

/*
 * The guest is reset under a kept session, which QEMU's user network does not
 * notice: the next call must find out, and get through.
 */
static void
check_reset(void)
{
    const char *reset[] = {"sh", "-c", "echo b > /proc/sysrq-trigger", NULL};
    const char *boot_id[] = {"cat", "/proc/sys/kernel/random/boot_id", NULL};
    struct exec_options short_time = {.timeout_ns = 2 * NS_PER_S};
    struct exec_options long_time = {.timeout_ns = 60 * NS_PER_S};
    CLEANUP(exec_result_release) struct exec_result before, after;
    int64_t start;

    exec_result_init(&before);
    exec_result_init(&after);
    CHECK_OK(remote_exec(&f.remotes[0], boot_id, NULL, &before, &f.err),
             &f.err);
    CHECK(remote_exec(&f.remotes[0], reset, &short_time, &after, &f.err) < 0);
    CHECK_INT(f.err.kind, ERROR_TRANSIENT);
    start = clock_now_ns(clock_monotonic());
    CHECK_OK(remote_exec(&f.remotes[0], boot_id, &long_time, &after, &f.err),
             &f.err);
    printf("# reset to the next answer: %.1f s\n",
           (double)(clock_now_ns(clock_monotonic()) - start) / NS_PER_S);
    CHECK(strcmp(buf_text(&before.out), buf_text(&after.out)) != 0);
}

static void
test_three_nodes(void)
{
    setup(3);
    CHECK_STR(shell(0, "hostname"), "n1\n");
    CHECK_STR(shell(1, "hostname"), "n2\n");
    CHECK_STR(shell(2, "hostname"), "n3\n");
    check_wire();
    check_dial();
    check_clients();
    check_power();
    check_reset();
    check_wire();
    teardown();
}

/* 400 KiB past the page cache, over zeros that are stable: all of it is lost.
 */
static void
write_and_do_not_flush(void)
{
    CHECK_STR(shell(0, "echo kept > /data/kept\n"
                       "dd if=/dev/zero of=/data/lost bs=4096 count=100\n"
                       "sync\n"
                       "tr '\\0' x < /dev/zero | dd iflag=fullblock bs=4096 "
                       "count=100 of=/data/lost conv=notrunc oflag=direct\n"
                       "tr -d '\\0' < /data/lost | wc -c"),
              "409600\n");
}

/*
 * The order that devices/platter/README.md gives: the disk first, then
 * QEMU, and nothing that was flushed is missing.
 */
static void
test_power_cut(void)
{
    struct platter disk = {0};
    struct cut_spec how = {.policy = CUT_DROP, .unit_bytes = 512};
    struct cut_result cut;
    int64_t deadline = clock_now_ns(clock_monotonic()) + 240 * NS_PER_S;

    setup(1);
    disk.control_path = xasprintf("%s/n1-data.ctl", f.dir);
    write_and_do_not_flush();
    CHECK_OK(platter_cut(&disk, &how, deadline, &cut, &f.err), &f.err);
    printf("# the cut lost %d of %d sectors at risk\n", (int)cut.lost_sectors,
           (int)cut.unflushed_sectors);
    CHECK(cut.lost_sectors >= 800);
    CHECK_INT(orphans_end(ORPHANS_QEMU, f.dir, deadline, &f.err), 1);
    CHECK_OK(provider_power_off(&f.provider, 0, &f.err), &f.err);
    CHECK_OK(platter_power_on(&disk, deadline, &f.err), &f.err);
    CHECK_OK(provider_power_on(&f.provider, 0, &f.err), &f.err);
    CHECK_OK(remote_open(&f.remotes[0], deadline, &f.err), &f.err);
    CHECK_STR(shell(0, "cat /data/kept"), "kept\n");
    CHECK_STR(shell(0, "tr -d '\\0' < /data/lost | wc -c"), "0\n");
    free(disk.control_path);
    teardown();
}

static void
test_a_missing_image_leaves_nothing(void)
{
    struct cluster_spec s;

    memset(&f, 0, sizeof(f));
    CHECK_OK(runtime_dir_create("e2e-provider", f.dir, &f.err), &f.err);
    CHECK_OK(open_provider("/nonexistent"), &f.err);
    s = spec(1);
    CHECK(provider_create(&f.provider, &s, &f.err) < 0);
    CHECK_INT(f.err.kind, ERROR_CONFIG);
    CHECK_OK(dir_remove(f.dir, &f.err), &f.err);
    provider_close(&f.provider);
}

/* An initrd that is none: the guest never answers, the error shows why. */
static void
test_a_guest_that_dies_is_reported(void)
{
    CLEANUP_FREE char *dir = xasprintf("/tmp/ordeal-e2e-%d", (int)getpid());
    CLEANUP_FREE char *initrd = xasprintf("%s/initrd", dir);
    CLEANUP_FREE char *kernel = xasprintf("%s/vmlinuz", dir);
    CLEANUP_FREE char *root = xasprintf("%s/root.img", dir);
    char zeros[4096] = {0};
    struct cluster_spec s;

    memset(&f, 0, sizeof(f));
    CHECK_OK(dir_make(dir, 0700, &f.err), &f.err);
    CHECK_OK(file_write_atomic(initrd, zeros, 4096, 0600, &f.err), &f.err);
    CHECK_OK(file_write_atomic(kernel, zeros, 4096, 0600, &f.err), &f.err);
    CHECK_OK(file_write_atomic(root, zeros, 4096, 0600, &f.err), &f.err);
    CHECK_OK(runtime_dir_create("e2e-provider", f.dir, &f.err), &f.err);
    CHECK_OK(open_provider(dir), &f.err);
    s = spec(2);
    CHECK(provider_create(&f.provider, &s, &f.err) < 0);
    printf("# %s\n", f.err.text);
    CHECK_INT(f.err.kind, ERROR_ENVIRONMENT);
    CHECK(!path_exists(f.dir));
    CHECK_INT(orphans_count(ORPHANS_QEMU, f.dir), 0);
    CHECK_INT(orphans_count(ORPHANS_NBDKIT, f.dir), 0);
    provider_close(&f.provider);
    CHECK_OK(dir_remove(dir, &f.err), &f.err);
}

/* Another process makes a cluster, says where, and is killed. */
static pid_t
start_driver(char dir[static RUNTIME_DIR_SIZE])
{
    char *argv[] = {(char *)program, (char *)"--hold", NULL};
    posix_spawn_file_actions_t actions;
    int fds[2];
    pid_t pid;
    FILE *out;

    CHECK(pipe2(fds, O_CLOEXEC) == 0);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, fds[1], 1);
    CHECK(posix_spawn(&pid, program, &actions, NULL, argv, environ) == 0);
    posix_spawn_file_actions_destroy(&actions);
    close(fds[1]);
    out = fdopen(fds[0], "r");
    if (fgets(dir, RUNTIME_DIR_SIZE, out) == NULL)
        dir[0] = '\0';
    dir[strcspn(dir, "\n")] = '\0';
    fclose(out);
    return pid;
}

static void
test_recover_after_sigkill(void)
{
    char dir[RUNTIME_DIR_SIZE];
    pid_t pid = start_driver(dir);
    struct cluster_file file = {0};
    struct error err = {0};
    const char *root;

    CHECK(dir[0] == '/');
    CHECK_OK(cluster_load(dir, &file, &err), &err);
    root = json_string_value(json_object_get(file.saved, "root"));
    CHECK_INT(file.cluster.node_count, 2);
    CHECK_INT(orphans_count(ORPHANS_QEMU, dir), 2);
    CHECK(provider_recover(dir, &err) < 0); /* its driver lives */
    CHECK_INT(err.kind, ERROR_CONFIG);
    kill(pid, SIGKILL);
    CHECK(waitpid(pid, NULL, 0) == pid);
    CHECK_INT(orphans_count(ORPHANS_QEMU, dir), 2);
    CHECK_OK(provider_recover(dir, &err), &err);
    CHECK_INT(orphans_count(ORPHANS_QEMU, dir), 0);
    CHECK_INT(orphans_count(ORPHANS_NBDKIT, dir), 0);
    CHECK(!path_exists(dir));
    CHECK(!path_exists(root));
    CHECK_OK(provider_recover(dir, &err), &err); /* nothing there */
    CHECK_OK(provider_recover(root, &err), &err);
    cluster_file_release(&file);
}

/* What recover_all() has removed. */
static struct {
    char dirs[RUNTIME_DIR_COUNT_MAX][RUNTIME_DIR_SIZE];
    size_t count;
} recovered;

/* What 'ordeal recover' does: every directory whose owner is dead. */
static size_t
recover_all(void)
{
    char dirs[RUNTIME_DIR_COUNT_MAX][RUNTIME_DIR_SIZE];
    size_t count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX), done = 0;
    struct error err = {0};
    int pid;

    for (size_t i = 0; i < count; i++) {
        if (runtime_dir_owner(dirs[i], &pid))
            continue;
        CHECK_OK(provider_recover(dirs[i], &err), &err);
        CHECK_INT(orphans_count(ORPHANS_QEMU, dirs[i]), 0);
        CHECK_INT(orphans_count(ORPHANS_NBDKIT, dirs[i]), 0);
        CHECK(!path_exists(dirs[i]));
        if (recovered.count < RUNTIME_DIR_COUNT_MAX)
            memcpy(recovered.dirs[recovered.count++], dirs[i], sizeof(dirs[i]));
        done++;
    }
    return done;
}

static void
test_killed_at_any_moment(void)
{
    static const int delays_ms[] = {60, 200, 350, 500, 700, 1000, 1500, 2500};
    struct clock *clock = clock_monotonic();
    char own[RUNTIME_DIR_SIZE] = "";
    CLEANUP_FREE char *link = NULL;
    struct error err = {0};

    /* The probe of KVM has no directory. A private name for the image tells it
     * from the machines of other tests. */
    CHECK_OK(runtime_dir_create("image", own, &err), &err);
    link = xasprintf("%s/image", own);
    CHECK(own[0] != '\0' && symlink(image_dir, link) == 0);
    setenv("ORDEAL_TEST_IMAGE", link, 1);
    recover_all();
    for (size_t i = 0; i < ARRAY_LEN(delays_ms); i++) {
        char *argv[] = {(char *)program, (char *)"--hold", NULL};
        pid_t pid;

        CHECK(posix_spawn(&pid, program, NULL, NULL, argv, environ) == 0);
        clock_sleep_ns(clock, delays_ms[i] * NS_PER_MS);
        kill(pid, SIGKILL);
        CHECK(waitpid(pid, NULL, 0) == pid);
        printf("# killed after %d ms: %zu directories\n", delays_ms[i],
               recover_all());
        CHECK_INT(recover_all(), 0);
    }
    clock_sleep_ns(clock, NS_PER_S); /* a late QEMU would show now */
    CHECK(recovered.count > 0);
    for (size_t i = 0; i < recovered.count; i++) {
        CHECK_INT(orphans_count(ORPHANS_QEMU, recovered.dirs[i]), 0);
        CHECK_INT(orphans_count(ORPHANS_NBDKIT, recovered.dirs[i]), 0);
        CHECK(!path_exists(recovered.dirs[i]));
    }
    CHECK_INT(orphans_count(ORPHANS_QEMU, link), 0);
    setenv("ORDEAL_TEST_IMAGE", image_dir, 1);
    unlink(link);
    CHECK_OK(runtime_dir_remove(own, &err), &err);
}

static void
test_nothing_is_left(void)
{
    char dirs[RUNTIME_DIR_COUNT_MAX][RUNTIME_DIR_SIZE];
    size_t count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX);
    int pid, ours = 0;

    for (size_t i = 0; i < count; i++)
        ours += !runtime_dir_owner(dirs[i], &pid) || pid == getpid();
    CHECK_INT(ours, 0);
}

/* ---- saved guests ---- */

static char scratch[] = "/tmp/ordeal-e2e-saved-XXXXXX";

/* Each exchange bounds the clock's error from both sides. */
static void
check_clock(unsigned node)
{
    const char *serve = "nc -l -p 7100 -e sh -c 'while read -r _; do busybox "
                        "adjtimex; done' >/dev/null 2>&1 </dev/null & sleep 1";
    int64_t least_ns = INT64_MIN, most_ns = INT64_MAX;
    FILE *in;
    int fd;

    shell(node, serve);
    fd = dial_node(node, DIAL_FROM_DRIVER).fd;
    fcntl(fd, F_SETFL, 0);
    in = fdopen(fd, "r");
    for (int i = 0; i < 20; i++) {
        int64_t asked_ns = clock_wall_ns(), ns;
        long long s = 0, us = -1;
        char line[128];

        CHECK(write(fd, "\n", 1) == 1);
        while (us < 0 && fgets(line, sizeof(line), in) != NULL) {
            sscanf(line, " time.tv_sec: %lld", &s);
            sscanf(line, " time.tv_usec: %lld", &us);
        }
        ns = s * NS_PER_S + us * NS_PER_US;
        least_ns = MAX(least_ns, ns - clock_wall_ns());
        most_ns = MIN(most_ns, ns - asked_ns);
    }
    fclose(in);
    printf("# n%u's clock is ahead by %.0f to %.0f ms\n", node + 1,
           (double)least_ns / NS_PER_MS, (double)most_ns / NS_PER_MS);
    CHECK(least_ns <= 100 * NS_PER_MS && most_ns >= -100 * NS_PER_MS);
}

/* Adds what must differ between nodes, or between all lives. */
static void
add_traits(unsigned node, bool of_node, struct strings *seen)
{
    CLEANUP_FREE char *text = xstrdup(shell(
        node, of_node ? "sha256sum </run/ordeal/ssh_host_key; cd /sys/class\n"
                        "cat net/mgmt/address net/cluster/address\n"
                        "cat dmi/id/product_uuid || hostname"
                      : "cat /proc/sys/kernel/random/boot_id\n"
                        "head -c 16 /dev/urandom | sha256sum"));
    unsigned count = 0;
    const char *line;

    for (char *rest = text; (line = strsep(&rest, "\n"))[0] != '\0'; count++)
        CHECK(strings_add(seen, line));
    CHECK_INT(count, of_node ? 4 : 2);
}

static bool
is_restored(unsigned node)
{
    CLEANUP_FREE char *console =
        machine_console(&f.provider, node, NULL, &f.err);

    return console != NULL && strstr(console, "init: restored") != NULL;
}

static void
test_restored_guests_differ(void)
{
    CLEANUP(strings_release) struct strings seen = {0};

    setup(3);
    for (unsigned i = 0; i < 3; i++) {
        CHECK(is_restored(i));
        add_traits(i, true, &seen);
        add_traits(i, false, &seen);
        check_clock(i);
    }
    check_wire();
    check_power();
    add_traits(1, false, &seen);
    check_clock(1);
    teardown();
}

static void
put(const char *path, const char *text)
{
    CHECK_OK(file_write_atomic(path, text, strlen(text), 0644, &f.err), &f.err);
}

static void
reset(void)
{
    int64_t start = clock_now_ns(clock_monotonic());

    remote_close(&f.remotes[0]);
    CHECK_OK(provider_reset(&f.provider, NULL, &f.err), &f.err);
    printf("# a reset: %.1f s\n",
           (double)(clock_now_ns(clock_monotonic()) - start) / NS_PER_S);
}

static void
test_a_reset_keeps_only_the_shared_disk(void)
{
    CLEANUP_FREE char *from = xasprintf("%s/it's a program", scratch);
    CLEANUP_FREE char *dir = NULL, *cat = NULL, *disk = NULL;
    struct stat first, second;

    put(from, "one");
    shared = json_object();
    shared_disk_add(shared, "binary", from);
    setup(1);
    json_decref(TAKE(shared));
    dir = shared_disk_find(&f.provider.cluster, "binary", from);
    disk = shared_disk_path(&f.provider.cluster);
    CHECK(dir != NULL && stat(disk, &first) == 0);
    cat = xasprintf("cd %s && ! touch x && stat -c %%u * && cat *", dir);
    CHECK_STR(shell(0, cat), "0\none");
    shell(0, "touch /data/left /tmp/left; sync; sysctl -w vm.swappiness=7");
    reset();
    CHECK_STR(shell(0, "find /data /tmp -name left; sysctl -n vm.swappiness"),
              "60\n");
    CHECK(is_restored(0) && stat(disk, &second) == 0);
    CHECK(memcmp(&first.st_mtim, &second.st_mtim, sizeof(first.st_mtim)) == 0);
    put(from, "another build");
    reset();
    CHECK_STR(shell(0, cat), "0\nanother build");
    check_reset();
    CHECK_STR(shell(0, cat), "0\nanother build");
    CHECK_STR(shell(0, "cat /sys/class/net/cluster/address"),
              "52:54:00:63:6c:01\n");
    teardown();
}

/* As on KubeVirt. Returns whether the kernel has booted for it. */
static bool
reset_from_inside(const char *dirt)
{
    const char *boot_id = "cat /proc/sys/kernel/random/boot_id";
    CLEANUP_FREE char *before = xstrdup(shell(0, boot_id));
    CLEANUP_FREE char *console = NULL;
    const char *why;

    CHECK_STR(shell(0, dirt), "dirty\n");
    remote_close(&f.remotes[0]);
    CHECK_OK(provider_reset_by_reboot(&f.provider, NULL, &f.err), &f.err);
    console = machine_console(&f.provider, 0, NULL, &f.err);
    if (console != NULL && (why = strstr(console, "needs a reboot")) != NULL)
        printf("# %.*s\n", (int)strcspn(why, "\r\n"), why);
    CHECK_STR(shell(0, "find /data /tmp /run /root /dev/shm -name left\n"
                       "pidof sleep; nft list ruleset; hostname\n"
                       "sysctl -n vm.swappiness; date +%Y | grep -x 2001; :"),
              "n1\n60\n");
    return strcmp(before, shell(0, boot_id)) != 0;
}

static void
test_a_guest_reboots_only_if_its_kernel_has_changed(void)
{
    setup(1);
    check_reset(); /* a restored guest has noted nothing */
    CHECK(!reset_from_inside(
        "set -e; mkdir /tmp/m; mount -t tmpfs m /tmp/m\n"
        "for d in /data /tmp /run /root /dev/shm; do : >$d/left; done\n"
        "svc start s -- sleep 600 >/dev/null; nft add table inet left\n"
        "date -s 2001-01-01 >/dev/null; echo dirty"));
    CHECK(!reset_from_inside("echo dirty"));
    CHECK(reset_from_inside("sysctl -qw vm.swappiness=7 && echo dirty"));
    teardown();
}

static pid_t
spawn_self(const char *option)
{
    char *argv[] = {(char *)program, (char *)option, NULL};
    pid_t pid = -1;

    CHECK(posix_spawn(&pid, program, NULL, NULL, argv, environ) == 0);
    return pid;
}

static bool
a_guest_is_being_saved(void *ctx)
{
    char dirs[RUNTIME_DIR_COUNT_MAX][RUNTIME_DIR_SIZE];
    size_t count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX);
    int owner;

    for (size_t i = 0; i < count; i++) {
        CLEANUP_FREE char *path = xasprintf("%s/saving/guest.saved", dirs[i]);

        if (path_exists(path) && runtime_dir_owner(dirs[i], &owner) &&
            owner == *(pid_t *)ctx)
            return true;
    }
    return false;
}

static char *
only_saved_guest(void)
{
    char *path = NULL;
    glob_t found;

    if (dir_glob(scratch, "saved-guests/*", &found) == 0 && found.gl_pathc == 1)
        path = xstrdup(found.gl_pathv[0]);
    globfree(&found);
    return path;
}

static void
test_the_cache_mends_itself(void)
{
    struct clock *clock = clock_monotonic();
    CLEANUP_FREE char *path = NULL, *before = NULL, *after = NULL;
    size_t len = 0, new_len = 0;
    int status = -1;
    pid_t pid;

    setenv("ORDEAL_TEST_IMAGE", image_dir, 1);
    setenv("ORDEAL_CACHE_DIR", scratch, 1);
    pid = spawn_self("--hold");
    CHECK(clock_poll(clock, clock_now_ns(clock) + 300 * NS_PER_S, 5 * NS_PER_MS,
                     a_guest_is_being_saved, &pid));
    kill(pid, SIGKILL);
    CHECK(waitpid(pid, NULL, 0) == pid);
    CHECK(recover_all() > 0);
    /* Two drivers at once make one guest. */
    pid = spawn_self("--once");
    setup(1);
    CHECK(is_restored(0));
    CHECK(waitpid(pid, &status, 0) == pid && status == 0);
    CHECK((path = only_saved_guest()) != NULL);
    before = file_read(path, SIZE_MAX, &len, &f.err);
    CHECK(before != NULL && memmem(before, len, "e2e-provider", 12) == NULL &&
          memmem(before, len, f.dir, strlen(f.dir)) == NULL &&
          memmem(before, len, f.provider.cluster.nodes[0].endpoint.host_key,
                 60) == NULL);
    teardown();
    before[len / 2] ^= 1;
    CHECK_OK(file_write_atomic(path, before, len, 0600, &f.err), &f.err);
    setup(1);
    CHECK(is_restored(0));
    teardown();
    after = file_read(path, SIZE_MAX, &new_len, &f.err);
    CHECK(after != NULL && (new_len != len || memcmp(before, after, len) != 0));
}

/* The checksum is right, but QEMU gets only half of its stream. */
static void
test_a_guest_boots_if_it_cannot_be_restored(void)
{
    CLEANUP_FREE char *path = only_saved_guest(), *data = NULL;
    size_t len = 0;
    uint32_t sum;

    CHECK(path != NULL && (data = file_read(path, SIZE_MAX, &len, &f.err)));
    sum = crc32c(0, data, len / 2);
    memcpy(data + len / 2, &sum, sizeof(sum));
    CHECK_OK(file_write_atomic(path, data, len / 2 + sizeof(sum), 0600, &f.err),
             &f.err);
    setup(1);
    CHECK(!is_restored(0) && !path_exists(path));
    CHECK_STR(shell(0, "hostname; ls /run/ordeal-shared"), "n1\nlost+found\n");
    teardown();
}

static int
saved_main(void *arg)
{
    if (mkdtemp(scratch) == NULL)
        bail_out("no directory");
    RUN(test_restored_guests_differ);
    RUN(test_a_reset_keeps_only_the_shared_disk);
    RUN(test_a_guest_reboots_only_if_its_kernel_has_changed);
    RUN(test_the_cache_mends_itself);
    RUN(test_a_guest_boots_if_it_cannot_be_restored);
    RUN(test_nothing_is_left);
    dir_remove(scratch, &f.err);
    return tap_done();
}

static int
once_main(void)
{
    bool restored = create(1) == 0 && is_restored(0);

    provider_close(&f.provider);
    return !restored;
}

static int
hold_main(void)
{
    if (create(2) < 0) {
        fprintf(stderr, "# %s\n", f.err.text);
        return 1;
    }
    printf("%s\n", f.dir);
    fflush(stdout);
    for (;;)
        pause();
}

static int
tests_main(void *arg)
{
    RUN(test_a_missing_image_leaves_nothing);
    RUN(test_a_guest_that_dies_is_reported);
    RUN(test_one_node);
    RUN(test_power_cut);
    RUN(test_three_nodes);
    RUN(test_recover_after_sigkill);
    RUN(test_killed_at_any_moment);
    RUN(test_nothing_is_left);
    return tap_done();
}

/* One small machine at a time, for guests that are slow. */
static int
one_main(void *arg)
{
    RUN(test_one_node);
    RUN(test_power_cut);
    RUN(test_nothing_is_left);
    return tap_done();
}

int
main(int argc, char **argv)
{
    const char *given = getenv("ORDEAL_TEST_IMAGE");
    struct error err = {0};

    signal(SIGPIPE, SIG_IGN);
    program = "/proc/self/exe";
    if (given != NULL)
        image_dir = xstrdup(given);
    else if (!host_has("vm", "all"))
        return tap_done();
    else if (image_path(&image_dir, &err) < 0)
        bail_out(err.text);
    if (argc > 1 && strcmp(argv[1], "--one") == 0)
        return supervise_main(one_main, NULL);
    if (argc > 1 && strcmp(argv[1], "--saved") == 0)
        return supervise_main(saved_main, NULL);
    if (argc > 1)
        return strcmp(argv[1], "--once") == 0 ? once_main() : hold_main();
    return supervise_main(tests_main, NULL);
}
