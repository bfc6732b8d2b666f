#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Whole runs with machines of a Kubernetes cluster: the API server is real,
# KubeVirt is played by kubevirt-sim, the guests are real.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

start_kubevirt
unset ORDEAL_PROVIDER
printf 'image: registry.example/ordeal:1\n' >"$work/kubevirt.yaml"
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"

# As it ships, with all the evidence that it asks for.
check_status 'a run with partitions passes' 0 "$ordeal" run failover_read_fences-partition-heal \
    --window 120s --provider kubevirt --quiet
sed 's/^/# /' "$work/out"

# With as much to show for it as emulated machines get done on two busy processors.
cat >"$work/short.yaml" <<END
id: kubevirt-crash-restart
workload: {name: reservation_contention, clients: 2, rate: 10}
nemesis: crash-restart
window: 60s
evidence: {operations: 60, faults: 1}
END

# Three lanes, each with a namespace of its own.  An emulated machine needs most of a
# processor to keep its timeouts, so on a small host a cluster has one node.
row=$work/short.yaml
if [ "$(nproc)" -lt 6 ]; then
    need etcd # the guest image has none
    row=$work/single.yaml
    sed 's/reservation_contention/register/' "$work/short.yaml" >"$row"
    printf 'system: {name: etcd, binary: %s}\nnodes: 1\n' "$(command -v etcd)" >>"$row"
fi
cat >"$work/lanes.yaml" <<END
id: lanes
description: One run a lane.
runs:
  - scenario: $row
  - scenario: $row
  - scenario: $row
END
namespaces() {
    for run in "$work"/lanes/kubevirt-crash-restart/2*; do
        json "$run/manifest.json" 'j["host"]["namespace"]'
    done | sort -u | wc -l
}
check_status 'three lanes at once' 0 "$ordeal" gate "$work/lanes.yaml" \
    --lanes 3 --provider kubevirt --quiet --output "$work/lanes"
sed 's/^/# /' "$work/out"
set -- "$work"/lanes/kubevirt-crash-restart/2* # what was tried again has another one
check 'each in a namespace of its own' [ "$(namespaces)" = $# ]

done_testing
