/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The faults of the downstream service, and the trigger "call: effect".
 *
 * A fault is a rule of the service for the calls of its targets. It is proven
 * once it has hit a call, and it ends with the driver.
 */
#include "config.h"

#include "base/faults/fault-timeline.h"
#include "base/json-get.h"
#include "base/params.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/source.h"
#include "systems/downstream/service.h"

#define CALLS_PROOF_NS (5 * NS_PER_S)
#define CALLS_POLL_NS (20 * NS_PER_MS)
#define CALLS_UNTIL_HEAL_NS (INT64_MAX / 4)
#define CALLS_ATTEMPTS_MAX 1000000

enum { CALLS_SLOW, CALLS_ERROR, CALLS_DROP };

struct calls_fault {
    struct downstream_rule rule;
    unsigned number;
};

static int
calls_setup(struct fault *f, struct error *err)
{
    struct downstream_rule *r = &((struct calls_fault *)f->state)->rule;

    (void)err;
    *r = (struct downstream_rule){.rate = parameter_number(f, "rate"),
                                  .attempts = parameter_whole(f, "attempts"),
                                  .drop = f->ops->variant == CALLS_DROP};
    if (f->ops->variant == CALLS_ERROR)
        r->status = parameter_whole(f, "status");
    if (f->ops->variant == CALLS_SLOW)
        r->delay_ns = parameter_duration_ns(f, "delay") ?: CALLS_UNTIL_HEAL_NS;
    return 0;
}

static bool
calls_available(const struct fault_world *w)
{
    return w->cluster->downstream != NULL;
}

static int
calls_inject(struct fault *f, struct error *err)
{
    struct calls_fault *c = f->state;

    c->rule.nodes = f->targets;
    c->rule.seed = f->seed;
    c->number = downstream_add_rule(f->world->cluster->downstream, &c->rule);
    return 0;
}

static int
calls_count_hits(struct fault *f, enum proof *ret, struct error *err)
{
    const struct calls_fault *c = f->state;
    int64_t hits =
        c->number == 0
            ? -1
            : downstream_rule_hits(f->world->cluster->downstream, c->number);

    json_object_set_new(f->evidence, "rule_present", json_boolean(hits >= 0));
    if (hits >= 0)
        json_object_set_new(f->evidence, "calls_hit", json_integer(hits));
    *ret = (hits < 0) != (f->phase == FAULT_HEALED) ? PROOF_MISMATCH
           : hits == 0                              ? PROOF_INCONCLUSIVE
                                                    : PROOF_CONFIRMED;
    return 0;
}

static int
calls_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
            struct error *err)
{
    calls_count_hits(f, ret, err);
    return *ret != PROOF_INCONCLUSIVE
               ? 0
               : fault_prove_in_time(f, CALLS_PROOF_NS, CALLS_POLL_NS,
                                     calls_count_hits, ret, err);
}

static int
calls_heal(struct fault *f, struct error *err)
{
    const struct calls_fault *c = f->state;

    if (c->number != 0)
        downstream_remove_rule(f->world->cluster->downstream, c->number);
    return 0;
}

#define CALLS_OPS                                                              \
    .needs = FAULT_NEEDS_DOWNSTREAM, .independent = true,                      \
    .state_size = sizeof(struct calls_fault), .setup = calls_setup,            \
    .available = calls_available, .inject = calls_inject,                      \
    .prove = calls_prove, .heal = calls_heal

#define CALLS_PARAMETER_RATE                                                   \
    {                                                                          \
        "rate", PARAMETER_NUMBER,                                              \
            .min = 0.01, .max = 1, .fallback = "0.5",                          \
            .help = "The share of calls that it hits, after the first."        \
    }
#define CALLS_PARAMETER_ATTEMPTS                                               \
    {                                                                          \
        "attempts", PARAMETER_WHOLE,                                           \
            .min = 1, .max = CALLS_ATTEMPTS_MAX, .fallback = "1",              \
            .help = "How many calls it hits for one step of a job."            \
    }

