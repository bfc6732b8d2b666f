#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# planted.sh SYSTEM: its bugs of README.md show, and it passes without them.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need local-nodes fuse
cd "$ORDEAL_SRCDIR/tests/load" || exit 99

# ends STATUS ARGUMENT...
ends() {
    wanted=$1
    shift
    check_status "run $* exits with $wanted" "$wanted" \
        "${ordeal:?}" run "$@" --seed "$ORDEAL_SEED" --output "${work:?}/runs"
}
found() {
    check "it is '$1'" json_is "$work/runs/latest/manifest.json" \
        "any('$1' in f['signature'] + f['text'] for f in j['findings'])"
}

case $1 in
depot)
    ends 1 ./depot --nemesis early-ack --stop-on-violation
    found lost
    ;;
tickets)
    ends 4 ./tickets --nemesis burst --clients 1
    ends 0 ./tickets --nemesis burst
    ends 1 ./tickets --nemesis burst --knob bug=double-release
    found double_allocation
    ;;
for-good)
    ends 0 ./tickets/for-good.yaml --time 20s
    check 'fresh resources are won until the end' python3 -c '
import json, subprocess, sys
lines = subprocess.check_output([sys.argv[1], "history", "convert", "--as", "jsonl", sys.argv[2]])
events = [e for e in map(json.loads, lines.splitlines()) if e.get("f") == "reserve"]
asked = [e["fields"]["resource"] for e in events if e["type"] == "invoke"]
assert max(asked) > max(asked[:-100]) > 24, asked[-100:]' "$ordeal" "$work/runs/latest"
    ends 1 ./tickets/for-good.yaml --time 20s --knob bug=oversell --stop-on-violation
    found double_allocation
    ends 1 ./tickets/for-good.yaml --time 5s --knob bug=undercount
    found 'wrong usage'
    ends 1 ./tickets/for-good.yaml --time 5s --knob bug=closes
    found 'resource 2 was refused'
    ;;
looked-up)
    ends 0 ./tickets/looked-up.yaml --time 5s --nemesis none
    check 'no client asks for a resource that does not exist' sh -c \
        '"$1" history cat "$2" >"$3" && ! grep "setup: " "$3"' sh "$ordeal" "$work/runs/latest" "$work/events"
    printf 'name: ./tickets/looked-up.yaml\nworkloads: {reservations: {params: {stock: 2, keys: 50}}}\n' \
        >"$work/too-many.yaml"
    ends 0 "$work/too-many.yaml" --time 2s --nemesis none
    check 'a warning names the cause' grep "warning.*'keys' is 20 instead of 50.*no /value" "$work/err"
    ;;
segments)
    ends 4 ./small-fill.yaml --knob quota=40
    check 'it blames the refusals' grep 'wrote only 16 objects' "$work/runs/latest/summary.md"
    ends 0 ./segments --nemesis full-store
    check 'all episodes finished' json_is "$work/runs/latest/crash-points.json" \
        "set(j['episodes'].values()) == {'finished'}"
    ends 1 ./segments --nemesis full-store --knob bug=dropped-update
    found linearizable
    ends 1 ./segments --nemesis full-store --knob bug=half-generation
    found lost
    ;;
actions)
    for trial in full-store idle-restart aftermath knob-values; do
        ends 4 ./segments --nemesis $trial --knob bug=failing-actions
        check 'it names the action' grep '(action) was never injected' "$work/runs/latest/summary.md"
    done
    ends 0 ./segments --nemesis full-store --knob delay_s=1.5
    ends 1 ./segments --nemesis full-store --knob delay_s=1.5 --knob bug=dropped-update
    found linearizable
    ends 1 ./segments --nemesis full-store --knob delay_s=1.5 --knob bug=half-generation
    found lost
    ;;
*) bail_out "no system '$1'" ;;
esac
check 'nothing is left' nothing_left
done_testing
