/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the faults of the recorded run. */
#include "config.h"

#include "artifacts/faults.h"
#include "base/json-get.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "nemesis/fault/fault.h"

static void
saved_read_nodes(struct saved_fault *f, const json_t *line)
{
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        CLEANUP_FREE char *name = xasprintf("n%u", i + 1);

        if (json_array_has(json_object_get(line, "nodes"), name))
            f->nodes |= (node_set)1 << i;
        f->cuts[i] = json_get_int(json_get_path(line, "evidence", name, "cut"),
                                  "generation");
    }
}

static void
saved_read_proof(void *arg, const json_t *line, json_t *folded)
{
    if (json_get_is(line, "stage", "proved"))
        json_array_append(arg, (json_t *)line);
}

static int64_t
saved_step_ns(const struct fault_step *s)
{
    return s->event == FAULT_NEVER ? 0 : s->time_ns;
}

/* A saved state can repeat only these two kinds of crash. */
static void
saved_add_fault(struct saved *s, const struct fault_record *r,
                const json_t *proofs)
{
    struct saved_fault *f =
        LIST_ADD(s->faults, arena_alloc(&s->arena, sizeof(*f)));
    const json_t *line;
    size_t i;

    *f = (struct saved_fault){.id = r->id,
                              .is_crash = string_is(r->name, "kill") ||
                                          string_is(r->name, "power-cut"),
                              .begun_ns = saved_step_ns(&r->begun),
                              .injected_ns = saved_step_ns(&r->injected),
                              .proved_ns = saved_step_ns(&r->proved),
                              .healing_ns = saved_step_ns(&r->reproved),
                              .recovered_ns = saved_step_ns(&r->recovered)};
    json_array_foreach (proofs, i, line)
        if (json_get_int(line, "id") == f->id)
            saved_read_nodes(f, line);
}

void
saved_load_faults(struct saved *s)
{
    json_auto_t *plan = json_load_file(
        arena_printf(&s->arena, "%s/plan.json", s->recording->bundle), 0, NULL);
    json_auto_t *proofs = json_array();
    CLEANUP(fault_timeline_release)
    struct fault_timeline t =
        faults_timeline(s->recording->bundle, saved_read_proof, proofs);

    for (uint32_t i = 0; i < t.count; i++) {
        const struct fault_ops *ops = fault_find(t.items[i].name);

        if (t.items[i].injected.event == FAULT_NEVER || ops == NULL)
            continue;
        if (ops->nodes & NODE_MOVES)
            break; /* later disks do not fit the addresses of new nodes */
        saved_add_fault(s, &t.items[i], proofs);
    }
    if (plan_from_json(plan, &s->plan, &(struct error){0}) < 0)
        return;
    FOR_EACH (f, s->faults) {
        const json_t *link =
            f->id < 1 || (size_t)f->id > s->plan.entry_count
                ? NULL
                : trigger_last_link(s->plan.entries[f->id - 1].on);

        f->at_file = json_object_get(link, "file") != NULL ||
                     json_object_get(link, "crash_point") != NULL;
        f->at_early_ack = json_object_get(link, "early_ack") != NULL;
    }
}
