# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/client.py %D%/compose.yaml %D%/lib.sh \
	%D%/kubernetes/diary.yaml %D%/kubernetes/etcd.yaml %D%/kubernetes/nats.yaml \
	%D%/kubernetes/redis.yaml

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
