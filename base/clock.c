/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"

static int64_t
monotonic_now_ns(struct clock *c)
{
    struct timespec ts;

    (void)c;
    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (int64_t)ts.tv_sec * NS_PER_S + ts.tv_nsec;
}

static void
monotonic_sleep_until_ns(struct clock *c, int64_t until_ns)
{
    struct timespec ts = {.tv_sec = until_ns / NS_PER_S,
                          .tv_nsec = until_ns % NS_PER_S};

    (void)c;
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &ts, NULL) == EINTR)
        ;
}

struct clock *
clock_monotonic(void)
{
    static struct clock clock = {.now_ns = monotonic_now_ns,
                                 .sleep_until_ns = monotonic_sleep_until_ns};

    return &clock;
}

int64_t
clock_now_ns(struct clock *c)
{
    return c->now_ns(c);
}

void
clock_sleep_ns(struct clock *c, int64_t duration_ns)
{
    if (duration_ns > 0)
        c->sleep_until_ns(c, c->now_ns(c) + duration_ns);
}

bool
clock_poll(struct clock *c, int64_t deadline_ns, int64_t interval_ns,
           bool (*ready)(void *ctx), void *ctx)
{
    assert(interval_ns > 0);
    for (;;) {
        int64_t now;

        if (ready(ctx))
            return true;
        now = clock_now_ns(c);
        if (now >= deadline_ns)
            return false;
        if (deadline_ns - now < interval_ns)
            interval_ns = deadline_ns - now;
        clock_sleep_ns(c, interval_ns);
    }
}

int64_t
clock_wall_ns(void)
{
    struct timespec ts;

    clock_gettime(CLOCK_REALTIME, &ts);
    return (int64_t)ts.tv_sec * NS_PER_S + ts.tv_nsec;
}

int64_t
clock_suspended_ns(void)
{
    struct timespec awake, all;

    clock_gettime(CLOCK_MONOTONIC, &awake);
    clock_gettime(CLOCK_BOOTTIME, &all);
    return (int64_t)(all.tv_sec - awake.tv_sec) * NS_PER_S + all.tv_nsec -
           awake.tv_nsec;
}

void
clock_format_utc(int64_t wall_ns, char ret[static 21])
{
    time_t seconds = (time_t)(wall_ns / NS_PER_S);
    struct tm tm;

    gmtime_r(&seconds, &tm);
    strftime(ret, 21, "%Y-%m-%dT%H:%M:%SZ", &tm);
}

/* Several parts add up, as in "1m30s". Only a lone number needs no unit. */
bool
duration_parse(const char *text, int64_t *ret_ns)
{
    /* The first that matches counts: "ms" before "m", and none comes last. */
    static const struct {
        const char *suffix;
        int64_t unit_ns;
    } units[] = {{"ms", NS_PER_MS},       {"s", NS_PER_S},
                 {"m", 60 * NS_PER_S},    {"h", 3600 * NS_PER_S},
                 {"d", 86400 * NS_PER_S}, {"us", NS_PER_US},
                 {"", NS_PER_S}};
    const char *at = text;
    double ns = 0;

    do {
        char *end;
        double amount = strtod(at, &end);
        size_t i = 0;

        while (strncmp(end, units[i].suffix, strlen(units[i].suffix)) != 0)
            i++;
        if (*at < '0' || *at > '9' ||
            (units[i].suffix[0] == '\0' && (at != text || *end != '\0')))
            return false;
        ns += amount * (double)units[i].unit_ns;
        at = end + strlen(units[i].suffix);
    } while (*at != '\0');
    if (ns > 9e15)
        return false;
    *ret_ns = (int64_t)(ns + 0.5);
    return true;
}
