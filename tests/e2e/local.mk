# SPDX-License-Identifier: Apache-2.0
# Tests on virtual machines.
EXTRA_DIST += %D%/bug-matrix %D%/charges.py %D%/disk-error-once.yaml \
	%D%/twelve-faults.yaml tests/lib/bare-root.sh tests/lib/fault-rows.sh \
	tests/lib/guest.sh tests/lib/lost-response.sh tests/lib/power-gate.sh tests/lib/tap.sh

check_PROGRAMS += registers
registers_SOURCES = %D%/registers.c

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
