#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'prepare' runs once for all nodes and runs, and again when what it is made of
# has changed.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
need_local_nodes
cd "$work" || exit 99
export ORDEAL_CACHE_DIR="$work/cache"

"$ordeal" system new kv >out
cat >>kv/system.yaml <<'END'
env: {SERVER_ID: '{node_number}'}
prepare: mkdir -m 700 {data}/db; cat /proc/sys/kernel/random/uuid >{data}/db/id
install: test -s {data}/db/id
END

# begins FILE: the id with which all three nodes begin goes there.
begins() {
    "$ordeal" up --system ./kv || return
    for node in n1 n2 n3; do
        "$ordeal" ssh "$node" -- 'stat -c %a /data/db/db; cat /data/db/db/id' | paste -s
    done | sort -u >"$1"
    "$ordeal" down
    cat "$1"
    [ "$(wc -l <"$1")" = 1 ] && grep '^700.*-' "$1"
}
same() { begins now && cmp last now; }
other() { begins now && ! cmp last now && cp now last; }
archives() { [ "$(find cache/prepared -type f | wc -l)" = "$1" ]; }

check 'all nodes begin with the same data' begins last
check 'so do those of the next cluster' same
echo '# another version' >>kv/server.py
check 'a changed file prepares anew' other
sed -i 's/^prepare: /&true; /' kv/system.yaml
check 'so does a changed command' other

for archive in cache/prepared/*; do echo junk >"$archive"; done
check_status 'a damaged archive is no data' 3 "$ordeal" run register-control --system ./kv
check 'and is named' grep 'prepared/.*remove it' "$work/out" "$work/err"

rm cache/prepared/*
for i in $(seq 40); do touch -d "$i days ago" "cache/prepared/$i.tar.gz"; done
check 'without its archive it prepares anew' other
check 'the cache keeps 32' archives 32
check 'the oldest go' [ -e cache/prepared/31.tar.gz -a ! -e cache/prepared/32.tar.gz ]

rm -r cache
: >cache
check 'without a cache each cluster prepares' other
rm cache

cp -r kv failing
sed -i 's/^prepare: .*/prepare: touch {data}\/half; echo no room >\&2; false/' failing/system.yaml
"$ordeal" system test ./failing >said 2>&1
check 'a failure is told' grep "'prepare' ended with 1: no room" said
check 'and leaves no archive' archives 0

sed -i 's/^prepare: .*/prepare: touch {data}\/half; sleep 400/' failing/system.yaml
"$ordeal" system test ./failing >said 2>&1 &
trial=$!
until find . -name half | grep -q . || ! kill -0 $trial; do sleep 0.2; done
kill -INT $trial
wait $trial
check 'Ctrl-C ends it, and the nodes that wait for it' grep Interrupted said
check 'without an archive' archives 0
done_testing
