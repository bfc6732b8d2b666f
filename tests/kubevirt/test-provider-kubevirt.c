/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The provider kubevirt against the fake API server, which refuses what a
 * cluster would refuse, with the guests of tests/lib/kube-guests.h.
 */
#include "config.h"

#include "base/signals.h"
#include "kubevirt/capture.h"
#include "nodes/cluster.h"
#include "nodes/runtime-dir.h"
#include "tests/lib/host.h"
#include "tests/lib/kube-guests.h"

#define NODES 3

/* ---- a cluster ---- */

struct made {
    struct provider provider;
    char runtime_dir[RUNTIME_DIR_SIZE];
    json_t *params;
};

static void
open_it(struct made *m, const char *space)
{
    memset(m, 0, sizeof(*m));
    m->params = json_pack("{s:s, s:s, s:s*}", "kubeconfig", kubeconfig, "image",
                          "registry.example/ordeal:1", "namespace", space);
    CHECK_OK(provider_open(&m->provider, &provider_kubevirt_ops,
                           clock_monotonic(), m->params, &err),
             &err);
}

static int
create(struct made *m, const char *run, unsigned nodes)
{
    struct cluster_spec spec = {.node_count = nodes, .run_id = run};

    CHECK_OK(runtime_dir_create(run, m->runtime_dir, &err), &err);
    spec.runtime_dir = m->runtime_dir;
    return provider_create(&m->provider, &spec, &err);
}

static void
close_it(struct made *m)
{
    provider_close(&m->provider);
    json_decref(m->params);
    if (m->runtime_dir[0] != '\0')
        dir_remove(m->runtime_dir, &err);
}

/* How many objects of a kind have the label of a run. */
static size_t
count(const char *collection, const char *run)
{
    CLEANUP_FREE char *path =
        xasprintf("%s?labelSelector=" LABEL_RUN "%%3D%s", collection, run);
    const struct kube_call call = {.path = path};
    json_t *list = NULL;
    size_t n;

    CHECK_OK(kube_call(cluster.kube, &call, &list, NULL, &err), &err);
    n = json_array_size(json_object_get(list, "items"));
    json_decref(list);
    return n;
}

static bool
nothing_is_left(const char *run)
{
    return count("/apis/kubevirt.io/v1/virtualmachines", run) == 0 &&
           count("/apis/kubevirt.io/v1/virtualmachineinstances", run) == 0 &&
           count("/api/v1/configmaps", run) == 0 &&
           count("/api/v1/secrets", run) == 0 &&
           count("/api/v1/persistentvolumeclaims", run) == 0 &&
           count("/api/v1/namespaces", run) == 0;
}

static void
test_a_cluster_in_its_own_namespace(void)
{
    CLEANUP_FREE char *first = NULL;
    struct made m;

    open_it(&m, NULL);
    CHECK_OK(create(&m, "one", NODES), &err);
    CHECK_INT(count("/api/v1/namespaces/ordeal-one/pods", "one"), NODES);
    CHECK_STR(m.provider.cluster.nodes[2].cluster_address, "10.77.0.13");
    first = told(0);
    CHECK(strstr(first, "ip route replace 10.77.0.12/32 encap") != NULL);
    CHECK(strstr(first,
                 ((struct kubevirt *)m.provider.state)->nodes[2].address) !=
          NULL);
    CHECK_OK(provider_destroy(&m.provider, &err), &err);
    CHECK(nothing_is_left("one"));
    CHECK(!path_exists(m.runtime_dir));
    close_it(&m);
    CHECK_STR(complaints(), "0\n");
}

struct telling {
    unsigned guest;
    const char *address;
};

static bool
is_told(void *ctx)
{
    const struct telling *t = ctx;
    CLEANUP_FREE char *text = told(t->guest);

    return strstr(text, t->address) != NULL;
}

