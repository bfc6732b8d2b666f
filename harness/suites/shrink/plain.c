/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "base/text/quantity.h"
#include "harness/suites/shrink/plain.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/strength.h"
#include "nemesis/fault/registry.h"

#define PLAIN_BURST_NS (5 * NS_PER_S)
#define PLAIN_BURST_OPERATIONS 20 /* between two of its faults */
/* An event may come so much later than it did in the run. */
#define PLAIN_PATIENCE_NS (2 * NS_PER_S)
/* And so much later still if the load must first bring it about. */
#define PLAIN_LOAD_NS (8 * NS_PER_S)
/* A fault that is late by more than its duration would miss the window. */
#define PLAIN_SLACK_MS 1000

bool
plain_is_aimed(const struct plan_entry *e)
{
    static const char *const sources[] = {"crash_point", "file", "early_ack",
                                          "log"};

    for (size_t i = 0; i < ARRAY_LEN(sources); i++)
        if (json_object_get(trigger_last_link(e->on), sources[i]) != NULL)
            return true;
    return trigger_awaits(e->on, &trigger_source_function);
}

size_t *
plain_order(const struct happened *h, const struct search_case *c)
{
    size_t *order = xcalloc(h->plan.entry_count + 1, sizeof(*order));
    size_t count = 0;

    for (size_t i = 0; i < h->plan.entry_count; i++) {
        size_t at = count;

        if (c->ms[i] == 0)
            continue;
        for (; c->form != FORM_PLANNED && at > 0 &&
               h->times[order[at - 1]].begun_ms > h->times[i].begun_ms;
             at--)
            order[at] = order[at - 1];
        order[at] = i;
        count++;
    }
    order[count] = SIZE_MAX;
    return order;
}

/* A crash point is "STATE: CLASS after CONTEXT". Only a walk has the states
 * that are named after episodes. */
static json_t *
plain_trigger(json_t *on)
{
    static const char *const states[] = {"primary: ", "restart: "};
    json_t *link = json_deep_copy(trigger_last_link(on));
    const char *point = json_get_string(link, "crash_point");
    const char *rest = point == NULL ? NULL : strstr(point, ": ");

    for (size_t i = 0; rest != NULL && i < ARRAY_LEN(states); i++)
        if (strncmp(point, states[i], strlen(states[i])) == 0)
            rest = NULL;
    if (rest != NULL)
        json_object_set_new(link, "crash_point", json_string(rest + 2));
    return link;
}

/* An aimed fault listens from the start of the fault before it. */
static void
plain_aim(struct plan *plan, struct plan_entry *e, json_t *on, bool loads)
{
    int64_t begun_ns = e->at_ns;

    if (e > plan->entries)
        e->at_ns = e[-1].at_ns;
    e->on = plain_trigger(on);
    e->until_ns = begun_ns + (begun_ns - e->at_ns) / 2 + PLAIN_PATIENCE_NS +
                  (loads ? PLAIN_LOAD_NS : 0);
}

/* Acknowledgements pace it, so a slow system has time to recover. */
static void
plain_burst(struct plan *plan, struct plan_entry *e, const json_t *early_ack)
{
    int64_t length_ns = MAX(PLAIN_BURST_NS, 2 * e->duration_ns);

    /* Calls of a function pace it too, and its hold may need a second fault. */
    if (early_ack == NULL && trigger_awaits(e->on, &trigger_source_function)) {
        e->until_ns += length_ns;
        return;
    }
    plan->concurrent_max = 1;
    e->until_ns = e->at_ns + length_ns;
    json_decref(e->on);
    e->on = json_deep_copy(early_ack);
    /* A primary whose call is held may not answer a status query. */
    if (e->on != NULL && strcmp(e->target, "primary") == 0)
        snprintf(e->target, sizeof(e->target), "event");
    if (e->on == NULL)
        e->on = json_pack("{s:s, s:i, s:o}", "event", "ok", "every",
                          PLAIN_BURST_OPERATIONS, "cooldown",
                          quantity_of_ns(e->duration_ns));
}

