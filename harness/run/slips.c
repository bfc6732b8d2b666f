/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>

#include "base/json-get.h"
#include "base/log.h"
#include "harness/run/slips.h"
#include "harness/scenario/yaml-line.h"
#include "systems/functions.h"
#include "systems/program/declared.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "systems/requests/slips.h"
#include "workloads/catalog.h"

/* A gate checks each of its rows, and a lane each of its trials. */
static struct {
    pthread_mutex_t lock;
    json_t *question, *answer; /* the last ones */
    json_t *warned;            /* by text */
} slips = {.lock = PTHREAD_MUTEX_INITIALIZER};

static json_t *
slips_ask(const json_t *params, struct error *err)
{
    static const char *const keys[] = {"protocol", "capabilities", "promises",
                                       "remembers", OWN_KEY};
    json_auto_t *question = json_object();
    json_t *answer;

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        json_object_set_new(question, keys[i],
                            json_deep_copy(json_object_get(params, keys[i])));
    pthread_mutex_lock(&slips.lock);
    if (slips.answer == NULL || !json_equal(question, slips.question)) {
        json_decref(slips.question);
        json_decref(slips.answer);
        slips.question = json_incref(question);
        slips.answer = request_slips(transport_find(protocol_name(params)),
                                     question, functions_stock(), err);
    }
    answer = json_deep_copy(slips.answer);
    pthread_mutex_unlock(&slips.lock);
    return answer;
}

static void
slips_locate(const struct scenario *s, struct error *err)
{
    if (s->system_path != NULL) {
        yaml_locate_error(s->system_path, err);
    } else {
        error_at(err, "system");
        scenario_locate_error(s, err);
    }
}

static bool
slips_has_one_key(const struct scenario *s, const char *name)
{
    struct error ignored = {0};
    struct workload *w =
        workload_find(name) == NULL
            ? NULL
            : workload_find(name)->new_(
                  strcmp(name, s->workload) == 0 ? s->workload_params : NULL, 0,
                  1, &ignored);
    bool one = w != NULL && w->one_key;

    if (w != NULL)
        w->ops->free(w);
    return one;
}

json_t *
slips_find(const struct scenario *s, struct error *err)
{
    json_auto_t *all = requests_declared(s->system_params) == NULL
                           ? json_array()
                           : slips_ask(s->system_params, err);
    json_t *found, *slip;
    size_t i;

    if (all == NULL) {
        slips_locate(s, err);
        return NULL;
    }
    found = json_array();
    json_array_foreach (all, i, slip) {
        const json_t *path = json_object_get(slip, "path");
        struct error located = {0};

        if (json_get_is(slip, "unsent", "key") &&
            slips_has_one_key(s, json_get_text(slip, "workload")))
            continue;
        error_set(&located, ERROR_CONFIG, "%s", json_get_text(slip, "text"));
        for (size_t at = json_array_size(path); at-- > 0;)
            error_at(&located, json_string_value(json_array_get(path, at)));
        slips_locate(s, &located);
        json_object_set_new(slip, "text", json_string_nocheck(located.text));
        json_array_append(found, slip);
    }
    return found;
}

int
slips_check(const struct scenario *s, const char *workload, struct error *err)
{
    json_auto_t *all = slips_find(s, err);
    json_t *slip;
    size_t i;

    json_array_foreach (all, i, slip) {
        if (workload != NULL && json_get_bool(slip, "fatal") &&
            json_get_is(slip, "workload", workload))
            return error_set(err, ERROR_CONFIG, "%s",
                             json_get_text(slip, "text"));
    }
    if (all != NULL && declared_check_schema(s->system_params, err) < 0) {
        slips_locate(s, err);
        return -1;
    }
    pthread_mutex_lock(&slips.lock);
    slips.warned = slips.warned ?: json_object();
    json_array_foreach (all, i, slip) {
        const char *text = json_get_text(slip, "text");

        if (json_object_get(slips.warned, text) == NULL)
            log_warning("system", "%s", text);
        json_object_set_new_nocheck(slips.warned, text, json_true());
    }
    pthread_mutex_unlock(&slips.lock);
    return all == NULL ? -1 : 0;
}