/* A guest learns a peer's new address some time after the peer has it. */
static void
wait_told(unsigned guest, const char *address)
{
    struct telling t = {guest, address};

    CHECK(clock_poll(clock_monotonic(),
                     clock_now_ns(clock_monotonic()) + 60 * NS_PER_S,
                     100 * NS_PER_MS, is_told, &t));
}

/* After a power cycle a node has another pod, of which the others are told. */
static void
test_power_and_pause(void)
{
    struct machine_view view;
    char before[KUBEVIRT_ADDRESS_SIZE];
    unsigned peer = cluster.count;
    struct kubevirt *k;
    struct made m;

    open_it(&m, "default");
    CHECK_OK(create(&m, "two", 2), &err);
    k = m.provider.state;
    memcpy(before, k->nodes[1].address, sizeof(before));
    CHECK_OK(provider_power_off(&m.provider, 1, &err), &err);
    CHECK_OK(provider_power_off(&m.provider, 1, &err), &err);
    CHECK_OK(machine_look(&m.provider, 1, &view, &err), &err);
    CHECK_INT(view.state, MACHINE_OFF);
    CHECK_OK(provider_power_on(&m.provider, 1, &err), &err);
    CHECK(strcmp(k->nodes[1].address, before) != 0);
    for (unsigned i = peer; i < cluster.count; i++) {
        CLEANUP_FREE char *text = told(i);

        wait_told(i, k->nodes[strstr(text, "10.77.0.11/32") == NULL].address);
    }
    CHECK_OK(machine_pause(&m.provider, 0, &err), &err);
    CHECK_OK(machine_pause(&m.provider, 0, &err), &err);
    CHECK_OK(machine_look(&m.provider, 0, &view, &err), &err);
    CHECK_INT(view.state, MACHINE_PAUSED);
    CHECK_OK(machine_resume(&m.provider, 0, &err), &err);
    CHECK_OK(machine_reset(&m.provider, 0, &err), &err);
    CHECK_OK(machine_kill(&m.provider, 0, &err), &err);
    CHECK_OK(machine_look(&m.provider, 0, &view, &err), &err);
    CHECK_INT(view.state, MACHINE_OFF);
    CHECK_OK(provider_power_on(&m.provider, 0, &err), &err);
    close_it(&m);
    CHECK(nothing_is_left("two"));
    CHECK_STR(complaints(), "0\n");
}

/* ---- what the cluster does to machines ---- */

static void
check_moved(struct made *m, char place[static 128])
{
    struct machine_view view;

    CHECK_OK(machine_look(&m->provider, 0, &view, &err), &err);
    CHECK_INT(view.state, MACHINE_RUNNING);
    CHECK(strcmp(view.place, place) != 0);
    memcpy(place, view.place, sizeof(view.place));
}

static void
make_hosts(void)
{
    for (unsigned i = 1; i <= 3; i++) {
        CLEANUP_FREE char *path = xasprintf("/api/v1/nodes/node%u", i);

        CHECK_OK(kube_apply(cluster.kube, path,
                            json_pack("{s:s, s:s, s:{s:o}}", "apiVersion", "v1",
                                      "kind", "Node", "metadata", "name",
                                      json_sprintf("node%u", i)),
                            NULL, &err),
                 &err);
    }
}