/* It listens around the time of the crash, for about two of its events. */
static void
plain_take_aim(struct plan *plan, struct plan_entry *e,
               const struct happened_aim *aim, bool burst)
{
    int64_t period_ns = aim->period_ms * NS_PER_MS;

    e->until_ns = e->at_ns + 3 * period_ns / 2 + PLAIN_PATIENCE_NS;
    e->at_ns = MAX(e->at_ns - period_ns / 2, 0);
    if (e > plan->entries)
        e->at_ns = json_get_is(aim->on, "during", "restart")
                       ? e[-1].at_ns
                       : MAX(e->at_ns, e[-1].at_ns);
    e->on = json_deep_copy(aim->on);
    snprintf(e->target, sizeof(e->target), "%s", aim->target);
    if (!burst)
        return;
    plan->concurrent_max = 1;
    e->until_ns += MAX(PLAIN_BURST_NS, 2 * period_ns);
    /* A held call of the restart would wait for the end of that restart. */
    if (json_object_get(e->on, "file") != NULL)
        json_object_set_new(e->on, "during", json_string("serving"));
}

static struct plan_entry *
plain_append(struct plan *plan, const struct happened *h, size_t index,
             const struct search_case *c)
{
    const struct plan_entry *planned = &h->plan.entries[index];
    const struct happened_time *time = &h->times[index];
    struct plan_entry *e = smaller_append(plan, planned);
    int64_t ms = c->ms[index];

    /* Its duration was only a limit. */
    if (e->until != NULL && time->healed_ms > time->begun_ms)
        ms = MIN(ms, (time->healed_ms - time->begun_ms) * ms /
                         (planned->duration_ns / NS_PER_MS));
    json_decref(TAKE(e->on));
    json_decref(TAKE(e->until));
    e->trigger = (unsigned)e->id;
    e->at_ns = e->until_ns = time->begun_ms * NS_PER_MS;
    e->duration_ns = MAX(ms, 1) * NS_PER_MS;
    e->to_end = false;
    if (c->aim != 0 && h->aims[c->aim - 1].fault == index)
        plain_take_aim(plan, e, &h->aims[c->aim - 1],
                       c->strengths & STRENGTH_BURST);
    else if (c->form == FORM_AIMED && plain_is_aimed(planned))
        plain_aim(plan, e, planned->on, c->strengths & STRENGTH_FULL_LOAD);
    else if (time->target[0] != '\0')
        snprintf(e->target, sizeof(e->target), "%s", time->target);
    return e;
}

int
plain_plan(const struct happened *h, const struct search_case *c,
           const json_t *early_acks, struct plan *ret, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = smaller_empty(&h->plan);
    CLEANUP_FREE size_t *order = plain_order(h, c);
    CLEANUP_FREE uint32_t *ms = xcalloc(h->plan.entry_count + 1, sizeof(*ms));
    struct search_case all = *c;

    if (c->form == FORM_PLANNED)
        return smaller_plan(&h->plan, c, ret, err);
    for (size_t i = 0; order[i] != SIZE_MAX; i++) {
        struct plan_entry *e = plain_append(&plan, h, order[i], c);

        if (c->strengths & STRENGTH_EARLY_ACK)
            plain_burst(&plan, e, json_object_get(early_acks, e->ops->name));
        else if ((c->strengths & STRENGTH_BURST) && c->aim == 0)
            plain_burst(&plan, e, NULL);
        ms[i] = (uint32_t)(e->duration_ns / NS_PER_MS);
    }
    /* A run without the fault must have as much time to fail. */
    if (plan.entry_count == 0 && (c->strengths & STRENGTH_BURSTS))
        all.tail_ms += PLAIN_BURST_NS / NS_PER_MS;
    if (!(c->strengths & STRENGTH_BURSTS))
        all.tail_ms += PLAIN_SLACK_MS;
    plan.window_ns = INT64_MAX; /* the case's tail ends it */
    all.ms = ms;
    return smaller_plan(&plan, &all, ret, err);
}
