#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# etcd-api.sh grant|txn: exits with 1 if a role's grant without a permission ends the members, or
# if a transaction that reads a future revision is applied on only some. It uses ports 22379 and
# 22380 of 127.0.0.1 to 127.0.0.3.
work=$(mktemp -d)
members=
# shellcheck disable=SC2086 # a list
trap 'kill -KILL $members 2>/dev/null; wait; rm -rf "$work"' EXIT

# call MEMBER PATH JSON
call() { curl -fsm 5 -d "$3" "http://127.0.0.$1:22379/v3/$2"; }
count() { call "$1" kv/range '{"key":"aw==","serializable":true}' | grep -c '"kvs"'; }

for n in 1 2 3; do
    etcd --name "n$n" --data-dir "$work/$n" --listen-client-urls "http://127.0.0.$n:22379" \
        --advertise-client-urls "http://127.0.0.$n:22379" --listen-peer-urls "http://127.0.0.$n:22380" \
        --initial-advertise-peer-urls "http://127.0.0.$n:22380" --initial-cluster \
        n1=http://127.0.0.1:22380,n2=http://127.0.0.2:22380,n3=http://127.0.0.3:22380 2>>"$work/log" &
    members="$members $!"
done
for _ in $(seq 100); do
    ! call 1 kv/range '{"key":"aw=="}' >/dev/null || break
    sleep 0.3
done
if [ "${1-}" = grant ]; then
    call 1 auth/role/add '{"name":"r"}' >/dev/null || exit 2
    call 1 auth/role/grant '{"name":"r","perm":{"key":"aw=="}}' >/dev/null
    call 1 auth/role/grant '{"name":"r"}' >/dev/null
    sleep 2
    ! grep '^panic' "$work/log"
    exit
fi
call 1 kv/txn '{"success":[{"request_put":{"key":"aw=="}},{"request_range":{"key":"aw==","revision":99}}]}'
sleep 2
echo "the key exists on: n1 $(count 1), n2 $(count 2), n3 $(count 3)"
[ "$(count 1)" = "$(count 2)" ]