/* Its peer is told, also when the cluster did it by itself. */
static void
test_machines_that_move(void)
{
    const struct kube_call call = {
        .method = "PUT",
        .path = "/apis/subresources.kubevirt.io/v1/namespaces/default/"
                "virtualmachines/ordeal-five-n1/migrate",
        .body = json_object(),
        .raw = true};
    char place[128] = "", before[KUBEVIRT_ADDRESS_SIZE];
    unsigned peer = cluster.count + 1;
    struct kubevirt *k;
    struct made m;

    open_it(&m, "default");
    k = m.provider.state;
    k->settings.disk = DISK_SHARED;
    CHECK_OK(create(&m, "five", 2), &err);
    check_moved(&m, place);
    CHECK_OK(machine_migrate(&m.provider, 0, &err), &err);
    check_moved(&m, place);
    wait_told(peer, k->nodes[0].address);
    make_hosts();
    k->settings.cordon = true;
    CHECK_OK(machine_evict(&m.provider, 0, &err), &err);
    CHECK_INT(count("/api/v1/nodes", "five"), 1);
    CHECK_OK(provider_power_on(&m.provider, 0, &err), &err);
    CHECK_INT(count("/api/v1/nodes", "five"), 0);
    check_moved(&m, place);
    wait_told(peer, k->nodes[0].address);
    memcpy(before, k->nodes[0].address, sizeof(before));
    CHECK_OK(kube_call(cluster.kube, &call, NULL, NULL, &err), &err);
    while (!instances_moved(k, 0, before))
        clock_sleep_ns(clock_monotonic(), 100 * NS_PER_MS);
    wait_told(peer, k->nodes[0].address);
    json_decref((json_t *)call.body);
    close_it(&m);
    CHECK(nothing_is_left("five"));
    CHECK_STR(complaints(), "0\n");
}

static char *
claim_uid(void)
{
    const struct kube_call call = {
        .path = "/api/v1/namespaces/default/persistentvolumeclaims/"
                "ordeal-six-n1"};
    json_t *claim = NULL;
    char *uid;

    CHECK_OK(kube_call(cluster.kube, &call, &claim, NULL, &err), &err);
    uid = xstrdup(object_text(claim, "metadata/uid"));
    json_decref(claim);
    return uid;
}

static void
test_cables_walls_and_disks(void)
{
    static const char walls[] =
        "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";
    CLEANUP_FREE char *before = NULL, *after = NULL;
    struct machine_view view;
    struct made m;

    open_it(&m, "default");
    CHECK_OK(create(&m, "six", 2), &err);
    CHECK_OK(machine_plug(&m.provider, 0, false, &err), &err);
    CHECK_OK(machine_look(&m.provider, 0, &view, &err), &err);
    CHECK(view.unplugged);
    CHECK_OK(machine_plug(&m.provider, 0, true, &err), &err);
    CHECK_OK(machine_look(&m.provider, 0, &view, &err), &err);
    CHECK(!view.unplugged);
    CHECK_OK(machine_wall(&m.provider, 0, 1, &err), &err);
    CHECK_OK(machine_wall(&m.provider, 1, 2, &err), &err);
    CHECK_INT(count(walls, "six"), 2);
    CHECK_OK(machine_wall(&m.provider, 1, 3, &err), &err);
    CHECK_INT(count(walls, "six"), 1);
    before = claim_uid();
    CHECK_OK(machine_kill(&m.provider, 0, &err), &err);
    CHECK_OK(machine_blank(&m.provider, 0, &err), &err);
    after = claim_uid();
    CHECK(strcmp(before, after) != 0);
    CHECK_OK(provider_power_on(&m.provider, 0, &err), &err);
    /* Without a shared disk an eviction is the machine's end. */
    CHECK_OK(machine_evict(&m.provider, 0, &err), &err);
    CHECK_OK(machine_look(&m.provider, 0, &view, &err), &err);
    CHECK_INT(view.state, MACHINE_OFF);
    close_it(&m);
    CHECK(nothing_is_left("six"));
    CHECK_INT(count(walls, "six"), 0);
    CHECK_STR(complaints(), "0\n");
}

