/* SPDX-License-Identifier: Apache-2.0 */
/* What a parsed request declares, and what it makes of a response. */
#include "config.h"

#include "base/json-get.h"
#include "systems/requests/request.h"
#include "systems/requests/signs.h"

const char *
meaning_key(enum meaning m)
{
    static const char *const keys[] = {[MEANING_NONE] = "",
                                       [MEANING_FAIL] = "fail",
                                       [MEANING_MISMATCH] = "mismatch",
                                       [MEANING_REFUSED] = "refused",
                                       [MEANING_ABSENT] = "absent",
                                       [MEANING_IN_PROGRESS] = "in_progress",
                                       [MEANING_REUSED] = "reused",
                                       [MEANING_DUPLICATE] = "duplicate",
                                       [MEANING_OK] = "ok",
                                       [MEANING_UNTIL] = "until",
                                       [MEANING_WHILE] = "while",
                                       [MEANING_EXPIRED] = "expired"};

    return keys[m];
}

bool
names_meet(const json_t *names, const json_t *others)
{
    const char *name;
    json_t *unused;

    json_object_foreach ((json_t *)names, name, unused)
        if (names_has(others, name))
            return true;
    return false;
}

json_t *
names_sorted(struct mempool *p, const json_t *names)
{
    json_t *list = mempool_json(p, json_array()), *unused;
    const char *name;

    json_object_foreach ((json_t *)names, name, unused) {
        size_t at = json_array_size(list);

        while (at > 0 && strcmp(json_string_value(json_array_get(list, at - 1)),
                                name) > 0)
            at--;
        json_array_insert_new(list, at, json_string_nocheck(name));
    }
    return list;
}

bool
request_declares(const struct request *r, const char *key)
{
    REQUEST_EACH (step, r->steps)
        if (names_has(step->declared, key) ||
            (step->poll != NULL && names_has(step->poll->declared, key)))
            return true;
    return false;
}

bool
request_allows_missing(const struct request *r, enum meaning m)
{
    const json_t *given = json_object_get(r->declared, meaning_key(m));

    return json_string_is(given, "missing") || json_array_has(given, "missing");
}

bool
rules_hold(const struct rules *rules, enum meaning m, struct response *response)
{
    REQUEST_EACH (rule, *rules)
        if (rule->meaning == m && condition_holds(&rule->when, response))
            return true;
    return false;
}

/* A 'duplicate' without a status only marks a replayed response, which keeps
 * its meaning. */
enum meaning
request_meaning(const struct request *r, struct response *response,
                bool mutation)
{
    int status = response->got.status;

    REQUEST_EACH (rule, r->rules)
        if ((mutation || !meaning_is_about_retries(rule->meaning)) &&
            (rule->meaning != MEANING_DUPLICATE ||
             rule->when.code != CONDITION_ANY_STATUS) &&
            condition_holds(&rule->when, response))
            return rule->meaning;
    if (r->poll != NULL && status == 202)
        return MEANING_OK;
    return status / 100 == 2 && !names_has(r->declared, "ok") ? MEANING_OK
                                                              : MEANING_NONE;
}

bool
request_declares_success(const struct request *r, struct response *response)
{
    REQUEST_EACH (rule, r->rules)
        if (rule->meaning == MEANING_OK &&
            json_object_size(rule->when.places) > 0 &&
            condition_holds(&rule->when, response))
            return true;
    return false;
}

/* Returns whether a result lies at or below the place, or is the whole body. */
static bool
request_reads(const struct request *r, const char *place)
{
    size_t len = strlen(place), i;
    json_t *result;

    json_array_foreach (r->results, i, result) {
        const char *one = json_string_value(result);

        if (strcmp(one, "/") == 0 || (strncmp(one, place, len) == 0 &&
                                      (one[len] == '\0' || one[len] == '/')))
            return true;
    }
    return false;
}

const char *
request_undeclared_error(const struct request *r, struct response *response,
                         const char *mutation)
{
    json_t *places = names_has(r->declared, "succeeded")
                         ? NULL
                         : signs_of_errors(response, mutation);
    json_t *place;
    size_t i;

    json_array_foreach (places, i, place)
        if (!request_declares_success(r, response) &&
            !request_reads(r, json_string_value(place)))
            return json_string_value(place);
    return NULL;
}
