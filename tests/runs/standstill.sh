#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# At the first violation all nodes stand still, and stay so while somebody looks.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
bundle=$ORDEAL_OUTPUT/latest
bad='run reservation_contention-control --window 10m --bug double-allocation --stop-on-violation'

need_local_nodes

# shellcheck disable=SC2086
check_status 'a run ends at its violation' 1 "$ordeal" $bad
check 'before its window does' json_is "$bundle/manifest.json" \
    'sum(p["duration_ns"] for p in j["phases"] if p["phase"] == "load") < 600e9'
check 'it shows the moment' grep '^> .* ok ' "$work/err"
note "$(grep -o 'all nodes were paused [0-9.]* ms' "$work/err")"
check 'the bundle tells how late that was' \
    "$ordeal" history cat "$bundle" --function standstill
check 'and has the disks' sh -c 'tar -tzf "$1/nodes/n3/disk.tar.gz" | grep log' sh "$bundle"
check 'an honest system is not stopped' \
    "$ordeal" run reservation_contention-crash-restart --window 8s --stop-on-violation

# ---- somebody looks ----

# shellcheck disable=SC2086
"$ordeal" $bad --keep --quiet >"$work/kept" 2>&1 &
i=0
until grep -q 'all nodes are paused' "$work/kept" || [ $((i += 1)) -gt 200 ]; do
    sleep 0.3
done
check 'with --keep the nodes wait' grep 'all nodes are paused' "$work/kept"
check_status 'commands that need them say so' 64 "$ordeal" fault facts
check 'why' grep 'are paused' "$work/err"
sleep 15 # beyond NAMESPACE_REPLY_TIMEOUT_S, while the monitor keeps connecting
check 'they go on' "$ordeal" finish
wait
check 'to the verdict' grep '^violation' "$work/kept"
check_status 'a long pause is no failure of the nodes' 1 grep 'infra' "$work/kept"

if have 'a shell on a terminal' tmux; then
    terminal="tmux -S $work/tmux -f /dev/null"
    trap '$terminal kill-server 2>/dev/null; tap_end' EXIT
    # sees PATTERN: it comes to the screen within 60 s.
    sees() {
        tries=0
        until $terminal capture-pane -p -J -S -2000 -t run | grep -q -- "$1"; do
            [ $((tries += 1)) -le 300 ] || { $terminal capture-pane -p -t run; return 1; }
            sleep 0.2
        done
    }
    $terminal new-session -d -s run -x 150 -y 50 "trap : INT; HOME=$work $ordeal $bad --keep; echo left with \$?; sleep 60"
    check 'on a terminal a shell opens' sees '(paused)> $'
    $terminal send-keys -t run status Enter
    check 'which knows the nodes' sees '^n3  *paused'
    $terminal send-keys -t run C-c
    sleep 0.5 # what is typed before the terminal has seen it is lost
    $terminal send-keys -t run finish Enter
    check 'and the run goes on to its verdict' sees '^violation'
    check 'with its exit status' sees 'left with 1'
fi

# ---- by hand ----

"$ordeal" up --bug double-allocation >/dev/null 2>&1
check 'clients that are judged' "$ordeal" load --rate 200 --stop-on-violation
i=0
until "$ordeal" load 2>&1 | grep -q 'are paused' || [ $((i += 1)) -gt 200 ]; do
    sleep 0.3
done
check_status 'find the same' 1 "$ordeal" finish
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
