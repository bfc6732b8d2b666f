#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A gate proves only what it did: not a class that the host cannot inject, faults that
# missed the primary or a role, or an idle window.
# shellcheck disable=SC2119
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# Replaces the single server by the Raft.
use_raft() {
    rm -r kv
    cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/raft" kv
    set_key capabilities '[register]'
    set_key tolerates "[$1]"
}
name_primary() {
    sed -i "s/{\"leader\": \"primary\", \"follower\": \"backup\"}/{\"leader\": \"$1\"}/" kv/server.py
}

# ---- the cases ----

no_fuse() {
    set_key capabilities '[register]'
    set_key tolerates '[power]'
    printf '%s\n' '#!/bin/sh' "exec unshare -rm sh -c \
        'mount --bind /dev/null /dev/fuse 2>/dev/null; exec \"\$@\"' sh '$ordeal' \"\$@\"" >without
    chmod +x without
    ordeal=./without
    step plan plan release-gate --system ./kv --format json
    step gate gate ci --system ./kv
}
leader() {
    use_raft pause
    name_primary leader
    step gate gate ci --system ./kv --only '*-pause'
}
chief() {
    use_raft pause
    name_primary chief
    step gate gate ci --system ./kv --only '*-pause'
}
# Three copies of the server, of which one has clients.  They exit after a pause.
with_roles() {
    set_key capabilities '[register]'
    sed -i '/^nodes:/d' kv/system.yaml
    set_key roles '{serving: {clients: true}, spare: {count: 2, clients: false}}'
    sed -i '/^import time/a import signal\nsignal.signal(signal.SIGCONT, lambda *_: os._exit(3))' kv/server.py
}
not_pausable() {
    with_roles
    set_key tolerates '[]'
    step gate gate ci --system ./kv --only '*-none'
}
each_role() {
    with_roles
    sed -i /SIGCONT/d kv/server.py
    set_key failover false
    set_key tolerates '[pause]'
    step gate gate ci --system ./kv
}
# It serves nothing from its first restart until the window is over.
idle() {
    set_key recovery_s 30
    sed -i '/^listener = /i time.sleep(8 if whole else 0)' kv/server.py
    echo '  - scenario: {id: idle, window: 6s, evidence: {window_operations: 30},
      workload: {name: register, clients: 1, rate: 10},
      nemesis: {budget: {nodes_down: all}, faults: [{fault: kill, at: 1s, duration: 100ms}]}}' >>rows.yaml
    gate
    step plan plan ci --system ./kv --write derived.yaml
}

# doubt: a row that stands for a promise, as derived ones do.
doubt() {
    echo '  - scenario: {id: doubt, window: '"${1:-4s}"', evidence: {window_operations: 1},
      workload: {name: register, clients: 2, rate: 100, weights: {read: 20, write: 30, cas: 50}},
      nemesis: {budget: {nodes_down: all}, faults: [{fault: kill, at: 1s, duration: 1s}]}}' >>rows.yaml
    gate
}
# refuse CONDITION ERROR
refuse() {
    sed -i "/^def serve/a\\    if $1:\\n        return {'outcome': 'fail', 'error': '$2', 'again': False}" kv/server.py
}
no_cas() {
    refuse "request['f'] == 'cas'" http_500
    doubt 15s # a busy host needs it for enough attempts
}
no_space() {
    refuse "request['f'] != 'read' and whole" no_space
    doubt
}
decoy() {
    set_key start 'exec sleep 1000'
    set_key setup 'setsid python3 -S /data/opt/server.py {data} >/dev/null 2>&1 &'
    doubt
}
some_keys() {
    refuse "request['f'] != 'read' and whole and request['key'] % 2" shard_readonly
    doubt
}

for case in idle each_role no_fuse no_cas no_space decoy some_keys leader chief not_pausable; do
    start $case
done
wait

# ---- the points ----

# pause_is CASE STATE: that of the promise under pauses.
pause_is() {
    json_is "$1"/runs/gates/*/gate.json "j['promises'][0]['cells']['pause']['state'] == '$2'"
}

check 'without FUSE, the plan keeps its rows of power cuts' json_is no_fuse/plan.out \
    '{(r["state"], "fix:" in r["reason"]) for r in j if r.get("class") == "power"} ==
        {("BLOCKED", True)}'
check 'the gate is insufficient' exits no_fuse/gate 4
check 'and names the remedy' grep -i 'fuse.*fix:' no_fuse/gate.out

check "the role 'leader' is the primary" exits leader/gate 0
check 'and a fault hit it' grep '"primary": *true' leader/runs/gates/*/ledger.jsonl
check 'a gate whose faults found no primary is insufficient' exits chief/gate 4
check 'and says so' grep '^not tested: .*no fault hit a primary' chief/gate.out

check 'calibration does not pause a system that does not tolerate it' exits not_pausable/gate 0
check 'a gate of a system with roles passes' exits each_role/gate 0
check 'and pauses are proven' pause_is each_role proven
for role in serving spare; do
    check "a fault reached the role $role" grep "\"pause\", *\"role\": *\"$role\"" \
        each_role/runs/gates/*/ledger.jsonl
done

check 'a row that completed next to nothing is insufficient' exits idle/gate 4
check 'and says why' grep window_operations idle/gate.out
check 'derived rows ask for that evidence' grep window_operations idle/derived.yaml
check 'a row in which no CAS succeeded is insufficient' exits no_cas/gate 4
check 'and names the function' grep "attempts of 'cas'" no_cas/gate.out
check 'so is one that ends with no_space for good' exits no_space/gate 4
check 'and names the error' grep no_space no_space/gate.out
check 'so is one whose kill missed the server' exits decoy/gate 4
check 'and says so' grep 'while all nodes were killed' decoy/gate.out
check 'keys that refuse writes for good are a suspect' grep '^suspect.*shard_readonly' some_keys/gate.out
check 'nothing is left' nothing_left
done_testing
