# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-driver.a
libordeal_driver_a_SOURCES = \
	%D%/suites/crash-states/crash-moments.c %D%/suites/crash-states/crash-moments.h \
	%D%/suites/crash-states/crash-start.h %D%/suites/crash-states/recording.c \
	%D%/suites/crash-states/crash-state.c %D%/suites/crash-states/crash-state.h \
	%D%/suites/crash-states/disk-files.c %D%/suites/crash-states/disk-files.h \
	%D%/suites/crash-states/start-alone.c %D%/suites/crash-states/start-cluster.c \
	%D%/suites/crash-states/candidates.c %D%/suites/crash-states/candidates.h \
	%D%/suites/crash-states/state-sweep.c %D%/suites/crash-states/state-sweep.h \
	%D%/suites/crash-states/state-sweep-file.c %D%/suites/crash-states/recording-file.c \
	%D%/suites/crash-states/crash-states.c %D%/suites/crash-states/crash-states.h \
	%D%/run/readiness.c %D%/run/readiness.h \
	%D%/suites/gate/budget.c %D%/suites/gate/budget.h \
	%D%/suites/gate/build-id.c %D%/suites/gate/build-id.h \
	%D%/suites/gate/claims.c %D%/suites/gate/claims.h \
	%D%/suites/gate/gate-alerts.c \
	%D%/suites/gate/gate-builds.c \
	%D%/suites/gate/gate-findings.c \
	%D%/suites/gate/gate-hunt.c \
	%D%/suites/gate/gate-internal.h \
	%D%/suites/gate/gate-open.c \
	%D%/suites/gate/gate-rows.c \
	%D%/suites/gate/gate-share.c %D%/suites/gate/gate-sources.c \
	%D%/suites/gate/gate.c %D%/suites/gate/gate.h \
	%D%/suites/gate/junit.c \
	%D%/suites/gate/metrics.c \
	%D%/suites/gate/report/candidate.c %D%/suites/gate/report/failures.c \
	%D%/suites/gate/report/opening.c %D%/suites/gate/report/results.c \
	%D%/suites/gate/report/report.c %D%/suites/gate/report/report.h \
	%D%/suites/gate/reports.h \
	%D%/suites/gate/suite-file.c %D%/suites/gate/suite-file.h \
	%D%/suites/gate/test-results-file.c \
	%D%/suites/gate/test-results.h \
	%D%/suites/hunt/tracking/hunt-findings.c \
	%D%/suites/hunt/aim.c \
	%D%/suites/hunt/catalogue-file.c %D%/suites/hunt/catalogue-join.c \
	%D%/suites/hunt/catalogue.c %D%/suites/hunt/catalogue.h \
	%D%/suites/hunt/conclusion.c \
	%D%/suites/hunt/differences.c \
	%D%/suites/hunt/draft.c %D%/suites/hunt/draft.h \
	%D%/suites/hunt/findings.c \
	%D%/suites/hunt/hunt-internal.h \
	%D%/suites/hunt/hunt.c %D%/suites/hunt/hunt.h \
	%D%/suites/hunt/import.c \
	%D%/suites/hunt/log-events.c \
	%D%/suites/hunt/moves.c \
	%D%/suites/hunt/open.c \
	%D%/suites/hunt/pair-space.c \
	%D%/suites/hunt/pairs.c %D%/suites/hunt/pairs.h \
	%D%/suites/hunt/focus/focus.c %D%/suites/hunt/focus/focus.h \
	%D%/suites/hunt/focus/optional.c \
	%D%/suites/hunt/focus/sorts.c %D%/suites/hunt/focus/sorts.h \
	%D%/suites/hunt/places.c \
	%D%/suites/hunt/recordings.c %D%/suites/hunt/saved-states.c \
	%D%/suites/hunt/results.c \
	%D%/suites/hunt/save.c \
	%D%/suites/hunt/scenario-file.c \
	%D%/suites/hunt/sequences.c \
	%D%/suites/hunt/shrinks.c \
	%D%/suites/hunt/sizes.c \
	%D%/suites/hunt/sources/api-trials.c \
	%D%/suites/hunt/sources/blackout.c \
	%D%/suites/hunt/sources/holds.c \
	%D%/suites/hunt/sources/calls.c \
	%D%/suites/hunt/sources/control.c \
	%D%/suites/hunt/sources/pair-trials.c \
	%D%/suites/hunt/sources/phases.c \
	%D%/suites/hunt/sources/promise.c \
	%D%/suites/hunt/sources/retry.c \
	%D%/suites/hunt/sources/scheduler.c \
	%D%/suites/hunt/sources/scheduler.h \
	%D%/suites/hunt/sources/search.c \
	%D%/suites/hunt/sources/source.h \
	%D%/suites/hunt/sources/state-sweeps.c \
	%D%/suites/hunt/sources/table.h \
	%D%/suites/hunt/sources/upgrade.c \
	%D%/suites/hunt/sources/walk-rounds.c \
	%D%/suites/hunt/state-file.c \
	%D%/suites/hunt/state.h \
	%D%/suites/hunt/swarm-internal.h \
	%D%/suites/hunt/swarm-knobs.c \
	%D%/suites/hunt/swarm-setting.c \
	%D%/suites/hunt/swarm-space.c \
	%D%/suites/hunt/swarm.c %D%/suites/hunt/swarm.h \
	%D%/suites/hunt/tables-load.c \
	%D%/suites/hunt/tables.h \
	%D%/suites/hunt/walk-progress.c %D%/suites/hunt/walk-progress.h \
	%D%/suites/jobs/lane.c %D%/suites/jobs/lane.h \
	%D%/suites/jobs/lanes-auto.c %D%/suites/jobs/lanes-auto.h \
	%D%/suites/jobs/foreign-cpu.c %D%/suites/jobs/foreign-cpu.h \
	%D%/suites/jobs/pool.c %D%/suites/jobs/pool.h \
	%D%/suites/jobs/runner.c %D%/suites/jobs/runner.h \
	%D%/suites/jobs/settle.c %D%/suites/jobs/settle.h \
	%D%/suites/jobs/work-dir.c %D%/suites/jobs/work-dir.h \
	%D%/suites/ledger/build-load.c \
	%D%/suites/ledger/build.c %D%/suites/ledger/build.h \
	%D%/suites/ledger/builds.c %D%/suites/ledger/builds.h \
	%D%/suites/ledger/shares.c %D%/suites/ledger/shares.h \
	%D%/suites/ledger/unproven.c %D%/suites/ledger/unproven.h \
	%D%/suites/ledger/gaps-file.c \
	%D%/suites/ledger/gaps.c %D%/suites/ledger/gaps.h \
	%D%/suites/ledger/groups.c %D%/suites/ledger/groups.h \
	%D%/suites/ledger/kinship.c %D%/suites/ledger/kinship.h \
	%D%/suites/ledger/symptoms.c %D%/suites/ledger/symptoms.h \
	%D%/suites/ledger/known-load.c \
	%D%/suites/ledger/known.c %D%/suites/ledger/known.h \
	%D%/suites/ledger/ledger.c %D%/suites/ledger/ledger.h \
	%D%/suites/ledger/record-file.c \
	%D%/suites/ledger/record-load.c \
	%D%/suites/ledger/suspects.c %D%/suites/ledger/suspects.h \
	%D%/suites/ledger/doubts.c %D%/suites/ledger/doubts.h \
	%D%/suites/ledger/exposure.c %D%/suites/ledger/exposure.h \
	%D%/suites/ledger/missing.c %D%/suites/ledger/missing.h \
	%D%/suites/ledger/trial.c \
	%D%/suites/ledger/outages.c %D%/suites/ledger/outages.h \
	%D%/suites/ledger/outages-load.c \
	%D%/suites/ledger/verdict.c %D%/suites/ledger/verdict.h \
	%D%/suites/merge/admit.c %D%/suites/merge/gates.c \
	%D%/suites/merge/hunt-evidence.c \
	%D%/suites/merge/hunts.c %D%/suites/merge/hunts.h \
	%D%/suites/merge/merge.c %D%/suites/merge/merge.h %D%/suites/merge/merge-internal.h \
	%D%/suites/merge/read-ahead.c %D%/suites/merge/read-ahead.h \
	%D%/suites/merge/part-load.c %D%/suites/merge/search.c %D%/suites/merge/trials.c \
	%D%/run/adhoc.c %D%/run/adhoc.h %D%/run/adhoc-nemesis.c \
	%D%/run/call-faults.c %D%/run/call-faults.h \
	%D%/run/aimed.c %D%/run/aimed.h \
	%D%/run/hurry.c %D%/run/hurry.h \
	%D%/run/default-seed.c %D%/run/default-seed.h \
	%D%/run/guest.c %D%/run/guest.h %D%/run/run-guest.c \
	%D%/run/walk.c %D%/run/walk.h \
	%D%/run/parts.c %D%/run/parts.h \
	%D%/run/progress.c %D%/run/progress.h \
	%D%/run/recover.c \
	%D%/run/run-internal.h \
	%D%/run/order.c %D%/run/order.h \
	%D%/run/run-plan.c \
	%D%/run/run-session.c \
	%D%/run/run-shell.c %D%/run/run-shell.h \
	%D%/run/run-terminal.c \
	%D%/run/run-verdict.c \
	%D%/run/run.c %D%/run/run.h \
	%D%/run/slips.c %D%/run/slips.h \
	%D%/run/system-test.c %D%/run/system-test.h \
	%D%/run/key-advice.c %D%/run/key-advice.h \
	%D%/run/system-test-hunt.c \
	%D%/run/system-test-internal.h \
	%D%/run/system-test-output.c \
	%D%/run/system-test-refusal.c \
	%D%/run/system-test-status.c \
	%D%/run/starter.c %D%/run/starter.h \
	%D%/run/target.c %D%/run/target.h \
	%D%/scenario/catalog.c %D%/scenario/catalog.h \
	%D%/scenario/claims.c %D%/scenario/claims.h \
	%D%/scenario/expectation.c %D%/scenario/expectation.h \
	%D%/scenario/failure.c %D%/scenario/failure.h \
	%D%/scenario/system-path.c %D%/scenario/system-path.h \
	%D%/scenario/system-secrets.c %D%/scenario/system-secrets.h \
	%D%/scenario/more-workloads.c %D%/scenario/more-workloads.h \
	%D%/scenario/readable.c %D%/scenario/readable.h \
	%D%/scenario/scenario-compose.c %D%/scenario/scenario-compose.h \
	%D%/scenario/scenario.c %D%/scenario/scenario.h \
	%D%/scenario/failure-rate.c %D%/scenario/failure-rate.h \
	%D%/scenario/yaml-line.c %D%/scenario/yaml-line.h \
	%D%/suites/shrink/happened.c %D%/suites/shrink/happened.h \
	%D%/suites/pin/goals-load.c %D%/suites/pin/goals.h \
	%D%/suites/pin/pin.c %D%/suites/pin/pin.h \
	%D%/suites/pin/scratch.c %D%/suites/pin/scratch.h \
	%D%/suites/saved-state/crash-scenario.c \
	%D%/suites/saved-state/data-archive.c \
	%D%/suites/saved-state/failure.c \
	%D%/suites/saved-state/faults-load.c \
	%D%/suites/saved-state/from-trial.c \
	%D%/suites/saved-state/live-kill.c %D%/suites/saved-state/live-kill.h \
	%D%/suites/saved-state/programs.c \
	%D%/suites/saved-state/saved-internal.h \
	%D%/suites/saved-state/saved-state.c \
	%D%/suites/saved-state/saved-state.h \
	%D%/suites/saved-state/script.c \
	%D%/suites/saved-state/stand-ins.c %D%/suites/saved-state/story.c \
	%D%/suites/saved-state/triggers.c \
	%D%/suites/ledger/fix-check.c %D%/suites/ledger/fix-check.h \
	%D%/suites/ledger/git.c %D%/suites/ledger/git.h \
	%D%/suites/shrink/halving.c %D%/suites/shrink/halving.h \
	%D%/suites/shrink/guess.c %D%/suites/shrink/guess.h \
	%D%/suites/shrink/plain.c %D%/suites/shrink/plain.h \
	%D%/suites/shrink/settings.c %D%/suites/shrink/settings.h \
	%D%/suites/shrink/strength.c %D%/suites/shrink/strength.h \
	%D%/suites/shrink/odds.c %D%/suites/shrink/odds.h \
	%D%/suites/shrink/repeat.c %D%/suites/shrink/repeat.h \
	%D%/suites/shrink/search.c %D%/suites/shrink/search.h \
	%D%/suites/shrink/shrink.c %D%/suites/shrink/shrink.h \
	%D%/suites/shrink/smaller.c %D%/suites/shrink/smaller.h \
	%D%/suites/shrink/state.c %D%/suites/shrink/state.h \
	%D%/suites/shrink/tell.c %D%/suites/shrink/state-file.c \
	%D%/suites/shrink/from-bundle.c %D%/suites/shrink/happened-load.c \
	%D%/suites/shrink/report.c %D%/suites/shrink/report.h \
	%D%/suites/shrink/report-save.c %D%/suites/shrink/scenario-save.c \
	%D%/trial/live-judge.c %D%/trial/live-judge.h \
	%D%/trial/model.c %D%/trial/model.h \
	%D%/trial/trial-upgrade.c \
	%D%/trial/trial-exchange.c %D%/trial/trial-exchange.h \
	%D%/trial/trial-disks.c %D%/trial/trial-walk.c \
	%D%/trial/trial-watch.c \
	%D%/trial/trial-first-start.c \
	%D%/trial/trial-internal.h \
	%D%/trial/trial-final-reads.c \
	%D%/trial/trial-jobs.c %D%/trial/trial-jobs.h \
	%D%/trial/trial-responses.c %D%/trial/trial-responses.h \
	%D%/trial/trial-load.c \
	%D%/trial/trial-network.c \
	%D%/trial/trial-overtime.c %D%/trial/trial-overtime.h \
	%D%/trial/trial-pace.c %D%/trial/trial-pace.h \
	%D%/trial/trial-rate.c %D%/trial/trial-rate.h \
	%D%/trial/trial-own.c \
	%D%/trial/trial-primaries.c \
	%D%/trial/api/confirm.c %D%/trial/api/episodes.c \
	%D%/trial/api/faults.c %D%/trial/api/internal.h \
	%D%/trial/api/script.c %D%/trial/api/shrink.c %D%/trial/api/stage.c \
	%D%/trial/api/api.c %D%/trial/api/api.h \
	%D%/trial/trial-audit.c \
	%D%/trial/trial-ttl.c \
	%D%/trial/trial-catch-up.c \
	%D%/trial/trial-companions.c \
	%D%/trial/trial-divergence.c %D%/trial/trial-divergence.h \
	%D%/trial/trial-progress.c \
	%D%/trial/trial-records.c \
	%D%/trial/trial-remarks.c %D%/trial/trial-repeat.c \
	%D%/trial/trial-report.c \
	%D%/trial/trial-restart.c %D%/trial/trial-restart.h \
	%D%/trial/patience.c %D%/trial/patience.h \
	%D%/trial/trial-settle.c \
	%D%/trial/trial-status.c \
	%D%/trial/trial-stop.c \
	%D%/trial/functions/functions.c %D%/trial/functions/functions.h \
	%D%/trial/trial.c %D%/trial/trial.h
