/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The disturbances between two stages. They repeat faults of the plan, so they
 * ask no more of the system than the trial does. A nemesis of their own injects
 * them after the window: they are recorded as all faults are, but are no part
 * of the plan.
 */
#include "config.h"

#include <sys/param.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "deployment/deploy.h"
#include "harness/trial/api/internal.h"
#include "systems/knobs.h"

/* An action may return before its work is done, as Redis' BGSAVE does. */
constexpr int64_t API_ACTION_NS = 300 * NS_PER_MS;
constexpr int64_t API_SERVICE_POLL_NS = 50 * NS_PER_MS;
/* Once one node answers, the others that did before get so long. */
constexpr int64_t API_STRAGGLERS_NS = 3 * NS_PER_S;

static bool
api_can_repeat(const struct plan_entry *e)
{
    const char *name = e->ops->name;

    if (string_is(name, "action") || string_is(name, "member-replace"))
        return true;
    return fault_has(name, FAULT_RESTARTS) &&
           !fault_has(name, FAULT_CHANGES_BUILD) &&
           (e->ops->needs & (FAULT_NEEDS_CRASH_POINTS | FAULT_NEEDS_NAMES)) ==
               0;
}

/* A target that depends on an event or on the past means some node. */
static void
api_add_fault(struct api_faults *all, const struct plan_entry *e)
{
    const char *target = e->spec.kind >= TARGET_EVENT ? "one" : e->target;
    struct api_fault *f;

    FOR_EACH (old, *all)
        if (old->name == e->ops->name && string_is(old->target, target) &&
            json_equal(json_object_get(old->params, "name") ?: json_null(),
                       json_object_get(e->params, "name") ?: json_null()))
            return;
    f = LIST_NEW(*all);
    f->name = e->ops->name;
    snprintf(f->target, sizeof(f->target), "%s", target);
    f->params = json_incref(e->params);
}

/* No peer can hide a loss from a fault of all nodes, so those come first. */
struct api_faults
api_list_faults(const struct trial *t)
{
    struct api_faults all = {};

    for (unsigned pass = 0; pass < 2; pass++)
        for (size_t i = 0; i < t->plan.entry_count; i++) {
            const struct plan_entry *e = &t->plan.entries[i];

            if (api_can_repeat(e) && (pass == 1 || e->spec.kind == TARGET_ALL))
                api_add_fault(&all, e);
        }
    return all;
}

struct api_faults
api_list_actions(const struct trial *t)
{
    json_auto_t *actions = system_actions(trial_system(t));
    struct api_faults all = {};
    const char *name;
    json_t *action;

    json_object_foreach (actions, name, action) {
        struct api_fault *f;

        if (!system_tolerates(trial_system(t), fault_class("action")) ||
            json_array_has(json_object_get(action, "except"),
                           t->workload->ops->name))
            continue;
        f = LIST_NEW(all);
        f->name = "action";
        snprintf(f->target, sizeof(f->target), "%s",
                 json_get_string_or(action, "target", "one"));
        f->params = json_pack("{s:s}", "name", name);
    }
    return all;
}

void
api_faults_release(struct api_faults *all)
{
    FOR_EACH (f, *all) {
        json_decref(f->params);
        free(f);
    }
    list_release(&all->list);
}

static void
api_open_nemesis(struct trial_api *a)
{
    struct trial *t = a->trial;
    uint64_t ids = t->plan.entry_count;

    FOR_EACH (line, t->records.faults.lines)
        ids = MAX(ids, (uint64_t)line->id);
    a->plan = t->plan;
    a->plan.entries = nullptr;
    a->plan.entry_count = a->plan.trigger_count = 0;
    a->nemesis =
        nemesis_new(&(struct nemesis_options){.world = &t->world,
                                              .plan = &a->plan,
                                              .journal = t->records.journal,
                                              .history = t->records.history,
                                              .faults = &t->records.faults,
                                              .ids_used = ids});
}

bool
api_close_nemesis(struct trial_api *a)
{
    int64_t until_ns = clock_now_ns(clock_monotonic()) + TRIAL_HEAL_TIMEOUT_NS;
    struct error err = {};
    bool healed;

    if (a->nemesis == nullptr)
        return true;
    nemesis_stop(a->nemesis);
    healed = nemesis_heal_all(a->nemesis, until_ns, &err) == 0;
    nemesis_free(TAKE(a->nemesis));
    if (!healed)
        trial_mark(a->trial, STATUS_DIRTY, "%s", err.text);
    a->trial->deployment->dirty |= !healed;
    return healed;
}

