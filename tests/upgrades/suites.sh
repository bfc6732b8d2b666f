#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Rollbacks, other_binary, and an upgrade bug from the hunt to its fix.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/upgrades/lib.sh
. "$ORDEAL_SRCDIR/tests/upgrades/lib.sh"
need_local_nodes
need fuse
releases data bug
releases data honest
releases keys honest

cp -r data-honest one-way
sed -i 's/{binary: v1}/{binary: v1, rollback: true}/' one-way/system.yaml keys-honest/system.yaml
check_status 'a one-way migration breaks a promised rollback' 1 gate ./one-way ci --only '*-rollback'
check_status 'a compatible release keeps it' 0 gate ./keys-honest ci --nemesis rollback
check 'as a promise of its own' cell_is rollback proven

cp -r data-bug other
sed -i 's/^binary: v2/binary: v1/; s/^previous:.*/other_binary: v2/' other/system.yaml
sed -i 's/raft\.wal/new.wal/' other/v2/bin/storage.py # v1 does not refuse this file
check_status 'an other_binary that ignores the old data is caught' 1 \
    gate ./other ci --only '*-all-nodes-upgrade'

check_status 'a hunt finds a candidate that does' 1 \
    "$ordeal" hunt ./data-bug --nemesis upgrade --time 150s --lanes 1 --seed "$ORDEAL_SEED"
"$ordeal" shrink runs/hunts/*Z-*/finding-1/*Z-* --budget 4m --lanes 1 --output shrink >said 2>&1
scenario=$(find shrink -name shrunk.yaml)
check 'the shrunk scenario has the upgrade' grep release-upgrade "$scenario"
check_status 'and fails again' 1 "$ordeal" run "$scenario"
check_status 'but not with the fix' 0 "$ordeal" run "$scenario" --system ./data-honest
check 'nothing is left' nothing_left
done_testing
