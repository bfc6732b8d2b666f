#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The machine faults of a derived gate, on KubeVirt.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/power-gate.sh
. "$ORDEAL_SRCDIR/tests/lib/power-gate.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

unset ORDEAL_PROVIDER
start_kubevirt
cd "$work" || exit 99
printf 'image: registry.example/ordeal:1\ndisk: shared\n' >kubevirt.yaml
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"

make_server kv 'power, pause, clock'
check_status 'the gate passes' 0 "$ordeal" gate ./kv smoke --provider kubevirt \
    --nemesis power,pause --seed "$ORDEAL_SEED"
sed 's/^/# /' out
for class in power pause; do
    check "the promise held under the class $class" held runs $class
done
for fault in vm-kill vm-reset vm-evict vm-pause vm-migrate; do
    check "with $fault" confirmed runs $fault
done
check 'the log of a migrated machine is collected' ls runs/*-pause/*/nodes/n1/kv.log
done_testing
