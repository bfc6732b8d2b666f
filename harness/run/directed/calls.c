/* SPDX-License-Identifier: Apache-2.0 */
/* The faults of harness/run/call-faults.h, with a variant for each class. */
#include "config.h"

#include "harness/run/call-faults.h"
#include "harness/run/directed/steps.h"
#include "workloads/catalog.h"

#define CALLS_THOROUGH_NS (900 * NS_PER_S)

static struct call_faults
calls_choose(const struct directed_context *c)
{
    return call_faults_of(
        c->subject->system, (unsigned)c->subject->target.node_count,
        c->workload, c->rounds == 0 ? CALL_FAULTS_USUAL_NS : CALLS_THOROUGH_NS);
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
calls_variants(const struct directed_context *c, struct directed_variants *all)
{
    CLEANUP(call_faults_release) struct call_faults faults = calls_choose(c);
    const char *class;
    json_t *unused;

    json_object_foreach (c->subject->classes, class, unused) {
        CLEANUP_FREE char *name = xasprintf("calls-%s", class);

        if (calls_length_ns(&faults, class) > 0 &&
            subject_untested(c->subject, c->workload, class) == NULL)
            directed_add_variant(
                c, all,
                (struct directed_variant){.name = name, .class = class});
    }
}

static bool
calls_plan(struct directed_plan *p)
{
    CLEANUP(call_faults_release)
    struct call_faults faults = calls_choose(p->context);
    int64_t ns = calls_length_ns(&faults, p->variant->class);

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
