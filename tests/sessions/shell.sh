#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# 'ordeal shell': scripts, completion, and a session that somebody types into a
# terminal, from the first command to the verdict.
set -u
# shellcheck source=tests/lib/tap.sh disable=SC1091
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
work=${work:?}
export HOME="$work"
unset XDG_STATE_HOME ORDEAL_CLUSTER
bundle=$ORDEAL_OUTPUT/latest

need_local_nodes

# ---- scripts ----

cat >"$work/script" <<'END'
# Lines of the documentation can be pasted.
ordeal up --name "s"     # a cluster
load --rate 100
load --rate 50
fault inject pause --target n1
undo
undo
status
undo
undo
sleep 0.1
finish
END
check_status 'a script' 0 "$ordeal" shell "$work/script"
check 'undo heals' grep -q '^fault heal 1$' "$work/out"
check 'and brings back the rate' grep -q '^load --rate 100$' "$work/out"
check 'which is so then' grep -A 3 '^no fault is active$' "$work/out"
check 'and ends the load' grep -q '8 clients at rest' "$work/out"
check 'until nothing is left' grep -q '^nothing is left to undo$' "$work/out"
check_status 'the first line that fails ends it' 64 \
    sh -c 'printf "help\nstatus\nup\n" | "$1" shell' sh "$ordeal"
check 'and is named' grep -q "line 2 ended with status 64: status" "$work/err"
check_status 'a quote must end' 64 sh -c 'echo "get \"3" | "$1" shell -' sh "$ordeal"
check_status 'a script must be there' 64 "$ordeal" shell "$work/none"
check_status 'a comment may have an apostrophe' 0 \
    sh -c 'echo "sleep 1ms1us # it'\''s short" | "$1" shell' sh "$ordeal"
check_status 'a cluster in use must be up' 64 sh -c 'echo "use none" | "$1" shell' sh "$ordeal"
check_status 'without Python' 3 bwrap --dev-bind / / --bind /dev/null "$(realpath /usr/bin/python3)" \
    --setenv PATH /none "$ordeal" shell "$work/script"
check 'it says so' grep -q 'it needs Python 3' "$work/err"

cat >"$work/script" <<'END'
up --name one
load
up --name two
undo
use one
down
use two
down
up
status
down
END
check_status 'lines are about the latest cluster, or the one in use' 0 "$ordeal" shell "$work/script"
check 'nothing of another is undone' grep -q '^nothing is left to undo$' "$work/out"

# ---- completion ----

completes() {
    expected=$1
    shift
    "$ordeal" shell --complete -- "$@" >"$work/words"
    [ "$(xargs <"$work/words")" = "$expected" ] || { cat "$work/words" && false; }
}
check 'commands' completes 'load logs' lo
check 'their options' completes '--rate' load --ra
check 'faults' completes 'pause partition' fault inject pa
check 'parameters' completes 'shape= direction= peers=' fault inject partition ''
check 'and their words' completes 'shape=one_way shape=one shape=one-way' fault inject partition shape=on
check 'workloads' completes 'lock locked_register' load lock
check 'what bash asks' bash -c '
    PATH=$ORDEAL_BUILDDIR:$PATH
    . "$ORDEAL_SRCDIR/harness/cli/completion.bash"
    COMP_WORDS=(ordeal fault inj) COMP_CWORD=2
    _ordeal 2>/dev/null
    [ "${COMPREPLY[*]}" = inject ]'
# completes_in_zsh WORDS FOUND: with the two functions of zsh that it calls.
completes_in_zsh() {
    found=$(PATH=$ORDEAL_BUILDDIR:$PATH zsh -fc '
        compadd() { shift ${@[(i)--]}; print -rn -- "$@ "; (( $# )) }
        _files() { print -rn files }
        words=("${(@s: :)1}") CURRENT=${#words}
        . "$ORDEAL_SRCDIR/harness/cli/completion.zsh"' - "$1")
    [ "$(echo "$found" | xargs)" = "$2" ] || { echo "$found" && false; }
}
if have 'completion in zsh' zsh; then
    check 'what zsh asks' completes_in_zsh 'ordeal fault inj' inject
    check 'parameters in zsh' completes_in_zsh \
        'ordeal fault inject partition ' 'shape= direction= peers='
    check 'else it is a file' completes_in_zsh 'ordeal check register.e' files
fi

# ---- a terminal ----

need tmux
terminal="tmux -S $work/tmux -f /dev/null"
trap '$terminal kill-server 2>/dev/null; tap_end' EXIT

screen() {
    $terminal capture-pane -p -J -S -2000 -t shell
}
# sees PATTERN: it comes to the screen within 30 s.
sees() {
    tries=0
    until screen | grep -q -- "$1"; do
        [ $((tries += 1)) -le 150 ] || { screen; return 1; }
        sleep 0.2
    done
}
# types PROMPT TEXT KEY...: waits for the prompt, and types there.
types() {
    sees "$1" || return 1
    $terminal send-keys -t shell -l -- "$2"
    shift 2
    $terminal send-keys -t shell "$@"
}

mkdir -p "$work/.local/state/ordeal"
printf '%s\n' _HiStOrY_V2_ 'fault\040list' >"$work/.local/state/ordeal/history"
$terminal new-session -d -s shell -x 150 -y 50 "trap : INT; $ordeal shell; echo left with \$?; sleep 60"
check 'a cluster comes up' types '^ordeal> $' 'up' Enter
check 'a shell on a node' types '^default> $' 'ssh n1' Enter
check 'gives the terminal back' types '^root@n1.*# $' 'exit' Enter
check 'the cluster is there' sees '^default> $'
check 'with its arguments' completes 'resource= holder= ttl=' ask reserve ''
check 'clients begin' types '^default> $' 'load --rate 200' Enter
check 'completion writes a command' types '^default 200/s> $' 'fault inj' Tab
check 'and a fault' types 'fault inject $' 'part' Tab
check 'one link is cut one way' types 'partition $' '--target n2 shape=one_way peers=n1' Enter
check 'the prompt says so' types '^default \[1 partition n2\] 200/s> $' 'fault facts' Enter
check 'the facts have the link' sees 'probes .*n1>n2 cut, n2>n1 cut$'
check 'Ctrl-C drops a line' types '200/s> $' 'finish' C-c
check 'the status has the link' types '200/s> $' 'status' Enter
check 'and its direction' sees 'on the links n1>n2$'
check 'it heals' types '200/s> $' 'undo' Enter
check 'with proof' sees 'fault 1 partition n2.*: heal confirmed'
check 'a verdict' types '^default 200/s> $' 'finish' Enter
check 'which is passed' sees '^passed  by-hand'
check 'it ends' types '^ordeal> $' 'exit' Enter
check 'in order' sees 'left with 0'
check 'the bundle has the fault' json_is "$bundle/manifest.json" \
    '[(f["fault"], f["heal"]) for f in j["faults"]] == [("partition", "confirmed")]'
check 'lines are remembered' grep -q finish "$work/.local/state/ordeal/history"
check "so are those in libedit's format" grep -qx 'fault list' "$work/.local/state/ordeal/history"
check 'nothing is left' [ ! -e "$work/ordeal-$(id -u)" ]
done_testing
