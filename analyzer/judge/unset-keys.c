/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/job-backlog.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/tokens.h"
#include "analyzer/unset-keys.h"
#include "base/json-get.h"
#include "base/keys/keys.h"

static json_t *
lenient_true(const struct table *t)
{
    return json_true();
}

static json_t *
lenient_false(const struct table *t)
{
    return json_false();
}

/* Workers that have called again are back, so no longer time fits. */
static json_t *
lenient_resume(const struct table *t)
{
    CLEANUP(causes_release) struct causes c;

    causes_init(&c, t);
    return c.silence_s > 0 ? json_sprintf("%.0fs", ceil(c.silence_s)) : NULL;
}

static json_t *
lenient_repeats(const struct table *t)
{
    json_t *all = json_array();

    for (const char *const *word =
             key_row(AT_DOWNSTREAM, DOWNSTREAM_REPEATS)->words;
         *word != NULL; word++)
        json_array_append_new(all, json_string(*word));
    return all;
}

/* Two workers that begin a job within this time did not wait for a lease. */
constexpr int64_t LEASE_TOGETHER_NS = 100 * NS_PER_MS;

/* A lease explains a repeat without a fault if each call outlasts it, and it
 * ends before the job comes again. */
static json_t *
short_lease(const struct table *t)
{
    CLEANUP(map_release) struct map last_calls = {0}; /* by job */
    int64_t least_ns = INT64_MAX;

    for (uint32_t i = 0; t->jobs != NULL && i < t->jobs->call_count; i++) {
        const struct job_call *c = &t->jobs->calls[i];
        uint32_t *last = map_put(&last_calls, map_key(c->job));

        if (*last != MAP_NONE && c->job != TABLE_NONE) {
            int64_t gap_ns = table_time(t, c->begin) -
                             table_time(t, t->jobs->calls[*last].begin);

            if (gap_ns >= LEASE_TOGETHER_NS)
                least_ns = MIN(least_ns, gap_ns);
        }
        *last = i;
        if (c->end < t->event_count && !job_call_failed(c))
            least_ns =
                MIN(least_ns, table_time(t, c->end) - table_time(t, c->begin));
    }
    return least_ns == INT64_MAX
               ? NULL
               : json_sprintf("%lldms",
                              (long long)MAX((least_ns - 1) / NS_PER_MS, 1));
}

/* One that outlasts the run explains a job that has not come again. */
static json_t *
long_lease(const struct table *t)
{
    int64_t ns = MAX(t->last_ns, JOB_BACKLOG_WAIT_MAX_NS);

    return json_sprintf("%lldm", (long long)(ns / (60 * NS_PER_S) + 1));
}

/* A system that declares a lease or dead letters redelivers its jobs, and so
 * does one that has repeated an effect. */
static json_t *
lenient_promise(const struct table *t)
{
    const json_t *map = json_object_get(t->meta, DOWNSTREAM_KEY);
    uint64_t effects = 0, steps = 0;

    if (t->jobs == NULL || json_object_get(map, "lease") != NULL ||
        json_object_get(map, "dead_letters") != NULL)
        return NULL;
    for (uint32_t i = 0; i < t->jobs->call_count; i++)
        effects += t->jobs->calls[i].result == DOWNSTREAM_EFFECT &&
                   t->jobs->calls[i].job != TABLE_NONE;
    for (uint32_t i = 0; i < t->jobs->count; i++)
        steps += t->jobs->items[i].steps;
    return effects > steps ? NULL : json_string("at_most_once");
}

static json_t *
lenient_tokens(const struct table *t)
{
    return tokens_must_rise(t) ? json_string("handles") : NULL;
}

/* A system that has failed over once is meant to. */
static json_t *
lenient_failover(const struct table *t)
{
    return table_last_note(t, "quorum") != NULL &&
                   DISTURBANCE_FIRST(t, REACH_FAILOVER) == NULL
               ? json_false()
               : NULL;
}

static json_t *
strict_ttl(const struct table *t)
{
    return json_integer(reservations_measured_ttl_ms(t));
}

static json_t *
lenient_ttl(const struct table *t)
{
    return t->promises.reservations ? json_integer(reservations_least_ttl_ms(t))
                                    : NULL;
}

/* A service whose holds expire may sweep them long after their TTL. */
static json_t *
shortest_ttl(const struct table *t)
{
    const struct remark *note = table_last_note(t, HOLD_TIME_NOTE);

    return note != NULL && fields_flag(&note->fields, "expired")
               ? json_integer(1)
               : NULL;
}

static json_t *
audit_count(const struct table *t, const char *field)
{
    const struct remark *note = table_last_note(t, "audit");
    int64_t count = note == NULL ? 0 : fields_number(&note->fields, field);

    return count > 0 ? json_integer(count) : NULL;
}

