# SPDX-License-Identifier: Apache-2.0
# The provider kubevirt's rig.  'fake' is a strict API server for any test.
# 'cluster' is a real one, where kubevirt-sim can play KubeVirt; it answers the
# same exchanges.
TESTS += %D%/test-fake %D%/test-login %D%/real-api.sh %D%/operation.sh \
	%D%/registry.sh %D%/driver-root.sh
E2E_TESTS += %D%/runs.sh
NIGHTLY_KUBEVIRT_TESTS = %D%/by-hand.sh %D%/faults.sh \
	%D%/operation.sh %D%/simulator.sh %D%/survival.sh %D%/first-run.sh
NIGHTLY_LANE_TESTS += %D%/runs.sh %D%/containers.sh %D%/cloud.sh
KUBEVIRT_TESTS = %D%/test-fake %D%/test-login %D%/real-api.sh %D%/operation.sh \
	%D%/registry.sh %D%/simulator.sh %D%/runs.sh %D%/survival.sh \
	%D%/faults.sh %D%/cloud.sh %D%/by-hand.sh %D%/driver-root.sh \
	%D%/first-run.sh %D%/containers.sh
EXTRA_DIST += $(KUBEVIRT_TESTS) %D%/with-cluster.sh %D%/try-machine \
	%D%/operate %D%/survive %D%/try-registry %D%/account.py %D%/tap.py \
	%D%/fake %D%/kinds.py %D%/store.py %D%/machines.py %D%/tunnel.py \
	%D%/cloud-image %D%/cluster %D%/launcher %D%/client.py %D%/keys.py \
	%D%/replay %D%/exchanges.jsonl \
	%D%/api/README.md %D%/api/kubernetes.json \
	%D%/api/virtualmachineinstancemigrations.json \
	%D%/api/virtualmachineinstances.json %D%/api/virtualmachines.json

check_PROGRAMS += kubevirt-sim
kubevirt_sim_SOURCES = %D%/kubevirt-sim.c %D%/sim.h %D%/sim-api.c \
	%D%/sim-control.c %D%/sim-guest.c %D%/sim-move.c %D%/sim-policy.c \
	%D%/sim-service.c %D%/sim-tunnel.c
kubevirt_sim_CPPFLAGS = $(AM_CPPFLAGS) $(JANSSON_CFLAGS) $(CURL_CFLAGS) \
	$(CRYPTO_CFLAGS)
kubevirt_sim_LDADD = $(ORDEAL_PROVIDER_LIBS) -lssl

.PHONY: check-kubevirt
check-kubevirt: all kubevirt-sim test-fault-machine
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(KUBEVIRT_TESTS)'
