# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# What the guest of a deterministic run does (harness/replay/README.md). Jobs and
# their results are tar files in the persistent memory /dev/pmem3.
PATH=/ordeal/bin:/usr/sbin:/usr/bin HOME=/root TMPDIR=/scratch LANG=C.UTF-8
export PATH HOME TMPDIR LANG
agent=/ordeal/bin/ordeal-replay-agent

case $1 in
boot)
    set -e
    mkdir -p /dev/pts /dev/shm /scratch
    mount -t proc proc /proc
    mount -t sysfs sys /sys
    mount -t cgroup2 cgroup /sys/fs/cgroup
    mount -t devpts -o ptmxmode=666 devpts /dev/pts
    mount -t tmpfs shm /dev/shm
    # Memory ends before this does: a full disk would be a false alarm.
    mount -t tmpfs -o size=200%,nr_inodes=0 scratch /scratch
    ln -s /proc/self/fd /dev/fd
    ln -s fd/0 /dev/stdin
    ln -s fd/1 /dev/stdout
    ln -s fd/2 /dev/stderr
    chmod 666 /dev/ptmx
    chmod 1777 /tmp
    mkdir /sys/fs/cgroup/job
    for module in fuse veth nf_tables; do
        modprobe $module
    done
    ip link set lo up
    # With smaller buffers, each port of the switch would allocate a ring.
    echo 4194304 >/proc/sys/net/core/rmem_max
    # A node that the kernel kills for memory would be a false alarm, too.
    echo 2 >/proc/sys/vm/panic_on_oom
    echo 1 >/proc/sys/vm/overcommit_memory
    echo "|/bin/sh $0 crash %P" >/proc/sys/kernel/core_pattern
    # shellcheck disable=SC3045 # dash has it
    ulimit -n 524288
    # The kernel takes the TSC for faster than it is. Its timer must slow down too.
    busybox devmem 0xfee003e0 32 "$APIC_DIVIDER"
    exec $agent tick "$0"
    ;;
job)
    echo 0 >/sys/fs/cgroup/job/cgroup.procs
    mkdir /scratch/runs
    {
        tar -x -C / -f /dev/pmem3 && sh /ordeal/job/start
    } </dev/null 2>&1 | $agent log
    tar -c --sort=name -C /scratch/runs -f /dev/pmem3 . 2>&1 | $agent log
    $agent finish
    ;;
crash)
    # The last core of each node stays, with its program and libraries.
    crash=/scratch/crashes/$(nsenter -t "$2" -u hostname)
    rm -rf "$crash" && mkdir -p "$crash" && cd "$crash" || exit
    readlink "/proc/$2/exe" >program
    sed -n 's|^[^ ]* ..x[^/]*/||p' "/proc/$2/maps" | sort -u |
        nsenter -t "$2" -U --preserve-credentials tar -c -C "/proc/$2/root" -T - >files.tar
    # shellcheck disable=SC2216 # this cp reads it
    head -c 256M | cp --sparse=always /dev/stdin core.new && mv core.new core
    ;;
interrupt)
    kill -INT "$(cat /ordeal/job/pid)"
    ;;
inspect)
    mkdir /ordeal/inspect
    { tar -x -C /ordeal/inspect -f /dev/pmem3 &&
        python3 -BS /ordeal/inspect/inspector.py; } 2>&1 | $agent log
    $agent finish
    ;;
esac
