/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of bench-width that must cost next to nothing.
 *
 *   store-bench serve           registers over HTTP: GET /KEY, PUT /KEY/VALUE,
 *                               POST /KEY/EXPECTED/VALUE
 *   store-bench serve forgetful the same, but it loses every tenth write
 *   store-bench grpc            the same over gRPC; bench-width has the schema
 *   store-bench client          their client program; a key lives on one node
 *   store-bench log MB          prints so much log
 *   store-bench time FILE ...   runs a command, and writes the CPU seconds of
 * all its processes and the peak KiB of the largest
 */
#include "config.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PORT = 7000, KEYS = 1 << 16, NODES_MAX = 32, EVENTS_MAX = 64 };

static long long values[KEYS]; /* plus 1; 0: absent */
static bool forgetful;

static bool
store_answer(int fd)
{
    static unsigned write_count;
    char text[2048], body[32] = "";
    long long key = 0, first = 0, second = 0, *value;
    ssize_t len = read(fd, text, sizeof(text) - 1);
    int count, status = 200;

    if (len <= 0)
        return false;
    text[len] = '\0';
    count = sscanf(text, "%*s /%lld/%lld/%lld", &key, &first, &second);
    value = &values[(unsigned long long)key % KEYS];
    if (count <= 1 && *value == 0)
        status = 404;
    else if (count <= 1)
        snprintf(body, sizeof(body), "%lld", *value - 1);
    else if (count == 3 && *value != first + 1)
        status = 412;
    else if (!forgetful || ++write_count % 10 != 0)
        *value = (count == 3 ? second : first) + 1;
    return dprintf(fd,
                   "HTTP/1.1 %d -\r\nContent-Type: text/plain\r\n"
                   "Content-Length: %zu\r\n\r\n%s",
                   status, strlen(body), body) > 0;
}

/* ---- as little of HTTP/2 as one client with one stream at a time needs ----
 */

enum { DATA, HEADERS, SETTINGS = 4, PING = 6, WINDOW_UPDATE = 8 };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4, FRAME_HEAD = 9 };

static char *
store_frame(char *at, int type, int flags, const char *stream, const void *body,
            size_t len)
{
    at = mempcpy(at, (char[]){0, 0, (char)len, (char)type, (char)flags}, 5);
    return mempcpy(mempcpy(at, stream, 4), body, len);
}

/* Each field is a fixed64: the key, the value, and the expected value. */
static char *
store_call(char *at, const char *stream, const char *message, size_t len)
{
    static const char head[] = "\x88\x0f\x10\x10"
                               "application/grpc";
    char trailer[] = "\0\x0bgrpc-status\x02"
                     "00",
         reply[14] = {[4] = 9, [5] = 1 << 3 | 1};
    long long fields[4] = {0, 0, -1, -1}, *value, read;

    for (size_t i = 5; i + 9 <= len; i += 9)
        memcpy(&fields[message[i] >> 3 & 3], message + i + 1, 8);
    value = &values[(unsigned long long)fields[1] % KEYS];
    if (fields[2] < 0 && *value == 0)
        trailer[15] = '5'; /* NOT_FOUND */
    else if (fields[3] >= 0 && *value != fields[3] + 1)
        trailer[14] = '1'; /* ABORTED */
    else if (fields[2] >= 0)
        *value = fields[2] + 1;
    read = *value - 1;
    memcpy(reply + 6, &read, 8);
    at = store_frame(at, HEADERS, END_HEADERS, stream, head, sizeof(head) - 1);
    at = store_frame(at, DATA, 0, stream, reply, sizeof(reply));
    return store_frame(at, HEADERS, END_HEADERS | END_STREAM, stream, trailer,
                       sizeof(trailer) - 1);
}

/* The client writes whole frames, which are short. */
static bool
store_answer_grpc(int fd)
{
    static const char connection[4], window[4] = {0x70};
    char in[2048], out[32 * sizeof(in)], *end = out, *at = in;
    ssize_t len = read(fd, in, sizeof(in));

    if (len >= 24 && memcmp(in, "PRI ", 4) == 0) {
        end = store_frame(end, SETTINGS, 0, connection, "", 0);
        end = store_frame(end, WINDOW_UPDATE, 0, connection, window, 4);
        at += 24;
    }
    for (size_t size; in + len - at >= FRAME_HEAD; at += FRAME_HEAD + size) {
        size = (unsigned char)at[1] * 256u + (unsigned char)at[2];
        if (size > (size_t)(in + len - at - FRAME_HEAD))
            return false;
        if (at[3] == DATA && size > 0)
            end = store_call(end, at + 5, at + FRAME_HEAD, size);
        else if ((at[3] == SETTINGS || at[3] == PING) && at[4] != ACK)
            end = store_frame(end, at[3], ACK, connection, at + FRAME_HEAD,
                              at[3] == PING ? size : 0);
    }
    return len > 0 && (end == out || write(fd, out, (size_t)(end - out)) > 0);
}

