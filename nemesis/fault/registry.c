/* SPDX-License-Identifier: Apache-2.0 */
/* The list of all faults, and finding one by name. */
#include "config.h"

#include <stddef.h>
#include <string.h>

#include "nemesis/fault/registry.h"

/* One line each, so that additions do not collide. */
/* clang-format off */
static const struct fault_ops *const registry_faults[] = {
    &fault_null_ops,
    &fault_kill_ops,
    &fault_stop_ops,
    &fault_pause_ops,
    &fault_thread_stall_ops,
    &fault_crash_point_ops,
    &fault_member_replace_ops,
    &fault_upgrade_ops,
    &fault_release_upgrade_ops,
    &fault_release_rollback_ops,
    &fault_command_ops,
    &fault_action_ops,
    &fault_partition_ops,
    &fault_address_change_ops,
    &fault_clock_bump_ops,
    &fault_clock_strobe_ops,
    &fault_clock_drift_ops,
    &fault_clock_freeze_ops,
    &fault_disk_fill_ops,
    &fault_fs_freeze_ops,
    &fault_file_truncate_ops,
    &fault_file_flip_ops,
    &fault_file_rollback_ops,
    &fault_cpu_pressure_ops,
    &fault_memory_pressure_ops,
    &fault_netem_ops,
    &fault_net_drop_ops,
    &fault_net_delay_ops,
    &fault_net_loss_ops,
    &fault_net_duplicate_ops,
    &fault_net_corrupt_ops,
    &fault_power_cut_ops,
    &fault_vm_reset_ops,
    &fault_vm_pause_ops,
    &fault_vm_throttle_ops,
    &fault_vm_balloon_ops,
    &fault_vm_nmi_ops,
    &fault_vm_link_down_ops,
    &fault_net_reorder_ops,
    &fault_net_rate_ops,
    &fault_net_hold_ops,
    &fault_net_reset_ops,
    &fault_net_drop_next_ops,
    &fault_net_drop_response_ops,
    &fault_vm_rollback_ops,
    &fault_vm_stop_ops,
    &fault_vm_kill_ops,
    &fault_vm_replace_ops,
    &fault_vm_migrate_ops,
    &fault_vm_evict_ops,
    &fault_vm_unplug_ops,
    &fault_vm_partition_ops,
    &fault_disk_error_ops,
    &fault_disk_full_ops,
    &fault_disk_slow_ops,
    &fault_disk_stall_ops,
    &fault_disk_lying_flush_ops,
    &fault_disk_corrupt_ops,
    &fault_disk_stale_ops,
    &fault_data_rollback_ops,
    &fault_io_error_ops,
    &fault_io_delay_ops,
    &fault_downstream_slow_ops,
    &fault_downstream_error_ops,
    &fault_downstream_drop_response_ops,
    NULL,
};

static const struct fault_ops *const registry_controls[] = {
    &control_load_ops,
    &control_end_window_ops,
    NULL,
};

static const struct trigger_source *const registry_sources[] = {
    &trigger_source_event,
    &trigger_source_fault,
    &trigger_source_system,
    &trigger_source_status,
    &trigger_source_log,
    &trigger_source_net,
    &trigger_source_disk,
    &trigger_source_file,
    &trigger_source_early_ack,
    &trigger_source_call,
    &trigger_source_crash_point,
    &trigger_source_episode,
    &trigger_source_evidence,
    &trigger_source_function, /* after "event", which has that key too */
    NULL,
};
/* clang-format on */

const struct fault_ops *
fault_find(const char *name)
{
    for (size_t i = 0; registry_faults[i] != NULL; i++)
        if (strcmp(registry_faults[i]->name, name) == 0)
            return registry_faults[i];
    return NULL;
}

const struct fault_ops *
fault_find_entry(const char *name)
{
    for (size_t i = 0; registry_controls[i] != NULL; i++)
        if (strcmp(registry_controls[i]->name, name) == 0)
            return registry_controls[i];
    return fault_find(name);
}

const struct fault_ops *const *
fault_controls(void)
{
    return registry_controls;
}

const struct fault_ops *const *
fault_all(void)
{
    return registry_faults;
}

const struct trigger_source *const *
trigger_sources(void)
{
    return registry_sources;
}
