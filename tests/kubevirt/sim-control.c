/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each round reads all machines, instances and launcher pods, and does the next
 * step of each: a machine gets or loses its instance, an instance its pod, its
 * guest and its status.  Nothing is remembered but the guests themselves, so
 * that a request that failed is made again in the next round.
 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "tests/kubevirt/sim.h"

#define CONTROL_FINALIZER "kubevirt.io/foregroundDeleteVirtualMachine"
#define CONTROL_MACHINE_FINALIZER "kubevirt.io/virtualMachineControllerFinalize"
/* How long the storage class "slow" takes for a volume. */
#define CONTROL_SLOW_S 30
/* A stopped instance is Running for so long, and then Succeeded for as long. */
#define CONTROL_LINGER_NS (2 * NS_PER_S)

static char *
control_path(const json_t *object, const char *plural)
{
    return xasprintf("/apis/kubevirt.io/v1/namespaces/%s/%s/%s",
                     sim_text(object, "metadata.namespace"), plural,
                     sim_text(object, "metadata.name"));
}

static char *
control_pod_path(const struct guest *g)
{
    return xasprintf("/api/v1/namespaces/%s/pods/%s", g->space, g->pod);
}

static bool
control_leaves(const json_t *object)
{
    return sim_at(object, "metadata.deletionTimestamp") != NULL;
}

static bool
control_final(const json_t *instance)
{
    const char *phase = sim_text(instance, "status.phase");

    return strcmp(phase, "Failed") == 0 || strcmp(phase, "Succeeded") == 0;
}

json_t *
control_list(struct sim *s, const char *path)
{
    struct error err;
    json_t *list = NULL;

    if (kube_call(s->kube, &(struct kube_call){.path = path}, &list, NULL,
                  &err) < 0)
        fprintf(stderr, "%s: %s\n", path, err.text);
    return list;
}

static json_t *
control_condition(const char *type, bool state)
{
    return json_pack("{s:s, s:s}", "type", type, "status",
                     state ? "True" : "False");
}

/* Patches a status when it is another one. */
static void
control_tell(struct sim *s, const json_t *object, const char *path,
             json_t *status)
{
    json_t *now = json_copy(sim_at(object, "status"));

    if (now == NULL)
        now = json_object();
    json_object_update(now, status);
    if (json_equal(now, sim_at(object, "status")))
        json_decref(status);
    else
        sim_patch(s, path,
                  json_pack("{s:{s:s}, s:o}", "metadata", "resourceVersion",
                            sim_text(object, "metadata.resourceVersion"),
                            "status", status));
    json_decref(now);
}

/* ---- claims ---- */

/* Plays the provisioner.  Returns whether all claims of an instance are bound.
 */
static bool
control_bind_claims(struct sim *s, const json_t *instance)
{
    const json_t *volume;
    bool bound = true;
    size_t i;

    json_array_foreach (sim_at(instance, "spec.volumes"), i, volume) {
        const char *name = sim_text(volume, "persistentVolumeClaim.claimName");
        CLEANUP_FREE char *path =
            xasprintf("/api/v1/namespaces/%s/persistentvolumeclaims/%s/status",
                      sim_text(instance, "metadata.namespace"), name);
        json_auto_t *claim = *name == '\0' ? NULL : control_list(s, path);
        struct tm made = {0};

        if (claim == NULL ||
            strcmp(sim_text(claim, "status.phase"), "Bound") == 0)
            continue;
        strptime(sim_text(claim, "metadata.creationTimestamp"), "%FT%TZ",
                 &made);
        if (strcmp(sim_text(claim, "spec.storageClassName"), "slow") == 0 &&
            time(NULL) < timegm(&made) + CONTROL_SLOW_S)
            bound = false;
        else
            sim_patch(s, path,
                      json_pack("{s:{s:s}}", "status", "phase", "Bound"));
    }
    return bound;
}

/* ---- machines ---- */

