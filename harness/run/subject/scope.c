/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "harness/run/subject/scope.h"
#include "harness/run/subject/subject.h"

#define SCHEMA_OF struct promise
const struct schema promise_schema = SCHEMA(
    MEMBER(workload), MEMBER(class), MEMBER(obstacle), MEMBER_SPARSE(kinds));
#undef SCHEMA_OF

struct promise *
scope_put(struct scope *scope, const char *workload, const char *class,
          const char *obstacle)
{
    struct promise *added;

    FOR_EACH (p, *scope) {
        if (!string_is(p->workload ?: "", workload ?: "") ||
            !string_is(p->class ?: "", class ?: ""))
            continue;
        if (obstacle == NULL)
            string_set(&p->obstacle, NULL);
        return p;
    }
    added = LIST_NEW(*scope);
    *added = (struct promise){.workload = xstrdup_or_null(workload),
                              .class = xstrdup_or_null(class),
                              .obstacle = xstrdup_or_null(obstacle)};
    return added;
}

void
scope_add(struct scope *scope, const struct subject *s,
          const struct strings *workloads)
{
    CLEANUP(strings_release) struct strings chosen = {0};
    const char *name;
    json_t *unused;

    json_object_foreach (s->families, name, unused)
        if (workloads == NULL || strings_have(workloads, name))
            strings_append(&chosen, name);
    FOR_EACH (class, s->classes)
        FOR_EACH (workload, chosen)
            if (subject_promises(s, workload, class->name))
                scope_put(scope, NULL, class->name,
                          subject_obstacle(s, class->name));
    FOR_EACH (workload, chosen)
        scope_put(scope, workload, NULL, NULL);
}

void
scope_require_main_kinds(struct scope *scope, const struct subject *s,
                         const struct strings *allowed)
{
    const struct presets *presets = presets_get(&(struct error){0});

    FOR_EACH (p, *scope) {
        const struct subject_class *class = DICT_GET(s->classes, p->class);

        if (class == NULL || p->obstacle != NULL)
            continue;
        FOR_EACH (turn, class->preset->turns) {
            json_auto_t *entry =
                turn->main ? presets_main_entry(presets, turn) : NULL;

            if (entry != NULL &&
                (allowed == NULL || strings_have(allowed, turn->kind)) &&
                subject_check_entry(s, entry, &(struct error){0}) == 0)
                strings_add(&p->kinds, turn->kind);
        }
    }
}

void
scope_remove(struct scope *scope, size_t index)
{
    schema_free(&promise_schema, list_remove(&scope->list, index));
}

void
scope_release(struct scope *scope)
{
    FOR_EACH (p, *scope)
        schema_free(&promise_schema, p);
    list_release(&scope->list);
}
