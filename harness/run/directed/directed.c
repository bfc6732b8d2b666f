/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "harness/run/directed/steps.h"

#define DIRECTED_HEAVY_SHARE 0.35 /* of the throughput */
/* A crash follows so many, so slow restarts leave few more in any window. */
#define DIRECTED_OPERATIONS 10

#define DIRECTED_ROW(name) &directed_##name,
const struct directed_table directed_table = {
    (const struct directed_trial *[]){DIRECTED_TABLE(DIRECTED_ROW) NULL}};

const struct directed_trial *
directed_find(const char *name)
{
    FOR_EACH (t, directed_table)
        if (string_is(t->name, name))
            return t;
    return NULL;
}

struct directed_context
directed_context_of(const struct kinds *k, const char *workload)
{
    const struct calibration *c = k->calibration;

    return (struct directed_context){
        .subject = k->subject,
        .kinds = k,
        .workload = workload,
        .sharers = 1,
        .period_ns = calibration_period_ns(c, calibration_hold_ns(c))};
}

struct rng
directed_rng_of(const char *id)
{
    struct rng rng;

    rng_init(&rng, 0);
    return rng_fork(&rng, id, 0);
}

void
directed_add_variant(const struct directed_context *c,
                     struct directed_variants *all,
                     struct directed_variant variant)
{
    const struct kind *kind = kinds_get(c->kinds, variant.kind);
    struct directed_variant *copy;

    if (variant.kind != NULL &&
        (kind == NULL || !kinds_suit_workload(c->kinds, c->workload, kind))) {
        strings_add(&all->barred, variant.name);
        return;
    }
    copy = DICT_PUT(*all, variant.name);
    variant.name = copy->name;
    if (kind != NULL) {
        variant.kind = kind->name;
        variant.class = variant.class ?: kind->class;
    }
    *copy = variant;
}

void
directed_variants_release(struct directed_variants *all)
{
    dict_release(&all->dict);
    strings_release(&all->barred);
}

const char *
directed_offer(const struct directed_trial *t, const struct directed_context *c,
               struct directed_variants *all)
{
    const char *why = t->why_not == NULL ? NULL : t->why_not(c);

    if (why != NULL)
        return why;
    if (t->variants != NULL)
        t->variants(c, all);
    else
        directed_add_variant(
            c, all,
            (struct directed_variant){.name = t->name, .kind = t->kind});
    return all->count == 0 ? DIRECTED_IMPOSSIBLE : NULL;
}

struct strings
directed_workloads(const struct directed_trial *t, const struct kinds *k,
                   const struct strings *among)
{
    struct strings best = {0}, others = {0};
    const char *name;
    json_t *family;

    json_object_foreach (k->subject->families, name, family) {
        const struct directed_context c = directed_context_of(k, name);
        CLEANUP(directed_variants_release) struct directed_variants all = {0};
        bool preferred = (t->traits & DIRECTED_LASTING) != 0 &&
                         json_get_bool(family, "lasting");

        if ((among == NULL || strings_have(among, name)) &&
            directed_offer(t, &c, &all) == NULL)
            strings_append(preferred ? &best : &others, name);
    }
    strings_add_all(&best, &others);
    strings_release(&others);
    return best;
}

void
directed_adapt_load(const struct directed_trial *t, struct directed_plan *p)
{
    const struct kinds *k = p->context->kinds;
    json_auto_t *workloads = sketch_workloads(p->scenario);
    json_t *workload;
    size_t i;

    json_array_foreach (workloads, i, workload) {
        if (subject_is_command(k->subject, json_get_text(workload, "name")))
            continue;
        if ((t->traits & DIRECTED_HEAVY) != 0)
            sketch_set_rate(workload, k->subject,
                            DIRECTED_HEAVY_SHARE * k->calibration->throughput /
                                (double)json_array_size(workloads));
        if (t->clients != NULL)
            template_vary_workload(
                k, workload, json_object_get(k->table, t->clients), 1, p->rng);
    }
}

static const char *
directed_class(const struct directed_plan *p)
{
    const char *class = "none";

    FOR_EACH (name, p->kinds) {
        const char *own = kinds_get(p->context->kinds, name)->class;

        if (DICT_GET(p->context->subject->classes, own) != NULL)
            class = own;
    }
    return p->variant->class ?: class;
}

bool
directed_plan(const struct directed_trial *t, struct directed_plan *p)
{
    json_object_del(p->scenario, "evidence");
    directed_begin(p);
    if (!t->plan(p))
        return false;
    if (p->variant->kind != NULL)
        strings_add(&p->kinds, p->variant->kind);
    if (json_object_get(p->scenario, "evidence") == NULL)
        directed_require(p, DIRECTED_OPERATIONS);
    p->class = directed_class(p);
    p->cost_ns = p->cost_ns ?: sketch_window_ms(p->scenario) * NS_PER_MS;
    json_object_set_new(
        p->scenario, "window",
        sketch_seconds(sketch_window_ms(p->scenario) * NS_PER_MS));
    return true;
}

void
directed_plan_release(struct directed_plan *p)
{
    strings_release(&p->kinds);
}
