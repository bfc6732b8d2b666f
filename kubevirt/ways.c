/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The ways to a port of a machine: the API server's tunnel, the address of its
 * pod, a service of the cluster, or a program that connects its standard input
 * and output to the port. Pods' addresses are asked for where another process
 * may have made new ones. Clients and programs come through the relay, so they
 * see none of these addresses.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/process.h"
#include "devices/fabric/relay.h"
#include "kubevirt/kubevirt.h"

static const struct dial_answer ways_silence = {
    .outcome = DIAL_SILENT, .trusted = true, .fd = -1};

/* "": it runs nowhere. */
static int
ways_find(struct kubevirt *k, unsigned node,
          char ret[static KUBEVIRT_ADDRESS_SIZE], struct error *err)
{
    json_t *instance;

    pthread_mutex_lock(&k->lock);
    memcpy(ret, k->nodes[node].address, KUBEVIRT_ADDRESS_SIZE);
    pthread_mutex_unlock(&k->lock);
    if (k->created)
        return 0;
    instance = instances_get(k, node, err);
    if (instance == NULL)
        return -1;
    snprintf(
        ret, KUBEVIRT_ADDRESS_SIZE, "%s",
        object_text(
            json_array_get(json_get_path(instance, "status", "interfaces"), 0),
            "ipAddress"));
    json_decref(instance);
    return 0;
}

static int
ways_direct(struct kubevirt *k, unsigned node, uint16_t port,
            int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port)};
    char address[KUBEVIRT_ADDRESS_SIZE];
    int fd;

    if (ways_find(k, node, address, err) < 0)
        return -1;
    if (address[0] == '\0') {
        *ret = ways_silence;
        return 0;
    }
    if (inet_pton(AF_INET, address, &to.sin_addr) != 1)
        return error_set(
            err, ERROR_ENVIRONMENT,
            "n%u: '%s' is not an IPv4 address: use 'transport: portforward'",
            node + 1, address);
    fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socket");
    if (dial_connect(fd, &to, timeout_ns, ret, err) < 0)
        return -1;
    ret->trusted = true;
    return 0;
}

/* ---- a service ---- */

/* The host of a pod: a node port answers on each of the cluster's. */
static int
ways_find_host(struct kubevirt *k, unsigned node,
               char ret[static KUBEVIRT_ADDRESS_SIZE], struct error *err)
{
    CLEANUP_FREE char *path = instances_pods_path(k, node);
    const struct kube_call call = {.path = path};
    json_t *list = NULL;
    const json_t *pod;
    size_t i;

    if (kube_call(k->kube, &call, &list, NULL, err) < 0)
        return -1;
    json_array_foreach (json_object_get(list, "items"), i, pod)
        if (object_text(pod, "status/hostIP")[0] != '\0')
            snprintf(ret, KUBEVIRT_ADDRESS_SIZE, "%s",
                     object_text(pod, "status/hostIP"));
    json_decref(list);
    return 0;
}

/* Asks where a node's ports are; "" as long as that is not decided. */
static int
ways_ask_service(struct kubevirt *k, unsigned node, struct error *err)
{
    struct kubevirt_node *n = &k->nodes[node];
    CLEANUP_FREE char *path = object_path(OBJECT_SERVICES, k->space, n->name);
    const struct kube_call call = {.path = path};
    char host[KUBEVIRT_ADDRESS_SIZE] = "";
    json_t *service = NULL, *ingress;

    if (kube_call(k->kube, &call, &service, NULL, err) < 0)
        return -1;
    ingress = json_get_path(service, "status", "loadBalancer", "ingress");
    snprintf(host, sizeof(host), "%s",
             object_text(json_array_get(ingress, 0), "ip"));
    if (strcmp(object_text(service, "spec/type"), "NodePort") == 0 &&
        ways_find_host(k, node, host, err) < 0) {
        json_decref(service);
        return -1;
    }
    pthread_mutex_lock(&k->lock);
    json_decref(n->service);
    n->service = service;
    memcpy(n->host, host, sizeof(host));
    pthread_mutex_unlock(&k->lock);
    return 0;
}

/* false: not known. */
static bool
ways_find_service(struct kubevirt *k, unsigned node, uint16_t port,
                  struct sockaddr_in *ret)
{
    const struct kubevirt_node *n = &k->nodes[node];
    const json_t *p;
    bool found;
    size_t i;

    pthread_mutex_lock(&k->lock);
    found = inet_pton(AF_INET, n->host, &ret->sin_addr) == 1;
    json_array_foreach (json_get_path(n->service, "spec", "ports"), i, p) {
        json_int_t outside = json_get_int(p, "nodePort");

        if (json_get_int(p, "port") != port)
            continue;
        if (strcmp(object_text(n->service, "spec/type"), "NodePort") != 0)
            outside = port;
        ret->sin_port = htons((uint16_t)outside);
    }
    pthread_mutex_unlock(&k->lock);
    return found && ret->sin_port != 0;
}

static int
ways_service(struct kubevirt *k, unsigned node, uint16_t port,
             int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct sockaddr_in to = {.sin_family = AF_INET};
    int fd;

    if (!ways_find_service(k, node, port, &to) &&
        ways_ask_service(k, node, err) < 0)
        return -1;
    if (!ways_find_service(k, node, port, &to)) {
        *ret = ways_silence;
        return 0;
    }
    fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socket");
    /* What answers may be the cluster's and not the machine. */
    return dial_connect(fd, &to, timeout_ns, ret, err);
}

