#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A guest whose image has Debian packages: their programs run at their ordinary
# paths, and what they write to /etc and /var outlives a power cut.
#
# Functions are called by 'check'; '$' in quotes is for the guest's shell.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
# shellcheck source=tests/lib/guest.sh
. "$ORDEAL_SRCDIR/tests/lib/guest.sh"

need_image
check_status 'the image with etcd-server is built' 0 \
    "$ordeal" image build --packages etcd-server
image=$(cat "$work/out")
sed 's/^/# /' "$work/err"

config_make
truncate -s 256M "$work/data.img"
check 'the guest boots and SSH answers' guest_start
[ -n "$qemu" ] || {
    done_testing
}
note "SSH answered after $boot_ms ms"
check 'etcd is at its ordinary path' \
    guest '/usr/bin/etcd --version | grep "^etcd Version"'
check 'its user is there' guest 'id etcd && [ "$(stat -c %U /var/lib/etcd)" = etcd ]'
# A build of tomorrow has the same bytes.
check 'no account has the day of the build' guest \
    '[ "$(cut -d: -f3 /etc/shadow | sort -u)" = 19675 ]'

etcd_serves() {
    for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do
        guest 'wget -q -O - http://127.0.0.1:2379/health' && return 0
        sleep 1
    done
    guest 'tail -n 5 /data/log/etcd.log'
    return 1
}
check 'it starts as a service' guest \
    'svc start etcd -- /usr/bin/etcd --data-dir /data/etcd --logger zap'
check 'and serves' etcd_serves
guest 'free -m; df -h' | sed 's/^/# /'
check 'a guest of 192 MiB has room left' \
    guest '[ "$(sed -n "s/^MemAvailable: *\([0-9]*\) kB/\1/p" /proc/meminfo)" -gt 50000 ]'

check 'the root is read-only' not guest 'touch /x || touch /usr/x'
check '/etc and /var are writable' guest \
    'echo kept >/etc/kept && echo kept >/var/lib/etcd/kept && sync'
guest_cut
check 'boot after a power cut' guest_start
check 'what was synced there survived' \
    guest 'cat /etc/kept /var/lib/etcd/kept'
guest reboot >/dev/null 2>&1
check 'an orderly reboot ends' guest_ends
check 'boot after it' guest_start
check '/data was unmounted, and all that lies on it' \
    not guest 'dmesg | grep "EXT4-fs (vdc): recovery complete"'
done_testing
