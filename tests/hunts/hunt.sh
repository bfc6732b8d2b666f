#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A hunt finds a planted bug, survives kill -9, shrinks the finding, and the next
# hunt continues from it.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
need curl package:python3-jsonschema
cd "$work" || exit 99
export ORDEAL_CACHE_DIR="$work/cache" no_proxy='*'

cp -r "$ORDEAL_SRCDIR/tests/raft" "my raft"
chmod -R u+w "my raft"
echo diverge >"my raft/bug"

refused() { ! "$ordeal" hunt "./my raft" "$1" "$2" >said 2>&1 && grep -F -- "$3" said && [ ! -e runs/hunts ]; }
check 'an unknown fault is refused with the list' refused --nemesis kil 'crash, kill'
check 'so is a workload that the system lacks' refused --workload queue 'register, kv'

# soon COMMAND...: it succeeds within three minutes.
soon() {
    for _ in $(seq 900); do
        "$@" >/dev/null 2>&1 && return
        sleep 0.2
    done
    "$@"
}
has_finding() { grep -q '"signatures"' runs/hunts/*/hunt.json; }
page() { curl -sf "$(sed 's,/$,,' url)$1"; }
page_has() { page "$1" | grep -F -- "$2"; }

"$ordeal" hunt "./my raft" --budget 10m --lanes 1 --nodes 3 --workload register --nemesis pause >first.out 2>&1 &
hunt=$!
soon has_finding || { kill $hunt; wait; bail_out 'the planted bug was not found'; }
dir=$(echo runs/hunts/*)
"$ordeal" watch >watch.out &
watch=$!
"$ordeal" serve --port 0 >url &
server=$!
check "'watch' shows the hunt" soon grep '^hunt pyraft: .* finding' watch.out
soon test -s url
check "'serve' lists it as running" page_has /hunts running
check 'and shows the finding' page_has "/hunts/${dir##*/}/" 'replica divergence'
kill -9 $hunt
kill $watch
wait $hunt $watch 2>/dev/null
check 'a killed hunt is not shown as running' page_has /hunts interrupted

"$ordeal" hunt --resume last --lanes 1 >second.out 2>second.err &
hunt=$!
has_shrunk() { [ "$(cat "$dir"/finding-1/shrinks/*/shrink.json | grep -c '"failed": true')" -ge 2 ]; }
check 'the resumed hunt shrinks the finding' soon has_shrunk
kill $hunt
wait $hunt
check 'and ends with a violation when it is interrupted' [ $? = 1 ]
check 'the finding is reported' grep '^finding 1: replica divergence' second.out
check 'with coverage' grep '^trials  .*violation' second.out
bundle=$dir/$(json "$dir/hunt.json" 'j["findings"][0]["bundle"]')
check_status 'its bundle is whole' 1 "$ordeal" check "$bundle"
check "'serve' links to it" page_has "/runs/${bundle#runs/}/" violation
kill $server
check 'it was repeated' json_is "$dir/hunt.json" 'j["findings"][0]["shrunk"]["failed"] > 0'
check_status 'its scenario fails from any directory' 1 \
    env -C / "$ordeal" run "$work/$dir/finding-1/scenario.yaml" --output "$work/again"
check 'other trials keep no bundle' [ ! -e "$dir/trial" ]
check 'JUnit has the failure' python3 -c 'import sys, xml.etree.ElementTree as x
assert x.parse(sys.argv[1]).find(".//failure") is not None' "$dir/junit.xml"
check 'hunt.json has its schema' /usr/bin/python3 -B -c 'import sys
sys.path.insert(0, sys.argv[1])
import schemas
sys.exit("\n".join(schemas.problems("hunt.json", schemas.load(sys.argv[2]))) or 0)' \
    "$ORDEAL_SRCDIR/tests/schemas" "$dir/hunt.json"

echo '- {signature: "replica_divergence*", link: "https://example.org/<1>"}' >"my raft/known-findings.yaml"
"$ordeal" hunt "./my raft" --budget 1s --lanes 1 --workload register --nemesis pause --format json >next.json 2>next.err
check 'the next hunt repeats the plan, and keeps a known finding with its bundle' json_is next.json \
    'any("known" in f and "bundle" in f and "shrunk" not in f for f in j["findings"])'
check 'it continues from the last' json_is next.json "j['continues'] == '${dir##*/}'"
check 'links stay text' grep -F 'example.org/&lt;1&gt;' "$(json next.json 'j["directory"]')/report.html"
check_status 'a hunt that ends before its first fault is insufficient' 4 \
    "$ordeal" hunt replica --budget 1s --lanes 1 --workload quota
check 'and says so' grep '^faults  *none confirmed' "$work/out"
check 'nothing is left' nothing_left
done_testing
