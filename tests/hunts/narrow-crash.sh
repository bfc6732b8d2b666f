#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A recovery bug needs a kill within a few milliseconds. Timed kills find it by chance, and the
# shrink aims one kill at the file operation before that moment.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

mkdir kv
cp "$ORDEAL_SRCDIR/systems/example/client.py" kv
cat >kv/system.yaml <<'END'
name: compacting
client: python3 -S client.py
capabilities: [register]
tolerates: [crash]
files: {/data/opt/server.py: server.py}
ports: [7000]
nodes: 1
recovery_s: 5
start: exec python3 -S /data/opt/server.py {data}
END
cat >correct.py <<'END'
"""Registers in a write-ahead log, which is compacted into a snapshot."""
import json
import os
import socket
import sys
import time

os.chdir(sys.argv[1])
DIRECTORY = os.open(".", os.O_RDONLY)
index, values = 0, {}


def append(file, record):
    file.write(json.dumps(record) + "\n")
    file.flush()
    os.fsync(file.fileno())


def list_segments():
    return sorted(name for name in os.listdir() if name.endswith(".wal")) or ["00000000.wal"]


def compact():
    global wal
    old = list_segments()
    wal = open(f"{index:08}.wal", "a+")
    with open("snapshot.new", "w") as file:
        append(file, [index, values])
    steps = [install_snapshot, lambda: delete(old)]
    for step in steps:
        step()
        os.fsync(DIRECTORY)
        time.sleep(0.002)


def install_snapshot():
    os.rename("snapshot.new", "snapshot")


def delete(names):
    for name in names:
        os.unlink(name)


def serve(function, key, value=0, expected=0, **_):
    global index
    found = values.get(str(key))
    if function == "read":
        return {"value": found}
    if function == "cas" and found != expected:
        return {"code": "value_mismatch", "value": found}
    index += 1
    append(wal, [index, str(key), value])
    values[str(key)] = value
    if index % 10 == 0:
        compact()
    return {"code": "ok"}


if os.path.exists("snapshot"):
    with open("snapshot") as snapshot:
        index, values = json.load(snapshot)
for segment in list_segments():
    if int(segment.removesuffix(".wal")) > index:
        sys.exit("the log does not continue the snapshot")
    wal = open(segment, "a+")
    wal.seek(0)
    whole = wal.read().partition("\0")[0].rpartition("\n")[0]
    wal.truncate(len(whole) + bool(whole))
    os.fsync(wal.fileno())
    for number, name, content in map(json.loads, whole.splitlines()):
        if number > index:
            index, values[name] = number, content
os.fsync(DIRECTORY)

listener = socket.create_server(("", 7000), backlog=128)
while True:
    try:
        with listener.accept()[0] as client:
            client.settimeout(1)
            answer = serve(**json.loads(client.makefile("rb").readline()))
            client.sendall(json.dumps(answer).encode() + b"\n")
    except (OSError, ValueError):
        pass
END
# It deletes the old segments before the snapshot replaces them.
sed 's/for step in steps/for step in reversed(steps)/' correct.py >buggy.py
cp buggy.py kv/server.py
cat >kills.yaml <<'END'
id: timed-kills
system: ./kv
provider: local
window: 15s
workload: {name: register, clients: 2, rate: 200, weights: {read: 20, write: 80}}
nemesis:
  start_after: 1s
  interval: 1s
  budget: {nodes_down: all}
  faults: [{fault: kill, duration: 100ms}]
END

# Few kills meet the moment, and the host's load decides how few.
runs=0 status=0
while [ $status != 1 ] && [ $((runs += 1)) -le 40 ]; do
    "${ordeal:?}" run kills.yaml --stop-on-violation --quiet >found.txt 2>&1
    status=$?
done
echo "# timed kills failed in run $runs"
check 'timed kills find the bug' [ $status = 1 ]
check 'and the bundle has the last calls before each' grep -q '"last_calls"' runs/latest/faults.jsonl

check_status 'it is shrunk' 0 "$ordeal" shrink --time 3m
sed 's/^/# /' "$work/err" "$work/out"
shrunk=$(echo runs/shrinks/*-*/shrunk.yaml)
check 'to one kill at a file operation of the compaction' json_is runs/shrinks/*-*/report.json \
    '["file" in f["on"] for f in j["plan"]["faults"]] == [True]'
check 'in plain words' grep -q 'just after a node .*: kill of that node' runs/shrinks/*-*/report.txt
check 'that fails in most runs' json_is runs/shrinks/*-*/report.json \
    'j["odds"]["failed"] >= 0.8 * j["odds"]["runs"] > 0'
check_status 'also by itself' 1 "$ordeal" run "$shrunk" --repeat auto
cp correct.py kv/server.py
check_status 'and it shows the fix' 0 "$ordeal" run "$shrunk" --repeat auto
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