libordeal_driver_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(YAML_CFLAGS) $(ARCHIVE_CFLAGS) \
	-DORDEAL_DATADIR='"$(pkgdatadir)"' -DORDEAL_BINDIR='"$(bindir)"'

bin_PROGRAMS += ordeal
ordeal_SOURCES = \
	%D%/cli/adhoc-options.c %D%/cli/adhoc-options.h \
	%D%/cli/cmd-ask.c \
	%D%/cli/cmd-cluster.c \
	%D%/cli/cmd-crash-states.c \
	%D%/cli/cmd-dial.c \
	%D%/cli/cmd-doctor.c \
	%D%/cli/cmd-fault.c \
	%D%/cli/cmd-gate.c \
	%D%/cli/cmd-history.c \
	%D%/cli/cmd-hunt.c \
	%D%/cli/cmd-image.c \
	%D%/cli/cmd-kubevirt.c \
	%D%/cli/cmd-list.c \
	%D%/cli/cmd-load.c \
	%D%/cli/cmd-logs.c \
	%D%/cli/cmd-merge.c \
	%D%/cli/cmd-node.c \
	%D%/cli/cmd-pin.c %D%/cli/cmd-replay.c \
	%D%/cli/cmd-plan.c %D%/cli/plan-suite.c %D%/cli/plan-suite.h \
	%D%/cli/cmd-recover.c \
	%D%/cli/cmd-report.c \
	%D%/cli/cmd-run.c \
	%D%/cli/cmd-runs.c \
	%D%/cli/cmd-serve.c \
	%D%/cli/cmd-shell.c \
	%D%/cli/cmd-shrink.c \
	%D%/cli/cmd-system.c \
	%D%/cli/cmd-watch.c \
	%D%/cli/commands.h \
	%D%/cli/complete.c %D%/cli/complete.h \
	%D%/cli/help.c %D%/cli/help.h \
	%D%/cli/main.c \
	%D%/cli/import.c %D%/cli/import.h \
	%D%/cli/kubevirt/jobs.c %D%/cli/kubevirt/jobs.h \
	%D%/cli/target-options.c %D%/cli/target-options.h
