#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs that test less than they seem to do not pass: a test command that sends
# no request, and a schedule with more faults than a plan holds.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
cd "$work" || exit

need_local_nodes

mkdir web
cat >web/client.py <<'END'
import json, socket, sys
sys.stdin.readline()
print('{"protocol":1}', flush=True)
for q in map(json.loads, sys.stdin):
    try:
        with socket.create_connection((q["host"], q["port"]), 1) as server:
            server.sendall(b"GET /hosts HTTP/1.0\r\n\r\n")
            server.recv(100)
        answer = {"outcome": "ok", "result": {}}
    except OSError:
        answer = {"outcome": "fail", "error": "no_connection"}
    print(json.dumps({"id": q["id"], **answer}), flush=True)
END
cat >web/send.py <<'END'
import os, socket, sys
if sys.argv[1] == "mock":
    mock = socket.create_server(("127.0.0.1", 0))
    socket.create_connection(mock.getsockname()).sendall(b"x")
else:
    node = os.environ["ORDEAL_HOST"], int(os.environ["ORDEAL_PORT"])
    socket.socket(type=socket.SOCK_DGRAM).sendto(b"x", node)
END
cat >web/system.yaml <<'END'
name: web
nodes: 3
ports: [7000]
client: python3 -S client.py
status: serves
start: exec busybox httpd -f -p {client_port} -h /etc
services:
  admin: {start: exec busybox httpd -f -p 7001 -h /etc, ports: [7001]}
workloads:
  skips: {command: 'echo 41 skipped; sleep 0.2', parallel: 2}
  mock: {command: python3 -S send.py mock; sleep 0.2}
  udp: {command: python3 -S send.py udp; sleep 0.2}
  connects: {command: 'busybox nc $ORDEAL_HOST $ORDEAL_PORT -e true; sleep 0.2', parallel: 2}
  once:
    command: >
      ! mkdir connected || busybox nc $ORDEAL_HOST $ORDEAL_PORT -e true; sleep 0.2
  passes-then-missing:
    command: >
      busybox nc $ORDEAL_HOST $ORDEAL_PORT -e true; [ $ORDEAL_RUN = 1 ] || no-such-program
  fails-then-missing:
    command: >
      busybox nc $ORDEAL_HOST $ORDEAL_PORT -e true; [ $ORDEAL_RUN != 1 ] || exit 1; no-such-program
END

# run WORKLOAD OPTION...
run() {
    name=$1
    shift
    "$ordeal" run ./web --workload "$name" --clients 2 --nemesis none --time 1s -o "$name" "$@"
}
requests='[e["value"] for e in j["evidence"] if e["name"] == "requests"][0]'

# The readiness probes of the second service connect from a client host.
cat >skips.yaml <<'END'
id: skips
window: 4s
workload: {name: skips}
nemesis: {faults: [{fault: partition, target: one, at: 100ms, duration: 1800ms}]}
END
check_status 'a command that skips its tests is insufficient' 4 \
    "$ordeal" run ./skips.yaml --system ./web --provider local -o skips --seed "$ORDEAL_SEED"
check 'the message says what to check' grep -q 'sent no request.*ORDEAL_HOST' out
check 'probes, proofs and status polls are no requests' json_is skips/latest/manifest.json \
    "$requests == 0 and [e['name'] for e in j['evidence'] if not e['ok']] == ['requests']"
check_status 'so is one that talks to a mock' 4 run mock
check_status 'a datagram is a request' 0 run udp
check_status 'so is a connection without data' 0 run connects
check 'each of parallel runs counts' json_is connects/latest/manifest.json \
    "$requests == [e['value'] for e in j['evidence'] if e['name'] == 'operations'][0]"
check_status 'a trial does not inherit requests' 4 run once --trials 2
check 'the first had one' [ "$(grep -l '"status": "passed"' once/*/2*/manifest.json | wc -l)" = 1 ]

check_status 'a command that passes and then is missing is unknown' 2 run passes-then-missing
check_status 'one that fails and then is missing is a violation' 1 run fails-then-missing
check 'and unknown too' json_is fails-then-missing/latest/manifest.json \
    'any(r["status"] == "unknown" and "127" in r["text"] for r in j["reasons"])'

# ---- the limit of a plan ----

cat >dense.yaml <<'END'
id: dense
workload: {name: udp}
nemesis: {start_after: 0s, interval: 1s, jitter: 0, faults: [{fault: kill, target: one, duration: 100ms}]}
END
# plan WINDOW: its last line
plan() {
    "$ordeal" plan ./dense.yaml --system ./web --provider local --window "$1" | tail -n 1 >last
}
plan 12002s
check 'a plan that just fits is not cut' grep -q '^12000  at 11999' last
plan 8h
check 'a longer one says when its faults end' \
    grep -q 'at most 12000 faults.* ends at 11999 s of a window of 28800 s' last

{
    printf '%s\n' 'id: many' 'window: 3s' 'workload: {name: udp}' 'nemesis:' \
        '  start_after: 0s' '  faults:'
    for n in $(seq 13); do
        echo "    - {fault: kill, target: one, optional: true, on: {log: never $n, limit: 1000}}"
    done
} >many.yaml
check_status 'a run with a plan that was cut is insufficient' 4 \
    "$ordeal" run ./many.yaml --system ./web --provider local -o many
check 'it says so at its start' sh -c 'head -n 1 err | grep -q "at most 12000 faults"'
check 'and has no other reason' json_is many/latest/manifest.json 'len(j["reasons"]) == 1'
done_testing
