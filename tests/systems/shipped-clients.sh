#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Against the real servers: shipped clients record positions and pad no write, and
# the shipped known findings accept what is documented.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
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

# is_documented SYSTEM SCENARIO WINDOW [ENTRY]: a trial. It fails, and the system's known findings
# accept that. ENTRY accepts a bug of Debian's release that comes with it.
is_documented() {
    printf '%s\n' "${4-}" | cat "$ORDEAL_SRCDIR/systems/$1/known.yaml" - >known.yaml
    sed '/^expect:/d' "$2" >documented.yaml
    echo "{id: documented, runs: [{scenario: ./documented.yaml, window: $3}]}" >suite.yaml
    "$ordeal" gate ./suite.yaml --provider local --known known.yaml --seed "$trial_seed" >gate.out
    status=$?
    cat gate.out
    [ "$status" = 0 ] || return 2
    grep '^rows  *1 known' gate.out
}

# ---- etcd ----

echo '{id: lock, system: etcd, workload: {name: lock, clients: 12}}' >lock.yaml
check_rate 'etcd: its known findings accept a lock with two holders' 90 \
    is_documented etcd lock.yaml 30s
check 'its pool of slots has room for all that clients keep' \
    alone etcd '{name: slots, clients: 6, held_max: 16, weights: {allocate: 100, free: 0}, rate: 200}'
"$ordeal" history convert --as jsonl runs/latest >slots.jsonl
check 'and refuses no allocation' python3 -c '
import json
slots = [e["fields"].get("value") for e in map(json.loads, open("slots.jsonl"))
         if (e.get("type"), e.get("f")) == ("ok", "allocate")]
assert slots and None not in slots, slots'

# ---- NATS ----

if have 'NATS' package:nats-server; then
    check 'NATS: writes have positions' has_positions nats '{name: set, rate: 50}'
    check_rate 'its known findings accept what a power cut loses' 90 \
        is_documented nats "$ORDEAL_SRCDIR/scenarios/nats-power-cut.yaml" 20s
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
check 'a standalone server passes, although its status is asked for during its starts' \
    "$ordeal" run zookeeper --nodes 1 --nemesis kill:duration=1s --time 21s --nemesis-interval 7s
reads_stale() {
    is_documented zookeeper "$ORDEAL_SRCDIR/scenarios/zookeeper-deposed-leader.yaml" 60s \
        '- {signature: "*SendAckRequestProcessor*", link: "https://github.com/apache/zookeeper/pull/2163"}' &&
        grep '^known .*stale read' gate.out
}
check_rate 'its known findings accept the stale read of a deposed leader' 70 reads_stale
done_testing
