#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Whole runs of the replica whose faults and ends are paced by operations, so that their results
# do not depend on the speed of the build.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "$work" || exit 99

run() {
    scenario=$ORDEAL_SRCDIR/tests/replica/planted/$1.yaml
    shift
    "$ordeal" run "$scenario" --seed "$ORDEAL_SEED" "$@"
}

check_status 'a deposed primary reads stale' 1 run deposed --bug stale-read
check 'which is the diagnosis' json_is runs/latest/manifest.json 'j["diagnosis"]["anomaly"] == "stale read"'
check_status 'its bundle has the same verdict' 1 "$ordeal" check runs/latest --certificate certificate.json
check_status 'and gives a bug report' 0 "$ordeal" report runs/latest --issue
need fuse
check_status 'a correct replica survives a power cut' 0 run power-loss
check 'nothing is left' nothing_left
done_testing
