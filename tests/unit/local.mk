# SPDX-License-Identifier: Apache-2.0
# Unit tests: no virtual machine, no network beyond loopback, seconds.
UNIT_TESTS =
UNIT_TESTS += test-base
test_base_SOURCES = %D%/base/test-base.c
test_base_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-containers
test_containers_SOURCES = %D%/base/test-containers.c
test_containers_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-host-load
test_host_load_SOURCES = %D%/base/host/test-host-load.c
test_host_load_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-log-template
test_log_template_SOURCES = %D%/base/test-log-template.c
test_log_template_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-log-trim
test_log_trim_SOURCES = %D%/artifacts/test-log-trim.c
test_log_trim_LDADD = $(ORDEAL_ARTIFACTS_LIBS)
UNIT_TESTS += test-sampler
test_sampler_SOURCES = %D%/deployment/test-sampler.c
test_sampler_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-starts
test_starts_SOURCES = %D%/deployment/test-starts.c
test_starts_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-monitor
test_monitor_SOURCES = %D%/deployment/test-monitor.c
test_monitor_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-log-scan
test_log_scan_SOURCES = %D%/deployment/logs/test-log-scan.c
test_log_scan_LDADD = $(ordeal_LDADD)
EXTRA_DIST += %D%/deployment/logs/crash-reports.txt
UNIT_TESTS += test-batch
test_batch_SOURCES = %D%/remote/test-batch.c
test_batch_LDADD = $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-remote-ssh
test_remote_ssh_SOURCES = %D%/remote/test-remote-ssh.c tests/lib/sshd.h \
	tests/lib/tunnel.h
