#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Lost responses and duplicates hit the request of a list that takes effect.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes
cd "$work" || exit 99
checkout=$ORDEAL_SRCDIR/tests/applications/checkout
mkdir checkout && cp "$checkout/server.py" checkout

# run HABIT OPTION...
# shellcheck disable=SC2317 # check calls it
run() {
    sed "s/by-key/$1/" "$checkout/system.yaml" >checkout/system.yaml
    shift
    "$ordeal" run ./checkout --nemesis none --clients 3 --rate 40 --seed "$ORDEAL_SEED" "$@"
}
passes() {
    check_status "$1" 0 run "$2" --time 10s
    check 'and its retries were checked' grep '^held.*no duplicate execution' out
}
fails() {
    check_status "$1" 1 run "$2" --time 60s --stop-on-violation
    check 'as a duplicate execution' grep 'duplicate_execution: .*took effect twice' out
}

passes 'a payment that remembers its key passes' by-key
passes 'so does one that remembers its cart' by-cart
fails 'a lost response shows a key that is dropped with the connection' cancels
fails 'a duplicate shows a check-then-insert race' races
done_testing
