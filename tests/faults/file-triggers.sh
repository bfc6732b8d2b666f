#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Faults at file operations, on the Raft server of tests/raft.  With
# ORDEAL_NIGHTLY, its storage bugs must be found as well.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
work=${work:?}
bundle=$ORDEAL_OUTPUT/latest
scenarios=$ORDEAL_SRCDIR/tests/raft/scenarios

need local-nodes fuse package:python3
cp -R "$ORDEAL_SRCDIR/tests/raft" "$work/raft"
chmod -R u+w "$work/raft"

# raft BUG SCENARIO [OPTION...]
raft() {
    echo "$1" >"$work/raft/bug"
    shift
    "$ordeal" run --system "$work/raft" --quiet "$@"
}

# scenario FAULT...: writes $work/s.yaml.
scenario() {
    printf '%s\n' 'id: files' 'provider: local' 'window: 6s' \
        'workload: {name: register, clients: 3, rate: 60}' 'nemesis:' \
        '  start_after: 0s' '  max_concurrent: 3' "  budget: {nodes_down: ${down-minority}}" \
        '  faults:' >"$work/s.yaml"
    printf '    - {target: event, duration: 50ms, %s}\n' "$@" >>"$work/s.yaml"
}

refused() {
    why=$1
    scenario "$2"
    shift 2
    ! "$ordeal" plan "$work/s.yaml" --system "$work/raft" "$@" >"$work/plan" 2>&1 &&
        grep -F -e "$why" "$work/plan"
}

recorded() {
    grep -F "$1" "$bundle/faults.jsonl"
}

check 'an unknown operation' refused rename 'fault: kill, on: {file: a, operation: mv}'
check 'a path outside /data' refused /data 'fault: kill, on: {file: /tmp/a}'
check 'an error that no kernel gives' refused 'never fails with ENOSPC' \
    'fault: io-error, error: ENOSPC, operation: unlink, on: {file: a}'
check 'machines' refused 'local nodes' 'fault: kill, on: {file: a}' --provider libvirt

# The first setup on n3 is still running when the power fails.
echo 'setup: "[ {node} != n3 ] || [ -e /data/log/once ] || { : >/data/log/once; sleep 60; }; echo set up {node} >/data/log/setup.log"' \
    >>"$work/raft/system.yaml"
sed -i 's/={snapshot_every}/=10/' "$work/raft/system.yaml"
down=all
scenario \
    'fault: power-cut, on: {file: log.new, operation: rename, node: n3, during: first-start}' \
    'fault: io-error, on: {file: raft/log, operation: fsync, node: n1, nth: 3}' \
    'fault: kill, on: {file: raft, operation: fsync, node: n1, during: restart}' \
    'fault: io-delay, on: {log: "taking snapshot", node: n2}'
check 'a correct server survives faults in its first start, its calls and its recovery' \
    raft none "$work/s.yaml"
check 'all are confirmed' json_is "$bundle/manifest.json" \
    '[f["effect"] for f in j["faults"]] == 4 * ["confirmed"]'
check 'the cut has a list' grep disk_model=ext4 "$bundle/nodes/n3/cut-1.txt"
check 'the interrupted setup ran again' grep 'set up n3' "$bundle/nodes.log"
check 'the held call failed' recorded '"calls":1,"last":"fsync db/raft/log"'
check 'a log line was held' recorded '"last":"write log/daemon.log"'
check 'the server saw the error' grep 'Input/output error' "$bundle/nodes.log"
check 'the catalogue counts the starts' json_is "$bundle/nodes/n1/file-operations.json" \
    '[(c["first_start"], c["restart"] >= 2) for c in j
      if (c["operation"], c["file"]) == ("rename", "db/raft/log.new")] == [(1, True)]'
cp "$ORDEAL_SRCDIR/tests/raft/system.yaml" "$work/raft"

# The report says where a fault hit, and what it cost.
scenario 'fault: power-cut, policy: drop, on: {file: raft/log, operation: fsync, node: n1, nth: 5}'
check_status 'a replica that diverges is found' 1 raft diverge "$work/s.yaml"
sed -n '/id="near"/,/<.dd>/p' "$bundle/report.html" >"$work/near"
check 'the first screen has the crash point' grep 'triggered by .*fsync db/raft/log' "$work/near"
check 'and the lost write' grep 'n1 lost an unflushed write of db/raft/log' "$work/near"

[ -n "${ORDEAL_NIGHTLY-}" ] || done_testing

for bug in torn-tail compact-first; do
    echo $bug >"$work/raft/bug"
    check_rate "$bug is found" 90 run_shows '^violation' 'unexpected_exit|fatal_log|availability' \
        "$scenarios/$bug.yaml" --system "$work/raft"
    check "its scenario passes on a correct server" raft none "$scenarios/$bug.yaml"
done

check_status 'a missing directory fsync shows under POSIX' 1 \
    raft no-dir-fsync "$scenarios/no-dir-fsync.yaml"
check 'the summary names the model' grep 'disk model posix' "$bundle/summary.md"
check 'a correct server passes there' raft none "$scenarios/no-dir-fsync.yaml"
sed '/^disk_model:/d' "$scenarios/no-dir-fsync.yaml" >"$work/s.yaml"
check 'and the bug does not show under ext4' raft no-dir-fsync "$work/s.yaml" --record-disks
check_status 'unless crash-states tries that run under POSIX' 1 \
    "$ordeal" crash-states "$bundle" --disk-model posix -n 1
check_status "or the run has '--disk-model posix'" 1 \
    raft no-dir-fsync "$work/s.yaml" --disk-model posix --record-disks
check 'which its repro.sh has too' grep -e "'--disk-model'" "$bundle/repro.sh"
check_status 'and crash-states takes from it' 1 "$ordeal" crash-states "$bundle" -n 1

# This server refuses a directory that has files but no log.
sed -i 's/os.makedirs(directory, exist_ok=True)/&; assert os.path.exists(directory + "\/log") or not os.listdir(directory)/' \
    "$work/raft/server.py"
down=minority
scenario 'fault: kill, on: {file: log.new, operation: rename, during: first-start}'
check_status 'a server that cannot repeat its first start' 1 raft none "$work/s.yaml"
check 'nothing is left' nothing_left
done_testing
