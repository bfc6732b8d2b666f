#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# asks-again.sh [CASE...]: where a history leaves a doubt, the run goes on until it is settled.
# shellcheck disable=SC2317 # check calls them
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
unset ORDEAL_VERBOSE
cd "$work" || exit 99
export ORDEAL_OUTPUT=runs
mkdir s
cp "$ORDEAL_SRCDIR/tests/verdicts/habits.py" s/

# describe WORD LINE WINDOW FAULTS
describe() {
    cat >s/system.yaml <<END
name: s
nodes: 1
ports: [8080]
files: {/data/opt/habits.py: habits.py}
start: exec /usr/bin/python3 -S /data/opt/habits.py {data} $1
$2
protocol:
  name: http
  requests:
    counter: {add: {method: POST, path: '/counters/{key}/{value}'}, read: {path: '/counters/{key}', value: /value}}
END
    printf '%s\n' 'id: s' 'system: ./s' 'provider: local' "window: $3" 'workload: {name: counter, clients: 4, rate: 60}' \
        "nemesis: {start_after: 0s, budget: {nodes_down: all}, faults: [$4]}" >run.yaml
}

# ends STATUS PATTERN COMMAND...
ends() {
    expected=$1 pattern=$2
    shift 2
    "$@" "$ordeal" run run.yaml --seed "$ORDEAL_SEED" >out 2>&1
    status=$?
    cat out
    [ "$status" = "$expected" ] && tr '\n' ' ' <out | tr -s ' ' | grep -q "$pattern"
}

# stalled COMMAND...: the run and its nodes get no CPU for 7 s of the wait for a recovery.
stalled() {
    rm -rf runs
    env -u ORDEAL_IGNORE_STARVATION "$@" &
    run=$!
    until grep -qs 'starting$' runs/current/nodes.log; do
        kill -0 "$run" || break
        sleep 0.1
    done
    sleep 1
    stall_family "$run" 7
    wait "$run"
}

last_kill='{fault: kill, at: 2s, duration: end}'

stall() {
    describe starts-after-stall 'recovery_s: 6' 5s "$last_kill"
    check 'a stall of the host does not count against a recovery' ends 0 passed stalled
    check 'the run asks other lanes to rest' json_is runs/latest/status.json 'j["needs_rest"]'
    describe starts-in-9999 'recovery_s: 6' 5s "$last_kill"
    check 'nor does it excuse a daemon that never recovers' ends 1 'does not serve' stalled
}

relapse() {
    kills='{fault: kill, at: 1s, duration: 200ms}, {fault: kill, at: 10s, duration: 200ms}'
    describe relapses 'recovery_s: 6' 12500ms "$kills"
    check 'a failure that each restart ends is awaited after the last one' ends 1 'violation: availability'
    describe none 'recovery_s: 6' 5s '{fault: kill, at: 2s, duration: 200ms}'
    check 'a run without excuses passes' ends 0 passed
    check 'and does not go on' sh -c '! grep "the load went on" runs/latest/summary.md'
}

slow() {
    describe starts-in-50 '' 5s "$last_kill"
    check 'a slow recovery asks for the key' ends 2 "add 'recovery_s: 45' to system.yaml if .*, or else .*'recovery_s: 135'"
}

never() {
    describe starts-in-9999 '' 5s "$last_kill"
    check 'so does one that outlasts the wait' ends 2 "'recovery_s: 600'.*does not serve after 135 s"
    describe starts-in-50 'recovery_s: 45' 5s "$last_kill"
    check 'with the strict line, a slow one is a violation' ends 1 'does not serve after 45 s'
}

[ $# != 0 ] || set -- stall relapse slow
for name; do "$name"; done
check 'nothing is left' nothing_left
done_testing
