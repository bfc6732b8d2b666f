#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Three etcd services of a compose file in KubeVirt machines. The provider has no
# power-cut: vm-kill loses the guests' unflushed pages instead.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/images/lib.sh
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"
need etcd
start_kubevirt
unset ORDEAL_PROVIDER
printf 'image: registry.example/ordeal:1\n' >"$work/kubevirt.yaml"
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"
etcd_power_cut kubevirt vm-kill
done_testing