ordeal_CPPFLAGS = $(libordeal_driver_a_CPPFLAGS)
ordeal_LDADD = libordeal-driver.a $(ORDEAL_SERVE_LIBS) $(ORDEAL_NEMESIS_LIBS) \
	$(ORDEAL_WORKLOADS_LIBS) $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS) \
	$(ORDEAL_IMAGE_LIBS) $(ORDEAL_REMOTE_LIBS) $(ORDEAL_CHECK_LIBS) \
	$(ORDEAL_YAML_LIBS) $(ORDEAL_BASE_LIBS) -lm

savedstatedir = $(pkgdatadir)/harness/suites/saved-state
dist_savedstate_DATA = %D%/suites/saved-state/restart.sh
shelldir = $(pkgdatadir)/harness/cli
dist_shell_DATA = %D%/cli/shell.py
replaydir = $(pkgdatadir)/harness/replay
dist_replay_DATA = \
	%D%/replay/bundles.py %D%/replay/cache.py %D%/replay/common.py \
	%D%/replay/equip.py %D%/replay/jobs.py %D%/replay/layers.py \
	%D%/replay/look.py %D%/replay/machine.py %D%/replay/main.py \
	%D%/replay/moments.py %D%/replay/needs.py %D%/replay/pack.py \
	%D%/replay/probe.py %D%/replay/replay.py %D%/replay/run.py \
	%D%/replay/shared.py
