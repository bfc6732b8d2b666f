/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the providers that need no virtual machine. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/orphans.h"
#include "base/process.h"
#include "deployment/clusters.h"
#include "nodes/accelerator.h"
#include "nodes/cluster.h"
#include "nodes/domain-xml.h"
#include "nodes/guest-files.h"
#include "nodes/runtime-dir.h"
#include "nodes/supervise.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"

static struct error err;
static char scratch[64];

static int64_t
in_seconds(int seconds)
{
    return clock_now_ns(clock_monotonic()) + seconds * NS_PER_S;
}

/* ---- processes ---- */

static int
run(struct process_result *r, const char *const argv[],
    const struct process_options *o, int seconds)
{
    process_result_release(r);
    process_result_init(r);
    return process_run(argv, o, in_seconds(seconds), r, &err);
}

#define SHELL(script)                                                          \
    (const char *const[])                                                      \
    {                                                                          \
        "sh", "-c", script, NULL                                               \
    }

static void
test_programs_run_and_are_told_apart(void)
{
    struct process_result r;
    struct process_options o = {
        .input = "hello", .input_len = 5, .output_max = 4096};

    process_result_init(&r);
    CHECK_OK(run(&r, SHELL("cat; echo oops >&2; exit 3"), &o, 10), &err);
    CHECK_INT(r.status, 3);
    CHECK_STR(buf_text(&r.out), "hello");
    CHECK_STR(buf_text(&r.err), "oops\n");
    CHECK_OK(run(&r, SHELL("kill -9 $$"), &o, 10), &err);
    CHECK_INT(r.signo, SIGKILL);
    o.output_max = 10;
    CHECK_OK(run(&r, SHELL("head -c 1000000 /dev/zero"), &o, 10), &err);
    CHECK_INT(r.out.len, 10);
    CHECK(r.out.truncated);
    o.directory = "/";
    CHECK_OK(run(&r, SHELL("pwd"), &o, 10), &err);
    CHECK_STR(buf_text(&r.out), "/\n");
    CHECK(run(&r, (const char *const[]){"no-such-program", NULL}, &o, 10) < 0);
    CHECK_INT(err.code, ENOENT);
    process_result_release(&r);
}

/* A zombie, which has no command line, does not run. */
static bool
runs(long pid)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%ld/cmdline", pid);
    struct error ignored;
    size_t len = 0;
    CLEANUP_FREE char *text = file_read(path, 4096, &len, &ignored);

    return text != NULL && len > 0;
}

/* The whole group ends, also what the program started. */
static void
test_programs_end_at_their_deadline(void)
{
    CLEANUP_FREE char *pid_file = xasprintf("%s/pid", scratch);
    CLEANUP_FREE char *script =
        xasprintf("sleep 3600 & echo $! > %s; wait", pid_file);
    CLEANUP_FREE char *text = NULL;
    struct process_result r;
    struct process_options o = {.output_max = 10};

    process_result_init(&r);
    CHECK(run(&r, SHELL(script), &o, 1) < 0);
    CHECK_INT(err.kind, ERROR_TRANSIENT);
    text = file_read(pid_file, 100, NULL, &err);
    CHECK(text != NULL);
    for (int64_t end = in_seconds(5); runs(strtol(text, NULL, 10));)
        CHECK(clock_now_ns(clock_monotonic()) < end);
    process_result_release(&r);
}

static void
test_start_ticks_name_a_process(void)
{
    uint64_t a = 0, b = 0;

    CHECK(process_start_ticks(getpid(), &a) && a > 0);
    CHECK(process_start_ticks(getpid(), &b) && a == b);
    CHECK(!process_start_ticks(-1, &a));
    CHECK(process_is_alive(getpid(), b));
    CHECK(!process_is_alive(getpid(), b + 1));
}

static void
test_a_name_cannot_forge_fields(void)
{
    static const char *const names[] = {"a) Z 1 2 3", "(\n) T 0", ""};
    struct proc_stat own, s;

    CHECK(proc_stat_read(getpid(), &own));
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        CHECK(prctl(PR_SET_NAME, names[i]) == 0);
        CHECK(proc_stat_read(getpid(), &s));
        CHECK_STR(s.name, names[i]);
        CHECK(s.state == 'R' && s.parent == getppid() && s.group == getpgrp());
        CHECK(s.session == getsid(0) && s.start_ticks == own.start_ticks);
    }
    CHECK(prctl(PR_SET_NAME, own.name) == 0);
}