static void
control_make_instance(struct sim *s, const json_t *machine)
{
    CLEANUP_FREE char *path =
        xasprintf("/apis/kubevirt.io/v1/namespaces/%s/virtualmachineinstances",
                  sim_text(machine, "metadata.namespace"));
    const json_t *template = sim_at(machine, "spec.template");
    json_t *owner = json_pack("{s:s, s:s, s:s, s:s, s:b, s:b}", "apiVersion",
                              "kubevirt.io/v1", "kind", "VirtualMachine",
                              "name", sim_text(machine, "metadata.name"), "uid",
                              sim_text(machine, "metadata.uid"), "controller",
                              true, "blockOwnerDeletion", true);
    json_t *metadata = json_pack(
        "{s:s, s:[s], s:[o]}", "name", sim_text(machine, "metadata.name"),
        "finalizers", CONTROL_FINALIZER, "ownerReferences", owner);

    if (sim_at(template, "metadata.labels") != NULL)
        json_object_set(metadata, "labels",
                        sim_at(template, "metadata.labels"));
    sim_create(s, path,
               json_pack("{s:s, s:s, s:o, s:O}", "apiVersion", "kubevirt.io/v1",
                         "kind", "VirtualMachineInstance", "metadata", metadata,
                         "spec", sim_at(template, "spec")),
               NULL);
}

static const char *
control_word(const json_t *instance)
{
    const char *phase = sim_text(instance, "status.phase");
    const json_t *c;
    size_t i;

    if (instance == NULL || control_final(instance))
        return "Stopped";
    if (control_leaves(instance))
        return "Stopping";
    json_array_foreach (sim_at(instance, "status.conditions"), i, c)
        if (strcmp(sim_text(c, "type"), "Paused") == 0)
            return "Paused";
        else if (strcmp(sim_text(c, "type"), "PodScheduled") == 0)
            return "ErrorUnschedulable";
        else if (strcmp(sim_text(c, "reason"), "ImagePullBackOff") == 0)
            return "ImagePullBackOff";
    return strcmp(phase, "Running") == 0 ? "Running" : "Starting";
}

/* The status of a machine, with the requests that are left. */
static void
control_tell_machine(struct sim *s, const json_t *machine,
                     const json_t *instance, json_t *asked)
{
    CLEANUP_FREE char *path = control_path(machine, "virtualmachines");
    CLEANUP_FREE char *status_path = xasprintf("%s/status", path);
    const char *word = control_word(instance);
    bool runs = strcmp(word, "Running") == 0;
    json_t *status =
        json_pack("{s:b, s:b, s:s, s:[o]}", "created", instance != NULL,
                  "ready", runs, "printableStatus", word, "conditions",
                  control_condition("Ready", runs));

    json_array_append(json_object_get(status, "conditions"),
                      json_array_find(sim_at(instance, "status.conditions"),
                                      "type", "Synchronized"));
    if (json_array_size(asked) > 0 ||
        sim_at(machine, "status.stateChangeRequests") != NULL)
        json_object_set(status, "stateChangeRequests", asked);
    control_tell(s, machine, status_path, status);
    if (json_array_size(sim_at(machine, "metadata.finalizers")) == 0)
        sim_patch(s, path,
                  json_pack("{s:{s:[s]}}", "metadata", "finalizers",
                            CONTROL_MACHINE_FINALIZER));
}

/* Of what a machine says of its NICs an instance that runs gets the state. */
static void
control_tell_nic(struct sim *s, const json_t *machine, const json_t *instance,
                 const char *path)
{
    static const char nics[] = "domain.devices.interfaces";
    const json_t *wanted =
        json_array_get(sim_at(sim_at(machine, "spec.template.spec"), nics), 0);
    json_t *now = json_deep_copy(sim_at(sim_at(instance, "spec"), nics));

    if (now != NULL && strcmp(sim_text(wanted, "state"),
                              sim_text(json_array_get(now, 0), "state"))) {
        json_object_set(json_array_get(now, 0), "state",
                        json_object_get(wanted, "state"));
        sim_patch(s, path,
                  json_pack("{s:{s:{s:{s:O}}}}", "spec", "domain", "devices",
                            "interfaces", now));
    }
    json_decref(now);
}

