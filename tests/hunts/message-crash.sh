#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A bug needs a kill between two messages, and no file operation or log line marks that moment.
# Timed kills find it by chance, and the shrink aims one kill at the first message.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

mkdir kv
cp "$ORDEAL_SRCDIR/systems/example/raft/client.py" kv
cat >kv/system.yaml <<'END'
name: checkpoints
client: python3 -S client.py
capabilities: [register]
tolerates: [crash]
files: {/data/opt/server.py: server.py}
ports: [7000]
nodes: 2
recovery_s: 5
start: exec python3 -S /data/opt/server.py {node} {data}
END
cat >kv/server.py <<'END'
"""n1 has the registers, and tells n2 when each of its checkpoints begins and ends."""
import contextlib
import itertools
import json
import os
import socket
import sys
import threading
import time

NODE = sys.argv[1]
os.chdir(sys.argv[2])


def announce():
    while True:
        with contextlib.suppress(OSError), socket.create_connection(("n2", 7001)) as peer:
            peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for number in itertools.count():
                for _ in range(8):
                    peer.sendall(b"ping\n")
                    time.sleep(0.05)
                peer.sendall(b"begin the checkpoint with the number %d\n" % number)
                time.sleep(0.03)
                peer.sendall(b"end of checkpoint\n")
        time.sleep(0.05)


def follow():
    listener, begun = socket.create_server(("", 7001)), False
    while True:
        with contextlib.suppress(OSError), listener.accept()[0] as peer:
            for line in peer.makefile("rb"):
                if line.startswith(b"begin") and begun:
                    print("a checkpoint is open already", flush=True)
                    os._exit(1)
                begun = line.startswith(b"begin") or begun and line == b"ping\n"


def serve(function, key, value=0, expected=0):
    if NODE != "n1":
        return {"error": "not_leader", "leader": "n1"}
    found = values.get(key)
    if function == "read":
        return {"result": {"value": found}}
    if function == "cas" and found != expected:
        return {"result": {"code": "value_mismatch", "value": found}}
    wal.write(json.dumps([key, value]).encode() + b"\n")
    values[key] = value
    return {"result": {"code": "ok"}}


wal = open("wal", "ab+", buffering=0)
wal.seek(0)
values = dict(map(json.loads, wal.read().splitlines()))
threading.Thread(target=announce if NODE == "n1" else follow).start()
listener = socket.create_server(("", 7000), backlog=128)
while True:
    with contextlib.suppress(OSError, ValueError), listener.accept()[0] as client:
        client.settimeout(1)
        client.sendall(json.dumps(serve(**json.loads(client.makefile("rb").readline()))).encode() + b"\n")
END
cat >kills.yaml <<'END'
id: timed-kills
system: ./kv
provider: local
nodes: 2
window: 20s
workload: {name: register, clients: 2, rate: 100}
nemesis:
  start_after: 2s
  interval: 2s
  budget: {nodes_down: all}
  faults: [{fault: kill, target: n1, duration: 100ms}]
END

runs=0 status=0
while [ $status != 1 ] && [ $((runs += 1)) -le 20 ]; do
    "${ordeal:?}" run kills.yaml --stop-on-violation --quiet >found.txt 2>&1
    status=$?
done
echo "# timed kills failed in run $runs"
check 'timed kills find the bug' [ $status = 1 ]

check_status 'it is shrunk' 0 "$ordeal" shrink --time 3m
sed 's/^/# /' "$work/err" "$work/out"
check 'to one kill at a message' json_is runs/shrinks/*-*/report.json \
    '[f["on"]["net"] for f in j["plan"]["faults"]] == ["message"]'
check 'in plain words' grep -qE 'sends a message of about (39|40) bytes' runs/shrinks/*-*/report.txt
check 'that fails in most runs' json_is runs/shrinks/*-*/report.json \
    'j["odds"]["failed"] >= 0.8 * j["odds"]["runs"] > 0'
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
