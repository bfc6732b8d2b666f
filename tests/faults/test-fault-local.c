/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The matrix of faults on real replicas in local nodes: a row each with its
 * proof, effect and heal observed, healed twice; and a driver that is killed
 * after each step of a fault, and recovered.  The other faults of the wire are
 * in test-fault-fabric.c; those that need machines, and all of these again, in
 * tests/faults/fault-matrix.sh.
 *
 * Arguments: names of faults, to try these alone.
 */
#include "config.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "deployment/deploy.h"
#include "deployment/deployment.h"
#include "nemesis/nemesis.h"
#include "tests/lib/host.h"
#include "tests/lib/tap.h"

#define NODES 3
#define WINDOW_NS (30 * NS_PER_S)
#define READY_NS (30 * NS_PER_S)

static const struct row {
    const char *fault, *params;
    node_set targets;
} rows[] = {
    {"null", "{}", 1},
    {"power-cut", "{\"flush_latency\":\"20ms\"}", 7},
    {"power-cut", "{\"policy\":\"tear\"}", 2},
    {"data-rollback", "{}", 7},
    {"io-error", "{\"operation\":\"fsync\"}", 2},
    {"io-delay", "{\"delay\":\"20ms\"}", 7},
    {"kill", "{}", 7},
    {"stop", "{}", 1},
    {"pause", "{}", 2},
    {"thread-stall", "{}", 3},
    {"crash-point", "{\"point\":\"before-append\"}", 0},
    {"command",
     "{\"act\":\"mkdir /run/x\",\"proof\":\"test -d /run/x\","
     "\"heal\":\"rm -rf /run/x\"}",
     5},
    {"partition", "{}", 1},
    {"partition", "{\"shape\":\"one_way\"}", 2},
    {"partition", "{\"shape\":\"majority\"}", 7},
    {"file-truncate", "{\"file\":\"log/mark\"}", 2},
    {"file-flip", "{\"file\":\"meta\",\"bits\":3}", 4},
    {"file-flip", "{\"file\":\"log/*.log\",\"heal\":\"restore\"}", 2},
    {"file-rollback", "{\"file\":\"log/mark\"}", 1},
    {"clock-bump", "{\"step\":60000}", 1},
    {"clock-strobe", "{}", 2},
    {"clock-drift", "{}", 4},
    {"clock-freeze", "{}", 1},
    {"net-drop", "{}", 1},
    {"net-drop", "{\"shape\":\"isolate\",\"links\":\"clients\"}", 1},
};
static const char *const deaths[] = {"null",  "kill",    "stop",
                                     "pause", "command", "partition"};
static const char *const steps[] = {"journalled", "injected", "proved",
                                    "proved_before_heal", "healed"};

static struct {
    struct system *system;
    struct deployment deployment;
    struct fault_world world;
    char *harm, *journal;
    struct error err;
} f;
static char *const *wanted; /* NULL: all */

static bool
is_wanted(const char *fault)
{
    for (size_t i = 0; wanted != NULL && wanted[i] != NULL; i++)
        if (strcmp(wanted[i], fault) == 0)
            return true;
    return wanted == NULL;
}

/* ---- the cluster ---- */

static void
check_serves(void)
{
    CHECK_OK(deploy_wait_ready(&f.deployment.provider.cluster, &system_replica,
                               NULL, clock_monotonic(), READY_NS, NULL, &f.err),
             &f.err);
}

