#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# An Erlang daemon whose store cannot recover from a kill: its supervisor gives up, and the
# daemon answers 503. No 'fatal' pattern names that, and a busy host does not explain it.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need package:erlang-base
need_local_nodes
unset ORDEAL_IGNORE_STARVATION
cd "${work:?}" || exit 99

mkdir store
cp "$ORDEAL_SRCDIR/tests/crashes/erlang/system.yaml" store
erlc -o store "$ORDEAL_SRCDIR/tests/crashes/erlang/store.erl" || bail_out 'erlc failed'
cat >kill.yaml <<'END'
id: kill
system: ./store
workload: {name: set, clients: 3, rate: 40}
window: 9s
nemesis: {faults: [{fault: kill, target: all, at: 4s, duration: 500ms}]}
END

# both HOST
both() {
    check_status "$1: the correct store passes" 0 "${ordeal:?}" run ./kill.yaml
    check_status "$1: a gap in its log is a violation" 1 "$ordeal" run ./kill.yaml --knob bug=gap
    check "$1: the verdict names the cause" grep corrupt_log out
    check "$1: nothing is blamed on the host" json_is runs/latest/manifest.json \
        '{reason["status"] for reason in j["reasons"]}.isdisjoint(["infra"])'
}

both 'an idle host'
loops=
for _ in $(seq $((8 * $(nproc)))); do
    setsid setpriv --pdeathsig KILL sh -c 'while :; do :; done' &
    loops="$loops $!"
done
both 'a busy host'
# shellcheck disable=SC2086
kill $loops
check 'that host was starved' json_is runs/latest/analysis.json \
    'j["evidence"]["host"]["starved_seconds"] > 1'
done_testing
