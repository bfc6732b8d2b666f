#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A plan waits for a stall that its faults would hide, and repro.sh enforces max_outage.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# refuse_while CONDITION: in Python, of the number of starts and the seconds since the last.
refuse_while() {
    sed -i -e '/^values, /a began = time.monotonic()' \
        -e '/^values, /a print(file=open(PATH + ".starts", "a"), flush=True)' \
        -e '/^values, /a starts = os.path.getsize(PATH + ".starts")' \
        -e '/^def serve/a \    seconds = time.monotonic() - began' \
        -e "/^def serve/a \\    if $1: return {'outcome': 'fail', 'error': 'unavailable'}" kv/server.py
}
kill_often() {
    set_key recovery_s 8
    cat >often.yaml <<-END
	id: often
	system: ./kv
	provider: local
	window: 15s
	await_restarts: true
	workload: {name: register, clients: 2, rate: 30}
	nemesis:
	  budget: {nodes_down: all}
	  start_after: 0s
	  faults: [$(printf '{fault: kill, at: %ss, duration: 200ms},' 2 5 8 11)]
	END
    seeded run run often.yaml
}
stuck() {
    refuse_while '1 < starts < 5'
    kill_often
}
slow() {
    refuse_while 'starts > 1 and seconds < 4'
    kill_often
}
limited() {
    refuse_while 'starts > 1 and seconds < 1'
    set_key max_outage 500ms
    row crash register 6s kill
    gate
    ORDEAL=$ordeal "$(find runs -name repro.sh | head -n 1)" >repro.out 2>repro.err
    echo $? >repro.status
}
late() {
    refuse_while 'starts > 1 and seconds < 6'
    set_key max_outage 4s
    set_key recovery_s 20
    cat >late.yaml <<-END
	id: late
	system: ./kv
	provider: local
	window: 5s
	workload: {name: register, clients: 2, rate: 30}
	nemesis: {budget: {nodes_down: all}, start_after: 0s, faults: [{fault: kill, at: 2s, duration: 200ms}]}
	END
    seeded run run late.yaml
}
calm() {
    refuse_while 'seconds % 4 > 2'
    set_key max_outage 1s
    seeded run run ./kv --workload register --nemesis none --time 8s
}

start calm
start stuck
start slow
start limited
start late
wait
check 'a stall that the last of frequent kills would end is a violation' exits stuck/run 1
check 'of progress' grep 'no write succeeded for' stuck/run.out
check 'a slow recovery between them passes' exits slow/run 0
check 'a gate enforces max_outage' exits limited/gate 1
check 'and so does the repro.sh of its row' exits limited/repro 1
check 'which names the limit' grep '^why .*no service for .*max_outage is 0.5 s' limited/repro.out
check 'an outage that outlasts the window is measured to its end' exits late/run 1
check 'the limit holds without faults too' exits calm/run 1
check "and the run's summary says so" grep '^# violation' calm/runs/latest/summary.md
check 'as does its JUnit file' grep 'failure.*max_outage is 1 s' calm/runs/latest/junit.xml
check 'nothing is left' nothing_left
done_testing
