/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "nodes/client-hosts.h"
#include "nodes/forwards.h"

static uint16_t
forwards_host_port(struct dialer *d, unsigned node, uint16_t port)
{
    const struct forwards *f = (const struct forwards *)d;

    for (unsigned i = 0; node < NODE_COUNT_MAX && i < f->counts[node]; i++)
        if (f->forwards[node][i].port == port)
            return f->forwards[node][i].host_port;
    return 0;
}

static int
forwards_dial(struct dialer *d, unsigned node, uint16_t port, int from,
              int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct forwards *f = (struct forwards *)d;
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port =
                                 htons(forwards_host_port(d, node, port)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd;

    if (from != DIAL_FROM_DRIVER && f->clients != NULL)
        return client_hosts_dial(f->clients, (unsigned)from, node, port,
                                 timeout_ns, ret, err);
    if (from != DIAL_FROM_DRIVER)
        return error_set(err, ERROR_ENVIRONMENT,
                         "only the process that made this cluster can dial "
                         "from its client hosts");
    if (to.sin_port == 0)
        return error_set(err, ERROR_CONFIG,
                         "node n%u: port %u was not made reachable from this "
                         "host when the node was made",
                         node + 1, port);
    fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socket");
    if (dial_connect(fd, &to, timeout_ns, ret, err) < 0)
        return -1;
    ret->trusted = f->trusted;
    return 0;
}

static bool
forwards_way(struct dialer *d, unsigned node, uint16_t port, int from,
             struct dial_way *ret)
{
    const struct forwards *f = (const struct forwards *)d;

    if (from != DIAL_FROM_DRIVER) {
        if (f->clients != NULL)
            client_hosts_way(f->clients, (unsigned)from, node, port, ret);
        return f->clients != NULL;
    }
    *ret = (struct dial_way){.address = "127.0.0.1",
                             .port = forwards_host_port(d, node, port)};
    return ret->port != 0;
}

void
forwards_init(struct forwards *f, bool trusted)
{
    memset(f, 0, sizeof(*f));
    f->dialer.dial = forwards_dial;
    f->dialer.host_port = forwards_host_port;
    f->dialer.way = forwards_way;
    f->trusted = trusted;
}

void
forwards_add(struct forwards *f, unsigned node, uint16_t port,
             uint16_t host_port)
{
    assert(node < NODE_COUNT_MAX && port != 0 && host_port != 0);
    assert(f->counts[node] < NODE_FORWARD_COUNT_MAX);
    f->forwards[node][f->counts[node]++] = (struct forward){port, host_port};
}

/* A list for each node of pairs [port, host port]. */
json_t *
forwards_to_json(const struct forwards *f)
{
    json_t *nodes = json_array();

    for (unsigned node = 0; node < NODE_COUNT_MAX; node++) {
        json_t *list = json_array();

        for (unsigned i = 0; i < f->counts[node]; i++)
            json_array_append_new(list,
                                  json_pack("[i, i]", f->forwards[node][i].port,
                                            f->forwards[node][i].host_port));
        json_array_append_new(nodes, list);
    }
    return nodes;
}

static bool
forwards_is_port(const json_t *json)
{
    json_int_t port = json_integer_value(json);

    return json_is_integer(json) && port > 0 && port <= UINT16_MAX;
}

bool
forwards_from_json(struct forwards *f, const json_t *json)
{
    const json_t *list, *pair;
    size_t node, i;

    if (!json_is_array(json) || json_array_size(json) > NODE_COUNT_MAX)
        return false;
    json_array_foreach (json, node, list) {
        if (!json_is_array(list) ||
            json_array_size(list) > NODE_FORWARD_COUNT_MAX)
            return false;
        json_array_foreach (list, i, pair) {
            const json_t *port = json_array_get(pair, 0);
            const json_t *host_port = json_array_get(pair, 1);

            if (!forwards_is_port(port) || !forwards_is_port(host_port))
                return false;
            forwards_add(f, (unsigned)node, (uint16_t)json_integer_value(port),
                         (uint16_t)json_integer_value(host_port));
        }
    }
    return true;
}
