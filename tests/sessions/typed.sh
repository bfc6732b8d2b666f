#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# typed.sh [CASE...]: violations that are typed into a terminal show at once, and their saved
# files fail with the bug and pass without it. $ORDEAL_PROVIDER=libvirt uses virtual machines.
# Each file runs $ORDEAL_TRIALS times with its bug (default 10), and may miss it once in ten.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?} ordeal=${ordeal:?}
export ORDEAL_PROVIDER="${ORDEAL_PROVIDER:-local}" XDG_STATE_HOME="$work"
unset ORDEAL_VERBOSE
trials=${ORDEAL_TRIALS:-10}
need tmux
need_vm
cd "$work" || exit 99
terminal="tmux -S $work/tmux -f /dev/null"
trap '$terminal kill-server 2>/dev/null; tap_end' EXIT

screen() { $terminal capture-pane -p -J -S -500 -t "${1:-shell}:"; }
shows() { screen "${2-}" | grep -q -e "$1"; }
# soon COMMAND...: it succeeds within five minutes, in which machines boot.
soon() {
    until_s=$(($(date +%s) + 300))
    until "$@"; do
        [ "$(date +%s)" -lt $until_s ] || { screen; return 1; }
        sleep 0.2
    done
}
prompts() { screen | grep -c '^\(ordeal\|default\).*> '; }
has_prompt_after() { [ "$(prompts)" -gt "$1" ]; }
# types LINE: waits for the next prompt, and leaves all since that line in the file 'said'.
types() {
    before=$(prompts)
    $terminal send-keys -t shell: -l -- "$1"
    $terminal send-keys -t shell: Enter
    soon has_prompt_after "$before" || bail_out "no prompt after '$1'"
    screen | awk -v n="$before" '/^(ordeal|default).*> / { n-- } n <= 0 && NF' | tee said | sed 's/^/# /'
}
said() { tr -s '\n ' '  ' <said | grep -e "$1"; }
is_calm() { ! shows VIOLATION; }
primary() { "$ordeal" fault facts | awk '$2 == "primary" && $4 >= term { term = $4; node = $1 } END { print node }'; }
is_replaced() { new=$(primary) && [ -n "$new" ] && [ "$new" != "$1" ]; }

depose() {
    types 'fault inject partition --target primary'
    old=$(sed -n 's/^fault 1 partition \(n[0-9]\).*/\1/p' said)
    check 'the proof is in words' said "confirmed cannot connect: [^{(]*$old to n[^{(]*$"
    check 'another node takes over' soon is_replaced "$old"
}

# keep ANOMALY FILE: the last line has shown it. Saves the session, and ends it.
keep() {
    check "the response is marked as a $1" said "VIOLATION $1: .*[0-9]"
    check 'only once' [ "$(grep -c '^VIOLATION' said)" = 1 ]
    check 'the prompt remembers it' said ' VIOLATION> $'
    $terminal new-session -d -s "watch-$case" -x 80 -y 24 "$ordeal watch"
    check 'watch shows it' soon shows "^VIOLATION  $1: " "watch-$case"
    types check
    check 'check gives the verdict so far' said "violation so far.* VIOLATION $1: "
    check_status 'also outside the shell' 1 "$ordeal" check
    types "save $2"
    sed 's/^/# /' "$2"
    check 'the file names no node by its number' [ "$(grep -cw 'n[1-3]' "$2")" = 0 ]
    check_status 'the cluster has lived on until the end' 1 "$ordeal" finish
    check "the bundle's scenario is accepted" "$ordeal" plan runs/latest/scenario.yaml
}

# fails ANOMALY FILE [OPTION...]
fails() {
    anomaly=$1
    shift
    "$ordeal" run "$@" --repeat "$trials" --output "$case" >"$case.log" 2>&1
    hits=$(grep -l "\"anomaly\": *\"$anomaly\"" "$case"/*/2*/manifest.json | wc -l)
    check "with the bug, $hits of $trials runs show the $anomaly" [ $((hits * 10)) -ge $((trials * 9)) ]
}

case_stale() {
    types 'up --bug stale-read'
    types 'ask get_resource resource=3'
    depose
    types 'ask reserve resource=3 holder=7 ttl=20'
    types check
    check 'so far the history is valid' said 'valid so far'
    check 'and nothing is marked' is_calm
    types "ask get_resource resource=3 --node $old"
    keep 'stale read' stale.yaml
    check 'the read goes to the former primary' grep 'get_resource.*node: former-primary' stale.yaml
    fails 'stale read' stale.yaml --bug stale-read
    check_status 'without it, the file passes' 0 "$ordeal" run stale.yaml
}

