# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# For tests that source tests/lib/tap.sh first: gates of one server on a machine.

# make_server DIRECTORY CLASSES
make_server() {
    mkdir "$1"
    cp "$ORDEAL_BUILDDIR/registers" "$ORDEAL_SRCDIR/systems/example/client.py" "$1"
    cat >"$1/system.yaml" <<END
name: $1
client: python3 client.py
capabilities: [register]
binary: ./registers
nodes: 1
tolerates: [$2]
ports: [7000]
start: exec registers {client_port} {data}/values fsync
END
}

# confirmed OUTPUT FAULT: whether a run there proved the fault and its heal.
confirmed() {
    for manifest in "$1"/*/*/manifest.json; do
        json_is "$manifest" "[f for f in j['faults'] if f['fault'] == '$2'
            and f.get('effect') == f.get('heal') == 'confirmed']" >/dev/null && return
    done
    return 1
}

# held OUTPUT CLASS
held() {
    json_is "$1"/gates/*/gate.json "j['promises'][0]['cells']['$2']['state'] == 'proven'"
}

# check_fsync_twins PROVIDER SUITE: the outputs are nosync-runs and synced-runs.
check_fsync_twins() {
    make_server synced power
    make_server nosync power
    sed -i 's/ fsync$//' nosync/system.yaml
    check_status 'a server without fsync fails the gate' 1 "$ordeal" gate ./nosync \
        --provider "$1" --only '*-power' --seed "$ORDEAL_SEED" --output nosync-runs
    sed 's/^/# /' "$work/out"
    check 'because of what its clients read' json_is nosync-runs/gates/*/gate.json \
        'j["rows"][0]["attempts"][-1]["checkers"]["linearizable"] == "invalid"'
    check_status 'its twin with fsync passes' 0 "$ordeal" gate ./synced "$2" \
        --provider "$1" --seed "$ORDEAL_SEED" --output synced-runs
    sed 's/^/# /' "$work/out"
    check 'and its promise held under the class power' held synced-runs power
}
