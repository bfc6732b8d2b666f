#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Ordeal as the operator of a system without elections. The nightly adds gates, file
# triggers, a state sweep, and the manual's Redis.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

begin() {
    mkdir "$1"
    cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/faults/standby" "$1/kv"
    spawn run_case "$1"
}
plant() {
    sed -i "s/bug: \[none\]/bug: [$1]/" kv/system.yaml
}
# faults FAULT...: a run that ends when the one with the label 'last' is healed.
faults() {
    printf '%s\n' 'id: case' 'system: ./kv' 'provider: local' 'window: 90s' \
        'workload: {name: register, clients: 2, rate: 30, cold_keys: 4}' 'nemesis:' \
        '  start_after: 0s' '  max_concurrent: 3' '  budget: {nodes_down: all}' '  faults:' >case.yaml
    printf '    - %s\n' "$@" '{fault: end-window, on: {fault: last, step: proved_healed}}' >>case.yaml
    seeded run run case.yaml
}
# acted CASE ACTIONS: the operator's notes are these, as 'fence n1, promote n2'.
acted() {
    "${ordeal:?}" history convert "$1/runs/latest/history.ordeal" >"$1/history.jsonl" &&
        python3 -c 'import json, sys
notes = [e for e in map(json.loads, open(sys.argv[1])) if e.get("f") == "operator" and "node" in e]
print(found := ", ".join(e["fields"]["action"] + " " + e["node"] for e in notes))
sys.exit(found != sys.argv[2])' "$1/history.jsonl" "$2"
}
says() {
    grep -E "$2" "$1.out" "$1.err" && return 0
    tail -n 20 "$1.out" "$1.err"
    return 1
}
lacks() {
    grep -r "$@"
    [ $? = 1 ]
}
served='until: [{status: primary, node: others}, {event: ok, nth: 20}]'

# n2 is next in turn, but has missed writes.
behind() {
    faults '{fault: kill, label: away, target: n2, at: 1s, until: {fault: last, step: proved}}' \
        "{fault: kill, label: last, target: n1, on: [{fault: away}, {event: ok, nth: 30}], $served}"
}
isolated() {
    faults "{fault: partition, label: last, shape: isolate, target: primary, at: 1s, $served}"
}
asynchronous() {
    plant async
    isolated
}
fragile() {
    plant no-recovery
    faults '{fault: kill, label: last, target: n3, at: 1s, duration: 100ms}'
}
typo() {
    sed -i 's/rejoin: rm/rejoin: mr/' kv/system.yaml
    step test system test ./kv
    sed -i 's/rejoin: .*/rejoin: "true"/' kv/system.yaml
    step idle system test ./kv
    set_key status false
    step status system test ./kv
}
for case in behind isolated asynchronous fragile typo; do begin $case; done
wait
check 'a correct system survives a failover' exits behind/run 0
check 'to its best standby' acted behind 'fence n1, promote n3, rejoin n2, rejoin n1'
check 'an isolated primary is fenced' exits isolated/run 0
check "the operator's kills are no suspects" lacks 'unexplained exit' isolated/runs/latest/summary.md
check 'asynchronous replication loses writes' says asynchronous/run 'violation: not linearizable'
check 'a repair is a finding' says fragile/run 'violation: replica_repair: n3 .* cannot resume'
check "'system test' names a wrong command" says typo/test "'rejoin' ended with 127 on n.*mr: not found"
check 'one without effect' says typo/idle 'n1 started as a second primary'
check 'and a missing status' says typo/status "'failover' needs 'status: true'"

# repair_is VERDICT FAULT [EDIT]: of that history, with another fault and an edit by sed.
repair_is() {
    "$ordeal" history convert fragile/runs/latest/history.ordeal |
        sed "/ordeal-history-seal/d; s/\"f\":\"kill\"/\"f\":\"$2\"/; ${3-}" >edited.jsonl
    "$ordeal" check --format json edited.jsonl >result.json
    json_is result.json "[c['verdict'] for c in j['checkers'] if c['checker'] == 'replica_repair'] == ['$1']"
}
check 'a power cut excuses no repair' repair_is invalid power-cut
check 'damaged files do' repair_is valid file-flip
check 'but only until they are replaced' repair_is invalid file-flip '/"rejoin"/{p; s//"repair"/}'

correct() {
    seeded gate gate ./kv ci --lanes 1
}
twin() {
    plant async
    seeded gate gate ./kv ci --lanes 1 --only '*-partition'
}
fallback() {
    plant semi-sync
    seeded gate gate ./kv ci --lanes 1 --only '*-stale-standby'
}
misspelt() {
    sed -i 's/promote: rm/promote: mr/' kv/system.yaml
    set_key recovery_s 10
    seeded gate gate ./kv ci --lanes 1
}
wiped() {
    faults '{fault: file-truncate, label: last, target: primary, at: 1s, duration: 1s}'
}
# Only 'rejoin' removes a log, so the trigger must not fire.
copies() {
    faults "{fault: power-cut, label: last, target: primary, at: 1s, $served}" \
        '{fault: kill, target: event, optional: true, on: {file: log, operation: unlink}}'
}
states() {
    seeded run run ./kv --nemesis kill:target=primary --time 20s --record-disks
    step sweep crash-states runs/latest --moments 2 --states 2
    step late crash-states runs/latest --at 10m
}
slow() {
    sed -i 's/rejoin: rm/rejoin: sleep 14; rm/' kv/system.yaml
    printf '%s\n' 'id: case' 'system: ./kv' 'provider: local' 'window: 16s' 'await_restarts: true' \
        'workload: {name: register, clients: 2, rate: 30}' 'nemesis:' '  faults:' \
        '    - {fault: partition, shape: isolate, target: primary, at: 2s, duration: 4s}' \
        '    - {fault: kill, target: primary, at: 9s, duration: 100ms}' >case.yaml
    seeded run run case.yaml
}
redis() {
    sed -n '/^name: cache/,/^  position:/p' "$ORDEAL_SRCDIR/docs/SYSTEM.md" >kv/system.yaml
    cp "$(command -v redis-check-rdb)" kv/redis-server # the same program
    set_key binary redis-server
    set_key packages '[redis-tools]'
    isolated
}
if [ -n "${ORDEAL_NIGHTLY-}" ] && have "gates and power cuts" fuse; then
    for case in correct twin fallback misspelt wiped copies states slow redis; do begin $case; done
    wait
    check 'the gate passes' exits correct/gate 0
    check 'but not with asynchronous replication' exits twin/gate 1
    check 'nor with a fallback to it' exits fallback/gate 1
    check 'its calibration names a wrong command' says misspelt/gate "calibration: .*'promote' ended with 127"
    check 'a primary without data is replaced' exits wiped/run 0
    check 'so is one without power' exits copies/run 0
    check "the operator's file operations fire no trigger" lacks '"kill".*"triggered"' copies/runs/latest/faults.jsonl
    check 'and are no crash points' lacks unlink copies/runs/latest/nodes --include=file-operations.json
    check 'the next fault waits for a slow rejoin' exits slow/run 0
    check 'a state sweep passes' exits states/sweep 0
    check 'and ends at the first failover' says states/late "before the operator's first"
    check "the manual's Redis loses writes" says redis/run 'violation: not linearizable'
fi
check 'nothing is left' nothing_left
done_testing