# The retries of the grant fill the witness of the linearizability check.
case_retried() {
    types 'up --bug stale-read'
    types 'ask get_resource resource=3'
    depose
    pid=$("$ordeal" fault facts | awk -v node="$new" '$1 == node && $7 == "pid" { print $8 }')
    # A session does one thing at a time, so it could not heal a pause meanwhile.
    "$ordeal" exec "$new" -- sh -c "kill -STOP $pid; echo stopped; sleep 9; kill -CONT $pid" >paused &
    soon [ -s paused ]
    "$ordeal" ask reserve resource=3 holder=7 ttl=20 >granted 2>&1
    wait $!
    check 'a slow operation says that it waits' grep '^working: .*retried' granted
    check 'and succeeds' grep '^ok' granted
    types "ask get_resource resource=3 --node $old"
    check 'one response gets one mark' [ "$(grep -c '^VIOLATION' said)" = 1 ]
    types down
}

# The replica grants every fifth request that it should refuse.
case_double() {
    types 'up --bug double-allocation'
    for holder in 1 2 3 4 5; do types "ask reserve resource=3 holder=$holder ttl=100"; done
    check 'refusals are not marked' is_calm
    types 'ask reserve resource=3 holder=6 ttl=100'
    keep 'double allocation' double.yaml
    fails 'double allocation' double.yaml --bug double-allocation
    echo '{id: both, runs: [{scenario: double.yaml}, {scenario: double.yaml, bug: double-allocation}]}' >suite.yaml
    check_status 'in a suite, it passes without the bug and finds it' 0 "$ordeal" gate suite.yaml --lanes 1
}

# stale_raft DIRECTORY: its deposed primary has missed a write, and still serves reads.
stale_raft() {
    "$ordeal" system new "$1" --example raft >/dev/null
    sed -i.correct '/Reads go through the log/a\        if request["function"] == "read": return self.execute(request)' "$1/server.py"
    types "up ./$1"
    types 'put 1 10'
    depose
    types 'put 1 11'
}

case_own_stale() {
    stale_raft raft
    check 'nothing is marked yet' is_calm
    types "get 1 --node $old"
    keep 'stale read' tests/deposed.yaml
    fails 'stale read' tests/deposed.yaml
    check_status 'a gate takes the file, and fails' 1 "$ordeal" gate tests/deposed.yaml
    mv raft/server.py.correct raft/server.py
    check_status 'after the fix it passes' 0 "$ordeal" gate tests/deposed.yaml
}

case_again() {
    stale_raft again
    types "get 1 --node $old"
    check 'the first stale read has a witness' said 'VIOLATION stale read: '
    types "get 1 --node $old"
    check 'the second is marked too' said 'VIOLATION stale read, again'
    for line in 'put 1 12' 'get 1'; do
        types "$line"
        check "'$line' is not" [ "$(grep -c '^VIOLATION' said)" = 0 ]
    done
    types "get 1 --node $old"
    check 'a third one after a write is' said 'VIOLATION stale read, again'
    types down
}

# The ids of bookings differ in each run.
case_own_double() {
    cp -r --no-preserve=mode "$ORDEAL_SRCDIR/tests/sessions/seats" .
    echo 'workloads: {reservations: {params: {ttl_ms: 0}}}' >>seats/system.yaml
    types 'up ./seats --knob bug=fail-open'
    types 'ask reserve resource=3 holder=1'
    types "ask release resource=3 holder=1 reservation=$(grep -o 'b[0-9a-f]\{8\}' said | head -n 1)"
    types 'ask reserve resource=3 holder=2'
    types 'fault inject partition --target n2'
    check 'nothing is marked yet' is_calm
    types 'ask reserve resource=3 holder=3 --node n2'
    keep 'double allocation' seats.yaml
    fails 'double allocation' seats.yaml
    check_status 'without it, the file passes' 0 "$ordeal" run seats.yaml --knob bug=none
    check "the release has used that run's id" grep 'step: 2 release.*"code":"ok"' "$work/err"
    check 'the pass names the step that failed' grep '^note  *optional steps.* step 5 (reserve.*failed' "$work/out"
    check_status 'a gate passes too' 0 "$ordeal" gate seats.yaml --knob bug=none --output excused
    for file in "$work/out" excused/gates/*/summary.md; do
        check "and counts that step in ${file##*/}" grep '1 optional step did not succeed' "$file"
    done
    sed 's/, optional: true//' seats.yaml >strict.yaml
    check_status 'a step that must succeed and fails is not a pass' 4 "$ordeal" run strict.yaml --knob bug=none
    check 'and is named' grep 'step 5 (reserve.*failed' "$work/out"
}

