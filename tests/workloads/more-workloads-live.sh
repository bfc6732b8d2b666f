#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Correct systems pass with all their workloads at once, and a bug is found in its workload.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
need etcd
need fuse
cd "${work:?}" || exit 99
export ORDEAL_OUTPUT=runs

# scenario ID SYSTEM WORKLOAD...
scenario() {
    load='clients: 3, rate: 10, sticky_percent: 30'
    file=$1.yaml
    cat >"$file" <<END
id: $1
system: $2
provider: local
window: 10s
nemesis: {faults: [{fault: kill, target: primary, at: 3s, duration: 2s}]}
workload: {name: register, $load}
more_workloads:
END
    shift 2
    for name; do
        echo "  - {name: $name, $load}"
    done >>"$file"
}
manifest_is() {
    json_is runs/latest/manifest.json "$1"
}

scenario etcd etcd lock lease locked_register append set watch bank queue unique_ids counter \
    slots kv rw
check_status 'etcd passes' 0 "${ordeal:?}" run ./etcd.yaml
check 'with all workloads at work' manifest_is \
    'sum(w["window_operations"] > 0 for w in j["workloads"]) == 14'
check 'a further history has the fault' json_is runs/latest/workloads/set/analysis.json \
    '[f["confirmed"] for f in j["evidence"]["faults"]] == [True]'
check_status 'the bundle is valid' 0 "$ordeal" check runs/latest
check_status '--stop-on-violation is refused' 64 "$ordeal" run ./etcd.yaml --stop-on-violation

cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/services" service
scenario service ./service set counter append bank unique_ids slots reservations
check_status 'a service that deduplicates passes' 0 "$ordeal" run ./service.yaml --record-disks
check_status 'so do its crash states' 0 "$ordeal" crash-states runs/latest --at 6s --states 2

sed -i 's/BUG: none/BUG: ids-reset-by-election/' service/system.yaml
check_status 'ids that start again are found' 1 "$ordeal" run ./service.yaml
check 'their workload leads, and is the only invalid one' manifest_is \
    '[w["name"] for w in j["workloads"] if w["verdict"] != "valid"] == [j["workload"]] == ["unique_ids"]'
check 'the diagnosis has read its history' manifest_is 'j["diagnosis"]["node"] is not None'
check 'the others hold' manifest_is \
    'len({p["workload"] for p in j["properties"] if p["state"] == "held"}) == 8'
check_status 'the bundle is invalid' 1 "$ordeal" check runs/latest
check_status 'the first history is kept' 0 "$ordeal" check runs/latest/workloads/register
check 'the bundle gives a bug report' "$ordeal" report runs/latest --issue
done_testing
