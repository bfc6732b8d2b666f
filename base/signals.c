/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <signal.h>
#include <stdint.h>
#include <sys/param.h>

#include "base/signals.h"

/* timeout(1), a shell's 'kill %1' and a service manager signal the whole group:
 * the supervisor then passes on what this process got already. */
#define SIGNALS_APART_NS (500 * NS_PER_MS)

/* The rest of 10 s is for attempts in flight, and for collecting logs. */
#define SIGNALS_GRACE_NS (7 * NS_PER_S)
#define SIGNALS_COLLECT_NS (5 * NS_PER_S / 2)
/* The logs of a healthy machine take longer, if it is emulated. */
#define SIGNALS_COLLECT_MAX_NS (13 * NS_PER_S)
#define SIGNALS_LOOK_NS (200 * NS_PER_MS)

static volatile sig_atomic_t signals;
static _Atomic int64_t signals_due_ns; /* 0: no wait has to end */

static void
signals_take(int signo)
{
    static int64_t last_ns;
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (signals == 0 || now_ns - last_ns >= SIGNALS_APART_NS)
        signals++;
    last_ns = now_ns;
    if (signo != SIGNALS_PATIENT && signals_due_ns == 0)
        signals_due_ns = now_ns + SIGNALS_GRACE_NS;
}

void
signals_catch(void)
{
    struct sigaction action = {.sa_handler = signals_take};

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    sigaction(SIGNALS_PATIENT, &action, NULL);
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

bool
signals_urgent(void)
{
    return signals_due_ns != 0;
}

void
signals_forget_patient(void)
{
    int count = signals;

    signals = 0;
    if (signals_urgent()) /* also one that has come meanwhile */
        signals = MAX(count, 1);
}

static bool
signals_late_by(int64_t ns)
{
    int64_t due_ns = signals_due_ns;

    return due_ns != 0 && clock_now_ns(clock_monotonic()) >= due_ns + ns;
}

bool
signals_overdue(void)
{
    return signals_late_by(0);
}

bool
signals_expired(void)
{
    return signals_late_by(SIGNALS_COLLECT_NS);
}

bool
signals_abandoned(void)
{
    return signals_late_by(SIGNALS_COLLECT_MAX_NS);
}

bool
signals_hurry(void)
{
    return signals > 1 || signals_overdue();
}

bool
signals_poll(struct clock *c, int64_t deadline_ns, int64_t interval_ns,
             bool (*ready)(void *ctx), void *ctx)
{
    while (!ready(ctx)) {
        int64_t left_ns = deadline_ns - clock_now_ns(c);

        if (left_ns <= 0 || !signals_sleep_ns(c, MIN(left_ns, interval_ns)))
            return false;
    }
    return true;
}

bool
signals_sleep_ns(struct clock *c, int64_t duration_ns)
{
    for (; duration_ns > 0 && !signals_overdue();
         duration_ns -= SIGNALS_LOOK_NS)
        clock_sleep_ns(c, MIN(duration_ns, SIGNALS_LOOK_NS));
    return !signals_overdue();
}
