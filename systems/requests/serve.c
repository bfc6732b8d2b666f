/* SPDX-License-Identifier: Apache-2.0 */
/* The engine as a client program (docs/CLIENTS.md), which connects by itself.
 */
#include "config.h"

#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <sysexits.h>

#include "base/dial.h"
#include "systems/requests/engine.h"
#include "systems/requests/text.h"

static int
serve_connect(struct connector *c, const struct transport_endpoint *to,
              int64_t timeout_ns, struct trouble *t)
{
    const struct addrinfo hints = {.ai_family = AF_INET,
                                   .ai_socktype = SOCK_STREAM};
    struct dial_answer answer = {.outcome = DIAL_SILENT};
    struct addrinfo *found;

    if (getaddrinfo(to->host, NULL, &hints, &found) == 0) {
        struct sockaddr_in address;

        memcpy(&address, found->ai_addr, sizeof(address));
        address.sin_port = htons(to->port);
        freeaddrinfo(found);
        dial_connect(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), &address,
                     timeout_ns, &answer, &(struct error){0});
    }
    return transport_take_socket(&answer, t);
}

/* Returns the next line's JSON, or NULL at the end. */
static json_t *
serve_read(struct mempool *p)
{
    CLEANUP_FREE char *line = NULL;
    ssize_t len = getline(&line, &(size_t){0}, stdin);

    return len < 0 ? NULL
                   : text_parse_json(p, (struct span){line, (size_t)len});
}

static bool
serve_write(const json_t *message)
{
    SCOPED_BUF(line);

    text_put_json(&line, message);
    return puts(line.data) >= 0 && fflush(stdout) == 0;
}

int
engine_serve(const struct transport_ops *transport)
{
    CLEANUP(mempool_release) struct mempool p = {0};
    struct connector connector = {serve_connect};
    struct error err = {0};
    struct engine *e =
        engine_open(&(struct engine_setting){.transport = transport,
                                             .connector = &connector,
                                             .greeting = serve_read(&p)},
                    &err);
    const json_t *message = mempool_json(&p, json_pack("{s:i}", "protocol", 1));

    if (e == NULL) {
        fprintf(stderr, "%s\n", err.text);
        return EX_USAGE;
    }
    signal(SIGPIPE, SIG_IGN);
    while (serve_write(message)) {
        mempool_release(&p);
        if ((message = serve_read(&p)) == NULL)
            break;
        message = mempool_json(&p, engine_answer(e, message));
    }
    engine_close(e);
    return 0;
}
