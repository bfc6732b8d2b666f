/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/compare.h"
#include "base/json-get.h"
#include "base/text/quantity.h"
#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/smaller.h"
#include "nemesis/fault/registry.h"
#include "nemesis/net/message-log.h"

/* A node takes 64 triggers on file operations. */
#define HAPPENED_POINTS_MAX 48
#define HAPPENED_TAIL_NS (SEARCH_TAIL_MIN_MS * NS_PER_MS)

/* Another run may be slower: this is how long it gets for what took 'ns'. */
static int64_t
happened_patience_ns(int64_t ns)
{
    return 3 * MAX(ns, 0) / 2 / NS_PER_MS * NS_PER_MS + NS_PER_S;
}

/* A backup keeps its name if other faults hit it, too. */
static void
happened_name_nodes(const struct happened_run *h,
                    const struct happened_entry *own,
                    char ret[static TARGET_SPEC_MAX])
{
    const struct bundle_fault *ran = own->ran;
    CLEANUP(buf_release) struct buf names = {.max = TARGET_SPEC_MAX};
    size_t alike = 0;

    if (ran == NULL)
        return;
    for (const struct happened_entry *o = h->entries + 1;
         o <= h->entries + h->count; o++)
        alike += o->ran != NULL &&
                 strings_compare(&o->ran->nodes, &ran->nodes) == 0 &&
                 o->begun_ns <= h->anomaly_ns;
    FOR_EACH (node, ran->nodes)
        buf_printf(&names, "%s%s", names.len == 0 ? "" : ",", node);
    if (ran->nodes.count > 1)
        snprintf(ret, TARGET_SPEC_MAX, "[%s]", buf_text(&names));
    else
        snprintf(ret, TARGET_SPEC_MAX, "%s",
                 ran->role != NULL              ? buf_text(&names)
                 : ran->primary                 ? "primary"
                 : h->has_primary && alike == 1 ? "one-backup"
                                                : buf_text(&names));
}

static void
happened_fix_target(const struct happened_run *h,
                    const struct happened_entry *own, struct plan_entry *e,
                    struct happened_time *time)
{
    /* It then outlasts the faults that led to its event. */
    if (strcmp(e->target, "event") == 0 && own->ran != NULL &&
        own->ran->primary &&
        json_get_is(trigger_last_link(e->on), "status", "primary"))
        snprintf(e->target, sizeof(e->target), "primary");
    if (strcmp(e->target, "one") == 0 || strcmp(e->target, "minority") == 0 ||
        strcmp(e->target, "random-subset") == 0)
        happened_name_nodes(h, own, e->target);
    else if (target_needs_event(e->spec.kind) ||
             e->spec.kind == TARGET_FORMER_PRIMARY ||
             e->spec.kind == TARGET_LAST_RETURNED)
        happened_name_nodes(h, own, time->target);
}

static void
happened_fix_trigger(json_t *on, const char *crash_point)
{
    static const char *const choosers[] = {"sparse", "part", "parts",
                                           "episode_part", "episode_parts"};

    json_object_set_new(on, "crash_point", json_string(crash_point));
    for (size_t i = 0; i < ARRAY_LEN(choosers); i++)
        json_object_del(on, choosers[i]);
    if (json_is_array(json_object_get(on, "operation")))
        json_object_del(on, "operation");
}

/* Entries of one trigger share its number, and its time to listen. An episode
 * runs as often as it did, whether or not it reaches a crash point. */
static void
happened_renumber(struct plan *p)
{
    struct plan_entry *e = p->entries;

    for (size_t i = 0, end; i < p->entry_count; i = end) {
        end = i + 1;
        while (end < p->entry_count && e[end].trigger == e[i].trigger &&
               json_equal(e[end].on, e[i].on))
            end++;
        for (size_t k = i; k < end && e[k].on != NULL; k++) {
            e[k].trigger = (unsigned)i + 1;
            e[k].until_ns = e[end - 1].until_ns;
            if (smaller_in_episode(&e[k]) && end > i + 1)
                json_object_set_new(e[k].on, "repeats",
                                    json_integer((json_int_t)(end - i)));
        }
    }
}