replayguestdir = $(replaydir)/guest
dist_replayguest_DATA = \
	%D%/replay/guest/core.py %D%/replay/guest/guest.sh \
	%D%/replay/guest/inspector.py %D%/replay/guest/nodes.py

ORDEAL_DRIVER_LIBS = libordeal-driver.a $(ORDEAL_YAML_LIBS) \
	$(ORDEAL_CHECK_LIBS)

scenariosdir = $(pkgdatadir)/scenarios
dist_scenarios_DATA = scenarios/bugs.yaml scenarios/claims.yaml scenarios/demo.yaml \
	scenarios/patroni-failover.yaml scenarios/patroni-pause.yaml \
	scenarios/patroni-synchronous.yaml scenarios/rabbitmq-quorum.yaml \
	scenarios/zookeeper-deposed-leader.yaml scenarios/zookeeper-synced.yaml \
	scenarios/zookeeper-dirty-snapshot.yaml \
	scenarios/zookeeper-empty-log.yaml scenarios/zookeeper-log-gap.yaml \
	scenarios/rabbitmq-mirrored-partition.yaml \
	scenarios/redis-failover.yaml scenarios/zookeeper-plain-reads.yaml \
	scenarios/etcd-fenced-lock.yaml scenarios/etcd-kv.yaml \
	scenarios/galera-stale-reads.yaml scenarios/nats-compare-and-set.yaml \
	scenarios/nats-partition.yaml scenarios/nats-power-cut.yaml \
	scenarios/mongodb-failover.yaml scenarios/nats-synced.yaml \
	scenarios/nats-clock.yaml scenarios/patroni-clock.yaml \
	scenarios/mongodb-empty-journal.yaml scenarios/nats-twice.yaml \
	scenarios/rabbitmq-clock.yaml scenarios/zookeeper-clock.yaml \
	scenarios/seaweedfs-failover.yaml scenarios/seaweedfs-outages.yaml \
	scenarios/valkey-failover.yaml scenarios/valkey-slot-migration.yaml \
	scenarios/minio-pause.yaml scenarios/minio-stale-listing.yaml \
	scenarios/ovsdb-twice.yaml \
	scenarios/failure-matrix.yaml
