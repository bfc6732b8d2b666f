/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/checkers/pools/reservations.h"
#include "analyzer/checkers/runtime/runtime.h"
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
    return json_integer(reservations_least_ttl_ms(t));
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

/* The run has waited for so long. What takes longer counts as never. */
static json_t *
lenient_recovery(const struct table *t)
{
    return json_integer(keys_whole(NULL, AT_TOP, RECOVERY_KEY) +
                        RECOVERY_GRACE_NS / NS_PER_S);
}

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
     .find_lenient = lenient_ttl},
    {"pool_size", .workload = "slots",
     .promise = "all slots can be held at once",
     .find_strict = strict_pool_size, .find_lenient = lenient_pool_size},
    {RECOVERY_KEY, .timed = true,
     .promise = "a recovery takes at most so many seconds",
     .find_strict = strict_recovery, .find_lenient = lenient_recovery},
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

    return k->map == NULL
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
