#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What people see without --verbose, through a pipe and on a terminal of 80 columns.
set -u
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
unset ORDEAL_VERBOSE
cd "$work" || exit 99
stale=$ORDEAL_SRCDIR/tests/histories/stale-read.jepsen
engines='decided|confirmed by|are explained|steps'

# lacks PATTERN FILE
lacks() {
    [ -s "$2" ] && ! grep -E -- "$1" "$2"
}

check_status 'a stale read is invalid' 1 "$ordeal" check "$stale"
check 'no engine is named' lacks "$engines" out
for how in '"$0" check --verbose' '"$0" -v check' 'ORDEAL_VERBOSE=1 "$0" check' '"$0" check --format json'; do
    sh -c "$how \"\$1\"" "$ordeal" "$stale" >out
    check "$how names them" grep 'decided by' out
done

# No order explains the last read, and a search tries all orders of the writes.
python3 - >hard.edn <<'END'
for kind in "invoke", "ok":
    for i in range(40):
        print('{:process %d, :type :%s, :f :append, :key "k", :value "x"}' % (i, kind)
              if i % 2 else '{:process %d, :type :%s, :f :put, :key "k", :value "%s"}' % (i, kind, "x" * i))
print('{:process 0, :type :invoke, :f :get, :key "k", :value nil}')
print('{:process 0, :type :ok, :f :get, :key "k", :value "%s"}' % ("x" * 70))
END
check_status 'a search that takes too long is unknown' 2 "$ordeal" check hard.edn --model kv --deadline 1s
check 'it says why, and what to do' grep 'raise --deadline' out
check 'and names no engine' lacks "$engines" out

need tmux
terminal="tmux -S $work/tmux -f /dev/null"
trap '$terminal kill-server 2>/dev/null; tap_end' EXIT

# start NAME ARGUMENTS: runs Ordeal on a terminal, and keeps what it draws in NAME.raw.
start() {
    $terminal new-session -d -s "$1" -x 80 -y 24 "read -r _; '$ordeal' $2; echo END; sleep 300"
    $terminal pipe-pane -t "$1" "cat >'$work/$1.raw'"
    $terminal send-keys -t "$1" Enter
}

# shown NAME: waits for its end. NAME has its screen, where only paths are too long.
shown() {
    tries=0
    until grep -qs '^END' "$1.raw" && $terminal capture-pane -p -J -S -2000 -t "$1" >screen &&
        grep -q '^END' screen; do
        [ $((tries += 1)) -le 600 ] || { cat "$1.raw"; return 1; }
        sleep 0.2
    done
    sed 's/ *$//' screen >"$1"
    ! grep -vF "$work/" "$1" | LC_ALL=C.UTF-8 grep '.\{81\}'
}

# A value with an escape sequence, which would set the terminal's title.
sed "s/VALUE/$(printf 'word %.0s' $(seq 12))\\\\u001b]0;owned\\\\u0007/" >escape.jsonl <<'END'
{"process": 0, "type": "invoke", "f": "write", "value": 1}
{"process": 0, "type": "ok", "f": "write", "value": 1}
{"process": 1, "type": "invoke", "f": "read", "value": null}
{"process": 1, "type": "ok", "f": "read", "value": "VALUE"}
END
start check 'check escape.jsonl'
check 'check wraps at spaces' shown check
check 'with a hanging indent' sh -c 'grep -A 1 ^INVALID check | grep "^         [^ ]"'
check 'no escape reaches the terminal' lacks "$(printf '\033')" check.raw

start help 'run --help'
check 'the help wraps at spaces' shown help
start usage 'history'
check 'so does a usage error' shown usage

export ORDEAL_PROVIDER=local ORDEAL_CACHE_DIR="$work/cache"
need local-nodes
$terminal kill-server
terminal="tmux -S $work/tmux-nodes -f /dev/null"
cat >short.yaml <<'END'
id: short
system: replica
workload: reservation_contention
window: 3s
nemesis: {faults: [{fault: pause, target: one-backup, at: 200ms, duration: 200ms}]}
evidence: {operations: 1}
END
start run 'run short.yaml --quiet'
start hunt "hunt replica --bug double-allocation --lanes 1 --time 1s --no-shrink --output '$work/a b'"

check 'a run wraps at spaces' shown run
sed -n '/^passed/,/^END/p' run | tr -s ' \n' ' ' >result
check 'a pass leads with the three anomalies, and says what it left out' grep -E \
    'duplicate execution .* double allocation none in [0-9]+ .* stale read none .* held .* and [0-9]+ more .*not tested: .*durability: no crash hit all nodes.* report .*report.html' result
check 'in ten lines' [ "$(sed -n '/^passed/,/^END/p' run | grep -vc ^END)" -le 10 ]
check 'and no evidence' lacks 'at least|skipped' result
check '--quiet prints no faults' lacks '^fault:' run

"$ordeal" system new raft --example raft >/dev/null
"$ordeal" run ./raft --nodes 1 --nemesis none --time 1s --verbose >alone 2>alone.err
check '--verbose keeps what was not tested' grep '^not tested: under restarts; ' alone
check 'one node is not said to have no split brain' sh -c 'grep ^held alone | grep -v "split brain"'
check 'a pipe gets the bundle' grep '^bundle  /' alone
check 'progress names no internal phase' lacks '^(provision|deploy|sweep2?|seal|analyse)\b' alone.err

start bug 'run short.yaml --quiet --bug double-allocation'
check 'a violation wraps at spaces' shown bug
check 'it marks its anomaly' grep '^  double allocation  *FOUND' bug
check 'on one screen' [ "$(sed -n '/^violation/,/^END/p' bug | wc -l)" -le 24 ]

check 'a hunt wraps at spaces' shown hunt
check 'its progress is drawn live' [ "$(grep -c 'hunt replica: .* running' hunt.raw)" -gt 2 ]
check 'and leaves no lines' lacks ' running *$|^lane 1' hunt
check 'a finding names its report' [ -f "$(sed -n '/^finding 1/{n;s/^ *//;p;q;}' hunt)" ]
sed -n '/ ordeal shrink /,/[^\\ ] *$/p' hunt | sed 's/.* ordeal shrink/ls -d/' >pasted
check 'a command can be pasted' sh -c 'sh pasted | grep "/a b/.*/finding-1/"'
done_testing
