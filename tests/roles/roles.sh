#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A system with roles and shards: order of start, names, targets, helpers and reports.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
cp -r "$ORDEAL_SRCDIR/tests/roles" shop
chmod -R u+w shop

# prints PATTERN COMMAND...: the command prints a line with this pattern.
prints() {
    pattern=$1
    shift
    "$@" >said 2>&1
    grep -E -- "$pattern" said && return 0
    cat said
    return 1
}
# hits NODES TARGET FAULT: the fault is proven on these nodes, and so is its heal.
hits() {
    prints "$3 $1: effect confirmed" "$ordeal" fault inject "$3" --target "$2"
    proven=$?
    prints confirmed "$ordeal" fault heal all && return "$proven"
}

check 'the gateway starts after the store and its init' "${ordeal:?}" up --system ./shop
check 'the init of a role runs on its first node' \
    prints '^role init on store-1 for 10.77.0.12:8000$' "$ordeal" exec n3 -- cat /data/db/inits
check 'that of the cluster on n1' prints '^cluster init on n1$' "$ordeal" exec n1 -- cat /data/db/inits
check 'roles, hosts and aliases resolve' prints '^10.77.0.13 10.77.0.16 10.77.0.11$' \
    "$ordeal" exec n2 -- sh -c 'for h in store store-4 audit.example; do getent hosts $h | cut -d" " -f1; done | xargs'
check 'a role adds to env' prints "PLACE=store-2 is 2 of 4.*ROLE_ONLY=n5" \
    "$ordeal" exec n4 -- sh -c 'sed -n "s/^export //p" /data/opt/.ordeal/start.sh | xargs'
check 'status names host and shard' prints '^n5 +primary .* store-3 shard west$' "$ordeal" status
check 'a target of a role' hits n2 'one of gateway' pause
check 'a target of a shard' hits n6 'one-backup of shard west' kill
check 'several primaries at once' hits 'n3 n5 .primary.' 'primary of each shard' pause
check '"all" spares the helper, and the heal keeps the order' hits 'n2 n3 n4 n5 n6 .primary.' all kill
check 'so the gateway runs' prints '"state":"running"' "$ordeal" exec n2 -- svc status gateway
check 'init has run once' prints '^1$' "$ordeal" exec n3 -- grep -c init /data/db/inits
check 'a partition cuts the links to other roles, but not to a helper' prints 'pairs open, n2>n3 cut.* n2>n6 cut, n3>n2' \
    "$ordeal" fault inject partition --target gateway
check 'it heals' prints confirmed "$ordeal" fault heal all
check 'a helper is no target' prints 'no fault hits the helper n1' "$ordeal" fault inject kill --target audit-1
check 'an action runs on its role alone' prints 'roles that have: store' \
    "$ordeal" fault inject action name=touch --target gateway
check 'the cluster ends' "$ordeal" down

# run BUG WINDOW FAULTS: a run of the system with that bug.
run() {
    cat >run.yaml <<END
id: shop
system: {name: ./shop, knobs: {bug: $1}}
workload: {name: register, rate: 60, clients: 2, keys: 2, weights: {read: 80, write: 20, cas: 0, cas_old: 0}, cold_keys: 64}
window: $2
nemesis: {max_concurrent: 2, faults: [$3]}
END
    "$ordeal" run run.yaml --provider local --output "$1"
}
check 'a lost write names its shard' prints 'lost in shard west.*kill.*shard west' \
    run amnesia 5s '{fault: kill, target: primary of shard west, at: 2s, duration: 300ms}'
check 'primaries and digests of two shards do not conflict' python3 - amnesia/*/analysis.json <<'END'
import json, sys
verdicts = {c["checker"]: c["verdict"] for c in json.load(open(sys.argv[1]))["checkers"]}
assert verdicts["dual_primary"] == verdicts["replica_divergence"] == "valid", verdicts
END
check 'two primaries of one shard do' prints 'term 1 of shard west of store has two primaries' run split 1s ''

if [ -n "${ORDEAL_NIGHTLY:-}" ]; then
    if have 'a fault in the first start' fuse; then
        check 'a fault in the first start does not lose the later roles' run none 6s \
            '{fault: kill, target: event, duration: 200ms, on: {file: log, operation: create, node: n3, during: first-start}}'
    fi
    sed -i 's/count: 4/count: 30/' shop/system.yaml
    check 'a run has 32 nodes' prints '^passed' run none 14s '{fault: kill, target: store-30, at: 1s, duration: 500ms},
        {fault: net-drop, target: n32, at: 3s, duration: 1s},
        {fault: partition, target: primary of any shard, at: 6s, duration: 1s},
        {fault: net-delay, target: all of any shard, delay: 50ms, at: 9s, duration: 1s}'
    check 'and proves its faults' grep 'faults_confirmed  *[34] ' said
fi
done_testing
