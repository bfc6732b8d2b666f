/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An HTTP server on 127.0.0.1 that expects these requests in this order, one a
 * connection, and gives the answer of each.
 *
 *   scripted_start -> clients ... -> scripted_stop, which says what was wrong
 */
#ifndef ORDEAL_TESTS_SCRIPTED_HTTP_H
#define ORDEAL_TESTS_SCRIPTED_HTTP_H

#include <arpa/inet.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct scripted_exchange {
    const char *request; /* words that it has, in this order: "GET /version" */
    const char *answer;  /* "200", then a blank and the body; headers before
                            the body end with "\n\n" */
};

struct scripted {
    const struct scripted_exchange *script;
    unsigned count, at;
    int listener;
    uint16_t port;
    pthread_t thread;
    char wrong[512]; /* "" while all is as it should be */
};

static size_t
scripted_read(int fd, char *text, size_t size)
{
    size_t len = 0, need = 0;

    for (;;) {
        ssize_t n = read(fd, text + len, size - 1 - len);
        const char *end, *field;

        if (n <= 0)
            return len;
        len += (size_t)n;
        text[len] = '\0';
        end = strstr(text, "\r\n\r\n");
        if (end == NULL)
            continue;
        field = strstr(text, "Content-Length: ");
        need =
            (size_t)(end + 4 - text) +
            (field == NULL || field > end ? 0 : strtoul(field + 16, NULL, 10));
        if (len >= need)
            return len;
    }
}

static void
scripted_answer(int fd, const char *answer)
{
    const char *blank = strstr(answer, "\n\n"), *body = answer + 4;
    int head = 0;
    char text[32768];

    if (answer[3] == '\0')
        body = answer + 3;
    if (blank != NULL && answer[3] == '\n') {
        head = (int)(blank + 1 - body);
        body = blank + 2;
    }
    snprintf(text, sizeof(text),
             "HTTP/1.1 %.3s X\r\nConnection: close\r\n%.*s\r\n%s", answer, head,
             answer + 4, body);
    send(fd, text, strlen(text), MSG_NOSIGNAL);
}

static void *
scripted_main(void *arg)
{
    struct scripted *s = arg;

    for (;;) {
        int fd = accept(s->listener, NULL, NULL);
        static const char none[] = "";
        const char *expected =
            s->at < s->count ? s->script[s->at].request : none;
        char request[32768] = "";

        if (fd < 0)
            return NULL;
        scripted_read(fd, request, sizeof(request));
        if (s->at == s->count || strstr(request, expected) == NULL) {
            if (s->wrong[0] == '\0')
                snprintf(s->wrong, sizeof(s->wrong),
                         "exchange %u: expected '%s', got '%.300s'", s->at,
                         expected, request);
            scripted_answer(fd, "418");
        } else {
            scripted_answer(fd, s->script[s->at++].answer);
        }
        close(fd);
    }
}

static inline void
scripted_start(struct scripted *s, const struct scripted_exchange *script,
               unsigned count)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(a);

    *s = (struct scripted){.script = script, .count = count};
    s->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(s->listener, (struct sockaddr *)&a, len) < 0 ||
        listen(s->listener, 16) < 0 ||
        getsockname(s->listener, (struct sockaddr *)&a, &len) < 0 ||
        pthread_create(&s->thread, NULL, scripted_main, s) != 0)
        abort();
    s->port = ntohs(a.sin_port);
}

/* "": every exchange took place. */
static inline const char *
scripted_stop(struct scripted *s)
{
    shutdown(s->listener, SHUT_RDWR);
    pthread_join(s->thread, NULL);
    close(s->listener);
    if (s->wrong[0] == '\0' && s->at < s->count)
        snprintf(s->wrong, sizeof(s->wrong), "only %u of %u exchanges", s->at,
                 s->count);
    return s->wrong;
}

#endif