static int
setup(void)
{
    json_auto_t *params = json_pack("{s:[s]}", "arguments", "--crash-points");
    struct system *replica = system_new("replica", params, &f.err);
    const struct deployment_spec o = {.provider = provider_find("local"),
                                      .system = replica,
                                      .id = "fault-local",
                                      .node_count = NODES,
                                      .client_count = 1,
                                      .clocks = true};
    CLEANUP_FREE char *binary =
        xasprintf("%s/ordeal-replica", getenv("ORDEAL_BUILDDIR"));
    struct system_options system = {.binary = binary};

    f.system = replica;

    f.deployment.spec = o;
    if (deployment_provision(&f.deployment, &f.err) < 0 ||
        deploy_start(&f.deployment.provider.cluster, o.system, &system,
                     f.deployment.remotes, NULL, &f.err) < 0)
        return -1;
    f.harm = xasprintf("%s/ordeal-harm", getenv("ORDEAL_BUILDDIR"));
    f.journal = xasprintf("%s/test.journal", f.deployment.runtime_dir);
    f.world =
        (struct fault_world){.cluster = &f.deployment.provider.cluster,
                             .system = o.system,
                             .remotes = f.deployment.remotes,
                             .clock = clock_monotonic(),
                             .provider = &f.deployment.provider,
                             .fabric = provider_fabric(&f.deployment.provider),
                             .harm_program = f.harm};
    return 0;
}

static void
teardown(void)
{
    deployment_close(&f.deployment);
    system_free(f.system);
    free(f.harm);
    free(f.journal);
}

/* ---- something to write: an idle system's files do not change ---- */

static struct {
    pthread_t thread;
    atomic_bool stopping;
} ticking;

static void *
tick_thread(void *unused)
{
    struct error err = {0};
    struct client *client = system_client_new(
        &system_replica, &f.deployment.provider.cluster, "allocator", 1, &err);

    for (int64_t slot = 1; client != NULL && !atomic_load(&ticking.stopping);
         slot++) {
        struct operation op = {.function = "tick"};
        struct attempt_result result;
        struct arena a;

        arena_init(&a);
        fields_set_int(&a, &op.args, "slot", slot);
        /* Who is not primary refuses. */
        for (unsigned node = 0; node < NODES; node++)
            client->ops->invoke(client, &op, node, NS_PER_S / 5, &a, &result);
        arena_release(&a);
        clock_sleep_ns(clock_monotonic(), 50 * NS_PER_MS);
    }
    if (client != NULL)
        client->ops->free(client);
    return NULL;
}

/* ---- a row ---- */

static void
check_proof(struct fault *fault, enum fault_phase phase, const char *what)
{
    enum proof proof = fault_prove(fault, phase);
    CLEANUP_FREE char *seen = json_dumps(fault->evidence, JSON_COMPACT);

    printf("# %-13s %-7s %s %.300s\n", fault->ops->name, what,
           proof_name(proof), seen);
    CHECK(proof == PROOF_CONFIRMED);
}

/* 0 stands for the primary. */
static node_set
row_targets(const struct row *row)
{
    node_set primary = deploy_primaries(&f.deployment.provider.cluster,
                                        f.world.system, NS_PER_S);

    CHECK(primary != 0);
    return row->targets != 0 ? row->targets : primary;
}

static void
inject(struct fault *fault, const struct row *row, node_set targets,
       int64_t lease_ns)
{
    json_t *params = json_loads(row->params, 0, NULL);

    fault_init(fault, fault_find(row->fault), &f.world, params);
    json_decref(params);
    fault->targets = targets;
    fault->seed = 7;
    fault->lease_ns = lease_ns;
    CHECK_OK(fault_setup(fault, &f.err), &f.err);
    json_decref(fault_undo_record(fault));
    fault_journalled(fault);
    CHECK_OK(fault_inject(fault, &f.err), &f.err);
}

static void
observe(const struct row *row)
{
    int64_t started_ns = clock_now_ns(clock_monotonic());
    struct fault fault;

    if (strcmp(row->fault, "thread-stall") == 0 &&
        !host_has("ptrace", "thread-stall"))
        return;
    inject(&fault, row, row_targets(row), FAULT_LEASE_NS);
    check_proof(&fault, FAULT_EFFECT, "effect");
    for (int i = 0; i < 2; i++) {
        CHECK_OK(fault_heal(&fault, &f.err), &f.err);
        check_proof(&fault, FAULT_HEALED, i == 0 ? "heal" : "again");
    }
    fault_release(&fault);
    check_serves();
    printf("# %-13s %s took %.1f s\n", row->fault, row->params,
           (double)(clock_now_ns(clock_monotonic()) - started_ns) /
               (double)NS_PER_S);
}

