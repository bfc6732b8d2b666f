#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# One cluster of virtual machines, by hand: commands on it, one fault of each
# family with the proof of effect and heal, then its holder is killed while a
# fault is in force.  All faults, and a death at each of their steps, are
# fault-matrix.sh's.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need_vm
# shellcheck source=tests/lib/fault-rows.sh
. "$ORDEAL_SRCDIR/tests/lib/fault-rows.sh"

# Who reads our output to its end does not wait for the end of the cluster.
up_in_a_pipe() {
    timeout 300 sh -c '"$1" up 2>&1 | cat' sh "$ordeal"
}
check_status 'up brings three nodes, also in a pipe' 0 up_in_a_pipe
check 'and says so' grep -q '^up: 3 nodes' "$work/out"
check_status 'status shows a primary' 0 "$ordeal" status
check 'and two backups' test "$(grep -c backup "$work/out")" = 2
check_status 'exec runs a program' 0 "$ordeal" exec n2 -- cat /proc/sys/kernel/hostname
check 'on that node' grep -qx n2 "$work/out"
check_status 'its exit status comes back' 7 "$ordeal" exec n1 -- sh -c 'exit 7'
check 'a guest may open as many files as a container' test "$("$ordeal" exec n1 -- sh -c 'ulimit -Hn')" -ge 524288
check_status 'ssh takes a command, too' 0 "$ordeal" ssh n3 'hostname; true'
check 'on that node' grep -qx n3 "$work/out"
check_status 'logs prints the daemon log' 0 "$ordeal" logs n1
check 'which is not empty' test -s "$work/out"
check_status 'a second up is refused' 64 "$ordeal" up

# Processes, network (in the guest and on the wire), clock, files, disk, machine.
for fault in kill partition net-drop clock-bump file-flip disk-error vm-pause \
    memory-pressure power-cut; do
    check 'the cluster serves' serves
    check "$fault: effect and heal proven, healed twice" matrix_row "$fault"
    note "$(cut -c1-300 "$work/row.inject")"
done

check 'the cluster serves' serves
"$ordeal" fault inject partition --target n1 --die-after injected >"$work/died" 2>&1
check_status 'the holder died; recover heals and ends what is left' 0 \
    "$ordeal" recover --output "$work/runs"
check 'with proof' grep -q 'partition: undone, heal confirmed' "$work/err"
check 'nothing is left' nothing_left
check_status 'and there is no cluster' 64 "$ordeal" status
done_testing
