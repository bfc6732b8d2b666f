#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The example 'jobs' on the nodes of ORDEAL_PROVIDER (libvirt, kubevirt or local): it passes, and
# each bug gives a violation under its own name, with the job's story. Machines get one bug.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"
need_vm
provider=${ORDEAL_PROVIDER:-libvirt}
packages=postgresql,python3-psycopg2
cd "$work" || exit 99

# finds BUG ANOMALY COMMAND...
finds() {
    bug=$1 anomaly=$2
    shift 2
    check_status "$bug is found" 1 "$@" --knob "bug=$bug" --stop-on-violation
    check "and is called $anomaly" json_is runs/latest/manifest.json "j['diagnosis']['anomaly'] == '$anomaly'"
    check 'the report draws its story' grep -q '<svg class="story"' runs/latest/report.html
}

check 'the example is written' "$ordeal" system new shop --example jobs
if [ "$provider" = local ]; then
    need package:postgresql package:python3-psycopg2 fuse
    check 'system test misses nothing' "$ordeal" system test ./shop
else
    set -- --clients 3 --rate 4 --time 2m
    sed -i 's/count: 2/count: 1/' shop/system.yaml # three machines
    check 'its image is built' "$ordeal" image build --packages $packages
fi
if [ "$provider" = kubevirt ]; then
    need xorriso
    start_cluster "$ORDEAL_BUILDDIR/kubevirt-sim" "$ORDEAL_SRCDIR/tests/kubevirt/launcher" \
        "$("$ordeal" image path --packages $packages)"
    echo 'image: registry.example/ordeal:1' >kubevirt.yaml
    export ORDEAL_KUBEVIRT="$work/kubevirt.yaml"
fi
set -- "$ordeal" run ./shop --provider "$provider" --seed "$ORDEAL_SEED" "$@"

check 'it passes' "$@"
check 'its promises were tested' json_is runs/latest/manifest.json \
    '{p["property"] for p in j["properties"] if p["state"] == "held"} >= {"duplicate_effect", "lost_job", "job_state"}'
finds key-per-attempt 'duplicate execution' "$@"
if [ "$provider" = local ]; then
    finds lock-without-lease 'double allocation' "$@"
    finds done-on-error 'lost job' "$@"
else
    check 'calls, faults and triggers' "$ORDEAL_SRCDIR/tests/downstream/service.py" "$provider"
fi
if [ "$provider" = kubevirt ]; then
    kill "$cluster"
    wait "$cluster"
fi
check 'nothing is left' nothing_left
done_testing
