# SPDX-License-Identifier: Apache-2.0
noinst_LIBRARIES += libordeal-kube.a libordeal-kubevirt.a
# A client for Kubernetes, and ports of machines through it.
libordeal_kube_a_SOURCES = \
	%D%/backoff.c %D%/backoff.h \
	%D%/client.c %D%/client.h \
	%D%/credentials.c %D%/credentials.h \
	%D%/kubeconfig.c %D%/kubeconfig.h \
	%D%/transport.c %D%/transport.h \
	%D%/tunnel.c %D%/tunnel.h \
	%D%/watch.c \
	%D%/websocket.c %D%/websocket.h
libordeal_kube_a_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(CURL_CFLAGS) \
	$(CRYPTO_CFLAGS)
ORDEAL_KUBE_LIBS = libordeal-kube.a $(ORDEAL_YAML_LIBS) $(CURL_LIBS) \
	$(ORDEAL_BASE_LIBS)

# The provider.
libordeal_kubevirt_a_SOURCES = \
	%D%/access.c \
	%D%/adopt.c \
	%D%/capture.c %D%/capture.h \
	%D%/captured.c \
	%D%/carriers.c %D%/carriers.h \
	%D%/evidence.c \
	%D%/cordon.c \
	%D%/container.c %D%/container.h \
	%D%/faults.c \
	%D%/follow.c \
	%D%/instances.c %D%/trouble.c \
	%D%/kubevirt.c %D%/kubevirt.h \
	%D%/objects.c %D%/objects.h \
	%D%/settings.c %D%/settings.h \
	%D%/ways.c \
	%D%/wire.c
libordeal_kubevirt_a_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)

pushdir = $(pkgdatadir)/kubevirt
dist_push_DATA = %D%/push.py %D%/skopeo.py \
	%D%/driver_image.py %D%/fetch.py %D%/jobs.py %D%/pods.py
dist_push_SCRIPTS = %D%/job.sh

manifestsdir = $(pkgdatadir)/kubevirt
dist_manifests_DATA = %D%/manifests/Containerfile %D%/manifests/account.yaml \
	%D%/manifests/migrate.yaml %D%/manifests/role.yaml
