/* SPDX-License-Identifier: Apache-2.0 */
/*
 * All models, in the order in which they are listed.
 */
#include "config.h"

#include <string.h>

#include "analyzer/analyzer.h"
#include "analyzer/models/registry.h"
#include "base/array.h"

const struct model_ops *const model_registry[] = {
    &model_register,
    &model_cas_register,
    &model_multi_register,
    &model_kv,
    &model_mutex,
    &model_fenced_lock,
    &model_lease,
    &model_fifo_queue,
    &model_stack,
    &model_set,
    &model_set_full,
    &model_total_queue,
    &model_counter,
    &model_bank,
    &model_unique_ids,
    &model_long_fork,
    &model_list_append,
    &model_rw_register,
    &model_lease_kernel,
    &model_allocator,
    &model_quota,
    &model_pool,
    &model_block,
    &model_pn_counter,
    &model_monotonic,
    &model_kafka,
    &model_queue_repeats,
    &model_reentrant_mutex,
    &model_slots,
    &model_counter_after,
    &model_counter_before,
    &model_kv_before,
    &model_kv_after,
    &model_kv_versioned,
    &model_etcd,
    &model_echo,
    &model_reentrant_fenced_lock,
    NULL,
};

static bool
model_named(const struct model_ops *m, const char *name)
{
    if (strcmp(m->name, name) == 0) {
        return true;
    }
    for (uint32_t i = 0; m->aliases != NULL && m->aliases[i] != NULL; i++) {
        if (strcmp(m->aliases[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* "list-append:si": a model of transactions and a level. */
static const struct model_ops *
model_find_level(const char *name)
{
    static const struct model_ops *const leveled[] = {model_list_append_levels,
                                                      model_rw_register_levels};
    const char *colon = strchr(name, ':');
    enum txn_level level;

    if (colon == NULL || !txn_level_parse(colon + 1, &level)) {
        return NULL;
    }
    for (uint32_t i = 0; i < ARRAY_LEN(leveled); i++) {
        const struct model_ops *m = &leveled[i][level];

        if (strncmp(m->name, name, (size_t)(colon - name) + 1) == 0) {
            return m;
        }
    }
    return NULL;
}

const struct model_ops *
model_find(const char *name)
{
    for (uint32_t i = 0; model_registry[i] != NULL; i++) {
        if (model_named(model_registry[i], name)) {
            return model_registry[i];
        }
    }
    return model_find_level(name);
}

const char *
analyzer_model_name(const char *name)
{
    const struct model_ops *model = model_find(name);

    return model == NULL ? NULL : model->name;
}

const char *
analyzer_model_listed(size_t i)
{
    return model_registry[i] == NULL ? NULL : model_registry[i]->name;
}

bool
analyzer_level_is_real_time(const char *name)
{
    enum txn_level level = LEVEL_STRICT_SERIALIZABLE;

    if (name != NULL)
        txn_level_parse(name, &level);
    return txn_level_info(level)->order == ORDER_REAL_TIME;
}
