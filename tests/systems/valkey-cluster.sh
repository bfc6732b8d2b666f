#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Redis Cluster from Debian and Valkey Cluster from conda-forge, on six local nodes.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

cat >actions.yaml <<'END'
id: actions
workload: {name: register, clients: 4, rate: 60}
window: 20s
nemesis:
  faults:
    - {fault: action, name: migrate-slots, target: primary, at: 1s, duration: 1ms}
    - {fault: action, name: rewrite-aof, target: one-backup, at: 8s, duration: 1ms}
    - {fault: action, name: failover, target: one-backup, at: 12s, duration: 1ms}
evidence: {faults: 3}
END
sed '/^expect:/d' "$ORDEAL_SRCDIR/scenarios/valkey-failover.yaml" >failover.yaml
echo '{id: failover, runs: [{scenario: ./failover.yaml}]}' >failover-suite.yaml
test_system() {
    check "$1 lacks nothing" "${ordeal:?}" system test "$1"
    check 'its actions lose nothing' "$ordeal" run actions.yaml --system "$1"
    check_status 'a partition of a primary loses writes' 1 "$ordeal" run valkey-failover --system "$1"
    # On a starved host other shards may fail over, too.
    check 'the first lines name the shard' \
        sh -c 'cat out; grep -E "^found .* lost in shards? [^;]*2" out'
    check_status 'its known findings accept that' 0 \
        "$ordeal" gate ./failover-suite.yaml --system "$1" --provider local \
        --known "$ORDEAL_SRCDIR/systems/valkey-cluster/known.yaml"
    check 'and were needed' grep '^rows  *1 known' out
}

test_system redis-cluster

need_release valkey-server=9.1.0
printf 'name: valkey-cluster\nbinary: "%s"\nrecovery_s: 15\n' "${release:?}" >valkey.yaml
test_system ./valkey.yaml
done_testing