static void
test_a_cut_stat_line_is_refused(void)
{
    static const char line[] =
        "7 (x) S 4 5 6 0 -1 4 0 0 0 0 14 15 0 0 20 -5 2 0 9";
    struct proc_stat s;

    for (size_t len = 0; len < strlen(line); len++) {
        CLEANUP_FREE char *cut = xasprintf("%.*s", (int)len, line);

        CHECK(!proc_stat_parse(cut, &s));
    }
    CHECK(proc_stat_parse(line, &s) && s.exiting && !s.killed);
    CHECK(s.cpu_ticks == 29 && s.thread_count == 2 && s.start_ticks == 9);
}

static void
test_a_killed_process_is_dying_until_it_has_ended(void)
{
    for (int i = 0; i < 1000; i++) {
        pid_t pid = fork();
        uint64_t ticks;

        CHECK(pid >= 0);
        if (pid == 0)
            _exit(raise(SIGSTOP));
        CHECK(waitpid(pid, NULL, WUNTRACED) == pid && !process_is_dying(pid));
        CHECK(kill(pid, SIGKILL) == 0);
        while (process_is_dying(pid))
            continue;
        CHECK(!process_start_ticks(pid, &ticks));
        CHECK(waitpid(pid, NULL, 0) == pid);
    }
}

/* Else what a killed driver left is its own for as long as nobody reaps it. */
static void
test_a_process_that_nobody_reaped_is_none(void)
{
    uint64_t ticks;
    siginfo_t info;
    pid_t pid = fork();

    if (pid == 0)
        _exit(0);
    CHECK(waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT) == 0);
    CHECK(!process_start_ticks(pid, &ticks));
    CHECK(waitpid(pid, NULL, 0) == pid);
}

/* ---- runtime directories ---- */

static bool
listed(const char *dir)
{
    char dirs[RUNTIME_DIR_COUNT_MAX][RUNTIME_DIR_SIZE];
    size_t count = runtime_dir_list(dirs, RUNTIME_DIR_COUNT_MAX);

    for (size_t i = 0; i < count; i++)
        if (strcmp(dirs[i], dir) == 0)
            return true;
    return false;
}

static void
test_runtime_dir_is_private_and_short(void)
{
    char dir[RUNTIME_DIR_SIZE];
    struct stat st;
    int pid = 0;

    unsetenv("TMPDIR");
    CHECK_OK(runtime_dir_create("test", dir, &err), &err);
    CHECK(strncmp(dir, "/var/tmp/ordeal-", 16) == 0 && strlen(dir) < 40);
    CHECK(lstat(dir, &st) == 0 && (st.st_mode & 07777) == 0700);
    CHECK(listed(dir));
    CHECK(runtime_dir_owner(dir, &pid) && pid == getpid());
    CHECK_OK(runtime_dir_remove(dir, &err), &err);
    CHECK(!path_exists(dir) && !listed(dir));
}

static void
test_runtime_dir_follows_tmpdir_when_it_can(void)
{
    char dir[RUNTIME_DIR_SIZE];
    CLEANUP_FREE char *link =
        xasprintf("%s/ordeal-%u", scratch, (unsigned)geteuid());

    setenv("TMPDIR", scratch, 1);
    CHECK_OK(runtime_dir_create("test", dir, &err), &err);
    CHECK(strncmp(dir, link, strlen(link)) == 0 && listed(dir));
    CHECK_OK(runtime_dir_remove(dir, &err), &err);
    CHECK(!path_exists(link)); /* the empty base went too */

    CHECK(symlink("/tmp", link) == 0); /* laid by somebody */
    CHECK_OK(runtime_dir_create("test", dir, &err), &err);
    CHECK(strncmp(dir, "/tmp/ordeal-", 12) == 0 && listed(dir));
    CHECK_OK(runtime_dir_remove(dir, &err), &err);
    CHECK(unlink(link) == 0);

    CHECK(mkdir(link, 0755) == 0); /* open to others */
    CHECK(runtime_dir_check(link, &err) < 0);
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    CHECK(rmdir(link) == 0);
    setenv("TMPDIR", "/no/such/directory", 1);
    CHECK_OK(runtime_dir_create("test", dir, &err), &err);
    CHECK_OK(runtime_dir_remove(dir, &err), &err);
    unsetenv("TMPDIR");
}

