/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/hunt/draft.h"

#define SCHEMA_OF struct draft
const struct schema draft_schema = SCHEMA(
    MEMBER(scenario), MEMBER(family), MEMBER(features, .as_flags = true),
    MEMBER_SPARSE(choices),
    MEMBER_DICT(aimed, named_text_schema, .sparse = true), MEMBER(episode),
    MEMBER(leg), MEMBER_SPARSE(round), MEMBER_SPARSE(of_walk),
    MEMBER(failed_point), MEMBER(failed_workload));
#undef SCHEMA_OF

struct draft *
draft_copy(const struct draft *d)
{
    json_auto_t *saved = NULL;
    struct draft *copy;

    if (d == NULL)
        return NULL;
    saved = schema_save(&draft_schema, d);
    copy = xcalloc(1, sizeof(*copy));
    schema_load(&draft_schema, saved, copy);
    return copy;
}

void
draft_free(struct draft *d)
{
    schema_free(&draft_schema, d);
}

void
draft_free_p(struct draft **d)
{
    draft_free(*d);
}

struct draft *
drafts_shift(struct drafts *queue)
{
    return queue->count == 0 ? NULL : list_remove(&queue->list, 0);
}

void
drafts_release(struct drafts *queue)
{
    FOR_EACH (d, *queue)
        draft_free(d);
    list_release(&queue->list);
}

void
draft_add_feature(struct draft *d, const char *sort, const char *name)
{
    CLEANUP_FREE char *feature = xasprintf("%s %s", sort, name);

    counts_add(&d->features, feature, 1);
}

void
draft_add_kinds(struct draft *d, const struct strings *kinds)
{
    FOR_EACH (kind, *kinds)
        draft_add_feature(d, "kind", kind);
}

unsigned
draft_node_count(const struct draft *d)
{
    return sketch_node_count(d->scenario);
}

int64_t
draft_window_ms(const struct draft *d)
{
    return sketch_window_ms(d->scenario);
}

json_t *
draft_workload(const struct draft *d)
{
    return sketch_workload(d->scenario);
}

json_t *
draft_workloads(const struct draft *d)
{
    return sketch_workloads(d->scenario);
}

json_t *
draft_schedule(const struct draft *d)
{
    return sketch_schedule(d->scenario);
}

json_t *
draft_faults(const struct draft *d)
{
    return sketch_faults(d->scenario);
}

bool
draft_changes_release(const struct draft *d)
{
    return json_array_find(draft_faults(d), "fault", "release-upgrade") != NULL;
}

json_t *
draft_knobs(const struct draft *d)
{
    return sketch_knobs(d->scenario);
}

void
draft_set_window(struct draft *d, int64_t ms)
{
    sketch_set_window(d->scenario, ms);
}

void
draft_set_schedule(struct draft *d, json_t *schedule)
{
    json_object_set_new(d->scenario, "nemesis", schedule);
}

void
draft_set_knob(struct draft *d, const char *name, json_t *value)
{
    sketch_set_knob(d->scenario, name, value);
}