/* What a machine asks for: its runStrategy, and requests to start and stop. */
static void
control_machine(struct sim *s, const json_t *machine, const json_t *instance)
{
    CLEANUP_FREE char *path = control_path(machine, "virtualmachines");
    CLEANUP_FREE char *child = control_path(machine, "virtualmachineinstances");
    const char *strategy = sim_text(machine, "spec.runStrategy");
    json_t *asked = json_copy(sim_at(machine, "status.stateChangeRequests"));
    const json_t *first = json_array_get(asked, 0);
    bool always = strcmp(strategy, "Always") == 0;

    if (control_leaves(machine)) {
        if (instance != NULL)
            sim_delete(s, child);
        else
            sim_patch(s, path,
                      json_pack("{s:{s:n}}", "metadata", "finalizers"));
        json_decref(asked);
        return;
    }
    if (asked == NULL)
        asked = json_array();
    if (strcmp(sim_text(first, "action"), "Stop") == 0) {
        if (strcmp(sim_text(first, "uid"), sim_text(instance, "metadata.uid")))
            json_array_remove(asked, 0);
        else
            sim_delete(s, child);
    } else if (instance != NULL && (strcmp(strategy, "Halted") == 0 ||
                                    (always && control_final(instance)))) {
        sim_delete(s, child);
    } else if (instance == NULL && (first != NULL || always)) {
        control_make_instance(s, machine);
        json_array_clear(asked);
    }
    if (instance != NULL && !control_leaves(instance))
        control_tell_nic(s, machine, instance, child);
    control_tell_machine(s, machine, instance, asked);
    json_decref(asked);
}

/* ---- instances ---- */

/* An object only, for the network is the guest's own. */
void
control_make_pod(struct sim *s, struct guest *g, const json_t *instance)
{
    CLEANUP_FREE char *path = xasprintf("/api/v1/namespaces/%s/pods", g->space);
    CLEANUP_FREE char *status = NULL, *one = NULL;
    json_t *labels = json_deep_copy(sim_at(instance, "metadata.labels"));
    json_t *owner =
        json_pack("{s:s, s:s, s:s, s:s, s:b}", "apiVersion", "kubevirt.io/v1",
                  "kind", "VirtualMachineInstance", "name", g->name, "uid",
                  g->uid, "controller", true);
    json_t *pod;
    char address[INET_ADDRSTRLEN];

    labels = labels == NULL ? json_object() : labels;
    json_object_set_new(labels, "kubevirt.io", json_string("virt-launcher"));
    json_object_set_new(labels, "vm.kubevirt.io/name", json_string(g->name));
    g->number = ++s->pod_count;
    g->address.s_addr = htonl((10u << 24) + (244u << 16) + 256 + s->pod_count);
    inet_ntop(AF_INET, &g->address, address, sizeof(address));
    snprintf(g->pod, sizeof(g->pod), "virt-launcher-%.80s-%u", g->name,
             s->pod_count);
    pod = json_pack(
        "{s:s, s:s, s:{s:s, s:o, s:[o]}, s:{s:o, s:i, s:[{s:s, s:s}]}}",
        "apiVersion", "v1", "kind", "Pod", "metadata", "name", g->pod, "labels",
        labels, "ownerReferences", owner, "spec", "nodeName",
        json_sprintf("node%u", g->host), "terminationGracePeriodSeconds", 30,
        "containers", "name", "compute", "image",
        "registry.example/virt-launcher");
    if (refuse_create_pod(s, path, pod, instance) < 0) {
        g->pod[0] = '\0';
        return;
    }
    one = control_pod_path(g);
    status = xasprintf("%s/status", one);
    sim_patch(s, status,
              json_pack("{s:{s:s, s:s, s:s, s:[{s:s}]}}", "status", "phase",
                        "Running", "hostIP", s->host, "podIP", address,
                        "podIPs", "ip", address));
}

static json_t *
control_interface(const struct guest *g, const json_t *instance)
{
    const json_t *nic =
        json_array_get(sim_at(instance, "spec.domain.devices.interfaces"), 0);
    char address[INET_ADDRSTRLEN];

    inet_ntop(AF_INET, &g->address, address, sizeof(address));
    return json_pack("{s:s, s:s, s:s, s:s, s:[s], s:s}", "name",
                     sim_text(nic, "name"), "mac", sim_text(nic, "macAddress"),
                     "infoSource", "domain", "ipAddress", address,
                     "ipAddresses", address, "linkState",
                     g->unplugged ? "down" : "up");
}