/* Files come and go in the data directory until there is /run/calm. */
static void *
churn_thread(void *unused)
{
    static const char *const argv[] = {
        "sh", "-c",
        "cd /data/replica/log && until [ -e /run/calm ]; do\n"
        "for n in 1 2 3 4 5 6 7 8 9; do echo x >$n.tmp; done; rm -f ?.tmp\n"
        "done",
        NULL};
    struct error err = {0};

    CHECK_OK(remote_run(&f.world.remotes[0], argv, &err), &err);
    return unused;
}

static void
roll_back_while_files_vanish(void)
{
    static const struct row row = {"file-rollback", "{\"file\":\"log/*\"}", 1};
    static const char *const calm[] = {"touch", "/run/calm", NULL};
    struct fault fault;
    pthread_t churn;

    CHECK(pthread_create(&churn, NULL, churn_thread, NULL) == 0);
    inject(&fault, &row, row.targets, FAULT_LEASE_NS);
    CHECK_OK(remote_run(&f.world.remotes[0], calm, &f.err), &f.err);
    pthread_join(churn, NULL);
    CHECK_OK(fault_heal(&fault, &f.err), &f.err);
    fault_release(&fault);
}

static void
test_rows_of_local_nodes(void)
{
    CHECK(pthread_create(&ticking.thread, NULL, tick_thread, NULL) == 0);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        if (is_wanted(rows[i].fault))
            observe(&rows[i]);
    if (is_wanted("file-rollback"))
        roll_back_while_files_vanish();
    atomic_store(&ticking.stopping, true);
    pthread_join(ticking.thread, NULL);
}

static void
test_every_fault_that_works_here_has_a_row(void)
{
    const struct fault_ops *const *all = fault_all();

    for (size_t i = 0; all[i] != NULL; i++) {
        bool row = strncmp(all[i]->name, "net-", 4) == 0;

        for (size_t k = 0; k < ARRAY_LEN(rows); k++)
            row = row || strcmp(rows[k].fault, all[i]->name) == 0;
        if (fault_available(all[i], &f.world) != row)
            printf("# %s\n", all[i]->name);
        CHECK(fault_available(all[i], &f.world) == row);
    }
}

/* ---- the driver is silent ---- */

static void
fall_silent(const struct row *row)
{
    struct fault fault;

    inject(&fault, row, 2, NS_PER_S);
    clock_sleep_ns(clock_monotonic(), 3 * NS_PER_S);
    check_proof(&fault, FAULT_HEALED, "silent");
    CHECK_OK(fault_renew(&fault, &f.err), &f.err);
    CHECK(fault.self_healed[1]);
    CHECK_OK(fault_heal(&fault, &f.err), &f.err);
    fault_release(&fault);
}

static void
test_guests_heal_themselves(void)
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        if (is_wanted(rows[i].fault) &&
            fault_find(rows[i].fault)->renew != NULL &&
            (i == 0 || strcmp(rows[i - 1].fault, rows[i].fault) != 0))
            fall_silent(&rows[i]);
}

/* ---- the driver dies ---- */

static const char *die_after;

static void
stepped(void *ctx, enum fault_stage stage)
{
    if (strcmp(fault_stage_names[stage], die_after) == 0)
        raise(SIGKILL);
}

/* One fault, with the parameters of its first row. */
static json_t *
schedule_of(const char *fault)
{
    json_t *entry = json_pack("{s:s, s:s, s:s, s:s}", "fault", fault, "target",
                              "n2", "at", "50ms", "duration", "300ms");
    json_t *params;
    size_t row = 0;

    while (strcmp(rows[row].fault, fault) != 0)
        row++;
    params = json_loads(rows[row].params, 0, NULL);
    json_object_update(entry, params);
    json_decref(params);
    return json_pack("{s:{s:i}, s:[o]}", "budget", "nodes_down", 3, "faults",
                     entry);
}

