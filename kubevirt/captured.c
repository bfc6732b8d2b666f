/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster of machines that were there before ('ordeal kubevirt capture').
 * They are used as long as the run lasts, and left as they were: nothing of
 * theirs in the cluster is made, changed or deleted.
 *
 * Failure modes: a machine that does not run, or is used by another run, is
 * named before any is touched, or makes the others free again.  After a killed
 * driver recover does; a machine that was deleted meanwhile needs nothing.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "kubevirt/kubevirt.h"

#define CAPTURED_SSH_NS (300 * NS_PER_S) /* guests may be emulated */

static int
captured_look(struct kubevirt *k, unsigned node, struct error *err)
{
    json_t *instance = instances_get(k, node, err);
    int rc = 0;

    if (instance == NULL)
        return -1;
    if (instances_serves(instance))
        instances_note_address(k, node, instances_address(instance));
    else
        rc = error_set(err, ERROR_ENVIRONMENT,
                       "the machine '%s' in namespace '%s' does not run%s%s",
                       k->nodes[node].name, k->space,
                       json_is_null(instance) ? "" : ": ",
                       object_text(instance, "status/phase"));
    json_decref(instance);
    return rc;
}

int
captured_make(struct kubevirt *k, const struct cluster_spec *spec,
              struct error *err)
{
    struct clock *clock = k->provider->clock;
    size_t there = json_array_size(k->settings.machines);

    if (there < spec->node_count)
        return error_set(err, ERROR_CONFIG,
                         "%u machines are needed, and 'machines' has %zu",
                         spec->node_count, there);
    if (kubevirt_make_key(k, err) < 0)
        return -1;
    for (unsigned i = 0; i < spec->node_count; i++)
        kubevirt_describe_node(
            k, i,
            object_text(json_array_get(k->settings.machines, i), "host_key"));
    if (kubevirt_write_down(k, err) < 0)
        return -1;
    for (unsigned i = 0; i < spec->node_count; i++)
        if (captured_look(k, i, err) < 0)
            return -1;
    for (unsigned i = 0; i < spec->node_count; i++)
        if (adopt_node(k, i, err) < 0 ||
            kubevirt_wait_ssh(k, i, clock_now_ns(clock) + CAPTURED_SSH_NS,
                              spec->given_up, err) < 0)
            return -1;
    return wire_join(k, (1u << spec->node_count) - 1,
                     clock_now_ns(clock) + CAPTURED_SSH_NS, err);
}

/* One that is only off still has on its disk what was put there. */
static int
captured_release_node(struct kubevirt *k, unsigned node, struct error *err)
{
    CLEANUP_FREE char *path =
        object_path(OBJECT_MACHINES, k->space, k->nodes[node].name);
    const struct kube_call call = {.path = path};
    enum kube_reason reason = KUBE_OTHER;
    json_t *instance = instances_get(k, node, err);
    bool off = instance != NULL && instances_is_final(instance);

    json_decref(instance);
    if (instance == NULL)
        return -1;
    if (!off)
        return instances_wake(k->provider, node, err) < 0
                   ? -1
                   : adopt_release(k, node, err);
    if (kube_call(k->kube, &call, NULL, &reason, err) < 0)
        return reason == KUBE_NOT_FOUND ? 0 : -1;
    return error_set(err, ERROR_ENVIRONMENT,
                     "the machine '%s' is off: start it, so that what is left "
                     "there can be removed",
                     k->nodes[node].name);
}

int
captured_release(struct kubevirt *k, struct error *err)
{
    int rc = 0;

    for (unsigned i = 0; i < k->cluster->node_count; i++) {
        struct error one = {0};

        if ((k->created && !k->nodes[i].adopted) ||
            captured_release_node(k, i, &one) == 0)
            continue;
        if (rc == 0)
            *err = one;
        rc = -1;
    }
    return rc;
}

int
captured_recover(const char *runtime_dir, struct error *err)
{
    struct provider p;
    int rc;

    if (provider_attach(&p, runtime_dir, clock_monotonic(), err) < 0)
        return -1;
    rc = captured_release(p.state, err);
    provider_close(&p);
    return rc;
}
