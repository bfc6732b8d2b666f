/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/schema.h"
#include "harness/run/subject/episodes.h"
#include "harness/run/subject/sketch.h"
#include "harness/run/subject/template.h"

#define EPISODE_CRASHES_MAX 100 /* of a trial, by each fault */
/* A long episode crosses a threshold so often. Lower ones only slow it down. */
#define EPISODE_CROSSINGS 4
/* A trial's window beyond its episode's own patience, in failover times. */
#define EPISODE_WINDOW_STEPS 40
/* The same for a short window, which has the patience twice. */
#define EPISODE_SHORT_MS 15000
#define EPISODE_SHORT_RESTARTS 8

#define SCHEMA_OF struct episode
static const struct schema episode_schema =
    SCHEMA(MEMBER(length), MEMBER(patience_ms), MEMBER(opt_in),
           MEMBER(follow_up), MEMBER(each_knob), MEMBER(extends), MEMBER(steps),
           MEMBER(min_nodes), MEMBER(max_nodes), MEMBER(maintains),
           MEMBER(idle), MEMBER(absence), MEMBER(workload));
#undef SCHEMA_OF

#define SCHEMA_OF struct episodes
static const struct schema episodes_schema =
    SCHEMA(MEMBER_ROWS(episode_schema));
#undef SCHEMA_OF

bool
episodes_load(struct episodes *e, const struct walk_spec *spec)
{
    json_auto_t *all = walk_episodes(spec, &(struct error){0});

    return schema_load(&episodes_schema, all, e) == SCHEMA_WHOLE;
}

void
episodes_release(struct episodes *e)
{
    schema_release(&episodes_schema, e);
}

struct walk_spec
episodes_spec(const struct kinds *k, const json_t *scenario)
{
    const json_t *workload = sketch_workload(scenario);
    const json_t *deletes = json_get_path(workload, "weights", "delete");

    return (struct walk_spec){.system = k->subject->system,
                              .node_count = sketch_node_count(scenario),
                              .workload = json_get_text(workload, "name"),
                              .deletes = k->subject->system->deletes &&
                                         json_number_value(deletes) > 0,
                              .failover_ns =
                                  calibration_step_ns(k->calibration),
                              .kinds = &k->enabled,
                              .memo = k->walks,
                              .limit = EPISODE_CRASHES_MAX};
}

void
episode_shrink_knobs(json_t *scenario, const struct subject *s, int64_t length)
{
    sketch_shrink_knobs(scenario, s, (double)length / EPISODE_CROSSINGS);
}

void
episode_plan(const struct episode *e, const struct kinds *k,
             const struct walk_spec *spec, bool small_knobs, json_t *scenario,
             struct rng *rng)
{
    if (small_knobs)
        episode_shrink_knobs(scenario, k->subject, e->length);
    if (spec->deletes && e->workload != NULL)
        template_change_workload(k, sketch_workload(scenario), e->workload,
                                 rng);
    walk_adapt_workload(sketch_workload(scenario));
    sketch_set_window(scenario, e->patience_ms + EPISODE_WINDOW_STEPS *
                                                     spec->failover_ns /
                                                     NS_PER_MS);
    json_object_set_new(scenario, "nemesis",
                        walk_schedule(spec, e->name, &(struct error){0}));
    json_object_del(scenario, "liveness");
}

int64_t
episode_short_window_ms(const struct episode *e, const struct calibration *c)
{
    return EPISODE_SHORT_MS + 2 * e->patience_ms +
           EPISODE_SHORT_RESTARTS * calibration_node_restart_ns(c) / NS_PER_MS;
}