/* Another process, which reaches the nodes by what their files say. */
static void
drive(const char *fault)
{
    json_t *schedule = schedule_of(fault);
    struct fault_world world = f.world;
    struct nemesis_options options = {.world = &world, .stepped = stepped};
    struct remote remotes[NODES];
    struct provider provider;
    struct error err = {0};
    struct plan plan;

    if (provider_attach(&provider, f.deployment.runtime_dir, clock_monotonic(),
                        &err) < 0 ||
        plan_build_for(NULL, schedule, 1, WINDOW_NS, NODES, &plan, &err) < 0)
        _exit(2);
    for (unsigned i = 0; i < NODES; i++)
        provider_remote(&provider, i, &remotes[i]);
    world.cluster = &provider.cluster;
    world.remotes = remotes;
    world.provider = &provider;
    world.fabric = NULL;
    options.plan = &plan;
    options.journal = journal_open(f.journal, &err);
    if (options.journal == NULL)
        _exit(3);
    nemesis_run(nemesis_new(&options));
    _exit(0);
}

static void
die_and_recover(const char *fault, const char *step)
{
    struct nemesis_recovery r;
    int status = 0;
    pid_t child;

    die_after = step;
    fflush(stdout);
    child = fork();
    if (child == 0)
        drive(fault);
    CHECK(child > 0 && waitpid(child, &status, 0) == child);
    CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    if (nemesis_recover(f.journal, &f.world, &r, &f.err) < 0)
        printf("# after '%s': %s\n", step, f.err.text);
    CHECK_INT(r.pending, 1);
    CHECK_INT(r.proven, 1);
    nemesis_recovery_release(&r);
    CHECK(unlink(f.journal) == 0);
    check_serves();
}

static void
test_a_driver_dies_at_each_step(void)
{
    for (size_t i = 0; i < ARRAY_LEN(deaths); i++) {
        if (!is_wanted(deaths[i]))
            continue;
        for (size_t s = 0; s < ARRAY_LEN(steps); s++)
            die_and_recover(deaths[i], steps[s]);
        printf("# %-9s killed after %zu steps, recovered\n", deaths[i],
               ARRAY_LEN(steps));
    }
}

/* ---- machines ---- */

static void
test_every_fault_has_a_row_on_machines(void)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/tests/lib/fault-rows.sh", getenv("ORDEAL_SRCDIR"));
    struct error err = {0};
    CLEANUP_FREE char *script = file_read(path, 1 << 20, NULL, &err);
    const struct fault_ops *const *all = fault_all();

    CHECK(script != NULL);
    for (size_t i = 0; all[i] != NULL; i++) {
        CLEANUP_FREE char *word = xasprintf(" %s ", all[i]->name);
        CLEANUP_FREE char *last = xasprintf(" %s)", all[i]->name);

        /* The machines run the replica, whose members and program stay, and
         * which has no actions and no host names. */
        if (strcmp(all[i]->name, "action") == 0 ||
            (all[i]->nodes & (NODE_FILES | NODE_MOVES)) != 0 ||
            (all[i]->needs & (FAULT_NEEDS_MEMBERS | FAULT_NEEDS_OTHER_PROGRAM |
                              FAULT_NEEDS_PREVIOUS | FAULT_NEEDS_DOWNSTREAM)) !=
                0)
            continue;
        if (strstr(script, word) == NULL && strstr(script, last) == NULL)
            printf("# no row for %s in fault-rows.sh\n", all[i]->name);
        CHECK(strstr(script, word) != NULL || strstr(script, last) != NULL);
    }
}

int
main(int argc, char **argv)
{
    signal(SIGPIPE, SIG_IGN);
    wanted = argc > 1 ? argv + 1 : NULL;
    RUN(test_every_fault_has_a_row_on_machines);
    if (!host_has("local-nodes fuse", "faults on local nodes"))
        return tap_done();
    if (setup() < 0) {
        deployment_close(&f.deployment);
        bail_out(f.err.text);
    }
    RUN(check_serves);
    RUN(test_every_fault_that_works_here_has_a_row);
    RUN(test_rows_of_local_nodes);
    RUN(test_guests_heal_themselves);
    RUN(test_a_driver_dies_at_each_step);
    teardown();
    return tap_done();
}
