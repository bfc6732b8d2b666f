/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/log.h"
#include "base/program/downstream.h"
#include "base/yaml.h"
#include "harness/scenario/more-workloads.h"
#include "harness/trial/trial-internal.h"
#include "harness/trial/trial-rate.h"

/* Gates add lanes up to three quarters of the CPUs, so those come first. */
constexpr long RATE_CPU_PERCENT = 50;
constexpr double RATE_USUAL = 40;
constexpr double RATE_USUAL_HEAVY = 20; /* jobs, and workloads without bursts */
/* For systems whose latency does not show how much work they have left. */
constexpr double RATE_PEAK_UNSEEN = 200;
constexpr double RATE_SAVED_FACTOR = 1.5;
/* The peak lasts so long before a fault, and after its start and its heal. */
constexpr int64_t RATE_NEAR_NS = 700 * NS_PER_MS;

void
trial_rate_control(void *trial, double rate)
{
    struct trial *t = trial;
    bool bursts = rate == CONTROL_RATE_BURST;
    bool floods = rate == CONTROL_RATE_BACKLOG;
    bool own = isnan(rate) || bursts || floods;

    pthread_mutex_lock(&t->progress.lock);
    t->pace.controlled = !isnan(rate);
    for (struct trial *m = t; m != NULL && m->load != NULL; m = m->next) {
        load_set_burst(m->load, bursts);
        load_set_flood(m->load, floods);
        load_set_rate(m->load, own           ? m->spec.scenario->rate
                               : isinf(rate) ? 0
                               : rate > 0    ? rate
                                             : LOAD_SILENT);
    }
    pthread_mutex_unlock(&t->progress.lock);
}

static double
rate_busy_max(void)
{
    const char *text = getenv("ORDEAL_CPU_PERCENT");
    char *end;
    long percent;

    if (text == NULL || text[0] == '\0')
        return RATE_CPU_PERCENT / 100.0;
    percent = strtol(text, &end, 10);
    if (*end == '\0' && percent >= 0 && percent <= 100)
        return (double)percent / 100;
    log_warning("run",
                "ORDEAL_CPU_PERCENT must be a number from 0 to 100, "
                "continuing with %ld",
                RATE_CPU_PERCENT);
    return RATE_CPU_PERCENT / 100.0;
}

static bool
rate_has_jobs(const struct trial *t)
{
    return downstream_promises_of(trial_system(t)->params).declared;
}

/* A table of operation ids that fills up would leave little but refusals. The
 * cost of checking a user's workload is not known. */
static double
rate_peak_max(const struct trial *m)
{
    const struct system *s = trial_system(m);

    if (s->memory_new != NULL || !m->workload->can_burst)
        return 0;
    return s->promises.eventual || rate_has_jobs(m) || m->workload->own != NULL
               ? RATE_PEAK_UNSEEN
               : GOVERNOR_PEAK_MAX;
}

void
trial_rate_begin(struct trial_rate *r, struct trial *t)
{
    struct governor_spec spec = {.peak_max = GOVERNOR_PEAK_MAX,
                                 .window_ns = t->spec.window_ns};

    *r = (struct trial_rate){0};
    /* An emulated guest's CPU time says nothing about its host. */
    if (t->deployment->spec.provider == &provider_deterministic_ops)
        return;
    for (const struct trial *m = t; m != NULL; m = m->next) {
        if (m->spec.scenario->rate <= 0)
            continue;
        spec.rate += m->spec.scenario->rate;
        spec.clients += (unsigned)m->spec.scenario->client_count;
        spec.peak_max = MIN(spec.peak_max, rate_peak_max(m));
    }
    if (spec.rate <= 0)
        return;
    spec.usual = rate_has_jobs(t) || !t->workload->can_burst ? RATE_USUAL_HEAVY
                                                             : RATE_USUAL;
    spec.busy_max = rate_busy_max();
    r->trial = t;
    r->began_ns = r->measured_ns = clock_now_ns(clock_monotonic());
    r->least = r->most = spec.rate;
    governor_init(&r->governor, &spec);
    host_meter_init(&r->meter, NULL, "");
}

