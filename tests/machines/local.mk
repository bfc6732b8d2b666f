# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/twelve-faults.yaml

check_PROGRAMS += registers
registers_SOURCES = %D%/registers.c

check_PROGRAMS += test-provider-vm
test_provider_vm_SOURCES = %D%/test-provider-vm.c
test_provider_vm_LDADD = $(ORDEAL_PROVIDER_LIBS) $(ORDEAL_IMAGE_LIBS)
