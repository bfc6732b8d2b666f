#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# unset-keys.sh [CASE...]: services that are described with the fewest keys. What Ordeal can measure
# needs no key, and no other unset key decides a verdict.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
unset ORDEAL_VERBOSE
cd "$work" || exit 99
mkdir s
cp "$ORDEAL_SRCDIR/tests/verdicts/habits.py" s/

start='exec /usr/bin/python3 -S /data/opt/habits.py'
counter="counter: {add: {method: POST, path: '/counters/{key}/{value}'}, read: {path: '/counters/{key}', value: /value}}"
slots="slots: {allocate: {method: POST, path: /slots, value: /value, refused: [409]}, free: {method: DELETE, path: '/slots/{value}'}}"
jobs="jobs: {submit: {method: PUT, path: '/jobs/{job}'}, state: {path: '/jobs/{job}', value: /value}}"
seats="reservations: {reserve: {method: POST, path: '/seats/{resource}/{holder}', refused: [409]},
    release: {method: DELETE, path: '/seats/{resource}/{holder}'}, read: {path: '/seats/{resource}', value: /value}}"
locks="lock: {acquire: {method: POST, path: '/seats/{lock}/{owner}/{ttl_ms}', refused: [409]},
    release: {method: DELETE, path: '/seats/{lock}/{owner}'}}"
kill='{fault: kill, target: n1, at: 2s, duration: 600ms}'

# describe REQUESTS LINE...
describe() {
    workload=${1%%:*} requests=$1
    shift
    printf '%s\n' 'name: s' 'files: {/data/opt/habits.py: habits.py}' 'recovery_s: 3' "$@" \
        'protocol:' '  name: http' "  requests: {$requests}" >s/system.yaml
}

# alone WORD REQUESTS LINE...
alone() {
    word=$1
    shift
    describe "$@" 'nodes: 1' 'ports: [8080]' "start: $start {data} $word"
}

# ends STATUS PATTERN [FAULT]: a run of 5 s, or of $window.
ends() {
    printf '%s\n' 'id: s' 'system: ./s' 'provider: local' "window: ${window:-5s}" \
        "workload: {name: $workload, clients: 4, rate: 60}" \
        "${3:+nemesis: {start_after: 0s, budget: {nodes_down: all\}, faults: [$3]\}}" >run.yaml
    "$ordeal" run run.yaml --seed "$ORDEAL_SEED" >out 2>&1
    status=$?
    cat out
    [ "$status" = "$1" ] && tr '\n' ' ' <out | tr -s ' ' | grep -q "$2"
}

retries() {
    alone none "$counter"
    echo "  headers: {Idempotency-Key: '{operation}'}" >>s/system.yaml
    check 'an Idempotency-Key that the server ignores' ends 1 'duplicate execution'
    sed -i s/Idempotency-Key/X-Request-Id/ s/system.yaml
    check 'the id of a request promises nothing' ends 0 passed
}

dead_letters() {
    error='{fault: downstream-error, status: 503, at: 1s, duration: 500ms, rate: 1}'
    provider="env: {PROVIDER: '{downstream.address}:{downstream.port}'}"
    alone none "$jobs" "$provider" 'downstream: {lease: 1s}'
    check 'jobs that are given up ask for the key' \
        ends 2 "add 'dead_letters: false' to 'downstream' if .*, or else 'dead_letters: true'" "$error"
    check_status "'system test' passes without it" 0 "$ordeal" system test ./s
    check 'and names it' grep -x '    dead_letters: false  *# no job is ever given up' out
    check 'but no key that does not matter' sh -c '! grep -E "resume:|tokens:|exits:|failover:" out'
    alone none "$jobs" "$provider" 'downstream: {lease: 1s, dead_letters: false, resume: 0s}'
    check 'with the strict line they are lost' ends 1 'violation: lost_job' "$error"
}

