# SPDX-License-Identifier: Apache-2.0
# Integration tests: real replicas as processes on loopback.
check_PROGRAMS += test-one-request
TESTS += test-one-request
test_one_request_SOURCES = %D%/test-one-request.c tests/lib/toy-server.h
test_one_request_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_WORKLOADS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

TESTS += %D%/stores.sh %D%/etcd-reports %D%/other-hosts.sh
EXTRA_DIST += %D%/stores.sh %D%/etcd-reports %D%/other-hosts.sh

TESTS += %D%/test-local-runs.sh
EXTRA_DIST += %D%/test-local-runs.sh %D%/local-runs.yaml

TESTS += %D%/test-etcd-runs.sh
EXTRA_DIST += %D%/test-etcd-runs.sh %D%/etcd-runs.yaml

check_PROGRAMS += test-replica-cluster
TESTS += test-replica-cluster
test_replica_cluster_SOURCES = %D%/test-replica-cluster.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_cluster_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_cluster_LDADD = libordeal-base.a $(JANSSON_LIBS)
EXTRA_test_replica_cluster_DEPENDENCIES = ordeal-replica

check_PROGRAMS += test-replica-engines
TESTS += test-replica-engines
test_replica_engines_SOURCES = %D%/test-replica-engines.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_engines_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_engines_LDADD = libordeal-base.a $(JANSSON_LIBS)
EXTRA_test_replica_engines_DEPENDENCIES = ordeal-replica

check_PROGRAMS += test-replica-crash
TESTS += test-replica-crash
test_replica_crash_SOURCES = %D%/test-replica-crash.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_crash_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_crash_LDADD = $(ORDEAL_REPLICA_LIBS)
EXTRA_test_replica_crash_DEPENDENCIES = ordeal-replica

check_PROGRAMS += test-replica-recovery
TESTS += test-replica-recovery
test_replica_recovery_SOURCES = %D%/test-replica-recovery.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_recovery_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_recovery_LDADD = libordeal-base.a $(JANSSON_LIBS)
EXTRA_test_replica_recovery_DEPENDENCIES = ordeal-replica

TESTS += %D%/crash-reports.sh
EXTRA_DIST += %D%/crash-reports.sh %D%/false-verdicts.sh
TESTS += %D%/logs-to-the-end.sh
EXTRA_DIST += %D%/logs-to-the-end.sh
EXTRA_DIST += %D%/diagnosis.sh %D%/threads.sh %D%/threads.yaml

TESTS += %D%/by-hand.sh %D%/by-hand-leases.sh %D%/shell.sh
EXTRA_DIST += %D%/by-hand.sh %D%/by-hand-leases.sh %D%/shell.sh
TESTS += %D%/own-workloads.sh
EXTRA_DIST += %D%/own-workloads.sh tests/lib/page.sh

TESTS += %D%/oracles.sh
EXTRA_DIST += %D%/oracles.sh %D%/oracles-client.py
TESTS += %D%/standstill.sh %D%/evidence-events.sh
EXTRA_DIST += %D%/standstill.sh %D%/evidence-events.sh
check_PROGRAMS += test-trials
TESTS += test-trials
test_trials_SOURCES = %D%/test-trials.c
test_trials_LDADD = $(ordeal_LDADD)
TESTS += %D%/crash-states.sh
EXTRA_DIST += %D%/crash-states.sh
TESTS += %D%/file-triggers.sh
EXTRA_DIST += %D%/file-triggers.sh
TESTS += %D%/shrink.sh %D%/causes.sh
EXTRA_DIST += %D%/causes.sh %D%/shrink.sh %D%/shrink.yaml
TESTS += %D%/own-files.sh
EXTRA_DIST += %D%/own-files.sh
TESTS += %D%/process-tree.sh
EXTRA_DIST += %D%/process-tree.sh
TESTS += %D%/merge.py %D%/parts.sh
EXTRA_DIST += %D%/merge.py %D%/parts.sh %D%/parts-jobs.sh tests/lib/made_up_parts.py
TESTS += %D%/knobs.sh %D%/hunt.sh
EXTRA_DIST += %D%/knobs.sh %D%/hunt.sh %D%/gate-hunt.sh
TESTS += %D%/services.sh
EXTRA_DIST += %D%/services.sh

TESTS += %D%/roles.sh
EXTRA_DIST += %D%/roles.sh tests/roles/client.py tests/roles/server.py \
	tests/roles/system.yaml
TESTS += %D%/systems.sh %D%/local-clocks.sh %D%/members-versions.sh %D%/prepared.sh
EXTRA_DIST += %D%/systems.sh %D%/local-clocks.sh %D%/members-versions.sh %D%/prepared.sh \
	%D%/own-etcd/system.yaml %D%/own-etcd/client.py

TESTS += %D%/bug-report.sh %D%/manual.sh %D%/manual-tables
EXTRA_DIST += %D%/bug-report.sh %D%/manual.sh %D%/manual-tables
TESTS += %D%/allocdb.sh
EXTRA_DIST += %D%/allocdb.sh %D%/mongodb.sh %D%/seaweedfs.sh \
	%D%/shipped-clients.sh %D%/valkey-cluster.sh \
	%D%/consul.sh %D%/minio.sh %D%/ovsdb.sh

