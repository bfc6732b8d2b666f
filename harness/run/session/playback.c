/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/log.h"
#include "base/program/exchange.h"
#include "base/signals.h"
#include "harness/run/session/manual.h"
#include "harness/run/session/playback.h"
#include "harness/scenario/steps.h"
#include "harness/trial/trial-internal.h"
#include "nemesis/fault/scope.h"

#define PLAYBACK_POLL_NS (20 * NS_PER_MS)
/* The error of clients for a port on which nothing listens. */
#define PLAYBACK_NOT_LISTENING "refused"
#define PLAYBACK_EXCUSED_BYTES_MAX 2048
#define PLAYBACK_PEERS "peers"

struct playback {
    struct manual manual;
    struct trial *trial;
    const struct steps *steps;
    size_t index;     /* of the step that runs */
    int64_t ended_ns; /* monotonic: the last step that was not a failover */
    json_t *results[STEPS_MAX];    /* of operations that succeeded */
    uint64_t fault_ids[STEPS_MAX]; /* of faults that were injected */
    struct buf excused;            /* the optional steps that failed, and how */
};

/* Faults know their peers only as n1, n2, ... */
static int
playback_set_peers(const struct layout *l, unsigned node_count,
                   const char *peers, json_t *params, struct error *err)
{
    static const struct layout no_roles;
    struct aliases none = {.layout = &no_roles, .node_count = node_count};
    CLEANUP_FREE char *copy = xstrdup(peers), *names = NULL;
    char *save = NULL;
    node_set nodes = 0;

    for (const char *name = strtok_r(copy, "[, ]", &save); name != NULL;
         name = strtok_r(NULL, "[, ]", &save)) {
        int node = manual_node(l, node_count, name);

        if (node < 0)
            return error_key(err, PLAYBACK_PEERS,
                             "peers: there is no node '%.64s'", name);
        nodes |= (node_set)1 << node;
    }
    names = aliases_name(&none, nodes);
    if (nodes != 0)
        json_object_set_new(params, PLAYBACK_PEERS, json_string(names));
    return 0;
}

/* ---- before the run ---- */

static int
playback_check_fault(const struct scenario *s, const struct system *system,
                     const struct step *step, const char *target, bool *aliased,
                     struct error *err)
{
    const struct plan plan = {.node_count = (unsigned)s->node_count,
                              .layout = system->layout};
    const struct provider_ops *provider = provider_find(s->provider);
    json_auto_t *json =
        json_pack("{s:s, s:s*}", "fault", step->name, "target", target);
    CLEANUP(plan_entry_release)
    struct plan_entry e = {.params = json_deep_copy(step->args)};
    char given[TARGET_SPEC_MAX] = "";
    CLEANUP_FREE char *peers = NULL;

    if (plan_entry_read(json, &plan, &e, err) < 0 ||
        target_read(e.params, PLAYBACK_PEERS, given, err) < 0)
        return -1;
    if (e.ops->control || target_needs_event(e.spec.kind))
        return error_set(err, ERROR_CONFIG, "'%s' works only in a 'nemesis'",
                         e.ops->control ? step->name : e.target);
    if (*aliased) /* the node is not known yet */
        e.spec = (struct target_spec){.kind = TARGET_ONE};
    peers = aliases_assume(&plan.layout, plan.node_count, given, aliased);
    if (playback_set_peers(&plan.layout, plan.node_count, peers, e.params,
                           err) < 0 ||
        fault_check_params(e.ops, e.params, err) < 0 ||
        plan_check_service(&e, system, err) < 0 ||
        fault_check_provider(e.ops, e.params, provider, err) < 0)
        return -1;
    return plan_check_clock(&e, provider, err);
}

static int
playback_check_ask(const struct scenario *s, const struct system *system,
                   const struct step *step, const char *node, struct error *err)
{
    json_auto_t *args = json_deep_copy(step->args);

    if (node != NULL &&
        manual_node(&system->layout, (unsigned)s->node_count, node) < 0)
        return error_key(err, "node",
                         "there is no node '%.64s'; use a name such as n1, or "
                         "primary, former-primary or backup-1%s",
                         step->nodes,
                         system->layout.role_count > 0 ? " with 'of ROLE'"
                                                       : "");
    FOR_EACH (source, step->sources)
        json_object_set_new(args, source->argument, json_integer(1));
    return manual_check_operation(system, s->workload, step->name, args, err);
}

