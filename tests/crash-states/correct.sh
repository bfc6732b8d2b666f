#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# correct.sh SYSTEM: a state sweep finds nothing in $ORDEAL_TRIALS (40) crash states of a correct
# system: sqlite-wal, sqlite-delete, lmdb, postgresql or raft.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
here=$ORDEAL_SRCDIR/tests/crash-states states=${ORDEAL_TRIALS:-40}
need_local_nodes
need fuse
cd "${work:?}" || exit 99

mkdir system
case ${1:?} in
raft) cp "$here/../raft/"*.py "$here/../raft/bug" "$here/../raft/system.yaml" system ;;
postgresql)
    need package:postgresql
    cp "$here/postgresql.yaml" system/system.yaml
    ;;
*)
    [ "$1" != lmdb ] || need package:python3-lmdb
    cp "$here/embedded.py" "$here/../raft/client.py" system
    cat >system/system.yaml <<END
name: $1
client: python3 -S client.py
capabilities: [register]
files: {/data/opt/embedded.py: embedded.py}
ports: [7000]
nodes: 1
start: exec /usr/bin/python3 /data/opt/embedded.py $1 {data}
END
    ;;
esac
cat >recorded.yaml <<'END'
id: recorded
system: ./system
workload: {name: register, clients: 4, rate: 100, weights: {read: 10, write: 80, cas: 10}}
window: 12s
nemesis:
  start_after: 0s
  optional: true
  budget: {nodes_down: all}
  faults:
    - {fault: kill, target: n1, at: 2s, duration: 2s}
    - {fault: power-cut, target: n1, policy: tear, at: 7s, duration: 100ms}
END

# shellcheck disable=SC2317 # check calls it
sweep() { "$ordeal" crash-states --sweep --states "$states" --format json >states.jsonl; }
check "$1 is recorded" "$ordeal" run ./recorded.yaml --record-disks --quiet --seed "$ORDEAL_SEED"
check 'no state fails' sweep
check "$states states were tried" [ "$(wc -l <states.jsonl)" -eq "$states" ]
check 'at most one in 20 is undecided' [ "$((20 * $(grep -c '"undecided"' states.jsonl)))" -le "$states" ]
note "$(grep -o '"result": *"[^"]*"' states.jsonl | sort | uniq -c)" "$(grep -m 3 '"why"' states.jsonl)"
check 'nothing is left' nothing_left
done_testing
