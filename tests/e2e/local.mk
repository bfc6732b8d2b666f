# SPDX-License-Identifier: Apache-2.0
# On virtual machines: those of each change, and those of each night.
E2E_TESTS = \
	%D%/machines.sh \
	%D%/machine-runs.sh
# The driver's own behaviour, which local nodes show in seconds; by night it is
# tried on virtual machines, too.
DRIVER_TESTS = %D%/gate.sh %D%/driver-dies.sh $(ONE_LANE_DRIVER_TESTS)
ONE_LANE_DRIVER_TESTS = \
	%D%/run-cannot-write.sh \
	%D%/system-crashes.sh \
	%D%/unprivileged.sh
# By night these run while nothing else does: several clusters of machines at a time,
# and final checks within the 7 s that a signal leaves.
NIGHTLY_LANE_TESTS = %D%/gate.sh %D%/driver-dies.sh
# So do these, whose faults and leases need guests that answer in time.
NIGHTLY_LANE_TESTS += %D%/run-mixes.sh %D%/fault-pairs.sh
# And this, whose limit of half an hour is for an idle host.
NIGHTLY_LANE_TESTS += %D%/shrink.sh

NIGHTLY_E2E_TESTS = $(ONE_LANE_DRIVER_TESTS) \
	tests/images/machines.sh \
	%D%/bare-debian.sh \
	%D%/cluster-by-hand.sh \
	%D%/disk-error.sh \
	%D%/fault-machine.sh \
	%D%/fault-matrix.sh \
	%D%/guest-faults.sh \
	%D%/guests-arm64.sh \
	%D%/hunt.sh \
	%D%/image-boot.sh \
	%D%/image-packages.sh \
	%D%/image-programs.sh \
	%D%/image-reproducible.sh \
	%D%/light-install.sh \
	%D%/machine-runs.sh \
	%D%/provider-vm.sh \
	%D%/run-plan.sh \
	%D%/trials.sh \
	tests/ssh/machines.sh \
	%D%/run-planted-bug.sh \
	%D%/run-power-cut.sh
EXTRA_DIST += $(E2E_TESTS) $(NIGHTLY_E2E_TESTS) $(NIGHTLY_LANE_TESTS) \
	%D%/bug-matrix %D%/fault-pairs \
	%D%/disk-error-once.yaml %D%/twelve-faults.yaml \
	tests/lib/bare-root.sh tests/lib/fault-rows.sh tests/lib/guest.sh tests/lib/tap.sh

check_PROGRAMS += test-provider-vm
test_provider_vm_SOURCES = %D%/test-provider-vm.c
test_provider_vm_LDADD = $(ORDEAL_PROVIDER_LIBS) $(ORDEAL_IMAGE_LIBS)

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
