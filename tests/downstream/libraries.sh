#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# libraries.sh [NAME...]: default runs find published bugs of libraries from npm, with two of three
# seeds. The versions with their fixes pass 'gate ci'.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse npm package:redis-tools package:postgresql
cd "$work" || exit 99

# is_found NAME CHECKER
is_found() {
    found=0
    for seed in $ORDEAL_SEED $((ORDEAL_SEED + 1)) $((ORDEAL_SEED + 2)); do
        "$ordeal" run "./$1" --seed "$seed" --stop-on-violation
        [ $? = 1 ] && json_is runs/latest/analysis.json \
            "any(c['checker'] == '$2' and c['verdict'] == 'invalid' for c in j['checkers'])" &&
            found=$((found + 1))
        [ "$found" != 2 ] || return 0
    done
    return 1
}

[ $# != 0 ] || set -- stripe semaphore dbos graphile bullmq
for name; do
    case $name in
    bullmq) checker=lost_job ;;
    graphile) checker=job_overlap ;;
    semaphore) checker=linearizable ;;
    *) checker=duplicate_effect ;;
    esac
    cp -r "$ORDEAL_SRCDIR/tests/downstream/libraries/$name" .
    cp "$ORDEAL_SRCDIR/tests/downstream/libraries/kit.js" "$name/app"
    # Nodes look in /usr/bin first, where Debian's Node.js is.
    ln -s "$(node -p process.execPath)" "$name/app/node"
    check "$name is installed" npm install --prefix "$name/app" --ignore-scripts --no-audit --no-fund
    check "$name: $checker finds the bug" is_found "$name" $checker
    sed -i s/buggy/fixed/ "$name/system.yaml"
    # No run waits for the end of graphile's lease, so lost jobs stay untested.
    case $name in graphile) fixed=4 ;; *) fixed=0 ;; esac
    check_status "$name: the fix has no violation" $fixed "$ordeal" gate "./$name" ci --lanes 1 --seed "$ORDEAL_SEED"
done
check 'nothing is left' nothing_left
done_testing
