/* SPDX-License-Identifier: Apache-2.0 */
/* How a catalogue grows. */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "harness/suites/hunt/catalogue.h"

/* One trial adds at most so many events: text that defeats the masking must not
 * fill the catalogue. */
#define CATALOGUE_NEW_MAX 200

void
catalogue_attach(struct catalogue *c, const struct swarm *s)
{
    c->first_start = s->first_start;
    FOR_EACH (general, s->tables.events) {
        struct system_event *event;

        if (DICT_GET(c->events, general->name) != NULL ||
            !kinds_can_trigger(&s->kinds, general->on))
            continue;
        event = DICT_PUT(c->events, general->name);
        event->on = json_incref(general->on);
        event->general = true;
    }
}

/* ---- the events of one trial ---- */

/* A class is one event for each phase of the daemon in which it came. */
static void
events_add_class(struct system_events *seen, const struct file_class *class,
                 const char *during, int64_t count)
{
    CLEANUP_FREE char *name = NULL;
    struct system_event *event;

    if (count <= 0 || class->operation == NULL || class->file == NULL)
        return;
    name = xasprintf("file: %s %s (%s)", class->operation, class->file, during);
    event = DICT_PUT(*seen, name);
    if (event->on == NULL)
        event->on = json_pack("{s:s, s:s, s:s}", "file", class->file,
                              "operation", class->operation, "during", during);
    event->count += count;
    event->multi_sector += class->multi_sector;
}

struct system_events
system_events_read(const struct trial_bundle *b, const struct draft *draft,
                   bool first_start, double until_s)
{
    struct system_events seen = {0};
    double from_s, to_s;

    if (b->window == NULL)
        return seen;
    from_s = (double)b->window->start_ns / 1e9;
    to_s = from_s + (double)b->window->duration_ns / 1e9;
    system_events_read_logs(&seen, b, from_s, fmin(until_s, to_s));
    for (unsigned node = 1; node <= draft_node_count(draft); node++) {
        struct file_classes classes = file_classes_load(b, node);

        FOR_EACH (c, classes) {
            if (c->first_ms > until_s * 1e3)
                continue;
            if (first_start)
                events_add_class(&seen, c, "first-start", c->first_start);
            events_add_class(&seen, c, "restart", c->restart);
            if (c->last_ms >= from_s * 1e3)
                events_add_class(&seen, c, "serving",
                                 c->count - c->first_start - c->restart);
        }
        file_classes_release(&classes);
    }
    return seen;
}

/* ---- learning ---- */

unsigned
catalogue_count_hits(struct catalogue *c, const struct draft *draft,
                     const struct trial_bundle *b)
{
    unsigned count = 0;

    FOR_EACH (fault, b->manifest.faults) {
        const struct named_text *aim = DICT_GET(draft->aimed, fault->label);

        if (aim != NULL && fault->injected_ns.value > 0) {
            DICT_GET(c->events, aim->text)->hits++;
            count++;
        }
    }
    return count;
}

static void
catalogue_drop_unused_plans(struct catalogue *c)
{
    struct catalogue_plans used = {0};

    FOR_EACH (event, c->events) {
        struct catalogue_plan *plan = DICT_GET(c->plans, event->plan);

        if (plan != NULL && plan->draft != NULL)
            DICT_PUT(used, plan->name)->draft = TAKE(plan->draft);
    }
    FOR_EACH (plan, c->plans)
        draft_free(plan->draft);
    dict_release(&c->plans.dict);
    c->plans = used;
}

/* A plan is a draft without its aimed faults and crashes, which come last. */
static void
catalogue_add_plan(struct catalogue *c, const char *id,
                   const struct draft *draft)
{
    struct catalogue_plan *plan = DICT_PUT(c->plans, id);
    json_t *faults, *entry;
    size_t kept;

    draft_free(plan->draft);
    plan->draft = draft_copy(draft);
    faults = draft_faults(plan->draft);
    json_array_foreach (faults, kept, entry) {
        const char *label = json_get_string(entry, "label");

        if (DICT_GET(draft->aimed, label) != NULL ||
            string_is(label, WALK_LABEL))
            break;
    }
    while (json_array_size(faults) > kept)
        json_array_remove(faults, kept);
    json_object_del(plan->draft->scenario, "skip_crash_points");
}

unsigned
catalogue_learn(struct catalogue *c, const struct draft *draft,
                const struct trial_bundle *b, struct rng *rng)
{
    struct system_events seen =
        system_events_read(b, draft, c->first_start, INFINITY);
    CLEANUP_FREE char *id = xasprintf("%" PRId64, ++c->trials);
    size_t before = c->events.count;
    size_t max = MIN(before + CATALOGUE_NEW_MAX, CATALOGUE_EVENTS_MAX);

    catalogue_add_plan(c, id, draft);
    FOR_EACH (now, seen) {
        struct system_event *event = DICT_PUT_UP_TO(c->events, now->name, max);

        if (event == NULL)
            continue;
        if (event->on == NULL)
            event->on = TAKE(now->on);
        event->echo |= now->echo;
        event->routine |= now->routine || b->manifest.faults.count == 0;
        event->seen++;
        /* Each plan that reached it is equally likely to be the one kept. */
        if (rng_below(rng, (uint64_t)event->seen) == 0) {
            string_set(&event->plan, id);
            event->count = now->count;
            event->multi_sector = now->multi_sector;
        }
    }
    system_events_release(&seen);
    catalogue_drop_unused_plans(c);
    return (unsigned)(c->events.count - before);
}

void
catalogue_summarize(const struct catalogue *c, struct events_summary *sums)
{
    strings_release(&sums->never_hit);
    sums->seen = sums->hit = 0;
    FOR_EACH (event, c->events) {
        if (event->general || event->echo)
            continue;
        sums->seen++;
        if (event->hits > 0)
            sums->hit++;
        else
            strings_append(&sums->never_hit, event->name);
    }
}
