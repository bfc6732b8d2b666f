# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# TAP for shell tests.  A test sources this, calls 'check NAME COMMAND...' and
# ends with 'done_testing'.  $work is a private directory that stays if the test fails.
tap_count=0
tap_failures=0
ordeal=${ORDEAL_BUILDDIR:?run me with tests/run}/ordeal
tap_passed=
if [ -n "${ORDEAL_TEST_DIR-}" ]; then
    work=$(mktemp -d "$ORDEAL_TEST_DIR/XXX") # tests/run removes it
else
    work=$(mktemp -d /tmp/ordeal.XXXXXX)
fi || exit 99
export ORDEAL_SEED="${ORDEAL_SEED:-1}" ORDEAL_CASES="${ORDEAL_CASES:-3}"
# Clusters that a failed test left up end with it.
tap_end() {
    for tap_cluster in "$work"/ordeal-*/*/name; do
        [ ! -e "$tap_cluster" ] || "$ordeal" down --cluster "${tap_cluster%/name}" >/dev/null 2>&1
    done
    if [ -z "${ORDEAL_TEST_DIR-}" ]; then
        if [ -n "$tap_passed" ]; then rm -rf "$work"; else echo "# kept $work" >&2; fi
    fi
}
trap tap_end EXIT
trap 'exit 130' INT TERM
# Nothing that a test starts may be mistaken for a user's.
export ORDEAL_OUTPUT="$work/runs" TMPDIR="$work"
unset XDG_RUNTIME_DIR ORDEAL_CLUSTER
# The crash or the timeout that a test plants is a violation on a loaded host too.
# tests/verdicts/false-verdicts.sh tests the default, on a calm and a starved host.
export ORDEAL_IGNORE_STARVATION=1
# Tests match the details. tests/commands/output.sh tests the default.
export ORDEAL_VERBOSE=1

# have NAME NEED...: whether the host meets these needs (tests/lib/probe).  If it
# does not, the point NAME is reported as skipped.  Tests skip in no other way.
have() {
    tap_name=$1
    shift
    tap_reason=$("$ORDEAL_SRCDIR/tests/lib/probe" "$@")
    case $? in
    0) return 0 ;;
    77) echo "ok $((tap_count += 1)) - $tap_name # SKIP $tap_reason" ;;
    *) bail_out 'tests/lib/probe failed' ;;
    esac
    return 1
}

# need NEED...: skips the rest of the test unless the host meets these needs.
need() {
    have 'all remaining points' "$@" || done_testing
}

# bail_out REASON: ends the test as a failure.
bail_out() {
    echo "Bail out! $1"
    exit 99
}

note() {
    printf '# %s\n' "$@"
}

# check NAME COMMAND...: one point; shows the command's output when it fails.
check() {
    tap_count=$((tap_count + 1))
    tap_name=$1
    shift
    if { [ $# != 0 ] && "$@"; } >"$work/check.out" 2>&1; then
        echo "ok $tap_count - $tap_name"
    else
        echo "not ok $tap_count - $tap_name"
        printf '#   %s\n' "failed: $*"
        tail -n 20 "$work/check.out" | sed 's/^/#   /'
        tap_failures=$((tap_failures + 1))
        touch "$work/.failed" # a subshell's count is lost
    fi
}

# check_status NAME EXPECTED COMMAND...: the exit status is exactly that.
check_status() {
    status_name=$1 status_expected=$2
    shift 2
    "$@" >"$work/out" 2>"$work/err"
    status_got=$?
    check "$status_name" status_is
}
status_is() {
    [ "$status_got" = "$status_expected" ] && return 0
    echo "exit status $status_got, expected $status_expected"
    tail -n 15 "$work/out" "$work/err"
    return 1
}

# not_found ARGUMENT...: grep has read all that it was given, and found nothing.  '! grep'
# would also pass if a file is missing.
not_found() {
    grep "$@"
    [ $? = 1 ]
}

# spawn COMMAND...: starts a nested case in the background, once fewer than $ORDEAL_CASES
# of them run.  tests/run derives that number from the test's cores.
spawn() {
    tap_slot=0
    until [ ! -d "$work/.slot$tap_slot" ] && mkdir "$work/.slot$tap_slot" 2>/dev/null; do
        tap_slot=$(((tap_slot + 1) % ORDEAL_CASES))
        [ $tap_slot != 0 ] || sleep 0.2
    done
    (
        trap 'rmdir "$work/.slot$tap_slot"' EXIT
        ("$@")
    ) &
}

# json FILE EXPRESSION: a Python expression over the parsed file 'j' prints.
json() {
    python3 -c 'import json, sys
j = json.load(open(sys.argv[1]))
r = eval("(" + sys.argv[2] + ")")
print(r if not isinstance(r, bool) else str(r).lower())' "$1" "$2"
}

# json_is FILE EXPRESSION: it is true.
json_is() {
    [ "$(json "$1" "bool($2)")" = true ] && return 0
    echo "not true: $2"
    json "$1" "$(printf '%s' "$2" | sed 's/ *\(>=\|<=\|==\|<\|>\).*//')" 2>/dev/null
    return 1
}

