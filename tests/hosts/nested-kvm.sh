#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# An ordinary user runs kills and a power cut under KVM, on a host that needs none: the
# QEMU of Debian 13 emulates one with AMD-V, the stock kernel, cgroup v2 and uutils.
# It downloads some 300 MB.
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"
need root x86-64 debootstrap unshare
need_image
# shellcheck source=tests/lib/bare-root.sh
. "$ORDEAL_SRCDIR/tests/lib/bare-root.sh"
here=$ORDEAL_SRCDIR/tests/hosts root=$work/root boot=$work/boot

make_root() {
    bare_root trixie "$root" && enter "$root" root sh -ec '
        apt-get update
        apt-get install -y --no-install-recommends bubblewrap busybox-static nbdkit nftables \
            libvirt-daemon-driver-qemu qemu-system-x86 rust-coreutils
        apt-get download $(apt-cache depends linux-image-amd64 | sed -n "s/.*Depends: //p")
        rm -rf /var/cache/apt /var/lib/apt/lists
        groupadd -f kvm
        useradd -m -d /srv/tester tester
        echo "127.0.0.1 localhost" >/etc/hosts' && use_uutils "$root"
}

# With the libraries of this host that the root lacks: Debian's, not a compiler's own.
install_ordeal() {
    make -s -C "$ORDEAL_BUILDDIR" install prefix=/usr/local DESTDIR="$root/opt/ordeal" &&
        LD_LIBRARY_PATH=/usr/lib/x86_64-linux-gnu ldd "$ordeal" "$ordeal-datafs" "$ordeal-replica" |
        awk '/=> \// { print $3 }' | sort -u |
        while read -r library; do
            [ -e "$root$library" ] || cp "$library" "$root$library" || exit
        done && cp -R "$image" "$root/opt/image" &&
        cp "$here/nested-host.sh" "$work/faults.yaml" "$root/opt" && chmod -R a+rX "$root/opt"
}

make_initrd() (
    mkdir -p "$boot/initrd" && cd "$boot" && mv "$root"/root/linux-image-*.deb kernel.deb &&
        dpkg-deb --fsys-tarfile kernel.deb | tar -x --wildcards './boot/vmlinuz*' '*/modules.*' \
            '*/arch/*' '*/virt*' '*/crypto/*' '*/kernel/lib/*' '*/ext4/*' '*/jbd2/*' '*/mbcache*' \
            '*/fuse/*' '*/veth*' '*/netfilter/nf*' || exit
    kernel=$(ls usr/lib/modules)
    depmod -b usr "$kernel" && modprobe -a --show-depends -d usr -S "$kernel" crc32c_generic \
        virtio_pci virtio_blk ext4 fuse veth nf_tables kvm-amd >modules || exit
    awk '$1 == "insmod" && !seen[$2]++ { print $2 }' modules | while read -r module; do
        xz -dc "$module" >"initrd/$(basename "$module" .xz)" && basename "$module" .xz
    done >initrd/modules
    cp "$root/usr/bin/busybox" initrd && cp "$here/nested-init.sh" initrd/init &&
        mv boot/vmlinuz* vmlinuz && cd initrd && find . | cpio -o -H newc --quiet >../initrd.img
)

run_host() {
    mke2fs -q -t ext4 -d "$root" "$boot/root.img" 8G &&
        cc -O2 -shared -fPIC -o "$boot/slow-clock.so" "$here/slow-clock.c" &&
        mv "$boot" "$root/host" &&
        enter "$root" root env -C /host LD_PRELOAD=/host/slow-clock.so qemu-system-x86_64 \
            -accel tcg,tb-size=1024 -machine q35 -cpu max -smp 1,maxcpus=2 -m 4G \
            -nodefaults -display none -no-reboot -serial file:console -serial file:steps \
            -kernel vmlinuz -initrd initrd.img \
            -drive file=root.img,format=raw,if=virtio,cache=unsafe \
            -append 'console=ttyS0 panic=-1 no_timer_check cryptomgr.notests mitigations=off
                norandmaps rdinit=/busybox -- sh /init'
}
said() { grep -E "^$1" "$root/host/steps"; }

cat >"$work/faults.yaml" <<END
id: faults
workload: {name: reservation_contention, clients: 2, rate: 5}
window: 5m
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults:
    - {fault: kill, target: primary, duration: 500ms, on: {event: ok, nth: 5}}
    - {fault: kill, duration: 500ms, on: {fault: kill, step: proved_healed}}
    - {fault: power-cut, duration: 500ms, on: [{fault: kill, step: proved_healed}, {fault: kill, step: proved_healed}]}
    - {fault: end-window, on: [{fault: power-cut, step: proved_healed}, {event: ok, nth: 5}]}
evidence: {operations: 10, faults: 3}
END
check 'a minimal Debian 13 has QEMU and uutils' make_root
check 'Ordeal is installed in it' install_ordeal
check 'its kernel has an initrd' make_initrd
[ "$tap_failures" = 0 ] || done_testing
check 'the emulated host runs' run_host
sed 's/^/# /' "$root/host/steps"
check 'without access to KVM, doctor fails' said 'outsider: exit 3'
check 'and names the group' said 'outsider: .*usermod -aG kvm'
check 'a run on local nodes passes' said 'local: exit 0'
check 'KVM boots the guests' said 'machines: .*KVM booted the guest kernel'
check 'two kills and a power cut are confirmed' \
    [ "$(said 'machines: fault: . (kill|power-cut) .*: confirmed' | wc -l)" = 3 ]
check 'the run on them passes' said 'machines: exit 0'
done_testing
