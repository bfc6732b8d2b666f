#!/busybox sh
# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# The initrd of a deterministic run (harness/replay/README.md). The guest has no
# disk: the root image and two tar files are persistent memory. It makes the
# root writable, unpacks Ordeal and the system's files, and hands over.
set -e
/busybox mount -t devtmpfs dev /dev
while read -r module; do
    /busybox insmod "$module"
done </modules/list
until [ -e /dev/pmem0 ] && [ -e /dev/pmem1 ] && [ -e /dev/pmem2 ]; do
    /busybox usleep 1000
done
/busybox mkdir /lower /changes /new
/busybox mount -t ext4 -o ro,dax /dev/pmem0 /lower
/busybox mount -t tmpfs -o size=100%,nr_inodes=0 changes /changes
/busybox mkdir /changes/upper /changes/work
/busybox mount -t overlay \
    -o lowerdir=/lower,upperdir=/changes/upper,workdir=/changes/work root /new
/busybox tar -x -C /new -f /dev/pmem1
/busybox tar -x -C /new -f /dev/pmem2
/busybox mount -o move /dev /new/dev
exec /busybox switch_root /new /bin/sh /ordeal/guest.sh boot
