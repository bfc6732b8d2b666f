# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2154 # $work and $ordeal are tap.sh's
# For tests of deterministic runs. They get an empty cache, but for the root images.
need x86-64 vm
need_image
# shellcheck source=tests/images/lib.sh disable=SC1091
. "$ORDEAL_SRCDIR/tests/images/lib.sh"
unset ORDEAL_VERBOSE
cd "$work" || exit 99

# says STATUS PATTERN COMMAND...: it ends so, and its output, kept in 'said', has such a line.
says() {
    says_status=$1 says_pattern=$2
    shift 2
    "$@" >"$work/said" 2>&1 </dev/null
    set -- $?
    cat "$work/said"
    [ "$1" = "$says_status" ] && grep -qE -e "$says_pattern" "$work/said"
}

# qemu_of PID: the QEMU below that process.
qemu_of() {
    for child in $(pgrep -P "$1"); do
        grep -q '^qemu' "/proc/$child/comm" 2>/dev/null && echo "$child"
        qemu_of "$child"
    done
}

# until_true COMMAND...: for at most ten minutes.
until_true() {
    for _ in $(seq 6000); do
        "$@" && return
        sleep 0.1
    done
    return 1
}