static int
playback_check_step(const struct scenario *s, const struct system *system,
                    const struct step *step, struct error *err)
{
    CLEANUP_FREE char *nodes = NULL;
    bool aliased = false;

    if (step->nodes != NULL)
        nodes = aliases_assume(&system->layout, (unsigned)s->node_count,
                               step->nodes, &aliased);
    if ((step->kind == STEP_ASK &&
         playback_check_ask(s, system, step, nodes, err) < 0) ||
        (step->kind == STEP_FAULT &&
         playback_check_fault(s, system, step, nodes, &aliased, err) < 0))
        return -1;
    if (step->kind == STEP_FAILOVER &&
        (!aliased || strchr(nodes, ',') != NULL ||
         strstr(step->nodes, "primary") != step->nodes))
        return error_key(err, "failover", "'failover' must be 'primary%s'",
                         system->layout.role_count > 0 ? " of ROLE" : "");
    if (aliased && system->status == NULL)
        return error_set(err, ERROR_CONFIG,
                         "system '%s' does not report its primary; name the "
                         "nodes as n1, n2, ...",
                         system->name);
    return 0;
}

int
playback_check(const struct scenario *s, const struct system *system,
               struct error *err)
{
    for (size_t i = 0; s->steps != NULL && i < s->steps->count; i++)
        if (playback_check_step(s, system, s->steps->items[i], err) < 0)
            return steps_locate_error(i, err);
    return 0;
}

void
playback_print(const struct scenario *s, FILE *out)
{
    for (size_t i = 0; s->steps != NULL && i < s->steps->count; i++) {
        CLEANUP_FREE char *text = steps_describe(s->steps, i);

        fprintf(out, "%4zu  %s\n", i + 1, text);
    }
}

/* ---- the steps ---- */

static int64_t
playback_now_ns(void)
{
    return clock_now_ns(clock_monotonic());
}

static bool
playback_goes_on(struct playback *p)
{
    return !signals_came() && !trial_is_frozen(p->trial) &&
           manual_tend(&p->manual);
}

/* Waits a moment. Returns false instead if the wait is over. */
static bool
playback_wait(struct playback *p, int64_t deadline_ns)
{
    if (playback_now_ns() >= deadline_ns || !playback_goes_on(p))
        return false;
    clock_sleep_ns(clock_monotonic(), PLAYBACK_POLL_NS);
    return true;
}

/* Waits until each alias has a node. The caller frees. */
static char *
playback_resolve(struct playback *p, const char *target, struct error *err)
{
    int64_t deadline_ns = playback_now_ns() + trial_recovery_ns(p->trial);
    char *nodes;

    while ((nodes = aliases_resolve(&p->manual.aliases, target)) == NULL &&
           playback_wait(p, deadline_ns))
        manual_look(&p->manual, 0);
    if (nodes == NULL)
        error_set(err, ERROR_ENVIRONMENT, "no node is '%s'", target);
    return nodes;
}

static int
playback_node(struct playback *p, const char *name, struct error *err)
{
    const struct aliases *a = &p->manual.aliases;
    CLEANUP_FREE char *node = playback_resolve(p, name, err);

    return node == NULL ? -1 : manual_node(a->layout, a->node_count, node);
}

/* Without other faults, the nemesis finds the primary itself: it looks later,
 * and on machines an election fits in between. The caller frees. */
static char *
playback_target(struct playback *p, const char *target, struct error *err)
{
    int64_t deadline_ns = playback_now_ns() + trial_recovery_ns(p->trial);
    struct manual *m = &p->manual;

    if (m->faulted != 0 || !(string_is(target, "primary") ||
                             strstr(target, "primary of ") == target))
        return playback_resolve(p, target, err);
    while ((m->leading == 0 ||
            (aliases_primaries(&m->aliases) & ~m->leading) != 0) &&
           playback_wait(p, deadline_ns))
        manual_look(m, 0);
    return xstrdup(target);
}

/* A restarted server needs a moment to listen. A request that it never got
 * tests nothing, so only a fault on its node excuses that. */
static int
playback_send(struct playback *p, const char *function, const json_t *args,
              int node, struct manual_response *r, struct error *err)
{
    int64_t deadline_ns = playback_now_ns() + trial_recovery_ns(p->trial);
    size_t written = json_array_size(p->manual.written);

    do {
        if (manual_ask(&p->manual, function, args, node, r, err) < 0)
            return -1;
        if (r->answer.result.kind != EVENT_FAIL ||
            !string_is(r->answer.result.error, PLAYBACK_NOT_LISTENING) ||
            node_set_has(p->manual.faulted, r->answer.node))
            return 0;
        json_decref(r->result);
        json_array_remove(p->manual.written, written);
    } while (playback_wait(p, deadline_ns));
    return error_set(err, ERROR_ENVIRONMENT, "n%u accepts no connection",
                     r->answer.node + 1);
}

