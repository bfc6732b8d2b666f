/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/service-watch.h"
#include "analyzer/unset-keys.h"
#include "base/log.h"
#include "base/signals.h"
#include "deployment/monitor.h"
#include "harness/trial/patience.h"
#include "harness/trial/trial-internal.h"

#define PATIENCE_PAUSE_MIN_NS (5 * NS_PER_MS)
#define PATIENCE_PAUSE_NS (200 * NS_PER_MS)

static int64_t
patience_elapsed_ns(const struct patience *p)
{
    return clock_now_ns(clock_monotonic()) - p->began_ns;
}

int64_t
patience_used_ns(const struct patience *p)
{
    int64_t lost_ns = monitor_lost_ns(p->trial->deployment->monitor);

    return patience_elapsed_ns(p) - MAX(lost_ns - p->lost_ns, 0);
}

/* Returns the time of the wait: what the host withholds beyond the limit
 * counts.
 */
static int64_t
patience_counted_ns(const struct patience *p)
{
    return MAX(patience_used_ns(p), patience_elapsed_ns(p) - p->most_ns);
}

/* A system that has stalled for longer during the load has had its grace. */
static void
patience_enter_grace(struct patience *p)
{
    struct trial *t = p->trial;

    if (service_watch_state(t->records.history_path, true) == SERVICE_STALLED) {
        p->grace_ns = 0;
        return;
    }
    p->late = true;
    if (!atomic_exchange(&t->first->in_grace, true))
        log_info("run",
                 "no recovery within %.0f s; '" RECOVERY_KEY "' is not set, so "
                 "waiting %.0f s more",
                 (double)p->length_ns / 1e9, (double)p->grace_ns / 1e9);
}

int64_t
patience_left_ns(struct patience *p)
{
    int64_t counted_ns = patience_counted_ns(p);

    if (counted_ns >= p->length_ns && p->grace_ns > 0 && !p->late)
        patience_enter_grace(p);
    if (counted_ns >= p->length_ns + p->grace_ns)
        return 0;
    if (patience_elapsed_ns(p) > MAX(p->length_ns, counted_ns + NS_PER_S))
        atomic_store(&p->trial->first->progress.needs_rest, true);
    return p->length_ns + (p->late ? p->grace_ns : 0) - counted_ns;
}

void
patience_pause(struct patience *p, bool rate_limited)
{
    int64_t most_ns = rate_limited ? patience_left_ns(p) : 0;

    p->pause_ns = MIN(MAX(2 * p->pause_ns, PATIENCE_PAUSE_MIN_NS),
                      MAX(most_ns, PATIENCE_PAUSE_NS));
    /* The last pause is the longest, and lasts at least half of the wait. */
    if (3 * p->pause_ns > most_ns)
        p->pause_ns = MAX(p->pause_ns, most_ns);
    for (int64_t left_ns = p->pause_ns; left_ns > 0 && !signals_hurry();
         left_ns -= PATIENCE_PAUSE_NS)
        clock_sleep_ns(clock_monotonic(), MIN(left_ns, PATIENCE_PAUSE_NS));
}

static int64_t
patience_now_ns(struct clock *c)
{
    struct patience *p = (struct patience *)c;

    return patience_is_over(p) ? INT64_MAX / 2 : patience_counted_ns(p);
}

static void
patience_sleep_until_ns(struct clock *c, int64_t until_ns)
{
    clock_sleep_ns(clock_monotonic(), MAX(until_ns - patience_now_ns(c), 0));
}

struct patience
patience_begin(struct trial *t, int64_t length_ns)
{
    return (struct patience){
        .clock = {patience_now_ns, patience_sleep_until_ns},
        .trial = t,
        .began_ns = clock_now_ns(clock_monotonic()),
        .length_ns = length_ns,
        .lost_ns = monitor_lost_ns(t->deployment->monitor),
        .most_ns = MAX(SERVICE_EXTENSION_NS, length_ns)};
}

int64_t
patience_grace_ns(const struct trial *t)
{
    const json_t *params = trial_system(t)->params;

    /* A system in C has no system.yaml. */
    return json_object_get(params, "client") != NULL &&
                   json_object_get(params, RECOVERY_KEY) == NULL
               ? RECOVERY_GRACE_NS
               : 0;
}

struct patience
patience_for_recovery(struct trial *t, int64_t length_ns, const char *awaited)
{
    struct patience p = patience_begin(t, length_ns);

    p.awaited = awaited;
    p.grace_ns = t->ending.troubled ? 0 : patience_grace_ns(t);
    return p;
}

void
patience_met(struct patience *p)
{
    struct note note = {.name = RECOVERY_LATE_NOTE};

    if (!p->late || signals_hurry())
        return;
    p->late = false;
    note_text(&note, "text", p->awaited);
    note_int(&note, "waited_ns", patience_elapsed_ns(p));
    note_record(&note, p->trial->records.history);
}

void
patience_note(const struct patience *p, struct note *note)
{
    int64_t due_ns = p->length_ns + p->grace_ns;
    int64_t owed_ns = patience_elapsed_ns(p) < due_ns + p->most_ns
                          ? 0
                          : MAX(due_ns - patience_used_ns(p), 0);

    note_int(note, "owed_ns", owed_ns);
    if (owed_ns > 0)
        note_int(note, "extended_ns", patience_elapsed_ns(p) - due_ns);
}
