#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Whole runs with controls, correlated log triggers, a hold of one direction's
# messages, and a daemon that exits for good.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# ---- the parts of a case ----

# at_start CODE...: adds Python to the server.
at_start() {
    printf '%s\n' "$@" >insert.py
    sed -i '/^wal.truncate/r insert.py' kv/server.py
}
# run_with WINDOW ENTRY...: runs that schedule, and keeps the history as events.json.
run_with() {
    printf '%s\n' 'id: case' 'provider: local' "system: ${system-./kv}" "window: $1" \
        "workload: {name: ${workload-register}, clients: 2, rate: 20}" "liveness: ${liveness-healed}" \
        'nemesis:' '  start_after: 0s' '  budget: {nodes_down: all}' '  faults:' >case.yaml
    shift
    printf '    - %s\n' "$@" >>case.yaml
    step run run ./case.yaml
    cp runs/latest/manifest.json .
    "${ordeal:?}" history convert runs/latest | sed '1s/^/[/; $!s/$/,/; $s/$/]/' >events.json
}
# hold FRAMES: n1 and n2 send each other a line every 20 ms over one connection, and log
# the longest wait for one.  What n1 sends is held for 3 s.
hold() {
    set_key nodes 2
    set_key capabilities '[unique_ids]'
    set_key peer_port 7001
    set_key start "exec python3 -S /data/opt/server.py {data} {node}"
    cp "$work/talk.py" insert.py
    sed -i '/^wal.truncate/r insert.py' kv/server.py
    sed -i 's/{"value": counts\[f\] .*/{"value": counts[f] * 10 + int(sys.argv[2][1])}/' kv/server.py
    workload=unique_ids
    run_with 6s "{fault: net-hold, target: n1, direction: out, frames: $1, at: 1s, duration: 3s}"
    for node in n1 n2; do
        sed -n 's/^waited //p' "runs/latest/nodes/$node/faulty.log" | tail -n 1 >"$node.ms"
    done
}
cat >talk.py <<'END'
def connect():
    if sys.argv[2] == "n1":
        return socket.create_server(("", 7001)).accept()[0]
    while True:
        try:
            return socket.create_connection(("n1", 7001))
        except OSError:
            time.sleep(0.02)
def send(peer):
    while True:
        peer.sendall(b"x" * 500 + b"\n")
        time.sleep(0.02)
def talk():
    peer, longest = connect(), 0
    last = time.monotonic()
    threading.Thread(target=send, args=[peer]).start()
    for line in peer.makefile("rb"):
        waited, last = time.monotonic() - last, time.monotonic()
        if waited > longest:
            longest = waited
            print("waited", int(waited * 1000), flush=True)
threading.Thread(target=talk).start()
END

# ---- the cases ----

# The clients retry while the server is down, and stay silent to the end.
silence() {
    run_with 7s '{fault: kill, at: 1s, duration: 1s}' \
        '{fault: load, rate: none, on: {fault: kill, after: 200ms}, duration: 1500ms}' \
        '{fault: load, rate: max, at: 3500ms, duration: 1s}' \
        '{fault: load, rate: none, at: 4500ms, duration: end}'
}
early_end() {
    run_with 60s '{fault: kill, at: 1s, duration: 200ms}' \
        '{fault: end-window, on: {fault: kill, step: proved_healed, after: 500ms}}'
    step replay run ./case.yaml --plan "$(readlink -f runs/latest)/plan.json"
}
# The last fault stays on a minority, although a control comes after it.
quorum() {
    system=replica workload=reservation_contention liveness=quorum
    run_with 4s '{fault: kill, target: one-backup, at: 500ms, duration: 200ms}' \
        '{fault: load, rate: 40, at: 1s, duration: 500ms}'
}
# Only the last line may start the fault.  Keys are written before the window, so
# the lines wait for a compare-and-set.
correlated() {
    at_start 'def script():' \
        '    while not counts.get("cas", 0) > 2: time.sleep(0.02)' \
        '    for line in ["pre-vote term=3", "vote term=4", "n1 state 1->2 term=3",' \
        '                 "n1 state 1->3 term=4", "n1 state 1->2 term=4"]:' \
        '        time.sleep(0.3)' \
        '        print(line, flush=True)' \
        'if not whole: threading.Thread(target=script).start()'
    run_with 60s '{fault: end-window, on: {fault: kill, step: proved_healed}}' \
        "{fault: kill, target: event, duration: 100ms, on: [{log: vote, not: pre-, capture: term},
            {log: 'state 1->2 term=#', same: term}]}"
}
exited() {
    set_key recovery_s 60
    at_start 'if whole: sys.exit(3)'
    run_with 60s '{fault: kill, at: 1s, duration: 200ms}' \
        '{fault: end-window, on: {fault: kill, step: healed}}'
}
hold_data() {
    hold data
}
hold_all() {
    hold all
}

