# SPDX-License-Identifier: Apache-2.0
# Integration tests: real replicas as processes on loopback.
check_PROGRAMS += test-one-request
test_one_request_SOURCES = %D%/test-one-request.c tests/lib/toy-server.h
test_one_request_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_WORKLOADS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

EXTRA_DIST += %D%/local-runs.yaml tests/planted

EXTRA_DIST += %D%/etcd-runs.yaml

check_PROGRAMS += test-replica-cluster
test_replica_cluster_SOURCES = %D%/test-replica-cluster.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_cluster_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_cluster_LDADD = libordeal-base.a $(JANSSON_LIBS)
EXTRA_test_replica_cluster_DEPENDENCIES = ordeal-replica

check_PROGRAMS += test-replica-engines
test_replica_engines_SOURCES = %D%/test-replica-engines.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_engines_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_engines_LDADD = libordeal-base.a $(JANSSON_LIBS)
EXTRA_test_replica_engines_DEPENDENCIES = ordeal-replica

check_PROGRAMS += test-replica-crash
test_replica_crash_SOURCES = %D%/test-replica-crash.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_crash_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_crash_LDADD = $(ORDEAL_REPLICA_LIBS)
EXTRA_test_replica_crash_DEPENDENCIES = ordeal-replica

check_PROGRAMS += test-replica-recovery
test_replica_recovery_SOURCES = %D%/test-replica-recovery.c \
	tests/lib/ports.h \
	tests/lib/replica-cluster.c tests/lib/replica-cluster.h \
	tests/lib/link-proxy.h
test_replica_recovery_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_replica_recovery_LDADD = libordeal-base.a $(JANSSON_LIBS)
EXTRA_test_replica_recovery_DEPENDENCIES = ordeal-replica

EXTRA_DIST += %D%/threads.yaml

EXTRA_DIST += tests/lib/page.sh

EXTRA_DIST += %D%/oracles-client.py
EXTRA_DIST += %D%/pools-server.py
check_PROGRAMS += test-trials
test_trials_SOURCES = %D%/test-trials.c
test_trials_LDADD = $(ordeal_LDADD)
EXTRA_DIST += %D%/shrink.yaml
EXTRA_DIST += tests/lib/made_up_parts.py

EXTRA_DIST += tests/roles/client.py tests/roles/server.py \
	tests/roles/system.yaml
EXTRA_DIST += %D%/own-etcd/system.yaml %D%/own-etcd/client.py
EXTRA_DIST += %D%/standby/system.yaml %D%/standby/client.py %D%/standby/server.py

check_PROGRAMS += test-fabric
test_fabric_SOURCES = %D%/test-fabric.c
test_fabric_LDADD = $(ORDEAL_FABRIC_LIBS)
EXTRA_test_fabric_DEPENDENCIES = ordeal-ns-port

# The platter with a real nbdkit: skips without one.
if WITH_NBDKIT
if WITH_NBD
check_PROGRAMS += test-platter
endif
endif
test_platter_SOURCES = %D%/test-platter.c tests/lib/platter-fixture.h
test_platter_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(NBD_CFLAGS)
test_platter_LDADD = $(ORDEAL_PLATTER_LIBS) $(NBD_LIBS)
EXTRA_test_platter_DEPENDENCIES = ordeal-platter.so

check_PROGRAMS += test-fault-fabric
test_fault_fabric_SOURCES = %D%/test-fault-fabric.c tests/lib/fault-fixture.h \
	tests/lib/fault-pairs.h
test_fault_fabric_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_fault_fabric_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_fault_fabric_DEPENDENCIES = ordeal-ns-port

check_PROGRAMS += test-client-hosts
test_client_hosts_SOURCES = %D%/test-client-hosts.c tests/lib/toy-server.h
test_client_hosts_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_client_hosts_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_client_hosts_DEPENDENCIES = ordeal-ns-port

check_PROGRAMS += test-local-node
test_local_node_SOURCES = %D%/test-local-node.c
test_local_node_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_local_node_LDADD = $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_local_node_DEPENDENCIES = ordeal-datafs ordeal-ns-port vm-images/ordeal-node \
	vm-images/ordeal-svc

# The faults of disks with a real nbdkit.
if WITH_NBDKIT
if WITH_NBD
check_PROGRAMS += test-fault-disk
endif
endif
test_fault_disk_SOURCES = %D%/test-fault-disk.c tests/lib/fake-held.c \
	tests/lib/fake-remote.c tests/lib/fake-remote.h tests/lib/fault-pairs.h \
	tests/lib/platter-fixture.h
test_fault_disk_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(NBD_CFLAGS)
test_fault_disk_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_REMOTE_LIBS) $(NBD_LIBS)
EXTRA_test_fault_disk_DEPENDENCIES = ordeal-platter.so

check_PROGRAMS += test-fault-local
test_fault_local_SOURCES = %D%/test-fault-local.c
test_fault_local_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_fault_local_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_NEMESIS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_fault_local_DEPENDENCIES = ordeal-datafs ordeal-harm ordeal-ns-port \
	ordeal-replica vm-images/ordeal-node vm-images/ordeal-svc

check_PROGRAMS += test-provider-kubevirt
test_provider_kubevirt_SOURCES = %D%/test-provider-kubevirt.c \
	tests/lib/kube-guests.h tests/lib/sshd.h
test_provider_kubevirt_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_provider_kubevirt_LDADD = $(ORDEAL_PROVIDER_LIBS)

check_PROGRAMS += test-kubevirt-forwards
test_kubevirt_forwards_SOURCES = %D%/test-kubevirt-forwards.c
test_kubevirt_forwards_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_kubevirt_forwards_LDADD = $(ORDEAL_PROVIDER_LIBS)

EXTRA_DIST += tests/lib/synthetic_runs.py
EXTRA_DIST += tests/lib/in_terminal.py

EXTRA_DIST += tests/lib/cases.sh
EXTRA_DIST += tests/lib/lie-once.py
include tests/sessions/local.mk