/* Another process reaches the cluster of a driver that died, and removes it. */
static void
test_recover(void)
{
    const char *const argv[] = {"/bin/true", NULL};
    struct provider other;
    struct remote remote;
    struct made m;

    open_it(&m, "default");
    CHECK_OK(create(&m, "three", 1), &err);
    CHECK_OK(provider_attach(&other, m.runtime_dir, clock_monotonic(), &err),
             &err);
    provider_remote(&other, 0, &remote);
    CHECK_OK(remote_open(&remote,
                         clock_now_ns(clock_monotonic()) + 60 * NS_PER_S, &err),
             &err);
    CHECK_OK(remote_run(&remote, argv, &err), &err);
    remote_close(&remote);
    /* A VM that is off is no transient error, so SSH does not try again. */
    CHECK_OK(provider_power_off(&m.provider, 0, &err), &err);
    provider_remote(&other, 0, &remote);
    CHECK(remote_run(&remote, argv, &err) < 0);
    CHECK(strstr(err.text, "the VM is off") != NULL);
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    remote_close(&remote);
    provider_close(&other);
    CHECK_INT(count("/apis/kubevirt.io/v1/virtualmachines", "three"), 1);
    CHECK(kill(fake_pid, SIGSTOP) == 0);
    CHECK(waitpid(fake_pid, NULL, WUNTRACED) == fake_pid);
    CHECK(provider_recover(m.runtime_dir, &err) < 0);
    CHECK(kill(fake_pid, SIGCONT) == 0);
    CHECK(strstr(err.text, "the API server is unreachable") != NULL);
    CHECK_OK(provider_recover(m.runtime_dir, &err), &err);
    CHECK(nothing_is_left("three"));
    CHECK(!path_exists(m.runtime_dir));
    close_it(&m);
}

/* Nothing is left of what cannot start, and the reason is KubeVirt's. */
static void
expect_refusal(const char *run, const char *status, const char *event)
{
    CLEANUP_FREE char *line =
        xasprintf("stuck ordeal-%s-n2 %s %s", run, status, event);
    CLEANUP_FREE char *reason = xasprintf("n2: %s: %s", status, event);
    struct made m;

    order(line);
    open_it(&m, "default");
    CHECK(create(&m, run, 2) < 0);
    CHECK_INT(err.kind, ERROR_ENVIRONMENT);
    CHECK(strstr(err.text, reason) != NULL);
    CHECK(nothing_is_left(run));
    close_it(&m);
}

static void
test_a_machine_that_cannot_start(void)
{
    expect_refusal("four", "FailedCreate", "exceeded quota: team");
    if (getenv("ORDEAL_NIGHTLY") == NULL)
        return;
    expect_refusal("volume", "ErrorPvcNotFound", "no such claim");
    expect_refusal("full", "ErrorUnschedulable", "0/3 nodes are available");
}

/* It takes longer than a machine may be unschedulable otherwise. */
static void
test_slow_provisioning(void)
{
    struct made m;

    order("bind 45");
    open_it(&m, "default");
    CHECK_OK(create(&m, "slow", 1), &err);
    order("bind 0");
    close_it(&m);
}

/* The first node waits for the API server's timeout; the next does not ask. */
static void
test_collection_without_the_api_server(void)
{
    struct error why = {0};
    struct made m;

    open_it(&m, "default");
    CHECK_OK(create(&m, "away", 2), &err);
    CHECK(kill(fake_pid, SIGSTOP) == 0);
    CHECK(waitpid(fake_pid, NULL, WUNTRACED) == fake_pid);
    CHECK(provider_collect(&m.provider, 0, m.runtime_dir, &why) < 0);
    CHECK(kill(fake_pid, SIGCONT) == 0);
    CHECK(provider_collect(&m.provider, 1, m.runtime_dir, &why) < 0);
    CHECK(strstr(why.text, "the API server is unreachable") != NULL);
    provider_collect(&m.provider, 0, m.runtime_dir, &why);
    CHECK(!((struct kubevirt *)m.provider.state)->away);
    close_it(&m);
    CHECK(nothing_is_left("away"));
}

static void
test_guests_that_cannot_reach_each_other(void)
{
    struct made m;

    cluster.cut_off = true;
    open_it(&m, "default");
    CHECK(create(&m, "apart", 2) < 0);
    cluster.cut_off = false;
    CHECK(strstr(err.text, "n1 cannot reach") != NULL);
    CHECK(nothing_is_left("apart"));
    close_it(&m);
}