static void
test_a_long_tmpdir_is_used_by_a_short_path(void)
{
    CLEANUP_FREE char *tmpdir = xasprintf("%s/a, b %0200d", scratch, 0);
    CLEANUP_FREE char *real = NULL, *link = NULL;
    char dir[RUNTIME_DIR_SIZE];

    CHECK(mkdir(tmpdir, 0700) == 0);
    setenv("TMPDIR", tmpdir, 1);
    CHECK_OK(runtime_dir_create("test", dir, &err), &err);
    real = realpath(dir, NULL);
    link = xasprintf("%.*s", (int)(strrchr(dir, '/') - dir), dir);
    CHECK(strstr(real, strrchr(tmpdir, '/')) != NULL && strlen(dir) <= 40);
    CHECK(listed(dir) && !runtime_dir_is_aside(dir));
    CHECK(unlink(link) == 0); /* a reboot has emptied /tmp */
    CHECK(listed(dir) && path_exists(dir));
    setenv("TMPDIR", scratch, 1);
    CHECK(listed(dir) && runtime_dir_is_aside(dir));
    CHECK_OK(runtime_dir_remove(dir, &err), &err);
    CHECK(!path_exists(real) && !path_exists(link));

    setenv("TMPDIR", tmpdir, 1);
    CHECK_OK(runtime_dir_adopt(dir, "test", &err), &err);
    CHECK(path_exists(real) && listed(dir));
    CHECK_OK(runtime_dir_remove(real, &err), &err); /* killed before the link */
    CHECK(!listed(dir) && !path_exists(link));
    CHECK(rmdir(tmpdir) == 0);
    unsetenv("TMPDIR");
}

/* 'ordeal recover' would remove it. */
static void
test_a_new_runtime_dir_is_not_taken_for_a_dead_one(void)
{
    char dirs[RUNTIME_DIR_COUNT_MAX][RUNTIME_DIR_SIZE];
    unsigned made = 0, dead = 0;
    pid_t maker;
    int pid;

    setenv("TMPDIR", scratch, 1);
    maker = fork();
    for (int i = 0; maker == 0 && i < 30; i++)
        runtime_dir_create("test", dirs[0], &err);
    while (maker == 0)
        pause();
    while (made < 30) {
        made = 0;
        for (size_t i = runtime_dir_list(dirs, ARRAY_LEN(dirs)); i-- > 0;) {
            if (strstr(dirs[i], scratch) == NULL)
                continue;
            made++;
            dead += !runtime_dir_owner(dirs[i], &pid);
        }
    }
    kill(maker, SIGKILL);
    waitpid(maker, NULL, 0);
    for (size_t i = runtime_dir_list(dirs, ARRAY_LEN(dirs)); i-- > 0;)
        if (strstr(dirs[i], scratch) != NULL)
            runtime_dir_remove(dirs[i], &err);
    unsetenv("TMPDIR");
    CHECK_INT(dead, 0);
}

/* With a TMPDIR of its own, 'ordeal down' must not mean a cluster in /tmp. */
static void
test_clusters_of_another_tmpdir_are_not_meant(void)
{
    char dir[RUNTIME_DIR_SIZE], meant[RUNTIME_DIR_SIZE];
    CLEANUP_FREE char *name = xasprintf("test-%d", (int)getpid());

    setenv("TMPDIR", "/tmp", 1);
    CHECK_OK(runtime_dir_create("test", dir, &err), &err);
    CHECK_OK(clusters_claim(dir, name, &err), &err);
    CHECK_OK(clusters_choose(name, meant, &err), &err);
    setenv("TMPDIR", "/no/such/directory", 1);
    CHECK_OK(clusters_choose(name, meant, &err), &err);
    setenv("TMPDIR", scratch, 1);
    CHECK(clusters_choose(NULL, meant, &err) < 0);
    CHECK(listed(dir)); /* 'ordeal recover' finds it */
    CHECK_OK(runtime_dir_remove(dir, &err), &err);
    unsetenv("TMPDIR");
}

static void
test_an_owner_that_died_is_known(void)
{
    CLEANUP_FREE char *owner = xasprintf("%s/owner", scratch);
    int pid;

    CHECK_OK(file_write_atomic(owner, "1 99 x\n", 7, 0600, &err), &err);
    CHECK(!runtime_dir_owner(scratch, &pid)); /* pid 1, another start */
    CHECK_OK(file_write_atomic(owner, "junk", 4, 0600, &err), &err);
    CHECK(!runtime_dir_owner(scratch, &pid));
    CHECK(unlink(owner) == 0);
    CHECK(!runtime_dir_owner(scratch, &pid));
}

/* It takes the kernel a while to free the memory of this one. */
static void
test_an_owner_that_is_dying_is_none(void)
{
    CLEANUP_FREE char *owner = xasprintf("%s/owner", scratch), *text = NULL;
    pid_t child = fork();
    uint64_t ticks;
    int pid;

    CHECK(child >= 0);
    if (child == 0) {
        if (mmap(NULL, 256 << 20, PROT_WRITE,
                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1,
                 0) != MAP_FAILED)
            raise(SIGSTOP);
        _exit(1);
    }
    CHECK(waitpid(child, NULL, WUNTRACED) == child);
    CHECK(process_start_ticks(child, &ticks));
    text = xasprintf("%d %llu\n", (int)child, (unsigned long long)ticks);
    CHECK_OK(file_write_atomic(owner, text, strlen(text), 0600, &err), &err);
    CHECK(runtime_dir_owner(scratch, &pid));
    kill(child, SIGKILL);
    CHECK(!runtime_dir_owner(scratch, &pid));
    CHECK(waitpid(child, NULL, 0) == child && unlink(owner) == 0);
}