static void
control_tell_running(struct sim *s, const struct guest *g, const char *path,
                     const json_t *instance)
{
    json_t *conditions =
        json_pack("[o, o]", control_condition("Ready", !g->paused),
                  control_condition("LiveMigratable", g->migratable));
    json_t *status =
        json_pack("{s:s, s:o, s:o, s:[o]}", "phase", "Running", "nodeName",
                  json_sprintf("node%u", g->host), "conditions", conditions,
                  "interfaces", control_interface(g, instance));

    if (g->paused)
        json_array_append_new(conditions, control_condition("Paused", true));
    if (!g->migratable)
        json_object_set_new(json_array_get(conditions, 1), "message",
                            json_string("cannot migrate VMI: PVC is not "
                                        "shared, live migration requires that "
                                        "all PVCs must be shared (using "
                                        "ReadWriteMany access mode)"));
    if (g->migration[0] != '\0')
        json_object_set_new(status, "migrationState",
                            json_pack("{s:b, s:s, s:o}", "completed", true,
                                      "migrationUid", g->migration,
                                      "targetNode",
                                      json_sprintf("node%u", g->host)));
    control_tell(s, instance, path, status);
}

/* The state of the only interface, which may change while the guest runs. */
static void
control_plug(struct sim *s, struct guest *g, const json_t *instance)
{
    const json_t *nic =
        json_array_get(sim_at(instance, "spec.domain.devices.interfaces"), 0);
    bool unplugged = strcmp(sim_text(nic, "state"), "down") == 0;
    struct error err;

    if (unplugged == g->unplugged)
        return;
    if (guest_ask(s, g, "set_link",
                  json_pack("{s:s, s:b}", "name", "nic", "up", !unplugged),
                  NULL, &err) < 0)
        fprintf(stderr, "%s: %s\n", g->name, err.text);
    else
        g->unplugged = unplugged;
}

static void
control_end_instance(struct sim *s, const json_t *instance, const char *path)
{
    struct guest *g = sim_guest_of(s, sim_text(instance, "metadata.uid"));

    if (g != NULL) {
        CLEANUP_FREE char *pods =
            xasprintf("/api/v1/namespaces/%s/pods?labelSelector=vm.kubevirt.io/"
                      "name%%3D%s",
                      g->space, g->name);
        int64_t now_ns = clock_now_ns(clock_monotonic());

        guest_kill(g);
        if (now_ns < g->linger_ns)
            return;
        if (!control_final(instance)) {
            if (g->linger_ns != 0)
                control_tell(s, instance, path,
                             json_pack("{s:s}", "phase", "Succeeded"));
            g->linger_ns = now_ns + CONTROL_LINGER_NS;
            return;
        }
        sim_delete(s, pods);
        guest_remove(s, g);
    }
    sim_patch(s, path, json_pack("{s:{s:n}}", "metadata", "finalizers"));
}

static struct guest *
control_new_guest(struct sim *s, const json_t *instance)
{
    struct guest *g = sim_guest_of(s, "");

    assert(g != NULL);
    g->host = 1;
    snprintf(g->uid, sizeof(g->uid), "%s", sim_text(instance, "metadata.uid"));
    snprintf(g->space, sizeof(g->space), "%s",
             sim_text(instance, "metadata.namespace"));
    snprintf(g->name, sizeof(g->name), "%s",
             sim_text(instance, "metadata.name"));
    return g;
}

