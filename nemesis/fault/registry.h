/* SPDX-License-Identifier: Apache-2.0 */
/* The faults there are; one line each, in the order of
 * docs/reference/FAULTS.md. */
#ifndef ORDEAL_NEMESIS_FAULT_REGISTRY_H
#define ORDEAL_NEMESIS_FAULT_REGISTRY_H

#include "nemesis/fault/source.h"

extern const struct fault_ops fault_null_ops;
extern const struct fault_ops fault_kill_ops;
extern const struct fault_ops fault_stop_ops;
extern const struct fault_ops fault_pause_ops;
extern const struct fault_ops fault_thread_stall_ops;
extern const struct fault_ops fault_address_change_ops;
extern const struct fault_ops fault_crash_point_ops;
extern const struct fault_ops fault_member_replace_ops;
extern const struct fault_ops fault_upgrade_ops;
extern const struct fault_ops fault_release_upgrade_ops;
extern const struct fault_ops fault_release_rollback_ops;
extern const struct fault_ops fault_command_ops;
extern const struct fault_ops fault_action_ops;
extern const struct fault_ops fault_partition_ops;
extern const struct fault_ops fault_clock_bump_ops;
extern const struct fault_ops fault_clock_strobe_ops;
extern const struct fault_ops fault_clock_drift_ops;
extern const struct fault_ops fault_clock_freeze_ops;
extern const struct fault_ops fault_disk_fill_ops;
extern const struct fault_ops fault_fs_freeze_ops;
extern const struct fault_ops fault_file_truncate_ops;
extern const struct fault_ops fault_file_flip_ops;
extern const struct fault_ops fault_file_rollback_ops;
extern const struct fault_ops fault_cpu_pressure_ops;
extern const struct fault_ops fault_memory_pressure_ops;
extern const struct fault_ops fault_netem_ops;
extern const struct fault_ops fault_net_drop_ops;
extern const struct fault_ops fault_net_delay_ops;
extern const struct fault_ops fault_net_loss_ops;
extern const struct fault_ops fault_net_duplicate_ops;
extern const struct fault_ops fault_net_corrupt_ops;
extern const struct fault_ops fault_power_cut_ops;
extern const struct fault_ops fault_vm_reset_ops;
extern const struct fault_ops fault_vm_pause_ops;
extern const struct fault_ops fault_vm_throttle_ops;
extern const struct fault_ops fault_vm_balloon_ops;
extern const struct fault_ops fault_vm_nmi_ops;
extern const struct fault_ops fault_vm_link_down_ops;
extern const struct fault_ops fault_net_reorder_ops;
extern const struct fault_ops fault_net_rate_ops;
extern const struct fault_ops fault_net_hold_ops;
extern const struct fault_ops fault_net_reset_ops;
extern const struct fault_ops fault_net_drop_next_ops;
extern const struct fault_ops fault_net_drop_response_ops;
extern const struct fault_ops fault_downstream_slow_ops;
extern const struct fault_ops fault_downstream_error_ops;
extern const struct fault_ops fault_downstream_drop_response_ops;
extern const struct fault_ops fault_vm_rollback_ops;
extern const struct fault_ops fault_vm_stop_ops;
extern const struct fault_ops fault_vm_kill_ops;
extern const struct fault_ops fault_vm_replace_ops;
extern const struct fault_ops fault_vm_migrate_ops;
extern const struct fault_ops fault_vm_evict_ops;
extern const struct fault_ops fault_vm_unplug_ops;
extern const struct fault_ops fault_vm_partition_ops;
extern const struct fault_ops fault_disk_error_ops;
extern const struct fault_ops fault_disk_full_ops;
extern const struct fault_ops fault_disk_slow_ops;
extern const struct fault_ops fault_disk_stall_ops;
extern const struct fault_ops fault_disk_lying_flush_ops;
extern const struct fault_ops fault_disk_corrupt_ops;
extern const struct fault_ops fault_disk_stale_ops;
extern const struct fault_ops fault_data_rollback_ops;
extern const struct fault_ops fault_io_error_ops;
extern const struct fault_ops fault_io_delay_ops;

extern const struct fault_ops control_load_ops;
extern const struct fault_ops control_end_window_ops;

extern const struct trigger_source trigger_source_event;
extern const struct trigger_source trigger_source_fault;
extern const struct trigger_source trigger_source_system;
extern const struct trigger_source trigger_source_status;
extern const struct trigger_source trigger_source_log;
extern const struct trigger_source trigger_source_net;
extern const struct trigger_source trigger_source_disk;
extern const struct trigger_source trigger_source_call;
extern const struct trigger_source trigger_source_file;
extern const struct trigger_source trigger_source_early_ack;
extern const struct trigger_source trigger_source_function;
extern const struct trigger_source trigger_source_crash_point;
extern const struct trigger_source trigger_source_episode;
extern const struct trigger_source trigger_source_evidence;

/* The words of "event", in the order of enum event_kind; NULL at the end. */
extern const char *const trigger_outcomes[];
#define TRIGGER_DEFAULT_STEP "injected"
/* The event of "system" that every system with a status has. */
#define TRIGGER_NEW_PRIMARY "new-primary"
/* The key and the events of nemesis/nemesis-evidence.c. */
#define TRIGGER_EVIDENCE "evidence"
#define TRIGGER_EFFECT "effect"
#define TRIGGER_RECOVERY "recovery"

#endif
