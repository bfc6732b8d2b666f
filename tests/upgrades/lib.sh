# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# For the tests of upgrades, after tests/lib/tap.sh.
cd "${work:?}" || exit 99

# releases CHANGE bug|honest: writes the system ./CHANGE-bug or ./CHANGE-honest.
releases() {
    python3 "$ORDEAL_SRCDIR/tests/upgrades/releases.py" "$1" "$2" "$1-$2" || bail_out "releases.py $*"
}

# gate SYSTEM WORD...: runs a gate, and links its result as gate.json.
gate() {
    gate_output=$(mktemp -d "$work/gate.XXX")
    ORDEAL_OUTPUT=$gate_output "${ordeal:?}" gate "$@" --lanes 1 --seed "$ORDEAL_SEED"
    gate_status=$?
    ln -sf "$(find "$gate_output" -name gate.json)" gate.json
    return $gate_status
}

# cell_is CLASS STATE: in the promises of the last gate.
cell_is() {
    json_is gate.json "j['promises'][0]['cells']['$1']['state'] == '$2'"
}

# upgrade_is STATE: the property of the last run.
upgrade_is() {
    json_is runs/latest/analysis.json \
        "[p['state'] for p in j['properties'] if p['property'] == 'upgrade'] == ['$1']"
}

# upgrade SYSTEM KEYS: a short run with one upgrade, whose entry has these keys.
upgrade() {
    cat >run.yaml <<END
id: upgrade
system: ./$1
provider: local
workload: {name: register, clients: 3, rate: 40, frozen_keys: 4}
window: 120s
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults:
    - {fault: release-upgrade, at: 2s, duration: 10ms, $2}
    - {fault: end-window, on: [{fault: release-upgrade, step: proved_healed}, {event: ok, nth: 40}]}
END
    "$ordeal" run run.yaml --seed "$ORDEAL_SEED"
}
