/* SPDX-License-Identifier: Apache-2.0 */
/* How large a node is: the parameters that every provider takes. */
#include "config.h"

#include "base/params.h"
#include "harness/nodes/provider/provider.h"

int
provider_node_size(const json_t *params, struct node_size *ret,
                   struct error *err)
{
    struct node_size size = {
        .memory_mib = 192, .vcpus = 1, .data_disk_mib = 256};

    if (params_whole(params, "memory_mib", 64, 65536, &size.memory_mib, err) <
            0 ||
        params_whole(params, "vcpus", 1, 64, &size.vcpus, err) < 0 ||
        params_whole(params, "data_disk_mib", 16, 65536, &size.data_disk_mib,
                     err) < 0)
        return -1;
    *ret = size;
    return 0;
}

void
provider_enlarge_nodes(json_t *params, const struct node_size *least)
{
    struct node_size size;
    struct error later = {0};

    if (provider_node_size(params, &size, &later) < 0)
        return;
    if (size.memory_mib < least->memory_mib)
        json_object_set_new(params, "memory_mib",
                            json_integer(least->memory_mib));
    if (size.vcpus < least->vcpus)
        json_object_set_new(params, "vcpus", json_integer(least->vcpus));
    if (size.data_disk_mib < least->data_disk_mib)
        json_object_set_new(params, "data_disk_mib",
                            json_integer(least->data_disk_mib));
}
