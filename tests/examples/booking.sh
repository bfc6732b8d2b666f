#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# docs/WORKLOADS.md on four virtual machines, or with ORDEAL_PROVIDER=local on local nodes:
# the example passes, and each bug gives a violation under its own name.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
provider=${ORDEAL_PROVIDER:-libvirt}
cd "$work" || exit 99

check 'the example is written' "$ordeal" system new seats --example booking
if [ "$provider" = local ]; then
    need package:postgresql package:python3-psycopg2 fuse
    faults=kill,partition,pause,power-cut size=
    check 'system test misses nothing' "$ordeal" system test ./seats
else
    # Without KVM, the reboot after a power cut would take most of the window.
    faults=partition,pause,kill size='--clients 4 --time 2m'
    check 'its image is built' "$ordeal" image build --packages postgresql,python3-psycopg2
fi

# run BUG STATUS [OPTION...]
run() {
    bug=$1 expected=$2
    shift 2
    sed -i "s/bug: [a-z-]*/bug: $bug/" seats/system.yaml
    # shellcheck disable=SC2086 # several words
    check_status "bug: $bug exits with $expected" "$expected" \
        "$ordeal" run ./seats --provider "$provider" --seed "$ORDEAL_SEED" $size "$@"
}

# finds BUG ANOMALY [OPTION...]
finds() {
    bug=$1 anomaly=$2
    shift 2
    run "$bug" 1 --stop-on-violation "$@"
    check "and is called $anomaly" json_is runs/latest/manifest.json "j['diagnosis']['anomaly'] == '$anomaly'"
}

run none 0 --nemesis $faults
check 'the three checks applied' json_is runs/latest/manifest.json \
    '{c["checker"] for c in j["checkers"] if c["verdict"] == "valid"} >= {"duplicate_execution", "double_allocation", "stale_read"}'
check 'under proven faults' json_is runs/latest/manifest.json 'any(f["effect"] == "confirmed" for f in j["faults"])'
finds late-key 'duplicate execution' --nemesis $faults
finds check-then-insert 'double allocation' --nemesis $faults
finds standby-reads 'stale read' --nemesis partition:target=n2:peers=n1
check 'nothing is left' nothing_left
done_testing
