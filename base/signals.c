/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <signal.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/signals.h"

/* timeout(1), a shell's 'kill %1' and a service manager signal the whole group:
 * the supervisor then passes on what this process got already. */
#define SIGNALS_APART_NS (500 * NS_PER_MS)

static volatile sig_atomic_t signals;

static void
signals_take(int signo)
{
    static int64_t last_ns;
    int64_t now_ns = clock_now_ns(clock_monotonic());

    (void)signo;
    if (signals == 0 || now_ns - last_ns >= SIGNALS_APART_NS)
        signals++;
    last_ns = now_ns;
}

void
signals_catch(void)
{
    struct sigaction action = {.sa_handler = signals_take};

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
}

int
signals_count(void)
{
    return signals;
}

bool
signals_came(void)
{
    return signals > 0;
}