familiesdir = $(pkgdatadir)/scenarios/families
dist_families_DATA = \
	scenarios/families/ambiguous_write_retry.yaml \
	scenarios/families/block_register.yaml \
	scenarios/families/expiration_and_recovery.yaml \
	scenarios/families/failover_read_fences.yaml \
	scenarios/families/failures.yaml \
	scenarios/families/failures_short_log.yaml \
	scenarios/families/lease_safety.yaml \
	scenarios/families/pool_holds.yaml \
	scenarios/families/quota.yaml \
	scenarios/families/register.yaml \
	scenarios/families/reservation_contention.yaml \
	scenarios/families/retry_pressure.yaml \
	scenarios/families/append.yaml \
	scenarios/families/bank.yaml \
	scenarios/families/kv.yaml \
	scenarios/families/rw.yaml \
	scenarios/families/counter.yaml \
	scenarios/families/slots.yaml \
	scenarios/families/lease.yaml \
	scenarios/families/lock.yaml \
	scenarios/families/locked_register.yaml \
	scenarios/families/queue.yaml \
	scenarios/families/set.yaml \
	scenarios/families/unfenced_register.yaml \
	scenarios/families/unique_ids.yaml \
	scenarios/families/watch.yaml \
	scenarios/families/whole_lists.yaml
