#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A real stall sets off a daemon's watchdog. The host may explain that exit, so it is repeated
# with the stall as a planned pause. tests/suites/doubts.py has the rules.
# doubts.sh [PART...] runs only those parts. Nothing else may run on the host.
# shellcheck disable=SC2317 # the parts are called by name
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_local_nodes
unset ORDEAL_IGNORE_STARVATION
cd "${work:?}" || exit 99

"${ordeal:?}" system new kv >out
cat >insert.py <<'END'
def watchdog():
    import time
    while True:
        before = time.monotonic()
        time.sleep(0.1)
        if time.monotonic() - before > 3:
            print("watchdog: heartbeat timed out", flush=True)
            os._exit(1)
threading.Thread(target=watchdog, daemon=True).start()
END
sed -i '/^REGISTERS = /r insert.py' kv/server.py
echo 'recovery_s: 3' >>kv/system.yaml
cat >calm.yaml <<'END'
id: calm
system: ./kv
nodes: 1
workload: {name: register, clients: 2, rate: 40}
window: 9s
END
echo '{id: one, runs: [{scenario: ./calm.yaml}]}' >suite.yaml

# stalled OUTPUT WORD...: this command of Ordeal and its nodes stand still for 4 s, once.
stalled() {
    output=$1
    shift
    "$ordeal" "$@" --output "$output" &
    command=$!
    until grep -qs '"phase": *"load"' "$output"/calm/*/status.json; do
        kill -0 "$command" || break
        sleep 0.2
    done
    sleep 1
    stall_family "$command" 4
    wait "$command"
}

# statuses_are LEDGER STATUS...
statuses_are() {
    ledger=$1
    shift
    test "$(grep '"finished"' "$ledger" | grep -v '"calibration"' | python3 -c 'import json, sys
print(*(json.loads(line)["status"] for line in sys.stdin))')" = "$*"
}

part_run() {
    check_status 'a single run leaves the exit in doubt' 3 stalled runs run ./calm.yaml
    next=$(sed -n 's/^next  *ordeal //p' out)
    # shellcheck disable=SC2086
    check_status 'its next command repeats the stall, and finds a violation' 1 "$ordeal" $next
}

part_gate() {
    check_status 'a gate settles the doubt' 1 stalled gate gate ./suite.yaml
    check 'by one repeat' statuses_are gate/gates/*/ledger.jsonl infra violation
}

part_repeat() {
    check_status 'so does --repeat' 1 stalled repeat run ./calm.yaml --repeat 2
    check 'before its second run' statuses_are repeat/repeats/*/ledger.jsonl infra violation passed
}

# Clients only write, and faster than the server answers, so that the stall meets a write.
part_outage() {
    cp -R kv limited
    sed -i -e 's/> 3:/> 300:/' -e '/def write/a \        threading.Event().wait(0.1)' limited/server.py
    sed -i 's/^recovery_s: .*/max_outage: 2s/' limited/system.yaml
    sed -e 's|\./kv|./limited|' -e 's/clients: 2/&, weights: {read: 0, cas: 0, cas_old: 0}/' calm.yaml >limited.yaml
    check_status 'the stall leaves an outage above the limit in doubt' 3 stalled outage run ./limited.yaml
    next=$(sed -n 's/^next  *//p' out)
    check 'the next command repeats that run' test "${next##*/}" = repro.sh
}

[ $# != 0 ] || set -- run gate repeat outage
for part; do "part_$part"; done
done_testing
