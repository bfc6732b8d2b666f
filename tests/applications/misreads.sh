#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A response that was not understood is evidence neither for a pass nor for a violation.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
cd "$work" || exit 99
lists=$ORDEAL_SRCDIR/tests/applications/lists
mkdir lists && cp "$lists/server.py" lists
options='--nemesis none --time 2s'
polls='s|add: {|&poll: {url: /job, until: {/state: done}}, |'

# describe HABIT [EDIT]
describe() {
    sed "s/plain/$1/; ${2-}" "$lists/system.yaml" >lists/system.yaml
}
# run NAME STATUS TEXT HABIT [EDIT]
run() {
    describe "$4" "${5-}"
    # shellcheck disable=SC2086
    check_status "$1" "$2" "$ordeal" run ./lists $options --clients 3 --rate 60 --seed "$ORDEAL_SEED"
    check "and says: $3" grep -F "$3" out
}

run 'jobs that vanish do not pass' 4 'an accepted job never ended' drops-jobs "$polls"
run 'pages without a sign are not lost writes' 2 'stopped growing at 3' pages
check_status 'nor are they in a later check' 2 "$ordeal" check runs/latest
run 'one id for all keys accuses nobody' 3 'the same list' plain 's,/id,/kind,'
run 'a 202, a cursor and an error field do not stop a valid run' 0 'count as successes' signs
"$ordeal" history convert runs/latest --as jsonl >export.jsonl
check 'its export names the operation of each attempt' grep -q '"attempt-of":"[0-9a-f]\{32\}"' export.jsonl
check_status 'and is valid' 0 "$ordeal" check export.jsonl
run 'errors inside a 200 withhold a loss' 2 'with /ok' busy
"$ordeal" history convert runs/latest --as edn >export.edn
check_status 'also in an export' 2 "$ordeal" check export.edn
run 'an own workload takes its ids from setup, and sends lists of requests' 0 passed plain '/^  setup:/,$c\
  requests:\
    own:\
      open: {method: POST, path: /lists, value: /id}\
      add: [{path: "/lists/{list}"}, {path: "/lists/{list}", body: "7", effect: true}]\
workloads: {own: {model: none, setup: [{function: open}], operations: {add: {args: {list: {from: open.value}}}}}}'
[ -n "${ORDEAL_NIGHTLY-}" ] || done_testing

run 'a correct description passes' 0 'no lost write' plain "$polls"
run 'reads without their field do not pass' 4 'no /items' blank
run 'declared errors inside a 200 pass' 0 'no lost write' busy 's|add: {|&fail: [{/ok: false}], |'
run 'a page of the newest items accuses nobody' 2 'stopped growing at 3' newest-page
run 'a whole list that stops growing is a violation' 1 lost pages 's|read: {|&next: false, |'
run 'so is a loss in a list that grows' 1 lost loses
run 'and a first page that shrinks' 1 'stale_read' shrinking-page
run 'and a duplicate on a first page' 1 duplicate page-with-duplicate
run 'one 202 withholds a loss, and does not pass' 2 "declare 'poll'" one-202
run 'declared as a success, it is that loss' 1 lost one-202 's|add: {|&ok: [200, 202], |'
run 'a sign of more pages withholds a loss' 2 "declare 'next'" signed-pages

options='--nemesis kill:duration=100ms --nemesis-interval 4s --time 10s'
run 'a crash explains later errors inside a 200' 0 'not understood' busy-after-restart
run 'but not later reads without their field' 4 'no /items' blank-after-restart

describe never-ends "$polls"
check_status 'system test shows an endless poll' 3 "$ordeal" system test ./lists
check 'with its cause' grep 'did not end in time' out
check 'and sends no second one' sh -c "! grep \"'add': 0 of\" out"
done_testing
