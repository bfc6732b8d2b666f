#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# On a bare Debian the packages are built, lintian finds nothing, and an ordinary
# user runs a cluster with what apt installed.  Of the supported releases, the day
# chooses one; it downloads some 350 MB, so it is part of check-nightly.
#
#   bare-debian.sh [RELEASE...]     these
#
# Functions are called by 'check'; '$' in quotes is for the tree's shell.
# shellcheck disable=SC2016,SC2317
# shellcheck source=tests/lib/tap.sh
. "${ORDEAL_SRCDIR:?}/tests/lib/tap.sh"

need root debootstrap git unshare

# enter TREE USER COMMAND...: as if that tree had been booted.  Not by chroot,
# in which Linux makes no user namespaces.  Mounts end with the command.
cat >"$work/enter" <<'END'
set -e
tree=$1 user=$2
shift 2
mount --make-rprivate /
mount --bind "$tree" "$tree"
cd "$tree"
cp /etc/resolv.conf etc/
mount -t proc proc proc
mount --rbind /sys sys
mount -t tmpfs -o mode=755 dev dev
while read -r name major minor; do
    mknod -m 666 "dev/$name" c "$major" "$minor"
done <<DEVICES
null 1 3
zero 1 5
full 1 7
random 1 8
urandom 1 9
tty 5 0
fuse 10 229
DEVICES
ln -s /proc/self/fd dev/fd
mkdir -p dev/shm dev/pts old
mount -t tmpfs -o mode=1777 shm dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . old
cd /
umount -l /old
home=$(getent passwd "$user" | cut -d: -f6)
cd "$home"
exec env -i HOME="$home" TERM=dumb DEBIAN_FRONTEND=noninteractive \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    setpriv --reuid "$user" --regid "$user" --init-groups "$@"
END
enter() {
    unshare -m -p -f --kill-child sh "$work/enter" "$@"
}

# bare RELEASE: it, and a copy in which the packages are built.
bare() {
    rm -rf "$work/bare" "$work/build"
    debootstrap --variant=minbase "$1" "$work/bare" &&
        cp -a "$work/bare" "$work/build" &&
        git clone -q --no-hardlinks "$ORDEAL_SRCDIR" "$work/build/root/ordeal"
}
build() {
    enter "$work/build" root sh -ec '
        apt-get update
        apt-get install -y --no-install-recommends build-essential lintian
        cd ordeal
        apt-get build-dep -y --no-install-recommends ./
        dpkg-buildpackage -b -us -uc'
}
lint() {
    enter "$work/build" root sh -c \
        'lintian --allow-root --fail-on warning ordeal_*.changes'
}
install_packages() {
    cp "$work"/build/root/ordeal_*.deb "$work/bare/root" &&
        enter "$work/bare" root sh -ec '
            useradd -m tester
            apt-get update
            apt install -y --no-install-recommends ./ordeal_*.deb'
}

if [ $# = 0 ]; then
    case $(($(date +%s) / 86400 % 2)) in
    0) set -- bookworm ;;
    1) set -- trixie ;;
    esac
fi
for release; do
    check "$release: a bare tree" bare "$release"
    check "$release: the packages are built" build
    check "$release: lintian finds nothing" lint
    check "$release: apt installs them" install_packages
    check "$release: a user makes the image" \
        enter "$work/bare" tester ordeal image build
    check "$release: and runs a cluster on local nodes" \
        enter "$work/bare" tester ordeal run --provider local --window 15s \
        reservation_contention-crash-restart
    check "$release: and on virtual machines" \
        enter "$work/bare" tester ordeal run --window 20s \
        reservation_contention-crash-restart
done
done_testing
