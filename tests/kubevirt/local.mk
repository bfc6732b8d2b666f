# SPDX-License-Identifier: Apache-2.0
# The provider kubevirt's rig.  'fake' is a strict API server for any test.
# 'cluster' is a real one, where kubevirt-sim can play KubeVirt; it answers the
# same exchanges.
EXTRA_DIST += %D%/with-cluster.sh %D%/try-machine %D%/operate %D%/survive \
	%D%/try-jobs %D%/kubelet.py \
	%D%/try-registry %D%/account.py %D%/tap.py %D%/fake %D%/kinds.py \
	%D%/podnet.py %D%/own-network \
	%D%/store.py %D%/machines.py %D%/tunnel.py %D%/cloud-image %D%/cluster \
	%D%/launcher %D%/client.py %D%/keys.py %D%/replay %D%/exchanges.jsonl \
	%D%/as-recorded %D%/recordings/README.md %D%/recordings/replies.jsonl \
	%D%/recordings/sequence-start-reset-kill-start.jsonl \
	%D%/recordings/sequence-start-unplug-migrate-stop-start.jsonl \
	%D%/api/README.md %D%/api/kubernetes.json \
	%D%/api/virtualmachineinstancemigrations.json \
	%D%/api/virtualmachineinstances.json %D%/api/virtualmachines.json

check_PROGRAMS += kubevirt-sim
kubevirt_sim_SOURCES = %D%/kubevirt-sim.c %D%/sim.h %D%/sim-api.c \
	%D%/sim-control.c %D%/sim-guest.c %D%/sim-move.c %D%/sim-policy.c \
	%D%/sim-refuse.c %D%/sim-service.c %D%/sim-tunnel.c
kubevirt_sim_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(CURL_CFLAGS) \
	$(CRYPTO_CFLAGS)
kubevirt_sim_LDADD = $(ORDEAL_PROVIDER_LIBS) -lssl

check_PROGRAMS += test-provider-kubevirt
test_provider_kubevirt_SOURCES = %D%/test-provider-kubevirt.c \
	tests/lib/kube-guests.h tests/lib/sshd.h
test_provider_kubevirt_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_provider_kubevirt_LDADD = $(ORDEAL_PROVIDER_LIBS)

check_PROGRAMS += test-kubevirt-forwards
test_kubevirt_forwards_SOURCES = %D%/test-kubevirt-forwards.c
test_kubevirt_forwards_CPPFLAGS = $(libordeal_kube_a_CPPFLAGS)
test_kubevirt_forwards_LDADD = $(ORDEAL_PROVIDER_LIBS)
