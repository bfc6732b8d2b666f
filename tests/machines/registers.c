/* SPDX-License-Identifier: Apache-2.0 */
/*
 * registers PORT FILE [fsync]: the example's server for one node, which can
 * also add. An emulated machine starts it much faster than Python.
 */
#include "config.h"

#include <err.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int file;
static bool syncs;

/* The file has one for each key. It never spans two sectors. */
struct slot {
    long long written, value;
};

/* Returns the number that follows the label; a null is not written. */
static struct slot
field(const char *request, const char *label)
{
    const char *at = strstr(request, label);
    char *end = NULL;
    long long value;

    if (at == NULL)
        return (struct slot){0};
    value = strtoll(at + strlen(label), &end, 10);
    return (struct slot){end != at + strlen(label), value};
}

static void
serve(int client, const char *request)
{
    struct slot wanted = field(request, "\"value\":");
    const struct slot expected = field(request, "\"expected\":");
    off_t at = field(request, "\"key\":").value * (off_t)sizeof(wanted);
    struct slot found = {0};
    char value[32] = "null";

    if (pread(file, &found, sizeof(found), at) < 0)
        err(1, "read");
    if (strstr(request, "\"add\"") != NULL)
        wanted.value += found.value;
    if (found.written)
        snprintf(value, sizeof(value), "%lld", found.value);
    if (strstr(request, "\"read\"") != NULL)
        dprintf(client, "{\"value\":%s}\n", value);
    else if (strstr(request, "\"cas\"") != NULL &&
             memcmp(&found, &expected, sizeof(found)) != 0)
        dprintf(client, "{\"code\":\"value_mismatch\",\"value\":%s}\n", value);
    else if (pwrite(file, &wanted, sizeof(wanted), at) < 0 ||
             (syncs && fsync(file) < 0))
        err(1, "write");
    else
        dprintf(client, "{\"code\":\"ok\"}\n");
}

static void *
attend(void *client)
{
    char request[512];

    if (fgets(request, sizeof(request), client) != NULL &&
        strchr(request, '\n') != NULL) {
        pthread_mutex_lock(&lock);
        serve(fileno(client), request);
        pthread_mutex_unlock(&lock);
    }
    fclose(client);
    return NULL;
}

int
main(int argc, char **argv)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    if (argc < 3)
        errx(1, "usage: registers PORT FILE [fsync]");
    signal(SIGPIPE, SIG_IGN);
    address.sin_port = htons((uint16_t)strtoul(argv[1], NULL, 10));
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    file = open(argv[2], O_RDWR | O_CREAT, 0600);
    if (file < 0 || fsync(file) < 0 ||
        bind(listener, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        listen(listener, SOMAXCONN) < 0)
        err(1, "start");
    syncs = argc > 3;
    for (pthread_t thread;; pthread_detach(thread)) {
        FILE *client = fdopen(accept(listener, NULL, NULL), "r");

        if (client == NULL ||
            pthread_create(&thread, NULL, attend, client) != 0)
            err(1, "accept");
    }
}
