/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Standard input and output over a connection to a node, as OpenSSH's
 * ProxyCommand: ssh and other programs reach nodes without an address.
 *
 * Each direction has a thread, so that neither waits for the other.  The end of
 * input is passed on; the command ends when the node has closed its side.
 */
#include "config.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/file.h"
#include "harness/cli/commands.h"
#include "nodes/cluster.h"

#define DIAL_TIMEOUT_NS (10 * NS_PER_S)
#define DIAL_CHUNK_BYTES 65536

/* 0 at the end of what is read, -1 when either side is broken. */
static int
dial_copy(int from, int to)
{
    char chunk[DIAL_CHUNK_BYTES];

    for (;;) {
        ssize_t n = read(from, chunk, sizeof(chunk));

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return (int)n;
        if (file_write_all(to, chunk, (size_t)n) < 0)
            return -1;
    }
}

static void *
dial_send(void *arg)
{
    int fd = *(int *)arg;

    dial_copy(STDIN_FILENO, fd);
    shutdown(fd, SHUT_WR);
    return NULL;
}

static int
dial_pump(int fd, struct error *err)
{
    pthread_t sender;
    int code = pthread_create(&sender, NULL, dial_send, &fd);

    if (code != 0)
        return error_errno(err, ERROR_ENVIRONMENT, code, "thread");
    if (dial_copy(fd, STDOUT_FILENO) < 0)
        return error_set(err, ERROR_TRANSIENT, "the connection broke");
    return 0; /* the sender ends with this process */
}

static int
dial_node(struct provider *p, const char *name, uint16_t port,
          struct error *err)
{
    const struct node *node = cluster_node(&p->cluster, name);
    struct dial_answer answer;

    if (node == NULL)
        return error_set(err, ERROR_CONFIG, "no node '%s'", name);
    if (dial(p->cluster.dialer, node->index, port, DIAL_FROM_DRIVER,
             DIAL_TIMEOUT_NS, &answer, err) < 0)
        return -1;
    if (answer.outcome != DIAL_CONNECTED)
        return error_set(err, ERROR_ENVIRONMENT, "%s port %u %s", name, port,
                         answer.outcome == DIAL_REFUSED ? "refuses connections"
                                                        : "does not answer");
    return dial_pump(answer.fd, err);
}

static int
dial_main(const struct command *self, int argc, char **argv)
{
    const char *dir = NULL;
    const struct option_spec specs[] = {
        {"cluster", 0, OPTION_STRING, &dir, "DIR",
         "a cluster's runtime directory (default: that of 'up')"},
    };
    struct provider p = {0};
    struct error err = {0};
    unsigned long port = 0;
    char *end = NULL;
    int count, exit_status, rc;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count != 2)
        return usage_error(self, "which node and port?");
    port = strtoul(argv[1], &end, 10);
    if (*end != '\0' || port < 1 || port > UINT16_MAX)
        return usage_error(self, "'%s' is not a port", argv[1]);
    rc = command_attach(dir, &p, &err);
    if (rc == 0)
        rc = dial_node(&p, argv[0], (uint16_t)port, &err);
    provider_close(&p);
    return rc < 0 ? command_failed(self, &err) : 0;
}

const struct command command_dial = {
    .name = "dial",
    .synopsis = "NODE PORT",
    .summary = "connect standard input and output to a TCP port of a node",
    .details = "The port is one that the cluster's system listens on, or 22 "
               "for SSH:\nssh -o ProxyCommand='ordeal dial n1 22' root@n1",
    .run = dial_main,
};