consuldir = $(pkgdatadir)/systems/consul
dist_consul_DATA = systems/consul/system.yaml systems/consul/known.yaml
galeradir = $(pkgdatadir)/systems/galera
dist_galera_DATA = systems/galera/system.yaml \
	systems/galera/start.sh
# Galera executes it.
dist_galera_SCRIPTS = systems/galera/state.pl
miniodir = $(pkgdatadir)/systems/minio
dist_minio_DATA = systems/minio/system.yaml systems/minio/heal.sh \
	systems/minio/known.yaml
mongodbdir = $(pkgdatadir)/systems/mongodb
dist_mongodb_DATA = systems/mongodb/system.yaml \
	systems/mongodb/initiate.py
mongodbw1dir = $(pkgdatadir)/systems/mongodb-w1
dist_mongodbw1_DATA = systems/mongodb-w1/system.yaml
natsdir = $(pkgdatadir)/systems/nats
dist_nats_DATA = systems/nats/system.yaml \
	systems/nats/start.sh systems/nats/known.yaml
natssynceddir = $(pkgdatadir)/systems/nats-synced
dist_natssynced_DATA = systems/nats-synced/system.yaml \
	systems/nats-synced/known.yaml
ovsdbdir = $(pkgdatadir)/systems/ovsdb
dist_ovsdb_DATA = systems/ovsdb/system.yaml \
	systems/ovsdb/client.py systems/ovsdb/schema.json systems/ovsdb/known.yaml
patronidir = $(pkgdatadir)/systems/patroni
dist_patroni_DATA = systems/patroni/system.yaml \
	systems/patroni/node.py