/* ---- the cluster file ---- */

static struct cluster
example_cluster(void)
{
    struct cluster c = {.node_count = 2};

    snprintf(c.runtime_dir, sizeof(c.runtime_dir), "%s", scratch);
    snprintf(c.run_id, sizeof(c.run_id), "run-1");
    for (unsigned i = 0; i < 2; i++) {
        struct node *n = &c.nodes[i];

        n->index = i;
        snprintf(n->name, sizeof(n->name), "n%u", i + 1);
        snprintf(n->cluster_address, sizeof(n->cluster_address), "10.77.0.1%u",
                 i + 1);
        snprintf(n->cluster_interface, sizeof(n->cluster_interface), "cluster");
        n->endpoint = (struct endpoint){.node = n->name,
                                        .port = 22,
                                        .user = "root",
                                        .private_key_path = "/k",
                                        .host_key = "ssh-ed25519 A==",
                                        .directory = "/d"};
    }
    return c;
}

static void
test_cluster_file_round_trip(void)
{
    struct cluster c = example_cluster();
    struct cluster_file f = {0};
    const struct node *n;
    struct stat st;
    CLEANUP_FREE char *path = xasprintf("%s/cluster.json", scratch);

    CHECK_OK(cluster_save(&c, "libvirt", json_pack("{s:i}", "x", 5), &err),
             &err);
    CHECK(stat(path, &st) == 0 && (st.st_mode & 07777) == 0600);
    CHECK_OK(cluster_load(scratch, &f, &err), &err);
    CHECK_STR(f.provider, "libvirt");
    CHECK_INT(json_integer_value(json_object_get(f.saved, "x")), 5);
    CHECK_STR(f.cluster.run_id, "run-1");
    CHECK_INT(f.cluster.node_count, 2);
    n = cluster_node(&f.cluster, "n2");
    CHECK(n != NULL && n->index == 1);
    CHECK_STR(n->endpoint.host_key, "ssh-ed25519 A==");
    CHECK_INT(n->endpoint.port, 22);
    CHECK_STR(n->endpoint.directory, "/d");
    CHECK(cluster_node(&f.cluster, "n3") == NULL);
    cluster_file_release(&f);
    CHECK_OK(cluster_load(path, &f, &err), &err); /* by file, too */
    cluster_file_release(&f);
}

/* Damage of every kind is one clear line and leaks nothing. */
static void
test_damaged_cluster_files_are_refused(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/cluster.json", scratch);
    struct cluster c = example_cluster();
    struct cluster_file f = {0};
    CLEANUP_FREE char *good = NULL;
    size_t len = 0;

    CHECK_OK(cluster_save(&c, "libvirt", json_object(), &err), &err);
    good = file_read(path, 1 << 20, &len, &err);
    for (size_t cut = 0; cut + 1 < len; cut += 7) {
        CHECK_OK(file_write_atomic(path, good, cut, 0600, &err), &err);
        CHECK(cluster_load(path, &f, &err) < 0);
        CHECK_INT(err.kind, ERROR_CONFIG);
    }
    for (char *p = good; (p = strchr(p, ':')) != NULL; p++) {
        char saved = p[-2];

        p[-2] = '~'; /* another key */
        CHECK_OK(file_write_atomic(path, good, len, 0600, &err), &err);
        CHECK(cluster_load(path, &f, &err) < 0);
        p[-2] = saved;
    }
    CHECK(unlink(path) == 0);
    CHECK(cluster_load(scratch, &f, &err) < 0);
    CHECK(strstr(err.text, "no cluster") != NULL);
}

/* ---- what a guest is given ---- */

static const char *const architectures[] = {"amd64", "arm64"};

static const struct architecture *
architecture_named(const char *name)
{
    setenv("ORDEAL_GUEST_ARCH", name, 1);
    return architecture_of_guests(&err);
}

