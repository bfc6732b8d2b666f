#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Several workloads without a cluster: which may share a run, and their joint result.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "${work:?}" || exit 99

# plan SYSTEM FIRST MORE [LINE]
plan() {
    printf '%s\n' 'id: x' 'provider: local' "system: $1" "workload: $2" "more_workloads: $3" \
        "${4-}" >s.yaml
    "${ordeal:?}" plan ./s.yaml
}
refused() {
    cause=$1
    shift
    plan "$@" >said 2>&1
    status=$?
    cat said
    [ "$status" = 64 ] && grep -qF "$cause" said
}
cp -R --no-preserve=mode "$ORDEAL_SRCDIR/tests/raft" raft
check 'workloads of etcd share a run' plan etcd register '[lock, {name: set, clients: 2}]'
check 'so do those of a protocol' plan nats register '[set]'
check 'and those that are promised to be independent' plan ./raft register '[kv]'
check 'and those with keys of their own' plan '{name: ./raft, promises: []}' register '[kv]'
check 'a workload without keys, and without that promise' \
    refused independent_workloads '{name: ./raft, promises: [], capabilities: [register, slots]}' register '[slots]'
check 'one whose keys are fixed' \
    refused independent_workloads '{name: ./raft, promises: [], workloads: {kv: {params: {keys: 2}}}}' register '[kv]'
check 'a window in requests' \
    refused 'deduplication window' '{name: ./raft, remembers: {requests: 500}}' register '[kv]'
check 'a test command' \
    refused 'test command' '{name: ./raft, workloads: {suite: {command: ls}}}' suite '[kv]'
check 'a daemon for one workload' refused 'started for one' replica quota '[pool_holds]'
check 'a workload twice' refused "capability 'register'" etcd register '[set, register]'
check 'two workloads of one capability' refused "capability 'allocator'" \
    '{name: ./raft, capabilities: [allocator]}' lease_safety '[reservation_contention]'
check "a scenario's checker" refused "with 'checker'" etcd register '[set]' 'checker: ls'
check 'no list' refused 'must be a list' etcd register set
check 'an item without a name' refused "a map with a 'name'" etcd register '[{clients: 2}]'
check 'a wrong parameter' refused "parameter 'kyes'" etcd register '[{name: set, kyes: 2}]'
check 'a workload that the system lacks' refused bank ./raft register '[bank]'

# record DIRECTORY WORKLOAD VALUE: writes 1, and reads VALUE.
record() {
    mkdir -p "$1"
    cat >"$1/history.ordeal" <<END
{"ordeal-history":1,"meta":{"system":"db","scenario":"x","run":true,"model":"cas-register","workload":"$2","workloads":["a","b"]}}
{"time":1,"process":0,"type":"invoke","f":"write","op":"aa00000000000000000000000000008f","attempt":1,"fields":{"key":0,"value":1,"mutation":true}}
{"time":2,"process":0,"type":"ok","f":"write","op":"aa00000000000000000000000000008f","attempt":1}
{"time":3,"process":0,"type":"invoke","f":"read","attempt":1,"fields":{"key":0,"claim":"linearizable"}}
{"time":4,"process":0,"type":"ok","f":"read","attempt":1,"fields":{"value":$3}}
{"ordeal-history-seal":{"events":4}}
END
}
record run a 1
check_status 'a missing history is undecided' 2 "$ordeal" check run
record run/workloads/b b 1
check_status 'two valid histories' 0 "$ordeal" check run --format json
check 'their operations add up' json_is out 'j["operations"]["ok"] == 4'
check 'each has its properties' json_is out \
    '[p["workload"] for p in j["properties"] if p["property"] == "linearizable"] == ["a", "b"]'
record run/workloads/b b 7
"$ordeal" check run/workloads/b/history.ordeal --format json >alone
check_status 'a violation in the second' 1 "$ordeal" check run --format json
check 'its findings have its name, their usual signatures and no events' json_is out \
    '[(f["workload"], f["signature"], f["events"]) for f in j["findings"]] ==
     [("b", f["signature"], []) for f in json.load(open("alone"))["findings"]] != []'
check_status 'its folder is checked alone' 1 "$ordeal" check run/workloads/b --format json
check 'without the others' json_is out '"workloads" not in j'
record run a 7
check_status 'a violation in both' 1 "$ordeal" check run --format json
check 'both are findings of one checker' json_is out \
    '{f.get("workload") for f in j["findings"]} == {None, "b"} and
     [c["checker"] for c in j["checkers"]].count("linearizable") == 1'

# Both histories become sets, whose signatures name no workload. The first fails later.
sed -i 's/cas-register/set-full/; s/"write"/"add"/; s/"value":7/"value":[1,7]/' \
    run/history.ordeal run/workloads/b/history.ordeal
sed -i 's/"time":[0-9]/&0/' run/history.ordeal
check_status 'the same violation in both' 1 "$ordeal" check run --format json
check 'is one finding, with the earlier time' json_is out \
    '[f["time_ns"] for f in j["findings"]] == [4]'
done_testing
