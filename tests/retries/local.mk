# SPDX-License-Identifier: Apache-2.0
check_PROGRAMS += test-one-request
test_one_request_SOURCES = %D%/test-one-request.c tests/lib/toy-server.h
test_one_request_LDADD = $(ORDEAL_DRIVER_LIBS) $(ORDEAL_WORKLOADS_LIBS) \
	$(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
