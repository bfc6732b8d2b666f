#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The class power of a derived gate, on libvirt.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/power-gate.sh
. "$ORDEAL_SRCDIR/tests/lib/power-gate.sh"
unset ORDEAL_PROVIDER
need_vm
cd "$work" || exit 99

check_fsync_twins libvirt smoke
for fault in power-cut vm-kill vm-reset; do
    check "with $fault" confirmed synced-runs $fault
done
check 'nothing is left' nothing_left
done_testing