static void
happened_fix_times(const struct happened_run *h,
                   const struct happened_entry *own, int64_t end_ns,
                   struct plan_entry *e)
{
    int64_t lasted_ns = own->healed_ns - own->begun_ns;
    int64_t duration_ns = MAX(end_ns - e->at_ns, NS_PER_MS);
    int64_t until_ns =
        MAX(e->at_ns,
            MIN(end_ns, happened_patience_ns(own->begun_ns - h->window_ns)));

    /* An event may have ended it, or the early end of the run. */
    if (own->healed_ns > 0)
        duration_ns =
            MIN(duration_ns, e->to_end || e->until != NULL
                                 ? happened_patience_ns(lasted_ns)
                                 : (lasted_ns / NS_PER_MS + 1) * NS_PER_MS);
    e->to_end &= e->duration_ns <= duration_ns && e->until_ns <= until_ns;
    e->duration_ns = MIN(e->duration_ns, duration_ns);
    e->until_ns = MIN(e->until_ns, until_ns);
}

static void
happened_add(struct happened *h, const struct happened_run *run,
             const struct plan_entry *planned, int64_t end_ns)
{
    const struct happened_entry *own = &run->entries[planned->id];
    struct plan_entry *e;

    if (own->begun_ns == 0 || own->begun_ns > run->anomaly_ns)
        return;
    h->times[h->plan.entry_count] = (struct happened_time){
        .begun_ms = MAX(own->begun_ns - run->window_ns, 0) / NS_PER_MS,
        .healed_ms =
            MAX(MAX(own->healed_ns, own->begun_ns) - run->window_ns, 0) /
            NS_PER_MS,
        .suspect = (int64_t)planned->id == run->suspect};
    e = smaller_append(&h->plan, planned);
    happened_fix_times(run, own, end_ns, e);
    happened_fix_target(run, own, e, &h->times[e->id - 1]);
    if (smaller_at_crash_point(e) && own->crash_point != NULL &&
        run->point_count <= HAPPENED_POINTS_MAX)
        happened_fix_trigger(e->on, own->crash_point);
}

/* ---- aims ---- */

/* A crash point, an early acknowledgement and a function are as exact as an
 * aim. */
static bool
happened_is_exact(const struct plan_entry *e)
{
    const json_t *link = trigger_last_link(e->on);

    return strcmp(e->ops->name, "crash-point") == 0 ||
           json_object_get(link, "crash_point") != NULL ||
           json_object_get(link, "early_ack") != NULL ||
           trigger_awaits(e->on, &trigger_source_function);
}

static json_t *
happened_trigger(const struct happened_moment *m, const struct plan_entry *e)
{
    const json_t *link = trigger_last_link(e->on);
    /* A call that was held for the crash was never done. */
    bool undone = m->is_last && json_object_get(link, "file") != NULL &&
                  json_get_is(link, "after", "0ms") &&
                  !json_get_is(link, "when", "after");

    if (m->log != NULL)
        return json_pack("{s:s}", "log", m->log);
    if (m->side != NULL)
        return json_pack("{s:s, s:s, s:I, s:o}", "net", "message", "side",
                         m->side, "bytes", (json_int_t)m->bytes, "after",
                         quantity_of_ns(m->delay_ms * NS_PER_MS));
    return json_pack("{s:s, s:s, s:s, s:s*}", "file", m->file, "operation",
                     m->operation, "when", undone ? "before" : "after",
                     "during", m->in_restart ? "restart" : NULL);
}

/* Any node may be the one, unless the crash hit several, or a role. */
static struct happened_aim
happened_aim(const struct happened_run *run, const struct happened_moment *m,
             const struct plan *plan, size_t index)
{
    const struct happened_entry *own = &run->entries[m->id];
    const struct plan_entry *e = &plan->entries[index];
    struct happened_aim a = {index, happened_trigger(m, e), "event",
                             MAX(own->begun_ns - run->window_ns, 0) /
                                 MAX(m->count, 1) / NS_PER_MS};
    const struct bundle_fault *ran = own->ran ?: &(struct bundle_fault){0};
    bool several = ran->nodes.count > 1;

    if (several && strcmp(e->target, "all") == 0)
        snprintf(a.target, sizeof(a.target), "all");
    else if (several)
        happened_name_nodes(run, own, a.target);
    if (ran->role != NULL || (several && strcmp(a.target, "all") != 0))
        json_object_set_new(a.on, "node", json_string(m->node));
    else if (!several && run->has_primary && !m->in_restart)
        json_object_set_new(a.on, "node",
                            json_string(ran->primary ? "primary" : "backups"));
    return a;
}

