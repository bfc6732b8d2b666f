/* SPDX-License-Identifier: Apache-2.0 */
/* The knob values of a draft. */
#include "config.h"

#include <string.h>

#include "harness/suites/hunt/swarm-internal.h"
#include "systems/knobs.h"

char *
swarm_knob_text(const char *name, const json_t *value)
{
    CLEANUP_FREE char *text =
        json_dumps(value, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));

    return xasprintf("%s=%s", name, json_string_value(value) ?: text);
}

static void
swarm_set_knob(struct draft *draft, const char *name, const json_t *values,
               size_t index)
{
    LIST_ADD(draft->choices, xasprintf("knob %s %zu", name, index));
    if (index > 0)
        draft_set_knob(draft, name, json_array_get(values, index));
}

void
swarm_set_knobs(const struct swarm *s, struct draft *draft,
                const struct setting *set)
{
    json_auto_t *knobs = subject_varied_knobs(s->subject);
    const char *name;
    json_t *values;

    strings_release(&draft->choices);
    json_object_foreach (knobs, name, values) {
        size_t chosen = 0;

        for (size_t i = 1; i < json_array_size(values); i++) {
            CLEANUP_FREE char *text =
                swarm_knob_text(name, json_array_get(values, i));

            if (setting_has(set, pair_table_find(s->pairs, PAIR_KNOB, text)))
                chosen = i;
        }
        swarm_set_knob(draft, name, values, chosen);
    }
}

void
swarm_shrink_one_knob(const struct swarm *s, struct draft *draft, size_t place)
{
    json_auto_t *knobs = subject_varied_knobs(s->subject);
    const char *name;
    json_t *values;
    size_t i = 0;

    strings_release(&draft->choices);
    json_object_foreach (knobs, name, values)
        swarm_set_knob(draft, name, values,
                       i++ == place ? knobs_choose_small(values, 0) : 0);
}

void
swarm_record_knobs(const struct swarm *s, const struct draft *draft,
                   struct knob_coverage *coverage)
{
    json_auto_t *knobs = subject_varied_knobs(s->subject);
    json_t *values, *value;
    const char *name;
    size_t i;

    json_object_foreach (knobs, name, values) {
        const json_t *chosen = json_object_get(draft_knobs(draft), name);

        json_array_foreach (values, i, value) {
            CLEANUP_FREE char *text = swarm_knob_text(name, value);

            counts_add(&DICT_PUT(*coverage, name)->by_value,
                       text + strlen(name) + 1,
                       chosen == NULL ? i == 0 : json_equal(chosen, value));
        }
    }
}