# The first booking may have expired, for all that system.yaml says.
case_unset_ttl() {
    cp -r --no-preserve=mode "$ORDEAL_SRCDIR/tests/sessions/seats" untold
    types 'up ./untold --knob bug=fail-open'
    types 'ask reserve resource=3 holder=1'
    types 'fault inject partition --target n2'
    types 'ask reserve resource=3 holder=2 --node n2'
    check 'the response is marked as undecided' said "undecided double_allocation: add 'ttl_ms: 0'"
    check 'only once' [ "$(grep -c '^undecided' said)" = 1 ]
    check 'and not as a violation' is_calm
    $terminal new-session -d -s "watch-$case" -x 80 -y 24 "$ordeal watch"
    check 'watch shows it' soon shows '^undecided  double_allocation: ' "watch-$case"
    types 'ask reserve resource=4 holder=2'
    check 'the next one is not' [ "$(grep -c undecided said)" = 0 ]
    check_status 'finish measures the TTL, and decides' 1 "$ordeal" finish
}

case_unset_ttl_load() {
    cp -r --no-preserve=mode "$ORDEAL_SRCDIR/tests/sessions/seats" busy
    types 'up ./busy --knob bug=fail-open'
    types 'fault inject partition --target n2'
    "$ordeal" load --rate 200 >/dev/null
    check 'what the load finds shows at an idle prompt' soon shows '^undecided  double_allocation: '
    types down
}

# Each node books by itself when it is cut off, so a seat has two holders, or the first has expired.
case_declared() {
    cp -r --no-preserve=mode "$ORDEAL_SRCDIR/tests/sessions/seats" declared
    for param in 'stock: 2' 'ttl_ms: 500'; do
        echo "{id: declared, system: {name: ./declared, knobs: {bug: fail-open}},
            workload: {name: reservations, $param}, steps: [
            {ask: reserve, args: {resource: 3, holder: 1}}, {fault: partition, target: n2},
            {ask: reserve, args: {resource: 3, holder: 2}, node: n2, after: 1s}]}" >declared.yaml
        check_status "a step has the workload's $param" 0 "$ordeal" run declared.yaml
    done
}

# Neither a key beyond the workload's nor a server that is still starting may hide a bug.
case_hidden() {
    "$ordeal" system new kv >/dev/null
    echo '{id: unread, system: ./kv, nodes: 1, workload: register, steps: [{ask: put, args: {key: 77, value: 1}}, {fault: kill}]}' >unread.yaml
    check 'a write that no step reads' "$ordeal" run unread.yaml
    check_status 'is in the history' 0 "$ordeal" history cat --key 77 --function read --kind ok
    check 'with a final read' grep 'value=1' "$work/out"
    cp -r --no-preserve=mode "$ORDEAL_SRCDIR/tests/sessions/seats" slow
    sed -i 's/start: exec/start: sleep 2; exec/' slow/system.yaml
    cat >restart.yaml <<'END'
{id: restart, system: ./slow, workload: reservations, steps: [
  {ask: reserve, args: {resource: 1, holder: 1}}, {fault: kill, target: n1}, {heal: kill},
  {ask: reserve, args: {resource: 1, holder: 2}, node: n1, optional: true}]}
END
    check_status 'an optional step waits for a restarted server' 1 "$ordeal" run restart.yaml
    check 'which has forgotten its booking' grep 'double allocation' "$work/out"
}

lists() { cp -rT --no-preserve=mode "$ORDEAL_SRCDIR/tests/sessions/lists" lists; }

# The server loses each write of a key from 70 on when it restarts.
# unread STATUS WORKLOAD STEP
unread() {
    echo "{id: unread, system: ./lists, workload: $2, steps: [$3, {fault: kill}]}" >unread.yaml
    check_status "$2: $3 ends with $1" "$1" "$ordeal" run unread.yaml
}

