#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# capacity.sh [idle]: a stored rate is measured again, and an explicit one is kept. With 'idle', the
# load takes the CPU time that is free. test-governor has the rules.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/cases.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/cases.sh"
need_local_nodes
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs ORDEAL_CPU_PERCENT=100

scenario() {
    printf '%s\n' 'id: case' 'system: ./kv' 'provider: local' 'nodes: 1' 'window: 4s' \
        'workload: {name: register, clients: 8, rate: 3}' 'adaptive_rate: true' >case.yaml
}
stored() {
    scenario
    seeded run run case.yaml
}
explicit() {
    scenario
    seeded run run case.yaml --rate 3
}
followed() {
    grep 'the rate followed the capacity: 3 to' "$1/runs/latest/summary.md"
}
kept() {
    not_found -e 'followed the capacity' -e adaptive_rate "$1/runs/latest/summary.md" \
        "$1/runs/latest/scenario.yaml"
}

idle() {
    scenario
    sed -i 's/rate: 3/rate: 40/' case.yaml
    export ORDEAL_CPU_PERCENT=90
    seeded run run case.yaml
}

if [ "${1-}" = idle ]; then
    start idle
    wait
    check 'the usual rate rises on an idle host' \
        grep 'followed the capacity: 40 to' idle/runs/latest/summary.md
    done_testing
fi
for name in stored explicit; do start $name; done
wait
check 'a stored scenario passes' exits stored/run 0
check 'at a rate that it has measured' followed stored
check 'its bundle measures again' grep adaptive_rate stored/runs/latest/scenario.yaml
check 'and so does its script' not_found -e --rate stored/runs/latest/repro.sh
check 'a run with --rate passes' exits explicit/run 0
check 'and keeps that rate, also in its bundle' kept explicit
check 'nothing is left' nothing_left
done_testing
