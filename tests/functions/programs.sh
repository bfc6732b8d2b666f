#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# programs.sh BUILD: the list, the holds and the clock of one kind of program.
set -u
# shellcheck source=tests/functions/lib.sh
. "${ORDEAL_SRCDIR:?}/tests/functions/lib.sh"

# shellcheck source=tests/examples/go.sh
. "$ORDEAL_SRCDIR/tests/examples/go.sh"
export CGO_ENABLED=0
case $1 in
c) gcc -g -pthread -o ids/server ids/server.c ;;
rust) need rustc && rustc --edition 2021 -g -C target-feature=+crt-static -o ids/server ids/server.rs ;;
go)
    have_go 'all points' || done_testing
    go build -ldflags='-s -w' -o ids/server ids/server.go
    ;;
esac || bail_out 'the server does not compile'
prefix=
[ "$1" != go ] || prefix=main.

check 'it passes a pause, stalls, a kill and a jump of the clock' run 14s '
  {fault: pause, at: 1s, duration: 500ms}, {fault: thread-stall, at: 3s, duration: 2s},
  {fault: kill, at: 6s, duration: 100ms}, {fault: clock-bump, step: 1h, at: 9s, duration: 2s}'
check 'all are proven' all_proven 4
check 'it has seen the jump' grep -rq 'the clock is ahead' runs/latest/nodes
check 'one function never ran' listed never export_all
check 'and one only after the kill' listed 'under faults' recover

hold="{fault: thread-stall, target: event, at: 1s, duration: 1s, on: {function: ${prefix}next_id"
check 'a hold at the entry does no harm' run 6s "$hold}}"
check 'it is proven' all_proven 1
check 'the other threads ran on' python3 -c '
import json, sys
faults = [json.loads(line) for line in open("runs/latest/faults.jsonl")]
begun, ended = (next(f["time_ns"] for f in faults if f["stage"] == s) for s in ("proved", "proved_before_heal"))
events = [json.loads(line) for line in sys.stdin][1:]
sys.exit(sum(e.get("type") == "ok" and begun < e["time"] < ended for e in events) < 10)' <<END
$("$ordeal" history convert runs/latest)
END
check_status 'a hold after the unlock shows the race' 1 run 6s "$hold, unlock: 1}}" --knob counter=planted
check 'as a duplicate id' json_is runs/latest/manifest.json \
    '[f["anomaly"] for f in j["findings"]] == ["duplicate id"]'
check 'the finding names the function' grep 'at unlock 1 in function .*next_id, server\.[a-z]*:[0-9]' out
check 'the fixed server passes it' run 6s "$hold, unlock: 1}}"
check 'nothing is left' nothing_left
done_testing
