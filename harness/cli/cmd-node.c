/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands on the nodes of a cluster: that of 'up', or a run's by --cluster.
 * They reach them by what cluster.json says.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/status.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/self.h"
#include "base/text/quote.h"
#include "deployment/clusters.h"
#include "deployment/control.h"
#include "deployment/deploy.h"
#include "harness/cli/commands.h"
#include "nodes/cluster.h"
#include "systems/system.h"

/* What a shell on a node takes; the kernel's bound for one word is higher. */
#define SSH_COMMAND_BYTES_MAX 32768
#define SSH_KNOWN_HOSTS_BYTES_MAX 8192

/* Options and operands that the commands on a cluster share. */
struct cluster_command {
    const char *name; /* --cluster */
    int count;
    struct provider provider; /* attached */
};

int
command_attach(const char *name, struct provider *ret, struct error *err)
{
    char dir[RUNTIME_DIR_SIZE];

    if (name != NULL && strchr(name, '/') != NULL)
        return provider_attach(ret, name, clock_monotonic(), err);
    if (clusters_choose(name, dir, err) < 0)
        return -1;
    return provider_attach(ret, dir, clock_monotonic(), err);
}

/*
 * Parses and opens; -1: go on, else the exit status.  'json' NULL: there is no
 * --format.  'stop': what follows the node is a program's.
 */
static int
cluster_begin(const struct command *self, struct cluster_command *c, bool *json,
              bool stop, int argc, char **argv)
{
    const struct option_spec specs[] = {
        COMMAND_CLUSTER_OPTION(&c->name),
        {"format", 0, OPTION_FORMAT, json, "text|json", "how to print"},
    };
    struct error err = {0};
    int exit_status;

    if (options_parse(self, specs, json == NULL ? 1 : 2, stop, argc, argv,
                      &c->count, &exit_status) != OPTIONS_OK)
        return exit_status;
    return command_attach(c->name, &c->provider, &err) < 0
               ? command_failed(self, &err)
               : -1;
}

/* argv[0] names a node of the cluster; NULL and a message otherwise. */
static const struct node *
cluster_operand(const struct command *self, const struct cluster_command *c,
                char **argv)
{
    const struct node *node =
        c->count == 0 ? NULL : cluster_node(&c->provider.cluster, argv[0]);

    if (node == NULL)
        usage_error(self, "%s%s%s", c->count == 0 ? "which node?" : "no node '",
                    c->count == 0 ? "" : argv[0], c->count == 0 ? "" : "'");
    return node;
}

static const char *
status_role(enum node_role role)
{
    static const char *const names[] = {"unreachable", "primary", "backup",
                                        "other"};

    return names[role];
}

/* "fault 1 partition n2, for 12.5 s: n1>n2 n2>n1" */
static void
status_print_fault(const json_t *fault)
{
    json_t *name;
    size_t i;

    printf("fault %lld %s", (long long)json_get_int(fault, "id"),
           json_get_string(fault, "fault"));
    json_array_foreach (json_object_get(fault, "nodes"), i, name) {
        printf(" %s", json_string_value(name));
    }
    if (json_is_string(json_object_get(fault, "service")))
        printf(", service %s", json_get_string(fault, "service"));
    printf(", for %.1f s, effect %s", json_get_number(fault, "seconds"),
           json_get_string(fault, "effect"));
    json_array_foreach (json_object_get(fault, "links"), i, name) {
        printf("%s %s", i == 0 ? "\n    on the links" : "",
               json_string_value(name));
    }
    printf("\n");
}

/* Of a cluster for commands; NULL: a run's own has no holder to ask. */
static json_t *
status_ask_holder(const char *dir)
{
    CLEANUP_FREE char *socket = xasprintf("%s/" CONTROL_SOCKET, dir);
    struct error err = {0};
    json_t *state;

    if (!path_exists(socket))
        return NULL;
    state = command_state(dir, &err);
    if (state == NULL)
        log_warning("status", "%s", err.text);
    return state;
}

static void
status_print_holder(const json_t *state)
{
    json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(state, "faults"), i, fault) {
        status_print_fault(fault);
    }
    if (i == 0)
        printf("no fault is active\n");
    if (json_get_bool(state, "stands_still"))
        printf("a violation was seen, and all nodes are paused; 'ordeal "
               "finish' resumes them\n");
    command_print_load(json_object_get(state, "load"));
}

json_t *
command_state(const char *dir, struct error *err)
{
    json_auto_t *request = json_pack("{s:s}", "do", "state");

    return control_ask(dir, request, NULL, err);
}

json_t *
command_state_of_chosen(void)
{
    char dir[RUNTIME_DIR_SIZE];
    struct error ignored = {0};

    return clusters_choose(NULL, dir, &ignored) < 0
               ? NULL
               : command_state(dir, &ignored);
}

