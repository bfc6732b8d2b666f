#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if Kea acknowledges a lease that is only in the page cache, where a power cut loses
# it. It needs strace:
#   kea-no-fsync.sh kea/app
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
export LD_LIBRARY_PATH="$app/lib" KEA_LOCKFILE_DIR=none KEA_PIDFILE_DIR="$work" KEA_LFC_EXECUTABLE="$app/sbin/kea-lfc"
cat >dhcp4.json <<END
{"Dhcp4": {"subnet4": [{"id": 1, "subnet": "192.0.2.0/24"}],
           "lease-database": {"type": "memfile", "name": "leases.csv"},
           "control-socket": {"socket-type": "unix", "socket-name": "socket"},
           "hooks-libraries": [{"library": "$app/lib/kea/hooks/libdhcp_lease_cmds.so"}]}}
END

ask() { python3 -c '
import socket, sys
with socket.socket(socket.AF_UNIX) as kea:
    kea.connect("socket")
    kea.sendall(sys.argv[1].encode())
    print(kea.recv(4096).decode())' "$1"; }

strace -f -y -s 80 -o calls -e trace=openat,write,writev,sendto,sendmsg,fsync,fdatasync,sync,syncfs \
    timeout 120 "$app/sbin/kea-dhcp4" -c dhcp4.json >server.log 2>&1 &
until grep -qs DHCP4_STARTED server.log; do
    kill -0 $! 2>/dev/null || give_up 'Kea does not start'
    sleep 0.2
done
ask '{"command": "lease4-add", "arguments": {"ip-address": "192.0.2.7", "hw-address": "02:00:00:00:00:07"}}' >response
ask '{"command": "shutdown"}' >/dev/null
wait
grep -q '"result": 0' response || give_up "the lease was refused: $(cat response)"
grep -E 'leases.csv(>|", O_)|Lease.for.*added|sync[a-z]*\(' calls | grep -v server.log
grep -qE 'sync[a-z]*\(|leases.csv.*O_D?SYNC' calls
