/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/json-get.h"
#include "base/keys/keys.h"
#include "base/program/downstream.h"

const char *const downstream_results[] = {"effect",      "replayed",
                                          "in_progress", "key_reused",
                                          "refused",     "key_changed"};
const char *const downstream_ends[] = {"answered", "dropped", "hung_up"};
const char *const downstream_obstacles[] = {"too_large", "no_connection",
                                            "guessed"};

/* A run marks the key as undeclared. A meta without it is of a release in which
 * each cause could repeat a job. */
static unsigned
downstream_repeats_of(const json_t *words)
{
    if (!json_is_array(words))
        return words == NULL ? REPEAT_AFTER_ANY
                             : REPEAT_AFTER_PAUSE | REPEAT_AFTER_LOST_RESPONSE;
    return json_array_has(words, "pause") * REPEAT_AFTER_PAUSE |
           json_array_has(words, "lost_response") * REPEAT_AFTER_LOST_RESPONSE |
           json_array_has(words, "slow_call") * REPEAT_AFTER_SLOW_CALL;
}

struct downstream_promises
downstream_promises_of(const json_t *owner)
{
    const json_t *map = json_object_get(owner, DOWNSTREAM_KEY);
    struct downstream_promises ret = {.declared = json_is_object(map)};

    if (!ret.declared)
        return ret;
    if (json_get_is(map, "promise", "at_most_once"))
        ret.promise = DOWNSTREAM_AT_MOST_ONCE;
    if (json_get_is(map, "promise", "exactly_once"))
        ret.promise = DOWNSTREAM_EXACTLY_ONCE;
    ret.lease_ns = keys_duration_ns(map, AT_DOWNSTREAM, "lease");
    ret.resume_ns = keys_duration_ns(map, AT_DOWNSTREAM, "resume");
    ret.steps = (unsigned)keys_whole(map, AT_DOWNSTREAM, "steps");
    ret.repeats =
        downstream_repeats_of(json_object_get(map, DOWNSTREAM_REPEATS));
    ret.from = json_object_get(map, "from");
    ret.rebalances = keys_flag(map, AT_DOWNSTREAM, "rebalances");
    ret.prefetch = keys_flag(map, AT_DOWNSTREAM, "prefetch");
    ret.dead_letters = keys_flag(map, AT_DOWNSTREAM, "dead_letters");
    ret.exclusive = !json_is_false(json_object_get(map, "exclusive"));
    ret.every_ns = keys_duration_ns(map, AT_DOWNSTREAM, "every");
    if (json_object_get(map, "lane") != NULL)
        ret.concurrency =
            (unsigned)keys_whole(map, AT_DOWNSTREAM, "concurrency");
    return ret;
}

const char *
downstream_job_field(const struct downstream_promises *p, const char *function)
{
    size_t i, len;
    json_t *item;

    if (p->from == NULL)
        return p->declared && strcmp(function, "submit") == 0 ? "job" : NULL;
    len = strlen(function);
    json_array_foreach (p->from, i, item) {
        const char *text = json_string_value(item) ?: "";

        if (strncmp(text, function, len) == 0 && text[len] == '.')
            return text + len + 1;
    }
    return NULL;
}

const char *
downstream_number_in(const char *name, size_t *ret_len)
{
    static const char digits[] = "0123456789";
    const char *start = name + strcspn(name, digits);
    size_t len = strspn(start, digits);

    if (len == 0 || *start == '0' || strpbrk(start + len, digits) != NULL)
        return NULL;
    *ret_len = len;
    return start;
}

const char *
downstream_job_name(const struct fields *fields, struct id128 operation,
                    const char *field, char text[static ID128_TEXT_SIZE])
{
    const struct value *v = fields_get(fields, field);

    if (v != NULL && v->type == VALUE_STRING)
        return v->string.text;
    if (v != NULL && v->type == VALUE_INT)
        snprintf(text, ID128_TEXT_SIZE, "%" PRId64, v->integer);
    else if (strcmp(field, "operation") == 0 && !id128_is_zero(operation))
        id128_format(operation, text);
    else
        return NULL;
    return text;
}
