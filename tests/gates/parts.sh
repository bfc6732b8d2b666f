#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Real parts of a gate, from different checkouts, and their merge.  merge.py has
# the cases that need no nodes.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
need package:python3-jsonschema
cd "$work" || exit 99

has_schema() {
    /usr/bin/python3 -B -c 'import sys
sys.path.insert(0, sys.argv[1])
import schemas
sys.exit("\n".join(schemas.problems(sys.argv[2], schemas.load(sys.argv[3]))) or 0)' \
        "$ORDEAL_SRCDIR/tests/schemas" "$1" "$2"
}
released=$ORDEAL_SRCDIR/tests/released/9d9eafcd/home
# checkout DIRECTORY [CLASS]: a release must test each class and workload that the system has.
checkout() {
    mkdir "$1" && cp -r "$released/faulty" "$1/kv"
    chmod -R u+w "$1"
    sed -i "s/^tolerates: .*/tolerates: [${2-}]/; s/^capabilities: .*/capabilities: [register]/" \
        "$1/kv/system.yaml"
    printf 'id: rows\nprovider: local\nrelease: true\nruns:\n' >"$1/suite.yaml"
    for id in first second third; do
        echo "  - scenario: {id: $id, window: 1s, workload: {name: register, clients: 1, rate: 40, keys: 1}}"
    done >>"$1/suite.yaml"
}
# gate CHECKOUT PART
gate() { env -C "$1" "$ordeal" gate ./suite.yaml --system ./kv --part "$2" --output runs; }
merge() { "$ordeal" merge "$@" --output merged --format json; }

checkout one
checkout two
check_status 'more parts than rows are refused' 64 gate one 1/4
env -C one "$ordeal" gate ./suite.yaml --system ./kv --part 1/2 --output runs >first.out 2>&1 &
until grep -qs '"row":3' one/runs/gates/*/ledger.jsonl || ! kill -0 $! 2>/dev/null; do sleep 0.1; done
kill -9 $!
wait $! 2>/dev/null
check_status 'the other part passes' 0 gate two 2/2
check 'but leaves the verdict to the merge' grep "only a part: 'ordeal merge' has the verdict" out
check_status 'a killed part is no pass' 4 "$ordeal" merge one two --output merged
check 'and is named' grep '^not tested: part 1/2 is unfinished: .*/one/runs/gates/' out
cp -r one moved
mv one away
check_status 'in a checkout that has moved, it starts again' 0 gate moved 1/2
check_status 'and the merge passes' 0 "$ordeal" merge moved two --output again
mv away one
check_status 'the same command continues it' 0 gate one 1/2
check 'without running a row again' json_is "$(echo one/runs/gates/*/gate.json)" \
    '[r["number"] for r in j["rows"]] == [1, 3] and len(j["rows"][0]["attempts"]) == 1'
check 'a part has the schema' has_schema gate.json two/runs/gates/*/gate.json

mkdir -p 'downloads/job 1/x'
mv one/runs 'downloads/job 1/x/y'
mv two/runs downloads/2
rm -r one two
sed -i 's/ed_at": *"[0-9]*/ed_at": "2020/' downloads/2/gates/*/gate.json \
    'downloads/job 1'/x/y/gates/*/gate.json
check_status 'moved parts pass without their system' 0 merge downloads
check 'as one release gate' json_is out \
    'j["release"] and [(r["number"], r["status"]) for r in j["rows"]] == [(k, "passed") for k in (1, 2, 3)]'
check 'whose rows name their bundles' test -f "$(json out 'j["rows"][0]["attempts"][0]["bundle"]')/report.html"
check 'it ends when its last part did' json_is out 'j["ended_at"].startswith("2020")'
check 'the merge has the schema' has_schema gate.json out
check 'JUnit has all rows' grep -l 'tests="3" failures="0" errors="0"' merged/gates/*/junit.xml
check_status 'a missing part is no pass' 4 merge downloads/2
check 'the summary names it' grep -l '^\*\*There is too little evidence .*part 1/2 is missing' merged/gates/*/summary.md

checkout bad
sed -i 's/^start: /start: BUG=invent /' bad/kv/system.yaml
check_status 'a part finds a violation' 1 gate bad 2/2
check_status 'which a good run of that part does not hide' 1 merge downloads bad
check 'the builds differ' json_is out '"other-build" in [n["problem"] for n in j["parts"]["notes"]]'
check_status 'in words, too' 1 "$ordeal" merge bad --output merged
check 'it says how a merge accepts the finding' grep -e '--known' out

checkout short crash
check_status 'a hunt that ends before its first fault is insufficient' 4 \
    "$ordeal" hunt short/kv --part 1/2 --time 1s --lanes 1 --workload register --output hunted
check 'and says what to change' grep '^advice .* --time [0-9]*m$' out
check_status 'a hunt is no part of a gate' 4 merge downloads hunted
check 'and is named' json_is out '[n["problem"] for n in j["parts"]["notes"]] == ["foreign"]'
check_status 'alone, its other part is missing' 4 merge hunted
check 'the merged hunt has the schema' has_schema hunt.json out

check_status 'a hunt without its provider is infra' 3 \
    env PATH=/nonexistent "$ordeal" hunt replica --time 1s --output hunted
check 'and begins with the cause' sh -c 'head -n 1 out | grep "no pass: .*no bwrap"'
check 'nothing is left' nothing_left
done_testing
