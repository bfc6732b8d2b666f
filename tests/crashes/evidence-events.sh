#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits, log lines and status samples are events of the history, so the history
# alone gives every verdict of its run.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
bundle=$ORDEAL_OUTPUT/latest

need_local_nodes

# The checkers of 'ordeal check' on a copy of the history are the manifest's.
same_verdicts() {
    cp "$bundle/history.ordeal" "$work/alone.ordeal"
    "$ordeal" check "$work/alone.ordeal" --format json >"$work/alone.json"
    verdicts='sorted((c["checker"], c["verdict"], c["count"]) for c in j["checkers"])'
    json "$work/alone.json" "$verdicts" >"$work/alone"
    json "$bundle/manifest.json" "$verdicts" | diff - "$work/alone" &&
        grep -F "('$1', '$2'" "$work/alone"
}
events() {
    "$ordeal" history convert "$bundle" | grep -- "$1"
}

check_status 'a failure of the matrix runs' 0 \
    "$ordeal" run failures-primary_crash_after_reply
check 'its history has the outcome' same_verdicts failure_outcome valid
check 'and the availability' same_verdicts availability valid
check 'the exit at the crash point is explained' events '"may_exit"'
check 'status samples come during the load' sh -c '"$1" history convert "$2" |
    sed -n "/\"name\": *\"load\"/,/\"name\": *\"heal\"/p" | grep "\"f\": *\"status\""' sh "$ordeal" "$bundle"
check 'writes are flagged' events '"reserve".*"mutation": *true'
check 'and reads' events '"get_resource".*"mutation": *false'

# ---- a crash ----

"$ordeal" system new "$work/kv" >/dev/null
cat >>"$work/kv/system.yaml" <<'END'
nodes: 1
END
cat >"$work/crash.py" <<'END'
import os, sys, threading, time
def crash():
    if os.path.exists("/data/started"):
        time.sleep(2)
        print("# panic: \x1b[2Jout of luck", file=sys.stderr, flush=True)
        os.abort()
    open("/data/started", "w").close()
    os.system("sync")
threading.Thread(target=crash).start()
END
cat "$work/kv/server.py" >>"$work/crash.py"
mv "$work/crash.py" "$work/kv/server.py"
cat >"$work/crash.yaml" <<END
id: crash
system: $work/kv
nodes: 1
workload: {name: register, clients: 2, rate: 20}
window: 10m
nemesis:
  budget: {nodes_down: all}
  faults: [{fault: kill, target: n1, at: 1s, duration: 200ms}]
END
check_status 'a run stops at a crash' 1 "$ordeal" run "$work/crash.yaml" --stop-on-violation
check 'before its window ends' json_is "$bundle/manifest.json" \
    'sum(p["duration_ns"] for p in j["phases"] if p["phase"] == "load") < 600e9'
check 'the witness quotes the log' grep 'n1: service kv: .*signal 6.*out of luck' "$work/out"
check 'without its escape sequence' sh -c '! grep "$(printf "\033")" "$1"' sh "$work/out"
check 'the history has the crash, once' same_verdicts unexpected_exit invalid
check 'as an event' [ "$(events '"f": *"exit".*"signal": *6' | wc -l)" = 1 ]

# ---- trials ----

check_status 'trials share their nodes' 0 \
    "$ordeal" run set-control --system etcd --window 1s --trials 2
check 'and are counted' grep '^repeat .* 0 of 2 runs' "$work/out"
check 'the second begins with a reset' json_is "$bundle/manifest.json" \
    'j["phases"][0]["phase"] == "reset"'
check 'its certificate is written' "$ordeal" check "$bundle" --certificate "$work/c.json"
check 'and verified' "$ORDEAL_SRCDIR/analyzer/explain/ordeal-verify" "$work/c.json" "$bundle/history.ordeal"
check_status 'disks are recorded on new nodes only' 64 \
    "$ordeal" run register-control --trials 2 --record-disks
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
