/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the faults of the recorded run. */
#include "config.h"

#include "artifacts/faults.h"
#include "base/compare.h"
#include "base/json-get.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "nemesis/fault/fault.h"

/* A saved state can repeat only these two kinds of crash. */
static void
saved_add_fault(struct saved *s, const struct bundle_fault *ran)
{
    struct saved_fault *f =
        LIST_ADD(s->faults, arena_alloc(&s->arena, sizeof(*f)));

    *f = (struct saved_fault){.ran = ran,
                              .is_crash = string_is(ran->fault, "kill") ||
                                          string_is(ran->fault, "power-cut")};
    for (unsigned i = 0; ran->proved_ns != 0 && i < NODE_COUNT_MAX; i++) {
        CLEANUP_FREE char *name = xasprintf("n%u", i + 1);

        if (strings_have(&ran->nodes, name))
            f->nodes |= (node_set)1 << i;
        f->cuts[i] = json_get_int(json_get_path(ran->evidence, name, "cut"),
                                  "generation");
    }
}

static int
saved_compare_begin(const void *a, const void *b)
{
    return COMPARE(faults_began_ns(*(struct bundle_fault *const *)a),
                   faults_began_ns(*(struct bundle_fault *const *)b));
}

void
saved_load_faults(struct saved *s)
{
    json_auto_t *plan = json_load_file(
        arena_printf(&s->arena, "%s/plan.json", s->recording->bundle), 0, NULL);

    s->ran = faults_load(s->recording->bundle);
    list_sort(&s->ran.list, saved_compare_begin);
    FOR_EACH (ran, s->ran) {
        const struct fault_ops *ops = fault_find(ran->fault);

        if (!ran->injected_ns.present || ops == NULL)
            continue;
        if (ops->nodes & NODE_MOVES)
            break; /* later disks do not fit the addresses of new nodes */
        saved_add_fault(s, ran);
    }
    if (plan_from_json(plan, &s->plan, &(struct error){0}) < 0)
        return;
    FOR_EACH (f, s->faults) {
        const json_t *link =
            f->ran->id < 1 || (size_t)f->ran->id > s->plan.entry_count
                ? NULL
                : trigger_last_link(s->plan.entries[f->ran->id - 1].on);

        f->at_file = json_object_get(link, "file") != NULL ||
                     json_object_get(link, "crash_point") != NULL;
        f->at_early_ack = json_object_get(link, "early_ack") != NULL;
    }
}
