#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# docs/tutorial/JOBS.md on virtual machines, or with ORDEAL_PROVIDER=local on local nodes: the example
# passes, and each bug gives a violation under its own name, with the job's story.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
provider=${ORDEAL_PROVIDER:-libvirt}
cd "$work" || exit 99

check 'the example is written' "$ordeal" system new shop --example jobs
if [ "$provider" = local ]; then
    need package:postgresql package:python3-psycopg2 fuse
    check 'system test misses nothing' "$ordeal" system test ./shop
else
    set -- --clients 3 --rate 4 --time 2m
    check 'its image is built' "$ordeal" image build --packages postgresql,python3-psycopg2
fi
set -- "$ordeal" run ./shop --provider "$provider" --seed "$ORDEAL_SEED" "$@"

check 'it passes' "$@"
check 'its promises were tested' json_is runs/latest/manifest.json \
    '{p["property"] for p in j["properties"] if p["state"] == "held"} >= {"duplicate_effect", "lost_job", "job_state"}'
for pair in 'lock-without-lease:double allocation' 'done-on-error:lost job' 'key-per-attempt:duplicate execution'; do
    check_status "${pair%:*} is found" 1 "$@" --knob "bug=${pair%:*}" --stop-on-violation
    check "and is called ${pair#*:}" json_is runs/latest/manifest.json "j['diagnosis']['anomaly'] == '${pair#*:}'"
    check 'the report draws its story' grep -q '<svg class="story"' runs/latest/report.html
done
check 'nothing is left' nothing_left
done_testing
