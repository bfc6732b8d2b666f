#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# After two kills during its recovery, mongod cannot start (tests/real-bugs/CAUSES.md#mongodb).
# Needs mongod and strace in PATH. Exits with 1 if it shows the bug.
set -u
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
journal=$dir/journal/WiredTigerLog.0000000002
set -- mongod --dbpath "$dir" --bind_ip "$dir/mongod.sock" --unixSocketPrefix "$dir"

# serves COMMAND...: kills the server once it accepts connections. Fails if it exits before.
serves() {
    : >"$dir/log"
    "$@" >>"$dir/log" &
    until grep -q 'Waiting for connections' "$dir/log"; do
        kill -0 $! 2>/dev/null || return 1
        sleep 0.1
    done
    sleep 1
    kill -KILL "$(cat "$dir/mongod.lock")"
    wait
}

serves "$@" || exit 2
# The first kill precedes the journal's first record. The second follows its truncation.
for calls in pwrite64 fsync,fdatasync; do
    if serves strace -f -o /dev/null -P "$journal" -e "trace=$calls" -e "inject=$calls:signal=KILL" "$@"; then
        echo "no $calls of the journal occurred"
        exit 2
    fi
    echo "killed at $calls: the journal has $(wc -c <"$journal") bytes"
done
if serves "$@"; then
    echo 'mongod starts'
else
    grep -o -m 1 'WiredTigerLog[^"]*failed to read[^"]*' "$dir/log" || exit 2
    exit 1
fi
