/* SPDX-License-Identifier: Apache-2.0 */
/* When all nodes move at once, none can reach a peer at an address that it has
 * stored. The rows of the class leave this out, because the restart also cures
 * a daemon that resolves its peers only once. */
#include "config.h"

#include "harness/run/directed/steps.h"

static bool
moved_cluster_plan(struct directed_plan *p)
{
    return directed_append(
        p, "address-change",
        json_pack("{s:s, s:s}", "target", "all", "duration", "1s"));
}

const struct directed_trial directed_moved_cluster = {
    .name = "moved-cluster",
    .description = "all nodes come back at new addresses",
    .kind = "address-change",
    .plan = moved_cluster_plan,
};
