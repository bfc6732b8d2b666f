# SPDX-License-Identifier: Apache-2.0
# Fuzz targets; as tests they mutate their own seeds for a few seconds.
EXTRA_DIST += %D%/campaign
check_PROGRAMS += fuzz-allocdb
fuzz_allocdb_SOURCES = %D%/fuzz-allocdb.c
fuzz_allocdb_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
fuzz_allocdb_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
check_PROGRAMS += fuzz-history
fuzz_history_SOURCES = %D%/fuzz-history.c tests/lib/random-event.h
fuzz_history_LDADD = $(ORDEAL_BASE_LIBS)
check_PROGRAMS += fuzz-replica
fuzz_replica_SOURCES = %D%/fuzz-replica.c
fuzz_replica_LDADD = libordeal-replica.a libordeal-vsr.a libordeal-base.a \
	$(JANSSON_LIBS)
check_PROGRAMS += fuzz-fabric
fuzz_fabric_SOURCES = %D%/fuzz-fabric.c tests/lib/frames.h
fuzz_fabric_LDADD = $(ORDEAL_FABRIC_LIBS)
check_PROGRAMS += fuzz-formats
fuzz_formats_SOURCES = %D%/fuzz-formats.c
fuzz_formats_LDADD = $(ORDEAL_ANALYZER_LIBS)
check_PROGRAMS += fuzz-kube
fuzz_kube_SOURCES = %D%/fuzz-kube.c
fuzz_kube_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
fuzz_kube_LDADD = $(ORDEAL_KUBE_LIBS)
check_PROGRAMS += fuzz-calls
fuzz_calls_SOURCES = %D%/fuzz-calls.c
fuzz_calls_LDADD = libordeal-systems.a $(ORDEAL_YAML_LIBS) $(ORDEAL_BASE_LIBS)
check_PROGRAMS += fuzz-http
fuzz_http_SOURCES = %D%/fuzz-http.c
fuzz_http_LDADD = libordeal-systems.a $(ORDEAL_BASE_LIBS)
check_PROGRAMS += fuzz-requests
fuzz_requests_SOURCES = %D%/fuzz-requests.c
fuzz_requests_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
fuzz_requests_LDADD = $(ORDEAL_REQUESTS_LIBS) $(ORDEAL_BASE_LIBS)
check_PROGRAMS += fuzz-protobuf
fuzz_protobuf_SOURCES = %D%/fuzz-protobuf.c
fuzz_protobuf_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
fuzz_protobuf_LDADD = $(ORDEAL_REQUESTS_LIBS) $(ORDEAL_BASE_LIBS)