static void
test_config_archive_is_a_tar(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/config.tar", scratch);
    struct process_result r;
    struct process_options o = {.output_max = 8192};
    struct cluster c = {.node_count = 3, .client_host_count = 2};
    struct stat st;

    for (unsigned i = 0; i < c.node_count; i++)
        guest_address(i, c.nodes[i].cluster_address);
    process_result_init(&r);
    CHECK_OK(
        guest_write_config(path, &c, 1, "HOST KEY\n", "ssh-ed25519 B", &err),
        &err);
    CHECK(stat(path, &st) == 0 && st.st_size % 512 == 0);
    CHECK_OK(run(&r, (const char *const[]){"tar", "-xOf", path, NULL}, &o, 10),
             &err);
    CHECK_INT(r.status, 0);
    CHECK_STR(buf_text(&r.out),
              "hostname n2\nmgmt 10.0.2.15/24\ncluster 10.77.0.12/24\n"
              "neighbour 10.77.0.11 52:54:00:63:6c:01\n"
              "neighbour 10.77.0.13 52:54:00:63:6c:03\n"
              "neighbour 10.77.0.101 52:54:00:63:68:01\n"
              "neighbour 10.77.0.102 52:54:00:63:68:02\n"
              "HOST KEY\nssh-ed25519 B\n");
    CHECK_OK(run(&r, (const char *const[]){"tar", "-tf", path, NULL}, &o, 10),
             &err);
    CHECK_STR(buf_text(&r.out),
              "network\nssh_host_ed25519_key\nauthorized_keys\n");
    process_result_release(&r);
}

static void
test_data_disk_is_new_and_has_its_room(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/disk", scratch);
    struct stat st;

    CHECK_OK(guest_make_disk(path, 64, &err), &err);
    CHECK(stat(path, &st) == 0 && st.st_size == 64 << 20);
    CHECK(st.st_blocks >= (64 << 20) / 512);
    CHECK(guest_make_disk(path, 64, &err) < 0);
    CHECK(unlink(path) == 0);
    CHECK(guest_make_disk(path, 1 << 30, &err) < 0); /* a pebibyte */
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
}

static void
test_domain_description_is_escaped(void)
{
    struct forward forwards[] = {{22, 10022}, {7100, 17100}};
    struct domain_spec s = {.architecture = architecture_named("amd64"),
                            .name = "ordeal-<&>'\"-n1",
                            .node = "n1",
                            .accelerator = ACCELERATOR_TCG,
                            .memory_mib = 256,
                            .vcpus = 2,
                            .image_dir = "/a&b",
                            .config_path = "/it's",
                            .data_path = "/d",
                            .console_path = "/c<d",
                            .switch_port = 1111,
                            .qemu_port = 2222,
                            .forwards = forwards,
                            .forward_count = 2};
    CLEANUP_FREE char *xml = domain_xml(&s);

    CHECK(strstr(xml, "<name>ordeal-&lt;&amp;&gt;&apos;&quot;-n1</name>"));
    CHECK(strstr(xml, "<kernel>/a&amp;b/vmlinuz</kernel>"));
    CHECK(strstr(xml, "<source file='/it&apos;s'/>"));
    CHECK(strstr(xml, "<source path='/c&lt;d' append='on'/>"));
    CHECK(strstr(xml, "hostfwd=tcp:127.0.0.1:10022-10.0.2.15:22,"
                      "hostfwd=tcp:127.0.0.1:17100-10.0.2.15:7100'/>"));
    CHECK(strstr(xml, "<domain type='qemu'"));
    CHECK(strstr(xml, "error_policy='report'"));
    CHECK(strstr(xml, "<source file='/d'/>"));
    CHECK(strstr(xml, " norandmaps "));
    CHECK(strstr(xml, "<vcpu current='2'>2</vcpu>"));
    free(xml);
    s.vcpus = 1;
    xml = domain_xml(&s);
    CHECK(strstr(xml, "<vcpu current='1'>2</vcpu>"));
    free(xml);
    s.accelerator = ACCELERATOR_KVM;
    xml = domain_xml(&s);
    CHECK(strstr(xml, "norandmaps") == NULL);
    CHECK(strstr(xml, "<vcpu current='1'>1</vcpu>"));
}

static void
test_a_platter_takes_the_place_of_the_file(void)
{
    struct domain_spec s = {.architecture = architecture_named("amd64"),
                            .name = "ordeal-n1",
                            .node = "n1",
                            .image_dir = "/i",
                            .config_path = "/c",
                            .data_path = "/d",
                            .data_socket = "/it's.sock",
                            .console_path = "/o"};
    CLEANUP_FREE char *xml = domain_xml(&s);

    CHECK(strstr(xml, "<host transport='unix' socket='/it&apos;s.sock'/>"));
    CHECK(strstr(xml, "cache='none' error_policy='report' "
                      "rerror_policy='report' discard='unmap'"));
    CHECK(strstr(xml, "<serial>ordeal-data</serial>"));
    CHECK(strstr(xml, "<source file='/d'/>") == NULL);
}

static void
test_guests_have_one_of_two_architectures(void)
{
    CHECK_STR(architecture_named("arm64")->console, "ttyAMA0");
    CHECK(architecture_named("mips") == NULL);
    CHECK_INT(err.kind, ERROR_CONFIG);
    CHECK(strstr(err.text, "'mips' (ORDEAL_GUEST_ARCH)") != NULL);
}