patronistrictdir = $(pkgdatadir)/systems/patroni-strict
dist_patronistrict_DATA = systems/patroni-strict/system.yaml
patronietcd3dir = $(pkgdatadir)/systems/patroni-etcd3
dist_patronietcd3_DATA = systems/patroni-etcd3/system.yaml
rabbitmqdir = $(pkgdatadir)/systems/rabbitmq
dist_rabbitmq_DATA = systems/rabbitmq/system.yaml \
	systems/rabbitmq/start.sh systems/rabbitmq/definitions.json
rabbitmqmirroreddir = $(pkgdatadir)/systems/rabbitmq-mirrored
dist_rabbitmqmirrored_DATA = systems/rabbitmq-mirrored/system.yaml
redisdir = $(pkgdatadir)/systems/redis
dist_redis_DATA = systems/redis/system.yaml \
	systems/redis/start.sh
redisclusterdir = $(pkgdatadir)/systems/redis-cluster
dist_rediscluster_DATA = systems/redis-cluster/system.yaml
seaweedfsdir = $(pkgdatadir)/systems/seaweedfs
dist_seaweedfs_DATA = systems/seaweedfs/system.yaml
valkeyclusterdir = $(pkgdatadir)/systems/valkey-cluster
dist_valkeycluster_DATA = systems/valkey-cluster/system.yaml \
	systems/valkey-cluster/migrate-slots.sh systems/valkey-cluster/known.yaml
zookeeperdir = $(pkgdatadir)/systems/zookeeper
dist_zookeeper_DATA = systems/zookeeper/system.yaml \
	systems/zookeeper/start.sh systems/zookeeper/known.yaml
zookeeperplaindir = $(pkgdatadir)/systems/zookeeper-plain
dist_zookeeperplain_DATA = systems/zookeeper-plain/system.yaml
nemesesdir = $(pkgdatadir)/scenarios/nemesis
dist_nemeses_DATA = \
	scenarios/nemesis/acknowledged-failover.yaml \
	scenarios/nemesis/aimed.yaml \
	scenarios/nemesis/clock.yaml \
	scenarios/nemesis/corrupted-frames.yaml \
	scenarios/nemesis/disks-and-files.yaml \
	scenarios/nemesis/each-kind.yaml \
	scenarios/nemesis/long-pause.yaml \
	scenarios/nemesis/node-clock.yaml \
	scenarios/nemesis/machine-kill.yaml \
	scenarios/nemesis/machine-reset.yaml \
	scenarios/nemesis/machines.yaml \
	scenarios/nemesis/outages.yaml \
	scenarios/nemesis/backup_crash_during_catch_up.yaml \
	scenarios/nemesis/clock_jump.yaml \
	scenarios/nemesis/corrupted_log.yaml \
	scenarios/nemesis/corrupted_metadata.yaml \
	scenarios/nemesis/corrupted_snapshot.yaml \
	scenarios/nemesis/disk_full.yaml \
	scenarios/nemesis/full_split.yaml \
	scenarios/nemesis/interrupted_snapshot_transfer.yaml \
	scenarios/nemesis/majority_partition.yaml \
	scenarios/nemesis/minority_partition.yaml \
	scenarios/nemesis/power_cut_of_all.yaml \
	scenarios/nemesis/primary_crash_after_quorum.yaml \
	scenarios/nemesis/primary_crash_after_reply.yaml \
	scenarios/nemesis/primary_crash_before_quorum.yaml \
	scenarios/nemesis/primary_crash_before_reply.yaml \
	scenarios/nemesis/truncated_log.yaml \
	scenarios/nemesis/control.yaml \
	scenarios/nemesis/crash-restart.yaml \
	scenarios/nemesis/fabric-partition.yaml \
	scenarios/nemesis/failovers.yaml \
	scenarios/nemesis/member-replace.yaml \
	scenarios/nemesis/mixed-failover.yaml \
	scenarios/nemesis/long-partition.yaml \
	scenarios/nemesis/node-crash.yaml \
	scenarios/nemesis/node-cut.yaml \
	scenarios/nemesis/node-outages.yaml \
	scenarios/nemesis/storm.yaml \
	scenarios/nemesis/partition-heal.yaml \
	scenarios/nemesis/node-replace.yaml \
	scenarios/nemesis/rolling-upgrade.yaml \
	scenarios/nemesis/rolling-restart.yaml \
	scenarios/nemesis/upgrade.yaml \
	scenarios/nemesis/power-cut.yaml
