#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# responses.sh [CASE...]: what runs and 'system test' make of refusals, lagging reads and digests.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
cd "$work" || exit 99
mkdir s
cp "$ORDEAL_SRCDIR/tests/verdicts/habits.py" "$ORDEAL_SRCDIR/tests/verdicts/try-lock.py" s/
start='exec /usr/bin/python3 -S /data/opt/habits.py {data}'

describe() {
    printf '%s\n' 'name: s' 'files: {/data/opt/habits.py: habits.py}' 'ports: [8080]' "$@" >s/system.yaml
}

runs() {
    check_status "$1" "$2" "$ordeal" run ./s --provider local --nemesis none --time "$3"
}

locks() {
    set -- 'nodes: 1' "start: $start locks" 'capabilities: [lock]' 'workloads: {lock: {params: {work_ms: 50}}}'
    describe "$@" 'client: /usr/bin/python3 -S try-lock.py refused'
    check_status "'system test' accepts a refusal of 'acquire'" 0 "$ordeal" system test ./s
    runs 'which is no grant' 0 4s
    describe "$@" 'client: /usr/bin/python3 -S try-lock.py busy'
    check_status "'system test' does not accept another code" 3 "$ordeal" system test ./s
    check 'and names it' grep -q "has no code 'busy'" out
}

eventual() {
    describe 'nodes: 1' "start: $start none" 'promises: [eventual]' 'protocol:' '  name: http' \
        "  requests: {set: {add: {method: POST, path: '/tags/{key}/{value}'}, read: {path: '/tags/{key}', value: /value}}}"
    runs 'an eventually consistent set passes' 0 3s
    check 'without a warning' [ "$(cat out err runs/latest/summary.md | grep -c 'the server is wrong')" = 0 ]
}

digests() {
    describe 'roles:' "  api: {start: '$start one', group: g, clients: true}" \
        "  copy: {start: '$start another', group: g}" 'protocol:' '  name: http' \
        '  status: {path: /status, primary: /value/primary, commit: /value/commit, digest: /value/digest}' \
        "  requests: {counter: {add: {method: POST, path: '/counters/{key}/{value}'}, read: {path: '/counters/{key}', value: /value}}}"
    runs 'a replica without clients is asked for its digest' 1 3s
    check 'which differs' grep -q 'violation: replica_divergence' out
}

[ $# != 0 ] || set -- locks eventual digests
for name; do "$name"; done
check 'nothing is left' nothing_left
done_testing
