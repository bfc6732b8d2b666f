/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Many trials on one deployment of the replica, in one process.
 *
 *   test-trials [PROVIDER TRIALS SECONDS]      default: local 20 3
 *
 * Every third trial has a planted bug. After each trial the test leaves files,
 * a process and a crash on a node, which the next trial must not see.
 */
#include "config.h"

#include <dirent.h>
#include <malloc.h>
#include <string.h>

#include "base/file.h"
#include "base/json-get.h"
#include "harness/trial/trial.h"
#include "kubevirt/kubevirt.h"
#include "nodes/supervise.h"
#include "tests/lib/host.h"

#define WARM_TRIALS 2 /* libraries allocate their caches in these */
#define GROWTH_BYTES_MAX (16 * 1024) /* a trial itself takes megabytes */

static struct {
    const char *provider;
    unsigned count, seconds, number;
    char output[64];
    struct scenario *scenario;
    struct deployment deployment;
    size_t heap_bytes;
    unsigned descriptors, threads;
    struct error err;
} f = {.provider = "local", .count = 20, .seconds = 3};

static unsigned
entries(const char *path)
{
    DIR *dir = opendir(path);
    unsigned count = 0;

    CHECK(dir != NULL);
    for (const struct dirent *e; (e = readdir(dir)) != NULL;)
        count += e->d_name[0] != '.';
    closedir(dir);
    return count;
}

static void
on_node(const char *script)
{
    const char *const argv[] = {"sh", "-c", script, NULL};

    CHECK_OK(remote_run(&f.deployment.remotes[0], argv, &f.err), &f.err);
}

static void
check_bundle(const struct trial *t, bool bug)
{
    const char *dir = bundle_dir(t->records.bundle);
    CLEANUP_FREE char *path = xasprintf("%s/nodes/n1/" PROVIDER_CONSOLE, dir);
    CLEANUP_FREE char *console = file_read(path, 1 << 20, NULL, &f.err);
    json_auto_t *manifest = NULL;
    json_auto_t *differences = manifest_differences(dir, &manifest, &f.err);

    CHECK(differences != NULL && json_array_size(differences) == 0);
    CHECK_STR(json_get_text(manifest, "status"), bug ? "violation" : "passed");
    CHECK_STR(
        json_get_text(json_array_get(json_object_get(manifest, "phases"), 0),
                      "phase"),
        f.number == 0 ? "provision" : "reset");
    CHECK(console != NULL && strstr(console, "service replica") != NULL);
    CHECK(strstr(console, "signal 6") == NULL);
}

static void
test_trial(void)
{
    bool bug = f.number % 3 == 1;
    const struct trial_spec spec = {.scenario = f.scenario,
                                    .seed = f.number,
                                    .window_ns = f.scenario->window_ns,
                                    .bug = bug ? "double-allocation" : NULL};
    CLEANUP(trial_free_p)
    struct trial *t = trial_new(&f.deployment, &spec, &f.err);
    CLEANUP_FREE char *mark =
        xasprintf("%s/same-nodes", f.deployment.runtime_dir);

    CHECK(t != NULL);
    CHECK_OK(trial_open_bundle(t, f.output, &f.err), &f.err);
    trial_deploy(t);
    trial_exercise(t);
    trial_finish(t);
    check_bundle(t, bug);
    CHECK(f.number == 0 || path_exists(mark)); /* reset, not replaced */
    on_node("! ls /data/left /data/.left /tmp/left 2>/dev/null | grep . && "
            "! svc status left | grep running");
    on_node("touch /data/left /data/.left /tmp/left && "
            "svc start left -- sleep 600 && svc signal replica 6");
    free(mark);
    mark = xasprintf("%s/same-nodes", f.deployment.runtime_dir);
    CHECK_OK(file_write_atomic(mark, "", 0, 0600, &f.err), &f.err);
}

static size_t
heap_bytes(void)
{
    struct mallinfo2 m = mallinfo2();

    return m.uordblks + m.hblkhd;
}

