# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# One guest with plain QEMU, without a provider.  Source it after tap.sh and set
# 'image' to the directory of an image; 'memory_mib' may be set.
# shellcheck disable=SC2016 # '$' in quotes is for the guest's shell

case ${ORDEAL_GUEST_ARCH:-$(uname -m)} in
arm64 | aarch64)
    machine_qemu=qemu-system-aarch64 machine=virt cpu=neoverse-n1
    console=ttyAMA0
    ;;
*)
    machine_qemu=qemu-system-x86_64 machine=q35 cpu=max
    console=ttyS0
    ;;
esac
need "$machine_qemu" ssh ssh-keygen sftp

qemu=
trap 'guest_cut; tap_end' EXIT

now_ms() {
    date +%s%3N
}

# The configuration archive of one node, made of three files.
config_make() {
    mkdir -p "$work/config"
    ssh-keygen -q -t ed25519 -N '' -C '' -f "$work/host"
    ssh-keygen -q -t ed25519 -N '' -C run -f "$work/key"
    ssh-keygen -q -t ed25519 -N '' -C stranger -f "$work/stranger"
    cat >"$work/config/network" <<END
mgmt 10.0.2.15/24 10.0.2.2
cluster 10.77.0.11/24
neighbour 10.77.0.11 52:54:00:63:6c:01
neighbour 10.77.0.12 52:54:00:63:6c:02
hostname n1
END
    cp "$work/host" "$work/config/ssh_host_ed25519_key"
    cp "$work/key.pub" "$work/config/authorized_keys"
    tar -C "$work/config" --format=ustar -cf "$work/config.tar" \
        network ssh_host_ed25519_key authorized_keys
    known_hosts "$work/host.pub" >"$work/known_hosts"
    known_hosts "$work/stranger.pub" >"$work/known_strangers"
}
known_hosts() {
    printf 'node %s\n' "$(cut -d' ' -f1-2 "$1")"
}

# guest_qemu PORT: the virtual machine, as a provider would make it.
guest_qemu() {
    exec $machine_qemu -nodefaults -no-user-config -no-reboot -smp 1,maxcpus=2 \
        -machine $machine,accel=tcg -cpu $cpu -m "${memory_mib:-192}" -display none \
        -serial "file:$work/console" \
        -kernel "$image/vmlinuz" -initrd "$image/initrd" -append "$cmdline" \
        -drive "if=none,id=r,format=raw,readonly=on,file=$image/root.img" \
        -device virtio-blk-pci,drive=r,serial=ordeal-root \
        -drive "if=none,id=c,format=raw,readonly=on,file=$work/config.tar" \
        -device virtio-blk-pci,drive=c,serial=ordeal-config \
        -drive "if=none,id=d,format=raw,file=$work/data.img" \
        -device virtio-blk-pci,drive=d,serial=ordeal-data \
        -netdev "user,id=m,restrict=on,hostfwd=tcp:127.0.0.1:$1-:22" \
        -device virtio-net-pci,netdev=m,mac=52:54:00:6d:67:01,romfile= \
        -netdev hubport,id=cl,hubid=1 \
        -device virtio-net-pci,netdev=cl,mac=52:54:00:63:6c:01,romfile=
}
cmdline="console=$console quiet panic=-1 no_timer_check cryptomgr.notests"
cmdline="$cmdline mitigations=off norandmaps ordeal.node=n1"

# Starts it on a free port and waits for SSH; boot_ms is how long that took.
guest_start() {
    for try in 1 2 3 4 5; do
        port=$((20000 + ($$ * 7 + try * 331) % 20000))
        begun=$(now_ms)
        guest_qemu "$port" 2>"$work/qemu.err" &
        qemu=$!
        guest_wait && return 0
        guest_cut
        grep -q 'Could not set up host forwarding' "$work/qemu.err" || break
    done
    tail -n 5 "$work/qemu.err" "$work/console"
    return 1
}
guest_wait() {
    while [ $(($(now_ms) - begun)) -lt 240000 ]; do
        kill -0 "$qemu" 2>/dev/null || return 1
        if connect_s=2 guest true 2>/dev/null; then
            boot_ms=$(($(now_ms) - begun))
            return 0
        fi
        sleep 0.1
    done
    return 1
}

# The power cut.
guest_cut() {
    [ -n "$qemu" ] || return 0
    kill -9 "$qemu" 2>/dev/null
    wait "$qemu" 2>/dev/null
    qemu=
}

# guest COMMAND: in the guest, by its shell, with the pinned host key.
guest() {
    guest_ssh "$work/key" "$work/known_hosts" "$1"
}
guest_ssh() {
    ssh -F none -p "$port" -i "$1" -o UserKnownHostsFile="$2" \
        -o GlobalKnownHostsFile=none -o HostKeyAlias=node \
        -o StrictHostKeyChecking=yes -o IdentitiesOnly=yes \
        -o IdentityAgent=none -o BatchMode=yes -o ConnectTimeout="${connect_s:-60}" \
        -o ServerAliveInterval=5 -o LogLevel=ERROR root@127.0.0.1 "$3"
}
guest_sftp() {
    sftp -q -F none -P "$port" -i "$work/key" -b "$1" -o HostKeyAlias=node \
        -o UserKnownHostsFile="$work/known_hosts" -o IdentitiesOnly=yes \
        -o StrictHostKeyChecking=yes root@127.0.0.1
}

# guest_says COMMAND TEXT: it prints exactly that.
guest_says() {
    said=$(guest "$1") || return 1
    [ "$said" = "$2" ] && return 0
    printf 'it says:\n%s\n' "$said"
    return 1
}

# Whether it ends by itself, within a minute.
guest_ends() {
    for _ in $(seq 60); do
        kill -0 "$qemu" 2>/dev/null || {
            wait "$qemu"
            qemu=
            return 0
        }
        sleep 1
    done
    return 1
}
not() {
    ! "$@"
}