/* Nodes that stand still would not answer. */
static void
status_ask(const struct system *system, const struct cluster *c, unsigned node,
           bool still, struct system_status *ret)
{
    struct error err = {0};

    if (!still && system_ask(system, c, node, 2 * NS_PER_S, ret, &err) < 0)
        log_warning("status", "%s: %s", c->nodes[node].name, err.text);
}

static int
status_main(const struct command *self, int argc, char **argv)
{
    struct cluster_command c = {0};
    CLEANUP(system_free_p) struct system *system = NULL;
    bool as_json = false;
    int status = cluster_begin(self, &c, &as_json, false, argc, argv);
    struct error unknown = {0};
    json_auto_t *state = NULL;
    json_t *rows;
    bool still;

    if (status >= 0)
        return status;
    if (c.count != 0) {
        provider_close(&c.provider);
        return usage_error(self, "'%s': it takes no operand", argv[0]);
    }
    system = deploy_system(&c.provider.cluster, &unknown);
    if (system == NULL) {
        provider_close(&c.provider);
        return command_failed(self, &unknown);
    }
    state = status_ask_holder(c.provider.cluster.runtime_dir);
    still = json_get_bool(state, "stands_still");
    rows = json_array();
    for (unsigned i = 0; i < c.provider.cluster.node_count; i++) {
        const struct node *node = &c.provider.cluster.nodes[i];
        struct dialer *dialer = c.provider.cluster.dialer;
        const struct system *part = system_at(system, i);
        unsigned client_port = part->port_count == 0
                                   ? 0
                                   : dial_host_port(dialer, i, part->ports[0]);
        unsigned ssh_port = dial_host_port(dialer, i, node->endpoint.port);
        struct system_status s = {0};
        const char *role;

        status_ask(system, &c.provider.cluster, i, still, &s);
        role = still ? "stands still" : status_role(s.role);
        json_array_append_new(
            rows,
            json_pack("{s:s, s:s, s:I, s:I, s:s, s:s, s:i, s:i, s:s*, s:s*}",
                      "node", node->name, "role", role, "term",
                      (json_int_t)s.term, "commit", (json_int_t)s.commit_index,
                      "recovery", s.recovery, "address", node_address(node),
                      "client_port", (int)client_port, "ssh_port",
                      (int)ssh_port, "group", system_group(system, i), "shard",
                      s.shard[0] == '\0' ? NULL : s.shard));
        if (as_json)
            continue;
        printf("%-4s %-12s term %-4" PRIu64 " commit %-8" PRIu64, node->name,
               still ? "paused" : role, s.term, s.commit_index);
        if (s.recovery[0] != '\0')
            printf(" recovery: %-8s", s.recovery);
        if (client_port != 0)
            printf(" clients 127.0.0.1:%-5u ssh port %u", client_port,
                   ssh_port);
        if (part->role != NULL)
            printf(" %s-%u", part->name, role_number(part->role, i));
        printf("%s%s\n", s.shard[0] == '\0' ? "" : " shard ", s.shard);
    }
    if (as_json)
        print_json(stdout, rows);
    else if (state != NULL)
        status_print_holder(state);
    json_decref(rows);
    provider_close(&c.provider);
    return 0;
}

const struct command command_status = {
    .name = "status",
    .synopsis = "[options]",
    .summary = "the nodes of a cluster, the active faults, and the load",
    .details =
        "'clients' is where the API of a node is reached from this "
        "host, for example\nby 'curl 127.0.0.1:PORT/v1/status'. The "
        "JSON has the nodes alone; that of 'ordeal fault\nfacts' has all.",
    .run = status_main,
};

/* Of all nodes, so that several of us may write the file at once. */
static int
ssh_write_known_hosts(const struct cluster *c, const char *path,
                      struct error *err)
{
    CLEANUP(buf_release) struct buf text = {.max = SSH_KNOWN_HOSTS_BYTES_MAX};

    for (unsigned i = 0; i < c->node_count; i++)
        buf_printf(&text, "%s %s\n", c->nodes[i].name,
                   c->nodes[i].endpoint.host_key);
    return file_write_atomic(path, buf_text(&text), text.len, 0600, err);
}

/* 'ordeal dial', for a shell, in which ssh replaces %-words first. */
static void
ssh_proxy_command(const struct cluster *c, const struct node *node,
                  struct buf *ret)
{
    CLEANUP(buf_release) struct buf words = {.max = ret->max};
    CLEANUP_FREE char *self = self_program();

