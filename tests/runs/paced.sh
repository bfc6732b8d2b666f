#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs that end on evidence: gaps shrink only while the system serves, and a run that a
# violation has ended cannot pass without its faults.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

begin() {
    mkdir "$1"
    cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/raft" "$1/raft"
    spawn run_case "$1"
}
# scenario WINDOW PERIOD LINE...
scenario() {
    printf '%s\n' 'id: case' 'system: ./raft' 'provider: local' 'await_restarts: true' \
        'workload: {name: register, clients: 4, rate: 40}' "window: $1" 'nemesis:' \
        '  start_after: 1s' "  flip_flop: {period: $2, faults: [" \
        '    {fault: kill, target: primary, duration: 1s},' \
        '    {fault: partition, target: one, shape: isolate, duration: 1s}]}' >case.yaml
    shift 2
    printf '%s\n' "$@" >>case.yaml
}
serves() {
    scenario 41s 20s 'paced: true' 'evidence: {faults: 2}' \
        'more_workloads: [{name: kv, clients: 4, rate: 40}]'
    seeded run run case.yaml --end-on-violation
}
# The second workload cannot have its operations in any gap.
lags() {
    scenario 13s 6s 'paced: true' 'more_workloads: [{name: kv, clients: 2, rate: 2}]'
    seeded run run case.yaml
}
lies() {
    scenario 3m 4s 'tamper: {function: write, how: deny}'
    seeded run run case.yaml --end-on-violation
}
manifest_has() {
    json_is "$1/runs/latest/manifest.json" "$2"
}
load_s='next(p["duration_ns"] for p in j["phases"] if p["phase"] == "load") / 1e9'

for name in serves lags lies; do begin $name; done
wait
check 'a correct system passes, with all faults' exits serves/run 0
check 'before the end of its window' manifest_has serves "$load_s < 41"
check 'a slow workload passes' exits lags/run 0
check 'and keeps the gaps' manifest_has lags "$load_s >= 13"
check 'a wrong response is a violation' exits lies/run 1
check 'that ends the window' manifest_has lies "$load_s < 180"
check 'and leaves the run short of faults' manifest_has lies \
    'any(e["name"] == "faults_confirmed" and not e["ok"] for e in j["evidence"])'
check 'nothing is left' nothing_left
done_testing
