#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# start.sh run NODE DATA CLUSTER ADDRESS, then the addresses of all nodes.
# start.sh run-synced, then the same: each message is flushed before it is acknowledged.
# start.sh need VERSION: fails when the server is older.
# start.sh create-stream, then the addresses: asks until the stream is there,
# with a copy on each node.  The same request again changes nothing.
# start.sh step-down: asks the stream's leader to hand over.
set -eu
if [ "$1" = step-down ]; then
    # shellcheck disable=SC2016 # "$JS" is its name
    { printf 'CONNECT {"verbose":false}\r\nSUB action.%s 1\r\nPUB $JS.API.STREAM.LEADER.STEPDOWN.r action.%s 0\r\n\r\n' $$ $$; sleep 2; } |
        timeout 4 busybox nc 127.0.0.1 4222 | grep -q '"success":true'
    exit
fi
if [ "$1" = need ]; then
    version=$(nats-server --version)
    version=${version##*v}
    printf '%s\n' "$2" "$version" | sort -CV && exit
    echo "nats-server $version loses acknowledged messages on a synced disk, too; $2 or later is needed." \
        "Name one in a file (docs/SYSTEM.md): 'binary: PATH/nats-server'" >&2
    exit 1
fi
if [ "$1" != create-stream ]; then
    how=$1 node=$2 data=$3 cluster=$4 address=$5
    shift 5
    count=$#
    routes=$(printf 'nats://%s:6222,' "$@")
    set -- --name "$node" --addr 0.0.0.0 --port 4222 --jetstream --store_dir "$data"
    [ "$count" = 1 ] || # one alone would wait for others
        set -- "$@" --cluster_name "$cluster" --cluster "nats://$address:6222" --routes "${routes%,}"
    if [ "$how" = run-synced ]; then
        echo 'jetstream { sync_interval: always }' >"$data/nats.conf"
        set -- --config "$data/nats.conf" "$@"
    fi
    exec nats-server "$@"
fi
shift
copies=$#
[ "$copies" -le 5 ] || copies=5 # it has no more
config="{\"name\":\"r\",\"subjects\":[\"r.>\"],\"storage\":\"file\",\"num_replicas\":$copies}"
# shellcheck disable=SC2016 # "$JS" is its name
create='$JS.API.STREAM.CREATE.r'
wait=2 # a slow machine needs longer for the answer
until {
    printf 'CONNECT {"verbose":false}\r\nSUB setup.%s 1\r\n' $$
    printf 'PUB %s setup.%s %d\r\n%s\r\n' "$create" $$ ${#config} "$config"
    sleep $wait
} | timeout $((wait + 2)) busybox nc 127.0.0.1 4222 | grep -q '"created"'; do
    wait=$((wait + 1))
done
sync # else a power cut may take the stream itself
