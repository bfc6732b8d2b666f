/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "workloads/api.h"
#include "workloads/jobs.h"

const struct workload_ops *const workload_registry[] = {
    &workload_reservation_contention_ops,
    &workload_ambiguous_write_retry_ops,
    &workload_failover_read_fences_ops,
    &workload_expiration_and_recovery_ops,
    &workload_lease_safety_ops,
    &workload_retry_pressure_ops,
    &workload_quota_ops,
    &workload_pool_holds_ops,
    &workload_block_register_ops,
    &workload_register_ops,
    &workload_lock_ops,
    &workload_lease_ops,
    &workload_locked_register_ops,
    &workload_kv_ops,
    &workload_append_ops,
    &workload_rw_ops,
    &workload_set_ops,
    &workload_bank_ops,
    &workload_queue_ops,
    &workload_watch_ops,
    &workload_unique_ids_ops,
    &workload_counter_ops,
    &workload_slots_ops,
    &workload_log_ops,
    &workload_monotonic_ops,
    &workload_long_fork_ops,
    &workload_reservations_ops,
    &workload_jobs_ops,
    &workload_api_ops,
    NULL,
};

const struct workload_ops *
workload_find(const char *name)
{
    for (size_t i = 0; workload_registry[i] != NULL; i++)
        if (strcmp(workload_registry[i]->name, name) == 0)
            return workload_registry[i];
    return NULL;
}