static json_t *
strict_pool_size(const struct table *t)
{
    return audit_count(t, "slots_seen") ?: json_integer(0);
}

/* A pool may have more names than it grants at once, as ports are. */
static json_t *
lenient_pool_size(const struct table *t)
{
    return audit_count(t, "slots_held");
}

static json_t *
strict_recovery(const struct table *t)
{
    return json_integer(keys_whole(NULL, AT_TOP, RECOVERY_KEY));
}

/* The run has waited for so long. */
static json_t *
lenient_recovery(const struct table *t)
{
    return json_integer(keys_whole(NULL, AT_TOP, RECOVERY_KEY) +
                        RECOVERY_GRACE_NS / NS_PER_S);
}

static json_t *
longest_recovery(const struct table *t)
{
    return json_integer(key_row(AT_TOP, RECOVERY_KEY)->max);
}

/* Of the keys that could each clear a history, the verdict names the first. */
const struct unset_key unset_keys[] = {
    {"dead_letters", DOWNSTREAM_KEY, .topic = TOPIC_OWED_JOBS,
     .strict = "false", .promise = "no job is ever given up",
     .find_lenient = lenient_true},
    {"resume", DOWNSTREAM_KEY, .topic = TOPIC_LOSSY_JOBS, .strict = "0s",
     .promise = "jobs are kept while the workers are away",
     .find_lenient = lenient_resume},
    {"exclusive", DOWNSTREAM_KEY, .topic = TOPIC_JOBS, .strict = "true",
     .promise = "a job has one worker at a time",
     .find_lenient = lenient_false},
    {"prefetch", DOWNSTREAM_KEY, .topic = TOPIC_JOBS, .strict = "false",
     .promise = "no lease expires in a worker's buffer",
     .find_lenient = lenient_true},
    {"rebalances", DOWNSTREAM_KEY, .topic = TOPIC_JOBS, .strict = "false",
     .promise = "a worker that ends disturbs only its own jobs",
     .find_lenient = lenient_true},
    {DOWNSTREAM_REPEATS, DOWNSTREAM_KEY, .topic = TOPIC_REPEATED_JOBS,
     .marked = true, .strict = "[crash, pause, lost_response]",
     .promise = "a healthy worker keeps its job however long that takes",
     .find_lenient = lenient_repeats},
    {"lease", DOWNSTREAM_KEY, .topic = TOPIC_JOBS, .strict = "30s",
     .promise = "a silent worker keeps its job for so long",
     .find_lenient = short_lease, .find_other = long_lease},
    {"promise", DOWNSTREAM_KEY, .strict = "at_least_once",
     .promise = "no fault may lose a job", .find_other = lenient_promise},
    {"tokens", .topic = TOPIC_TOKENS, .strict = "fencing",
     .promise = "tokens rise with each grant", .find_lenient = lenient_tokens},
    {"exits", .topic = TOPIC_STORES, .strict = "[]",
     .promise = "no daemon exits by design",
     .find_lenient = exits_list_dependent},
    {"failover", .topic = TOPIC_PRIMARY, .strict = "true",
     .promise = "another node takes over from a lost primary",
     .find_lenient = lenient_failover},
    {"ttl_ms", .workload = "reservations",
     .promise = "holds last so long (0: for ever)", .find_strict = strict_ttl,
     .find_lenient = lenient_ttl, .find_other = shortest_ttl},
    {"pool_size", .workload = "slots",
     .promise = "all slots can be held at once",
     .find_strict = strict_pool_size, .find_lenient = lenient_pool_size},
    {RECOVERY_KEY, .timed = true,
     .promise = "a recovery takes at most so many seconds",
     .find_strict = strict_recovery, .find_lenient = lenient_recovery,
     .find_other = longest_recovery},
    {0},
};
static_assert(ARRAY_LEN(unset_keys) <= UNSET_KEYS_MAX, "raise UNSET_KEYS_MAX");

const json_t *
unset_key_value(const struct unset_key *k, const json_t *owner)
{
    return json_object_get(
        k->map == NULL ? owner : json_object_get(owner, k->map), k->name);
}

bool
unset_key_is_open(const struct unset_key *k, const json_t *meta)
{
    const json_t *value = unset_key_value(k, meta);

    return k->map == NULL || k->marked
               ? json_string_is(value, KEY_UNDECLARED)
               : value == NULL && json_is_object(json_object_get(meta, k->map));
}

bool
unset_key_is_awaited(const struct workload_result *r, const char *name)
{
    FOR_EACH (c, r->checkers)
        if (json_array_find(json_object_get(c->details, UNSET_KEYS_DETAIL),
                            "key", name) != NULL)
            return true;
    return false;
}
