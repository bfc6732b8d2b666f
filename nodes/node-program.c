/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/self.h"
#include "nodes/provider.h"
#include "vm-images/architecture.h"

char *
provider_node_program(const struct provider_ops *ops, const char *name)
{
    struct error ignored;
    const struct architecture *a = (ops->traits & NODE_KERNEL) == 0
                                       ? NULL
                                       : architecture_of_guests(&ignored);

    return a == NULL || architecture_is_host(a) ? self_find_program(name)
                                                : architecture_program(a, name);
}