static void
test_claims(void)
{
    const struct object_run run = {"run", "default", ""};
    json_auto_t *none = json_object();
    json_auto_t *params = json_pack("{s:s}", "volume_mode", "Block");

    for (int block = 0; block < 2; block++) {
        CLEANUP(settings_release) struct settings s = {0};
        json_auto_t *claim = NULL;

        CHECK_OK(settings_read(&s, block ? params : none, &err), &err);
        claim = object_claim(&run, "n1", &s);
        CHECK_STR(object_text(claim, "spec/volumeMode"), block ? "Block" : "");
        CHECK_STR(object_text(claim, "spec/resources/requests/storage"),
                  block ? "256Mi" : "1024Mi");
    }
}

/* The figures are those of a real launcher pod. */
static void
test_quotas_count_what_kubevirt_requests(void)
{
    static const char *const cases[][3] = {
        {"limits.memory", "1104689919", "1104689920"},
        {"requests.memory", "495Mi", "496Mi"},
        {"requests.cpu", "106m", "107m"}};
    static const char path[] = "/api/v1/namespaces/default/resourcequotas/team";
    CLEANUP_FREE char *status = xasprintf("%s/status", path);
    struct kubevirt *k;
    struct made m;

    open_it(&m, "default");
    k = m.provider.state;
    k->space = xstrdup("default");
    CHECK_OK(kubevirt_connect(k, &err), &err);
    CHECK_OK(
        kube_apply(k->kube, path,
                   json_pack("{s:s, s:s, s:{s:s}}", "apiVersion", "v1", "kind",
                             "ResourceQuota", "metadata", "name", "team"),
                   NULL, &err),
        &err);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        for (int enough = 0; enough < 2; enough++) {
            json_auto_t *body = json_pack(
                "{s:{s:{s:s}, s:{s:s}}}", "status", "hard", cases[i][0],
                cases[i][1 + enough], "used", cases[i][0], "0");
            const struct kube_call call = {.method = "PATCH",
                                           .path = status,
                                           .type =
                                               "application/merge-patch+json",
                                           .body = body};

            CHECK_OK(kube_call(k->kube, &call, NULL, NULL, &err), &err);
            CHECK_INT(access_check_quota(k, 1, &err), enough ? 0 : -1);
        }
    CHECK_OK(kube_delete(k->kube, path, NULL, &err), &err);
    close_it(&m);
}

static void
make_event(const char *kind, const char *name)
{
    CLEANUP_FREE char *path = object_path(OBJECT_EVENTS, "default", name);

    CHECK_OK(
        kube_apply(cluster.kube, path,
                   json_pack("{s:s, s:s, s:{s:s}, s:{s:s, s:s}}", "apiVersion",
                             "v1", "kind", "Event", "metadata", "name", name,
                             "involvedObject", "kind", kind, "name", name),
                   NULL, &err),
        &err);
}

static void
test_evidence_of_all_pods_and_no_others(void)
{
    int (*const acts[])(struct provider *, unsigned, struct error *) = {
        machine_kill, provider_power_off, machine_migrate};
    CLEANUP(buf_release) struct buf expected = {.max = 1000};
    CLEANUP_FREE char *console_path = xasprintf("%s/console.log", dir);
    CLEANUP_FREE char *events_path = xasprintf("%s/events.json", dir);
    CLEANUP_FREE char *console = NULL;
    json_auto_t *events = NULL, *facts = NULL;
    struct kubevirt *k;
    struct made m;

    open_it(&m, "default");
    k = m.provider.state;
    k->settings.disk = DISK_SHARED;
    CHECK_OK(create(&m, "logs", 1), &err);
    buf_printf(&expected, "console at %s\n", k->nodes[0].address);
    for (size_t i = 0; i < ARRAY_LEN(acts); i++) {
        clock_sleep_ns(clock_monotonic(), NS_PER_S); /* timestamps' unit */
        CHECK_OK(acts[i](&m.provider, 0, &err), &err);
        CHECK_OK(provider_power_on(&m.provider, 0, &err), &err);
        buf_printf(&expected, "console at %s\n", k->nodes[0].address);
    }
    make_event("VirtualMachine", "ordeal-logs-n1");
    make_event("Pod", "virt-launcher-ordeal-logs-n1-fp6d4");
    make_event("VirtualMachine", "ordeal-logs-n10");
    make_event("Pod", "virt-launcher-ordeal-logs-n1-copy-fp6d4");
    CHECK_OK(provider_collect(&m.provider, 0, dir, &err), &err);
    console = file_read(console_path, 1000, NULL, &err);
    CHECK_STR(console, buf_text(&expected));
    events = json_load_file(events_path, 0, NULL);
    CHECK_INT(json_array_size(json_object_get(events, "items")), 2);
    facts = provider_facts(&m.provider);
    CHECK_STR(object_text(facts, "kubevirt"), "v1.8.4-fake");
    close_it(&m);
}