# This test's virtual machines and helpers that still run (QEMU command lines
# name the private directory).
ours_running() {
    pgrep -a -u "$(id -u)" -f '^(/usr/bin/)?(qemu-system|nbdkit|bwrap)' | grep -F "$work"
}
nothing_left() {
    [ -z "$(ours_running)" ] && return 0
    ours_running
    return 1
}

# Virtual machines, or what $ORDEAL_PROVIDER makes instead.
need_vm() {
    if [ "${ORDEAL_PROVIDER-}" = local ]; then
        need local-nodes
    else
        need vm
        need_image
    fi
}

# Sets $image to the directory of this build's guest image.
need_image() {
    need guest-image
    # shellcheck disable=SC2034 # for the test
    image=$("$ordeal" image path 2>"$work/err") ||
        bail_out "ordeal image path: $(tail -n 1 "$work/err")"
}

# It starts no program, which could take seconds on a busy host.
list_family() {
    echo "$1"
    for tap_task in /proc/"$1"/task/*; do
        tap_children=
        read -r tap_children <"$tap_task/children"
        for tap_child in $tap_children; do list_family "$tap_child"; done
    done 2>/dev/null
}

# stall_family PID SECONDS: the process and its descendants get no CPU for so long.
stall_family() {
    list_family "$1" >"$work/family"
    xargs kill -STOP <"$work/family"
    sleep "$2"
    xargs kill -CONT <"$work/family"
}

need_local_nodes() {
    export ORDEAL_PROVIDER=local
    need local-nodes
    { "$ordeal" up && "$ordeal" down; } >"$work/up" 2>&1 ||
        bail_out "ordeal up and down: $(tail -n 1 "$work/up")"
}

# need_release PACKAGE[=VERSION]: sets $release to the directory of that package
# of conda-forge, which stays in Ordeal's cache.
need_release() {
    release=${ORDEAL_CACHE_DIR:-${XDG_CACHE_HOME:-$HOME/.cache}/ordeal}/$(echo "$1" | tr '=' -)
    [ ! -d "$release/bin" ] || return 0
    need micromamba
    mkdir -p "${release%/*}"
    (
        flock 9 # another test may be fetching it
        [ ! -d "$release/bin" ] || exit 0
        rm -rf "$release.new"
        CONDA_PKGS_DIRS=$work/packages timeout 300 micromamba create -y -q \
            -p "$release.new" -c conda-forge --override-channels "$1" &&
            mv "$release.new" "$release"
    ) 9<"${release%/*}" >"$work/fetch" 2>&1 || bail_out "micromamba: $(tail -n 1 "$work/fetch")"
}

done_testing() {
    echo "1..$tap_count"
    [ "$tap_failures" = 0 ] && [ ! -e "$work/.failed" ] && tap_passed=yes
    exit
}
