#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A cluster of virtual machines, by hand: up, status, exec, logs, faults, the death of
# its holder, and down.  fault-matrix.sh proves the effect and the heal of each fault.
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
"$ordeal" status --format json >"$work/status.json"
check 'and where clients reach each node' json_is "$work/status.json" \
    'b"\"n1\"" in __import__("urllib.request").request.urlopen("http://127.0.0.1:%d/v1/status" % j[0]["client_port"]).read()'
check_status 'exec runs a program' 0 "$ordeal" exec n2 -- cat /proc/sys/kernel/hostname
check 'on that node' grep -qx n2 "$work/out"
check_status 'its exit status comes back' 7 "$ordeal" exec n1 -- sh -c 'exit 7'
check 'it has our standard input, and words as they are' \
    sh -c '[ "$(echo in | "$1" exec n1 -- sh -c "cat; echo \"\$1\"" sh "a  \$b")" = "$(printf "in\na  \$b")" ]' \
    sh "$ordeal"
check 'a guest may open as many files as a container' test "$("$ordeal" exec n1 -- sh -c 'ulimit -Hn')" -ge 524288
check_status 'ssh takes a command, too' 0 "$ordeal" ssh n3 'hostname; true'
check 'on that node' grep -qx n3 "$work/out"
check_status 'logs prints the daemon log' 0 "$ordeal" logs n1
check 'which is not empty' test -s "$work/out"
check_status 'a second up is refused' 64 "$ordeal" up

check_status 'links of clients can be cut by hand' 0 \
    "$ordeal" fault inject net-drop --target n1 links=clients
check_status 'a file that is not there cannot be harmed' 3 \
    "$ordeal" fault inject disk-corrupt 'path=/data/nowhere/*'
check 'which is one line' test "$(wc -l <"$work/err")" = 1
check_status 'machines lose their power' 0 \
    "$ordeal" fault inject power-cut --target '[n2,n3]'
check_status 'facts do not wait for those that are off' 0 \
    timeout 25 "$ordeal" fault facts
check_status 'everything is healed' 0 "$ordeal" fault heal all
check_status 'a fault that there is not is no success' 64 "$ordeal" fault heal kil

check 'the cluster serves' serves
"$ordeal" fault inject partition --target n1 --die-after injected >"$work/died" 2>&1
check_status 'the holder died; recover heals and ends what is left' 0 \
    "$ordeal" recover --output "$work/runs"
check 'with proof' grep -q 'partition: undone, heal confirmed' "$work/err"
check 'nothing is left' nothing_left
check_status 'and there is no cluster' 64 "$ordeal" status

check_status 'up works again' 0 "$ordeal" up
check_status 'down ends it' 0 "$ordeal" down
check 'nothing is left' nothing_left
check_status 'down again says that there is nothing' 0 "$ordeal" down

printf 'binary: %s\narguments: [--no-such-option]\ncapabilities: [allocator]\n' \
    "$ORDEAL_BUILDDIR/ordeal-replica" >"$work/broken.yaml"
check_status 'a daemon that does not start ends up at once' 3 \
    timeout 60 "$ordeal" up -n 1 --system "$work/broken.yaml"
check 'and is quoted' grep -q 'n1: the daemon exited; its log ends: .*no-such-option' "$work/err"
check 'nothing is left of that' nothing_left

# Given up while machines boot, it ends with all of them.
give_up() {
    "$ordeal" up 2>"$work/err" &
    sleep 4
    kill -INT $!
    wait $!
}
check_status 'up can be given up' 4 give_up
check 'nothing is left then, either' nothing_left
check_status 'and there is no cluster' 64 "$ordeal" status
done_testing
