/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/cleanup.h"
#include "base/params.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"

#define FAILURE_RATE_COUNT_MAX 1000000

/* Returns 0 for anything but a positive integer within the limit. */
static unsigned
failure_rate_count(const json_t *value)
{
    json_int_t count = json_integer_value(value);

    return count > 0 && count <= FAILURE_RATE_COUNT_MAX ? (unsigned)count : 0;
}

int
failure_rate_from_json(const json_t *json, struct failure_rate *ret,
                       struct error *err)
{
    static const char *const keys[] = {"failed", "runs", "faults", NULL};
    unsigned failed = failure_rate_count(json_object_get(json, "failed"));
    unsigned runs = failure_rate_count(json_object_get(json, "runs"));
    json_t *faults = json_object_get(json, "faults"), *count;
    bool has_counts = faults == NULL || json_is_object(faults);
    const char *kind;

    if (json_is_object(json) && params_check_keys(json, keys, err) < 0)
        return error_wrap_key(err, FAILURE_RATE_KEY);
    if (json != NULL && (failed == 0 || failed > runs))
        return error_key(err, FAILURE_RATE_KEY,
                         "'" FAILURE_RATE_KEY "' must be a map like {failed: "
                         "7, runs: 10}, with 1 <= failed <= runs <= %d",
                         FAILURE_RATE_COUNT_MAX);
    json_object_foreach (faults, kind, count)
        has_counts &= failure_rate_count(count) > 0;
    if (!has_counts)
        return error_key(err, FAILURE_RATE_KEY,
                         FAILURE_RATE_KEY
                         ": 'faults' must be a map like {kill: 2}");
    *ret = (struct failure_rate){failed, runs, json_incref(faults)};
    return 0;
}

json_t *
failure_rate_to_json(const struct failure_rate *rate)
{
    if (rate->failed == 0)
        return NULL;
    return json_pack("{s:i, s:i, s:O*}", "failed", (int)rate->failed, "runs",
                     (int)rate->runs, "faults",
                     json_object_size(rate->faults) > 0 ? rate->faults : NULL);
}

/* The rate is itself a sample, so each miss makes the next one likelier
 * (Laplace's rule of succession). */
unsigned
failure_rate_tries(const struct failure_rate *rate)
{
    unsigned tries = 0;

    if (rate->runs == 0)
        return 1;
    for (double all_miss = 1;
         all_miss > 0.001 && tries < FAILURE_RATE_TRIES_MAX; tries++)
        all_miss *= (rate->runs - rate->failed + tries + 1.0) /
                    (rate->runs + tries + 2.0);
    return tries;
}

void
failure_rate_release(struct failure_rate *rate)
{
    json_decref(TAKE(rate->faults));
}

struct failure_rate
failure_rate_load(const char *path)
{
    json_auto_t *root = yaml_load_file(path, &(struct error){0});
    struct failure_rate rate = {0};

    failure_rate_from_json(json_object_get(root, FAILURE_RATE_KEY), &rate,
                           &(struct error){0});
    return rate;
}
