#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A correct server whose restarts are slow passes with the defaults.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# restart_in SECONDS: its first start is quick, so a calibration does not see this.
restart_in() {
    set_key capabilities '[register]'
    set_key status true
    set_key tolerates '[crash, pause, power]'
    sed -i '/^def serve/a \    if request["f"] == "status": return {"outcome": "ok", "result": {"role": "primary"}}' kv/server.py
    sed -i '/^recovery_s/d' kv/system.yaml
    set_key start "test ! -e {data}/wal || sleep $1; exec python3 -S /data/opt/server.py {data}"
}
# The proof of a heal does not wait this long.
single() {
    restart_in 30
    step run run ./kv --seed "$ORDEAL_SEED"
}
short() {
    restart_in 10
    seeded run run ./kv --time 15s --nemesis kill --nemesis-interval 4s
}
first_start() {
    set_key start 'sleep 125; exec python3 -S /data/opt/server.py {data}'
    set_key recovery_s 200
    seeded run run ./kv --time 3s --nemesis none
}
derived() {
    restart_in 15
    step gate gate ci --system ./kv --lanes 1
}

need fuse
start single
start derived
start short
start first_start
wait
check 'a run passes' exits single/run 0
check 'with all of its faults' json_is single/runs/latest/manifest.json \
    '{f.get("effect") for f in j["faults"]} == {"confirmed"}'
check 'a short run passes' exits short/run 0
"$ordeal" history convert --as jsonl short/runs/latest >short.jsonl
check 'and the server serves between any two kills' python3 -c '
import json, re
events = "".join("s" if e.get("type") == "ok" else "k" * (e.get("fields", {}).get("stage") == "injected")
                 for e in map(json.loads, open("short.jsonl")) if e.get("f") != "load")
assert re.fullmatch("s+(ks+){2,}", events), re.sub("s+", "s", events)'
check 'recovery_s extends the first start' exits first_start/run 0
check 'a gate passes' exits derived/gate 0
check 'nothing is left' nothing_left
done_testing
