#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A signal ends each wait, heals what can be healed, and leaves the rest in the journal.
# The cases run in parallel, each in its own directory.  The points come last.
#
# A wait that ignores the signal lasts ten minutes, and so runs into the test's timeout.
# Those for a greeting, a stop and members cannot be so long: only their results are checked.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
work=${work:?} ordeal=${ordeal:?}
need_local_nodes
cd "$work" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the parts of a case ----

# hang: prints a command for a node that marks this case, and never ends.
hang() {
    echo "touch /data/log/${PWD##*/}.hangs; sleep 600"
}
# client_hangs CONDITION: the client program marks this case, and never responds.
client_hangs() {
    sed -i "s/^def attempt.*/&\\n    if $1:\\
        open('${PWD##*/}.hangs', 'w').close()\\
        __import__('time').sleep(600)/" kv/client.py
}
# scenario WINDOW FAULT...: writes run.yaml. An attempt may take ten minutes.
scenario() {
    printf '%s\n' 'id: own' 'system: ./kv' "window: $1" \
        'workload: {name: register, rate: 20, clients: 1, attempt_timeout_ms: 600000}' \
        'nemesis:' '  start_after: 0s' '  max_concurrent: 2' '  budget: {nodes_down: all}' \
        '  share_nodes: [[action, pause]]' '  faults:' >run.yaml
    shift
    printf '    - {%s}\n' "$@" >>run.yaml
}
# interrupt ARGUMENT...: sends SIGTERM to Ordeal once the case is marked, and keeps the seconds
# that it took from there.
interrupt() {
    "$ordeal" "$@" >run.out 2>run.err &
    until find "$work" -name "${PWD##*/}.hangs" 2>/dev/null | grep -q . || ! kill -0 $!; do
        sleep 0.5
    done
    began=$(date +%s)
    kill $! || return
    wait $!
    echo $? >run.status
    echo $(($(date +%s) - began)) >seconds
}
three_nodes() {
    rm -r kv
    "$ordeal" system new kv
    sed -i 's/python3 \([/c]\)/python3 -S \1/' kv/system.yaml
}
# pending CASE COUNT: the journal has faults, and so many of them are not healed.
pending() {
    journal=$1/runs/latest/undo.journal
    cat "$journal" && begun=$(grep -c '"begin"' "$journal") &&
        [ $((begun - $(grep -c '"done"' "$journal"))) = "$2" ]
}

# ---- the cases ----

setup() {
    set_key setup "$(hang)"
    interrupt run ./kv --nemesis none
}
greeting() {
    set_key client 'touch greeting.hangs; sleep 600'
    set_key status true
    interrupt run ./kv --nemesis none
}
client() {
    client_hangs "asked['id'] > 90"
    scenario 60s 'fault: "null", at: 1s, duration: 50s'
    interrupt run run.yaml
}
action() {
    set_key actions "{compact: {run: '$(hang)', timeout: 600s}}"
    scenario 60s 'fault: pause, at: 0s, duration: end' 'fault: action, name: compact, at: 1s'
    sed -i 's/, attempt_timeout_ms: 600000//' run.yaml
    interrupt run run.yaml
}
list() {
    three_nodes
    set_key members "{list: '$(hang)', remove: 'false', add: 'false'}"
    scenario 60s 'fault: member-replace, at: 0s'
    interrupt run run.yaml
}
heal() {
    three_nodes
    set_key members "{list: 'echo n1 n2; [ -e /tmp/gone ] || echo n3', remove: 'touch /tmp/gone', add: '$(hang)'}"
    scenario 60s 'fault: member-replace, target: n3, at: 0s, duration: 200ms'
    interrupt run run.yaml
}
stop() {
    set_key stop "$(hang)"
    scenario 60s 'fault: stop, at: 0s, timeout: 120s'
    interrupt run run.yaml
}
final_reads() {
    client_hangs "'sweep' in __import__('pathlib').Path('..\/runs\/current\/status.json').read_text()"
    scenario 3s 'fault: "null", at: 0s, duration: 200ms'
    interrupt run run.yaml
}
checker() {
    client_hangs "asked['id'] > 90"
    set_key workloads '{register: {checker: sleep 600, timeout: 600s}}'
    interrupt run ./kv --workload register --nemesis none --clients 1 --time 60s
}
in_gate() {
    set_key stop "$(hang)"
    row crash register 60s 'stop, timeout: 120s'
    interrupt gate ./rows.yaml --system ./kv
}
in_hunt() {
    set_key capabilities '[register]'
    client_hangs "asked['id'] > 5"
    interrupt hunt ./kv --lanes 1 --seed 1 --time 1h
}
system_test() {
    set_key capabilities '[register]'
    set_key actions "{compact: {run: '$(hang)', timeout: 600s}}"
    interrupt system test ./kv
}
# The daemon needs two seconds for its second start.
slow_heal() {
    set_key start "'[ ! -e {data}/wal ] || sleep 2; exec python3 -S /data/opt/server.py {data}'"
    scenario 60s 'fault: kill, at: 0s, duration: end'
    for _ in $(seq 120); do
        grep -qs '"proved"' runs/current/faults.jsonl && touch slow_heal.hangs && break
        sleep 0.5
    done &
    interrupt run run.yaml
}

cases='setup greeting client action list heal stop final_reads checker in_gate in_hunt system_test slow_heal'
for case in $cases; do
    start "$case"
done
wait

for case in $cases; do
    note "$case ended after $(cat "$case/seconds") s"
    case $case in
    checker) status=2 ;; # a checker has no verdict
    system_test) status=3 ;;
    *) status=4 ;;
    esac
    check "$case: it is no violation, and no pass" exits "$case/run" $status
done
check 'a client that hangs delays no heal' pending client 0
check 'nor does an action' pending action 0
check 'a member that was never removed needs no heal' pending list 0
check 'a slow heal is finished' pending slow_heal 0
check 'a heal that hangs stays in the journal' pending heal 1
check 'and the summary says so' grep 'add.*undo.journal keeps it' heal/runs/latest/summary.md
check 'nothing is left' nothing_left
done_testing
