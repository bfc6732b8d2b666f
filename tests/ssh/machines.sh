#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The provider ssh as root on virtual machines, for what namespaces cannot show:
# a disk image, netem, the kernel's clock and a real power cut.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/ssh/lab.sh
. "$ORDEAL_SRCDIR/tests/ssh/lab.sh"

start_lab --nodes 3
on n1 'tc qdisc add dev cluster root handle 7: prio'

state() {
    on n1 'nft list ruleset; tc qdisc; ip -br link; ls /data; losetup -a; pidof ordeal-replica
        pidof ordeal-host; cat /proc/net/udp /etc/hosts'
}
as_before() { state | diff before -; }
clock_is_right() {
    earliest=$(date +%s)
    seen=$(on n1 'date +%s')
    [ "$seen" -ge $((earliest - 30)) ] && [ "$seen" -le $(($(date +%s) + 30)) ]
}
not() { ! "$@"; }
inject() { "$ordeal" fault inject --cluster test "$@"; }
inject_and_heal() { inject "$@" && "$ordeal" fault heal --cluster test all; }
state >before

check_status 'a cluster starts on the machines' 0 "$ordeal" up --provider ssh --name test
[ "$tap_failures" = 0 ] || done_testing
check 'disk-fill' inject disk-fill --target n1
check "leaves space on the host's disk" on n1 'head -c 9000000 /dev/zero >/data/x && rm /data/x'
check 'and heals' "$ordeal" fault heal --cluster test all
for fault in netem cpu-pressure; do
    check "$fault is proven and healed" inject_and_heal $fault --target n1
done
check 'so is a power cycle' inject_and_heal vm-stop --target n2

check 'clock-bump' inject clock-bump --target n1 step=200000
check "moves the host's clock" not clock_is_right
check 'fs-freeze' inject fs-freeze --target n1
check "does not freeze the host's disk" on n1 'touch /data/x && sync /data/x && rm /data/x'
# 'down' reads no journal: the node itself must undo both when it ends.
holder=$(dirname "$(grep -l '"provider": "ssh"' ordeal-*/*/cluster.json)")
kill -KILL "$(cut -d' ' -f1 "$holder/owner")"
check_status 'down ends the cluster of a dead driver' 0 "$ordeal" down --cluster "$holder"
check 'the clock is right again' clock_is_right
check 'no loop device, rule, process or file is left' as_before
check_status 'the machines end' 0 "$ordeal" down --cluster lab
done_testing
