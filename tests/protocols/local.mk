# SPDX-License-Identifier: Apache-2.0
EXTRA_DIST += %D%/consul.yaml %D%/etcd-gateway.yaml \
	%D%/minio.yaml %D%/mysql.yaml \
	%D%/seaweedfs-s3.yaml %D%/forgetful.py %D%/store.py
EXTRA_DIST += %D%/drivers.py %D%/driver-servers.sh %D%/unruly.py
EXTRA_DIST += tests/styles/server.py tests/styles/styles.yaml
EXTRA_DIST += %D%/declared.py %D%/recorded.jsonl.xz
check_PROGRAMS += scripted-requests
scripted_requests_SOURCES = %D%/scripted-requests.c
scripted_requests_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS)
scripted_requests_LDADD = $(ORDEAL_REQUESTS_LIBS) $(ORDEAL_BASE_LIBS)
EXTRA_DIST += %D%/etcd-grpc.proto %D%/etcd-grpc.yaml %D%/grpc_peer.py %D%/grpc-types.proto
check_PROGRAMS += api-calls
api_calls_SOURCES = %D%/api-calls.c
api_calls_LDADD = $(ORDEAL_SYSTEMS_LIBS) $(ORDEAL_PROVIDER_LIBS)
EXTRA_api_calls_DEPENDENCIES = ordeal-leash
