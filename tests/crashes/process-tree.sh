#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A service is all of its processes: faults hit each one, and the crash of any
# of them is a finding.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99

# states_are TEXT: the states of all sleepers and servers on n1; R and D count as S.
states_are() {
    states=$("${ordeal:?}" exec n1 -- sh -c 'cat /proc/[0-9]*/stat' |
        sed -n 's/^[0-9]* (\(sleep-.\|python3\)) \(.\).*/\2/p' | tr -d '\n' | sed 's/[RD]/S/g')
    echo "states: $states"
    [ "$states" = "$1" ]
}

# states_become TEXT: a child has its own name only after its exec, which no start waits for.
states_become() {
    for _ in $(seq 300); do
        if states_are "$1"; then return; else sleep 0.1; fi
    done
    return 1
}

"$ordeal" system new kv >out
sed -i 's|^  - exec python3|  - ln -sf /bin/sleep /tmp/sleep-a; ln -sf /bin/sleep /tmp/sleep-b;\
  - setsid /tmp/sleep-a 1000 \& /tmp/sleep-b 1000 \& echo $! >/tmp/b;\
&|' kv/system.yaml

check 'a cluster starts' "$ordeal" up --system ./kv
check 'the service has three processes' states_become SSS
for fault in kill stop; do
    check "$fault is confirmed" "$ordeal" fault inject $fault --target n1
    check 'and leaves none' states_are ''
    check 'the heal is confirmed' "$ordeal" fault heal all
    check 'and starts three' states_become SSS
done
check 'pause is confirmed' "$ordeal" fault inject pause --target n1
check 'and stops all three' states_are TTT
check 'the heal is confirmed' "$ordeal" fault heal all
check 'and resumes all three' states_are SSS
check 'kill is confirmed' "$ordeal" fault inject kill --target n1
check 'and ends all three' states_are ''
check 'its heal is confirmed' "$ordeal" fault heal all
check 'and starts all three' states_become SSS
check 'pause is confirmed again' "$ordeal" fault inject pause --target n1
# The timer reads its lease again when its sleep ends.  The driver may renew it.
check 'the lease runs out' "$ordeal" exec n1 -- timeout 30 sh -c '
    until svc status ordeal-heal-pause | grep "\"exit_status\":3"; do
        echo 0 >/run/ordeal-heal-pause.lease
        timer=$(svc status ordeal-heal-pause | sed "s/.*\"pid\":\([0-9]*\).*/\1/")
        kill $(grep -l "^PPid:.$timer\$" /proc/[0-9]*/status | cut -d/ -f3)
        sleep 0.2
    done'
check 'and the timer resumes all three' states_are SSS
check 'the cluster ends' "$ordeal" down

cat >run.yaml <<'END'
id: tree
system: ./kv
workload: {name: register, rate: 40, clients: 3}
window: 5s
nemesis:
  faults:
    - {fault: pause, target: n2, at: 500ms, duration: 500ms}
    - {fault: kill, target: n3, at: 2s, duration: 500ms}
evidence: {faults: 1}
END
check 'processes that a fault kills are not findings' "$ordeal" run run.yaml
check 'the proof counts the processes' grep '"processes_stopped": *3' runs/latest/faults.jsonl

cat >run.yaml <<'END'
id: tree
system: ./kv
workload: {name: register, rate: 40, clients: 3}
window: 3s
nemesis:
  faults:
    - {fault: command, target: n2, at: 500ms, duration: 500ms,
       act: 'kill -SEGV $(cat /tmp/b) && touch /tmp/hit', heal: rm -f /tmp/hit, proof: test -e /tmp/hit}
END
check_status 'a SIGSEGV of a background process is a violation' 1 "$ordeal" run run.yaml
check 'of unexpected_exit' json_is runs/latest/manifest.json \
    "[c['checker'] for c in j['checkers'] if c['verdict'] == 'invalid'] == ['unexpected_exit']"
check 'which names the process' grep 'n2: .*(sleep-b) ended, signal 11' out
check 'nothing is left' nothing_left
done_testing
