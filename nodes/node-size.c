/* SPDX-License-Identifier: Apache-2.0 */
/* How large a node is: the parameters that every provider takes. */
#include "config.h"

#include "base/keys/keys.h"
#include "nodes/provider.h"

int
provider_node_size(const json_t *params, struct node_size *ret,
                   struct error *err)
{
    static const char *const keys[] = {NODE_SIZE_KEYS};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (keys_check_one(params, AT_TOP, keys[i], err) < 0)
            return -1;
    *ret = (struct node_size){
        .memory_mib = (unsigned)keys_whole(params, AT_TOP, "memory_mib"),
        .vcpus = (unsigned)keys_whole(params, AT_TOP, "vcpus"),
        .data_disk_mib = (unsigned)keys_whole(params, AT_TOP, "data_disk_mib")};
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
