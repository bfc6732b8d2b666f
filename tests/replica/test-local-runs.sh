#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Whole runs in local nodes: nothing is found in the honest replica under any
# workload, and each planted bug that shows without machines is caught.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/chance.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/lib/chance.sh"
work=${work:?}
suite=$ORDEAL_SRCDIR/tests/replica/local-runs.yaml

need_local_nodes

# ---- one run ----

check_status 'a run passes' 0 \
    "$ordeal" run reservation_contention-crash-restart --provider local \
    --window 10s --seed "$ORDEAL_SEED"
check 'the bundle says who made the nodes' json_is \
    "$ORDEAL_OUTPUT/latest/manifest.json" 'j["provider"] == "local"'

logs=$ORDEAL_OUTPUT/latest/nodes.log
ended=$(json "$ORDEAL_OUTPUT/latest/status.json" 'j["time_ns"] / 1e9')
check 'lines of all nodes have times of the run' awk -v ended="$ended" '
    !/^ *[0-9]+\.[0-9]+s  n[1-9] / || $1 + 0 > ended { exit 1 }
    { nodes[$2] } /replica.log/ { logs++ } /console/ { consoles++ }
    END { if (length(nodes) != 3 || logs < 9 || consoles < 3) exit 1 }' "$logs"
first=$(json "$ORDEAL_OUTPUT/latest/manifest.json" 'j["faults"][0]["injected_ns"] / 1e9')
check 'and so has the history: a fault is where the manifest says' sh -c \
    "'$ordeal' history cat '$ORDEAL_OUTPUT/latest' --at '${first}s' --kind fault |
     grep -q injected"

# ---- power cuts where there is no FUSE ----

# As root of a namespace, in which /dev/fuse is another file.
without_fuse() {
    unshare -rm sh -c 'mount --bind /dev/null /dev/fuse && "$@"' sh "$@"
}
check_status 'where no file system can be mounted, a power cut is refused' 3 \
    without_fuse "$ordeal" plan reservation_contention-power-cut --provider local
check 'with the reason' grep -q 'cannot be mounted; fix: ' "$work/err"
check 'and everything else works' \
    without_fuse "$ordeal" run reservation_contention-control --provider local \
    --window 3s --quiet --seed "$ORDEAL_SEED"

# ---- all workloads, all bugs ----

env -C "${suite%/*}" "$ordeal" gate "$suite" --lanes "$ORDEAL_CASES" --quiet --format json \
    >"$work/gate.json" 2>"$work/gate.err"

# A line each: scenario, bug or '-', status, why.  The gate's own retry does not count.
json "$work/gate.json" '"\n".join("%s %s %s %s" % (r["scenario"], r["bug"] or "-",
    a["status"], a["reasons"]) for r in j["rows"]
    for a in r["attempts"][:1] or [{"status": r["state"], "reasons": r["blocked"]}])' \
    >"$work/rows"

passed() {
    [ "$1" = passed ] && return 0
    echo "$*"
    return 1
}

check 'the whole suite ran' [ "$(wc -l <"$work/rows")" -gt 20 ]
while read -r scenario bug status why; do
    case $scenario in *power-*) have "$scenario" fuse || continue ;; esac
    if [ "$bug" = - ]; then
        check "nothing is found in $scenario" passed "$status" "$why"
    else
        check "the bug '$bug' is caught" passed "$status" "$why"
    fi
done <"$work/rows"
check_rate "the bug 'lost-write-on-failover' is caught" 80 run_shows 'replica_divergence: it did' \
    'replica_divergence|lost_write|stale_read|linearizable|duplicate_execution|position_conflict' \
    "$ORDEAL_SRCDIR/tests/replica/planted/crash-after-commit.yaml" --bug lost-write-on-failover
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