pools() {
    alone none "$slots"
    check 'a pool that never runs out has no leak' ends 0 'held.*no pool leak' "$kill"
    alone never-frees "$slots"
    check 'one that frees nothing after a restart has' ends 1 'pool leak' "$kill"
    alone loses-slots "$slots"
    check 'slots that never return ask for the size' ends 2 "add 'pool_size: 300'" "$kill"
    alone shaky "$slots"
    check 'indeterminate allocations are no leak' ends 0 'held.*no pool leak'
    alone often-shaky "$slots"
    check 'nor are more of them than the slots in use' ends 0 'held.*no pool leak'
    alone shaky-leak "$slots"
    check 'and they hide no slow one' ends 2 "add 'pool_size: 300'"
}

small_pools() {
    pause='{fault: pause, target: n1, at: 4s, duration: 4500ms}' window=11s
    alone small "$slots"
    check 'a small pool passes with many indeterminate operations' ends 0 'held.*no pool leak' "$pause"
    alone small-leak "$slots"
    check 'they excuse no earlier leak' ends 2 'was never granted again' "$pause"
    window=
}

locks() {
    window=9s
    alone locks "$locks"
    check 'a lock lasts for its TTL' ends 0 'held.*mutual exclusion'
    alone short-locks "$locks"
    check 'one that lasts for a third of it does not pass' ends 1 'violation'
    alone short-ttl "$(echo "$locks" | sed 's|/{ttl_ms}||')"
    check 'one whose request has no TTL asks for it' ends 2 "add 'ttl_ms: 4000' to the 'params' of the workload 'lock'"
    window=
}

holds() {
    window=8s
    alone fixed-ttl "$seats"
    check 'a fixed TTL passes' ends 0 passed
    check 'and is measured' grep 'expired after [01]\.[0-9] s' runs/latest/summary.md
    alone short-ttl "$seats"
    check 'a very short one asks for the key' ends 2 "add 'ttl_ms: 0' to the 'params' of the workload 'reservations'"
    alone forgets-holds "$seats"
    check 'holds that a restart loses have none' ends 1 'violation: double_allocation' "$kill"
    window=
}

exits() {
    set -- "$counter" 'roles:' "  store: {start: '$start {data} none', ports: [8080], clients: false}" \
        "  api: {start: '$start {store.address} front', ports: [8080], after: [store]}"
    describe "$@"
    check 'an exit while the store is down asks for the key' \
        ends 2 "add 'exits: \[\]' to system.yaml if .*, or else 'exits: \[1\]'" "$kill"
    describe "$@" 'exits: []'
    check 'with the strict line it is a crash' ends 1 'violation: unexpected_exit' "$kill"
}

supervised() {
    set -- "$counter" 'nodes: 1' 'ports: [8080]'
    loop="start: while :; do ${start#exec } {data}"
    describe "$@" "$loop quits; done"
    check 'an exit below a supervisor asks for the key' \
        ends 2 "add 'exits: \[\]' to system.yaml if .*, or else 'exits: \[3\]'"
    describe "$@" "$loop quits; done" 'exits: []'
    check 'with the strict line it is a crash' ends 1 '(python3) ended, exit status 3'
    describe "$@" "$loop quits; done" 'exits: [3]'
    check 'with the other one it passes' ends 0 passed
    describe "$@" "$loop is-killed; done"
    check 'a SIGKILL below a supervisor is no pass' ends 2 'signal 9 .* no fault ended it'
    describe "$@" "start: ${start#exec } {data} quits; $start {data} none"
    check 'nor is an exit before a fallback' ends 2 "or else 'exits: \[3\]'"
    describe "$@" "start: timeout 1 ${start#exec } {data} none; $start {data} none"
    check "a temporary server's SIGTERM is part of the start" ends 0 passed "$kill"
    describe "$@" 'exits: []' \
        "start: (while :; do timeout 1 python3 -c 'import time; time.sleep(9)'; done) & ${start#exec } {data} none"
    check "the failed commands of a script are no crash" ends 0 passed "$kill"
}

advice() {
    check_status "'system new' writes an example" 0 "$ordeal" system new shop --example jobs
    check 'and names only the keys that it leaves unset' [ "$(grep '#' out | cut -d: -f1)" = '  exits' ]
}

[ $# != 0 ] || set -- retries dead_letters pools small_pools locks holds exits supervised advice
for name; do "$name"; done
check 'nothing is left' nothing_left
done_testing
