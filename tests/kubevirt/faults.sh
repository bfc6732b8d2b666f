#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What KubeVirt and the cluster do to machines, each seen by the machine's status,
# in the guest and by its peers (tests/faults/test-fault-machine.c); the API server
# and the guests are real.  With arguments only these faults.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

start_kubevirt
printf 'image: registry.example/ordeal:1\ndisk: shared\n' >"$work/kubevirt.yaml"
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml" ORDEAL_PROVIDER=kubevirt
"$ORDEAL_BUILDDIR/test-fault-machine" "$@"
