/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/schema.h"
#include "base/yaml.h"
#include "harness/suites/hunt/tables.h"

#define SCHEMA_OF struct reaction
static const struct schema reaction_schema =
    SCHEMA(MEMBER(kind), MEMBER(target), MEMBER(policy), MEMBER(on));
#undef SCHEMA_OF

#define SCHEMA_OF struct usual_reactions
static const struct schema usual_schema = SCHEMA(
    MEMBER_LIST(file, reaction_schema), MEMBER_LIST(other, reaction_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct general_event
static const struct schema general_schema =
    SCHEMA(MEMBER(on), MEMBER_LIST(reactions, reaction_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct fault_sequence
static const struct schema sequence_schema =
    SCHEMA(MEMBER(length), MEMBER(restarts), MEMBER(tries), MEMBER(min_nodes),
           MEMBER(last), MEMBER(steps));
#undef SCHEMA_OF

#define SCHEMA_OF struct move
static const struct schema move_schema =
    SCHEMA(MEMBER(weight), MEMBER(opens), MEMBER(follows), MEMBER(cues),
           MEMBER(steps));
#undef SCHEMA_OF

#define SCHEMA_OF struct move_cue
static const struct schema cue_schema =
    SCHEMA(MEMBER(length), MEMBER(on), MEMBER(then));
#undef SCHEMA_OF

#define SCHEMA_OF struct swarm_family
static const struct schema family_schema =
    SCHEMA(MEMBER(weight), MEMBER_DICT(exempt, named_text_schema));
#undef SCHEMA_OF

#define SCHEMA_OF struct fault_class
static const struct schema class_schema = SCHEMA(MEMBER(blocked));
#undef SCHEMA_OF

#define SCHEMA_OF struct swarm_tables
static const struct schema tables_schema = SCHEMA(
    MEMBER(sizes), MEMBER_DICT(events, general_schema),
    MEMBER_STRUCT(reactions, usual_schema), MEMBER(load_changes), MEMBER(links),
    MEMBER(slow_links), MEMBER(workload), MEMBER(walk_workload),
    MEMBER(sequence_workload), MEMBER(habits), MEMBER(absence_workload),
    MEMBER(large_workload), MEMBER_DICT(sequences, sequence_schema),
    MEMBER_DICT(moves, move_schema), MEMBER_DICT(cues, cue_schema),
    MEMBER_DICT(families, family_schema), MEMBER_DICT(classes, class_schema));
#undef SCHEMA_OF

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

int
tables_load(struct swarm_tables *t, const struct subject *subject,
            struct error *err)
{
    static const char *const files[] = {"scenarios/derived/hunt.yaml",
                                        "scenarios/derived/sequences.yaml",
                                        "scenarios/derived/moves.yaml"};
    json_auto_t *all = json_pack("{s:O, s:O}", "families", subject->families,
                                 "classes", subject->classes);

    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        json_t *table = yaml_load_data(files[i], err);

        if (table == NULL)
            return -1;
        json_object_update_new(all, table);
    }
    if (schema_load(&tables_schema, all, t) == SCHEMA_UNREADABLE)
        return error_set(err, ERROR_CONFIG, "%s is not readable", files[0]);
    return 0;
}

void
tables_release(struct swarm_tables *t)
{
    schema_release(&tables_schema, t);
}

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