/* Appends "kill of n1, n2", and fixes a drawn target to those nodes. */
static void
api_note_targets(struct api_fault *f, const json_t *answer, struct buf *text)
{
    CLEANUP(buf_release) struct buf list = {.max = TARGET_SPEC_MAX};
    json_t *node;
    size_t i;

    buf_printf(text, "%s%s%s%s", text->len == 0 ? "" : " and ", f->name,
               json_get_string(f->params, "name") == nullptr ? "" : " ",
               json_get_text(f->params, "name"));
    json_array_foreach (json_object_get(answer, "nodes"), i, node) {
        buf_printf(text, "%s%s", i == 0 ? " of " : ", ",
                   json_string_value(node));
        buf_printf(&list, "%s%s", i == 0 ? "" : ",", json_string_value(node));
    }
    if (strstr(f->target, "primary") == nullptr &&
        strstr(f->target, "backup") == nullptr &&
        list.len + 3 < sizeof(f->target))
        snprintf(f->target, sizeof(f->target), "[%s]", buf_text(&list));
}

/* Returns whether the fault came about, and is healed. */
static bool
api_inject(struct trial_api *a, struct api_fault *f, struct buf *text)
{
    struct error err = {};
    json_auto_t *answer =
        nemesis_hand_inject(a->nemesis, f->name, f->target, f->params, &err);
    json_auto_t *healed = nullptr;

    if (answer == nullptr) {
        log_info("api", "%s was not repeated: %s", f->name, err.text);
        return false;
    }
    healed = nemesis_hand_heal(a->nemesis, (uint64_t)json_get_int(answer, "id"),
                               &err);
    a->failed |= !json_get_is(healed, "result", proof_name(PROOF_CONFIRMED));
    api_note_targets(f, answer, text);
    return !a->failed;
}

/* A status can be good before reads succeed. Any response will do. */
static void
api_await_reads(struct trial_api *a)
{
    struct patience wait =
        patience_begin(a->trial, trial_recovery_ns(a->trial));
    const json_t *reads = a->workload->reads;
    node_set nodes = trial_client_nodes(a->trial), got = 0;
    int64_t until_ns = INT64_MAX;

    for (size_t i = 0; !api_is_over(a) && !patience_is_over(&wait); i++) {
        const json_t *read = json_array_get(reads, i % json_array_size(reads));

        for (unsigned node = 0; node < NODE_COUNT_MAX; node++)
            if (node_set_has(nodes & ~got, node) &&
                api_send(a, read, node).result.kind == EVENT_OK)
                got |= 1u << node;
        if (got != 0 && until_ns == INT64_MAX)
            until_ns = clock_now_ns(clock_monotonic()) + API_STRAGGLERS_NS;
        if (node_set_count(got) >= MAX(node_set_count(a->answered), 1) ||
            clock_now_ns(clock_monotonic()) >= until_ns)
            return;
        api_sleep(a, API_SERVICE_POLL_NS);
    }
    a->failed = true;
}

/* The trial's own wait for the recovery follows, and reports a failure. */
bool
api_await_service(struct trial_api *a)
{
    struct trial *t = a->trial;
    struct patience wait = patience_begin(t, trial_recovery_ns(t));

    a->failed |= deploy_wait_recovered(trial_cluster(t), trial_system(t),
                                       t->deployment->remotes, &wait.clock,
                                       wait.length_ns, signals_came,
                                       &(struct error){}) < 0;
    a->served = 0;
    api_await_reads(a);
    return !api_is_over(a);
}

bool
api_disturb(struct trial_api *a, struct api_disturbance *d)
{
    CLEANUP(buf_release) struct buf text = {.max = sizeof(d->text)};
    int64_t began_ns = clock_now_ns(clock_monotonic());
    bool done = false;

    if (api_is_over(a))
        return false;
    if (a->nemesis == nullptr)
        api_open_nemesis(a);
    if (d->action.name != nullptr && api_inject(a, &d->action, &text)) {
        api_sleep(a, API_ACTION_NS);
        done = true;
    }
    if (d->fault.name != nullptr && !api_is_over(a))
        done |= api_inject(a, &d->fault, &text);
    snprintf(d->text, sizeof(d->text), "%s", buf_text(&text));
    done = done && api_await_service(a);
    a->healed_ns = clock_now_ns(clock_monotonic());
    d->took_ns = a->healed_ns - began_ns;
    return done;
}
