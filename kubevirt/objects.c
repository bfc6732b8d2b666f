/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The machine is the one of vm-images/README.md: kernel and initrd from the
 * container image, disks told apart by their serials, one NIC behind KubeVirt's
 * masquerade.
 */
#include "config.h"

#include <openssl/evp.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "kubevirt/objects.h"
#include "nodes/guest-files.h"

static json_t *
object_metadata(const struct object_run *r, const char *name)
{
    json_t *m =
        json_pack("{s:s, s:{s:s}}", "name", name, "labels", LABEL_RUN, r->id);

    if (r->anchor_uid[0] != '\0')
        json_object_set_new(m, "ownerReferences",
                            json_pack("[{s:s, s:s, s:o, s:s}]", "apiVersion",
                                      "v1", "kind", "ConfigMap", "name",
                                      json_sprintf("ordeal-%s", r->id), "uid",
                                      r->anchor_uid));
    return m;
}

json_t *
object_namespace(const struct object_run *r)
{
    return json_pack("{s:s, s:s, s:{s:s, s:{s:s}}}", "apiVersion", "v1", "kind",
                     "Namespace", "metadata", "name", r->space, "labels",
                     LABEL_RUN, r->id);
}

json_t *
object_anchor(const struct object_run *r)
{
    CLEANUP_FREE char *name = xasprintf("ordeal-%s", r->id);

    return json_pack("{s:s, s:s, s:o}", "apiVersion", "v1", "kind", "ConfigMap",
                     "metadata", object_metadata(r, name));
}

json_t *
object_secret(const struct object_run *r, const char *name, const char *file,
              const void *content, size_t len)
{
    CLEANUP_FREE char *text = xcalloc(1, len / 3 * 4 + 5);
    json_t *object;

    EVP_EncodeBlock((unsigned char *)text, content, (int)len);
    object = json_pack("{s:s, s:s, s:o, s:{s:s}}", "apiVersion", "v1", "kind",
                       "Secret", "metadata", object_metadata(r, name), "data",
                       file, text);
    explicit_bzero(text, strlen(text));
    return object;
}

/* KubeVirt makes the disk's file only if 90 % of the request is free.  A file
 * system's own metadata takes more than the rest of a small volume. */
#define OBJECT_CLAIM_MIB_MIN 1024

unsigned
object_claim_mib(const struct settings *s)
{
    return s->block || s->size.data_disk_mib > OBJECT_CLAIM_MIB_MIN
               ? s->size.data_disk_mib
               : OBJECT_CLAIM_MIB_MIN;
}

json_t *
object_claim(const struct object_run *r, const char *name,
             const struct settings *s)
{
    json_t *spec = json_pack(
        "{s:[s], s:{s:{s:o}}}", "accessModes",
        s->disk == DISK_SHARED ? "ReadWriteMany" : "ReadWriteOnce", "resources",
        "requests", "storage", json_sprintf("%uMi", object_claim_mib(s)));

    if (s->block)
        json_object_set_new(spec, "volumeMode", json_string("Block"));
    if (s->storage_class != NULL)
        json_object_set_new(spec, "storageClassName",
                            json_string(s->storage_class));
    return json_pack("{s:s, s:s, s:o, s:o}", "apiVersion", "v1", "kind",
                     "PersistentVolumeClaim", "metadata",
                     object_metadata(r, name), "spec", spec);
}

/* ---- the machine ---- */

static json_t *
object_disk(const char *name)
{
    return json_pack("{s:s, s:o, s:{s:s}}", "name", name, "serial",
                     json_sprintf("ordeal-%s", name), "disk", "bus", "virtio");
}

/* Kernel and initrd of the guest's own image. */
static json_t *
object_boot(unsigned index, const char *image, const char *console)
{
    return json_pack("{s:{s:{s:s, s:s, s:s}, s:o}}", "kernelBoot", "container",
                     "image", image, "kernelPath", "/boot/vmlinuz",
                     "initrdPath", "/boot/initrd", "kernelArgs",
                     /* The kernel's words are on the screen, too. */
                     json_sprintf("console=tty0 console=%s quiet panic=-1 "
                                  "no_timer_check cryptomgr.notests "
                                  "mitigations=off ordeal.node=n%u",
                                  console, index + 1));
}