/* KubeVirt's pools of connections are bounded, and fill at their own pace. */
static void
drain_pools(void)
{
    struct kubevirt *k = f.deployment.provider.state;

    if (strcmp(f.provider, "kubevirt") != 0)
        return;
    for (unsigned i = 0; i < f.deployment.spec.node_count; i++)
        carriers_retire(k->carriers, i);
    kube_close_idle(k->kube);
    clock_sleep_ns(clock_monotonic(), NS_PER_S); /* their tunnels close */
}

/* A KubeVirt tunnel frees itself in its own thread, after its socket closes. */
static bool
has_settled(void *ctx)
{
    (void)ctx;
    return heap_bytes() < f.heap_bytes + (f.count + 4) * GROWTH_BYTES_MAX &&
           entries("/proc/self/fd") <= f.descriptors &&
           entries("/proc/self/task") <= f.threads;
}

static void
test_nothing_grows(void)
{
    CLEANUP_FREE char *bundles = xasprintf("%s/trials", f.output);
    struct clock *clock = clock_monotonic();

    clock_poll(clock, clock_now_ns(clock) + 30 * NS_PER_S, 100 * NS_PER_MS,
               has_settled, NULL);
    printf("# heap: %zu bytes after trial %d, %zu after trial %u\n",
           f.heap_bytes, WARM_TRIALS, heap_bytes(), f.count);
    CHECK_INT(entries(bundles), f.count);
    CHECK(heap_bytes() < f.heap_bytes + (f.count + 4) * GROWTH_BYTES_MAX);
    CHECK(entries("/proc/self/fd") <= f.descriptors);
    CHECK(entries("/proc/self/task") <= f.threads);
}

static int
run_all(void *arg)
{
    json_auto_t *root = json_pack(
        "{s:s, s:{s:s, s:i, s:i}, s:o, s:{s:s}, s:{s:[{s:s, s:s, s:s, s:s}]}, "
        "s:{s:i}}",
        "id", "trials", "workload", "name", "reservation_contention", "clients",
        4, "rate", 200, "window", json_sprintf("%us", f.seconds), "links",
        "delay", "1ms", "nemesis", "faults", "fault", "kill", "target",
        "one-backup", "at", "200ms", "duration", "200ms", "evidence",
        "operations", 1);
    CLEANUP(system_free_p)
    struct system *system = system_new("replica", NULL, &f.err);

    f.scenario = scenario_from_json("trials", root, &f.err);
    if (f.scenario == NULL || system == NULL)
        bail_out(f.err.text);
    f.deployment.spec =
        (struct deployment_spec){.provider = provider_find(f.provider),
                                 .system = system,
                                 .id = "trials",
                                 .node_count = 3,
                                 .client_count = 4};
    for (f.number = 0; f.number < f.count; f.number++) {
        RUN(test_trial);
        drain_pools();
        printf("# heap: %zu bytes, %u descriptors\n", heap_bytes(),
               entries("/proc/self/fd"));
        if (f.number + 1 != WARM_TRIALS)
            continue;
        f.heap_bytes = heap_bytes();
        f.descriptors = entries("/proc/self/fd");
        f.threads = entries("/proc/self/task");
    }
    RUN(test_nothing_grows);
    deployment_close(&f.deployment);
    scenario_free(f.scenario);
    return tap_done();
}

int
main(int argc, char **argv)
{
    int status;

    if (argc == 4) {
        f.provider = argv[1];
        f.count = (unsigned)strtoul(argv[2], NULL, 10);
        f.seconds = (unsigned)strtoul(argv[3], NULL, 10);
    } else if (!host_has("local-nodes", "all")) {
        return tap_done();
    }
    snprintf(f.output, sizeof(f.output), "/tmp/ordeal-trials.XXXXXX");
    if (mkdtemp(f.output) == NULL)
        bail_out("no temporary directory");
    setenv("XDG_RUNTIME_DIR", f.output, 1);
    status = supervise_main(run_all, NULL);
    dir_remove(f.output, &f.err);
    return status;
}