static const struct fault_parameter calls_slow_parameters[] = {
    {"delay", PARAMETER_DURATION, .min = 0.001,
     .help = "How long a response waits. By default until the heal."},
    CALLS_PARAMETER_RATE,
    CALLS_PARAMETER_ATTEMPTS,
    {0},
};

const struct fault_ops fault_downstream_slow_ops = {
    .name = "downstream-slow",
    .description = "a downstream call takes effect, and its response is late",
    .parameters = calls_slow_parameters,
    .variant = CALLS_SLOW,
    CALLS_OPS,
};

static const struct fault_parameter calls_error_parameters[] = {
    {"status", PARAMETER_WHOLE, .min = 400, .max = 599, .fallback = "503",
     .help = "The HTTP status. A 429 has 'Retry-After: 1'."},
    CALLS_PARAMETER_RATE,
    CALLS_PARAMETER_ATTEMPTS,
    {0},
};

const struct fault_ops fault_downstream_error_ops = {
    .name = "downstream-error",
    .description = "a downstream call gets an error, and has no effect",
    .parameters = calls_error_parameters,
    .variant = CALLS_ERROR,
    CALLS_OPS,
};

static const struct fault_parameter calls_drop_parameters[] = {
    CALLS_PARAMETER_RATE,
    CALLS_PARAMETER_ATTEMPTS,
    {0},
};

const struct fault_ops fault_downstream_drop_response_ops = {
    .name = "downstream-drop-response",
    .description = "a downstream call takes effect, and its response is lost",
    .parameters = calls_drop_parameters,
    .variant = CALLS_DROP,
    CALLS_OPS,
};

/* ---- the trigger ---- */

static bool
calls_fire(void *ctx, const struct downstream_call *call)
{
    struct trigger_wait *w = ctx;
    const struct downstream_fields *f = &call->fields;
    CLEANUP_FREE char *cause =
        xasprintf("the effect of %s %.64s", f->job != NULL ? "job" : "tick",
                  f->job ?: f->tick);

    return (json_object_get(w->spec, "step") == NULL ||
            json_get_is(w->spec, "step", f->step)) &&
           trigger_fire(w, call->node, cause, call->id) == TRIGGER_HOLD;
}

static int
calls_arm(struct trigger_wait *w, struct error *err)
{
    struct downstream_watch *watch = xcalloc(1, sizeof(*watch));

    *watch = (struct downstream_watch){
        .holds = calls_fire, .ctx = w, .hold_ns = TRIGGER_HOLD_MAX_NS};
    /* An emulated machine may need seconds for the fault's command. */
    if ((w->world->provider->ops->traits & NODE_MACHINE) != 0)
        watch->hold_ns += FAULT_EXEC_TIMEOUT_NS;
    w->state = watch;
    downstream_watch(w->world->cluster->downstream, watch);
    return 0;
}

/* A killed caller's hang-up may still be on its way, and ends the call. */
static void
calls_release(struct trigger_wait *w, unsigned node, uint64_t call, bool killed)
{
    if (!killed)
        downstream_release(w->world->cluster->downstream, (uint32_t)call);
}

static void
calls_disarm(struct trigger_wait *w)
{
    downstream_unwatch(w->world->cluster->downstream, w->state);
    free(TAKE(w->state));
}

static int
calls_check(const json_t *spec, struct error *err)
{
    static const char *const moments[] = {"effect", NULL};
    const char *step = NULL;
    unsigned ignored = 0;

    return params_string(spec, "step", &step, err) < 0
               ? -1
               : params_choice(spec, "call", moments, &ignored, err);
}

static int
calls_check_system(const json_t *spec, const struct system *s,
                   struct error *err)
{
    if (downstream_promises_of(s->params).declared)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "a trigger with 'call' needs a '" DOWNSTREAM_KEY
                     "' service, which system '%s' does not have",
                     s->name);
}

const struct trigger_source trigger_source_call = {
    .keys = FAULT_KEYS("call", "step"),
    .held_flag = FAULT_AT_EFFECT,
    .check = calls_check,
    .check_system = calls_check_system,
    .arm = calls_arm,
    .release = calls_release,
    .disarm = calls_disarm,
};
