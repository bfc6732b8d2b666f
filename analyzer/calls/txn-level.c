/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Isolation levels as a table.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "analyzer/calls/model.h"
#include "analyzer/calls/txn-level.h"

#define TXN_LEVEL_INFO(level, name, alias, base, order)                        \
    [LEVEL_##level] = {name, alias, BASE_##base, ORDER_##order},
static const struct txn_level_info txn_levels[LEVEL_COUNT] = {
    TXN_LEVELS(TXN_LEVEL_INFO)};

const struct txn_level_info *
txn_level_info(enum txn_level level)
{
    assert(level < LEVEL_COUNT);
    return &txn_levels[level];
}

enum txn_level
txn_level_with(enum txn_base base, enum txn_order order)
{
    for (unsigned i = LEVEL_COUNT; i-- > 0;) {
        if (txn_levels[i].base == base && txn_levels[i].order == order) {
            return (enum txn_level)i;
        }
    }
    return LEVEL_COUNT;
}

bool
txn_level_parse(const char *name, enum txn_level *ret)
{
    if (strcmp(name, "strong-serializable") == 0) {
        name = "strict"; /* as Elle calls it, too */
    }
    for (unsigned i = 0; i < LEVEL_COUNT; i++) {
        if (strcmp(name, txn_levels[i].name) == 0 ||
            strcmp(name, txn_levels[i].alias) == 0) {
            *ret = (enum txn_level)i;
            return true;
        }
    }
    return false;
}

enum txn_level
txn_level_of(const struct model_ops *model)
{
    const char *colon = strchr(model->name, ':');
    enum txn_level level = LEVEL_STRICT_SERIALIZABLE;

    if (colon != NULL) {
        bool known = txn_level_parse(colon + 1, &level);
        assert(known);
    }
    return level;
}

const char *
txn_anomaly_name(enum txn_anomaly a)
{
    return anomaly_info(txn_anomaly_found(a))->id;
}

bool
txn_level_excludes(enum txn_level level, enum txn_anomaly a)
{
    static const enum txn_base least[ANOMALY_COUNT] = {
        [ANOMALY_DIRTY_UPDATE] = BASE_READ_COMMITTED,
        [ANOMALY_G1A] = BASE_READ_COMMITTED,
        [ANOMALY_INCOMPATIBLE_ORDER] = BASE_READ_COMMITTED,
        [ANOMALY_FUTURE_READ] = BASE_READ_COMMITTED,
        [ANOMALY_G1B] = BASE_READ_COMMITTED,
        [ANOMALY_G1C] = BASE_READ_COMMITTED,
        [ANOMALY_INTERNAL] = BASE_READ_ATOMIC,
        [ANOMALY_FRACTURED_READ] = BASE_READ_ATOMIC,
        [ANOMALY_CAUSALITY] = BASE_CAUSAL,
        [ANOMALY_LOST_UPDATE] = BASE_SNAPSHOT,
        [ANOMALY_G_SINGLE] = BASE_PREFIX,
        [ANOMALY_G_NONADJACENT] = BASE_PREFIX,
        [ANOMALY_G2_ITEM] = BASE_SERIAL,
    };

    assert(a < ANOMALY_COUNT);
    return txn_level_info(level)->base >= least[a];
}
