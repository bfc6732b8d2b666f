#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Knobs reach the daemon's command line, and actions run like faults.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
cd "$work" || exit 99

"$ordeal" system new kv >out
sed -i 's|- exec python3|- echo size={size} mode={mode}; exec python3|' kv/system.yaml
cat >>kv/system.yaml <<'END'
knobs: {size: [100, 10], mode: [fast, safe]}
actions:
  mark: echo marked {node} at {size} >>/data/log/marks.log
  refuse: {run: echo not now >&2; false, timeout: 5s}
END

# scenario SYSTEM ACTION...: writes s.yaml, in which each action runs once on n2.
scenario() {
    printf 'id: s\nprovider: local\nsystem: %s\nworkload: {name: register, rate: 20}\nwindow: 4s\n' "$1"
    printf 'nemesis:\n  faults:\n'
    at=100
    shift
    for action; do
        printf '    - {fault: action, name: %s, target: n2, at: %dms, duration: 50ms}\n' "$action" $at
        at=$((at + 600))
    done
} >s.yaml
refused() { ! "$ordeal" run ./s.yaml >said 2>&1 && grep -F -- "$1" said; }
effects() { json_is runs/latest/manifest.json "[f.get('effect') == 'confirmed' for f in j['faults']] == $1"; }

scenario '{name: ./kv, knobs: {size: 10}}' mark refuse
"$ordeal" run ./s.yaml >said 2>&1
check 'a knob has the chosen value, the others their first' grep 'size=10 mode=fast' runs/latest/nodes/n1/kv.log
check 'nodes.log calls that log by the same name' grep ' n1  *kv.log .*size=10' runs/latest/nodes.log
check 'an action runs on its target' grep -x 'marked n2 at 10' runs/latest/nodes/n2/marks.log
check 'only an action that succeeds is confirmed' effects '[True, False]'
check 'the failure is quoted' grep 'not now' runs/latest/faults.jsonl

# started_with SYSTEM TEXT: so the daemon starts if SYSTEM replaces the scenario's.
started_with() { "$ordeal" run ./s.yaml --system "$1" --time 1s >said 2>&1; grep "$2" runs/latest/nodes/n1/kv.log; }
scenario '{name: /elsewhere/kv, knobs: {size: 10, mode: safe, gone: 1}}' mark
check "--system keeps the scenario's knobs" started_with ./kv 'size=10 mode=safe'
check 'and warns of one that the system lacks' grep "drops the scenario's knob 'gone'" said
echo '{name: ./kv, knobs: {size: 7}}' >fixed.yaml
check 'but not one that its file fixes' started_with ./fixed.yaml 'size=7 mode=safe'
echo '{name: ./kv, fatal: [mode=safe]}' >fails.yaml
check_status 'a run fails with one value of a knob' 1 "$ordeal" run ./s.yaml --system ./fails.yaml --time 1s
"$ordeal" shrink runs/latest --system ./fails.yaml --budget 1s >said 2>&1
check 'its shrink keeps that value' json_is runs/shrinks/*-*/shrink.json \
    'j["scenario"]["system"]["knobs"] == {"size": 10, "mode": "safe"}'

scenario ./kv compact
check 'an unknown action is refused' refused 'there are: mark, refuse'
scenario zookeeper compact
check 'so is a system without actions' refused "needs 'actions'"
scenario '{name: ./kv, knobs: {node: 1}}' mark
check 'a knob cannot hide a built-in name' refused '{node} has a meaning already'
scenario '{name: ./kv, knobs: {size: [[1]]}}' mark
check 'values are numbers or strings' refused "knob 'size'"
scenario '{name: etcd, knobs: {snapshots: 1}}' compact
check 'a built-in system has its own knobs only' refused "no knob 'snapshots'"

if have "etcd's knobs and actions" etcd; then
    scenario '{name: etcd, knobs: {snapshot-count: 10}}' compact defragment
    echo '    - {fault: action, name: move-leader, target: primary, at: 1500ms, duration: 50ms}' >>s.yaml
    check 'etcd passes under maintenance' "$ordeal" run ./s.yaml
    check 'its actions succeed' effects '[True] * 3'
    check 'and it takes snapshots' grep -q 'saved snapshot' runs/latest/nodes/n1/etcd.log
    scenario '{name: etcd, knobs: {election-timeout: 500}, arguments: [--heartbeat-interval, "200"]}' compact
    check "a short election timeout yields to the user's heartbeat" "$ordeal" run ./s.yaml
fi
done_testing
