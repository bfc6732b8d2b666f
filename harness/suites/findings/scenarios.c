/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/json-get.h"
#include "harness/scenario/failure-rate.h"
#include "harness/scenario/steps.h"
#include "harness/suites/findings/scenarios.h"

static struct digest
stored_digest(const json_t *scenario, int64_t window_ns)
{
    json_auto_t *copy = json_deep_copy(scenario);
    json_t *system = json_object_get(copy, "system");
    CLEANUP_FREE char *text = NULL;

    json_object_del(system, "name");
    if (json_object_size(system) == 0)
        json_object_del(copy, "system");
    json_object_del(copy, "description");
    json_object_del(copy, "evidence");
    /* Steps take their own time. */
    if (json_object_get(copy, STEPS_KEY) == NULL)
        json_object_set_new(copy, "window", json_integer(window_ns));
    text = json_dumps(copy, JSON_SORT_KEYS | JSON_REAL_PRECISION(15));
    return digest_of(text ?: "", strlen(text ?: ""));
}

void
stored_scenarios_add(struct stored_scenarios *all, struct night_store *store,
                     const struct night_runs *r)
{
    const json_t *scenario =
        r->lead == NULL ? NULL : night_store_get_file(store, r->scenario);
    struct named_text *key;

    if (scenario == NULL)
        return;
    key = DICT_PUT(all->keys,
                   stored_digest(scenario, r->trial.record->window_ns).hex);
    if (key->text == NULL)
        key->text = xstrdup(r->scenario);
    counts_add(&all->ids, json_get_text(scenario, "id"), 1);
}

struct stored_scenarios
stored_scenarios_of(struct night_store *store, const struct night *except)
{
    struct stored_scenarios all = {0};

    FOR_EACH (stored, store->nights)
        if (stored->night != except)
            FOR_EACH (r, stored->night->runs)
                stored_scenarios_add(&all, store, r);
    return all;
}

void
stored_scenarios_release(struct stored_scenarios *all)
{
    FOR_EACH (key, all->keys)
        free(key->text);
    dict_release(&all->keys.dict);
    counts_release(&all->ids);
}

bool
stored_scenarios_have_id(const struct stored_scenarios *all, const char *id)
{
    return counts_get(&all->ids, id) > 0;
}

const char *
stored_scenarios_find(const struct stored_scenarios *all,
                      const json_t *scenario, int64_t window_ns)
{
    const struct named_text *key =
        DICT_GET(all->keys, stored_digest(scenario, window_ns).hex);

    return key == NULL ? NULL : key->text;
}

void
stored_scenario_complete(json_t *scenario, const char *provider,
                         uint64_t node_count)
{
    json_object_del(scenario, FAILURE_RATE_KEY);
    if (provider != NULL &&
        !json_get_is(json_object_get(scenario, "provider"), "name", provider))
        json_object_set_new(scenario, "provider", json_string(provider));
    if (node_count > 0)
        json_object_set_new(scenario, "nodes",
                            json_integer((json_int_t)node_count));
}

void
stored_scenario_fit_evidence(json_t *scenario,
                             const struct ledger_trial *failure)
{
    json_t *evidence = json_object_get(scenario, "evidence"), *value;
    int64_t whole_ns, confirmed = 0;
    const char *name;

    if (!duration_parse(json_get_text(scenario, "window"), &whole_ns) ||
        failure->window_ns <= 0 || failure->window_ns >= whole_ns)
        return;
    for (size_t i = 0; i < failure->fault_count; i++)
        confirmed += failure->faults[i].confirmed;
    json_object_foreach (evidence, name, value) {
        json_int_t least =
            (json_int_t)(json_number_value(value) * (double)failure->window_ns /
                         (double)whole_ns);

        if (string_is(name, "faults"))
            least = MIN(least, confirmed);
        if (json_integer_value(value) > 0)
            json_integer_set(value, MAX(least, 1));
    }
}
