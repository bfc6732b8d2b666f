#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Double allocations and leaks of an HTTP service that only YAML describes.
# test-pools has the checkers' other rules.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
unset ORDEAL_VERBOSE
cd "$work" || exit 99
mkdir s
cp "$ORDEAL_SRCDIR/tests/workloads/pools-server.py" s/

# describe BUG [MORE]: the seats have no confirm, no read, and a release that names no holder.
describe() {
    cat >s/system.yaml <<END
name: pools
files: {/data/opt/server.py: pools-server.py}
start: exec python3 -S /data/opt/server.py $1
ports: [8100]
nodes: 1
recovery_s: 2
tolerates: [pause]
protocol:
  name: http
  headers: {Idempotency-Key: '{operation}'}
  requests:
    reservations:
      reserve: {method: POST, path: '/seats/{resource}/{holder}', refused: [409]}
      release: {method: DELETE, path: '/seats/{resource}'}
    slots:
      allocate: {method: POST, path: /slots, value: /value}
      free: {method: DELETE, path: '/slots/{value}'}
${2-}
END
}

# ends WORKLOAD STATUS PATTERN
ends() {
    "$ordeal" run ./s --workload "$1" --nemesis none --time 3s -c 4 --seed 1 >out 2>&1
    status=$?
    cat out
    [ "$status" = "$2" ] && grep -q "$3" out
}

listed='      read: {path: /slots, value: /value}
remembers: {for: forever}'
describe none "$listed"
check 'honest slots pass' ends slots 0 'held.*no double allocation.*no pool leak'
check 'honest seats pass' ends reservations 0 'held.*no double allocation.*no pool leak'
describe retry-takes-slot "$listed"
check 'a slot that no client was given' ends slots 1 'duplicate execution on n1'
describe one-slot
check 'a slot with two holders' ends slots 1 'double allocation on n1'
check 'keeps its released signature' json_is runs/latest/manifest.json \
    '"linearizable: slots, non-linearizable response" in [f["signature"] for f in j["findings"]]'
describe none
sed -i /free:/d s/system.yaml
check "slots need no 'free'" "$ordeal" system test ./s
describe all-taken
check 'a pool that never grants again' ends slots 1 'pool leak on n1'
describe keeps-seats
check 'a release without effect' ends reservations 1 'pool leak on n1'

describe none "workloads:
  reservations:
    model: none
    operations:
      reserve: {args: {resource: {unique: true}, holder: {unique: true}}}
      release: {args: {resource: {unique: true}}}"
check "a user's workload may have the name 'reservations'" ends reservations 0 held
check 'and is the one that runs' json_is runs/latest/manifest.json \
    '"double_allocation" not in [c["checker"] for c in j["checkers"]]'

[ -n "${ORDEAL_NIGHTLY-}" ] || done_testing
describe none "$listed"
check_status 'a gate passes, with its canaries' 0 "$ordeal" gate ./s --lanes 1
describe race
check_status 'a hunt finds a race' 1 "$ordeal" hunt ./s --workload reservations --lanes 1 --time 20s --no-shrink
check 'by its name' grep -q 'double.allocation' out

# The first example of the manual, with its server.
mkdir gpus
cp "$ORDEAL_SRCDIR/tests/workloads/gpus-server.py" gpus/
cat >gpus/system.yaml <<'END'
name: gpus
knobs: {bug: none}
files: {/data/opt/server.py: gpus-server.py}
env: {DATA: '{data}'}
start: exec python3 -S /data/opt/server.py {bug}
nodes: 1
recovery_s: 5
max_clock_skew: unlimited
END
awk '/^```/ { if (blocks++) exit; next } blocks' "$ORDEAL_SRCDIR/docs/ALLOCATION.md" >>gpus/system.yaml
echo "      write: {method: POST, path: '/leases/{id}/write', refused: [404]}" >>gpus/system.yaml
for trial in empty-restart:epoch-from-leases clock-ahead:wall-clock; do
    check_status "leases pass ${trial%:*}" 0 "$ordeal" run ./gpus --nemesis "${trial%:*}"
    check_status "which finds ${trial#*:}" 1 "$ordeal" run ./gpus --nemesis "${trial%:*}" --knob "bug=${trial#*:}"
done
for bug in stale-free stale-renew stale-write renew-without-effect never-expires; do
    check_status "a run finds $bug" 1 "$ordeal" run ./gpus --nemesis none --time 30s --rate 200 --stop-on-violation --knob bug=$bug
done
done_testing
