/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every fault of machines and data disks through its whole contract, on one
 * cluster of three guests under the reference replica: inject, proof, proof
 * again, heal, proof, heal, proof.  One row a fault, with the proof.
 *
 *   test-fault-machine [FAULT...]     only these
 *
 * With ORDEAL_PROVIDER=kubevirt on machines of KubeVirt, which can be harmed in
 * other ways (tests/kubevirt/faults.sh).
 */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/orphans.h"
#include "base/self.h"
#include "deployment/deploy.h"
#include "deployment/deployment.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nodes/runtime-dir.h"
#include "nodes/supervise.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"
#include "vm-images/image.h"

#define NODES 3
#define READY_NS (90 * NS_PER_S)

enum { LIBVIRT = 1, KUBEVIRT = 2, BOTH = 3 };

static struct {
    unsigned provider; /* one of these */
    struct deployment deployment;
    struct fault_world world;
    char *image_dir, *replica;
    const char *const *only;
    struct error err;
} f;

/* ---- the cluster ---- */

static int
cluster_make(void)
{
    json_auto_t *params = json_pack("{s:i}", "memory_mib", 256);
    struct deployment_spec o = {.provider = f.provider == KUBEVIRT
                                                ? &provider_kubevirt_ops
                                                : &provider_libvirt_ops,
                                .system = &system_replica,
                                .id = "e2e-fault",
                                .node_count = NODES,
                                .params = params};
    struct system_options system = {.binary = f.replica, .seed = 1};

    if (f.provider == LIBVIRT)
        json_object_set_new(params, "image", json_string(f.image_dir));
    f.deployment.spec = o;
    if (deployment_provision(&f.deployment, &f.err) < 0 ||
        deploy_start(&f.deployment.provider.cluster, o.system, &system,
                     f.deployment.remotes, NULL, &f.err) < 0 ||
        deploy_wait_ready(&f.deployment.provider.cluster, o.system,
                          f.deployment.remotes, clock_monotonic(), READY_NS,
                          NULL, &f.err) < 0)
        return -1;
    f.world =
        (struct fault_world){.cluster = &f.deployment.provider.cluster,
                             .system = o.system,
                             .remotes = f.deployment.remotes,
                             .clock = clock_monotonic(),
                             .provider = &f.deployment.provider,
                             .fabric = provider_fabric(&f.deployment.provider)};
    return 0;
}

/* Until the system is whole again: the next row needs its daemons. */
static void
cluster_wait(void)
{
    CHECK_OK(deploy_wait_ready(&f.deployment.provider.cluster, f.world.system,
                               NULL, clock_monotonic(), READY_NS, NULL, &f.err),
             &f.err);
}

/* ---- the matrix ---- */

static const struct {
    unsigned providers;
    const char *fault, *params;
    node_set targets;
} matrix[] = {
    {BOTH, "vm-pause", "{}", 1},
    {LIBVIRT, "vm-throttle", "{\"percent\":20}", 2},
    {LIBVIRT, "vm-balloon", "{\"memory\":128}", 4},
    {LIBVIRT, "vm-link-down", "{}", 1},
    {BOTH, "vm-reset", "{}", 2},
    {LIBVIRT, "vm-nmi", "{}", 4},
    {LIBVIRT, "vm-rollback", "{\"age\":\"1s\"}", 2},
    {BOTH, "vm-stop", "{}", 1},
    {BOTH, "vm-kill", "{}", 4},
    {KUBEVIRT, "vm-replace", "{}", 2},
    {KUBEVIRT, "vm-migrate", "{}", 1},
    {KUBEVIRT, "vm-evict", "{}", 4},
    {KUBEVIRT, "vm-unplug", "{}", 2},
    {KUBEVIRT, "vm-partition", "{}", 1},
    {KUBEVIRT, "vm-partition", "{\"shape\":\"halves\"}", 6},
    {LIBVIRT, "disk-slow", "{\"delay\":\"100ms\"}", 1},
    {LIBVIRT, "disk-stall", "{}", 2},
    {LIBVIRT, "disk-stall", "{\"kind\":\"read\"}", 2},
    {LIBVIRT, "disk-lying-flush", "{}", 4},
    {LIBVIRT, "disk-corrupt", "{}", 1},
    {LIBVIRT, "disk-stale", "{}", 2},
    {LIBVIRT, "disk-corrupt",
     "{\"path\":\"/data/replica/log/*.log\","
     "\"block\":\"first\"}",
     4},
    {LIBVIRT, "disk-error", "{\"kind\":\"read\"}", 1},
    {LIBVIRT, "disk-error", "{\"kind\":\"write\",\"count\":1}", 2},
    {LIBVIRT, "disk-error", "{\"kind\":\"flush\"}", 4},
    {LIBVIRT, "disk-full", "{}", 1},
    {LIBVIRT, "power-cut", "{\"flush_latency\":\"20ms\"}", 1},
    {LIBVIRT, "power-cut", "{\"policy\":\"tear\"}", 6},
};