deriveddir = $(pkgdatadir)/scenarios/derived
dist_derived_DATA = scenarios/derived/presets.yaml \
	scenarios/derived/aimed.yaml \
	scenarios/derived/hunt.yaml scenarios/derived/sequences.yaml \
	scenarios/derived/walk.yaml scenarios/derived/moves.yaml \
	scenarios/derived/suites.yaml scenarios/derived/workloads.yaml
suitesdir = $(pkgdatadir)/scenarios/suites
dist_suites_DATA = scenarios/suites/ci.yaml scenarios/suites/machines.yaml \
	scenarios/suites/failure-matrix.yaml scenarios/suites/found.yaml \
	scenarios/suites/allocdb.yaml \
	scenarios/suites/silence.yaml \
	scenarios/suites/silence-machines.yaml \
	scenarios/suites/nightly.yaml \
	scenarios/suites/release-gate.yaml scenarios/suites/smoke.yaml

# Each completion is one file for both programs.  The manual is there because
# messages name its pages.
completiondir = $(datadir)/bash-completion/completions
zshdir = $(datadir)/zsh/site-functions
# The manual links to these pages, which stand beside their code.
nobase_dist_doc_DATA = \
	analyzer/checkers/README.md analyzer/checkers/jobs/README.md \
	analyzer/engines/README.md analyzer/formats/README.md analyzer/imports/README.md \
	analyzer/models/README.md artifacts/README.md devices/datafs/README.md \
	devices/fabric/README.md devices/platter/README.md devices/tracer/README.md \
	harness/load/README.md nodes/README.md harness/replay/README.md \
	harness/suites/README.md harness/suites/findings/README.md \
	harness/suites/gate/README.md kubevirt/README.md nemesis/README.md \
	packaging/README.md replica/ALLOCATOR.md replica/API.md replica/README.md \
	systems/README.md systems/allocdb/README.md systems/compose/README.md \
	systems/kubelet/README.md \
	systems/protocols/README.md tests/bench/README.md tests/real-bugs/CAUSES.md \
	systems/api/README.md systems/requests/README.md vm-images/README.md
install-data-local:
	$(MKDIR_P) '$(DESTDIR)$(completiondir)' '$(DESTDIR)$(zshdir)'
	for name in ordeal ordeal-check; do \
		$(INSTALL_DATA) '$(srcdir)/harness/cli/completion.bash' \
			"$(DESTDIR)$(completiondir)/$$name" && \
		$(INSTALL_DATA) '$(srcdir)/harness/cli/completion.zsh' \
			"$(DESTDIR)$(zshdir)/_$$name" || exit; \
	done
	for dir in docs docs/ci docs/dev docs/reference docs/schemas; do \
		$(MKDIR_P) "$(DESTDIR)$(docdir)/$$dir" && \
		find "$(srcdir)/$$dir" -maxdepth 1 -type f ! -perm -100 -exec \
			$(INSTALL_DATA) -t "$(DESTDIR)$(docdir)/$$dir" {} + || exit; \
	done
	$(INSTALL_DATA) '$(srcdir)/README.md' '$(DESTDIR)$(docdir)'
uninstall-local:
	rm -rf '$(DESTDIR)$(docdir)/docs' '$(DESTDIR)$(docdir)/README.md'
	for name in ordeal ordeal-check; do \
		rm -f "$(DESTDIR)$(completiondir)/$$name" \
			"$(DESTDIR)$(zshdir)/_$$name"; \
	done
EXTRA_DIST += harness/cli/completion.bash harness/cli/completion.zsh debian/changelog \
	debian/control debian/copyright debian/ordeal-check.install \
	debian/ordeal.install \
	debian/ordeal.lintian-overrides debian/rules debian/source/format

include harness/load/local.mk
