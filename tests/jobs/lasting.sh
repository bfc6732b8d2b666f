#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# lasting.sh [CASE...]: what outlasts the excuse of the last fault is a violation, and no stall of the host has the last word.
# shellcheck disable=SC2317 # check calls them
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

mkdir queue
cp "$ORDEAL_SRCDIR/tests/jobs/lasting.py" queue/

# describe BUG FAULTS [LINE]
describe() {
    cat >queue/system.yaml <<END
name: queue
nodes: 1
files: {/data/opt/lasting.py: lasting.py}
start: exec /usr/bin/python3 /data/opt/lasting.py {data}
ports: [8080]
env: {PROVIDER: '{downstream.url}', BUG: $1}
downstream: {lease: 3s, lane: /account, exclusive: true, dead_letters: false, prefetch: false,
             repeats_after: [crash, pause, lost_response, slow_call]}
${3-}
protocol:
  name: http
  requests:
    jobs:
      submit: {method: PUT, path: '/{job}', json: {account: '{lane}'}}
      state: {path: '/{job}', value: /state, absent: [404]}
END
    printf '%s\n' 'id: s' 'system: ./queue' 'provider: local' 'window: 12s' 'workload: {name: jobs}' \
        "${2:+"nemesis: {budget: {nodes_down: all}, start_after: 0s, faults: [$2]}"}" >run.yaml
}

run() {
    "${ordeal:?}" run run.yaml --seed "$ORDEAL_SEED"
}

# stalled TIMES: so often during the load, the run and its nodes get no CPU for 3 s.
stalled() {
    rm -rf runs
    env -u ORDEAL_IGNORE_STARVATION "$ordeal" run run.yaml --seed "$ORDEAL_SEED" &
    driver=$!
    until grep -qs '"load"' runs/current/status.json; do
        kill -0 "$driver" || break
        sleep 0.1
    done
    sleep 3
    for _ in $(seq "$1"); do
        grep -qs '"load"' runs/current/status.json || break
        stall_family "$driver" 3
        sleep 2
    done
    wait "$driver"
}

overlap() {
    describe overlap '{fault: kill, at: 4s, duration: 200ms}'
    check_status 'a queue whose lanes overlap after a restart fails' 1 run
    check 'in the load after the window' grep 'the load went on' runs/latest/summary.md
    describe none '{fault: kill, at: 4s, duration: 200ms}'
    check_status 'its correct twin passes' 0 run
}

hang() {
    describe hang '{fault: kill, at: 1s, duration: 200ms}, {fault: kill, at: 10s, duration: 200ms}' 'recovery_s: 8'
    check_status 'workers that hang soon after each restart fail' 1 run
}

stalls() {
    describe none ''
    check_status 'a repeat that one stall of the host explains passes' 0 stalled 1
    check 'after a calm' grep 'the load went on' runs/latest/summary.md
    check_status 'with a stall in each calm, the run is infra' 3 stalled 100
    check 'and has asked other lanes to rest' json_is runs/latest/status.json 'j["needs_rest"]'
}

[ $# != 0 ] || set -- overlap hang
for name; do "$name"; done
check 'nothing is left' nothing_left
done_testing
