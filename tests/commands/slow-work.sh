#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Slow work says what it does, in a pipe too, and also from the lane of a pool.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
cd "$work" || exit 99
need_local_nodes
unset ORDEAL_VERBOSE
"$ordeal" system new kv >out
echo 'prepare: sleep 3000' >>kv/system.yaml

# start COMMAND: it never gets past 'prepare'.
start() {
    ORDEAL_CACHE_DIR="$work/cache-$1" "$ordeal" "$1" ./kv --nodes 1 -o "runs-$1" 2>"$1.err" >/dev/null &
}
# names COMMAND PID [PATTERN]
names() {
    pattern=${3:-"n1 runs the command 'prepare'"}
    until grep "^working: .*$pattern" "$1.err"; do
        kill -0 "$2" || ! cat "$1.err" || return
        sleep 0.5
    done
    kill "$2"
}
# A server that closes each connection, as one does that expects TLS.
mkdir closes
cat >closes/server.py <<END
import socket
server = socket.create_server(("", 4222))
while True:
    server.accept()[0].close()
END
printf '%s\n' 'name: closes' 'protocol: nats' 'files: {/data/opt/server.py: server.py}' \
    'start: exec python3 /data/opt/server.py' >closes/system.yaml
"$ordeal" run ./closes --nodes 1 --nemesis none -o runs-closes 2>closes.err >/dev/null &
closes=$!
start run
run=$!
start gate
check 'a run names its slow command' names run $run
check "so does a gate's calibration" names gate $!
check 'a wait for the system names the last error' names closes $closes "'reset'.*'tls'"
wait
done_testing
