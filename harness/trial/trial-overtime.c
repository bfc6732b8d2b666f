/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/service-watch.h"
#include "harness/trial/patience.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-overtime.h"

#define OVERTIME_POLL_NS (100 * NS_PER_MS)
/* Each wait here has a shorter deadline of its own. */
#define OVERTIME_MAX_NS (24 * 3600 * NS_PER_S)

static bool
overtime_has_limit(const struct trial *t)
{
    return json_object_get(trial_system(t)->params, "max_outage") != NULL;
}

int64_t
trial_overtime_deadline_ns(const struct trial *t, int64_t window_end_ns)
{
    return window_end_ns + (overtime_has_limit(t) ? OVERTIME_MAX_NS : 0);
}

/* Returns whether all faults have ended. Some last until the heal phase. */
static bool
overtime_end_faults(struct trial *t)
{
    struct nemesis_summary faults = {0};

    if (t->nemesis != NULL) {
        nemesis_stop(t->nemesis);
        nemesis_summary(t->nemesis, &faults);
    }
    return faults.under_way == 0;
}

/* Returns false if the load cannot go on. */
static bool
overtime_rest(struct trial *t, int64_t ns)
{
    clock_sleep_ns(clock_monotonic(), ns);
    trial_network_poll(t);
    return trial_load_goes_on(t);
}

/* Nobody renews the leases of the faults that stay. A look reads the whole
 * history, so the clients get as much time as it took. */
static void
overtime_await_writes(struct trial *t)
{
    int64_t limit_ns = overtime_end_faults(t)
                           ? trial_recovery_ns(t)
                           : MIN(trial_recovery_ns(t), NEMESIS_RENEW_NS);
    const struct patience wait =
        patience_begin(t->deployment->monitor, limit_ns);
    int64_t look_ns;

    do {
        look_ns = -clock_now_ns(clock_monotonic());
        if (history_sync(t->records.history, &(struct error){0}) < 0 ||
            !service_watch_owes_writes(t->records.history_path))
            return;
        look_ns += clock_now_ns(clock_monotonic());
    } while (!patience_is_over(&wait) &&
             overtime_rest(t, MAX(OVERTIME_POLL_NS, look_ns)));
}

void
trial_overtime(struct trial *t)
{
    if (overtime_has_limit(t) && trial_load_goes_on(t))
        overtime_await_writes(t);
}
