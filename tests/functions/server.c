/* SPDX-License-Identifier: Apache-2.0 */
/* Hands out ids over HTTP. server.go and server.rs have the same functions. */
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long counter, booted_s, crash_ms;
static bool planted;

static long
read_ms(clockid_t clock)
{
    struct timespec t;

    clock_gettime(clock, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static void
watch_clock(void)
{
    long up_s = read_ms(CLOCK_MONOTONIC) / 1000;
    struct timeval now;

    gettimeofday(&now, NULL);
    if (read_ms(CLOCK_REALTIME) / 1000 - up_s > booted_s + 1800 &&
        now.tv_sec - up_s > booted_s + 1800 &&
        time(NULL) - up_s > booted_s + 1800)
        fputs("the clock is ahead\n", stderr);
}

static long
next_id(void)
{
    long id;

    pthread_mutex_lock(&lock);
    id = planted ? counter : counter++;
    pthread_mutex_unlock(&lock);
    pthread_mutex_lock(&lock);
    counter = counter > id ? counter : id + 1;
    pthread_mutex_unlock(&lock);
    return id;
}

static void
recover(void)
{
    puts("restarted");
}

static void
export_all(void)
{
    puts("exported");
}

static void *
serve(void *socket)
{
    FILE *in = fdopen((int)(long)socket, "r");
    char line[512];

    while (fgets(line, sizeof(line), in) != NULL) {
        if (strncmp(line, "GET /export", 11) == 0)
            export_all();
        if (line[0] != '\r')
            continue;
        watch_clock();
        if (crash_ms != 0 && read_ms(CLOCK_MONOTONIC) > crash_ms)
            raise(SIGTRAP);
        dprintf(fileno(in),
                "HTTP/1.1 200 OK\r\nContent-Length: 18\r\n\r\n%18ld",
                next_id());
    }
    fclose(in);
    return NULL;
}

int
main(int argc, char **argv)
{
    struct sockaddr_in address = {AF_INET, htons(7000)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    planted = argc > 1 && strcmp(argv[1], "planted") == 0;
    counter = read_ms(CLOCK_MONOTONIC) * 1000;
    if (argc > 1 && strcmp(argv[1], "crashes") == 0)
        crash_ms = read_ms(CLOCK_MONOTONIC) + 2000;
    booted_s = (read_ms(CLOCK_REALTIME) - read_ms(CLOCK_MONOTONIC)) / 1000;
    if (open("/data/started", O_CREAT | O_EXCL, 0600) < 0)
        recover();
    signal(SIGPIPE, SIG_IGN);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        listen(listener, 64) < 0)
        return 1;
    for (pthread_t thread;;) {
        long client = accept(listener, NULL, NULL);

        if (client >= 0 &&
            pthread_create(&thread, NULL, serve, (void *)client) == 0)
            pthread_detach(thread);
    }
}
