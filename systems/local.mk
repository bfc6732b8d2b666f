# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-systems.a
libordeal_systems_a_SOURCES = \
	%D%/allocdb/allocdb.c %D%/allocdb/allocdb.h \
	%D%/allocdb/client.c \
	%D%/allocdb/clock.c \
	%D%/allocdb/codec.c %D%/allocdb/codec.h \
	%D%/allocdb/keeper.c \
	%D%/allocdb/wire.c \
	%D%/client.h \
	%D%/compose/compose.h %D%/compose/import.c \
	%D%/compose/variables.c %D%/compose/variables.h \
	%D%/crash-rules.c %D%/crash-rules.h \
	%D%/custom/custom.c \
	%D%/etcd/actions.c \
	%D%/etcd/etcd.c %D%/etcd/etcd.h \
	%D%/etcd/members.c \
	%D%/functions.c %D%/functions.h \
	%D%/http.c %D%/http.h \
	%D%/http-parser.c %D%/http-parser.h \
	%D%/interlock.c %D%/interlock.h \
	%D%/keeper.c %D%/keeper.h \
	%D%/knobs.c %D%/knobs.h \
	%D%/leases.h \
	%D%/layout.c %D%/layout.h \
	%D%/memory.h \
	%D%/oci/cache.c %D%/oci/oci.h \
	%D%/oci/in-root.h \
	%D%/oci/layer.c \
	%D%/oci/manifest.c \
	%D%/oci/source.c %D%/oci/source.h \
	%D%/oci/user.c \
	%D%/own.h \
	%D%/program/actions.c \
	%D%/program/addresses.c \
	%D%/program/answers.c \
	%D%/program/client.c \
	%D%/program/container-keys.c \
	%D%/program/containers.c %D%/program/containers.h \
	%D%/program/declared.c %D%/program/declared.h \
	%D%/program/description.c \
	%D%/program/environment.c %D%/program/environment.h \
	%D%/program/failover.c \
	%D%/program/files.c \
	%D%/program/members.c \
	%D%/program/prepared.c \
	%D%/program/padding.c %D%/program/padding.h \
	%D%/program/previous.c %D%/program/previous.h \
	%D%/program/program.c %D%/program/program.h \
	%D%/program/protocol.c %D%/program/protocol.h \
	%D%/program/session.c %D%/program/session.h \
	%D%/program/pods.c %D%/program/pods.h \
	%D%/program/requests.c %D%/program/requests.h \
	%D%/program/roles.c \
	%D%/program/services.c \
	%D%/program/serving.c \
	%D%/program/small-files.c %D%/program/small-files.h \
	%D%/program/status.c \
	%D%/program/workers.c %D%/program/workers.h \
	%D%/registry.c %D%/registry.h \
	%D%/replica/api.c \
	%D%/replica/client.c \
	%D%/replica/memory.c \
	%D%/replica/replica.c %D%/replica/replica.h \
	%D%/release.c \
	%D%/release.h \
	%D%/databases.c %D%/databases.h %D%/program/responses.h \
	%D%/migrations.c %D%/migrations.h \
	%D%/downstream/http.c %D%/downstream/http.h \
	%D%/downstream/links.c %D%/downstream/links.h \
	%D%/downstream/parameters.c %D%/downstream/parameters.h \
	%D%/downstream/request.c %D%/downstream/request.h \
	%D%/downstream/service.c %D%/downstream/service.h \
	%D%/service.c %D%/service.h \
	%D%/stores.c %D%/stores.h \
	%D%/system.c %D%/system.h \
	%D%/words.c %D%/words.h
libordeal_systems_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) \
	$(CRYPTO_CFLAGS) $(ARCHIVE_CFLAGS) $(YAML_CFLAGS) $(MHD_CFLAGS)
# Of the providers only the size of nodes.
ORDEAL_SYSTEMS_LIBS = libordeal-systems.a libordeal-provider.a libordeal-datafs.a \
	$(ORDEAL_REQUESTS_LIBS) $(ARCHIVE_LIBS) $(MHD_LIBS) $(ORDEAL_YAML_LIBS) -lm

pkglibexec_PROGRAMS += ordeal-enter
ordeal_enter_SOURCES = %D%/oci/enter.c %D%/oci/enter.h %D%/oci/enter-user.c \
	$(GUEST_BASE)
ordeal_enter_CFLAGS = $(GUEST_COMPILE)
ordeal_enter_LDFLAGS = $(GUEST_LINK)

pkglibexec_PROGRAMS += ordeal-kubelet
ordeal_kubelet_SOURCES = %D%/kubelet/containers.c %D%/kubelet/grpc.c \
	%D%/kubelet/kubelet.h %D%/kubelet/main.c %D%/kubelet/names.c \
	%D%/kubelet/peers.c %D%/kubelet/pod.h \
	%D%/kubelet/task.c $(GUEST_BASE)
ordeal_kubelet_CFLAGS = $(GUEST_COMPILE)
ordeal_kubelet_LDFLAGS = $(GUEST_LINK)

functionsdir = $(pkgdatadir)/systems
dist_functions_DATA = %D%/databases.yaml %D%/functions.yaml
protocolsdir = $(pkgdatadir)/systems/protocols
dist_protocols_DATA = \
	%D%/protocols/amqp_client.py %D%/protocols/attempt.py \
	%D%/protocols/client.py %D%/protocols/etcd_client.py \
	%D%/protocols/etcd_watch.py \
	%D%/protocols/mongodb_client.py %D%/protocols/mysql_client.py \
	%D%/protocols/nats_client.py %D%/protocols/postgres_client.py \
	%D%/protocols/protocols.yaml %D%/protocols/redis_client.py \
	%D%/protocols/s3_client.py %D%/protocols/sql.py %D%/protocols/web.py \
	%D%/protocols/workers.py \
	%D%/protocols/versions.py \
	%D%/protocols/incoming.py %D%/protocols/resp.py \
	%D%/protocols/web_messages.py %D%/protocols/zookeeper_client.py
composedir = $(pkgdatadir)/systems/compose
dist_compose_DATA = \
	%D%/compose/grpc_ports.py \
	%D%/compose/clients.py %D%/compose/known.py %D%/compose/mounts.py \
	%D%/compose/project.py %D%/compose/topology.py %D%/compose/translate.py \
	%D%/compose/unread.py %D%/compose/values.py %D%/compose/load.py \
	%D%/compose/main.py %D%/compose/variables.py %D%/compose/cluster.py \
	%D%/compose/kubelet.py %D%/compose/objects.py %D%/compose/pods.py \
	%D%/compose/unfit.py %D%/compose/fields.py %D%/compose/limits.py \
	%D%/compose/names.py %D%/compose/probes.py
ocidir = $(pkgdatadir)/systems/oci
dist_oci_DATA = %D%/oci/in-image.py
include systems/example/local.mk

apidir = $(pkgdatadir)/systems/api
dist_api_DATA = %D%/api/etcd.yaml %D%/api/nats.yaml %D%/api/redis.yaml
etcddir = $(pkgdatadir)/systems/etcd
dist_etcd_DATA = %D%/etcd/known.yaml
