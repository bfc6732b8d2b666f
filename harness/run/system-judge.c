/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <unistd.h>

#include "analyzer/analyzer.h"
#include "analyzer/models/model.h"
#include "harness/run/live-judge.h"
#include "harness/run/system-judge.h"

/* NULL: there is no such level. */
static const char *
system_judge_at(const char *model, const char *level)
{
    CLEANUP_FREE char *name = xasprintf("%s:%s", model, level);
    const struct model_ops *found = model_find(name);

    return found == NULL ? NULL : found->name;
}

int
system_judge_check_level(const char *key, const char *level, struct error *err)
{
    if (level == NULL || system_judge_at(workload_rw_ops.model, level) != NULL)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "'%s': there is no level '%s'; docs/TRANSACTIONS.md names "
                     "all, for example snapshot-isolation",
                     key, level);
}

const char *
system_judge_model(const struct system *system, const struct workload *w)
{
    const char *level =
        w->level != NULL ? w->level : system->promises.isolation;

    if (w->ops->transactions && level != NULL)
        return system_judge_at(w->ops->model, level);
    if (system->promises.at_least_once && w->ops->model_at_least_once != NULL)
        return w->ops->model_at_least_once;
    if (system->promises.eventual && w->ops->model_eventual != NULL)
        return w->ops->model_eventual;
    return w->ops->model;
}

static json_t *
system_judge_meta(const struct system *system, const struct workload *workload)
{
    const struct system_promises *p = &system->promises;

    /* Only runs have a scenario, and are judged by their workload's model. */
    return json_pack("{s:s, s:s, s:s, s:s, s:b, s:b, s:s}", "system",
                     system->name, "workload", workload->ops->name, "model",
                     system_judge_model(system, workload), "positions",
                     p->positions ? "total" : "none", "remembers", p->remembers,
                     "primary", p->one_primary, "scenario", "system-test");
}

int
system_judge_begin(struct system_judge *j, const struct cluster *cluster,
                   const struct system *system, const struct workload *workload,
                   struct error *err)
{
    json_auto_t *meta = system_judge_meta(system, workload);

    *j = (struct system_judge){.cluster = cluster};
    for (unsigned i = 0; i <= cluster->node_count; i++) {
        j->paths[i] = xasprintf("%s/trial-%u.ordeal", cluster->runtime_dir, i);
        unlink(j->paths[i]);
        j->histories[i] =
            history_writer_open(j->paths[i], meta, clock_monotonic(), err);
        if (j->histories[i] == NULL)
            return -1;
    }
    return 0;
}

/* What cannot be written is not judged. */
static void
system_judge_add(struct system_judge *j, unsigned node, struct event *e)
{
    const unsigned places[] = {0, 1 + node};
    struct error err = {0};

    e->process = j->process;
    e->attempt = j->attempt;
    e->node = j->cluster->nodes[node].name;
    for (size_t i = 0; i < ARRAY_LEN(places); i++) {
        struct history_writer **history = &j->histories[places[i]];

        if (*history == NULL ||
            history_append(*history, e, HISTORY_BUFFERED, &err) == 0)
            continue;
        history_writer_abandon(*history);
        *history = NULL;
    }
}

void
system_judge_invoke(struct system_judge *j, const struct operation *op,
                    unsigned node)
{
    struct event e = {.kind = EVENT_INVOKE,
                      .operation = op->id,
                      .function = op->function,
                      .fields = op->args};

    j->attempt = id128_is_zero(op->id) || !id128_equal(op->id, j->operation)
                     ? 1
                     : j->attempt + 1;
    j->operation = op->id;
    system_judge_add(j, node, &e);
}

void
system_judge_answer(struct system_judge *j, const struct operation *op,
                    unsigned node, const struct attempt_result *r)
{
    struct event e = {.kind = r->kind,
                      .operation = op->id,
                      .function = op->function,
                      .error = r->error,
                      .position = r->position,
                      .fields = r->fields};

    system_judge_add(j, node, &e);
    j->process += r->kind == EVENT_UNKNOWN;
}

/* The first contradiction that a checker tells of. */
static char *
system_judge_words(const json_t *result)
{
    const json_t *guilty = live_judge_guilty(result);
    const char *text = json_string_value(
        json_object_get(json_object_get(guilty, "witness"), "text"));

    if (guilty == NULL)
        return NULL;
    return xstrdup(text == NULL ? "they contradict each other" : text);
}

/* Ends one history; what contradicts itself there, to be freed, or NULL. */
static char *
system_judge_one(struct system_judge *j, unsigned i)
{
    const struct analyzer_options options = {.origin = ORIGIN_RUN};
    json_auto_t *result = NULL;
    struct error err = {0};

    if (j->histories[i] == NULL || history_seal(j->histories[i], &err) < 0 ||
        analyzer_run(j->paths[i], &options, &result, &err) < 0)
        return NULL;
    return system_judge_words(result);
}

char *
system_judge_end(struct system_judge *j)
{
    char *words = system_judge_one(j, 0);
    bool alone = words != NULL && j->cluster->node_count > 1;

    for (unsigned i = 1; i <= j->cluster->node_count; i++) {
        CLEANUP_FREE char *own = system_judge_one(j, i);

        alone = alone && own == NULL;
    }
    for (size_t i = 0; i < ARRAY_LEN(j->paths); i++) {
        if (j->paths[i] != NULL)
            unlink(j->paths[i]);
        free(j->paths[i]);
    }
    if (words != NULL && j->cluster->node_count > 1) {
        CLEANUP_FREE char *all = words;

        words = xasprintf(
            "%s\n%s         A server without peers needs 'nodes: 1' in "
            "system.yaml, nodes that agree only later 'promises: [eventual]'",
            all,
            alone ? "         Yet the answers of each node agree with each "
                    "other: do the nodes know their peers?\n"
                  : "");
    }
    *j = (struct system_judge){0};
    return words;
}