/* ---- machines whose system is not ours ---- */

/* Machines of one cluster are what another finds there. */
static void
test_machines_that_were_there(void)
{
    struct made owner, m;
    CLEANUP_FREE char *key = NULL;
    struct capture capture = {.name_space = "default",
                              .selector = LABEL_RUN "=seven",
                              .user = "root"};

    open_it(&owner, "default");
    CHECK_OK(create(&owner, "seven", 2), &err);
    capture.key = key = xasprintf("%s/key", owner.runtime_dir);
    memset(&m, 0, sizeof(m));
    setenv("KUBECONFIG", kubeconfig, 1);
    CHECK_OK(capture_machines(&capture, &m.params, &err), &err);
    CHECK_INT(json_array_size(json_object_get(m.params, "machines")), 2);
    CHECK_STR(object_text(m.params, "context"), "test");
    CHECK_OK(provider_open(&m.provider, &provider_kubevirt_ops,
                           clock_monotonic(), m.params, &err),
             &err);
    CHECK_OK(m.provider.ops->check_fault(&m.provider, "vm-reset", &err), &err);
    CHECK(m.provider.ops->check_fault(&m.provider, "vm-kill", &err) < 0);
    CHECK(strstr(err.text, "on existing VMs") != NULL);
    CHECK(create(&m, "toomany", 3) < 0);
    CHECK(strstr(err.text, "3 machines are needed") != NULL);
    CHECK_OK(create(&m, "eight", 2), &err);
    CHECK_STR(((struct kubevirt *)m.provider.state)->nodes[1].name,
              "ordeal-seven-n2");
    CHECK(machine_can(&m.provider, MACHINE_PAUSE));
    CHECK(!machine_can(&m.provider, MACHINE_KILL));
    CHECK(!machine_can(&m.provider, MACHINE_CYCLE));
    CHECK(nothing_is_left("eight"));
    /* As if its driver were dead. */
    follow_stop(m.provider.state);
    ((struct kubevirt *)m.provider.state)->created = false;
    CHECK_OK(provider_recover(m.runtime_dir, &err), &err);
    CHECK(!path_exists(m.runtime_dir));
    close_it(&m);
    unsetenv("KUBECONFIG");
    CHECK_INT(count("/apis/kubevirt.io/v1/virtualmachineinstances", "seven"),
              2);
    close_it(&owner);
    CHECK(nothing_is_left("seven"));
    CHECK_STR(complaints(), "0\n");
}

static void
test_cloud_images(void)
{
    json_t *images[] = {
        json_string("quay.io/containerdisks/debian:12"),
        json_pack("{s:{s:s}}", "http", "url", "https://images.example/a.raw")};

    for (size_t i = 0; i < ARRAY_LEN(images); i++) {
        struct made m = {.params = json_pack("{s:s, s:s, s:o}", "kubeconfig",
                                             kubeconfig, "namespace", "default",
                                             "cloud_image", images[i])};

        CHECK_OK(provider_open(&m.provider, &provider_kubevirt_ops,
                               clock_monotonic(), m.params, &err),
                 &err);
        CHECK_OK(create(&m, i == 0 ? "nine" : "ten", 1), &err);
        close_it(&m);
        CHECK(nothing_is_left(i == 0 ? "nine" : "ten"));
    }
    CHECK_STR(complaints(), "0\n");
}