static json_t *
object_domain(unsigned index, const char *image, const struct settings *s)
{
    char mac[GUEST_MAC_TEXT_SIZE];
    json_t *devices;

    guest_mac_text(false, index, mac);
    devices = json_pack("{s:[o, o, o], s:[{s:s, s:{}, s:s, s:s}], s:{}, s:b}",
                        "disks", object_disk("root"), object_disk("config"),
                        object_disk("data"), "interfaces", "name", "default",
                        "masquerade", "macAddress", mac, "model", "virtio",
                        "rng", "logSerialConsole", true);
    return json_pack(
        "{s:{s:i}, s:{s:o}, s:o, s:o*}", "cpu", "cores", (int)s->size.vcpus,
        "memory", "guest", json_sprintf("%uMi", s->size.memory_mib), "devices",
        devices, "firmware",
        s->cloud != NULL ? NULL
                         : object_boot(index, image, s->architecture->console));
}

static json_t *
object_volumes(const char *name, const char *image, const struct settings *s)
{
    json_t *data =
        s->disk == DISK_SCRATCH
            ? json_pack("{s:s, s:{s:o}}", "name", "data", "emptyDisk",
                        "capacity", json_sprintf("%uMi", s->size.data_disk_mib))
            : json_pack("{s:s, s:{s:s}}", "name", "data",
                        "persistentVolumeClaim", "claimName", name);

    if (s->cloud == NULL)
        return json_pack("[{s:s, s:{s:s}}, {s:s, s:{s:s}}, o]", "name", "root",
                         "containerDisk", "image", image, "name", "config",
                         "secret", "secretName", name, data);
    return json_pack(
        "[{s:s, s:o}, {s:s, s:{s:{s:s}}}, o]", "name", "root",
        json_is_string(s->cloud) ? "containerDisk" : "dataVolume",
        json_is_string(s->cloud)
            ? json_pack("{s:O}", "image", s->cloud)
            : json_pack("{s:o}", "name", json_sprintf("%s-root", name)),
        "name", "config", "cloudInitNoCloud", "secretRef", "name", name, data);
}

/* The root disk of a cloud image that CDI imports; it goes with the machine. */
static json_t *
object_root_volumes(const char *name, const struct settings *s)
{
    json_t *storage =
        json_pack("{s:{s:{s:o}}}", "resources", "requests", "storage",
                  json_sprintf("%uMi", s->root_disk_mib));

    if (s->storage_class != NULL)
        json_object_set_new(storage, "storageClassName",
                            json_string(s->storage_class));
    return json_pack("[{s:{s:o}, s:{s:O, s:o}}]", "metadata", "name",
                     json_sprintf("%s-root", name), "spec", "source", s->cloud,
                     "storage", storage);
}

/* Nodes of a run on hosts of their own, where there are enough. */
static json_t *
object_affinity(const struct object_run *r)
{
    json_t *term =
        json_pack("{s:{s:{s:s}}, s:s}", "labelSelector", "matchLabels",
                  LABEL_RUN, r->id, "topologyKey", "kubernetes.io/hostname");

    return json_pack("{s:{s:[{s:i, s:o}]}}", "podAntiAffinity",
                     "preferredDuringSchedulingIgnoredDuringExecution",
                     "weight", 100, "podAffinityTerm", term);
}

json_t *
object_machine(const struct object_run *r, const char *name, unsigned index,
               const char *image, const struct settings *s)
{
    json_t *labels = json_pack("{s:s, s:o}", LABEL_RUN, r->id, LABEL_NODE,
                               json_sprintf("n%u", index + 1));
    json_t *metadata = object_metadata(r, name);
    json_t *spec = json_pack("{s:i, s:o, s:o, s:[{s:s, s:{}}], s:o}",
                             "terminationGracePeriodSeconds", 0, "domain",
                             object_domain(index, image, s), "affinity",
                             object_affinity(r), "networks", "name", "default",
                             "pod", "volumes", object_volumes(name, image, s));

    /* What an eviction does shall not depend on the cluster's settings. */
    json_object_set_new(
        spec, "evictionStrategy",
        json_string(s->disk == DISK_SHARED ? "LiveMigrateIfPossible" : "None"));
    json_object_set(spec, "nodeSelector", s->node_selector);
    json_object_set(spec, "tolerations", s->tolerations);
    json_object_update_missing(labels, s->labels);
    json_object_set(metadata, "labels", labels);
    spec = json_pack("{s:s, s:{s:{s:o}, s:o}}", "runStrategy", "Manual",
                     "template", "metadata", "labels", labels, "spec", spec);
    if (json_is_object(s->cloud))
        json_object_set_new(spec, "dataVolumeTemplates",
                            object_root_volumes(name, s));
    return json_pack("{s:s, s:s, s:o, s:o}", "apiVersion", "kubevirt.io/v1",
                     "kind", "VirtualMachine", "metadata", metadata, "spec",
                     spec);
}