/* ---- a program ---- */

/* A word with {node}, {machine}, {namespace}, {address} and {port} replaced. */
static char *
ways_word(const char *word, const char *const names[],
          const char *const values[])
{
    struct buf out;

    buf_init(&out, 64u << 10);
    while (*word != '\0') {
        size_t i = 0;

        while (names[i] != NULL &&
               strncmp(word, names[i], strlen(names[i])) != 0)
            i++;
        if (names[i] == NULL) {
            buf_append(&out, word++, 1);
            continue;
        }
        buf_puts(&out, values[i]);
        word += strlen(names[i]);
    }
    return out.len == 0 ? xstrdup("") : buf_take(&out);
}

static void *
ways_reap(void *arg)
{
    pid_t pid = (pid_t)(intptr_t)arg;

    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        ;
    return NULL;
}

static int
ways_launch(const char *const argv[], int *ret_fd, struct error *err)
{
    posix_spawn_file_actions_t actions;
    pthread_t thread;
    int pair[2], code;
    pid_t pid;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "command");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, pair[1], STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, pair[1], STDOUT_FILENO);
    code = process_launch(argv, NULL, &actions, &pid);
    posix_spawn_file_actions_destroy(&actions);
    close(pair[1]);
    if (code == 0 &&
        pthread_create(&thread, NULL, ways_reap, (void *)(intptr_t)pid) == 0)
        pthread_detach(thread);
    if (code == 0) {
        *ret_fd = pair[0];
        return 0;
    }
    close(pair[0]);
    return error_errno(err, ERROR_ENVIRONMENT, code, "command '%s'", argv[0]);
}

static int
ways_command(struct kubevirt *k, unsigned node, uint16_t port,
             struct dial_answer *ret, struct error *err)
{
    static const char *const names[] = {"{node}",    "{machine}", "{namespace}",
                                        "{address}", "{port}",    NULL};
    char address[KUBEVIRT_ADDRESS_SIZE], port_text[8];
    const char *const values[] = {k->cluster->nodes[node].name,
                                  k->nodes[node].name, k->space, address,
                                  port_text};
    size_t count = json_array_size(k->settings.command);
    char **argv = xcalloc(count + 1, sizeof(*argv));
    int fd = -1, rc;

    snprintf(port_text, sizeof(port_text), "%u", port);
    rc = ways_find(k, node, address, err);
    for (size_t i = 0; i < count; i++)
        argv[i] =
            ways_word(json_string_value(json_array_get(k->settings.command, i)),
                      names, values);
    if (rc == 0)
        rc = ways_launch((const char *const *)argv, &fd, err);
    for (size_t i = 0; i < count; i++)
        free(argv[i]);
    free(argv);
    if (rc == 0) /* the program may still find the port closed */
        *ret = (struct dial_answer){.outcome = DIAL_CONNECTED, .fd = fd};
    return rc;
}

/* ---- the API server ---- */

static int
ways_forward(struct kubevirt *k, unsigned node, uint16_t port,
             int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    CLEANUP_FREE char *action = xasprintf("portforward/%u/tcp", port);
    CLEANUP_FREE char *path =
        object_action(true, k->space, k->nodes[node].name, action);

    return tunnels_dial(k->tunnels, path, timeout_ns, ret, err);
}

/* A carrier gets half of the time, which leaves enough for a new forward. */
static int
ways_reuse_forward(struct kubevirt *k, unsigned node, uint16_t port,
                   int64_t timeout_ns, struct dial_answer *ret,
                   struct error *err)
{
    struct endpoint ssh = k->cluster->nodes[node].endpoint;
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + timeout_ns;

    if (carriers_dial(k->carriers, node, port, timeout_ns / 2, ret))
        return 0;
    if (ways_forward(k, node, port, deadline_ns - clock_now_ns(clock), ret,
                     err) < 0)
        return -1;
    ssh.dialer = &k->dialer;
    ssh.index = node;
    if (ret->outcome != DIAL_SILENT)
        carriers_add(k->carriers, &ssh);
    return 0;
}

/* ---- all ---- */

bool
ways_way(struct dialer *d, unsigned node, uint16_t port, int from,
         struct dial_way *ret)
{
    return relay_way(((struct kubevirt *)d)->relay, node, port, from, ret);
}

int
ways_dial(struct dialer *d, unsigned node, uint16_t port, int from,
          int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct kubevirt *k = (struct kubevirt *)d;

    if (from != DIAL_FROM_DRIVER)
        return relay_dial(k->relay, node, port, timeout_ns, ret, err);
    if (port != SSH_PORT && instances_has_no_pod(k, node)) {
        *ret = ways_silence;
        return 0;
    }
    /* A process that has attached waits for no VM to be started. */
    if (k->place != NULL && port == SSH_PORT &&
        instances_is_off(k, node, timeout_ns))
        return error_set(err, ERROR_ENVIRONMENT, "the VM is off");
    if (k->settings.way == WAY_DIRECT)
        return ways_direct(k, node, port, timeout_ns, ret, err);
    if (k->settings.way == WAY_COMMAND)
        return ways_command(k, node, port, ret, err);
    if (k->settings.way == WAY_SERVICE)
        return ways_service(k, node, port, timeout_ns, ret, err);
    if (port != SSH_PORT && k->place == NULL)
        return ways_reuse_forward(k, node, port, timeout_ns, ret, err);
    return ways_forward(k, node, port, timeout_ns, ret, err);
}
