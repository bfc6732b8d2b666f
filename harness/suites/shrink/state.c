/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the state and its search in step. */
#include "config.h"

#include "base/array.h"
#include "base/json-get.h"
#include "harness/suites/shrink/plain.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/state.h"
#include "harness/suites/shrink/strength.h"

void
shrink_state_release(struct shrink_state *s)
{
    happened_release(&s->happened);
    schema_release(&shrink_settings_schema, &s->settings);
    json_decref(s->origin);
    json_decref(s->running);
    free(s->answers);
    *s = (struct shrink_state){0};
}

bool
shrink_state_recurs(const struct shrink_state *s, const struct search *search,
                    const struct ledger_trial *t)
{
    const struct search_case *c = search_case(search, (size_t)t->row - 1);
    json_t *signature;
    size_t k;

    if (s->signature != NULL)
        return ledger_trial_shows(t, s->signature);
    json_array_foreach (s->signatures, k, signature)
        if (ledger_trial_shows(t, json_string_value(signature) ?: ""))
            return true;
    if (json_array_size(s->signatures) > 0 &&
        (c->strengths != 0 || c->doublings > 0))
        return false;
    for (size_t i = 0; i < t->finding_count; i++)
        if (!t->findings[i].excused &&
            json_array_has(s->checkers, t->findings[i].checker))
            return true;
    return false;
}

const char *
shrink_state_other_finding(const struct shrink_state *s,
                           const struct search *search,
                           const struct ledger_trial *t)
{
    if (t->state != LEDGER_FINISHED || t->row <= 0 ||
        (size_t)t->row > search_case_count(search) ||
        shrink_state_recurs(s, search, t))
        return NULL;
    for (size_t i = 0; i < t->finding_count; i++)
        if (!t->findings[i].excused)
            return t->findings[i].signature;
    return NULL;
}

int
shrink_state_plan(const struct shrink_state *s, const struct search_case *c,
                  struct plan *ret, struct error *err)
{
    if (plain_plan(&s->happened, c, s->early_acks, ret, err) < 0)
        return -1;
    settings_reset_plan(&s->settings, c->defaults, ret);
    return 0;
}

json_t *
shrink_state_scenario(const struct shrink_state *s, const struct plan *plan,
                      const struct search_case *c)
{
    json_t *scenario = smaller_scenario(s->scenario, plan, c);

    strengths_apply(s->strengths, c->strengths, scenario);
    settings_reset_scenario(&s->settings, c->defaults, scenario);
    return scenario;
}

struct shrink_size
shrink_size_of(const struct plan *plan, unsigned clients)
{
    return (struct shrink_size){.window_ns = plan->window_ns,
                                .faults = plan_fault_count(plan),
                                .nodes = plan->node_count,
                                .clients = clients};
}

/* The same answers in the same order give the same cases. Returns false if the
 * answer's case does not exist. */
static bool
state_apply_answer(struct search *search, const struct shrink_answer *a)
{
    search_next(search);
    if (a->kind == SHRINK_HURRY)
        search_hurry(search, a->repeats);
    else if (a->number >= search_case_count(search))
        return false;
    else if (a->kind == SHRINK_REFUSED)
        search_refuse(search, a->number);
    else
        search_result(search, a->number, a->kind == SHRINK_FAILED);
    return true;
}

/* A daemon has one first start, and a fault that lasts to the end leaves no
 * time for a repeat. */
static bool
state_is_repeatable(const struct plan_entry *e)
{
    return !json_get_is(e->on, "during", "first-start") && !e->to_end;
}

static unsigned
state_bursts(const struct shrink_state *s, const struct plan_entry *e)
{
    if (!state_is_repeatable(e) ||
        !(strengths_mask(s->strengths) & STRENGTH_REPEATS))
        return 0;
    return json_object_get(s->early_acks, e->ops->name) != NULL
               ? STRENGTH_BURSTS
               : STRENGTH_BURST;
}

static void
state_describe_faults(struct search *search, const struct shrink_state *s)
{
    const struct happened *h = &s->happened;
    const struct plan *plan = &h->plan;
    CLEANUP_FREE struct search_fault *all =
        xcalloc(plan->entry_count + 1, sizeof(*all));
    bool tight = plan->window_ns <= SHRINK_TIGHT_NS, repeatable = true;
    bool walks = smaller_walks(plan);
    bool loads = strengths_mask(s->strengths) & STRENGTH_FULL_LOAD;

    for (size_t i = 0; i < plan->entry_count; i++) {
        const struct plan_entry *e = &plan->entries[i];
        size_t later = i + 1 + (size_t)json_get_int(e->on, "warm_up");

        all[i] = (struct search_fault){
            .control = e->ops->control,
            .walks = smaller_at_crash_point(e) || smaller_in_episode(e),
            .of_walk = walks && e->on != NULL,
            .aimed = plain_is_aimed(e),
            .loads = loads && smaller_at_crash_point(e),
            .bursts = state_bursts(s, e),
            .suspect = h->times[i].suspect,
            .begun_ms = h->times[i].begun_ms,
            .healed_ms = h->times[i].healed_ms};
        while (plan->entries[all[i].kind].ops != e->ops)
            all[i].kind++;
        /* The last runs of an episode bring the crash points of any crash. */
        all[i].lingers = smaller_in_episode(e) &&
                         (later >= plan->entry_count ||
                          !json_equal(e->on, plan->entries[later].on));
        tight |= e->on != NULL;
        repeatable &= state_is_repeatable(e);
    }
    for (size_t i = 0; i < h->aim_count; i++) {
        all[h->aims[i].fault].aims |= 1u << i;
        if (json_get_is(h->aims[i].on, "during", "restart"))
            all[h->aims[i].fault].restart_aims |= 1u << i;
    }
    search_describe(search, all, tight, repeatable);
}

struct search *
shrink_state_search(const struct shrink_state *s, struct error *err)
{
    struct search_case whole =
        smaller_whole(&s->happened.plan, s->before.clients);
    struct search *search = search_new(&whole, s->happened.plan.entry_count);

    free(whole.ms);
    if (s->format < 3)
        search_omit_margins(search);
    if (s->format < 7)
        search_omit_pooling(search);
    if (s->format > 4)
        search_simplify(search, (unsigned)s->settings.all.count);
    if (s->format > 1)
        state_describe_faults(search, s);
    if (s->format < 6)
        search_limit_repeats(search);
    if (s->format > 3)
        search_allow_strengths(search, strengths_mask(s->strengths));
    for (size_t i = 0; i < s->answer_count; i++) {
        if (state_apply_answer(search, &s->answers[i]))
            continue;
        error_set(err, ERROR_CONFIG,
                  SHRINK_FILE ": answer %zu belongs to no case", i);
        search_free(search);
        return NULL;
    }
    return search;
}

void
shrink_state_answer(struct shrink_state *s, struct search *search,
                    struct shrink_answer answer)
{
    state_apply_answer(search, &answer);
    ARRAY_GROW(s->answers, s->answer_count, s->answer_cap, 64);
    s->answers[s->answer_count++] = answer;
}
