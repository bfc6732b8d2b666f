/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With 'cordon: true' a host takes no new pods from the eviction of a machine
 * on, as when it is drained, until that machine is healed.
 *
 * Failure modes: a host that others have closed already stays theirs.  By the
 * run's label on it every later process opens what a dead driver closed.
 */
#include "config.h"

#include "base/arena.h"
#include "base/json-get.h"
#include "kubevirt/kubevirt.h"

#define CORDON_HOSTS "/api/v1/nodes"

/* Merges, so that nothing else of the host changes. */
static int
cordon_patch(struct kube *kube, const char *host, json_t *run, bool closed,
             struct error *err)
{
    CLEANUP_FREE char *path = xasprintf(CORDON_HOSTS "/%s", host);
    json_auto_t *patch = json_pack(
        "{s:{s:{s:o}}, s:{s:o}}", "metadata", "labels", LABEL_RUN, run, "spec",
        "unschedulable", closed ? json_true() : json_null());
    const struct kube_call call = {.method = "PATCH",
                                   .path = path,
                                   .type = "application/merge-patch+json",
                                   .body = patch};

    return kube_call(kube, &call, NULL, NULL, err);
}

int
cordon_close(struct kubevirt *k, unsigned node, struct error *err)
{
    json_auto_t *instance = instances_get(k, node, err), *host = NULL;
    const char *name = object_text(instance, "status/nodeName");
    CLEANUP_FREE char *path = xasprintf(CORDON_HOSTS "/%s", name);
    const struct kube_call call = {.path = path};

    if (instance == NULL || kube_call(k->kube, &call, &host, NULL, err) < 0)
        return -1;
    if (json_get_bool(json_object_get(host, "spec"), "unschedulable"))
        return 0;
    return cordon_patch(k->kube, name, json_string(k->cluster->run_id), true,
                        err);
}

int
cordon_open(struct kube *kube, const char *run, struct error *err)
{
    CLEANUP_FREE char *path =
        xasprintf(CORDON_HOSTS "?labelSelector=" LABEL_RUN "%%3D%s", run);
    const struct kube_call call = {.path = path};
    json_auto_t *list = NULL;
    const json_t *host;
    size_t i;

    if (kube_call(kube, &call, &list, NULL, err) < 0)
        return -1;
    json_array_foreach (json_object_get(list, "items"), i, host)
        if (cordon_patch(kube, object_text(host, "metadata/name"), json_null(),
                         false, err) < 0)
            return -1;
    return 0;
}