/* Each returns what happened, which the caller frees, or NULL. An error is
 * TRANSIENT if the system has caused it, so that 'optional' excuses it. */
typedef char *playback_action(struct playback *p, const struct step *s,
                              struct error *err);

static char *
playback_ask(struct playback *p, const struct step *s, struct error *err)
{
    json_auto_t *args = json_deep_copy(s->args), *result = NULL;
    CLEANUP_FREE char *text = NULL;
    struct manual_response r = {0};
    int node = -1;

    FOR_EACH (source, s->sources) {
        json_t *got = json_object_get(p->results[source->step], source->field);

        if (got == NULL || json_is_null(got)) {
            error_set(err, ERROR_TRANSIENT, "step %zu returned no '%s'",
                      source->step + 1, source->field);
            return NULL;
        }
        json_object_set(args, source->argument, got);
    }
    if ((s->nodes != NULL && (node = playback_node(p, s->nodes, err)) < 0) ||
        playback_send(p, s->name, args, node, &r, err) < 0)
        return NULL;
    result = r.result;
    if (r.answer.result.kind != EVENT_OK) {
        error_set(err, ERROR_TRANSIENT, "%s: %s (n%u)",
                  r.answer.result.kind == EVENT_FAIL ? "failed" : "no answer",
                  r.answer.result.error ?: "", r.answer.node + 1);
        return NULL;
    }
    p->results[p->index] = json_copy(result);
    json_object_del(result, EXCHANGE_TEXT);
    json_object_del(result, EXCHANGE_CAPTURES);
    text = json_dumps(result, JSON_COMPACT | JSON_ENCODE_ANY);
    return xasprintf("ok (n%u) %.200s", r.answer.node + 1, text);
}

static char *
playback_fault(struct playback *p, const struct step *s, struct error *err)
{
    const struct aliases *a = &p->manual.aliases;
    json_auto_t *params = json_deep_copy(s->args), *answer = NULL;
    CLEANUP_FREE char *peers = NULL, *names = NULL;
    node_set hit = 0;
    CLEANUP_FREE char *target = playback_target(
        p, s->nodes ?: fault_default_target(fault_find(s->name)), err);
    char given[TARGET_SPEC_MAX] = "";

    if (target == NULL || target_read(params, PLAYBACK_PEERS, given, err) < 0 ||
        (peers = playback_resolve(p, given, err)) == NULL ||
        playback_set_peers(a->layout, a->node_count, peers, params, err) < 0)
        return NULL;
    answer = manual_inject(&p->manual, s->name, target, params, err);
    if (answer == NULL ||
        node_set_from_json(trial_cluster(p->trial),
                           json_object_get(answer, "nodes"), &hit, err) < 0)
        return NULL;
    names = trial_node_names(p->trial, hit);
    p->fault_ids[p->index] = (uint64_t)json_get_int(answer, "id");
    if (json_get_is(answer, "result", proof_name(PROOF_CONFIRMED)))
        return xasprintf("confirmed (%s)", names);
    error_set(err, ERROR_TRANSIENT, "its effect is not proven (%s)", names);
    return NULL;
}

static char *
playback_heal(struct playback *p, const struct step *s, struct error *err)
{
    json_auto_t *answer =
        nemesis_hand_heal(p->trial->nemesis, p->fault_ids[s->fault], err);

    if (json_get_is(answer, "result", proof_name(PROOF_CONFIRMED)))
        return xstrdup("confirmed");
    if (answer != NULL)
        error_set(err, ERROR_ENVIRONMENT, "the heal is not proven");
    return NULL;
}

static char *
playback_failover(struct playback *p, const struct step *s, struct error *err)
{
    /* The session has seen it within the pause of the next step. */
    const struct step *next = p->steps->items[p->index + 1];
    int64_t patience_ns =
        trial_recovery_ns(p->trial) + (next == NULL ? 0 : next->after_ns);
    int64_t deadline_ns = playback_now_ns() + patience_ns;
    int old = playback_node(p, s->nodes, err);

    while (old >= 0 && playback_wait(p, deadline_ns)) {
        manual_look(&p->manual, (node_set)1 << old);
        if (!node_set_has(aliases_primaries(&p->manual.aliases), (unsigned)old))
            return playback_resolve(p, s->nodes, err);
    }
    if (old >= 0)
        error_set(err, ERROR_TRANSIENT, "no node replaced n%d within %.0f s",
                  old + 1, (double)patience_ns / 1e9);
    return NULL;
}