for case in exited silence early_end hold_data hold_all quorum correlated; do
    start $case
done
wait

# ---- the points ----

# invokes ID: prints the attempts that began under a control of 'silence', after its first 0.3 s.
invokes() {
    json silence/events.json "[sum(e.get('type') == 'invoke' and t[0] + 3e8 < e['time'] < t[1] for e in j)
        for t in [[e['time'] for e in j if e.get('f') == 'control' and e['fields']['id'] == $1]]][0]"
}
# only_note CASE NAME TEST: the fields 'f' of the only such note pass the test.
only_note() {
    json_is "$1/events.json" "[$3 for e in j if e.get('f') == '$2' for f in [e['fields']]] == [True]"
}

check 'a run that ends in silence passes' exits silence/run 0
check 'silent clients do not retry' [ "$(invokes 1)" = 0 ]
check "'rate: max' lifts the scenario's rate" [ "$(invokes 3)" -gt 20 ]
check 'and silence ends a burst' [ "$(invokes 4)" = 0 ]
check 'controls are not faults of the run' json_is silence/manifest.json \
    '[f["fault"] for f in j["faults"]] == ["kill"] and
        [e["value"] for e in j["evidence"] if e["name"] == "faults_confirmed"] == [1]'
check 'nor in its journal and proofs' sh -c \
    '! grep \"load\" silence/runs/latest/faults.jsonl silence/runs/latest/undo.journal'

check 'a run whose plan ends the window passes' exits early_end/run 0
check 'and says so' grep 'the plan ended the window' early_end/run.err
check 'a replay of its plan passes' exits early_end/replay 0
check 'and ends early too' grep 'the plan ended the window' early_end/replay.err

check "a control does not take the last fault's place in a test of the quorum" exits quorum/run 0

check 'a chain of log lines starts its fault' exits correlated/run 0
check 'not before the line with the same term' grep '1->2 term=4' correlated/runs/latest/nodes/n1/faulty.log

check "'frames: data' holds the messages of one direction" [ "$(cat hold_data/n2.ms)" -gt 2000 ]
check 'while those of the other flow' [ "$(cat hold_data/n1.ms)" -lt 1500 ]
check 'and is confirmed' exits hold_data/run 0
check "'frames: all' stalls both directions" [ "$(cat hold_all/n1.ms)" -gt 2000 ]

check 'a daemon that exits after its heal is a violation' exits exited/run 1
check 'with both findings' json_is exited/manifest.json '[f["signature"] for f in j["findings"]] ==
    ["unexpected_exit: faulty, exit status 3", "availability: no-recovery"]'
check 'the heal does not wait for it' json_is exited/events.json \
    '[t[-1] - t[0] for t in [[e["time"] for e in j if e.get("f") == "kill"]]][0] < 15e9'
check 'nor does the run' only_note exited ready 'f["waited_ns"] < 30e9'
check 'nothing is left' nothing_left
done_testing