    text_shell(&words, self);
    buf_puts(&words, " dial --cluster ");
    text_shell(&words, c->runtime_dir);
    buf_printf(&words, " %s %u", node->name, node->endpoint.port);
    buf_puts(ret, "ProxyCommand=");
    for (const char *p = buf_text(&words); *p != '\0'; p++)
        buf_puts(ret, *p == '%' ? "%%" : (char[]){*p, '\0'});
}

/*
 * This process becomes ssh, whose streams and exit status are ours then; with
 * the pinned host key, and nothing of the user's own configuration.  'command'
 * is for the node's shell, "" is one to type in.
 */
static int
ssh_become(const struct command *self, const struct cluster *c,
           const struct node *node, const char *command)
{
    CLEANUP_FREE char *known = xasprintf("%s/known_hosts", c->runtime_dir);
    CLEANUP_FREE char *option = xasprintf("UserKnownHostsFile=\"%s\"", known);
    CLEANUP(buf_release) struct buf proxy = {.max = SSH_COMMAND_BYTES_MAX};
    const struct endpoint *e = &node->endpoint;
    struct error err = {0};

    if (e->port == 0)
        return usage_error(self, "node %s has no SSH server; its files are %s",
                           node->name, e->directory);
    if (ssh_write_known_hosts(c, known, &err) < 0)
        return command_failed(self, &err);
    ssh_proxy_command(c, node, &proxy);
    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
    execlp("ssh", "ssh", "-F", "none", "-i", e->private_key_path, "-o", option,
           "-o", buf_text(&proxy), "-o", "IdentitiesOnly=yes", "-o",
           "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=10", "-l",
           e->user, node->name, command[0] == '\0' ? NULL : command,
           (char *)NULL);
    error_errno(&err, ERROR_ENVIRONMENT, errno,
                "ssh (Debian package openssh-client)");
    return command_failed(self, &err);
}

/* The same by whatever reaches the nodes of this provider. */
int
command_become(const struct command *self, struct provider *p,
               const struct node *node, const char *command)
{
    struct remote remote;
    struct error err = {0};

    provider_remote(p, node->index, &remote);
    if (remote.ops->become == NULL)
        return ssh_become(self, &p->cluster, node, command);
    remote_become(&remote, command, &err);
    return command_failed(self, &err);
}

/* Where the command begins: after the node, and after a "--" behind it. */
static int
command_first_word(const struct cluster_command *c, char **argv)
{
    return c->count > 1 && strcmp(argv[1], "--") == 0 ? 2 : 1;
}

/* Words as ssh takes them: the node's shell reads them once more. */
static int
ssh_main(const struct command *self, int argc, char **argv)
{
    CLEANUP(buf_release) struct buf line = {.max = SSH_COMMAND_BYTES_MAX};
    struct cluster_command c = {0};
    int status = cluster_begin(self, &c, NULL, true, argc, argv);
    const struct node *node;

    if (status >= 0)
        return status;
    node = cluster_operand(self, &c, argv);
    for (int i = command_first_word(&c, argv); i < c.count; i++)
        buf_printf(&line, "%s%s", line.len == 0 ? "" : " ", argv[i]);
    status = node == NULL ? EXIT_USAGE
             : line.truncated
                 ? usage_error(self, "the command is too long")
                 : command_become(self, &c.provider, node, buf_text(&line));
    provider_close(&c.provider);
    return status;
}

const struct command command_ssh = {
    .name = "ssh",
    .synopsis = "NODE [COMMAND...]",
    .summary = "a shell on a node",
    .run = ssh_main,
};

/* The program replaces the node's shell, which sees each word quoted. */
static int
exec_main(const struct command *self, int argc, char **argv)
{
    CLEANUP(buf_release) struct buf line = {.max = SSH_COMMAND_BYTES_MAX};
    struct cluster_command c = {0};
    int status = cluster_begin(self, &c, NULL, true, argc, argv);
    const struct node *node;
    int first;

    if (status >= 0)
        return status;
    node = cluster_operand(self, &c, argv);
    first = command_first_word(&c, argv);
    buf_puts(&line, "exec");
    for (int i = first; i < c.count; i++) {
        buf_puts(&line, " ");
        text_shell(&line, argv[i]);
    }
    status = node == NULL     ? EXIT_USAGE
             : line.truncated ? usage_error(self, "the command is too long")
             : first >= c.count
                 ? usage_error(self, "which program?")
                 : command_become(self, &c.provider, node, buf_text(&line));
    provider_close(&c.provider);
    return status;
}

const struct command command_exec = {
    .name = "exec",
    .synopsis = "NODE [--] PROGRAM ARG...",
    .summary = "run a program on a node, with its streams and exit status",
    .details = "On virtual machines ssh runs it: the exit status is 255 when a "
               "signal ended the\nprogram or the node cannot be reached, and "
               "output that cannot be written here is\nlost without an error.",
    .run = exec_main,
};