static char *
playback_load(struct playback *p, const struct step *s, struct error *err)
{
    if (s->rate < 0)
        return manual_rest(&p->manual, err) < 0 ? NULL : xstrdup("stopped");
    load_set_rate(p->trial->load, s->rate);
    return manual_load(&p->manual, err) < 0 ? NULL : xstrdup("running");
}

/* Returns whether the next step may follow. */
static bool
playback_step(struct playback *p)
{
    static playback_action *const actions[] = {
        [STEP_ASK] = playback_ask,   [STEP_FAULT] = playback_fault,
        [STEP_HEAL] = playback_heal, [STEP_FAILOVER] = playback_failover,
        [STEP_LOAD] = playback_load,
    };
    const struct step *s = p->steps->items[p->index];
    CLEANUP_FREE char *what = steps_describe(p->steps, p->index);
    CLEANUP_FREE char *outcome = NULL;
    struct error err = {0};

    while (playback_wait(p, p->ended_ns + s->after_ns))
        continue;
    if (!playback_goes_on(p))
        return false;
    if (s->kind != STEP_FAILOVER)
        manual_look(&p->manual, 0);
    outcome = actions[s->kind](p, s, &err);
    if (s->kind != STEP_FAILOVER)
        p->ended_ns = playback_now_ns();
    if (outcome != NULL || (s->optional && err.kind == ERROR_TRANSIENT)) {
        p->trial->verdict.excused_steps += outcome == NULL;
        if (outcome == NULL)
            buf_printf(&p->excused, "%sstep %zu (%s): %s",
                       p->excused.len > 0 ? "; " : "", p->index + 1, what,
                       err.text);
        if (!p->trial->spec.quiet)
            log_info("step", "%zu %s: %s", p->index + 1, what,
                     outcome ?: err.text);
        return true;
    }
    if (playback_goes_on(p))
        trial_mark(p->trial, STATUS_INSUFFICIENT, "step %zu (%s) failed: %s%s",
                   p->index + 1, what, err.text,
                   err.kind == ERROR_TRANSIENT
                       ? "; if that is allowed, give the step 'optional: true'"
                       : "");
    return false;
}

/* A pass says nothing about what those steps were meant to show. */
static void
playback_remark_excused(struct playback *p)
{
    size_t first = p->trial->verdict.remark_count;

    if (p->excused.len > 0)
        trial_remark(p->trial, "optional steps did not succeed: %s",
                     buf_text(&p->excused));
    trial_repeat_remarks(p->trial, first);
    buf_release(&p->excused);
}

static int
playback_phase(struct trial *t, struct error *err)
{
    struct playback p = {.trial = t,
                         .steps = t->spec.scenario->steps,
                         .ended_ns = playback_now_ns(),
                         .excused.max = PLAYBACK_EXCUSED_BYTES_MAX};
    int result;

    manual_open(&p.manual, t, (struct nemesis_options){0});
    p.manual.first_ns = clock_now_ns(&t->since.clock);
    if (t->spec.stop)
        trial_stop_watch(t);
    while (p.index < p.steps->count && playback_step(&p))
        p.index++;
    playback_remark_excused(&p);
    if (signals_came())
        trial_mark_insufficient(t, CAUSE_INTERRUPTED,
                                "interrupted by a signal after %zu steps",
                                p.index);
    if (trial_is_frozen(t)) {
        load_cancel(t->load);
        trial_stop_report(t);
        t->verdict.cut_short = true;
    }
    trial_stop_end(t);
    result = manual_rest(&p.manual, err);
    manual_write_plan(&p.manual);
    manual_read_written(&p.manual);
    manual_release(&p.manual);
    for (size_t i = 0; i < p.steps->count; i++)
        json_decref(p.results[i]);
    return result;
}

void
playback_exercise(struct trial *t)
{
    const struct trial_phase phases[] = {
        {"verify", trial_verify, 60 * NS_PER_S, false, STATUS_INFRA},
        {"load", playback_phase, t->spec.window_ns, false, STATUS_INFRA},
    };

    for (size_t i = 0; i < ARRAY_LEN(phases); i++)
        trial_run_phase(t, &phases[i]);
}