TESTS += %D%/bad-input.sh %D%/command-line.sh %D%/first-guesses.sh
EXTRA_DIST += %D%/bad-input.sh %D%/command-line.sh %D%/first-guesses.sh

check_PROGRAMS += test-fabric
TESTS += test-fabric
test_fabric_SOURCES = %D%/test-fabric.c
test_fabric_LDADD = $(ORDEAL_FABRIC_LIBS)
EXTRA_test_fabric_DEPENDENCIES = ordeal-ns-port

# The platter with a real nbdkit: skips without one.
if WITH_NBDKIT
if WITH_NBD
check_PROGRAMS += test-platter
TESTS += test-platter
endif
endif
test_platter_SOURCES = %D%/test-platter.c tests/lib/platter-fixture.h
test_platter_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(NBD_CFLAGS)
test_platter_LDADD = $(ORDEAL_PLATTER_LIBS) $(NBD_LIBS)
EXTRA_test_platter_DEPENDENCIES = ordeal-platter.so

check_PROGRAMS += test-fault-fabric
TESTS += test-fault-fabric
test_fault_fabric_SOURCES = %D%/test-fault-fabric.c tests/lib/fault-fixture.h \
	tests/lib/fault-pairs.h
test_fault_fabric_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_fault_fabric_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_fault_fabric_DEPENDENCIES = ordeal-ns-port

check_PROGRAMS += test-client-hosts
TESTS += test-client-hosts
test_client_hosts_SOURCES = %D%/test-client-hosts.c tests/lib/toy-server.h
test_client_hosts_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_client_hosts_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_client_hosts_DEPENDENCIES = ordeal-ns-port

check_PROGRAMS += test-local-node
TESTS += test-local-node
test_local_node_SOURCES = %D%/test-local-node.c
test_local_node_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_local_node_LDADD = $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_local_node_DEPENDENCIES = ordeal-datafs ordeal-ns-port vm-images/ordeal-node \
	vm-images/ordeal-svc

# The faults of disks with a real nbdkit.
if WITH_NBDKIT
if WITH_NBD
check_PROGRAMS += test-fault-disk
TESTS += test-fault-disk
endif
endif
test_fault_disk_SOURCES = %D%/test-fault-disk.c tests/lib/fake-held.c \
	tests/lib/fake-remote.c tests/lib/fake-remote.h tests/lib/fault-pairs.h \
	tests/lib/platter-fixture.h
test_fault_disk_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(NBD_CFLAGS)
test_fault_disk_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS) $(NBD_LIBS)
EXTRA_test_fault_disk_DEPENDENCIES = ordeal-platter.so

check_PROGRAMS += test-fault-local
TESTS += test-fault-local
test_fault_local_SOURCES = %D%/test-fault-local.c
test_fault_local_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_fault_local_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_NEMESIS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_fault_local_DEPENDENCIES = ordeal-datafs ordeal-harm ordeal-ns-port \
	ordeal-replica vm-images/ordeal-node vm-images/ordeal-svc

TESTS += %D%/certificates %D%/evidence %D%/txn-certificates
EXTRA_DIST += %D%/certificates %D%/evidence %D%/txn-certificates

TESTS += %D%/installed-gate.sh
EXTRA_DIST += %D%/installed-gate.sh

check_PROGRAMS += test-provider-kubevirt
TESTS += test-provider-kubevirt
test_provider_kubevirt_SOURCES = %D%/test-provider-kubevirt.c \
	tests/lib/kube-guests.h tests/lib/sshd.h
test_provider_kubevirt_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_provider_kubevirt_LDADD = $(ORDEAL_PROVIDER_LIBS)

TESTS += %D%/own-gate.sh
EXTRA_DIST += %D%/own-gate.sh %D%/ci-jobs.sh
TESTS += %D%/serve.sh
EXTRA_DIST += %D%/serve.sh tests/lib/synthetic_runs.py
TESTS += %D%/runs.sh
EXTRA_DIST += %D%/runs.sh
TESTS += %D%/output.sh
EXTRA_DIST += %D%/output.sh
TESTS += %D%/watch.sh
EXTRA_DIST += %D%/watch.sh tests/lib/in_terminal.py

TESTS += %D%/contract.sh %D%/interrupts.sh
EXTRA_DIST += %D%/contract.sh %D%/interrupts.sh

TESTS += %D%/missing-evidence.sh %D%/odd-directory.sh
EXTRA_DIST += %D%/missing-evidence.sh %D%/odd-directory.sh

TESTS += %D%/verdicts.sh %D%/gate-kills.py %D%/suspects.sh %D%/gate-gaps.sh
EXTRA_DIST += %D%/suspects.sh %D%/gate-gaps.sh tests/lib/cases.sh
EXTRA_DIST += %D%/verdicts.sh %D%/gate-kills.py tests/lib/lie-once.py

TESTS += %D%/controls.sh %D%/crash-walk.sh
EXTRA_DIST += %D%/controls.sh %D%/crash-walk.sh
