# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/standby/system.yaml %D%/standby/client.py \
	%D%/standby/server.py %D%/disk-error-once.yaml

check_PROGRAMS += test-fault-fabric
test_fault_fabric_SOURCES = %D%/test-fault-fabric.c tests/lib/fault-fixture.h \
	tests/lib/fault-pairs.h
test_fault_fabric_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_fault_fabric_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_test_fault_fabric_DEPENDENCIES = ordeal-ns-port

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

check_PROGRAMS += test-fault-machine
test_fault_machine_SOURCES = %D%/test-fault-machine.c
test_fault_machine_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_fault_machine_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_NEMESIS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS) $(ORDEAL_IMAGE_LIBS) \
	$(ORDEAL_REMOTE_LIBS) $(ORDEAL_BASE_LIBS)

check_PROGRAMS += test-guest-faults
test_guest_faults_SOURCES = %D%/test-guest-faults.c
test_guest_faults_LDADD = $(ORDEAL_NEMESIS_LIBS) $(ORDEAL_SYSTEMS_LIBS) \
	$(ORDEAL_PROVIDER_LIBS) $(ORDEAL_IMAGE_LIBS) $(ORDEAL_REMOTE_LIBS) \
	$(ORDEAL_BASE_LIBS)
