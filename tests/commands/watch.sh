#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal watch' follows a run over local nodes from its begin to its verdict.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
export ORDEAL_CACHE_DIR="$work/cache"

need_local_nodes
mkdir -p "$ORDEAL_OUTPUT"
check 'where nothing runs it says so and ends' sh -c \
    '"$1" watch | grep -q "^Nothing runs below"' sh "$ordeal"
terminal=$ORDEAL_SRCDIR/tests/lib/in_terminal.py
python3 "$terminal" 50 24 "$ordeal" run register-crash-restart --provider local \
    --window 8s >"$work/run" 2>&1 &
run=$!
tries=0
while [ ! -e "$ORDEAL_OUTPUT/current/status.json" ] && kill -0 "$run" 2>/dev/null &&
    [ "$tries" -lt 600 ]; do
    tries=$((tries + 1))
    sleep 0.1
done
"$ordeal" watch >"$work/text" 2>&1 &
text=$!
python3 "$terminal" 80 24 "$ordeal" watch >"$work/screen" 2>&1 &
screen=$!
check 'it ends with the run' timeout 120 sh -c '"$1" watch --format json >"$2"' \
    sh "$ordeal" "$work/lines"
wait "$text"
wait "$screen"
wait "$run"
[ "$?" -le 4 ] || note "$(cat "$work/run")"

python3 -c 'import json, sys
json.dump([json.loads(l) for l in sys.stdin], sys.stdout)' <"$work/lines" >"$work/looks.json"
check 'and tells its verdict' json_is "$work/looks.json" \
    'j[-1]["status"] == json.load(open("'"$ORDEAL_OUTPUT"'/latest/manifest.json"))["status"]'
check 'answers grow' json_is "$work/looks.json" \
    'max(x.get("attempts", {}).get("ok", 0) for x in j) > 50'
check 'nodes say who is primary' json_is "$work/looks.json" \
    'any(n["role"] == "primary" and n["commit"] > 0 for x in j for n in x["nodes"])'
check 'the fault was seen' json_is "$work/looks.json" \
    'any("fault 1" in e["text"] for x in j for e in x["events"])'
check 'in text, too' grep -q '^running  *register-crash-restart  load' "$work/text"
check 'with the bundle at the end' sh -c 'tail -n 1 "$1" | grep -q "/register-crash-restart/"' \
    sh "$work/text"

# fits COLUMNS ROWS FILE MARK: what is drawn between two MARKs is no larger.
fits() {
    python3 - "$@" <<'END'
import re, sys
columns, rows, name, mark = sys.argv[1:]
text = open(name, encoding="utf-8", newline="").read().replace("\r\n", "\n")
frames = [re.sub(r"\x1b\[[0-9?]*[a-zA-Z]", "", f).rstrip("\n").split("\n")
          for f in text.split(mark.encode().decode("unicode_escape"))[1:-1]]
print(len(frames), "frames")
assert len(frames) > 5
for frame in frames:
    lines = frame if int(rows) > 1 else frame[:1]
    if int(rows) == 1 and " left " not in lines[0]:
        continue  # a line of the log, which may wrap
    assert len(frame) <= int(rows) or int(rows) == 1, frame
    assert all(len(line) <= int(columns) for line in lines), lines
END
}
check 'the screen fits 80x24' fits 80 24 "$work/screen" '\x1b[H'
check 'and the line of a run its terminal' fits 49 1 "$work/run" '\r'
check 'the screen names nodes' grep -q 'primary' "$work/screen"
done_testing
