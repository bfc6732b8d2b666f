/* SPDX-License-Identifier: Apache-2.0 */
/* Members of the cluster come and go, by etcd's own requests. */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "systems/etcd/etcd.h"

#define ETCD_MEMBER_ASK_NS (3 * NS_PER_S)

/* A member that was added has no name before its first start: its address tells
 * which it is. */
static int
etcd_member_find(const struct system_node *asked, unsigned member,
                 char ret_id[static 24], struct error *err)
{
    const struct cluster *c = asked->cluster;
    json_auto_t *json = etcd_ask(c, asked->index, "/v3/cluster/member/list",
                                 "{}", ETCD_MEMBER_ASK_NS, err);
    CLEANUP_FREE char *url = etcd_peer_url(&c->nodes[member]);
    size_t i;
    json_t *one;

    if (!json_is_array(json_object_get(json, "members")))
        return error_set(err, ERROR_ENVIRONMENT,
                         "%s does not tell the members of the cluster",
                         c->nodes[asked->index].name);
    ret_id[0] = '\0';
    json_array_foreach (json_object_get(json, "members"), i, one) {
        const char *theirs = json_string_value(
            json_array_get(json_object_get(one, "peerURLs"), 0));

        if (theirs != NULL && strcmp(theirs, url) == 0)
            snprintf(ret_id, 24, "%" PRIu64, etcd_number(one, "ID"));
    }
    return 0;
}

static int
etcd_member_look(const struct system_node *asked, unsigned member, bool *ret,
                 struct error *err)
{
    char id[24];

    if (etcd_member_find(asked, member, id, err) < 0)
        return -1;
    *ret = id[0] != '\0';
    return 0;
}

static int
etcd_member_order(const struct system_node *asked, const char *path,
                  json_t *order, struct error *err)
{
    const struct cluster *c = asked->cluster;
    CLEANUP_FREE char *body = json_dumps(order, JSON_COMPACT);
    json_auto_t *answer =
        etcd_ask(c, asked->index, path, body, ETCD_MEMBER_ASK_NS, err);

    json_decref(order);
    return answer != NULL ? 0
                          : error_set(err, ERROR_ENVIRONMENT, "%s refused '%s'",
                                      c->nodes[asked->index].name, path);
}

static int
etcd_member_remove(const struct system_node *asked, unsigned member,
                   struct error *err)
{
    char id[24];

    if (etcd_member_find(asked, member, id, err) < 0)
        return -1;
    return etcd_member_order(asked, "/v3/cluster/member/remove",
                             json_pack("{s:s}", "ID", id), err);
}

/* Its next start finds a cluster that exists, instead of making one. */
static int
etcd_member_prepare(const struct system_node *n, struct error *err)
{
    static const char script[] =
        "for f in \"$1\" \"$1.own\"; do [ ! -e \"$f\" ] || "
        "sed -i '/^--initial-cluster-state$/{n;s/.*/existing/}' \"$f\" || "
        "exit; done";
    const char *const argv[] = {"sh", "-c", script, "sh", ETCD_WORDS, NULL};

    return remote_run(n->remote, argv, err);
}

static int
etcd_member_add(const struct system_node *asked, unsigned member,
                struct error *err)
{
    CLEANUP_FREE char *url = etcd_peer_url(&asked->cluster->nodes[member]);

    return etcd_member_order(asked, "/v3/cluster/member/add",
                             json_pack("{s:[s]}", "peerURLs", url), err);
}

const struct system_member_ops etcd_member_ops = {
    .dir = ETCD_DATA,
    .look = etcd_member_look,
    .remove = etcd_member_remove,
    .prepare = etcd_member_prepare,
    .add = etcd_member_add,
};
