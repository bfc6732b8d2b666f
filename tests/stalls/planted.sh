#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Stalled threads show a race that a pause of the whole process cannot.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need ptrace
cd "$work" || exit 99

# run FAULT OPTION...
run() {
    cat >s.yaml <<END
id: race
system: $ORDEAL_SRCDIR/tests/stalls
provider: ${ORDEAL_PROVIDER:-local}
workload: {name: unique_ids, clients: 4, rate: 100}
window: 12s
nemesis: {start_after: 1s, interval: 1s, budget: {nodes_down: all}, faults: [{fault: $1}]}
END
    shift
    "$ordeal" run s.yaml --seed "$ORDEAL_SEED" "$@"
}
stall='thread-stall, longest: 1s, duration: 3s'

check_status 'stalls show the race' 1 run "$stall" --time 2m --stop-on-violation
check 'as a duplicate id' json_is runs/latest/manifest.json \
    '[f["anomaly"] for f in j["findings"]] == ["duplicate id"]'
check 'pauses do not' run 'pause, duration: 500ms'
check 'the fixed server passes' run "$stall" --knob recycler=fixed
check 'with proven stalls' json_is runs/latest/manifest.json \
    '{f["effect"] for f in j["faults"]} == {"confirmed"}'
done_testing
