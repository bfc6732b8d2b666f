#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The example 'jobs' on the nodes of ORDEAL_PROVIDER (libvirt, kubevirt or local): it passes, and
# each bug gives a violation under its own name, with the job's story.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/kubevirt/with-cluster.sh
. "$ORDEAL_SRCDIR/tests/kubevirt/with-cluster.sh"
need_vm
provider=${ORDEAL_PROVIDER:-libvirt}
packages=postgresql,python3-psycopg2
cd "$work" || exit 99

check 'the example is written' "$ordeal" system new shop --example jobs
if [ "$provider" = local ]; then
    need package:postgresql package:python3-psycopg2 fuse
    check 'system test misses nothing' "$ordeal" system test ./shop
else
    set -- --clients 3 --rate 4 --time 2m
    # Three machines. On one emulated CPU, the worker's threads overlap only in a longer call.
    sed -i -e 's/count: 2/count: 1/' -e '/^downstream:/a\  latency: 400ms' shop/system.yaml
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
for pair in 'lock-without-lease:double allocation' 'done-on-error:lost job' 'key-per-attempt:duplicate execution'; do
    # A loss shows only at the end of a run, and emulated machines take minutes for the rest of it.
    short=
    [ "$provider" = local ] || [ "${pair#*:}" != 'lost job' ] || short=yes
    check_status "${pair%:*} is found" 1 "$@" --knob "bug=${pair%:*}" --stop-on-violation \
        ${short:+--nemesis downstream-error --time 15s}
    check "and is called ${pair#*:}" json_is runs/latest/manifest.json "j['diagnosis']['anomaly'] == '${pair#*:}'"
    check 'the report draws its story' grep -q '<svg class="story"' runs/latest/report.html
done
[ "$provider" = local ] ||
    check 'calls, faults and triggers' "$ORDEAL_SRCDIR/tests/downstream/service.py" "$provider"
if [ "$provider" = kubevirt ]; then
    kill "$cluster"
    wait "$cluster"
fi
check 'nothing is left' nothing_left
done_testing
