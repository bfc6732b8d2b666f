/* SPDX-License-Identifier: Apache-2.0 */
/* The maintenance that etcd's operations guide describes. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/rng.h"
#include "systems/etcd/etcd.h"

#define ETCD_ACTION_NS (10 * NS_PER_S)

const char etcd_actions[] = "{\"compact\": {},"
                            " \"defragment\": {},"
                            " \"move-leader\": {\"target\": \"primary\"}}";

static json_t *
etcd_action_post(const struct system_node *n, const char *path,
                 const char *body, struct error *err)
{
    json_t *json =
        etcd_ask(n->cluster, n->index, path, body, ETCD_ACTION_NS, err);

    if (json == NULL)
        error_set(err, ERROR_ENVIRONMENT, "%s refused '%s'",
                  n->cluster->nodes[n->index].name, path);
    return json;
}

/* Returns the id of a member other than the one that answered, or "". */
static const char *
etcd_other_member(const json_t *list)
{
    const json_t *members = json_object_get(list, "members");
    const char *self =
        json_get_text(json_object_get(list, "header"), "member_id");
    size_t count = json_array_size(members), first = rng_fresh_seed() >> 32;

    for (size_t i = 0; i < count; i++) {
        const json_t *member = json_array_get(members, (first + i) % count);

        if (!json_get_is(member, "ID", self))
            return json_get_text(member, "ID");
    }
    return "";
}

int
etcd_act(const struct system_node *n, const char *name, struct error *err)
{
    const char *path = "/v3/maintenance/defragment";
    CLEANUP_FREE char *body = NULL;
    json_auto_t *asked = NULL, *done = NULL;

    if (strcmp(name, "compact") == 0) {
        asked = etcd_action_post(n, "/v3/maintenance/status", "{}", err);
        path = "/v3/kv/compaction";
        body = xasprintf(
            "{\"revision\":\"%" PRIu64 "\",\"physical\":true}",
            etcd_number(json_object_get(asked, "header"), "revision"));
    } else if (strcmp(name, "move-leader") == 0) {
        asked = etcd_action_post(n, "/v3/cluster/member/list", "{}", err);
        path = "/v3/maintenance/transfer-leadership";
        body = xasprintf("{\"targetID\":\"%s\"}", etcd_other_member(asked));
    }
    if (body != NULL && asked == NULL)
        return -1;
    done = etcd_action_post(n, path, body == NULL ? "{}" : body, err);
    return done == NULL ? -1 : 0;
}
