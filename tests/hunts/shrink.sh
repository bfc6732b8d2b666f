#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A failure is run again with fewer and shorter faults; in the middle all is killed.
# tests/machines/shrink.sh does it with a bug that needs some of its faults.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
scenario=$ORDEAL_SRCDIR/tests/hunts/shrink.yaml

need_local_nodes
unset ORDEAL_PROVIDER # shrink takes it from the bundle

check_status 'a run fails' 1 "$ordeal" run "$scenario" --provider local --bug double-allocation
bundle=$(readlink -f "$ORDEAL_OUTPUT/latest")
check_status 'only a violation can be shrunk' 64 \
    "$ordeal" shrink "$bundle" --checker quota_overspend
check 'and it says so' grep -q 'quota_overspend found no violation' "$work/err"

# ---- killed with its runs, and continued ----

"$ordeal" shrink "$bundle" --lanes 2 >"$work/first" 2>&1 &
first=$!
i=0
until grep -qs '"phase": "load"' "$ORDEAL_OUTPUT"/shrinks/*/runs/*/*/status.json ||
    [ $((i += 1)) -gt 2400 ]; do
    sleep 0.05
done
kill -KILL "$first"
wait "$first" 2>/dev/null
state=$(echo "$ORDEAL_OUTPUT"/shrinks/*/shrink.json)
check 'it can be read' json_is "$state" \
    'j["state"] == "running" and j["before"]["faults"] == 1'
for run in $(json "$state" '" ".join(str(r["pid"]) for r in j["running"])'); do
    # shellcheck disable=SC2046 # the reaping parent, and the driver below it
    kill -KILL $(ps -o pid= --ppid "$run") "$run"
done
check 'what was killed is recovered' "$ordeal" recover
none_runs() {
    ! grep '"state": "running"' "$ORDEAL_OUTPUT"/shrinks/*/runs/*/*/status.json
}
check 'and its runs with it' none_runs
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
check_status 'a budget that is spent already ends it' 4 \
    "$ordeal" shrink --resume last --budget 1ms
check_status 'with more time it goes on, and ends' 0 \
    "$ordeal" shrink --resume last --lanes 4 --budget 10m --format json
sed 's/^/# /' "$work/err"

# ---- the result ----

check 'the fault is not needed' json_is "$work/out" \
    'j["before"]["faults"] == 1 and all(n["without"]["failed"] > 0 for n in j["needed"])'
check 'how often it fails is known' json_is "$work/out" \
    '0 < j["odds"]["low"] < j["odds"]["failed"] / j["odds"]["runs"] <= j["odds"]["high"]'
again=$(json "$work/out" 'j["again"].replace("ordeal run ", "")')
# shellcheck disable=SC2086 # two options
check_status 'the scenario shows the failure by itself' 1 "$ordeal" run $again --repeat 2
check 'and how often' grep -q '^repeat .* of 2 runs' "$work/out"
check 'with the line for the scenario' grep -q 'failure_rate: .*"runs": 2' "$work/out"

# ---- is it fixed? ----

shrunk=${again% --bug *}
# shellcheck disable=SC2086 # two options
check_status 'the bug is not fixed' 1 "$ordeal" run $again --repeat auto
check_status 'without it, enough runs pass' 0 "$ordeal" run "$shrunk" --repeat auto
check 'and it says so' grep -q '^fixed, with 99 % confidence' "$work/out"
check_status 'another window has another rate' 64 "$ordeal" run "$shrunk" --repeat auto --time 1s
check_status 'a scenario without a rate is refused' 64 "$ordeal" run "$scenario" --repeat auto
check 'with the way to get one' grep -q 'unfixed' "$work/err"
sed 's/^failure_rate:.*/failure_rate: {failed: 1, runs: 1, faults: {kil: 1}}/' "$shrunk" >"$work/typo.yaml"
check_status 'so is a rate with a misspelt fault' 64 "$ordeal" run "$work/typo.yaml" --repeat auto
check 'which it names' grep -q "no fault 'kil'" "$work/err"
check 'nothing is left at the end' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
