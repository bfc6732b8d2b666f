/* SPDX-License-Identifier: Apache-2.0 */
/* The quotas are the real API server's. Events have a kubelet's words. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "tests/kubevirt/sim.h"

#define REFUSE_OVERHEAD_MIB 268

/* Without a reason, it removes the condition. */
static void
refuse_set_condition(struct sim *s, const json_t *instance, const char *reason,
                     const char *message)
{
    CLEANUP_FREE char *path = xasprintf(
        "/apis/kubevirt.io/v1/namespaces/%s/virtualmachineinstances/%s",
        sim_text(instance, "metadata.namespace"),
        sim_text(instance, "metadata.name"));
    const json_t *old = json_array_find(sim_at(instance, "status.conditions"),
                                        "type", "Synchronized");

    if (strcmp(sim_text(old, "reason"), reason ?: "") != 0)
        sim_patch(s, path,
                  json_pack("{s:{s:[o*]}}", "status", "conditions",
                            json_pack("{s:s, s:s, s:s, s:s}", "type",
                                      "Synchronized", "status", "False",
                                      "reason", reason, "message", message)));
}

int
refuse_create_pod(struct sim *s, const char *path, json_t *pod,
                  const json_t *instance)
{
    long mib =
        strtol(sim_text(instance, "spec.domain.memory.guest"), NULL, 10) +
        REFUSE_OVERHEAD_MIB;
    struct error err = {0};
    int status;

    json_object_set_new(
        json_array_get(sim_at(pod, "spec.containers"), 0), "resources",
        json_pack("{s:{s:s, s:o}, s:{s:o}}", "requests", "cpu", "100m",
                  "memory", json_sprintf("%ldMi", mib), "limits", "memory",
                  json_sprintf("%ldMi", 2 * mib)));
    status = kube_call(
        s->kube,
        &(struct kube_call){.method = "POST", .path = path, .body = pod}, NULL,
        NULL, &err);
    json_decref(pod);
    refuse_set_condition(s, instance, status < 0 ? "FailedCreate" : NULL,
                         err.text);
    return status;
}

/* Takes 'message'. */
static void
refuse_warn(struct sim *s, const struct guest *g, unsigned second,
            json_t *message)
{
    CLEANUP_FREE char *path =
        xasprintf("/api/v1/namespaces/%s/events", g->space);
    char time[21];

    clock_format_utc(clock_wall_ns() + second * NS_PER_S, time);
    sim_create(s, path,
               json_pack("{s:{s:o}, s:{s:s, s:s, s:s}, s:s, s:s, s:s, s:o}",
                         "metadata", "name",
                         json_sprintf("%s.%u", g->pod, second),
                         "involvedObject", "kind", "Pod", "namespace", g->space,
                         "name", g->pod, "type", "Warning", "reason", "Failed",
                         "lastTimestamp", time, "message", message),
               NULL);
}

bool
refuse_image(struct sim *s, const struct guest *g, const json_t *instance)
{
    const char *image = sim_text(
        json_array_find(sim_at(instance, "spec.volumes"), "name", "root"),
        "containerDisk.image");
    CLEANUP_FREE char *path = xasprintf("%s/images", s->dir);
    CLEANUP_FREE char *line = xasprintf("%s\n", image);
    CLEANUP_FREE char *known =
        file_read(path, 1 << 20, NULL, &(struct error){0});

    if (known == NULL || strstr(known, line) != NULL)
        return false;
    if (json_array_find(sim_at(instance, "status.conditions"), "reason",
                        "ImagePullBackOff") != NULL)
        return true;
    refuse_warn(s, g, 0,
                json_sprintf("Failed to pull image \"%s\": rpc error: code = "
                             "NotFound desc = failed to pull and unpack image "
                             "\"%s\": failed to resolve reference \"%s\": %s: "
                             "not found",
                             image, image, image, image));
    refuse_warn(s, g, 1, json_string("Error: ErrImagePull"));
    refuse_warn(s, g, 2, json_string("Error: ImagePullBackOff"));
    refuse_set_condition(s, instance, "ImagePullBackOff", "");
    return true;
}
