/* SPDX-License-Identifier: Apache-2.0 */
/* The list of all checkers, and look-ups of what they declare. */
#include "config.h"

#include <assert.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/models/registry.h"

/* test-declarations registers its sample here. */
#ifndef BY_TESTS
#define BY_TESTS(X)
#endif

/* X(NAME) stands for checker_NAME_ops. Results have them in this order. */
#define REGISTERED(X)                                                          \
    X(duplicate_execution)                                                     \
    X(double_allocation)                                                       \
    X(reservation_grants)                                                      \
    X(pool_leak)                                                               \
    X(early_reuse)                                                             \
    X(bundle_atomicity)                                                        \
    X(retired_vs_not_found)                                                    \
    X(stale_read)                                                              \
    X(early_expiration)                                                        \
    X(stale_holder)                                                            \
    X(fencing)                                                                 \
    X(fencing_tokens)                                                          \
    X(lost_lease)                                                              \
    X(lost_write)                                                              \
    X(phantom_result)                                                          \
    X(position_conflict)                                                       \
    X(dual_primary)                                                            \
    X(replica_divergence)                                                      \
    X(quota_overspend)                                                         \
    X(pool_overcommit)                                                         \
    X(hold_misuse)                                                             \
    X(block_lost_write)                                                        \
    X(duplicate_effect)                                                        \
    X(job_overlap)                                                             \
    X(lost_job)                                                                \
    X(refused_job)                                                             \
    X(changed_retry)                                                           \
    X(job_state)                                                               \
    X(schedule)                                                                \
    X(api_replicas)                                                            \
    X(api_durability)                                                          \
    X(api_retries)                                                             \
    X(api_reach)                                                               \
    X(linearizable)                                                            \
    X(unresolved_ambiguity)                                                    \
    X(missing_operation_id)                                                    \
    X(unexpected_exit)                                                         \
    X(fatal_log)                                                               \
    X(sdk_assertions)                                                          \
    X(availability)                                                            \
    X(quorum_liveness)                                                         \
    X(agreement)                                                               \
    X(replica_repair)                                                          \
    X(forbidden_error)                                                         \
    X(failure_outcome)                                                         \
    BY_TESTS(X)

#define BY_USERS(X) X(own_program) X(own_command) X(own_generator)

#define DECLARE(name) extern const struct checker_ops checker_##name##_ops;
#define ADDRESS(name) &checker_##name##_ops,

REGISTERED(DECLARE)
BY_USERS(DECLARE)

const struct checker_ops *const checker_registry[] = {REGISTERED(ADDRESS) NULL};
const struct checker_ops *const checker_declarations[] = {
    BY_USERS(ADDRESS) REGISTERED(ADDRESS) NULL};

#define DECLARED_COUNT (ARRAY_LEN(checker_declarations) - 1)
static_assert(DECLARED_COUNT <= CHECKERS_MAX, "raise CHECKERS_MAX");

const struct checker_ops *
checker_declaration(const char *name)
{
    static const struct checker_ops other = {.kind = CHECKER_DATA};
    size_t len = strcspn(name, ":");

    for (unsigned i = 0; i < DECLARED_COUNT; i++) {
        const struct checker_ops *ops = checker_declarations[i];

        if (strncmp(ops->name, name, len) == 0 && ops->name[len] == '\0')
            return ops;
    }
    return &other;
}

bool
checker_is(const char *name, unsigned kinds)
{
    return (checker_declaration(name ?: "")->kind & kinds) != 0;
}

bool
checker_is_users(const char *name)
{
    return name != NULL && checker_declaration(name)->by_user;
}

bool
checker_is_of_jobs(const char *name)
{
    return checker_declaration(name)->of_jobs;
}

bool
checker_names_anomalies(const char *name)
{
    return checker_declaration(name)->names_anomalies;
}

const char *
checker_expects(const char *name)
{
    const struct checker_ops *ops = checker_declaration(name);
    const struct model_ops *model = ops->name == NULL ? model_find(name) : NULL;

    return model == NULL ? ops->expects : model->expects;
}

enum property
checker_property(const struct checker_ops *ops)
{
    for (unsigned i = 0; i < DECLARED_COUNT; i++)
        if (checker_declarations[i] == ops)
            return PROPERTY_OWN + i;
    return PROPERTY_COUNT;
}

bool
checker_decides(const struct checker_ops *ops, enum property p)
{
    return property_in(p, ops->decides) ||
           (ops->property.id != NULL && property_info(p) == &ops->property);
}

const struct property_info *
checker_own_property(unsigned i)
{
    return i < DECLARED_COUNT ? &checker_declarations[i]->property : NULL;
}

const struct anomaly_info *
checker_own_anomaly(unsigned i)
{
    if (i / CHECKER_RULES_MAX >= DECLARED_COUNT)
        return NULL;
    return &checker_declarations[i / CHECKER_RULES_MAX]
                ->anomalies[i % CHECKER_RULES_MAX];
}

const struct anomaly_info *
checker_anomaly(const struct checker_ops *ops, enum anomaly a)
{
    if (a == FOUND_NONE)
        a = ops->anomaly == FOUND_NONE ? FOUND_OWN(0) : ops->anomaly;
    if (a < FOUND_COUNT)
        return anomaly_info(a);
    assert(a < FOUND_OWN(CHECKER_RULES_MAX));
    assert(ops->anomalies[a - FOUND_COUNT].id != NULL);
    return &ops->anomalies[a - FOUND_COUNT];
}