case_unread() {
    lists
    for key in 67 77; do
        lost=$((key >= 70))
        unread "$lost" set "{ask: add, args: {key: $key, value: 5}}"
        unread "$lost" append "{ask: txn, args: {value: [[append, $key, 5]]}}"
        unread "$lost" following "{ask: add, args: {key: $key, value: 5}}"
    done
    unread 0 ranged '{ask: add, args: {key: 1, value: 5}}'
    unread 4 ranged '{ask: add, args: {key: 1, value: 5}}, {ask: add, args: {key: 77, value: 6}}'
    check 'which names the key' grep 'key 77 was written, but got no final read' "$work/out"
}

case_newcomer() {
    lists
    cd lists || return
    "$ordeal" up . --workload set --output fresh >said || bail_out 'no cluster'
    $terminal new-session -d -s plain -x 80 -y 24 -c "$PWD" "$ordeal watch fresh"
    $terminal new-session -d -s named -x 80 -y 24 "$ordeal watch --cluster default"
    for view in plain named; do
        check "a $view watch shows it before any operation" soon shows '^nodes n1' "$view"
    done
    check_status 'the watch of another directory ends' 0 timeout 20 "$ordeal" watch .
    check_status 'an unknown cluster is refused' 64 "$ordeal" watch --cluster other
    types status
    check 'status has no empty field' said ' commit [0-9]* [^:]*$'
    types 'put 7 5'
    check 'a terminal gets the request as text' said 'ms) POST /sets/7/5 -> 200'
    for view in plain named; do
        check "the $view watch goes on to the bundle" soon shows 'session  ok [1-9]' "$view"
        check 'and shows the logs' soon shows ' n1  *lists.log ' "$view"
    done
    types 'put 7 5'
    check 'a set refuses a repeated value' said 'sent before'
    types 'fault inject power-cut --target n1'
    check 'a terminal gets its proof in words' said 'effect confirmed [^{"]*$'
    check_status 'fault facts' 0 "$ordeal" fault facts
    check 'gives a pipe JSON' grep '^    n1 {"' "$work/out"
    types 'fault heal all'
    check_status 'the first write after a power cut succeeds' 0 "$ordeal" put 7 6
    check 'a pipe gets the request in JSON' grep -F '{"request":"POST /sets/7/6\n' "$work/out"
    echo '{workload: set, steps: [{fault: kill}]}' >old.yaml
    "$ordeal" save old.yaml >said
    check "save says that it replaces another's file" said "^replaced 'old.yaml'"
    "$ordeal" save ./old.yaml >said
    check 'but not its own' said '^saved 4 steps'
    check 'the file names system.yaml' grep '^system: .\?\.\.\./system.yaml' old.yaml
    check 'the session passes' "$ordeal" finish
    cd ..
    check 'and so does the file' "$ordeal" run lists/old.yaml
}

case_loopback() {
    lists
    sed -i 's/{address}/127.0.0.1/' lists/system.yaml
    "$ordeal" system test ./lists >said 2>&1
    check 'system test ends at a server on localhost' grep '^MISSING.* after 10 s.*only on localhost' said
}

case_load() {
    types 'up --bug double-allocation'
    check_status 'an empty session is not saved' 64 "$ordeal" save empty.yaml
    "$ordeal" fault inject net-delay --target backup-1 delay=50ms >/dev/null
    $terminal send-keys -t shell: -l 'sta'
    "$ordeal" load --rate 200 >/dev/null
    check 'a violation of the load shows at an idle prompt' soon shows '^VIOLATION  double allocation: '
    check 'the typed letters stay' soon shows '^default> sta$'
    echo mine >notes.yaml
    check_status 'no other file is overwritten' 64 "$ordeal" save notes.yaml
    check_status 'the verdict agrees' 1 "$ordeal" finish
    bundle=$(realpath runs/latest)
    check 'one kind of fault makes a plan' json_is "$bundle/plan.json" 'len(j["faults"]) == 1'
    check 'which is accepted' "$ordeal" run "$bundle/scenario.yaml" --plan "$bundle/plan.json"
    check_status 'the steps pass without the bug' 0 "$ordeal" run "$bundle/scenario.yaml"
    check 'and have run the load' grep 'load 200/s: running' "$work/err"
}

[ $# != 0 ] || set -- stale retried double own_stale again own_double unset_ttl unset_ttl_load declared hidden unread newcomer loopback load
$terminal new-session -d -s keeper cat
for case; do
    note "$case"
    $terminal new-session -d -s shell -x 80 -y 24 "$ordeal shell"
    soon has_prompt_after 0 || bail_out 'no prompt'
    "case_$case"
    $terminal kill-session -t shell
done
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