static void
test_nodes_get_programs_of_their_architecture(void)
{
    char *theirs, *ours;

    setenv("ORDEAL_GUEST_ARCH",
           architecture_is_host(architecture_named("arm64")) ? "amd64"
                                                             : "arm64",
           1);
    theirs = provider_node_program(&provider_libvirt_ops, "ordeal-harm");
    ours = provider_node_program(&provider_local_ops, "ordeal-harm");
    CHECK(strstr(theirs, "64/ordeal-harm") != NULL);
    CHECK(strstr(ours, "64/ordeal-harm") == NULL);
    free(theirs);
    free(ours);
}

/* By libvirt's own schema. */
static void
test_libvirt_accepts_the_description(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/domain.xml", scratch);
    const char *const argv[] = {"virt-xml-validate", path, "domain", NULL};
    struct process_options o = {.output_max = 8192};
    struct forward forward = {22, 10022};

    for (size_t i = 0; i < 2 * ARRAY_LEN(architectures); i++) {
        struct domain_spec s = {
            .architecture = architecture_named(architectures[i / 2]),
            .name = "ordeal-n1",
            .node = "n1",
            .accelerator = i % 2 == 0 ? ACCELERATOR_TCG : ACCELERATOR_KVM,
            .memory_mib = 256,
            .vcpus = 1,
            .image_dir = "/i",
            .config_path = "/c",
            .data_path = "/d",
            .data_socket = "/s",
            .shared_path = "/p",
            .init_socket = "/it's",
            .console_path = "/o",
            .switch_port = 1111,
            .qemu_port = 2222,
            .forwards = &forward,
            .forward_count = 1};
        CLEANUP_FREE char *xml = domain_xml(&s);
        struct process_result r;

        CHECK_OK(file_write_atomic(path, xml, strlen(xml), 0600, &err), &err);
        process_result_init(&r);
        CHECK_OK(run(&r, argv, &o, 60), &err);
        if (r.status != 0)
            printf("# %s\n%s", buf_text(&r.err), xml);
        CHECK_INT(r.status, 0);
        process_result_release(&r);
    }
}

/* Asks in a new process, and returns how often QEMU has run so far. */
static long
count_probes(const char *dir, bool forgets)
{
    CLEANUP_FREE char *path = xasprintf("%s:%s", dir, getenv("PATH"));
    CLEANUP_FREE char *calls = xasprintf("%s/calls", dir);
    struct stat st = {0};
    pid_t pid = fork();

    if (pid == 0) {
        unsetenv("ORDEAL_GUEST_ARCH");
        unsetenv("ORDEAL_REQUIRE_KVM");
        setenv("PATH", path, 1);
        setenv("ORDEAL_CACHE_DIR", dir, 1);
        if (forgets)
            accelerator_forget();
        _exit(accelerator_choose(dir, NULL, 0));
    }
    waitpid(pid, NULL, 0);
    stat(calls, &st);
    return st.st_size;
}

/* Nothing is probed, or remembered, without the device. */
static void
test_the_probe_of_kvm_is_remembered(void)
{
    static const char refuses[] = "#!/bin/sh\necho >>\"${0%/*}/calls\"; exit 1";
    CLEANUP_FREE char *dir = xasprintf("%s/probe", scratch);
    CLEANUP_FREE char *kernel = xasprintf("%s/vmlinuz", dir);
    long each = accelerator_check_device(&err) == 0;

    CHECK_OK(dir_make(dir, 0700, &err), &err);
    CHECK_OK(file_write_atomic(kernel, "k", 1, 0600, &err), &err);
    for (size_t i = 0; i < ARRAY_LEN(architectures); i++) {
        CLEANUP_FREE char *qemu =
            xasprintf("%s/%s", dir, architecture_named(architectures[i])->qemu);

        CHECK_OK(file_write_atomic(qemu, refuses, strlen(refuses), 0700, &err),
                 &err);
    }
    CHECK_INT(count_probes(dir, false), each);
    CHECK_INT(count_probes(dir, false), each);
    CHECK_INT(count_probes(dir, true), 2 * each);
    CHECK_OK(file_write_atomic(kernel, "other", 5, 0600, &err), &err);
    CHECK_INT(count_probes(dir, false), 3 * each);
}

