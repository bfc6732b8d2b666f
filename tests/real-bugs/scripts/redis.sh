# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# For the scripts beside it: a Redis on a Unix socket, in a temporary directory that becomes the
# current one. Debian's redis-check-rdb is the server under another name.
work=$(mktemp -d)
cd "$work" || exit 2
ln -s "$(command -v redis-server || command -v redis-check-rdb)" redis-server || exit 2
trap 'kill_redis; rm -rf "$work"' EXIT

redis() { redis-cli -s socket "$@"; }

# await COMMAND...
await() {
    for _ in $(seq 1500); do
        ! "$@" >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    echo "gave up waiting for: $*" >&2
    exit 2
}

start_redis() {
    ./redis-server --port 0 --unixsocket socket --appendonly yes --appendfsync always >>redis.log &
    server=$!
    await redis -e dbsize
}

kill_redis() {
    kill -KILL "$server"
    wait "$server" 2>/dev/null
}