static const char *
check_named(struct made *m, const char *name, struct diagnosis *ret)
{
    for (const struct provider_check *c = m->provider.ops->checks;
         c->name != NULL; c++)
        if (strcmp(c->name, name) == 0)
            c->check(&m->provider, ret);
    return ret->found;
}

static void
test_rights_are_named(void)
{
    struct diagnosis d = {0};
    struct made m;

    open_it(&m, NULL);
    check_named(&m, "api", &d);
    CHECK(d.ok);
    CHECK(strstr(check_named(&m, "rights", &d), "a namespace for each run") !=
          NULL);
    CHECK(d.ok);
    order("deny update virtualmachines/stop\ndeny create namespaces");
    CHECK_STR(check_named(&m, "rights", &d),
              "you may not: update virtualmachines/stop of "
              "subresources.kubevirt.io, create namespaces");
    CHECK(!d.ok);
    order("allow update virtualmachines/stop\nallow create namespaces");
    CHECK_STR(check_named(&m, "faults", &d), "all");
    order("deny create pods/eviction");
    CHECK_STR(check_named(&m, "faults", &d),
              "all but vm-evict (you may not: create pods/eviction)");
    CHECK(d.ok);
    CHECK_OK(m.provider.ops->check_fault(&m.provider, "vm-migrate", &err),
             &err);
    CHECK(m.provider.ops->check_fault(&m.provider, "vm-evict", &err) < 0);
    CHECK(strstr(err.text, "you may not: create pods/eviction;") != NULL);
    order("allow create pods/eviction");
    close_it(&m);
    CHECK_STR(complaints(), "0\n");
}

/* A wait that ignored the signal would end with the cluster's own reason, or
 * with the answer that follows the 503s. A signal cannot be taken back. */
static void
test_a_signal_ends_all_waits_but_the_removal(void)
{
    struct made m;

    open_it(&m, "default");
    CHECK_OK(create(&m, "late", 1), &err);
    CHECK(!machine_is_off(&m.provider, 0));
    CHECK_OK(machine_kill(&m.provider, 0, &err), &err);
    CHECK(machine_is_off(&m.provider, 0));
    order("stuck ordeal-late-n1 ErrorUnschedulable no room");
    signals_catch();
    raise(SIGTERM);
    CHECK(provider_power_on(&m.provider, 0, &err) < 0);
    CHECK(strstr(err.text, "given up") != NULL);
    order("fault 503 1 /stop");
    CHECK(provider_power_off(&m.provider, 0, &err) < 0);
    order("fault 503 3 DELETE");
    CHECK_OK(provider_destroy(&m.provider, &err), &err);
    CHECK(nothing_is_left("late"));
    close_it(&m);
}

int
main(void)
{
    const char *why;

    if (!host_has("sshd login-shell openssl", "all"))
        return tap_done();
    if ((why = guests_begin()) != NULL)
        bail_out(why);
    RUN(test_a_cluster_in_its_own_namespace);
    RUN(test_power_and_pause);
    RUN(test_machines_that_move);
    RUN(test_cables_walls_and_disks);
    RUN(test_recover);
    RUN(test_a_machine_that_cannot_start);
    if (getenv("ORDEAL_NIGHTLY") != NULL) {
        RUN(test_slow_provisioning);
        RUN(test_collection_without_the_api_server);
    }
    RUN(test_guests_that_cannot_reach_each_other);
    RUN(test_claims);
    RUN(test_quotas_count_what_kubevirt_requests);
    RUN(test_evidence_of_all_pods_and_no_others);
    RUN(test_machines_that_were_there);
    RUN(test_cloud_images);
    RUN(test_rights_are_named);
    RUN(test_a_signal_ends_all_waits_but_the_removal);
    guests_end();
    return tap_done();
}
