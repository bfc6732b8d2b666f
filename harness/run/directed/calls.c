/* SPDX-License-Identifier: Apache-2.0 */
/* The faults of harness/run/call-faults.h, with a variant for each class, or a
 * short one for each fault. */
#include "config.h"

#include <sys/param.h>

#include "analyzer/job-backlog.h"
#include "base/program/downstream.h"
#include "harness/run/call-faults.h"
#include "harness/run/directed/steps.h"
#include "workloads/catalog.h"

#define CALLS_THOROUGH_NS (900 * NS_PER_S)

static struct call_faults
calls_choose(const struct directed_context *c)
{
    int64_t usual_ns =
        c->rounds == 0 ? CALL_FAULTS_USUAL_NS : CALLS_THOROUGH_NS;

    return call_faults_of(c->subject->system,
                          (unsigned)c->subject->target.node_count, c->workload,
                          c->round_ns ?: usual_ns);
}

static int64_t
calls_length_ns(const struct call_faults *all, const char *class)
{
    int64_t ns = 0;

    for (unsigned i = 0; i < all->count; i++)
        if (string_is(all->items[i].class, class))
            ns += all->items[i].period_ns;
    return ns;
}

static const char *
calls_why_not(const struct directed_context *c)
{
    return workload_has_effects(c->subject->system, c->workload)
               ? NULL
               : "the workload calls no 'downstream' service";
}

static void
calls_add_single_faults(const struct directed_context *c,
                        const struct call_faults *faults,
                        struct directed_variants *all)
{
    for (unsigned i = 0; i < faults->count; i++) {
        CLEANUP_FREE char *name = xasprintf("calls-%u", i + 1);

        directed_add_variant(
            c, all,
            (struct directed_variant){
                .name = name, .kind = faults->items[i].kind, .index = i});
    }
}

static void
calls_variants(const struct directed_context *c, struct directed_variants *all)
{
    CLEANUP(call_faults_release) struct call_faults faults = calls_choose(c);

    if (c->round_ns > 0) {
        calls_add_single_faults(c, &faults, all);
        return;
    }
    FOR_EACH (own, c->subject->classes) {
        const char *class = own->name;
        CLEANUP_FREE char *name = xasprintf("calls-%s", class);

        if (calls_length_ns(&faults, class) > 0 &&
            subject_untested(c->subject, c->workload, class) == NULL)
            directed_add_variant(
                c, all,
                (struct directed_variant){.name = name, .class = class});
    }
}

/* Returns the keys that make the fault wait for the end of the calm period. */
static json_t *
calls_delay(const struct call_fault *f, int64_t calm_ms)
{
    json_t *keys = json_deep_copy(f->entry), *on = json_object_get(keys, "on");

    json_object_del(keys, "fault");
    if (on == NULL)
        json_object_set_new(keys, "at",
                            sketch_duration(calm_ms + f->idle_ns / NS_PER_MS));
    else
        json_object_set_new(keys, "on",
                            json_pack("[{s:s, s:o}, O]", "call", "effect",
                                      "after", sketch_duration(calm_ms), on));
    return keys;
}

static bool
calls_plan_single_fault(struct directed_plan *p,
                        const struct call_faults *faults)
{
    const struct call_fault *f = &faults->items[p->variant->index];
    const struct kinds *k = p->context->kinds;
    int64_t calm_ms = faults->calm_ns / NS_PER_MS;

    sketch_set_window(p->scenario,
                      calm_ms +
                          (f->period_ns + PLAN_HEAL_RESERVE_NS) / NS_PER_MS);
    if (f->idle_ns > 0)
        kinds_add_fault(
            k, p->scenario, "silence",
            json_pack("{s:o, s:o}", "at", sketch_duration(calm_ms), "duration",
                      sketch_duration((f->idle_ns + CALL_SILENCE_OVERLAP_NS) /
                                      NS_PER_MS)),
            p->rng);
    if (f->backlog)
        json_array_append_new(sketch_faults(p->scenario),
                              call_faults_flood(f, faults->calm_ns));
    return kinds_add_fault(k, p->scenario, f->kind, calls_delay(f, calm_ms),
                           p->rng);
}

static bool
calls_plan(struct directed_plan *p)
{
    CLEANUP(call_faults_release)
    struct call_faults faults = calls_choose(p->context);
    int64_t ns = calls_length_ns(&faults, p->variant->class);

    if (p->context->round_ns > 0)
        return calls_plan_single_fault(p, &faults);
    json_object_update_new(
        p->scenario,
        json_pack("{s:o, s:b}", "nemesis",
                  call_faults_schedule(&faults, p->variant->class, NULL),
                  "await_restarts", true));
    sketch_set_window(p->scenario,
                      (faults.calm_ns + ns + PLAN_HEAL_RESERVE_NS) / NS_PER_MS);
    directed_require(p, INT64_MAX);
    return ns > 0;
}

const struct directed_trial directed_calls = {
    .name = "calls",
    .description = "faults while a worker calls the downstream service",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD | DIRECTED_MIXED_IN,
    .why_not = calls_why_not,
    .variants = calls_variants,
    .plan = calls_plan,
};

/* ---- jobs that take longer than the lease ---- */

/* Few calls wait, so that a worker is free to take their jobs. */
#define LONG_JOBS_RATE 0.05
#define LONG_JOBS_MARGIN_MS 3000

static const char *
long_jobs_why_not(const struct directed_context *c)
{
    const json_t *params = c->subject->system->params;

    if (calls_why_not(c) != NULL)
        return calls_why_not(c);
    return json_get_path(params, DOWNSTREAM_KEY, "lease") == NULL ||
                   downstream_promises_of(params).lease_ns >
                       JOB_BACKLOG_WAIT_MAX_NS
               ? "'downstream' has no 'lease' of at most two minutes"
               : NULL;
}

/* The trial has no other fault, which could excuse a repeat. */
static bool
long_jobs_plan(struct directed_plan *p)
{
    int64_t lease_ms =
        downstream_promises_of(p->context->subject->system->params).lease_ns /
        NS_PER_MS;
    int64_t ms = lease_ms + MAX(LONG_JOBS_MARGIN_MS, lease_ms / 4);

    directed_wait(p, LONG_JOBS_MARGIN_MS);
    return directed_append(p, "downstream-slow",
                           json_pack("{s:f, s:o}", "rate", LONG_JOBS_RATE,
                                     "duration", sketch_duration(ms)));
}

const struct directed_trial directed_long_jobs = {
    .name = "long-jobs",
    .description = "healthy jobs that take longer than the lease",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD,
    .kind = "downstream-slow",
    .why_not = long_jobs_why_not,
    .plan = long_jobs_plan,
};
