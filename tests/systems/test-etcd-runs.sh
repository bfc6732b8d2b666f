#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A system that others wrote, in local nodes: its transactions, watches and
# fenced locks hold under faults, and its bare lock has two holders.  Half a
# minute.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need etcd
need_local_nodes

# Any other file is another version to the harness.
cat >"$work/two.yaml" <<END
name: etcd
other_binary: $(command -v etcd)
END
check_status 'an upgrade without another program is refused' 64 \
    "$ordeal" run register-upgrade --provider local
"$ordeal" run register-upgrade --system "$work/two.yaml" --provider local \
    --window 14s --quiet >"$work/upgrade" 2>&1 &
"$ordeal" gate "$ORDEAL_SRCDIR/tests/systems/etcd-runs.yaml" \
    --provider local --lanes "$ORDEAL_CASES" --quiet --format json \
    >"$work/gate.json" 2>"$work/gate.err"
json "$work/gate.json" '"\n".join("%s %s %s" % (r["scenario"],
    a["status"], a["reasons"]) for r in j["rows"]
    for a in r["attempts"][-1:] or [{"status": r["state"], "reasons": r["blocked"]}])' \
    >"$work/rows"

passed() {
    [ "$1" = passed ] && return 0
    echo "$*"
    return 1
}

check 'the whole suite ran' [ "$(wc -l <"$work/rows")" = 8 ]
while read -r scenario status why; do
    case $scenario in *power-cut) have "$scenario" fuse || continue ;; esac
    check "$scenario is as it should be" passed "$status" "$why"
done <"$work/rows"
wait $!
upgraded=$?
check 'a member is upgraded and goes back' \
    sh -c "grep -q 'upgrade .*: confirmed' '$work/upgrade' && [ $upgraded = 0 ] || ! cat '$work/upgrade'"

# watches WEIGHTS NEMESIS PATTERN: a run passes, and its history has the pattern.
watches() {
    cat >"$work/watches.yaml" <<END
id: watches
system: {name: etcd, arguments: [--heartbeat-interval, "20", --election-timeout, "200"]}
nodes: 1
workload: {name: watch, rate: 100, keys: 2, key_writes: 32,
           weights: {write: 50, watch: 15, future: 15, $1}}
window: 3s
evidence: {operations: 50}
$2
END
    (cd "$work" && "$ordeal" run watches.yaml --provider local --output watches &&
        "$ordeal" history cat watches/latest >watches.txt &&
        grep -q 'ahead=' watches.txt && grep -q "$3" watches.txt)
}
# Apart, because etcd 3.4.23 drops a delete at the compacted revision.
check 'watchers see deletes' watches 'delete: 20' '' ' ok  *watch .*,-[0-9]'
check 'watches go on after compactions' watches 'delete: 0' 'nemesis:
  start_after: 0s
  optional: true
  faults: [{fault: action, name: compact, target: one, duration: 1ms,
            on: {event: ok, function: write, every: 16, limit: 8}}]' ' action .*stage=healed'

# The recording of a large disk delays the file system, so the node mounts it first.
reads_no_log() {
    (cd "$work" && "$ordeal" run etcd --provider local --nemesis power-cut --time 10s \
        --rate 50 --record-disks --output cut && "$ordeal" history cat cut/latest >cut.txt &&
        ! grep spared cut.txt)
}
if have 'a recorded power cut' fuse; then
    check 'after a recorded power cut, Ordeal is not taken for the daemon' reads_no_log
fi
done_testing
