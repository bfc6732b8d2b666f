#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Against the real servers: shipped clients record positions and pad no write, and
# an exception that ZooKeeper logs as a warning is the first suspect.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
ordeal=${ordeal:?}
need_local_nodes
cd "${work:?}" || exit 99

# alone SYSTEM WORKLOAD: a short run on one node.
alone() {
    printf 'id: alone\nsystem: %s\nnodes: 1\nworkload: %s\nwindow: 3s\n' "$1" "$2" >alone.yaml
    "$ordeal" run alone.yaml
}

has_positions() {
    alone "$@" && json_is runs/latest/analysis.json '"valid" in
        [c["verdict"] for c in j["checkers"] if c["checker"] == "position_conflict"]'
}

if have 'NATS' package:nats-server; then
    check 'NATS: writes have positions' has_positions nats '{name: set, rate: 50}'
fi

# ---- Patroni ----

if have 'Patroni' package:patroni package:postgresql package:python3-etcd \
    package:python3-psycopg2; then
    cp -r "$ORDEAL_SRCDIR/systems/patroni" counted
    chmod -R u+w counted
    sed -i 's/^name: .*/name: counted/' counted/system.yaml
    # The command 'version' runs on the node after the run, and the manifest keeps its output.
    cat >>counted/system.yaml <<'END'
version: >-
  cd {data}/postgresql/pg_wal; set -- /usr/lib/postgresql/*/bin/pg_waldump;
  for file in 0*; do "$1" "$file" 2>/dev/null; done >/tmp/wal;
  echo "updates=$(grep -c UPDATE /tmp/wal) padding=$(grep -c LogicalMessage /tmp/wal)"
END
    check 'Patroni: a run' alone ./counted '{name: register, rate: 50}'
    check 'its WAL has the writes, and no padding' \
        grep 'updates=[1-9][0-9]* padding=0' runs/latest/manifest.json
fi

# ---- ZooKeeper ----

need package:libzookeeper-java package:libslf4j-java package:openjdk-17-jre-headless \
    package:python3-kazoo
for workload in register append set lock unique_ids; do
    check "ZooKeeper: $workload has positions" has_positions zookeeper "$workload"
done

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
# The nodes' logs decide whether a run hit the race. Its verdict does not matter:
# ZOOKEEPER-4409 often follows, which is a violation.
hits_the_race() {
    for _ in 1 2 3 4 5; do
        "$ordeal" run catch-up.yaml >catch-up.out 2>&1
        grep -A1 -h '^java.lang.NullPointerException' runs/latest/nodes/*/zookeeper.log |
            grep Learner.syncWithLeader && return
    done
    return 1
}
check 'a follower logs a NullPointerException as it catches up' hits_the_race
check 'which is the first suspect' sh -c \
    'grep -m 1 "^suspect" catch-up.out | grep "NullPointerException.*Learner.syncWithLeader"'
check 'of at most five' json_is runs/latest/analysis.json 'len(j["suspects"]) <= 5'
done_testing