test_remote_ssh_LDADD = $(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-scenario
test_scenario_SOURCES = %D%/harness/scenario/test-scenario.c
test_scenario_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-expectation
test_expectation_SOURCES = %D%/harness/scenario/test-expectation.c
test_expectation_LDADD = $(ordeal_LDADD) $(ORDEAL_REPLICA_LIBS)
UNIT_TESTS += test-failure
test_failure_SOURCES = %D%/harness/scenario/test-failure.c
test_failure_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-gate
test_gate_SOURCES = %D%/harness/suites/gate/test-gate.c tests/lib/gate-fixture.h
test_gate_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-derive
test_derive_SOURCES = %D%/harness/suites/rows/test-derive.c
test_derive_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-findings
test_findings_SOURCES = %D%/harness/suites/ledger/test-findings.c
test_findings_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-build
test_build_SOURCES = %D%/harness/suites/ledger/test-build.c
test_build_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-ledger
test_ledger_SOURCES = %D%/harness/suites/ledger/test-ledger.c
test_ledger_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-bisect
test_bisect_SOURCES = %D%/harness/suites/bisect/test-bisect.c
test_bisect_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-pool
test_pool_SOURCES = %D%/harness/suites/jobs/test-pool.c
test_pool_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-verdict
test_verdict_SOURCES = %D%/harness/suites/ledger/test-verdict.c
test_verdict_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-hunt
test_hunt_SOURCES = %D%/harness/suites/hunt/test-hunt.c
test_hunt_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-matrix
test_matrix_SOURCES = %D%/harness/suites/rows/test-matrix.c
test_matrix_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-shrink-search
test_shrink_search_SOURCES = %D%/harness/suites/shrink/test-shrink-search.c
test_shrink_search_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-hunt-findings
test_hunt_findings_SOURCES = %D%/harness/suites/hunt/test-hunt-findings.c
test_hunt_findings_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-hunt-state
test_hunt_state_SOURCES = %D%/harness/suites/hunt/test-hunt-state.c
test_hunt_state_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-padding
test_padding_SOURCES = %D%/systems/program/test-padding.c
test_padding_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-fix-check
test_fix_check_SOURCES = %D%/harness/suites/ledger/test-fix-check.c
test_fix_check_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-shrink-plan
test_shrink_plan_SOURCES = %D%/harness/suites/shrink/test-shrink-plan.c
test_shrink_plan_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-checkers-notes
test_checkers_notes_SOURCES = %D%/analyzer/checkers/test-checkers-notes.c
test_checkers_notes_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-declarations
test_declarations_SOURCES = %D%/analyzer/checkers/test-declarations.c tests/lib/sample-checker.c
test_declarations_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-stale-values
test_stale_values_SOURCES = %D%/analyzer/checkers/test-stale-values.c
test_stale_values_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-live-judge
test_live_judge_SOURCES = %D%/harness/trial/test-live-judge.c
test_live_judge_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_ANALYZER_LIBS) \
	$(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-loss
test_loss_SOURCES = %D%/deployment/test-loss.c
test_loss_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-options
test_options_SOURCES = %D%/base/test-options.c
test_options_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-switch
test_switch_SOURCES = %D%/devices/fabric/test-switch.c tests/lib/frames.h \
	tests/lib/stations.h
test_switch_LDADD = $(ORDEAL_FABRIC_LIBS)
UNIT_TESTS += test-switch-frame test-switch-link test-switch-rules
UNIT_TESTS += test-switch-pcap
test_switch_pcap_SOURCES = %D%/devices/fabric/test-switch-pcap.c tests/lib/frames.h \
	tests/lib/stations.h
test_switch_pcap_LDADD = $(ORDEAL_FABRIC_LIBS)
UNIT_TESTS += test-switch-shape
test_switch_shape_SOURCES = %D%/devices/fabric/test-switch-shape.c
test_switch_shape_LDADD = $(ORDEAL_FABRIC_LIBS)
test_switch_rules_SOURCES = %D%/devices/fabric/test-switch-rules.c tests/lib/frames.h \
	tests/lib/stations.h
test_switch_rules_LDADD = $(ORDEAL_FABRIC_LIBS)
test_switch_frame_SOURCES = %D%/devices/fabric/test-switch-frame.c tests/lib/frames.h
test_switch_frame_LDADD = $(ORDEAL_FABRIC_LIBS)
test_switch_link_SOURCES = %D%/devices/fabric/test-switch-link.c tests/lib/frames.h
test_switch_link_LDADD = $(ORDEAL_FABRIC_LIBS)

UNIT_TESTS += test-platter-store test-platter-model test-platter-control
test_platter_control_SOURCES = %D%/devices/platter/test-platter-control.c
test_platter_control_LDADD = $(ORDEAL_PLATTER_LIBS)
test_platter_store_SOURCES = %D%/devices/platter/test-platter-store.c
test_platter_store_LDADD = $(ORDEAL_PLATTER_LIBS)
test_platter_model_SOURCES = %D%/devices/platter/test-platter-model.c
test_platter_model_LDADD = $(ORDEAL_PLATTER_LIBS)

UNIT_TESTS += test-history
test_history_SOURCES = %D%/base/test-history.c tests/lib/random-event.h
test_history_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-secrets
test_secrets_SOURCES = %D%/base/test-secrets.c
test_secrets_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-bundle
test_bundle_SOURCES = %D%/artifacts/test-bundle.c
test_bundle_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-page
test_page_SOURCES = %D%/artifacts/page/test-page.c tests/lib/sample-bundle.h
test_page_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-doc
test_doc_SOURCES = %D%/artifacts/doc/test-doc.c
test_doc_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-manifest
test_manifest_SOURCES = %D%/artifacts/test-manifest.c
test_manifest_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-glance
test_glance_SOURCES = %D%/artifacts/test-glance.c
test_glance_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-diagnosis
test_diagnosis_SOURCES = %D%/artifacts/diagnosis/test-diagnosis.c
test_diagnosis_LDADD = $(ORDEAL_ARTIFACTS_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-history-text
test_history_text_SOURCES = %D%/harness/check/test-history-text.c tests/lib/random-event.h
test_history_text_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_ANALYZER_LIBS) \
	$(ORDEAL_BASE_LIBS)

UNIT_TESTS += test-formats
test_formats_SOURCES = %D%/analyzer/formats/test-formats.c
test_formats_LDADD = $(ORDEAL_ANALYZER_LIBS)

UNIT_TESTS += test-histories
test_histories_SOURCES = %D%/harness/check/test-histories.c
test_histories_LDADD = $(ORDEAL_CHECK_LIBS)

UNIT_TESTS += test-journal
test_journal_SOURCES = %D%/nemesis/test-journal.c
test_journal_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-fault
test_fault_SOURCES = %D%/nemesis/fault/test-fault.c tests/lib/fake-held.c tests/lib/fake-remote.c \
	tests/lib/fault-fixture.h \
	tests/lib/fake-remote.h
test_fault_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS) $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-fault-pairs
test_fault_pairs_SOURCES = %D%/nemesis/fault/test-fault-pairs.c tests/lib/fake-held.c \
	tests/lib/fake-remote.c tests/lib/fake-remote.h tests/lib/fault-pairs.h
