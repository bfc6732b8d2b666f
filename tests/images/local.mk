# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/client.py %D%/compose.yaml %D%/lib.sh \
	%D%/kubernetes/diary.yaml %D%/kubernetes/etcd.yaml %D%/kubernetes/nats.yaml \
	%D%/kubernetes/redis.yaml %D%/kubernetes/loading.yaml %D%/kubernetes/probes.yaml

check_PROGRAMS += test-grpc-probe
UNIT_TESTS += test-grpc-probe
test_grpc_probe_SOURCES = %D%/test-grpc-probe.c systems/kubelet/grpc.c
test_grpc_probe_CPPFLAGS = $(AM_CPPFLAGS)
test_grpc_probe_LDADD = $(ORDEAL_BASE_LIBS)

check_PROGRAMS += test-compose
UNIT_TESTS += test-compose
test_compose_SOURCES = %D%/test-compose.c
test_compose_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
test_compose_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)

check_PROGRAMS += test-oci
UNIT_TESTS += test-oci
test_oci_SOURCES = %D%/test-oci.c
test_oci_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(ARCHIVE_CFLAGS)
test_oci_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_BASE_LIBS)
