#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# AllocDB from the program that ORDEAL_ALLOCDB names: a run without faults, and two
# in which its operator has work to do.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}

need env:ORDEAL_ALLOCDB
need_local_nodes

printf 'name: allocdb\nbinary: "%s"\n' "$ORDEAL_ALLOCDB" >"$work/allocdb.yaml"
check_status 'it passes without faults' 0 "${ordeal:?}" run reservation_contention-control \
    --provider local --system "$work/allocdb.yaml" --window 20s

# kill_at NODE DURATION: after an fsync of its WAL.
kill_at() {
    printf '%s\n' 'id: kill' "system: $work/allocdb.yaml" 'provider: local' 'window: 15s' \
        'workload: {name: reservation_contention, clients: 4, rate: 8}' \
        "nemesis: {faults: [{fault: kill, target: event, duration: $2," \
        "  on: {file: state.wal, operation: fsync, when: after, node: $1}}]}" >"$work/kill.yaml"
    "$ordeal" run "$work/kill.yaml"
}
check_status 'it survives a failover' 0 kill_at n1 6s
check_status 'a backup does not survive the same kill' 1 kill_at n3 100ms
check 'its repair is the finding' grep 'replica_repair: n3' "$work/runs/latest/summary.md"
done_testing
