#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The sequential exchange shows a wrong description, and leaves the verdict to the checkers.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
cd "$work" || exit 99
shop=$ORDEAL_SRCDIR/tests/applications/shop
mkdir shop && cp "$shop/server.py" shop

# run NAME STATUS EDIT WORKLOAD TIME. An hour outlasts the test, so that run must end by itself.
run() {
    sed "$3" "$shop/system.yaml" >shop/system.yaml
    check_status "$1" "$2" "$ordeal" run ./shop --workload "$4" --time "$5" --nemesis none \
        --clients 2 --rate 50 --seed "$ORDEAL_SEED"
}
system_test() {
    check_status "system test exits with $1" "$1" "$ordeal" system test ./shop
}
says() {
    for text; do
        cat out err | grep -qF -- "$text" || { cat out err && echo "lacks: $text" && return 1; }
    done
}
lacks() {
    ! grep -F "$1" out err
}
blame='either the description or the server is wrong'

run 'a constant 400 ends the run' 3 "/add:/s/'n'/amount/" counter 1h
check 'with the request and the response' says "$blame" 'POST /counters/' '"amount"' 'n is required'
run 'so does a constant 401' 3 's/Bearer/Token/' counter 1h
check 'with its cause' says "$blame" 'bad token'
check 'and without the token' lacks token-of-the-shop
run 'a server that ignores versions is a violation' 1 's/plain/unconditional/' register 1s
check 'which the stale write shows before the load' says 'with one client and no faults' If-Match "$blame"
run 'an idempotency key that the server does not know is one too' 1 's/Idempotency-Key/Request-Id/' counter 1s
check 'which the retry shows' says 'retry of add' "$blame"
run 'an eventually consistent server passes' 0 's/plain/late/; s/\[\]/[eventual]/; /register/d' counter 1s
check 'without a warning' lacks "$blame"
[ -n "${ORDEAL_NIGHTLY-}" ] || done_testing

system_test 0
run 'a correct description passes' 0 '' register 1s
check 'without a warning' lacks "$blame"
system_test 0
run 'a 404 during the start is waited for' 0 's/plain/deploying/' counter 1s
run 'a failed write of the setup is sent again' 0 \
    's/plain/unlucky/; s|write: {|&poll: {url: /job, fail: {/state: failed}}, |' register 1s
run 'a poll that never ends tests nothing' 4 \
    's/plain/queued/; /^remembers/d; s/Idempotency-Key/Request-Id/; s|add: {|&poll: {url: /job, until: {/state: done}}, |' counter 1s
check 'and is shown' says "$blame" '"succeeded"'
run 'a wrong place ends the run' 3 's,/total,/sum,' counter 1h
check 'and shows the response' says 'no /sum' '"total"'
run 'a wrong path ends it' 3 '/add:/s,/counters,/counter,' counter 1h
check 'and shows the request' says 'POST /counter/' 'no such route'
run 'a wrong login ends it' 3 's/demo/nobody/' register 1h
check 'and is named' says 'POST /login' 'who?'
run 'a rejected status request ends it' 3 's,^  requests:,  status: {path: /x\, method: POST}\n&,' counter 1h
check 'and is named' says "the 'status' request" "$blame"
sed 's/412/409/' "$shop/system.yaml" >shop/system.yaml
system_test 3
check 'for an undeclared mismatch' says 'not declared' 412 If-Match
sed 's/Idempotency-Key/Request-Id/' "$shop/system.yaml" >shop/system.yaml
system_test 3
check 'for a retry that is executed again' says 'retry of add' "$blame"
done_testing