static void
row_prove(struct fault *fault, enum fault_phase phase, const char *what)
{
    int64_t start = clock_now_ns(clock_monotonic());
    enum proof proof = fault_prove(fault, phase);
    char *evidence = json_dumps(fault->evidence, JSON_COMPACT);

    printf("# %-16s %-14s %-9s %4.1f s %.1000s\n", fault->ops->name, what,
           proof_name(proof),
           (double)(clock_now_ns(clock_monotonic()) - start) / NS_PER_S,
           evidence);
    fflush(stdout);
    free(evidence);
    CHECK_STR(proof_name(proof), "confirmed");
}

/* 400 KiB past the page cache, and no flush: something to lose, unless the
 * file system's own commit, every 5 s, comes before the cut. */
static void
row_write(node_set targets)
{
    const char *argv[] = {"sh", "-c",
                          "dd if=/dev/zero of=/data/lost bs=4096 count=100\n"
                          "sync\n"
                          "tr '\\0' x </dev/zero | dd iflag=fullblock bs=4096 "
                          "count=100 of=/data/lost conv=notrunc oflag=direct",
                          NULL};

    for (unsigned i = 0; i < NODES; i++)
        if (targets >> i & 1)
            CHECK_OK(remote_run(&f.deployment.remotes[i], argv, &f.err),
                     &f.err);
}

/* Seconds since its SSH server started, by the guest's own clock. The uptime of
 * a restored guest includes the boot of the saved one. */