static struct governor_input
rate_observe(struct trial_rate *r)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    struct governor_input in = {.elapsed_ns = now_ns - r->began_ns, .busy = -1};
    struct nemesis_summary faults = {0};

    for (struct trial *m = r->trial; m != NULL; m = m->next) {
        struct history_stat history;

        history_writer_stat(m->records.history, &history);
        in.history_bytes += history.byte_count;
        in.has_backlog |= load_has_job_backlog(m->load);
        if (m->spec.scenario->rate > 0)
            load_add_counts(m->load, &in.counts);
    }
    if (r->trial->nemesis != NULL)
        nemesis_summary(r->trial->nemesis, &faults);
    in.near_fault = now_ns - faults.changed_ns < RATE_NEAR_NS ||
                    llabs(faults.next_ns - now_ns) < RATE_NEAR_NS;
    if (now_ns - r->measured_ns >= GOVERNOR_SAMPLE_NS) {
        in.busy = fmin(1 - host_meter_read(&r->meter).idle, 1);
        r->measured_ns = now_ns;
    }
    return in;
}

/* Returns false if a control has the rates. */
static bool
rate_scale(struct trial *t, double factor)
{
    bool controlled;

    pthread_mutex_lock(&t->progress.lock);
    controlled = t->pace.controlled;
    for (struct trial *m = t; m != NULL && !controlled; m = m->next)
        if (islessgreater(load_rate(m->load), factor * m->spec.scenario->rate))
            load_set_rate(m->load, factor * m->spec.scenario->rate);
    pthread_mutex_unlock(&t->progress.lock);
    return !controlled;
}

void
trial_rate_step(struct trial_rate *r)
{
    struct governor_input in;
    double rate;

    if (r->trial == NULL)
        return;
    in = rate_observe(r);
    rate = governor_step(&r->governor, &in);
    atomic_store(&r->trial->pace.has_spare_cpu,
                 governor_has_spare_cpu(&r->governor));
    if (!r->trial->spec.scenario->adaptive_rate ||
        !rate_scale(r->trial, rate / r->governor.spec.rate))
        return;
    r->sum += rate;
    r->count++;
    r->least = MIN(r->least, rate);
    r->most = MAX(r->most, rate);
}

static void
rate_scale_workload(json_t *workload, double factor)
{
    double rate = json_get_number(workload, "rate");

    if (rate > 0)
        json_object_set_new(workload, "rate",
                            json_integer((json_int_t)ceil(factor * rate)));
}

/* A retest on a busy host must not pass for lack of load. So the bundle's
 * scenario begins at the mean rate of this run. */
static int
rate_save(struct trial *t, double factor, struct error *err)
{
    CLEANUP_FREE char *text = trial_scenario_text(&t->spec);
    json_auto_t *scenario = yaml_load_text("", text, strlen(text), err);
    json_t *workload;
    size_t i;

    if (scenario == NULL)
        return -1;
    rate_scale_workload(json_object_get(scenario, "workload"), factor);
    json_array_foreach (json_object_get(scenario, MORE_WORKLOADS_KEY), i,
                        workload)
        rate_scale_workload(workload, factor);
    return bundle_add_json(t->records.bundle, "scenario.yaml", scenario, err);
}

void
trial_rate_end(struct trial_rate *r)
{
    struct error err = {0};
    double mean;

    if (r->count == 0)
        return;
    mean = r->sum / r->count;
    rate_scale(r->trial, 1);
    if (mean > RATE_SAVED_FACTOR * r->governor.base &&
        r->trial->records.bundle != NULL &&
        rate_save(r->trial, mean / r->governor.spec.rate, &err) < 0)
        log_warning("run", "%s, continuing", err.text);
    if (r->most - r->least >= 1)
        trial_remark(r->trial,
                     "the rate followed the capacity: %.0f to %.0f operations "
                     "a second",
                     r->least, r->most);
}
