# SPDX-License-Identifier: Apache-2.0
check_PROGRAMS += test-fabric
test_fabric_SOURCES = %D%/test-fabric.c
test_fabric_LDADD = $(ORDEAL_FABRIC_LIBS)
EXTRA_test_fabric_DEPENDENCIES = ordeal-ns-port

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
