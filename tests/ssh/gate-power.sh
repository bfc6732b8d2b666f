#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The class power of a derived gate, on an SSH host that is a virtual machine.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/power-gate.sh
. "$ORDEAL_SRCDIR/tests/lib/power-gate.sh"
# shellcheck source=tests/ssh/lab.sh
. "$ORDEAL_SRCDIR/tests/ssh/lab.sh"

make_server owner crash
echo 'data_disk_mib: 768' >>owner/system.yaml # the canary's node needs 512
start_lab ./owner --provider libvirt

grep -v '^power_' "$ORDEAL_SSH" >no-switch.yaml
make_server kv power
ORDEAL_SSH=$work/no-switch.yaml "$ordeal" plan ./kv ci --provider ssh >out 2>err
check 'without a power switch, the plan warns' grep "cannot pass: not tested: power" err

check_fsync_twins ssh ci
check 'with the power switch' confirmed synced-runs vm-kill
check_status 'the machine ends' 0 "$ordeal" down --cluster lab
done_testing
