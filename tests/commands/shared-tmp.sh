#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Others use the same temporary directory: Ordeal in a container, and a cleaner.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
cd "$work" || exit 99
container='unshare --map-current-user --pid --fork --mount-proc --kill-child'
window=10m

# start [PREFIX...]: a run under load, as $!, with its nodes in $runtime.
start() {
    rm -rf runs
    "$@" "$ordeal" run register-control --system ./kv --nodes 1 --window $window >run.out 2>&1 &
    until grep -qs '"phase": *"load"' runs/current/status.json; do
        kill -0 $! || bail_out "the run has ended: $(tail -n 1 run.out)"
        sleep 0.1
    done
    runtime=$(json runs/current/status.json 'j["runtime_dir"]')
}
is_untouched() {
    [ -d "$runtime/n1" ] && [ ! -e runs/current/manifest.json ]
}
"$ordeal" system new kv >out
echo 'recovery_s: 3' >>kv/system.yaml

# shellcheck disable=SC2086 # several words
start $container
check "'recover' runs beside a container" "$ordeal" recover
check "and leaves the container's run alone" is_untouched
kill -KILL "$(pgrep -P $!)"
wait $!
check "'recover' runs after the container was killed" "$ordeal" recover
check 'and removes its nodes' [ ! -e "$runtime" ]

start
# shellcheck disable=SC2086
check "'recover' runs in a container" $container "$ordeal" recover
check "and leaves the host's run alone" is_untouched
kill $!
wait $!

window=5s
start
mv "$runtime" removed
check_status 'a run whose directory is removed is infra' 3 wait $!
check 'and names it' grep "^why .*runtime directory '$runtime'" run.out
done_testing
