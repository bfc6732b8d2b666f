#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The workload api finds the planted bugs of a service, and passes its correct twin.
# shellcheck disable=SC2317 # check calls the functions
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse python3
cd "$work" && cp -R "$ORDEAL_SRCDIR/tests/api/shop" . && chmod -R u+w shop || exit 99

cat >kill.yaml <<'END'
id: kill
system: ./shop
provider: local
window: 4s
workload: {name: api, clients: 1, rate: 10, calls_per_s: 300, restarts_ms: 10s, shrink_ms: 4m}
nemesis: {budget: {nodes_down: all}, faults: [{fault: kill, target: all, at: 1s, duration: 100ms}]}
END

run() {
    "$ordeal" run kill.yaml --seed "$ORDEAL_SEED" "$@"
}

# finds SIGNATURE OPERATION: the finding lists at most four calls, and that one.
finds() {
    python3 - "$@" <<'END'
import json, sys
texts = {f["signature"]: f["text"] for f in json.load(open("runs/latest/analysis.json"))["findings"]}
print(texts)
calls = [line for line in texts[sys.argv[1]].splitlines() if line.startswith("  ")][:-1]
assert len(calls) <= 4 and any(line.startswith("  " + sys.argv[2]) for line in calls)
END
}

case ${1:-correct} in
correct)
    check 'clocks, TTLs, statistics and unordered lists pass' run
    check 'the verdict names an operation that never succeeded' \
        grep -q 'export": "http_400' runs/latest/analysis.json
    check 'and what it ignored' grep -q 'node": "each node has its own' runs/latest/analysis.json
    ;;
unlogged)
    check_status 'a change that is not logged is a violation' 1 run --knob bug=unlogged
    check 'with its calls' finds 'api_durability: GET /items/{name} note' 'PUT /items/{name}/note'
    check_status 'the bundle is decided in the same way' 1 "$ordeal" check runs/latest
    check 'its script is valid' sh -n runs/latest/api/*-after.sh
    echo 'api: {volatile: ["GET /items/{name} note"]}' >>shop/system.yaml
    check 'the printed line accepts it' run --knob bug=unlogged
    ;;
unreplicated)
    check_status 'a change that is not replicated is a violation' 1 run --knob bug=unreplicated
    check 'with its calls' finds 'api_replicas: GET /items/{name} archived' 'POST /items/{name}/archive'
    ;;
snapshot)
    check_status 'a table that snapshots lack is a violation' 1 run --knob bug=snapshot
    check 'with its calls' finds 'api_durability: GET /items/{name}/tags body' 'POST /items/{name}/tags'
    ;;
undeduplicated)
    check_status 'an ignored idempotency key is a violation' 1 run --knob bug=undeduplicated
    check 'with its calls' finds 'api_retries: GET /items/{name} stock' 'POST /items/{name}/restock'
    ;;
upgrade)
    sed -n 's/^start: \(.*\){bug}/previous: {start: "\1unlogged"}/p' shop/system.yaml >previous
    cat previous >>shop/system.yaml
    sed -i 's/fault: kill/fault: release-upgrade/' kill.yaml
    check_status 'what an upgrade loses is a violation' 1 run
    check 'in that field' grep -q 'api_durability: GET /items/{name} note' runs/latest/analysis.json
    ;;
dump)
    sed -i 's|{path: /health}|{path: /digest, role: /role, commit: /commit, digest: /digest}|' shop/system.yaml
    echo 'dump: python3 -B /data/opt/server.py {client_port} /dump' >>shop/system.yaml
    sed -i '/^nemesis/d; s/restarts_ms: 10s, shrink_ms: 4m/shrink_ms: 0/' kill.yaml
    check_status 'digests differ' 1 run --knob bug=unreplicated
    check 'the finding has the lines that do' \
        grep -q 'only n1 has: archived api' runs/latest/analysis.json
    check 'its signature has their kind' \
        grep -q 'replica_divergence: divergence in archived' runs/latest/analysis.json
    check 'the bundle has the dumps' test -s runs/latest/nodes/n2/dump.txt
    ;;
esac
check 'nothing is left' nothing_left
done_testing
