# SPDX-License-Identifier: Apache-2.0
# The replication core in a simulated cluster, seeded.
simulation_sources = \
	%D%/disk.c %D%/disk.h \
	%D%/history.c %D%/history.h %D%/history-lease.c %D%/history-model.c \
	%D%/machine.c %D%/machine.h \
	%D%/oracle.c %D%/oracle.h \
	%D%/profile.c \
	%D%/shrink.c \
	%D%/sim.c %D%/sim.h \
	%D%/toy.c %D%/toy.h \
	tests/lib/saved-result.h tests/lib/table-builder.h
simulation_libs = $(ORDEAL_VSR_LIBS) $(ORDEAL_REPLICA_LIBS) \
	$(ORDEAL_ANALYZER_LIBS)

check_PROGRAMS += simulate
simulate_SOURCES = %D%/simulate.c $(simulation_sources)
simulate_LDADD = $(simulation_libs)

check_PROGRAMS += test-simulation
test_simulation_SOURCES = %D%/test-simulation.c $(simulation_sources)
test_simulation_LDADD = $(simulation_libs)

check_PROGRAMS += test-garbage
test_garbage_SOURCES = %D%/test-garbage.c
test_garbage_LDADD = $(ORDEAL_VSR_LIBS)

check_PROGRAMS += test-scripted
test_scripted_SOURCES = %D%/test-scripted.c
test_scripted_LDADD = $(ORDEAL_VSR_LIBS)
EXTRA_DIST += %D%/local-runs.yaml %D%/planted %D%/bug-matrix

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
