/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/analyzer.h"
#include "base/suggest.h"
#include "harness/trial/model.h"
#include "systems/own.h"

/* NULL: there is no such level. */
static const char *
trial_model_at(const char *model, const char *level)
{
    CLEANUP_FREE char *name = xasprintf("%s:%s", model, level);

    return analyzer_model_name(name);
}

int
trial_check_level(const char *key, const char *level, struct error *err)
{
    if (level == NULL || trial_model_at(workload_rw_ops.model, level) != NULL)
        return 0;
    return error_key(err, key,
                     "'%s': there is no level '%s'; docs/HISTORIES.md names "
                     "all, for example snapshot-isolation",
                     key, level);
}

bool
trial_allows_stale_reads(const struct system *system)
{
    return system->promises.eventual ||
           !analyzer_level_is_real_time(system->promises.isolation);
}

const char *
trial_model(const struct system *system, const struct workload *w)
{
    const char *level =
        w->level != NULL ? w->level : system->promises.isolation;

    if (w->ops->transactions && level != NULL)
        return trial_model_at(w->ops->model, level);
    if (system->promises.at_least_once && w->ops->model_at_least_once != NULL)
        return w->ops->model_at_least_once;
    if (system->promises.eventual && w->ops->model_eventual != NULL)
        return w->ops->model_eventual;
    return w->ops->model;
}

int
trial_check_own_models(const struct system *system, struct error *err)
{
    const char *name;
    json_t *one;

    json_object_foreach (json_object_get(system->params, OWN_KEY), name, one) {
        struct suggestion s = {.word = own_model(one)};

        if (s.word == NULL || analyzer_model_name(s.word) != NULL)
            continue;
        for (size_t i = 0; analyzer_model_listed(i) != NULL; i++)
            suggest_consider(&s, analyzer_model_listed(i));
        error_key(err, "model",
                  OWN_KEY ": %s: no model '%.60s' ('ordeal check "
                          "--list-models')%s",
                  name, s.word, s.text);
        error_at(err, name);
        return error_at(err, OWN_KEY);
    }
    return 0;
}