struct happened_candidate {
    struct happened_aim aim;
    double chance;
    size_t order;
};

COMPARATOR(happened_compare, struct happened_candidate,
           ASC(chance) || ASC(order));

/* Returns whether both wait for the same events, with whatever delay. */
static bool
happened_is_same_aim(const json_t *a, const json_t *b)
{
    if (json_object_get(a, "net") == NULL || json_object_get(b, "net") == NULL)
        return json_equal(a, b);
    return json_get_is(a, "side", json_get_text(b, "side")) &&
           message_is_about((uint32_t)json_get_int(a, "bytes"),
                            (uint32_t)json_get_int(b, "bytes"));
}

/* Takes the likeliest aims. Messages come in many sizes, so some are rare by
 * chance: while there are other aims, only one is a message. */
static void
happened_keep_aims(struct happened *h, struct happened_candidate *all,
                   size_t count)
{
    bool has_message = false;

    qsort(all, count, sizeof(*all), happened_compare);
    for (size_t i = 0; i < 2 * count && h->aim_count < HAPPENED_AIMS_MAX; i++) {
        const struct happened_aim *a = &all[i % count].aim;
        bool is_message = json_object_get(a->on, "net") != NULL;
        bool skip = is_message && has_message && i < count;

        for (size_t k = 0; k < h->aim_count; k++)
            skip |= happened_is_same_aim(a->on, h->aims[k].on);
        if (skip)
            continue;
        has_message |= is_message;
        json_incref(a->on);
        h->aims[h->aim_count++] = *a;
    }
}

/*
 * A crash that failed just after something rare has hardly done so by chance.
 * The suspect of the diagnosis weighs as much as all other faults together.
 * 'ids' has the number that each entry had in the run.
 */
static void
happened_choose_aims(struct happened *h, const struct happened_run *run,
                     const size_t *ids)
{
    CLEANUP_FREE struct happened_candidate *all =
        xcalloc(run->moments.count + 1, sizeof(*all));
    size_t count = 0;

    /* The walk has shown the moment already. */
    if (run->point_failed)
        return;
    for (size_t i = 0; i < h->plan.entry_count; i++) {
        double weight = h->times[i].suspect ? (double)h->plan.entry_count : 1;

        FOR_EACH (m, run->moments) {
            struct happened_candidate *c = &all[count];

            if (m->id != ids[i] || happened_is_exact(&h->plan.entries[i]))
                continue;
            c->aim = happened_aim(run, m, &h->plan, i);
            c->chance =
                (double)m->ago_ns / (double)(c->aim.period_ms + 1) / weight;
            c->order = count++;
        }
    }
    happened_keep_aims(h, all, count);
    for (size_t i = 0; i < count; i++)
        json_decref(all[i].aim.on);
}

struct happened
happened_of(const struct happened_run *run, const struct plan *plan)
{
    struct happened h = {.plan = smaller_empty(plan),
                         .times =
                             xcalloc(plan->entry_count + 1, sizeof(*h.times))};
    int64_t end_ns = happened_patience_ns(run->anomaly_ns - run->window_ns);
    CLEANUP_FREE size_t *ids = xcalloc(plan->entry_count + 1, sizeof(*ids));
    struct error ignored = {0};

    if (end_ns + HAPPENED_TAIL_NS < plan->window_ns)
        h.plan.window_ns = end_ns + HAPPENED_TAIL_NS;
    else
        end_ns = plan->window_ns;
    for (size_t i = 0; i < plan->entry_count; i++) {
        ids[h.plan.entry_count] = plan->entries[i].id;
        happened_add(&h, run, &plan->entries[i], end_ns);
    }
    happened_renumber(&h.plan);
    if (run->window_ns > 0 && smaller_validate(&h.plan, &ignored) == 0) {
        happened_choose_aims(&h, run, ids);
        return h;
    }
    plan_release(&h.plan);
    h.plan = smaller_copy(plan);
    memset(h.times, 0, plan->entry_count * sizeof(*h.times));
    return h;
}

void
happened_release(struct happened *h)
{
    plan_release(&h->plan);
    free(TAKE(h->times));
    for (size_t i = 0; i < h->aim_count; i++)
        json_decref(TAKE(h->aims[i].on));
}
