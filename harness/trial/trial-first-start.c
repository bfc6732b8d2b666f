/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Deploys a system whose plan has a trigger with "during: first-start".
 *
 * Happy path: install, start the nemesis early, start the daemons, and wait
 * until the faults are healed and all nodes serve.
 *
 * Failure modes: a fault may break a start or a setup, which is then run again.
 * A system that does not serve after its faults were healed has a violation of
 * availability, and the trial ends there.
 */
#include "config.h"

#include "base/signals.h"
#include "deployment/deploy.h"
#include "deployment/note.h"
#include "harness/trial/trial-internal.h"

#define FIRST_START_POLL_NS (20 * NS_PER_MS)

static struct nemesis_summary
first_start_faults(const struct trial *t)
{
    struct nemesis_summary faults;

    nemesis_summary(t->nemesis, &faults);
    return faults;
}

static bool
first_start_is_calm(void *ctx)
{
    return first_start_faults(ctx).under_way == 0 || signals_came();
}

/* Records the failure as the checker availability reads it. */
static void
first_start_give_up(struct trial *t, const struct patience *wait,
                    const char *why)
{
    struct note note = {.name = "ready"};

    trial_note_unready(t, &note, why);
    note_int(&note, "waited_ns",
             clock_now_ns(clock_monotonic()) - wait->began_ns);
    patience_note(wait, &note);
    note_bool(&note, "serves", false);
    note_record(&note, t->records.history);
    t->verdict.cut_short = true;
}

static bool
first_start_has_exit(struct trial *t)
{
    struct deployment *d = t->deployment;
    char what[SYSTEM_MISSING_MAX];

    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++) {
        const struct system_node n =
            system_node(trial_system(t), trial_cluster(t), i, d->remotes);

        if (system_find_exited(&n, what))
            return true;
    }
    return false;
}

/* Each round ends with a failure, or with a system that serves. A fault during
 * the round makes either worthless. */
static int
first_start_await(struct trial *t, int64_t timeout_ns, struct error *err)
{
    struct deployment *d = t->deployment;
    struct clock *clock = clock_monotonic();
    struct patience wait;
    unsigned injected;
    bool set_up;
    int result;

    do {
        if (!clock_poll(clock, clock_now_ns(clock) + timeout_ns,
                        FIRST_START_POLL_NS, first_start_is_calm, t))
            return error_set(err, ERROR_ENVIRONMENT,
                             "a fault of the first start is not healed after "
                             "%lld s; give it a 'duration'",
                             (long long)(timeout_ns / NS_PER_S));
        injected = first_start_faults(t).injected;
        set_up = deploy_resume_setup(trial_cluster(t), trial_system(t),
                                     d->remotes, d->spec.cancelled, err) == 0;
        wait = patience_begin(t, timeout_ns);
        result = set_up ? deploy_wait_ready(trial_cluster(t), trial_system(t),
                                            d->remotes, &wait.clock, timeout_ns,
                                            d->spec.cancelled, err)
                        : -1;
    } while (!signals_came() && (!first_start_is_calm(t) ||
                                 first_start_faults(t).injected != injected));
    if (result == 0 || injected == 0 || signals_came())
        return result;
    if (!set_up && !first_start_has_exit(t))
        return error_wrap(err, "a fault interrupted the setup, which failed "
                               "when it ran again; it must be idempotent");
    first_start_give_up(t, &wait, err->text);
    return 0;
}

int
trial_first_start(struct trial *t, int64_t timeout_ns, struct error *err)
{
    struct deployment *d = t->deployment;
    struct nemesis_summary faults;
    struct error why = {0};
    int result;

    if (deployment_install_only(d, t->workload->ops->capability, t->spec.bug,
                                t->spec.seed, err) < 0 ||
        trial_start_nemesis(t, true, err) < 0)
        return -1;
    result = deploy_restart(trial_cluster(t), trial_system(t), d->remotes,
                            d->spec.cancelled, &why);
    faults = first_start_faults(t);
    if (result == 0 || faults.injected + faults.under_way > 0)
        result = first_start_await(t, timeout_ns, &why);
    if (result < 0)
        *err = why;
    return result;
}
