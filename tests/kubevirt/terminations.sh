#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A gate gets SIGTERM in each phase of a power row, or in those that are named. As in a pod,
# SIGKILL follows after the grace period. The boots that it interrupts would outlast that.
# shellcheck disable=SC2317 # the phases are called by name
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/power-gate.sh
. "$ORDEAL_SRCDIR/tests/lib/power-gate.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"

grace_s=240
unset ORDEAL_PROVIDER
start_kubevirt
cd "$work" || exit 99
echo 'image: registry.example/ordeal:1' >kubevirt.yaml
export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"
make_server kv 'crash, power'

listed() {
    cluster/kubectl get "$1" -A -o name --cache-dir cache
}
has() {
    grep -qs "$1" "$phase/current/$2"
}
has_begun() {
    ls "$phase/$1"/*/status.json >/dev/null 2>&1
}
runs() {
    cluster/kubectl get virtualmachineinstances -A -o json --cache-dir cache | grep -q '"Running"'
}
# await COMMAND...: until it succeeds, or the gate has ended.
await() {
    until "$@" || ! kill -0 "$gate" 2>/dev/null; do
        sleep 0.3
    done
}
slow_boots() {
    echo 3600 >cluster/boot-seconds
}
# row ID WINDOW FAULT DURATION
row() {
    cat >>rows.yaml <<END
  - class: power
    scenario:
      id: $1
      window: $2
      await_restarts: true
      workload: {name: register, clients: 2, rate: 10}
      evidence: {operations: 5, faults: 1}
      nemesis:
        start_after: 0s
        budget: {nodes_down: all}
        faults: [{fault: $3, target: all, at: 3s, duration: $4}]
END
}
# start_gate WINDOW FAULT DURATION: of its last row.
start_gate() {
    row power "$@"
    "$ordeal" gate ./rows.yaml --system ./kv --output "$phase" >"$phase.out" 2>&1 &
    gate=$!
}
# start_fault FAULT DURATION
start_fault() {
    start_gate 1h "$@"
    await has '"verify"\|"load"' status.json
    slow_boots
    await has journalled faults.jsonl
}

# ---- each of these returns in its phase ----

provision() {
    slow_boots
    start_gate 1h vm-kill 1s
    await runs
}
deploy() {
    start_gate 1h vm-kill 1s
    await has '"deploy"\|"verify"\|"load"' status.json
}
off() {
    start_fault vm-kill 30m
    await has '"proved"' faults.jsonl
}
boot() {
    start_fault vm-kill 1s
    await [ -e cluster/boot-held ]
    await runs
}
reset() {
    start_fault vm-reset 1s
    await [ -e cluster/boot-held ]
}
end() {
    start_gate 10s vm-kill 1s
    await has '"sweep"\|"progress"\|"resolve"\|"sweep2"\|"collect"' status.json
}
# The third row on one machine is interrupted in its reset.
reuse() {
    row first 8s vm-kill 1s
    row second 8s kill 1s
    start_gate 1h vm-kill 1s
    await has_begun power
    await has '"reset"' status.json
    check 'a row passes on the machine of a power row' json_is reuse/second/*/manifest.json \
        "j['status'] == 'passed' and j['phases'][0]['phase'] == 'reset'"
    check 'and has its own log' grep second/ reuse/gates/*/row-002-1.out
}

[ $# -gt 0 ] || set -- provision deploy off boot reset end reuse
for phase; do
    rm -f cluster/boot-seconds cluster/boot-held
    printf '%s\n' 'id: rows' 'provider: kubevirt' 'runs:' >rows.yaml
    "$phase"
    check "$phase: the gate runs" kill "$gate"
    began=$(date +%s)
    while kill -0 "$gate" 2>/dev/null && [ $(($(date +%s) - began)) -lt $grace_s ]; do
        sleep 0.5
    done
    kill -KILL "$gate" 2>/dev/null
    wait "$gate"
    status=$?
    note "$phase: status $status after $(($(date +%s) - began)) s"
    sed 's/^/# /' "$phase.out"
    # Its last checks may be over before the signal is overdue.
    [ "$phase:$status" != end:0 ] || status=4
    check "$phase: it ends as insufficient" [ $status = 4 ]
    check "$phase: it has its reports" ls "$phase"/gates/*/report.html "$phase"/gates/*/junit.xml
    check "$phase: the row has its bundle" ls "$phase"/power/*/manifest.json
    check "$phase: no VM is left" [ -z "$(listed virtualmachines,virtualmachineinstances || echo ?)" ]
done
done_testing