/* The next step of an instance: Pending, Scheduling, Scheduled, Running. */
static void
control_instance(struct sim *s, const json_t *instance)
{
    CLEANUP_FREE char *path = control_path(instance, "virtualmachineinstances");
    const char *phase = sim_text(instance, "status.phase"), *next = "Pending";
    struct guest *g = sim_guest_of(s, sim_text(instance, "metadata.uid"));
    struct error err;

    if (control_leaves(instance)) {
        control_end_instance(s, instance, path);
        return;
    }
    if (control_final(instance))
        return;
    if (g == NULL)
        g = control_new_guest(s, instance);
    if (strcmp(phase, "Running") == 0 && guest_runs(g)) {
        guest_release_boot(s, g);
        control_plug(s, g, instance);
        control_tell_running(s, g, path, instance);
        return;
    }
    if (strcmp(phase, "Scheduling") == 0 && !control_bind_claims(s, instance)) {
        control_tell(s, instance, path,
                     json_pack("{s:[o]}", "conditions",
                               control_condition("PodScheduled", false)));
        return;
    }
    if (strcmp(phase, "Scheduling") == 0 && refuse_image(s, g, instance))
        return;
    if (strcmp(phase, "Pending") == 0) {
        if (g->pod[0] == '\0')
            control_make_pod(s, g, instance);
        if (g->pod[0] != '\0')
            next = "Scheduling";
    } else if (strcmp(phase, "Scheduling") == 0 && g->pod[0] != '\0') {
        next = "Scheduled";
        if (g->pid == 0 && guest_start(s, g, instance, NULL, &err) < 0) {
            fprintf(stderr, "%s: %s\n", g->name, err.text);
            next = "Failed";
        }
    } else if (strcmp(phase, "Scheduled") == 0 && guest_runs(g)) {
        control_tell_running(s, g, path, instance);
        return;
    } else if (*phase != '\0') {
        next = "Failed";
    }
    control_tell(s, instance, path, json_pack("{s:s}", "phase", next));
}

/* A guest ends with its pod; there is no kubelet, so pods end here too. */
static void
control_pods(struct sim *s, const json_t *pods)
{
    const json_t *pod;
    size_t i;

    for (struct guest *g = s->guests; g < s->guests + SIM_GUESTS_MAX; g++) {
        bool there = false;

        if (g->pid == 0)
            continue;
        json_array_foreach (json_object_get(pods, "items"), i, pod)
            there =
                there || (strcmp(sim_text(pod, "metadata.name"), g->pod) == 0 &&
                          !control_leaves(pod));
        if (!there)
            guest_kill(g);
    }
    json_array_foreach (json_object_get(pods, "items"), i, pod)
        if (control_leaves(pod)) {
            CLEANUP_FREE char *path =
                xasprintf("/api/v1/namespaces/%s/pods/%s",
                          sim_text(pod, "metadata.namespace"),
                          sim_text(pod, "metadata.name"));

            sim_delete(s, path);
        }
}

void
control_round(struct sim *s)
{
    json_t *pods = control_list(
        s, "/api/v1/pods?labelSelector=kubevirt.io%3Dvirt-launcher");
    json_t *machines = control_list(s, "/apis/kubevirt.io/v1/virtualmachines");
    json_t *instances =
        control_list(s, "/apis/kubevirt.io/v1/virtualmachineinstances");
    json_t *migrations = control_list(
        s, "/apis/kubevirt.io/v1/virtualmachineinstancemigrations");
    const json_t *one, *other;
    size_t i, j;

    if (pods == NULL || machines == NULL || instances == NULL ||
        migrations == NULL)
        goto out;
    pthread_mutex_lock(&s->lock);
    control_pods(s, pods);
    json_array_foreach (json_object_get(machines, "items"), i, one) {
        const json_t *own = NULL;

        json_array_foreach (json_object_get(instances, "items"), j, other)
            if (strcmp(sim_text(other, "metadata.name"),
                       sim_text(one, "metadata.name")) == 0 &&
                strcmp(sim_text(other, "metadata.namespace"),
                       sim_text(one, "metadata.namespace")) == 0)
                own = other;
        control_machine(s, one, own);
    }
    json_array_foreach (json_object_get(instances, "items"), i, one)
        control_instance(s, one);
    json_array_foreach (json_object_get(migrations, "items"), i, one)
        move_step(s, one, instances);
    policy_round(s, pods);
    service_round(s);
    pthread_mutex_unlock(&s->lock);
out:
    json_decref(migrations);
    json_decref(pods);
    json_decref(machines);
    json_decref(instances);
}