/* ---- the network ---- */

json_t *
object_service(const struct object_run *r, const char *name, unsigned index,
               const uint16_t *ports, unsigned count, bool balanced)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < count; i++)
        json_array_append_new(list,
                              json_pack("{s:o, s:s, s:i}", "name",
                                        json_sprintf("p%u", ports[i]),
                                        "protocol", "TCP", "port", ports[i]));
    return json_pack(
        "{s:s, s:s, s:o, s:{s:s, s:{s:s, s:o}, s:o}}", "apiVersion", "v1",
        "kind", "Service", "metadata", object_metadata(r, name), "spec", "type",
        balanced ? "LoadBalancer" : "NodePort", "selector", LABEL_RUN, r->id,
        LABEL_NODE, json_sprintf("n%u", index + 1), "ports", list);
}

/* SSH and clients come over TCP, from whoever carries them: that stays open. */
json_t *
object_policy(const struct object_run *r, const char *name, unsigned index,
              uint32_t peers)
{
    json_t *names = json_array(), *from;

    for (unsigned i = 0; i < 32; i++)
        if (peers >> i & 1)
            json_array_append_new(names, json_sprintf("n%u", i + 1));
    from = json_pack("{s:{s:s}, s:[{s:s, s:s, s:o}]}", "matchLabels", LABEL_RUN,
                     r->id, "matchExpressions", "key", LABEL_NODE, "operator",
                     "In", "values", names);
    return json_pack(
        "{s:s, s:s, s:o, s:{s:{s:{s:s, s:o}}, s:[s], s:[{s:[{s:s}]}, "
        "{s:[{s:o}], s:[{s:s, s:i}]}]}}",
        "apiVersion", "networking.k8s.io/v1", "kind", "NetworkPolicy",
        "metadata", object_metadata(r, name), "spec", "podSelector",
        "matchLabels", LABEL_RUN, r->id, LABEL_NODE,
        json_sprintf("n%u", index + 1), "policyTypes", "Ingress", "ingress",
        "ports", "protocol", "TCP", "from", "podSelector", from, "ports",
        "protocol", "UDP", "port", OBJECT_WIRE_PORT);
}

/* ---- places ---- */

char *
object_path(enum object_kind kind, const char *space, const char *name)
{
    static const struct {
        const char *group, *plural;
    } kinds[] = {
        [OBJECT_CONFIGMAPS] = {"/api/v1", "configmaps"},
        [OBJECT_SECRETS] = {"/api/v1", "secrets"},
        [OBJECT_CLAIMS] = {"/api/v1", "persistentvolumeclaims"},
        [OBJECT_PODS] = {"/api/v1", "pods"},
        [OBJECT_EVENTS] = {"/api/v1", "events"},
        [OBJECT_MACHINES] = {"/apis/kubevirt.io/v1", "virtualmachines"},
        [OBJECT_INSTANCES] = {"/apis/kubevirt.io/v1",
                              "virtualmachineinstances"},
        [OBJECT_SERVICES] = {"/api/v1", "services"},
        [OBJECT_POLICIES] = {"/apis/networking.k8s.io/v1", "networkpolicies"},
    };

    if (kind == OBJECT_NAMESPACES)
        return xasprintf("/api/v1/namespaces/%s", space);
    return xasprintf("%s/namespaces/%s/%s%s%s", kinds[kind].group, space,
                     kinds[kind].plural, name == NULL ? "" : "/",
                     name == NULL ? "" : name);
}

char *
object_action(bool instance, const char *space, const char *name,
              const char *action)
{
    return xasprintf("/apis/subresources.kubevirt.io/v1/namespaces/%s/"
                     "virtualmachine%s/%s/%s",
                     space, instance ? "instances" : "s", name, action);
}

/* ---- reading ---- */

const char *
object_text(const json_t *object, const char *path)
{
    const char *text;

    for (const char *end; *path != '\0'; path = end + (*end == '/')) {
        end = strchrnul(path, '/');
        object = json_object_getn(object, path, (size_t)(end - path));
    }
    text = json_string_value(object);
    return text == NULL ? "" : text;
}

bool
object_condition(const json_t *object, const char *type)
{
    const json_t *all = json_get_path(object, "status", "conditions");

    return json_get_is(json_array_find(all, "type", type), "status", "True");
}