static int
store_serve(bool (*answer)(int fd))
{
    const struct sockaddr_in any = {.sin_family = AF_INET,
                                    .sin_port = htons(PORT)};
    int listener = socket(AF_INET, SOCK_STREAM, 0), all = epoll_create1(0);
    struct epoll_event events[EVENTS_MAX] = {{EPOLLIN, {.fd = listener}}};

    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (const struct sockaddr *)&any, sizeof(any)) < 0 ||
        listen(listener, SOMAXCONN) < 0)
        return 1;
    epoll_ctl(all, EPOLL_CTL_ADD, listener, events);
    for (;;)
        for (int i = epoll_wait(all, events, EVENTS_MAX, -1); i-- > 0;) {
            struct epoll_event e = events[i];

            if (e.data.fd == listener) {
                e.data.fd = accept(listener, NULL, NULL);
                epoll_ctl(all, EPOLL_CTL_ADD, e.data.fd, &e);
            } else if (!answer(e.data.fd)) {
                close(e.data.fd);
            }
        }
}

static long long
store_number(const char *line, const char *key)
{
    const char *at = strstr(line, key);

    return at == NULL ? 0 : strtoll(at + strlen(key), NULL, 10);
}

/* Prints the rest of the response, and returns whether the socket is sound. */
static bool
store_ask(int fd, const char *line, long long key)
{
    long long value = store_number(line, "\"value\":");
    bool reads = strstr(line, "\"read\"") != NULL;
    char text[512] = "", *body;

    if (reads)
        dprintf(fd, "GET /%lld HTTP/1.1\r\n\r\n", key);
    else if (strstr(line, "\"cas\"") != NULL)
        dprintf(fd, "POST /%lld/%lld/%lld HTTP/1.1\r\n\r\n", key,
                store_number(line, "\"expected\":"), value);
    else
        dprintf(fd, "PUT /%lld/%lld HTTP/1.1\r\n\r\n", key, value);
    if (read(fd, text, sizeof(text) - 1) <= 0 ||
        (body = strstr(text, "\r\n\r\n")) == NULL) {
        puts("\"unknown\",\"error\":\"closed\"}");
        return false;
    }
    if (reads)
        printf("\"ok\",\"result\":{\"value\":%s}}\n",
               store_number(text, " ") == 404 ? "null" : body + 4);
    else
        printf("\"ok\",\"result\":{\"code\":\"%s\"}}\n",
               store_number(text, " ") == 412 ? "value_mismatch" : "ok");
    return true;
}

static int
store_dial(const struct sockaddr_in *node)
{
    const struct timeval patience = {.tv_sec = 1};
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience));
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience));
    if (connect(fd, (const struct sockaddr *)node, sizeof(*node)) == 0)
        return fd;
    close(fd);
    return -1;
}

static int
store_client(void)
{
    static char line[1 << 16];
    struct sockaddr_in nodes[NODES_MAX];
    int fds[NODES_MAX], count = 0;
    char host[32];

    for (const char *at = fgets(line, sizeof(line), stdin) ?: "";
         count < NODES_MAX && (at = strstr(at, "\"host\":")) != NULL &&
         sscanf(at++, "\"host\":\"%31[^\"]", host) == 1;
         fds[count++] = -1)
        nodes[count] = (struct sockaddr_in){
            .sin_family = AF_INET,
            .sin_port = htons((uint16_t)store_number(at, "\"port\":")),
            .sin_addr = {inet_addr(host)}};
    puts("{\"protocol\":1}");
    while (count > 0 && fflush(stdout) == 0 &&
           fgets(line, sizeof(line), stdin) != NULL) {
        long long key = store_number(line, "\"key\":");
        int *fd = &fds[key % count];

        printf("{\"id\":%lld,\"outcome\":", store_number(line, "\"id\":"));
        if (*fd < 0 && (*fd = store_dial(&nodes[key % count])) < 0) {
            puts("\"fail\",\"error\":\"refused\"}");
        } else if (!store_ask(*fd, line, key)) {
            close(*fd);
            *fd = -1;
        }
    }
    return 0;
}

static int
store_log(long long mb)
{
    for (long long i = 0, bytes = 0; bytes < mb * 1000000 && !ferror(stdout);
         i++)
        bytes += printf("INFO request %lld took 17 ms on thread 4\n", i);
    return 0;
}

/* A child begins with its parent's peak, so the parent must be this small. */
static int
store_time(const char *path, char **words)
{
    FILE *out = fopen(path, "we");
    struct rusage used;
    int status = 0;
    pid_t pid;

    prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (out == NULL || (pid = fork()) < 0)
        return 1;
    if (pid == 0) {
        execvp(words[0], words);
        _exit(127);
    }
    waitpid(pid, &status, 0);
    while (wait(NULL) > 0)
        continue;
    getrusage(RUSAGE_CHILDREN, &used);
    fprintf(out, "%f %ld\n",
            (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6,
            used.ru_maxrss);
    fclose(out);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int
main(int argc, char **argv)
{
    if (argc > 3 && strcmp(argv[1], "time") == 0)
        return store_time(argv[2], argv + 3);
    if (argc > 2 && strcmp(argv[1], "log") == 0)
        return store_log(strtoll(argv[2], NULL, 10));
    signal(SIGPIPE, SIG_IGN);
    forgetful = argc > 2;
    if (argc > 1 && strcmp(argv[1], "grpc") == 0)
        return store_serve(store_answer_grpc);
    return argc > 1 && strcmp(argv[1], "serve") == 0 ? store_serve(store_answer)
                                                     : store_client();
}