static double
row_uptime(node_set targets)
{
    static const char *const argv[] = {
        "sh", "-c",
        "awk 'NR == 1 { up = $1; next } { print up - $22 / 100 }' /proc/uptime "
        "/proc/$(cat /run/ordeal/ssh.pid)/stat",
        NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    CHECK_OK(remote_exec(&f.deployment.remotes[__builtin_ctz(targets)], argv,
                         NULL, &result, &f.err),
             &f.err);
    CHECK_INT(result.status, 0);
    return strtod(buf_text(&result.out), NULL);
}

static double
row_since(int64_t start_ns)
{
    return (double)(clock_now_ns(clock_monotonic()) - start_ns) / NS_PER_S;
}

/* A guest that started anew is younger than the fault; one that stood still
 * missed that time. */
static void
row_check_clock(const struct fault *fault, double before_s, double held_s,
                int64_t start_ns)
{
    double now_s = row_uptime(fault->targets), elapsed_s = row_since(start_ns);

    printf("# %-16s up for %.1f s before, %.1f s after %.1f s\n",
           fault->ops->name, before_s, now_s, elapsed_s);
    if (strcmp(fault->ops->name, "vm-pause") == 0)
        CHECK(now_s - before_s < elapsed_s - held_s / 2);
    else if (fault->ops->reboots && strcmp(fault->ops->name, "vm-evict") != 0)
        CHECK(now_s < elapsed_s);
}

static void
row_run(size_t i)
{
    json_t *params = json_loads(matrix[i].params, 0, NULL);
    struct fault fault;
    json_t *undo;
    int64_t start_ns = clock_now_ns(clock_monotonic()), held_ns;
    double up_s = row_uptime(matrix[i].targets), held_s;

    CHECK(params != NULL);
    CHECK(fault_available(fault_find(matrix[i].fault), &f.world));
    fault_init(&fault, fault_find(matrix[i].fault), &f.world, params);
    fault.targets = matrix[i].targets;
    fault.seed = i + 1;
    CHECK_OK(fault_setup(&fault, &f.err), &f.err);
    undo = fault_undo_record(&fault);
    fault_journalled(&fault);
    if (strcmp(matrix[i].fault, "power-cut") == 0)
        row_write(matrix[i].targets);
    CHECK_OK(fault_inject(&fault, &f.err), &f.err);
    held_ns = clock_now_ns(clock_monotonic());
    row_prove(&fault, FAULT_EFFECT, "effect");
    row_prove(&fault, FAULT_EFFECT, "before heal");
    held_s = row_since(held_ns);
    CHECK_OK(fault_heal(&fault, &f.err), &f.err);
    row_prove(&fault, FAULT_HEALED, "healed");
    row_check_clock(&fault, up_s, held_s, start_ns);
    CHECK_OK(fault_heal(&fault, &f.err), &f.err);
    row_prove(&fault, FAULT_HEALED, "healed twice");
    json_decref(undo);
    fault_release(&fault);
    json_decref(params);
    cluster_wait();
}

static bool
row_wanted(const char *fault)
{
    for (const char *const *only = f.only; *only != NULL; only++)
        if (strcmp(*only, fault) == 0)
            return true;
    return f.only[0] == NULL;
}

static void
test_matrix_of_machines_and_disks(void)
{
    CHECK_OK(cluster_make(), &f.err);
    for (size_t i = 0; f.err.kind == ERROR_NONE && i < ARRAY_LEN(matrix); i++)
        if ((matrix[i].providers & f.provider) && row_wanted(matrix[i].fault))
            row_run(i);
}

static void
test_every_fault_has_a_row(void)
{
    const struct fault_ops *const *all = fault_all();

    for (size_t i = 0; all[i] != NULL; i++) {
        const char *name = all[i]->name;
        size_t row = 0;

        /* disk-fill fills the file system from inside. */
        if ((strncmp(name, "vm-", 3) != 0 && strncmp(name, "disk-", 5) != 0 &&
             strcmp(name, "power-cut") != 0) ||
            strcmp(name, "disk-fill") == 0)
            continue;
        while (row < ARRAY_LEN(matrix) && strcmp(matrix[row].fault, name) != 0)
            row++;
        if (row == ARRAY_LEN(matrix))
            printf("# no row: %s\n", name);
        CHECK(row < ARRAY_LEN(matrix));
    }
}

static int
tests_main(void *arg)
{
    (void)arg;
    RUN(test_every_fault_has_a_row);
    RUN(test_matrix_of_machines_and_disks);
    deployment_close(&f.deployment); /* also when a row has failed */
    return tap_done();
}

int
main(int argc, char **argv)
{
    const char *given = getenv("ORDEAL_TEST_IMAGE"),
               *provider = getenv("ORDEAL_PROVIDER");
    struct error err = {0};

    (void)argc;
    signal(SIGPIPE, SIG_IGN);
    f.only = (const char *const *)argv + 1;
    f.provider = provider != NULL && strcmp(provider, "kubevirt") == 0
                     ? KUBEVIRT
                     : LIBVIRT;
    f.replica = self_find_program("ordeal-replica");
    if (given != NULL)
        f.image_dir = xstrdup(given);
    else if (!host_has("vm", "all"))
        return tap_done();
    else if (image_path(&f.image_dir, &err) < 0)
        bail_out(err.text);
    return supervise_main(tests_main, NULL);
}
