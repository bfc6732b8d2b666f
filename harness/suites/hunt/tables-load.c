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

#define SCHEMA_OF struct swarm_tables
static const struct schema tables_schema = SCHEMA(
    MEMBER(sizes), MEMBER_DICT(events, general_schema),
    MEMBER_STRUCT(reactions, usual_schema), MEMBER(load_changes), MEMBER(links),
    MEMBER(slow_links), MEMBER(workload), MEMBER(walk_workload),
    MEMBER(sequence_workload), MEMBER(habits), MEMBER_DICT(moves, move_schema),
    MEMBER_DICT(cues, cue_schema), MEMBER_DICT(families, family_schema));
#undef SCHEMA_OF

int
tables_load(struct swarm_tables *t, const struct kinds *k, struct error *err)
{
    json_auto_t *all = yaml_load_data("scenarios/derived/moves.yaml", err);

    if (all == NULL)
        return -1;
    json_object_update(all, k->table);
    json_object_set(all, "families", k->subject->families);
    if (schema_load(&tables_schema, all, t) == SCHEMA_UNREADABLE)
        return error_set(err, ERROR_CONFIG,
                         "the tables of scenarios/derived are not readable");
    sequences_load(&t->sequences, k);
    return 0;
}

void
tables_release(struct swarm_tables *t)
{
    sequences_release(&t->sequences);
    schema_release(&tables_schema, t);
}
