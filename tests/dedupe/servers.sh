#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# servers.sh [NAME...]: deduplication by real servers, and by middlewares from npm.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "${work:?}" || exit 99
here=$ORDEAL_SRCDIR/tests/dedupe wanted=" $* "
cp "$here/express-race.yaml" "$here/stuck-key.yaml" .

# prepared NAME NEED...
prepared() {
    case $wanted in '  ' | *" $1 "*) ;; *) return 1 ;; esac
    have "$@" || return
    "$here/prepare" "$1" >prepare.out 2>&1 || bail_out "$1: $(tail -n 1 prepare.out)"
}

# ends STATUS CHECKER VERDICT ARGUMENT...: a run has that exit status, and that verdict.
ends() {
    status=$1 checker=$2 verdict=$3
    shift 3
    "${ordeal:?}" run "$@" --provider local
    [ $? = "$status" ] && json_is runs/latest/manifest.json \
        "[c['verdict'] for c in j['checkers'] if c['checker'] == '$checker'] == ['$verdict']"
}

# server NAME WORKLOAD: it remembers across a kill, and only because the client sends keys.
server() {
    name=$1
    set -- "./$name" --workload "$2" --nodes 1 --clients 3 --rate 30
    check "$name executes each retry once" ends 0 duplicate_execution valid "$@" \
        --nemesis kill:duration=1s --time 15s --nemesis-interval 15s
    sed -i 's/deduplicate: true/deduplicate: false/; $a remembers: {for: 1m}' "$name/system.yaml"
    check '... and twice without keys' ends 1 duplicate_execution invalid "$@" \
        --nemesis none --time 10s
}

! prepared nats package:nats-server || server nats log
! prepared redis micromamba || server redis log
! prepared mongodb micromamba package:python3-pymongo || server mongodb register
if prepared express-idempotency npm package:redis-tools; then
    check 'express-idempotency executes concurrent requests twice' \
        ends 1 duplicate_execution invalid ./express-race.yaml
fi
if prepared node-idempotency npm package:redis-tools; then
    check 'node-idempotency executes them once' ends 0 duplicate_execution valid \
        ./node-idempotency --workload counter --nemesis none --time 5s --clients 3 --rate 30
    check '... and leaves a key in progress after a kill' \
        ends 1 availability invalid ./stuck-key.yaml
fi
done_testing