test_fault_pairs_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-fault-power
test_fault_power_SOURCES = %D%/nemesis/machine/test-fault-power.c tests/lib/fake-held.c \
	tests/lib/fake-remote.c tests/lib/fake-remote.h
test_fault_power_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-fault-net
test_fault_net_SOURCES = %D%/nemesis/net/test-fault-net.c tests/lib/ns-guest.c \
	tests/lib/fault-pairs.h \
	tests/lib/fault-fixture.h \
	tests/lib/ns-guest.h
test_fault_net_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-fault-nemesis
test_fault_nemesis_SOURCES = %D%/nemesis/test-fault-nemesis.c \
	tests/lib/fake-held.c tests/lib/fake-remote.c tests/lib/fake-remote.h \
	tests/lib/nemesis-fixture.h
test_fault_nemesis_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-migrations
test_migrations_SOURCES = %D%/systems/test-migrations.c
test_migrations_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-presets
test_presets_SOURCES = %D%/nemesis/plan/test-presets.c
test_presets_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-roles
test_roles_SOURCES = %D%/nemesis/plan/test-roles.c
test_roles_LDADD = $(ORDEAL_YAML_LIBS) $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-nemesis-aim
test_nemesis_aim_SOURCES = %D%/nemesis/test-nemesis-aim.c \
	tests/lib/fake-held.c tests/lib/fake-remote.c tests/lib/fake-remote.h \
	tests/lib/nemesis-fixture.h
test_nemesis_aim_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-nemesis-triggers
test_nemesis_triggers_SOURCES = %D%/nemesis/test-nemesis-triggers.c \
	tests/lib/fake-held.c tests/lib/fake-remote.c tests/lib/fake-remote.h \
	tests/lib/nemesis-fixture.h
test_nemesis_triggers_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-nemesis-hand
test_nemesis_hand_SOURCES = %D%/nemesis/test-nemesis-hand.c \
	tests/lib/fake-held.c tests/lib/fake-remote.c tests/lib/fake-remote.h \
	tests/lib/nemesis-fixture.h
test_nemesis_hand_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-fault-torture
test_fault_torture_SOURCES = %D%/nemesis/test-fault-torture.c \
	tests/lib/fake-held.c tests/lib/fake-remote.c tests/lib/fake-remote.h \
	tests/lib/nemesis-fixture.h
test_fault_torture_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)
UNIT_TESTS += test-schedule
test_schedule_SOURCES = %D%/nemesis/plan/test-schedule.c
test_schedule_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS)