static void
test_a_virtual_cpu_runs_or_the_reason_is_known(void)
{
    char reason[256] = "";

    for (size_t i = 0; i < ARRAY_LEN(architectures); i++) {
        const struct architecture *a = architecture_named(architectures[i]);
        CLEANUP_FREE char *qemu = process_find_program(a->qemu);

        if (qemu != NULL)
            CHECK_OK(accelerator_try(a, "tcg", NULL, 60 * NS_PER_S, &err),
                     &err);
        CHECK(accelerator_try(a, "no-such", NULL, 60 * NS_PER_S, &err) < 0);
        CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    }
    unsetenv("ORDEAL_GUEST_ARCH");
    provider_probe_accelerator(reason, sizeof(reason));
    CHECK(reason[0] != '\0');
}

/* ---- orphans ---- */

static void
test_processes_of_a_directory_are_found_and_ended(void)
{
    CLEANUP_FREE char *mine = xasprintf("%s/n1", scratch);
    CLEANUP_FREE char *socket = xasprintf("%s/socket", mine);
    CLEANUP_FREE char *other = xasprintf("%s/n10/socket", scratch);
    pid_t pids[2];
    int status;

    for (int i = 0; i < 2; i++) {
        pids[i] = fork();
        if (pids[i] == 0) {
            execlp("sh", "nbdkit", "-c", "kill -STOP $$",
                   i == 0 ? socket : other, (char *)NULL);
            _exit(127);
        }
    }
    for (int64_t end = in_seconds(5);
         orphans_count(ORPHANS_NBDKIT, scratch) < 2;)
        CHECK(clock_now_ns(clock_monotonic()) < end);
    CHECK_INT(orphans_count(ORPHANS_QEMU, scratch), 0);
    CHECK_INT(orphans_end(ORPHANS_NBDKIT, mine, in_seconds(5), &err), 1);
    CHECK(waitpid(pids[0], &status, 0) == pids[0] && WIFSIGNALED(status));
    CHECK(waitpid(pids[1], &status, WNOHANG) == 0);
    CHECK_INT(orphans_end(ORPHANS_NBDKIT, scratch, in_seconds(5), &err), 1);
    CHECK(waitpid(pids[1], &status, 0) == pids[1]);
}

/* ---- the supervisor ---- */

static volatile sig_atomic_t got_signal;

static void
on_signal(int signo)
{
    got_signal = signo;
}

static int
child_returns_seven(void *arg)
{
    return 7;
}

static int
child_dies(void *arg)
{
    raise(SIGKILL);
    return 0;
}

/* An orphan that ended must go, though we are not its parent any more. */
static int
child_leaves_an_orphan(void *arg)
{
    int fds[2];
    pid_t orphan = 0, middle;

    if (pipe(fds) < 0)
        return 1;
    middle = fork();
    if (middle == 0) {
        orphan = fork();
        if (orphan == 0)
            _exit(0);
        _exit(write(fds[1], &orphan, sizeof(orphan)) != sizeof(orphan));
    }
    waitpid(middle, NULL, 0);
    if (read(fds[0], &orphan, sizeof(orphan)) != sizeof(orphan))
        return 2;
    for (int64_t end = in_seconds(5); kill(orphan, 0) == 0;)
        if (clock_now_ns(clock_monotonic()) > end)
            return 3;
    return 0;
}

static int
child_waits_for_term(void *arg)
{
    sigset_t none;

    sigemptyset(&none);
    while (got_signal == 0)
        sigsuspend(&none);
    return got_signal == SIGTERM ? 42 : 1;
}

