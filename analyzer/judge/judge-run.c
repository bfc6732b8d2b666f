/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the settings of a Jepsen or Maelstrom run mean for the choice of a
 * model.  They only choose among models that fit the history's functions, so a
 * workload that shares a name with one of Maelstrom's does no harm.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/formats/names.h"
#include "analyzer/judge/judge-model.h"
#include "analyzer/models/registry.h"

static const struct workload {
    const char *names;
    const char *fits;  /* the models that its functions suggest */
    const char *model; /* the one that it tests; NULL: any of those */
    const char *initial;
} workloads[] = {
    {"g-counter pn-counter", "counter", "pn-counter", NULL},
    {"g-set", "set", "set-full", NULL},
    {"lin-kv", "register cas-register kv", NULL, "nil"},
    {"txn-rw-register", "rw-register", NULL, "nil"},
};

/* Whether the model is one of those named, at any level. */
static bool
run_model_is(const struct model_ops *model, const char *names)
{
    char name[32];

    snprintf(name, sizeof(name), "%.*s", (int)strcspn(model->name, ":"),
             model->name);
    return names_have(names, name);
}

/* The strongest of the levels; false: one of them is not known. */
static bool
run_level(const char *levels, enum txn_level *ret)
{
    bool first = true;

    for (const char *at = levels; *at != '\0';
         at += *at == ' ', first = false) {
        int len = (int)strcspn(at, " ");
        const struct txn_level_info *is, *was;
        enum txn_level level;
        char name[64];

        snprintf(name, sizeof(name), "%.*s", len, at);
        at += len;
        if (!txn_level_parse(name, &level))
            return false;
        is = txn_level_info(level);
        was = txn_level_info(first ? level : *ret);
        if (is->base > was->base ||
            (is->base == was->base && is->order >= was->order))
            *ret = level;
    }
    return true;
}

static const struct model_ops *
run_at_level(const struct model_ops *model, const char *levels,
             struct run_effect *effect)
{
    enum txn_level level = LEVEL_STRICT_SERIALIZABLE;

    if (model != &model_list_append && model != &model_rw_register)
        return model;
    effect->unknown_level = !run_level(levels, &level);
    if (effect->unknown_level || level == LEVEL_STRICT_SERIALIZABLE)
        return model;
    return model == &model_list_append ? &model_list_append_levels[level]
                                       : &model_rw_register_levels[level];
}

int
judge_apply_run(struct analyzer_options *o,
                const struct model_ops *models[MODEL_GUESSES_MAX], int count,
                struct run_effect *ret)
{
    const struct model_ops *before = count > 0 ? models[0] : NULL;
    const char *initial = NULL;
    int count_before = count;

    *ret = (struct run_effect){0};
    if (o->run == NULL || count <= 0)
        return count;
    for (size_t i = 0; i < ARRAY_LEN(workloads); i++) {
        const struct workload *w = &workloads[i];

        if (!names_have(w->names, o->run->workload) ||
            !run_model_is(models[0], w->fits))
            continue;
        initial = w->initial;
        if (w->model != NULL && o->model == NULL) {
            models[0] = model_find(w->model);
            count = 1;
        }
    }
    models[0] = run_at_level(models[0], o->run->levels, ret);
    if (models[0] == &model_bank && o->run->total[0] != '\0' &&
        o->run->total[strspn(o->run->total, "0123456789")] == '\0')
        initial = o->run->total;
    if (o->initial != NULL)
        initial = NULL;
    if (initial != NULL)
        o->initial = initial;
    if (initial != NULL || models[0] != before || count != count_before)
        snprintf(ret->said, sizeof(ret->said), "--model %s%s%s",
                 models[0]->name, initial != NULL ? " --initial " : "",
                 initial != NULL ? initial : "");
    return count;
}