UNIT_TESTS += test-engine-plain
test_engine_plain_SOURCES = %D%/replica/test-engine-plain.c
test_engine_plain_LDADD = $(ORDEAL_REPLICA_LIBS) $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-engine-lease test-replica-log test-replica-command
test_replica_command_SOURCES = %D%/replica/test-replica-command.c
test_replica_command_LDADD = $(ORDEAL_REPLICA_LIBS)
test_engine_lease_SOURCES = %D%/replica/test-engine-lease.c
test_engine_lease_LDADD = $(ORDEAL_REPLICA_LIBS)
test_replica_log_SOURCES = %D%/replica/test-replica-log.c
test_replica_log_LDADD = $(ORDEAL_REPLICA_LIBS)

UNIT_TESTS += test-governor
test_governor_SOURCES = %D%/harness/load/test-governor.c
test_governor_LDADD = $(test_load_LDADD)

UNIT_TESTS += test-load
test_load_SOURCES = %D%/harness/load/test-load.c tests/lib/fake-system.h
test_load_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_WORKLOADS_LIBS) $(ORDEAL_SYSTEMS_LIBS) \
	$(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-checkers-others
test_checkers_others_SOURCES = %D%/analyzer/checkers/test-checkers-others.c \
	tests/lib/table-builder.h
test_checkers_others_LDADD = $(ORDEAL_ANALYZER_LIBS)

UNIT_TESTS += test-workloads
test_workloads_SOURCES = %D%/workloads/test-workloads.c tests/lib/fake-system.h
test_workloads_LDADD = $(ORDEAL_WORKLOADS_LIBS) $(ORDEAL_SYSTEMS_LIBS) \
	$(ORDEAL_REMOTE_LIBS) $(ORDEAL_ANALYZER_LIBS) $(ORDEAL_BASE_LIBS)

UNIT_TESTS += test-own-workloads
test_own_workloads_SOURCES = %D%/workloads/own/test-own-workloads.c
test_own_workloads_LDADD = $(test_workloads_LDADD) $(ORDEAL_PROVIDER_LIBS) \
	$(ORDEAL_YAML_LIBS) $(ORDEAL_BASE_LIBS)
EXTRA_test_own_workloads_DEPENDENCIES = ordeal-leash

UNIT_TESTS += test-pools
test_pools_SOURCES = %D%/workloads/test-pools.c
test_pools_LDADD = $(test_workloads_LDADD)

UNIT_TESTS += test-plain-workloads
test_plain_workloads_SOURCES = %D%/workloads/test-plain-workloads.c
test_plain_workloads_LDADD = $(test_workloads_LDADD)

UNIT_TESTS += test-reservation-contention
test_reservation_contention_SOURCES = %D%/workloads/test-reservation-contention.c \
	tests/lib/fake-system.h
test_reservation_contention_LDADD = $(test_workloads_LDADD)

UNIT_TESTS += test-system-replica
test_system_replica_SOURCES = %D%/systems/replica/test-system-replica.c tests/lib/toy-server.h \
	tests/lib/scripted-node.h
test_system_replica_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-system-custom
test_system_custom_SOURCES = %D%/systems/custom/test-system-custom.c \
	tests/lib/scripted-node.h
test_system_custom_LDADD = $(ordeal_LDADD)

UNIT_TESTS += test-api
test_api_SOURCES = %D%/systems/api/test-api.c
test_api_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-program-client test-workers
test_program_client_SOURCES = %D%/systems/program/test-program-client.c
test_program_client_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_program_client_DEPENDENCIES = ordeal-leash
test_workers_SOURCES = %D%/systems/program/test-workers.c
test_workers_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_workers_DEPENDENCIES = ordeal-leash

UNIT_TESTS += test-words
test_words_SOURCES = %D%/systems/test-words.c
test_words_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-replica-client
test_replica_client_SOURCES = %D%/systems/replica/test-replica-client.c \
	tests/lib/toy-server.h tests/lib/tunnel.h
test_replica_client_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-allocdb
test_allocdb_SOURCES = %D%/systems/allocdb/test-allocdb.c tests/lib/eof-server.h
test_allocdb_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_allocdb_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

UNIT_TESTS += test-image test-image-config test-image-supervisor
test_image_SOURCES = %D%/vm-images/test-image.c
test_image_LDADD = $(ORDEAL_IMAGE_LIBS)
test_image_config_SOURCES = %D%/vm-images/test-image-config.c \
	vm-images/guest-config.c vm-images/guest-config.h
test_image_config_LDADD = $(ORDEAL_BASE_LIBS)
test_image_supervisor_SOURCES = %D%/vm-images/test-image-supervisor.c \
	vm-images/init-process.c $(SUPERVISOR) vm-images/svc-wire.c
test_image_supervisor_LDADD = $(ORDEAL_BASE_LIBS)

UNIT_TESTS += test-analyzer
test_analyzer_SOURCES = %D%/analyzer/test-analyzer.c tests/lib/table-builder.h
test_analyzer_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-column
test_column_SOURCES = %D%/analyzer/calls/test-column.c
test_column_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-calls
test_calls_SOURCES = %D%/analyzer/calls/test-calls.c
test_calls_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-retries
test_retries_SOURCES = %D%/analyzer/imports/test-retries.c
test_retries_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-quantity
test_quantity_SOURCES = %D%/base/test-quantity.c
test_quantity_LDADD = $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-exact-register
test_exact_register_SOURCES = %D%/analyzer/engines/exact/test-exact-register.c \
	tests/lib/exact-trial.h
test_exact_register_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-engines
test_engines_SOURCES = %D%/analyzer/engines/test-engines.c tests/lib/engines-agree.h \
	tests/lib/random-calls.h \
	tests/lib/random-models.h
test_engines_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-models
test_models_SOURCES = %D%/analyzer/models/test-models.c tests/lib/max-register.c \
	tests/lib/random-calls.h tests/lib/random-models.h
test_models_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-txn
test_txn_SOURCES = %D%/analyzer/engines/txn/test-txn.c tests/lib/txn-builder.h
test_txn_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-model-lease-kernel
test_model_lease_kernel_SOURCES = %D%/analyzer/models/test-model-lease-kernel.c \
	tests/lib/engines-agree.h
test_model_lease_kernel_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-exact-screens
test_exact_screens_SOURCES = %D%/analyzer/engines/exact/test-exact-screens.c \
	tests/lib/exact-definition.h tests/lib/exact-trial.h
test_exact_screens_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-exact-logs
test_exact_logs_SOURCES = %D%/analyzer/engines/exact/test-exact-logs.c \
	tests/lib/exact-definition.h tests/lib/exact-trial.h
test_exact_logs_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-exact-set
test_exact_set_SOURCES = %D%/analyzer/engines/exact/test-exact-set.c tests/lib/exact-trial.h
test_exact_set_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-exact-corpora
test_exact_corpora_SOURCES = %D%/analyzer/engines/exact/test-exact-corpora.c tests/lib/exact-trial.h
test_exact_corpora_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-exact-queue
test_exact_queue_SOURCES = %D%/analyzer/engines/exact/test-exact-queue.c tests/lib/exact-trial.h
test_exact_queue_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-model-allocator
test_model_allocator_SOURCES = %D%/analyzer/models/test-model-allocator.c \
	tests/lib/engines-agree.h \
	tests/lib/random-trial.h tests/lib/table-builder.h \
	tests/lib/tiny-allocator.h
test_model_allocator_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-model-quota-pool
test_model_quota_pool_SOURCES = %D%/analyzer/models/test-model-quota-pool.c \
	tests/lib/engines-agree.h
test_model_quota_pool_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-analyzer-cli
test_analyzer_cli_SOURCES = %D%/harness/check/test-analyzer-cli.c
test_analyzer_cli_LDADD = $(ORDEAL_CHECK_LIBS)
UNIT_TESTS += test-checkers
test_checkers_SOURCES = %D%/analyzer/checkers/test-checkers.c tests/lib/table-builder.h
test_checkers_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-readiness
test_readiness_SOURCES = %D%/harness/run/test-readiness.c
test_readiness_LDADD = $(ordeal_LDADD)
UNIT_TESTS += test-dial
test_dial_SOURCES = %D%/nodes/test-dial.c
test_dial_LDADD = $(ORDEAL_PROVIDER_LIBS)
UNIT_TESTS += test-provider
test_provider_SOURCES = %D%/nodes/test-provider.c
test_provider_LDADD = libordeal-driver.a $(ORDEAL_PROVIDER_LIBS)
UNIT_TESTS += test-checkers-random
test_checkers_random_SOURCES = %D%/analyzer/checkers/test-checkers-random.c \
	tests/lib/random-trial.h tests/lib/table-builder.h \
	tests/lib/tiny-allocator.h
test_checkers_random_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-checkers-engine
test_checkers_engine_SOURCES = %D%/analyzer/checkers/test-checkers-engine.c \
	tests/lib/table-builder.h
test_checkers_engine_LDADD = libordeal-replica.a $(ORDEAL_ANALYZER_LIBS)

UNIT_TESTS += test-kubeconfig test-kube-client test-kube-tunnel
test_kube_tunnel_SOURCES = %D%/kubevirt/test-kube-tunnel.c
test_kube_tunnel_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_kube_tunnel_LDADD = $(ORDEAL_KUBE_LIBS)
test_kubeconfig_SOURCES = %D%/kubevirt/test-kubeconfig.c
test_kubeconfig_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_kubeconfig_LDADD = $(ORDEAL_KUBE_LIBS)
test_kube_client_SOURCES = %D%/kubevirt/test-kube-client.c tests/lib/scripted-http.h
test_kube_client_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_kube_client_LDADD = $(ORDEAL_KUBE_LIBS)

UNIT_TESTS += test-relay
test_relay_SOURCES = %D%/devices/fabric/test-relay.c
test_relay_LDADD = $(ORDEAL_FABRIC_LIBS)

UNIT_TESTS += test-kubevirt
test_kubevirt_SOURCES = %D%/kubevirt/test-kubevirt.c tests/lib/scripted-http.h
test_kubevirt_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_kubevirt_LDADD = $(ORDEAL_PROVIDER_LIBS)

check_PROGRAMS += $(UNIT_TESTS)

UNIT_TESTS += test-disk-models
test_disk_models_SOURCES = %D%/devices/datafs/test-disk-models.c \
	$(DATAFS_TREE_SOURCES)
test_disk_models_LDADD = libordeal-datafs.a $(ORDEAL_BASE_LIBS)

UNIT_TESTS += test-file-classes
test_file_classes_SOURCES = %D%/harness/suites/crash-states/test-file-classes.c \
	harness/suites/crash-states/candidates.c \
	harness/suites/crash-states/crash-moments.c \
	harness/suites/crash-states/disk-files.c
test_file_classes_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_file_classes_LDADD = libordeal-datafs.a $(ORDEAL_BASE_LIBS)

UNIT_TESTS += test-datafs
test_datafs_SOURCES = %D%/devices/datafs/test-datafs.c $(DATAFS_TREE_SOURCES)
test_datafs_LDADD = libordeal-datafs.a $(ORDEAL_BASE_LIBS)

UNIT_TESTS += test-explain
test_explain_SOURCES = %D%/analyzer/explain/test-explain.c
test_explain_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-certificate
test_certificate_SOURCES = %D%/analyzer/explain/test-certificate.c
test_certificate_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_certificate_LDADD = $(ORDEAL_ANALYZER_LIBS)
UNIT_TESTS += test-watch
test_watch_SOURCES = %D%/artifacts/test-watch.c
test_watch_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_BASE_LIBS)
UNIT_TESTS += test-serve
test_serve_SOURCES = %D%/artifacts/serve/test-serve.c tests/lib/sample-bundle.h
test_serve_CPPFLAGS = $(libordeal_serve_a_CPPFLAGS)
test_serve_LDADD = $(ORDEAL_SERVE_LIBS)