/* Runs supervise_main in a process of its own; its wait status. */
static int
supervised(int (*child)(void *), int signo)
{
    pid_t pid;
    int status;
    struct sigaction action = {.sa_handler = on_signal};
    sigset_t term;

    fflush(stdout);
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    pid = fork();
    if (pid == 0) {
        sigaction(SIGTERM, &action, NULL);
        sigprocmask(SIG_BLOCK, &term, NULL);
        _exit(supervise_main(child, NULL));
    }
    if (signo != 0)
        kill(pid, signo);
    waitpid(pid, &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void
test_the_supervisor_reaps_and_passes_on(void)
{
    CHECK_INT(supervised(child_returns_seven, 0), 7);
    CHECK_INT(supervised(child_dies, 0), 128 + SIGKILL);
    CHECK_INT(supervised(child_leaves_an_orphan, 0), 0);
}

static void
test_the_supervisor_forwards_signals(void)
{
    sigset_t term, old;

    /* blocked from the start, so that none comes before its handler */
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, &old);
    CHECK_INT(supervised(child_waits_for_term, SIGTERM), 42);
    sigprocmask(SIG_SETMASK, &old, NULL);
}

/* "" when the provider takes them. */
static const char *
params_refused(const char *provider, const char *params)
{
    json_t *json = json_loads(params, 0, NULL);
    struct provider p;
    int rc = provider_open(&p, provider_find(provider), clock_monotonic(), json,
                           &err);

    json_decref(json);
    if (rc < 0)
        CHECK_INT(err.kind, ERROR_CONFIG);
    else
        provider_close(&p);
    return rc < 0 ? err.text : "";
}

/* Before anything is started. */
static void
test_a_provider_checks_its_params(void)
{
    static const char *const providers[] = {"libvirt", "local"};
    static const char *const uris[] = {"qemu+ssh://elsewhere/system",
                                       "xen:///system", "nonsense"};

    for (size_t i = 0; i < ARRAY_LEN(providers); i++) {
        const char *p = providers[i];

        CHECK_STR(params_refused(p, "{}"), "");
        CHECK_STR(params_refused(p, "{\"memory_mib\":64,\"vcpus\":64,"
                                    "\"data_disk_mib\":65536}"),
                  "");
        CHECK(strstr(params_refused(p, "{\"memory_mib\":63}"), "64 to 65536"));
        CHECK(strstr(params_refused(p, "{\"vcpus\":1.5}"), "'vcpus' must be"));
        CHECK(strstr(params_refused(p, "{\"data_disk_mib\":\"9\"}"), "16 to"));
        CHECK(strstr(params_refused(p, "{\"disk\":1}"), "unknown key 'disk'"));
    }
    for (size_t i = 0; i < ARRAY_LEN(uris); i++) {
        CLEANUP_FREE char *params = xasprintf("{\"uri\":\"%s\"}", uris[i]);

        CHECK(strstr(params_refused("libvirt", params), uris[i]) != NULL);
    }
    CHECK_STR(params_refused("libvirt", "{\"uri\":\"qemu:///session\"}"), "");
    CHECK(strstr(params_refused("local", "{\"uri\":\"qemu:///session\"}"),
                 "unknown key 'uri'"));
    CHECK(provider_find("no-such") == NULL);
}

static void
test_a_system_gets_the_nodes_that_it_needs(void)
{
    const struct node_size least = {.memory_mib = 384, .data_disk_mib = 100};
    json_auto_t *params = json_pack("{s:i, s:i}", "vcpus", 2, "memory_mib", 96);
    json_auto_t *enough = json_pack("{s:i}", "memory_mib", 512);
    struct node_size size;

    provider_enlarge_nodes(params, &least);
    CHECK_OK(provider_node_size(params, &size, &err), &err);
    CHECK_INT(size.memory_mib, 384);
    CHECK_INT(size.vcpus, 2);
    CHECK_INT(size.data_disk_mib, 256);
    provider_enlarge_nodes(enough, &least);
    CHECK_OK(provider_node_size(enough, &size, &err), &err);
    CHECK_INT(size.memory_mib, 512);
}

int
main(void)
{
    signal(SIGPIPE, SIG_IGN);
    snprintf(scratch, sizeof(scratch), "/tmp/ordeal.XXXXXX");
    if (mkdtemp(scratch) == NULL)
        return 99;
    RUN(test_programs_run_and_are_told_apart);
    RUN(test_programs_end_at_their_deadline);
    RUN(test_start_ticks_name_a_process);
    RUN(test_a_name_cannot_forge_fields);
    RUN(test_a_cut_stat_line_is_refused);
    RUN(test_a_killed_process_is_dying_until_it_has_ended);
    RUN(test_a_process_that_nobody_reaped_is_none);
    RUN(test_runtime_dir_is_private_and_short);
    RUN(test_runtime_dir_follows_tmpdir_when_it_can);
    RUN(test_a_long_tmpdir_is_used_by_a_short_path);
    RUN(test_a_new_runtime_dir_is_not_taken_for_a_dead_one);
    RUN(test_clusters_of_another_tmpdir_are_not_meant);
    RUN(test_an_owner_that_died_is_known);
    RUN(test_an_owner_that_is_dying_is_none);
    RUN(test_cluster_file_round_trip);
    RUN(test_damaged_cluster_files_are_refused);
    RUN(test_config_archive_is_a_tar);
    RUN(test_data_disk_is_new_and_has_its_room);
    RUN(test_domain_description_is_escaped);
    RUN(test_a_platter_takes_the_place_of_the_file);
    RUN(test_guests_have_one_of_two_architectures);
    RUN(test_nodes_get_programs_of_their_architecture);
    RUN_IF("virt-xml-validate", test_libvirt_accepts_the_description);
    RUN(test_the_probe_of_kvm_is_remembered);
    RUN(test_a_virtual_cpu_runs_or_the_reason_is_known);
    RUN(test_processes_of_a_directory_are_found_and_ended);
    RUN(test_the_supervisor_reaps_and_passes_on);
    RUN(test_the_supervisor_forwards_signals);
    RUN(test_a_provider_checks_its_params);
    RUN(test_a_system_gets_the_nodes_that_it_needs);
    dir_remove(scratch, &err);
    return tap_done();
}
