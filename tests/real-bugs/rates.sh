#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# rates.sh NAME: a race in a released server still shows at its rate. That rate depends on the
# server and the host, so these are searches.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
ordeal=${ordeal:?}
need_local_nodes
cd "${work:?}" || exit 99

case_minio() {
    need package:python3-botocore curl
    need_release minio-server=2025.1.20
    printf 'name: minio\nbinary: "%s"\n' "${release:?}" >minio.yaml
    check_rate 'abandoned overwrites during a pause lose an object' 70 \
        run_shows 'found the key empty|was read as nil' linearizable \
        minio-pause --system ./minio.yaml --provider local
}

case_mongodb() {
    need package:python3-pymongo
    need_release mongodb
    printf 'name: mongodb-w1\nbinary: "%s"\n' "${release:?}" >w1.yaml
    check_rate 'a failover rolls back what only the primary had' 60 \
        run_shows '^why +violation: .*set-full' 'set-full|stale_read|position_conflict' \
        mongodb-failover --provider local --system ./w1.yaml
}

case_ovsdb() {
    need package:openvswitch-common
    check_rate 'a leader that hears nothing inserts a row twice' 70 \
        run_shows 'a read showed .* twice' set-full ovsdb-twice --provider local
    # Its manual allows a repetition after a dropped connection.
    check 'although each attempt was answered' \
        sh -c '"$1" history cat runs/latest >events && ! grep -E " n[0-9]+ +(info|unknown|fail) " events' sh "$ordeal"
}

case_valkey() {
    need_release valkey-server=9.1.0
    printf 'name: valkey-cluster\nbinary: "%s"\nrecovery_s: 15\n' "${release:?}" >valkey.yaml
    # The abort is a race, and load is not its cause.
    sed '/^expect:/d' "$ORDEAL_SRCDIR/scenarios/valkey-slot-migration.yaml" >migration.yaml
    # The failover after it may lose writes.
    check_rate 'concurrent imports and exports abort a server' 70 \
        run_shows '^why +violation: unexpected_exit: .*isPausedActions' \
        'unexpected_exit|fatal_log|availability|set-full|stale_read' migration.yaml --system ./valkey.yaml
}

case_etcd_revision() {
    need release:etcd-server=3.4.23
    # etcd issue 17780 needs a delete as the last write before a compaction.
    cat >revision.yaml <<'END'
id: revision
system:
  name: etcd
  knobs: {backend-batch-interval: 2s}
  arguments: [--experimental-compaction-batch-limit, "1", --heartbeat-interval, "20",
              --election-timeout, "200"]
nodes: 1
workload: {name: register, clients: 1, rate: 4, keys: 1, weights: {write: 60, delete: 40}}
window: 8s
nemesis:
  start_after: 0s
  max_concurrent: 2
  optional: true
  share_nodes: [[action, kill]]
  budget: {nodes_down: all}
  faults:
    - {fault: action, name: compact, target: one, duration: 1ms,
       on: {event: ok, function: delete, every: 2, limit: 3}}
    - {fault: kill, target: event, duration: 10ms,
       on: [{event: ok, after: 300ms}, {log: finished scheduled compaction, limit: 3}]}
END

    check_rate 'a revision goes back after a delete' 30 \
        run_shows '^why .*position_conflict' 'position_conflict|stale_read|replica_divergence' revision.yaml
}

case_etcd_watch() {
    need release:etcd-server=3.4.23
    # etcd issue 18089 needs a watch that starts at a compacted delete. So writes are rare, a
    # compaction follows each, and most clients watch a key for the first time.
    cat >dropped.yaml <<'END'
id: dropped
system: {name: etcd, arguments: [--heartbeat-interval, "20", --election-timeout, "200"]}
nodes: 1
workload: {name: watch, clients: 16, rate: 12, keys: 1, key_writes: 4,
           weights: {write: 5, delete: 20, watch: 75}}
window: 15s
nemesis:
  start_after: 0s
  optional: true
  faults:
    - {fault: action, name: compact, target: one, duration: 1ms,
       on: {event: ok, function: write, limit: 50}}
END
    # If no write follows the dropped delete, the watcher waits for it forever.
    check_rate 'a watch drops a delete at the compacted revision' 70 \
        run_shows '^why .*list-append.* -[0-9]' 'list-append|availability' dropped.yaml
}

case_zookeeper() {
    need release:libzookeeper-java=3.8.0 package:libslf4j-java package:python3-kazoo java
    # ZOOKEEPER-4394: a follower fails to catch up while proposals are in flight, which
    # slow links and many clients make likely.
    cat >catch-up.yaml <<'END'
id: catch-up
system: zookeeper
nodes: 3
workload: {name: unique_ids, clients: 12, rate: 150, attempt_timeout_ms: 1000}
links: {delay: 40ms}
window: 21s
nemesis:
  start_after: 0s
  faults:
    - {fault: net-reset, target: one-backup, at: [3s, 6s, 9s, 12s, 15s, 18s], duration: 100ms}
END
    # The nodes' logs decide whether a run hit the race. The crash of ZOOKEEPER-4409 often follows.
    hits_the_race() {
        run_shows . 'fatal_log|unexpected_exit|availability' catch-up.yaml || return
        grep -A1 -h '^java.lang.NullPointerException' runs/latest/nodes/*/zookeeper.log |
            grep Learner.syncWithLeader
    }
    check_rate 'a follower logs a NullPointerException as it catches up' 50 hits_the_race
    check 'which is the first suspect' sh -c \
        'grep -m 1 "^suspect" trial.out | grep "NullPointerException.*Learner.syncWithLeader"'
    check 'of at most five' json_is runs/latest/analysis.json 'len(j["suspects"]) <= 5'
}

"case_$1"
done_testing
