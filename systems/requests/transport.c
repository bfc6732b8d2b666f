/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <poll.h>
#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "systems/requests/transport.h"

static const struct transport_ops *const transports[] = {
    &transport_http_ops,
    &transport_grpc_ops,
};

const struct transport_ops *
transport_find(const char *protocol)
{
    for (size_t i = 0; protocol != NULL && i < ARRAY_LEN(transports); i++)
        if (strcmp(transports[i]->name, protocol) == 0)
            return transports[i];
    return NULL;
}

void
transport_add_header(struct transport_response *r, const char *name,
                     const char *value)
{
    CLEANUP_FREE char *key = xstrdup(name);
    json_t *values;

    for (char *c = key; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    values = json_object_get(r->headers, key);
    if (values == NULL)
        json_object_set_new_nocheck(r->headers, key, values = json_array());
    json_array_append_new(values, json_string_nocheck(value));
}

int
transport_take_socket(const struct dial_answer *answer, struct trouble *t)
{
    if (answer->outcome == DIAL_CONNECTED)
        return answer->fd;
    return trouble_set(t, TROUBLE_FAILED, "%s",
                       answer->outcome == DIAL_REFUSED ? "refused"
                                                       : "no_connection");
}

bool
transport_await(int fd, short events, int64_t deadline_ns)
{
    for (;;) {
        int64_t left_ns = deadline_ns - clock_now_ns(clock_monotonic());

        if (left_ns <= 0)
            return false;
        if (ppoll(&(struct pollfd){.fd = fd, .events = events}, 1,
                  &(struct timespec){left_ns / NS_PER_S, left_ns % NS_PER_S},
                  NULL) > 0)
            return true;
    }
}
